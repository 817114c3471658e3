//! The released public Rust items still exist, with their types. The compiler is the test: the
//! included files, written by `scripts/snapshot_rust_api.py`, name every item and are never run.

#![expect(deprecated, reason = "the old paths are what is tested")]

// CI compiles with clippy, so this module must not be hidden from it.
#[allow(warnings, clippy::all, reason = "generated code that only has to compile")]
mod released {
    /// Stands for an argument whose type cannot be named here.
    fn any<T>() -> T {
        unreachable!()
    }

    mod release_0_5_0 {
        use super::any;
        include!("../fixtures/0.5.0/rust-api.txt");
    }

    mod release_0_4_0 {
        use super::any;
        include!("../fixtures/0.4.0/rust-api.txt");
    }

    mod release_0_3_0 {
        use super::any;
        include!("../fixtures/0.3.0/rust-api.txt");
    }

    mod commit_a148f8ce {
        use super::any;
        include!("../fixtures/a148f8ce/rust-api.txt");
    }

    mod commit_7a183b7 {
        use super::any;
        include!("../fixtures/7a183b7/rust-api.txt");
    }

    mod commit_c4f586b {
        use super::any;
        include!("../fixtures/c4f586b/rust-api.txt");
    }
}

#[test]
fn the_restored_functions_work_as_they_did() {
    use dela_node::import::{self, ImportOptions};
    use dela_node::publish::{self, PublishError};
    use dela_protocol::federation::card::is_organisation_number;

    assert!(is_organisation_number("212000-0142"));
    // The check digit is wrong.
    assert!(!is_organisation_number("212000-0143"));

    let file = std::fs::read(super::fixture("7a183b7", "input/catalogue.ttl")).unwrap();
    let agency = dela_protocol::id::AgencyId::from_bytes([1; 32]);
    let reading = ImportOptions::default();
    let rules = dela_node::check::CheckOptions::default();
    let report = publish::check(&file, &reading, &agency, rules).unwrap();
    assert_eq!((report.format.as_str(), report.datasets), ("turtle", 3));
    let imported = import::read(&file, &reading, &agency).unwrap();
    assert_eq!(publish::check_read(&imported, &file, rules), report);
    // The form shows everything but the publisher: the link to it, its type and its name.
    let entry =
        imported.entries.iter().find(|entry| entry.description.iri().ends_with("/badplatser"));
    let existing = dela_node::compose::draft::Existing::read(entry.unwrap().description.clone());
    assert_eq!((existing.misfits().count(), existing.hidden()), (0, 3));
    let error = publish::check(&file[..file.len() - 3], &reading, &agency, rules).unwrap_err();
    assert!(matches!(error, PublishError::Import { .. }), "{error}");
}
