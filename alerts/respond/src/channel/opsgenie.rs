//! The channel for Opsgenie's alert API and compatible ones (Jira Service Management). The alias deduplicates repeats.

use serde_json::{Value, json};
use vigil_model::Severity;
use vigil_net::Secret;

use super::answer::Answer;
use super::delivery::{Delivery, Request};
use super::facts::host;
use super::settings::Settings;
use super::text::{clip, paragraphs};
use super::{Channel, Kind, Outgoing, Pace, links};
use crate::{Outcome, Status};

pub(super) const KIND: Kind = Kind { name: "opsgenie", main: "key", recipient: None, pace: Pace::PAGER, make };

/// Maximum characters of a message.
const MESSAGE_MAX: usize = 130;
/// Maximum characters of a description.
const DESCRIPTION_MAX: usize = 15_000;
/// Maximum characters of the entity.
const ENTITY_MAX: usize = 512;
/// Maximum characters of a tag.
const TAG_MAX: usize = 50;
/// Maximum characters of all details, names and values together.
const DETAILS_MAX: usize = 8_000;

struct Opsgenie {
    api: String,
    key: Secret,
}

fn make(settings: &mut Settings<'_, '_>) -> Option<Box<dyn Channel>> {
    let key = settings.required(("key", "key_file"));
    let api = settings.api("https://api.opsgenie.com/v2/alerts");
    Some(Box::new(Opsgenie { api: api?, key: key? }))
}

/// Warns if `api`, or its default, is Opsgenie's own.
pub(super) fn warning(api: Option<&str>) -> Option<&'static str> {
    api.is_none_or(|api| api.contains(".opsgenie.com")).then_some(
        "Opsgenie shuts down on 2027-04-05; for its successor, Jira Service Management, \
         set `api: https://api.atlassian.com/jsm/ops/integration/v2/alerts`",
    )
}

impl Channel for Opsgenie {
    fn send(&self, outgoing: &Outgoing<'_>) -> Delivery {
        match outgoing.notice.status {
            Status::Resolved => self.close(outgoing),
            Status::Firing | Status::Acknowledged => self.request("", &alert(outgoing)),
        }
    }

    fn outcome(&self, answer: &Answer<'_>) -> Outcome {
        answer.outcome_with_handle("requestId")
    }
}

impl Opsgenie {
    fn close(&self, outgoing: &Outgoing<'_>) -> Delivery {
        let path = format!("/{}/close?identifierType=alias", outgoing.notice.thread);
        self.request(&path, &json!({"source": "Vigil", "note": outgoing.rendered.title}))
    }

    fn request(&self, path: &str, body: &Value) -> Delivery {
        let request = Request::json(format!("{}{path}", self.api), body);
        Delivery::Http(request.with("authorization", format!("GenieKey {}", self.key.reveal())))
    }
}

fn alert(outgoing: &Outgoing<'_>) -> Value {
    let notice = outgoing.notice;
    json!({
        "message": clip(&outgoing.rendered.title, MESSAGE_MAX),
        "alias": notice.thread,
        "description": clip(&paragraphs(&[&links::plain(notice), &outgoing.rendered.text]), DESCRIPTION_MAX),
        "details": details(outgoing),
        "entity": clip(host(outgoing).unwrap_or_default(), ENTITY_MAX),
        "priority": priority(notice.severity),
        "source": "Vigil",
        "tags": [clip(&notice.rule, TAG_MAX)],
    })
}

/// Returns the labels that fit within the limit.
fn details(outgoing: &Outgoing<'_>) -> Value {
    let mut room = DETAILS_MAX;
    let fits = |(name, value): &(&String, &String)| {
        let length = name.encode_utf16().count() + value.encode_utf16().count();
        let fits = length <= room;
        room -= if fits { length } else { 0 };
        fits
    };
    outgoing.notice.labels.iter().filter(fits).map(|(name, value)| (name.clone(), json!(value))).collect()
}

fn priority(severity: Severity) -> &'static str {
    match severity {
        Severity::Critical => "P1",
        Severity::High => "P2",
        Severity::Medium => "P3",
        Severity::Low => "P4",
        Severity::Informational => "P5",
    }
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use super::*;
    use crate::Notice;
    use crate::channel::testing::{exchange, hostile, notice, sent};

    #[test]
    fn the_request_has_the_expected_bytes() {
        let over = Notice { status: Status::Resolved, ..notice() };
        expect![[r#"
            POST https://api.opsgenie.com/v2/alerts
            content-type: application/json
            authorization: GenieKey k1
            {
              "alias": "t1",
              "description": "Open in Vigil: https://vigil.example.com/incidents/i1?a=1&b=2\n\nhost.name: web-1\nsource.ip: 203.0.113.7\n\n12 events, 2026-01-31 10:02:10 to 10:04:00 UTC\n\nMany failed logins from one address.\nSee whether one succeeded.",
              "details": {
                "host.name": "web-1",
                "source.ip": "203.0.113.7"
              },
              "entity": "web-1",
              "message": "[HIGH] Brute force against ssh",
              "priority": "P2",
              "source": "Vigil",
              "tags": [
                "ssh-brute-force"
              ]
            }
            POST https://api.opsgenie.com/v2/alerts/t1/close?identifierType=alias
            content-type: application/json
            authorization: GenieKey k1
            {
              "note": "[RESOLVED] Brute force against ssh",
              "source": "Vigil"
            }
        "#]].assert_eq(&(sent("opsgenie", "{key: k1}", &notice()) + &sent("opsgenie", "{key: k1}", &over)));
    }

    #[test]
    fn hostile_values_are_escaped() {
        let settings = "{key: k1, api: 'https://api.atlassian.com/jsm/ops/integration/v2/alerts/'}";
        expect![[r#"
            POST https://api.atlassian.com/jsm/ops/integration/v2/alerts
            content-type: application/json
            authorization: GenieKey k1
            {
              "alias": "t1",
              "description": "host.name: a\"b Bcc: eve@example.com  \nuser.name: <!channel> @channel <@U1> <script>alert(1)</script>\nuser.text: *bold* _i_ `c` [x](http://evil.example) <http://evil.example|x> &amp; :tada: \\\nx y: $(reboot) `reboot` {{ 7 * 7 }} txt.exe \n\n12 events, 2026-01-31 10:02:10 to 10:04:00 UTC\n\ny×1199…",
              "details": {
                "host.name": "a\"b Bcc: eve@example.com  ",
                "user.name": "<!channel> @channel <@U1> <script>alert(1)</script>",
                "user.text": "*bold* _i_ `c` [x](http://evil.example) <http://evil.example|x> &amp; :tada: \\",
                "x y": "$(reboot) `reboot` {{ 7 * 7 }} txt.exe "
              },
              "entity": "a\"b Bcc: eve@example.com  ",
              "message": "[HIGH] @channel <!everyone> <b>\"é\"</b> X-Evil: 1 語×80…",
              "priority": "P2",
              "source": "Vigil",
              "tags": [
                "ssh-brute-force"
              ]
            }
        "#]].assert_eq(&sent("opsgenie", settings, &hostile()));
    }

    #[test]
    fn details_stay_within_their_room() {
        let labels = (0..20).map(|n| (format!("label{n:02}"), "x".repeat(990))).collect();
        let output = sent("opsgenie", "{key: k1}", &Notice { labels, ..notice() });
        assert_eq!(output.matches("\"label0").count(), 8, "8 × 997 characters fit");
    }

    #[test]
    fn answers_map_to_outcomes() {
        let answers = [
            (202, r#"{"result":"Request will be processed","requestId":"43a2"}"#),
            (403, r#"{"message":"API Key is not valid"}"#),
            (429, r#"{"message":"You are making too many requests!"}"#),
        ];
        expect![[r#"
            Delivered("43a2")
            Refused("answered 403 API Key is not valid")
            Failed(None, "answered 429 You are making too many requests!")
        "#]]
        .assert_eq(&exchange("opsgenie", "{key: k1}", &answers));
    }
}
