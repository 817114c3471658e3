//! The health checks `replicas` (this agency's files at other agencies), `holding_observation` (their files on
//! this node) and `removals_observation`.
//!
//! Invariant: these checks are never urgent. `replicas` does not warn while files are being copied,
//! or if too few agencies offer space for the target to be met, but it always states the shortfall.

use dela_catalogue::language::{Words, words};
use dela_protocol::file_replicas::Shortfall;
use dela_protocol::limits::REPLICAS_TARGET;

use super::{Localiser, Observation};
use crate::ops::problems::Survey;
use crate::telemetry::replicas::ReplicaFigures;

/// The days that other agencies have to confirm a removal. A week covers an outage over a holiday.
pub(crate) const CONFIRMED_WITHIN_DAYS: u64 = 7;

/// Returns why a file is below the target, as a sentence.
pub const fn reason(shortfall: Shortfall) -> Words {
    match shortfall {
        Shortfall::InProgress => {
            words("Kopiering eller kontroll pågår.", "Copying or checking is in progress.")
        }
        Shortfall::TooFewOffers => words(
            "För få andra organisationer erbjuder utrymme för kopior.",
            "Too few other agencies offer space for copies.",
        ),
        Shortfall::NoRoom => words(
            "Andra organisationer har inte tillräckligt med ledigt utrymme.",
            "Other agencies do not have enough free space.",
        ),
        Shortfall::Declined => words(
            "Andra organisationer har valt att inte förvara någon kopia.",
            "Other agencies have chosen not to keep a copy.",
        ),
        Shortfall::Unreachable => {
            words("Några organisationer gick inte att nå.", "Some agencies could not be reached.")
        }
        Shortfall::FailedAudit => words(
            "En kopia var skadad eller saknades vid kontrollen.",
            "A copy was damaged or missing when it was checked.",
        ),
        Shortfall::NoSource => words(
            "Andra organisationer kunde inte hämta innehållet.",
            "Other agencies could not download the content.",
        ),
        _ => words("Orsaken är okänd.", "The cause is unknown."),
    }
}

/// Returns the publisher's remedy for a shortfall, if there is one.
pub const fn remedy(shortfall: Shortfall) -> Option<Words> {
    Some(match shortfall {
        Shortfall::TooFewOffers => words(
            "Säkerhetskopiera filerna, eller be andra organisationer förvara dem med `dela \
             replicas pin`.",
            "Keep backups of the files, or ask other agencies to hold them with `dela replicas \
             pin`.",
        ),
        Shortfall::NoRoom => words(
            "Be andra organisationer höja `replicas.room_bytes`, eller radera gamla utgåvor.",
            "Ask other agencies to raise `replicas.room_bytes`, or remove old editions.",
        ),
        Shortfall::Declined => words(
            "Fråga organisationerna som avböjer varför de gör det.",
            "Ask the agencies that decline for their reasons.",
        ),
        Shortfall::Unreachable => words(
            "Kontrollera anslutningarna med `dela peers`, och kontakta dem som inte går att nå.",
            "Check the connections with `dela peers`, and contact the agencies that are offline.",
        ),
        Shortfall::FailedAudit => words(
            "Om kopian inte ersätts av sig själv: be organisationen kontrollera sin disk.",
            "If the copy is not replaced automatically, ask its holder to check their disk.",
        ),
        Shortfall::NoSource => words(
            "Kontrollera att filerna är hela på den här webbplatsen och att andra webbplatser når den.",
            "Check that the files are intact on this node, and that other nodes can reach it.",
        ),
        _ => return None,
    })
}

/// Observes the three parts. `is_listed` is false while the agency's files are not known yet.
pub(crate) fn observe(
    survey: &mut Survey,
    figures: &ReplicaFigures,
    is_listed: bool,
    say: Localiser,
) {
    survey.observe("replicas", own_files_observation(figures, is_listed, say));
    survey.observe("holding", holding_observation(figures, say));
    survey.observe("removals", removals_observation(figures, say));
}

fn own_files_observation(figures: &ReplicaFigures, is_listed: bool, say: Localiser) -> Observation {
    let editions = figures.own_files;
    let below_target = figures.below_target();
    let without_copy = figures.without_replica;
    if !is_listed {
        return say.unknown(
            "Kopiorna av organisationens filer är inte kontrollerade än.",
            "The copies of the agency's files have not been checked yet.",
        );
    }
    if editions == 0 {
        return say.good("Det finns inga filer att kopiera.", "There are no files to replicate.");
    }
    if below_target == 0 {
        return say.good(
            format!(
                "Varje publicerad fil finns hos minst {REPLICAS_TARGET} andra organisationer. Utgåvor: \
                 {editions}."
            ),
            format!(
                "Every shared file is held by at least {REPLICAS_TARGET} other agencies. \
                 Editions: {editions}."
            ),
        );
    }
    let mut sentences = vec![say.of(
        format!(
            "Filer hos färre än {REPLICAS_TARGET} andra organisationer: {below_target} av {editions}. Utan \
             bekräftad kopia: {without_copy}."
        ),
        format!(
            "Files held by fewer than {REPLICAS_TARGET} other agencies: {below_target} of {editions}. Without \
             a verified copy: {without_copy}."
        ),
    )];
    for (shortfall, files) in &figures.shortfalls {
        let sentence = reason(*shortfall).text(say.0).trim_end_matches('.');
        let count_suffix =
            if *files == below_target { String::new() } else { format!(" ({files})") };
        sentences.push(format!("{sentence}{count_suffix}."));
    }

    let reasons = || figures.shortfalls.iter().map(|(shortfall, _)| *shortfall);
    let mut hints: Vec<&str> = reasons().filter_map(remedy).map(|hint| hint.text(say.0)).collect();
    let list = words(
        "`dela replicas shortfalls` visar filerna.",
        "`dela replicas shortfalls` lists the files.",
    );
    hints.push(list.text(say.0));

    let text = sentences.join(" ");
    let hint = hints.join(" ");

    // A shortfall that only reflects too few offers, or copying in progress, calls for no action.
    let is_attainable =
        usize::try_from(figures.offers).map_or(true, |offers| offers >= REPLICAS_TARGET);
    let is_expected =
        |shortfall: Shortfall| matches!(shortfall, Shortfall::InProgress | Shortfall::TooFewOffers);
    if reasons().all(|shortfall| shortfall == Shortfall::TooFewOffers) {
        Observation::Good(text, Some(hint))
    } else if !is_attainable || reasons().all(is_expected) {
        Observation::Unknown(text, Some(hint))
    } else {
        Observation::Advice(text, hint)
    }
}

/// Returns a size in the largest unit in which it has at least two digits.
pub(super) fn size(bytes: u64) -> String {
    let units = [(1_000_000_000, "GB"), (1_000_000, "MB"), (1_000, "kB")];
    let (unit, name) = units.into_iter().find(|(unit, _)| bytes / unit >= 10).unwrap_or((1, "B"));
    format!("{} {name}", bytes / unit)
}

fn holding_observation(figures: &ReplicaFigures, say: Localiser) -> Observation {
    let ReplicaFigures { held, waiting, leaving, .. } = *figures;
    let used = size(figures.used_bytes);
    let room = size(figures.room_bytes);
    let mut sentences = vec![if held == 0 {
        say.of(
            "Webbplatsen förvarar inga kopior åt andra.",
            "This node holds no copies for others.",
        )
    } else {
        say.of(
            format!("Kopior åt andra organisationer: {held} ({used} av {room})."),
            format!("Copies held for other agencies: {held} ({used} of {room})."),
        )
    }];

    if waiting > 0 {
        sentences.push(say.of(format!("Att hämta: {waiting}."), format!("To fetch: {waiting}.")));
    }
    if leaving > 0 {
        sentences.push(say.of(
            format!("Väntar på att andra tar över: {leaving}."),
            format!("Waiting for other agencies to take over: {leaving}."),
        ));
    }

    let hint = if figures.is_disk_full {
        sentences.push(
            say.of("Disken är för full för fler kopior.", "The disk is too full for more copies."),
        );
        Some(say.of(
            "Gör plats på disken, eller sänk `replicas.room_bytes`.",
            "Free up disk space, or lower `replicas.room_bytes`.",
        ))
    } else if figures.used_bytes > figures.room_bytes {
        sentences.push(say.of(
            "Kopiorna tar mer plats än webbplatsen erbjuder.",
            "The copies use more space than the node offers.",
        ));
        Some(say.of(
            "En kopia raderas när webbplatsen har kontrollerat att filen finns på annat håll. \
             `dela replicas exclude` raderar kopior direkt.",
            "A copy is deleted once the file has been verified elsewhere. `dela replicas exclude` \
             deletes copies immediately.",
        ))
    } else {
        None
    };

    match hint {
        Some(hint) => Observation::Advice(sentences.join(" "), hint),
        None => Observation::Good(sentences.join(" "), None),
    }
}

fn removals_observation(figures: &ReplicaFigures, say: Localiser) -> Observation {
    let unconfirmed = figures.unconfirmed_removals;
    let overdue = figures.overdue_removals;
    if let Some(failure) = &figures.erasure_failure {
        let text = say.of(
            format!("Webbplatsen kan inte slutföra raderingen av borttagna filer: {failure}"),
            format!("This node cannot finish erasing removed files: {failure}"),
        );
        let hint = say.of(
            "Kontrollera att datamappen är skrivbar och har plats för en andra kopia av \
             `store`. Webbplatsen försöker igen av sig själv.",
            "Check that the data folder is writable, and has room for a second copy of `store`. \
             The node retries automatically.",
        );
        return Observation::Warning(text, hint);
    }

    if unconfirmed == 0 {
        return say.good(
            "Ingen borttagen fil väntar på bekräftelse.",
            "No removed file is waiting for confirmation.",
        );
    }

    let text = say.of(
        format!(
            "Borttagna filer vars radering någon organisation inte har bekräftat: {unconfirmed}. \
             Äldre än {CONFIRMED_WITHIN_DAYS} dagar: {overdue}."
        ),
        format!(
            "Removed files whose deletion some agency has not confirmed: {unconfirmed}. Older \
             than {CONFIRMED_WITHIN_DAYS} days: {overdue}."
        ),
    );
    let hint = say.of(
        "`dela replicas removals` visar organisationerna. Kontakta dem om filen var känslig.",
        "`dela replicas removals` names the agencies. Contact them if the file was sensitive.",
    );
    if overdue > 0 {
        Observation::Warning(text, hint)
    } else {
        Observation::Unknown(text, Some(hint))
    }
}

#[cfg(test)]
mod tests {
    use dela_catalogue::language::Language;
    use dela_protocol::api::{HealthCheck, HealthState};

    use super::*;

    fn checks(figures: &ReplicaFigures) -> [HealthCheck; 3] {
        let mut survey = Survey::default();
        observe(&mut survey, figures, true, Localiser(Language::English));
        survey.checks().try_into().unwrap()
    }

    fn check_of_nine_own_files(offers: u64, shortfalls: &[(Shortfall, u64)]) -> HealthCheck {
        let shortfalls = shortfalls.to_vec();
        let figures =
            ReplicaFigures { offers, own_files: 9, shortfalls, ..ReplicaFigures::default() };
        checks(&figures)[0].clone()
    }

    #[test]
    fn a_shortfall_is_no_warning_while_too_few_agencies_offer_space() {
        let offers = 2;
        for shortfall in Shortfall::ALL {
            let check = check_of_nine_own_files(offers, &[(shortfall, 4)]);

            assert!(check.state < HealthState::Warning, "{check:?}");
            assert!(check.message.contains("4 of 9"), "{check:?}");
            assert!(check.message.ends_with(reason(shortfall).english), "{check:?}");
        }
    }

    #[test]
    fn with_enough_offers_an_unexpected_shortfall_is_a_warning() {
        let offers = 3;
        assert_eq!(check_of_nine_own_files(offers, &[]).state, HealthState::Good);

        for shortfall in Shortfall::ALL {
            let check = check_of_nine_own_files(offers, &[(shortfall, 4)]);

            let is_expected = matches!(shortfall, Shortfall::InProgress | Shortfall::TooFewOffers);
            let is_warning = check.state == HealthState::Warning;
            assert_eq!(is_warning, !is_expected, "{check:?}");
        }
    }

    #[test]
    fn only_a_replication_in_progress_has_no_remedy() {
        for shortfall in Shortfall::ALL {
            assert_eq!(remedy(shortfall).is_none(), shortfall == Shortfall::InProgress);
        }
    }

    #[test]
    fn each_reason_is_counted_and_has_its_remedy() {
        let check =
            check_of_nine_own_files(5, &[(Shortfall::InProgress, 1), (Shortfall::NoRoom, 2)]);
        assert_eq!(check.state, HealthState::Warning);
        assert!(check.message.contains("progress (1). Other agencies"), "{check:?}");
        assert!(check.message.ends_with("free space (2)."), "{check:?}");
        assert!(check.hint.unwrap().contains("replicas.room_bytes"));
    }

    #[test]
    fn sizes_have_a_readable_unit() {
        assert_eq!(
            [0, 53_248, 2_500_000, 10 << 30].map(size),
            ["0 B", "53 kB", "2500 kB", "10 GB"]
        );
    }

    #[test]
    fn a_full_disk_or_an_exceeded_quota_is_a_warning() {
        let healthy = ReplicaFigures { room_bytes: 9, leaving: 1, ..ReplicaFigures::default() };
        let full_disk = ReplicaFigures { is_disk_full: true, ..healthy.clone() };
        let over_quota = ReplicaFigures { used_bytes: 10, ..healthy.clone() };

        assert_eq!(checks(&healthy).map(|check| check.state), [HealthState::Good; 3]);
        for figures in [full_disk, over_quota] {
            let [_, storage, _] = checks(&figures);
            assert_eq!(storage.state, HealthState::Warning);
        }
    }

    #[test]
    fn an_unconfirmed_removal_is_a_warning_only_once_it_is_overdue() {
        let recent = ReplicaFigures { unconfirmed_removals: 1, ..ReplicaFigures::default() };
        let overdue = ReplicaFigures { overdue_removals: 1, ..recent.clone() };

        for (figures, expected) in [(recent, HealthState::Unknown), (overdue, HealthState::Warning)]
        {
            let [_, _, removals] = checks(&figures);
            assert_eq!(removals.state, expected);
        }
    }
}
