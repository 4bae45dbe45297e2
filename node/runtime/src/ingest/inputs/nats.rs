//! The input `nats`. A message is acknowledged once its events are durable.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use tokio::sync::watch;
use tokio::task::{JoinSet, block_in_place};
use vigil_backend::Backend;
use vigil_forwarding::limits::TIMEOUT_DEFAULT;
use vigil_ingest::{Batch, Datagrams, NatsInput, Source, Sources, Writer};
use vigil_ingest_tokio::NotStored;
use vigil_model::{Class, Timestamp, Value};
use vigil_nats::{Checkpoint, Consumer, Gap, NatsError, Received};
use vigil_os::Durability;

use super::{TIME_LIMIT, intake};
use crate::base::endpoint::{EndpointError, Surroundings};
use crate::base::{clock, wait};

const RECONNECT_PAUSE: Duration = Duration::from_secs(1);
/// How long a gap stays a warning of the node.
const WARN_FOR: Duration = Duration::from_secs(60 * 60);
/// How often a checkpoint is saved that matters only if the consumer is deleted.
const SAVE_INTERVAL: Duration = Duration::from_secs(5);

#[derive(Debug, thiserror::Error)]
enum ReadError {
    #[error(transparent)]
    Endpoint(#[from] EndpointError),
    #[error(transparent)]
    Nats(#[from] NatsError),
    #[error(transparent)]
    NotStored(#[from] NotStored),
}

#[derive(Default)]
pub(super) struct NatsInputs {
    pub(super) surroundings: Surroundings,
    /// The directory of the checkpoints.
    positions: PathBuf,
    /// The source of each reader, by name. Dropping it stops the reader.
    sources: BTreeMap<String, watch::Sender<Arc<Source>>>,
    readers: JoinSet<()>,
}

impl NatsInputs {
    pub(super) fn new(positions: PathBuf) -> NatsInputs {
        NatsInputs { positions, ..NatsInputs::default() }
    }

    /// Starts and stops readers. One whose server and consumer stay the same keeps its connection.
    pub(super) fn configure(&mut self, sources: &Sources, backend: &Arc<dyn Backend>) {
        while self.readers.try_join_next().is_some() {}
        let mut before = std::mem::take(&mut self.sources);
        for source in sources.all().filter(|source| source.spec.enabled) {
            let Some(settings) = source.spec.nats.clone() else { continue };
            let kept = before.remove(&source.spec.name).filter(|known| known.borrow().spec.nats == source.spec.nats);
            let sender = kept.unwrap_or_else(|| {
                let checkpoint_file = self.positions.join(format!("{}.nats", source.spec.name));
                let (sender, source) = watch::channel(source.clone());
                let surroundings = self.surroundings.clone();
                let reader = Reader { settings, source, surroundings, backend: backend.clone(), checkpoint_file };
                self.readers.spawn(reader.run());
                sender
            });
            sender.send_replace(source.clone());
            self.sources.insert(source.spec.name.clone(), sender);
        }
    }

    /// Lets the readers acknowledge what they are storing.
    pub(super) async fn stop(self) {
        drop(self.sources);
        // After a timeout, the server delivers those messages again.
        let _ = tokio::time::timeout(TIME_LIMIT, self.readers.join_all()).await;
    }
}

struct Reader {
    settings: NatsInput,
    source: watch::Receiver<Arc<Source>>,
    surroundings: Surroundings,
    backend: Arc<dyn Backend>,
    checkpoint_file: PathBuf,
}

/// What a reader remembers across connections.
#[derive(Default)]
struct Troubles {
    is_failing: bool,
    last_gap: Option<(Gap, Timestamp)>,
}

impl Troubles {
    fn warning(&self) -> Option<String> {
        let (gap, found) = self.last_gap?;
        (clock::now() < found.plus(WARN_FOR)).then(|| gap.to_string())
    }
}

/// How far a reader has come, and how much of that is in its file.
struct Position {
    latest: Option<Checkpoint>,
    saved: Option<Checkpoint>,
    saved_at: Instant,
}

impl Reader {
    async fn run(self) {
        let source = self.source();
        let mut troubles = Troubles::default();
        let saved = block_in_place(|| self.read_checkpoint());
        let mut position = Position { latest: saved.clone(), saved, saved_at: Instant::now() };
        while let Err(error) = self.read(&mut troubles, &mut position).await {
            if !std::mem::replace(&mut troubles.is_failing, true) {
                tracing::warn!(source = source.spec.name, %error, "cannot read from NATS; retrying");
            }
            source.counts().note(&error.to_string(), "", clock::now());
            source.counts().set_unread_paths(Some(error.to_string()));
            self.unless_stopped(wait::before_retry(RECONNECT_PAUSE)).await;
            if self.source.has_changed().is_err() {
                break;
            }
        }
        source.counts().set_unread_paths(None);
        self.save_checkpoint(&mut position);
    }

    /// Reads over one connection, until that fails or the reader is stopped.
    async fn read(&self, troubles: &mut Troubles, position: &mut Position) -> Result<(), ReadError> {
        let NatsInput { endpoint, stream, consumer, subject } = &self.settings;
        let server = block_in_place(|| self.surroundings.nats(endpoint, TIMEOUT_DEFAULT))?;
        let opened = self.unless_stopped(Consumer::open(server, stream, consumer, subject)).await;
        let Some(mut consumer) = opened.transpose()? else { return Ok(()) };
        if let Some(checkpoint) = &position.latest {
            consumer.resume(checkpoint);
        }
        self.note_checkpoint(&consumer, position);
        while let Some(received) = self.unless_stopped(consumer.receive()).await.transpose()? {
            // An open consumer is not enough, since the server may decline each request.
            troubles.is_failing = false;
            if let Some(gap) = received.gap {
                self.count_gap(gap);
                troubles.last_gap = Some((gap, clock::now()));
            }
            self.source().counts().set_unread_paths(troubles.warning());
            if received.is_empty() {
                self.note_checkpoint(&consumer, position);
                continue;
            }
            let mut batch = block_in_place(|| self.decode(&received));
            intake::store(&*self.backend, &mut batch).await?;
            self.note_checkpoint(&consumer, position);
            consumer.acknowledge(received).await?;
        }
        Ok(())
    }

    fn read_checkpoint(&self) -> Option<Checkpoint> {
        serde_json::from_slice(&std::fs::read(&self.checkpoint_file).ok()?).ok()
    }

    fn note_checkpoint(&self, consumer: &Consumer, position: &mut Position) {
        let Some(checkpoint) = consumer.checkpoint() else { return };
        let can_wait = position.saved.as_ref().is_some_and(|saved| saved.is_equivalent(&checkpoint));
        position.latest = Some(checkpoint);
        if !can_wait || position.saved_at.elapsed() >= SAVE_INTERVAL {
            self.save_checkpoint(position);
        }
    }

    fn save_checkpoint(&self, position: &mut Position) {
        if position.latest == position.saved {
            return;
        }
        let write = || -> std::io::Result<()> {
            if let Some(directory) = self.checkpoint_file.parent() {
                std::fs::create_dir_all(directory)?;
            }
            let bytes = serde_json::to_vec(&position.latest)?;
            vigil_os::replace(&self.checkpoint_file, &bytes, vigil_os::PRIVATE, Durability::Durable)
        };
        if let Err(error) = block_in_place(write) {
            let source = &self.source().spec.name;
            tracing::warn!(source, %error, "cannot save the position in NATS, so a gap may be missed or reported twice");
        }
        position.saved.clone_from(&position.latest);
        position.saved_at = Instant::now();
    }

    fn decode(&self, received: &Received) -> Batch {
        let mut decoder = Datagrams::new(self.source().decoder_config.clone());
        let mut batch = Batch::new(Class::Logs);
        let now = clock::now();
        if let Some(gap) = received.gap {
            self.write_gap(gap, now, &mut batch);
        }
        for (subject, payload) in received.messages() {
            decoder.stamp("nats.subject", subject);
            decoder.take(payload, now, &mut batch);
        }
        batch
    }

    fn count_gap(&self, gap: Gap) {
        let source = self.source();
        tracing::warn!(source = source.spec.name, stream = self.settings.stream, "{gap}");
        source.counts().turn_away(gap.lost(), &gap.to_string(), clock::now());
    }

    /// Adds the event that records a gap.
    fn write_gap(&self, gap: Gap, now: Timestamp, batch: &mut Batch) {
        let action = match gap {
            Gap::Lost(_) => "sequence_gap",
            Gap::Unexamined(_) | Gap::Untracked(_) => "possible_gap",
        };
        let message = gap.to_string();
        let fields = [
            ("event.action", Value::Str(action)),
            ("event.dataset", Value::Str("nats.problem")),
            ("level", Value::Str("warn")),
            ("message", Value::Str(&message)),
            ("nats.lost", Value::Int(gap.lost().try_into().unwrap_or(i64::MAX))),
            ("nats.stream", Value::Str(&self.settings.stream)),
        ];
        Writer::new(self.source().decoder_config.clone()).report(&fields, now, batch);
    }

    fn source(&self) -> Arc<Source> {
        self.source.borrow().clone()
    }

    async fn unless_stopped<T>(&self, work: impl Future<Output = T>) -> Option<T> {
        let mut source = self.source.clone();
        tokio::select! {
            biased;
            () = async { while source.changed().await.is_ok() {} } => None,
            done = work => Some(done),
        }
    }
}
