//! Requests the metrics of a target over HTTP.
//!
//! The client is asynchronous, so that targets that hang occupy no threads. Every scrape has a connection of its own:
//! it sees a changed address or certificate at once, and never meets a connection that the target has closed.

use std::borrow::Cow;
use std::io::{self, Read};
use std::sync::Arc;
use std::time::Duration;

use flate2::read::MultiGzDecoder;
use http_body_util::BodyExt;
use hyper::body::Incoming;
use hyper::header::{self, HeaderName, HeaderValue};
use hyper::{Request, Response, StatusCode};
use hyper_util::rt::TokioIo;
use rustls::pki_types::ServerName;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio::sync::OwnedSemaphorePermit;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use url::{Position, Url};
use vigil_metrics::exposition::ResponseFormat;
use vigil_metrics::scrape::{Http, Target};
use vigil_model::units::{duration_text, size_text};

use super::Context;
use super::connect::{ConnectError, connect};
use super::credentials::CredentialsError;
use super::discovery::Pool;
use crate::base::limits::{SCRAPE_REDIRECTS_MAX, SCRAPE_RESPONSES_BYTES_MAX};
use crate::base::task::{TaskError, blocking};

pub(super) const USER_AGENT: &str = concat!("vigil/", env!("CARGO_PKG_VERSION"));
/// Tells an exporter how much time it has.
const TIMEOUT_HEADER: &str = "x-prometheus-scrape-timeout-seconds";

/// Why a target gave no response that can be parsed. No variant quotes the URL or the body, which may hold secrets.
#[derive(Debug, thiserror::Error)]
pub(super) enum FetchError {
    #[error("no complete response within `scrape_timeout` ({})", duration_text(*.0))]
    TimedOut(Duration),
    #[error(transparent)]
    Credentials(#[from] CredentialsError),
    #[error("the URL is invalid: {0}")]
    Url(#[from] url::ParseError),
    #[error("the request is invalid: {0}")]
    Request(#[from] hyper::http::Error),
    #[error(transparent)]
    Connect(#[from] ConnectError),
    #[error("`server_name` or the host is not a name that a certificate can have")]
    ServerName,
    #[error("TLS failed: {0}; check `scheme` and `tls_config`")]
    Tls(#[source] io::Error),
    #[error("the target does not offer TLS 1.3, which `min_version` requires")]
    TlsVersion,
    #[error("{}", describe(.0))]
    Http(#[from] hyper::Error),
    #[error("the target answered with status {0}")]
    Status(StatusCode),
    #[error("the target redirects more than {SCRAPE_REDIRECTS_MAX} times")]
    TooManyRedirects,
    #[error("the target redirects to something other than an HTTP or HTTPS URL")]
    InvalidRedirect,
    #[error("the response has a `Content-Encoding` other than gzip")]
    Encoding,
    #[error("the response is not valid gzip: {0}")]
    Gzip(#[source] io::Error),
    #[error("the response is larger than `body_size_limit` ({})", size_text(*.0 as u64))]
    TooLarge(usize),
    #[error("this node already holds {} of other responses", size_text(SCRAPE_RESPONSES_BYTES_MAX as u64))]
    NoMemory,
    #[error(transparent)]
    Internal(#[from] TaskError),
}

/// hyper's own message leaves out the cause.
fn describe(error: &hyper::Error) -> String {
    match std::error::Error::source(error) {
        _ if error.is_parse() => format!("the response is not HTTP ({error}); check `scheme` and the port"),
        Some(cause) => format!("{error}: {cause}"),
        None => error.to_string(),
    }
}

/// A successful response, as it was received.
pub(super) struct Fetched {
    pub(super) format: ResponseFormat,
    bytes: Vec<u8>,
    is_gzip: bool,
    /// Counts `bytes` against the node's limit.
    _memory: OwnedSemaphorePermit,
}

impl Fetched {
    /// Returns the body after decompression.
    pub(super) fn body(&self, bytes_max: usize) -> Result<Cow<'_, [u8]>, FetchError> {
        if !self.is_gzip {
            return Ok(Cow::Borrowed(&self.bytes));
        }
        let mut body = Vec::new();
        let mut decoder = MultiGzDecoder::new(self.bytes.as_slice()).take((bytes_max as u64).saturating_add(1));
        decoder.read_to_end(&mut body).map_err(FetchError::Gzip)?;
        if body.len() > bytes_max { Err(FetchError::TooLarge(bytes_max)) } else { Ok(Cow::Owned(body)) }
    }
}

/// One scrape's requests.
pub(super) struct Fetch<'a> {
    pub(super) pool: &'a Arc<Pool>,
    pub(super) target: &'a Target,
    pub(super) context: &'a Context,
}

enum Answer {
    Metrics(Fetched),
    /// The header `Location`.
    Redirect(String),
}

impl Fetch<'_> {
    /// Returns the whole response, within the target's timeout.
    pub(super) async fn run(&self) -> Result<Fetched, FetchError> {
        let timeout = self.target.timeout;
        tokio::time::timeout(timeout, self.follow_redirects()).await.unwrap_or(Err(FetchError::TimedOut(timeout)))
    }

    fn http(&self) -> &Http {
        &self.pool.job.http
    }

    async fn follow_redirects(&self) -> Result<Fetched, FetchError> {
        let first = Url::parse(&self.target.url)?;
        let mut url = first.clone();
        for _ in 0..=SCRAPE_REDIRECTS_MAX {
            match self.get(&url, &first).await? {
                Answer::Metrics(fetched) => return Ok(fetched),
                Answer::Redirect(location) => url = url.join(&location).map_err(|_| FetchError::InvalidRedirect)?,
            }
        }
        Err(FetchError::TooManyRedirects)
    }

    /// Requests `url`, to which the target's URL `first` has led.
    async fn get(&self, url: &Url, first: &Url) -> Result<Answer, FetchError> {
        let (Some(host), Some(port), "http" | "https") = (url.host_str(), url.port_or_known_default(), url.scheme())
        else {
            return Err(FetchError::InvalidRedirect);
        };
        let host = host.trim_start_matches('[').trim_end_matches(']');
        let mut request = self.request(url)?;
        if self.http().authorization.is_some() && may_get_credentials(url, first) {
            let pool = self.pool.clone();
            let authorization = blocking(move || pool.credentials.authorization()).await??;
            request.headers_mut().extend(authorization.map(|value| (header::AUTHORIZATION, value)));
        }
        let stream = connect(host, port, &self.context.lookups, self.pool.networks.as_ref()).await?;
        if url.scheme() == "http" {
            return self.exchange(stream, request).await;
        }
        let server_name = match &self.http().tls.server_name {
            Some(name) if url.host() == first.host() => name,
            _ => host,
        };
        let stream = self.secure(stream, server_name).await?;
        self.exchange(stream, request).await
    }

    fn request(&self, url: &Url) -> Result<Request<String>, hyper::http::Error> {
        Request::get(&url[Position::BeforePath..Position::AfterQuery])
            .header(header::HOST, &url[Position::BeforeHost..Position::AfterPort])
            .header(header::USER_AGENT, USER_AGENT)
            .header(header::ACCEPT, &self.http().accept)
            .header(header::ACCEPT_ENCODING, if self.http().accepts_gzip { "gzip" } else { "identity" })
            .header(header::CONNECTION, "close")
            .header(TIMEOUT_HEADER, self.target.timeout.as_secs_f64().to_string())
            .body(String::new())
    }

    async fn secure(&self, stream: TcpStream, server_name: &str) -> Result<TlsStream<TcpStream>, FetchError> {
        let pool = self.pool.clone();
        let config = blocking(move || pool.credentials.tls()).await??;
        start_tls(stream, server_name, config, self.http()).await
    }

    async fn exchange(
        &self,
        stream: impl AsyncRead + AsyncWrite + Send + Unpin,
        request: Request<String>,
    ) -> Result<Answer, FetchError> {
        // Some embedded servers compare the names of headers by case.
        let handshake =
            hyper::client::conn::http1::Builder::new().title_case_headers(true).handshake(TokioIo::new(stream));
        let (mut sender, connection) = handshake.await?;
        let transfer = async {
            // Its errors also reach the request or the body.
            let _ = connection.await;
            std::future::pending().await
        };
        tokio::select! {
            answer = async { self.read(sender.send_request(request).await?).await } => answer,
            never = transfer => never,
        }
    }

    async fn read(&self, response: Response<Incoming>) -> Result<Answer, FetchError> {
        let status = response.status();
        let location = header_text(&response, &header::LOCATION);
        if status.is_redirection() && self.http().follows_redirects && !location.is_empty() {
            return Ok(Answer::Redirect(location.to_owned()));
        }
        if status != StatusCode::OK {
            return Err(FetchError::Status(status));
        }
        let format = self.http().format_of(header_text(&response, &header::CONTENT_TYPE));
        let encoding = header_text(&response, &header::CONTENT_ENCODING).to_ascii_lowercase();
        // Some exporters name their character set here, which Prometheus tolerates.
        if matches!(encoding.as_str(), "br" | "deflate" | "zstd" | "snappy") {
            return Err(FetchError::Encoding);
        }

        let bytes_max = self.http().body_bytes_max;
        let mut body = response.into_body();
        let mut bytes = Vec::new();
        let mut memory = self.reserve(0)?;
        while let Some(frame) = body.frame().await {
            let Ok(data) = frame?.into_data() else { continue };
            if bytes.len() + data.len() > bytes_max {
                return Err(FetchError::TooLarge(bytes_max));
            }
            memory.merge(self.reserve(data.len())?);
            bytes.extend_from_slice(&data);
        }
        Ok(Answer::Metrics(Fetched { format, bytes, is_gzip: encoding == "gzip", _memory: memory }))
    }

    /// It does not wait: responses that each hold a part of the memory would wait for one another.
    fn reserve(&self, bytes: usize) -> Result<OwnedSemaphorePermit, FetchError> {
        let permits = u32::try_from(bytes).unwrap_or(u32::MAX);
        self.context.response_bytes.clone().try_acquire_many_owned(permits).map_err(|_| FetchError::NoMemory)
    }
}

pub(super) async fn start_tls(
    stream: TcpStream,
    server_name: &str,
    config: Arc<rustls::ClientConfig>,
    http: &Http,
) -> Result<TlsStream<TcpStream>, FetchError> {
    let name = ServerName::try_from(server_name.to_owned()).map_err(|_| FetchError::ServerName)?;
    let stream = TlsConnector::from(config).connect(name, stream).await.map_err(FetchError::Tls)?;
    let (_, session) = stream.get_ref();
    if http.tls.requires_tls13 && session.protocol_version() != Some(rustls::ProtocolVersion::TLSv1_3) {
        return Err(FetchError::TlsVersion);
    }
    Ok(stream)
}

/// A redirect takes the credentials only to the same server, or from HTTP to HTTPS on the same host.
pub(super) fn may_get_credentials(url: &Url, first: &Url) -> bool {
    let is_upgrade = first.scheme() == "http" && url.scheme() == "https" && url.host() == first.host();
    is_upgrade || url.origin() == first.origin()
}

pub(super) fn header_text<'r>(response: &'r Response<Incoming>, name: &HeaderName) -> &'r str {
    response.headers().get(name).map(HeaderValue::to_str).and_then(Result::ok).unwrap_or_default()
}
