//! States how many other agencies keep a file, and when that was last checked.
//!
//! Invariant: the text claims no more than this node has verified. It has "at least" unless every
//! possible holder was queried, and never denies that there is a copy while some agency might have
//! one.

use dela_catalogue::calendar::Day;
use dela_os::clock::now;
use dela_protocol::api::FileReplicas;
use dela_protocol::file_replicas::Shortfall;
use dela_protocol::limits::REPLICAS_TARGET;
use dela_protocol::time::Timestamp;
use maud::{Html, html};

use crate::components::time;
use crate::i18n::language::Language;
use crate::i18n::{general, replicas as msg};

/// How many holders are named for one file, to keep a page with many files small. The API has
/// them all.
const NAMED_MAX: usize = 10;

/// Returns the number of holders with the time of the check, and the reason for any shortfall.
pub(crate) fn summary(language: Language, file: &FileReplicas) -> Html {
    summary_on(Day::of(now()), language, file)
}

fn summary_on(today: Day, language: Language, file: &FileReplicas) -> Html {
    let Some(checked_at) = file.checked_at else {
        return html! { (msg::NOT_CHECKED.text(language)) };
    };
    let has_no_offers = file.shortfall.as_deref() == Some(Shortfall::TooFewOffers.word());
    if file.replicas == 0 && has_no_offers {
        return html! { (msg::NOBODY.text(language)) };
    }
    let agencies = if file.replicas == 1 { msg::OTHER_AGENCY } else { general::OTHER_AGENCIES };
    html! {
        @if file.replicas == 0 {
            (msg::NONE_CONFIRMED.text(language)) " (" (checked_on(today, language, checked_at)) ")."
        } @else {
            (msg::KEPT_BY.text(language)) " "
            @if !file.is_exhaustive { (general::AT_LEAST.text(language)) " " }
            (file.replicas) " " (agencies.text(language)) ", " (checked_on(today, language, checked_at)) "."
        }
        @if let Some(reason) = &file.reason {
            @if file.replicas > 0 { " " (msg::AIM.text(language)) " " (REPLICAS_TARGET) "." }
            " " (reason)
        }
    }
}

fn checked_on(today: Day, language: Language, at: Timestamp) -> Html {
    let day = Day::of(at);
    let recent = [(today, general::TODAY), (today.before(1), general::YESTERDAY)];
    html! {
        (msg::CHECKED.text(language)) " "
        @match recent.iter().find(|(known, _)| *known == day) {
            Some((_, name)) => time datetime=(at) { (name.text(language)) },
            None => (time::day(at)),
        }
    }
}

/// Names the holders in a closed disclosure, if there are any.
pub(crate) fn names(language: Language, file: &FileReplicas) -> Html {
    let today = Day::of(now());
    html! {
        @if !file.holders.is_empty() {
            details.holders {
                summary { (msg::WHO.text(language)) }
                p { (msg::WHO_TEXT.text(language)) }
                ul {
                    @for holder in file.holders.iter().take(NAMED_MAX) {
                        li { (holder.name) ", " (checked_on(today, language, holder.checked_at)) }
                    }
                    @if file.holders.len() > NAMED_MAX {
                        li { (file.holders.len() - NAMED_MAX) " " (msg::MORE.text(language)) }
                    }
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use dela_core::ops::health::replicas::reason;
    use dela_protocol::id::{EntityId, FileId};

    use super::*;

    fn at(day: u8) -> Timestamp {
        Timestamp::parse_rfc3339(&format!("2026-03-{day:02}T08:00:00Z")).unwrap()
    }

    const TODAY: u8 = 10;

    /// Returns a file that so many agencies keep, as of a day in March.
    fn kept_by(agencies: u64, checked_on: u8) -> FileReplicas {
        let dataset = EntityId::from_bytes([1; EntityId::BYTES]);
        let mut file = FileReplicas::new(dataset, FileId::from_bytes([2; 32]), 9);
        file.replicas = agencies;
        file.checked_at = Some(at(checked_on));
        file.is_exhaustive = true;
        file
    }

    fn with_shortfall(mut file: FileReplicas, shortfall: Shortfall) -> FileReplicas {
        file.shortfall = Some(shortfall.word().to_owned());
        file.reason = Some(reason(shortfall).english.to_owned());
        file
    }

    fn english_summary(file: &FileReplicas) -> String {
        summary_on_10_march(Language::English, file)
    }

    /// Returns the summary on 10 March, without tags.
    fn summary_on_10_march(language: Language, file: &FileReplicas) -> String {
        let markup = summary_on(Day::of(at(TODAY)), language, file).into_string();
        markup.split(['<', '>']).step_by(2).collect()
    }

    #[test]
    fn the_count_is_stated_with_the_day_of_its_check() {
        let (today, earlier) = (kept_by(3, TODAY), kept_by(4, 8));
        assert_eq!(english_summary(&today), "Kept by 3 other agencies, checked today.");
        assert_eq!(english_summary(&earlier), "Kept by 4 other agencies, checked 2026-03-08.");
    }

    #[test]
    fn a_count_that_is_not_exhaustive_is_a_minimum() {
        let mut file = kept_by(3, TODAY - 1);
        file.is_exhaustive = false;

        assert_eq!(english_summary(&file), "Kept by at least 3 other agencies, checked yesterday.");
        assert_eq!(
            summary_on_10_march(Language::Swedish, &file),
            "Finns hos minst 3 andra organisationer, kontrollerat i går."
        );
    }

    #[test]
    fn a_shortfall_is_stated_with_its_reason() {
        let file = with_shortfall(kept_by(1, TODAY), Shortfall::NoRoom);
        assert_eq!(
            english_summary(&file),
            "Kept by 1 other agency, checked today. The aim is 3. Other agencies do not have \
                enough free space."
        );
    }

    #[test]
    fn the_absence_of_copies_is_claimed_only_if_it_is_verified() {
        let verified = with_shortfall(kept_by(0, TODAY), Shortfall::TooFewOffers);
        assert_eq!(english_summary(&verified), "No other agency keeps a copy of this file yet.");

        let mut unchecked = verified;
        unchecked.checked_at = None;
        assert_eq!(
            english_summary(&unchecked),
            "Copies at other agencies have not been checked yet."
        );

        let unreachable = with_shortfall(kept_by(0, TODAY), Shortfall::Unreachable);
        assert_eq!(
            english_summary(&unreachable),
            "No copy at another agency is confirmed (checked today). Some agencies could not be \
                reached."
        );
    }
}
