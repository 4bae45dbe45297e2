//! Tests of pulled blocks that come with a summary of the waived blocks before them.

use super::peers::play;
use crate::Config;

/// Pulls the first two blocks of `author`, and then block 9 with a waiver by `signer`. Returns the transcript.
fn pull_past_waiver(set_up: &str, author: char, signer: char, then: &str) -> String {
    let script = format!(
        "{set_up}
         make {author} 20 logs
         pull 5 {author} 0 4
         pulled 1 5 {author}/0
         pulled 2 5 {author}/1
         pulled 3 5 {author}/9 waiver {signer}
         {then}"
    );
    play(Config::default(), &script)
}

const CHECK_ALL: &str = "checked 1 \n checked 2 \n checked 3";

#[test]
fn the_authors_waiver_leads_past_the_end_of_the_pull() {
    let transcript = pull_past_waiver("", 'c', 'c', &format!("{CHECK_ALL} \n persisted 3"));
    assert!(transcript.contains("store 3 as c/9") && transcript.contains("log c: head 9"), "{transcript}");
}

#[test]
fn another_members_waiver_counts_only_for_an_author_that_is_not_a_full_member() {
    let refused = pull_past_waiver("", 'c', 'b', "");
    assert!(refused.contains("(offer 2)") && !refused.contains("(offer 3)"), "{refused}");
    for (set_up, author) in [("record b remove c 20", 'c'), ("record b restricted d", 'd')] {
        let taken = pull_past_waiver(&format!("{set_up} \n restart b 1"), author, 'b', CHECK_ALL);
        assert!(taken.contains(&format!("store 3 as {author}/9")), "{taken}");
    }
}

#[test]
fn a_strangers_waiver_never_counts() {
    let transcript = pull_past_waiver("record b remove c 20 \n restart b 1", 'c', 'e', "");
    assert!(transcript.contains("(offer 2)") && !transcript.contains("(offer 3)"), "{transcript}");
}

#[test]
fn a_restricted_member_cannot_waive_its_own_blocks() {
    let script = "record b restricted d \n restart b 1 \n make d 20 logs
         pull 5 d 0 4
         pulled 1 5 d/0 by d
         pulled 2 5 d/9 by d waiver d";
    let transcript = play(Config::default(), script);
    assert!(transcript.contains("(offer 1)") && !transcript.contains("(offer 2)"), "{transcript}");
}

#[test]
fn a_log_that_ends_among_waived_blocks_is_fetched_to_its_end() {
    let transcript = pull_past_waiver("record b remove c 6 \n restart b 1", 'c', 'c', CHECK_ALL);
    assert!(transcript.contains("store 3 as c/9"), "{transcript}");
}
