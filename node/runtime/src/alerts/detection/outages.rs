//! Notices when this node could not receive events, so that absence rules do not blame the senders.

use vigil_detect::window::Outage;
use vigil_model::Timestamp;
use vigil_node::Mode;

use crate::alerts::context::AlertContext;

/// Such a long time between two rounds of detection means that the process or its machine was suspended, or stalled.
const SUSPENDED_MS: i64 = 10_000;

/// Returns the time since the last block of this node's previous process.
pub(super) fn before_start(context: &AlertContext, now: Timestamp) -> Option<Outage> {
    let heads = context.store.log_heads();
    let earlier = heads.iter().filter(|head| head.log.node == context.log.node && head.log != context.log);
    let from = earlier.map(|head| head.sealed.time()).max()?;
    Some(Outage { from, until: now })
}

/// Returns the time between the beginnings of two rounds, if the node was suspended or full during it.
pub(super) fn between(context: &AlertContext, from: Timestamp, until: Timestamp) -> Option<Outage> {
    let was_suspended = until >= from.plus_millis(SUSPENDED_MS);
    let is_full = matches!(context.shared.machine.lock().mode, Mode::NoSpace(_));
    (was_suspended || is_full).then_some(Outage { from, until })
}
