//! Makes one body of a store in memory unreadable, and readable again.

use vigil_crdt::LogStore;
use vigil_crdt::memory::{MemoryDisk, MemoryStore};
use vigil_model::{BlockRef, Class, LogNumber};

/// A flipped bit. It is found by its number, so nothing may be written before the repair.
pub(crate) struct Damage {
    disk: MemoryDisk,
    bit: u64,
}

impl Damage {
    /// Damages a body of the store's first log, and leaves its header intact.
    #[expect(clippy::disallowed_methods, reason = "it damages this copy")]
    pub(crate) fn to_body(disk: &MemoryDisk, store: &MemoryStore, seq: u64, class: Class) -> Damage {
        let block = BlockRef { log: LogNumber(0), seq };
        // A step of 16 bytes hits every row.
        for bit in (0..disk.bytes() * 8).step_by(128) {
            disk.flip_bit(bit);
            if store.header(block).is_ok() && store.body(block, class).is_err() {
                return Damage { disk: disk.clone(), bit };
            }
            disk.flip_bit(bit);
        }
        panic!("block {seq} has no body of class {class}");
    }

    pub(crate) fn repair(self) {
        self.disk.flip_bit(self.bit);
    }
}
