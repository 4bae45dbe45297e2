//! Workers that turn submissions into bodies (gather, salt, hash, compress) and check blocks from peers (decompress
//! within the limits, verify, compress).

use std::sync::Arc;

use crossbeam_channel::{Receiver, Sender};
use vigil_crdt::control::{self, Entry};
use vigil_crdt::{EncodedBody, LogStore};
use vigil_model::{BodyDigest, Class, Records, SaltSeed, SignedHeader, Timestamp};
use vigil_node::Ticket;

use super::checker::{self, CheckJob};
use super::message::CoreMessage;
use crate::indexing::memory_buffer::BufferedBody;
use crate::membership::identity::random;

/// A job for a worker.
pub(crate) enum Job {
    /// Build the bodies of a block.
    Hash(HashJob),
    /// Check a peer's block.
    Check(Box<CheckJob>),
}

/// A block's submissions, in order.
pub(crate) struct HashJob {
    pub(crate) ticket: Ticket,
    /// Class and records of each submission.
    pub(crate) parts: Vec<(Class, Arc<Records>)>,
}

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
    /// When a peer's block was sealed.
    pub(crate) sealed: Timestamp,
    /// Limits the memory used by peers' blocks; released when the block is written or dropped.
    pub(crate) _permit: Option<tokio::sync::OwnedSemaphorePermit>,
}

/// Handles jobs until the channel closes.
pub(crate) fn work(jobs: &Receiver<Job>, store: &dyn LogStore, core: &Sender<CoreMessage>) {
    for job in jobs {
        let message = match job {
            Job::Hash(job) => CoreMessage::Hashed { ticket: job.ticket, prepared: Box::new(prepare(&job, store)) },
            Job::Check(job) => {
                let ticket = job.ticket;
                let offer = job.offer;
                CoreMessage::Checked { ticket, offer, outcome: checker::check(job, store) }
            }
        };
        if core.send(message).is_err() {
            return;
        }
    }
}

fn prepare(job: &HashJob, store: &dyn LogStore) -> Prepared {
    let mut prepared = Prepared::default();
    for class in Class::ALL {
        let records = gather(job, class);
        if !records.is_empty() {
            prepared.add(class, records, store);
        }
    }
    assert!(!prepared.digests.is_empty(), "a block is sealed when it holds something");
    prepared
}

fn gather(job: &HashJob, class: Class) -> Records {
    let mut records = Records::new();
    for (_, part) in job.parts.iter().filter(|(of, _)| *of == class) {
        records.append(part);
    }
    records
}

impl Prepared {
    fn add(&mut self, class: Class, records: Records, store: &dyn LogStore) {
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
