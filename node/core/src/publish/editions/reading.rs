//! Reads a file that is to be shared: chooses its schema, and compares it with its last edition.
//!
//! Invariant: sending the bytes of the newest edition again changes how they are read only if a
//! schema is supplied.

use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::sync::Arc;

use dela_catalogue::language::Language;
use dela_files::{Changes, Draft, EditionSchema, Instructions, Received, StoredTable, table_in};
use dela_os::clock::now;
use dela_protocol::api::Finding;
use dela_protocol::edition::{DataFile, Edition, is_bidi_control, is_file_name};
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::limits::EDITIONS_PER_FILE_MAX;
use dela_tables::diff::{self, Difference};
use dela_tables::redaction::{is_notice, is_redacted};
use dela_tables::schema::{Dialect, Status, TableSchema};
use dela_tables::{Kind, Sentence, Table, TableFile, Warning, WarningCode};

use super::file_warnings;
use super::inheritance::with_kept_types;
use crate::files::cache::DatasetRef;
use crate::files::tables::{file_schemas, instructions};
use crate::publish::redaction::PlannedRules;
use crate::publish::{
    EditionOptions, PublishError, Publisher, Redacted, Submitter, blocking, refused,
};
use crate::sandbox::Contents;

/// How many warnings about the tables of one file a report lists.
const WARNINGS_MAX: usize = 100;

/// The publisher's options for an uploaded file.
#[derive(Debug, Clone, Default)]
pub struct FileOptions {
    /// The schemas of its tables. Without them, confirmed schemas carry over.
    pub schemas: Option<Vec<TableSchema>>,
    /// The name of the dataset's file that it is a new edition of, if that has another name.
    pub replaces: Option<String>,
}

/// A file that was read, and can be shared.
#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub struct ReadFile {
    /// The uploaded bytes.
    pub received: Received,
    pub(crate) tables: Draft,
    pub(crate) name: String,
    /// Its tables in outline, their schemas, and the privacy findings.
    pub contents: Contents,
    /// The edition that will be signed.
    pub edition: Edition,
    /// How its main table differs from that of the previous edition.
    pub difference: Option<Difference>,
    /// Whether it has no `difference` because its main table, or the previous one, is too large.
    pub is_too_large_to_compare: bool,
    /// The name of the file that it replaces, if that is another name.
    pub(crate) replaces: Option<String>,
    /// The maximum number of editions to keep.
    pub(crate) editions_max: usize,
    /// Whether it was read from the newest edition, which must still be the newest.
    pub(crate) is_shared: bool,
    /// Whether the files of its table end with a row of totals, and none was found in it.
    pub(crate) lacks_total: bool,
    /// Whether its schema is to be signed.
    pub(crate) has_new_schema: bool,
    /// Its original, if `received` is a redacted file that the node has just written.
    pub(crate) redacted: Option<Box<Redacted>>,
    pub(crate) rules: Box<PlannedRules>,
}

impl ReadFile {
    /// Rejects a file with privacy findings, unless `anyway` overrides them.
    pub fn meant(self, anyway: bool, language: Language) -> Result<Self, PublishError> {
        if anyway || self.contents.findings.is_empty() {
            return Ok(self);
        }
        Err(PublishError::Sensitive { findings: self.contents.findings, language })
    }

    /// Returns its name.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Loads one of its tables. Reads the disk, and fails if the table does not fit in memory.
    pub fn table(&self, index: usize) -> io::Result<Option<Arc<Table>>> {
        let load = |file: TableFile| file.load().map(Arc::new).map_err(io::Error::other);
        self.table_file(index)?.map(load).transpose()
    }

    /// Opens one of its tables. Reads the disk.
    pub fn table_file(&self, index: usize) -> io::Result<Option<TableFile>> {
        Ok(match table_in(&self.tables, &self.contents.key, index)? {
            StoredTable::Found(table) => Some(table),
            StoredTable::Absent(_) | StoredTable::Outdated => None,
        })
    }

    /// Opens its stored tables, as input for a worker.
    pub(crate) fn open_tables(&self) -> io::Result<File> {
        File::open(self.tables.path())
    }

    pub(crate) fn schemas(&self) -> &[TableSchema] {
        self.contents.schema.as_ref().map_or(&[], |schema| &schema.tables)
    }

    /// Returns the schemas that its tables were read by, also if none is signed. Reads the disk.
    pub fn schemas_in_use(&self) -> Vec<TableSchema> {
        if self.contents.schema.is_some() {
            return self.schemas().to_vec();
        }
        let tables = (0..).map_while(|index| self.table_file(index).ok().flatten());
        tables.map(|table| table.schema().clone()).collect()
    }

    /// Adds a warning that its main table is only a part, unless it has one.
    pub(crate) fn mark_partial(&mut self, message: Sentence) {
        let main = self.contents.schema.as_mut().and_then(|schema| schema.tables.first_mut());
        if let Some(main) = main
            && !main.warnings.iter().any(|warning| warning.is(WarningCode::PartialTable))
        {
            main.warnings.insert(0, Warning::from_code(WarningCode::PartialTable, message));
            self.has_new_schema = true;
        }
    }

    /// Returns the warnings that do not stop the file.
    pub fn warnings(&self, language: Language) -> Vec<Finding> {
        let unchecked = self
            .contents
            .warnings
            .iter()
            .map(|warning| file_warnings::unchecked(&self.name, warning, language));
        let table_warnings = self.schemas().iter().flat_map(|table| {
            let source = if self.schemas().len() > 1 { table.source.as_str() } else { "" };
            let warnings = table.warnings.iter();
            warnings.map(move |warning| {
                file_warnings::table_warning(&self.name, source, warning, language)
            })
        });

        let mut findings: Vec<_> = unchecked.chain(table_warnings.take(WARNINGS_MAX)).collect();
        if self.is_too_large_to_compare {
            findings.push(file_warnings::not_compared(&self.name, language));
        }
        findings
    }

    /// Returns a warning that the file has no table, and why.
    pub(crate) fn no_table_warning(&self, language: Language) -> Option<Finding> {
        let refusal = self.contents.refusal.as_ref()?;
        Some(file_warnings::no_table(&self.name, refusal, language))
    }

    /// Refuses a file that does not fit the `count` schemas that were supplied for it.
    pub fn demand_fit(&self, count: usize) -> Result<(), PublishError> {
        let warnings = self.schemas().iter().flat_map(|table| &table.warnings);
        let misfits = warnings.filter(|warning| warning.is(WarningCode::SchemaMisfit));
        let mut reasons: Vec<String> =
            misfits.map(|misfit| misfit.message.english.clone()).collect();
        reasons.extend(self.contents.refusal.iter().map(ToString::to_string));
        let confirmed = self.schemas().iter().filter(|table| table.status == Status::Confirmed);
        if reasons.is_empty() && confirmed.count() < count {
            reasons.push("it is too large to be signed, or names too many tables".to_owned());
        }

        if reasons.is_empty() {
            return Ok(());
        }
        Err(refused(
            format!("the schema does not fit {}: {}", self.name, reasons.join(" ")),
            "nothing was changed; a dry run without the schema shows how the file is read",
        ))
    }
}

impl Publisher {
    /// Reads a file for one of the agency's datasets, or for a new dataset. It is read by the
    /// supplied schemas, or else by those that were last confirmed for the file, or else by
    /// inference.
    pub async fn read_for(
        &self,
        received: Received,
        kind: (&str, Option<&str>),
        dataset: Option<EntityId>,
        options: &FileOptions,
    ) -> Result<ReadFile, PublishError> {
        let (name, media_type) = kind;
        let mut edition_options =
            EditionOptions::new(dataset, name, Submitter::Person, Language::English);
        edition_options.media_type = media_type.map(str::to_owned);
        edition_options.file = options.clone();
        self.read_declared(received, &edition_options).await
    }

    /// Like [`Self::read_for`], with a declared schema in place of inference. Redacts nothing.
    pub(crate) async fn read_declared(
        &self,
        received: Received,
        options: &EditionOptions,
    ) -> Result<ReadFile, PublishError> {
        let previous = self.previous(options).await?;
        let instructions = if let Some(schemas) = &options.file.schemas {
            Instructions::Supplied(without_notices(schemas.clone()))
        } else if let Some(previous) = &previous
            && previous.edition.file == received.file
        {
            // The same bytes are read in the same way.
            previous.how.clone()
        } else {
            self.carried_instructions(previous.as_ref(), options).await?
        };
        self.read_after(received, &instructions, previous, options).await
    }

    /// Returns how new bytes are read if no schema is supplied for them.
    async fn carried_instructions(
        &self,
        previous: Option<&PreviousEdition>,
        options: &EditionOptions,
    ) -> Result<Instructions, PublishError> {
        let mut schemas = self.carried_schemas(previous, options).await?;
        if schemas.is_empty() && previous.is_none() {
            return Ok(Instructions::INFER);
        }

        // The dialects of a redacted edition describe a file that the node wrote.
        if is_redacted(&schemas) && options.declared.is_none() {
            for schema in &mut schemas {
                schema.dialect = Dialect::default();
            }
        }
        Ok(Instructions::Carried(without_notices(schemas)))
    }

    /// Returns the edition that a submission follows.
    pub(crate) async fn previous(
        &self,
        options: &EditionOptions,
    ) -> Result<Option<PreviousEdition>, PublishError> {
        for name in options.file.replaces.iter().chain([&options.name]) {
            if let Some(found) = self.newest_edition(options.dataset, name).await? {
                return Ok(Some(found));
            }
        }
        Ok(None)
    }

    /// Returns the schemas that were confirmed for a file or its series, adapted to what its source
    /// declares.
    pub(crate) async fn carried_schemas(
        &self,
        previous: Option<&PreviousEdition>,
        options: &EditionOptions,
    ) -> Result<Vec<TableSchema>, PublishError> {
        let mut schemas = if let Some(previous) = previous {
            previous.confirmed.clone()
        } else if let Some(model_name) = options.schema_from.as_ref().or(options.series.as_ref()) {
            let model = self.newest_edition(options.dataset, model_name).await?;
            model.map_or_default(|model| model.confirmed)
        } else {
            Vec::new()
        };
        match (schemas.first_mut(), options.declared.clone()) {
            (Some(main), Some(declared)) => adapt_to_source(main, declared),
            (None, Some(declared)) => schemas.push(keep_number_columns(declared, previous)),
            _ => {}
        }
        Ok(schemas)
    }

    /// Reads a file, gives it any inherited mapping, and compares it with its previous edition.
    pub(crate) async fn read_after(
        &self,
        received: Received,
        instructions: &Instructions,
        previous: Option<PreviousEdition>,
        options: &EditionOptions,
    ) -> Result<ReadFile, PublishError> {
        let name_and_type = (options.name.as_str(), options.media_type.as_deref());
        let has_same_bytes =
            previous.as_ref().is_some_and(|previous| previous.edition.file == received.file);
        let previous_name = previous.as_ref().map(|previous| previous.name.clone());
        let mut replaced_name =
            options.file.replaces.clone().filter(|replaced_name| *replaced_name != options.name);

        // The file to replace may be gone only if this is a repeated request, which finds it replaced.
        let missing_file = replaced_name.take_if(|name| previous_name.as_ref() != Some(name));
        if !has_same_bytes && let Some(name) = missing_file {
            return Err(PublishError::NoFile(name));
        }

        let mut file = self.read_by(received, name_and_type, instructions).await?;

        // Unless schemas were supplied, the file is read again with what it inherits.
        let may_inherit = options.file.schemas.is_none();
        if may_inherit
            && !has_same_bytes
            && let Some(signed) = previous.as_ref().and_then(PreviousEdition::signed_schemas)
            && let Some(schemas) = with_kept_types(file.schemas(), signed)
        {
            file = self
                .read_by(file.received, name_and_type, &Instructions::Supplied(schemas))
                .await?;
        }
        if may_inherit
            && file.has_new_schema
            && let Some(dataset) = options.dataset
            && let Some(schemas) = self.inherited_mapping(dataset, previous_name, &file).await?
        {
            file = self
                .read_by(file.received, name_and_type, &Instructions::Supplied(schemas))
                .await?;
        }
        file.replaces = replaced_name;

        match previous {
            Some(previous) if !has_same_bytes => self.compare_with_previous(file, previous).await,
            _ => Ok(file),
        }
    }

    /// Reads the newest edition of a shared file again, by `schemas` or else by its signed schemas.
    pub async fn read_shared(
        &self,
        dataset: EntityId,
        name: &str,
        schemas: Option<Vec<TableSchema>>,
    ) -> Result<ReadFile, PublishError> {
        let newest = self.newest_edition(Some(dataset), name).await?;
        let PreviousEdition { edition, how: instructions, .. } =
            newest.ok_or_else(|| PublishError::NoFile(name.to_owned()))?;
        let received = self.stored_bytes(name, edition.file).await?;
        let instructions = match schemas {
            Some(schemas) => Instructions::Supplied(without_notices(schemas)),
            None => instructions,
        };
        let mut file = self.read_stored(received, name, edition.media_type, &instructions).await?;

        // An empty placeholder for a signed table cannot be part of a schema.
        if file.contents.schema.is_none() && file.edition.tables.iter().any(|table| table.rows == 0)
        {
            let received = file.received;
            let media_type = file.edition.media_type;
            file = self.read_stored(received, name, media_type, &Instructions::INFER).await?;
        }

        file.edition.issued_at = edition.issued_at;
        file.is_shared = true;
        Ok(file)
    }

    /// Returns the verified bytes of an edition of the file `name`, as if they had been uploaded.
    pub(crate) async fn stored_bytes(
        &self,
        name: &str,
        hash: FileId,
    ) -> Result<Received, PublishError> {
        let stored = self.blocking(move |this| {
            let Some(path) = this.files.find(&hash) else { return Ok(None) };
            this.files.receive_from(&path).map(Some).map_err(PublishError::Disk)
        });
        stored.await?.filter(|received| received.file == hash).ok_or_else(|| {
            refused(
                format!("\"{name}\" is missing or damaged on this node"),
                "upload the file again",
            )
        })
    }

    /// Checks the name of a file, and reads the file.
    pub(crate) async fn read_by(
        &self,
        received: Received,
        (name, media_type): (&str, Option<&str>),
        instructions: &Instructions,
    ) -> Result<ReadFile, PublishError> {
        if !is_file_name(name) {
            return Err(PublishError::FileName(name.to_owned()));
        }
        if name.contains(is_bidi_control) {
            return Err(PublishError::FileName(name.escape_debug().to_string()));
        }
        self.read_stored(received, name, media_type_of(name, media_type), instructions).await
    }

    /// Reads a file whose name and media type were accepted before.
    pub(crate) async fn read_stored(
        &self,
        received: Received,
        name: &str,
        media_type: String,
        instructions: &Instructions,
    ) -> Result<ReadFile, PublishError> {
        let tables = self.files.draft();
        let name_and_type = (name, media_type.as_str());
        let contents = self
            .readers
            .contents_by(received.draft.path(), name_and_type, instructions, tables.path())
            .await?;

        let edition = Edition {
            file: received.file,
            sha256: received.sha256,
            bytes: received.bytes,
            media_type,
            issued_at: now(),
            tables: contents.tables.clone(),
        };
        Ok(ReadFile {
            received,
            tables,
            name: name.to_owned(),
            contents,
            edition,
            difference: None,
            is_too_large_to_compare: false,
            replaces: None,
            editions_max: EDITIONS_PER_FILE_MAX,
            is_shared: false,
            lacks_total: false,
            redacted: None,
            rules: Box::default(),
            has_new_schema: matches!(
                instructions,
                Instructions::Supplied(_) | Instructions::Carried(_)
            ),
        })
    }

    /// Returns the newest edition of one of the agency's files.
    async fn newest_edition(
        &self,
        dataset: Option<EntityId>,
        name: &str,
    ) -> Result<Option<PreviousEdition>, PublishError> {
        let Some(dataset) = dataset else { return Ok(None) };
        let name = name.to_owned();
        self.blocking(move |this| {
            let dataset_ref = DatasetRef { agency: this.index.own(), dataset };
            let file = this.own_files.signed(&dataset)?.into_iter().find(|file| file.name == name);
            let Some(edition) = file.as_ref().and_then(DataFile::newest).cloned() else {
                return Ok(None);
            };
            let how = instructions(&this.index, dataset_ref, &name, &edition)?;

            let confirmed = this.last_confirmed_schemas(dataset_ref, &name)?;
            Ok(Some(PreviousEdition { name, edition, how, confirmed }))
        })
        .await
    }

    /// Returns the schemas that were last confirmed for a file. Reads the disk.
    fn last_confirmed_schemas(
        &self,
        dataset_ref: DatasetRef,
        name: &str,
    ) -> Result<Vec<TableSchema>, PublishError> {
        let signed = file_schemas(&self.index, dataset_ref, name)?;
        for (_, json) in signed.map_or_default(|schemas| schemas.editions) {
            let confirmed = EditionSchema::decode(&json).map_or_default(EditionSchema::confirmed);
            // An edition that did not fit is skipped, since the next one may fit again.
            if !confirmed.is_empty() {
                return Ok(confirmed);
            }
        }

        let state = self.own_files.state(dataset_ref.dataset)?;
        Ok(self.review.stored_contract(dataset_ref.dataset, &state, name)?.confirmed)
    }

    /// Adds to a file how its main table differs from the previous one, if both can be loaded.
    async fn compare_with_previous(
        &self,
        mut file: ReadFile,
        previous: PreviousEdition,
    ) -> Result<ReadFile, PublishError> {
        const MAIN_TABLE: usize = 0;

        let PreviousEdition { name, edition, how, .. } = previous;
        let since = edition.file;
        let stored = self.tables.read_again(&self.files, (&name, &edition), how, MAIN_TABLE).await;
        let Ok(StoredTable::Found(old)) = stored else { return Ok(file) };

        blocking(move || {
            let Ok(Some(new)) = file.table_file(MAIN_TABLE) else { return Ok(file) };
            file.is_too_large_to_compare = !(old.fits_in_memory() && new.fits_in_memory());
            if !file.is_too_large_to_compare
                && let (Ok(old), Ok(new)) = (old.load(), new.load())
            {
                file.difference = Some(diff::compare(&old, &new));
            }

            let complete_difference =
                file.difference.as_ref().filter(|difference| !difference.is_partial);
            if let Some(schema) = &mut file.contents.schema {
                schema.changes =
                    complete_difference.map(|difference| Changes::new(since, difference.counts));
            }
            Ok(file)
        })
        .await
    }
}

/// Removes the notices that were true of another file's redaction.
fn without_notices(mut schemas: Vec<TableSchema>) -> Vec<TableSchema> {
    for schema in &mut schemas {
        schema.warnings.retain(|warning| !is_notice(warning));
    }
    schemas
}

/// Keeps the columns of numbers that a file already has, unless its source declares every type. Some
/// APIs send amounts as strings, and queries on those must go on working.
fn keep_number_columns(
    mut declared: TableSchema,
    previous: Option<&PreviousEdition>,
) -> TableSchema {
    let signed = previous.and_then(PreviousEdition::signed_schemas);
    let Some(previous_table) = signed.and_then(|schemas| schemas.first()) else { return declared };

    let was_inferred = previous_table.status == Status::Inferred;
    let declares_every_type = declared.columns.iter().all(|column| column.kind.is_some());
    let mut column_pairs = previous_table.columns.iter().zip(&declared.columns);
    let turns_number_into_text = column_pairs
        .any(|(old, new)| old.kind == Some(Kind::Number) && new.kind == Some(Kind::Text));

    // Some APIs send amounts as strings, so the types are then inferred again.
    if was_inferred && !declares_every_type && turns_number_into_text {
        declared.status = Status::Inferred;
        for column in &mut declared.columns {
            column.kind = None;
        }
    }
    declared
}

/// Makes a confirmed schema read cells as their source writes them. It may have been confirmed for an
/// upload with another delimiter, title or decimal mark, or while a column was empty.
fn adapt_to_source(confirmed: &mut TableSchema, declared: TableSchema) {
    if declared.dialect != Dialect::default() {
        confirmed.dialect = declared.dialect;
    }
    let declared_by_name: BTreeMap<_, _> =
        declared.columns.iter().map(|column| (column.name.to_lowercase(), column)).collect();
    for column in &mut confirmed.columns {
        // An empty cell from a database is NULL, and not the label above it.
        column.meaning.convention = None;

        let mut names = column.header.iter().chain([&column.name]);
        let Some(source_column) = names.find_map(|name| declared_by_name.get(&name.to_lowercase()))
        else {
            continue;
        };
        column.kind = column.kind.or(source_column.kind);
        if source_column.decimal_comma.is_some() {
            column.decimal_comma = source_column.decimal_comma;
            column.file_mark = None;
        }
    }
}

/// The newest edition of a file, before another is shared.
pub(crate) struct PreviousEdition {
    name: String,
    edition: Edition,
    /// How it is read.
    how: Instructions,
    /// The schemas that were last confirmed for the file.
    confirmed: Vec<TableSchema>,
}

impl PreviousEdition {
    /// Returns the schemas that were signed for it, if it is read by those.
    fn signed_schemas(&self) -> Option<&[TableSchema]> {
        match &self.how {
            Instructions::Signed(schemas) => Some(schemas),
            _ => None,
        }
    }
}

/// Returns a file's media type: the declared one unless it is generic, or else the one that its
/// extension implies.
fn media_type_of(name: &str, declared: Option<&str>) -> String {
    const GENERIC: [&str; 2] = ["application/octet-stream", "application/x-www-form-urlencoded"];
    let by_name = mime_guess::from_path(name).first_or_octet_stream();
    let declared = declared.filter(|declared| !GENERIC.contains(declared));
    declared.map_or_else(|| by_name.essence_str().to_owned(), str::to_owned)
}
