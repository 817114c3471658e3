//! Reads a GeoPackage: one table for each layer of features or attributes in `gpkg_contents`.
//!
//! Invariant: a table of the publisher's that is not read is named in a warning or a refusal.

pub(crate) mod database;
mod layer;

use std::collections::BTreeSet;

use self::database::{Database, Failure};
use self::layer::Layer;
use super::as_other;
use super::geometry::{GEOJSON_GROWTH, System};
use crate::limits::TABLES_MAX;
use crate::model::grid::GridBudget;
use crate::model::table::Table;
use crate::text::sentence::{Refusal, Sentence, excerpt, is_blank, say, sentence};
use crate::text::warning::{Warning, WarningCode};

/// The table that lists the layers. Every GeoPackage has it.
pub(crate) const CONTENTS: &str = "gpkg_contents";

/// The types of content that are tables. GDAL wrote `aspatial` before the standard had a type.
const TABULAR: [&str; 3] = ["features", "attributes", "aspatial"];

/// The prefixes of tables that SQLite, the standard and map programs add for their own use.
const HOUSEKEEPING: [&str; 8] =
    ["sqlite_", "gpkg_", "gpkgext_", "rtree_", "nga_", "ogr_empty_table", "qgis_", "layer_styles"];

/// Returns whether a table holds an index, styles or metadata instead of the publisher's data.
pub(crate) fn is_housekeeping(table: &str) -> bool {
    let table = table.to_ascii_lowercase();
    HOUSEKEEPING.iter().any(|prefix| table.starts_with(prefix))
}

/// Reads an SQLite database, which is refused unless it is a GeoPackage.
pub(super) fn read(bytes: &[u8]) -> Result<Vec<Table>, Refusal> {
    // Bytes 68 to 71 of an SQLite header are the application's id.
    let is_marked = matches!(bytes.get(68..72), Some(b"GPKG" | b"GP10" | b"GP11"));
    let database = match Database::open(bytes) {
        Ok(database) if database.is_stored(CONTENTS) == Some(true) => database,
        Ok(_) if is_marked => return Err(refusal(Failure::Damaged)),
        Err(failure) if is_marked => return Err(refusal(failure)),
        _ => {
            let message = say(
                "Filen är en SQLite-databas, men inte ett GeoPackage.",
                "the file is an SQLite database, but not a GeoPackage",
            );
            return Err(Refusal::with_hint(message, as_other()));
        }
    };

    let budget = GridBudget::of(bytes.len().saturating_mul(GEOJSON_GROWTH));
    let metadata = Metadata::read(&database).map_err(refusal)?;
    let (mut tables, unread) = metadata.read_layers(&database, budget);
    let Some(first) = tables.first_mut() else { return Err(unread.into_refusal()) };
    unread.record_in(first);

    if database::uses_wal(bytes) {
        let message = say(
            "Filen kan ha kopierats medan den var öppen, och kan då sakna de senaste ändringarna. \
             Stäng den i kartprogrammet innan den publiceras.",
            "The file may have been copied while it was open (it is in WAL mode), and may then \
             lack the latest changes. Close it in the map program before you share it.",
        );
        first.warn(Warning::from_code(WarningCode::FileLeftOpen, message));
    }
    Ok(tables)
}

/// The rows of the metadata tables, with the columns that [`Metadata::read`] names.
struct Metadata {
    contents: Vec<[String; 4]>,
    geometries: Vec<[String; 3]>,
    systems: Vec<[String; 5]>,
    columns: Vec<[String; 3]>,
}

impl Metadata {
    fn read(database: &Database) -> Result<Self, Failure> {
        let contents = ["table_name", "data_type", "identifier", "description"];
        let geometries = ["table_name", "column_name", "srs_id"];
        let systems = [
            "srs_id",
            "organization",
            "organization_coordsys_id",
            "definition",
            "definition_12_063",
        ];
        let columns = ["table_name", "column_name", "description"];
        let mut contents = database.texts(CONTENTS, contents)?;
        // QGIS lists its styles as a layer.
        contents.sort_by_key(|[name, ..]| is_housekeeping(name));
        Ok(Self {
            contents,
            geometries: database.texts("gpkg_geometry_columns", geometries)?,
            systems: database.texts("gpkg_spatial_ref_sys", systems)?,
            columns: database.texts("gpkg_data_columns", columns)?,
        })
    }

    fn read_layers(&self, database: &Database, mut budget: GridBudget) -> (Vec<Table>, Unread) {
        let mut tables = Vec::new();
        let mut unread = Unread::default();
        let mut listed_names = BTreeSet::new();
        let mut layers_tried = 0;

        for content @ [name, data_type, ..] in &self.contents {
            if !listed_names.insert(name.to_ascii_lowercase()) {
                continue;
            }
            let cause = if !TABULAR.contains(&&*data_type.to_ascii_lowercase()) {
                Cause::Tiles
            } else if database.is_stored(name) == Some(false) {
                Cause::Computed
            } else if layers_tried == TABLES_MAX {
                Cause::TooLarge
            } else {
                layers_tried += 1;
                match self.table(database, content, &mut budget) {
                    Ok(table) => {
                        tables.push(table);
                        continue;
                    }
                    Err(Failure::Damaged) => Cause::Damaged,
                    Err(Failure::TooLarge) => Cause::TooLarge,
                }
            };
            unread.0.push((cause, name.clone()));
        }

        let is_unlisted = |name: &&str| {
            !is_housekeeping(name) && !listed_names.contains(&name.to_ascii_lowercase())
        };
        let unlisted = database.stored_tables().filter(is_unlisted);
        unread.0.extend(unlisted.map(|name| (Cause::Unlisted, name.to_owned())));
        (tables, unread)
    }

    fn table(
        &self,
        database: &Database,
        [name, _, identifier, description]: &[String; 4],
        budget: &mut GridBudget,
    ) -> Result<Table, Failure> {
        let geometry = self.geometries.iter().find(|[table, ..]| table.eq_ignore_ascii_case(name));
        let column_rows =
            self.columns.iter().filter(|[table, ..]| table.eq_ignore_ascii_case(name));
        let descriptions = column_rows.map(|[_, column, text]| (column.as_str(), text.as_str()));
        let layer = Layer {
            name,
            geometry_column: geometry.map(|[_, column, _]| column.as_str()),
            descriptions: descriptions.filter(|(_, text)| !is_blank(text)).collect(),
        };

        let mut table = layer.read(database, budget)?;
        table.source.clone_from(name);
        table.title = Some(excerpt(if is_blank(identifier) { name } else { identifier }));
        if !is_blank(description) {
            table.note(say(excerpt(description), excerpt(description)));
        }
        if let Some([_, _, system]) = geometry {
            self.system(system).record_in(&mut table);
        }
        Ok(table)
    }

    /// Returns a coordinate system by its number in the file. An undefined one is treated as that
    /// of a shapefile without a `.prj` file.
    fn system(&self, id: &str) -> System {
        let found = self.systems.iter().find(|[other, ..]| other == id);
        let Some([_, authority, code, definitions @ ..]) = found else { return System::Degrees };
        if authority.eq_ignore_ascii_case("EPSG") {
            return System::from_name(&format!("EPSG:{code}"));
        }
        let is_defined = |wkt: &&String| wkt.contains('[') && !wkt.contains("[\"Undefined");
        definitions.iter().find(is_defined).map_or(System::Degrees, |wkt| System::from_wkt(wkt))
    }
}

/// Why a layer gives no table, with the most useful explanation first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Cause {
    Damaged,
    TooLarge,
    Computed,
    Unlisted,
    Tiles,
}

impl Cause {
    /// Returns the layers with this cause as a noun phrase, in Swedish and English.
    const fn subject(self) -> (&'static str, &'static str) {
        match self {
            Self::Damaged => ("lager som är skadade eller saknas", "damaged or missing layers"),
            Self::TooLarge => ("lager utöver gränsen för storlek", "layers beyond the size limit"),
            Self::Computed => ("vyer och virtuella tabeller", "views and virtual tables"),
            Self::Unlisted => {
                ("tabeller som inte är förtecknade som lager", "tables not listed as layers")
            }
            Self::Tiles => ("raster och kartrutor", "rasters and map tiles"), // typos: svenska
        }
    }
}

/// The names of the layers that gave no table.
#[derive(Default)]
struct Unread(Vec<(Cause, String)>);

impl Unread {
    fn names(&self, cause: Cause) -> String {
        let names = self.0.iter().filter(|(other, _)| *other == cause);
        excerpt(&names.map(|(_, name)| name.as_str()).collect::<Vec<_>>().join(", "))
    }

    fn record_in(&self, table: &mut Table) {
        for cause in self.0.iter().map(|(cause, _)| *cause).collect::<BTreeSet<_>>() {
            let names = self.names(cause);
            let (swedish, english) = cause.subject();
            let message = sentence!(
                "Filen innehåller {swedish}, som inte visas: {names}.",
                "The file has {english}, which are not shown: {names}."
            );
            if cause == Cause::Tiles {
                table.note(message);
            } else {
                table.warn(Warning::from_code(WarningCode::TablesLeftOut, message));
            }
        }
    }

    /// Explains why a file has no table at all.
    fn into_refusal(self) -> Refusal {
        let cause = match self.0.iter().map(|(cause, _)| *cause).min() {
            Some(Cause::Damaged) => return refusal(Failure::Damaged),
            Some(Cause::TooLarge) => return refusal(Failure::TooLarge),
            Some(cause) => cause,
            None => {
                let message =
                    say("GeoPackage-filen innehåller inga lager.", "the GeoPackage has no layers");
                return Refusal::with_hint(message, export_again());
            }
        };
        let names = self.names(cause);
        let (swedish, english) = cause.subject();
        let message = sentence!(
            "GeoPackage-filen innehåller bara {swedish}, som inte kan visas: {names}.",
            "the GeoPackage has only {english}, which cannot be shown: {names}"
        );
        Refusal::with_hint(message, if cause == Cause::Tiles { as_other() } else { export_again() })
    }
}

fn export_again() -> Sentence {
    say(
        "Exportera lagren till en ny GeoPackage-fil från kartprogrammet.", // typos: svenska
        "export the layers to a new GeoPackage from the map program",
    )
}

fn refusal(failure: Failure) -> Refusal {
    match failure {
        Failure::Damaged => Refusal::with_hint(
            say(
                "GeoPackage-filen är skadad eller avkortad.",
                "the GeoPackage is damaged or cut off",
            ),
            export_again(),
        ),
        Failure::TooLarge => Refusal::with_hint(
            say(
                "GeoPackage-filen är för stor eller för invecklad för att läsas som tabell.",
                "the GeoPackage is too large or too complex to read as a table",
            ),
            say("Dela lagren i flera filer.", "share the layers in several files"), // typos: svenska
        ),
    }
}
