//! Why a model gave no usable answer.

use std::time::Duration;

use crate::RedactionError;

/// Why a model gave no usable answer.
#[derive(Debug, thiserror::Error)]
pub enum ModelError {
    #[error("no language model is enabled on this node")]
    Disabled,
    #[error("nothing was sent: {0}")]
    Redaction(#[from] RedactionError),
    #[error("nothing was sent: the request may need {needed} tokens, and {left} are left today")]
    Budget { needed: u64, left: u64 },
    #[error("nothing was sent: the request does not fit into the model's context")]
    Context,
    #[error("cannot {action}: {source}")]
    Io { action: &'static str, source: std::io::Error },
    #[error("the model cannot be reached: {0}")]
    Unreachable(String),
    #[error("the model's server answered with status {status}: {message}")]
    Status { status: u16, message: String },
    #[error("the model's program failed: {0}")]
    Program(String),
    #[error("the model did not answer within {} s", .0.as_secs())]
    Timeout(Duration),
    #[error("the model ran out of tokens, so its answer was discarded")]
    Truncated,
    #[error("the model declined to answer")]
    Declined,
    #[error("the model's answer is not the JSON that was asked for")]
    Malformed,
    #[error("the node is stopping")]
    Stopping,
}

impl ModelError {
    /// Returns the message without the words of the server or program, which may quote events.
    pub fn brief(&self) -> String {
        match self {
            ModelError::Status { status, .. } => format!("the model's server answered with status {status}"),
            ModelError::Program(_) => "the model's program failed".to_owned(),
            other => other.to_string(),
        }
    }

    /// Returns what an operator can do about it.
    pub fn hint(&self) -> &'static str {
        match self {
            ModelError::Disabled => "an operator enables one with the setting assistant.provider",
            ModelError::Redaction(_) => "ask for fewer events; `vigil scrub scan` lists stored secrets",
            ModelError::Budget { .. } => "wait until midnight UTC, or raise assistant.tokens_per_day",
            ModelError::Context => "raise assistant.context_tokens",
            ModelError::Status { status: 401 | 403, .. } => "check assistant.api_key_file",
            ModelError::Status { status: 400 | 422, .. } => {
                "check assistant.model and assistant.context_tokens; without structured output, set \
                 assistant.json_schema to false"
            }
            ModelError::Status { status: 429 | 500.., .. } => "try again later",
            ModelError::Status { .. } | ModelError::Unreachable(_) | ModelError::Malformed => {
                "check assistant.provider, assistant.url and assistant.model"
            }
            ModelError::Program(_) => "check assistant.program and assistant.model",
            ModelError::Timeout(_) => "raise assistant.timeout, or lower assistant.max_lines",
            ModelError::Truncated => "raise assistant.output_tokens and assistant.context_tokens",
            ModelError::Io { .. } | ModelError::Declined | ModelError::Stopping => "",
        }
    }

    /// Whether the same request may succeed in a moment. 529 is Anthropic's status for overload.
    pub fn is_transient(&self) -> bool {
        matches!(self, ModelError::Status { status: 408 | 429 | 500 | 502..=504 | 529, .. })
    }

    /// Whether the model may have worked on the request, so that it counts against the budget.
    pub fn may_have_cost(&self) -> bool {
        use ModelError::{Declined, Malformed, Stopping, Timeout, Truncated};
        matches!(self, Timeout(_) | Truncated | Declined | Malformed | Stopping)
    }
}
