//! Handles the outcome of a notification: records it, retries, or hands it over.
//!
//! While a receiver is down, one node retries after 1, 2, 4 and 8 seconds, then every 15 seconds. The next node in line
//! may send a duplicate if recording a delivery takes longer than a turn (5 to 30 seconds).

use vigil_model::{NoticeId, Timestamp};

use super::delivery_state::{CLAIM_DURATION, DeliveryState, Flight, FlightStage, TRIES_PER_TURN, backoff};
use super::{Effect, Notifier, RECORDED_WITHIN};
use crate::action::{ActionKind, Failure};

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
}

/// Upper bound on a delay requested by a receiver.
const RETRY_AFTER_MAX: i64 = 3_600_000;

impl Notifier {
    /// Handles an outcome. It is ignored if the notification is no longer in flight.
    pub(super) fn outcome(&mut self, notice: NoticeId, outcome: Outcome, now: Timestamp, effects: &mut Vec<Effect>) {
        let awaits_it = |delivery: &DeliveryState| {
            let flight = delivery.flight.as_ref();
            flight.is_some_and(|flight| flight.notice_record.notice == notice && flight.stage == FlightStage::Sending)
        };
        let Some((&topic, delivery)) = self.deliveries.iter_mut().find(|(_, delivery)| awaits_it(delivery)) else {
            return;
        };
        // Taken out while the methods below borrow `self`.
        let mut delivery = std::mem::take(delivery);
        let flight = delivery.flight.take().expect("the delivery was found by its flight");
        match outcome {
            Outcome::Delivered(handle) => {
                self.append(ActionKind::Sent(flight.notice_record.clone()), &bounded(handle), now, effects);
                // Until the record is in the log, the state still says that the notification is due.
                delivery.flight = Some(Flight { stage: FlightStage::Recording, since: now, ..flight });
            }
            Outcome::Failed(retry_after, response) => {
                self.attempt_failed(&mut delivery, &flight, retry_after, response, now, effects);
            }
            Outcome::Refused(response) => self.attempt_refused(&mut delivery, &flight, response, now, effects),
        }
        self.deliveries.insert(topic, delivery);
    }

    /// Waits for the notification in flight, which blocks others of its topic. Returns when to check again.
    pub(super) fn wait_for_flight(
        &self,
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
                self.append(ActionKind::Sent(flight.notice_record.clone()), "", now, effects);
                Some(now.plus_millis(RECORDED_WITHIN))
            }
        }
    }

    /// Plans the next try, and tells the other members if this node's claim changes.
    fn attempt_failed(
        &self,
        delivery: &mut DeliveryState,
        flight: &Flight,
        retry_after: Option<i64>,
        response: String,
        now: Timestamp,
        effects: &mut Vec<Effect>,
    ) {
        let via = &flight.notice_record.via;
        let tries = delivery.tries(&self.me, via).saturating_add(1);
        let requested_pause = retry_after.unwrap_or(0).clamp(0, RETRY_AFTER_MAX);
        let own_pause = backoff(tries, &flight.notice_record.topic, &self.me);
        let next_try = now.plus_millis(requested_pause.max(own_pause));
        delivery.next_try = Some(next_try);

        // The next member may have a better network path, but a `Retry-After` applies to all members.
        let hands_over = tries.is_multiple_of(TRIES_PER_TURN) && retry_after.is_none();
        let claimed_until = delivery.claimed_until(&self.me).unwrap_or(Timestamp::MIN);
        let claim_covers_next_try = claimed_until > next_try.plus_millis(self.time_limit(via));
        if claim_covers_next_try && !hands_over {
            // The others wait long enough already, so the log needs no record of this failure.
            delivery.failed(self.me, via, tries, claimed_until);
            return;
        }
        let until = if hands_over { now } else { next_try.plus_millis(CLAIM_DURATION) };
        delivery.failed(self.me, via, tries, until);
        let goes_on_ms = (until.0.saturating_sub(now.0) / 1_000_000).clamp(0, i64::from(u32::MAX)) as u32;
        let failure = Failure { goes_on_ms, ..failure(flight, tries) };
        self.append(ActionKind::Failed(failure), &bounded(response), now, effects);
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
        let via = &flight.notice_record.via;
        let tries = delivery.tries(&self.me, via).saturating_add(1);
        self.refused.entry((flight.notice_record.topic, via.clone())).or_default().insert(self.me, now);
        delivery.failed(self.me, via, tries, now);
        let failure = Failure { refused: true, ..failure(flight, tries) };
        self.append(ActionKind::Failed(failure), &bounded(response), now, effects);
    }
}

/// Returns the record of a failure that ends this node's claim and is no refusal.
fn failure(flight: &Flight, tries: u32) -> Failure {
    Failure {
        notice: flight.notice_record.notice,
        topic: flight.notice_record.topic,
        via: flight.notice_record.via.clone(),
        tries,
        goes_on_ms: 0,
        refused: false,
    }
}

/// Truncates a receiver's untrusted response.
fn bounded(text: String) -> String {
    const RESPONSE_CHARS_MAX: usize = 200;
    text.chars().take(RESPONSE_CHARS_MAX).collect()
}
