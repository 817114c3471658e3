//! Harvests a CKAN site through its Action API.
//!
//! The API is preferred even if the site also offers DCAT (ckanext-dcat). It returns every field
//! and a thousand packages per request, while the DCAT export omits extras that its profile does
//! not define. To harvest the DCAT export instead, use its URL: `/catalog.ttl`.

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

    let mut sites = scope.sites();
    let Some(site) = sites.find_map(|site| find(session, site).transpose()).transpose()? else {
        return Ok(None);
    };

    let unsupported = |filter: &str| {
        refusal(address, filter, "cannot be passed on to CKAN's package search", HINT_SUPPORTED)
    };
    let mut filter = scope.filter().map_err(|parameter| unsupported(&parameter))?;

    let mut package = None;
    match &scope.subject {
        Subject::Site => {}
        Subject::Organization(id) => {
            filter.require("organization", &name_of(session, &site, "organization_show", id)?);
        }
        Subject::Group(id) => filter.require("groups", &name_of(session, &site, "group_show", id)?),
        Subject::Package(id) if filter.is_empty() => package = Some(id.as_str()),
        Subject::Package(_) => return Err(unsupported(&filter.shown())),
        Subject::Other(path) => return Err(unsupported(path)),
    }
    read(session, &site, package, &filter).map(Some)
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
        !value.is_empty()
            && (FACETS.contains(&&**name) || (is_json && matches!(&**name, "q" | "fq")))
    });
    match ignored {
        Some((name, value)) if find(session, site)?.is_some() => {
            let filter = format!("{name}={value}");
            Err(refusal(address, &filter, "is ignored by CKAN's DCAT export", HINT_SUPPORTED))
        }
        _ => Ok(()),
    }
}

/// Returns the name of an organisation or a group. The search index does not have their ids.
fn name_of(
    session: &mut Session<'_>,
    site: &Site,
    show: &str,
    id: &str,
) -> Result<String, HarvestError> {
    if !is_uuid(id) {
        return Ok(id.to_owned());
    }
    let group = action(session, &site.address, show, &id_query(id))?;
    let name =
        group.text_of("name").ok_or_else(|| bad_response(&site.address, show, "has no name"))?;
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
fn find(session: &mut Session<'_>, address: &str) -> Result<Option<Site>, HarvestError> {
    let status = match action(session, address, "status_show", "") {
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
fn read(
    session: &mut Session<'_>,
    site: &Site,
    package: Option<&str>,
    filter: &Filter,
) -> Result<Page, HarvestError> {
    let address = &site.address;
    let import = |error| unreadable(address, error);
    for _ in 0..ATTEMPTS_MAX {
        session.remarks.clear();
        let mut reader = Reader::new(Some(address)).map_err(import)?;
        reader.site(site.title.as_deref(), site.about.as_deref()).map_err(import)?;
        let done = match package {
            Some(id) => show(session, address, id, 0, &mut reader).map(|()| true),
            None => search_or_list(session, address, filter, &mut reader),
        };
        if done? {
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
    match search(session, site, filter, reader) {
        Err(HarvestError::Fetch(FetchError::Status {
            status: status @ (400 | 404 | 409), ..
        })) => {
            if filter.is_empty() {
                return list(session, site, reader).map(|()| true);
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
fn search(
    session: &mut Session<'_>,
    site: &str,
    filter: &Filter,
    reader: &mut Reader,
) -> Result<bool, HarvestError> {
    let mut seen: BTreeSet<String> = BTreeSet::new();
    let mut total = None;
    let mut page_sizes = ROWS.into_iter();
    let mut page_size = page_sizes.next().unwrap_or(1);
    let mut last: Option<String> = None;
    loop {
        // Pages overlap by one package, which reveals a deletion that an addition hides in the count.
        let can_overlap = page_size > 1 && total > Some(crate::import::count(seen.len()));
        let overlap = if can_overlap { last.clone() } else { None };
        let start = seen.len() - usize::from(overlap.is_some());
        let query = format!("?{}&rows={page_size}&start={start}&sort=id+asc", filter.query());
        let result = match action(session, site, "package_search", &query) {
            Err(HarvestError::Fetch(error @ FetchError::TooLong { .. })) => {
                page_size = page_sizes.next().ok_or(error)?;
                continue;
            }
            other => other?,
        };

        let count = result.get("count").and_then(Value::number);
        let Some(count) = count else {
            return Err(bad_response(site, "package_search", "has no count"));
        };
        if *total.get_or_insert(count) != count {
            return Ok(false);
        }

        let packages = result.get("results").map_or_default(Value::items);
        check_filter(site, filter, count, packages)?;
        last = packages
            .iter()
            .skip(1)
            .next_back()
            .and_then(|package| package.text_of("id"))
            .map(str::to_owned);
        let packages = match (overlap, packages.first().and_then(|package| package.text_of("id"))) {
            (Some(expected), Some(first)) if expected == first => {
                packages.get(1..).unwrap_or_default()
            }
            (Some(_), Some(first)) if !seen.contains(first) => return Ok(false),
            _ => packages,
        };

        let before = seen.len();
        add_packages(site, packages, &mut seen, reader)?;

        let came = crate::import::count(seen.len());
        let has_repeats = seen.len() - before < packages.len();
        // Some sites return the last page again for an offset past the end.
        if packages.is_empty() || (has_repeats && came == count) {
            return match came.cmp(&count) {
                core::cmp::Ordering::Less => {
                    Err(HarvestError::Half { address: site.to_owned(), came, total: count })
                }
                core::cmp::Ordering::Equal => Ok(true),
                core::cmp::Ordering::Greater => Ok(false),
            };
        }

        if seen.len() == before {
            let what = "repeated the same packages, so its paging does not work";
            return Err(bad_response(site, "package_search", what));
        }
        if has_repeats {
            return Ok(false);
        }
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
    for (at, package) in packages.iter().enumerate() {
        let Some(id) = package.text_of("id") else {
            return Err(bad_response(site, "package_search", "has a package without an id"));
        };
        if seen.insert(id.to_owned()) {
            let path = Path::Root.item(before + at);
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
    let is_other = |package: &Value| {
        let Some(organization) = package.get("organization") else { return false };
        let is_wanted = |field| Some(organization.text_of(field)?.eq_ignore_ascii_case(wanted));
        is_wanted("name") == Some(false) && is_wanted("id") != Some(true)
    };
    if packages.iter().any(is_other) {
        let problem = "the site ignores: it returned another organisation's dataset";
        return Err(refusal(site, &filter.shown(), problem, HINT_EXPORT));
    }
    Ok(())
}

/// Reads all packages one by one, where there is no search.
fn list(session: &mut Session<'_>, site: &str, reader: &mut Reader) -> Result<(), HarvestError> {
    let names = action(session, site, "package_list", "")?;
    for (at, name) in names.items().iter().enumerate() {
        let Some(name) = name.text() else {
            return Err(bad_response(site, "package_list", "contains values that are not names"));
        };
        show(session, site, name, at, reader)?;
    }
    Ok(())
}

/// Reads one package, the `at`th of the harvest.
fn show(
    session: &mut Session<'_>,
    site: &str,
    id: &str,
    at: usize,
    reader: &mut Reader,
) -> Result<(), HarvestError> {
    let result = action(session, site, "package_show", &id_query(id))?;
    // DKAN wraps the package in a list.
    let mut packages = result.items().iter();
    packages
        .try_for_each(|package| reader.package(package, &Path::Root.item(at)))
        .map_err(|error| unreadable(site, error))
}

/// Calls an action of the API and returns its result.
fn action(
    session: &mut Session<'_>,
    site: &str,
    name: &str,
    query: &str,
) -> Result<Value, HarvestError> {
    let address = format!("{}{API}{name}{query}", site.trim_end_matches('/'));
    let document = session.document(&address, ACCEPT)?;
    let mut answer = json::parse(&document.body, &mut session.remarks).map_err(|error| {
        let named = str::from_utf8(&document.body).ok().and_then(rdf::server_error);
        bad_response(site, name, &format!("is not JSON ({})", named.unwrap_or(error)))
    })?;
    session.remarks.truncate(FINDINGS_MAX);

    let success = answer.get("success").map(|success| &success.kind);
    if success != Some(&Kind::Bool(true)) {
        let message = answer.get("error").and_then(|error| error.text_of("message"));
        let what = format!("is an error: {}", message.unwrap_or("no message"));
        return Err(bad_response(site, name, &what));
    }

    let Kind::Object(members) = &mut answer.kind else {
        return Err(bad_response(site, name, "is not a JSON object"));
    };
    let result = members.iter().position(|(name, _)| name == "result");
    match result {
        Some(at) => Ok(members.swap_remove(at).1),
        None => Err(bad_response(site, name, "has no result")),
    }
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
