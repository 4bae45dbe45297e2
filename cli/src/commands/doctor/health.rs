//! Shows the problems that the node has found in itself, its certificates, its backup schedule and its scraping.

use std::time::Duration;

use vigil_backend::{BackupSchedule, CertificateStatus, HostStatus, ProblemStatus, ScrapeStatus, Status};
use vigil_model::Timestamp;
use vigil_model::units::span_round;

use super::Finding;

/// The name of the check for each built-in rule.
const CHECKS: [(&str, &str); 14] = [
    ("vigil.member.certificate", "certificate"),
    ("vigil.member.damaged", "store"),
    ("vigil.member.backup", "backup"),
    ("vigil.member.cold_storage", "archive"),
    ("vigil.member.retention_stalled", "retention"),
    ("vigil.member.too_few_copies", "placement"),
    ("vigil.member.forwarding", "forwarding"),
    ("vigil.member.plugin", "plugins"),
    ("vigil.member.quota", "quota"),
    ("vigil.member.worker", "workers"),
    ("vigil.receiver.refused", "receivers"),
    ("vigil.rule.failing", "rules"),
    ("vigil.rule.unknown", "rules"),
    ("vigil.rule.late", "rules"),
];

/// Returns a finding for each problem, and for the certificates and the schedule if they have none.
pub(super) fn check(status: &Status) -> Vec<Finding> {
    let mut findings: Vec<Finding> = status.problems.iter().map(finding).collect();
    let certificates = status.certificates.iter().map(|it| Finding::ok("certificate", certificate_text(it)));
    let schedule = status.backup.iter().map(schedule_finding);
    let mut sound: Vec<Finding> = certificates.chain(schedule).collect();
    sound.retain(|sound| findings.iter().all(|problem| problem.check != sound.check));
    findings.append(&mut sound);
    findings.extend(status.scraping.as_ref().map(scraping_finding));
    findings.extend(status.advice.iter().map(|advice| Finding::ok("advice", advice)));
    findings
}

/// Describes a certificate in one line.
pub(crate) fn certificate_text(certificate: &CertificateStatus) -> String {
    let CertificateStatus { listener, file, expires_s } = certificate;
    match expires_s.checked_mul(1_000_000_000) {
        Some(nanoseconds) => format!("{listener}: {file}, valid until {}", Timestamp(nanoseconds)),
        None => format!("{listener}: {file}, valid for centuries"),
    }
}

/// Describes the backup schedule in one line.
pub(crate) fn schedule_text(schedule: &BackupSchedule) -> String {
    let BackupSchedule { to, keep, next, .. } = schedule;
    let every = span_round(Duration::from_secs(schedule.every_s));
    let last = schedule.last.as_ref().map_or("none yet".to_owned(), |last| format!("last {last}"));
    let remark = schedule.remark.as_ref().map(|remark| format!("; {remark}")).unwrap_or_default();
    format!("to {to} every {every}, keeping {keep}; {last}, next {next}{remark}")
}

fn schedule_finding(schedule: &BackupSchedule) -> Finding {
    let text = schedule_text(schedule);
    match schedule.remark {
        Some(_) => Finding::warning("backup", text, format!("mount another disk at {}", schedule.to)),
        None => Finding::ok("backup", text),
    }
}

/// Describes scraping in one line.
pub(crate) fn scraping_text(scraping: &ScrapeStatus) -> String {
    let ScrapeStatus { targets, standby, down, .. } = scraping;
    let noun = if *targets == 1 { "target" } else { "targets" };
    format!("{targets} {noun}, {down} down, {standby} left to other nodes")
}

fn scraping_finding(scraping: &ScrapeStatus) -> Finding {
    match scraping.problems() {
        Some(problems) => Finding::warning("scraping", problems, "`vigil targets` says why"),
        None => Finding::ok("scraping", scraping_text(scraping)),
    }
}

/// Returns the status without the warnings that [`check`] shows with their own fix.
pub(super) fn without_problems(status: &Status) -> Status {
    let mut rest = status.clone();
    rest.warnings.retain(|warning| status.problems.iter().all(|problem| problem.detail != *warning));
    let of_scraping = status.scraping.as_ref().and_then(ScrapeStatus::warning);
    let of_host = status.host.as_ref().and_then(HostStatus::warning);
    rest.warnings.retain(|warning| ![of_scraping.as_ref(), of_host.as_ref()].contains(&Some(warning)));
    rest
}

fn finding(problem: &ProblemStatus) -> Finding {
    let check = CHECKS.iter().find(|(rule, _)| *rule == problem.rule).map_or("health", |(_, check)| check);
    match problem.failed {
        true => Finding::failed(check, &problem.detail, &problem.fix),
        false => Finding::warning(check, &problem.detail, &problem.fix),
    }
}
