//! Checks which events would be lost if the node's disk failed now.

use std::time::Duration;

use vigil_backend::Redundancy;
use vigil_client::Client;
use vigil_model::Timestamp;
use vigil_model::units::{count_text, events_text};

use super::Finding;
use crate::output::relative_time;

/// Request timeout; long because the node reads the headers of all blocks.
const TIME_LIMIT: Duration = Duration::from_secs(120);
/// During ingest, the newest events are always still on their way to the other members.
const UNDER_WAY_MS: u64 = 10_000;
const CHECK: &str = "redundancy";

/// Fetches and evaluates the node's redundancy report.
pub(super) fn check(client: &Client) -> Finding {
    let report = client.clone().with_timeout(TIME_LIMIT).fetch_json("/v1/redundancy", &[]);
    report
        .map_or_else(|failure| Finding::skipped(CHECK, failure.message), |report| judge(&report, relative_time::now()))
}

fn is_under_way(report: &Redundancy, now: Timestamp) -> bool {
    let oldest = report.oldest_only_here.as_ref().and_then(|time| time.parse::<Timestamp>().ok());
    report.members > 0 && oldest.is_some_and(|oldest| oldest.millis().abs_diff(now.millis()) < UNDER_WAY_MS)
}

fn judge(report: &Redundancy, now: Timestamp) -> Finding {
    let lost = match (report.only_here, &report.oldest_only_here) {
        (0, _) if report.damaged > 0 => "no other event would be lost".to_owned(),
        (0, _) => "no event would be lost".to_owned(),
        (lost, oldest) => {
            let since = oldest.as_ref().map(|oldest| format!(", the first of {oldest}")).unwrap_or_default();
            format!("{} would be lost with the disk{since}", events_text(lost))
        }
    };
    let doubts = [("backup", &report.backup_problem), ("archive", &report.archive_problem)];
    let doubts = doubts.into_iter().filter(|(_, why)| !why.is_empty());
    let doubts: String = doubts.map(|(copy, why)| format!("; the {copy} does not help: {why}")).collect();
    let counts = [report.events, report.members, report.backup, report.archive];
    let [events, members, backup, archive] = counts.map(count_text);
    let detail = format!(
        "{lost}: of {events}, {members} are with members, {backup} in a backup, {archive} in the archive{doubts}"
    );
    if report.damaged > 0 {
        let detail =
            format!("objects that are damaged or gone had the only copy of {}; {detail}", events_text(report.damaged));
        return Finding::failed(
            CHECK,
            detail,
            "put intact copies into cold storage; `vigil archive verify` lists the objects",
        );
    }
    match report.only_here {
        0 => Finding::ok(CHECK, detail),
        _ if is_under_way(report, now) => Finding::ok(CHECK, detail),
        _ => Finding::warning(CHECK, detail, "`vigil backup` to another disk, or a second node: `vigil invite`"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::commands::doctor::CheckOutcome;

    #[test]
    fn events_without_a_second_copy_cause_a_warning_with_counts() {
        let safe = Redundancy { events: 10, backup: 10, ..Redundancy::default() };
        assert_eq!(judge(&safe, Timestamp(0)).outcome, CheckOutcome::Ok);
        let report = Redundancy {
            only_here: 4,
            archive: 6,
            oldest_only_here: Some("2026-01-31T12:00:00Z".to_owned()),
            backup_problem: "it is on the file system of the data".to_owned(),
            ..safe
        };
        let found = judge(&report, Timestamp(0));
        assert_eq!(found.outcome, CheckOutcome::Warning);
        let text = "4 events would be lost with the disk, the first of 2026-01-31T12:00:00Z: of 10, 0 are with members, \
                    10 in a backup, 6 in the archive; the backup does not help: it is on the file system of the data";
        assert_eq!(found.detail, text);
    }

    #[test]
    fn events_on_their_way_to_a_member_cause_no_warning() {
        let outcome = |members, age_ms| {
            let oldest_only_here = Some(Timestamp(0).to_string());
            let report = Redundancy { members, only_here: 2, oldest_only_here, ..Redundancy::default() };
            judge(&report, Timestamp(0).plus_millis(age_ms)).outcome
        };
        assert_eq!(outcome(8, 100), CheckOutcome::Ok);
        assert_eq!([outcome(8, 60_000), outcome(0, 100)], [CheckOutcome::Warning; 2]);
    }
}
