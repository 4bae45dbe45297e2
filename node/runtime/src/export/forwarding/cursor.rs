//! A forwarder's position, and how it combines with those of other members.
//!
//! A position also covers what was stored before the forwarder began. If a member that began later could add its
//! position to the others', their backlog would count as sent. So positions are united only if they have the same
//! [`Beginning`], and a member with a later one takes over the earlier position instead.

use std::cmp::Ordering;
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use vigil_forwarding::unconfirmed::Unconfirmed;
use vigil_model::Timestamp;
use vigil_model::limits::CLOCK_AHEAD_MAX_MS;
use vigil_subscriptions::Position;

use super::{ForwardError, Job};
use crate::base::clock;
use crate::base::positions::Files;
use crate::export::subscriptions::{Feed, FeedError, FeedSpec};

/// When a forwarder was created; the earliest of all times if it has `from_start`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Beginning(Timestamp);

pub(super) struct Cursor {
    pub(super) feed: Feed,
    pub(super) beginning: Beginning,
    /// Not part of the position that is saved and shown to other members.
    pub(super) unconfirmed: Unconfirmed,
    files: Arc<Files>,
    /// Under which the beginning is kept.
    key: String,
}

impl Cursor {
    pub(super) fn open(job: &Job) -> Result<Cursor, ForwardError> {
        let settings = &job.settings;
        let name = format!("forward.{}.{}", settings.name, settings.class);
        let files = job.node.feeds.files.clone();
        let key = format!("beginning.{name}");
        let stored: Option<Beginning> = files.load(&key).map_err(FeedError::from)?;
        // If the position of a known forwarder is gone, repeating events is better than skipping them.
        let from_start = settings.from_start || stored.is_some();
        let feed = job.node.feeds.open(FeedSpec {
            name,
            topic: settings.class,
            query: settings.filter.clone(),
            from_start,
        })?;
        let beginning = stored.unwrap_or_else(|| Beginning(if from_start { Timestamp::MIN } else { clock::now() }));
        if stored.is_none() {
            files.save(&key, &beginning)?;
        }
        Ok(Cursor { feed, beginning, unconfirmed: Unconfirmed::default(), files, key })
    }

    /// Returns everything that was sent, confirmed or not.
    pub(super) fn sent(&self) -> Position {
        let mut sent = self.unconfirmed.events();
        sent.merge(self.feed.position());
        sent
    }

    /// Whether events wait that a position with this beginning may count as sent.
    pub(super) fn has_backlog_before(&self, Beginning(began): Beginning) -> bool {
        let lag = self.feed.lag(self.feed.position(), &|_| true);
        let oldest = clock::now().minus(Duration::from_secs(lag.seconds));
        lag.blocks > 0 && oldest < began.plus_millis(CLOCK_AHEAD_MAX_MS as i64)
    }

    /// Takes in what another member has sent.
    pub(super) fn learn(&mut self, beginning: Beginning, position: &Position) -> Result<(), ForwardError> {
        match beginning.cmp(&self.beginning) {
            Ordering::Less => self.adopt(beginning, position),
            Ordering::Equal => Ok(self.feed.merge(position)?),
            Ordering::Greater => Ok(()),
        }
    }

    /// Replaces the position by another member's. After a crash between its two steps, it is simply repeated.
    pub(super) fn adopt(&mut self, beginning: Beginning, position: &Position) -> Result<(), ForwardError> {
        self.unconfirmed = Unconfirmed::default();
        self.feed.reset(position)?;
        self.files.save(&self.key, &beginning)?;
        self.beginning = beginning;
        Ok(())
    }
}
