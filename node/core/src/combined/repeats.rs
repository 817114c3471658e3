//! Finds the publishers whose rows may be in a combined table twice.
//!
//! Two agencies may share one publisher's data, so publishers are compared by name.
//!
//! Invariant: this only leads to warnings. Anyone can copy a file, so a copy never removes a row.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use super::table::IncludedFile;

/// Two tables are alike if this many dates and amounts in their samples agree: about a quarter.
const AGREEING_MIN: usize = 16;

/// The publishers with each kind of doubt.
#[derive(Debug, Default)]
pub(super) struct Repeats {
    /// Their files overlap in time.
    pub(super) overlapping: BTreeSet<String>,
    /// They have the same rows twice.
    pub(super) repeating: BTreeSet<String>,
    /// They have rows that are marked as duplicates.
    pub(super) duplicated: BTreeSet<String>,
    /// They have the rows of another publisher.
    pub(super) sharing: BTreeSet<String>,
}

impl Repeats {
    pub(super) fn of(files: &[IncludedFile]) -> Self {
        let duplicated =
            files.iter().filter(|it| it.duplicates > 0).map(|it| it.publisher().to_owned());
        let mut found =
            Self { duplicated: duplicated.collect(), sharing: alike(files), ..Self::default() };
        let (mut periods, mut digests) = (BTreeMap::<&str, Vec<_>>::new(), BTreeSet::new());
        let mut is_shared = false;
        for file in files.iter().filter(|it| it.report.rows > 0) {
            let (publisher, equal) = (file.publisher(), file.equal_rows);
            let is_most = |rows: u64| rows > 2 && rows > file.report.rows / 2;
            // A column that is left out, such as a line number, may distinguish a file's own rows.
            let is_whole = file.report.mapping.unmatched.is_empty();
            let repeats = equal.at_publisher > 0
                || file.has_transactions()
                    && (is_most(equal.in_file) || is_whole && equal.in_file > 0);
            let is_copy = !digests.insert((publisher, file.profile.digest));
            if is_copy || repeats && !found.duplicated.contains(publisher) {
                found.repeating.insert(publisher.to_owned());
            }
            is_shared |= is_most(equal.elsewhere) || file.has_transactions() && equal.elsewhere > 0;
            periods
                .entry(publisher)
                .or_default()
                .extend(file.report.period.as_ref().filter(|_| !is_copy));
        }
        // The copied rows may be only a small part of their original.
        let sharing = files.iter().filter(|it| is_shared && it.equal_rows.elsewhere > 0);
        found.sharing.extend(sharing.map(|it| it.publisher().to_owned()));
        for (publisher, mut periods) in periods {
            periods.sort();
            // A file may continue on the day on which the one before it ends.
            let continues = |a: &(String, String), b: &(String, String)| {
                a.1 < b.0 || a.1 == b.0 && a.0 < a.1 && b.0 < b.1
            };
            if !periods.windows(2).all(|pair| continues(pair[0], pair[1])) {
                found.overlapping.insert(publisher.to_owned());
            }
        }
        found
    }
}

/// Returns the publishers with a table like another's, even if its other columns are changed or lost.
fn alike(files: &[IncludedFile]) -> BTreeSet<String> {
    let (mut firsts, mut found) = (HashMap::new(), BTreeSet::new());
    for file in files {
        let mut agreeing = BTreeMap::<&str, usize>::new();
        for hash in &file.profile.sample {
            *agreeing.entry(*firsts.entry(hash).or_insert(file.publisher())).or_default() += 1;
        }
        agreeing.retain(|other, count| *other != file.publisher() && *count >= AGREEING_MIN);
        found.extend(
            agreeing.into_keys().flat_map(|other| [other, file.publisher()].map(str::to_owned)),
        );
    }
    found
}
