//! Tests of followed files that are missing, many, replaced, or slow to show their format.

use std::fs;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use vigil_ingest::Format;

use crate::file::Files;
use crate::{RecordingIntake, TestSource, event, lines, source, until};

async fn detecting(files: &Files, kept: &Arc<RecordingIntake>) -> TestSource {
    TestSource::with(source(files.source("*.log", false).spec, Format::Detect), &files.state(), Arc::clone(kept)).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lines_after_a_banner_are_parsed_and_survive_a_restart() {
    let files = Files::new();
    let kept = RecordingIntake::new();
    files.append("app.log", &lines(0..1));
    let at = detecting(&files, &kept).await;
    kept.soon(1).await;
    files.append(
        "app.log",
        &(1..5).map(|n| format!("Mar  4 05:06:07 web-1 shop[7]: {}\n", event(n))).collect::<String>(),
    );
    // The last line still waits for a stack trace.
    kept.until(4).await;
    at.stop().await;
    let at = detecting(&files, &kept).await;
    kept.soon(5).await;
    at.stop().await;
    kept.assert_all(5);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_short_file_that_is_replaced_by_a_longer_copy_is_read_once() {
    let files = Files::new();
    let kept = RecordingIntake::new();
    let at = files.start("app.log", &kept).await;
    for count in 2..5 {
        files.append("copy", &lines(0..count));
        fs::rename(files.path("copy"), files.path("app.log")).expect("it is there");
        kept.soon(count).await;
    }
    at.stop().await;
    kept.assert_all(4);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_path_without_a_file_is_reported_until_it_has_one() {
    let files = Files::new();
    let kept = RecordingIntake::new();
    let at = files.start("app", &kept).await;
    let reported = || {
        kept.skip(Duration::from_millis(200));
        at.counts.unread_paths().unwrap_or_default()
    };
    until(|| reported().ends_with("app matches no file"), reported).await;
    fs::create_dir(files.path("app")).expect("a directory of ours");
    until(|| reported().contains("app is a directory"), reported).await;
    fs::remove_dir(files.path("app")).expect("it is empty");
    files.append("app", "");
    until(|| reported().is_empty(), reported).await;
    at.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn files_take_turns_within_their_share_of_descriptors() {
    let files = Files::new();
    let kept = RecordingIntake::new();
    kept.affordable_files.store(8, Ordering::Relaxed);
    let at = detecting(&files, &kept).await;
    for round in [0..40, 40..80] {
        round.clone().for_each(|n| files.append(&format!("{}.log", n % 40), &lines(n..n + 1)));
        kept.soon(round.end).await;
    }
    let descriptors = fs::read_dir("/proc/self/fd").expect("Linux").flatten();
    let open = descriptors.filter_map(|entry| fs::read_link(entry.path()).ok());
    // The listing is not atomic, and a scan opens a few more for a moment.
    assert!(open.filter(|path| path.starts_with(files.path(""))).count() <= 20);
    at.stop().await;
    kept.assert_all(80);
}
