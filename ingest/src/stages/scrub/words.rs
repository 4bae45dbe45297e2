//! Words that can follow a secret name without being a secret.

use super::bytes::is_one_of;

#[rustfmt::skip]
const PLACEHOLDERS: &[&str] = &[
    "null", "none", "nil", "true", "false", "undefined", "yes", "no", "n/a", "redacted", "filtered", "hidden", "masked",
];

#[rustfmt::skip]
const STATES: &[&str] = &[
    "absent", "accepted", "added", "allow", "allowed", "approved", "blocked", "changed", "configured", "created",
    "deleted", "denied", "deny", "disabled", "empty", "enabled", "expired", "fail", "failed", "failure", "forbidden",
    "found", "granted", "incorrect", "invalid", "issued", "loaded", "locked", "malformed", "mismatch", "missing", "off",
    "ok", "on", "optional", "passed", "pending", "present", "provided", "refreshed", "rejected", "removed", "renewed",
    "required", "reset", "revoked", "rotated", "set", "skipped", "succeeded", "success", "successful", "unauthorized",
    "unchanged", "unknown", "unset", "updated", "valid", "verified", "weak", "wrong",
    "anonymous", "authorized", "basic", "bearer", "cached", "cleared", "notset", "permitted", "rbac", "saved", "stored",
    "permit", "sent",
];

#[rustfmt::skip]
const PROSE: &[&str] = &[
    "an", "and", "are", "as", "at", "authentication", "bad", "but", "by", "can", "cannot", "could", "does", "error",
    "for", "from", "has", "in", "is", "may", "must", "not", "of", "or", "permission", "please", "should",
    "the", "then", "this", "to", "token", "too", "unable", "using", "via", "was", "when", "where", "will", "with",
    "compat", "files", "user", "str", "string",
];

/// Whether the value is a placeholder for a missing or already masked value.
pub(crate) fn is_placeholder(value: &[u8]) -> bool {
    let value = match value {
        [b'<', inner @ .., b'>'] | [b'[', inner @ .., b']'] | [b'[', inner @ ..] => inner,
        _ => value,
    };
    is_one_of(value, PLACEHOLDERS)
        || value.iter().all(|byte| matches!(byte, b'*' | b'-' | b'?' | b'.'))
        || (value.len() >= 3 && value.iter().all(|byte| *byte == b'x'))
}

/// Whether the word describes the state of a secret, such as `expired`.
pub(crate) fn is_state(word: &[u8]) -> bool {
    let word = word.strip_prefix(b"not ").unwrap_or(word);
    word.iter().all(u8::is_ascii_alphabetic) && is_one_of(word, STATES)
}

/// Whether the word says how an attempt went, in a place where the name of a user might stand.
pub(crate) fn is_outcome(word: &[u8]) -> bool {
    #[rustfmt::skip]
    const OUTCOMES: &[&str] = &[
        "aborted", "attempt", "canceled", "cancelled", "complete", "completed", "done", "error", "finished", "refused",
        "request", "requested", "retry", "started", "throttled", "timeout", "unsuccessful",
    ];
    is_one_of(word, OUTCOMES) || (is_state(word) && !is_one_of(word, &["anonymous", "basic", "bearer"]))
}

/// Whether a phrase is about something other than credentials, although its last word can name one: `connection
/// reset`, `error code`. An unknown phrase is not harmless.
pub(crate) fn is_harmless_phrase(first: &[u8], last: &[u8]) -> bool {
    #[rustfmt::skip]
    const RESETTABLE: &[&str] = &[
        "adapter", "backoff", "breaker", "buffer", "bus", "cache", "channel", "circuit", "config", "conn", "connection",
        "controller", "counter", "cursor", "device", "factory", "hard", "index", "job", "limit", "offset", "peer",
        "pipe", "pool", "port", "queue", "quota", "socket", "soft", "state", "stream", "tcp", "timer", "transport",
        "upstream", "watchdog", "worker",
    ];
    #[rustfmt::skip]
    const SUBJECTS: &[&str] = &[
        "booking", "correlation", "error", "exit", "failure", "order", "product", "reason", "reference", "request",
        "result", "status", "support", "trace", "tracking",
    ];
    if is_one_of(last, &["reset"]) {
        is_one_of(first, RESETTABLE)
    } else {
        is_one_of(first, SUBJECTS) && is_one_of(last, &["code", "ticket"])
    }
}

/// Whether the word is ordinary prose.
pub(crate) fn is_common(word: &[u8]) -> bool {
    let word = if let [word @ .., b'.' | b':' | b'!'] = word { word } else { word };
    word.iter().all(u8::is_ascii_alphabetic) && (is_one_of(word, STATES) || is_one_of(word, PROSE))
}
