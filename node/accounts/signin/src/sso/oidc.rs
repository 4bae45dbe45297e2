//! An OpenID Connect client: discovery, the authorization code flow with PKCE, and the device flow. Every call blocks.
//!
//! None of the provider's tokens is stored. Its keys are cached for an hour and fetched again when they change. An
//! e-mail address is used only with `email_verified`. Groups are read from the ID token, or else from the user info.
//! Behind a load balancer, any node can finish a sign-in that another started.

mod check;
mod claims;
mod transport;

use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use aws_lc_rs::{digest, hmac};
use data_encoding::BASE64URL_NOPAD;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use ureq::Agent;
use ureq::http::Uri;
use vigil_net::Secret;
use vigil_net::host::{is_loopback_for_browsers, without_port};

pub(super) use self::transport::AuthMethod;
use self::transport::Reply;
pub use self::transport::rejected;
use super::identity::{Identity, SsoError};
use super::jwt::{Expected, KeySet};
use crate::constant_time::is_same;

/// How long the provider's endpoints and keys are cached.
const CACHE_TIME: Duration = Duration::from_secs(3_600);
const DEVICE_GRANT: &str = "urn:ietf:params:oauth:grant-type:device_code";

/// Settings of the provider and of this cluster as its client.
pub struct Oidc {
    pub issuer: String,
    pub(super) client_id: String,
    pub(super) client_secret: Option<Secret>,
    /// `None` leaves the choice to discovery.
    pub(super) auth_method: Option<AuthMethod>,
    pub(super) scopes: String,
    pub(super) groups_claim: String,
    pub device_flow: bool,
    pub(super) agent: Agent,
    pub(super) cache: Mutex<Option<Arc<Provider>>>,
}

/// The result of discovery.
pub(super) struct Provider {
    metadata: Metadata,
    keys: KeySet,
    fetched: Instant,
}

#[derive(Deserialize)]
struct Metadata {
    issuer: String,
    authorization_endpoint: String,
    token_endpoint: String,
    jwks_uri: String,
    userinfo_endpoint: Option<String>,
    device_authorization_endpoint: Option<String>,
    token_endpoint_auth_methods_supported: Option<Vec<String>>,
    scopes_supported: Option<Vec<String>>,
}

#[derive(Deserialize)]
struct Tokens {
    id_token: String,
    access_token: String,
}

/// A device authorization: what the user needs to approve it on another device, and the code that the CLI polls with.
#[derive(Deserialize, Serialize, JsonSchema)]
#[schemars(rename = "DeviceAuthorization")]
pub struct Device {
    device_code: String,
    user_code: String,
    #[serde(alias = "verification_url")]
    verification_uri: String,
    verification_uri_complete: Option<String>,
    expires_in: u64,
    interval: Option<u64>,
}

/// The state of a device flow.
pub enum Polled {
    Pending { slow_down: bool },
    Approved(Identity),
}

/// The random secret of one sign-in, held only by its browser or CLI. State, nonce and PKCE verifier are derived from
/// it, so nodes store nothing for unauthenticated clients and any node can finish a flow that another started.
pub struct Flow(pub String);

impl Flow {
    pub fn random() -> Flow {
        let mut secret = [0; 32];
        aws_lc_rs::rand::fill(&mut secret).expect("the system has randomness");
        Flow(BASE64URL_NOPAD.encode(&secret))
    }

    fn derive(&self, purpose: &str) -> String {
        let key = hmac::Key::new(hmac::HMAC_SHA256, self.0.as_bytes());
        BASE64URL_NOPAD.encode(hmac::sign(&key, purpose.as_bytes()).as_ref())
    }

    pub fn has_state(&self, state: &str) -> bool {
        is_same(&self.derive("state"), state)
    }

    fn challenge(&self) -> String {
        BASE64URL_NOPAD.encode(digest::digest(&digest::SHA256, self.derive("verifier").as_bytes()).as_ref())
    }
}

impl Oidc {
    /// Returns the provider's sign-in URL for the browser.
    pub fn authorization_url(&self, flow: &Flow, redirect_uri: &str) -> Result<String, SsoError> {
        let endpoint = &self.provider()?.metadata.authorization_endpoint;
        let query = form_urlencoded::Serializer::new(String::new())
            .extend_pairs([
                ("response_type", "code"),
                ("client_id", &self.client_id),
                ("redirect_uri", redirect_uri),
                ("scope", &self.scopes),
                ("state", &flow.derive("state")),
                ("nonce", &flow.derive("nonce")),
                ("code_challenge", &flow.challenge()),
                ("code_challenge_method", "S256"),
            ])
            .finish();
        Ok(format!("{endpoint}{}{query}", if endpoint.contains('?') { '&' } else { '?' }))
    }

    /// Exchanges the authorization code for an identity.
    pub fn redeem(&self, flow: &Flow, code: &str, redirect_uri: &str, now_s: i64) -> Result<Identity, SsoError> {
        let provider = self.provider()?;
        let reply = self.request_tokens(&provider.metadata, flow, code, redirect_uri)?;
        let tokens = reply.map_err(|error| rejected(&error.code))?;
        self.identity(&provider, &tokens, Some(&flow.derive("nonce")), now_s)
    }

    fn request_tokens(&self, metadata: &Metadata, flow: &Flow, code: &str, redirect_uri: &str) -> Reply<Tokens> {
        let verifier = flow.derive("verifier");
        let form = [
            ("grant_type", "authorization_code"),
            ("code", code),
            ("redirect_uri", redirect_uri),
            ("code_verifier", &verifier),
        ];
        self.post(metadata, &metadata.token_endpoint, &form)
    }

    /// Starts a device flow.
    pub fn begin_device(&self, flow: &Flow) -> Result<Device, SsoError> {
        let provider = self.provider()?;
        let endpoint = provider.metadata.device_authorization_endpoint.as_ref();
        let endpoint = endpoint.ok_or_else(|| SsoError::refused("the identity provider has no device flow"))?;
        let reply = self.request_device(&provider.metadata, endpoint, flow)?;
        let mut device = reply.map_err(|error| rejected(&error.code))?;
        device.device_code = format!("{}.{}", flow.0, device.device_code);
        Ok(device)
    }

    fn request_device(&self, metadata: &Metadata, endpoint: &str, flow: &Flow) -> Reply<Device> {
        // A provider that requires PKCE of a client may require it here too; others ignore it.
        let challenge = flow.challenge();
        let form = [("scope", &*self.scopes), ("code_challenge", &challenge), ("code_challenge_method", "S256")];
        self.post(metadata, endpoint, &form)
    }

    /// Polls once for the user's approval. `device_code` comes from [`Oidc::begin_device`].
    pub fn poll_device(&self, device_code: &str, now_s: i64) -> Result<Polled, SsoError> {
        let (secret, code) = device_code.split_once('.').ok_or_else(|| rejected("invalid_grant"))?;
        let provider = self.provider()?;
        let verifier = Flow(secret.to_owned()).derive("verifier");
        let form = [("grant_type", DEVICE_GRANT), ("device_code", code), ("code_verifier", &verifier)];
        match self.post(&provider.metadata, &provider.metadata.token_endpoint, &form)? {
            Ok(tokens) => self.identity(&provider, &tokens, None, now_s).map(Polled::Approved),
            Err(error) => match error.code.as_str() {
                "authorization_pending" => Ok(Polled::Pending { slow_down: false }),
                "slow_down" => Ok(Polled::Pending { slow_down: true }),
                code => Err(rejected(code)),
            },
        }
    }

    fn identity(
        &self,
        provider: &Provider,
        tokens: &Tokens,
        nonce: Option<&str>,
        now_s: i64,
    ) -> Result<Identity, SsoError> {
        let invalid = |why: &str| SsoError::Provider(format!("the ID token {why}"));
        let claims = match provider.keys.verify(&tokens.id_token) {
            Some(claims) => Some(claims),
            // The provider may have rotated its keys. Attackers cannot trigger this: the token came from the provider.
            None => self.discover()?.keys.verify(&tokens.id_token),
        };
        let claims = claims.ok_or_else(|| invalid("is not signed by a key of the provider"))?;
        let expected = Expected { issuer: &self.issuer, client_id: &self.client_id, nonce, now_s };
        let subject = expected.check(&claims).map_err(invalid)?.to_owned();
        self.identity_of(&provider.metadata, subject, claims, &tokens.access_token)
    }

    fn provider(&self) -> Result<Arc<Provider>, SsoError> {
        let cached = self.cache.lock().unwrap_or_else(PoisonError::into_inner).clone();
        cached.filter(|provider| provider.fetched.elapsed() < CACHE_TIME).map_or_else(|| self.discover(), Ok)
    }

    fn discover(&self) -> Result<Arc<Provider>, SsoError> {
        let url = format!("{}/.well-known/openid-configuration", self.issuer.trim_end_matches('/'));
        let metadata: Metadata = self.get(&url, None)?;
        metadata.check(&self.issuer)?;
        let keys = self.get(&metadata.jwks_uri, None)?;
        let provider = Arc::new(Provider { metadata, keys, fetched: Instant::now() });
        *self.cache.lock().unwrap_or_else(PoisonError::into_inner) = Some(Arc::clone(&provider));
        Ok(provider)
    }
}

impl Metadata {
    /// Without a list, a provider supports only `client_secret_basic`.
    fn supports(&self, method: AuthMethod) -> bool {
        match &self.token_endpoint_auth_methods_supported {
            Some(methods) => methods.iter().any(|name| name == method.name()),
            None => method == AuthMethod::Basic,
        }
    }

    fn check(&self, issuer: &str) -> Result<(), SsoError> {
        if self.issuer != issuer {
            return Err(SsoError::Provider(format!(
                "the provider calls itself {:.200?}; `issuer` must be exactly that",
                self.issuer
            )));
        }
        let required = [&self.authorization_endpoint, &self.token_endpoint, &self.jwks_uri];
        let all = required.into_iter().chain(&self.userinfo_endpoint).chain(&self.device_authorization_endpoint);
        let is_safe = |url: &str| is_private(url) && (url.starts_with("https:") || issuer.starts_with("http:"));
        match all.into_iter().find(|url| !is_safe(url)) {
            Some(url) => Err(SsoError::Provider(format!("the provider's endpoint {url:.200?} is not https"))),
            None => Ok(()),
        }
    }
}

/// Whether traffic to this URL is encrypted or stays on this machine.
pub(super) fn is_private(url: &str) -> bool {
    let Ok(uri) = url.parse::<Uri>() else { return false };
    match (uri.scheme_str(), uri.authority().filter(|authority| !authority.as_str().contains('@'))) {
        (Some("https"), Some(_)) => true,
        (Some("http"), Some(authority)) => is_loopback_for_browsers(without_port(authority.as_str())),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn discovery_must_name_the_issuer_and_encrypted_endpoints() {
        let check = |issuer: &str, token_endpoint: &str| {
            let metadata = json!({
                "issuer": "https://id.example", "authorization_endpoint": "https://id.example/auth",
                "jwks_uri": "https://keys.example/", "token_endpoint": token_endpoint,
            });
            Metadata::deserialize(metadata).unwrap().check(issuer).is_ok()
        };
        assert!(check("https://id.example", "https://id.example/token"));
        assert!(!check("https://id.example/other", "https://id.example/token"));
        for endpoint in ["http://id.example/token", "http://127.0.0.1/token", "https://a@id.example/", "/token"] {
            assert!(!check("https://id.example", endpoint), "{endpoint}");
        }
    }
}
