//! Tells the approvers of this node's actions that they are needed.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use vigil_action_queue::State;
use vigil_model::{Severity, Timestamp};
use vigil_respond::{Envelope, MessageKind, Notice, Status};
use vigil_workflows::runs::derive_key;

use super::Desk;
use super::views::summary;
use crate::base::clock;
use crate::base::subsystem::Tasks;
use crate::base::worker::{BlockingWorker, Next, Outcome, Plan};

const RULE: &str = "vigil.action.approval";
/// Requests within this time share a message.
const GATHER: Duration = Duration::from_secs(2);
/// The pause after a message, whether it has arrived or not.
const PAUSE: Duration = Duration::from_secs(10);
const LISTED_MAX: usize = 20;

/// A line about each action, by its id.
type Requests = BTreeMap<String, String>;

struct Announcer {
    desk: Arc<Desk>,
    /// Actions and the channels that know of them. After a restart, those are told once more.
    told: BTreeSet<(String, String)>,
    alerts: Vec<OpenAlert>,
}

/// A message that a paging service keeps open until it gets the resolution.
struct OpenAlert {
    channel: String,
    actions: Vec<String>,
    notice: Notice,
}

pub(super) fn start(desk: Arc<Desk>, tasks: &mut Tasks) {
    let plan = Plan::new("approvers").wake_on(desk.changed.changes()).debounce(GATHER).long_rounds();
    tasks.blocking_worker(plan, Announcer { desk, told: BTreeSet::new(), alerts: Vec::new() });
}

impl BlockingWorker for Announcer {
    fn round(&mut self) -> Outcome {
        let untold = self.untold();
        let obsolete = self.take_obsolete_alerts();
        if untold.is_empty() && obsolete.is_empty() {
            return Ok(Next::OnChange);
        }
        for (channel, requests) in untold {
            if self.desk.rows.shared.is_stopping() {
                break;
            }
            self.ask(channel, requests);
        }
        for alert in obsolete {
            if self.desk.rows.shared.is_stopping() {
                break;
            }
            self.resolve(alert);
        }
        Ok(Next::After(PAUSE))
    }
}

impl Announcer {
    fn ask(&mut self, channel: String, requests: Requests) {
        let notice = self.notice(&requests);
        // One key for all, or each new request would restart the wait for the fallback.
        if !self.send(&Envelope::new(RULE, &channel, MessageKind::Question), &notice) {
            return;
        }
        self.told.extend(requests.keys().map(|id| (id.clone(), channel.clone())));
        let routing = self.desk.incidents.state.alerting.routing();
        if routing.settings.receivers.get(&channel).is_some_and(|receiver| receiver.keeps_alerts_open()) {
            self.alerts.push(OpenAlert { channel, actions: requests.into_keys().collect(), notice });
        }
    }

    fn resolve(&mut self, alert: OpenAlert) {
        let id = derive_key(&[&alert.notice.id, "resolved"]);
        let envelope = Envelope::new(&id, &alert.channel, MessageKind::Resolution);
        if !self.send(&envelope, &Notice { id, status: Status::Resolved, ..alert.notice.clone() }) {
            self.alerts.push(alert);
        }
    }

    /// Returns false if another attempt is needed.
    fn send(&self, envelope: &Envelope, notice: &Notice) -> bool {
        !matches!(self.desk.incidents.messenger().send(envelope, notice), vigil_respond::Outcome::Failed(..))
    }

    /// Removes the alerts none of whose actions waits any more.
    fn take_obsolete_alerts(&mut self) -> Vec<OpenAlert> {
        let book = self.desk.book.lock();
        let waits = |id: &String| book.get(id).is_some_and(|entry| entry.state().is_waiting());
        self.alerts.extract_if(.., |alert| !alert.actions.iter().any(waits)).collect()
    }

    /// Returns what each channel has yet to learn.
    fn untold(&mut self) -> BTreeMap<String, Requests> {
        let routing = self.desk.incidents.state.alerting.routing();
        let book = self.desk.book.lock();
        self.told.retain(|(id, _)| book.get(id).is_some_and(|entry| entry.state().is_waiting()));
        let mut untold: BTreeMap<String, Requests> = BTreeMap::new();
        for entry in book.open(self.desk.members.me()).filter(|entry| entry.state() == State::AwaitingApproval) {
            let (Some(planned), Some(progress)) = (&entry.planned, entry.progress()) else { continue };
            let id = entry.id();
            let until = Timestamp::from_millis(planned.plan.expires_ms / 1_000 * 1_000);
            for channel in routing.settings.channels_to_ask(&planned.plan.approvers, RULE, clock::now()) {
                if !self.told.contains(&(id.to_owned(), channel.to_owned())) {
                    let line = format!("{id:.8}: {}, until {until} ({})", summary(entry.request()), progress.detail);
                    untold.entry(channel.to_owned()).or_default().insert(id.to_owned(), line);
                }
            }
        }
        untold
    }

    fn notice(&self, requests: &Requests) -> Notice {
        let node = self.desk.members.my_name();
        let title = match requests.len() {
            1 => format!("An action on {node} awaits approval"),
            count => format!("{count} actions on {node} await approval"),
        };
        let mut lines: Vec<&str> = requests.values().map(String::as_str).take(LISTED_MAX).collect();
        lines.push("Follow the link, or run `vigil act`.");
        let id = derive_key(&requests.keys().map(String::as_str).collect::<Vec<_>>());
        let notice = self.desk.incidents.text_notice(title, lines.join("\n"), "actions");
        Notice { thread: id.clone(), id, rule: RULE.to_owned(), severity: Severity::High, ..notice }
    }
}
