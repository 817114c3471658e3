//! Decides whether the node may fetch a link, by the marks at every level above it.
//!
//! A mark is an access right, a status or a statement of rights. The importers keep the fields
//! that DCAT has no term for, so marks are found by the names of properties, in any vocabulary.
//!
//! Invariants:
//! - The strictest mark wins. An open mark never lifts a stricter one at another level.
//! - An access right or a status that is not understood holds the link.

use core::fmt;
use std::collections::{BTreeMap, BTreeSet, HashMap};

use dela_protocol::dcat::term;
use dela_protocol::description::{Description, Object, Subject};

use crate::cause::phrase::MAYBE_NOT_PUBLIC;
use crate::import::MEMBERSHIP;
use crate::language::words;
use crate::rdf::{Notice, NoticeKind};
use crate::triples::DescriptionExt as _;
use crate::vocabulary::marks::Mark;
use crate::vocabulary::web_address;

/// The rule of the warning about a mark that is not understood.
pub const RULE_UNCLEAR: &str = "access-unclear";

/// The maximum length of a mark that is quoted in a message.
const QUOTED_CHARS_MAX: usize = 120;

const UNCLEAR: NoticeKind = NoticeKind {
    rule: RULE_UNCLEAR,
    message: words(
        "länkade filer hämtas inte, eftersom en märkning kan betyda att de inte är offentliga",
        "linked files are not fetched, because a mark may mean that they are not public",
    ),
    why: words(
        "En hämtad fil blir offentlig. Beskrivningen publiceras ändå.",
        "A fetched file is shared with everybody. The description is still published.",
    ),
    remedy: words(
        "Om uppgifterna är öppna: ändra eller ta bort märkningen, eller ladda upp filen själv.",
        "If the data are open, change or remove the mark, or upload the file yourself.",
    ),
};

const SERIES_MEMBER: &str = "http://www.w3.org/ns/dcat#seriesMember";
const SCHEMA_NAME: &str = "http://schema.org/name";

/// The local names of the properties that give the text of a statement.
const LABELS: [&str; 6] =
    ["label", "preflabel", "title", "description", "value", "restrictionstatus"];

/// Why a link is not fetched.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Hold {
    level: &'static str,
    mark: Mark,
    text: String,
}

impl Hold {
    /// Returns whether the mark is a plain restriction, which needs no review.
    pub fn is_explicit(&self) -> bool {
        self.mark == Mark::Closed
    }

    fn at_level(self, level: &'static str) -> Self {
        Self { level, ..self }
    }
}

impl fmt::Display for Hold {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{} is marked \"{}\", {MAYBE_NOT_PUBLIC}; if they are, change or remove the \
             mark in the description or at its source, or upload the file yourself",
            self.level, self.text
        )
    }
}

fn strictest(holds: impl IntoIterator<Item = Option<Hold>>) -> Option<Hold> {
    holds.into_iter().flatten().max_by_key(|hold| hold.mark)
}

/// How the values of a property are read.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
enum ValueKind {
    Access,
    Lifecycle,
    Prose,
    /// A true value restricts access.
    ClosedFlag,
    /// A false value restricts access.
    OpenFlag,
    /// A name and a value, as in CKAN's extras.
    Pair,
}

/// Returns the letters of a property's local name, in lower case.
fn local_name(property: &str) -> String {
    let name = property.rsplit(['/', '#', ':']).next().unwrap_or_default();
    name.chars().filter(|c| c.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}

impl ValueKind {
    fn of(property: &str) -> Option<Self> {
        if property == term::ADMS_STATUS {
            return Some(Self::Lifecycle);
        }
        Some(match &*local_name(property) {
            "accessrights"
            | "accessright"
            | "accesslevel"
            | "publicaccesslevel"
            | "accessrestriction"
            | "accessrestrictions"
            | "conditionsofaccess"
            | "visibility"
            | "confidentiality"
            | "securityclassification"
            | "åtkomst"
            | "åtkomsträttigheter"
            | "informationsklass"
            | "säkerhetsklass" => Self::Access,
            "rights" | "access" | "accessconstraints" | "restrictions" | "classification"
            | "status" | "publicationstatus" | "publishingstatus" => Self::Prose,
            "private" | "isprivate" | "restricted" | "isrestricted" | "confidential"
            | "sensitive" | "internal" | "sekretess" => Self::ClosedFlag,
            "public" | "ispublic" | "offentlig" => Self::OpenFlag,
            "additionalproperty" => Self::Pair,
            _ => return None,
        })
    }

    fn mark(self, text: &str) -> Mark {
        match self {
            Self::Access => Mark::of_access(text),
            // These properties are not meant for access control, so a hold needs a review.
            Self::Lifecycle => Mark::of_lifecycle(text).min(Mark::Suspect),
            Self::Prose | Self::Pair => Mark::of_prose(text).min(Mark::Suspect),
            Self::ClosedFlag => mark_of_flag(text, Mark::Closed, Mark::Open),
            Self::OpenFlag => mark_of_flag(text, Mark::Open, Mark::Closed),
        }
    }
}

/// Reads a flag, whose value is normally yes or no.
fn mark_of_flag(text: &str, if_yes: Mark, if_no: Mark) -> Mark {
    if let Some(is_yes) = crate::inventory::yes_or_no(text) {
        return if is_yes { if_yes } else { if_no };
    }

    // ckanext-restricted writes `{"level": "public", "allowed_users": ""}`.
    let json = serde_json::from_str::<serde_json::Value>(text).ok();
    let level = json.as_ref().and_then(|json| json.get("level")?.as_str());
    Mark::of_access(level.unwrap_or(text))
}

/// Finds the marks in one description. Many distributions may share a long statement, so each value
/// is read once.
struct MarkFinder<'a> {
    description: &'a Description,
    holds_by_value: HashMap<(ValueKind, &'a Object), Option<Hold>>,
}

impl<'a> MarkFinder<'a> {
    fn new(description: &'a Description) -> Self {
        Self { description, holds_by_value: HashMap::new() }
    }

    fn subject(&self, object: &Object) -> Option<&'a Subject> {
        self.description.subject(&object.as_node()?)
    }

    fn entity(&self) -> Option<&'a Subject> {
        self.description.subject(&self.description.entity())
    }

    fn objects(&self, property: &str) -> &'a [Object] {
        self.entity().map_or(&[], |entity| entity.objects(property))
    }

    fn distributions(&self) -> Vec<&'a Subject> {
        self.objects(term::DCAT_DISTRIBUTION)
            .iter()
            .filter_map(|object| self.subject(object))
            .collect()
    }

    /// Returns the catalogues and the series that the entry is part of.
    fn parents(&self) -> impl Iterator<Item = &'a str> + use<'a> {
        let subjects = self.description.subjects().iter();
        let listing = subjects
            .filter(|subject| MEMBERSHIP.iter().any(|list| !subject.objects(list).is_empty()));
        let series =
            [term::DCAT_IN_SERIES, term::DCTERMS_IS_PART_OF].map(|property| self.objects(property));
        let series = series.into_iter().flatten().filter_map(Object::text);
        listing.filter_map(|subject| subject.name.iri()).chain(series)
    }

    /// Returns the strictest mark of one resource, if it prevents fetching.
    fn hold_of(&mut self, subject: Option<&'a Subject>, level: &'static str) -> Option<Hold> {
        let holds = subject?.properties.iter().map(|property| {
            let kind = ValueKind::of(&property.predicate)?;
            strictest(property.objects.iter().map(|value| self.hold_of_value(kind, value)))
        });
        strictest(holds).map(|hold| hold.at_level(level))
    }

    /// Returns the strictest mark of the entry and its distributions.
    fn any_hold(&mut self) -> Option<Hold> {
        let subjects = self.distributions().into_iter().chain(self.entity());
        strictest(subjects.map(|subject| self.hold_of(Some(subject), "")))
    }

    fn hold_of_value(&mut self, kind: ValueKind, value: &'a Object) -> Option<Hold> {
        if let Some(known) = self.holds_by_value.get(&(kind, value)) {
            return known.clone();
        }
        let hold = match kind {
            ValueKind::Pair => self.hold_of_pair(value),
            _ => self.hold_of_statement(kind, value),
        };
        self.holds_by_value.insert((kind, value), hold.clone());
        hold
    }

    fn hold_of_pair(&mut self, pair: &Object) -> Option<Hold> {
        let pair = self.subject(pair)?;
        let name = pair.objects(SCHEMA_NAME).first()?.text()?;
        let kind = ValueKind::of(name).filter(|kind| *kind != ValueKind::Pair)?;
        let values = pair.objects(term::SCHEMA_VALUE).iter();
        let hold = strictest(values.map(|value| self.hold_of_value(kind, value)))?;
        Some(Hold { text: quoted(&format!("{name}: {}", hold.text)), ..hold })
    }

    /// Reads a value by its own text or IRI, and by its labels.
    fn hold_of_statement(&self, kind: ValueKind, value: &Object) -> Option<Hold> {
        let by_label = self.mark_of_labels(kind, value);
        let by_value = value.text().map(|text| (kind.mark(text), text));

        let (mark, text) =
            match (by_value, by_label) {
                (Some(by_value), Some(by_label)) => {
                    if label_overrides(by_label.0, by_value.0, kind) { by_label } else { by_value }
                }
                (Some(only), None) | (None, Some(only)) => only,
                (None, None) if kind == ValueKind::Prose => return None,
                (None, None) if kind == ValueKind::Lifecycle => (Mark::Unknown, "status: ?"),
                (None, None) => (Mark::Unknown, "accessRights: ?"),
            };
        mark.holds().then(|| Hold { level: "", mark, text: quoted(text) })
    }

    /// Returns the mark that a value's labels give together, and the first label that has it.
    fn mark_of_labels(&self, kind: ValueKind, value: &Object) -> Option<(Mark, &'a str)> {
        let properties = self.subject(value)?.properties.iter();
        let label_texts = properties
            .filter(|property| LABELS.contains(&&*local_name(&property.predicate)))
            .flat_map(|property| &property.objects)
            .filter_map(Object::text);
        let labels: Vec<(Mark, &str)> = label_texts.map(|text| (kind.mark(text), text)).collect();

        let combined = Mark::of_translations(labels.iter().map(|(mark, _)| *mark))?;
        labels.into_iter().find(|(mark, _)| *mark == combined)
    }
}

/// Returns whether the mark of a value's label counts instead of the value's own. A label that
/// closes the link always does. Any other does only if the value's own mark is unclear.
fn label_overrides(label_mark: Mark, value_mark: Mark, kind: ValueKind) -> bool {
    let is_value_clear = matches!(value_mark, Mark::Closed | Mark::Suspect | Mark::Open)
        || (value_mark == Mark::Silent && kind == ValueKind::Lifecycle);
    label_mark == Mark::Closed || !is_value_clear
}

fn quoted(text: &str) -> String {
    let line = text.split_whitespace().flat_map(|word| word.chars().chain([' ']));
    line.take(QUOTED_CHARS_MAX).collect::<String>().trim_end().to_owned()
}

/// Returns whether an entry or one of its distributions has a mark that holds links.
pub fn is_marked(description: &Description) -> bool {
    MarkFinder::new(description).any_hold().is_some()
}

/// Returns the warning about an entry with a mark that needs a review.
pub(crate) fn notice(description: &Description) -> Option<Notice> {
    let mut finder = MarkFinder::new(description);
    let entry_hold = finder.hold_of(finder.entity(), "");
    // An entry that is plainly restricted needs no review.
    if entry_hold.as_ref().is_some_and(Hold::is_explicit) {
        return None;
    }

    let distributions = finder.distributions().into_iter();
    let distribution_holds =
        distributions.filter_map(|distribution| finder.hold_of(Some(distribution), ""));
    let unclear =
        entry_hold.into_iter().chain(distribution_holds).find(|hold| !hold.is_explicit())?;
    let title = finder.objects(term::DCTERMS_TITLE).first().and_then(Object::text);
    Some(Notice::new(&UNCLEAR, title.unwrap_or(description.iri())).with(unclear.text))
}

/// The marks of an agency's catalogues, series and data services, which its datasets inherit.
#[derive(Debug, Default)]
pub struct Marks {
    /// The hold on each marked entry and on everything in it, by IRI.
    holds: HashMap<String, Hold>,
    /// The endpoints of each service, without their queries.
    endpoints: HashMap<String, Vec<String>>,
    /// The services that serve each dataset.
    services: HashMap<String, Vec<String>>,
}

/// Returns the hold on each marked entry and on all its members, however deeply they are nested.
fn pass_down_holds(
    mut marked: Vec<(String, Hold)>,
    mut members_by_parent: HashMap<String, BTreeSet<String>>,
) -> HashMap<String, Hold> {
    let mut holds = HashMap::new();
    // The strictest marks are taken first, and reach all members before any other.
    marked.sort_by_key(|(_, hold)| hold.mark);
    while let Some((iri, hold)) = marked.pop() {
        let members = members_by_parent.remove(&iri).unwrap_or_default();
        marked.extend(members.into_iter().map(|member| (member, hold.clone())));
        holds.entry(iri).or_insert(hold);
    }
    holds
}

/// The level of a hold that comes from a data service.
const SERVICE_LEVEL: &str = "its data service";

impl Marks {
    /// Reads the descriptions of catalogues, series and data services.
    pub fn new(descriptions: impl IntoIterator<Item = Description>) -> Self {
        let mut marks = Self::default();
        let mut marked = Vec::new();
        let mut members_by_parent: HashMap<String, BTreeSet<String>> = HashMap::new();
        for description in descriptions {
            let mut finder = MarkFinder::new(&description);
            let iri = description.iri().to_owned();
            let hold = finder.hold_of(finder.entity(), "its catalogue or series");
            if let Some(hold) = hold {
                marked.push((iri.clone(), hold));
            }

            for parent in finder.parents() {
                members_by_parent.entry(parent.to_owned()).or_default().insert(iri.clone());
            }
            let texts = |property| finder.objects(property).iter().filter_map(Object::text);
            let parts = texts(SERIES_MEMBER).chain(texts(term::DCTERMS_HAS_PART));
            members_by_parent.entry(iri.clone()).or_default().extend(parts.map(str::to_owned));

            for dataset in texts(term::DCAT_SERVES_DATASET) {
                marks.services.entry(dataset.to_owned()).or_default().push(iri.clone());
            }
            let endpoints = texts(term::DCAT_ENDPOINT_URL).filter_map(|url| url.split('?').next());
            marks.endpoints.insert(iri, endpoints.map(str::to_owned).collect());
        }

        marks.holds = pass_down_holds(marked, members_by_parent);
        marks
    }

    /// Returns the URLs of a dataset that may not be fetched, each with the reason. They are in the
    /// form of [`Link::address`](crate::links::Link::address).
    pub fn held_links(&self, dataset: &Description) -> BTreeMap<String, Hold> {
        let mut finder = MarkFinder::new(dataset);
        let inherited =
            finder.parents().chain([dataset.iri()]).map(|iri| self.holds.get(iri).cloned());
        let dataset_hold =
            strictest(inherited.chain([finder.hold_of(finder.entity(), "the dataset")]));
        let marked_services = self.marked_services_of(dataset.iri());

        let mut held = BTreeMap::new();
        for distribution in finder.distributions() {
            let own_hold = finder.hold_of(Some(distribution), "the distribution");
            let service_hold = self.access_service_hold(distribution, &mut finder);
            let distribution_hold = strictest([dataset_hold.clone(), service_hold, own_hold]);

            let url_properties = [term::DCAT_DOWNLOAD_URL, term::DCAT_ACCESS_URL];
            let urls =
                url_properties.into_iter().flat_map(|property| distribution.objects(property));
            for url in urls.filter_map(|url| web_address(url.text()?)) {
                let endpoint_holds = marked_services.iter().map(|(hold, endpoints)| {
                    let is_served = endpoints.iter().any(|endpoint| url.starts_with(endpoint));
                    is_served.then(|| (*hold).clone().at_level(SERVICE_LEVEL))
                });
                // Several distributions may have one URL, which then gets the strictest of their
                // holds.
                let earlier_hold = held.remove(&*url);
                let holds = endpoint_holds.chain([earlier_hold, distribution_hold.clone()]);
                if let Some(hold) = strictest(holds) {
                    held.insert(url.into_owned(), hold);
                }
            }
        }
        held
    }

    /// Returns the hold and the endpoints of each marked service that serves a dataset.
    fn marked_services_of(&self, dataset: &str) -> Vec<(&Hold, &Vec<String>)> {
        let services = self.services.get(dataset).into_iter().flatten();
        services.filter_map(|iri| Some((self.holds.get(iri)?, self.endpoints.get(iri)?))).collect()
    }

    /// Returns the strictest hold of the services that a distribution names, whether they are
    /// entries of their own or described within the dataset.
    fn access_service_hold<'a>(
        &self,
        distribution: &'a Subject,
        finder: &mut MarkFinder<'a>,
    ) -> Option<Hold> {
        let holds = distribution.objects(term::DCAT_ACCESS_SERVICE).iter().map(|service| {
            let as_entry = service.text().and_then(|iri| self.holds.get(iri).cloned());
            let within_dataset = finder.hold_of(finder.subject(service), "");
            strictest([as_entry, within_dataset])
        });
        strictest(holds).map(|hold| hold.at_level(SERVICE_LEVEL))
    }
}

#[cfg(test)]
mod tests;
