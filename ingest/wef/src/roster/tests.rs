//! Tests which machines the warnings name, and when.

use std::time::Duration;

use super::*;
use crate::limits::WARNINGS_MAX;
use crate::{Bookmark, Settings, query};

struct Scene {
    roster: Roster,
    settings: Settings,
    now: Timestamp,
}

fn key(name: &str) -> MachineKey {
    MachineKey { name: name.to_owned(), subject: Vec::new() }
}

impl Scene {
    /// The subscriptions are named by their index.
    fn new(subscriptions: &[(&[&str], &str)]) -> Scene {
        let subscription = |(index, (channels, xpath)): (usize, &(&[&str], &str))| {
            let clauses = query::selects(channels, xpath);
            Subscription { name: index.to_string(), query: String::new(), is_filtered: true, clauses }
        };
        let subscriptions = subscriptions.iter().enumerate().map(subscription).collect();
        let settings = Settings { subscriptions, ..Settings::default() };
        Scene { roster: Roster::default(), settings, now: Timestamp(0) }
    }

    fn offer(&mut self, machine: &str) -> usize {
        self.roster.offer(&key(machine), &self.settings.subscriptions, self.now).len()
    }

    fn hear(&mut self, machine: &str, subscription: usize, channels: &[&str]) {
        self.hear_record(machine, subscription, channels, 1);
    }

    fn hear_record(&mut self, machine: &str, subscription: usize, channels: &[&str], record: u64) {
        let bookmark =
            channels.iter().map(|name| format!("<Bookmark Channel='{name}' RecordId='{record}'/>")).collect();
        let subscription = &self.settings.subscriptions[subscription];
        self.roster.hear(&key(machine), subscription, Some(&Bookmark(bookmark).positions().unwrap()), self.now);
    }

    fn end(&mut self, machine: &str, ending: &Ending) {
        self.roster.end(&key(machine), &self.settings.subscriptions[0], ending, self.now);
    }

    fn pass(&mut self, minutes: u64) {
        self.now = self.now.plus(Duration::from_secs(60 * minutes));
    }

    /// Returns the warnings without their advice.
    fn warnings(&self) -> Vec<String> {
        let warnings = self.roster.warnings(&self.settings, self.now);
        warnings.iter().map(|warning| warning.split(';').next().unwrap().replace("subscription ", "")).collect()
    }
}

#[test]
fn a_channel_is_reported_until_it_is_in_the_bookmark() {
    let mut scene = Scene::new(&[(&["Setup", "Security"], "*")]);
    scene.hear("a", 0, &["setup"]);
    scene.hear("b", 0, &[]);
    let expected = ["`0`: no event of Security has come from a, b", "`0`: no event of Setup has come from b"];
    assert_eq!(scene.warnings(), expected);
    scene.hear("a", 0, &["Setup", "Security"]);
    assert_eq!(scene.warnings()[0], "`0`: no event of Security has come from b");
    scene.pass(24 * 60);
    assert!(scene.warnings().is_empty(), "the machines may be gone");
}

#[test]
fn security_is_reported_if_it_stands_still_while_its_machine_runs() {
    let mut scene = Scene::new(&[(&["Setup", "Security"], "*"), (&["Security"], "*[rare]")]);
    let beat_after = |scene: &mut Scene, minutes, record| {
        scene.pass(minutes);
        scene.hear_record("a", 0, &["Setup", "Security"], record);
        scene.hear("a", 1, &["Security"]);
    };
    beat_after(&mut scene, 0, 7);
    beat_after(&mut scene, 3 * 24 * 60, 7);
    assert!(scene.warnings().is_empty(), "it was switched off");
    (0..11 * 12).for_each(|_| beat_after(&mut scene, 5, 7));
    assert_eq!(scene.warnings(), ["`0`: Security has stopped on a"]);
    beat_after(&mut scene, 5, 8);
    assert!(scene.warnings().is_empty());
}

#[test]
fn an_optional_channel_may_be_missing() {
    let mut scene = Scene::new(&[(&["Setup", "Sysmon"], "*"), (&["Sysmon"], "*")]);
    scene.offer("a");
    scene.pass(60);
    scene.hear("a", 0, &[]);
    assert_eq!(scene.warnings().len(), 3);
    scene.settings.optional_channels.push("sysmon".to_owned());
    assert_eq!(scene.warnings(), ["`0`: no event of Setup has come from a"]);
}

#[test]
fn a_filter_excuses_a_channel_unless_security_may_be_unreadable() {
    let mut scene = Scene::new(&[(&["Application", "Security"], "*[rare]"), (&["Security"], "*[common]")]);
    scene.hear("a", 0, &[]);
    assert_eq!(scene.warnings(), ["`0`: no event of Security has come from a"]);
    scene.hear("a", 1, &["Security"]);
    assert!(scene.warnings().is_empty());
}

#[test]
fn a_subscription_must_begin_and_go_on_while_its_machine_does() {
    let mut scene = Scene::new(&[(&["A"], "*"), (&["B"], "*")]);
    assert_eq!([scene.offer("a"), scene.offer("a")], [2, 0]);
    scene.hear("a", 0, &["A"]);
    scene.pass(10);
    assert!(scene.warnings().is_empty());
    scene.pass(1);
    assert_eq!(scene.warnings(), ["`1`: it was offered to a, but has not begun"]);
    scene.hear("a", 1, &["B"]);
    scene.pass(60);
    assert!(scene.warnings().is_empty(), "the machine is switched off");
    scene.hear("a", 1, &["B"]);
    assert!(scene.warnings().is_empty(), "it has only just woken up");
    scene.pass(11);
    scene.hear("a", 1, &["B"]);
    assert_eq!(scene.warnings(), ["`0`: it has fallen silent on a, which the node still hears from"]);
    scene.settings.subscriptions.remove(0);
    assert!(scene.warnings().is_empty());
}

#[test]
fn a_failure_lasts_until_the_next_message_and_a_shutdown_is_none() {
    let mut scene = Scene::new(&[(&["A"], "*")]);
    scene.end("a", &Ending::Failure("no\naccess".to_owned()));
    scene.offer("a");
    scene.offer("b");
    scene.end("b", &Ending::Shutdown(String::new()));
    scene.pass(60);
    assert_eq!(scene.warnings(), ["`0`: it has failed on a: no access"]);
    scene.hear("a", 0, &["A"]);
    assert!(scene.warnings().is_empty());
}

#[test]
fn machines_and_warnings_are_bounded() {
    let mut scene = Scene::new(&[(&["A"], "*")]);
    for number in 0..=MACHINES_MAX {
        scene.now.0 += 1;
        scene.hear(&format!("{number:05}"), 0, &[]);
    }
    let expected =
        format!("`0`: no event of A has come from 00001, 00002, 00003, 00004, 00005 and {} more", MACHINES_MAX - 5);
    assert_eq!(scene.warnings(), [expected]);
    for number in 1..=WARNINGS_MAX {
        scene.end(&format!("{number:05}"), &Ending::Failure(number.to_string()));
    }
    assert_eq!(scene.warnings()[WARNINGS_MAX..], ["further problems of its machines: 1"]);
}
