//! Reads the columns of shared files from their signed records, without the files themselves.

use dela_files::EditionSchema;
use dela_protocol::edition::DataFile;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::listing::Attachment;
use dela_protocol::table_schema::FileSchemas;
use dela_tables::schema::{ColumnSchema, TableSchema};
use dela_tables::specification::Definition;

use crate::query::specifications::Specification;
use crate::query::{Index, IndexError};

/// Returns a table with only the column names in a file's outline.
pub(crate) fn outlined_table(file: &DataFile) -> Option<TableSchema> {
    let mut table = TableSchema::default();
    for outlined in &file.newest()?.tables.first()?.columns {
        let mut column = ColumnSchema::default();
        column.name.clone_from(&outlined.name);
        table.columns.push(column);
    }
    Some(table)
}

/// Returns the name that a column has in its file.
pub(crate) fn header(column: &ColumnSchema) -> &str {
    column.header.as_deref().unwrap_or(&column.name)
}

pub(crate) fn has_column(table: &TableSchema, heading: &str) -> bool {
    table.columns.iter().any(|column| header(column) == heading)
}

/// Returns whether each of an edition's `tables` has a schema, and none has a specification's columns.
pub(crate) fn fits_none(definition: &Definition, schemas: &[TableSchema], tables: usize) -> bool {
    schemas.len() >= tables
        && !schemas.iter().any(|schema| definition.mapping(schema).is_usable(definition))
}

impl Index {
    /// Returns the schemas that an agency has signed for a file of a dataset.
    pub(crate) fn file_schemas(
        &self,
        (agency, dataset): (&AgencyId, &EntityId),
        name: &str,
    ) -> Result<Option<FileSchemas>, IndexError> {
        let entity = EntityId::of(agency, &FileSchemas::iri(dataset, name));
        Ok(self.reader().newest_of(agency, &entity)?.and_then(|record| record.file_schemas()))
    }

    /// Returns the main table of a file's newest edition, from its schema or else from its outline.
    pub(crate) fn main_table(
        &self,
        dataset: (&AgencyId, &EntityId),
        file: &DataFile,
    ) -> Result<Option<TableSchema>, IndexError> {
        let Some(newest) = file.newest() else { return Ok(None) };
        let schemas = self.file_schemas(dataset, &file.name)?;
        let signed = schemas
            .as_ref()
            .and_then(|schemas| schemas.of(&newest.file))
            .and_then(EditionSchema::decode);
        Ok(signed
            .and_then(|schema| schema.tables.into_iter().next())
            .or_else(|| outlined_table(file)))
    }

    /// Returns whether the signed schemas show that no table in a file's newest edition has the
    /// columns of a specification.
    pub(crate) fn has_other_columns(
        &self,
        dataset: (&AgencyId, &EntityId),
        file: &DataFile,
        definition: &Definition,
    ) -> Result<bool, IndexError> {
        let Some(newest) = file.newest() else { return Ok(false) };
        let schemas = self.file_schemas(dataset, &file.name)?;
        let signed = schemas
            .as_ref()
            .and_then(|schemas| schemas.of(&newest.file))
            .and_then(EditionSchema::decode);
        Ok(signed.is_some_and(|schema| fits_none(definition, &schema.tables, newest.tables.len())))
    }

    /// Returns whether a file of a dataset has a heading that an attachment maps, while nothing in that
    /// file serves the specification's column.
    pub(super) fn lacks_mapping(
        &self,
        dataset: (&AgencyId, &EntityId),
        attachment: &Attachment,
        specification: &Specification,
    ) -> Result<bool, IndexError> {
        if attachment.columns.is_empty() {
            return Ok(false);
        }

        let (agency, id) = dataset;
        for file in self.public_files(agency, id)? {
            let Some(table) = self.main_table(dataset, &file)? else { continue };
            let absent = specification.definition.mapping(&table).absent;
            let mut mapped = attachment.columns.iter();
            if mapped.any(|(heading, term)| has_column(&table, heading) && absent.contains(term)) {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
