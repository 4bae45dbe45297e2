//! Limits of YAML texts.

/// Errors reported for one text; fixing them reveals the next ones.
pub const FAULTS_MAX: usize = 100;
