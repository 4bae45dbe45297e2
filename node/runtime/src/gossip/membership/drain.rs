//! Waits until the cluster no longer depends on a member that is about to go, or says what is lost with it.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::{Duration, Instant};

use vigil_backend::{ClusterFailure, Departure, FailureKind, Handover, fail};
use vigil_crdt::Dropped;
use vigil_crdt::control::{Control, Op};
use vigil_fate::Ageing;
use vigil_fate::drain::{Judge, Progress, Step};
use vigil_gossip::{Event, Lag};
use vigil_model::units::events_text;
use vigil_model::{BlockRef, Class, LogId, NodeId, Timestamp, ranges};
use vigil_node::{Node, Undrained};

use super::service::Membership;
use crate::base::writing::message::{CoreMessage, send_to_core};
use crate::base::{clock, wait};

const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// How long the last messages of a member that has stopped may still be arriving.
const IN_FLIGHT_MAX: Duration = Duration::from_secs(1);
/// Number of voided changes that a warning names.
const VOIDED_NAMED_MAX: usize = 20;

/// How waiting for a drain ended.
enum Outcome {
    Drained { is_paused: bool },
    Stalled { undrained: Undrained, doubted: BTreeSet<NodeId> },
}

impl Membership {
    /// Prepares the departure of `member`, which may be this node. Fails if a reachable member cannot be drained, or
    /// if another is known to hold a last copy.
    /// `trusted` has those of its records that will still count afterwards.
    pub(super) async fn drain(
        &self,
        member: NodeId,
        departure: Departure,
        trusted: &Control,
    ) -> Result<Handover, ClusterFailure> {
        let name = self.members.name(&member);
        if departure == Departure::Now {
            let progress = self.progress(member, clock::now(), trusted, &BTreeSet::new());
            let undrained = progress.map(|progress| progress.undrained).unwrap_or_default();
            return Ok(self.not_drained(&member, "was not drained", &undrained));
        }
        let is_reachable = member == self.identity.log.node || self.rows.is_reachable(&member);
        let begun = clock::now();
        match self.wait_for_drain(member, is_reachable, trusted).await {
            // A member that has just stopped seems reachable for a few seconds.
            Outcome::Stalled { undrained, doubted } if is_reachable && !self.is_silent_since(&member, begun) => {
                let message = match self.count_events(&undrained) {
                    0 => format!("{name} has not confirmed what it holds, so its latest events could be lost"),
                    events => format!(
                        "{} would be lost: only {name} holds them{}",
                        events_text(events),
                        self.apart_from(doubted, &member)
                    ),
                };
                let hint = "nothing was changed; another member must be connected, have room and follow these events \
                            (see `vigil peers`), or accept the loss with --now";
                Err(fail(FailureKind::Conflict, "not_drained", &message, hint))
            }
            Outcome::Stalled { undrained, doubted } => {
                // Blocks whose headers never arrived are part of no answer, and only the warning names them.
                let events = self.count_events(&Undrained { blocks: 0, bodies: undrained.bodies.clone() });
                if events == 0 {
                    return Ok(self.not_drained(&member, "could not be reached", &undrained));
                }
                let message = format!(
                    "{} would be lost: {name} cannot be reached, and only it holds them{}",
                    events_text(events),
                    self.apart_from(doubted, &member)
                );
                let hint = "nothing was changed; start a member that holds them, or accept the loss with --now";
                Err(fail(FailureKind::Conflict, "not_drained", &message, hint))
            }
            Outcome::Drained { .. } if !is_reachable => {
                Ok(self.not_drained(&member, "could not be reached", &Undrained::default()))
            }
            Outcome::Drained { is_paused: true } => Ok(Handover { drained: true, ..Handover::default() }),
            Outcome::Drained { is_paused: false } => {
                let warning = format!(
                    "{name} handed over its events, but its older version kept accepting more; those of the last \
                     moment may be lost"
                );
                Ok(Handover { warning, ..Handover::default() })
            }
        }
    }

    fn is_silent_since(&self, member: &NodeId, time: Timestamp) -> bool {
        let is_peer = *member != self.identity.log.node;
        is_peer && self.rows.last_contact(member).is_some_and(|at| at <= time.plus(IN_FLIGHT_MAX))
    }

    /// Returns the end of a sentence that names the members whose copies were not counted; empty if there are none.
    fn apart_from(&self, mut doubted: BTreeSet<NodeId>, member: &NodeId) -> String {
        doubted.remove(member);
        if doubted.is_empty() {
            return String::new();
        }
        let names: Vec<String> = doubted.iter().map(|node| self.members.name(node)).collect();
        format!(", not counting members that are offline or leaving ({})", names.join(", "))
    }

    /// Adds the changes that the removal of `member` undid to the warning. Other nodes may have applied them already.
    pub(super) fn with_voided_changes(&self, member: &NodeId, mut handover: Handover) -> Handover {
        let control = self.members.snapshot();
        let voided: Vec<&Op> = control.voided_changes(member).collect();
        if voided.is_empty() {
            return handover;
        }
        // The member may have dropped the bodies that it uploaded, and then the drain did not see them.
        handover.drained &= !voided.iter().any(|op| matches!(op, Op::ColdObjects { .. }));
        let mut named: Vec<String> = voided.iter().take(VOIDED_NAMED_MAX).map(|op| op.describe()).collect();
        if voided.len() > named.len() {
            named.push(format!("and {} more", voided.len() - named.len()));
        }
        let name = self.members.name(member);
        let undone = format!(
            "these changes on {name} arrived after its removal began and are void, so repeat those that you want on \
             another member: {}",
            named.join("; ")
        );
        tracing::warn!("{undone}");
        add_warning(&mut handover, &undone);
        handover
    }

    async fn wait_for_drain(&self, member: NodeId, is_reachable: bool, trusted: &Control) -> Outcome {
        self.request_pause(member).await;
        // The state machine handles its messages in order, so the request has been sent once this returns.
        self.admin.inspect(|_| ());
        let begun = clock::now();
        let mut doubted = self.offline_members();
        let mut judge = Judge::new(is_reachable);
        let started = Instant::now();
        while !judge.has_stalled(started.elapsed()) {
            wait::before_retry(POLL_INTERVAL).await;
            self.request_pause(member).await;
            let Some(progress) = self.progress(member, begun, trusted, &doubted) else { continue };
            match judge.observe(&progress, started.elapsed(), |undrained| self.count_events(undrained)) {
                Step::Wait => {}
                Step::AskWhoStays => doubted = self.doubted_members().await,
                Step::Drained => return Outcome::Drained { is_paused: progress.is_paused },
            }
        }
        Outcome::Stalled { undrained: judge.into_undrained(), doubted }
    }

    async fn request_pause(&self, member: NodeId) {
        let message = match member == self.identity.log.node {
            true => CoreMessage::Pause,
            false => CoreMessage::Gossip(Box::new(Event::PausePeer(member))),
        };
        send_to_core(&self.admin.core, message).await;
    }

    /// Returns `None` if the state machine is too busy to respond.
    fn progress(
        &self,
        member: NodeId,
        begun: Timestamp,
        trusted: &Control,
        doubted: &BTreeSet<NodeId>,
    ) -> Option<Progress> {
        let trusted = trusted.clone();
        let doubted = doubted.clone();
        self.admin.inspect(move |machine: &Node| {
            let undrained = machine.undrained(&member, &trusted, &doubted);
            if member == machine.log().node {
                return Progress { undrained, is_known: machine.has_paused(), is_paused: true };
            }
            let caught_up = machine.freshness().caught_up_at(&member, Class::Control, clock::now());
            let is_known = caught_up.is_some_and(|at| at > begun.plus_millis(1));
            Progress { undrained, is_known, is_paused: machine.gossip().can_pause(&member) }
        })
    }

    /// States what is lost with a member that goes without a drain.
    fn not_drained(&self, member: &NodeId, why: &str, undrained: &Undrained) -> Handover {
        let name = self.members.name(member);
        let lost_events = self.count_events(undrained);
        let known = match lost_events {
            0 => String::new(),
            events => format!("{} that only it holds, and ", events_text(events)),
        };
        let unknown = match self.rows.last_contact(member) {
            Some(at) => format!("whatever it accepted after {at}"),
            None => "whatever it has not sent yet".to_owned(),
        };
        let warning = format!("{name} {why}, so the cluster loses {known}{unknown}");
        Handover { drained: false, lost_events, warning }
    }

    /// Counts the unexpired events of bodies from their headers, and estimates those of blocks whose headers are missing.
    fn count_events(&self, undrained: &Undrained) -> u64 {
        let mut events = self.rows.events(Lag { blocks: undrained.blocks, bodies: 0 });
        tokio::task::block_in_place(|| {
            for (log, class, seqs) in &undrained.bodies {
                events += self.count_unexpired(log, *class, seqs.clone());
            }
        });
        events
    }

    fn count_unexpired(&self, log: &LogId, class: Class, seqs: Range<u64>) -> u64 {
        let Some(head) = self.store.log_head(log) else { return 0 };
        let control = self.members.snapshot();
        let ageing = Ageing::of(&control, &log.node, class, clock::now());
        // The keep rules and holds were asked about these.
        let has_all_rules = !control.others_keep_more_than(&self.members.me());
        let retired = head.dropped.get(&class).filter(|_| has_all_rules).map_or_else(Vec::new, Dropped::by_rule);
        let count = |seq: u64| {
            let is_retired = ranges::containing(&retired, seq).is_some();
            let Ok(Some(signed)) = self.store.header(BlockRef { log: head.number, seq }) else {
                // An unreadable or pruned header must not pass for an empty one.
                return u64::from(!is_retired || !ageing.has_rule());
            };
            let Some(body) = signed.header.body(class) else { return 0 };
            let has_expired = ageing.has_expired(&signed.header) || (is_retired && ageing.is_past_age(&signed.header));
            if has_expired { 0 } else { u64::from(body.count) }
        };
        ranges::subtract(&[seqs], &self.store.pruned(head.number).waived()).into_iter().flatten().map(count).sum()
    }
}

pub(super) fn add_warning(handover: &mut Handover, warning: &str) {
    if !handover.warning.is_empty() {
        handover.warning.push_str("; ");
    }
    handover.warning.push_str(warning);
}
