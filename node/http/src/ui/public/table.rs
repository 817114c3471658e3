//! The table page, which lists rows filtered and sorted by URL parameters, without JavaScript.

use std::sync::Arc;

use dela_protocol::api::DatasetView;
use dela_tables::{Column, Kind, Page, Refusal, Role, Table};
use maud::{Markup, html};

use super::dataset::decimals::Decimals;
use super::dataset::files::{alignment, kind, rows, table_page, width};
use super::dataset::{above_table, reading};
use crate::api::rows::{ESCAPE_FORMULAS, Question};
use crate::ui::components::layout::{Frame, sentence};
use crate::ui::components::visualisation;
use crate::ui::i18n::files as say;
use crate::ui::i18n::language::{Language, Localised as _};
use crate::ui::i18n::reading::{LEFT_OUT, ONE_LEFT_OUT};
use crate::url;

/// How many rows a page has: what somebody scrolls through.
const ROWS: usize = 50;

/// How many columns can be filtered in the form; all can in the address.
const FILTERED_MAX: usize = 24;

/// How many columns are shown; what is taken along has all.
const COLUMNS_SHOWN: usize = 60;

/// So many different values are offered to choose from, if they are short.
const CHOICES_MAX: usize = 40;

/// How many letters of a value are shown; what is taken along has all.
const CELL_CHARS_MAX: usize = 160;

/// What is shown.
#[derive(Debug, Clone)]
pub(crate) struct Sheet {
    pub(crate) view: DatasetView,
    /// The name of the file.
    pub(crate) file: String,
    pub(crate) table: Arc<Table>,
    pub(crate) question: Question,
    /// What its chart is to show.
    pub(crate) picture: visualisation::ChartOptions,
}

impl Sheet {
    /// Returns the value of a parameter; empty where it is not given.
    fn given(&self, name: &str) -> &str {
        let found = self.question.rest.iter().find(|(one, _)| one == name);
        found.map_or("", |(_, value)| value.as_str())
    }

    /// Returns the URL of this page's rows with some parameters changed. Empty ones are removed.
    fn rows_with(&self, frame: &Frame, changed: &[(&str, String)]) -> String {
        let is_kept = |(name, _): &(&str, &str)| changed.iter().all(|(other, _)| name != other);
        let kept = self.question.asked().filter(is_kept).chain(self.picture.pairs());
        let new = changed.iter().map(|(name, value)| (*name, value.as_str()));
        let new = new.filter(|(_, value)| !value.is_empty());
        let page = table_page(frame, &self.view, &self.file, self.question.table);
        let rest: Vec<_> = kept.chain(new).collect();
        let separator = if rest.is_empty() { "" } else { "&" };
        format!("{page}{separator}{}#rows", url::query(rest))
    }

    /// Returns the fields by which a form comes back to this table.
    fn fields<'a>(
        &'a self,
        frame: &Frame,
        more: impl IntoIterator<Item = (&'a str, &'a str)>,
    ) -> Markup {
        let more = more.into_iter().filter(|(name, _)| *name != "_after");
        html! {
            input type="hidden" name="lang" value=(frame.language.tag());
            input type="hidden" name="_file" value=(self.file);
            @if self.question.table > 0 { input type="hidden" name="_table" value=(self.question.table); }
            @for (name, value) in more { input type="hidden" name=(name) value=(value); }
        }
    }

    /// Returns the address at which the API answers the same question.
    fn api(&self, form: &str) -> String {
        let number = self.question.table.to_string();
        let mut pairs = vec![("_file", self.file.as_str()), ("_format", form)];
        if self.question.table > 0 {
            pairs.push(("_table", &number));
        }
        pairs
            .extend(self.question.asked().filter(|(name, _)| !["_after", "_limit"].contains(name)));
        url::with_query(&format!("/api/v1/datasets/{}/rows", self.view.summary.id), pairs)
    }
}

/// Returns the page of a table.
pub(crate) fn page(frame: &Frame, sheet: &Sheet) -> Markup {
    let words = frame.words;
    let titles = &sheet.view.summary.title;
    let (title, spoken) = frame.language.choose_text(titles).unwrap_or((words.untitled, None));
    let answer = sheet.question.query().map(|mut query| {
        query.limit = ROWS;
        if query.columns.is_empty() {
            let shown = sheet.table.columns().iter().take(COLUMNS_SHOWN);
            query.columns = shown.map(|column| column.key().to_owned()).collect();
        }
        query.columns.truncate(COLUMNS_SHOWN);
        let rows = sheet.table.matching(&query).map_err(|error| error.0)?;
        let page = sheet.table.page(&query, rows.clone()).map_err(|error| error.0)?;
        Ok::<_, Refusal>((page, rows))
    });
    let main = html! {
        div.wide.sheet {
            p.by { a href=(frame.path(&format!("/dataset/{}", sheet.view.summary.id))) { (frame.text(say::ABOUT_DATASET)) } }
            h1 lang=[spoken] { (title) }
            p.quiet {
                (sheet.file)
                @if let Some(table) = sheet.table.title().filter(|table| *table != title) { " – " (table) }
            }
            (above_table(frame, &sheet.view, &sheet.file, sheet.question.table))
            (reading::status(frame, sheet.table.status()))
            (reading::warnings(frame, sheet.table.warnings()))
            (reading::remarks(frame, &sheet.table))
            (search(frame, sheet))
            (filters(frame, sheet))
            @match answer {
                Ok(Ok((page, rows))) => (answered(frame, sheet, &page, &rows)),
                Ok(Err(refusal)) => (refused(frame, &refusal)),
                Err(refusal) => div.errors role="alert" { p lang="en" { (sentence(&refusal.problem.detail)) } },
            }
        }
    };
    let name = format!("{} – {title}", sheet.file);
    frame.around(&name, &html! {}, &main)
}

fn refused(frame: &Frame, refusal: &Refusal) -> Markup {
    let text = |said: &dela_tables::Sentence| match frame.language {
        Language::Swedish => said.swedish.clone(),
        Language::English => sentence(&said.english),
    };
    html! {
        div.errors role="alert" {
            p { (text(&refusal.message)) }
            @if let Some(hint) = &refusal.hint { p { (text(hint)) } }
        }
    }
}

fn answered(frame: &Frame, sheet: &Sheet, page: &Page<'_>, rows_asked: &[u32]) -> Markup {
    let total = u64::try_from(page.total).unwrap_or(u64::MAX);
    let left_out = u64::try_from(page.left_out()).unwrap_or(u64::MAX);
    // Somebody may ask for rows behind the last one.
    let after: usize = sheet.given("_after").parse().unwrap_or_default();
    let after = after.min(page.total);
    html! {
        h2.count aria-live="polite" {
            @if total > 0 { (rows(frame, total)) }
            @else if sheet.given("_search").is_empty() { (frame.text(say::NO_ROWS)) }
            @else { (frame.text(say::NO_ROWS_FOUND)) }
        }
        @if total > 1 { (newest_first(frame, sheet)) }
        @if left_out > 0 {
            p.warning role="note" {
                (frame.language.number(left_out)) " "
                (frame.text(if left_out == 1 { ONE_LEFT_OUT } else { LEFT_OUT }))
            }
        }
        @if total > 0 {
            @let action = format!("/dataset/{}/table#picture", sheet.view.summary.id);
            (visualisation::of_rows(frame, &sheet.table, rows_asked, &sheet.picture, &action, &sheet.fields(frame, sheet.question.asked())))
            (cells(frame, sheet, page))
            nav.pages aria-label=(frame.text(say::ROWS)) {
                @if after > 0 {
                    a.button.second rel="prev" href=(sheet.rows_with(frame, &[("_after", before(after))])) {
                        (frame.text(say::PREVIOUS))
                    }
                }
                span { (after + 1) "–" (after + page.rows().len()) " " (frame.text(say::OF)) " " (frame.language.number(total)) }
                @if let Some(next) = page.next {
                    a.button.second rel="next" href=(sheet.rows_with(frame, &[("_after", next.to_string())])) {
                        (frame.text(say::NEXT))
                    }
                }
            }
            section {
                h2 { (frame.text(say::TAKE)) }
                p.buttons {
                    a.button.second href=(format!("{}&{ESCAPE_FORMULAS}=true", sheet.api("csv"))) { (frame.text(say::CSV)) }
                    a.button.second href=(sheet.api("csv-semicolon")) { (frame.text(say::FOR_EXCEL)) }
                    a.button.second href=(sheet.api("json")) { "JSON" }
                }
                @let api = sheet.api("csv");
                (super::dataset::examples(frame, &frame.absolute(&api).unwrap_or(api), "CSV"))
            }
        }
    }
}

/// Links to the rows in descending order of time, if the table has such a column.
fn newest_first(frame: &Frame, sheet: &Sheet) -> Markup {
    // Periods that are text, such as names of months, do not sort by time.
    let is_time = |column: &&Column| {
        matches!(column.kind(), Kind::Date | Kind::Number) && column.role() == Role::Time
    };
    let time = sheet.table.columns().iter().take(COLUMNS_SHOWN).find(is_time);
    html! {
        @if let Some(column) = time.filter(|column| sheet.given("_sort_desc") != column.key()) {
            @let changed = [("_sort", String::new()), ("_sort_desc", column.key().to_owned()), ("_after", String::new())];
            p { a href=(sheet.rows_with(frame, &changed)) { (frame.text(say::NEWEST_FIRST)) " (" (title(column)) ")" } }
        }
    }
}

/// Shows the rows of a page, with odd cells marked.
fn cells(frame: &Frame, sheet: &Sheet, page: &Page<'_>) -> Markup {
    let columns: Vec<&Column> = page.columns().collect();
    let rows = || page.places().iter().map(|row| *row as usize);
    let decimals = Decimals::new(frame.language, Some(&sheet.table.schema()));
    html! {
        div.rows #rows role="region" tabindex="0" aria-label=(sheet.file) {
            table {
                thead { tr { @for column in &columns { (heading(frame, sheet, column)) } } }
                tbody { @for row in rows() { tr { @for column in &columns {
                    @let value = column.value(row);
                    @let is_odd = column.is_odd(value);
                    td class=[alignment(kind_name(column.kind())).or_else(|| width(value))] {
                        (reading::cell(frame, &cut(&decimals.show(column.key(), value, is_odd)), is_odd))
                    }
                } } } }
            }
        }
        @if rows().any(|row| columns.iter().any(|column| column.is_odd(column.value(row)))) {
            (reading::odd_legend(frame))
        }
    }
}

/// Returns a column's title, or else its key.
fn title(column: &Column) -> String {
    cut(column.title().unwrap_or(column.key()))
}

fn before(after: usize) -> String {
    match after.saturating_sub(ROWS) {
        0 => String::new(),
        before => before.to_string(),
    }
}

/// Returns a value, or as much of it as fits a cell.
pub(crate) fn cut(value: &str) -> String {
    match value.char_indices().nth(CELL_CHARS_MAX) {
        Some((end, _)) => format!("{}…", value.get(..end).unwrap_or_default()),
        None => value.to_owned(),
    }
}

/// The head of a column, which sorts by it, and the other way round the second time.
fn heading(frame: &Frame, sheet: &Sheet, column: &Column) -> Markup {
    let key = column.key();
    let order = match key {
        _ if sheet.given("_sort") == key => Some("ascending"),
        _ if sheet.given("_sort_desc") == key => Some("descending"),
        _ => None,
    };
    let (sort, turned) = match order {
        Some("ascending") => (String::new(), key.to_owned()),
        _ => (key.to_owned(), String::new()),
    };
    let changed = [("_sort", sort), ("_sort_desc", turned), ("_after", String::new())];
    html! {
        th class=[alignment(kind_name(column.kind()))] scope="col" aria-sort=[order] {
            a href=(sheet.rows_with(frame, &changed)) {
                span.hidden { (frame.text(say::SORT_BY)) " " } (title(column))
                @match order {
                    Some("ascending") => span aria-hidden="true" { " ▲" },
                    Some(_) => span aria-hidden="true" { " ▼" },
                    None => {},
                }
            }
            @if let Some(unit) = column.unit().filter(|unit| !unit.is_empty()) { " " span.quiet { "(" (unit) ")" } }
        }
    }
}

/// Shows the field that searches all columns. A search keeps the filters, the order and the chart.
fn search(frame: &Frame, sheet: &Sheet) -> Markup {
    let kept = sheet.question.asked().filter(|(name, _)| *name != "_search");
    let action = format!("/dataset/{}/table#rows", sheet.view.summary.id);
    html! {
        form.search role="search" method="get" action=(action) {
            (sheet.fields(frame, kept.chain(sheet.picture.pairs())))
            label.hidden for="row-search" { (frame.text(say::SEARCH_ROWS)) }
            input #row-search type="search" name="_search" value=(sheet.given("_search"))
                placeholder=(frame.text(say::SEARCH_ROWS)) autocomplete="off";
            button type="submit" { (frame.words.search_button) }
        }
    }
}

fn filters(frame: &Frame, sheet: &Sheet) -> Markup {
    let is_filtered = sheet.question.asked().any(|(name, _)| !name.starts_with('_'));
    let clear = table_page(frame, &sheet.view, &sheet.file, sheet.question.table);
    html! {
        details.filters open[is_filtered] {
            summary { (frame.text(say::FILTER)) }
            form method="get" action=(format!("/dataset/{}/table", sheet.view.summary.id)) {
                @let kept = ["_search", "_sort", "_sort_desc", "_edition"];
                @let kept = sheet.question.asked().filter(|(name, _)| kept.contains(name));
                (sheet.fields(frame, kept.chain(sheet.picture.pairs())))
                div.columns {
                    @for (number, column) in sheet.table.columns().iter().take(FILTERED_MAX).enumerate() {
                        (filter(frame, sheet, column, number))
                    }
                }
                p.buttons {
                    button.button type="submit" { (frame.text(say::SHOW)) }
                    @if is_filtered { a href=(clear) { (frame.text(say::CLEAR)) } }
                }
            }
        }
    }
}

/// The fields by which a column is filtered: a list of its values where there are few, a
/// range where they can be compared, and else a word.
fn filter(frame: &Frame, sheet: &Sheet, column: &Column, number: usize) -> Markup {
    let key = column.key();
    let field = |comparison: &str, label: dela_catalogue::language::Words| {
        let name = format!("{key}__{comparison}");
        let id = format!("f{number}-{comparison}");
        html! {
            label for=(id) { (frame.text(label)) }
            input id=(id) type="text" name=(name) value=(sheet.given(&name)) autocomplete="off";
        }
    };
    let choices: Vec<&str> = column.different().take(CHOICES_MAX + 1).collect();
    let is_range = matches!(column.kind(), Kind::Number | Kind::Date);
    let are_few =
        choices.len() <= CHOICES_MAX && choices.iter().all(|choice| choice.len() <= CELL_CHARS_MAX);
    html! {
        fieldset.range[is_range] {
            legend { (title(column)) " " span.quiet { (frame.text(kind(kind_name(column.kind())))) } }
            @if is_range {
                (field("greater", say::FROM))
                (field("less", say::TO))
            } @else if are_few {
                label.hidden for=(format!("f{number}")) { (title(column)) }
                select id=(format!("f{number}")) name=(key) {
                    option value="" { (frame.text(say::ANY)) }
                    @for choice in choices.iter().filter(|choice| !choice.trim().is_empty()) {
                        option value=(choice) selected[*choice == sheet.given(key)] { (cut(choice)) }
                    }
                }
            } @else {
                (field("contains", say::CONTAINS))
            }
        }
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
