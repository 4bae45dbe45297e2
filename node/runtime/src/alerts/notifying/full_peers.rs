//! Finds the members whose disks are too full to record that they are.
//!
//! A member normally reports its own full disk. One that has no reserve left cannot write that report, and its peers see
//! only that it falls behind. So they ask it.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use vigil_model::NodeId;
use vigil_node::Mode;
use vigil_respond::MemberProblem;

use crate::base::calls::{CallRefusal, Calls, Kind};
use crate::base::cluster::peer_status::PeerRows;
use crate::base::subsystem::{Foundation, Tasks};
use crate::base::worker::{Next, Outcome, Plan, Worker};

/// The request is empty, and the reply says whether the member is full and has used up its reserve.
const KIND: Kind = "out-of-reserve/1";
const ANSWER_TIME_LIMIT: Duration = Duration::from_secs(5);
const ASK_EVERY: Duration = Duration::from_secs(10);

#[derive(Clone)]
pub(in crate::alerts) struct FullPeers {
    calls: Calls,
    rows: Arc<PeerRows>,
}

impl FullPeers {
    /// Also begins to answer the question of other members.
    pub(in crate::alerts) fn new(foundation: &Foundation) -> FullPeers {
        let shared = foundation.shared.clone();
        foundation.calls.register(KIND, move |call| {
            let machine = shared.machine.lock();
            let is_out_of_reserve = matches!(machine.mode, Mode::NoSpace(_)) && machine.misses_control.is_some();
            let reply = postcard::to_vec(&is_out_of_reserve);
            async move { call.replies.send(reply.map_err(|error| CallRefusal::Failed(error.to_string()))?).await }
        });
        FullPeers { calls: foundation.calls.clone(), rows: foundation.rows.clone() }
    }

    pub(in crate::alerts) fn start(&self, tasks: &mut Tasks) {
        tasks.worker(Plan::new("full-peers").wake_on(tasks.control_changes()).debounce(ASK_EVERY), self.clone());
    }

    /// A member that does not answer keeps its state: it may be restarting, or run an earlier release.
    async fn ask(&self, member: NodeId) {
        let Ok(is_out_of_reserve) = self.calls.exchange::<bool>(member, KIND, &(), ANSWER_TIME_LIMIT).await else {
            return;
        };
        let mut members = self.rows.out_of_reserve.lock();
        if is_out_of_reserve {
            members.insert(member);
        } else {
            members.remove(&member);
        }
    }
}

impl Worker for FullPeers {
    async fn round(&mut self) -> Outcome {
        let control = self.rows.members.snapshot();
        let me = self.rows.members.me();
        self.rows.out_of_reserve.lock().retain(|member| control.active(member));
        if !control.is_full(&me) || control.active_members().all(|member| *member == me) {
            return Ok(Next::OnChange);
        }
        let problems = self.rows.member_problems().into_iter();
        let suspects = problems.filter(|(_, problem)| matches!(problem, MemberProblem::Behind | MemberProblem::Full));
        let peers: BTreeSet<NodeId> = suspects.map(|(member, _)| member).filter(|member| *member != me).collect();
        join_all(peers.into_iter().map(|member| self.ask(member))).await;
        Ok(Next::Poll(ASK_EVERY))
    }
}
