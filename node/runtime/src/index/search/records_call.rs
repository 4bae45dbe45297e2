//! The call that fetches records from their holders: for lookups by id, neighbours, live tails and subscriptions.
//!
//! Records that were not asked for come back as holes, like erased ones, so all others keep their offsets.

use std::collections::BTreeSet;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use vigil_index::wire::decode_query;
use vigil_index::{BodySource, Lens, Supervisor};
use vigil_model::limits::BLOCK_RECORDS_MAX;
use vigil_model::{BlockRef, BodyRef, Class, EventId, Hole, LogId, Record, Records};
use vigil_query::TimeRange;

use super::holder::refusal;
use super::queries::Queries;
use crate::base::calls::{CallRefusal, Kind};
use crate::base::limits::{FETCHED_BLOCKS_MAX, FETCHED_BYTES_MAX};
use crate::index::remote::{Answered, Asked, Lacking, Request, Share, failed};

pub(super) const KIND: Kind = "records/1";

/// Which records of the blocks are wanted.
#[derive(Serialize, Deserialize)]
pub(crate) enum Wanted {
    All,
    Events(BTreeSet<EventId>),
    /// Those of which a query makes a row; see [`vigil_index::wire::encode_query`].
    Matching(Vec<u8>),
}

/// A body that another member has sent.
pub(crate) struct FetchedBody {
    pub(crate) log: LogId,
    pub(crate) seq: u64,
    pub(crate) records: Arc<Records>,
}

#[derive(Serialize, Deserialize)]
pub(super) struct SentBody {
    log: LogId,
    seq: u64,
    /// The parts of [`Records`]. A record that ends where it starts is a hole.
    bytes: Vec<u8>,
    ends: Vec<u32>,
}

/// Returns the request for records of at most [`FETCHED_BLOCKS_MAX`] blocks.
pub(crate) fn request(
    class: Class,
    lacking: Lacking,
    wanted: &Wanted,
    supervisor: &Supervisor,
) -> Request<Vec<FetchedBody>> {
    let question = postcard::to_vec(wanted).expect("a vector takes everything");
    Request { kind: KIND, class, lacking, question, decode: Box::new(decode), supervisor: supervisor.clone() }
}

/// Checks and decodes the bodies that a member has sent.
pub(super) fn decode(bytes: &[u8], covered: &Share) -> Result<Vec<FetchedBody>, String> {
    let bodies: Vec<SentBody> = postcard::from_bytes(bytes).map_err(|error| error.to_string())?;
    let bodies: Option<Vec<FetchedBody>> = bodies.into_iter().map(|body| body.checked(covered)).collect();
    bodies.ok_or_else(|| "an invalid body".to_owned())
}

/// Answers a call of [`KIND`]. A body that is damaged or has just been dropped is left to the next holder.
pub(super) fn answer(queries: &Queries, asked: &Asked) -> Result<Answered, CallRefusal> {
    let Asked { class, share, supervisor, .. } = asked;
    if share.count() > FETCHED_BLOCKS_MAX as u64 {
        return Err(failed("it was asked for too many blocks"));
    }
    let is_wanted = test_of(postcard::from_bytes(&asked.question).map_err(failed)?)?;
    let inventory = queries.remote.inventory(*class, None).map_err(failed)?;
    let source = queries.source();
    let coverable = queries.remote.coverable(&inventory, share, &TimeRange::ALL);
    let mut unread = Vec::new();
    let mut bodies = Vec::new();
    let mut memory = supervisor.reserve(0);
    for (log, seq) in coverable.blocks().filter(|(log, seq)| inventory.holds(log, *seq)) {
        supervisor.check().map_err(failed)?;
        let Some(number) = source.log_number(log) else { continue };
        match source.records(BodyRef { block: BlockRef { log: number, seq }, class: *class }) {
            Ok(None) => {}
            Ok(Some(records)) if !records.is_empty() => {
                let id = |offset| EventId { log, seq, class: *class, offset };
                let body = SentBody::of(log, seq, &records, |offset, record| is_wanted(id(offset), record));
                memory.grow(body.bytes.len());
                bodies.push(body);
            }
            Ok(Some(_)) | Err(_) => unread.push((log, seq)),
        }
        if memory.bytes() > FETCHED_BYTES_MAX {
            return Err(failed("the records are too large to send at once"));
        }
    }
    let result = postcard::to_vec(&bodies).expect("a vector takes everything");
    Ok(Answered { covered: coverable.without(&unread.into_iter().collect()), result })
}

type Test = Box<dyn Fn(EventId, &Record<'_>) -> bool>;

fn test_of(wanted: Wanted) -> Result<Test, CallRefusal> {
    Ok(match wanted {
        Wanted::All => Box::new(|_, _| true),
        Wanted::Events(ids) => Box::new(move |id, _| ids.contains(&id)),
        Wanted::Matching(query) => {
            let (permitted, _) = decode_query(&query).map_err(refusal)?;
            let lens = Lens::new(&permitted).map_err(failed)?;
            Box::new(move |id, record| !lens.rows(id, record).is_empty())
        }
    })
}

impl SentBody {
    pub(super) fn of(
        log: LogId,
        seq: u64,
        records: &Records,
        is_wanted: impl Fn(u32, &Record<'_>) -> bool,
    ) -> SentBody {
        let mut body = SentBody { log, seq, bytes: Vec::new(), ends: Vec::with_capacity(records.len()) };
        for (offset, record) in (0..).zip(records.iter()) {
            if let Some(record) = record.filter(|record| is_wanted(offset, record)) {
                body.bytes.extend_from_slice(record.bytes());
            }
            body.ends.push(body.bytes.len() as u32);
        }
        body
    }

    fn checked(self, covered: &Share) -> Option<FetchedBody> {
        let SentBody { log, seq, bytes, ends } = self;
        if !covered.contains(&log, seq) || ends.len() > BLOCK_RECORDS_MAX {
            return None;
        }
        let starts = std::iter::once(&0).chain(&ends);
        let empty = (0..).zip(starts.zip(&ends)).filter(|(_, (start, end))| start == end);
        let holes = empty.map(|(offset, _)| Hole { offset, length: 1 }).collect();
        Some(FetchedBody { log, seq, records: Arc::new(Records::with_holes(bytes, ends, holes).ok()?) })
    }
}
