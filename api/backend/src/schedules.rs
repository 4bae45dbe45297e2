//! Requests and responses about on-call schedules. Times in responses are RFC 3339. In requests they may also be local
//! to the schedule, `now`, or a distance such as `+8h`.

use std::collections::BTreeMap;
use std::ops::Range;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vigil_model::Timestamp;
use vigil_oncall::limits::{GAP_DAYS, RANGE_DAYS_MAX};
use vigil_oncall::{Effect, Invalid, Override, Schedule, Shift, plus_days};

/// All schedules.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct ScheduleList {
    /// Everybody who is on call in any of them, sorted.
    pub on_call: Vec<String>,
    /// Sorted by id.
    pub schedules: Vec<ScheduleStatus>,
}

/// A schedule at one instant, with a look at the 14 days after it.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct ScheduleStatus {
    pub id: String,
    /// Its name, or else its id.
    pub name: String,
    pub zone: String,
    /// Sorted; empty in a gap.
    pub on_call: Vec<String>,
    /// The shift after the next change.
    pub next: Option<ScheduleShift>,
    /// The current or next time in which nobody is on call.
    pub gap: Option<ScheduleShift>,
    /// It is meant to cover only some hours.
    pub expect_gaps: bool,
    /// Why pages would not arrive, for the people of those shifts in which nobody can be paged.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unreachable: Vec<String>,
    /// The parts that disconnected sites changed in contradicting ways. The newest edit counts.
    pub conflicts: Vec<String>,
    /// Why this node cannot use the schedule. Nobody is on call then.
    pub error: Option<String>,
}

impl ScheduleStatus {
    pub fn of(id: &str, schedule: &Schedule, at: Timestamp) -> ScheduleStatus {
        let shifts = schedule.shifts(at..plus_days(at, GAP_DAYS));
        ScheduleStatus {
            id: id.to_owned(),
            name: schedule.name().unwrap_or(id).to_owned(),
            zone: schedule.local().name().to_owned(),
            on_call: shifts.first().map(|shift| shift.on_call.clone()).unwrap_or_default(),
            next: shifts.get(1).map(ScheduleShift::of),
            gap: shifts.iter().find(|shift| shift.on_call.is_empty()).map(ScheduleShift::of),
            expect_gaps: schedule.expects_gaps(),
            ..ScheduleStatus::default()
        }
    }

    /// Fills in [`ScheduleStatus::unreachable`].
    pub fn check_people(
        &mut self,
        schedule: &Schedule,
        at: Timestamp,
        why_unreachable: impl Fn(&str) -> Option<String>,
    ) {
        let shifts = schedule.shifts(at..plus_days(at, GAP_DAYS));
        let reasons =
            |shift: &Shift| shift.on_call.iter().map(|name| why_unreachable(name)).collect::<Option<Vec<_>>>();
        self.unreachable = shifts.iter().filter_map(reasons).flatten().collect();
        self.unreachable.sort();
        self.unreachable.dedup();
    }
}

/// A time in which the same people are on call, cut to the range that was examined.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct ScheduleShift {
    pub from: String,
    /// The first instant after it.
    pub to: String,
    /// Sorted; empty in a gap.
    pub on_call: Vec<String>,
}

impl ScheduleShift {
    fn of(shift: &Shift) -> ScheduleShift {
        ScheduleShift { from: shift.from.to_string(), to: shift.to.to_string(), on_call: shift.on_call.clone() }
    }
}

/// A schedule during a range of time.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct ScheduleShifts {
    pub zone: String,
    /// The whole range, including gaps.
    pub shifts: Vec<ScheduleShift>,
    /// The overrides that touch the range, in the order in which they are applied.
    pub overrides: Vec<ScheduleOverride>,
    /// Everybody whom the schedule names at any time.
    pub people: Vec<String>,
}

impl ScheduleShifts {
    /// By default, the range is the next 14 days. A distance in `to` counts from `from`.
    pub fn between(schedule: &Schedule, from: Option<&str>, to: Option<&str>, now: Timestamp) -> Result<Self, Invalid> {
        let zone = schedule.local();
        let from = zone.parse_near(from.unwrap_or("now"), now)?;
        let to = to.map_or(Ok(plus_days(from, GAP_DAYS)), |to| zone.parse_end(to, from, now))?;
        if to <= from {
            return Err(Invalid::NotLater("to", "from"));
        }
        if to > plus_days(from, RANGE_DAYS_MAX) {
            return Err(Invalid::TooMany(RANGE_DAYS_MAX as usize, "days between `from` and `to`"));
        }
        Ok(ScheduleShifts::of(schedule, from..to))
    }

    fn of(schedule: &Schedule, range: Range<Timestamp>) -> ScheduleShifts {
        let overrides = schedule.overrides().iter().filter(|it| it.from < range.end && range.start < it.to);
        ScheduleShifts {
            zone: schedule.local().name().to_owned(),
            overrides: overrides.map(ScheduleOverride::of).collect(),
            shifts: schedule.shifts(range).iter().map(ScheduleShift::of).collect(),
            people: schedule.people().into_iter().map(str::to_owned).collect(),
        }
    }
}

/// An exception to a schedule.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct ScheduleOverride {
    pub id: String,
    pub from: String,
    pub to: String,
    /// Null for nobody.
    pub person: Option<String>,
    /// The person joins those on call.
    pub add: bool,
    /// The only person who is replaced.
    pub replaces: Option<String>,
}

impl ScheduleOverride {
    pub fn of(exception: &Override) -> ScheduleOverride {
        ScheduleOverride {
            id: exception.id.clone(),
            from: exception.from.to_string(),
            to: exception.to.to_string(),
            person: exception.person.clone(),
            add: exception.effect == Effect::Joins,
            replaces: exception.effect.replaced().map(str::to_owned),
        }
    }
}

/// A request to add an override.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct OverrideRequest {
    /// Who is on call. It may be absent only with `replaces`, which then takes that person off.
    pub person: Option<String>,
    /// The default is now. Without an offset, a time is in the zone of the schedule.
    pub from: Option<String>,
    /// A time, or a distance from `from` such as `+8h`.
    pub to: String,
    /// Join those on call.
    #[serde(default)]
    pub add: bool,
    /// Replace only this person, and only while they are on call.
    pub replaces: Option<String>,
}

/// A request to swap one shift of each of two people.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SwapRequest {
    pub person: String,
    /// Selects the shift of `person` at this time, or else the next. The default is now.
    pub at: Option<String>,
    pub other: String,
    /// Likewise for `other`.
    pub other_at: Option<String>,
}

/// The result of changing overrides.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct OverridesChanged {
    pub zone: String,
    /// Those that were added or removed.
    pub overrides: Vec<ScheduleOverride>,
    /// What may be unintended, such as a new gap.
    pub warnings: Vec<String>,
}

/// A request to import a schedule.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct ScheduleImportRequest {
    /// The texts of iCalendar files, of responses from PagerDuty or Grafana OnCall, or of one schedule in YAML or JSON.
    pub files: Vec<String>,
    /// The zone of the schedule, and of times without one.
    pub zone: Option<String>,
    /// The name or id of the schedule, if the files have several.
    pub select: Option<String>,
    /// New names for people, by their names in the files.
    pub people: BTreeMap<String, String>,
    /// Replace a schedule that exists. The overrides that were added to it are kept.
    pub replace: bool,
    /// Save nothing.
    pub dry_run: bool,
}

/// The result of an import.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct ScheduleImported {
    pub schedule: ScheduleStatus,
    /// The document as YAML.
    pub text: String,
    /// What was left out or assumed, and the first gap.
    pub warnings: Vec<String>,
}

/// Names the person of a calendar feed.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct CalendarFeedRequest {
    /// The default is the signed-in user.
    pub person: Option<String>,
}

/// A calendar feed.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct CalendarFeed {
    pub person: String,
    /// It needs no sign-in, and shows only this person's shifts.
    pub url: String,
}

/// The result of revoking calendar feeds.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct CalendarFeedsRevoked {
    pub revoked: usize,
}
