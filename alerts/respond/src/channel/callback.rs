//! Callbacks: signed requests in which a service reports what became of a notification.

use std::fmt;

use vigil_model::{Hash, NoticeId, Timestamp};

/// A service that calls back.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Service {
    Twilio,
    PagerDuty,
}

/// A request whose signature is not checked yet.
#[derive(Clone, Copy)]
pub struct Callback<'a> {
    pub service: Service,
    /// `alerts.url`
    pub base_url: Option<&'a str>,
    /// The query string, without `?`.
    pub query: &'a str,
    pub signature: &'a str,
    pub body: &'a [u8],
}

/// The meaning of a callback with a valid signature.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verified {
    Reply(Reply),
    /// It asks for nothing.
    Ignored,
}

/// A reaction to a notification.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reply {
    pub subject: Subject,
    pub intent: Intent,
    pub author: Author,
    /// The note for the timeline. It holds the service's id of the event, so that a repeated callback is recognized.
    pub note: String,
    /// When it was made, if the service says so. A service may retry a callback for days.
    pub made_at: Option<Timestamp>,
}

/// A provider's answer about a message that it had accepted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Receipt {
    Delivered,
    /// With the report that a callback would bring.
    Lost(Reply),
    /// It has not left the provider yet. The report applies if it stays there.
    Queued(Reply),
}

/// The notification that a reply is about.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Subject {
    /// The one for which the service returned this handle.
    Handle(String),
    Thread(NoticeId),
    Code(ReplyCode),
    /// The last one that the author got.
    Latest,
}

/// What a reply asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Intent {
    Acknowledge,
    Unacknowledge,
    Resolve,
    /// The service accepted the notification, but could not deliver it.
    ReportFailure,
    /// No one took the call. Unlike a failure, that needs no operator.
    ReportNoAnswer,
}

impl Intent {
    /// Whether it says that the notification has reached no one.
    pub fn is_report(self) -> bool {
        matches!(self, Intent::ReportFailure | Intent::ReportNoAnswer)
    }
}

/// Who replied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Author {
    /// Whoever has this phone number. It counts only for notifications that went there.
    Phone(String),
    /// A user of the service.
    User(String),
    /// The service itself, possibly in reaction to a request from Vigil.
    Service,
}

/// The six digits that name a thread in a text message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReplyCode(pub(super) u32);

impl ReplyCode {
    /// Returns the code of a thread.
    pub fn of(thread: &str) -> ReplyCode {
        let hash = Hash::of("vigil reply code v1", thread.as_bytes());
        ReplyCode(100_000 + u32::from_le_bytes(std::array::from_fn(|at| hash.0[at])) % 900_000)
    }
}

impl fmt::Display for ReplyCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}
