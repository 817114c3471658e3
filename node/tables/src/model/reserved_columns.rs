//! The names of the columns that a combined table adds. No specification may use them.

/// The name of the dataset's publisher.
pub const PUBLISHER: &str = "source_publisher";
/// The name of the agency that signed the dataset.
pub const AGENCY: &str = "source_agency";
/// The id of that agency.
pub const AGENCY_ID: &str = "source_agency_id";
/// The id of the dataset.
pub const DATASET: &str = "source_dataset";
/// The name of the file.
pub const FILE: &str = "source_file";
/// The hash of the file's edition.
pub const EDITION: &str = "source_edition";
/// The position of the row in its table, from 1.
pub const ROW: &str = "source_row";
/// The row's deviations, each as `Column: code`, separated by `; `.
pub const DEVIATIONS: &str = "deviations";
/// Whether an earlier row of the publisher has the same key.
pub const DUPLICATE: &str = "duplicate";
/// The latitude in WGS 84, if the position can be trusted.
pub const LATITUDE: &str = "map_latitude";
/// The longitude in WGS 84, if the position can be trusted.
pub const LONGITUDE: &str = "map_longitude";

/// The period of each part in a table of snapshots. It is not reserved, so it gets a suffix if a file
/// has a column with this name.
#[doc(hidden)]
pub const PERIOD: &str = "source_period";

/// All reserved names.
pub const ALL: [&str; 11] = [
    PUBLISHER, AGENCY, AGENCY_ID, DATASET, FILE, EDITION, ROW, DEVIATIONS, DUPLICATE, LATITUDE,
    LONGITUDE,
];
