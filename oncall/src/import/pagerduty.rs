//! Reads PagerDuty's `GET /schedules/ID`, and optionally `/schedules/ID/overrides` and `/users`.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use serde_json::Value;

use super::draft::{Draft, person};
use super::objects::{Objects, label, select, typed};
use super::{ImportError, Options};
use crate::form::{Day, Group, LayerForm, OverrideForm, RestrictionForm, Rotation};
use crate::restriction::time_of_day;
use crate::time::{DAY, WEEK, Wall};
use crate::{Invalid, Schedule, Zone};

/// How many of the shifts that PagerDuty has computed are compared with ours.
const COMPARED_MAX: usize = 200;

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
}

pub(super) fn is_export(objects: &Objects) -> bool {
    !objects.with(&["schedule_layers"]).is_empty()
}

pub(super) fn read(objects: &Objects, options: &Options) -> Result<Draft, ImportError> {
    let schedules = objects.with(&["schedule_layers"]);
    let export: Export = typed(select(&schedules, options.select.as_deref())?)?;
    let zone = options.zone.clone().map_or_else(|| Zone::named(&export.time_zone), Ok);
    let zone = zone.map_err(|reason| reason.at("choose a zone for the import"))?;
    let mut reader = Reader { draft: Draft::new(export.name.as_deref(), zone), addresses: objects.users() };
    objects.warn_of_further_pages(&mut reader.draft);
    for layer in export.schedule_layers.iter().rev() {
        reader.layer(layer)?;
    }

    let listed = objects.with(&["start", "end", "user"]);
    if schedules.len() > 1 && !listed.is_empty() {
        let why = "they do not name their schedule, and the files have several";
        return Err(ImportError::Unsupported { place: "the overrides".to_owned(), why });
    }
    let mut overrides: Vec<Entry> = listed.into_iter().map(typed).collect::<Result<_, _>>()?;
    overrides.extend(export.overrides_subschedule.unwrap_or_default().rendered_schedule_entries);
    let computed = export.final_schedule.unwrap_or_default().rendered_schedule_entries;
    if overrides.is_empty() && computed.is_empty() {
        reader
            .draft
            .warn("the export has no overrides; PagerDuty includes them if the request has `since` and `until`");
    }
    reader.overrides(overrides);
    reader.compare(&computed)?;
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
        let zone = &self.draft.zone;
        let parse = |time: &str| zone.parse(time).map_err(|reason| reason.at(&place));
        let start = parse(&layer.start)?;
        let end = layer.end.as_deref().map(parse).transpose()?;
        if layer.users.is_empty() || end.is_some_and(|end| end <= start) {
            self.draft.warn(format!("{place} is left out, because it never has anybody on call"));
            return Ok(());
        }
        let restrictions = layer.restrictions.iter().flatten().map(restriction).collect::<Result<_, _>>();
        let form = LayerForm {
            name: layer.name,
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

    /// Reports the first shift that PagerDuty has computed differently, by its first and last second.
    fn compare(&mut self, computed: &[Entry]) -> Result<(), ImportError> {
        let schedule = Schedule::from_json(&self.draft.content())?;
        let parse = |time: &str| schedule.local().parse(time).map_err(|reason| reason.at("final_schedule"));
        for entry in computed.iter().take(COMPARED_MAX) {
            let expected = self.name(&entry.user);
            let instants = [parse(&entry.start)?, parse(&entry.end)?.plus_millis(-1_000)];
            if let Some(at) = instants.into_iter().find(|at| !schedule.on_call(*at).contains(&expected)) {
                let at = schedule.local().show(at);
                self.draft
                    .warn(format!("PagerDuty has {expected} on call on {at}, but the imported schedule does not"));
                break;
            }
        }
        Ok(())
    }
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
