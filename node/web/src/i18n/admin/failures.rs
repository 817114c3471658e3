//! Texts that explain technical failures in plain words.

use dela_catalogue::cause::{CellFault, ReadingCause};
use dela_catalogue::language::{Words, words};

pub(crate) const ASK_IT: Words = words(
    "Det här behöver IT-avdelningen eller den som sköter webbplatsen se över. Skicka de \
     tekniska uppgifterna till dem.",
    "This is a task for your IT department or whoever runs the server. Send them the \
     technical details.",
);
pub(crate) const NOT_A_CATALOGUE: Words = words(
    "Innehållet är skadat eller är inte en katalog i ett känt format. Exportera katalogen \
     igen, eller skicka de tekniska uppgifterna till den som sköter den.",
    "The content is damaged, or is not a catalogue in a known format. Export the catalogue \
     again, or send the technical details to whoever maintains it.",
);
pub(crate) const SOURCE_FAILED: Words = words(
    "Skicka de tekniska uppgifterna till den som sköter webbplatsen om felet kvarstår.",
    "If the problem continues, send the technical details to whoever runs the server.",
);
pub(crate) const SOURCE_REJECTED: Words = words(
    "Katalogen innehåller fel och publicerades inte. Skicka de tekniska uppgifterna till den \
     som sköter den.",
    "The catalogue has errors and was not published. Send the technical details to whoever \
     maintains it.",
);
pub(crate) const CORRECT_CELLS: Words = words(
    "Ingenting har ändrats. Rätta de här cellerna och försök igen.",
    "Nothing has changed. Correct these cells and try again.",
);
pub(crate) const MORE_CELLS: Words = words(
    "Filen har fler fel, som visas när de här är rättade.",
    "The file has more errors, which are shown once these are corrected.",
);
pub(crate) const CELL_ERROR: Words = words(
    "Värdet går inte att använda. Jämför med anvisningarna i mallen.",
    "The value cannot be used. Compare it with the instructions in the template.",
);

/// Explains why a catalogue or a link could not be read.
pub(crate) const fn of_reading(cause: ReadingCause) -> Words {
    match cause {
        ReadingCause::MaybeNotPublic => MAYBE_NOT_PUBLIC,
        ReadingCause::NoRowMarked => NO_ROW_MARKED,
        ReadingCause::Robots => ROBOTS,
        ReadingCause::Status(404 | 410) => NOT_FOUND,
        ReadingCause::Status(401 | 403 | 407) => NEEDS_LOGIN,
        ReadingCause::Status(429 | 503) => BUSY,
        ReadingCause::Status(_) => SERVER_ERROR,
        ReadingCause::Unreachable => UNREACHABLE,
        ReadingCause::Refused => REFUSED,
        ReadingCause::TooLarge => TOO_LARGE,
        ReadingCause::OnePage => ONE_PAGE,
        ReadingCause::Incomplete => INCOMPLETE,
        ReadingCause::NotAnInventory => NOT_AN_INVENTORY,
        ReadingCause::NoDatasets => NO_DATASETS,
        ReadingCause::SeveralSheets => SEVERAL_SHEETS,
        ReadingCause::PartlyRead => PARTLY_READ,
        ReadingCause::NoPxWebTable => NO_PXWEB_TABLE,
        _ => SOURCE_FAILED,
    }
}

const MAYBE_NOT_PUBLIC: Words = words(
    "Beskrivningen har en märkning som kan betyda att uppgifterna inte är offentliga. Om de \
     är det: ändra eller ta bort märkningen, eller ladda upp filen själv.",
    "The description has a mark that may mean that the data are not public. If they are, \
     change or remove the mark, or upload the file yourself.",
);
const NO_ROW_MARKED: Words = words(
    "Ingen rad är märkt för publicering. Skriv Publicerad i kolumnen med status, eller sätt \
     # före kolumnens namn om den gäller något annat.",
    "No row is marked for publication. Write Published in the status column, or put # \
     before the column's name if it is about something else.",
);
const ROBOTS: Words = words(
    "Webbplatsen tillåter inte automatisk hämtning, eller svarar inte på om den gör \
     det. Kontakta den som sköter den.",
    "The website does not allow automatic downloads, or does not say whether it does. \
     Contact whoever runs it.",
);
const NOT_FOUND: Words = words(
    "Det finns ingenting på adressen. Kontrollera den i en webbläsare.",
    "There is nothing at this address. Check it in a browser.",
);
const NEEDS_LOGIN: Words = words(
    "Adressen kräver inloggning eller behörighet. Den som sköter servern kan ordna \
     det med hjälp av de tekniska uppgifterna.",
    "The address requires a login or permission. Whoever runs the server can arrange \
     that using the technical details.",
);
const BUSY: Words = words(
    "Servern på adressen är upptagen. Försök igen senare.",
    "The server at this address is busy. Try again later.",
);
const SERVER_ERROR: Words = words(
    "Servern på adressen svarade med ett fel. Försök igen senare, eller kontakta den \
     som sköter den.",
    "The server at this address returned an error. Try again later, or contact \
     whoever runs it.",
);
const UNREACHABLE: Words = words(
    "Adressen svarar inte. Kontrollera den i en webbläsare, eller försök igen senare.",
    "The address does not respond. Check it in a browser, or try again later.",
);
const REFUSED: Words = words(
    "Adressen får inte hämtas härifrån, till exempel för att den är intern. Den som \
     sköter servern kan tillåta den.",
    "This address cannot be fetched from here, for example because it is internal. \
     Whoever runs the server can allow it.",
);
const TOO_LARGE: Words = words(
    "Innehållet är för stort. Dela upp det i flera delar.",
    "The content is too large. Split it into several parts.",
);
const ONE_PAGE: Words = words(
    "Filen är bara en sida av katalogen. Läs in katalogen från dess webbadress i \
     stället.",
    "The file is only one page of the catalogue. Import the catalogue from its web \
     address instead.",
);
const INCOMPLETE: Words = words(
    "Servern lämnade inte ut hela katalogen. Försök igen senare.",
    "The server did not deliver the whole catalogue. Try again later.",
);
const NOT_AN_INVENTORY: Words = words(
    "Filen är en tabell med data, inte en förteckning över datamängder. Publicera den som \
     fil från Översikt, eller använd mallen för en förteckning.",
    "The file is a table of data, not a list of datasets. Share it as a file from the \
     Overview, or use the template for a list.",
);
const NO_DATASETS: Words = words(
    "Inga datamängder hittades. Kontrollera att det är rätt fil eller adress.",
    "No datasets were found. Check that this is the right file or address.",
);
const SEVERAL_SHEETS: Words = words(
    "Flera blad innehåller datamängder. Samla dem på ett blad.",
    "Several sheets list datasets. Move them to one sheet.",
);
const PARTLY_READ: Words = words(
    "Kalkylbladet gick inte att läsa i sin helhet. Öppna det och spara det igen.",
    "The spreadsheet could not be read in full. Open it and save it again.",
);
const NO_PXWEB_TABLE: Words = words(
    "Adressen ger ingen statistiktabell. Länka till själva tabellen.",
    "The address does not return a statistical table. Link to the table itself.",
);

/// Explains the fault in a cell of a spreadsheet.
pub(crate) const fn of_cell(fault: CellFault) -> Words {
    match fault {
        CellFault::Shifted => SHIFTED,
        CellFault::LicenceWithoutVersion => LICENCE_WITHOUT_VERSION,
        CellFault::UnknownLicence => UNKNOWN_LICENCE,
        CellFault::ValueTooLong | CellFault::CellTooLong => VALUE_TOO_LONG,
        CellFault::UnknownTheme => UNKNOWN_THEME,
        CellFault::UnknownAccessRight => UNKNOWN_ACCESS_RIGHT,
        CellFault::UnknownFrequency => UNKNOWN_FREQUENCY,
        CellFault::UnknownLanguage => UNKNOWN_LANGUAGE,
        CellFault::UnknownCategory => UNKNOWN_CATEGORY,
        CellFault::InvalidUrl => INVALID_URL,
        CellFault::InvalidEmail => INVALID_EMAIL,
        CellFault::PhoneWithoutPrefix | CellFault::InvalidPhone => INVALID_PHONE,
        CellFault::InvalidIri => INVALID_IRI,
        CellFault::RepeatedValue | CellFault::RepeatedDataset => REPEATED_VALUE,
        CellFault::SeveralMatches => SEVERAL_MATCHES,
        CellFault::NotADataset => NOT_A_DATASET,
        CellFault::SeveralValues => SEVERAL_VALUES,
        CellFault::TooManyValues => TOO_MANY_VALUES,
        CellFault::EndBeforeStart => END_BEFORE_START,
        CellFault::NoTitle => NO_TITLE,
        CellFault::NoDescription => NO_DESCRIPTION,
        CellFault::UnequalUrls | CellFault::UnequalValues => UNEQUAL_URLS,
        CellFault::RepeatedColumn => REPEATED_COLUMN,
        CellFault::NoHeader => NO_HEADER,
        CellFault::NotYesOrNo => NOT_YES_OR_NO,
        CellFault::Contradiction => CONTRADICTION,
        CellFault::InvalidDate | CellFault::AmbiguousDate => INVALID_DATE,
        _ => CELL_ERROR,
    }
}

const SHIFTED: Words = words(
    "Titeln hör till en publicerad datamängd med ett annat ID, så raderna verkar ha \
     numrerats om. Ge varje datamängd dess gamla ID. Vill du verkligen byta titel: hämta era \
     datamängder som kalkylblad nedan och ändra där.",
    "The title belongs to a published dataset with another ID, so the rows seem to have been \
     renumbered. Give each dataset its old ID. To really change titles, download your \
     datasets as a spreadsheet below and edit that.",
);
const LICENCE_WITHOUT_VERSION: Words = words(
    "Ange licensens version, till exempel CC BY 4.0.",
    "Add the version of the licence, as in CC BY 4.0.",
);
const UNKNOWN_LICENCE: Words = words(
    "Licensen är okänd. Skriv till exempel CC0, CC BY 4.0 eller licensens webbadress.",
    "The licence is unknown. Enter CC0, CC BY 4.0 or the licence's web address, for \
     example.",
);
const VALUE_TOO_LONG: Words = words("Texten är för lång.", "The text is too long.");
const UNKNOWN_THEME: Words = words(
    "Välj ett ämne ur mallen, till exempel Miljö.",
    "Use a theme from the template, such as Environment.",
);
const UNKNOWN_ACCESS_RIGHT: Words = words(
    "Välj en åtkomst ur mallen, till exempel Offentlig.",
    "Use Public, Restricted or Non-public.",
);
const UNKNOWN_FREQUENCY: Words = words(
    "Välj en uppdateringsfrekvens ur mallen.",
    "Use a frequency from the template, such as Monthly.",
);
const UNKNOWN_LANGUAGE: Words =
    words("Ange ett språk, till exempel svenska.", "Enter a language, such as Swedish.");
const UNKNOWN_CATEGORY: Words = words(
    "Välj en kategori ur mallen, till exempel Statistik.",
    "Use a category from the template, such as Statistics.",
);
const INVALID_URL: Words = words(
    "Skriv hela webbadressen i cellen, med https://.",
    "Enter the whole web address in the cell, including https://.",
);
const INVALID_EMAIL: Words = words("Ange en enda e-postadress.", "Enter one email address.");
const INVALID_PHONE: Words = words(
    "Ange ett telefonnummer som börjar med 0 eller +, och formatera cellen som text.",
    "Enter a phone number that begins with 0 or +, and format the cell as text.",
);
const INVALID_IRI: Words =
    words("Lämna cellen tom för en ny datamängd.", "Leave the cell empty for a new dataset.");
const REPEATED_VALUE: Words = words(
    "Samma värde finns på en annan rad. Varje datamängd ska ha en enda rad.",
    "Another row has the same value. Each dataset needs exactly one row.",
);
const SEVERAL_MATCHES: Words = words(
    "Flera publicerade datamängder passar. Utgå från kalkylbladet med era \
     datamängder.",
    "Several published datasets match. Start from the spreadsheet of your datasets.",
);
const NOT_A_DATASET: Words = words(
    "Raden gäller en katalog, tjänst eller serie, inte en datamängd.",
    "The row refers to a catalogue, a service or a series, not a dataset.",
);
const SEVERAL_VALUES: Words = words("Ange bara ett värde.", "Enter only one value.");
const TOO_MANY_VALUES: Words =
    words("Cellen har för många värden.", "The cell has too many values.");
const END_BEFORE_START: Words =
    words("Perioden slutar innan den börjar.", "The period ends before it starts.");
const NO_TITLE: Words = words("Titeln saknas.", "The title is missing.");
const NO_DESCRIPTION: Words = words(
    "Beskrivningen saknas. Ta bort raden om den är en rubrik eller en anteckning.",
    "The description is missing. Delete the row if it is a heading or a note.",
);
const UNEQUAL_URLS: Words = words(
    "Antalet värden stämmer inte med antalet webbadresser på raden.",
    "The number of values does not match the row's number of web addresses.",
);
const REPEATED_COLUMN: Words = words(
    "En annan kolumn betyder samma sak. Slå ihop dem eller byt namn på en.",
    "Another column means the same. Merge the two, or rename one.",
);
const NO_HEADER: Words = words(
    "Cellen har ett värde, men kolumnen saknar rubrik.",
    "The cell has a value, but its column has no header.",
);
const NOT_YES_OR_NO: Words = words("Skriv ja eller nej.", "Enter yes or no.");
const CONTRADICTION: Words = words(
    "Värdet motsäger en annan kolumn om åtkomst.",
    "The value contradicts another column about access.",
);
const INVALID_DATE: Words = words(
    "Skriv datumet som 2024, 2024-05 eller 2024-05-31.",
    "Write the date as 2024, 2024-05 or 2024-05-31.",
);
