//! Incident response: incidents, silences and notifications.

mod action;
pub mod alerts;
pub mod assets;
pub mod channel;
pub mod escalation;
mod incidents;
mod label_matcher;
pub mod limits;
mod notice;
mod notifier;
pub mod people;
pub mod postmortem;
pub mod registrar;
pub mod report;
pub mod routing;
mod settings;
mod silence;
pub mod template;

pub use action::{
    Action, ActionError, ActionKey, ActionKind, Decision, Failure, FollowUp, NoticeRecord, NotifiedIncident, Recorded,
};
pub use incidents::{
    Acknowledged, Case, EXCERPT_ACTION, End, EndReason, Ending, Entry, Excerpt, Filing, HOST, Host, Incident,
    Incidents, LastNotified, MemberProblem, OWN_LABELS, REFUSED_RULE, Resolved, RuleVersion, SiteIncidents, State,
    TimelineEntry,
};
pub use label_matcher::{LabelMatcher, LabelMatcherError, Labels};
pub use notice::{Notice, Status, belated};
pub use notifier::{
    Cover, Dispatch, Drill, DrillContact, DrillResult, EXPLAINER, Effect, Envelope, HandoverNotice, HandoverRecord,
    Handovers, Input, Inquiry, KeptMessage, MessageKind, Mute, MuteKind, Notifier, Outcome, Reach, Shortfall, Withheld,
    WithheldReason,
};
pub use settings::{Destination, GroupBy, Inhibition, Period, Receiver, Route, Settings, Times};
pub use silence::{ActiveSilence, Signature, Silence, SilenceError, SilenceState, Silences};
