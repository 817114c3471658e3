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
    fn no_filter_silences_errors_by_accident() {
        for (filter, unknown, applied) in [
            ("warning", Some("warning"), "warn,warning"),
            ("dela_p2p=debug,verbose", Some("verbose"), "info,dela_p2p=debug,verbose"),
            ("dela_p2p=debug", None, "error,dela_p2p=debug"),
            ("dela_node", None, "error,dela_node"),
            ("INFO,hyper", None, "INFO,hyper"),
            ("off", None, "off"),
        ] {
            assert_eq!(unknown_level(filter), unknown, "{filter}");
            assert_eq!(with_level(filter), applied);
        }
    }
}
