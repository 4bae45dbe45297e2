//! `POST /v1/ingest`: stores a request body as durable events and responds with their location.

mod idempotent;
mod response;
pub(crate) mod submit;

use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::request::Parts;
use axum::http::{HeaderMap, header};
use axum::response::Response;
use vigil_backend::{Access, Backend, Portion, SubmitOptions};
use vigil_ingest::limits::REQUEST_SUBMISSIONS_MAX;
use vigil_ingest::{Batch, Decoder, DecoderConfig, Format, InputKind, Transforms};
use vigil_model::limits::FIELD_NAME_BYTES_MAX;
use vigil_model::{Class, Hash, Records};
use vigil_query::stream::SOURCE;

use self::response::{IngestAnswer, Outcome, Rejected};
use self::submit::Submitter;
use crate::app::App;
use crate::auth::access;
use crate::auth::need::Need;
use crate::http::body::{self, BodyReader, PIECE_BYTES};
use crate::http::failure::{Envelope, Failure};
use crate::http::params::Params;
use crate::http::routes::Routes;
use crate::inputs;
use crate::limits::REQUEST_BYTES_MAX;
use crate::routes::sync;
use crate::schemas::{Content, Either, json_text};

/// The parameters that hints list. The deprecated `seal` and `durable` are accepted too.
const PARAMETERS: &[&str] =
    &["source", "format", "time_field", "message_field", "flush", "class", "replicas", "timeout"];
/// The field that names an event's file, as in a file source.
const FILE_PATH: &str = "log.file.path";
/// Default timeout for waiting on peer copies.
const COPIES_TIMEOUT: Duration = Duration::from_secs(10);

pub(super) fn routes(api: &mut Routes) {
    api.post("/v1/ingest", Need::Write, ingest, |op| {
        op.id("ingest").summary("Ingest events");
        op.details(
            "Responds once the accepted events are on disk. An invalid line does not affect the others.\n\n\
             **Body.** The Content-Type selects the format: `application/x-ndjson` (one object per line), \
             `application/json` (an array or a sequence of objects, detected from the first line), `text/plain` (each \
             line is a `message`; no time is extracted) or `text/csv`. Without one, or with \
             `application/octet-stream` or `application/x-www-form-urlencoded`, the format is detected from the first \
             bytes. A charset other than UTF-8 gets 415. gzip and zstd are also detected without a Content-Encoding. \
             The body may have 1 GiB, before and after decompression.\n\n\
             **Event time.** The time comes from `time_field`, or else from the first of these fields that parses as \
             a time: `_time`, `time`, `timestamp`, `@timestamp`, `ts`, `eventTime`, `EventTime`, `datetime`, `date`, \
             `Timestamp`, `TimeCreated`, `__REALTIME_TIMESTAMP`. That field becomes `_time`; a field that does not \
             parse stays as it is. An event without a time gets its arrival time and `_time_assumed`.\n\n\
             **Fields.**\n\n\
             - Nested objects become dotted names, and an empty object becomes the text `{}`. Lists stay lists, and \
             an object inside a list becomes JSON text. A duplicate key keeps its last value, and the others become `NAME_2` and so on.\n\
             - Integers beyond 64 bits and numbers beyond a double are stored exactly, as text.\n\
             - The reserved names `_time` (if it is not a time), `_id`, `_log`, `_class` and `_time_assumed` get a \
             trailing underscore.\n\
             - In a systemd journal event (one with `__REALTIME_TIMESTAMP`), `MESSAGE` becomes `message` unless that \
             exists.\n\
             - An event gets `parse_error` if it is a plain line with bytes that are not valid text, or if the given \
             `time_field` is missing or is not a time.",
        );
        op.query("source").max_length(512).about("Sets `source` on events that lack it");
        op.query("time_field")
            .max_length(512)
            .about("Field that holds the event time; use a dotted name for a nested field");
        op.query("message_field")
            .max_length(512)
            .about("Field that becomes `message`; the event's own `message` then becomes `message_`");
        op.query("format").about("Name of the log format to parse the body as; overrides the Content-Type");
        op.query("flush").boolean().default(true).about(
            "Write the events as soon as the disk is idle. With `false` they wait about 20 ms for others, which \
             saves space",
        );
        op.query("seal").deprecated().one_of(&["now"]).about("Deprecated alias: `seal=now` means `flush=true`");
        op.query("class").one_of(&["logs"]).default("logs").about("Clients may send only `logs`");
        op.query("replicas").integer().min(0).default(0).about(
            "Respond once this many peers, not counting this node, also have the events on disk. More than the \
             cluster has gets 400",
        );
        op.query("durable").deprecated().integer().min(0).default(0).about("Deprecated alias of `replicas`");
        op.query("timeout")
            .default("10")
            .about("How long to wait for the `replicas`, in seconds or with a unit; at most 600 s");
        op.header("Content-Encoding").one_of(&["identity", "gzip", "zstd", "deflate"]).about(
            "The body is decompressed as it streams in. An unsupported encoding gets 415 `content_encoding`, and an \
             unsupported Content-Type 415 `content_type`",
        );
        op.header("Idempotency-Key").min_length(1).max_length(255).about(
            "1 to 255 visible characters. A request with this key is applied once within 24 hours: a repeat returns \
             the same receipt, resumes an interrupted attempt, or gets 429 while the first attempt is running. The \
             same key with another body or other parameters gets 422 `key_reused`. The body is buffered, so it may \
             have at most 32 MiB. Every full member that has received the first attempt recognises a repeat",
        );
        op.header("X-Vigil-File").about("Sets `log.file.path` on events that lack it");
        op.required_body()
            .media("application/x-ndjson")
            .text_example("{\"level\":\"error\",\"message\":\"disk full\"}\n")
            .any_json()
            .example(json_text!([{ "level": "error", "message": "disk full" }]))
            .media("text/plain")
            .text_example("disk full on /dev/sda1\n")
            .media("application/octet-stream");
        op.response(200)
            .json::<IngestAnswer>()
            .about(
                "All valid events are durable, and `rejected` lists the invalid lines. A repeat of a completed \
                 request with the same Idempotency-Key has the header `X-Vigil-Replayed: true`",
            )
            .example(json_text!({
                "accepted": 2,
                "rejected": [{ "line": 2, "reason": "not a JSON object: expected value at line 1 column 1" }],
                "rejected_total": 1, "time_assumed": 2,
                "receipt": {
                    "log": "aaaqeayeaudaocajbifqydiob4ibceqtcqkrmfyydenbwha5dypq.aaaqeayeaudaocajbifqydiob4",
                    "blocks": [{
                        "seq": 7, "hash": "5f0c7a6a2d4ef3d8b21b6f1f1a1ab5cb3ec8cbd2a6a44d5be86ad2ee6a3b0f11",
                        "class": "logs", "first": 0, "count": 2
                    }],
                    "durable": { "asked": 1, "reached": 1 }
                }
            }));
        op.response(202).json::<IngestAnswer>().about(
            "As 200, but fewer peers than `replicas` had the events at the timeout; see `peers_reached` in the \
             receipt. The events keep replicating, and a retry with the same Idempotency-Key waits again",
        );
        op.responses(&[400, 408, 413, 429, 503, 507], failed_response);
        op.errors(&[403, 415, 422]);
    });
}

fn failed_response(response: &mut Content) {
    response
        .named("Ingest")
        .json::<Either<IngestAnswer, Envelope>>()
        .about(
            "The request failed or was cut short. `accepted` and `receipt` report the events that are durable \
             anyway; resending duplicates them unless the request has an Idempotency-Key. If the node cannot accept \
             the rest of a request, it pauses reading and retries for up to 30 seconds before it fails. 429 and 503 \
             include Retry-After if a retry can succeed.\n\n\
             - 400 `no_events`, `all_rejected`: nothing was stored.\n\
             - 400 `broken_body`: the body is truncated or its compression is corrupt.\n\
             - 408 `slow_body`: no data arrived for 60 s.\n\
             - 413 `too_large`: the body exceeds its limit.\n\
             - 429 `busy`: the queues are full, or 256 ingest requests are running.\n\
             - 503 `store`, `stopping`, `fenced`: the store is failing, or the node is stopping or fenced.\n\
             - 507 `no_space`: the disk is full or `storage.max_disk` is reached. Reads continue, and ingest resumes \
             automatically.",
        )
        .example(json_text!({
            "error": { "code": "no_events", "message": "no events in the body", "hint": "send one event a line" },
            "accepted": 0, "rejected": [], "rejected_total": 0, "time_assumed": 0, "receipt": null
        }));
}

/// Options of an ingest request.
struct IngestOptions {
    decoder_config: DecoderConfig,
    class: Class,
    seal_now: bool,
    /// Number of peers that must hold the events before the response, and the timeout for that.
    copies: Option<(u32, Duration)>,
}

/// Handles `POST /v1/ingest`.
async fn ingest(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let (parts, body) = request.into_parts();
    let (order, key, _place) = match prepare(&app, &parts) {
        Ok(prepared) => prepared,
        Err(failure) => {
            body::refuse(&parts.headers, body).await;
            return Err(failure);
        }
    };
    let copies = order.copies;
    let mut outcome = match key {
        Some(key) => idempotent::ingest(&app, &parts.headers, body, order, key).await?,
        None => stream(&app, &parts.headers, body, order).await?,
    };
    app.meter.rejected(outcome.rejects.count());
    if let Some((requested, time_limit)) = copies {
        outcome.await_copies(&*app.backend, requested, time_limit).await;
    }
    Ok(outcome.respond())
}

/// Runs all checks that do not need the body.
fn prepare(app: &App, parts: &Parts) -> Result<(IngestOptions, Option<Hash>, Portion), Failure> {
    let order = IngestOptions::read(app, parts)?;
    if let Some((copies, _)) = order.copies {
        check_copies(app, copies)?;
    }
    let token = parts.extensions.get::<Access>().and_then(Access::key);
    Ok((order, idempotent::key(&parts.headers, token)?, app.ingest_place()?))
}

/// Rejects an unreachable number of copies immediately instead of after the timeout.
fn check_copies(app: &App, copies: u32) -> Result<(), Failure> {
    let peers = app.backend.replication().cluster(false).members.saturating_sub(1);
    match copies as usize <= peers {
        true => Ok(()),
        false => {
            Err(Failure::parameter("replicas", format!("{copies} peers are requested, but this cluster has {peers}")))
        }
    }
}

/// Submits events while the body is still arriving.
async fn stream(app: &App, headers: &HeaderMap, body: Body, order: IngestOptions) -> Result<Outcome, Failure> {
    let reader = BodyReader::open(headers, body, REQUEST_BYTES_MAX, app.options.time_limit).await?;
    let mut reader = reader.sniffing();
    let options = order.submit_options();
    let transforms = Transforms::of(&order.decoder_config, order.class);
    let mut intake = Intake::new(order.decoder_config, order.class, Arc::clone(&app.backend));
    let mut submitter = submitter(app, REQUEST_SUBMISSIONS_MAX, 0).through(transforms);
    let end = loop {
        match reader.next().await {
            Ok(Some(piece)) => intake.feed(piece).await,
            Ok(None) => break End::Whole,
            Err(failure) => break End::Broken(failure),
        }
        submitter.offer_all(intake.batch.take_full(), &options).await;
        if submitter.failure.is_some() {
            break End::Refused;
        }
    };
    if !matches!(end, End::Whole) {
        reader.drain().await;
    }
    let rest = intake.finish(&end);
    submitter.offer_all(rest, &SubmitOptions { seal_now: order.seal_now, ..options }).await;
    submitter.settle().await;
    Ok(outcome(app, submitter, &intake.batch, end))
}

/// How reading a body ended.
enum End {
    /// Everything was read.
    Whole,
    /// The body could not be read further.
    Broken(Failure),
    /// The node refused further events, so reading stopped.
    Refused,
}

fn submitter(app: &App, at_once: usize, before: u64) -> Submitter {
    Submitter::new(Arc::clone(&app.backend), app.options.busy_timeout, at_once, before)
}

fn outcome(app: &App, submitter: Submitter, batch: &Batch, end: End) -> Outcome {
    let accepted = submitter.accepted();
    let mut refused = submitter.refused;
    let mut refused_events = submitter.refused_events;
    let refusal = submitter.failure.map(Failure::Refused);
    let unread = match end {
        End::Whole => None,
        End::Broken(failure) => Some(failure),
        End::Refused => refusal.clone(),
    };
    if let Some(failure) = &unread {
        let line = batch.accepted() + batch.rejects().count() + 1;
        refused.push(Rejected { line, reason: format!("nothing from here on was read: {}", failure.message()) });
        refused_events += 1;
    }
    Outcome {
        accepted,
        valid: batch.accepted() + batch.dropped(),
        log: submitter.log,
        blocks: submitter.blocks,
        unlisted: Vec::new(),
        rejects: batch.rejects().clone(),
        refused,
        refused_events,
        time_assumed: batch.time_assumed(),
        failure: unread.or(refusal),
        replayed: false,
        durable: app.backend.ingest().acknowledged_is_durable(),
        peers: None,
    }
}

/// Decodes a body incrementally.
struct Intake {
    decoder: Option<Decoder>,
    batch: Batch,
    backend: Arc<dyn Backend>,
}

impl Intake {
    fn new(decoder_config: DecoderConfig, class: Class, backend: Arc<dyn Backend>) -> Intake {
        Intake { decoder: Some(Decoder::new(decoder_config)), batch: Batch::new(class), backend }
    }

    /// Decodes one piece, then yields to other tasks.
    async fn feed(&mut self, piece: &[u8]) {
        assert!(piece.len() <= PIECE_BYTES, "decoding a piece takes well under a millisecond");
        let decoder = self.decoder.as_mut().expect("nothing is fed after the end");
        decoder.feed(piece, self.backend.now(), &mut self.batch);
        tokio::task::yield_now().await;
    }

    /// Returns the remaining chunks. An unterminated last event counts only if the body was complete.
    fn finish(&mut self, end: &End) -> Vec<Records> {
        if let (End::Whole, Some(decoder)) = (end, self.decoder.take()) {
            decoder.finish(self.backend.now(), &mut self.batch);
        }
        self.batch.take_rest()
    }
}

impl IngestOptions {
    fn read(app: &App, parts: &Parts) -> Result<IngestOptions, Failure> {
        let mut params = Params::of_uri(&parts.uri);
        let named_source = named(&mut params, "source")?;
        let usual = inputs::decoder_config(app, InputKind::Ingest, Class::Logs, parts, named_source.as_deref())?;
        let mut usual = match named_source {
            Some(name) => with_source(app, parts, usual, name),
            None => usual,
        };
        if let Some(file) = parts.headers.get("x-vigil-file")
            && usual.labels.iter().all(|(name, _)| name != FILE_PATH)
        {
            usual.labels.push((FILE_PATH.to_owned(), String::from_utf8_lossy(file.as_bytes()).into_owned()));
        }
        let decoder_config = DecoderConfig {
            format: format(&mut params, &parts.headers)?.unwrap_or(usual.format),
            time_field: named(&mut params, "time_field")?.or(usual.time_field),
            message_field: named(&mut params, "message_field")?.or(usual.message_field),
            // The client is waiting for the response, so parse errors can be reported to it.
            lenient: false,
            ..usual
        };
        let seal_now = flush(&mut params)?;
        let class = params.read::<Class>("class")?.unwrap_or(Class::Logs);
        if class != Class::Logs {
            return Err(Failure::parameter("class", "clients can only send `logs`"));
        }
        let copies = copies(&mut params)?;
        params.finish(PARAMETERS)?;
        Ok(IngestOptions { decoder_config, class, seal_now, copies })
    }

    fn submit_options(&self) -> SubmitOptions {
        SubmitOptions { class: self.class, seal_now: false, idempotent: None }
    }
}

/// Applies `source=NAME`. On a port that belongs to a source, the name is only the sender's value.
fn with_source(app: &App, parts: &Parts, mut decoder_config: DecoderConfig, name: String) -> DecoderConfig {
    if decoder_config.source_is_configured && access::source_of(&parts.extensions).is_some() {
        decoder_config.labels.push((SOURCE.to_owned(), name));
        return decoder_config;
    }
    let source_is_configured = app.backend.ingest().sources().is_configured(&name);
    DecoderConfig { source: Some(name), source_is_configured, ..decoder_config }
}

/// Parses `flush=`, or its deprecated alias `seal=now`.
fn flush(params: &mut Params) -> Result<bool, Failure> {
    let seal = match params.take("seal")?.as_deref() {
        None | Some("") => None,
        Some("now") => Some(true),
        Some(_) => return Err(Failure::parameter("seal", "can only be `now`; use `flush=true` instead")),
    };
    match (params.read::<bool>("flush")?, seal) {
        (Some(_), Some(_)) => Err(Failure::parameter("flush", "cannot be combined with its alias `seal`")),
        (flush, seal) => Ok(flush.or(seal).unwrap_or(true)),
    }
}

/// Parses `replicas=`, or its deprecated alias `durable=`, and their `timeout=`.
fn copies(params: &mut Params) -> Result<Option<(u32, Duration)>, Failure> {
    let requested = match (params.read::<u32>("replicas")?, params.read::<u32>("durable")?) {
        (Some(_), Some(_)) => {
            return Err(Failure::parameter("replicas", "cannot be combined with its alias `durable`"));
        }
        (replicas, durable) => replicas.or(durable).filter(|copies| *copies > 0),
    };
    let time_limit = sync::time_limit(params)?;
    match (requested, time_limit) {
        (None, Some(_)) => {
            Err(Failure::parameter("timeout", "applies only with `replicas`; add `replicas=N` or remove it"))
        }
        (requested, time_limit) => Ok(requested.map(|copies| (copies, time_limit.unwrap_or(COPIES_TIMEOUT)))),
    }
}

/// Returns the format given by `format=` or else by the content type; `None` if neither specifies one.
fn format(params: &mut Params, headers: &HeaderMap) -> Result<Option<Format>, Failure> {
    if let Some(name) = params.take("format")?.filter(|name| !name.is_empty()) {
        let known = || Format::names().collect::<Vec<_>>().join(", ");
        let unknown = || Failure::parameter("format", format!("is none of {}", known()));
        return Format::of_name(&name).map(Some).ok_or_else(unknown);
    }
    let Some(value) = headers.get(header::CONTENT_TYPE) else { return Ok(None) };
    let text = String::from_utf8_lossy(value.as_bytes());
    if let Some(charset) = Format::foreign_charset(&text) {
        return Err(Failure::Charset(charset));
    }
    let format = Format::from_content_type(&text).ok_or_else(|| Failure::ContentType(text.into_owned()))?;
    Ok(Some(format).filter(|format| *format != Format::Detect))
}

/// Takes a parameter that is limited to the maximum length of a field name.
fn named(params: &mut Params, name: &str) -> Result<Option<String>, Failure> {
    let value = params.take(name)?.filter(|value| !value.is_empty());
    match value {
        Some(value) if value.len() > FIELD_NAME_BYTES_MAX => {
            Err(Failure::parameter(name, format!("is longer than {FIELD_NAME_BYTES_MAX} bytes")))
        }
        value => Ok(value),
    }
}
