//! Workers that turn submissions into bodies (gather, salt, hash, compress) and check blocks from peers (decompress
//! within the limits, verify, compress).

use std::sync::Arc;

use crossbeam_channel::{Receiver, Sender};
use vigil_crdt::LogStore;
use vigil_model::{Class, Records};
use vigil_node::Ticket;

use super::checker::{self, CheckJob};
use crate::base::writing::message::CoreMessage;
use crate::base::writing::prepared::Prepared;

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
