//! Writes the records of detection and response to this node's log, in order, retrying until they are accepted.

use std::collections::VecDeque;
use std::fmt::Display;
use std::time::Duration;

use crossbeam_channel::{Sender, TrySendError};
use tokio::sync::oneshot;
use tokio::sync::oneshot::error::TryRecvError;
use vigil_model::limits::{BODY_BYTES_MAX, SUBMISSION_RECORDS_MAX};
use vigil_model::{Class, RecordBuilder, Records, Timestamp};
use vigil_node::Refusal;

use crate::base::clock;
use crate::base::wait::Attempts;
use crate::base::writing::message::{CoreMessage, PendingReceipt, own_submission};

/// How long new blocks gather, so that one round takes many.
pub(super) const GATHER: Duration = Duration::from_millis(50);
/// The pause of a worker that is behind the log or waits for its outbox.
pub(super) const BUSY: Duration = Duration::from_millis(5);
/// How long a shutdown waits for the last records.
const FLUSH_TIMEOUT: Duration = Duration::from_millis(500);
/// Backoff after a refusal that gives no retry delay.
const PAUSE_MS: u64 = 1_000;

/// Records waiting to be written, oldest first.
pub(super) struct Outbox {
    core: Sender<CoreMessage>,
    waiting: VecDeque<Records>,
    flight: Option<PendingReceipt>,
    /// After a refusal: when to try again.
    not_before: Timestamp,
    fields: RecordBuilder,
}

impl Outbox {
    pub(super) fn new(core: Sender<CoreMessage>) -> Outbox {
        let waiting = VecDeque::new();
        let fields = RecordBuilder::new();
        Outbox { core, waiting, flight: None, not_before: Timestamp::MIN, fields }
    }

    /// Returns whether everything has been written.
    pub(super) fn is_empty(&self) -> bool {
        self.waiting.is_empty() && self.flight.is_none()
    }

    /// Polls the result of the last submission and submits the next.
    pub(super) fn advance(&mut self) {
        match self.flight.as_mut().map(oneshot::Receiver::try_recv) {
            Some(Err(TryRecvError::Empty)) => return,
            Some(Ok(Err((refusal, records)))) => self.refused(&refusal, records),
            // Accepted, or the node has stopped.
            Some(Ok(Ok(_)) | Err(TryRecvError::Closed)) | None => {}
        }
        self.flight = None;
        if clock::now() >= self.not_before {
            self.submit();
        }
    }

    /// Writes what is left when the worker ends, but waits only briefly.
    pub(super) fn flush(&mut self) {
        Attempts::every(BUSY).within(FLUSH_TIMEOUT).until_blocking(|| {
            self.advance();
            self.is_empty()
        });
    }

    fn refused(&mut self, refusal: &Refusal, records: Records) {
        // A fenced log never accepts writes again, and waiting for it would also stop the reading.
        if matches!(refusal, Refusal::Fenced(_)) {
            return self.waiting.clear();
        }
        let pause = match refusal {
            Refusal::Busy { retry_after_ms, .. } => *retry_after_ms,
            _ => PAUSE_MS,
        };
        self.not_before = clock::now().plus_millis(i64::try_from(pause).unwrap_or(i64::MAX));
        self.waiting.push_front(records);
    }

    fn submit(&mut self) {
        let Some(records) = self.waiting.pop_front() else { return };
        if records.is_empty() {
            return;
        }
        let (message, answer) = own_submission(Class::Findings, records);
        match self.core.try_send(message) {
            Ok(()) => self.flight = Some(answer),
            Err(TrySendError::Full(CoreMessage::Submit { records, .. })) => self.waiting.push_front(records),
            // The core thread has stopped.
            Err(_) => {}
        }
    }
}

impl vigil_watch::Outbox for Outbox {
    fn push(&mut self, time: Timestamp, write: impl FnOnce(&mut RecordBuilder)) {
        let mut fields = std::mem::take(&mut self.fields);
        fields.clear();
        write(&mut fields);
        self.add(|records| records.push(&mut fields, time, false));
        self.fields = fields;
    }

    fn add<E: Display>(&mut self, write: impl FnOnce(&mut Records) -> Result<(), E>) {
        let mut fresh = Records::new();
        if let Err(error) = write(&mut fresh) {
            return tracing::error!(%error, "a malformed finding was dropped");
        }
        let fits = |records: &&mut Records| {
            records.len() + fresh.len() <= SUBMISSION_RECORDS_MAX
                && records.bytes().len() + fresh.bytes().len() <= BODY_BYTES_MAX
        };
        match self.waiting.back_mut().filter(fits) {
            Some(records) => records.append(&fresh),
            None => self.waiting.push_back(fresh),
        }
    }
}

#[cfg(test)]
mod tests {
    use vigil_model::Value;
    use vigil_watch::Outbox as _;

    use super::*;

    #[test]
    fn queued_records_are_batched_within_submission_limits() {
        let (core, _messages) = crossbeam_channel::bounded(1);
        let mut outbox = Outbox::new(core);
        let text = "x".repeat(100_000);
        for _ in 0..5 {
            outbox.push(Timestamp(0), |fields| fields.push("text", Value::Str(&text)));
        }
        assert_eq!(outbox.waiting.iter().map(Records::len).collect::<Vec<_>>(), [2, 2, 1]);
    }

    #[test]
    fn a_fenced_log_is_offered_nothing_again() {
        let (core, _messages) = crossbeam_channel::bounded(1);
        let mut outbox = Outbox::new(core);
        outbox.push(Timestamp(0), |fields| fields.push("text", Value::Str("x")));
        outbox.refused(&Refusal::Fenced("a clone".to_owned()), Records::new());
        assert!(outbox.is_empty());
    }
}
