//! The errors of single sign-on: invalid settings, and the reasons why a sign-in fails.

/// The longest text from the provider in a message: enough for its error descriptions.
const SHOWN_CHARS_MAX: usize = 500;

/// The reason why single sign-on cannot be set up.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum OidcError {
    /// A setting is missing or invalid.
    #[error("`{name}`: {reason}")]
    Setting {
        /// The setting's name.
        name: &'static str,
        /// The problem and its remedy.
        reason: String,
    },
    /// An `outbound` setting is invalid; the message names it.
    #[error("{0}")]
    Outbound(String),
    /// The system gave no random bytes.
    #[error("cannot get random bytes for single sign-on")]
    NoRandomness,
}

impl OidcError {
    pub(super) fn setting(name: &'static str, reason: &str) -> Self {
        Self::Setting { name, reason: reason.to_owned() }
    }
}

/// The reason why a person was not signed in. No message contains a code, token or secret.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum SignInError {
    /// The provider gave no usable response.
    #[error("the identity provider is unavailable: {0}")]
    Unavailable(String),
    /// The state was not issued to this browser by this process.
    #[error("the state is unknown: the sign-in began in another browser or before a restart")]
    UnknownState,
    /// The sign-in took too long.
    #[error("the state has expired")]
    ExpiredState,
    /// The response was already processed.
    #[error("the state has already been used")]
    UsedState,
    /// The provider returned an error instead of a code.
    #[error("the identity provider refused the sign-in: {0}")]
    Denied(String),
    /// The token endpoint refused the code.
    #[error("the identity provider refused the code: {0}")]
    CodeRefused(String),
    /// The token endpoint refused the client's credentials.
    #[error(
        "the identity provider rejected the node's client id or secret: {0}; if the secret has \
         expired, replace `oidc.client_secret_file` and restart the node, and otherwise check \
         `oidc.client_id` and `oidc.token_endpoint_auth_method`"
    )]
    ClientRejected(String),
    /// The userinfo endpoint gave no claims.
    #[error("the userinfo endpoint {0}")]
    NoUserinfo(String),
    /// The response or the token is from another issuer.
    #[error("the issuer is wrong: {0}")]
    WrongIssuer(String),
    /// The token is for another client.
    #[error("the ID token's audience is wrong: {0}")]
    WrongAudience(String),
    /// The token belongs to another sign-in.
    #[error("the ID token's nonce is wrong")]
    WrongNonce,
    /// The token is not signed by the provider with an accepted algorithm.
    #[error("the ID token's signature is not accepted: {0}")]
    BadSignature(String),
    /// The token is too old.
    #[error("the ID token has expired; check the clocks of the node and the provider")]
    ExpiredToken,
    /// The token is dated in the future.
    #[error("the ID token is not valid yet; check the clocks of the node and the provider")]
    NotYetValid,
    /// The token is missing or malformed.
    #[error("the ID token is invalid: {0}")]
    InvalidToken(String),
    /// The person is authenticated, but has no role.
    #[error("{who} has no role: {reason}")]
    NoRole {
        /// The person, as named in the audit log.
        who: String,
        /// The groups that the provider sent.
        reason: String,
    },
    /// The person is authenticated, but the provider left out the groups.
    #[error(
        "{who} has too many groups for an ID token (group overage); use app roles, or send only \
         the groups that are assigned to the application"
    )]
    GroupOverage {
        /// The person, as named in the audit log.
        who: String,
    },
}

/// Shortens a text from outside, and puts it on one line.
pub(super) fn shorten_for_message(text: &str) -> String {
    let mut chars = text.chars().map(|c| if c.is_control() { ' ' } else { c });
    let start: String = chars.by_ref().take(SHOWN_CHARS_MAX).collect();
    if chars.next().is_some() { format!("{start}…") } else { start }
}
