//! Asks providers what became of the notifications that they have only accepted.

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::{NodeId, Timestamp};

use super::follow_up::{Reach, record_after};
use super::outcome::loss;
use super::{Effect, Notifier};
use crate::action::{ActionKind, FollowUp, NoticeRecord};
use crate::channel::{Intent, Receipt};
use crate::notice::Status;
use crate::settings::Receiver;

/// Milliseconds for which a provider is asked. Some carriers never confirm a delivery.
const ASKED_FOR: i64 = 60 * 60_000;
/// Milliseconds between two questions, at first. Later, the pause is a quarter of the message's age.
const PAUSE_MIN: i64 = 5_000;

/// A question about one message.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Inquiry {
    pub channel: String,
    /// The provider's id of the message.
    pub handle: String,
}

pub(super) type Unconfirmed = BTreeMap<Inquiry, Accepted>;

#[derive(Debug)]
pub(super) struct Accepted {
    /// Several if it is a bundle.
    notifications: Vec<NoticeRecord>,
    sender: NodeId,
    sent_at: Timestamp,
    ask_at: Timestamp,
}

impl Notifier {
    pub(super) fn await_receipt(
        &mut self,
        sent: &NoticeRecord,
        handle: &str,
        sender: NodeId,
        sent_at: Timestamp,
        now: Timestamp,
    ) {
        let gives_receipts = self.settings.receivers.get(&sent.via).is_none_or(Receiver::gives_receipts);
        if !gives_receipts || sent.status != Status::Firing || handle.is_empty() || now > sent_at.plus_millis(ASKED_FOR)
        {
            return;
        }
        let inquiry = Inquiry { channel: sent.via.clone(), handle: handle.to_owned() };
        let ask_at = now.plus_millis(PAUSE_MIN);
        let new = || Accepted { notifications: Vec::new(), sender, sent_at, ask_at };
        self.unconfirmed.entry(inquiry).or_insert_with(new).notifications.push(sent.clone());
    }

    /// Returns what to ask now: about this node's messages, and about those whose sender is gone.
    pub fn take_due_inquiries(&mut self, now: Timestamp) -> Vec<Inquiry> {
        self.unconfirmed.retain(|_, message| {
            let is_open = message.notifications.iter().any(|sent| self.follow_ups.reach(sent) == Reach::Unreported);
            is_open && now <= message.sent_at.plus_millis(ASKED_FOR)
        });
        let peers: BTreeSet<NodeId> = self.reachable_peers().copied().collect();
        let mut due = Vec::new();
        for (inquiry, message) in &mut self.unconfirmed {
            if now >= message.ask_at && !peers.contains(&message.sender) {
                let age_ms = now.millis() - message.sent_at.millis();
                message.ask_at = now.plus_millis(PAUSE_MIN.max(age_ms / 4));
                due.push(inquiry.clone());
            }
        }
        due
    }

    /// Returns whom a sent notification is known to have reached.
    pub fn reach(&self, sent: &NoticeRecord) -> Reach {
        let only_accepts = self.settings.receivers.get(&sent.via).is_some_and(Receiver::only_accepts);
        match self.follow_ups.reach(sent) {
            Reach::Unreported if !only_accepts => Reach::Everyone,
            reach => reach,
        }
    }

    /// Records a provider's final answer.
    pub fn apply_receipt(&mut self, inquiry: &Inquiry, receipt: &Receipt, now: Timestamp, effects: &mut Vec<Effect>) {
        let Some(message) = self.unconfirmed.remove(inquiry) else { return };
        // Only the notifications of routes have a record that the receipt could refer to.
        if let Some(unrecorded) = message.notifications.iter().find(|sent| sent.notified.is_empty()) {
            if let Receipt::Lost(report) = receipt {
                self.record_failure(
                    loss(unrecorded, report.intent == Intent::ReportFailure),
                    report.note.clone(),
                    now,
                    effects,
                );
            }
            return;
        }
        match receipt {
            Receipt::Delivered => {
                for sent in &message.notifications {
                    let nobody_left = FollowUp::Remaining(BTreeSet::new());
                    self.append(ActionKind::FollowUp(record_after(sent), nobody_left), "", now, effects);
                }
            }
            Receipt::Lost(report) => {
                let actions = self.react(report, &BTreeSet::from([inquiry.channel.clone()]), now);
                effects.extend(actions.into_iter().flatten().map(Effect::Append));
            }
        }
    }
}
