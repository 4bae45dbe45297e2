//! Requests to an OpenID provider: client authentication, and reading its responses.

use data_encoding::BASE64;
use serde::de::DeserializeOwned;
use serde_json::Value;
use ureq::http::Response;
use vigil_net::Secret;

use super::{Metadata, Oidc};
use crate::limits::PROVIDER_ANSWER_BYTES_MAX;
use crate::sso::TIME_LIMIT;
use crate::sso::identity::SsoError;
use crate::sso::jwt::parse_json;

/// How the client authenticates at the token endpoint. A request must use only one method (RFC 6749, section 2.3).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AuthMethod {
    /// Id and secret in the `Authorization` header.
    Basic,
    /// Id and secret in the form.
    Post,
    /// A public client: the id in the form.
    None,
}

impl AuthMethod {
    pub(crate) const ALL: [AuthMethod; 3] = [AuthMethod::Basic, AuthMethod::Post, AuthMethod::None];

    /// Returns the name that OpenID Connect registers.
    pub(crate) fn name(self) -> &'static str {
        match self {
            AuthMethod::Basic => "client_secret_basic",
            AuthMethod::Post => "client_secret_post",
            AuthMethod::None => "none",
        }
    }
}

/// Why a provider declined a request.
pub(super) struct OauthError {
    /// Such as `invalid_grant`.
    pub(super) code: String,
    /// Free text that may name a user, so only the connection test shows it.
    pub(super) description: String,
}

/// A response of the provider, which may have declined the request.
pub(super) type Reply<T> = Result<Result<T, OauthError>, SsoError>;

impl Oidc {
    /// Returns the method of the settings, or else the one that the provider supports.
    pub(super) fn auth_method(&self, metadata: &Metadata) -> AuthMethod {
        match (self.auth_method, &self.client_secret) {
            (Some(method), _) => method,
            (None, None) => AuthMethod::None,
            (None, Some(_)) if metadata.supports(AuthMethod::Basic) => AuthMethod::Basic,
            (None, Some(_)) => AuthMethod::Post,
        }
    }

    pub(super) fn get<T: DeserializeOwned>(&self, url: &str, bearer: Option<&str>) -> Result<T, SsoError> {
        let mut request = self.agent.get(url).config().timeout_global(Some(TIME_LIMIT)).build();
        if let Some(token) = bearer {
            request = request.header("authorization", format!("Bearer {token}"));
        }
        read(url, request.header("accept", "application/json").call())?.map_err(|error| unexpected(url, &error.code))
    }

    /// Posts JSON on behalf of a user.
    pub(super) fn post_json<T: DeserializeOwned>(&self, url: &str, bearer: &str, body: &Value) -> Result<T, SsoError> {
        let request = self.agent.post(url).config().timeout_global(Some(TIME_LIMIT)).build();
        let request = request.header("authorization", format!("Bearer {bearer}")).content_type("application/json");
        read(url, request.send(body.to_string()))?.map_err(|error| unexpected(url, &error.code))
    }

    /// Posts a form with client authentication.
    pub(super) fn post<T: DeserializeOwned>(&self, metadata: &Metadata, url: &str, form: &[(&str, &str)]) -> Reply<T> {
        let mut request = self.agent.post(url).config().timeout_global(Some(TIME_LIMIT)).build();
        let mut form = form.to_vec();
        let secret = self.client_secret.as_ref().map_or("", Secret::reveal);
        match self.auth_method(metadata) {
            AuthMethod::Basic => {
                let encoded = |text: &str| form_urlencoded::byte_serialize(text.as_bytes()).collect::<String>();
                let pair = format!("{}:{}", encoded(&self.client_id), encoded(secret));
                request = request.header("authorization", format!("Basic {}", BASE64.encode(pair.as_bytes())));
                // At the token endpoint, Okta takes an id in the form for a second method. Where a device flow begins,
                // Entra ID and others look for it only there.
                if url != metadata.token_endpoint {
                    form.push(("client_id", &self.client_id));
                }
            }
            AuthMethod::Post => form.extend([("client_id", self.client_id.as_str()), ("client_secret", secret)]),
            AuthMethod::None => form.push(("client_id", &self.client_id)),
        }
        read(url, request.header("accept", "application/json").send_form(form))
    }
}

/// Returns the JSON of a successful response, or the OAuth error. Errors quote nothing else from the response, which
/// may contain tokens and names.
fn read<T: DeserializeOwned>(url: &str, answer: Result<Response<ureq::Body>, ureq::Error>) -> Reply<T> {
    let answer = answer.map_err(|error| unreachable(url, error))?;
    let status = answer.status();
    if status.is_server_error() {
        return Err(SsoError::Unreachable(format!("{url} answers {status}")));
    }
    let body = answer.into_body().into_with_config().limit(PROVIDER_ANSWER_BYTES_MAX).read_to_vec();
    let json = parse_json(&body.map_err(|error| unreachable(url, error))?).unwrap_or_default();
    match json["error"].as_str() {
        Some(code) => {
            let description = json["error_description"].as_str().unwrap_or_default().to_owned();
            Ok(Err(OauthError { code: code.to_owned(), description }))
        }
        None if !status.is_success() => Err(SsoError::Provider(format!("{url} answers {status}"))),
        None => T::deserialize(json).map(Ok).map_err(|_| SsoError::Provider(format!("{url} is not OpenID Connect"))),
    }
}

pub(super) fn unreachable(url: &str, error: ureq::Error) -> SsoError {
    match error {
        ureq::Error::Timeout(_) => SsoError::Unreachable(format!("{url}: no answer in time")),
        error => SsoError::Unreachable(format!("{url}: {error}")),
    }
}

/// Converts an OAuth error code into a sign-in error.
pub fn rejected(code: &str) -> SsoError {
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
