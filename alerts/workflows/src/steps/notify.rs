//! `notify`: sends a notification through receivers, and another when the incident is over.

use serde_json::{Map, Value, json};
use vigil_model::tree::Options;
use vigil_respond::routing::Routing;
use vigil_respond::{Notice, Status, belated};

use super::services::accepted;
use super::{Attempt, StepError, Task};
use crate::Attention;
use crate::document::{DEFAULT_RETRIES, Scope};
use crate::runs::{Report, StepResult, derive_key};
use crate::template::{Syntax, Template};

/// In the output: the receiver's handle for each destination that has the message.
const SENT: &str = "sent";
/// In the output: the channel that has it instead, for each destination that did not take it.
const FALLBACKS: &str = "fallbacks";

#[derive(Clone, Debug)]
pub(crate) struct Notify {
    to: Recipients,
    title: Option<Template>,
    text: Option<Template>,
}

/// Names of receivers, or `KIND:NAME`.
#[derive(Clone, Debug)]
pub(super) struct Recipients(Vec<String>);

pub(super) struct Destination {
    channel: String,
    /// It replaces the channel's own recipients.
    address: Option<String>,
}

pub(super) fn read(options: &mut Options<'_, '_>, _: &Scope<'_>) -> Option<Task> {
    Some(Task::Notify(Notify {
        to: Recipients::required(options, "to"),
        title: options.read("title", Template::parse),
        text: options.read("text", Template::parse),
    }))
}

impl Notify {
    pub(super) fn check(&self, routing: &Routing) -> Result<(), StepError> {
        self.to.destinations(routing).map(drop)
    }

    pub(super) fn perform(&self, attempt: &Attempt<'_>) -> Result<Report, StepError> {
        // Neither a missing receiver nor a broken template may keep the others uninformed.
        let context = &attempt.job.context;
        let (destinations, mut problems) = self.to.available(attempt.routing);
        if destinations.is_empty() {
            self.check(attempt.routing)?;
        }
        let mut notice = self.notice(attempt).unwrap_or_else(|error| {
            problems.push(StepError::Refused(format!("with the default text: {error}")));
            context.notice()
        });
        // A paging service ignores the resolution of an alert that it has never had.
        if notice.status == Status::Resolved && attempt.job.workflow.announces(attempt.job.slot.step) {
            notice.status = Status::Firing;
            notice.title = belated(&notice.title);
        }
        let mut report = send(attempt, &destinations, &notice, &Value::Null);
        if let (StepResult::Done, Some(problem)) = (report.result, problems.first()) {
            report.result = StepResult::Failed;
            report.summary = format!("{}, but {problem}", report.summary);
        }
        // Those who have it must not wait for hours to learn of the end.
        let has_reached_some = report.output[SENT].as_object().is_some_and(|sent| !sent.is_empty());
        let is_pointless = has_reached_some && context.attention == Attention::Resolved;
        if is_pointless && attempt.job.number >= DEFAULT_RETRIES && !report.result.is_final() {
            report.result = StepResult::Failed;
        }
        let awaits_end = |to: &Destination| to.awaits_end(attempt.routing, &report.output);
        report.output[Report::FOLLOWS_UP] =
            json!(context.incident.is_some() && notice.status == Status::Firing && destinations.iter().any(awaits_end));
        Ok(report)
    }

    /// Tells those who were notified that the incident is over, which also closes an alert at a paging service.
    pub(super) fn resolve(&self, attempt: &Attempt<'_>) -> Result<Report, StepError> {
        let first = attempt.job.own_result();
        let (mut destinations, _) = self.to.available(attempt.routing);
        destinations.retain(|to| to.awaits_end(attempt.routing, first));
        if destinations.is_empty() {
            self.check(attempt.routing)?;
        }
        let notice = self.notice(attempt).unwrap_or_else(|_| attempt.job.context.notice());
        Ok(send(attempt, &destinations, &Notice { status: Status::Resolved, ..notice }, first))
    }

    pub(super) fn preview(&self, attempt: &Attempt<'_>) -> Result<Report, StepError> {
        let notice = self.notice(attempt)?;
        let names = names(&self.to.destinations(attempt.routing)?);
        Ok(Report::done(format!("would notify {names}: {}\n{}", notice.title, notice.description)))
    }

    fn notice(&self, attempt: &Attempt<'_>) -> Result<Notice, StepError> {
        let context = &attempt.job.context;
        let mut notice = context.notice();
        if let Some(title) = &self.title {
            notice.title = title.render(context, Syntax::Text)?;
        }
        if let Some(text) = &self.text {
            notice.description = text.render(context, Syntax::Text)?;
        }
        Ok(notice)
    }
}

/// Sends to the destinations that no earlier attempt has reached. `first` is the output of the thread's first message.
pub(super) fn send(attempt: &Attempt<'_>, destinations: &[Destination], notice: &Notice, first: &Value) -> Report {
    let job = attempt.job;
    let mut sent: Map<String, Value> = job.earlier_output[SENT].as_object().cloned().unwrap_or_default();
    let mut fallbacks = job.earlier_output[FALLBACKS].as_object().cloned().unwrap_or_default();
    let mut errors = Vec::new();
    let mut is_only_held_back = true;
    // A server that hangs uses up the time of an attempt, so each attempt begins with another.
    for destination in destinations.iter().cycle().skip(job.number as usize).take(destinations.len()) {
        let name = destination.name();
        if sent.contains_key(&name) {
            continue;
        }
        let id = derive_key(&[&job.key(), &name]);
        let thread = derive_key(&["thread", &job.step_key(), &name]);
        let channel = destination.holder(first);
        let address = destination.address.clone().filter(|_| channel == destination.channel);
        let notice = Notice { id, thread, address, ..notice.clone() };
        let handle = first[SENT][&name].as_str().filter(|handle| !handle.is_empty());
        let (via, outcome) = attempt.services.notify(channel, notice, handle);
        match accepted(&name, outcome) {
            Ok(handle) if via.as_ref() == Some(&destination.channel) => _ = sent.insert(name, handle.into()),
            Ok(_) => {
                sent.insert(name.clone(), "".into());
                fallbacks.insert(name, via.into());
            }
            Err(error) => {
                is_only_held_back &= via.is_none();
                errors.push(error);
            }
        }
    }
    let output = json!({ SENT: sent, FALLBACKS: fallbacks });
    // One channel's refusal does not end the retries for another.
    let report = match errors.iter().min_by_key(|error| matches!(error, StepError::Refused(_))) {
        Some(error) if is_only_held_back => job.postponement(error),
        Some(error) => job.failure(error),
        None => {
            let reached: Vec<String> = destinations.iter().map(|to| to.as_reached(attempt.routing, &output)).collect();
            Report::done(format!("notified {}", reached.join(", ")))
        }
    };
    report.with_output(output)
}

pub(super) fn names(destinations: &[Destination]) -> String {
    destinations.iter().map(Destination::name).collect::<Vec<_>>().join(", ")
}

impl Destination {
    fn name(&self) -> String {
        self.address
            .as_ref()
            .map_or_else(|| self.channel.clone(), |address| format!("{address} through {}", self.channel))
    }

    /// Returns the channel that has the message of a step with this output.
    fn holder<'a>(&'a self, output: &'a Value) -> &'a str {
        output[FALLBACKS][self.name()].as_str().unwrap_or(&self.channel)
    }

    fn as_reached(&self, routing: &Routing, output: &Value) -> String {
        let holder = self.holder(output);
        let name = if holder == self.channel { self.name() } else { format!("{holder} in place of {}", self.name()) };
        let only_accepts = routing.settings.receivers.get(holder).is_some_and(|receiver| receiver.only_accepts());
        if only_accepts { format!("{name} (accepted, not confirmed)") } else { name }
    }

    fn awaits_end(&self, routing: &Routing, output: &Value) -> bool {
        let receiver = routing.settings.receivers.get(self.holder(output));
        output[SENT][self.name()].is_string()
            && receiver.is_some_and(|receiver| receiver.resolved && !receiver.is_call())
    }
}

impl Recipients {
    pub(super) fn required(options: &mut Options<'_, '_>, key: &'static str) -> Recipients {
        let recipients = Recipients::read(options, key);
        if recipients.0.is_empty() {
            options.fault(options.at(), "name a receiver, such as `ops` or `slack:#ops`");
        }
        recipients
    }

    pub(super) fn read(options: &mut Options<'_, '_>, key: &'static str) -> Recipients {
        let written = options.texts(key);
        for (at, target) in &written {
            let kinds = vigil_respond::channel::kind_names;
            match target.split_once(':') {
                _ if target.contains("{{") => options.fault(*at, "a receiver cannot be a template"),
                Some((kind, _)) if !kinds().any(|known| known == kind) => {
                    let known = kinds().collect::<Vec<_>>().join(", ");
                    options.fault(*at, format_args!("`{kind}` is no kind of channel; there are: {known}"));
                }
                Some((_, name)) if name.contains("://") => {
                    options.fault(*at, "expected the name of a receiver; a `webhook` step can call a URL");
                }
                _ => {}
            }
        }
        Recipients(written.into_iter().map(|(_, target)| target.to_owned()).collect())
    }

    pub(super) fn destinations(&self, routing: &Routing) -> Result<Vec<Destination>, StepError> {
        let (all, problems) = self.available(routing);
        problems.into_iter().next().map_or(Ok(all), Err)
    }

    /// Returns the destinations that this node can send to, and what is wrong with the others.
    fn available(&self, routing: &Routing) -> (Vec<Destination>, Vec<StepError>) {
        let mut all = Vec::new();
        let mut problems = Vec::new();
        for target in &self.0 {
            let found = match target.split_once(':') {
                Some((kind, name)) => of_kind(kind, name, routing),
                None => of_receiver(target, routing),
            };
            problems.extend(found.as_ref().err().cloned());
            for destination in found.unwrap_or_default() {
                match routing.receivers.resolve(&destination.channel).map_err(StepError::refused) {
                    Ok(_) => all.push(destination),
                    Err(problem) => problems.push(problem),
                }
            }
        }
        (all, problems)
    }
}

fn of_receiver(name: &str, routing: &Routing) -> Result<Vec<Destination>, StepError> {
    let unknown = || StepError::Refused(format!("there is no active receiver `{name}`"));
    let channels = routing.settings.names.get(name).ok_or_else(unknown)?;
    Ok(channels.iter().map(|channel| Destination { channel: channel.clone(), address: None }).collect())
}

/// `slack:#shop` is the Slack channel of the receiver `shop`. Without one, `#shop` is an address for the receiver that
/// is named `slack`, or for the only one of that kind.
fn of_kind(kind: &str, name: &str, routing: &Routing) -> Result<Vec<Destination>, StepError> {
    let settings = &routing.settings;
    let has_kind = |channel: &&String| settings.receivers.get(*channel).is_some_and(|it| it.kind() == kind);
    let channels_of = |receiver: &str| -> Vec<&String> {
        settings.names.get(receiver).into_iter().flatten().filter(has_kind).collect()
    };
    let receiver = name.trim_start_matches('#');
    let named = channels_of(receiver);
    if !named.is_empty() {
        return Ok(named.into_iter().map(|channel| Destination { channel: channel.clone(), address: None }).collect());
    }
    let mut candidates = channels_of(kind);
    if candidates.is_empty() {
        candidates = settings.names.values().flatten().filter(has_kind).collect();
    }
    let [channel] = candidates[..] else {
        return Err(StepError::Refused(format!("`{kind}:{name}` needs a receiver `{receiver}` with a {kind} channel")));
    };
    let (sender, _) = routing.receivers.resolve(channel).map_err(StepError::refused)?;
    let address = match sender.check_address(name) {
        Ok(()) => Some(name.to_owned()),
        // Its URL or key already decides where messages go.
        Err(vigil_respond::channel::AddressError::Fixed) => None,
        Err(error) => return Err(StepError::Refused(format!("`{kind}:{name}`: {error}"))),
    };
    Ok(vec![Destination { channel: channel.clone(), address }])
}
