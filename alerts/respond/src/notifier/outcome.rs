//! Handles the outcome of a notification: records it, retries, or hands it over.
//!
//! While a receiver is down, one node retries after 1, 2, 4 and 8 seconds, then every 15 seconds. The next node in line
//! may send a duplicate if recording a delivery takes longer than a turn (5 to 30 seconds).
//!
//! A node whose attempt has hung hands over at once. It does so only after the attempt has failed, so a receiver that is
//! merely slow is not notified twice.

use std::collections::BTreeSet;

use vigil_model::{NoticeId, Timestamp, TopicId};

use super::delivery_state::{CLAIM_DURATION, DeliveryState, Flight, FlightStage, HUNG_AFTER, TRIES_PER_TURN, backoff};
use super::pacing::RETRY_AFTER_MAX;
use super::{Effect, Notifier, RECORDED_WITHIN, follow_up};
use crate::action::{ActionKind, Failure, FollowUp, NoticeRecord};
use crate::channel::RecipientKey;
use crate::notice::Status;

/// The outcome of a delivery attempt.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// Accepted, with the receiver's handle for the message or an empty string.
    Delivered(String),
    /// No response, rate-limited (429) or a server error (5xx), with the `Retry-After` delay in milliseconds and the
    /// message.
    Failed(Option<i64>, String),
    /// Rejected permanently (any other 4xx), with the message.
    Refused(String),
    /// Accepted for some of its recipients only.
    Partial(Shortfall),
}

/// The recipients that a notification has not reached, though others have it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shortfall {
    /// Those that may be tried again.
    pub remaining: BTreeSet<RecipientKey>,
    /// Whether any was rejected permanently.
    pub has_refusal: bool,
    pub why: String,
}

impl Outcome {
    /// Rewrites the explanation of a failure.
    pub fn map_reason(self, rewrite: impl FnOnce(String) -> String) -> Outcome {
        match self {
            Outcome::Delivered(handle) => Outcome::Delivered(handle),
            Outcome::Failed(wait, why) => Outcome::Failed(wait, rewrite(why)),
            Outcome::Refused(why) => Outcome::Refused(rewrite(why)),
            Outcome::Partial(shortfall) => Outcome::Partial(Shortfall { why: rewrite(shortfall.why), ..shortfall }),
        }
    }

    /// Masks a person's name that the receiver has echoed. Outcomes are recorded where nothing can be erased.
    pub fn without_name(self, name: &str) -> Outcome {
        match self {
            Outcome::Delivered(handle) => Outcome::Delivered(mask_word(&handle, name)),
            other => other.map_reason(|why| mask_word(&why, name)),
        }
    }
}

/// Masks `word` wherever it is not part of a longer one.
fn mask_word(text: &str, word: &str) -> String {
    let mut masked = String::new();
    let mut copied = 0;
    for (start, _) in text.match_indices(word) {
        let end = start + word.len();
        let is_part = text[..start].ends_with(char::is_alphanumeric) || text[end..].starts_with(char::is_alphanumeric);
        if !is_part && !word.is_empty() {
            masked.push_str(&text[copied..start]);
            masked.push_str("***");
            copied = end;
        }
    }
    masked + &text[copied..]
}

impl Notifier {
    /// Handles an outcome. It is ignored if the notification is no longer in flight.
    pub(super) fn outcome(&mut self, notice: NoticeId, outcome: Outcome, now: Timestamp, effects: &mut Vec<Effect>) {
        let notices = self.pacer.unbundle(notice);
        let is_sending = |topic: &TopicId| {
            let flight = self.deliveries.get(topic).and_then(|delivery| delivery.flight.as_ref());
            flight.is_some_and(|flight| flight.stage == FlightStage::Sending)
        };
        let in_flight = notices.iter().filter_map(|notice| self.in_flight.get(notice)).flatten();
        let topics: BTreeSet<TopicId> = in_flight.copied().filter(is_sending).collect();
        let flight = topics.first().and_then(|topic| self.deliveries.get(topic)?.flight.as_ref());
        if let (Outcome::Delivered(_), Some(flight)) = (&outcome, flight) {
            self.end_outage(flight.notice_record.topic, &flight.notice_record.via, now, effects);
        }
        for topic in topics {
            self.end_flight(topic, outcome.clone(), now, effects);
        }
    }

    fn end_flight(&mut self, topic: TopicId, outcome: Outcome, now: Timestamp, effects: &mut Vec<Effect>) {
        // Taken out while the methods below borrow `self`.
        let mut delivery = self.deliveries.remove(&topic).unwrap_or_default();
        let flight = delivery.flight.take().expect("the delivery was found by its flight");
        match outcome {
            Outcome::Delivered(handle) => {
                self.uplink.note_delivery(now);
                let handle = if flight.follow_up.is_none() { bounded(handle) } else { String::new() };
                self.append(flight.success(), &handle, now, effects);
                // Until the record is in the log, the state still says that the notification is due.
                delivery.flight = Some(Flight { stage: FlightStage::Recording, since: now, ..flight });
            }
            Outcome::Partial(shortfall) => delivery.flight = Some(self.reached_some(flight, shortfall, now, effects)),
            Outcome::Failed(retry_after, response) => {
                self.pacer.note_failure(&flight.notice_record.via, now);
                self.pacer.pause(&flight.notice_record.via, now, retry_after.unwrap_or(0));
                self.attempt_failed(&mut delivery, &flight, retry_after, response, now, effects);
            }
            Outcome::Refused(response) if self.is_end_for_former_receiver(&flight) => {
                self.give_up_former_receiver(&mut delivery, &flight, response, now, effects);
            }
            Outcome::Refused(response) => self.attempt_refused(&mut delivery, &flight, response, now, effects),
        }
        self.deliveries.insert(topic, delivery);
    }

    /// Records the notification as sent, so that its thread goes on for those who have it, and who is still missing.
    fn reached_some(
        &self,
        mut flight: Flight,
        shortfall: Shortfall,
        now: Timestamp,
        effects: &mut Vec<Effect>,
    ) -> Flight {
        let why = bounded(shortfall.why);
        let remaining = FollowUp::Remaining(shortfall.remaining);
        let record = follow_up::record_after(&flight.notice_record);
        // First, so that a crash in between causes a duplicate and no loss.
        self.append(ActionKind::FollowUp(record, remaining.clone()), &why, now, effects);
        match &mut flight.follow_up {
            Some(follow_up) => *follow_up = remaining,
            None => self.append(flight.success(), "", now, effects),
        }
        if shortfall.has_refusal && !self.is_end_for_former_receiver(&flight) {
            self.append(ActionKind::Failed(loss(&flight.notice_record, true)), &why, now, effects);
        }
        Flight { stage: FlightStage::Recording, since: now, ..flight }
    }

    /// Waits for the notification in flight, which blocks others of its topic. Returns when to check again.
    pub(super) fn wait_for_flight(
        &mut self,
        delivery: &mut DeliveryState,
        now: Timestamp,
        effects: &mut Vec<Effect>,
    ) -> Option<Timestamp> {
        let flight = delivery.flight.as_mut()?;
        let time_limit = match flight.stage {
            FlightStage::Sending => self.time_limit(&flight.notice_record.via),
            FlightStage::Recording => RECORDED_WITHIN,
        };
        let deadline = flight.since.plus_millis(time_limit);
        if now < deadline {
            return Some(deadline);
        }
        match flight.stage {
            FlightStage::Sending => {
                let flight = delivery.flight.take()?;
                self.attempt_failed(delivery, &flight, None, "no answer".to_owned(), now, effects);
                delivery.next_try
            }
            FlightStage::Recording => {
                // The receiver has the notification, so only the record is repeated.
                flight.since = now;
                self.append(flight.success(), "", now, effects);
                Some(now.plus_millis(RECORDED_WITHIN))
            }
        }
    }

    /// Plans the next try, and tells the other members if this node's claim changes.
    fn attempt_failed(
        &mut self,
        delivery: &mut DeliveryState,
        flight: &Flight,
        retry_after: Option<i64>,
        response: String,
        now: Timestamp,
        effects: &mut Vec<Effect>,
    ) {
        let via = &flight.notice_record.via;
        let mut failure = self.next_failure(delivery, flight);
        let tries = failure.attempts();
        let requested_pause = retry_after.unwrap_or(0).clamp(0, RETRY_AFTER_MAX);
        let own_pause = backoff(tries, &flight.notice_record.topic, &self.me);
        let next_try = now.plus_millis(requested_pause.max(own_pause));
        delivery.next_try = Some(next_try);

        failure.pause_ms = requested_pause as u32;
        // What follows a notification may fail for one recipient alone.
        failure.down = flight.follow_up.is_none() && self.obstacles.shows_outage(&failure, now);
        if failure.down && self.is_end_for_former_receiver(flight) {
            return self.give_up_former_receiver(delivery, flight, response, now, effects);
        }
        let goes_down = failure.down && !self.obstacles.is_down(failure.topic, via, now);
        self.obstacles.note_failure(&failure, self.me, now);
        if self.is_cut_off() {
            self.uplink.note_failure_while_cut_off(failure.topic, now);
        }

        // The next member may have a better network path, but a `Retry-After` applies to all members.
        let may_hand_over = retry_after.is_none();
        let claimed_until = delivery.claimed_until(&self.me).unwrap_or(Timestamp::MIN);
        let claim_covers_next_try = claimed_until > next_try.plus_millis(self.time_limit(via));
        let until = if may_hand_over && failure.tries.is_multiple_of(TRIES_PER_TURN) {
            now
        } else if may_hand_over && self.ends_turn_early(flight, now) {
            forfeit_rest_of_turn(&mut failure);
            // The next member keeps the pause, in case the receiver is overloaded.
            next_try
        } else if claim_covers_next_try && requested_pause == 0 && !goes_down {
            // The others wait long enough already, so the log needs no record of this failure.
            delivery.failed(self.me, &failure, claimed_until);
            return;
        } else {
            next_try.plus_millis(CLAIM_DURATION)
        };
        delivery.failed(self.me, &failure, until);
        let goes_on_ms = (until.0.saturating_sub(now.0) / 1_000_000).clamp(0, i64::from(u32::MAX)) as u32;
        self.record_failure(Failure { goes_on_ms, ..failure }, response, now, effects);
    }

    pub(super) fn record_failure(&self, failure: Failure, response: String, now: Timestamp, effects: &mut Vec<Effect>) {
        // A node that is cut off opens no incident about the receiver: its own uplink is the likely cause.
        let failure = Failure { down: failure.down && !self.is_cut_off(), ..failure };
        self.append(ActionKind::Failed(failure), &bounded(response), now, effects);
    }

    /// Whether a failed attempt has hung, and another member should make the next one.
    fn ends_turn_early(&self, flight: &Flight, now: Timestamp) -> bool {
        let has_hung = now >= flight.since.plus_millis(HUNG_AFTER);
        // The attempts of a follow-up are not recorded, so only this node's claim keeps all from trying at once.
        has_hung && flight.follow_up.is_none() && self.reachable_peers().next().is_some()
    }

    /// Returns the record of one more failed attempt of this node.
    fn next_failure(&self, delivery: &DeliveryState, flight: &Flight) -> Failure {
        let via = &flight.notice_record.via;
        let tries = delivery.tries(&self.me, via).saturating_add(1);
        Failure { forfeited: delivery.forfeited(&self.me, via), ..failure(&flight.notice_record, tries) }
    }

    fn is_end_for_former_receiver(&self, flight: &Flight) -> bool {
        let NoticeRecord { status, via, .. } = &flight.notice_record;
        *status == Status::Resolved && self.settings.former_receivers.contains_key(via)
    }

    /// Records the failure without an incident. A receiver is often removed because it no longer works.
    fn give_up_former_receiver(
        &mut self,
        delivery: &mut DeliveryState,
        flight: &Flight,
        response: String,
        now: Timestamp,
        effects: &mut Vec<Effect>,
    ) {
        let failure = self.next_failure(delivery, flight);
        delivery.failed(self.me, &failure, now);
        self.record_failure(failure, response, now, effects);
        self.settings.former_receivers.remove(&flight.notice_record.via);
    }

    /// Gives up this node's claim at once, so that a fallback or another member can take over.
    fn attempt_refused(
        &mut self,
        delivery: &mut DeliveryState,
        flight: &Flight,
        response: String,
        now: Timestamp,
        effects: &mut Vec<Effect>,
    ) {
        let failure = Failure { refused: true, ..self.next_failure(delivery, flight) };
        self.obstacles.note_failure(&failure, self.me, now);
        delivery.failed(self.me, &failure, now);
        self.record_failure(failure, response, now, effects);
    }
}

/// Counts the turn's remaining tries as used. That moves this node to the end of the order, in earlier releases too.
fn forfeit_rest_of_turn(failure: &mut Failure) {
    let rest = TRIES_PER_TURN - failure.tries % TRIES_PER_TURN;
    failure.tries = failure.tries.saturating_add(rest);
    failure.forfeited = failure.forfeited.saturating_add(rest);
}

/// The topic of a [`loss`]. A real one would be blocked for later notifications and other recipients too.
pub(super) const LOSS_TOPIC: TopicId = TopicId([0; 16]);

/// Returns the record that a sent notification will never reach one of its recipients. If `refused`, it opens an incident.
pub(super) fn loss(sent: &NoticeRecord, refused: bool) -> Failure {
    Failure { topic: LOSS_TOPIC, refused, ..failure(sent, 1) }
}

/// Returns the record of a failure that ends this node's claim and is no refusal.
pub(super) fn failure(record: &NoticeRecord, tries: u32) -> Failure {
    Failure {
        notice: record.notice,
        topic: record.topic,
        via: record.via.clone(),
        tries,
        forfeited: 0,
        goes_on_ms: 0,
        pause_ms: 0,
        refused: false,
        down: false,
    }
}

/// Truncates a receiver's untrusted response.
fn bounded(text: String) -> String {
    const RESPONSE_CHARS_MAX: usize = 200;
    text.chars().take(RESPONSE_CHARS_MAX).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_echoed_name_is_masked() {
        for outcome in [Outcome::Refused, Outcome::Delivered] {
            let echoed = outcome(r#"cannot read ["ann"]: taken by ann"#.to_owned());
            assert_eq!(echoed.without_name("ann"), outcome(r#"cannot read ["***"]: taken by ***"#.to_owned()));
        }
    }
}
