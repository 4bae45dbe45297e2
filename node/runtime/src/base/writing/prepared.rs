//! A block on its way from the hashing threads to the writer.

use std::sync::Arc;

use vigil_crdt::control::{self, Entry};
use vigil_crdt::{EncodedBody, LogStore, Summary};
use vigil_encryption::random;
use vigil_gossip::Fault;
use vigil_model::{BodyDigest, Class, Records, SaltSeed, SignedHeader, Timestamp};
use vigil_node::Checked;

use crate::base::writing::memory_buffer::BufferedBody;

/// Result of a check: metadata for the state machine, bytes for the writer.
pub(crate) type Outcome = Result<(Checked, Box<Prepared>), Fault>;

/// A block's bodies, ready to be written and to be read.
#[derive(Default)]
pub(crate) struct Prepared {
    /// The digests that the header will commit to.
    pub(crate) digests: Vec<BodyDigest>,
    /// The encoded bodies for the store.
    pub(crate) encoded: Vec<(Class, EncodedBody)>,
    /// The bodies for the in-memory buffer.
    pub(crate) bodies: Vec<BufferedBody>,
    /// Total size of the records in bytes.
    pub(crate) bytes: u64,
    /// The control records among them.
    pub(crate) control: Vec<Entry>,
    /// The header of a peer's block; for our own blocks it is created later.
    pub(crate) header: Option<Box<SignedHeader>>,
    /// Stands for the blocks before that header.
    pub(crate) waived: Option<Arc<Summary>>,
    /// When a peer's block was sealed.
    pub(crate) sealed: Timestamp,
    /// Limits the memory used by peers' blocks; released when the block is written or dropped.
    pub(crate) _permit: Option<tokio::sync::OwnedSemaphorePermit>,
}

impl Prepared {
    pub(crate) fn add(&mut self, class: Class, records: Records, store: &dyn LogStore) {
        // A host without randomness cannot keep erased values secret, so it must not write at all.
        let seed = SaltSeed(random().expect("the operating system gives randomness after boot"));
        self.digests.push(vigil_crdt::body::digest(class, &records, &seed));
        let encoded = store.encode(class, &records, &seed.into());
        self.push(class, records, encoded);
    }

    /// Adds a body that is already encoded.
    pub(crate) fn push(&mut self, class: Class, records: Records, encoded: EncodedBody) {
        if class == Class::Control {
            self.control = control::read(&records);
        }
        self.encoded.push((class, encoded));
        self.bytes += records.bytes().len() as u64;
        self.bodies.push(BufferedBody::new(class, records));
    }
}
