//! Sends a message that no route causes, where and when the notifier says.

use std::sync::Arc;
use std::time::{Duration, Instant};

use vigil_respond::{Dispatch, Envelope, KeptMessage, MessageKind, Notice, Outcome};

use super::{Call, CallQueue, IncidentService, Responder};
use crate::alerts::state::AlertState;
use crate::base::task::spawn;
use crate::base::{clock, wait};

/// How long a sender without a deadline of its own waits for a channel's pace.
const PATIENCE: Duration = Duration::from_secs(20);
/// How often and for how long a lost message is offered to its fallbacks.
const RESEND_EVERY: Duration = Duration::from_secs(15);
const RESEND_FOR: Duration = Duration::from_secs(60 * 60);
const NOTIFIER_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Clone)]
pub(crate) struct Messenger {
    pub(super) calls: CallQueue,
    state: Arc<AlertState>,
}

impl IncidentService {
    pub(crate) fn messenger(&self) -> Messenger {
        Messenger { calls: self.calls.clone(), state: self.state.clone() }
    }
}

impl Responder {
    pub(super) fn messenger(&self) -> Messenger {
        Messenger { calls: self.context.calls.clone(), state: self.context.state.clone() }
    }
}

impl Messenger {
    /// Makes one attempt at a message that is not worth waking anybody.
    pub(crate) fn inform(&self, channel: &str, notice: &Notice) -> Outcome {
        self.send(&Envelope::new(&notice.id, channel, MessageKind::Information), notice)
    }

    /// Blocks for one attempt. The caller tries again after [`Outcome::Failed`], with the same envelope.
    pub(crate) fn send(&self, envelope: &Envelope, notice: &Notice) -> Outcome {
        let (_via, outcome) = self.send_by(Instant::now() + PATIENCE, envelope, notice, None);
        outcome
    }

    /// Repeats a lost message in the background, since its sender has moved on.
    pub(super) fn resend(self, message: KeptMessage) {
        let resend = move || {
            let is_settled = || !matches!(self.send(&message.envelope, &message.notice), Outcome::Failed(..));
            wait::Attempts::every(RESEND_EVERY).within(RESEND_FOR).until_blocking(is_settled);
        };
        if let Err(error) = spawn("vigil-deliver", resend) {
            tracing::warn!(%error, "cannot repeat a message that was not delivered");
        }
    }

    /// Begins nothing after `deadline`. It also returns the channel that has answered, unless the message was held back.
    pub(crate) fn send_by(
        &self,
        deadline: Instant,
        envelope: &Envelope,
        notice: &Notice,
        first: Option<&str>,
    ) -> (Option<String>, Outcome) {
        loop {
            let via = match self.wait_for_channel(envelope, deadline) {
                Ok(via) => via,
                Err(failure) => return (None, failure),
            };
            // An address and a thread mean nothing to a fallback.
            let is_intended = via == envelope.channel();
            let notice = Notice { address: notice.address.clone().filter(|_| is_intended), ..notice.clone() };
            let notice = self.with_links(notice, via.clone());
            let receivers = self.state.alerting.receivers();
            let outcome = self.state.courier.attempt(&receivers, &via, &notice, first.filter(|_| is_intended));
            if let Some(outcome) = self.settle(envelope.clone(), notice, via.clone(), outcome) {
                return (Some(via), outcome);
            }
        }
    }

    fn wait_for_channel(&self, envelope: &Envelope, deadline: Instant) -> Result<String, Outcome> {
        while Instant::now() < deadline {
            let envelope = envelope.clone();
            let millis = match self.ask(move |responder| responder.notifier.dispatch(&envelope, clock::now())) {
                Some(Dispatch::Via(via)) => return Ok(via),
                Some(Dispatch::Wait(millis)) => millis,
                None => return Err(Outcome::Failed(None, "alerting is busy or restarting".to_owned())),
            };
            let pause = Duration::from_millis(millis.unsigned_abs());
            if Instant::now() + pause >= deadline {
                return Err(Outcome::Failed(Some(millis), "held back by the receiver's rate limit".to_owned()));
            }
            wait::before_retry_blocking(pause);
        }
        Err(Outcome::Failed(None, "the time for the attempt has passed".to_owned()))
    }

    /// Adds the links to the runbook and for acknowledging.
    fn with_links(&self, notice: Notice, channel: String) -> Notice {
        let mut linked = notice.clone();
        let link = move |responder: &mut Responder| {
            responder.add_links(&mut linked);
            linked.acknowledge_url = responder.acknowledge_url(&linked, &channel);
            linked
        };
        self.ask(link).unwrap_or(notice)
    }

    fn settle(&self, envelope: Envelope, notice: Notice, via: String, outcome: Outcome) -> Option<Outcome> {
        let reported = outcome.clone();
        let settle = move |responder: &mut Responder| {
            let settled =
                responder.notifier.settle(&envelope, notice, &via, reported, clock::now(), &mut responder.effects);
            responder.perform_effects();
            settled
        };
        self.ask(settle).unwrap_or(Some(outcome))
    }

    fn ask<T: Send + 'static>(&self, work: impl FnOnce(&mut Responder) -> T + Send + 'static) -> Option<T> {
        let (reply, answer) = crossbeam_channel::bounded(1);
        self.calls.send(Call::Run(Box::new(move |responder| drop(reply.send(work(responder))))));
        answer.recv_timeout(NOTIFIER_TIMEOUT).ok()
    }
}
