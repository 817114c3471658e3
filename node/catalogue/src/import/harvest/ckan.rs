//! Harvests a CKAN site through its Action API.
//!
//! The API is preferred even if the site also offers DCAT (ckanext-dcat). It returns every field
//! and a thousand packages per request, while the DCAT export omits extras that its profile does
//! not define. To harvest the DCAT export instead, use its URL: `/catalog.ttl`.

use core::ops::ControlFlow;
use std::collections::BTreeSet;

use super::error::unreadable;
use crate::fetch::FetchError;
use crate::import::reader::Page;
use crate::import::reader::ckan::Reader;
use crate::import::reader::json::{self, Kind, Path, Value};
use crate::import::url::Url;
use crate::rdf::{self, FINDINGS_MAX, Remark, shorten};
use crate::text::is_uuid;

use super::{ATTEMPTS_MAX, HarvestError, Session};

mod scope;

use scope::{FACETS, Filter, Scope, Subject};

const ACCEPT: &str = "application/json";

/// The page sizes to try. The first is CKAN's maximum, and the second is for sites where a thousand
/// packages exceed the size limit.
const ROWS: [usize; 2] = [1_000, 50];

/// The path between a site's URL and the name of an action.
const API: &str = "/api/3/action/";

/// Returns whether this is a URL of CKAN's API.
pub(super) fn is_api(address: &str) -> bool {
    Scope::of(address).is_some_and(|scope| scope.is_api)
}

/// Returns whether a URL filters by one of the facets of CKAN's search page.
pub(super) fn has_facet(address: &str) -> bool {
    Url::new(address).parameters().any(|(name, _)| FACETS.contains(&&*name))
}

/// Reads the packages that a URL selects; `None` if there is no CKAN site. `redirected` is the
/// URL after redirects.
pub(super) fn harvest(
    session: &mut Session<'_>,
    address: &str,
    redirected: &str,
) -> Result<Option<Page>, HarvestError> {
    let (Some(mut scope), Some(original)) = (Scope::of(redirected), Scope::of(address)) else {
        return Ok(None);
    };
    if address != redirected {
        scope.inherit(original);
    }

    let Some(site) = first_ckan_site(session, &scope)? else { return Ok(None) };

    let unsupported = |filter: &str| {
        refusal(address, filter, "cannot be passed on to CKAN's package search", HINT_SUPPORTED)
    };
    let mut filter = scope.filter().map_err(|parameter| unsupported(&parameter))?;

    let mut package = None;
    match &scope.subject {
        Subject::Site => {}
        Subject::Organization(id) => {
            filter.require("organization", &resolve_name(session, &site, "organization_show", id)?);
        }
        Subject::Group(id) => {
            filter.require("groups", &resolve_name(session, &site, "group_show", id)?);
        }
        Subject::Package(id) if filter.is_empty() => package = Some(id.as_str()),
        Subject::Package(_) => return Err(unsupported(&filter.shown())),
        Subject::Other(path) => return Err(unsupported(path)),
    }
    read_packages(session, &site, package, &filter).map(Some)
}

/// Returns the first of a URL's possible sites that responds as CKAN.
fn first_ckan_site(session: &mut Session<'_>, scope: &Scope) -> Result<Option<Site>, HarvestError> {
    for address in scope.sites() {
        if let Some(site) = probe_site(session, address)? {
            return Ok(Some(site));
        }
    }
    Ok(None)
}

/// Refuses the URL of a CKAN site's DCAT export if it has a filter that the export ignores.
pub(super) fn refuse_ignored_filter(
    session: &mut Session<'_>,
    address: &str,
) -> Result<(), HarvestError> {
    let url = Url::new(address);
    let Some((site, file)) = url.base.rsplit_once('/') else { return Ok(()) };
    let is_json = matches!(file, "data.json" | "dcat.json");
    if !is_json && !file.starts_with("catalog.") {
        return Ok(());
    }

    let ignored = url.parameters().find(|(name, value)| {
        let is_search = matches!(&**name, "q" | "fq");
        let is_ignored = FACETS.contains(&&**name) || (is_json && is_search);
        is_ignored && !value.is_empty()
    });
    match ignored {
        Some((name, value)) if probe_site(session, site)?.is_some() => {
            let filter = format!("{name}={value}");
            Err(refusal(address, &filter, "is ignored by CKAN's DCAT export", HINT_SUPPORTED))
        }
        _ => Ok(()),
    }
}

/// Returns the name of an organisation or a group. The search index does not have their ids.
fn resolve_name(
    session: &mut Session<'_>,
    site: &Site,
    show_action: &str,
    id: &str,
) -> Result<String, HarvestError> {
    if !is_uuid(id) {
        return Ok(id.to_owned());
    }
    let group = call_action(session, &site.address, show_action, &id_query(id))?;
    let name = group
        .text_of("name")
        .ok_or_else(|| bad_response(&site.address, show_action, "has no name"))?;
    Ok(name.to_owned())
}

fn id_query(id: &str) -> String {
    format!("?id={}", form_urlencoded::byte_serialize(id.as_bytes()).collect::<String>())
}

const HINT_SUPPORTED: &str = "use the URL of the organisation's page, or of a search such as \
                              /api/3/action/package_search?fq=organization:NAME";
const HINT_EXPORT: &str = "export the agency's datasets from CKAN and import the file";

/// Refuses a URL because of its filter.
fn refusal(address: &str, filter: &str, problem: &str, hint: &'static str) -> HarvestError {
    let what = format!("has the filter `{}`, which {problem}", shorten(filter.to_owned()));
    HarvestError::Answer { address: address.to_owned(), what, hint }
}

/// A site's URL, title and description.
struct Site {
    address: String,
    title: Option<String>,
    about: Option<String>,
}

/// Probes a URL with `status_show`. Returns `None` if it is not a CKAN site.
fn probe_site(session: &mut Session<'_>, address: &str) -> Result<Option<Site>, HarvestError> {
    let status = match call_action(session, address, "status_show", "") {
        Ok(status) => status,
        Err(
            HarvestError::Fetch(FetchError::Status { status: 400..=499, .. })
            | HarvestError::Answer { .. },
        ) => return Ok(None),
        Err(error) => return Err(error),
    };
    let text = |name| status.text_of(name).map(str::to_owned);
    let title = text("site_title");
    let about = text("site_description");
    Ok(Some(Site { address: address.trim_end_matches('/').to_owned(), title, about }))
}

/// Reads one package, or else all that match a filter.
fn read_packages(
    session: &mut Session<'_>,
    site: &Site,
    package: Option<&str>,
    filter: &Filter,
) -> Result<Page, HarvestError> {
    let address = &site.address;
    let to_error = |error| unreadable(address, error);
    for _ in 0..ATTEMPTS_MAX {
        session.remarks.clear();
        let mut reader = Reader::new(Some(address)).map_err(to_error)?;
        reader.site(site.title.as_deref(), site.about.as_deref()).map_err(to_error)?;
        let is_consistent = if let Some(id) = package {
            read_package(session, address, id, 0, &mut reader)?;
            true
        } else {
            search_or_list(session, address, filter, &mut reader)?
        };

        // If the packages changed while they were read, the next attempt starts again.
        if is_consistent {
            for remark in session.remarks.drain(..) {
                // The line numbers refer to a response that the user cannot see.
                reader.report(Remark { line: None, ..remark });
            }
            return Ok(reader.finish());
        }
    }
    Err(HarvestError::Changing { address: address.clone() })
}

/// Reads all packages that match a filter; false if they changed meanwhile.
fn search_or_list(
    session: &mut Session<'_>,
    site: &str,
    filter: &Filter,
    reader: &mut Reader,
) -> Result<bool, HarvestError> {
    match read_by_searching(session, site, filter, reader) {
        Err(HarvestError::Fetch(FetchError::Status {
            status: status @ (400 | 404 | 409), ..
        })) => {
            // Some sites have no search. Without a filter, their list of packages serves as well.
            if filter.is_empty() {
                return read_by_listing(session, site, reader).map(|()| true);
            }
            let problem = format!("the site's search rejects (status {status})");
            Err(refusal(
                site,
                &filter.shown(),
                &problem,
                "try the filter on the site's search page",
            ))
        }
        other => other,
    }
}

/// Reads all packages by searching; false if they changed meanwhile.
fn read_by_searching(
    session: &mut Session<'_>,
    site: &str,
    filter: &Filter,
    reader: &mut Reader,
) -> Result<bool, HarvestError> {
    let mut seen: BTreeSet<String> = BTreeSet::new();
    let mut stated_total = None;
    let mut page_sizes = ROWS.into_iter();
    let mut page_size = page_sizes.next().unwrap_or(1);
    let mut previous_last_id: Option<String> = None;

    loop {
        // Pages overlap by one package, which reveals a deletion that an addition hides in the count.
        let has_more = stated_total.is_some_and(|total| total > crate::import::count(seen.len()));
        let overlap_id = if has_more && page_size > 1 { previous_last_id.clone() } else { None };
        let start = seen.len() - usize::from(overlap_id.is_some());
        let query = format!("?{}&rows={page_size}&start={start}&sort=id+asc", filter.query());
        let result = match call_action(session, site, "package_search", &query) {
            Err(HarvestError::Fetch(error @ FetchError::TooLong { .. })) => {
                page_size = page_sizes.next().ok_or(error)?;
                continue;
            }
            other => other?,
        };

        let Some(total) = result.get("count").and_then(Value::number) else {
            return Err(bad_response(site, "package_search", "has no count"));
        };
        let has_total_changed = *stated_total.get_or_insert(total) != total;
        if has_total_changed {
            return Ok(false);
        }

        let packages = result.get("results").map_or_default(Value::items);
        check_filter(site, filter, total, packages)?;
        previous_last_id = id_to_overlap(packages);
        let Some(packages) = without_overlap(packages, overlap_id.as_deref(), &seen) else {
            return Ok(false);
        };

        let seen_before = seen.len();
        add_packages(site, packages, &mut seen, reader)?;
        let progress = SearchProgress {
            on_page: packages.len(),
            new_on_page: seen.len() - seen_before,
            received: crate::import::count(seen.len()),
            total,
        };
        if let ControlFlow::Break(is_consistent) = progress.check(site)? {
            return Ok(is_consistent);
        }
    }
}

/// Returns the id of the last package of a page, unless that is its only one.
fn id_to_overlap(packages: &[Value]) -> Option<String> {
    let [_, .., last] = packages else { return None };
    last.text_of("id").map(str::to_owned)
}

/// Removes the package by which a page overlaps the previous one. Returns `None` if the page begins
/// with an unseen package instead, which shows that the packages have shifted.
fn without_overlap<'a>(
    packages: &'a [Value],
    overlap_id: Option<&str>,
    seen: &BTreeSet<String>,
) -> Option<&'a [Value]> {
    let first_id = packages.first().and_then(|package| package.text_of("id"));
    match (overlap_id, first_id) {
        (Some(expected), Some(first)) if expected == first => {
            Some(packages.get(1..).unwrap_or_default())
        }
        (Some(_), Some(first)) if !seen.contains(first) => None,
        _ => Some(packages),
    }
}

/// The numbers of packages after a page of search results.
struct SearchProgress {
    on_page: usize,
    new_on_page: usize,
    /// The distinct packages on all pages so far.
    received: u64,
    /// The number that the site states.
    total: u64,
}

impl SearchProgress {
    /// Decides whether to request another page. It breaks with false if the packages have changed.
    fn check(&self, site: &str) -> Result<ControlFlow<bool>, HarvestError> {
        let Self { on_page, new_on_page, received, total } = *self;
        let has_repeats = new_on_page < on_page;

        // Some sites return the last page again for an offset past the end.
        let has_ended = on_page == 0 || (has_repeats && received == total);
        if has_ended && received < total {
            return Err(HarvestError::Half { address: site.to_owned(), came: received, total });
        }
        if has_ended {
            return Ok(ControlFlow::Break(received == total));
        }

        if new_on_page == 0 {
            let what = "repeated the same packages, so its paging does not work";
            return Err(bad_response(site, "package_search", what));
        }
        Ok(if has_repeats { ControlFlow::Break(false) } else { ControlFlow::Continue(()) })
    }
}

/// Reads the packages whose ids are not in `seen`, and adds their ids to it.
fn add_packages(
    site: &str,
    packages: &[Value],
    seen: &mut BTreeSet<String>,
    reader: &mut Reader,
) -> Result<(), HarvestError> {
    let before = seen.len();
    for (index, package) in packages.iter().enumerate() {
        let Some(id) = package.text_of("id") else {
            return Err(bad_response(site, "package_search", "has a package without an id"));
        };
        if seen.insert(id.to_owned()) {
            let path = Path::Root.item(before + index);
            reader.package(package, &path).map_err(|error| unreadable(site, error))?;
        }
    }
    Ok(())
}

/// Refuses results that show a mistyped filter, or a site that ignores it.
fn check_filter(
    site: &str,
    filter: &Filter,
    count: u64,
    packages: &[Value],
) -> Result<(), HarvestError> {
    if count == 0 && !filter.is_empty() {
        let hint = "check its spelling on the site's search page";
        return Err(refusal(site, &filter.shown(), "matches no dataset", hint));
    }

    let Some(wanted) = &filter.organization else { return Ok(()) };
    let is_of_other_organization = |package: &Value| {
        let Some(organization) = package.get("organization") else { return false };
        let matches_filter =
            |field| Some(organization.text_of(field)?.eq_ignore_ascii_case(wanted));
        matches_filter("name") == Some(false) && matches_filter("id") != Some(true)
    };
    if packages.iter().any(is_of_other_organization) {
        let problem = "the site ignores: it returned another organisation's dataset";
        return Err(refusal(site, &filter.shown(), problem, HINT_EXPORT));
    }
    Ok(())
}

/// Reads all packages one by one, where there is no search.
fn read_by_listing(
    session: &mut Session<'_>,
    site: &str,
    reader: &mut Reader,
) -> Result<(), HarvestError> {
    let names = call_action(session, site, "package_list", "")?;
    for (index, name) in names.items().iter().enumerate() {
        let Some(name) = name.text() else {
            return Err(bad_response(site, "package_list", "contains values that are not names"));
        };
        read_package(session, site, name, index, reader)?;
    }
    Ok(())
}

/// Reads one package, which has this index in the harvest.
fn read_package(
    session: &mut Session<'_>,
    site: &str,
    id: &str,
    index: usize,
    reader: &mut Reader,
) -> Result<(), HarvestError> {
    let result = call_action(session, site, "package_show", &id_query(id))?;
    // DKAN wraps the package in a list.
    let mut packages = result.items().iter();
    packages
        .try_for_each(|package| reader.package(package, &Path::Root.item(index)))
        .map_err(|error| unreadable(site, error))
}

/// Calls an action of the API and returns its result.
fn call_action(
    session: &mut Session<'_>,
    site: &str,
    name: &str,
    query: &str,
) -> Result<Value, HarvestError> {
    let address = format!("{}{API}{name}{query}", site.trim_end_matches('/'));
    let document = session.document(&address, ACCEPT)?;
    let mut response = json::parse(&document.body, &mut session.remarks).map_err(|error| {
        let server_error = str::from_utf8(&document.body).ok().and_then(rdf::server_error);
        bad_response(site, name, &format!("is not JSON ({})", server_error.unwrap_or(error)))
    })?;
    session.remarks.truncate(FINDINGS_MAX);

    let success = response.get("success").map(|success| &success.kind);
    if success != Some(&Kind::Bool(true)) {
        let message = response.get("error").and_then(|error| error.text_of("message"));
        let what = format!("is an error: {}", message.unwrap_or("no message"));
        return Err(bad_response(site, name, &what));
    }

    let Kind::Object(members) = &mut response.kind else {
        return Err(bad_response(site, name, "is not a JSON object"));
    };
    let Some(index) = members.iter().position(|(name, _)| name == "result") else {
        return Err(bad_response(site, name, "has no result"));
    };
    let (_, result) = members.swap_remove(index);
    Ok(result)
}

fn bad_response(site: &str, action: &str, what: &str) -> HarvestError {
    HarvestError::Answer {
        address: site.to_owned(),
        what: format!("is a CKAN site whose response to {action} {what}"),
        hint: "check the response in a browser; if the site offers DCAT (/catalog.ttl), use that \
            URL",
    }
}

#[cfg(test)]
mod tests;
