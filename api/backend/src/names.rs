//! The names under which roles, profiles and severities appear in requests and responses.

use vigil_crdt::control::{Profile, Role};
use vigil_model::Severity;

use crate::open_enum::open_enum;

open_enum! {
    /// What a token or a user may do.
    pub enum RoleName {
        Reader = "reader",
        Writer = "writer",
        Operator = "operator",
        Admin = "admin",
    }
}

impl From<Role> for RoleName {
    fn from(role: Role) -> RoleName {
        match role {
            Role::Reader => RoleName::Reader,
            Role::Writer => RoleName::Writer,
            Role::Operator => RoleName::Operator,
            Role::Admin => RoleName::Admin,
        }
    }
}

open_enum! {
    /// How much of the cluster's data a member stores.
    pub enum ProfileName {
        /// It replicates the events of other members.
        Full = "full",
        /// It stores only its own events.
        Edge = "edge",
    }
}

impl From<Profile> for ProfileName {
    fn from(profile: Profile) -> ProfileName {
        match profile {
            Profile::Full => ProfileName::Full,
            Profile::Edge => ProfileName::Edge,
        }
    }
}

open_enum! {
    /// How urgent a finding or an incident is.
    pub enum SeverityName {
        Informational = "informational",
        Low = "low",
        Medium = "medium",
        High = "high",
        Critical = "critical",
    }
}

impl From<Severity> for SeverityName {
    fn from(severity: Severity) -> SeverityName {
        match severity {
            Severity::Informational => SeverityName::Informational,
            Severity::Low => SeverityName::Low,
            Severity::Medium => SeverityName::Medium,
            Severity::High => SeverityName::High,
            Severity::Critical => SeverityName::Critical,
        }
    }
}
