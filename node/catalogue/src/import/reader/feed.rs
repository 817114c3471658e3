//! Parses DCAT-AP Feeds, which publish a catalogue as a stream of changes (LDES).
//!
//! A page contains activities that create, update or delete an entity. The entity's new description
//! is in the activity's named graph. Datasets, distributions, agents and contacts are separate
//! entities, and the catalogue consists of the newest version of each.
//!
//! A feed may continue an earlier feed or drop old activities, and this cannot be detected
//! reliably. It is read as the whole catalogue, with a warning if it appears to be partial.
//!
//! Invariant: the newest activity for each entity wins, in whatever order they arrive. A deleted
//! entity leaves no triples.

use std::collections::BTreeMap;

use dela_protocol::api::NotCarried;
use dela_protocol::dcat::term;
use dela_protocol::time::Timestamp;

use super::{Page, Paging};
use crate::cause::phrase::MORE_THAN_LIMIT;
use crate::import::form::Form;
use crate::import::split::Entities;
use crate::import::{ImportError, count};
use crate::rdf::namespace::AS;
use crate::rdf::{
    Builder, FILE_TRIPLES_MAX, Graph, NamedGraphs, Noticed, ParseError, Remark, TermId,
};

const AS_OBJECT: &str = "https://www.w3.org/ns/activitystreams#object";
const AS_PUBLISHED: &str = "https://www.w3.org/ns/activitystreams#published";
const EVENT_STREAM: &str = "https://w3id.org/ldes#EventStream";
/// The retention policies under which a feed drops old activities.
const RETENTION_POLICIES: [&str; 2] =
    ["https://w3id.org/ldes#DurationAgoPolicy", "https://w3id.org/ldes#PointInTimePolicy"];
const TREE_NODE: &str = "https://w3id.org/tree#node";
const TREE_VIEW: &str = "https://w3id.org/tree#view";

/// Returns whether a document is a page of a feed: it declares an event stream or has activities,
/// and has no entities in its default graph. A catalogue may describe a feed as one of its
/// datasets.
pub(in crate::import) fn is_feed(graph: &Graph) -> bool {
    let ids = graph.find(&[EVENT_STREAM, term::RDF_TYPE, AS_OBJECT]);
    let Some(rdf_type) = ids.get(term::RDF_TYPE) else { return false };
    let stream = ids.get(EVENT_STREAM);
    let is_stream =
        |[_, predicate, object]: &[TermId; 3]| predicate == rdf_type && Some(object) == stream;
    (ids.contains_key(AS_OBJECT) || graph.ids().iter().any(is_stream))
        && Entities::find(graph).is_empty()
}

/// Reads a feed that is one document.
pub(super) fn whole(page: &NamedGraphs) -> Result<Page, ImportError> {
    let mut feed = Feed::default();
    feed.add(page, 0)?;
    if let Some(next) = feed.links.first() {
        return Err(ImportError::OnePageOfFeed { next: next.clone() });
    }
    Ok(feed.finish()?)
}

/// Accumulates the pages of a feed.
#[derive(Default)]
pub(in super::super) struct Feed {
    /// The newest version of each entity, by IRI.
    entities: BTreeMap<String, Version>,
    triples: usize,
    left_out: u64,
    /// The feed's retention policy, if it drops old activities.
    retention_policy: Option<&'static str>,
    /// The links of the last page added.
    links: Vec<String>,
}

/// The state of an entity after an activity.
struct Version {
    /// The sort key: the publication time, then the order of arrival.
    order: (Option<Timestamp>, u64, TermId),
    /// The entity's description, or `None` if it was deleted.
    content: Option<Graph>,
    /// Whether the feed contains the entity's creation.
    is_created: bool,
}

impl Feed {
    /// Adds the page with index `page_index`, and returns its links to other pages.
    pub(in super::super) fn add(
        &mut self,
        page: &NamedGraphs,
        page_index: u64,
    ) -> Result<Vec<String>, ParseError> {
        let graph = &page.graph;
        let ids = graph.find(&[term::RDF_TYPE, AS_OBJECT, AS_PUBLISHED, TREE_NODE, TREE_VIEW]);
        let id = |iri| ids.get(iri).copied();

        let mut activities: BTreeMap<TermId, Activity> = BTreeMap::new();
        let mut relations = Vec::new();
        let mut views = Vec::new();
        for [subject, predicate, object] in graph.ids() {
            let predicate = Some(*predicate);
            let text = graph.term(*object).text();
            let Some(text) = text else { continue };
            if predicate == id(TREE_NODE) {
                relations.push(text.to_owned());
            } else if predicate == id(TREE_VIEW) {
                views.push(text.to_owned());
            } else if predicate == id(AS_OBJECT) {
                activities.entry(*subject).or_default().object = Some(text.to_owned());
            } else if predicate == id(AS_PUBLISHED) {
                activities.entry(*subject).or_default().published = Some(text.to_owned());
            } else if predicate == id(term::RDF_TYPE)
                && let Some(kind) = text.strip_prefix(AS)
            {
                activities.entry(*subject).or_default().kind = Some(kind.to_owned());
            }
        }

        self.left_out = self.left_out.saturating_add(count(graph.len()));
        self.retention_policy =
            self.retention_policy.or_else(|| graph.find(&RETENTION_POLICIES).into_keys().min());

        let has_no_activities = activities.is_empty();
        for (activity, properties) in activities {
            self.apply_activity(page, activity, properties, page_index)?;
        }
        // A page with neither activities nor relations is an entry point, so its views are
        // followed.
        self.links = if relations.is_empty() && has_no_activities { views } else { relations };
        Ok(self.links.clone())
    }

    /// Stores an activity as the current version of its entity, unless a later one is known.
    fn apply_activity(
        &mut self,
        page: &NamedGraphs,
        activity: TermId,
        properties: Activity,
        page_index: u64,
    ) -> Result<(), ParseError> {
        let name = page.graph.iri(activity).unwrap_or("an activity without an IRI").to_owned();
        let Some(object) = properties.object else { return Ok(()) };
        let refuse = |what: &str| {
            let hint = "report this to the feed's operator; DCAT-AP Feeds specifies the required \
                properties of an activity";
            Err(ParseError::new(None, format!("{name} {what}"), hint))
        };

        let mut published = None;
        if let Some(text) = properties.published.as_deref() {
            published = moment(text);
            if published.is_none() {
                return refuse(&format!("has the invalid publication time `{text}`"));
            }
        }

        let content = page.named.get(&activity);
        let content = match (properties.kind.as_deref(), content) {
            (Some("Delete"), _) => None,
            (Some("Create" | "Update"), Some(triples)) => {
                let mut builder = Builder::default();
                builder.append(&page.graph, triples)?;
                Some(builder.finish())
            }
            (Some("Create" | "Update"), None) => return refuse("has no description of its object"),
            _ => return refuse("is not a Create, Update or Delete activity"),
        };

        // Activities are ordered by their time, and then by their page.
        let order = (published, page_index, activity);
        let mut is_created = properties.kind.as_deref() == Some("Create");
        if let Some(known) = self.entities.get_mut(&object) {
            known.is_created |= is_created;
            if known.order > order {
                return Ok(());
            }
            is_created = known.is_created;
        }

        self.triples += content.as_ref().map_or(0, Graph::len);
        let version = Version { order, content, is_created };
        if let Some(replaced) = self.entities.insert(object, version) {
            self.triples -= replaced.content.as_ref().map_or(0, Graph::len);
        }
        if self.triples > FILE_TRIPLES_MAX {
            let message = format!("the feed has {MORE_THAN_LIMIT} of {FILE_TRIPLES_MAX} triples");
            return Err(ParseError::new(None, message, "split the catalogue into several feeds"));
        }
        Ok(())
    }

    /// Returns the catalogue that results from all activities.
    pub(in super::super) fn finish(self) -> Result<Page, ParseError> {
        let mut builder = Builder::default();

        // An entity that was never created, or a retention policy, shows that activities are
        // missing.
        let mut entities = self.entities.iter();
        let never_created =
            entities.find(|(_, version)| !version.is_created).map(|(entity, _)| entity);
        if let Some(sign) = never_created.map(String::as_str).or(self.retention_policy) {
            builder.report(Remark::new(Noticed::FeedInPart { sign: sign.to_owned() }, ""));
        }
        for content in self.entities.into_values().filter_map(|version| version.content) {
            builder.append(&content, content.ids())?;
        }
        let left_out = NotCarried {
            triples: self.left_out,
            subjects: vec!["the feed's own metadata: its activities and page links".to_owned()],
        };
        let paging = Paging::default();
        Ok(Page { form: Form::Feed, graph: builder.finish(), left_out, paging })
    }
}

/// The properties of an activity.
#[derive(Default)]
struct Activity {
    kind: Option<String>,
    object: Option<String>,
    published: Option<String>,
}

/// Parses an XML Schema date or time. The time zone defaults to UTC, and a date means midnight.
fn moment(text: &str) -> Option<Timestamp> {
    let text = text.trim();
    Timestamp::parse_rfc3339(text)
        .or_else(|| Timestamp::parse_rfc3339(&format!("{text}Z")))
        .or_else(|| Timestamp::parse_rfc3339(&format!("{text}T00:00:00Z")))
}
