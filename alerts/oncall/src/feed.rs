//! Writes the shifts of one person as an iCalendar feed.

use vigil_model::zone::Zone;
use vigil_model::{Hash, Timestamp};

use crate::shifts::join;
use crate::time::plus_days;
use crate::{Schedule, same_person};

const DAYS_BACK: i64 = 31;
const DAYS_AHEAD: i64 = 183;
const LINE_BYTES_MAX: usize = 75;
const UID_DOMAIN: &str = "vigil calendar event v1";

/// Returns a calendar with a person's shifts in these schedules, which are given with their ids. `aliases` are
/// other names that the schedules may use.
pub fn calendar(person: &str, aliases: &[String], schedules: &[(String, Schedule)], now: Timestamp) -> String {
    // Whole days keep the ends of the feed from changing with every request.
    let today = Timestamp(now.day() * Timestamp::DAY);
    let range = plus_days(today, -DAYS_BACK)..plus_days(today, DAYS_AHEAD);
    let mut lines = vec![
        "BEGIN:VCALENDAR".to_owned(),
        "VERSION:2.0".to_owned(),
        "PRODID:-//Vigil//On-call//EN".to_owned(),
        "METHOD:PUBLISH".to_owned(),
        format!("X-WR-CALNAME:On call: {}", escape(person)),
        "REFRESH-INTERVAL;VALUE=DURATION:PT1H".to_owned(),
        "X-PUBLISHED-TTL:PT1H".to_owned(),
    ];
    for (id, schedule) in schedules {
        let people = schedule.people();
        let names = aliases.iter().map(String::as_str).chain([person]);
        let used = names.filter(|name| people.iter().any(|other| same_person(name, other)));
        for shift in join(used.flat_map(|name| schedule.times_of(name, range.clone())).collect()) {
            let uid = Hash::of(UID_DOMAIN, format!("{id} {} {person}", shift.start).as_bytes());
            lines.extend([
                "BEGIN:VEVENT".to_owned(),
                format!("UID:{}", uid.to_hex()),
                format!("DTSTAMP:{}", utc(now)),
                format!("DTSTART:{}", utc(shift.start)),
                format!("DTEND:{}", utc(shift.end)),
                format!("SUMMARY:On call: {}", escape(schedule.name().unwrap_or(id))),
                "TRANSP:TRANSPARENT".to_owned(),
                "END:VEVENT".to_owned(),
            ]);
        }
    }
    lines.push("END:VCALENDAR".to_owned());
    lines.iter().map(|line| fold(line)).collect()
}

/// Writes an instant as iCalendar does.
pub(crate) fn utc(instant: Timestamp) -> String {
    Zone::utc().wall(instant).civil().strftime("%Y%m%dT%H%M%SZ").to_string()
}

fn escape(text: &str) -> String {
    text.replace('\\', "\\\\").replace(';', "\\;").replace(',', "\\,").replace(char::is_control, " ")
}

fn fold(line: &str) -> String {
    let mut folded = String::new();
    let mut line_start = 0;
    for character in line.chars() {
        if folded.len() - line_start + character.len_utf8() > LINE_BYTES_MAX {
            folded.push_str("\r\n ");
            line_start = folded.len() - 1;
        }
        folded.push(character);
    }
    folded + "\r\n"
}
