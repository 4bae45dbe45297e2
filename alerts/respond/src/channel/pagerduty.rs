//! The PagerDuty channel (Events API v2). One thread is one PagerDuty incident, however often it is sent.

use data_encoding::HEXLOWER_PERMISSIVE;
use hmac::{Hmac, KeyInit, Mac};
use serde_json::{Value, json};
use sha2::Sha256;
use vigil_model::{NoticeId, Severity};
use vigil_net::Secret;

use super::answer::Answer;
use super::callback::{Author, Callback, Intent, Reply, Service, Subject, Verified};
use super::delivery::{Delivery, Request};
use super::facts::host;
use super::settings::Settings;
use super::text::{clip, one_line};
use super::{Channel, Kind, Outgoing, Pace, links};
use crate::{Outcome, Status};

pub(super) const KIND: Kind = Kind { name: "pagerduty", main: "key", recipient: None, pace: Pace::PAGER, make };

/// Maximum characters of a summary.
const SUMMARY_MAX: usize = 1_024;
/// Maximum characters of other fields.
const FIELD_MAX: usize = 255;

/// Begins the tag that names the thread at the end of a summary.
const TAG_START: &str = " [vigil:";

/// Milliseconds to wait after a 429 response. The rate limit is per minute.
const LIMITED_WAIT: i64 = 2 * 60 * 1_000;

struct PagerDuty {
    api: String,
    key: Secret,
    /// The secret of the webhook subscription.
    secret: Option<Secret>,
}

fn make(settings: &mut Settings<'_, '_>) -> Option<Box<dyn Channel>> {
    let key = settings.required(("key", "key_file"));
    let secret = settings.secret(("secret", "secret_file"));
    let api = settings.api("https://events.pagerduty.com/v2/enqueue");
    Some(Box::new(PagerDuty { api: api?, key: key?, secret }))
}

impl Channel for PagerDuty {
    fn send(&self, outgoing: &Outgoing<'_>) -> Delivery {
        let notice = outgoing.notice;
        let action = match notice.status {
            Status::Firing => "trigger",
            Status::Acknowledged => "acknowledge",
            Status::Resolved => "resolve",
        };
        let mut body = json!({"routing_key": self.key.reveal(), "event_action": action, "dedup_key": notice.thread});
        if notice.status != Status::Firing {
            return Delivery::Http(Request::json(&self.api, &body));
        }
        body["payload"] = payload(outgoing, &self.summary(outgoing));
        body["client"] = json!("Vigil");
        body["links"] = links::of(notice).iter().map(|link| json!({"href": link.url, "text": link.label})).collect();
        if let Some(url) = &notice.url {
            body["client_url"] = json!(url);
        }
        Delivery::Http(Request::json(&self.api, &body))
    }

    fn outcome(&self, answer: &Answer<'_>) -> Outcome {
        match answer.outcome_with_handle("dedup_key") {
            Outcome::Failed(wait, why) if matches!(answer, Answer::Http { status: 429, .. }) => {
                Outcome::Failed(wait.or(Some(LIMITED_WAIT)), why)
            }
            other => other,
        }
    }

    fn verify(&self, callback: &Callback<'_>) -> Option<Verified> {
        if callback.service != Service::PagerDuty || !is_signed(self.secret.as_ref()?, callback) {
            return None;
        }
        let body: Value = serde_json::from_slice(callback.body).unwrap_or_default();
        Some(reply(&body["event"]).map_or(Verified::Ignored, Verified::Reply))
    }
}

impl PagerDuty {
    /// The `dedup_key` belongs to the alert, and webhooks describe its incident, whose `incident_key` may be null. They
    /// do have its title, so the summary names the thread if webhooks are expected.
    fn summary(&self, outgoing: &Outgoing<'_>) -> String {
        let tag = if self.secret.is_some() { format!("{TAG_START}{}]", outgoing.notice.thread) } else { String::new() };
        clip(&outgoing.rendered.title, SUMMARY_MAX - tag.len()) + &tag
    }
}

/// Returns the thread of an incident in a webhook. Only the last tag counts, since events can write the text before it.
fn thread_of(incident: &Value) -> Option<NoticeId> {
    incident["incident_key"].as_str().and_then(NoticeId::parse).or_else(|| {
        let (_, rest) = incident["title"].as_str()?.rsplit_once(TAG_START)?;
        let (thread, _) = rest.split_once(']')?;
        NoticeId::parse(thread)
    })
}

/// The header has several signatures while a secret is being replaced.
fn is_signed(secret: &Secret, callback: &Callback<'_>) -> bool {
    let mut mac = Hmac::<Sha256>::new_from_slice(secret.reveal().as_bytes()).expect("a key of any length will do");
    mac.update(callback.body);
    let texts = callback.signature.split(',').filter_map(|text| text.trim().strip_prefix("v1="));
    let mut signatures = texts.filter_map(|text| HEXLOWER_PERMISSIVE.decode(text.as_bytes()).ok());
    signatures.any(|signature| mac.clone().verify_slice(&signature).is_ok())
}

/// Reads the event of a version 3 webhook.
fn reply(event: &Value) -> Option<Reply> {
    let incident = &event["data"];
    let intent = match event["event_type"].as_str()? {
        "incident.acknowledged" => Intent::Acknowledge,
        "incident.unacknowledged" => Intent::Unacknowledge,
        // An incident that is merged into another is reported as resolved, though the problem goes on.
        "incident.resolved" if incident["resolve_reason"]["type"] != "merge_resolve_reason" => Intent::Resolve,
        _ => return None,
    };
    let shown = |text: &Value| clip(&one_line(text.as_str().unwrap_or_default()), 64);
    let agent = &event["agent"];
    let author = match agent["type"].as_str() {
        Some("user_reference") => Author::User(shown(&agent["summary"])),
        // Vigil's own event, possibly from a member whose records have not arrived here.
        Some(kind) if kind.ends_with("integration_reference") => return None,
        _ => Author::Service,
    };
    Some(Reply {
        subject: Subject::Thread(thread_of(incident)?),
        intent,
        author,
        note: format!("in PagerDuty, event {}", shown(&event["id"])),
        made_at: event["occurred_at"].as_str().and_then(|time| time.parse().ok()),
    })
}

fn payload(outgoing: &Outgoing<'_>, summary: &str) -> Value {
    let notice = outgoing.notice;
    json!({
        "summary": summary,
        "source": clip(host(outgoing).filter(|host| !host.is_empty()).unwrap_or("vigil"), FIELD_MAX),
        "severity": severity(notice.severity),
        "timestamp": notice.from.to_string(),
        "class": clip(&notice.rule, FIELD_MAX),
        "custom_details": {"text": outgoing.rendered.text, "labels": notice.labels, "events": notice.count},
    })
}

fn severity(severity: Severity) -> &'static str {
    match severity {
        Severity::Critical => "critical",
        Severity::High => "error",
        Severity::Medium => "warning",
        Severity::Low | Severity::Informational => "info",
    }
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use super::*;
    use crate::Notice;
    use crate::channel::testing::{exchange, hostile, notice, sent};

    const SETTINGS: &str = "{key: R0UT1NG}";

    #[test]
    fn the_request_has_the_expected_bytes() {
        let over = Notice { status: Status::Resolved, ..notice() };
        expect![[r#"
            POST https://events.pagerduty.com/v2/enqueue
            content-type: application/json
            {
              "client": "Vigil",
              "client_url": "https://vigil.example.com/incidents/i1?a=1&b=2",
              "dedup_key": "t1",
              "event_action": "trigger",
              "links": [
                {
                  "href": "https://vigil.example.com/incidents/i1?a=1&b=2",
                  "text": "Open in Vigil"
                }
              ],
              "payload": {
                "class": "ssh-brute-force",
                "custom_details": {
                  "events": 12,
                  "labels": {
                    "host.name": "web-1",
                    "source.ip": "203.0.113.7"
                  },
                  "text": "host.name: web-1\nsource.ip: 203.0.113.7\n\n12 events, 2026-01-31 10:02:10 to 10:04:00 UTC\n\nMany failed logins from one address.\nSee whether one succeeded."
                },
                "severity": "error",
                "source": "web-1",
                "summary": "[HIGH] Brute force against ssh",
                "timestamp": "2026-01-31T10:02:10.5Z"
              },
              "routing_key": "R0UT1NG"
            }
            POST https://events.pagerduty.com/v2/enqueue
            content-type: application/json
            {
              "dedup_key": "t1",
              "event_action": "resolve",
              "routing_key": "R0UT1NG"
            }
        "#]].assert_eq(&(sent("pagerduty", SETTINGS, &notice()) + &sent("pagerduty", SETTINGS, &over)));
    }

    #[test]
    fn hostile_values_are_escaped() {
        expect![[r#"
            POST https://events.pagerduty.com/v2/enqueue
            content-type: application/json
            {
              "client": "Vigil",
              "dedup_key": "t1",
              "event_action": "trigger",
              "links": [],
              "payload": {
                "class": "ssh-brute-force",
                "custom_details": {
                  "events": 12,
                  "labels": {
                    "host.name": "a\"b Bcc: eve@example.com  ",
                    "user.name": "<!channel> @channel <@U1> <script>alert(1)</script>",
                    "user.text": "*bold* _i_ `c` [x](http://evil.example) <http://evil.example|x> &amp; :tada: \\",
                    "x y": "$(reboot) `reboot` {{ 7 * 7 }} txt.exe "
                  },
                  "text": "host.name: a\"b Bcc: eve@example.com  \nuser.name: <!channel> @channel <@U1> <script>alert(1)</script>\nuser.text: *bold* _i_ `c` [x](http://evil.example) <http://evil.example|x> &amp; :tada: \\\nx y: $(reboot) `reboot` {{ 7 * 7 }} txt.exe \n\n12 events, 2026-01-31 10:02:10 to 10:04:00 UTC\n\ny×1199…"
                },
                "severity": "error",
                "source": "a\"b Bcc: eve@example.com  ",
                "summary": "[HIGH] @channel <!everyone> <b>\"é\"</b> X-Evil: 1 語×200…",
                "timestamp": "2026-01-31T10:02:10.5Z"
              },
              "routing_key": "R0UT1NG"
            }
        "#]].assert_eq(&sent("pagerduty", SETTINGS, &hostile()));
    }

    #[test]
    fn a_webhook_names_its_thread_by_key_or_last_tag_and_echoes_are_ignored() {
        let (ours, other) = (NoticeId([1; 16]), NoticeId([2; 16]));
        let subject = |agent: &str, data: Value| {
            let event = json!({"event_type": "incident.resolved", "agent": {"type": agent}, "data": data});
            reply(&event).map(|reply| reply.subject)
        };
        for data in
            [json!({"incident_key": ours.to_string()}), json!({"title": format!("x [vigil:{other}] [vigil:{ours}]")})]
        {
            assert_eq!(subject("user_reference", data.clone()), Some(Subject::Thread(ours)));
            assert_eq!(subject("inbound_integration_reference", data), None);
        }
    }

    #[test]
    fn answers_map_to_outcomes() {
        let answers = [
            (202, r#"{"status":"success","message":"Event processed","dedup_key":"abc"}"#),
            (
                400,
                r#"{"status":"invalid event","message":"Event object is invalid","errors":["Length of 'routing_key' is incorrect (R0UT1NG)"]}"#,
            ),
            (429, ""),
        ];
        expect![[r#"
            Delivered("abc")
            Refused("answered 400 Event object is invalid: Length of 'routing_key' is incorrect (***)")
            Failed(Some(120000), "answered 429")
        "#]]
        .assert_eq(&exchange("pagerduty", SETTINGS, &answers));
    }
}
