//! Invariant checkers: one per invariant, fed by the simulator and independent of the node's state machine.

pub(crate) mod answers;
pub(crate) mod chain;
pub(crate) mod durability;
pub(crate) mod limits;
pub(crate) mod once;

/// A violated invariant.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("invariant violated: {invariant}: {what}")]
pub struct Violation {
    /// Description of the invariant.
    pub invariant: &'static str,
    /// What was observed.
    pub what: String,
}

pub(crate) type CheckResult = Result<(), Violation>;

/// Returns a violation described by `what` unless `holds` is true.
pub(crate) fn ensure(holds: bool, invariant: &'static str, what: impl FnOnce() -> String) -> CheckResult {
    if holds { Ok(()) } else { Err(Violation { invariant, what: what() }) }
}
