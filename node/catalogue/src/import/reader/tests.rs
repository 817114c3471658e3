//! Tests of the import formats that are not RDF.

use std::collections::BTreeMap;

use dela_protocol::dcat::Resource;
use dela_protocol::id::AgencyId;

use crate::import::{Form, ImportError, ImportOptions, Imported, read};
use crate::rdf::Remark;

fn import(text: &str) -> Result<Imported, ImportError> {
    import_with(text, &ImportOptions::default())
}

fn import_as_ckan(text: &str) -> Imported {
    let options = ImportOptions { format: Some(Form::Ckan), ..ImportOptions::default() };
    import_with(text, &options).unwrap()
}

fn import_with(text: &str, options: &ImportOptions) -> Result<Imported, ImportError> {
    read(text.as_bytes(), options, &AgencyId::of_inception(b"a fictional agency"))
}

fn sorted_titles(imported: &Imported) -> Vec<String> {
    resources_by_title(imported).into_keys().collect()
}

fn resource_titled(imported: &Imported, title: &str) -> Resource {
    resources_by_title(imported).remove(title).unwrap()
}

fn resources_by_title(imported: &Imported) -> BTreeMap<String, Resource> {
    let resources = imported.entries.iter().map(|entry| Resource::of(&entry.description));
    resources.map(|one| (one.title_in(&["en"]).unwrap_or("-").to_owned(), one)).collect()
}

/// Returns the objects of every property whose IRI ends in `property`.
fn property_values<'a>(imported: &'a Imported, property: &str) -> Vec<&'a str> {
    let entries = imported.entries.iter();
    let triples = entries.flat_map(|entry| entry.description.triples());
    triples
        .filter(|(_, predicate, _)| predicate.ends_with(property))
        .filter_map(|(_, _, object)| object.text())
        .collect()
}

fn warnings_of_rule<'a>(imported: &'a Imported, rule: &str) -> Vec<&'a Remark> {
    imported.warnings.iter().filter(|remark| remark.rule() == rule).collect()
}

const DATA_JSON: &str = r#"{
  "@context": "https://project-open-data.cio.gov/v1.1/schema/catalog.jsonld",
  "conformsTo": "https://project-open-data.cio.gov/v1.1/schema",
  "dataset": [
    {
      "@type": "dcat:Dataset",
      "title": "Gauges",
      "identifier": "gauges-1",
      "accessLevel": "restricted public",
      "bureauCode": ["018:10"],
      "dataQuality": true,
      "modified": "2024-05-01",
      "license": "https://creativecommons.org/publicdomain/zero/1.0/",
      "temporal": "2009-09-01T12:00:00Z/2010-05-31T12:00:00Z",
      "spatial": "-83.7,42.2,-82.9,42.7",
      "theme": ["water"],
      "keyword": ["gauge", "water"],
      "publisher": {"name": "Bureau of Water", "subOrganizationOf": {"name": "Exampleland"}},
      "contactPoint": {"fn": "Jo Doe", "hasEmail": "mailto:jo@example.org"},
      "isPartOf": "collection-1",
      "ourOwn": {"a": [1, "b"]},
      "distribution": [
        {"downloadURL": "https://example.org/g.csv", "mediaType": "text/csv", "format": "CSV"}
      ]
    },
    {
      "title": 707,
      "identifier": "collection-1",
      "spatial": null,
      "isPartOf": "nowhere",
      "temporal": "last year"
    },
    {},
    {"@id": "https://example.org/c", "title": "Named", "spatial": "Exampleland"}
  ]
}"#;

#[test]
fn a_data_json_gives_an_entry_for_each_dataset_that_is_not_empty() {
    let imported = import(DATA_JSON).unwrap();

    assert_eq!(imported.format, Form::DcatUs);
    assert_eq!(imported.entries.len(), 4, "the catalogue and three of the four datasets");
    assert_eq!(imported.not_carried.triples, 0);
}

#[test]
fn the_fields_of_a_data_json_become_dcat_properties() {
    let gauges = resource_titled(&import(DATA_JSON).unwrap(), "Gauges");

    assert_eq!(gauges.identifier, ["gauges-1"]);
    assert_eq!(gauges.publisher[0].name[0].text, "Bureau of Water");
    assert_eq!(gauges.contact_point[0].email, ["jo@example.org"]);
    assert_eq!(gauges.temporal[0].start.as_deref(), Some("2009-09-01T12:00:00Z"));
    assert_eq!(gauges.distribution[0].format, ["CSV"]);
    assert!(gauges.distribution[0].media_type[0].ends_with("media-types/text/csv"));
    assert!(gauges.access_rights[0].ends_with("access-right/RESTRICTED"));
}

#[test]
fn only_a_dataset_without_an_id_gets_a_generated_iri() {
    let imported = import(DATA_JSON).unwrap();

    assert!(resource_titled(&imported, "Gauges").iri.starts_with("urn:dela:"));
    assert_eq!(resource_titled(&imported, "Named").iri, "https://example.org/c");
}

#[test]
fn a_place_in_a_data_json_is_a_name_or_a_box() {
    let imported = import(DATA_JSON).unwrap();

    assert_eq!(resource_titled(&imported, "Named").spatial, ["Exampleland"]);
    assert!(property_values(&imported, "#bbox")[0].starts_with("POLYGON((-83.7 42.2,"));
}

#[test]
fn fields_without_a_dcat_term_keep_their_own_names() {
    let imported = import(DATA_JSON).unwrap();

    assert_eq!(property_values(&imported, "schema#accessLevel"), ["restricted public"]);
    assert_eq!(property_values(&imported, "schema#bureauCode"), ["018:10"]);
    assert_eq!(property_values(&imported, "schema#dataQuality"), ["true"]);
    assert_eq!(property_values(&imported, "schema#ourOwn"), ["{\"a\":[1,\"b\"]}"]);
}

#[test]
fn a_collection_is_referred_to_by_its_generated_iri() {
    let imported = import(DATA_JSON).unwrap();

    let collection = resource_titled(&imported, "707");
    assert!(property_values(&imported, "/isPartOf").contains(&collection.iri.as_str()));
}

#[test]
fn bad_values_in_a_data_json_are_named_by_path_and_line() {
    let imported = import(DATA_JSON).unwrap();

    for (rule, path, line) in [
        ("json-value", "$.dataset[1].title", 27),
        ("json-null", "$.dataset[1].spatial", 29),
        ("json-part-of", "$.dataset[1].isPartOf", 30),
        ("json-temporal", "$.dataset[1].temporal", 31),
        ("json-dataset", "$.dataset[2]", 33),
        ("json-identifier", "$.dataset[3]", 34),
    ] {
        let warnings = warnings_of_rule(&imported, rule);
        assert_eq!(warnings.len(), 1, "{rule}");
        assert_eq!(warnings[0].subject, path);
        assert_eq!(warnings[0].line, Some(line), "{rule}");
    }
}

#[test]
fn an_iri_made_from_an_identifier_gives_no_warning() {
    let imported = import(DATA_JSON).unwrap();

    let warnings = warnings_of_rule(&imported, "entity-iri");
    assert!(warnings.len() <= 1, "only the catalogue has no identifier");
}

#[test]
fn the_order_of_the_datasets_in_a_data_json_does_not_matter() {
    let mut reversed: serde_json::Value = serde_json::from_str(DATA_JSON).unwrap();
    reversed["dataset"].as_array_mut().unwrap().reverse();

    assert_eq!(import(&reversed.to_string()).unwrap().entries, import(DATA_JSON).unwrap().entries);
}

#[test]
fn one_dataset_more_changes_no_other() {
    let new_dataset = serde_json::json!({"title": "More", "identifier": "more"});
    let mut extended: serde_json::Value = serde_json::from_str(DATA_JSON).unwrap();
    extended["dataset"].as_array_mut().unwrap().push(new_dataset);

    let before = import(DATA_JSON).unwrap().entries;
    let after = import(&extended.to_string()).unwrap().entries;

    assert_eq!(after.len(), before.len() + 1);
    assert!(before.iter().all(|entry| after.contains(entry)));
}

/// A catalogue with a dataset, a service, a series and an inner catalogue.
const DATA_JSON_V3: &str = r#"{
  "@context": "https://resources.data.gov/dcat-us/3.0.0/schema", "@type": "Catalog",
  "title": "Outer", "publisher": {"@type": "Organization", "name": "Bureau"},
  "dataset": [{"@type": "Dataset", "identifier": "ds-1", "title": "Gauges",
    "identifierNote": {"a": 1},
    "contactPoint": {"fn": "Jo Doe", "hasEmail": "mailto:jo@example.org", "title": "Clerk"},
    "distribution": [{"downloadURL": "https://example.org/g.csv", "mediaType": "text/csv"}],
    "spatial": [{"@type": "Location", "geometry": "POINT(1 2)"}],
    "theme": ["water", {"@type": "Concept", "prefLabel": "Rivers"}]}],
  "service": [{"@id": "https://example.org/api", "title": "API",
    "endpointURL": ["https://example.org/api/v1"], "servesDataset": [{"identifier": "ds-1"}]}],
  "datasetSeries": [{"@id": "https://example.org/s", "title": "Years",
    "seriesMember": [{"identifier": "ds-1"}, {"identifier": "y-1", "title": "2001"}],
    "first": {"identifier": "y-1", "title": "2001"}}],
  "catalog": [{"title": "Inner", "dataset": [
    {"identifier": {"notation": "ds-2"}, "title": "Inside"}, {},
    {"identifier": "ds-1", "title": "Another"}]}]
}"#;

#[test]
fn everything_nested_in_a_version_3_data_json_becomes_an_entry() {
    let imported = import(DATA_JSON_V3).unwrap();

    let expected = ["2001", "API", "Another", "Gauges", "Inner", "Inside", "Outer", "Years"];
    assert_eq!(sorted_titles(&imported), expected);
    assert_eq!(imported.not_carried.triples, 0);
}

#[test]
fn the_fields_of_a_version_3_data_json_become_dcat_properties() {
    let imported = import(DATA_JSON_V3).unwrap();

    let gauges = resource_titled(&imported, "Gauges");
    assert_eq!(gauges.contact_point[0].email, ["jo@example.org"]);
    assert!(gauges.distribution[0].media_type[0].ends_with("media-types/text/csv"));
    assert_eq!(resource_titled(&imported, "Outer").publisher[0].name[0].text, "Bureau");
    assert_eq!(resource_titled(&imported, "Inside").identifier, ["ds-2"]);
    assert_eq!(property_values(&imported, "locn#geometry"), ["POINT(1 2)"]);
}

#[test]
fn references_by_identifier_in_a_version_3_data_json_become_iris() {
    let imported = import(DATA_JSON_V3).unwrap();

    let served_dataset = resource_titled(&imported, "Gauges");
    let series_member = resource_titled(&imported, "2001");
    assert_eq!(property_values(&imported, "#servesDataset"), [served_dataset.iri]);
    assert!(property_values(&imported, "#seriesMember").contains(&series_member.iri.as_str()));
}

#[test]
fn an_unknown_object_in_a_version_3_data_json_keeps_its_fields() {
    // A dataset has `"identifierNote": {"a": 1}`.
    let imported = import(DATA_JSON_V3).unwrap();

    assert!(property_values(&imported, "dcat-us#identifierNote").is_empty());
    assert_eq!(property_values(&imported, "dcat-us#a"), ["1"]);
}

#[test]
fn a_warning_in_an_inner_catalogue_has_its_whole_path() {
    let imported = import(DATA_JSON_V3).unwrap();

    assert_eq!(warnings_of_rule(&imported, "json-same-iri")[0].subject, "$.catalog[0].dataset[2]");
    assert_eq!(warnings_of_rule(&imported, "json-dataset")[0].subject, "$.catalog[0].dataset[1]");
}

#[test]
fn half_a_surrogate_pair_is_replaced_with_a_warning() {
    let line_of_title = 7;
    let text = DATA_JSON.replace("\"Gauges\"", "\"Water\\udc92s gauges\"");

    let imported = import(&text).unwrap();

    assert!(resources_by_title(&imported).contains_key("Water\u{FFFD}s gauges"));
    let warnings = warnings_of_rule(&imported, "json-escape");
    assert_eq!(warnings.len(), 1);
    assert_eq!(warnings[0].subject, "Water\\udc92s gauges");
    assert_eq!(warnings[0].line, Some(line_of_title));
}

pub(in crate::import) const PACKAGE: &str = r#"{
  "id": "6f1c", "name": "gauges", "title": "Gauges", "type": "dataset", "state": "active",
  "notes": "Levels of water", "metadata_created": "2023-01-02T03:04:05.123456",
  "metadata_modified": "2024-01-02T03:04:05.123456", "license_id": "cc-zero",
  "license_url": "http://creativecommons.org/publicdomain/zero/1.0/",
  "maintainer": "Jo Doe", "maintainer_email": "jo@example.org", "num_tags": 1,
  "author": "Al Roe", "private": false, "tracking_summary": {"total": 5},
  "tags": [{"name": "water", "display_name": "water"}],
  "organization": {"id": "o1", "name": "water", "title": "Bureau of Water"},
  "groups": [{"name": "nature", "title": "Nature"}],
  "extras": [
    {"key": "theme", "value": "[\"http://publications.europa.eu/resource/authority/data-theme/ENVI\"]"},
    {"key": "spatial", "value": "{\"type\":\"Point\",\"coordinates\":[20.2,63.8]}"},
    {"key": "temporal_start", "value": "2020-01-01"},
    {"key": "colour", "value": "blue"}
  ],
  "resources": [
    {"id": "r1", "name": "As CSV", "url": "https://example.org/g.csv", "format": "CSV",
     "size": 1234, "hash": "abc", "weight": 7}
  ]
}"#;

/// Imports `PACKAGE` from a search response, whose format is detected, and as a bare package.
fn ckan_package_imported_both_ways() -> [Imported; 2] {
    let search_response =
        format!("{{\"success\": true, \"result\": {{\"count\": 1, \"results\": [{PACKAGE}]}}}}");
    [import(&search_response).unwrap(), import_as_ckan(PACKAGE)]
}

#[test]
fn a_ckan_package_becomes_one_entry_without_warnings() {
    for imported in ckan_package_imported_both_ways() {
        assert_eq!(imported.format, Form::Ckan);
        assert_eq!(imported.entries.len(), 1);
        assert_eq!(imported.warnings, []);
    }
}

#[test]
fn the_fields_of_a_ckan_package_become_dcat_properties() {
    for imported in ckan_package_imported_both_ways() {
        let gauges = resource_titled(&imported, "Gauges");

        assert_eq!(gauges.identifier, ["6f1c"]);
        assert_eq!(gauges.publisher[0].name[0].text, "Bureau of Water");
        assert_eq!(gauges.contact_point[0].name, ["Jo Doe"]);
        assert_eq!(gauges.contact_point[0].email, ["jo@example.org"]);
        assert_eq!(gauges.modified.as_deref(), Some("2024-01-02T03:04:05.123456"));
        assert_eq!(gauges.temporal[0].start.as_deref(), Some("2020-01-01"));
        assert!(gauges.theme[0].ends_with("data-theme/ENVI"));
        assert_eq!(property_values(&imported, "locn#geometry").len(), 1);
    }
}

#[test]
fn a_ckan_resource_becomes_a_distribution() {
    for imported in ckan_package_imported_both_ways() {
        let distribution = &resource_titled(&imported, "Gauges").distribution[0];

        assert_eq!(distribution.access_url, ["https://example.org/g.csv"]);
        assert_eq!(distribution.license, ["http://creativecommons.org/publicdomain/zero/1.0/"]);
        assert_eq!(distribution.byte_size.as_deref(), Some("1234"));
    }
}

#[test]
fn ckan_fields_without_a_dcat_term_are_kept_by_name() {
    for imported in ckan_package_imported_both_ways() {
        let mut names = property_values(&imported, "schema.org/name");
        names.sort_unstable();

        // `id` is the resource's, which is in its IRI only if the site is known.
        assert_eq!(names, ["author", "colour", "id", "license_id", "name", "weight"]);
    }
}

#[test]
fn a_dump_of_ckan_has_a_package_on_each_line() {
    let first = PACKAGE.replace('\n', " ");
    let second = first.replace("6f1c", "7a2d").replace("Gauges", "More");

    let imported = import_as_ckan(&format!("{first}\n{second}\n"));

    assert_eq!(imported.entries.len(), 2);
}

#[test]
fn different_packages_that_share_a_uri_stay_apart() {
    let imported = import_as_ckan(
        r#"[{"id": "1", "title": "A", "uri": "https://example.org/a"},
            {"id": "1", "title": "A", "uri": "https://example.org/a"},
            {"id": "2", "title": "B", "uri": "https://example.org/a"}]"#,
    );

    assert_eq!(sorted_titles(&imported), ["A", "B"]);
    assert_eq!(resource_titled(&imported, "A").iri, "https://example.org/a");
    // B keeps the URI as a custom field.
    assert_eq!(property_values(&imported, "schema.org/value"), ["https://example.org/a"]);
    assert_eq!(warnings_of_rule(&imported, "json-same-iri")[0].subject, "$[2]");
}

pub(in crate::import) const FEED_PREFIXES: &str = "@prefix ldes: <https://w3id.org/ldes#> .
    @prefix tree: <https://w3id.org/tree#> .
    @prefix as: <https://www.w3.org/ns/activitystreams#> .
    @prefix xsd: <http://www.w3.org/2001/XMLSchema#> .
    @prefix dcat: <http://www.w3.org/ns/dcat#> .
    @prefix dct: <http://purl.org/dc/terms/> .
    @prefix foaf: <http://xmlns.com/foaf/0.1/> .
    @prefix : <https://example.org/> .\n";

/// Returns an activity of a feed. Its graph has the `statements` about `object`, if there are any.
fn activity(kind: &str, object: &str, date: &str, statements: Option<&str>) -> String {
    let name = format!("{object}-{date}");
    let graph = statements.map(|statements| format!("{name} {{ {object} {statements} . }}"));
    format!(
        "{name} a as:{kind} ; as:object {object} ;
            as:published \"{date}T00:00:00Z\"^^xsd:dateTime .
         {}\n",
        graph.unwrap_or_default()
    )
}

pub(in crate::import) fn create(object: &str, date: &str, statements: &str) -> String {
    activity("Create", object, date, Some(statements))
}

fn update(object: &str, date: &str, statements: &str) -> String {
    activity("Update", object, date, Some(statements))
}

pub(in crate::import) fn delete(object: &str, date: &str) -> String {
    activity("Delete", object, date, None)
}

/// Returns a feed that does not list its members.
fn feed_without_members(content: &str) -> String {
    format!("{FEED_PREFIXES} :feed a ldes:EventStream .\n{content}")
}

fn feed_of(activities: &[String]) -> String {
    let names: Vec<&str> = activities.iter().filter_map(|text| text.split(' ').next()).collect();
    let members = format!(":feed tree:member {} .\n", names.join(", "));
    feed_without_members(&(members + &activities.concat()))
}

#[test]
fn a_feed_gives_the_newest_state_of_each_entity() {
    let feed = feed_of(&[
        update(":d", "2024-05-03", "a dcat:Dataset ; dct:title \"New\""),
        create(":d", "2024-05-01", "a dcat:Dataset ; dct:title \"Old\""),
        create(":gone", "2024-05-01", "a dcat:Dataset ; dct:title \"Gone\""),
        delete(":gone", "2024-05-02"),
        create(":c", "2024-05-01", "a dcat:Catalog ; dct:title \"C\" ; dcat:dataset :d"),
    ]);

    let imported = import(&feed).unwrap();

    assert_eq!(imported.format, Form::Feed);
    assert_eq!(sorted_titles(&imported), ["C", "New"]);
    assert!(!format!("{imported:?}").contains("activitystreams"));
    assert_eq!(imported.warnings, []);
}

#[test]
fn a_dataset_in_a_feed_is_joined_with_its_parts() {
    let new_state = "a dcat:Dataset ; dct:title \"New\" ; dct:publisher :p ; dcat:distribution :f";
    let feed = feed_of(&[
        update(":d", "2024-05-03", new_state),
        create(":d", "2024-05-01", "a dcat:Dataset ; dct:title \"Old\""),
        create(":p", "2024-05-01", "a foaf:Agent ; foaf:name \"P\""),
        create(":f", "2024-05-01", "a dcat:Distribution ; dcat:accessURL :u"),
    ]);

    let imported = import(&feed).unwrap();

    let dataset = resource_titled(&imported, "New");
    assert_eq!(dataset.publisher[0].name[0].text, "P");
    assert_eq!(dataset.distribution[0].access_url, ["https://example.org/u"]);
    assert_eq!(imported.warnings, []);
}

#[test]
fn an_update_without_a_create_shows_that_the_start_of_a_feed_is_missing() {
    let feed = feed_of(&[
        create(":d", "2024-05-01", "a dcat:Dataset ; dct:title \"Old\""),
        update(":c", "2024-05-01", "a dcat:Catalog ; dct:title \"C\" ; dcat:dataset :d"),
    ]);

    let warnings = import(&feed).unwrap().warnings;

    assert_eq!(warnings.len(), 1);
    assert_eq!(warnings[0].rule(), "feed-in-part");
}

#[test]
fn a_feed_that_creates_an_entity_without_describing_it_is_refused() {
    let feed = feed_without_members(&activity("Create", ":d", "2024-05-01", None));

    let error = import(&feed).unwrap_err().to_string();

    assert!(error.contains("has no description of its object"), "{error}");
}

#[test]
fn one_page_of_a_feed_is_refused() {
    let next = "https://example.org/feed?page=2";
    let link = format!("<> tree:relation [ a tree:Relation ; tree:node <{next}> ] .");
    let activity = create(":d", "2024-05-01", "a dcat:Dataset");

    let error = import(&feed_without_members(&(activity + &link))).unwrap_err();

    assert_eq!(error, ImportError::OnePageOfFeed { next: next.to_owned() });
}
