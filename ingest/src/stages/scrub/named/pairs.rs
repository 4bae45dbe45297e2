//! Finds values assigned to a secret name: `password=…`, `"api_key": "…"`, `Cookie: …`, `--token …`.

use std::ops::Range;

use super::{Name, cut, scheme};
use crate::stages::scrub::bytes::{
    ahead, byte_at, byte_before, contains, has_at, is_one_of, run_end, run_start, spaces, whitespace, word_at,
    word_before,
};
use crate::stages::scrub::extent::resumes_sentence;
use crate::stages::scrub::finding::{Cut, REDACTED};
use crate::stages::scrub::heuristics::{drawn, is_opaque, is_plain_word, is_random, like_a_password, of_all_kinds};
use crate::stages::scrub::judge::{
    ValueContext, flow_cookie_end, is_directory, is_environment_key, is_reference, is_secret,
};
use crate::stages::scrub::names::{NameClass, Names, built_in};
use crate::stages::scrub::values::{
    Quote, bracket_end, closes, header_end, is_escape, is_name_byte, line_end, literal, unwrapped,
};
use crate::stages::scrub::words::{is_common, is_harmless_phrase};

/// Words that precede `token` in parser error messages.
const PARSER_WORDS: &[&str] =
    &["unexpected", "expected", "unknown", "unrecognized", "illegal", "invalid", "bad", "next", "near"];
/// Prefixes of error messages that give their cause after a colon.
const FAILURES: &[&str] = &["failed to ", "unable to ", "cannot ", "could not ", "couldn't ", "can't ", "error "];
/// Maximum number of additional words in an unquoted passphrase; a seed phrase has up to 24 words.
const PHRASE_WORDS_MAX: usize = 23;

/// A name with its separator.
pub(super) struct Pair {
    name: Name,
    /// The quote around the name.
    quote: Quote,
    mark: Mark,
    /// Where the value starts, quotes and brackets included.
    from: usize,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Mark {
    Equals,
    Colon {
        space: bool,
    },
    /// The space after a command-line option.
    Option,
}

impl Pair {
    pub(super) fn after(text: &[u8], name: Name) -> Option<Pair> {
        let bracket = |at: usize| at + usize::from(byte_at(text, at) == b']');
        let quote = Quote::at(text, bracket(name.end));
        let closed = bracket(after_decoration(text, bracket(name.end) + quote.len()));
        let mut at = spaces(text, closed);
        if quote.is_some() {
            at = after_value_key(text, at);
        }
        let (mark, from) = match text.get(at..)? {
            [b':', b':', ..] | [b':', b'/', b'/', ..] => return None,
            [b'=', b'=', b'=', ..] => (Mark::Equals, at + 3),
            [b'=', b'>' | b'=', ..] | [b':', b'=', ..] => (Mark::Equals, at + 2),
            [b'!', b'=', b' ', b'\'', ..] | [b'<', b'>', b' ', b'\'', ..] => (Mark::Equals, at + 2),
            [b'-', b'>', b' ', ..] => (Mark::Colon { space: true }, at + 2),
            [b':', ..] => (Mark::Colon { space: byte_at(text, at + 1).is_ascii_whitespace() }, at + 1),
            [b'=', ..] => (Mark::Equals, at + 1),
            _ if text[name.start] == b'-' && at > closed && !quote.is_some() => (Mark::Option, at),
            _ => return None,
        };
        let from = if quote.is_some() { whitespace(text, from) } else { spaces(text, from) };
        Some(Pair { name, quote, mark, from })
    }

    /// Returns the start of an object whose members must be checked individually, since the name may just end a
    /// sentence.
    pub(super) fn object(&self, text: &[u8]) -> Option<usize> {
        let open = self.from + usize::from(byte_at(text, self.from) == b'[');
        if byte_at(text, open) != b'{' || (self.quote.is_some() && self.name.name_class.is_certain()) {
            return None;
        }
        let key = whitespace(text, open + 1);
        let end = key + word_at(text, key).len();
        (Quote::at(text, key).is_some() || (is_plain_word(&text[key..end]) && b":=_".contains(&byte_at(text, end))))
            .then_some(open)
    }

    pub(super) fn secret(&self, text: &[u8], names: &Names) -> Option<Cut> {
        if self.is_path(text) || self.is_empty(text) || self.ends_harmless_phrase(text) {
            return None;
        }
        let rule = if self.mark == Mark::Option { "option" } else { "assignment" };
        // Replacing a number, list or object with a string keeps JSON valid.
        let as_string = |span| Cut { with: format!("{0}{REDACTED}{0}", self.quote.text()).into(), ..cut(span, rule) };
        if self.quote.is_some() && self.name.name_class.is_certain() && matches!(byte_at(text, self.from), b'[' | b'{')
        {
            return Some(as_string(self.from..bracket_end(text, self.from, self.quote)));
        }
        if let Some(block) = self.yaml_block(text).or_else(|| self.odbc_braces(text)) {
            return Some(cut(block, rule));
        }
        let from = unwrapped(text, self.from);
        if Quote::at(text, from).is_some() {
            return self.quoted(text, from, names).map(|span| cut(span, rule));
        }
        let span = self.unquoted(text, from, names)?;
        Some(if self.quote.is_some() && self.is_colon() { as_string(span) } else { cut(span, rule) })
    }

    /// For a name from the settings, even a path or a variable is secret.
    fn is_secret(&self, text: &[u8], value: &[u8], place: ValueContext, names: &Names) -> bool {
        let name = &text[self.name.start..self.name.end];
        is_secret(self.name.name_class, value, place)
            || is_environment_key(self.name.name_class, name, value)
            || (names.adds(name) && is_reference(value))
    }

    fn is_colon(&self) -> bool {
        matches!(self.mark, Mark::Colon { .. })
    }

    /// Whether the name is part of a path or similar: `cat: /etc/passwd: Permission denied`, `PWD=/srv`,
    /// `arn:…:secret:shop`, `pam_unix(passwd:chauthtok)`.
    fn is_path(&self, text: &[u8]) -> bool {
        let Name { start, end, .. } = self.name;
        let value = ahead(text, self.from + Quote::at(text, self.from).len(), 32);
        let file = match text[..start] {
            // `user/password: ann/…` is not a path, nor is the escaped line break in `a\npassword: …`.
            [.., before, b'/' | b'\\'] if self.is_colon() && (is_name_byte(before) || b"/*".contains(&before)) => {
                !is_one_of(word_before(text, start - 1), &["user", "username", "login"])
                    && (!is_escape(text, start - 1) || has_at(text, start, "token"))
            }
            [.., b'0'..=b'9', b':'] => contains(&text[start.saturating_sub(64)..start], ":secretsmanager:"),
            [.., b'('] => self.is_colon() && is_pam_step(value),
            _ => false,
        };
        file || is_directory(&text[start..end], value)
    }

    /// Whether the name only ends a phrase, which an id may follow: `connection reset: …`.
    fn ends_harmless_phrase(&self, text: &[u8]) -> bool {
        let Name { start, end, name_class } = self.name;
        name_class == NameClass::Parameter
            && self.is_colon()
            && start > 0
            && text[start - 1] == b' '
            && is_harmless_phrase(word_before(text, start - 1), &text[start..end])
    }

    /// Whether the value is empty, as in `password= user=ann`.
    fn is_empty(&self, text: &[u8]) -> bool {
        text[self.name.end..].starts_with(b"= ") && {
            let end = run_end(text, self.from, 32, |byte| byte.is_ascii_lowercase() || byte == b'_');
            end > self.from && byte_at(text, end) == b'=' && !b"= \n".contains(&byte_at(text, end + 1))
        }
    }

    /// Locates a value in ODBC braces: `;Pwd={…}`.
    fn odbc_braces(&self, text: &[u8]) -> Option<Range<usize>> {
        if byte_at(text, self.from) != b'{'
            || byte_before(text, self.name.start) != b';'
            || !self.name.name_class.is_certain()
        {
            return None;
        }
        let len = ahead(text, self.from, 128).windows(2).position(|pair| pair == b"};")?;
        Some(self.from + 1..self.from + len)
    }

    /// The indented lines after `name: |`, or the single word on the line after `name:`.
    fn yaml_block(&self, text: &[u8]) -> Option<Range<usize>> {
        let header = run_end(text, self.from, 2, |byte| b"|>-+".contains(&byte));
        if !matches!(text.get(header), Some(b'\n' | b'\r')) || !self.name.name_class.is_certain() {
            return None;
        }
        let start = whitespace(text, header);
        if header == self.from {
            let word = literal(text, start, |value| like_a_password(value) && !value.ends_with(b":"));
            return if self.name.name_class == NameClass::Password { word } else { None };
        }
        let indent = &text[run_start(text, start, start - header, |byte| byte == b' ')..start];
        let mut end = line_end(text, start);
        loop {
            let next = run_end(text, end, 2, |byte| matches!(byte, b'\n' | b'\r'));
            if indent.is_empty() || !text[next..].starts_with(indent) {
                return Some(start..end);
            }
            end = line_end(text, next);
        }
    }

    fn quoted(&self, text: &[u8], from: usize, names: &Names) -> Option<Range<usize>> {
        if !self.quote.is_some() && from == self.from && closes(text, from + Quote::at(text, from).len()) {
            return None;
        }
        let name_class = self.name.name_class;
        let span = literal(text, from, |value| {
            self.is_secret(text, value, ValueContext::Assignment, names) && !self.is_parser_token(text, value)
        })?;
        let start = if name_class == NameClass::Authorization { scheme::skip(text, span.start) } else { None };
        let span = start.unwrap_or(span.start).min(span.end)..span.end;
        (start.is_none() || scheme::is_credential(&text[span.clone()])).then_some(span)
    }

    fn unquoted(&self, text: &[u8], from: usize, names: &Names) -> Option<Range<usize>> {
        let name_class = self.name.name_class;
        if name_class == NameClass::Cookie && flow_cookie_end(&text[from..]).is_some() {
            return None;
        }
        if name_class != NameClass::Password
            && let Some(span) = scheme::credentials(text, from, name_class)
        {
            return Some(span);
        }
        let place = match self.mark {
            Mark::Colon { space: true } | Mark::Option if !self.quote.is_some() => ValueContext::Sentence,
            Mark::Equals if matches!(byte_before(text, self.name.start), b'?' | b'&' | b'#') => ValueContext::Query,
            _ => ValueContext::Assignment,
        };
        let span = literal(text, from, |value| {
            let end = from + value.len();
            self.is_secret(text, value, place, names)
                && !self.is_source_code(text, &text[self.from..end])
                && !self.is_parser_token(text, value)
                && (place != ValueContext::Sentence
                    || !(self.is_prose(value, &text[end..], names) || self.is_cause(text, value, end)))
                && (name_class != NameClass::Cookie || !self.is_colon() || value.contains(&b'=') || drawn(value))
        })?;
        let end = match name_class {
            NameClass::Authorization => scheme::unknown_end(text, span),
            NameClass::Cookie if self.is_colon() && text[span.clone()].contains(&b'=') => {
                header_end(text, from).max(span.end)
            }
            NameClass::Password if self.mark != Mark::Option => self.passphrase_end(text, span.end).unwrap_or(span.end),
            NameClass::Code if span.len() == 3 && byte_at(text, span.end) == b' ' => {
                let second_half = run_end(text, span.end + 1, 4, |byte| byte.is_ascii_digit());
                if second_half == span.end + 4 { second_half } else { span.end }
            }
            _ => span.end,
        };
        Some(from..end)
    }

    /// In source code secrets are quoted, so an unquoted value is a variable or an expression.
    fn is_source_code(&self, text: &[u8], value: &[u8]) -> bool {
        let variable = byte_before(text, self.name.start) == b'$' && byte_at(text, self.name.end) == b' ';
        match value.first() {
            _ if variable && self.mark == Mark::Equals => true,
            // PowerShell: the password is an argument of this command.
            Some(b'(') if has_at(value, 1, "ConvertTo-") => true,
            Some(b'$' | b'-' | b'|' | b';' | b'\\') if self.mark == Mark::Option => {
                value[0] != b'$' || !like_a_password(&value[1..])
            }
            Some(b'$') => {
                value[1..].iter().all(|byte| is_name_byte(*byte) || *byte == b':')
                    && built_in(value).may_be_secret()
                    && !value.last().is_some_and(u8::is_ascii_digit)
            }
            Some(b'<') => !like_a_password(&value[1..]) && built_in(value).is_certain(),
            Some(b'[') => contains(value, "]::"),
            Some(b'{') => is_reference(value) || (value.contains(&b';') && self.is_colon()),
            Some(b'\\') => self.is_colon() && is_escape(value, 0),
            // Tracebacks quote lines such as `token = self.read(path)`.
            Some(b'a'..=b'z') if text[self.name.end..].starts_with(b" = ") => {
                let end = run_end(value, 0, 64, |byte| byte.is_ascii_alphabetic() || b"._".contains(&byte));
                b"([".contains(&byte_at(value, end)) && value[..end].iter().any(|byte| b"._".contains(byte))
            }
            _ => false,
        }
    }

    fn is_parser_token(&self, text: &[u8], value: &[u8]) -> bool {
        self.name.name_class == NameClass::Token
            && self.is_colon()
            && self.name.end - self.name.start == "token".len()
            && is_one_of(word_before(text, self.name.start.saturating_sub(1)), PARSER_WORDS)
            && !like_a_password(value)
            && !is_opaque(value)
    }

    /// Whether the message continues after the colon: `cannot get token: connection refused`.
    fn is_prose(&self, value: &[u8], rest: &[u8], names: &Names) -> bool {
        let next_word = word_at(rest, 1);
        match (self.name.name_class, value) {
            (_, [word @ .., b':']) if is_plain_word(word) && names.classify(word).is_certain() => true,
            // `Invalid password: user=ann`.
            _ if ["user=", "username=", "ip="].iter().any(|name| has_at(value, 0, name))
                && !value.iter().any(|byte| b"&,;".contains(byte)) =>
            {
                true
            }
            // Go's test runner: `PASS: TestLogin (0.01s)`.
            (NameClass::Pass, _) if value.starts_with(b"Test") && matches!(rest, [b' ', b'(', b'0'..=b'9', ..]) => true,
            // Kubernetes: `secret: secrets "shop" not found`.
            (NameClass::Secret, b"secret" | b"secrets") => rest.starts_with(b" ") && Quote::at(rest, 1).is_some(),
            (NameClass::Token | NameClass::Authorization, [word @ .., b':']) => is_plain_word(word),
            (NameClass::Token | NameClass::Secrets | NameClass::Pass, _) if self.is_colon() => {
                is_plain_word(value)
                    && rest.starts_with(b" ")
                    && is_plain_word(next_word)
                    && byte_at(rest, 1 + next_word.len()) != b'='
            }
            // The program `passwd` starts its messages with its name.
            (NameClass::Password, b"password") => rest.starts_with(b" ") && is_plain_word(next_word),
            _ => false,
        }
    }

    /// Whether the value, which ends at `end`, starts the cause of an error: `failed to read password: broken pipe`.
    fn is_cause(&self, text: &[u8], value: &[u8], end: usize) -> bool {
        let words = || match value {
            [package @ .., b':'] => {
                package.iter().all(|byte| byte.is_ascii_alphabetic() || *byte == b'/') && !is_random(package)
                    || is_one_of(package, &["oauth2", "x509"])
            }
            // In `…: tulip for ann`, the sentence continues after a password.
            _ => is_plain_word(value) && !is_common(word_at(text, end + 1)),
        };
        let failure = || {
            let start = self.name.start;
            let clause =
                &text[run_start(text, start, 48, |byte| byte.is_ascii_alphabetic() || b" '".contains(&byte))..start];
            FAILURES.iter().any(|words| contains(clause, words))
                && !["with ", "using "].iter().any(|word| contains(clause, word))
        };
        self.is_colon()
            && matches!(text[end..], [b' ', b'a'..=b'z' | b'A'..=b'Z' | b'"', ..])
            && byte_at(text, end + 1 + word_at(text, end + 1).len()) != b'='
            && words()
            && failure()
    }

    /// After an option or an environment variable, the next words are arguments or a command.
    fn is_on_command_line(&self, text: &[u8]) -> bool {
        text[self.name.start] == b'-' || byte_before(text, self.name.end).is_ascii_uppercase()
    }

    /// Extends an unquoted secret that nothing delimits over the following words, while they look like its first one.
    pub(super) fn with_further_words(&self, text: &[u8], secret: &Cut) -> Option<Cut> {
        let first = text.get(secret.span())?;
        let is_chosen = matches!(self.name.name_class, NameClass::Password | NameClass::Pass | NameClass::Secret);
        let is_in_url = b"?&".contains(&byte_before(text, self.name.start));
        let is_unquoted = secret.start == self.from && !self.quote.is_some();
        if !is_chosen || !is_unquoted || is_in_url || self.is_on_command_line(text) || first == REDACTED.as_bytes() {
            return None;
        }
        // `password=x COMMAND` is valid in a shell.
        let before = &text[self.name.start.saturating_sub(16)..self.name.start];
        if [" -c ", "COMMAND=", "sudo ", "env "].into_iter().any(|shell| contains(before, shell)) {
            return None;
        }
        let is_phrase = first.len() > 1 && first.iter().copied().all(is_phrase_letter);
        let mut end = secret.end;
        let mut words = 0;
        while words < PHRASE_WORDS_MAX && byte_at(text, end) == b' ' {
            let Some(word_end) = end_of_word(text, end + 1) else { break };
            let word = &text[end + 1..word_end];
            let has_small_letter = word.iter().any(|byte| byte.is_ascii_lowercase() || !byte.is_ascii());
            let is_alike = if is_phrase { has_small_letter } else { of_all_kinds(word) };
            if !is_alike
                || resumes_sentence(word)
                || is_one_of(word, &["bash", "curl", "nc", "sh", "ssh", "sudo", "wget"])
            {
                break;
            }
            end = word_end;
            words += 1;
        }
        // After a colon, a single word more often ends the sentence: `sent password: tulip upstream`.
        let words_min = if self.is_colon() { 2 } else { 1 };
        (words >= words_min).then(|| cut(secret.start..end, secret.rule))
    }

    /// Returns the end of a multi-word password if something delimits it: the next `name=`, the `;` of a connection
    /// string, or the end of a line that holds only this setting.
    fn passphrase_end(&self, text: &[u8], mut end: usize) -> Option<usize> {
        if byte_at(text, end) != b' ' || self.is_on_command_line(text) {
            return None;
        }
        let starts_line = byte_before(text, run_start(text, self.name.start, 32, |byte| byte == b' ')) == b'\n';
        let takes_line = starts_line || text[..self.name.end].ends_with(b"phrase");
        for _ in 0..=PHRASE_WORDS_MAX {
            let word_end =
                run_end(text, end + 1, 32, |byte| is_name_byte(byte) || b"!#$%+".contains(&byte) || !byte.is_ascii());
            let word = text.get(end + 1..word_end).filter(|word| word.first().is_some_and(|first| *first != b'-'))?;
            match byte_at(text, word_end) {
                b'=' if self.mark == Mark::Equals => return Some(end),
                b'\n' | b'\r' if takes_line && is_plain_word(word) && !is_common(word) => return Some(word_end),
                b';' if byte_before(text, self.name.start) == b';' => return Some(word_end),
                b' ' if !is_common(word) => end = word_end,
                _ => return None,
            }
        }
        None
    }
}

/// PAM starts its messages with `module(service:step)`, and services have names such as `passwd` and `gdm-password`.
fn is_pam_step(value: &[u8]) -> bool {
    ["auth)", "account)", "session)", "setcred)", "chauthtok)"].iter().any(|step| has_at(value, 0, step))
}

/// Skips the end of an Erlang binary, or the visibility that PHP prints after a property: `:"User":private`.
fn after_decoration(text: &[u8], at: usize) -> usize {
    match ahead(text, at, 2) {
        b">>" => at + 2,
        [b':', b'p' | b'"' | b'A'..=b'Z'] => {
            let end = run_end(text, at, 64, |byte| is_name_byte(byte) || b":\"\\".contains(&byte));
            if byte_at(text, end) == b']' && is_one_of(word_before(text, end), &["private", "protected"]) {
                end
            } else {
                at
            }
        }
        _ => at,
    }
}

/// Skips `, "value"` or ` value` after a quoted name.
fn after_value_key(text: &[u8], at: usize) -> usize {
    let key = whitespace(text, at + usize::from(byte_at(text, at) == b','));
    let key = key + Quote::at(text, key).len();
    let end = key + "value".len();
    if has_at(text, key, "value") { spaces(text, end + Quote::at(text, end).len()) } else { at }
}

/// Includes characters of two bytes. Scripts with longer ones write whole sentences without a space.
fn is_phrase_letter(byte: u8) -> bool {
    byte.is_ascii_alphabetic() || (0x80..0xe0).contains(&byte)
}

/// Returns where the word of a passphrase ends, or `None` if it is only the start of something else.
fn end_of_word(text: &[u8], start: usize) -> Option<usize> {
    const APOSTROPHES_MAX: usize = 2;
    let end_of_part = |from: usize| {
        let end = run_end(text, from, 32, |byte| is_phrase_letter(byte) || b"0123456789!#$%".contains(&byte));
        let is_whole = match byte_at(text, end) {
            b'.' => byte_at(text, end + 1).is_ascii_whitespace(),
            next => b" \t\r\n,;&\"')]}".contains(&next),
        };
        (end > from && is_whole).then_some(end)
    };
    let mut end = end_of_part(start)?;
    for _ in 0..APOSTROPHES_MAX {
        // An apostrophe within a word closes no string.
        if byte_at(text, end) == b'\'' && is_phrase_letter(byte_at(text, end + 1)) {
            end = end_of_part(end + 1).unwrap_or(end);
        }
    }
    Some(end)
}
