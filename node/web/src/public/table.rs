//! The table page, which filters, sorts and groups rows by URL parameters, without JavaScript. Its
//! parts also show the combined table of a specification.
//!
//! Invariant: the downloads and the code examples give the result that the page shows, whole.

pub(crate) mod actions;
mod amounts;
pub(crate) mod basis;
pub(crate) mod cells;
pub(crate) mod column_chooser;
pub(crate) mod combined;
pub(crate) mod downloads;
pub(crate) mod files;
pub(crate) mod filters;
pub(crate) mod fit;
pub(crate) mod grouping;
pub(crate) mod listing;
mod opened;
pub(crate) mod picker;
pub(crate) mod picture;
pub(crate) mod sheet;
pub(crate) mod snapshots;
pub(crate) mod totals;

use core::ops::Range;

use dela_catalogue::calendar::Day;
use dela_core::tables::{OpenTable, Origin, TableError};
use dela_http::request::table::EDITION;
use dela_protocol::api::DatasetView;
use dela_tables::{Field, Kind, QueryError, Refusal, Role, Wish};
use maud::{Html, html};

use self::downloads::Downloads;
use self::listing::Listing;
use self::picture::{Picture, Purpose};
use self::sheet::{TableView, is_sort};
use self::totals::Totals;
use super::dataset::files::rows;
use super::dataset::{above_table, reading};
use crate::components::layout::{Frame, sentence};
use crate::components::text::shorten;
use crate::i18n::language::{Language, Localised as _};
use crate::i18n::reading::{LEFT_OUT, ONE_LEFT_OUT};
use crate::i18n::{files as msg, general, groups, quote};

/// The most columns that are shown. Downloads have all of them.
pub(crate) const COLUMNS_SHOWN: usize = 60;

/// The most characters of a value that are shown. Downloads have all of them.
const CELL_CHARS_MAX: usize = 160;

/// The results of the queries that a table page needs.
pub(crate) struct Contents {
    /// The values that each column's filter offers, for the columns that have few.
    pub(crate) choices: Vec<Option<Vec<String>>>,
    pub(crate) listing: Result<Listing, Refusal>,
    pub(crate) picture: Picture,
    pub(crate) totals: Totals,
}

impl Contents {
    /// Runs the page's query, which reads the disk. The picture is left to the caller.
    pub(crate) fn new(sheet: &TableView, purpose: Purpose) -> Result<Self, TableError> {
        let listing = keep_refusal(Listing::new(sheet))?;
        let totals = match &listing {
            Ok(listing) if purpose == Purpose::Page => Totals::new(sheet, listing)?,
            _ => Totals::default(),
        };
        Ok(Self { choices: filters::choices(sheet)?, listing, picture: Picture::default(), totals })
    }

    /// Returns the downloads of the result, if it has any rows.
    pub(crate) fn downloads<'a>(&self, sheet: &'a TableView) -> Option<Downloads<'a>> {
        let listing = self
            .listing
            .as_ref()
            .ok()
            .filter(|listing| listing.total > 0 && listing.matching_rows > 0)?;
        Some(Downloads {
            sheet,
            options: &[],
            rows: listing.total,
            is_grouped: listing.request.is_grouped(),
            has_places: self.picture.has_places,
        })
    }
}

/// Separates a refused query, which a page explains beside its form, from a failure.
pub(crate) fn keep_refusal<T>(
    result: Result<T, impl Into<TableError>>,
) -> Result<Result<T, Refusal>, TableError> {
    match result.map_err(Into::into) {
        Ok(value) => Ok(Ok(value)),
        Err(TableError::Query(QueryError::Refused(refusal))) => Ok(Err(refusal)),
        Err(other) => Err(other),
    }
}

/// Returns the page of a table in a dataset's file. `related` links to the same data from others.
pub(crate) fn page(
    frame: &Frame,
    view: &DatasetView,
    (sheet, contents): (&TableView, &Contents),
    files: &Html,
    related: &Html,
) -> Html {
    let outline = sheet.table.outline();
    let file = sheet.name();
    let (title, lang) = frame.title(&view.summary.title);
    let subtitle = subtitle(view, sheet, title);

    let main = html! {
        div.wide.sheet {
            p.by { a href=(frame.path(&format!("/dataset/{}", view.summary.id))) { (frame.text(msg::ABOUT_DATASET)) } }
            h1 lang=[lang] { (title) }
            @if !subtitle.is_empty() { p.quiet { (subtitle) } }
            (cited_notice(frame, sheet))
            (files)
            (above_table(frame, view, file, sheet.table_request.index()))
            (body(frame, sheet, contents))
            (super::dataset::files::described_columns(frame, sheet.table.fields()))
            (reading::remarks(frame, outline))
            details.technical {
                summary { (frame.text(general::TECHNICAL)) }
                (reading::status(frame, outline.status()))
            }
            (related)
        }
    };
    contents.picture.previewed(frame, sheet).in_layout(
        &format!("{file} – {title}"),
        &html! {},
        &main,
    )
}

/// Names the file and the sheet, as far as that tells the table from others in its dataset.
fn subtitle(view: &DatasetView, sheet: &TableView, title: &str) -> String {
    let files_in_table = match sheet.table.origin() {
        Origin::MultiFile(merged) => merged.description().files.len(),
        _ => 1,
    };
    let has_other_files =
        view.files.iter().filter(|file| file.has_table()).count() > files_in_table;
    let has_other_sheets =
        sheet.table.edition().is_some_and(|shared| shared.edition.tables.len() > 1);

    let outline = sheet.table.outline();
    let is_informative = |sheet_title: &&str| {
        *sheet_title != title && (has_other_sheets || *sheet_title != outline.source())
    };
    let parts = [has_other_files.then(|| sheet.name()), outline.title().filter(is_informative)];
    parts.into_iter().flatten().collect::<Vec<_>>().join(" – ")
}

/// Says that a page shows a cited or an earlier state, and links to today's figure.
fn cited_notice(frame: &Frame, sheet: &TableView) -> Html {
    let issued_at = match sheet.table.origin() {
        Origin::MultiFile(merged) if merged.description().is_earlier() => {
            Some(merged.description().issued_at)
        }
        _ if sheet.table_request.citation().is_some() => {
            sheet.table.cite(None).map(|(_, cited)| cited.citation.at)
        }
        _ => None,
    };
    html! { @if let Some(issued_at) = issued_at {
        p #cited role="note" {
            (frame.text(quote::CITED)) " " (Day::of(issued_at).long(frame.language)) ". "
            a href=(sheet.link(frame, |name, _| name != EDITION, None)) { (frame.text(quote::SEE_LATEST)) }
        }
    } }
}

/// Shows the result of a table, with its actions between the figures and the rows.
pub(crate) fn body(frame: &Frame, sheet: &TableView, contents: &Contents) -> Html {
    let picture = &contents.picture;
    let more_forms = html! {
        (picture.form(frame, sheet))
        @if let Ok(listing) = &contents.listing { (column_chooser::form(frame, sheet, listing)) }
        (grouping::form(frame, sheet))
        @if let Ok(listing) = &contents.listing { (cells::second_sort(frame, sheet, listing)) }
        @if let Ok(request) = sheet.request() { (super::sql::edit_link(frame, sheet, &request)) }
    };

    let opens_more_forms = picture.has_failed(sheet) || contents.listing.is_err();
    let other_actions = html! {
        (filters::form(frame, sheet, &contents.choices))
        @if let Some(downloads) = contents.downloads(sheet) { (downloads.action(frame, &picture.download_link(frame, sheet))) }
        (actions::folded("extras", frame.text(crate::i18n::picture::MORE), opens_more_forms, &more_forms))
    };
    let controls = html! { (picture.actions(frame, sheet, &other_actions)) (filters::search(frame, sheet, picture.has_places)) };

    html! {
        div #result {
            @if let Some(snapshots) = &sheet.snapshots { (snapshots.form(frame, sheet, &format!("{}#result", sheet.path()))) }
            (filters::active(frame, sheet))
            @match &contents.listing {
                Ok(listing) => (result(frame, sheet, listing, contents, &controls)),
                Err(refusal) => { (refused(frame, sheet, refusal)) (controls) },
            }
        }
    }
}

/// Explains why a query has no result.
pub(crate) fn refused(frame: &Frame, sheet: &TableView, refusal: &Refusal) -> Html {
    html! { (explain(frame, refusal, &html! {})) (grouping::back_to_rows(frame, sheet)) }
}

/// Shows a refusal, with the `place` of the fault.
pub(crate) fn explain(frame: &Frame, refusal: &Refusal, place: &Html) -> Html {
    let text = |message: &dela_tables::Sentence| match frame.language {
        Language::Swedish => message.swedish.clone(),
        Language::English => sentence(&message.english),
    };
    html! {
        div.errors role="alert" {
            p { (text(&refusal.message)) }
            (place)
            @if let Some(hint) = &refusal.hint { p { (text(hint)) } }
        }
    }
}

/// Formats a count.
pub(crate) fn number(frame: &Frame, count: usize) -> String {
    frame.language.number(u64::try_from(count).unwrap_or(u64::MAX))
}

/// Returns the heading of a result: the number of its rows or groups.
fn result_heading(frame: &Frame, sheet: &TableView, listing: &Listing) -> String {
    let row_count = rows(frame, u64::try_from(listing.matching_rows).unwrap_or(u64::MAX));
    if listing.matching_rows == 0 {
        let is_search = !sheet.parameter("_search").is_empty();
        frame.text(if is_search { msg::NO_ROWS_FOUND } else { msg::NO_ROWS }).to_owned()
    } else if !listing.request.is_grouped() {
        row_count
    } else if listing.request.groups.is_empty() {
        format!("{} {row_count}", frame.text(groups::SUMMARY_OF))
    } else {
        let noun = frame.text(if listing.total == 1 { groups::ONE_GROUP } else { groups::GROUPS });
        format!("{} {noun} {} {row_count}", number(frame, listing.total), frame.text(groups::FROM))
    }
}

pub(crate) fn result(
    frame: &Frame,
    sheet: &TableView,
    listing: &Listing,
    Contents { picture, totals, .. }: &Contents,
    controls: &Html,
) -> Html {
    let wants_only_figure = sheet.chart.view().is_some() || picture.is_cross_table();
    let shows_only_figure = wants_only_figure && !picture.figures.is_empty();
    let has_rows = listing.total > 0 && listing.matching_rows > 0 && !shows_only_figure;
    let leads_with_totals = totals.is_answer();
    // A reader who has filtered a ledger wants its rows before a chart, unless they have chosen one.
    let has_chosen_figure = sheet.chart.view().is_some() || sheet.chart.wish() != Wish::default();
    let has_rows_first = leads_with_totals && !has_chosen_figure && !picture.has_places;

    let warnings = [listing.all_warnings(), totals.warnings.clone()].concat();
    let (masking, notes): (Vec<_>, Vec<_>) =
        listing.notes.iter().cloned().partition(reading::is_about_masking);
    let figures = html! { (picture.switch(frame, sheet)) (picture.show(frame, sheet)) };
    html! {
        @if leads_with_totals { (totals.answer(frame, sheet, listing.matching_rows)) }
        (reading::warnings(frame, &warnings))
        (filters::remedies(frame, sheet, &[&*listing.warnings, &*totals.warnings].concat()))
        (left_out(frame, listing.left_out))
        @if !has_rows_first { (figures) }
        (controls)
        h2.count.hidden[leads_with_totals] aria-live="polite" { (result_heading(frame, sheet, listing)) }
        (grouping::back_to_rows(frame, sheet))
        @if has_rows {
            (cells::table(frame, sheet, listing, &row_options(frame, sheet, listing)))
            @if !leads_with_totals { (totals.show(frame, sheet, listing.matching_rows)) }
            @let on_page = listing.after..listing.after + listing.rows.len();
            (paging(frame, sheet, on_page, listing.total, listing.step))
        }
        @if has_rows_first { (figures) }
        (reading::masking(frame, &masking))
        (basis::show(frame, &listing.basis, &notes))
    }
}

/// Links to the newest rows, and to the columns that the reader's choice leaves out.
fn row_options(frame: &Frame, sheet: &TableView, listing: &Listing) -> Html {
    html! {
        @if listing.total > 1 && !listing.request.is_grouped() { (newest_first(frame, sheet, listing)) }
        (column_chooser::shown_count_note(frame, sheet, listing))
    }
}

/// States how many rows a comparison skipped because of their odd cells.
pub(crate) fn left_out_text(frame: &Frame, count: usize) -> Option<String> {
    (count > 0).then(|| {
        format!(
            "{} {}",
            number(frame, count),
            frame.text(if count == 1 { ONE_LEFT_OUT } else { LEFT_OUT })
        )
    })
}

pub(crate) fn left_out(frame: &Frame, count: usize) -> Html {
    html! { @if let Some(text) = left_out_text(frame, count) { p.warning role="note" { (text) } } }
}

/// The parameter with the [`paging_pin`] of the previous page. Other links do not keep it.
pub(crate) const PAGED_FROM: &str = "_paged_from";

/// Returns the version of a table. That of a file begins with the hash of its edition and a hyphen.
fn paging_pin(table: &OpenTable) -> String {
    match table.edition() {
        Some(shared) => format!("{}-{:.8}", shared.edition.file, table.version()),
        None => table.version(),
    }
}

/// Links to the pages around the `shown` rows. A page has `step` rows.
pub(crate) fn paging(
    frame: &Frame,
    sheet: &TableView,
    shown: Range<usize>,
    total: usize,
    step: usize,
) -> Html {
    let pin = paging_pin(&sheet.table);
    pages(frame, shown, total, step, |after| {
        let value = after.to_string();
        let added = if after > 0 {
            vec![(PAGED_FROM, pin.as_str()), ("_after", value.as_str())]
        } else {
            Vec::new()
        };
        format!("{}#rows", sheet.link_with(frame, added))
    })
}

/// Links to the previous and the next page of any list. `link` returns the URL for an offset.
pub(crate) fn pages(
    frame: &Frame,
    Range { start: after, end }: Range<usize>,
    total: usize,
    step: usize,
    link: impl Fn(usize) -> String,
) -> Html {
    html! {
        @if total > 1 || after > 0 {
            nav.pages aria-label=(frame.text(general::ROWS)) {
                @if after > 0 {
                    a.button.second rel="prev" href=(link(after.saturating_sub(step))) { (frame.text(msg::PREVIOUS)) }
                }
                @if end > after {
                    span { (number(frame, after + 1)) "–" (number(frame, end)) " " (frame.text(general::OF)) " " (number(frame, total)) }
                }
                @if end < total {
                    a.button.second rel="next" href=(link(end)) { (frame.text(msg::NEXT)) }
                }
            }
        }
    }
}

/// Links to the rows in descending order of time, if the table has such a column.
fn newest_first(frame: &Frame, sheet: &TableView, listing: &Listing) -> Html {
    // Periods that are text, such as names of months, do not sort by time.
    let is_time = |field: &&Field| {
        matches!(field.column().kind(), Kind::Date | Kind::Number) && field.role() == Role::Time
    };
    let time = sheet.fields().take(COLUMNS_SHOWN).find(is_time);
    html! {
        @if let Some(field) = time.filter(|field| listing.descends(field) != Some(true)) {
            @let link = sheet.link(frame, |name, _| !is_sort(name), [("_sort_desc", field.key())]);
            p { a href=(format!("{link}#rows")) { (frame.text(msg::NEWEST_FIRST)) " (" (sheet.title(field)) ")" } }
        }
    }
}

/// Returns a value, or as much of it as fits a cell.
pub(crate) fn truncate(value: &str) -> String {
    shorten(value, CELL_CHARS_MAX)
}

/// Returns the name of a type in an edition's outline.
pub(crate) const fn kind_name(kind: Kind) -> &'static str {
    match kind {
        Kind::Text => "text",
        Kind::Number => "number",
        Kind::Date => "date",
        Kind::Boolean => "boolean",
        Kind::Code => "code",
        Kind::Geometry => "geometry",
    }
}
