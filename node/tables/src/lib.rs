//! Reads, queries and writes tabular data files.
//!
//! [`read`](fn@read) parses the bytes of a file into tables. It supports CSV delimited by `;`, `,`,
//! tabs or `|`, in UTF-8, UTF-16 and legacy Windows, Mac and DOS encodings; workbooks (xlsx, ods,
//! xls); Parquet; GeoPackage; PC-Axis and JSON-stat; GeoJSON and lists of JSON objects; and zip
//! archives of any of these or of shapefiles. Titles above a table, notes below it and repeated
//! header rows are separated from the data. Doubts become [`Warning`]s, in Swedish and English.
//!
//! [`read_with`] reads a file by a [`schema`] instead of by inference. [`exchange`] converts schemas
//! to and from standard formats, and [`diff`] compares two editions of a table. [`specification`]
//! rewrites the tables of many publishers in the same columns.
//!
//! A [`Table`] stores each value exactly as written. The type of a column ([`Kind`]) is inferred
//! from all rows and affects only sorting and filtering: `0164` never becomes 164.
//!
//! [`Table::query`] filters and sorts a table in memory. [`Table::encode`] stores it, and
//! [`TableFile`] filters, sorts and groups the stored form without loading it. Both are fast because
//! each column stores its distinct values in order and each row holds only indices. [`write_csv`]
//! and [`write_json`] write the result.
//!
//! [`Table::chart`] computes a chart of some rows with the same engine, and a [`Locator`] places
//! them on a map. Both select suitable columns automatically.
//!
//! [`pxweb`] builds queries for the official statistics API and converts the responses to files.
//!
//! [`check_privacy`] searches a whole file for personal identity numbers and hidden content, and
//! [`findings`](fn@findings) searches only its tables. [`about`](fn@about) suggests metadata for a
//! file from its content.
//!
//! # Example
//!
//! ```
//! use dela_tables::{Csv, Hint, Kind, Query, findings, read, write_csv};
//!
//! // Windows-1252, as Excel saves it in Sweden.
//! let file = b"Badplatser i Provby 2024\r\n\r\n\
//!     Kod;Badplats;L\xe4ngd (m)\r\n0164;\xc5viken;1 200,5\r\n0020;Alsj\xf6n;80\r\n";
//!
//! let tables = read(file, Hint::default())?;
//! let table = &tables[0];
//! assert_eq!(table.title(), Some("Badplatser i Provby 2024"));
//! assert_eq!(table.columns()[0].kind(), Kind::Code);
//! assert_eq!(table.row(0).collect::<Vec<_>>(), ["0164", "Åviken", "1 200,5"]);
//! assert!(findings(&tables).is_empty());
//!
//! let query = Query::parse([("Längd (m)__greater", "50"), ("_sort", "Badplats")])?;
//! let page = table.query(&query)?;
//! assert_eq!((page.total, page.next), (2, None));
//!
//! let mut csv = Vec::new();
//! write_csv(&page, Csv::Comma, &mut csv)?;
//! let expected = "Kod,Badplats,Längd (m)\r\n0020,Alsjön,80\r\n0164,Åviken,1200.5\r\n";
//! assert_eq!(String::from_utf8(csv)?, expected);
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! Invariants:
//! - The crate does not use the disk, the network, the clock or threads.
//! - No input causes a panic, and memory use is proportional to the length of the input. Every
//!   limit is in [`limits`], with its reason.
#![cfg_attr(not(test), warn(clippy::indexing_slicing))]

mod about;
mod chart;
pub mod combine;
#[doc(hidden)]
pub mod contract;
pub mod diff;
pub mod exchange;
#[cfg(feature = "fuzz")]
pub mod fuzz;
pub mod limits;
mod map;
mod model;
mod privacy;
mod query;
mod read;
#[doc(hidden)]
pub mod redaction;
pub mod schema;
pub mod specification;
#[doc(hidden)]
pub mod sql;
mod store;
mod text;
mod write;

pub use about::{About, about};
pub use chart::{Chart, ChartSeries, How, Series, Step, Summary, Wish};
pub use map::{Locator, Places, Plot, PlotCounts, Position, RowLabel, coordinates as locate};
pub use model::aggregate::{Aggregate, Function};
pub use model::column::Column;
#[doc(hidden)]
pub use model::crs::Crs;
pub use model::role::Role;
pub use model::table::{HeadRow, Hidden, Table};
pub use model::value::{Value, ValueType};
pub use privacy::{
    Finding, PrivacyReport, check_privacy, findings, has_identity_number, identity_numbers,
    mask_identity_numbers,
};
pub use query::{
    BETWEEN, Batch, Comparison, Cursor, Filter, GroupBy, Page, Period, Query, Request, RowSet,
    SortColumn, is_grouping_parameter, searchable,
};
pub use read::{
    Hint, Unreadable, pxweb, read, read_cells, read_text, read_with, unpacked_bytes_max,
};
pub use store::field::Field;
pub use store::format::Damaged;
pub use store::{QueryError, Storage, TableFile, Unanswerable};
pub use text::kind::Kind;
pub use text::sentence::{Refusal, Sentence};
pub use text::warning::{PARTIAL_TABLE, Remedy, Warning, WarningCode};
pub use write::{
    Csv, Export, ExportFormat, check_export_size, check_text_size, csv_field, decimal_to_float,
    export_type, plain_cell, spreadsheet_field, write_csv, write_csv_rows, write_json,
    write_json_lines, write_json_value, write_spreadsheet_csv, write_typed_json,
};
#[doc(hidden)]
pub use {
    chart::UNNAMED_MEASURE, chart::bars_shown, privacy::PrivacyCheck, read::collect,
    read::input::Input, read::read_input, store::format::encoder::Encoder,
};

/// The counts and the periods from which the node derives the basis of a result.
#[doc(hidden)]
pub mod basis {
    pub use crate::query::coverage::{DatedMonth, ROWS_A_MONTH_MIN, days_covered, recurs_every};
    pub use crate::query::tally::{
        Condition, FileTally, Needs, Portion, Repeat, RowTest, Scope, Tally,
    };
    pub use crate::text::days::{DayRange, DaySet};
    pub use crate::text::named_period::period_in_name;
}

#[doc(hidden)]
pub use text::cell_range::{CellRange, column_letters};
