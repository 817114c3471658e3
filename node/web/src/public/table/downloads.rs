//! The links that download the result of a table page.

use dela_http::request::table::ESCAPE_FORMULAS;
use dela_http::tables::urls::Extent;
use dela_tables::Field;
use maud::{Html, html};

use super::sheet::TableView;
use crate::components::layout::Frame;
use crate::components::text::with_code;
use crate::i18n::specification::FOR_PROGRAMS;
use crate::i18n::{files as msg, general, groups};
use crate::public::dataset::code_samples::{is_text, row_examples};

/// The most rows below the header of an Excel sheet.
const SHEET_ROWS_MAX: usize = 1_048_575;

/// A result that can be downloaded.
pub(crate) struct Downloads<'a> {
    pub(crate) sheet: &'a TableView,
    /// The parameters that the result has beside the sheet's.
    pub(crate) options: &'a [(&'a str, &'a str)],
    /// The number of rows or groups.
    pub(crate) rows: usize,
    pub(crate) is_grouped: bool,
    pub(crate) has_places: bool,
}

impl Downloads<'_> {
    fn link(&self, format: &str, name: &str) -> Html {
        let mut options = self.options.to_vec();
        options.extend((format == "csv").then_some((ESCAPE_FORMULAS, "true")));
        let extent = Extent::offered(self.sheet.table.is_partial());
        html! { a.button.second href=(self.sheet.download(format, &options, extent)) { (name) } }
    }

    /// Links to the formats that people open.
    fn files(&self, frame: &Frame) -> Html {
        html! {
            @if self.rows <= SHEET_ROWS_MAX { (self.link("xlsx", "Excel (xlsx)")) }
            (self.link("csv-semicolon", frame.text(msg::FOR_EXCEL)))
            (self.link("csv", frame.text(msg::CSV)))
            (self.link("parquet", "Parquet"))
            @if self.has_places { (self.link("geojson", "GeoJSON")) }
        }
    }

    /// Shows all formats as one action, with a link to the licences of a combined table. `figure`
    /// links to the download of the figure.
    pub(crate) fn action(&self, frame: &Frame, figure: &Html) -> Html {
        let licences_url = self.sheet.combined().map(|source| {
            frame.path(&format!("/specification/{}/coverage#licences", source.specification.id))
        });
        let content = html! {
            (figure)
            (self.section(frame))
            @if let Some(link) = licences_url { p.rests { a href=(link) { (frame.text(general::LICENCES)) } } }
        };
        let is_open = false;
        super::actions::folded("takeaway", frame.text(general::DOWNLOAD), is_open, &content)
    }

    /// Returns the columns of the result that programs must not read as numbers.
    fn text_columns(&self) -> Vec<&str> {
        let request = self.sheet.request().unwrap_or_default();
        let table = &self.sheet.table;
        let fields: Vec<&Field> = if self.is_grouped {
            request.groups.iter().filter_map(|group| table.field(&group.column)).collect()
        } else if request.query.columns.is_empty() {
            table.fields().iter().collect()
        } else {
            request.query.columns.iter().filter_map(|name| table.field(name)).collect()
        };
        let is_text_column =
            |field: &&Field| is_text(field.column().kind(), field.column().meaning().role);
        fields.into_iter().filter(is_text_column).map(Field::key).collect()
    }

    /// Shows the URLs from which other programs fetch the current rows.
    fn live_connections(&self, frame: &Frame) -> Html {
        let url = |format| {
            let path = self.sheet.download(format, self.options, Extent::Whole);
            frame.absolute(&path).unwrap_or(path)
        };
        let is_fixed = self.sheet.table_request.is_fixed();
        html! {
            details #live {
                summary { (frame.text(msg::LIVE)) }
                p { (frame.text(if is_fixed { msg::LIVE_FIXED } else { msg::LIVE_CURRENT })) }
                p { (frame.text(msg::LIVE_EXCEL)) }
                pre.line { (url("csv")) }
                p { (frame.text(msg::LIVE_QGIS)) }
                // GDAL recognises CSV only by the end of a URL.
                pre.line { @if self.has_places { (url("geojson")) } @else { (url("csv")) "#/rows.csv" } }
            }
        }
    }

    /// Shows all formats, and code that reads the result.
    pub(crate) fn section(&self, frame: &Frame) -> Html {
        let csv = self.sheet.download("csv", self.options, Extent::Whole);
        let is_partial = self.sheet.table.is_partial();
        html! {
            section.downloads {
                h2 {
                    (frame.text(if self.is_grouped { groups::TAKE } else { msg::TAKE }))
                    @if is_partial { " " (frame.text(msg::PARTIAL_DOWNLOAD)) }
                }
                p.buttons {
                    (self.files(frame))
                    (self.link("jsonl", "JSON Lines"))
                    (self.link("json", frame.text(msg::JSON_PAGES)))
                }
                @if self.rows > SHEET_ROWS_MAX { p.quiet.rests { (frame.text(msg::TOO_LONG_FOR_EXCEL)) } }
                @if is_partial { p.quiet.rests { (with_code(frame.text(msg::ONLY_WHOLE))) } }
                (self.live_connections(frame))
                h3.hidden { (frame.text(FOR_PROGRAMS)) }
                (row_examples(frame, &frame.absolute(&csv).unwrap_or_else(|| csv.clone()), &self.text_columns()))
            }
        }
    }
}
