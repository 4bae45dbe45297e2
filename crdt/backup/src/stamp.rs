//! Backup names: the start time, so that names sort by age.

use vigil_model::Timestamp;

/// `20260131T120000.123Z`, UTC.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Stamp(String);

impl Stamp {
    /// Returns the name for a start time.
    pub fn of(at: Timestamp) -> Stamp {
        let text = Timestamp::from_millis(at.millis()).to_string();
        let (date, time) = text.split_once('T').expect("RFC 3339 has a T");
        let time = time.trim_end_matches('Z');
        let (seconds, fraction) = time.split_once('.').unwrap_or((time, ""));
        Stamp(format!("{}T{}.{fraction:0<3.3}Z", date.replace('-', ""), seconds.replace(':', "")))
    }

    /// Parses a name; `None` if it has another format.
    pub fn parse(name: &str) -> Option<Stamp> {
        const SHAPE: &[u8] = b"00000000T000000.000Z";
        let fits = |(have, want): (u8, &u8)| if *want == b'0' { have.is_ascii_digit() } else { have == *want };
        (name.len() == SHAPE.len() && name.bytes().zip(SHAPE).all(fits)).then(|| Stamp(name.to_owned()))
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_sort_by_age_and_other_names_are_rejected() {
        let of = |text: &str| Stamp::of(text.parse().expect("a time"));
        assert_eq!(of("2026-01-31T12:00:00Z").as_str(), "20260131T120000.000Z");
        assert_eq!(of("2026-01-31T12:00:00.1239Z").as_str(), "20260131T120000.123Z");
        assert!(of("2026-01-31T12:00:00.9Z") < of("2026-02-01T00:00:00Z"));
        assert_eq!(Stamp::parse("20260131T120000.123Z"), Some(of("2026-01-31T12:00:00.123Z")));
        for other in ["", "20260131T120000.123", "20260131T120000.12xZ", ".part-20260131T120000.123Z", "log"] {
            assert_eq!(Stamp::parse(other), None, "{other}");
        }
    }
}
