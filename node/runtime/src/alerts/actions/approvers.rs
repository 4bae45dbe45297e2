//! Tells the approvers of this node's actions that they are needed.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use vigil_action_queue::State;
use vigil_data_dir::{APPROVALS_FILE, write_private};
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
    /// The messages about actions that may still wait. The file keeps them across a restart.
    sent: Vec<Message>,
    path: PathBuf,
}

#[derive(Serialize, Deserialize)]
struct Message {
    channel: String,
    actions: Vec<String>,
}

pub(super) fn start(desk: Arc<Desk>, tasks: &mut Tasks) {
    let plan = Plan::new("approvers").wake_on(desk.changed.changes()).debounce(GATHER).long_rounds();
    let path = desk.data_dir.join(APPROVALS_FILE);
    let sent = read(&path).unwrap_or_else(|error| {
        tracing::warn!(%error, path = %path.display(), "cannot read who was asked for approvals; asking again");
        Vec::new()
    });
    tasks.blocking_worker(plan, Announcer { desk, sent, path });
}

fn read(path: &Path) -> io::Result<Vec<Message>> {
    match std::fs::read(path) {
        Ok(bytes) => Ok(serde_json::from_slice(&bytes)?),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
        Err(error) => Err(error),
    }
}

impl BlockingWorker for Announcer {
    fn round(&mut self) -> Outcome {
        // Until then, no action would seem to wait.
        if !self.sent.is_empty() && !self.desk.is_loaded.load(Ordering::Acquire) {
            return Ok(Next::After(GATHER));
        }
        let untold = self.untold();
        let obsolete = self.take_obsolete();
        if untold.is_empty() && obsolete.is_empty() {
            return Ok(Next::OnChange);
        }
        for (channel, requests) in untold {
            if self.desk.rows.shared.is_stopping() {
                break;
            }
            self.ask(channel, requests);
        }
        for message in obsolete {
            if self.desk.rows.shared.is_stopping() || !self.resolve(&message) {
                self.sent.push(message);
            }
        }
        if let Err(error) = write_private(&self.path, &serde_json::json!(self.sent).to_string()) {
            tracing::warn!(%error, "cannot note who was asked for approvals; a restart would ask again");
        }
        Ok(Next::After(PAUSE))
    }
}

impl Announcer {
    fn ask(&mut self, channel: String, requests: Requests) {
        // One key for all, or each new request would restart the wait for the fallback.
        if self.send(&Envelope::new(RULE, &channel, MessageKind::Question), &self.notice(&requests)) {
            self.sent.push(Message { channel, actions: requests.into_keys().collect() });
        }
    }

    /// Closes a message at a paging service, which keeps it open until then. Returns false if that has failed.
    fn resolve(&self, message: &Message) -> bool {
        let routing = self.desk.incidents.state.alerting.routing();
        if !routing.settings.receivers.get(&message.channel).is_some_and(|receiver| receiver.keeps_alerts_open()) {
            return true;
        }
        let asked = self.notice(&message.actions.iter().map(|id| (id.clone(), format!("{id:.8}"))).collect());
        let id = derive_key(&[&asked.id, "resolved"]);
        let envelope = Envelope::new(&id, &message.channel, MessageKind::Resolution);
        self.send(&envelope, &Notice { id, status: Status::Resolved, ..asked })
    }

    /// Returns false if another attempt is needed.
    fn send(&self, envelope: &Envelope, notice: &Notice) -> bool {
        !matches!(self.desk.incidents.messenger().send(envelope, notice), vigil_respond::Outcome::Failed(..))
    }

    /// Removes the messages none of whose actions waits any more.
    fn take_obsolete(&mut self) -> Vec<Message> {
        let book = self.desk.book.lock();
        let waits = |id: &String| book.get(id).is_some_and(|entry| entry.state().is_waiting());
        self.sent.extract_if(.., |message| !message.actions.iter().any(waits)).collect()
    }

    /// Returns what each channel has yet to learn.
    fn untold(&self) -> BTreeMap<String, Requests> {
        let routing = self.desk.incidents.state.alerting.routing();
        let book = self.desk.book.lock();
        let of_messages =
            self.sent.iter().flat_map(|it| it.actions.iter().map(|id| (id.as_str(), it.channel.as_str())));
        let told: BTreeSet<(&str, &str)> = of_messages.collect();
        let mut untold: BTreeMap<String, Requests> = BTreeMap::new();
        for entry in book.open(self.desk.members.me()).filter(|entry| entry.state() == State::AwaitingApproval) {
            let (Some(planned), Some(progress)) = (&entry.planned, entry.progress()) else { continue };
            let id = entry.id();
            let until = Timestamp::from_millis(planned.plan.expires_ms / 1_000 * 1_000);
            for channel in routing.settings.channels_to_ask(&planned.plan.approvers, RULE, clock::now()) {
                if !told.contains(&(id, channel)) {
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
