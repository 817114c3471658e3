//! Agency cards: an agency's signed statement of its identity and keys. An agency uses its card to
//! apply to a federation, or combines it with other agencies' cards to found one.
//!
//! Invariant: a card names the federation it was made for, or states that it is for founding one,
//! so no agency can be admitted to a federation that it did not apply to. Resigning retracts the
//! card, and readmission requires a new one.

use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;

use crate::agency::{Agency, AgencyError};
use crate::codec::{self, CodecError};
use crate::cose::{self, Domain};
use crate::id::{AgencyId, FederationId, MotionId};
use crate::key::{KeyError, PublicKey, SecretKey};
use crate::limits::{CARD_BYTES_MAX, CARD_TEXT_BYTES_MAX, STATEMENTS_MAX};
use crate::time::Timestamp;

#[doc(hidden)]
pub use crate::deprecated::card::*;

/// Why a card was rejected.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CardError {
    /// The bytes cannot be decoded as a card.
    #[error("a card that cannot be read: {0}")]
    Codec(#[from] CodecError),
    /// The agency's key statements are invalid.
    #[error("a card with {0}")]
    Agency(#[from] AgencyError),
    /// The card is not signed by the agency's key.
    #[error("a card that cannot be verified: {0}")]
    Signature(#[from] KeyError),
}

/// The content of a card.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CardStatement {
    /// The federation that the agency applies to, or [`FederationId::ANY`] in a card for founding
    /// one.
    pub federation: FederationId,
    /// The name of the agency.
    pub name: String,
    /// Its organisation number as written, which may be empty. It is displayed, and only its format
    /// is checked ([`organisation_number`]).
    pub organisation_number: String,
    /// The domain that it claims, such as `exempelby.se`, which may be empty. The claim can be
    /// verified on the web. Replication does not depend on it.
    pub domain: String,
    /// The key with which it votes if it has a seat on the council.
    pub council_key: PublicKey,
    /// The signing time, according to the agency.
    pub issued_at: Timestamp,
}

/// A signed card.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Card {
    bytes: Vec<u8>,
    agency: Agency,
    statement: CardStatement,
    resignation: MotionId,
}

/// The wire format: version, federation, key statements, name, organisation number, domain, council
/// key, time.
#[derive(Serialize, Deserialize)]
struct Payload(u8, FederationId, Vec<ByteBuf>, String, String, String, PublicKey, Timestamp);

const VERSION: u8 = 1;

impl Card {
    /// Signs a card with the agency's current key.
    ///
    /// # Errors
    ///
    /// Fails if the card would be invalid, for example because the name is empty, a text is too
    /// long, or the key is not the agency's.
    pub fn sign(
        agency: &Agency,
        key: &SecretKey,
        statement: CardStatement,
    ) -> Result<Self, CardError> {
        let statements = agency.statements().iter().cloned().map(ByteBuf::from).collect();
        let CardStatement { federation, name, organisation_number, domain, council_key, issued_at } =
            statement;
        let payload = Payload(
            VERSION,
            federation,
            statements,
            name,
            organisation_number,
            domain,
            council_key,
            issued_at,
        );
        let payload = codec::encode(&payload);
        Self::decode(cose::sign(key, Domain::Card, &FederationId::ANY, &payload))
    }

    /// Decodes and verifies a card, which contains the key statements needed for that.
    pub fn decode(bytes: Vec<u8>) -> Result<Self, CardError> {
        let opened = cose::open(&bytes, CARD_BYTES_MAX)?;
        let payload: Payload = codec::decode(&opened.payload, CARD_BYTES_MAX)?;
        let Payload(
            version,
            federation,
            statements,
            name,
            organisation_number,
            domain,
            council_key,
            issued_at,
        ) = payload;

        if version != VERSION {
            return Err(CodecError::Invalid("a card of another version").into());
        }
        if statements.len() > STATEMENTS_MAX {
            return Err(CodecError::Invalid("more key statements than an agency may make").into());
        }
        check_texts(&name, &organisation_number, &domain).map_err(CodecError::Invalid)?;

        let agency = Agency::open(statements.into_iter().map(ByteBuf::into_vec).collect())?;
        let key = &agency.current().key;
        // The payload names the federation, so the signature is not bound to one.
        let anywhere = &FederationId::ANY;
        cose::verify(key, Domain::Card, anywhere, &opened.payload, &opened.signature)?;

        let statement =
            CardStatement { federation, name, organisation_number, domain, council_key, issued_at };
        let resignation = MotionId::resignation(&bytes);
        Ok(Self { bytes, agency, statement, resignation })
    }

    /// Returns the exact signed bytes.
    pub fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// Returns the id of the card's agency.
    pub fn id(&self) -> AgencyId {
        self.agency.id()
    }

    /// Returns the agency with the keys it had when it signed.
    pub fn agency(&self) -> &Agency {
        &self.agency
    }

    /// Returns the card's content.
    pub fn statement(&self) -> &CardStatement {
        &self.statement
    }

    /// Returns whether two cards differ at most in their time. An applicant signs a new one at
    /// every start.
    #[doc(hidden)]
    pub fn has_same_details(&self, other: &Self) -> bool {
        let issued_at = self.statement.issued_at;
        self.id() == other.id()
            && self.agency.recovered_at() == other.agency.recovered_at()
            && self.statement == CardStatement { issued_at, ..other.statement.clone() }
    }

    /// Returns whether two cards have the same name, number, domain and council key.
    #[doc(hidden)]
    pub fn has_same_entry(&self, other: &Self) -> bool {
        let CardStatement { federation, issued_at, .. } = self.statement;
        self.statement == CardStatement { federation, issued_at, ..other.statement.clone() }
    }

    /// Returns the id that the agency votes for to retract this card.
    pub fn resignation(&self) -> MotionId {
        self.resignation
    }
}

fn check_texts(name: &str, organisation_number: &str, domain: &str) -> Result<(), &'static str> {
    let texts = [name, organisation_number, domain];
    if name.trim().is_empty() {
        Err("a card without a name")
    } else if texts.iter().any(|text| text.len() > CARD_TEXT_BYTES_MAX) {
        Err("a name, number or domain longer than any is")
    } else if texts.iter().any(|text| text.chars().any(char::is_control)) {
        Err("a name, number or domain with control characters")
    } else {
        Ok(())
    }
}

/// Returns whether the last digit is the Luhn check digit of an even number of digits.
fn has_luhn_check_digit(digits: &[u32]) -> bool {
    let mut sum = 0_u32;
    for (index, digit) in digits.iter().enumerate() {
        let product = if index % 2 == 0 { digit * 2 } else { *digit };
        sum += product / 10 + product % 10;
    }
    sum.is_multiple_of(10)
}

/// Validates a Swedish organisation number, such as `212000-0142` with or without the hyphen, and
/// returns its ten digits. The third digit must be at least 2, and the last is a Luhn check digit
/// (lag 1974:174; Skatteverket, SKV 709).
///
/// A lower third digit indicates a personal identity number, which must not be published.
pub fn organisation_number(text: &str) -> Option<String> {
    let bare = match text.split_once('-') {
        Some((six, four)) if six.len() == 6 && four.len() == 4 => format!("{six}{four}"),
        Some(_) => return None,
        None => text.to_owned(),
    };
    let digits: Option<Vec<u32>> = bare.chars().map(|digit| digit.to_digit(10)).collect();
    let digits = digits.filter(|digits| digits.len() == 10)?;

    // A lower third digit is the month of a personal identity number.
    let is_organisation = digits.get(2).is_some_and(|third| *third >= 2);
    (is_organisation && has_luhn_check_digit(&digits)).then_some(bare)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::agency::Keys;

    fn secret_key(byte: u8) -> SecretKey {
        SecretKey::from_bytes(&[byte; 32])
    }

    fn agency_with_key_1() -> Agency {
        let keys = Keys {
            key: secret_key(1).public(),
            next_key_commitment: secret_key(2).public().commitment(),
            recovery_threshold: 0,
            recovery_keys: Vec::new(),
            issued_at: Timestamp::from_millis(1),
        };
        Agency::open(vec![keys.sign_inception(&secret_key(1))]).unwrap()
    }

    fn valid_statement() -> CardStatement {
        CardStatement {
            federation: FederationId::ANY,
            name: "Exempelby kommun".to_owned(),
            organisation_number: "212000-0142".to_owned(),
            domain: "exempelby.example".to_owned(),
            council_key: secret_key(3).public(),
            issued_at: Timestamp::from_millis(2),
        }
    }

    #[test]
    fn a_card_is_self_contained() {
        let agency = agency_with_key_1();
        let card = Card::sign(&agency, &secret_key(1), valid_statement()).unwrap();

        let decoded = Card::decode(card.bytes().to_vec()).unwrap();

        assert_eq!(decoded, card);
        assert_eq!(decoded.id(), agency.id());
        assert_eq!(decoded.statement(), &valid_statement());
    }

    #[test]
    fn a_card_signed_with_another_key_is_rejected() {
        let refused = Card::sign(&agency_with_key_1(), &secret_key(2), valid_statement());
        assert!(matches!(refused, Err(CardError::Signature(KeyError::BadSignature))));
    }

    #[test]
    fn a_card_with_an_invalid_name_is_rejected() {
        let too_long = "ö".repeat(CARD_TEXT_BYTES_MAX);
        for name in ["", "  ", "a\u{1b}[2J", &too_long] {
            let statement = CardStatement { name: name.to_owned(), ..valid_statement() };

            let refused = Card::sign(&agency_with_key_1(), &secret_key(1), statement);

            assert!(matches!(refused, Err(CardError::Codec(_))), "{name}: {refused:?}");
        }
    }

    #[test]
    fn organisation_numbers_are_validated() {
        for good in ["212000-0142", "2021002114", "202100-5489"] {
            assert!(organisation_number(good).is_some(), "{good}");
        }
        for bad in ["212000-0143", "21200-00142", "212000-01", "", "ett", "811218-9876", "-"] {
            assert!(organisation_number(bad).is_none(), "{bad}");
        }
    }
}
