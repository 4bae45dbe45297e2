//! Makes requests, and turns their failures into the client's errors.

use std::io::{BufRead, BufReader};
use std::time::Duration;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use ureq::http::{Method, Request, Response, Uri, request};
use ureq::tls::{PemItem, RootCerts, TlsConfig, parse_pem};
use ureq::{Agent, Body, BodyReader};

use crate::Error;
use crate::types::{ErrorBody, IngestAnswer};

const HEARTBEAT: Duration = Duration::from_secs(15);
const NDJSON: &str = "application/x-ndjson";
const NOTHING_STORED: &[u8] = br#"{"accepted":0,"rejected":[],"rejected_total":0,"time_assumed":0}"#;
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_');

/// How a client reaches its node.
pub struct ClientOptions {
    pub token: Option<String>,
    /// The PEM certificates to trust, instead of Mozilla's list of public authorities.
    pub ca_pem: Option<Vec<u8>>,
    /// How long the node may stay silent. The default is 70 seconds.
    pub timeout: Duration,
    /// How long a call is retried after temporary failures. The default is 30 seconds.
    pub retry_for: Duration,
    /// Hears of retries and gaps, and of losses unless a sender has `on_loss`. The default writes to standard error.
    pub on_warning: Box<dyn Fn(&str) + Send + Sync>,
}

impl Default for ClientOptions {
    fn default() -> ClientOptions {
        ClientOptions {
            token: None,
            ca_pem: None,
            timeout: Duration::from_secs(70),
            retry_for: Duration::from_secs(30),
            on_warning: Box::new(|message| eprintln!("vigil: {message}")),
        }
    }
}

#[derive(Deserialize)]
pub(crate) struct ErrorAnswer {
    pub(crate) error: Box<ErrorBody>,
}

pub(crate) struct Connection {
    agent: Agent,
    url: String,
    pub(crate) options: ClientOptions,
}

impl Connection {
    pub(crate) fn new(url: &str, mut options: ClientOptions) -> Result<Connection, Error> {
        let is_http = url.parse::<Uri>().is_ok_and(|uri| matches!(uri.scheme_str(), Some("http" | "https")));
        if !is_http || url.contains(['?', '#', '@']) {
            return Err(Error::Address);
        }
        options.token = options.token.map(|token| token.trim().to_owned()).filter(|token| !token.is_empty());
        if options.token.as_ref().is_some_and(|token| !token.bytes().all(|byte| byte.is_ascii_graphic())) {
            return Err(Error::Token);
        }
        let roots = options.ca_pem.as_deref().map_or(Ok(RootCerts::WebPki), authorities)?;
        // Without redirects and proxies, the token and the events go nowhere else.
        let config = Agent::config_builder()
            .max_redirects(0)
            .proxy(None)
            .http_status_as_error(false)
            .tls_config(TlsConfig::builder().root_certs(roots).build())
            .timeout_connect(Some(options.timeout))
            .timeout_per_read(Some(options.timeout))
            .timeout_per_write(Some(options.timeout))
            .build();
        Ok(Connection { agent: config.into(), url: url.trim_end_matches('/').to_owned(), options })
    }

    pub(crate) fn warn(&self, message: &str) {
        (self.options.on_warning)(message);
    }

    /// Sends the fields that are not null as JSON, with retries.
    pub(crate) fn call<T: DeserializeOwned>(&self, method: Method, path: &str, mut fields: Value) -> Result<T, Error> {
        if let Some(fields) = fields.as_object_mut() {
            fields.retain(|_, value| !value.is_null());
        }
        let body = fields.to_string();
        self.retry(self.options.retry_for, || {
            self.attempt(self.request(method.clone(), path).header("Content-Type", "application/json"), body.as_bytes())
        })
    }

    /// Makes one attempt. The node stores the events of all attempts with the same key once.
    pub(crate) fn ingest(&self, body: &[u8], key: &str) -> Result<IngestAnswer, Error> {
        let request = self.request(Method::POST, "/v1/ingest").header("Content-Type", NDJSON);
        let answer: IngestAnswer = match self.attempt(request.header("Idempotency-Key", key), body) {
            // An older node also answers so if its pipeline has dropped every event on purpose.
            Err(error) if error.code() == Some("no_events") => parse(NOTHING_STORED)?,
            outcome => outcome?,
        };
        if answer.rejected_total > 0 {
            return Err(Error::RejectedEvents(Box::new(answer)));
        }
        Ok(answer)
    }

    /// Opens an endless stream.
    pub(crate) fn lines(&self, path: &str, parameters: &[(&str, Option<&str>)]) -> Result<Lines, Error> {
        let pairs: Vec<String> = parameters
            .iter()
            .filter_map(|(name, value)| value.map(|value| format!("{name}={}", escape(value))))
            .collect();
        let request = self.request(Method::GET, &format!("{path}?{}", pairs.join("&")));
        let request = self.agent.configure_request(request.body(()).map_err(ureq::Error::from)?);
        let request = request.timeout_per_read(Some(self.options.timeout.saturating_add(HEARTBEAT))).build();
        let body = successful(self.agent.run(request)?)?;
        if body.mime_type() != Some(NDJSON) {
            return Err(Error::unexpected(200, Duration::ZERO));
        }
        Ok(Lines(BufReader::new(body.into_reader())))
    }

    fn request(&self, method: Method, path: &str) -> request::Builder {
        let request = Request::builder().method(method).uri(format!("{}{path}", self.url));
        match &self.options.token {
            Some(token) => request.header("Authorization", format!("Bearer {token}")),
            None => request,
        }
    }

    fn attempt<T: DeserializeOwned>(&self, request: request::Builder, body: &[u8]) -> Result<T, Error> {
        let response = self.agent.run(request.body(body).map_err(ureq::Error::from)?)?;
        // A page of rows can exceed the 10 MB to which `Body::read_to_vec` is limited.
        parse(&successful(response)?.into_with_config().read_to_vec()?)
    }
}

/// The body of a stream.
pub(crate) struct Lines(BufReader<BodyReader<'static>>);

impl Lines {
    /// Returns the next whole line, or `None` for a heartbeat.
    pub(crate) fn read(&mut self) -> Result<Option<Vec<u8>>, Error> {
        let mut line = Vec::new();
        self.0.read_until(b'\n', &mut line).map_err(ureq::Error::from)?;
        if line.pop() != Some(b'\n') {
            return Err(Error::StreamEnded);
        }
        Ok(if line.is_empty() { None } else { Some(line) })
    }
}

pub(crate) fn parse<T: DeserializeOwned>(text: &[u8]) -> Result<T, Error> {
    serde_json::from_slice(text).map_err(|_| Error::unexpected(200, Duration::ZERO))
}

pub(crate) fn random_key() -> Result<String, Error> {
    let mut bytes = [0; 16];
    getrandom::fill(&mut bytes).map_err(|error| Error::System(error.into()))?;
    Ok(format!("{:032x}", u128::from_le_bytes(bytes)))
}

/// Escapes a path segment or the value of a parameter.
pub(crate) fn escape(text: &str) -> String {
    percent_encoding::utf8_percent_encode(text, ESCAPED).to_string()
}

fn authorities(pem: &[u8]) -> Result<RootCerts, Error> {
    let mut certificates = Vec::new();
    for item in parse_pem(pem) {
        if let PemItem::Certificate(certificate) = item.map_err(|_| Error::Authority)? {
            certificates.push(certificate);
        }
    }
    if certificates.is_empty() { Err(Error::Authority) } else { Ok(certificates.into()) }
}

fn successful(response: Response<Body>) -> Result<Body, Error> {
    let status = response.status().as_u16();
    if status == 200 {
        return Ok(response.into_body());
    }
    let seconds = response.headers().get("Retry-After").and_then(|value| value.to_str().ok()?.parse().ok());
    let retry_after = Duration::from_secs(seconds.unwrap_or(0));
    let text = response.into_body().read_to_vec()?;
    Err(match parse(&text) {
        Ok(ErrorAnswer { error }) if error.code == "all_rejected" => Error::RejectedEvents(parse(&text)?),
        Ok(ErrorAnswer { error }) => Error::Response { status, body: error, retry_after },
        Err(_) => Error::unexpected(status, retry_after),
    })
}
