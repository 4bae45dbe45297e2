//! Fetches the threat lists that have a URL. A copy of each is kept, so that a node that starts offline still has them.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use url::form_urlencoded::byte_serialize;
use vigil_client::Outbound;
use vigil_data_dir::THREAT_LISTS_DIR;
use vigil_ingest::limits::{TABLE_BYTES_MAX, TAXII_PAGES_MAX};
use vigil_ingest::{ListError, NextPage, Sources, ThreatList};
use vigil_model::{Hash, Timestamp};
use vigil_os::Durability;
use vigil_settings::Settings;

use crate::base::clock;
use crate::base::task::spawn;

const TIME_LIMIT: Duration = Duration::from_secs(120);
const RETRY_AFTER: Duration = Duration::from_secs(300);
/// The pause after an answer that was of no use. Publishers block clients that download more often.
const ASK_AGAIN_AFTER: Duration = Duration::from_secs(3_600);
const REDIRECTS_MAX: u32 = 5;
/// A TAXII server may refuse a request that accepts anything else.
const TAXII: &str = "application/taxii+json;version=2.1";

#[derive(Default)]
pub(super) struct ThreatFeeds(Mutex<Vec<Arc<Subscription>>>);

/// One URL, and the lists of all pipelines that name it.
struct Subscription {
    /// It may hold a key, so it is never shown.
    url: String,
    every: Duration,
    /// At least one.
    lists: Vec<Arc<ThreatList>>,
    copy: PathBuf,
    outbound: Outbound,
    progress: Mutex<Progress>,
}

#[derive(Default)]
struct Progress {
    /// `None` while it is being fetched.
    due: Option<Timestamp>,
    fetched: Option<Timestamp>,
    skipped: Option<String>,
    failure: Option<FeedError>,
}

/// One response of a list's server.
struct Page {
    body: Vec<u8>,
    /// When a TAXII server has added the last object of this page.
    added_last: Option<String>,
}

#[derive(Debug, thiserror::Error)]
enum FeedError {
    #[error("{0}")]
    Unreachable(String),
    #[error("the server answered {0}")]
    Status(u16),
    #[error("its pages have more than {TABLE_BYTES_MAX} bytes")]
    TooLarge,
    #[error(transparent)]
    Content(#[from] ListError),
    #[error("its copy cannot be used: {0}")]
    Copy(#[from] std::io::Error),
}

impl ThreatFeeds {
    /// Fills the lists of new pipelines from their copies. It blocks, and must precede their first event.
    pub(super) fn configure(&self, sources: &Sources, settings: &Settings) {
        let mut by_url: BTreeMap<String, Subscription> = BTreeMap::new();
        for list in sources.all().flat_map(|source| source.decoder_config.pipeline.threat_lists()) {
            let Some(feed) = &list.feed else { continue };
            let subscription = by_url.entry(feed.url.clone()).or_insert_with(|| Subscription::new(&feed.url, settings));
            subscription.every = subscription.every.min(feed.every);
            if !subscription.lists.iter().any(|known| Arc::ptr_eq(known, &list)) {
                subscription.lists.push(list);
            }
        }
        for subscription in by_url.values() {
            // Without a usable copy, it is due at once.
            let fetched = subscription.load_copy().ok();
            let mut progress = subscription.progress.lock();
            progress.fetched = fetched;
            progress.due = Some(fetched.map_or(Timestamp::MIN, |at| at.plus(subscription.every)));
        }
        *self.0.lock() = by_url.into_values().map(Arc::new).collect();
    }

    /// Fetches those that are due in the background, so that a slow server delays nothing else.
    pub(super) fn fetch_due(&self) {
        for subscription in self.0.lock().iter() {
            let mut progress = subscription.progress.lock();
            let Some(due) = progress.due.take_if(|due| *due <= clock::now()) else { continue };
            let subscription = subscription.clone();
            if let Err(error) = spawn("vigil-feed", move || subscription.refresh()) {
                tracing::warn!(%error, "cannot start fetching a threat list");
                progress.due = Some(due);
            }
        }
    }

    pub(super) fn warnings(&self) -> Vec<String> {
        self.0.lock().iter().filter_map(|subscription| subscription.warning()).collect()
    }
}

impl Subscription {
    fn new(url: &str, settings: &Settings) -> Subscription {
        Subscription {
            url: url.to_owned(),
            every: Duration::MAX,
            lists: Vec::new(),
            copy: settings
                .data_dir
                .join(THREAT_LISTS_DIR)
                .join(Hash::of("vigil threat list v1", url.as_bytes()).to_hex()),
            outbound: settings.outbound.clone(),
            progress: Mutex::default(),
        }
    }

    fn name(&self) -> &str {
        &self.lists[0].name
    }

    /// Returns when the copy was fetched.
    fn load_copy(&self) -> Result<Timestamp, FeedError> {
        self.load(&std::fs::read(&self.copy)?)?;
        let age = std::fs::metadata(&self.copy)?.modified()?.elapsed().unwrap_or_default();
        Ok(clock::now().minus(age))
    }

    fn load(&self, bytes: &[u8]) -> Result<(), ListError> {
        for list in &self.lists {
            let content = list.load(bytes)?;
            tracing::info!(list = list.name, indicators = content.indicators, "loaded a threat list");
            self.progress.lock().skipped = content.warning();
        }
        Ok(())
    }

    fn refresh(&self) {
        let failure = self.update().err();
        if let Some(error) = &failure {
            tracing::warn!(list = self.name(), %error, "cannot update a threat list");
        }
        let pause = match failure {
            None => self.every,
            Some(FeedError::Unreachable(_)) => self.every.min(RETRY_AFTER),
            Some(_) => self.every.min(ASK_AGAIN_AFTER),
        };
        let mut progress = self.progress.lock();
        progress.due = Some(clock::now().plus(pause));
        progress.failure = failure;
    }

    fn update(&self) -> Result<(), FeedError> {
        let bytes = self.download()?;
        self.load(&bytes)?;
        self.progress.lock().fetched = Some(clock::now());
        self.copy.parent().map(std::fs::create_dir_all).transpose()?;
        Ok(vigil_os::replace(&self.copy, &bytes, vigil_os::PRIVATE, Durability::Intact)?)
    }

    /// Returns all pages in a row. If the last one cannot be reached, the list itself reports that it is partial.
    fn download(&self) -> Result<Vec<u8>, FeedError> {
        let mut url = self.url.clone();
        let mut pages = Vec::new();
        for _ in 0..TAXII_PAGES_MAX {
            let mut page = self.fetch(&url)?;
            if pages.len() + page.body.len() > TABLE_BYTES_MAX {
                return Err(FeedError::TooLarge);
            }
            let next_url = page.next_url(&self.url);
            pages.append(&mut page.body);
            match next_url {
                Some(next_url) if next_url != url => url = next_url,
                _ => break,
            }
        }
        Ok(pages)
    }

    fn fetch(&self, url: &str) -> Result<Page, FeedError> {
        let unreachable = |error: ureq::Error| FeedError::Unreachable(error.to_string().replace(url, "its URL"));
        let is_https = self.url.starts_with("https:");
        let agent =
            self.outbound.agent(is_https, TIME_LIMIT).map_err(|failure| FeedError::Unreachable(failure.message))?;
        // Only a verified server may redirect, and only to another one.
        let redirects = if is_https { REDIRECTS_MAX } else { 0 };
        let request = agent
            .get(url)
            .header("accept", if is_taxii(url) { TAXII } else { "*/*" })
            .config()
            .timeout_global(Some(TIME_LIMIT))
            .max_redirects(redirects)
            .https_only(is_https)
            .build();
        let response = request.call().map_err(unreachable)?;
        if response.status() != 200 {
            return Err(FeedError::Status(response.status().as_u16()));
        }
        let added_last = response.headers().get("x-taxii-date-added-last");
        let added_last = added_last.map(|time| String::from_utf8_lossy(time.as_bytes()).into_owned());
        let body = response.into_body().into_with_config().limit(TABLE_BYTES_MAX as u64).read_to_vec();
        Ok(Page { body: body.map_err(unreachable)?, added_last })
    }

    fn warning(&self) -> Option<String> {
        let Progress { fetched, skipped, failure, .. } = &*self.progress.lock();
        let what = match (fetched, failure) {
            (None, None) => "it matches nothing until it has been fetched".to_owned(),
            (None, Some(why)) => format!("it matches nothing, because it cannot be fetched: {why}"),
            (Some(at), Some(why)) => format!("its content is of {at}, because it cannot be updated: {why}"),
            (Some(_), None) => skipped.clone()?,
        };
        Some(format!("threat list `{}`: {what}", self.name()))
    }
}

impl Page {
    /// Returns the URL of the list with the parameter that selects the next page.
    fn next_url(&self, list_url: &str) -> Option<String> {
        let (name, value) = match NextPage::after(String::from_utf8_lossy(&self.body).trim_start_matches('\u{feff}')) {
            NextPage::None => return None,
            NextPage::Named(token) => ("next", token),
            NextPage::Later => ("added_after", self.added_last.clone()?),
        };
        let (path, query) = path_and_query(list_url);
        let is_kept = |parameter: &&str| !parameter.is_empty() && parameter.split('=').next() != Some(name);
        let kept: String = query.split('&').filter(is_kept).map(|parameter| format!("{parameter}&")).collect();
        let value: String = byte_serialize(value.as_bytes()).collect();
        Some(format!("{path}?{kept}{name}={value}"))
    }
}

/// Whether the URL ends like that of the objects of a collection: `…/collections/ID/objects/`.
fn is_taxii(url: &str) -> bool {
    let (path, _) = path_and_query(url);
    let segments: Vec<&str> = path.trim_end_matches('/').split('/').collect();
    matches!(segments[..], [.., "collections", _, "objects"])
}

fn path_and_query(url: &str) -> (&str, &str) {
    let url = url.split_once('#').map_or(url, |(url, _)| url);
    url.split_once('?').unwrap_or((url, ""))
}
