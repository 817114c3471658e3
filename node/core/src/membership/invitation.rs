//! Invitations to a federation, encoded as one line that can be sent, printed or scanned.
//!
//! ```text
//! dela:<id of the federation>?name=<its name>&peer=<multiaddress>&peer=…
//! ```
//!
//! An invitation is not secret and grants no membership. It identifies the federation by its hash,
//! which cannot be forged, and lists bootstrap peers. It can be given to anyone, because the
//! council decides who is admitted.

use dela_p2p::NetworkError;
use form_urlencoded::{Serializer, byte_serialize, parse};

use super::{CurrentFederation, Membership, MembershipError, pasted};
use crate::fetch::is_public;

/// The prefix of an invitation.
pub(super) const SCHEME: &str = "dela:";

/// The most addresses in one: a phone can still scan a QR code with four.
pub const PEERS_MAX: usize = 4;

/// The size limit of an invitation. A name and a few addresses take a few hundred bytes.
pub(super) const BYTES_MAX: usize = 4_096;

/// The hexadecimal digits of a federation's id.
pub(super) const ID_DIGITS: usize = 64;

/// A name with at least this many hexadecimal digits, but fewer than an id, is taken to be a
/// truncated id.
const CUT_ID_MIN: usize = 16;

/// An invitation to a federation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Invitation {
    /// The federation and its bootstrap peers.
    pub home: CurrentFederation,
    /// The federation's name, according to the sender.
    pub name: String,
}

/// Why no invitation was found in a text.
#[derive(Debug, thiserror::Error)]
pub enum InvitationError {
    /// The text contains none.
    #[error("the text contains no invitation")]
    Missing,
    /// The federation's id is incomplete.
    #[error("the federation id has only {digits} digits")]
    Truncated {
        /// The number of digits that are left.
        digits: usize,
    },
    /// An address cannot be dialled.
    #[error(transparent)]
    Address(#[from] NetworkError),
    /// The text has invitations to more than one federation.
    #[error("the text contains invitations to different federations")]
    Several,
}

/// From how far away the addresses of an invitation can be reached.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Reach {
    /// There is no address.
    Nowhere,
    /// Only from the same machine.
    Machine,
    /// Only from the same private network.
    Network,
    /// From the internet, if no firewall is in the way.
    Internet,
}

impl Reach {
    /// Returns the widest reach among multiaddresses, judged by their form alone.
    pub fn of(peers: &[String]) -> Self {
        peers.iter().map(|peer| Self::of_address(peer)).max().unwrap_or(Self::Nowhere)
    }

    fn of_address(multiaddress: &str) -> Self {
        if dela_p2p::stays_on_this_machine(multiaddress) {
            return Self::Machine;
        }

        // A multiaddress begins with `/PROTOCOL/HOST`.
        let host = multiaddress.split('/').nth(2).unwrap_or_default();
        let is_public_host = if let Ok(address) = host.parse() {
            is_public(address)
        } else {
            let top_level = host.trim_end_matches('.').rsplit_once('.').map(|(_, label)| label);
            top_level.is_some_and(|label| !["local", "internal", "lan"].contains(&label))
        };
        if is_public_host { Self::Internet } else { Self::Network }
    }
}

impl Invitation {
    /// Finds the invitation in a text, such as a command line, a JSON document or an email.
    pub fn find(text: &str) -> Result<Self, InvitationError> {
        pasted::find(text)
    }

    /// Like [`Self::find`], with the errors of the other membership operations.
    pub fn parse(text: &str) -> Result<Self, MembershipError> {
        Self::find(text).map_err(|error| match error {
            InvitationError::Missing => {
                let start: String = text.trim().chars().take(20).collect();
                MembershipError::NoInvitation { found: format!("{start:?}") }
            }
            InvitationError::Several => MembershipError::NoInvitation {
                found: "a text that names several different federations".to_owned(),
            },
            InvitationError::Truncated { digits } => MembershipError::CutInvitation { digits },
            InvitationError::Address(error) => MembershipError::Address(error),
        })
    }

    /// Reads exactly one invitation, without its scheme.
    pub(super) fn decode(text: &str) -> Result<Self, InvitationError> {
        if text.len() > BYTES_MAX {
            return Err(InvitationError::Missing);
        }

        let (federation, query) = text.split_once('?').unwrap_or((text, ""));
        // Parsing it as a query decodes its percent escapes.
        let federation = parse(federation.as_bytes()).next().map(|(name, _)| name.into_owned());
        let federation = federation.filter(|name| is_name(name)).ok_or(InvitationError::Missing)?;
        let is_hexadecimal = federation.bytes().all(|byte| byte.is_ascii_hexdigit());
        if is_hexadecimal && (CUT_ID_MIN..ID_DIGITS).contains(&federation.len()) {
            return Err(InvitationError::Truncated { digits: federation.len() });
        }

        let mut invitation = Self {
            home: CurrentFederation::new(Membership::parse(&federation)),
            name: String::new(),
        };
        for (key, value) in parse(query.as_bytes()) {
            match &*key {
                "name" if is_name(&value) => invitation.name = value.into_owned(),
                "peer" if invitation.home.peers.len() < PEERS_MAX => {
                    dela_p2p::check_peer_address(&value)?;
                    invitation.home.peers.push(value.into_owned());
                }
                // A later release may add parameters.
                _ => {}
            }
        }
        Ok(invitation)
    }
}

/// Whether this can be the name of a federation, in one line of a file.
fn is_name(text: &str) -> bool {
    !text.trim().is_empty() && text.len() <= 800 && !text.contains(char::is_control)
}

impl core::fmt::Display for Invitation {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        let mut query = Serializer::new(String::new());
        if !self.name.is_empty() {
            query.append_pair("name", &self.name);
        }
        for peer in &self.home.peers {
            query.append_pair("peer", peer);
        }
        // The slashes of an address are allowed as they are (RFC 3986, section
        // 3.4), and are easier to read.
        let query = query.finish().replace("%2F", "/");
        let federation = self.home.federation.to_string();
        let federation: String = byte_serialize(federation.as_bytes()).collect();
        let separator = if query.is_empty() { "" } else { "?" };
        write!(f, "{SCHEME}{federation}{separator}{query}")
    }
}

#[cfg(test)]
mod tests {
    use dela_protocol::id::FederationId;

    use super::*;

    const PEER: &str = "/ip4/192.0.2.7/tcp/4801";

    #[test]
    fn an_invitation_round_trips_even_if_it_is_broken_across_lines() {
        let chartered = Membership::Chartered(FederationId::from_bytes([7; 32]));
        let open = Membership::Open("prov & två".to_owned());
        let two_peers = vec![PEER.to_owned(), "/dns/nod.example/tcp/4801".to_owned()];

        for federation in [chartered, open] {
            for peers in [Vec::new(), two_peers.clone()] {
                let home = CurrentFederation { federation: federation.clone(), peers };
                let invitation = Invitation { home, name: "Öppna data i norr?".to_owned() };

                let text = invitation.to_string();
                assert!(!text.contains(' '), "{text}");
                assert!(!text.contains("%2F"), "slashes stay readable: {text}");
                assert_eq!(Invitation::parse(&text).unwrap(), invitation);

                let (start, end) = text.split_at(text.len() / 2);
                let broken = format!(" {start}\n  {end}\n");
                assert_eq!(Invitation::parse(&broken).unwrap(), invitation, "{broken}");
            }
        }
    }

    #[test]
    fn an_invalid_invitation_is_explained() {
        let error_for = |text: &str| Invitation::parse(text).unwrap_err().to_string();

        let too_long = format!("dela:prov?name={}", "a".repeat(5_000));
        for text in ["", "dela:", "dela:?peer=x", "dela:%0A", "https://dela.example", &too_long] {
            let error = error_for(text);
            assert!(error.contains("is not an invitation"), "{text}: {error}");
        }

        // A truncated id is reported with its length.
        let id = FederationId::from_bytes([7; 32]).to_string();
        for digits in [16, 40, 63] {
            let error = error_for(&format!("dela:{}", id.split_at(digits).0));
            assert!(error.contains(&digits.to_string()), "{error}");
            assert!(error.contains("whole"), "{error}");
        }

        // A peer in the wrong notation is answered with an example.
        let error = error_for("dela:prov?peer=192.0.2.7:4801");
        assert!(error.contains("/ip4/192.0.2.7/tcp/4801"), "{error}");
    }

    #[test]
    fn the_widest_address_decides_the_reach() {
        let mut peers = Vec::new();
        assert_eq!(Reach::of(&peers), Reach::Nowhere);

        for (added_peer, reach) in [
            ("/ip6/::1/tcp/4801", Reach::Machine),
            ("/ip4/10.1.2.3/tcp/4801", Reach::Network),
            ("/dns/dela.internal/tcp/4801", Reach::Network),
            ("/dns/nod.example/tcp/4801", Reach::Internet),
        ] {
            peers.push(added_peer.to_owned());
            assert_eq!(Reach::of(&peers), reach, "{added_peer}");
        }
    }

    #[test]
    fn only_the_first_few_addresses_are_kept() {
        let peers = format!("&peer={PEER}").repeat(50);
        let invitation = Invitation::parse(&format!("dela:prov?{peers}")).unwrap();
        assert_eq!(invitation.home.peers.len(), PEERS_MAX);
    }
}
