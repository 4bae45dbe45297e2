//! Decodes `prometheus.WriteRequest`, in which every series holds its labels.

use vigil_ingest::protocols::wire::{Malformed, Message, Wire};

use super::metric_type;
use super::series::{Dialect, Labels, SeriesDecoder, TextError};
use crate::Metadata;
use crate::push::PushError;

struct InlineLabels;

impl<'b> Dialect<'b> for InlineLabels {
    const HISTOGRAMS: u32 = 4;
    const EXEMPLARS: u32 = 3;

    #[inline]
    fn read_labels(&self, field: Wire<'b>, labels: &mut Labels<'b>) -> Result<(), Malformed> {
        let Wire::Bytes(label) = field else { return Err(Malformed::Kind) };
        let mut name: &[u8] = &[];
        let mut value: &[u8] = &[];
        for field in Message(label) {
            match field? {
                (1, Wire::Bytes(text)) => name = text,
                (2, Wire::Bytes(text)) => value = text,
                _ => {}
            }
        }
        labels.push(str::from_utf8(name).map_err(|_| TextError::NotUtf8));
        labels.push(str::from_utf8(value).map_err(|_| TextError::NotUtf8));
        Ok(())
    }
}

pub(super) fn decode<'b>(body: &'b [u8], decoder: &mut SeriesDecoder<'b, '_>) -> Result<(), PushError> {
    for field in Message(body) {
        match field? {
            (1, Wire::Bytes(series)) => {
                decoder.series(&InlineLabels, series)?;
            }
            (1, _) => return Err(Malformed::Kind.into()),
            (3, Wire::Bytes(bytes)) => {
                let metadata = metadata(bytes)?;
                if !metadata.family.is_empty() {
                    decoder.collector.add_metadata(metadata)?;
                }
            }
            // Skipping it as an unknown field would acknowledge samples that are not stored.
            (5, Wire::Bytes(_)) => return Err(PushError::OtherVersion("2.0")),
            _ => {}
        }
    }
    Ok(())
}

fn metadata(bytes: &[u8]) -> Result<Metadata, Malformed> {
    let mut metadata = Metadata::default();
    for field in Message(bytes) {
        match field? {
            (1, Wire::Varint(number)) => metadata.metric_type = metric_type(number),
            (2, Wire::Bytes(text)) => metadata.family = String::from_utf8_lossy(text).into_owned(),
            (4, Wire::Bytes(text)) => metadata.help = String::from_utf8_lossy(text).into_owned(),
            (5, Wire::Bytes(text)) => metadata.unit = String::from_utf8_lossy(text).into_owned(),
            _ => {}
        }
    }
    Ok(metadata)
}
