//! Keeps log filters working that name modules of earlier releases, such as `dela_node::network=debug`.
//!
//! A directive matches every module whose path starts with its target, and the longest target
//! wins. Each moved module therefore gets the directive that won for it at its old path.

use super::moved_modules::{CRATES, MOVED_IN_CORE, MOVED_MODULES};

/// Returns `filter` with additional directives for the current paths of the modules that it names.
pub(super) fn with_current_paths(filter: &str) -> String {
    let mut directives: Vec<_> = filter.split(',').map(split_directive).collect();
    directives.retain(|(target, _)| may_have_moved(target));
    // Of two directives with the same target the later one wins, so the most specific come last.
    directives.sort_by_key(|(target, _)| target.len());

    let mut added = Vec::new();
    for (target, suffix) in directives {
        added.extend(current_targets(target).iter().map(|current| format!("{current}{suffix}")));
    }

    // The filter comes last, so that a directive with a current path wins.
    added.push(filter.to_owned());
    added.join(",")
}

/// Splits a directive into its target and its suffix: a span, a level or nothing.
fn split_directive(directive: &str) -> (&str, &str) {
    directive.split_at(directive.find(['[', '=']).unwrap_or(directive.len()))
}

/// Returns whether a target begins like `dela_node`, `dela_http` or `dela_core`.
fn may_have_moved(target: &str) -> bool {
    ["dela_n", "dela_h", "dela_c"].iter().any(|start| target.starts_with(start))
}

/// Returns the targets that now match the moved modules which `target` used to match.
fn current_targets(target: &str) -> Vec<String> {
    // In 0.2.0, the web UI was a module of `dela_http`.
    let covers_web_ui = "dela_http::ui".starts_with(target);
    if covers_web_ui {
        return vec!["dela_web".to_owned()];
    }
    if let Some(path) = target.strip_prefix("dela_http::ui") {
        return vec![format!("dela_web{path}")];
    }

    let covers_all_of_node = "dela_node::".starts_with(target);
    if covers_all_of_node {
        return CRATES.map(str::to_owned).into();
    }
    let Some(released_path) = target.strip_prefix("dela_node::") else {
        return moved_in_core(target).collect();
    };
    let mut targets = Vec::new();
    for path in current_paths(released_path) {
        // A module may have moved a second time, within `dela_core`.
        targets.extend(moved_in_core(&path));
        targets.push(path);
    }
    targets
}

/// Returns the current paths of the modules whose released path starts with `prefix`.
fn current_paths(prefix: &str) -> impl Iterator<Item = String> {
    let matching = MOVED_MODULES.iter().filter(move |(old, _)| old.starts_with(prefix));
    let is_listed = MOVED_MODULES.iter().any(|(old, _)| *old == prefix);
    let moved_with_parent = if is_listed { None } else { path_below_moved_parent(prefix) };
    matching.map(|(_, new)| (*new).to_owned()).chain(moved_with_parent)
}

/// Returns the current path of a module that moved with its closest listed parent.
fn path_below_moved_parent(released_path: &str) -> Option<String> {
    let (new_parent, child) = MOVED_MODULES
        .iter()
        .filter_map(|(old, new)| Some((new, path_below(released_path, old)?)))
        .min_by_key(|(_, child)| child.len())?;
    Some(format!("{new_parent}::{child}"))
}

fn path_below<'a>(path: &'a str, parent: &str) -> Option<&'a str> {
    path.strip_prefix(parent)?.strip_prefix("::")
}

/// Returns the current paths of the modules of `dela_core` that `target` no longer matches.
fn moved_in_core(target: &str) -> impl Iterator<Item = String> {
    MOVED_IN_CORE.iter().filter_map(move |(old, new)| {
        let prefix = target.strip_prefix("dela_core::")?;
        let has_left_target = old.starts_with(prefix) && !new.starts_with(prefix);
        if has_left_target {
            return Some(format!("dela_core::{new}"));
        }
        // The target may also name something inside the moved module.
        let child = path_below(prefix, old)?;
        Some(format!("dela_core::{new}::{child}"))
    })
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use tracing::Level;
    use tracing_subscriber::filter::Targets;

    use super::*;

    fn logs_debug(filter: &str, module: &str) -> bool {
        let targets: Targets = with_current_paths(filter).parse().unwrap();
        targets.would_enable(module, &Level::DEBUG)
    }

    #[test]
    fn a_filter_for_the_http_server_also_selects_the_web_ui() {
        assert!(logs_debug("info,dela_http=debug", "dela_web::admin"));
        assert!(logs_debug("info,dela_http::ui::admin=debug", "dela_web::admin::auth"));
        assert!(!logs_debug("info,dela_http::ui::admin=debug", "dela_web::public"));
        assert!(!logs_debug("info,dela_http::api=debug", "dela_web::admin"));
    }

    #[test]
    fn a_released_module_path_selects_the_moved_module() {
        for (old_path, selected, not_selected) in [
            ("network", "dela_p2p::dialler", "dela_store"),
            ("network::hush", "dela_p2p::mute", "dela_p2p::dialler"),
            ("network::book::file", "dela_p2p::address_book::file", "dela_p2p::address_book"),
            ("stor", "dela_store::commit", "dela_search"),
            ("links", "dela_core::links::checker", "dela_core::harvest::source"),
            ("http::page", "dela_web::admin::auth", "dela_http::api::rows"),
            ("daemon", "dela_node::daemon::backup", "dela_core::driver"),
        ] {
            let filter = format!("info,dela_node::{old_path}=debug");
            assert!(logs_debug(&filter, selected), "{filter} must select {selected}");
            assert!(!logs_debug(&filter, not_selected), "{filter} must not select {not_selected}");
        }
    }

    #[test]
    fn the_old_crate_name_selects_every_crate_unless_a_longer_target_overrides_it() {
        // `dela_node::network` has become the crate `dela_p2p`.
        for filter in
            ["dela_node=debug,dela_node::network=warn", "dela_node::network=warn,dela_node=debug"]
        {
            assert!(logs_debug(filter, "dela_core::driver"), "{filter}");
            assert!(!logs_debug(filter, "dela_p2p::dialler"), "{filter}");
        }
        assert!(!logs_debug("dela_node=debug,dela_store=warn", "dela_store::commit"));
    }

    #[test]
    fn a_filter_for_a_library_is_unchanged() {
        assert_eq!(with_current_paths("info,libp2p_swarm=warn"), "info,libp2p_swarm=warn");
    }

    #[test]
    fn an_old_path_selects_a_module_that_has_moved_within_the_core() {
        for (old_path, selected, not_selected) in [
            ("core::harvest", "links::checker::fetch", "links::entry"),
            ("core::publish::held", "publish::review::held", "publish::review::contracts"),
            (
                "core::publish::held::folder",
                "publish::review::held::folder",
                "publish::review::held",
            ),
            ("node::publish::plan", "publish::descriptions::plan", "publish::editions"),
        ] {
            let filter = format!("info,dela_{old_path}=debug");
            assert!(logs_debug(&filter, &format!("dela_core::{selected}")), "{filter}");
            assert!(!logs_debug(&filter, &format!("dela_core::{not_selected}")), "{filter}");
        }
    }

    /// Returns the source file of a module such as `dela_core::links::checker`.
    fn source_file(module_path: &str) -> std::path::PathBuf {
        let (crate_name, module) = module_path.split_once("::").unwrap_or((module_path, "lib"));
        let folder = crate_name.trim_start_matches("dela_").replace("node", ".");
        let node = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
        node.join(folder).join("src").join(module.replace("::", "/") + ".rs")
    }

    #[test]
    fn every_moved_module_exists_at_its_new_path() {
        for (old, new) in MOVED_IN_CORE {
            let file = source_file(&format!("dela_core::{new}"));
            assert!(file.is_file(), "{old} has moved again: {new} does not exist");
        }
        for (old, new) in MOVED_MODULES {
            assert!(source_file(new).is_file(), "{old} has moved again: {new} does not exist");
        }
    }
}
