//! Reads the form for a specification into a draft, which waits in the session for its preview.
//!
//! Invariant: a form with a fault loses neither its texts nor the columns that were read.

use std::sync::Arc;

use axum::extract::{Multipart, Request};
use axum::http::StatusCode;
use dela_catalogue::compose::address_meant;
use dela_catalogue::language::{Language, Words};
use dela_core::publish::community::specifications::SpecificationDraft;
use dela_core::publish::in_language;
use dela_core::query::DatasetName;
use dela_core::query::specifications::Specification;
use dela_http::App;
use dela_http::error::ApiError;
use dela_http::request::blocking_large;
use dela_http::request::table::TableRequest;
use dela_protocol::limits::{
    SPECIFICATION_DESCRIPTION_CHARS_MAX, SPECIFICATION_IRI_BYTES_MAX, SPECIFICATION_IRIS_MAX,
    SPECIFICATION_TITLE_CHARS_MAX, SPECIFICATION_VERSION_CHARS_MAX,
};
use dela_tables::limits::SCHEMA_BYTES_MAX;
use dela_tables::specification::Definition;
use dela_tables::{Refusal, Warning};

use super::{find_own, population, preview};
use crate::admin::Workspaces as _;
use crate::admin::auth::{begin_upload, csrf_failure};
use crate::admin::layout::{redirect, redirect_to_fragment};
use crate::i18n::admin::form;
use crate::i18n::own_specifications as msg;
use crate::page::PageResult;

/// The form, and its target.
pub(super) const PATH: &str = "/share/specifications/draft";

/// The field of a fault that is an English message of the API, and is shown folded.
pub(super) const TECHNICAL: &str = "technical";

/// The most parts of the form: its ten fields, and a dozen files of aliases.
const PARTS_MAX: usize = 23;

/// How much of a typed text is kept: enough to show a description that is too long again.
const TEXT_CHARS_MAX: usize = 3 * SPECIFICATION_DESCRIPTION_CHARS_MAX;

/// A specification that is being added or revised.
#[derive(Debug, Clone, Default)]
pub(in crate::admin) struct StagedSpecification {
    /// The specification that it is a new version of.
    pub(super) revised: Option<Arc<Specification>>,
    pub(super) title: String,
    pub(super) description: String,
    pub(super) version: String,
    /// Its addresses, one on each line.
    pub(super) iris: String,
    pub(super) definition: Option<Arc<Definition>>,
    /// The parts of its files that are not used.
    pub(super) warnings: Vec<Warning>,
    /// The name of each faulty field, with a message in the language of the page.
    pub(super) faults: Vec<(&'static str, String)>,
}

impl StagedSpecification {
    /// Begins a new version, with the content of the current one.
    pub(super) fn revising(current: Arc<Specification>) -> Self {
        let iris = current.iris.iter().filter(|iri| *iri != current.entity_iri());
        Self {
            title: current.title.clone(),
            description: current.description.clone().unwrap_or_default(),
            version: current.version.clone().unwrap_or_default(),
            iris: iris.cloned().collect::<Vec<_>>().join("\n"),
            definition: Some(Arc::clone(&current.definition)),
            revised: Some(current),
            ..Self::default()
        }
    }

    pub(super) fn typed_iris(&self) -> impl Iterator<Item = &str> {
        self.iris.lines().map(str::trim).filter(|line| !line.is_empty())
    }

    /// Returns the specification to sign, unless the form has a fault.
    pub(super) fn draft(&self) -> Option<SpecificationDraft> {
        if !self.faults.is_empty() {
            return None;
        }

        let definition = self.definition.as_deref()?.clone();
        // The IRI of its record keeps the id, whatever the title and the addresses become.
        let record = self.revised.iter().map(|revised| revised.entity_iri());
        Some(SpecificationDraft {
            title: self.title.clone(),
            description: Some(self.description.clone()),
            version: Some(self.version.clone()),
            iris: record.chain(self.typed_iris()).map(str::to_owned).collect(),
            definition,
        })
    }

    /// Identifies the content, so that a form from an earlier page is noticed.
    pub(super) fn fingerprint(&self) -> String {
        let texts = [&self.title, &self.description, &self.version, &self.iris];
        let state =
            (self.revised.as_ref().map(|revised| revised.id), texts, self.definition.as_deref());
        blake3::hash(&serde_json::to_vec(&state).unwrap_or_default()).to_string()
    }

    fn check_texts(&mut self, language: Language) {
        let text = |words: Words| words.text(language).to_owned();
        if self.title.is_empty() {
            self.faults.push(("title", text(msg::TITLE_MISSING)));
        }
        for (field, typed, chars_max) in [
            ("title", &self.title, SPECIFICATION_TITLE_CHARS_MAX),
            ("description", &self.description, SPECIFICATION_DESCRIPTION_CHARS_MAX),
            ("version", &self.version, SPECIFICATION_VERSION_CHARS_MAX),
        ] {
            if typed.chars().count() > chars_max {
                self.faults.push((field, format!("{} {chars_max}", text(form::TOO_LONG))));
            }
        }

        let is_address = |typed: &str| {
            let meant = address_meant(typed);
            meant.contains(':')
                && !meant.contains(char::is_whitespace)
                && meant.len() <= SPECIFICATION_IRI_BYTES_MAX
        };
        if !self.typed_iris().all(is_address) {
            self.faults.push(("iris", text(msg::NOT_AN_ADDRESS)));
        } else if self.typed_iris().count() > SPECIFICATION_IRIS_MAX {
            let message = format!("{} {SPECIFICATION_IRIS_MAX}", text(form::TOO_MANY));
            self.faults.push(("iris", message));
        }
    }
}

/// The submitted form.
#[derive(Default)]
struct Upload {
    staged: StagedSpecification,
    revised_id: String,
    /// The fingerprint of the draft that the form showed.
    shown: String,
    /// A dataset's id and the name of its file, separated by a colon.
    table: String,
    /// The chosen population table, if the form has that field.
    population: Option<String>,
    schema: Option<Vec<u8>>,
    aliases: Vec<Vec<u8>>,
    is_too_large: bool,
}

impl Upload {
    /// Returns `None` if the body is not a form. Files beyond the limits are dropped.
    async fn read(form: &mut Multipart) -> Option<Self> {
        let mut upload = Self::default();
        let mut bytes_left = 2 * SCHEMA_BYTES_MAX;
        for count in 0.. {
            // Too many parts count as too large a form.
            let mut part = match form.next_field().await {
                Ok(Some(part)) if count < PARTS_MAX => part,
                Ok(None) => break,
                Err(error) if error.status() != StatusCode::PAYLOAD_TOO_LARGE => return None,
                _ => return Some(Self { is_too_large: true, ..upload }),
            };

            let mut bytes = Vec::new();
            while let Some(chunk) = part.chunk().await.ok()? {
                let Some(left) = bytes_left.checked_sub(chunk.len()) else {
                    return Some(Self { is_too_large: true, ..upload });
                };
                bytes_left = left;
                bytes.extend_from_slice(&chunk);
            }

            let is_chosen = part.file_name().is_some_and(|name| !name.is_empty());
            let text = || {
                let text = String::from_utf8_lossy(&bytes).replace("\r\n", "\n");
                text.trim().chars().take(TEXT_CHARS_MAX).collect::<String>()
            };
            match part.name().unwrap_or_default() {
                "of" => upload.revised_id = text(),
                population::FIELD => upload.population = Some(text()),
                "shown" => upload.shown = text(),
                "table" => upload.table = text(),
                "title" => upload.staged.title = text(),
                "description" => upload.staged.description = text(),
                "version" => upload.staged.version = text(),
                "iris" => upload.staged.iris = text(),
                "schema" if is_chosen => upload.schema = Some(bytes),
                "aliases" if is_chosen => upload.aliases.push(bytes),
                _ => {}
            }
        }
        Some(upload)
    }

    /// Reads the columns from the chosen source. Without one, the draft keeps those that it has.
    async fn read_columns(&mut self, app: &App, language: Language) -> Result<(), String> {
        let text = |words: Words| words.text(language).to_owned();
        let schema = self.schema.take();
        let aliases = core::mem::take(&mut self.aliases);
        if self.is_too_large {
            return Err(format!("{} {} MiB.", text(msg::TOO_LARGE), SCHEMA_BYTES_MAX >> 20));
        }

        // A published table is chosen as "dataset:file".
        let table = match (self.table.split_once(':'), &schema) {
            (Some(_), Some(_)) => return Err(text(msg::TWO_SOURCES)),
            (Some((dataset, file)), None) => {
                let question =
                    TableRequest { file: Some(file.to_owned()), ..TableRequest::default() };
                let open = async {
                    let shared = app.edition(dataset.parse::<DatasetName>()?, &question).await?;
                    Box::pin(app.table(&shared, 0)).await
                };
                Some(open.await.map_err(|_| text(msg::TABLE_UNREADABLE))?)
            }
            (None, _) => None,
        };

        let current_definition = self.staged.definition.clone();
        let warnings = self.staged.warnings.clone();
        let import_columns = move || -> Result<Option<(Definition, Vec<Warning>)>, Refusal> {
            let aliases: Vec<&[u8]> = aliases.iter().map(Vec::as_slice).collect();
            let (definition, warnings) = match (schema, table, current_definition) {
                (Some(schema), ..) => return Definition::import(&schema, &aliases).map(Some),
                (None, Some(table), _) => (table.definition()?, Vec::new()),
                (None, None, Some(current_definition)) => {
                    (Definition::clone(&current_definition), warnings)
                }
                (None, None, None) => return Ok(None),
            };
            if aliases.is_empty() {
                return Ok(Some((definition, warnings)));
            }
            // Aliases are read only as part of an import, so the columns are exported and imported
            // again.
            let schema = definition.to_table_schema().to_string();
            Definition::import(schema.as_bytes(), &aliases).map(Some)
        };

        let finished = blocking_large(move || Ok::<_, ApiError>(import_columns())).await;
        let imported = finished.map_err(|_| text(msg::TABLE_UNREADABLE))?;
        let columns = imported.map_err(|refusal| {
            let sentences = [&refusal.message].into_iter().chain(&refusal.hint);
            sentences.map(|sentence| in_language(sentence, language)).collect::<Vec<_>>().join(" ")
        })?;

        let (definition, warnings) = columns.ok_or_else(|| text(msg::NO_SOURCE))?;
        self.staged.definition = Some(Arc::new(definition));
        self.staged.warnings = warnings;
        Ok(())
    }
}

/// Reads the form, and redirects to the preview or back to the faults.
pub(super) async fn submit(app: App, request: Request) -> PageResult {
    let (signed, mut form) = begin_upload(&app, request).await?;
    let language = signed.language();
    let mut upload = Upload::read(&mut form).await.ok_or_else(|| csrf_failure(language))?;
    if !upload.revised_id.is_empty() {
        let revised = find_own(&app, &upload.revised_id).await?;
        upload.staged.definition = Some(Arc::clone(&revised.definition));
        upload.staged.revised = Some(revised);
    }

    let previous = app.with_workspace(&signed.key, |workspace| workspace.specification.clone());
    if let Some(previous) = previous.flatten().filter(|staged| staged.fingerprint() == upload.shown)
    {
        upload.staged.definition = previous.definition;
        upload.staged.warnings = previous.warnings;
    }

    upload.staged.check_texts(language);
    let has_schema = upload.schema.is_some();
    if let Err(message) = Box::pin(upload.read_columns(&app, language)).await {
        upload.staged.faults.push(("schema", message));
    }
    if let (Some(definition), Some(chosen)) = (&mut upload.staged.definition, &upload.population) {
        // A schema file may name a table of its own, which stays unless another is chosen.
        let keeps_table_of_schema = has_schema && chosen.is_empty();
        if !keeps_table_of_schema {
            population::choose(definition, chosen);
        }
    }

    let is_valid = upload.staged.faults.is_empty();
    app.with_workspace(&signed.key, |workspace| workspace.specification = Some(upload.staged));
    if is_valid {
        redirect(language, preview::PATH, [])
    } else {
        redirect_to_fragment(language, PATH, [("again", "1")], "errors")
    }
}
