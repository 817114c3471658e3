//! Finds the dataset that each row describes: by its IRI, else by its identifier, else by its title.
//!
//! Invariants: no two rows get the same dataset, and the same file finds the same datasets again.
//! A title moves from one published dataset to another only by IRI.

use std::collections::{BTreeMap, BTreeSet};

use dela_protocol::dcat::term;
use dela_protocol::description::Description;
use dela_protocol::record::RecordKind;

use super::Published;
use super::cells::tidy;
use super::columns::Field;
use super::problems::{Problems, excerpt};
use super::row::{Row, is_row};
use crate::cause::CellFault;
use crate::compose::draft::{Draft, iri_for};
use crate::import::Entry;
use crate::text::one_line;

/// The dataset of a row.
pub(super) struct Target<'a> {
    pub(super) iri: String,
    pub(super) published: Option<&'a Description>,
}

/// Titles that differ only in case and spacing are the same. Identifiers must be equal.
fn comparable_name(field: Field, text: &str) -> (Field, String) {
    if field == Field::Identifier {
        return (field, tidy(text));
    }
    (Field::Title, one_line(&tidy(text)).to_lowercase())
}

fn title(row: &Row) -> Option<(Field, &str)> {
    [Field::Title, Field::TitleEn].into_iter().find_map(|field| Some((field, row.value(field)?)))
}

/// Returns the cell that identifies a row.
fn identifying_cell(row: &Row) -> Option<(Field, &str)> {
    let stated = |field| Some((field, row.value(field)?));
    stated(Field::Iri).or_else(|| stated(Field::Identifier)).or_else(|| title(row))
}

/// An identifier or a title, and the datasets among which it is sought.
type Lookup = ((Field, String), Among);

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Among {
    All,
    WithoutIdentifier,
}

/// Returns every way to look up a published dataset.
fn lookups(entry: &Entry) -> Vec<Lookup> {
    let Some(dataset) = entry.description.subjects().first() else { return Vec::new() };
    let keys = |field, predicate| {
        let texts = dataset.objects(predicate).iter().filter_map(|object| object.text());
        texts.map(move |text| comparable_name(field, text))
    };
    let titles = || keys(Field::Title, term::DCTERMS_TITLE);
    let identifiers_and_titles = keys(Field::Identifier, term::DCTERMS_IDENTIFIER).chain(titles());
    let mut lookups: Vec<Lookup> = identifiers_and_titles.map(|key| (key, Among::All)).collect();
    if dataset.objects(term::DCTERMS_IDENTIFIER).is_empty() {
        lookups.extend(titles().map(|key| (key, Among::WithoutIdentifier)));
    }
    lookups
}

fn is_usable_iri(text: &str) -> bool {
    oxiri::Iri::parse(text).is_ok() && !is_row(text)
}

struct Register<'a> {
    published: &'a Published,
    by_iri: BTreeMap<&'a str, &'a Entry>,
    /// The published datasets that no row has claimed yet.
    unclaimed: BTreeMap<Lookup, BTreeSet<&'a str>>,
    /// The row of each dataset so far.
    claimed: BTreeMap<String, usize>,
    /// The first row with each identifier and title so far.
    seen: BTreeMap<(Field, String), usize>,
}

impl<'a> Register<'a> {
    fn new(published: &'a Published) -> Self {
        let by_iri =
            published.entries.iter().map(|entry| (entry.description.iri(), entry)).collect();
        let mut unclaimed: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
        for entry in published.entries.iter().filter(|entry| entry.kind == RecordKind::Dataset) {
            for lookup in lookups(entry) {
                unclaimed.entry(lookup).or_default().insert(entry.description.iri());
            }
        }
        Self { published, by_iri, unclaimed, claimed: BTreeMap::new(), seen: BTreeMap::new() }
    }

    /// Returns the published datasets that match and have no row yet, if there are any.
    fn unclaimed_matches(&self, lookup: &Lookup) -> Option<&BTreeSet<&'a str>> {
        self.unclaimed.get(lookup).filter(|all| !all.is_empty())
    }

    /// Makes the IRI of a new dataset. A title gives the same IRI as in the dataset form.
    fn mint_iri(&self, field: Field, text: &str) -> String {
        let title = one_line(text);
        let draft = match field {
            Field::TitleEn => Draft { title_en: title, ..Draft::default() },
            Field::Identifier => {
                Draft { title_sv: format!("identifier\0{text}"), ..Draft::default() }
            }
            _ => Draft { title_sv: title, ..Draft::default() },
        };

        let first = iri_for(&draft, &self.published.agency);
        let mut iri = first.clone();
        let mut number = 1_u64;
        // A dataset that has been renamed keeps the IRI of its first title.
        while self.claimed.contains_key(&iri) || self.by_iri.contains_key(iri.as_str()) {
            number += 1;
            iri = format!("{first}-{number}");
        }
        iri
    }

    fn find_iri(&self, row: &Row, field: Field, text: &str) -> Result<String, String> {
        if field == Field::Iri {
            if !is_usable_iri(text) {
                return Err(CellFault::InvalidIri.to_string());
            }
            return Ok(text.to_owned());
        }
        if let Some(earlier_row) = self.seen.get(&comparable_name(field, text)) {
            return Err(CellFault::RepeatedValue.with(&[earlier_row]));
        }

        let mut matches = self.unclaimed_matches(&(comparable_name(field, text), Among::All));
        if field == Field::Identifier
            && matches.is_none()
            && let Some((title_field, title)) = title(row)
        {
            // The dataset may have been published before it was given an identifier.
            let lookup = (comparable_name(title_field, title), Among::WithoutIdentifier);
            matches = self.unclaimed_matches(&lookup);
        }

        let is_url = field == Field::Identifier && text.contains("://");
        let match_count = matches.map_or(0, BTreeSet::len);
        match matches.and_then(BTreeSet::first) {
            Some(iri) if match_count == 1 => Ok((*iri).to_owned()),
            Some(_) => Err(CellFault::SeveralMatches.with(&[&match_count])),
            None if is_url && is_usable_iri(text) => Ok(text.to_owned()),
            None => Ok(self.mint_iri(field, text)),
        }
    }

    fn claim(&mut self, row: &Row, field: Field, text: &str) -> Result<Target<'a>, String> {
        let iri = self.find_iri(row, field, text)?;
        if let Some(earlier_row) = self.claimed.get(&iri) {
            return Err(CellFault::RepeatedDataset.with(&[earlier_row]));
        }
        let entry = self.by_iri.get(iri.as_str()).copied();
        if entry.is_some_and(|entry| entry.kind != RecordKind::Dataset) {
            return Err(CellFault::NotADataset.to_string());
        }

        self.claimed.insert(iri.clone(), row.number);
        for lookup in entry.into_iter().flat_map(lookups) {
            if let Some(iris) = self.unclaimed.get_mut(&lookup) {
                iris.remove(iri.as_str());
            }
        }
        if !row.is_private() {
            let identifier = row.value(Field::Identifier).map(|text| (Field::Identifier, text));
            for (field, text) in identifier.into_iter().chain(title(row)) {
                self.seen.entry(comparable_name(field, text)).or_insert(row.number);
            }
        }
        Ok(Target { iri, published: entry.map(|entry| &entry.description) })
    }
}

/// The datasets of an inventory's rows.
pub(super) struct Assignment<'a> {
    /// The rows to publish, each with its dataset.
    pub(super) targets: Vec<(&'a Row, Target<'a>)>,
    /// The rows that are marked as not public, each with its published dataset.
    pub(super) private: Vec<(&'a Row, Target<'a>)>,
}

/// Returns the dataset of each row. A row without one is an error, and gets a stand-in so that its
/// other errors are found too.
pub(super) fn assign<'a>(
    rows: &'a [Row],
    published: &'a Published,
    problems: &mut Problems,
) -> Assignment<'a> {
    let mut register = Register::new(published);
    let mut ordered: Vec<_> = rows.iter().map(|row| (identifying_cell(row), row)).collect();
    // Rows with the most reliable identity claim their datasets first, and among equals the public
    // rows.
    ordered.sort_by_key(|(identity, row)| {
        // The fields sort as IRI, identifier and title, and the two titles count as one.
        let reliability_rank = identity.map(|(field, _)| field.min(Field::Title));
        (reliability_rank, row.is_private())
    });

    let mut targets = Vec::new();
    let mut private = Vec::new();
    for (identity, row) in ordered {
        if row.is_private() {
            let target = identity.and_then(|(field, text)| register.claim(row, field, text).ok());
            if let Some(target) = target
                && target.published.is_some()
            {
                private.push((row, target));
            }
            continue;
        }

        let claimed = identity.and_then(|(field, text)| {
            let report = |why| {
                let message = format!("\"{}\" {why}", excerpt(text));
                problems.error(row.number, row.column(field), message);
            };
            register.claim(row, field, text).map_err(report).ok()
        });
        let stand_in = || Target { iri: "urn:dela:invalid".to_owned(), published: None };
        targets.push((row, claimed.unwrap_or_else(stand_in)));
    }

    targets.sort_by_key(|(row, _)| row.number);
    let assignment = Assignment { targets, private };
    report_shifted_titles(&assignment, published, problems);
    assignment
}

fn dataset_texts<'a>(
    dataset: &'a Description,
    predicate: &str,
) -> impl Iterator<Item = &'a str> + use<'a> {
    let objects = dataset.subjects().first().map(|subject| subject.objects(predicate));
    objects.into_iter().flatten().filter_map(|object| object.text())
}

/// Returns whether a row leaves its dataset one of the titles that it is published with.
fn keeps_title(row: &Row, dataset: &Description) -> bool {
    let stated =
        [Field::Title, Field::TitleEn].map(|field| Some(comparable_name(field, row.value(field)?)));
    let mut titles = dataset_texts(dataset, term::DCTERMS_TITLE);
    title(row).is_none()
        || titles.any(|text| stated.contains(&Some(comparable_name(Field::Title, text))))
}

/// Reports each row that takes over the title of another published dataset. When rows are
/// renumbered, files and addresses would otherwise stay with the numbers and get the wrong titles.
fn report_shifted_titles(
    assignment: &Assignment<'_>,
    published: &Published,
    problems: &mut Problems,
) {
    let all_rows = || assignment.targets.iter().chain(&assignment.private);
    let rows_by_iri = all_rows().map(|(row, target)| (&*target.iri, *row)).collect();
    let lost_titles = lost_titles(published, &rows_by_iri);

    for (row, target) in all_rows().filter(|(row, _)| row.value(Field::Iri).is_none()) {
        let Some((field, text)) = title(row) else { continue };
        let Some(lost) = lost_titles.get(&comparable_name(field, text)) else { continue };
        let is_shifted = match target.published {
            Some(dataset) => !keeps_title(row, dataset),
            None => lost.is_renamed,
        };
        if is_shifted {
            let quote = |identifier: Option<&str>| excerpt(identifier.unwrap_or("none"));
            let owner_identifier =
                quote(dataset_texts(lost.owner, term::DCTERMS_IDENTIFIER).next());
            let row_identifier = quote(row.value(Field::Identifier));
            let why = CellFault::Shifted.with(&[&owner_identifier, &row_identifier]);
            let message = format!("\"{}\" {why}", excerpt(text));
            problems.error(row.number, row.column(field), message);
        }
    }
}

/// A title that the inventory takes from a published dataset.
struct LostTitle<'a> {
    owner: &'a Description,
    /// Whether the dataset has a row with another title. Otherwise it has no row.
    is_renamed: bool,
}

fn lost_titles<'a>(
    published: &'a Published,
    rows_by_iri: &BTreeMap<&str, &Row>,
) -> BTreeMap<(Field, String), LostTitle<'a>> {
    let mut lost = BTreeMap::new();
    for entry in published.entries.iter().filter(|entry| entry.kind == RecordKind::Dataset) {
        let owner = &entry.description;
        let row = rows_by_iri.get(owner.iri());
        if row.is_some_and(|row| row.value(Field::Iri).is_some() || keeps_title(row, owner)) {
            continue;
        }

        // Of several datasets with one title, a renamed one takes precedence.
        let is_renamed = row.is_some();
        for title in dataset_texts(owner, term::DCTERMS_TITLE) {
            let name = comparable_name(Field::Title, title);
            if is_renamed || !lost.contains_key(&name) {
                lost.insert(name, LostTitle { owner, is_renamed });
            }
        }
    }
    lost
}
