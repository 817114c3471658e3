//! Shows staff a table's calendar as a strip of periods, and lets them state or correct it.
//!
//! Invariant: a period's state is written in words, and never shown by its colour alone.

use dela_catalogue::language::{Words, words};
use dela_core::publish::grouping::NO_PERIODS;
use dela_core::query::calendar::{Calendar, CalendarPeriod, PeriodState, period_label};
use dela_core::query::file_groups::MultiFileTable;
use dela_protocol::api::TableChange;
use dela_protocol::table_details::PeriodLength;
use maud::{Html, html};

use super::AdminUi;
use super::auth::Fields;
use super::multi_file::{PATH, SAVE, button};

/// The most periods in a strip, which is 25 years of months. The API has all.
const SHOWN_MAX: usize = 300;

const QUESTION: Words =
    words("Gäller filerna de här perioderna?", "Do the files cover these periods?");
const QUESTION_HINT: Words = words(
    "Då får ni och besökarna veta om en period saknas, är ofullständig eller finns två gånger. \
     Fakturor räknas ihop över perioder. Antal elever ett visst år gör det inte.",
    "You and your visitors are then told if a period is missing, incomplete or there twice. \
     Invoices add up over periods. The number of pupils in a year does not.",
);
const ADDS_UP: Words = words("Ja, och de räknas ihop", "Yes, and they add up");
const SNAPSHOTS: Words =
    words("Ja, men varje period gäller för sig", "Yes, but each period stands alone");
const NOT_PERIODS: Words = words("Nej, filerna är inte perioder", "No, the files are not periods");
const TITLE: Words = words("Perioder", "Periods");
const LENGTH: Words = words("Varje fil gäller", "Each file covers");
const NO_LENGTH: Words = words("ingen period", "no period");
const STANDS_ALONE: Words = words(
    "Varje period gäller för sig, och ska inte räknas ihop med de andra",
    "Each period stands alone, and must not be added to the others",
);
const CORRECT: Words = words("Rätta en fils period", "Correct a file's period");
const FILE: Words = words("Fil", "File");
const PERIOD: Words = words(
    "Period, till exempel 2025-03, 2025 eller 2025-07/2025-08. Lämna tomt för att behålla den.",
    "Period, such as 2025-03, 2025 or 2025-07/2025-08. Leave it empty to keep it.",
);
const IS_WHOLE: Words = words(
    "Perioden är hel med den här filen: inga rader saknas, och inga finns i en annan fil",
    "The period is whole with this file: no rows are missing, and none is in another file",
);
const UNDATED: Words = words("Okänd period:", "Unknown period:");
const EARLIER: Words = words("Tidigare perioder visas inte.", "Earlier periods are not shown.");

const fn state_words(state: PeriodState) -> Words {
    match state {
        PeriodState::Whole => words("hel", "whole"),
        PeriodState::Partial => words("delvis", "partial"),
        PeriodState::Missing => words("saknas", "missing"),
        PeriodState::Doubled => words("dubbel", "doubled"),
    }
}

const fn length_words(length: PeriodLength) -> Words {
    match length {
        PeriodLength::Day => words("en dag", "a day"),
        PeriodLength::Week => words("en vecka", "a week"),
        PeriodLength::Month => words("en månad", "a month"),
        PeriodLength::Quarter => words("ett kvartal", "a quarter"),
        _ => words("ett år", "a year"),
    }
}

/// Draws one row for each year, the latest first. A table of years has one row.
pub(super) fn strip(ui: &AdminUi<'_>, calendar: &Calendar) -> Html {
    let periods = calendar.periods();
    let shown = &periods[periods.len().saturating_sub(SHOWN_MAX)..];
    // The row's label is a prefix of the ISO date: "2024-05" for days, and otherwise "2024".
    let row_label = |period: &CalendarPeriod<'_>| {
        let [first, _] = period.days.iso_days();
        match calendar.length {
            PeriodLength::Year => String::new(),
            PeriodLength::Day => format!("{first:.7}"),
            _ => format!("{first:.4}"),
        }
    };
    let rows = shown.chunk_by(|one, next| row_label(one) == row_label(next)).rev();

    html! { div.calendar {
        @for row in rows {
            @let label = row.first().map_or_default(row_label);
            div {
                @if !label.is_empty() { strong { (label) } }
                ol { @for period in row { (period_cell(ui, period, &label)) } }
            }
        }
        @if shown.len() < periods.len() { p.quiet { (ui.text(EARLIER)) } }
        @if !calendar.undated.is_empty() { p.warning { (ui.text(UNDATED)) " " (calendar.undated.join(", ")) } }
    } }
}

/// Shows a period and its state, leaving out the part of its label that `row_label` repeats.
fn period_cell(ui: &AdminUi<'_>, period: &CalendarPeriod<'_>, row_label: &str) -> Html {
    let label = period_label(period.days);
    let first_day = label.split('/').next().unwrap_or_default();
    let short_label =
        match first_day.strip_prefix(row_label).and_then(|rest| rest.strip_prefix('-')) {
            Some(within_row) if !row_label.is_empty() => within_row,
            _ => &label,
        };

    let files: Vec<&str> = period.parts.iter().map(|part| part.file.as_str()).collect();
    let is_whole = period.state == PeriodState::Whole;
    html! { li class=(period.state.name()) title=(files.join(", ")) {
        (short_label) " " span.hidden[is_whole] { (ui.text(state_words(period.state))) }
    } }
}

fn table_form(ui: &AdminUi<'_>, table: &MultiFileTable, content: &Html) -> Html {
    ui.form(PATH, &[("dataset", &table.named.dataset), ("table", &table.name)], content)
}

/// Asks staff to confirm the proposed periods. No answer is preselected.
pub(super) fn question(ui: &AdminUi<'_>, table: &MultiFileTable, proposed: &Calendar) -> Html {
    html! { section.preview.periods-question {
        h2 { (ui.text(QUESTION)) }
        (strip(ui, proposed))
        p.hint { (ui.text(QUESTION_HINT)) }
        (table_form(ui, table, &html! {
            input type="hidden" name="length" value=(proposed.length.name());
            p.buttons {
                (button(ui, "adds-up", ADDS_UP))
                (button(ui, "snapshots", SNAPSHOTS))
                (button(ui, "no-periods", NOT_PERIODS))
            }
        }))
    } }
}

/// Offers to change the length and kind of a table's periods, and the period of one file.
pub(super) fn forms(ui: &AdminUi<'_>, table: &MultiFileTable, number: usize) -> Html {
    let calendar = table.calendar.as_ref();
    let element_id = |name: &str| format!("{name}-{number}");
    let checkbox = |name: &str, label: Words, is_checked: bool| {
        html! { div.choice {
            input id=(element_id(name)) type="checkbox" name=(name) value="yes" checked[is_checked];
            label for=(element_id(name)) { (ui.text(label)) }
        } }
    };

    html! {
        h3 { (ui.text(TITLE)) }
        @if let Some(calendar) = calendar { (strip(ui, calendar)) }
        (table_form(ui, table, &html! {
            div.field {
                label for=(element_id("length")) { (ui.text(LENGTH)) }
                select id=(element_id("length")) name="length" {
                    option value=(NO_PERIODS) { (ui.text(NO_LENGTH)) }
                    @for length in PeriodLength::ALL {
                        @let is_chosen = calendar.is_some_and(|calendar| calendar.length == length);
                        option value=(length.name()) selected[is_chosen] { (ui.text(length_words(length))) }
                    }
                }
            }
            (checkbox("alone", STANDS_ALONE, calendar.is_some_and(|calendar| calendar.has_snapshots)))
            p { (button(ui, "periods", SAVE)) }
        }))
        h3 { (ui.text(CORRECT)) }
        (table_form(ui, table, &html! {
            div.field {
                label for=(element_id("part")) { (ui.text(FILE)) }
                select id=(element_id("part")) name="part" required {
                    option value="" {}
                    @for file in table.files.iter().rev() { option { (file) } }
                }
            }
            div.field {
                label for=(element_id("period")) { (ui.text(PERIOD)) }
                input id=(element_id("period")) type="text" name="period";
            }
            (checkbox("whole", IS_WHOLE, false))
            p { (button(ui, "period", SAVE)) }
        }))
    }
}

/// Adds the answer in one of these forms to a change. Returns `false` for any other form.
pub(super) fn read_answer(fields: &Fields, change: &mut TableChange) -> bool {
    let action = fields.value("do");
    match action {
        "no-periods" => change.periods = Some(NO_PERIODS.to_owned()),
        "adds-up" | "snapshots" | "periods" => {
            change.periods = Some(fields.value("length").to_owned());
            change.snapshots = Some(action == "snapshots" || fields.sent("alone").is_some());
        }
        "period" => {
            let file = fields.value("part").to_owned();
            let period = fields.value("period").trim();
            if fields.sent("whole").is_some() {
                change.whole.push(file.clone());
            }
            // Without either answer, the empty period gets an error that says what to write.
            if !period.is_empty() || change.whole.is_empty() {
                change.period_of.insert(file, period.to_owned());
            }
        }
        _ => return false,
    }
    true
}
