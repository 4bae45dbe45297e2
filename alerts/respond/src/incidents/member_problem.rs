//! The problems of members that nodes report without a rule, and their wording.

use vigil_model::Severity;

/// A problem with a member that nodes detect on their own.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum MemberProblem {
    /// It is unreachable.
    Offline,
    /// It is not catching up with the other members.
    Behind,
    /// Its clock is far from that of the others.
    Clock,
    /// Two processes run with its key.
    Copied,
    /// It refuses events for lack of disk space.
    Full,
    /// It was recently removed or left. If it still runs, it is fenced.
    Removed,
    /// One of its certificates expires soon, or a renewed one cannot be loaded.
    Certificate,
    /// Its store has damage that is not repaired.
    Damaged,
    /// Its scheduled backup failed or is overdue.
    Backup,
    /// It cannot use its cold storage.
    ColdStorage,
    /// Its retention cannot delete what is due.
    RetentionStalled,
    /// Events that it keeps have fewer copies than their placement asks for.
    TooFewCopies,
    /// One of its forwarders is stuck, or has left out events.
    Forwarding,
    /// One of its plugins fails, or has events in quarantine.
    Plugin,
    /// It is restricted, and has used half or more of its quota of control records.
    Quota,
    /// It keeps failing to evaluate a rule.
    RuleFailing,
    /// It has long lacked the data to decide a rule.
    RuleUnknown,
    /// It evaluates rules late.
    RuleLate,
}

impl MemberProblem {
    /// All variants.
    pub const ALL: [MemberProblem; 18] = [
        MemberProblem::Offline,
        MemberProblem::Behind,
        MemberProblem::Clock,
        MemberProblem::Copied,
        MemberProblem::Full,
        MemberProblem::Removed,
        MemberProblem::Certificate,
        MemberProblem::Damaged,
        MemberProblem::Backup,
        MemberProblem::ColdStorage,
        MemberProblem::RetentionStalled,
        MemberProblem::TooFewCopies,
        MemberProblem::Forwarding,
        MemberProblem::Plugin,
        MemberProblem::Quota,
        MemberProblem::RuleFailing,
        MemberProblem::RuleUnknown,
        MemberProblem::RuleLate,
    ];

    /// Whether only the member itself can notice it.
    pub fn is_self_reported(self) -> bool {
        use MemberProblem::{Behind, Clock, Copied, Offline, Quota, Removed};
        !matches!(self, Offline | Behind | Clock | Copied | Removed | Quota)
    }

    /// Returns the rule id of its incidents.
    pub fn rule(self) -> &'static str {
        match self {
            MemberProblem::Offline => "vigil.member.offline",
            MemberProblem::Behind => "vigil.member.behind",
            MemberProblem::Clock => "vigil.member.clock_off",
            MemberProblem::Copied => "vigil.member.copied",
            MemberProblem::Full => "vigil.member.full",
            MemberProblem::Removed => "vigil.member.removed",
            MemberProblem::Certificate => "vigil.member.certificate",
            MemberProblem::Damaged => "vigil.member.damaged",
            MemberProblem::Backup => "vigil.member.backup",
            MemberProblem::ColdStorage => "vigil.member.cold_storage",
            MemberProblem::RetentionStalled => "vigil.member.retention_stalled",
            MemberProblem::TooFewCopies => "vigil.member.too_few_copies",
            MemberProblem::Forwarding => "vigil.member.forwarding",
            MemberProblem::Plugin => "vigil.member.plugin",
            MemberProblem::Quota => "vigil.member.quota",
            MemberProblem::RuleFailing => "vigil.rule.failing",
            MemberProblem::RuleUnknown => "vigil.rule.unknown",
            MemberProblem::RuleLate => "vigil.rule.late",
        }
    }

    /// Returns the variant with this rule id.
    pub fn of_rule(rule: &str) -> Option<MemberProblem> {
        MemberProblem::ALL.into_iter().find(|trouble| trouble.rule() == rule)
    }

    pub(super) fn describe(self, node: &str) -> (String, Severity, String) {
        match self {
            MemberProblem::Offline => (
                format!("{node} is offline"),
                Severity::High,
                format!("Start it, or see whether its peer port (UDP) can be reached: `vigil peers show {node}`."),
            ),
            MemberProblem::Behind => (
                format!("{node} does not take in what others hold"),
                Severity::Medium,
                format!(
                    "Its disk may be full, or the link too slow: `vigil peers lag {node} --explain`, and there `vigil status`."
                ),
            ),
            MemberProblem::Clock => (
                format!("The clock of {node} is off"),
                Severity::Medium,
                "Run a time service (chrony, systemd-timesyncd) on every machine.".to_owned(),
            ),
            MemberProblem::Copied => (
                format!("{node} runs twice"),
                Severity::High,
                format!(
                    "Its data directory was copied, and both processes run; the one that started later takes no events. Stop the copy, then restart {node}: that ends this incident."
                ),
            ),
            MemberProblem::Full => (
                format!("{node} is full and refuses events"),
                Severity::High,
                "Free disk space there, raise `storage.max_disk`, or set `retention`; `vigil status` there names the limit. It resumes by itself."
                    .to_owned(),
            ),
            MemberProblem::Removed => (
                format!("{node} is no longer a member"),
                Severity::Low,
                "Its events no longer reach this cluster: point its agents at a member. `vigil peers` says who removed it."
                    .to_owned(),
            ),
            MemberProblem::Certificate => (
                format!("A certificate of {node} needs to be renewed"),
                Severity::High,
                "`vigil doctor` there names the file. The node loads a renewed certificate by itself.".to_owned(),
            ),
            MemberProblem::Damaged => (
                format!("The store of {node} is damaged"),
                Severity::High,
                "The node has not been able to repair it from its peers. `vigil doctor` there says what to do.".to_owned(),
            ),
            MemberProblem::Backup => (
                format!("The backup of {node} failed or is overdue"),
                Severity::High,
                "`vigil doctor` there gives the reason. The node keeps trying.".to_owned(),
            ),
            MemberProblem::ColdStorage => (
                format!("The cold storage of {node} is failing"),
                Severity::Medium,
                "`vigil archive status` there gives the reason. Events stay on its disk meanwhile.".to_owned(),
            ),
            MemberProblem::Forwarding => (
                format!("A forwarder of {node} needs attention"),
                Severity::Medium,
                "`vigil forwarders` there gives the reason.".to_owned(),
            ),
            MemberProblem::TooFewCopies => (
                format!("Events on {node} have too few copies"),
                Severity::High,
                "One more failure may lose them. `vigil placement` there names the events and the reason.".to_owned(),
            ),
            MemberProblem::Plugin => (
                format!("A plugin on {node} needs attention"),
                Severity::High,
                "Events may be held back. `vigil plugin list` there gives the reason.".to_owned(),
            ),
            MemberProblem::Quota => (
                format!("{node} writes too many control records"),
                Severity::High,
                "It may be compromised. At its quota, its events are refused. `vigil doctor` on a full member says what to do."
                    .to_owned(),
            ),
            MemberProblem::RuleFailing => (
                format!("Rules keep failing on {node}"),
                Severity::High,
                "They raise no alerts there. `vigil rules health` there gives the reason.".to_owned(),
            ),
            MemberProblem::RuleUnknown => (
                format!("Rules lack data on {node}"),
                Severity::Medium,
                "Some of their alerts can neither fire nor resolve. `vigil rules health` there says what is missing."
                    .to_owned(),
            ),
            MemberProblem::RuleLate => (
                format!("Rules are evaluated late on {node}"),
                Severity::High,
                "Their alerts are delayed. `vigil rules health` there names them.".to_owned(),
            ),
            MemberProblem::RetentionStalled => (
                format!("Retention on {node} is stalled"),
                Severity::High,
                "Events are kept for longer than its rules allow, and the disk may fill. `vigil doctor` there gives the reason."
                    .to_owned(),
            ),
        }
    }
}
