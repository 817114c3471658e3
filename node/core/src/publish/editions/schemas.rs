//! Keeps the signed table schemas of the agency's files in step with their editions.
//!
//! Invariant: a schema is withdrawn in the same publication as its edition, because it has column
//! names, cell values in its warnings and the values of a chart.

use std::collections::BTreeSet;

use dela_files::EditionSchema;
use dela_protocol::edition::{DataFile, Edition, Editions};
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::limits::DESCRIPTION_BYTES_MAX;
use dela_protocol::record::{RecordKind, Statement};
use dela_protocol::table_schema::FileSchemas;

use crate::files::cache::DatasetRef;
use crate::files::tables::file_schemas;
use crate::publish::{PublishError, Publisher, ReadFile};
use crate::query::Index;

/// Returns the statement that signs the schemas of a file's new editions, or `None` if nothing changes.
/// `listed` already has the `new_editions`, which are given oldest first.
pub(in crate::publish) fn schemas_statement(
    index: &Index,
    dataset: EntityId,
    (signed_name, former_names): (&str, &[String]),
    (listed, kept): (&DataFile, &BTreeSet<FileId>),
    new_editions: &[&ReadFile],
) -> Result<Option<Statement>, PublishError> {
    let signed = file_schemas(index, DatasetRef { agency: index.own(), dataset }, signed_name)?;
    let mut schemas = signed.clone().unwrap_or_else(|| FileSchemas::new(dataset, ""));
    schemas.name.clone_from(&listed.name);
    schemas.former_names = former_names.to_vec();

    let newest = listed.newest().map(|edition| edition.file);
    let includes_newest = new_editions.iter().any(|file| Some(file.edition.file) == newest);
    for file in new_editions.iter().filter(|file| file.has_new_schema) {
        let Some(mut schema) = file.contents.schema.clone() else { continue };
        if includes_newest {
            insert_as_newest(&mut schemas, file, schema);
        } else {
            schema.chart = None;
            schemas.editions.push((file.edition.file, schema.encode()));
        }
    }

    retain_editions(&mut schemas, Some(listed));
    drop_oldest_until_fit(&mut schemas, kept);

    let is_empty = schemas.editions.is_empty() && schemas.former_names.is_empty();
    if is_empty || signed.as_ref() == Some(&schemas) {
        return Ok(None);
    }
    Ok(Some(schemas.statement()))
}

/// Drops schemas until their record is small enough. Their editions are then read by inference.
fn drop_oldest_until_fit(schemas: &mut FileSchemas, kept: &BTreeSet<FileId>) {
    while schemas.editions.len() > 1 && schemas.encode().len() > DESCRIPTION_BYTES_MAX {
        // The newest schema is first and always stays. Those of kept editions go last.
        let oldest_not_kept = schemas.editions.iter().rposition(|(hash, _)| !kept.contains(hash));
        let oldest = schemas.editions.len() - 1;
        schemas.editions.remove(oldest_not_kept.filter(|index| *index > 0).unwrap_or(oldest));
    }
}

/// Makes a schema the newest. Only the newest keeps its chart.
fn insert_as_newest(schemas: &mut FileSchemas, file: &ReadFile, mut schema: EditionSchema) {
    let hash = file.edition.file;
    // A corrected schema does not change what was new in the edition.
    let replaced = schemas.of(&hash).and_then(EditionSchema::decode);
    schema.changes = schema.changes.or_else(|| replaced?.changes);
    schemas.editions.retain(|(edition, _)| *edition != hash);

    // Only the newest schema keeps its chart.
    if let Some((_, json)) = schemas.editions.first_mut()
        && let Some(mut earlier) = EditionSchema::decode(json)
    {
        earlier.chart = None;
        *json = earlier.encode();
    }
    schemas.editions.insert(0, (hash, schema.encode()));
}

fn retain_editions(schemas: &mut FileSchemas, file: Option<&DataFile>) {
    let editions = file.map_or(&[][..], |file| &file.editions);
    schemas.editions.retain(|(hash, _)| editions.iter().any(|edition| edition.file == *hash));
}

/// Returns the statements that remove the schemas of the editions that `statements` remove.
pub(crate) fn removals(
    publisher: &Publisher,
    statements: &[Statement],
) -> Result<Vec<Statement>, PublishError> {
    let mut removals = Vec::new();
    for statement in statements {
        let Some(dataset) = Editions::dataset_of(&statement.iri) else { continue };
        let files_after = if statement.kind == RecordKind::Editions
            && let Ok(editions) = Editions::decode(&statement.body)
        {
            editions.files
        } else {
            Vec::new()
        };

        for before in publisher.index.recorded_files(&dataset)? {
            let after = files_after.iter().find(|file| file.name == before.name);
            if after.is_some_and(|after| keeps_all_editions(&before, after)) {
                continue;
            }

            let iri = FileSchemas::iri(&dataset, &before.name);
            let is_restated =
                statements.iter().any(|other| other.kind == FileSchemas::KIND && other.iri == iri);
            if !is_restated {
                removals.extend(schema_removal(publisher, dataset, &before.name, after)?);
            }
        }
    }
    Ok(removals)
}

fn keeps_all_editions(before: &DataFile, after: &DataFile) -> bool {
    let is_kept = |old: &Edition| after.editions.iter().any(|edition| edition.file == old.file);
    before.editions.iter().all(is_kept)
}

/// Returns the statement that leaves a file with only the schemas of its `remaining` editions.
fn schema_removal(
    publisher: &Publisher,
    dataset: EntityId,
    name: &str,
    remaining: Option<&DataFile>,
) -> Result<Option<Statement>, PublishError> {
    let dataset_ref = DatasetRef { agency: publisher.index.own(), dataset };
    let Some(mut schemas) = file_schemas(&publisher.index, dataset_ref, name)? else {
        return Ok(None);
    };
    if remaining.is_none() {
        let iri = FileSchemas::iri(&dataset, name);
        return Ok(Some(Statement::withdraw(&iri, "its file was removed or replaced")));
    }
    let count_before = schemas.editions.len();
    retain_editions(&mut schemas, remaining);
    Ok((schemas.editions.len() < count_before).then(|| schemas.statement()))
}
