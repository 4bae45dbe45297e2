//! Holds back queries after startup until the node has learned what was erased while it was offline.
//!
//! A member sends control records before any data. If no member responds soon, the node serves what it has, and query
//! results name the missing members.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::Instant;
use vigil_crdt::control::Control;
use vigil_fate::mask::ErasureMask;
use vigil_model::RequestId;

use crate::base::cluster::members::Members;
use crate::base::cluster::peer_status::PeerRows;
use crate::base::shared::Shared;
use crate::base::wait;

/// How long to wait for a member to connect. Most nodes that are alone for this long stay so.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);
/// How long to wait for the records of a connected member.
const RECORDS_TIMEOUT: Duration = Duration::from_secs(15);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Holds back queries until a member has sent its control records and the events of new erasure requests are hidden.
pub(crate) async fn release_when_synced(
    shared: Arc<Shared>,
    members: Arc<Members>,
    rows: Arc<PeerRows>,
    erasure_mask: Arc<ErasureMask>,
) {
    let begun = Instant::now();
    let known = requests(&members.snapshot());
    while !rows.has_control_of_a_peer() || !is_hidden(&requests(&members.snapshot()), &known, &erasure_mask) {
        let time_limit = if rows.connected() > 0 { RECORDS_TIMEOUT } else { CONNECT_TIMEOUT };
        if begun.elapsed() > time_limit {
            tracing::info!("no member has reported recent erasures yet; query results name the missing members");
            break;
        }
        wait::before_retry(POLL_INTERVAL).await;
    }
    shared.startup_barrier.open();
}

/// Returns the number of events in each request.
fn requests(control: &Control) -> BTreeMap<RequestId, u64> {
    control.erasures().requests().map(|(id, request)| (*id, request.events())).collect()
}

/// Returns whether all new requests are hidden. Those known at startup were hidden before queries were served.
fn is_hidden(now: &BTreeMap<RequestId, u64>, before: &BTreeMap<RequestId, u64>, erasure_mask: &ErasureMask) -> bool {
    now.iter().all(|(id, events)| before.get(id) == Some(events) || erasure_mask.hides(id, *events))
}
