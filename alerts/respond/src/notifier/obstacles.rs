//! Remembers which channels refuse notifications, and which keep failing.

use std::collections::BTreeMap;

use vigil_model::{NodeId, Timestamp, TopicId};

use super::delivery_state::REFUSED;
use crate::action::Failure;

/// Milliseconds of failed attempts after which a channel is down. Five members have had a turn by then.
const DOWN_AFTER: i64 = 3 * 60_000;
/// Milliseconds for which the other members may try a channel that has refused one. Some may never do so.
const OTHERS_TRY_WITHIN: i64 = 30_000;

/// Everything here is forgotten [`REFUSED`] after it was last observed.
#[derive(Debug, Default)]
pub(super) struct Obstacles {
    /// By topic and channel, since a channel may reject just one message.
    topics: BTreeMap<(TopicId, String), Obstacle>,
    /// The channels that are down and have accepted nothing since, each with the end of its last `Retry-After`.
    down: BTreeMap<String, Timestamp>,
}

#[derive(Debug)]
struct Obstacle {
    since: Timestamp,
    last: Timestamp,
    is_down: bool,
    /// The nodes that were refused, and when they last were.
    refused: BTreeMap<NodeId, Timestamp>,
}

impl Obstacles {
    pub(super) fn note_failure(&mut self, failure: &Failure, author: NodeId, now: Timestamp) {
        let new = || Obstacle { since: now, last: now, is_down: false, refused: BTreeMap::new() };
        let obstacle = self.topics.entry((failure.topic, failure.via.clone())).or_insert_with(new);
        obstacle.last = now;
        if failure.refused {
            obstacle.refused.insert(author, now);
        }
        if failure.down {
            obstacle.is_down = true;
            self.down.insert(failure.via.clone(), now.plus_millis(i64::from(failure.pause_ms)));
        }
    }

    pub(super) fn note_success(&mut self, topic: TopicId, via: &str) {
        self.topics.remove(&(topic, via.to_owned()));
        self.down.remove(via);
    }

    pub(super) fn forget(&mut self, now: Timestamp) {
        let is_recent = |at: &Timestamp| now < at.plus_millis(REFUSED);
        self.down.retain(|_, at| is_recent(at));
        self.topics.retain(|_, obstacle| {
            obstacle.refused.retain(|_, at| is_recent(at));
            is_recent(&obstacle.last)
        });
    }

    /// New settings may have mended what was refused.
    pub(super) fn forget_refusals(&mut self) {
        self.topics.retain(|_, obstacle| obstacle.refused.is_empty());
    }

    fn get(&self, topic: TopicId, via: &str) -> Option<&Obstacle> {
        self.topics.get(&(topic, via.to_owned()))
    }

    pub(super) fn refused_nodes(&self, topic: TopicId, via: &str) -> Option<&BTreeMap<NodeId, Timestamp>> {
        self.get(topic, via).map(|obstacle| &obstacle.refused)
    }

    /// Whether a channel refuses a topic from all `members`. One of them may merely have a stale secret.
    pub(super) fn refuses<'m>(
        &self,
        topic: TopicId,
        via: &str,
        mut members: impl Iterator<Item = &'m NodeId>,
        now: Timestamp,
    ) -> bool {
        self.get(topic, via).is_some_and(|obstacle| {
            let is_time_up = obstacle.others_try_until().is_some_and(|until| now >= until);
            is_time_up || members.all(|member| obstacle.refused.contains_key(member))
        })
    }

    /// Whether a channel has recently refused another topic than this one, or another node.
    pub(super) fn has_other_refusal(&self, topic: TopicId, via: &str, node: NodeId) -> bool {
        let mut of_channel = self.topics.iter().filter(|((_, channel), _)| channel == via);
        of_channel.any(|((of, _), obstacle)| obstacle.refused.keys().any(|refused| (*of, *refused) != (topic, node)))
    }

    /// Returns when time alone next changes the answer of [`Obstacles::refuses`].
    pub(super) fn next_change(&self, now: Timestamp) -> Option<Timestamp> {
        self.topics.values().filter_map(Obstacle::others_try_until).filter(|until| *until > now).min()
    }

    /// Whether an attempt that has failed now shows that its channel is down.
    pub(super) fn shows_outage(&self, failure: &Failure, now: Timestamp) -> bool {
        let since = self.get(failure.topic, &failure.via).map_or(now, |obstacle| obstacle.since);
        let fails_until = now.plus_millis(i64::from(failure.pause_ms));
        fails_until >= since.plus_millis(DOWN_AFTER) || self.down.contains_key(&failure.via)
    }

    /// Each new topic tries a channel that is down once, unless its `Retry-After` forbids that.
    pub(super) fn is_down(&self, topic: TopicId, via: &str, now: Timestamp) -> bool {
        let is_paused = self.down.get(via).is_some_and(|paused_until| now < *paused_until);
        is_paused || self.get(topic, via).is_some_and(|obstacle| obstacle.is_down)
    }
}

impl Obstacle {
    fn others_try_until(&self) -> Option<Timestamp> {
        self.refused.values().min().map(|first| first.plus_millis(OTHERS_TRY_WITHIN))
    }
}
