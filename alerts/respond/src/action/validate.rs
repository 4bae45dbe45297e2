//! Validates an action against its limits, on both write and read, so that all nodes agree on which actions count.

use super::{Action, ActionError, ActionKind, Decision, NoticeRecord};
use crate::limits::{ACTION_NAME_BYTES_MAX, ACTION_NOTE_BYTES_MAX, NOTICE_INCIDENTS_MAX};

impl Action {
    /// Checks that the action satisfies every rule of the format.
    pub fn check(&self) -> Result<(), ActionError> {
        at_most("bytes in a name", self.by.len(), ACTION_NAME_BYTES_MAX)?;
        at_most("bytes in a note", self.note.len(), ACTION_NOTE_BYTES_MAX)?;
        match &self.kind {
            ActionKind::Incident(_, Decision::Assign(to) | Decision::Refer(to)) => {
                at_most("bytes in a name", to.len(), ACTION_NAME_BYTES_MAX)
            }
            ActionKind::Escalated(step) => super::step::check(step),
            ActionKind::Silence(silence) => Ok(silence.check(self.at)?),
            ActionKind::Attempt(notice_record)
            | ActionKind::Sent(notice_record)
            | ActionKind::FollowUp(notice_record, _) => check_notice(notice_record),
            ActionKind::Failed(failure) => at_most("bytes in a name", failure.via.len(), ACTION_NAME_BYTES_MAX),
            ActionKind::Incident(..) | ActionKind::EndSilence(..) | ActionKind::ExpireSilence(_) => Ok(()),
        }
    }
}

fn check_notice(notice_record: &NoticeRecord) -> Result<(), ActionError> {
    at_most("bytes in a name", notice_record.receiver.len().max(notice_record.via.len()), ACTION_NAME_BYTES_MAX)?;
    at_most("incidents", notice_record.notified.len(), NOTICE_INCIDENTS_MAX)?;
    let rises = notice_record.notified.windows(2).all(|pair| pair[0].incident < pair[1].incident);
    if rises && !notice_record.notified.is_empty() { Ok(()) } else { Err(ActionError::Field("action.told")) }
}

pub(super) fn at_most(items: &'static str, found: usize, most: usize) -> Result<(), ActionError> {
    if found <= most { Ok(()) } else { Err(ActionError::TooMuch { items, found, most }) }
}
