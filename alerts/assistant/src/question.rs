//! Finds the time range in an English question. Small models get dates wrong, so none is asked.

use std::sync::LazyLock;

use regex::Regex;
use vigil_model::Timestamp;

use crate::redact::regex;

const MINUTE_MS: i64 = 60_000;
const HOUR_MS: i64 = 60 * MINUTE_MS;
const DAY_MS: i64 = 24 * HOUR_MS;

const NUMBERS: [&str; 12] =
    ["one", "two", "three", "four", "five", "six", "seven", "eight", "nine", "ten", "eleven", "twelve"];

static DURATION: LazyLock<Regex> = LazyLock::new(|| {
    let count = format!("[0-9]{{1,4}}|an? |{}", NUMBERS.join("|"));
    regex(&format!(r"\b(?:last|past|for|since) ({count})? ?(m|mins?|minutes?|h|hours?|d|days?|weeks?)\b"))
});
static CLOCK: LazyLock<Regex> = LazyLock::new(|| {
    let hour = format!("[0-9]{{1,2}}|{}", NUMBERS.join("|"));
    regex(&format!(r"\bsince (?:about |around )?({hour})(?::([0-5][0-9]))? ?(am|pm)?( utc)?(?:\.?$|[ ?,!])"))
});

/// Returns the start of the time that a question is about, if it names one. Clock times are those of the asker's zone.
pub fn start(question: &str, now: Timestamp, utc_offset_minutes: i16) -> Option<Timestamp> {
    let question = question.to_lowercase().replace("since noon", "since 12pm");
    let local_now = now.millis() + i64::from(utc_offset_minutes) * MINUTE_MS;
    let today_ms = local_now.rem_euclid(DAY_MS);
    let ago_ms = if question.contains("yesterday") {
        today_ms + DAY_MS
    } else if let Some(ago_ms) = duration(&question).or_else(|| since_clock_time(&question, now.millis(), local_now)) {
        ago_ms
    } else if ["today", "midnight", "this morning"].iter().any(|words| question.contains(words)) {
        today_ms
    } else {
        return None;
    };
    Some(Timestamp::from_millis(now.millis() - ago_ms))
}

fn number(word: &str) -> Option<i64> {
    word.parse().ok().or_else(|| NUMBERS.iter().zip(1..).find(|(name, _)| **name == word).map(|(_, value)| value))
}

fn duration(question: &str) -> Option<i64> {
    let found = DURATION.captures(question)?;
    let count = found.get(1).and_then(|count| number(count.as_str())).unwrap_or(1);
    let unit_ms = match &found[2][..1] {
        "m" => MINUTE_MS,
        "h" => HOUR_MS,
        "d" => DAY_MS,
        _ => 7 * DAY_MS,
    };
    Some(count * unit_ms)
}

/// Returns how long ago the clock last showed the time that the question names.
fn since_clock_time(question: &str, utc_now: i64, local_now: i64) -> Option<i64> {
    let found = CLOCK.captures(question)?;
    let hour = number(&found[1]).filter(|hour| *hour < 24)?;
    let minute = found.get(2).and_then(|minute| number(minute.as_str())).unwrap_or(0);
    let (hour, period_ms) = match found.get(3).map(|half| half.as_str()) {
        Some("am") => (hour % 12, DAY_MS),
        Some(_) => (hour % 12 + 12, DAY_MS),
        None if hour > 12 || found[1].starts_with('0') => (hour, DAY_MS),
        None => (hour, DAY_MS / 2),
    };
    let now = if found.get(4).is_some() { utc_now } else { local_now };
    Some((now - hour * HOUR_MS - minute * MINUTE_MS).rem_euclid(period_ms))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_the_latest_that_fit_in_the_askers_zone() {
        let time = |text: &str| format!("2026-01-{text}:00Z").parse::<Timestamp>().expect("a time");
        for (question, expected) in [
            ("why is checkout slow since ten?", Some("31T09:00")),
            ("errors since 2:30", Some("31T13:30")),
            ("errors since 02:30", Some("31T01:30")),
            ("errors since 10:00 UTC", Some("31T10:00")),
            ("Since 11 PM, what failed?", Some("30T22:00")),
            ("what changed in the last two hours", Some("31T12:00")),
            ("slow since 20 minutes", Some("31T13:40")),
            ("down for an hour", Some("31T13:00")),
            ("who signed in today", Some("30T23:00")),
            ("since yesterday", Some("29T23:00")),
            ("slow since 2.4.1 for tenants", None),
            ("since 99", None),
        ] {
            assert_eq!(start(question, time("31T14:00"), 60), expected.map(time), "{question}");
        }
    }
}
