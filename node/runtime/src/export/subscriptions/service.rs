//! The subsystem: creates, finds and deletes subscriptions, and reports their lag.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use vigil_backend::subscriptions::{
    AcknowledgeRequest, Acknowledged, Consumer, Ensured, Outcome, SeekTarget, Subscription, SubscriptionBackend,
    SubscriptionList, SubscriptionReader, SubscriptionRequest,
};
use vigil_backend::{Access, Metrics};
use vigil_model::{Class, NodeId};
use vigil_subscriptions::Topic;
use vigil_subscriptions::limits::{COPIES_MAX, NAME_BYTES_MAX, SUBSCRIPTIONS_MAX};

use super::feed::BLANK_SAVE_INTERVAL;
use super::named::{self, Named};
use super::reader::Reader;
use super::rights::{Rights, manages_all};
use super::sharing::{self, News, Told};
use super::stored::{Definition, Deletions};
use super::{FeedError, Feeds, selection};
use crate::base::calls::Calls;
use crate::base::clock;
use crate::base::error::RunError;
use crate::base::subsystem::{Subsystem, Tasks};
use crate::base::task::blocking;
use crate::base::worker::{self, Next, Plan, Worker};

/// The key of the file with the [`Deletions`].
const DELETIONS_KEY: &str = "deleted";
/// How often the lag is measured for the metrics, and the other members are told of changes.
const MEASURE_INTERVAL: Duration = Duration::from_secs(2);

#[derive(Clone)]
enum Entry {
    Sound(Arc<Named>),
    /// Its file is unreadable. The name stays taken, or its consumer would start again at the present unawares.
    Damaged,
}

#[derive(Clone)]
pub(crate) struct Subscriptions {
    pub(super) feeds: Feeds,
    pub(super) calls: Calls,
    pub(super) told: Arc<Mutex<Told>>,
    deletions: Arc<Mutex<Deletions>>,
    entries: Arc<Mutex<BTreeMap<String, Entry>>>,
    /// Held while a subscription is created or deleted.
    changing: Arc<Mutex<()>>,
}

impl Subscriptions {
    pub(crate) fn load(feeds: Feeds, calls: Calls) -> Result<Subscriptions, RunError> {
        let mut entries = BTreeMap::new();
        for name in feeds.files.keys()?.iter().filter_map(|key| key.strip_prefix(named::KEY_PREFIX)) {
            let loaded = Named::load(&feeds, name)
                .inspect_err(|error| tracing::error!(subscription = name, %error, "cannot load a subscription"));
            entries.insert(name.to_owned(), loaded.map_or(Entry::Damaged, |named| Entry::Sound(Arc::new(named))));
        }
        // The other members know them too, and at worst a deleted subscription returns.
        let deletions: Deletions = feeds.files.load(DELETIONS_KEY).ok().flatten().unwrap_or_default();
        let subscriptions = Subscriptions {
            feeds,
            calls,
            told: Arc::default(),
            deletions: Arc::new(Mutex::new(deletions)),
            entries: Arc::new(Mutex::new(entries)),
            changing: Arc::default(),
        };
        sharing::serve(&subscriptions);
        Ok(subscriptions)
    }

    /// Runs an operation on a thread that may block. If this node does not know the name, it first asks the others.
    fn run_on<T: Send + 'static>(
        &self,
        name: String,
        work: impl FnOnce(&Self, &str) -> Result<T, FeedError> + Send + 'static,
    ) -> Outcome<T> {
        let service = self.clone();
        Box::pin(async move {
            let is_known = service.entries.lock().contains_key(&name);
            if !is_known && is_name(&name) {
                service.fetch(&name).await;
            }
            service.run(move |service| work(service, &name)).await
        })
    }

    /// Like [`Subscriptions::run_on`], for a change. It starts from the latest copy, and the connected members know of
    /// it before the client does.
    fn change<T: Send + 'static>(
        &self,
        name: String,
        work: impl FnOnce(&Self, &str) -> Result<T, FeedError> + Send + 'static,
    ) -> Outcome<T> {
        let service = self.clone();
        Box::pin(async move {
            service.fetch(&name).await;
            let outcome = service.run(move |service| work(service, &name)).await?;
            service.tell().await;
            Ok(outcome)
        })
    }

    pub(super) fn named(&self, name: &str) -> Option<Arc<Named>> {
        match self.entries.lock().get(name)? {
            Entry::Sound(named) => Some(named.clone()),
            Entry::Damaged => None,
        }
    }

    pub(super) fn deletions(&self) -> Deletions {
        self.deletions.lock().clone()
    }

    /// Merges what another member knows. Its copy also replaces a damaged file. It blocks.
    pub(super) fn take_in(&self, member: NodeId, news: News) -> Result<(), FeedError> {
        let _changing = self.changing.lock();
        self.apply_deletions(&news.deletions)?;
        let Some((name, theirs)) = news.subscription else { return Ok(()) };
        if !is_name(&name) {
            return Err(FeedError::BadName);
        }
        if self.deletions.lock().cover(&theirs.origins) {
            return Ok(());
        }
        if let Some(named) = self.named(&name) {
            return named.merge(self.feeds.queries.members.name(&member), &theirs);
        }
        if self.entries.lock().len() >= COPIES_MAX {
            return Err(FeedError::TooMany);
        }
        let named = Arc::new(Named::copy(&self.feeds, &name, theirs)?);
        self.entries.lock().insert(name, Entry::Sound(named));
        Ok(())
    }

    /// Remembers these deletions durably, and then removes the subscriptions that they cover.
    fn apply_deletions(&self, more: &Deletions) -> Result<(), FeedError> {
        if more.is_empty() {
            return Ok(());
        }
        let before = self.deletions();
        let mut deletions = before.clone();
        deletions.merge(more);
        if deletions != before {
            self.feeds.files.save(DELETIONS_KEY, &deletions)?;
            *self.deletions.lock() = deletions;
        }
        for (name, named) in self.sound() {
            named.forget_deleted_namesake(more);
            if more.cover(&named.origins()) {
                named.delete()?;
                self.entries.lock().remove(&name);
                tracing::info!(subscription = name, "deleted a subscription");
            }
        }
        Ok(())
    }

    fn run<T: Send + 'static>(&self, work: impl FnOnce(&Self) -> Result<T, FeedError> + Send + 'static) -> Outcome<T> {
        let service = self.clone();
        Box::pin(async move { Ok(blocking(move || work(&service)).await??) })
    }

    /// Returns an entry that the caller may know of.
    fn visible(&self, name: &str, access: &Access) -> Result<Entry, FeedError> {
        let entry = self.entries.lock().get(name).cloned().ok_or_else(|| FeedError::Unknown(name.to_owned()))?;
        match &entry {
            _ if manages_all(access) => Ok(entry),
            Entry::Sound(named) => named.admit(access).map(|()| entry),
            Entry::Damaged => Err(self.damage(name)),
        }
    }

    /// Returns a subscription that the caller may read.
    fn readable(&self, name: &str, access: &Access) -> Result<Arc<Named>, FeedError> {
        match self.visible(name, access)? {
            Entry::Sound(named) => named.admit(access).map(|()| named),
            Entry::Damaged => Err(self.damage(name)),
        }
    }

    fn damage(&self, name: &str) -> FeedError {
        FeedError::Damaged(self.feeds.files.path(&named::key(name)))
    }

    pub(super) fn sound(&self) -> BTreeMap<String, Arc<Named>> {
        let sound = |(name, entry): (&String, &Entry)| match entry {
            Entry::Sound(named) => Some((name.clone(), named.clone())),
            Entry::Damaged => None,
        };
        self.entries.lock().iter().filter_map(sound).collect()
    }

    fn describe(&self, name: &str, access: &Access) -> Result<Subscription, FeedError> {
        Ok(match self.visible(name, access)? {
            Entry::Sound(named) => named.measure(),
            Entry::Damaged => {
                let problem = Some(format!("{}; delete the subscription, and create it again", self.damage(name)));
                Subscription { name: name.to_owned(), problem, ..Subscription::default() }
            }
        })
    }

    fn find_or_create(&self, name: &str, request: SubscriptionRequest, access: &Access) -> Result<Ensured, FeedError> {
        let topic = request.class.as_deref().map(str::parse::<Topic>).transpose()?;
        let _changing = self.changing.lock();
        let set_aside_after = request.set_aside_after;
        let (named, is_new) = match self.readable(name, access) {
            Ok(named) => {
                require_same(&named.definition, topic, request.query.as_deref())?;
                (named, false)
            }
            Err(FeedError::Unknown(_)) => {
                (self.create(name, topic.unwrap_or(Topic::Class(Class::Logs)), request, access)?, true)
            }
            Err(error) => return Err(error),
        };
        if let Some(failures) = set_aside_after {
            named.set_aside_after(failures)?;
        }
        Ok(Ensured { subscription: named.measure(), is_new })
    }

    fn create(
        &self,
        name: &str,
        topic: Topic,
        request: SubscriptionRequest,
        access: &Access,
    ) -> Result<Arc<Named>, FeedError> {
        if !is_name(name) {
            return Err(FeedError::BadName);
        }
        let all = self.sound();
        let created_here = all.values().filter(|named| named.origins().includes_node(&self.feeds.queries.node));
        if created_here.count() >= SUBSCRIPTIONS_MAX || all.len() >= COPIES_MAX {
            return Err(FeedError::TooMany);
        }
        let definition = Definition {
            topic,
            query: request.query.unwrap_or_else(|| "*".to_owned()),
            rights: Rights::of(access, topic)?,
            created_at: clock::now(),
            created_by: access.name.clone(),
        };
        let named = Arc::new(Named::create(&self.feeds, name, definition, request.from_start)?);
        self.entries.lock().insert(name.to_owned(), Entry::Sound(named.clone()));
        tracing::info!(subscription = name, %topic, "created a subscription");
        Ok(named)
    }

    fn remove(&self, name: &str, access: &Access) -> Result<Subscription, FeedError> {
        let _changing = self.changing.lock();
        let last_status = self.describe(name, access)?;
        if !manages_all(access) && last_status.created_by != access.name {
            return Err(FeedError::NotCreator);
        }
        match self.visible(name, access)? {
            Entry::Sound(named) => self.apply_deletions(&Deletions::of(&named.origins(), clock::now()))?,
            Entry::Damaged => {
                self.feeds.files.remove(&named::key(name))?;
                self.entries.lock().remove(name);
            }
        }
        Ok(last_status)
    }

    fn move_position(&self, name: &str, to: SeekTarget, access: &Access) -> Result<Subscription, FeedError> {
        let Entry::Sound(named) = self.visible(name, access)? else { return Err(self.damage(name)) };
        named.seek(to)?;
        tracing::info!(subscription = name, ?to, "moved a subscription");
        Ok(named.measure())
    }
}

fn is_name(name: &str) -> bool {
    name.len() <= NAME_BYTES_MAX
        && name.starts_with(|first: char| first.is_ascii_alphanumeric())
        && name.chars().all(|it| it.is_ascii_alphanumeric() || matches!(it, '.' | '_' | '-'))
}

/// Fails if a request names another topic or query than the stored ones.
fn require_same(stored: &Definition, topic: Option<Topic>, query: Option<&str>) -> Result<(), FeedError> {
    query.map(selection::parse).transpose()?;
    if query.is_none_or(|query| stored.has_query(query)) && topic.is_none_or(|topic| topic == stored.topic) {
        return Ok(());
    }
    Err(FeedError::Differs { topic: stored.topic, query: stored.query.clone() })
}

impl SubscriptionBackend for Subscriptions {
    fn ensure(&self, name: String, request: SubscriptionRequest, consumer: Consumer) -> Outcome<Ensured> {
        self.change(name, move |service, name| service.find_or_create(name, request, &consumer.access))
    }

    fn list(&self, consumer: Consumer) -> Outcome<SubscriptionList> {
        self.run(move |service| {
            let names: Vec<String> = service.entries.lock().keys().cloned().collect();
            let subscriptions = names.iter().filter_map(|name| service.describe(name, &consumer.access).ok()).collect();
            let queries = &service.feeds.queries;
            Ok(SubscriptionList { node: queries.members.my_name(), subscriptions })
        })
    }

    fn show(&self, name: String, consumer: Consumer) -> Outcome<Subscription> {
        self.run_on(name, move |service, name| service.describe(name, &consumer.access))
    }

    fn delete(&self, name: String, consumer: Consumer) -> Outcome<Subscription> {
        self.change(name, move |service, name| service.remove(name, &consumer.access))
    }

    fn seek(&self, name: String, to: SeekTarget, consumer: Consumer) -> Outcome<Subscription> {
        self.change(name, move |service, name| service.move_position(name, to, &consumer.access))
    }

    fn join(&self, name: String, lease: Duration, consumer: Consumer) -> Outcome<Box<dyn SubscriptionReader>> {
        let service = self.clone();
        Box::pin(async move {
            // The reader may come from another member, which knows best what it has acknowledged.
            service.fetch(&name).await;
            let named = service.readable(&name, &consumer.access)?;
            Ok(Box::new(Reader::join(named, lease, consumer)) as Box<dyn SubscriptionReader>)
        })
    }

    fn acknowledge(&self, name: String, request: AcknowledgeRequest, consumer: Consumer) -> Outcome<Acknowledged> {
        let service = self.clone();
        let named = self.run_on(name.clone(), move |service, name| service.readable(name, &consumer.access));
        Box::pin(async move {
            let named = named.await?;
            let events = match service.lender_of(&request.batch) {
                Some(lender) => service.acknowledge_at(lender, name, named.origins(), request).await?,
                None => blocking(move || named.acknowledge(&request)).await??,
            };
            Ok(Acknowledged { acknowledged: events as u64 })
        })
    }
}

impl Worker for Subscriptions {
    async fn round(&mut self) -> worker::Outcome {
        self.tell().await;
        let subscriptions = self.sound();
        if subscriptions.is_empty() {
            return Ok(Next::Poll(MEASURE_INTERVAL));
        }
        for named in subscriptions.into_values() {
            let upkeep = move || {
                named.measure();
                named.save_if_moved(BLANK_SAVE_INTERVAL);
            };
            if let Err(error) = blocking(upkeep).await {
                tracing::debug!(%error, "cannot measure the lag of a subscription");
            }
        }
        Ok(Next::After(MEASURE_INTERVAL))
    }
}

impl Subsystem for Subscriptions {
    fn start(&mut self, tasks: &mut Tasks) -> Result<(), RunError> {
        tasks.worker(Plan::new("subscriptions"), self.clone());
        Ok(())
    }

    fn stop(&self) {
        self.sound().values().for_each(|named| named.save_if_moved(Duration::ZERO));
    }

    fn metrics(&self, metrics: &mut Metrics) {
        for status in self.sound().values().map(|named| named.status()) {
            let labels = &[("subscription", status.name.as_str())];
            metrics.labelled_gauge(
                "vigil_subscription_lag_seconds",
                "Age of the oldest block that a subscription has yet to pass.",
                labels,
                status.lag_seconds,
            );
            metrics.labelled_gauge(
                "vigil_subscription_lag_blocks",
                "Blocks that a subscription has yet to pass.",
                labels,
                status.lag_blocks,
            );
            metrics.labelled_gauge("vigil_subscription_readers", "Connected readers.", labels, status.readers);
            metrics.labelled_counter(
                "vigil_subscription_acknowledged_total",
                "Events that readers have acknowledged.",
                labels,
                status.acknowledged,
            );
            metrics.labelled_counter(
                "vigil_subscription_gaps_total",
                "Reports of undeliverable events that readers have acknowledged.",
                labels,
                status.gaps,
            );
        }
    }
}
