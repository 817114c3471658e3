//! Lets staff state which of a dataset's files are parts of one table, and change or undo that.
//!
//! Invariant: no answer is preselected, because either mistake gives readers wrong sums.

use axum::Router;
use axum::routing::get;
use dela_catalogue::language::{Words, words};
use dela_core::publish::grouping;
use dela_core::query::file_groups::FileGroups;
use dela_core::query::{DatasetName, Index};
use dela_http::App;
use dela_http::error::ApiError;
use dela_http::request::run_to_completion;
use dela_protocol::api::{DatasetView, TableChange};
use dela_protocol::file_grouping::StatedTable;
use dela_protocol::id::EntityId;
use maud::{Html, html};

use super::auth::{Fields, SignedIn, Submitted};
use super::files::{self, own_dataset};
use super::layout::redirect;
use super::{AdminUi, calendar};
use crate::page::PageResult;
use crate::public::dataset::files::table_page;
use crate::public::dataset::multi_file::at_hand;
use crate::public::table::files::count;

pub(super) const PATH: &str = "/share/files/tables";

const QUESTION: Words = words(
    "Är de här filerna delar av en tabell, eller skilda tabeller?",
    "Are these files parts of one table, or separate tables?",
);
const QUESTION_HINT: Words = words(
    "Delar har olika rader, som en fil per månad, och räknas ihop. Årgångar av ett register är \
     skilda tabeller. Du kan ändra svaret senare.",
    "Parts have different rows, as with one file for each month, and are added up. Snapshots of a \
     register are separate tables. You can change the answer later.",
);
const LIKE_TABLE: Words =
    words("De liknar filerna i tabellen", "They resemble the files of the table");
const PARTS: Words = words("Delar av en tabell", "Parts of one table");
const SEPARATE: Words = words("Skilda tabeller", "Separate tables");
const TITLE: Words = words("Tabeller av flera filer", "Multi-file tables");
const CHANGE: Words =
    words("Ändra tabellens filer och perioder", "Change the table's files and periods");
const LEAD: Words = words(
    "Besökare söker i, summerar och laddar ner en sådan tabell som en helhet. Filerna ändras inte.",
    "Visitors search, sum and download such a table as a whole. The files are not changed.",
);
const FILES: Words = words("Filer som ingår", "Files that are included");
const NEW_TABLE: Words = words("Ny tabell", "New table");
const NAME: Words = words("Namn, till exempel fakturor", "Name, such as invoices");
const CREATE: Words = words("Skapa tabellen", "Create the table");
pub(super) const SAVE: Words = words("Spara", "Save");
const DISSOLVE: Words = words("Lös upp tabellen", "Dissolve the table");
const PATTERN: Words =
    words("Nya filer läggs till om de heter", "New files are added if they are named");
const UNDO: Words = words("Ta bort regeln", "Remove the rule");
const RENAMED: Words = words("Har en kolumn bytt namn?", "Has a column been renamed?");
const COLUMN: Words = words("Kolumnen", "The column");
const SAME_AS: Words = words("är samma som", "is the same as");
const JOIN: Words = words("Slå ihop kolumnerna", "Join the columns");
const LACKING: Words = words("saknas i", "is missing from");
pub(super) const SAVED: Words = words("Ändringen är sparad.", "The change is saved.");

pub(super) fn routes() -> Router<App> {
    Router::new().route(PATH, get(show).post(save))
}

/// Shows the open question and the tables on a dataset's page for staff. It reads the disk.
pub(super) fn summary(app: &App, ui: &AdminUi<'_>, view: &DatasetView) -> Result<Html, ApiError> {
    let groups = app.index.file_groups(view)?;
    let tables: Vec<_> = groups.tables().collect();
    // Staff often go on to the public page, which has a chart only of a table that is built.
    if let Some(first) = tables.first().filter(|table| table.lone_file().is_none()) {
        at_hand(app, first);
    }

    let sheets =
        view.files.iter().filter_map(|file| file.newest()).flat_map(|newest| &newest.tables);
    let dataset = view.summary.id;
    Ok(html! {
        (grouping_question(ui, dataset, &groups))
        @for table in &tables {
            p { a href=(table_page(ui.frame, view, &table.address, 0)) { (table.name) } ": " (count(ui.frame, table)) }
            @if let Some(stated) = &table.calendar {
                (calendar::strip(ui, stated))
            } @else if let Some(proposed) = app.publisher.review().proposed_calendar(&groups, table)? {
                (calendar::question(ui, table, &proposed))
            }
        }
        @if sheets.count() > 1 || groups.listed_tables().next().is_some() {
            p { a #tables href=(ui.path_with(PATH, [("dataset", &*dataset.to_string())])) { (ui.text(CHANGE)) } }
        }
    })
}

/// Asks about the first group of like files that nobody has decided on.
fn grouping_question(ui: &AdminUi<'_>, dataset: EntityId, groups: &FileGroups<'_>) -> Html {
    let Some(&first) = groups.undecided().first() else { return html! {} };
    let mut files = groups.joined_with(first);
    let table = files.iter().find_map(|file| groups.grouping().table_of(file));
    files.retain(|file| !groups.grouping().is_decided(file));
    files.sort();
    html! { section.preview #like-files {
        h2 { (ui.text(QUESTION)) }
        p { (files.join(", ")) }
        @if let Some(table) = table { p { (ui.text(LIKE_TABLE)) " " (table.name) "." } }
        p.hint { (ui.text(QUESTION_HINT)) }
        (ui.form(PATH, &[("dataset", &dataset), ("table", &first)], &html! {
            @for file in &files { input type="hidden" name="file" value=(file); }
            p.buttons { (button(ui, "parts", PARTS)) (button(ui, "separate", SEPARATE)) }
        }))
    } }
}

pub(super) fn button(ui: &AdminUi<'_>, action: &str, label: Words) -> Html {
    html! { button.button.second type="submit" name="do" value=(action) { (ui.text(label)) } }
}

async fn show(app: App, signed: SignedIn) -> PageResult {
    let dataset = own_dataset(&app, &signed.param("dataset"), signed.language()).await?;
    let is_saved = signed.param("done") == "tables";
    let node = app.clone();

    let render = move |index: &Index, ui: &AdminUi<'_>| -> Result<Html, ApiError> {
        let view = index.dataset(&DatasetName::Id(dataset))?;
        let groups = index.file_groups(&view)?;
        let back = ui.path_with(files::PATH, [("dataset", &*dataset.to_string())]);
        let main = html! {
            p.by { a href=(back) { (ui.frame.title(&view.summary.title).0) } }
            h1 { (ui.text(TITLE)) }
            @if is_saved { p.done role="status" { "✓ " (ui.text(SAVED)) } }
            p { (ui.text(LEAD)) }
            @for (number, table) in (1..).zip(groups.listed_tables()) {
                (table_forms(ui, &groups, table, number))
                @if let Some(table) = groups.table(&table.name) {
                    (calendar::forms(ui, &table, number))
                    (rename_form(ui, dataset, &table.name, &node.combiner().incomplete_columns(&table)?, number))
                }
            }
            h2 { (ui.text(NEW_TABLE)) }
            (ui.form(PATH, &[("dataset", &dataset)], &html! {
                div.field { label for="name" { (ui.text(NAME)) } input #name type="text" name="table" required; }
                (file_choices(ui, &groups, None, 0))
                p { (button(ui, "files", CREATE)) }
            }))
        };
        Ok(ui.in_layout(ui.text(TITLE), "/share/datasets", &main))
    };
    Ok(signed.show(app, render).await)
}

fn file_choices(
    ui: &AdminUi<'_>,
    groups: &FileGroups<'_>,
    table: Option<&StatedTable>,
    number: usize,
) -> Html {
    html! { fieldset {
        legend { (ui.text(FILES)) }
        @for (index, file) in groups.files().iter().enumerate() {
            @let is_part = table.is_some() && groups.grouping().table_of(&file.name) == table;
            @let id = format!("file-{number}-{index}");
            @if is_part { input type="hidden" name="was" value=(file.name); }
            @if is_part || file.has_table() { div.choice {
                input id=(id) type="checkbox" name="file" value=(file.name) checked[is_part];
                label for=(id) { (file.name) }
            } }
        }
    } }
}

fn table_forms(
    ui: &AdminUi<'_>,
    groups: &FileGroups<'_>,
    table: &StatedTable,
    number: usize,
) -> Html {
    let dataset = groups.grouping().dataset;
    let table_form =
        |content: Html| ui.form(PATH, &[("dataset", &dataset), ("table", &table.name)], &content);
    let undo_rule_form = |text: String, field: &str, value: &str| {
        table_form(
            html! { p { (text) " " button.plain type="submit" name=(field) value=(value) { (ui.text(UNDO)) } } },
        )
    };
    html! {
        h2 { (table.name) }
        (table_form(html! {
            (file_choices(ui, groups, Some(table), number))
            p.buttons { (button(ui, "files", SAVE)) (button(ui, "dissolve", DISSOLVE)) }
        }))
        @for pattern in &table.patterns { (undo_rule_form(format!("{} {pattern}.", ui.text(PATTERN)), "pattern", pattern)) }
        @for (old, new) in &table.renamed {
            (undo_rule_form(format!("{} {old} {} {new}.", ui.text(COLUMN), ui.text(SAME_AS)), "old", old))
        }
    }
}

/// Offers to join two of the columns that only some files have.
fn rename_form(
    ui: &AdminUi<'_>,
    dataset: EntityId,
    table: &str,
    columns: &[(String, Vec<String>)],
    number: usize,
) -> Html {
    if columns.len() < 2 {
        return html! {};
    }

    let column_select = |field: &str, label: Words| {
        html! { div.field {
            label for={ (field) (number) } { (ui.text(label)) }
            select id={ (field) (number) } name=(field) required {
                option value="" {}
                @for (name, _) in columns { option value=(name) { (name) } }
            }
        } }
    };

    html! {
        h3 { (ui.text(RENAMED)) }
        ul { @for (name, lacking_files) in columns { li {
            strong { (name) } " " (ui.text(LACKING)) " " (lacking_files[..lacking_files.len().min(3)].join(", "))
            @if lacking_files.len() > 3 { " … (" (lacking_files.len()) ")" }
        } } }
        (ui.form(PATH, &[("dataset", &dataset), ("table", &table)], &html! {
            (column_select("old", COLUMN)) (column_select("new", SAME_AS)) p { (button(ui, "rename", JOIN)) }
        }))
    }
}

fn read_table_change(fields: &Fields) -> TableChange {
    let mut change = TableChange::default();
    change.table = Some(fields.value("table").trim().to_owned());
    if calendar::read_answer(fields, &mut change) {
        return change;
    }
    match fields.value("do") {
        "dissolve" => change.dissolve = true,
        "separate" => change.separate = fields.all("file"),
        _ => {
            // Only the files that the form showed as parts can leave, so a newer one stays.
            change.add = fields.all("file");
            change.separate =
                fields.all("was").into_iter().filter(|file| !change.add.contains(file)).collect();
            change.drop_patterns = fields.all("pattern");
            change.rename = fields
                .all("old")
                .into_iter()
                .map(|old| (old, fields.value("new").to_owned()))
                .collect();
        }
    }
    change
}

async fn save(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let language = signed.language();
    let dataset = own_dataset(&app, fields.value("dataset"), language).await?;
    let change = read_table_change(&fields);
    run_to_completion(async move { grouping::change(&app.publisher, dataset, change).await })
        .await?;

    // These actions answer a question on the dataset's page of files, so they return there.
    let is_answer =
        matches!(fields.value("do"), "parts" | "separate" | "adds-up" | "snapshots" | "no-periods");
    let page = if is_answer { files::PATH } else { PATH };
    redirect(language, page, [("dataset", fields.value("dataset")), ("done", "tables")])
}
