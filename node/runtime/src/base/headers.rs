//! Reads the times of blocks from their headers.

use vigil_crdt::{BlockEntry, LogHead, LogStore};
use vigil_index_tantivy::BodySpan;
use vigil_model::{Class, Timestamp};

/// Returns the seal time of a log's newest block.
pub(crate) fn sealed(head: &LogHead) -> Timestamp {
    head.sealed.time()
}

/// Returns the time spans of an entry's bodies according to the header; all times if the header is unreadable.
pub(crate) fn spans(store: &dyn LogStore, entry: &BlockEntry) -> Vec<BodySpan> {
    // Under retention most entries have lost their bodies; reading their headers would cost more every day.
    if entry.bodies.is_empty() {
        return Vec::new();
    }
    let header = store.header(entry.block).ok().flatten();
    let sealed = header.as_ref().map(|header| Timestamp::from_millis(header.header.sealed.millis() as i64));
    let span = |class: Class| {
        let body = header.as_ref().and_then(|header| header.header.bodies.iter().find(|body| body.class == class));
        let (first, last) = body.map_or((Timestamp::MIN, Timestamp::MAX), |body| (body.first, body.last));
        let sealed = if body.is_some() { sealed } else { None };
        BodySpan { block: entry.block, class, local_seq: entry.local_seq, sealed, first, last }
    };
    entry.bodies.iter().map(|(class, _, _)| span(*class)).collect()
}
