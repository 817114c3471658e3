//! The warnings about geodata.

use crate::language::words;
use crate::rdf::NoticeKind;

pub(in crate::import) const SEVERAL_OWNERS: NoticeKind = NoticeKind {
    rule: "geodata-several-owners",
    message: words("posterna har flera ägare", "the records have several owners"),
    why: words(
        "alla publiceras i er katalog, även de som tillhör andra",
        "all are published in your catalogue, including those that belong to others",
    ),
    remedy: words(
        "ange ägaren när källan läggs till, eller lägg till dela-owner=NAMN i adressen",
        "use `dela sources add URL --owner NAME`, or add dela-owner=NAME to the URL",
    ),
};

pub(in crate::import) const UNUSED_OWNER: NoticeKind = NoticeKind {
    rule: "geodata-unused-owner",
    message: words("ingen post har den här ägaren", "no record has this owner"),
    why: words("namnet kan vara felstavat eller ändrat", "the name may be misspelt or outdated"),
    remedy: words("skriv namnet som i posterna", "write the name as the records do"),
};

pub(in crate::import) const INCOMPLETE: NoticeKind = NoticeKind {
    rule: crate::reading::RULE_INCOMPLETE,
    message: words(
        "servern lämnade inte ut alla poster, så inget dras tillbaka",
        "the server did not deliver all its records, so nothing is withdrawn",
    ),
    why: words(
        "en datamängd som saknas kan vara en av de poster som inte gick att läsa",
        "a missing dataset may be one of the records that could not be read",
    ),
    remedy: words(
        "be katalogens förvaltare att rätta posterna eller bygga om indexet",
        "ask the catalogue's operator to repair the records or to rebuild the index",
    ),
};

pub(in crate::import) const SKIPPED: NoticeKind = NoticeKind {
    rule: "geodata-record-skipped",
    message: words(
        "posten beskriver ingen datamängd, serie eller tjänst och läses inte in",
        "the record describes no dataset, series or service, and is not imported",
    ),
    why: words("DCAT har ingen klass för den", "DCAT has no class for it"),
    remedy: words(
        "kontrollera postens hierarchyLevel och identificationInfo om den beskriver data",
        "if it describes data, check its hierarchyLevel and identificationInfo",
    ),
};

pub(in crate::import) const REPEATED: NoticeKind = NoticeKind {
    rule: "geodata-repeated-identifier",
    message: words(
        "flera olika poster har samma identifierare, och bara den första läses in",
        "different records have this identifier, and only the first is imported",
    ),
    why: words("identifieraren ger postens IRI", "the identifier determines the entry's IRI"),
    remedy: words(
        "ge varje post en egen fileIdentifier",
        "give each record its own fileIdentifier",
    ),
};

pub(super) const NO_OWNER: NoticeKind = NoticeKind {
    rule: "geodata-no-owner",
    message: words(
        "posten anger ingen ägare, så utgivaren är hämtad från en annan roll",
        "the record names no owner, so the publisher is taken from another role",
    ),
    why: words("DCAT-AP-SE kräver en utgivare", "DCAT-AP-SE requires a publisher"),
    remedy: words("lägg till en part med rollen owner", "add a party with the role owner"),
};

pub(super) const SEVERAL_LICENCES: NoticeKind = NoticeKind {
    rule: "geodata-several-licences",
    message: words(
        "posten nämner flera licenser, så ingen anges",
        "the record mentions several licences, so none is set",
    ),
    why: words("det framgår inte vilken som gäller", "it is unclear which one applies"),
    remedy: words("ange en enda licens i posten", "state a single licence in the record"),
};

pub(super) const INVALID_VALUE: NoticeKind = NoticeKind {
    rule: "geodata-invalid-value",
    message: words("ett ogiltigt värde läses inte in", "an invalid value is not imported"),
    why: words(
        "länkar måste vara webbadresser, datum följa ISO 8601 och utbredningar anges i grader",
        "links must be URLs, dates must follow ISO 8601, and bounding boxes must be in degrees",
    ),
    remedy: words("rätta värdet i posten", "correct the value in the record"),
};

pub(super) const SWAPPED_SIDES: NoticeKind = NoticeKind {
    rule: "geodata-swapped-sides",
    message: words(
        "utbredningens motsatta sidor ser förväxlade ut och har bytt plats",
        "opposite sides of the bounding box appear to be mixed up, and were swapped",
    ),
    why: words(
        "väst ligger öster om öst, eller syd norr om nord",
        "its west side is east of its east side, or its south side is north of its north side",
    ),
    remedy: words("rätta utbredningen i posten", "correct the bounding box in the record"),
};

pub(super) const NOT_CARRIED: NoticeKind = NoticeKind {
    rule: "geodata-not-imported",
    message: words("dessa ISO-element läses inte in", "these ISO elements are not imported"),
    why: words(
        "de ingår inte i översättningen till DCAT",
        "the mapping to DCAT does not cover them",
    ),
    remedy: words(
        "inget behöver göras; skriv det som användare behöver veta i sammanfattningen",
        "no action is needed; put anything that users must know in the abstract",
    ),
};
