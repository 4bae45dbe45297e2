//! Decides whether a value is a secret, given the classification of its name.
//!
//! - `password` and its translations: masked unless the value is a state or a reference.
//! - `secret`, `token`, `api_key`, `cookie`: unless it is a small number.
//! - `pass`, `pw`: unless it is a number of up to five digits, or a fraction.
//! - `cvv`, `pin`, `otp`: if it has at least three digits or looks generated.
//! - `session`, `sid`: if it mixes at least 16 letters and digits.
//! - `auth`, `license`, `API_KEY_STAGING`: if it looks generated, or like `ann:Tulip2031`.
//! - `key`, `sig`, `code`, `ticket`: if it looks random; hashes and UUIDs only in the query of a URL.
//! - `accessKeyId`: never as a field, because it identifies the key that was used.
//!
//! Empty values, null, booleans, states (`authorization=allowed`), references (`vault:kv/shop#db`), directories (`pwd:
//! /srv/app`), parser messages (`unexpected token: RBRACE`), causes of errors and code in tracebacks are kept.

use super::bytes::{ahead, byte_at, has_at, is_one_of, run_end};
use super::finding::REDACTED;
use super::heuristics::{
    drawn, is_opaque, is_plain_word, is_random, like_a_generated_password, like_a_key, like_a_password, of_all_kinds,
};
use super::names::{NameClass, built_in, is_metadata, is_value_key, last_word};
use super::values::SCAN_BYTES_MAX;
use super::words::{is_common, is_placeholder, is_state};

/// How a value is attached to its name.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum ValueContext {
    /// The value of a field.
    Field,
    /// `name=value`, `name: "value"`.
    Assignment,
    /// `?name=value`, `&name=value`.
    Query,
    /// `name: value`, `--name value`: an ordinary word may follow here.
    Sentence,
}

/// Prefixes of values that give a secret's location or its .NET type.
#[rustfmt::skip]
const REFERENCES: &[&str] = &[
    "vault:", "env:", "file:", "ssm:", "op://", "ref+", "arn:aws", "secretref:", "/etc/", "/run/", "/var/", "/home/",
    "/root/", "/opt/", "/usr/", "/srv/", "/tmp/", "/mnt/", "/users/", "~/", "c:\\", "system.security.",
    "system.management.",
];

pub(crate) fn is_secret(name_class: NameClass, value: &[u8], place: ValueContext) -> bool {
    // An earlier mask is skipped like the secret that it replaced, so a second pass reads the text the same way.
    if value == REDACTED.as_bytes() {
        return true;
    }
    let value = ahead(value, 0, SCAN_BYTES_MAX);
    let number = || value.iter().all(|byte| byte.is_ascii_digit() || b".%/,:".contains(byte));
    let count = || value.len() <= 3 && number();
    let fits = match name_class {
        NameClass::Password => true,
        NameClass::Secret => !count() && !is_kubernetes_name(value),
        NameClass::Secrets => !(value.len() <= 5 && number()),
        // Parsers and exchanges write `EOF` and `ETH`.
        NameClass::Token => {
            !(count()
                || (value.len() <= 6
                    && value.iter().all(|byte| byte.is_ascii_uppercase() || byte.is_ascii_punctuation())))
        }
        NameClass::Authorization => !count(),
        NameClass::Cookie => !count() && flow_cookie_end(value) != Some(value.len()),
        NameClass::Credentials => value.len() > 3 && (place == ValueContext::Field || !is_plain_word(value)),
        NameClass::Pass => !number() || (value.len() >= 6 && value.iter().all(u8::is_ascii_digit)),
        NameClass::Code => is_code(value) || is_random(value) || (value.len() >= 8 && like_a_password(value)),
        // `S-1-…` is a Windows security identifier.
        NameClass::Session => drawn(value) && !has_at(value, 0, "S-1-") && !has_at(value, 1, "S-1-"),
        // Laravel's `APP_KEY`.
        NameClass::Ambiguous if value.starts_with(b"base64:") => is_opaque(&value["base64:".len()..]),
        NameClass::Tokens | NameClass::Ambiguous => {
            let chosen = || value.iter().any(|byte| b"!#$%^".contains(byte)) && is_mixed_password(value);
            is_opaque(value) || like_a_generated_password(value) || chosen() || password_after_user(value).is_some()
        }
        NameClass::Key | NameClass::Parameter if place == ValueContext::Query => value.len() >= 16 && is_opaque(value),
        NameClass::Key | NameClass::Keys => like_a_key(value),
        NameClass::Parameter => {
            (value.len() >= 20 || (value.len() >= 10 && like_a_generated_password(value))) && is_random(value)
        }
        NameClass::Nothing | NameClass::Card | NameClass::Ssn | NameClass::KeyId => false,
    };
    let ordinary = || match place {
        ValueContext::Sentence => is_common(value),
        ValueContext::Assignment | ValueContext::Query if name_class == NameClass::Password => false,
        _ => is_state(value),
    };
    fits && !is_placeholder(value) && !is_reference(value) && !ordinary()
}

/// Returns whether a value is a secret even though only a space or comma connects it to the name.
pub(crate) fn is_evident(name_class: NameClass, value: &[u8]) -> bool {
    let fits = match name_class {
        NameClass::Password => like_a_password(value),
        NameClass::Code => value.len() >= 4 && is_code(value),
        NameClass::Token | NameClass::Secret | NameClass::Authorization | NameClass::Pass => {
            is_opaque(value) || is_mixed_password(value)
        }
        NameClass::Session => value.len() >= 24 && value.iter().all(u8::is_ascii_alphanumeric),
        NameClass::Key => like_a_key(value),
        NameClass::Parameter => false,
        _ => is_random(value) || like_a_generated_password(value),
    };
    fits && is_secret(name_class, value, ValueContext::Sentence)
}

/// Returns whether this is an environment variable with a hexadecimal key, such as `MAILGUN_KEY`. Under other names
/// such a value is a hash.
pub(crate) fn is_environment_key(name_class: NameClass, name: &[u8], value: &[u8]) -> bool {
    const IDENTIFIERS: &[&str] = &["build", "dedup", "dedupe", "gpg", "lock", "message", "shard", "unique"];
    let Some(stem) = name.strip_suffix(b"_KEY") else { return false };
    if name_class != NameClass::Key {
        return false;
    }
    !stem.iter().rev().take_while(|byte| **byte != b'.').any(u8::is_ascii_lowercase)
        && !is_one_of(last_word(stem), IDENTIFIERS)
        && value.len() >= 32
        && value.iter().all(u8::is_ascii_hexdigit)
}

/// Where the password starts in `ann:Tulip2031`. Ports, groups and tags follow a colon too, but do not mix cases.
pub(crate) fn password_after_user(value: &[u8]) -> Option<usize> {
    let start = value.iter().position(|byte| *byte == b':')? + 1;
    (is_mixed_password(&value[start..]) || is_random(&value[start..])).then_some(start)
}

fn is_mixed_password(value: &[u8]) -> bool {
    like_a_password(value) && of_all_kinds(value)
}

/// Whether the member `key` of an object with a secret name is a secret: `password.old`, but not `token.type`.
pub(crate) fn is_secret_member(parent: NameClass, key: &[u8], value: &[u8]) -> bool {
    if !parent.has_members() || is_metadata(key) || !is_secret(NameClass::Secret, value, ValueContext::Field) {
        return false;
    }
    let number = value.iter().all(u8::is_ascii_digit);
    let holds_it = is_value_key(key) || is_one_of(last_word(key), &["access", "refresh", "key", "sid", "session"]);
    match parent {
        NameClass::Password => holds_it || like_a_password(value),
        NameClass::Code => holds_it || is_one_of(last_word(key), &["code"]),
        _ if number => false,
        NameClass::Secrets => true,
        NameClass::Secret | NameClass::Credentials | NameClass::Cookie => {
            holds_it || like_a_password(value) || is_opaque(value)
        }
        NameClass::Keys => is_random(value),
        _ => holds_it || is_opaque(value),
    }
}

/// Whether `pwd` is the working directory here.
pub(crate) fn is_directory(name: &[u8], value: &[u8]) -> bool {
    let path = match value {
        [b'/', path @ ..] => path,
        [b'A'..=b'Z', b':', b'\\', ..] => &[],
        _ => return false,
    };
    let name = name.rsplit(|byte| *byte == b'.').next().unwrap_or_default();
    let mut first = path.iter().take(32).take_while(|byte| !b"/ \"".contains(byte));
    matches!(name, b"PWD" | b"OLDPWD") || (name == b"pwd" && first.all(u8::is_ascii_lowercase))
}

/// Returns the end of the number that a text starts with, if that is the `cookie` by which OpenFlow names a flow. It has
/// 64 bits. Open vSwitch writes it with `0x`, and Ryu in decimal before the next member of its message.
pub(crate) fn flow_cookie_end(text: &[u8]) -> Option<usize> {
    let is_hexadecimal = text.starts_with(b"0x");
    let digits_end = if is_hexadecimal {
        run_end(text, "0x".len(), 16, |byte| byte.is_ascii_hexdigit())
    } else {
        run_end(text, 0, 20, |byte| byte.is_ascii_digit())
    };
    // Python 2 marks a long number.
    let end = digits_end + usize::from(byte_at(text, digits_end) == b'L');
    let is_cookie = if is_hexadecimal {
        end == text.len() || b",/ )\n".contains(&text[end])
    } else {
        has_at(text, end, ",cookie_mask=") || has_at(text, end, ",duration_")
    };
    is_cookie.then_some(end)
}

/// Matches `namespace/name`.
fn is_kubernetes_name(value: &[u8]) -> bool {
    value.iter().all(|byte| matches!(byte, b'a'..=b'z' | b'/' | b'-')) && value.contains(&b'/')
}

fn is_code(value: &[u8]) -> bool {
    (3..=12).contains(&value.len()) && value.iter().all(|byte| matches!(byte, b'0'..=b'9' | b' ' | b'-'))
}

/// Returns whether the value is a variable, a template, a file path or a path in a secret store.
pub(crate) fn is_reference(value: &[u8]) -> bool {
    // `$uperSecret1` is a password.
    let is_variable = |name: &[u8]| {
        let snake_case =
            name.contains(&b'_') && name.iter().all(|byte| byte.is_ascii_alphabetic() || b"_:".contains(byte));
        snake_case || (is_plain_word(name) && built_in(name) != NameClass::Nothing)
    };
    match value {
        [b'$', b'{' | b'(', name @ ..] | [b'{', b'{', name @ ..] => !is_random(name),
        [b'$', b'1'..=b'9'] | b"%s" | [b'%', b'(', .., b')', b's'] | [b'{', b'0'..=b'9'] | b"!secret" => true,
        [b'$' | b':', name @ ..] | [b'%', name @ .., b'%'] => is_variable(name),
        _ => {
            ahead(value, 0, 10).iter().any(|byte| b":/+.".contains(byte))
                && REFERENCES.iter().any(|prefix| has_at(value, 0, prefix))
        }
    }
}
