//! Texts for the audit log. The sentences of its entries are in `access`, because the API has them
//! too.

use dela_catalogue::language::{Words, words};

// The list

pub(crate) const TITLE: Words = words("Vem som har gjort vad", "Audit log");
pub(crate) const EMPTY: Words = words("Ingenting ännu.", "No entries yet.");
pub(crate) const ACCOUNT: Words = words("konto-id", "account id");
pub(crate) const OLDER: Words = words("Äldre händelser", "Older entries");
pub(crate) const NEWEST: Words = words("Senaste händelserna", "Newest entries");
