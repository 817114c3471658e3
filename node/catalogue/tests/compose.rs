//! Tests the dataset form on every dataset in the test corpus.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use dela_catalogue::compose::draft::Existing;
use dela_catalogue::import::{ImportOptions, read};
use dela_protocol::dcat::term;
use dela_protocol::description::{Description, Node, Object, Triple};
use dela_protocol::id::AgencyId;
use dela_protocol::record::RecordKind;

use super::corpus;

/// Returns all files below a folder.
fn files_below(folder: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(folder).expect("a folder of a corpus can be read");
    let paths = entries.map(|entry| entry.expect("a folder can be read to its end").path());
    let below = |path: PathBuf| if path.is_dir() { files_below(&path) } else { vec![path] };
    paths.flat_map(below).collect()
}

/// Returns the datasets of a file, or none if it is not a catalogue.
fn datasets_in(file: &Path) -> Vec<Description> {
    let bytes = std::fs::read(file).expect("a file of a corpus can be read");
    let agency = AgencyId::of_inception(b"a fictional agency");
    let Ok(imported) = read(&bytes, &ImportOptions::default(), &agency) else { return Vec::new() };
    let datasets = imported.entries.into_iter().filter(|entry| entry.kind == RecordKind::Dataset);
    datasets.map(|entry| entry.description).collect()
}

fn triples(description: &Description) -> BTreeSet<Triple> {
    let all = description.triples();
    all.map(|(subject, property, object)| (subject.clone(), property.to_owned(), object.clone()))
        .collect()
}

/// Saves a dataset as it is, and then with another title.
fn assert_form_changes_only_edited_fields(before: &Description, file: &Path) {
    let context = format!("{}: {}", file.display(), before.iri());
    let existing = Existing::read(before.clone());
    let saved = existing.edited(existing.draft(), None);
    assert_eq!(saved.as_ref(), Ok(before), "{context}: something changed by itself");

    let mut draft = existing.draft().clone();
    let kept = existing.kept(&draft);
    // A field with more values than the form can show is not editable, so the English one is used.
    let is_crowded = kept.iter().any(|kept| kept.field.as_deref() == Some("title_sv"));
    let language = if is_crowded { "en" } else { "sv" };
    let title = if is_crowded { &mut draft.title_en } else { &mut draft.title_sv };
    "En titel som ingen har".clone_into(title);
    let after = existing.edited(&draft, None).unwrap_or_else(|error| panic!("{context}: {error}"));

    let entity = Node::Iri(before.iri().to_owned());
    let before = triples(before);
    let after = triples(&after);
    let new = (
        entity.clone(),
        term::DCTERMS_TITLE.to_owned(),
        Object::in_language("En titel som ingen har", language),
    );
    assert!(after.difference(&before).eq([&new]), "{context}");
    for (subject, property, _) in before.difference(&after) {
        assert_eq!((subject, property.as_str()), (&entity, term::DCTERMS_TITLE), "{context}");
    }
}

#[test]
fn the_form_changes_only_edited_fields_of_any_dataset_in_the_corpus() {
    for folder in corpus::folders() {
        // The versions of a catalogue have most of their datasets in common.
        let mut checked = BTreeSet::new();
        for file in files_below(&folder) {
            for dataset in datasets_in(&file) {
                let is_new = checked.insert(dataset.encode());
                if is_new {
                    assert_form_changes_only_edited_fields(&dataset, &file);
                }
            }
        }

        assert!(checked.len() > 20, "{}: only {} datasets", folder.display(), checked.len());
    }
}
