//! Texts about listed organisations: others' datasets, which a member has added to the catalogue.

use dela_catalogue::language::{Words, words};

pub(crate) const NAME: Words = words("Listade organisationer", "Listed organisations");
pub(crate) const LISTED_BY: Words = words("listad av", "listed by");
pub(crate) const LISTER: Words = words("Listad av", "Listed by");
pub(crate) const LISTED_LONG: Words = words(
    "Medlemmen har hämtat beskrivningen från utgivarens katalog och signerat kopian. Utgivaren har \
     inte signerat den, och ansvarar själv för sina data.",
    "The member fetched this description from the publisher's catalogue, and signed the copy. The \
     publisher has not signed it, and remains responsible for the data.",
);
pub(crate) const ATTACHED: Words = words(
    "Ansluten till specifikationen av den som listar den, inte av utgivaren",
    "Attached to the specification by its lister, not by its publisher",
);

// The public list
pub(crate) const ALL_PUBLISHERS: Words = words("Alla utgivare", "All publishers");
pub(crate) const LEAD: Words = words(
    "Medlemmarna publicerar själva här. De andra publicerar på annat håll, och en medlem listar deras data.",
    "Members publish here themselves. The others publish elsewhere, and a member lists their data.",
);
pub(crate) const FIND: Words = words("Sök efter en utgivare", "Search for a publisher");
pub(crate) const NO_MATCH: Words = words("Ingen utgivare heter så.", "No publisher has that name.");
pub(crate) const MEMBER_TAG: Words = words("medlem", "member");
pub(crate) const PUBLISHES_ELSEWHERE: Words = words(
    "Organisationen publicerar sina data på annat håll, och ansvarar själv för dem.",
    "The organisation publishes its data elsewhere, and is responsible for them.",
);
pub(crate) const SEARCH_ITS_DATA: Words =
    words("Sök bland alla datamängderna", "Search all its datasets");
pub(crate) const ORGANISATION: Words = words("Organisation", "Organisation");
pub(crate) const IS_MEMBER: Words = words("medlem som", "a member as");
pub(crate) const IN_CAMPAIGN: Words =
    words("Listade, men inte medlemmar", "Listed, but not members");
pub(crate) const IN_CAMPAIGN_TEXT: Words = words(
    "De publicerar redan dessa data, och en medlem listar dem. Bjud gärna in dem.",
    "They already publish these data, and a member lists them. Consider inviting them.",
);

// Questions about others' data
pub(crate) const BELONGS_TO: Words = words("Datamängden tillhör", "This dataset belongs to");
pub(crate) const ASK_PUBLISHER: Words = words(
    "Vänd dig dit med frågor och fel. Bara utgivaren kan rätta sina data.",
    "Send questions and reports of errors there. Only the publisher can correct its data.",
);
pub(crate) const NO_CONTACT: Words = words(
    "Utgivaren har inte angett någon kontakt. Sök upp organisationens egen webbplats.",
    "The publisher has named no contact. Look for the organisation's own website.",
);
pub(crate) const FORM_STAYS_HERE: Words = words(
    "Formuläret nedan går till den här webbplatsen, och skickas inte vidare till utgivaren.",
    "The form below goes to this site, and is not forwarded to the publisher.",
);

// Sources
pub(crate) const WHOSE: Words = words("Vems katalog är det?", "Whose catalogue is it?");
pub(crate) const OTHERS: Words =
    words("En annan organisations, eller en portal", "Another organisation's, or a portal");
pub(crate) const OTHERS_MEANS: Words = words(
    "Datamängderna listas under sina egna utgivare. Filer med öppen licens kopieras, så att de går \
     att söka i.",
    "The datasets are listed under their own publishers. Files with an open licence are copied, so \
     that they can be searched.",
);
pub(crate) const OURS: Words = words("Vår egen", "Our own");
pub(crate) const OURS_MEANS: Words =
    words("Datamängderna publiceras som era.", "The datasets are published as yours.");
pub(crate) const HAS_OTHERS: Words =
    words("Katalogen har datamängder från andra:", "The catalogue has datasets from others:");
pub(crate) const ANSWER_WHOSE: Words = words(
    "Katalogen har andra utgivare än ni. Välj vems katalog det är.",
    "The catalogue has other publishers than you. Choose whose catalogue it is.",
);
pub(crate) const COUNT_AS_OWN: Words = words(
    "De räknas som era tills du väljer vems katalog det är, under inställningarna.",
    "They count as yours until you choose whose catalogue it is, in the settings.",
);
pub(crate) const ONLY: Words = words("Bara dessa utgivare", "Only these publishers");
pub(crate) const ONLY_HINT: Words = words(
    "Ett namn eller organisationsnummer per rad. Lämna tomt för alla.",
    "One name or organisation number on each line. Leave it empty for all.",
);
pub(crate) const EXCLUDED: Words = words("Utom dessa utgivare", "Except these publishers");
pub(crate) const EXCLUDED_HINT: Words = words(
    "Ett namn eller organisationsnummer per rad.",
    "One name or organisation number on each line.",
);
pub(crate) const COPY_FILES: Words = words(
    "Kopiera listade filer, så att de går att söka i",
    "Copy listed files, so that they can be searched",
);
pub(crate) const PUBLISHERS: Words = words("Välj utgivare", "Choose publishers");
pub(crate) const BAD_PUBLISHERS: Words =
    words("Ange högst 500 utgivare, en per rad.", "Name at most 500 publishers, one on each line.");
pub(crate) const UNMATCHED: Words =
    words("Källan har ingen sådan utgivare:", "The source has no such publisher:");
pub(crate) const DATASETS: Words = words("Listade datamängder", "Listed datasets");
pub(crate) const ORGANISATIONS: Words = words("Organisationer", "Organisations");
pub(crate) const OF_MEMBERS: Words = words("Publiceras av medlemmar", "Published by members");
pub(crate) const LEFT_OUT: Words = words("Bortvalda", "Excluded");
pub(crate) const REMOVE_TEXT: Words = words(
    "De listade datamängderna och deras kopierade filer avpubliceras.",
    "The listed datasets and their copied files will be withdrawn.",
);

// The page for staff
pub(crate) const STAFF_LEAD: Words = words(
    "Lägg till en annan organisations katalog, eller en hel portal, som källa. Då går dess data att \
     söka i och jämföra här, under utgivarens eget namn.",
    "Add another organisation's catalogue, or a whole portal, as a source. Its data can then be \
     searched and compared here, under the publisher's own name.",
);
pub(crate) const SEE_ALL: Words =
    words("Se alla listade organisationer", "See all listed organisations");
pub(crate) const SAVED: Words = words("Ändringen är gjord.", "The change has been made.");
pub(crate) const NOT_DONE: Words = words("Det gick inte", "That did not work");
pub(crate) const CLAIMS: Words = words("Har de blivit medlemmar?", "Have they become members?");
pub(crate) const CLAIMS_TEXT: Words = words(
    "En medlem publicerar datamängder som ni listar. Om det är samma organisation lämnar era \
     listningar plats åt dess egna, och räknas inte två gånger. Medlemmar väljer sina namn själva, \
     så fråga organisationen om du är osäker.",
    "A member publishes datasets that you list. If it is the same organisation, your listings give \
     way to its own, and are not counted twice. Members choose their own names, so ask the \
     organisation if you are unsure.",
);
pub(crate) const MEMBER: Words = words("Medlemmen", "The member");
pub(crate) const PUBLISHES: Words =
    words("publicerar det som ni listar under", "publishes what you list under");
pub(crate) const UNLIKELY: Words = words(
    "Varken namnet eller organisationsnumret stämmer.",
    "Neither the name nor the organisation number matches.",
);
pub(crate) const IS_SAME: Words = words("Det är samma organisation", "It is the same organisation");
pub(crate) const IS_OTHER: Words = words("Det är en annan", "It is another");
pub(crate) const WITHOUT_ROWS: Words = words(
    "Några av medlemmens datamängder saknar filer eller specifikationer. Listningar som ingår i \
     gemensamma tabeller ligger kvar tills det är åtgärdat. Be medlemmen slå på länkkontrollen.",
    "Some of the member's datasets lack files or specifications. Listings that are part of combined \
     tables stay until that is put right. Ask the member to turn on link checking.",
);
pub(crate) const SOME_STAY: Words = words(
    "Några listningar ligger kvar, eftersom medlemmen inte har någon datamängd med samma identifierare \
     eller fil. Sluta lista organisationen om den publicerar dem i annan form.",
    "Some listings stay, because the member has no dataset with the same identifier or file. Stop \
     listing the organisation if it publishes them in another form.",
);
pub(crate) const MISSING_COLUMNS: Words = words(
    "Datamängden är ansluten, men några av specifikationens kolumner saknas och blir tomma. Koppla dem \
     nedan, om de har andra rubriker i filen.",
    "The dataset is attached, but some of the specification's columns are missing and will be empty. Map \
     them below, if the file has them under other headings.",
);
pub(crate) const FILES: Words = words("Listade filer", "Listed files");
pub(crate) const COPIED: Words = words("Kopierade", "Copied");
pub(crate) const SEARCHABLE: Words = words("Sökbara", "Searchable");
pub(crate) const WAITING: Words = words("Väntar", "Waiting");
pub(crate) const BROKEN: Words = words("Trasiga länkar", "Broken links");
pub(crate) const NOT_OPEN: Words = words("Utan öppen licens", "Without an open licence");
pub(crate) const NO_ROOM: Words = words("Får inte plats", "Without room");
pub(crate) const NOT_COPIED: Words =
    words("Webbsidor, för stora eller känsliga", "Web pages, too large or sensitive");
pub(crate) const DISK: Words = words("Disk", "Disk");
pub(crate) const TRAFFIC: Words = words("Trafik senaste dygnet", "Traffic in the last day");
pub(crate) const CANDIDATES: Words = words("Liknar en specifikation", "Similar to a specification");
pub(crate) const CANDIDATES_TEXT: Words = words(
    "Anslut en datamängd, så kommer dess rader med i den gemensamma tabellen. Läsarna ser att det är \
     ni, och inte utgivaren, som har gjort valet.",
    "Attach a dataset to add its rows to the combined table. Readers will see that you, and not the \
     publisher, made that choice.",
);
pub(crate) const COLUMNS: Words = words("kolumner", "columns");
pub(crate) const ATTACH: Words = words("Anslut", "Attach");
pub(crate) const MAP: Words = words("Koppla kolumner", "Map columns");
pub(crate) const MERGE: Words =
    words("Två namn på samma organisation", "Two names of one organisation");
pub(crate) const OTHER_NAME: Words = words("Namnet som ska bytas ut", "The name to replace");
pub(crate) const MAIN_NAME: Words = words("Namnet som ska visas", "The name to show");
pub(crate) const DO_MERGE: Words = words("Slå ihop", "Merge");
pub(crate) const COUNTS_AS: Words = words("räknas som", "counts as");
pub(crate) const SPLIT: Words = words("Skilj dem åt", "Separate them");
pub(crate) const EXCLUDE: Words =
    words("Sluta lista en organisation", "Stop listing an organisation");
pub(crate) const EXCLUDE_HINT: Words = words(
    "Namn eller organisationsnummer. Dess datamängder avpubliceras, och hämtas inte igen förrän du tar \
     bort namnet ur källans inställningar.",
    "Its name or organisation number. Its datasets are withdrawn, and are not harvested again until \
     you remove the name from the source's settings.",
);
pub(crate) const DO_EXCLUDE: Words = words("Sluta lista", "Stop listing");
pub(crate) const EXCLUDE_DATASET: Words =
    words("Sluta lista datamängden", "Stop listing this dataset");
pub(crate) const EXCLUDE_DATASET_TEXT: Words = words(
    "Den avpubliceras, och hämtas inte igen förrän du tar bort dess IRI ur källans inställningar.",
    "It is withdrawn, and is not harvested again until you remove its IRI from the source's settings.",
);
pub(crate) const YOURS_ARE_LISTED: Words = words("Era data är listade", "Your data are listed");
pub(crate) const TAKE_OVER_TEXT: Words = words(
    "En annan medlem listar era datamängder. När ni tar över dem hämtar ni katalogen och filerna själva, \
     och datamängderna behåller sin plats i gemensamma tabeller.",
    "Another member lists your datasets. When you take them over, you fetch the catalogue and the files \
     yourselves, and the datasets keep their places in combined tables.",
);
pub(crate) const CATALOGUE_URL: Words = words("Katalogens adress", "The catalogue's URL");
pub(crate) const CATALOGUE_URL_HINT: Words = words(
    "Lämna tomt om ni redan publicerar datamängderna här.",
    "Leave it empty if you already publish the datasets here.",
);
pub(crate) const TAKE_OVER: Words = words("Ta över", "Take over");
pub(crate) const TAKEN_OVER: Words = words(
    "Listningarna ersätts av era datamängder när den som listar dem har bekräftat er.",
    "Your datasets replace the listings once their lister has confirmed you.",
);
pub(crate) const NOT_ALL_TAKEN: Words = words(
    "Några listade datamängder finns inte bland era. De kan komma från en annan katalog.",
    "Some listed datasets are not among yours. They may come from another catalogue.",
);
pub(crate) const ONLY_LISTED: Words = words(
    "Ni listar bara datamängden. Beskrivningen och filerna kommer från utgivaren, och ändras där.",
    "You only list this dataset. Its description and files come from its publisher, and are changed there.",
);
pub(crate) const ATTACH_OR_MAP: Words =
    words("Anslut till en specifikation", "Attach to a specification");
