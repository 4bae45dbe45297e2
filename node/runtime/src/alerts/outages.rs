//! Notices when this node could not receive events, so that rules take that for neither an absence nor a recovery.

use std::cmp::Reverse;
use std::time::Duration;

use vigil_crdt::LogStore;
use vigil_detect::window::Outage;
use vigil_model::{BlockRef, LogId, Timestamp};
use vigil_node::Mode;

use crate::base::class_reader::sealed;
use crate::base::os::cpu;
use crate::base::shared::Shared;

/// So much time between two rounds that their work does not explain means that the process or its machine was suspended.
const SUSPENDED_AFTER: Duration = Duration::from_secs(10);
/// How many times its CPU time the work of a round may take on a busy machine.
const SLOWDOWN_MAX: u32 = 8;
/// So many restarts in a row can count as one outage. More must not put off all absence rules for good.
const RESTARTS_MAX: usize = 16;

/// The beginning of a round of detection.
#[derive(Clone, Copy)]
pub(super) struct RoundStart {
    at: Timestamp,
    thread_cpu: Duration,
}

impl RoundStart {
    pub(super) fn at(now: Timestamp) -> RoundStart {
        RoundStart { at: now, thread_cpu: cpu::of_this_thread() }
    }

    /// A round that is merely slow must not count, or costly rules would put off all absence rules for good.
    pub(super) fn follows_suspension(self, previous: RoundStart) -> bool {
        let work = self.thread_cpu.saturating_sub(previous.thread_cpu);
        self.at >= previous.at.plus(work * SLOWDOWN_MAX + SUSPENDED_AFTER)
    }
}

/// Returns the times between this node's latest processes, oldest first. The senders may not have caught up after one
/// before the next began.
pub(super) fn before_start(store: &dyn LogStore, own: LogId, now: Timestamp) -> Vec<Outage> {
    let mut earlier = store.log_heads();
    earlier.retain(|head| head.log.node == own.node && head.log != own);
    earlier.sort_by_key(|head| Reverse(head.sealed.time()));
    let mut outages = Vec::new();
    let mut until = now;
    for head in earlier.iter().take(RESTARTS_MAX) {
        outages.push(Outage { from: head.sealed.time(), until });
        let Some(began) = sealed(store, BlockRef { log: head.number, seq: 0 }) else { break };
        until = began;
    }
    outages.reverse();
    outages
}

/// Returns the time between the beginnings of two rounds, if the node was suspended or full during it.
pub(super) fn between(shared: &Shared, previous: RoundStart, round: RoundStart) -> Option<Outage> {
    (round.follows_suspension(previous) || is_full(shared)).then_some(Outage { from: previous.at, until: round.at })
}

/// Whether the node was down for longer than a plain restart, which lies within the usual time between two samples.
pub(super) fn was_down_before_start(store: &dyn LogStore, own: LogId, now: Timestamp) -> bool {
    before_start(store, own, now).last().is_some_and(|outage| outage.from.plus(SUSPENDED_AFTER) < outage.until)
}

/// Whether the node is full, or was suspended until now. Only that makes a timer which was due at `due` so late.
pub(super) fn lasted_until_timer(shared: &Shared, due: Timestamp, now: Timestamp) -> bool {
    now > due.plus(SUSPENDED_AFTER) || is_full(shared)
}

fn is_full(shared: &Shared) -> bool {
    matches!(shared.machine.lock().mode, Mode::NoSpace(_))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slow_round_is_no_suspension() {
        let start = |seconds, cpu_ms| RoundStart {
            at: Timestamp(0).plus(Duration::from_secs(seconds)),
            thread_cpu: Duration::from_millis(cpu_ms),
        };
        assert!(!start(5, 3).follows_suspension(start(0, 0)));
        assert!(start(11, 3).follows_suspension(start(0, 0)));
        assert!(!start(40, 12_000).follows_suspension(start(0, 0)));
        assert!(start(1_200, 12_000).follows_suspension(start(0, 0)));
    }
}
