//! Shows a publisher the doubts that readers will get if they add up the table.

use dela_tables::{
    Aggregate, Function, QueryError, Request, Role, TableFile, Warning, WarningCode,
};
use maud::{Html, html};

use super::form::Form;
use super::view::Panel;
use crate::i18n::review as msg;
use crate::public::dataset::reading;

/// The doubts that a publisher can settle by correcting the columns.
const SETTLED_IN_REVIEW: [WarningCode; 2] =
    [WarningCode::IncludesTotals, WarningCode::SumUnconfirmed];

fn first_measure_doubts(table: &TableFile) -> Result<Vec<Warning>, QueryError> {
    let Some(measure) = table.fields().iter().find(|field| field.role() == Role::Measure) else {
        return Ok(Vec::new());
    };
    let mut request = Request::default();
    request.aggregates.push(Aggregate::new(measure.key(), Function::Sum));
    let sum = table.run(&request)?;
    let mut doubts = [sum.result_warnings(), sum.notes()].concat();
    doubts.retain(|doubt| doubt.is_any_of(&SETTLED_IN_REVIEW));
    Ok(doubts)
}

/// Lists the doubts about a sum of the table's first measure. It reads the disk.
pub(super) fn doubts(form: &Form<'_>, table: &TableFile) -> Html {
    // A sum that is refused has no doubts, and a table that cannot be read has its own message.
    let doubts = first_measure_doubts(table).unwrap_or_default();
    let column_of = |doubt: &Warning| {
        let named =
            table.fields().iter().position(|field| Some(field.key()) == doubt.column.as_deref());
        named.or_else(|| table.fields().iter().position(|field| field.role() == Role::Measure))
    };
    html! {
        @if !doubts.is_empty() {
            p.quiet.sums {
                (form.text(msg::ABOUT_SUMS))
                @for doubt in &doubts {
                    " " (reading::message(form.ui.frame, &doubt.message))
                    @if let Some(place) = column_of(doubt) { " " (form.opener(Panel::Column(place), msg::SETTLE_SUMS)) }
                }
            }
        }
    }
}
