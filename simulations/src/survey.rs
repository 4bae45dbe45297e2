//! The full contents of a store, read once after it is opened, for the checkers to inspect.

use std::collections::BTreeMap;

use vigil_crdt::body::Salts;
use vigil_crdt::{LogHead, LogStore, Recovered, StoreError};
use vigil_model::{BlockRef, Class, LogId, Records, SignedHeader};

/// A block as read back.
pub(crate) struct Block {
    pub(crate) header: Result<Option<SignedHeader>, StoreError>,
    pub(crate) bodies: BTreeMap<Class, Result<Option<(Salts, Records)>, StoreError>>,
}

/// A store as read back.
pub(crate) struct Survey {
    pub(crate) recovered: Recovered,
    /// By log, then by seq.
    pub(crate) logs: BTreeMap<LogId, (LogHead, Vec<Block>)>,
    /// The rows of the local sequence order.
    pub(crate) local_seqs: Result<Vec<vigil_crdt::BlockEntry>, StoreError>,
}

impl Survey {
    pub(crate) fn of(store: &impl LogStore) -> Survey {
        let recovered = store.recovered();
        let local_seqs = store.local_seqs(1, usize::MAX);
        let logs = recovered.heads.iter().map(|head| (head.log, (head.clone(), read_log(store, head)))).collect();
        Survey { recovered, logs, local_seqs }
    }

    pub(crate) fn block(&self, log: &LogId, seq: u64) -> Option<&Block> {
        self.logs.get(log)?.1.get(usize::try_from(seq).ok()?)
    }

    /// Whether recovery reported that it truncated the log at this block.
    pub(crate) fn was_cut(&self, log: &LogId, seq: u64) -> bool {
        // Recovery cannot name a log whose row and headers are all damaged.
        let may_be_log = |cut: &LogId| cut == log || *cut == LogId::default();
        self.recovered.cut.iter().any(|(cut, at, _)| may_be_log(cut) && *at == seq)
    }
}

fn read_log(store: &impl LogStore, head: &LogHead) -> Vec<Block> {
    (0..=head.seq).map(|seq| read_block(store, BlockRef { log: head.number, seq })).collect()
}

fn read_block(store: &impl LogStore, at: BlockRef) -> Block {
    let header = store.header(at);
    let bodies = Class::ALL.into_iter().map(|class| (class, store.body(at, class))).collect();
    Block { header, bodies }
}
