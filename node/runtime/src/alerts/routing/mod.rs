//! Holds the routing in force: the node's own `alerts:` section, composed with the on-call documents and the accounts.
//!
//! The notifying worker refreshes it before every decision, so no decision lags behind a document that the node has.

mod runner;
mod secret_service;
mod secret_store;
mod source;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use parking_lot::{Mutex, RwLock};
use vigil_respond::channel::Receivers;
use vigil_respond::routing::{Part, Problem, Replicated, Routing};
use vigil_settings::Alerts;

pub(crate) use self::runner::runners;
pub(crate) use self::secret_service::SecretService;
pub(crate) use self::source::Source;
use crate::base::clock;
use crate::base::clock::Instant;
use crate::node::documents::crash_guard;

/// How long the previous routing stays in force while parts of the next are unreadable, as on a member that has just
/// joined. Half a set of documents would page the wrong people, but one that stays unreadable must not stop the others.
const WAIT_FOR_UNREADABLE: Duration = Duration::from_secs(15);
/// Problems that the status lists one by one.
const WARNINGS_MAX: usize = 5;

/// The alert configuration, replaced as a whole when any of its parts changes.
pub(crate) struct Alerting {
    /// Whether the data directory is from an earlier release, whose defaults it keeps.
    pub(crate) is_upgraded: bool,
    /// Whether that of another member is. Members with different defaults would both send a notification.
    has_upgraded_member: AtomicBool,
    inputs: Mutex<Inputs>,
    current: RwLock<Current>,
}

struct Inputs {
    source: Source,
    /// `None` until the file is read. Before that, every secret would seem to be missing.
    file: Option<Routing>,
    /// `None` until the documents are read.
    replicated: Option<Replicated>,
}

#[derive(Default)]
struct Current {
    /// Incremented on every change.
    version: u64,
    routing: Arc<Routing>,
    unreadable_since: Option<Instant>,
}

/// Adds the documents to the routing of the file. Each is first read alone, so that a crash has one culprit.
fn compose(file: &Routing, mut replicated: Replicated) -> Routing {
    let now = clock::now();
    let mut set_aside = Vec::new();
    for (part, texts) in &mut replicated.documents {
        texts.retain(|id, text| {
            let mut alone = Replicated::default();
            alone.documents.entry(*part).or_default().insert(id.clone(), text.clone());
            let Err(why) = crash_guard::read(part.name(), text, || file.clone().with(&alone, now)) else { return true };
            set_aside.push(Problem { part: *part, id: id.clone(), message: why.to_string() });
            false
        });
    }
    let mut routing = file.clone().with(&replicated, now);
    routing.problems.extend(set_aside);
    routing
}

impl Alerting {
    pub(crate) fn new(source: Source, is_upgraded: bool) -> Alerting {
        Alerting {
            is_upgraded,
            has_upgraded_member: AtomicBool::new(false),
            inputs: Mutex::new(Inputs { source, file: None, replicated: None }),
            current: RwLock::default(),
        }
    }

    /// Replaces what the node's own file says.
    pub(crate) fn replace(&self, alerts: Alerts, uses_stored_secrets: bool) {
        let mut inputs = self.inputs.lock();
        let mut file = Routing::of_file(alerts.settings, alerts.receivers, alerts.secrets);
        file.uses_stored_secrets = uses_stored_secrets;
        inputs.file = Some(file);
        self.read_changes(&mut inputs, WAIT_FOR_UNREADABLE);
        self.publish(&inputs);
    }

    pub(crate) fn note_upgraded_member(&self, exists: bool) {
        if self.has_upgraded_member.swap(exists, Ordering::AcqRel) != exists {
            self.publish(&self.inputs.lock());
        }
    }

    /// Takes in changes of documents and accounts. It is cheap if there are none, and may block otherwise.
    pub(crate) fn refresh(&self) {
        let mut inputs = self.inputs.lock();
        if self.read_changes(&mut inputs, WAIT_FOR_UNREADABLE) {
            self.publish(&inputs);
        }
    }

    /// Puts a change that was just made on this node in force, whatever else is unreadable. It may block.
    pub(crate) fn apply_own_change(&self) {
        let mut inputs = self.inputs.lock();
        inputs.source.mark_changed();
        if self.read_changes(&mut inputs, Duration::ZERO) {
            self.publish(&inputs);
        }
    }

    /// Returns whether the replicated inputs have changed.
    fn read_changes(&self, inputs: &mut Inputs, patience: Duration) -> bool {
        let Some(reading) = inputs.source.read_if_changed() else { return false };
        if reading.is_complete {
            self.current.write().unreadable_since = None;
        } else {
            let since = *self.current.write().unreadable_since.get_or_insert_with(Instant::now);
            // A node that is starting has no previous routing, and its own file must not wait.
            if inputs.replicated.is_some() && since.elapsed() < patience {
                return false;
            }
        }
        let has_changed = inputs.replicated.as_ref() != Some(&reading.replicated);
        inputs.replicated = Some(reading.replicated);
        has_changed
    }

    fn publish(&self, inputs: &Inputs) {
        let (Some(file), Some(replicated)) = (&inputs.file, &inputs.replicated) else { return };
        let mut routing = compose(file, replicated.clone());
        routing.settings.has_earlier_defaults = self.is_upgraded || self.has_upgraded_member.load(Ordering::Acquire);
        let new_problems = routing.problems.difference(&self.routing().problems).count();
        if new_problems > 0 {
            tracing::warn!(new_problems, "some notifications may not arrive; see: vigil oncall check");
        }
        let mut current = self.current.write();
        current.version += 1;
        current.routing = Arc::new(routing);
        tracing::debug!(version = current.version, "a new routing is in force");
    }

    pub(crate) fn routing(&self) -> Arc<Routing> {
        self.current.read().routing.clone()
    }

    /// Returns the configuration version, and the receivers and routes.
    pub(crate) fn versioned_routing(&self) -> (u64, Arc<Routing>) {
        let current = self.current.read();
        (current.version, current.routing.clone())
    }

    /// Returns the configuration version.
    pub(crate) fn version(&self) -> u64 {
        self.current.read().version
    }

    /// Returns the channel configuration of each receiver.
    pub(crate) fn receivers(&self) -> Arc<Receivers> {
        self.routing().receivers.clone()
    }

    /// Whether newer documents are known to exist, and are still expected to become readable.
    pub(crate) fn is_behind(&self) -> bool {
        self.current.read().unreadable_since.is_some_and(|since| since.elapsed() < WAIT_FOR_UNREADABLE)
    }

    /// Whether the routing in force lacks documents or contacts that this node cannot read.
    pub(crate) fn is_incomplete(&self) -> bool {
        self.current.read().unreadable_since.is_some_and(|since| since.elapsed() >= WAIT_FOR_UNREADABLE)
    }

    /// Returns the warnings for the status. That is passed around, so problems that name people are only counted.
    pub(super) fn warnings(&self) -> Vec<String> {
        let routing = self.routing();
        let impersonal = routing.problems.iter().filter(|it| matches!(it.part, Part::Receiver | Part::Route));
        let described = impersonal.map(|it| format!("{} `{}`: {}", it.part.name(), it.id, it.message));
        let mut warnings: Vec<String> = described.take(WARNINGS_MAX).collect();
        let others = routing.problems.len() - warnings.len();
        if others > 0 {
            warnings.push(format!("problems that may keep pages from arriving: {others}; see `vigil oncall check`"));
        }
        if self.is_incomplete() {
            warnings
                .push("this node cannot read some on-call documents or contacts, and pages without them".to_owned());
        }
        warnings
    }
}
