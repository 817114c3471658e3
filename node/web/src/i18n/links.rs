//! Texts for link checking and the status of each distribution's link.

use dela_catalogue::language::{Words, words};
use dela_protocol::api::LinkState;

pub(crate) const LINKS: Words = words("Länkar", "Links");
pub(crate) const LEAD: Words = words(
    "Webbplatsen kan en gång om dagen läsa det som era datamängder länkar till. Filer och \
     tabeller publiceras då så att alla ser vad som står i dem. Personnummer och dolt innehåll publiceras \
     aldrig.",
    "The node can check the links in your datasets once a day. It then shares the files and tables \
     it finds, so that everyone can see their contents. It never shares personal identity numbers \
     or hidden content.",
);
pub(crate) const IS_ON: Words = words("Länkarna läses.", "Link checking is on.");
pub(crate) const IS_OFF: Words = words("Länkarna läses inte.", "Link checking is off.");
pub(crate) const TURN_ON: Words = words("Läs länkarna", "Turn on link checking");
pub(crate) const AGAIN: Words = words("Läs om dem nu", "Check the links again now");
pub(crate) const TURN_OFF: Words = words("Sluta läsa länkarna", "Turn off link checking");
pub(crate) const OFF_TEXT: Words = words(
    "Filerna som webbplatsen har läst flyttas då till papperskorgen. Filer som ni själva har publicerat ligger kvar.",
    "This moves the files that the node has fetched to the trash. Files you uploaded yourselves are kept.",
);
pub(crate) const ROOM: Words = words("Plats på disken", "Disk space");
pub(crate) const FULL: Words = words(
    "Utrymmet för hämtade filer är slut. Be den som sköter webbplatsen att utöka det.",
    "There is no space left for fetched files. Ask whoever runs the server to increase it.",
);
pub(crate) const FULL_SETTING: Words =
    words("Höj inställningen `link_bytes`.", "Increase the `link_bytes` setting.");
pub(crate) const LOOK: Words = words("Länkar att åtgärda", "Links that need attention");
pub(crate) const ADDRESS: Words = words("Adress", "Web address");
pub(crate) const FOUND: Words = words("Resultat", "Result");
pub(crate) const MORE: Words = words(
    "till visas inte här. Den som sköter webbplatsen kan ta fram hela listan.",
    "more are not shown. Whoever runs the server can list them all.",
);
pub(crate) const VERSION_1: Words = words(
    "Adressen hör till version 1 av PxWebs API, som kan ha stängts.",
    "This URL uses version 1 of the PxWeb API, which may have closed.",
);
pub(crate) const VERIFIED: Words = words(
    "Webbplatsen har kontrollerat att samma tabell finns i version 2. Byt adressen till",
    "The node has verified that version 2 has the same table. Replace the URL with",
);
pub(crate) const UNVERIFIED: Words = words(
    "Version 2 har en liknande tabell, men webbplatsen har inte kunnat bekräfta att det är \
     samma. Kontrollera den innan ni byter:",
    "Version 2 has a similar table, but the node could not verify that it is the same one. Check it \
     before you use it:",
);
pub(crate) const NO_SUCCESSOR: Words = words(
    "Webbplatsen har inte hittat tabellen i version 2. Fråga den som driver servern.",
    "The node has not found the table in version 2. Ask the server's operator.",
);
pub(crate) const ONE_SUGGESTED: Words = words(
    "länk i katalogen leder till en fil eller tabell. Webbplatsen kan läsa den och visa vad som \
     står i den.",
    "link in the catalogue leads to a file or table. The node can fetch it and show its contents.",
);
pub(crate) const SUGGESTED: Words = words(
    "länkar i katalogen leder till filer eller tabeller. Webbplatsen kan läsa dem och visa vad \
     som står i dem.",
    "links in the catalogue lead to files or tables. The node can fetch them and show their \
     contents.",
);

// On the page of a dataset

pub(crate) const READ_HERE: Words =
    words("Organisationen läste den här adressen", "The agency fetched data from this link on");
pub(crate) const READ: Words = words("Läst", "Fetched");
pub(crate) const SHOW_TABLE: Words = words("Visa tabellen", "Show the table");
pub(crate) const PART: Words = words("En del av tabellen", "Part of the table");
pub(crate) const WHOLE: Words = words("Hela finns på", "The full table is at");

/// Returns the label of a link's state.
pub(crate) const fn state(state: LinkState) -> Words {
    match state {
        LinkState::Gone => words("Trasig", "Broken"),
        LinkState::Sensitive => words(
            "Publiceras inte: innehållet behöver granskas först",
            "Not shared: contains something that needs a manual review",
        ),
        LinkState::Failing => words("Svarar inte", "Not responding"),
        LinkState::Refused => words("Kan inte läsas", "Cannot be read"),
        LinkState::NoRoom => words("Får inte plats", "Not enough space"),
        LinkState::TooLarge => words("För stor för att publiceras", "Too large to share"),
        LinkState::ByHand => words(
            "Läses inte: ni har publicerat en annan fil med det namnet, eller raderat filen",
            "Not fetched: you removed the file or shared another with the same name",
        ),
        LinkState::Shared => words("Publicerad", "Published"),
        LinkState::Page => words("Webbsida, ingen fil", "Web page, not a file"),
        LinkState::Service => words("Tjänst, läses inte", "Service, not fetched"),
        LinkState::New => words("Inte läst än", "Not checked yet"),
    }
}
