//! What a writer puts into the log, judged by unfolding its records.

use vigil_model::Value;

use super::*;
use crate::format::{Entry, RowValue, Unfolder, decode};

const CONTEXT: WriteContext<'static> = WriteContext { allows_histories: &|| true, now: 0, scrub: &mask_passwords };

fn mask_passwords(fields: &mut RecordBuilder) {
    if fields.contains("password") {
        fields.set("password", Value::Str("[masked]"));
    }
}

fn writer(series_max: usize) -> Writer {
    Writer::new(WriterSettings { series_max, ..WriterSettings::default() }, [7; 32])
}

/// One sample of the metric `m` for each label.
fn samples(labels: &[(&str, &str)]) -> Samples {
    let mut samples = Samples::default();
    for label in labels {
        let series = samples.add_series(&mut [("__name__", "m"), *label]).unwrap();
        samples.add_float(series, 5, 1.0);
    }
    samples
}

fn entries(write: &Write) -> impl Iterator<Item = Entry<'_>> {
    write.stages.iter().flatten().flat_map(Records::iter).map(|record| decode(&record.unwrap()).unwrap())
}

fn definitions(write: &Write) -> usize {
    entries(write).filter(|entry| matches!(entry, Entry::Definition(_))).count()
}

/// Returns the rows that a log of only these writes has.
fn rows(writes: &[&Write]) -> Vec<String> {
    let mut unfolder = Unfolder::default();
    let mut rows = Vec::new();
    for entry in writes.iter().flat_map(|write| entries(write)) {
        match entry {
            Entry::Definition(definition) => unfolder.define(&definition),
            Entry::Batch(batch) => {
                for unfolded in unfolder.unfold(&batch) {
                    let labels: Vec<_> = unfolded.key.labels().skip(1).map(|(a, b)| format!("{a}={b}")).collect();
                    assert_eq!(unfolded.row.value, RowValue::Float(1.0));
                    rows.push(format!("{}@{}", labels.join(","), unfolded.origin));
                }
            }
            Entry::Description(_) | Entry::Bound => {}
        }
    }
    rows
}

#[test]
fn a_series_is_defined_until_one_of_its_writes_is_confirmed() {
    let mut writer = writer(10);
    let failed = writer.write(&samples(&[("a", "1"), ("a", "1")]), CONTEXT);
    assert_eq!(definitions(&failed), 1);
    let second = writer.write(&samples(&[("a", "2"), ("a", "1")]), CONTEXT);
    writer.confirm(&second.definitions);
    let third = writer.write(&samples(&[("a", "1")]), CONTEXT);
    assert_eq!(definitions(&third), 0);
    assert_eq!(rows(&[&second, &third]), ["a=2@", "a=1@", "a=1@"]);
}

#[test]
fn a_new_hour_needs_nothing_of_the_last_one() {
    let mut writer = writer(10);
    writer.renumber(0, 3);
    let first = writer.write(&samples(&[("a", "1")]), CONTEXT);
    writer.renumber(1, 9);
    let failed = writer.write(&samples(&[("a", "1")]), CONTEXT);
    // This confirmation is late, and says nothing about the new numbering.
    writer.confirm(&first.definitions);
    let last = writer.write(&samples(&[("a", "1")]), CONTEXT);
    assert_eq!([definitions(&failed), definitions(&last)], [1, 1]);
    assert_eq!(writer.numbering(), 9);
    assert_eq!(rows(&[&last]), ["a=1@"]);
}

#[test]
fn numbers_are_not_used_again_if_the_log_has_not_grown() {
    let mut writer = writer(10);
    writer.renumber(0, 3);
    let first = writer.write(&samples(&[("a", "1")]), CONTEXT);
    writer.renumber(0, 3);
    let second = writer.write(&samples(&[("a", "2")]), CONTEXT);
    assert_eq!(rows(&[&first, &second]), ["a=1@", "a=2@"]);
}

#[test]
fn beyond_the_limit_new_series_are_refused_and_those_of_the_last_hour_go_on() {
    let mut writer = writer(2);
    writer.write(&samples(&[("a", "1"), ("a", "2")]), CONTEXT);
    writer.renumber(1, 1);
    let write = writer.write(&samples(&[("password", "x"), ("a", "4"), ("a", "2")]), CONTEXT);
    assert_eq!(rows(&[&write]), ["a=2@"]);
    let refusal = write.report.refusal.unwrap();
    assert_eq!(refusal.samples, 2);
    assert!(refusal.message.starts_with(r#"the series m{password="[masked]"} was refused: it is new"#), "{refusal:?}");
    // The series a=1 has been silent for a whole hour.
    writer.renumber(2, 2);
    let later = writer.write(&samples(&[("a", "4"), ("a", "5")]), CONTEXT);
    assert_eq!(rows(&[&later]), ["a=4@"]);
}

#[test]
fn beyond_the_limit_a_scraped_target_is_still_up_or_down() {
    let mut writer = writer(1);
    writer.write(&samples(&[("a", "1")]), CONTEXT);
    let mut is_refused = |origin: &str| {
        let mut up = Samples::default();
        let series = up.add_series(&mut [("__name__", "up")]).unwrap();
        up.origin = origin.to_owned();
        up.add_float(series, 5, 0.0);
        writer.write(&up, CONTEXT).report.refusal.is_some()
    };
    assert!(is_refused(""), "a sender has no reserve");
    assert!(!is_refused("site-a"));
}

#[test]
fn series_of_an_earlier_process_keep_their_places_until_they_are_silent_for_an_hour() {
    let earlier = writer(3).write(&samples(&[("password", "x"), ("__replica__", "b"), ("a", "1")]), CONTEXT);
    let mut writer = writer(3);
    for entry in entries(&earlier) {
        if let Entry::Definition(definition) = entry {
            writer.inherit(definition.key(), definition.origin.as_bytes(), 7);
        }
    }
    writer.renumber(8, 0);
    let later = samples(&[("a", "new"), ("password", "x"), ("__replica__", "b")]);
    assert_eq!(rows(&[&writer.write(&later, CONTEXT)]), rows(&[&earlier])[..2]);
    writer.renumber(9, 1);
    assert_eq!(writer.write(&later, CONTEXT).report.refusal, None);
}

#[test]
fn bad_labels_and_times_are_refused_and_take_no_place() {
    let long = "x".repeat(5_000);
    for (label, reason) in
        [(("a", long.as_str()), "max_label_value"), ((&long, "a"), "max_label_name"), (("__series__", "1"), "reserved")]
    {
        let write = writer(1).write(&samples(&[label, ("a", "1")]), CONTEXT);
        assert_eq!(rows(&[&write]), ["a=1@"]);
        let message = write.report.refusal.unwrap().message;
        assert!(message.contains(reason) && message.len() < 300, "{message}");
    }
    let mut early = samples(&[("a", "1")]);
    early.floats[0].time = i64::MIN;
    let write = writer(1).write(&early, CONTEXT);
    assert!(write.stages.is_empty());
    assert_eq!(write.report.refusal.unwrap().samples, 1);
}

#[test]
fn series_that_differ_only_in_a_secret_stay_apart() {
    let given = samples(&[("password", "one"), ("password", "two")]);
    let stored = rows(&[&writer(10).write(&given, CONTEXT)]);
    assert!(stored.iter().all(|row| row.starts_with("password=[masked],vigil_scrubbed=")), "{stored:?}");
    assert_ne!(stored[0], stored[1]);
    assert_eq!(rows(&[&writer(10).write(&given, CONTEXT)]), stored);
}

#[test]
fn a_replica_label_becomes_the_origin_of_pushed_samples_only() {
    let mut given = samples(&[("__replica__", "b")]);
    let mut writer = writer(10);
    assert_eq!(rows(&[&writer.write(&given, CONTEXT)]), ["@b"]);
    given.origin = "node".to_owned();
    assert_eq!(rows(&[&writer.write(&given, CONTEXT)]), ["__replica__=b@node"]);
}

#[test]
fn a_large_write_submits_its_definitions_before_its_batches() {
    let mut given = Samples::default();
    for n in 0..30_000 {
        let series = given.add_series(&mut [("__name__", "m"), ("n", &(n % 3_000).to_string())]).unwrap();
        given.add_float(series, (n * 7_919) % 200_000 - 100_000, 1.0);
    }
    let write = writer(3_000).write(&given, CONTEXT);
    assert_eq!(write.stages.len(), 2);
    assert_eq!(write.stages[0].iter().map(Records::len).collect::<Vec<_>>(), [1_024, 1_024, 952]);
    assert_eq!(rows(&[&write]).len(), 30_000);
}
