//! The parts of the review that hide personal data in some rows, and the list of the file's rules.
//! Whole columns and sheets are left out by their ticks.

use std::collections::BTreeSet;

use dela_catalogue::language::Words;
use dela_core::publish::in_language;
use dela_tables::Comparison;
use dela_tables::redaction::{Action, Redaction, Rule, has_sole_traders, suggested_mask};
use maud::{Html, html};

use super::edits::Effect;
use super::form::{Form, button};
use super::sheets;
use crate::admin::auth::Fields;
use crate::admin::field::Input;
use crate::admin::waiting::WaitingFile;
use crate::i18n::redaction as msg;
use crate::public::dataset::files::rows;
use crate::public::table::truncate;

/// The outcomes of an incomplete rule, of too many rules, and of publishing with ticks in the offer
/// that have not been applied.
pub(super) const INVALID: &str = "invalid";
pub(super) const TOO_MANY: &str = "too-many-rules";
pub(super) const PENDING: &str = "pending";

/// The actions of the offer's buttons.
const LEAVE_OUT: &str = "leave-out";
const MASK_PERSONS: &str = "redact-identities";

/// The start of the action that removes a rule. Its position follows.
const REMOVE: &str = "remove-rule:";

/// The offer's boxes, and the field that shows that the form has them.
const PERSONAL: &str = "personal";
const HAS_OFFER: &str = "offer";

/// The fields of a new rule for rows.
const RULE_FIELDS: [&str; 5] = ["column", "comparison", "value", "effect", "masked"];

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

fn masks_persons(rule: &Rule) -> bool {
    rule.action == Action::Mask && rule.filter.is_empty() && rule.sheet.is_none()
}

fn column_names(file: &WaitingFile) -> Vec<String> {
    let mut seen = BTreeSet::new();
    let names = file.read.source_tables().into_iter().flat_map(|table| table.columns);
    names.filter(|name| seen.insert(name.to_lowercase())).take(COLUMNS_LISTED).collect()
}

/// Lists the rules under which the file was read, each with the number of rows that it selects.
pub(super) fn rules(form: &Form<'_>) -> Html {
    let frame = form.ui.frame;
    let file = form.file;
    let redacted = file.read.redacted();
    html! {
        @if !file.rules().is_empty() { section #rules tabindex="-1" {
            h2 { (form.text(msg::RULES)) }
            p.hint {
                (form.text(msg::LEAD))
                @if let Some(name) = redacted.and_then(|redacted| redacted.inherited_from.as_ref()) {
                    " " (form.text(msg::INHERITED)) " " (name) "."
                }
            }
            ul.own { @for (index, rule) in file.rules().iter().enumerate() { li {
                div {
                    (in_language(&rule.describe(), frame.language))
                    @if let Some(redacted) = redacted && let Some(Some(count)) = redacted.report.rows.get(index) {
                        " " span.tag { (rows(frame, *count as u64)) }
                    }
                }
                (button(form.ui, "plain", &format!("{REMOVE}{index}"), &html! {
                    (form.text(msg::REMOVE)) span.hidden { " " (index + 1) }
                }))
            } } }
            @for detail in file.read.redaction_details() { p.warning { (in_language(detail, frame.language)) } }
            @for visible in &file.visible_values {
                details {
                    summary { (form.text(msg::STILL_SHOWN)) " " (visible.column) }
                    p {
                        (visible.values[..visible.values.len().min(VALUES_LISTED)].join(" · "))
                        @if visible.has_more || visible.values.len() > VALUES_LISTED { " …" }
                    }
                }
            }
        } }
    }
}

/// Explains why the file cannot be redacted.
pub(super) fn misfit(form: &Form<'_>) -> Html {
    let file = form.file;
    html! {
        div.errors #misfit tabindex="-1" {
            div role="alert" {
                h2 { (form.text(msg::MISFIT)) }
                @for concern in &file.concerns { p { (in_language(&concern.message, form.ui.language())) } }
            }
            @if form.is_editable() { p { a href="#rules" { (form.text(msg::CHANGE)) } } }
            @if file.rules().iter().any(masks_persons) { (offer(form)) }
        }
    }
}

pub(super) fn has_identity_numbers(file: &WaitingFile) -> bool {
    file.has_findings() && file.read.contents.findings.iter().any(|it| it.column.is_some())
}

/// Returns the columns that the offer starts with: those that are masked, and those that seem to
/// identify a person.
fn suggested_columns(file: &WaitingFile) -> Vec<String> {
    let masks = file.rules().iter().filter(|rule| masks_persons(rule));
    let mut names: Vec<String> = masks.flat_map(|rule| rule.columns.clone()).collect();
    names.extend(suggested_mask(&file.schemas, &file.read.contents.findings));
    names
}

fn has_name(list: &[String], name: &str) -> bool {
    let plain = |name: &str| name.split_whitespace().collect::<String>().to_lowercase();
    list.iter().any(|listed| plain(listed) == plain(name))
}

/// Returns whether the publisher has ticked further columns in the offer, and not yet chosen what
/// should happen to them.
pub(super) fn is_offer_pending(file: &WaitingFile) -> bool {
    let suggested = suggested_columns(file);
    let is_shown = has_identity_numbers(file) || file.rules().iter().any(masks_persons);
    let is_undecided = |name: &String| {
        let is_dropped =
            |rule: &Rule| rule.action == Action::DropColumns && rule.names_column(name);
        !has_name(&suggested, name) && !file.rules().iter().any(is_dropped)
    };
    is_shown && file.unapplied.all(PERSONAL).iter().any(is_undecided)
}

/// Returns whether a table lists organisations by their numbers, so that only its sole traders need
/// to be hidden. Reads the disk.
fn lists_sole_traders(file: &WaitingFile) -> bool {
    let tables: BTreeSet<usize> = file.read.contents.findings.iter().map(|it| it.table).collect();
    let mut tables = tables.into_iter().filter_map(|table| file.read.table(table).ok().flatten());
    tables.any(|table| table.columns().iter().any(has_sole_traders))
}

/// Offers to leave out the columns that identify a person. In a table of organisations, it also
/// offers to mask them in the rows about persons. Reads the disk.
pub(super) fn offer(form: &Form<'_>) -> Html {
    let file = form.file;
    let was_sent = file.unapplied.sent(HAS_OFFER).is_some();
    let chosen = if was_sent { file.unapplied.all(PERSONAL) } else { suggested_columns(file) };
    let may_mask = file.rules().iter().any(masks_persons) || lists_sole_traders(file);
    let choice = |action, label, hint| {
        html! { div { (form.button(action, label)) p.hint { (form.text(hint)) } } }
    };

    html! {
        @if form.is_editable() { div.offer #persons {
            input type="hidden" name=(HAS_OFFER) value="yes";
            (checkboxes(form, PERSONAL, msg::PERSONAL_COLUMNS, &chosen))
            @if may_mask { div.pair {
                (choice(LEAVE_OUT, msg::LEAVE_OUT, msg::LEAVE_OUT_HINT))
                (choice(MASK_PERSONS, msg::MASK_PERSONS, msg::MASK_PERSONS_HINT))
            } } @else { (form.button(LEAVE_OUT, msg::LEAVE_OUT)) }
        } }
    }
}

/// Returns a box for each column. Chosen names that the file lacks are listed too, so that no rule
/// disappears unseen.
fn checkboxes(form: &Form<'_>, field: &str, legend: Words, chosen: &[String]) -> Html {
    let names = column_names(form.file);
    let lacking = chosen.iter().filter(|name| !has_name(&names, name));
    html! {
        fieldset.names {
            legend { (form.text(legend)) }
            @for name in names.iter().chain(lacking) {
                label { input type="checkbox" name=(field) value=(name) checked[has_name(chosen, name)]; (truncate(name)) }
            }
        }
    }
}

/// Shows the fields for a rule that masks or leaves out some rows.
pub(super) fn panel(form: &Form<'_>) -> Html {
    let file = form.file;
    let fields = form.fields();
    let names = column_names(file);
    let columns: Vec<_> = names.iter().map(|name| (name.clone(), truncate(name))).collect();
    let comparisons = COMPARISONS.map(|(suffix, comparison)| {
        (suffix.to_owned(), in_language(&Rule::comparison_words(comparison), form.ui.language()))
    });
    let first = names.first().map_or("", String::as_str);

    let effects = [
        ("mask", msg::MASK_ROWS, Some(msg::MASK_ROWS_HINT)),
        ("drop", msg::DROP_ROWS, Some(msg::DROP_ROWS_HINT)),
    ];
    let has_offer_above = has_identity_numbers(file) || file.is_unredactable();

    form.panel(form.text(msg::FILTER), "show", &html! {
        div.pair {
            (form.select(Input::new("column", msg::COLUMN, form.typed("column", first)), &columns))
            (form.select(Input::new("comparison", msg::COMPARISON, form.typed("comparison", "")), &comparisons))
            (fields.input(Input::new("value", msg::VALUE, form.typed("value", ""))))
        }
        (fields.radios("effect", msg::EFFECT, None, form.typed("effect", ""), &effects))
        div.masked { (checkboxes(form, "masked", msg::MASKED_COLUMNS, &file.unapplied.all("masked"))) }
        @if !has_offer_above && file.rules().iter().any(masks_persons) {
            h3 { (form.text(msg::IDENTITIES)) }
            (offer(form))
        }
    })
}

/// Removes the rule whose button was pressed.
pub(super) fn remove(rules: &mut Vec<Rule>, fields: &Fields) {
    let index = fields.value("do").strip_prefix(REMOVE).and_then(|index| index.parse().ok());
    if let Some(index) = index.filter(|index| *index < rules.len()) {
        rules.remove(index);
    }
}

/// Applies the offer and the new rule for rows.
pub(super) fn apply(
    rules: &mut Vec<Rule>,
    file: &WaitingFile,
    fields: &Fields,
    effect: &mut Effect,
) {
    apply_offer(rules, file, fields, effect);
    add_row_rule(rules, fields, effect);

    if !are_valid(rules) {
        *rules = file.rules().to_vec();
        effect.refuse(TOO_MANY, &RULE_FIELDS);
    }
}

fn are_valid(rules: &[Rule]) -> bool {
    Redaction::default().add(rules).is_ok()
}

/// Leaves out or masks the columns that were ticked as personal data.
fn apply_offer(rules: &mut Vec<Rule>, file: &WaitingFile, fields: &Fields, effect: &mut Effect) {
    let personal_columns = fields.all(PERSONAL);
    match fields.value("do") {
        LEAVE_OUT | MASK_PERSONS if personal_columns.is_empty() => {
            effect.refuse(INVALID, &[HAS_OFFER]);
        }
        LEAVE_OUT => {
            if file.is_unredactable() {
                rules.retain(|rule| !masks_persons(rule));
            }
            for name in &personal_columns {
                sheets::leave_out(rules, name);
            }
        }
        MASK_PERSONS => {
            rules.retain(|rule| !masks_persons(rule));
            rules.insert(0, Rule::new(Action::Mask, personal_columns));
        }
        _ => effect.keep(&[HAS_OFFER, PERSONAL]),
    }
}

/// Adds the rule in the panel, if any of its fields is filled in.
fn add_row_rule(rules: &mut Vec<Rule>, fields: &Fields, effect: &mut Effect) {
    let masked = fields.all("masked");
    let is_begun = fields.sent("effect").is_some()
        || !fields.value("value").trim().is_empty()
        || !masked.is_empty();
    if !is_begun {
        return;
    }

    let rule = match fields.value("effect") {
        "mask" => Some(Rule::new(Action::Mask, masked)),
        "drop" => Some(Rule::new(Action::DropRows, Vec::new())),
        _ => None,
    };
    let condition = [fields.value("column"), fields.value("comparison")].concat();
    match rule.map(|rule| rule.with_condition(&condition, fields.value("value"))) {
        Some(rule) if are_valid(core::slice::from_ref(&rule)) => rules.push(rule),
        // A partly filled rule is refused, so that it is never silently ignored.
        _ => effect.refuse(INVALID, &RULE_FIELDS),
    }
    effect.needs_look = true;
}
