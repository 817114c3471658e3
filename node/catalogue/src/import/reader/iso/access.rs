//! Reads the access rights from a record's constraints.
//!
//! Invariants: the strictest constraint wins, whichever code list it is from. A record with a
//! restriction that is not understood is never public.

use super::record::Record;
use super::xml::Element;
use crate::vocabulary::marks::Mark;

/// The Swedish code lists of access restrictions, in lower case.
const SWEDISH_LISTS: [&str; 2] = ["atkomstrestriktioner", "accessconstraints.xml"];

const INSPIRE_LIST: &str = "limitationsonpublicaccess/";

/// The access rights of a record, from the most open to the strictest.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Access {
    Public,
    /// A restriction that is not understood, in the record's own words.
    Unclear(String),
    Restricted,
    NonPublic,
}

/// The facts about a record that affect how its constraints are interpreted.
struct Context<'a> {
    record: &'a Record<'a>,
    /// Whether it has INSPIRE's `noLimitations`.
    has_no_limitations: bool,
    has_licence: bool,
}

/// Returns the code that a statement links to, in lower case, if it is from one of these lists.
fn linked_code(statement: &Element, lists: &[&str]) -> Option<String> {
    let link = statement.anchor()?.to_lowercase();
    let code = link.trim_end_matches('/').rsplit(['/', '#']).next()?;
    lists.iter().any(|list| link.contains(list)).then(|| code.to_owned())
}

/// Returns the access rights of a record, if it states any.
pub(super) fn rights(record: &Record<'_>, has_licence: bool) -> Option<Access> {
    let constraints = record.root.all("identificationInfo/*/resourceConstraints/*");
    let has_no_limitations = constraints
        .iter()
        .flat_map(|constraint| constraint.all("useLimitation|otherConstraints"))
        .any(|element| {
            linked_code(element, &[INSPIRE_LIST]).is_some_and(|code| code == "nolimitations")
        });
    let context = Context { record, has_no_limitations, has_licence };
    let of_resource =
        constraints.iter().filter_map(|element| context.access_by_constraint(element)).max();

    // An open record may describe closed data, so its own constraints can only restrict.
    let record_constraints = record.root.all("metadataConstraints/*");
    let of_record = record_constraints
        .iter()
        .flat_map(|constraint| access_by_codes(constraint))
        .filter(|access| *access != Access::Public);
    of_resource.max(of_record.max())
}

/// Reads the codes of ISO's own lists in one constraint.
fn access_by_codes(constraint: &Element) -> impl Iterator<Item = Access> {
    let of_use = constraint.values_at("useConstraints").into_iter().filter_map(access_by_code);
    let of_access = constraint.values_at("accessConstraints|classification");
    of_access
        .into_iter()
        .filter_map(access_by_code)
        .chain(of_use.filter(|access| *access >= Access::Restricted))
}

fn access_by_code(code: &str) -> Option<Access> {
    match &*code.to_lowercase() {
        "unrestricted" => Some(Access::Public),
        "restricted" => Some(Access::Restricted),
        "confidential" | "secret" | "topsecret" | "private" | "in-confidence" => {
            Some(Access::NonPublic)
        }
        "unclassified"
        | "otherrestrictions"
        | "copyright"
        | "intellectualpropertyrights"
        | "patent"
        | "patentpending"
        | "trademark"
        | "license"
        | "licence"
        | "licenceunrestricted" => None,
        _ => access_by_mark(Mark::of_access(code), code),
    }
}

fn access_by_mark(mark: Mark, text: &str) -> Option<Access> {
    match mark {
        Mark::Silent | Mark::Open => None,
        Mark::Unknown | Mark::Suspect => Some(Access::Unclear(text.to_owned())),
        Mark::Closed => Some(Access::NonPublic),
    }
}

impl Context<'_> {
    /// Returns the strictest access that the codes and statements of a constraint express.
    fn access_by_constraint(&self, constraint: &Element) -> Option<Access> {
        let is_other = |code: &&str| code.eq_ignore_ascii_case("otherRestrictions");
        let has_other_restrictions = constraint.values_at("accessConstraints").iter().any(is_other);
        // Without a code, nothing shows that the text concerns only use.
        let is_about_access = has_other_restrictions
            || constraint.value_at("accessConstraints|useConstraints").is_none();
        let statements =
            constraint.all("useLimitation|otherConstraints|userNote|handlingDescription");

        let is_stated = |element: &&Element| element.value().or_else(|| element.anchor()).is_some();
        let is_unexplained =
            has_other_restrictions && !self.has_no_limitations && !statements.iter().any(is_stated);
        let unexplained = is_unexplained.then(|| Access::Unclear("otherRestrictions".to_owned()));

        let stated = statements.into_iter().filter_map(|element| {
            self.access_by_statement(element, is_about_access && element.name == "otherConstraints")
        });
        stated.chain(access_by_codes(constraint)).chain(unexplained).max()
    }

    /// Reads a statement by the code that it links to and by its text.
    fn access_by_statement(&self, statement: &Element, is_about_access: bool) -> Option<Access> {
        let inspire = linked_code(statement, &[INSPIRE_LIST]);
        let swedish = linked_code(statement, &SWEDISH_LISTS);
        let by_code = self.access_by_linked_code(inspire.as_deref(), swedish.as_deref());

        // Free text about access is read strictly, and the label of a code only as prose.
        let is_listed = inspire.or(swedish).is_some()
            || linked_code(statement, &["conditionsapplyingtoaccessanduse/"]).is_some();
        let mark_of = if is_about_access && !is_listed { Mark::of_access } else { Mark::of_prose };
        let texts = self.record.texts(statement);
        let mut texts: Vec<&str> = texts.iter().map(|(text, _)| text.as_str()).collect();
        if texts.is_empty() {
            texts.extend(statement.anchor().or_else(|| statement.value()));
        }

        let Some(mark) = Mark::of_translations(texts.iter().map(|text| mark_of(text))) else {
            return by_code;
        };
        let deciding_text = texts.into_iter().find(|text| mark_of(text) == mark);
        by_code.max(deciding_text.and_then(|text| access_by_mark(mark, text)))
    }

    /// Reads a code from INSPIRE's list of limitations, or from a Swedish list.
    fn access_by_linked_code(
        &self,
        inspire: Option<&str>,
        swedish: Option<&str>,
    ) -> Option<Access> {
        match (inspire, swedish) {
            (Some("nolimitations"), _)
            | (_, Some("ingatillampligavillkor" | "ingenbegransning" | "ingabegransningar")) => {
                Some(Access::Public)
            }
            // These two are conditions of use, if the record also states that access is not
            // limited.
            (_, Some("villkorokanda")) if self.has_no_limitations => None,
            (_, Some("immateriellarattigheterupphovsratt")) if self.has_no_limitations => {
                (!self.has_licence).then(|| Access::Unclear("Immateriella rättigheter".to_owned()))
            }
            (_, Some("annanbegransning" | "villkorokanda")) => Some(Access::Restricted),
            (Some(_), _) | (_, Some(_)) => Some(Access::NonPublic),
            (None, None) => None,
        }
    }
}
