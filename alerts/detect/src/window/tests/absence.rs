//! Absence rules wait for shippers after the node's own outage, and their episodes end with their condition.

use vigil_model::{Episode, Timestamp};

use super::given::{BEGIN, HOUR, SECOND, counted, event, last_seen, log, when};
use crate::Rule;
use crate::window::{Outage, Partial, Windows};

fn at(second: i64) -> Timestamp {
    Timestamp(BEGIN + second * SECOND)
}

/// A node with one rule on windows of a minute, which has seen a heartbeat in the first.
struct Node {
    rules: [Rule; 1],
    windows: Windows,
    beats: u8,
}

impl Node {
    fn new(condition: &str) -> Node {
        let rules = [when(&format!("window: 1m\nwhen: {condition}"))];
        let mut node = Node { windows: Windows::new(&rules, at(0)), rules, beats: 0 };
        node.beat(10);
        node
    }

    fn beat(&mut self, second: i64) {
        self.beats += 1;
        for partial in counted(&self.rules, &[event(second * SECOND, &[])]) {
            self.windows.add(&Partial { log: log(1, self.beats), ..partial });
        }
    }

    fn changes(&mut self, second: i64) -> Vec<Episode> {
        self.windows.judge(at(second), &last_seen(&[(1, HOUR)]))
    }

    fn endings(&mut self, second: i64) -> Vec<Option<Timestamp>> {
        self.changes(second).iter().map(|episode| self.windows.lifecycle(episode)?.occurrence?.ended).collect()
    }
}

#[test]
fn events_that_are_resent_after_an_outage_prevent_the_incident() {
    let mut node = Node::new("count < 1");
    node.windows.note_outage(Outage { from: at(50), until: at(160) });
    assert_eq!(node.changes(189), []);
    node.beat(70);
    assert_eq!(node.changes(190), []);
}

#[test]
fn a_host_that_stays_silent_is_reported_when_the_grace_after_the_last_outage_ends() {
    let mut node = Node::new("count < 1");
    node.windows.note_outage(Outage { from: at(50), until: at(160) });
    node.windows.note_outage(Outage { from: at(165), until: at(170) });
    assert_eq!(node.changes(199), []);
    assert_eq!(node.changes(200).len(), 1);
}

#[test]
fn a_node_that_was_down_reports_the_same_episode_as_one_that_kept_running() {
    let mut restarted = Node::new("count < 1");
    restarted.windows.note_outage(Outage { from: at(50), until: at(160) });
    assert_eq!(restarted.changes(200), Node::new("count < 1").changes(200));
}

#[test]
fn a_restart_does_not_hide_an_absence_from_before_it() {
    let mut node = Node::new("count < 1");
    node.windows.note_outage(Outage { from: at(155), until: at(400) });
    assert_eq!(node.changes(400)[0].to, at(120));
}

#[test]
fn an_event_that_overtakes_the_backlog_ends_no_episode() {
    let mut node = Node::new("count >= 1\nkeep_firing_for: 0s");
    assert_eq!(node.endings(20), [None]);
    node.windows.note_outage(Outage { from: at(50), until: at(250) });
    node.beat(251);
    let endings = node.endings(252);
    assert!(!endings.is_empty() && endings.iter().all(Option::is_none), "{endings:?}");
    assert_eq!(node.endings(340).first(), Some(&Some(at(120))), "no backlog has come");
}

#[test]
fn an_absence_ends_as_soon_as_the_host_returns() {
    for condition in ["count < 1", "count = 0"] {
        let mut node = Node::new(condition);
        assert_eq!(node.endings(150), [None]);
        node.beat(190);
        assert_eq!(node.endings(191), [Some(at(190))]);
        assert_eq!(node.endings(210), [Some(at(190))], "the last silent window does not reopen it");
        assert_eq!(node.endings(330), [None], "the next silence is a new episode");
    }
}

#[test]
fn a_low_count_ends_only_when_it_is_high_enough() {
    let mut node = Node::new("count < 2");
    assert_eq!(node.endings(150), [None]);
    node.beat(151);
    assert_eq!(node.endings(152), []);
    node.beat(153);
    assert_eq!(node.endings(154), [Some(at(151))]);
}

#[test]
fn an_incident_about_events_that_did_happen_waits_for_a_person() {
    let mut node = Node::new("count >= 2 and < 10");
    [70, 71, 130].into_iter().for_each(|second| node.beat(second));
    assert_eq!(node.endings(400), [None]);
}
