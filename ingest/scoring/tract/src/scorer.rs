//! Reads the features of events, and writes their scores.

use std::collections::BTreeMap;

use serde::Serialize;
use serde_json::Value;
use serde_json::value::{RawValue, to_raw_value};
use vigil_models::{Content, Fields, Job};

use crate::error::Error;
use crate::network::Network;

/// Values stay as the node wrote them, so that no number is rounded on its way through.
pub(crate) type Event = BTreeMap<String, Box<RawValue>>;

/// One version of one model.
pub(crate) struct Scorer {
    version: u32,
    features: Vec<String>,
    fields: Fields,
    network: Result<Network, Error>,
}

/// Why an event gets no score. It never quotes a value, which may be a secret.
#[derive(Debug, thiserror::Error)]
enum Unscored<'a> {
    #[error("the feature `{0}` is missing")]
    Missing(&'a str),
    #[error("the feature `{0}` is not a number")]
    NotNumeric(&'a str),
    #[error("the feature `{0}` is not a finite 32-bit number")]
    OutOfRange(&'a str),
    #[error("the score is not a finite number")]
    NotFinite,
    #[error("{0}")]
    Model(&'a Error),
}

impl Scorer {
    pub(crate) fn new(job: Job) -> Scorer {
        let network = match job.content {
            Content::Onnx(onnx) => Network::load(&onnx, &job.recipe),
            Content::Unavailable(reason) => Err(Error::Unavailable(reason)),
        };
        Scorer {
            version: job.version,
            features: job.recipe.features,
            fields: Fields::of(&job.model, job.role),
            network,
        }
    }

    /// Gives each event that has any of the features either a score or an error.
    pub(crate) fn score(&self, events: &mut [Event]) {
        let mut complete = Vec::new();
        let mut matrix = Vec::new();
        for event in events {
            // A sender must not be able to choose its own score.
            for field in [&self.fields.version, &self.fields.score, &self.fields.error] {
                event.remove(field);
            }
            if !self.features.iter().any(|name| event.contains_key(name)) {
                continue;
            }
            match self.features.iter().map(|name| feature(event, name)).collect::<Result<Vec<f32>, _>>() {
                Ok(row) => {
                    matrix.extend(row);
                    complete.push(event);
                }
                Err(reason) => self.write(event, Err(reason)),
            }
        }
        match &self.network {
            Ok(_) if complete.is_empty() => {}
            Ok(network) => self.run(network, &matrix, &mut complete),
            Err(error) => complete.into_iter().for_each(|event| self.write(event, Err(Unscored::Model(error)))),
        }
    }

    /// Halves a batch that fails, so that one odd event does not cost the others their scores.
    fn run(&self, network: &Network, matrix: &[f32], events: &mut [&mut Event]) {
        match (network.run(matrix), events) {
            (Ok(scores), events) => {
                for (event, score) in events.iter_mut().zip(scores) {
                    self.write(event, if score.is_finite() { Ok(score) } else { Err(Unscored::NotFinite) });
                }
            }
            (Err(error), [event]) => self.write(event, Err(Unscored::Model(&error))),
            (Err(_), events) => {
                let (first_events, last_events) = events.split_at_mut(events.len() / 2);
                let (first_rows, last_rows) = matrix.split_at(first_events.len() * self.features.len());
                self.run(network, first_rows, first_events);
                self.run(network, last_rows, last_events);
            }
        }
    }

    fn write(&self, event: &mut Event, outcome: Result<f32, Unscored<'_>>) {
        set(event, &self.fields.version, self.version);
        match outcome {
            Ok(score) => set(event, &self.fields.score, score),
            Err(reason) => set(event, &self.fields.error, reason.to_string()),
        }
    }
}

fn set(event: &mut Event, field: &str, value: impl Serialize) {
    event.insert(field.to_owned(), to_raw_value(&value).expect("numbers and texts have a JSON form"));
}

fn feature<'a>(event: &Event, name: &'a str) -> Result<f32, Unscored<'a>> {
    let json = event.get(name).ok_or(Unscored::Missing(name))?.get();
    let number = match serde_json::from_str(json) {
        Ok(Value::Null) => return Err(Unscored::Missing(name)),
        Ok(Value::Number(number)) => number.as_f64(),
        Ok(Value::Bool(truth)) => Some(f64::from(truth)),
        // Many log formats have no types.
        Ok(Value::String(text)) => text.parse().ok(),
        Ok(Value::Array(_) | Value::Object(_)) | Err(_) => None,
    };
    let number = number.ok_or(Unscored::NotNumeric(name))? as f32;
    if number.is_finite() { Ok(number) } else { Err(Unscored::OutOfRange(name)) }
}
