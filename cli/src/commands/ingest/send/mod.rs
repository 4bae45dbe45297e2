//! Sends batches to a node sequentially, each with its own idempotency key, so that retries never duplicate events.

use std::borrow::Cow;
use std::thread::sleep;
use std::time::{Duration, Instant};

use serde::Deserialize;
use vigil_client::{Client, Exit, Failure, NoAnswer, Refusal, Reply};
use vigil_model::Backoff;
use vigil_model::units::{size_round, span_round};

use super::batch::Batch;
use super::local_decoding::is_decoded;
use super::progress::Progress;
use super::{Compress, IngestArgs, Reject, Totals};
use crate::commands::parse::read_as;

/// Initial and maximum retry delay, used when the node does not specify one.
const RETRY_FIRST: Duration = Duration::from_millis(250);
const RETRY_MOST: Duration = Duration::from_secs(5);
/// Smaller requests are not worth compressing.
const PACK_BYTES_LEAST: usize = 1_024;
/// A smaller request is written whole before a server can hang up.
const ASK_FIRST_BYTES_LEAST: usize = 64 * 1_024;
/// A batch of this size fills blocks, so its last one need not wait for the seal interval.
const FLUSH_BYTES_LEAST: usize = vigil_model::limits::BODY_BYTES_MAX;

/// Sends batches and keeps the totals.
pub(super) struct Sender {
    client: Client,
    query: Vec<(&'static str, String)>,
    /// Whether events get the name of their file. A single file needs none.
    names_files: bool,
    packs: bool,
    time_limit: Duration,
    run: String,
    batches: u64,
    /// The size of the smallest request that was refused as too large, usually by a proxy.
    refused_bytes: Option<usize>,
    /// Whether the node has been reached yet. A node that was never reachable is not retried.
    met: bool,
    totals: Totals,
    progress: Progress,
}

/// The node's ingest response.
#[derive(Debug, Default, Deserialize)]
struct Answer {
    accepted: u64,
    #[serde(default)]
    rejected: Vec<RejectedLine>,
    #[serde(default)]
    rejected_total: u64,
    #[serde(default)]
    time_assumed: u64,
}

#[derive(Debug, Deserialize)]
struct RejectedLine {
    line: u64,
    reason: String,
}

/// Outcome of one attempt.
enum Attempt {
    Done(Answer),
    /// The attempt should be retried.
    Again(Again),
    TooLarge,
    KeyReused(Failure),
    Failed(Failure),
}

/// Outcome of all attempts.
enum Delivery {
    Done(Answer),
    /// Nothing was stored, and smaller requests may pass.
    TooLarge,
    /// The key was used for another body, which may have been a part of this one.
    KeyReused(Failure),
}

/// One request, which may be repeated.
struct Request<'a> {
    batch: &'a Batch,
    key: &'a str,
    body: &'a [u8],
    packed: bool,
    is_retry: bool,
}

/// A batch that the node did not accept, or accepted only in part.
struct Again {
    why: String,
    /// Delay requested by the node.
    after: Option<Duration>,
    /// Exit code if the condition persists.
    exit: Exit,
    /// The part of the batch that the node has stored.
    taken: Answer,
}

impl Sender {
    /// Creates a sender whose idempotency keys all start with `run`.
    pub(super) fn new(client: Client, args: &IngestArgs, run: String, progress: Progress) -> Sender {
        let named =
            [("source", &args.source), ("time_field", &args.time_field), ("message_field", &args.message_field)];
        let query = named.into_iter().filter_map(|(name, value)| Some((name, value.clone()?))).collect();
        let packs = match args.compress {
            Compress::Auto => !client.is_local(),
            Compress::Zstd => true,
            Compress::Off => false,
        };
        Sender {
            client,
            query,
            names_files: args.files.len() > 1,
            packs,
            time_limit: args.retry_for,
            run,
            batches: 0,
            refused_bytes: None,
            met: false,
            totals: Totals::default(),
            progress,
        }
    }

    /// Sends a batch, retrying as needed.
    pub(super) fn send(&mut self, batch: &Batch) -> Result<(), Failure> {
        batch.rejects.iter().for_each(|reject| self.totals.reject(reject.clone()));
        if let Some(decision) = batch.decision.as_ref().filter(|decision| is_decoded(decision.format)) {
            self.progress.note(&read_as(&batch.file, decision));
        }
        for note in &batch.notes {
            self.progress.note(&format!("{}: {note}", crate::output::one_line(&batch.file)));
        }
        if !batch.bytes.is_empty() {
            self.batches += 1;
            self.send_in_parts(batch, 0)?;
        }
        self.progress.update(batch.read, &self.totals);
        Ok(())
    }

    /// Returns the totals and the progress display.
    pub(super) fn finish(self) -> (Totals, Progress) {
        (self.totals, self.progress)
    }

    /// Sends the part of the current batch that starts at byte `offset`, halving it for as long as it is too large.
    ///
    /// Parts that start at the same byte share a key. So if an earlier run split the batch differently, the node refuses
    /// the key instead of storing events twice, and halving finds that run's parts unless they were larger.
    fn send_in_parts(&mut self, batch: &Batch, offset: usize) -> Result<(), Failure> {
        let key = match offset {
            0 => format!("{}-{}", self.run, self.batches),
            _ => format!("{}-{}-{offset}", self.run, self.batches),
        };
        let halves = match self.deliver(batch, &key)? {
            Delivery::Done(answer) => {
                self.count(batch, answer);
                return Ok(());
            }
            Delivery::TooLarge => batch.halves(),
            Delivery::KeyReused(failure) => Some(batch.halves().ok_or(failure)?),
        };
        let Some([first, second]) = halves else {
            let reason = "larger than the server or its proxy accepts (413)".to_owned();
            self.totals.reject(Reject { file: batch.file.clone(), line: batch.lines.of(1), reason });
            return Ok(());
        };
        self.send_in_parts(&first, offset)?;
        self.send_in_parts(&second, offset + first.bytes.len())
    }

    fn note_too_large(&mut self, bytes: usize) {
        if self.refused_bytes.replace(bytes).is_none() {
            let size = size_round(bytes as u64);
            self.progress.note(&format!("a request of {size} was refused as too large (413); sending smaller ones"));
        }
    }

    /// Retries until the node has the whole batch. On timeout, the part that it accepted is still counted.
    fn deliver(&mut self, batch: &Batch, key: &str) -> Result<Delivery, Failure> {
        let (body, packed) = self.packed(&batch.bytes)?;
        if self.refused_bytes.is_some_and(|refused| body.len() >= refused) {
            return Ok(Delivery::TooLarge);
        }
        let mut request = Request { batch, key, body: &body, packed, is_retry: false };
        let began = Instant::now();
        let mut backoff = Backoff::doubling(RETRY_FIRST, RETRY_MOST);
        let mut warned = false;
        let mut taken = Answer::default();
        loop {
            let again = match self.attempt(&request) {
                Attempt::Done(answer) => {
                    if warned {
                        self.progress.warn("going on");
                    }
                    return Ok(Delivery::Done(answer));
                }
                Attempt::TooLarge => {
                    self.note_too_large(body.len());
                    return Ok(Delivery::TooLarge);
                }
                Attempt::KeyReused(failure) => return Ok(Delivery::KeyReused(failure)),
                Attempt::Failed(failure) => return Err(self.give_up(&taken, failure)),
                Attempt::Again(again) => again,
            };
            request.is_retry = true;
            taken.grow(&again.taken);
            if began.elapsed() >= self.time_limit {
                let message = format!("gave up after {}: {}", span_round(began.elapsed()), again.why);
                let failure = Failure::new(again.exit, message).hint("--retry-for waits longer");
                return Err(self.give_up(&taken, failure));
            }
            if !warned && (again.after.is_none() || began.elapsed() > RETRY_MOST) {
                self.progress.warn(&format!("{}; trying again for {}", again.why, span_round(self.time_limit)));
                warned = true;
            }
            let pause = backoff.fail();
            sleep(again.after.unwrap_or(pause).min(self.time_limit));
        }
    }

    fn give_up(&mut self, taken: &Answer, failure: Failure) -> Failure {
        self.totals.accepted += taken.accepted;
        self.totals.time_assumed += taken.time_assumed;
        failure
    }

    fn attempt(&mut self, request: &Request<'_>) -> Attempt {
        let Request { batch, key, body, packed, is_retry } = *request;
        let file = crate::output::one_line(&batch.file);
        let mut headers = vec![("content-type", batch.content_type), ("idempotency-key", key)];
        // Earlier releases ignore a header, but would refuse a parameter.
        headers.extend(self.names_files.then_some(("x-vigil-file", &*file)));
        if is_retry && body.len() >= ASK_FIRST_BYTES_LEAST {
            // A proxy that hangs up during a large upload can deliver its 413 only if it is asked first.
            headers.push(("expect", "100-continue"));
        }
        headers.extend(packed.then_some(("content-encoding", "zstd")));
        // Locally decoded events already have their time and message.
        let query = self.query.iter().filter(|(name, _)| !batch.decoded || *name == "source").cloned();
        // The next batch is sent only after this one is acknowledged. Every release knows `flush` by this name.
        let query = query.chain((batch.bytes.len() >= FLUSH_BYTES_LEAST).then(|| ("seal", "now".to_owned())));
        let reply = self.client.post("/v1/ingest", &query.collect::<Vec<_>>(), &headers, body);
        self.met |= !matches!(reply, Err(NoAnswer::Absent(_)));
        match reply {
            Ok(reply) => judge(&reply),
            Err(why @ NoAnswer::Distrusted(_)) => Attempt::Failed(self.client.failure(&why)),
            Err(why) if !self.met => Attempt::Failed(self.client.failure(&why)),
            Err(why) => {
                let exit = if matches!(why, NoAnswer::TimedOut) { Exit::Partial } else { Exit::Unreachable };
                let why = self.client.failure(&why).message;
                Attempt::Again(Again { why, after: None, exit, taken: Answer::default() })
            }
        }
    }

    fn packed<'b>(&self, bytes: &'b [u8]) -> Result<(Cow<'b, [u8]>, bool), Failure> {
        if !self.packs || bytes.len() < PACK_BYTES_LEAST {
            return Ok((Cow::Borrowed(bytes), false));
        }
        let failed = |error| Failure::new(Exit::No, format!("cannot compress: {error}"));
        Ok((Cow::Owned(zstd::encode_all(bytes, 1).map_err(failed)?), true))
    }

    fn count(&mut self, batch: &Batch, answer: Answer) {
        let totals = &mut self.totals;
        totals.accepted += answer.accepted;
        totals.rejected += answer.rejected_total.max(answer.rejected.len() as u64);
        totals.time_assumed += answer.time_assumed;
        totals.bytes += batch.bytes.len() as u64;
        for RejectedLine { line, reason } in answer.rejected {
            totals.name(Reject { file: batch.file.clone(), line: batch.lines.of(line), reason });
        }
    }
}

/// Classifies a reply as done, retryable or failed.
fn judge(reply: &Reply) -> Attempt {
    let answer = serde_json::from_slice::<Answer>(&reply.body);
    let refusal = reply.refusal();
    match (reply.status, answer) {
        (200..300, Ok(answer)) if is_cut_short(&refusal) => Attempt::Again(again(reply, &refusal, answer)),
        (200..300, Ok(answer)) => Attempt::Done(answer),
        (200..300, Err(error)) => {
            Attempt::Failed(Failure::new(Exit::No, format!("the node's response cannot be read: {error}")))
        }
        (400, Ok(answer)) if answer.rejected_total > 0 && refusal.code != "broken_body" => Attempt::Done(answer),
        (400, _) if refusal.code == "no_events" => Attempt::Done(Answer::default()),
        (413, Err(_) | Ok(Answer { accepted: 0, .. })) => Attempt::TooLarge,
        _ if refusal.code == "key_reused" => {
            let hint = "--resume needs the same files and options, and a proxy that still accepts the same requests";
            Attempt::KeyReused(reply.refused().hint(hint))
        }
        (408 | 429 | 503 | 504 | 507, answer) => Attempt::Again(again(reply, &refusal, answer.unwrap_or_default())),
        _ => Attempt::Failed(reply.refused()),
    }
}

/// Returns whether the node accepted only a prefix and will accept the rest when the request is repeated.
fn is_cut_short(refusal: &Refusal) -> bool {
    ["busy", "no_space", "store", "stopping"].contains(&refusal.code.as_str())
}

fn again(reply: &Reply, refusal: &Refusal, taken: Answer) -> Again {
    let who = match (refusal.code.as_str(), reply.status) {
        ("busy", _) | (_, 429) => "the node is busy",
        ("no_space", _) | (_, 507) => "the node has no space",
        _ => "the node is not accepting events",
    };
    // The node's error messages often start with the same words.
    let why = match refusal.message.split_once(": ") {
        Some((head, rest)) if who.ends_with(head) => format!("{who}: {rest}"),
        _ => format!("{who}: {}", refusal.message),
    };
    Again { why, after: reply.retry_after, exit: Exit::Partial, taken }
}

impl Answer {
    /// Merges the response to a later attempt. Each response also counts what earlier attempts made durable.
    fn grow(&mut self, later: &Answer) {
        if later.accepted > self.accepted {
            self.accepted = later.accepted;
            self.time_assumed = later.time_assumed;
        }
    }
}

/// Generates a unique name for this run.
pub(super) fn run_name() -> Result<String, Failure> {
    let mut bytes = [0; 16];
    let failed = |error| Failure::new(Exit::No, format!("cannot get random bytes from the operating system: {error}"));
    getrandom::fill(&mut bytes).map_err(failed)?;
    Ok(bytes.iter().map(|byte| format!("{byte:02x}")).collect())
}

#[cfg(test)]
mod tests;
