//! Reads what a position lacks of a topic, and measures how much that is. Every call blocks.

use vigil_model::{NodeId, Timestamp};
use vigil_query::{Permission, Query};
use vigil_subscriptions::{Position, Topic};

use super::events::{Backlog, EventReader};
use super::selection::{self, Selection};
use super::{Batch, FeedError, Feeds};
use crate::base::clock;

/// Chooses the members whose events are read. Incidents have no author.
pub(super) type Authors<'a> = &'a dyn Fn(&NodeId) -> bool;

/// How far a consumer is behind.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Lag {
    /// For incidents, the number of changes.
    pub(crate) blocks: u64,
    /// The age of the oldest.
    pub(crate) seconds: u64,
}

impl Lag {
    pub(super) fn add(&mut self, blocks: u64, oldest: Option<Timestamp>) {
        let age_ms = oldest.map_or(0, |oldest| clock::now().millis() - oldest.millis());
        self.blocks += blocks;
        self.seconds = self.seconds.max(u64::try_from(age_ms / 1_000).unwrap_or(0));
    }
}

/// The events of one topic that match one query.
pub(super) struct Source {
    feeds: Feeds,
    topic: Topic,
    query: Query,
    reader: EventReader,
}

impl Source {
    pub(super) fn new(feeds: &Feeds, topic: Topic, query: &str) -> Result<Source, FeedError> {
        Ok(Source { feeds: feeds.clone(), topic, query: selection::parse(query)?, reader: EventReader::default() })
    }

    /// Returns the next batch outside of `taken`, which may be blank; `None` if there is nothing to read now.
    pub(super) fn read(
        &mut self,
        taken: &Position,
        authors: Authors<'_>,
        permission: &dyn Fn(Timestamp) -> Option<Permission>,
        events_max: usize,
    ) -> Result<Option<Batch>, FeedError> {
        let queries = &*self.feeds.queries;
        if self.may_miss_erasures() {
            return Ok(None);
        }
        // Made after the data is chosen, so that a scope that ends at the present covers all of it.
        let selection = || {
            let permission = permission(clock::now()).ok_or(FeedError::OtherScope)?;
            Selection::new(self.topic, &self.query, &permission, queries.members.names())
        };
        let mut batch = Batch::new(events_max);
        match self.topic {
            Topic::Class(class) => {
                let mut backlog = Backlog::of(queries, class, taken, authors)?;
                self.reader.postpone(&mut backlog);
                if !backlog.is_empty() {
                    self.reader.read(queries, backlog, taken, &selection()?, &mut batch)?;
                }
            }
            Topic::Incidents => {
                let node = queries.members.my_name();
                self.feeds.incidents.recent()?.read(taken, &selection()?, node, &mut batch)?;
            }
        }
        Ok(Some(batch).filter(|batch| !batch.claim.whole().is_empty()))
    }

    fn may_miss_erasures(&self) -> bool {
        let shared = &self.feeds.queries.shared;
        !shared.startup_barrier.is_open() || shared.machine.lock().misses_control.is_some()
    }

    /// Describes the events that the last reads had to leave for later.
    pub(super) fn problem(&self) -> Option<String> {
        if self.may_miss_erasures() {
            return Some("all events are delayed until this node has learned of the cluster's erasures".to_owned());
        }
        let (authors, cause) = self.reader.delay()?;
        let names: Vec<String> = authors.iter().map(|author| self.feeds.queries.members.name(author)).collect();
        Some(format!("some events of {} are delayed: a block cannot be read, because {cause}", names.join(", ")))
    }
}

impl Feeds {
    /// Returns the position of a new consumer.
    pub(super) fn start(&self, topic: Topic, from_start: bool) -> Result<Position, FeedError> {
        self.position_at(topic, if from_start { Timestamp::MIN } else { Timestamp::MAX })
    }

    /// Returns the position of a consumer that starts at a time. [`Timestamp::MAX`] is the present.
    pub(super) fn position_at(&self, topic: Topic, time: Timestamp) -> Result<Position, FeedError> {
        match topic {
            Topic::Class(class) => {
                Backlog::of(&self.queries, class, &Position::default(), &|_| true)?.position_at(&self.queries, time)
            }
            Topic::Incidents => Ok(self.incidents.fresh()?.position_at(time)),
        }
    }

    pub(super) fn lag(&self, topic: Topic, position: &Position, authors: Authors<'_>) -> Result<Lag, FeedError> {
        match topic {
            Topic::Class(class) => Backlog::of(&self.queries, class, position, authors)?.lag(&self.queries),
            Topic::Incidents => Ok(self.incidents.recent()?.lag(position)),
        }
    }
}
