//! The options of a table query that concern its response: the format, `_typed` and `_short`.

use axum::http::Uri;
use dela_tables::{Csv, ExportFormat};

use super::download::Format;
use crate::error::ApiResult;
use crate::request::Parameters;
use crate::request::table::{ESCAPE_FORMULAS, TableRequest};

/// The parameter that requests the short form of a response.
pub(crate) const SHORT: &str = "_short";

pub(super) const PARQUET: Format = Format::Rows(ExportFormat::Parquet);

/// The values of `_format`. JSON is a page, and the others are downloads.
const FORMATS: [(&str, Option<Format>); 7] = [
    ("json", None),
    ("jsonl", Some(Format::Rows(ExportFormat::JsonLines))),
    ("csv", Some(Format::Rows(ExportFormat::Csv(Csv::Comma)))),
    ("csv-semicolon", Some(Format::Rows(ExportFormat::SpreadsheetCsv(Csv::Semicolon)))),
    ("parquet", Some(PARQUET)),
    ("xlsx", Some(Format::Xlsx)),
    ("geojson", Some(Format::Rows(ExportFormat::GeoJson))),
];

/// How the result of a query is returned.
#[derive(Debug, Clone, Copy)]
pub(crate) struct RowOptions {
    /// The format of a download, or `None` for a page of JSON.
    pub(super) format: Option<Format>,
    /// Whether values have the types of their columns, instead of the form that they have in the file.
    pub(super) is_typed: bool,
    /// Whether the lists of sources are cut, and counted.
    pub(super) is_short: bool,
}

impl RowOptions {
    /// Parses a URL into its options and the rest of its query. An extension, as in `rows.csv`,
    /// sets the format, and `_format` can then only choose a variant of it.
    pub(crate) fn read(uri: &Uri) -> ApiResult<(Self, TableRequest)> {
        let endpoint = uri.path().rsplit('/').next().unwrap_or_default();
        let extension = endpoint.strip_prefix("rows.").unwrap_or_default();

        let mut table_request = TableRequest::read(uri.query().unwrap_or_default())?;
        let options =
            table_request.options(|parameters| Self::from_parameters(parameters, extension))?;
        Ok((options, table_request))
    }

    fn from_parameters(parameters: &mut Parameters, extension: &str) -> ApiResult<Self> {
        // `rows.csv` allows `csv` and `csv-semicolon`. Without an extension, every format is allowed.
        let allowed_formats: Vec<_> =
            FORMATS.into_iter().filter(|(name, _)| name.starts_with(extension)).collect();
        let default_format = allowed_formats.first().and_then(|(_, format)| *format);

        let escapes_formulas = parameters.flag(ESCAPE_FORMULAS)?;
        let is_typed = parameters.flag("_typed")?;
        let mut format = parameters.word("_format", &allowed_formats)?.unwrap_or(default_format);
        if let Some(Format::Rows(export_format)) = &mut format {
            if escapes_formulas && let ExportFormat::Csv(dialect) = *export_format {
                *export_format = ExportFormat::SpreadsheetCsv(dialect);
            }
            if is_typed {
                *export_format = export_format.typed();
            }
        }

        let is_short = parameters.flag(SHORT)?;
        Ok(Self { format, is_typed, is_short })
    }
}
