//! The PagerDuty channel (Events API v2). One thread is one PagerDuty incident, however often it is sent.

use data_encoding::HEXLOWER_PERMISSIVE;
use hmac::{Hmac, KeyInit, Mac};
use serde_json::{Value, json};
use sha2::Sha256;
use vigil_model::{NoticeId, Severity};

use super::answer::Answer;
use super::callback::{Author, Callback, Intent, Reply, Service, Subject, Verified};
use super::delivery::{Delivery, Request};
use super::facts::host;
use super::secret::Secret;
use super::settings::Settings;
use super::text::{clip, one_line};
use super::{Channel, Kind, Outgoing, Pace, links};
use crate::{Outcome, Status};

pub(super) const KIND: Kind = Kind { name: "pagerduty", main: "key", recipient: None, pace: Pace::PAGER, make };

/// Maximum characters of a summary.
const SUMMARY_MAX: usize = 1_024;
/// Maximum characters of other fields.
const FIELD_MAX: usize = 255;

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
        body["payload"] = payload(outgoing);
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
    let author =
        if agent["type"] == "user_reference" { Author::User(shown(&agent["summary"])) } else { Author::Service };
    let subject = Subject::Thread(NoticeId::parse(incident["incident_key"].as_str()?)?);
    Some(Reply { subject, intent, author, note: format!("in PagerDuty, event {}", shown(&event["id"])) })
}

fn payload(outgoing: &Outgoing<'_>) -> Value {
    let notice = outgoing.notice;
    json!({
        "summary": clip(&outgoing.rendered.title, SUMMARY_MAX),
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
