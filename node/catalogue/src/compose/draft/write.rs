//! Validates the dataset form and converts it to triples.
//!
//! Invariants:
//! - All faults are reported at once, each with its field name. If there are none, the triples pass
//!   the mandatory rules.
//! - Invalid input is also written, as plain text, so that different drafts always produce
//!   different triples.

use std::collections::BTreeSet;

use dela_protocol::dcat::{Text, term};
use dela_protocol::description::{Node, Object, Triple};
use dela_protocol::id::AgencyId;

use super::super::{RDF_TYPE, derive_iri, distribution_name};
use super::read::ExistingNodes;
use super::values::{self, given};
use super::{
    DISTRIBUTIONS_MAX, Draft, DraftDistribution, Fault, FieldFault, Issuer, KEYWORDS_MAX,
    LANGUAGES_OFFERED, LINE_CHARS_MAX, OTHER_LICENCE, TEXT_CHARS_MAX,
};
use crate::check::HIGH_VALUE_REGULATION;
use crate::compose::part_iri;
use crate::rdf::namespace::LANGUAGE;
use crate::triples::object_of;
use crate::vocabulary;

/// The entity that a draft is written for, and its existing nodes.
#[derive(Debug, Clone, Default)]
pub(super) struct WriteTarget<'a> {
    pub(super) iri: String,
    /// The publisher to add, or `None` to leave the publisher unchanged.
    pub(super) issuer: Option<&'a Issuer>,
    pub(super) parts: ExistingNodes,
    /// An unused blank node number.
    pub(super) fresh_blank: u32,
}

/// Returns the IRI of a new dataset. The same titles always give the same IRI.
pub fn iri_for(draft: &Draft, agency: &AgencyId) -> String {
    let titles = [(&draft.title_sv, "sv"), (&draft.title_en, "en")];
    let titles = titles.into_iter().filter_map(|(text, language)| {
        let text = given(text)?.to_owned();
        Some(Text { text, language: Some(language.to_owned()) })
    });
    derive_iri(titles.collect(), agency)
}

/// Converts a draft to triples, and returns them with its validation errors.
pub(super) fn written(
    draft: &Draft,
    target: &WriteTarget<'_>,
) -> (BTreeSet<Triple>, Vec<FieldFault>) {
    let dataset = Node::Iri(target.iri.clone());
    let mut writer = Writer { target, dataset, triples: Vec::new(), faults: Vec::new() };
    writer.texts(draft);
    writer.choices(draft);
    writer.times_and_places(draft);
    writer.contact(draft);
    if let Some(issuer) = target.issuer {
        writer.issuer(draft, issuer);
    }
    writer.distributions(draft);
    (writer.triples.into_iter().collect(), writer.faults)
}

struct Writer<'a> {
    target: &'a WriteTarget<'a>,
    dataset: Node,
    triples: Vec<Triple>,
    faults: Vec<FieldFault>,
}

impl Writer<'_> {
    fn fault(&mut self, field: impl Into<String>, fault: Fault) {
        self.faults.push(FieldFault::new(field, fault));
    }

    fn add(&mut self, subject: &Node, predicate: &str, object: Object) {
        self.triples.push((subject.clone(), predicate.to_owned(), object));
    }

    fn add_iri(&mut self, subject: &Node, predicate: &str, iri: impl Into<String>) {
        self.add(subject, predicate, Object::Iri(iri.into()));
    }

    /// Parses a field with `read` and adds its triple and any fault. An empty field is skipped.
    fn value(
        &mut self,
        subject: &Node,
        predicate: &str,
        field: &str,
        typed: &str,
        read: impl Fn(&str) -> Result<Object, Fault>,
    ) {
        let Some(text) = given(typed) else { return };
        let (object, fault) = values::value(text, read);
        self.faults.extend(fault.map(|fault| FieldFault::new(field, fault)));
        self.add(subject, predicate, object);
    }

    /// Adds the dataset's class, titles, descriptions and keywords.
    fn texts(&mut self, draft: &Draft) {
        let dataset = self.dataset.clone();
        self.add_iri(&dataset, RDF_TYPE, term::DCAT_CLASS_DATASET);
        let titles = [("sv", &draft.title_sv), ("en", &draft.title_en)];
        let descriptions = [("sv", &draft.description_sv), ("en", &draft.description_en)];
        for (name, texts) in [("title", titles), ("description", descriptions)] {
            if texts.iter().all(|(_, text)| given(text).is_none()) {
                self.fault(name, Fault::Missing);
            }
        }
        self.add_texts(&dataset, "", titles, descriptions);

        for (text, language) in [(&draft.keywords_sv, "sv"), (&draft.keywords_en, "en")] {
            let words = values::keywords(text);
            let field = format!("keywords_{language}");
            if words.len() > KEYWORDS_MAX {
                self.fault(&field, Fault::TooMany(KEYWORDS_MAX));
            }
            if words.iter().any(|word| word.chars().count() > LINE_CHARS_MAX) {
                self.fault(field, Fault::TooLong(LINE_CHARS_MAX));
            }
            for word in words {
                self.add(&dataset, term::DCAT_KEYWORD, Object::in_language(word, language));
            }
        }
    }

    /// Adds titles and descriptions, each with its language.
    fn add_texts(
        &mut self,
        subject: &Node,
        prefix: &str,
        titles: [(&str, &String); 2],
        descriptions: [(&str, &String); 2],
    ) {
        for (language, text) in titles {
            let field = format!("{prefix}title_{language}");
            let read = values::text_in(language, LINE_CHARS_MAX);
            self.value(subject, term::DCTERMS_TITLE, &field, text, read);
        }
        for (language, text) in descriptions {
            let field = format!("{prefix}description_{language}");
            let read = values::text_in(language, TEXT_CHARS_MAX);
            self.value(subject, term::DCTERMS_DESCRIPTION, &field, text, read);
        }
    }

    /// Adds the selected vocabulary values, the landing page and the specification.
    fn choices(&mut self, draft: &Draft) {
        let dataset = self.dataset.clone();
        let language =
            |code: &str| LANGUAGES_OFFERED.contains(&code).then(|| format!("{LANGUAGE}{code}"));
        for theme in &draft.themes {
            let read = values::chosen(vocabulary::theme_iri);
            self.value(&dataset, term::DCAT_THEME, "themes", theme, read);
        }
        for code in &draft.languages {
            let read = values::chosen(language);
            self.value(&dataset, term::DCTERMS_LANGUAGE, "languages", code, read);
        }
        for place in &draft.places {
            let read = values::chosen(vocabulary::place_iri);
            self.value(&dataset, term::DCTERMS_SPATIAL, "places", place, read);
        }

        let field = "access_rights";
        let read = values::chosen(vocabulary::access_right_iri);
        self.value(&dataset, term::DCTERMS_ACCESS_RIGHTS, field, &draft.access_rights, read);
        let field = "frequency";
        let read = values::chosen(vocabulary::frequency_iri);
        self.value(&dataset, term::DCTERMS_ACCRUAL_PERIODICITY, field, &draft.frequency, read);
        let field = "high_value";
        let read = values::chosen(vocabulary::high_value_iri);
        self.value(&dataset, term::DCATAP_HVD_CATEGORY, field, &draft.high_value, read);
        if given(&draft.high_value).is_some() {
            self.add_iri(&dataset, term::DCATAP_APPLICABLE_LEGISLATION, HIGH_VALUE_REGULATION);
        }

        let page = &draft.landing_page;
        let standard = &draft.conforms_to;
        self.value(&dataset, term::DCAT_LANDING_PAGE, "landing_page", page, values::address);
        self.value(&dataset, term::DCTERMS_CONFORMS_TO, "conforms_to", standard, values::address);
    }

    fn times_and_places(&mut self, draft: &Draft) {
        let dataset = self.dataset.clone();
        self.value(&dataset, term::DCTERMS_ISSUED, "issued", &draft.issued, values::date);
        self.value(&dataset, term::DCTERMS_MODIFIED, "modified", &draft.modified, values::date);

        let start = given(&draft.period_start);
        let end = given(&draft.period_end);
        if start.is_some() || end.is_some() {
            let existing = self.target.parts.period.clone();
            let class = term::DCTERMS_PERIOD_OF_TIME;
            let node = self.part(&dataset, term::DCTERMS_TEMPORAL, class, "period", existing);
            let from = &draft.period_start;
            let to = &draft.period_end;
            self.value(&node, term::DCAT_START_DATE, "period_start", from, values::date);
            self.value(&node, term::DCAT_END_DATE, "period_end", to, values::date);
        }
        if let (Some(start), Some(end)) = (start, end)
            && values::ends_before_it_begins(start, end)
        {
            self.fault("period_end", Fault::EndsBeforeItBegins);
        }

        let Some(place) = given(&draft.place_other) else { return };
        if place.contains("://") {
            let field = "place_other";
            return self.value(&dataset, term::DCTERMS_SPATIAL, field, place, values::address);
        }

        // The place is a blank node with a label, because this dataset should not define its IRI.
        let existing = self.target.parts.place.clone();
        if existing.is_none() {
            self.add_iri(&Node::Blank(self.target.fresh_blank), RDF_TYPE, term::DCTERMS_LOCATION);
        }
        let node = existing.unwrap_or(Node::Blank(self.target.fresh_blank));
        self.value(&node, term::SKOS_PREF_LABEL, "place_other", place, values::name);
        self.add(&dataset, term::DCTERMS_SPATIAL, object_of(&node));
    }

    /// Links `subject` to the node `existing`, or else to a new node of `class` whose IRI ends in
    /// `name`.
    fn part(
        &mut self,
        subject: &Node,
        predicate: &str,
        class: &str,
        name: &str,
        existing: Option<Node>,
    ) -> Node {
        let is_new = existing.is_none();
        let node = existing.unwrap_or_else(|| Node::Iri(self.name_of_part(name)));
        if is_new {
            self.add_iri(&node, RDF_TYPE, class);
        }
        self.add(subject, predicate, object_of(&node));
        node
    }

    fn name_of_part(&self, name: &str) -> String {
        part_iri(&self.target.iri, name)
    }

    fn contact(&mut self, draft: &Draft) {
        let name = given(&draft.contact_name);
        let email = given(&draft.contact_email);
        let telephone = given(&draft.contact_telephone);
        if name.is_none() && email.is_none() && telephone.is_none() {
            return;
        }

        let dataset = self.dataset.clone();
        let existing = self.target.parts.contact.clone();
        let class = term::VCARD_ORGANIZATION;
        let contact = self.part(&dataset, term::DCAT_CONTACT_POINT, class, "contact", existing);
        // A contact must have a name, so the e-mail address is the fallback.
        let name = name.or(email).unwrap_or_default();
        self.value(&contact, term::VCARD_FN, "contact_name", name, values::name);
        match email {
            None => self.fault("contact_email", Fault::Missing),
            Some(email) => {
                let field = "contact_email";
                self.value(&contact, term::VCARD_HAS_EMAIL, field, email, values::email);
            }
        }

        let Some(telephone) = telephone else { return };
        let link = term::VCARD_HAS_TELEPHONE;
        let field = "contact_telephone";
        if self.target.parts.has_bare_telephone {
            return self.value(&contact, link, field, telephone, values::telephone);
        }
        let existing = self.target.parts.telephone.clone();
        let node = self.part(&contact, link, term::VCARD_VOICE, "telephone", existing);
        self.value(&node, term::VCARD_HAS_VALUE, field, telephone, values::telephone);
    }

    fn issuer(&mut self, draft: &Draft, issuer: &Issuer) {
        let dataset = self.dataset.clone();
        let profile = match issuer {
            Issuer::Known { iri, triples, .. } => {
                self.add_iri(&dataset, term::DCTERMS_PUBLISHER, iri);
                self.triples.extend(triples.iter().cloned());
                return;
            }
            Issuer::Asked { iri, .. } => iri,
        };

        let number = given(&draft.publisher_number).map(values::organisation_number);
        let agent = match &number {
            Some(Ok(number)) => format!("http://dataportal.se/organisation/SE{number}"),
            Some(Err(_)) | None => profile.clone(),
        };
        self.add_iri(&dataset, term::DCTERMS_PUBLISHER, &agent);
        let agent = Node::Iri(agent);
        self.add_iri(&agent, RDF_TYPE, term::FOAF_AGENT);

        match number {
            Some(Ok(number)) => self.add(&agent, term::DCTERMS_IDENTIFIER, Object::plain(number)),
            Some(Err(fault)) => self.fault("publisher_number", fault),
            None => {}
        }

        let required =
            [("publisher_name", &draft.publisher_name), ("publisher_type", &draft.publisher_type)];
        for (field, _) in required.into_iter().filter(|(_, typed)| given(typed).is_none()) {
            self.fault(field, Fault::Missing);
        }
        let [(field, name), (kind_field, kind)] = required;
        self.value(&agent, term::FOAF_NAME, field, name, values::name);
        let read = values::chosen(vocabulary::publisher_type_iri);
        self.value(&agent, term::DCTERMS_TYPE, kind_field, kind, read);
    }

    fn distributions(&mut self, draft: &Draft) {
        let licence = self.licence(&draft.licence, &draft.licence_other, "");
        let dataset = self.dataset.clone();
        let is_high_value = given(&draft.high_value).is_some();
        let mut used = Vec::new();
        let existing = draft
            .distributions
            .iter()
            .enumerate()
            .filter(|(_, distribution)| !distribution.is_blank());
        for (number, distribution) in existing {
            let node = self.distribution_node(distribution, &mut used);
            self.distribution(number, distribution, &node, licence.as_ref());
            if is_high_value {
                let predicate = term::DCATAP_APPLICABLE_LEGISLATION;
                self.add_iri(&node, predicate, HIGH_VALUE_REGULATION);
            }
        }

        // The licence belongs on the distributions. The dataset gets it only if there are none, or
        // if it had one before.
        if (used.is_empty() || self.target.parts.has_licence)
            && let Some(licence) = licence
        {
            self.add(&dataset, term::DCTERMS_LICENSE, licence);
        }
    }

    /// Returns a distribution's existing node, or creates one named after its URLs and format, so
    /// that the name is stable when other distributions are added or removed.
    fn distribution_node(
        &mut self,
        distribution: &DraftDistribution,
        used: &mut Vec<Node>,
    ) -> Node {
        let dataset = self.dataset.clone();
        let mut nodes = self.target.parts.distributions.iter();
        let existing =
            nodes.find(|node| name_of(node) == distribution.node && !used.contains(node)).cloned();

        let first = distribution_name([
            &distribution.access_url,
            &distribution.download_url,
            &distribution.format,
        ]);
        let is_taken = |name: &str| {
            let node = Node::Iri(self.name_of_part(name));
            used.contains(&node) || self.target.parts.distributions.contains(&node)
        };
        // There is one more candidate than there can be distributions, so one is always free.
        let numbered = (2..=DISTRIBUTIONS_MAX * 2 + 1).map(|number| format!("{first}-{number}"));
        let name = core::iter::once(first.clone())
            .chain(numbered)
            .find(|name| !is_taken(name))
            .unwrap_or_default();

        let class = term::DCAT_CLASS_DISTRIBUTION;
        let node = self.part(&dataset, term::DCAT_DISTRIBUTION, class, &name, existing);
        used.push(node.clone());
        node
    }

    fn distribution(
        &mut self,
        number: usize,
        distribution: &DraftDistribution,
        node: &Node,
        licence: Option<&Object>,
    ) {
        let field = |part: &str| format!("d{number}.{part}");
        // The download URL also serves as the access URL.
        let access = given(&distribution.access_url)
            .or(given(&distribution.download_url))
            .unwrap_or_default();
        if access.is_empty() {
            self.fault(field("access_url"), Fault::Missing);
        }
        let read = values::address;
        self.value(node, term::DCAT_ACCESS_URL, &field("access_url"), access, read);
        let download = &distribution.download_url;
        self.value(node, term::DCAT_DOWNLOAD_URL, &field("download_url"), download, read);

        if given(&distribution.format).is_some_and(|text| text.chars().count() > LINE_CHARS_MAX) {
            self.fault(field("format"), Fault::TooLong(LINE_CHARS_MAX));
        }
        let format = |text: &str| Ok(values::format(text));
        self.value(node, term::DCTERMS_FORMAT, &field("format"), &distribution.format, format);

        let own_licence =
            self.licence(&distribution.licence, &distribution.licence_other, &field(""));
        if let Some(licence) = own_licence.as_ref().or(licence) {
            self.add(node, term::DCTERMS_LICENSE, licence.clone());
        }

        let titles = [("sv", &distribution.title_sv), ("en", &distribution.title_en)];
        let descriptions =
            [("sv", &distribution.description_sv), ("en", &distribution.description_en)];
        self.add_texts(node, &field(""), titles, descriptions);
        let read = values::chosen(vocabulary::availability_iri);
        let field = field("availability");
        let availability = &distribution.availability;
        self.value(node, term::DCATAP_AVAILABILITY, &field, availability, read);
    }

    /// Returns the selected licence, if any.
    fn licence(&mut self, chosen: &str, other: &str, prefix: &str) -> Option<Object> {
        let chosen = given(chosen)?;
        let (field, typed) = if chosen == OTHER_LICENCE {
            (format!("{prefix}licence_other"), given(other))
        } else {
            (format!("{prefix}licence"), Some(chosen))
        };
        let Some(typed) = typed else {
            self.fault(field, Fault::Missing);
            return None;
        };
        let (object, fault) = values::value(typed, values::licence);
        // An invalid option is reported as unknown, not as a mistyped URL.
        let fault = fault.map(|fault| if chosen == OTHER_LICENCE { fault } else { Fault::Unknown });
        self.faults.extend(fault.map(|fault| FieldFault::new(field, fault)));
        Some(object)
    }
}

/// Returns the identifier of an existing node in the form.
pub(super) fn name_of(node: &Node) -> String {
    match node {
        Node::Iri(iri) => iri.clone(),
        Node::Blank(number) => format!("_:{number}"),
    }
}
