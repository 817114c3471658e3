//! The dataset form, worded for data owners rather than metadata specialists.
//!
//! It asks for a title, a description and a licence, and folds the other fields into sections.
//!
//! Invariants:
//! - Every field is in the page, so a folded value is submitted like any other.
//! - A section is open if one of its fields has a fault, is the target of a link, or is required
//!   and empty.

use dela_catalogue::compose::draft::{Draft, Fault, FieldFault, Kept, OTHER_LICENCE};
use dela_catalogue::language::{Language, Words};
use dela_catalogue::vocabulary;
use dela_protocol::edition::DataFile;
use maud::{Html, html};

use super::AdminUi;
use super::draft::SavedDraft;
use super::field::{Fields, Input};
use crate::i18n::admin::form as msg;
use crate::i18n::language::Localised as _;
use crate::i18n::{admin, files, general};
use crate::public::table::truncate;

mod distributions;
mod sections;

use distributions::distribution_texts;

/// The contents of the form.
pub(super) struct FormView<'a> {
    pub(super) saved: &'a SavedDraft,
    pub(super) faults: &'a [FieldFault],
    /// The field or section that a link leads to, if any.
    pub(super) linked: &'a str,
    /// The files that the dataset will share.
    pub(super) files: &'a [DataFile],
    /// Whether the dataset has publishers that the form cannot edit.
    pub(super) has_fixed_publisher: bool,
    /// The properties that the form does not change.
    pub(super) kept: &'a [Kept],
    /// Whether the dataset comes from a source.
    pub(super) is_from_source: bool,
}

impl<'a> FormView<'a> {
    /// Returns the view of a new dataset.
    pub(super) const fn new(
        saved: &'a SavedDraft,
        faults: &'a [FieldFault],
        linked: &'a str,
        files: &'a [DataFile],
    ) -> Self {
        Self {
            saved,
            faults,
            linked,
            files,
            has_fixed_publisher: false,
            kept: &[],
            is_from_source: false,
        }
    }

    fn fields(&self, ui: &AdminUi<'_>) -> Fields<'a> {
        Fields { language: ui.language(), faults: self.faults, kept: self.kept }
    }
}

/// Returns the page that edits a description without a file under review.
pub(super) fn page(ui: &AdminUi<'_>, view: &FormView<'_>) -> Html {
    let saved = view.saved;
    let fields = view.fields(ui);
    let heading =
        ui.text(if saved.base.is_some() { msg::EDIT_TITLE } else { files::DESCRIBE_ONLY });

    let buttons = html! {
        p.buttons {
            button.button type="submit" name="do" value="preview" { (ui.text(msg::PREVIEW)) }
            " " a href=(ui.path("/share/datasets")) { (ui.text(admin::CANCEL)) }
        }
    };

    let main = html! {
        h1 { (heading) }
        @if view.is_from_source { p.warning { (ui.text(admin::KEPT_BY_SOURCE)) } }
        (summary(ui, view))
        p {
            (ui.text(msg::LEAD))
            @if saved.base.is_none() { " " a href=(ui.path(super::entrance::PATH)) { (ui.text(msg::HAS_FILE)) } }
        }
        form.dataset-form #dataset-form method="post" action=(ui.path("/share/dataset"))
            data-live=(ui.path("/share/dataset/check")) data-live-target="#check" {
            (ui.csrf_field())
            input type="hidden" name="draft" value=(saved.id);
            @if let Some(base) = saved.base {
                input type="hidden" name="of" value=(base.id);
                input type="hidden" name="record" value=(base.record);
            }
            // Enter activates the form's first button, which must not add or remove anything.
            button.hidden type="submit" name="do" value="preview" tabindex="-1" aria-hidden="true" {
                (ui.text(msg::PREVIEW))
            }
            (essentials(ui, view))
            @if view.files.is_empty() {
                section #where {
                    h2 { (ui.text(msg::WHERE)) }
                    (distributions::show(&fields, &saved.draft, &[], view.linked))
                }
            } @else {
                @if is_restricted(&saved.draft) {
                    p.warning #access-rule { a href="#access_rights" { (ui.text(files::NOT_PUBLIC_TEXT)) } }
                }
                (buttons)
            }
            (more(ui, view))
            div #check {}
            (buttons)
        }
    };

    let prefix = if view.faults.is_empty() { "" } else { ui.text(msg::FAULTS_TITLE) };
    let menu_path = if saved.base.is_some() { "/share/datasets" } else { super::entrance::PATH };
    ui.in_layout(&format!("{prefix}{heading}"), menu_path, &main)
}

/// Shows the title, the description and the licence.
pub(super) fn essentials(ui: &AdminUi<'_>, view: &FormView<'_>) -> Html {
    let fields = view.fields(ui);
    let language = view.saved.main_language(ui.language());
    let is_main = true;
    html! {
        div.essentials {
            div #what { (title_and_description(&fields, view, language, is_main)) }
            div #use { (licence(&fields, view.saved)) }
        }
    }
}

/// Shows the other fields, folded.
pub(super) fn more(ui: &AdminUi<'_>, view: &FormView<'_>) -> Html {
    let fields = view.fields(ui);
    html! {
        h2 { (ui.text(general::MORE_DETAILS)) }
        (folded_sections(&fields, view, view.saved.main_language(ui.language())))
        (sections::unchanged(&fields))
    }
}

fn is_restricted(draft: &Draft) -> bool {
    matches!(draft.access_rights.as_str(), "RESTRICTED" | "NON_PUBLIC")
}

/// Returns the id of the section that has a field. `main_language` is the language of the unfolded
/// texts.
fn section_of(field: &str, main_language: Language) -> &str {
    match field {
        "themes" | "keywords_sv" | "keywords_en" => "about",
        "access_rights" => "access",
        "frequency" | "issued" | "modified" | "period_start" | "period_end" | "places"
        | "place_other" => "when",
        "contact_name" | "contact_email" | "contact_telephone" => "who",
        "publisher_name" | "publisher_type" | "publisher_number" => "issuer",
        "landing_page" | "conforms_to" | "languages" | "high_value" => "more",
        "title_sv" | "description_sv" if main_language == Language::English => "translation",
        "title_en" | "description_en" if main_language == Language::Swedish => "translation",
        // The fields of a distribution begin with `d` and its number.
        _ if field.strip_prefix('d').is_some_and(|rest| rest.starts_with(char::is_numeric)) => {
            "where"
        }
        _ => field,
    }
}

/// Shows the optional fields. Each section's heading repeats its main values, defaults included.
fn folded_sections(fields: &Fields<'_>, view: &FormView<'_>, main_language: Language) -> Html {
    let draft = &view.saved.draft;
    let tag = fields.language.tag();
    let is_new = view.saved.base.is_none();
    let has_files = !view.files.is_empty();

    // A section starts unfolded if it contains one of these fields.
    let mut open_fields: Vec<&str> =
        fields.faults.iter().map(|fault| fault.field.as_str()).collect();
    open_fields.push(view.linked);
    if is_new && draft.publisher_name.trim().is_empty() {
        open_fields.push("issuer");
    }
    if has_files && is_restricted(draft) {
        open_fields.push("access");
    }

    let folded_section = |id: &str, title: Words, values: &[&str], inside: Html| {
        let values: Vec<&str> =
            values.iter().map(|value| value.trim()).filter(|value| !value.is_empty()).collect();
        html! {
            details.fold id=(id) open[open_fields.iter().any(|field| section_of(field, main_language) == id)] {
                summary {
                    (fields.text(title))
                    @if !values.is_empty() { " " span.quiet { (truncate(&values.join(", "))) } }
                }
                (inside)
            }
        }
    };

    let themes = draft.themes.iter().filter_map(|code| vocabulary::theme(code));
    let themes: Vec<&str> = themes.map(|theme| theme.label(tag)).collect();
    let access_right =
        sections::ACCESS_RIGHTS.iter().find(|(code, ..)| *code == draft.access_rights);
    let access = access_right.map_or("", |(_, label, _)| fields.text(*label));
    let publisher_type =
        vocabulary::PUBLISHER_TYPES.iter().find(|kind| kind.code == draft.publisher_type);
    let kind = publisher_type.map_or("", |kind| kind.label(tag));

    let file_names = view.files.iter().map(|file| file.name.as_str());
    let urls = draft.distributions.iter().map(|distribution| &*distribution.access_url);
    let locations: Vec<&str> = file_names.chain(urls).collect();

    let period = format!("{} – {}", draft.period_start, draft.period_end);
    let period = if period == " – " { "" } else { &period };
    let other_language = main_language.other();
    let translation =
        if other_language == Language::Swedish { msg::IN_SWEDISH } else { msg::IN_ENGLISH };
    let [other_title, _] = title_and_description_in(draft, other_language);
    let is_main = false;
    let other_texts = title_and_description(fields, view, other_language, is_main);
    let publisher = sections::publisher(fields, draft, is_new, view.has_fixed_publisher);

    html! {
        (folded_section("about", msg::ABOUT, &themes, sections::about(fields, draft)))
        (folded_section("access", msg::ACCESS_SHORT, &[access], sections::access(fields, draft, has_files)))
        @if has_files {
            (folded_section("where", msg::WHERE, &locations, distributions::show(fields, draft, view.files, view.linked)))
        }
        (folded_section("when", msg::WHEN, &[period, &draft.place_other], sections::time_and_place(fields, draft)))
        (folded_section("who", general::CONTACT, &[&draft.contact_email], sections::contact(fields, draft)))
        (folded_section("issuer", general::PUBLISHER, &[&draft.publisher_name, kind, &draft.publisher_number], publisher))
        (folded_section("translation", translation, &[other_title], other_texts))
        (folded_section("more", msg::MORE, &[], sections::more(fields, draft)))
    }
}

/// Lists the faults above the form, if there are any.
pub(super) fn summary(ui: &AdminUi<'_>, view: &FormView<'_>) -> Html {
    html! {
        @if !view.faults.is_empty() {
            div.errors #errors tabindex="-1" role="alert" aria-labelledby="errors-title" {
                h2 #errors-title { (ui.text(msg::FAULTS)) }
                (faults(&view.fields(ui), &view.saved.draft))
            }
        }
    }
}

/// Lists the validation errors, each with a link to its field.
pub(super) fn faults(fields: &Fields<'_>, draft: &Draft) -> Html {
    html! {
        ul {
            @for fault in fields.faults {
                li {
                    a href=(format!("#{}", fault.field)) {
                        (fault_prefix(fields, draft, fault)) (fields.fault(&fault.field).unwrap_or_default())
                    }
                }
            }
        }
    }
}

/// Returns the prefix of an error message: the distribution, if any, and the field's label. The
/// label is omitted for a missing value, whose message names the field.
fn fault_prefix(fields: &Fields<'_>, draft: &Draft, fault: &FieldFault) -> String {
    let (distribution, label) = match Draft::in_distribution(&fault.field) {
        Some((number, field)) => {
            (distribution_name(fields, draft, number) + ": ", distribution_field_label(field))
        }
        None => (String::new(), field_label(&fault.field)),
    };
    // The message about a missing value names the field itself.
    if fault.fault == Fault::Missing {
        return distribution;
    }
    format!("{distribution}{}: ", fields.text(label))
}

fn distribution_name(fields: &Fields<'_>, draft: &Draft, number: usize) -> String {
    if let Some(distribution) = draft.distributions.get(number) {
        for language in [fields.language, fields.language.other()] {
            let [title, _] = distribution_texts(distribution, language);
            if !title.trim().is_empty() {
                return title.trim().to_owned();
            }
        }
    }
    format!("{} {}", fields.text(msg::DISTRIBUTION), number + 1)
}

fn distribution_field_label(field: &str) -> Words {
    match field {
        "title_sv" => msg::D_TITLE_SV,
        "title_en" => msg::D_TITLE_EN,
        "description_sv" => msg::D_DESCRIPTION_SV,
        "description_en" => msg::D_DESCRIPTION_EN,
        "licence" => msg::D_LICENCE,
        _ => field_label(field),
    }
}

/// Returns the label of a field, unless a distribution has its own for it.
fn field_label(field: &str) -> Words {
    match field {
        "access_url" => msg::ACCESS_URL,
        "download_url" => msg::DOWNLOAD_URL,
        "format" => general::FORMAT,
        "availability" => msg::AVAILABILITY,
        "title_sv" => msg::TITLE_SV,
        "title_en" => msg::TITLE_EN,
        "description_sv" => msg::DESCRIPTION_SV,
        "description_en" => msg::DESCRIPTION_EN,
        "keywords_sv" => msg::KEYWORDS_SV,
        "keywords_en" => msg::KEYWORDS_EN,
        "themes" => general::THEMES,
        "licence" => general::LICENCE,
        "licence_other" => msg::LICENCE_OTHER,
        "access_rights" => msg::ACCESS,
        "frequency" => msg::FREQUENCY,
        "issued" => msg::ISSUED,
        "modified" => msg::MODIFIED,
        "period_start" | "period_end" => msg::PERIOD,
        "places" => msg::PLACES,
        "place_other" => msg::PLACE_OTHER,
        "languages" => msg::LANGUAGES,
        "high_value" => msg::HIGH_VALUE,
        "contact_name" => msg::CONTACT_NAME,
        "contact_email" => msg::CONTACT_EMAIL,
        "contact_telephone" => msg::CONTACT_TELEPHONE,
        "landing_page" => msg::LANDING_PAGE,
        "conforms_to" => msg::CONFORMS_TO,
        "publisher_name" => msg::PUBLISHER_NAME,
        "publisher_number" => general::ORGANISATION_NUMBER,
        _ => msg::PUBLISHER_TYPE,
    }
}

/// Returns the title and the description in a language.
fn title_and_description_in(draft: &Draft, language: Language) -> [&str; 2] {
    match language {
        Language::Swedish => [&draft.title_sv, &draft.description_sv],
        Language::English => [&draft.title_en, &draft.description_en],
    }
}

/// Shows the title and the description in one language. The main ones are required unless the other
/// language has them. A dataset with files needs no description.
fn title_and_description(
    fields: &Fields<'_>,
    view: &FormView<'_>,
    language: Language,
    is_main: bool,
) -> Html {
    let draft = &view.saved.draft;
    let [title_name, description_name] =
        ["title", "description"].map(|name| format!("{name}_{}", language.tag()));
    let [title, description] = title_and_description_in(draft, language);
    let [other_title, other_description] = title_and_description_in(draft, language.other());

    let text_field = |name, text, hint, translation: &str| Input {
        hint: is_main.then_some(hint),
        required: is_main && translation.trim().is_empty(),
        ..Input::new(name, field_label(name), text)
    };
    let mut description =
        text_field(&description_name, description, msg::DESCRIPTION_HINT, other_description);
    description.required &= view.files.is_empty();

    html! {
        (fields.input(text_field(&title_name, title, msg::TITLE_HINT, other_title)))
        (fields.textarea(description, 4))
    }
}

/// Shows the licences, with their explanations folded.
fn licence(fields: &Fields<'_>, saved: &SavedDraft) -> Html {
    let draft = &saved.draft;
    let explained = [
        ("CC0-1.0", msg::CC0, msg::CC0_HINT),
        ("CC-BY-4.0", msg::CC_BY, msg::CC_BY_HINT),
        ("CC-BY-SA-4.0", msg::CC_BY_SA, msg::CC_BY_SA_HINT),
        (OTHER_LICENCE, msg::OTHER_LICENCE, msg::OTHER_LICENCE_HINT),
        ("", msg::NO_LICENCE, msg::LICENCE_HINT),
    ];
    let choices = explained.map(|(key, label, _)| (key, label, None));

    // The empty value means "no licence". A new dataset gets a value that matches no radio button,
    // so that none is preselected.
    let is_unanswered = saved.base.is_none() && draft.licence.is_empty();
    let chosen = if is_unanswered { "unanswered" } else { &draft.licence };

    html! {
        (fields.radios("licence", general::LICENCE, None, chosen, &choices))
        div.other-licence {
            (fields.input(Input::new("licence_other", msg::LICENCE_OTHER, &draft.licence_other).kind("url")))
        }
        details {
            summary { (fields.text(msg::LICENCES_EXPLAINED)) }
            dl { @for (_, label, meaning) in explained {
                dt { (fields.text(label)) }
                dd { (fields.text(meaning)) }
            } }
        }
    }
}
