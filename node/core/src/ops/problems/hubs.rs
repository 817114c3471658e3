//! Problems with the federation's hubs, and this node's role in words.

use dela_catalogue::language::{Words, words};
use dela_protocol::api::NetworkRoles;

use super::Problem;
use crate::ops::health::Localiser;
use crate::query::Index;

pub(crate) const KIND: &str = "hubs";

/// The sentence for a federation with too few hubs.
pub const TOO_FEW: Words = words(
    "Nätverket har för få nav, alltså webbplatser som de andra kan ansluta till.",
    "The federation has too few hubs, the servers that others can connect to.",
);

/// Returns the sentence that states this node's role.
pub fn role(roles: &NetworkRoles) -> Words {
    match roles.role.as_deref() {
        Some("hub") => words(
            "Den här webbplatsen är ett nav: andra kan ansluta till den.",
            "This server is a hub: others can connect to it.",
        ),
        Some(_) => words(
            "Den här webbplatsen är ett löv: den når de andra genom nav.",
            "This server is a leaf: it reaches the others through hubs.",
        ),
        None => words(
            "Ingen har ännu provat om det går att ansluta till den här webbplatsen.",
            "No peer has tested yet whether others can connect to this server.",
        ),
    }
}

/// Returns whether the agency can do anything about a lack of hubs. A hosted one cannot, unless it has
/// a seat on the council.
fn can_add_hubs(index: &Index) -> bool {
    let council = index.live_federation();
    let seats = council.charter().map(|charter| charter.statement().seats.as_slice());
    let has_seat = seats.unwrap_or_default().iter().any(|seat| seat.agency == index.own());
    has_seat || !index.driver_status().addresses.is_empty()
}

/// Returns the problems. `unplaced` is the number of the agency's files that no hub will hold.
pub(crate) fn find(
    index: &Index,
    roles: &NetworkRoles,
    unplaced: u64,
    say: Localiser,
) -> Vec<Problem> {
    let running = roles.hub_hosts;
    let wanted = roles.hub_hosts_wanted;

    let mut problems = Vec::new();
    if roles.lacks_hubs() && can_add_hubs(index) {
        let count = say.of(
            format!("Igång: {running} av {wanted} som behövs."),
            format!("Running: {running} of the {wanted} needed."),
        );
        let remedy = say.of(
            "Be fler medlemmar ta emot anslutningar på port 443, på skilda maskiner. `dela peers` \
             visar naven.",
            "Ask more members to accept connections on port 443, on separate hosts. `dela peers` \
             lists the hubs.",
        );
        let cause = format!("{} {count}", TOO_FEW.text(say.0));
        problems.push(Problem::new(KIND, "too-few", cause, remedy));
    }

    if unplaced > 0 && roles.role.as_deref() == Some("leaf") {
        let cause = say.of(
            format!(
                "Filer som inget nav har plats för: {unplaced}. De går bara att hämta när \
                     den här webbplatsen är igång."
            ),
            format!(
                "Files that no hub has room for: {unplaced}. They can be downloaded only while \
                     this server is running."
            ),
        );
        let remedy = say.of(
            "Be ett nav om mer utrymme, eller radera gamla utgåvor. `dela replicas shortfalls` \
             visar filerna.",
            "Ask a hub for more room, or remove old editions. `dela replicas shortfalls` lists \
             the files.",
        );
        problems.push(Problem::new(KIND, "no-room", cause, remedy));
    }
    problems
}

/// Returns the problem of a node that peers cannot reach at its `external_addresses`.
pub(crate) fn unreachable(addresses: &[String], say: Localiser) -> Option<Problem> {
    let cause = say.of(
        "Andra webbplatser når inte den här webbplatsen på dess offentliga adress, så den är inget nav.",
        "Other nodes cannot reach this server at its public address, so it is not a hub.",
    );
    let remedy = say.of(
        "Be IT att kontrollera DNS, brandvägg och webbserver. Webbplatsen blir ett nav av sig \
         själv när adressen fungerar. Inställningarna är `external_addresses` och `public_url`.",
        "Ask the operator to check DNS, the firewall and the web server. The node becomes a hub by \
         itself once the address works. The settings are `external_addresses` and `public_url`.",
    );
    (!addresses.is_empty())
        .then(|| Problem::new(KIND, "unreachable", cause, remedy).with_detail(addresses.join(", ")))
}
