//! Notices when this node could not receive events, so that absence rules do not blame the senders.

use std::time::Duration;

use vigil_detect::window::Outage;
use vigil_model::Timestamp;
use vigil_node::Mode;

use crate::alerts::context::AlertContext;
use crate::base::os::cpu;

/// So much time between two rounds that their work does not explain means that the process or its machine was suspended.
const SUSPENDED_AFTER: Duration = Duration::from_secs(10);
/// How many times its CPU time the work of a round may take on a busy machine.
const SLOWDOWN_MAX: u32 = 8;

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
    fn follows_suspension(self, previous: RoundStart) -> bool {
        let work = self.thread_cpu.saturating_sub(previous.thread_cpu);
        self.at >= previous.at.plus(work * SLOWDOWN_MAX + SUSPENDED_AFTER)
    }
}

/// Returns the time since the last block of this node's previous process.
pub(super) fn before_start(context: &AlertContext, now: Timestamp) -> Option<Outage> {
    let heads = context.store.log_heads();
    let earlier = heads.iter().filter(|head| head.log.node == context.log.node && head.log != context.log);
    let from = earlier.map(|head| head.sealed.time()).max()?;
    Some(Outage { from, until: now })
}

/// Returns the time between the beginnings of two rounds, if the node was suspended or full during it.
pub(super) fn between(context: &AlertContext, previous: RoundStart, round: RoundStart) -> Option<Outage> {
    let is_full = matches!(context.shared.machine.lock().mode, Mode::NoSpace(_));
    (round.follows_suspension(previous) || is_full).then_some(Outage { from: previous.at, until: round.at })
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
