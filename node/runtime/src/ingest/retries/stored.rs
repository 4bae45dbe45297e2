//! Keeps the receipts of other members in the table of this node's own, where they expire alike.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use vigil_crdt::{CommitError, IdempotencyKey, IdempotencyRow, LogStore};
use vigil_model::{Hash, NodeId};
use vigil_node::limits::IDEMPOTENCY_HOURS;

use crate::base::clock;
use crate::base::limits::RECENT_RECEIPT_RUNS_MAX;
use crate::base::shared::Shared;
use crate::base::subsystem::Foundation;
use crate::base::writing::receipts::Receipt;

pub(super) const KEY_LIFETIME: Duration = Duration::from_secs(IDEMPOTENCY_HOURS * 3_600);

/// Every call blocks.
pub(super) struct StoredReceipts {
    me: NodeId,
    store: Arc<dyn LogStore>,
    shared: Arc<Shared>,
    /// Held from comparing to writing, because several members may send versions of one receipt.
    writing: Mutex<()>,
    copied: AtomicU64,
}

impl StoredReceipts {
    pub(super) fn open(foundation: &Foundation) -> StoredReceipts {
        let receipts = StoredReceipts {
            me: foundation.identity.log.node,
            store: foundation.store.clone(),
            shared: foundation.shared.clone(),
            writing: Mutex::default(),
            copied: AtomicU64::default(),
        };
        receipts.shared.receipts.add(&receipts.newest());
        receipts
    }

    /// Turns a key into that of an author's row, and back. Each author has a row of its own, so that none can replace
    /// another's. For this node it is the key itself, which is the only row that earlier releases read.
    fn translate(&self, key: IdempotencyKey, author: NodeId) -> Hash {
        Hash(std::array::from_fn(|at| key.0[at] ^ author.0[at] ^ self.me.0[at]))
    }

    fn newest(&self) -> Vec<Receipt> {
        let mut newest = BTreeMap::new();
        let mut runs = 0;
        let walked = self.store.each_idempotency(&mut |stored_key, row| {
            runs += row.blocks.len();
            newest.insert((row.at, stored_key), (self.translate(stored_key, row.log.node), row));
            while runs > RECENT_RECEIPT_RUNS_MAX
                && let Some((_, (_, oldest))) = newest.pop_first()
            {
                runs -= oldest.blocks.len();
            }
        });
        if let Err(error) = walked {
            tracing::warn!(%error, "cannot read all receipts, so other members may not recognise some retries");
        }
        newest.into_values().collect()
    }

    /// A damaged copy is like none.
    pub(super) fn get(&self, key: IdempotencyKey, author: NodeId) -> Option<IdempotencyRow> {
        self.store.idempotency(&self.translate(key, author)).ok().flatten()
    }

    /// Stores what is new among the receipts that a member has sent.
    pub(super) fn take_in(&self, sender: NodeId, mut receipts: Vec<Receipt>) -> Result<(), CommitError> {
        // One that is dated far ahead would not expire.
        let now = clock::now();
        let valid = now.minus(KEY_LIFETIME)..now.plus(KEY_LIFETIME);
        let _writing = self.writing.lock();
        receipts.retain(|(key, row)| {
            let is_new = self.get(*key, row.log.node).is_none_or(|known| replaces(row, &known, sender));
            is_new && row.log.node != self.me && valid.contains(&row.at)
        });
        if receipts.is_empty() {
            return Ok(());
        }
        let rows = receipts.iter().map(|(key, row)| (self.translate(*key, row.log.node), row.clone()));
        self.store.put_idempotency(&rows.collect::<Vec<_>>())?;
        self.shared.receipts.add(&receipts);
        self.copied.fetch_add(receipts.len() as u64, Ordering::Relaxed);
        Ok(())
    }

    pub(super) fn copied(&self) -> u64 {
        self.copied.load(Ordering::Relaxed)
    }
}

/// The author may take a receipt back, as after a failed write. Others can only advance it, so that two versions do not
/// circulate for ever.
fn replaces(row: &IdempotencyRow, known: &IdempotencyRow, sender: NodeId) -> bool {
    if row.log.node == sender { row != known } else { (row.at, row.records) > (known.at, known.records) }
}
