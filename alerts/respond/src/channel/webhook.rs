//! The webhook channel: posts to any HTTP server, signed according to Standard Webhooks.

use data_encoding::{BASE64, BASE64_NOPAD};
use hmac::{Hmac, KeyInit, Mac};
use serde_json::json;
use sha2::Sha256;
use vigil_model::Timestamp;
use vigil_net::Secret;

use super::answer::Answer;
use super::delivery::{Delivery, Request};
use super::facts::facts;
use super::recipient::AddressForm;
use super::settings::Settings;
use super::{Channel, Kind, Outgoing, Pace, alertmanager};
use crate::Outcome;

pub(super) const KIND: Kind = Kind { name: "webhook", main: "url", recipient: None, pace: Pace::UNLIMITED, make };

/// The body format.
#[derive(Clone, Copy)]
enum Format {
    Vigil,
    Alertmanager,
}

struct Webhook {
    url: Secret,
    key: Option<Vec<u8>>,
    headers: Vec<(String, Secret)>,
    format: Format,
}

fn make(settings: &mut Settings<'_, '_>) -> Option<Box<dyn Channel>> {
    let url = settings.url();
    let key = key(settings);
    let headers = headers(settings);
    let format = settings.options.read("format", |text| match text {
        "vigil" => Ok(Format::Vigil),
        "alertmanager" => Ok(Format::Alertmanager),
        _ => Err(format!("`{text}` is not vigil or alertmanager")),
    });
    settings.recipients.form = Some(AddressForm::ANY);
    Some(Box::new(Webhook { url: url?, key, headers, format: format.unwrap_or(Format::Vigil) }))
}

/// Parses the signing key: base64, with an optional `whsec_` prefix.
fn key(settings: &mut Settings<'_, '_>) -> Option<Vec<u8>> {
    let (at, secret) = settings.secret_at(("secret", "secret_file"))?;
    let text = secret.reveal().trim_start_matches("whsec_");
    let key = BASE64.decode(text.as_bytes()).or_else(|_| BASE64_NOPAD.decode(text.as_bytes()));
    let key = key.ok().filter(|key| (24..=64).contains(&key.len()));
    if key.is_none() {
        settings.options.fault(at, "`secret` is base64 of 24 to 64 bytes; `openssl rand -base64 32` makes one");
    }
    key
}

/// Parses custom headers, such as a token that the receiver requires.
fn headers(settings: &mut Settings<'_, '_>) -> Vec<(String, Secret)> {
    let at = settings.options.at();
    let mut headers = Vec::new();
    for (name, value) in settings.options.pairs("headers") {
        let named = !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte));
        if !named || value.is_empty() || !Settings::is_header_value(value) {
            settings
                .options
                .fault(at, "`headers` has names of letters, digits and `-`, and values on one line of ASCII");
            continue;
        }
        settings.secrets.push(Secret::new(value));
        headers.push((name.to_ascii_lowercase(), Secret::new(value)));
    }
    headers
}

impl Channel for Webhook {
    fn send(&self, outgoing: &Outgoing<'_>) -> Delivery {
        let body = match self.format {
            Format::Vigil => json!({
                "type": format!("incident.{}", outgoing.notice.status),
                "timestamp": outgoing.notice.to.to_string(),
                "data": facts(outgoing),
            }),
            Format::Alertmanager => alertmanager::body(outgoing),
        };
        let request = Request::json(self.url.reveal(), &body);
        let own = |request: Request, (name, value): &(String, Secret)| request.with(name, value.reveal());
        Delivery::Http(self.headers.iter().fold(self.signed(request, &outgoing.notice.id, outgoing.now), own))
    }

    fn details_each_incident(&self) -> bool {
        matches!(self.format, Format::Alertmanager)
    }

    /// The body is the receiver's own business.
    fn outcome(&self, answer: &Answer<'_>) -> Outcome {
        answer.outcome()
    }
}

impl Webhook {
    /// Adds the id for deduplication, the timestamp, and a signature over both and the body.
    fn signed(&self, request: Request, id: &str, now: Timestamp) -> Request {
        let seconds = now.0.div_euclid(1_000_000_000).to_string();
        let signature = self.key.as_ref().map(|key| signature(key, id, &seconds, &request.body));
        let request = request.with("webhook-id", id).with("webhook-timestamp", seconds);
        match signature {
            Some(signature) => request.with("webhook-signature", signature),
            None => request,
        }
    }
}

fn signature(key: &[u8], id: &str, seconds: &str, body: &[u8]) -> String {
    let mut mac = Hmac::<Sha256>::new_from_slice(key).expect("a key of any length will do");
    for part in [id.as_bytes(), b".", seconds.as_bytes(), b".", body] {
        mac.update(part);
    }
    format!("v1,{}", BASE64.encode(&mac.finalize().into_bytes()))
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use super::*;
    use crate::channel::testing::{hostile, notice, sent};

    const SETTINGS: &str = "{url: 'https://example.com/hook?x=1', secret: 'whsec_AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=', headers: {X-Token: abc}}";

    /// The first vector was made with Python: `hmac.new(key, b'msg1.1769853840.{"a":1}', 'sha256')`. The second is the
    /// specification's example.
    #[test]
    fn signatures_match_the_reference_values() {
        let key: Vec<u8> = (0..32).collect();
        let own = signature(&key, "msg1", "1769853840", br#"{"a":1}"#);
        assert_eq!(own, "v1,StoXmRvNbzH7Bkf9O1/lYd/DO6j6+GNR6c+JGQahmx8=");
        let key = BASE64.decode(b"MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw").expect("base64");
        let public = signature(&key, "msg_p5jXN8AQM9LWM0D4loKWxJek", "1614265330", br#"{"test": 2432232314}"#);
        assert_eq!(public, "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=");
    }

    #[test]
    fn the_request_has_the_expected_bytes() {
        expect![[r#"
            POST https://example.com/hook?x=1
            content-type: application/json
            webhook-id: n1
            webhook-timestamp: 1769853840
            webhook-signature: v1,VtfIAnir7wLOJ+kdn8v44iZKOWL493a4114/unq+cuo=
            x-token: abc
            {
              "data": {
                "acknowledge_url": null,
                "acknowledged_by": [],
                "address": null,
                "count": 12,
                "description": "Many failed logins from one address.\nSee whether one succeeded.",
                "evidence": [
                  "a×52.aaaaaaaaaaaaaaaaaaaaaaaaaa.3.logs.1"
                ],
                "from": "2026-01-31T10:02:10.5Z",
                "id": "n1",
                "incidents": [
                  "aeaqcaibaeaqcaibaeaqcaibae"
                ],
                "labels": {
                  "host.name": "web-1",
                  "source.ip": "203.0.113.7"
                },
                "repeat": 0,
                "rule": "ssh-brute-force",
                "runbook": null,
                "severity": "high",
                "status": "firing",
                "summary": "[HIGH] Brute force against ssh",
                "text": "host.name: web-1\nsource.ip: 203.0.113.7\n\n12 events, 2026-01-31 10:02:10 to 10:04:00 UTC\n\nMany failed logins from one address.\nSee whether one succeeded.",
                "thread": "t1",
                "title": "Brute force against ssh",
                "to": "2026-01-31T10:04:00Z",
                "unheard": [],
                "url": "https://vigil.example.com/incidents/i1?a=1&b=2"
              },
              "timestamp": "2026-01-31T10:04:00Z",
              "type": "incident.firing"
            }
        "#]].assert_eq(&sent("webhook", SETTINGS, &notice()));
    }

    #[test]
    fn hostile_values_are_escaped() {
        expect![[r#"
            POST http://example.com/
            content-type: application/json
            webhook-id: n1
            webhook-timestamp: 1769853840
            {
              "data": {
                "acknowledge_url": null,
                "acknowledged_by": [],
                "address": null,
                "count": 12,
                "description": "y×9999…",
                "evidence": [
                  "a×52.aaaaaaaaaaaaaaaaaaaaaaaaaa.3.logs.1"
                ],
                "from": "2026-01-31T10:02:10.5Z",
                "id": "n1",
                "incidents": [
                  "aeaqcaibaeaqcaibaeaqcaibae"
                ],
                "labels": {
                  "host.name": "a\"b Bcc: eve@example.com  ",
                  "user.name": "<!channel> @channel <@U1> <script>alert(1)</script>",
                  "user.text": "*bold* _i_ `c` [x](http://evil.example) <http://evil.example|x> &amp; :tada: \\",
                  "x y": "$(reboot) `reboot` {{ 7 * 7 }} txt.exe "
                },
                "repeat": 0,
                "rule": "ssh-brute-force",
                "runbook": null,
                "severity": "high",
                "status": "firing",
                "summary": "[HIGH] @channel <!everyone> <b>\"é\"</b> X-Evil: 1 語×200…",
                "text": "host.name: a\"b Bcc: eve@example.com  \nuser.name: <!channel> @channel <@U1> <script>alert(1)</script>\nuser.text: *bold* _i_ `c` [x](http://evil.example) <http://evil.example|x> &amp; :tada: \\\nx y: $(reboot) `reboot` {{ 7 * 7 }} txt.exe \n\n12 events, 2026-01-31 10:02:10 to 10:04:00 UTC\n\ny×1199…",
                "thread": "t1",
                "title": "@channel <!everyone> <b>\"é\"</b> X-Evil: 1 語×300",
                "to": "2026-01-31T10:04:00Z",
                "unheard": [],
                "url": null
              },
              "timestamp": "2026-01-31T10:04:00Z",
              "type": "incident.firing"
            }
        "#]].assert_eq(&sent("webhook", "{url: 'http://example.com/'}", &hostile()));
    }
}
