//! Repeats the records of long silences in this node's log.
//!
//! A silence may last a year, but a node reads only the last 30 days of findings at startup, and retention may delete
//! older ones. A repeated record has its original time, so it changes nothing on a node that still knows it.

use vigil_model::{SilenceId, Timestamp};
use vigil_respond::{Action, ActionKind, Recorded, Signature, SilenceState, Silences};

/// Interval between repetitions, and the age at which a silence is first repeated.
const REPEAT_EVERY_MS: i64 = 7 * 86_400_000;

#[derive(Default)]
pub(super) struct LongSilences {
    /// `None` until the first repetition by this process.
    repeated_at: Option<Timestamp>,
}

impl LongSilences {
    /// Returns the actions to write again now.
    pub(super) fn due(&mut self, silences: &Silences, now: Timestamp) -> Vec<Recorded> {
        if self.repeated_at.is_some_and(|at| (at..at.plus_millis(REPEAT_EVERY_MS)).contains(&now)) {
            return Vec::new();
        }
        self.repeated_at = Some(now);
        // A silence that was ended early is included: a member that was offline may still bring its creation.
        let is_long = |(_, state): &(SilenceId, &SilenceState)| {
            let made = state.made.as_ref();
            made.is_some_and(|(made, silence)| made.at.plus_millis(REPEAT_EVERY_MS) <= now && now < silence.until)
        };
        silences.iter().filter(is_long).flat_map(|(id, state)| actions(id, state)).collect()
    }
}

/// Returns the actions that make up a silence. Its ends come first, so that no crash leaves its creation alone.
fn actions(id: SilenceId, state: &SilenceState) -> impl Iterator<Item = Recorded> {
    let expired = state.expired.iter().map(move |signature| (signature, ActionKind::ExpireSilence(id)));
    let ended = state.end.iter().map(move |(at, signature)| (signature, ActionKind::EndSilence(id, *at)));
    let made = state.made.iter().map(|(signature, silence)| (signature, ActionKind::Silence(silence.clone())));
    expired.chain(ended).chain(made).map(|(signature, kind)| {
        let Signature { at, record, by, note } = signature.clone();
        Recorded { record, action: Action { at, by, note, kind } }
    })
}

#[cfg(test)]
mod tests {
    use vigil_model::{Class, EventId, LogId};
    use vigil_respond::{Incidents, Silence};

    use super::*;

    fn day(number: i64) -> Timestamp {
        Timestamp(number * Timestamp::DAY)
    }

    #[test]
    fn a_node_that_restarts_on_any_day_knows_the_same_silences() {
        let silence = |host: &str, until| Silence {
            tests: vec![format!("host={host}").parse().expect("a matcher")],
            from: day(0),
            until: day(until),
        };
        let kinds = [
            ActionKind::Silence(silence("short", 3)),
            ActionKind::Silence(silence("long", 90)),
            ActionKind::Silence(silence("shortened", 90)),
            ActionKind::EndSilence(silence("shortened", 90).id(day(0)), day(50)),
            ActionKind::Silence(silence("expired", 90)),
            ActionKind::ExpireSilence(silence("expired", 90).id(day(0))),
        ];
        let recorded = |(seq, kind)| Recorded {
            record: EventId { log: LogId::default(), seq, class: Class::Findings, offset: 0 },
            action: Action { at: day(0), by: "operator".to_owned(), note: "repair".to_owned(), kind },
        };
        // Each record with the day on which it was written.
        let mut log: Vec<(i64, Recorded)> = (0..).zip(kinds).map(|action| (0, recorded(action))).collect();
        let read_since = |log: &[(i64, Recorded)], since: i64| {
            let mut incidents = Incidents::default();
            log.iter().filter(|(written, _)| *written >= since).for_each(|(_, action)| incidents.act(action.clone()));
            incidents.silences().clone()
        };
        let (all, mut long_silences) = (read_since(&log, 0), LongSilences::default());
        for today in 0..120 {
            let known = read_since(&log, today - 30);
            assert_eq!(known.active(day(today)), all.active(day(today)), "day {today}");
            log.extend(long_silences.due(&known, day(today)).into_iter().map(|action| (today, action)));
        }
        assert_eq!(log.len(), 6 + 12 * 5, "once a week, until they are over");
    }
}
