//! Delays the decision for a log until a line shows the order of day and month.

use vigil_model::Timestamp;

use super::Decision;
use crate::limits::DETECT_LINES_MAX;
use crate::octets::Frames;
use crate::text::plain;
use crate::time::order::{Evidence, LOOKAHEAD_BYTES_MAX, is_overdue};
use crate::time::prefix::DateOrder;
use crate::{DecoderConfig, Format};

/// Appended to the reason of a decision whose date order is a guess.
pub(super) const UNCERTAIN: &str = "; nothing tells day and month apart";

/// Scans a body's lines from its start for the date order.
pub(super) struct Lookahead {
    decision: Decision,
    frames: Frames,
    taken: usize,
    since: Timestamp,
    lines: usize,
    found: Option<Evidence>,
}

impl Lookahead {
    pub(super) fn new(decision: Decision, decoder_config: &DecoderConfig, now: Timestamp) -> Lookahead {
        Lookahead { decision, frames: Frames::new(decoder_config.octets), taken: 0, since: now, lines: 0, found: None }
    }

    /// Feeds more bytes. Returns the decision once there is no reason to wait for more.
    pub(super) fn feed(&mut self, bytes: &[u8], now: Timestamp) -> Option<Decision> {
        let Lookahead { decision, frames, taken, lines, found, .. } = self;
        if decision.format != Format::Log || decision.layout.order == DateOrder::Year {
            return Some(decision.clone());
        }
        let bytes = &bytes[..bytes.len().min(LOOKAHEAD_BYTES_MAX - *taken)];
        *taken += bytes.len();
        frames.feed(bytes, |_, line| {
            *lines += 1;
            if found.map_or(*lines <= DETECT_LINES_MAX, |found| found == Evidence::Ambiguous) {
                *found = decision.layout.evidence(&plain(line.unwrap_or_default())).or(*found);
            }
        });
        let waits = self.found == Some(Evidence::Ambiguous) && self.taken < LOOKAHEAD_BYTES_MAX;
        (!waits || is_overdue(self.since, now)).then(|| self.decision())
    }

    /// Returns the decision based on the lines so far.
    pub(super) fn decision(&self) -> Decision {
        let mut decision = self.decision.clone();
        if let Some(Evidence::Proves(order)) = self.found {
            decision.layout.order = order;
            decision.layout.is_order_proven = true;
            decision.why = decision.why.replace(UNCERTAIN, "");
        }
        decision
    }
}
