//! Tests that a backup of a damaged log does not replace a sound one, and that an interrupted restore is not mistaken
//! for a node.

use std::path::{Path, PathBuf};

use vigil_tests::{NodeOptions, NodeProcess, run};

use crate::archive::redundancy;

fn backup(node: &NodeProcess, to: &Path) -> std::process::Output {
    run(&["--url", &node.url, "backup", to.to_str().expect("a plain path"), "--keep", "1"])
}

fn restore(from: &Path, to: &Path) -> std::process::Output {
    run(&["restore", from.to_str().expect("a plain path"), "--data-dir", to.to_str().expect("a plain path")])
}

fn backups(dir: &Path) -> Vec<PathBuf> {
    std::fs::read_dir(dir).expect("a directory").map(|entry| entry.expect("readable").path()).collect()
}

#[test]
fn the_last_sound_backup_stays_when_the_log_is_damaged() {
    let place = tempfile::tempdir().expect("a place for tests");
    let dir = place.path().join("data");
    let outside = place.path().join("backups");
    let node = NodeProcess::start(&dir);
    for n in 0..20u64 {
        let line = |k: u64| format!("{{\"n\":{k},\"message\":\"{:016x}\"}}\n", k.wrapping_mul(0x9e37_79b9_7f4a_7c15));
        node.client().ingest(&(n * 1_000..(n + 1) * 1_000).map(line).collect::<String>());
    }
    assert_eq!(node.stop().code, Some(0));
    let node = NodeProcess::start(&dir);
    let made = backup(&node, &outside);
    assert_eq!(made.status.code(), Some(0), "{made:?}");
    let sound = redundancy(&node);
    assert_eq!(node.stop().code, Some(0));

    let files = std::fs::read_dir(dir.join("log")).expect("a log").map(|entry| entry.expect("readable").path());
    let sorted = files.filter(|path| path.extension().is_some_and(|ending| ending == "sst"));
    let largest = sorted.max_by_key(|path| std::fs::metadata(path).expect("there").len()).expect("some are there");
    let mut bytes = std::fs::read(&largest).expect("readable");
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    // Replace the file instead of overwriting it, because the backup shares the original.
    std::fs::remove_file(&largest).expect("it is there");
    std::fs::write(&largest, bytes).expect("writable");
    let node = NodeProcess::start(&dir);
    let made = backup(&node, &outside);
    assert_eq!(made.status.code(), Some(7), "{made:?}");
    assert!(String::from_utf8_lossy(&made.stderr).contains("may be damaged"), "{made:?}");
    assert_eq!(backups(&outside).len(), 2, "nothing was removed");
    assert_eq!(redundancy(&node)["backup_path"], sound["backup_path"], "a doubtful one is not counted on");
    assert_eq!(redundancy(&node)["events"], 20_000, "one damaged block does not hide its log");
    let alone = backup(&node, &place.path().join("elsewhere"));
    assert_eq!(alone.status.code(), Some(7), "it is found without an earlier backup: {alone:?}");

    let restored = restore(&outside, &place.path().join("restored"));
    assert_eq!(restored.status.code(), Some(7), "{restored:?}");
    assert!(String::from_utf8_lossy(&restored.stderr).contains(sound["backup_path"].as_str().unwrap()), "{restored:?}");
}

#[test]
fn an_interrupted_restore_does_not_start_as_a_new_node() {
    let place = tempfile::tempdir().expect("a place for tests");
    let dir = place.path().join("data");
    std::fs::create_dir_all(dir.join("log.restoring")).expect("writable");
    let output_text = NodeProcess::refused(&dir, &NodeOptions::default());
    assert!(output_text.contains("not finished") && output_text.contains("vigil restore"), "{output_text}");

    let node = NodeProcess::start(&place.path().join("source"));
    let outside = place.path().join("backups");
    node.client().ingest("{\"message\":\"kept\"}\n");
    assert!(backup(&node, &outside).status.success());
    std::fs::write(dir.join("log.restoring/CURRENT"), "MANI").expect("writable");
    std::fs::write(dir.join("letter.txt"), "").expect("writable");
    assert_eq!(restore(&outside, &dir).status.code(), Some(2), "other files are never removed");
    std::fs::remove_file(dir.join("letter.txt")).expect("it is there");
    assert!(restore(&outside, &dir).status.success());
    assert_eq!(NodeProcess::start(&dir).client().count("kept"), 1);
}
