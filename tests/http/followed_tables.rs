//! Tests that the later rows of a followed table keep their columns.

use std::io::Write;
use std::time::Duration;

use serde_json::json;
use vigil_tests::{NodeOptions, NodeProcess, eventually, throughout};

#[test]
fn rows_keep_their_columns_after_a_pause_and_a_restart() {
    let place = tempfile::tempdir().expect("a directory");
    let at = |name: &str| place.path().join(name);
    let source =
        |format: &str| format!("  {format}: {{input: file, paths: ['{}'], format: {format}}}\n", at(format).display());
    std::fs::write(at("vigil.yaml"), format!("sources:\n{}{}", source("csv"), source("auto"))).expect("a file");
    let arguments = vec!["--config".to_owned(), at("vigil.yaml").display().to_string()];
    let start = || {
        NodeProcess::start_with(&at("data"), &NodeOptions { arguments: arguments.clone(), ..NodeOptions::default() })
    };
    let append = |text: &str| {
        for name in ["csv", "auto"] {
            let mut file = std::fs::File::options().create(true).append(true).open(at(name)).expect("a file");
            file.write_all(text.as_bytes()).expect("writable");
        }
    };
    let rows = |range: std::ops::Range<u64>| -> String {
        range.map(|n| format!("2026-01-01T10:00:{n:02}Z,user{n},{n}\n")).collect()
    };

    append(&format!("time,user,n\n{}", rows(0..5)));
    let node = start();
    eventually("the first rows are read", || node.client().count("*") == 10);
    // A table that has not grown for five seconds counts as complete.
    throughout(Duration::from_secs(7), "no row is read again", || node.client().count("*") == 10);
    append(&rows(5..8));
    eventually("the rows after the pause are read", || node.client().count("*") >= 14);
    node.stop();
    append(&rows(8..11));
    let node = start();
    eventually("the rows after the restart are read", || node.client().count("*") >= 22);
    let counted = node.client().rows("* | stats count() as rows, count_uniq(user) as users, sum(n) as sum");
    assert_eq!(counted, [json!({"rows": 22, "users": 11, "sum": 110})]);
}
