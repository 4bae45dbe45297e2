//! Tracks how far this node has evaluated its logs, while its cursors and partial counts are read back.

use std::collections::{BTreeMap, VecDeque};

use vigil_detect::Rule;
use vigil_detect::finding::{Coverage, Cursor};
use vigil_detect::window::{Counts, Partial};
use vigil_model::LogId;

#[derive(Default)]
pub struct OwnProgress {
    coverage: Coverage,
    /// The partials that may reach beyond their log's cursor, oldest first. A month of the others would take gigabytes.
    ahead: BTreeMap<LogId, VecDeque<Partial>>,
}

impl OwnProgress {
    pub fn add_partial(&mut self, partial: Partial) {
        self.ahead.entry(partial.log).or_default().push_back(partial);
    }

    pub fn add_cursor(&mut self, cursor: &Cursor) {
        self.coverage.add(cursor);
        let ahead = self.ahead.entry(cursor.log).or_default();
        let passed = ahead.iter().take_while(|partial| partial.upto <= cursor.to).count();
        ahead.drain(..passed);
    }

    /// Returns the block at which evaluation continues; 0 if the log has no cursor.
    pub fn next(&self, log: &LogId) -> u64 {
        self.coverage.next(log)
    }

    /// Returns the counts that continue at the block `next`.
    pub fn resume(&self, log: LogId, next: u64, rules: &[Rule]) -> Counts {
        Counts::resume(log, next, rules, self.ahead.get(&log).into_iter().flatten())
    }
}

#[cfg(test)]
mod tests {
    use vigil_model::{Class, Epoch, EventId, Hash, RecordBuilder, Records, Timestamp};

    use super::*;

    /// Returns the partial of one event in block `seq`.
    fn partial(log: LogId, seq: u64) -> Partial {
        let (rules, _) = vigil_detect::read("t.yml", "title: t\nid: t\nquery: '*'\nwindow: 1m\nwhen: count > 0\n");
        let mut counts = Counts::new(log, seq, &rules);
        let mut records = Records::new();
        records.push(&mut RecordBuilder::new(), Timestamp(0), false).expect("small");
        let event = records.iter().flatten().next().expect("one record");
        counts.count("t", &event, EventId { log, seq, class: Class::Logs, offset: 0 }, Timestamp(0));
        counts.finish().remove(0)
    }

    #[test]
    fn only_partials_that_reach_beyond_the_cursor_are_kept() {
        let [log, other] = [1, 2].map(|epoch| LogId { epoch: Epoch([epoch; 16]), ..LogId::default() });
        let mut progress = OwnProgress::default();
        (0..4).for_each(|seq| progress.add_partial(partial(log, seq)));
        progress.add_partial(partial(other, 0));
        progress.add_cursor(&Cursor { log, from: 0, to: 2, rules: Hash::ZERO });
        let ends = |log| progress.ahead[&log].iter().map(|partial| partial.upto).collect::<Vec<_>>();
        assert_eq!((progress.next(&log), ends(log), ends(other)), (2, vec![3, 4], vec![1]));
    }
}
