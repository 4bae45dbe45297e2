//! What the command is to achieve on each member, and the action that it requests for that.

use std::fmt;
use std::str::FromStr;

use vigil_actions::Verb;
use vigil_backend::{ActionRequest, ActionView};

use crate::commands::alerts::me;

/// The names of the programs in an executor's file.
const RESTART_PROGRAM: &str = "vigil-restart";
const UPGRADE_PROGRAM: &str = "vigil-upgrade";

pub(super) enum Goal {
    Restart,
    Upgrade(Release),
}

impl Goal {
    pub(super) fn program(&self) -> &'static str {
        match self {
            Goal::Restart => RESTART_PROGRAM,
            Goal::Upgrade(_) => UPGRADE_PROGRAM,
        }
    }

    /// It names no level, so the host's own decides whether people must approve.
    pub(super) fn request(&self, member: &str) -> ActionRequest {
        let reason = match self {
            Goal::Restart => "vigil fleet restart".to_owned(),
            Goal::Upgrade(release) => format!("vigil fleet upgrade to {release}"),
        };
        ActionRequest {
            verb: Verb::Run.name().to_owned(),
            target: self.program().to_owned(),
            node: Some(member.to_owned()),
            reason,
            by: me(),
            ..ActionRequest::default()
        }
    }

    /// Whether a member with this version has the wanted program, or a later one.
    pub(super) fn accepts(&self, version: &str) -> bool {
        match self {
            Goal::Restart => true,
            Goal::Upgrade(wanted) => version.parse().is_ok_and(|release: Release| release >= *wanted),
        }
    }

    /// Whether a member with this version needs no turn.
    pub(super) fn is_met_by(&self, version: &str) -> bool {
        matches!(self, Goal::Upgrade(_)) && self.accepts(version)
    }

    /// Whether an action restarts a node, whoever has requested it.
    pub(super) fn is_restart(action: &ActionView) -> bool {
        matches!(
            action.summary.split_once(' '),
            Some(("run", RESTART_PROGRAM | UPGRADE_PROGRAM) | ("restart", "vigil" | "vigil.service"))
        )
    }
}

/// The version with which a node greets its peers, such as `0.2.0+4`. Unlike in SemVer, the part after `+` counts.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Release {
    numbers: [u64; 3],
    build: Option<u64>,
}

#[derive(Debug, thiserror::Error)]
#[error("expected a version as `vigil peers` shows it, such as {}", vigil_runtime::VERSION)]
pub(super) struct InvalidRelease;

impl FromStr for Release {
    type Err = InvalidRelease;

    fn from_str(text: &str) -> Result<Release, InvalidRelease> {
        let number = |text: &str| text.parse::<u64>().map_err(|_| InvalidRelease);
        let (numbers, build) = match text.split_once('+') {
            Some((numbers, build)) => (numbers, Some(number(build)?)),
            None => (text, None),
        };
        let numbers = numbers.split('.').map(number).collect::<Result<Vec<_>, _>>()?;
        Ok(Release { numbers: numbers.try_into().map_err(|_| InvalidRelease)?, build })
    }
}

impl fmt::Display for Release {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [major, minor, patch] = self.numbers;
        write!(out, "{major}.{minor}.{patch}")?;
        self.build.map_or(Ok(()), |build| write!(out, "+{build}"))
    }
}
