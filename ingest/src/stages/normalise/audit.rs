//! Gives a Linux audit record the fields that it has in `audit.log`, however it was delivered: as a syslog, journal or
//! agent message, from the kernel ring buffer, or parsed by Auditbeat or Filebeat.
//!
//! Also adds `SYSCALL` (the name of a system call given only by number) and `process.command_line`, and decodes the paths,
//! names and commands that are written in hexadecimal.

use data_encoding::HEXUPPER;
use vigil_model::{List, RecordBuilder, Timestamp, Value};

use super::{ADDED_MAX, add_all, take_time};
use crate::json::fields_of_json;
use crate::scrub::REDACTED;
use crate::stage::Event;
use crate::time;

/// Names of the kernel's numeric record types.
const TYPES: [(&str, &str); 10] = [
    ("1114", "ADD_USER"),
    ("1130", "SERVICE_START"),
    ("1131", "SERVICE_STOP"),
    ("1300", "SYSCALL"),
    ("1302", "PATH"),
    ("1307", "CWD"),
    ("1309", "EXECVE"),
    ("1319", "TTY"),
    ("1327", "PROCTITLE"),
    ("1400", "AVC"),
];
/// Commonly audited system calls, with their numbers on x86-64 and ARM64.
const CALLS: [(&str, &str, &str); 19] = [
    ("open", "2", ""),
    ("socket", "41", "198"),
    ("connect", "42", "203"),
    ("bind", "49", "200"),
    ("execve", "59", "221"),
    ("kill", "62", "129"),
    ("sysinfo", "99", "179"),
    ("ptrace", "101", "117"),
    ("syslog", "103", "116"),
    ("mknod", "133", ""),
    ("personality", "135", "92"),
    ("mount", "165", "40"),
    ("init_module", "175", "105"),
    ("openat", "257", "56"),
    ("mknodat", "259", "33"),
    ("finit_module", "313", "273"),
    ("memfd_create", "319", "279"),
    ("bpf", "321", "280"),
    ("execveat", "322", "281"),
];
/// Fields that are written in hexadecimal if they have a space, a quote or a character beyond ASCII.
const ENCODED: [&str; 10] = ["key", "name", "proctitle", "cwd", "path", "exe", "comm", "ocomm", "cmd", "acct"];
/// Audit fields that Beats rename to ECS names.
const MOVED: [(&str, &str); 9] = [
    ("exe", "process.executable"),
    ("comm", "process.name"),
    ("pid", "process.pid"),
    ("ppid", "process.parent.pid"),
    ("cwd", "process.working_directory"),
    ("uid", "user.id"),
    ("euid", "user.effective.id"),
    ("auditd.sequence", "auditd.log.sequence"),
    ("key", "tags"),
];

/// Unpacks an audit record from the text of the `n`th field.
#[cold]
pub(super) fn from_text(event: &mut Event<'_>, n: usize) {
    let Some((mut found, time)) = event.fields.nth(n).and_then(|text| read(text.as_str()?)) else { return };
    name_call(&mut found);
    take_time(event, time);
    // The format's parser has added them as they were written.
    for name in ENCODED {
        if let Some(text) = event.fields.get(name).and_then(|written| decoded(name, written.as_str()?))
            && found.get(name) == Some(Value::Str(&text))
        {
            event.fields.remove(name);
        }
    }
    add_all(event, &found);
}

/// Parses `[node=NAME ]type=TYPE [msg=]audit(TIME:SEQUENCE): PAIRS`, or the journal's `TYPE PAIRS`.
fn read(text: &str) -> Option<(RecordBuilder, Option<Timestamp>)> {
    let mut found = RecordBuilder::new();
    let mut time = None;
    let (kind, pairs) = match header(text) {
        Some((node, kind, rest)) => {
            let (stamp, pairs) = rest.split_once(')')?;
            let (seconds, sequence) = stamp.rsplit_once(':')?;
            found.push("auditd.sequence", Value::Int(sequence.parse().ok()?));
            time = time::read_number(seconds);
            if let Some(node) = node {
                found.push("host.name", Value::Str(node));
            }
            (kind, pairs)
        }
        None => text.split_once(' ').filter(|(kind, _)| kind.bytes().all(|byte| matches!(byte, b'A'..=b'Z' | b'_')))?,
    };
    let kind = TYPES.iter().find(|(number, _)| *number == kind).map_or(kind, |(_, name)| name);
    found.push("type", Value::Str(kind));
    let mut command = String::new();
    for (key, value, quoted) in pairs_of(pairs) {
        if kind == "EXECVE"
            && let Some(separator) = argument(key)
        {
            command.push_str(if command.is_empty() { "" } else { separator });
            command.push_str(decoded(key, value).filter(|_| !quoted).as_deref().unwrap_or(value));
        }
        if found.len() < ADDED_MAX && !found.contains(key) {
            let text = if !quoted && ENCODED.contains(&key) { decoded(key, value) } else { None };
            found.push(key, Value::Str(text.as_deref().unwrap_or(value)));
        }
    }
    if !command.is_empty() {
        found.push("process.command_line", Value::Str(&command));
    }
    Some((found, time))
}

/// Returns the node, the type and the text after `audit(`. Skips the kernel's prefix of uptime and `audit: `.
fn header(text: &str) -> Option<(Option<&str>, &str, &str)> {
    let text = text.strip_prefix('[').and_then(|rest| rest.split_once("] ")).map_or(text, |(_, rest)| rest);
    let text = text.strip_prefix("audit: ").unwrap_or(text);
    let named = text.strip_prefix("node=").and_then(|rest| rest.split_once(' '));
    let (node, text) = named.map_or((None, text), |(node, rest)| (Some(node), rest));
    let (kind, rest) = text.strip_prefix("type=")?.split_once(' ')?;
    let rest = rest.strip_prefix("msg=").unwrap_or(rest).strip_prefix("audit(")?;
    // A type without a name is written `UNKNOWN[1234]`.
    let is_type = kind.bytes().all(|byte| matches!(byte, b'A'..=b'Z' | b'0'..=b'9' | b'_' | b'[' | b']'));
    (is_type && !kind.is_empty()).then_some((node, kind, rest))
}

/// Decodes a value in hexadecimal. The byte between the arguments of a command, or between keys, becomes a space.
fn decoded(key: &str, value: &str) -> Option<String> {
    let bytes = HEXUPPER.decode(value.as_bytes()).ok().filter(|bytes| needs_encoding(key, bytes))?;
    Some(String::from_utf8_lossy(&bytes).trim_end_matches('\0').replace(['\0', '\x01'], " "))
}

/// `ausearch -i` quotes nothing, so an argument such as `4444` must not be mistaken for hex.
fn needs_encoding(key: &str, bytes: &[u8]) -> bool {
    // A mask may have replaced the only special character.
    let is_masked = memchr::memmem::find(bytes, REDACTED.as_bytes()).is_some();
    key.ends_with(']') || is_masked || bytes.iter().any(|byte| *byte == b'"' || !byte.is_ascii_graphic())
}

/// Returns the separator to put before the value in the command line, if `key` is an argument (`a1`) or a chunk of a
/// long one (`a1[2]`).
fn argument(key: &str) -> Option<&'static str> {
    let (number, piece) = key.strip_prefix('a')?.split_once('[').unwrap_or((&key[1..], "0]"));
    number.parse::<u32>().ok().map(|_| if piece == "0]" { " " } else { "" })
}

/// Yields each key, its value and whether the value was quoted. Includes the pairs inside `msg='…'`.
fn pairs_of(mut rest: &str) -> impl Iterator<Item = (&str, &str, bool)> {
    const SEPARATORS: [char; 3] = [' ', '\x1d', '\''];
    std::iter::from_fn(move || {
        loop {
            let (front, after) = rest.split_once('=')?;
            let key = front.rsplit(SEPARATORS).next().unwrap_or(front);
            let quoted = after.strip_prefix('"').and_then(|inner| inner.split_once('"'));
            let (value, left) = quoted.or_else(|| after.split_once(SEPARATORS)).unwrap_or((after, ""));
            rest = left;
            if !key.is_empty() && !after.starts_with('\'') {
                return Some((key, value, quoted.is_some()));
            }
        }
    })
}

fn name_call(found: &mut RecordBuilder) {
    let text = |name| found.get(name).and_then(|value| value.as_str());
    let Some(call) = text("syscall") else { return };
    if text("SYSCALL").is_some() {
        return;
    }
    let name = match text("arch") {
        _ if call.starts_with(char::is_lowercase) => Some(call),
        Some("c000003e") => CALLS.iter().find(|(_, number, _)| *number == call).map(|(name, ..)| *name),
        Some("c00000b7") => CALLS.iter().find(|(_, _, number)| *number == call).map(|(name, ..)| *name),
        _ => None,
    };
    if let Some(name) = name.map(str::to_owned) {
        found.push("SYSCALL", Value::Str(&name));
    }
}

/// Unpacks an Auditbeat event, which merges all records of one system call, or a single record from Filebeat's module.
#[cold]
pub(super) fn from_beat(event: &mut Event<'_>) {
    let sent = &*event.fields;
    let mut found = RecordBuilder::new();
    let inner = |name| ["auditd.data.", "auditd.log."].iter().find_map(|prefix| str::strip_prefix(name, prefix));
    let data = sent.iter().filter_map(|(name, value)| Some((inner(name)?, value)));
    let moved = MOVED.iter().filter_map(|(name, ecs)| Some((*name, sent.get(ecs)?)));
    moved.chain(data).take(ADDED_MAX).for_each(|(name, value)| found.push(name, value));
    let record_type =
        ["auditd.message_type", "auditd.log.record_type"].iter().find_map(|name| sent.get(name)?.as_str());
    let record_type = record_type.or_else(|| found.contains("syscall").then_some("syscall"));
    let mut types: Vec<String> = record_type.map(str::to_uppercase).into_iter().collect();
    let is_execution = matches!(found.get("syscall"), Some(Value::Str("execve" | "execveat")));
    if (is_execution || record_type == Some("EXECVE"))
        && let Some(Value::List(arguments)) = sent.get("process.args")
    {
        types.push("EXECVE".to_owned());
        // The system call's register values use the same names.
        found.retain(|name| argument(name).is_none());
        let words: Vec<String> = arguments.iter().map(|word| word.to_string()).collect();
        found.push("process.command_line", Value::Str(&words.join(" ")));
        words.iter().take(64).enumerate().for_each(|(n, word)| found.push(&format!("a{n}"), Value::Str(word)));
    }
    if let Some(Value::List(paths)) = sent.get("auditd.paths") {
        types.push("PATH".to_owned());
        let paths: Vec<RecordBuilder> = paths.iter().filter_map(|path| fields_of_json(path.as_str()?).ok()).collect();
        for name in ["name", "nametype"] {
            push_each(&mut found, name, paths.iter().filter_map(|path| path.get(name)).collect());
        }
    }
    types.dedup();
    push_each(&mut found, "type", types.iter().map(|kind| Value::Str(kind)).collect());
    name_call(&mut found);
    found.settle();
    add_all(event, &found);
}

/// Pushes a single value as is, and several as a list.
fn push_each(found: &mut RecordBuilder, name: &str, values: Vec<Value<'_>>) {
    let mut items = Vec::new();
    match values[..] {
        [] => {}
        [value] => found.push(name, value),
        _ => {
            values.into_iter().for_each(|value| value.encode(&mut items));
            found.push(name, Value::List(List::from_encoded(&items)));
        }
    }
}
