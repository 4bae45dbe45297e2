//! The call that fetches whole bodies with their salts, from a member's disk or from its cold storage.

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use vigil_crdt::body::{self, Salts};
use vigil_crdt::{Layout, LogStore};
use vigil_index::Supervisor;
use vigil_model::{BlockRef, Class, LogId, Records, ranges};
use vigil_query::TimeRange;

use super::LogReader;
use super::reading::{Body, Reading, Want};
use crate::base::calls::{CallRefusal, Kind};
use crate::base::limits::{FETCHED_BLOCKS_MAX, FETCHED_BYTES_MAX};
use crate::crdt::signed_bodies::{BlockId, ColdReads};
use crate::index::remote::{Answered, Asked, Lacking, Request, Share, failed};

pub(super) const KIND: Kind = "bodies/1";

#[derive(Serialize, Deserialize)]
struct Question {
    reads_cold_storage: bool,
}

#[derive(Serialize, Deserialize)]
struct SentBody {
    log: LogId,
    seq: u64,
    /// In [`Layout::Frames`].
    encoded: Vec<u8>,
}

type Received = (BlockId, Salts, Records);

/// Returns the request for the bodies of at most [`FETCHED_BLOCKS_MAX`] blocks.
pub(super) fn request(
    store: Arc<dyn LogStore>,
    class: Class,
    lacking: Lacking,
    cold: ColdReads,
    supervisor: &Supervisor,
) -> Request<Vec<Received>> {
    let question = Question { reads_cold_storage: cold != ColdReads::Never };
    let question = postcard::to_vec(&question).expect("a vector takes everything");
    let decode = move |bytes: &[u8], covered: &Share| {
        let bodies: Vec<SentBody> = postcard::from_bytes(bytes).map_err(|error| error.to_string())?;
        bodies.iter().map(|body| body.checked(&*store, class, covered)).collect::<Result<Vec<_>, String>>()
    };
    Request { kind: KIND, class, lacking, question, decode: Box::new(decode), supervisor: supervisor.clone() }
}

impl SentBody {
    fn checked(&self, store: &dyn LogStore, class: Class, covered: &Share) -> Result<Received, String> {
        if !covered.contains(&self.log, self.seq) {
            return Err("a body that it was not asked for".to_owned());
        }
        let (salts, records) = store.decode(class, &self.encoded).map_err(|error| error.to_string())?;
        let block = store.log_number(&self.log).map(|log| BlockRef { log, seq: self.seq });
        let header = block.map_or(Ok(None), |block| store.header(block));
        // Without the header, as after pruning, the member is trusted as it is for the results of queries.
        if let Some(signed) = header.map_err(|error| format!("a body whose header cannot be read here: {error}"))? {
            let claimed = signed.header.body(class).ok_or("a body that its header does not list")?;
            body::verify(claimed, &records, &salts).map_err(|error| error.to_string())?;
        }
        Ok(((self.log, self.seq), salts, records))
    }
}

/// Answers a call of [`KIND`]. What this node cannot read is left to the next member.
pub(super) fn answer(reader: &LogReader, asked: &Asked) -> Result<Answered, CallRefusal> {
    let Asked { class, share, supervisor, .. } = asked;
    if share.count() > FETCHED_BLOCKS_MAX as u64 {
        return Err(failed("it was asked for too many blocks"));
    }
    let Question { reads_cold_storage } = postcard::from_bytes(&asked.question).map_err(failed)?;
    let inventory = reader.remote.inventory(*class, None).map_err(failed)?;
    let expired = reader.remote.coverable(&inventory, share, &TimeRange::ALL).common(&inventory.absent);
    let control = reader.members.snapshot();
    let mut reading = Reading::new(reader, *class, Want::Signed, ColdReads::Never, supervisor);
    let mut covered = Vec::new();
    let mut bodies = Vec::new();
    let mut memory = supervisor.reserve(0);
    for (log, seqs) in share.without(&expired).iter() {
        let archived = if reads_cold_storage { control.archived(log, *class) } else { Vec::new() };
        for seq in seqs.iter().cloned().flatten() {
            supervisor.check().map_err(failed)?;
            let stored = reading.stored((*log, seq)).ok().flatten();
            let is_archived = ranges::containing(&archived, seq).is_some();
            let body = match stored {
                None if is_archived => reading.archived((*log, seq)).ok().flatten(),
                stored => stored,
            };
            match body {
                Some(Body::None) => {}
                Some(Body::Signed(salts, records)) => {
                    let encoded = reader.store.encode_as(*class, &records, &salts, Layout::Frames).0;
                    memory.grow(encoded.len());
                    bodies.push(SentBody { log: *log, seq, encoded });
                }
                Some(Body::Records(_) | Body::Absent(_)) | None => continue,
            }
            covered.push((*log, seq));
            if memory.bytes() > FETCHED_BYTES_MAX {
                return Err(failed("the bodies are too large to send at once"));
            }
        }
    }
    let mut covered: Share = covered.into_iter().collect();
    covered.add_all(&expired);
    Ok(Answered { covered, result: postcard::to_vec(&bodies).expect("a vector takes everything") })
}
