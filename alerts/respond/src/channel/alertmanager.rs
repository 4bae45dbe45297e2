//! Builds a webhook body in the format of Prometheus Alertmanager, for receivers written for it.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::Outgoing;
use crate::{Notice, Status};

/// Alertmanager's value for an unset time.
const NEVER: &str = "0001-01-01T00:00:00Z";

/// Builds version 4 of the format, with one alert per incident.
pub(super) fn body(outgoing: &Outgoing<'_>) -> Value {
    let notice = outgoing.notice;
    let members = if notice.members.is_empty() { std::slice::from_ref(notice) } else { &notice.members[..] };
    let alerts: Vec<Value> = members.iter().map(|member| alert(member, outgoing)).collect();
    let common_labels = common(members.iter().map(labels));
    let group_labels: BTreeMap<_, _> = common_labels.get_key_value("alertname").into_iter().collect();
    json!({
        "version": "4",
        "groupKey": notice.thread,
        "truncatedAlerts": notice.incidents.len().saturating_sub(members.len()),
        "status": notice.status.name(),
        "receiver": "vigil",
        "groupLabels": group_labels,
        "commonLabels": common_labels,
        "commonAnnotations": annotations(notice, outgoing),
        "externalURL": notice.base_url.as_deref().unwrap_or_default(),
        "alerts": alerts,
    })
}

fn common(all: impl Iterator<Item = Labels>) -> Labels {
    let intersect = |mut common: Labels, labels: Labels| {
        common.retain(|name, value| labels.get(name) == Some(value));
        common
    };
    all.reduce(intersect).unwrap_or_default()
}

/// Builds the alert for the notification of one incident.
fn alert(notice: &Notice, outgoing: &Outgoing<'_>) -> Value {
    let incident = notice.incidents.first().copied().unwrap_or_default();
    let mut labels = labels(notice);
    labels.insert("incident".into(), incident.to_string());
    json!({
        "status": notice.status.name(),
        "labels": labels,
        "annotations": annotations(notice, outgoing),
        "startsAt": notice.from.to_string(),
        "endsAt": if notice.status == Status::Resolved { notice.to.to_string() } else { NEVER.to_owned() },
        "generatorURL": notice.url.as_deref().unwrap_or_default(),
        "fingerprint": incident.to_string(),
    })
}

type Labels = BTreeMap<String, String>;

/// Returns the labels with Prometheus-compatible names. `alertname`, `severity` and `rule` take precedence.
fn labels(notice: &Notice) -> Labels {
    let own = [("alertname", &*notice.title), ("severity", notice.severity.name()), ("rule", &*notice.rule)];
    let mut labels: Labels = own.map(|(name, value)| (name.to_owned(), value.to_owned())).into();
    for (name, value) in &notice.labels {
        labels.entry(label_name(name)).or_insert_with(|| value.clone());
    }
    labels
}

/// `host.name` becomes `host_name`.
fn label_name(name: &str) -> String {
    let allowed: String = name.chars().map(|c| if c.is_ascii_alphanumeric() { c } else { '_' }).collect();
    if allowed.starts_with(|c: char| c.is_ascii_digit()) { format!("_{allowed}") } else { allowed }
}

fn annotations(notice: &Notice, outgoing: &Outgoing<'_>) -> Value {
    let rendered = outgoing.templates.render(notice);
    let mut annotations = json!({"summary": rendered.title, "description": rendered.text});
    for (name, url) in [("runbook_url", &notice.runbook), ("acknowledge_url", &outgoing.notice.acknowledge_url)] {
        if let Some(url) = url {
            annotations[name] = json!(url);
        }
    }
    annotations
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use super::*;
    use crate::channel::testing::{notice, sent};

    #[test]
    fn the_request_has_the_expected_bytes() {
        let settings = "{url: 'http://example.com/', format: alertmanager}";
        let over = Notice { status: Status::Resolved, ..notice() };
        let output = sent("webhook", settings, &notice()) + &sent("webhook", settings, &over);
        expect![[r#"
            POST http://example.com/
            content-type: application/json
            webhook-id: n1
            webhook-timestamp: 1769853840
            {
              "alerts": [
                {
                  "annotations": {
                    "description": "host.name: web-1\nsource.ip: 203.0.113.7\n\n12 events, 2026-01-31 10:02:10 to 10:04:00 UTC\n\nMany failed logins from one address.\nSee whether one succeeded.",
                    "summary": "[HIGH] Brute force against ssh"
                  },
                  "endsAt": "0001-01-01T00:00:00Z",
                  "fingerprint": "aeaqcaibaeaqcaibaeaqcaibae",
                  "generatorURL": "https://vigil.example.com/incidents/i1?a=1&b=2",
                  "labels": {
                    "alertname": "Brute force against ssh",
                    "host_name": "web-1",
                    "incident": "aeaqcaibaeaqcaibaeaqcaibae",
                    "rule": "ssh-brute-force",
                    "severity": "high",
                    "source_ip": "203.0.113.7"
                  },
                  "startsAt": "2026-01-31T10:02:10.5Z",
                  "status": "firing"
                }
              ],
              "commonAnnotations": {
                "description": "host.name: web-1\nsource.ip: 203.0.113.7\n\n12 events, 2026-01-31 10:02:10 to 10:04:00 UTC\n\nMany failed logins from one address.\nSee whether one succeeded.",
                "summary": "[HIGH] Brute force against ssh"
              },
              "commonLabels": {
                "alertname": "Brute force against ssh",
                "host_name": "web-1",
                "rule": "ssh-brute-force",
                "severity": "high",
                "source_ip": "203.0.113.7"
              },
              "externalURL": "",
              "groupKey": "t1",
              "groupLabels": {
                "alertname": "Brute force against ssh"
              },
              "receiver": "vigil",
              "status": "firing",
              "truncatedAlerts": 0,
              "version": "4"
            }
            POST http://example.com/
            content-type: application/json
            webhook-id: n1
            webhook-timestamp: 1769853840
            {
              "alerts": [
                {
                  "annotations": {
                    "description": "host.name: web-1\nsource.ip: 203.0.113.7\n\n12 events, 2026-01-31 10:02:10 to 10:04:00 UTC\n\nMany failed logins from one address.\nSee whether one succeeded.",
                    "summary": "[RESOLVED] Brute force against ssh"
                  },
                  "endsAt": "2026-01-31T10:04:00Z",
                  "fingerprint": "aeaqcaibaeaqcaibaeaqcaibae",
                  "generatorURL": "https://vigil.example.com/incidents/i1?a=1&b=2",
                  "labels": {
                    "alertname": "Brute force against ssh",
                    "host_name": "web-1",
                    "incident": "aeaqcaibaeaqcaibaeaqcaibae",
                    "rule": "ssh-brute-force",
                    "severity": "high",
                    "source_ip": "203.0.113.7"
                  },
                  "startsAt": "2026-01-31T10:02:10.5Z",
                  "status": "resolved"
                }
              ],
              "commonAnnotations": {
                "description": "host.name: web-1\nsource.ip: 203.0.113.7\n\n12 events, 2026-01-31 10:02:10 to 10:04:00 UTC\n\nMany failed logins from one address.\nSee whether one succeeded.",
                "summary": "[RESOLVED] Brute force against ssh"
              },
              "commonLabels": {
                "alertname": "Brute force against ssh",
                "host_name": "web-1",
                "rule": "ssh-brute-force",
                "severity": "high",
                "source_ip": "203.0.113.7"
              },
              "externalURL": "",
              "groupKey": "t1",
              "groupLabels": {
                "alertname": "Brute force against ssh"
              },
              "receiver": "vigil",
              "status": "resolved",
              "truncatedAlerts": 0,
              "version": "4"
            }
        "#]].assert_eq(&output);
    }

    #[test]
    fn names_that_prometheus_allows() {
        assert_eq!(["host.name", "9a", "ä-b"].map(label_name), ["host_name", "_9a", "__b"]);
    }
}
