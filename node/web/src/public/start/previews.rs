//! Previews of the most recently shared tables, for the home page.
//!
//! Invariants:
//! - A preview is made from signed records and small local tables, so it never waits for a peer.
//! - A chart is shown only if its schema is confirmed or declared. A table with warnings, and an
//!   extract of a larger table, is only named, because a preview has no room for the caveats.

use crate::components::html_source::HtmlSource as _;
use crate::components::map::{self, MapData, MapState};
use crate::components::text::shorten;
use crate::i18n::language::Localised as _;
use crate::public::dataset::reading;
use crate::public::specification::{Tab, gaps, names};
use crate::public::table::fit::{is_name, is_technical};
use crate::public::table::listing::Listing;
use crate::public::table::picture::{Picture, Purpose};
use crate::public::table::sheet::TableView;
use core::cmp::Reverse;
use dela_core::query::DatasetName;
use dela_core::query::specifications::{DatasetKey, Specification};
use dela_core::tables::{DefaultChart, Tables};
use dela_http::request::table::TableRequest;
use dela_tables::{Query, Request};
use std::collections::BTreeSet;

use dela_catalogue::calendar::Day;
use dela_core::files::availability::is_served;
use dela_core::files::cache::DatasetRef;
use dela_core::files::tables::edition_schema;
use dela_core::query::{Index, IndexError, SearchRequest};
use dela_files::EditionSchema;
use dela_http::url;
use dela_protocol::api::{DatasetSummary, Sort};
use dela_protocol::edition::{ColumnOutline, Edition, TableOutline};
use dela_protocol::id::EntityId;
use dela_search::{Filters, Term};
use dela_tables::pxweb::Extent;
use dela_tables::schema::{Status, TableSchema};
use maud::{Html, html};

use crate::components::layout::Frame;
use crate::components::visualisation;
use crate::i18n::{general, start as msg};
use crate::public::agency::in_words;
use crate::public::dataset::decimals::Decimals;
use crate::public::dataset::files::{column_title, rows};
use crate::public::table::truncate;

/// The number of previews: two rows of two on a desktop.
const PREVIEWS_MAX: usize = 4;

/// The number of datasets that they are chosen among. Each costs a few reads of the store.
const CANDIDATES_MAX: usize = 16;

/// The largest chart, in points and in bytes of HTML, so that four leave the page below 100 kB.
const CHART_POINTS_MAX: usize = 200;
const CHART_BYTES_MAX: usize = 18 * 1024;

/// The most rows of a table that is read for a preview.
const TABLE_ROWS_MAX: u64 = 10_000;

/// The most rows, columns and characters of a cell. They fit a phone without scrolling.
const ROWS_MAX: usize = 5;
const COLUMNS_MAX: usize = 3;
const CELL_CHARS_MAX: usize = 40;

/// How much of a description a card shows: about two lines.
const DESCRIPTION_CHARS_MAX: usize = 140;

/// The longest number, date or code in a preview. Unlike text, it is never wrapped.
const UNWRAPPED_CHARS_MAX: usize = 12;

/// The tables that the home page shows.
pub(super) struct Previews {
    /// The number of datasets that have a table.
    pub(super) total: u64,
    /// The cards of the site's own agency, each with its dataset.
    pub(super) own: Vec<(EntityId, Html)>,
    /// The cards of other agencies, and of combined tables.
    pub(super) cards: Vec<Html>,
}

impl Previews {
    /// Renders the newest tables. The site's own agency gets half of the cards, or all that other
    /// agencies cannot fill.
    pub(super) fn find(
        frame: &Frame,
        index: &Index,
        tables: &Tables,
        today: Day,
        has_own: bool,
    ) -> Result<Self, IndexError> {
        let search = |filters: Filters| {
            let sort = Sort::Modified;
            let limit = CANDIDATES_MAX;
            let filters = filters.with_table(true);
            index.search(&SearchRequest { filters, sort, limit, ..SearchRequest::default() })
        };
        let mut others = search(Filters::default())?;
        let own_agency = Filters::default().with(Term::Agency, [index.own().to_string()]);
        let own = if has_own { search(own_agency)?.datasets } else { Vec::new() };
        // The site's own datasets have their own section, but those that it lists for others stay
        // here.
        others.datasets.retain(|dataset| {
            dataset.agency != index.own() || frame.is_listed(&dataset.agency, &dataset.id)
        });

        let maker = CardMaker { frame, index, tables, today };
        let reserved_for_own = own.len().min(PREVIEWS_MAX / 2);
        let cards = maker.cards(
            &others.datasets,
            PREVIEWS_MAX - reserved_for_own,
            JoinedDatasets::ShareCard,
        )?;
        let own = maker.cards(&own, PREVIEWS_MAX - cards.len(), JoinedDatasets::KeepOwnCards)?;
        let cards = cards.into_iter().map(|(_, card)| card).collect();
        Ok(Self { total: others.total, own, cards })
    }
}

/// How the datasets that have joined a combined table are shown.
#[derive(Clone, Copy, PartialEq, Eq)]
enum JoinedDatasets {
    ShareCard,
    KeepOwnCards,
}

struct CardMaker<'a> {
    frame: &'a Frame,
    index: &'a Index,
    tables: &'a Tables,
    today: Day,
}

impl CardMaker<'_> {
    /// Returns the newest table of each dataset, the newest first.
    fn newest_tables<'d>(
        &self,
        datasets: &'d [DatasetSummary],
    ) -> Result<Vec<Candidate<'d>>, IndexError> {
        let index = self.index;
        let mut candidates = Vec::new();
        for dataset in datasets.iter().filter(|dataset| is_served(index, &dataset.agency)) {
            let files = index.public_files(&dataset.agency, &dataset.id)?;
            let key = DatasetKey { agency: dataset.agency, dataset: dataset.id };
            let groups = index.groups_among(key, &files)?;
            let tables = files.iter().filter(|file| file.has_table()).filter_map(|file| {
                let name = file.name.clone();
                let edition = file.newest()?.clone();
                Some(Candidate { dataset, is_part: groups.is_one_of_several(&name), name, edition })
            });
            candidates.extend(tables.max_by_key(|candidate| candidate.edition.issued_at));
        }
        candidates.sort_by_key(|candidate| Reverse(candidate.edition.issued_at));
        Ok(candidates)
    }

    /// Renders up to `count` of the newest tables, from as many agencies as possible. Those with a
    /// chart or a map come first.
    fn cards(
        &self,
        datasets: &[DatasetSummary],
        count: usize,
        joined_datasets: JoinedDatasets,
    ) -> Result<Vec<(EntityId, Html)>, IndexError> {
        let Self { frame, index, tables, today } = *self;
        let mut candidates = self.newest_tables(datasets)?;

        let mut cards = Vec::new();
        let mut agencies_shown = Vec::new();
        let mut without_figure = Vec::new();
        let mut specifications_shown = BTreeSet::new();
        while cards.len() < count && !candidates.is_empty() {
            let from_new_agency = candidates
                .iter()
                .position(|candidate| !agencies_shown.contains(&candidate.dataset.agency));
            let candidate = candidates.remove(from_new_agency.unwrap_or_default());
            let agency = candidate.dataset.agency;
            let id = candidate.dataset.id;

            if joined_datasets == JoinedDatasets::ShareCard
                && let Some(joined) = index.specifications_of(&agency, &id)?.first()
            {
                if !specifications_shown.insert(joined.id) {
                    continue;
                }
                if let Some(card) = combined_card(frame, tables, joined) {
                    cards.push((id, card));
                    continue;
                }
            }

            let (figure, rows) = candidate.preview(frame, index, tables)?;
            if figure.is_some() || rows.is_some() {
                agencies_shown.push(agency);
            }
            match figure {
                Some(figure) => {
                    let figure = html! { (figure) (folded_notes(frame, &BTreeSet::new())) };
                    cards.push((id, candidate.card(frame, Some(&figure), today)));
                }
                None => without_figure.push((candidate, rows)),
            }
        }

        without_figure.sort_by_key(|(_, rows)| rows.is_none());
        for (candidate, rows) in without_figure.iter().take(count - cards.len()) {
            cards.push((candidate.dataset.id, candidate.card(frame, rows.as_ref(), today)));
        }
        Ok(cards)
    }
}

/// Folds a card's warnings, and says how many there are. The style sheet shows the figure's own
/// notes while this is open.
fn folded_notes(frame: &Frame, warnings: &BTreeSet<String>) -> Html {
    html! {
        details.card-notes {
            summary {
                (frame.text(msg::ABOUT_FIGURE))
                @if !warnings.is_empty() {
                    " " span.bad { "⚠ " (frame.counted(warnings.len() as u64, [msg::WARNING, msg::WARNINGS])) }
                }
            }
            @for warning in warnings { p.quiet.rests { (warning) } }
        }
    }
}

fn is_small_enough(figure: &Html) -> bool {
    (1..=CHART_BYTES_MAX).contains(&figure.source().len())
}

/// Returns the card of a combined table, if it is ready, whole and small, and has a figure.
fn combined_card(frame: &Frame, tables: &Tables, specification: &Specification) -> Option<Html> {
    let (_, source_if_ready) = tables.combined_local(&specification.id.to_string()).ok()?;
    let source = source_if_ready?;
    if source.is_partial() || source.table.rows() as u64 > TABLE_ROWS_MAX {
        return None;
    }
    let publishers =
        names(frame, &source.sources.iter().map(|file| &*file.participant.publisher).collect());

    let sheet = TableView::of_combined(
        source,
        Tab::Rows.path(specification),
        TableRequest::default(),
        frame.language,
    )
    .ok()?;
    let listing = Listing::new(&sheet).ok()?;
    let picture =
        Picture::new(&sheet, &listing, MapState::default(), DefaultChart::Unknown, Purpose::Quote)
            .ok()?;

    let page = frame.path(sheet.path());
    let title = truncate(&specification.title);
    let warnings = [listing.all_warnings(), picture.warnings.clone()].concat();
    let notes: BTreeSet<_> = warnings
        .iter()
        .map(|warning| reading::message(frame, &warning.message))
        .chain(gaps(frame, sheet.combined()?))
        .collect();

    let card = html! {
        h3 { a href=(page) { (title) } }
        p.by { (publishers) }
        (picture.figures.first()?.show(frame, None))
        (folded_notes(frame, &notes))
        p.onward { a href=(page) { (frame.text(msg::WHOLE_TABLE)) span.hidden { ": " (title) } " (" (rows(frame, listing.total as u64)) ")" } }
    };
    Some(card).filter(is_small_enough)
}

/// The newest edition of a dataset's most recently shared file with a table.
struct Candidate<'a> {
    dataset: &'a DatasetSummary,
    name: String,
    edition: Edition,
    /// Whether the file is one of several that form a table.
    is_part: bool,
}

impl Candidate<'_> {
    /// Returns the table's figure and its first rows, if they can be shown without caveats.
    fn preview(
        &self,
        frame: &Frame,
        index: &Index,
        tables: &Tables,
    ) -> Result<(Option<Html>, Option<Html>), IndexError> {
        let Self { dataset, name, edition, is_part } = self;
        let Some(outline) = edition.tables.first() else { return Ok((None, None)) };
        let named = DatasetRef { agency: dataset.agency, dataset: dataset.id };
        let signed = edition_schema(index, named, name, &edition.file)?;
        let schema = signed.as_ref().and_then(|signed| signed.tables.first());

        let is_extract = outline
            .columns
            .iter()
            .any(|column| Extent::read(&column.description).is_some_and(|extent| extent.is_part()));
        let warnings = schema.map_or(&[][..], |schema| &schema.warnings);
        if is_extract || !warnings.iter().all(reading::is_about_masking) {
            return Ok((None, None));
        }
        // Under the dataset's title, a figure of one month or of the unmasked rows would pass for
        // the whole.
        if *is_part || !warnings.is_empty() {
            return Ok((None, first_rows(frame, outline, schema)));
        }

        let chart = signed.as_ref().and_then(|signed| signed_chart(frame, signed));
        let figure = chart.or_else(|| self.local_map(frame, tables));
        Ok((figure, first_rows(frame, outline, schema)))
    }

    /// Draws the map of the first table, if that is on this node and small.
    fn local_map(&self, frame: &Frame, tables: &Tables) -> Option<Html> {
        let dataset = DatasetName::Id(self.dataset.id);
        let edition = tables.edition(&dataset, Some(&self.name), None).ok()?;
        let Ok(Some(table)) = tables.open_local(&edition, 0) else { return None };
        if table.rows() as u64 > TABLE_ROWS_MAX || !table.is_small() {
            return None;
        }

        let all_rows = Request::from(Query::default());
        let Ok(Some(data)) = MapData::read(&table, &all_rows, &MapState::default()) else {
            return None;
        };
        if !data.has_view() || data.needs_streets() {
            return None;
        }
        Some(map::figure(frame, &data, None)).filter(is_small_enough)
    }

    fn card(&self, frame: &Frame, preview: Option<&Html>, today: Day) -> Html {
        let Self { dataset, name, edition, is_part } = self;
        let (title, lang) = frame.title(&dataset.title);
        let description =
            frame.language.choose_text(&dataset.description).filter(|(text, _)| *text != title);
        let page = format!("/dataset/{}", dataset.id);
        let day = Day::of(edition.issued_at);
        let file_parameter = (!is_part).then_some(("_file", name.as_str()));
        let table_url = url::with_query(&format!("{page}/table"), file_parameter);

        html! {
            h3 { a href=(frame.path(&page)) lang=[lang] { (truncate(title)) } }
            p.by {
                @if let Some(publisher) = dataset.publisher.first() {
                    (truncate(publisher)) ", " (frame.via(&dataset.agency, &dataset.id)) " "
                }
                (truncate(&dataset.agency_name)) " · "
                time datetime=(day) { (in_words(frame.language, day, today)) }
            }
            @if let Some((text, lang)) = description { p.about lang=[lang] { (shorten(text, DESCRIPTION_CHARS_MAX)) } }
            @if let Some(preview) = preview { (preview) }
            p.onward {
                a href=(url::in_language(&table_url, frame.language.tag())) {
                    (frame.text(msg::WHOLE_TABLE)) span.hidden { ": " (truncate(title)) }
                    @if !is_part && let Some(outline) = edition.tables.first() { " (" (rows(frame, outline.rows)) ")" }
                }
            }
        }
    }
}

/// Draws the signed chart, if the publisher or the file vouches for the schema and it is small.
fn signed_chart(frame: &Frame, signed: &EditionSchema) -> Option<Html> {
    let is_vouched = matches!(signed.tables.first()?.status, Status::Confirmed | Status::Declared);
    let chart = signed.chart.as_ref().filter(|chart| {
        is_vouched && chart.labels.len().saturating_mul(chart.series.len()) <= CHART_POINTS_MAX
    })?;
    Some(visualisation::figure(frame, chart)).filter(is_small_enough)
}

fn is_unwrapped(column: &ColumnOutline) -> bool {
    matches!(column.kind.as_str(), "number" | "date" | "code")
}

/// Chooses columns whose first values fit whole. A name, a date and a number are preferred, and
/// identifiers, coordinates and dates of editing come last.
fn preview_columns(outline: &TableOutline) -> Vec<(usize, &ColumnOutline)> {
    let fits = |(place, column): &(usize, &ColumnOutline)| {
        let values = outline.first_rows.iter().take(ROWS_MAX).filter_map(|row| row.get(*place));
        let longest = values.map(|value| value.chars().count()).max().unwrap_or_default();
        let limit = if is_unwrapped(column) { UNWRAPPED_CHARS_MAX } else { CELL_CHARS_MAX };
        column.kind != "geometry" && (1..=limit).contains(&longest)
    };
    let mut columns: Vec<_> = outline.columns.iter().enumerate().filter(fits).collect();
    // False sorts first, so names lead and technical columns come last.
    columns.sort_by_key(|(_, column)| (is_technical(&column.name), !is_name(&column.name)));

    // The best column of each of these kinds is preferred to all others.
    let preferred = ["text", "date", "number"].map(|kind| {
        columns
            .iter()
            .find(|(_, column)| column.kind == kind && !is_technical(&column.name))
            .map(|(place, _)| *place)
    });
    columns.sort_by_key(|(place, _)| !preferred.contains(&Some(*place)));
    columns.truncate(COLUMNS_MAX);
    // The chosen columns return to the order of the table.
    columns.sort_by_key(|(place, _)| *place);
    columns
}

/// Shows a few of the first rows and columns, with a caption that marks them as an excerpt.
fn first_rows(frame: &Frame, outline: &TableOutline, schema: Option<&TableSchema>) -> Option<Html> {
    let columns = preview_columns(outline);
    if columns.is_empty() {
        return None;
    }

    let decimals = Decimals::of_outline(frame.language, outline, schema, None);
    Some(html! {
        table {
            caption {
                (frame.text(msg::FIRST_ROWS))
                @if columns.len() < outline.columns.len() {
                    ", " (columns.len()) " " (frame.text(general::OF)) " " (outline.columns.len()) " "
                    (frame.text(msg::COLUMNS))
                }
            }
            thead { tr { @for (_, column) in &columns {
                th.number[column.kind == "number"] scope="col" {
                    (column_title(schema, column))
                    @if !column.unit.is_empty() { " (" (truncate(&column.unit)) ")" }
                }
            } } }
            tbody { @for row in outline.first_rows.iter().take(ROWS_MAX) { tr {
                @for (place, column) in &columns {
                    td.number[column.kind == "number"].unwrapped[is_unwrapped(column)] {
                        @let value = row.get(*place).map_or("", String::as_str);
                        @let is_odd = false;
                        (decimals.show(&column.name, value, is_odd))
                    }
                }
            } } }
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the outline of a table with one row, from the kind and the value of each cell.
    fn outline_with_row(cells: &[(&str, &str)]) -> TableOutline {
        let column = |(kind, _): &(&str, &str)| ColumnOutline {
            kind: (*kind).to_owned(),
            ..ColumnOutline::default()
        };
        TableOutline {
            title: String::new(),
            rows: 1,
            columns: cells.iter().map(column).collect(),
            first_rows: vec![cells.iter().map(|(_, value)| (*value).to_owned()).collect()],
        }
    }

    #[test]
    fn a_preview_shows_the_first_name_number_and_date_that_fit() {
        let too_long = "å".repeat(CELL_CHARS_MAX + 1);
        let outline = outline_with_row(&[
            ("code", "0114"),
            ("text", &too_long),
            ("text", ""),
            ("geometry", "POINT(1 2)"),
            ("number", "59.123456789012"),
            ("text", "Klippan"),
            ("text", "Tjänligt"),
            ("number", "137"),
            ("date", "2026-06-01"),
        ]);

        let chosen = preview_columns(&outline);

        let shown: Vec<_> =
            chosen.iter().map(|(index, _)| &outline.first_rows[0][*index]).collect();
        assert_eq!(shown, ["Klippan", "137", "2026-06-01"]);
    }
}
