//! Fills the dataset form from an existing description.
//!
//! Invariant: no description is rejected. If a single-valued field has several values, or a value
//! that cannot be shown as text, the field is left empty and the draft records this.

use std::collections::{BTreeMap, BTreeSet};

use dela_protocol::dcat::term;
use dela_protocol::description::{Description, Node, Object, Triple};

use super::super::LICENCES;
use super::values;
use super::write::form_id_of;
use super::{
    DISTRIBUTIONS_MAX, Draft, DraftDistribution, Fault, LANGUAGES_OFFERED, LINE_CHARS_MAX,
    OTHER_LICENCE, TEXT_CHARS_MAX,
};
use crate::rdf::namespace::LANGUAGE;
use crate::triples::{DescriptionExt as _, tag_of};
use crate::vocabulary;

/// The form contents read from a description, with the state needed to apply edits to it.
#[derive(Debug, Clone, Default)]
pub(super) struct LoadedForm {
    pub(super) draft: Draft,
    /// Maps each published triple to the form's spelling of it, where they differ.
    pub(super) respelled: BTreeMap<Triple, Triple>,
    /// The properties whose values do not fit in their field.
    pub(super) overflow: Vec<Overflow>,
    pub(super) parts: ExistingNodes,
}

/// The existing nodes of a description that the form edits.
#[derive(Debug, Clone, Default)]
pub(super) struct ExistingNodes {
    pub(super) contact: Option<Node>,
    /// The node that has the telephone number of the contact.
    pub(super) telephone: Option<Node>,
    /// Whether the number is a direct value of the contact, without a node of its own.
    pub(super) has_bare_telephone: bool,
    pub(super) period: Option<Node>,
    pub(super) place: Option<Node>,
    pub(super) distributions: Vec<Node>,
    /// Whether the dataset has a licence of its own beside its distributions'.
    pub(super) has_licence: bool,
}

/// A property whose values do not fit in its field.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Overflow {
    subject: Node,
    predicate: &'static str,
    language: String,
    /// The field that stays empty, without any distribution prefix.
    pub(super) field: &'static str,
}

impl Overflow {
    /// Returns whether a triple is one of the values that do not fit.
    pub(super) fn has(&self, subject: &Node, predicate: &str, object: &Object) -> bool {
        self.subject == *subject
            && self.predicate == predicate
            && self.language == language_or_swedish(object)
    }
}

/// Fills the form from a description.
pub(super) fn read(description: &Description) -> LoadedForm {
    let entity = description.entity();
    let mut reader = Reader { description, entity, form: LoadedForm::default() };
    reader.read_texts();
    reader.read_choices();
    reader.read_dates();
    reader.read_places();
    reader.read_contact();
    reader.read_distributions();
    reader.form
}

struct Reader<'a> {
    description: &'a Description,
    entity: Node,
    form: LoadedForm,
}

/// A subject, a property, and the name of the field that shows its value.
type FieldLocation<'a> = (&'a Node, &'static str, &'static str);

impl<'a> Reader<'a> {
    fn objects(&self, subject: &Node, predicate: &str) -> &'a [Object] {
        self.description.objects(subject, predicate)
    }

    /// Records the form's spelling of a published triple, if it differs.
    fn record_spelling(
        &mut self,
        subject: &Node,
        predicate: &str,
        object: &Object,
        written: Triple,
    ) {
        let published = (subject.clone(), predicate.to_owned(), object.clone());
        if published != written {
            self.form.respelled.insert(published, written);
        }
    }

    /// Returns the field text for `values_found`, a list of properties and values. If they do not
    /// give exactly one text, the field is empty and marked as overflowing. `to_field_text`
    /// converts a value to field text, and `parse` converts it back.
    fn field_text(
        &mut self,
        (subject, predicate, field): FieldLocation<'_>,
        values_found: &[(&str, &Object)],
        to_field_text: impl Fn(&str) -> String,
        parse: impl Fn(&str) -> Result<Object, Fault>,
    ) -> String {
        let is_empty = |object: &Object| object.text().is_some_and(|text| text.trim().is_empty());
        let values_found: Vec<_> =
            values_found.iter().filter(|(_, object)| !is_empty(object)).collect();
        let mut distinct_texts: BTreeSet<Option<String>> =
            values_found.iter().map(|(_, object)| object.text().map(&to_field_text)).collect();
        let Some(first_text) = distinct_texts.pop_first() else { return String::new() };

        // The field can show only one text, and a blank node has none.
        let is_only_text = distinct_texts.is_empty();
        if is_only_text
            && let Some(text) = first_text
            && values::non_empty(&text).is_some()
        {
            let (value, _) = values::parse_or_plain(text.trim(), parse);
            for (published_predicate, object) in values_found {
                let written = (subject.clone(), predicate.to_owned(), value.clone());
                self.record_spelling(subject, published_predicate, object, written);
            }
            return text;
        }

        let first_value = values_found.first().map(|(_, object)| *object);
        let language = first_value.map_or_default(language_or_swedish).to_owned();
        self.form.overflow.push(Overflow { subject: subject.clone(), predicate, language, field });
        String::new()
    }

    /// Returns the field text for a single-valued property.
    fn single_valued_field(
        &mut self,
        location: FieldLocation<'_>,
        to_field_text: impl Fn(&str) -> String,
        parse: impl Fn(&str) -> Result<Object, Fault>,
    ) -> String {
        let (subject, predicate, _) = location;
        let objects = self.objects(subject, predicate);
        let values: Vec<_> = objects.iter().map(|object| (predicate, object)).collect();
        self.field_text(location, &values, to_field_text, parse)
    }

    /// Returns the field text for one language. Untagged text counts as Swedish if no text is
    /// tagged as Swedish.
    fn text_field(
        &mut self,
        location: FieldLocation<'_>,
        language: &'static str,
        chars_max: usize,
    ) -> String {
        let (subject, predicate, _) = location;
        let objects = self.objects(subject, predicate);
        let in_language = |wanted: Option<&str>| {
            let matching = objects.iter().filter(|object| language_of(object) == wanted);
            matching.map(|object| (predicate, object)).collect::<Vec<_>>()
        };

        let mut values_found = in_language(Some(language));
        if values_found.is_empty() && language == "sv" {
            values_found = in_language(None);
        }
        let to_field_text = if chars_max == LINE_CHARS_MAX { on_one_line } else { values::cleaned };
        self.field_text(
            location,
            &values_found,
            to_field_text,
            values::text_in(language, chars_max),
        )
    }

    fn read_texts(&mut self) {
        let entity = self.entity.clone();
        let title = |field| (&entity, term::DCTERMS_TITLE, field);
        let description = |field| (&entity, term::DCTERMS_DESCRIPTION, field);
        self.form.draft.title_sv = self.text_field(title("title_sv"), "sv", LINE_CHARS_MAX);
        self.form.draft.title_en = self.text_field(title("title_en"), "en", LINE_CHARS_MAX);
        self.form.draft.description_sv =
            self.text_field(description("description_sv"), "sv", TEXT_CHARS_MAX);
        self.form.draft.description_en =
            self.text_field(description("description_en"), "en", TEXT_CHARS_MAX);
        self.form.draft.keywords_sv = self.keywords_field("sv");
        self.form.draft.keywords_en = self.keywords_field("en");
    }

    /// Returns the keywords in a language, one on each line. Untagged keywords count as Swedish if
    /// none is tagged as Swedish.
    fn keywords_field(&mut self, language: &str) -> String {
        let entity = self.entity.clone();
        let objects = self.objects(&entity, term::DCAT_KEYWORD);
        let has_tagged = objects.iter().any(|object| language_of(object) == Some(language));
        // Untagged keywords count as Swedish if none is tagged as Swedish.
        let wanted_tag = if language == "sv" && !has_tagged { None } else { Some(language) };

        let mut words = Vec::new();
        for object in objects.iter().filter(|object| language_of(object) == wanted_tag) {
            let Some(word) = object.text().filter(|word| values::is_single_keyword(word)) else {
                continue;
            };
            let written = Object::in_language(word, language);
            let written = (entity.clone(), term::DCAT_KEYWORD.to_owned(), written);
            self.record_spelling(&entity, term::DCAT_KEYWORD, object, written);
            words.push(word);
        }
        words.join("\n")
    }

    /// Returns the codes of the values that the form offers as options. Other values are preserved.
    fn offered_codes(
        &mut self,
        predicate: &str,
        code: impl Fn(&str) -> Option<&'static str>,
        iri: impl Fn(&str) -> Option<String>,
    ) -> Vec<String> {
        let entity = self.entity.clone();
        let mut codes = Vec::new();
        for object in self.objects(&entity, predicate) {
            if let Some(code) = object.text().and_then(&code)
                && let Some(iri) = iri(code)
            {
                let written = (entity.clone(), predicate.to_owned(), Object::Iri(iri));
                self.record_spelling(&entity, predicate, object, written);
                if !codes.iter().any(|known| known == code) {
                    codes.push(code.to_owned());
                }
            }
        }
        codes
    }

    fn read_choices(&mut self) {
        let entity = self.entity.clone();
        self.form.draft.themes = self.offered_codes(
            term::DCAT_THEME,
            |raw| vocabulary::published::theme(raw).map(|theme| theme.code),
            vocabulary::theme_iri,
        );
        self.form.draft.languages = self.offered_codes(
            term::DCTERMS_LANGUAGE,
            |raw| {
                let code = vocabulary::published::language(raw)?.code;
                LANGUAGES_OFFERED.contains(&code).then_some(code)
            },
            |code| Some(format!("{LANGUAGE}{code}")),
        );

        self.form.draft.access_rights = self.single_valued_field(
            (&entity, term::DCTERMS_ACCESS_RIGHTS, "access_rights"),
            |raw| code_or(raw, vocabulary::published::access_right(raw)),
            values::code_parser(vocabulary::access_right_iri),
        );
        self.form.draft.frequency = self.single_valued_field(
            (&entity, term::DCTERMS_ACCRUAL_PERIODICITY, "frequency"),
            |raw| code_or(raw, vocabulary::published::frequency(raw)),
            values::code_parser(vocabulary::frequency_iri),
        );
        self.form.draft.high_value = self.single_valued_field(
            (&entity, term::DCATAP_HVD_CATEGORY, "high_value"),
            |raw| code_or(raw, vocabulary::published::high_value_category(raw)),
            values::code_parser(vocabulary::high_value_iri),
        );

        self.form.draft.landing_page = self.first_address(term::DCAT_LANDING_PAGE);
        self.form.draft.conforms_to = self.first_address(term::DCTERMS_CONFORMS_TO);
    }

    /// Returns the first URL of a property. The others are preserved.
    fn first_address(&self, predicate: &str) -> String {
        let mut found = self.objects(&self.entity, predicate).iter().filter_map(unchanged_url);
        found.next().unwrap_or_default().to_owned()
    }

    fn read_dates(&mut self) {
        let entity = self.entity.clone();
        let as_written = str::to_owned;
        let issued = (&entity, term::DCTERMS_ISSUED, "issued");
        self.form.draft.issued = self.single_valued_field(issued, as_written, values::date);
        let modified = (&entity, term::DCTERMS_MODIFIED, "modified");
        self.form.draft.modified = self.single_valued_field(modified, as_written, values::date);

        let Some(period) = self.single_node(term::DCTERMS_TEMPORAL, "period_start") else { return };
        let description = self.description;
        let mut read_date = |predicate, alternative, field| {
            let values_of = |property| {
                description.objects(&period, property).iter().map(move |date| (property, date))
            };
            let dates: Vec<_> = values_of(predicate).chain(values_of(alternative)).collect();
            self.field_text((&period, predicate, field), &dates, as_written, values::date)
        };

        let start = read_date(term::DCAT_START_DATE, term::SCHEMA_START_DATE, "period_start");
        let end = read_date(term::DCAT_END_DATE, term::SCHEMA_END_DATE, "period_end");
        self.form.draft.period_start = start;
        self.form.draft.period_end = end;
        self.form.parts.period = Some(period);
    }

    /// Returns the only node that a property refers to. Other values mark the field as overflowing.
    fn single_node(&mut self, predicate: &'static str, field: &'static str) -> Option<Node> {
        let entity = self.entity.clone();
        match self.objects(&entity, predicate) {
            [] => None,
            [only] if only.as_node().is_some() => only.as_node(),
            [first, ..] => {
                let language = language_or_swedish(first).to_owned();
                self.form.overflow.push(Overflow { subject: entity, predicate, language, field });
                None
            }
        }
    }

    fn read_places(&mut self) {
        let entity = self.entity.clone();
        self.form.draft.places = self.offered_codes(
            term::DCTERMS_SPATIAL,
            |raw| vocabulary::place(raw).map(|place| place.code),
            vocabulary::place_iri,
        );

        // The form has room for one further place: the first with a single name or with a URL.
        let places = self.objects(&entity, term::DCTERMS_SPATIAL).iter();
        let is_offered = |raw: &str| vocabulary::place(raw).is_some();
        for object in places.filter(|object| !object.text().is_some_and(is_offered)) {
            let Some(node) = object.as_node() else { continue };
            if let [name @ Object::Literal(literal)] = self.objects(&node, term::SKOS_PREF_LABEL)
                && let Some(text) = values::non_empty(&on_one_line(&literal.text))
                && !text.contains("://")
            {
                text.clone_into(&mut self.form.draft.place_other);
                let (label, _) = values::parse_or_plain(text, values::name);
                let written = (node.clone(), term::SKOS_PREF_LABEL.to_owned(), label);
                self.record_spelling(&node, term::SKOS_PREF_LABEL, name, written);
                self.form.parts.place = Some(node);
                return;
            }
            if let Some(address) = unchanged_url(object) {
                address.clone_into(&mut self.form.draft.place_other);
                return;
            }
        }
    }

    fn read_contact(&mut self) {
        let Some(contact) = self.single_node(term::DCAT_CONTACT_POINT, "contact_name") else {
            return;
        };
        let name = (&contact, term::VCARD_FN, "contact_name");
        self.form.draft.contact_name = self.single_valued_field(name, on_one_line, values::name);
        let email = (&contact, term::VCARD_HAS_EMAIL, "contact_email");
        let without_scheme = |raw: &str| raw.strip_prefix("mailto:").unwrap_or(raw).to_owned();
        self.form.draft.contact_email =
            self.single_valued_field(email, without_scheme, values::email);
        self.read_telephone(&contact);
        self.form.parts.contact = Some(contact);
    }

    /// Fills in the telephone number, which may have a node of its own.
    fn read_telephone(&mut self, contact: &Node) {
        let without_scheme = |raw: &str| raw.strip_prefix("tel:").unwrap_or(raw).to_owned();
        let own_node = match self.objects(contact, term::VCARD_HAS_TELEPHONE) {
            [only] => {
                only.as_node().filter(|node| !self.objects(node, term::VCARD_HAS_VALUE).is_empty())
            }
            _ => None,
        };
        let location = match &own_node {
            Some(node) => (node, term::VCARD_HAS_VALUE, "contact_telephone"),
            None => (contact, term::VCARD_HAS_TELEPHONE, "contact_telephone"),
        };
        let number = self.single_valued_field(location, without_scheme, values::telephone);
        self.form.parts.has_bare_telephone = own_node.is_none() && !number.is_empty();
        self.form.draft.contact_telephone = number;
        self.form.parts.telephone = own_node;
    }

    fn read_distributions(&mut self) {
        let entity = self.entity.clone();
        let nodes = self.objects(&entity, term::DCAT_DISTRIBUTION).iter();
        for node in nodes.filter_map(Object::as_node).take(DISTRIBUTIONS_MAX) {
            let distribution = self.read_distribution(&node);
            self.form.draft.distributions.push(distribution);
            self.form.parts.distributions.push(node);
        }

        let (licence, licence_other) = self.read_licence(&entity);
        self.form.parts.has_licence = !licence.is_empty();
        self.share_licence((licence, licence_other));
    }

    /// Fills the dataset's licence field with its own licence, or with one that all distributions
    /// share. Distributions with that licence get an empty field.
    fn share_licence(&mut self, dataset_licence: (String, String)) {
        let licence_of = |distribution: &DraftDistribution| {
            (distribution.licence.clone(), distribution.licence_other.clone())
        };
        let draft = &mut self.form.draft;
        let (dataset_choice, _) = &dataset_licence;
        let common_licence = draft.distributions.first().map(licence_of).filter(|first| {
            draft.distributions.iter().all(|distribution| licence_of(distribution) == *first)
        });
        let shared = match common_licence {
            Some(common_licence) if dataset_choice.is_empty() => common_licence,
            _ => dataset_licence,
        };

        // An empty field means that the dataset's licence applies.
        for distribution in
            draft.distributions.iter_mut().filter(|distribution| licence_of(distribution) == shared)
        {
            distribution.licence.clear();
            distribution.licence_other.clear();
        }
        (draft.licence, draft.licence_other) = shared;
    }

    /// Returns the values of the `licence` and `licence_other` fields.
    fn read_licence(&mut self, subject: &Node) -> (String, String) {
        let is_offered = |text: &str| LICENCES.iter().any(|(key, _)| *key == text);
        let to_field_text = |raw: &str| {
            let key = vocabulary::licence(raw).key;
            if is_offered(&key) { key } else { raw.to_owned() }
        };
        let text = self.single_valued_field(
            (subject, term::DCTERMS_LICENSE, "licence"),
            to_field_text,
            values::licence,
        );
        if text.is_empty() || is_offered(&text) {
            (text, String::new())
        } else {
            (OTHER_LICENCE.to_owned(), text)
        }
    }

    fn read_distribution(&mut self, node: &Node) -> DraftDistribution {
        let (licence, licence_other) = self.read_licence(node);
        let title = |field| (node, term::DCTERMS_TITLE, field);
        let description = |field| (node, term::DCTERMS_DESCRIPTION, field);
        DraftDistribution {
            node: form_id_of(node),
            title_sv: self.text_field(title("title_sv"), "sv", LINE_CHARS_MAX),
            title_en: self.text_field(title("title_en"), "en", LINE_CHARS_MAX),
            description_sv: self.text_field(description("description_sv"), "sv", TEXT_CHARS_MAX),
            description_en: self.text_field(description("description_en"), "en", TEXT_CHARS_MAX),
            access_url: self.single_valued_field(
                (node, term::DCAT_ACCESS_URL, "access_url"),
                str::to_owned,
                values::address,
            ),
            download_url: self.single_valued_field(
                (node, term::DCAT_DOWNLOAD_URL, "download_url"),
                str::to_owned,
                values::address,
            ),
            format: self.single_valued_field(
                (node, term::DCTERMS_FORMAT, "format"),
                |raw| vocabulary::format(raw).key,
                |text| Ok(values::format(text)),
            ),
            licence,
            licence_other,
            availability: self.single_valued_field(
                (node, term::DCATAP_AVAILABILITY, "availability"),
                |raw| code_or(raw, vocabulary::published::availability(raw)),
                values::code_parser(vocabulary::availability_iri),
            ),
        }
    }
}

/// Converts text for a single-line field.
fn on_one_line(text: &str) -> String {
    values::cleaned(text).replace('\n', " ")
}

fn code_or(raw: &str, concept: Option<&vocabulary::Concept>) -> String {
    concept.map_or(raw, |concept| concept.code).to_owned()
}

/// Returns a URL if the form would write it back unchanged.
fn unchanged_url(object: &Object) -> Option<&str> {
    let Object::Iri(iri) = object else { return None };
    (values::address(iri).as_ref() == Ok(object)).then_some(iri)
}

/// Returns the language of a text, without its region.
fn language_of(object: &Object) -> Option<&str> {
    tag_of(object)?.split('-').next()
}

/// Returns the language whose field a value belongs to.
fn language_or_swedish(object: &Object) -> &str {
    language_of(object).unwrap_or("sv")
}
