//! Tests of exporting query results in formats for other programs.

use std::path::Path;
use std::process::{Command, Output};

use vigil_tests::{NodeProcess, vigil_bin};

use crate::events;

fn export(node: &NodeProcess, query: &str, file: &Path) -> Output {
    let mut command = Command::new(vigil_bin());
    command.arg("export").arg(query).arg("--file").arg(file).args(["--url", &node.url]);
    command.output().expect("vigil can be run")
}

#[test]
fn every_row_is_in_the_file_whatever_its_format() {
    let place = tempfile::tempdir().expect("a place for tests");
    let node = NodeProcess::start(&place.path().join("data"));
    events::fill(&node, 12_000);
    let lines = |name: &str| {
        let file = place.path().join(name);
        let output = export(&node, "service:payments", &file);
        assert_eq!(output.status.code(), Some(0), "{}", String::from_utf8_lossy(&output.stderr));
        std::fs::read(&file).expect("the file is there")
    };
    let count = node.client().count("service:payments") as usize;
    let newlines = |bytes: &[u8]| bytes.iter().filter(|byte| **byte == b'\n').count();
    assert_eq!(newlines(&lines("rows.ndjson")), count);
    assert_eq!(newlines(&lines("rows.csv")), count + 1, "a head, and no message has a line end");
    let parquet = lines("rows.parquet");
    assert!(parquet.starts_with(b"PAR1") && parquet.ends_with(b"PAR1"));
    assert!(lines("rows.xlsx").starts_with(b"PK"), "a zip");
    let left: Vec<_> = std::fs::read_dir(place.path()).expect("the place").flatten().map(|e| e.file_name()).collect();
    assert!(left.iter().all(|name| !name.to_string_lossy().starts_with('.')), "nothing is left over: {left:?}");
}

/// Returns every event as text, without what differs between nodes: its id, and whether its time was assumed.
fn events_of(node: &NodeProcess) -> Vec<String> {
    let own = |mut row: serde_json::Value| {
        let columns = row.as_object_mut().expect("a row is an object");
        columns.retain(|name, _| !["_id", "_time_assumed"].contains(&name.as_str()));
        row.to_string()
    };
    let mut all: Vec<String> = node.client().rows("*").into_iter().map(own).collect();
    all.sort();
    all
}

#[test]
fn what_was_exported_comes_back_with_its_types_and_times() {
    let place = tempfile::tempdir().expect("a place for tests");
    let node = NodeProcess::start(&place.path().join("data"));
    events::fill(&node, 3_000);
    // Strings that look like other types, and cells that need quotes.
    node.client().ingest(
        r#"{"_time":"2026-01-31T12:00:00.123456789Z","code":"007","version":"1.10","five":"5","n":5,"flag":"true","ok":true,"x":0.25,"huge":1e20,"none":"","message":"a, \"b\"\nc"}"#,
    );
    let before = events_of(&node);
    assert_eq!(before.len(), 3_001);
    for name in ["rows.ndjson", "rows.csv", "rows.parquet"] {
        let file = place.path().join(name);
        assert_eq!(export(&node, "*", &file).status.code(), Some(0), "{name}");
        let other = NodeProcess::start(&place.path().join(name).with_extension(format!("{name}.data")));
        let taken = vigil_tests::run(&["ingest", &file.to_string_lossy(), "--url", &other.url]);
        assert_eq!(taken.status.code(), Some(0), "{name}: {}", String::from_utf8_lossy(&taken.stderr));
        let after = events_of(&other);
        let differs = before.iter().zip(&after).find(|(before, after)| before != after);
        assert_eq!((differs, after.len()), (None, before.len()), "{name}");
    }
}

#[test]
fn a_damaged_table_is_refused() {
    let place = tempfile::tempdir().expect("a place for tests");
    let node = NodeProcess::start(&place.path().join("data"));
    let torn = place.path().join("torn.parquet");
    std::fs::write(&torn, "PAR1 and no more").expect("written");
    let refused = vigil_tests::run(&["ingest", &torn.to_string_lossy(), "--url", &node.url]);
    let output_text = String::from_utf8_lossy(&refused.stderr);
    assert!(!refused.status.success() && output_text.contains("cannot read"), "{output_text}");
}

#[test]
fn an_existing_file_is_not_overwritten() {
    let place = tempfile::tempdir().expect("a place for tests");
    let node = NodeProcess::start(&place.path().join("data"));
    let file = place.path().join("rows.csv");
    std::fs::write(&file, "mine").expect("written");
    let output = export(&node, "*", &file);
    assert_eq!(output.status.code(), Some(2));
    assert!(String::from_utf8_lossy(&output.stderr).contains("--force"));
    assert_eq!(std::fs::read_to_string(&file).expect("read"), "mine");
}
