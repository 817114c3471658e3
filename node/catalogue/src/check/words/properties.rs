//! The display name of each DCAT-AP-SE property, the reason it matters and advice on adding it.

use dela_protocol::dcat::term;

use crate::check::rules::Class;
use crate::language::{Words, words};

/// The texts that findings use for one property.
#[derive(Debug)]
pub(super) struct PropertyWords {
    pub(super) iri: &'static str,
    /// The class that these texts apply to, or `None` for every class.
    class: Option<Class>,
    /// The display name, without an article.
    pub(super) name: Words,
    /// Why the property matters.
    pub(super) why: Words,
    /// Advice on adding the property. It follows the property's name.
    pub(super) how: Words,
}

/// Finds a property of a class.
pub(super) fn of(class: Class, iri: &str) -> Option<&'static PropertyWords> {
    let is_meant = |property: &&PropertyWords| {
        property.iri == iri && property.class.is_none_or(|only| only == class)
    };
    PROPERTIES.iter().find(is_meant)
}

const fn property(iri: &'static str, name: Words, why: Words, how: Words) -> PropertyWords {
    PropertyWords { iri, class: None, name, why, how }
}

impl PropertyWords {
    /// Restricts the texts to one class.
    const fn only_of(self, class: Class) -> Self {
        Self { class: Some(class), ..self }
    }
}

const PROPERTIES: &[PropertyWords] = &[
    property(
        term::DCTERMS_TITLE,
        words("titel", "title"),
        words(
            "titeln är det enda som syns i en träfflista",
            "a list of search results shows only the title",
        ),
        words(" på svenska, märkt xml:lang=sv eller @sv", " in Swedish, tagged xml:lang=sv or @sv"),
    ),
    property(
        term::DCTERMS_DESCRIPTION,
        words("beskrivning", "description"),
        words(
            "den som söker avgör med beskrivningen om data duger",
            "people read the description to decide whether the data meets their needs",
        ),
        words(
            " som säger vad det är, märkt med sitt språk",
            " with a summary of the content and a language tag",
        ),
    ),
    property(
        term::DCTERMS_PUBLISHER,
        words("utgivare", "publisher"),
        words(
            "utan utgivare vet ingen vem som svarar för uppgifterna",
            "without a publisher, users cannot tell who is responsible for the data",
        ),
        words(" med organisationens IRI", " with the IRI of the organisation"),
    ),
    property(
        term::DCTERMS_LICENSE,
        words("licens", "licence"),
        words(
            "utan licens får ingen använda data med säkerhet",
            "without a licence, users cannot be sure that they may use the data",
        ),
        words(
            ", till exempel <http://creativecommons.org/publicdomain/zero/1.0/>",
            ", such as <http://creativecommons.org/publicdomain/zero/1.0/>",
        ),
    ),
    property(
        term::DCTERMS_ISSUED,
        words("utgivningsdatum", "release date"),
        words(
            "det säger hur länge data har funnits",
            "it shows how long the data has been available",
        ),
        words(" med ett datum", " with a date"),
    ),
    property(
        term::DCTERMS_MODIFIED,
        words("ändringsdatum", "modification date"),
        words("det säger om data är färska", "it shows whether the data is up to date"),
        words(" med ett datum", " with a date"),
    ),
    property(
        term::DCTERMS_LANGUAGE,
        words("språk", "language"),
        words("det säger vem som kan läsa innehållet", "it shows which language the content is in"),
        words(
            " med en kod ur EU:s vokabulär: <http://publications.europa.eu/resource/authority/language/SWE>",
            " with a code from the EU vocabulary: \
             <http://publications.europa.eu/resource/authority/language/SWE>",
        ),
    ),
    property(
        term::FOAF_HOMEPAGE,
        words("hemsida", "home page"),
        words("där kan läsaren få veta mer", "it leads users to more information"),
        words(" med en adress", " with a URL"),
    ),
    property(
        term::DCTERMS_SPATIAL,
        words("område", "area"),
        words(
            "den som söker efter en plats hittar annars inget",
            "without it, searches by place do not find the data",
        ),
        words(
            " med en plats, till exempel <http://publications.europa.eu/resource/authority/country/SWE>",
            " with a place, such as <http://publications.europa.eu/resource/authority/country/SWE>",
        ),
    ),
    property(
        term::DCTERMS_TEMPORAL,
        words("tidsperiod", "period"),
        words("den säger vilka år data handlar om", "it shows which years the data covers"),
        words(
            " med en dcterms:PeriodOfTime som har dcat:startDate och dcat:endDate",
            " with a dcterms:PeriodOfTime that has dcat:startDate and dcat:endDate",
        ),
    ),
    property(
        term::DCAT_THEME_TAXONOMY,
        words("temavokabulär", "theme vocabulary"),
        words(
            "den säger var temana kommer ifrån",
            "it shows which vocabulary the themes come from",
        ),
        words(
            " <http://publications.europa.eu/resource/authority/data-theme>",
            " <http://publications.europa.eu/resource/authority/data-theme>",
        ),
    ),
    property(
        term::DCAT_CONTACT_POINT,
        words("kontakt", "contact"),
        words(
            "den som hittar ett fel eller undrar något har annars ingen att fråga",
            "without it, users have nowhere to report errors or send questions",
        ),
        words(" med namn och e-postadress", " with a name and an e-mail address"),
    ),
    property(
        term::DCAT_KEYWORD,
        words("nyckelord", "keyword"),
        words(
            "med nyckelord hittas data även av den som använder andra ord än titeln",
            "keywords let people find the data with words that are not in the title",
        ),
        words(" med ord som folk söker på", " with words that people search for"),
    ),
    property(
        term::DCAT_THEME,
        words("tema", "theme"),
        words(
            "portaler delar in allt efter tema; det som saknar tema syns inte där",
            "portals group everything by theme, so an entry without one is missing from those \
             lists",
        ),
        words(
            " med en kod ur EU:s vokabulär för datateman",
            " with a code from the EU data theme vocabulary",
        ),
    ),
    property(
        term::DCTERMS_CONFORMS_TO,
        words("specifikation", "specification"),
        words(
            "program som kan en specifikation hittar då data som följer den",
            "it lets software that supports a specification find conforming data",
        ),
        words(" med specifikationen som följs", " with the specification that it conforms to"),
    ),
    property(
        term::DCTERMS_ACCESS_RIGHTS,
        words("åtkomsträttigheter", "access rights"),
        words(
            "de säger om data är öppna eller måste begäras ut",
            "they show whether the data is open or must be requested",
        ),
        words(
            ": PUBLIC, RESTRICTED eller NON_PUBLIC ur EU:s vokabulär",
            ": PUBLIC, RESTRICTED or NON_PUBLIC from the EU vocabulary",
        ),
    ),
    property(
        term::DCATAP_HVD_CATEGORY,
        words("kategori för särskilt värdefulla data", "high-value dataset category"),
        words(
            "lagen om särskilt värdefulla datamängder kräver den, och EU räknar med den",
            "the high-value datasets regulation requires it, and the EU's statistics use it",
        ),
        words(
            " med en kategori ur http://data.europa.eu/bna/",
            " with a category from http://data.europa.eu/bna/",
        ),
    ),
    property(
        term::DCATAP_APPLICABLE_LEGISLATION,
        words("tillämplig lagstiftning", "applicable legislation"),
        words(
            "med den räknas datamängden i rapporteringen till EU",
            "it is needed for the dataset to be included in reports to the EU",
        ),
        words(
            " <http://data.europa.eu/eli/reg_impl/2023/138/oj>",
            " <http://data.europa.eu/eli/reg_impl/2023/138/oj>",
        ),
    ),
    property(
        term::DCAT_LANDING_PAGE,
        words("ingångssida", "landing page"),
        words("där kan läsaren få veta mer", "it leads users to more information"),
        words(" med en adress", " with a URL"),
    ),
    property(
        term::DCAT_DISTRIBUTION,
        words("distribution", "distribution"),
        words(
            "utan distribution säger posten att data finns, men inte hur man får dem",
            "without a distribution, users can see that the data exists but not how to get it",
        ),
        words(" för varje sätt att få data", " for each way to get the data"),
    ),
    property(
        term::DCAT_ACCESS_URL,
        words("webbadress för åtkomst", "access URL"),
        words("utan adress kan ingen hämta data", "without a URL, users cannot get the data"),
        words(" med adressen där data finns", " with the URL where the data is available"),
    ),
    property(
        term::DCAT_DOWNLOAD_URL,
        words("nedladdningsadress", "download URL"),
        words(
            "program hämtar data direkt från den",
            "software uses it to download the data directly",
        ),
        words(" med filens adress", " with the URL of the file"),
    ),
    property(
        term::DCTERMS_FORMAT,
        words("format", "format"),
        words(
            "den som söker väljer ofta efter vad det egna programmet kan läsa",
            "people often filter by the formats that their software can read",
        ),
        words(" med en mediatyp som text/csv", " with a media type such as text/csv"),
    ),
    property(
        term::DCAT_MEDIA_TYPE,
        words("mediatyp", "media type"),
        words(
            "program avgör med den hur filen ska läsas",
            "software uses it to decide how to read the file",
        ),
        words(
            " <https://www.iana.org/assignments/media-types/text/csv>",
            " <https://www.iana.org/assignments/media-types/text/csv>",
        ),
    ),
    property(
        term::DCATAP_AVAILABILITY,
        words("tillgänglighet", "availability"),
        words(
            "den säger om man kan bygga något som ska hålla på data",
            "it shows whether the data will stay available long enough to build on",
        ),
        words(
            " med ett värde ur EU:s vokabulär för planerad tillgänglighet",
            " with a value from the EU planned availability vocabulary",
        ),
    ),
    property(
        term::DCAT_BYTE_SIZE,
        words("storlek", "size"),
        words(
            "den som hämtar vill veta hur stort det är",
            "people want to know the size before they download a file",
        ),
        words(" i byte", " in bytes"),
    ),
    property(
        term::SPDX_CHECKSUM_VALUE,
        words("värde", "value"),
        words("utan värde kan ingen kontrollera filen", "without it, users cannot verify the file"),
        words("", ""),
    ),
    property(
        term::SPDX_ALGORITHM,
        words("algoritm", "algorithm"),
        words(
            "utan algoritm kan ingen räkna ut kontrollsumman",
            "without it, users cannot compute the checksum",
        ),
        words(
            ", till exempel spdx:checksumAlgorithm_sha256",
            ", such as spdx:checksumAlgorithm_sha256",
        ),
    ),
    property(
        term::DCAT_ENDPOINT_URL,
        words("tjänsteadress", "endpoint URL"),
        words(
            "utan adress kan inget program nå tjänsten",
            "without a URL, clients cannot reach the service",
        ),
        words(" med tjänstens adress", " with the URL of the service"),
    ),
    property(
        term::DCAT_ENDPOINT_DESCRIPTION,
        words("tjänstebeskrivning", "endpoint description"),
        words(
            "med den kan program och utvecklare använda tjänsten utan att gissa",
            "it shows developers and their tools how to call the service",
        ),
        words(
            " med adressen till dess OpenAPI eller annan beskrivning",
            " with the URL of its OpenAPI document or other API description",
        ),
    ),
    property(
        term::DCAT_SERVES_DATASET,
        words("datamängd som tillhandahålls", "served dataset"),
        words(
            "den som hittar datamängden hittar annars inte tjänsten",
            "without it, people who find the dataset do not find the service",
        ),
        words(" med datamängdens IRI", " with the IRI of the dataset"),
    ),
    property(
        term::FOAF_PAGE,
        words("dokumentation", "documentation"),
        words(
            "lagen om särskilt värdefulla datamängder kräver att tjänsten är dokumenterad",
            "the high-value datasets regulation requires the service to be documented",
        ),
        words(" med adressen till dokumentationen", " with the URL of the documentation"),
    ),
    property(
        term::FOAF_NAME,
        words("namn", "name"),
        words("det är namnet som visas", "portals display this name"),
        words(" i samma fil", " in the same file"),
    ),
    property(
        term::DCTERMS_TYPE,
        words("typ", "type"),
        words(
            "portalen delar in utgivare efter typ: stat, region, kommun",
            "the portal groups publishers by type: state, region or municipality",
        ),
        words(
            " med ett värde ur http://purl.org/adms/publishertype/",
            " with a value from http://purl.org/adms/publishertype/",
        ),
    ),
    property(
        term::DCTERMS_IDENTIFIER,
        words("organisationsnummer", "organisation number"),
        words(
            "numret säger säkert vilken organisation det är, också när namnet ändras",
            "the number identifies the organisation even if its name changes",
        ),
        words(" med organisationsnumret", " with the organisation number"),
    )
    .only_of(Class::Agent),
    property(
        term::RDF_TYPE,
        words("typ", "type"),
        words(
            "den säger om man skriver till en person eller en organisation",
            "it shows whether the contact is a person or an organisation",
        ),
        words(
            " vcard:Organization eller vcard:Individual",
            " vcard:Organization or vcard:Individual",
        ),
    ),
    property(
        term::VCARD_FN,
        words("namn", "name"),
        words("det är namnet som visas", "portals display this name"),
        words(" i samma fil", " in the same file"),
    ),
    property(
        term::VCARD_HAS_EMAIL,
        words("e-postadress", "e-mail address"),
        words(
            "den är ofta det enda sättet att nå någon",
            "it is often the only way to reach the contact",
        ),
        words(" med en mailto:-IRI", " with a mailto: IRI"),
    ),
    property(
        term::VCARD_HAS_TELEPHONE,
        words("telefonnummer", "phone number"),
        words("den som har bråttom kan ringa", "it lets people call about urgent matters"),
        words(" med en tel:-IRI", " with a tel: IRI"),
    ),
    property(
        term::DCTERMS_ACCRUAL_PERIODICITY,
        words("uppdateringsfrekvens", "frequency"),
        words(
            "den säger när nästa uppdatering är att vänta",
            "it shows when to expect the next update",
        ),
        words(
            " med ett värde ur http://publications.europa.eu/resource/authority/frequency/",
            " with a value from http://publications.europa.eu/resource/authority/frequency/",
        ),
    ),
];
