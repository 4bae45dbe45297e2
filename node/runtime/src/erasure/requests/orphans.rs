//! Finds the samples and exemplars on this disk whose definitions an erasure took before they were known to it.

use vigil_crdt::control::Control;
use vigil_index::{BodySource, QueryError, Supervisor};
use vigil_metrics::erasure::OrphanSweep;
use vigil_metrics::rows::numbering_of_body;
use vigil_model::{BlockRef, BodyRef, Class, EventId, RequestId, ranges};
use vigil_query::TimeRange;

use super::arrivals::{Arrivals, may_share_numbering};
use super::series::body_after;
use crate::base::error::source_error;
use crate::index::search::snapshot::Snapshot;
use crate::index::search::source::Source;

/// Returns the bodies of metrics in which these requests name records, sorted.
pub(super) fn named_bodies(control: &Control, requests: &[RequestId], source: &Source) -> Vec<BlockRef> {
    let requests = requests.iter().filter_map(|id| control.erasures().request(id));
    let mut bodies: Vec<BlockRef> = requests
        .flat_map(|request| request.bodies())
        .filter(|(_, _, class, _)| *class == Class::Metrics)
        .filter_map(|(log, seq, _, _)| Some(BlockRef { log: source.store.log_number(log)?, seq }))
        .collect();
    bodies.sort_unstable();
    bodies
}

/// Whether this node holds the start of a numbering in which `request` names records, and still waits for its rest.
///
/// The member that has the rest may have dropped the start. It then cannot tell whose samples and exemplars it holds.
pub(super) fn awaits_bodies(control: &Control, request: RequestId, source: &Source) -> bool {
    let named = named_bodies(control, &[request], source);
    named.chunk_by(|one, other| one.log == other.log).any(|of_log| {
        let head = source.store.log_id(of_log[0].log).and_then(|log| source.store.log_head(&log));
        // The bodies of a removed member may never arrive.
        let Some(head) = head.filter(|head| control.active(&head.log.node)) else { return false };
        let absent = head.absent_seqs(Class::Metrics);
        head.missing[usize::from(Class::Metrics.number())].iter().any(|gap| {
            let Some(&before) = of_log[..of_log.partition_point(|body| body.seq < gap.start)].last() else {
                return false;
            };
            let is_stored = ranges::containing(&absent, before.seq).is_none();
            is_stored && may_share_numbering(source, before, BlockRef { seq: gap.start, ..before }).unwrap_or(true)
        })
    })
}

/// Returns the batches without series in the numberings that have a `named` body and records of the times `stored`.
/// The sorted records `doomed` count as erased.
pub(super) fn find(
    snapshot: &Snapshot<'_>,
    named: &[BlockRef],
    stored: &TimeRange,
    doomed: &[EventId],
    supervisor: &Supervisor,
) -> Result<Vec<EventId>, QueryError> {
    if named.is_empty() {
        return Ok(Vec::new());
    }
    let arrivals = Arrivals::within(snapshot, stored)?;
    let mut search = Search { source: snapshot.source, supervisor, doomed, last_swept: None, orphans: Vec::new() };
    for &body in named {
        if Some(body) > search.last_swept
            && let Some(arrived) = arrivals.first_near(body)?
            && let Some(first) = search.numbering_from(arrived)?
            && first <= body
        {
            search.sweep(first)?;
        }
    }
    Ok(search.orphans)
}

struct Search<'a> {
    source: &'a Source,
    supervisor: &'a Supervisor,
    doomed: &'a [EventId],
    last_swept: Option<BlockRef>,
    orphans: Vec<EventId>,
}

impl Search<'_> {
    /// Returns the start of the numbering of the first body from `block` on that has records left.
    fn numbering_from(&self, block: BlockRef) -> Result<Option<BlockRef>, QueryError> {
        let mut next = Some(block);
        while let Some(block) = next {
            self.supervisor.check()?;
            let records = self.source.records(BodyRef { block, class: Class::Metrics })?;
            if let Some(seq) = records.and_then(|records| numbering_of_body(&records)) {
                return Ok(Some(BlockRef { seq, ..block }));
            }
            next = body_after(self.source, block)?;
        }
        Ok(None)
    }

    /// Reads the numbering that starts at `first`, up to the first body that is not here and may define anything.
    fn sweep(&mut self, first: BlockRef) -> Result<(), QueryError> {
        let store = &self.source.store;
        let Some(log) = store.log_id(first.log) else { return Ok(()) };
        let Some(head) = store.log_head(&log) else { return Ok(()) };
        let absent = head.absent_seqs(Class::Metrics);
        let mut sweep = OrphanSweep::new(self.doomed);
        let seqs = store.sequences(first.log, Class::Metrics, first.seq, 1).map_err(source_error)?;
        let mut next = seqs.first().map(|seq| BlockRef { seq: *seq, ..first });
        while let Some(block) = next.filter(|block| block.seq <= head.seq) {
            self.supervisor.check()?;
            let Some(records) = self.source.records(BodyRef { block, class: Class::Metrics })? else { break };
            let is_other = numbering_of_body(&records).is_some_and(|numbering| numbering != first.seq);
            // A body that was dropped just now has no records.
            let is_incomplete = records.is_empty() || ranges::touches(&absent, &(first.seq..block.seq + 1));
            if is_other || is_incomplete {
                break;
            }
            self.orphans.extend(sweep.add(log, block.seq, &records));
            self.last_swept = Some(block);
            next = body_after(self.source, block)?;
        }
        // Retention may have taken the first bodies since `absent` was read.
        let absent = store.log_head(&log).map(|head| head.absent_seqs(Class::Metrics)).unwrap_or_default();
        let is_doubtful =
            |id: &EventId| id.log == log && id.seq >= first.seq && ranges::touches(&absent, &(first.seq..id.seq));
        self.orphans.retain(|id| !is_doubtful(id));
        Ok(())
    }
}
