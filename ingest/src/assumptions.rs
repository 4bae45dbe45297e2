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
    let notes = [
        (utc, "times without a zone, or with an ambiguous one such as IST, are read as UTC; --zone names another"),
        (
            guesses.date_order && !matches!(decoder_config.dates, Dates::Stated(_)),
            "the first dates do not tell day and month apart; --date-order states their order",
        ),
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

fn read(head: &[u8], decoder_config: &DecoderConfig, zone: TimeZone, now: Timestamp) -> (Vec<Timestamp>, Guesses) {
    let mut decoder =
        Decoder::new(DecoderConfig { zone, pipeline: Pipeline::none(), counts: None, ..decoder_config.clone() });
    let mut batch = Batch::new(Class::Logs);
    decoder.feed(head, now, &mut batch);
    decoder.end(now, &mut batch);
    let times = batch.take_rest().iter().flat_map(Records::iter).flatten().map(|record| record.time()).collect();
    (times, decoder.guesses())
}
