//! The fictional sample agencies, with their catalogues, files and notes.

use dela_protocol::api::NewNote;
use serde::Deserialize;

pub mod joined;

/// An agency that a testnet starts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Sample {
    /// Its name.
    pub name: String,
    /// The name of its data folder.
    pub folder: String,
    /// Its catalogue as Turtle. Only the first three agencies have one.
    pub catalogue: Option<&'static str>,
    /// The files that it shares for the datasets in its catalogue.
    pub files: &'static [SampleFile],
}

/// A file of a sample dataset. All sample data is fictional.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SampleFile {
    /// The IRI of its dataset.
    pub dataset: &'static str,
    /// Its name.
    pub name: &'static str,
    /// Its bytes.
    pub bytes: &'static [u8],
}

/// Embeds a file of `testnet/samples/files/` as a [`SampleFile`].
macro_rules! file {
    ($dataset:literal, $name:literal) => {
        SampleFile {
            dataset: $dataset,
            name: $name,
            bytes: include_bytes!(concat!("../../samples/files/", $name)),
        }
    };
}

const HAVSVIK: &[SampleFile] = &[
    file!("https://data.havsvik.example/dataset/badvatten-provsvar", "badvattenprover.csv"),
    file!("https://data.havsvik.example/dataset/cykelmatningar", "cykelpassager-september.csv"),
    file!(
        "https://data.havsvik.example/dataset/leverantorsfakturor-2025",
        "leverantorsfakturor-2025.csv"
    ),
    file!("https://data.havsvik.example/dataset/laddplatser", "laddplatser.csv"),
    file!("https://data.havsvik.example/dataset/befolkning-omraden", "befolkning-2021-2025.csv"),
];

const TALLMARK: &[SampleFile] = &[file!(
    "https://data.tallmarkstrafiken.example/dataset/pastigande-hallplats",
    "pastigande-per-hallplats.csv"
)];

const ISFARLED: &[SampleFile] = &[
    file!("https://data.isfarled.example/dataset/istjocklek-matningar", "istjocklek.csv"),
    file!("https://data.isfarled.example/dataset/issasong-2024-2025", "isdygn-per-kommun.csv"),
];

/// An agency with a catalogue: its name, its folder, the catalogue and the files.
type SampleEntry = (&'static str, &'static str, &'static str, &'static [SampleFile]);

/// The agencies with a catalogue, in the order in which they are started.
const SAMPLES: [SampleEntry; 3] = [
    ("Havsviks kommun", "havsvik", include_str!("../../samples/havsviks-kommun.ttl"), HAVSVIK),
    (
        "Tallmarkstrafiken",
        "tallmark",
        include_str!("../../samples/tallmarkstrafiken.ttl"),
        TALLMARK,
    ),
    (
        "Is- och farledsverket",
        "isfarled",
        include_str!("../../samples/is-och-farledsverket.ttl"),
        ISFARLED,
    ),
];

/// A note that a sample agency publishes about data.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub struct SampleNote {
    /// The agency's name.
    pub agency: String,
    /// The note.
    pub note: NewNote,
}

/// Returns the sample agencies' notes, in the order in which they are published.
pub fn notes() -> Vec<SampleNote> {
    let notes = serde_json::from_str(include_str!("../../samples/notes.json"));
    notes.expect("the sample notes are valid JSON")
}

/// Returns `count` sample agencies, starting with the three that have a catalogue.
pub fn agencies(count: usize) -> Vec<Sample> {
    let with_catalogue = SAMPLES.iter().map(|(name, folder, catalogue, files)| Sample {
        name: (*name).to_owned(),
        folder: (*folder).to_owned(),
        catalogue: Some(catalogue),
        files,
    });
    let without_catalogue = (SAMPLES.len() + 1..).map(|number| Sample {
        name: format!("Provmyndighet {number}"),
        folder: format!("prov-{number}"),
        catalogue: None,
        files: &[],
    });
    with_catalogue.chain(without_catalogue).take(count).collect()
}
