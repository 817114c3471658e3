//! Problems with withdrawals that staff requested in the web UI, and that were never signed.

use super::{Problem, quoted};
use crate::ops::health::Localiser;
use crate::publish::Withdrawals;

pub(crate) const KIND: &str = "withdrawal";

/// Returns a problem for each, because the person has probably left the page and believes that the
/// dataset is gone.
pub(crate) fn find(withdrawals: &Withdrawals, say: Localiser) -> Vec<Problem> {
    let problems = withdrawals.stopped().into_iter().map(|(stopped, error)| {
        let title = quoted(&stopped.title);
        let cause = say.of(
            format!("”{title}” är fortfarande publicerad, eftersom avpubliceringen inte blev klar."),
            format!("\"{title}\" is still published, because its withdrawal was not completed."),
        );
        let remedy = say.of(
            "Bekräfta eller ångra avpubliceringen i listan över era datamängder. Se även `dela withdraw`.",
            "Confirm or undo the withdrawal in the list of your datasets. See also `dela withdraw`.",
        );
        let problem = Problem::new(KIND, &stopped.id.to_string(), cause, remedy);
        problem.urgent().about(stopped.id).since(stopped.asked_at).with_detail(error)
    });
    problems.collect()
}
