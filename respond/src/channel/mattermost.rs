//! The Mattermost channel: posts Markdown through an incoming webhook.

use serde_json::json;

use super::delivery::{Delivery, Request};
use super::recipient::AddressForm;
use super::secret::Secret;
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
        expect![[""]].assert_eq(&sent("mattermost", settings, &hostile()).replace('\u{2060}', "~"));
    }
}
