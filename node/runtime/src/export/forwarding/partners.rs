//! Exchanges claims and positions with the members that have the same forwarder. None of this is written to the log.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use futures::future::join_all;
use serde::{Deserialize, Serialize};
use vigil_forwarding::turns::{Answer, Claim, Standing, Turns};
use vigil_model::{Class, NodeId};
use vigil_subscriptions::{Position, Topic};

use super::cursor::{Beginning, Cursor};
use super::{ForwardError, Forwarding, Job};
use crate::base::calls::{CallError, CallRefusal, Kind};
use crate::base::os::loopback;

const CALL: Kind = "forwarder/1";
const ASK_EVERY: Duration = Duration::from_secs(1);
const ANSWER_TIME_LIMIT: Duration = Duration::from_secs(3);

/// The request. Members share a forwarder only if all of this is equal: a position holds for one filter and target.
#[derive(PartialEq, Serialize, Deserialize)]
struct Identity {
    name: String,
    class: Topic,
    filter: String,
    target: [u8; 32],
}

/// Follows the [`Identity`], except from earlier releases.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
enum Reach {
    /// The address of the target means the same everywhere.
    Network,
    /// It is `localhost` or the like, on the machine with this identity, if that is known.
    Loopback(Option<[u8; 32]>),
}

impl Reach {
    fn of(job: &Job) -> Reach {
        match job.settings.to.host() {
            Some(host) if vigil_net::host::differs_by_machine(host) => {
                Reach::Loopback(loopback::identity().map(|it| it.0))
            }
            _ => Reach::Network,
        }
    }

    /// Whether equal addresses lead to one system. Sharing a forwarder with any other would give each a part of the events.
    fn is_same_system(self, other: Reach) -> bool {
        self == other && self != Reach::Loopback(None)
    }
}

/// The reply.
#[derive(Serialize, Deserialize)]
enum Found {
    Nothing,
    Same(Report),
    /// A forwarder with that name and class, but another filter or target.
    Different,
}

/// What a member tells those that share its forwarder.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Report {
    claim: Claim,
    beginning: Beginning,
    position: Position,
}

type Reply = Result<Found, CallError>;

impl Identity {
    fn of(job: &Job) -> Identity {
        Identity {
            name: job.settings.name.clone(),
            class: job.settings.class,
            filter: job.settings.filter.clone(),
            target: job.settings.to.fingerprint(),
        }
    }
}

/// Answers the other members, also restricted ones: a position tells nothing about the content of events.
pub(super) fn serve(forwarding: &Forwarding) {
    let served = forwarding.clone();
    forwarding.node.calls.register_for_all(CALL, move |call| {
        let report = report_for(&served, &call.request);
        async move { call.replies.send(postcard::to_vec(&report?).expect("a vector takes everything")).await }
    });
}

fn report_for(forwarding: &Forwarding, request: &[u8]) -> Result<Found, CallRefusal> {
    let (wanted, rest): (Identity, _) =
        postcard::take_from_bytes(request).map_err(|error| CallRefusal::Failed(error.to_string()))?;
    let reach: Option<Reach> = postcard::from_bytes(rest).ok();
    if !forwarding.is_configured.load(Ordering::Acquire) {
        return Err(CallRefusal::Busy);
    }
    let jobs = forwarding.active();
    match jobs.iter().find(|job| job.settings.name == wanted.name && job.settings.class == wanted.class) {
        None => Ok(Found::Nothing),
        Some(job) if Identity::of(job) != wanted => Ok(Found::Different),
        Some(job) if reach.is_some_and(|reach| !reach.is_same_system(Reach::of(job))) => Ok(Found::Nothing),
        Some(job) => job.report.lock().clone().map(Found::Same).ok_or(CallRefusal::Busy),
    }
}

/// What one forwarder knows about the other members.
pub(super) struct Partners {
    job: Arc<Job>,
    pub(super) turns: Turns,
    started: Instant,
    due: Instant,
    /// The members that were connected when they were last asked.
    asked: Vec<NodeId>,
    /// Whether it keeps a turn only until Splunk has acknowledged what was sent, and so must send nothing more.
    pub(super) is_handing_over: bool,
}

impl Partners {
    pub(super) fn new(job: Arc<Job>) -> Partners {
        let now = Instant::now();
        let turns = Turns::new(job.node.members.me());
        Partners { turns, job, started: now, due: now, asked: Vec::new(), is_handing_over: false }
    }

    /// Whether a member has connected since. It may bring events that it has already sent.
    pub(super) fn has_newcomer(&self) -> bool {
        self.job.node.calls.connected_full_members().iter().any(|member| !self.asked.contains(member))
    }

    pub(super) fn is_due(&self) -> bool {
        Instant::now() >= self.due || self.has_newcomer()
    }

    /// Whether it is this node's turn for an author.
    pub(super) fn holds(&self, author: &NodeId) -> bool {
        match self.job.settings.class {
            Topic::Incidents => !self.turns.held().is_empty(),
            Topic::Class(_) => self.turns.held().contains(author),
        }
    }

    /// Shows the claim and the position to the others.
    pub(super) fn publish(&self, cursor: &Cursor) {
        let claim = self.turns.claim().clone();
        let position = cursor.feed.position().clone();
        *self.job.report.lock() = Some(Report { claim, beginning: cursor.beginning, position });
    }

    /// Asks the others, takes in their progress, and decides anew whose events this node sends.
    pub(super) fn consult(&mut self, cursor: &mut Cursor) -> Result<(), ForwardError> {
        let node = &self.job.node;
        self.publish(cursor);
        let connected = node.calls.connected_full_members();
        let replies = self.ask()?;
        self.note_replies(&replies);
        let mut answers = Vec::new();
        for (member, reply) in replies {
            answers.push((member, self.take_in(reply, cursor)?));
        }
        let claim_before = self.turns.claim().clone();
        let held_before = self.turns.held().clone();
        let standing = self.standing();
        let mut decided = self.turns.clone();
        decided.decide(&self.authors(), standing, answers, self.started.elapsed());
        // The next member would repeat the events that await acknowledgement.
        let gives_up_turn = !decided.claim().authors.is_superset(&held_before);
        self.is_handing_over = gives_up_turn && standing != Standing::Stuck && cursor.unconfirmed.unacknowledged() > 0;
        if !self.is_handing_over {
            self.turns = decided;
        }
        self.publish(cursor);
        if *self.turns.held() != held_before {
            tracing::debug!(
                forwarder = self.job.settings.name,
                authors = self.turns.held().len(),
                "its turn has changed"
            );
        }
        self.asked = connected;
        // A new claim takes effect only after the next round.
        self.due = Instant::now() + if *self.turns.claim() == claim_before { ASK_EVERY } else { Duration::ZERO };
        Ok(())
    }

    fn ask(&self) -> Result<Vec<(NodeId, Reply)>, ForwardError> {
        let node = &self.job.node;
        let control = node.members.snapshot();
        let others = control.full_members().copied().filter(|member| *member != node.members.me());
        node.wait(join_all(others.map(|member| {
            let calls = node.calls.clone();
            let request = (Identity::of(&self.job), Reach::of(&self.job));
            async move { (member, calls.exchange(member, CALL, &request, ANSWER_TIME_LIMIT).await) }
        })))
    }

    fn note_replies(&self, replies: &[(NodeId, Reply)]) {
        let was_stuck =
            |member| self.turns.partners().any(|(it, claim)| it == member && claim.standing == Standing::Stuck);
        let mut progress = self.job.lasting.progress.lock();
        progress.differing.clear();
        for (member, reply) in replies {
            match reply {
                Ok(Found::Different) => progress.differing.push(*member),
                // Otherwise the first member to recover from an outage leaves the others nothing to succeed with.
                Ok(Found::Same(report)) if report.claim.standing == Standing::Working && was_stuck(*member) => {
                    progress.stop_yielding();
                }
                _ => {}
            }
        }
    }

    fn take_in(&self, reply: Reply, cursor: &mut Cursor) -> Result<Answer, ForwardError> {
        let Report { claim, beginning, position } = match reply {
            Ok(Found::Same(report)) => report,
            Ok(Found::Nothing | Found::Different) | Err(CallError::Unsupported) => return Ok(Answer::Lacks),
            Err(CallError::Unreachable) => return Ok(Answer::Disconnected),
            Err(_) => return Ok(Answer::Silent),
        };
        // Nobody adopts the position of a restricted member, so it sends its backlog before it stands by.
        if self.job.node.members.is_restricted() && cursor.beginning < beginning {
            if cursor.has_backlog_before(beginning) {
                return Ok(Answer::Lacks);
            }
            cursor.adopt(beginning, &position)?;
        }
        cursor.learn(beginning, &position)?;
        Ok(Answer::Claims(claim))
    }

    fn authors(&self) -> BTreeSet<NodeId> {
        match self.job.settings.class {
            // Every member computes every incident, so they count as the events of one author.
            Topic::Incidents => BTreeSet::from([NodeId::default()]),
            Topic::Class(_) => self.job.node.store.log_extents(Class::Control).iter().map(|it| it.log.node).collect(),
        }
    }

    fn standing(&self) -> Standing {
        // A node that is full or fenced may no longer receive the events of the others.
        let is_impaired = self.job.node.shared.machine.lock().mode != vigil_node::Mode::Ok;
        if self.job.node.members.is_restricted() {
            Standing::Restricted
        } else if is_impaired || self.job.lasting.progress.lock().is_yielding() {
            Standing::Stuck
        } else {
            Standing::Working
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn localhost_is_one_system_only_on_one_machine() {
        let [here, there, unknown] = [Some([1; 32]), Some([2; 32]), None].map(Reach::Loopback);
        assert!(here.is_same_system(here) && Reach::Network.is_same_system(Reach::Network));
        assert!(!here.is_same_system(there) && !unknown.is_same_system(unknown));
    }
}
