//! Which records an erasure takes, judged by the rows that are left.

use vigil_query::parse;

use super::*;
use crate::rows::tests::Log;

fn erase(log: &mut Log, filter: &str) -> Swept {
    let query = parse(filter, Timestamp(0)).expect(filter);
    let mut sweep = SeriesSweep::new(&query);
    for (seq, body) in (0..).zip(&log.bodies) {
        sweep.add(LogId::default(), seq, body);
    }
    let swept = sweep.finish();
    for id in &swept.ids {
        let body = &mut log.bodies[id.seq as usize];
        *body = body.erase(&[id.offset]);
    }
    swept
}

fn has_text(log: &Log, text: &str) -> bool {
    log.bodies.iter().any(|body| memchr::memmem::find(body.bytes(), text.as_bytes()).is_some())
}

#[test]
fn a_series_goes_with_its_own_batches_and_spares_shared_ones() {
    let mut log = Log::new();
    log.write(&[("anna", 1, 1.0), ("bob", 1, 2.0)]);
    log.write(&[("anna", 2, 3.0)]);
    log.write_exemplar("anna", ("trace_id", "abcdef"));
    log.renumber();
    // Bob now has the number that Anna had.
    log.write(&[("bob", 3, 4.0)]);
    let swept = erase(&mut log, "user:=anna");
    assert_eq!((swept.series, swept.samples, swept.unlabelled_values), (1, 2, 1));
    assert_eq!(log.all_rows(), ["bob=2", "bob=4"]);
    assert_eq!(log.bodies[1].live(), 0);
    assert!(!has_text(&log, "anna") && !has_text(&log, "abcdef"));
}

#[test]
fn words_match_neither_values_nor_numbers_of_series() {
    let mut log = Log::new();
    log.write(&[("anna", 1, 1.0), ("bob", 1, 0.0)]);
    assert_eq!(erase(&mut log, "0 OR 1").ids, []);
}

#[test]
fn an_exemplar_goes_by_its_own_labels_but_not_by_their_absence() {
    let mut log = Log::new();
    log.write(&[("bob", 1, 2.0)]);
    log.write_exemplar("bob", ("customer", "anna"));
    assert_eq!(erase(&mut log, "NOT user:=bob").ids, []);
    assert_eq!(erase(&mut log, "customer:anna").ids.len(), 1);
    assert!(!has_text(&log, "anna"));
    assert_eq!(log.all_rows(), ["bob=2"]);
}

#[test]
fn times_choose_whole_numberings() {
    let mut log = Log::new();
    log.write(&[("anna", 1_000, 1.0)]);
    log.renumber();
    log.write(&[("anna", 2_000, 2.0)]);
    log.write(&[("anna", 3_000, 3.0)]);
    let swept = erase(&mut log, "user:=anna _time:>=1970-01-01T00:00:03Z");
    assert_eq!((swept.samples, swept.samples_of_other_times, swept.unlabelled_values), (2, 1, 0));
    assert_eq!(log.all_rows(), ["anna=1"]);
}

#[test]
fn the_text_of_a_selectors_filter_matches_the_same_series() {
    let users = ["", "anna", "Anna", "anna b", "1", "1.0", "a\"b\\", "x\ny", "٣"];
    let tests = ["", "anna", "1", "an.*", ".*", ".+", "anna|", r"\\d", "x.y", r#"a\"b\\\\"#];
    for (operator, test) in ["=", "!=", "=~", "!~"].iter().flat_map(|operator| tests.map(|test| (operator, test))) {
        let selector = format!("m{{user{operator}\"{test}\"}}");
        let matchers = vigil_promql::Query::parse_selector(&selector).expect(&selector);
        let filter = parse(&filter_of_selector(&matchers).to_string(), Timestamp(0)).expect(&selector).filter;
        for user in users {
            let mut labels = vec![(METRIC_NAME, "m"), ("user", user)];
            let is_selected =
                matchers.iter().all(|matcher| matcher.test.holds(if matcher.label == "user" { user } else { "m" }));
            labels.retain(|(_, value)| !value.is_empty());
            assert_eq!(LabelFilter::of_erasure(&filter).admits(&labels), is_selected, "{selector} on {user:?}");
        }
    }
}

/// A disk that has the bodies whose bits are set in `stored`.
struct Disk<'a> {
    log: &'a Log,
    stored: u32,
}

impl LocalBodies for Disk<'_> {
    type Error = std::convert::Infallible;

    fn read(&self, _: LogId, seq: u64) -> Result<LocalBody, Self::Error> {
        Ok(match self.log.bodies.get(seq as usize) {
            Some(body) if self.stored & (1 << seq) != 0 => LocalBody::Stored(body.clone()),
            Some(_) => LocalBody::Absent,
            None => LocalBody::UnknownBlock,
        })
    }
}

/// Returns the seqs in which a sweep finds something of Anna. Each archived body is an object of its own.
fn sweep_archive(log: &Log, archived: u32, stored: u32) -> Vec<u64> {
    let query = parse("user:=anna", Timestamp(0)).expect("valid");
    let mut sweep = ArchiveSweep::new(&query, LogId::default(), Disk { log, stored });
    for (seq, body) in (0..).zip(&log.bodies).filter(|(seq, _)| archived & (1 << seq) != 0) {
        let Ok(()) = sweep.add(seq, seq, body);
    }
    let Ok(matches) = sweep.finish();
    let orphans = matches.orphans.iter().map(|orphan| &orphan.id);
    matches.ids.iter().chain(orphans).map(|id| id.seq).collect()
}

/// Continues a log of one body with three in the same numbering, and one in the next.
fn write_exemplars(log: &mut Log) {
    log.write_exemplar("anna", ("trace_id", "first"));
    log.write_exemplar("bob", ("trace_id", "spared"));
    log.write_exemplar("anna", ("trace_id", "second"));
    log.renumber();
    log.write(&[("bob", 3, 4.0)]);
}

#[test]
fn a_series_is_found_however_its_numbering_is_split_between_disk_and_archive() {
    let mut log = Log::new();
    log.write(&[("anna", 1, 1.0), ("bob", 1, 2.0)]);
    write_exemplars(&mut log);
    for archived in (0..32).filter(|archived| archived & 0b1111 != 0) {
        assert_eq!(sweep_archive(&log, archived, !archived), [0, 1, 3], "{archived:05b}");
    }
}

#[test]
fn exemplars_of_an_erased_definition_are_found_however_the_numbering_is_split() {
    let mut log = Log::new();
    log.write(&[("anna", 1, 1.0), ("bob", 1, 2.0)]);
    erase(&mut log, "user:=anna");
    write_exemplars(&mut log);
    for archived in (0..32).filter(|archived| archived & 0b1111 != 0) {
        assert_eq!(sweep_archive(&log, archived, !archived), [1, 3], "{archived:05b}");
    }
    assert!(sweep_archive(&log, 0b1110, 0).is_empty(), "without the first body, nobody knows whose they are");
}

#[test]
fn a_body_that_is_in_neither_place_does_not_hide_later_ones() {
    let mut log = Log::new();
    log.write(&[("anna", 1, 1.0), ("bob", 1, 2.0)]);
    write_exemplars(&mut log);
    assert_eq!(sweep_archive(&log, 0b0001, 0b1100), [0, 3]);
}

#[test]
fn an_object_within_another_does_not_interrupt_a_numbering() {
    let mut log = Log::new();
    log.write(&[("bob", 1, 2.0)]);
    log.renumber();
    log.write(&[("anna", 2, 1.0), ("bob", 2, 2.0)]);
    log.write_exemplar("anna", ("trace_id", "first"));
    let query = parse("user:=anna", Timestamp(0)).expect("valid");
    let mut sweep = ArchiveSweep::new(&query, LogId::default(), Disk { log: &log, stored: 0 });
    for object in [0..2, 0..1, 2..3] {
        for seq in object.clone() {
            let Ok(()) = sweep.add(object.start, seq, &log.bodies[seq as usize]);
        }
    }
    let Ok(matches) = sweep.finish();
    assert_eq!(Vec::from_iter(matches.ids.iter().map(|id| id.seq)), [1, 2]);
}
