//! Tests of OpenStack's logs, whose tracebacks have a header on every line.

use vigil_ingest::Format;

use crate::files::{check, events};

const HEADER: &str = "2026-08-01 12:00:01.200 2931 ERROR nova.compute.manager";
const REQUEST: &str = "req-00000000-1111-4222-8333-444444444444";
const TRACEBACK: [&str; 6] =
    ["Traceback (most recent call last):", "  File \"a.py\", line 1, in b", "    c()", "DBError: no", "[SQL: x]", ""];

fn lines(header: &str, texts: &[&str]) -> String {
    texts.iter().map(|text| format!("{header} {text}\n")).collect()
}

fn failure() -> String {
    lines(HEADER, &[&format!("[{REQUEST} ann shop - - -] Build failed")]) + &lines(HEADER, &TRACEBACK)
}

#[test]
fn a_traceback_belongs_to_its_failure() {
    for format in [Format::Detect, Format::Log] {
        let events = events(format, &failure().repeat(30));
        assert_eq!(events.len(), 30, "{events:?}");
        assert!(events[0].contains(r"Build failed\nTraceback (most recent call last):\n  File "), "{}", events[0]);
        assert!(events[0].contains(r"DBError: no\n[SQL: x]) "), "{}", events[0]);
    }
    let of_instance =
        lines(HEADER, &["[-] [instance: 7] Failed"]) + &lines(&format!("{HEADER} [instance: 7]"), &TRACEBACK);
    check(Format::Detect, &of_instance, &["Failed DBError"]);
}

#[test]
fn other_events_of_the_same_millisecond_stay_apart() {
    for context in ["[-]", "[None req-1 ann]", "[req-1 ann]", "[- - - - -]"] {
        check(Format::Detect, &(failure() + &lines(HEADER, &[&format!("{context} Next")])), &["DBError", "Next"]);
    }
    check(Format::Detect, &lines(HEADER, &["[-] One", "Two", "  Three"]), &["One", "Two", "Three"]);
    check(Format::Detect, &lines(HEADER, &["One", TRACEBACK[0], "Two"]), &["One", "Traceback", "Two"]);
    for other in [HEADER.replace("2931", "2932"), HEADER.replace(".200", ".201"), format!("{HEADER}s")] {
        check(Format::Detect, &(failure() + &lines(&other, &["Next"])), &["DBError", "Next"]);
    }
}

#[test]
fn the_id_of_the_request_is_a_field() {
    let global = REQUEST.replace('0', "9");
    for context in [format!("{REQUEST} ann"), format!("None {REQUEST} ann"), format!("{global} {REQUEST}")] {
        check(
            Format::Detect,
            &lines(HEADER, &[&format!("[{context}] Done")]),
            &[&format!("request_id=Str({REQUEST})")],
        );
    }
    for text in ["[-] Done".to_owned(), "[req-queue] Done".to_owned(), format!("[-] Waiting for {REQUEST}")] {
        assert!(!events(Format::Detect, &lines(HEADER, &[&text]))[0].contains("request_id"), "{text}");
    }
}
