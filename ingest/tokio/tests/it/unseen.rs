//! Tests that files rotated before they were seen, or overwritten by a copy, are read, and that nothing is read twice.

use std::fs::{self, File};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use futures::future::join_all;
use vigil_ingest::Format;

use crate::file::{Files, gzip};
use crate::rotation::{copy_and_truncate, cri, messages, once, rename, with};
use crate::{RecordingIntake, TestSource, lines, until};

/// Performs the `n`th rotation of a log.
type Rotate = fn(files: &Files, n: usize);

fn by_number(files: &Files, _: usize) {
    shift(files);
    rename(files, "app.log", "app.log.1");
}

/// Rotates by number and compresses all but the latest file.
fn by_number_packed(files: &Files, n: usize) {
    by_number(files, n);
    if n > 0 {
        gzip(&files.path("app.log.2"), &files.path("app.log.2.gz"));
        fs::remove_file(files.path("app.log.2")).expect("it is there");
    }
}

fn by_date(files: &Files, n: usize) {
    rename(files, "app.log", &format!("app.log-2026122{n}"));
}

fn by_date_within(files: &Files, n: usize) {
    rename(files, "app.log", &format!("app-2026-12-2{n}.log"));
}

fn by_copy(files: &Files, _: usize) {
    shift(files);
    copy_and_truncate(files, "app.log", "app.log.1");
}

fn shift(files: &Files) {
    for n in (1..5).rev() {
        for packed in ["", ".gz"] {
            // Some of these files may not exist yet.
            let _ = fs::rename(
                files.path(&format!("app.log.{n}{packed}")),
                files.path(&format!("app.log.{}{packed}", n + 1)),
            );
        }
    }
}

fn made_long_ago(files: &Files, name: &str, text: &str) {
    files.append(name, text);
    let long_ago = SystemTime::UNIX_EPOCH + Duration::from_secs(1_600_000_000);
    File::options().append(true).open(files.path(name)).and_then(|file| file.set_modified(long_ago)).expect("ours");
}

/// State of the node while a log is rotated.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Node {
    Running,
    Down,
    /// Version 0.1 wrote the positions, without logs.
    Upgraded,
}

fn forget_logs(files: &Files) {
    let state = files.state().join("it.json");
    let positions = fs::read_to_string(&state).expect("it was written");
    let (before, _) = positions.split_once(",\"logs\":").expect("they come last");
    fs::write(state, format!("{before}}}")).expect("ours");
}

async fn rotated_three_times(glob: &str, rotate: Rotate, node: Node) {
    let files = Files::new();
    let kept = RecordingIntake::new();
    if !glob.ends_with('*') {
        made_long_ago(&files, "app.log.7", "this is older than the source\n");
        made_long_ago(&files, "app.log-20200913", "this, too\n");
    }
    files.append("app.log", &lines(0..100));
    let mut at = Some(files.start(glob, &kept).await);
    kept.until(100).await;
    if node != Node::Running
        && let Some(at) = at.take()
    {
        at.stop().await;
    }
    if node == Node::Upgraded {
        forget_logs(&files);
    }
    for n in 0..3 {
        let from = (n + 1) * 100;
        files.append("app.log", &lines(from..from + 50));
        rotate(&files, n);
        files.append("app.log", &lines(from + 50..from + 100));
    }
    let at = match at {
        Some(at) => at,
        None => files.start(glob, &kept).await,
    };
    kept.soon(400).await;
    kept.all_quiet().await;
    at.stop().await;
    assert_eq!(kept.count(), 400, "{glob} {node:?}");
    kept.assert_all(400);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn files_that_were_rotated_before_anybody_saw_them_are_read_once() {
    let ways: [Rotate; 5] = [by_number, by_number_packed, by_date, by_date_within, by_copy];
    let with = |rotate| {
        let nodes = [Node::Running, Node::Down, Node::Upgraded];
        nodes
            .into_iter()
            .flat_map(move |node| ["app.log", "app*log*"].map(|glob| rotated_three_times(glob, rotate, node)))
    };
    join_all(ways.into_iter().flat_map(with)).await;
}

/// Container logs are symlinks to files that are rotated elsewhere.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn rotated_files_are_looked_for_where_a_link_leads() {
    let files = Files::new();
    let kept = RecordingIntake::new();
    fs::create_dir(files.path("pod")).expect("ours");
    files.append("pod/0.log", &lines(0..100));
    std::os::unix::fs::symlink(files.path("pod/0.log"), files.path("app.log")).expect("ours");
    let at = files.start("*.log", &kept).await;
    kept.until(100).await;
    for n in 1..4 {
        rename(&files, "pod/0.log", &format!("pod/0.log.20261224-12000{n}"));
        files.append("pod/0.log", &lines(n * 100..(n + 1) * 100));
    }
    kept.soon(400).await;
    kept.all_quiet().await;
    at.stop().await;
    kept.assert_all(400);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn parts_of_a_line_are_joined_across_unseen_files() {
    let with = |(glob, down)| async move {
        let files = Files::new();
        let kept = RecordingIntake::new();
        let source = || with(&files, glob, Format::Cri, false);
        let mut at = Some(TestSource::with(source(), &files.state(), Arc::clone(&kept)).await);
        files.append("0.log", &(cri("stdout", "F", "zero") + &cri("stdout", "P", "one ")));
        kept.until(1).await;
        if down && let Some(at) = at.take() {
            at.stop().await;
        }
        for (n, text) in ["two ", "three "].into_iter().enumerate() {
            // File timestamps have a resolution of a few milliseconds.
            tokio::time::sleep(Duration::from_millis(20)).await;
            rename(&files, "0.log", &format!("0.log.20261224-12000{n}"));
            files.append("0.log", &(cri("stdout", "F", text) + &cri("stdout", "P", text)));
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
        rename(&files, "0.log", "0.log.20261224-120009");
        files.append("0.log", &cri("stdout", "F", "four"));
        let at = match at {
            Some(at) => at,
            None => TestSource::with(source(), &files.state(), Arc::clone(&kept)).await,
        };
        kept.until(4).await;
        at.stop().await;
        assert_eq!(messages(&kept), once(&["one two ", "three four", "two three ", "zero"]), "{glob} {down}");
    };
    join_all([("0.log", false), ("0.log", true), ("0.log*", false), ("0.log*", true)].map(with)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_copy_that_is_written_over_an_older_one_has_what_was_not_read() {
    let with = |glob| async move {
        let files = Files::new();
        let kept = RecordingIntake::new();
        let at = files.start(glob, &kept).await;
        for n in 0..5 {
            files.append("app.log", &lines(n * 100..n * 100 + 60));
            kept.soon(n * 100 + 60).await;
            files.append("app.log", &lines(n * 100 + 60..(n + 1) * 100));
            copy_and_truncate(&files, "app.log", "app.log.1");
            kept.soon((n + 1) * 100).await;
        }
        kept.all_quiet().await;
        at.stop().await;
        kept.assert_all(500);
    };
    join_all(["app.log", "app.log*"].map(with)).await;
}

/// Starts a source that has read `app.log`, its older copy `app.log.1` and the first hundred lines after that rotation.
async fn with_an_older_copy(glob: &str) -> (Files, Arc<RecordingIntake>, TestSource) {
    let files = Files::new();
    let kept = RecordingIntake::new();
    let at = files.start(glob, &kept).await;
    files.append("app.log", &lines(0..100));
    kept.soon(100).await;
    copy_and_truncate(&files, "app.log", "app.log.1");
    files.append("app.log", &lines(100..200));
    kept.soon(200).await;
    (files, kept, at)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_copy_is_not_read_again_however_late_its_original_is_truncated() {
    let with = |glob| async move {
        let (files, kept, at) = with_an_older_copy(glob).await;
        fs::copy(files.path("app.log"), files.path("app.log.1")).expect("it is there");
        kept.all_quiet().await;
        fs::write(files.path("app.log"), lines(200..300)).expect("ours");
        kept.soon(300).await;
        kept.all_quiet().await;
        at.stop().await;
        kept.assert_all(300);
    };
    join_all(["app.log", "app.log*"].map(with)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn half_a_line_goes_on_in_a_copy_that_is_written_over_an_older_one() {
    let with = |glob| async move {
        let (files, kept, at) = with_an_older_copy(glob).await;
        let text = lines(200..300);
        let (read, unread) = text.split_at(lines(200..250).len() + 10);
        kept.hold(true);
        files.append("app.log", read);
        until(|| kept.waiting() > 0, || "nothing was read".to_owned()).await;
        files.append("app.log", unread);
        copy_and_truncate(&files, "app.log", "app.log.1");
        files.append("app.log", &lines(300..400));
        kept.hold(false);
        kept.soon(400).await;
        kept.all_quiet().await;
        at.stop().await;
        kept.assert_all(400);
    };
    join_all(["app.log", "app.log*"].map(with)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_log_that_is_truncated_while_its_events_are_stored_is_read_on_in_the_copy() {
    let with = |glob| async move {
        let files = Files::new();
        let kept = RecordingIntake::new();
        files.append("app.log", &lines(0..50));
        let at = files.start(glob, &kept).await;
        kept.until(50).await;
        kept.hold(true);
        files.append("app.log", &lines(50..100));
        until(|| kept.waiting() > 0, || "nothing waits".to_owned()).await;
        files.append("app.log", &lines(100..150));
        copy_and_truncate(&files, "app.log", "app.log.1");
        kept.hold(false);
        kept.soon(150).await;
        kept.all_quiet().await;
        at.stop().await;
        assert_eq!(kept.count(), 150, "{glob}");
        kept.assert_all(150);
    };
    join_all(["app.log", "app.log*"].map(with)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_copy_shorter_than_the_read_position_adds_no_events() {
    let with = |(glob, packed)| async move {
        let files = Files::new();
        let kept = RecordingIntake::new();
        let at = files.start(glob, &kept).await;
        files.append("app.log", &lines(0..90));
        fs::copy(files.path("app.log"), files.path("copy")).expect("it is there");
        files.append("app.log", &lines(90..100));
        kept.until(100).await;
        if packed {
            gzip(&files.path("copy"), &files.path("app.log.1.gz"));
        } else {
            rename(&files, "copy", "app.log.1");
        }
        File::create(files.path("app.log")).expect("ours");
        kept.all_quiet().await;
        files.append("app.log", &lines(100..200));
        kept.soon(200).await;
        kept.all_quiet().await;
        at.stop().await;
        assert_eq!(kept.count(), 200, "{glob} {packed}");
        kept.assert_all(200);
    };
    join_all([("app.log", false), ("app.log", true), ("app.log*", false), ("app.log*", true)].map(with)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn copies_that_were_made_by_hand_and_other_logs_are_not_read() {
    let files = Files::new();
    let kept = RecordingIntake::new();
    files.append("app.log", &lines(0..100));
    let at = files.start("app.log", &kept).await;
    kept.until(100).await;
    fs::copy(files.path("app.log"), files.path("app.log.old")).expect("it is there");
    gzip(&files.path("app.log"), &files.path("app.log.9.gz"));
    for name in ["app.log.debug", "app-2.log", "other.log.1"] {
        files.append(name, "nobody asked for this\n");
    }
    kept.all_quiet().await;
    files.append("app.log", &lines(100..200));
    kept.soon(200).await;
    rename(&files, "app.log", "app.log.1");
    files.append("app.log", &lines(200..300));
    kept.soon(300).await;
    kept.all_quiet().await;
    at.stop().await;
    assert_eq!(kept.count(), 300);
    kept.assert_all(300);
}
