//! Reads a spreadsheet of agencies. One faulty row refuses the whole list, before anything is added.

use dela_catalogue::municipalities;
use dela_protocol::federation::card;
use dela_tables::Table;

use super::host_file::is_host_name;

/// With the prefix `dela-`, a short name must fit in a user name of 31 characters.
const SHORT_NAME_BYTES_MAX: usize = 26;

// The accepted headings of each column, in lower case and with only their letters.
const NAME: &[&str] = &["name", "namn", "agency", "organisation", "kommun", "kommunnamn"];
const SHORT_NAME: &[&str] = &["shortname", "kortnamn"];
const NUMBER: &[&str] =
    &["organisationnumber", "organizationnumber", "orgnumber", "organisationsnummer", "orgnr"];
const DOMAIN: &[&str] = &["domain", "domän"];
const EMAIL: &[&str] = &["email", "emailaddress", "mail", "epost", "epostadress", "mejl"];

/// One row of the list. A value that it lacks is empty.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct ListedAgency {
    pub(super) short_name: String,
    pub(super) name: String,
    pub(super) organisation_number: String,
    pub(super) domain: String,
    pub(super) email: String,
}

impl ListedAgency {
    pub(super) fn line(&self) -> String {
        let Self { short_name, name, organisation_number, domain, email } = self;
        super::line(&[short_name, name, organisation_number, domain, email])
    }
}

pub(super) fn parse(bytes: &[u8]) -> Result<Vec<ListedAgency>, String> {
    let tables = dela_tables::read_cells(bytes).map_err(|error| error.to_string())?;
    let mut sheets = tables.iter().filter_map(|table| Some((table, header_row(table)?)));
    let (table, header) = sheets.next().ok_or(
        "no row has the heading \"name\"; the other headings are \"short name\", \"organisation \
         number\", \"domain\" and \"email\"",
    )?;
    if sheets.next().is_some() {
        return Err("several sheets have the heading \"name\"; keep one of them".to_owned());
    }

    let mut agencies: Vec<ListedAgency> = Vec::new();
    for row in header + 1..table.rows() {
        let agency = read_row(table, header, row)?;
        if let Some(earlier) = agencies.iter().find(|other| other.short_name == agency.short_name) {
            return Err(format!(
                "{} and {} would both get the short name {}; remove a repeated row, or give them \
                 their own in a column \"short name\"",
                earlier.name, agency.name, agency.short_name
            ));
        }
        agencies.push(agency);
    }
    if agencies.is_empty() {
        return Err("there are no agencies below the headings".to_owned());
    }
    Ok(agencies)
}

fn header_row(table: &Table) -> Option<usize> {
    (0..table.rows()).find(|row| find_column(table, *row, NAME).is_some())
}

/// Finds a column by its heading. An earlier one of `headings` is preferred.
fn find_column(table: &Table, header: usize, headings: &[&str]) -> Option<usize> {
    let letters = |cell: &str| cell.to_lowercase().replace(|c: char| !c.is_alphabetic(), "");
    headings.iter().find_map(|heading| table.row(header).position(|cell| letters(cell) == *heading))
}

fn read_row(table: &Table, header: usize, row: usize) -> Result<ListedAgency, String> {
    let cell = |headings| {
        let text =
            find_column(table, header, headings).and_then(|column| table.row(row).nth(column));
        text.unwrap_or_default().split_whitespace().collect::<Vec<_>>().join(" ")
    };
    let name = cell(NAME);
    if name.is_empty() {
        let cells: Vec<&str> = table.row(row).filter(|cell| !cell.is_empty()).collect();
        return Err(format!("the row with {} has no name", cells.join(", ")));
    }

    let mut short_name = cell(SHORT_NAME).to_lowercase();
    if short_name.is_empty() {
        short_name = derive_short_name(&name);
    }
    if !is_short_name(&short_name) {
        return Err(format!(
            "{name}: \"{short_name}\" is not a valid short name; give one in a column \"short \
             name\", with at most {SHORT_NAME_BYTES_MAX} of a-z, 0-9 and -, beginning with a letter"
        ));
    }

    let domain =
        parse_domain(&cell(DOMAIN).to_lowercase()).map_err(|why| format!("{name}: {why}"))?;

    let organisation_number = cell(NUMBER);
    if !organisation_number.is_empty() && card::organisation_number(&organisation_number).is_none()
    {
        return Err(format!(
            "{name}: \"{organisation_number}\" is not a valid organisation number"
        ));
    }

    let email = cell(EMAIL);
    let is_one_address = email.matches('@').count() == 1 && !email.contains([' ', ',', ';']);
    if !email.is_empty() && !is_one_address {
        return Err(format!("{name}: \"{email}\" is not one e-mail address"));
    }
    Ok(ListedAgency { short_name, name, organisation_number, domain, email })
}

/// Returns the domain in a cell, which may be empty or have the URL of a home page.
fn parse_domain(typed: &str) -> Result<String, String> {
    let without_scheme = typed.trim_start_matches("https://").trim_start_matches("http://");
    let domain = without_scheme.trim_start_matches("www.").trim_end_matches('/');
    if !domain.is_empty() && domain.is_ascii() && !is_host_name(domain) {
        return Err(format!("\"{typed}\" is not a domain such as aby.example"));
    }
    Ok(domain.to_owned())
}

/// Derives a short name as Swedish host names are made: "Östra Åby kommun" gives `ostra-aby`.
fn derive_short_name(name: &str) -> String {
    let name = name.to_lowercase();
    let stem = name.strip_suffix(" kommun").or(name.strip_suffix(" stad")).unwrap_or(&name);

    // A final s may be a genitive, as in Sundsvalls, or belong to the name, as in Borås.
    let municipality = municipalities::of_publisher(&name).map(|found| found.name.to_lowercase());
    let base = match &municipality {
        Some(municipality) if stem.strip_suffix('s') == Some(municipality) => municipality,
        _ => stem,
    };

    let folded: String = base
        .chars()
        .filter_map(|letter| match letter {
            'å' | 'ä' | 'á' | 'à' | 'æ' => Some('a'),
            'ö' | 'ø' => Some('o'),
            'é' | 'è' => Some('e'),
            'ü' => Some('u'),
            // The accents of a decomposed å, ä or ö.
            '\u{300}'..='\u{36f}' => None,
            letter if letter.is_alphanumeric() => Some(letter),
            _ => Some(' '),
        })
        .collect();
    folded.split_whitespace().collect::<Vec<_>>().join("-")
}

fn is_short_name(text: &str) -> bool {
    text.len() <= SHORT_NAME_BYTES_MAX
        && text.starts_with(|c: char| c.is_ascii_lowercase())
        && !text.ends_with('-')
        && text.chars().all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-')
}
