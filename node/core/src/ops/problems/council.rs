//! Problems with the federation's council.

use dela_protocol::federation::charter::{Charter, Seat};
use dela_protocol::federation::{Federation, Standing};

use super::{Problem, quoted};
use crate::ops::health::Localiser;
use crate::query::Index;

pub(crate) const KIND: &str = "council";

/// The number of members from which a council can be made to survive the loss of a seat.
const ROBUST_FROM: usize = 3;

/// A problem's subject, and its cause and remedy in Swedish and English.
struct Texts(&'static str, [&'static str; 2], [&'static str; 2]);

impl Texts {
    /// Returns the problem, with any `names` after its cause.
    fn problem(self, names: &[String], say: Localiser) -> Problem {
        let Self(subject, [swedish_cause, english_cause], [swedish_remedy, english_remedy]) = self;
        let mut cause = say.of(swedish_cause, english_cause);
        if !names.is_empty() {
            let names: Vec<String> = names.iter().map(|name| quoted(name)).collect();
            cause = format!("{cause} {}.", names.join(", "));
        }
        Problem::new(KIND, subject, cause, say.of(swedish_remedy, english_remedy))
    }
}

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

    let mut problems = Vec::new();
    let left_out = revoked_with_later_records(index, &federation);
    if !left_out.is_empty() {
        problems.push(LEFT_OUT.problem(&left_out, say).urgent());
    }

    // A later charter shows that the council has settled on one of the rivals.
    let terms = charter.statement();
    let mut rivals = federation.rivals().iter().filter_map(|id| federation.motion(id));
    if rivals.any(|motion| Some(motion.council.id()) == terms.previous) {
        problems.push(RIVALS.problem(&[], say).urgent());
    }

    let outdated = index.outdated_members();
    if !outdated.is_empty() && federation.differs_from_earlier_rules() {
        problems.push(OUTDATED.problem(&outdated, say));
    }
    if terms.seats.iter().any(|seat| seat.agency == index.own()) {
        problems.extend(problems_for_seats(index, &federation, charter, has_seat_key, say));
    }
    problems
}

/// Returns the names of the revoked agencies of which this node has later records than those that the
/// council keeps.
fn revoked_with_later_records(index: &Index, federation: &Federation) -> Vec<String> {
    let mut names = Vec::new();
    for (agency, member) in federation.members() {
        if !matches!(member.standing, Standing::Revoked { .. }) || *agency == index.own() {
            continue;
        }
        let head = index.reader().catalogue(agency).and_then(|catalogue| catalogue.head.clone());
        if head.is_some_and(|head| federation.is_left_out(&head)) {
            names.push(member.card.statement().name.clone());
        }
    }
    names
}

/// Returns whether a seat cannot be expected to vote, because its agency has left or lost its key.
fn is_absent(index: &Index, federation: &Federation, seat: &Seat) -> bool {
    let standing = federation.member(&seat.agency).map(|member| &member.standing);
    matches!(standing, Some(Standing::Resigned | Standing::Revoked { .. }))
        || index.has_lost_key(seat)
}

fn problems_for_seats(
    index: &Index,
    federation: &Federation,
    charter: &Charter,
    has_seat_key: bool,
    say: Localiser,
) -> Vec<Problem> {
    let terms = charter.statement();
    let members =
        federation.members().filter(|(_, member)| member.standing == Standing::Member).count();
    let absent_seats = terms.seats.iter().filter(|seat| is_absent(index, federation, seat));
    let absent: Vec<String> = absent_seats.map(|seat| seat.name.clone()).collect();
    let voting_seats = terms.seats.len() - absent.len();
    let votes_to_amend = usize::from(terms.thresholds.amend);

    let mut problems = Vec::new();
    if members > 1 && !absent.is_empty() {
        problems.push(ABSENT.problem(&absent, say).urgent_if(voting_seats < votes_to_amend));
    }
    if !has_seat_key {
        problems.push(LOST_KEY.problem(&[], say).urgent_if(members > 1));
    }

    let needs_every_seat = !federation.survives_a_lost_seat() || voting_seats <= votes_to_amend;
    if members >= ROBUST_FROM && needs_every_seat {
        problems.push(FRAGILE.problem(&[], say));
    }
    let admits_more_easily = terms.thresholds.admit < terms.thresholds.revoke;
    if admits_more_easily && !federation.has_lasting_rules(charter) {
        problems.push(OLD_RULES.problem(&[], say));
    }
    let awaited: Vec<String> =
        federation.awaited_closings().iter().map(|closing| closing.name.clone()).collect();
    if members > 1 && !awaited.is_empty() {
        problems.push(UNCLOSED.problem(&awaited, say));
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
