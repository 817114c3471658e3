//! Federation governance: the council, and verification of agency domains.

pub mod council;
pub mod domain;
