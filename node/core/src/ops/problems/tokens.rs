//! Problems with tokens that are in use, and that will soon expire or have expired.

use core::time::Duration;

use dela_protocol::time::Timestamp;

use super::{Problem, day, quoted};
use crate::identity::tokens::{ExpiringToken, Tokens};
use crate::ops::health::Localiser;

pub(crate) const KIND: &str = "token";

/// How long before its end a token is a problem. Whoever runs the script may be on holiday.
const WARNED_AHEAD: Duration = Duration::from_secs(28 * 24 * 60 * 60);

/// How long a token counts as in use. Some scripts run once a quarter.
const IN_USE_FOR: Duration = Duration::from_secs(100 * 24 * 60 * 60);

/// Returns a problem for each token in use that nears its end, or is still tried after it.
pub(crate) fn find(tokens: &Tokens, now: Timestamp, say: Localiser) -> Vec<Problem> {
    tokens.expiring().iter().filter_map(|token| problem(token, now, say)).collect()
}

fn problem(token: &ExpiringToken, now: Timestamp, say: Localiser) -> Option<Problem> {
    if now.since(token.used_at) > IN_USE_FOR {
        return None;
    }

    // ISO dates sort correctly as text.
    let until = &token.until;
    let used = day(token.used_at);
    let has_expired = day(now) > *until;
    let name = quoted(&token.name);
    let cause = if has_expired && used > *until {
        say.of(
            format!(
                "Nyckeln ”{name}” gällde till och med {until}, men någon försökte använda den \
                 {used} och nekades."
            ),
            format!(
                "The token “{name}” expired after {until}, and was tried and refused on {used}."
            ),
        )
    } else if !has_expired && day(now.after(WARNED_AHEAD)) >= *until {
        say.of(
            format!("Nyckeln ”{name}” används, men gäller bara till och med {until}."),
            format!("The token “{name}” is in use, but expires after {until}."),
        )
    } else {
        return None;
    };

    let remedy = say.of(
        "Ge personen eller programmet en ny nyckel om det behövs, och ta bort den gamla. \
         Kommandona är `dela token add NAMN` och `dela token revoke NAMN`.",
        "Give the person or the program a new token if one is needed, and revoke the old one. The \
         commands are `dela token add NAME` and `dela token revoke NAME`.",
    );
    // A refusal has an id of its own, so that it is announced again.
    let subject = format!("{} {has_expired}", token.name);
    Some(Problem::new(KIND, &subject, cause, remedy).urgent_if(has_expired))
}

#[cfg(test)]
mod tests {
    use dela_catalogue::language::Language;
    use dela_protocol::api::{HealthState, NewToken, Role};
    use dela_protocol::id::EntityId;

    use super::*;
    use crate::identity::actor::Actor;

    fn on(day: &str) -> Timestamp {
        Timestamp::parse_rfc3339(&format!("{day}T12:00:00Z")).unwrap()
    }

    fn add_token(tokens: &Tokens, dataset: Option<EntityId>, until: Option<&str>) -> blake3::Hash {
        let until = until.map(str::to_owned);
        let new = NewToken { name: "natt".to_owned(), role: Role::Publish, until };
        let made = tokens.add_for(dataset, new, Actor::Operator, on("2027-01-01")).unwrap();
        blake3::hash(made.token.as_bytes())
    }

    fn problems_on(tokens: &Tokens, day: &str) -> Vec<HealthState> {
        let found = find(tokens, on(day), Localiser(Language::English));
        assert!(found.iter().all(|problem| problem.view().cause.contains("“natt”")));
        found.iter().map(|problem| problem.view().state).collect()
    }

    const ALL_DATASETS: Option<EntityId> = None;

    #[test]
    fn a_token_in_use_is_a_warning_for_its_last_four_weeks() {
        let folder = tempfile::tempdir().unwrap();
        let tokens = || Tokens::open(folder.path()).unwrap();
        let secret = add_token(&tokens(), ALL_DATASETS, Some("2027-06-30"));
        assert_eq!(problems_on(&tokens(), "2027-06-29"), [], "it has never been used");

        tokens().holder(&secret, on("2027-04-01")).expect("the token is accepted");

        assert_eq!(problems_on(&tokens(), "2027-06-01"), []);
        assert_eq!(problems_on(&tokens(), "2027-06-02"), [HealthState::Warning]);
        assert_eq!(problems_on(&tokens(), "2027-06-30"), [HealthState::Warning]);
        assert_eq!(problems_on(&tokens(), "2027-07-01"), [], "nobody has tried it since");
    }

    #[test]
    fn an_expired_token_that_is_still_tried_is_urgent_until_it_is_replaced() {
        let folder = tempfile::tempdir().unwrap();
        let tokens = || Tokens::open(folder.path()).unwrap();
        let secret = add_token(&tokens(), ALL_DATASETS, Some("2027-06-30"));
        tokens().holder(&secret, on("2027-04-01")).expect("the token is accepted");

        let holder_after_expiry = tokens().holder(&secret, on("2027-07-01"));
        assert!(holder_after_expiry.is_none());
        assert_eq!(problems_on(&tokens(), "2027-07-01"), [HealthState::Bad]);

        tokens().revoke("natt", on("2027-07-01")).unwrap();
        add_token(&tokens(), ALL_DATASETS, Some("2027-07-10"));
        assert_eq!(problems_on(&tokens(), "2027-07-01"), [], "a new token with the name is unused");
    }

    #[test]
    fn a_token_for_one_dataset_counts_until_it_is_no_longer_used() {
        let tokens = Tokens::default();
        let secret = add_token(
            &tokens,
            Some(EntityId::from_bytes([1; EntityId::BYTES])),
            Some("2027-06-30"),
        );
        assert!(tokens.dataset_token(&secret, on("2027-03-01")).is_some());
        assert_eq!(problems_on(&tokens, "2027-06-05"), [HealthState::Warning]);
        assert_eq!(problems_on(&tokens, "2027-06-15"), []);
    }

    #[test]
    fn a_token_without_an_end_is_no_problem() {
        let tokens = Tokens::default();
        let secret = add_token(&tokens, ALL_DATASETS, None);
        assert!(tokens.holder(&secret, on("2027-03-01")).is_some());
        assert_eq!(problems_on(&tokens, "2027-03-01"), []);
    }
}
