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
use super::values::{self, non_empty};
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
        let text = non_empty(text)?.to_owned();
        Some(Text { text, language: Some(language.to_owned()) })
    });
    derive_iri(titles.collect(), agency)
}

/// Converts a draft to triples, and returns them with its validation errors.
pub(super) fn write_draft(
    draft: &Draft,
    target: &WriteTarget<'_>,
) -> (BTreeSet<Triple>, Vec<FieldFault>) {
    let dataset = Node::Iri(target.iri.clone());
    let mut writer = Writer { target, dataset, triples: Vec::new(), faults: Vec::new() };
    writer.write_texts(draft);
    writer.write_choices(draft);
    writer.write_dates(draft);
    writer.write_other_place(draft);
    writer.write_contact(draft);
    if let Some(issuer) = target.issuer {
        writer.write_publisher(draft, issuer);
    }
    writer.write_distributions(draft);
    (writer.triples.into_iter().collect(), writer.faults)
}

struct Writer<'a> {
    target: &'a WriteTarget<'a>,
    dataset: Node,
    triples: Vec<Triple>,
    faults: Vec<FieldFault>,
}

impl Writer<'_> {
    fn add_fault(&mut self, field: impl Into<String>, fault: Fault) {
        self.faults.push(FieldFault::new(field, fault));
    }

    fn add(&mut self, subject: &Node, predicate: &str, object: Object) {
        self.triples.push((subject.clone(), predicate.to_owned(), object));
    }

    fn add_iri(&mut self, subject: &Node, predicate: &str, iri: impl Into<String>) {
        self.add(subject, predicate, Object::Iri(iri.into()));
    }

    /// Parses a field with `parse` and adds its triple and any fault. An empty field is skipped.
    fn add_field(
        &mut self,
        subject: &Node,
        predicate: &str,
        field: &str,
        typed: &str,
        parse: impl Fn(&str) -> Result<Object, Fault>,
    ) {
        let Some(text) = non_empty(typed) else { return };
        let (object, fault) = values::parse_or_plain(text, parse);
        self.faults.extend(fault.map(|fault| FieldFault::new(field, fault)));
        self.add(subject, predicate, object);
    }

    /// Adds the dataset's class, titles, descriptions and keywords.
    fn write_texts(&mut self, draft: &Draft) {
        let dataset = self.dataset.clone();
        self.add_iri(&dataset, RDF_TYPE, term::DCAT_CLASS_DATASET);
        let titles = [("sv", &draft.title_sv), ("en", &draft.title_en)];
        let descriptions = [("sv", &draft.description_sv), ("en", &draft.description_en)];
        for (name, texts) in [("title", titles), ("description", descriptions)] {
            if texts.iter().all(|(_, text)| non_empty(text).is_none()) {
                self.add_fault(name, Fault::Missing);
            }
        }
        self.add_texts(&dataset, "", titles, descriptions);

        for (text, language) in [(&draft.keywords_sv, "sv"), (&draft.keywords_en, "en")] {
            let words = values::keywords(text);
            let field = format!("keywords_{language}");
            if words.len() > KEYWORDS_MAX {
                self.add_fault(&field, Fault::TooMany(KEYWORDS_MAX));
            }
            if words.iter().any(|word| word.chars().count() > LINE_CHARS_MAX) {
                self.add_fault(field, Fault::TooLong(LINE_CHARS_MAX));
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
            let parse = values::text_in(language, LINE_CHARS_MAX);
            self.add_field(subject, term::DCTERMS_TITLE, &field, text, parse);
        }
        for (language, text) in descriptions {
            let field = format!("{prefix}description_{language}");
            let parse = values::text_in(language, TEXT_CHARS_MAX);
            self.add_field(subject, term::DCTERMS_DESCRIPTION, &field, text, parse);
        }
    }

    /// Adds the selected vocabulary values, the landing page and the specification.
    fn write_choices(&mut self, draft: &Draft) {
        let dataset = self.dataset.clone();
        let language =
            |code: &str| LANGUAGES_OFFERED.contains(&code).then(|| format!("{LANGUAGE}{code}"));
        for theme in &draft.themes {
            let parse = values::code_parser(vocabulary::theme_iri);
            self.add_field(&dataset, term::DCAT_THEME, "themes", theme, parse);
        }
        for code in &draft.languages {
            let parse = values::code_parser(language);
            self.add_field(&dataset, term::DCTERMS_LANGUAGE, "languages", code, parse);
        }
        for place in &draft.places {
            let parse = values::code_parser(vocabulary::place_iri);
            self.add_field(&dataset, term::DCTERMS_SPATIAL, "places", place, parse);
        }

        let field = "access_rights";
        let parse = values::code_parser(vocabulary::access_right_iri);
        self.add_field(&dataset, term::DCTERMS_ACCESS_RIGHTS, field, &draft.access_rights, parse);
        let field = "frequency";
        let parse = values::code_parser(vocabulary::frequency_iri);
        self.add_field(&dataset, term::DCTERMS_ACCRUAL_PERIODICITY, field, &draft.frequency, parse);
        let field = "high_value";
        let parse = values::code_parser(vocabulary::high_value_iri);
        self.add_field(&dataset, term::DCATAP_HVD_CATEGORY, field, &draft.high_value, parse);
        if non_empty(&draft.high_value).is_some() {
            self.add_iri(&dataset, term::DCATAP_APPLICABLE_LEGISLATION, HIGH_VALUE_REGULATION);
        }

        let page = &draft.landing_page;
        let standard = &draft.conforms_to;
        self.add_field(&dataset, term::DCAT_LANDING_PAGE, "landing_page", page, values::address);
        self.add_field(
            &dataset,
            term::DCTERMS_CONFORMS_TO,
            "conforms_to",
            standard,
            values::address,
        );
    }

    fn write_dates(&mut self, draft: &Draft) {
        let dataset = self.dataset.clone();
        self.add_field(&dataset, term::DCTERMS_ISSUED, "issued", &draft.issued, values::date);
        self.add_field(&dataset, term::DCTERMS_MODIFIED, "modified", &draft.modified, values::date);

        let start = non_empty(&draft.period_start);
        let end = non_empty(&draft.period_end);
        if start.is_some() || end.is_some() {
            let existing = self.target.parts.period.clone();
            let class = term::DCTERMS_PERIOD_OF_TIME;
            let node = self.link_part(&dataset, term::DCTERMS_TEMPORAL, class, "period", existing);
            let from = &draft.period_start;
            let to = &draft.period_end;
            self.add_field(&node, term::DCAT_START_DATE, "period_start", from, values::date);
            self.add_field(&node, term::DCAT_END_DATE, "period_end", to, values::date);
        }
        if let (Some(start), Some(end)) = (start, end)
            && values::ends_before_it_begins(start, end)
        {
            self.add_fault("period_end", Fault::EndsBeforeItBegins);
        }
    }

    /// Adds the place that is not among the options, which is a URL or a name.
    fn write_other_place(&mut self, draft: &Draft) {
        let Some(place) = non_empty(&draft.place_other) else { return };
        let dataset = self.dataset.clone();
        if place.contains("://") {
            let field = "place_other";
            return self.add_field(&dataset, term::DCTERMS_SPATIAL, field, place, values::address);
        }

        // The place is a blank node with a label, because this dataset should not define its IRI.
        let existing = self.target.parts.place.clone();
        if existing.is_none() {
            self.add_iri(&Node::Blank(self.target.fresh_blank), RDF_TYPE, term::DCTERMS_LOCATION);
        }
        let node = existing.unwrap_or(Node::Blank(self.target.fresh_blank));
        self.add_field(&node, term::SKOS_PREF_LABEL, "place_other", place, values::name);
        self.add(&dataset, term::DCTERMS_SPATIAL, object_of(&node));
    }

    /// Links `subject` to the node `existing`, or else to a new node of `class` whose IRI ends in
    /// `name`.
    fn link_part(
        &mut self,
        subject: &Node,
        predicate: &str,
        class: &str,
        name: &str,
        existing: Option<Node>,
    ) -> Node {
        let is_new = existing.is_none();
        let node = existing.unwrap_or_else(|| Node::Iri(self.iri_of_part(name)));
        if is_new {
            self.add_iri(&node, RDF_TYPE, class);
        }
        self.add(subject, predicate, object_of(&node));
        node
    }

    fn iri_of_part(&self, name: &str) -> String {
        part_iri(&self.target.iri, name)
    }

    fn write_contact(&mut self, draft: &Draft) {
        let name = non_empty(&draft.contact_name);
        let email = non_empty(&draft.contact_email);
        let telephone = non_empty(&draft.contact_telephone);
        if name.is_none() && email.is_none() && telephone.is_none() {
            return;
        }

        let dataset = self.dataset.clone();
        let existing = self.target.parts.contact.clone();
        let class = term::VCARD_ORGANIZATION;
        let contact =
            self.link_part(&dataset, term::DCAT_CONTACT_POINT, class, "contact", existing);
        // A contact must have a name, so the e-mail address is the fallback.
        let name = name.or(email).unwrap_or_default();
        self.add_field(&contact, term::VCARD_FN, "contact_name", name, values::name);
        match email {
            None => self.add_fault("contact_email", Fault::Missing),
            Some(email) => {
                let field = "contact_email";
                self.add_field(&contact, term::VCARD_HAS_EMAIL, field, email, values::email);
            }
        }

        let Some(telephone) = telephone else { return };
        let link = term::VCARD_HAS_TELEPHONE;
        let field = "contact_telephone";
        if self.target.parts.has_bare_telephone {
            return self.add_field(&contact, link, field, telephone, values::telephone);
        }
        let existing = self.target.parts.telephone.clone();
        let node = self.link_part(&contact, link, term::VCARD_VOICE, "telephone", existing);
        self.add_field(&node, term::VCARD_HAS_VALUE, field, telephone, values::telephone);
    }

    fn write_publisher(&mut self, draft: &Draft, issuer: &Issuer) {
        let dataset = self.dataset.clone();
        let agency_iri = match issuer {
            Issuer::Known { iri, triples, .. } => {
                self.add_iri(&dataset, term::DCTERMS_PUBLISHER, iri);
                self.triples.extend(triples.iter().cloned());
                return;
            }
            Issuer::Asked { iri, .. } => iri,
        };

        let number = non_empty(&draft.publisher_number).map(values::organisation_number);
        let agent = match &number {
            Some(Ok(number)) => format!("http://dataportal.se/organisation/SE{number}"),
            Some(Err(_)) | None => agency_iri.clone(),
        };
        self.add_iri(&dataset, term::DCTERMS_PUBLISHER, &agent);
        let agent = Node::Iri(agent);
        self.add_iri(&agent, RDF_TYPE, term::FOAF_AGENT);

        match number {
            Some(Ok(number)) => self.add(&agent, term::DCTERMS_IDENTIFIER, Object::plain(number)),
            Some(Err(fault)) => self.add_fault("publisher_number", fault),
            None => {}
        }

        let name = &draft.publisher_name;
        let kind = &draft.publisher_type;
        for (field, typed) in [("publisher_name", name), ("publisher_type", kind)] {
            if non_empty(typed).is_none() {
                self.add_fault(field, Fault::Missing);
            }
        }
        self.add_field(&agent, term::FOAF_NAME, "publisher_name", name, values::name);
        let parse = values::code_parser(vocabulary::publisher_type_iri);
        self.add_field(&agent, term::DCTERMS_TYPE, "publisher_type", kind, parse);
    }

    fn write_distributions(&mut self, draft: &Draft) {
        let licence = self.parse_licence(&draft.licence, &draft.licence_other, "");
        let dataset = self.dataset.clone();
        let is_high_value = non_empty(&draft.high_value).is_some();
        let mut used_nodes = Vec::new();
        let filled_in = draft
            .distributions
            .iter()
            .enumerate()
            .filter(|(_, distribution)| !distribution.is_blank());
        for (number, distribution) in filled_in {
            let node = self.distribution_node(distribution, &mut used_nodes);
            self.write_distribution(number, distribution, &node, licence.as_ref());
            if is_high_value {
                let predicate = term::DCATAP_APPLICABLE_LEGISLATION;
                self.add_iri(&node, predicate, HIGH_VALUE_REGULATION);
            }
        }

        // The licence belongs on the distributions. The dataset gets it only if there are none, or
        // if it had one before.
        if (used_nodes.is_empty() || self.target.parts.has_licence)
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
        used_nodes: &mut Vec<Node>,
    ) -> Node {
        let dataset = self.dataset.clone();
        let mut nodes = self.target.parts.distributions.iter();
        let existing = nodes
            .find(|node| form_id_of(node) == distribution.node && !used_nodes.contains(node))
            .cloned();

        let base_name = distribution_name([
            &distribution.access_url,
            &distribution.download_url,
            &distribution.format,
        ]);
        let is_taken = |name: &str| {
            let node = Node::Iri(self.iri_of_part(name));
            used_nodes.contains(&node) || self.target.parts.distributions.contains(&node)
        };
        // There is one more candidate than there can be distributions, so one is always free.
        let numbered =
            (2..=DISTRIBUTIONS_MAX * 2 + 1).map(|number| format!("{base_name}-{number}"));
        let name = core::iter::once(base_name.clone())
            .chain(numbered)
            .find(|name| !is_taken(name))
            .unwrap_or_default();

        let class = term::DCAT_CLASS_DISTRIBUTION;
        let node = self.link_part(&dataset, term::DCAT_DISTRIBUTION, class, &name, existing);
        used_nodes.push(node.clone());
        node
    }

    fn write_distribution(
        &mut self,
        number: usize,
        distribution: &DraftDistribution,
        node: &Node,
        licence: Option<&Object>,
    ) {
        let field_name = |part: &str| format!("d{number}.{part}");
        // The download URL also serves as the access URL.
        let access_url = non_empty(&distribution.access_url)
            .or(non_empty(&distribution.download_url))
            .unwrap_or_default();
        if access_url.is_empty() {
            self.add_fault(field_name("access_url"), Fault::Missing);
        }
        let parse = values::address;
        self.add_field(node, term::DCAT_ACCESS_URL, &field_name("access_url"), access_url, parse);
        let download = &distribution.download_url;
        self.add_field(node, term::DCAT_DOWNLOAD_URL, &field_name("download_url"), download, parse);

        if non_empty(&distribution.format).is_some_and(|text| text.chars().count() > LINE_CHARS_MAX)
        {
            self.add_fault(field_name("format"), Fault::TooLong(LINE_CHARS_MAX));
        }
        let format = |text: &str| Ok(values::format(text));
        self.add_field(
            node,
            term::DCTERMS_FORMAT,
            &field_name("format"),
            &distribution.format,
            format,
        );

        let own_licence =
            self.parse_licence(&distribution.licence, &distribution.licence_other, &field_name(""));
        if let Some(licence) = own_licence.as_ref().or(licence) {
            self.add(node, term::DCTERMS_LICENSE, licence.clone());
        }

        let titles = [("sv", &distribution.title_sv), ("en", &distribution.title_en)];
        let descriptions =
            [("sv", &distribution.description_sv), ("en", &distribution.description_en)];
        self.add_texts(node, &field_name(""), titles, descriptions);
        let parse = values::code_parser(vocabulary::availability_iri);
        let field = field_name("availability");
        self.add_field(node, term::DCATAP_AVAILABILITY, &field, &distribution.availability, parse);
    }

    /// Returns the selected licence, if any.
    fn parse_licence(&mut self, chosen: &str, other: &str, prefix: &str) -> Option<Object> {
        let chosen = non_empty(chosen)?;
        let (field, typed) = if chosen == OTHER_LICENCE {
            (format!("{prefix}licence_other"), non_empty(other))
        } else {
            (format!("{prefix}licence"), Some(chosen))
        };
        let Some(typed) = typed else {
            self.add_fault(field, Fault::Missing);
            return None;
        };
        let (object, fault) = values::parse_or_plain(typed, values::licence);
        // An invalid option is reported as unknown, not as a mistyped URL.
        let fault = fault.map(|fault| if chosen == OTHER_LICENCE { fault } else { Fault::Unknown });
        self.faults.extend(fault.map(|fault| FieldFault::new(field, fault)));
        Some(object)
    }
}

/// Returns the identifier of an existing node in the form.
pub(super) fn form_id_of(node: &Node) -> String {
    match node {
        Node::Iri(iri) => iri.clone(),
        Node::Blank(number) => format!("_:{number}"),
    }
}
