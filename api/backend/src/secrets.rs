//! Recognizes and masks secrets in displayed or logged text: tokens, invitations and credentials in URLs.

use std::borrow::Cow;
use std::sync::LazyLock;

use vigil_accounts::SESSION_PREFIX;
use vigil_crdt::control::TokenId;
use vigil_ingest::scrub::Scrubber;
use vigil_model::Hash;

use crate::{Backend, JOIN_PASS_PREFIX};

/// Prefix of token secrets, so that secret scanners recognize them.
pub const TOKEN_PREFIX: &str = "vigil_token_";

/// Returns the hash under which a token's secret is stored.
pub fn token_hash(secret: &str) -> Hash {
    Hash::of("vigil token v1", secret.as_bytes())
}

/// Returns the id of the token with this secret.
pub(crate) fn token_id(secret: &str) -> TokenId {
    TokenId::of(&token_hash(secret))
}

/// Replacement for a secret.
const MASK: &str = "***";

/// Prefix of a join ticket.
const TICKET_PREFIX: &str = "vigil1";

/// Prefix of a user invitation.
pub const INVITATION_PREFIX: &str = "vigil_invite_";

/// Masks the secrets of tokens, sessions, tickets and invitations, and URL passwords such as the one in
/// `https://me:secret@host`.
pub fn mask_secrets(text: &str) -> Cow<'_, str> {
    let long = |rest: &str| (0, Some(letters(rest)).filter(|length| *length >= MASKED_CHARS_MIN).unwrap_or_default());
    let masked = replace(text, TOKEN_PREFIX, long);
    // As the name of a field in a translated query, where `_` has become `.`.
    let masked = and_then(masked, |text| replace(text, "vigil.token.", long));
    let others = [TICKET_PREFIX, JOIN_PASS_PREFIX, SESSION_PREFIX, INVITATION_PREFIX].into_iter();
    let masked = others.fold(masked, |masked, prefix| and_then(masked, |text| replace(text, prefix, long)));
    and_then(masked, |text| replace(text, "://", password))
}

/// As [`mask_secrets`], and also masks the keys and passwords of other systems that the default scrubbing rules
/// recognise.
pub fn scrub_secrets(text: &str) -> String {
    static SCRUBBER: LazyLock<Scrubber> = LazyLock::new(Scrubber::usual);
    SCRUBBER.text(&mask_secrets(text)).to_string()
}

fn and_then<'a>(text: Cow<'a, str>, mask: impl Fn(&str) -> Cow<'_, str>) -> Cow<'a, str> {
    match mask(&text) {
        Cow::Owned(masked) => Cow::Owned(masked),
        Cow::Borrowed(_) => text,
    }
}

/// Length of a secret after `TOKEN_PREFIX`.
const SECRET_CHARS: usize = 52;

/// Minimum length that is masked: a name such as `vigil_token_prod` is not a secret, but a secret may be truncated.
const MASKED_CHARS_MIN: usize = 16;

/// Minimum length that counts as a leak in a stored event: earlier releases allowed long names with the prefix.
const LEAKED_CHARS_MIN: usize = 40;

/// Maximum number of characters of a URL that are searched for credentials.
const LOGIN_CHARS_MAX: usize = 1024;

/// Returns the token secrets in a text, including truncated ones, but not masked ones or names such as
/// `vigil_token_prod`.
pub(crate) fn token_secrets(text: &str) -> impl Iterator<Item = &str> {
    text.match_indices(TOKEN_PREFIX).filter_map(|(at, _)| {
        let length = letters(&text[at + TOKEN_PREFIX.len()..]).min(SECRET_CHARS);
        (length >= LEAKED_CHARS_MIN).then(|| &text[at..at + TOKEN_PREFIX.len() + length])
    })
}

/// Returns the substrings that could be a token secret without its prefix, each with the corresponding full secret.
/// Node ids look the same, so only the hash can distinguish them.
pub fn token_candidates(text: &str) -> impl Iterator<Item = (&str, String)> {
    let words = text.split(|letter: char| !letter.is_ascii_alphanumeric()).filter(|word| word.len() >= SECRET_CHARS);
    // An escape such as `%20` or `\n` puts letters in front.
    let parts = words.map(|word| &word[word.len() - SECRET_CHARS..]);
    parts.map(|part| (part, format!("{TOKEN_PREFIX}{}", part.to_ascii_lowercase())))
}

/// The error of [`Credentials::refuse`].
#[derive(Debug)]
pub struct ContainsSecret;

/// A node's credentials that have no recognizable prefix: bare token secrets and source secrets.
#[derive(Default)]
pub struct Credentials {
    token_ids: Vec<String>,
    texts: Vec<String>,
}

impl Credentials {
    /// Collects the credentials of this node.
    pub fn of(backend: &dyn Backend) -> Credentials {
        let token_ids = backend.token_store().tokens().into_iter().map(|token| token.id).collect();
        let mut credentials = Credentials { token_ids, texts: Vec::new() };
        let sources = backend.ingest().sources();
        let lists = sources.all().filter_map(|source| source.spec.secret.as_deref());
        lists.flat_map(|list| list.split([' ', ',', '\n'])).for_each(|secret| credentials.add(secret));
        credentials
    }

    /// Treats this text as a secret too, unless it is short enough to be an ordinary word.
    pub fn add(&mut self, text: &str) {
        if text.len() >= MASKED_CHARS_MIN {
            self.texts.push(text.to_owned());
        }
    }

    fn found<'a>(&'a self, text: &'a str) -> impl Iterator<Item = &'a str> {
        let tokens =
            token_candidates(text).filter(|(_, secret)| self.token_ids.contains(&token_id(secret).to_string()));
        let texts = self.texts.iter().map(String::as_str).filter(move |secret| text.contains(secret));
        texts.chain(tokens.map(|(part, _)| part))
    }

    /// Masks these credentials and everything that `scrub_secrets` masks.
    pub fn mask(&self, text: &str) -> String {
        scrub_secrets(&self.found(text).fold(text.to_owned(), |masked, secret| masked.replace(secret, MASK)))
    }

    /// Rejects a text that contains one of these credentials or most of a token secret. For text that is stored where
    /// others can read it.
    pub fn refuse(&self, text: &str) -> Result<(), ContainsSecret> {
        let is_secret = |(at, prefix): (usize, &str)| letters(&text[at + prefix.len()..]) >= MASKED_CHARS_MIN;
        let mut prefixed =
            [TOKEN_PREFIX, SESSION_PREFIX, INVITATION_PREFIX].into_iter().flat_map(|prefix| text.match_indices(prefix));
        let has_secret = prefixed.any(is_secret) || self.found(text).next().is_some();
        if has_secret { Err(ContainsSecret) } else { Ok(()) }
    }
}

/// Returns the length of a secret after its prefix.
fn letters(rest: &str) -> usize {
    rest.bytes().take_while(u8::is_ascii_alphanumeric).count()
}

/// Masks the range that `secret` returns after each case-insensitive occurrence of `marker`. The range is relative to
/// the end of the marker.
fn replace<'a>(text: &'a str, marker: &str, secret: impl Fn(&str) -> (usize, usize)) -> Cow<'a, str> {
    let mut masked = String::new();
    let mut copied = 0;
    for (at, _) in text.to_ascii_lowercase().match_indices(marker) {
        let behind = at + marker.len();
        if behind < copied {
            continue;
        }
        let (begin, end) = secret(&text[behind..]);
        if begin < end {
            masked.push_str(&text[copied..behind + begin]);
            masked.push_str(MASK);
            copied = behind + end;
        }
    }
    if copied == 0 {
        return Cow::Borrowed(text);
    }
    masked.push_str(&text[copied..]);
    Cow::Owned(masked)
}

/// Returns the range of the password in the text after `://`, or of a user name without a password, which may be a key.
/// The password may contain an unescaped `/`.
fn password(rest: &str) -> (usize, usize) {
    let is_of_url = |(_, letter): &(usize, char)| !letter.is_whitespace() && !"\"`<>".contains(*letter);
    let last = rest.char_indices().take(LOGIN_CHARS_MAX).take_while(is_of_url).last();
    let word = &rest[..last.map_or(0, |(at, letter)| at + letter.len_utf8())];
    if word.starts_with('[') {
        return (0, 0);
    }
    let host = word.split(['/', '?', '#']).next().unwrap_or_default();
    let is_login = |name_and_more: &str| {
        let (_, more) = name_and_more.split_once(':').unwrap_or_default();
        !more.is_empty() && !more.bytes().all(|byte| byte.is_ascii_digit())
    };
    let login = if host.contains('@') || !is_login(host) { host } else { word };
    match (login.rfind('@'), login.find(':')) {
        (Some(end), Some(colon)) if colon + 1 < end => (colon + 1, end),
        (Some(end), _) => (0, end),
        (None, _) => (0, 0),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_are_masked_wherever_they_stand() {
        let secret = "a7".repeat(SECRET_CHARS / 2);
        for (text, masked) in [
            ("there is no token `grafana`", "there is no token `grafana`"),
            ("/v1/tokens/vigil_token_prod", "/v1/tokens/vigil_token_prod"),
            ("vigil_token_SECRET, `vigil_token_SECRET`.", "vigil_token_***, `vigil_token_***`."),
            ("vigil_token_*** vigil_token_", "vigil_token_*** vigil_token_"),
            ("no node at http://me:s3cret@127.0.0.1:1 (refused)", "no node at http://me:***@127.0.0.1:1 (refused)"),
            ("https://key@host/a https://a:b@c:1/d", "https://***@host/a https://a:***@c:1/d"),
            ("`http://me:a/b?c@d@host:1`", "`http://me:***@host:1`"),
            ("vigil1SECRET vigil12 at https://a:b@c", "vigil1*** vigil12 at https://a:***@c"),
            ("http://vigil_token_SECRET:x@host", "http://vigil_token_***:***@host"),
            ("http://host:8080/users/a@b.example?to=c@d", "http://host:8080/users/a@b.example?to=c@d"),
            ("http://[::1]:8080/a@b", "http://[::1]:8080/a@b"),
            ("VIGIL_TOKEN_SECRET VIGIL1SECRET https://key:@host", "VIGIL_TOKEN_*** VIGIL1*** https://***@host"),
            ("by vigil.token.SECRET", "by vigil.token.***"),
            ("http://me:it's@host", "http://me:***@host"),
            ("ünï://ü:ö@ä", "ünï://ü:***@ä"),
        ] {
            assert_eq!(mask_secrets(&text.replace("SECRET", &secret)), masked);
        }
    }

    #[test]
    fn what_is_masked_has_no_secret() {
        let secret = format!("{TOKEN_PREFIX}{}", "a7".repeat(SECRET_CHARS / 2));
        let text = format!("a {secret}, vigil_token_*** {secret}/c vigil_token_prod vigil_token_ {secret}a");
        assert_eq!(token_secrets(&text).collect::<Vec<_>>(), [&secret, &secret, &secret]);
        assert_eq!(token_secrets(&mask_secrets(&text)).next(), None);
        let cut = &secret[..secret.len() - 1];
        assert_eq!(token_secrets(cut).next(), Some(cut));
        let none = Credentials { token_ids: Vec::new(), texts: Vec::new() };
        assert!(none.refuse(&secret).is_err() && none.refuse(cut).is_err(), "a missing letter is soon guessed");
        assert!(none.refuse(&mask_secrets(&text)).is_ok());
    }

    #[test]
    fn credentials_are_recognised_without_a_prefix() {
        let [bare, node_id] = ["a7", "b2"].map(|letters| letters.repeat(SECRET_CHARS / 2));
        let token_ids = vec![token_id(&format!("{TOKEN_PREFIX}{bare}")).to_string()];
        let mut credentials = Credentials { token_ids, texts: Vec::new() };
        credentials.add("short");
        credentials.add("the-key-of-a-source");
        let text = format!("{bare} %20{} {node_id} short the-key-of-a-source", bare.to_uppercase());
        assert_eq!(credentials.mask(&text), format!("*** %20*** {node_id} short ***"));
        assert!(credentials.refuse(&bare).is_err() && credentials.refuse(&node_id).is_ok());
    }
}
