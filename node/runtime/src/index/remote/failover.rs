//! Gives each block to exactly one holder, and passes on what a holder does not answer.

use std::collections::BTreeMap;
use std::pin::pin;
use std::time::Duration;

use futures::future::{BoxFuture, join_all};
use vigil_model::NodeId;

use super::Share;
use super::hints::Hints;
use crate::base::calls::CallError;
use crate::base::limits::HOLDERS_TRIED_MAX;

/// What the holders have answered. The blocks of the parts and `unanswered` do not overlap, and add up to those that
/// were asked for.
pub(crate) struct Gathered<T> {
    pub(crate) parts: Vec<(NodeId, T)>,
    pub(crate) unanswered: Share,
    /// The members whose calls failed, even if others have answered instead.
    pub(crate) failures: BTreeMap<NodeId, CallError>,
    /// The members that took longer than the timeout.
    pub(super) slow: Vec<NodeId>,
    /// The longest chain of calls, each of which waited for the one before.
    pub(super) round_trips: u64,
}

/// Asks one member, and returns the blocks that it has covered, all of which were asked for, with its result.
pub(super) type CallHolder<'a, T> =
    &'a (dyn Fn(NodeId, Share) -> BoxFuture<'static, Result<(Share, T), CallError>> + Sync);

/// The choice of holders for one request.
pub(super) struct Failover<'a, T> {
    /// The members that can be reached, the preferred ones first.
    pub(super) members: &'a [NodeId],
    /// Those of them that are asked only for their own logs, and only after all others: a result carries no signature,
    /// and a question shows the query.
    pub(super) restricted: &'a [NodeId],
    pub(super) hints: &'a Hints,
    /// The blocks for which members are also asked without a hint.
    pub(super) required: &'a Share,
    /// After this time, the next holder is asked as well.
    pub(super) timeout: Duration,
    pub(super) call: CallHolder<'a, T>,
}

impl<T> Gathered<T> {
    pub(super) fn unanswered(unanswered: Share) -> Gathered<T> {
        Gathered { parts: Vec::new(), unanswered, failures: BTreeMap::new(), slow: Vec::new(), round_trips: 0 }
    }

    fn add_parallel(&mut self, other: Gathered<T>) {
        self.parts.extend(other.parts);
        self.unanswered.add_all(&other.unanswered);
        self.failures.extend(other.failures);
        self.slow.extend(other.slow);
        self.round_trips = self.round_trips.max(other.round_trips);
    }
}

impl<T: Send> Failover<'_, T> {
    /// Asks for `blocks`. The members in `tried` have been asked for all of them already.
    pub(super) fn gather(&self, blocks: Share, tried: Vec<NodeId>) -> BoxFuture<'_, Gathered<T>> {
        Box::pin(async move {
            let (shares, unassigned) = self.assign(blocks, &tried);
            let calls = shares.into_iter().map(|(member, share)| self.ask(member, share, &tried));
            let mut gathered = Gathered::unanswered(unassigned);
            for part in join_all(calls).await {
                gathered.add_parallel(part);
            }
            gathered
        })
    }

    /// Returns the share of each member, and the blocks for which nobody is left.
    fn assign(&self, mut left: Share, tried: &[NodeId]) -> (BTreeMap<NodeId, Share>, Share) {
        let mut shares: BTreeMap<NodeId, Share> = BTreeMap::new();
        if tried.len() >= HOLDERS_TRIED_MAX {
            return (shares, left);
        }
        let untried =
            || self.members.iter().filter(|member| !tried.contains(member) && !self.restricted.contains(member));
        for member in untried() {
            if left.is_empty() {
                break;
            }
            let share = self.hints.get(member).map(|held| held.common(&left)).unwrap_or_default();
            if !share.is_empty() {
                left.remove_all(&share);
                shares.insert(*member, share);
            }
        }

        // These blocks are newer than the hints, have just moved or have expired.
        for (log, seqs) in left.common(self.required).iter() {
            let holds_some = |member: &NodeId| self.hints.get(member).is_some_and(|held| !held.of(log).is_empty());
            let likeliest = untried().min_by_key(|member| (**member != log.node, !holds_some(member)));
            let is_last_try = likeliest.is_none() || tried.len() + 1 == HOLDERS_TRIED_MAX;
            let asks_author = is_last_try && self.restricted.contains(&log.node) && !tried.contains(&log.node);
            let chosen = if asks_author { Some(&log.node) } else { likeliest };
            if let Some(member) = chosen {
                shares.entry(*member).or_default().add(*log, seqs);
            }
        }
        shares.values().for_each(|share| left.remove_all(share));
        (shares, left)
    }

    /// Asks one member, and others for what it does not cover.
    async fn ask(&self, member: NodeId, share: Share, tried: &[NodeId]) -> Gathered<T> {
        let tried = [tried, &[member]].concat();
        let mut call = pin!((self.call)(member, share.clone()));
        let mut slow = Vec::new();
        let reply = match tokio::time::timeout(self.timeout, &mut call).await {
            Ok(reply) => reply,
            Err(_) => {
                // The query may simply be a long one, so the first call goes on. Only one of the two results is used.
                slow.push(member);
                let others = self.gather(share.clone(), tried.clone());
                tokio::select! {
                    reply = &mut call => reply,
                    Some(mut gathered) = async { Some(others.await).filter(|it| it.unanswered.is_empty()) } => {
                        gathered.slow.push(member);
                        gathered.round_trips += 1;
                        return gathered;
                    }
                }
            }
        };
        let left = reply.as_ref().map_or_else(|_| share.clone(), |(covered, _)| share.without(covered));
        let mut gathered = self.gather(left, tried).await;
        match reply {
            Ok((covered, _)) if covered.is_empty() => {}
            Ok((_, result)) => gathered.parts.push((member, result)),
            Err(error) => _ = gathered.failures.insert(member, error),
        }
        gathered.slow.extend(slow);
        gathered.round_trips += 1;
        gathered
    }
}

#[cfg(test)]
mod tests;
