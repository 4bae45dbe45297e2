//! What the inputs of metrics share: admitting a request, decoding it within the memory for requests, and storing it.

use std::sync::Arc;

use axum::http::request::Parts;
use tracing::Instrument;
use vigil_backend::{Portion, run_detached};
use vigil_ingest::limits::KEYED_BYTES_MAX;
use vigil_ingest::{DecoderConfig, InputKind};
use vigil_metrics::WriteReport;
use vigil_metrics::push::{DECODED_BYTES_MAX, PushError, Pushed, REQUEST_BYTES_MAX, Reserve};
use vigil_model::Class;

use super::{admit, decoder_config, run_decoding};
use crate::app::App;
use crate::http::failure::Failure;

const _: () =
    assert!(REQUEST_BYTES_MAX + DECODED_BYTES_MAX < KEYED_BYTES_MAX, "one request alone is never refused as busy");

/// An admitted request with samples.
pub(super) struct SampleIntake {
    app: Arc<App>,
    /// Only its token's filter and its source's counters apply to samples.
    decoder_config: DecoderConfig,
    _place: Portion,
}

/// The decoder of a protocol. It returns the samples, and the details that the protocol's response needs.
pub(super) trait Decode<T>:
    FnOnce(&[u8], Reserve<'_>) -> Result<(Pushed, T), PushError> + Send + 'static
{
}

impl<T, F> Decode<T> for F where F: FnOnce(&[u8], Reserve<'_>) -> Result<(Pushed, T), PushError> + Send + 'static {}

/// The outcome of a request that could be decoded.
pub(super) struct Stored<T> {
    pub(super) report: WriteReport,
    /// What the decoder returned beside the samples.
    pub(super) details: T,
}

/// The samples of a request that its token may write.
struct Decoded<T> {
    pushed: Pushed,
    details: T,
    /// The samples' reservation of the memory for requests.
    _room: Option<Portion>,
}

impl SampleIntake {
    /// Performs all checks that do not need the body.
    pub(super) fn admit(app: &Arc<App>, input_kind: InputKind, parts: &Parts) -> Result<SampleIntake, Failure> {
        let decoder_config = decoder_config(app, input_kind, Class::Metrics, parts, None)?;
        Ok(SampleIntake { app: Arc::clone(app), decoder_config, _place: app.ingest_place()? })
    }

    pub(super) fn resource_labels(&self) -> Vec<String> {
        self.app.backend.series().resource_labels()
    }

    /// Decodes a decompressed body, and waits until its accepted samples are committed.
    pub(super) async fn store<T: Send + 'static>(
        self,
        body: Vec<u8>,
        decode: impl Decode<T>,
    ) -> Result<Stored<T>, Failure> {
        // A write goes on if its sender leaves, so its slot and its memory must stay reserved.
        let stored = run_detached(self.decode_and_write(body, decode).in_current_span()).await;
        stored.map_err(|error| Failure::Internal(error.to_string()))?
    }

    async fn decode_and_write<T: Send + 'static>(
        self,
        body: Vec<u8>,
        decode: impl Decode<T>,
    ) -> Result<Stored<T>, Failure> {
        let now = self.app.backend.now();
        let source = &self.decoder_config;
        source.count_bytes(body.len());
        let decoded = self.decode(body, decode).await;
        let Decoded { pushed, details, _room } =
            decoded.inspect_err(|failure| source.count_refused_samples(0, &failure.message(), now))?;
        let report = self.app.backend.series().write_samples(pushed.samples).await?.after(pushed.refusal);
        source.count_samples(report.written.samples(), now);
        if let Some(refusal) = &report.refusal {
            source.count_refused_samples(refusal.samples, &refusal.message, now);
        }
        Ok(Stored { report, details })
    }

    async fn decode<T: Send + 'static>(&self, body: Vec<u8>, decode: impl Decode<T>) -> Result<Decoded<T>, Failure> {
        let app = Arc::clone(&self.app);
        let write_filter = self.decoder_config.write_filter.clone();
        let work = move |body: &[u8]| {
            let mut room = None;
            let (mut pushed, details) = decode(body, &mut |bytes| admit(&app, &mut room, bytes).is_ok())?;
            if let Some(filter) = write_filter {
                pushed = pushed.restricted(&filter, app.backend.now());
            }
            Ok(Decoded { pushed, details, _room: room })
        };
        run_decoding(body.len(), move || work(&body)).await?
    }
}

impl From<PushError> for Failure {
    fn from(error: PushError) -> Failure {
        match error {
            PushError::NoMemory => Failure::KeyedFull,
            PushError::TooLarge => Failure::TooLarge { limit: DECODED_BYTES_MAX },
            PushError::Protobuf(_) | PushError::Otlp(_) | PushError::OtherVersion(_) => {
                Failure::Body(error.to_string())
            }
        }
    }
}
