//! Works out what a backup lacks of its cluster's events, for its manifest.

use std::collections::BTreeMap;

use vigil_backup::{Extent, Lack};
use vigil_crdt::LogHead;
use vigil_fate::{Fate, Stretch, stretches};
use vigil_model::{Class, ClassSet, LogId, Timestamp, ranges};
use vigil_query::TimeRange;

use super::redundancy;
use super::service::BackupService;

/// The ends of the logs before a checkpoint, and the state just after it.
pub(super) struct Holdings {
    headers_as_of: Option<Timestamp>,
    pub(super) before: Vec<LogHead>,
    after: BTreeMap<LogId, LogHead>,
}

impl Holdings {
    pub(super) fn before_checkpoint(service: &BackupService) -> Holdings {
        // First, so that the heads have at least what it promises.
        let coverage = service.rows.coverage_with_holders(Class::Logs);
        let has_all_headers = coverage.missing.is_empty() && !service.members.is_restricted();
        let headers_as_of = has_all_headers.then_some(coverage.as_of);
        Holdings { headers_as_of, before: service.store.log_heads(), after: BTreeMap::new() }
    }

    /// Notes the bodies that have left the disk meanwhile, which the checkpoint may lack too.
    pub(super) fn after_checkpoint(&mut self, service: &BackupService) {
        self.after = service.store.log_heads().into_iter().map(|head| (head.log, head)).collect();
    }

    /// Describes the checkpoint. It reads the header of every body that is lacking.
    pub(super) fn extent(&self, service: &BackupService) -> Extent {
        let control = service.members.snapshot();
        let named = control.members().keys().map(|node| (node, service.members.name(node)));
        let (members, removed): (Vec<_>, Vec<_>) = named.partition(|(node, _)| control.active(node));
        let (_, damaged_objects) = service.cold_storage.reachable_objects();
        Extent {
            members: members.into_iter().map(|(node, name)| (node.to_string(), name)).collect(),
            removed: removed.into_iter().map(|(node, name)| (node.to_string(), name)).collect(),
            headers_as_of: self.headers_as_of.map(|time| time.to_string()),
            lacks: ClassSet::ALL.iter().flat_map(|class| self.lacks(service, class)).collect(),
            archived: redundancy::archived_alone(&*service.store, &service.cold_storage.sound_objects()),
            in_damaged_objects: redundancy::archived_alone(&*service.store, &damaged_objects),
        }
    }

    fn lacks(&self, service: &BackupService, class: Class) -> Vec<Lack> {
        let control = service.members.snapshot();
        let fates = service.retention.gaps.fates(&*service.store, &service.members, class, &TimeRange::ALL);
        let archived = service.cold_storage.archived_within_reach(class);
        let mut lacks = Vec::new();
        for before in &self.before {
            let log = before.log;
            let after = self.after.get(&log).unwrap_or(before);
            let end = control.bound(&log).unwrap_or(u64::MAX).min(before.seq + 1);
            let mut absent =
                ranges::clip(&ranges::union(&before.absent_seqs(class), &after.absent_seqs(class)), 0..end);
            let settled = fates.with(&[Fate::Expired, Fate::AcceptedLoss]).filter(|(of, _)| *of == log);
            for needless in settled.map(|(_, seqs)| seqs).chain(archived.get(&log).cloned()) {
                absent = ranges::subtract(&absent, &needless);
            }
            for Stretch { seqs, events, .. } in stretches(&*service.store, after, class, &absent) {
                lacks.push(Lack {
                    log: log.to_string(),
                    class: class.to_string(),
                    from: seqs.start,
                    until: seqs.end,
                    events,
                });
            }
        }
        lacks
    }
}
