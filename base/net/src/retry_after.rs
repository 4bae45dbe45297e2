//! How long an HTTP server asks its client to wait. Points in time are durations since 1970.

use std::time::{Duration, UNIX_EPOCH};

/// Reads `Retry-After`, which is seconds or a date. `header` returns a header of the response by its lowercase name.
pub fn read<'r>(header: impl Fn(&str) -> Option<&'r str>, now: Duration) -> Option<Duration> {
    let value = header("retry-after")?.trim();
    match value.parse() {
        Ok(seconds) => Duration::try_from_secs_f64(seconds).ok(),
        Err(_) => until(parse_date(value)?, header("date"), now),
    }
}

/// Returns the wait until a time that a server named. Clocks differ, so its own `Date` counts before the local `now`.
pub fn until(time: Duration, date: Option<&str>, now: Duration) -> Option<Duration> {
    time.checked_sub(date.and_then(parse_date).unwrap_or(now))
}

fn parse_date(text: &str) -> Option<Duration> {
    httpdate::parse_http_date(text).ok()?.duration_since(UNIX_EPOCH).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn delay(value: &str, date: Option<&str>) -> Option<Duration> {
        let start_of_2000 = Duration::from_secs(946_684_800);
        read(|name| if name == "date" { date } else { Some(value) }, start_of_2000)
    }

    #[test]
    fn retry_after_is_seconds_or_a_date() {
        let date = Some("Fri, 31 Dec 1999 23:58:29 GMT");
        for text in ["90", " 90.0", "Fri, 31 Dec 1999 23:59:59 GMT", "Friday, 31-Dec-99 23:59:59 GMT"] {
            assert_eq!(delay(text, date), Some(Duration::from_secs(90)), "{text}");
        }
        for text in ["soon", "-1", "NaN", "Fri, 31 Dec 1999 23:00:00 GMT"] {
            assert_eq!(delay(text, date), None, "{text}");
        }
    }

    #[test]
    fn the_local_clock_stands_in_for_a_missing_date() {
        assert_eq!(delay("Sat, 01 Jan 2000 00:00:07 GMT", None), Some(Duration::from_secs(7)));
    }
}
