//! Provides the bodies around an event, from other members where this node lacks them.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

use parking_lot::Mutex;
use vigil_columns::BodyData;
use vigil_index::{BodySource, SourceError, Supervisor};
use vigil_model::{BlockRef, BodyRef, LogId, LogNumber, Records};
use vigil_query::TimeRange;

use super::queries::Queries;
use super::records_call::{self, Wanted};
use super::source::Source;
use super::spread::Report;
use crate::index::remote::{Inventory, Lacking, Share};

/// Blocks on each side of a body that are fetched with it, and their total bytes. A walk reads those next.
const NEAR_BLOCKS: u64 = 16;
const NEAR_BYTES: u64 = 512 * 1024;
/// The size that is assumed for a body whose header is gone.
const UNKNOWN_BYTES: u64 = 64 * 1024;
/// Bytes of fetched bodies that are kept.
const KEPT_BYTES: usize = 16 * 1024 * 1024;

pub(super) struct FetchedBodies<'a> {
    queries: &'a Queries,
    local: &'a Source,
    inventory: Inventory,
    /// Worked out on first use, since most queries read no neighbours.
    lacking: OnceLock<Lacking>,
    supervisor: &'a Supervisor,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// `None` if the block has no such body, or nobody has answered for it.
    bodies: BTreeMap<(LogId, u64), Option<Arc<Records>>>,
    bytes: usize,
    /// The blocks for which nobody has answered, with the report of that. It counts once one of them is needed.
    unanswered: Vec<(Share, Report)>,
    report: Report,
}

impl<'a> FetchedBodies<'a> {
    pub(super) fn new(
        queries: &'a Queries,
        local: &'a Source,
        inventory: Inventory,
        supervisor: &'a Supervisor,
    ) -> FetchedBodies<'a> {
        FetchedBodies { queries, local, inventory, lacking: OnceLock::new(), supervisor, state: Mutex::default() }
    }

    pub(super) fn into_report(self) -> Report {
        self.state.into_inner().report
    }

    fn lacking(&self) -> &Lacking {
        self.lacking.get_or_init(|| self.queries.remote.lacking(&self.inventory, &TimeRange::ALL))
    }

    /// Returns the log of a body that only another member can provide.
    fn log_if_lacking(&self, at: BodyRef) -> Option<LogId> {
        let log = self.local.log_id(at.block.log)?;
        let Lacking { required, archived } = self.lacking();
        let is_fetched = || matches!(self.local.records(at), Ok(Some(records)) if !records.is_empty());
        let is_lacking =
            required.contains(&log, at.block.seq) || (archived.contains(&log, at.block.seq) && !is_fetched());
        (at.class == self.inventory.class && is_lacking).then_some(log)
    }

    /// Returns the size of a body by its header; `None` if the block has no such body.
    fn size(&self, block: BlockRef) -> Option<u64> {
        let Ok(Some(signed)) = self.queries.store.header(block) else { return Some(UNKNOWN_BYTES) };
        let body = signed.header.bodies.iter().find(|body| body.class == self.inventory.class)?;
        Some(u64::from(body.raw_len))
    }

    /// Returns a block and the nearest ones that have a body and were not asked for yet.
    fn with_nearest(&self, log: LogId, block: BlockRef, state: &State) -> Share {
        let on_both_sides = |distance| [block.seq.checked_sub(distance), block.seq.checked_add(distance)];
        let near = (1..=NEAR_BLOCKS).flat_map(on_both_sides).flatten();
        let is_new = |seq: &u64| self.inventory.absent.contains(&log, *seq) && !state.bodies.contains_key(&(log, *seq));
        let sized = near.filter(is_new).filter_map(|seq| Some((seq, self.size(BlockRef { seq, ..block })?)));
        let mut bytes = 0;
        let fitting = sized.take_while(|(_, size)| {
            bytes += size;
            bytes <= NEAR_BYTES
        });
        fitting.map(|(seq, _)| (log, seq)).chain([(log, block.seq)]).collect()
    }

    fn fetch(&self, log: LogId, block: BlockRef, state: &mut State) -> Result<(), SourceError> {
        if state.bytes > KEPT_BYTES {
            state.bodies.clear();
            state.bytes = 0;
        }
        let class = self.inventory.class;
        let lacking = self.lacking().within(&self.with_nearest(log, block, state));
        let request = records_call::request(class, lacking.clone(), &Wanted::All, self.supervisor);
        let gathered = self.queries.remote.start(request).wait().map_err(|it| SourceError::Failed(it.to_string()))?;
        let unanswered = gathered.unanswered.clone();
        let mut report = Report::default();
        let parts = report.add(self.queries, class, &TimeRange::ALL, &lacking, gathered);
        state.report.members.append(&mut report.members);
        state.unanswered.extend((!unanswered.is_empty()).then_some((unanswered, report)));
        state.bodies.extend(lacking.all().blocks().map(|block| (block, None)));
        for body in parts.into_iter().flatten() {
            state.bytes += body.records.bytes().len();
            state.bodies.insert((body.log, body.seq), Some(body.records));
        }
        Ok(())
    }
}

impl BodySource for FetchedBodies<'_> {
    fn records(&self, at: BodyRef) -> Result<Option<Arc<Records>>, SourceError> {
        let Some(log) = self.log_if_lacking(at) else { return self.local.records(at) };
        if self.size(at.block).is_none() {
            return Ok(None);
        }
        let key = (log, at.block.seq);
        let mut state = self.state.lock();
        if !state.bodies.contains_key(&key) {
            self.fetch(log, at.block, &mut state)?;
        }
        if let Some(position) = state.unanswered.iter().position(|(blocks, _)| blocks.contains(&log, key.1)) {
            let (_, report) = state.unanswered.swap_remove(position);
            state.report.merge(report);
        }
        Ok(state.bodies.get(&key).cloned().flatten())
    }

    fn data(&self, at: BodyRef) -> Result<Option<BodyData>, SourceError> {
        match self.log_if_lacking(at) {
            Some(_) => Ok(self.records(at)?.map(BodyData::Rows)),
            None => self.local.data(at),
        }
    }

    fn log_id(&self, number: LogNumber) -> Option<LogId> {
        self.local.log_id(number)
    }

    fn log_number(&self, log: LogId) -> Option<LogNumber> {
        self.local.log_number(log)
    }
}
