//! The source of downloaded rows, for Parquet metadata and for a workbook's second sheet.
//!
//! Invariant: it does not depend on the node or on the time, so the same rows give the same file.

use dela_catalogue::language::{Language, Words, words};
use dela_core::query::{DatasetName, IndexError};
use dela_protocol::dcat::Text;

use super::{EDITION, Question};
use crate::api::files::Shared;
use crate::app::App;

/// Facts about the source, each with its key and its label.
#[derive(Debug)]
pub(super) struct Source(Vec<(&'static str, Words, String)>);

impl Source {
    /// Looks up the source of a query's rows. It reads the disk.
    pub(super) fn find(
        app: &App,
        shared: &Shared,
        question: &Question,
    ) -> Result<Self, IndexError> {
        let summary = app.index.dataset(&DatasetName::Id(shared.dataset()))?.summary;
        let title =
            Text::in_languages(&summary.title, &["sv", "en"]).unwrap_or_default().to_owned();
        let edition = &shared.edition;
        let table = edition.tables.get(question.table).map(|table| table.title.clone());
        let parameters = question.asked().filter(|(name, _)| *name != EDITION);
        let parameters = parameters.map(|(name, value)| match value {
            "" => name.to_owned(),
            _ => format!("{name}={value}"),
        });
        let mut facts = vec![
            ("title", words("Datamängd", "Dataset"), title),
            ("publisher", words("Utgivare", "Publisher"), summary.agency_name),
            ("licence", words("Licens", "Licence"), summary.licences.join(", ")),
            ("iri", words("IRI", "IRI"), summary.iri),
            ("dataset", words("Id", "Id"), summary.id.to_string()),
            ("file", words("Fil", "File"), shared.name.clone()),
            ("table", words("Tabell", "Table"), table.unwrap_or_default()),
            ("edition", words("Utgåva", "Edition"), edition.file.to_string()),
            ("issued", words("Utgiven", "Issued"), edition.issued_at.to_string()),
            ("query", words("Urval", "Query"), parameters.collect::<Vec<_>>().join(" & ")),
        ];
        facts.retain(|(_, _, value)| !value.is_empty());
        Ok(Self(facts))
    }

    /// Returns the facts by their keys, for programs.
    pub(super) fn metadata(&self) -> Vec<(&'static str, String)> {
        self.0.iter().map(|(key, _, value)| (*key, value.clone())).collect()
    }

    /// Returns the facts by their labels, for people.
    pub(super) fn labelled(&self, language: Language) -> Vec<(&str, &str)> {
        self.0.iter().map(|(_, label, value)| (label.text(language), value.as_str())).collect()
    }
}
