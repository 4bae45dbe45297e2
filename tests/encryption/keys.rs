//! Tests that a wrong or missing key is refused with a reason before anything is modified, and that keys can be
//! replaced.

use std::path::Path;
use std::process::Output;

use vigil_tests::{NodeOptions, NodeProcess, run};

use super::{files, key, start};

/// Tries to start a node, which must refuse.
fn refused(dir: &Path, settings: &Path) -> String {
    let arguments = vec!["--config".to_owned(), settings.to_string_lossy().into_owned()];
    NodeProcess::refused(dir, &NodeOptions { arguments, ..NodeOptions::default() })
}

fn errors(output: &Output) -> String {
    String::from_utf8_lossy(&output.stderr).into_owned()
}

#[test]
fn only_the_right_key_opens_a_directory_and_nothing_is_touched_before() {
    let place = tempfile::tempdir().expect("a place for tests");
    let dir = place.path().join("data");
    let settings = place.path().join("vigil.yaml");
    let node = start(&dir, &key(7));
    node.client().ingest("{\"message\":\"one\"}\n");
    node.stop();
    let before = files(&dir);

    std::fs::write(&settings, "").expect("writable");
    assert!(refused(&dir, &settings).contains("is encrypted, and no key was given"));
    let file = place.path().join("disk.key");
    std::fs::write(&settings, format!("storage:\n  encryption: {{key_file: {}}}\n", file.display())).expect("writable");
    std::fs::write(&file, key(8)).expect("writable");
    assert!(refused(&dir, &settings).contains("the key that was given is"));
    std::fs::write(&file, "secret").expect("writable");
    assert!(refused(&dir, &settings).contains("holds no key"));
    assert!(files(&dir) == before, "nothing was touched");

    let kept = std::fs::read(dir.join("encryption.json")).expect("it is there");
    std::fs::remove_file(dir.join("encryption.json")).expect("it is there");
    std::fs::write(&file, key(7)).expect("writable");
    assert!(refused(&dir, &settings).contains("encryption.json, which has its keys, is gone"));
    std::fs::write(dir.join("encryption.json"), kept).expect("writable");
    assert_eq!(start(&dir, &key(7)).client().count("one"), 1);
}

#[test]
fn a_new_key_takes_the_place_of_the_old_one_and_old_events_stay() {
    let place = tempfile::tempdir().expect("a place for tests");
    let dir = place.path().join("data");
    let path = |name: &str| place.path().join(name).to_string_lossy().into_owned();
    let old = path("old.key");
    let new = path("new.key");
    let data = path("data");
    let made = run(&["encryption", "key"]);
    std::fs::write(&new, &made.stdout).expect("writable");
    std::fs::write(&old, key(7)).expect("writable");
    let new_key = String::from_utf8(made.stdout).expect("a text");

    let node = start(&dir, &key(7));
    node.client().ingest("{\"message\":\"one\"}\n");
    node.stop();
    let rotated = run(&["encryption", "rotate", "--data-dir", &data, "--key", &old, "--new-key", &new]);
    assert_eq!(rotated.status.code(), Some(0), "{}", errors(&rotated));
    let again = run(&["encryption", "renew", "--data-dir", &data, "--key", &old]);
    assert_eq!(again.status.code(), Some(3), "{}", errors(&again));
    let renewed = run(&["encryption", "renew", "--data-dir", &data, "--key", &new]);
    assert_eq!(renewed.status.code(), Some(0), "{}", errors(&renewed));

    let node = start(&dir, new_key.trim());
    node.client().ingest("{\"message\":\"two\"}\n");
    node.stop();
    let node = start(&dir, new_key.trim());
    assert_eq!((node.client().count("one"), node.client().count("two")), (1, 1));
}
