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
        let is_open =
            |main: &&TableSchema| main.status != Status::Confirmed && !tables.iter().any(is_misfit);
        let Some(main) = tables.first().filter(is_open).cloned() else { return Ok(None) };

        self.blocking(move |this| {
            let with_others = |mapped| {
                [mapped].into_iter().chain(tables.iter().skip(1).map(stated_part)).collect()
            };
            if let Some(mapped) = with_columns(&main, &this.index.own_attachment(dataset)?) {
                return Ok(Some(with_others(mapped)));
            }

            let named = DatasetRef { agency: this.index.own(), dataset };
            let mut files = this.own_files.signed(&dataset)?;
            files.retain(|file| previous.as_ref().is_none_or(|name| *name == file.name));
            files.sort_by_key(|file| Reverse(file.newest().map(|edition| edition.issued_at)));
            for file in &files {
                let Some(edition) = file.newest() else { continue };
                let signed = edition_schema(&this.index, named, &file.name, &edition.file)?;
                let Some(old) = signed.and_then(|schema| schema.tables.into_iter().next()) else {
                    continue;
                };
                // A new file inherits from another only if it has all of that file's headings.
                let can_inherit = previous.is_some() || headers(&old).is_subset(&headers(&main));
                if can_inherit && let Some(mapped) = with_mapping(&main, &mapping_of(&old)) {
                    return Ok(Some(with_others(mapped)));
                }
            }
            Ok(None)
        })
        .await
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
pub(super) fn stated_part(table: &TableSchema) -> TableSchema {
    if table.status == Status::Confirmed {
        return table.clone();
    }
    let mut named = TableSchema::default();
    named.source.clone_from(&table.source);
    named.warnings.clone_from(&table.warnings);
    named
}
