//! Composes what the notifier works with from a node's own `alerts:` section, the documents in force and the accounts.
//!
//! Nothing here fails as a whole. What this node cannot use is listed as a [`Problem`], and a channel that it cannot
//! send through stays in the settings as unavailable, so that all nodes agree on what is to be sent.

mod accounts;
mod former;
mod hosts;
mod receiver;
mod secrets;
mod stored;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use vigil_model::Timestamp;
use vigil_model::tree::{Content, Fault, Node, Place};
use vigil_oncall::Schedule;

pub use accounts::{Account, Group, MethodError};
pub use former::FormerChannels;
pub use receiver::reference as secret_reference;
pub use secrets::{SecretError, Secrets};
pub use stored::{BindError, Purpose, StoredSecret, StoredSecrets, Usage};

use crate::Settings;
use crate::channel::Receivers;
use crate::escalation::{Policy, Skipped, Target, TargetKind};
use crate::people::Person;

/// How far ahead the people of a schedule must be reachable.
const LOOK_AHEAD_MS: i64 = 366 * 86_400_000;
/// Where a fault of a whole text is shown.
const START: Place = Place { line: 1, column: 1 };

/// The kinds of replicated data that decide who is notified.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Part {
    Receiver,
    Route,
    Policy,
    Schedule,
    Contacts,
}

impl Part {
    pub fn name(self) -> &'static str {
        match self {
            Part::Receiver => "receiver",
            Part::Route => "route",
            Part::Policy => "policy",
            Part::Schedule => "schedule",
            Part::Contacts => "contacts",
        }
    }
}

/// What all nodes share.
#[derive(Clone, Default, PartialEq)]
pub struct Replicated {
    /// The texts in force, by id.
    pub documents: BTreeMap<Part, BTreeMap<String, String>>,
    /// Of two with the same name, the first is meant.
    pub accounts: Vec<Account>,
    /// All groups, including empty ones.
    pub groups: Vec<Group>,
    /// A restricted member has none.
    pub secrets: StoredSecrets,
}

impl Replicated {
    fn texts(&self, part: Part) -> impl Iterator<Item = (&String, &String)> {
        self.documents.get(&part).into_iter().flatten()
    }
}

/// A reason why a notification may not arrive.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Problem {
    pub part: Part,
    /// The id of the document, or the name of the user.
    pub id: String,
    pub message: String,
}

/// Who is notified of what, and how this node reaches them.
#[derive(Clone, Debug, Default)]
pub struct Routing {
    pub settings: Settings,
    pub receivers: Arc<Receivers>,
    /// Those of the node's own file.
    pub secrets: Secrets,
    pub stored: Arc<StoredSecrets>,
    /// Whether the node's own file lets receivers send with stored secrets.
    pub uses_stored_secrets: bool,
    pub problems: BTreeSet<Problem>,
    /// The receivers of the node's own file.
    local: BTreeSet<String>,
    /// The receivers that routes name, but that do not exist.
    missing: BTreeSet<String>,
    /// The active receiver documents, by id.
    receiver_texts: Arc<BTreeMap<String, String>>,
    /// The ids of those that name each secret.
    receivers_by_secret: BTreeMap<String, BTreeSet<String>>,
}

/// The result of checking a document. Errors are the same on every node; warnings are not.
#[derive(Debug, Default)]
pub struct Checked {
    pub errors: Vec<Fault>,
    pub warnings: Vec<Fault>,
}

impl Routing {
    /// Creates the routing of a node's own file.
    pub fn of_file(settings: Settings, receivers: Receivers, secrets: Secrets) -> Routing {
        let local = settings.names.keys().cloned().collect();
        Routing { settings, receivers: Arc::new(receivers), secrets, local, ..Routing::default() }
    }

    /// Adds the documents and accounts to the routing of a file.
    #[must_use]
    pub fn with(mut self, replicated: &Replicated, now: Timestamp) -> Routing {
        self.stored = Arc::new(replicated.secrets.clone());
        self.receiver_texts = Arc::new(replicated.documents.get(&Part::Receiver).cloned().unwrap_or_default());
        // Each step can refer to the ones before it.
        for (id, text) in replicated.texts(Part::Receiver) {
            let checked = self.add_receiver(id, text);
            self.report_all(Part::Receiver, id, checked);
        }
        for (id, _) in replicated.texts(Part::Receiver) {
            self.report(Part::Receiver, id, self.unknown_fallback(id));
        }
        self.add_accounts(replicated);
        for (id, text) in replicated.texts(Part::Schedule) {
            match Schedule::from_json(&json(text)) {
                Ok(schedule) => drop(self.settings.schedules.insert(id.clone(), Arc::new(schedule))),
                Err(error) => self.report(Part::Schedule, id, [error.to_string()]),
            }
        }
        for (id, text) in replicated.texts(Part::Policy) {
            self.add_policy(id, text);
        }
        self.report_unreachable_people(now);
        let of_file = Checked { warnings: self.unknown_targets(0), errors: Vec::new() };
        self.report_all(Part::Route, "alerts.route", of_file);
        self.settings.prepare_for_route_documents(replicated.texts(Part::Route).count());
        for (id, text) in replicated.texts(Part::Route) {
            let checked = self.add_route(id, text);
            self.report_all(Part::Route, id, checked);
        }
        self.stand_in_for_missing_receivers();
        self
    }

    /// Checks the text of a document as if it were put in force.
    pub fn check(&self, part: Part, id: &str, text: &str, now: Timestamp) -> Checked {
        let mut trial = self.clone();
        trial.settings.names.retain(|name, _| !self.missing.contains(name));
        let mut checked = Checked::default();
        let warnings = match part {
            Part::Receiver => {
                checked = trial.add_receiver(id, text);
                trial.unknown_fallback(id).into_iter().collect()
            }
            Part::Route => {
                trial.settings.routes.clear();
                trial.settings.prepare_for_route_documents(1);
                checked = trial.add_route(id, text);
                checked.warnings.extend(trial.settings.route_hints());
                Vec::new()
            }
            // Their kinds have checked the form.
            Part::Policy => Policy::from_json(&json(text)).map(|it| trial.policy_problems(&it)).unwrap_or_default(),
            Part::Schedule => {
                Schedule::from_json(&json(text)).map(|it| trial.unreachable(&it, now)).unwrap_or_default()
            }
            Part::Contacts => Vec::new(),
        };
        checked.warnings.extend(warnings.into_iter().map(|message| Fault { at: START, message }));
        checked
    }

    /// Takes the receivers of this node's own file out of another member's cover. Its namesakes may lead elsewhere.
    pub fn exclude_own_receivers(&self, cover: &mut crate::Cover) {
        for channel in self.local.iter().filter_map(|name| self.settings.names.get(name)).flatten() {
            cover.remove(&crate::notifier::channel_hash(channel));
        }
    }

    /// Whether routes name this receiver although it does not exist.
    pub fn is_missing(&self, receiver: &str) -> bool {
        self.missing.contains(receiver)
    }

    fn add_policy(&mut self, id: &str, text: &str) {
        match Policy::from_json(&json(text)) {
            Ok(policy) => {
                self.report(Part::Policy, id, self.policy_problems(&policy));
                self.settings.policies.insert(id.to_owned(), policy);
            }
            Err(error) => self.report(Part::Policy, id, [error.to_string()]),
        }
    }

    fn policy_problems(&self, policy: &Policy) -> Vec<String> {
        policy.targets().flat_map(|target| self.target_problems(target)).collect()
    }

    fn target_problems(&self, target: &Target) -> Vec<String> {
        let Settings { people, schedules, names, .. } = &self.settings;
        let name = &target.name;
        let of_known = match target.kind {
            TargetKind::Person => people.find(name).map(|person| lacks_methods(person).into_iter().collect()),
            TargetKind::Group => people.group(name).map(|members| self.group_problems(name, &members)),
            TargetKind::Receiver => names.get(name).map(|channels| self.channels_without_recipient(channels)),
            // Its people are reported with the schedule.
            TargetKind::Schedule => schedules.get(name).map(|_| Vec::new()),
            // The inventory reports unknown owners.
            TargetKind::Asset => Some(Vec::new()),
        };
        of_known.unwrap_or_else(|| vec![Skipped::Unknown(target.clone()).to_string()])
    }

    fn group_problems(&self, group: &str, members: &[&Person]) -> Vec<String> {
        let of_group = Skipped::of_group(group, &self.settings.people).map(|why| why.to_string());
        members.iter().copied().filter_map(lacks_methods).chain(of_group).collect()
    }

    fn channels_without_recipient(&self, channels: &[String]) -> Vec<String> {
        let lacking = channels.iter().filter(|channel| !self.settings.has_recipient(channel));
        lacking.map(|channel| format!("`{channel}` has no recipient; it only serves contact methods")).collect()
    }

    /// A schedule that no policy uses is only a calendar, and may name anybody.
    fn report_unreachable_people(&mut self, now: Timestamp) {
        let targets = self.settings.policies.values().flat_map(Policy::targets);
        let schedules = targets.filter(|target| target.kind == TargetKind::Schedule);
        let in_use: BTreeSet<String> = schedules.map(|target| target.name.clone()).collect();
        for id in in_use {
            let Some(schedule) = self.settings.schedules.get(&id) else { continue };
            let messages = self.unreachable(schedule, now);
            self.report(Part::Schedule, &id, messages);
        }
    }

    /// Says why this node cannot page the person of this name, if so.
    pub fn why_unreachable(&self, name: &str) -> Option<String> {
        let Some(person) = self.settings.people.find(name) else {
            return Some(format!("`{name}` cannot be paged: there is no user or receiver of this name"));
        };
        let is_usable = person.channels().iter().any(|channel| self.settings.can_page(channel));
        let unusable = || format!("`{name}` cannot be paged: this node can use none of their contact methods");
        lacks_methods(person).or_else(|| (!is_usable).then(unusable))
    }

    /// Returns a sentence for each person with a coming shift who cannot be paged.
    fn unreachable(&self, schedule: &Schedule, now: Timestamp) -> Vec<String> {
        let why = |name: &str| self.why_unreachable(name);
        if schedule.people().into_iter().all(|name| why(name).is_none()) {
            return Vec::new();
        }
        let shifts = schedule.shifts(now..now.plus_millis(LOOK_AHEAD_MS));
        let coming: BTreeSet<String> = shifts.into_iter().flat_map(|shift| shift.on_call).collect();
        coming.iter().filter_map(|name| why(name)).collect()
    }

    fn add_route(&mut self, id: &str, text: &str) -> Checked {
        let (node, mut errors) = yaml(text);
        let first = self.settings.routes.len();
        self.settings.add_route_document(id, &node, &mut errors);
        let mut warnings = self.unknown_targets(first);
        if self.settings.routes[first..].iter().all(|route| route.receiver.is_none() && route.policy.is_none()) {
            warnings.push(Fault { at: START, message: "it notifies no one; add `receiver` or `policy`".to_owned() });
        }
        Checked { errors, warnings }
    }

    /// Returns a warning for each unknown name in the routes from index `first` on.
    fn unknown_targets(&self, first: usize) -> Vec<Fault> {
        let mut places = BTreeMap::new();
        for route in &self.settings.routes[first..] {
            if let Some(name) = route.receiver.as_ref().filter(|name| !self.settings.names.contains_key(*name)) {
                places.entry(no_such_receiver(name)).or_insert(route.at);
            }
            if let Some(name) = route.policy.as_ref().filter(|name| !self.settings.policies.contains_key(*name)) {
                places.entry(format!("there is no active policy `{name}`")).or_insert(route.at);
            }
        }
        places.into_iter().map(|(message, at)| Fault { at, message }).collect()
    }

    /// A notification for a receiver that does not exist must fail visibly, not vanish.
    fn stand_in_for_missing_receivers(&mut self) {
        let named = self.settings.routes.iter().filter_map(|route| route.receiver.clone());
        self.missing = named.filter(|name| !self.settings.names.contains_key(name)).collect();
        for name in self.missing.clone() {
            self.settings.names.insert(name.clone(), vec![name.clone()]);
            self.mark_unavailable(&name, no_such_receiver(&name));
        }
    }

    fn mark_unavailable(&mut self, channel: &str, why: String) {
        self.settings.add_placeholder_channel(channel);
        Arc::make_mut(&mut self.receivers).mark_unavailable(channel, why.clone());
        self.settings.unavailable.insert(channel.to_owned(), why);
    }

    fn report(&mut self, part: Part, id: &str, messages: impl IntoIterator<Item = String>) {
        self.problems.extend(messages.into_iter().map(|message| Problem { part, id: id.to_owned(), message }));
    }

    fn report_all(&mut self, part: Part, id: &str, checked: Checked) {
        self.report(part, id, checked.errors.into_iter().chain(checked.warnings).map(|fault| fault.message));
    }
}

fn lacks_methods(person: &Person) -> Option<String> {
    let has_none = person.channels().is_empty();
    has_none.then(|| format!("`{}` cannot be paged: the user is disabled or has no contact method", person.name))
}

fn no_such_receiver(name: &str) -> String {
    format!("there is no active receiver `{name}`")
}

fn json(text: &str) -> serde_json::Value {
    serde_json::from_str(text).unwrap_or_default()
}

fn yaml(text: &str) -> (Node, Vec<Fault>) {
    let (node, faults) = vigil_yaml::read(text);
    (node.unwrap_or(Node { at: START, content: Content::Nothing }), faults)
}
