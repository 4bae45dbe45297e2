//! Applies a request's options to an event that arrived as a JSON object. See [`Asked`](crate::Asked).

use vigil_model::Timestamp;

use super::EventWriter;
use crate::draft::Draft;
use crate::writer::WriteOutcome;
use crate::{Batch, Refusal};

impl EventWriter {
    /// Writes one JSON object, to which `then` can add fields.
    pub(crate) fn object(
        &mut self,
        bytes: &[u8],
        now: Timestamp,
        out: &mut Batch,
        then: impl FnOnce(&mut Draft<'_>) -> Result<(), Refusal>,
    ) -> Result<WriteOutcome, Refusal> {
        let read = std::str::from_utf8(bytes).map_err(|error| Refusal::InvalidUtf8(error.valid_up_to()));
        let added = read.and_then(|text| self.read(text)).and_then(|()| {
            let zone = &self.zone;
            let mut draft = Draft::new(&mut self.fields, self.decoder_config.reference_time(now), zone);
            then(&mut draft).map(|()| draft.time)
        });
        let time = added.map_err(|refusal| self.refused(refusal, bytes, now))?;
        let time = self.apply_request_options(time, now)?;
        self.complete(time, now, out)
    }

    /// Writes a JSON object that has been parsed.
    pub(super) fn complete_object(&mut self, now: Timestamp, out: &mut Batch) -> Result<WriteOutcome, Refusal> {
        let time = self.apply_request_options(None, now)?;
        self.complete(time, now, out)
    }

    /// Applies the request's options and returns the time.
    pub(super) fn apply_request_options(
        &mut self,
        time: Option<Timestamp>,
        now: Timestamp,
    ) -> Result<Option<Timestamp>, Refusal> {
        let Some(request_options) = &self.decoder_config.request_options else {
            return Ok(time);
        };
        let mut draft =
            Draft { time, ..Draft::new(&mut self.fields, self.decoder_config.reference_time(now), &self.zone) };
        let applied = request_options.apply(&mut draft).map(|()| draft.time);
        applied.map_err(|refusal| self.refused(refusal, b"", now))
    }
}
