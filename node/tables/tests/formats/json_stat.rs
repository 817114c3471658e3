//! JSON-stat 1 and 2.

use dela_tables::schema::{ColumnRole, Status, Summing};
use serde_json::{Value, json};

use super::{
    assert_refused, count_refused_corruptions, read_all_tables, read_single_table, remarks,
};
use crate::{assert_contains, column_values, header_and_rows, table_sources, warning_messages};

const ROWS: [&str; 5] =
    ["region|Tid|value", "Länet|2023|100", "Länet|2024|101.5", "Provby|2023|", "Provby|2024|21"];

fn two_regions_in_two_years() -> Value {
    json!({
        "version": "2.0", "class": "dataset", "label": "Folkmängd", "source": "Provby kommun",
        "id": ["Region", "Tid"], "size": [2, 2], "role": { "time": ["Tid"] },
        "dimension": {
            "Region": { "label": "region", "category": {
                "index": { "01": 1, "99": 0 }, "label": { "01": "Provby", "99": "Länet" },
                "child": { "99": ["01"] } } },
            "Tid": { "category": { "index": ["2023", "2024"] } },
        },
        "value": [100, 101.5, null, 21],
        "extension": { "contact": [{ "name": "Statistikenheten" }] },
    })
}

#[test]
fn a_dataset_is_one_table_with_its_label_and_source() {
    let table = read_single_table(two_regions_in_two_years().to_string());

    assert_eq!(header_and_rows(&table), ROWS);
    assert_eq!(table.title(), Some("Folkmängd"));
    assert_eq!(remarks(&table), ["Source: Provby kommun"]);
    assert_eq!(table.warnings(), []);
}

#[test]
fn a_dataset_declares_the_roles_of_its_columns() {
    let table = read_single_table(two_regions_in_two_years().to_string());

    let roles: Vec<_> = table.columns().iter().map(|column| column.meaning().role).collect();
    assert_eq!(roles, [ColumnRole::Category, ColumnRole::Time, ColumnRole::Measure].map(Some));
    assert_eq!(table.status(), Status::Declared);
}

#[test]
fn a_dataset_allows_no_sums_and_a_parent_category_is_a_total() {
    let table = read_single_table(two_regions_in_two_years().to_string());

    let region = table.column("region").unwrap().meaning();
    assert!(region.never_added);
    assert_eq!(region.totals, ["Länet"]);
    assert_eq!(table.column("value").unwrap().meaning().summing, Summing::Never);
}

#[test]
fn a_bundle_of_version_1_has_a_table_for_each_dataset() {
    // Version 1 has these members inside `dimension`.
    let mut old = two_regions_in_two_years();
    for member in ["id", "size", "role"] {
        old["dimension"][member] = old.as_object_mut().unwrap().remove(member).unwrap();
    }

    let tables = read_all_tables(json!({ "a": old, "b": old }).to_string());

    assert_eq!(table_sources(&tables), ["a", "b"]);
    assert!(tables.iter().all(|table| header_and_rows(table) == ROWS));
}

#[test]
fn nested_collections_have_a_table_for_each_dataset() {
    let dataset = two_regions_in_two_years();
    let inner = json!({ "class": "collection", "link": { "item": [dataset] } });
    let outer = json!({ "class": "collection", "link": { "item": [dataset, inner] } });

    let tables = read_all_tables(outer.to_string());

    assert_eq!(table_sources(&tables), ["link/item/0", "link/item/1/link/item/0"]);
    assert!(tables.iter().all(|table| header_and_rows(table) == ROWS));
}

#[test]
fn sparse_values_find_their_cells() {
    let mut file = two_regions_in_two_years();
    file["value"] = json!({ "3": 21, "0": 100, "1": 101.5 });
    assert_eq!(header_and_rows(&read_single_table(file.to_string())), ROWS);
}

#[test]
fn each_form_of_status_finds_its_cells() {
    let mut file = two_regions_in_two_years();
    file["value"] = json!({ "3": 21, "0": 100, "1": 101.5 });

    for (status, expected) in [
        (json!({ "2": ".." }), ["", "", "..", ""]),
        (json!(["a", null, "..", "e"]), ["a", "", "..", "e"]),
        (json!("e"), ["e"; 4]),
        (json!(["e"]), ["e"; 4]),
    ] {
        file["status"] = status;
        let table = read_single_table(file.to_string());
        assert_eq!(column_values(&table, "status"), expected);
    }
}

#[test]
fn a_very_sparse_cube_has_only_its_stated_cells() {
    let codes: Vec<String> = (0..1_000).map(|code| format!("k{code}")).collect();
    let dimension = json!({ "category": { "index": codes } });
    let file = json!({ "id": ["a", "b", "c"], "size": [1_000, 1_000, 1_000],
        "dimension": { "a": dimension, "b": dimension, "c": dimension },
        "value": { "1002003": 7 } });

    let table = read_single_table(file.to_string());

    assert_eq!(header_and_rows(&table), ["a|b|c|value", "k1|k2|k3|7"]);
    assert_contains(remarks(&table)[0], "have no row");
}

#[test]
fn the_values_have_a_unit_only_if_all_contents_agree() {
    for (unit_of_provby, common_unit) in [("personer", Some("personer")), ("procent", None)] {
        // The region "01" is Provby, and "99" is its county.
        let mut file = two_regions_in_two_years();
        file["dimension"]["Region"]["category"]["unit"] =
            json!({ "99": { "label": "personer" }, "01": { "base": unit_of_provby } });

        let table = read_single_table(file.to_string());

        assert_eq!(table.column("value").unwrap().unit(), common_unit);
        assert_eq!(table.column("region").unwrap().meaning().units["Provby"], unit_of_provby);
    }
}

#[test]
fn notes_are_remarks_unless_they_are_marked_as_mandatory() {
    let mut file = two_regions_in_two_years();
    file["note"] = json!(["Påhittat."]);
    let region = &mut file["dimension"]["Region"];
    region["category"]["note"] = json!({ "01": ["Liten.", "Ny gräns."] });
    // The second note on the region "01", which is Provby, is mandatory.
    region["extension"] = json!({ "categoryNoteMandatory": { "01": { "1": true } } });

    let table = read_single_table(file.to_string());

    let remarks_after_source = &remarks(&table)[1..];
    assert_eq!(remarks_after_source, ["Note: Påhittat.", "Note on region = Provby: Liten."]);
    assert_eq!(warning_messages(&table), ["Note on region = Provby: Ny gräns."]);
}

#[test]
fn a_dataset_that_contradicts_itself_is_refused() {
    for (pointer, value, words) in [
        ("/value", json!([1, 2, 3]), "its 4 cells"),
        ("/value", json!({ "4": 1 }), "its 4 cells"),
        ("/size", json!([4, 1]), "dimensions"),
        ("/id", json!(["Region", "Region"]), "dimensions"),
        ("/dimension/Region/category/index/01", json!(0), "dimensions"),
    ] {
        let mut file = two_regions_in_two_years();
        *file.pointer_mut(pointer).unwrap() = value;
        assert_refused(file.to_string(), words);
    }
}

#[test]
fn damage_never_causes_a_panic() {
    assert!(count_refused_corruptions(two_regions_in_two_years().to_string().as_bytes()) > 0);
}
