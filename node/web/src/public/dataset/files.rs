//! The shared files on a dataset page, with the first rows of their tables.
//!
//! The rows, warnings and chart come from records that the agency signed, so they are shown even if
//! the file cannot be fetched. Only maps, remarks and the marks of odd cells need the file.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use dela_catalogue::language::Words;
use dela_catalogue::links::Link;
use dela_core::files::availability::is_served;
use dela_core::files::cache::DatasetRef;
use dela_core::files::tables::{edition_schema, table_list};
use dela_files::EditionSchema;
use dela_http::app::App;
use dela_http::error::ApiError;
use dela_http::tables::citation;
use dela_http::tables::urls::{Extent, download};
use dela_protocol::api::DatasetView;
use dela_protocol::edition::{ColumnOutline, DataFile, Edition, TableOutline};
use dela_tables::Warning;
use dela_tables::schema::{ChartChoice, Status, TableSchema};
use dela_tables::{Chart, Field, Kind, Table};
use maud::{Html, html};

use super::code_samples::{examples, row_examples};
use super::decimals::Decimals;
use super::distributions::size;
use super::origin::{Origins, extract_warning, original_name};
use super::{changes, multi_file, reading, url};
use crate::components::data_table::{Cell, Column, DataTable, Flow};
use crate::components::drill::Drill;
use crate::components::file_pages::{self, FilePage};
use crate::components::html_source::HtmlSource as _;
use crate::components::layout::Frame;
use crate::components::text::shorten;
use crate::components::time;
use crate::components::visualisation::Figure;
use crate::components::visualisation::caption::Caption;
use crate::components::visualisation::home::Home;
use crate::components::{external_link, map, visualisation};
use crate::i18n::dataset::ISSUED;
use crate::i18n::links::READ;
use crate::i18n::multi_file::{EACH_FILE, SHOW_FILE};
use crate::i18n::reading::{SHOW_CHANGES, SINCE_PREVIOUS};
use crate::i18n::table::COPY_CITATION;
use crate::i18n::{files as msg, general};
use crate::public::table::{self, truncate};
use dela_core::query::file_groups::MultiFileTable;

/// How many tables are shown with their rows: the page stays below 100 kB.
const TABLES_SHOWN: usize = 3;

/// How many columns of a table are shown; its own page has more.
const COLUMNS_SHOWN: usize = 12;

/// How many rows are shown. An honest node signs this many, but others may sign more.
const ROWS_SHOWN: usize = 10;

/// How many columns of one file are listed.
const LISTED: usize = 40;

/// The most characters of a column's description that are shown or typed: a paragraph.
pub(crate) const DESCRIPTION_CHARS_MAX: usize = 500;

/// Returns the path of a file, which is the same for all its editions.
pub(crate) fn address(view: &DatasetView, file: &DataFile) -> String {
    format!("/dataset/{}/file/{}", view.summary.id, url::segment(&file.name))
}

/// Returns the address of the page of a table.
pub(crate) fn table_page(frame: &Frame, view: &DatasetView, name: &str, table: usize) -> String {
    let number = table.to_string();
    let pairs = [("_file", name)].into_iter().chain((table > 0).then_some(("_table", &*number)));
    frame.url(&format!("/dataset/{}/table", view.summary.id), pairs)
}

/// The signed schemas of the files on a dataset's page, and its main table if that is loaded.
#[derive(Debug, Default)]
pub(crate) struct Tables {
    /// The schemas by file name: of the files whose rows are shown, or that have sheets or no table.
    schemas: BTreeMap<String, EditionSchema>,
    main: Option<Arc<Table>>,
    /// The files that are shown as parts of a multi-file table.
    parts: BTreeSet<String>,
    /// Those tables. The first leads the page, if it answers for the dataset.
    merged: Shown,
    leading_file: Option<LeadingFile>,
    /// The page of the list of files.
    page: FilePage,
    names_on_page: BTreeSet<String>,
    /// The lasting addresses of the files that are whole tables, by their names.
    addresses: BTreeMap<String, String>,
}

impl Tables {
    /// Reads the schemas from the disk.
    pub(crate) fn load(
        app: &App,
        view: &DatasetView,
        main: Option<Arc<Table>>,
        frame: &Frame,
        files_from: &str,
    ) -> Result<Self, ApiError> {
        let mut tables = Self { main, ..Self::default() };
        tables.group_files(app, view, frame)?;
        tables.choose_page(view, files_from);

        let agency = view.summary.agency;
        let dataset = view.summary.id;
        let mut schemas = BTreeMap::new();
        for (file, edition, has_rows) in tables.listed_files(view) {
            // A table with a title may be one of many sheets.
            let needs_schema = has_rows
                || schemas.is_empty()
                || edition.tables.first().is_none_or(|table| !table.title.is_empty());
            if needs_schema {
                let named = DatasetRef { agency, dataset };
                let schema = edition_schema(&app.index, named, &file.name, &edition.file)?;
                schemas.extend(schema.map(|schema| (file.name.clone(), schema)));
            }
        }
        Ok(Self { schemas, ..tables })
    }

    /// Shows the multi-file tables, and finds the file that leads the page if none of them does.
    fn group_files(
        &mut self,
        app: &App,
        view: &DatasetView,
        frame: &Frame,
    ) -> Result<(), ApiError> {
        let groups = app.index.file_groups(view)?;
        let mut leading_name =
            view.files.iter().find(|file| file.has_table()).map(|file| file.name.clone());
        let served_tables = if is_served(&app.index, &view.summary.agency) {
            groups.tables().collect()
        } else {
            Vec::new()
        };
        for (index, table) in served_tables.into_iter().enumerate() {
            let is_first = index == 0;
            if is_first {
                leading_name = table.lone_file().map(str::to_owned);
            }
            if table.lone_file().is_some() {
                continue;
            }
            self.add_multi_file_table(app, frame, view, &table, is_first)?;
            self.parts.extend(table.files);
        }

        let separate_files = view.files.iter().filter(|file| !self.parts.contains(&file.name));
        self.addresses =
            separate_files.map(|file| (file.name.clone(), groups.address_of(&file.name))).collect();
        self.leading_file = leading_name.map(|name| LeadingFile {
            note: table::files::about_others(frame, &groups, &name, |table| {
                table_page(frame, view, table, 0)
            }),
            name,
        });
        Ok(())
    }

    /// Puts the leading table at the top of the page, and any other in the list of files.
    fn add_multi_file_table(
        &mut self,
        app: &App,
        frame: &Frame,
        view: &DatasetView,
        table: &MultiFileTable,
        is_leading: bool,
    ) -> Result<(), ApiError> {
        let shown = multi_file::show(app, frame, view, table, is_leading)?;
        let merged = &mut self.merged;
        merged.technical = html! { (merged.technical) h3 { (table.name) } (shown.technical) };
        if is_leading {
            merged.lead = html! { div.files { (shown.lead) } };
            merged.actions = shown.actions;
            merged.image = shown.image;
        } else {
            merged.list = html! {
                (merged.list)
                article.file { h3 { (table.name) } (shown.lead) (shown.actions) }
            };
        }
        Ok(())
    }

    /// Chooses the files to list. The pages have the separate files first, and then the latest parts.
    fn choose_page(&mut self, view: &DatasetView, from: &str) {
        let names = view.files.iter().map(|file| &file.name);
        let (parts, mut all): (Vec<_>, Vec<_>) = names.partition(|name| self.parts.contains(*name));
        all.extend(parts.into_iter().rev());

        self.page = FilePage::new(all.len(), from);
        self.names_on_page = self.page.of(&all).iter().map(|name| (*name).clone()).collect();
    }

    /// Returns the signed schema of the first table.
    pub(crate) fn main_schema(&self, view: &DatasetView) -> Option<&TableSchema> {
        let file = view.files.iter().find(|file| file.has_table())?;
        self.schemas.get(&file.name)?.tables.first()
    }

    fn as_leading_file(&self, file: &DataFile) -> Option<&LeadingFile> {
        self.leading_file.as_ref().filter(|leading| leading.name == file.name)
    }

    /// Returns each file with its newest edition, and whether the page shows its rows.
    fn listed_files<'a>(
        &self,
        view: &'a DatasetView,
    ) -> impl Iterator<Item = (&'a DataFile, &'a Edition, bool)> {
        let mut tables_seen = 0;
        let is_listed = |file: &&DataFile| {
            self.names_on_page.contains(&file.name) || self.as_leading_file(file).is_some()
        };
        view.files.iter().filter(is_listed).filter_map(move |file| {
            let is_separate_table = file.has_table() && !self.parts.contains(&file.name);
            tables_seen += usize::from(is_separate_table);
            let shows_rows = is_separate_table
                && (tables_seen <= TABLES_SHOWN || self.as_leading_file(file).is_some());
            Some((file, file.newest()?, shows_rows))
        })
    }
}

/// The file that answers for its dataset.
#[derive(Debug)]
struct LeadingFile {
    name: String,
    /// The note on the files like it.
    note: Html,
}

/// The main table of a file in brief.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Glance<'a> {
    /// The name of the file.
    pub(crate) name: &'a str,
    pub(crate) outline: Option<&'a TableOutline>,
    pub(crate) schema: Option<&'a TableSchema>,
    pub(crate) chart: Option<&'a Chart>,
    pub(crate) table: Option<&'a Table>,
}

impl Glance<'_> {
    /// Shows the warnings, the figures and the first rows.
    pub(crate) fn show(&self, frame: &Frame) -> Html {
        let warnings = reading::warnings(frame, self.warnings());
        html! { (warnings) (self.figures(frame, None)) (self.rows(frame)) }
    }

    fn warnings(&self) -> &[Warning] {
        let signed = self.schema.map(|schema| schema.warnings.as_slice());
        self.table.map(Table::warnings).or(signed).unwrap_or_default()
    }

    /// Shows the map and the chart, or the chart first if the publisher chose it. `page` is the URL of
    /// the table's page.
    pub(super) fn figures(&self, frame: &Frame, page: Option<&str>) -> Html {
        let map = self.table.and_then(|table| map::glance(frame, table, page)).unwrap_or_default();
        let chart = self.chart.map_or_default(|chart| self.draw_chart(frame, chart, page));
        let is_publishers_chart =
            self.schema.is_some_and(|schema| matches!(schema.chart, ChartChoice::Chosen(_)));
        if is_publishers_chart {
            html! { (chart) (map) }
        } else {
            html! { (map) (chart) }
        }
    }

    /// Draws a chart. If there is a table `page` and a schema, its bars link to their rows.
    fn draw_chart(&self, frame: &Frame, chart: &Chart, page: Option<&str>) -> Html {
        let (Some(page), Some(schema)) = (page, self.schema) else {
            return visualisation::figure(frame, chart);
        };
        let with_home = match (Home::of(frame), self.table) {
            (Some(home), Some(table)) => home.with_line_of(chart, table),
            _ => None,
        };
        let chart = with_home.as_ref().unwrap_or(chart);

        let is_column = |key: &str| schema.columns.iter().any(|column| column.name == key);
        let axis_column = self.table.and_then(|table| table.column(&chart.along));
        let axis_is_text = schema
            .columns
            .iter()
            .any(|column| column.name == chart.along && column.kind == Some(Kind::Text));
        // Without the table, a label is taken as a cell's value only if it is text and not
        // shortened.
        let is_value = |label: &str| match axis_column {
            Some(axis_column) => axis_column.different().any(|value| value.trim() == label),
            None => axis_is_text && !label.ends_with('…'),
        };
        let drills = Drill::of_bars(chart, is_column, is_value);
        let caption = Caption::new(frame.language, chart, None);
        let caption =
            caption.map(|caption| caption.leading_to(drills).with_home_line(with_home.is_some()));
        html! { @if let Some(caption) = caption {
            (reading::warnings(frame, &chart.warnings))
            (Figure::from(caption).show(frame, Some(&map::Links::to_page(page))))
        } }
    }

    fn rows(&self, frame: &Frame) -> Html {
        html! {
            @if let Some(outline) = self.outline { (self.first_rows(frame, outline)) }
            @if let Some(table) = self.table { (reading::remarks(frame, table)) }
        }
    }

    /// Shows the first rows, without geometries: those are for the map.
    fn first_rows(&self, frame: &Frame, outline: &TableOutline) -> Html {
        let has_one_column = outline.columns.len() == 1;
        let columns = outline.columns.iter().enumerate();
        let columns = columns.filter(|(_, column)| column.kind != "geometry" || has_one_column);
        let columns: Vec<(usize, &ColumnOutline)> = columns.take(COLUMNS_SHOWN).collect();
        let rows = || outline.first_rows.iter().take(ROWS_SHOWN);

        let is_odd = |column: &ColumnOutline, value: &str| {
            let column = self.table.and_then(|table| table.column(&column.name));
            column.is_some_and(|column| column.is_odd(value))
        };
        let has_odd = columns.iter().any(|(place, column)| {
            rows().filter_map(|row| row.get(*place)).any(|value| is_odd(column, value))
        });

        let decimals = Decimals::of_outline(frame.language, outline, self.schema, self.table);
        let heading = |(_, column): &(usize, &ColumnOutline)| {
            let unit = truncate(&column.unit);
            Column::new(column_title(self.schema, column), Flow::of_kind(&column.kind))
                .with_note(Some(&unit))
        };
        let cells = |row: &Vec<String>| -> Vec<Cell> {
            let cell = |(place, column): &(usize, &ColumnOutline)| {
                let value = row.get(*place).map_or("", String::as_str);
                let is_odd = is_odd(column, value);
                Cell::new(reading::cell(frame, &decimals.show(&column.name, value, is_odd), is_odd))
            };
            columns.iter().map(cell).collect()
        };

        let name = format!("{} {}", frame.text(msg::FIRST_ROWS), self.name);
        let headings = columns.iter().map(heading).collect();
        let data_table = DataTable::new(&name, headings, rows().map(cells).collect());
        html! {
            (data_table.with_caption(&outline.title).show())
            @if columns.len() < outline.columns.len() {
                p.quiet.rests { (table::column_chooser::count(frame, columns.len(), outline.columns.len())) }
            }
            @if has_odd { (reading::odd_legend(frame)) }
        }
    }
}

/// Returns the title that a schema gives a column, or else the column's name.
pub(crate) fn column_title(schema: Option<&TableSchema>, column: &ColumnOutline) -> String {
    let mut stated = schema.into_iter().flat_map(|schema| &schema.columns);
    let title = stated
        .find(|declared| declared.name == column.name)
        .and_then(|declared| declared.title.as_deref());
    truncate(title.unwrap_or(&column.name))
}

/// The parts of a dataset's page that come from its files.
#[derive(Debug, Clone, Default)]
pub(super) struct Shown {
    /// The links to the rows and the download of the main table.
    pub(super) actions: Html,
    /// The figures of the main table, or else its first rows.
    pub(super) lead: Html,
    /// The URL of a picture of its first figure.
    pub(super) image: Option<String>,
    pub(super) list: Html,
    /// The checksums, and the code that reads the files.
    pub(super) technical: Html,
}

/// Renders a dataset's files. The leading file also supplies the preview and the actions at the top
/// of the page.
pub(super) fn files(frame: &Frame, view: &DatasetView, tables: &Tables) -> Shown {
    let origins = Origins::of(view);
    let mut shown = tables.merged.clone();
    let mut articles = Vec::new();
    let mut parts = Vec::new();
    let computed_chart = tables.main.as_deref().map(Table::default_chart);

    for (file, edition, has_rows) in tables.listed_files(view) {
        let schema = tables.schemas.get(&file.name);
        let origin = origins.of_file(&file.name);
        let leading = tables.as_leading_file(file);
        let is_part = tables.parts.contains(&file.name);
        let link_name = tables.addresses.get(&file.name).unwrap_or(&file.name);

        let chart = match &computed_chart {
            Some(computed) => computed.as_ref(),
            None => schema.and_then(|signed| signed.chart.as_ref()),
        };
        let glance = Glance {
            name: &file.name,
            outline: if has_rows { edition.tables.first() } else { None },
            schema: if has_rows { schema.and_then(|schema| schema.tables.first()) } else { None },
            chart,
            table: if leading.is_some() { tables.main.as_deref() } else { None },
        };

        let warnings = html! {
            @if let (Some(origin), Some(table)) = (origin, glance.outline) { (extract_warning(frame, origin, table)) }
            (reading::doubts(frame, glance.warnings()))
        };
        let masking = reading::masking(frame, glance.warnings());

        let content = if let Some(LeadingFile { note, .. }) = leading {
            let link = |form: &str| {
                frame
                    .url(&format!("/dataset/{}/{form}", view.summary.id), [("_file", &**link_name)])
            };
            let figures = glance.figures(frame, Some(&link("table")));
            shown.image = (!figures.is_empty()).then(|| link("chart.png"));
            let (preview, below_preview) = if shown.image.is_some() {
                (figures, glance.rows(frame))
            } else {
                (glance.rows(frame), figures)
            };
            let quote = shown.image.as_ref().map(|_| link("quote"));
            shown.actions =
                actions(frame, view, file, (link_name, msg::SHOW_ALL), quote.as_deref());
            shown.lead = html! { div.files { (note) (warnings) (preview) (masking) } };
            below_preview
        } else {
            let label = if is_part { SHOW_FILE } else { msg::SHOW_ALL };
            html! { (actions(frame, view, file, (link_name, label), None)) (warnings) (glance.rows(frame)) (masking) }
        };

        let status = glance.schema.map(|schema| schema.status).or(glance.table.map(Table::status));
        shown.technical = html! {
            (shown.technical)
            h3 { (file.name) }
            @if glance.outline.is_some() { (reading::status(frame, status.unwrap_or(Status::Inferred))) }
            (checksums(edition))
            @if !is_part { (code_samples(frame, view, (file, edition), link_name)) }
        };

        let article =
            file_article(frame, view, (file, edition), (origin, schema), &glance, &content);
        if is_part {
            parts.push(article);
        } else {
            articles.push(article);
        }
    }

    shown.list = files_section(frame, view, tables, &shown.list, (&parts, &articles));
    shown
}

/// Shows the section with the other multi-file tables, their parts, and the separate files.
fn files_section(
    frame: &Frame,
    view: &DatasetView,
    tables: &Tables,
    merged: &Html,
    (parts, articles): (&[Html], &[Html]),
) -> Html {
    let page = &tables.page;
    let url = |from: &str| {
        frame.url(&format!("/dataset/{}", view.summary.id), [(file_pages::FROM, from)])
    };
    html! {
        @if !view.files.is_empty() {
            section.files aria-labelledby="files" {
                h2 #files { (frame.text(general::FILES)) }
                (merged)
                (page.links(frame, url))
                @if !parts.is_empty() { details #parts open[page.is_later()] {
                    summary { (frame.text(EACH_FILE)) " (" (tables.parts.len()) ")" }
                    @for article in parts { (article) }
                } }
                @for article in articles { (article) }
            }
        }
    }
}

fn actions(
    frame: &Frame,
    view: &DatasetView,
    file: &DataFile,
    (link_name, label): (&str, Words),
    quote: Option<&str>,
) -> Html {
    html! {
        div.toolbar {
            @if file.has_table() {
                a.main href=(table_page(frame, view, link_name, 0)) { (frame.text(label)) span.hidden { ": " (file.name) } }
            }
            @if let Some(link) = quote { (table::actions::quote_link(frame, link)) }
            a href=(address(view, file)) download=(file.name) { (frame.text(general::DOWNLOAD)) span.hidden { ": " (file.name) } }
        }
    }
}

/// States how the newest edition differs from the one before, and links to the details.
fn change_summary(
    frame: &Frame,
    view: &DatasetView,
    file: &DataFile,
    schema: Option<&EditionSchema>,
) -> Html {
    let [newest, previous, ..] = file.editions.as_slice() else { return html! {} };
    // The edition that the counts refer to may have been deleted.
    let signed_changes =
        schema.and_then(|schema| schema.changes).filter(|changes| changes.since == previous.file);
    html! {
        @if !newest.tables.is_empty() {
            p {
                @if let Some(signed_changes) = signed_changes {
                    (frame.text(SINCE_PREVIOUS)) " " (changes::counts(frame, signed_changes.counts)) ". "
                }
                a href=(changes::address(frame, view, &file.name, newest.file)) {
                    (frame.text(SHOW_CHANGES)) span.hidden { ": " (file.name) }
                }
            }
        }
    }
}

/// Shows one file around `content`. `origin` is the link that it was fetched from, if any.
fn file_article(
    frame: &Frame,
    view: &DatasetView,
    (file, edition): (&DataFile, &Edition),
    (origin, schema): (Option<&Link<'_>>, Option<&EditionSchema>),
    glance: &Glance<'_>,
    content: &Html,
) -> Html {
    html! {
            article.file {
            h3 { @if origin.is_some() { (original_name(file)) } @else { (file.name) } }
            p.tags {
                @if let Some(table) = edition.tables.first() {
                        span.tag { (rows(frame, table.rows)) }
                }
                @if let Some(size) = size(frame.language, &edition.bytes.to_string()) { span.quiet { (size) } }
                span.quiet {
                        (frame.text(if origin.is_some() { READ } else { ISSUED })) " "
                        (time::day(edition.issued_at))
                    @if let Some(origin) = origin { " " (frame.text(general::FROM)) " " (external_link::address(&origin.address)) }
                }
            }
            (change_summary(frame, view, file, schema))
            @if let Some(refusal) = schema.and_then(|schema| schema.no_table.as_ref()) {
                    (reading::no_table(frame, refusal))
            }
            (content)
            (sheet_list(frame, view, &file.name, edition, schema))
            @if let Some(table) = glance.outline { (column_descriptions(frame, &table.columns)) }
                (citations(frame, view, file))
        }
    }
}

/// Lists the tables of a file that has several.
fn sheet_list(
    frame: &Frame,
    view: &DatasetView,
    name: &str,
    edition: &Edition,
    schema: Option<&EditionSchema>,
) -> Html {
    let tables = table_list(edition, schema);
    html! {
        @if tables.len() > 1 {
            details {
                summary { (frame.text(general::SHEETS)) " (" (tables.len()) ")" }
                ul {
                    @for (number, (title, count)) in tables.into_iter().enumerate() {
                        li {
                            a href=(table_page(frame, view, name, number)) {
                                @if title.is_empty() { (number + 1) } @else { (truncate(title)) }
                            }
                            @if let Some(count) = count { " – " (rows(frame, count)) }
                        }
                    }
                }
            }
        }
    }
}

/// Formats a number of rows with its noun.
pub(crate) fn rows(frame: &Frame, count: u64) -> String {
    frame.counted(count, [general::ROW, general::ROWS])
}

/// Returns the label of a column type.
pub(crate) fn kind(name: &str) -> Words {
    match name {
        "number" => msg::NUMBER,
        "date" => msg::DATE,
        "boolean" => msg::BOOLEAN,
        "code" => msg::CODE,
        "geometry" => msg::GEOMETRY,
        _ => msg::TEXT,
    }
}

/// Lists the columns of an outline that have a description.
fn column_descriptions(frame: &Frame, columns: &[ColumnOutline]) -> Html {
    descriptions(
        frame,
        columns.iter().map(|column| (&*column.name, &*column.kind, &*column.description)),
    )
}

/// Lists the columns of a stored table that have a description.
pub(crate) fn described_columns(frame: &Frame, fields: &[Field]) -> Html {
    let columns = fields.iter().filter_map(|field| {
        Some((field.key(), table::kind_name(field.column().kind()), field.column().description()?))
    });
    descriptions(frame, columns)
}

/// Lists columns by their names, types and descriptions.
fn descriptions<'a>(
    frame: &Frame,
    columns: impl Iterator<Item = (&'a str, &'a str, &'a str)>,
) -> Html {
    let explained: Vec<_> = columns.filter(|(.., text)| !text.is_empty()).take(LISTED).collect();
    html! {
        @if !explained.is_empty() {
            details {
                summary { (frame.text(msg::COLUMNS)) }
                dl {
                    @for (name, kind_name, text) in explained {
                        dt { (truncate(name)) ", " (frame.text(kind(kind_name))) }
                        dd { (shorten(text, DESCRIPTION_CHARS_MAX)) }
                    }
                }
            }
        }
    }
}

/// Shows code samples that load the file or its rows.
fn code_samples(
    frame: &Frame,
    view: &DatasetView,
    (file, edition): (&DataFile, &Edition),
    link_name: &str,
) -> Html {
    let rows_url = format!("/api/v1/datasets/{}/rows", view.summary.id);
    let rows_url =
        download(&rows_url, "csv", &[("_file", link_name), ("_typed", "true")], Extent::Whole);
    let Some(table) = edition.tables.first() else {
        let format = dela_catalogue::shared_files::format(&file.name, &edition.media_type).key;
        let address = frame.absolute(&address(view, file));
        return address.map_or_default(|address| examples(frame, &address, &format));
    };
    let text_columns =
        table.columns.iter().filter(|column| matches!(column.kind.as_str(), "text" | "code"));
    let text_columns: Vec<&str> = text_columns.map(|column| column.name.as_str()).collect();
    frame.absolute(&rows_url).map_or_default(|address| row_examples(frame, &address, &text_columns))
}

/// Lists the editions of a file, each with its citation and links.
fn citations(frame: &Frame, view: &DatasetView, file: &DataFile) -> Html {
    let site_url = frame.absolute("/").unwrap_or_default();
    let address = address(view, file);
    let has_table = file.newest().is_some_and(|edition| !edition.tables.is_empty());
    let heading = if file.editions.len() > 1 { msg::EDITIONS } else { msg::CITE };

    html! {
        details {
            summary { (frame.text(heading)) }
            dl { @for (number, edition) in file.editions.iter().enumerate() {
                @let day = time::day(edition.issued_at);
                @let is_newest = number == 0;
                @let has_predecessor = number + 1 < file.editions.len();
                dt { (frame.text(if is_newest { msg::NEWEST } else { msg::EARLIER })) ", " (day) }
                @let citation_text = citation(&site_url, view, file, edition, frame.language);
                dd { (citation_text) }
                dd {
                    a href=(format!("{address}?edition={}", edition.file)) {
                        (frame.text(general::DOWNLOAD)) span.hidden { " " (day) }
                    }
                    @if has_table && has_predecessor {
                        " · " a href=(changes::address(frame, view, &file.name, edition.file)) {
                            (frame.text(SHOW_CHANGES)) span.hidden { " " (day) }
                        }
                    }
                    @if is_newest {
                        " " button.small type="button" hidden data-copy=(citation_text) data-copied=(frame.text(general::COPIED)) {
                            (frame.text(COPY_CITATION))
                        }
                    }
                }
            } }
        }
    }
}

fn checksums(edition: &Edition) -> Html {
    html! {
        dl {
            dt { "BLAKE3" }
            dd { code.id { (edition.file) } }
            dt { "SHA-256" }
            dd { code.id { (edition.sha256) } }
        }
    }
}
