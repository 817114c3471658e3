//! The guide on a new node's overview: name the agency, share data, and work with others.

use dela_catalogue::language::Words;
use dela_core::federation::first_steps::FirstSteps;
use dela_core::federation::own_details::OwnDetails;
use dela_core::site::details::Field;
use maud::{Markup, html};

use crate::admin::setup::form::DetailsForm;
use crate::admin::{FormPage, govern, setup};
use crate::i18n::{council, setup as say};

/// Returns the three steps. `file` is the form for choosing a data file.
pub(super) fn guide(
    sheet: &FormPage<'_>,
    details: &OwnDetails,
    steps: FirstSteps,
    file: &Markup,
) -> Markup {
    let link = |path: &str, text: Words| html! { a href=(sheet.path(path)) { (sheet.text(text)) } };
    let current = details.current();
    let agency = html! {
        @if steps.is_named {
            p {
                (current.get(Field::Name).unwrap_or_default())
                @if let Some(number) = current.get(Field::OrganisationNumber) { ", " (number) }
            }
            p { (link(setup::PATH, say::EDIT)) }
        } @else {
            (DetailsForm { sheet, details, values: &current, faults: &[], is_in_guide: true }.markup())
        }
    };
    let data = html! {
        @if steps.has_data {
            p { (link("/share/datasets", say::SEE_DATASETS)) }
        } @else {
            p { (sheet.text(say::DATA_TEXT)) }
            (file)
            p #connect-catalogue { (sheet.text(say::HAS_CATALOGUE)) " " (link("/share/sources", say::CONNECT)) }
        }
    };
    let colleagues = html! {
        @if steps.has_colleagues {
            p { (link(govern::PATH, say::SEE_FEDERATION)) }
        } @else {
            p { (sheet.text(say::COLLEAGUES_TEXT)) }
            p.buttons {
                a.button.second #go-join href=(sheet.path(govern::join::PATH)) { (sheet.text(say::HAVE_INVITATION)) }
                a.button.second #go-invite href=(sheet.path(govern::invite::PATH)) { (sheet.text(council::INVITE_OTHERS)) }
            }
        }
    };
    html! {
        section #first-steps aria-labelledby="first-steps-title" {
            h2 #first-steps-title { (sheet.text(say::FIRST_STEPS)) }
            p { (sheet.text(say::FIRST_STEPS_TEXT)) }
            ol.first-steps {
                (step(sheet, "step-agency", say::STEP_AGENCY, steps.is_named, &agency))
                (step(sheet, "step-data", say::STEP_DATA, steps.has_data, &data))
                (step(sheet, "step-federation", say::STEP_COLLEAGUES, steps.has_colleagues, &colleagues))
            }
            (sheet.form(setup::DISMISS_PATH, &[], &html! {
                button.plain #dismiss-steps type="submit" { (sheet.text(say::DISMISS)) }
            }))
        }
    }
}

fn step(sheet: &FormPage<'_>, id: &str, title: Words, is_done: bool, body: &Markup) -> Markup {
    html! {
        li id=(id) data-done=(if is_done { "true" } else { "false" }) {
            h3 {
                (sheet.text(title))
                @if is_done { " " span.finished { span aria-hidden="true" { "✓ " } (sheet.text(say::IS_DONE)) } }
            }
            (body)
        }
    }
}
