//! Tests of `--env-file`.

use std::path::Path;

use expect_test::expect;
use serde_json::json;
use vigil_tests::{NodeOptions, NodeProcess, clean_command};

use super::outcome;

const VARIABLES: &str = "\u{feff}# a comment\r
; another one

PLAIN = two words   # and a comment\r
export EXPORTED=a#b
SINGLE='$HOME \\n \"x\" # y'
DOUBLE=\"say \\\"hi\\\"\\n\\$5 C:\\dir\" # a comment
LINES='one
two'
CONTINUED=one \\
two
EMPTY=
REPLACED=first file
REAL=from the file
";

const SETTINGS: &str = r#"
sources:
  ingest:
    labels: {plain: "${PLAIN}", exported: "${EXPORTED}", single: "${SINGLE}", double: "${DOUBLE}", lines: "${LINES}",
      continued: "${CONTINUED}", empty: "<${EMPTY}>", replaced: "${REPLACED}", real: "${REAL}"}
"#;

fn write(dir: &Path, name: &str, text: &str) -> String {
    let file = dir.join(name);
    std::fs::write(&file, text).expect("writable");
    file.display().to_string()
}

#[test]
fn variables_reach_the_settings_and_the_real_environment_wins() {
    let place = tempfile::tempdir().expect("a place for tests");
    let settings = write(place.path(), "vigil.yaml", SETTINGS);
    let first = write(place.path(), "first.env", VARIABLES);
    let second = write(place.path(), "second.env", &format!("VIGIL_CONFIG={settings}\nREPLACED=second file"));
    let options = NodeOptions {
        arguments: vec!["--env-file".into(), first, "--env-file".into(), second],
        environment: vec![("REAL".into(), "from the environment".into())],
        ..NodeOptions::default()
    };
    let node = NodeProcess::start_with(&place.path().join("data"), &options);
    node.client().ingest("{\"message\":\"hello\"}\n");
    let query = "hello | fields plain, exported, single, double, lines, continued, empty, replaced, real";
    let expected = json!({
        "plain": "two words", "exported": "a#b", "single": "$HOME \\n \"x\" # y", "double": "say \"hi\"\n$5 C:\\dir",
        "lines": "one\ntwo", "continued": "one two", "empty": "<>", "replaced": "second file",
        "real": "from the environment",
    });
    assert_eq!(node.client().rows(query), [expected]);
    assert!(!node.printed().contains("warning"), "{}", node.printed());
}

#[test]
fn every_mistake_is_named_by_its_line_and_no_value_is_shown() {
    let place = tempfile::tempdir().expect("a place for tests");
    write(place.path(), "bad.env", "A='1\n2'\nhunter2\n1A=hunter2\nB='hunter2' x\nC=hunter2\0\n=x\nD=\"hunter2\nE=1\n");
    let check = |file: &str| {
        let mut command = clean_command();
        command.current_dir(place.path()).args(["config", "check", "--env-file", file]);
        outcome(&command.output().expect("vigil can be run"))
    };
    let (code, printed) = check("bad.env");
    assert_eq!(code, Some(3), "{printed}");
    expect![[r#"
        error: the file of variables is wrong
        bad.env:3: expected NAME=VALUE, or a comment that starts with #
        bad.env:4: a name has only letters, digits and `_`, and does not start with a digit
        bad.env:5: only a comment may follow the closing quote
        bad.env:6: a value cannot contain a NUL character
        bad.env:7: a name has only letters, digits and `_`, and does not start with a digit
        bad.env:8: the quote that starts here is never closed
    "#]]
    .assert_eq(&printed);
    let (code, printed) = check("missing.env");
    assert!(code == Some(3) && printed.contains("missing.env cannot be read"), "{printed}");
}
