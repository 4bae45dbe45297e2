//! Tests of a removed member's late blocks, and of a node that is told of its own removal.

use super::peers::play;
use crate::Config;

#[test]
fn late_blocks_are_reported_to_peers_until_they_are_stated() {
    let transcript = play(
        Config::default(),
        "make c 3 logs
         record b remove c 1
         restart c 3 b 1
         at 300
         wake",
    );
    assert!(transcript.contains("gossip log c: head 2, Ended(3)"), "{transcript}");
    assert!(transcript.contains("author stored blocks: c 3"), "{transcript}");
}

#[test]
fn a_report_of_removal_refuses_only_events_and_lapses_with_its_sender() {
    let transcript = play(
        Config::default(),
        "reported b
         submit 1 logs 1
         submit 2 audit 1 patient
         record c remove b 0
         announce 1 c/0
         checked 1
         persisted 1
         submit 3 logs 1 patient",
    );
    let refusals: Vec<&str> = transcript.lines().map(str::trim).filter(|line| line.starts_with("refuse")).collect();
    assert!(
        matches!(refusals[..], [only] if only.starts_with("refuse 1") && only.contains("b reports")),
        "{transcript}"
    );
}
