//! Ingests a body of any length as a stream, submitting events as they arrive and applying backpressure when the node
//! is busy.

use axum::body::Body;
use axum::http::HeaderMap;
use vigil_ingest::{Batch, Decoder, DecoderConfig, Transforms};
use vigil_model::Class;

use super::intake::rejected;
use super::{delivered, deliverer, options};
use crate::app::App;
use crate::http::body::BodyReader;
use crate::http::failure::Failure;

/// Options for ingesting a streamed body.
pub(super) struct Stream {
    /// The decoder config.
    pub(super) decoder_config: DecoderConfig,
    /// Maximum size of the body in bytes.
    pub(super) limit: usize,
    /// Wait for a busy node even at the start of the request.
    pub(super) always_retry: bool,
}

impl Stream {
    /// Ingests the whole body and returns its number of events. Events that were parsed are stored even if a failure
    /// follows. Rejected events count as a failure.
    pub(super) async fn take(self, app: &App, headers: &HeaderMap, body: Body) -> Result<u64, Failure> {
        let mut reader = BodyReader::open(headers, body, self.limit, app.options.time_limit).await?.sniffing();
        let submitter = deliverer(app, Transforms::of(&self.decoder_config, Class::Logs));
        let mut decoder = Decoder::new(self.decoder_config);
        let mut batch = Batch::new(Class::Logs);
        let mut submitter = if self.always_retry { submitter.always_retrying() } else { submitter };
        let ended = loop {
            match reader.next().await {
                Ok(Some(piece)) => decoder.feed(piece, app.backend.now(), &mut batch),
                Ok(None) => break Ok(()),
                Err(failure) => break Err(failure),
            }
            submitter.offer_all(batch.take_full(), &options(batch.class())).await;
            if submitter.failure.is_some() {
                break Ok(());
            }
            tokio::task::yield_now().await;
        };
        if ended.is_ok() && submitter.failure.is_none() {
            decoder.finish(app.backend.now(), &mut batch);
        }
        submitter.offer_all(batch.take_rest(), &options(batch.class())).await;
        app.meter.rejected(batch.rejects().count());
        let failure = ended.err().or(delivered(submitter).await.failure).or_else(|| rejected(&batch));
        match failure {
            None => Ok(batch.accepted() + batch.dropped()),
            Some(failure) => {
                reader.drain().await;
                Err(failure)
            }
        }
    }
}
