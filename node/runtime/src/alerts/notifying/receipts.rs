//! Asks providers what became of the messages that they have accepted.

use vigil_model::Timestamp;

use super::{Call, Responder};
use crate::base::clock;
use crate::base::task::spawn;

impl Responder {
    pub(super) fn ask_for_receipts(&mut self, now: Timestamp) {
        let inquiries = self.notifier.take_due_inquiries(now);
        if inquiries.is_empty() {
            return;
        }
        let receivers = self.context.state.alerting.receivers();
        let courier = self.context.state.courier.clone();
        let calls = self.context.calls.clone();
        let ask = move || {
            for inquiry in inquiries {
                let Some(receipt) = courier.inquire(&receivers, &inquiry) else { continue };
                calls.send(Call::Run(Box::new(move |responder| {
                    let lost =
                        responder.notifier.apply_receipt(&inquiry, &receipt, clock::now(), &mut responder.effects);
                    responder.perform_effects();
                    if let Some(message) = lost {
                        responder.messenger().resend(message);
                    }
                })));
            }
        };
        if let Err(error) = spawn("vigil-deliver", ask) {
            tracing::warn!(%error, "cannot ask whether notifications were delivered");
        }
    }
}
