//! Times as the public reads them.

use std::borrow::Cow;

use jiff::ZonedDateTime;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use vigil_model::Timestamp;
use vigil_model::zone::Zone;

pub(crate) const MINUTE_MS: i64 = 60_000;

/// A time that JSON shows in RFC 3339.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Moment(pub Timestamp);

impl Serialize for Moment {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&self.0)
    }
}

impl<'de> Deserialize<'de> for Moment {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Moment, D::Error> {
        String::deserialize(deserializer)?.parse().map(Moment).map_err(serde::de::Error::custom)
    }
}

impl JsonSchema for Moment {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        "Moment".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({ "type": "string", "format": "date-time" })
    }
}

pub(crate) fn zoned(time: Timestamp, zone: &Zone) -> ZonedDateTime {
    let instant = jiff::Timestamp::from_nanosecond(i128::from(time.0)).expect("every time has a year");
    instant.to_zoned_datetime(zone.rules().clone())
}

/// Formats a time as `31 Jan 2026, 13:00 CET`.
pub(crate) fn spelled(time: Timestamp, zone: &Zone) -> String {
    let local = zoned(time, zone);
    let abbreviation = local.strftime("%Z").to_string();
    // Some zones have no abbreviation but their offset, such as `+04`.
    let base = if abbreviation.starts_with(['+', '-']) { "UTC" } else { "" };
    format!("{} {base}{abbreviation}", local.strftime("%-d %b %Y, %H:%M"))
}

/// Formats minutes as `5 min` or `2 h 5 min`.
pub(crate) fn duration(minutes: u32) -> String {
    match (minutes / 60, minutes % 60) {
        (0, minutes) => format!("{minutes} min"),
        (hours, 0) => format!("{hours} h"),
        (hours, minutes) => format!("{hours} h {minutes} min"),
    }
}
