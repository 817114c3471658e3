//! The released public Rust items still exist, with their types. The compiler is the test: the
//! included files, written by `scripts/snapshot_rust_api.py`, name every item and are never run.

#![expect(deprecated, reason = "the old paths are what is tested")]

use dela_node::check::CheckOptions;
use dela_node::compose::draft::Existing;
use dela_node::import::{self, ImportOptions};
use dela_node::publish::{self, PublishError};
use dela_protocol::federation::card::is_organisation_number;
use dela_protocol::id::AgencyId;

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

const AGENCY: AgencyId = AgencyId::from_bytes([1; 32]);

fn turtle_with_three_datasets() -> Vec<u8> {
    std::fs::read(super::fixture("7a183b7", "input/catalogue.ttl")).expect("the fixture exists")
}

#[test]
fn an_organisation_number_needs_its_check_digit() {
    assert!(is_organisation_number("212000-0142"));
    assert!(!is_organisation_number("212000-0143"));
}

#[test]
fn a_catalogue_gets_the_same_report_from_its_bytes_and_once_it_is_read() {
    let file = turtle_with_three_datasets();
    let rules = CheckOptions::default();
    let imported = import::read(&file, &ImportOptions::default(), &AGENCY).unwrap();

    let report = publish::check(&file, &ImportOptions::default(), &AGENCY, rules).unwrap();

    assert_eq!(report.format.as_str(), "turtle");
    assert_eq!(report.datasets, 3);
    assert_eq!(publish::check_read(&imported, &file, rules), report);
}

#[test]
fn checking_a_truncated_catalogue_is_an_import_error() {
    let file = turtle_with_three_datasets();
    let truncated = &file[..file.len() - 3];

    let checked =
        publish::check(truncated, &ImportOptions::default(), &AGENCY, CheckOptions::default());

    assert!(matches!(checked, Err(PublishError::Import { .. })), "{checked:?}");
}

#[test]
fn the_form_shows_all_of_an_imported_dataset_but_its_publisher() {
    let imported =
        import::read(&turtle_with_three_datasets(), &ImportOptions::default(), &AGENCY).unwrap();
    let mut descriptions = imported.entries.into_iter().map(|entry| entry.description);
    let beaches =
        descriptions.find(|description| description.iri().ends_with("/badplatser")).unwrap();

    let existing = Existing::read(beaches);

    assert_eq!(existing.misfits().count(), 0);
    assert_eq!(existing.hidden(), 3, "the link to the publisher, its type and its name");
}
