//! Problems with the federation's council.

use dela_protocol::federation::Standing;
use dela_protocol::federation::charter::Seat;

use super::{Problem, quoted};
use crate::ops::health::Localiser;
use crate::query::Index;

pub(crate) const KIND: &str = "council";

/// The number of members from which a council can be made to survive the loss of a seat.
const ROBUST_FROM: usize = 3;

/// A problem's subject, and its cause and remedy in Swedish and English.
struct Texts(&'static str, [&'static str; 2], [&'static str; 2]);

const RIVALS: Texts = Texts(
    "rivals",
    [
        "Rådet har antagit två olika stadgar, och medlemmarna kan följa var sin.",
        "The council has passed two rival charters, and nodes may follow either.",
    ],
    [
        "Kom överens med de andra i rådet om vilken stadga som gäller. Stegen finns i \
      `how-to/found-a-federation.md`.",
        "Agree with the other seats on one charter. The steps are in \
      `how-to/found-a-federation.md`.",
    ],
);
const LOST_KEY: Texts = Texts(
    "lost-key",
    [
        "Organisationen har en plats i rådet, men webbplatsen saknar platsens nyckel.",
        "The agency has a council seat, but this node does not have the seat's key.",
    ],
    [
        "Återställ nyckeln från en säkerhetskopia. Om `council.key` är förlorad: använd `delad \
      recovery`, eller be de andra i rådet anta ert nya kort och ändra stadgan.",
        "Restore the key from a backup. If `council.key` is lost, use `delad recovery`, or ask the \
      other seats to admit your new card and amend the charter.",
    ],
);
const FRAGILE: Texts = Texts(
    "fragile",
    [
        "Rådet behöver alla sina platser för att ändra stadgan, så en enda förlorad nyckel kan \
      stoppa det för gott.",
        "The council needs every seat to amend its charter, so one lost key can stop it for good.",
    ],
    [
        "Ge minst 3 organisationer en plats på sidan Nätverket, och kräv inte allas röster. Se \
      även `dela federation amend`.",
        "Give at least three agencies a seat on the Federation page, and do not require all their \
      votes. See also `dela federation amend`.",
    ],
);
const ABSENT: Texts = Texts(
    "absent-seats",
    [
        "Rådet har platser som inte kan väntas rösta, eftersom organisationen har lämnat \
         nätverket eller förlorat sin nyckel:",
        "The council has seats that cannot be expected to vote, because their agencies have left or \
         have lost their keys:",
    ],
    [
        "Ändra rådets platser på sidan Nätverket. Anta först det nya kortet från den som har ny \
         nyckel. Se även `dela federation amend`.",
        "Change the seats on the Federation page. First admit the new card of an agency that has a \
         new key. See also `dela federation amend`.",
    ],
);
const LEFT_OUT: Texts = Texts(
    "records-left-out",
    [
        "Den här webbplatsen har senare poster än de som rådet har beslutat att behålla. Det gäller",
        "This node has later records than those that the council has decided to \
         keep. They are from",
    ],
    [
        "Be rådet att anta organisationen igen, och att avsluta medlemskapet när posterna har nått \
         rådet. Om de inte ska behållas blockerar ni organisationen och häver sedan blockeringen.",
        "Ask the council to readmit the agency, and to revoke it again once the records have \
         arrived. If they should not be kept, block the agency and then unblock it.",
    ],
);
const RENEW: [&str; 2] = [
    "Förnya stadgan oförändrad på sidan Nätverket. Se även `dela federation amend`.",
    "Renew the charter unchanged on the Federation page. See also `dela federation amend`.",
];
const OLD_RULES: Texts = Texts(
    "old-rules",
    [
        "Stadgan är från en äldre version, där det krävs färre röster för att tysta en medlem med \
      en kvot än för att stänga av den.",
        "The charter is from an earlier release, in which silencing a member with a quota takes \
      fewer council votes than suspending it.",
    ],
    RENEW,
);
const UNCLOSED: Texts = Texts(
    "unclosed",
    [
        "Det förra rådet kan fatta beslut tills fler av dessa platser har sett den nya stadgan:",
        "The previous council can make decisions until more of these seats have seen the new \
      charter:",
    ],
    [
        "Be dem starta eller uppgradera sina webbplatser. Om de har lämnat rådet: förnya stadgan.",
        "Ask them to start or upgrade their nodes. If they have left the council, renew the charter.",
    ],
);
const OUTDATED: Texts = Texts(
    "outdated-nodes",
    [
        "Webbplatser med version 0.2.0 eller äldre får ett annat resultat av rådets beslut. Den \
      här webbplatsen har mött:",
        "Nodes of release 0.2.0 or earlier get another result from the council's decisions. This \
      node has met:",
    ],
    ["Be dem uppgradera.", "Ask them to upgrade."],
);

/// Returns the problems. Those that only a seat can solve are reported only to seats.
pub(crate) fn find(index: &Index, has_seat_key: bool, say: Localiser) -> Vec<Problem> {
    let federation = index.live_federation();
    let Some(charter) = federation.charter() else { return Vec::new() };

    let naming = |Texts(subject, cause, remedy): Texts, names: &[String]| {
        let mut cause = say.of(cause[0], cause[1]);
        if !names.is_empty() {
            let names: Vec<String> = names.iter().map(|name| quoted(name)).collect();
            cause = format!("{cause} {}.", names.join(", "));
        }
        Problem::new(KIND, subject, cause, say.of(remedy[0], remedy[1]))
    };

    let terms = charter.statement();
    let outdated = index.outdated_members();
    let differs = !outdated.is_empty() && federation.differs_from_earlier_rules();
    // A later charter shows that the council has settled on one of the rivals.
    let mut rivals = federation.rivals().iter().filter_map(|id| federation.motion(id));
    let is_split = rivals.any(|motion| Some(motion.council.id()) == terms.previous);

    let left_out = federation.members().filter(|(agency, member)| {
        let head = || index.reader().catalogue(agency)?.head.clone();
        matches!(member.standing, Standing::Revoked { .. })
            && **agency != index.own()
            && head().is_some_and(|head| federation.is_left_out(&head))
    });
    let left_out: Vec<String> =
        left_out.map(|(_, member)| member.card.statement().name.clone()).collect();

    let mut problems = Vec::new();
    if !left_out.is_empty() {
        problems.push(naming(LEFT_OUT, &left_out).urgent());
    }
    if is_split {
        problems.push(naming(RIVALS, &[]).urgent());
    }
    if differs {
        problems.push(naming(OUTDATED, &outdated));
    }

    if terms.seats.iter().any(|seat| seat.agency == index.own()) {
        let members =
            federation.members().filter(|(_, member)| member.standing == Standing::Member).count();
        let is_uneven = terms.thresholds.admit < terms.thresholds.revoke;
        let awaited: Vec<String> =
            federation.awaited_closings().iter().map(|closing| closing.name.clone()).collect();

        let is_absent = |seat: &&Seat| {
            let standing = federation.member(&seat.agency).map(|member| &member.standing);
            matches!(standing, Some(Standing::Resigned | Standing::Revoked { .. }))
                || index.has_lost_key(seat)
        };
        let absent: Vec<String> =
            terms.seats.iter().filter(is_absent).map(|seat| seat.name.clone()).collect();
        let voting = terms.seats.len() - absent.len();
        let needed = usize::from(terms.thresholds.amend);
        let is_fragile = !federation.survives_a_lost_seat() || voting <= needed;

        if members > 1 && !absent.is_empty() {
            problems.push(naming(ABSENT, &absent).urgent_if(voting < needed));
        }
        if !has_seat_key {
            problems.push(naming(LOST_KEY, &[]).urgent_if(members > 1));
        }
        if members >= ROBUST_FROM && is_fragile {
            problems.push(naming(FRAGILE, &[]));
        }
        if is_uneven && !federation.has_lasting_rules(charter) {
            problems.push(naming(OLD_RULES, &[]));
        }
        if members > 1 && !awaited.is_empty() {
            problems.push(naming(UNCLOSED, &awaited));
        }
    }
    problems
}

/// Returns the problem of a member whose listed card has a council key that its node lacks.
pub(crate) fn unlisted_key(say: Localiser) -> Problem {
    let cause = say.of(
        "Medlemslistan har organisationens tidigare rådsnyckel, så ni kan varken få en plats i \
         rådet eller lämna nätverket.",
        "The member list has the agency's previous council key, so it can neither take a seat nor \
         resign.",
    );
    let remedy = say.of(
        "Skicka ert nya kort till någon i rådet, som antar det. Kortet skrivs ut av \
         `dela federation card`.",
        "Send your new card to a council member, who admits it. `dela federation \
         card` prints it.",
    );
    Problem::new(KIND, "unlisted-key", cause, remedy)
}
