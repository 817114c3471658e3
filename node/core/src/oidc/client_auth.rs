//! Chooses how the client secret is sent to the token endpoint.
//!
//! The request's body is preferred, because Basic authentication percent-encodes the secret and not
//! every provider decodes it. However, the metadata lists what the provider supports, and not what
//! this client is registered for. So the other method is tried after a refusal.

use std::sync::atomic::{AtomicBool, Ordering};

use openidconnect::core::CoreClientAuthMethod;

use super::discovery::Metadata;
use super::{ClientAuthMethod, OidcSettings, SignInError};

/// Remembers which method the provider accepts.
#[derive(Debug, Default)]
pub(super) struct ClientAuth {
    prefers_basic: AtomicBool,
}

/// The method to try first, and the one to try if that is refused.
type Methods = (ClientAuthMethod, Option<ClientAuthMethod>);

impl ClientAuth {
    pub(super) fn methods(&self, settings: &OidcSettings, metadata: &Metadata) -> Methods {
        use ClientAuthMethod::{ClientSecretBasic, ClientSecretPost};
        if let Some(method) = settings.token_endpoint_auth_method {
            return (method, None);
        }

        let supported = metadata.token_endpoint_auth_methods_supported();
        let offers = |method| supported.is_some_and(|methods| methods.contains(&method));
        if settings.client_secret_file.is_none() || !offers(CoreClientAuthMethod::ClientSecretPost)
        {
            // This is the standard's default.
            (ClientSecretBasic, None)
        } else if !offers(CoreClientAuthMethod::ClientSecretBasic) {
            (ClientSecretPost, None)
        } else if self.prefers_basic.load(Ordering::Relaxed) {
            (ClientSecretBasic, Some(ClientSecretPost))
        } else {
            (ClientSecretPost, Some(ClientSecretBasic))
        }
    }

    /// Returns the result that counts, when `second_method` was tried after the first failed.
    pub(super) fn settle<T>(
        &self,
        first: SignInError,
        second_method: ClientAuthMethod,
        second: Result<T, SignInError>,
    ) -> Result<T, SignInError> {
        // After a rejection of the first method, any other failure says more about the cause.
        let is_accepted = match &second {
            Ok(_) => true,
            Err(SignInError::ClientRejected(_)) => false,
            Err(_) => matches!(first, SignInError::ClientRejected(_)),
        };
        if !is_accepted {
            return Err(first);
        }

        let is_basic = second_method == ClientAuthMethod::ClientSecretBasic;
        self.prefers_basic.store(is_basic, Ordering::Relaxed);
        second
    }
}
