//! The bytes in which a node asks a member for a part of a query, and gets the partial result.
//!
//! ```text
//! asking node: Execution::question ─► holder: Execution::of_question, Partial::into_reply
//!                                  ◄─ asking node: Execution::read_reply, Partial::merge_reply, Execution::finish
//! ```
//!
//! The holder runs the filter, the steps and the head. Both messages are the types themselves in postcard, so every
//! change to one of them, the syntax tree included, needs a new [`VERSION`]. A test pins the bytes.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use vigil_model::{Class, LogId, NodeId, Record, Timestamp};
use vigil_query::limits::PIPES_MAX;
use vigil_query::{Permission, PermittedQuery, Pipe, Query};

use crate::answer::Problems;
use crate::evaluate::{Gathered, Start};
use crate::gather::SentGatherer;
use crate::groups::lookup::strong_hash_of;
use crate::limits::ROWS_HELD_MAX;
use crate::order::{Candidate, Content, Place, Tie};
use crate::plan::{Head, Plan};
use crate::row::Names;
use crate::{
    BodySource, Cut, Evaluator, Execution, Options, OwnedValue, Partial, QueryError, QueryStats, Resolved, Row, Select,
    Sources,
};

/// The version of both messages.
pub const VERSION: u32 = 1;

/// Why a message from a member is not used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum WireError {
    /// The sender's program has another [`VERSION`], or hashes values differently.
    #[error("the format of another release")]
    OtherRelease,
    #[error("bytes that cannot be decoded")]
    Undecodable,
    #[error("a result that does not fit the query")]
    Unfitting,
}

/// What two programs must have in common to merge their results.
#[derive(PartialEq, Serialize, Deserialize)]
struct Format {
    version: u32,
    /// `count_uniq` sends hashes of values.
    sample_hash: [u8; 8],
}

impl Format {
    fn own() -> Format {
        Format { version: VERSION, sample_hash: strong_hash_of(b"vigil").to_le_bytes() }
    }
}

#[derive(Serialize, Deserialize)]
struct SentQuery {
    /// The caller's scope is part of its filter.
    query: Query,
    class: Class,
    sites: BTreeMap<NodeId, String>,
}

/// Which rows of the query are wanted, and at what cost.
#[derive(Serialize, Deserialize)]
struct Page {
    start: Start,
    wanted: usize,
    bytes_max: u64,
}

/// A part of a query that another member asks for.
pub struct Question {
    resolved: Resolved,
    page: Page,
}

#[derive(Serialize, Deserialize)]
struct SentPartial {
    head: SentHead,
    problems: Problems,
    stats: QueryStats,
    /// Whether the steps have dropped output.
    has_short_steps: bool,
    cut: Option<Cut>,
}

#[derive(Serialize, Deserialize)]
enum SentHead {
    /// `is_short` if later rows were dropped for their size.
    Rows {
        rows: Vec<(Place, SentContent)>,
        is_short: bool,
    },
    Made(Box<SentGatherer>),
}

#[derive(Serialize, Deserialize)]
enum SentContent {
    Record(Box<[u8]>),
    Row(Vec<(String, OwnedValue)>),
}

/// A member's partial result, checked against the query.
pub struct Reply {
    /// Its rows have moved to `candidates`.
    sent: SentPartial,
    candidates: Vec<Candidate>,
}

fn encode(message: &impl Serialize) -> Vec<u8> {
    postcard::to_vec(message).expect("a vector takes everything")
}

fn decode<'a, T: Deserialize<'a>>(bytes: &'a [u8]) -> Result<(T, &'a [u8]), WireError> {
    postcard::take_from_bytes(bytes).map_err(|_| WireError::Undecodable)
}

fn decode_all<'a, T: Deserialize<'a>>(bytes: &'a [u8]) -> Result<T, WireError> {
    let (message, rest) = decode(bytes)?;
    if rest.is_empty() { Ok(message) } else { Err(WireError::Undecodable) }
}

/// Encodes a query without subqueries, together with its scope. Only the sites that `is_needed` accepts are named.
pub fn encode_query(permitted: &PermittedQuery, is_needed: &dyn Fn(&NodeId) -> bool) -> Vec<u8> {
    let sites = permitted.sites().iter().filter(|(node, _)| is_needed(node));
    let sites = sites.map(|(node, name)| (*node, name.clone())).collect();
    encode(&(Format::own(), SentQuery { query: permitted.query().clone(), class: permitted.class(), sites }))
}

/// Decodes the output of [`encode_query`]. Also returns the bytes that follow it.
pub fn decode_query(bytes: &[u8]) -> Result<(PermittedQuery, &[u8]), WireError> {
    let (format, rest) = decode::<Format>(bytes)?;
    if format != Format::own() {
        return Err(WireError::OtherRelease);
    }
    let (SentQuery { query, class, sites }, rest) = decode(rest)?;
    // Each of these takes stack. Other pipes may be more, since a stage of LogQL becomes several.
    if query.pipes.iter().filter(|pipe| matches!(pipe, Pipe::Unroll { .. })).count() > PIPES_MAX {
        return Err(WireError::Undecodable);
    }
    let permitted = Permission::everything().allow(query, class).map_err(|_| WireError::Undecodable)?;
    Ok((permitted.with_sites(Arc::new(sites)), rest))
}

impl Resolved {
    /// Returns a query for the events of the same range that a holder of release `375b0c6` misreads.
    pub fn unfollowed_events(&self) -> Option<Resolved> {
        let query = self.permitted().query();
        let probe = Query { time: query.time, filter: query.unfollowed_events()?, pipes: Vec::new() };
        Some(Resolved::elsewhere(self.permitted().nested(probe)))
    }
}

impl Question {
    /// Decodes the output of [`Execution::question`].
    pub fn decode(bytes: &[u8]) -> Result<Question, WireError> {
        let (permitted, rest) = decode_query(bytes)?;
        let page: Page = decode_all(rest)?;
        if page.wanted > ROWS_HELD_MAX + 1 {
            return Err(WireError::Undecodable);
        }
        Ok(Question { resolved: Resolved::elsewhere(permitted), page })
    }

    /// Returns the query, whose filter includes the scope of the original caller.
    pub fn permitted(&self) -> &PermittedQuery {
        self.resolved.permitted()
    }
}

impl Execution {
    /// Encodes what a member needs to run this page on the bodies that it holds. `is_needed` accepts their authors.
    pub fn question(&self, is_needed: &dyn Fn(&NodeId) -> bool) -> Vec<u8> {
        let mut bytes = encode_query(self.resolved.permitted(), is_needed);
        let Evaluator { start, wanted, .. } = self.evaluator;
        bytes.extend(encode(&Page { start, wanted, bytes_max: self.bytes_max }));
        bytes
    }

    /// Prepares to answer a member, within its budget and within `bytes_max`. The execution ends with
    /// [`Partial::into_reply`] instead of [`Execution::finish`].
    pub fn of_question(
        question: &Question,
        bytes_max: Option<u64>,
        sources: Sources<'_>,
        select: Select<'_>,
    ) -> Result<Execution, QueryError> {
        let Question { resolved, page } = question;
        let permitted = resolved.permitted();
        let evaluator = Evaluator::new(Plan::of(permitted.query()), permitted, page.start, page.wanted);
        let bytes_max = Some(page.bytes_max.min(bytes_max.unwrap_or(u64::MAX)));
        // The others are for pages and cursors, which only the asking node makes.
        let options =
            Options { node: NodeId::default(), limit: 0, requested_at: Timestamp(0), cursor: None, bytes_max };
        Execution::of_evaluator(evaluator, resolved, &options, sources, 0, select)
    }

    /// Decodes and checks a member's reply. `covers` says whether the member has answered for a block.
    pub fn read_reply(
        &self,
        bytes: &[u8],
        covers: &dyn Fn(&LogId, u64) -> bool,
        bodies: &dyn BodySource,
    ) -> Result<Reply, WireError> {
        let mut sent: SentPartial = decode_all(bytes)?;
        let evaluator = &self.evaluator;
        let candidates = match (&mut sent.head, &evaluator.gatherer) {
            (SentHead::Made(made), Some(gatherer)) if gatherer.fits(made) => Some(Vec::new()),
            (SentHead::Rows { rows, is_short }, None) if !(*is_short && rows.is_empty()) => {
                let mut names = Names::default();
                let candidate = |(place, content)| evaluator.candidate(place, content, bodies, &mut names);
                let is_covered = |row: &Candidate| covers(&row.key().log, row.key().seq);
                rows.drain(..).map(candidate).map(|row| row.filter(is_covered)).collect()
            }
            _ => None,
        };
        Ok(Reply { sent, candidates: candidates.ok_or(WireError::Unfitting)? })
    }
}

impl Evaluator {
    /// Returns a member's row, unless this query cannot have produced it.
    fn candidate(
        &self,
        place: Place,
        content: SentContent,
        bodies: &dyn BodySource,
        names: &mut Names,
    ) -> Option<Candidate> {
        let Head::Rows(head) = &self.plan.head else { return None };
        let key = *place.key();
        let directions = place.sorted.iter().map(|value| value.descending);
        if place.tie != Tie::of(key, &head.sort) || !directions.eq(head.sort.iter().map(|key| key.descending)) {
            return None;
        }
        let content = match content {
            SentContent::Record(bytes) => {
                Record::view(&bytes).filter(|record| record.time() == key.time)?;
                Content::Record(bytes)
            }
            SentContent::Row(columns) => {
                Content::Row(Row::new(columns.into_iter().map(|(name, value)| (names.get(&name), value))))
            }
        };
        bodies.log_number(key.log).map(|_| Candidate { place, content })
    }
}

impl Partial {
    /// Encodes the result for the member that has asked. `cpu_us` is the time that it took.
    pub fn into_reply(self, cut: Option<Cut>, cpu_us: u64) -> Vec<u8> {
        let head = match self.gathered {
            Gathered::Rows(kept) => {
                let is_short = kept.is_short();
                SentHead::Rows { rows: kept.into_unsorted().into_iter().map(sent_row).collect(), is_short }
            }
            Gathered::Made(gatherer) => SentHead::Made(Box::new(gatherer.into_sent())),
        };
        let has_short_steps = self.scratch.partial_reason().is_some();
        let stats = QueryStats { cpu_us, ..self.stats };
        encode(&SentPartial { head, problems: self.problems, stats, has_short_steps, cut })
    }

    /// Merges a reply that [`Execution::read_reply`] of the same execution has returned. Returns why the member stopped
    /// early, if it did; see [`Cut::merge`].
    pub fn merge_reply(&mut self, reply: Reply) -> Option<Cut> {
        let Reply { sent, candidates } = reply;
        let held = match (&mut self.gathered, sent.head) {
            (Gathered::Rows(into), SentHead::Rows { is_short, .. }) => {
                into.merge_rows(candidates, is_short, self.memory.supervisor());
                into.held()
            }
            (Gathered::Made(into), SentHead::Made(from)) => {
                into.merge_sent(*from);
                into.held()
            }
            _ => unreachable!("the reply was checked against this plan"),
        };
        self.memory.set(held);
        self.problems.merge(sent.problems);
        self.stats.add(&sent.stats);
        if sent.has_short_steps {
            self.scratch.note_short();
        }
        sent.cut
    }
}

fn sent_row(row: Candidate) -> (Place, SentContent) {
    let content = match row.content {
        Content::Record(bytes) => SentContent::Record(bytes),
        Content::Row(row) => {
            SentContent::Row(row.columns().map(|(name, value)| (name.to_owned(), value.clone())).collect())
        }
    };
    (row.place, content)
}

/// Serialises an array of more items than serde supports by itself.
pub(crate) mod array {
    use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

    pub(crate) fn serialize<S: Serializer, T: Serialize, const N: usize>(
        items: &[T; N],
        out: S,
    ) -> Result<S::Ok, S::Error> {
        items.as_slice().serialize(out)
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>, T: Deserialize<'de>, const N: usize>(
        input: D,
    ) -> Result<Box<[T; N]>, D::Error> {
        Vec::<T>::deserialize(input)?.try_into().map_err(|_| de::Error::custom("an array of another length"))
    }
}
