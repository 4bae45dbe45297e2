//! The node's response to a query.

use serde::Deserialize;
use serde_json::Value;
use serde_json::value::RawValue;
use vigil_backend::Missing;
use vigil_client::row::{Row, plain};
use vigil_client::{Failure, read_json};

use crate::output::missing_data::{accepted_losses, sentence};
use crate::output::relative_time;

/// One page of rows, with information on its completeness.
#[derive(Debug, Deserialize)]
pub(crate) struct Answer {
    pub(crate) rows: Vec<Row>,
    /// Cursor of the next page.
    pub(crate) cursor: Option<String>,
    /// Whether nothing is missing.
    pub(crate) complete: bool,
    partial_reason: Option<String>,
    #[serde(default)]
    pub(crate) missing: Vec<Missing>,
    /// Empty unless the node has asked other members.
    #[serde(default)]
    pub(crate) answered_by: Vec<String>,
    #[serde(default)]
    problems: Vec<Box<RawValue>>,
    #[serde(default)]
    problem_count: u64,
    explain: Option<Explain>,
    #[serde(default)]
    hints: Vec<String>,
    #[serde(default)]
    stats: serde_json::Map<String, Value>,
}

/// The node's explanation of the query plan.
#[derive(Debug, Deserialize)]
struct Explain {
    /// One human-readable line per step.
    lines: Vec<String>,
}

impl Answer {
    /// Parses a response.
    pub(crate) fn parse(bytes: &[u8]) -> Result<Answer, Failure> {
        read_json(bytes)
    }

    /// Returns one line per reason why rows may be missing. Empty if the result is complete.
    pub(crate) fn doubts(&self) -> Vec<String> {
        let now = relative_time::now();
        let missing = self.missing.iter().filter(|it| !it.is_accepted_loss()).map(|missing| sentence(missing, now));
        let problems = self.problems.iter().map(|why| plain(why).into_owned());
        let mut doubts: Vec<String> = self.partial_reason.iter().cloned().chain(missing).chain(problems).collect();
        let unnamed = self.problem_count.saturating_sub(self.problems.len() as u64);
        if unnamed > 0 {
            doubts.push(format!("{unnamed} more problems"));
        }
        if doubts.is_empty() && !self.complete {
            doubts.push("the node does not say why".into());
        }
        doubts.iter().map(|doubt| format!("incomplete: {doubt}")).collect()
    }

    /// Returns the warnings and hints to show with the rows, one per line.
    pub(crate) fn notes(&self) -> Vec<String> {
        let gaps = accepted_losses(&self.missing);
        self.doubts().into_iter().chain(gaps).chain(self.hints.iter().map(|hint| format!("hint: {hint}"))).collect()
    }

    /// Formats the plan and the cost, if they were requested.
    pub(crate) fn explanation(&self) -> Option<String> {
        let mut text = self.explain.as_ref()?.lines.join("\n");
        text.push('\n');
        for (name, value) in &self.stats {
            text.push_str(&format!("{name:16} {value}\n"));
        }
        Some(text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_incomplete_answer_says_why() {
        let text = r#"{"rows":[{"n":1}],"cursor":null,"complete":false,"missing":[{"node":"site-c",
            "behind_events":3,"oldest_missing":null,"last_heard":null,"reason":"offline"}],"partial_reason":"budget spent",
            "problems":["log a, seq 3: checksum"],"problem_count":3,"as_of":{},"stats":{}}"#;
        let answer = Answer::parse(text.as_bytes()).expect("an answer");
        let doubts = [
            "incomplete: budget spent",
            "incomplete: site-c: offline; ≈ 3 events missing; never seen",
            "incomplete: log a, seq 3: checksum",
            "incomplete: 2 more problems",
        ];
        assert_eq!(answer.doubts(), doubts);
        let silent = Answer::parse(br#"{"rows":[],"complete":false}"#).expect("an answer");
        assert_eq!(silent.doubts(), ["incomplete: the node does not say why"]);
        let whole = Answer::parse(br#"{"rows":[],"complete":true}"#).expect("an answer");
        assert!(whole.doubts().is_empty());
    }
}
