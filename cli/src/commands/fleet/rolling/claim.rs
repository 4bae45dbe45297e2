//! Keeps commands that run at the same time from each taking a member away.
//!
//! An action may start as soon as it is requested, so a command first claims the turn, and then looks for other claims.
//! Of two commands, at least one thus sees the other. The later claim is given up, and the earlier one waits for that.
//!
//! A claim is an action at the level `observe`, which runs nothing. It ends when another action names it in its reason.

use std::time::{Duration, Instant};

use vigil_actions::Level;
use vigil_backend::{ActionRequest, ActionView};
use vigil_client::{Client, Failure};
use vigil_fleet::Role;
use vigil_model::Timestamp;

use super::goal::Goal;
use super::safety::{Obstacle, requested};
use super::turn::queue;
use super::view::{Member, View};
use crate::commands::alerts::front;

pub(super) const CLAIMS: &str = "vigil fleet claims the next turn";
const GIVES_UP: &str = "vigil fleet gives up the claim";
/// When the claim of a command that was killed stops holding up others.
const EXPIRY: Duration = Duration::from_secs(120);
/// How long a command relies on its own claim. The rest of [`EXPIRY`] allows for slow requests and differing clocks.
const USABLE_FOR: Duration = Duration::from_secs(60);

/// This command's claim. It lasts for the whole turn, since an action may end before its member goes down.
/// Dropping it gives it up.
pub(super) struct Claim {
    client: Client,
    restart: ActionRequest,
    pub(super) action: ActionView,
    made: Instant,
}

impl Claim {
    pub(super) fn make(client: &Client, restart: ActionRequest) -> Result<Claim, Failure> {
        let made = Instant::now();
        let action = queue(client, &notice(&restart, CLAIMS.to_owned()))?;
        Ok(Claim { client: client.clone(), restart, action, made })
    }

    pub(super) fn is_usable(&self) -> bool {
        self.made.elapsed() < USABLE_FOR
    }

    /// Asks for a plan from each member that another command may be talking to. Requests and answers travel in the logs,
    /// in order. So after any answer, that member knows this claim, and its own earlier claims have arrived here.
    pub(super) fn exchange(&self, goal: &Goal, view: &View, skipped: &[String]) -> Result<(), Obstacle> {
        let takes_part = |member: &&Member| {
            let is_central = member.has_role(Role::Full) && !member.has_role(Role::Edge);
            let works = member.answers() && member.failure().is_none();
            is_central && works && !member.is_asked() && !skipped.contains(&member.fleet.name)
        };
        for member in view.members.iter().filter(takes_part) {
            let answer = self.client.post_json("/v1/actions/plan", &[], &goal.request(member.name()));
            if answer.is_err_and(|failure| !matches!(failure.code.as_str(), "action_refused" | "cannot_act")) {
                return Err(Obstacle::Unconfirmed(member.name().to_owned()));
            }
        }
        Ok(())
    }

    /// Replaces a claim that will soon expire. If the node does not answer, the next call tries again.
    pub(super) fn renew(&mut self) {
        if !self.is_usable()
            && let Ok(renewed) = Claim::make(&self.client, self.restart.clone())
        {
            *self = renewed;
        }
    }
}

impl Drop for Claim {
    fn drop(&mut self) {
        // If this fails, the claim expires.
        let _ = queue(&self.client, &notice(&self.restart, format!("{GIVES_UP} {}", front(&self.action.id))));
    }
}

fn notice(restart: &ActionRequest, reason: String) -> ActionRequest {
    ActionRequest { level: Some(Level::Observe.to_string()), reason, ..restart.clone() }
}

/// Whether an action only makes or gives up a claim.
pub(super) fn is_notice(action: &ActionView) -> bool {
    action.reason == CLAIMS || action.reason.starts_with(GIVES_UP)
}

/// Returns the claims among these actions that have not been given up.
pub(super) fn unended(actions: &[ActionView]) -> Vec<ActionView> {
    let has_ended = |claim: &ActionView| actions.iter().any(|action| action.reason.ends_with(front(&claim.id)));
    actions.iter().filter(|action| action.reason == CLAIMS && !has_ended(action)).cloned().collect()
}

/// Returns the earliest claim of another command that still counts.
pub(super) fn first_rival<'a>(view: &'a View, own: Option<&ActionView>) -> Option<&'a ActionView> {
    // The time of its own claim is from a member's clock, like those of the others.
    let expired = own.map_or(view.now, requested).minus(EXPIRY);
    let is_rival = |claim: &&ActionView| requested(claim) > expired && own.is_none_or(|own| own.id != claim.id);
    view.claims.iter().filter(is_rival).min_by_key(|claim| rank(claim))
}

/// Orders actions in the same way for every command.
pub(super) fn rank(action: &ActionView) -> (Timestamp, &str) {
    (requested(action), &action.id)
}
