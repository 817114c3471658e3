//! A multi-file table on its dataset's page.
//!
//! Invariant: the page never waits for a merge. It shows figures only of a table that is already
//! built, and otherwise the signed first rows of one file.

use dela_core::combined::MergedFiles;
use dela_core::query::file_groups::MultiFileTable;
use dela_core::tables::{OpenTable, Wanted};
use dela_http::app::App;
use dela_http::error::ApiError;
use dela_http::tables::urls::{Extent, download};
use dela_protocol::api::DatasetView;
use dela_tables::Warning;
use maud::{Html, html};

use super::code_samples::row_examples;
use super::files::{Glance, Shown, described_columns, rows};
use super::reading;
use crate::components::html_source::HtmlSource as _;
use crate::components::layout::Frame;
use crate::i18n::files::{PARTIAL_DOWNLOAD, SHOW_ALL};
use crate::i18n::multi_file as msg;
use crate::public::table::{actions, files};

/// The largest table that a visit to its page starts to build. A crawler visits every page, so a
/// larger one is built only when somebody asks for its rows.
const PREPARED_BYTES_MAX: u64 = 16 * 1024 * 1024;

/// The most rows whose chart a page computes, once for each version. That takes some milliseconds.
const CHARTED_ROWS_MAX: usize = 500_000;

/// Returns a table if it is built, and otherwise starts to build a small one for the next visit.
pub(crate) fn at_hand(app: &App, table: &MultiFileTable) -> Option<MergedFiles> {
    if table.bytes <= PREPARED_BYTES_MAX {
        app.combiner().prepare_files(table)
    } else {
        app.combiner().current_files(table)
    }
}

/// Shows a table. Only the leading table has figures. It reads the disk.
pub(super) fn show(
    app: &App,
    frame: &Frame,
    view: &DatasetView,
    table: &MultiFileTable,
    is_leading: bool,
) -> Result<Shown, ApiError> {
    let id = view.summary.id;
    let file_parameter = ("_file", table.address.as_str());
    let page_url = |page: &str| frame.url(&format!("/dataset/{id}/{page}"), [file_parameter]);
    let download_url = |format, extent| {
        download(&format!("/api/v1/datasets/{id}/rows"), format, &[file_parameter], extent)
    };

    let wanted = Wanted { name: Some(table.name.clone()), ..Wanted::default() };
    let notices = app.tables.select(view, &wanted)?.notices.to_vec();
    let merged = if is_leading { at_hand(app, table) } else { None };
    let (figures, warnings) = match &merged {
        Some(merged) => figures(frame, merged, &page_url("table"))?,
        None => (Html::default(), Vec::new()),
    };
    let has_figures = !figures.is_empty();
    let warnings = [notices, warnings].concat();

    let first_file = view.files.iter().find(|file| table.has(&file.name) && file.has_table());
    let outline = first_file.and_then(|file| file.newest()?.tables.first());
    let columns = outline.iter().flat_map(|outline| &outline.columns);
    let text_columns = columns.filter(|column| matches!(column.kind.as_str(), "text" | "code"));
    let text_column_names: Vec<&str> = text_columns.map(|column| column.name.as_str()).collect();

    let lead = html! {
        p.tags {
            @if let Some(merged) = &merged { span.tag { (rows(frame, merged.table.rows() as u64)) } }
            span { (files::count(frame, table)) }
        }
        (reading::doubts(frame, &warnings))
        (figures)
        @if is_leading && !has_figures && let Some(file) = first_file {
            p.quiet { (frame.text(msg::FIRST_ROWS_OF)) " " (file.name) }
            (Glance { name: &file.name, outline, schema: None, chart: None, table: None }.show(frame))
        }
        (reading::masking(frame, &warnings))
        @if let Some(merged) = &merged { (described_columns(frame, merged.table.fields())) }
    };
    let actions = html! {
        div.toolbar {
            a.main href=(page_url("table")) { (frame.text(SHOW_ALL)) span.hidden { ": " (table.name) } }
            @if has_figures { (actions::quote_link(frame, &page_url("quote"))) }
            @let is_partial = merged.as_ref().is_some_and(|merged| merged.is_partial());
            a href=(download_url("csv-semicolon", Extent::offered(is_partial))) rel="nofollow" {
                (frame.text(msg::DOWNLOAD_ALL))
                @if is_partial { " " (frame.text(PARTIAL_DOWNLOAD)) }
                span.hidden { ": " (table.name) }
            }
        }
    };
    let samples = frame
        .absolute(&download_url("csv", Extent::Whole))
        .map(|address| row_examples(frame, &address, &text_column_names));
    let image = has_figures.then(|| page_url("chart.png"));
    Ok(Shown { actions, lead, image, technical: samples.unwrap_or_default(), ..Shown::default() })
}

/// Returns the chart and the map of all rows, with the warnings that concern them.
fn figures(
    frame: &Frame,
    merged: &MergedFiles,
    page: &str,
) -> Result<(Html, Vec<Warning>), ApiError> {
    // A table without any of its files has nothing to draw.
    let Ok(table) = OpenTable::of_files(merged.clone()) else {
        return Ok((Html::default(), merged.warnings.clone()));
    };

    let chart = if table.rows() <= CHARTED_ROWS_MAX { merged.default_chart()? } else { None };
    let loaded = if table.is_small() { Some(table.preview()?) } else { None };
    let glance = Glance {
        name: "",
        outline: None,
        schema: Some(table.schema()),
        chart,
        table: loaded.as_ref(),
    };

    let has_map = loaded.is_some() && table.locator()?.is_some();
    let figures = html! {
        @if let Some(latest) = table.snapshot_periods()?.last() && has_map {
            p.quiet { (frame.text(msg::LATEST_MAPPED)) " " (latest) "." }
        }
        (glance.figures(frame, Some(page)))
    };
    Ok((figures, merged.warnings.clone()))
}
