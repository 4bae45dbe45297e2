//! Why a request to a plugin failed.

use std::io;
use std::path::PathBuf;
use std::process::ExitStatus;
use std::sync::Arc;
use std::time::Duration;

use vigil_model::units::{duration_text, size_text};

use crate::Kind;
use crate::limits::{ANSWER_BYTES_MAX, CURSOR_BYTES_MAX};
use crate::protocol::VERSION;

/// A failed request, which may be repeated. Only `Reported` and `Rejected` quote the plugin.
#[derive(Clone, Debug, thiserror::Error)]
pub enum PluginError {
    #[error("this node has no {kind} plugin `{name}`")]
    Unknown { name: String, kind: Kind },
    #[error("too many batches wait for the plugin")]
    Busy,
    #[error("the plugin is being stopped or replaced")]
    Stopped,
    #[error("cannot start `{program}`: {cause}")]
    Start { program: String, cause: Arc<io::Error> },
    #[error("the plugin ended ({0})")]
    Exited(ExitStatus),
    #[error("the plugin closed its stdout")]
    Closed,
    #[error("the plugin did not answer within {}", duration_text(*.0))]
    Timeout(Duration),
    #[error("the plugin used more than {} of memory", size_text(*.0))]
    Memory(u64),
    #[error("the plugin wrote a line of more than {}", size_text(ANSWER_BYTES_MAX as u64))]
    TooLong,
    #[error("the plugin wrote a line that is not a valid answer (at byte {0}); other output belongs on stderr")]
    Malformed(usize),
    #[error("the plugin's first answer must be {{\"protocol\":{VERSION}}}")]
    Version,
    #[error("the plugin's answer does not have the `id` of the request")]
    WrongId,
    #[error("the plugin's answer has no list `events`")]
    NoEvents,
    #[error("the plugin returned {returned} events for {sent}; `null` drops one")]
    Count { sent: usize, returned: usize },
    #[error("the plugin returned an event that is not a JSON object")]
    NotAnObject,
    #[error("the plugin returned a `_time` that is not an RFC 3339 time")]
    Time,
    #[error("the plugin returned an event that exceeds the limits on fields, or the filter of the sender's token")]
    Unstorable(#[source] Arc<vigil_ingest::Refusal>),
    #[error("the plugin returned a cursor of more than {}", size_text(CURSOR_BYTES_MAX as u64))]
    CursorTooLong,
    /// The plugin works, but cannot serve the request now. The text is scrubbed.
    #[error("the plugin reports: {0}")]
    Reported(String),
    /// The plugin works, but cannot transform one event. The text is scrubbed.
    #[error("the plugin reports for an event: {0}")]
    Rejected(String),
    #[error("cannot use {}: {cause}", path.display())]
    File { path: PathBuf, cause: Arc<io::Error> },
    #[error("an event breaks the plugin, and its quarantine file {} is full", .0.display())]
    QuarantineFull(PathBuf),
    #[error("an event breaks the plugin, and an encrypted node sets none aside unless `quarantine` names a file")]
    NoQuarantine,
    #[error("an event breaks the plugin, and waits until the node has declared its quarantine to the cluster")]
    QuarantineUndeclared,
}

impl PluginError {
    /// Whether a process that failed a request in this way must be replaced. The events may be the cause.
    pub(crate) fn breaks_process(&self) -> bool {
        !matches!(self, PluginError::Reported(_) | PluginError::Rejected(_) | PluginError::Stopped)
    }
}

impl From<vigil_ingest::Refusal> for PluginError {
    fn from(refusal: vigil_ingest::Refusal) -> PluginError {
        PluginError::Unstorable(Arc::new(refusal))
    }
}
