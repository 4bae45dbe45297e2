//! Verifies the log, and produces checkpoints and proofs.

pub(crate) mod audit;
pub(crate) mod evidence;
