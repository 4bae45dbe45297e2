//! The ingest response: what was accepted, where it is stored, and what was rejected and why.

use std::time::Duration;

use axum::http::{HeaderValue, StatusCode};
use axum::response::Response;
use futures::future::join_all;
use schemars::JsonSchema;
use serde::Serialize;
use vigil_backend::{Backend, ClassName};
use vigil_crdt::PlacedBlock;
use vigil_ingest::Rejects;
use vigil_ingest::limits::REJECTS_NAMED_MAX;
use vigil_model::LogId;

use crate::http::failure::{ErrorBody, Failure};
use crate::http::reply;

/// The response body.
#[derive(Debug, PartialEq, Serialize, JsonSchema)]
pub(crate) struct IngestAnswer {
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<ErrorBody>,
    /// Number of events that are durable.
    accepted: u64,
    /// The first 100 rejected lines; `rejected_total` counts all of them.
    rejected: Vec<Rejected>,
    rejected_total: u64,
    /// Number of events that had no time and got their arrival time.
    time_assumed: u64,
    /// The blocks of the node's signed log that hold the events.
    receipt: Option<ReceiptBody>,
    /// Present and true if an earlier request had already stored all events.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    replayed: bool,
}

/// One rejected line, or a run of events that the node refused.
#[derive(Clone, Debug, PartialEq, Serialize, JsonSchema)]
#[schemars(rename = "RejectedLine")]
pub(crate) struct Rejected {
    /// Line number in the body, or element number if the body is an array, from 1. If the node refused a run of events,
    /// the position of its first among the valid events.
    pub(crate) line: u64,
    pub(crate) reason: String,
}

#[derive(Debug, PartialEq, Serialize, JsonSchema)]
#[schemars(rename = "Receipt")]
struct ReceiptBody {
    log: String,
    blocks: Vec<BlockBody>,
    /// `reached` is 1 if the events are on this node's disk, and 0 if `storage.sync: interval` has not synced them yet.
    /// Peers are counted only if `replicas` was given. For a retry at another member, any holder stands for this node.
    durable: Durable,
}

#[derive(Debug, PartialEq, Serialize, JsonSchema)]
#[schemars(rename = "ReceiptBlock")]
struct BlockBody {
    seq: u64,
    /// Hash of the block header.
    hash: String,
    #[schemars(with = "ClassName")]
    class: &'static str,
    /// Offset of the first record.
    first: u32,
    count: u32,
}

/// Whether the records are on this node's disk (`reached` is 1 of 1) and, if requested, how many peers hold them.
#[derive(Debug, PartialEq, Serialize, JsonSchema)]
struct Durable {
    asked: u32,
    reached: u32,
    #[serde(skip_serializing_if = "Option::is_none")]
    peers_asked: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    peers_reached: Option<u32>,
}

/// Requested and actual number of peers that hold the records durably.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Peers {
    requested: u32,
    reached: u32,
}

/// The outcome of one ingest request.
#[derive(Debug, Default)]
pub(crate) struct Outcome {
    /// Number of accepted records.
    pub(crate) accepted: u64,
    /// Number of valid events in the body, including those that the pipeline dropped on purpose.
    pub(crate) valid: u64,
    /// The log that holds the accepted records.
    pub(crate) log: Option<LogId>,
    /// The blocks of `log` that hold the accepted records.
    pub(crate) blocks: Vec<PlacedBlock>,
    /// The accepted records that earlier attempts stored in other logs.
    pub(crate) unlisted: Vec<(LogId, Vec<PlacedBlock>)>,
    /// Lines that could not be parsed as events.
    pub(crate) rejects: Rejects,
    /// Events that the node refused, and the reason if the rest of the body was not read.
    pub(crate) refused: Vec<Rejected>,
    /// Number of refused events; the unread remainder counts as one.
    pub(crate) refused_events: u64,
    /// Number of accepted events that were given their arrival time.
    pub(crate) time_assumed: u64,
    /// The error that ended the request early.
    pub(crate) failure: Option<Failure>,
    /// An earlier attempt had already stored the whole request.
    pub(crate) replayed: bool,
    /// Accepted records are already on disk, see [`Backend::acknowledged_is_durable`].
    pub(crate) durable: bool,
    /// Set if peer copies were requested.
    pub(crate) peers: Option<Peers>,
}

impl Outcome {
    /// Waits until `requested` peers hold the accepted records or the timeout expires.
    pub(crate) async fn await_copies(&mut self, backend: &dyn Backend, requested: u32, time_limit: Duration) {
        let Some(log) = self.log else { return };
        let mut waits = Vec::new();
        for (log, blocks) in self.unlisted.iter().cloned().chain([(log, merged(self.blocks.clone()))]) {
            waits.push(match backend.retries().filter(|retries| retries.current_log() != log) {
                Some(retries) => retries.copies(log, blocks, requested as usize, time_limit),
                None => backend.replication().copies(log, blocks, requested as usize, time_limit),
            });
        }
        let reached = join_all(waits).await.into_iter().min().unwrap_or(0);
        self.peers = Some(Peers { requested, reached: u32::try_from(reached).unwrap_or(u32::MAX) });
    }

    /// Builds the response: 200 if every event was accepted or dropped, 202 if too few peers hold them yet. An error
    /// that ended the request early determines the status even after a partial accept, so a client that reads only the
    /// status retries and loses nothing.
    pub(crate) fn respond(mut self) -> Response {
        let is_empty = self.accepted == 0 && self.valid == 0;
        let failure = self.failure.take().or_else(|| is_empty.then(|| self.nothing_taken()));
        let replayed = self.replayed;
        let short = self.peers.is_some_and(|peers| peers.reached < peers.requested);
        let status = if short { StatusCode::ACCEPTED } else { StatusCode::OK };
        let answer = self.into_answer(failure.as_ref().map(Failure::body));
        let mut response = match failure {
            Some(failure) => failure.respond(answer),
            None => reply::json(status, &answer),
        };
        if replayed {
            response.headers_mut().insert("x-vigil-replayed", HeaderValue::from_static("true"));
        }
        response
    }

    fn nothing_taken(&self) -> Failure {
        match self.rejects.named().first() {
            Some(first) => Failure::AllRejected(format!("line {}: {}", first.line, first.reason)),
            None => Failure::NoEvents,
        }
    }

    fn into_answer(self, error: Option<ErrorBody>) -> IngestAnswer {
        let lines = self.rejects.named().iter();
        let mut rejected: Vec<Rejected> =
            lines.map(|reject| Rejected { line: reject.line, reason: reject.reason.clone() }).collect();
        rejected.truncate(REJECTS_NAMED_MAX.saturating_sub(self.refused.len()));
        rejected.extend(self.refused);
        IngestAnswer {
            error,
            accepted: self.accepted,
            rejected,
            rejected_total: self.rejects.count() + self.refused_events,
            time_assumed: self.time_assumed,
            receipt: self.log.map(|log| receipt(log, self.blocks, self.durable, self.peers)),
            replayed: self.replayed,
        }
    }
}

fn receipt(log: LogId, blocks: Vec<PlacedBlock>, durable: bool, peers: Option<Peers>) -> ReceiptBody {
    let blocks = merged(blocks).into_iter().map(block_body).collect();
    let durable = Durable {
        asked: 1,
        reached: u32::from(durable),
        peers_asked: peers.map(|peers| peers.requested),
        peers_reached: peers.map(|peers| peers.reached),
    };
    ReceiptBody { log: log.to_string(), blocks, durable }
}

fn block_body(block: PlacedBlock) -> BlockBody {
    BlockBody {
        seq: block.seq,
        hash: block.hash.to_hex(),
        class: block.class.name(),
        first: block.first,
        count: block.count,
    }
}

/// Sorts into log order and merges adjacent parts of the same block.
fn merged(mut blocks: Vec<PlacedBlock>) -> Vec<PlacedBlock> {
    blocks.sort_by_key(|block| (block.seq, block.hash, block.class, block.first));
    let mut merged: Vec<PlacedBlock> = Vec::with_capacity(blocks.len());
    for block in blocks {
        match merged.last_mut().filter(|last| continues(last, &block)) {
            Some(last) => last.count += block.count,
            None => merged.push(block),
        }
    }
    merged
}

fn continues(last: &PlacedBlock, next: &PlacedBlock) -> bool {
    let same_body = (last.seq, last.hash, last.class) == (next.seq, next.hash, next.class);
    same_body && last.first + last.count == next.first
}

#[cfg(test)]
mod tests {
    use vigil_model::{Class, Hash};

    use super::*;

    fn part(seq: u64, first: u32, count: u32) -> PlacedBlock {
        PlacedBlock { seq, hash: Hash([seq as u8; 32]), class: Class::Logs, first, count }
    }

    #[test]
    fn neighbours_become_one_and_strangers_stay_apart() {
        let blocks = vec![part(2, 0, 5), part(1, 10, 5), part(1, 0, 10), part(1, 16, 1)];
        assert_eq!(merged(blocks), [part(1, 0, 15), part(1, 16, 1), part(2, 0, 5)]);
        assert_eq!(merged(Vec::new()), []);
    }
}
