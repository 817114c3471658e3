//! The general level of a log filter, which applies to the modules that the filter does not name.
//!
//! The filter's syntax takes any word that is not a level for the name of a module, and logs nothing
//! from other modules.
//!
//! Invariant: errors are logged unless the filter turns them off by name.

use tracing_subscriber::filter::LevelFilter;

fn directives(filter: &str) -> impl Iterator<Item = &str> {
    filter.split(',').map(str::trim).filter(|directive| !directive.is_empty())
}

fn has_level(filter: &str) -> bool {
    directives(filter).any(|directive| directive.parse::<LevelFilter>().is_ok())
}

/// Returns the word that a filter has in place of its level, such as `warning`.
pub(crate) fn unknown_level(filter: &str) -> Option<&str> {
    if has_level(filter) {
        return None;
    }
    let names_module = |word: &str| {
        word.starts_with("dela")
            || word.starts_with("libp2p")
            || word.contains(['_', ':', '=', '['])
    };
    directives(filter).find(|directive| !names_module(directive))
}

/// Returns `filter` with a general level, if it has none.
pub(super) fn with_level(filter: &str) -> String {
    if has_level(filter) {
        return filter.to_owned();
    }
    let level = match unknown_level(filter) {
        Some(word) if word.to_ascii_lowercase().starts_with("warn") => "warn",
        Some(_) => "info",
        None => "error",
    };
    format!("{level},{filter}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_misspelt_level_is_detected_and_does_not_silence_the_log() {
        for (filter, misspelt, applied) in [
            ("warning", "warning", "warn,warning"),
            ("dela_p2p=debug,verbose", "verbose", "info,dela_p2p=debug,verbose"),
        ] {
            assert_eq!(unknown_level(filter), Some(misspelt));
            assert_eq!(with_level(filter), applied);
        }
    }

    #[test]
    fn a_valid_filter_gets_the_error_level_unless_it_has_a_general_one() {
        for (filter, applied) in [
            ("dela_p2p=debug", "error,dela_p2p=debug"),
            ("dela_node", "error,dela_node"),
            ("INFO,hyper", "INFO,hyper"),
            ("off", "off"),
        ] {
            assert_eq!(unknown_level(filter), None, "{filter}");
            assert_eq!(with_level(filter), applied);
        }
    }
}
