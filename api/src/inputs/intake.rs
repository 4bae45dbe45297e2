//! Ingests a fully buffered request body: selects the source, applies the request's options and submits the events.

use std::sync::Arc;

use axum::body::Body;
use axum::http::request::Parts;
use axum::http::{HeaderMap, header};
use vigil_backend::{DRY_RUN_TARGET, Portion};
use vigil_ingest::limits::{WHOLE_BATCH_BYTES_MAX, WHOLE_BODY_BYTES_MAX};
use vigil_ingest::protocols::Undecodable;
use vigil_ingest::{Asked, Batch, DecoderConfig, InputKind, Writer};
use vigil_model::{Class, Records, Timestamp};

use super::options::RequestOptions;
use super::{Delivered, decoder_config, deliver, run_decoding, whole_body};
use crate::app::App;
use crate::http::body;
use crate::http::failure::Failure;
use crate::http::params::Params;

/// Number of events of a dry run that are written to the node's log.
const TRIAL_EVENTS: usize = 16;

/// An admitted ingest request.
pub(super) struct Intake {
    pub(super) app: Arc<App>,
    pub(super) decoder_config: DecoderConfig,
    /// Whether this is a dry run that stores nothing.
    pub(super) debug: bool,
    input_kind: InputKind,
    _place: Portion,
    /// The body's reservation of the memory for buffered bodies.
    pub(super) room: Option<Portion>,
}

impl Intake {
    /// Performs all checks that do not need the body. `usual` holds the defaults for options that the request does not
    /// set.
    pub(super) fn prepare(
        app: &Arc<App>,
        input_kind: InputKind,
        parts: &Parts,
        usual: Asked,
    ) -> Result<Intake, Failure> {
        let name = Params::of_uri(&parts.uri).peek("source").map(str::to_owned);
        let mut decoder_config = decoder_config(app, input_kind, Class::Logs, parts, name.as_deref())?;
        let order = RequestOptions::read(parts, &decoder_config, usual)?;
        decoder_config.request_options = (!order.field_options.is_empty()).then(|| Arc::new(order.field_options));
        let place = app.ingest_place()?;
        Ok(Intake { app: Arc::clone(app), decoder_config, debug: order.debug, input_kind, _place: place, room: None })
    }

    /// Like [`Intake::prepare`], but also reads and decompresses the body.
    pub(super) async fn open(
        app: &Arc<App>,
        input_kind: InputKind,
        parts: &Parts,
        body: Body,
        usual: Asked,
    ) -> Result<(Intake, Vec<u8>), Failure> {
        let mut intake = match Intake::prepare(app, input_kind, parts, usual) {
            Ok(intake) => intake,
            Err(failure) => {
                body::refuse(&parts.headers, body).await;
                return Err(failure);
            }
        };
        let (bytes, room) = whole_body(app, &parts.headers, body, WHOLE_BODY_BYTES_MAX).await?;
        intake.room = room;
        Ok((intake, bytes))
    }

    /// Runs `decode` on the body.
    pub(super) async fn decode<T: Send + 'static>(
        &self,
        body: Vec<u8>,
        decode: impl FnOnce(&[u8], &mut Writer, Timestamp, &mut Batch) -> T + Send + 'static,
    ) -> Result<(Batch, T), Failure> {
        let decoder_config = self.decoder_config.clone();
        let now = self.app.backend.now();
        run_decoding(body.len(), move || {
            let mut batch = Batch::new(Class::Logs);
            let answer = decode(&body, &mut Writer::new(decoder_config), now, &mut batch);
            (batch, answer)
        })
        .await
    }

    /// Records and returns the failure for a body that cannot be decoded at all.
    pub(super) fn undecodable(&self, why: impl std::fmt::Display) -> Failure {
        let why = why.to_string();
        if let Some(counts) = &self.decoder_config.counts {
            counts.note(&why, "", self.app.backend.now());
        }
        Failure::Body(why)
    }

    /// Returns the failure of a body that is a JSON list of events.
    pub(super) fn refused_list(&self, why: Undecodable) -> Failure {
        match why {
            Undecodable::Json(_) => self.undecodable(why),
            Undecodable::TooLarge => Failure::TooLarge { limit: WHOLE_BATCH_BYTES_MAX },
        }
    }

    /// Submits the events for a protocol without per-event results. Fails if the node refused them or if any were
    /// rejected.
    pub(super) async fn deliver_all(&self, batch: &mut Batch) -> Result<(), Failure> {
        let failure = self.deliver(batch).await.failure;
        self.conclude(failure, batch)
    }

    /// The second half of [`Intake::deliver_all`], given the failure of the delivery.
    pub(super) fn conclude(&self, failure: Option<Failure>, batch: &Batch) -> Result<(), Failure> {
        // A dry run reports its rejects in the log only.
        let failure = if self.debug { failure } else { failure.or_else(|| rejected(batch)) };
        failure.map_or(Ok(()), Err)
    }

    /// Submits the events, unless this is a dry run.
    pub(super) async fn deliver(&self, batch: &mut Batch) -> Delivered {
        if !self.debug {
            return deliver(&self.app, batch).await;
        }
        self.trial(batch);
        Delivered { accepted: batch.accepted(), refused: Vec::new(), failure: None, log: None, blocks: Vec::new() }
    }

    /// Logs the result of a dry run.
    pub(super) fn trial(&self, batch: &mut Batch) {
        let accepted = batch.accepted();
        let rejected = batch.rejects().count();
        tracing::info!(
            input_kind = self.input_kind.name(),
            accepted,
            rejected,
            "a request with debug=1 was read and is not stored"
        );
        self.show(&batch.take_rest());
    }

    /// Logs the first events of a dry run. They have already been scrubbed.
    pub(super) fn show(&self, chunks: &[Records]) {
        for record in chunks.iter().flat_map(Records::iter).flatten().take(TRIAL_EVENTS) {
            tracing::info!(target: DRY_RUN_TARGET, input_kind = self.input_kind.name(), ?record, "an event of a request with debug=1");
        }
    }
}

/// Returns the failure for a request of which some or all events could not be parsed. The others are already stored.
/// Most clients drop the request on this status, and none should resend all of it.
pub(super) fn rejected(batch: &Batch) -> Option<Failure> {
    let stored = batch.accepted();
    let rejects = batch.rejects();
    let first = rejects.named().first().map(|first| format!("item {}: {}", first.line, first.reason))?;
    Some(match stored + batch.dropped() {
        0 => Failure::AllRejected(first),
        _ => Failure::SomeRejected { stored, rejected: rejects.count(), first },
    })
}

/// Returns the body's media type, without parameters.
pub(super) fn media_type(headers: &HeaderMap) -> String {
    let given = headers.get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok()).unwrap_or_default();
    given.split(';').next().unwrap_or_default().trim().to_ascii_lowercase()
}
