//! The HTTP client that commands use to talk to a node, with keep-alive and error mapping.

mod cold_storage;
mod exit;
pub mod limits;
mod outbound;
mod reply;
pub mod row;
mod session;
mod sso;
mod token;
mod trust;
mod url;

use std::borrow::Cow;
use std::io::{BufReader, Read};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use serde::Serialize;
use serde::de::DeserializeOwned;
use ureq::Agent;
use ureq::http::Uri;
use ureq::unversioned::resolver::DefaultResolver;
use ureq::unversioned::transport::{Connector, TcpConnector};

pub use cold_storage::ColdStorageTransport;
pub use exit::{Exit, Failure};
pub use outbound::{InvalidProxy, Outbound, ProxyAddress};
pub use reply::{Refusal, Reply};
pub use session::SavedSession;
pub use sso::SsoContext;
pub use token::Token;
pub use trust::{ClientCertificate, Fingerprint, InvalidFingerprint, Trust};
use url::Url;
pub use url::{check_url, segment};

/// Connect timeout.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// Read timeout of a followed stream: four times the node's keep-alive interval.
const STREAM_IDLE_TIMEOUT: Duration = Duration::from_secs(60);

/// An HTTP client for one node. Clones share the connection pool and the credentials.
#[derive(Clone)]
pub struct Client {
    base: Url,
    agent: Agent,
    time_limit: Duration,
    /// The `Authorization` header. A session is renewed while it is in use.
    authorization: Arc<Mutex<Option<String>>>,
}

/// Authentication and TLS trust settings for requests.
pub struct Credentials {
    /// The bearer token.
    pub token: Option<Token>,
    /// Which server certificates are trusted.
    pub trust: Trust,
}

/// A streaming response body.
pub type Stream = BufReader<ureq::BodyReader<'static>>;

/// Why a request got no response.
#[derive(Debug)]
pub enum NoAnswer {
    /// No connection could be made.
    Absent(String),
    /// The connection broke before the response was complete.
    Gone(String),
    /// The server failed to prove that it is the intended node.
    Distrusted(rustls::Error),
    /// The request timed out.
    TimedOut,
}

impl Client {
    /// Creates a client. `url` may omit `http://`. `time_limit` is the timeout of every request except streams.
    pub fn new(url: &str, time_limit: Duration, credentials: &Credentials) -> Result<Client, Failure> {
        let base = Url::parse(url)?;
        let agent = agent(time_limit, base.is_https().then_some(&credentials.trust))?;
        let authorization = Arc::new(Mutex::new(credentials.token.as_ref().map(Token::header)));
        Ok(Client { base, agent, time_limit, authorization })
    }

    /// Removes the credentials.
    #[must_use]
    pub fn anonymous(self) -> Client {
        Client { authorization: Arc::default(), ..self }
    }

    /// Sets the request timeout.
    #[must_use]
    pub fn with_timeout(self, time_limit: Duration) -> Client {
        Client { time_limit, ..self }
    }

    /// Returns the address for display, without a trailing slash or a password.
    pub fn base(&self) -> Cow<'_, str> {
        self.base.shown()
    }

    /// Returns whether the address is on this machine.
    pub fn is_local(&self) -> bool {
        self.base.is_local()
    }

    /// Returns whether requests cross a network unencrypted.
    pub fn is_exposed(&self) -> bool {
        !self.base.is_https() && !self.base.is_local()
    }

    /// Returns whether the client sends a token or a session.
    pub fn has_credentials(&self) -> bool {
        self.authorization.lock().is_some()
    }

    /// Sends a GET request and reads the whole response, whatever its status.
    pub fn get(&self, path: &str, query: &[(&str, String)]) -> Result<Reply, NoAnswer> {
        self.bodyless(self.agent.get(self.uri(path, query)))
    }

    /// Sends a GET request and returns the body. An error status becomes a failure.
    pub fn fetch(&self, path: &str, query: &[(&str, String)]) -> Result<Vec<u8>, Failure> {
        self.success(self.get(path, query))
    }

    /// Like [`Client::fetch`], but parses the body as JSON.
    pub fn fetch_json<T: DeserializeOwned>(&self, path: &str, query: &[(&str, String)]) -> Result<T, Failure> {
        read_json(&self.fetch(path, query)?)
    }

    /// Sends a DELETE request. An error status becomes a failure.
    pub fn delete(&self, path: &str, query: &[(&str, String)]) -> Result<Vec<u8>, Failure> {
        self.success(self.bodyless(self.agent.delete(self.uri(path, query))))
    }

    /// Sends JSON with POST. An error status becomes a failure.
    pub fn post_json(&self, path: &str, query: &[(&str, String)], body: &impl Serialize) -> Result<Vec<u8>, Failure> {
        let body = serde_json::to_vec(body).expect("plain fields have a JSON form");
        self.success(self.post(path, query, &[("content-type", "application/json")], &body))
    }

    /// Like [`Client::post_json`], but with PUT.
    pub fn put(&self, path: &str, body: &impl Serialize) -> Result<Vec<u8>, Failure> {
        let body = serde_json::to_vec(body).expect("plain fields have a JSON form");
        let request = self.authorized(self.agent.put(self.uri(path, &[]))).header("content-type", "application/json");
        let answer = request.config().timeout_global(Some(self.time_limit)).build().send(&body);
        self.success(answer.map_err(|error| NoAnswer::of(&error)).and_then(Reply::read))
    }

    /// Sends a POST request and reads the whole response, whatever its status.
    pub fn post(
        &self,
        path: &str,
        query: &[(&str, String)],
        headers: &[(&str, &str)],
        body: &[u8],
    ) -> Result<Reply, NoAnswer> {
        let mut request = self.authorized(self.agent.post(self.uri(path, query)));
        for (name, value) in headers {
            request = request.header(*name, value.as_bytes());
        }
        let answer = request.config().timeout_global(Some(self.time_limit)).build().send(body);
        Reply::read(answer.map_err(|error| NoAnswer::of(&error))?)
    }

    /// Streams `body` in a POST request. An error status becomes a failure.
    pub fn upload(&self, path: &str, query: &[(&str, String)], mut body: impl Read) -> Result<Vec<u8>, Failure> {
        let request = self.authorized(self.agent.post(self.uri(path, query)));
        let request = request.header("content-type", "application/octet-stream");
        let request = request.config().timeout_global(Some(self.time_limit)).build();
        let answer = request.send(ureq::SendBody::from_reader(&mut body));
        self.success(answer.map_err(|error| NoAnswer::of(&error)).and_then(Reply::read))
    }

    /// Sends a GET request and streams the response for as long as the node writes it.
    pub fn stream(&self, path: &str, query: &[(&str, String)]) -> Result<Stream, StreamError> {
        self.open(path, query, None)
    }

    /// Like [`Client::stream`], for endpoints that send keep-alives. The stream ends if nothing arrives in time.
    pub fn follow(&self, path: &str, query: &[(&str, String)]) -> Result<Stream, StreamError> {
        self.open(path, query, Some(STREAM_IDLE_TIMEOUT))
    }

    fn open(
        &self,
        path: &str,
        query: &[(&str, String)],
        idle_timeout: Option<Duration>,
    ) -> Result<Stream, StreamError> {
        let request = self.authorized(self.agent.get(self.uri(path, query))).header("accept-encoding", "identity");
        let request =
            request.config().timeout_recv_response(Some(self.time_limit)).timeout_per_read(idle_timeout).build();
        let answer = request.call().map_err(|error| StreamError::NoAnswer(NoAnswer::of(&error)))?;
        match answer.status().as_u16() {
            200 => Ok(BufReader::new(answer.into_body().into_reader())),
            _ => {
                Err(Reply::read(answer)
                    .map_or_else(StreamError::NoAnswer, |reply| StreamError::Refused(Box::new(reply))))
            }
        }
    }

    fn uri(&self, path: &str, query: &[(&str, String)]) -> Uri {
        self.base.with(path, query)
    }

    fn authorized<B>(&self, request: ureq::RequestBuilder<B>) -> ureq::RequestBuilder<B> {
        match &*self.authorization.lock() {
            Some(header) => request.header("authorization", header),
            None => request,
        }
    }

    fn bodyless(&self, request: ureq::RequestBuilder<ureq::typestate::WithoutBody>) -> Result<Reply, NoAnswer> {
        let request = self.authorized(request).config().timeout_global(Some(self.time_limit)).build();
        Reply::read(request.call().map_err(|error| NoAnswer::of(&error))?)
    }

    /// Returns the body of a reply. An error status becomes a failure.
    pub fn success(&self, reply: Result<Reply, NoAnswer>) -> Result<Vec<u8>, Failure> {
        let reply = reply.map_err(|why| self.failure(&why))?;
        if Exit::of_status(reply.status) == Exit::Ok { Ok(reply.body) } else { Err(reply.refused()) }
    }

    /// Converts a transport error to a user-facing failure.
    pub fn failure(&self, why: &NoAnswer) -> Failure {
        match why {
            NoAnswer::Absent(why) | NoAnswer::Gone(why) => {
                Failure::new(Exit::Unreachable, format!("no node answers at {} ({why})", self.base()))
                    .hint("start one with `vigil up`, or name another with --url")
            }
            NoAnswer::Distrusted(why) => trust::failure(&self.base(), why),
            NoAnswer::TimedOut => {
                let after = vigil_model::units::span_round(self.time_limit);
                Failure::new(Exit::Partial, format!("no answer from {} within {after}", self.base()))
                    .hint("raise --timeout")
            }
        }
    }
}

impl Credentials {
    /// No token, and the system's certificate authorities.
    pub fn none() -> Credentials {
        Credentials { token: None, trust: Trust::System }
    }
}

/// Creates a connection pool. It supports `https` only if `trust` is given.
fn agent(time_limit: Duration, trust: Option<&Trust>) -> Result<Agent, Failure> {
    Ok(agent_with(time_limit, trust.map(Trust::config).transpose()?))
}

fn agent_config(time_limit: Duration) -> ureq::config::ConfigBuilder<ureq::typestate::AgentScope> {
    Agent::config_builder()
        .http_status_as_error(false)
        .max_redirects(0)
        .proxy(None)
        .timeout_connect(Some(CONNECT_TIMEOUT.min(time_limit)))
        .user_agent(concat!("vigil/", env!("CARGO_PKG_VERSION")))
}

fn agent_with(time_limit: Duration, tls: Option<rustls::ClientConfig>) -> Agent {
    let config = agent_config(time_limit).build();
    let plain = ().chain(TcpConnector::default());
    let Some(tls) = tls else { return Agent::with_parts(config, plain, DefaultResolver::default()) };
    Agent::with_parts(config, plain.chain(trust::TlsConnector(Arc::new(tls))), DefaultResolver::default())
}

/// Why a stream could not be opened.
pub enum StreamError {
    NoAnswer(NoAnswer),
    /// The node responded with an error instead of a stream.
    Refused(Box<Reply>),
}

impl NoAnswer {
    fn of(error: &ureq::Error) -> NoAnswer {
        match error {
            ureq::Error::Timeout(_) if never_connected(error) => NoAnswer::Absent("no connection".into()),
            ureq::Error::Timeout(_) => NoAnswer::TimedOut,
            ureq::Error::Io(io) => match trust::fault_in(io) {
                Some(fault) => NoAnswer::Distrusted(fault.clone()),
                None if never_connected(error) => NoAnswer::Absent(describe(io)),
                None => NoAnswer::Gone(describe(io)),
            },
            other if never_connected(other) => NoAnswer::Absent(other.to_string()),
            other => NoAnswer::Gone(other.to_string()),
        }
    }
}

/// Returns whether the request cannot have reached any server.
fn never_connected(error: &ureq::Error) -> bool {
    use std::io::ErrorKind::{ConnectionRefused, HostUnreachable, NetworkUnreachable};
    use ureq::Timeout::{Connect, Resolve};
    match error {
        ureq::Error::Timeout(Connect | Resolve) | ureq::Error::HostNotFound | ureq::Error::ConnectionFailed => true,
        ureq::Error::Io(error) => matches!(error.kind(), ConnectionRefused | HostUnreachable | NetworkUnreachable),
        _ => false,
    }
}

fn describe(error: &std::io::Error) -> String {
    use std::io::ErrorKind::{BrokenPipe, ConnectionAborted, ConnectionRefused, ConnectionReset, UnexpectedEof};
    match error.kind() {
        ConnectionRefused => "connection refused".into(),
        BrokenPipe | ConnectionAborted | ConnectionReset | UnexpectedEof => "the connection broke".into(),
        _ => error.to_string(),
    }
}

/// Parses a JSON response.
pub fn read_json<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, Failure> {
    let message = |error| format!("the node's response cannot be read: {error}");
    serde_json::from_slice(bytes).map_err(|error| Failure::new(Exit::No, message(error)))
}

/// Parses a list that is either the whole response or under `key` in an object.
pub fn read_list<T: DeserializeOwned>(bytes: &[u8], key: &str) -> Result<Vec<T>, Failure> {
    let mut value: serde_json::Value = read_json(bytes)?;
    let list =
        if value.is_array() { value } else { value.get_mut(key).map(serde_json::Value::take).unwrap_or_default() };
    let message = |error| format!("the node's response cannot be read: {error}");
    serde_json::from_value(list).map_err(|error| Failure::new(Exit::No, message(error)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stream_that_goes_silent_ends() {
        use std::io::Write as _;
        let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("a free port");
        let url = listener.local_addr().expect("bound").to_string();
        let node = std::thread::spawn(move || {
            let (mut stream, _) = listener.accept().expect("the client comes");
            stream.write_all(b"HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n1\r\n\n\r\n").expect("it reads");
            stream
        });
        let client = Client::new(&url, Duration::from_secs(5), &Credentials::none()).expect("an address");
        let opened = client.open("/v1/tail", &[], Some(Duration::from_millis(100)));
        let mut stream = opened.ok().expect("the node answers");
        let still_open = node.join().expect("no panic");
        assert!(stream.read_to_end(&mut Vec::new()).is_err(), "the read times out");
        drop(still_open);
    }

    #[test]
    fn an_unreachable_node_is_exit_4() {
        let client = Client::new("127.0.0.1:1", Duration::from_secs(2), &Credentials::none()).expect("an address");
        let failure = client.fetch("/v1/status", &[]).expect_err("port 1 is closed");
        assert_eq!(failure.exit, Exit::Unreachable);
        assert_eq!(failure.message, "no node answers at http://127.0.0.1:1 (connection refused)");
    }
}
