//! The provider's metadata and signing keys, from OIDC discovery.

use core::cell::Cell;
use core::error::Error;
use core::time::Duration;

use openidconnect::core::{
    CoreAuthDisplay, CoreClaimName, CoreClaimType, CoreClientAuthMethod, CoreGrantType,
    CoreJsonWebKey, CoreJweContentEncryptionAlgorithm, CoreJweKeyManagementAlgorithm,
    CoreResponseMode, CoreResponseType, CoreSubjectIdentifierType,
};
use openidconnect::http::Uri;
use openidconnect::url::Url;
use openidconnect::{
    AdditionalProviderMetadata, HttpRequest, HttpResponse, IssuerUrl, ProviderMetadata,
};
use serde::{Deserialize, Serialize};

use super::settings::is_secure;
use super::{SignInError, shorten_for_message};
use crate::fetch::{ProviderClient, ProviderRequestError};

/// The timeout for the metadata and for the keys. Both are static, and a person is waiting.
const DISCOVERY_TIMEOUT: Duration = Duration::from_secs(4);

/// The metadata that the library does not know.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct ExtraMetadata {
    /// Whether every response has an `iss` parameter (RFC 9207).
    #[serde(default, rename = "authorization_response_iss_parameter_supported")]
    pub(super) sends_issuer: bool,
}

impl AdditionalProviderMetadata for ExtraMetadata {}

/// A provider's endpoints, capabilities and keys.
pub(super) type Metadata = ProviderMetadata<
    ExtraMetadata,
    CoreAuthDisplay,
    CoreClientAuthMethod,
    CoreClaimName,
    CoreClaimType,
    CoreGrantType,
    CoreJweContentEncryptionAlgorithm,
    CoreJweKeyManagementAlgorithm,
    CoreJsonWebKey,
    CoreResponseMode,
    CoreResponseType,
    CoreSubjectIdentifierType,
>;

/// Fetches the metadata, from `discovery_url` if there is one, and the keys. The library checks
/// that the issuer is the configured one.
pub(super) fn discover(
    http: &ProviderClient,
    issuer: &IssuerUrl,
    discovery_url: Option<Uri>,
) -> Result<Metadata, SignInError> {
    // The library's first request is for the metadata, always at the standard URL.
    let discovery_url = Cell::new(discovery_url);
    let client = |mut request: HttpRequest| {
        let Some(url) = discovery_url.take() else { return send(http, request, DISCOVERY_TIMEOUT) };
        *request.uri_mut() = url;
        let response = send(http, request, DISCOVERY_TIMEOUT)?;
        let status = response.status();
        if status.is_success() {
            Ok(response)
        } else {
            Err(ProviderRequestError(format!("`oidc.discovery_url` returned {status}")))
        }
    };
    let metadata = Metadata::discover(issuer, &client).map_err(|error| unavailable(&error))?;
    if !is_secure(metadata.authorization_endpoint().url()) {
        let reason = "its authorization endpoint does not use HTTPS";
        return Err(SignInError::Unavailable(reason.to_owned()));
    }
    Ok(metadata)
}

/// Sends a request to one of the provider's endpoints, which must use HTTPS or be on loopback.
pub(super) fn send(
    http: &ProviderClient,
    request: HttpRequest,
    timeout: Duration,
) -> Result<HttpResponse, ProviderRequestError> {
    let url = request.uri().to_string();
    if !Url::parse(&url).is_ok_and(|url| is_secure(&url)) {
        return Err(ProviderRequestError(format!(
            "{} does not use HTTPS",
            shorten_for_message(&url)
        )));
    }
    http.send(request, timeout)
}

/// Returns the error for a provider that gave no usable response.
pub(super) fn unavailable(error: &dyn Error) -> SignInError {
    SignInError::Unavailable(with_causes(error))
}

/// Returns an error's message followed by those of its causes.
pub(super) fn with_causes(error: &dyn Error) -> String {
    let chain = std::iter::successors(Some(error), |error| (*error).source());
    let messages: Vec<String> = chain.map(ToString::to_string).collect();
    shorten_for_message(&messages.join(": "))
}
