//! Reports to the sender what had to be assumed to parse an input.

use jiff::tz::{self, TimeZone};
use vigil_model::{Class, Records, Timestamp};

use crate::recode::suspected_encoding;
use crate::{Batch, Dates, Decoder, DecoderConfig, Pipeline};

/// Ambiguities found in an input.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Guesses {
    /// A date was parsed before the order of day and month was known.
    pub(crate) date_order: bool,
    /// A cell was kept as text because its comma may be a decimal or thousands separator.
    pub(crate) numbers: bool,
}

/// Returns one sentence for each ambiguity in the first bytes of an input.
pub fn assumptions(head: &[u8], decoder_config: &DecoderConfig, now: Timestamp) -> Vec<String> {
    let (times, guesses) = read(head, decoder_config, TimeZone::UTC, now);
    // In any format, a time that shifts with the default zone has no zone of its own. The last event may be cut off
    // before its zone.
    let whole = times.len().saturating_sub(1).max(1);
    let (moved, _) = read(head, decoder_config, TimeZone::fixed(tz::offset(1)), now);
    let utc = decoder_config.zone == TimeZone::UTC && times.iter().take(whole).ne(moved.iter().take(whole));
    let (tomorrow, _) = read(head, decoder_config, TimeZone::UTC, Timestamp(now.0 + Timestamp::DAY));
    let lacks_dates =
        times.iter().zip(&tomorrow).any(|(time, later)| later.0.abs_diff(time.0) == Timestamp::DAY as u64);
    let (local, _) = read(head, decoder_config, decoder_config.zone.clone(), now);
    let is_ordered = local.is_sorted() || local.iter().rev().is_sorted();
    let mixes_hours =
        !is_ordered && times != moved && local.iter().any(|time| is_repeated(*time, &decoder_config.zone));
    let notes = [
        (utc, "times without a zone, or with an ambiguous one such as IST, are read as UTC; --zone names another"),
        (
            guesses.date_order && !matches!(decoder_config.dates, Dates::Stated(_)),
            "the first dates do not tell day and month apart; --date-order states their order",
        ),
        (lacks_dates, "the times have no date, so all events are placed in the last 24 hours"),
        (mixes_hours, "the lines are out of order, so those in the hour that repeats in autumn may be an hour off"),
        (guesses.numbers, "numbers such as 1,234 stay text: nothing tells whether the comma marks decimals"),
    ];
    let mut notes: Vec<String> =
        notes.into_iter().filter(|(applies, _)| *applies).map(|(_, note)| note.to_owned()).collect();
    if decoder_config.encoding.is_none()
        && let Some(suspected) = suspected_encoding(head)
    {
        let name = suspected.name();
        notes.push(format!("the text is not UTF-8, and looks like {name}; if so, add --encoding {name}"));
    }
    notes
}

fn is_repeated(time: Timestamp, zone: &TimeZone) -> bool {
    let local = jiff::Timestamp::from_millisecond(time.millis()).map(|time| zone.to_datetime(time));
    local.is_ok_and(|local| zone.to_ambiguous_timestamp(local).is_ambiguous())
}

/// Returns the times that the events state.
fn read(head: &[u8], decoder_config: &DecoderConfig, zone: TimeZone, now: Timestamp) -> (Vec<Timestamp>, Guesses) {
    let mut decoder =
        Decoder::new(DecoderConfig { zone, pipeline: Pipeline::none(), counts: None, ..decoder_config.clone() });
    let mut batch = Batch::new(Class::Logs);
    decoder.feed(head, now, &mut batch);
    decoder.end(now, &mut batch);
    let records = batch.take_rest();
    let timed = records.iter().flat_map(Records::iter).flatten().filter(|record| !record.time_assumed());
    let times = timed.map(|record| record.time()).collect();
    (times, decoder.guesses())
}
