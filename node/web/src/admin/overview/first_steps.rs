//! The guide on a new node's overview: name the agency, share data, work with others, and save a
//! recovery key.

use dela_catalogue::language::Words;
use dela_core::federation::first_steps::FirstSteps;
use dela_core::federation::own_details::OwnDetails;
use dela_core::site::details::Field;
use maud::{Html, html};

use crate::admin::setup::form::DetailsForm;
use crate::admin::{AdminUi, govern, recovery_key, setup};
use crate::i18n::{council, setup as msg};

/// Returns the four steps. `file_form` is the form for choosing a data file.
pub(super) fn guide(
    ui: &AdminUi<'_>,
    details: &OwnDetails,
    steps: FirstSteps,
    file_form: &Html,
) -> Html {
    let link = |path: &str, text: Words| html! { a href=(ui.path(path)) { (ui.text(text)) } };
    let current = details.current();

    let agency_step = html! {
        @if steps.is_named {
            p {
                (current.get(Field::Name).unwrap_or_default())
                @if let Some(number) = current.get(Field::OrganisationNumber) { ", " (number) }
            }
            p { (link(setup::PATH, msg::EDIT)) }
        } @else {
            (DetailsForm { ui, details, values: &current, faults: &[], is_in_guide: true }.markup())
        }
    };

    let key_step = html! {
        @if steps.has_recovery_key {
            p { (link(recovery_key::PATH, recovery_key::TITLE)) }
        } @else {
            (recovery_key::section(ui, 0))
        }
    };

    let data_step = html! {
        @if steps.has_data {
            p { (link("/share/datasets", msg::SEE_DATASETS)) }
        } @else {
            p { (ui.text(msg::DATA_TEXT)) }
            (file_form)
        }
    };

    let colleagues_step = html! {
        @if steps.has_colleagues {
            p { (link(govern::PATH, msg::SEE_FEDERATION)) }
        } @else {
            p { (ui.text(msg::COLLEAGUES_TEXT)) }
            p.buttons {
                a.button.second #go-join href=(ui.path(govern::join::PATH)) { (ui.text(msg::HAVE_INVITATION)) }
                a.button.second #go-invite href=(ui.path(govern::invite::PATH)) { (ui.text(council::INVITE_OTHERS)) }
            }
        }
    };

    html! {
        section #first-steps aria-labelledby="first-steps-title" {
            h2 #first-steps-title { (ui.text(msg::FIRST_STEPS)) }
            p { (ui.text(msg::FIRST_STEPS_TEXT)) }
            ol.first-steps {
                (step(ui, "step-agency", msg::STEP_AGENCY, steps.is_named, &agency_step))
                (step(ui, "step-data", msg::STEP_DATA, steps.has_data, &data_step))
                (step(ui, "step-federation", msg::STEP_COLLEAGUES, steps.has_colleagues, &colleagues_step))
                (step(ui, "step-key", msg::STEP_KEY, steps.has_recovery_key, &key_step))
            }
            (ui.form(setup::DISMISS_PATH, &[], &html! {
                button.plain #dismiss-steps type="submit" { (ui.text(msg::DISMISS)) }
            }))
        }
    }
}

fn step(ui: &AdminUi<'_>, id: &str, title: Words, is_done: bool, body: &Html) -> Html {
    html! {
        li id=(id) data-done=(if is_done { "true" } else { "false" }) {
            h3 {
                (ui.text(title))
                @if is_done { " " span.finished { span aria-hidden="true" { "✓ " } (ui.text(msg::IS_DONE)) } }
            }
            (body)
        }
    }
}
