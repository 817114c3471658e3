//! Prints the sources of a combined table on stderr: its publishers, its licences and its gaps.

use dela_protocol::api::{CombinedSources, MissingRows};

use crate::output::{Output, clean, count};

/// How many missing files are listed: they leave room for the rows on a screen.
const MISSING_SHOWN_MAX: usize = 10;

/// Prints the sources, after the node's warnings.
pub(super) fn print(sources: &CombinedSources, specification: &str, output: &mut Output) {
    let mut missing: Vec<_> = sources.missing.iter().collect();
    // The files that make the table partial come first.
    missing.sort_by_key(|missing| !missing.partial);
    for gap in missing.iter().take(MISSING_SHOWN_MAX) {
        output.say(&missing_line(gap));
    }
    output.say(&summary(sources));
    if missing.len() > MISSING_SHOWN_MAX {
        let total = sources.full_counts().missing;
        output.suggest(&format!(
            "`dela spec show {specification}` lists all {total} that are missing"
        ));
    }
}

fn missing_line(missing: &MissingRows) -> String {
    let file = missing.file.as_ref().map_or_default(|file| format!(", {file}"));
    clean(&format!("missing: {}{file}: {}", missing.origin.publisher, missing.message)).to_string()
}

fn summary(sources: &CombinedSources) -> String {
    let counts = sources.full_counts();
    let licences = match sources.licences.as_slice() {
        [] => "no licence stated".to_owned(),
        [only] => format!("licence {only}"),
        several => format!("licences {}", several.join(", ")),
    };
    let summary = format!(
        "sources: {} from {}; {licences}; version {}",
        count(counts.files, "file", "files"),
        count(counts.publishers, "publisher", "publishers"),
        sources.version
    );
    clean(&summary).to_string()
}
