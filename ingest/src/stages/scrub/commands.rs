//! Finds passwords in command-line arguments, such as `curl -u ann:…` and `mysql -p…`.

mod table;

use std::ops::Range;
use std::sync::LazyLock;

use self::table::{PROGRAMS, PasswordArg};
use super::bytes::{ahead, byte_at, byte_before, contains, has_at, is_one_of, run_end, run_start, spaces, word_at};
use super::finding::{Cut, Kind};
use super::heuristics::{is_plain_word, is_random, like_a_generated_password, like_a_password};
use super::judge::{ValueContext, is_secret, password_after_user};
use super::names::{NameClass, built_in};
use super::trie::Trie;
use super::values::{Quote, is_name_byte, literal, unwrapped};

/// Programs that start another command, whose `-p` is a port.
const REMOTE_SHELLS: &[&str] = &["ssh", "scp", "sftp", "rsync"];
/// Programs that take one password and start another command, whose options are its own.
const WRAPPERS: &[&str] = &["sshpass", "psexec", "psexec64"];

/// Program names with their index in the table.
static BY_NAME: LazyLock<Trie<(&str, usize)>> = LazyLock::new(|| {
    let mut trie = Trie::new();
    for (n, (names, ..)) in PROGRAMS.iter().enumerate() {
        names.iter().for_each(|name| trie.insert(name.bytes(), (*name, n)));
    }
    trie
});

/// Trigger patterns.
pub(crate) fn patterns() -> Vec<Vec<u8>> {
    PROGRAMS.iter().flat_map(|(names, ..)| *names).map(|name| format!(" {name} ").into_bytes()).collect()
}

/// Incremental parser of a command line, fed one word at a time.
#[derive(Default)]
pub(crate) struct Command {
    /// The last known program seen.
    name: &'static str,
    takes: &'static [PasswordArg],
    /// The option in the previous word, whose value comes next.
    pending: Option<PasswordArg>,
    operands: usize,
    has_options: bool,
    /// Whether the previous word names a password.
    is_after_secret_name: bool,
}

impl Command {
    /// Consumes the next word and returns the password in it, if any.
    pub(crate) fn read(&mut self, word: &[u8]) -> Option<Cut> {
        let span = self.password(word)?;
        let value = &word[span.clone()];
        if WRAPPERS.contains(&self.name) {
            self.takes = &[];
        }
        let variable = match value {
            [b'$', name @ ..] => !like_a_password(name),
            [b'(', name @ ..] => !is_random(name),
            _ => false,
        };
        (!variable && is_secret(NameClass::Password, value, ValueContext::Sentence))
            .then(|| Cut::new(span, Kind::Command, self.name))
    }

    fn password(&mut self, word: &[u8]) -> Option<Range<usize>> {
        if let Some(takes) = self.pending.take()
            && !word.starts_with(b"-")
        {
            return value(takes, word, 0);
        }
        let operand =
            !matches!(word, [b'-' | b'/' | b'\\' | b'>', ..] | [_, b':'] | [b'*'] | [_, b'>', ..]) || is_file(word);
        self.operands += usize::from(operand);
        self.has_options |= !operand;
        let names_secret = matches!(self.takes, [PasswordArg::ValueOfName(_), ..]) && names_password(word);
        let is_after_secret_name = std::mem::replace(&mut self.is_after_secret_name, names_secret);
        for takes in self.takes {
            match *takes {
                PasswordArg::OperandNoWord(_) if !self.has_options && is_plain_word(word) => {}
                PasswordArg::Operand(n) | PasswordArg::OperandNoWord(n) if operand && self.operands == n + 1 => {
                    // `username=ann` is an option.
                    return (byte_at(word, word_at(word, 0).len()) != b'=').then_some(0..word.len());
                }
                PasswordArg::UserAnd("", _) if word.first().is_some_and(u8::is_ascii_alphabetic) => {
                    return value(*takes, word.split(|byte| *byte == b'@').next()?, 0);
                }
                PasswordArg::Operand(_) | PasswordArg::OperandNoWord(_) | PasswordArg::UserAnd("", _) => {}
                // The last of combined options: `-fsSu`.
                PasswordArg::UserAnd("-u", _) if matches!(word, [b'-', options @ .., b'u'] if options.iter().all(u8::is_ascii_alphabetic)) => {
                    self.pending = Some(*takes)
                }
                PasswordArg::Attached(flag) if word.starts_with(flag.as_bytes()) && !is_foreign_option(word) => {
                    return value(*takes, word, flag.len());
                }
                PasswordArg::Attached(_) => {}
                PasswordArg::ValueOfName(_) if !is_after_secret_name => {}
                PasswordArg::Flag(flag) | PasswordArg::UserAnd(flag, _) | PasswordArg::ValueOfName(flag) => {
                    let windows = flag.starts_with('/');
                    if word.starts_with(flag.as_bytes()) || (windows && has_at(word, 0, flag)) {
                        match word.get(flag.len()) {
                            None => self.pending = Some(*takes),
                            Some(b'=') => return value(*takes, word, flag.len() + 1),
                            Some(_) if flag.len() == 2 && !windows => return value(*takes, word, 2),
                            Some(_) => {}
                        }
                    }
                }
            }
        }
        self.select(word);
        None
    }

    /// Switches to the program or subcommand that `word` names, if any.
    fn select(&mut self, word: &[u8]) {
        let mut candidates = BY_NAME.get(self.name.as_bytes()).iter().map(|(_, program)| PROGRAMS[*program]);
        if self.takes.is_empty()
            && self.operands <= 2
            && let Some((.., takes)) = candidates.find(|(_, subcommand, _)| is_one_of(word, &[subcommand]))
        {
            self.takes = takes;
            self.operands = 0;
        } else if is_one_of(word, REMOTE_SHELLS) {
            *self = Command::default();
        } else if let Some(command) = Command::of(word) {
            // A program without options of its own is more likely a host or database name here.
            if self.takes.is_empty() || !command.takes.is_empty() {
                *self = command;
            }
        }
    }

    fn of(path: &[u8]) -> Option<Command> {
        let file = &path[run_start(path, path.len(), 32, is_name_byte)..];
        let stem =
            file.len().checked_sub(4).filter(|stem| has_at(file, *stem, ".exe")).map_or(file, |stem| &file[..stem]);
        let (name, program) = BY_NAME.get(stem).iter().find(|(name, _)| is_one_of(stem, &[name]))?;
        let (_, subcommand, takes) = PROGRAMS[*program];
        Some(Command { name, takes: if subcommand.is_empty() { takes } else { &[] }, ..Command::default() })
    }
}

/// iSCSI appends `_in` to the name of the password with which a target proves itself.
fn names_password(word: &[u8]) -> bool {
    built_in(word.strip_suffix(b"_in").unwrap_or(word)) == NameClass::Password
}

/// `mysql` is also a user, directory or container: `find /var/lib/mysql -print`, `--name mysql -p3306:3306`.
fn is_foreign_option(word: &[u8]) -> bool {
    is_one_of(word, &["-path", "-perm", "-print", "-print0", "-printf", "-prune"]) || word.ends_with(b":3306")
}

/// Distinguishes a path such as `/etc/users` from a Windows option such as `/add`.
fn is_file(word: &[u8]) -> bool {
    matches!(word, [b'/', rest @ ..] if rest.contains(&b'/') && !rest.contains(&b':'))
}

/// Locates the password in an option's value, which starts at `from`.
fn value(takes: PasswordArg, word: &[u8], from: usize) -> Option<Range<usize>> {
    let quote = Quote::at(word, from);
    let start = from + quote.len();
    let end = if quote.is_some() { quote.end(word, start) } else { word.len() };
    let PasswordArg::UserAnd(_, separator) = takes else { return Some(start..end) };
    let user_end = start + word[start..end].iter().position(|byte| *byte == separator)?;
    // An API key is often sent as the user name, with an empty password.
    Some(if user_end + 1 == end && is_random(&word[start..user_end]) { start..user_end } else { user_end + 1..end })
}

/// Scans the command whose program name starts at `start`. Returns the offset reached.
pub(crate) fn find(text: &[u8], start: usize, cuts: &mut Vec<Cut>) -> usize {
    let end = run_end(text, start, 32, is_name_byte);
    let mut at = end + Quote::at(text, end).len();
    if b".-_".contains(&byte_before(text, start)) || !b" \t,\0".contains(&byte_at(text, at)) {
        return end;
    }
    let Some(mut command) = Command::of(&text[start..end]) else { return end };
    while let Some((word, next)) = next_word(text, at) {
        let found = command.read(&text[word.clone()]);
        // A quoted word may be a command line of its own, which its trigger will read. For `mysql` it is SQL.
        if found.is_none()
            && word.end < next
            && !matches!(command.takes, [PasswordArg::Attached(_), ..])
            && is_nested(&text[word.clone()])
        {
            break;
        }
        cuts.extend(found.map(|cut| Cut { start: word.start + cut.start, end: word.start + cut.end, ..cut }));
        at = next;
        if command.takes.is_empty() && command.operands >= 2 {
            break;
        }
    }
    at
}

fn is_nested(word: &[u8]) -> bool {
    word.contains(&b' ') && word.split(|byte| *byte == b' ').any(|part| Command::of(part).is_some())
}

/// Returns the next word of a shell line, printed list or audit record, without its quotes, and the offset after it.
fn next_word(text: &[u8], from: usize) -> Option<(Range<usize>, usize)> {
    let gap = |from: usize| run_end(text, from, usize::MAX, |byte| matches!(byte, b' ' | b'\t' | b',' | 0));
    let mut start = gap(from);
    // Python may print the arguments as a tuple after the program.
    if start > from && has_at(text, start, "('-") {
        start += 1;
    }
    if has_at(text, start, "\\\n") {
        start = gap(start + 2);
    }
    if start == from || b"\n\r|;&)]}".contains(&byte_at(text, start)) {
        return None;
    }
    // Options with an attached quoted value, `ann:"…"`, the `a1="…"` of audit records, and Python's `u'…'`.
    let head = run_end(text, start, 64, |byte| is_name_byte(byte) || b"[]=:/".contains(&byte));
    let quote = Quote::at(text, head);
    let indexed = matches!(text[start..head], [] | [b'u' | b'b'] | [b'a', .., b'0'..=b'9' | b']', b'=']);
    if quote.is_some() && (indexed || matches!(text[start..head], [b'-', _] | [.., b'=' | b':'])) {
        let end = quote.end(text, head + quote.len());
        let next = end + Quote::at(text, end).len();
        return Some((if indexed { head + quote.len()..end } else { start..next }, next));
    }
    let end = Quote::NONE.end(text, start);
    Some((start..end, end))
}

/// Recognises `-p` or `/p:` of an unknown program at `start`. The option has many meanings, so the value must look
/// generated, or look like a password and follow a `-u`.
pub(crate) fn short_option(text: &[u8], start: usize) -> Option<Cut> {
    let from = match text[start..] {
        _ if !b" \"'\n".contains(&byte_before(text, start)) => return None,
        [b'-', b'p' | b'P', b' ', ..] | [b'/', b'p', b':', ..] => start + 3,
        [b'-', b'p', b'"' | b'\'', b',', ..] => unwrapped(text, spaces(text, start + 4)),
        [b'-', b'p', ..] => start + 2,
        _ => return None,
    };
    let user =
        || ["-u ", "-u'", "-u\"", "--user"].iter().any(|flag| contains(&text[start.saturating_sub(64)..start], flag));
    let span = literal(text, from, |value| {
        let generated = is_random(value) || like_a_generated_password(value);
        !value.iter().any(|byte| b"/=.-".contains(byte)) && (generated || (like_a_password(value) && user()))
    })?;
    Some(Cut::new(span, Kind::Command, "-p"))
}

/// Recognises `-u ann:…` of an unknown program at `start`.
pub(crate) fn user_option(text: &[u8], start: usize) -> Option<Cut> {
    text[start..].starts_with(b"-u ").then_some(())?;
    let span = literal(text, start + 3, |value| password_after_user(value).is_some())?;
    let password = span.start + password_after_user(&text[span.clone()])?;
    Some(Cut::new(password..span.end, Kind::Command, "-u"))
}

/// Finds the password that `echo` pipes into the `chpasswd`, `sudo -S` or `--password-stdin` at `at`.
pub(crate) fn piped(text: &[u8], at: usize) -> Option<Cut> {
    const DISTANCE_MAX: usize = 128;
    let in_command = |byte: u8| !matches!(byte, b'|' | b'\n');
    let pipe = run_start(text, at, DISTANCE_MAX, in_command).checked_sub(1).filter(|pipe| text[*pipe] == b'|')?;
    if !contains(ahead(text, pipe, at - pipe + 8), "passw") && !text[at..].starts_with(b"sudo -S") {
        return None;
    }
    let mut ends = run_start(text, pipe, DISTANCE_MAX, in_command)..pipe;
    let echo = ends.rfind(|at| text[..*at].ends_with(b"echo ") || text[..*at].ends_with(b"printf "))?;
    let mut span = literal(&text[..pipe], if has_at(text, echo, "-n ") { echo + 3 } else { echo }, |_| true)?;
    if has_at(text, at, "chpasswd") {
        span.start += text[span.clone()].iter().position(|byte| *byte == b':')? + 1;
    }
    is_secret(NameClass::Password, &text[span.clone()], ValueContext::Assignment)
        .then(|| Cut::new(span, Kind::Command, "echo"))
}
