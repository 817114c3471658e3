//! Shows a dataset as cells, and applies the cells of a row to it.
//!
//! Invariants: a value that a cell still names keeps its published term. A resource that other
//! datasets share is copied before it is changed.

use std::collections::{BTreeMap, BTreeSet};

use dela_protocol::dcat::term;
use dela_protocol::description::{Description, LiteralKind, Node, Object, Triple};

use super::budget::Budget;
use super::cells::{self, VALUES_MAX};
use super::columns::Field;
use super::graph::Graph;
use super::identity::Target;
use super::problems::{self, Problems};
use super::row::Row;
use super::{Published, distributions, sheet, values};
use crate::cause::CellFault;
use crate::check::HIGH_VALUE_REGULATION;
use crate::compose::draft::{Issuer, values::ends_before_it_begins};
use crate::language::Language;
use crate::rdf::Notice;
use crate::triples::object_of;
use crate::{import, vocabulary};

pub(super) const LANGUAGES: [Language; 2] = [Language::Swedish, Language::English];

/// The placeholder that is exported for a value that does not fit in a cell.
pub(super) const TOO_LONG: &str = "[…]";

const SINGLES: [Field; 8] = [
    Field::Identifier,
    Field::Title,
    Field::TitleEn,
    Field::Description,
    Field::DescriptionEn,
    Field::Frequency,
    Field::Issued,
    Field::Modified,
];

const LISTS: [Field; 9] = [
    Field::Keywords,
    Field::KeywordsEn,
    Field::Theme,
    Field::Access,
    Field::Place,
    Field::Languages,
    Field::LandingPage,
    Field::ConformsTo,
    Field::HighValue,
];

/// A resource of the dataset that has columns of its own.
struct NestedResource {
    predicate: &'static str,
    class: &'static str,
    name: &'static str,
    fields: &'static [Field],
}

const CONTACT: NestedResource = NestedResource {
    predicate: term::DCAT_CONTACT_POINT,
    class: term::VCARD_ORGANIZATION,
    name: "contact",
    fields: &[Field::ContactName, Field::ContactEmail, Field::ContactPhone],
};

const PERIOD: NestedResource = NestedResource {
    predicate: term::DCTERMS_TEMPORAL,
    class: term::DCTERMS_PERIOD_OF_TIME,
    name: "period",
    fields: &[Field::Start, Field::End],
};

fn is_in(kind: &LiteralKind, language: &str) -> bool {
    matches!(kind, LiteralKind::Language(tag) if tag.split('-').next() == Some(language))
}

/// Returns the language of the columns that are not English: Swedish, unless the dataset has a
/// title only in another language.
fn main_language(graph: &Graph) -> LiteralKind {
    let titles = graph.objects(&graph.dataset(), term::DCTERMS_TITLE);
    let kinds = titles.into_iter().filter_map(|title| match title {
        Object::Literal(literal) if !is_in(&literal.kind, "en") => Some(&literal.kind),
        _ => None,
    });
    let kind = kinds.min_by_key(|kind| (!is_in(kind, "sv"), **kind != LiteralKind::Plain));
    kind.cloned().unwrap_or_else(|| LiteralKind::Language("sv".to_owned()))
}

/// Returns the values of a resource that a column shows, each with its display text.
pub(super) fn shown(
    graph: &Graph,
    node: &Node,
    field: Field,
    language: Language,
) -> Vec<(Object, String)> {
    let main = matches!(field, Field::Title | Field::Description | Field::Keywords)
        .then(|| main_language(graph));
    let is_shown = |object: &&Object| match (object, &main) {
        (Object::Literal(text), Some(main)) => {
            text.kind == *main
                || is_in(&text.kind, "sv")
                || !matches!(text.kind, LiteralKind::Language(_))
        }
        (Object::Literal(text), None) if field.is_english() => is_in(&text.kind, "en"),
        _ => main.is_none() && !field.is_english(),
    };

    let objects =
        values::predicates(field).iter().flat_map(|predicate| graph.objects(node, predicate));
    let words =
        |object: &Object| Some((object.clone(), values::show(graph, field, object, language)?));
    let mut shown_values: Vec<_> = objects.filter(is_shown).filter_map(words).collect();

    if let Some(main) = &main {
        shown_values.sort_by_key(
            |(object, _)| !matches!(object, Object::Literal(literal) if literal.kind == *main),
        );
    }
    if field == Field::ContactName {
        // A contact without a name is published with its address as the name.
        let email = first(graph, node, Field::ContactEmail, language);
        shown_values.retain(|(_, name)| *name != email);
    }
    shown_values
}

/// Returns the form in which any spelling of a value is equal, or `None` if there is no value.
pub(super) fn key(field: Field, text: &str) -> Option<Object> {
    let parse = || values::parse(field, text, &LiteralKind::Plain);
    (!cells::is_none(text)).then(|| parse().unwrap_or_else(|_| Object::plain(text)))
}

/// Returns the display text of the first value, or an empty string.
pub(super) fn first(graph: &Graph, node: &Node, field: Field, language: Language) -> String {
    shown(graph, node, field, language).into_iter().next().map_or_default(|(_, text)| text)
}

/// Returns the cell that an export has for a field.
pub(super) fn exported(graph: &Graph, field: Field, language: Language) -> String {
    let dataset = graph.dataset();
    let text = if field == Field::Iri {
        graph.iri().to_owned()
    } else if distributions::FIELDS.contains(&field) {
        distributions::exported(graph, field)
    } else if let Some(part) = [CONTACT, PERIOD].iter().find(|part| part.fields.contains(&field)) {
        let parts = graph.parts(part.predicate);
        parts.first().map_or_default(|node| first(graph, node, field, language))
    } else if LISTS.contains(&field) {
        let texts = shown(graph, &dataset, field, language).into_iter().map(|(_, text)| text);
        texts.collect::<Vec<_>>().join("; ")
    } else {
        first(graph, &dataset, field, language)
    };
    let fits = sheet::fits(&text) && text.lines().count() <= VALUES_MAX;
    if fits { text } else { TOO_LONG.to_owned() }
}

/// The facts about the published catalogue that all rows need.
pub(super) struct Context<'a> {
    published: &'a Published,
    pub(super) budget: Budget,
    /// The resources that more than one entry describes.
    shared: BTreeSet<&'a str>,
    /// The fully described publishers, by their name in lower case.
    publishers: BTreeMap<String, (String, Vec<Triple>)>,
}

impl<'a> Context<'a> {
    pub(super) fn new(published: &'a Published, budget: Budget) -> Self {
        let mut seen = BTreeSet::new();
        let mut shared = BTreeSet::new();
        let mut publishers = BTreeMap::new();
        for entry in &published.entries {
            let parts =
                entry.description.subjects().iter().filter_map(|subject| subject.name.iri());
            shared.extend(parts.filter(|iri| !seen.insert(*iri)));
            if let Some(Issuer::Known { name, iri, triples }) = Issuer::of(&entry.description) {
                publishers.entry(name.to_lowercase()).or_insert((iri, triples));
            }
        }
        Self { published, budget, shared, publishers }
    }

    fn is_agency(&self, name: &str) -> bool {
        let mut names = self.published.publisher.iter().flat_map(|agency| &agency.name);
        names.any(|own| own.text.to_lowercase() == name.to_lowercase())
    }

    /// Returns the IRI and the description of the publisher with a name, or else of the agency.
    fn publisher(&self, name: Option<&str>) -> Option<(String, Vec<Triple>)> {
        let is_agency = name.is_none_or(|name| self.is_agency(name));
        let agency = if is_agency { self.published.publisher.as_ref() } else { None };
        let own_names =
            agency.into_iter().flat_map(|agency| &agency.name).map(|name| name.text.as_str());
        let mut names = name.into_iter().chain(own_names);
        if let Some(known) = names.find_map(|name| self.publishers.get(&name.to_lowercase())) {
            return Some(known.clone());
        }

        let mut properties = vec![(term::RDF_TYPE, Object::Iri(term::FOAF_AGENT.to_owned()))];
        let iri = if let Some(agency) = agency {
            properties.extend(agency.name.iter().map(|name| (term::FOAF_NAME, name.to_object())));
            if let Some(kind) = &agency.kind {
                properties.push((term::DCTERMS_TYPE, Object::Iri(kind.clone())));
            }
            agency.iri.clone()
        } else {
            let name = name?;
            if name.contains("://") && oxiri::Iri::parse(name).is_ok() {
                return Some((name.to_owned(), Vec::new()));
            }
            properties.push((term::FOAF_NAME, Object::plain(name)));
            let hash = blake3::hash(name.as_bytes()).to_hex();
            format!("urn:dela:{}:publisher-{}", self.published.agency, hash.get(..16)?)
        };

        let triple = |(name, object): (&str, _)| (Node::Iri(iri.clone()), name.to_owned(), object);
        let triples = properties.into_iter().map(triple).collect();
        Some((iri, triples))
    }
}

/// Applies one row.
pub(super) struct Editor<'a> {
    pub(super) row: &'a Row,
    pub(super) before: &'a Graph,
    pub(super) graph: Graph,
    pub(super) problems: &'a mut Problems,
    context: &'a Context<'a>,
    language: LiteralKind,
}

impl Editor<'_> {
    /// Returns the description that a row gives its dataset, unless that is too large.
    pub(super) fn apply(
        row: &Row,
        target: &Target<'_>,
        context: &Context<'_>,
        problems: &mut Problems,
    ) -> Option<Description> {
        let before = target.published.map_or_else(|| Graph::new(&target.iri), Graph::of);
        let graph = before.clone();
        let language = main_language(&before);
        let mut editor = Editor { row, before: &before, graph, problems, context, language };
        editor.apply_cells(target.published.is_none());

        let Editor { mut graph, .. } = editor;
        if graph == before && target.published.is_some() {
            return target.published.cloned();
        }

        graph.prune(&before);
        let has_blanks = graph.triples().any(|(.., object)| matches!(object, Object::Blank(_)));
        let description = match Description::new(graph.iri(), graph.triples()) {
            Ok(edited) if has_blanks => {
                import::renumbered(&edited).map_err(|error| error.to_string())
            }
            other => other.map_err(|error| error.to_string()),
        };
        let description = description.map_err(|why| problems.error(row.number, None, why)).ok()?;

        if vocabulary::is_restricted(&description)
            && !target.published.is_some_and(vocabulary::is_restricted)
        {
            problems.notice(row, Notice::new(&problems::NOT_PUBLIC, description.iri()));
        }
        Some(description)
    }

    fn apply_cells(&mut self, is_new: bool) {
        let dataset = self.graph.dataset();
        for field in SINGLES {
            if let Some(text) = self.edited(field) {
                self.set(&dataset, field, text);
            }
        }
        for field in LISTS {
            if let Some(text) = self.edited(field) {
                self.set_list(field, text);
            }
        }

        self.set_part(&CONTACT);
        self.set_part(&PERIOD);
        self.set_publisher(is_new);
        distributions::apply(self);
        self.set_legislation();
        self.require_texts(is_new);
    }
}

impl<'a> Editor<'a> {
    /// Returns the text of a cell, unless the column is absent or the cell is as exported.
    pub(super) fn edited(&self, field: Field) -> Option<&'a str> {
        let is_exported = |text: &&str| {
            LANGUAGES.iter().any(|language| exported(self.before, field, *language) == *text)
        };
        self.row.text(field).filter(|text| *text != TOO_LONG && !is_exported(text))
    }

    /// Returns whether a text names a published value.
    fn names(&self, field: Field, text: &str, value: &Object) -> bool {
        let words = |language| values::show(&self.graph, field, value, language);
        let mut words = LANGUAGES.into_iter().filter_map(words);
        words.any(|it| {
            it == text || key(field, text).is_some_and(|new| Some(new) == key(field, &it))
        })
    }

    /// Returns whether setting a single value would change nothing.
    pub(super) fn has(&self, node: &Node, field: Field, text: &str) -> bool {
        let shown = shown(&self.graph, node, field, Language::English);
        shown.first().map_or(cells::is_none(text), |(value, _)| self.names(field, text, value))
    }

    fn remove(&mut self, node: &Node, field: Field, value: &Object) {
        for predicate in values::predicates(field) {
            self.graph.remove(node, predicate, value);
        }
    }

    fn insert(&mut self, node: &Node, field: Field, text: &str, language: &LiteralKind) {
        let Some(predicate) = values::predicates(field).first() else { return };
        match (field, values::parse(field, text, language)) {
            (_, Err(why)) => self.problems.value(self.row, field, text, why),
            (Field::Place, Ok(name @ Object::Literal(_))) => {
                let place = self.graph.unused_blank();
                self.graph.attach(node, predicate, &place, term::DCTERMS_LOCATION);
                self.graph.add(&place, term::SKOS_PREF_LABEL, name);
            }
            (Field::ContactPhone, Ok(number)) => {
                let phone = self.graph.unused_iri("telephone");
                self.graph.attach(node, predicate, &phone, term::VCARD_VOICE);
                self.graph.add(&phone, term::VCARD_HAS_VALUE, number);
            }
            (_, Ok(value)) => self.graph.add(node, predicate, value),
        }
    }

    /// Replaces the value that a cell shows. An empty cell also removes the further values.
    pub(super) fn set(&mut self, node: &Node, field: Field, text: &str) {
        if self.has(node, field, text) {
            return;
        }

        let is_emptied = cells::is_none(text);
        let mut old = shown(&self.graph, node, field, Language::English);
        // A media type or a second licence would contradict the new value.
        if !is_emptied && !matches!(field, Field::Format | Field::Licence) {
            old.truncate(1);
        }
        let language = match old.first() {
            Some((Object::Literal(literal), _)) => literal.kind.clone(),
            _ => self.language.clone(),
        };

        for (value, _) in &old {
            self.remove(node, field, value);
        }
        if !is_emptied {
            self.insert(node, field, text, &language);
        }
    }

    /// Splits a cell into values, or reports that it has too many.
    pub(super) fn split(&mut self, field: Field, text: &'a str, known: &[&str]) -> Vec<&'a str> {
        let values = cells::split(text, known, |part| values::is_label(field, part));
        let parts = |value: &'a str| match field {
            Field::Format if !known.contains(&value) => values::joined_formats(value),
            _ => vec![value],
        };
        let values = values
            .map(|values| values.into_iter().flat_map(parts).collect::<Vec<_>>())
            .filter(|values| values.len() <= VALUES_MAX);
        self.context.budget.spend_values(values.as_ref().map_or(VALUES_MAX, Vec::len));
        values.unwrap_or_else(|| {
            self.problems.cell(self.row, field, CellFault::TooManyValues.with(&[&VALUES_MAX]));
            Vec::new()
        })
    }

    fn set_list(&mut self, field: Field, text: &'a str) {
        let dataset = self.graph.dataset();
        let language = self.language.clone();
        let old = LANGUAGES.map(|language| shown(self.before, &dataset, field, language)).concat();
        let known: Vec<&str> = old.iter().map(|(_, words)| words.as_str()).collect();

        let mut texts = self.split(field, text, &known);
        let is_no = |text: &str| field == Field::HighValue && cells::yes_or_no(text) == Some(false);
        texts.retain(|text| !cells::is_none(text) && !is_no(text));
        let key = |text: &str| key(field, text);
        let mut wanted: BTreeMap<_, &str> = texts.iter().map(|text| (key(text), *text)).collect();
        if field == Field::Access && wanted.len() > 1 {
            return self.problems.value(self.row, field, text, CellFault::SeveralValues);
        }

        let old: Vec<_> = old.iter().map(|(value, words)| (value, key(words))).collect();
        let kept = old.iter().filter(|(_, key)| wanted.contains_key(key));
        let kept: BTreeSet<&Object> = kept.map(|(value, _)| *value).collect();
        for (value, key) in &old {
            wanted.remove(key);
            if !kept.contains(value) {
                self.remove(&dataset, field, value);
            }
        }
        for text in wanted.into_values() {
            self.insert(&dataset, field, text, &language);
        }
    }

    /// Returns a part of the dataset in a form that can be changed without affecting others.
    pub(super) fn own(&mut self, predicate: &str, part: &Node, name: &str) -> Node {
        if part.iri().is_some_and(|iri| self.context.shared.contains(iri)) {
            self.graph.detach(predicate, part, name)
        } else {
            part.clone()
        }
    }

    fn set_part(&mut self, part: &NestedResource) {
        let row = self.row;
        if part.fields.iter().all(|field| self.edited(*field).is_none()) {
            return;
        }

        let cell =
            |field: &Field| Some((*field, row.text(*field).filter(|text| *text != TOO_LONG)?));
        let cells: Vec<(Field, &str)> = part.fields.iter().filter_map(cell).collect();
        // Of several contacts or periods, the row describes the one that is most like it.
        let differences = |node: &Node| {
            cells.iter().filter(|(field, text)| !self.has(node, *field, text)).count()
        };
        let closest = self.graph.parts(part.predicate).into_iter().min_by_key(differences);

        let dataset = self.graph.dataset();
        let node = match &closest {
            Some(node) if differences(node) == 0 => return,
            Some(node) => self.own(part.predicate, node, part.name),
            None => {
                let node = self.graph.unused_iri(part.name);
                self.graph.attach(&dataset, part.predicate, &node, part.class);
                node
            }
        };

        let words = |graph: &Graph, field| first(graph, &node, field, Language::English);
        let stand_in = Object::plain(words(&self.graph, Field::ContactEmail));
        let had_stand_in = self.graph.objects(&node, term::VCARD_FN).contains(&&stand_in);
        self.graph.remove(&node, term::VCARD_FN, &stand_in);
        for (field, text) in cells {
            self.set(&node, field, text);
        }

        let email = words(&self.graph, Field::ContactEmail);
        let is_unnamed = self.graph.objects(&node, term::VCARD_FN).is_empty();
        if is_unnamed && !email.is_empty() && (had_stand_in || closest.is_none()) {
            self.graph.add(&node, term::VCARD_FN, Object::plain(email));
        }

        let start = words(&self.graph, Field::Start);
        let end = words(&self.graph, Field::End);
        if ends_before_it_begins(&start, &end) {
            self.problems.value(row, Field::End, &end, CellFault::EndBeforeStart);
        }
        if !self.graph.has_content(&node) {
            self.graph.remove(&dataset, part.predicate, &object_of(&node));
        }
    }

    fn set_publisher(&mut self, is_new: bool) {
        if !is_new && self.edited(Field::Publisher).is_none() {
            return;
        }

        let dataset = self.graph.dataset();
        let name = self.row.value(Field::Publisher);
        let old = shown(&self.graph, &dataset, Field::Publisher, Language::English);
        if let Some((value, old)) = old.first() {
            let is_same = name.is_some_and(|name| name.to_lowercase() == old.to_lowercase());
            let is_own = |name: &str| self.context.is_agency(name);
            if is_same || (is_own(old) && name.is_none_or(is_own)) {
                return;
            }
            self.remove(&dataset, Field::Publisher, value);
        }

        if let Some((iri, triples)) = self.context.publisher(name) {
            self.graph.add_iri(&dataset, term::DCTERMS_PUBLISHER, &iri);
            for (subject, predicate, object) in triples {
                self.graph.add(&subject, &predicate, object);
            }
        }
    }

    /// High-value datasets and their distributions must cite the regulation.
    fn set_legislation(&mut self) {
        let dataset = self.graph.dataset();
        let [was_high_value, is_high_value] = [self.before, &self.graph]
            .map(|graph| !graph.objects(&dataset, term::DCATAP_HVD_CATEGORY).is_empty());
        let old = self.before.parts(term::DCAT_DISTRIBUTION);
        let regulation = Object::Iri(HIGH_VALUE_REGULATION.to_owned());
        for node in self.graph.parts(term::DCAT_DISTRIBUTION).iter().chain([&dataset]) {
            let is_new_distribution = || *node != dataset && !old.contains(node);
            if is_high_value && (!was_high_value || is_new_distribution()) {
                self.graph.add(node, term::DCATAP_APPLICABLE_LEGISLATION, regulation.clone());
            } else if was_high_value && !is_high_value {
                self.graph.remove(node, term::DCATAP_APPLICABLE_LEGISLATION, &regulation);
            }
        }
    }

    fn require_texts(&mut self, is_new: bool) {
        let row = self.row;
        let dataset = self.graph.dataset();
        let column = |main, english| if row.text(main).is_some() { main } else { english };
        let has = |graph: &Graph, predicate| !graph.objects(&dataset, predicate).is_empty();
        let title = column(Field::Title, Field::TitleEn);
        let description = column(Field::Description, Field::DescriptionEn);

        // Otherwise the column would show another language next time, and remove that too.
        let is_replaced = self.edited(Field::Title).is_some_and(cells::is_none)
            && !first(&self.graph, &dataset, Field::Title, Language::English).is_empty();
        let needs_title = is_new || has(self.before, term::DCTERMS_TITLE);
        if is_replaced || (needs_title && !has(&self.graph, term::DCTERMS_TITLE)) {
            self.problems.cell(row, title, CellFault::NoTitle);
        } else if is_new
            && row.value(Field::Iri).is_none()
            && row.text(description).is_some()
            && !has(&self.graph, term::DCTERMS_DESCRIPTION)
        {
            self.problems.cell(row, description, CellFault::NoDescription);
        }
    }
}
