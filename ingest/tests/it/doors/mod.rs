//! Tests that a line means the same by any door: the same logs go through a file and through every agent's protocol.
//!
//! `VIGIL_SEED` and `VIGIL_ROUNDS` choose other histories.

mod agents;
mod examples;
mod logs;
mod real_files;
mod searches;

use std::collections::BTreeMap;

use vigil_ingest::{Batch, Decoder, DecoderConfig, Pipeline};
use vigil_model::common::CommonField;
use vigil_model::{Class, Record, Timestamp};
use vigil_query::stream::{STREAM_FIELDS, Stream};

use self::agents::{Door, Sent};
use self::logs::{Log, Random};

/// Later than every line.
const NOW: Timestamp = Timestamp(1_798_000_000_000_000_000);

/// The settings of a new installation.
fn detecting() -> DecoderConfig {
    DecoderConfig { detects_pushed_lines: true, lenient: true, pipeline: Pipeline::none(), ..DecoderConfig::default() }
}

#[derive(Clone, Debug, PartialEq)]
struct Stored {
    time: Option<Timestamp>,
    level: Option<String>,
    message: Option<String>,
    fields: BTreeMap<String, String>,
}

impl Stored {
    fn of(record: &Record<'_>) -> Stored {
        let common = |field: CommonField| field.find(|name| record.get(name)).map(|(_, value)| value.to_string());
        // A container runtime and a syslog client stamp every line, so that its own time becomes a field.
        let of_line = || record.get("time_extracted")?.as_str()?.parse().ok();
        Stored {
            time: if record.time() == NOW { of_line() } else { Some(record.time()) },
            level: common(CommonField::Level),
            // A container's log may lose a blank line between the lines of an event.
            message: common(CommonField::Message).map(|message| message.trim_end_matches('\n').replace("\n\n", "\n")),
            fields: record.fields().map(|(name, value)| (name.to_owned(), value.to_string())).collect(),
        }
    }

    fn all(batch: &mut Batch) -> Vec<Stored> {
        assert_eq!(batch.rejects().named(), []);
        batch.waiting().map(|record| Stored::of(&record)).collect()
    }

    /// Returns the labels and the fields that a client of Loki or VictoriaLogs sees.
    fn for_client(&self) -> (Vec<String>, BTreeMap<String, String>) {
        let stream = Stream::of(self.fields.get(STREAM_FIELDS).map(String::as_str));
        let mut shown = self.fields.clone();
        shown.retain(|name, _| !stream.hides(name));
        (stream.labels().map(str::to_owned).collect(), shown)
    }

    fn has_word(&self, word: &str) -> bool {
        self.fields.values().any(|value| value.contains(word))
    }

    /// Returns how it differs from the event of a followed file, if a search could tell.
    fn differs_from(&self, of_file: &Stored) -> Option<String> {
        if (self.time, &self.level, &self.message) != (of_file.time, &of_file.level, &of_file.message) {
            return Some(format!("{self:?} instead of {of_file:?}"));
        }
        let has = |name: &str, value| self.fields.get(name) == Some(value);
        let mut others = of_file.fields.iter().filter(|(name, _)| *name != "message");
        let missing = others.find(|(name, value)| !has(name, value) && !has(&format!("{name}_extracted"), value));
        missing.map(|field| format!("{self:?} lacks {field:?}"))
    }
}

fn follow_file(text: &str) -> Vec<Stored> {
    let mut batch = Batch::new(Class::Logs);
    let mut decoder = Decoder::new(detecting());
    decoder.keep_detecting();
    decoder.feed(text.as_bytes(), NOW, &mut batch);
    decoder.finish(NOW, &mut batch);
    Stored::all(&mut batch)
}

#[expect(clippy::disallowed_methods, reason = "only the choice of seeds comes from outside")]
fn seeds() -> std::ops::Range<u64> {
    let setting = |name| std::env::var(name).ok().map(|number| number.parse::<u64>().expect("a number"));
    let first = setting("VIGIL_SEED").unwrap_or(0);
    first..first + setting("VIGIL_ROUNDS").unwrap_or(40)
}

/// Interleaves the lines of several files, as an agent that follows them all does. Where `keeps_events_whole`, no request
/// ends inside an event.
fn requests(logs: &[Log], keeps_events_whole: bool, random: &mut Random) -> Vec<Vec<Sent>> {
    let mut unsent = Vec::from_iter(logs.iter().map(|log| log.lines().enumerate().peekable()));
    let mut requests = vec![Vec::new()];
    let size = random.pick(&[1, 4, 30, 1_000]);
    loop {
        let open = Vec::from_iter((0..logs.len()).filter(|file| unsent[*file].peek().is_some()));
        if open.is_empty() {
            return requests;
        }
        let file = random.pick(&open);
        let (number, (_, line)) = unsent[file].next().expect("it is open");
        requests.last_mut().expect("a request").push(Sent {
            file,
            offset: 100 * number,
            line: line.to_owned(),
            time: None,
        });
        let is_between_events = unsent.iter_mut().all(|lines| lines.peek().is_none_or(|(_, (begins, _))| *begins));
        if random.below(size) == 0 && (is_between_events || !keeps_events_whole) {
            requests.push(Vec::new());
        }
    }
}

fn of_file(stored: &[Stored], file: usize) -> Vec<&Stored> {
    stored.iter().filter(|event| event.has_word(&agents::path(file))).collect()
}

#[test]
fn every_door_stores_what_was_logged() {
    for seed in seeds() {
        let mut random = Random(seed);
        let logs = Vec::from_iter((0..=random.below(3)).map(|_| Log::random(&mut random)));
        let requests = requests(&logs, true, &mut random);
        for door in Door::all() {
            let stored = door.send(&requests, &detecting());
            for (file, log) in logs.iter().enumerate() {
                let context = format!("seed {seed}, {door:?}, the log\n{}", log.text());
                let stored = of_file(&stored, file);
                let followed = follow_file(&log.text());
                assert_eq!([stored.len(), followed.len()], [log.events.len(); 2], "{context}: {stored:#?}");
                searches::assert_same_answers(&stored, &followed, &mut random, &context);
                for ((stored, followed), logged) in stored.into_iter().zip(&followed).zip(&log.events) {
                    assert_eq!(
                        (stored.time, stored.level.as_deref()),
                        (Some(logged.time), Some(logged.level)),
                        "{context}"
                    );
                    assert_eq!(stored.differs_from(followed), None, "{context}");
                }
            }
        }
    }
}

#[test]
fn no_word_is_lost_wherever_a_request_ends() {
    for seed in seeds() {
        let mut random = Random(seed);
        let logs = Vec::from_iter((0..=random.below(3)).map(|_| Log::random(&mut random)));
        let mut requests = requests(&logs, false, &mut random);
        // The programs share their output.
        if random.below(2) == 0 {
            requests.iter_mut().flatten().for_each(|sent| sent.file = 0);
        }
        for door in Door::all().chain(Door::OF_STREAMS).chain([Door::Syslog]) {
            let stored = door.send(&requests, &detecting());
            for word in logs.iter().flat_map(|log| &log.events).flat_map(|event| &event.words) {
                let events = stored.iter().filter(|event| event.has_word(word)).count();
                assert_eq!(events, 1, "seed {seed}, {door:?}: {word} in {stored:#?}");
            }
        }
    }
}

/// Syslog has a message for each line, and the clients of streams expect their lines back.
#[test]
fn a_door_that_cannot_join_reads_the_first_line_of_each_event() {
    for seed in seeds() {
        let mut random = Random(seed);
        let log = Log::random(&mut random);
        let requests = requests(std::slice::from_ref(&log), true, &mut random);
        let first_lines: String =
            log.lines().filter(|(begins, _)| *begins).flat_map(|(_, line)| [line, "\n"]).collect();
        let followed = follow_file(&first_lines);
        for door in Door::OF_STREAMS.into_iter().chain([Door::Syslog]) {
            let context = format!("seed {seed}, {door:?}, the log\n{}", log.text());
            let stored = door.send(&requests, &detecting());
            assert_eq!(stored.len(), log.lines().count(), "{context}");
            let firsts = stored.iter().zip(log.lines()).filter(|(_, (begins, _))| *begins);
            let firsts = Vec::from_iter(firsts.map(|(stored, _)| stored));
            searches::assert_same_answers(&firsts, &followed, &mut random, &context);
            for (stored, followed) in firsts.into_iter().zip(&followed) {
                assert_eq!(stored.level, followed.level, "{context}: {stored:?}");
                if matches!(door, Door::Syslog) {
                    assert_eq!(stored.message, followed.message, "{context}: {stored:?}");
                }
            }
        }
    }
}

#[test]
fn clients_of_streams_get_back_what_they_sent() {
    for seed in seeds() {
        let mut random = Random(seed);
        let log = Log::random(&mut random);
        let requests = requests(std::slice::from_ref(&log), false, &mut random);
        for door in Door::OF_STREAMS {
            let [read, unread] = [true, false].map(|detects_pushed_lines| {
                let source = DecoderConfig { detects_pushed_lines, pipeline: Pipeline::usual(), ..detecting() };
                Vec::from_iter(door.send(&requests, &source).iter().map(Stored::for_client))
            });
            assert_eq!(read, unread, "seed {seed}, {door:?}");
        }
    }
}
