//! The comparison of publishers: one bar for each, by the number of rows or by a measure.
//!
//! Invariants: the title names the operation, all pages of bars have one scale from zero, and a
//! publisher without matching rows is named rather than drawn as zero.

mod figure;
mod relation;

use crate::components::map::MapState;
use crate::components::visualisation;
use crate::page::page_not_found;
use crate::public::table::actions::folded;
use crate::public::table::picture::Picture;
use dela_core::tables::TableError;
use dela_http::app::App;
use dela_http::error::ApiError;
use dela_http::request::blocking_query;
use std::collections::BTreeSet;

use dela_core::combined::CombinedTable;
use dela_core::tables::comparison::{ComparedAs, Figure, Figures, default_measure};
use dela_http::tables::comparison::MEASURE;
use dela_tables::basis::DayRange;

use dela_tables::schema::ColumnRole;
use dela_tables::specification::columns::{DUPLICATE, PUBLISHER};
use dela_tables::{Aggregate, Field, Function, GroupBy, Kind, Refusal, Role, WarningCode};
use maud::{Html, html};

use self::relation::Relation;
use super::{Layout, Tab, invitation, lead, listed, publishers};
use crate::components::aggregate;
use crate::components::chart::amount;
use crate::components::layout::Frame;
use crate::components::ranking;
use crate::i18n::{files, general, groups, specification as msg};
use crate::public::dataset::files::rows;
use crate::public::dataset::reading;
use crate::public::table::cells::{aggregate_text, rounded};
use crate::public::table::combined::page_warnings;
use crate::public::table::downloads::Downloads;
use crate::public::table::sheet::{TableView, is_sort};
use crate::public::table::{self, filters, grouping, keep_refusal, number, truncate};

/// The number of bars on a page, which keeps it below 100 kB.
const BARS: usize = 100;

/// The most columns that the form offers to calculate with.
const MEASURES_MAX: usize = 20;

/// The most publishers without matching rows that are named: every municipality.
const UNMATCHED_MAX: usize = 300;

/// The results of the queries that the page needs.
pub(crate) struct Comparison {
    choices: Vec<Option<Vec<String>>>,
    /// `None` if the URL names a measure that the table does not have.
    measure: Option<Aggregate>,
    relation: Relation,
    figures: Option<Result<Figures, Refusal>>,
    pub(crate) picture: Picture,
    /// The warnings that travel with the figure when it is quoted.
    pub(crate) cautions: Vec<String>,
    /// The publishers that have a figure in it.
    pub(crate) publishers: BTreeSet<String>,
}

/// Returns the columns of amounts, the likeliest first.
fn amount_columns(sheet: &TableView) -> impl Iterator<Item = &Field> {
    let coordinates =
        sheet.combined().and_then(|source| source.specification.definition.coordinates());
    grouping::operands(sheet).into_iter().filter(move |field| {
        let column = field.column();
        let key = field.key();
        let is_measure = matches!(column.meaning().role, None | Some(ColumnRole::Measure));
        let is_axis = matches!(field.role(), Role::Time | Role::Scale);
        let is_coordinate = coordinates.is_some_and(|(north, east)| key == north || key == east);
        column.kind() == Kind::Number && is_measure && !is_axis && !is_coordinate
    })
}

/// Returns the measures that the form offers.
fn offered_measures(sheet: &TableView, columns_max: usize) -> Vec<Aggregate> {
    let functions = [Function::Sum, Function::Avg, Function::Median, Function::Min, Function::Max];
    let amount_measures = amount_columns(sheet)
        .take(columns_max)
        .flat_map(|field| functions.map(|function| Aggregate::new(field.key(), function)));
    let text_columns = sheet.fields().filter(|text| {
        matches!(text.column().kind(), Kind::Text | Kind::Code) && text.key() != PUBLISHER
    });
    let distinct_counts =
        text_columns.take(columns_max).map(|text| Aggregate::new(text.key(), Function::Distinct));
    [row_count()].into_iter().chain(amount_measures).chain(distinct_counts).collect()
}

fn row_count() -> Aggregate {
    Aggregate::new("", Function::Count)
}

/// Returns the measure in the URL. The default is the sum of the payments or the like in a table
/// of dated events, and otherwise the number of rows.
fn chosen_measure(sheet: &TableView, source: &CombinedTable) -> Option<Aggregate> {
    if let Some(key) = sheet.chart.wish().measure {
        return offered_measures(sheet, usize::MAX)
            .into_iter()
            .find(|measure| measure.key() == key);
    }
    Some(default_measure(source))
}

fn is_by_name(sheet: &TableView) -> bool {
    sheet.parameter("_sort") == PUBLISHER
}

impl Comparison {
    /// Runs the comparison of a sheet's combined table.
    pub(crate) async fn run(
        app: &App,
        frame: &Frame,
        mut sheet: TableView,
        state: MapState,
    ) -> Result<(TableView, Self), ApiError> {
        let source = sheet.table.combined().cloned().ok_or_else(page_not_found)?;
        let relation = Box::pin(Relation::take(app, &source, &mut sheet)).await?;
        let frame = frame.clone();
        blocking_query(move || {
            let mut compared = Self::new(&mut sheet, &source, relation)?;
            if let Some(view) = compared.view(&frame, &source, &sheet) {
                let picture = view.picture(state)?;
                let publishers = view.figures.all.iter().map(|bar| bar.publisher.clone()).collect();
                compared.cautions = view.cautions();
                compared.publishers = publishers;
                compared.picture = picture;
            }
            Ok::<_, TableError>((sheet, compared))
        })
        .await
    }

    fn view<'a>(
        &'a self,
        frame: &'a Frame,
        source: &'a CombinedTable,
        sheet: &'a TableView,
    ) -> Option<View<'a>> {
        let measure = self.measure.as_ref()?;
        let figures = self.figures.as_ref()?.as_ref().ok()?;
        Some(View { frame, source, sheet, measure, figures, relation: &self.relation })
    }

    /// Reads the disk, and removes the sheet's parameters that do not apply to a comparison.
    fn new(
        sheet: &mut TableView,
        source: &CombinedTable,
        relation: Relation,
    ) -> Result<Self, TableError> {
        let mut parameters = core::mem::take(&mut sheet.table_request.rest);
        parameters.retain(|(name, value)| {
            let sorts_by_publisher = name == "_sort" && value == PUBLISHER;
            sheet.selects_rows(name) || name == "_after" || sorts_by_publisher
        });
        sheet.table_request.rest = parameters;
        let measure = chosen_measure(sheet, source);
        let figures = measure
            .as_ref()
            .map(|aggregate| keep_refusal(ordered_figures(sheet, source, aggregate, &relation)));
        Ok(Self {
            choices: filters::choices(sheet)?,
            figures: figures.transpose()?,
            picture: Picture::default(),
            cautions: Vec::new(),
            publishers: BTreeSet::new(),
            measure,
            relation,
        })
    }
}

/// Returns whether a publisher's files or its agency's records are missing from a combined table.
fn lacks_rows_of(source: &CombinedTable, publisher: &str) -> bool {
    let has_missing_file = source.missing.iter().any(|missing| {
        missing.participant.publisher == publisher && missing.reason.makes_partial()
    });
    let has_missing_records = || {
        let participants = source.sources.iter().map(|file| &file.participant);
        participants.filter(|participant| participant.publisher == publisher).any(|participant| {
            source.gaps.iter().any(|gap| gap.agency == Some(participant.named.agency))
        })
    };
    has_missing_file || has_missing_records()
}

/// Returns the figures in the order of the page.
fn ordered_figures(
    sheet: &TableView,
    source: &CombinedTable,
    measure: &Aggregate,
    relation: &Relation,
) -> Result<Figures, TableError> {
    let mut figures = Figures::new(source, &sheet.request()?, measure, &relation.method)?;
    sheet.conditions.refuse_doubts(&figures.basis)?;
    if !is_by_name(sheet) {
        figures.sort_by_size();
    }
    let is_figure = true;
    figures.basis.warnings = page_warnings(figures.basis.warnings, is_figure);
    // This page shows each period beside its bar.
    figures.basis.warnings.retain(|warning| !warning.is(WarningCode::UnequalPeriods));
    Ok(figures)
}

/// Returns the page of a comparison.
pub(crate) fn page(
    frame: &Frame,
    source: &CombinedTable,
    sheet: &TableView,
    comparison: &Comparison,
) -> Html {
    let specification = &*source.specification;
    let relation = &comparison.relation;
    let view = comparison.view(frame, source, sheet);
    let picture = &comparison.picture;

    let measure_form =
        form(frame, sheet, comparison.measure.as_ref(), &relation.fields(frame, source));
    let is_form_open = view.is_none();
    let other_actions = html! {
        (folded("extras", frame.text(msg::MEASURES), is_form_open, &measure_form))
        (filters::form(frame, sheet, &comparison.choices))
        @if let Some(view) = &view && !view.figures.all.is_empty() { (view.downloads(picture)) }
    };
    let actions = picture.actions(frame, sheet, &other_actions);
    let has_map = false;

    let content = html! {
        @if source.table.rows() == 0 {
            (invitation(frame, specification))
        } @else {
            div #result {
                (filters::active(frame, sheet))
                (actions)
                @match (&view, &comparison.figures) {
                    (Some(view), _) => (view.show(picture)),
                    (_, Some(Err(refusal))) => (table::refused(frame, sheet, refusal)),
                    _ => div.errors role="alert" { p { (frame.text(msg::UNKNOWN_MEASURE)) } },
                }
            }
            (filters::search(frame, sheet, has_map))
        }
    };

    let lead = lead(frame, source);
    Layout { specification, tab: Tab::Comparison, lead, sheet: Some(sheet) }
        .in_layout(&picture.previewed(frame, sheet), &content)
}

/// Shows the form that chooses the measure and its relation.
fn form(frame: &Frame, sheet: &TableView, chosen: Option<&Aggregate>, relation: &Html) -> Html {
    let option = |measure: &Aggregate| {
        (measure.key(), aggregate::name(frame.language, &sheet.table, measure))
    };
    let options: Vec<_> = offered_measures(sheet, MEASURES_MAX).iter().map(option).collect();
    let chosen_view = sheet.chart.pairs().filter(|(name, _)| *name == visualisation::VIEW);
    html! {
        div.change.measures {
            form method="get" action=(format!("{}#result", sheet.path())) {
                (sheet.hidden_fields(frame, sheet.non_empty_pairs().chain(chosen_view)))
                (grouping::select(frame, (MEASURE, msg::MEASURE), &options, chosen.map(option).as_ref()))
                (relation)
                button.button.second type="submit" { (frame.text(general::SHOW)) }
            }
        }
    }
}

/// A comparison that has a result.
struct View<'a> {
    frame: &'a Frame,
    source: &'a CombinedTable,
    sheet: &'a TableView,
    measure: &'a Aggregate,
    figures: &'a Figures,
    relation: &'a Relation,
}

impl View<'_> {
    /// Names the operation, the column and its unit.
    fn measure_name(&self) -> String {
        let name = aggregate::name(self.frame.language, &self.sheet.table, self.measure);
        let field =
            if self.has_column() { self.sheet.table.field(&self.measure.column) } else { None };
        match field.and_then(|field| field.column().unit()).map(truncate) {
            Some(unit) if !name.contains(&format!("({unit})")) => format!("{name} ({unit})"),
            _ => name,
        }
    }

    const fn has_column(&self) -> bool {
        !self.measure.column.is_empty()
    }

    fn show(&self, picture: &Picture) -> Html {
        let Self { frame, sheet, figures, .. } = *self;
        if figures.all.is_empty() {
            let is_search = !sheet.parameter("_search").is_empty();
            return html! {
                h2.count { (frame.text(if is_search { files::NO_ROWS_FOUND } else { files::NO_ROWS })) }
                (reading::warnings(frame, &figures.basis.warnings))
                (table::basis::show(frame, &figures.basis.publishers, &figures.basis.notes))
            };
        }

        let title = self.title();
        let is_among_similar = self.relation.method.similar_to.is_some();
        let is_adjusted = self.relation.method.compared_as != ComparedAs::Total || is_among_similar;
        let total = figures.all.len();
        let after = sheet.parameter("_after").parse::<usize>().unwrap_or(0).min(total);
        let end = total.min(after + BARS);
        let is_map = picture.figures.iter().any(|figure| figure.view() == visualisation::View::Map);

        html! {
            (picture.switch(frame, sheet))
            @if !is_map {
                h2 { (title) }
                p.quiet.rests { (self.details()) " " (frame.text(msg::CHOOSE_BAR)) }
            }
            (self.home_line())
            (self.relation.source(frame, &figures.population))
            (self.period_warning())
            (reading::warnings(frame, &figures.basis.warnings))
            (self.exclude_duplicates_link())
            (filters::remedies(frame, sheet, &figures.basis.warnings))
            @if is_map { (picture.show(frame, sheet)) } @else { (self.bars(&title, after..end)) }
            @if !is_map && total > BARS { (table::paging(frame, sheet, after..end, total, BARS)) }
            @if self.measure.function == Function::Avg { p.quiet.rests { (frame.text(groups::ROUNDED)) } }
            @if total > 2 { (self.order_link()) }
            @if !is_among_similar { (self.unmatched_publishers()) }
            (table::basis::show(frame, &figures.basis.publishers, &figures.basis.notes))
            (self.sql_link())
            @if is_adjusted { p.quiet.rests { (frame.text(msg::DOWNLOADS_TOTALS)) } }
        }
    }

    /// Warns that the publishers cover different periods, and links to the one that they share.
    fn period_warning(&self) -> Html {
        let periods = &self.figures.basis.periods;
        if !periods.differ() {
            return html! {};
        }
        let time_column = self.source.specification.definition.time_column();
        html! {
            p.warning.doubts #periods role="note" {
                span aria-hidden="true" { "⚠ " } (self.frame.text(msg::PERIODS_DIFFER)) " "
                @if let (Some(column), Some(days)) = (time_column, periods.common()) {
                    (self.common_period_link(column, days))
                }
            }
        }
    }

    fn common_period_link(&self, time_column: &str, days: DayRange) -> Html {
        let Self { frame, sheet, .. } = *self;
        let from = format!("{time_column}__greater");
        let to = format!("{time_column}__less");

        // A numeric time column holds years, so the ISO dates are cut to their first four digits.
        let has_years = sheet
            .table
            .field(time_column)
            .is_some_and(|field| field.column().kind() == Kind::Number);
        let [first, last] =
            days.ends().map(|day| if has_years { format!("{day:.4}") } else { day });

        let range = [(from.as_str(), first.as_str()), (to.as_str(), last.as_str())];
        let link = sheet.link(frame, |name, _| name != from && name != to, range);
        html! {
            a href=(format!("{link}#result")) rel="nofollow" {
                (frame.text(msg::COMMON_PERIOD)) " (" (days) ")"
            }
        }
    }

    /// Links to the same comparison without the duplicates, if it may count any.
    fn exclude_duplicates_link(&self) -> Html {
        let Self { frame, sheet, figures, .. } = *self;
        let counts_duplicates =
            figures.basis.warnings.iter().any(|warning| warning.is(WarningCode::Duplicates))
                && sheet.parameter(DUPLICATE).is_empty();
        html! {
            @if counts_duplicates {
                @let link = sheet.link_with(frame, [(DUPLICATE, "false")]);
                p.rests { a href=(format!("{link}#result")) rel="nofollow" { (frame.text(msg::EXCLUDE_DUPLICATES)) } }
            }
        }
    }

    /// Draws the bars as a table.
    fn bars(&self, title: &str, shown: core::ops::Range<usize>) -> Html {
        let Self { frame, sheet, figures, .. } = *self;
        let values = || figures.all.iter().filter_map(|bar| bar.value);
        let least = values().fold(0.0, f64::min);
        let greatest = values().fold(0.0, f64::max);
        let fraction = |value: f64| (value - least) / (greatest - least).max(f64::MIN_POSITIVE);

        let path = Tab::Rows.path(&self.source.specification);
        let periods_differ = figures.basis.periods.differ();
        let rows_url = |bar: &Figure| {
            let is_kept = |name: &str, _: &str| sheet.selects_rows(name) && name != PUBLISHER;
            let link = sheet.link_to(&path, frame, is_kept, [(PUBLISHER, bar.publisher.as_str())]);
            format!("{link}#result")
        };

        html! {
            table.comparison #rows aria-label=(title) {
                thead.hidden { tr {
                    th scope="col" { (sheet.label(PUBLISHER)) }
                    th scope="col" { @if self.relation.method.compared_as == ComparedAs::Total { (self.measure_name()) } @else { (title) } }
                } }
                tbody { @for bar in figures.all.get(shown).unwrap_or_default() { tr {
                    th scope="row" {
                        a href=(rows_url(bar)) rel="nofollow" { (truncate(&bar.publisher)) }
                        @let notes = self.bar_notes(bar, periods_differ);
                        @if !notes.is_empty() { " " small { (notes.join(" · ")) } }
                    }
                    td { (ranking::bar(fraction(0.0), fraction(bar.value.unwrap_or_default()))) span { (self.value_text(bar)) } }
                } } }
            }
        }
    }

    /// Returns the facts beside a publisher's name that its figure must be read with.
    fn bar_notes(&self, bar: &Figure, periods_differ: bool) -> Vec<String> {
        let Self { frame, source, figures, .. } = *self;
        let mut notes = Vec::new();
        if self.has_column() {
            notes.push(rows(frame, bar.rows));
        }
        if self.relation.method.needs_population() {
            notes.push(match figures.population.inhabitants.get(&bar.publisher) {
                Some(count) => format!(
                    "{} {}",
                    amount(frame.language, *count, 0),
                    frame.text(msg::INHABITANTS)
                ),
                None => frame.text(msg::NO_INHABITANTS).to_owned(),
            });
        }

        if self.relation.method.compared_as == ComparedAs::Change && bar.value.is_none() {
            notes.push(frame.text(msg::NO_EARLIER).to_owned());
        }
        if periods_differ {
            let period = figures.basis.periods.of(&bar.publisher).map(ToString::to_string);
            notes.push(period.unwrap_or_else(|| frame.text(msg::NO_PERIOD).to_owned()));
        }

        if lacks_rows_of(source, &bar.publisher) {
            notes.push(format!("⚠ {}", frame.text(msg::INCOMPLETE)));
        }

        // Any agency can name any publisher.
        let participants = source.sources.iter().map(|file| &file.participant);
        let of_publisher =
            participants.filter(|participant| participant.publisher == bar.publisher);
        let agencies: BTreeSet<_> = of_publisher
            .map(|participant| (participant.named.agency, participant.agency_name.as_str()))
            .collect();
        if agencies.len() > 1 {
            let names = listed(frame, agencies.iter().map(|(_, name)| *name), 3);
            notes.push(format!("{} {names}", frame.text(msg::SEVERAL_AGENCIES)));
        }
        notes
    }

    fn value_text(&self, bar: &Figure) -> String {
        let language = self.frame.language;
        let compared_as = self.relation.method.compared_as;
        let text = bar.value.and_then(|value| match compared_as {
            ComparedAs::Total => {
                aggregate_text(self.sheet, self.figures.field.as_ref()?, &bar.cell)
            }
            ComparedAs::PerInhabitant => Some(rounded(language, &value.to_string())),
            ComparedAs::Share | ComparedAs::Change => {
                let sign = if compared_as == ComparedAs::Change && value > 0.0 { "+" } else { "" };
                Some(format!("{sign}{}\u{a0}%", amount(language, value, 1)))
            }
        });
        text.unwrap_or_else(|| "–".to_owned())
    }

    fn sql_link(&self) -> Html {
        let mut request = self.sheet.request().unwrap_or_default();
        request.groups = vec![GroupBy::new(PUBLISHER, None)];
        request.aggregates = vec![self.measure.clone()];
        request.query.sort.get_or_insert_with(|| (self.measure.key(), true));
        crate::public::sql::edit_link(self.frame, self.sheet, &request)
    }

    fn order_link(&self) -> Html {
        let Self { frame, sheet, .. } = *self;
        let is_by_name = is_by_name(sheet);
        let added = (!is_by_name).then_some(("_sort", PUBLISHER));
        let link = sheet.link(frame, |name, _| !is_sort(name), added);
        html! {
            p.rests {
                a href=(format!("{link}#result")) rel="nofollow" {
                    (frame.text(if is_by_name { msg::BY_SIZE } else { msg::BY_NAME }))
                }
            }
        }
    }

    /// Returns the publishers that take part, but have no matching rows.
    fn unmatched(&self) -> BTreeSet<&str> {
        let mut unmatched = publishers(self.source);
        for bar in &self.figures.all {
            unmatched.remove(bar.publisher.as_str());
        }
        unmatched
    }

    /// Names them, for a figure that is shown without this page.
    fn unmatched_text(&self) -> Option<String> {
        let unmatched = self.unmatched();
        let label = self.frame.text(msg::NO_MATCHES_FROM);
        let names = listed(self.frame, unmatched.iter().copied(), super::NAMED_MAX);
        (!unmatched.is_empty()).then(|| format!("{label}: {names}."))
    }

    fn unmatched_publishers(&self) -> Html {
        let frame = self.frame;
        let unmatched = self.unmatched();
        html! {
            @if !unmatched.is_empty() {
                details.remarks #unmatched open[unmatched.len() <= super::NAMED_MAX] {
                    summary { (frame.text(msg::NO_MATCHES_FROM)) " (" (number(frame, unmatched.len())) ")" }
                    p { (listed(frame, unmatched.iter().copied(), UNMATCHED_MAX)) }
                }
            }
        }
    }

    fn downloads(&self, picture: &Picture) -> Html {
        let group = format!("{PUBLISHER}__groupby");
        let key = self.measure.key();
        let count = row_count().key();
        let mut options = vec![(group.as_str(), ""), (key.as_str(), "")];
        if self.has_column() {
            options.push((count.as_str(), ""));
        }
        if !is_by_name(self.sheet) {
            options.push(("_sort_desc", key.as_str()));
        }

        let downloads = Downloads {
            sheet: self.sheet,
            options: &options,
            rows: self.figures.all.len(),
            is_grouped: true,
            has_places: false,
        };
        downloads.action(self.frame, &picture.download_link(self.frame, self.sheet))
    }
}
