//! Tests of `vigil man`.

use vigil_tests::run;

use super::outcome;

#[test]
fn commands_and_their_subcommands_get_pages_with_options_and_examples() {
    let place = tempfile::tempdir().expect("a place for tests");
    let dir = place.path().join("man/man1");
    let (code, printed) = outcome(&run(&["man", "--output", &dir.to_string_lossy()]));
    assert_eq!(code, Some(0), "{printed}");
    for (page, parts) in [
        ("vigil.1", &[".TH VIGIL 1", r"vigil\-up(1)", "EXIT STATUS", "stopped by Ctrl"][..]),
        ("vigil-up.1", &[r"\-\-data\-dir", r"\-\-env\-file", ".SH EXAMPLES", r"vigil up \-\-profile edge"]),
        ("vigil-rules-import.1", &[r"\-\-activate", r"\fBvigil\-rules\fR(1)"]),
    ] {
        let text = std::fs::read_to_string(dir.join(page)).expect(page);
        parts.iter().for_each(|part| assert!(text.contains(part), "{part} is not in {page}:\n{text}"));
    }
    let (code, printed) = outcome(&run(&["man", "--output", &dir.join("vigil.1").to_string_lossy()]));
    assert!(code == Some(1) && printed.contains("cannot write to"), "{printed}");
}
