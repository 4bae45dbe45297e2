//! Keeps a copy of one collection of Kubernetes objects: lists it, and then watches for changes.
//!
//! A watch that ends or breaks is resumed at the last version. If the server no longer has the changes since then, the
//! collection is listed again, which also removes what was deleted meanwhile.

use std::io;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use hyper::{HeaderMap, StatusCode};
use parking_lot::Mutex;
use url::Url;
use vigil_metrics::scrape::kubernetes::{Collection, Event, Namespace, Objects, Page};
use vigil_metrics::scrape::{Authorization, Http, Server, shown_address};
use vigil_model::Backoff;
use vigil_net::{Secret, SecretSource};

use super::Answer;
use super::request::{RequestError, Requester, within};
use crate::base::limits::SCRAPE_KUBERNETES_OBJECTS_MAX;
use crate::base::os::pod;
use crate::base::task::{TaskError, blocking};
use crate::base::wait;
use crate::index::scraping::Context;

/// Where a pod finds its token, its namespace, and the authority of its cluster.
const SERVICE_ACCOUNT: &str = "/var/run/secrets/kubernetes.io/serviceaccount";
const OBJECTS_PER_PAGE: &str = "500";
/// The server ends each watch after this time.
const WATCH_TIME: Duration = Duration::from_secs(120);
/// A connection that is silent for longer than a whole watch has died unnoticed.
const SILENCE_MAX: Duration = WATCH_TIME.saturating_add(Duration::from_secs(15));
const RETRY: Backoff = Backoff::doubling_ms(500, 30_000);

#[derive(Debug, thiserror::Error)]
enum WatchError {
    #[error("this node does not run in a pod; set `api_server`")]
    NotInPod,
    #[error("cannot read {SERVICE_ACCOUNT}/namespace: {0}")]
    OwnNamespace(#[source] io::Error),
    #[error("the URL is invalid: {0}")]
    Url(#[from] url::ParseError),
    #[error("the server no longer has the changes since the last list")]
    Expired,
    #[error("the server answered with status 403 Forbidden; let the account `list` and `watch` them")]
    Forbidden,
    #[error("there are more than {SCRAPE_KUBERNETES_OBJECTS_MAX}; set `namespaces` or `selectors`")]
    TooMany,
    #[error(transparent)]
    Request(RequestError),
    #[error(transparent)]
    Internal(#[from] TaskError),
}

impl From<RequestError> for WatchError {
    fn from(error: RequestError) -> WatchError {
        match error {
            RequestError::Status(StatusCode::GONE) => WatchError::Expired,
            RequestError::Status(StatusCode::FORBIDDEN) => WatchError::Forbidden,
            other => WatchError::Request(other),
        }
    }
}

impl WatchError {
    /// Whether a watch from the same version may succeed later.
    fn allows_resuming(&self) -> bool {
        use RequestError::{Status, TimedOut, Transport};
        matches!(self, WatchError::Request(Transport(_) | TimedOut(_) | Status(StatusCode::TOO_MANY_REQUESTS)))
    }
}

struct Watcher<'a> {
    server_url: Secret,
    requester: Requester,
    collection: &'a Collection,
    answer: &'a Mutex<Answer>,
    /// The version of the copy; `None` if the collection has to be listed.
    version: Option<String>,
    retry: Backoff,
}

pub(super) async fn follow(
    api_server: Option<Server>,
    collection: &Collection,
    answer: &Mutex<Answer>,
    context: Arc<Context>,
) {
    let subject = describe(api_server.as_ref(), collection);
    let Some(server) = api_server.or_else(own_api_server) else {
        return answer.lock().fail(&subject, &WatchError::NotInPod);
    };
    let requester = Requester::new(server.http, HeaderMap::new(), context);
    let mut watcher = Watcher { server_url: server.url, requester, collection, answer, version: None, retry: RETRY };
    loop {
        let is_resuming = watcher.version.is_some();
        match watcher.list_and_watch().await {
            Ok(()) => watcher.retry.reset(),
            Err(WatchError::Expired) if is_resuming => {
                tracing::info!(resource = collection.resource.plural(), "a watch has expired; listing again");
                watcher.version = None;
                watcher.retry.reset();
            }
            Err(error) => {
                if !error.allows_resuming() {
                    watcher.version = None;
                }
                answer.lock().fail(&subject, &error);
            }
        }
        wait::before_retry(watcher.retry.fail()).await;
    }
}

impl Watcher<'_> {
    /// Returns when the server ends the watch.
    async fn list_and_watch(&mut self) -> Result<(), WatchError> {
        let url = self.url().await?;
        let version = match self.version.take() {
            Some(version) => version,
            None => self.list(&url).await?,
        };
        self.version = Some(version.clone());
        self.watch(url, &version).await
    }

    async fn url(&self) -> Result<Url, WatchError> {
        let Collection { resource, namespace, label_selector, field_selector } = self.collection;
        let path = match namespace {
            Namespace::All => resource.path(None),
            Namespace::Named(name) => resource.path(Some(name)),
            Namespace::Own => {
                let read = blocking(|| std::fs::read_to_string(Path::new(SERVICE_ACCOUNT).join("namespace")));
                let name = read.await?.map_err(WatchError::OwnNamespace)?;
                resource.path(Some(name.trim()))
            }
        };
        let base = self.server_url.reveal().trim_end_matches('/');
        let selectors = [("labelSelector", label_selector), ("fieldSelector", field_selector)];
        Ok(Url::parse_with_params(&format!("{base}{path}"), selectors)?)
    }

    /// Replaces the copy once all pages have arrived, and returns its version.
    async fn list(&self, url: &Url) -> Result<String, WatchError> {
        let mut objects = Objects::default();
        let mut next_page = String::new();
        loop {
            let mut url = url.clone();
            url.query_pairs_mut().append_pair("limit", OBJECTS_PER_PAGE).append_pair("continue", &next_page);
            let body = self.requester.get(&url).await?;
            let page = blocking(move || serde_json::from_slice::<Page>(&body)).await?.map_err(RequestError::Json)?;
            for object in page.items.into_iter().flatten() {
                objects.insert(object);
            }
            check_count(&objects)?;
            next_page = page.metadata.next_page;
            if next_page.is_empty() {
                let mut answer = self.answer.lock();
                answer.objects = Some(objects);
                answer.has_changed = true;
                return Ok(page.metadata.resource_version);
            }
        }
    }

    async fn watch(&mut self, mut url: Url, version: &str) -> Result<(), WatchError> {
        url.query_pairs_mut()
            .append_pair("watch", "true")
            .append_pair("resourceVersion", version)
            .append_pair("allowWatchBookmarks", "true")
            .append_pair("timeoutSeconds", &WATCH_TIME.as_secs().to_string());
        let mut response = self.requester.open(&url).await?;
        self.answer.lock().set_problem(None);
        let mut line = Vec::new();
        while let Some(data) = within(SILENCE_MAX, response.next_data()).await? {
            for piece in data.split_inclusive(|byte| *byte == b'\n') {
                self.requester.check_size(line.len() + piece.len())?;
                line.extend_from_slice(piece);
                if line.ends_with(b"\n") {
                    self.apply(serde_json::from_slice(&line).map_err(RequestError::Json)?)?;
                    line.clear();
                }
            }
        }
        Ok(())
    }

    fn apply(&mut self, event: Event) -> Result<(), WatchError> {
        let answer = &mut *self.answer.lock();
        let objects = answer.objects.get_or_insert_default();
        match event {
            Event::Added(object) | Event::Modified(object) => {
                self.version = Some(object.version().to_owned());
                answer.has_changed |= objects.insert(object);
            }
            Event::Deleted(object) => {
                self.version = Some(object.version().to_owned());
                answer.has_changed |= objects.remove(&object);
            }
            Event::Bookmark(object) => self.version = Some(object.version().to_owned()),
            Event::Error { code } => {
                let status = StatusCode::from_u16(code).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
                return Err(RequestError::Status(status).into());
            }
        }
        self.retry.reset();
        check_count(objects)
    }
}

fn check_count(objects: &Objects) -> Result<(), WatchError> {
    if objects.count() > SCRAPE_KUBERNETES_OBJECTS_MAX { Err(WatchError::TooMany) } else { Ok(()) }
}

/// Returns the API server of the cluster in which this process runs, with the pod's service account.
fn own_api_server() -> Option<Server> {
    let url = pod::api_server_url()?;
    let account = Path::new(SERVICE_ACCOUNT);
    let credentials = SecretSource::File(account.join("token"));
    let mut http = Http::for_discovery();
    http.authorization = Some(Authorization::Credentials { scheme: "Bearer".to_owned(), credentials });
    http.tls.ca_file = Some(account.join("ca.crt"));
    Some(Server { url: Secret::new(url), http })
}

fn describe(api_server: Option<&Server>, collection: &Collection) -> String {
    let mut text = format!("Kubernetes {}", collection.resource.plural());
    if let Namespace::Named(name) = &collection.namespace {
        text += &format!(" in `{name}`");
    }
    if let Some(server) = api_server {
        text += &format!(" at {}", shown_address(server.url.reveal()));
    }
    text
}
