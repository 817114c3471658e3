//! `dela federation expect`: the agencies that this node's seat votes for automatically.

use std::path::{Path, PathBuf};

use clap::Args;
use dela_protocol::api::{ExpectedMember, ExpectedMembers};

use super::confirm::ConfirmArgs;
use crate::args::{Global, TokenArgs};
use crate::error::Error;
use crate::output::{Cut, Left, Output, Table};

/// The accepted headings of each column, in lower case and with only their letters.
const HEADINGS: [&[&str]; 3] = [
    &["domain", "domän"],
    &["name", "namn"],
    &["organisationnumber", "organizationnumber", "orgnumber", "organisationsnummer", "orgnr"],
];

/// Show or replace the list of agencies that your node votes for automatically
///
/// The node votes for an applicant whose card has the domain, name and organisation number
/// of an entry, and who proves the domain over HTTPS. Each entry is used once. Current and former
/// members, and refused applicants, always need a person's vote.
#[derive(Debug, Args)]
pub(super) struct ExpectArgs {
    /// A CSV file or workbook with the columns "domain", "name" and "organisation number"
    #[arg(value_name = "FILE")]
    file: Option<PathBuf>,
    /// Empty the list
    #[arg(long, conflicts_with = "file")]
    clear: bool,
    #[command(flatten)]
    confirm: ConfirmArgs,
    #[command(flatten)]
    token: TokenArgs,
}

impl ExpectArgs {
    pub(super) fn run(self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.writing_client(&self.token, output);
        let answer = match &self.file {
            Some(path) => {
                let list = read_list(path)?;
                let count = list.members.len();
                let consequence = format!("the node will vote for {count} agencies without asking");
                self.confirm.ask(&[consequence], output)?;
                client.set_expected_members(&list)?
            }
            None if self.clear => client.set_expected_members(&ExpectedMembers::default())?,
            None => client.expected_members()?,
        };
        output.json_or(&answer, show)
    }
}

fn read_list(path: &Path) -> Result<ExpectedMembers, Error> {
    let bytes = std::fs::read(path).map_err(|error| error.to_string());
    bytes.and_then(|bytes| parse(&bytes)).map_err(|error| {
        Error::usage(format!("{}: {error}", path.display()))
            .hint("give one table with the header: domain,name,organisation number")
    })
}

fn parse(bytes: &[u8]) -> Result<ExpectedMembers, String> {
    let tables = dela_tables::read_cells(bytes).map_err(|error| error.to_string())?;
    let [table] = tables.as_slice() else { return Err(format!("it has {} sheets", tables.len())) };
    let header = (0..table.rows())
        .find_map(|row| Header::in_row(table, row))
        .ok_or("no row has all three headings")?;

    let mut list = ExpectedMembers::default();
    for row in header.row + 1..table.rows() {
        let cell = |column| table.row(row).nth(column).unwrap_or_default().trim().to_owned();
        let mut member = ExpectedMember::default();
        member.domain = cell(header.domain_column);
        member.name = cell(header.name_column);
        member.organisation_number = cell(header.number_column);
        list.members.push(member);
    }
    Ok(list)
}

/// The positions of the headings in a list of expected members.
struct Header {
    row: usize,
    domain_column: usize,
    name_column: usize,
    number_column: usize,
}

impl Header {
    /// Returns `None` unless the row has all three headings.
    fn in_row(table: &dela_tables::Table, row: usize) -> Option<Self> {
        let letters_of = |cell: &str| cell.to_lowercase().replace(|c: char| !c.is_alphabetic(), "");
        let find_column = |headings: &[&str]| {
            table.row(row).position(|cell| headings.contains(&letters_of(cell).as_str()))
        };
        let [domain_headings, name_headings, number_headings] = HEADINGS;
        Some(Self {
            row,
            domain_column: find_column(domain_headings)?,
            name_column: find_column(name_headings)?,
            number_column: find_column(number_headings)?,
        })
    }
}

fn show(list: &ExpectedMembers, output: &mut Output) -> Result<(), Error> {
    if list.members.is_empty() {
        output.say("no members are expected");
        return Ok(());
    }
    let mut table = Table::new([Cut("NAME"), Left("ORG NUMBER"), Cut("DOMAIN"), Left("VOTED FOR")]);
    for member in list.members.iter().cloned() {
        let voted_for = member.used_for.map_or_default(|agency| agency.short());
        table.row([member.name, member.organisation_number, member.domain, voted_for]);
    }
    Ok(output.table(&table)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_from_a_swedish_spreadsheet_equals_a_clean_one() {
        let clean = "domain,name,organisation number\naby.example,Åby,412000-1070\n".as_bytes();
        let in_windows_1252 =
            b"Medlemmar;;\r\n\r\nNamn;Org.nr;Dom\xe4n\r\n\xc5by ;412000-1070;aby.example\r\n;;\r\n";

        assert_eq!(parse(in_windows_1252), parse(clean));
        assert_eq!(parse(clean).unwrap().members[0].name, "Åby");
    }

    #[test]
    fn a_list_without_organisation_numbers_is_refused() {
        assert!(parse(b"domain,name\naby.example,Aby\n").unwrap_err().contains("headings"));
    }
}
