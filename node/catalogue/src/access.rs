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

    fn at(self, level: &'static str) -> Self {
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
            Self::ClosedFlag | Self::OpenFlag => match crate::inventory::yes_or_no(text) {
                Some(is_set) if is_set == (self == Self::ClosedFlag) => Mark::Closed,
                Some(_) => Mark::Open,
                // ckanext-restricted writes `{"level": "public", "allowed_users": ""}`.
                None => {
                    let json = serde_json::from_str::<serde_json::Value>(text).ok();
                    let level = json.as_ref().and_then(|json| json.get("level")?.as_str());
                    Mark::of_access(level.unwrap_or(text))
                }
            },
        }
    }
}

/// Finds the marks in one description. Many distributions may share a long statement, so each value
/// is read once.
struct MarkFinder<'a> {
    description: &'a Description,
    read: HashMap<(ValueKind, &'a Object), Option<Hold>>,
}

impl<'a> MarkFinder<'a> {
    fn new(description: &'a Description) -> Self {
        Self { description, read: HashMap::new() }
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
    fn hold(&mut self, subject: Option<&'a Subject>, level: &'static str) -> Option<Hold> {
        let holds = subject?.properties.iter().map(|property| {
            let reading = ValueKind::of(&property.predicate)?;
            strictest(property.objects.iter().map(|value| self.value(reading, value)))
        });
        strictest(holds).map(|hold| hold.at(level))
    }

    /// Returns the strictest mark of the entry and its distributions.
    fn any_hold(&mut self) -> Option<Hold> {
        let subjects = self.distributions().into_iter().chain(self.entity());
        strictest(subjects.map(|subject| self.hold(Some(subject), "")))
    }

    fn value(&mut self, reading: ValueKind, value: &'a Object) -> Option<Hold> {
        if let Some(known) = self.read.get(&(reading, value)) {
            return known.clone();
        }
        let hold = match reading {
            ValueKind::Pair => self.pair(value),
            _ => self.statement(reading, value),
        };
        self.read.insert((reading, value), hold.clone());
        hold
    }

    fn pair(&mut self, pair: &Object) -> Option<Hold> {
        let pair = self.subject(pair)?;
        let name = pair.objects(SCHEMA_NAME).first()?.text()?;
        let reading = ValueKind::of(name).filter(|reading| *reading != ValueKind::Pair)?;
        let values = pair.objects(term::SCHEMA_VALUE).iter();
        let hold = strictest(values.map(|value| self.value(reading, value)))?;
        Some(Hold { text: quoted(&format!("{name}: {}", hold.text)), ..hold })
    }

    /// Reads a value by its own text or IRI, and by its labels.
    fn statement(&self, reading: ValueKind, value: &Object) -> Option<Hold> {
        let properties = self.subject(value).into_iter().flat_map(|subject| &subject.properties);
        let label_texts = properties
            .filter(|property| LABELS.contains(&&*local_name(&property.predicate)))
            .flat_map(|property| &property.objects)
            .filter_map(Object::text);
        let labels: Vec<(Mark, &str)> =
            label_texts.map(|text| (reading.mark(text), text)).collect();
        let label_mark = Mark::of_translations(labels.iter().map(|(mark, _)| *mark));
        let label = labels.into_iter().find(|(mark, _)| Some(*mark) == label_mark);

        let own = value.text().map(|text| (reading.mark(text), text));
        // A label that closes the link always wins. Otherwise the value's own mark wins if it is
        // clear.
        let (mark, text) = match (own, label) {
            (_, Some(label @ (Mark::Closed, _))) => label,
            (Some(own @ (Mark::Closed | Mark::Suspect | Mark::Open, _)), _) | (Some(own), None) => {
                own
            }
            (Some(own @ (Mark::Silent, _)), Some(_)) if reading == ValueKind::Lifecycle => own,
            (_, Some(label)) => label,
            (None, None) if reading == ValueKind::Prose => return None,
            (None, None) if reading == ValueKind::Lifecycle => (Mark::Unknown, "status: ?"),
            (None, None) => (Mark::Unknown, "accessRights: ?"),
        };
        mark.holds().then(|| Hold { level: "", mark, text: quoted(text) })
    }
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
    let entry_hold = finder.hold(finder.entity(), "");
    if entry_hold.as_ref().is_some_and(Hold::is_explicit) {
        return None;
    }

    let distributions = finder.distributions().into_iter();
    let distribution_holds =
        distributions.filter_map(|distribution| finder.hold(Some(distribution), ""));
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

impl Marks {
    /// Reads the descriptions of catalogues, series and data services.
    pub fn new(descriptions: impl IntoIterator<Item = Description>) -> Self {
        let mut marks = Self::default();
        let mut marked = Vec::new();
        let mut members: HashMap<String, BTreeSet<String>> = HashMap::new();
        for description in descriptions {
            let mut finder = MarkFinder::new(&description);
            let iri = description.iri().to_owned();
            let hold = finder.hold(finder.entity(), "its catalogue or series");
            if let Some(hold) = hold {
                marked.push((iri.clone(), hold));
            }

            for parent in finder.parents() {
                members.entry(parent.to_owned()).or_default().insert(iri.clone());
            }
            let texts = |property| finder.objects(property).iter().filter_map(Object::text);
            let parts = texts(SERIES_MEMBER).chain(texts(term::DCTERMS_HAS_PART));
            members.entry(iri.clone()).or_default().extend(parts.map(str::to_owned));

            for dataset in texts(term::DCAT_SERVES_DATASET) {
                marks.services.entry(dataset.to_owned()).or_default().push(iri.clone());
            }
            let endpoints = texts(term::DCAT_ENDPOINT_URL).filter_map(|url| url.split('?').next());
            marks.endpoints.insert(iri, endpoints.map(str::to_owned).collect());
        }

        // The strictest marks are taken first, and reach all members before any other.
        marked.sort_by_key(|(_, hold)| hold.mark);
        while let Some((iri, hold)) = marked.pop() {
            let below = members.remove(&iri).unwrap_or_default();
            marked.extend(below.into_iter().map(|member| (member, hold.clone())));
            marks.holds.entry(iri).or_insert(hold);
        }
        marks
    }

    /// Returns the URLs of a dataset that may not be fetched, each with the reason. They are in the
    /// form of [`Link::address`](crate::links::Link::address).
    pub fn held_links(&self, dataset: &Description) -> BTreeMap<String, Hold> {
        const SERVICE: &str = "its data service";
        let mut finder = MarkFinder::new(dataset);
        let inherited =
            finder.parents().chain([dataset.iri()]).map(|iri| self.holds.get(iri).cloned());
        let dataset_hold =
            strictest(inherited.chain([finder.hold(finder.entity(), "the dataset")]));
        let services = self.services.get(dataset.iri()).into_iter().flatten();
        let services: Vec<(&Hold, &Vec<String>)> =
            services.filter_map(|iri| self.holds.get(iri).zip(self.endpoints.get(iri))).collect();

        let mut held = BTreeMap::new();
        for distribution in finder.distributions() {
            let own_hold = finder.hold(Some(distribution), "the distribution");
            let service_holds =
                distribution.objects(term::DCAT_ACCESS_SERVICE).iter().map(|service| {
                    let published = service.text().and_then(|iri| self.holds.get(iri).cloned());
                    strictest([published, finder.hold(finder.subject(service), "")])
                });
            let service_hold = strictest(service_holds).map(|hold| hold.at(SERVICE));
            let hold = strictest([dataset_hold.clone(), service_hold, own_hold]);

            let url_properties = [term::DCAT_DOWNLOAD_URL, term::DCAT_ACCESS_URL];
            let urls =
                url_properties.into_iter().flat_map(|property| distribution.objects(property));
            for url in urls.filter_map(|url| web_address(url.text()?)) {
                let serving = services.iter().map(|(hold, endpoints)| {
                    let is_served = endpoints.iter().any(|endpoint| url.starts_with(endpoint));
                    is_served.then(|| (*hold).clone().at(SERVICE))
                });
                // Several distributions may have one URL, which then gets the strictest of their
                // holds.
                let url_hold = strictest(serving.chain([held.remove(&*url), hold.clone()]));
                if let Some(url_hold) = url_hold {
                    held.insert(url.into_owned(), url_hold);
                }
            }
        }
        held
    }
}

#[cfg(test)]
mod tests;
