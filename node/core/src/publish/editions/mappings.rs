//! Carries the publisher's mapping of columns to a specification over to later files.
//!
//! A confirmed schema carries its mapping with it. This module covers the other cases: a new
//! edition whose schema is inferred, and a new file with all the columns of one that is shared.
//!
//! Invariant: carrying a mapping changes neither how a file is read nor the status of its schema.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use dela_protocol::id::EntityId;
use dela_tables::WarningCode;
use dela_tables::redaction::is_notice;
use dela_tables::schema::{Dialect, Status, TableSchema};

use crate::files::cache::DatasetRef;
use crate::files::tables::edition_schema;
use crate::publish::listing::with_columns;
use crate::publish::{PublishError, Publisher, ReadFile};
use crate::query::listings::columns::header;

impl Publisher {
    /// Returns the schemas that give a file its inherited mapping, or `None` if it inherits none.
    /// `previous` is the name of the file that it is a new edition of.
    pub(crate) async fn inherited_mapping(
        &self,
        dataset: EntityId,
        previous: Option<String>,
        file: &ReadFile,
    ) -> Result<Option<Vec<TableSchema>>, PublishError> {
        let tables = file.contents.schema.as_ref().map(|schema| schema.tables.clone());
        let tables = tables.unwrap_or_default();
        let is_misfit = |table: &TableSchema| {
            table.warnings.iter().any(|warning| warning.is(WarningCode::SchemaMisfit))
        };
        let Some(main) = tables.first().cloned() else { return Ok(None) };
        if main.status == Status::Confirmed || tables.iter().any(is_misfit) {
            return Ok(None);
        }

        self.blocking(move |this| {
            let Some(mapped) = this.with_inherited_mapping(dataset, previous.as_deref(), &main)?
            else {
                return Ok(None);
            };
            let other_tables = tables.iter().skip(1).map(confirmed_or_unstated);
            Ok(Some([mapped].into_iter().chain(other_tables).collect()))
        })
        .await
    }

    /// Returns a table with the mapping of its dataset's attachment, or else with that of the latest
    /// file that it can inherit from. Reads the disk.
    fn with_inherited_mapping(
        &self,
        dataset: EntityId,
        previous_name: Option<&str>,
        table: &TableSchema,
    ) -> Result<Option<TableSchema>, PublishError> {
        if let Some(mapped) = with_columns(table, &self.index.own_attachment(dataset)?) {
            return Ok(Some(mapped));
        }

        let dataset_ref = DatasetRef { agency: self.index.own(), dataset };
        let mut files = self.own_files.signed(&dataset)?;
        files.retain(|file| previous_name.is_none_or(|name| name == file.name));
        files.sort_by_key(|file| Reverse(file.newest().map(|edition| edition.issued_at)));

        for file in &files {
            let Some(edition) = file.newest() else { continue };
            let signed = edition_schema(&self.index, dataset_ref, &file.name, &edition.file)?;
            let Some(model) = signed.and_then(|schema| schema.tables.into_iter().next()) else {
                continue;
            };

            // A new file inherits from another only if it has all of that file's headings.
            let can_inherit = previous_name.is_some() || headers(&model).is_subset(&headers(table));
            if can_inherit && let Some(mapped) = with_mapping(table, &mapping_of(&model)) {
                return Ok(Some(mapped));
            }
        }
        Ok(None)
    }
}

fn headers(table: &TableSchema) -> BTreeSet<&str> {
    table.columns.iter().map(header).collect()
}

/// Returns the publisher's choices in a table, by heading.
fn mapping_of(table: &TableSchema) -> BTreeMap<&str, &String> {
    table
        .columns
        .iter()
        .filter_map(|column| Some((header(column), column.maps_to.as_ref()?)))
        .collect()
}

/// Returns a schema with a mapping, or `None` if that maps none of its columns.
pub(in crate::publish) fn with_mapping(
    new: &TableSchema,
    mapped: &BTreeMap<&str, &String>,
) -> Option<TableSchema> {
    let mut table = new.clone();
    for column in &mut table.columns {
        column.maps_to = mapped.get(header(column)).map(|term| (*term).clone());
    }
    // Stating the dialect would hide the warnings about guessing it.
    if new.status != Status::Confirmed && !new.warnings.iter().any(is_notice) {
        table.dialect = Dialect::default();
    }
    table.columns.iter().any(|column| column.maps_to.is_some()).then_some(table)
}

/// Returns a confirmed schema whole, and of any other only the name of its table.
pub(super) fn confirmed_or_unstated(table: &TableSchema) -> TableSchema {
    if table.status == Status::Confirmed {
        return table.clone();
    }
    let mut named = TableSchema::default();
    named.source.clone_from(&table.source);
    named.warnings.clone_from(&table.warnings);
    named
}
