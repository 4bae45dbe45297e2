//! The variables available in notification templates.

use std::collections::BTreeMap;

use minijinja::Value;
use vigil_assets::{Asset, Criticality};
use vigil_model::{IncidentId, Severity};

use crate::{EndReason, Notice, Status};

/// All variable names, as documented in `docs/guides/channels.md`.
pub(super) const NAMES: [&str; 22] = [
    "id",
    "thread",
    "incidents",
    "status",
    "severity",
    "title",
    "rule",
    "description",
    "labels",
    "from",
    "to",
    "count",
    "evidence",
    "acknowledged_by",
    "unheard",
    "url",
    "repeat",
    "runbook",
    "acknowledge_url",
    "assets",
    "reason",
    "line",
];

/// Returns the variables' values for a notification.
pub fn of(notice: &Notice) -> BTreeMap<String, Value> {
    let values: [Value; 22] = [
        Value::from(&notice.id),
        Value::from(&notice.thread),
        texts(&notice.incidents),
        Value::from(notice.status.name()),
        Value::from(notice.severity.name()),
        Value::from(&notice.title),
        Value::from(&notice.rule),
        Value::from(&notice.description),
        Value::from(notice.labels.clone()),
        Value::from(notice.from.to_string()),
        Value::from(notice.to.to_string()),
        Value::from(notice.count),
        texts(&notice.evidence),
        Value::from(notice.acknowledged_by.clone()),
        texts(&notice.unheard),
        notice.url.as_ref().map_or_else(|| Value::from(""), Value::from),
        Value::from(notice.repeat),
        Value::from(notice.runbook.as_deref().unwrap_or_default()),
        Value::from(notice.acknowledge_url.as_deref().unwrap_or_default()),
        Value::from(notice.assets.iter().map(asset).collect::<Vec<Value>>()),
        Value::from(notice.reason.map_or("", EndReason::name)),
        Value::from(notice.line.as_deref().unwrap_or_default()),
    ];
    NAMES.into_iter().map(str::to_owned).zip(values).collect()
}

fn asset(asset: &Asset) -> Value {
    let fields = [
        ("kind", Value::from(asset.kind.name())),
        ("name", Value::from(&asset.name)),
        ("owner", Value::from(&asset.owner)),
        ("criticality", Value::from(asset.criticality.map_or("", Criticality::name))),
        ("tags", texts(&asset.tags)),
    ];
    Value::from(BTreeMap::from(fields.map(|(name, value)| (name.to_owned(), value))))
}

fn texts<T: ToString>(items: &[T]) -> Value {
    Value::from(items.iter().map(T::to_string).collect::<Vec<String>>())
}

/// Returns a sample for validating templates. It has no labels, since a real notification may have none.
pub(super) fn sample() -> BTreeMap<String, Value> {
    of(&Notice {
        id: "sample".into(),
        thread: "sample".into(),
        incidents: vec![IncidentId::default()],
        status: Status::Firing,
        severity: Severity::High,
        title: "Sample".into(),
        rule: "sample".into(),
        description: "A sample".into(),
        count: 1,
        ..Notice::default()
    })
}
