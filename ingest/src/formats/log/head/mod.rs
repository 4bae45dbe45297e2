//! Parses the header of an event's first line: timestamp, level, and the other elements that loggers add.

mod after_level;
mod before_level;

use super::layout::{Layout, Lead, begins_with_time_of_day, opened, time_near_start};
use super::words::{
    after_group, after_words, file_and_line, group, is_level, is_name, is_place, is_qualified, is_thread, level_below,
    level_with_mark, number, word,
};
use crate::Severity;
use crate::time::prefix::{Clock, time_of_day};
use vigil_model::Timestamp;

/// Maximum number of elements before a message.
const ELEMENTS_MAX: usize = 10;

/// The elements of a line. Missing strings are empty.
#[derive(Clone, Debug, Default)]
pub(super) struct Head<'t> {
    pub(super) time: Option<Timestamp>,
    pub(super) level: &'t str,
    /// A level among the first words of the message, if the header has none.
    pub(super) level_in_message: &'t str,
    pub(super) pid: Option<i64>,
    pub(super) thread: &'t str,
    pub(super) logger: &'t str,
    pub(super) file: &'t str,
    pub(super) line: Option<i64>,
    pub(super) span: &'t str,
    pub(super) tag: &'t str,
    /// Further elements of unknown meaning, or of a kind that the line has twice.
    pub(super) more_tags: Vec<&'t str>,
    pub(super) program: &'t str,
    pub(super) function: &'t str,
    /// A second timestamp, as written.
    pub(super) inner_time: &'t str,
    /// Whether bars separate the elements, so that some may follow the message.
    pub(super) has_columns: bool,
    pub(super) message: &'t str,
}

impl<'t> Head<'t> {
    fn add_tag(&mut self, tag: &'t str) {
        if self.tag.is_empty() {
            self.tag = tag;
        } else if !tag.is_empty() {
            self.more_tags.push(tag);
        }
    }

    /// Adds an element that is known only to stand before the level.
    fn add_word(&mut self, word: &'t str) {
        match number(word) {
            Some(pid) if self.pid.is_none() => self.pid = Some(pid),
            _ if is_qualified(word) && self.logger.is_empty() => self.logger = word,
            _ if is_thread(word) && self.thread.is_empty() => self.thread = word,
            _ => self.add_tag(word),
        }
    }

    /// Adds the parts of `name[pid]`, `name[pid:thread]` or `name[instance]`.
    fn add_program(&mut self, name: &'t str, instance: &'t str) {
        self.program = name;
        let (pid, thread) = instance.split_once(':').unwrap_or((instance, ""));
        if self.pid.is_some() || number(pid).is_none() {
            return self.add_tag(instance);
        }
        self.pid = number(pid);
        if self.thread.is_empty() { self.thread = thread } else { self.add_tag(thread) }
    }

    fn has_place(&self) -> bool {
        !self.file.is_empty() || self.line.is_some()
    }

    /// Returns the severity of the level.
    pub(super) fn severity(&self) -> Option<Severity> {
        // stunnel appends the number of syslog: `LOG3`.
        if let Some(code) = self.level.strip_prefix("LOG").and_then(number) {
            return Severity::of_syslog(code);
        }
        // In ESPHome's `[C][wifi:1505]`, `C` means configuration, not critical.
        let is_component = || self.logger.rsplit_once(':').is_some_and(|(_, line)| number(line).is_some());
        let word = self.level.trim_end_matches(|last: char| last.is_ascii_digit());
        if word == "C" && is_component() { Some(Severity::Info) } else { Severity::of_word(word) }
    }

    /// Whether the message starts with a word and a colon, like a logger name.
    pub(super) fn is_named(&self) -> bool {
        let word = self.message.split([' ', '\n']).next().unwrap_or_default();
        word.strip_suffix(':').is_some_and(|name| is_name(name) || name.contains('{'))
    }
}

/// Parser state for the header of a line.
pub(super) struct Scan<'t> {
    head: Head<'t>,
    /// The unparsed rest.
    rest: &'t str,
    /// Whether the timestamp is in a bracket that is still open.
    open: bool,
    /// Whether the logger was in brackets.
    grouped: bool,
    /// Whether the level was in brackets.
    level_grouped: bool,
    /// Whether elements are separated by commas or semicolons without spaces, as in a table.
    tabular: bool,
}

impl<'t> Scan<'t> {
    /// Parses the leading elements of an event. Returns `None` if the text does not start with `lead`.
    pub(super) fn begin(lead: Lead, text: &'t str, clock: &Clock<'_>) -> Option<Scan<'t>> {
        let mut scan = Scan {
            head: Head::default(),
            rest: text,
            open: false,
            grouped: false,
            level_grouped: false,
            tabular: false,
        };
        match lead {
            Lead::Any => return None,
            Lead::Time => scan.time(clock)?,
            Lead::Words(count) => {
                scan.rest = after_words(text, count)?;
                scan.time(clock)?;
            }
            Lead::Near => {
                scan.rest = &text[time_near_start(text, clock)?..];
                scan.time(clock)?;
                scan.open = scan.rest.starts_with([']', ')', '>', '"']);
            }
            Lead::TimeOfDay => scan.time_of_day(clock)?,
            Lead::Group => {
                let (inner, rest) = after_group(text)?;
                scan.rest = rest;
                scan.time(clock).or_else(|| scan.time_of_day(clock))?;
                match number(inner) {
                    Some(pid) => scan.head.pid = Some(pid),
                    None if is_thread(inner) => scan.head.thread = inner,
                    None => scan.head.tag = inner,
                }
            }
            Lead::Level => {
                let (level, rest) = level_with_mark(text, clock)?;
                scan.head.level = level;
                scan.rest = rest;
                scan.level_grouped = text.starts_with('[');
                let before = scan.rest;
                scan.separators();
                let mut timed = scan.time(clock).is_some();
                if !timed && !before.starts_with(':') && begins_with_time_of_day(scan.rest) {
                    // `INFO 12:00:00 message`. After a colon it may be a duration.
                    timed = scan.time_of_day(clock).is_some();
                }
                if let Some((group, rest)) = group(scan.rest)
                    && !timed
                {
                    // `INFO  [main] 2026-08-01 …`
                    scan.rest = rest.trim_start_matches(' ');
                    scan.head.thread = group;
                    timed = scan.time(clock).is_some();
                }
                // `[INFO 2026-08-01 12:00:00 main] …`
                let within = scan.level_grouped && group(text).is_none_or(|(inner, _)| !is_level(inner, true));
                scan.open |= timed && within;
                if !timed && let Some((seconds, rest)) = group(before).filter(|(seconds, _)| number(seconds).is_some())
                {
                    scan.head.add_tag(seconds);
                    scan.rest = rest;
                    scan.head.thread = "";
                } else if !timed {
                    scan.rest = before;
                    scan.head.thread = "";
                    // `WARNING:root:message`, Python's default format.
                    let named = before.strip_prefix(':').and_then(|rest| rest.split_once(':'));
                    match named.filter(|(name, _)| is_name(name)) {
                        Some((name, message)) => {
                            scan.head.logger = name;
                            scan.rest = message;
                        }
                        None => scan.rest = before.strip_prefix(':').unwrap_or(before),
                    }
                }
            }
        }
        Some(scan)
    }

    /// Returns the unparsed rest, without a closing bracket.
    pub(super) fn into_rest(self) -> &'t str {
        if self.open { self.rest.trim_start_matches([']', ')', '>', '"']) } else { self.rest }
    }

    /// Parses a timestamp, optionally after an opening bracket.
    fn time(&mut self, clock: &Clock<'_>) -> Option<()> {
        let inner = opened(self.rest);
        let (time, rest) = clock.read(inner)?;
        self.head.time = Some(time);
        self.open = inner.len() < self.rest.len();
        self.rest = rest;
        Some(())
    }

    /// Like [`Scan::time`], for a time of day without a date.
    fn time_of_day(&mut self, clock: &Clock<'_>) -> Option<()> {
        let inner = opened(self.rest);
        let (time, rest) = time_of_day(inner)?;
        self.head.time = clock.today(&time);
        self.open = inner.len() < self.rest.len();
        self.rest = rest;
        Some(())
    }

    /// Parses the remaining elements up to the message.
    pub(super) fn finish(mut self, layout: &Layout, clock: &Clock<'_>) -> Head<'t> {
        let (line, below) = self.rest.split_once('\n').unwrap_or((self.rest, ""));
        let whole = self.rest;
        self.rest = line;
        self.tabular = line.starts_with([',', ';']);
        self.separators();
        if self.head.level.is_empty() {
            self.find_level(layout, clock);
        }
        if self.head.level.is_empty() {
            self.program();
        }
        if self.head.level.is_empty()
            && let (word, after) = word(self.rest, self.open)
            && let Some((file, line @ Some(_))) = file_and_line(word)
        {
            // `main.go:12: message`
            self.head.file = file;
            self.head.line = line;
            self.rest = after;
        }
        if !self.head.level.is_empty() {
            self.level_after_component();
            self.colons_after_level();
            for _ in 0..ELEMENTS_MAX {
                let attached = self.rest.starts_with('[');
                self.separators();
                if !self.after_level(layout.named, attached) {
                    break;
                }
            }
        }
        self.separators();
        if self.head.logger.is_empty() && self.head.level.starts_with(|first: char| first.is_ascii_lowercase()) {
            // `[checkout] info: message`: loggers with lowercase levels have labels, not threads.
            let label = std::mem::take(&mut self.head.thread);
            self.head.add_tag(label);
        }
        let first = self.rest;
        let found_below = if self.head.level.is_empty() { level_below(below) } else { None };
        let (level, message) = found_below.unwrap_or(("", ""));
        if !level.is_empty() && is_place(first) {
            // `java.util.logging` puts the source location on the first line, and level and message on the next.
            self.head.logger = first;
            self.head.level = level;
            self.head.message = message;
        } else if first.is_empty() {
            self.head.message = below.trim_ascii();
        } else {
            let start = first.as_ptr() as usize - whole.as_ptr() as usize;
            self.head.message = whole[start..].trim_ascii_end();
        }
        self.head
    }

    /// Skips spaces and separators between elements.
    fn separators(&mut self) {
        loop {
            let text = self.rest.trim_start_matches([' ', '\t', '\u{a0}']);
            let next = match text.as_bytes() {
                [b']' | b')' | b'>' | b'"', ..] if self.open => {
                    self.open = false;
                    &text[1..]
                }
                [b'|', ..] => {
                    self.head.has_columns = true;
                    &text[1..]
                }
                [b',' | b';', ..] if self.tabular => &text[1..],
                [b'-', b'>', b' ', ..] => &text[2..],
                [b':' | b',' | b';', b' ' | b'\t', ..] => &text[1..],
                [b':' | b',', rest @ ..] if self.open || rest.is_empty() => &text[1..],
                [b'-', ..] => {
                    let after = text.trim_start_matches('-');
                    if !after.is_empty() && !after.starts_with([' ', '\t', ':']) {
                        self.rest = text;
                        return;
                    }
                    after
                }
                _ => {
                    self.rest = text;
                    return;
                }
            };
            self.rest = next;
        }
    }
}
