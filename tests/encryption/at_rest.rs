//! Tests that an ingested word is found by queries but appears nowhere on disk.

use vigil_tests::{NodeProcess, accepted, eventually, files_with, unsettled};

use super::{encryption, files, key, start};

const BEFORE: &str = "quxblorfzanthe";
const AFTER: &str = "wyvprantolkmub";

fn take_in(node: &NodeProcess, word: &str) {
    node.client().ingest(&format!("{{\"message\":\"{word}\"}}\n"));
    node.wait_indexed();
}

#[test]
fn no_file_holds_events_in_plain_text() {
    let place = tempfile::tempdir().expect("a place for tests");
    let dir = place.path().join("data");
    let node = NodeProcess::start(&dir);
    take_in(&node, BEFORE);
    assert_eq!(encryption(&node), "off");
    node.stop();
    assert!(!files_with(&dir, BEFORE).is_empty(), "else this test would prove nothing");

    // The first start with a key encrypts the existing data.
    let _unsettled = unsettled("an event arrives while the existing data is encrypted");
    let node = start(&dir, &key(7));
    take_in(&node, AFTER);
    eventually("all data is encrypted", || accepted(encryption(&node), |state| state == "on"));
    let check = |node: &NodeProcess| {
        node.wait_indexed();
        for word in [BEFORE, AFTER] {
            assert_eq!(node.client().count(word), 1, "{word}");
            assert_eq!(files_with(&dir, word), Vec::<std::path::PathBuf>::new(), "{word}");
        }
    };
    check(&node);
    node.kill();
    let node = start(&dir, &key(7));
    check(&node);
    node.stop();

    std::fs::remove_dir_all(dir.join("index")).expect("the index is there");
    let node = start(&dir, &key(7));
    check(&node);
    node.stop();
    assert!(files(&dir.join("index")).len() > 1, "it was rebuilt");
    check(&start(&dir, &key(7)));
}
