//! The error responses of tables, editions and specifications.

use std::io;

use dela_catalogue::language::Language;
use dela_core::combined::CombineError;
use dela_core::publish::HINT_DISK;
use dela_core::publish::storage::edition_files::EditionError;
use dela_core::query::specifications::SpecificationError;
use dela_core::sandbox::{NOT_STARTED_HINT, SqlFailure};
use dela_core::tables::TableError;
use dela_tables::{QueryError, Refusal};

use super::{ApiError, Cause, Kind, Situation, shown};

/// Converts a rejected query to a 400 error.
pub(crate) fn refused(refusal: &dela_tables::Refusal) -> ApiError {
    let hint = refusal.hint.as_ref().map_or_default(ToString::to_string);
    ApiError::bad_request(refusal.message.to_string(), hint)
}

impl From<QueryError> for ApiError {
    fn from(error: QueryError) -> Self {
        match error {
            QueryError::Refused(refusal) => refused(&refusal).because(Cause::Table(refusal)),
            QueryError::Storage(error) if error.kind() == io::ErrorKind::InvalidData => {
                let detail = "the node's stored copy of the table is damaged";
                Self::new(Kind::Unavailable, detail, "retry the request, which rebuilds it")
            }
            other => Self::internal(&other),
        }
    }
}

impl From<EditionError> for ApiError {
    fn from(error: EditionError) -> Self {
        match error {
            EditionError::Cache(error) => error.into(),
            EditionError::Repair(error) => error.into(),
            EditionError::Index(error) => error.into(),
            EditionError::Lost => {
                let hint = "the publisher can upload it again; `dela doctor` lists such files";
                Self::new(Kind::Unavailable, error.to_string(), hint)
            }
            EditionError::Reading => Self::file_pending(error.to_string()),
            EditionError::Disk(error) if error.kind() == io::ErrorKind::NotFound => {
                Self::file_removed()
            }
            EditionError::Disk(error) => Self::internal(&error),
            EditionError::NoTable(name, refusal) => no_table(&name, refusal.map(|boxed| *boxed)),
        }
    }
}

fn no_table(name: &str, refusal: Option<Refusal>) -> ApiError {
    let Some(refusal) = refusal else {
        let hint = "download the file instead, or choose one of the tables in its edition's \
            `tables`";
        return ApiError::new(Kind::NotFound, format!("{name} has no such table"), hint)
            .because(Situation::NoTable);
    };
    let Refusal { message, hint } = refusal;
    let hint = hint.map_or_else(|| "download the file instead".to_owned(), |hint| hint.english);
    // The page leaves out the hint, which is for the publisher.
    ApiError::new(Kind::NotFound, format!("{name} has no table: {message}"), hint)
        .because(Cause::Table(Refusal { message, hint: None }))
}

impl From<CombineError> for ApiError {
    fn from(error: CombineError) -> Self {
        let (kind, hint) = match error {
            CombineError::Index(error) => return error.into(),
            CombineError::Table(error) => return error.into(),
            CombineError::Building => return Self::file_pending(error.to_string()),
            CombineError::Disk(_) => return Self::internal(&error),
            CombineError::Gone => (
                Kind::Gone,
                "GET /api/v1/specifications and /api/v1/datasets/ID/tables list the others",
            ),
            CombineError::NoRoom => (Kind::Unavailable, HINT_DISK),
            CombineError::Worker(_) => (Kind::Unavailable, NOT_STARTED_HINT),
            CombineError::TooLarge => {
                (Kind::BadContent, "check it with `dela check FILE --schema SCHEMA.json`")
            }
        };
        Self::new(kind, error.to_string(), hint)
    }
}

impl From<SpecificationError> for ApiError {
    fn from(error: SpecificationError) -> Self {
        let detail = error.to_string();
        match error {
            SpecificationError::Unknown(_) => Self::new(
                Kind::NotFound,
                detail,
                "`dela spec list` (GET /api/v1/specifications) lists the specifications",
            ),
            SpecificationError::Ambiguous { .. } => {
                Self::new(Kind::Ambiguous, detail, "choose one by its id")
            }
            SpecificationError::Index(error) => error.into(),
        }
    }
}

impl From<TableError> for ApiError {
    fn from(error: TableError) -> Self {
        let detail = error.to_string();
        match error {
            TableError::Index(error) => error.into(),
            TableError::Query(error) => error.into(),
            TableError::NotServed(_) => {
                Self::new(Kind::Gone, detail, "ask the agency itself for the file")
            }
            TableError::NoFile(names) => {
                let hint = if names.is_empty() {
                    "the dataset's description links to its data".to_owned()
                } else {
                    format!("the dataset's files are: {}", names.join(", "))
                };
                Self::new(Kind::NotFound, detail, hint).because(Situation::NoFile)
            }
            TableError::NoEdition => {
                let hint =
                    "older editions are kept for a limited time; omit `edition` to get the newest";
                Self::new(Kind::Gone, detail, hint).because(Situation::EditionRemoved)
            }
            TableError::CitationEnded(end) => {
                let cause = end.explanation().text(Language::English).trim_end_matches('.');
                let hint = "omit _edition to get today's figure, which may differ";
                Self::new(Kind::Gone, format!("{detail}. {cause}"), hint)
                    .because(Cause::CitationEnded(end))
            }
            TableError::NoEarlierEdition(_) => {
                Self::new(Kind::NotFound, detail, "a file with the same name is a new edition")
                    .because(Situation::NoEarlierEdition)
            }
            TableError::NoSheets(_) => {
                Self::bad_request(detail, "omit _table (--table), or name one of its files")
            }
            TableError::MissingFiles { is_temporary: true, .. } => {
                Self::new(Kind::Unavailable, detail, "try again later, or at the publisher's node")
            }
            TableError::MissingFiles { .. } => {
                Self::new(Kind::Partial, detail, "query or download its files one at a time")
            }
            TableError::PartialFile => Self::new(
                Kind::Partial,
                detail,
                "omit _complete (--complete) and _strict (--strict) to get the rows that it has",
            ),
            TableError::Pending => Self::file_pending(detail),
            TableError::OtherVersion { current, requested } => {
                let error = TableError::OtherVersion { current, requested: shown(&requested) };
                let hint =
                    "the table has changed; start again from its first page, without _version";
                Self::new(Kind::Gone, error.to_string(), hint)
            }
            TableError::Doubtful(_) => Self::new(
                Kind::Partial,
                detail,
                "omit _strict (--strict) to get it with its warnings",
            ),
            TableError::Partial { specification, is_temporary, .. } => {
                let hint = format!(
                    "omit _complete (--complete) to get the other rows; \
                     GET /api/v1/specifications/{specification}/coverage has the reasons"
                );
                Self::new(
                    if is_temporary { Kind::Unavailable } else { Kind::Partial },
                    detail,
                    hint,
                )
            }
        }
    }
}

impl From<SqlFailure> for ApiError {
    fn from(failure: SqlFailure) -> Self {
        match failure {
            SqlFailure::Refused(error) => {
                let mut api_error = refused(&error.refusal);
                if let Some((line, column)) = error.place {
                    let problem = &mut api_error.problem;
                    problem.line = Some(line.into());
                    problem.detail = format!("line {line}, column {column}: {}", problem.detail);
                }
                api_error.because(Cause::Table(error.refusal))
            }
            SqlFailure::Off => Self::new(
                Kind::NotFound,
                failure.to_string(),
                "use another node, or run DuckDB on the tables' Parquet URLs",
            ),
            SqlFailure::NotBuilt => Self::new(
                Kind::SqlUnavailable,
                failure.to_string(),
                "use another node, or build this one without `--no-default-features`",
            ),
            SqlFailure::Busy => Self::unavailable(failure.to_string(), "retry in a few seconds"),
            SqlFailure::Io(error) => QueryError::Storage(error).into(),
        }
    }
}
