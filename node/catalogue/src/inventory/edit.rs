//! Shows a dataset as cells, and applies the cells of a row to it.
//!
//! Invariants: a value that a cell still names keeps its published term. A resource that other
//! datasets share is copied before it is changed.

use std::collections::{BTreeMap, BTreeSet};

use dela_protocol::dcat::term;
use dela_protocol::description::{Description, Literal, LiteralKind, Node, Object, Triple};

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
use crate::compose::Publisher;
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

fn is_in_language(kind: &LiteralKind, language: &str) -> bool {
    matches!(kind, LiteralKind::Language(tag) if tag.split('-').next() == Some(language))
}

/// Returns the language of the columns that are not English: Swedish, unless the dataset has a
/// title only in another language.
fn main_language(graph: &Graph) -> LiteralKind {
    let titles = graph.objects(&graph.dataset(), term::DCTERMS_TITLE);
    let languages = titles.into_iter().filter_map(|title| match title {
        Object::Literal(literal) if !is_in_language(&literal.kind, "en") => Some(&literal.kind),
        _ => None,
    });
    // Swedish comes first, and then a title without a language.
    let preferred =
        languages.min_by_key(|kind| (!is_in_language(kind, "sv"), **kind != LiteralKind::Plain));
    preferred.cloned().unwrap_or_else(|| LiteralKind::Language("sv".to_owned()))
}

/// Returns the values of a resource that a column shows, each with its display text.
pub(super) fn shown_values(
    graph: &Graph,
    node: &Node,
    field: Field,
    language: Language,
) -> Vec<(Object, String)> {
    let is_in_main_language = matches!(field, Field::Title | Field::Description | Field::Keywords);
    let main_language = is_in_main_language.then(|| main_language(graph));

    let mut shown = Vec::new();
    for predicate in values::predicates(field) {
        for value in graph.objects(node, predicate) {
            if belongs_in_column(value, field, main_language.as_ref())
                && let Some(text) = values::display_text(graph, field, value, language)
            {
                shown.push((value.clone(), text));
            }
        }
    }

    if let Some(main_language) = &main_language {
        // Texts in the main language come first.
        shown.sort_by_key(
            |(value, _)| !matches!(value, Object::Literal(text) if text.kind == *main_language),
        );
    }
    if field == Field::ContactName {
        // A contact without a name is published with its address as the name.
        let email = first_shown(graph, node, Field::ContactEmail, language);
        shown.retain(|(_, name)| *name != email);
    }
    shown
}

/// Returns whether a value is in a column's language. `main_language` is given for the columns that
/// have an English counterpart.
fn belongs_in_column(value: &Object, field: Field, main_language: Option<&LiteralKind>) -> bool {
    let Object::Literal(Literal { kind, .. }) = value else {
        return main_language.is_none() && !field.is_english();
    };
    match main_language {
        Some(main_language) => {
            let is_untagged = !matches!(kind, LiteralKind::Language(_));
            kind == main_language || is_in_language(kind, "sv") || is_untagged
        }
        None => !field.is_english() || is_in_language(kind, "en"),
    }
}

/// Returns the form in which any spelling of a value is equal, or `None` if there is no value.
pub(super) fn comparable_value(field: Field, text: &str) -> Option<Object> {
    let parse = || values::parse(field, text, &LiteralKind::Plain);
    (!cells::is_empty_cell(text)).then(|| parse().unwrap_or_else(|_| Object::plain(text)))
}

/// Returns the display text of the first value, or an empty string.
pub(super) fn first_shown(graph: &Graph, node: &Node, field: Field, language: Language) -> String {
    shown_values(graph, node, field, language).into_iter().next().map_or_default(|(_, text)| text)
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
        parts.first().map_or_default(|node| first_shown(graph, node, field, language))
    } else if LISTS.contains(&field) {
        let texts =
            shown_values(graph, &dataset, field, language).into_iter().map(|(_, text)| text);
        texts.collect::<Vec<_>>().join("; ")
    } else {
        first_shown(graph, &dataset, field, language)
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
            let seen_before = parts.filter(|iri| !seen.insert(*iri));
            shared.extend(seen_before);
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
        let means_agency = name.is_none_or(|name| self.is_agency(name));
        let agency = if means_agency { self.published.publisher.as_ref() } else { None };
        let agency_names = agency.into_iter().flat_map(|agency| &agency.name);
        let mut names = name.into_iter().chain(agency_names.map(|name| name.text.as_str()));
        if let Some(described) = names.find_map(|name| self.publishers.get(&name.to_lowercase())) {
            return Some(described.clone());
        }

        match agency {
            Some(agency) => Some(describe_agency(agency)),
            None => self.new_publisher(name?),
        }
    }

    /// Describes a publisher that is known only by what a cell says: an IRI or a name.
    fn new_publisher(&self, name: &str) -> Option<(String, Vec<Triple>)> {
        if name.contains("://") && oxiri::Iri::parse(name).is_ok() {
            return Some((name.to_owned(), Vec::new()));
        }
        let hash = blake3::hash(name.as_bytes()).to_hex();
        let iri = format!("urn:dela:{}:publisher-{}", self.published.agency, hash.get(..16)?);
        let triples = agent_triples(&iri, [(term::FOAF_NAME, Object::plain(name))]);
        Some((iri, triples))
    }
}

fn describe_agency(agency: &Publisher) -> (String, Vec<Triple>) {
    let names = agency.name.iter().map(|name| (term::FOAF_NAME, name.to_object()));
    let kind = agency.kind.iter().map(|kind| (term::DCTERMS_TYPE, Object::Iri(kind.clone())));
    (agency.iri.clone(), agent_triples(&agency.iri, names.chain(kind)))
}

fn agent_triples(
    iri: &str,
    properties: impl IntoIterator<Item = (&'static str, Object)>,
) -> Vec<Triple> {
    let class = (term::RDF_TYPE, Object::Iri(term::FOAF_AGENT.to_owned()));
    let triple =
        |(predicate, object): (&str, _)| (Node::Iri(iri.to_owned()), predicate.to_owned(), object);
    core::iter::once(class).chain(properties).map(triple).collect()
}

/// Returns an edited graph as a description, with its blank nodes numbered as in an import.
fn canonical_description(graph: &Graph) -> Result<Description, String> {
    let has_blanks = graph.triples().any(|(.., object)| matches!(object, Object::Blank(_)));
    let description =
        Description::new(graph.iri(), graph.triples()).map_err(|error| error.to_string())?;
    if !has_blanks {
        return Ok(description);
    }
    import::renumbered(&description).map_err(|error| error.to_string())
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
        let description = canonical_description(&graph)
            .map_err(|why| problems.error(row.number, None, why))
            .ok()?;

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
            if let Some(text) = self.edited_text(field) {
                self.set(&dataset, field, text);
            }
        }
        for field in LISTS {
            if let Some(text) = self.edited_text(field) {
                self.set_list(field, text);
            }
        }

        self.set_nested_resource(&CONTACT);
        self.set_nested_resource(&PERIOD);
        self.set_publisher(is_new);
        distributions::apply(self);
        self.set_legislation();
        self.require_texts(is_new);
    }
}

impl<'a> Editor<'a> {
    /// Returns the text of a cell, unless the column is absent or the cell is as exported.
    pub(super) fn edited_text(&self, field: Field) -> Option<&'a str> {
        let is_exported = |text: &&str| {
            LANGUAGES.iter().any(|language| exported(self.before, field, *language) == *text)
        };
        self.row.text(field).filter(|text| *text != TOO_LONG && !is_exported(text))
    }

    /// Returns whether a text names a published value.
    fn text_names_value(&self, field: Field, text: &str, value: &Object) -> bool {
        let display_text = |language| values::display_text(&self.graph, field, value, language);
        let is_same_value = |shown: &str| {
            comparable_value(field, text)
                .is_some_and(|typed| Some(typed) == comparable_value(field, shown))
        };
        LANGUAGES
            .into_iter()
            .filter_map(display_text)
            .any(|shown| shown == text || is_same_value(&shown))
    }

    /// Returns whether setting a single value would change nothing.
    pub(super) fn already_has(&self, node: &Node, field: Field, text: &str) -> bool {
        let shown = shown_values(&self.graph, node, field, Language::English);
        shown.first().map_or(cells::is_empty_cell(text), |(value, _)| {
            self.text_names_value(field, text, value)
        })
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
        if self.already_has(node, field, text) {
            return;
        }

        let is_emptied = cells::is_empty_cell(text);
        let mut old = shown_values(&self.graph, node, field, Language::English);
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
    pub(super) fn split_cell(
        &mut self,
        field: Field,
        text: &'a str,
        published: &[&str],
    ) -> Vec<&'a str> {
        let values = cells::split(text, published, |part| values::is_label(field, part));
        let split_joined_formats = |value: &'a str| match field {
            Field::Format if !published.contains(&value) => values::joined_formats(value),
            _ => vec![value],
        };
        let values = values
            .map(|values| values.into_iter().flat_map(split_joined_formats).collect::<Vec<_>>())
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
        let published =
            LANGUAGES.map(|language| shown_values(self.before, &dataset, field, language)).concat();
        let published_texts: Vec<&str> = published.iter().map(|(_, text)| text.as_str()).collect();

        let mut texts = self.split_cell(field, text, &published_texts);
        let denies_high_value =
            |text: &str| field == Field::HighValue && cells::yes_or_no(text) == Some(false);
        texts.retain(|text| !cells::is_empty_cell(text) && !denies_high_value(text));
        let mut wanted: BTreeMap<_, &str> =
            texts.iter().map(|text| (comparable_value(field, text), *text)).collect();
        if field == Field::Access && wanted.len() > 1 {
            return self.problems.value(self.row, field, text, CellFault::SeveralValues);
        }

        // A published value is listed once for each language, and stays if the cell has either
        // text.
        let published: Vec<_> =
            published.iter().map(|(value, text)| (value, comparable_value(field, text))).collect();
        let still_wanted = published.iter().filter(|(_, key)| wanted.contains_key(key));
        let still_wanted: BTreeSet<&Object> = still_wanted.map(|(value, _)| *value).collect();
        for (value, key) in &published {
            wanted.remove(key);
            if !still_wanted.contains(value) {
                self.remove(&dataset, field, value);
            }
        }
        for text in wanted.into_values() {
            self.insert(&dataset, field, text, &language);
        }
    }

    /// Returns a part of the dataset in a form that can be changed without affecting others.
    pub(super) fn make_unshared(&mut self, predicate: &str, part: &Node, name: &str) -> Node {
        if part.iri().is_some_and(|iri| self.context.shared.contains(iri)) {
            self.graph.detach(predicate, part, name)
        } else {
            part.clone()
        }
    }

    fn set_nested_resource(&mut self, resource: &NestedResource) {
        let row = self.row;
        if resource.fields.iter().all(|field| self.edited_text(*field).is_none()) {
            return;
        }

        let stated_cell =
            |field: &Field| Some((*field, row.text(*field).filter(|text| *text != TOO_LONG)?));
        let cells: Vec<(Field, &str)> = resource.fields.iter().filter_map(stated_cell).collect();
        // Of several contacts or periods, the row describes the one that is most like it.
        let count_differences = |node: &Node| {
            cells.iter().filter(|(field, text)| !self.already_has(node, *field, text)).count()
        };
        let closest =
            self.graph.parts(resource.predicate).into_iter().min_by_key(count_differences);

        let dataset = self.graph.dataset();
        let node = match &closest {
            Some(node) if count_differences(node) == 0 => return,
            Some(node) => self.make_unshared(resource.predicate, node, resource.name),
            None => {
                let node = self.graph.unused_iri(resource.name);
                self.graph.attach(&dataset, resource.predicate, &node, resource.class);
                node
            }
        };

        self.set_nested_cells(&node, &cells, closest.is_none());
        self.check_period(&node);
        if !self.graph.has_content(&node) {
            self.graph.remove(&dataset, resource.predicate, &object_of(&node));
        }
    }

    /// Applies cells to a contact or a period. A contact without a name has its address as the
    /// name.
    fn set_nested_cells(&mut self, node: &Node, cells: &[(Field, &str)], is_new: bool) {
        let email_in =
            |graph: &Graph| first_shown(graph, node, Field::ContactEmail, Language::English);
        let old_email = Object::plain(email_in(&self.graph));
        let was_named_by_email = self.graph.objects(node, term::VCARD_FN).contains(&&old_email);
        self.graph.remove(node, term::VCARD_FN, &old_email);

        for (field, text) in cells {
            self.set(node, *field, text);
        }

        let email = email_in(&self.graph);
        let is_unnamed = self.graph.objects(node, term::VCARD_FN).is_empty();
        let needs_name = is_unnamed && (was_named_by_email || is_new);
        if needs_name && !email.is_empty() {
            self.graph.add(node, term::VCARD_FN, Object::plain(email));
        }
    }

    fn check_period(&mut self, node: &Node) {
        let start = first_shown(&self.graph, node, Field::Start, Language::English);
        let end = first_shown(&self.graph, node, Field::End, Language::English);
        if ends_before_it_begins(&start, &end) {
            self.problems.value(self.row, Field::End, &end, CellFault::EndBeforeStart);
        }
    }

    fn set_publisher(&mut self, is_new: bool) {
        if !is_new && self.edited_text(Field::Publisher).is_none() {
            return;
        }

        let dataset = self.graph.dataset();
        let name = self.row.value(Field::Publisher);
        let published = shown_values(&self.graph, &dataset, Field::Publisher, Language::English);
        if let Some((old_publisher, old_name)) = published.first() {
            let is_same_name =
                name.is_some_and(|name| name.to_lowercase() == old_name.to_lowercase());
            // An empty cell means the agency, as each of its names does.
            let is_agency = |name: &str| self.context.is_agency(name);
            if is_same_name || (is_agency(old_name) && name.is_none_or(is_agency)) {
                return;
            }
            self.remove(&dataset, Field::Publisher, old_publisher);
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
        let was_high_value = self.before.dataset_has(term::DCATAP_HVD_CATEGORY);
        let is_high_value = self.graph.dataset_has(term::DCATAP_HVD_CATEGORY);
        let published_distributions = self.before.parts(term::DCAT_DISTRIBUTION);
        let regulation = Object::Iri(HIGH_VALUE_REGULATION.to_owned());
        for node in self.graph.parts(term::DCAT_DISTRIBUTION).iter().chain([&dataset]) {
            let is_new_distribution =
                || *node != dataset && !published_distributions.contains(node);
            if is_high_value && (!was_high_value || is_new_distribution()) {
                self.graph.add(node, term::DCATAP_APPLICABLE_LEGISLATION, regulation.clone());
            } else if was_high_value && !is_high_value {
                self.graph.remove(node, term::DCATAP_APPLICABLE_LEGISLATION, &regulation);
            }
        }
    }

    fn require_texts(&mut self, is_new: bool) {
        let row = self.row;
        let column_in_file = |main, english| if row.text(main).is_some() { main } else { english };
        let title_column = column_in_file(Field::Title, Field::TitleEn);
        let description_column = column_in_file(Field::Description, Field::DescriptionEn);

        let needs_description =
            is_new && row.value(Field::Iri).is_none() && row.text(description_column).is_some();
        if self.lacks_title(is_new) {
            self.problems.cell(row, title_column, CellFault::NoTitle);
        } else if needs_description && !self.graph.dataset_has(term::DCTERMS_DESCRIPTION) {
            self.problems.cell(row, description_column, CellFault::NoDescription);
        }
    }

    fn lacks_title(&self, is_new: bool) -> bool {
        // An emptied column would show a title in another language next time, and remove that too.
        let dataset = self.graph.dataset();
        let is_emptied = self.edited_text(Field::Title).is_some_and(cells::is_empty_cell);
        if is_emptied
            && !first_shown(&self.graph, &dataset, Field::Title, Language::English).is_empty()
        {
            return true;
        }
        let needs_title = is_new || self.before.dataset_has(term::DCTERMS_TITLE);
        needs_title && !self.graph.dataset_has(term::DCTERMS_TITLE)
    }
}
