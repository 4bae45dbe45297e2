//! Authenticates a request: derives an [`Access`] from its connection, its headers and its cookies.

use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use axum::extract::Request;
use axum::http::{HeaderMap, header};
use data_encoding::{BASE64, BASE64_NOPAD};
use vigil_accounts::SESSION_PREFIX;
use vigil_backend::{Access, Backend};
use vigil_crdt::control::Role;
use vigil_net::host::{is_loopback_for_browsers, without_port};

use crate::app::App;
use crate::auth::access::{self, Connection};
use crate::auth::host::host;
use crate::auth::need::Need;
use crate::auth::setup_code::is_setup_code;
use crate::auth::{cookies, datadog_key, hec_secret, session};
use crate::http::failure::Failure;
use crate::limits::CLUSTER_REQUEST_BYTES_MAX;

/// How long a streaming response may outlive the token that authorized it.
const RECHECK: Duration = Duration::from_secs(1);

/// Headers that mark a request as forwarded by a proxy.
const FORWARDED: [&str; 4] = ["forwarded", "x-forwarded-for", "x-real-ip", "via"];

/// The paths at which the caller of a join may watch the node catch up.
const JOIN_PASS_PATHS: [&str; 2] = ["/v1/cluster", "/v1/sync"];

/// Authenticates a request by its token or session, or without either while none is required.
pub(crate) fn authenticate(app: &App, request: &Request, need: Need) -> Result<Access, Failure> {
    if let Some(secret) = presented_secret(app, request)? {
        if secret.starts_with(SESSION_PREFIX) {
            return session::access(&*app.backend, &secret, need);
        }
        if is_setup_code(app, request.uri().path(), &secret) {
            return Ok(Access { name: "setup-code".to_owned(), ..access::local() });
        }
        if JOIN_PASS_PATHS.contains(&request.uri().path()) && app.backend.membership().is_join_pass(&secret) {
            return Ok(Access { name: "join-pass".to_owned(), role: Role::Operator, ..access::local() });
        }
        let access = app
            .backend
            .token_store()
            .access(&secret)
            .or_else(|| hec_secret::access(app, request.uri().path(), &secret));
        return access.ok_or(Failure::WrongToken);
    }
    match is_free(app, request) {
        true => Ok(access::local()),
        false => Err(Failure::NoToken { first: !app.backend.token_store().has_tokens() }),
    }
}

/// Whether the sender may do everything without credentials.
pub(crate) fn is_free(app: &App, request: &Request) -> bool {
    (app.options.open || is_of_this_machine(request, app.options.loopback)) && !app.backend.token_store().has_tokens()
}

/// Rechecks a caller's access during a streaming response, since tokens may be created or revoked meanwhile.
#[derive(Clone)]
pub(crate) struct AccessRecheck {
    /// Weak, so that a response does not keep the node alive. A node that is gone ends the response by other means.
    backend: Weak<dyn Backend>,
    secret: Option<String>,
    access: Access,
    need: Need,
    every: Duration,
    checked: Instant,
}

impl AccessRecheck {
    /// Captures the access of the request's sender.
    pub(crate) fn of(app: &App, request: &Request) -> AccessRecheck {
        AccessRecheck {
            backend: Arc::downgrade(&app.backend),
            secret: presented_secret(app, request).ok().flatten(),
            need: request.extensions().get().copied().unwrap_or(Need::Read),
            access: access::of(request).clone(),
            every: app.options.heartbeat.min(RECHECK),
            checked: Instant::now(),
        }
    }

    /// See [`Access::is_scoped`].
    pub(crate) fn is_scoped(&self) -> bool {
        self.access.is_scoped()
    }

    /// Returns whether the access is still valid, rechecking it periodically.
    pub(crate) fn holds(&mut self) -> bool {
        if self.checked.elapsed() < self.every {
            return true;
        }
        self.checked = Instant::now();
        let Some(backend) = self.backend.upgrade() else { return true };
        if backend.serving().is_err() {
            return false;
        }
        match &self.secret {
            Some(secret) if self.access.session.is_some() => {
                session::access(&*backend, secret, self.need).as_ref() == Ok(&self.access)
            }
            Some(secret) => backend.token_store().access(secret).as_ref() == Some(&self.access),
            None => !backend.token_store().has_tokens(),
        }
    }
}

/// Returns whether a local client sent the request directly, addressing this machine by its IP or a loopback name. Any
/// other host name could be DNS rebinding by a web page.
fn is_of_this_machine(request: &Request, loopback: bool) -> bool {
    let Some(connection) = request.extensions().get::<Connection>() else { return loopback };
    let named = host(request.uri(), request.headers()).is_none_or(|host| {
        let name = without_port(&host);
        is_loopback_for_browsers(name) || name.parse() == Ok(connection.local.to_canonical())
    });
    connection.is_of_this_machine() && named && !FORWARDED.iter().any(|name| request.headers().contains_key(*name))
}

/// Returns the secret that a request carries, by any supported method.
pub(crate) fn presented_secret(app: &App, request: &Request) -> Result<Option<String>, Failure> {
    match secret(request.headers())?.or_else(|| datadog_key::key(request.uri(), request.headers())) {
        Some(secret) => Ok(Some(secret)),
        // Cookies ignore ports: a node without accounts gets those of another node on the same host.
        None if !app.backend.token_store().has_tokens() => Ok(None),
        None => Ok(cookies::session(app, request)?.filter(|secret| secret.starts_with(SESSION_PREFIX))),
    }
}

/// Extracts the secret from `Authorization: Bearer SECRET`, or from `Basic` with the secret as the password.
fn secret(headers: &HeaderMap) -> Result<Option<String>, Failure> {
    let mut given = headers.get_all(header::AUTHORIZATION).iter();
    let Some(value) = given.next() else { return Ok(None) };
    let is_repeated = given.next().is_some();
    if is_repeated {
        return Err(Failure::Authorization);
    }
    let text = value.to_str().ok().filter(|text| text.len() <= CLUSTER_REQUEST_BYTES_MAX);
    let words = text.and_then(|text| text.trim().split_once(' '));
    let (scheme, rest) = words.ok_or(Failure::Authorization)?;
    match scheme.to_ascii_lowercase().as_str() {
        // Clients of Splunk's event collector only support their own scheme.
        "bearer" | "splunk" => Ok(Some(rest.trim().to_owned())),
        "basic" => password(rest.trim()).map(Some).ok_or(Failure::Authorization),
        // Elasticsearch sends a key's name and the key. A client without a name sends the bare secret.
        "apikey" => Ok(Some(password(rest.trim()).unwrap_or_else(|| rest.trim().to_owned()))),
        _ => Err(Failure::Authorization),
    }
}

fn password(encoded: &str) -> Option<String> {
    let bytes = BASE64.decode(encoded.as_bytes()).or_else(|_| BASE64_NOPAD.decode(encoded.as_bytes())).ok()?;
    let text = String::from_utf8(bytes).ok()?;
    text.split_once(':').map(|(_, password)| password.to_owned())
}

#[cfg(test)]
mod tests {
    use axum::body::Body;
    use axum::http::HeaderValue;

    use super::*;

    fn headers(values: &[&str]) -> HeaderMap {
        let value = |text: &&str| (header::AUTHORIZATION, HeaderValue::from_str(text).expect("visible"));
        let mut headers = HeaderMap::new();
        for (name, value) in values.iter().map(value) {
            headers.append(name, value);
        }
        headers
    }

    #[test]
    fn secrets_are_read_from_each_authorization_scheme() {
        let found = |value: &str| secret(&headers(&[value]));
        assert_eq!(secret(&HeaderMap::new()), Ok(None));
        for good in ["Bearer s:1", "bearer  s:1 ", "Basic eDpzOjE=", "basic eDpzOjE", "BASIC OnM6MQ==", "Splunk s:1"] {
            assert_eq!(found(good), Ok(Some("s:1".to_owned())), "{good}");
        }
        for good in ["ApiKey eDpzOjE=", "apikey s:1"] {
            assert_eq!(found(good), Ok(Some("s:1".to_owned())), "{good}");
        }
        for wrong in ["s:1", "Bearer", "Digest x", "Basic %%", "Basic eHM=", ""] {
            assert_eq!(found(wrong), Err(Failure::Authorization), "{wrong}");
        }
        assert_eq!(secret(&headers(&["Bearer a", "Bearer b"])), Err(Failure::Authorization));
        let long = format!("Bearer {}", "x".repeat(CLUSTER_REQUEST_BYTES_MAX));
        assert_eq!(found(&long), Err(Failure::Authorization));
    }

    #[test]
    fn only_this_machine_is_this_machine() {
        let from = |remote: &str, local: &str, host: &str, proxied: bool| {
            let mut request = Request::get("/").header("host", host);
            if proxied {
                request = request.header("x-forwarded-for", "10.9.9.9");
            }
            let mut request = request.body(Body::empty()).expect("a request");
            let local = local.parse().expect("an address");
            request.extensions_mut().insert(Connection { remote: remote.parse().expect("an address"), local });
            is_of_this_machine(&request, true)
        };
        for (remote, local, host) in [
            ("127.0.0.1:5", "127.0.0.1", "localhost:8080"),
            ("[::ffff:127.0.0.1]:5", "::ffff:127.0.0.1", "127.0.0.1"),
            ("[::1]:5", "::1", "[::1]:8080"),
            ("10.0.0.5:5", "10.0.0.5", "10.0.0.5:8080"),
        ] {
            assert!(from(remote, local, host, false), "{remote} {host}");
            assert!(!from(remote, local, host, true), "behind a proxy: {remote} {host}");
            assert!(!from(remote, local, "evil.example", false), "a name that leads here");
        }
        assert!(!from("10.0.0.6:5", "10.0.0.5", "10.0.0.5:8080", false));
        assert!(!from("10.0.0.6:5", "10.0.0.5", "localhost", false));
    }
}
