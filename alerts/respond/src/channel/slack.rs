//! The Slack channel: an incoming webhook, or an app with a token, which posts follow-ups as thread replies.

use serde_json::{Value, json};
use vigil_net::Secret;

use super::answer::Answer;
use super::delivery::{Delivery, Request};
use super::recipient::AddressForm;
use super::settings::{Settings, URL};
use super::text::{angles, clip_escaped};
use super::{Channel, Kind, Outgoing, Pace, links};
use crate::Outcome;

pub(super) const KIND: Kind = Kind { name: "slack", main: "url", recipient: None, pace: Pace::CHAT, make };

const CHANNEL: AddressForm =
    AddressForm { key: "channel", example: "U024BE7LH", is_valid: |text| !text.contains(' '), most: 1 };

/// Maximum characters of a header.
const HEADER_MAX: usize = 150;
/// Maximum characters of a section.
const SECTION_MAX: usize = 3_000;

enum Slack {
    Webhook(Secret),
    App { api: String, token: Secret, channel: String },
}

fn make(settings: &mut Settings<'_, '_>) -> Option<Box<dyn Channel>> {
    let Some(token) = settings.secret(("token", "token_file")) else {
        return Some(Box::new(Slack::Webhook(settings.url()?)));
    };
    for key in [URL.0, URL.1] {
        if let Some((at, _)) = settings.options.text(key) {
            settings.options.fault(at, "with a `token` there is no address; keep one of them");
        }
    }
    let channel = settings.options.required("channel").map(|(_, channel)| channel.to_owned());
    settings.recipients.form = Some(CHANNEL);
    let api = settings.api("https://slack.com/api");
    Some(Box::new(Slack::App { api: api?, token, channel: channel? }))
}

impl Channel for Slack {
    fn send(&self, outgoing: &Outgoing<'_>) -> Delivery {
        let mut body = message(outgoing);
        let Slack::App { channel, .. } = self else { return self.request(&body) };
        body["channel"] = json!(outgoing.to.first().copied().unwrap_or(channel));
        if let Some((_, message)) = outgoing.first.and_then(|first| first.split_once(':')) {
            body["thread_ts"] = json!(message);
            body["reply_broadcast"] = json!(true);
        }
        self.request(&body)
    }

    /// Slack reports some errors with the status 200.
    fn outcome(&self, answer: &Answer<'_>) -> Outcome {
        let response = answer.json();
        if let (Outcome::Delivered(_), Some(error)) = (answer.outcome(), response["error"].as_str()) {
            return refused(error);
        }
        let is_confirmed = match self {
            Slack::App { .. } => response["ok"] == true,
            // Services that imitate Slack's webhooks answer with nothing, or with JSON.
            Slack::Webhook(_) => response.is_object() || ["", "ok"].contains(&answer.text().to_lowercase().as_str()),
        };
        match answer.checked_outcome() {
            Outcome::Delivered(_) if is_confirmed => Outcome::Delivered(handle(&response).unwrap_or_default()),
            Outcome::Delivered(_) => answer.unconfirmed(),
            other => other,
        }
    }
}

impl Slack {
    fn request(&self, body: &Value) -> Delivery {
        Delivery::Http(match self {
            Slack::Webhook(url) => Request::json(url.reveal(), body),
            Slack::App { api, token, .. } => Request::json(format!("{api}/chat.postMessage"), body).with_bearer(token),
        })
    }
}

/// Builds a handle from the channel and message: `C024BE91L:1503435956.000247`.
fn handle(response: &Value) -> Option<String> {
    Some(format!("{}:{}", response["channel"].as_str()?, response["ts"].as_str()?))
}

fn refused(error: &str) -> Outcome {
    let hint = match error {
        "internal_error"
        | "fatal_error"
        | "service_unavailable"
        | "request_timeout"
        | "ratelimited"
        | "rate_limited"
        | "team_added_to_org" => return Outcome::Failed(None, format!("Slack answered {error}")),
        "not_in_channel" => "; invite the app into the channel",
        "channel_not_found" => "; write the id of the channel, and invite the app if it is private",
        "missing_scope" => "; the app needs the scope chat:write",
        "invalid_auth" | "not_authed" | "account_inactive" | "token_revoked" | "token_expired" => {
            "; write a valid token"
        }
        _ => "",
    };
    Outcome::Refused(format!("Slack answered {}{hint}", super::text::clip(error, 100)))
}

/// Sends title and text as plain text, so that `*` and `_` are not markup; only the link uses markup. In both, Slack
/// decodes `&lt;`, `&gt;` and `&amp;` and no other entities.
fn message(outgoing: &Outgoing<'_>) -> Value {
    let plain =
        |text: &str, most| json!({"type": "plain_text", "text": clip_escaped(text, most, angles), "emoji": false});
    let rendered = &outgoing.rendered;
    let mut blocks = vec![json!({"type": "header", "text": plain(&rendered.title, HEADER_MAX)})];
    if !rendered.text.is_empty() {
        blocks.push(json!({"type": "section", "text": plain(&rendered.text, SECTION_MAX)}));
    }
    for links::Link { label, url } in links::of(outgoing.notice) {
        let link = format!("<{}|{label}>", clip_escaped(&url.replace('|', "%7C"), SECTION_MAX - 100, angles));
        blocks.push(json!({"type": "section", "text": {"type": "mrkdwn", "text": link}}));
    }
    // `text` is the preview in push notifications.
    json!({"text": clip_escaped(&rendered.title, SECTION_MAX, angles), "blocks": blocks, "unfurl_links": false})
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use crate::channel::testing::{NOW, exchange, hostile, notice, receiver, sent, shown};

    const APP: &str = "{token: xoxb-1, channel: C1}";

    #[test]
    fn the_request_has_the_expected_bytes() {
        expect![[r#"
            POST https://hooks.slack.com/services/T/B/x
            content-type: application/json
            {
              "blocks": [
                {
                  "text": {
                    "emoji": false,
                    "text": "[HIGH] Brute force against ssh",
                    "type": "plain_text"
                  },
                  "type": "header"
                },
                {
                  "text": {
                    "emoji": false,
                    "text": "host.name: web-1\nsource.ip: 203.0.113.7\n\n12 events, 2026-01-31 10:02:10 to 10:04:00 UTC\n\nMany failed logins from one address.\nSee whether one succeeded.",
                    "type": "plain_text"
                  },
                  "type": "section"
                },
                {
                  "text": {
                    "text": "<https://vigil.example.com/incidents/i1?a=1&amp;b=2|Open in Vigil>",
                    "type": "mrkdwn"
                  },
                  "type": "section"
                }
              ],
              "text": "[HIGH] Brute force against ssh",
              "unfurl_links": false
            }
        "#]].assert_eq(&sent("slack", "{url: 'https://hooks.slack.com/services/T/B/x'}", &notice()));
    }

    #[test]
    fn hostile_values_are_escaped() {
        expect![[r#"
            POST https://hooks.slack.com/services/T/B/x
            content-type: application/json
            {
              "blocks": [
                {
                  "text": {
                    "emoji": false,
                    "text": "[HIGH] @channel &lt;!everyone&gt; &lt;b&gt;\"é\"&lt;/b&gt; X-Evil: 1 語×82…",
                    "type": "plain_text"
                  },
                  "type": "header"
                },
                {
                  "text": {
                    "emoji": false,
                    "text": "host.name: a\"b Bcc: eve@example.com  \nuser.name: &lt;!channel&gt; @channel &lt;@U1&gt; &lt;script&gt;alert(1)&lt;/script&gt;\nuser.text: *bold* _i_ `c` [x](http://evil.example) &lt;http://evil.example|x&gt; &amp;amp; :tada: \\\nx y: $(reboot) `reboot` {{ 7 * 7 }} txt.exe \n\n12 events, 2026-01-31 10:02:10 to 10:04:00 UTC\n\ny×1199…",
                    "type": "plain_text"
                  },
                  "type": "section"
                }
              ],
              "text": "[HIGH] @channel &lt;!everyone&gt; &lt;b&gt;\"é\"&lt;/b&gt; X-Evil: 1 語×200…",
              "unfurl_links": false
            }
        "#]].assert_eq(&sent("slack", "{url: 'https://hooks.slack.com/services/T/B/x'}", &hostile()));
    }

    #[test]
    fn an_app_replies_in_the_thread() {
        let app = receiver("slack", APP);
        let later = app.send(&notice(), NOW, Some("C1:12.3"));
        expect![[r#"
            POST https://slack.com/api/chat.postMessage
            content-type: application/json
            authorization: Bearer xoxb-1
            {
              "blocks": [
                {
                  "text": {
                    "emoji": false,
                    "text": "[HIGH] Brute force against ssh",
                    "type": "plain_text"
                  },
                  "type": "header"
                },
                {
                  "text": {
                    "emoji": false,
                    "text": "host.name: web-1\nsource.ip: 203.0.113.7\n\n12 events, 2026-01-31 10:02:10 to 10:04:00 UTC\n\nMany failed logins from one address.\nSee whether one succeeded.",
                    "type": "plain_text"
                  },
                  "type": "section"
                },
                {
                  "text": {
                    "text": "<https://vigil.example.com/incidents/i1?a=1&amp;b=2|Open in Vigil>",
                    "type": "mrkdwn"
                  },
                  "type": "section"
                }
              ],
              "channel": "C1",
              "reply_broadcast": true,
              "text": "[HIGH] Brute force against ssh",
              "thread_ts": "12.3",
              "unfurl_links": false
            }
        "#]].assert_eq(&shown(&later));
    }

    #[test]
    fn answers_map_to_outcomes() {
        let app = [
            (200, r#"{"ok":true,"channel":"C1","ts":"12.3"}"#),
            (200, r#"{"ok":false,"error":"not_in_channel"}"#),
            (200, r#"{"ok":false,"error":"fatal_error"}"#),
            (429, r#"{"ok":false,"error":"ratelimited"}"#),
        ];
        let webhook = [(200, "ok"), (404, "no_service"), (410, "channel_is_archived"), (500, "rollup_error")];
        let url = "{url: 'https://hooks.slack.com/services/T/B/x'}";
        expect![[r#"
            Delivered("C1:12.3")
            Refused("Slack answered not_in_channel; invite the app into the channel")
            Failed(None, "Slack answered fatal_error")
            Failed(None, "answered 429 ratelimited")
            Delivered("")
            Refused("answered 404 no_service")
            Refused("answered 410 channel_is_archived")
            Failed(None, "answered 500 rollup_error")
        "#]]
        .assert_eq(&(exchange("slack", APP, &app) + &exchange("slack", url, &webhook)));
    }
}
