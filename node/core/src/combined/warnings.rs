//! The warnings about a combined table: missing rows, rows that may be there twice, units and licences.
//!
//! Invariant: there is at most one warning of each kind, and it names only a few publishers.

use std::collections::BTreeSet;

use dela_tables::specification::mentioned_units;
use dela_tables::{Sentence, Warning, WarningCode};

use super::repeats::Repeats;
use super::table::{Absence, IncludedFile, MissingData, SkippedFile};

/// How many publishers, files or licences a warning names.
const NAMED_MAX: usize = 5;

/// The longest name in a warning. Any member can choose its names.
const NAME_CHARS_MAX: usize = 100;

pub(super) fn sentence(swedish: impl Into<String>, english: impl Into<String>) -> Sentence {
    Sentence { swedish: swedish.into(), english: english.into() }
}

/// Returns a warning about some names, if there are any. `{}` in the texts stands for them.
pub(super) fn naming<S: AsRef<str>>(
    code: WarningCode,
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
    Some(Warning::from_code(code, message))
}

/// Returns the warnings about a table.
pub(super) fn about(
    included: &[IncludedFile],
    repeats: &Repeats,
    missing: &[MissingData],
    differing: &[SkippedFile],
) -> Vec<Warning> {
    let differing =
        differing.iter().map(|file| format!("{} ({})", file.file, file.participant.publisher));
    let mut warnings = about_absence(missing);
    warnings.extend([
        naming(WarningCode::OverlappingPeriods, &repeats.overlapping, (
            "Flera filer från {} täcker samma dagar, så rader kan finnas med två gånger.",
            "Several files from {} cover the same days, so rows may be included twice.",
        )),
        naming(WarningCode::RepeatedRows, &repeats.repeating, (
            "Samma rader förekommer flera gånger hos {}, och alla är med.",
            "The same rows occur more than once at {}, and all are included.",
        )),
        naming(WarningCode::SharedRows, &repeats.sharing, (
            "Samma rader verkar finnas hos flera utgivare, och alla är med: {}.",
            "Several publishers appear to have the same rows, and all are included: {}.",
        )),
        naming(WarningCode::Duplicates, &repeats.duplicated, (
            "Rader från {} har samma nyckel som en tidigare rad. Se kolumnen duplicate.",
            "Rows from {} have the same key as an earlier row. The column duplicate marks them.",
        )),
        naming(WarningCode::RepresentationsDiffer, differing, (
            "{} är utelämnad som ett annat format av en fil, men innehållet skiljer sig.",
            "{} is left out as another format of an included file, but their cells differ.",
        )),
    ].into_iter().flatten());
    warnings.extend(about_units(included).into_iter().flatten());
    warnings.extend(about_files(included));
    warnings.extend(about_licences(included));
    warnings
}

/// Adds a sentence to the warning that the table is partial, which is created if there is none.
pub(super) fn add_to_partial(warnings: &mut Vec<Warning>, more: &Sentence) {
    let place = warnings.iter().position(|warning| warning.is(WarningCode::Partial));
    let first = place.map_or_else(
        || sentence("Tabellen är ofullständig.", "The table is partial."),
        |place| warnings.remove(place).message,
    );
    let message = sentence(
        format!("{} {}", first.swedish, more.swedish),
        format!("{} {}", first.english, more.english),
    );
    warnings.insert(0, Warning::from_code(WarningCode::Partial, message));
}

/// Returns the warnings about amounts that have another unit, or may have one.
fn about_units(included: &[IncludedFile]) -> [Option<Warning>; 3] {
    /// Öre are a hundred times kronor, so this leaves a margin.
    const RATIO_MAX: f64 = 50.0;
    let publishers = |test: &dyn Fn(&IncludedFile) -> bool| -> Vec<&str> {
        included.iter().filter(|file| test(file)).map(IncludedFile::publisher).collect()
    };
    let warns =
        |file: &IncludedFile, code| file.report.warnings.iter().any(|warning| warning.is(code));
    let is_contradicted = |file: &IncludedFile| {
        file.profile.assumed_unit.as_ref().is_some_and(|assumed| {
            mentioned_units(&file.file).union(&file.participant.units).any(|unit| unit != assumed)
        })
    };
    let median = |file: &IncludedFile| file.profile.median.filter(|_| file.has_transactions());
    let mut medians: Vec<f64> = included.iter().filter_map(median).collect();
    medians.sort_by(f64::total_cmp);
    // Of two files that differ, either may be the wrong one.
    let usual =
        &medians[medians.len().saturating_sub(1) / 2..medians.len().min(medians.len() / 2 + 1)];
    let is_far = |own: f64| usual.iter().any(|other| (own / other).max(other / own) > RATIO_MAX);
    let is_unusual = |file: &IncludedFile| {
        file.profile.assumed_unit.is_some() && median(file).is_some_and(is_far)
    };
    [
        naming(
            WarningCode::OtherUnit,
            publishers(&|file| warns(file, WarningCode::OtherUnit)),
            (
                "Tal från {} har en annan enhet och ingår inte i summor.",
                "Numbers from {} have another unit, and are left out of sums.",
            ),
        ),
        naming(
            WarningCode::UnitDoubtful,
            publishers(&|file| warns(file, WarningCode::UnitDoubtful) || is_contradicted(file)),
            (
                "En fil eller beskrivning från {} nämner en annan enhet. Beloppen är inte omräknade.",
                "A file or description from {} mentions another unit. The amounts are not converted.",
            ),
        ),
        naming(
            WarningCode::UnusualAmounts,
            publishers(&is_unusual),
            (
                "Belopp från {} är mycket större eller mindre än andra, och kan ha en annan enhet.",
                "Amounts from {} are far larger or smaller than others, and may have another unit.",
            ),
        ),
    ]
}

fn about_absence(missing: &[MissingData]) -> Vec<Warning> {
    let publishers = |is_partial: bool| {
        let some = missing.iter().filter(move |absent| absent.reason.makes_partial() == is_partial);
        some.filter(|absent| absent.reason != Absence::LinkedOnly)
            .map(|absent| &absent.participant.publisher)
    };
    let partial = naming(
        WarningCode::Partial,
        publishers(true),
        (
            "Tabellen är ofullständig: rader från {} saknas.",
            "The table is partial: rows from {} are missing.",
        ),
    );
    let not_shared = naming(
        WarningCode::NotShared,
        publishers(false),
        (
            "Datamängder från {} har ingen öppen tabell och är därför inte med.",
            "Datasets from {} share no public table, so they are not included.",
        ),
    );
    let linked = missing.iter().filter(|absent| absent.reason == Absence::LinkedOnly);
    let linked = naming(
        WarningCode::LinkedOnly,
        linked.map(|absent| &absent.participant.publisher),
        (
            "Vissa tabeller från {} är bara länkade, så rader kan saknas.",
            "Some tables from {} are only linked, so rows may be missing.",
        ),
    );
    partial.into_iter().chain(not_shared).chain(linked).collect()
}

/// Returns a warning if a file's own warnings can affect results, such as a guessed header.
fn about_files(included: &[IncludedFile]) -> Option<Warning> {
    const HARMLESS: [WarningCode; 3] =
        [WarningCode::DuplicateKey, WarningCode::PatternsNotApplied, WarningCode::TimesLeftOut];
    let is_serious = |warning: &Warning| !warning.is_any_of(&HARMLESS);
    let doubtful = included.iter().filter(|source| source.report.warnings.iter().any(is_serious));
    let texts = (
        "Filer från {} har egna varningar, som visas under deltagare.",
        "Files from {} have warnings of their own, which the coverage lists.",
    );
    naming(WarningCode::FileWarnings, doubtful.map(|source| &source.participant.publisher), texts)
}

fn about_licences(included: &[IncludedFile]) -> Vec<Warning> {
    let participants = || included.iter().map(|one| &one.participant);
    let licences: BTreeSet<&String> =
        participants().flat_map(|participant| &participant.licences).collect();
    let several = naming(
        WarningCode::SeveralLicences,
        licences.iter().filter(|_| licences.len() > 1),
        (
            "Raderna har olika licenser: {}. Varje rad har sin datamängds licens.",
            "The rows have different licences: {}. Each row has the licence of its dataset.",
        ),
    );
    let unlicensed = participants()
        .filter(|participant| participant.licences.is_empty())
        .map(|participant| &participant.publisher);
    let none = naming(
        WarningCode::NoLicence,
        unlicensed,
        (
            "Ingen licens är angiven för raderna från {}.",
            "No licence is stated for the rows from {}.",
        ),
    );
    several.into_iter().chain(none).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_warning_names_only_a_few() {
        let texts = ("Av {}.", "From {}.");
        assert_eq!(naming(WarningCode::Partial, [""; 0], texts), None);
        let message = naming(WarningCode::Partial, "GFEDCBAA".chars().map(String::from), texts)
            .unwrap()
            .message;
        assert_eq!(message.english, "From A, B, C, D, E and 2 more.");
    }
}
