//! The Microsoft Teams channel: sends an adaptive card to a workflow that posts it.

use serde_json::{Value, json};
use vigil_model::Severity;
use vigil_net::Secret;

use super::delivery::{Delivery, Request};
use super::settings::Settings;
use super::text::clip;
use super::{Channel, Kind, Outgoing, Pace, links};
use crate::{Notice, Status};

pub(super) const KIND: Kind = Kind { name: "teams", main: "url", recipient: None, pace: Pace::CHAT, make };

/// Maximum characters and lines of the text. They keep a card well below the 28 KB that Teams accepts.
const TEXT_MAX: usize = 3_000;
const LINES_MAX: usize = 40;

struct Teams {
    url: Secret,
}

fn make(settings: &mut Settings<'_, '_>) -> Option<Box<dyn Channel>> {
    Some(Box::new(Teams { url: settings.url()? }))
}

impl Channel for Teams {
    fn send(&self, outgoing: &Outgoing<'_>) -> Delivery {
        let card = json!({
            "type": "message",
            "attachments": [{"contentType": "application/vnd.microsoft.card.adaptive", "content": card(outgoing)}],
        });
        Delivery::Http(Request::json(self.url.reveal(), &card))
    }
}

/// Uses text runs, which unlike text blocks are not parsed as Markdown, so attacker-controlled text is shown verbatim.
fn card(outgoing: &Outgoing<'_>) -> Value {
    let run = |text: &str| json!({"type": "TextRun", "text": text});
    let block = |inline: Value| json!({"type": "RichTextBlock", "inlines": [inline], "spacing": "None"});
    let mut title = run(&outgoing.rendered.title);
    title["weight"] = json!("Bolder");
    title["color"] = json!(color(outgoing.notice));
    let mut body = vec![block(title)];
    let text = clip(&outgoing.rendered.text, TEXT_MAX);
    // A run must not be empty, so a blank line becomes a space.
    body.extend(text.lines().take(LINES_MAX).map(|line| block(run(if line.is_empty() { " " } else { line }))));
    if text.lines().count() > LINES_MAX {
        body.push(block(run("…")));
    }
    let mut card = json!({
        "$schema": "http://adaptivecards.io/schemas/adaptive-card.json",
        "type": "AdaptiveCard",
        "version": "1.2",
        "fallbackText": outgoing.rendered.title,
        "body": body,
    });
    let links = links::of(outgoing.notice);
    if !links.is_empty() {
        let button = |link: &links::Link<'_>| json!({"type": "Action.OpenUrl", "title": link.label, "url": link.url});
        card["actions"] = links.iter().map(button).collect();
    }
    card
}

fn color(notice: &Notice) -> &'static str {
    match (notice.status, notice.severity) {
        (Status::Resolved, _) => "Good",
        (_, Severity::High | Severity::Critical) => "Attention",
        (_, Severity::Medium) => "Warning",
        (_, Severity::Low | Severity::Informational) => "Default",
    }
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use super::*;
    use crate::channel::testing::{NOW, hostile, notice, receiver, sent};

    const SETTINGS: &str = "{url: 'https://prod-1.example.com/workflows/x?sig=y'}";

    #[test]
    fn the_request_has_the_expected_bytes() {
        expect![[r#"
            POST https://prod-1.example.com/workflows/x?sig=y
            content-type: application/json
            {
              "attachments": [
                {
                  "content": {
                    "$schema": "http://adaptivecards.io/schemas/adaptive-card.json",
                    "actions": [
                      {
                        "title": "Open in Vigil",
                        "type": "Action.OpenUrl",
                        "url": "https://vigil.example.com/incidents/i1?a=1&b=2"
                      }
                    ],
                    "body": [
                      {
                        "inlines": [
                          {
                            "color": "Attention",
                            "text": "[HIGH] Brute force against ssh",
                            "type": "TextRun",
                            "weight": "Bolder"
                          }
                        ],
                        "spacing": "None",
                        "type": "RichTextBlock"
                      },
                      {
                        "inlines": [
                          {
                            "text": "host.name: web-1",
                            "type": "TextRun"
                          }
                        ],
                        "spacing": "None",
                        "type": "RichTextBlock"
                      },
                      {
                        "inlines": [
                          {
                            "text": "source.ip: 203.0.113.7",
                            "type": "TextRun"
                          }
                        ],
                        "spacing": "None",
                        "type": "RichTextBlock"
                      },
                      {
                        "inlines": [
                          {
                            "text": " ",
                            "type": "TextRun"
                          }
                        ],
                        "spacing": "None",
                        "type": "RichTextBlock"
                      },
                      {
                        "inlines": [
                          {
                            "text": "12 events, 2026-01-31 10:02:10 to 10:04:00 UTC",
                            "type": "TextRun"
                          }
                        ],
                        "spacing": "None",
                        "type": "RichTextBlock"
                      },
                      {
                        "inlines": [
                          {
                            "text": " ",
                            "type": "TextRun"
                          }
                        ],
                        "spacing": "None",
                        "type": "RichTextBlock"
                      },
                      {
                        "inlines": [
                          {
                            "text": "Many failed logins from one address.",
                            "type": "TextRun"
                          }
                        ],
                        "spacing": "None",
                        "type": "RichTextBlock"
                      },
                      {
                        "inlines": [
                          {
                            "text": "See whether one succeeded.",
                            "type": "TextRun"
                          }
                        ],
                        "spacing": "None",
                        "type": "RichTextBlock"
                      }
                    ],
                    "fallbackText": "[HIGH] Brute force against ssh",
                    "type": "AdaptiveCard",
                    "version": "1.2"
                  },
                  "contentType": "application/vnd.microsoft.card.adaptive"
                }
              ],
              "type": "message"
            }
        "#]]
        .assert_eq(&sent("teams", SETTINGS, &notice()));
    }

    #[test]
    fn hostile_values_are_escaped() {
        expect![[r#"
            POST https://prod-1.example.com/workflows/x?sig=y
            content-type: application/json
            {
              "attachments": [
                {
                  "content": {
                    "$schema": "http://adaptivecards.io/schemas/adaptive-card.json",
                    "body": [
                      {
                        "inlines": [
                          {
                            "color": "Attention",
                            "text": "[HIGH] @channel <!everyone> <b>\"é\"</b> X-Evil: 1 語×200…",
                            "type": "TextRun",
                            "weight": "Bolder"
                          }
                        ],
                        "spacing": "None",
                        "type": "RichTextBlock"
                      },
                      {
                        "inlines": [
                          {
                            "text": "host.name: a\"b Bcc: eve@example.com  ",
                            "type": "TextRun"
                          }
                        ],
                        "spacing": "None",
                        "type": "RichTextBlock"
                      },
                      {
                        "inlines": [
                          {
                            "text": "user.name: <!channel> @channel <@U1> <script>alert(1)</script>",
                            "type": "TextRun"
                          }
                        ],
                        "spacing": "None",
                        "type": "RichTextBlock"
                      },
                      {
                        "inlines": [
                          {
                            "text": "user.text: *bold* _i_ `c` [x](http://evil.example) <http://evil.example|x> &amp; :tada: \\",
                            "type": "TextRun"
                          }
                        ],
                        "spacing": "None",
                        "type": "RichTextBlock"
                      },
                      {
                        "inlines": [
                          {
                            "text": "x y: $(reboot) `reboot` {{ 7 * 7 }} txt.exe ",
                            "type": "TextRun"
                          }
                        ],
                        "spacing": "None",
                        "type": "RichTextBlock"
                      },
                      {
                        "inlines": [
                          {
                            "text": " ",
                            "type": "TextRun"
                          }
                        ],
                        "spacing": "None",
                        "type": "RichTextBlock"
                      },
                      {
                        "inlines": [
                          {
                            "text": "12 events, 2026-01-31 10:02:10 to 10:04:00 UTC",
                            "type": "TextRun"
                          }
                        ],
                        "spacing": "None",
                        "type": "RichTextBlock"
                      },
                      {
                        "inlines": [
                          {
                            "text": " ",
                            "type": "TextRun"
                          }
                        ],
                        "spacing": "None",
                        "type": "RichTextBlock"
                      },
                      {
                        "inlines": [
                          {
                            "text": "y×1199…",
                            "type": "TextRun"
                          }
                        ],
                        "spacing": "None",
                        "type": "RichTextBlock"
                      }
                    ],
                    "fallbackText": "[HIGH] @channel <!everyone> <b>\"é\"</b> X-Evil: 1 語×200…",
                    "type": "AdaptiveCard",
                    "version": "1.2"
                  },
                  "contentType": "application/vnd.microsoft.card.adaptive"
                }
              ],
              "type": "message"
            }
        "#]].assert_eq(&sent("teams", SETTINGS, &hostile()));
    }

    #[test]
    fn no_card_is_too_large() {
        for text in ["語".repeat(20_000), "\"".repeat(20_000), "a\n".repeat(10_000)] {
            let notice = Notice { title: text.clone(), description: text, ..notice() };
            let Ok(Delivery::Http(request)) = receiver("teams", SETTINGS).send(&notice, NOW, None) else {
                panic!("HTTP")
            };
            assert!(request.body.len() < 20_000, "{}", request.body.len());
        }
    }
}
