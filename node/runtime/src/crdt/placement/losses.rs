//! Finds the events that no member holds, and records that an administrator accepts their loss.

use std::collections::BTreeMap;

use vigil_backend::{ClusterFailure, FailureKind, LossReport, LossRequest, LostEvents, fail};
use vigil_crdt::control::{ExpiredRange, Op};
use vigil_crdt::limits::EXPIRE_RANGES_MAX;
use vigil_model::{BlockRef, Class, NodeId, Timestamp, ranges};
use vigil_node::BodyRanges;
use vigil_query::TimeRange;

use super::{PlacementService, with_events};
use crate::base::clock;
use crate::base::task::blocking;
use crate::crdt::retention::gaps::Fate;

/// The unexpired events in some bodies.
#[derive(Clone, Copy)]
struct Tally {
    events: u64,
    oldest: Timestamp,
    newest: Timestamp,
}

impl Tally {
    const NONE: Tally = Tally { events: 0, oldest: Timestamp::MAX, newest: Timestamp::MIN };

    fn add(&mut self, other: Tally) {
        self.events += other.events;
        self.oldest = self.oldest.min(other.oldest);
        self.newest = self.newest.max(other.newest);
    }
}

impl PlacementService {
    pub(super) async fn settle_losses(self, request: LossRequest) -> Result<LossReport, ClusterFailure> {
        let mut lost_ranges = Vec::new();
        let mut by_author: BTreeMap<(NodeId, Class), Tally> = BTreeMap::new();
        for absent in self.absent_bodies() {
            let lost = self.without_held(absent).await?;
            let reader = self.clone();
            let (tally, lost) = blocking(move || (reader.tally(&lost), lost)).await?;
            let BodyRanges { log, class, seqs } = lost;
            if tally.events > 0 {
                by_author.entry((log.node, class)).or_insert(Tally::NONE).add(tally);
                lost_ranges.extend(seqs.into_iter().map(|seqs| ExpiredRange { log, class, seqs }));
            }
        }

        let accepted = !request.dry_run && !lost_ranges.is_empty();
        if accepted {
            lost_ranges.sort_by_key(|range| (range.log, range.class, range.seqs.start));
            for ranges in lost_ranges.chunks(EXPIRE_RANGES_MAX) {
                self.admin.change(Op::AcceptLoss { ranges: ranges.to_vec() }).await?;
            }
        }
        let describe = |((author, class), tally): ((NodeId, Class), Tally)| LostEvents {
            author: self.members.name(&author),
            class: class.to_string(),
            events: tally.events,
            oldest: tally.oldest.to_string(),
            newest: tally.newest.to_string(),
        };
        Ok(LossReport { accepted, lost: by_author.into_iter().map(describe).collect() })
    }

    /// Returns the bodies that are neither here nor in cold storage, nor known to be lost.
    fn absent_bodies(&self) -> Vec<BodyRanges> {
        let control = self.members.snapshot();
        let mut absent = Vec::new();
        // A node that has left keeps the logs of its former cluster.
        for head in self.store.log_heads().iter().filter(|head| control.member(&head.log.node).is_some()) {
            let log = head.log;
            for class in with_events() {
                let counted = ranges::clip(&head.absent_seqs(class), 0..control.bound(&log).unwrap_or(u64::MAX));
                let explained = ranges::union(&control.archived(&log, class), control.lost(&log, class));
                let seqs = ranges::subtract(&counted, &explained);
                if !seqs.is_empty() {
                    absent.push(BodyRanges { log, class, seqs });
                }
            }
        }
        // What retention has deleted on all members is no loss.
        for class in with_events() {
            let fates = self.retention.gaps.fates(&*self.store, &self.members, class, &TimeRange::ALL);
            for (log, deleted, _) in fates.into_iter().filter(|(.., fate)| *fate == Fate::Irrelevant) {
                for bodies in absent.iter_mut().filter(|bodies| bodies.log == log && bodies.class == class) {
                    bodies.seqs = ranges::subtract(&bodies.seqs, &deleted);
                }
            }
        }
        absent
    }

    async fn without_held(&self, bodies: BodyRanges) -> Result<BodyRanges, ClusterFailure> {
        let unheld = self.unheld(&bodies).await.map_err(|why| {
            let author = self.members.name(&bodies.log.node);
            let message = format!("it is not known whether {} of {author} are lost: {why}", bodies.class);
            let hint = "nothing was changed; start or upgrade that member, or remove it if it is gone for good";
            fail(FailureKind::Conflict, "member_unanswered", &message, hint)
        })?;
        Ok(BodyRanges { seqs: unheld.seqs, ..bodies })
    }

    /// Counts the events from their headers. It may block.
    fn tally(&self, BodyRanges { log, class, seqs }: &BodyRanges) -> Tally {
        let mut tally = Tally::NONE;
        let Some(number) = self.store.log_number(log) else { return tally };
        let control = self.members.snapshot();
        let policy = control.ageing_policy(&log.node, *class);
        let now = clock::now();
        let gone = ranges::union(&control.expired(log, *class), &self.store.pruned(number).ranges());
        for seq in ranges::subtract(seqs, &gone).into_iter().flatten() {
            let Ok(Some(signed)) = self.store.header(BlockRef { log: number, seq }) else { continue };
            let Some(body) = signed.header.body(*class) else { continue };
            let aged_from = body.last.min(signed.header.sealed.time());
            // Answers lack what a keep rule or a hold may have protected.
            let has_expired =
                policy.is_some_and(|it| it.has_expired(*class, aged_from, now) && !control.may_protect(it, *class));
            if !has_expired {
                tally.add(Tally { events: u64::from(body.count), oldest: body.first, newest: body.last });
            }
        }
        tally
    }
}
