//! The HTTP probe. Each request has a connection of its own, and uses no proxy.

use http_body_util::BodyExt;
use hyper::body::Incoming;
use hyper::{Request, Response, StatusCode, header};
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncRead, AsyncWrite};
use url::{Position, Url};
use vigil_uptime::limits::{BODY_BYTES_MAX, REDIRECTS_MAX};
use vigil_uptime::{HeaderValue, Http, KeywordSearch};

use super::{Attempt, ProbeError};

const USER_AGENT: &str = concat!("vigil/", env!("CARGO_PKG_VERSION"));

/// One request of a chain of redirects.
struct Hop {
    url: Url,
    method: &'static str,
    has_body: bool,
    /// Whether no redirect has led to another origin, which could then choose where the secrets go.
    is_at_origin: bool,
}

struct Redirect {
    status: StatusCode,
    location: String,
}

impl Attempt<'_> {
    pub(super) async fn request(&mut self, http: &Http) -> Result<(), ProbeError> {
        let mut hop = Hop { url: http.url.clone(), method: http.method, has_body: true, is_at_origin: true };
        for redirects in 0..=REDIRECTS_MAX {
            let redirect = match self.send(http, &hop).await {
                Ok(None) => return Ok(()),
                Ok(Some(redirect)) => redirect,
                // The target has answered, and has chosen that place.
                Err(ProbeError::Refused(why)) if redirects > 0 => {
                    return Err(ProbeError::Wrong(format!("it redirects, and {why}")));
                }
                Err(error) => return Err(error),
            };
            let url = hop.url.join(&redirect.location).ok().filter(|url| ["http", "https"].contains(&url.scheme()));
            hop.url = url.ok_or_else(|| ProbeError::Wrong("it redirects to something other than HTTP".to_owned()))?;
            hop.is_at_origin &= hop.url.origin() == http.url.origin();
            if !matches!(redirect.status, StatusCode::TEMPORARY_REDIRECT | StatusCode::PERMANENT_REDIRECT) {
                hop.method = if hop.method == "HEAD" { "HEAD" } else { "GET" };
                hop.has_body = false;
            }
        }
        Err(ProbeError::Wrong(format!("it redirects more than {REDIRECTS_MAX} times")))
    }

    async fn send(&mut self, http: &Http, hop: &Hop) -> Result<Option<Redirect>, ProbeError> {
        let host = hop.url.host_str().unwrap_or_default().trim_matches(['[', ']']);
        let request = self.build(http, hop)?;
        let stream = self.connect(host, hop.url.port_or_known_default().unwrap_or_default()).await?;
        if hop.url.scheme() == "http" {
            return self.exchange(stream, request, http).await;
        }
        let (stream, _) = self.secure(stream, host, http.verifies).await?;
        self.exchange(stream, request, http).await
    }

    fn build(&self, http: &Http, hop: &Hop) -> Result<Request<String>, ProbeError> {
        let url = &hop.url;
        let mut request = Request::builder().method(hop.method).uri(&url[Position::BeforePath..Position::AfterQuery]);
        for (name, value) in &http.headers {
            request = match value {
                HeaderValue::Open(_) if name == "host" && !hop.is_at_origin => request,
                HeaderValue::Open(text) => request.header(name, text.as_bytes()),
                HeaderValue::Secret(_) if !hop.is_at_origin => request,
                HeaderValue::Secret(secret) => {
                    // Without verification, anybody on the way can read it.
                    let secret = self.secret(secret, url.as_str(), url.scheme() == "https" && http.verifies)?;
                    request.header(name, secret.into_bytes())
                }
            };
        }
        let usual = [
            (header::HOST, &url[Position::BeforeHost..Position::AfterPort]),
            (header::USER_AGENT, USER_AGENT),
            (header::ACCEPT, "*/*"),
            (header::ACCEPT_ENCODING, "identity"),
            (header::CONNECTION, "close"),
        ];
        for (name, value) in usual {
            if request.headers_ref().is_some_and(|headers| !headers.contains_key(&name)) {
                request = request.header(name, value);
            }
        }
        let body = if hop.has_body { http.body.clone() } else { String::new() };
        if body.is_empty() && ["POST", "PUT", "PATCH"].contains(&hop.method) {
            request = request.header(header::CONTENT_LENGTH, "0");
        }
        request.body(body).map_err(|error| ProbeError::Request(error.to_string()))
    }

    fn secret(&self, name: &str, url: &str, is_encrypted: bool) -> Result<String, ProbeError> {
        // Operators write checks, but only administrators may otherwise choose what a secret is used for.
        if !self.prober.alerts.checks.read().secrets.iter().any(|listed| listed == name) {
            return Err(ProbeError::UnlistedSecret(name.to_owned()));
        }
        let routing = self.prober.alerts.alerting.routing();
        Ok(routing.secrets.for_url(name, url, is_encrypted)?.reveal().to_owned())
    }

    async fn exchange(
        &mut self,
        stream: impl AsyncRead + AsyncWrite + Send + Unpin,
        request: Request<String>,
        http: &Http,
    ) -> Result<Option<Redirect>, ProbeError> {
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
            answer = async { self.read(sender.send_request(request).await?, http).await } => answer,
            never = transfer => never,
        }
    }

    async fn read(&mut self, response: Response<Incoming>, http: &Http) -> Result<Option<Redirect>, ProbeError> {
        let status = response.status();
        let is_accepted = http.accepts_status(status.as_u16());
        let header = |name| response.headers().get(name).map(|value| String::from_utf8_lossy(value.as_bytes()));
        if status.is_redirection()
            && http.follows_redirects
            && !is_accepted
            && let Some(location) = header(header::LOCATION)
        {
            return Ok(Some(Redirect { status, location: location.into_owned() }));
        }
        self.note("probe_http_status_code", status.as_u16().into());
        if !is_accepted {
            return Err(ProbeError::Wrong(format!("the status is {status}")));
        }
        let encoding = header(header::CONTENT_ENCODING).unwrap_or_default().to_ascii_lowercase();
        if http.has_keywords() && !["", "identity", "none", "utf-8"].contains(&encoding.as_str()) {
            return Err(ProbeError::Unsearchable);
        }

        let mut search = KeywordSearch::new(http, &header(header::CONTENT_TYPE).unwrap_or_default());
        let mut body = response.into_body();
        let mut bytes = 0;
        while bytes <= BODY_BYTES_MAX
            && let Some(frame) = body.frame().await
        {
            let Ok(piece) = frame?.into_data() else { continue };
            search.feed(&piece);
            bytes += piece.len();
        }
        if bytes > BODY_BYTES_MAX && !search.is_decided() {
            return Err(ProbeError::Unsearchable);
        }
        search.judge().map(|()| None).map_err(ProbeError::Wrong)
    }
}
