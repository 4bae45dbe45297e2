//! Deliveries: the IO that the runtime performs to send a notification.

use std::fmt;

use vigil_net::Secret;

/// One message to send. `Debug` shows neither secrets nor content.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Delivery {
    /// Over HTTP.
    Http(Request),
    /// Over SMTP.
    Mail(Mail),
    /// By running a local program.
    Command(Command),
}

/// An HTTP request. Redirects are not followed: they would carry secrets elsewhere.
#[derive(Clone, PartialEq, Eq)]
pub struct Request {
    /// Such as `POST`.
    pub method: &'static str,
    /// The destination; often a secret itself.
    pub url: String,
    /// Lowercase names and their values. The client adds `host`, `content-length` and `user-agent`.
    pub headers: Vec<(String, String)>,
    pub body: Vec<u8>,
}

/// An e-mail and the server that relays it.
#[derive(Clone, PartialEq, Eq)]
pub struct Mail {
    /// The mail server.
    pub relay: Relay,
    /// Envelope sender.
    pub from: String,
    /// Envelope recipients.
    pub to: Vec<String>,
    /// Headers and body in ASCII, with CR LF line endings and lines of at most 998 bytes.
    pub bytes: Vec<u8>,
}

/// A mail server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Relay {
    pub host: String,
    pub port: u16,
    /// The name that this host gives in `EHLO`.
    pub hello: String,
    /// How the connection is protected.
    pub security: Security,
    /// The user, and how it authenticates.
    pub login: Option<(String, Login)>,
    /// The only certificate authorities to trust, as PEM.
    pub ca: Option<String>,
}

/// How a user authenticates to a mail server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Login {
    Password(Secret),
    /// XOAUTH2, with the access token that this request obtains.
    OAuth(Box<Request>),
}

/// How a connection to a mail server is protected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Security {
    /// TLS from the first byte.
    Tls,
    /// TLS after `STARTTLS`, which the server must offer.
    StartTls,
    /// No TLS.
    Plain,
}

/// A program to run, never through a shell. It inherits only `PATH` from the runtime's environment.
#[derive(Clone, PartialEq, Eq)]
pub struct Command {
    /// The program's absolute path, and its arguments.
    pub arguments: Vec<String>,
    /// Environment variables.
    pub environment: Vec<(&'static str, String)>,
    pub stdin: Vec<u8>,
}

impl Request {
    /// Creates a `POST` with a JSON body.
    pub(crate) fn json(url: impl Into<String>, body: &serde_json::Value) -> Request {
        let headers = vec![("content-type".to_owned(), "application/json".to_owned())];
        Request { method: "POST", url: url.into(), headers, body: body.to_string().into_bytes() }
    }

    /// Creates a `POST` with a form as its body.
    pub(crate) fn form(url: String, fields: &[(&str, String)]) -> Request {
        let headers = vec![("content-type".to_owned(), "application/x-www-form-urlencoded".to_owned())];
        let body = form_urlencoded::Serializer::new(String::new()).extend_pairs(fields).finish();
        Request { method: "POST", url, headers, body: body.into_bytes() }
    }

    pub(crate) fn with_bearer(self, token: &Secret) -> Request {
        self.with("authorization", format!("Bearer {}", token.reveal()))
    }

    /// Adds a header.
    pub(crate) fn with(mut self, name: &str, value: impl Into<String>) -> Request {
        self.headers.push((name.to_owned(), value.into()));
        self
    }

    /// Returns the URL's scheme and host, which contain no secret: `https://hooks.slack.com`.
    pub fn origin(&self) -> &str {
        let start = self.url.find("://").map_or(0, |at| at + 3);
        let end = self.url[start..].find(['/', '?', '#']).map_or(self.url.len(), |at| start + at);
        &self.url[..end]
    }
}

impl fmt::Debug for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}/… ({} bytes)", self.method, self.origin(), self.body.len())
    }
}

impl fmt::Debug for Mail {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "mail to {} by {}:{}", self.to.join(", "), self.relay.host, self.relay.port)
    }
}

impl fmt::Debug for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} with {} arguments", self.arguments[0], self.arguments.len() - 1)
    }
}
