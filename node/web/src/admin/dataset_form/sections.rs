//! The fields of the dataset form's folded sections.

use dela_catalogue::compose::draft::{Draft, Kept};
use dela_catalogue::language::{Language, Words};
use dela_catalogue::rdf::shortened;
use dela_catalogue::vocabulary;
use dela_protocol::dcat::term;
use maud::{Html, html};

use crate::admin::field::{Fields, Input, values};
use crate::admin::findings::technical;
use crate::i18n::admin::form as msg;
use crate::i18n::general;
use crate::i18n::language::Localised as _;

/// The choices of who can access the data.
pub(super) const ACCESS_RIGHTS: [(&str, Words, Option<Words>); 4] = [
    ("PUBLIC", msg::ACCESS_PUBLIC, None),
    ("RESTRICTED", msg::ACCESS_RESTRICTED, None),
    ("NON_PUBLIC", msg::ACCESS_NON_PUBLIC, None),
    ("", msg::ACCESS_NOT_STATED, None),
];

pub(super) fn about(fields: &Fields<'_>, draft: &Draft) -> Html {
    // The theme "provisional data" is meant for the EU's own institutions.
    let is_offered =
        |code: &str| code != "OP_DATPRO" || draft.themes.iter().any(|chosen| chosen == code);
    let themes = vocabulary::THEMES.iter().filter(|theme| is_offered(theme.code));
    let themes: Vec<_> = themes.copied().collect();

    let page_language = fields.language;
    let other_language = fields.language.other();
    let keywords = |language| match language {
        Language::Swedish => Input::new("keywords_sv", msg::KEYWORDS_SV, &draft.keywords_sv),
        Language::English => Input::new("keywords_en", msg::KEYWORDS_EN, &draft.keywords_en),
    };

    html! {
        fieldset.field aria-describedby="themes-hint" {
            legend { (fields.text(general::THEMES)) }
            (fields.beside("themes", Some(msg::THEMES_HINT)))
            (fields.boxes("themes", &themes, &draft.themes))
        }
        (fields.textarea(keywords(page_language).hint(msg::KEYWORDS_HINT), 2))
        (fields.textarea(keywords(other_language), 2))
    }
}

pub(super) fn access(fields: &Fields<'_>, draft: &Draft, has_files: bool) -> Html {
    let chosen = &draft.access_rights;
    if ACCESS_RIGHTS.iter().any(|(code, ..)| code == chosen) {
        let hint = has_files.then_some(msg::ACCESS_HINT);
        return fields.radios("access_rights", msg::ACCESS, hint, chosen, &ACCESS_RIGHTS);
    }
    let listed = ACCESS_RIGHTS.map(|(code, label, _)| (code, fields.text(label)));
    fields.select(Input::new("access_rights", msg::ACCESS, chosen), &listed)
}

pub(super) fn time_and_place(fields: &Fields<'_>, draft: &Draft) -> Html {
    let tag = fields.language.tag();
    let not_stated = [("", fields.text(msg::NOT_STATED))];
    let listed =
        vocabulary::FREQUENCIES.iter().map(|frequency| (frequency.code, frequency.label(tag)));
    let frequencies: Vec<_> = not_stated.into_iter().chain(listed).collect();
    let periods =
        fields.kept("period_start").filter(|kept| kept.property == term::DCTERMS_TEMPORAL);

    html! {
        (fields.select(Input::new("frequency", msg::FREQUENCY, &draft.frequency), &frequencies))
        div.pair {
            (fields.input(Input::new("issued", msg::ISSUED, &draft.issued).hint(msg::DATE_HINT)))
            (fields.input(Input::new("modified", msg::MODIFIED, &draft.modified).hint(msg::DATE_HINT)))
        }
        fieldset.field {
            legend { (fields.text(msg::PERIOD)) }
            @if let Some(kept) = periods {
                (fields.unchanged("period_start", msg::PERIODS, kept))
            } @else {
                div.pair {
                    (fields.input(Input::new("period_start", msg::PERIOD_START, &draft.period_start)
                            .hint(msg::DATE_HINT)))
                    (fields.input(Input::new("period_end", msg::PERIOD_END, &draft.period_end)
                            .hint(msg::PERIOD_END_HINT)))
                }
            }
        }
        fieldset.field {
            legend { (fields.text(msg::PLACES)) }
            (fields.input(Input::new("place_other", msg::PLACE_OTHER, &draft.place_other)
                    .hint(msg::PLACE_OTHER_HINT)))
            (fields.beside("places", None))
            details open[!draft.places.is_empty() || fields.fault("places").is_some()] {
                summary { (fields.text(msg::PLACES_SUMMARY)) }
                (fields.boxes("places", &vocabulary::PLACES, &draft.places))
            }
        }
    }
}

pub(super) fn contact(fields: &Fields<'_>, draft: &Draft) -> Html {
    let contacts =
        fields.kept("contact_name").filter(|kept| kept.property == term::DCAT_CONTACT_POINT);
    html! {
        @if let Some(kept) = contacts {
            (fields.unchanged("contact_name", msg::CONTACTS, kept))
        } @else {
            p.hint { (fields.text(msg::CONTACT_HINT)) }
            (fields.input(Input::new("contact_email", msg::CONTACT_EMAIL, &draft.contact_email)
                    .kind("email").autocomplete("email")))
            (fields.input(Input::new("contact_name", msg::CONTACT_NAME, &draft.contact_name)
                    .hint(msg::CONTACT_NAME_HINT).autocomplete("organization")))
            (fields.input(Input::new("contact_telephone", msg::CONTACT_TELEPHONE, &draft.contact_telephone)
                    .kind("tel").autocomplete("tel")))
        }
    }
}

/// Shows the publisher. Its name is required in a new dataset, and `is_fixed` if there are several.
pub(super) fn publisher(fields: &Fields<'_>, draft: &Draft, is_new: bool, is_fixed: bool) -> Html {
    let kept = fields.kept.iter().find(|kept| kept.property == term::DCTERMS_PUBLISHER);
    if is_fixed && let Some(kept) = kept {
        return fields.unchanged("publisher_name", general::PUBLISHER, kept);
    }

    let tag = fields.language.tag();
    let not_stated = [("", fields.text(msg::NOT_STATED))];
    let listed = vocabulary::PUBLISHER_TYPES.iter().map(|kind| (kind.code, kind.label(tag)));
    let kinds: Vec<_> = not_stated.into_iter().chain(listed).collect();
    let name = Input::new("publisher_name", msg::PUBLISHER_NAME, &draft.publisher_name);

    html! {
        p.hint { (fields.text(if is_new { msg::ISSUER_HINT } else { msg::ISSUER_EDIT_HINT })) }
        (fields.input(Input { required: is_new, ..name.autocomplete("organization") }))
        (fields.select(Input::new("publisher_type", msg::PUBLISHER_TYPE, &draft.publisher_type), &kinds))
        (fields.input(Input::new("publisher_number", general::ORGANISATION_NUMBER, &draft.publisher_number)
                .hint(msg::PUBLISHER_NUMBER_HINT)))
    }
}

pub(super) fn more(fields: &Fields<'_>, draft: &Draft) -> Html {
    let languages = [("SWE", msg::SWE), ("ENG", msg::ENG)];
    html! {
        (fields.input(Input::new("landing_page", msg::LANDING_PAGE, &draft.landing_page).kind("url")))
        (fields.input(Input::new("conforms_to", msg::CONFORMS_TO, &draft.conforms_to)
                .hint(msg::CONFORMS_TO_HINT).kind("url")))
        fieldset.field {
            legend { (fields.text(msg::LANGUAGES)) }
            (fields.beside("languages", None))
            div.choices {
                @for (number, (code, name)) in languages.into_iter().enumerate() {
                    @let id = if number == 0 { "languages".to_owned() } else { format!("languages-{number}") };
                    div.choice {
                        input id=(id) type="checkbox" name="languages" value=(code)
                            checked[draft.languages.iter().any(|chosen| chosen == code)];
                        label for=(id) { (fields.text(name)) }
                    }
                }
            }
        }
        @if let Some(kept) = fields.kept("high_value") {
            (fields.unchanged("high_value", general::HIGH_VALUE_DATASETS, kept))
        } @else {
            (high_value_select(fields, draft))
        }
    }
}

fn high_value_select(fields: &Fields<'_>, draft: &Draft) -> Html {
    let tag = fields.language.tag();
    let mut categories =
        vocabulary::HIGH_VALUE_CATEGORIES.iter().chain(&*vocabulary::HIGH_VALUE_PARTS);
    let is_unlisted = !draft.high_value.is_empty()
        && !categories.any(|category| category.code == draft.high_value);

    html! {
        div.field {
            label for="high_value" { (fields.text(msg::HIGH_VALUE)) }
            (fields.beside("high_value", Some(msg::HIGH_VALUE_HINT)))
            select #high_value name="high_value" aria-describedby="high_value-hint" {
                option value="" { (fields.text(msg::HIGH_VALUE_NO)) }
                @for (group, concepts) in [
                    (msg::HIGH_VALUE_WHOLE, &vocabulary::HIGH_VALUE_CATEGORIES),
                    (msg::HIGH_VALUE_PARTS, &vocabulary::HIGH_VALUE_PARTS),
                ] {
                    optgroup label=(fields.text(group)) {
                        @for concept in concepts.iter() {
                            option value=(concept.code) selected[concept.code == draft.high_value] {
                                (concept.label(tag))

                            }
                        }
                    }
                    @if is_unlisted { option value=(draft.high_value) selected { (draft.high_value) } }
                }
            } }
    }
}

/// Lists the properties that the form has no field for. Those without a plain name are folded.
pub(super) fn unchanged(fields: &Fields<'_>) -> Html {
    let is_shown_elsewhere = |kept: &Kept| {
        kept.field.is_some()
            || (kept.property == term::DCTERMS_PUBLISHER && kept.distribution.is_none())
    };
    let others = fields.kept.iter().filter(|kept| !is_shown_elsewhere(kept));
    let (named, unnamed): (Vec<&Kept>, Vec<&Kept>) =
        others.partition(|kept| property_label(&kept.property).is_some());

    let list = |all: &[&Kept]| {
        html! { dl { @for kept in all {
            dt {
                @if let Some(number) = kept.distribution {
                    (fields.text(msg::DISTRIBUTION)) " " (number + 1) ": "
                }
                @match property_label(&kept.property) {
                    Some(name) => (fields.text(name)),
                    None => code { (shortened(&kept.property)) },
                }
            }
            dd { (values(kept)) }
        } } }
    };

    let count = named.len() + unnamed.len();
    html! {
        @if count > 0 {
            details.fold.kept {
                summary { (fields.text(msg::KEPT)) " (" (count) ")" }
                p.quiet { (fields.text(msg::KEPT_TEXT)) }
                @if !named.is_empty() { (list(&named)) }
                @if !unnamed.is_empty() { (technical::folded(fields.language, &list(&unnamed))) }
            }
        }
    }
}

/// Returns a plain label for a property that the form may be unable to edit.
fn property_label(iri: &str) -> Option<Words> {
    Some(match iri {
        term::DCTERMS_PUBLISHER => general::PUBLISHER,
        term::DCTERMS_CREATOR => msg::CREATOR,
        term::DCAT_CONTACT_POINT => general::CONTACT,
        term::DCTERMS_IDENTIFIER => general::IDENTIFIER,
        term::DCTERMS_TITLE => msg::TITLE,
        term::DCTERMS_DESCRIPTION => general::DESCRIPTION,
        term::DCAT_KEYWORD => general::KEYWORDS,
        term::DCAT_THEME => general::THEMES,
        term::DCTERMS_SPATIAL => general::PLACE,
        term::DCTERMS_LANGUAGE => msg::LANGUAGES_SHORT,
        term::DCTERMS_ISSUED => msg::ISSUED,
        term::DCTERMS_MODIFIED => msg::MODIFIED,
        term::DCTERMS_LICENSE => general::LICENCE,
        term::DCTERMS_RIGHTS => msg::RIGHTS,
        term::DCTERMS_CONFORMS_TO => msg::CONFORMS_TO,
        term::DCAT_LANDING_PAGE | term::FOAF_PAGE => msg::LANDING_PAGE,
        term::DCAT_DISTRIBUTION => msg::MORE_DISTRIBUTIONS,
        term::DCAT_BYTE_SIZE => general::SIZE_IN_BYTES,
        term::DCAT_MEDIA_TYPE => general::FORMAT,
        _ => return None,
    })
}
