//! The parts of a schedule as they are written in its document. Imports produce these too.

use serde::{Deserialize, Serialize};
use vigil_model::zone::{DAY, HOUR, WEEK};

use crate::Invalid;
use crate::limits::{GROUP_MAX, NAME_BYTES_MAX};

#[derive(Debug, Default, Deserialize, Serialize)]
#[serde(deny_unknown_fields, expecting = "a layer with a `start` and `people`")]
pub(crate) struct LayerForm {
    pub(crate) name: Option<String>,
    pub(crate) zone: Option<String>,
    pub(crate) start: String,
    pub(crate) until: Option<String>,
    pub(crate) anchor: Option<String>,
    pub(crate) level: Option<i64>,
    pub(crate) people: Vec<Group>,
    pub(crate) rotation: Option<Rotation>,
    pub(crate) restrictions: Option<Vec<RestrictionForm>>,
}

/// The people of one turn or event.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(untagged, expecting = "expected a name, a list of names, or null for nobody")]
pub(crate) enum Group {
    #[default]
    Nobody,
    One(String),
    Several(Vec<String>),
}

impl Group {
    pub(crate) fn of(mut names: Vec<String>) -> Group {
        match names.len() {
            0 => Group::Nobody,
            1 => Group::One(names.remove(0)),
            _ => Group::Several(names),
        }
    }

    pub(crate) fn names_mut(&mut self) -> &mut [String] {
        match self {
            Group::Nobody => &mut [],
            Group::One(name) => std::slice::from_mut(name),
            Group::Several(names) => names,
        }
    }

    pub(crate) fn checked(mut self) -> Result<Vec<String>, Invalid> {
        let names = self.names_mut();
        if names.len() > GROUP_MAX {
            return Err(Invalid::TooMany(GROUP_MAX, "people in one turn"));
        }
        names.iter().try_for_each(|name| check_name(name))?;
        Ok(names.to_vec())
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Deserialize, Serialize)]
#[serde(deny_unknown_fields, expecting = "a rotation such as {every: 1, unit: week}")]
pub(crate) struct Rotation {
    #[serde(default = "one")]
    pub(crate) every: i64,
    pub(crate) unit: Unit,
    pub(crate) advance: Option<Advance>,
}

impl Rotation {
    /// Expresses the length of a turn in the largest unit that divides it.
    pub(crate) fn of_seconds(seconds: i64) -> Option<Rotation> {
        let units = [(Unit::Week, WEEK), (Unit::Day, DAY), (Unit::Hour, HOUR)];
        let (unit, length) = units.into_iter().find(|(_, length)| seconds % length == 0)?;
        Some(Rotation { every: seconds / length, unit, advance: None })
    }
}

fn one() -> i64 {
    1
}

#[derive(Clone, Copy, Debug, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Unit {
    #[serde(alias = "hours")]
    Hour,
    #[serde(alias = "days")]
    Day,
    #[serde(alias = "weeks")]
    Week,
    #[serde(alias = "months")]
    Month,
}

/// Which turns move a rotation on to the next person.
#[derive(Clone, Copy, Debug, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Advance {
    Calendar,
    /// Only those that overlap a restriction.
    Active,
}

#[derive(Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields, expecting = "a restriction with `days`, `from` and `to`")]
pub(crate) struct RestrictionForm {
    pub(crate) days: Option<Vec<Day>>,
    pub(crate) from: String,
    pub(crate) to: String,
    pub(crate) to_day: Option<Day>,
}

#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Day {
    Mon,
    Tue,
    Wed,
    Thu,
    Fri,
    Sat,
    Sun,
}

impl Day {
    pub(crate) const ALL: [Day; 7] = [Day::Mon, Day::Tue, Day::Wed, Day::Thu, Day::Fri, Day::Sat, Day::Sun];
}

#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(deny_unknown_fields, expecting = "an event with a `person`, a `start` and an `end`")]
pub(crate) struct EventForm {
    pub(crate) person: Group,
    pub(crate) zone: Option<String>,
    pub(crate) start: String,
    pub(crate) end: String,
    pub(crate) level: Option<i64>,
    pub(crate) repeat: Option<RepeatForm>,
}

#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(deny_unknown_fields, expecting = "a repetition with a `rule`")]
pub(crate) struct RepeatForm {
    /// An `RRULE` of RFC 5545.
    pub(crate) rule: String,
    /// The starts that are left out.
    #[serde(default)]
    pub(crate) except: Vec<String>,
    /// Earlier starts are left out.
    pub(crate) from: Option<String>,
    /// This start and later ones are left out.
    pub(crate) before: Option<String>,
    /// Moves the occurrences that remain.
    pub(crate) moved_seconds: Option<i32>,
}

#[derive(Debug, Default, Deserialize, Serialize)]
#[serde(deny_unknown_fields, expecting = "an override with `from`, `to` and `person`")]
pub(crate) struct OverrideForm {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) id: Option<String>,
    pub(crate) from: String,
    pub(crate) to: String,
    /// It must be written even if it is null, so that a forgotten name does not take everybody off call.
    #[serde(deserialize_with = "Option::deserialize")]
    pub(crate) person: Option<String>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) add: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) replaces: Option<String>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a `person`, and the time `from` which they are removed")]
pub(crate) struct RemovalForm {
    pub(crate) person: String,
    pub(crate) from: String,
}

pub(crate) fn check_name(name: &str) -> Result<(), Invalid> {
    let is_valid =
        (1..=NAME_BYTES_MAX).contains(&name.len()) && name.trim() == name && !name.contains(char::is_control);
    if is_valid { Ok(()) } else { Err(Invalid::Name) }
}

/// Compares two names without regard to case.
pub fn same_person(one: &str, other: &str) -> bool {
    one.chars().flat_map(char::to_lowercase).eq(other.chars().flat_map(char::to_lowercase))
}
