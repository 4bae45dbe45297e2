//! Sends the notices of handovers when it is this node's turn, and records them.

use vigil_model::Timestamp;
use vigil_respond::{HandoverNotice, HandoverRecord, Outcome};
use vigil_turns::Roster;
use vigil_watch::Outbox as _;

use super::{Call, Responder};
use crate::base::clock;
use crate::base::task::spawn;

impl Responder {
    pub(super) fn send_handover_notices(&mut self, roster: &Roster, now: Timestamp) {
        // A fenced node could not record them, and a restricted one would repeat those of the others.
        if !self.context.shared.fenced.lock().is_empty() || self.context.members.is_restricted() {
            return;
        }
        let due = self.handovers.take_due(self.notifier.settings(), self.context.log.node, roster, now);
        for HandoverNotice { attempt, channel, notice } in due {
            self.outbox.push(now, |fields| attempt.write(fields));
            let messenger = self.messenger();
            let send = move || match messenger.inform(&channel, &notice) {
                Outcome::Delivered(_) => {
                    // A stopping node does not wait for its receivers.
                    messenger.calls.send(Call::Run(Box::new(move |responder| responder.record_handover(attempt))));
                }
                _ => tracing::warn!(
                    channel,
                    "the notice of a handover was not delivered; see: vigil oncall contacts test"
                ),
            };
            if let Err(error) = spawn("vigil-deliver", send) {
                tracing::warn!(%error, "cannot send the notice of a handover");
            }
        }
    }

    fn record_handover(&mut self, attempt: HandoverRecord) {
        let sent = HandoverRecord { is_sent: true, at: clock::now(), ..attempt };
        self.handovers.apply(sent, sent.at);
        self.outbox.push(sent.at, |fields| sent.write(fields));
    }
}
