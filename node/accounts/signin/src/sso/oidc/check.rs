//! The connection test of an OpenID provider. It makes the requests of a sign-in, as far as they need no user.

use ureq::http::StatusCode;
use vigil_net::Secret;

use super::transport::{AuthMethod, OauthError, rejected, unreachable};
use super::{Flow, Metadata, Oidc};
use crate::sso::TIME_LIMIT;
use crate::sso::identity::{SsoError, Tested};

/// Maximum number of characters quoted from an `error_description`.
const DESCRIPTION_CHARS_MAX: usize = 500;
/// The errors of an authorization request that a user could not get past.
const SETUP_ERRORS: [&str; 4] = ["invalid_scope", "invalid_client", "unauthorized_client", "unsupported_response_type"];

impl Oidc {
    /// Fails if the provider refuses the settings, and warns of those that it only does not confirm.
    pub fn test(&self, redirect_uri: &str) -> Result<Tested, SsoError> {
        let provider = self.discover()?;
        let metadata = &provider.metadata;
        let keys = provider.keys.keys.len();
        if keys == 0 {
            let why = "the provider publishes no usable key; choose an RSA or EC signing key there";
            return Err(SsoError::Provider(why.to_owned()));
        }
        self.test_client(metadata, redirect_uri)?;
        let mut warnings = self.compare_with(metadata);
        warnings.extend(self.test_authorization(metadata, redirect_uri)?);
        let device = match &metadata.device_authorization_endpoint {
            Some(endpoint) if self.device_flow => match self.test_device(metadata, endpoint) {
                Ok(()) => "on",
                Err(why) => {
                    warnings.push(format!("allow the device flow for this client, or set `device_flow: false`: {why}"));
                    "refused"
                }
            },
            _ => "off",
        };
        let method = self.auth_method(metadata).name();
        let detail = format!("keys: {keys}; client: {method}; device flow: {device}; redirect URI: {redirect_uri}");
        Ok(Tested { detail, warnings })
    }

    /// Redeems a made-up code. A provider authenticates the client first, so a complaint about the code is a success.
    fn test_client(&self, metadata: &Metadata, redirect_uri: &str) -> Result<(), SsoError> {
        let Err(error) = self.request_tokens(metadata, &Flow::random(), "vigil-connection-test", redirect_uri)? else {
            return Ok(());
        };
        // Zitadel has no error code of its own for this.
        let is_about_code = error.code == "invalid_request" && error.description.contains("Code.Invalid");
        match rejected(&error.code) {
            SsoError::Refused(_) => Ok(()),
            _ if is_about_code => Ok(()),
            _ => Err(self.explain(&error)),
        }
    }

    /// Begins a device flow, whose code expires unused.
    fn test_device(&self, metadata: &Metadata, endpoint: &str) -> Result<(), SsoError> {
        self.request_device(metadata, endpoint, &Flow::random())?.map(drop).map_err(|error| self.explain(&error))
    }

    /// Discovery need not list every scope, so a difference is only a warning.
    fn compare_with(&self, metadata: &Metadata) -> Vec<String> {
        let mut warnings = Vec::new();
        if let Some(listed) = &metadata.scopes_supported {
            for scope in self.scopes.split(' ').filter(|scope| !listed.iter().any(|it| it == scope)) {
                let listed = self.quote(&listed.join(", "));
                warnings.push(format!("the provider does not list the scope `{scope}`, only: {listed}"));
            }
        }
        // Many providers accept public clients without listing `none`.
        let method = self.auth_method(metadata);
        if method != AuthMethod::None && !metadata.supports(method) {
            warnings.push(format!("the provider does not list the authentication method {}", method.name()));
        }
        warnings
    }

    /// Starts a sign-in that may show no page. A provider that accepts the request returns `login_required`.
    fn test_authorization(&self, metadata: &Metadata, redirect_uri: &str) -> Result<Option<String>, SsoError> {
        let url = self.authorization_url(&Flow::random(), redirect_uri)? + "&prompt=none";
        let answer = match self.agent.get(url).config().timeout_global(Some(TIME_LIMIT)).build().call() {
            Ok(answer) => answer,
            // Only browsers need to reach this endpoint.
            Err(error) => {
                let why = unreachable(&metadata.authorization_endpoint, error);
                return Ok(Some(format!("scopes and redirect URI were not tried: {why}")));
            }
        };
        if answer.status() == StatusCode::BAD_REQUEST {
            let warning = "the provider refuses to begin a sign-in; register the redirect URI, or set `web.public_url`";
            return Ok(Some(warning.to_owned()));
        }
        let location = answer.headers().get("location").and_then(|location| location.to_str().ok());
        let (_, query) = location.and_then(|location| location.split_once('?')).unwrap_or_default();
        let parameter = |wanted: &str| {
            let found = form_urlencoded::parse(query.as_bytes()).find(|(name, _)| name == wanted);
            found.map(|(_, value)| value.into_owned()).unwrap_or_default()
        };
        let error = OauthError { code: parameter("error"), description: parameter("error_description") };
        match error.code.as_str() {
            code if SETUP_ERRORS.contains(&code) => Err(self.explain(&error)),
            // This may also mean that the provider does not know `prompt`.
            "invalid_request" => Ok(Some(self.explain(&error).to_string())),
            _ => Ok(None),
        }
    }

    fn explain(&self, error: &OauthError) -> SsoError {
        let summary = rejected(&error.code);
        match error.description.as_str() {
            "" => summary,
            description => SsoError::Provider(format!("{summary}: {}", self.quote(description))),
        }
    }

    /// Makes the provider's text fit for one line. It may repeat the secret that it was sent.
    fn quote(&self, text: &str) -> String {
        let text = match &self.client_secret {
            Some(secret) => text.replace(secret.reveal(), Secret::MASK),
            None => text.to_owned(),
        };
        let words: Vec<&str> = text.split(|it: char| it.is_whitespace() || it.is_control()).collect();
        let line = words.into_iter().filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" ");
        line.chars().take(DESCRIPTION_CHARS_MAX).collect()
    }
}
