//! Reads the responses of Grafana OnCall's `/api/v1/`: `schedules`, `on_call_shifts`, `users` and `shift_swaps`, or a
//! schedule's `final_shifts`.
//!
//! A rotation without breaks becomes a layer. Any other shift becomes one repeating event for each group of users.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use serde_json::Value;
use vigil_model::zone::{DAY, HOUR, WEEK, Wall, Zone};

use super::draft::{Draft, person};
use super::objects::{Objects, label, select, typed};
use super::{ImportError, Options};
use crate::form::{EventForm, Group, LayerForm, OverrideForm, RepeatForm, Rotation};
use crate::limits::STARTS_PER_DAY_MAX;
use crate::recurrence::{Recurrence, WEEKDAYS};
use crate::{Invalid, feed};

const SHIFT: &[&str] = &["type", "start", "duration"];
const FINAL_SHIFT: &[&str] = &["shift_start", "shift_end"];
/// Grafana's overrides add up, unlike ours, so they become events above every other level.
const OVERRIDE_LEVEL: i64 = 1_000_000;
const USE_FINAL_SHIFTS: &str = "its rotation skips whole turns; import the schedule's final_shifts instead";

#[derive(Deserialize)]
struct Shift {
    name: Option<String>,
    #[serde(rename = "type")]
    kind: ShiftKind,
    time_zone: Option<String>,
    level: Option<i64>,
    start: String,
    duration: u32,
    rotation_start: Option<String>,
    /// In UTC, whatever the zone of the shift.
    until: Option<String>,
    frequency: Option<Frequency>,
    interval: Option<u16>,
    week_start: Option<String>,
    by_day: Option<BTreeSet<String>>,
    by_month: Option<BTreeSet<i8>>,
    by_monthday: Option<BTreeSet<i8>>,
    users: Option<Vec<String>>,
    rolling_users: Option<Vec<Vec<String>>>,
    start_rotation_from_user_index: Option<usize>,
}

#[derive(Clone, Copy, PartialEq, Deserialize)]
#[serde(rename_all = "snake_case")]
enum ShiftKind {
    SingleEvent,
    RecurrentEvent,
    RollingUsers,
    Override,
}

#[derive(Clone, Copy, PartialEq, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Frequency {
    Hourly,
    Daily,
    Weekly,
    Monthly,
}

#[derive(Deserialize)]
struct FinalShift {
    user_email: Option<String>,
    user_username: String,
    shift_start: String,
    shift_end: String,
}

#[derive(Deserialize)]
struct Swap {
    swap_start: String,
    swap_end: String,
    beneficiary: String,
    benefactor: String,
}

/// The first occurrence of one group, and how it repeats.
struct Turn {
    group: usize,
    start: Wall,
    rule: String,
}

struct Reader<'o> {
    draft: Draft,
    users: BTreeMap<&'o str, String>,
    /// The zone of a shift that names none.
    shift_zone: Zone,
}

pub(super) fn is_export(objects: &Objects) -> bool {
    !objects.with(SHIFT).is_empty() || !objects.with(FINAL_SHIFT).is_empty() || !schedules(objects).is_empty()
}

fn schedules(objects: &Objects) -> Vec<&Value> {
    let mut found = objects.with(&["type"]);
    found.retain(|object| matches!(object["type"].as_str(), Some("web" | "calendar" | "ical")));
    found
}

pub(super) fn read(objects: &Objects, options: &Options) -> Result<Draft, ImportError> {
    let schedule = match &schedules(objects)[..] {
        [] => &Value::Null,
        all => select(all, options.select.as_deref())?,
    };
    let default_zone = options.zone.clone().unwrap_or_else(Zone::utc);
    let exported_zone = default_zone.unless_named(schedule["time_zone"].as_str());
    let exported_zone = exported_zone.map_err(|reason| Invalid::Zone(reason).at(label(schedule)))?;
    let zone = options.zone.clone().unwrap_or_else(|| exported_zone.clone());
    // Grafana computes the schedules of its web editor in UTC, and uses their zone only for display.
    let shift_zone = if schedule["type"] == "web" { Zone::utc() } else { exported_zone };
    let mut reader = Reader { draft: Draft::new(schedule["name"].as_str(), zone), users: objects.users(), shift_zone };
    objects.warn_of_further_pages(&mut reader.draft);

    let final_shifts = objects.with(FINAL_SHIFT);
    if !final_shifts.is_empty() {
        final_shifts.into_iter().try_for_each(|object| reader.final_shift(object))?;
        return Ok(reader.draft);
    }
    if schedule["type"] == "ical" {
        let why = "it only links to a calendar; download and import its `ical_url_primary`";
        return Err(ImportError::Unsupported { place: label(schedule), why });
    }
    if schedule["ical_url_overrides"].is_string() {
        reader.draft.warn("the overrides in the calendar at `ical_url_overrides` are left out");
    }
    if schedule.is_null() && options.zone.is_none() {
        reader.draft.warn("shifts without a zone are read in UTC, because the files lack /api/v1/schedules");
    }
    let shifts = shifts_of(schedule, objects, options)?;
    shifts.iter().try_for_each(|object| reader.shift(object))?;
    let id = schedule.get("id").or_else(|| shifts.first()?.get("schedule"));
    for object in objects.with(&["swap_start"]) {
        if object["status"] == "taken" && object.get("schedule") == id {
            reader.swap(typed(object)?);
        }
    }
    Ok(reader.draft)
}

fn shifts_of<'o>(schedule: &Value, objects: &'o Objects, options: &Options) -> Result<Vec<&'o Value>, ImportError> {
    let mut shifts = objects.with(SHIFT);
    let values = |field: &str| shifts.iter().filter_map(|shift| shift[field].as_str()).collect::<BTreeSet<_>>();
    let listed: BTreeSet<&str> =
        schedule["shifts"].as_array().into_iter().flatten().filter_map(Value::as_str).collect();
    if let Some(missing) = listed.difference(&values("id")).next() {
        return Err(ImportError::MissingShift((*missing).to_owned()));
    }
    let owners = values("schedule");
    let is_listed = |shift: &Value| shift["id"].as_str().is_some_and(|id| listed.contains(id));
    match schedule["id"].as_str().or(options.select.as_deref()) {
        Some(id) => shifts.retain(|shift| shift["schedule"] == id || is_listed(shift)),
        None if owners.len() > 1 => return Err(ImportError::Select(owners.into_iter().map(str::to_owned).collect())),
        None => {}
    }
    Ok(shifts)
}

impl Reader<'_> {
    fn name(&mut self, id: &str) -> String {
        self.users.get(id).cloned().unwrap_or_else(|| {
            self.draft.warn(format!("the user {id:.64} is named by id; add every page of /api/v1/users"));
            person(id)
        })
    }

    fn final_shift(&mut self, object: &Value) -> Result<(), ImportError> {
        let FinalShift { user_email, user_username, shift_start: start, shift_end: end } = typed(object)?;
        let name = person(&user_email.filter(|address| !address.is_empty()).unwrap_or(user_username));
        self.draft.events.push(EventForm { person: Group::One(name), start, end, ..EventForm::default() });
        Ok(())
    }

    fn swap(&mut self, swap: Swap) {
        let form = OverrideForm {
            from: swap.swap_start,
            to: swap.swap_end,
            person: Some(self.name(&swap.benefactor)),
            replaces: Some(self.name(&swap.beneficiary)),
            ..OverrideForm::default()
        };
        self.draft.overrides.push(form);
    }

    fn groups(&mut self, shift: &Shift) -> Vec<Group> {
        let mut groups = match shift.kind {
            ShiftKind::RollingUsers => shift.rolling_users.clone().unwrap_or_default(),
            // Grafana stores the people of an override as one group of a rotation.
            ShiftKind::Override if shift.users.as_ref().is_none_or(Vec::is_empty) => {
                shift.rolling_users.clone().unwrap_or_default()
            }
            _ => shift.users.iter().cloned().collect(),
        };
        let first = shift.start_rotation_from_user_index.unwrap_or(0).min(groups.len());
        groups.rotate_left(first);
        groups.iter().map(|ids| Group::of(ids.iter().map(|id| self.name(id)).collect())).collect()
    }

    fn shift(&mut self, object: &Value) -> Result<(), ImportError> {
        let shift: Shift = typed(object)?;
        let place = format!("the shift {}", label(object));
        let invalid = |reason| Invalid::Zone(reason).at(&place);
        let groups = self.groups(&shift);
        let zone = self.shift_zone.unless_named(shift.time_zone.as_deref()).map_err(invalid)?;
        let start = zone.moment(&shift.start).map_err(invalid)?.wall;
        let rotation_start = zone.moment(shift.rotation_start.as_ref().unwrap_or(&shift.start)).map_err(invalid)?;
        let applies_from = rotation_start.wall.max(start);
        let until = shift.until.as_deref().map(|until| Zone::utc().parse(until)).transpose().map_err(invalid)?;
        let has_nobody = groups.iter().all(|group| matches!(group, Group::Nobody));
        if has_nobody || until.is_some_and(|until| until <= zone.instant(applies_from)) {
            self.draft.warn(format!("{place} is left out, because it never has anybody on call"));
            return Ok(());
        }
        let level = Some(if shift.kind == ShiftKind::Override { OVERRIDE_LEVEL } else { shift.level.unwrap_or(0) });
        let own_zone = self.draft.own_zone(&zone);
        let event = |group: usize, start: Wall, repeat| EventForm {
            person: groups[group].clone(),
            zone: own_zone.clone(),
            start: start.to_string(),
            end: (start + i64::from(shift.duration)).to_string(),
            level,
            repeat,
        };
        let Some(frequency) = shift.frequency else {
            self.draft.events.push(event(0, start, None));
            return Ok(());
        };

        // Grafana's treatment of a turn that is cut depends on how the shift was made, which it does not export.
        let late_start = (applies_from > start).then_some(rotation_start.instant);
        for cut in late_start.into_iter().chain(until) {
            self.draft.warn(format!("a rotation begins or ends on {}; check the turn at that time", zone.show(cut)));
        }
        if let Some(rotation) = shift.unbroken_rotation(frequency) {
            self.draft.layers.push(LayerForm {
                name: shift.name,
                zone: own_zone,
                start: applies_from.to_string(),
                until: until.map(|until| zone.write(until)),
                anchor: Some(start.to_string()),
                level,
                people: groups,
                rotation: Some(rotation),
                restrictions: None,
            });
            return Ok(());
        }
        let ending = until.map(|until| format!(";UNTIL={}", feed::utc(until))).unwrap_or_default();
        for turn in shift.turns(frequency, start, groups.len(), &place)? {
            let from = late_start.map(|start| zone.write(start));
            let repeat = RepeatForm { rule: turn.rule + &ending, from, ..RepeatForm::default() };
            self.draft.add_event(event(turn.group, turn.start, Some(repeat))).map_err(|reason| reason.at(&place))?;
        }
        Ok(())
    }
}

impl Shift {
    fn interval(&self) -> usize {
        self.interval.unwrap_or(1).max(1).into()
    }

    /// Returns the rotation if each turn ends where the next begins.
    fn unbroken_rotation(&self, frequency: Frequency) -> Option<Rotation> {
        let period = match frequency {
            Frequency::Hourly => HOUR,
            Frequency::Daily => DAY,
            Frequency::Weekly => WEEK,
            Frequency::Monthly => return None,
        };
        let length = period * self.interval() as i64;
        let is_unbroken = length == i64::from(self.duration) && self.weekdays().is_empty() && self.dates().is_empty();
        if is_unbroken { Rotation::of_seconds(length) } else { None }
    }

    fn weekdays(&self) -> String {
        rule_part("BYDAY", self.by_day.as_ref())
    }

    fn dates(&self) -> String {
        rule_part("BYMONTH", self.by_month.as_ref()) + &rule_part("BYMONTHDAY", self.by_monthday.as_ref())
    }

    fn rule(&self, frequency: Frequency, interval: usize) -> String {
        let frequency = match frequency {
            Frequency::Hourly => "HOURLY",
            Frequency::Daily => "DAILY",
            Frequency::Weekly => "WEEKLY",
            Frequency::Monthly => "MONTHLY",
        };
        let week_start = self.week_start.as_deref().unwrap_or("SU");
        format!("FREQ={frequency};INTERVAL={interval};WKST={week_start}{}{}", self.weekdays(), self.dates())
    }

    fn turns(&self, frequency: Frequency, start: Wall, groups: usize, place: &str) -> Result<Vec<Turn>, ImportError> {
        let rule = self.rule(frequency, self.interval() * groups);
        if self.kind != ShiftKind::RollingUsers {
            return Ok(vec![Turn { group: 0, start, rule }]);
        }
        let unsupported = || ImportError::Unsupported { place: place.to_owned(), why: USE_FINAL_SHIFTS };
        let start = self.first_selected_day(start);
        let all_turns = Recurrence::read(&self.rule(frequency, self.interval()), start, &Zone::utc(), &mut 0);
        let all_turns = all_turns.map_err(|reason| reason.at(place))?;
        if frequency == Frequency::Daily && !self.weekdays().is_empty() {
            return self.turns_on_selected_days(start, groups).ok_or_else(unsupported);
        }
        let turn = |group: usize| {
            let start = if group == 0 { start } else { *all_turns.in_period(group as i64).first()? };
            Some(Turn { group, start, rule: rule.clone() })
        };
        (0..groups).map(turn).collect::<Option<_>>().ok_or_else(unsupported)
    }

    fn selects(&self, day: Wall) -> bool {
        self.by_day.as_ref().is_some_and(|days| days.contains(WEEKDAYS[day.weekday() as usize]))
    }

    /// Grafana moves a start on another day to the first selected day of a week.
    fn first_selected_day(&self, start: Wall) -> Wall {
        let week_start = WEEKDAYS.iter().position(|day| *day == self.week_start.as_deref().unwrap_or("SU"));
        let place_in_week = |day: &Wall| (day.weekday() - week_start.unwrap_or(0) as i64).rem_euclid(7);
        let selected = (0..7).map(|days| start + days * DAY).filter(|day| self.selects(*day));
        if self.selects(start) { start } else { selected.min_by_key(place_in_week).unwrap_or(start) }
    }

    /// In a daily rotation only the selected days count, and `interval` of them make a turn. Each day until groups and
    /// weeks line up again becomes a weekly event.
    fn turns_on_selected_days(&self, start: Wall, groups: usize) -> Option<Vec<Turn>> {
        let per_week = (0..7).filter(|days| self.selects(start + days * DAY)).count();
        if per_week == 0 || !self.dates().is_empty() {
            return None;
        }
        let per_round = groups * self.interval();
        let weeks = (1..=STARTS_PER_DAY_MAX).find(|weeks| (weeks * per_week).is_multiple_of(per_round))?;
        let days = (0..weeks as i64 * 7).map(|days| start + days * DAY).filter(|day| self.selects(*day));
        let rule = format!("FREQ=WEEKLY;INTERVAL={weeks}");
        let turn = |(index, start)| Turn { group: index / self.interval() % groups, start, rule: rule.clone() };
        Some(days.enumerate().map(turn).collect())
    }
}

fn rule_part<T: ToString>(name: &str, values: Option<&BTreeSet<T>>) -> String {
    let values: Vec<String> = values.into_iter().flatten().map(T::to_string).collect();
    if values.is_empty() { String::new() } else { format!(";{name}={}", values.join(",")) }
}
