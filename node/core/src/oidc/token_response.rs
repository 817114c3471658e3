//! Reads the response of the token endpoint.
//!
//! The library refuses a response in which any standard field has an unusual type, such as the
//! string in `expires_in` from Entra ID. This module reads only the fields that the node uses.

use openidconnect::http::StatusCode;
use openidconnect::{AccessToken, HttpResponse};
use serde_json::Value;

use super::{SignInError, shorten_for_message};

/// The errors that concern the client and not the code. Keycloak sends the second for a wrong
/// secret.
const CLIENT_ERRORS: [&str; 2] = ["invalid_client", "unauthorized_client"];

/// The tokens for which a code was exchanged.
pub(super) struct IssuedTokens {
    /// It has not been verified.
    pub(super) id_token: String,
    /// Only the userinfo endpoint needs it.
    pub(super) access_token: Option<AccessToken>,
}

/// Returns the tokens in a response, or the reason why it has none.
pub(super) fn read(response: &HttpResponse) -> Result<IssuedTokens, SignInError> {
    let status = response.status();
    let body: Value = serde_json::from_slice(response.body()).unwrap_or_default();
    let text = |name: &str| body.get(name)?.as_str().filter(|text| !text.is_empty());
    let error = text("error");
    let reason = match (error, text("error_description")) {
        (Some(error), Some(description)) => shorten_for_message(&format!("{error}: {description}")),
        (Some(error), None) => shorten_for_message(error),
        (None, _) => format!("its token endpoint returned {status} and no tokens"),
    };

    let is_client_error = error.is_some_and(|code| CLIENT_ERRORS.contains(&code));
    if status == StatusCode::UNAUTHORIZED || is_client_error {
        return Err(SignInError::ClientRejected(reason));
    }
    if error.is_some() && !status.is_server_error() {
        return Err(SignInError::CodeRefused(reason));
    }
    if !status.is_success() || !body.is_object() {
        return Err(SignInError::Unavailable(reason));
    }

    let missing = || SignInError::InvalidToken("the provider sent none".to_owned());
    Ok(IssuedTokens {
        id_token: text("id_token").ok_or_else(missing)?.to_owned(),
        access_token: text("access_token").map(|token| AccessToken::new(token.to_owned())),
    })
}
