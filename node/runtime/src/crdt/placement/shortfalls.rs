//! Decides when too few copies are a problem: when nothing has changed about them for a while.

use std::collections::BTreeMap;
use std::time::Duration;

use vigil_backend::{AuthorPlacement, CopyState, HolderStatus};
use vigil_model::{Class, NodeId};

use super::report::AuthorCopies;
use crate::base::clock::Instant;
use crate::base::health::Problem;

/// How long copying may make no progress. Restarts and the declarations after a change take less.
const STALLED_AFTER: Duration = Duration::from_secs(15);
/// How long it may do so before a person is needed. A member that catches up fetches one log after another.
const URGENT_AFTER: Duration = Duration::from_secs(5 * 60);
/// How long the ages of retention may differ after the grace of new rules, such as those of a new member.
const AGES_AGREE_WITHIN: Duration = Duration::from_secs(60 * 60);
/// A longer grace is meant to pause retention, so the ages will go on differing.
const GRACE_AWAITED_MAX: Duration = Duration::from_secs(7 * 24 * 60 * 60);
/// Problems that are reported one by one; `vigil placement` lists all.
const PROBLEMS_MAX: usize = 8;

/// The authors whose events have too few copies.
#[derive(Default)]
pub(super) struct Shortfalls(BTreeMap<(Class, NodeId), Shortfall>);

struct Shortfall {
    /// Changes whenever copying gets past the oldest event that was lacking.
    why: String,
    since: Instant,
    remedy: Remedy,
    is_reported: bool,
}

/// What will restore the copies, the most urgent first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Remedy {
    Person,
    Copying,
    /// The holder is offline, which is an incident of its own. It returns, or another member stands in.
    ReturnOrStandIn,
    EndOfGrace,
}

impl Shortfalls {
    /// Takes in the current copies, and returns the problems. `grace` is that of this node's retention.
    pub(super) fn update(&mut self, copies: &[AuthorCopies], grace: Duration, now: Instant) -> Vec<Problem> {
        let grace = grace.min(GRACE_AWAITED_MAX);
        let before = std::mem::take(&mut self.0);
        let mut problems = Vec::new();
        for AuthorCopies { class, author, status, only_ages_differ } in copies {
            let Some((why, fix, remedy)) = explain(status, *only_ages_differ) else { continue };
            let known = before.get(&(*class, *author));
            let unchanged = known.filter(|known| known.why == why && known.remedy == remedy);
            let since = unchanged.map_or(now, |known| known.since);
            let is_reported = match remedy {
                // A new member declares no ages during its grace, and nothing needs to be done about that.
                Remedy::EndOfGrace => now >= since + grace + grace.min(AGES_AGREE_WITHIN) + STALLED_AFTER,
                // Once reported, it stays a problem until the copies are whole.
                _ => known.is_some_and(|known| known.is_reported) || now >= since + STALLED_AFTER,
            };
            if is_reported {
                let detail = format!("the {class} of {} have too few copies: {why}", status.name);
                let mut problem = Problem::warning(detail, fix);
                problem.is_urgent = match remedy {
                    Remedy::Person => now >= since + STALLED_AFTER,
                    Remedy::Copying => now >= since + URGENT_AFTER,
                    Remedy::EndOfGrace => now >= since + grace + AGES_AGREE_WITHIN,
                    Remedy::ReturnOrStandIn => false,
                };
                problems.push(problem);
            }
            self.0.insert((*class, *author), Shortfall { why, since, remedy, is_reported });
        }
        problems.sort_by_key(|problem| !problem.is_urgent);
        problems.truncate(PROBLEMS_MAX);
        problems
    }

    /// Returns the number of authors that are a problem.
    pub(super) fn reported(&self, class: Class) -> usize {
        self.0.iter().filter(|((of, _), shortfall)| *of == class && shortfall.is_reported).count()
    }
}

/// Returns why there are too few copies, and what to do.
fn explain(author: &AuthorPlacement, only_ages_differ: bool) -> Option<(String, &'static str, Remedy)> {
    let unmet = author.shortfall.clone().map(|why| {
        let fix = "add a member, or change the settings or the rule that `vigil placement` shows";
        (why, fix, if only_ages_differ { Remedy::EndOfGrace } else { Remedy::Person })
    });
    let of_holders = author.holders.iter().filter_map(explain_holder);
    unmet.into_iter().chain(of_holders).min_by_key(|(.., remedy)| *remedy)
}

fn explain_holder(holder: &HolderStatus) -> Option<(String, &'static str, Remedy)> {
    let (fix, remedy) = match holder.state {
        CopyState::Silent => return None,
        CopyState::Lost => {
            let fix = "bring them back with `vigil import`, or run `vigil placement accept-loss`";
            return Some((format!("{} is missing events, and no copy is left", holder.name), fix, Remedy::Person));
        }
        CopyState::Offline => {
            let fix = "start that member or remove it; otherwise another stands in after the rule's restore_after";
            (fix, Remedy::ReturnOrStandIn)
        }
        _ => ("run `vigil doctor` on that member; it says whether its disk is full", Remedy::Copying),
    };
    Some((format!("{} is missing events from {} on", holder.name, holder.lacks_since.as_ref()?), fix, remedy))
}

#[cfg(test)]
mod tests {
    use super::*;

    const GRACE: Duration = Duration::from_secs(6 * 3_600);

    fn lacking(since: Option<&str>) -> [AuthorCopies; 1] {
        let holder =
            HolderStatus { name: "b".to_owned(), state: CopyState::Copying, lacks_since: since.map(Into::into) };
        let status = AuthorPlacement { holders: vec![holder], ..AuthorPlacement::default() };
        [AuthorCopies { class: Class::Logs, author: NodeId([1; 32]), status, only_ages_differ: false }]
    }

    #[test]
    fn copying_is_a_problem_only_once_it_stalls_and_until_it_is_done() {
        let start = Instant::now();
        let mut shortfalls = Shortfalls::default();
        let mut problems =
            |step: u32, since| shortfalls.update(&lacking(since), GRACE, start + step * STALLED_AFTER).len();
        assert_eq!([problems(0, Some("1")), problems(1, Some("2")), problems(2, Some("3"))], [0, 0, 0]);
        assert_eq!([problems(3, Some("3")), problems(4, Some("4")), problems(5, None)], [1, 1, 0]);
    }

    #[test]
    fn a_holder_that_is_offline_or_has_just_returned_needs_nobody() {
        let start = Instant::now();
        let mut shortfalls = Shortfalls::default();
        let mut urgency = |step: u32, state| {
            let mut copies = lacking(Some("1"));
            copies[0].status.holders[0].state = state;
            shortfalls.update(&copies, GRACE, start + step * URGENT_AFTER).first().map(|problem| problem.is_urgent)
        };
        assert_eq!([urgency(0, CopyState::Offline), urgency(1, CopyState::Offline)], [None, Some(false)]);
        assert_eq!([urgency(2, CopyState::Copying), urgency(3, CopyState::Copying)], [Some(false), Some(true)]);
    }

    #[test]
    fn a_mild_shortfall_does_not_hide_a_serious_one() {
        let [AuthorCopies { mut status, .. }] = lacking(Some("1"));
        status.shortfall = Some("the ages differ".to_owned());
        status.holders.insert(0, HolderStatus { state: CopyState::Offline, ..status.holders[0].clone() });
        assert!(matches!(explain(&status, true), Some((.., Remedy::Copying))));
        status.holders[1].state = CopyState::Lost;
        assert!(matches!(explain(&status, true), Some((.., Remedy::Person))));
    }

    #[test]
    fn the_retention_of_a_new_member_may_differ_during_its_grace() {
        let start = Instant::now();
        let mut copies = lacking(None);
        copies[0].status.shortfall = Some("the ages differ".to_owned());
        copies[0].only_ages_differ = true;
        let mut shortfalls = Shortfalls::default();
        let urgency = [0, 6, 8].map(|hours| {
            let problems = shortfalls.update(&copies, GRACE, start + Duration::from_secs(hours * 3_600));
            problems.first().map(|problem| problem.is_urgent)
        });
        assert_eq!(urgency, [None, None, Some(true)]);
    }
}
