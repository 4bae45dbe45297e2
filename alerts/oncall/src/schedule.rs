//! Reads and checks a whole schedule.

use std::collections::{BTreeMap, BTreeSet};

use jiff::tz::TimeZone;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use vigil_model::Timestamp;
use vigil_model::zone::Zone;

use crate::event::Event;
use crate::form::{RemovalForm, check_name};
use crate::layer::Layer;
use crate::limits::{COUNT_STEPS_MAX, LAYERS_MAX, LOOKUP_STARTS_MAX, STARTS_PER_DAY_MAX};
use crate::{Invalid, Override, ScheduleError};

/// A valid schedule.
#[derive(Clone, Debug, PartialEq)]
pub struct Schedule {
    name: Option<String>,
    zone: Zone,
    expects_gaps: bool,
    pub(crate) layers: Vec<Layer>,
    pub(crate) events: Vec<Event>,
    pub(crate) overrides: Vec<Override>,
    /// By name in lower case.
    removed: BTreeMap<String, Timestamp>,
}

/// The items of the lists are read one by one, so that an error can name its item.
#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "a schedule with a `zone` and `layers`")]
struct Outline {
    name: Option<String>,
    #[serde(rename = "description")]
    _description: Option<String>,
    zone: String,
    #[serde(default)]
    expect_gaps: bool,
    layers: Option<Vec<Value>>,
    events: Option<Vec<Value>>,
    overrides: Option<Vec<Value>>,
    removed: Option<Vec<Value>>,
}

impl Schedule {
    /// Reads the content of a document.
    pub fn from_json(content: &Value) -> Result<Schedule, ScheduleError> {
        if content.is_array() {
            return Err(Invalid::Missing("zone").in_field(""));
        }
        let outline = Outline::deserialize(content).map_err(|error| Invalid::Form(error).in_field(""))?;
        outline.name.as_deref().map_or(Ok(()), check_name).map_err(|reason| reason.in_field("name"))?;
        let zone = Zone::named(&outline.zone).map_err(|reason| Invalid::Zone(reason).in_field("zone"))?;
        if outline.layers.as_ref().is_some_and(|layers| layers.len() > LAYERS_MAX) {
            return Err(Invalid::TooMany(LAYERS_MAX, "layers").in_field("layers"));
        }

        let layers = read_list("layers", outline.layers, |form, position| Layer::read(form, position, &zone))?;
        let mut steps_left = COUNT_STEPS_MAX;
        let events = read_list("events", outline.events, |form, _| Event::read(form, &zone, &mut steps_left))?;
        let starts = layers.iter().map(Layer::starts_per_day).chain(events.iter().map(Event::starts_per_day));
        if starts.sum::<usize>() > STARTS_PER_DAY_MAX {
            return Err(Invalid::TooMany(STARTS_PER_DAY_MAX, "turns and repetitions in a day").in_field(""));
        }
        if events.iter().map(Event::starts_per_lookup).sum::<usize>() > LOOKUP_STARTS_MAX {
            return Err(
                Invalid::TooMany(LOOKUP_STARTS_MAX, "repetitions to examine for one instant").in_field("events")
            );
        }
        let overrides = read_list("overrides", outline.overrides, |form, _| Override::read(form, &zone))?;

        let mut removed = BTreeMap::new();
        read_list("removed", outline.removed, |form: RemovalForm, _| {
            check_name(&form.person)?;
            let earliest = removed.entry(form.person.to_lowercase()).or_insert(Timestamp::MAX);
            *earliest = zone.parse(&form.from)?.min(*earliest);
            Ok(())
        })?;
        Ok(Schedule { name: outline.name, zone, expects_gaps: outline.expect_gaps, layers, events, overrides, removed })
    }

    pub fn name(&self) -> Option<&str> {
        self.name.as_deref()
    }

    /// Returns the rules of [`Schedule::local`].
    pub fn zone(&self) -> &TimeZone {
        self.zone.rules()
    }

    /// Returns the zone in which its times are read and shown.
    pub fn local(&self) -> &Zone {
        &self.zone
    }

    /// Returns whether it is meant to cover only some hours, so that a gap is no reason for a warning.
    pub fn expects_gaps(&self) -> bool {
        self.expects_gaps
    }

    /// Returns the overrides in the order of the document.
    pub fn overrides(&self) -> &[Override] {
        &self.overrides
    }

    /// Returns everybody who has a turn, an event or an override at any time.
    pub fn people(&self) -> BTreeSet<&str> {
        let in_layers = self.layers.iter().flat_map(|layer| layer.groups.iter().flatten());
        let in_events = self.events.iter().flat_map(|event| &event.people);
        let in_overrides = self.overrides.iter().filter_map(|exception| exception.person.as_ref());
        in_layers.chain(in_events).chain(in_overrides).map(String::as_str).collect()
    }

    /// Returns the instant from which a person is no longer on call, or the latest possible.
    pub fn removal_of(&self, person: &str) -> Timestamp {
        self.removed.get(&person.to_lowercase()).copied().unwrap_or(Timestamp::MAX)
    }
}

fn read_list<Form: DeserializeOwned, Item>(
    field: &'static str,
    items: Option<Vec<Value>>,
    mut read: impl FnMut(Form, usize) -> Result<Item, Invalid>,
) -> Result<Vec<Item>, ScheduleError> {
    let read_item = |(index, item)| {
        let form = serde_json::from_value(item).map_err(Invalid::Form);
        form.and_then(|form| read(form, index)).map_err(|reason| ScheduleError { field, index: Some(index), reason })
    };
    items.unwrap_or_default().into_iter().enumerate().map(read_item).collect()
}
