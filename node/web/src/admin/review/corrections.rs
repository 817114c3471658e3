//! The page on which a publisher corrects how a file is read, and the handling of its forms.
//!
//! Invariant: each form changes one part of the schema, and a form for an earlier reading changes
//! nothing.

use dela_catalogue::language::Words;
use dela_core::publish::blocking;
use dela_http::App;
use dela_tables::TableFile;
use dela_tables::schema::{ChartChoice, TableSchema};
use maud::{Markup, html};

use super::{
    PATH, chart, columns, coordinates, hidden_fields, is_current, layout, misfit, range, result,
    store,
};
use crate::admin::AdminUi;
use crate::admin::auth::Submitted;
use crate::admin::field::Fields;
use crate::admin::files::{self, Chosen};
use crate::admin::layout::redirect;
use crate::admin::waiting::{WaitingFile, is_misfit};
use crate::i18n::redaction::LAYOUT_FIXED;
use crate::i18n::review as msg;
use crate::page::PageResult;

/// The context shared by the correction forms.
pub(super) struct Forms<'a> {
    pub(super) ui: &'a AdminUi<'a>,
    pub(super) target: Chosen<'a>,
    pub(super) file: &'a WaitingFile,
    /// The main table, which the forms read from the disk.
    pub(super) table: Option<&'a TableFile>,
}

impl Forms<'_> {
    pub(super) fn text(&self, words: Words) -> &'static str {
        self.ui.text(words)
    }

    pub(super) fn fields(&self) -> Fields<'static> {
        Fields { language: self.ui.language(), faults: &[], kept: &[] }
    }

    /// Wraps fields in a section with a heading and a form of its own.
    pub(super) fn section(&self, id: &str, heading: Words, fields: &Markup) -> Markup {
        html! {
            section.correction id=(id) {
                h2 { (self.text(heading)) }
                form method="post" action=(self.ui.path(PATH)) {
                    (hidden_fields(self.ui, self.target, self.file))
                    (fields)
                }
            }
        }
    }

    /// Returns the button that submits one kind of correction.
    pub(super) fn button(&self, action: &str) -> Markup {
        html! { p { button.button type="submit" name="do" value=(action) { (self.text(msg::SHOW_RESULT)) } } }
    }
}

/// Returns the page. `from` is the position of the first column in the form.
pub(super) fn page(forms: &Forms<'_>, done: &str, from: usize) -> Markup {
    let Forms { ui, target, file, table } = *forms;
    let fault = match done {
        "look-again" => Some(msg::LOOK_AGAIN),
        "no-table" => Some(msg::NO_TABLE_LEFT),
        range::BAD_RANGE => Some(msg::BAD_RANGE),
        columns::NAME_TAKEN => Some(msg::NAME_TAKEN),
        columns::UNKNOWN_TOTAL => Some(msg::UNKNOWN_TOTAL),
        _ => None,
    };
    let back = super::back(ui, target);
    let schema = file.schemas.first();
    let is_chosen = schema.is_some_and(|schema| matches!(schema.chart, ChartChoice::Chosen(_)));
    let main = html! {
        h1 { (ui.text(msg::CORRECT)) }
        p { (ui.text(msg::LEAD)) }
        @if let Some(fault) = fault { p.errors role="alert" { (ui.text(fault)) } }
        @else if is_chosen && file.chart.is_none() { p.errors role="alert" { (ui.text(msg::NOT_DRAWN)) } }
        @else if done == "corrected" { p.done role="status" { (ui.text(msg::IS_CORRECTED)) } }
        (chart::candidates(ui, target, file))
        div.preview { (result(ui, target, file, table)) }
        (misfit(ui, target, file))
        p.buttons { a.button href=(back) { (ui.text(msg::DONE)) } (super::redaction::link(ui, target)) }
        @if let Some(schema) = schema {
            (layout::main_table(forms))
            @if file.read.redacted().is_some() { p.quiet { (ui.text(LAYOUT_FIXED)) } } @else {
                (layout::letters(forms, &schema.dialect))
                (range::form(forms, &schema.dialect))
                (layout::rows(forms, &schema.dialect))
            }
            (columns::form(forms, schema, from))
            (coordinates::form(forms, schema))
            (chart::form(forms, schema))
            form method="post" action=(ui.path(PATH)) {
                (hidden_fields(ui, target, file))
                p.buttons {
                    a.button href=(back) { (ui.text(msg::DONE)) }
                    button.plain type="submit" name="do" value="start-over" { (ui.text(msg::START_OVER)) }
                }
            }
        }
    };
    ui.around(ui.text(msg::CORRECT), "/share/datasets", &main)
}

/// Reads the file by one correction, and redirects to the result.
pub(super) async fn submit(
    app: &App,
    submitted: &Submitted,
    target: Chosen<'_>,
    file: WaitingFile,
) -> PageResult {
    let Submitted { signed, fields } = submitted;
    let (language, action) = (signed.language(), fields.one("do"));
    let from = Some(("from", fields.one("from"))).filter(|(_, from)| !from.is_empty());
    let show = |done| {
        redirect(language, PATH, [target.pair(), ("done", done)].into_iter().chain(from), "")
    };
    let current = file.schemas.first().zip(file.editable_schema());
    let Some((read, mut schema)) = current.filter(|_| is_current(&file, fields.one("shown")))
    else {
        return show("look-again");
    };
    let mut fault = None;
    if is_misfit(read) && file.chart.is_none() {
        // The chart was turned off because of the misfit, not by the publisher.
        schema.chart = ChartChoice::Automatic;
    }
    match action {
        "table" => schema = layout::choose_table(&file, fields).unwrap_or(schema),
        "range" => fault = range::apply(&mut schema, &read.dialect, fields),
        "crs" => coordinates::apply(&mut schema, fields),
        "letters" => layout::set_letters(&mut schema, &read.dialect, fields),
        "rows" | "columns" => {
            let (file, read, fields) = (file.clone(), read.clone(), fields.clone());
            (schema, fault) = blocking(move || {
                let table = file.table();
                if fields.one("do") == "rows" {
                    layout::set_rows(&mut schema, &read.dialect, table.as_ref(), &fields);
                    return Ok((schema, None));
                }
                let fault = columns::apply(&mut schema, &read, table.as_ref(), &fields);
                Ok((schema, fault))
            })
            .await?;
        }
        "candidate" => {
            let (file, number) = (file.clone(), fields.one("candidate").parse().ok());
            schema = blocking(move || Ok(chart::with_candidate(schema, &file, number))).await?;
        }
        "chart" | "suggest-chart" | "no-chart" => chart::apply(&mut schema, &file, fields),
        _ => {}
    }
    let schemas: Vec<TableSchema> =
        if action == "start-over" { Vec::new() } else { file.with_main(schema) };
    let corrected = file.corrected(&app.publisher, schemas).await;
    let corrected = corrected.map_err(|error| files::review_failed(error, language))?;
    if corrected.schemas.is_empty() {
        return show("no-table");
    }
    store(app, signed, target, corrected);
    match target {
        Chosen::Draft(_) if action == "candidate" => {
            redirect(language, "/share/dataset", [target.pair()], "")
        }
        Chosen::Dataset(_) if matches!(action, "reread" | "candidate") => {
            redirect(language, files::PATH, [target.pair()], "waiting")
        }
        _ => show(fault.unwrap_or("corrected")),
    }
}
