//! The problem of a running node that could not start again.

use std::fmt;
use std::sync::Arc;
use std::time::Instant;

use parking_lot::Mutex;

use super::Problem;
use super::state::{KIND, SCAN_EVERY};
use crate::ops::health::Localiser;
use crate::publish::storage::own_files::Depth;

/// Repeats the checks of a start on the settings as they are now. Clones share the last result.
#[derive(Clone)]
pub struct StartCheck {
    check: Arc<dyn Fn() -> Result<(), String> + Send + Sync>,
    passed_at: Arc<Mutex<Option<Instant>>>,
}

impl fmt::Debug for StartCheck {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("StartCheck").finish_non_exhaustive()
    }
}

impl StartCheck {
    /// Wraps the checks. Every token can read their error, so it must not quote the settings.
    pub fn new(check: impl Fn() -> Result<(), String> + Send + Sync + 'static) -> Self {
        Self { check: Arc::new(check), passed_at: Arc::default() }
    }

    pub(crate) fn find(&self, depth: Depth, say: Localiser) -> Option<Problem> {
        let has_just_passed = self.passed_at.lock().is_some_and(|at| at.elapsed() < SCAN_EVERY);
        if has_just_passed && depth == Depth::Quick {
            return None;
        }
        let error = (self.check)().err();
        *self.passed_at.lock() = error.is_none().then(Instant::now);

        let cause = say.of(
            "Webbplatsen skulle inte kunna starta om: inställningarna, eller en fil som de anger, \
             har ändrats eller saknas.",
            "The node could not start again: its settings, or a file that they name, have changed \
             or are missing.",
        );
        let remedy = say.of(
            "Be IT att rätta det innan webbplatsen stoppas. `delad config --check` visar felet.",
            "Ask the operator to correct that before the node stops. `delad config --check` shows \
             the error.",
        );
        Some(Problem::new(KIND, "next-start", cause, remedy).urgent().with_detail(error?))
    }
}
