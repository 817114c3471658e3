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
    /// Its catalogue as Turtle; further agencies publish nothing yet.
    pub catalogue: Option<&'static str>,
    /// Files that it shares beside that.
    pub files: &'static [SampleFile],
}

/// A file of a sample dataset, made up as all of them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SampleFile {
    /// The IRI of its dataset.
    pub dataset: &'static str,
    /// Its name.
    pub name: &'static str,
    /// Its bytes.
    pub bytes: &'static [u8],
}

/// Returns a file of the folder with samples.
macro_rules! file {
    ($dataset:literal, $name:literal) => {
        SampleFile {
            dataset: $dataset,
            name: $name,
            bytes: include_bytes!(concat!("../../testnet/samples/files/", $name)),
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

const ISFARLED: &[SampleFile] =
    &[file!("https://data.isfarled.example/dataset/istjocklek-matningar", "istjocklek.csv")];

/// An agency with a catalogue: its name, its folder, the catalogue and the files.
type Known = (&'static str, &'static str, &'static str, &'static [SampleFile]);

/// The agencies with a catalogue, in the order in which they are started.
const SAMPLES: [Known; 3] = [
    (
        "Havsviks kommun",
        "havsvik",
        include_str!("../../testnet/samples/havsviks-kommun.ttl"),
        HAVSVIK,
    ),
    (
        "Tallmarkstrafiken",
        "tallmark",
        include_str!("../../testnet/samples/tallmarkstrafiken.ttl"),
        TALLMARK,
    ),
    (
        "Is- och farledsverket",
        "isfarled",
        include_str!("../../testnet/samples/is-och-farledsverket.ttl"),
        ISFARLED,
    ),
];

/// What a sample agency knows about data.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub struct SampleNote {
    /// The agency's name.
    pub agency: String,
    /// What it says.
    pub note: NewNote,
}

/// Returns what the sample agencies know, in the order in which they say it.
pub fn notes() -> Vec<SampleNote> {
    let notes = serde_json::from_str(include_str!("../../testnet/samples/notes.json"));
    notes.expect("the notes among the samples can be read")
}

/// Returns so many sample agencies: the three with a catalogue first.
pub fn agencies(count: usize) -> Vec<Sample> {
    let with_catalogue = SAMPLES.iter().map(|(name, folder, catalogue, files)| Sample {
        name: (*name).to_owned(),
        folder: (*folder).to_owned(),
        catalogue: Some(catalogue),
        files,
    });
    let without = (SAMPLES.len() + 1..).map(|number| Sample {
        name: format!("Provmyndighet {number}"),
        folder: format!("prov-{number}"),
        catalogue: None,
        files: &[],
    });
    with_catalogue.chain(without).take(count).collect()
}
