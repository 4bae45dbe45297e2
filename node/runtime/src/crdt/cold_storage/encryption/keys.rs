//! The archive keys of this node: getting them, passing them on, and renewing the one for new objects.

use vigil_crdt::control::{Control, Op};
use vigil_encryption::envelope::Header;
use vigil_encryption::random;
use vigil_encryption::shared_keys::{Keys, SharedKeys, id_of};
use vigil_model::NodeId;

use crate::base::limits::COLD_KEYS_MAX;
use crate::crdt::cold_storage::{ColdStorage, ColdStorageError};

/// The keys that were made in this cluster, whose documents tell who has them.
const MADE: SharedKeys = SharedKeys { kind: "archive-key" };
/// The keys that a member has found in its own objects, or whose documents a removal has voided. Nobody knows who else
/// has them, so they serve only for reading.
const FOUND: SharedKeys = SharedKeys { kind: "archive-old-key" };

/// All keys of this node.
struct OwnKeys {
    made: Keys,
    found: Keys,
}

impl ColdStorage {
    fn own_keys(&self, control: &Control) -> OwnKeys {
        let mut known = self.encryption.keys.lock();
        for shared in [MADE, FOUND] {
            shared.receive(control, &self.identity.key, &mut known);
        }
        let me = self.members.me();
        let (made, found) = known.clone().into_iter().partition(|(id, _)| MADE.is_given(control, id, &me));
        OwnKeys { made, found }
    }

    /// Returns the archive key of a file, if this node has it.
    pub(super) fn key_to_read(&self, header: &Header) -> Option<[u8; 32]> {
        if let Some(key) = self.encryption.keys.lock().get(&header.key_id) {
            return Some(*key);
        }
        let OwnKeys { made, found } = self.own_keys(&self.members.snapshot());
        if let Some(key) = made.get(&header.key_id).or(found.get(&header.key_id)) {
            return Some(*key);
        }
        // This node has lost the records since it wrote the file, or has joined another cluster.
        let key = header.key_for_writer(&self.identity.key)?;
        if found.len() < COLD_KEYS_MAX {
            self.encryption.keys.lock().insert(header.key_id, key);
        }
        Some(key)
    }

    /// Returns a key that only full members have, if this node knows one.
    pub(super) fn current_key(&self, control: &Control) -> Option<[u8; 32]> {
        let mut made = self.own_keys(control).made;
        // A removal can void all records of a key's maker, and leave those of the members that passed it on.
        made.retain(|id, _| MADE.has_maker(control, id));
        MADE.current(control, &made)
    }

    /// Returns the key for new objects. Without a current one it makes one, so that no upload depends on another member.
    pub(super) fn key_to_write(&self, control: &Control) -> Result<[u8; 32], ColdStorageError> {
        if let Some(key) = self.current_key(control) {
            return Ok(key);
        }
        let key = random().map_err(ColdStorageError::random)?;
        self.give(MADE, control, &Keys::from([(id_of(&key), key)]))?;
        tracing::info!(id = id_of(&key).to_hex(), "made a new archive key");
        Ok(key)
    }

    /// Returns the full members that lack a key of this node, once for each key.
    pub(super) fn members_lacking_keys(&self, control: &Control) -> Vec<NodeId> {
        let OwnKeys { made, found } = self.own_keys(control);
        let lacking = MADE.lacking(control, &made).into_iter().chain(FOUND.lacking(control, &found));
        lacking.map(|(_, member)| member).collect()
    }

    /// Gives this node's keys to the full members that lack them.
    pub(crate) fn share_keys(&self) -> Result<(), ColdStorageError> {
        let control = self.members.snapshot();
        let OwnKeys { made, found } = self.own_keys(&control);
        self.give(MADE, &control, &made)?;
        self.give(FOUND, &control, &found)
    }

    fn give(&self, shared: SharedKeys, control: &Control, keys: &Keys) -> Result<(), ColdStorageError> {
        let changes = shared.give(control, keys).map_err(ColdStorageError::random)?;
        Op::change(shared.kind, changes).into_iter().try_for_each(|op| self.change(op))
    }
}
