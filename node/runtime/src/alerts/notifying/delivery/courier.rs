//! Remembers the channels whose last delivery from this process failed, so that `vigil doctor` need not page anybody.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use vigil_backend::ProblemStatus;
use vigil_client::Outbound;
use vigil_model::Timestamp;
use vigil_respond::channel::{Receipt, Receivers};
use vigil_respond::people::split_channel;
use vigil_respond::{Inquiry, Notice, Outcome, REFUSED_RULE, Settings};

use crate::base::clock;
use crate::base::wait::Attempts;

/// How long a test waits for the provider to say what became of it.
const RECEIPT_WAIT: Duration = Duration::from_secs(10);
const RECEIPT_POLL_INTERVAL: Duration = Duration::from_secs(1);

/// What became of a delivery that may succeed later.
const FAILED: &str = "failed";

/// Sends notifications and tests. Clones share what they remember.
#[derive(Clone)]
pub(crate) struct Courier {
    outbound: Outbound,
    /// By channel.
    failures: Arc<Mutex<BTreeMap<String, Failure>>>,
}

/// The receiver's reason is left out: it may repeat the notification, and every reader sees the status.
struct Failure {
    at: Timestamp,
    what: &'static str,
}

impl Courier {
    pub(crate) fn new(outbound: Outbound) -> Courier {
        Courier { outbound, failures: Arc::default() }
    }

    /// Sends a notification once and waits for the response.
    pub(crate) fn attempt(
        &self,
        receivers: &Receivers,
        channel: &str,
        notice: &Notice,
        first: Option<&str>,
    ) -> Outcome {
        let outcome = super::attempt(receivers, &self.outbound, channel, notice, first);
        let what = match outcome {
            Outcome::Delivered(_) => {
                self.failures.lock().remove(channel);
                return outcome;
            }
            Outcome::Failed(..) => FAILED,
            Outcome::Refused(_) => "was refused",
            Outcome::Partial(_) => "reached only some recipients",
        };
        self.failures.lock().insert(channel.to_owned(), Failure { at: clock::now(), what });
        outcome
    }

    /// Asks once what became of a message.
    pub(crate) fn inquire(&self, receivers: &Receivers, inquiry: &Inquiry) -> Option<Receipt> {
        let Inquiry { channel, handle } = inquiry;
        let receiver = receivers.get(channel)?;
        let receipt = receiver.receipt(&super::http::send(&receiver.inquiry(handle)?, &self.outbound).answer())?;
        if let Receipt::Lost(report) = &receipt {
            tracing::warn!(report = report.note, "a notification was accepted, but not delivered");
            self.failures.lock().insert(channel.clone(), Failure { at: clock::now(), what: "reached no one" });
        }
        Some(receipt)
    }

    /// Asks for a few seconds, if the provider can be asked.
    pub(crate) fn wait_for_receipt(&self, receivers: &Receivers, inquiry: &Inquiry) -> Option<Receipt> {
        receivers.get(&inquiry.channel)?.inquiry(&inquiry.handle)?;
        let mut receipt = None;
        Attempts::every(RECEIPT_POLL_INTERVAL).within(RECEIPT_WAIT).until_blocking(|| {
            receipt = self.inquire(receivers, inquiry);
            matches!(receipt, Some(Receipt::Delivered | Receipt::Lost(_)))
        });
        receipt
    }

    /// Forgets the failures since this node was cut off. They say nothing about the channels, unlike refusals.
    pub(crate) fn forget_failures_since(&self, cut_off: Timestamp) {
        self.failures.lock().retain(|_, failure| failure.what != FAILED || failure.at < cut_off);
    }

    /// Returns a problem for each failing channel, and forgets those that no longer exist.
    pub(crate) fn problems(&self, settings: &Settings) -> Vec<ProblemStatus> {
        let mut problems = Vec::new();
        self.failures.lock().retain(|channel, Failure { at, what }| {
            let Some(test) = test_command(settings, channel) else { return false };
            problems.push(ProblemStatus {
                rule: REFUSED_RULE.to_owned(),
                detail: format!("the last notification or test to {channel} {what}, at {at}"),
                fix: format!("check its address and secret; `{test}` sends a test and shows the answer"),
                failed: false,
            });
            true
        });
        problems
    }
}

/// Returns `None` for an unknown channel. People appear by their ids, because the status goes into support bundles.
fn test_command(settings: &Settings, channel: &str) -> Option<String> {
    let is_among = |channels: &[String]| channels.iter().any(|id| id == channel);
    if let Some((user, method)) = split_channel(channel) {
        let exists = is_among(&settings.people.with_id(user)?.channels());
        return exists.then(|| format!("vigil oncall contacts test {user} --via {method}"));
    }
    let (receiver, _) = settings.names.iter().find(|(_, channels)| is_among(channels))?;
    Some(format!("vigil alerts test-route --send --receiver {receiver}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lost_uplink_explains_neither_earlier_failures_nor_refusals() {
        let courier = Courier::new(Outbound::default());
        for (channel, at, what) in [("before", 1, FAILED), ("during", 3, FAILED), ("refusing", 3, "was refused")] {
            courier.failures.lock().insert(channel.to_owned(), Failure { at: Timestamp(at), what });
        }
        courier.forget_failures_since(Timestamp(2));
        assert_eq!(Vec::from_iter(courier.failures.lock().keys().cloned()), ["before", "refusing"]);
    }
}
