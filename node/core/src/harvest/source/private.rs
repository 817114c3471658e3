//! Checks whether the datasets that are missing from the harvest of a CKAN site were made private.
//!
//! CKAN's search omits private packages, so only the status 403 from `package_show` distinguishes
//! them from packages that are missing by mistake.
//!
//! Invariant: a 403 counts only if the same site answers another request, so that a firewall or an
//! expired login withdraws nothing.

use core::time::Duration;

use dela_catalogue::fetch::{Fetch, FetchError, Request};
use dela_protocol::id::EntityId;

/// How many missing datasets one harvest checks. The others wait for their grace period, or for a
/// later harvest.
pub(super) const CHECKED_MAX: usize = 100;

/// How long these requests may take together.
pub(super) const TIMEOUT: Duration = Duration::from_secs(2 * 60);

/// The longest response that is read. Packages with thousands of resources take a few megabytes.
const RESPONSE_BYTES_MAX: usize = 16 * 1024 * 1024;

/// Returns the site and the id in a package's IRI, if the source is at that site.
fn package_at_site<'a>(source: &str, iri: &'a str) -> Option<(&'a str, &'a str)> {
    let (site, id) = iri.rsplit_once("/dataset/")?;
    let rest = source.strip_prefix(site)?;
    let is_id = id.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c));
    let is_site = site.contains("://") && (rest.is_empty() || rest.starts_with(['/', '?']));
    (is_id && is_site).then_some((site, id))
}

/// Returns those of the `missing` datasets that the site refuses to show. `present` has the IRIs of
/// the datasets that it listed. Blocks.
pub(super) fn refused<'a>(
    web: &impl Fetch,
    source: &str,
    missing: &[(EntityId, String)],
    mut present: impl Iterator<Item = &'a str>,
) -> Vec<EntityId> {
    let call_action = |site: &str, action: &str| {
        let address = format!("{site}/api/3/action/{action}");
        let accept = "application/json";
        let bytes_max = RESPONSE_BYTES_MAX;
        web.get(&Request { address: &address, accept, bytes_max, known: None })
    };
    let show_package =
        |(site, id): (&str, &str)| call_action(site, &format!("package_show?id={id}"));

    let missing = missing.iter().filter_map(|(id, iri)| Some((*id, package_at_site(source, iri)?)));
    let missing: Vec<_> = missing.collect();
    let Some((_, (site, _))) = missing.first() else { return Vec::new() };
    // A site that refuses every request proves nothing, so a request that should succeed comes
    // first.
    let public_package = present.find_map(|iri| package_at_site(source, iri));
    let probe = match public_package {
        Some(package) => show_package(package),
        None => call_action(site, "status_show"),
    };
    if probe.is_err() {
        return Vec::new();
    }

    let is_refused =
        |package| matches!(show_package(package), Err(FetchError::Status { status: 403, .. }));
    missing.iter().filter(|(_, package)| is_refused(*package)).map(|(id, _)| *id).collect()
}
