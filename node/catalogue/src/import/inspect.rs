//! Finds the mistakes in a catalogue that are valid RDF, but lose or spoil its content.
//!
//! Invariant: this only adds warnings. It never changes the graph.

use std::collections::{BTreeSet, HashMap};

use dela_protocol::dcat::term;
use dela_protocol::description::Object;

use super::split::{Entities, SplitGraph};
use crate::language::words;
use crate::rdf::{self, Annotations, Graph, Notice, NoticeKind, Noticed, TermId, decode, lines};
use crate::triples::tag_of;

mod text;

/// The start of the provisional IRIs of a spreadsheet's rows and cells, which are never published.
const INVENTORY: &str = "urn:dela:inventory:";

const UNDESCRIBED: NoticeKind = NoticeKind {
    rule: "listed-undescribed",
    message: words(
        "katalogen listar den här posten, men filen beskriver den inte",
        "the catalogue lists this entry, but the file does not describe it",
    ),
    why: words(
        "Den importeras inte, eftersom länkar till andra filer inte följs.",
        "It is not imported, because links to other files are not followed.",
    ),
    remedy: words(
        "Beskriv den i filen med exakt samma IRI, eller ta bort den ur listan.",
        "Describe it in the file with exactly the same IRI, or remove it from the list.",
    ),
};

const UNTYPED: NoticeKind = NoticeKind {
    rule: "listed-untyped",
    message: words(
        "katalogen listar den här posten, men den är inte av typen datamängd eller datatjänst",
        "the catalogue lists this entry, but it is not typed as a dataset or a data service",
    ),
    why: words(
        "Den blir ingen egen post och går inte att söka fram.",
        "It does not become an entry of its own, and search does not find it.",
    ),
    remedy: words(
        "Ge den typen dcat:Dataset eller dcat:DataService.",
        "Give it the type dcat:Dataset or dcat:DataService.",
    ),
};

const SHARED_IRI: NoticeKind = NoticeKind {
    rule: "shared-iri",
    message: words(
        "två poster verkar ha samma IRI, eftersom den har flera titlar eller identifierare",
        "two entries seem to have the same IRI, because it has several titles or identifiers",
    ),
    why: words(
        "Allt som står om en IRI slås ihop till en enda post.",
        "All statements about one IRI are merged into a single entry.",
    ),
    remedy: words(
        "Ge varje post en egen IRI. Om det är en enda post: behåll en titel per språk.",
        "Give each entry its own IRI. If it is one entry, keep one title for each language.",
    ),
};

const NOT_IN_XML: NoticeKind = NoticeKind {
    rule: "property-not-in-xml",
    message: words(
        "egenskapen kan inte uttryckas i RDF/XML",
        "RDF/XML cannot express the property",
    ),
    why: words(
        "Den publiceras, men saknas när katalogen hämtas som RDF/XML.",
        "It is published, but is missing when the catalogue is exported as RDF/XML.",
    ),
    remedy: words(
        "Ge fältet ett namn som börjar med en bokstav och bara har bokstäver och siffror.",
        "Give the field a name that begins with a letter and has only letters and digits.",
    ),
};

/// Returns the warnings about a graph that has been split into entries.
pub(super) fn notices(graph: &Graph, entities: &Entities, parts: &SplitGraph) -> Vec<Notice> {
    let all = members_without_entries(graph, entities).chain(entries_sharing_iri(graph, entities));
    Notice::first_of_each_kind(all.chain(term_notices(graph, parts)))
}

/// Sets the lines of these warnings, from the file that they are about.
pub(super) fn locate(annotations: &mut Annotations, file: &[u8]) {
    let is_from_inspection = |notice: &&mut Notice| {
        [&UNDESCRIBED, &UNTYPED, &SHARED_IRI, &NOT_IN_XML].contains(&notice.kind)
            || text::KINDS.contains(&notice.kind)
    };
    let mut notices: Vec<&mut Notice> =
        annotations.notices_mut().iter_mut().filter(is_from_inspection).collect();
    if notices.is_empty() {
        return;
    }

    let Ok(source) = decode::text(file, None) else { return };
    for notice in notices.iter_mut().filter(|notice| text::KINDS.contains(&notice.kind)) {
        let before = source.split_once(&notice.detail).map(|(before, _)| before);
        notice.line = before.map(|before| super::count(before.split('\n').count()));
    }
    let subjects = notices.into_iter().map(|Notice { subject, line, .. }| (subject.as_str(), line));
    lines::locate(source.as_bytes(), subjects);
}

/// Returns the IRI of a resource, or its title if the file gives it no IRI.
fn display_name(graph: &Graph, node: TermId) -> String {
    let title = || {
        let is_title =
            |[_, predicate, _]: &&[TermId; 3]| graph.iri(*predicate) == Some(term::DCTERMS_TITLE);
        let [.., title] = graph.triples_of(node).iter().find(is_title)?;
        graph.term(*title).text()
    };

    let iri = graph.term(node).text();
    let stated_iri = iri.filter(|iri| !iri.starts_with("urn:dela:"));
    let name = stated_iri.or_else(title).or(iri).unwrap_or_default();
    rdf::shown(name.strip_prefix(INVENTORY).unwrap_or(name)).into_owned()
}

/// Finds the members of a catalogue that do not become entries.
fn members_without_entries(graph: &Graph, entities: &Entities) -> impl Iterator<Item = Notice> {
    let lists: Vec<TermId> =
        graph.find(&[term::DCAT_DATASET, term::DCAT_SERVICE]).into_values().collect();
    let members = graph.ids().iter().filter(|[_, predicate, _]| lists.contains(predicate));
    let members = members.map(|[.., member]| *member);
    let lost: BTreeSet<TermId> =
        members.filter(|member| entities.kind(*member).is_none()).collect();
    lost.into_iter().map(|member| {
        let kind = if graph.triples_of(member).is_empty() { &UNDESCRIBED } else { &UNTYPED };
        Notice::new(kind, display_name(graph, member))
    })
}

/// Returns the IRIs of the members of a catalogue that the graph does not describe. An export that lacks
/// some has been cut off, so it also returns the datasets that lack one of their distributions.
pub(super) fn undescribed(graph: &Graph, entities: &Entities) -> Vec<String> {
    let links_to_undescribed = |properties: &[&'static str]| {
        let properties: Vec<TermId> = graph.find(properties).into_values().collect();
        let links =
            graph.ids().iter().filter(move |[_, property, _]| properties.contains(property));
        links.filter(|[.., object]| graph.triples_of(*object).is_empty())
    };
    let members =
        links_to_undescribed(&[term::DCAT_DATASET, term::DCAT_SERVICE]).map(|[.., member]| *member);
    let mut incomplete: BTreeSet<TermId> = members.collect();
    // Such an export has been cut off, so a dataset may have lost a distribution too.
    if !incomplete.is_empty() {
        let datasets =
            links_to_undescribed(&[term::DCAT_DISTRIBUTION]).map(|[dataset, ..]| *dataset);
        incomplete.extend(datasets.filter(|dataset| entities.kind(*dataset).is_some()));
    }
    incomplete.into_iter().filter_map(|node| graph.iri(node).map(str::to_owned)).collect()
}

/// Finds the entries and distributions that look like two with one IRI. RDF has merged them, so
/// the only sign is that they have two of everything.
fn entries_sharing_iri(graph: &Graph, entities: &Entities) -> impl Iterator<Item = Notice> {
    let properties = [
        term::DCTERMS_TITLE,
        term::DCTERMS_DESCRIPTION,
        term::DCTERMS_IDENTIFIER,
        term::DCAT_DISTRIBUTION,
    ];
    let ids = graph.find(&properties);
    let [title, description, identifier, distribution] =
        properties.map(|iri| ids.get(iri).copied());
    let links = graph.ids().iter().filter(|[_, predicate, _]| Some(*predicate) == distribution);
    let distributions = links.map(|[.., object]| *object).filter(|node| !graph.is_blank(*node));
    let nodes: BTreeSet<TermId> =
        entities.iter().map(|(node, _)| node).chain(distributions).collect();

    nodes.into_iter().filter_map(move |node| {
        let triples = graph.triples_of(node);
        let two_values = |property| two_in_one_language(graph, triples, property);
        // Two titles are evidence enough. Two identifiers are common, so they need two
        // descriptions.
        let (one, other) = match two_values(title) {
            Some(titles) => titles,
            None if two_values(description).is_some() => two_values(identifier)?,
            None => return None,
        };
        Some(Notice::new(&SHARED_IRI, display_name(graph, node)).with(format!("{one}; {other}")))
    })
}

/// Returns two different texts that a property has in the same language.
fn two_in_one_language<'a>(
    graph: &'a Graph,
    triples: &[[TermId; 3]],
    property: Option<TermId>,
) -> Option<(&'a str, &'a str)> {
    let mut first_by_language: HashMap<Option<&str>, &str> = HashMap::new();
    let statements = triples.iter().filter(|[_, predicate, _]| Some(*predicate) == property);
    statements.map(|[.., object]| *object).find_map(|object| {
        let Object::Literal(literal) = graph.term(object) else { return None };
        let language = tag_of(graph.term(object));
        let text = Some(literal.text.trim()).filter(|text| !text.is_empty())?;
        let earlier = *first_by_language.entry(language).or_insert(text);
        (earlier != text).then_some((earlier, text))
    })
}

/// Returns each damaged literal, with the kind of damage and the word that shows it.
fn damaged_texts(graph: &Graph) -> HashMap<TermId, (&'static NoticeKind, &str)> {
    let texts = || {
        (0..).take(graph.term_count()).filter_map(|id| match graph.term(id) {
            Object::Literal(literal) => Some((id, literal.text.as_str())),
            Object::Iri(_) | Object::Blank(_) => None,
        })
    };

    let signs = text::Signs {
        question_marks: texts().all(|(_, text)| text.is_ascii()),
        // A half character in JSON has its own warning.
        replacements: graph.warnings().iter().all(|remark| remark.what != Noticed::HalfCharacter),
    };
    texts().filter_map(|(id, text)| Some((id, text::damage(text, signs)?))).collect()
}

/// Finds damaged texts and the properties that RDF/XML cannot express. Each is reported once, and
/// an entry has at most one warning of each kind about its texts.
fn term_notices(graph: &Graph, parts: &SplitGraph) -> Vec<Notice> {
    let mut damaged = damaged_texts(graph);
    let mut is_checked = vec![false; graph.term_count()];
    let mut notices = Vec::new();
    for part in &parts.entries {
        let mut reported_rules = Vec::new();
        for [_, predicate, object] in &part.triples {
            let notice_about_entry = |kind| Notice::new(kind, display_name(graph, part.entity));
            let is_first_use = is_checked
                .get_mut(*predicate as usize)
                .is_some_and(|checked| !core::mem::replace(checked, true));
            if is_first_use
                && let Some(iri) = graph.iri(*predicate).filter(|iri| !rdf::is_xml_name(iri))
                && !iri.starts_with(INVENTORY)
            {
                notices.push(notice_about_entry(&NOT_IN_XML).with(iri));
            }

            if !damaged.is_empty()
                && let Some((kind, word)) = damaged.remove(object)
                && !reported_rules.contains(&kind.rule)
            {
                reported_rules.push(kind.rule);
                notices.push(notice_about_entry(kind).with(word));
            }
        }
    }
    notices
}
