//! The English words by which messages, fields and metrics are recognised. Each entry is the start of a word.

/// In a message about a deployment or a restart.
pub(crate) const DEPLOYMENTS: &[&str] =
    &["deploy", "redeploy", "rollout", "rollback", "upgrad", "downgrad", "restart", "failover", "sigterm"];
/// In a message about another change of the system, but also in many about its ordinary work.
pub(crate) const CHANGES: &[&str] = &[
    "rolled",
    "migrat",
    "reboot",
    "reload",
    "reconfig",
    "config",
    "settings",
    "flag",
    "toggl",
    "promot",
    "rotated",
    "installed",
    "scaled",
    "shutdown",
    "shutting",
    "listening",
    "switched",
    "changed",
    "enabled",
    "disabled",
];
/// In a message about a problem, whatever its level.
pub(crate) const TROUBLES: &[&str] = &[
    "fail",
    "error",
    "exception",
    "unable",
    "cannot",
    "invalid",
    "refus",
    "reject",
    "denied",
    "timeout",
    "timed",
    "exhaust",
    "unavailable",
    "unreachable",
    "expired",
    "corrupt",
    "killed",
    "oom",
    "panic",
    "deadlock",
    "throttl",
];
/// In a message that only gives advice.
pub(crate) const ADVICE: &[&str] = &["deprecat"];
/// In the name of a metric of something that can run out.
pub const RESOURCES: &[&str] = &[
    "cpu",
    "mem",
    "heap",
    "disk",
    "filesystem",
    "swap",
    "fds",
    "throttl",
    "pool",
    "connection",
    "queue",
    "thread",
    "goroutine",
    "pressure",
    "load",
];
/// In the name of a metric of what remains of a resource.
pub(crate) const REMAINDERS: &[&str] = &["free", "avail", "idle", "remaining"];
/// In the name of a metric of a whole machine.
pub(crate) const MACHINES: &[&str] = &["host", "node", "system", "machine"];
/// In the name of a field that tells which program runs.
pub(crate) const VERSIONS: &[&str] = &["version", "image", "release", "revision", "commit"];
/// In the name of a field that tells which statement has logged an event.
pub(crate) const LOCATIONS: &[&str] = &["caller", "logger", "location", "file", "line", "func", "module", "class"];
/// In the name of a field that describes a failure rather than its circumstances.
pub(crate) const OUTCOMES: &[&str] = &[
    "err",
    "exception",
    "stack",
    "status",
    "code",
    "outcome",
    "result",
    "success",
    "level",
    "severity",
    "priority",
    "stream",
];

/// Whether a word of the text begins with one of the stems, in any case.
pub(crate) fn mentions(text: &str, stems: &[&str]) -> bool {
    let begins = |word: &str, stem: &str| word.get(..stem.len()).is_some_and(|start| start.eq_ignore_ascii_case(stem));
    words(text).any(|word| stems.iter().any(|stem| begins(word, stem)))
}

pub(crate) fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|character: char| !character.is_alphanumeric()).filter(|word| !word.is_empty())
}
