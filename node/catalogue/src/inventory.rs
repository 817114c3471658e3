//! Inventories: spreadsheets with one dataset per row, as a catalogue to import and to export.
//!
//! A row has only some of a dataset's properties, so an import has two steps. The sandboxed reader
//! parses the file into rows of text (`sheet`), and returns each as a provisional statement (`row`).
//! The node then calls [`merge`] while it holds the publishing lock, which applies the cells to
//! the published descriptions. [`export`] writes the cells that `merge` compares with.
//!
//! Invariants:
//! - A cell that equals the exported cell changes nothing, even if its value is invalid.
//! - A property without a column in the file is never changed.
//! - Provisional statements are never signed: the code that publishes a reading checks
//!   [`has_rows`].
//! - Only a spreadsheet can produce provisional statements.

use dela_protocol::api::{CheckReport, Severity};
use dela_protocol::description::Description;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::record::{RecordKind, Statement};

use crate::check::{self, CheckOptions};
use crate::compose::Publisher;
use crate::import::{Entry, ImportError, Imported, count};
use crate::language::Language;
use crate::rdf::{FINDINGS_MAX, ParseError};
use crate::reading::{Account, Reading, Unreadable};

mod budget;
mod cells;
mod columns;
mod dates;
mod distributions;
mod edit;
mod graph;
mod identity;
mod marks;
mod problems;
mod row;
mod sheet;
mod values;

pub(crate) use cells::yes_or_no;
pub use columns::{INSTRUCTIONS_SHEET, LISTS_SHEET, TemplateColumn, template};
pub(crate) use sheet::parse;

use budget::Budget;
use edit::{Context, Editor};
use graph::Graph;
use problems::Problems;
use row::Row;

/// The name of the format in reports.
pub const FORMAT: &str = "inventory";

/// The maximum number of rows. With every column, they make a quarter of the triples that a file
/// may have, and few agencies have a hundredth of that.
pub const ROWS_MAX: usize = 50_000;

/// The agency's side of a merge.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Published {
    /// The agency, which names new datasets.
    pub agency: AgencyId,
    /// The publisher of rows that name none.
    pub publisher: Option<Publisher>,
    /// The entries that the agency publishes.
    pub entries: Vec<Entry>,
}

impl Published {
    /// Describes an agency's catalogue.
    pub const fn new(agency: AgencyId, publisher: Option<Publisher>, entries: Vec<Entry>) -> Self {
        Self { agency, publisher, entries }
    }
}

/// Returns whether a file is an inventory, valid or not.
pub fn is_inventory(file: &[u8]) -> bool {
    sheet::has_header(file)
}

/// Returns whether a reading consists of an inventory's rows, which need a [`merge`].
pub fn has_rows(reading: &Reading) -> bool {
    reading.statements.iter().any(|statement| row::is_row(&statement.iri))
}

/// Applies the rows of a reading to the published datasets, and returns one statement per row.
/// If the reading was to be checked, the merged datasets are checked with `options`.
///
/// # Errors
///
/// Lists the invalid cells and the duplicate rows.
pub fn merge(
    reading: &Reading,
    published: &Published,
    options: CheckOptions,
) -> Result<Reading, Unreadable> {
    let decode = |statement: &Statement| Description::decode(&statement.body).ok();
    let rows = Row::all(reading.statements.iter().map(decode))?;
    let merged = apply(&rows, published, Problems::default())?;
    merged.refuse_empty(&reading.account)?;
    Ok(merged.into_reading(reading.account.clone(), options))
}

/// Completes a reading that is only checked, without the published catalogue. The node supplies
/// the publisher later, so a valid one stands in for it.
pub(crate) fn check_alone(reading: &Reading, options: CheckOptions) -> Result<Reading, Unreadable> {
    let decode = |statement: &Statement| Description::decode(&statement.body).ok();
    let mut rows = Row::all(reading.statements.iter().map(decode))?;
    for row in &mut rows {
        row.remove(columns::Field::Publisher);
    }
    let publisher = Publisher {
        iri: "https://publisher.example/".to_owned(),
        name: vec![dela_protocol::dcat::Text { text: "Publisher".to_owned(), language: None }],
        kind: crate::vocabulary::publisher_type_iri("LocalAuthority"),
    };
    let published = Published::new(AgencyId::from_bytes([0; 32]), Some(publisher), Vec::new());
    let merged = apply(&rows, &published, Problems::tolerating_exported_rows())?;
    merged.refuse_empty(&reading.account)?;
    Ok(Reading { statements: Vec::new(), ..merged.into_reading(reading.account.clone(), options) })
}

/// Returns whether an imported entry is a row of an inventory.
pub(crate) fn is_row(entry: &Entry) -> bool {
    row::is_row(entry.description.iri())
}

/// Fails if a document in another format has an entry that would be taken for a row.
pub(crate) fn refuse_reserved<'a>(
    mut iris: impl Iterator<Item = &'a str>,
    format: Option<&str>,
) -> Result<(), ParseError> {
    let reserved = iris.find(|iri| format != Some(FORMAT) && row::is_row(iri));
    let Some(iri) = reserved else { return Ok(()) };

    let message = format!("the IRI {} is reserved for inventories", problems::excerpt(iri));
    Err(ParseError::new(None, message, "give the entry another IRI"))
}

/// Replaces an inventory's rows with new datasets. Other imports are returned as they are.
pub(crate) fn as_new(imported: Imported, agency: &AgencyId) -> Result<Imported, ImportError> {
    if !imported.entries.iter().any(is_row) {
        return Ok(imported);
    }
    let rows = Row::all(imported.entries.into_iter().map(|entry| Some(entry.description)))?;
    let merged = apply(&rows, &Published::new(*agency, None, Vec::new()), Problems::default())?;
    merged.refuse_empty(&Account::default())?;
    let triples = merged.triples();
    let distributions = merged.distributions();
    let entries = merged.datasets.into_iter().map(|(_, entry)| entry).collect();
    Ok(Imported { triples, entries, distributions, ..imported })
}

/// Returns the row of a dataset, with one cell for each column of the [`template`].
pub fn export(dataset: &Description, language: Language) -> Vec<String> {
    let graph = Graph::of(dataset);
    let cell = |field| cells::escape(edit::exported(&graph, field, language));
    columns::exported().map(cell).collect()
}

/// Writes exported rows as a CSV file that Excel opens correctly in that language. No cell can run
/// as a formula.
pub fn to_csv(rows: &[Vec<String>], language: Language) -> String {
    let (delimiter, separator) =
        if language == Language::Swedish { (';', ";") } else { (',', ",") };
    let header: Vec<String> =
        template(language).iter().map(|column| column.name.to_owned()).collect();
    let mut csv = String::from('\u{feff}');
    for row in core::iter::once(&header).chain(rows) {
        let cells = row.iter().map(|cell| dela_tables::spreadsheet_field(cell, delimiter));
        csv.push_str(&cells.collect::<Vec<_>>().join(separator));
        csv.push_str("\r\n");
    }
    csv
}

/// The datasets of an inventory.
struct Merged {
    /// Each with the number of its row, sorted by IRI.
    datasets: Vec<(usize, Entry)>,
    /// The published datasets whose rows are marked as not public.
    private: Vec<EntityId>,
    problems: Problems,
}

fn apply(rows: &[Row], published: &Published, problems: Problems) -> Result<Merged, ImportError> {
    apply_within(rows, published, problems, Budget::default())
}

fn apply_within(
    rows: &[Row],
    published: &Published,
    mut problems: Problems,
    budget: Budget,
) -> Result<Merged, ImportError> {
    let context = Context::new(published, budget);
    let mut datasets = Vec::new();
    let identity::Assignment { targets, private } =
        identity::assign(rows, published, &mut problems);
    let private =
        private.iter().map(|(_, target)| EntityId::of(&published.agency, &target.iri)).collect();

    for (row, target) in targets {
        if let Some(description) = Editor::apply(row, &target, &context, &mut problems) {
            context.budget.spend_growth(target.published, &description);
            datasets.push((row.number, Entry { kind: RecordKind::Dataset, description }));
        }
        context.budget.refuse(row.number)?;
    }

    problems.refuse()?;
    datasets.sort_by(|(_, left), (_, right)| left.description.iri().cmp(right.description.iri()));
    Ok(Merged { datasets, private, problems })
}

impl Merged {
    /// Fails if there is nothing to publish and nothing to withdraw.
    fn refuse_empty(&self, account: &Account) -> Result<(), ImportError> {
        if !self.datasets.is_empty() || !self.private.is_empty() {
            return Ok(());
        }
        let rules = [problems::MARKED.rule, problems::UNCLEAR.rule];
        let held =
            account.report.warnings.iter().find(|warning| rules.contains(&warning.rule.as_str()));
        Err(sheet::no_rows(held.cloned()).into())
    }

    fn entries(&self) -> impl Iterator<Item = &Entry> {
        self.datasets.iter().map(|(_, entry)| entry)
    }

    fn triples(&self) -> u64 {
        count(self.entries().map(|entry| entry.description.triples().count()).sum())
    }

    fn distributions(&self) -> u64 {
        let of_dataset = |entry: &Entry| {
            let dataset = entry.description.subjects().first();
            dataset.map_or(0, |subject| {
                subject.objects(dela_protocol::dcat::term::DCAT_DISTRIBUTION).len()
            })
        };
        count(self.entries().map(of_dataset).sum())
    }

    fn into_reading(self, mut account: Account, options: CheckOptions) -> Reading {
        account.add_private(self.private.iter().copied());
        let report = &mut account.report;
        report.datasets = count(self.datasets.len());
        FORMAT.clone_into(&mut report.format);
        report.triples = self.triples();
        report.distributions = self.distributions();
        report.unread_links = count(self.entries().map(crate::reading::readable_links).sum());
        report.warnings.extend(self.problems.findings(options.language));
        report.warnings.truncate(FINDINGS_MAX);
        if account.check.is_some() {
            account.check = Some(self.check(&account, options));
        }
        let statement = |entry: &Entry| Statement::describe(entry.kind, &entry.description);
        Reading { statements: self.entries().map(statement).collect(), account }
    }

    /// Checks each dataset. The line of a finding is its row.
    fn check(&self, account: &Account, options: CheckOptions) -> CheckReport {
        let mut rows: Vec<_> = self.datasets.iter().collect();
        rows.sort_by_key(|(number, _)| *number);
        let mut seen = std::collections::BTreeSet::new();
        let mut errors = Vec::new();
        let mut warnings = account.report.warnings.clone();

        for (number, entry) in rows {
            for mut finding in check::description(entry.kind, &entry.description, options) {
                let is_error = finding.severity == Severity::Error;
                let findings = if is_error { &mut errors } else { &mut warnings };
                // A publisher is described in many datasets, and is reported once.
                let key = (finding.rule.clone(), finding.subject.clone(), finding.path.clone());
                if findings.len() < FINDINGS_MAX && seen.insert(key) {
                    finding.line = Some(count(*number));
                    findings.push(finding);
                }
            }
        }

        CheckReport {
            format: FORMAT.to_owned(),
            triples: account.report.triples,
            datasets: count(self.datasets.len()),
            errors: count(errors.len()),
            warnings: count(warnings.len()),
            findings: errors.into_iter().chain(warnings).take(FINDINGS_MAX).collect(),
        }
    }
}

#[cfg(test)]
mod tests;
