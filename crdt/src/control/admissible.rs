//! Validates an operation before this node writes it.
//!
//! This gives the user immediate feedback on mistakes. It is not part of the fold: records from other nodes are judged
//! only by [`super::resolve`].

use vigil_model::NodeId;

use super::fold::Control;
use super::retention::check_author;
use super::{ControlError, MemberRole, MemberState, Op, validate};
use crate::limits::NAME_BYTES_MAX;
use crate::replica::ForkProof;

impl Control {
    /// Checks that `author` may perform this operation now and that it would have an effect. Operations from
    /// [`Control::restate`] skip this check.
    pub fn admissible(&self, author: &NodeId, op: &Op) -> Result<(), ControlError> {
        validate::check_op(op)?;
        if !self.active(author) {
            return Err(ControlError::NotMember);
        }
        if self.is_restricted(author) && !op.is_open_to_restricted(author) {
            return Err(ControlError::Restricted);
        }
        match op {
            // A member that lost its data may have written logs as a cluster of one since.
            Op::Admit { node, adopted, restricted: false, .. }
                if self.may_admit_again(author, node) && adopted.iter().any(|it| self.would_adopt(it)) =>
            {
                Ok(())
            }
            Op::Admit { node, name, .. } => {
                self.not_member_yet(node)?;
                self.name_free(name, node)
            }
            Op::SetRole { node, role: MemberRole::Restricted(_), .. } if self.is_full(node) => {
                self.check_demotion(author, node)
            }
            // It would tie with the record that used up the versions, and lose.
            Op::SetRole { version: u32::MAX, .. } => {
                Err(ControlError::Malformed("the role has no further version; remove the member"))
            }
            Op::Remove { node, .. } if self.leaves_only_restricted(node) => Err(ControlError::LastFullMember),
            Op::Remove { node, .. } | Op::Void { node, .. } | Op::SetRole { node, .. } => self.still_member(node),
            Op::Stored { node, .. } | Op::Stolen { node } => {
                self.member(node).map(drop).ok_or(ControlError::Unknown(*node))
            }
            Op::Rename { node, name } => {
                self.still_member(node)?;
                self.name_free(name, node)
            }
            Op::Addresses { .. } => Ok(()),
            Op::CreateToken { id, .. } if self.tokens().contains_key(id) || self.rights().revoked.contains(id) => {
                Err(ControlError::Malformed("a token with this id exists"))
            }
            Op::CreateToken { .. } => Ok(()),
            Op::RevokeToken { id } if self.tokens().contains_key(id) => Ok(()),
            Op::RevokeToken { id } => Err(ControlError::UnknownToken(id.to_string())),
            Op::Erase { .. } | Op::Erased { .. } | Op::Checkpoint { .. } | Op::Change { .. } | Op::Activate { .. } => {
                Ok(())
            }
            Op::Hold { id, .. } if self.holds().is_used(id) => {
                Err(ControlError::Malformed("a legal hold with this id exists"))
            }
            Op::Hold { .. } => Ok(()),
            Op::Release { id } if self.holds().is_active(id) => Ok(()),
            Op::Release { id } => Err(ControlError::UnknownHold(*id)),
            Op::Retire { .. } | Op::Expire { .. } | Op::ColdObjects { .. } | Op::Waive { .. } => {
                check_author(author, op)
            }
            Op::Storage { .. } | Op::Place { .. } | Op::Coverage { .. } | Op::Table { .. } => Ok(()),
            Op::Recover { .. } => check_author(author, op),
            Op::Assign { .. } | Op::AcceptLoss { .. } | Op::WithdrawLoss { .. } | Op::AllowCompaction => Ok(()),
            Op::ReplaceObjects { objects } if objects.iter().any(|object| self.active(&object.log.node)) => {
                Err(ControlError::Malformed("only objects of a removed member may be replaced by another"))
            }
            Op::ReplaceObjects { .. } => Ok(()),
            Op::Witness { node, positions } if self.has_checkpoint(node, positions) => Ok(()),
            Op::Witness { .. } => Err(ControlError::Malformed("this node knows no such checkpoint")),
            // The others would refuse the block, and with it the rest of the log.
            Op::Fork { lower, .. }
                if self.is_restricted(author) && self.is_new_fork_of_removed(&lower.header.log, lower.header.seq) =>
            {
                Err(ControlError::Restricted)
            }
            Op::Fork { lower, upper } => ForkProof::new((**lower).clone(), (**upper).clone())
                .map(drop)
                .map_err(|_| ControlError::Malformed("the two headers prove no fork")),
        }
    }

    /// Returns a unique name for `node`: `wanted` with invalid characters replaced by `-`, plus a numeric suffix if it
    /// is taken.
    pub fn free_name(&self, wanted: &str, node: &NodeId) -> String {
        let fits = |c: char| if validate::check_name(c.encode_utf8(&mut [0; 4])).is_ok() { c } else { '-' };
        let plain: String = wanted.chars().map(fits).take(NAME_BYTES_MAX - 8).collect();
        let plain = if plain.is_empty() { "node".to_owned() } else { plain };
        let numbered = (2u64..).map(|number| format!("{plain}-{number}"));
        let mut names = std::iter::once(plain.clone()).chain(numbered);
        names.find(|name| self.name_free(name, node).is_ok()).expect("there are more numbers than members")
    }

    fn leaves_only_restricted(&self, node: &NodeId) -> bool {
        self.full_members().all(|member| member == node) && self.active_members().any(|member| member != node)
    }

    /// Whether a further admission of a member would leave all rights as they are. That of a restricted member would void
    /// what it wrote with full rights, and one whose rights rest on a promotion would gain seniority.
    pub fn may_admit_again(&self, author: &NodeId, node: &NodeId) -> bool {
        self.is_full(node) && author != node && self.rights().terms.is_lasting(node, author)
    }

    fn not_member_yet(&self, node: &NodeId) -> Result<(), ControlError> {
        if let Some(removal) = self.rights().removals.get(node) {
            return Err(ControlError::WasRemoved { node: *node, at: removal.at });
        }
        if self.active(node) { Err(ControlError::AlreadyMember(*node)) } else { Ok(()) }
    }

    fn still_member(&self, node: &NodeId) -> Result<(), ControlError> {
        match self.member(node).map(|member| &member.state) {
            Some(MemberState::Active) => Ok(()),
            Some(MemberState::Removed { at, .. }) => Err(ControlError::WasRemoved { node: *node, at: *at }),
            None => Err(ControlError::Unknown(*node)),
        }
    }

    fn name_free(&self, name: &str, node: &NodeId) -> Result<(), ControlError> {
        let mut others = self.members().values().filter(|member| member.node != *node);
        let taken = others.any(|member| member.state == MemberState::Active && member.name == name);
        if taken { Err(ControlError::NameTaken(name.to_owned())) } else { Ok(()) }
    }
}
