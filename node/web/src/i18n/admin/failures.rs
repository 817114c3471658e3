//! Texts that explain technical failures in plain words.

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

/// Why a catalogue or a link could not be read, by phrases of the English reason. The first match
/// applies.
pub(crate) const READING_FAILURES: &[(&[&str], Words)] = &[
    (
        &["so the data may not be public"],
        words(
            "Beskrivningen har en märkning som kan betyda att uppgifterna inte är offentliga. Om de \
             är det: ändra eller ta bort märkningen, eller ladda upp filen själv.",
            "The description has a mark that may mean that the data are not public. If they are, \
             change or remove the mark, or upload the file yourself.",
        ),
    ),
    (
        &["has no rows to publish. "],
        words(
            "Ingen rad är märkt för publicering. Skriv Publicerad i kolumnen med status, eller sätt \
             # före kolumnens namn om den gäller något annat.",
            "No row is marked for publication. Write Published in the status column, or put # \
             before the column's name if it is about something else.",
        ),
    ),
    (
        &["robots.txt"],
        words(
            "Webbplatsen tillåter inte automatisk hämtning, eller svarar inte på om den gör \
             det. Kontakta den som sköter den.",
            "The website does not allow automatic downloads, or does not say whether it does. \
             Contact whoever runs it.",
        ),
    ),
    (
        &["HTTP 404", "HTTP 410"],
        words(
            "Det finns ingenting på adressen. Kontrollera den i en webbläsare.",
            "There is nothing at this address. Check it in a browser.",
        ),
    ),
    (
        &["HTTP 401", "HTTP 403", "HTTP 407"],
        words(
            "Adressen kräver inloggning eller behörighet. Den som sköter servern kan ordna \
             det med hjälp av de tekniska uppgifterna.",
            "The address requires a login or permission. Whoever runs the server can arrange \
             that using the technical details.",
        ),
    ),
    (
        &["HTTP 429", "HTTP 503"],
        words(
            "Servern på adressen är upptagen. Försök igen senare.",
            "The server at this address is busy. Try again later.",
        ),
    ),
    (
        &["returned HTTP"],
        words(
            "Servern på adressen svarade med ett fel. Försök igen senare, eller kontakta den \
             som sköter den.",
            "The server at this address returned an error. Try again later, or contact \
             whoever runs it.",
        ),
    ),
    (
        &["cannot be reached"],
        words(
            "Adressen svarar inte. Kontrollera den i en webbläsare, eller försök igen senare.",
            "The address does not respond. Check it in a browser, or try again later.",
        ),
    ),
    (
        &["refused to fetch"],
        words(
            "Adressen får inte hämtas härifrån, till exempel för att den är intern. Den som \
             sköter servern kan tillåta den.",
            "This address cannot be fetched from here, for example because it is internal. \
             Whoever runs the server can allow it.",
        ),
    ),
    (
        &["larger than the limit", "exceeds the limit", "more than the limit"],
        words(
            "Innehållet är för stort. Dela upp det i flera delar.",
            "The content is too large. Split it into several parts.",
        ),
    ),
    (
        &["one page of"],
        words(
            "Filen är bara en sida av katalogen. Läs in katalogen från dess webbadress i \
             stället.",
            "The file is only one page of the catalogue. Import the catalogue from its web \
             address instead.",
        ),
    ),
    (
        &["entries but returned", "form a loop", "changed while it was being read"],
        words(
            "Servern lämnade inte ut hela katalogen. Försök igen senare.",
            "The server did not deliver the whole catalogue. Try again later.",
        ),
    ),
    (
        &["not an inventory"],
        words(
            "Filen är en tabell med data, inte en förteckning över datamängder. Publicera den som \
             fil från Översikt, eller använd mallen för en förteckning.",
            "The file is a table of data, not a list of datasets. Share it as a file from the \
             Overview, or use the template for a list.",
        ),
    ),
    (
        &["no datasets found", "has no rows to publish"],
        words(
            "Inga datamängder hittades. Kontrollera att det är rätt fil eller adress.",
            "No datasets were found. Check that this is the right file or address.",
        ),
    ),
    (
        &["both list datasets"],
        words(
            "Flera blad innehåller datamängder. Samla dem på ett blad.",
            "Several sheets list datasets. Move them to one sheet.",
        ),
    ),
    (
        &["cannot be read in full"],
        words(
            "Kalkylbladet gick inte att läsa i sin helhet. Öppna det och spara det igen.",
            "The spreadsheet could not be read in full. Open it and save it again.",
        ),
    ),
    (
        &["PxWeb"],
        words(
            "Adressen ger ingen statistiktabell. Länka till själva tabellen.",
            "The address does not return a statistical table. Link to the table itself.",
        ),
    ),
];

/// The errors in a spreadsheet's cells, by phrases of the English message.
pub(crate) const CELL_ERRORS: &[(&[&str], Words)] = &[
    (
        &["seem to have shifted"],
        words(
            "Titeln hör till en publicerad datamängd med ett annat ID, så raderna verkar ha \
             numrerats om. Ge varje datamängd dess gamla ID. Vill du verkligen byta titel: hämta era \
             datamängder som kalkylblad nedan och ändra där.",
            "The title belongs to a published dataset with another ID, so the rows seem to have been \
             renumbered. Give each dataset its old ID. To really change titles, download your \
             datasets as a spreadsheet below and edit that.",
        ),
    ),
    (
        &["has no version"],
        words(
            "Ange licensens version, till exempel CC BY 4.0.",
            "Add the version of the licence, as in CC BY 4.0.",
        ),
    ),
    (
        &["known licence"],
        words(
            "Licensen är okänd. Skriv till exempel CC0, CC BY 4.0 eller licensens webbadress.",
            "The licence is unknown. Enter CC0, CC BY 4.0 or the licence's web address, for \
             example.",
        ),
    ),
    (&["is too long", "is longer than"], words("Texten är för lång.", "The text is too long.")),
    (
        &["not a theme"],
        words(
            "Välj ett ämne ur mallen, till exempel Miljö.",
            "Use a theme from the template, such as Environment.",
        ),
    ),
    (
        &["not an access right"],
        words(
            "Välj en åtkomst ur mallen, till exempel Offentlig.",
            "Use Public, Restricted or Non-public.",
        ),
    ),
    (
        &["not a frequency"],
        words(
            "Välj en uppdateringsfrekvens ur mallen.",
            "Use a frequency from the template, such as Monthly.",
        ),
    ),
    (
        &["not a language"],
        words("Ange ett språk, till exempel svenska.", "Enter a language, such as Swedish."),
    ),
    (
        &["high-value category"],
        words(
            "Välj en kategori ur mallen, till exempel Statistik.",
            "Use a category from the template, such as Statistics.",
        ),
    ),
    (
        &["not a URL"],
        words(
            "Skriv hela webbadressen i cellen, med https://.",
            "Enter the whole web address in the cell, including https://.",
        ),
    ),
    (&["email address"], words("Ange en enda e-postadress.", "Enter one email address.")),
    (
        &["phone number"],
        words(
            "Ange ett telefonnummer som börjar med 0 eller +, och formatera cellen som text.",
            "Enter a phone number that begins with 0 or +, and format the cell as text.",
        ),
    ),
    (
        &["not an IRI"],
        words("Lämna cellen tom för en ny datamängd.", "Leave the cell empty for a new dataset."),
    ),
    (
        &["is also in row"],
        words(
            "Samma värde finns på en annan rad. Varje datamängd ska ha en enda rad.",
            "Another row has the same value. Each dataset needs exactly one row.",
        ),
    ),
    (
        &["published datasets"],
        words(
            "Flera publicerade datamängder passar. Utgå från kalkylbladet med era \
             datamängder.",
            "Several published datasets match. Start from the spreadsheet of your datasets.",
        ),
    ),
    (
        &["and not a dataset"],
        words(
            "Raden gäller en katalog, tjänst eller serie, inte en datamängd.",
            "The row refers to a catalogue, a service or a series, not a dataset.",
        ),
    ),
    (&["has several values"], words("Ange bara ett värde.", "Enter only one value.")),
    (&["has more than"], words("Cellen har för många värden.", "The cell has too many values.")),
    (
        &["before the start"],
        words("Perioden slutar innan den börjar.", "The period ends before it starts."),
    ),
    (&["title is missing"], words("Titeln saknas.", "The title is missing.")),
    (
        &["description is missing"],
        words(
            "Beskrivningen saknas. Ta bort raden om den är en rubrik eller en anteckning.",
            "The description is missing. Delete the row if it is a heading or a note.",
        ),
    ),
    (
        &["access URLs", "one for each URL"],
        words(
            "Antalet värden stämmer inte med antalet webbadresser på raden.",
            "The number of values does not match the row's number of web addresses.",
        ),
    ),
    (
        &["means the same as"],
        words(
            "En annan kolumn betyder samma sak. Slå ihop dem eller byt namn på en.",
            "Another column means the same. Merge the two, or rename one.",
        ),
    ),
    (
        &["but no header"],
        words(
            "Cellen har ett värde, men kolumnen saknar rubrik.",
            "The cell has a value, but its column has no header.",
        ),
    ),
    (&["neither yes nor no"], words("Skriv ja eller nej.", "Enter yes or no.")),
    (
        &["contradicts column"],
        words(
            "Värdet motsäger en annan kolumn om åtkomst.",
            "The value contradicts another column about access.",
        ),
    ),
    (
        &["is not a date", "day or the month first"],
        words(
            "Skriv datumet som 2024, 2024-05 eller 2024-05-31.",
            "Write the date as 2024, 2024-05 or 2024-05-31.",
        ),
    ),
];
