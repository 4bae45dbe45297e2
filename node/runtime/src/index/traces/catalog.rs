//! Finds the bodies that hold the spans of each minute: here, in cold storage and on other members.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use vigil_backend::{Missing, QueryRequest, Sensitivity};
use vigil_index::{Posting, QueryError, Supervisor};
use vigil_model::{BodyRef, Class, Hash, LogId};
use vigil_query::{Filter, PermittedQuery, Query, TimeRange};
use vigil_traces::statistics::{STEPS_PER_MINUTE, minute_of, start_of_step};

use super::bodies::{self, Bodies};
use super::cache::Key;
use super::holders::{self, MinuteBlocks};
use crate::base::clock;
use crate::crdt::cold_storage::FetchedData;
use crate::index::remote::{Elsewhere, Lacking, Share};
use crate::index::search::queries::Queries;
use crate::index::search::source::Source;

const HASH_DOMAIN: &str = "vigil span statistics";
/// A body whose spans lie further apart is read to see which minutes it really has.
const BODY_MINUTES_MAX: i64 = 180;

/// The spans that one caller may see.
pub(crate) struct Spans<'a> {
    pub(super) queries: &'a Queries,
    /// A query for all of them.
    pub(super) visible: PermittedQuery,
    pub(super) supervisor: &'a Supervisor,
    /// `None` if only this disk is read.
    pub(super) elsewhere: Option<Elsewhere>,
    /// `None` for all blocks.
    share: Option<&'a Share>,
}

/// The minutes that may have spans, at one moment.
pub(super) struct Catalog {
    pub(super) source: Arc<Source>,
    pub(super) minutes: BTreeMap<i64, MinuteBodies>,
    /// Why bodies could not be read.
    pub(super) problems: BTreeSet<String>,
    /// The authors of the bodies that no member has listed.
    pub(super) missing: Vec<Missing>,
    scope: Hash,
    erasures: u64,
}

#[derive(Default)]
pub(super) struct MinuteBodies {
    /// Those that this node can read, each with its local sequence number or what stands for it.
    pub(super) bodies: Vec<(BodyRef, u64)>,
    /// The blocks among which members have further bodies, and the number of those.
    pub(super) elsewhere: Share,
    pub(super) bodies_elsewhere: u64,
    /// By log, a number that changes with its bodies on members.
    versions: BTreeMap<LogId, u64>,
    hash: Hash,
}

pub(super) fn times_of(steps: &Range<i64>) -> TimeRange {
    TimeRange { from: start_of_step(steps.start), to: start_of_step(steps.end) }
}

pub(super) fn times_of_minutes(minutes: &Range<i64>) -> TimeRange {
    times_of(&(minutes.start.saturating_mul(STEPS_PER_MINUTE)..minutes.end.saturating_mul(STEPS_PER_MINUTE)))
}

impl<'a> Spans<'a> {
    /// Takes only the permission from `permitted`, whose class is `traces`.
    pub(crate) fn new(
        queries: &'a Queries,
        permitted: &PermittedQuery,
        elsewhere: Option<Elsewhere>,
        supervisor: &'a Supervisor,
    ) -> Spans<'a> {
        let visible = permitted.nested(Query { time: TimeRange::ALL, filter: Filter::All, pipes: Vec::new() });
        Spans { queries, visible, supervisor, elsewhere, share: None }
    }

    /// Returns the spans in some blocks on this disk that match a member's query.
    pub(super) fn for_member(
        queries: &'a Queries,
        visible: PermittedQuery,
        share: &'a Share,
        supervisor: &'a Supervisor,
    ) -> Spans<'a> {
        Spans { queries, visible, supervisor, elsewhere: None, share: Some(share) }
    }

    /// Returns the blocks that members are asked for.
    pub(super) fn lacking(&self, times: &TimeRange) -> Lacking {
        self.elsewhere.as_ref().map(|elsewhere| elsewhere.lacking(times)).unwrap_or_default()
    }

    /// Returns the sorted postings of the local and fetched bodies that may have a match, and their source.
    pub(super) fn postings(
        &self,
        filter: &Filter,
        times: &TimeRange,
        fetched: Option<&Arc<FetchedData>>,
    ) -> Result<(Vec<Posting>, Arc<Source>), QueryError> {
        let request = QueryRequest {
            permitted: self.visible.clone(),
            limit: 1,
            reference_time: clock::now(),
            cursor: None,
            sensitivity: Sensitivity::Ordinary,
            cold_storage: false,
            hints: false,
        };
        let fetched = fetched.cloned().unwrap_or_else(|| Arc::new(self.queries.nothing_fetched(Class::Traces)));
        self.queries.on_snapshot(&request, &fetched, self.supervisor, |snapshot| {
            let mut postings = snapshot.postings(Class::Traces, filter, times)?;
            if let Some(share) = self.share {
                postings.retain(|posting| self.is_within(share, posting));
            }
            // Fetched bodies all have the local sequence number 0.
            for posting in postings.iter_mut().filter(|posting| posting.local_seq == 0) {
                posting.local_seq = holders::number_of(posting.at.block);
            }
            // The index returns what it has found so far if the query is stopped.
            self.supervisor.check()?;
            Ok((postings, snapshot.source.clone()))
        })
    }

    fn is_within(&self, share: &Share, posting: &Posting) -> bool {
        let block = posting.at.block;
        !share.is_empty() && self.queries.store.log_id(block.log).is_some_and(|log| share.contains(&log, block.seq))
    }

    /// Returns what retention and cold storage have taken from these times.
    pub(super) fn gaps(&self, times: &TimeRange) -> Vec<Missing> {
        self.elsewhere.as_ref().map(|elsewhere| elsewhere.gaps(times)).unwrap_or_default()
    }

    pub(super) fn catalog(&self, minutes: &Range<i64>) -> Result<Catalog, QueryError> {
        // Taken before the data, so that nothing erased is cached under the new number. The mask knows only local spans.
        let control = self.queries.members.snapshot();
        let erased_anywhere: u64 = control.erasures().requests().map(|(_, request)| request.events()).sum();
        let erasures = self.queries.erasure_mask.span_changes() + erased_anywhere;
        self.queries.span_cache.note_erasures(erasures);
        let times = times_of_minutes(minutes);
        let fetched = self.elsewhere.as_ref().and_then(|elsewhere| elsewhere.fetch_archived(&times, None));
        let (mut postings, source) = self.postings(&Filter::All, &times, fetched)?;
        let lacking = self.lacking(&times);
        let asked = lacking.all();
        postings.retain(|posting| !self.is_within(&asked, posting));

        let mut by_minute: BTreeMap<i64, MinuteBodies> = BTreeMap::new();
        let problems = self.add_bodies(postings, &source, &mut by_minute)?;
        let listed = self.minutes_elsewhere(&lacking, minutes)?;
        for (_, covered, logs) in listed.parts {
            for (log, of_log) in logs {
                for (minute, blocks) in of_log {
                    by_minute.entry(minute).or_default().add_elsewhere(log, &blocks, &covered);
                }
            }
        }
        by_minute.retain(|minute, _| minutes.contains(minute));
        by_minute.values_mut().for_each(|bodies| bodies.seal(control.configuration_records()));

        // The name has the text of the scope, and the filter has its relative times resolved.
        let scope = format!("{} {:?}", self.visible.name(), self.visible.query().filter);
        let scope = Hash::of(HASH_DOMAIN, scope.as_bytes());
        Ok(Catalog { source, minutes: by_minute, problems, missing: listed.missing, scope, erasures })
    }

    /// Lists each body under its minutes, and returns why some could not be read.
    fn add_bodies(
        &self,
        postings: Vec<Posting>,
        source: &Source,
        by_minute: &mut BTreeMap<i64, MinuteBodies>,
    ) -> Result<BTreeSet<String>, QueryError> {
        let mut wide = Bodies::new();
        for Posting { at, local_seq, first, last, .. } in postings {
            if minute_of(last) - minute_of(first) > BODY_MINUTES_MAX {
                wide.insert(at, local_seq);
                continue;
            }
            for minute in minute_of(first)..=minute_of(last) {
                by_minute.entry(minute).or_default().bodies.push((at, local_seq));
            }
        }
        let body_at: BTreeMap<u64, BodyRef> = wide.iter().map(|(at, local_seq)| (*local_seq, *at)).collect();
        bodies::read(self, source, wide, &mut |place, start, _| {
            let body = (body_at[&place.local_seq], place.local_seq);
            let bodies = &mut by_minute.entry(minute_of(start)).or_default().bodies;
            if bodies.last() != Some(&body) {
                bodies.push(body);
            }
        })
    }
}

impl MinuteBodies {
    /// Adds what a member has listed. It has answered only for the `covered` blocks.
    fn add_elsewhere(&mut self, log: LogId, blocks: &MinuteBlocks, covered: &Share) {
        self.elsewhere.add(log, &vigil_model::ranges::clip(covered.of(&log), blocks.seqs.clone()));
        self.bodies_elsewhere = self.bodies_elsewhere.saturating_add(blocks.bodies);
        let version = self.versions.entry(log).or_default();
        *version = version.wrapping_add(blocks.version);
    }

    /// Sorts the bodies and hashes the list. Legal holds, which `configuration` counts, decide which erased spans of a
    /// fetched body are shown.
    fn seal(&mut self, configuration: u64) {
        self.bodies.sort_unstable();
        self.bodies.dedup();
        let mut numbers: Vec<u64> = self.bodies.iter().map(|(_, local_seq)| *local_seq).collect();
        if numbers.iter().any(|number| holders::body_of(*number).is_some()) {
            numbers.push(configuration);
        }
        let listed = (numbers, self.bodies_elsewhere, &self.versions);
        self.hash = Hash::of(HASH_DOMAIN, &postcard::to_vec(&listed).expect("a vector takes everything"));
    }
}

impl Catalog {
    /// Returns the key of a value that depends on these minutes.
    pub(super) fn key(&self, minutes: Range<i64>) -> Key {
        let period = (self.scope, minutes.start);
        let mut bytes = self.erasures.to_le_bytes().to_vec();
        for (minute, bodies) in self.minutes.range(minutes) {
            bytes.extend_from_slice(&minute.to_le_bytes());
            bytes.extend_from_slice(&bodies.hash.0);
        }
        Key { period, version: Hash::of(HASH_DOMAIN, &bytes) }
    }

    /// Returns those of these minutes that may have spans.
    pub(super) fn within(&self, minutes: Range<i64>) -> Vec<i64> {
        self.minutes.range(minutes).map(|(minute, _)| *minute).collect()
    }
}
