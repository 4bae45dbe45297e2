//! A batch of events and gaps, and its bounds.

use vigil_backend::subscriptions::{Gap, GapReason};
use vigil_index::Row;
use vigil_subscriptions::Claim;
use vigil_subscriptions::limits::BATCH_BYTES_MAX;

/// What one read has found.
pub(crate) struct Batch {
    pub(crate) events: Vec<Row>,
    pub(crate) gaps: Vec<Gap>,
    pub(crate) claim: Claim,
    events_max: usize,
    bytes: usize,
}

impl Batch {
    pub(super) fn new(events_max: usize) -> Batch {
        Batch { events: Vec::new(), gaps: Vec::new(), claim: Claim::default(), events_max, bytes: 0 }
    }

    pub(super) fn is_full(&self) -> bool {
        self.events.len() >= self.events_max || self.bytes >= BATCH_BYTES_MAX
    }

    /// Whether it only passes over events that the consumer does not want.
    pub(super) fn is_blank(&self) -> bool {
        self.events.is_empty() && self.gaps.is_empty()
    }

    pub(super) fn push(&mut self, row: Row) {
        self.bytes += row.size();
        self.events.push(row);
    }

    /// Adds to the gap of this cause and author.
    pub(super) fn add_gap(&mut self, cause: GapCause, author: &str, events: Option<u64>) {
        let (reason, fate) = match cause {
            GapCause::Deleted => {
                (GapReason::Deleted, "were deleted by retention or a size limit before they were read")
            }
            GapCause::Lost => (GapReason::Deleted, "are lost: no member has a copy that counts"),
            GapCause::Archived => {
                (GapReason::Archived, "are in cold storage, which this node cannot read (archive.to)")
            }
            GapCause::Elsewhere => {
                (GapReason::Elsewhere, "are only on other members, which this node does not ask (query.remote)")
            }
            GapCause::Malformed => (GapReason::Malformed, "cannot be decoded"),
        };
        let message = format!("events of {author} {fate}");
        match self.gaps.iter_mut().find(|gap| gap.message == message) {
            Some(gap) => gap.events = gap.events.zip(events).map(|(earlier, more)| earlier + more),
            None => self.gaps.push(Gap { message, reason, author: author.to_owned(), events }),
        }
    }
}

/// Why events are not delivered. Released clients know no [`GapReason`] for a loss, so only its message differs.
#[derive(Clone, Copy)]
pub(super) enum GapCause {
    Deleted,
    Lost,
    Archived,
    Elsewhere,
    Malformed,
}
