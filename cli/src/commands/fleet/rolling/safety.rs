//! Decides whether a member may be taken away now, and whether one that has restarted is fit again.

use std::time::Duration;

use vigil_backend::{ActionView, AuthorPlacement, CopyState};
use vigil_fleet::Role;
use vigil_model::Timestamp;
use vigil_model::units::events_text;

use super::claim::rank;
use super::view::{Member, OPEN, View};
use crate::commands::alerts::front;

/// For this long after its restart, a member that is unfit holds up all others, since the restart may be the cause.
const PROBATION: Duration = Duration::from_secs(3_600);

/// Why a member is not as it should be.
#[derive(Debug, PartialEq, thiserror::Error)]
pub(super) enum Unfit {
    #[error("does not answer")]
    Silent,
    #[error("has failed: {0}")]
    Failed(String),
    #[error("is not in sync")]
    Lagging,
}

/// Why a member must not be taken away now.
#[derive(Debug, PartialEq, thiserror::Error)]
pub(super) enum Obstacle {
    #[error("the member does not answer")]
    Silent,
    #[error("its latest events have not arrived here")]
    Undelivered,
    #[error("the action {id}, which restarts {member}, has not ended")]
    OtherRestart { member: String, id: String },
    #[error("another command has claimed the next turn, for {0}")]
    OtherClaim(String),
    #[error("{0} has not confirmed in time that no other command is taking a turn")]
    Unconfirmed(String),
    #[error("{member} was restarted lately, and {unfit}")]
    OnProbation { member: String, unfit: Unfit },
    #[error("no other healthy member has a complete and reachable copy of the {class} of {author}")]
    LastHolder { class: String, author: String },
    #[error("no other member that keeps all events is healthy and in sync")]
    LastFullCopy,
    #[error("it has the only copy of {}", events_text(*.0))]
    OnlyCopy(u64),
}

impl Obstacle {
    pub(super) fn remedy(&self) -> String {
        match self {
            Obstacle::Silent | Obstacle::Undelivered => "see `vigil peers`".to_owned(),
            Obstacle::OtherRestart { member, id } => {
                format!("see `vigil act show {id}`, or pass `--skip {member}` if that member stays offline")
            }
            Obstacle::OtherClaim(_) => "let that command end, or wait two minutes if it was stopped".to_owned(),
            Obstacle::Unconfirmed(member) | Obstacle::OnProbation { member, .. } => {
                format!("repair {member}, or pass `--skip {member}`")
            }
            Obstacle::LastHolder { .. } => {
                "`vigil placement` shows which holder must return or catch up, and `vigil fleet` which has a failure, such \
                 as a full disk"
                    .to_owned()
            }
            Obstacle::LastFullCopy | Obstacle::OnlyCopy(_) => {
                "bring back or add a member that keeps everything, or restart this one by hand".to_owned()
            }
        }
    }
}

impl View {
    /// Checks that a member answers, works and is in sync.
    pub(super) fn check_fit(&self, member: &Member) -> Result<(), Unfit> {
        if !member.answers() {
            return Err(Unfit::Silent);
        }
        if let Some(failure) = member.failure() {
            return Err(Unfit::Failed(failure.to_owned()));
        }
        let is_in_sync = if member.is_asked() {
            let is_source = |other: &&Member| !other.is_asked() && other.answers() && other.has_role(Role::Full);
            let sources: Vec<&Member> = self.members.iter().filter(is_source).collect();
            !sources.is_empty() && sources.iter().all(|source| self.is_recent(source.peer.behind_blocks))
        } else {
            self.is_recent(member.peer.behind_blocks) && self.is_recent(member.peer.ahead_blocks)
        };
        if is_in_sync { Ok(()) } else { Err(Unfit::Lagging) }
    }

    /// Checks that the cluster can do without a member. `own` is the action that has been requested for it, if any.
    pub(super) fn check_may_go(
        &self,
        member: &Member,
        skipped: &[String],
        own: Option<&ActionView>,
    ) -> Result<(), Obstacle> {
        if !member.answers() {
            return Err(Obstacle::Silent);
        }
        self.check_other_restarts(member, skipped, own)?;
        self.check_holders(member)?;
        // Even with a rule for every class, audit events and findings are kept everywhere.
        let can_stand_in = |other: &Member| self.keeps_everything(other) && self.check_fit(other).is_ok();
        if !self.members.iter().any(|other| other.name() != member.name() && can_stand_in(other)) {
            return Err(Obstacle::LastFullCopy);
        }
        if member.is_asked() || self.is_recent(member.peer.behind_blocks) { Ok(()) } else { Err(Obstacle::Undelivered) }
    }

    fn is_recent(&self, lacking_blocks: Option<u64>) -> bool {
        lacking_blocks.is_some_and(|blocks| blocks <= self.recent_blocks)
    }

    fn check_other_restarts(
        &self,
        member: &Member,
        skipped: &[String],
        own: Option<&ActionView>,
    ) -> Result<(), Obstacle> {
        for action in &self.restarts {
            let Some(other) = self.member(&action.node) else { continue };
            let is_skipped = skipped.contains(&action.node);
            if OPEN.contains(&action.state) {
                // Of two commands that run at once, the later gives way.
                let goes_first = own.is_none_or(|own| rank(action) < rank(own));
                if goes_first && (other.answers() || !is_skipped) {
                    let id = front(&action.id).to_owned();
                    return Err(Obstacle::OtherRestart { member: action.node.clone(), id });
                }
            } else if !is_skipped && other.name() != member.name() && requested(action) > self.now.minus(PROBATION) {
                self.check_fit(other).map_err(|unfit| Obstacle::OnProbation { member: action.node.clone(), unfit })?;
            }
        }
        Ok(())
    }

    fn check_holders(&self, member: &Member) -> Result<(), Obstacle> {
        for class in &self.placement.classes {
            if let Some(author) = class.authors.iter().find(|author| self.may_be_last_holder(member, author)) {
                return Err(Obstacle::LastHolder { class: class.class.clone(), author: author.name.clone() });
            }
        }
        Ok(())
    }

    fn may_be_last_holder(&self, member: &Member, author: &AuthorPlacement) -> bool {
        let works = |name: &str| self.member(name).is_some_and(|it| it.answers() && it.failure().is_none());
        let mut others = author.holders.iter().filter(|holder| holder.name != member.name());
        if others.any(|holder| holder.state == CopyState::Complete && works(&holder.name)) {
            return false;
        }
        // While the holders are still copying, any former one may be their source.
        author.name == member.name()
            || author.holders.iter().any(|holder| holder.name == member.name() || holder.state == CopyState::Copying)
    }

    /// Whether a member keeps the classes that have no placement rule, as far as the cluster tells.
    fn keeps_everything(&self, member: &Member) -> bool {
        let mut assignments = self.placement.classes.iter().flat_map(|class| &class.members);
        let has_limits = assignments.any(|it| it.name == member.name() && it.excluded.is_some());
        let lacks_events = member.is_asked() && self.asked_lacks_events;
        member.has_role(Role::Full) && !member.has_role(Role::Edge) && !has_limits && !lacks_events
    }
}

/// An action whose time cannot be read counts as new.
pub(super) fn requested(action: &ActionView) -> Timestamp {
    action.requested.parse().unwrap_or(Timestamp::MAX)
}
