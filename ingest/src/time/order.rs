//! Infers the order of day and month from a date, and limits how long parsing waits for an unambiguous one.
//!
//! Logs and tables are read ahead for up to 1 MiB or two seconds. Without evidence, the
//! [memory](super::date_memory) of the input decides.

use vigil_model::Timestamp;

use super::NANOS;
use super::SourceZone;
use super::prefix::{Clock, DateOrder};

/// Maximum number of bytes buffered while all dates are ambiguous.
pub(crate) const LOOKAHEAD_BYTES_MAX: usize = 1024 * 1024;
/// Maximum time to wait. A live stream may never pause, and an unambiguous date may be days away.
const LOOKAHEAD_NANOS_MAX: i64 = 2 * NANOS;
/// A line's timestamp must start within this many bytes.
const FRONT_BYTES_MAX: usize = 64;

/// Returns whether a lookahead that started at `since` has timed out.
pub(crate) fn is_overdue(since: Timestamp, now: Timestamp) -> bool {
    now.0.saturating_sub(since.0) > LOOKAHEAD_NANOS_MAX
}

/// What an all-numeric date reveals about its order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Evidence {
    /// `05/04/2026`
    Ambiguous,
    /// `13/04/2026`
    Proves(DateOrder),
}

impl Evidence {
    /// Examines the date at the start of `text`. Returns `None` unless there is one that starts with day and month.
    pub(crate) fn of(text: &str) -> Option<Evidence> {
        let digits = text.bytes().take(3).take_while(u8::is_ascii_digit).count();
        if !matches!((digits, &text.as_bytes()[digits..]), (1 | 2, [b'/' | b'.' | b'-', b'0'..=b'9', ..])) {
            return None;
        }
        let reads = |order| {
            let clock = Clock { now: Timestamp(0), zone: &SourceZone::utc(), order };
            clock.read(text).is_some() || clock.read_whole(text).is_some()
        };
        match (reads(DateOrder::Month), reads(DateOrder::Day)) {
            (true, true) => Some(Evidence::Ambiguous),
            (true, false) => Some(Evidence::Proves(DateOrder::Month)),
            (false, true) => Some(Evidence::Proves(DateOrder::Day)),
            (false, false) => None,
        }
    }

    /// Examines the first timestamp near the start of a line. Later ones belong to the message.
    pub(crate) fn in_line(line: &str) -> Option<Evidence> {
        let bytes = line.as_bytes();
        let clock = Clock { now: Timestamp(0), zone: &SourceZone::utc(), order: DateOrder::default() };
        let begins_word =
            |at: &usize| bytes[*at].is_ascii_alphanumeric() && (*at == 0 || !bytes[at - 1].is_ascii_alphanumeric());
        for at in (0..bytes.len().min(FRONT_BYTES_MAX)).filter(begins_word) {
            let evidence = Evidence::of(&line[at..]);
            if evidence.is_some() || clock.read(&line[at..]).is_some() {
                return evidence;
            }
        }
        None
    }
}

impl DateOrder {
    /// Returns the order updated by the evidence. A leading two-digit year looks like a day, so year-first order never
    /// changes.
    pub(crate) fn after(self, evidence: Option<Evidence>) -> DateOrder {
        match evidence {
            Some(Evidence::Proves(order)) if self != DateOrder::Year => order,
            _ => self,
        }
    }

    /// Returns the order with day and month swapped.
    pub(crate) fn swapped(self) -> DateOrder {
        match self {
            DateOrder::Month => DateOrder::Day,
            DateOrder::Day => DateOrder::Month,
            DateOrder::Year => DateOrder::Year,
        }
    }
}
