//! Checks that retired data does not come back, that other data stays, and that legal holds override retention.
//!
//! Not verified: the contents of rolled-back disks, until their retention rules are next applied.

use std::ops::Range;

use vigil_crdt::LogStore;
use vigil_model::ranges::{self, Ranges};
use vigil_model::{Class, LogId};

use crate::checkers::{CheckResult, ensure};
use crate::cluster::Cluster;
use crate::cluster::checks::Promises;
use crate::cluster::event::ProcessId;
use crate::cluster::process::Process;
use crate::cluster::site::Site;

/// Returns the blocks whose bodies every node keeps regardless of retention rules. Derived from the log id, which
/// nothing else depends on.
pub(crate) fn held_seqs(log: &LogId, class: Class) -> Ranges {
    let [lot, step, ..] = log.epoch.0;
    if class != Class::Logs || lot >= 100 {
        return Ranges::new();
    }
    let step = 2 + u64::from(step % 9);
    (1..=5).map(|n| n * step..n * step + 1).collect()
}

impl Promises {
    pub(crate) fn note_expired(&mut self, log: &LogId, class: Class, seqs: &[Range<u64>]) {
        let known = self.expired.entry((*log, class)).or_default();
        *known = ranges::union(known, seqs);
    }

    /// Whether the age rule of any node has deleted this body.
    pub(crate) fn has_expired(&self, log: &LogId, class: Class, seq: u64) -> bool {
        self.expired.get(&(*log, class)).is_some_and(|expired| ranges::containing(expired, seq).is_some())
    }
}

impl Cluster<'_> {
    /// Checks the deletion of expired bodies. `dropped` is all that the store has dropped since.
    pub(crate) fn check_expired(
        &mut self,
        who: ProcessId,
        log: &LogId,
        class: Class,
        asked: &[Range<u64>],
        dropped: &[Range<u64>],
    ) -> CheckResult {
        let deleted = ranges::common(asked, dropped);
        self.promises.note_expired(log, class, &deleted);
        self.note_retired(who, log, class, &deleted)
    }

    /// Checks the deletion of a peer's bodies for their size: it must never take the last copy.
    pub(crate) fn check_evicted(
        &mut self,
        who: ProcessId,
        log: &LogId,
        class: Class,
        seqs: &[Range<u64>],
    ) -> CheckResult {
        let is_of_edge = self.sites.iter().any(|site| site.node == log.node && site.edge.is_some());
        for seqs in seqs {
            self.stats.evicted += seqs.end - seqs.start;
            if is_of_edge {
                self.check_dropped(who, log, class, seqs.clone())?;
            } else if self.may_have_lost_disks() {
                self.forgive_lost_within(log, class, seqs);
            }
        }
        self.note_retired(who, log, class, seqs)
    }

    fn note_retired(&mut self, who: ProcessId, log: &LogId, class: Class, seqs: &[Range<u64>]) -> CheckResult {
        let of_site = self.sites[who.site].retired.entry((*log, class)).or_default();
        *of_site = ranges::union(of_site, seqs);
        self.stats.retired += 1;
        ensure(class != Class::Control, "control is never retired", || format!("{log:?}"))?;
        let is_spared = !held_seqs(log, class).iter().any(|held| ranges::touches(seqs, held));
        ensure(is_spared, "a hold beats every rule", || format!("{class} of {log:?} in {seqs:?}"))
    }

    /// Checks at the end that no retired body is back.
    pub(super) fn check_kept(&self, site: &Site, process: &Process) -> CheckResult {
        if site.restored {
            return Ok(());
        }
        for ((log, class), retired) in &site.retired {
            let Some(number) = process.store.log_number(log) else { continue };
            let held = process.store.sequences(number, *class, 0, usize::MAX).unwrap_or_default();
            let back = held.iter().find(|seq| ranges::containing(retired, **seq).is_some());
            ensure(back.is_none(), "what was retired does not come back", || {
                format!("{}: {class} of {log:?} seq {back:?}, retired are {retired:?}", site.name)
            })?;
        }
        Ok(())
    }
}
