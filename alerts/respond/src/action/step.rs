//! Writes, reads and checks the fields of `incident.escalate`:
//!
//! - `action.policy`: the id of the policy
//! - `action.since` (time), `action.count` (integer): the step's [`Position`]
//! - `action.stage`: `last_resort`, `no_policy`, or `step` with the integers `action.round` and `action.step`, from 0
//! - `action.channels`: a list of text, each the milliseconds after which a channel is paged, a space, and its id
//! - `action.wait_ms`: integer, the time until the next step
//! - `action.gap`?: `nobody_on_call`, `unreachable` or `no_policy`
//! - `action.unheard`: bytes, 32 for each member that the author could not reach
//! - `action.incidents`: bytes, 16 for each incident, in ascending order

use vigil_model::{IncidentId, List, NodeId, RecordBuilder, Value};

use super::ActionError;
use super::read::Fields;
use super::validate::at_most;
use crate::escalation::{Gap, Position, Stage, StepRecord};
use crate::limits::{ACTION_NAME_BYTES_MAX, NOTICE_INCIDENTS_MAX, STEP_PAGES_MAX, STEP_UNHEARD_MAX};
use crate::people::Page;

pub(super) fn write(fields: &mut RecordBuilder, record: &StepRecord) {
    fields.push("action.policy", Value::Str(&record.policy));
    fields.push("action.since", Value::Time(record.position.since));
    fields.push("action.count", Value::Int(i64::from(record.position.count)));
    match record.stage {
        Stage::NoPolicy => fields.push("action.stage", Value::Str("no_policy")),
        Stage::LastResort => fields.push("action.stage", Value::Str("last_resort")),
        Stage::Step { round, step } => {
            fields.push("action.stage", Value::Str("step"));
            fields.push("action.round", Value::Int(i64::from(round)));
            fields.push("action.step", Value::Int(i64::from(step)));
        }
    }
    let mut pages = Vec::new();
    for page in &record.pages {
        Value::Str(&format!("{} {}", page.after_ms, page.channel)).encode(&mut pages);
    }
    fields.push("action.channels", Value::List(List::from_encoded(&pages)));
    fields.push("action.wait_ms", Value::Int(record.wait));
    if let Some(gap) = record.gap {
        fields.push("action.gap", Value::Str(gap.name()));
    }
    let unheard: Vec<u8> = record.unheard.iter().flat_map(|node| node.0).collect();
    fields.push("action.unheard", Value::Bytes(&unheard));
    let incidents: Vec<u8> = record.incidents.iter().flat_map(|incident| incident.0).collect();
    fields.push("action.incidents", Value::Bytes(&incidents));
}

pub(super) fn read(fields: &Fields<'_, '_>) -> Result<StepRecord, ActionError> {
    let stage = match fields.text("action.stage")? {
        "no_policy" => Stage::NoPolicy,
        "last_resort" => Stage::LastResort,
        "step" => Stage::Step { round: fields.count("action.round")?, step: fields.count("action.step")? },
        _ => return Err(ActionError::Field("action.stage")),
    };
    let gap = fields.text_or_empty("action.gap")?;
    Ok(StepRecord {
        policy: fields.text("action.policy")?.to_owned(),
        position: Position { since: fields.time("action.since")?, count: fields.count("action.count")? },
        stage,
        pages: read_pages(fields).ok_or(ActionError::Field("action.channels"))?,
        wait: i64::from(fields.count("action.wait_ms")?),
        gap: Gap::ALL.into_iter().find(|known| known.name() == gap),
        unheard: read_ids(fields, "action.unheard", NodeId)?,
        incidents: read_ids(fields, "action.incidents", IncidentId)?,
    })
}

fn read_pages(fields: &Fields<'_, '_>) -> Option<Vec<Page>> {
    let Value::List(list) = fields.0.get("action.channels")? else { return None };
    let mut pages = Vec::new();
    for item in list.iter().take(STEP_PAGES_MAX + 1) {
        let (after_ms, channel) = item.as_str()?.split_once(' ')?;
        let after_ms: u32 = after_ms.parse().ok()?;
        pages.push(Page { channel: channel.to_owned(), after_ms: i64::from(after_ms) });
    }
    Some(pages)
}

fn read_ids<const BYTES: usize, Id>(
    fields: &Fields<'_, '_>,
    name: &'static str,
    id: fn([u8; BYTES]) -> Id,
) -> Result<Vec<Id>, ActionError> {
    let Some(Value::Bytes(bytes)) = fields.0.get(name) else { return Err(ActionError::Field(name)) };
    let (ids, []) = bytes.as_chunks() else { return Err(ActionError::Field(name)) };
    Ok(ids.iter().copied().map(id).collect())
}

pub(super) fn check(record: &StepRecord) -> Result<(), ActionError> {
    for name in record.pages.iter().map(|page| &page.channel).chain([&record.policy]) {
        at_most("bytes in a name", name.len(), ACTION_NAME_BYTES_MAX)?;
    }
    at_most("pages", record.pages.len(), STEP_PAGES_MAX)?;
    at_most("members", record.unheard.len(), STEP_UNHEARD_MAX)?;
    at_most("incidents", record.incidents.len(), NOTICE_INCIDENTS_MAX)?;
    if record.incidents.is_empty() || !record.incidents.is_sorted_by(|a, b| a < b) {
        return Err(ActionError::Field("action.incidents"));
    }
    Ok(())
}
