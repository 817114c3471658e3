//! The table page, which filters, sorts and groups rows by URL parameters, without JavaScript.
//!
//! Invariant: the downloads and the code examples give the result that the page shows, whole.

mod cells;
mod filters;
pub(crate) mod grouping;
pub(crate) mod listing;
pub(crate) mod sheet;

use dela_tables::{Field, Kind, Refusal, Role};
use maud::{Markup, html};

use self::listing::{Listing, ROWS};
use self::sheet::{Sheet, is_sort};
use super::dataset::files::rows;
use super::dataset::{QUERY_RESULT, above_table, examples, reading};
use crate::api::rows::ESCAPE_FORMULAS;
use crate::ui::components::layout::{Frame, sentence};
use crate::ui::components::visualisation::{self, Picture};
use crate::ui::i18n::language::{Language, Localised as _};
use crate::ui::i18n::reading::{LEFT_OUT, ONE_LEFT_OUT};
use crate::ui::i18n::{files as say, groups};

/// The most columns that are shown. Downloads have all of them.
pub(crate) const COLUMNS_SHOWN: usize = 60;

/// The most characters of a value that are shown. Downloads have all of them.
const CELL_CHARS_MAX: usize = 160;

/// The most rows below the header of an Excel sheet.
const SHEET_ROWS_MAX: usize = 1_048_575;

/// The results of the queries that a table page needs.
pub(crate) struct Contents {
    /// The values that each column's filter offers, for the columns that have few.
    pub(crate) choices: Vec<Option<Vec<String>>>,
    pub(crate) listing: Result<Listing, Refusal>,
    /// The chart and the map of rows that are not grouped.
    pub(crate) picture: Option<Picture>,
}

impl Contents {
    /// Runs the page's query, which reads the disk. The picture is left to the caller.
    pub(crate) fn new(sheet: &Sheet, language: Language) -> Result<Self, dela_tables::QueryError> {
        let listing = match Listing::new(sheet, language) {
            Ok(listing) => Ok(listing),
            Err(dela_tables::QueryError::Refused(refusal)) => Err(refusal),
            Err(other) => return Err(other),
        };
        Ok(Self { choices: filters::choices(&sheet.table)?, listing, picture: None })
    }
}

/// Returns the page of a table.
pub(crate) fn page(frame: &Frame, sheet: &Sheet, contents: &Contents) -> Markup {
    let (outline, file) = (sheet.table.outline(), &sheet.shared.name);
    let titles = &sheet.view.summary.title;
    let (title, spoken) =
        frame.language.choose_text(titles).unwrap_or((frame.words.untitled, None));
    let main = html! {
        div.wide.sheet {
            p.by { a href=(frame.path(&format!("/dataset/{}", sheet.view.summary.id))) { (frame.text(say::ABOUT_DATASET)) } }
            h1 lang=[spoken] { (title) }
            p.quiet {
                (file)
                @if let Some(table) = outline.title().filter(|table| *table != title) { " – " (table) }
            }
            (above_table(frame, &sheet.view, file, sheet.question.table))
            (reading::status(frame, outline.status()))
            (reading::warnings(frame, outline.warnings()))
            (reading::remarks(frame, outline))
            (filters::search(frame, sheet))
            (filters::form(frame, sheet, &contents.choices))
            (grouping::form(frame, sheet))
            div #result {
                (filters::active(frame, sheet))
                @match &contents.listing {
                    Ok(listing) => (result(frame, sheet, listing, contents.picture.as_ref())),
                    Err(refusal) => (refused(frame, sheet, refusal)),
                }
            }
        }
    };
    frame.around(&format!("{file} – {title}"), &html! {}, &main)
}

fn refused(frame: &Frame, sheet: &Sheet, refusal: &Refusal) -> Markup {
    let text = |said: &dela_tables::Sentence| match frame.language {
        Language::Swedish => said.swedish.clone(),
        Language::English => sentence(&said.english),
    };
    html! {
        div.errors role="alert" {
            p { (text(&refusal.message)) }
            @if let Some(hint) = &refusal.hint { p { (text(hint)) } }
        }
        (grouping::back_to_rows(frame, sheet))
    }
}

fn number(frame: &Frame, count: usize) -> String {
    frame.language.number(u64::try_from(count).unwrap_or(u64::MAX))
}

/// Returns the heading of a result: the number of its rows or groups.
fn count(frame: &Frame, sheet: &Sheet, listing: &Listing) -> String {
    let source = rows(frame, u64::try_from(listing.matching_rows).unwrap_or(u64::MAX));
    if listing.matching_rows == 0 {
        let is_search = !sheet.given("_search").is_empty();
        frame.text(if is_search { say::NO_ROWS_FOUND } else { say::NO_ROWS }).to_owned()
    } else if !listing.request.is_grouped() {
        source
    } else if listing.request.groups.is_empty() {
        format!("{} {source}", frame.text(groups::SUMMARY_OF))
    } else {
        let word = frame.text(if listing.total == 1 { groups::ONE_GROUP } else { groups::GROUPS });
        format!("{} {word} {} {source}", number(frame, listing.total), frame.text(groups::FROM))
    }
}

fn result(frame: &Frame, sheet: &Sheet, listing: &Listing, picture: Option<&Picture>) -> Markup {
    let action = format!("{}#picture", sheet.path());
    html! {
        h2.count aria-live="polite" { (count(frame, sheet, listing)) }
        (grouping::back_to_rows(frame, sheet))
        @if listing.total > 1 && !listing.request.is_grouped() { (newest_first(frame, sheet, listing)) }
        (reading::warnings(frame, &listing.warnings))
        (filters::exclude_totals(frame, sheet, &listing.warnings))
        @if listing.left_out > 0 {
            p.warning role="note" {
                (number(frame, listing.left_out)) " "
                (frame.text(if listing.left_out == 1 { ONE_LEFT_OUT } else { LEFT_OUT }))
            }
        }
        @if listing.total > 0 && listing.matching_rows > 0 {
            @if let Some(chart) = &listing.chart {
                (visualisation::of_groups(frame, chart, &sheet.chart, &action))
            }
            @if let Some(picture) = picture {
                @let kept = sheet.hidden_fields(frame, sheet.asked());
                (visualisation::of_rows(frame, &sheet.table, picture, &sheet.chart, &action, &kept))
            }
            (cells::table(frame, sheet, listing))
            (paging(frame, sheet, listing))
            (downloads(frame, sheet, listing))
        }
    }
}

fn paging(frame: &Frame, sheet: &Sheet, listing: &Listing) -> Markup {
    let (after, end) = (listing.after, listing.after + listing.rows.len());
    let link = |after: usize| {
        let value = after.to_string();
        let added = (after > 0).then_some(("_after", value.as_str()));
        format!("{}#rows", sheet.link(frame, |_, _| true, added))
    };
    html! {
        @if listing.total > 1 || after > 0 {
            nav.pages aria-label=(frame.text(say::ROWS)) {
                @if after > 0 {
                    a.button.second rel="prev" href=(link(after.saturating_sub(ROWS))) { (frame.text(say::PREVIOUS)) }
                }
                @if end > after {
                    span { (number(frame, after + 1)) "–" (number(frame, end)) " " (frame.text(say::OF)) " " (number(frame, listing.total)) }
                }
                @if end < listing.total {
                    a.button.second rel="next" href=(link(end)) { (frame.text(say::NEXT)) }
                }
            }
        }
    }
}

fn downloads(frame: &Frame, sheet: &Sheet, listing: &Listing) -> Markup {
    let fits_sheet = listing.total <= SHEET_ROWS_MAX;
    let csv = sheet.api("csv");
    html! {
        section.downloads {
            h2 { (frame.text(if listing.request.is_grouped() { groups::TAKE } else { say::TAKE })) }
            p.buttons {
                a.button.second href=(sheet.api_with("csv", &[(ESCAPE_FORMULAS, "true")])) { (frame.text(say::CSV)) }
                @if fits_sheet { a.button.second href=(sheet.api("xlsx")) { "Excel (xlsx)" } }
                a.button.second href=(sheet.api("csv-semicolon")) { (frame.text(say::FOR_EXCEL)) }
                a.button.second href=(sheet.api("parquet")) { "Parquet" }
                a.button.second href=(sheet.api("jsonl")) { "JSON Lines" }
                a.button.second href=(sheet.api("json")) { (frame.text(say::JSON_PAGES)) }
            }
            @if !fits_sheet { p.quiet.rests { (frame.text(say::TOO_LONG_FOR_EXCEL)) } }
            (examples(frame, &frame.absolute(&csv).unwrap_or_else(|| csv.clone()), QUERY_RESULT))
        }
    }
}

/// Links to the rows in descending order of time, if the table has such a column.
fn newest_first(frame: &Frame, sheet: &Sheet, listing: &Listing) -> Markup {
    // Periods that are text, such as names of months, do not sort by time.
    let is_time = |field: &&Field| {
        matches!(field.column().kind(), Kind::Date | Kind::Number) && field.role() == Role::Time
    };
    let time = sheet.table.fields().iter().take(COLUMNS_SHOWN).find(is_time);
    html! {
        @if let Some(field) = time.filter(|field| listing.descends(field) != Some(true)) {
            @let link = sheet.link(frame, |name, _| !is_sort(name), [("_sort_desc", field.key())]);
            p { a href=(format!("{link}#rows")) { (frame.text(say::NEWEST_FIRST)) " (" (title(field)) ")" } }
        }
    }
}

/// Returns a column's title, or else its key.
fn title(field: &Field) -> String {
    cut(field.column().title().unwrap_or(field.key()))
}

/// Returns a value, or as much of it as fits a cell.
pub(crate) fn cut(value: &str) -> String {
    match value.char_indices().nth(CELL_CHARS_MAX) {
        Some((end, _)) => format!("{}…", value.get(..end).unwrap_or_default()),
        None => value.to_owned(),
    }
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
