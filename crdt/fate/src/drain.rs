//! Decides whether a drain is complete, has stalled or goes on. It does no IO and reads no clock.
//!
//! A wrong "drained" loses events. For a reachable member it therefore needs all of these:
//!
//! 1. This node knows of everything that the member had accepted.
//! 2. Since then, and recently, the other members were asked whether they stay, so that their copies count.
//! 3. No event is left that only the member holds.

use std::time::Duration;

use vigil_node::Undrained;

/// After this many observations, the other members are asked again whether they stay.
const OBSERVATIONS_PER_ASKING: u32 = 10;
/// How long a drain may make no progress. Longer than a stalled pull takes to be repeated.
const STALL_TIMEOUT: Duration = Duration::from_secs(20);
/// The same for an unreachable member, of whose events other members may have more.
const UNREACHABLE_TIMEOUT: Duration = Duration::from_secs(2);

/// One observation of a drain.
pub struct Progress {
    pub undrained: Undrained,
    /// Whether `undrained` covers everything that the member had accepted when the drain began.
    pub is_known: bool,
    /// Whether the member has stopped accepting events. Older versions cannot be asked to.
    pub is_paused: bool,
}

#[derive(Debug, PartialEq, Eq)]
pub enum Step {
    Wait,
    /// The next observation must not count the copies of members that are offline or leaving.
    AskWhoStays,
    Drained,
}

/// Its times count from the start of the drain.
pub struct Judge {
    is_reachable: bool,
    observations_until_asking: u32,
    /// What was left at the previous observation.
    last: Undrained,
    /// What was last counted and found to hold events.
    with_events: Option<Undrained>,
    /// The size that what is left must fall below to count as progress.
    size_to_beat: u64,
    progressed_at: Duration,
}

impl Judge {
    pub fn new(is_reachable: bool) -> Judge {
        Judge {
            is_reachable,
            observations_until_asking: 0,
            last: Undrained::default(),
            with_events: None,
            size_to_beat: u64::MAX,
            progressed_at: Duration::ZERO,
        }
    }

    pub fn observe(
        &mut self,
        progress: &Progress,
        now: Duration,
        count_events: impl FnOnce(&Undrained) -> u64,
    ) -> Step {
        if self.is_reachable && progress.is_known && self.observations_until_asking == 0 {
            self.observations_until_asking = OBSERVATIONS_PER_ASKING;
            return Step::AskWhoStays;
        }
        self.observations_until_asking = self.observations_until_asking.saturating_sub(1);

        // Nothing more can be learned about an unreachable member.
        let is_conclusive = progress.is_known || !self.is_reachable;
        if is_conclusive && self.is_free_of_events(&progress.undrained, count_events) {
            return Step::Drained;
        }
        if self.has_advanced(progress) {
            self.size_to_beat = size(&progress.undrained);
            self.progressed_at = now;
        }
        self.last.clone_from(&progress.undrained);
        Step::Wait
    }

    pub fn has_stalled(&self, now: Duration) -> bool {
        let time_limit = if self.is_reachable { STALL_TIMEOUT } else { UNREACHABLE_TIMEOUT };
        now >= self.progressed_at + time_limit
    }

    pub fn into_undrained(self) -> Undrained {
        self.last
    }

    fn is_free_of_events(&mut self, undrained: &Undrained, count_events: impl FnOnce(&Undrained) -> u64) -> bool {
        if size(undrained) == 0 {
            return true;
        }
        // Ranges may consist of blocks without events. Counting reads headers, so it is done once, when they stand still.
        if *undrained != self.last || self.with_events.as_ref() == Some(undrained) {
            return false;
        }
        if count_events(undrained) > 0 {
            self.with_events = Some(undrained.clone());
            return false;
        }
        true
    }

    fn has_advanced(&self, progress: &Progress) -> bool {
        let has_shrunk = size(&progress.undrained) < self.size_to_beat;
        // An arriving header turns one missing block into several missing bodies, so the size may grow. A member that
        // is not paused changes the number of blocks by itself, and could keep the drain going forever.
        let has_new_headers = progress.is_paused && progress.undrained.blocks != self.last.blocks;
        has_shrunk || has_new_headers
    }
}

/// Returns the number of blocks and bodies.
fn size(undrained: &Undrained) -> u64 {
    undrained.blocks + undrained.bodies.iter().map(|(_, _, seqs)| seqs.end - seqs.start).sum::<u64>()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn left(blocks: u64) -> Progress {
        Progress { undrained: Undrained { blocks, bodies: Vec::new() }, is_known: true, is_paused: true }
    }

    /// Tries every sequence of six observations. Of the sizes 0 to 2, only 2 has events.
    #[test]
    fn a_reachable_member_is_drained_only_under_all_three_conditions() {
        let mut drained = 0;
        for sequence in 0..6u64.pow(6) {
            let mut judge = Judge::new(true);
            let mut has_asked = false;
            for digit in (0..6).map(|place| sequence / 6u64.pow(place) % 6) {
                let progress = Progress { is_known: digit < 3, ..left(digit % 3) };
                match judge.observe(&progress, Duration::ZERO, |undrained| undrained.blocks / 2) {
                    Step::Wait => {}
                    Step::AskWhoStays => has_asked = progress.is_known,
                    Step::Drained => {
                        assert!(progress.is_known && has_asked && progress.undrained.blocks < 2, "{sequence}");
                        drained += 1;
                        break;
                    }
                }
            }
        }
        assert!(drained > 0);
    }

    #[test]
    fn a_drain_that_stands_still_is_counted_once_and_asks_again() {
        let mut judge = Judge::new(true);
        let mut counts = 0;
        let mut count = |_: &Undrained| {
            counts += 1;
            7
        };
        let asked = (0..30).filter(|_| judge.observe(&left(3), Duration::ZERO, &mut count) == Step::AskWhoStays);
        assert_eq!(Vec::from_iter(asked), [0, 11, 22]);
        assert_eq!(counts, 1);
        assert!(!judge.has_stalled(STALL_TIMEOUT / 2) && judge.has_stalled(STALL_TIMEOUT));
    }

    #[test]
    fn growth_is_progress_only_while_the_member_is_paused() {
        for (blocks, is_paused, has_stalled) in [(4, false, false), (6, true, false), (6, false, true)] {
            let mut judge = Judge::new(false);
            judge.observe(&left(5), Duration::ZERO, |_| 1);
            judge.observe(&Progress { is_paused, ..left(blocks) }, UNREACHABLE_TIMEOUT, |_| 1);
            assert_eq!(judge.has_stalled(UNREACHABLE_TIMEOUT), has_stalled, "{blocks} {is_paused}");
        }
    }
}
