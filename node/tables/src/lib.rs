//! Tables as agencies write them, from the file to an answer.
//!
//! [`read`](fn@read) takes the bytes of a file and gives its tables: CSV with `;`, `,`, tabs or `|`,
//! in UTF-8, UTF-16 or what Windows, Macs and DOS had; workbooks (xlsx, ods, xls); PC-Axis;
//! GeoJSON and lists of JSON objects; and any of these packed together as zip. Titles above a
//! table, notes below it and rows that repeat its header are told from its rows, and what was
//! found odd is said in Swedish and in English.
//!
//! A [`Table`] keeps each value to the letter. What its columns are ([`Kind`]) is found over
//! all rows and steers sorting and filters only: `0164` never becomes 164.
//!
//! [`Table::encode`] writes a table once, [`Table::decode`] takes it up again, and
//! [`Table::query`] answers questions: 300,000 rows are filtered and sorted in some
//! milliseconds, since every column keeps its different values in order and a row only their
//! numbers. [`write_csv`] and [`write_json`] write the answer.
//!
//! [`Table::summary`] puts rows together for a chart, and [`Table::places`] finds where they are;
//! both choose by themselves what to show.
//!
//! [`pxweb`] chooses what to ask of the API of official statistics, and makes a file of it.
//!
//! [`check_privacy`] searches a whole file for personal identity numbers and hidden content, and
//! [`findings`](fn@findings) only its tables. [`about`](fn@about) finds what can be said of a file
//! before anybody has described it.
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
//! - It knows no disk, no network, no clock and no threads.
//! - Whatever the bytes are, nothing panics, and memory is in proportion to their length:
//!   every bound stands in [`limits`] with its reason.
#![cfg_attr(not(test), warn(clippy::indexing_slicing))]

mod about;
mod column;
mod date;
mod findings;
mod formula;
mod grid;
mod kind;
pub mod limits;
mod number;
mod order;
mod packed;
mod person;
mod place;
mod plan;
mod privacy;
pub mod pxweb;
mod query;
mod read;
mod role;
mod sentence;
mod step;
mod summary;
mod table;
mod write;

pub use about::{About, about};
pub use column::Column;
pub use findings::{Finding, findings};
pub use formula::spreadsheet_field;
pub use kind::Kind;
pub use packed::Damaged;
pub use place::{Places, Position};
pub use privacy::{PrivacyReport, check_privacy, has_identity_number, mask_identity_numbers};
pub use query::{BETWEEN, Comparison, Filter, Page, Query, Unanswerable};
pub use read::{Hint, Unreadable, read};
pub use role::Role;
pub use sentence::{Refusal, Sentence};
pub use step::Step;
pub use summary::{How, Series, Summary, Wish};
pub use table::{Hidden, Table};
pub use write::{
    Csv, write_csv, write_csv_rows, write_json, write_json_lines, write_json_value,
    write_spreadsheet_csv,
};
