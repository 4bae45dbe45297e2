//! Checks that events whose erasure was requested end up erased everywhere, that nothing else is erased, and that a
//! receipt is true when it is written.
//!
//! Not verified: leftover bytes in files, which the simulated store does not have; whether the shell purged them is
//! checked instead. An event under a legal hold may be gone on nodes that erased it before the hold arrived.

use std::collections::{BTreeMap, BTreeSet};

use vigil_crdt::control::{Op, Target};
use vigil_model::{Class, EventId, LogId, Records};

use crate::checkers::{CheckResult, ensure};
use crate::cluster::Cluster;
use crate::cluster::checks::Promises;
use crate::cluster::checks::durable::Acknowledged;
use crate::cluster::erasing::{is_kept, stored};
use crate::cluster::event::ProcessId;
use crate::cluster::process::Process;
use crate::cluster::site::Site;
use crate::random::Random;

/// Events whose erasure was requested, by body.
pub(super) type Requested = BTreeMap<(LogId, u64, Class), BTreeSet<u32>>;

impl Promises {
    /// Picks a random acknowledged event.
    pub(crate) fn some_event(&self, random: &mut Random) -> Option<EventId> {
        let data: Vec<_> = self.acknowledged.iter().filter(|it| it.receipt.placed.class != Class::Control).collect();
        let known = (!data.is_empty()).then(|| random.pick(&data))?;
        Some(event_of(known, random))
    }

    /// Picks an event of the latest acknowledgement, so that repeated calls return neighbours.
    pub(crate) fn some_newest_event(&self, random: &mut Random) -> Option<EventId> {
        let newest = self.acknowledged.iter().rev().find(|it| it.receipt.placed.class != Class::Control)?;
        Some(event_of(newest, random))
    }

    pub(crate) fn record_request(&mut self, events: &[EventId]) {
        for event in events {
            self.requested.entry((event.log, event.seq, event.class)).or_default().insert(event.offset);
        }
    }

    /// Records the events that a control record names for erasure.
    pub(crate) fn record_op(&mut self, op: &Op) {
        let Op::Erase { targets, .. } = op else { return };
        for target in targets {
            self.requested.entry((target.log, target.seq, target.class)).or_default().extend(&target.offsets);
        }
    }

    /// Returns the offsets in a body whose erasure was requested.
    pub(crate) fn requested_offsets(&self, log: &LogId, seq: u64, class: Class) -> Vec<u32> {
        let offsets = self.requested.get(&(*log, seq, class));
        offsets.map_or_else(Vec::new, |offsets| offsets.iter().copied().collect())
    }

    /// Whether a body holds these records from `first` on, except those whose erasure was requested.
    pub(super) fn holds(
        &self,
        body: &Records,
        (log, seq, class): (&LogId, u64, Class),
        first: u32,
        records: &Records,
    ) -> bool {
        let requested = self.requested_offsets(log, seq, class);
        (first..).zip(records.iter_raw()).all(|(offset, raw)| {
            let excused = body.is_erased(offset as usize) && requested.contains(&offset);
            excused || body.raw(offset as usize) == Some(raw)
        })
    }
}

fn event_of(known: &Acknowledged, random: &mut Random) -> EventId {
    let placed = known.receipt.placed;
    let offset = placed.first + random.below(u64::from(placed.count)) as u32;
    EventId { log: known.receipt.log, seq: placed.seq, class: placed.class, offset }
}

/// Returns the offset of each event of a target that is still stored, and whether a legal hold protects it.
pub(crate) fn live(process: &Process, target: &Target) -> Vec<(u32, bool)> {
    let Some((_, records)) = stored(&process.store, target) else { return Vec::new() };
    let control = process.node.control();
    let here = target.offsets.iter().filter_map(|offset| Some((*offset, records.get(*offset as usize)?)));
    here.map(|(offset, record)| (offset, is_kept(control, target.class, &record))).collect()
}

/// Counts the events of a target that are erased but may still be in files.
fn unscoured(process: &Process, target: &Target) -> usize {
    let here = |offset: &&u32| process.unscoured.contains(&(target.log, target.seq, target.class, **offset));
    target.offsets.iter().filter(here).count()
}

pub(crate) fn targets(process: &Process, request: &vigil_model::RequestId) -> Vec<Target> {
    let known = process.node.control().erasures().request(request);
    let bodies = known.into_iter().flat_map(|known| known.bodies());
    bodies.map(|(log, seq, class, offsets)| Target { log: *log, seq, class, offsets: offsets.to_vec() }).collect()
}

impl Cluster<'_> {
    /// Checks an erasure receipt that a node is about to write.
    pub(crate) fn check_receipt(&mut self, who: ProcessId, op: &Op) -> CheckResult {
        let Op::Erased { request, destroyed, held, absent } = op else { return Ok(()) };
        // An absent event may have arrived since and be under a legal hold. A correction accounts for fewer events than
        // were named.
        let named = self.alive(who).node.control().erasures().request(request).map_or(0, |known| known.events());
        let unaccounted = named.saturating_sub(destroyed + held + absent);
        let allowed = held + absent + unaccounted;
        self.stats.receipts += 1;
        let name = self.name(who);
        let process = self.alive(who);
        let targets = targets(process, request);
        let left: usize = targets.iter().map(|target| live(process, target).len()).sum();
        let hidden: usize = targets.iter().map(|target| unscoured(process, target)).sum();
        let is_accurate = left as u64 <= allowed;
        ensure(is_accurate, "a receipt is true", || format!("{name}: {left} are left of {allowed}"))?;
        let gone = (left + hidden) as u64 <= allowed;
        ensure(gone, "a receipt follows when the bytes are gone", || format!("{name}: {hidden} of {targets:?}"))
    }

    /// Finds a node that has not yet completed an erasure or written its receipt.
    pub(super) fn still_erasing(&self, counted: &[(&Site, &Process)]) -> Option<String> {
        let writes = |process: &Process| process.fenced.is_none();
        let busy = counted.iter().find(|(_, process)| process.node.status().erasing > 0 && writes(process));
        busy.map(|(site, process)| format!("{} has {} requests to do", site.name, process.node.status().erasing))
    }

    /// Checks after the calm phase that every erasure is complete and has its receipts.
    pub(super) fn check_erased(&self, counted: &[(&Site, &Process)]) -> CheckResult {
        // A fenced node writes no receipts, and no one waits for it.
        for (site, process) in counted.iter().filter(|(_, process)| process.fenced.is_none()) {
            let erasures = process.node.control().erasures().clone();
            for (id, _) in erasures.requests() {
                for target in targets(process, id) {
                    let stays = live(process, &target).into_iter().find(|(_, kept)| !kept);
                    ensure(stays.is_none(), "what was asked to be destroyed is gone in the end", || {
                        format!("{}: {target:?} {stays:?}", site.name)
                    })?;
                }
                let has_receipt = erasures.receipts(id).contains_key(&site.node);
                ensure(has_receipt, "every node says what became of a request", || format!("{}: {id:?}", site.name))?;
            }
        }
        Ok(())
    }
}
