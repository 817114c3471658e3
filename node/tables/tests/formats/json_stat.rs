//! JSON-stat 1 and 2.

use dela_tables::schema::{ColumnRole, Status, Summing};
use serde_json::{Value, json};

use super::{assert_refused, count_refusals, lines, remarks, table, tables, warnings};

const ROWS: [&str; 5] =
    ["region|Tid|value", "Länet|2023|100", "Länet|2024|101.5", "Provby|2023|", "Provby|2024|21"];

fn dataset() -> Value {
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
fn a_dataset_is_one_table_that_allows_no_sums() {
    let table = table(dataset().to_string());
    assert_eq!(lines(&table), ROWS);
    assert_eq!((table.title(), table.status()), (Some("Folkmängd"), Status::Declared));
    let [region, time, value] = [0, 1, 2].map(|index| table.columns()[index].meaning());
    assert_eq!((region.role, region.never_added), (Some(ColumnRole::Category), true));
    assert_eq!(region.totals, ["Länet"]);
    assert_eq!(time.role, Some(ColumnRole::Time));
    assert_eq!((value.role, value.summing), (Some(ColumnRole::Measure), Summing::Never));
    assert_eq!((remarks(&table), warnings(&table)), (vec!["Source: Provby kommun"], vec![]));
}

#[test]
fn bundles_and_collections_have_a_table_for_each_dataset() {
    // Version 1 has these members inside `dimension`.
    let mut old = dataset();
    for member in ["id", "size", "role"] {
        old["dimension"][member] = old.as_object_mut().unwrap().remove(member).unwrap();
    }
    let inner = json!({ "class": "collection", "link": { "item": [dataset()] } });
    let collection = json!({ "class": "collection", "link": { "item": [dataset(), inner] } });
    for (file, sources) in [
        (json!({ "a": old, "b": old }), ["a", "b"]),
        (collection, ["link/item/0", "link/item/1/link/item/0"]),
    ] {
        let all = tables(file.to_string());
        assert_eq!(all.iter().map(|table| table.schema().source).collect::<Vec<_>>(), sources);
        assert!(all.iter().all(|table| lines(table) == ROWS));
    }
}

#[test]
fn sparse_values_and_statuses_find_their_cells() {
    let mut file = dataset();
    file["value"] = json!({ "3": 21, "0": 100, "1": 101.5 });
    assert_eq!(lines(&table(file.to_string())), ROWS);
    for (status, expected) in [
        (json!({ "2": ".." }), ["", "", "..", ""]),
        (json!(["a", null, "..", "e"]), ["a", "", "..", "e"]),
        (json!("e"), ["e"; 4]),
        (json!(["e"]), ["e"; 4]),
    ] {
        file["status"] = status;
        let table = table(file.to_string());
        assert_eq!([0, 1, 2, 3].map(|row| table.column("status").unwrap().value(row)), expected);
    }
}

#[test]
fn a_very_sparse_cube_has_only_its_stated_cells() {
    let codes: Vec<String> = (0..1_000).map(|code| format!("k{code}")).collect();
    let dimension = json!({ "category": { "index": codes } });
    let file = json!({ "id": ["a", "b", "c"], "size": [1_000, 1_000, 1_000],
        "dimension": { "a": dimension, "b": dimension, "c": dimension },
        "value": { "1002003": 7 } });
    let table = table(file.to_string());
    assert_eq!(lines(&table), ["a|b|c|value", "k1|k2|k3|7"]);
    assert!(remarks(&table)[0].contains("have no row"));
}

#[test]
fn the_values_have_a_unit_only_if_all_contents_agree() {
    for (second, unit) in [("personer", Some("personer")), ("procent", None)] {
        let mut file = dataset();
        file["dimension"]["Region"]["category"]["unit"] =
            json!({ "99": { "label": "personer" }, "01": { "base": second } });
        let table = table(file.to_string());
        assert_eq!(table.column("value").unwrap().unit(), unit);
        assert_eq!(table.columns()[0].meaning().units["Provby"], second);
    }
}

#[test]
fn notes_are_remarks_unless_they_are_marked_as_mandatory() {
    let mut file = dataset();
    file["note"] = json!(["Påhittat."]);
    let region = &mut file["dimension"]["Region"];
    region["category"]["note"] = json!({ "01": ["Liten.", "Ny gräns."] });
    region["extension"] = json!({ "categoryNoteMandatory": { "01": { "1": true } } });
    let table = table(file.to_string());
    assert_eq!(remarks(&table)[1..], ["Note: Påhittat.", "Note on region = Provby: Liten."]);
    assert_eq!(warnings(&table), ["Note on region = Provby: Ny gräns."]);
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
        let mut file = dataset();
        *file.pointer_mut(pointer).unwrap() = value;
        assert_refused(file.to_string(), words);
    }
    assert!(count_refusals(dataset().to_string().as_bytes(), <[u8]>::to_vec) > 0);
}
