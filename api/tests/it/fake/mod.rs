//! A fake in-memory node: queries find what clients sent, and refusals are scripted.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard};

use tokio::sync::{Notify, broadcast};
use vigil_backend::{QueryFailure, QueryRequest, SubmitOptions, TailBatch};
use vigil_crdt::{IdempotencyRow, PlacedBlock};
use vigil_index::{Answer, Row};
use vigil_model::{Class, Epoch, EventId, Hash, LogId, NodeId, Records, Timestamp};
use vigil_node::{Idempotent, Refusal};
use vigil_query::Permission;

pub(crate) mod alerts;
mod backend;
pub(crate) mod cluster;
mod evidence;
mod on_call;
mod retention;
mod rules;
mod search;

pub(crate) use cluster::Others;

/// 2026-01-31T12:00:00Z
pub(crate) const NOW: Timestamp = Timestamp(1_769_860_800_000_000_000);
pub(crate) const LOG: LogId = LogId { node: NodeId([1; 32]), epoch: Epoch([2; 16]) };

/// Scripted behaviour of the fake node.
#[derive(Default)]
pub(crate) struct Script {
    /// One entry per submission; `None` accepts it. Everything is accepted once the queue is empty.
    pub(crate) refusals: VecDeque<Option<Refusal>>,
    /// Gives all sources a plugin, which drops this many events at the start of each chunk.
    pub(crate) plugin_drops: Option<usize>,
    /// Refuses everything with this.
    pub(crate) always: Option<Refusal>,
    /// Simulates a crash that loses the refused records.
    pub(crate) loses: bool,
    /// Acknowledges before the records are on disk.
    pub(crate) lazy: bool,
    /// Accepts nothing until it is released.
    pub(crate) hold: bool,
    /// The error that the next query fails with.
    pub(crate) query: Option<QueryFailure>,
    /// Results of the next queries, in order; after these, the stored events are searched.
    pub(crate) answers: VecDeque<Answer>,
    /// Every query returns no rows.
    pub(crate) blank: bool,
    /// Queries never end.
    pub(crate) hang: bool,
    /// Whether the node runs alerts.
    pub(crate) alerts: bool,
    /// Why it is not ready.
    pub(crate) not_ready: Option<String>,
}

#[derive(Default)]
struct State {
    script: Script,
    pub(crate) others: Others,
    blocks: Vec<(Class, Records)>,
    requests: Vec<QueryRequest>,
    submitted: Vec<(usize, SubmitOptions)>,
    under_way: usize,
    most_under_way: usize,
    rows: BTreeMap<Hash, IdempotencyRow>,
    metrics_panics: bool,
    queries_under_way: usize,
}

/// A query that counts as in progress until its future is dropped.
struct UnderWay(Arc<Fake>);

impl Drop for UnderWay {
    fn drop(&mut self) {
        self.0.state().queries_under_way -= 1;
    }
}

pub(crate) struct Fake {
    state: Mutex<State>,
    released: Notify,
    tail: broadcast::Sender<TailBatch>,
    /// The default inputs.
    sources: Arc<vigil_ingest::Sources>,
    pub(crate) alerts: Arc<alerts::Alerts>,
}

pub(crate) fn busy() -> Refusal {
    Refusal::Busy { reason: "the queue is full", retry_after_ms: 1 }
}

impl Fake {
    pub(crate) fn new(script: Script) -> Arc<Fake> {
        let sources = Arc::new(if script.plugin_drops.is_some() {
            sources_with_plugin()
        } else {
            vigil_ingest::Sources::usual()
        });
        let state = Mutex::new(State { script, ..State::default() });
        Arc::new(Fake {
            state,
            released: Notify::new(),
            tail: broadcast::channel(4).0,
            sources,
            alerts: Arc::default(),
        })
    }

    pub(crate) fn release(&self) {
        self.state().script.hold = false;
        self.released.notify_waiters();
    }

    pub(crate) fn script(&self, change: impl FnOnce(&mut Script)) {
        change(&mut self.state().script);
    }

    pub(crate) fn panic_in_metrics(&self) {
        self.state().metrics_panics = true;
    }

    /// Returns all accepted messages, in order.
    pub(crate) fn messages(&self) -> Vec<String> {
        let state = self.state();
        let logs = state.blocks.iter().filter(|(class, _)| *class == Class::Logs);
        let records = logs.flat_map(|(_, records)| records.iter()).flatten();
        records.map(|record| record.get("message").map_or_else(String::new, |value| value.to_string())).collect()
    }

    /// Every audit event, as JSON.
    pub(crate) fn audits(&self) -> Vec<serde_json::Value> {
        let state = self.state();
        let audits = state.blocks.iter().filter(|(class, _)| *class == Class::Audit);
        let records = audits.flat_map(|(_, records)| records.iter()).flatten();
        let json = |record: vigil_model::Record<'_>| {
            let id = EventId { log: LOG, seq: 0, class: Class::Audit, offset: 0 };
            let mut json = Vec::new();
            let row = Row::event(id, &record, &Permission::everything()).expect("everything is permitted");
            row.write_json(&mut json);
            serde_json::from_slice(&json).expect("JSON")
        };
        records.map(json).collect()
    }

    /// (records, options) of every submission, refused ones too.
    pub(crate) fn submitted(&self) -> Vec<(usize, SubmitOptions)> {
        self.state().submitted.clone()
    }

    pub(crate) fn under_way(&self) -> usize {
        self.state().under_way
    }

    pub(crate) fn queries_under_way(&self) -> usize {
        self.state().queries_under_way
    }

    /// Returns all queries received, in order.
    pub(crate) fn requests(&self) -> Vec<QueryRequest> {
        self.state().requests.clone()
    }

    /// Makes the next query return these rows as a complete result.
    pub(crate) fn answer_with(&self, rows: Vec<Row>) {
        let answer = Answer { rows, complete: true, ..Answer::default() };
        self.state().script.answers.push_back(answer);
    }

    pub(crate) fn most_under_way(&self) -> usize {
        self.state().most_under_way
    }

    pub(crate) fn rows(&self) -> Vec<IdempotencyRow> {
        self.state().rows.values().cloned().collect()
    }

    /// Makes records durable as if another client had sent them.
    pub(crate) fn publish(&self, records: Records) {
        self.publish_as(Class::Logs, records);
    }

    pub(crate) fn publish_as(&self, class: Class, records: Records) {
        self.accept(class, records, None);
    }

    /// Erases the records at these offsets of all bodies.
    pub(crate) fn erase_offsets(&self, offsets: &[u32]) {
        for (_, records) in &mut self.state().blocks {
            *records = records.erase(offsets);
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("no test panics with the lock")
    }

    fn decide(&self, records: &Records, options: &SubmitOptions) -> Option<Refusal> {
        let mut state = self.state();
        state.submitted.push((records.len(), options.clone()));
        if let Some(refusal) = state.script.always.clone() {
            return Some(refusal);
        }
        if let Some(refusal) = state.script.refusals.pop_front().flatten() {
            return Some(refusal);
        }
        let keyed = options.idempotent.as_ref()?;
        let row = state.rows.get(&keyed.key);
        if row.is_some_and(|row| row.body != keyed.body) {
            return Some(Refusal::KeyReused);
        }
        let (durable, complete) = row.map_or((0, false), |row| (row.records, row.complete));
        (complete || keyed.from != durable).then(busy)
    }

    fn accept(&self, class: Class, records: Records, keyed: Option<&Idempotent>) -> PlacedBlock {
        let mut state = self.state();
        let seq = state.blocks.len() as u64;
        let count = records.len() as u32;
        let placed = PlacedBlock { seq, hash: Hash([seq as u8; 32]), class, first: 0, count };
        if let Some(keyed) = keyed {
            remember(&mut state.rows, keyed, placed);
        }
        let before = state.blocks.iter().map(|(_, records)| records.len() as u64).sum();
        let records_shared = Arc::new(records.clone());
        state.blocks.push((class, records));
        let batch = TailBatch { log: LOG, seq, class, local_seq: seq + 1, before, records: records_shared };
        let _ = self.tail.send(batch);
        placed
    }

    async fn wait(&self) {
        loop {
            let released = self.released.notified();
            if !self.state().script.hold {
                return;
            }
            released.await;
        }
    }
}

fn sources_with_plugin() -> vigil_ingest::Sources {
    use vigil_model::tree::{Content, Entry, Node, Place};

    let node = |content| Node { at: Place::default(), content };
    let stage = Entry { key: "plugin".to_owned(), at: Place::default(), value: node(Content::Scalar("fake".into())) };
    let pipeline = node(Content::List(vec![node(Content::Map(vec![stage]))]));
    vigil_ingest::read_sources(None, Some(&pipeline), &mut vigil_ingest::StageContext::bare())
}

fn remember(rows: &mut BTreeMap<Hash, IdempotencyRow>, keyed: &Idempotent, placed: PlacedBlock) {
    let fresh = IdempotencyRow { body: keyed.body, at: NOW, records: 0, complete: false, blocks: Vec::new(), log: LOG };
    let row = rows.entry(keyed.key).or_insert(fresh);
    row.records += u64::from(placed.count);
    row.complete = keyed.last;
    row.blocks.push(placed);
}

/// A clone of the handle, for the futures that outlive a call.
#[derive(Clone)]
pub(crate) struct Handle(pub(crate) Arc<Fake>);
