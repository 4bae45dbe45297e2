//! A schedule that an import is assembling.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use vigil_model::zone::Zone;

use super::{ImportError, Imported};
use crate::form::{EventForm, Group, LayerForm, OverrideForm, check_name};
use crate::limits::IMPORT_DATES_MAX;
use crate::{Invalid, Schedule};

const WARNINGS_MAX: usize = 50;

pub(super) struct Draft {
    pub(super) name: Option<String>,
    pub(super) zone: Zone,
    pub(super) layers: Vec<LayerForm>,
    pub(super) events: Vec<EventForm>,
    pub(super) overrides: Vec<OverrideForm>,
    warnings: Vec<String>,
    /// Counts towards [`IMPORT_DATES_MAX`].
    dates: usize,
}

impl Draft {
    pub(super) fn new(name: Option<&str>, zone: Zone) -> Draft {
        let name = name.map(single_line).filter(|name| !name.is_empty());
        Draft {
            name,
            zone,
            layers: Vec::new(),
            events: Vec::new(),
            overrides: Vec::new(),
            warnings: Vec::new(),
            dates: 0,
        }
    }

    pub(super) fn warn(&mut self, warning: impl Into<String>) {
        let warning = match self.warnings.len() {
            ..WARNINGS_MAX => warning.into(),
            _ => "further warnings are not shown".to_owned(),
        };
        if !self.warnings.contains(&warning) {
            self.warnings.push(warning);
        }
    }

    /// Adds one of the many events that a single entry of a file can stand for.
    pub(super) fn add_event(&mut self, event: EventForm) -> Result<(), Invalid> {
        self.dates += 1 + event.repeat.as_ref().map_or(0, |repeat| repeat.except.len());
        if self.dates > IMPORT_DATES_MAX {
            return Err(Invalid::TooMany(IMPORT_DATES_MAX, "events and excluded dates"));
        }
        event.person.clone().checked()?;
        self.events.push(event);
        Ok(())
    }

    /// Returns the `zone` of a layer or event, which is left out if it is that of the schedule.
    pub(super) fn own_zone(&self, zone: &Zone) -> Option<String> {
        (zone.name() != self.zone.name()).then(|| zone.name().to_owned())
    }

    pub(super) fn content(&self) -> Value {
        let mut content =
            json!({"name": self.name, "zone": self.zone.name(), "layers": self.layers, "events": self.events});
        drop_empty_fields(&mut content);
        content["overrides"] = json!(self.overrides);
        content
    }

    pub(super) fn finish(mut self, new_names: &BTreeMap<String, String>) -> Result<Imported, ImportError> {
        self.events.retain(|event| !matches!(event.person, Group::Nobody));
        // A name is copied into each of its turns, so its length is checked first.
        new_names.values().try_for_each(|name| check_name(name)).map_err(|reason| reason.at("a new name"))?;
        self.rename(new_names);
        let content = self.content();
        let schedule = Schedule::from_json(&content)?;
        Ok(Imported { content, schedule, warnings: self.warnings })
    }

    fn rename(&mut self, new_names: &BTreeMap<String, String>) {
        let new_names: BTreeMap<String, &String> = new_names.iter().map(|(old, new)| (person(old), new)).collect();
        let mut unused = new_names.clone();
        let in_layers = self.layers.iter_mut().flat_map(|layer| &mut layer.people);
        let groups = in_layers.chain(self.events.iter_mut().map(|event| &mut event.person));
        let in_overrides = self.overrides.iter_mut().flat_map(|it| it.person.iter_mut().chain(&mut it.replaces));
        for name in groups.flat_map(|group| group.names_mut()).chain(in_overrides) {
            if let Some(new) = new_names.get(name) {
                unused.remove(name);
                name.clone_from(new);
            }
        }
        for old in unused.keys() {
            self.warn(format!("`{old:.64}` is not renamed, because nobody in the files has that name"));
        }
    }
}

/// Returns the name of a person as imports write it.
pub(super) fn person(name: &str) -> String {
    single_line(name).to_lowercase()
}

fn single_line(text: &str) -> String {
    text.replace(char::is_control, " ").trim().to_owned()
}

fn drop_empty_fields(value: &mut Value) {
    match value {
        Value::Object(fields) => {
            fields.retain(|_, field| !field.is_null() && !field.as_array().is_some_and(Vec::is_empty));
            fields.values_mut().for_each(drop_empty_fields);
        }
        Value::Array(items) => items.iter_mut().for_each(drop_empty_fields),
        _ => {}
    }
}
