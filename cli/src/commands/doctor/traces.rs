//! Checks that the node can cache the statistics of recent spans.

use vigil_backend::TraceStatus;
use vigil_model::units::{count_text, size_round};

use super::Finding;

/// Returns the finding for a node with spans.
pub(super) fn check(status: &TraceStatus) -> Finding {
    if status.cache_needed_bytes <= status.cache_limit_bytes {
        return Finding::ok("traces", format!("{} spans are stored", count_text(status.spans)));
    }
    let needed = size_round(status.cache_needed_bytes);
    let limit = size_round(status.cache_limit_bytes);
    let problem = format!("the statistics of recent spans need a cache of {needed} and have {limit}, so they are slow");
    Finding::warning("traces", problem, "raise query.memory, of which the cache is a quarter, or sample the traces")
}
