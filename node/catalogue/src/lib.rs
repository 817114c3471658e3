//! Imports, validates and exports open-data catalogues (DCAT-AP).
//!
//! [`import`] parses a catalogue in any supported format and splits it into one
//! [description](dela_protocol::description) for each dataset, service and series. [`check`]
//! validates it, [`quality`] scores it, and [`export`] writes it as one document. [`reading`]
//! imports and validates in one step, as a node does. [`compose`] builds a dataset from form input.
//!
//! # Example
//!
//! Validating a catalogue does not need a node:
//!
//! ```
//! use dela_catalogue::check::CheckOptions;
//! use dela_catalogue::reading;
//!
//! let file = br#"
//!     @prefix dcat: <http://www.w3.org/ns/dcat#> .
//!     @prefix dcterms: <http://purl.org/dc/terms/> .
//!     <https://data.exempelby.example/badplatser> a dcat:Dataset ;
//!         dcterms:title "Badplatser"@sv .
//! "#;
//! let report = reading::check(file, None, None, CheckOptions::default())?;
//! assert_eq!(report.datasets, 1);
//! let first = report.findings.first().expect("it has no description");
//! println!("line {:?}: {} {}", first.line, first.message, first.remedy);
//! # Ok::<(), reading::Unreadable>(())
//! ```
//!
//! [`reading::read`] also returns the descriptions, and [`export`] can write them in another
//! profile.
//!
//! Invariants:
//! - The crate does not use the disk, the network or the clock. Files are passed as bytes, and HTTP
//!   requests go through [`fetch`].
//! - Memory and time are limited for any input, and no input causes a panic.

#[doc(hidden)]
pub mod access;
pub mod calendar;
#[doc(hidden)]
pub mod cause;
pub mod check;
pub mod compose;
pub mod export;
pub mod fetch;
#[cfg(feature = "fuzz")]
pub mod fuzz;
pub mod geometry;
pub mod import;
pub mod inventory;
pub mod language;
pub mod links;
pub mod municipalities;
#[doc(hidden)]
pub mod organisation;
#[doc(hidden)]
pub mod origins;
pub mod prose;
pub mod quality;
pub mod rdf;
pub mod reading;
pub mod robots;
pub mod shared_files;
mod text;
mod triples;
pub mod vocabulary;
