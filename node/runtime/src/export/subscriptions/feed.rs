//! Subscriptions for the node's own use, such as forwarding: one reader, no leases, and no route. Every call blocks.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use vigil_model::cipher::Cipher;
use vigil_query::Permission;
use vigil_subscriptions::{Position, Topic};

use super::incidents::IncidentCache;
use super::source::{Authors, Lag, Source};
use super::{Batch, FeedError};
use crate::alerts::notifying::IncidentService;
use crate::base::clock::Instant;
use crate::base::error::RunError;
use crate::base::positions::Files;
use crate::base::subsystem::Foundation;
use crate::index::search::queries::Queries;

/// How often a position is saved while it only passes unwanted events. A crash merely has those examined again.
pub(super) const BLANK_SAVE_INTERVAL: Duration = Duration::from_secs(5);

/// What all feeds and subscriptions of a node read from, and where they keep their positions.
#[derive(Clone)]
pub(crate) struct Feeds {
    pub(super) queries: Arc<Queries>,
    pub(super) incidents: Arc<IncidentCache>,
    pub(crate) files: Arc<Files>,
}

pub(crate) struct FeedSpec {
    /// Part of a file name.
    pub(crate) name: String,
    pub(crate) topic: Topic,
    /// VQL. It may change without affecting the position.
    pub(crate) query: String,
    /// Whether a new feed starts with the oldest event, and not at the present.
    pub(crate) from_start: bool,
}

pub(crate) struct Feed {
    feeds: Feeds,
    key: String,
    topic: Topic,
    source: Source,
    position: Position,
    saved_at: Instant,
}

impl Feeds {
    pub(crate) fn new(
        foundation: &Foundation,
        queries: Arc<Queries>,
        service: Arc<IncidentService>,
        cipher: Option<Arc<dyn Cipher>>,
    ) -> Result<Feeds, RunError> {
        let incidents = IncidentCache { service, runtime: foundation.runtime.clone(), recent: Mutex::default() };
        let files = Files::open(&foundation.settings.data_dir, cipher)?;
        Ok(Feeds { queries, incidents: Arc::new(incidents), files: Arc::new(files) })
    }

    /// Continues the feed of this name, or creates it durably.
    pub(crate) fn open(&self, spec: FeedSpec) -> Result<Feed, FeedError> {
        let source = Source::new(self, spec.topic, &spec.query)?;
        let key = format!("feed.{}", spec.name);
        let position = match self.files.load(&key)? {
            Some(position) => position,
            None => {
                let position = self.start(spec.topic, spec.from_start)?;
                self.files.save(&key, &position)?;
                position
            }
        };
        Ok(Feed { feeds: self.clone(), key, topic: spec.topic, source, position, saved_at: Instant::now() })
    }
}

impl Feed {
    /// Returns the next events of these authors after `position`. A batch without events must be committed too.
    pub(crate) fn read(
        &mut self,
        position: &Position,
        authors: Authors<'_>,
        events_max: usize,
    ) -> Result<Option<Batch>, FeedError> {
        self.source.read(position, authors, &|_| Some(Permission::everything()), events_max)
    }

    /// Moves past a batch, so that its events are not read again even after a crash.
    pub(crate) fn commit(&mut self, batch: &Batch) -> Result<(), FeedError> {
        self.position.merge(batch.claim.whole());
        if batch.is_blank() && self.saved_at.elapsed() < BLANK_SAVE_INTERVAL { Ok(()) } else { self.save() }
    }

    pub(crate) fn lag(&self, position: &Position, authors: Authors<'_>) -> Lag {
        // Whatever fails here also fails the next read, which reports it.
        self.feeds.lag(self.topic, position, authors).unwrap_or_default()
    }

    /// Describes the events that the last reads had to leave for later.
    pub(crate) fn problem(&self) -> Option<String> {
        self.source.problem()
    }

    pub(crate) fn position(&self) -> &Position {
        &self.position
    }

    /// Moves past everything in `other`, such as the position of another member.
    pub(crate) fn merge(&mut self, other: &Position) -> Result<(), FeedError> {
        let before = self.position.clone();
        self.position.merge(other);
        if self.position == before { Ok(()) } else { self.save() }
    }

    /// Replaces the position, even with an earlier one.
    pub(crate) fn reset(&mut self, position: &Position) -> Result<(), FeedError> {
        self.position.clone_from(position);
        self.save()
    }

    fn save(&mut self) -> Result<(), FeedError> {
        self.feeds.incidents.trim(&mut self.position);
        self.feeds.files.save(&self.key, &self.position)?;
        self.saved_at = Instant::now();
        Ok(())
    }
}
