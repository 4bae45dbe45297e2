//! Tells a new writer which series the earlier processes of this node have written lately.
//!
//! They count against `metrics.max_series`. Without this, whichever series came first after a restart would take the
//! places of those that existed before.

use vigil_metrics::index::NumberingId;
use vigil_metrics::writer::Writer;
use vigil_model::{LogId, LogNumber};

use super::IndexFollower;
use crate::base::clock;

/// Blocks until the index has caught up, or has taken long enough that queries do not wait for it either.
pub(super) fn inherit(writer: &mut Writer, follower: &IndexFollower, own_log: LogId) {
    let heads = follower.store.log_heads();
    let earlier_logs = heads.iter().filter(|head| head.log.node == own_log.node && head.log != own_log);
    follower.catch_up();
    let reader = follower.current_reader();
    for (numbering, hour) in earlier_logs.flat_map(|head| recent_numberings(follower, head.number)) {
        if let Err(error) = reader.each_definition(numbering, &mut |key, origin| writer.inherit(key, origin, hour)) {
            tracing::warn!(%error, "cannot read the series from before the start; they count as new");
        }
    }
    tracing::debug!(series = writer.active_series(), "inherited the series from before the start");
}

/// Returns the numberings of a log that were written in this hour or the last, with their hours.
fn recent_numberings(follower: &IndexFollower, log: LogNumber) -> Vec<(NumberingId, i64)> {
    let last_hour = Writer::hour_of(clock::now().millis()) - 1;
    let latest_first = follower.index.read().numberings_of(log);
    let with_hours = latest_first.into_iter().filter_map(|(numbering, last_block)| {
        let sealed = follower.store.header(last_block).ok()??.header.sealed;
        Some((numbering, Writer::hour_of(sealed.time().millis())))
    });
    with_hours.take_while(|(_, hour)| *hour >= last_hour).collect()
}
