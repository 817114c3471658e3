//! The warnings about a combined table: missing rows, rows that may be there twice, and licences.
//!
//! Invariant: there is at most one warning of each kind, and it names only a few publishers.

use std::collections::{BTreeMap, BTreeSet};

use dela_tables::specification::columns;
use dela_tables::{
    BETWEEN, Function, Query, Request, Sentence, TableFile, Warning, is_grouping_parameter,
};

use super::choice::Included;
use super::table::{MissingData, SkippedFile};

/// How many publishers, files or licences a warning names.
const NAMED_MAX: usize = 5;

/// The longest name in a warning. Any member can choose its names.
const NAME_CHARS_MAX: usize = 100;

pub(super) fn sentence(swedish: impl Into<String>, english: impl Into<String>) -> Sentence {
    Sentence { swedish: swedish.into(), english: english.into() }
}

/// The rows that may be in a table twice.
#[derive(Debug, Default)]
pub(super) struct Repeats {
    /// The publishers whose files overlap in time, or have the same rows.
    publishers: BTreeSet<String>,
    has_duplicates: bool,
}

/// Returns a warning about some names, if there are any. `{}` in the texts stands for them.
fn naming<S: AsRef<str>>(
    code: &str,
    names: impl IntoIterator<Item = S>,
    (swedish, english): (&str, &str),
) -> Option<Warning> {
    let short = |name: S| name.as_ref().chars().take(NAME_CHARS_MAX).collect::<String>();
    let names: BTreeSet<String> = names.into_iter().map(short).collect();
    let first = names.iter().take(NAMED_MAX).map(String::as_str).collect::<Vec<_>>().join(", ");
    let (in_swedish, in_english) = match names.len().saturating_sub(NAMED_MAX) {
        _ if names.is_empty() => return None,
        0 => (first.clone(), first),
        more => (format!("{first} och {more} till"), format!("{first} and {more} more")),
    };
    let message = sentence(swedish.replace("{}", &in_swedish), english.replace("{}", &in_english));
    Some(Warning::new(code, message))
}

/// Returns the warnings about a table, and the rows that may be in it twice.
pub(super) fn about(
    included: &[Included],
    missing: &[MissingData],
    differing: &[SkippedFile],
) -> (Vec<Warning>, Repeats) {
    let (overlapping, repeating) = overlaps(included);
    let sources = || included.iter().map(|one| &one.source);
    let duplicated = sources().filter(|source| source.duplicates > 0);
    let duplicated: Vec<&str> = duplicated.map(|it| it.participant.publisher.as_str()).collect();
    let differing =
        differing.iter().map(|it| format!("{} ({})", it.file, it.participant.publisher));
    let mut warnings = about_absence(missing);
    warnings.extend([
        naming("overlapping-periods", &overlapping, (
            "Flera filer från {} täcker samma dagar, så rader kan finnas med två gånger.",
            "Several files from {} cover the same days, so rows may be included twice.",
        )),
        naming("repeated-rows", &repeating, (
            "Flera datamängder från {} har samma rader, så de finns med två gånger.",
            "Several datasets from {} have the same rows, so they are included twice.",
        )),
        naming("duplicates", &duplicated, (
            "Rader från {} har samma nyckel som en tidigare rad. Se kolumnen duplicate.",
            "Rows from {} have the same key as an earlier row. The column duplicate marks them.",
        )),
        naming("representations-differ", differing, (
            "{} är utelämnad som ett annat format av en fil, men innehållet skiljer sig.",
            "{} is left out as another format of an included file, but their cells differ.",
        )),
    ].into_iter().flatten());
    warnings.extend(about_files(included));
    warnings.extend(about_licences(included));
    let publishers = overlapping.union(&repeating).map(|name| (*name).to_owned()).collect();
    (warnings, Repeats { publishers, has_duplicates: !duplicated.is_empty() })
}

fn about_absence(missing: &[MissingData]) -> Vec<Warning> {
    let publishers = |is_partial: bool| {
        let some = missing.iter().filter(move |it| it.reason.makes_partial() == is_partial);
        some.map(|it| &it.participant.publisher)
    };
    let partial = naming(
        "partial",
        publishers(true),
        (
            "Tabellen är ofullständig: rader från {} saknas.",
            "The table is partial: rows from {} are missing.",
        ),
    );
    let not_shared = naming(
        "not-shared",
        publishers(false),
        (
            "Datamängder från {} har ingen öppen tabell och är därför inte med.",
            "Datasets from {} share no public table, so they are not included.",
        ),
    );
    partial.into_iter().chain(not_shared).collect()
}

/// Returns a warning if a file's own warnings can affect results, such as a guessed header.
fn about_files(included: &[Included]) -> Option<Warning> {
    const HARMLESS: [&str; 3] = ["duplicate-key", "patterns-not-applied", "times-left-out"];
    let is_serious = |warning: &Warning| !HARMLESS.contains(&warning.code.as_str());
    let sources = included.iter().map(|one| &one.source);
    let doubtful = sources.filter(|source| source.report.warnings.iter().any(is_serious));
    let texts = (
        "Filer från {} har egna varningar, som visas under deltagare.",
        "Files from {} have warnings of their own, which the coverage lists.",
    );
    naming("file-warnings", doubtful.map(|source| &source.participant.publisher), texts)
}

fn about_licences(included: &[Included]) -> Vec<Warning> {
    let participants = || included.iter().map(|one| &one.source.participant);
    let licences: BTreeSet<&String> = participants().flat_map(|it| &it.licences).collect();
    let several = naming(
        "several-licences",
        licences.iter().filter(|_| licences.len() > 1),
        (
            "Raderna har olika licenser: {}. Varje rad har sin datamängds licens.",
            "The rows have different licences: {}. Each row has the licence of its dataset.",
        ),
    );
    let unlicensed = participants().filter(|it| it.licences.is_empty()).map(|it| &it.publisher);
    let none = naming(
        "no-licence",
        unlicensed,
        (
            "Ingen licens är angiven för raderna från {}.",
            "No licence is stated for the rows from {}.",
        ),
    );
    several.into_iter().chain(none).collect()
}

/// Returns the publishers whose tables overlap in time, and those with the same rows twice. Two
/// agencies may share one publisher's data, so publishers are compared by name.
fn overlaps(included: &[Included]) -> (BTreeSet<&str>, BTreeSet<&str>) {
    let (mut periods, mut digests) = (BTreeMap::<&str, Vec<_>>::new(), BTreeSet::new());
    let mut repeating = BTreeSet::new();
    for Included { source, digest, .. } in included.iter().filter(|it| it.source.report.rows > 0) {
        let publisher = source.participant.publisher.as_str();
        if digests.insert((publisher, digest)) {
            periods.entry(publisher).or_default().extend(source.report.period.as_ref());
        } else {
            repeating.insert(publisher);
        }
    }
    let overlapping = periods.into_iter().filter_map(|(publisher, mut periods)| {
        periods.sort();
        let mut pairs = periods.iter().zip(periods.iter().skip(1));
        pairs.any(|(earlier, later)| later.0 <= earlier.1).then_some(publisher)
    });
    (overlapping.collect(), repeating)
}

impl Repeats {
    /// Returns a warning if a request adds up rows that may be there twice. Reads the disk.
    pub(super) fn warning_for(&self, table: &TableFile, request: &Request) -> Option<Warning> {
        let mut functions = request.aggregates.iter().map(|aggregate| aggregate.function);
        if !functions.any(|it| matches!(it, Function::Sum | Function::Count | Function::Avg)) {
            return None;
        }
        let publishers: Vec<&str> = self.publishers.iter().map(String::as_str).collect();
        // `in` would split a single name at its commas.
        let comparison = if publishers.len() == 1 { "exact" } else { "in" };
        let of_publishers = format!("{}__{comparison}", columns::PUBLISHER);
        let names = publishers.join(String::from(BETWEEN).as_str());
        let is_affected = (self.has_duplicates
            && matches_any(table, request, (columns::DUPLICATE, "true")))
            || (!publishers.is_empty() && matches_any(table, request, (&of_publishers, &names)));
        let message = sentence(
            "Resultatet omfattar rader som kan finnas med två gånger, så summor och antal kan vara \
             för höga. Gruppera efter source_file eller duplicate för att kontrollera det.",
            "The result covers rows that may be included twice, so sums and counts may be too \
             high. Group by source_file or duplicate to check.",
        );
        is_affected.then(|| Warning::new("may-count-twice", message))
    }
}

/// Returns whether any row that the request selects also matches `filter`. Returns true without
/// checking if the request selects all rows, and also if the query fails.
fn matches_any(table: &TableFile, request: &Request, filter: (&str, &str)) -> bool {
    let asked = request.query.filters.iter();
    let asked =
        asked.filter(|it| !is_grouping_parameter(&it.column) || table.field(&it.column).is_some());
    let asked: Vec<_> = asked.cloned().collect();
    if asked.is_empty() && request.query.search.is_empty() {
        return true;
    }
    let Ok(mut query) = Query::parse([filter]) else { return true };
    query.filters.extend(asked);
    query.search.clone_from(&request.query.search);
    table.run(&Request::from(query)).map_or(true, |cursor| cursor.total() > 0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_warning_names_only_a_few() {
        let texts = ("Av {}.", "From {}.");
        assert_eq!(naming("a", [""; 0], texts), None);
        let message = naming("a", "GFEDCBAA".chars().map(String::from), texts).unwrap().message;
        assert_eq!(message.english, "From A, B, C, D, E and 2 more.");
    }
}
