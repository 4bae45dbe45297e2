//! Fetches damaged headers from peers.
//!
//! Replication only asks for headers after the end of a log, so this sends the same request on its own.

use std::ops::Range;
use std::time::Duration;

use vigil_crdt::LogStore;
use vigil_crdt_rocksdb::RocksStore;
use vigil_gossip::{Link, Part, Pull};
use vigil_gossip_libp2p::Transport;
use vigil_model::{BlockRef, ClassSet, LogId, SignedHeader};

use crate::crdt::wire::RangeFrame;

/// Maximum number of headers in one request, and their byte credit.
const HEADERS_MAX: u64 = 1_024;
const BYTES_MAX: u32 = 4 << 20;
/// How long one peer may take.
const TIME_LIMIT: Duration = Duration::from_secs(10);

/// Asks the connected peers for headers. Its methods block.
pub(crate) struct HeaderFetcher {
    pub(crate) transport: Transport,
    pub(crate) runtime: tokio::runtime::Handle,
}

impl HeaderFetcher {
    /// Repairs the damaged header at `seq` and the unreadable ones that follow it, as far as a peer has them.
    pub(super) fn repair(&self, store: &RocksStore, log: LogId, seq: u64) {
        let links = self.transport.links();
        if links.is_empty() {
            return;
        }
        let Some(head) = store.log_head(&log) else { return };
        let is_readable = |seq: &u64| store.header(BlockRef { log: head.number, seq: *seq }).is_ok();
        let mut until = (seq + 1..=head.seq).find(is_readable).unwrap_or(head.seq + 1);
        // Each header is checked against the next one, so a long run is repaired from its end.
        while seq < until {
            let from = until.saturating_sub(HEADERS_MAX).max(seq);
            let repairs = |link: Link| match store.repair_headers(&log, &self.fetch(link, log, from..until)) {
                Ok(repaired) => repaired > 0,
                Err(error) => {
                    tracing::debug!(%error, "cannot repair headers; retrying");
                    false
                }
            };
            if !links.iter().map(|info| info.link).any(repairs) {
                return;
            }
            tracing::warn!(%log, from, until, "fetched damaged headers from a peer");
            until = from;
        }
    }

    /// Returns the headers that the peer sends, unchecked.
    fn fetch(&self, link: Link, log: LogId, seqs: Range<u64>) -> Vec<SignedHeader> {
        let from = seqs.start;
        let until = seqs.end;
        let request = Pull { log, from, until, part: Part::Blocks, classes: ClassSet::NONE, bytes: BYTES_MAX };
        let request = postcard::to_vec(&request).expect("a pull is plain data");
        let mut headers = Vec::new();
        let read = async {
            let mut reader = self.transport.pull(link, &request).await.ok()?;
            while from + (headers.len() as u64) < until {
                let RangeFrame::Blocks(frames) = RangeFrame::decode(&reader.next().await.ok()??).ok()? else { break };
                for frame in frames {
                    headers.push(frame.header?);
                }
            }
            Some(())
        };
        if !matches!(self.runtime.block_on(async { tokio::time::timeout(TIME_LIMIT, read).await }), Ok(Some(()))) {
            tracing::debug!(%log, from, "a peer did not answer a request for headers");
        }
        headers
    }
}
