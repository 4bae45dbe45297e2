//! The ntfy channel: publishes a push notification to a topic.

use serde_json::{Value, json};
use vigil_model::Severity;
use vigil_net::Secret;

use super::answer::Answer;
use super::delivery::{Delivery, Request};
use super::recipient::AddressForm;
use super::settings::Settings;
use super::text::clip;
use super::{Channel, Kind, Outgoing, Pace, links};
use crate::{Notice, Outcome, Status};

pub(super) const KIND: Kind =
    Kind { name: "ntfy", main: "topic", recipient: Some(TOPIC.key), pace: Pace::for_people(5_000), make };

const TOPIC: AddressForm = AddressForm { key: "topic", example: "alerts-x7Kq2", is_valid: is_topic, most: 1 };

/// Maximum characters of a message. At three bytes each, it stays below the 4,096 bytes at which the server would turn
/// it into an attachment.
const MESSAGE_MAX: usize = 1_300;

struct Ntfy {
    api: String,
    token: Option<Secret>,
}

fn is_topic(text: &str) -> bool {
    text.len() <= 64 && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
}

fn make(settings: &mut Settings<'_, '_>) -> Option<Box<dyn Channel>> {
    settings.read_recipients(TOPIC);
    let token = settings.secret(("token", "token_file"));
    Some(Box::new(Ntfy { api: settings.api("https://ntfy.sh")?, token }))
}

impl Channel for Ntfy {
    fn send(&self, outgoing: &Outgoing<'_>) -> Delivery {
        let notice = outgoing.notice;
        let rendered = &outgoing.rendered;
        let button = |link: links::Link<'_>| json!({"action": "view", "label": link.label, "url": link.url});
        let message = if rendered.text.is_empty() { &rendered.title } else { &rendered.text };
        let mut body = json!({
            "topic": outgoing.recipient(),
            "title": rendered.title,
            "message": clip(message, MESSAGE_MAX),
            "priority": priority(notice),
            "actions": links::of(notice).into_iter().map(button).collect::<Value>(),
        });
        if let Some(url) = &notice.url {
            body["click"] = json!(url);
        }
        let request = Request::json(format!("{}/", self.api), &body);
        Delivery::Http(match &self.token {
            Some(token) => request.with_bearer(token),
            None => request,
        })
    }

    fn outcome(&self, answer: &Answer<'_>) -> Outcome {
        answer.outcome_with_handle("id")
    }
}

/// A phone makes a sound from priority 3 on.
fn priority(notice: &Notice) -> u8 {
    if notice.status != Status::Firing {
        return 2;
    }
    match notice.severity {
        Severity::Critical => 5,
        Severity::High => 4,
        Severity::Medium => 3,
        Severity::Low | Severity::Informational => 2,
    }
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use crate::channel::testing::{notice, sent};

    #[test]
    fn the_request_has_the_expected_bytes() {
        expect![[r#"
            POST https://ntfy.sh/
            content-type: application/json
            authorization: Bearer tk_1
            {
              "actions": [
                {
                  "action": "view",
                  "label": "Open in Vigil",
                  "url": "https://vigil.example.com/incidents/i1?a=1&b=2"
                }
              ],
              "click": "https://vigil.example.com/incidents/i1?a=1&b=2",
              "message": "host.name: web-1\nsource.ip: 203.0.113.7\n\n12 events, 2026-01-31 10:02:10 to 10:04:00 UTC\n\nMany failed logins from one address.\nSee whether one succeeded.",
              "priority": 4,
              "title": "[HIGH] Brute force against ssh",
              "topic": "ops"
            }
        "#]].assert_eq(&sent("ntfy", "{topic: ops, token: tk_1}", &notice()));
    }
}
