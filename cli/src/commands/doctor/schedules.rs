//! Checks that somebody is on call in every schedule.

use vigil_backend::schedules::{ScheduleList, ScheduleStatus};
use vigil_client::Client;
use vigil_oncall::limits::GAP_DAYS;

use super::Finding;
use crate::commands::oncall::{local_time, schedule_problem, uncovered};

const NAME: &str = "schedules";

/// Returns nothing if the node has no schedules.
pub(super) fn check(client: &Client) -> Vec<Finding> {
    let schedules = match client.fetch_json::<ScheduleList>("/v1/oncall/schedules", &[]) {
        Ok(list) => list.schedules,
        Err(failure) => return vec![Finding::skipped(NAME, failure.message)],
    };
    let mut findings: Vec<Finding> =
        schedules.iter().flat_map(|it| [unsound(it), gap(it), unreachable(it)]).flatten().collect();
    if findings.is_empty() && !schedules.is_empty() {
        findings.push(Finding::ok(NAME, format!("no unexpected gap in the next {GAP_DAYS} days")));
    }
    findings
}

fn unsound(status: &ScheduleStatus) -> Option<Finding> {
    Some(Finding::warning(NAME, schedule_problem(status)?, format!("vigil oncall schedules edit {}", status.id)))
}

fn unreachable(status: &ScheduleStatus) -> Option<Finding> {
    Some(Finding::warning(NAME, uncovered(status)?, "give these people an account and a contact method"))
}

fn gap(ScheduleStatus { id, zone, gap, expect_gaps, .. }: &ScheduleStatus) -> Option<Finding> {
    if *expect_gaps {
        return None;
    }
    let message = format!("nobody is on call in `{id}` on {}", local_time(&gap.as_ref()?.from, zone));
    let fix =
        format!("cover the gaps that `vigil oncall shifts {id}` lists, or set `expect_gaps: true` in the schedule");
    Some(Finding::warning(NAME, message, fix))
}
