//! The Matrix channel: sends a message to a room, and follow-ups as replies. The homeserver drops duplicates.

use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::json;
use vigil_model::Hash;
use vigil_net::Secret;

use super::answer::Answer;
use super::delivery::{Delivery, Request};
use super::recipient::AddressForm;
use super::settings::Settings;
use super::text::{clip, escaped, paragraphs, unmentioned};
use super::{Channel, Kind, Outgoing, Pace, links};
use crate::{Notice, Outcome};

pub(super) const KIND: Kind =
    Kind { name: "matrix", main: "room", recipient: Some(ROOM.key), pace: Pace::for_people(5_000), make };

const ROOM: AddressForm =
    AddressForm { key: "room", example: "!aBcDeF:example.org", is_valid: |text| text.starts_with('!'), most: 1 };

/// Maximum characters of the text. An event holds it twice, once escaped, in at most 64 KiB.
const TEXT_MAX: usize = 5_000;

struct Matrix {
    api: String,
    token: Secret,
}

fn make(settings: &mut Settings<'_, '_>) -> Option<Box<dyn Channel>> {
    settings.read_recipients(ROOM);
    let token = settings.required(("token", "token_file"));
    let api = settings.required_endpoint("api");
    Some(Box::new(Matrix { api: api?.trim_end_matches('/').to_owned(), token: token? }))
}

impl Channel for Matrix {
    fn send(&self, outgoing: &Outgoing<'_>) -> Delivery {
        let notice = outgoing.notice;
        // Older clients ignore `m.mentions`, and look for `@room` in the text.
        let title = unmentioned(&outgoing.rendered.title);
        let text = clip(&unmentioned(&outgoing.rendered.text), TEXT_MAX);
        let html = paragraphs(&[&format!("<b>{}</b>", escaped(&title)), &escaped(&text), &links::html(notice)]);
        let mut body = json!({
            // The default push rules mute `m.notice`, which bots usually send.
            "msgtype": "m.text",
            "body": paragraphs(&[&title, &text, &links::plain(notice)]),
            "format": "org.matrix.custom.html",
            "formatted_body": html.replace('\n', "<br>"),
            "m.mentions": {},
        });
        if let Some(first) = outgoing.first {
            body["m.relates_to"] = json!({"m.in_reply_to": {"event_id": first}});
        }
        let room = utf8_percent_encode(outgoing.recipient(), NON_ALPHANUMERIC);
        let url = format!("{}/_matrix/client/v3/rooms/{room}/send/m.room.message/{}", self.api, transaction(notice));
        Delivery::Http(Request { method: "PUT", ..Request::json(url, &body).with_bearer(&self.token) })
    }

    fn outcome(&self, answer: &Answer<'_>) -> Outcome {
        match answer.outcome_with_handle("event_id") {
            Outcome::Failed(wait, why) => Outcome::Failed(wait.or(answer.json()["retry_after_ms"].as_i64()), why),
            other => other,
        }
    }
}

/// Returns the key by which the homeserver recognizes a retry. One that has gained an incident must not be dropped.
fn transaction(notice: &Notice) -> Hash {
    let mut bytes = notice.id.as_bytes().to_vec();
    bytes.extend(notice.incidents.iter().flat_map(|incident| incident.0));
    Hash::of("vigil matrix transaction v1", &bytes)
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use crate::channel::testing::{exchange, hostile, sent};

    const SETTINGS: &str = "{api: 'https://matrix.example', token: syt_1, room: '!a/b:example.org'}";

    #[test]
    fn hostile_values_are_escaped() {
        expect![[r#"
            PUT https://matrix.example/_matrix/client/v3/rooms/%21a%2Fb%3Aexample%2Eorg/send/m.room.message/b2e76ae53781458d8b799fa44035ce02885725c73c1980447312f5bbe80f52e7
            content-type: application/json
            authorization: Bearer syt_1
            {
              "body": "[HIGH] @~channel <!everyone> <b>\"é\"</b> X-Evil: 1 語×200…\n\nhost.name: a\"b Bcc: eve@example.com  \nuser.name: <!channel> @~channel <@~U1> <script>alert(1)</script>\nuser.text: *bold* _i_ `c` [x](http://evil.example) <http://evil.example|x> &amp; :tada: \\\nx y: $(reboot) `reboot` {{ 7 * 7 }} txt.exe \n\n12 events, 2026-01-31 10:02:10 to 10:04:00 UTC\n\ny×1199…",
              "format": "org.matrix.custom.html",
              "formatted_body": "<b>[HIGH] @~channel &lt;!everyone&gt; &lt;b&gt;&quot;é&quot;&lt;/b&gt; X-Evil: 1 語×200…</b><br><br>host.name: a&quot;b Bcc: eve@example.com  <br>user.name: &lt;!channel&gt; @~channel &lt;@~U1&gt; &lt;script&gt;alert(1)&lt;/script&gt;<br>user.text: *bold* _i_ `c` [x](http://evil.example) &lt;http://evil.example|x&gt; &amp;amp; :tada: \\<br>x y: $(reboot) `reboot` {{ 7 * 7 }} txt.exe <br><br>12 events, 2026-01-31 10:02:10 to 10:04:00 UTC<br><br>y×1199…",
              "m.mentions": {},
              "msgtype": "m.text"
            }
        "#]].assert_eq(&sent("matrix", SETTINGS, &hostile()).replace('\u{2060}', "~"));
    }

    #[test]
    fn answers_map_to_outcomes() {
        let answers = [(200, r#"{"event_id":"$e"}"#), (429, r#"{"error":"slow","retry_after_ms":2500}"#)];
        expect![[r#"
            Delivered("$e")
            Failed(Some(2500), "answered 429 slow")
        "#]]
        .assert_eq(&exchange("matrix", SETTINGS, &answers));
    }
}
