//! The findings in which a node says that it is present, what it sees, and which calls it has received.

use vigil_model::{Record, RecordBuilder, Timestamp, Value};

use crate::Signal;
use crate::limits::TEXT_BYTES_MAX;

const PRESENT: &str = "check.present";
const STOPPED: &str = "check.stopped";
const VIEW: &str = "check.view";
const CALL: &str = "check.call";

/// How a check fares on one node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Health {
    Up,
    /// It fails, but not yet for the confirmation period.
    Suspect {
        was_up: bool,
    },
    /// It has failed for that period, and is down if so many sites agree.
    Down {
        quorum: u32,
    },
    /// This share of its probes fails, but never for the confirmation period.
    Degraded {
        quorum: u32,
        percent: u8,
    },
    /// The node cannot run it, which says nothing about the target.
    Unable,
    /// The node no longer runs it, has skipped a probe, or waits for the first call of its job.
    Off,
}

/// What one node sees of one check.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct View {
    pub health: Health,
    /// When it came up, or began to fail.
    pub since: Timestamp,
    /// Why it fails or cannot run.
    pub reason: String,
}

/// A time during which a node reports without a break. Its views count only within their session.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Session {
    pub started: Timestamp,
    pub site: String,
    /// Whether the node may contact any network.
    pub probes: bool,
    /// Whether the node was set up with a release that groups checks by default.
    pub groups_checks: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Entry {
    /// The session lasts, and its views are unchanged.
    Present(Session),
    Stopped(Session),
    View {
        session: Session,
        check: String,
        view: View,
    },
    Call {
        check: String,
        signal: Signal,
        time: Timestamp,
    },
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Report {
    pub at: Timestamp,
    pub entry: Entry,
}

impl Report {
    /// Adds the fields of its record, whose time is [`Report::at`].
    pub fn write(&self, fields: &mut RecordBuilder) {
        let mut text = |name: &str, text: &str| fields.push(name, Value::Str(text));
        let (action, message, session) = match &self.entry {
            Entry::Present(session) => (PRESENT, format!("{} runs checks", session.site), Some(session)),
            Entry::Stopped(session) => (STOPPED, format!("{} has stopped its checks", session.site), Some(session)),
            Entry::View { session, check, view } => {
                let state = match view.health {
                    Health::Up => "up",
                    Health::Suspect { was_up: true } => "faltering",
                    Health::Suspect { was_up: false } => "failing",
                    Health::Down { quorum } => {
                        text("check.quorum", &quorum.to_string());
                        "down"
                    }
                    // An earlier release takes it for down, and so does not end its incident.
                    Health::Degraded { quorum, percent } => {
                        text("check.quorum", &quorum.to_string());
                        text("check.failed_percent", &percent.to_string());
                        "down"
                    }
                    Health::Unable => "unable",
                    Health::Off => "off",
                };
                text("check.id", check);
                text("check.state", state);
                text("check.since", &view.since.to_string());
                text("check.reason", &view.reason);
                (VIEW, format!("{check} from {}: {state}", session.site), Some(session))
            }
            Entry::Call { check, signal, time } => {
                text("check.id", check);
                text("check.signal", &signal.to_string());
                text("check.called", &time.to_string());
                (CALL, format!("the job of {check} has called: {signal}"), None)
            }
        };
        text("event.action", action);
        text("message", &message);
        if let Some(session) = session {
            text("check.site", &session.site);
            text("check.session", &session.started.to_string());
            fields.push("check.probes", Value::Bool(session.probes));
            fields.push("check.grouped", Value::Bool(session.groups_checks));
        }
    }

    /// Returns `None` if the record is of another kind or malformed: the bytes are untrusted.
    pub fn read(record: &Record<'_>) -> Option<Report> {
        let at = record.time();
        let text = |name: &str| record.get(name)?.as_str().filter(|text| text.len() <= TEXT_BYTES_MAX);
        let time = |name: &str| Some(text(name)?.parse::<Timestamp>().ok()?.min(at));
        let check = || text("check.id").map(str::to_owned);
        let session = || {
            let probes = record.get("check.probes")? == Value::Bool(true);
            let groups_checks = record.get("check.grouped") == Some(Value::Bool(true));
            Some(Session {
                started: time("check.session")?,
                site: text("check.site")?.to_owned(),
                probes,
                groups_checks,
            })
        };
        let entry = match text("event.action")? {
            PRESENT => Entry::Present(session()?),
            STOPPED => Entry::Stopped(session()?),
            VIEW => {
                let health = match text("check.state")? {
                    "up" => Health::Up,
                    "faltering" => Health::Suspect { was_up: true },
                    "failing" => Health::Suspect { was_up: false },
                    "down" => {
                        let quorum = text("check.quorum")?.parse().ok()?;
                        match text("check.failed_percent") {
                            Some(percent) => Health::Degraded { quorum, percent: percent.parse::<u8>().ok()?.min(100) },
                            None => Health::Down { quorum },
                        }
                    }
                    "off" => Health::Off,
                    // Also a state of a later release, which must end the one before.
                    _ => Health::Unable,
                };
                let reason = text("check.reason").unwrap_or_default().to_owned();
                let view = View { health, since: time("check.since")?, reason };
                Entry::View { session: session()?, check: check()?, view }
            }
            CALL => {
                let signal = Signal::parse(text("check.signal")?)?;
                Entry::Call { check: check()?, signal, time: time("check.called")? }
            }
            _ => return None,
        };
        Some(Report { at, entry })
    }
}
