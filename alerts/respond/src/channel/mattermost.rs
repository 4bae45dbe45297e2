//! The Mattermost channel: posts Markdown through an incoming webhook.

use serde_json::json;
use vigil_net::Secret;

use super::delivery::{Delivery, Request};
use super::recipient::AddressForm;
use super::settings::Settings;
use super::text::{markdown, paragraphs};
use super::{Channel, Kind, Outgoing, Pace, links};

pub(super) const KIND: Kind = Kind { name: "mattermost", main: "url", recipient: None, pace: Pace::CHAT, make };

const CHANNEL: AddressForm =
    AddressForm { key: "channel", example: "town-square or @ann", is_valid: |text| !text.contains(' '), most: 1 };

/// Maximum characters of title and text. With the links, they fit into one post.
const TITLE_MAX: usize = 600;
const TEXT_MAX: usize = 8_000;

struct Mattermost {
    url: Secret,
}

fn make(settings: &mut Settings<'_, '_>) -> Option<Box<dyn Channel>> {
    settings.read_recipients(CHANNEL);
    Some(Box::new(Mattermost { url: settings.url()? }))
}

impl Channel for Mattermost {
    fn send(&self, outgoing: &Outgoing<'_>) -> Delivery {
        // The server rewrites Slack's `<!channel>` and `<url|label>` before it reads any Markdown escape.
        let literal = |text: &str, most| markdown(text, most).replace("\\<", "&lt;");
        let title = format!("#### {}", literal(&outgoing.rendered.title, TITLE_MAX));
        let text = literal(&outgoing.rendered.text, TEXT_MAX);
        let mut body = json!({"text": paragraphs(&[&title, &text, &links::markdown(outgoing.notice)])});
        if let Some(channel) = outgoing.to.first() {
            body["channel"] = json!(channel);
        }
        Delivery::Http(Request::json(self.url.reveal(), &body))
    }
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use crate::channel::testing::{hostile, sent};

    #[test]
    fn hostile_values_are_escaped() {
        let settings = "{url: 'https://chat.example/hooks/x', channel: ops}";
        expect![[r#####"
            POST https://chat.example/hooks/x
            content-type: application/json
            {
              "channel": "ops",
              "text": "#### \\[HIGH\\] @~channel &lt;!everyone\\> &lt;b\\>\"é\"&lt;/b\\> X-Evil: 1 語×200…\n\nhost.name: a\"b Bcc: eve@~example.com  \nuser.name: &lt;!channel\\> @~channel &lt;@~U1\\> &lt;script\\>alert(1)&lt;/script\\>\nuser.text: \\*bold\\* \\_i\\_ \\`c\\` \\[x\\](http://evil.example) &lt;http://evil.example\\|x\\> \\&amp; :tada: \\\\\nx y: $(reboot) \\`reboot\\` {{ 7 \\* 7 }} txt.exe \n\n12 events, 2026-01-31 10:02:10 to 10:04:00 UTC\n\ny×1199…"
            }
        "#####]].assert_eq(&sent("mattermost", settings, &hostile()).replace('\u{2060}', "~"));
    }
}
