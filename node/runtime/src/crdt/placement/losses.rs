//! Finds the events that no member holds, and records that an administrator accepts their loss.

use std::collections::BTreeMap;

use vigil_backend::{ClusterFailure, FailureKind, LossReport, LossRequest, LostEvents, fail};
use vigil_crdt::control::{ExpiredRange, Op};
use vigil_crdt::limits::EXPIRE_RANGES_MAX;
use vigil_fate::Tally;
use vigil_model::{Class, NodeId};
use vigil_node::BodyRanges;

use super::PlacementService;
use crate::base::task::blocking;

impl PlacementService {
    pub(super) async fn settle_losses(self, request: LossRequest) -> Result<LossReport, ClusterFailure> {
        let mut lost_ranges = Vec::new();
        let mut by_author: BTreeMap<(NodeId, Class), Tally> = BTreeMap::new();
        for absent in self.ask(|replica| replica.unaccounted_for()) {
            let lost = self.without_held(absent).await?;
            let reader = self.clone();
            let (tally, lost) = blocking(move || (reader.ask(|replica| replica.tally(&lost)), lost)).await?;
            let tally = tally.map_err(|error| {
                let hint = "nothing was changed; repair this node with `vigil audit verify`, or ask another member";
                fail(FailureKind::Internal, "internal", &error.to_string(), hint)
            })?;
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

    async fn without_held(&self, bodies: BodyRanges) -> Result<BodyRanges, ClusterFailure> {
        let unheld = self.unheld(&bodies).await.map_err(|why| {
            let author = self.members.name(&bodies.log.node);
            let message = format!("it is not known whether {} of {author} are lost: {why}", bodies.class);
            let hint = "nothing was changed; start or upgrade that member, or remove it if it is gone for good";
            fail(FailureKind::Conflict, "member_unanswered", &message, hint)
        })?;
        Ok(BodyRanges { seqs: unheld.seqs, ..bodies })
    }
}
