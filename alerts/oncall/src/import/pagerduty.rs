//! Reads PagerDuty's `GET /schedules/ID`, and optionally `/schedules/ID/overrides` and `/users`.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use serde_json::Value;
use vigil_model::Timestamp;
use vigil_model::zone::{DAY, WEEK, Wall, Zone};

use super::draft::{Draft, person};
use super::objects::{Objects, label, select, typed};
use super::{ImportError, Options};
use crate::form::{Advance, Day, Group, LayerForm, OverrideForm, RestrictionForm, Rotation};
use crate::limits::RANGE_DAYS_MAX;
use crate::restriction::time_of_day;
use crate::time::plus_days;
use crate::{Invalid, Schedule, Shift};

#[derive(Deserialize)]
struct Export {
    name: Option<String>,
    time_zone: String,
    /// The layer that wins comes first.
    schedule_layers: Vec<Value>,
    overrides_subschedule: Option<Rendered>,
    final_schedule: Option<Rendered>,
}

#[derive(Deserialize)]
struct Layer {
    name: Option<String>,
    start: String,
    end: Option<String>,
    rotation_virtual_start: String,
    rotation_turn_length_seconds: u32,
    users: Vec<Member>,
    restrictions: Option<Vec<Restriction>>,
}

#[derive(Deserialize)]
struct Member {
    user: User,
}

#[derive(Deserialize)]
struct User {
    id: String,
    summary: Option<String>,
    email: Option<String>,
}

#[derive(Deserialize)]
struct Restriction {
    #[serde(flatten)]
    cycle: Cycle,
    start_time_of_day: String,
    duration_seconds: u32,
}

#[derive(Deserialize)]
#[serde(tag = "type")]
enum Cycle {
    #[serde(rename = "daily_restriction")]
    Daily,
    /// Monday is day 1.
    #[serde(rename = "weekly_restriction")]
    Weekly { start_day_of_week: u8 },
}

/// Shifts between the `since` and `until` of the request.
#[derive(Default, Deserialize)]
struct Rendered {
    #[serde(default)]
    rendered_schedule_entries: Vec<Entry>,
}

#[derive(Deserialize)]
struct Entry {
    start: String,
    end: String,
    user: User,
}

struct Reader<'o> {
    draft: Draft,
    addresses: BTreeMap<&'o str, String>,
    /// The zone of handovers and restrictions, whichever the import has chosen for the schedule.
    layer_zone: Zone,
}

pub(super) fn is_export(objects: &Objects) -> bool {
    !objects.with(&["schedule_layers"]).is_empty()
}

pub(super) fn read(objects: &Objects, options: &Options) -> Result<Draft, ImportError> {
    let schedules = objects.with(&["schedule_layers"]);
    let export: Export = typed(select(&schedules, options.select.as_deref())?)?;
    let layer_zone = Zone::named(&export.time_zone).or_else(|reason| options.zone.clone().ok_or(reason));
    let layer_zone = layer_zone.map_err(|reason| Invalid::Zone(reason).at("choose a zone for the import"))?;
    let zone = options.zone.clone().unwrap_or_else(|| layer_zone.clone());
    let mut reader = Reader { draft: Draft::new(export.name.as_deref(), zone), addresses: objects.users(), layer_zone };
    objects.warn_of_further_pages(&mut reader.draft);
    for layer in export.schedule_layers.iter().rev() {
        reader.layer(layer)?;
    }

    let listed = objects.with(&["start", "end", "user"]);
    if schedules.len() > 1 && !listed.is_empty() {
        let why = "they do not name their schedule, and the files have several";
        return Err(ImportError::Unsupported { place: "the overrides".to_owned(), why });
    }
    let computed = reader.computed_shifts(export.final_schedule.unwrap_or_default())?;
    let rendered = export.overrides_subschedule.unwrap_or_default().rendered_schedule_entries;
    if listed.is_empty() {
        if let Some(last) = computed.last() {
            let end = reader.draft.zone.show(last.to);
            reader.draft.warn(format!("the export ends on {end}, so it lacks any later overrides"));
        } else if rendered.is_empty() {
            let warning = "the export has no overrides; PagerDuty includes them if the request has `since` and `until`";
            reader.draft.warn(warning);
        }
    }
    let mut overrides: Vec<Entry> = listed.into_iter().map(typed).collect::<Result<_, _>>()?;
    overrides.extend(rendered);
    reader.overrides(overrides);
    reader.fit_to(&computed)?;
    Ok(reader.draft)
}

impl Reader<'_> {
    fn name(&self, user: &User) -> String {
        let address = self.addresses.get(user.id.as_str()).or(user.email.as_ref());
        person(address.or(user.summary.as_ref()).unwrap_or(&user.id))
    }

    fn layer(&mut self, object: &Value) -> Result<(), ImportError> {
        let layer: Layer = typed(object)?;
        let place = format!("the layer {}", label(object));
        let Some(rotation) = Rotation::of_seconds(layer.rotation_turn_length_seconds.into()) else {
            return Err(ImportError::Unsupported { place, why: "its turns are not whole hours" });
        };
        let zone = &self.layer_zone;
        let parse = |time: &str| zone.parse(time).map_err(|reason| Invalid::Zone(reason).at(&place));
        let start = parse(&layer.start)?;
        let end = layer.end.as_deref().map(parse).transpose()?;
        if layer.users.is_empty() || end.is_some_and(|end| end <= start) {
            self.draft.warn(format!("{place} is left out, because it never has anybody on call"));
            return Ok(());
        }
        let restrictions = layer.restrictions.iter().flatten().map(restriction).collect::<Result<_, _>>();
        let form = LayerForm {
            name: layer.name,
            zone: self.draft.own_zone(zone),
            start: zone.write(start),
            until: end.map(|end| zone.write(end)),
            anchor: Some(zone.write(parse(&layer.rotation_virtual_start)?)),
            people: layer.users.iter().map(|member| Group::One(self.name(&member.user))).collect(),
            rotation: Some(rotation),
            restrictions: Some(restrictions.map_err(|reason| reason.at(&place))?),
            ..LayerForm::default()
        };
        self.draft.layers.push(form);
        Ok(())
    }

    /// Of an override that is both listed and rendered, the later one is kept.
    fn overrides(&mut self, entries: Vec<Entry>) {
        let mut seen = BTreeSet::new();
        for Entry { start, end, user } in entries.into_iter().rev() {
            let person = Some(self.name(&user));
            if seen.insert((start.clone(), end.clone(), user.id)) {
                self.draft.overrides.push(OverrideForm { from: start, to: end, person, ..OverrideForm::default() });
            }
        }
        self.draft.overrides.reverse();
    }

    /// Returns the shifts that PagerDuty has computed, in order and with the gaps between them.
    fn computed_shifts(&self, rendered: Rendered) -> Result<Vec<Shift>, ImportError> {
        let parse =
            |time: &str| self.layer_zone.parse(time).map_err(|reason| Invalid::Zone(reason).at("final_schedule"));
        let mut shifts = Vec::new();
        for Entry { start, end, user } in rendered.rendered_schedule_entries {
            shifts.push(Shift { from: parse(&start)?, to: parse(&end)?, on_call: vec![self.name(&user)] });
        }
        shifts.sort_by_key(|shift| shift.from);
        let gap = |pair: &[Shift]| Shift { from: pair[0].to, to: pair[1].from, on_call: Vec::new() };
        let gaps: Vec<Shift> = shifts.windows(2).map(gap).collect();
        shifts.extend(gaps);
        shifts.retain(|shift| shift.from < shift.to);
        shifts.sort_by_key(|shift| shift.from);
        Ok(shifts)
    }

    /// An export does not say whether a turn outside all restrictions counts, so PagerDuty's own shifts decide that.
    /// Warns if they cannot, or if they differ from ours either way.
    fn fit_to(&mut self, computed: &[Shift]) -> Result<(), ImportError> {
        let skipping = self.set_advance(Some(Advance::Active))?;
        let counting = self.set_advance(None)?;
        let skipping_fits = skipping.layers.iter().any(crate::layer::Layer::skips_turns)
            && first_difference(&skipping, computed).is_none();
        match (first_difference(&counting, computed), skipping_fits) {
            (None, false) => {}
            (None, true) => self.draft.warn(
                "turns outside the restrictions are assumed to count; to check that, export several weeks with \
                 `since` and `until`",
            ),
            (Some(_), true) => {
                self.set_advance(Some(Advance::Active))?;
            }
            (Some((at, theirs)), false) => {
                let expected = theirs.on_call.first().map_or("nobody", String::as_str);
                let at = self.draft.zone.show(at);
                self.draft.warn(format!("PagerDuty has {expected:.64} on call on {at}, unlike the imported schedule"));
            }
        }
        Ok(())
    }

    /// Changes all rotations, and returns the resulting schedule.
    fn set_advance(&mut self, advance: Option<Advance>) -> Result<Schedule, ImportError> {
        for rotation in self.draft.layers.iter_mut().filter_map(|layer| layer.rotation.as_mut()) {
            rotation.advance = advance;
        }
        Ok(Schedule::from_json(&self.draft.content())?)
    }
}

/// Returns the first instant at which a schedule contradicts one of the `computed` shifts, and that shift.
fn first_difference<'c>(schedule: &Schedule, computed: &'c [Shift]) -> Option<(Timestamp, &'c Shift)> {
    let start = computed.first()?.from;
    let ours = schedule.shifts(start..computed.last()?.to.min(plus_days(start, RANGE_DAYS_MAX)));
    computed.iter().find_map(|theirs| {
        let first = ours.partition_point(|shift| shift.to <= theirs.from);
        let mut overlapping = ours[first..].iter().take_while(|shift| shift.from < theirs.to);
        let different = overlapping.find(|shift| shift.on_call != theirs.on_call)?;
        Some((different.from.max(theirs.from), theirs))
    })
}

fn restriction(given: &Restriction) -> Result<RestrictionForm, Invalid> {
    let from = time_of_day(&given.start_time_of_day)?;
    let (first_day, longest) = match given.cycle {
        Cycle::Daily => (None, DAY),
        Cycle::Weekly { start_day_of_week: day @ 1..=7 } => (Some(i64::from(day) - 1), WEEK),
        Cycle::Weekly { .. } => return Err(Invalid::OutOfRange("start_day_of_week", 7)),
    };
    if given.duration_seconds == 0 {
        return Err(Invalid::OutOfRange("duration_seconds", longest));
    }
    let to = from + longest.min(given.duration_seconds.into());
    let day = |number: i64| Day::ALL[number as usize % 7];
    Ok(RestrictionForm {
        days: first_day.map(|first| vec![day(first)]),
        from: given.start_time_of_day.clone(),
        to: Wall(to).civil().time().to_string(),
        to_day: first_day.map(|first| day(first + to / DAY)),
    })
}
