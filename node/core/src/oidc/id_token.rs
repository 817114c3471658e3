//! Validation of ID tokens.
//!
//! The library cannot parse a token in which any standard claim has an unusual type, such as a list
//! in `email` from AD FS. This module therefore verifies the signature first, and gives the library
//! only the header and the claims that it checks: issuer, audience, expiry and nonce. It then checks
//! the authorised party and the start of the validity.

use core::time::Duration;
use std::time::UNIX_EPOCH;

use data_encoding::BASE64URL_NOPAD;
use dela_protocol::time::Timestamp;
use openidconnect::core::{CoreIdToken, CoreIdTokenVerifier, CoreJwsSigningAlgorithm as Algorithm};
use openidconnect::{
    ClaimsVerificationError, ClientId, JsonWebKey as _, Nonce, SignatureVerificationError,
};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::claims::Claims;
use super::discovery::{Metadata, with_causes};
use super::{SignInError, shorten_for_message};

/// How far the clocks of the node and the provider may differ.
const CLOCK_SKEW_MAX: Duration = Duration::from_secs(2 * 60);

/// The accepted algorithms: public-key signatures only, so never `none` or the client secret.
const ALGORITHMS: [Algorithm; 9] = [
    Algorithm::RsaSsaPkcs1V15Sha256,
    Algorithm::RsaSsaPkcs1V15Sha384,
    Algorithm::RsaSsaPkcs1V15Sha512,
    Algorithm::RsaSsaPssSha256,
    Algorithm::RsaSsaPssSha384,
    Algorithm::RsaSsaPssSha512,
    Algorithm::EcdsaP256Sha256,
    Algorithm::EcdsaP384Sha384,
    Algorithm::EdDsa,
];

/// The claims that the library needs.
const CHECKED_CLAIMS: [&str; 7] = ["iss", "sub", "aud", "azp", "exp", "iat", "nonce"];

/// The fields of a token's header that describe its signature.
#[derive(Deserialize)]
struct Header {
    alg: Algorithm,
    kid: Option<String>,
}

/// Validates an ID token, and returns all its claims.
pub(super) fn verify(
    token: &str,
    metadata: &Metadata,
    client_id: &ClientId,
    nonce: &str,
    now: Timestamp,
) -> Result<Claims, SignInError> {
    let (signed, signature) = token.rsplit_once('.').ok_or_else(malformed)?;
    let (header, payload) = signed.split_once('.').ok_or_else(malformed)?;
    let claims: Claims = decode(payload)?;
    verify_signature(&decode::<Header>(header)?, signed, signature, metadata)
        .map_err(|error| SignInError::BadSignature(with_causes(&error)))?;

    let token = with_checked_claims_only(header, &claims, signature)?;
    let earliest =
        UNIX_EPOCH + Duration::from_millis(now.as_millis()).saturating_sub(CLOCK_SKEW_MAX);
    let issuer = metadata.issuer().clone();
    let keys = metadata.jwks().clone();
    let verifier = CoreIdTokenVerifier::new_public_client(client_id.clone(), issuer, keys)
        // The signature covers the whole token, and was verified above.
        .insecure_disable_signature_check()
        // Other audiences are accepted only if this node is the authorised party.
        .set_other_audience_verifier_fn(|_| true)
        .set_time_fn(move || earliest.into());
    let verified =
        token.claims(&verifier, &Nonce::new(nonce.to_owned())).map_err(|error| refusal(&error))?;

    let is_authorised = match verified.authorized_party() {
        Some(party) => party == client_id,
        None => verified.audiences().len() == 1,
    };
    if !is_authorised {
        let reason = "this node is not its authorised party (`azp`)";
        return Err(SignInError::WrongAudience(reason.to_owned()));
    }

    if is_dated_in_future(&claims, now) {
        return Err(SignInError::NotYetValid);
    }
    Ok(claims)
}

/// Returns a token without the claims that the library does not check, and may be unable to parse.
fn with_checked_claims_only(
    header: &str,
    claims: &Claims,
    signature: &str,
) -> Result<CoreIdToken, SignInError> {
    let mut checked = claims.clone();
    checked.retain(|name, _| CHECKED_CLAIMS.contains(&name.as_str()));
    let payload = BASE64URL_NOPAD.encode(Value::Object(checked).to_string().as_bytes());
    let token = format!("{header}.{payload}.{signature}").parse();
    token.map_err(|error| SignInError::InvalidToken(with_causes(&error)))
}

fn is_dated_in_future(claims: &Claims, now: Timestamp) -> bool {
    let latest = Duration::from_millis(now.after(CLOCK_SKEW_MAX).as_millis()).as_secs_f64();
    let is_ahead =
        |claim: &str| claims.get(claim).and_then(Value::as_f64).is_some_and(|time| time > latest);
    is_ahead("iat") || is_ahead("nbf")
}

/// Verifies that one of the provider's keys has signed the text `signed`.
fn verify_signature(
    header: &Header,
    signed: &str,
    signature: &str,
    metadata: &Metadata,
) -> Result<(), SignatureVerificationError> {
    let signature = BASE64URL_NOPAD.decode(signature.as_bytes()).unwrap_or_default();
    if signature.is_empty() {
        return Err(SignatureVerificationError::NoSignature);
    }
    if !ALGORITHMS.contains(&header.alg) {
        return Err(SignatureVerificationError::DisallowedAlg(format!("{:?}", header.alg)));
    }
    let mut result = Err(SignatureVerificationError::NoMatchingKey);
    for key in metadata.jwks().keys() {
        let key_id = key.key_id().map(|id| id.as_str());
        let is_candidate = header.kid.is_none() || header.kid.as_deref() == key_id;
        if is_candidate && result.is_err() {
            // This also checks that the key's type, use and algorithm fit.
            result = key.verify_signature(&header.alg, signed.as_bytes(), &signature);
        }
    }
    result
}

/// Decodes the header or the claims of a token.
fn decode<T: DeserializeOwned>(part: &str) -> Result<T, SignInError> {
    let bytes = BASE64URL_NOPAD.decode(part.as_bytes()).map_err(|_| malformed())?;
    serde_json::from_slice(&bytes).map_err(|error| SignInError::InvalidToken(with_causes(&error)))
}

fn malformed() -> SignInError {
    SignInError::InvalidToken("it is not a signed JSON Web Token".to_owned())
}

fn refusal(error: &ClaimsVerificationError) -> SignInError {
    match error {
        ClaimsVerificationError::Expired(_) => SignInError::ExpiredToken,
        ClaimsVerificationError::InvalidNonce(_) => SignInError::WrongNonce,
        ClaimsVerificationError::InvalidAudience(why) => {
            SignInError::WrongAudience(shorten_for_message(why))
        }
        ClaimsVerificationError::InvalidIssuer(why) => {
            SignInError::WrongIssuer(shorten_for_message(why))
        }
        other => SignInError::InvalidToken(with_causes(other)),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const NOW: Timestamp = Timestamp::from_millis(1_800_000_000_000);
    const ISSUER: &str = "https://id.example/adfs";
    const HEADER: &str = r#"{"typ":"JWT","alg":"RS256","kid":"first"}"#;
    const CLAIMS: &str = r#"{"iss": "https://id.example/adfs", "aud": "dela", "sub": "7",
        "iat": 1800000000, "exp": 1800003600, "nonce": "once", "groups": "it",
        "email": ["a@id.example", "b@id.example"], "email_verified": "true"}"#;

    /// The signature of exactly that header and those claims.
    const SIGNATURE: &str = "\
        vGYWx_YuxLJORduEZdvqrELvw4QnEPV-S094vziKM_4BI8Pcie4fyI3K4YtNNeVtBKfqJadQQTOW8sZ2S3RxAVmY\
        0jo_jPd1b_slWF1xyNpzSHYOuzrQiQ5ze6TSnsUECgFIMI9UxRxnmfONO8z0-7x9fyaQ1BDc0EJ3qPWxBNAxHlVc\
        RkRBXkz2fh2q0vKdOfz1PUtOn9jwtGqneyC9IulHQlgi0EQ3NeTWnwwPs2fMBFCjaldNI6YXFGH9GEOAjwQVEDw8\
        2G00xsEHj21PPCMgiOPuzl7s6cofASSEpB5LmO9Jus1_CXw_qgSB3RT94iqePeERjJzZSV3JpA-nIg";

    /// The modulus of the RSA key that made the signature.
    const MODULUS: &str = "\
        w3RJC0aV_r3Oj8rlftLFGCh41b456Sc4G5rU-3mL59TgpTDoKRZtv-HzIwlfa3F-uZWTdA9-M0wrMKlp1rCu9N_Q\
        yORHlqoGAr7YKUaoVv-qehCFuBxKilUYv_HOdnhdj2H6cWgwoWV5lxUUqSAK3oX7qA4vy7yevN2gFt1_lPYijcLi\
        ggKPy8R0ddRgIMC3h75n5FdiJ8q79rXGfGEB-yse_uklohC5xKIem_L8uGZtFJuKppdbpR5ZcSRKsO7fwSHdMPLt\
        ctaPpsQbwm3ylkW0qMqrVMfn-FYplgHZUUBjwKD5k6UuSIzlawec_9XzNdAXQb9sH3yX2Q1VAm7diQ";

    fn token_with_fixed_signature(header: &str, claims: &str) -> String {
        let encode = |part: &str| BASE64URL_NOPAD.encode(part.as_bytes());
        format!("{}.{}.{SIGNATURE}", encode(header), encode(claims))
    }

    /// Returns a provider whose key has no `alg`, like those of Entra ID.
    fn provider(issuer: &str) -> Metadata {
        let metadata = json!({
            "issuer": issuer,
            "authorization_endpoint": "https://id.example/authorize",
            "jwks_uri": "https://id.example/keys",
            "response_types_supported": ["code"],
            "subject_types_supported": ["pairwise"],
            "id_token_signing_alg_values_supported": ["RS256"],
        });
        let key = json!({"kty": "RSA", "use": "sig", "kid": "first", "n": MODULUS, "e": "AQAB"});
        let keys = serde_json::from_value(json!({"keys": [key]})).unwrap();
        serde_json::from_value::<Metadata>(metadata).unwrap().set_jwks(keys)
    }

    fn verify_token(token: &str) -> Result<Claims, SignInError> {
        verify(token, &provider(ISSUER), &ClientId::new("dela".to_owned()), "once", NOW)
    }

    #[test]
    fn claims_of_unusual_types_are_accepted() {
        assert_eq!(
            verify_token(&token_with_fixed_signature(HEADER, CLAIMS)).unwrap()["groups"],
            "it"
        );
    }

    #[test]
    fn an_altered_token_is_refused() {
        for altered in [
            token_with_fixed_signature(HEADER, &CLAIMS.replace("groups", "roles")),
            token_with_fixed_signature(&HEADER.replace("RS256", "HS256"), CLAIMS),
            token_with_fixed_signature(&HEADER.replace("RS256", "none"), CLAIMS),
            token_with_fixed_signature(&HEADER.replace("first", "other"), CLAIMS),
            token_with_fixed_signature(HEADER, CLAIMS).replace(SIGNATURE, ""),
        ] {
            assert!(
                matches!(verify_token(&altered), Err(SignInError::BadSignature(_))),
                "{altered}"
            );
        }
    }

    #[test]
    fn a_token_needs_three_parts() {
        assert_eq!(verify_token("a.b"), Err(malformed()));
    }

    #[test]
    fn a_token_for_another_sign_in_is_refused() {
        let token = token_with_fixed_signature(HEADER, CLAIMS);
        let error_expecting = |issuer: &str, client: &str, nonce: &str| {
            let client = ClientId::new(client.to_owned());
            verify(&token, &provider(issuer), &client, nonce, NOW).unwrap_err()
        };
        let (its_client, its_nonce) = ("dela", "once");

        let other_issuer = error_expecting("https://other.example", its_client, its_nonce);
        assert!(matches!(other_issuer, SignInError::WrongIssuer(_)));

        let other_client = error_expecting(ISSUER, "other", its_nonce);
        assert!(matches!(other_client, SignInError::WrongAudience(_)));

        let other_nonce = error_expecting(ISSUER, its_client, "other");
        assert_eq!(other_nonce, SignInError::WrongNonce);
    }

    #[test]
    fn a_token_is_refused_outside_its_lifetime() {
        let valid_for_an_hour = token_with_fixed_signature(HEADER, CLAIMS);
        let client = ClientId::new("dela".to_owned());
        let verify_at = |now| verify(&valid_for_an_hour, &provider(ISSUER), &client, "once", now);
        let long_before_issue = Timestamp::from_millis(1_700_000_000_000);
        let two_hours_after_issue = NOW.after(Duration::from_hours(2));

        assert_eq!(verify_at(long_before_issue), Err(SignInError::NotYetValid));
        assert_eq!(verify_at(two_hours_after_issue), Err(SignInError::ExpiredToken));
    }
}
