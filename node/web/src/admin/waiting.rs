//! A file under review: how it is read now, and how it is read once the publisher accepts it.
//!
//! Invariant: a schema is confirmed only if reading the file by it gives the rows and the chart
//! that were shown.

use std::sync::Arc;

use dela_catalogue::language::Language;
use dela_core::files::uploads::UploadId;
use dela_core::publish::grouping::Membership;
use dela_core::publish::{
    Concern, EditionOptions, EditionPlan, EditionSource, FileOptions, PublishError, Publisher,
    ReadFile, RedactionChange, Submitter, blocking,
};
use dela_core::query::similar_files::with_same_columns;
use dela_core::query::upload_names::{name_of_addition, name_of_replacement};
use dela_files::Received;
use dela_http::App;
use dela_protocol::api::NewJob;
use dela_protocol::edition::DataFile;
use dela_protocol::id::{EntityId, FileId};
use dela_tables::redaction::{self, Rule, SourceTable, VisibleValues};
use dela_tables::schema::{ChartChoice, ColumnSchema, Dialect, Status, TableSchema};
use dela_tables::{Chart, TableFile, WarningCode};

use super::auth::Fields;
use super::joining::check::ReportCache;

/// Where the bytes of a file under review are.
#[derive(Debug, Clone)]
enum Origin {
    /// They were uploaded for a published dataset, or for a new one, under this name.
    Upload { upload: UploadId, name: String, about: Box<Arrival>, dataset: Option<EntityId> },
    /// They are the newest edition of a file that this dataset shares.
    Shared(EntityId),
}

/// The metadata of an uploaded or fetched file.
#[derive(Debug, Clone, Default)]
pub(super) struct Arrival {
    pub(super) media_type: Option<String>,
    pub(super) declared: Option<TableSchema>,
    pub(super) is_paged: bool,
    /// See [`EditionOptions::series`].
    pub(super) series: Option<String>,
    /// The file whose confirmed schema a new file is read by.
    pub(super) schema_from: Option<String>,
    /// The job that fetched them, which is added when they are published.
    pub(super) job: Option<NewJob>,
    /// Whether that job's files are parts of one table.
    pub(super) is_job_one_table: bool,
    /// Whether the names of a workbook's authors were removed when it arrived.
    pub(super) has_lost_authors: bool,
}

/// The effect of an upload on the other files of its dataset.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Placement {
    /// The dataset has files with other names, and the publisher has not answered.
    Undecided,
    /// It is one more file, which may be a part of a multi-file table.
    Adds(Option<Membership>),
    /// It is a new edition of the file with this name.
    Replaces(String),
}

/// A file that waits for the publisher's decision.
#[derive(Debug, Clone)]
pub(super) struct WaitingFile {
    origin: Origin,
    pub(super) placement: Placement,
    /// The schemas that it was last read by, once the publisher has corrected something.
    corrections: Option<Vec<TableSchema>>,
    /// The redaction rules, once the publisher has changed them.
    redaction: Option<RedactionChange>,
    pub(super) read: Arc<ReadFile>,
    /// The reasons to doubt it, beside its privacy findings.
    pub(super) concerns: Vec<Concern>,
    /// The period that is proposed for it.
    pub(super) period: Option<String>,
    /// The values that its masked columns still show.
    pub(super) visible_values: Vec<VisibleValues>,
    /// The public edition that it was compared with.
    replaced_edition: Option<FileId>,
    /// How each of its tables was read. The first is the main table.
    pub(super) schemas: Vec<TableSchema>,
    /// The chart of the main table.
    pub(super) chart: Option<Chart>,
    /// Whether the publisher has changed more than the mapping of its columns.
    is_corrected: bool,
    /// The IRI of the specification that its dataset joins when the file is accepted.
    pub(super) joins: Option<String>,
    pub(super) reports: Arc<ReportCache>,
    /// The fields of the review's last form that were not applied.
    pub(super) unapplied: Fields,
    /// Its name before it was given a format that a redacted file can have.
    unconverted_name: Option<String>,
    /// Whether the corrections of a shared file are not meant for the other parts of its table.
    pub(super) is_corrected_alone: bool,
}

/// The result of accepting a file.
pub(super) enum Acceptance {
    /// The file, read by its confirmed schema.
    Ready(Box<EditionPlan>),
    /// The result differs from the preview, and needs another review.
    Changed(Box<WaitingFile>),
}

impl WaitingFile {
    /// Reads an uploaded file, and holds it among the uploads.
    pub(super) async fn from_upload(
        publisher: &Publisher,
        received: Received,
        (name, arrival): (&str, Arrival),
        dataset: Option<EntityId>,
        placement: Placement,
    ) -> Result<Self, PublishError> {
        let mut options = EditionOptions::new(dataset, name, Submitter::Person, Language::English);
        // This is a destructuring assignment, which sets four fields of `options`.
        Arrival {
            media_type: options.media_type,
            declared: options.declared,
            is_paged: options.is_paged,
            series: options.series,
            ..
        } = arrival.clone();
        options.file.replaces = placement.replaced();

        let plan = publisher.prepare(EditionSource::New(received), options).await?;
        let uploads = publisher.uploads().clone();
        let name = name.to_owned();
        blocking(move || {
            let upload = uploads.hold(plan.file.submitted())?;
            let origin = Origin::Upload { upload, name, about: Box::new(arrival), dataset };
            Self::new(origin, placement, None, plan)
        })
        .await
    }

    /// Reads a file that is already shared.
    pub(super) async fn from_shared(
        publisher: &Publisher,
        dataset: EntityId,
        name: &str,
    ) -> Result<Self, PublishError> {
        let options =
            EditionOptions::new(Some(dataset), name, Submitter::Person, Language::English);
        let plan = publisher.prepare(EditionSource::Current, options).await?;
        blocking(move || Self::new(Origin::Shared(dataset), Placement::Adds(None), None, plan))
            .await
    }

    /// Reads the disk.
    fn new(
        origin: Origin,
        placement: Placement,
        corrections: Option<Vec<TableSchema>>,
        plan: EditionPlan,
    ) -> Result<Self, PublishError> {
        let replaced_edition = plan.replaced_edition();
        let period = plan.period();
        let concerns = plan.concerns();
        let read = plan.file;
        let chart = match &read.contents.schema {
            Some(signed) => signed.chart.clone(),
            None => read.table(0).ok().flatten().and_then(|table| table.default_chart()),
        };
        let schemas = read.schemas_in_use();

        Ok(Self {
            origin,
            placement,
            corrections,
            redaction: None,
            visible_values: if read.redacted().is_some() {
                read.visible_values()?
            } else {
                Vec::new()
            },
            read: Arc::new(read),
            concerns,
            period,
            replaced_edition,
            schemas,
            chart,
            is_corrected: false,
            joins: None,
            reports: Arc::default(),
            unapplied: Fields::default(),
            unconverted_name: None,
            is_corrected_alone: false,
        })
    }

    pub(super) fn name(&self) -> &str {
        self.read.name()
    }

    /// Returns the upload that holds its bytes, or `None` for a file that is already shared.
    pub(super) fn upload(&self) -> Option<&UploadId> {
        match &self.origin {
            Origin::Upload { upload, .. } => Some(upload),
            Origin::Shared(_) => None,
        }
    }

    pub(super) fn has_lost_authors(&self) -> bool {
        matches!(&self.origin, Origin::Upload { about, .. } if about.has_lost_authors)
    }

    pub(super) fn job(&self) -> Option<&NewJob> {
        let Origin::Upload { about, .. } = &self.origin else { return None };
        about.job.as_ref()
    }

    /// Returns whether the publisher must confirm its privacy findings or concerns.
    pub(super) fn has_findings(&self) -> bool {
        let is_private = !self.read.contents.findings.is_empty();
        let is_new = self.upload().is_some() || self.read.redacted().is_some();
        is_new && (is_private || !self.concerns.is_empty())
    }

    /// Returns whether the publisher has seen all its findings and concerns in an earlier reading.
    pub(super) fn has_only_findings_of(&self, earlier: &Self) -> bool {
        let seen = &earlier.read.contents.findings;
        let mut findings = self.read.contents.findings.iter();
        findings
            .all(|finding| seen.iter().any(|seen_finding| seen_finding.message == finding.message))
            && self.concerns.iter().all(|concern| earlier.concerns.contains(concern))
    }

    /// Returns the redaction rules that it has once it is published.
    pub(super) fn rules(&self) -> &[Rule] {
        &self.read.redaction_rules().redaction.rules
    }

    /// Returns the file as its dataset will list it.
    pub(super) fn listed(&self) -> DataFile {
        DataFile { name: self.name().to_owned(), editions: vec![self.read.edition.clone()] }
    }

    /// Opens its main table. Reads the disk.
    pub(super) fn table(&self) -> Option<TableFile> {
        self.read.table_file(0).ok().flatten()
    }

    /// Returns whether some table does not fit the schema that it was read by, or the file does not
    /// fit its redaction rules.
    pub(super) fn is_misfit(&self) -> bool {
        self.schemas.iter().any(is_misfit) || self.is_unredactable()
    }

    pub(super) fn is_unredactable(&self) -> bool {
        self.read.redacted().is_some_and(|redacted| redacted.report.misfit.is_some())
    }

    /// Identifies the file and the way it is read, so that a form from an earlier view is noticed.
    pub(super) fn fingerprint(&self) -> String {
        let replaced = self.placement.replaced();
        let rules = self.rules();
        let state =
            (rules, self.read.edition.file, self.name(), replaced, &self.schemas, &self.joins);
        blake3::hash(&serde_json::to_vec(&state).unwrap_or_default()).to_string()
    }

    /// Returns the schema of a table for the publisher to correct. Guesses that carry a
    /// warning are left unstated, so that correcting one thing does not hide the other warnings.
    pub(super) fn editable_schema(&self, table: usize) -> Option<TableSchema> {
        let read = self.schemas.get(table)?;
        let mut schema = read.clone();
        if !is_misfit(read) {
            let own_correction = self
                .corrections
                .iter()
                .flatten()
                .find(|correction| correction.source == read.source);
            if let Some(own_correction) = own_correction {
                schema.dialect = own_correction.dialect.clone();
            } else if read.status != Status::Confirmed && self.read.contents.schema.is_some() {
                schema.dialect = Dialect::default();
                schema.dialect.range.clone_from(&read.dialect.range);
            }
        }
        Some(schema)
    }

    /// Returns a schema for the main table, followed by one for each other table.
    pub(super) fn with_main(&self, main: TableSchema) -> Vec<TableSchema> {
        let others = self.schemas.iter().filter(|other| other.source != main.source);
        let others: Vec<TableSchema> = others.map(|other| self.stated_part(other)).collect();
        [main].into_iter().chain(others).collect()
    }

    /// Returns what the publisher has confirmed or corrected about a table, as far as it fits.
    pub(super) fn stated_part(&self, read: &TableSchema) -> TableSchema {
        let unstated = layout_only(&read.source, Dialect::default());
        let corrected =
            self.corrections.iter().flatten().find(|stated| stated.source == read.source);
        match corrected {
            _ if is_misfit(read) => unstated,
            _ if read.status == Status::Confirmed => read.clone(),
            Some(stated) => stated.clone(),
            None => unstated,
        }
    }

    /// Confirms a table other than the main one, if the publisher has corrected it. Only a confirmed
    /// schema carries over to later editions.
    fn confirmed_if_corrected(&self, read: &TableSchema) -> TableSchema {
        let stated = self.stated_part(read);
        if stated == layout_only(&read.source, Dialect::default()) {
            return stated;
        }
        let mut confirmed = read.clone();
        confirmed.status = Status::Confirmed;
        confirmed
    }

    /// Reads the file again by corrected schemas.
    pub(super) async fn corrected(
        &self,
        publisher: &Publisher,
        schemas: Vec<TableSchema>,
    ) -> Result<Self, PublishError> {
        Ok(Self { is_corrected: true, ..self.reread(publisher, Some(schemas)).await? })
    }

    /// Reads the file again by other schemas, other redaction rules, or both.
    pub(super) async fn changed(
        &self,
        publisher: &Publisher,
        schemas: Option<Vec<TableSchema>>,
        rules: Option<Vec<Rule>>,
    ) -> Result<Self, PublishError> {
        let mut schemas = schemas.or_else(|| self.corrections.clone());
        let mut file = Self { is_corrected: true, ..self.clone() };
        if let Some(rules) = rules {
            if self.read.redacted().is_some() {
                let originals = self.read.source_tables();
                for schema in schemas.iter_mut().flatten() {
                    self.fit_to_original(schema, &originals, rules.is_empty());
                }
            }
            file.redaction = Some(self.read.reviewed_under(rules));
        }
        file.reread(publisher, schemas).await
    }

    /// Adapts a schema that may describe the redacted file, so that it holds when columns return.
    fn fit_to_original(
        &self,
        schema: &mut TableSchema,
        originals: &[SourceTable],
        has_no_rules: bool,
    ) {
        let by_name = originals.iter().find(|table| table.name == schema.source);
        let sole_table = if originals.len() == 1 { originals.first() } else { None };
        let original = by_name.or(sole_table);
        let headers =
            if schema.columns.is_empty() { None } else { original.map(|table| &table.columns) };

        // The columns that the redaction has dropped return at their original positions.
        let stated_headers = SourceTable::from_schema(schema).columns;
        for (place, header) in headers.into_iter().flatten().enumerate() {
            if !stated_headers.contains(header) {
                let mut column = ColumnSchema::default();
                column.name.clone_from(header);
                schema.columns.insert(place.min(schema.columns.len()), column);
            }
        }

        if has_no_rules {
            schema.warnings.clear();
            let has_redacted_dialect = self.schemas.iter().any(|redacted| {
                redacted.source == schema.source && redacted.dialect == schema.dialect
            });
            if has_redacted_dialect {
                schema.dialect = Dialect::default();
            }
            if let Some(original) = original {
                schema.source.clone_from(&original.name);
            }
        }
    }

    /// Reads the file again if `map` changes the mapping of its main table's columns.
    pub(super) async fn mapped(
        self,
        publisher: &Publisher,
        map: impl FnOnce(&mut TableSchema),
    ) -> Result<Self, PublishError> {
        let Some(before) = self.editable_schema(0) else { return Ok(self) };
        let mut main = before.clone();
        map(&mut main);
        if main == before {
            return Ok(self);
        }
        self.reread(publisher, Some(self.with_main(main))).await
    }

    /// Returns whether the public already sees the file like this, apart from its mapping.
    pub(super) fn is_shared_as_shown(&self) -> bool {
        self.upload().is_none() && !self.is_corrected
    }

    /// Signs the changed mapping of a shared file. Unlike accepting, this confirms nothing.
    pub(super) async fn sign_mapping(
        self,
        publisher: &Publisher,
        language: Language,
    ) -> Result<(), PublishError> {
        if let (Origin::Shared(_), Some(schemas)) = (&self.origin, &self.corrections) {
            let options = self.edition_options(Some(schemas.clone()), language);
            let plan = self.prepare(publisher, options).await?;
            if plan.file.edition.file != self.read.edition.file {
                return Err(PublishError::Dataset {
                    message: format!("\"{}\" was replaced meanwhile", self.name()),
                    hint: "nothing was changed; map its columns again".to_owned(),
                });
            }
            publisher.commit(plan).await?;
        }
        Ok(())
    }

    /// Reads the file again as a new edition of a dataset's file, or as an additional file. That
    /// starts from the corrections and the mapping of the last file with the same columns.
    pub(super) async fn placed(
        mut self,
        app: &App,
        target: EntityId,
        placement: Placement,
    ) -> Result<Self, PublishError> {
        let index = app.index.clone();
        let upload = self.listed();
        let files = blocking(move || Ok(index.comparable_files(target, &upload)?)).await?;
        let schema_from = match placement {
            Placement::Adds(_) => with_same_columns(&self.listed(), &files),
            _ => None,
        };

        if let Origin::Upload { about, dataset, .. } = &mut self.origin {
            *dataset = Some(target);
            about.schema_from = schema_from;
        }
        self.placement = placement;

        let mut options = self.edition_options(self.corrections.clone(), Language::English);
        options.name = self.name_among(app, target, &files);
        self.unconverted_name = None;
        self.read_by(&app.publisher, options).await
    }

    /// Returns its job, and whether that job's files are parts of one table.
    pub(super) fn planned_job(&self) -> Option<(NewJob, bool)> {
        let Origin::Upload { about, .. } = &self.origin else { return None };
        Some((about.job.clone()?, about.is_job_one_table))
    }

    /// Returns the name that its placement gives it among a dataset's files.
    fn name_among(&self, app: &App, dataset: EntityId, files: &[DataFile]) -> String {
        let Origin::Upload { name, .. } = &self.origin else { return self.name().to_owned() };
        match &self.placement {
            _ if self.job().is_some() => name.clone(),
            Placement::Undecided => name.clone(),
            Placement::Adds(_) => name_of_addition(name, &self.read.contents.about, files),
            Placement::Replaces(former) => {
                let has_job = app.jobs().is_ok_and(|jobs| jobs.has_file(dataset, former));
                name_of_replacement(name, former, has_job, files)
            }
        }
    }

    /// Reads the file by the schema that confirms the table and the chart that were shown.
    /// `anyway` is the publisher's answer to its findings.
    pub(super) async fn accept(
        &self,
        publisher: &Publisher,
        anyway: bool,
        language: Language,
    ) -> Result<Acceptance, PublishError> {
        let schemas = self.confirmed_schemas();

        let mut options = self.edition_options(schemas.clone(), language);
        options.anyway = anyway;
        // A draft names its specifications in its description.
        if options.dataset.is_some() {
            options.conforms_to.extend(self.joins.clone());
        }
        let plan = self.prepare(publisher, options).await?;

        let is_superseded = plan.replaced_edition() != self.replaced_edition
            && plan.replaced_edition() != Some(self.read.edition.file);
        let is_as_reviewed = !is_superseded
            && self.looks_like(&plan.file)
            && plan.concerns().iter().all(|concern| self.concerns.contains(concern));
        if !is_as_reviewed {
            return Ok(Acceptance::Changed(Box::new(self.with_new_reading(plan, schemas).await?)));
        }

        let corrects_whole_table =
            self.upload().is_none() && self.is_corrected && !self.is_corrected_alone;
        let plan = if corrects_whole_table {
            Box::pin(publisher.correct_other_parts(plan)).await?
        } else {
            plan
        };
        Ok(Acceptance::Ready(Box::new(plan)))
    }

    /// Returns the schemas that confirm what was shown, or `None` if the file has no table.
    fn confirmed_schemas(&self) -> Option<Vec<TableSchema>> {
        let (main, others) = self.schemas.split_first()?;
        let mut main = main.clone();
        main.status = Status::Confirmed;
        // A chosen chart that cannot be drawn was not shown, and so is not confirmed.
        if self.chart.is_none() && matches!(main.chart, ChartChoice::Chosen(_)) {
            main.chart = ChartChoice::None;
        }
        let others = others.iter().map(|other| self.confirmed_if_corrected(other));
        Some([main].into_iter().chain(others).collect())
    }

    /// Returns whether `read` has the same file, first rows and chart as the file under review.
    fn looks_like(&self, read: &ReadFile) -> bool {
        let hash_and_first_rows = |read: &ReadFile| {
            let main = read.edition.tables.first();
            (read.edition.file, main.map(|table| (table.rows, table.first_rows.clone())))
        };
        // A signed chart does not say which of its sums are incomplete.
        let labels_and_values = |chart: &Chart| {
            let lines = chart.series.iter().map(|line| (line.name.clone(), line.values.clone()));
            (chart.labels.clone(), lines.collect::<Vec<_>>())
        };
        hash_and_first_rows(read) == hash_and_first_rows(&self.read)
            && read.contents.schema.as_ref().is_none_or(|signed| {
                !signed.tables.iter().any(is_misfit)
                    && signed.chart.as_ref().map(labels_and_values)
                        == self.chart.as_ref().map(labels_and_values)
            })
    }

    /// Returns the review of a new reading of the same file, with the publisher's choices carried
    /// over.
    async fn with_new_reading(
        &self,
        plan: EditionPlan,
        corrections: Option<Vec<TableSchema>>,
    ) -> Result<Self, PublishError> {
        let origin = self.origin.clone();
        let placement = self.placement.clone();
        let file = blocking(move || Self::new(origin, placement, corrections, plan)).await?;
        let rules = file.rules().to_vec();
        let redaction = self.redaction.as_ref().map(|_| file.read.reviewed_under(rules));
        let Self { is_corrected, joins, unconverted_name, is_corrected_alone, .. } = self.clone();
        Ok(Self { redaction, is_corrected, joins, unconverted_name, is_corrected_alone, ..file })
    }

    fn edition_options(
        &self,
        schemas: Option<Vec<TableSchema>>,
        language: Language,
    ) -> EditionOptions {
        let (dataset, Arrival { media_type, declared, is_paged, series, schema_from, .. }) =
            match &self.origin {
                Origin::Shared(dataset) => (Some(*dataset), Arrival::default()),
                Origin::Upload { about, dataset, .. } => (*dataset, *about.clone()),
            };
        let file = FileOptions { schemas, replaces: self.placement.replaced() };
        let options = EditionOptions::new(dataset, self.name(), Submitter::Person, language);
        let is_from_job = self.job().is_some();
        let redaction = self.redaction.clone();

        EditionOptions {
            media_type,
            file,
            declared,
            is_paged,
            is_from_job,
            redaction,
            series,
            schema_from,
            membership: self.placement.membership(),
            ..options
        }
    }

    /// Reads the file again with `schemas`, for review. The language does not matter, because
    /// concerns have both.
    async fn reread(
        &self,
        publisher: &Publisher,
        schemas: Option<Vec<TableSchema>>,
    ) -> Result<Self, PublishError> {
        let mut options = self.edition_options(schemas, Language::English);
        options.name = self.unconverted_name.clone().unwrap_or(options.name);
        self.read_by(publisher, options).await
    }

    /// Reads the file for review. An upload whose format cannot be redacted gets one that can, unless
    /// it would then replace another file.
    async fn read_by(
        &self,
        publisher: &Publisher,
        options: EditionOptions,
    ) -> Result<Self, PublishError> {
        let schemas = options.file.schemas.clone();
        let mut plan = self.prepare(publisher, options.clone()).await?;
        let mut unconverted_name = None;
        let may_convert = self.upload().is_some() && self.job().is_none();
        if may_convert
            && plan.file.redacted().is_some()
            && redaction::media_type(&options.name).is_none()
        {
            let name = converted_name(&options.name, plan.file.source_tables().len());
            let converted =
                self.prepare(publisher, EditionOptions { name, ..options.clone() }).await?;
            if converted.replaced_edition() == plan.replaced_edition() {
                plan = converted;
                unconverted_name = Some(options.name);
            }
        }
        Ok(Self { unconverted_name, ..self.with_new_reading(plan, schemas).await? })
    }

    async fn prepare(
        &self,
        publisher: &Publisher,
        options: EditionOptions,
    ) -> Result<EditionPlan, PublishError> {
        let source = match self.upload().cloned() {
            None => EditionSource::Current,
            Some(upload) => {
                let uploads = publisher.uploads().clone();
                EditionSource::New(blocking(move || Ok(uploads.whole(&upload)?)).await?)
            }
        };
        Box::pin(publisher.prepare(source, options)).await
    }
}

impl Placement {
    fn membership(&self) -> Option<Membership> {
        match self {
            Self::Adds(membership) => membership.clone(),
            Self::Replaces(_) | Self::Undecided => None,
        }
    }

    /// Returns the name of the file that the upload replaces.
    pub(super) fn replaced(&self) -> Option<String> {
        match self {
            Self::Replaces(name) => Some(name.clone()),
            Self::Adds(_) | Self::Undecided => None,
        }
    }
}

/// Returns the name of a file with this many tables, in a format that can be redacted.
fn converted_name(name: &str, tables: usize) -> String {
    let (stem, extension) = name.rsplit_once('.').unwrap_or((name, ""));
    let is_workbook = ["xls", "xlsb", "xlsm", "ods"].contains(&&*extension.to_lowercase());
    format!("{stem}.{}", if is_workbook || tables > 1 { "xlsx" } else { "csv" })
}

/// Returns a schema that leaves the columns and the chart to inference.
pub(super) fn layout_only(source: &str, dialect: Dialect) -> TableSchema {
    let mut schema = TableSchema::default();
    source.clone_into(&mut schema.source);
    schema.dialect = dialect;
    schema
}

/// Returns whether a table does not fit the schema that it was read by.
pub(super) fn is_misfit(schema: &TableSchema) -> bool {
    schema.warnings.iter().any(|warning| warning.is(WarningCode::SchemaMisfit))
}
