//! Finds the records of long silences at startup.
//!
//! A silence may last a year, but reading a year of findings would take too long. A file in the data directory lists
//! the ids of the records that still matter, and how far into the log that list is complete. Without the file, the
//! whole year is read once.

use std::fs;
use std::path::{Path, PathBuf};

use vigil_model::{EventId, Timestamp};
use vigil_respond::{SilenceState, Silences};

use crate::os::files::write_private;

const FILE: &str = "silences";
/// Interval between updates. The next start reads the findings since the last one.
const WRITE_EVERY_MS: i64 = 60 * 60 * 1_000;

/// The content of the file.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Listed {
    /// The local sequence number up to which `records` is complete.
    pub(super) upto: u64,
    pub(super) records: Vec<EventId>,
}

impl Listed {
    /// Lists the records of all silences that were meant to last beyond `now`, even if they were ended early. An end
    /// whose silence is unknown is listed too: a member that is offline may still bring the silence.
    fn of(silences: &Silences, upto: u64, now: Timestamp) -> Listed {
        let matters = |state: &&SilenceState| state.made.as_ref().is_none_or(|(_, silence)| now < silence.until);
        let records = |state: &SilenceState| {
            let (made, ended) = (state.made.as_ref().map(|made| &made.0), state.end.as_ref().map(|end| &end.1));
            [made, ended, state.expired.as_ref()].map(|signature| signature.map(|signature| signature.record))
        };
        Listed {
            upto,
            records: silences.iter().map(|(_, state)| state).filter(matters).flat_map(records).flatten().collect(),
        }
    }

    fn parse(text: &str) -> Option<Listed> {
        let mut lines = text.strip_suffix("end\n")?.lines();
        let upto = lines.next()?.parse().ok()?;
        Some(Listed { upto, records: lines.map(|line| line.parse().ok()).collect::<Option<_>>()? })
    }

    fn to_text(&self) -> String {
        let records: String = self.records.iter().map(|id| format!("{id}\n")).collect();
        format!("{}\n{records}end\n", self.upto)
    }
}

/// Reads and updates the file.
pub(super) struct LongSilences {
    path: PathBuf,
    /// When this process last wrote the file, and with which local sequence number.
    written: Option<(Timestamp, u64)>,
}

impl LongSilences {
    pub(super) fn new(data_dir: &Path) -> LongSilences {
        LongSilences { path: data_dir.join(FILE), written: None }
    }

    /// Returns an empty list if the file is missing or damaged, or belongs to a log that went beyond `last_local_seq`.
    pub(super) fn read(&self, last_local_seq: u64) -> Listed {
        let listed = fs::read_to_string(&self.path).ok().and_then(|text| Listed::parse(&text));
        listed.filter(|listed| listed.upto <= last_local_seq).unwrap_or_default()
    }

    /// Updates the file if that is due. `silences` must reflect the log up to the local sequence number `upto`.
    pub(super) fn write_if_due(&mut self, silences: &Silences, upto: u64, now: Timestamp) {
        let is_current =
            |(at, before): (Timestamp, u64)| before == upto || (at..at.plus_millis(WRITE_EVERY_MS)).contains(&now);
        if self.written.is_some_and(is_current) {
            return;
        }
        self.written = Some((now, upto));
        if let Err(error) = write_private(&self.path, &Listed::of(silences, upto, now).to_text()) {
            tracing::debug!(%error, "the next start reads more findings");
        }
    }
}

#[cfg(test)]
mod tests {
    use vigil_model::{Class, LogId};
    use vigil_respond::{Signature, Silence};

    use super::*;

    fn day(number: i64) -> Timestamp {
        Timestamp(number * Timestamp::DAY)
    }

    fn id(seq: u64) -> EventId {
        EventId { log: LogId::default(), seq, class: Class::Findings, offset: 0 }
    }

    #[test]
    fn the_records_that_still_matter_are_listed() {
        let silence = |until| Silence { tests: Vec::new(), from: day(0), until: day(until) };
        let by = |seq| Signature { at: day(0), record: id(seq), by: String::new(), note: String::new() };
        let mut silences = Silences::default();
        silences.make(silence(3), by(1));
        silences.make(silence(90), by(2));
        silences.end(silence(90).id(day(0)), day(4), by(3));
        silences.expire(silence(91).id(day(0)), by(4));

        let place = tempfile::tempdir().expect("a place for tests");
        let mut file = LongSilences::new(place.path());
        assert_eq!(file.read(9), Listed::default());
        file.write_if_due(&silences, 9, day(40));
        let mut listed = file.read(9);
        listed.records.sort_unstable();
        assert_eq!(listed, Listed { upto: 9, records: vec![id(2), id(3), id(4)] });
        assert_eq!(file.read(8), Listed::default(), "the log has lost its end");
        file.write_if_due(&silences, 10, day(40).plus_millis(1_000));
        assert_eq!(file.read(10).upto, 9);
        file.write_if_due(&silences, 10, day(90));
        assert_eq!(file.read(10), Listed { upto: 10, records: vec![id(4)] });
    }
}
