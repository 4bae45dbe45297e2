//! Stores the events of the sensor and of the node's own watchers, and decides what those have to watch.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio::sync::mpsc::{self, Receiver, WeakSender};
use vigil_backend::{HostGap, HostStatus, SensorState};
use vigil_host::limits::WAITING_MESSAGES_MAX;
use vigil_host::{Event, Gap, Loss, Message, Report, Subject};
use vigil_host_linux::{Host, ProcessSource, Sink, Watchers};
use vigil_ingest::scrub::REDACTED;
use vigil_ingest::{Batch, Decoder, Pipeline};
use vigil_model::Class;

use super::state::SAMPLING;
use super::{Job, sensor};
use crate::base::clock;
use crate::base::clock::{Instant, Ticker};
use crate::ingest::inputs::intake;

const STATUS_INTERVAL: Duration = Duration::from_secs(1);
/// How long a loss stays in the status.
const LOSS_SHOWN: Duration = Duration::from_secs(3600);

pub(super) enum Incoming {
    Message(Message),
    /// With the reason.
    NoSensor(String),
}

enum Sensor {
    Off,
    Connecting,
    Connected(Report),
    /// With the reason.
    Absent(String),
}

/// The way from the node's own watchers to this task. It is weak, so that a watcher that hangs delays no stop.
struct Inbox {
    sender: WeakSender<Incoming>,
    is_storing: AtomicBool,
}

impl Sink for Inbox {
    fn send(&self, message: Message) -> bool {
        self.sender.upgrade().is_some_and(|sender| sender.blocking_send(Incoming::Message(message)).is_ok())
    }

    fn is_empty(&self) -> bool {
        let is_empty = self.sender.upgrade().is_some_and(|sender| sender.capacity() == sender.max_capacity());
        is_empty && !self.is_storing.load(Ordering::Acquire)
    }
}

struct Events {
    job: Job,
    host_name: String,
    container_gap: Option<Gap>,
    inbox: Arc<Inbox>,
    sensor: Sensor,
    watchers: Option<Watchers>,
    /// The recent losses, each with its count and the time of the last.
    losses: BTreeMap<(Subject, Loss), (u64, Instant)>,
}

pub(super) async fn run(job: Job) {
    let (sender, receiver) = mpsc::channel(WAITING_MESSAGES_MAX);
    let scope = &job.settings.scope;
    let has_events = scope.collect.iter().any(|subject| *subject != Subject::Metrics);
    let socket = job.settings.sensor.clone().filter(|_| has_events);
    let events = Events {
        job: job.clone(),
        host_name: Host::at(scope.root.as_deref()).name(),
        container_gap: Host::container_gap().filter(|_| scope.root.is_none()),
        inbox: Arc::new(Inbox { sender: sender.downgrade(), is_storing: AtomicBool::new(false) }),
        sensor: if socket.is_some() { Sensor::Connecting } else { Sensor::Off },
        watchers: None,
        losses: BTreeMap::new(),
    };
    // It has the only lasting sender, so the channel closes once it has ended.
    let feed = async move {
        match socket {
            Some(socket) => sensor::run(job, socket, sender).await,
            None => {
                job.stopping().await;
                drop(sender);
            }
        }
    };
    tokio::join!(feed, events.store_all(receiver));
}

impl Events {
    async fn store_all(mut self, mut receiver: Receiver<Incoming>) {
        let mut status_due = Ticker::every(STATUS_INTERVAL);
        let mut incoming = Vec::new();
        self.arrange_watchers();
        loop {
            tokio::select! {
                _ = status_due.tick() => self.publish_status(),
                count = receiver.recv_many(&mut incoming, WAITING_MESSAGES_MAX) => {
                    if count == 0 {
                        return;
                    }
                    self.inbox.is_storing.store(true, Ordering::Release);
                    let events = incoming.drain(..).filter_map(|incoming| self.take(incoming)).collect();
                    self.store(events).await;
                    self.inbox.is_storing.store(false, Ordering::Release);
                }
            }
        }
    }

    /// Returns the event to store for it.
    fn take(&mut self, incoming: Incoming) -> Option<Event> {
        match incoming {
            Incoming::Message(Message::Event(event)) => {
                let is_ignored = event.path().is_some_and(|path| self.job.settings.scope.ignores(path));
                return (self.collects(event.subject) && !is_ignored).then_some(event);
            }
            Incoming::Message(Message::Lost { subject, cause, count }) if self.collects(subject) => {
                self.job.node.state.count_loss(cause, count);
                let earlier = self.losses.get(&(subject, cause)).map_or(0, |(count, _)| *count);
                self.losses.insert((subject, cause), (earlier.saturating_add(count), Instant::now()));
                return cause.event(subject, count, clock::now());
            }
            Incoming::Message(Message::Lost { .. }) => {}
            Incoming::Message(Message::Report(report)) => {
                if !matches!(self.sensor, Sensor::Connected(_)) {
                    tracing::info!("connected to vigil-sensor");
                }
                self.sensor = Sensor::Connected(report);
                self.arrange_watchers();
            }
            // The node's own stop also ends the connection.
            Incoming::NoSensor(_) if self.job.source.has_changed().is_err() => {}
            Incoming::NoSensor(why) => {
                self.sensor = Sensor::Absent(why);
                self.arrange_watchers();
            }
        }
        None
    }

    fn collects(&self, subject: Subject) -> bool {
        self.job.settings.scope.collect.contains(&subject)
    }

    /// Lets the node's own watchers cover what the sensor does not.
    fn arrange_watchers(&mut self) {
        let all = &self.job.settings.scope;
        let mut scope = match &self.sensor {
            Sensor::Connecting => return,
            Sensor::Connected(report) => all.beside(report),
            Sensor::Off | Sensor::Absent(_) => all.clone(),
        };
        // Otherwise every event would change a watched file, and cause the next.
        let directory = &self.job.node.directory;
        scope.exclude(&directory.parent().unwrap_or(directory).to_string_lossy());
        if self.watchers.as_ref().is_none_or(|watchers| *watchers.scope() != scope) {
            self.watchers = None;
            self.watchers = Some(Watchers::start(scope, directory.clone(), ProcessSource::Polling, self.inbox.clone()));
        }
    }

    /// Waits while the node cannot write. The watchers then pause, and the sensor keeps what it finds.
    async fn store(&self, events: Vec<Event>) {
        if events.is_empty() {
            return;
        }
        let source = self.job.source();
        let mut lines = Vec::new();
        for mut event in events {
            event.join_arguments(|name, arguments| scrubbed(&source.decoder_config.pipeline, name, arguments));
            event.write_line(&self.host_name, &mut lines);
        }
        let mut batch = Batch::new(Class::Logs);
        let mut decoder = Decoder::new(source.decoder_config.clone());
        decoder.feed(&lines, clock::now(), &mut batch);
        decoder.finish(clock::now(), &mut batch);
        for records in batch.take_rest() {
            let count = records.len() as u64;
            let stored = intake::submit_through(&*self.job.node.backend, batch.transforms(), Class::Logs, records);
            if let Err(why) = stored.await {
                source.counts().turn_away(count, &why.to_string(), clock::now());
            }
        }
    }

    fn publish_status(&mut self) {
        let socket = self.job.settings.sensor.as_deref().unwrap_or_default();
        let (sensor, advice) = match &self.sensor {
            Sensor::Off => (SensorState::Off, None),
            Sensor::Connecting => (SensorState::Connecting, None),
            Sensor::Connected(_) => (SensorState::Connected, Some("add it to the sensor's own file".to_owned())),
            Sensor::Absent(why) => {
                (SensorState::Absent, Some(format!("start vigil-sensor, or set `sensor: off` ({socket}: {why})")))
            }
        };
        self.losses.retain(|_, (_, last)| last.elapsed() < LOSS_SHOWN);
        let mut own = Vec::from_iter(self.container_gap.clone());
        own.extend(self.job.node.state.metric_gaps.lock().clone());
        own.extend(self.watchers.iter().flat_map(Watchers::gaps));
        own.extend(self.losses.iter().filter_map(|((subject, cause), (count, _))| cause.gap(*subject, *count)));
        let own = own.into_iter().map(|gap| HostGap { detail: gap.detail, fix: gap.fix.or_else(|| advice.clone()) });
        let sampling = self.collects(Subject::Connections).then(|| HostGap { detail: SAMPLING.to_owned(), fix: None });
        let gaps = own.chain(self.sensor_gaps()).chain(sampling).collect();
        self.job.node.state.publish(HostStatus { source: self.job.source().spec.name.clone(), sensor, gaps });
    }

    fn sensor_gaps(&self) -> Vec<HostGap> {
        let Sensor::Connected(report) = &self.sensor else { return Vec::new() };
        // One watcher looks at ports and connections.
        let is_wanted =
            |subject| self.collects(subject) || (subject == Subject::Ports && self.collects(Subject::Connections));
        let shown = |gap: &Gap| HostGap {
            detail: format!("in the sensor, {}", gap.detail),
            fix: Some(gap.fix.as_deref().unwrap_or("run the sensor with the privileges of its unit").to_owned()),
        };
        report.gaps.iter().filter(|gap| is_wanted(gap.subject)).map(shown).collect()
    }
}

/// Scrubs the arguments of a command as a list. Joined, they pass the stages once more with their event.
fn scrubbed(pipeline: &Pipeline, name: &str, arguments: Vec<String>) -> Vec<String> {
    let Ok(mut fields) = vigil_ingest::scrub::fields_of_json(&serde_json::json!({ name: arguments }).to_string())
    else {
        return arguments;
    };
    let now = clock::now();
    pipeline.scrub(&mut vigil_ingest::Event { fields: &mut fields, time: now, time_assumed: true, now });
    let masked = fields.iter().find(|(field, _)| *field == name).map(|(_, value)| vigil_client::row::json_of(&value));
    // A stage may also have replaced or removed the field as a whole.
    masked.and_then(|list| serde_json::from_value(list).ok()).unwrap_or_else(|| vec![REDACTED.to_owned()])
}
