//! Says why this node does not notify now. Unlike the sentences of `why.rs`, the reasons hold no text from events or
//! people, so they may be logged.

use std::collections::BTreeSet;
use std::fmt;

use vigil_model::{IncidentId, NodeId, Timestamp};

use super::Notifier;
use super::delivery_state::{DeliveryState, Turn};
use super::survey::{NotificationKind, Suppression, Survey};
use super::topic::{Entry, Topic};
use crate::incidents::State;

/// An incident of which this node does not notify a receiver now.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Withheld {
    pub incident: IncidentId,
    /// The id of the channel; `None` if the incident has no route, or its escalation is paused.
    pub receiver: Option<String>,
    pub reason: WithheldReason,
}

/// Why no notification is sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum WithheldReason {
    NoRoute,
    Acknowledged,
    Silenced,
    Historical,
    Over,
    Inhibited { by: IncidentId },
    Muted,
    Undecided,
    GivenUp,
    Outdated,
    AlreadyNotified,
    Grouping,
    GroupOngoing,
    CannotNotify,
    OtherNodeIsSending(NodeId),
    OtherNodesTurn,
    Pausing,
}

impl fmt::Display for WithheldReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            WithheldReason::NoRoute => "the incident matches no route",
            WithheldReason::Acknowledged => "the incident is acknowledged",
            WithheldReason::Silenced => "the incident is silenced",
            WithheldReason::Historical => "the evidence arrived too late",
            WithheldReason::Over => "the incident is over",
            WithheldReason::Inhibited { by } => return write!(f, "incident {by} inhibits it"),
            WithheldReason::Muted => "the route is muted",
            WithheldReason::Undecided => "the incident is about to change",
            WithheldReason::GivenUp => "delivery kept failing for too long",
            WithheldReason::Outdated => "a node with more recent information has notified the receiver",
            WithheldReason::AlreadyNotified => "the receiver is notified, and no reminder is due",
            WithheldReason::Grouping => "the waiting time before the next notification has not passed",
            WithheldReason::GroupOngoing => "other incidents of the group are not resolved",
            WithheldReason::CannotNotify => "this node cannot notify the receiver",
            WithheldReason::OtherNodeIsSending(node) => return write!(f, "node {node} is notifying the receiver"),
            WithheldReason::OtherNodesTurn => "it is another node's turn",
            WithheldReason::Pausing => {
                "this node pauses after a failed attempt, for a rate limit, or until it has caught up"
            }
        })
    }
}

/// How far the notification of a topic has come on this node.
pub(super) enum Progress<'t> {
    InFlight {
        since: Timestamp,
    },
    /// A resolution waits for the other incidents of the group.
    GroupOngoing,
    NotDue {
        until: Timestamp,
    },
    CannotNotify {
        via: &'t str,
    },
    Due {
        via: &'t str,
        turn: Turn,
    },
}

impl Notifier {
    /// Returns what this node withholds. Incidents that are over are left out once no receiver needs to hear of them.
    pub fn withheld(&self, now: Timestamp) -> BTreeSet<Withheld> {
        let surveyed = self.incidents.named(self.unsettled.iter(), now);
        let survey = Survey::new(surveyed, self, now);
        let mut unrouted: BTreeSet<IncidentId> = survey.incidents.iter().map(|incident| incident.id).collect();
        let mut withheld = BTreeSet::new();
        for topic in survey.topics.values() {
            let progress = self.progress(topic, &survey, now);
            for entry in &topic.entries {
                let incident = survey.incidents[entry.incident].id;
                unrouted.remove(&incident);
                if let Some(reason) = self.reason(entry, &progress, &survey) {
                    withheld.insert(Withheld { incident, receiver: Some(topic.receiver.clone()), reason });
                }
            }
        }
        for escalation in &survey.escalations {
            let incident = survey.incidents[escalation.incident].id;
            unrouted.remove(&incident);
            if let Some(suppression) = &escalation.paused {
                let reason = suppressed(suppression, escalation.incident, &survey);
                withheld.insert(Withheld { incident, receiver: None, reason });
            }
        }
        let without_route = |incident| Withheld { incident, receiver: None, reason: WithheldReason::NoRoute };
        withheld.extend(unrouted.into_iter().map(without_route));
        withheld
    }

    pub(super) fn progress<'t>(&'t self, topic: &'t Topic, survey: &Survey, now: Timestamp) -> Progress<'t> {
        let untried = DeliveryState::default();
        let delivery = self.deliveries.get(&topic.id).unwrap_or(&untried);
        if let Some(flight) = &delivery.flight {
            return Progress::InFlight { since: flight.since };
        }
        let notification = topic.notification(survey, &self.settings, delivery.pending_since.unwrap_or(now));
        let Some(notification) = notification else { return Progress::GroupOngoing };
        let not_before = self.not_before(topic, &notification);
        if now < not_before {
            return Progress::NotDue { until: not_before };
        }
        let via = self.via(topic, now);
        match self.turn(&topic.id, delivery, via, now) {
            Some(turn) => Progress::Due { via, turn },
            None => Progress::CannotNotify { via },
        }
    }

    /// Returns `None` while this node is sending the notification.
    fn reason(&self, entry: &Entry, progress: &Progress<'_>, survey: &Survey) -> Option<WithheldReason> {
        if let NotificationKind::Nothing(suppression) = &entry.kind {
            return Some(suppressed(suppression, entry.incident, survey));
        }
        Some(match progress {
            Progress::InFlight { .. } => return None,
            Progress::GroupOngoing => WithheldReason::GroupOngoing,
            Progress::NotDue { .. } if entry.kind == NotificationKind::Repeat => WithheldReason::AlreadyNotified,
            Progress::NotDue { .. } => WithheldReason::Grouping,
            Progress::CannotNotify { .. } => WithheldReason::CannotNotify,
            Progress::Due { turn, .. } => match turn.claimed_by {
                Some(node) if node != self.me => WithheldReason::OtherNodeIsSending(node),
                None if turn.rank > 0 => WithheldReason::OtherNodesTurn,
                _ => WithheldReason::Pausing,
            },
        })
    }
}

fn suppressed(suppression: &Suppression, place: usize, survey: &Survey) -> WithheldReason {
    match suppression {
        Suppression::State => match survey.incidents[place].state {
            State::Acknowledged(_) => WithheldReason::Acknowledged,
            State::Silenced { .. } => WithheldReason::Silenced,
            State::Historical => WithheldReason::Historical,
            // The state of an open incident suppresses nothing.
            State::Open | State::Resolved(_) => WithheldReason::Over,
        },
        Suppression::Inhibited(by) => WithheldReason::Inhibited { by: survey.incidents[*by].id },
        Suppression::Muted(_) | Suppression::QuietHours => WithheldReason::Muted,
        Suppression::Undecided => WithheldReason::Undecided,
        Suppression::Paged | Suppression::Rerouted => WithheldReason::AlreadyNotified,
        Suppression::GivenUp => WithheldReason::GivenUp,
        Suppression::Outdated => WithheldReason::Outdated,
    }
}
