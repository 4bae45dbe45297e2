//! Passes a batch through a transform, and tells a broken plugin from a *poison* event, which alone makes it fail.
//!
//! After a batch has failed, a new process gets a *probe*: an event that it should manage. If it does not, the plugin is
//! broken, and the batch fails as a whole. Otherwise the events are sent one by one. One that fails twice, with a
//! successful probe in between, is set aside, so that it does not block its source.
//!
//! That search costs restarts, so it runs in short turns, between which other batches pass. A plugin avoids it by
//! reporting an error for the single event.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::{Duration, Instant};

use vigil_ingest::{Event, Transforms};
use vigil_model::{Hash, RecordBuilder, Records, Timestamp, Value};

use crate::events::{Events, Part};
use crate::limits::KNOWN_POISON_MAX;
use crate::protocol::Request;
use crate::supervisor::Supervisor;
use crate::worker::State;
use crate::{OnFailure, PluginError, PluginState};

/// How long a poison event is remembered. It then gets another chance, since the program may have been mended.
const POISON_MEMORY: Duration = Duration::from_secs(300);
/// Under `on_failure: store`, events should keep moving, so a search is given up after this many timeouts.
const SEARCH_TIMEOUTS_MAX: u32 = 5;
/// A turn of a search ends with the first event that is done after this time.
const TURN: Duration = Duration::from_millis(20);
const POISON_DOMAIN: &str = "vigil 2026 poison event";
const PLACEHOLDER: &str = "an event is in quarantine, because a plugin failed on it";

/// What earlier batches have shown about a transform.
#[derive(Default)]
pub(crate) struct History {
    /// An event that the plugin has managed.
    probe: Option<Events>,
    /// Events on which it hangs or ends. Finding them can take longer than a sender waits, so a retry must not start over.
    poison: BTreeMap<Hash, (Instant, PluginError)>,
    /// Whether events went to the quarantine file since the poison events were last forgotten.
    has_quarantined: bool,
}

impl History {
    /// Forgets old poison events, and all of them once an operator has restarted the plugin or taken its quarantine file.
    fn forget_outdated(&mut self, supervisor: &mut Supervisor) {
        let is_file_taken = self.has_quarantined && supervisor.shared.files.occupied_quarantine().is_none();
        if std::mem::take(&mut supervisor.may_be_mended) || is_file_taken {
            self.poison.clear();
            self.has_quarantined = false;
        }
        self.poison.retain(|_, (found, _)| found.elapsed() < POISON_MEMORY);
    }

    /// Returns how the plugin has failed on one of these events before.
    fn known_failure(&self, events: &Events) -> Option<&PluginError> {
        if self.poison.is_empty() {
            return None;
        }
        fingerprints(events).find_map(|fingerprint| self.poison.get(&fingerprint)).map(|(_, error)| error)
    }

    fn remember(&mut self, event: &Events, error: &PluginError) {
        // An invalid answer may be invalid only for the token of this sender.
        let concerns_all = matches!(error, PluginError::Timeout(_) | PluginError::Exited(_));
        if concerns_all && self.poison.len() < KNOWN_POISON_MAX {
            self.poison.extend(fingerprints(event).map(|fingerprint| (fingerprint, (Instant::now(), error.clone()))));
        }
    }
}

/// One batch at one plugin.
pub(crate) struct Pass {
    events: Events,
    /// The JSON of `events`, until they have been sent together.
    json: Option<Vec<String>>,
    transforms: Transforms,
    now: Timestamp,
    /// The number of events whose fate is known, and that fate.
    settled: usize,
    parts: Vec<Part>,
    /// How long the search has had the plugin.
    searched: Duration,
}

/// The outcome of a request to a process that had started well.
enum Attempt {
    Done(Vec<Part>),
    Broke(PluginError),
}

impl Pass {
    pub(crate) fn new(events: Events, transforms: Transforms, now: Timestamp) -> Pass {
        // Written here, while the plugin is still busy with another batch.
        let json = Some(events.json());
        Pass { events, json, transforms, now, settled: 0, parts: Vec::new(), searched: Duration::ZERO }
    }

    /// Returns the events to store, or itself if it needs another turn.
    pub(crate) fn take_turn(mut self, state: &mut State) -> Result<ControlFlow<Events, Pass>, PluginError> {
        let State { supervisor, history, .. } = state;
        let stores = supervisor.definition().on_failure == OnFailure::Store;
        history.forget_outdated(supervisor);
        let served = supervisor.serve(|supervisor| match self.json.take() {
            Some(json) => self.send_together(supervisor, history, &json),
            None => self.search(supervisor, history),
        });
        match served {
            Err(error) if stores && !matches!(error, PluginError::Stopped) => self.give_up(error),
            other => other?,
        }
        if self.settled < self.events.records.len() {
            return Ok(ControlFlow::Continue(self));
        }
        // Outside `serve`, so that a full quarantine does not pause the plugin for other senders.
        let kept = self.finish(supervisor, history).inspect_err(|error| supervisor.report_held_batch(error))?;
        Ok(ControlFlow::Break(kept))
    }

    /// Settles all events, unless one of them is poison.
    fn send_together(
        &mut self,
        supervisor: &mut Supervisor,
        history: &mut History,
        json: &[String],
    ) -> Result<(), PluginError> {
        if history.known_failure(&self.events).is_some() {
            return Ok(());
        }
        match self.attempt(supervisor, history, &self.transforms, &self.events, json)? {
            Attempt::Done(parts) => {
                self.parts = parts;
                self.settled = self.events.records.len();
                Ok(())
            }
            Attempt::Broke(error) => self.require_working(supervisor, history, &self.events, error),
        }
    }

    /// Sends the next events one by one, for one turn.
    fn search(&mut self, supervisor: &mut Supervisor, history: &mut History) -> Result<(), PluginError> {
        let stores = supervisor.definition().on_failure == OnFailure::Store;
        let patience = supervisor.definition().timeout * SEARCH_TIMEOUTS_MAX;
        let begun = Instant::now();
        while self.settled < self.events.records.len() && begun.elapsed() < TURN {
            let event = self.events.only(self.settled);
            match self.alone(supervisor, history, &event)? {
                Attempt::Done(parts) => self.parts.extend(parts),
                Attempt::Broke(error) if stores && self.searched + begun.elapsed() > patience => {
                    self.give_up(error);
                    break;
                }
                Attempt::Broke(error) => self.parts.push(Part::Failed(event, error)),
            }
            self.settled += 1;
        }
        self.searched += begun.elapsed();
        Ok(())
    }

    /// Counts all remaining events as failed.
    fn give_up(&mut self, error: PluginError) {
        let rest = self.settled..self.events.records.len();
        self.settled = rest.end;
        let events =
            Events { records: self.events.records.slice(rest.clone()), origins: self.events.origins[rest].to_vec() };
        self.parts.push(Part::Failed(events, error));
    }

    /// Fails for reasons that cannot lie in the events.
    fn attempt(
        &self,
        supervisor: &mut Supervisor,
        history: &mut History,
        transforms: &Transforms,
        events: &Events,
        json: &[String],
    ) -> Result<Attempt, PluginError> {
        supervisor.ensure_running()?;
        let diagnostics = Arc::clone(&supervisor.shared.program.diagnostics);
        match supervisor
            .ask(Request::Events(json), |answer| events.answered(answer, transforms, &diagnostics, self.now))
        {
            Ok(parts) => {
                history.probe = Some(events.only(0));
                Ok(Attempt::Done(parts))
            }
            Err(error) if error.breaks_process() => Ok(Attempt::Broke(error)),
            Err(error) => Err(error),
        }
    }

    /// Fails with `error` unless the plugin manages a probe.
    fn require_working(
        &self,
        supervisor: &mut Supervisor,
        history: &mut History,
        batch: &Events,
        error: PluginError,
    ) -> Result<(), PluginError> {
        let last = batch.records.len() - 1;
        let probes = match history.probe.take() {
            Some(probe) => vec![probe],
            None if last == 0 => vec![made_up_event(self.now)],
            None => vec![made_up_event(self.now), batch.only(last)],
        };
        for probe in probes {
            // The probe may be another sender's, so this one's filter does not apply. The result is discarded.
            if let Attempt::Done(_) =
                self.attempt(supervisor, history, &Transforms::default(), &probe, &probe.json())?
            {
                return Ok(());
            }
        }
        Err(error)
    }

    /// Transforms one event, or finds that it is poison.
    fn alone(
        &self,
        supervisor: &mut Supervisor,
        history: &mut History,
        event: &Events,
    ) -> Result<Attempt, PluginError> {
        if let Some(error) = history.known_failure(event) {
            return Ok(Attempt::Broke(error.clone()));
        }
        let json = event.json();
        match self.attempt(supervisor, history, &self.transforms, event, &json)? {
            Attempt::Broke(error) => self.require_working(supervisor, history, event, error)?,
            done => return Ok(done),
        }
        let second = self.attempt(supervisor, history, &self.transforms, event, &json)?;
        if let Attempt::Broke(error) = &second {
            history.remember(event, error);
        }
        Ok(second)
    }

    /// Treats the failed events as `on_failure` says, and returns what is to be stored.
    fn finish(mut self, supervisor: &Supervisor, history: &mut History) -> Result<Events, PluginError> {
        let on_failure = supervisor.definition().on_failure;
        let mut kept = Events::default();
        let mut failed = Events::default();
        let mut last_error = None;
        for part in std::mem::take(&mut self.parts) {
            match part {
                Part::Transformed(events) if kept.records.is_empty() => kept = events,
                Part::Transformed(events) => kept.append(&events),
                Part::Failed(events, error) => {
                    failed.append(&events);
                    let stored = if on_failure == OnFailure::Hold { placeholder(&events) } else { events };
                    kept.append(&self.marked(supervisor, &stored, &error));
                    last_error = Some(error);
                }
            }
        }
        if let Some(error) = last_error {
            let events = failed.records.len() as u64;
            match on_failure {
                OnFailure::Hold => {
                    supervisor.shared.files.quarantine(&(failed.json().join("\n") + "\n"))?;
                    history.has_quarantined = true;
                    supervisor.status().quarantined += events;
                }
                OnFailure::Store => supervisor.status().untransformed += events,
            }
            // An outage is logged by the supervisor, and not again for each batch.
            if supervisor.status().state == PluginState::Running {
                let plugin = &supervisor.definition().name;
                tracing::warn!(
                    plugin,
                    events,
                    ?on_failure,
                    plugin_output = error.to_string(),
                    "a plugin failed on single events"
                );
            }
        }
        count(supervisor, &self.events, &kept, failed.records.len());
        Ok(kept)
    }

    /// Adds the plugin's name and the reason to events that it has not transformed.
    fn marked(&self, supervisor: &Supervisor, events: &Events, error: &PluginError) -> Events {
        let reason = match error {
            // The plugin's own words may be about the events of another sender.
            PluginError::Reported(_) => "the plugin reported an error".to_owned(),
            // They may also quote what the plugin was meant to redact.
            PluginError::Rejected(_) => "the plugin reported an error for this event".to_owned(),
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
