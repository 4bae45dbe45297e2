//! Serves Windows Event Forwarding over HTTPS.
//!
//! A batch is stored first, then its bookmark, and only then is it acknowledged. A crash in between repeats events, and
//! loses none. A batch that comes again because its acknowledgement was lost is recognised by its fingerprint.

mod bookmarks;
mod exchange;
mod machine;

use std::convert::Infallible;
use std::net::SocketAddr;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use http_body_util::{BodyExt, Full};
use hyper::body::{Bytes, Incoming};
use hyper::header::{CONTENT_TYPE, HOST, HeaderValue};
use hyper::http::request::Parts;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Method, Request, Response, StatusCode};
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio::net::TcpStream;
use tokio::task::JoinError;
use tokio::time::timeout;
use tokio_rustls::server::TlsStream;
use vigil_wef::limits::REQUEST_BYTES_MAX;
use vigil_wef::{Malformed, Message};

pub(crate) use self::bookmarks::Bookmarks;
use self::bookmarks::FileError;
use self::exchange::Exchange;
use self::machine::Machine;
use crate::NotStored;
use crate::control::{Job, Unfinished};
use crate::limits::{SOURCE_SILENT_SECONDS, WEF_BODY_SECONDS};

/// Why a request is not acknowledged. The machine sends it again.
#[derive(Debug, thiserror::Error)]
enum Failure {
    #[error("a request is not a POST")]
    Method,
    #[error("a request lacks the header Host")]
    NoHost,
    #[error("a request broke off: {0}")]
    Broken(#[from] hyper::Error),
    #[error("a request took longer than {WEF_BODY_SECONDS} s")]
    Slow,
    #[error("a request has more than {REQUEST_BYTES_MAX} bytes")]
    TooLarge,
    #[error("a request cannot be read: {0}")]
    Malformed(#[from] Malformed),
    #[error("it sends for a subscription that the settings no longer have")]
    UnknownSubscription,
    #[error("too many batches wait for the node")]
    Busy,
    #[error("a batch was not stored: {0}")]
    NotStored(#[from] NotStored),
    #[error("its bookmark is not accessible: {0}")]
    Bookmark(#[from] FileError),
    #[error("a request was interrupted: {0}")]
    Interrupted(#[from] JoinError),
}

impl Failure {
    fn status(&self) -> StatusCode {
        match self {
            Failure::Method => StatusCode::METHOD_NOT_ALLOWED,
            Failure::NoHost | Failure::Broken(_) | Failure::Malformed(_) => StatusCode::BAD_REQUEST,
            Failure::Slow => StatusCode::REQUEST_TIMEOUT,
            Failure::TooLarge => StatusCode::PAYLOAD_TOO_LARGE,
            Failure::UnknownSubscription => StatusCode::NOT_FOUND,
            Failure::Busy | Failure::NotStored(_) | Failure::Bookmark(_) | Failure::Interrupted(_) => {
                StatusCode::SERVICE_UNAVAILABLE
            }
        }
    }
}

/// Serves one connection until it closes or the job stops. A request under way is then still answered.
pub(crate) async fn serve(stream: TlsStream<TcpStream>, peer: SocketAddr, mut job: Job) {
    let chain = stream.get_ref().1.peer_certificates().unwrap_or_default();
    let machine = match Machine::of(chain, &job.client_authorities()) {
        Ok(machine) => Arc::new(machine),
        Err(why) => return job.counts().turn_away(1, &format!("{} is refused: {why}", peer.ip()), job.now()),
    };
    let template = job.clone();
    let service = service_fn(|request| respond(request, &machine, peer, template.clone()));
    let mut server = http1::Builder::new();
    server.title_case_headers(true).timer(TokioTimer::new());
    server.header_read_timeout(Duration::from_secs(SOURCE_SILENT_SECONDS));
    let mut connection = pin!(server.serve_connection(TokioIo::new(stream), service));
    // How it ends does not matter: the machine repeats whatever was not acknowledged.
    tokio::select! {
        _ = &mut connection => return,
        () = job.stopping() => connection.as_mut().graceful_shutdown(),
    }
    tokio::select! {
        _ = connection => {}
        () = job.abandoned() => {}
    }
}

async fn respond(
    request: Request<Incoming>,
    machine: &Arc<Machine>,
    peer: SocketAddr,
    mut job: Job,
) -> Result<Response<Full<Bytes>>, Infallible> {
    job.changed();
    Ok(handle(request, machine, peer, &job).await.unwrap_or_else(|failure| {
        job.note(&format!("{}: {failure}", machine.key.name));
        empty(failure.status())
    }))
}

async fn handle(
    request: Request<Incoming>,
    machine: &Arc<Machine>,
    peer: SocketAddr,
    job: &Job,
) -> Result<Response<Full<Bytes>>, Failure> {
    let (head, body) = request.into_parts();
    if head.method != Method::POST {
        return Err(Failure::Method);
    }
    let mut held = Unfinished::new(job);
    let text = timeout(Duration::from_secs(WEF_BODY_SECONDS), read(body, &mut held, job)).await;
    let text = text.map_err(|_| Failure::Slow)??;
    // Windows tests its credentials with an empty request.
    if text.is_empty() {
        return Ok(empty(StatusCode::OK));
    }
    let subscription = settings(job).subscription_at(head.uri.path());
    let lock = match subscription {
        Some(it) => Some(job.bookmarks.file(&job.source().spec.name, &machine.key, &it.name).lock().await),
        None => None,
    };
    // A machine that tires of waiting closes its connection, which ends this future but not the storing of its events.
    // In a task, the bookmark still follows them, so that the repetition is recognised.
    let machine = Arc::clone(machine);
    let job = job.clone();
    let task = tokio::spawn(async move {
        let _until_answered = (lock, held);
        answer(&head, &text, &machine, peer, &job).await
    });
    task.await?
}

fn settings(job: &Job) -> &vigil_wef::Settings {
    job.source().spec.wef.as_ref().expect("a source with the input `wef` has its settings")
}

async fn answer(
    head: &Parts,
    text: &str,
    machine: &Machine,
    peer: SocketAddr,
    job: &Job,
) -> Result<Response<Full<Bytes>>, Failure> {
    let request = vigil_wef::Request::parse(text)?;
    let settings = settings(job);
    let exchange = Exchange { request: &request, machine, peer, settings, job };
    let body = match request.message {
        Message::End => return Ok(empty(StatusCode::NO_CONTENT)),
        Message::Enumerate => {
            let host = head.headers.get(HOST).and_then(|host| host.to_str().ok());
            exchange.enumerate(host.ok_or(Failure::NoHost)?).await?
        }
        Message::Heartbeat | Message::Events(_) | Message::SubscriptionEnd(_) => {
            exchange.store(settings.subscription_at(head.uri.path()).ok_or(Failure::UnknownSubscription)?).await?;
            request.acknowledgement()
        }
    };
    let mut response = Response::new(Full::from(body));
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(vigil_wef::CONTENT_TYPE));
    Ok(response)
}

/// Returns the text of a body, and counts it in `held` towards the memory of the source.
async fn read(mut body: Incoming, held: &mut Unfinished, job: &Job) -> Result<String, Failure> {
    let mut hold = |bytes: usize| {
        held.set(bytes);
        if held.is_too_much(job) { Err(Failure::Busy) } else { Ok(()) }
    };
    let mut bytes = Vec::new();
    while let Some(frame) = body.frame().await {
        let Ok(data) = frame?.into_data() else { continue };
        if bytes.len() + data.len() > REQUEST_BYTES_MAX {
            return Err(Failure::TooLarge);
        }
        bytes.extend_from_slice(&data);
        hold(bytes.len())?;
    }
    let text = vigil_wef::decode(&bytes).map_err(Malformed::from)?;
    hold(text.len())?;
    Ok(text)
}

fn empty(status: StatusCode) -> Response<Full<Bytes>> {
    let mut response = Response::default();
    *response.status_mut() = status;
    response
}
