//! Tests that every event of a rotating log arrives intact and exactly once, whatever rotation does to its file.

use std::fs::{self, File};
use std::os::unix::fs::{FileExt, MetadataExt};
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use vigil_ingest::{DecoderConfig, Format, Multiline, Rule, Source};
use vigil_ingest_tokio::Intake;

use crate::file::{Files, gzip};
use crate::{RecordingIntake, TestSource, lines, until};

pub(crate) fn with(files: &Files, glob: &str, format: Format, multiline: bool) -> Source {
    let source = files.source(glob, false);
    let multiline = multiline.then_some(Multiline { rule: Rule::Indent, lines: 100 });
    Source { decoder_config: DecoderConfig { format, multiline, ..source.decoder_config }, ..source }
}

pub(crate) fn messages(kept: &RecordingIntake) -> Vec<(String, usize)> {
    kept.texts("message").into_iter().collect()
}

pub(crate) fn once(texts: &[&str]) -> Vec<(String, usize)> {
    texts.iter().map(|text| ((*text).to_owned(), 1)).collect()
}

pub(crate) fn copy_and_truncate(files: &Files, from: &str, to: &str) {
    fs::copy(files.path(from), files.path(to)).expect("it is there");
    File::options().write(true).open(files.path(from)).expect("ours").set_len(0).expect("ours");
}

pub(crate) fn rename(files: &Files, from: &str, to: &str) {
    fs::rename(files.path(from), files.path(to)).expect("it is there");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_writer_that_keeps_its_offset_leaves_nuls_that_are_no_text() {
    let files = Files::new();
    let kept = RecordingIntake::new();
    files.append("app.log", "");
    let writer = File::options().write(true).open(files.path("app.log")).expect("ours");
    let at = files.start("app.log*", &kept).await;
    // Reading a hole of this size would exceed the test's time limit.
    let mut offset = 64 << 30;
    for part in 0..3 {
        let text = lines(part * 100..(part + 1) * 100);
        // The middle line arrives in two pieces.
        let (first, second) = text.split_at(text.len() / 2);
        writer.write_all_at(first.as_bytes(), offset).expect("there is room");
        writer.write_all_at(second.as_bytes(), offset + first.len() as u64).expect("there is room");
        offset += text.len() as u64;
        kept.until((part + 1) * 100).await;
        writer.set_len(0).expect("ours");
    }
    at.stop().await;
    kept.assert_all(300);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn text_in_room_that_was_reserved_is_read_when_it_comes() {
    let files = Files::new();
    let kept = RecordingIntake::new();
    files.append("app.log", "one\n");
    let writer = File::options().write(true).open(files.path("app.log")).expect("ours");
    writer.set_len(1 << 30).expect("ours");
    let at = files.start("app.log", &kept).await;
    kept.until(1).await;
    writer.write_all_at(b"two\nthr", 4).expect("there is room");
    kept.until(2).await;
    writer.write_all_at(b"ee\n", 11).expect("there is room");
    kept.until(3).await;
    at.stop().await;
    assert_eq!(messages(&kept), once(&["one", "three", "two"]));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_short_log_that_is_copied_and_truncated_comes_once() {
    let with = |glob| async move {
        let files = Files::new();
        let kept = RecordingIntake::new();
        let mut at = files.start(glob, &kept).await;
        for part in 1..=4 {
            // The second line is the same each time.
            files.append("app.log", &format!("line {part}\nok\n"));
            kept.soon(part * 2).await;
            let copy = format!("app.log.{part}");
            if part == 2 {
                at.stop().await;
                copy_and_truncate(&files, "app.log", &copy);
                at = files.start(glob, &kept).await;
            } else {
                copy_and_truncate(&files, "app.log", &copy);
            }
            kept.all_quiet().await;
        }
        gzip(&files.path("app.log.4"), &files.path("app.log.5.gz"));
        fs::remove_file(files.path("app.log.4")).expect("it is there");
        kept.all_quiet().await;
        at.stop().await;
        let mut expected = once(&["line 1", "line 2", "line 3", "line 4"]);
        expected.push(("ok".to_owned(), 4));
        assert_eq!(messages(&kept), expected, "{glob}");
    };
    join_all(["app.log*", "app.log"].map(with)).await;
}

pub(crate) fn cri(stream: &str, tag: &str, text: &str) -> String {
    format!("2026-08-01T12:00:00Z {stream} {tag} {text}\n")
}

fn docker(stream: &str, tag: &str, text: &str) -> String {
    let end = if tag == "F" { "\\n" } else { "" };
    format!("{{\"log\":\"{text}{end}\",\"stream\":\"{stream}\",\"time\":\"2026-08-01T12:00:00Z\"}}\n")
}

async fn one_line_in_two_files(format: Format, line: fn(&str, &str, &str) -> String, restart: bool) {
    let files = Files::new();
    let kept = RecordingIntake::new();
    let source = || with(&files, "0.log", format, false);
    let mut at = TestSource::with(source(), &files.state(), Arc::clone(&kept)).await;
    files.append("0.log", &(line("stdout", "P", "one ") + &line("stderr", "F", "other")));
    kept.until(1).await;
    let next = line("stderr", "F", "between") + &line("stdout", "P", "and ");
    if restart {
        at.stop().await;
        rename(&files, "0.log", "0.log.20260801-120000");
        files.append("0.log", &next);
        at = TestSource::with(source(), &files.state(), Arc::clone(&kept)).await;
    } else {
        rename(&files, "0.log", "0.log.20260801-120000");
        files.append("0.log", &next);
    }
    kept.until(2).await;
    files.append("0.log", &line("stdout", "F", "the same"));
    kept.until(3).await;
    at.stop().await;
    assert_eq!(messages(&kept), once(&["between", "one and the same", "other"]), "{format:?} {restart}");
    // Stored events are not read again.
    let at = TestSource::with(source(), &files.state(), Arc::clone(&kept)).await;
    files.append("0.log", &line("stdout", "F", "zero"));
    kept.until(4).await;
    at.stop().await;
    assert_eq!(kept.count(), 4, "{:?}", messages(&kept));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn parts_of_a_line_come_together_across_files_and_a_restart() {
    let with = |restart| {
        [
            one_line_in_two_files(Format::Cri, cri, restart),
            one_line_in_two_files(Format::Detect, cri, restart),
            one_line_in_two_files(Format::Docker, docker, restart),
        ]
    };
    join_all([false, true].into_iter().flat_map(with)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_part_whose_rest_never_comes_is_an_event_after_a_while() {
    let files = Files::new();
    let kept = RecordingIntake::new();
    let at = TestSource::with(with(&files, "0.log", Format::Cri, false), &files.state(), Arc::clone(&kept)).await;
    files.append("0.log", "2026-08-01T12:00:00Z stdout P alone\n");
    let begun = kept.instant();
    kept.soon(1).await;
    let waited = kept.instant() - begun;
    assert!(waited > Duration::from_secs(8), "{waited:?}");
    at.stop().await;
    assert_eq!(messages(&kept), once(&["alone"]));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn multiline_events_and_split_lines_continue_after_a_rotation() {
    let with = |(glob, copied)| async move {
        let files = Files::new();
        let kept = RecordingIntake::new();
        let at = TestSource::with(with(&files, glob, Format::Lines, true), &files.state(), Arc::clone(&kept)).await;
        files.append("app.log", "first\nfailed\n  at a\n");
        kept.until(1).await;
        if copied {
            files.append("app.log", "  at ");
            copy_and_truncate(&files, "app.log", "app.log.1");
            files.append("app.log", "b\nlast\n");
        } else {
            rename(&files, "app.log", "app.log.1");
            files.append("app.log", "  at b\nlast\n");
        }
        kept.until(3).await;
        kept.all_quiet().await;
        at.stop().await;
        assert_eq!(messages(&kept), once(&["failed\n  at a\n  at b", "first", "last"]), "{glob} {copied}");
    };
    join_all([("app.log", false), ("app.log*", false), ("app.log", true), ("app.log*", true)].map(with)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unread_lines_are_found_in_the_rotated_file() {
    let with = |copied| async move {
        let files = Files::new();
        let kept = RecordingIntake::new();
        let at = files.start("app.log", &kept).await;
        files.append("app.log", &lines(0..100));
        kept.until(100).await;
        at.stop().await;
        files.append("app.log", &lines(100..200));
        files.append("other.log", "nobody asked for this\n");
        if copied {
            copy_and_truncate(&files, "app.log", "app.log.1");
        } else {
            rename(&files, "app.log", "app.log.1");
        }
        files.append("app.log", &lines(200..300));
        let at = files.start("app.log", &kept).await;
        kept.until(300).await;
        kept.all_quiet().await;
        at.stop().await;
        kept.assert_all(300);
    };
    join_all([false, true].map(with)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_last_line_without_end_comes_once_when_its_file_was_rotated_and_packed() {
    let files = Files::new();
    let kept = RecordingIntake::new();
    let at = files.start("app.log*", &kept).await;
    files.append("app.log", "one\ntwo");
    kept.until(1).await;
    rename(&files, "app.log", "app.log.1");
    files.append("app.log", "three\n");
    kept.until(2).await;
    gzip(&files.path("app.log.1"), &files.path("app.log.1.gz"));
    fs::remove_file(files.path("app.log.1")).expect("it is there");
    kept.soon(3).await;
    kept.all_quiet().await;
    at.stop().await;
    assert_eq!(messages(&kept), once(&["one", "three", "two"]));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_regrown_file_and_files_with_one_header_are_distinguished() {
    let files = Files::new();
    let kept = RecordingIntake::new();
    let header = format!("{}\n", "=".repeat(700));
    let at = files.start("*.log", &kept).await;
    files.append("a.log", &(header.clone() + &lines(0..10)));
    kept.until(11).await;
    // A single write, so that the file never appears shorter.
    let longer = header.clone() + &lines(10..50);
    File::options()
        .write(true)
        .open(files.path("a.log"))
        .expect("ours")
        .write_all_at(longer.as_bytes(), 0)
        .expect("ours");
    kept.until(52).await;
    files.append("b.log", &(header.clone() + &lines(50..60)));
    fs::remove_file(files.path("a.log")).expect("it is there");
    files.append("c.log", &(header + &lines(60..70)));
    kept.until(74).await;
    kept.all_quiet().await;
    at.stop().await;
    assert_eq!((kept.count(), kept.texts("message").len()), (74, 71));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rewritten_report_is_not_a_copy_of_the_previous_one() {
    let files = Files::new();
    let kept = RecordingIntake::new();
    let report = |failures| format!("{}\nfailures: {failures}\n{}\n", "=".repeat(300), "-".repeat(100));
    files.append("report.log", &report(111));
    let at = files.start("report.log", &kept).await;
    kept.until(3).await;
    let state = files.state().join("it.json");
    let is_known = || {
        kept.skip(Duration::from_millis(90));
        let positions = fs::read(&state).ok().and_then(|bytes| serde_json::from_slice(&bytes).ok());
        positions.is_some_and(|positions: serde_json::Value| positions["files"][0]["at"].as_u64() > Some(0))
    };
    for (n, failures) in [(1, 222), (2, 333), (3, 333)] {
        until(is_known, || "it is not known".to_owned()).await;
        File::create(files.path("report.log")).expect("ours");
        // Its position is forgotten as soon as it is seen to be empty.
        until(|| !is_known(), || "it is still known".to_owned()).await;
        files.append("report.log", &report(failures));
        kept.soon(3 + 3 * n).await;
    }
    at.stop().await;
    let found = messages(&kept);
    let found: Vec<_> = found.iter().filter(|(text, _)| text.contains("failures")).collect();
    assert_eq!(format!("{found:?}"), r#"[("failures: 111", 1), ("failures: 222", 1), ("failures: 333", 2)]"#);
}

/// A report that is rewritten while the node is down has the same start and end.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_report_rewritten_while_the_node_is_down_is_read() {
    let files = Files::new();
    let kept = RecordingIntake::new();
    let report = |failures| format!("{}\nfailures: {failures}\n{}\n", "=".repeat(300), "-".repeat(100));
    for (n, failures) in [(1, 111), (2, 222)] {
        fs::write(files.path("report.log"), report(failures)).expect("ours");
        let at = files.start("report.log", &kept).await;
        kept.soon(3 * n).await;
        at.stop().await;
    }
}

/// Uses positions in the format of version 0.1.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn positions_of_an_earlier_version_are_understood() {
    let files = Files::new();
    let kept = RecordingIntake::new();
    let mut marks = Vec::new();
    for (name, range) in [("short.log", 0..2), ("long.log", 10..50)] {
        let text = lines(range);
        files.append(name, &text);
        let metadata = fs::metadata(files.path(name)).expect("it is there");
        let print = |bytes: &[u8]| {
            format!("{{\"length\":{},\"hash\":\"{}\"}}", bytes.len(), &blake3::hash(bytes).to_hex()[..32])
        };
        let bytes = text.as_bytes();
        marks.push(format!(
            "{{\"id\":{{\"device\":{},\"inode\":{}}},\"path\":\"{}\",\"at\":{},\"packed\":false,\"done\":false,\
             \"head\":{},\"tail\":{},\"seen\":1785585600}}",
            metadata.dev(),
            metadata.ino(),
            files.path(name).display(),
            text.len(),
            print(&bytes[..text.len().min(256)]),
            print(&bytes[text.len() - 64..]),
        ));
    }
    let glob = files.path("*.log").display().to_string();
    fs::create_dir(files.state()).expect("ours");
    let saved = format!("{{\"globs\":[\"{glob}\"],\"files\":[{}],\"truncated\":[]}}", marks.join(","));
    fs::write(files.state().join("it.json"), saved).expect("ours");
    copy_and_truncate(&files, "short.log", "short.1.log");
    files.append("short.log", &lines(2..4));
    rename(&files, "long.log", "long.1.log");
    files.append("long.1.log", &lines(50..60));
    let at = files.start("*.log", &kept).await;
    until(|| kept.count() >= 12, || format!("{:?}", messages(&kept))).await;
    kept.all_quiet().await;
    at.stop().await;
    let expected: Vec<String> = (2..4).chain(50..60).map(crate::event).collect();
    assert_eq!(messages(&kept), expected.into_iter().map(|text| (text, 1)).collect::<Vec<_>>());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_last_line_of_a_crash_comes_once_although_it_has_no_end() {
    for format in [Format::Lines, Format::Detect] {
        let files = Files::new();
        let kept = RecordingIntake::new();
        files.append("app.log", "one\ntwo");
        let at = TestSource::with(with(&files, "app.log", format, false), &files.state(), kept.clone()).await;
        kept.soon(2).await;
        at.stop().await;
        files.append("app.log", "three\n");
        let at = TestSource::with(with(&files, "app.log", format, false), &files.state(), kept.clone()).await;
        kept.soon(3).await;
        at.stop().await;
        assert_eq!(messages(&kept), once(&["one", "three", "two"]));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_line_that_a_buffer_has_cut_off_is_reported_and_waits_for_its_end() {
    let files = Files::new();
    let kept = RecordingIntake::new();
    let begun = "x".repeat(4096 - "one\n".len());
    files.append("app.log", &format!("one\n{begun}"));
    let at = TestSource::with(with(&files, "app.log", Format::Lines, false), &files.state(), kept.clone()).await;
    kept.soon(1).await;
    let is_reported = || {
        kept.skip(Duration::from_secs(60));
        at.counted().problem.is_some_and(|problem| problem.reason.contains("app.log ends within a line"))
    };
    until(is_reported, || "no problem is reported".to_owned()).await;
    files.append("app.log", "y\n");
    kept.soon(2).await;
    at.stop().await;
    assert_eq!(messages(&kept), once(&["one", &format!("{begun}y")]));
}
