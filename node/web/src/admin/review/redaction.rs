//! The forms on which a publisher masks and leaves out parts of the file under review.

use std::collections::BTreeSet;

use dela_catalogue::language::Words;
use dela_core::publish::in_language;
use dela_http::App;
use dela_tables::Comparison;
use dela_tables::redaction::{Action, Redaction, Rule, suggested_mask};
use maud::{Markup, html};

use super::corrections::Forms;
use super::{PATH, hidden_fields, is_current, store};
use crate::admin::AdminUi;
use crate::admin::auth::{Fields, Submitted};
use crate::admin::draft::{find_draft, save_draft};
use crate::admin::field::Line;
use crate::admin::files::{self, Chosen};
use crate::admin::layout::redirect;
use crate::admin::waiting::WaitingFile;
use crate::components::layout::Frame;
use crate::i18n::{redaction as msg, review};
use crate::page::PageResult;
use crate::public::dataset::files::rows;

/// The parameter that selects this page among those of the review.
pub(super) const VIEW: (&str, &str) = ("view", "redaction");

/// The beginning of the names of its actions.
pub(super) const ACTIONS: &str = "redact-";

/// How many columns a form lists, beside those that are chosen.
pub(in crate::admin) const COLUMNS_LISTED: usize = 200;

/// How many of a masked column's values are listed, so that the page stays small.
const VALUES_LISTED: usize = 1_000;

pub(in crate::admin) const COMPARISONS: [(&str, Comparison); 7] = [
    ("", Comparison::Exact),
    ("__differs", Comparison::Differs),
    ("__contains", Comparison::Contains),
    ("__startswith", Comparison::StartsWith),
    ("__greater", Comparison::Greater),
    ("__less", Comparison::Less),
    ("__isnotnull", Comparison::IsNotNull),
];

fn rules(file: &WaitingFile) -> &[Rule] {
    &file.read.redaction_rules().redaction.rules
}

fn masks_identities(rule: &Rule) -> bool {
    rule.action == Action::Mask && rule.filter.is_empty() && rule.sheet.is_none()
}

fn drops_parts(rule: &Rule) -> bool {
    rule.action == Action::DropSheet || (rule.action == Action::DropColumns && rule.sheet.is_none())
}

/// Returns the columns of the rules of one kind.
fn chosen_columns(file: &WaitingFile, is_kind: fn(&Rule) -> bool) -> Vec<String> {
    rules(file).iter().filter(|rule| is_kind(rule)).flat_map(|rule| rule.columns.clone()).collect()
}

fn column_names(file: &WaitingFile) -> Vec<String> {
    let mut seen = BTreeSet::new();
    let names = file.read.source_tables().into_iter().flat_map(|table| table.columns);
    names.filter(|name| seen.insert(name.to_lowercase())).take(COLUMNS_LISTED).collect()
}

pub(super) fn link(ui: &AdminUi<'_>, target: Chosen<'_>) -> Markup {
    html! { a.button.second href=(ui.path_with(PATH, [target.pair(), VIEW])) { (ui.text(msg::TITLE)) } }
}

/// Returns a rule in words, with the number of rows that it has selected.
fn described(frame: &Frame, file: &WaitingFile, index: usize, rule: &Rule) -> Markup {
    let count = file.read.redacted().and_then(|redacted| *redacted.report.rows.get(index)?);
    html! {
        (in_language(&rule.describe(), frame.language))
        @if let Some(count) = count { " " span.tag { (rows(frame, count as u64)) } }
    }
}

/// Lists the rules under which the file was read.
pub(super) fn summary(frame: &Frame, file: &WaitingFile) -> Markup {
    html! {
        @if !rules(file).is_empty() {
            h3 { (frame.text(msg::RULES)) }
            @if let Some(name) = file.read.redacted().and_then(|redacted| redacted.inherited_from.as_ref()) {
                p { (frame.text(msg::INHERITED)) " " (name) "." }
            }
            ul { @for (index, rule) in rules(file).iter().enumerate() { li { (described(frame, file, index, rule)) } } }
            @for detail in file.read.redaction_details() { p.warning { (in_language(detail, frame.language)) } }
            @for visible in &file.visible_values {
                details {
                    summary { (frame.text(msg::STILL_SHOWN)) " " (visible.column) }
                    p {
                        (visible.values[..visible.values.len().min(VALUES_LISTED)].join(" · "))
                        @if visible.has_more || visible.values.len() > VALUES_LISTED { " …" }
                    }
                }
            }
        }
    }
}

/// Explains why the file cannot be redacted.
pub(super) fn misfit(ui: &AdminUi<'_>, target: Chosen<'_>, file: &WaitingFile) -> Markup {
    let names = column_names(file);
    html! {
        div.errors #misfit tabindex="-1" role="alert" {
            h2 { (ui.text(msg::MISFIT)) }
            @for concern in &file.concerns { p { (in_language(&concern.message, ui.language())) } }
            @if !names.is_empty() { p { (ui.text(msg::ORIGINAL_HAS)) " " (names.join(", ")) } }
            p { a href={ (ui.path_with(PATH, [target.pair(), VIEW])) "#rules" } { (ui.text(msg::CHANGE)) } }
        }
    }
}

/// Offers to mask the rows in which the privacy check has found identity numbers.
pub(super) fn offer(ui: &AdminUi<'_>, target: Chosen<'_>, file: &WaitingFile) -> Markup {
    html! {
        @if file.read.contents.findings.iter().any(|finding| finding.column.is_some()) {
            (identities(&Forms { ui, target, file, table: None }))
        }
    }
}

/// Returns a box for each name. Chosen names that the file lacks are listed too, so that no rule
/// disappears unseen.
fn checkboxes(
    forms: &Forms<'_>,
    field: &str,
    legend: Words,
    names: &[String],
    chosen: &[String],
) -> Markup {
    let has = |list: &[String], name: &str| {
        list.iter().any(|listed| listed.to_lowercase() == name.to_lowercase())
    };
    html! {
        fieldset {
            legend { (forms.text(legend)) }
            div.choices {
                @for (number, name) in names.iter().chain(chosen.iter().filter(|name| !has(names, name))).enumerate() {
                    div.choice {
                        input id={ (field) "-" (number) } type="checkbox" name=(field) value=(name) checked[has(chosen, name)];
                        label for={ (field) "-" (number) } { (name) }
                    }
                }
            }
        }
    }
}

fn identities(forms: &Forms<'_>) -> Markup {
    let file = forms.file;
    let mut chosen = chosen_columns(file, masks_identities);
    chosen.extend(suggested_mask(&file.schemas, &file.read.contents.findings));
    forms.section("mask-identities", msg::IDENTITIES, &html! {
        p { (forms.text(msg::IDENTITIES_HINT)) }
        (checkboxes(forms, "personal", msg::MASKED_COLUMNS, &column_names(file), &chosen))
        p { button.button type="submit" name="do" value="redact-identities" { (forms.text(msg::MASK_ROWS)) } }
    })
}

fn parts(forms: &Forms<'_>) -> Markup {
    let file = forms.file;
    let sheets: Vec<_> = file.read.source_tables().into_iter().map(|table| table.name).collect();
    let dropped: Vec<_> = rules(file)
        .iter()
        .filter(|rule| drops_parts(rule))
        .filter_map(|rule| rule.sheet.clone())
        .collect();
    forms.section("drop-parts", msg::DROP, &html! {
        (checkboxes(forms, "dropped", msg::DROPPED_COLUMNS, &column_names(file), &chosen_columns(file, drops_parts)))
        @if sheets.len() > 1 || !dropped.is_empty() { (checkboxes(forms, "sheet", msg::DROPPED_SHEETS, &sheets, &dropped)) }
        (forms.button("redact-parts"))
    })
}

fn filter(forms: &Forms<'_>) -> Markup {
    let names = column_names(forms.file);
    let columns: Vec<_> = names.iter().map(|name| (name.as_str(), name.as_str())).collect();
    let words = COMPARISONS.map(|(suffix, comparison)| {
        (suffix, in_language(&Rule::comparison_words(comparison), forms.ui.language()))
    });
    let comparisons: Vec<_> = words.iter().map(|(suffix, text)| (*suffix, text.as_str())).collect();
    let first = names.first().map(String::as_str).unwrap_or_default();
    forms.section("filter-rows", msg::FILTER, &html! {
        (forms.fields().select(Line::new("column", msg::COLUMN, first), &columns))
        (forms.fields().select(Line::new("comparison", msg::COMPARISON, ""), &comparisons))
        (forms.fields().line(Line::new("value", msg::VALUE, "")))
        (checkboxes(forms, "masked", msg::MASKED_COLUMNS, &names, &[]))
        p.buttons {
            button.button type="submit" name="do" value="redact-mask-rows" { (forms.text(msg::MASK_ROWS)) }
            button.button.second type="submit" name="do" value="redact-drop-rows" { (forms.text(msg::DROP_ROWS)) }
        }
    })
}

/// Returns the page with the result and all forms.
pub(super) fn page(forms: &Forms<'_>, done: &str) -> Markup {
    let Forms { ui, target, file, table } = *forms;
    let back =
        html! { p.buttons { a.button href=(super::back(ui, target)) { (ui.text(review::DONE)) } } };
    let main = html! {
        h1 { (ui.text(msg::TITLE)) }
        p { (ui.text(msg::LEAD)) }
        @if done == "look-again" { p.errors role="alert" { (ui.text(review::LOOK_AGAIN)) } }
        @if done == "invalid" { p.errors role="alert" { (ui.text(msg::INVALID)) } }
        div.preview { (super::contents(ui.frame, file, table)) (super::findings_list(ui.frame, file)) }
        @if file.is_unredactable() { (misfit(ui, target, file)) } @else { (back) }
        div #rules { (identities(forms)) (parts(forms)) (filter(forms)) }
        ul.own { @for (index, rule) in rules(file).iter().enumerate() { li {
            div { (described(ui.frame, file, index, rule)) }
            form method="post" action=(ui.path(PATH)) {
                (hidden_fields(ui, target, file))
                input type="hidden" name="do" value="redact-remove";
                input type="hidden" name="rule" value=(index);
                (ui.button(msg::REMOVE, &(index + 1)))
            }
        } } }
        (back)
    };
    ui.around(ui.text(msg::TITLE), "/share/datasets", &main)
}

/// Returns the file's rules after one form.
fn edited(mut rules: Vec<Rule>, fields: &Fields) -> Vec<Rule> {
    let all = |field: &str| -> Vec<String> {
        fields
            .pairs()
            .filter(|(name, _)| *name == field)
            .map(|(_, value)| value.to_owned())
            .collect()
    };
    let filtered = |rule: Rule| {
        rule.with_condition(
            &[fields.one("column"), fields.one("comparison")].concat(),
            fields.one("value"),
        )
    };
    match fields.one("do") {
        "redact-identities" => {
            rules.retain(|rule| !masks_identities(rule));
            rules.insert(0, Rule::new(Action::Mask, all("personal")));
        }
        "redact-parts" => {
            rules.retain(|rule| !drops_parts(rule));
            rules.extend(
                all("dropped").into_iter().map(|name| Rule::new(Action::DropColumns, vec![name])),
            );
            rules.extend(all("sheet").iter().map(|name| Rule::drop_sheet(name)));
        }
        "redact-mask-rows" => rules.push(filtered(Rule::new(Action::Mask, all("masked")))),
        "redact-drop-rows" => rules.push(filtered(Rule::new(Action::DropRows, Vec::new()))),
        _ => {
            if let Some(index) =
                fields.one("rule").parse().ok().filter(|index| *index < rules.len())
            {
                rules.remove(index);
            }
        }
    }
    rules
}

/// Reads the file under changed rules, and redirects to the result.
pub(super) async fn submit(
    app: &App,
    submitted: &Submitted,
    target: Chosen<'_>,
    file: WaitingFile,
) -> PageResult {
    let Submitted { signed, fields } = submitted;
    let language = signed.language();
    let show = |done| redirect(language, PATH, [target.pair(), VIEW, ("done", done)], "");
    if !is_current(&file, fields.one("shown")) {
        return show("look-again");
    }
    let rules = edited(rules(&file).to_vec(), fields);
    if Redaction::default().add(&rules).is_err() {
        return show("invalid");
    }
    let description = file.read.contents.about.description.clone();
    let redacted = file.redacted_by(&app.publisher, rules).await;
    store(app, signed, target, redacted.map_err(|error| files::review_failed(error, language))?);
    if let Chosen::Draft(id) = target
        && let Some(mut draft) = find_draft(app, signed, id)
    {
        draft.follow_file(&description);
        save_draft(app, signed, draft)?;
    }
    show("redacted")
}
