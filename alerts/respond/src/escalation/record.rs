//! What the log keeps of an escalation. It is permanent, so it holds ids of channels, never names or addresses.

use std::fmt;
use std::num::NonZeroU64;

use vigil_model::{Hash, IncidentId, NodeId, Timestamp};

use crate::people::Page;

/// A node's statement that some incidents have reached a stage of a policy.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StepRecord {
    /// The id of the policy.
    pub policy: String,
    pub position: Position,
    pub stage: Stage,
    /// The channels to page. Those of one person follow each other, in that person's order.
    pub pages: Vec<Page>,
    /// Milliseconds until the next stage.
    pub wait: i64,
    /// Why the last resort is paged in addition.
    pub gap: Option<Gap>,
    /// Some of the members that the author could not reach. They tell the sides of a partition apart.
    pub unheard: Vec<NodeId>,
    /// In ascending order.
    pub incidents: Vec<IncidentId>,
}

/// Orders the steps of an incident without comparing the clocks of their authors.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Position {
    /// When the incident was last resolved or left unattended again; [`Position::NEVER`] if neither has happened.
    pub since: Timestamp,
    /// The number of earlier steps since then.
    pub count: u32,
}

impl Position {
    /// The `since` of an escalation that was never interrupted.
    pub const NEVER: Timestamp = Timestamp(0);
}

/// A place in a policy.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Stage {
    /// The route names a policy that is not active.
    NoPolicy,
    /// Both count from 0.
    Step { round: u32, step: u32 },
    /// All rounds have passed.
    LastResort,
}

impl Stage {
    pub const FIRST: Stage = Stage::Step { round: 0, step: 0 };

    pub(crate) fn round(self) -> Option<u32> {
        match self {
            Stage::Step { round, .. } => Some(round),
            Stage::NoPolicy | Stage::LastResort => None,
        }
    }
}

impl fmt::Display for Stage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let number = |index: &u32| u64::from(*index) + 1;
        match self {
            Stage::NoPolicy => write!(f, "the fallback"),
            Stage::Step { round: 0, step } => write!(f, "step {}", number(step)),
            Stage::Step { round, step } => write!(f, "step {} (round {})", number(step), number(round)),
            Stage::LastResort => write!(f, "the last resort"),
        }
    }
}

/// Why a step cannot page whom it should. Each opens an incident.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Gap {
    NobodyOnCall,
    /// A name is unknown, or nobody behind it has a contact method.
    Unreachable,
    NoPolicy,
}

impl Gap {
    pub(crate) const ALL: [Gap; 3] = [Gap::NobodyOnCall, Gap::Unreachable, Gap::NoPolicy];

    /// Returns its name in records.
    pub fn name(self) -> &'static str {
        match self {
            Gap::NobodyOnCall => "nobody_on_call",
            Gap::Unreachable => "unreachable",
            Gap::NoPolicy => "no_policy",
        }
    }
}

impl fmt::Display for Gap {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Gap::NobodyOnCall => "nobody is on call",
            Gap::Unreachable => "a target cannot be reached",
            Gap::NoPolicy => "the policy does not exist or is not active",
        })
    }
}

/// Identifies one page among those of an incident. All nodes derive the same id, on either side of a partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct PageId(pub NonZeroU64);

impl StepRecord {
    pub(crate) fn page_id(&self, page: &Page) -> PageId {
        let Position { since, count } = self.position;
        let text = format!("{}\n{}\n{count}\n{}\n{}", self.policy, since.0, page.after_ms, page.channel);
        let hash = Hash::of("vigil page v1", text.as_bytes());
        let number = u64::from_le_bytes(std::array::from_fn(|at| hash.0[at]));
        PageId(NonZeroU64::new(number).unwrap_or(NonZeroU64::MIN))
    }

    /// Whether both say the same. Members that reach each other may write a step at the same moment.
    pub fn repeats(&self, other: &StepRecord) -> bool {
        self.policy == other.policy
            && self.position == other.position
            && self.pages == other.pages
            && self.unheard == other.unheard
    }
}
