//! Asks providers what became of the notifications that they have only accepted.

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::{NodeId, Timestamp};

use super::follow_up::{Reach, record_after};
use super::outcome::loss;
use super::{Effect, KeptMessage, Notifier};
use crate::action::{ActionKind, FollowUp, NoticeRecord};
use crate::channel::{Intent, Receipt};
use crate::notice::Status;
use crate::settings::Receiver;

/// Milliseconds for which a provider is asked. Some carriers never confirm a delivery.
const ASKED_FOR: i64 = 60 * 60_000;
/// Milliseconds between two questions, at first. Later, the pause is a quarter of the message's age.
const PAUSE_MIN: i64 = 5_000;
/// Milliseconds in the provider's queue after which a message counts as lost.
const STUCK_AFTER: i64 = 3 * 60_000;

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
    /// Present if no route has caused it, so that it has no record from which it could be repeated.
    pub(super) message: Option<KeptMessage>,
}

impl Notifier {
    pub(super) fn await_receipt(
        &mut self,
        sent: &NoticeRecord,
        handle: &str,
        sender: NodeId,
        sent_at: Timestamp,
        now: Timestamp,
    ) -> Option<&mut Accepted> {
        let gives_receipts = self.settings.receivers.get(&sent.via).is_none_or(Receiver::gives_receipts);
        if !gives_receipts || sent.status != Status::Firing || handle.is_empty() || now > sent_at.plus_millis(ASKED_FOR)
        {
            return None;
        }
        let inquiry = Inquiry { channel: sent.via.clone(), handle: handle.to_owned() };
        let ask_at = now.plus_millis(PAUSE_MIN);
        let new = || Accepted { notifications: Vec::new(), sender, sent_at, ask_at, message: None };
        let accepted = self.unconfirmed.entry(inquiry).or_insert_with(new);
        accepted.notifications.push(sent.clone());
        Some(accepted)
    }

    /// Returns what to ask now: about this node's messages, and about those whose sender is gone.
    pub fn take_due_inquiries(&mut self, now: Timestamp) -> Vec<Inquiry> {
        self.unconfirmed.retain(|_, accepted| {
            let is_unreported = |sent| self.follow_ups.reach(sent) == Reach::Unreported;
            let is_open = accepted.message.is_some() || accepted.notifications.iter().any(is_unreported);
            is_open && now <= accepted.sent_at.plus_millis(ASKED_FOR)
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

    /// Records a provider's answer. Returns a lost message that the caller must send again.
    pub fn apply_receipt(
        &mut self,
        inquiry: &Inquiry,
        receipt: &Receipt,
        now: Timestamp,
        effects: &mut Vec<Effect>,
    ) -> Option<KeptMessage> {
        let stuck_at = self.unconfirmed.get(inquiry)?.sent_at.plus_millis(STUCK_AFTER);
        let report = match receipt {
            Receipt::Delivered => None,
            Receipt::Queued(_) if now < stuck_at => return None,
            Receipt::Queued(report) | Receipt::Lost(report) => Some(report),
        };
        let accepted = self.unconfirmed.remove(inquiry)?;
        match (accepted.message, report) {
            (Some(message), Some(report)) => {
                let has_failed = report.intent == Intent::ReportFailure;
                self.record_failure(
                    loss(accepted.notifications.first()?, has_failed),
                    report.note.clone(),
                    now,
                    effects,
                );
                return self.redirect(message, &inquiry.channel, now).filter(|_| has_failed);
            }
            (Some(_), None) => {}
            (None, Some(report)) => {
                let actions = self.react(report, &BTreeSet::from([inquiry.channel.clone()]), now);
                effects.extend(actions.into_iter().flatten().map(Effect::Append));
            }
            (None, None) => {
                for sent in &accepted.notifications {
                    let nobody_left = FollowUp::Remaining(BTreeSet::new());
                    self.append(ActionKind::FollowUp(record_after(sent), nobody_left), "", now, effects);
                }
            }
        }
        None
    }
}
