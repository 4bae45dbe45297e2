//! Limits how fast this node sends to each channel, and merges the overflow into bundles.
//!
//! Nothing is queued here: a notification that has to wait simply stays due. The notifications in a bundle keep their own
//! records and threads, and only share one message and its outcome.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use vigil_model::{Hash, NoticeId, Timestamp};

use super::delivery_state::STALE;
use super::survey::Survey;
use super::topic::Topic;
use super::{Effect, render};
use crate::channel::{Pace, pace_of};
use crate::incidents::Case;
use crate::notice::Notice;
use crate::settings::Settings;

/// Upper bound on a delay requested by a receiver.
pub(super) const RETRY_AFTER_MAX: i64 = 3_600_000;
/// How long a node leaves its turn to members that are working off a backlog one message at a time.
const BACKLOG_WAIT_MAX: i64 = 5 * 60_000;
/// The longest pace after a failed attempt, which has disturbed no one.
const AFTER_FAILURE_MAX: i64 = 2_000;
/// How long a channel must have been free before a message of no route may use it, so that pages go first.
const PAGES_FIRST: i64 = 500;

#[derive(Debug, Default)]
pub(super) struct Pacer {
    /// Keyed by channel id.
    limits: BTreeMap<String, Limit>,
    /// The bundles in flight: when each was sent, and the notifications in it.
    bundles: BTreeMap<NoticeId, (Timestamp, BTreeSet<NoticeId>)>,
}

#[derive(Debug)]
struct Limit {
    pace: Pace,
    /// When the next message may be sent. The further it lies in the past, the more of the burst is available.
    next_at: Timestamp,
    /// The end of the latest `Retry-After` that any member got.
    paused_until: Timestamp,
    /// When another member was last seen sending.
    used_by_peer_at: Timestamp,
}

/// The fields of an [`Effect::Send`] to a known channel.
struct Message {
    first: Option<String>,
    id: NoticeId,
    notice: Box<Notice>,
}

/// Returns the topics in the order in which they may use up a pace, so that a backlog never delays a graver incident.
pub(super) fn most_severe_first(survey: &Survey) -> Vec<&Topic> {
    let mut topics: Vec<&Topic> = survey.topics.values().collect();
    topics.sort_by_cached_key(|topic| {
        let incidents = topic.entries.iter().map(|entry| &survey.incidents[entry.incident]);
        let ongoing = incidents.filter(|incident| !incident.state.is_over());
        Reverse(ongoing.map(|incident| incident.case.episode.severity).max())
    });
    topics
}

impl Limit {
    fn new(pace: Pace) -> Limit {
        Limit { pace, next_at: Timestamp::MIN, paused_until: Timestamp::MIN, used_by_peer_at: Timestamp::MIN }
    }

    /// Returns what `next_at` would be after one more message.
    fn after_message(&self, now: Timestamp) -> Timestamp {
        let with_full_burst = now.plus_millis(-self.pace.interval * (self.pace.burst - 1));
        self.next_at.max(with_full_burst).plus_millis(self.pace.interval)
    }
}

impl Pacer {
    pub(super) fn new(settings: &Settings) -> Pacer {
        let mut pacer = Pacer::default();
        pacer.configure(settings);
        pacer
    }

    pub(super) fn configure(&mut self, settings: &Settings) {
        self.limits.retain(|via, _| settings.present_or_former(via).is_some());
        for (via, receiver) in &settings.receivers {
            let pace = pace_of(&receiver.channel);
            self.limits.entry(via.clone()).or_insert_with(|| Limit::new(pace)).pace = pace;
        }
    }

    /// Forgets all times, after the clock was set back.
    pub(super) fn reset(&mut self) {
        self.limits.values_mut().for_each(|limit| *limit = Limit::new(limit.pace));
    }

    /// Returns the earliest time at which this node may send a notification that has been due since `due`. `wait` is how
    /// long it lets the members before it go first. They are held back too, so it counts from when they are free.
    pub(super) fn earliest(&self, via: &str, due: Timestamp, wait: i64) -> Timestamp {
        let Some(limit) = self.limits.get(via) else { return Timestamp::MIN };
        let mut free_at = limit.paused_until;
        if wait > 0 && limit.pace.interval > 0 {
            let longest_hold = if limit.pace.bundles { limit.pace.interval } else { BACKLOG_WAIT_MAX };
            let peer_free_at = limit.used_by_peer_at.plus_millis(limit.pace.interval);
            free_at = free_at.max(peer_free_at.min(due.max(free_at).plus_millis(longest_hold)));
        }
        free_at.plus_millis(wait).max(limit.next_at)
    }

    /// Counts a message that no route causes, or else returns when to ask again.
    pub(super) fn admit_message(&mut self, via: &str, now: Timestamp) -> Result<(), Timestamp> {
        let Some(limit) = self.limits.get_mut(via) else { return Ok(()) };
        let free_at = limit.next_at.plus_millis(PAGES_FIRST.min(limit.pace.interval)).max(limit.paused_until);
        if now < free_at {
            return Err(free_at);
        }
        limit.next_at = limit.after_message(now);
        Ok(())
    }

    pub(super) fn note_peer(&mut self, via: &str, now: Timestamp) {
        if let Some(limit) = self.limits.get_mut(via) {
            limit.used_by_peer_at = now;
        }
    }

    /// Applies a `Retry-After` of `millis` to all notifications of a channel.
    pub(super) fn pause(&mut self, via: &str, from: Timestamp, millis: i64) {
        if let Some(limit) = self.limits.get_mut(via)
            && millis > 0
        {
            limit.paused_until = limit.paused_until.max(from.plus_millis(millis.min(RETRY_AFTER_MAX)));
        }
    }

    pub(super) fn note_failure(&mut self, via: &str, now: Timestamp) {
        if let Some(limit) = self.limits.get_mut(via) {
            limit.next_at = limit.next_at.min(now.plus_millis(AFTER_FAILURE_MAX));
        }
    }

    /// Counts a message that was just decided, unless [`Pacer::bundle`] will.
    pub(super) fn count(&mut self, effects: &[Effect], now: Timestamp) {
        if let Some(Effect::Send { receiver, .. }) = effects.last()
            && let Some(limit) = self.limits.get_mut(receiver)
            && !limit.pace.bundles
        {
            limit.next_at = limit.after_message(now);
        }
    }

    /// Returns the effects of one evaluation, with the messages beyond each channel's pace merged.
    pub(super) fn bundle(&mut self, decided: Vec<Effect>, now: Timestamp) -> Vec<Effect> {
        self.bundles.retain(|_, (since, _)| now < since.plus_millis(STALE));
        let bundles = |via: &str| self.limits.get(via).is_some_and(|limit| limit.pace.bundles);
        let mut effects = Vec::new();
        let mut alike: BTreeMap<_, Vec<Message>> = BTreeMap::new();
        for effect in decided {
            match effect {
                Effect::Send { receiver, first, id, notice } if bundles(&receiver) => {
                    let key = (
                        receiver,
                        notice.status,
                        notice.remaining.clone(),
                        notice.rule.starts_with(Case::DRILL_ORIGIN),
                    );
                    alike.entry(key).or_default().push(Message { first, id, notice });
                }
                other => effects.push(other),
            }
        }
        for ((via, ..), messages) in alike {
            for Message { first, id, notice } in self.within_pace(&via, messages, now) {
                effects.push(Effect::Send { receiver: via.clone(), first, id, notice });
            }
        }
        effects
    }

    /// The most severe messages stay as they are. The last one that the pace allows takes all the rest.
    fn within_pace(&mut self, via: &str, mut messages: Vec<Message>, now: Timestamp) -> Vec<Message> {
        let Some(limit) = self.limits.get_mut(via) else { return messages };
        limit.next_at = limit.after_message(now);
        let mut allowed = 1;
        while allowed < messages.len() && limit.next_at <= now {
            limit.next_at = limit.after_message(now);
            allowed += 1;
        }
        if allowed < messages.len() {
            messages.sort_by_key(|message| (Reverse(message.notice.severity), message.notice.from));
            let overflow = messages.split_off(allowed - 1);
            messages.push(self.merge(overflow, now));
        }
        messages
    }

    fn merge(&mut self, messages: Vec<Message>, now: Timestamp) -> Message {
        let ids: BTreeSet<NoticeId> = messages.iter().map(|message| message.id).collect();
        let hash = Hash::of("vigil bundle v1", &ids.iter().flat_map(|id| id.0).collect::<Vec<u8>>());
        let id = NoticeId(std::array::from_fn(|at| hash.0[at]));
        self.bundles.insert(id, (now, ids));
        let notice = render::bundle(id, messages.into_iter().map(|message| *message.notice));
        Message { first: None, id, notice: Box::new(notice) }
    }

    /// Returns the notifications that the outcome of a message applies to.
    pub(super) fn unbundle(&mut self, id: NoticeId) -> BTreeSet<NoticeId> {
        self.bundles.remove(&id).map_or_else(|| BTreeSet::from([id]), |(_, ids)| ids)
    }
}
