//! Overrides: exceptions that are applied on top of all layers and events.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use vigil_model::zone::Zone;
use vigil_model::{Hash, Timestamp};

use crate::form::{OverrideForm, check_name};
use crate::{Invalid, same_person};

const ID_DOMAIN: &str = "vigil override id v1";
const ID_CHARS: usize = 8;

/// An exception to a schedule.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Override {
    /// Derived from the content if the document has none.
    pub id: String,
    pub from: Timestamp,
    pub to: Timestamp,
    /// `None` for nobody.
    pub person: Option<String>,
    pub effect: Effect,
}

/// What an override does with those who would be on call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    ReplacesEverybody,
    Joins,
    /// It applies only while this person is on call.
    StandsInFor(String),
}

impl Effect {
    /// Reads the fields `add` and `replaces`.
    pub fn of(add: bool, replaces: Option<String>) -> Result<Effect, Invalid> {
        match (add, replaces) {
            (true, Some(_)) => Err(Invalid::Excludes("add", "replaces")),
            (true, None) => Ok(Effect::Joins),
            (false, Some(replaced)) => check_name(&replaced).map(|()| Effect::StandsInFor(replaced)),
            (false, None) => Ok(Effect::ReplacesEverybody),
        }
    }

    /// Returns the one person who is replaced.
    pub fn replaced(&self) -> Option<&str> {
        match self {
            Effect::StandsInFor(person) => Some(person),
            Effect::ReplacesEverybody | Effect::Joins => None,
        }
    }
}

impl Override {
    /// Creates an override whose id is derived from its content.
    pub fn new(from: Timestamp, to: Timestamp, person: Option<String>, effect: Effect) -> Result<Override, Invalid> {
        if to <= from {
            return Err(Invalid::NotLater("to", "from"));
        }
        match &person {
            Some(person) => check_name(person)?,
            None if effect == Effect::Joins => return Err(Invalid::Needs("add", "person")),
            None => {}
        }
        Ok(Override { id: String::new(), from, to, person, effect }.made_at(Timestamp::default()))
    }

    /// Derives the id from the time too, so that it differs from that of an equal override that was made before.
    #[must_use]
    pub fn made_at(self, now: Timestamp) -> Override {
        let hash = Hash::of(ID_DOMAIN, format!("{now} {}", self.to_json()).as_bytes());
        Override { id: hash.to_hex()[..ID_CHARS].to_owned(), ..self }
    }

    pub(crate) fn read(form: OverrideForm, zone: &Zone) -> Result<Override, Invalid> {
        let effect = Effect::of(form.add, form.replaces)?;
        let mut read = Override::new(zone.parse(&form.from)?, zone.parse(&form.to)?, form.person, effect)?;
        if let Some(id) = form.id {
            check_name(&id)?;
            read.id = id;
        }
        Ok(read)
    }

    /// Returns it as an item of a schedule's `overrides`.
    pub fn to_json(&self) -> Value {
        json!(OverrideForm {
            id: Some(self.id.clone()),
            from: self.from.to_string(),
            to: self.to.to_string(),
            person: self.person.clone(),
            add: self.effect == Effect::Joins,
            replaces: self.effect.replaced().map(str::to_owned),
        })
    }

    pub(crate) fn apply<'s>(&'s self, on_call: &mut BTreeSet<&'s str>) {
        match &self.effect {
            Effect::ReplacesEverybody => on_call.clear(),
            Effect::Joins => {}
            Effect::StandsInFor(replaced) => {
                if !on_call.iter().any(|person| same_person(person, replaced)) {
                    return;
                }
                on_call.retain(|person| !same_person(person, replaced));
            }
        }
        on_call.extend(self.person.as_deref());
    }
}
