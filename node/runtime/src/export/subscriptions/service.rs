//! The subsystem: creates, finds and deletes the subscriptions of this node, and reports their lag.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use vigil_backend::subscriptions::{
    AcknowledgeRequest, Acknowledged, Consumer, Ensured, Outcome, Subscription, SubscriptionBackend, SubscriptionList,
    SubscriptionReader, SubscriptionRequest,
};
use vigil_backend::{Access, Metrics};
use vigil_model::Class;
use vigil_subscriptions::Topic;
use vigil_subscriptions::limits::{NAME_BYTES_MAX, SUBSCRIPTIONS_MAX};

use super::feed::BLANK_SAVE_INTERVAL;
use super::named::{self, Definition, Named};
use super::reader::Reader;
use super::rights::{Rights, manages_all};
use super::{FeedError, Feeds, selection};
use crate::base::clock;
use crate::base::error::RunError;
use crate::base::subsystem::{Subsystem, Tasks};
use crate::base::task::blocking;
use crate::base::worker::{self, Next, Plan, Worker};

/// How often the lag is measured for the metrics.
const MEASURE_INTERVAL: Duration = Duration::from_secs(2);

#[derive(Clone)]
enum Entry {
    Sound(Arc<Named>),
    /// Its file is unreadable. The name stays taken, or its consumer would start again at the present unawares.
    Damaged,
}

#[derive(Clone)]
pub(crate) struct Subscriptions {
    feeds: Feeds,
    entries: Arc<Mutex<BTreeMap<String, Entry>>>,
    /// Held while a subscription is created or deleted.
    changing: Arc<Mutex<()>>,
}

impl Subscriptions {
    pub(crate) fn load(feeds: Feeds) -> Result<Subscriptions, RunError> {
        let mut entries = BTreeMap::new();
        for name in feeds.files.keys()?.iter().filter_map(|key| key.strip_prefix(named::KEY_PREFIX)) {
            let loaded = Named::load(&feeds, name)
                .inspect_err(|error| tracing::error!(subscription = name, %error, "cannot load a subscription"));
            entries.insert(name.to_owned(), loaded.map_or(Entry::Damaged, |named| Entry::Sound(Arc::new(named))));
        }
        Ok(Subscriptions { feeds, entries: Arc::new(Mutex::new(entries)), changing: Arc::default() })
    }

    /// Runs an operation on a thread that may block.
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

    fn sound(&self) -> Vec<Arc<Named>> {
        let sound = |entry: &Entry| if let Entry::Sound(named) = entry { Some(named.clone()) } else { None };
        self.entries.lock().values().filter_map(sound).collect()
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
        match self.readable(name, access) {
            Ok(named) => {
                require_same(&named.definition, topic, request.query.as_deref())?;
                Ok(Ensured { subscription: named.measure(), is_new: false })
            }
            Err(FeedError::Unknown(_)) => {
                let named = self.create(name, topic.unwrap_or(Topic::Class(Class::Logs)), request, access)?;
                Ok(Ensured { subscription: named.measure(), is_new: true })
            }
            Err(error) => Err(error),
        }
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
        if self.entries.lock().len() >= SUBSCRIPTIONS_MAX {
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
            Entry::Sound(named) => named.delete()?,
            Entry::Damaged => self.feeds.files.remove(&named::key(name))?,
        }
        self.entries.lock().remove(name);
        tracing::info!(subscription = name, "deleted a subscription");
        Ok(last_status)
    }
}

fn is_name(name: &str) -> bool {
    name.len() <= NAME_BYTES_MAX
        && name.starts_with(|first: char| first.is_ascii_alphanumeric())
        && name.chars().all(|it| it.is_ascii_alphanumeric() || matches!(it, '.' | '_' | '-'))
}

/// Fails if a request names another topic or query than the stored ones.
fn require_same(stored: &Definition, topic: Option<Topic>, query: Option<&str>) -> Result<(), FeedError> {
    let is_same_query = selection::parse(query.unwrap_or(&stored.query))? == selection::parse(&stored.query)?;
    if is_same_query && topic.is_none_or(|topic| topic == stored.topic) {
        return Ok(());
    }
    Err(FeedError::Differs { topic: stored.topic, query: stored.query.clone() })
}

impl SubscriptionBackend for Subscriptions {
    fn ensure(&self, name: String, request: SubscriptionRequest, consumer: Consumer) -> Outcome<Ensured> {
        self.run(move |service| service.find_or_create(&name, request, &consumer.access))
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
        self.run(move |service| service.describe(&name, &consumer.access))
    }

    fn delete(&self, name: String, consumer: Consumer) -> Outcome<Subscription> {
        self.run(move |service| service.remove(&name, &consumer.access))
    }

    fn join(&self, name: String, lease: Duration, consumer: Consumer) -> Outcome<Box<dyn SubscriptionReader>> {
        self.run(move |service| {
            let named = service.readable(&name, &consumer.access)?;
            Ok(Box::new(Reader::join(named, lease, consumer)) as Box<dyn SubscriptionReader>)
        })
    }

    fn acknowledge(&self, name: String, request: AcknowledgeRequest, consumer: Consumer) -> Outcome<Acknowledged> {
        self.run(move |service| {
            let events = service.readable(&name, &consumer.access)?.acknowledge(&request)?;
            Ok(Acknowledged { acknowledged: events as u64 })
        })
    }
}

impl Worker for Subscriptions {
    async fn round(&mut self) -> worker::Outcome {
        let subscriptions = self.sound();
        if subscriptions.is_empty() {
            return Ok(Next::Poll(MEASURE_INTERVAL));
        }
        for named in subscriptions {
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
        self.sound().iter().for_each(|named| named.save_if_moved(Duration::ZERO));
    }

    fn metrics(&self, metrics: &mut Metrics) {
        for status in self.sound().iter().map(|named| named.status()) {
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
