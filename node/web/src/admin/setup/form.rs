//! The form for the agency's details, on its own page and in the first steps.
//!
//! Invariant: a value from the settings is shown as text with the name of its setting, and has no
//! input that would be ignored.

use dela_catalogue::language::Words;
use dela_catalogue::vocabulary::PUBLISHER_TYPES;
use dela_core::federation::own_details::OwnDetails;
use dela_core::site::details::{Details, Fault, Field};
use dela_core::site::national;
use maud::{Html, html};

use super::PATH;
use crate::admin::AdminUi;
use crate::i18n::{general, setup as msg};

pub(super) const REMOVE_LOGO: &str = "remove-logo";
pub(super) const FROM_GUIDE: &str = "guide";

/// The fields that the first steps leave for later.
const LATER: [Field; 4] = [Field::Licence, Field::Kind, Field::Contact, Field::Domain];

/// The fields that decide how the site looks.
const LOOK: [Field; 5] =
    [Field::Welcome, Field::Logo, Field::Accent, Field::Tiles, Field::TilesCredit];

/// The form, with the values and errors to show.
pub(in crate::admin) struct DetailsForm<'a> {
    pub(in crate::admin) ui: &'a AdminUi<'a>,
    pub(in crate::admin) details: &'a OwnDetails,
    pub(in crate::admin) values: &'a Details,
    pub(in crate::admin) faults: &'a [(Field, Fault)],
    /// Whether the form belongs to the first steps, and returns there.
    pub(in crate::admin) is_in_guide: bool,
}

impl DetailsForm<'_> {
    pub(in crate::admin) fn markup(&self) -> Html {
        let ui = self.ui;

        html! {
            form #agency-form method="post" enctype="multipart/form-data" action=(ui.path(PATH)) {
                (ui.csrf_field())
                @if self.is_in_guide { input type="hidden" name=(FROM_GUIDE) value="yes"; }
                (self.field(Field::Name))
                div.pair { (self.field(Field::OrganisationNumber)) (self.field(Field::Email)) }
                @if !self.is_in_guide {
                    @for field in LATER { (self.field(field)) }
                    h2 { (ui.text(msg::LOOK)) }
                    @for field in LOOK { (self.field(field)) }
                }
                p { button.button #save-agency type="submit" { (ui.text(general::SAVE)) } }
            }
        }
    }

    fn field(&self, field: Field) -> Html {
        if let Some(value) = self.details.fixed().get(field) {
            return self.fixed(field, value);
        }

        let ui = self.ui;
        let id = id(field);
        let fault =
            self.faults.iter().find(|(faulty, _)| *faulty == field).map(|(_, fault)| *fault);
        let hint_id = format!("{id}-hint");
        let error_id = format!("{id}-error");
        let described_by =
            if fault.is_some() { format!("{hint_id} {error_id}") } else { hint_id.clone() };
        let invalid = fault.map(|_| "true");

        let value = self.values.get(field).unwrap_or_default();
        let (input_mode, autocomplete) = match field {
            Field::Name => ("text", "organization"),
            Field::Email => ("email", "off"),
            Field::Contact | Field::Domain => ("url", "off"),
            _ => ("text", "off"),
        };

        html! {
            div.field {
                label for=(id) {
                    (ui.text(label(field)))
                    @if !matches!(field, Field::Name | Field::Licence) { " " span.quiet { (ui.text(msg::OPTIONAL)) } }
                }
                p.hint id=(hint_id) { (ui.text(hint(field))) }
                @if let Some(fault) = fault {
                    p.error id=(error_id) { span aria-hidden="true" { "⚠ " } (ui.text(message(field, fault))) }
                }
                @if field == Field::Logo {
                    input id=(id) name=(field.key()) type="file"
                        accept="image/png,image/jpeg,image/gif,image/svg+xml,image/webp"
                        aria-invalid=[invalid] aria-describedby=(described_by);
                    (self.present_logo())
                } @else if matches!(field, Field::Licence | Field::Kind) {
                    select id=(id) name=(field.key()) aria-invalid=[invalid] aria-describedby=(described_by) {
                        @if field == Field::Licence { (self.licence_options(value)) } @else { (self.kind_options(value)) }
                    }
                } @else {
                    input id=(id) name=(field.key()) type="text" value=(value) inputmode=(input_mode)
                        autocomplete=(autocomplete) aria-required=[(field == Field::Name).then_some("true")]
                        aria-invalid=[invalid] aria-describedby=(described_by);
                }
            }
        }
    }

    fn licence_options(&self, chosen: &str) -> Html {
        let ui = self.ui;
        html! {
            @if chosen.is_empty() { option value="" { (ui.text(msg::UNDECIDED)) } }
            option value=(national::CC0) selected[chosen == national::CC0] { (ui.text(msg::CC0)) }
            option value=(national::NO_PORTAL) selected[chosen == national::NO_PORTAL] {
                (ui.text(msg::NO_PORTAL))
            }
        }
    }

    fn kind_options(&self, chosen: &str) -> Html {
        let tag = self.ui.language().tag();
        html! {
            option value="" { (self.ui.text(msg::KIND_AUTOMATIC)) }
            @for kind in PUBLISHER_TYPES.iter() {
                option value=(kind.code) selected[kind.code == chosen] { (kind.label(tag)) }
            }
        }
    }

    fn present_logo(&self) -> Html {
        let site = self.details.site();
        html! {
            @if site.logo.is_some() {
                img.present-logo src=(site.logo_path()) alt=(self.ui.text(msg::PRESENT_LOGO));
                (self.ui.checkbox(REMOVE_LOGO, REMOVE_LOGO, msg::REMOVE_LOGO, false))
            }
        }
    }

    fn fixed(&self, field: Field, value: &str) -> Html {
        html! {
            div.field.fixed id=(id(field)) tabindex="-1" {
                strong { (self.ui.text(label(field))) }
                p { (value) }
                p.hint { (self.ui.text(msg::FIXED)) " " code { (field.setting().unwrap_or_default()) } }
            }
        }
    }
}

/// Returns the id of a field's input.
pub(super) fn id(field: Field) -> String {
    format!("agency-{}", field.key())
}

pub(super) const fn label(field: Field) -> Words {
    match field {
        Field::Name => msg::NAME,
        Field::OrganisationNumber => general::ORGANISATION_NUMBER,
        Field::Email => msg::EMAIL,
        Field::Kind => msg::KIND,
        Field::Licence => msg::LICENCE,
        Field::Contact => msg::CONTACT,
        Field::Domain => general::DOMAIN,
        Field::Logo => msg::LOGO,
        Field::Welcome => msg::WELCOME,
        Field::Accent => msg::ACCENT,
        Field::Tiles => msg::TILES,
        Field::TilesCredit => msg::TILES_CREDIT,
    }
}

const fn hint(field: Field) -> Words {
    match field {
        Field::Name => msg::NAME_HINT,
        Field::OrganisationNumber => msg::NUMBER_HINT,
        Field::Email => msg::EMAIL_HINT,
        Field::Kind => msg::KIND_HINT,
        Field::Licence => msg::LICENCE_HINT,
        Field::Contact => msg::CONTACT_HINT,
        Field::Domain => msg::DOMAIN_HINT,
        Field::Logo => msg::LOGO_HINT,
        Field::Welcome => msg::WELCOME_HINT,
        Field::Accent => msg::ACCENT_HINT,
        Field::Tiles => msg::TILES_HINT,
        Field::TilesCredit => msg::TILES_CREDIT_HINT,
    }
}

/// Explains why a value was refused, and what to enter.
pub(super) const fn message(field: Field, fault: Fault) -> Words {
    match (fault, field) {
        (Fault::Fixed, _) => msg::IS_FIXED,
        (Fault::NoSuchNumber, _) => msg::NO_SUCH_NUMBER,
        (Fault::TooLong, Field::Logo) => msg::LOGO_TOO_LARGE,
        (Fault::TooLong, _) => msg::TOO_LONG,
        (_, Field::Name) => msg::NAME_NEEDED,
        (_, Field::OrganisationNumber) => msg::NUMBER_INVALID,
        (_, Field::Email) => msg::EMAIL_INVALID,
        (_, Field::Kind) => msg::KIND_INVALID,
        (_, Field::Licence) => msg::LICENCE_INVALID,
        (_, Field::Contact) => msg::CONTACT_INVALID,
        (_, Field::Domain) => msg::DOMAIN_INVALID,
        (_, Field::Logo) => msg::LOGO_INVALID,
        (Fault::TooPale, _) => msg::ACCENT_PALE,
        (_, Field::Welcome) => msg::WELCOME_HINT,
        (_, Field::Accent) => msg::ACCENT_INVALID,
        (_, Field::Tiles) => msg::TILES_INVALID,
        (_, Field::TilesCredit) => msg::TILES_CREDIT_NEEDED,
    }
}
