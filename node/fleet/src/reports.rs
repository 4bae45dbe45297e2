//! What a member tells the others about itself. Reports are kept forever, so they hold no secret and no event.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::RolloutId;
use crate::limits::{REASON_CHARS_MAX, REPORT_BYTES_MAX};

/// One record of a member.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Report {
    /// Greater than that of the member's earlier reports.
    pub order: i64,
    pub fact: Fact,
    /// Whether its author was a full member then. That is known from the record, never from its content.
    #[serde(skip)]
    pub by_full_member: bool,
}

/// The content of a report.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Fact {
    Description(Description),
    /// It is about to try a version first.
    Trying {
        rollout: RolloutId,
    },
    /// It has tried a version first.
    Tried {
        document: String,
        rollout: RolloutId,
        outcome: Outcome,
    },
    /// It has taken up a version that works elsewhere.
    Followed {
        document: String,
        rollout: RolloutId,
        outcome: Outcome,
    },
    /// It no longer runs the document.
    Left {
        document: String,
    },
    /// The delay for this version's retention, or for the removal of the document, has passed.
    Settled {
        document: String,
        rollout: Option<RolloutId>,
    },
}

/// What the others must know of a member's own file.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(default)]
pub struct Description {
    /// Its release.
    pub version: String,
    pub labels: BTreeMap<String, String>,
    pub opted_out: bool,
    /// Those [keys](crate::Document::keys) of the documents that its own file also sets.
    pub overrides: BTreeSet<String>,
}

/// The result of applying a version.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Outcome {
    Applied,
    /// Nothing has changed on the node, for this reason.
    Failed(String),
}

impl Outcome {
    /// Returns a failure with a reason of one bounded line.
    pub fn failed(reason: &str) -> Outcome {
        let printable = |letter: char| if letter.is_control() { ' ' } else { letter };
        Outcome::Failed(reason.chars().take(REASON_CHARS_MAX).map(printable).collect())
    }
}

impl Report {
    pub fn encode(&self) -> Vec<u8> {
        serde_json::to_vec(self).expect("plain fields have a JSON form")
    }

    /// Returns `None` for a malformed report, and for one of a later release.
    pub fn decode(bytes: &[u8], by_full_member: bool) -> Option<Report> {
        if bytes.len() > REPORT_BYTES_MAX {
            return None;
        }
        let mut report = Report { by_full_member, ..serde_json::from_slice(bytes).ok()? };
        if let Fact::Tried { outcome, .. } | Fact::Followed { outcome, .. } = &mut report.fact
            && let Outcome::Failed(reason) = outcome
        {
            *outcome = Outcome::failed(reason);
        }
        Some(report)
    }
}

/// A finished trial.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Trial {
    pub(crate) outcome: Outcome,
    pub(crate) by_full_member: bool,
}

/// The sum of one member's reports.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Reports {
    /// `None` if it runs an older release, or has not seen any fleet settings yet.
    pub description: Option<Description>,
    /// What it runs, by document.
    pub running: BTreeMap<String, RolloutId>,
    /// The versions whose retention may delete there, by document.
    pub settled: BTreeMap<String, RolloutId>,
    /// Why it could not apply a version, until it has.
    pub failures: BTreeMap<RolloutId, String>,
    pub last_order: i64,
    /// Trials without a result.
    pub(crate) trying: BTreeSet<RolloutId>,
    pub(crate) trials: BTreeMap<RolloutId, Trial>,
    pub(crate) applied: BTreeSet<RolloutId>,
    pub(crate) applied_as_full_member: BTreeSet<RolloutId>,
}

impl Reports {
    /// Sums up reports, which may be in any order.
    pub fn of(mut reports: Vec<Report>) -> Reports {
        reports.sort();
        let mut sum = Reports::default();
        reports.into_iter().for_each(|report| sum.add(report));
        sum
    }

    /// Returns whether the member has tried a version first, or is doing so.
    pub fn has_tried(&self, rollout: &RolloutId) -> bool {
        self.trials.contains_key(rollout) || self.trying.contains(rollout)
    }

    fn add(&mut self, Report { order, fact, by_full_member }: Report) {
        self.last_order = order;
        match fact {
            Fact::Description(description) => self.description = Some(description),
            Fact::Trying { rollout } => drop(self.trying.insert(rollout)),
            Fact::Tried { document, rollout, outcome } => {
                self.trying.remove(&rollout);
                // A member that is promoted tries again, and only then has a say for full members.
                if by_full_member || !self.trials.contains_key(&rollout) {
                    self.trials.insert(rollout.clone(), Trial { outcome: outcome.clone(), by_full_member });
                }
                self.add_outcome(document, rollout, outcome, by_full_member);
            }
            Fact::Followed { document, rollout, outcome } => {
                self.add_outcome(document, rollout, outcome, by_full_member)
            }
            Fact::Left { document } => drop(self.running.remove(&document)),
            Fact::Settled { document, rollout: Some(rollout) } => drop(self.settled.insert(document, rollout)),
            Fact::Settled { document, rollout: None } => drop(self.settled.remove(&document)),
        }
    }

    fn add_outcome(&mut self, document: String, rollout: RolloutId, outcome: Outcome, by_full_member: bool) {
        match outcome {
            Outcome::Failed(reason) => drop(self.failures.insert(rollout, reason)),
            Outcome::Applied => {
                self.failures.remove(&rollout);
                self.applied.insert(rollout.clone());
                if by_full_member {
                    self.applied_as_full_member.insert(rollout.clone());
                }
                self.running.insert(document, rollout);
            }
        }
    }
}
