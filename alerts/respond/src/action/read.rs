//! Parses an action from an untrusted record. A record that violates the format is an error.

use std::num::NonZeroU64;

use vigil_model::{IncidentId, NoticeId, Reader, Record, SilenceId, Timestamp, TopicId, Value};

use super::{Action, ActionError, ActionKind, Decision, Failure, FollowUp, NoticeRecord, NotifiedIncident, kind};
use crate::channel::RecipientKey;
use crate::escalation::PageId;
use crate::limits::{LABEL_TESTS_MAX, NOTICE_INCIDENTS_MAX, RECIPIENTS_MAX};
use crate::notice::Status;
use crate::silence::Silence;

impl Action {
    /// Parses a record of class `findings`. Returns `None` if it is not an action, or is of a kind that only newer
    /// nodes know.
    pub fn read(record: &Record<'_>) -> Result<Option<Action>, ActionError> {
        let fields = Fields(record);
        let Some(kind) = read_kind(&fields)? else { return Ok(None) };
        let by = fields.text_or_empty("action.by")?;
        let note = fields.text_or_empty("action.note")?;
        let first_recorded = fields.time_if_there("action.at")?;
        let renewed = first_recorded.map(|_| record.time());
        let action = Action { at: first_recorded.unwrap_or(record.time()), by, note, kind, renewed };
        action.check()?;
        Ok(Some(action))
    }
}

fn read_kind(fields: &Fields<'_, '_>) -> Result<Option<ActionKind>, ActionError> {
    let Some(Value::Str(kind)) = fields.0.get("action.kind") else { return Ok(None) };
    let decision = match kind {
        kind::ACKNOWLEDGE => Decision::Acknowledge(fields.time_if_there("action.until")?),
        kind::UNACKNOWLEDGE => Decision::Unacknowledge,
        kind::RESOLVE => Decision::Resolve,
        kind::REOPEN => Decision::Reopen,
        kind::ASSIGN => Decision::Assign(fields.text("action.to")?.to_owned()),
        kind::REFER => Decision::Refer(fields.text("action.to")?.to_owned()),
        kind::NOTE => Decision::Note,
        _ => return read_other(kind, fields),
    };
    let incident = fields.id("action.incident", IncidentId::parse)?;
    Ok(Some(ActionKind::Incident(incident, decision)))
}

fn read_other(kind: &str, fields: &Fields<'_, '_>) -> Result<Option<ActionKind>, ActionError> {
    let silence = || fields.id("action.silence", SilenceId::parse);
    Ok(Some(match kind {
        kind::ESCALATE => ActionKind::Escalated(super::step::read(fields)?),
        kind::SILENCE => ActionKind::Silence(read_silence(fields)?),
        kind::END_SILENCE => ActionKind::EndSilence(silence()?, fields.time("action.until")?),
        kind::EXPIRE_SILENCE => ActionKind::ExpireSilence(silence()?),
        kind::ATTEMPT => ActionKind::Attempt(read_notice(fields)?),
        kind::PASSED_ON => ActionKind::FollowUp(read_notice(fields)?, FollowUp::Acknowledged),
        kind::REMAINING => ActionKind::FollowUp(read_notice(fields)?, read_remaining(fields)?),
        kind::SENT => ActionKind::Sent(read_notice(fields)?),
        kind::FAILED => ActionKind::Failed(read_failure(fields)?),
        _ => return Ok(None),
    }))
}

fn read_silence(fields: &Fields<'_, '_>) -> Result<Silence, ActionError> {
    let wrong = ActionError::Field("action.match");
    let Some(Value::List(list)) = fields.0.get("action.match") else { return Err(wrong) };
    let mut tests = Vec::new();
    for item in list.iter().take(LABEL_TESTS_MAX + 1) {
        let test = item.as_str().and_then(|text| text.parse().ok());
        tests.push(test.ok_or(wrong.clone())?);
    }
    Ok(Silence {
        tests,
        from: fields.time("action.from")?,
        until: fields.time("action.until")?,
        runs_workflows: fields.flag("action.run_workflows")?,
    })
}

fn read_notice(fields: &Fields<'_, '_>) -> Result<NoticeRecord, ActionError> {
    let status = match fields.text("action.status")? {
        "firing" => Status::Firing,
        "resolved" => Status::Resolved,
        _ => return Err(ActionError::Field("action.status")),
    };
    Ok(NoticeRecord {
        notice: fields.id("action.notice", NoticeId::parse)?,
        thread: fields.id("action.thread", NoticeId::parse)?,
        topic: fields.id("action.topic", TopicId::parse)?,
        receiver: fields.text("action.receiver")?.to_owned(),
        via: fields.text("action.via")?.to_owned(),
        status,
        repeat: fields.count("action.repeat")?,
        rank: fields.count("action.rank")?,
        tries: fields.count("action.tries")?,
        notified: read_notified(fields)?,
    })
}

fn read_notified(fields: &Fields<'_, '_>) -> Result<Vec<NotifiedIncident>, ActionError> {
    let wrong = ActionError::Field("action.told");
    let Some(Value::Bytes(bytes)) = fields.0.get("action.told") else { return Err(wrong) };
    let mut reader = Reader(bytes);
    let mut notified = Vec::new();
    while !reader.is_empty() && notified.len() <= NOTICE_INCIDENTS_MAX {
        let incident = reader.take(16).and_then(|bytes| bytes.try_into().ok()).map(IncidentId);
        let (Some(incident), Some(as_of)) = (incident, reader.i64()) else { return Err(wrong) };
        notified.push(NotifiedIncident { incident, as_of: Timestamp(as_of), page: None });
    }
    if let Some(pages) = fields.0.get("action.pages") {
        let Value::Bytes(pages) = pages else { return Err(ActionError::Field("action.pages")) };
        for (entry, page) in notified.iter_mut().zip(pages.as_chunks().0) {
            entry.page = NonZeroU64::new(u64::from_le_bytes(*page)).map(PageId);
        }
    }
    Ok(notified)
}

fn read_remaining(fields: &Fields<'_, '_>) -> Result<FollowUp, ActionError> {
    let wrong = ActionError::Field("action.remaining");
    let Some(Value::Bytes(bytes)) = fields.0.get("action.remaining") else { return Err(wrong) };
    let (keys, rest) = bytes.as_chunks();
    if !rest.is_empty() || keys.len() > RECIPIENTS_MAX {
        return Err(wrong);
    }
    Ok(FollowUp::Remaining(keys.iter().copied().map(RecipientKey).collect()))
}

fn read_failure(fields: &Fields<'_, '_>) -> Result<Failure, ActionError> {
    let Some(Value::Bool(refused)) = fields.0.get("action.refused") else {
        return Err(ActionError::Field("action.refused"));
    };
    Ok(Failure {
        notice: fields.id("action.notice", NoticeId::parse)?,
        topic: fields.id("action.topic", TopicId::parse)?,
        via: fields.text("action.via")?.to_owned(),
        tries: fields.count("action.tries")?,
        forfeited: if fields.0.get("action.forfeited").is_some() { fields.count("action.forfeited")? } else { 0 },
        goes_on_ms: fields.count("action.goes_on_ms")?,
        pause_ms: if fields.0.get("action.pause_ms").is_some() { fields.count("action.pause_ms")? } else { 0 },
        refused,
        down: fields.flag("action.down")?,
    })
}

pub(super) struct Fields<'r, 'a>(pub(super) &'r Record<'a>);

impl Fields<'_, '_> {
    /// Reads a field that is written only if it is true.
    fn flag(&self, name: &'static str) -> Result<bool, ActionError> {
        match self.0.get(name) {
            None => Ok(false),
            Some(Value::Bool(flag)) => Ok(flag),
            Some(_) => Err(ActionError::Field(name)),
        }
    }

    pub(super) fn text(&self, name: &'static str) -> Result<&str, ActionError> {
        self.0.get(name).and_then(|value| value.as_str()).ok_or(ActionError::Field(name))
    }

    pub(super) fn text_or_empty(&self, name: &'static str) -> Result<String, ActionError> {
        if self.0.get(name).is_none() { Ok(String::new()) } else { self.text(name).map(str::to_owned) }
    }

    fn id<T>(&self, name: &'static str, parse: fn(&str) -> Option<T>) -> Result<T, ActionError> {
        parse(self.text(name)?).ok_or(ActionError::Field(name))
    }

    pub(super) fn time(&self, name: &'static str) -> Result<Timestamp, ActionError> {
        self.time_if_there(name)?.ok_or(ActionError::Field(name))
    }

    fn time_if_there(&self, name: &'static str) -> Result<Option<Timestamp>, ActionError> {
        match self.0.get(name) {
            Some(Value::Time(time)) => Ok(Some(time)),
            Some(_) => Err(ActionError::Field(name)),
            None => Ok(None),
        }
    }

    pub(super) fn count(&self, name: &'static str) -> Result<u32, ActionError> {
        let Some(Value::Int(count)) = self.0.get(name) else { return Err(ActionError::Field(name)) };
        u32::try_from(count).map_err(|_| ActionError::Field(name))
    }
}
