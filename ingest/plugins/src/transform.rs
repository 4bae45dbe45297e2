//! Passes a batch through a transform, and tells a broken plugin from a *poison* event, which alone makes it fail.
//!
//! After a batch has failed, a new process gets a *probe*: an event that it should manage. If it does not, the plugin is
//! broken, and the batch fails as a whole. Otherwise the events are sent one by one. One that fails twice, with a
//! successful probe in between, is set aside, so that it does not block its source.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use vigil_ingest::{Event, Transforms};
use vigil_model::{Hash, RecordBuilder, Records, Timestamp, Value};

use crate::events::Events;
use crate::limits::KNOWN_POISON_MAX;
use crate::protocol::Request;
use crate::supervisor::Supervisor;
use crate::{OnFailure, PluginError};

/// How long a poison event is remembered. It then gets another chance, since the program may have been mended.
const POISON_MEMORY: Duration = Duration::from_secs(300);
/// Under `on_failure: store`, events should keep moving, so a search is given up after this many timeouts.
const SEARCH_TIMEOUTS_MAX: u32 = 5;
const POISON_DOMAIN: &str = "vigil 2026 poison event";
const PLACEHOLDER: &str = "an event is in quarantine, because a plugin failed on it";

/// What earlier batches have shown about a transform.
#[derive(Default)]
pub(crate) struct History {
    /// An event that the plugin has managed.
    probe: Option<Events>,
    /// Events on which it hangs. Finding one takes longer than most senders wait, so their retry must not start over.
    hangs: BTreeMap<Hash, Instant>,
    /// Whether events went to the quarantine file since the hangs were last forgotten.
    has_quarantined: bool,
}

impl History {
    /// Forgets old hangs, and all of them once an operator has restarted the plugin or taken its quarantine file.
    fn forget_outdated(&mut self, supervisor: &mut Supervisor) {
        let is_file_taken = self.has_quarantined && supervisor.shared.files.occupied_quarantine().is_none();
        if std::mem::take(&mut supervisor.may_be_mended) || is_file_taken {
            self.hangs.clear();
            self.has_quarantined = false;
        }
        self.hangs.retain(|_, found| found.elapsed() < POISON_MEMORY);
    }
}

/// One batch at one plugin.
pub(crate) struct Pass<'a> {
    pub(crate) history: &'a mut History,
    pub(crate) transforms: &'a Transforms,
    pub(crate) now: Timestamp,
}

/// The outcome of a request to a process that had started well.
enum Attempt {
    Done(Events),
    Broke(PluginError),
}

impl Pass<'_> {
    /// `json` is [`Events::json`] of `events`.
    pub(crate) fn run(
        mut self,
        supervisor: &mut Supervisor,
        events: &Events,
        json: &[String],
    ) -> Result<Events, PluginError> {
        let stores = supervisor.definition().on_failure == OnFailure::Store;
        match supervisor.serve(|supervisor| self.transform(supervisor, events, json)) {
            Err(error) if stores && !matches!(error, PluginError::Stopped) => {
                supervisor.status().untransformed += events.records.len() as u64;
                Ok(self.marked(supervisor, events, &error))
            }
            result => result,
        }
    }

    fn transform(
        &mut self,
        supervisor: &mut Supervisor,
        events: &Events,
        json: &[String],
    ) -> Result<Events, PluginError> {
        self.history.forget_outdated(supervisor);
        if !self.has_known_hang(events) {
            match self.attempt_under(self.transforms, supervisor, events, json)? {
                Attempt::Done(kept) => {
                    count(supervisor, events, &kept, 0);
                    return Ok(kept);
                }
                Attempt::Broke(error) => self.require_working(supervisor, events, error)?,
            }
        }
        self.one_by_one(supervisor, events)
    }

    fn has_known_hang(&self, events: &Events) -> bool {
        let hangs = &self.history.hangs;
        !hangs.is_empty() && fingerprints(events).any(|fingerprint| hangs.contains_key(&fingerprint))
    }

    /// Fails for reasons that cannot lie in the events.
    fn attempt(&mut self, supervisor: &mut Supervisor, events: &Events) -> Result<Attempt, PluginError> {
        self.attempt_under(self.transforms, supervisor, events, &events.json())
    }

    fn attempt_under(
        &mut self,
        transforms: &Transforms,
        supervisor: &mut Supervisor,
        events: &Events,
        json: &[String],
    ) -> Result<Attempt, PluginError> {
        supervisor.ensure_running()?;
        match supervisor.ask(Request::Events(json), |answer| events.answered(answer, transforms, self.now)) {
            Ok(kept) => {
                self.history.probe = Some(events.only(0));
                Ok(Attempt::Done(kept))
            }
            Err(error) if error.breaks_process() => Ok(Attempt::Broke(error)),
            Err(error) => Err(error),
        }
    }

    /// Fails with `error` unless the plugin manages a probe.
    fn require_working(
        &mut self,
        supervisor: &mut Supervisor,
        batch: &Events,
        error: PluginError,
    ) -> Result<(), PluginError> {
        let last = batch.records.len() - 1;
        let probes = match self.history.probe.take() {
            Some(probe) => vec![probe],
            None if last == 0 => vec![made_up_event(self.now)],
            None => vec![made_up_event(self.now), batch.only(last)],
        };
        for probe in probes {
            // The probe may be another sender's, so this one's filter does not apply. The result is discarded.
            if let Attempt::Done(_) = self.attempt_under(&Transforms::default(), supervisor, &probe, &probe.json())? {
                return Ok(());
            }
        }
        Err(error)
    }

    fn one_by_one(&mut self, supervisor: &mut Supervisor, events: &Events) -> Result<Events, PluginError> {
        let on_failure = supervisor.definition().on_failure;
        let deadline = Instant::now() + supervisor.definition().timeout * SEARCH_TIMEOUTS_MAX;
        let mut kept = Events::default();
        let mut poison = Vec::new();
        for position in 0..events.records.len() {
            let event = events.only(position);
            match self.alone(supervisor, &event)? {
                Attempt::Done(transformed) => kept.append(&transformed),
                Attempt::Broke(error) if on_failure == OnFailure::Store && Instant::now() > deadline => {
                    return Err(error);
                }
                Attempt::Broke(error) => {
                    poison.extend(event.json());
                    let stored = if on_failure == OnFailure::Hold { placeholder(&event) } else { event };
                    kept.append(&self.marked(supervisor, &stored, &error));
                }
            }
        }
        if !poison.is_empty() {
            match on_failure {
                OnFailure::Hold => {
                    supervisor.shared.files.quarantine(&(poison.join("\n") + "\n"))?;
                    self.history.has_quarantined = true;
                    supervisor.status().quarantined += poison.len() as u64;
                }
                OnFailure::Store => supervisor.status().untransformed += poison.len() as u64,
            }
            let plugin = &supervisor.definition().name;
            tracing::warn!(plugin, events = poison.len(), ?on_failure, "found events that break a plugin");
        }
        count(supervisor, events, &kept, poison.len());
        Ok(kept)
    }

    /// Transforms one event, or finds that it is poison.
    fn alone(&mut self, supervisor: &mut Supervisor, event: &Events) -> Result<Attempt, PluginError> {
        if self.has_known_hang(event) {
            return Ok(Attempt::Broke(PluginError::Timeout(supervisor.definition().timeout)));
        }
        match self.attempt(supervisor, event)? {
            Attempt::Broke(error) => self.require_working(supervisor, event, error)?,
            done => return Ok(done),
        }
        let second = self.attempt(supervisor, event)?;
        if matches!(second, Attempt::Broke(PluginError::Timeout(_))) && self.history.hangs.len() < KNOWN_POISON_MAX {
            self.history.hangs.extend(fingerprints(event).map(|fingerprint| (fingerprint, Instant::now())));
        }
        Ok(second)
    }

    /// Adds the plugin's name and the reason to events that it has not transformed.
    fn marked(&self, supervisor: &Supervisor, events: &Events, error: &PluginError) -> Events {
        let reason = match error {
            // The plugin's own words may be about the events of another sender.
            PluginError::Reported(_) => "the plugin reported an error".to_owned(),
            other => other.to_string(),
        };
        let unfiltered = self.transforms.without_filter();
        let mut records = Records::new();
        let mut fields = RecordBuilder::new();
        for (position, record) in events.iter().enumerate() {
            fields.clear();
            record.fields().for_each(|(name, value)| fields.push(name, value));
            fields.push("plugin.name", Value::Str(&supervisor.definition().name));
            fields.push("plugin.error", Value::Str(&reason));
            let time_assumed = record.time_assumed();
            let mut collector = unfiltered.collector();
            match collector.push(&mut Event { fields: &mut fields, time: record.time(), time_assumed, now: self.now }) {
                Ok(()) => collector.finish(&mut records),
                // It has as many fields as a record can have, and they matter more than the mark.
                Err(_) => records.append(&events.only(position).records),
            }
        }
        Events { records, origins: events.origins.clone() }
    }
}

fn count(supervisor: &Supervisor, sent: &Events, kept: &Events, poison: usize) {
    let mut status = supervisor.status();
    status.events += (sent.records.len() - poison) as u64;
    status.dropped += (sent.records.len() - kept.records.len()) as u64;
}

/// Identifies events without their time, which may be that of their arrival.
fn fingerprints(events: &Events) -> impl Iterator<Item = Hash> {
    events.iter().map(|record| {
        let parts: Vec<&[u8]> = record.raw_fields().flat_map(|field| [field.name(), field.tagged()]).collect();
        Hash::of(POISON_DOMAIN, &parts.concat())
    })
}

/// Returns what is stored in place of a quarantined event. It has only its time.
fn placeholder(event: &Events) -> Events {
    let time = event.iter().next().expect("it is one event").time();
    Events { records: message(PLACEHOLDER, time), origins: event.origins.clone() }
}

fn made_up_event(now: Timestamp) -> Events {
    Events::new(message("probe", now))
}

fn message(text: &str, time: Timestamp) -> Records {
    let mut fields = RecordBuilder::new();
    fields.push("message", Value::Str(text));
    let mut records = Records::new();
    records.push(&mut fields, time, false).expect("a short message fits a record");
    records
}
