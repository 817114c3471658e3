//! The problem of an identity provider that rejects the node's client secret.

use super::Problem;
use crate::oidc::Provider;
use crate::ops::health::Localiser;

pub(crate) const KIND: &str = "sign-in";

/// Returns a problem from the first rejection until a sign-in succeeds.
pub(crate) fn find(provider: &Provider, say: Localiser) -> Option<Problem> {
    let since = provider.client_rejection().since()?;
    let cause = say.of(
        "Ingen kan logga in med jobbkonto, eftersom inloggningstjänsten avvisar webbplatsen.",
        "Nobody can sign in with a work account, because the sign-in service rejects the node.",
    );
    let remedy = say.of(
        "Webbplatsens hemlighet kan ha gått ut. Ersätt den i `oidc.client_secret_file`, starta \
         om webbplatsen och logga in. Kontrollera annars `oidc.client_id` och \
         `oidc.token_endpoint_auth_method`.",
        "The node's client secret may have expired. Replace it in `oidc.client_secret_file`, \
         restart the node and sign in. Otherwise check `oidc.client_id` and \
         `oidc.token_endpoint_auth_method`.",
    );
    Some(Problem::new(KIND, "client", cause, remedy).urgent().since(since))
}
