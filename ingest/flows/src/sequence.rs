//! Finds out from sequence numbers how much of an exporter's output never arrived.
//!
//! NetFlow v9 numbers datagrams, and the other two number records. What is missing is the span of the numbers seen,
//! less what arrived, so the order of arrival does not matter. It counts as lost once two checks have found it missing.

use crate::message::Version;

/// A longer jump that passes zero is a restart, not a loss.
const JUMP_ACROSS_ZERO_MAX: u32 = 1 << 24;
/// Bounds the evidence for a way of numbering, so that a change shows soon.
const EVIDENCE_MAX: i8 = 16;

/// A datagram's sequence number, and by how much it advances that.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Numbered {
    pub(crate) sequence: u32,
    pub(crate) count: u32,
}

/// The datagrams since nothing was last missing.
#[derive(Debug)]
pub(crate) struct Sequence {
    version: Version,
    first: Numbered,
    highest: Numbered,
    /// The counts of these datagrams, and what was already reported as lost.
    accounted: i64,
    missing_at_last_check: i64,
    /// A number should count the records before its datagram, but some IPFIX exporters include the datagram's own.
    /// This is positive if the numbers have followed the standard.
    evidence: i8,
}

impl Sequence {
    pub(crate) fn starting_with(version: Version, first: Numbered) -> Sequence {
        Sequence {
            version,
            first,
            highest: first,
            accounted: first.count.into(),
            missing_at_last_check: 0,
            evidence: 0,
        }
    }

    /// Adds a datagram. Returns `false` if it does not continue this sequence.
    pub(crate) fn add(&mut self, datagram: Numbered) -> bool {
        let offset = datagram.sequence.wrapping_sub(self.first.sequence);
        let is_before_first = offset > i32::MAX as u32;
        let has_passed_zero = datagram.sequence < self.first.sequence;
        if is_before_first || (has_passed_zero && offset > JUMP_ACROSS_ZERO_MAX) {
            return false;
        }
        if offset >= self.span() {
            let step = offset - self.span();
            let vote = i8::from(step == self.highest.count) - i8::from(step == datagram.count);
            self.evidence = (self.evidence + vote).clamp(-EVIDENCE_MAX, EVIDENCE_MAX);
            self.highest = datagram;
        }
        self.accounted += i64::from(datagram.count);
        true
    }

    /// Returns how much is newly lost.
    pub(crate) fn check(&mut self) -> u64 {
        let missing = self.missing();
        let lost = missing.min(self.missing_at_last_check);
        self.accounted += lost;
        self.missing_at_last_check = missing - lost;
        if missing == lost {
            *self = Sequence { evidence: self.evidence, ..Sequence::starting_with(self.version, self.highest) };
        }
        lost.unsigned_abs()
    }

    /// Ends the sequence, and returns how much is lost that no check has reported.
    pub(crate) fn end(self) -> u64 {
        self.missing().unsigned_abs()
    }

    fn missing(&self) -> i64 {
        // In doubt, assume the way of numbering that leaves less missing.
        let is_standard = self.version != Version::Ipfix || self.evidence > 0;
        let outer_count = if is_standard { self.highest.count } else { self.highest.count.min(self.first.count) };
        (i64::from(self.span()) + i64::from(outer_count) - self.accounted).max(0)
    }

    fn span(&self) -> u32 {
        self.highest.sequence.wrapping_sub(self.first.sequence)
    }
}
