//! Limits of the server that the command line or the settings check.

/// Events in one erasure request: 245 control records, and 70 MB of ids during sorting.
pub const ERASURE_EVENTS_MAX: usize = 1_000_000;
/// Bytes of a request that uploads rules; all of SigmaHQ is 8 MB.
pub const RULES_REQUEST_BYTES_MAX: usize = 64 * 1024 * 1024;
/// Highest configurable limit of open connections.
pub const CONNECTIONS_MAX: usize = 65_536;
