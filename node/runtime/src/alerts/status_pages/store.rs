//! Reads and writes what status pages keep.
//!
//! The pages are documents. Each post, request and subscription is a topic of its own in the erasable store, so writes
//! on different sites never meet, audit retention does not take them, and each can be erased alone.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use parking_lot::Mutex;
use serde::Serialize;
use serde::de::DeserializeOwned;
use vigil_accounts::personal::{self, CLUSTER};
use vigil_backend::{AccountStore, ClusterFailure};
use vigil_crdt::control::{Control, DocumentsOfKind, Erasures};
use vigil_documents::kinds::status_pages::KIND;
use vigil_model::{Backoff, EventId, RequestId};
use vigil_status_page::{Catalog, Page, Post, Subscription, subscriber_id};

use super::StatusPages;
use crate::alerts::roster::{self, PeerWatermarks};
use crate::base::clock;
use crate::base::clock::Instant;
use crate::base::subsystem::Tasks;
use crate::base::worker::{Next, Outcome, Plan, Worker};
use crate::node::access::accounts::Accounts;
use crate::node::documents::Listing;
use crate::node::documents::control_log::ControlLog;
use crate::node::documents::crash_guard;

/// The prefixes of the topics. `secret-` keeps a value out of the reports on accounts.
const POST: &str = "secret-status-post.";
const REQUEST: &str = "secret-status-request.";
/// A confirmation has a topic of its own, so that a site that drops the expired request cannot undo it.
const SUBSCRIBER: &str = "secret-status-subscriber.";

/// Retry interval for a value that is unreadable. The arrival of its key causes an attempt at once.
const REREAD: Duration = Duration::from_secs(30);
/// Every erasure makes every member rewrite files, so what has expired is erased together.
const TIDY_EVERY: Duration = Duration::from_secs(3_600);
const FIRST_TIDY: Duration = Duration::from_secs(300);

pub(crate) struct Store {
    documents: Arc<ControlLog>,
    accounts: Arc<Accounts>,
    cache: Mutex<Cache>,
}

/// Everything that is stored, at one state of the control log.
#[derive(Default)]
pub(super) struct Stored {
    pub(super) catalog: Catalog,
    /// The ids of the published pages that this release cannot read.
    pub(super) unreadable_pages: Vec<String>,
    pub(super) unreadable_posts: usize,
    pub(super) unreadable_subscriptions: usize,
}

#[derive(Default)]
struct Cache {
    stored: Arc<Stored>,
    read_at: Weak<Control>,
    reread_at: Option<Instant>,
    /// The parts of the control log that `stored` was made from.
    listing: Listing,
    pointers: Arc<DocumentsOfKind>,
    erasures: Erasures,
    /// Decrypted values, by their events.
    values: BTreeMap<EventId, Vec<u8>>,
}

/// One pass over the topics.
struct Reading<'a> {
    accounts: &'a Accounts,
    control: &'a Control,
    known: BTreeMap<EventId, Vec<u8>>,
    values: BTreeMap<EventId, Vec<u8>>,
}

impl Reading<'_> {
    /// Returns the values with a prefix by their ids, and adds to `unreadable` for each that it lacks.
    fn all<T: DeserializeOwned>(&mut self, prefix: &str, unreadable: &mut usize) -> BTreeMap<String, T> {
        let pointers = self.control.documents().of_kind(personal::SHARED_KIND);
        let mut all = BTreeMap::new();
        for topic in personal::topics_starting_with(&pointers, CLUSTER, prefix) {
            let Some(at) = topic.location().filter(|at| !self.control.erasures().contains(&at.event)) else { continue };
            let bytes = self.known.remove(&at.event).or_else(|| self.accounts.read(CLUSTER, topic.name).ok()?);
            match bytes.as_deref().map(serde_json::from_slice) {
                Some(Ok(value)) => drop(all.insert(topic.name[prefix.len()..].to_owned(), value)),
                _ => *unreadable += 1,
            }
            self.values.extend(bytes.map(|bytes| (at.event, bytes)));
        }
        all
    }
}

impl Store {
    pub(crate) fn new(documents: Arc<ControlLog>, accounts: Arc<Accounts>) -> Arc<Store> {
        Arc::new(Store { documents, accounts, cache: Mutex::default() })
    }

    /// Returns the current state; the same `Arc` as long as nothing that it rests on has changed. It may block.
    pub(super) fn read(&self) -> Arc<Stored> {
        let is_current = |cache: &Cache| {
            cache.read_at.ptr_eq(&Arc::downgrade(&self.documents.members.snapshot()))
                && cache.reread_at.is_none_or(|at| Instant::now() < at)
        };
        if let Some(cache) = self.cache.try_lock()
            && is_current(&cache)
        {
            return cache.stored.clone();
        }
        tokio::task::block_in_place(|| {
            let mut cache = self.cache.lock();
            if !is_current(&cache) {
                self.refresh(&mut cache);
            }
            cache.stored.clone()
        })
    }

    /// Most control records concern something else, and cost no more than this comparison.
    fn refresh(&self, cache: &mut Cache) {
        let control = self.documents.members.snapshot();
        if control.is_restricted(&self.documents.members.me()) {
            // Without the posts and the checks, it would show that all is well.
            *cache = Cache { read_at: Arc::downgrade(&control), ..Cache::default() };
            return;
        }
        let listing = self.documents.listing(&KIND);
        let pointers = control.documents().of_kind(personal::SHARED_KIND);
        let is_same = Arc::ptr_eq(&cache.listing, &listing)
            && (Arc::ptr_eq(&cache.pointers, &pointers) || pointers.is_empty() && cache.pointers.is_empty())
            && cache.erasures.is_same(control.erasures());
        if is_same && cache.reread_at.is_none() {
            cache.read_at = Arc::downgrade(&control);
        } else {
            *cache = self.load(&control, listing, std::mem::take(&mut cache.values));
        }
    }

    fn load(&self, control: &Arc<Control>, listing: Listing, known: BTreeMap<EventId, Vec<u8>>) -> Cache {
        let mut stored = Stored::default();
        for (id, latest) in listing.iter() {
            if latest.is_deleted() {
                stored.catalog.deleted.insert(id.clone(), latest.edited.at);
            } else if let Some(version) = &latest.active {
                match crash_guard::read("page", &version.text, || Page::from_json(&KIND.content(&version.text))) {
                    Ok(Ok(page)) => drop(stored.catalog.pages.insert(id.clone(), page)),
                    Ok(Err(_)) | Err(_) => stored.unreadable_pages.push(id.clone()),
                }
            }
        }
        let mut reading = Reading { accounts: &self.accounts, control, known, values: BTreeMap::new() };
        stored.catalog.set_posts(reading.all::<Post>(POST, &mut stored.unreadable_posts).into_values().collect());
        stored.catalog.subscribers.requests = reading.all(REQUEST, &mut stored.unreadable_subscriptions);
        stored.catalog.subscribers.confirmed = reading.all(SUBSCRIBER, &mut stored.unreadable_subscriptions);
        let is_incomplete =
            stored.unreadable_posts + stored.unreadable_subscriptions > 0 || self.documents.is_outdated(&KIND);
        Cache {
            stored: Arc::new(stored),
            read_at: Arc::downgrade(control),
            listing,
            pointers: control.documents().of_kind(personal::SHARED_KIND),
            erasures: control.erasures().clone(),
            reread_at: is_incomplete.then(|| Instant::now() + REREAD),
            values: reading.values,
        }
    }

    pub(super) async fn add_post(&self, post: &Post) -> Result<(), ClusterFailure> {
        self.accounts.write(CLUSTER, vec![entry(POST, &post.id, post)]).await
    }

    pub(super) async fn add_request(&self, request: &Subscription) -> Result<(), ClusterFailure> {
        self.accounts.write(CLUSTER, vec![entry(REQUEST, &subscriber_id(&request.token), request)]).await
    }

    /// Replaces a request with its subscription.
    pub(super) async fn confirm(&self, subscription: &Subscription) -> Result<(), ClusterFailure> {
        let id = subscriber_id(&subscription.token);
        self.accounts.write(CLUSTER, vec![entry(SUBSCRIBER, &id, subscription), (format!("{REQUEST}{id}"), None)]).await
    }

    /// Whether this node has ever known of a confirmed subscription with this id.
    pub(super) fn knows_subscriber(&self, id: &str) -> bool {
        let pointers = self.documents.members.snapshot().documents().of_kind(personal::SHARED_KIND);
        personal::topic(&pointers, CLUSTER, &format!("{SUBSCRIBER}{id}")).is_some()
    }

    pub(super) async fn erase_posts(&self, ids: &[String]) -> Result<Option<RequestId>, ClusterFailure> {
        self.accounts.purge(&topics(POST, ids), "a retracted notice of a status page").await
    }

    /// Erases subscriptions, with the requests that led to them.
    pub(super) async fn erase_subscriptions(&self, ids: &[String]) -> Result<Option<RequestId>, ClusterFailure> {
        let both = [topics(REQUEST, ids), topics(SUBSCRIBER, ids)].concat();
        self.accounts.purge(&both, "an ended subscription to a status page").await
    }
}

fn entry(prefix: &str, id: &str, value: &impl Serialize) -> (String, Option<Vec<u8>>) {
    (format!("{prefix}{id}"), Some(serde_json::to_vec(value).expect("texts and numbers have a JSON form")))
}

fn topics(prefix: &str, ids: &[String]) -> Vec<String> {
    ids.iter().map(|id| format!("{prefix}{id}")).collect()
}

/// Erases what is obsolete, until the node stops. Members that do so at the same time only repeat each other.
pub(super) fn keep_tidy(pages: StatusPages, tasks: &Tasks) {
    let plan = Plan::new("status-cleanup").start_after(FIRST_TIDY).retry(Backoff::doubling(REREAD, TIDY_EVERY));
    tasks.worker(plan, Cleanup(pages));
}

struct Cleanup(StatusPages);

impl Worker for Cleanup {
    async fn round(&mut self) -> Outcome {
        let pages = &self.0;
        // A node that lacks records may take a page for deleted that was saved again, and an erasure is final.
        if pages.is_cut_off() || !roster::build(&pages.rows, clock::now(), &mut PeerWatermarks::new()).in_step {
            return Ok(Next::After(REREAD));
        }
        let obsolete = pages.store.read().catalog.obsolete(clock::now());
        let all = [
            topics(POST, &obsolete.posts),
            topics(REQUEST, &obsolete.requests),
            topics(REQUEST, &obsolete.subscribers),
            topics(SUBSCRIBER, &obsolete.subscribers),
        ]
        .concat();
        pages.store.accounts.purge(&all, "expired data of status pages").await?;
        Ok(Next::After(TIDY_EVERY))
    }
}
