//! The Telegram channel: a bot that posts follow-ups as replies.

use serde_json::{Value, json};
use vigil_net::Secret;

use super::answer::Answer;
use super::delivery::{Delivery, Request};
use super::recipient::AddressForm;
use super::settings::Settings;
use super::text::{clip, escaped, paragraphs, unmentioned};
use super::{Channel, Kind, Outgoing, Pace, links};
use crate::Outcome;

pub(super) const KIND: Kind =
    Kind { name: "telegram", main: "chat", recipient: Some(CHAT.key), pace: Pace::for_people(3_000), make };

const CHAT: AddressForm = AddressForm { key: "chat", example: "-1001234567890", is_valid: |_| true, most: 1 };

/// Maximum characters of a message, excluding markup.
const MESSAGE_MAX: usize = 4_096;
/// Characters reserved for the title, blank lines and links.
const AROUND_MAX: usize = 330;

struct Telegram {
    api: String,
    token: Secret,
    /// The chat in the settings.
    chat: Option<String>,
    topic: Option<u64>,
}

fn make(settings: &mut Settings<'_, '_>) -> Option<Box<dyn Channel>> {
    let token = token(settings);
    settings.read_recipients(CHAT);
    let topic = settings.options.number("topic", 1, u64::from(u32::MAX));
    let api = settings.api("https://api.telegram.org");
    Some(Box::new(Telegram { api: api?, token: token?, chat: settings.recipients.own.first().cloned(), topic }))
}

/// Reads the token and checks that it can be part of a URL.
fn token(settings: &mut Settings<'_, '_>) -> Option<Secret> {
    let (at, token) = settings.required_at(("token", "token_file"))?;
    let good = token.reveal().bytes().all(|byte| byte.is_ascii_alphanumeric() || b":_-".contains(&byte));
    if !good {
        settings.options.fault(at, "`token` looks like 123456:ABC-DEF; @BotFather hands it out");
    }
    good.then_some(token)
}

impl Channel for Telegram {
    fn send(&self, outgoing: &Outgoing<'_>) -> Delivery {
        let mut body = message(outgoing, outgoing.recipient());
        // The topic belongs to the chat in the settings.
        if let Some(topic) = self.topic
            && outgoing.notice.address.is_none()
        {
            body["message_thread_id"] = json!(topic);
        }
        if let Some(message) = outgoing.first.and_then(|first| number(first, outgoing.recipient())) {
            body["reply_parameters"] = json!({"message_id": message, "allow_sending_without_reply": true});
        }
        let address = format!("{}/bot{}/sendMessage", self.api, self.token.reveal());
        Delivery::Http(Request::json(address, &body))
    }

    fn outcome(&self, answer: &Answer<'_>) -> Outcome {
        let response = answer.json();
        let description = response["description"].as_str().unwrap_or_default();
        match answer.checked_outcome() {
            Outcome::Delivered(_) if response["ok"] != true => answer.unconfirmed(),
            Outcome::Delivered(_) => {
                let message = response["result"]["message_id"].as_i64();
                let chat = &response["result"]["chat"]["id"];
                Outcome::Delivered(message.map_or_else(String::new, |message| self.handle(chat, message)))
            }
            Outcome::Failed(wait, why) => {
                let seconds = response["parameters"]["retry_after"].as_i64();
                Outcome::Failed(seconds.map(|seconds| seconds.saturating_mul(1_000)).or(wait), why)
            }
            Outcome::Refused(why) => Outcome::Refused(format!("{why}{}", hint(&response, description))),
            partial @ Outcome::Partial(_) => partial,
        }
    }
}

impl Telegram {
    /// Returns the handle of a message. That of a person's chat is empty, since handles are recorded.
    fn handle(&self, chat_id: &Value, message: i64) -> String {
        match &self.chat {
            Some(chat) if chat.starts_with('@') || chat.parse().ok() == chat_id.as_i64() => format!("{chat}:{message}"),
            _ => String::new(),
        }
    }
}

/// Parses the message number from a `chat:number` handle. Returns `None` for another chat, whose numbers are
/// meaningless here.
fn number(handle: &str, chat: &str) -> Option<i64> {
    handle.strip_prefix(chat)?.strip_prefix(':')?.parse().ok()
}

fn hint(response: &Value, description: &str) -> String {
    if let Some(chat) = response["parameters"]["migrate_to_chat_id"].as_i64() {
        return format!("; the group has another id now: write chat: {chat}");
    }
    match description {
        text if text.contains("chat not found") => "; add the bot to the chat, and write the chat's id".into(),
        text if text.contains("bot was") => "; let the bot into the chat again".into(),
        _ => String::new(),
    }
}

/// Builds the message in Telegram's HTML subset, escaping all content.
fn message(outgoing: &Outgoing<'_>, chat: &str) -> Value {
    let mut text = format!("<b>{}</b>", escaped(&clip(&unmentioned(&outgoing.rendered.title), AROUND_MAX - 50)));
    if !outgoing.rendered.text.is_empty() {
        text += &format!("\n\n{}", escaped(&clip(&unmentioned(&outgoing.rendered.text), MESSAGE_MAX - AROUND_MAX)));
    }
    let text = paragraphs(&[&text, &links::html(outgoing.notice)]);
    json!({"chat_id": chat, "text": text, "parse_mode": "HTML", "link_preview_options": {"is_disabled": true}})
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use crate::channel::testing::{NOW, exchange, hostile, notice, receiver, sent, shown};

    const SETTINGS: &str = "{token: '123:ab_C', chat: -1001}";

    #[test]
    fn the_request_has_the_expected_bytes() {
        expect![[r#"
            POST https://api.telegram.org/bot123:ab_C/sendMessage
            content-type: application/json
            {
              "chat_id": "-1001",
              "link_preview_options": {
                "is_disabled": true
              },
              "message_thread_id": 7,
              "parse_mode": "HTML",
              "text": "<b>[HIGH] Brute force against ssh</b>\n\nhost.name: web-1\nsource.ip: 203.0.113.7\n\n12 events, 2026-01-31 10:02:10 to 10:04:00 UTC\n\nMany failed logins from one address.\nSee whether one succeeded.\n\n<a href=\"https://vigil.example.com/incidents/i1?a=1&amp;b=2\">Open in Vigil</a>"
            }
        "#]].assert_eq(&sent("telegram", "{token: '123:ab_C', chat: -1001, topic: 7}", &notice()));
    }

    #[test]
    fn hostile_values_are_escaped() {
        expect![[r#"
            POST https://api.telegram.org/bot123:ab_C/sendMessage
            content-type: application/json
            {
              "chat_id": "-1001",
              "link_preview_options": {
                "is_disabled": true
              },
              "parse_mode": "HTML",
              "text": "<b>[HIGH] @~channel &lt;!everyone&gt; &lt;b&gt;&quot;é&quot;&lt;/b&gt; X-Evil: 1 語×200…</b>\n\nhost.name: a&quot;b Bcc: eve@example.com  \nuser.name: &lt;!channel&gt; @~channel &lt;@~U1&gt; &lt;script&gt;alert(1)&lt;/script&gt;\nuser.text: *bold* _i_ `c` [x](http://evil.example) &lt;http://evil.example|x&gt; &amp;amp; :tada: \\\nx y: $(reboot) `reboot` {{ 7 * 7 }} txt.exe \n\n12 events, 2026-01-31 10:02:10 to 10:04:00 UTC\n\ny×1199…"
            }
        "#]].assert_eq(&sent("telegram", SETTINGS, &hostile()).replace('\u{2060}', "~"));
    }

    #[test]
    fn a_bot_replies_to_its_first_message() {
        let bot = receiver("telegram", SETTINGS);
        expect![[r#"
            POST https://api.telegram.org/bot123:ab_C/sendMessage
            content-type: application/json
            {
              "chat_id": "-1001",
              "link_preview_options": {
                "is_disabled": true
              },
              "parse_mode": "HTML",
              "reply_parameters": {
                "allow_sending_without_reply": true,
                "message_id": 55
              },
              "text": "<b>[HIGH] Brute force against ssh</b>\n\nhost.name: web-1\nsource.ip: 203.0.113.7\n\n12 events, 2026-01-31 10:02:10 to 10:04:00 UTC\n\nMany failed logins from one address.\nSee whether one succeeded.\n\n<a href=\"https://vigil.example.com/incidents/i1?a=1&amp;b=2\">Open in Vigil</a>"
            }
        "#]].assert_eq(&shown(&bot.send(&notice(), NOW, Some("-1001:55"))));
        let elsewhere = shown(&bot.send(&notice(), NOW, Some("-100:55")));
        assert!(!elsewhere.contains("reply"), "a message of another chat");
    }

    #[test]
    fn answers_map_to_outcomes() {
        let answers = [
            (200, r#"{"ok":true,"result":{"message_id":55,"chat":{"id":-1001}}}"#),
            (
                429,
                r#"{"ok":false,"error_code":429,"description":"Too Many Requests: retry after 99999","parameters":{"retry_after":99999}}"#,
            ),
            (400, r#"{"ok":false,"description":"Bad Request: chat not found"}"#),
            (
                400,
                r#"{"ok":false,"description":"Bad Request: group chat was upgraded to a supergroup chat","parameters":{"migrate_to_chat_id":-1002}}"#,
            ),
        ];
        expect![[r#"
            Delivered("-1001:55")
            Failed(Some(99999000), "answered 429 Too Many Requests: retry after 99999")
            Refused("answered 400 Bad Request: chat not found; add the bot to the chat, and write the chat's id")
            Refused("answered 400 Bad Request: group chat was upgraded to a supergroup chat; the group has another id now: write chat: -1002")
        "#]].assert_eq(&exchange("telegram", SETTINGS, &answers));
    }
}
