//! Single sign-on by OIDC: the authorization code flow with PKCE.
//!
//! Invariants:
//! - The provider is contacted only for the sign-in page and for a sign-in, so the node starts and
//!   serves everything else while the provider is down.
//! - The provider's tokens are used once and never stored or logged.
//! - Nobody gets a role without a valid ID token and a mapped group.
//! - A pending sign-in is stored in its `state` parameter and a cookie, and takes no memory.

use core::cell::Cell;
use core::time::Duration;
use std::path::Path;
use std::sync::Arc;
use std::time::Instant;

use dela_protocol::time::Timestamp;
use openidconnect::core::{CoreAuthenticationFlow, CoreClient};
use openidconnect::http::{Request, Uri, header};
use openidconnect::{
    AccessToken, AuthType, AuthorizationCode, ClientId, ClientSecret, CsrfToken, EndpointMaybeSet,
    EndpointNotSet, EndpointSet, HttpRequest, IssuerUrl, Nonce, PkceCodeChallenge,
    PkceCodeVerifier, RedirectUrl, Scope,
};
use tokio::sync::{Mutex, Semaphore};

use self::claims::Claims;
use self::client_auth::ClientAuth;
use self::discovery::{Metadata, unavailable};
use self::error::shorten_for_message;
use self::state::States;
use self::token_response::IssuedTokens;
use crate::fetch::{OutboundSettings, ProviderClient};
use crate::identity::key_file;
use crate::identity::tokens::TokenHolder;
use crate::tasks::spawn_blocking;

mod claims;
mod client_auth;
mod discovery;
mod error;
mod id_token;
mod rejection;
mod settings;
mod state;
mod token_response;

pub use self::error::{OidcError, SignInError};
pub use self::rejection::ClientRejection;
pub use self::settings::{ClientAuthMethod, OidcSettings};
pub use self::state::{STATE_LIFETIME, return_to};

/// The path of the node's redirect URI.
pub const CALLBACK_PATH: &str = "/share/sign-in/callback";

/// How long a result of discovery is reused. Strangers can cause no more requests than this allows,
/// and an outage, a recovery or a withdrawn key is noticed at once.
const DISCOVERY_MAX_AGE: Duration = Duration::from_secs(5);

/// The timeout of the token and userinfo endpoints, which may have to query a directory.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);

/// The most concurrent requests to those endpoints. Each holds a thread, and others wait.
const REQUESTS_MAX: usize = 8;

type Client = CoreClient<
    EndpointSet,
    EndpointNotSet,
    EndpointNotSet,
    EndpointNotSet,
    EndpointMaybeSet,
    EndpointMaybeSet,
>;

type Discovered = Result<Arc<Metadata>, SignInError>;

/// The parameters with which the provider sends a browser back.
#[derive(Debug, Clone, Default)]
pub struct AuthorizationResponse {
    /// The `state` parameter.
    pub state: String,
    /// The authorization code.
    pub code: String,
    /// The `iss` parameter, if it was sent.
    pub issuer: Option<String>,
    /// The `error` parameter with its description, if it was sent.
    pub error: Option<String>,
}

/// The identity provider that the operator has configured.
#[derive(Debug)]
pub struct Provider {
    settings: OidcSettings,
    issuer: IssuerUrl,
    discovery_url: Option<Uri>,
    client_id: ClientId,
    /// Its `Debug` output is redacted.
    client_secret: Option<ClientSecret>,
    redirect_uri: RedirectUrl,
    http: Arc<ProviderClient>,
    states: States,
    rejection: ClientRejection,
    client_auth: ClientAuth,
    discovered: Arc<Mutex<Option<(Instant, Discovered)>>>,
    requests: Arc<Semaphore>,
}

impl Provider {
    /// Validates the settings and reads the client secret, without using the network. Returns
    /// `None` if single sign-on is not configured. Relative paths begin in `data_folder`.
    pub fn new(
        settings: &OidcSettings,
        data_folder: &Path,
        public_url: Option<&str>,
        outbound: &OutboundSettings,
    ) -> Result<Option<Self>, OidcError> {
        settings.check(public_url)?;
        let (Some(issuer), Some(client_id), Some(public_url)) =
            (&settings.issuer, &settings.client_id, public_url)
        else {
            return Ok(None);
        };

        let issuer = IssuerUrl::new(issuer.clone())
            .map_err(|error| OidcError::setting("oidc.issuer", &error.to_string()))?;
        let discovery_url = settings.discovery_url.as_deref().map(str::parse::<Uri>).transpose();
        let discovery_url = discovery_url
            .map_err(|error| OidcError::setting("oidc.discovery_url", &error.to_string()))?;
        let redirect_uri =
            RedirectUrl::new(format!("{}{CALLBACK_PATH}", public_url.trim_end_matches('/')))
                .map_err(|error| OidcError::setting("public_url", &error.to_string()))?;

        let secret_file = settings.client_secret_file.as_ref().map(|file| data_folder.join(file));
        let host = issuer.url().host_str().unwrap_or_default();
        let http = ProviderClient::new(host, outbound, data_folder).map_err(OidcError::Outbound)?;
        Ok(Some(Self {
            settings: settings.clone(),
            issuer,
            discovery_url,
            client_id: ClientId::new(client_id.trim().to_owned()),
            client_secret: secret_file.as_deref().map(read_secret).transpose()?,
            redirect_uri,
            http: Arc::new(http),
            states: States::new().map_err(|_| OidcError::NoRandomness)?,
            rejection: ClientRejection::open(data_folder),
            client_auth: ClientAuth::default(),
            discovered: Arc::default(),
            requests: Arc::new(Semaphore::new(REQUESTS_MAX)),
        }))
    }

    /// Returns how long a session lasts at most.
    pub fn session_lifetime(&self) -> Duration {
        Duration::from_secs(u64::from(self.settings.session_hours) * 60 * 60)
    }

    /// Returns a handle that shows since when the provider has rejected the client secret.
    #[doc(hidden)]
    pub fn client_rejection(&self) -> ClientRejection {
        self.rejection.clone()
    }

    /// Returns whether the provider responds.
    pub async fn is_available(&self) -> bool {
        self.metadata(DISCOVERY_MAX_AGE).await.is_ok()
    }

    /// Returns the URL at which a person signs in. `browser` is a secret that only this browser
    /// has, and `page` is returned by [`return_to`] afterwards.
    pub async fn begin(
        &self,
        browser: &str,
        page: &str,
        now: Timestamp,
    ) -> Result<String, SignInError> {
        let metadata = self.metadata(DISCOVERY_MAX_AGE).await?;
        let pending = self.states.issue(browser, page, now);
        let pending = pending.map_err(|error| SignInError::Unavailable(error.to_string()))?;
        let verifier = PkceCodeVerifier::new(pending.pkce_verifier);
        let state = CsrfToken::new(pending.state);
        let nonce = Nonce::new(pending.nonce);

        let scopes = self.settings.scopes.iter().flat_map(|scopes| scopes.split_whitespace());
        // The library adds the scope `openid` itself.
        let scopes = scopes.filter(|scope| *scope != "openid");
        let client = self.client(&metadata);
        let mut request = client
            .authorize_url(CoreAuthenticationFlow::AuthorizationCode, move || state, move || nonce)
            .add_scopes(scopes.map(|scope| Scope::new(scope.to_owned())))
            .set_pkce_challenge(PkceCodeChallenge::from_code_verifier_sha256(&verifier));
        if self.settings.form_post {
            request = request.add_extra_param("response_mode", "form_post");
        }
        let (url, ..) = request.url();
        Ok(url.into())
    }

    /// Completes a sign-in, and returns the person's name in the audit log and their role.
    pub async fn finish(
        &self,
        browser: &str,
        response: AuthorizationResponse,
        now: Timestamp,
    ) -> Result<TokenHolder, SignInError> {
        let pending = self.states.redeem(browser, &response.state, now)?;
        let metadata = self.metadata(DISCOVERY_MAX_AGE).await?;

        self.require_own_issuer(&response, &metadata)?;
        if let Some(error) = &response.error {
            return Err(SignInError::Denied(shorten_for_message(error)));
        }

        let IssuedTokens { id_token: token, access_token } =
            self.exchange(&metadata, response.code, pending.pkce_verifier, now).await?;
        let verify =
            |keys: &Metadata| id_token::verify(&token, keys, &self.client_id, &pending.nonce, now);
        let claims = match verify(&metadata) {
            // The provider may just have rotated its key.
            Err(SignInError::BadSignature(_)) => verify(&*self.metadata(Duration::ZERO).await?),
            verified => verified,
        };
        self.authorise(claims?, &metadata, access_token.as_ref()).await
    }

    /// Checks the `iss` parameter of a response, which is required if the provider advertises it.
    fn require_own_issuer(
        &self,
        response: &AuthorizationResponse,
        metadata: &Metadata,
    ) -> Result<(), SignInError> {
        let expected = self.issuer.as_str();
        match response.issuer.as_deref() {
            Some(found) if found != expected => {
                let reason = format!(
                    "the `iss` parameter is {}, not {expected}",
                    shorten_for_message(found)
                );
                Err(SignInError::WrongIssuer(reason))
            }
            None if metadata.additional_metadata().sends_issuer && response.error.is_none() => {
                Err(SignInError::WrongIssuer("the `iss` parameter is missing".to_owned()))
            }
            _ => Ok(()),
        }
    }

    /// Finds the name and role in an ID token's claims, or else at the userinfo endpoint.
    async fn authorise(
        &self,
        mut claims: Claims,
        metadata: &Metadata,
        access_token: Option<&AccessToken>,
    ) -> Result<TokenHolder, SignInError> {
        let settings = &self.settings;
        if claims::has_overage(&claims, settings) {
            return Err(SignInError::GroupOverage { who: claims::person(&claims, settings)? });
        }

        let lacks_groups = claims::find(&claims, &settings.groups_claim).is_none();
        let mut userinfo_failure = String::new();
        if lacks_groups || claims::find(&claims, &settings.name_claim).is_none() {
            match self.userinfo(metadata, access_token).await {
                Ok(userinfo) if userinfo.get("sub") == claims.get("sub") => {
                    claims::merge(&mut claims, userinfo);
                }
                Ok(_) => {
                    let reason = "the userinfo endpoint describes another subject";
                    return Err(SignInError::InvalidToken(reason.to_owned()));
                }
                // Without the groups no role can be found, whereas a missing name need not stop the
                // sign-in.
                Err(error @ SignInError::Unavailable(_)) if lacks_groups => return Err(error),
                Err(error) => userinfo_failure = format!("; {error}"),
            }
        }

        let who = claims::person(&claims, settings)?;
        match claims::role(&claims, settings) {
            Ok(role) => Ok(TokenHolder { name: who, role }),
            Err(reason) => {
                Err(SignInError::NoRole { who, reason: format!("{reason}{userinfo_failure}") })
            }
        }
    }

    /// Redeems an authorization code for an unverified ID token and an access token.
    async fn exchange(
        &self,
        metadata: &Metadata,
        code: String,
        pkce_verifier: String,
        now: Timestamp,
    ) -> Result<IssuedTokens, SignInError> {
        let (method, fallback) = self.client_auth.methods(&self.settings, metadata);
        let redeem = |method| self.redeem(metadata, method, code.clone(), pkce_verifier.clone());

        let issued = match (redeem(method).await, fallback) {
            // Providers differ in the error with which they refuse a method.
            (
                Err(refusal @ (SignInError::ClientRejected(_) | SignInError::CodeRefused(_))),
                Some(fallback),
            ) => self.client_auth.settle(refusal, fallback, redeem(fallback).await),
            (issued, _) => issued,
        };

        if matches!(issued, Ok(_) | Err(SignInError::ClientRejected(_))) {
            let rejection = self.rejection.clone();
            let is_rejected = issued.is_err();
            let recorded = spawn_blocking(move || rejection.record(is_rejected, now)).await;
            recorded.map_err(|error| unavailable(&error))?;
        }
        issued
    }

    /// Sends one request to the token endpoint.
    async fn redeem(
        &self,
        metadata: &Metadata,
        method: ClientAuthMethod,
        code: String,
        pkce_verifier: String,
    ) -> Result<IssuedTokens, SignInError> {
        let client = self.client(metadata).set_auth_type(match method {
            ClientAuthMethod::ClientSecretBasic => AuthType::BasicAuth,
            ClientAuthMethod::ClientSecretPost => AuthType::RequestBody,
        });
        self.request(move |http| {
            // The library refuses some valid responses, so the response is read here as it passes.
            let issued = Cell::new(None);
            let send = |request: HttpRequest| {
                discovery::send(http, request, REQUEST_TIMEOUT)
                    .inspect(|response| issued.set(Some(token_response::read(response))))
            };

            let request = client.exchange_code(AuthorizationCode::new(code));
            let request = request.map_err(|error| unavailable(&error))?;
            let request = request.set_pkce_verifier(PkceCodeVerifier::new(pkce_verifier));

            // The library's result matters only if there was no response.
            let failure = request.request(&send).err().map(|error| unavailable(&error));
            let issued = issued.take().or(failure.map(Err));
            issued.expect("the library succeeds only with a response")
        })
        .await
    }

    /// Fetches the claims at the userinfo endpoint. AD FS refuses this for most clients.
    async fn userinfo(
        &self,
        metadata: &Metadata,
        access_token: Option<&AccessToken>,
    ) -> Result<Claims, SignInError> {
        let denied = |reason: &str| SignInError::NoUserinfo(reason.to_owned());
        let url = metadata.userinfo_endpoint().ok_or_else(|| denied("is not advertised"))?;
        let access_token = access_token.ok_or_else(|| denied("needs an access token"))?;
        let request = Request::get(url.as_str())
            .header(header::ACCEPT, "application/json")
            .header(header::AUTHORIZATION, format!("Bearer {}", access_token.secret()))
            .body(Vec::new())
            .map_err(|error| unavailable(&error))?;
        let send = move |http: &ProviderClient| {
            discovery::send(http, request, REQUEST_TIMEOUT).map_err(|error| unavailable(&error))
        };

        let response = self.request(send).await?;
        let status = response.status();
        if status.is_server_error() {
            Err(SignInError::Unavailable(format!("its userinfo endpoint returned {status}")))
        } else if status.is_success() {
            serde_json::from_slice(response.body()).map_err(|_| denied("did not return JSON"))
        } else {
            Err(denied(&format!("returned {status}")))
        }
    }

    /// Runs a blocking request, within the limit on concurrent ones.
    async fn request<T: Send + 'static>(
        &self,
        send: impl FnOnce(&ProviderClient) -> Result<T, SignInError> + Send + 'static,
    ) -> Result<T, SignInError> {
        let permit = Arc::clone(&self.requests).acquire_owned().await;
        let http = Arc::clone(&self.http);
        let task = spawn_blocking(move || {
            let _permit = permit;
            send(&http)
        });
        task.await.map_err(|error| unavailable(&error))?
    }

    /// Returns the metadata and keys. Concurrent callers share one request, which completes even if
    /// they stop waiting.
    async fn metadata(&self, max_age: Duration) -> Discovered {
        let mut cache = Arc::clone(&self.discovered).lock_owned().await;
        if let Some((fetched_at, result)) = &*cache
            && fetched_at.elapsed() < max_age
        {
            return result.clone();
        }

        let http = Arc::clone(&self.http);
        let issuer = self.issuer.clone();
        let discovery_url = self.discovery_url.clone();
        let task = spawn_blocking(move || {
            let result = discovery::discover(&http, &issuer, discovery_url).map(Arc::new);
            let previous = cache.as_ref().and_then(|(_, previous)| previous.as_ref().err());
            if let Err(error) = &result
                && Some(error) != previous
            {
                tracing::warn!(%error, "single sign-on does not work; tokens still do");
            }
            *cache = Some((Instant::now(), result.clone()));
            result
        });
        task.await.map_err(|error| unavailable(&error))?
    }

    fn client(&self, metadata: &Metadata) -> Client {
        let id = self.client_id.clone();
        let secret = self.client_secret.clone();
        Client::from_provider_metadata(metadata.clone(), id, secret)
            .set_redirect_uri(self.redirect_uri.clone())
    }
}

fn read_secret(file: &Path) -> Result<ClientSecret, OidcError> {
    let invalid = |reason: &str| OidcError::setting("oidc.client_secret_file", reason);
    let text = key_file::read_secret(file).map_err(|error| invalid(&error.to_string()))?;
    let secret = text.trim_start_matches('\u{feff}');
    if secret.is_empty() || secret.contains(char::is_control) {
        return Err(invalid("the file must contain the secret alone, on one line, in UTF-8"));
    }
    Ok(ClientSecret::new(secret.to_owned()))
}
