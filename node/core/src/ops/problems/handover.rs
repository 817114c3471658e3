//! Problems with datasets that two agencies publish because of a handover.

use super::{Problem, quoted};
use crate::ops::health::Localiser;
use crate::publish::Publisher;
use crate::query::IndexError;

pub(crate) const KIND: &str = "handover";

/// The most titles or names in a problem.
const NAMED_MAX: usize = 5;

pub(crate) fn find(publisher: &Publisher, say: Localiser) -> Result<Vec<Problem>, IndexError> {
    let problem_if_any = |subject, names: Vec<String>, cause: String, remedy: String| {
        let first_names: Vec<String> =
            names.iter().take(NAMED_MAX).map(|name| quoted(name)).collect();
        let cause = format!("{cause} ({}): {}.", names.len(), first_names.join(", "));
        (!names.is_empty()).then(|| Problem::new(KIND, subject, cause, remedy).urgent())
    };

    let found = [
        problem_if_any(
            "outdated",
            publisher.disowned_copies()?,
            say.of(
                "Kopior med innehåll som utgivaren inte längre publicerar och inte har lämnat till er",
                "Copies with content that its publisher no longer shares, and has not given to you",
            ),
            say.of(
                "Fråga utgivaren eller rådet. Ta bort filen, dra tillbaka kopian eller \
                 kopiera på nytt. Se även `dela handover take`.",
                "Ask the publisher or the council. Remove the file, withdraw the copy, or \
                 copy it again. See also `dela handover take`.",
            ),
        ),
        problem_if_any(
            "republished",
            publisher.republished_entries()?,
            say.of(
                "Överlämnade datamängder som har publicerats här igen",
                "Datasets that were handed over, and have been published here again",
            ),
            say.of(
                "Ta bort dem ur er katalog och dra tillbaka dem, så leder länkarna rätt igen.",
                "Take them out of your catalogue and withdraw them, so that links redirect again.",
            ),
        ),
        problem_if_any(
            "personal-data",
            publisher.copiers_of_personal_data()?,
            say.of(
                "Organisationer som publicerar en kopia av personuppgifter som ni har tagit bort",
                "Agencies that publish a copy of personal data that you have removed",
            ),
            say.of(
                "Kontakta dem. Bara de kan ta bort sin kopia.",
                "Contact them. Only they can remove their copy.",
            ),
        ),
    ];
    Ok(found.into_iter().flatten().collect())
}
