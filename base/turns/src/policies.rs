//! The table of policies, with times in milliseconds. `docs/concepts/guarantees.md` states what follows for users.
//!
//! Members of different releases take turns with each other, so changing a row can make two of them act at once.

use crate::policy::{Behind, Lacking, Policy, Turn, Unheard};

/// One turn for each member ahead, and no other wait.
const PLAIN: Policy = Policy {
    turn: Turn::Measured,
    turns_max: usize::MAX,
    unheard: Unheard::Ignored,
    behind: Behind::Ignored,
    catches_up_alone: false,
    lacking: Lacking::Ignored,
};

/// Notifying a receiver, in the order of the topic. A page is urgent, so an unreachable member gets little time.
pub const NOTIFICATIONS: Policy = Policy {
    unheard: Unheard::Ahead { once: 0, each: 1_000, max: 5_000 },
    behind: Behind::DuringUnheard(60_000),
    lacking: Lacking::GoesLast,
    ..PLAIN
};

/// Recording an incident, with the member that has its events first. Entries merge, so turns only keep the log short.
pub const INCIDENTS: Policy = Policy {
    turn: Turn::Fixed(2_000),
    turns_max: 5,
    unheard: Unheard::Ahead { once: 2_000, each: 0, max: 2_000 },
    behind: Behind::DuringUnheard(60_000),
    ..PLAIN
};

/// Telling people that their shift begins or ends, in the order of the notice.
pub const HANDOVERS: Policy = Policy {
    unheard: Unheard::TimeIfAny(30_000),
    behind: Behind::DuringUnheard(30_000),
    catches_up_alone: true,
    ..PLAIN
};

/// Taking a step of an escalation, in the order of ids. Turns are short, because a step taken twice still pages once.
pub const ESCALATION: Policy = Policy {
    turn: Turn::Fixed(500),
    turns_max: 10,
    behind: Behind::AfterUnheard(10_000),
    lacking: Lacking::Each(10_000),
    ..PLAIN
};

/// Explaining an incident, in the order of the incident. There is no claim, so a turn must cover the work itself.
pub const EXPLANATIONS: Policy = Policy { turn: Turn::Fixed(20_000), ..PLAIN };

/// Starting a run or claiming its next step, in the order of the workflow.
pub const WORKFLOWS: Policy =
    Policy { behind: Behind::AfterUnheard(60_000), catches_up_alone: true, lacking: Lacking::GoesLast, ..PLAIN };

/// Mailing the subscribers of a status page, in the order of the page. A missing member may have sent the mail already:
/// after a start, the links may only be coming up.
pub const STATUS_MAIL: Policy =
    Policy { unheard: Unheard::TurnsIfAny(3), behind: Behind::AfterUnheard(120_000), catches_up_alone: true, ..PLAIN };

/// Reporting a member's problem or its end, in the order of ids.
pub const MEMBER_PROBLEMS: Policy = Policy { turn: Turn::Fixed(1_000), turns_max: 20, ..PLAIN };

/// Merging concurrent edits of a document. Their authors go first.
pub const MERGING: Policy = Policy { turn: Turn::Fixed(500), turns_max: 20, ..PLAIN };

/// Erasing events from the objects that a removed member has left in cold storage, in the order of ids.
pub const ORPHANED_OBJECTS: Policy = Policy { turn: Turn::Fixed(5_000), turns_max: 60, ..PLAIN };

/// Trying a version of fleet settings, in the order of the rollout. Sites may have no links to each other, so the first
/// one's report gets time to be relayed.
pub const FLEET_TRIALS: Policy =
    Policy { turn: Turn::Fixed(15_000), unheard: Unheard::Ahead { once: 3_000, each: 2_000, max: i64::MAX }, ..PLAIN };
