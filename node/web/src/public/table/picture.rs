//! Chooses the figures of a result. Its page, its embed and its image all get them from here.
//!
//! Invariants:
//! - A figure is drawn from all matching rows of the table, or not at all.
//! - Its warnings are those of the answer to its request.

use dela_core::tables::{DefaultChart, OpenTable, TableError};
use dela_tables::schema::{ChartChoice, ChartSpec, Summing};
use dela_tables::specification::columns::PUBLISHER;
use dela_tables::{
    Aggregate, BETWEEN, Chart, Comparison, Field, Filter, Function, GroupBy, How, Kind, Period,
    Query, QueryError, Request, Role, RowSet, Warning, WarningCode, Wish,
};

use super::listing::Listing;
use super::picker::{self, Picker};
use super::sheet::TableView;
use super::{keep_refusal, opened};
use crate::components::drill::Drill;
use crate::components::map::{MapData, MapState, are_municipalities};
use crate::components::ranking::Ranking;
use crate::components::visualisation::caption::{Caption, Coverage, selection};
use crate::components::visualisation::cross::CrossTable;
use crate::components::visualisation::{Figure, View};
use crate::public::dataset::reading;

/// The most rows of a combined table that are summed for a page that has not asked for a chart.
const UNASKED_ROWS_MAX: usize = 500_000;

/// The most values on the card of a place.
const CARD_VALUES_MAX: usize = 20;

/// The use of a result's figures.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// A page, which shows the rows and offers charts.
    Page,
    /// An embed or a picture, which needs a figure even if nobody has chosen one.
    Quote,
}

/// The figures of a result, and the choices that a reader has.
#[derive(Default)]
pub(crate) struct Picture {
    /// The figures to show. The first is the one that is quoted.
    pub(crate) figures: Vec<Figure>,
    /// The views that the result has.
    pub(crate) views: Vec<View>,
    /// The warnings of its first figure. On a page, those that the rows already have are left out.
    pub(crate) warnings: Vec<Warning>,
    /// The charts that a reader can pick.
    pub(super) offers: Vec<Chart>,
    pub(crate) state: MapState,
    pub(crate) picker: Option<Picker>,
    pub(super) chart: Option<Chart>,
    /// The columns from which another chart can be made.
    pub(super) columns: Vec<(String, Role)>,
    pub(super) has_places: bool,
    /// The days that its chart covers.
    coverage: Coverage,
}

impl Picture {
    /// Returns a picture without figures.
    pub(crate) fn empty(state: MapState) -> Self {
        Self { state, ..Self::default() }
    }

    /// Computes the figures of a listed result. It reads the disk.
    pub(crate) fn new(
        sheet: &TableView,
        listing: &Listing,
        state: MapState,
        default_chart: DefaultChart,
        purpose: Purpose,
    ) -> Result<Self, TableError> {
        let mut picture = Self::empty(state);
        if listing.total == 0 || listing.matching_rows == 0 {
            return Ok(picture);
        }

        if listing.request.is_grouped() {
            picture.add_groups(sheet, listing);
            picture.add_cross_table(sheet, listing, purpose)?;
            picture.warnings = listing.all_warnings();
            let keys = listing.request.groups.iter().rev().map(|group| &*group.column);
            picture.picker = Picker::new(sheet, keys, None)?;
        } else {
            let Query { filters, search, .. } = listing.request.query.clone();
            let request =
                Request::from(Query { filters, search, limit: usize::MAX, ..Query::default() });
            picture.add_places(sheet, &request)?;
            if sheet.combined().is_some() {
                picture.add_publishers(sheet, request, listing.matching_rows)?;
            } else {
                let query = sheet.charted(&request.query);
                let rows = sheet.table.matching_rows(&query)?;
                picture.choose_chart(sheet, listing, &rows, default_chart, purpose)?;
                picture.add_chart(sheet, listing, &query, &rows)?;
            }
        }

        picture.views.push(View::Table);
        picture
            .figures
            .retain(|figure| sheet.chart.view().is_none_or(|view| view == figure.view()));
        match purpose {
            // The page already shows the listing's warnings, so the figure does not repeat them.
            Purpose::Page => picture.warnings.retain(|warning| {
                let is_noted =
                    reading::is_about_masking(warning) && listing.notes.contains(warning);
                !listing.warns_like(warning) && !is_noted
            }),
            Purpose::Quote if picture.is_map_of_rows() => {
                picture.warn_about_places(sheet, listing)?;
            }
            Purpose::Quote => {}
        }
        Ok(picture)
    }

    pub(crate) fn is_cross_table(&self) -> bool {
        matches!(self.figures.first(), Some(Figure::Cross(_)))
    }

    /// Offers the cross-table of two groupings. A page opens with it, and an embed with the chart.
    fn add_cross_table(
        &mut self,
        sheet: &TableView,
        listing: &Listing,
        purpose: Purpose,
    ) -> Result<(), TableError> {
        let Some(table) = CrossTable::new(sheet, listing)? else { return Ok(()) };
        self.views.insert(0, View::Cross);
        let is_default = purpose == Purpose::Page && listing.after == 0;
        let is_shown = match sheet.chart.view() {
            Some(chosen) => chosen == View::Cross,
            None => is_default,
        };
        if is_shown {
            self.figures = vec![Figure::Cross(table.into())];
        }
        Ok(())
    }

    fn is_map_of_rows(&self) -> bool {
        self.has_places && matches!(self.figures.first(), Some(Figure::Map(_)))
    }

    /// Takes the warnings of the listed rows' coordinates.
    fn warn_about_places(
        &mut self,
        sheet: &TableView,
        listing: &Listing,
    ) -> Result<(), TableError> {
        let Query { filters, search, .. } = listing.request.query.clone();
        let columns = sheet.table.locator()?.map_or_default(|locator| locator.column_keys());
        let request = Request::from(Query { filters, search, columns, ..Query::default() });
        self.warnings = Listing::of(sheet, request)?.all_warnings();
        Ok(())
    }

    /// Runs the request of a chart. The answer gives its warnings, and shows which periods are zero.
    fn check_chart(
        &mut self,
        sheet: &TableView,
        listing: &Listing,
        chart: &mut Chart,
    ) -> Result<(), TableError> {
        let request = sheet.table.request_of(chart, &sheet.charted(&listing.request.query));
        let Ok(answer) = keep_refusal(sheet.table.answer(&request, &sheet.conditions))? else {
            // The request has more groups or filters than a reader may ask for.
            self.warnings = [listing.all_warnings(), chart.warnings.clone()].concat();
            return Ok(());
        };

        self.coverage = Coverage::of(&answer.basis);
        self.warnings = answer.warnings();
        // Only the plan knows whether a total has a mark, and whether the publisher chose the sum.
        self.warnings.retain(|warning| {
            let depends_on_plan = warning.is(WarningCode::SumNotAllowed)
                || (warning.is(WarningCode::IncludesTotals) && chart.rows_without_label > 0);
            !depends_on_plan || chart.warnings.iter().any(|planned| planned.code == warning.code)
        });

        if let Some(aggregate) = request.aggregates.first() {
            sheet.table.show_every_period(chart, (&request, aggregate), &answer.basis)?;
        } else {
            // Each mark is a cell, so no total is added. A reshaped table has its own sums.
            self.warnings.retain(|warning| !warning.is(WarningCode::TotalRow));
            self.warnings.extend(chart.warnings.iter().cloned());
        }
        Ok(())
    }

    fn add_figure(&mut self, figure: Option<Figure>) {
        self.views.extend(figure.as_ref().map(Figure::view));
        self.figures.extend(figure);
    }

    fn add_groups(&mut self, sheet: &TableView, listing: &Listing) {
        self.add_figure(
            listing.chart.as_ref().and_then(|it| it.caption(sheet.language)).map(Figure::from),
        );
    }

    fn add_places(&mut self, sheet: &TableView, request: &Request) -> Result<(), TableError> {
        if sheet.quote_path().is_some()
            && let Some(mut data) = MapData::read(&sheet.table, request, &self.state)?
        {
            data.selection = selection(sheet.language, &[], Some(&sheet.labelled_query(request)));
            if let Some(row) = data.card_row() {
                data.card = place_card(sheet, row)?;
            }
            self.has_places = true;
            self.add_figure(Some(Figure::Map(data.into())));
        }
        Ok(())
    }

    /// Adds each publisher's monthly sums, if the specification allows them.
    fn add_publishers(
        &mut self,
        sheet: &TableView,
        mut request: Request,
        rows: usize,
    ) -> Result<(), TableError> {
        self.picker = Picker::new(sheet, [PUBLISHER].into_iter(), None)?;

        let is_summed = |key: &str| {
            sheet
                .table
                .field(key)
                .is_some_and(|field| field.column().meaning().summing == Summing::Always)
        };
        let events =
            sheet.combined().and_then(|combined| combined.specification.definition.event_columns());
        let Some((date, amount)) = events else { return Ok(()) };
        if !is_summed(amount) {
            return Ok(());
        }
        // For a large result, the chart is only offered until the reader asks for it.
        let is_only_offered = match sheet.chart.view() {
            Some(chosen) => chosen != View::Chart,
            None => rows > UNASKED_ROWS_MAX,
        };
        if is_only_offered {
            self.views.push(View::Chart);
            return Ok(());
        }

        request.groups =
            vec![GroupBy::new(date, Some(Period::Month)), GroupBy::new(PUBLISHER, None)];
        request.aggregates = vec![Aggregate::new(amount, Function::Sum)];
        if let Ok(sums) = keep_refusal(Listing::of(sheet, request))? {
            self.add_groups(sheet, &sums);
            if sums.chart.is_some() {
                self.warnings = sums.all_warnings();
            }
        }
        Ok(())
    }

    /// Finds the chart of a file's rows, and the others that a reader can pick.
    fn choose_chart(
        &mut self,
        sheet: &TableView,
        listing: &Listing,
        rows: &RowSet,
        default_chart: DefaultChart,
        purpose: Purpose,
    ) -> Result<(), QueryError> {
        let table = &sheet.table;
        let wish = sheet.chart.wish();
        let publishers_choice = &table.schema().chart;
        let is_wanted = match sheet.chart.view() {
            Some(View::Chart) => true,
            Some(View::Table | View::Cross) => false,
            Some(View::Map) => !self.has_places,
            None => purpose == Purpose::Quote && !self.has_places,
        };
        let is_affordable = is_wanted || table.is_small();

        self.chart = match default_chart {
            DefaultChart::Unknown => table.chart(rows, &wish)?,
            DefaultChart::Known(chart) => chart.map(|boxed| *boxed),
        };
        // A count of rows is no answer to a request for the sum or the average of a column.
        if wish.measure.is_some() && wish.how.is_some_and(|how| how != How::Count) {
            self.chart.take_if(|chart| chart.measure.is_none());
        }

        let reader_has_chosen = wish != Wish::default();
        if reader_has_chosen && sheet.table_request.citation().is_some() {
            self.restore_default_title(table, rows)?;
        }
        let allows_chart = reader_has_chosen || *publishers_choice != ChartChoice::None;
        if is_affordable && allows_chart {
            self.follow_sort(sheet, &listing.request, rows)?;
        }
        if reader_has_chosen || matches!(publishers_choice, ChartChoice::Chosen(_)) {
            return Ok(());
        }

        let is_automatic = *publishers_choice == ChartChoice::Automatic;
        let needs_offer = self.chart.is_none() && is_wanted && is_automatic;
        let shows_offers = purpose == Purpose::Page && is_affordable && listing.after == 0;
        if needs_offer || shows_offers {
            self.offers = table.chart_offers(rows)?;
        }
        if needs_offer {
            self.take_first_offer(table, rows)?;
        }

        self.offers
            .retain(|offer| self.chart.as_ref().is_none_or(|shown| shown.series != offer.series));
        if self.chart.is_none() && !is_affordable && is_automatic {
            let has_measure = sheet.fields().any(|field| field.role() == Role::Measure);
            if has_measure {
                self.views.push(View::Chart);
            }
        }
        Ok(())
    }

    /// A citation spells out the default chart, which has its title while it is still the default.
    fn restore_default_title(
        &mut self,
        table: &OpenTable,
        rows: &RowSet,
    ) -> Result<(), QueryError> {
        if table.schema().chart_title.is_some()
            && let Some(chart) = &mut self.chart
            && let Some(default) = table.chart(rows, &Wish::default())?
            && default.series == chart.series
        {
            chart.title = default.title;
        }
        Ok(())
    }

    /// Shows the first offered chart, or any chart if there are no offers.
    fn take_first_offer(&mut self, table: &OpenTable, rows: &RowSet) -> Result<(), QueryError> {
        self.chart = if self.offers.is_empty() {
            table.any_chart(rows)?
        } else {
            Some(self.offers.remove(0))
        };
        if let Some(chart) = &mut self.chart {
            chart.is_automatic = true;
        }
        Ok(())
    }

    /// Makes the chart a ranking by the measure that the rows are sorted by, if they are.
    fn follow_sort(
        &mut self,
        sheet: &TableView,
        request: &Request,
        rows: &RowSet,
    ) -> Result<(), QueryError> {
        let Some((name, descends)) = &request.query.sort else { return Ok(()) };
        let wish = sheet.chart.wish();
        let Some(sorted_field) = sheet.table.field(name) else { return Ok(()) };
        let key = sorted_field.key();
        let wants_other_measure = wish.measure.is_some_and(|wished| wished != key);
        if sorted_field.role() != Role::Measure || wants_other_measure {
            return Ok(());
        }

        let current_chart = self.chart.as_ref();
        let is_already_drawn = current_chart.is_some_and(|chart| {
            chart.measure.as_deref() == Some(key) && (chart.step.is_some() || *descends)
        });
        if is_already_drawn {
            return Ok(());
        }

        let bar_axis =
            current_chart.filter(|chart| chart.step.is_none()).map(|chart| chart.along.as_str());
        let ranking = Wish { measure: Some(key), along: wish.along.or(bar_axis), ..wish };
        if let Some(chart) = sheet.table.sorted_chart(rows, &ranking, *descends)? {
            self.chart = Some(chart);
        }
        Ok(())
    }

    /// Returns the figure of the chart that was chosen.
    fn figure(
        &self,
        sheet: &TableView,
        query: &Query,
        rows: &RowSet,
        has_home_line: bool,
    ) -> Result<Option<Figure>, TableError> {
        if let Some(ranking) = self.bars_with_home(sheet, query, rows)? {
            return Ok(Some(Figure::Bars(ranking)));
        }
        let Some(chart) = &self.chart else { return Ok(None) };
        let Some(caption) = Caption::new(sheet.language, chart, Some(query)) else {
            return Ok(None);
        };
        let caption = caption.covering(&self.coverage).leading_to(drills(sheet, chart)?);
        Ok(Some(caption.with_home_line(has_home_line).into()))
    }

    /// Returns any number of bars with their texts and filters.
    fn ranking(
        &self,
        sheet: &TableView,
        bars: Chart,
        query: &Query,
    ) -> Result<Ranking, TableError> {
        let drills = drills(sheet, &bars)?;
        let caption = Caption::of_own(sheet.language, bars, Some(query));
        Ok(caption.covering(&self.coverage).leading_to(drills).ranking())
    }

    /// Returns all bars, if the chart has only the largest municipalities and the site's own is among all.
    fn bars_with_home(
        &self,
        sheet: &TableView,
        query: &Query,
        rows: &RowSet,
    ) -> Result<Option<Ranking>, TableError> {
        let has_only_largest_bars = |chart: &&Chart| {
            chart.step.is_none() && !chart.is_ascending && chart.labels.len() < chart.found
        };
        let (Some(home), Some(chart)) =
            (sheet.home, self.chart.as_ref().filter(has_only_largest_bars))
        else {
            return Ok(None);
        };
        if municipal_column(sheet)? != Some(&chart.along) {
            return Ok(None);
        }
        let Some(mut all_bars) = sheet.table.ranking(rows, &chart.spec())? else { return Ok(None) };
        all_bars.title.clone_from(&chart.title);
        all_bars.is_automatic = chart.is_automatic;

        let labels: Vec<&str> = all_bars.labels.iter().map(String::as_str).collect();
        let home_label = home.among(&all_bars.along, &labels);
        let Some(place) = labels.iter().position(|label| Some(*label) == home_label) else {
            return Ok(None);
        };
        let mut ranking = self.ranking(sheet, all_bars, query)?;
        if let Some(bar) = ranking.bars.get_mut(place) {
            bar.is_home = true;
        }
        Ok(Some(ranking))
    }

    /// Adds the chart that was chosen, and the map of its values by municipality.
    fn add_chart(
        &mut self,
        sheet: &TableView,
        listing: &Listing,
        query: &Query,
        rows: &RowSet,
    ) -> Result<(), TableError> {
        let table = &sheet.table;
        let wish = sheet.chart.wish();
        let mut has_home_line = false;
        if sheet.chart.view() != Some(View::Table)
            && let Some(mut chart) = self.chart.take()
        {
            if let Some(with_home) = with_home_line(sheet, &chart, query)? {
                chart = with_home;
                has_home_line = true;
            }
            self.check_chart(sheet, listing, &mut chart)?;
            self.chart = Some(chart);
        }

        if table.outline().is_whole() && (rows.count() > 1 || self.chart.is_some()) {
            self.columns = table.chart_columns();
        }
        self.add_figure(self.figure(sheet, query, rows, has_home_line)?);
        if wish != Wish::default() || matches!(table.schema().chart, ChartChoice::Chosen(_)) {
            // A chart that somebody has chosen goes before the map.
            self.figures.reverse();
            self.views.reverse();
        }

        let Some(chart) = &self.chart else {
            self.picker = Picker::new(sheet, wish.along.into_iter(), None)?;
            let has_offers =
                !self.offers.is_empty() && table.schema().chart == ChartChoice::Automatic;
            if has_offers && !self.has_places && municipal_column(sheet)?.is_some() {
                self.views.push(View::Map);
            }
            return Ok(());
        };

        let municipal = municipal_column(sheet)?;
        let charted_column = if chart.step.is_some() {
            chart.by.as_deref().or(wish.by)
        } else {
            Some(&*chart.along)
        };
        let category_columns =
            sheet.fields().filter(|field| field.role() == Role::Category).map(Field::key);
        self.picker = Picker::new(
            sheet,
            charted_column.into_iter().chain(municipal).chain(category_columns),
            Some(chart),
        )?;

        if self.has_places {
            return Ok(());
        }
        let Some(key) = municipal else { return Ok(()) };
        self.views.push(View::Map);
        if sheet.chart.view() == Some(View::Map) {
            self.add_municipal_map(sheet, listing, query, rows, chart.spec(), key)?;
        }
        Ok(())
    }

    /// Adds a map of the values of a chart, by the column with municipalities.
    fn add_municipal_map(
        &mut self,
        sheet: &TableView,
        listing: &Listing,
        query: &Query,
        rows: &RowSet,
        mut spec: ChartSpec,
        municipal_key: &str,
    ) -> Result<(), TableError> {
        municipal_key.clone_into(&mut spec.along);
        spec.by = None;
        // A column that only repeats the municipalities, as their codes do, is not fixed either.
        let distinct_values = |name: &str| sheet.table.field(name).map(Field::distinct);
        spec.only.retain(|name, _| distinct_values(name) != distinct_values(municipal_key));

        let Some(mut bars) = sheet.table.ranking(rows, &spec)? else { return Ok(()) };
        self.check_chart(sheet, listing, &mut bars)?;
        if let Some(map) = MapData::of_regions(self.ranking(sheet, bars, query)?, &self.state) {
            let map = map.selected(sheet.filters_by(municipal_key));
            self.figures.push(Figure::Map(map.into()));
        }
        Ok(())
    }
}

/// Returns the filters behind the bars of a chart.
fn drills(sheet: &TableView, chart: &Chart) -> Result<Vec<Drill>, TableError> {
    let table = &sheet.table;
    if chart.step.is_some() {
        return Ok(Vec::new());
    }
    let Some(along) = table.field(&chart.along) else {
        return Ok(Vec::new());
    };

    let mut values = Vec::new();
    if along.distinct() <= picker::VALUES_MAX {
        values = table.values(along.key(), picker::VALUES_MAX)?;
    } else {
        for label in &chart.labels {
            let column = along.key().to_owned();
            let filter = Filter { column, comparison: Comparison::Exact, value: label.clone() };
            values.extend(keep_refusal(table.first_cell(filter))?.ok().flatten());
        }
    }
    let is_value = |label: &str| values.iter().any(|value| value.trim() == label.trim());
    Ok(Drill::of_bars(chart, |key| table.field(key).is_some(), is_value))
}

/// Draws a chart of some municipalities again with the site's own, if it lacks that.
fn with_home_line(
    sheet: &TableView,
    chart: &Chart,
    query: &Query,
) -> Result<Option<Chart>, QueryError> {
    let line_column = chart.by.as_deref().and_then(|key| sheet.table.field(key));
    let (Some(home), Some(by)) = (sheet.home, line_column) else { return Ok(None) };
    let has_all_lines = chart.found <= chart.series.len();
    if has_all_lines || by.distinct() > picker::VALUES_MAX {
        return Ok(None);
    }
    let values = sheet.table.values(by.key(), picker::VALUES_MAX)?;
    let values: Vec<&str> = values.iter().map(String::as_str).collect();

    home.with_line(chart, &values, |names, wish| {
        let filter = |column: &str, comparison, value| Filter {
            column: column.to_owned(),
            comparison,
            value,
        };
        let mut query = query.clone();
        query.filters.push(filter(by.key(), Comparison::In, names.join(&BETWEEN.to_string())));
        for (key, value) in chart.only.iter().filter(|(key, _)| sheet.table.field(key).is_some()) {
            query.filters.push(filter(key, Comparison::Exact, value.clone()));
        }
        sheet.table.chart(&sheet.table.matching_rows(&query)?, wish)
    })
}

/// Reads the titles and the values of a row for its card on the map, without its coordinates.
fn place_card(sheet: &TableView, row: u32) -> Result<Vec<(String, String)>, TableError> {
    let coordinate_keys = sheet.table.locator()?.map_or_default(|locator| locator.column_keys());
    let listing =
        Listing::of(sheet, Request::from(Query { after: row as usize, ..Query::default() }))?;
    let cells = listing.fields.iter().zip(listing.rows.first().into_iter().flatten());
    let shown = cells.filter(|(field, cell)| {
        !cell.text.trim().is_empty() && coordinate_keys.iter().all(|key| key != field.key())
    });
    let values = shown.map(|(field, cell)| (sheet.title(field), opened::text(sheet, field, cell)));
    Ok(values.take(CARD_VALUES_MAX).collect())
}

/// Finds the column with municipalities. Names are preferred to codes.
fn municipal_column(sheet: &TableView) -> Result<Option<&str>, QueryError> {
    let mut fields: Vec<_> = sheet
        .fields()
        .filter(|field| field.role() == Role::Category && field.distinct() <= picker::VALUES_MAX)
        .take(6)
        .collect();
    fields.sort_by_key(|field| field.column().kind() != Kind::Text);
    for key in fields.into_iter().map(Field::key) {
        let values = sheet.table.values(key, picker::VALUES_MAX)?;
        if are_municipalities(key, values.iter().map(String::as_str)) {
            return Ok(Some(key));
        }
    }
    Ok(None)
}
