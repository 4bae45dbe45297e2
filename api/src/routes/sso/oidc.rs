//! An OpenID Connect client: discovery, the authorization code flow with PKCE, and the device flow. Every call blocks.
//!
//! None of the provider's tokens is stored. Its keys are cached for an hour and fetched again when they change. An
//! e-mail address is used only with `email_verified`. Groups are read from the ID token, or else from the user info.
//! Behind a load balancer, any node can finish a sign-in that another started.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use aws_lc_rs::{digest, hmac};
use data_encoding::{BASE64, BASE64URL_NOPAD};
use schemars::JsonSchema;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use ureq::Agent;
use ureq::http::{Response, Uri};

use super::TIME_LIMIT;
use super::identity::{Identity, SsoError};
use super::jwt::{self, Claims, Expected, KeySet};
use crate::auth::constant_time::is_same;
use crate::auth::host::{host_name, is_loopback};

/// How long the provider's endpoints and keys are cached.
const CACHE_TIME: Duration = Duration::from_secs(3_600);
const ANSWER_BYTES_MAX: u64 = 1 << 20;
const DEVICE_GRANT: &str = "urn:ietf:params:oauth:grant-type:device_code";

/// Settings of the provider and of this cluster as its client.
pub(super) struct Oidc {
    pub(super) issuer: String,
    pub(super) client_id: String,
    pub(super) client_secret: Option<String>,
    pub(super) scopes: String,
    pub(super) groups_claim: String,
    pub(super) device_flow: bool,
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
}

#[derive(Deserialize)]
struct Tokens {
    id_token: String,
    access_token: String,
}

/// A device authorization: what the user needs to approve it on another device, and the code that the CLI polls with.
#[derive(Deserialize, Serialize, JsonSchema)]
#[schemars(rename = "DeviceAuthorization")]
pub(crate) struct Device {
    device_code: String,
    user_code: String,
    #[serde(alias = "verification_url")]
    verification_uri: String,
    verification_uri_complete: Option<String>,
    expires_in: u64,
    interval: Option<u64>,
}

/// The state of a device flow.
pub(super) enum Polled {
    Pending { slow_down: bool },
    Approved(Identity),
}

/// The random secret of one sign-in, held only by its browser or CLI. State, nonce and PKCE verifier are derived from
/// it, so nodes store nothing for unauthenticated clients and any node can finish a flow that another started.
pub(super) struct Flow(pub(super) String);

impl Flow {
    pub(super) fn new() -> Flow {
        let mut secret = [0; 32];
        aws_lc_rs::rand::fill(&mut secret).expect("the system has randomness");
        Flow(BASE64URL_NOPAD.encode(&secret))
    }

    fn derive(&self, purpose: &str) -> String {
        let key = hmac::Key::new(hmac::HMAC_SHA256, self.0.as_bytes());
        BASE64URL_NOPAD.encode(hmac::sign(&key, purpose.as_bytes()).as_ref())
    }

    pub(super) fn has_state(&self, state: &str) -> bool {
        is_same(&self.derive("state"), state)
    }

    fn challenge(&self) -> String {
        BASE64URL_NOPAD.encode(digest::digest(&digest::SHA256, self.derive("verifier").as_bytes()).as_ref())
    }
}

impl Oidc {
    /// Returns the provider's sign-in URL for the browser.
    pub(super) fn authorization_url(&self, flow: &Flow, redirect_uri: &str) -> Result<String, SsoError> {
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
    pub(super) fn redeem(&self, flow: &Flow, code: &str, redirect_uri: &str, now_s: i64) -> Result<Identity, SsoError> {
        let provider = self.provider()?;
        let verifier = flow.derive("verifier");
        let form = [
            ("grant_type", "authorization_code"),
            ("code", code),
            ("redirect_uri", redirect_uri),
            ("code_verifier", &verifier),
        ];
        let tokens = self
            .post(&provider, &provider.metadata.token_endpoint, &form)?
            .map_err(|OauthError(code)| rejected(&code))?;
        self.identity(&provider, &tokens, Some(&flow.derive("nonce")), now_s)
    }

    /// Starts a device flow.
    pub(super) fn begin_device(&self, flow: &Flow) -> Result<Device, SsoError> {
        let provider = self.provider()?;
        let challenge = flow.challenge();
        let endpoint = provider.metadata.device_authorization_endpoint.as_ref();
        let endpoint = endpoint.ok_or_else(|| SsoError::refused("the identity provider has no device flow"))?;
        // A provider that requires PKCE of a client may require it here too; others ignore it.
        let form = [("scope", &*self.scopes), ("code_challenge", &challenge), ("code_challenge_method", "S256")];
        let mut device: Device = self.post(&provider, endpoint, &form)?.map_err(|OauthError(code)| rejected(&code))?;
        device.device_code = format!("{}.{}", flow.0, device.device_code);
        Ok(device)
    }

    /// Polls once for the user's approval. `device_code` comes from [`Oidc::begin_device`].
    pub(super) fn poll_device(&self, device_code: &str, now_s: i64) -> Result<Polled, SsoError> {
        let (secret, code) = device_code.split_once('.').ok_or_else(|| rejected("invalid_grant"))?;
        let provider = self.provider()?;
        let verifier = Flow(secret.to_owned()).derive("verifier");
        let form = [("grant_type", DEVICE_GRANT), ("device_code", code), ("code_verifier", &verifier)];
        match self.post(&provider, &provider.metadata.token_endpoint, &form)? {
            Ok(tokens) => self.identity(&provider, &tokens, None, now_s).map(Polled::Approved),
            Err(OauthError(code)) if code == "authorization_pending" => Ok(Polled::Pending { slow_down: false }),
            Err(OauthError(code)) if code == "slow_down" => Ok(Polled::Pending { slow_down: true }),
            Err(OauthError(code)) => Err(rejected(&code)),
        }
    }

    /// Tests everything that needs no user and describes the result.
    pub(super) fn test(&self, redirect_uri: &str) -> Result<String, SsoError> {
        let provider = self.discover()?;
        // A provider authenticates the client before it looks at the code.
        match self.redeem(&Flow::new(), "vigil-connection-test", redirect_uri, 0) {
            Ok(_) | Err(SsoError::Refused(_)) => {}
            Err(error) => return Err(error),
        }
        let has_device_flow = self.device_flow && provider.metadata.device_authorization_endpoint.is_some();
        let keys = provider.keys.keys.len();
        let device = if has_device_flow { "on" } else { "off" };
        Ok(format!("keys: {keys}; device flow: {device}; redirect URI: {redirect_uri}"))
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
        let mut claims = claims.ok_or_else(|| invalid("is not signed by a key of the provider"))?;
        let expected = Expected { issuer: &self.issuer, client_id: &self.client_id, nonce, now_s };
        let subject = expected.check(&claims).map_err(invalid)?.to_owned();
        if let (None, Some(endpoint)) = (claim(&claims, &self.groups_claim), &provider.metadata.userinfo_endpoint) {
            let mut more: Claims = self.get(endpoint, Some(&tokens.access_token))?;
            if more.get("sub") != claims.get("sub") {
                return Err(invalid("and the user info name different subjects"));
            }
            more.extend(claims);
            claims = more;
        }
        let text = |name| claims.get(name).and_then(Value::as_str).map(str::to_owned);
        let is_verified = claims.get("email_verified").is_some_and(|value| value == true || value == "true");
        Ok(Identity {
            provider: format!("oidc:{}", self.issuer),
            subject,
            name: text("preferred_username").or_else(|| text("name")),
            email: if is_verified { text("email") } else { None },
            groups: jwt::texts(claim(&claims, &self.groups_claim)).into_iter().map(str::to_owned).collect(),
            not_after: None,
        })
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

    fn get<T: DeserializeOwned>(&self, url: &str, bearer: Option<&str>) -> Result<T, SsoError> {
        let mut request = self.agent.get(url).config().timeout_global(Some(TIME_LIMIT)).build();
        if let Some(token) = bearer {
            request = request.header("authorization", format!("Bearer {token}"));
        }
        read(url, request.header("accept", "application/json").call())?
            .map_err(|OauthError(code)| unexpected(url, &code))
    }

    /// Posts a form with client authentication.
    fn post<T: DeserializeOwned>(
        &self,
        provider: &Provider,
        url: &str,
        form: &[(&str, &str)],
    ) -> Result<Result<T, OauthError>, SsoError> {
        let mut request = self.agent.post(url).config().timeout_global(Some(TIME_LIMIT)).build();
        let mut form = [form, &[("client_id", &self.client_id)]].concat();
        let methods = provider.metadata.token_endpoint_auth_methods_supported.as_ref();
        let takes_basic = methods.is_none_or(|methods| methods.iter().any(|method| method == "client_secret_basic"));
        match &self.client_secret {
            Some(secret) if takes_basic => {
                let encoded = |text: &str| form_urlencoded::byte_serialize(text.as_bytes()).collect::<String>();
                let pair = format!("{}:{}", encoded(&self.client_id), encoded(secret));
                request = request.header("authorization", format!("Basic {}", BASE64.encode(pair.as_bytes())));
            }
            Some(secret) => form.push(("client_secret", secret)),
            None => {}
        }
        read(url, request.header("accept", "application/json").send_form(form))
    }
}

/// The error code with which a provider declined a request, such as `invalid_grant`.
struct OauthError(String);

impl Metadata {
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
        (Some("http"), Some(authority)) => is_loopback(host_name(authority.as_str())),
        _ => false,
    }
}

/// Looks up a claim by name or, failing that, by a dotted path such as `realm_access.roles`.
fn claim<'c>(claims: &'c Claims, name: &str) -> Option<&'c Value> {
    claims.get(name).or_else(|| {
        let (first, rest) = name.split_once('.')?;
        claim(claims.get(first)?.as_object()?, rest)
    })
}

/// Returns the JSON of a successful response, or the OAuth error code. Errors quote nothing else from the response,
/// which may contain tokens and names.
fn read<T: DeserializeOwned>(
    url: &str,
    answer: Result<Response<ureq::Body>, ureq::Error>,
) -> Result<Result<T, OauthError>, SsoError> {
    let unreachable = |error| match error {
        ureq::Error::Timeout(_) => SsoError::Unreachable(format!("{url}: no answer in time")),
        error => SsoError::Unreachable(format!("{url}: {error}")),
    };
    let answer = answer.map_err(unreachable)?;
    let status = answer.status();
    if status.is_server_error() {
        return Err(SsoError::Unreachable(format!("{url} answers {status}")));
    }
    let body = answer.into_body().into_with_config().limit(ANSWER_BYTES_MAX).read_to_vec().map_err(unreachable)?;
    let json: Value = serde_json::from_slice(&body).unwrap_or_default();
    match json["error"].as_str() {
        Some(code) => Ok(Err(OauthError(code.to_owned()))),
        None if !status.is_success() => Err(SsoError::Provider(format!("{url} answers {status}"))),
        None => T::deserialize(json).map(Ok).map_err(|_| SsoError::Provider(format!("{url} is not OpenID Connect"))),
    }
}

/// Converts an OAuth error code into a sign-in error.
pub(super) fn rejected(code: &str) -> SsoError {
    match code {
        "access_denied" | "authorization_declined" => SsoError::refused("the identity provider denied the sign-in"),
        "invalid_grant" | "expired_token" => SsoError::refused("this sign-in has expired or was used already"),
        "invalid_client" => SsoError::Provider("the provider does not accept `client_id` and `client_secret`".into()),
        _ => unexpected("the provider", code),
    }
}

fn unexpected(who: &str, code: &str) -> SsoError {
    let is_code = code.len() <= 40 && code.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'_');
    SsoError::Provider(format!("{who} answers with the error {}", if is_code { code } else { "(unreadable)" }))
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

    #[test]
    fn groups_are_found_by_name_or_by_path() {
        let claims = json!({ "https://example.com/groups": "a", "realm_access": { "roles": ["b", 1, "c"] } });
        let groups = |name| jwt::texts(claim(claims.as_object().unwrap(), name));
        assert_eq!(groups("https://example.com/groups"), ["a"]);
        assert_eq!(groups("realm_access.roles"), ["b", "c"]);
        assert!(groups("realm_access").is_empty() && groups("groups").is_empty());
    }
}
