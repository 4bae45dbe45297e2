//! Works out when a flow began and ended. All numbers are milliseconds, and times count from 1970.

use vigil_model::Timestamp;

use crate::elements::Role;
use crate::limits::CLOCK_OFFSET_MILLIS_MAX;
use crate::template::{Record, unsigned};

/// Seconds from 1900, where NTP's times begin, to 1970.
const NTP_EPOCH_SECONDS: u32 = 2_208_988_800;
/// A flow that ended longer before its export has a wrong time. An uptime cannot express more than these 25 days.
const AGE_MAX: i64 = i32::MAX as i64;

/// The exporter's clocks when it sent a datagram.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Clock {
    exported: i64,
    /// It wraps around every 49.7 days. IPFIX does not have it in the header.
    pub(crate) uptime: Option<u32>,
    pub(crate) arrival: i64,
}

/// The end of a flow by this node's clock, and its duration if that is known.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Period {
    pub(crate) end: i64,
    pub(crate) duration: Option<i64>,
}

/// A time as a record states it.
#[derive(Clone, Copy)]
enum Stated {
    Absolute(i64),
    Uptime(u32),
}

impl Clock {
    pub(crate) fn new(exported: i64, uptime: Option<u32>, arrival: Timestamp) -> Clock {
        Clock { exported, uptime, arrival: arrival.millis() }
    }

    /// Returns how far the exporter's clock is ahead, if that is enough to be corrected.
    pub(crate) fn offset(self) -> Option<i64> {
        let offset = self.exported - self.arrival;
        (offset.abs() > CLOCK_OFFSET_MILLIS_MAX).then_some(offset)
    }

    /// Returns the period of a flow. Without a plausible end, it ends when it was exported.
    pub(crate) fn period(self, record: Record<'_>, announced_boot: Option<u64>) -> Period {
        let boot = record.number(Role::BootTime).or(announced_boot);
        let uptime = self.uptime.or(boot.map(|boot| (self.exported as u64).wrapping_sub(boot) as u32));
        let absolute = |stated| match stated {
            Stated::Absolute(time) => Some(time),
            Stated::Uptime(then) => Some(self.exported - elapsed(then, uptime?)),
        };

        let start = self.stated(record, Role::Start);
        let end = self.stated(record, Role::End);
        let duration = match (start, end) {
            (Some(Stated::Uptime(start)), Some(Stated::Uptime(end))) => Some(elapsed(start, end)),
            (Some(start), Some(end)) => absolute(start).zip(absolute(end)).map(|(start, end)| end - start),
            _ => record.number(Role::Duration).and_then(|duration| i64::try_from(duration).ok()),
        };
        let duration = duration.filter(|duration| (0..=AGE_MAX).contains(duration));

        let end = match end {
            Some(end) => absolute(end),
            None => start.and_then(absolute).zip(duration).map(|(start, duration)| start + duration),
        };
        let plausible = self.exported - AGE_MAX..=self.exported + CLOCK_OFFSET_MILLIS_MAX;
        let end = end.filter(|end| plausible.contains(end)).unwrap_or(self.exported);
        Period { end: end - self.offset().unwrap_or(0), duration }
    }

    fn stated(self, record: Record<'_>, role: Role) -> Option<Stated> {
        let (element, bytes) = record.field(role)?;
        let number = unsigned(bytes)?;
        // No real time is near this bound, which keeps all sums from overflowing.
        let bounded = number.min(1 << 48) as i64;
        Some(match element {
            21 | 22 => Stated::Uptime(number as u32),
            150 | 151 | 322 => Stated::Absolute(bounded * 1_000),
            154..=157 => Stated::Absolute(from_ntp(number)),
            // Microseconds before the export.
            158 | 159 => Stated::Absolute(self.exported - bounded / 1_000),
            _ => Stated::Absolute(bounded),
        })
    }
}

/// Returns the time between two uptimes, across a wrap-around. It is negative if `to` is the earlier one.
pub(crate) fn elapsed(from: u32, to: u32) -> i64 {
    i64::from(to.wrapping_sub(from) as i32)
}

/// Converts seconds since 1900 with a binary fraction. The seconds wrap around in 2036.
fn from_ntp(time: u64) -> i64 {
    let seconds = ((time >> 32) as u32).wrapping_sub(NTP_EPOCH_SECONDS);
    let millis = ((time & 0xffff_ffff) * 1_000) >> 32;
    i64::from(seconds) * 1_000 + millis as i64
}
