//! Form field components: label, hint, error message and input.
//!
//! Invariant: hints and error messages are associated with their field for screen readers, and
//! errors are always described in text.

use dela_catalogue::compose::draft::{Draft, Fault, FieldFault, Kept};
use dela_catalogue::language::Words;
use dela_catalogue::vocabulary::Concept;
use maud::{Html, html};

use crate::i18n::admin::form as msg;
use crate::i18n::language::Language;

/// The pattern of a whole number. The browser refuses anything else, and so keeps the form.
pub(super) const WHOLE_NUMBER: &str = r"[\d\s]*";

/// Renders form fields in one language, each with its validation error.
#[derive(Clone, Copy)]
pub(super) struct Fields<'a> {
    pub(super) language: Language,
    pub(super) faults: &'a [FieldFault],
    /// The dataset's properties that the form cannot edit.
    pub(super) kept: &'a [Kept],
}

/// The name, label and value of a form field.
#[derive(Clone, Copy)]
pub(super) struct Input<'a> {
    pub(super) name: &'a str,
    pub(super) label: Words,
    pub(super) hint: Option<Words>,
    pub(super) value: &'a str,
    /// The `inputmode`, which selects a phone's keyboard, such as `url`, `email` or `tel`. It is
    /// not used as the input's `type`, because browsers would then validate by their own rules and
    /// in their own language.
    pub(super) kind: &'static str,
    pub(super) autocomplete: &'static str,
    pub(super) required: bool,
}

impl<'a> Input<'a> {
    /// Creates an optional text field.
    pub(super) const fn new(name: &'a str, label: Words, value: &'a str) -> Self {
        Self { name, label, hint: None, value, kind: "text", autocomplete: "off", required: false }
    }

    pub(super) const fn hint(self, hint: Words) -> Self {
        Self { hint: Some(hint), ..self }
    }

    pub(super) const fn kind(self, kind: &'static str) -> Self {
        Self { kind, ..self }
    }

    pub(super) const fn autocomplete(self, autocomplete: &'static str) -> Self {
        Self { autocomplete, ..self }
    }

    pub(super) const fn required(self) -> Self {
        Self { required: true, ..self }
    }
}

impl Fields<'_> {
    pub(super) fn text(&self, words: Words) -> &'static str {
        words.text(self.language)
    }

    pub(super) fn fault(&self, name: &str) -> Option<String> {
        let found = self.faults.iter().find(|fault| fault.field == name)?;
        Some(fault_text(self.language, found))
    }

    /// Returns the published values that a field cannot represent, if there are any.
    pub(super) fn kept(&self, name: &str) -> Option<&Kept> {
        self.kept.iter().find(|kept| kept.field.as_deref() == Some(name))
    }

    /// Shows such values as read-only text, in place of their field.
    pub(super) fn unchanged(&self, name: &str, label: Words, kept: &Kept) -> Html {
        html! {
            div.field id=(name) tabindex="-1" {
                strong { (self.text(label)) }
                p.quiet { (kept.values.len()) " " (self.text(msg::KEPT_HERE)) }
                (values(kept))
            }
        }
    }

    fn described_by(&self, name: &str, has_hint: bool) -> Option<String> {
        let hint = has_hint.then(|| format!("{name}-hint"));
        let fault = self.fault(name).map(|_| format!("{name}-error"));
        let ids: Vec<String> = hint.into_iter().chain(fault).collect();
        (!ids.is_empty()).then(|| ids.join(" "))
    }

    /// Shows a field's hint and its error.
    pub(super) fn beside(&self, name: &str, hint: Option<Words>) -> Html {
        html! {
            @if let Some(hint) = hint { p.hint id=(format!("{name}-hint")) { (self.text(hint)) } }
            @if let Some(fault) = self.fault(name) {
                p.error id=(format!("{name}-error")) { span aria-hidden="true" { "⚠ " } (fault) }
            }
        }
    }

    /// Puts a field's label, hint and error above its control, unless the field is read-only.
    fn labelled(&self, input: &Input<'_>, control: &Html) -> Html {
        if let Some(kept) = self.kept(input.name) {
            return self.unchanged(input.name, input.label, kept);
        }
        html! {
            div.field {
                label for=(input.name) {
                    (self.text(input.label))
                    @if input.required { span aria-hidden="true" { " *" } }
                }
                (self.beside(input.name, input.hint))
                (control)
            }
        }
    }

    /// Shows a single-line text input.
    pub(super) fn input(&self, input: Input<'_>) -> Html {
        let name = input.name;
        let control = html! {
            input id=(name) name=(name) type="text" inputmode=(input.kind) value=(input.value)
                pattern=[(input.kind == "numeric").then_some(WHOLE_NUMBER)]
                autocomplete=(input.autocomplete)
                aria-required=[input.required.then_some("true")]
                aria-invalid=[self.fault(name).map(|_| "true")]
                aria-describedby=[self.described_by(name, input.hint.is_some())];
        };
        self.labelled(&input, &control)
    }

    /// Shows a text area.
    pub(super) fn textarea(&self, input: Input<'_>, rows: u8) -> Html {
        let name = input.name;
        let control = html! {
            // Browsers drop the first line break of a text area.
            textarea id=(name) name=(name) rows=(rows)
                aria-required=[input.required.then_some("true")]
                aria-invalid=[self.fault(name).map(|_| "true")]
                aria-describedby=[self.described_by(name, input.hint.is_some())] {
                "\n" (input.value)
            }
        };
        self.labelled(&input, &control)
    }

    /// Shows a drop-down list.
    pub(super) fn select(&self, input: Input<'_>, options: &[(&str, &str)]) -> Html {
        let name = input.name;
        let is_listed = options.iter().any(|(value, _)| *value == input.value);
        let control = html! {
            select id=(name) name=(name)
                aria-required=[input.required.then_some("true")]
                aria-invalid=[self.fault(name).map(|_| "true")]
                aria-describedby=[self.described_by(name, input.hint.is_some())] {
                @for (value, label) in options {
                    option value=(value) selected[*value == input.value] { (label) }
                }
                // A published value that is not among the options is preserved.
                @if !is_listed { option value=(input.value) selected { (input.value) } }
            }
        };
        self.labelled(&input, &control)
    }

    /// Shows radio buttons. Each option has a value, a label and an optional explanation.
    pub(super) fn radios(
        &self,
        name: &str,
        legend: Words,
        hint: Option<Words>,
        value: &str,
        options: &[(&str, Words, Option<Words>)],
    ) -> Html {
        if let Some(kept) = self.kept(name) {
            return self.unchanged(name, legend, kept);
        }

        html! {
            fieldset.field aria-describedby=[self.described_by(name, hint.is_some())] {
                legend { (self.text(legend)) }
                (self.beside(name, hint))
                @for (number, (option, label, explanation)) in options.iter().enumerate() {
                    // The first button's id is the field's name, so that the error summary links to
                    // it.
                    @let id = if number == 0 { name.to_owned() } else { format!("{name}-{number}") };
                    div.choice {
                        input id=(id) type="radio" name=(name) value=(option)
                            checked[*option == value]
                            aria-describedby=[explanation.map(|_| format!("{id}-means"))];
                        div {
                            label for=(id) { (self.text(*label)) }
                            @if let Some(explanation) = explanation {
                                p.hint id=(format!("{id}-means")) { (self.text(*explanation)) }
                            }
                        }
                    }
                }
            }
        }
    }

    /// Shows a checkbox for each concept.
    pub(super) fn boxes(&self, name: &str, concepts: &[Concept], chosen: &[String]) -> Html {
        html! {
            div.choices {
                @for (number, concept) in concepts.iter().enumerate() {
                    @let id = if number == 0 { name.to_owned() } else { format!("{name}-{number}") };
                    div.choice {
                        input id=(id) type="checkbox" name=(name) value=(concept.code)
                            checked[chosen.iter().any(|code| code == concept.code)];
                        label for=(id) { (concept.label(self.language.tag())) }
                    }
                }
            }
        }
    }
}

/// Lists the values of a read-only property.
pub(super) fn values(kept: &Kept) -> Html {
    html! {
        ul.quiet { @for one in &kept.values { li lang=[one.language.as_deref()] { (one.text) } } }
    }
}

/// Returns the message for a required field that is empty.
fn missing_value_message(field: &str) -> Words {
    match Draft::in_distribution(field).map_or(field, |(_, part)| part) {
        "title_sv" | "title_en" => msg::MISSING_TITLE,
        "description_sv" | "description_en" => msg::MISSING_DESCRIPTION,
        "access_url" => msg::MISSING_ADDRESS,
        "licence_other" => msg::MISSING_LICENCE,
        "contact_email" => msg::MISSING_EMAIL,
        "publisher_name" => msg::MISSING_PUBLISHER,
        "publisher_type" => msg::MISSING_PUBLISHER_TYPE,
        _ => msg::MISSING,
    }
}

/// Returns the message for a validation error, worded to follow the field's label.
fn fault_text(language: Language, fault: &FieldFault) -> String {
    let text = |words: Words| words.text(language);
    match fault.fault {
        Fault::Missing => text(missing_value_message(&fault.field)).to_owned(),
        Fault::WebAddress => text(msg::WEB_ADDRESS).to_owned(),
        Fault::Email => text(msg::EMAIL).to_owned(),
        Fault::Telephone => text(msg::TELEPHONE).to_owned(),
        Fault::Date => text(msg::DATE).to_owned(),
        Fault::EndsBeforeItBegins => text(msg::ENDS_BEFORE).to_owned(),
        Fault::Unknown => text(msg::UNKNOWN).to_owned(),
        Fault::OrganisationNumber => text(msg::NUMBER).to_owned(),
        Fault::TooLong(limit) => format!("{} {limit}", text(msg::TOO_LONG)),
        Fault::TooMany(limit) => format!("{} {limit}", text(msg::TOO_MANY)),
        Fault::IdentityNumber => text(msg::HAS_IDENTITY_NUMBER).to_owned(),
        Fault::Taken => text(msg::TAKEN).to_owned(),
        Fault::TooMuch => text(msg::TOO_MUCH).to_owned(),
    }
}
