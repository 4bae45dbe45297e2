//! Asks random searches of the events that a door has stored, and of those of a followed file.

use vigil_model::{Timestamp, Value};
use vigil_query::common::parse_policy;
use vigil_query::{Fields, Matcher};

use super::logs::Random;
use super::{NOW, Stored};

const SEARCHES: usize = 12;

impl Fields for Stored {
    fn event_time(&self) -> Option<Timestamp> {
        self.time
    }

    fn value(&self, name: &str) -> Option<Value<'_>> {
        self.fields.get(name).map(|text| Value::Str(text))
    }

    fn some(&self, holds: &mut dyn FnMut(&Value<'_>) -> bool) -> bool {
        self.fields.values().any(|text| holds(&Value::Str(text)))
    }
}

/// Returns a filter for something that this event has.
fn term(event: &Stored, random: &mut Random) -> String {
    let words = event.message.iter().flat_map(|message| message.split_whitespace());
    // Agents have the word `file` in fields of their own.
    let words = Vec::from_iter(words.take_while(|word| *word != "File"));
    let word = random.below(words.len());
    // A door may keep the whole line as its message, and syslog's header has a time, too.
    let is_comparable = |(name, _): &(&String, &String)| !["message", "time", "ts"].contains(&name.as_str());
    let fields = Vec::from_iter(event.fields.iter().filter(is_comparable));
    match random.below(4) {
        0 => format!("level:{}", random.pick(&["info", "warn", "error"])),
        1 => format!("{:?}", words[word]),
        2 => format!("{:?}", words[word..].join(" ").split(['\t', '\n']).next().expect("a first part")),
        _ => {
            let (name, value) = random.pick(&fields);
            format!("{name:?}:={value:?}")
        }
    }
}

pub(super) fn assert_same_answers(stored: &[&Stored], followed: &[Stored], random: &mut Random, context: &str) {
    for _ in 0..SEARCHES {
        let [a, b] = [(); 2].map(|()| term(&followed[random.below(followed.len())], random));
        let text = format!("{a} {} {b}", random.pick(&["AND", "OR", "AND NOT"]));
        let matcher = Matcher::for_query(&parse_policy(&text, NOW).expect("a filter"));
        let found = Vec::from_iter(stored.iter().map(|event| matcher.matches(*event)));
        let expected = Vec::from_iter(followed.iter().map(|event| matcher.matches(event)));
        assert_eq!(found, expected, "`{text}` in {context}: {stored:#?}");
    }
}
