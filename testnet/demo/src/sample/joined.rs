//! The sample specifications, and the fictional municipalities that follow them.
//!
//! Havsvik has a node, and its datasets are in its catalogue. Its neighbours have none, and publish
//! through the other agencies' nodes. The files differ on purpose, as real ones do.

use super::SampleFile;

/// A specification that the samples follow.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SampleSpecification {
    /// The IRI that datasets join it by.
    pub iri: &'static str,
    /// Its title.
    pub title: &'static str,
    /// Its description.
    pub description: &'static str,
    /// Its Table Schema.
    pub schema: &'static str,
    /// Its aliases of columns and values, as CSV.
    pub aliases: &'static [&'static str],
    /// The Turtle that describes a neighbour's dataset, with `{name}` for the municipality.
    texts: &'static str,
}

/// Bathing places, with coordinates.
pub const BATHING_PLACES: SampleSpecification = SampleSpecification {
    iri: "https://specifikationer.example/badplatser/1.0",
    title: "Badplatser",
    description: "Kommunens badplatser med läge, underlag och service. En rad är en badplats.",
    schema: include_str!("../../../samples/specifications/badplatser.json"),
    aliases: &[
        include_str!("../../../samples/specifications/badplatser-columns.csv"),
        include_str!("../../../samples/specifications/badplatser-values.csv"),
    ],
    texts: r#"dcterms:title "Badplatser i {name}"@sv ;
    dcterms:description "De badplatser som {name} sköter, med läge. Kommunen är påhittad."@sv ;
    dcat:keyword "badplats"@sv, "friluftsliv"@sv ;
    dcat:theme <http://publications.europa.eu/resource/authority/data-theme/ENVI> ;"#,
};

/// A supplier ledger, with amounts that may be summed.
pub const LEDGER: SampleSpecification = SampleSpecification {
    iri: "https://specifikationer.example/leverantorsreskontra/1.0",
    title: "Leverantörsreskontra",
    description: "Det som kommunen har betalat till sina leverantörer. En rad är en fakturarad.",
    schema: include_str!("../../../samples/specifications/leverantorsreskontra.json"),
    aliases: &[include_str!("../../../samples/specifications/leverantorsreskontra-columns.csv")],
    texts: r#"dcterms:title "Leverantörsreskontra 2025, {name}"@sv ;
    dcterms:description "Det som {name} betalade till leverantörer. Kommunen är påhittad."@sv ;
    dcat:keyword "leverantörsreskontra"@sv, "inköp"@sv ;
    dcat:theme <http://publications.europa.eu/resource/authority/data-theme/ECON> ;"#,
};

/// Havsvik's bathing places, which follow their specification exactly.
pub const HAVSVIK_BATHING_PLACES: SampleFile = SampleFile {
    dataset: "https://data.havsvik.example/dataset/badplatser",
    name: "badplatser.csv",
    bytes: include_bytes!("../../../samples/files/joined/havsvik-badplatser.csv"),
};

/// The inhabitants of Havsvik and its neighbours, which the ledger's specification refers to.
pub(crate) const POPULATION: SampleFile = SampleFile {
    dataset: "https://data.havsvik.example/dataset/befolkning-omraden",
    name: "folkmangd-per-kommun.csv",
    bytes: include_bytes!("../../../samples/files/joined/havsvik-folkmangd-per-kommun.csv"),
};

/// The dataset whose original file names sole traders. Both have the Tax Agency's test number.
pub(crate) const MASKED_LEDGER: &str = "https://data.salskar.example/dataset/fakturor-2025";

/// The redaction rules of [`MASKED_LEDGER`].
pub(crate) const MASKING_RULES: &str =
    r#"{"rules": [{"action": "mask", "columns": ["leverantor", "leverantor_id"]}]}"#;

const CC0: &str = "http://creativecommons.org/publicdomain/zero/1.0/";
const CC_BY: &str = "http://creativecommons.org/licenses/by/4.0/";

/// A dataset of one of Havsvik's neighbours.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NeighbourDataset {
    /// The index of the node that publishes it, if there are that many nodes.
    pub host: usize,
    /// Its IRI.
    pub iri: &'static str,
    /// Its description as Turtle.
    pub turtle: String,
    /// Its files.
    pub files: Vec<SampleFile>,
}

/// A municipality without a node.
#[derive(Clone, Copy)]
struct Neighbour {
    name: &'static str,
    host: usize,
    licence: &'static str,
}

impl Neighbour {
    fn describe(self, domain: &str, iri: &str, specification: &SampleSpecification) -> String {
        let site = format!("https://data.{domain}.example/");
        let values = [
            ("{texts}", specification.texts),
            ("{specification}", specification.iri),
            ("{iri}", iri),
            ("{site}", &site),
            ("{domain}", domain),
            ("{name}", self.name),
            ("{licence}", self.licence),
        ];
        let template = include_str!("../../../samples/neighbour.ttl.in").to_owned();
        values.into_iter().fold(template, |text, (mark, value)| text.replace(mark, value))
    }
}

/// Returns a neighbour's dataset with the named files of `testnet/samples/files/joined/`.
macro_rules! dataset {
    ($neighbour:expr, $specification:expr, $domain:literal / $name:literal, [$($end:literal),*]) => {{
        let iri = concat!("https://data.", $domain, ".example/dataset/", $name);
        NeighbourDataset {
            host: $neighbour.host,
            iri,
            turtle: $neighbour.describe($domain, iri, &$specification),
            files: vec![$(SampleFile {
                dataset: iri,
                name: concat!($name, $end),
                bytes: include_bytes!(concat!(
                    "../../../samples/files/joined/", $domain, "-", $name, $end
                )),
            }),*],
        }
    }};
}

/// Returns the datasets of Havsvik's neighbours.
pub fn neighbour_datasets() -> Vec<NeighbourDataset> {
    let [tangevik, salskar, ejdero, musselfjord, provby] = [
        ("Tångeviks kommun", 1, CC0),
        ("Sälskärs kommun", 2, CC_BY),
        ("Ejderö kommun", 2, CC0),
        ("Musselfjordens kommun", 1, CC_BY),
        ("Provby kommun", 2, CC0),
    ]
    .map(|(name, host, licence)| Neighbour { name, host, licence });
    vec![
        // Windows-1252, semicolons, decimal commas, other names and order, and two bad cells.
        dataset!(tangevik, BATHING_PLACES, "tangevik" / "badplatser", [".csv"]),
        // English names, with latitude and longitude swapped.
        dataset!(salskar, BATHING_PLACES, "salskar" / "badplatser", [".csv"]),
        // A workbook with positions in SWEREF 99 TM.
        dataset!(ejdero, BATHING_PLACES, "ejdero" / "badplatser", [".xlsx"]),
        // A repeated id, a row without a position, two bad cells and two absent columns.
        dataset!(musselfjord, BATHING_PLACES, "musselfjord" / "badplatser", [".csv"]),
        // It joins without a file.
        dataset!(provby, BATHING_PLACES, "provby" / "badplatser", []),
        // A file for each month, and one bad amount.
        dataset!(
            tangevik,
            LEDGER,
            "tangevik" / "fakturor-2025",
            [
                "-01.csv", "-02.csv", "-03.csv", "-04.csv", "-05.csv", "-06.csv", "-07.csv",
                "-08.csv", "-09.csv", "-10.csv", "-11.csv", "-12.csv"
            ]
        ),
        // Sole traders, whom the node masks.
        dataset!(salskar, LEDGER, "salskar" / "fakturor-2025", [".csv"]),
        dataset!(ejdero, LEDGER, "ejdero" / "fakturor-2025", [".xlsx"]),
        // Dates with the day first.
        dataset!(musselfjord, LEDGER, "musselfjord" / "fakturor-2025", [".csv"]),
    ]
}
