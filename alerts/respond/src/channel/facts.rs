//! The JSON form of a notification, for programs. Uses the same names as templates; see `docs/guides/channels.md`.

use serde_json::{Value, json};
use vigil_assets::{Asset, Criticality};

use super::Outgoing;
use crate::limits::NOTICE_ITEMS_MAX;

/// Returns the whole notification as JSON.
pub(super) fn facts(outgoing: &Outgoing<'_>) -> Value {
    let notice = outgoing.notice;
    let mut facts = json!({
        "id": notice.id,
        "thread": notice.thread,
        "status": notice.status.name(),
        "severity": notice.severity.name(),
        "title": notice.title,
        "rule": notice.rule,
        "description": notice.description,
        "labels": notice.labels,
        "from": notice.from.to_string(),
        "to": notice.to.to_string(),
        "count": notice.count,
        "incidents": texts(&notice.incidents),
        "evidence": texts(&notice.evidence),
        "acknowledged_by": notice.acknowledged_by,
        "unheard": texts(&notice.unheard),
        "url": notice.url,
        "runbook": notice.runbook,
        "acknowledge_url": notice.acknowledge_url,
        "address": notice.address,
        "repeat": notice.repeat,
        "summary": outgoing.rendered.title,
        "text": outgoing.rendered.text,
    });
    if !notice.assets.is_empty() {
        facts["assets"] = notice.assets.iter().map(asset).collect();
    }
    if let Some(reason) = notice.reason {
        facts["reason"] = reason.name().into();
    }
    if let Some(line) = &notice.line {
        facts["line"] = line.as_str().into();
    }
    facts
}

fn asset(asset: &Asset) -> Value {
    json!({
        "kind": asset.kind.name(),
        "name": asset.name,
        "owner": asset.owner,
        "criticality": asset.criticality.map(Criticality::name),
        "tags": asset.tags,
    })
}

/// Formats at most `NOTICE_ITEMS_MAX` items.
pub(super) fn texts<T: ToString>(items: &[T]) -> Vec<String> {
    items.iter().take(NOTICE_ITEMS_MAX).map(T::to_string).collect()
}

/// Returns the host that a notification is about, from the usual host labels.
pub(super) fn host<'a>(outgoing: &Outgoing<'a>) -> Option<&'a str> {
    let labels = &outgoing.notice.labels;
    ["host.name", "host", "hostname", "instance"].iter().find_map(|name| labels.get(*name)).map(String::as_str)
}
