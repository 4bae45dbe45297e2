//! Limits of YAML texts.

/// Errors reported for one text; fixing them reveals the next ones.
pub const FAULTS_MAX: usize = 100;
/// Memory for the copies that the anchors and aliases of one text make.
pub const ALIASED_BYTES_MAX: usize = 32 * 1024 * 1024;
