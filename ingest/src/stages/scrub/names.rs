//! Classifies names by what they imply about their value, for fields and for `name=value` in text alike.
//!
//! The suffix decides: `db_password` and `X-Api-Key` hold secrets, `token_count` does not. Names are matched backwards
//! against a trie, and most fail after two or three letters.

mod table;

use std::sync::LazyLock;

use super::automaton::PATTERN_MAX;
use super::bytes::{is_one_of, run_start};
use super::trie::{Trie, class};
use crate::span_structure::attribute_key;

/// What a name implies about its value; [`super::judge`] has the exact conditions.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum NameClass {
    Nothing,
    /// A secret that a person chose, so it may look like anything.
    Password,
    /// A password, or the result of a test.
    Pass,
    Secret,
    /// A collection of secrets.
    Secrets,
    /// A secret, or a parser token.
    Token,
    /// A count more often than a collection of secrets.
    Tokens,
    /// A scheme followed by a secret.
    Authorization,
    /// A secret, but help texts use the word too.
    Credentials,
    Cookie,
    /// A PIN or one-time code.
    Code,
    /// A session id or a session counter.
    Session,
    /// A secret if it looks generated.
    Ambiguous,
    /// A secret if it is long and looks random.
    Key,
    /// A collection of such keys.
    Keys,
    /// A secret mostly in the query of a URL.
    Parameter,
    /// A card number.
    Card,
    /// A US social security number.
    Ssn,
    /// An AWS access key id, which audits need.
    KeyId,
}

impl NameClass {
    /// Whether the name alone makes a list or object secret.
    pub(crate) fn is_certain(self) -> bool {
        use NameClass::{Authorization, Cookie, Credentials, Password, Secret, Secrets, Token};
        matches!(self, Password | Secret | Secrets | Token | Authorization | Credentials | Cookie)
    }

    /// Whether members of an object with this name may be secret.
    pub(crate) fn has_members(self) -> bool {
        self.is_certain() || matches!(self, NameClass::Tokens | NameClass::Keys | NameClass::Code)
    }

    /// Whether its value may be masked whole.
    pub(crate) fn may_be_secret(self) -> bool {
        !matches!(self, NameClass::Nothing | NameClass::Card | NameClass::Ssn | NameClass::KeyId)
    }
}

/// Maximum length of a name. Longer runs of letters are not treated as names.
pub(crate) const NAME_BYTES_MAX: usize = 96;

#[derive(Clone, Copy, PartialEq)]
struct Ending {
    /// `None` for a transparent suffix, which defers to the name before it.
    name_class: Option<NameClass>,
    inside_word: bool,
}

static ENDINGS: LazyLock<Trie<Ending>> = LazyLock::new(|| {
    let mut trie = Trie::new();
    let names = entries().map(|(name, name_class)| (name, Some(name_class)));
    for (name, name_class) in names.chain(table::TRANSPARENT.iter().map(|name| (*name, None))) {
        for spelling in spellings(name) {
            trie.insert(
                spelling.bytes().rev().filter(|byte| *byte != b' '),
                Ending { name_class, inside_word: name.starts_with('*') },
            );
        }
    }
    trie
});

/// For the last two letters of a name, a bit for each letter before them with which the trie may match. One load rules
/// out most field names.
static LAST_LETTERS: LazyLock<[[u32; 32]; 32]> = LazyLock::new(|| {
    let may_match = |letters: [usize; 3]| {
        let mut node = 0;
        for letter in letters {
            node = usize::from(ENDINGS.edges[node][class(b'`' + letter as u8)]);
            if node == 0 || !ENDINGS.values[node].is_empty() {
                break;
            }
        }
        node != 0
    };
    std::array::from_fn(|c| std::array::from_fn(|b| (0..32).map(|a| u32::from(may_match([c, b, a])) << a).sum()))
});

fn entries() -> impl Iterator<Item = (&'static str, NameClass)> {
    table::NAMES.iter().flat_map(|(name_class, names)| names.iter().map(|name| (*name, *name_class)))
}

/// The trie ignores the case of ASCII letters only.
fn spellings(entry: &str) -> Vec<String> {
    let name = entry.trim_start_matches('*');
    if name.is_ascii() {
        return vec![name.to_owned()];
    }
    let capitalised = name.chars().take(1).flat_map(char::to_uppercase).chain(name.chars().skip(1));
    vec![name.to_owned(), name.to_uppercase(), capitalised.collect()]
}

/// Trigger patterns; a match ends in the last word of a name or one byte after it.
pub(crate) fn patterns() -> Vec<Vec<u8>> {
    let mut patterns = Vec::new();
    for (entry, name_class) in entries().filter(|(_, name_class)| name_class.may_be_secret()) {
        // `api key` is found through `key`, which keeps the automaton small.
        if entry.rsplit_once(' ').is_some_and(|(_, last)| built_in(last.as_bytes()).may_be_secret()) {
            continue;
        }
        for name in spellings(entry).into_iter().flat_map(|name| [name.replace(' ', ""), name]) {
            let tail = &name.as_bytes()[name.len().saturating_sub(PATTERN_MAX - 1)..];
            // Short and ambiguous names occur inside many words, so the word must end there.
            let ends: &[&str] = if name_class.is_certain() && tail.len() >= 5 { &[""] } else { &[" ", "0"] };
            patterns.extend(ends.iter().map(|end| [tail, end.as_bytes()].concat()));
        }
    }
    patterns
}

/// Classifies a name using only the built-in table.
#[inline(always)]
pub(crate) fn built_in(name: &[u8]) -> NameClass {
    match *name {
        [.., a, b, c]
            if a.is_ascii_alphabetic()
                && b.is_ascii_alphabetic()
                && c.is_ascii_alphabetic()
                && LAST_LETTERS[usize::from(c & 31)][usize::from(b & 31)] >> (a & 31) & 1 == 0 =>
        {
            NameClass::Nothing
        }
        _ => look_up(name),
    }
}

fn look_up(name: &[u8]) -> NameClass {
    let (name_class, start) = longest_ending(name);
    name_class.unwrap_or_else(|| {
        let before = longest_ending(&name[..start]).0;
        before.filter(|name_class| name_class.is_certain() || has_value_part(name)).unwrap_or(NameClass::Nothing)
    })
}

/// Classifies a name that continues after `stem`, such as `API_KEY_STAGING`.
#[inline]
pub(crate) fn qualified(stem: &[u8], name: &[u8]) -> NameClass {
    if built_in(stem).is_certain() && !is_metadata(name) { NameClass::Ambiguous } else { NameClass::Nothing }
}

/// Returns the class and start of the longest known suffix.
#[inline]
fn longest_ending(name: &[u8]) -> (Option<NameClass>, usize) {
    let trie = &*ENDINGS;
    let name = up_to_last_letter(name);
    let mut node = 0;
    let mut found = (Some(NameClass::Nothing), 0);
    for at in (0..name.len()).rev() {
        if is_between(char::from(name[at])) {
            continue;
        }
        node = usize::from(trie.edges[node][class(name[at])]);
        if node == 0 {
            break;
        }
        if let Some(ending) = trie.values[node].first().filter(|ending| ending.inside_word || begins_word(name, at)) {
            found = (ending.name_class, at);
        }
    }
    found
}

/// The built-in names, plus those that the settings add or exempt.
#[derive(Debug)]
pub(crate) struct Names {
    /// Secret names, folded.
    added: Vec<String>,
    /// Exempt names, folded.
    kept: Vec<String>,
}

impl Names {
    pub(crate) fn new(added: &[String], kept: &[String]) -> Names {
        let fold = |names: &[String]| names.iter().map(|name| folded(name)).collect();
        Names { added: fold(added), kept: fold(kept) }
    }

    /// Classifies a name, which may be dotted, quoted or in brackets.
    #[inline(always)]
    pub(crate) fn classify(&self, name: &[u8]) -> NameClass {
        if self.keeps(name) {
            NameClass::Nothing
        } else if self.adds(name) {
            NameClass::Password
        } else {
            built_in(name)
        }
    }

    /// Whether settings exempt the name.
    #[inline]
    pub(crate) fn keeps(&self, name: &[u8]) -> bool {
        !self.kept.is_empty() && is_listed(name, &self.kept)
    }

    /// Whether settings declare the name secret.
    #[inline]
    pub(crate) fn adds(&self, name: &[u8]) -> bool {
        let is_added = |name: &[u8]| is_listed(name, &self.added);
        !self.added.is_empty() && (is_added(name) || attribute_key(name).is_some_and(is_added))
    }

    /// The names that settings add, folded.
    pub(crate) fn added(&self) -> &[String] {
        &self.added
    }
}

fn is_listed(name: &[u8], list: &[String]) -> bool {
    let name = last_part(name);
    let part = name.rsplit(|byte| *byte == b'.').next().unwrap_or_default();
    list.iter().any(|entry| is_folded(name, entry) || is_folded(part, entry))
}

/// Returns the last word of a name: `Name` of `userName`, `id` of `key_id`.
pub(crate) fn last_word(name: &[u8]) -> &[u8] {
    let name = up_to_last_letter(name);
    &name[(0..name.len()).rfind(|at| begins_word(name, *at)).unwrap_or_default()..]
}

pub(crate) fn is_metadata(key: &[u8]) -> bool {
    is_one_of(last_word(key), table::METADATA)
}

pub(crate) fn is_value_key(key: &[u8]) -> bool {
    is_one_of(last_word(key), table::VALUE_KEYS)
}

/// Whether the value of this key may name a sibling value: `{"name": "DB_PASSWORD", "value": …}`.
#[inline]
pub(crate) fn is_label(key: &[u8]) -> bool {
    let ends =
        |word: &&str| key.len() >= word.len() && key[key.len() - word.len()..].eq_ignore_ascii_case(word.as_bytes());
    // This runs for every field, so the last letter selects the candidates.
    match key.last().map(u8::to_ascii_lowercase) {
        Some(b'e') => ["name", "type", "attribute", "variable"].iter().any(ends),
        Some(b'y') => ["key", "property"].iter().any(ends),
        Some(b'd') => ["field", "kind"].iter().any(ends),
        Some(b'r') => ["header", "parameter"].iter().any(ends),
        Some(b'l') => ends(&"label"),
        Some(b'h') => ends(&"path"),
        Some(b'm') => ends(&"param"),
        Some(b'g') => ends(&"setting"),
        Some(b'k') => key.len() == 1 || ends(&".k"),
        _ => false,
    }
}

/// Whether `key` holds the value that its sibling `label` names.
pub(crate) fn is_labelled_by(key: &[u8], label: &[u8]) -> bool {
    // Outside of change records, `from` and `to` are addresses.
    let change =
        is_one_of(key, &["from", "to"]) && is_one_of(last_word(label), &["field", "attribute", "property", "setting"]);
    // A path labels a value in a JSON patch, but not the data of an HTTP request.
    if is_one_of(last_word(label), &["path"]) {
        return is_one_of(key, &["value"]);
    }
    label.strip_suffix(b"Label").filter(|base| !base.is_empty()).map_or(change || is_value_key(key), |base| base == key)
}

#[inline]
fn up_to_last_letter(name: &[u8]) -> &[u8] {
    &name[..run_start(name, name.len(), usize::MAX, |byte| byte.is_ascii() && !byte.is_ascii_alphabetic())]
}

fn has_value_part(name: &[u8]) -> bool {
    name[name.len().saturating_sub(6)..].eq_ignore_ascii_case(b".value")
}

/// A name up to its last letter, without `.value`.
fn last_part(name: &[u8]) -> &[u8] {
    let name = up_to_last_letter(name);
    if has_value_part(name) { up_to_last_letter(&name[..name.len() - 6]) } else { name }
}

/// Normalises a name for comparison: lowercased and without separators other than dots.
fn folded(name: &str) -> String {
    let name = last_part(name.as_bytes());
    String::from_utf8_lossy(name).chars().filter(|letter| !is_between(*letter)).flat_map(char::to_lowercase).collect()
}

fn is_between(letter: char) -> bool {
    matches!(letter, '_' | '-' | ' ')
}

/// Whether `name` equals `folded`, ignoring separators and case.
fn is_folded(name: &[u8], folded: &str) -> bool {
    folded_end(name, folded) == Some(0)
}

/// Returns where the suffix `end` starts in `name`, ignoring separators and case.
#[inline]
fn folded_end(name: &[u8], end: &str) -> Option<usize> {
    let mut at = name.len();
    for wanted in end.bytes().rev() {
        loop {
            at = at.checked_sub(1)?;
            if !is_between(char::from(name[at])) {
                break;
            }
        }
        if name[at].to_ascii_lowercase() != wanted {
            return None;
        }
    }
    Some(at)
}

/// Whether a word starts at `at`: at the start of the name, after a non-letter, or at a capital after a lowercase
/// letter.
fn begins_word(name: &[u8], at: usize) -> bool {
    let Some(before) = at.checked_sub(1).map(|before| name[before]) else { return true };
    !before.is_ascii_alphabetic() || (before.is_ascii_lowercase() && name[at].is_ascii_uppercase())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn classify(name: &str) -> NameClass {
        Names::new(&[], &[]).classify(name.as_bytes())
    }

    #[test]
    fn names_of_secrets_are_known_however_they_are_written() {
        for name in [
            "password",
            "PASSWORD",
            "user.passwd",
            "pwd",
            "DB_PASSWORD",
            "dbPassword",
            "dbpassword",
            "password2",
            "password_1",
            "passwords[0]",
            "http.request.header.x-api-key",
            "apiKey",
            "api_key",
            "api-key",
            "APIKey",
            "aws_secret_access_key",
            "SecretAccessKey",
            "private_key",
            "client_secret",
            "clientSecret",
            "refresh_token",
            "refreshToken",
            "x-amz-security-token",
            "token",
            "passphrase",
            "data.password.value",
            "Passwort",
        ] {
            assert!(classify(name).is_certain(), "{name}");
        }
        for (name, name_class) in [
            ("Authorization", NameClass::Authorization),
            ("http.request.header.proxy-authorization", NameClass::Authorization),
            ("set-cookie", NameClass::Cookie),
            ("credentials", NameClass::Credentials),
            ("Set_Cookie", NameClass::Cookie),
            ("session_id", NameClass::Session),
            ("PHPSESSID", NameClass::Session),
            ("session", NameClass::Session),
            ("smtp_pass", NameClass::Pass),
            ("key", NameClass::Key),
            ("some_key", NameClass::Key),
            ("userIdentity.accessKeyId", NameClass::KeyId),
            ("credit_card", NameClass::Card),
        ] {
            assert_eq!(classify(name), name_class, "{name}");
        }
    }

    #[test]
    fn lookalike_names_are_not_sensitive() {
        for name in [
            "",
            ".",
            "_",
            "1",
            "token_count",
            "token_type",
            "max_tokens",
            "password_changed_at",
            "secretary",
            "TokenElevationType",
            "authorization_result",
            "LogonType",
            "PrivilegeList",
            "CallerProcessId",
            "ProcessId",
            "PublicKeyToken",
            "ElevatedToken",
            "nextToken",
            "next_page_token",
            "NOPASSWD",
            "monkey",
            "compass",
            "obsession",
            "CountOfCredentialsReturned",
            "KeyLength",
            "Keywords",
            "passed",
            "author",
            "session.id",
            "public_key",
            "cookie_count",
            "japan",
            "secretName",
            "value",
            "sessions",
        ] {
            assert_eq!(classify(name), NameClass::Nothing, "{name}");
        }
    }

    #[test]
    fn settings_add_and_remove_names() {
        let names = Names::new(&["employee_pin".into(), "x".into()], &["refresh-token".into(), "a.token".into()]);
        for (name, name_class) in [
            ("employeePIN", NameClass::Password),
            ("staff.employee-pin", NameClass::Password),
            ("x", NameClass::Password),
            ("refreshToken", NameClass::Nothing),
            ("a.token", NameClass::Nothing),
            ("b.token", NameClass::Token),
            ("ax", NameClass::Nothing),
        ] {
            assert_eq!(names.classify(name.as_bytes()), name_class, "{name}");
        }
    }
}
