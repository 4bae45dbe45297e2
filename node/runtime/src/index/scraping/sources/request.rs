//! Sends requests to a server that lists targets. Each has a connection of its own, and reads the credentials anew.

use std::sync::Arc;
use std::time::Duration;

use http_body_util::BodyExt;
use hyper::body::{Bytes, Incoming};
use hyper::{HeaderMap, Request, StatusCode, header};
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::task::JoinSet;
use url::{Position, Url};
use vigil_metrics::scrape::Http;
use vigil_model::units::{duration_text, size_text};

use crate::base::limits::SCRAPE_REDIRECTS_MAX;
use crate::base::task::blocking;
use crate::index::scraping::Context;
use crate::index::scraping::connect::connect;
use crate::index::scraping::credentials::JobCredentials;
use crate::index::scraping::fetch::{FetchError, USER_AGENT, header_text, may_get_credentials, start_tls};

/// How long a server may take for the head of a response, and then for a body that is not a stream.
const TIME_LIMIT: Duration = Duration::from_secs(60);

/// Why a server gave no usable response. No variant quotes the URL or the body, which may hold secrets.
#[derive(Debug, thiserror::Error)]
pub(super) enum RequestError {
    #[error(transparent)]
    Transport(#[from] FetchError),
    #[error("no complete response within {}", duration_text(*.0))]
    TimedOut(Duration),
    #[error("the server answered with status {0}")]
    Status(StatusCode),
    #[error("the response is larger than {}", size_text(*.0 as u64))]
    TooLarge(usize),
    #[error("the response is not the expected JSON, at line {}, column {}", .0.line(), .0.column())]
    Json(#[from] serde_json::Error),
}

pub(super) struct Requester {
    http: Http,
    headers: HeaderMap,
    credentials: Arc<JobCredentials>,
    context: Arc<Context>,
}

/// A response whose body is still arriving.
pub(super) struct Response {
    message: hyper::Response<Incoming>,
    /// Drives the connection, and closes it when it is dropped.
    _connection: JoinSet<hyper::Result<()>>,
}

impl Requester {
    /// `headers` are added to every request.
    pub(super) fn new(http: Http, headers: HeaderMap, context: Arc<Context>) -> Requester {
        Requester { credentials: Arc::new(JobCredentials::new(&http)), http, headers, context }
    }

    /// Returns the whole body of a successful response.
    pub(super) async fn get(&self, url: &Url) -> Result<Vec<u8>, RequestError> {
        let mut response = self.open(url).await?;
        let read = async {
            let mut body = Vec::new();
            while let Some(data) = response.next_data().await? {
                self.check_size(body.len() + data.len())?;
                body.extend_from_slice(&data);
            }
            Ok(body)
        };
        within(TIME_LIMIT, read).await
    }

    /// Returns a successful response as soon as it begins.
    pub(super) async fn open(&self, url: &Url) -> Result<Response, RequestError> {
        within(TIME_LIMIT, self.follow_redirects(url)).await
    }

    pub(super) fn check_size(&self, bytes: usize) -> Result<(), RequestError> {
        let bytes_max = self.http.body_bytes_max;
        if bytes > bytes_max { Err(RequestError::TooLarge(bytes_max)) } else { Ok(()) }
    }

    async fn follow_redirects(&self, first: &Url) -> Result<Response, RequestError> {
        let mut url = first.clone();
        for _ in 0..=SCRAPE_REDIRECTS_MAX {
            let response = self.send(&url, first).await?;
            let status = response.message.status();
            if status == StatusCode::OK {
                return Ok(response);
            }
            let location = header_text(&response.message, &header::LOCATION);
            if !status.is_redirection() || !self.http.follows_redirects || location.is_empty() {
                return Err(RequestError::Status(status));
            }
            url = url.join(location).map_err(|_| FetchError::InvalidRedirect)?;
        }
        Err(FetchError::TooManyRedirects.into())
    }

    /// Requests `url`, to which `first` has led.
    async fn send(&self, url: &Url, first: &Url) -> Result<Response, FetchError> {
        let (Some(host), Some(port), "http" | "https") = (url.host_str(), url.port_or_known_default(), url.scheme())
        else {
            return Err(FetchError::InvalidRedirect);
        };
        let host = host.trim_matches(['[', ']']);
        let request = self.request(url, first).await?;
        let settings = self.context.settings.borrow().clone();
        let stream = connect(host, port, &self.context.lookups, Some(&settings.networks)).await?;
        if url.scheme() == "http" {
            return exchange(stream, request).await;
        }
        let server_name = match &self.http.tls.server_name {
            Some(name) if url.host() == first.host() => name,
            _ => host,
        };
        let credentials = self.credentials.clone();
        let config = blocking(move || credentials.tls()).await??;
        exchange(start_tls(stream, server_name, config, &self.http).await?, request).await
    }

    async fn request(&self, url: &Url, first: &Url) -> Result<Request<String>, FetchError> {
        let mut request = Request::get(&url[Position::BeforePath..Position::AfterQuery])
            .header(header::HOST, &url[Position::BeforeHost..Position::AfterPort])
            .header(header::USER_AGENT, USER_AGENT)
            .header(header::ACCEPT, &self.http.accept)
            .body(String::new())?;
        request.headers_mut().extend(self.headers.clone());
        if may_get_credentials(url, first) {
            let credentials = self.credentials.clone();
            let authorization = blocking(move || credentials.authorization()).await??;
            request.headers_mut().extend(authorization.map(|value| (header::AUTHORIZATION, value)));
        }
        Ok(request)
    }
}

impl Response {
    /// Returns the next bytes of the body, or `None` at its end.
    pub(super) async fn next_data(&mut self) -> Result<Option<Bytes>, RequestError> {
        let frame = self.message.body_mut().frame().await.transpose().map_err(FetchError::Http)?;
        Ok(frame.map(|frame| frame.into_data().unwrap_or_default()))
    }
}

async fn exchange(
    stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static,
    request: Request<String>,
) -> Result<Response, FetchError> {
    let (mut sender, connection) = hyper::client::conn::http1::handshake(TokioIo::new(stream)).await?;
    let mut task = JoinSet::new();
    task.spawn(connection);
    Ok(Response { message: sender.send_request(request).await?, _connection: task })
}

pub(super) async fn within<T>(
    time_limit: Duration,
    work: impl Future<Output = Result<T, RequestError>>,
) -> Result<T, RequestError> {
    tokio::time::timeout(time_limit, work).await.unwrap_or(Err(RequestError::TimedOut(time_limit)))
}
