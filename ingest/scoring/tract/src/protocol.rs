//! Version 1 of the plugin protocol: one line of JSON in answer to each line.

use std::io::{self, BufRead, Write};

use serde::{Deserialize, Serialize};
use serde_json::json;
use vigil_models::{Assignment, PLUGIN};

use crate::error::Error;
use crate::network::Network;
use crate::scorer::{Event, Scorer};

const PROTOCOL: u32 = 1;

#[derive(Deserialize)]
struct Greeting {
    protocol: u32,
    kind: String,
    name: String,
    provided: Option<Assignment>,
}

#[derive(Deserialize, Serialize)]
struct Batch {
    id: u64,
    events: Vec<Event>,
}

#[derive(Debug, thiserror::Error)]
enum Refusal {
    #[error("the runner does not understand this node; install the runner of the node's release")]
    OtherRelease,
    #[error("the runner must be the plugin named `{PLUGIN}`, with `kind: transform`")]
    Misplaced,
    #[error(transparent)]
    Model(#[from] Error),
}

/// Answers requests until the input ends.
pub(crate) fn serve(input: impl BufRead, mut output: impl Write) -> io::Result<()> {
    let mut lines = input.lines();
    let Some(greeting) = lines.next() else { return Ok(()) };
    let scorers = match prepare(&greeting?) {
        Ok(scorers) => scorers,
        Err(refusal) => return answer(&mut output, &json!({"error": refusal.to_string()})),
    };
    answer(&mut output, &json!({"protocol": PROTOCOL}))?;
    for line in lines {
        let mut batch: Batch = serde_json::from_str(&line?)?;
        for scorer in &scorers {
            scorer.score(&mut batch.events);
        }
        answer(&mut output, &batch)?;
    }
    Ok(())
}

fn prepare(greeting: &str) -> Result<Vec<Scorer>, Refusal> {
    let greeting: Greeting = serde_json::from_str(greeting).map_err(|_| Refusal::OtherRelease)?;
    if greeting.protocol != PROTOCOL {
        return Err(Refusal::OtherRelease);
    }
    // Under another name it would get no models, and pass every event on unscored.
    if greeting.name != PLUGIN || greeting.kind != "transform" {
        return Err(Refusal::Misplaced);
    }
    match greeting.provided {
        Some(Assignment::Score { jobs, .. }) => Ok(jobs.into_iter().map(Scorer::new).collect()),
        Some(Assignment::Try { recipe, onnx }) => {
            Network::load(&onnx, &recipe)?;
            Ok(Vec::new())
        }
        None => Ok(Vec::new()),
    }
}

fn answer(output: &mut impl Write, message: &impl Serialize) -> io::Result<()> {
    serde_json::to_writer(&mut *output, message)?;
    output.write_all(b"\n")?;
    output.flush()
}
