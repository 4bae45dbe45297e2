//! Ingest endpoints compatible with other products, and the body and event handling that they share.
//!
//! Each input is a folder or file here. It defines its routes, how its bodies are read, and how it reports the outcome
//! so that its clients neither lose nor duplicate events. `vigil_ingest::protocols` parses the bodies.

pub(crate) mod alertmanager;
pub(crate) mod datadog;
mod dialect;
pub(crate) mod elastic;
mod errors;
pub(crate) mod hec;
mod intake;
mod journald;
mod loki;
pub(crate) mod options;
pub(crate) mod otlp;
mod remote_write;
mod samples;
mod stream;
mod victoria;

use std::ops::Range;
use std::sync::Arc;

use axum::body::Body;
use axum::http::HeaderMap;
use axum::http::request::Parts;
use vigil_backend::{Access, Portion, SubmitOptions, run_blocking};
use vigil_ingest::limits::REQUEST_SUBMISSIONS_MAX;
use vigil_ingest::{Batch, DecoderConfig, InputKind, Transforms};
use vigil_model::Class;

use crate::app::App;
use crate::auth::access;
use crate::http::body::{BodyReader, PIECE_BYTES};
use crate::http::decompress::Encoding;
use crate::http::failure::Failure;
use crate::http::routes::Routes;
use crate::routes::ingest::submit::Submitter;
use crate::schemas::Operation;

pub(crate) use self::dialect::Dialect;

pub(crate) fn routes(api: &mut Routes) {
    loki::routes(api);
    elastic::routes(api);
    otlp::routes(api);
    remote_write::routes(api);
    hec::routes(api);
    journald::routes(api);
    victoria::routes(api);
    datadog::routes(api);
}

fn encoding_header(op: &mut Operation) {
    op.header("Content-Encoding").one_of(&["identity", "gzip", "zstd", "deflate", "snappy"]);
}

pub(crate) use errors::in_client_format;

/// Returns how to decode a request: as its source specifies, and limited by the scope of its token. The source is the
/// one that owns the socket, or else the one that the client names. Every input gets its config here.
pub(crate) fn decoder_config(
    app: &App,
    input_kind: InputKind,
    class: Class,
    parts: &Parts,
    name: Option<&str>,
) -> Result<DecoderConfig, Failure> {
    let source = app.backend.ingest().sources().at(input_kind, access::source_of(&parts.extensions).or(name));
    if !source.spec.enabled {
        return Err(Failure::Closed(input_kind.name()));
    }
    let access = parts.extensions.get::<Access>().expect("the guard sets it before every handler");
    access::may_write(access, class)?;
    let write_filter = access::write_filter(access, app.backend.now())?.map(Arc::new);
    Ok(DecoderConfig { write_filter, ..source.decoder_config.clone() })
}

/// Reads and decompresses the whole body. Also returns its reservation of the memory shared by buffered bodies.
pub(crate) async fn whole_body(
    app: &App,
    headers: &HeaderMap,
    body: Body,
    limit: usize,
) -> Result<(Vec<u8>, Option<Portion>), Failure> {
    let reader = BodyReader::open_whole(headers, body, limit, app.options.time_limit).await?;
    let mut reader = reader.sniffing();
    let mut room: Option<Portion> = None;
    match reader.collect(|bytes| admit(app, &mut room, bytes)).await {
        Ok(bytes) => match Encoding::of(headers)?.unpack_whole(&bytes, limit) {
            None => Ok((bytes, room)),
            Some(unpacked) => {
                let unpacked = unpacked?;
                // Only the unpacked bytes are held from here on.
                drop(bytes);
                room = None;
                admit(app, &mut room, unpacked.len())?;
                Ok((unpacked, room))
            }
        },
        Err(failure) => {
            reader.drain().await;
            Err(failure)
        }
    }
}

/// Reserves memory for `bytes` more.
pub(crate) fn admit(app: &App, room: &mut Option<Portion>, bytes: usize) -> Result<(), Failure> {
    match room {
        Some(room) => {
            if !room.try_grow(bytes) {
                return Err(Failure::KeyedFull);
            }
        }
        None => *room = Some(app.keyed_room(bytes)?),
    }
    Ok(())
}

/// Runs `work` on a blocking thread if the body is large, so that it does not delay other requests.
pub(crate) async fn run_decoding<T: Send + 'static>(
    bytes: usize,
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, Failure> {
    if bytes <= PIECE_BYTES {
        return Ok(work());
    }
    Ok(run_blocking(work).await?)
}

/// The outcome of submitting the events of a body.
#[derive(Debug)]
pub(crate) struct Delivered {
    /// Number of committed events.
    pub(crate) accepted: u64,
    /// Indexes in the batch, from 0, of the events that the node refused.
    pub(crate) refused: Vec<Range<u64>>,
    /// Why they were refused.
    pub(crate) failure: Option<Failure>,
    /// Where the committed events are, if there are any.
    pub(crate) log: Option<vigil_model::LogId>,
    pub(crate) blocks: Vec<vigil_crdt::PlacedBlock>,
}

/// Submits the whole batch and waits until it is committed.
pub(crate) async fn deliver(app: &App, batch: &mut Batch) -> Delivered {
    let mut submitter = deliverer(app, batch.transforms());
    submitter.offer_all(batch.take_rest(), &options(batch.class())).await;
    app.meter.rejected(batch.rejects().count());
    delivered(submitter).await
}

/// Incremental form of [`deliver`]: offer the output of [`Batch::take_full`] with [`options`], then call [`delivered`].
pub(crate) fn deliverer(app: &App, transforms: Option<Transforms>) -> Submitter {
    Submitter::new(Arc::clone(&app.backend), app.options.busy_timeout, REQUEST_SUBMISSIONS_MAX, 0).through(transforms)
}

/// Returns the submit options that all inputs use for a batch of this class. Their clients wait for the response.
pub(crate) fn options(class: Class) -> SubmitOptions {
    SubmitOptions { class, seal_now: true, idempotent: None }
}

/// Waits until everything offered has been committed or refused.
pub(crate) async fn delivered(mut submitter: Submitter) -> Delivered {
    submitter.settle().await;
    let accepted = submitter.accepted();
    let failure = submitter.failure.map(Failure::Refused);
    Delivered { accepted, refused: submitter.refused_places, failure, log: submitter.log, blocks: submitter.blocks }
}
