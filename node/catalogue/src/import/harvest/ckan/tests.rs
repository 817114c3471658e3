//! Tests of CKAN's filters, counts and non-public packages.

use serde_json::{Value, json};

use crate::check::noticed;
use crate::fetch::{Answer, Fetch, FetchError, Request};
use crate::import::harvest::tests::{
    CATALOGUE, Server, Site, harvest_from, import_file, import_with, iris, parameter, parameter_or,
    titles,
};
use crate::import::url::Url;
use crate::import::{Form, Harvest, HarvestError, ImportError, ImportOptions, Imported};
use crate::language::Language;

const SITE: &str = "https://portal.example/data";
const GRANNBY_UUID: &str = "00000000-0000-4000-8000-0000000000a1";

fn package(name: &str, organization: &str, group: &str, tag: &str) -> Value {
    json!({
        "id": name, "name": name, "title": name, "state": "active", "private": false,
        "organization": { "id": format!("id-{organization}"), "name": organization },
        "groups": [{ "name": group }], "tags": [{ "name": tag }],
    })
}

/// Returns a public package in which `field` is set to `value`.
fn package_with(name: &str, field: &str, value: Value) -> Value {
    let mut package = package(name, "provby", "water", "lakes");
    package[field] = value;
    package
}

fn ckan_response(result: &Value) -> String {
    json!({ "success": true, "result": result }).to_string()
}

#[derive(Clone, Copy, PartialEq)]
enum Filters {
    Applied,
    Ignored,
}

/// A shared portal that returns two packages at a time, as one with a low `rows_max` does.
fn portal(url: Url<'_>, filters: Filters) -> Result<String, u16> {
    let packages = [
        package("baths", "provby", "water", "lakes"),
        package("ferries", "grannby", "water", "boats"),
        package("schools", "provby", "people", "pupils"),
        package("wells", "provby", "water", "pumps"),
    ];
    let path = url.base.strip_prefix(SITE).ok_or(404_u16)?;
    let Some(action) = path.strip_prefix("/api/3/action/") else {
        return Ok("<!DOCTYPE html><html></html>".to_owned());
    };
    let id = parameter(url, "id");
    Ok(ckan_response(&match action {
        "status_show" => json!({ "site_title": "The county's portal" }),
        "organization_show" if id.as_deref() == Some(GRANNBY_UUID) => json!({ "name": "grannby" }),
        "package_list" => packages.iter().map(|package| package["name"].clone()).collect(),
        "package_show" => {
            packages.into_iter().find(|package| package["name"] == json!(id)).ok_or(404_u16)?
        }
        "package_search" => {
            let mut found = packages.to_vec();
            let clauses =
                ["q", "fq"].map(|name| parameter(url, name).unwrap_or_default()).join(" ");
            let applied = if filters == Filters::Applied { clauses.as_str() } else { "" };
            for clause in applied.split_whitespace() {
                let (field, value) = clause.split_once(':').unwrap_or(("name", clause));
                let pointer = match field {
                    "*" => continue,
                    "name" => "/name",
                    "organization" => "/organization/name",
                    "groups" => "/groups/0/name",
                    "tags" => "/tags/0/name",
                    _ => return Err(409),
                };
                found.retain(|one| one.pointer(pointer).unwrap() == value.trim_matches('"'));
            }
            let page: Vec<_> = found.iter().skip(parameter_or(url, "start", 0)).take(2).collect();
            json!({ "count": found.len(), "results": page })
        }
        _ => return Err(404),
    }))
}

fn harvest_portal(path: &str) -> Result<Harvest, HarvestError> {
    harvest_from(&Server(|url: Url<'_>| portal(url, Filters::Applied)), &format!("{SITE}{path}"))
}

const ALL_DATASETS: &str = "baths ferries schools wells";
const DATASETS_OF_PROVBY: &str = "baths schools wells";
const DATASETS_OF_GRANNBY: &str = "ferries";

/// Asserts which datasets a path on the portal gives, and that the catalogue is the portal itself.
#[track_caller]
fn assert_harvests(path: &str, expected_titles: &str) {
    let harvest = harvest_portal(path).unwrap_or_else(|error| panic!("{path}: {error}"));
    assert_eq!(titles(&harvest.imported).join(" "), expected_titles, "{path}");
    assert!(iris(&harvest).contains(&SITE), "{path}");
}

#[test]
fn parameters_that_are_not_filters_are_ignored() {
    for path in [
        "",
        "/dataset/?page=2&sort=name+asc&q=&_tags_limit=0&utm_source=mail",
        "/api/3/action/package_search?rows=1&start=3&facet.field=tags",
    ] {
        assert_harvests(path, ALL_DATASETS);
    }
}

#[test]
fn an_organisation_in_a_url_selects_its_datasets() {
    for path in [
        "/api/3/action/package_search?fq=organization:provby",
        "/api/action/package_search?q=organization%3Aprovby&rows=1",
        "/api/3/action/organization_show?id=provby&include_datasets=true",
        "/dataset/?organization=provby",
        "/organization/provby",
        "/en_GB/organization/about/provby",
    ] {
        assert_harvests(path, DATASETS_OF_PROVBY);
    }
    assert_harvests("/api/3/action/package_search?organization=grannby", DATASETS_OF_GRANNBY);
    assert_harvests(&format!("/organization/{GRANNBY_UUID}"), DATASETS_OF_GRANNBY);
}

#[test]
fn a_group_in_a_url_selects_its_datasets() {
    assert_harvests("/api/3/action/group_package_show?id=people", "schools");
    assert_harvests("/group/water", "baths ferries wells");
}

#[test]
fn a_tag_in_a_url_selects_its_datasets() {
    assert_harvests("/api/3/action/package_search?fq_list=tags:boats", "ferries");
    assert_harvests("/?tags=boats", "ferries");
}

#[test]
fn a_name_in_a_url_selects_that_dataset() {
    assert_harvests("/api/3/action/package_show?id=wells", "wells");
    assert_harvests("/sv/api/3/action/package_show?id=wells", "wells");
    assert_harvests("/dataset?q=schools", "schools");
    assert_harvests("/dataset/baths", "baths");
}

#[test]
fn several_filters_in_a_url_all_apply() {
    let search = "/api/3/action/package_search";

    assert_harvests(&format!("{search}?fq=organization:provby&fq=groups:water"), "baths wells");
    assert_harvests("/dataset?groups=water&organization=provby&tags=lakes#results", "baths");
    assert_harvests("/sv/organization/provby/?groups=people", "schools");
}

#[test]
fn a_filter_that_cannot_be_applied_is_refused_by_name() {
    for (path, named) in [
        ("/api/3/action/package_search?owner=provby", "`owner=provby`"),
        ("/api/3/action/resource_show?id=7", "`id=7`"),
        ("/api/3/action/package_show?id=wells&fq=tags:boats", "`fq=tags:boats`"),
        ("/api/3/rest/dataset/wells", "`api/3/rest/dataset/wells`"),
        ("/dataset/baths/resource/7", "`resource/7`"),
        ("/dataset?colour=red", "`fq=colour:\"red\"`, which the site's search rejects"),
        ("/organization/provbi", "`fq=organization:\"provbi\"`, which matches no dataset"),
        ("/catalog.ttl?organization=provby", "`organization=provby`, which is ignored"),
        ("/data.json?fq=organization:provby", "`fq=organization:provby`, which is ignored"),
    ] {
        let error = harvest_portal(path).unwrap_err().to_string();
        assert!(error.contains(named), "{path}: {error}");
    }
}

#[test]
fn a_site_that_ignores_the_organisation_is_refused() {
    let site = Server(|url: Url<'_>| portal(url, Filters::Ignored));

    for path in ["/organization/provby", "/api/3/action/package_search?fq=organization:provby"] {
        let error = harvest_from(&site, &format!("{SITE}{path}")).unwrap_err();
        assert!(error.to_string().contains("which the site ignores"), "{error}");
    }
}

#[test]
fn content_negotiation_does_not_drop_the_filter() {
    let unfiltered_rdf = "<https://portal.example/all> a <http://www.w3.org/ns/dcat#Dataset> .";
    let site_with_rdf_at_its_root = Server(|url: Url<'_>| match url.base {
        SITE => Ok(unfiltered_rdf.to_owned()),
        _ => portal(url, Filters::Applied),
    });
    let address = format!("{SITE}?organization=grannby");

    let harvest = harvest_from(&site_with_rdf_at_its_root, &address).unwrap();

    assert_eq!(titles(&harvest.imported), [DATASETS_OF_GRANNBY]);
}

/// Redirects every other host to the portal's root, without the path and the query.
struct RedirectToPortalRoot;

impl Fetch for RedirectToPortalRoot {
    fn get(&self, request: &Request<'_>) -> Result<Answer, FetchError> {
        let address = if request.address.starts_with(SITE) { request.address } else { SITE };
        let server = Server(|url: Url<'_>| portal(url, Filters::Applied));
        server.get(&Request { address, ..request.clone() })
    }
}

#[test]
fn a_redirect_does_not_drop_the_filter() {
    let old_address = "https://old.example/organization/provby?groups=water";

    let harvest = harvest_from(&RedirectToPortalRoot, old_address).unwrap();

    assert_eq!(titles(&harvest.imported), ["baths", "wells"]);
}

/// One public package with two hidden resources, five private, two draft and one deleted package.
fn one_public_and_eight_hidden_packages() -> Vec<Value> {
    let mut open = package_with(
        "open",
        "resources",
        json!([
            { "id": "1", "url": "https://provby.example/open.csv", "state": "active" },
            { "id": "2", "url": "https://provby.example/secret.csv", "state": "deleted" },
            { "id": "3", "url": "https://provby.example/secret.xls", "private": "True" },
        ]),
    );
    open["tags"] = json!([{ "name": "secret", "state": "deleted" }]);
    open["extras"] = json!([
        { "key": "old", "value": "secret", "state": "deleted" },
        { "key": "state", "value": "Norrland" },
    ]);
    open["private"] = json!("False");
    vec![
        open,
        package_with("secret1", "private", json!(true)),
        package_with("secret2", "private", json!("True")),
        package_with("secret3", "private", json!(1)),
        package_with("secret4", "capacity", json!("private")),
        package_with("secret5", "extras", json!([{ "key": "private", "value": "true" }])),
        package_with("secret6", "state", json!("draft")),
        package_with("secret7", "state", json!("draft-complete")),
        package_with("secret8", "state", json!("Deleted")),
    ]
}

fn assert_only_public(imported: &Imported) {
    assert_eq!((titles(imported), imported.distributions), (vec!["open".to_owned()], 1));
    assert!(!format!("{imported:?}").contains("secret"), "{imported:?}");
    assert_eq!(
        noticed(&imported.warnings[0], Language::English).message,
        "left out as not public in CKAN: 5 private datasets; 2 draft datasets; 1 deleted dataset; \
         2 private, draft or deleted resources"
    );
}

#[test]
fn packages_that_are_not_public_are_left_out_of_every_kind_of_file() {
    let packages = one_public_and_eight_hidden_packages();
    let search = json!({ "count": 9, "results": packages });
    let organization = json!({ "name": "provby", "is_organization": true, "packages": packages });
    let bare_packages: Vec<String> = packages.iter().map(Value::to_string).collect();
    let package_responses: Vec<String> = packages.iter().map(ckan_response).collect();
    let as_ckan = ImportOptions { format: Some(Form::Ckan), ..ImportOptions::default() };

    for file in [
        ckan_response(&search),
        search.to_string(),
        ckan_response(&json!(packages)),
        json!(packages).to_string(),
        bare_packages.join("\n"),
        package_responses.join("\n"),
        format!("[{}]", package_responses.join(",")),
        ckan_response(&organization),
        json!([organization]).to_string(),
    ] {
        assert_only_public(&import_with(&file, &as_ckan).unwrap());
    }
}

#[test]
fn a_file_with_only_private_packages_is_refused() {
    let private = package_with("secret1", "private", json!(true));

    let error = import_file(&ckan_response(&private)).unwrap_err();

    assert!(error.to_string().contains("every package is private"), "{error}");
}

#[test]
fn a_package_that_dkan_marks_as_published_is_public() {
    let package = json!({ "id": "1", "title": "a", "private": "Published", "state": "Active" });

    assert_eq!(import_file(&ckan_response(&package)).unwrap().warnings, []);
}

#[test]
fn packages_that_are_not_public_are_left_out_of_a_site() {
    let packages = one_public_and_eight_hidden_packages();
    let site = Server(|url: Url<'_>| {
        let start = parameter_or(url, "start", 0);
        Ok(ckan_response(&json!({ "count": 9, "results": packages[start..] })))
    });

    for address in ["https://portal.example/api/3", "https://files.example/dump.json"] {
        let harvest = harvest_from(&site, address).unwrap();
        assert_only_public(&harvest.imported);
    }
}

/// Returns one page of a search that counts three packages in all.
fn page_of_three_results(names: &[&str]) -> String {
    let results: Vec<_> = names.iter().map(|name| package(name, "provby", "a", "b")).collect();
    ckan_response(&json!({ "count": 3, "results": results }))
}

#[test]
fn a_saved_search_with_fewer_packages_than_it_counts_is_refused() {
    let error = import_file(&page_of_three_results(&["a", "b"])).unwrap_err();

    let expected = "this is one page of several: it has 2 of the catalogue's 3 entries";
    assert_eq!(error.to_string(), expected);
}

#[test]
fn a_partial_saved_search_that_is_declared_whole_gives_a_warning() {
    let declared_whole = ImportOptions { is_whole: true, ..ImportOptions::default() };

    let imported = import_with(&page_of_three_results(&["a", "b"]), &declared_whole).unwrap();

    assert_eq!(imported.warnings[0].rule(), "one-page");
}

#[test]
fn the_pages_of_a_saved_search_are_read_from_one_file() {
    let pages = [page_of_three_results(&["a", "b"]), page_of_three_results(&["c"])];

    let imported = import_file(&pages.join("\n")).unwrap();

    assert_eq!(titles(&imported), ["a", "b", "c"]);
}

#[test]
fn a_repeated_page_does_not_complete_a_saved_search() {
    let page = page_of_three_results(&["a", "b"]);

    let error = import_file(&format!("{page}\n{page}")).unwrap_err();

    assert!(error.to_string().starts_with("this is one page of several"), "{error}");
}

#[test]
fn a_partial_saved_search_at_a_url_fails_the_harvest() {
    let page = page_of_three_results(&["a", "b"]);
    let site = Site::default().page(CATALOGUE, "application/json", &page);

    let error = site.harvest(CATALOGUE).unwrap_err();

    assert!(matches!(error, HarvestError::Half { came: 2, total: 3, .. }), "{error}");
}

#[test]
fn a_saved_organisation_with_fewer_packages_than_it_counts_is_refused() {
    let packages = [package("a", "provby", "a", "b")];
    let organization =
        json!({ "is_organization": true, "package_count": 11, "packages": packages });

    let error = import_file(&ckan_response(&organization)).unwrap_err();

    assert_eq!(error, ImportError::incomplete(1, Some(11)));
}
