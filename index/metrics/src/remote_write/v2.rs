//! Decodes `io.prometheus.write.v2.Request`, in which every text is a number in a table of symbols.

use std::collections::BTreeSet;

use vigil_ingest::protocols::wire::{Malformed, Message, Wire};
use vigil_promql::{Label, METRIC_NAME};

use super::metric_type;
use super::series::{Dialect, Labels, SeriesDecoder, TextError, each_varint};
use crate::push::PushError;
use crate::{Metadata, MetricType};

/// The table of a request. A symbol that is not UTF-8 is `None`.
struct Symbols<'b>(Vec<Option<&'b str>>);

impl<'b> Symbols<'b> {
    #[inline]
    fn get(&self, number: u64) -> Result<&'b str, TextError> {
        let symbol = usize::try_from(number).ok().and_then(|index| self.0.get(index));
        symbol.ok_or(TextError::NoSymbol(number))?.ok_or(TextError::NotUtf8)
    }

    /// Like [`Symbols::get`], for a text that is absent if its number is 0.
    fn optional(&self, number: u64) -> Result<&'b str, TextError> {
        if number == 0 { Ok("") } else { self.get(number) }
    }
}

impl<'b> Dialect<'b> for Symbols<'b> {
    const HISTOGRAMS: u32 = 3;
    const EXEMPLARS: u32 = 4;

    #[inline]
    fn read_labels(&self, field: Wire<'b>, labels: &mut Labels<'b>) -> Result<(), Malformed> {
        each_varint(field, |number| labels.push(self.get(number)))
    }
}

/// The metadata of a series, with the numbers of its texts.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Description {
    metric_type: MetricType,
    help: u64,
    unit: u64,
}

pub(super) fn decode<'b>(body: &'b [u8], decoder: &mut SeriesDecoder<'b, '_>) -> Result<(), PushError> {
    let symbols = symbols(body, decoder)?;
    // Every series repeats the metadata of its family.
    let mut described = BTreeSet::new();
    for field in Message(body) {
        let (5, value) = field? else { continue };
        let Wire::Bytes(series) = value else { return Err(Malformed::Kind.into()) };
        let Some(outline) = decoder.series(&symbols, series)? else { continue };
        let description = description(outline.metadata)?;
        if description == Description::default() {
            continue;
        }
        let family = family(&decoder.labels.pairs, description.metric_type);
        if !described.insert((description, family)) {
            continue;
        }
        match metadata(&symbols, family, description) {
            Ok(metadata) => decoder.collector.add_metadata(metadata)?,
            Err(error) => decoder.refuse(0, format_args!("in the metadata, {error}")),
        }
    }
    Ok(())
}

/// Reads the symbols, which protobuf allows to follow the series.
fn symbols<'b>(body: &'b [u8], decoder: &mut SeriesDecoder<'b, '_>) -> Result<Symbols<'b>, PushError> {
    let mut symbols = Vec::new();
    for field in Message(body) {
        match field? {
            (4, Wire::Bytes(text)) => {
                decoder.collector.charge(size_of::<Option<&str>>())?;
                symbols.push(str::from_utf8(text).ok());
            }
            (1, Wire::Bytes(_)) => return Err(PushError::OtherVersion("1.0")),
            _ => {}
        }
    }
    Ok(Symbols(symbols))
}

fn description(bytes: &[u8]) -> Result<Description, Malformed> {
    let mut description = Description::default();
    for field in Message(bytes) {
        match field? {
            (1, Wire::Varint(number)) => description.metric_type = metric_type(number),
            (3, Wire::Varint(number)) => description.help = number,
            (4, Wire::Varint(number)) => description.unit = number,
            _ => {}
        }
    }
    Ok(description)
}

fn metadata(symbols: &Symbols<'_>, family: &str, description: Description) -> Result<Metadata, TextError> {
    Ok(Metadata {
        family: family.to_owned(),
        metric_type: description.metric_type,
        help: symbols.optional(description.help)?.to_owned(),
        unit: symbols.optional(description.unit)?.to_owned(),
    })
}

/// Returns the name of a series without the suffix that its type gives it.
fn family<'b>(labels: &[Label<'b>], metric_type: MetricType) -> &'b str {
    let name = labels.iter().find(|(name, _)| *name == METRIC_NAME).map_or("", |(_, value)| *value);
    let suffixes: &[&str] = match metric_type {
        MetricType::Histogram => &["_bucket", "_sum", "_count"],
        MetricType::GaugeHistogram => &["_bucket", "_gsum", "_gcount"],
        MetricType::Summary => &["_sum", "_count"],
        _ => &[],
    };
    suffixes.iter().find_map(|suffix| name.strip_suffix(suffix)).unwrap_or(name)
}
