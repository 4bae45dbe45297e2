//! Tests files that jobs write, rewrite and delete, unlike a log that only grows.

use std::fs::{self, File};
use std::io::Write;
use std::sync::Arc;

use vigil_ingest::{DateOrder, Dates, Format};

use crate::file::Files;
use crate::rotation::with;
use crate::{RecordingIntake, TestSource, lines, until};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_file_that_is_deleted_at_once_is_read_or_reported() {
    let files = Files::new();
    let kept = RecordingIntake::new();
    files.append("first.log", "one\n");
    let at = files.start("*.log", &kept).await;
    kept.until(1).await;
    files.append("brief.log", "two\n");
    fs::remove_file(files.path("brief.log")).unwrap();
    let problem = || format!("{:?}", at.counted().problem);
    until(|| kept.count() == 2 || problem().contains("brief.log was deleted"), problem).await;
    at.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_report_that_differs_only_in_its_middle_is_read() {
    let files = Files::new();
    let kept = RecordingIntake::new();
    let report = |run: u8| format!("{}run {run}\n{}", lines(0..500), lines(500..999));
    let overwrite = |run| File::options().write(true).open(files.path("a.log"))?.write_all(report(run).as_bytes());
    files.append("a.log", &report(1));
    let at = files.start("*.log", &kept).await;
    kept.soon(1_000).await;
    kept.all_quiet().await;
    overwrite(2).unwrap();
    kept.soon(2_000).await;
    at.stop().await;

    overwrite(3).unwrap();
    let at = files.start("*.log", &kept).await;
    kept.soon(3_000).await;
    files.append("b.log", &report(4));
    fs::remove_file(files.path("a.log")).unwrap();
    kept.soon(4_000).await;
    at.stop().await;
    assert!((1..=4).all(|run| kept.texts("message")[&format!("run {run}")] == 1));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_table_in_utf16_keeps_its_header() {
    let files = Files::new();
    let kept = RecordingIntake::new();
    let mut file = File::create(files.path("a.csv")).unwrap();
    for (rows, count) in [("\u{feff}user,took\r\nal,1\r\nbo,2\r\n", 2), ("zoë,3\r\ncy,4\r\n", 4)] {
        file.write_all(&rows.encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<u8>>()).unwrap();
        let at = TestSource::with(with(&files, "a.csv", Format::Csv, false), &files.state(), kept.clone()).await;
        kept.soon(count).await;
        kept.all_quiet().await;
        at.stop().await;
    }
    assert_eq!(kept.texts("user"), ["al", "bo", "cy", "zoë"].map(|user| (user.to_owned(), 1)).into());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_order_of_day_and_month_outlasts_a_restart() {
    let files = Files::new();
    let kept = RecordingIntake::new();
    for (date, count) in [("30/11/2020", 1), ("05/12/2020", 2)] {
        files.append("a.log", &format!("{date} 10:00:00 INFO up\n"));
        let mut source = with(&files, "a.log", Format::Log, false);
        let order = Arc::default();
        source.decoder_config.dates = Dates::Remembered(Arc::clone(&order));
        let at = TestSource::with(source, &files.state(), kept.clone()).await;
        kept.soon(count).await;
        at.stop().await;
        assert_eq!(order.get(), Some(DateOrder::Day));
    }
}
