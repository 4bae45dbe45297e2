//! The Discord channel: posts an embed through a channel's webhook.

use serde_json::json;
use vigil_net::Secret;

use super::answer::Answer;
use super::delivery::{Delivery, Request};
use super::settings::Settings;
use super::text::{markdown, paragraphs};
use super::{Channel, Kind, Outgoing, Pace, links};
use crate::Outcome;

pub(super) const KIND: Kind = Kind { name: "discord", main: "url", recipient: None, pace: Pace::CHAT, make };

/// Maximum characters of the message above the embed.
const CONTENT_MAX: usize = 2_000;
/// Maximum characters of an embed's description.
const DESCRIPTION_MAX: usize = 4_096;

struct Discord {
    url: Secret,
}

fn make(settings: &mut Settings<'_, '_>) -> Option<Box<dyn Channel>> {
    Some(Box::new(Discord { url: settings.url()? }))
}

impl Channel for Discord {
    fn send(&self, outgoing: &Outgoing<'_>) -> Delivery {
        let links = links::markdown(outgoing.notice);
        let room = DESCRIPTION_MAX.saturating_sub(links.len() + "\n\n".len()).max(1);
        let description = paragraphs(&[&markdown(&outgoing.rendered.text, room), &links]);
        let mut body = json!({
            // Push notifications show the content.
            "content": markdown(&outgoing.rendered.title, CONTENT_MAX),
            "allowed_mentions": {"parse": []},
        });
        if !description.is_empty() {
            body["embeds"] = json!([{"description": description, "color": outgoing.color()}]);
        }
        // Without `wait`, Discord reports success before it has stored the message.
        let url = self.url.reveal();
        let separator = if url.contains('?') { '&' } else { '?' };
        Delivery::Http(Request::json(format!("{url}{separator}wait=true"), &body))
    }

    fn outcome(&self, answer: &Answer<'_>) -> Outcome {
        match answer.outcome_with_handle("id") {
            Outcome::Failed(wait, why) => {
                let seconds = answer.json()["retry_after"].as_f64();
                Outcome::Failed(seconds.map(|seconds| (seconds * 1_000.0).ceil() as i64).or(wait), why)
            }
            other => other,
        }
    }
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use crate::channel::testing::{exchange, hostile, sent};

    const SETTINGS: &str = "'https://discord.example/api/webhooks/1/x?thread_id=7'";

    #[test]
    fn hostile_values_are_escaped() {
        expect![[r#"
            POST https://discord.example/api/webhooks/1/x?thread_id=7&wait=true
            content-type: application/json
            {
              "allowed_mentions": {
                "parse": []
              },
              "content": "\\[HIGH\\] @~channel \\<!everyone\\> \\<b\\>\"é\"\\</b\\> X-Evil: 1 語×200…",
              "embeds": [
                {
                  "color": 12986408,
                  "description": "host.name: a\"b Bcc: eve@~example.com  \nuser.name: \\<!channel\\> @~channel \\<@~U1\\> \\<script\\>alert(1)\\</script\\>\nuser.text: \\*bold\\* \\_i\\_ \\`c\\` \\[x\\](http://evil.example) \\<http://evil.example\\|x\\> \\&amp; :tada: \\\\\nx y: $(reboot) \\`reboot\\` {{ 7 \\* 7 }} txt.exe \n\n12 events, 2026-01-31 10:02:10 to 10:04:00 UTC\n\ny×1199…"
                }
              ]
            }
        "#]].assert_eq(&sent("discord", SETTINGS, &hostile()).replace('\u{2060}', "~"));
    }

    #[test]
    fn answers_map_to_outcomes() {
        let answers = [
            (200, r#"{"id":"55"}"#),
            (429, r#"{"message":"slow","retry_after":1.25}"#),
            (404, r#"{"message":"gone"}"#),
        ];
        expect![[r#"
            Delivered("55")
            Failed(Some(1250), "answered 429 slow")
            Refused("answered 404 gone")
        "#]]
        .assert_eq(&exchange("discord", SETTINGS, &answers));
    }
}
