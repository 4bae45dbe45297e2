//! Which searches the server audits.

/// `audit.queries`: which requests for events are recorded in the audit log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum AuditedQueries {
    /// None.
    Off,
    /// Those that fetch events in bulk.
    #[default]
    Exports,
    /// Every search and export.
    All,
}
