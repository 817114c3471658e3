//! The text of an e-mail about the problems that have begun and ended since the last one.

use std::collections::BTreeMap;

use dela_catalogue::language::Language;

use super::KIND;
use crate::ops::health::Localiser;
use crate::ops::problems::{CurrentProblems, remedy_page};

/// The causes of the problems that a recipient knows of, by their ids.
pub(super) type Reported = BTreeMap<String, String>;

pub(super) struct Digest {
    pub(super) subject: String,
    pub(super) text: String,
    /// The problems that the recipient knows of once it is delivered.
    pub(super) reported: Reported,
}

impl Digest {
    /// Returns `None` if no problem has begun or ended. `site` is the node's URL.
    pub(super) fn new(
        before: &Reported,
        current: &CurrentProblems,
        site: &str,
        language: Language,
    ) -> Option<Self> {
        let lasts = |id: &String| {
            current.unconfirmed.contains(id) || current.list.iter().any(|problem| problem.id == *id)
        };
        let (mut reported, ended): (Reported, Reported) =
            before.clone().into_iter().partition(|(id, _)| lasts(id));
        let ended = ended.values().map(|cause| format!("* {cause}\n")).collect();

        let mut begun = Vec::new();
        // A problem with e-mail has ended by the time that a message arrives.
        for problem in current.list.iter().filter(|problem| problem.kind != KIND) {
            if reported.insert(problem.id.clone(), problem.cause.clone()).is_none() {
                let page = remedy_page(problem).unwrap_or("/share/health");
                let link = format!("{site}{page}?lang={}", language.tag());
                begun.push(format!("* {}\n  {}\n  {link}\n", problem.cause, problem.remedy));
            }
        }

        let say = Localiser(language);
        let mut counts = Vec::new();
        let mut sections = Vec::new();
        for (heading, items) in [
            (say.of("Nya problem", "New problems"), begun),
            (say.of("Lösta problem", "Resolved problems"), ended),
        ] {
            if !items.is_empty() {
                counts.push(format!("{heading} ({})", items.len()));
                sections.push(format!("{heading}\n\n{}", items.join("\n")));
            }
        }
        (!sections.is_empty()).then(|| Self {
            subject: format!("Dela: {}", counts.join(", ")),
            text: format!("{}\n-- \n{site}/share\n", sections.join("\n")),
            reported,
        })
    }
}
