//! Observes what takes the room in the data folder, and whether it is within its budget.

use core::cmp::Reverse;

use super::replicas::size;
use super::{Localiser, Observation};
use crate::ops::disk_usage::DiskUsage;
use crate::ops::problems::Survey;

pub(crate) fn observe(survey: &mut Survey, usage: &DiskUsage, say: Localiser) {
    survey.observe("space", observation(usage, say));
}

fn observation(usage: &DiskUsage, say: Localiser) -> Observation {
    let mut sentences = vec![total(usage, say)];
    sentences.extend(kinds(usage, say));
    if let Some(failure) = &usage.failure {
        sentences.push(say.of(
            format!("Siffrorna är för låga, eftersom en del inte gick att mäta ({failure})."),
            format!("The figures are too low, because a part could not be measured ({failure})."),
        ));
    }
    let text = sentences.join(" ");

    if is_over_budget(usage) {
        let remedy = say.of(
            "Töm papperskorgen, ta bort gamla utgåvor eller be om mer utrymme. Höj `disk_budget` i \
             inställningarna, eller sänk en kvot som har ett eget värde.",
            "Empty the trash, remove old editions, or ask for more space. Raise `disk_budget` in \
             the settings, or lower a quota that has a value of its own.",
        );
        Observation::Warning(text, remedy)
    } else if usage.failure.is_some() {
        Observation::Unknown(text, None)
    } else {
        Observation::Good(text, None)
    }
}

fn is_over_budget(usage: &DiskUsage) -> bool {
    usage.limits.budget_bytes.is_some_and(|budget| usage.total_bytes() > budget)
}

fn total(usage: &DiskUsage, say: Localiser) -> String {
    let used = size(usage.total_bytes());
    match usage.limits.budget_bytes.map(size) {
        None => say.of(format!("Datamappen tar {used}."), format!("The data folder takes {used}.")),
        Some(budget) if is_over_budget(usage) => say.of(
            format!("Datamappen tar {used}, vilket är mer än dess budget på {budget}."),
            format!("The data folder takes {used}, which is more than its budget of {budget}."),
        ),
        Some(budget) => say.of(
            format!("Datamappen tar {used} av sin budget på {budget}."),
            format!("The data folder takes {used} of its budget of {budget}."),
        ),
    }
}

/// Returns one sentence for each kind of content that takes any room, the largest first.
fn kinds(usage: &DiskUsage, say: Localiser) -> Vec<String> {
    let mut kinds: Vec<_> = usage.bytes.iter().filter(|(_, bytes)| **bytes > 0).collect();
    kinds.sort_by_key(|(_, bytes)| Reverse(**bytes));

    let mut sentences = Vec::new();
    for (content, bytes) in kinds {
        let name = content.name().text(say.0);
        let used = size(*bytes);
        sentences.push(match usage.limits.of(*content).map(size) {
            Some(quota) => format!("{name}: {used} {} {quota}.", say.of("av", "of")),
            None => format!("{name}: {used}."),
        });
    }
    sentences
}

#[cfg(test)]
mod tests {
    use dela_catalogue::language::Language;

    use super::*;
    use crate::ops::disk_usage::{Content, DiskLimits};

    fn observe_110_mb(budget_bytes: Option<u64>, failure: Option<&str>) -> Observation {
        let bytes =
            [(Content::Files, 20_000_000), (Content::Trash, 0), (Content::Replicas, 90_000_000)];
        let usage = DiskUsage {
            bytes: bytes.into(),
            limits: DiskLimits { budget_bytes, replica_bytes: 95_000_000, ..DiskLimits::default() },
            failure: failure.map(str::to_owned),
        };
        observation(&usage, Localiser(Language::English))
    }

    #[test]
    fn the_largest_kind_comes_first() {
        let Observation::Good(text, _) = observe_110_mb(None, None) else { panic!("not good") };
        assert_eq!(
            text,
            "The data folder takes 110 MB. Replicas: 90 MB of 95 MB. Own files: 20 MB."
        );
    }

    #[test]
    fn only_an_exceeded_budget_is_a_problem() {
        let with_budget = |bytes| observe_110_mb(Some(bytes), None);
        assert!(matches!(with_budget(110_000_000), Observation::Good(..)));
        assert!(matches!(with_budget(109_999_999), Observation::Warning(..)));
    }

    #[test]
    fn an_incomplete_measurement_is_never_good() {
        assert!(matches!(observe_110_mb(None, Some("store")), Observation::Unknown(..)));
        assert!(matches!(observe_110_mb(Some(1), Some("store")), Observation::Warning(..)));
    }
}
