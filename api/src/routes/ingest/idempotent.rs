//! Stores a request with an `Idempotency-Key` once, however often it is sent.

use std::sync::Arc;

use axum::body::Body;
use axum::http::HeaderMap;
use vigil_backend::SubmitOptions;
use vigil_crdt::IdempotencyRow;
use vigil_crdt::control::TokenId;
use vigil_ingest::limits::{KEYED_REQUEST_BYTES_MAX, WHOLE_BATCH_BYTES_MAX};
use vigil_ingest::{Attempt, DecoderConfig, Transforms};
use vigil_model::{Hash, Records};
use vigil_node::{Idempotent, Refusal};

use super::response::Outcome;
use super::submit::Submitter;
use super::{End, IngestOptions, Intake, outcome, submitter};
use crate::app::App;
use crate::http::body::PIECE_BYTES;
use crate::http::failure::Failure;
use crate::inputs;
use crate::limits::IDEMPOTENCY_KEY_BYTES_MAX;

const HEADER: &str = "idempotency-key";
const KEY_DOMAIN: &str = "vigil 2026 idempotency key";
const LABELS_DOMAIN: &str = "vigil 2026 idempotency labels";
const BODY_DOMAIN: &str = "vigil 2026 idempotency body";
const REQUEST_DOMAIN: &str = "vigil 2026 idempotency request";
const DROPS_DOMAIN: &str = "vigil 2026 idempotency drops";
/// The bytes of a stored hash that identify the request. If plugins dropped events, the others identify those.
const REQUEST_HASH_BYTES: usize = 24;

/// Returns the request's idempotency key, hashed with the token so that each token has its own key space.
pub(crate) fn key(headers: &HeaderMap, token: Option<TokenId>) -> Result<Option<Hash>, Failure> {
    let mut given = headers.get_all(HEADER).iter();
    let Some(value) = given.next() else { return Ok(None) };
    let bytes = value.as_bytes();
    let visible = bytes.iter().all(u8::is_ascii_graphic);
    if given.next().is_some() || !visible || !(1..=IDEMPOTENCY_KEY_BYTES_MAX).contains(&bytes.len()) {
        return Err(Failure::Key);
    }
    let token = token.map_or_else(Vec::new, |token| token.0.to_vec());
    Ok(Some(Hash::of(KEY_DOMAIN, &[&token, &b"\0"[..], bytes].concat())))
}

/// Ingests the request, resuming where an earlier attempt stopped.
pub(crate) async fn ingest(
    app: &App,
    headers: &HeaderMap,
    body: Body,
    order: IngestOptions,
    key: Hash,
) -> Result<Outcome, Failure> {
    let (bytes, _room) = inputs::whole_body(app, headers, body, KEYED_REQUEST_BYTES_MAX).await?;
    let request = request_hash(&order.decoder_config, &bytes);
    let key = with_labels(app, key, &order.decoder_config.labels).await.map_err(Failure::Refused)?;
    // This comes first, because an attempt that is still running gives up its decisions once its row is complete.
    let attempt = order.decoder_config.pipeline.attempt(key, request);
    let attempts = earlier_attempts(app, key, request).await.map_err(Failure::Refused)?;
    if let Some(attempt) = &attempt
        && !attempts.iter().all(|row| can_resume(app, attempt, row))
    {
        attempt.forget();
    }
    // How the lines of a container are read depends on the clock, and a retry must yield the same events.
    let decoder_config =
        DecoderConfig { attempt: attempt.clone(), detects_pushed_lines: false, ..order.decoder_config };
    let order = IngestOptions { decoder_config, ..order };
    let outcome = store(app, order, &bytes, key, request, attempts.last().cloned()).await?;
    if let Some(attempt) = attempt
        && outcome.failure.is_none()
    {
        attempt.forget();
    }
    Ok(joined(outcome, attempts))
}

/// Whether a row is that of a half-stored request, whose events were chosen by the decisions of this attempt.
fn can_resume(app: &App, attempt: &Attempt, row: &IdempotencyRow) -> bool {
    let is_own = app.backend.retries().is_none_or(|retries| retries.current_log() == row.log);
    is_own && !row.complete && attempt.has_decisions()
}

/// Stores the events that `row` does not cover.
async fn store(
    app: &App,
    order: IngestOptions,
    bytes: &[u8],
    key: Hash,
    request: Hash,
    row: Option<IdempotencyRow>,
) -> Result<Outcome, Failure> {
    if !row.as_ref().is_some_and(|row| row.complete)
        && let Some(transforms) = Transforms::of(&order.decoder_config, order.class)
    {
        let mut intake = Intake::new(order.decoder_config.clone(), order.class, Arc::clone(&app.backend));
        let whole = TransformedBody::of(app, &transforms, &mut intake, bytes).await?;
        let mut parts = Parts::new(app, &order, key, whole.hash(request), row)?;
        for records in whole.chunks {
            parts.take(records).await;
        }
        return Ok(outcome(app, parts.finish().await, &intake.batch, End::Whole));
    }
    let mut parts = Parts::new(app, &order, key, request, row)?;
    let intake = decode(app, order, bytes, &mut parts).await;
    let submitter = parts.finish().await;
    Ok(outcome(app, submitter, &intake.batch, End::Whole))
}

/// Gives each set of labels a key space of its own. Sites may send the same text under the same key, and their sources'
/// labels make different events of it.
async fn with_labels(app: &App, key: Hash, labels: &[(String, String)]) -> Result<Hash, Refusal> {
    // A file is the same however its name is spelled, and earlier releases ignore that name.
    let labels = Vec::from_iter(labels.iter().filter(|(name, _)| name != super::FILE_PATH));
    // Earlier releases have stored their receipts under the plain key.
    if labels.is_empty() || app.backend.ingest().idempotency(key).await?.is_some() {
        return Ok(key);
    }
    let labels = serde_json::to_vec(&labels).expect("pairs of strings");
    Ok(Hash::of(LABELS_DOMAIN, &[&key.0[..], &labels].concat()))
}

/// Returns the attempts that have stored the start of the request, here or at other members, in its order.
async fn earlier_attempts(app: &App, key: Hash, request: Hash) -> Result<Vec<IdempotencyRow>, Refusal> {
    let request = &request.0[..REQUEST_HASH_BYTES];
    let own = app.backend.ingest().idempotency(key).await?;
    if own.as_ref().is_some_and(|row| !row.body.0.starts_with(request)) {
        return Err(Refusal::KeyReused);
    }
    match app.backend.retries() {
        Some(retries) => retries.attempts(key, request.to_vec(), own).await,
        None => Ok(own.into_iter().collect()),
    }
}

/// Hashes the body and the decoder config. Both must match for a retry, or the records before the resume position would
/// differ.
fn request_hash(decoder_config: &DecoderConfig, bytes: &[u8]) -> Hash {
    let body = Hash::of(BODY_DOMAIN, bytes);
    Hash::of(REQUEST_DOMAIN, format!("{body} {}", decoder_config.identity()).as_bytes())
}

/// Decodes the whole body and submits its chunks.
async fn decode(app: &App, order: IngestOptions, bytes: &[u8], parts: &mut Parts) -> Intake {
    let mut intake = Intake::new(order.decoder_config, order.class, Arc::clone(&app.backend));
    for piece in bytes.chunks(PIECE_BYTES) {
        intake.feed(piece).await;
        for records in intake.batch.take_full() {
            parts.take(records).await;
        }
    }
    for records in intake.finish(&End::Whole) {
        parts.take(records).await;
    }
    intake
}

/// All events of a request after its plugins. A retry skips as many events as are stored, which is right only if the
/// plugins drop the same ones again. So the drops must be known, and part of the hash, before anything is stored.
#[derive(Default)]
struct TransformedBody {
    chunks: Vec<Records>,
    bytes: usize,
    /// For each decoded event, 1 if it was dropped.
    drops: Vec<u8>,
}

impl TransformedBody {
    async fn of(app: &App, transforms: &Transforms, intake: &mut Intake, body: &[u8]) -> Result<Self, Failure> {
        let mut whole = TransformedBody::default();
        for piece in body.chunks(PIECE_BYTES) {
            intake.feed(piece).await;
            whole.add(app, transforms, intake.batch.take_full()).await?;
        }
        whole.add(app, transforms, intake.finish(&End::Whole)).await?;
        Ok(whole)
    }

    async fn add(&mut self, app: &App, transforms: &Transforms, decoded: Vec<Records>) -> Result<(), Failure> {
        for records in decoded {
            let mut drops = vec![1; records.len()];
            let kept = app.backend.ingest().transform(transforms.clone(), records).await.map_err(Failure::Refused)?;
            kept.origins.iter().for_each(|origin| drops[*origin] = 0);
            self.drops.extend(drops);
            self.bytes += kept.chunks.iter().map(|chunk| chunk.bytes().len()).sum::<usize>();
            self.chunks.extend(kept.chunks);
            if self.bytes > WHOLE_BATCH_BYTES_MAX {
                return Err(Failure::Body("its transformed events are too large for one request".to_owned()));
            }
        }
        Ok(())
    }

    fn hash(&self, mut request: Hash) -> Hash {
        if self.drops.contains(&1) {
            let drops = Hash::of(DROPS_DOMAIN, &self.drops);
            request.0[REQUEST_HASH_BYTES..].copy_from_slice(&drops.0[REQUEST_HASH_BYTES..]);
        }
        request
    }
}

/// Submits the chunks of one keyed request sequentially: the node accepts a part only if it continues the stored ones.
struct Parts {
    submitter: Submitter,
    options: SubmitOptions,
    seal_now: bool,
    /// Number of already durable records that remain to be skipped.
    skip: u64,
    complete: bool,
    /// Held back until it is known whether it is the last chunk.
    held: Option<Records>,
}

impl Parts {
    fn new(
        app: &App,
        order: &IngestOptions,
        key: Hash,
        body: Hash,
        row: Option<IdempotencyRow>,
    ) -> Result<Parts, Failure> {
        if row.as_ref().is_some_and(|row| !row.complete && row.body != body) {
            return Err(Failure::Refused(Refusal::KeyReused));
        }
        let skip = row.as_ref().map_or(0, |row| row.records);
        let complete = row.as_ref().is_some_and(|row| row.complete);
        let idempotent = Idempotent { key, body, from: skip, last: false, resumed: row };
        let options = SubmitOptions { idempotent: Some(idempotent), ..order.submit_options() };
        let submitter = submitter(app, 1, skip);
        Ok(Parts { submitter, options, seal_now: order.seal_now, skip, complete, held: None })
    }

    /// Takes the next chunk of the body, skipping records that are already durable.
    async fn take(&mut self, records: Records) {
        let passed = self.skip.min(records.len() as u64);
        self.skip -= passed;
        if self.complete || passed == records.len() as u64 {
            return;
        }
        let fresh = if passed == 0 { records } else { records.slice(passed as usize..records.len()) };
        if let Some(held) = self.held.replace(fresh) {
            self.send(held, false).await;
        }
    }

    async fn finish(mut self) -> Submitter {
        if let Some(held) = self.held.take() {
            self.send(held, true).await;
        }
        self.submitter.settle().await;
        self.submitter
    }

    async fn send(&mut self, records: Records, last: bool) {
        let mut options = self.options.clone();
        options.seal_now = self.seal_now && last;
        if let Some(idempotent) = &mut options.idempotent {
            idempotent.last = last;
        }
        if let Some(next) = &mut self.options.idempotent {
            next.from += records.len() as u64;
            next.resumed = None;
        }
        self.submitter.offer(records, options).await;
    }
}

/// Merges in what earlier attempts stored. A receipt lists blocks of only one log, the newest.
fn joined(mut outcome: Outcome, mut attempts: Vec<IdempotencyRow>) -> Outcome {
    outcome.replayed = attempts.last().is_some_and(|row| row.complete);
    if let Some(row) = attempts.pop_if(|row| outcome.log.is_none_or(|log| log == row.log)) {
        outcome.log = Some(row.log);
        outcome.blocks.extend(row.blocks);
    }
    outcome.unlisted = attempts.into_iter().map(|row| (row.log, row.blocks)).collect();
    outcome
}

#[cfg(test)]
mod tests {
    use axum::http::HeaderValue;

    use super::*;

    fn headers(keys: &[&str]) -> HeaderMap {
        let mut headers = HeaderMap::new();
        for key in keys {
            headers.append(HEADER, HeaderValue::from_str(key).expect("a header value"));
        }
        headers
    }

    #[test]
    fn a_key_is_visible_and_single() {
        assert_eq!(key(&headers(&[]), None), Ok(None));
        assert!(key(&headers(&["a"]), None).is_ok_and(|hash| hash.is_some()));
        let long = "k".repeat(IDEMPOTENCY_KEY_BYTES_MAX);
        assert!(key(&headers(&[&long]), None).is_ok());
        for wrong in [vec![""], vec!["a b"], vec!["a", "b"], vec![&*format!("{long}k")]] {
            assert_eq!(key(&headers(&wrong), None), Err(Failure::Key), "{wrong:?}");
        }
    }

    #[test]
    fn each_bearer_has_keys_of_its_own() {
        let of = |token: Option<u8>| key(&headers(&["a"]), token.map(|byte| TokenId([byte; 8])));
        assert_eq!(of(Some(1)), of(Some(1)));
        assert_ne!(of(Some(1)), of(Some(2)));
        assert_ne!(of(Some(1)), of(None));
    }

    #[test]
    fn reading_it_otherwise_makes_it_another_request() {
        let plain = DecoderConfig::default();
        let named = DecoderConfig { time_field: Some("at".to_owned()), ..DecoderConfig::default() };
        assert_eq!(request_hash(&plain, b"x"), request_hash(&plain, b"x"));
        assert_ne!(request_hash(&plain, b"x"), request_hash(&plain, b"y"));
        assert_ne!(request_hash(&plain, b"x"), request_hash(&named, b"x"));
    }
}
