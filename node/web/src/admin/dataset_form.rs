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
use super::field::{Fields, Line};
use crate::i18n::admin::form as msg;
use crate::i18n::language::Localised as _;
use crate::i18n::{admin, files, general};
use crate::public::table::cut;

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
pub(super) fn page(ui: &AdminUi<'_>, shown: &FormView<'_>) -> Html {
    let saved = shown.saved;
    let fields = shown.fields(ui);
    let heading = ui.text(if saved.of.is_some() { msg::EDIT_TITLE } else { files::DESCRIBE_ONLY });

    let buttons = html! {
        p.buttons {
            button.button type="submit" name="do" value="preview" { (ui.text(msg::PREVIEW)) }
            " " a href=(ui.path("/share/datasets")) { (ui.text(admin::CANCEL)) }
        }
    };

    let main = html! {
        h1 { (heading) }
        @if shown.is_from_source { p.warning { (ui.text(admin::KEPT_BY_SOURCE)) } }
        (summary(ui, shown))
        p {
            (ui.text(msg::LEAD))
            @if saved.of.is_none() { " " a href=(ui.path(super::entrance::PATH)) { (ui.text(msg::HAS_FILE)) } }
        }
        form.dataset-form #dataset-form method="post" action=(ui.path("/share/dataset"))
            data-live=(ui.path("/share/dataset/check")) data-live-target="#check" {
            (ui.csrf_field())
            input type="hidden" name="draft" value=(saved.id);
            @if let Some(of) = saved.of {
                input type="hidden" name="of" value=(of.id);
                input type="hidden" name="record" value=(of.record);
            }
            // Enter activates the form's first button, which must not add or remove anything.
            button.hidden type="submit" name="do" value="preview" tabindex="-1" aria-hidden="true" {
                (ui.text(msg::PREVIEW))
            }
            (essentials(ui, shown))
            @if shown.files.is_empty() {
                section #where {
                    h2 { (ui.text(msg::WHERE)) }
                    (distributions::show(&fields, &saved.draft, &[], shown.linked))
                }
            } @else {
                @if is_restricted(&saved.draft) {
                    p.warning #access-rule { a href="#access_rights" { (ui.text(files::NOT_PUBLIC_TEXT)) } }
                }
                (buttons)
            }
            (more(ui, shown))
            div #check {}
            (buttons)
        }
    };

    let prefix = if shown.faults.is_empty() { "" } else { ui.text(msg::FAULTS_TITLE) };
    let here = if saved.of.is_some() { "/share/datasets" } else { super::entrance::PATH };
    ui.around(&format!("{prefix}{heading}"), here, &main)
}

/// Shows the title, the description and the licence.
pub(super) fn essentials(ui: &AdminUi<'_>, shown: &FormView<'_>) -> Html {
    let fields = shown.fields(ui);
    let language = shown.saved.main_language(ui.language());
    html! {
        div.essentials {
            div #what { (texts(&fields, shown, language, true)) }
            div #use { (licence(&fields, shown.saved)) }
        }
    }
}

/// Shows the other fields, folded.
pub(super) fn more(ui: &AdminUi<'_>, shown: &FormView<'_>) -> Html {
    let fields = shown.fields(ui);
    html! {
        h2 { (ui.text(general::MORE_DETAILS)) }
        (folded_sections(&fields, shown, shown.saved.main_language(ui.language())))
        (sections::unchanged(&fields))
    }
}

fn is_restricted(draft: &Draft) -> bool {
    matches!(draft.access_rights.as_str(), "RESTRICTED" | "NON_PUBLIC")
}

/// Returns the id of the section that has a field. `main` is the language of the unfolded texts.
fn section_of(field: &str, main: Language) -> &str {
    match field {
        "themes" | "keywords_sv" | "keywords_en" => "about",
        "access_rights" => "access",
        "frequency" | "issued" | "modified" | "period_start" | "period_end" | "places"
        | "place_other" => "when",
        "contact_name" | "contact_email" | "contact_telephone" => "who",
        "publisher_name" | "publisher_type" | "publisher_number" => "issuer",
        "landing_page" | "conforms_to" | "languages" | "high_value" => "more",
        "title_sv" | "description_sv" if main == Language::English => "translation",
        "title_en" | "description_en" if main == Language::Swedish => "translation",
        _ if field.strip_prefix('d').is_some_and(|rest| rest.starts_with(char::is_numeric)) => {
            "where"
        }
        _ => field,
    }
}

/// Shows the optional fields. Each section's heading repeats its main values, defaults included.
fn folded_sections(fields: &Fields<'_>, shown: &FormView<'_>, main: Language) -> Html {
    let draft = &shown.saved.draft;
    let tag = fields.language.tag();
    let is_new = shown.saved.of.is_none();
    let has_files = !shown.files.is_empty();

    // A section starts unfolded if it contains one of these fields.
    let mut open_fields: Vec<&str> =
        fields.faults.iter().map(|fault| fault.field.as_str()).collect();
    open_fields.push(shown.linked);
    if is_new && draft.publisher_name.trim().is_empty() {
        open_fields.push("issuer");
    }
    if has_files && is_restricted(draft) {
        open_fields.push("access");
    }

    let fold = |id: &str, title: Words, values: &[&str], inside: Html| {
        let values: Vec<&str> =
            values.iter().map(|value| value.trim()).filter(|value| !value.is_empty()).collect();
        html! {
            details.fold id=(id) open[open_fields.iter().any(|field| section_of(field, main) == id)] {
                summary {
                    (fields.text(title))
                    @if !values.is_empty() { " " span.quiet { (cut(&values.join(", "))) } }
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

    let file_names = shown.files.iter().map(|file| file.name.as_str());
    let urls = draft.distributions.iter().map(|distribution| &*distribution.access_url);
    let places: Vec<&str> = file_names.chain(urls).collect();

    let period = format!("{} – {}", draft.period_start, draft.period_end);
    let period = if period == " – " { "" } else { &period };
    let other = main.other();
    let translation = if other == Language::Swedish { msg::IN_SWEDISH } else { msg::IN_ENGLISH };
    let publisher = sections::publisher(fields, draft, is_new, shown.has_fixed_publisher);

    html! {
        (fold("about", msg::ABOUT, &themes, sections::about(fields, draft)))
        (fold("access", msg::ACCESS_SHORT, &[access], sections::access(fields, draft, has_files)))
        @if has_files {
            (fold("where", msg::WHERE, &places, distributions::show(fields, draft, shown.files, shown.linked)))
        }
        (fold("when", msg::WHEN, &[period, &draft.place_other], sections::time_and_place(fields, draft)))
        (fold("who", general::CONTACT, &[&draft.contact_email], sections::contact(fields, draft)))
        (fold("issuer", general::PUBLISHER, &[&draft.publisher_name, kind, &draft.publisher_number], publisher))
        (fold("translation", translation, &[texts_of(draft, other)[0]], texts(fields, shown, other, false)))
        (fold("more", msg::MORE, &[], sections::more(fields, draft)))
    }
}

/// Lists the faults above the form, if there are any.
pub(super) fn summary(ui: &AdminUi<'_>, shown: &FormView<'_>) -> Html {
    html! {
        @if !shown.faults.is_empty() {
            div.errors #errors tabindex="-1" role="alert" aria-labelledby="errors-title" {
                h2 #errors-title { (ui.text(msg::FAULTS)) }
                (faults(&shown.fields(ui), &shown.saved.draft))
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
                        (name_of(fields, draft, fault)) (fields.fault(&fault.field).unwrap_or_default())
                    }
                }
            }
        }
    }
}

/// Returns the prefix of an error message: the distribution, if any, and the field's label. The
/// label is omitted for a missing value, whose message names the field.
fn name_of(fields: &Fields<'_>, draft: &Draft, fault: &FieldFault) -> String {
    let (which, part) = match Draft::in_distribution(&fault.field) {
        Some((number, part)) => (distribution_name(fields, draft, number) + ": ", part),
        None => (String::new(), fault.field.as_str()),
    };
    if fault.fault == Fault::Missing {
        return which;
    }
    format!("{which}{}: ", fields.text(label_of(part, !which.is_empty())))
}

fn distribution_name(fields: &Fields<'_>, draft: &Draft, number: usize) -> String {
    let own = fields.language;
    let other = fields.language.other();
    let one = draft.distributions.get(number);
    let titles = one.map(|one| [own, other].map(|language| distribution_texts(one, language)[0]));
    let title = titles.into_iter().flatten().map(str::trim).find(|title| !title.is_empty());
    title
        .map_or_else(|| format!("{} {}", fields.text(msg::DISTRIBUTION), number + 1), str::to_owned)
}

/// Returns the label of a field of the dataset, or of a distribution.
fn label_of(field: &str, is_of_distribution: bool) -> Words {
    match field {
        "access_url" => msg::ACCESS_URL,
        "download_url" => msg::DOWNLOAD_URL,
        "format" => general::FORMAT,
        "availability" => msg::AVAILABILITY,
        "title_sv" if is_of_distribution => msg::D_TITLE_SV,
        "title_en" if is_of_distribution => msg::D_TITLE_EN,
        "description_sv" if is_of_distribution => msg::D_DESCRIPTION_SV,
        "description_en" if is_of_distribution => msg::D_DESCRIPTION_EN,
        "licence" if is_of_distribution => msg::D_LICENCE,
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
fn texts_of(draft: &Draft, language: Language) -> [&str; 2] {
    match language {
        Language::Swedish => [&draft.title_sv, &draft.description_sv],
        Language::English => [&draft.title_en, &draft.description_en],
    }
}

/// Shows the title and the description in one language. The main ones are required unless the other
/// language has them. A dataset with files needs no description.
fn texts(fields: &Fields<'_>, shown: &FormView<'_>, language: Language, is_main: bool) -> Html {
    let draft = &shown.saved.draft;
    let [title_name, description_name] =
        ["title", "description"].map(|name| format!("{name}_{}", language.tag()));
    let [title, description] = texts_of(draft, language);
    let [other_title, other_description] = texts_of(draft, language.other());

    let line = |name, text, hint, elsewhere: &str| Line {
        hint: is_main.then_some(hint),
        required: is_main && elsewhere.trim().is_empty(),
        ..Line::new(name, label_of(name, false), text)
    };
    let mut description =
        line(&description_name, description, msg::DESCRIPTION_HINT, other_description);
    description.required &= shown.files.is_empty();

    html! {
        (fields.line(line(&title_name, title, msg::TITLE_HINT, other_title)))
        (fields.area(description, 4))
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
    let is_unanswered = saved.of.is_none() && draft.licence.is_empty();
    let chosen = if is_unanswered { "unanswered" } else { &draft.licence };

    html! {
        (fields.radios("licence", general::LICENCE, None, chosen, &choices))
        div.other-licence {
            (fields.line(Line::new("licence_other", msg::LICENCE_OTHER, &draft.licence_other).kind("url")))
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
