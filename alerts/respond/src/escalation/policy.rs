//! Escalation policies, and how they are read from a document.

use std::fmt;

use serde_json::{Map, Value};
use vigil_model::units::parse_duration;

use super::Stage;
use crate::limits::{ACTION_NAME_BYTES_MAX, POLICY_REPEATS_MAX, POLICY_STEPS_MAX, STEP_TARGETS_MAX, STEP_WAIT_MS_MAX};

const WAIT_DEFAULT: i64 = 15 * 60_000;
const WAIT_MIN: i64 = 1_000;
const WAIT_KEY: &str = "next_step_after";
const WAIT_ALIAS: &str = "escalate_after";

/// Who is paged about an incident, and in which order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Policy {
    /// At least one.
    pub steps: Vec<Step>,
    /// How often the steps run again after the first round.
    pub repeat: u32,
    /// Paged after the last round, and whenever a step finds nobody.
    pub last_resort: Vec<Target>,
}

/// Targets that are paged together.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Step {
    pub targets: Vec<Target>,
    /// Milliseconds that they have to respond.
    pub wait: i64,
}

/// Something that a step names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Target {
    pub kind: TargetKind,
    pub name: String,
}

/// What the name of a target refers to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TargetKind {
    Person,
    Schedule,
    Group,
    Receiver,
    /// A role on the incident's assets. The only one is `owner`.
    Asset,
}

impl TargetKind {
    const ALL: [TargetKind; 5] =
        [TargetKind::Person, TargetKind::Schedule, TargetKind::Group, TargetKind::Receiver, TargetKind::Asset];

    /// Returns its key in a document.
    pub fn name(self) -> &'static str {
        match self {
            TargetKind::Person => "person",
            TargetKind::Schedule => "schedule",
            TargetKind::Group => "group",
            TargetKind::Receiver => "receiver",
            TargetKind::Asset => "asset",
        }
    }
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} `{}`", self.kind.name(), self.name)
    }
}

/// Why a document is not a policy.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PolicyError {
    #[error("a policy is an object with `steps` and a `last_resort`")]
    NotAnObject,
    #[error("unknown key `{0}`; a policy has `name`, `description`, `steps`, `repeat` and `last_resort`")]
    UnknownKey(String),
    #[error("`{0}` must be text")]
    NotText(&'static str),
    #[error("`steps` must be a list of 1 to {POLICY_STEPS_MAX} steps")]
    Steps,
    #[error("step {number}: {error}")]
    Step { number: usize, error: StepError },
    #[error("`repeat` must be a whole number from 0 to {POLICY_REPEATS_MAX}")]
    Repeat,
    #[error("`last_resort`: {0}")]
    LastResort(StepError),
}

/// What is wrong with a step or the last resort.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum StepError {
    #[error("say whom to page with `person`, `schedule`, `group`, `receiver` or `asset`")]
    NoTarget,
    #[error(
        "unknown key `{0}`; use `person`, `schedule`, `group`, `receiver` and, in a step, `asset` and `{WAIT_KEY}`"
    )]
    UnknownKey(String),
    #[error("`{0}` must be a name of 1 to {ACTION_NAME_BYTES_MAX} bytes, or a list of such names")]
    Name(&'static str),
    #[error("at most {STEP_TARGETS_MAX} names are allowed")]
    TooManyTargets,
    #[error("write `asset: owner` to page the owner of the incident's asset")]
    AssetRole,
    #[error("an incident may have no asset with an owner, so name somebody who is always there")]
    OwnerAsLastResort,
    #[error("`{0}` must be a duration from 1s to 7d, such as 10m")]
    Wait(&'static str),
    #[error("`{WAIT_ALIAS}` is another name for `{WAIT_KEY}`; set only one")]
    TwoWaits,
}

impl PolicyError {
    /// Returns the top-level field that has the error; empty if it is the whole document.
    pub fn field(&self) -> &'static str {
        match self {
            PolicyError::NotAnObject | PolicyError::UnknownKey(_) => "",
            PolicyError::NotText(field) => field,
            PolicyError::Steps | PolicyError::Step { .. } => "steps",
            PolicyError::Repeat => "repeat",
            PolicyError::LastResort(_) => "last_resort",
        }
    }
}

impl Policy {
    /// Reads the content of a document.
    pub fn from_json(content: &Value) -> Result<Policy, PolicyError> {
        const KEYS: [&str; 5] = ["name", "description", "steps", "repeat", "last_resort"];
        let fields = content.as_object().ok_or(PolicyError::NotAnObject)?;
        if let Some(key) = fields.keys().find(|key| !KEYS.contains(&key.as_str())) {
            return Err(PolicyError::UnknownKey(key.clone()));
        }
        for key in ["name", "description"] {
            if !matches!(content[key], Value::Null | Value::String(_)) {
                return Err(PolicyError::NotText(key));
            }
        }
        Ok(Policy {
            steps: read_steps(&content["steps"])?,
            repeat: read_repeat(&content["repeat"]).ok_or(PolicyError::Repeat)?,
            last_resort: read_last_resort(&content["last_resort"]).map_err(PolicyError::LastResort)?,
        })
    }

    /// Returns everything that it names.
    pub fn targets(&self) -> impl Iterator<Item = &Target> {
        self.steps.iter().flat_map(|step| &step.targets).chain(&self.last_resort)
    }

    /// Whether a step pages the owner of the incident's asset.
    pub(crate) fn pages_owner(&self) -> bool {
        self.targets().any(|target| target.kind == TargetKind::Asset)
    }

    /// Returns the stage that follows `stage`, which may come from an earlier version of the policy.
    pub(crate) fn after(&self, stage: Stage) -> Stage {
        match stage {
            Stage::Step { round, step } if (step as usize) + 1 < self.steps.len() => {
                Stage::Step { round, step: step + 1 }
            }
            Stage::Step { round, .. } if round < self.repeat => Stage::Step { round: round + 1, step: 0 },
            Stage::Step { .. } => Stage::LastResort,
            Stage::LastResort | Stage::NoPolicy => Stage::FIRST,
        }
    }
}

fn read_steps(value: &Value) -> Result<Vec<Step>, PolicyError> {
    let steps = value.as_array().ok_or(PolicyError::Steps)?;
    if steps.is_empty() || steps.len() > POLICY_STEPS_MAX {
        return Err(PolicyError::Steps);
    }
    let numbered = steps.iter().zip(1..);
    numbered.map(|(step, number)| read_step(step).map_err(|error| PolicyError::Step { number, error })).collect()
}

fn read_step(value: &Value) -> Result<Step, StepError> {
    let mut fields = value.as_object().ok_or(StepError::NoTarget)?.clone();
    let wait = match (fields.remove(WAIT_KEY), fields.remove(WAIT_ALIAS)) {
        (Some(_), Some(_)) => return Err(StepError::TwoWaits),
        (Some(wait), None) => read_wait(&wait).ok_or(StepError::Wait(WAIT_KEY))?,
        (None, Some(wait)) => read_wait(&wait).ok_or(StepError::Wait(WAIT_ALIAS))?,
        (None, None) => WAIT_DEFAULT,
    };
    Ok(Step { targets: read_targets(&fields)?, wait })
}

fn read_wait(value: &Value) -> Option<i64> {
    let duration = parse_duration(value.as_str()?).ok()?;
    let millis = i64::try_from(duration.as_millis()).ok()?;
    (WAIT_MIN..=STEP_WAIT_MS_MAX).contains(&millis).then_some(millis)
}

fn read_repeat(value: &Value) -> Option<u32> {
    if value.is_null() {
        return Some(0);
    }
    u32::try_from(value.as_u64()?).ok().filter(|repeat| *repeat <= POLICY_REPEATS_MAX)
}

fn read_last_resort(value: &Value) -> Result<Vec<Target>, StepError> {
    let targets = read_targets(value.as_object().ok_or(StepError::NoTarget)?)?;
    if targets.iter().any(|target| target.kind == TargetKind::Asset) {
        return Err(StepError::OwnerAsLastResort);
    }
    Ok(targets)
}

fn read_targets(fields: &Map<String, Value>) -> Result<Vec<Target>, StepError> {
    let mut targets = Vec::new();
    for (key, value) in fields {
        let kind = TargetKind::ALL.into_iter().find(|kind| kind.name() == key);
        let kind = kind.ok_or_else(|| StepError::UnknownKey(key.clone()))?;
        let names = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
        for name in names {
            let name = name.as_str().unwrap_or_default().trim();
            if kind == TargetKind::Asset && name != "owner" {
                return Err(StepError::AssetRole);
            }
            if name.is_empty() || name.len() > ACTION_NAME_BYTES_MAX {
                return Err(StepError::Name(kind.name()));
            }
            targets.push(Target { kind, name: name.to_owned() });
        }
    }
    match targets.len() {
        0 => Err(StepError::NoTarget),
        1..=STEP_TARGETS_MAX => Ok(targets),
        _ => Err(StepError::TooManyTargets),
    }
}
