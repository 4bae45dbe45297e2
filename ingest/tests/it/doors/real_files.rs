//! Sends real log files through every door. `VIGIL_SAMPLES` names a folder with more than the committed one.
//!
//! Tables and files whose events are no lines are left out, because a request lacks their beginning.

use std::collections::BTreeSet;

use vigil_ingest::{Batch, Decoder, DecoderConfig, Format};
use vigil_model::Class;

use super::agents::{Door, Sent};
use super::{NOW, Stored, detecting, follow_file};

/// Returns the name and the text of each file.
fn samples() -> Vec<(String, String)> {
    let committed = [include_str!("samples/shop.log")].map(|text| ("shop.log".to_owned(), text.to_owned()));
    let folder = std::env::var_os("VIGIL_SAMPLES").map(|folder| std::fs::read_dir(folder).expect("a folder"));
    let paths = folder.into_iter().flatten().map(|entry| entry.expect("a readable folder").path());
    let texts = paths.filter_map(|path| Some((path.display().to_string(), std::fs::read_to_string(path).ok()?)));
    committed.into_iter().chain(texts.filter(|(name, text)| is_log(name, text))).collect()
}

fn is_log(name: &str, text: &str) -> bool {
    let mut decoder = Decoder::new(detecting());
    let mut batch = Batch::new(Class::Logs);
    decoder.feed(text.as_bytes(), NOW, &mut batch);
    decoder.settle(NOW, &mut batch);
    let has_lines = decoder.format().is_of_lines() || decoder.format() == Format::Ndjson;
    has_lines
        && decoder.format() != Format::W3c
        && ![".md", ".py", ".csv", "expected.ndjson"].iter().any(|ending| name.ends_with(ending))
}

fn as_request(text: &str) -> [Vec<Sent>; 1] {
    let sent = |(offset, line): (usize, &str)| Sent { file: 0, offset, line: line.to_owned(), time: None };
    [Vec::from_iter(text.trim_start_matches(['\r', '\n']).lines().enumerate().map(sent))]
}

/// Fails with all that `check` has found in any sample, by any of these doors.
fn assert_no_faults(doors: &[Door], check: impl Fn(Door, &str) -> Option<String>) {
    let mut faults = Vec::new();
    for (name, text) in samples() {
        faults.extend(doors.iter().filter_map(|door| Some(format!("{name}, {door:?}: {}", check(*door, &text)?))));
    }
    assert!(faults.is_empty(), "{}", faults.join("\n"));
}

#[test]
fn they_mean_the_same_by_every_door() {
    assert_no_faults(&Vec::from_iter(Door::all()), |door, text| {
        let followed = follow_file(text);
        let stored = door.send(&as_request(text), &detecting());
        if stored.len() != followed.len() {
            return Some(format!("{} events instead of {}", stored.len(), followed.len()));
        }
        stored.iter().zip(followed).find_map(|(stored, followed)| {
            let level = followed.level.clone().or(door.assumed_level().map(str::to_owned));
            stored.differs_from(&Stored { level, ..followed })
        })
    });
}

#[test]
fn a_door_that_cannot_join_finds_the_same_errors() {
    let is_error = |event: &&Stored| matches!(event.level.as_deref(), Some("error" | "fatal"));
    assert_no_faults(&[Door::Syslog, Door::Loki, Door::Victoria], |door, text| {
        // Such a file holds syslog messages with their priorities, which nobody wraps in a second one.
        if text.starts_with('<') {
            return None;
        }
        let is_of_one_line =
            |event: &&Stored| event.message.iter().all(|message| text.lines().any(|line| line.contains(message)));
        let expected = follow_file(text).iter().filter(is_error).filter(is_of_one_line).count();
        let found = door.send(&as_request(text), &detecting()).iter().filter(is_error).count();
        // Each line of a stack trace is an event here, and may name a level of its own.
        (found < expected).then(|| format!("{found} errors instead of {expected}"))
    });
}

#[test]
fn clients_of_streams_get_them_back() {
    assert_no_faults(&Door::OF_STREAMS, |door, text| {
        let [read, unread] = [true, false].map(|detects_pushed_lines| {
            door.send(&as_request(text), &DecoderConfig { detects_pushed_lines, ..detecting() })
        });
        let pairs = read.iter().map(Stored::for_client).zip(unread.iter().map(Stored::for_client));
        let changed = pairs.filter(|(read, unread)| read != unread).map(|pair| format!("{pair:?}")).next();
        changed.or((read.len() != unread.len()).then(|| format!("{} lines instead of {}", read.len(), unread.len())))
    });
}

/// Returns the runs of four or more letters in a text, in lower case. Shorter ones are mostly parts of a time.
fn words(text: &str) -> impl Iterator<Item = String> {
    let text = text.split(|it: char| !it.is_alphanumeric());
    text.filter(|word| word.len() >= 4 && word.chars().all(char::is_alphabetic)).map(str::to_lowercase)
}

/// Whether a word may belong to a time, or label a value that is stored under another name.
fn is_of_header(word: &str) -> bool {
    word.contains("time") || ["date", "europe", "berlin", "client", "host"].contains(&word)
}

#[test]
fn every_word_is_in_a_value_or_names_a_field() {
    assert_no_faults(&[Door::Filebeat, Door::Pod, Door::Syslog], |door, text| {
        let stored = door.send(&as_request(text), &detecting());
        let fields = stored.iter().flat_map(|event| &event.fields);
        let findable =
            fields.filter(|(_, value)| *value != "true").flat_map(|(name, value)| words(name).chain(words(value)));
        let findable = BTreeSet::from_iter(findable);
        let lost = BTreeSet::from_iter(words(text).filter(|word| !findable.contains(word) && !is_of_header(word)));
        (!lost.is_empty()).then(|| format!("{lost:?}"))
    });
}
