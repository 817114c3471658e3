//! The records that the node says it lacks, from the header `X-Records-Missing`.

use std::sync::{Arc, Mutex, PoisonError};

use ureq::http::HeaderMap;

/// The digits of an agency's id that a warning shows.
const ID_DIGITS: usize = 8;

/// The header of a command's last response. Earlier ones only look up names. Clones share it.
#[derive(Debug, Clone, Default)]
pub(crate) struct GapLog(Arc<Mutex<Option<String>>>);

impl GapLog {
    pub(super) fn record(&self, headers: &HeaderMap) {
        let header = headers.get("x-records-missing").and_then(|value| value.to_str().ok());
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = header.map(str::to_owned);
    }

    /// Returns a warning if the last response may be incomplete.
    pub(crate) fn take_warning(&self) -> Option<String> {
        let header = self.0.lock().unwrap_or_else(PoisonError::into_inner).take()?;
        // The header is a list of `AGENCY=REASON`, in which `*` stands for unnamed agencies.
        let describe_gap = |gap: &str| match gap.split_once('=') {
            Some(("*", reason)) => format!("some agencies ({reason})"),
            Some((agency, reason)) => format!("{agency:.ID_DIGITS$} ({reason})"),
            None => gap.to_owned(),
        };
        let gaps = header.split(", ").map(describe_gap).collect::<Vec<_>>().join(", ");
        Some(format!("the result may be incomplete, because the node lacks records from {gaps}"))
    }
}
