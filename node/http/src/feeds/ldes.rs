//! The DCAT-AP Feed: a Linked Data Event Stream (LDES) with the latest activity for every dataset.
//!
//! The feed is a tree with three levels. `/feed` links to ranges of 10,000 changes, each range
//! links to pages of 100, and the pages hold the activities. Each branch states the time span of
//! its activities, so a returning client fetches only the new ones. Entries that last changed
//! before the start of the log are on separate pages, ordered by id.
//!
//! Invariants:
//! - A full page never grows. It only loses activities that a newer one on a later page replaces,
//!   as the feed's retention policy states.
//! - An activity's named graph holds the entity's complete description, including distributions and
//!   contacts. Anything missing from the graph has been removed, and gets no activity of its own.
//! - Each store has its own feed: the log's name is part of every URL except the root's.

use axum::response::Response;
use dela_catalogue::export::{Document, Profile};
use dela_catalogue::rdf::namespace::{AS, LDES, TREE};
use dela_catalogue::rdf::{self, Format};
use dela_core::query::{Activity, Done, Index, Reach};
use dela_protocol::dcat::term;
use dela_protocol::description::{Description, Node, Object, Triple};
use dela_protocol::id::EntityId;
use dela_protocol::time::Timestamp;

use crate::app::App;
use crate::error::{ApiError, ApiResult, Kind};
use crate::public_url::PublicAddress;
use crate::rdf::{media_type, negotiate_among};
use crate::request::{NoParameters, Segment, blocking_large, shown};
use crate::response::conditional::{ConditionalRequest, Version};
use crate::response::openapi::NotModified;

/// The number of changes on a page: about 300 KB of typical descriptions.
const PAGE_CHANGES: u64 = 100;

/// The number of changes in a range. A range links to a hundred pages, and the root links to a
/// hundred ranges when the log is full.
const RANGE_CHANGES: u64 = 100 * PAGE_CHANGES;

/// The formats that support named graphs, which the feed needs.
const FORMATS: [Format; 3] = [Format::TriG, Format::JsonLd, Format::NQuads];

const SHAPE: &str = "https://semiceu.github.io/LDES-DCAT-AP-feeds/shape.ttl#ActivityShape";

/// Get the DCAT-AP Feed of changes
///
/// The feed is a Linked Data Event Stream of `as:Create`, `as:Update` and `as:Delete` activities.
/// It has the newest activity for each entity, with the entity's complete description in the
/// activity's graph. The members are on the pages that the relations link to. The default format is
/// `TriG`. Select JSON-LD or N-Quads with `Accept`.
#[utoipa::path(
    get,
    path = "/feed",
    operation_id = "root",
    tag = "rdf",
    responses(
        (status = 200, body = String, content_type = "application/trig",
            description = "The root of the feed"),
        NotModified,
    )
)]
pub(crate) async fn root(
    app: App,
    base_url: PublicAddress,
    request: ConditionalRequest,
    _: NoParameters,
) -> ApiResult<Response> {
    serve_node(app, base_url, request, None).await
}

/// Serves a node of the feed's tree, other than the root.
pub(crate) async fn part(
    app: App,
    Segment(name): Segment,
    base_url: PublicAddress,
    request: ConditionalRequest,
    _: NoParameters,
) -> ApiResult<Response> {
    serve_node(app, base_url, request, Some(name)).await
}

async fn serve_node(
    app: App,
    base_url: PublicAddress,
    request: ConditionalRequest,
    name: Option<String>,
) -> ApiResult<Response> {
    let format = negotiate_among(&request.headers, Some(Format::TriG), &FORMATS)?;
    let format = format.unwrap_or(Format::TriG);
    blocking_large(move || {
        let reach = app.index.reach()?;
        let node = match &name {
            None => FeedNode::Root,
            Some(name) => FeedNode::parse(name, &reach)?,
        };
        let state = app.index.now()?;
        let version = Version::of("feed")
            .with(base_url.of(&request.path))
            .with(format.name())
            .with(reach.origin.to_be_bytes())
            .with(reach.last.to_be_bytes())
            .modified_at(state.changed_at);
        version.answer(&request, media_type(format), || {
            let mut feed = Feed::new(&base_url, reach, &node);
            feed.write(&app.index, &node)?;
            Ok(feed.into_bytes(format))
        })
    })
    .await
}

/// A node of the feed's tree.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum FeedNode {
    /// The entry point, which links to ranges.
    Root,
    /// A range of changes, which links to pages.
    Range(u64),
    /// A page of activities.
    Page(u64),
    /// A page of the entries that last changed before the start of the log, after the given id.
    Before(Option<EntityId>),
}

impl FeedNode {
    /// Parses a node's name, which identifies the change log and a position in it.
    fn parse(name: &str, reach: &Reach) -> ApiResult<Self> {
        let not_found = || {
            ApiError::new(
                Kind::NotFound,
                format!("{} is not a page of the feed", shown(name)),
                "start at /feed and follow its relations",
            )
        };
        let (log, position) = name.split_once('.').ok_or_else(not_found)?;
        let node = Self::at_position(position).ok_or_else(not_found)?;

        let mut has_expired = false;
        if let Self::Range(_) | Self::Page(_) = node {
            let (first, last) = node.change_span();
            // An empty log still has its first range and page.
            let is_in_future = first > reach.last.max(1);
            if is_in_future {
                return Err(not_found());
            }
            has_expired = last < reach.first;
        }
        if log != log_name(reach) || has_expired {
            return Err(ApiError::new(
                Kind::Gone,
                format!("the changes in {} are no longer retained", shown(name)),
                "start again at /feed, which has the latest version of every dataset",
            ));
        }
        Ok(node)
    }

    /// Parses the part of a name after the log's: a letter for the kind of node, and its position.
    fn at_position(text: &str) -> Option<Self> {
        match text.split_at_checked(1)? {
            ("s", number) => Some(Self::Range(number.parse().ok()?)),
            ("p", number) => Some(Self::Page(number.parse().ok()?)),
            ("b", "") => Some(Self::Before(None)),
            ("b", id) => Some(Self::Before(Some(id.parse().ok()?))),
            _ => None,
        }
    }

    /// Returns the numbers of the first and the last change that it covers.
    const fn change_span(self) -> (u64, u64) {
        let (number, changes) = match self {
            Self::Root | Self::Before(_) => return (1, u64::MAX),
            Self::Range(number) => (number, RANGE_CHANGES),
            Self::Page(number) => (number, PAGE_CHANGES),
        };
        let first = number.saturating_mul(changes).saturating_add(1);
        (first, first.saturating_add(changes - 1))
    }

    /// Returns whether no more changes will be added to it.
    fn is_full(self, reach: &Reach) -> bool {
        self.change_span().1 <= reach.last
    }

    fn name(self, reach: &Reach) -> String {
        let origin = log_name(reach);
        match self {
            Self::Root => String::new(),
            Self::Range(number) => format!("/{origin}.s{number}"),
            Self::Page(number) => format!("/{origin}.p{number}"),
            Self::Before(None) => format!("/{origin}.b"),
            Self::Before(Some(after)) => format!("/{origin}.b{after}"),
        }
    }
}

fn log_name(reach: &Reach) -> String {
    format!("{:016x}", reach.origin)
}

/// Builds the RDF of one node of the feed.
struct Feed {
    root: String,
    stream: String,
    reach: Reach,
    /// The triples of the default graph, which describe the feed and its activities.
    default_graph: Vec<Triple>,
    /// The named graph of each activity.
    named_graphs: Vec<(String, Vec<Triple>)>,
    next_blank: u32,
}

impl Feed {
    fn new(base_url: &PublicAddress, reach: Reach, node: &FeedNode) -> Self {
        let root = base_url.of("/feed");
        let stream = format!("{root}#stream");
        // Blank nodes are numbered from a different offset on each page; see
        // `Document::with_blanks_of`.
        let hash = blake3::hash(node.name(&reach).as_bytes());
        let next_blank =
            hash.as_bytes().first_chunk().map_or(0, |bytes| u32::from_be_bytes(*bytes));
        Self {
            root,
            stream,
            reach,
            default_graph: Vec::new(),
            named_graphs: Vec::new(),
            next_blank,
        }
    }

    /// Adds the feed's description, and the node's relations or activities.
    fn write(&mut self, index: &Index, node: &FeedNode) -> ApiResult<()> {
        self.describe_stream();
        let page = self.node_url(*node);
        match *node {
            FeedNode::Root => {
                // The log no longer begins at change 1, so older entries get pages of their own.
                if self.reach.first > 1 {
                    let end = index.change_at(self.reach.first)?;
                    self.add_relations(&page, FeedNode::Before(None), None, end);
                }
                self.link_children(index, *node, RANGE_CHANGES, FeedNode::Range)?;
            }
            FeedNode::Range(_) => self.link_children(index, *node, PAGE_CHANGES, FeedNode::Page)?,
            FeedNode::Page(_) => {
                let (first, last) = node.change_span();
                for activity in index.activities(first, last)? {
                    self.add_activity(activity);
                }
            }
            FeedNode::Before(after) => {
                let limit = usize::try_from(PAGE_CHANGES).unwrap_or(usize::MAX);
                let (activities, next) = index.before_the_log(after, limit)?;
                for activity in activities {
                    self.add_activity(activity);
                }
                if next.is_some() {
                    let end = index.change_at(self.reach.first)?;
                    self.add_relations(&page, FeedNode::Before(next), None, end);
                }
            }
        }
        Ok(())
    }

    /// Adds the feed's description, which every node must have.
    fn describe_stream(&mut self) {
        let root = self.root.clone();
        let stream = self.stream.clone();
        let iri = |namespace: &str, name: &str| Object::Iri(format!("{namespace}{name}"));
        self.add(&stream, term::RDF_TYPE, iri(LDES, "EventStream"));
        self.add(&stream, term::DCTERMS_TITLE, Object::in_language("Ändringar i Dela", "sv"));
        self.add(&stream, term::DCTERMS_TITLE, Object::in_language("Changes in Dela", "en"));
        self.add(&stream, &format!("{TREE}shape"), iri(SHAPE, ""));
        self.add(&stream, &format!("{TREE}view"), iri(&root, ""));
        self.add(&stream, &format!("{LDES}timestampPath"), iri(AS, "published"));
        self.add(&stream, &format!("{LDES}versionOfPath"), iri(AS, "object"));

        let policy = self.new_blank_node();
        self.add(&root, term::RDF_TYPE, iri(TREE, "Node"));
        self.add(&root, &format!("{LDES}retentionPolicy"), Object::Blank(policy));
        self.add_about_blank(policy, term::RDF_TYPE, iri(LDES, "LatestVersionSubset"));
        let one = Object::typed("1", format!("{}integer", term::XSD));
        self.add_about_blank(policy, &format!("{LDES}amount"), one);
    }

    /// Adds a relation to each child node that covers retained changes.
    fn link_children(
        &mut self,
        index: &Index,
        parent: FeedNode,
        changes_per_child: u64,
        child_at: fn(u64) -> FeedNode,
    ) -> ApiResult<()> {
        let (first, last) = parent.change_span();
        let first_retained = first.max(self.reach.first);
        let last_retained = last.min(self.reach.last);
        if first_retained > last_retained {
            return Ok(());
        }

        // Changes are numbered from 1, and children from 0.
        let child_number = |change: u64| change.saturating_sub(1) / changes_per_child;
        let parent_url = self.node_url(parent);
        for child in (child_number(first_retained)..=child_number(last_retained)).map(child_at) {
            let (first, last) = child.change_span();
            let from = index.change_at(first)?;
            let until = if child.is_full(&self.reach) { index.change_at(last)? } else { None };
            self.add_relations(&parent_url, child, from, until);
        }
        Ok(())
    }

    /// Adds the relations from a page to a node whose activities lie between two times, inclusive.
    fn add_relations(
        &mut self,
        page: &str,
        node: FeedNode,
        from: Option<Timestamp>,
        until: Option<Timestamp>,
    ) {
        let node_url = self.node_url(node);
        // Times are in milliseconds, so adding one gives the exclusive bound.
        let until = until.map(|until| Timestamp::from_millis(until.as_millis().saturating_add(1)));
        let bounds = [("GreaterThanOrEqualToRelation", from), ("LessThanRelation", until)];
        for (class, value) in bounds {
            let Some(value) = value else { continue };
            let relation = self.new_blank_node();
            self.add(page, &format!("{TREE}relation"), Object::Blank(relation));
            self.add_about_blank(relation, term::RDF_TYPE, Object::Iri(format!("{TREE}{class}")));
            self.add_about_blank(relation, &format!("{TREE}node"), Object::Iri(node_url.clone()));
            self.add_about_blank(
                relation,
                &format!("{TREE}path"),
                Object::Iri(format!("{AS}published")),
            );
            self.add_about_blank(relation, &format!("{TREE}value"), date_time_literal(value));
        }
    }

    /// Adds an activity.
    fn add_activity(&mut self, activity: Activity) {
        let Activity { number, at, entity, iri, done } = activity;
        let origin = log_name(&self.reach);
        let name = match number {
            Some(number) => format!("{}#{origin}-{number}", self.root),
            None => format!("{}#{origin}-{entity}", self.root),
        };
        let (class, description) = match done {
            Done::Created(description) => ("Create", Some(description)),
            Done::Updated(description) => ("Update", Some(description)),
            Done::Deleted => ("Delete", None),
        };

        let stream = self.stream.clone();
        self.add(&stream, &format!("{TREE}member"), Object::Iri(name.clone()));
        self.add(&name, term::RDF_TYPE, Object::Iri(format!("{AS}{class}")));
        self.add(&name, &format!("{AS}object"), Object::Iri(iri.clone()));
        self.add(&name, &format!("{AS}published"), date_time_literal(at));

        if let Some(description) = description {
            self.add_named_graph(name, &iri, &description);
        }
    }

    /// Adds the description of the entity `iri` as the graph of an activity.
    fn add_named_graph(&mut self, graph_name: String, iri: &str, description: &Description) {
        let mut document = Document::of([description]);
        let entity = Node::Iri(iri.to_owned());
        let types = description.objects(&entity, term::RDF_TYPE);
        if types.iter().any(|class| class.text() == Some(term::DCAT_DATASET_SERIES)) {
            // In DCAT 3 a series is a dataset, but validators of the feed need not infer that.
            let class = Object::Iri(term::DCAT_CLASS_DATASET.to_owned());
            document.say(iri, term::RDF_TYPE, class);
        }

        // The graph's blank nodes are renumbered, so that they differ from all others on the page.
        let (mut triples, blank_count) = document.in_profile(Profile::DcatAp).into_parts();
        for (subject, _, object) in &mut triples {
            if let Node::Blank(number) = subject {
                *number = number.wrapping_add(self.next_blank);
            }
            if let Object::Blank(number) = object {
                *number = number.wrapping_add(self.next_blank);
            }
        }
        self.next_blank = self.next_blank.wrapping_add(blank_count);
        self.named_graphs.push((graph_name, triples));
    }

    fn into_bytes(mut self, format: Format) -> Vec<u8> {
        self.default_graph.sort_unstable();
        let default_graph = self.default_graph.iter().map(|(s, p, o)| (s, p.as_str(), o, None));
        let named_graphs = self.named_graphs.iter().flat_map(|(graph, triples)| {
            triples.iter().map(|(s, p, o)| (s, p.as_str(), o, Some(graph.as_str())))
        });
        rdf::write_graphs(default_graph.chain(named_graphs), format)
    }

    fn node_url(&self, node: FeedNode) -> String {
        format!("{}{}", self.root, node.name(&self.reach))
    }

    fn new_blank_node(&mut self) -> u32 {
        let number = self.next_blank;
        self.next_blank = number.wrapping_add(1);
        number
    }

    fn add(&mut self, subject: &str, predicate: &str, object: Object) {
        self.default_graph.push((Node::Iri(subject.to_owned()), predicate.to_owned(), object));
    }

    fn add_about_blank(&mut self, blank: u32, predicate: &str, object: Object) {
        self.default_graph.push((Node::Blank(blank), predicate.to_owned(), object));
    }
}

fn date_time_literal(at: Timestamp) -> Object {
    Object::typed(at.to_string(), format!("{}dateTime", term::XSD))
}

/// Parses an arbitrary node name, and checks that a valid one round-trips. See the `fuzz` module.
#[cfg(feature = "fuzz")]
pub(crate) fn fuzz(name: &str) {
    let reach = Reach { origin: 0xab, first: 20_050, last: 1_000_000 };
    for name in [name.to_owned(), format!("{}.{name}", log_name(&reach))] {
        if let Ok(node) = FeedNode::parse(&name, &reach) {
            let again = node.name(&reach);
            assert_eq!(FeedNode::parse(again.trim_start_matches('/'), &reach).ok(), Some(node));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn log_with_changes(first: u64, last: u64) -> Reach {
        Reach { origin: 0xab, first, last }
    }

    fn find_node(node: &str, reach: &Reach) -> Result<FeedNode, u16> {
        let name = format!("{}.{node}", log_name(reach));
        FeedNode::parse(&name, reach).map_err(|refusal| refusal.problem.status)
    }

    #[test]
    fn node_names_round_trip() {
        let log = log_with_changes(1, 25_000);
        let id = EntityId::from_bytes([7; 16]);

        for node in [
            FeedNode::Range(2),
            FeedNode::Page(249),
            FeedNode::Page(0),
            FeedNode::Before(None),
            FeedNode::Before(Some(id)),
        ] {
            let name = node.name(&log);
            assert_eq!(FeedNode::parse(name.trim_start_matches('/'), &log).unwrap(), node);
        }
    }

    #[test]
    fn a_malformed_or_future_node_is_not_found() {
        // These changes fill the pages p0 to p249, in the ranges s0 to s2.
        let log = log_with_changes(1, 25_000);
        for name in ["", "x1", "p", "p-1", "p250", "s3", "bb", "é"] {
            assert_eq!(find_node(name, &log), Err(404), "{name}");
        }
    }

    #[test]
    fn nodes_of_pruned_changes_are_gone() {
        // Page p199 and range s1 both end with change 20,000.
        let log = log_with_changes(20_050, 25_000);

        assert_eq!(find_node("p199", &log), Err(410));
        assert_eq!(find_node("s1", &log), Err(410));
        assert_eq!(find_node("p200", &log), Ok(FeedNode::Page(200)));
    }

    #[test]
    fn nodes_of_another_log_are_gone() {
        let log = Reach { origin: 0xab, first: 20_050, last: 25_000 };
        let error = FeedNode::parse("00000000000000cd.p1", &log).unwrap_err();
        assert_eq!(error.problem.status, 410);
    }

    #[test]
    fn a_page_is_full_when_its_last_change_has_happened() {
        assert_eq!(FeedNode::Page(0).change_span(), (1, 100));
        assert_eq!(FeedNode::Range(1).change_span(), (10_001, 20_000));
        assert!(!FeedNode::Page(0).is_full(&log_with_changes(1, 99)));
        assert!(FeedNode::Page(0).is_full(&log_with_changes(1, 100)));
        assert!(!FeedNode::Root.is_full(&log_with_changes(1, u64::MAX - 1)));
    }
}
