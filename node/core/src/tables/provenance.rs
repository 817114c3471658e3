//! The provenance of downloaded rows, for Parquet metadata and for a workbook's second sheet.
//!
//! Invariant: it does not depend on the node or on the time, so the same rows give the same file.

use super::sql::SqlOrigin;
use dela_catalogue::language::{Language, Words, words};
use dela_protocol::api::{CombinedEdition, PublisherBasis};
use dela_protocol::dcat::Text;
use dela_protocol::id::EntityId;
use dela_tables::Sentence;
use serde_json::json;

use super::{OpenTable, Origin, Tables};
use crate::basis::Basis;
use crate::combined::{CombinedTable, MergedFiles};
use crate::publish::storage::edition_files::SharedEdition;
use crate::query::{DatasetName, Index, IndexError};

const SPECIFICATION: Words = words("Specifikation", "Specification"); // typos: svenska
const LICENCE: Words = words("Licens", "Licence");
const IRI: Words = words("IRI", "IRI");
const ID: Words = words("Id", "Id");
const EDITION_LABEL: Words = words("Utgåva", "Edition");
const VERSION: Words = words("Version", "Version");
const TABLE: Words = words("Tabell", "Table");
const ISSUED: Words = words("Utgiven", "Issued");
const NOTE: Words = words("Anmärkning", "Note");
const WARNING: Words = words("Varning", "Warning"); // typos: svenska

/// A fact about the source, with its key and its label.
type Fact = (&'static str, Words, String);

/// The origin, licence and query of a download.
#[derive(Debug, Default)]
pub struct Provenance {
    facts: Vec<Fact>,
    /// The lists of a combined table as JSON, for programs.
    lists: Vec<(&'static str, String)>,
    /// The same lists with one line for each item, for people.
    lines: Vec<(Words, Sentence)>,
    /// The basis of the rows, with the warnings that a cursor does not have.
    pub basis: Basis,
}

impl Tables {
    /// Looks up the provenance of a request's rows. `parameters` are the request as the client
    /// wrote it. It reads the disk.
    pub fn provenance<'a>(
        &self,
        table: &OpenTable,
        basis: Basis,
        parameters: impl Iterator<Item = (&'a str, &'a str)>,
    ) -> Result<Provenance, IndexError> {
        let mut provenance = Provenance { basis, ..Provenance::default() };
        match table.origin() {
            Origin::Edition(shared, table_index) => {
                provenance.facts = edition_facts(&self.index, shared, *table_index)?;
            }
            Origin::MultiFile(merged) => {
                provenance.facts = multi_file_facts(&self.index, merged)?;
                provenance.add_sources(merged);
            }
            Origin::Combined(combined) => provenance.add_combined(combined),
            Origin::Sql(sql) => provenance.add_sql(sql, table.is_partial()),
        }
        provenance.add_basis();

        let parameters = parameters.map(|(name, value)| match value {
            "" => name.to_owned(),
            _ => format!("{name}={value}"),
        });
        let query = parameters.collect::<Vec<_>>().join(" & ");
        provenance.facts.push(("query", words("Urval", "Query"), query));

        provenance.facts.retain(|(_, _, value)| !value.is_empty());
        Ok(provenance)
    }
}

impl Provenance {
    fn add_combined(&mut self, combined: &CombinedTable) {
        let specification = &combined.specification;
        self.facts = vec![
            ("title", SPECIFICATION, specification.title.clone()),
            ("iri", IRI, specification.iri().to_owned()),
            ("specification", ID, specification.id.to_string()),
            ("version", VERSION, combined.version.clone()),
            ("licence", LICENCE, combined.licences().join(", ")),
        ];
        self.add_sources(combined);
    }

    fn add_sources(&mut self, combined: &CombinedTable) {
        let view = combined.sources_view();
        self.lists = vec![
            ("partial", view.partial.to_string()),
            ("editions", json!(view.editions).to_string()),
            ("missing", json!(view.missing).to_string()),
        ];

        for missing in &combined.missing {
            let participant = &missing.participant;
            let reason = missing.reason.message();
            let file = missing.file.as_ref().map_or_default(|file| format!(", {file}"));
            let line = |reason: &str| {
                format!("{}{file} ({}): {reason}", participant.publisher, participant.named.dataset)
            };
            let line = Sentence { swedish: line(&reason.swedish), english: line(&reason.english) };
            self.lines.push((words("Saknas", "Missing"), line));
        }
        self.add_editions(view.editions);
    }

    fn add_sql(&mut self, SqlOrigin { query, sources, .. }: &SqlOrigin, is_partial: bool) {
        self.facts =
            vec![("sql", words("En besökares fråga", "A visitor's query"), query.sql.clone())];
        self.lists =
            vec![("partial", is_partial.to_string()), ("sources", json!(sources).to_string())];
        for source in sources {
            let line = format!("{}: {}", source.name, source.title);
            self.lines.push((TABLE, Sentence { swedish: line.clone(), english: line }));
            self.add_editions(source.rows.editions.clone());
        }
    }

    fn add_basis(&mut self) {
        let Basis { publishers, warnings, .. } = &self.basis;
        if publishers.is_empty() && warnings.is_empty() && self.lists.is_empty() {
            return;
        }

        self.lists.push(("source_warnings", json!(warnings).to_string()));
        self.lists.push(("basis", json!(publishers).to_string()));

        for basis in publishers {
            self.lines.push((words("Underlag", "Basis"), basis_line(basis)));
        }
    }

    fn add_editions(&mut self, editions: Vec<CombinedEdition>) {
        for edition in editions {
            let issued = edition.issued_at.to_string();
            let hash = edition.edition.to_string();
            let facts =
                [edition.origin.publisher, edition.file, issued, edition.licences.join(" "), hash];
            let line =
                facts.into_iter().filter(|fact| !fact.is_empty()).collect::<Vec<_>>().join(", ");
            self.lines.push((EDITION_LABEL, Sentence { swedish: line.clone(), english: line }));
        }
    }

    /// Returns the facts by their keys, for programs.
    pub fn metadata(&self) -> Vec<(&'static str, String)> {
        let facts = self.facts.iter().map(|(key, _, value)| (*key, value.clone()));
        facts.chain(self.lists.iter().cloned()).collect()
    }

    /// Returns the facts by their labels, for people.
    pub fn labelled(&self, language: Language) -> Vec<(&str, &str)> {
        let warnings =
            self.basis.warnings.iter().map(|warning| (&WARNING, text(&warning.message, language)));
        let notes = self.basis.notes.iter().map(|note| (&NOTE, text(&note.message, language)));
        let facts = self.facts.iter().map(|(_, label, value)| (label, value.as_str()));
        let lines = self.lines.iter().map(|(label, line)| (label, text(line, language)));
        let all = warnings.chain(facts).chain(notes).chain(lines);
        all.map(|(label, value)| (label.text(language), value)).collect()
    }
}

/// Describes one publisher's rows: their table, publisher and days, and then their counts.
fn basis_line(basis: &PublisherBasis) -> Sentence {
    let PublisherBasis { used, unread, unjudged, repeated, .. } = basis;
    let repeats = |word| repeated.map_or_default(|rows| format!(", {rows} {word}"));
    let swedish = format!("{used} rader använda, {unread} utan värde, {unjudged} ej bedömda")
        + &repeats("upprepade");
    let english =
        format!("{used} rows used, {unread} unread, {unjudged} unjudged") + &repeats("repeated");

    let labels = basis.table.iter().chain(&basis.publisher).chain(&basis.days);
    let with_labels =
        |counts| labels.clone().cloned().chain([counts]).collect::<Vec<_>>().join("; ");
    Sentence { swedish: with_labels(swedish), english: with_labels(english) }
}

fn text(sentence: &Sentence, language: Language) -> &str {
    if language == Language::Swedish { &sentence.swedish } else { &sentence.english }
}

fn dataset_facts(index: &Index, dataset: EntityId) -> Result<Vec<Fact>, IndexError> {
    let summary = index.dataset(&DatasetName::Id(dataset))?.summary;
    let title = Text::in_languages(&summary.title, &["sv", "en"]).unwrap_or_default().to_owned();
    let lister = index.entry_listing(&summary.agency, dataset)?.listed_by;
    // Only a listed dataset has another publisher than the agency that signed it.
    let publisher = if lister.is_some() { summary.publisher.into_iter().next() } else { None };

    let mut facts = vec![
        ("title", words("Datamängd", "Dataset"), title),
        ("publisher", words("Utgivare", "Publisher"), publisher.unwrap_or(summary.agency_name)),
    ];
    facts.extend(lister.map(|name| ("listed_by", words("Listad av", "Listed by"), name)));
    facts.extend([
        ("licence", LICENCE, summary.licences.join(", ")),
        ("iri", IRI, summary.iri),
        ("dataset", ID, summary.id.to_string()),
    ]);
    Ok(facts)
}

fn edition_facts(
    index: &Index,
    shared: &SharedEdition,
    table: usize,
) -> Result<Vec<Fact>, IndexError> {
    let edition = &shared.edition;
    let table = edition.tables.get(table).map(|table| table.title.clone());
    let mut facts = dataset_facts(index, shared.dataset())?;
    facts.extend([
        ("file", words("Fil", "File"), shared.name.clone()),
        ("table", TABLE, table.unwrap_or_default()),
        ("edition", EDITION_LABEL, edition.file.to_string()),
        ("issued", ISSUED, edition.issued_at.to_string()),
    ]);
    Ok(facts)
}

fn multi_file_facts(index: &Index, merged: &MergedFiles) -> Result<Vec<Fact>, IndexError> {
    let table = merged.description();
    let mut facts = dataset_facts(index, table.named.dataset)?;
    facts.extend([
        ("file", TABLE, table.name.clone()),
        ("edition", EDITION_LABEL, table.edition.to_string()),
        ("version", VERSION, merged.version.clone()),
        ("issued", ISSUED, table.issued_at.to_string()),
    ]);
    Ok(facts)
}
