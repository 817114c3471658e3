//! Tests of CKAN's filters, counts and non-public packages.

use serde_json::{Value, json};

use crate::check::noticed;
use crate::fetch::{Answer, Fetch, FetchError, Request};
use crate::import::harvest::tests::{
    AT, Server, Site, harvest_from, import_file, iris, number, parameter, titles,
};
use crate::import::url::Url;
use crate::import::{Form, Harvest, HarvestError, ImportError, Imported};
use crate::language::Language;

const SITE: &str = "https://portal.example/data";
const UUID: &str = "00000000-0000-4000-8000-0000000000a1";

fn package(name: &str, organization: &str, group: &str, tag: &str) -> Value {
    json!({
        "id": name, "name": name, "title": name, "state": "active", "private": false,
        "organization": { "id": format!("id-{organization}"), "name": organization },
        "groups": [{ "name": group }], "tags": [{ "name": tag }],
    })
}

/// Returns a public package in which `field` is set to `value`.
fn with(name: &str, field: &str, value: Value) -> Value {
    let mut package = package(name, "provby", "water", "lakes");
    package[field] = value;
    package
}

fn response(result: &Value) -> String {
    json!({ "success": true, "result": result }).to_string()
}

/// A shared portal that returns two packages at a time, as one with a low `rows_max` does.
fn portal(url: Url<'_>, applies_filters: bool) -> Result<String, u16> {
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
    Ok(response(&match action {
        "status_show" => json!({ "site_title": "The county's portal" }),
        "organization_show" if id.as_deref() == Some(UUID) => json!({ "name": "grannby" }),
        "package_list" => packages.iter().map(|package| package["name"].clone()).collect(),
        "package_show" => {
            packages.into_iter().find(|package| package["name"] == json!(id)).ok_or(404_u16)?
        }
        "package_search" => {
            let mut found = packages.to_vec();
            let clauses =
                ["q", "fq"].map(|name| parameter(url, name).unwrap_or_default()).join(" ");
            let applied = if applies_filters { clauses.as_str() } else { "" };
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
            let page: Vec<_> = found.iter().skip(number(url, "start", 0)).take(2).collect();
            json!({ "count": found.len(), "results": page })
        }
        _ => return Err(404),
    }))
}

fn harvest_portal(path: &str) -> Result<Harvest, HarvestError> {
    harvest_from(&Server(|url: Url<'_>| portal(url, true)), &format!("{SITE}{path}"))
}

#[test]
fn filters_in_a_url_are_passed_on() {
    // Of the four packages in `portal`, only "ferries" belongs to another organisation, "grannby".
    let all = "baths ferries schools wells";
    let provby = "baths schools wells";
    for (path, expected) in [
        ("", all),
        ("/dataset/?page=2&sort=name+asc&q=&_tags_limit=0&utm_source=mail", all),
        ("/api/3/action/package_search?rows=1&start=3&facet.field=tags", all),
        ("/api/3/action/package_search?fq=organization:provby", provby),
        ("/api/action/package_search?q=organization%3Aprovby&rows=1", provby),
        ("/api/3/action/package_search?fq=organization:provby&fq=groups:water", "baths wells"),
        ("/api/3/action/package_search?fq_list=tags:boats", "ferries"),
        ("/api/3/action/package_search?organization=grannby", "ferries"),
        ("/api/3/action/organization_show?id=provby&include_datasets=true", provby),
        ("/api/3/action/group_package_show?id=people", "schools"),
        ("/api/3/action/package_show?id=wells", "wells"),
        ("/sv/api/3/action/package_show?id=wells", "wells"),
        ("/dataset/?organization=provby", provby),
        ("/dataset?groups=water&organization=provby&tags=lakes#results", "baths"),
        ("/dataset?q=schools", "schools"),
        ("/?tags=boats", "ferries"),
        ("/organization/provby", provby),
        ("/sv/organization/provby/?groups=people", "schools"),
        ("/en_GB/organization/about/provby", provby),
        (&format!("/organization/{UUID}"), "ferries"),
        ("/group/water", "baths ferries wells"),
        ("/dataset/baths", "baths"),
    ] {
        let read = harvest_portal(path).unwrap_or_else(|error| panic!("{path}: {error}"));
        assert_eq!(titles(&read.imported).join(" "), expected, "{path}");
        assert!(iris(&read).contains(&SITE), "{path}");
    }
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
    for path in ["/organization/provby", "/api/3/action/package_search?fq=organization:provby"] {
        // With `false`, the portal returns every package, whatever the filter.
        let site = Server(|url: Url<'_>| portal(url, false));
        let error = harvest_from(&site, &format!("{SITE}{path}")).unwrap_err();
        assert!(error.to_string().contains("which the site ignores"), "{error}");
    }
}

#[test]
fn content_negotiation_does_not_drop_the_filter() {
    // The site's root returns RDF for the whole catalogue, which must not be used.
    let site = Server(|url: Url<'_>| match url.base {
        SITE => {
            Ok("<https://portal.example/all> a <http://www.w3.org/ns/dcat#Dataset> .".to_owned())
        }
        _ => portal(url, true),
    });
    let read = harvest_from(&site, &format!("{SITE}?organization=grannby")).unwrap();
    assert_eq!(titles(&read.imported), ["ferries"]);
}

#[test]
fn a_redirect_does_not_drop_the_filter() {
    struct Moved;
    // Every other address redirects to the portal's root, without the path and the query.
    impl Fetch for Moved {
        fn get(&self, request: &Request<'_>) -> Result<Answer, FetchError> {
            let address = if request.address.starts_with(SITE) { request.address } else { SITE };
            Server(|url: Url<'_>| portal(url, true)).get(&Request { address, ..request.clone() })
        }
    }
    let read =
        harvest_from(&Moved, "https://old.example/organization/provby?groups=water").unwrap();
    assert_eq!(titles(&read.imported), ["baths", "wells"]);
}

/// One public package with two hidden resources, five private, two draft and one deleted package.
fn mixed_packages() -> Vec<Value> {
    let mut open = with(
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
        with("secret1", "private", json!(true)),
        with("secret2", "private", json!("True")),
        with("secret3", "private", json!(1)),
        with("secret4", "capacity", json!("private")),
        with("secret5", "extras", json!([{ "key": "private", "value": "true" }])),
        with("secret6", "state", json!("draft")),
        with("secret7", "state", json!("draft-complete")),
        with("secret8", "state", json!("Deleted")),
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
    let packages = mixed_packages();
    let search = json!({ "count": 9, "results": packages });
    let lines = |write: fn(&Value) -> String| packages.iter().map(write).collect::<Vec<_>>();
    let organization = json!({ "name": "provby", "is_organization": true, "packages": packages });
    for file in [
        response(&search),
        search.to_string(),
        response(&json!(packages)),
        json!(packages).to_string(),
        lines(Value::to_string).join("\n"),
        lines(response).join("\n"),
        format!("[{}]", lines(response).join(",")),
        response(&organization),
        json!([organization]).to_string(),
    ] {
        assert_only_public(&import_file(&file, Some(Form::Ckan), false).unwrap());
    }

    let error = import_file(&response(&packages[1]), None, false).unwrap_err();
    assert!(error.to_string().contains("every package is private"), "{error}");

    // DKAN writes "Published" in `private` for a public dataset.
    let dkan = json!({ "id": "1", "title": "a", "private": "Published", "state": "Active" });
    assert_eq!(import_file(&response(&dkan), None, false).unwrap().warnings, []);
}

#[test]
fn packages_that_are_not_public_are_left_out_of_a_site() {
    let site = Server(|url: Url<'_>| {
        let results = mixed_packages().split_off(number(url, "start", 0));
        Ok(response(&json!({ "count": 9, "results": results })))
    });
    for address in ["https://portal.example/api/3", "https://files.example/dump.json"] {
        assert_only_public(&harvest_from(&site, address).unwrap().imported);
    }
}

#[test]
fn a_saved_search_must_have_as_many_packages_as_it_counts() {
    let page = |names: &[&str]| {
        let results: Vec<_> = names.iter().map(|name| package(name, "provby", "a", "b")).collect();
        response(&json!({ "count": 3, "results": results }))
    };
    let first = page(&["a", "b"]);
    let second = page(&["c"]);

    let error = import_file(&first, None, false).unwrap_err();
    assert_eq!(
        error.to_string(),
        "this is one page of several: it has 2 of the catalogue's 3 entries"
    );
    // With `true`, a partial file is accepted with a warning.
    assert_eq!(import_file(&first, None, true).unwrap().warnings[0].rule(), "one-page");

    let both = import_file(&format!("{first}\n{second}"), None, false).unwrap();
    assert_eq!(titles(&both), ["a", "b", "c"]);
    // The same page twice has four packages, but only two different ones.
    let twice = import_file(&format!("{first}\n{first}"), None, false);
    assert!(twice.unwrap_err().to_string().starts_with("this is one page of several"));

    let saved = Site::default().page(AT, "application/json", &first).harvest(AT);
    assert!(matches!(saved, Err(HarvestError::Half { came: 2, total: 3, .. })));

    let organization = json!({
        "is_organization": true, "package_count": 11, "packages": [package("a", "provby", "a", "b")],
    });
    let cut = import_file(&response(&organization), None, false);
    assert_eq!(cut.unwrap_err(), ImportError::incomplete(1, Some(11)));
}
