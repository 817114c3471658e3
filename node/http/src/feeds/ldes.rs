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
use dela_protocol::description::{Node, Object, Triple};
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
    here: PublicAddress,
    request: ConditionalRequest,
    _: NoParameters,
) -> ApiResult<Response> {
    answer(app, here, request, None).await
}

/// Serves a node of the feed's tree, other than the root.
pub(crate) async fn part(
    app: App,
    Segment(name): Segment,
    here: PublicAddress,
    request: ConditionalRequest,
    _: NoParameters,
) -> ApiResult<Response> {
    answer(app, here, request, Some(name)).await
}

async fn answer(
    app: App,
    here: PublicAddress,
    request: ConditionalRequest,
    name: Option<String>,
) -> ApiResult<Response> {
    let format = negotiate_among(&request.headers, Some(Format::TriG), &FORMATS)?;
    let format = format.unwrap_or(Format::TriG);
    blocking_large(move || {
        let reach = app.index.reach()?;
        let part = match &name {
            None => FeedNode::Root,
            Some(name) => FeedNode::named(name, &reach)?,
        };
        let state = app.index.now()?;
        let version = Version::of("feed")
            .with(here.of(&request.path))
            .with(format.name())
            .with(reach.origin.to_be_bytes())
            .with(reach.last.to_be_bytes())
            .modified_at(state.changed_at);
        version.answer(&request, media_type(format), || {
            let mut feed = Feed::new(&here, reach, &part);
            feed.write(&app.index, &part)?;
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
    fn named(name: &str, reach: &Reach) -> ApiResult<Self> {
        let not_found = || {
            ApiError::new(
                Kind::NotFound,
                format!("{} is not a page of the feed", shown(name)),
                "start at /feed and follow its relations",
            )
        };

        let (origin, part) = name.split_once('.').ok_or_else(not_found)?;
        let number = |text: &str| text.parse::<u64>().map_err(|_| not_found());
        let part = match part.split_at_checked(1).ok_or_else(not_found)? {
            ("s", text) => Self::Range(number(text)?),
            ("p", text) => Self::Page(number(text)?),
            ("b", "") => Self::Before(None),
            ("b", text) => Self::Before(Some(text.parse().map_err(|_| not_found())?)),
            _ => return Err(not_found()),
        };

        let is_gone = match part {
            Self::Root | Self::Before(_) => false,
            Self::Range(_) | Self::Page(_) => {
                let (first, last) = part.changes();
                if first > reach.last.max(1) {
                    return Err(not_found());
                }
                last < reach.first
            }
        };
        if origin != origin_of(reach) || is_gone {
            return Err(ApiError::new(
                Kind::Gone,
                format!("the changes in {} are no longer retained", shown(name)),
                "start again at /feed, which has the latest version of every dataset",
            ));
        }
        Ok(part)
    }

    /// Returns the numbers of the first and the last change that it covers.
    const fn changes(self) -> (u64, u64) {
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
        self.changes().1 <= reach.last
    }

    fn name(self, reach: &Reach) -> String {
        let origin = origin_of(reach);
        match self {
            Self::Root => String::new(),
            Self::Range(number) => format!("/{origin}.s{number}"),
            Self::Page(number) => format!("/{origin}.p{number}"),
            Self::Before(None) => format!("/{origin}.b"),
            Self::Before(Some(after)) => format!("/{origin}.b{after}"),
        }
    }
}

fn origin_of(reach: &Reach) -> String {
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
    blanks: u32,
}

impl Feed {
    fn new(here: &PublicAddress, reach: Reach, part: &FeedNode) -> Self {
        let root = here.of("/feed");
        let stream = format!("{root}#stream");
        // Blank nodes are numbered from a different offset on each page; see
        // `Document::with_blanks_of`.
        let hash = blake3::hash(part.name(&reach).as_bytes());
        let blanks = hash.as_bytes().first_chunk().map_or(0, |bytes| u32::from_be_bytes(*bytes));
        Self { root, stream, reach, default_graph: Vec::new(), named_graphs: Vec::new(), blanks }
    }

    /// Adds the feed's description, and the node's relations or activities.
    fn write(&mut self, index: &Index, part: &FeedNode) -> ApiResult<()> {
        self.describe_stream();
        let page = self.address(*part);
        match *part {
            FeedNode::Root => {
                // Changes are numbered from 1, and ranges from 0.
                let range = |change: u64| change.saturating_sub(1) / RANGE_CHANGES;
                // The log no longer begins at change 1, so older entries get pages of their own.
                if self.reach.first > 1 {
                    let end = index.change_at(self.reach.first)?;
                    self.relation(&page, FeedNode::Before(None), None, end);
                }
                self.branches(index, &page, range, FeedNode::Range, (1, u64::MAX))?;
            }
            FeedNode::Range(_) => {
                let number = |change: u64| change.saturating_sub(1) / PAGE_CHANGES;
                self.branches(index, &page, number, FeedNode::Page, part.changes())?;
            }
            FeedNode::Page(_) => {
                let (first, last) = part.changes();
                for activity in index.activities(first, last)? {
                    self.activity(activity);
                }
            }
            FeedNode::Before(after) => {
                let limit = usize::try_from(PAGE_CHANGES).unwrap_or(usize::MAX);
                let (activities, next) = index.before_the_log(after, limit)?;
                for activity in activities {
                    self.activity(activity);
                }
                if next.is_some() {
                    let end = index.change_at(self.reach.first)?;
                    self.relation(&page, FeedNode::Before(next), None, end);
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

        let policy = self.blank();
        self.add(&root, term::RDF_TYPE, iri(TREE, "Node"));
        self.add(&root, &format!("{LDES}retentionPolicy"), Object::Blank(policy));
        self.add_about_blank(policy, term::RDF_TYPE, iri(LDES, "LatestVersionSubset"));
        let one = Object::typed("1", format!("{}integer", term::XSD));
        self.add_about_blank(policy, &format!("{LDES}amount"), one);
    }

    /// Adds a relation to each child node that covers retained changes.
    fn branches(
        &mut self,
        index: &Index,
        page: &str,
        number: impl Fn(u64) -> u64,
        branch: impl Fn(u64) -> FeedNode,
        (first, last): (u64, u64),
    ) -> ApiResult<()> {
        let first = first.max(self.reach.first);
        let last = last.min(self.reach.last);
        if first > last {
            return Ok(());
        }
        for branch in (number(first)..=number(last)).map(branch) {
            let (begin, end) = branch.changes();
            let from = index.change_at(begin)?;
            let until = if branch.is_full(&self.reach) { index.change_at(end)? } else { None };
            self.relation(page, branch, from, until);
        }
        Ok(())
    }

    /// Adds the relations from a page to a node whose activities lie between two times, inclusive.
    fn relation(
        &mut self,
        page: &str,
        part: FeedNode,
        from: Option<Timestamp>,
        until: Option<Timestamp>,
    ) {
        let node = self.address(part);
        // Times are in milliseconds, so adding one gives the exclusive bound.
        let until = until.map(|until| Timestamp::from_millis(until.as_millis().saturating_add(1)));
        let bounds = [("GreaterThanOrEqualToRelation", from), ("LessThanRelation", until)];
        for (class, value) in bounds {
            let Some(value) = value else { continue };
            let relation = self.blank();
            self.add(page, &format!("{TREE}relation"), Object::Blank(relation));
            self.add_about_blank(relation, term::RDF_TYPE, Object::Iri(format!("{TREE}{class}")));
            self.add_about_blank(relation, &format!("{TREE}node"), Object::Iri(node.clone()));
            self.add_about_blank(
                relation,
                &format!("{TREE}path"),
                Object::Iri(format!("{AS}published")),
            );
            self.add_about_blank(relation, &format!("{TREE}value"), moment(value));
        }
    }

    /// Adds an activity.
    fn activity(&mut self, activity: Activity) {
        let Activity { number, at, entity, iri, done } = activity;
        let origin = origin_of(&self.reach);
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
        self.add(&name, &format!("{AS}published"), moment(at));

        let Some(description) = description else { return };
        let mut document = Document::of([&description]);
        let entity = Node::Iri(iri.clone());
        let types = description.objects(&entity, term::RDF_TYPE);
        if types.iter().any(|class| class.text() == Some(term::DCAT_DATASET_SERIES)) {
            // In DCAT 3 a series is a dataset, but validators of the feed need not infer that.
            let class = Object::Iri(term::DCAT_CLASS_DATASET.to_owned());
            document.say(&iri, term::RDF_TYPE, class);
        }

        let (mut triples, blanks) = document.in_profile(Profile::DcatAp).into_parts();
        for (subject, _, object) in &mut triples {
            if let Node::Blank(number) = subject {
                *number = number.wrapping_add(self.blanks);
            }
            if let Object::Blank(number) = object {
                *number = number.wrapping_add(self.blanks);
            }
        }
        self.blanks = self.blanks.wrapping_add(blanks);
        self.named_graphs.push((name, triples));
    }

    fn into_bytes(mut self, format: Format) -> Vec<u8> {
        self.default_graph.sort_unstable();
        let default_graph = self.default_graph.iter().map(|(s, p, o)| (s, p.as_str(), o, None));
        let named_graphs = self.named_graphs.iter().flat_map(|(graph, triples)| {
            triples.iter().map(|(s, p, o)| (s, p.as_str(), o, Some(graph.as_str())))
        });
        rdf::write_graphs(default_graph.chain(named_graphs), format)
    }

    fn address(&self, part: FeedNode) -> String {
        format!("{}{}", self.root, part.name(&self.reach))
    }

    fn blank(&mut self) -> u32 {
        let number = self.blanks;
        self.blanks = number.wrapping_add(1);
        number
    }

    fn add(&mut self, subject: &str, predicate: &str, object: Object) {
        self.default_graph.push((Node::Iri(subject.to_owned()), predicate.to_owned(), object));
    }

    fn add_about_blank(&mut self, blank: u32, predicate: &str, object: Object) {
        self.default_graph.push((Node::Blank(blank), predicate.to_owned(), object));
    }
}

fn moment(at: Timestamp) -> Object {
    Object::typed(at.to_string(), format!("{}dateTime", term::XSD))
}

/// Parses an arbitrary node name, and checks that a valid one round-trips. See the `fuzz` module.
#[cfg(feature = "fuzz")]
pub(crate) fn fuzz(name: &str) {
    let reach = Reach { origin: 0xab, first: 20_050, last: 1_000_000 };
    for name in [name.to_owned(), format!("{}.{name}", origin_of(&reach))] {
        if let Ok(part) = FeedNode::named(&name, &reach) {
            let again = part.name(&reach);
            assert_eq!(FeedNode::named(again.trim_start_matches('/'), &reach).ok(), Some(part));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn log_with_changes(first: u64, last: u64) -> Reach {
        Reach { origin: 0xab, first, last }
    }

    fn find_node(part: &str, reach: &Reach) -> Result<FeedNode, u16> {
        let name = format!("{}.{part}", origin_of(reach));
        FeedNode::named(&name, reach).map_err(|refusal| refusal.problem.status)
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
            assert_eq!(FeedNode::named(name.trim_start_matches('/'), &log).unwrap(), node);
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
        let error = FeedNode::named("00000000000000cd.p1", &log).unwrap_err();
        assert_eq!(error.problem.status, 410);
    }

    #[test]
    fn a_page_is_full_when_its_last_change_has_happened() {
        assert_eq!(FeedNode::Page(0).changes(), (1, 100));
        assert_eq!(FeedNode::Range(1).changes(), (10_001, 20_000));
        assert!(!FeedNode::Page(0).is_full(&log_with_changes(1, 99)));
        assert!(FeedNode::Page(0).is_full(&log_with_changes(1, 100)));
        assert!(!FeedNode::Root.is_full(&log_with_changes(1, u64::MAX - 1)));
    }
}
