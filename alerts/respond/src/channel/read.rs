//! Parses the receivers' channels from the settings, collecting all errors.

use std::borrow::Cow;
use std::sync::Arc;

use vigil_model::tree::{Content, Entry, Fault, Node, Options, Place};

use super::receiver::{Receiver, Receivers};
use super::recipient::Recipients;
use super::settings::{ReadFile, Settings};
use super::{KINDS, Kind, Pace, opsgenie};
use crate::limits::RECEIVER_CHANNELS_MAX;
use crate::template::Templates;

impl Receivers {
    /// Parses each receiver's section: a map from channel kind to its settings, or to a list of settings for several
    /// channels of that kind. `files` reads a file of at most 64 KiB named by a key such as `token_file`; an unreadable
    /// file is an error. If there are errors, do not use the result.
    pub fn read<'t>(
        sections: impl IntoIterator<Item = (&'t str, &'t Node)>,
        files: ReadFile<'_>,
        faults: &mut Vec<Fault>,
    ) -> Receivers {
        let mut reader = Reader { files, faults };
        let read = sections.into_iter().flat_map(|(name, node)| reader.name(name, node));
        Receivers {
            all: read.map(|receiver| (receiver.id.clone(), Arc::new(receiver))).collect(),
            ..Receivers::default()
        }
    }
}

/// Splits a receiver's section into one per channel, with the ids that [`Receivers::read`] assigns, so that each is
/// notified, retried and recorded separately.
pub fn split(name: &str, node: &Node) -> Vec<(String, Node)> {
    let section = |entry: Entry| Node { at: entry.at, content: Content::Map(vec![entry]) };
    channels(name, node).into_iter().map(|(id, entry)| (id, section(entry))).collect()
}

/// Whether a section from [`split`] names no recipient, so that it only serves people's contact methods.
pub fn lacks_recipient(section: &Node) -> bool {
    let Some((kind, settings)) = kind_of(section) else { return false };
    kind.recipient.is_some_and(|key| values(kind, settings, key).is_empty())
}

/// Returns the pace of a section from [`split`].
pub(crate) fn pace_of(section: &Node) -> Pace {
    let Some((kind, settings)) = kind_of(section) else { return Pace::UNLIMITED };
    kind.pace.adjusted(&mut Options::of(&spelled_out(kind, settings), "", &mut Vec::new()))
}

/// Returns a warning about a valid section from [`split`].
pub(crate) fn warning(section: &Node) -> Option<&'static str> {
    let (kind, settings) = kind_of(section).filter(|(kind, _)| kind.name == opsgenie::KIND.name)?;
    opsgenie::warning(values(kind, settings, "api").first().map(String::as_str))
}

fn kind_of(section: &Node) -> Option<(&'static Kind, &Node)> {
    let Content::Map(entries) = &section.content else { return None };
    let entry = entries.first()?;
    Some((KINDS.iter().find(|kind| kind.name == entry.key)?, &entry.value))
}

/// Returns the values of one setting. Its errors are reported when the channel is parsed.
fn values(kind: &Kind, settings: &Node, key: &'static str) -> Vec<String> {
    let settings = spelled_out(kind, settings);
    let texts = Options::of(&settings, "", &mut Vec::new()).texts(key);
    texts.into_iter().map(|(_, text)| text.to_owned()).collect()
}

struct Reader<'r> {
    files: ReadFile<'r>,
    faults: &'r mut Vec<Fault>,
}

impl Reader<'_> {
    fn fault(&mut self, at: Place, message: String) {
        self.faults.push(Fault { at, message });
    }

    /// Parses the channels of one receiver name, or of one id from [`split`].
    fn name(&mut self, name: &str, node: &Node) -> Vec<Receiver> {
        if !name.split('/').all(is_name) {
            self.fault(node.at, format!("receiver `{name}`: a name has 1 to 64 letters, digits, `-`, `_` and `.`"));
        }
        let channels = channels(name, node);
        if channels.is_empty() || channels.len() > RECEIVER_CHANNELS_MAX {
            let expected = format!("expected 1 to {RECEIVER_CHANNELS_MAX} channels beneath it: {}", kinds());
            self.fault(node.at, format!("receiver `{name}`: {expected}"));
            return Vec::new();
        }
        channels.into_iter().filter_map(|(id, entry)| self.channel(id, &entry)).collect()
    }

    fn channel(&mut self, id: String, entry: &Entry) -> Option<Receiver> {
        let Some(kind) = KINDS.iter().find(|kind| kind.name == entry.key) else {
            let near = vigil_model::nearest(&entry.key, KINDS.iter().map(|kind| kind.name));
            let hint = near.map_or_else(|| format!("there are: {}", kinds()), |near| format!("did you mean `{near}`?"));
            self.fault(entry.at, format!("receiver `{id}`: there is no channel `{}`; {hint}", entry.key));
            return None;
        };
        let node = spelled_out(kind, &entry.value);
        let options = Options::of(&node, format!("receiver `{id}`"), self.faults);
        let mut settings = Settings {
            options,
            files: self.files,
            secrets: Vec::new(),
            urls: Vec::new(),
            recipients: Recipients::default(),
        };
        let channel = (kind.make)(&mut settings);
        let Settings { mut options, secrets, urls, recipients, .. } = settings;
        let templates = Templates::read(&mut options);
        // Only checked here: the notifier applies it.
        kind.pace.adjusted(&mut options);
        options.finish();
        Some(Receiver { id, kind, channel: channel?, templates, secrets, urls, recipients })
    }
}

/// Whether this can be the name of a receiver.
pub(crate) fn is_name(name: &str) -> bool {
    let allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte);
    !name.is_empty() && name.len() <= 64 && name.bytes().all(allowed)
}

/// Returns every channel of a receiver with its id. A list of settings yields one channel per item.
fn channels(name: &str, node: &Node) -> Vec<(String, Entry)> {
    let Content::Map(entries) = &node.content else { return Vec::new() };
    let numbered = |entry| (1..).zip(several(entry)).map(move |(number, node)| (number, entry, node));
    let written: Vec<(usize, &Entry, &Node)> = entries.iter().flat_map(numbered).collect();
    let id = |number, kind: &str| match number {
        _ if written.len() == 1 => name.to_owned(),
        1 => format!("{name}/{kind}"),
        _ => format!("{name}/{kind}-{number}"),
    };
    let alone = |(number, entry, node): &(usize, &Entry, &Node)| {
        let settings = Entry { key: entry.key.clone(), at: entry.at, value: (*node).clone() };
        (id(*number, &entry.key), settings)
    };
    written.iter().map(alone).collect()
}

fn several(entry: &Entry) -> Vec<&Node> {
    match &entry.value.content {
        Content::List(items) => items.iter().collect(),
        _ => vec![&entry.value],
    }
}

/// `webhook: https://…` is short for `webhook: {url: https://…}`.
fn spelled_out<'t>(kind: &Kind, node: &'t Node) -> Cow<'t, Node> {
    if !matches!(node.content, Content::Scalar(_)) {
        return Cow::Borrowed(node);
    }
    Cow::Owned(below(kind.main, node))
}

/// Returns settings that have `value` under the main key of a kind of channel; `None` for an unknown kind.
pub(crate) fn with_main_key(kind: &str, value: &Node) -> Option<Node> {
    KINDS.iter().find(|known| known.name == kind).map(|kind| below(kind.main, value))
}

fn below(key: &str, value: &Node) -> Node {
    let entry = Entry { key: key.to_owned(), at: value.at, value: value.clone() };
    Node { at: value.at, content: Content::Map(vec![entry]) }
}

fn kinds() -> String {
    KINDS.map(|kind| kind.name).join(", ")
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use vigil_model::Cause;

    use super::*;
    use crate::channel::testing::tree;

    fn read(text: &str) -> (Receivers, String) {
        let mut faults = Vec::new();
        let files = |path: &str| match path {
            "/key" => Ok("s3cret\n".to_owned()),
            _ => Err(Cause::new(format!("cannot open {path}"))),
        };
        let node = tree(text);
        let Content::Map(entries) = &node.content else { panic!("a map: {text}") };
        let sections = entries.iter().map(|entry| (entry.key.as_str(), &entry.value));
        let receivers = Receivers::read(sections, &files, &mut faults);
        (receivers, faults.iter().map(|fault| format!("{fault}\n")).collect())
    }

    #[test]
    fn one_name_has_several_channels() {
        let (receivers, faults) = read(
            "night: {pagerduty: {key_file: /key}, webhook: [{url: 'http://a/'}, 'http://b/']}\n\
             chat: {slack: 'https://hooks.example/s3cret'}\n",
        );
        assert_eq!(faults, "");
        let ids: Vec<&str> = receivers.all.keys().map(String::as_str).collect();
        assert_eq!(ids, ["chat", "night/pagerduty", "night/webhook", "night/webhook-2"]);
        assert!(receivers.get("night/webhook-2").is_some() && receivers.get("night").is_none());
        assert!(!format!("{receivers:?}").contains("s3cret"));
    }

    #[test]
    fn split_sections_give_the_same_channels() {
        let node = tree("{pagerduty: key, webhook: ['http://a/', 'http://b/']}");
        let parts = split("night", &node);
        let files = |path: &str| Err(Cause::new(path));
        let read = |sections: Vec<(&str, &Node)>| {
            let mut faults = Vec::new();
            let receivers = Receivers::read(sections, &files, &mut faults);
            assert_eq!(faults, []);
            format!("{receivers:?}")
        };
        let each = parts.iter().map(|(id, node)| (id.as_str(), node)).collect();
        assert_eq!(read(each), read(vec![("night", &node)]));
    }

    /// Parses the guide's examples as a node would, with variables substituted.
    #[test]
    fn the_examples_of_the_guide_are_valid() {
        let guide = include_str!("../../../../docs/guides/channels.md");
        let guide = guide.replace("${SLACK_URL}", "https://hooks.example/x").replace("${TELEGRAM_TOKEN}", "1:a");
        let guide = guide.replace("${HOOK_SECRET}", "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=");
        let files = |path: &str| Ok(if path.ends_with("url") { "https://teams.example/x" } else { "key" }.to_owned());
        let examples = guide.split("```yaml\n").skip(1).map(|rest| rest.split("```").next().expect("it ends"));
        let mut missing: Vec<&str> = KINDS.iter().map(|kind| kind.name).collect();
        for example in examples {
            let section = match example.strip_prefix("alerts:\n") {
                Some(section) => tree(section),
                None => tree(&format!("receivers:\n  example:\n    {}", example.replace('\n', "\n    "))),
            };
            let mut faults = Vec::new();
            let settings = crate::Settings::read(&section, &mut faults);
            let sections = settings.receivers.iter().map(|(name, receiver)| (name.as_str(), &receiver.channel));
            let receivers = Receivers::read(sections, &files, &mut faults);
            assert_eq!(faults, [], "{example}");
            assert!(!receivers.all.is_empty(), "{example}");
            missing.retain(|kind| !example.contains(&format!("{kind}:")));
        }
        assert_eq!(missing, [""; 0], "channels without an example");
    }

    #[test]
    fn errors_are_reported_at_their_position_and_without_secrets() {
        let (_, faults) = read(
            "a b: {pagerduty: {key: x}}\n\
             empty:\n\
             c: {pagerdutty: {}}\n\
             d: {pagerduty: {}}\n\
             e: {pagerduty: {key_file: /none}}\n\
             f: {pagerduty: {key: s3cret, key_file: /key}}\n\
             g: {slack: {url: s3cret}}\n\
             h: {webhook: {url: \"http://a/\\ns3cret\"}}\n\
             i: {webhook: {url: 'http://a/', secret: s3cret!, title: '{{ x', colour: red}}\n\
             j: {email: {server: 'a:b', to: ['x y', 'a@b'], from: \"a@b\\nBcc: c@d\", password: s3cret}}\n\
             k: {command: {run: page}}\n\
             l: {slack: {token: s3cret}}\n\
             m: {telegram: {token: 'a/b', chat: 1}}\n",
        );
        assert!(!faults.contains("s3cret"), "{faults}");
        expect![[r#"
            1:6: receiver `a b`: a name has 1 to 64 letters, digits, `-`, `_` and `.`
            2:6: receiver `empty`: expected 1 to 16 channels beneath it: webhook, slack, pagerduty, opsgenie, telegram, teams, discord, mattermost, matrix, ntfy, sms, voice, email, command
            3:5: receiver `c`: there is no channel `pagerdutty`; did you mean `pagerduty`?
            4:16: receiver `d`: `key` or `key_file` is missing
            5:27: receiver `e`: `key_file`: cannot open /none
            6:22: receiver `f`: `key` and `key_file` are alternatives; set only one
            7:18: receiver `g`: `url` is an address that begins with https:// or http://, without a user in it
            8:20: receiver `h`: `url` must be one line of printable ASCII
            9:41: receiver `i`: `secret` is base64 of 24 to 64 bytes; `openssl rand -base64 32` makes one
            9:57: receiver `i`: `title`: line 1: unexpected end of input, expected end of variable block
            9:65: receiver `i`: unknown key `colour`; there are: url, url_file, secret, secret_file, headers, format, title, text, pace
            10:21: receiver `j`: `server` is a name and a port, such as smtp.example.com:587
            10:54: receiver `j`: `from` has an address that is not like ann@example.com
            10:33: receiver `j`: `to` has an address that is not like ann@example.com
            11:20: receiver `k`: `run` is the whole path of a program, or a list of it and its arguments
            12:12: receiver `l`: `channel` is missing
            13:23: receiver `m`: `token` looks like 123456:ABC-DEF; @BotFather hands it out
        "#]].assert_eq(&faults);
    }
}
