//! Keeps the signed table schemas of the agency's files in step with their editions.
//!
//! Invariant: a schema is withdrawn in the same publication as its edition, because it has column
//! names, cell values in its warnings and the values of a chart.

use dela_files::EditionSchema;
use dela_protocol::edition::{DataFile, Editions};
use dela_protocol::id::EntityId;
use dela_protocol::limits::{DESCRIPTION_BYTES_MAX, EDITIONS_PER_FILE_MAX};
use dela_protocol::record::{RecordKind, Statement};
use dela_protocol::table_schema::FileSchemas;

use crate::files::cache::DatasetRef;
use crate::files::tables::file_schemas;
use crate::publish::{PublishError, PublishGuard, Publisher, ReadFile, blocking};

impl PublishGuard {
    /// Returns the statement that signs the schemas of new editions of one file, oldest first, or
    /// `None` if nothing changes. `editions` already has them.
    pub(crate) async fn schemas_statement(
        &self,
        editions: &Editions,
        files: &[ReadFile],
    ) -> Result<Option<Statement>, PublishError> {
        let Some(newest) = files.last() else { return Ok(None) };
        let index = self.publisher.index.clone();
        let dataset = editions.dataset;
        let former = newest.replaces.clone().unwrap_or_else(|| newest.name.clone());
        let named = DatasetRef { agency: index.own(), dataset };
        let signed = blocking(move || Ok(file_schemas(&index, named, &former)?)).await?;

        let mut schemas = signed.clone().unwrap_or_else(|| FileSchemas::new(dataset, ""));
        schemas.name.clone_from(&newest.name);
        schemas.former_names.splice(..0, newest.replaces.clone());
        schemas.former_names.retain(|former| *former != newest.name);
        schemas.former_names.truncate(EDITIONS_PER_FILE_MAX);

        for file in files.iter().filter(|file| file.has_new_schema) {
            if let Some(schema) = file.contents.schema.clone() {
                insert(&mut schemas, file, schema);
            }
        }

        let file = editions.files.iter().find(|file| file.name == newest.name);
        retain_editions(&mut schemas, file);
        // The oldest schemas give way to the newest. Their editions are then read by inference.
        while schemas.editions.len() > 1 && schemas.encode().len() > DESCRIPTION_BYTES_MAX {
            schemas.editions.pop();
        }

        let is_empty = schemas.editions.is_empty() && schemas.former_names.is_empty();
        Ok((!is_empty && signed.as_ref() != Some(&schemas)).then(|| schemas.statement()))
    }
}

/// Makes a schema the newest. Only the newest keeps its chart.
fn insert(schemas: &mut FileSchemas, file: &ReadFile, mut schema: EditionSchema) {
    let hash = file.edition.file;
    // A corrected schema does not change what was new in the edition.
    let replaced = schemas.of(&hash).and_then(EditionSchema::decode);
    schema.changes = schema.changes.or_else(|| replaced?.changes);
    schemas.editions.retain(|(edition, _)| *edition != hash);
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
        let after = Some(statement).filter(|statement| statement.kind == RecordKind::Editions);
        let after = after.and_then(|statement| Editions::decode(&statement.body).ok());
        let after = after.map_or_else(Vec::new, |editions| editions.files);
        for before in publisher.index.recorded_files(&dataset)? {
            let iri = FileSchemas::iri(&dataset, &before.name);
            let now = after.iter().find(|file| file.name == before.name);
            let is_restated = |one: &Statement| one.kind == FileSchemas::KIND && one.iri == iri;
            if !statements.iter().any(is_restated) {
                removals.extend(removal(publisher, dataset, &before.name, now)?);
            }
        }
    }
    Ok(removals)
}

/// Returns the statement that leaves a file with only the schemas of the editions that it `now` has.
fn removal(
    publisher: &Publisher,
    dataset: EntityId,
    name: &str,
    now: Option<&DataFile>,
) -> Result<Option<Statement>, PublishError> {
    let named = DatasetRef { agency: publisher.index.own(), dataset };
    let Some(mut schemas) = file_schemas(&publisher.index, named, name)? else { return Ok(None) };
    if now.is_none() {
        let iri = FileSchemas::iri(&dataset, name);
        return Ok(Some(Statement::withdraw(&iri, "its file was removed or replaced")));
    }
    let count = schemas.editions.len();
    retain_editions(&mut schemas, now);
    Ok((schemas.editions.len() < count).then(|| schemas.statement()))
}
