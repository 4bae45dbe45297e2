//! Lists the changes that a member's removal undid.

use vigil_model::NodeId;

use super::fold::Control;
use super::resolve::counts;
use super::{CoverageStep, Op, RemainsReport, write};

impl Control {
    /// Returns the changes by `author` that are held here but do not count, in the order of its logs.
    pub fn voided_changes(&self, author: &NodeId) -> impl Iterator<Item = &Op> {
        let own = self.records.iter().filter(move |((place, _), _)| place.log.node == *author);
        let void = own.filter(|((place, _), _)| !counts(self, self.rights(), place));
        let void = void.filter(|((place, _), record)| self.rights().terms.permits(place, &record.op));
        void.map(|(_, record)| &*record.op).filter(|op| op.is_missed_if_void())
    }
}

impl Op {
    /// Describes the operation in words.
    pub fn describe(&self) -> String {
        write::message(self)
    }

    /// Whether anything is lost if the record does not count. Denials hold regardless, and what a member states about
    /// itself ends with its membership.
    fn is_missed_if_void(&self) -> bool {
        let is_denial = matches!(self, Op::Remove { .. } | Op::Void { .. } | Op::RevokeToken { .. } | Op::Fork { .. });
        !is_denial && !self.is_statement()
    }

    /// Whether the record only states where its author is or what it holds, and decides nothing.
    pub fn is_statement(&self) -> bool {
        matches!(
            self,
            Op::Addresses { .. }
                | Op::Stored { .. }
                | Op::Erased { .. }
                | Op::Checkpoint { .. }
                | Op::Witness { .. }
                | Op::AllowCompaction
                | Op::Waive { .. }
                | Op::Coverage { step: CoverageStep::Remains(RemainsReport::Files(_)), .. }
        )
    }
}
