//! Parses the header of an event's first line: timestamp, level, and the other elements that loggers add.

use super::layout::{Layout, Lead, begins_with_time_of_day, opened, time_near_start};
use super::words::{
    GROUP_BYTES_MAX, after_group, after_words, any_level, file_and_line, group, is_class, is_domain, is_level, is_name,
    is_place, is_qualified, is_thread, level, level_below, level_with_mark, number, word,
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
    pub(super) pid: Option<i64>,
    pub(super) thread: &'t str,
    pub(super) logger: &'t str,
    pub(super) file: &'t str,
    pub(super) line: Option<i64>,
    pub(super) span: &'t str,
    pub(super) tag: &'t str,
    pub(super) message: &'t str,
}

impl Head<'_> {
    /// Returns the severity of the level.
    pub(super) fn severity(&self) -> Option<Severity> {
        // In ESPHome's `[C][wifi:1505]`, `C` means configuration, not critical.
        let is_component = || self.logger.rsplit_once(':').is_some_and(|(_, line)| number(line).is_some());
        if self.level == "C" && is_component() { Some(Severity::Info) } else { Severity::of_word(self.level) }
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
                if !timed && let Some((_, rest)) = group(before).filter(|(seconds, _)| number(seconds).is_some()) {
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
            self.head.tag = if self.head.tag.is_empty() { label } else { self.head.tag };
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
                [b'|', ..] => &text[1..],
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

    /// Parses up to the level, skipping a second timestamp, since collectors prepend their own.
    fn find_level(&mut self, layout: &Layout, clock: &Clock<'_>) {
        if let Some(words) = layout.level_after {
            return self.level_after(words);
        }
        let rest = self.rest;
        let open = self.open;
        let inner = opened(rest);
        let second = if self.head.time.is_some() { clock.read(inner) } else { None };
        if let Some((_, after)) = second {
            self.rest = after;
            self.open = inner.len() < rest.len();
            self.before_level();
            if self.head.level.is_empty() {
                self.rest = rest;
                self.open = open;
            }
            return;
        }
        self.before_level();
    }

    /// Parses the level after `words` words, for logs in which it is always there.
    fn level_after(&mut self, words: u8) {
        let before = (self.head.clone(), self.rest, self.open);
        for _ in 0..words {
            self.separators();
            let (word, after) = word(self.rest, self.open);
            match number(word) {
                Some(pid) if self.head.pid.is_none() => self.head.pid = Some(pid),
                _ if is_qualified(word) && self.head.logger.is_empty() => self.head.logger = word,
                _ if is_thread(word) && self.head.thread.is_empty() => self.head.thread = word,
                _ if self.head.tag.is_empty() => self.head.tag = word,
                _ => {}
            }
            self.rest = after;
        }
        self.separators();
        match any_level(self.rest, self.open) {
            Some((level, after)) => {
                self.level_grouped = self.rest.starts_with('[');
                self.head.level = level;
                self.rest = after;
            }
            None => (self.head, self.rest, self.open) = before,
        }
    }

    /// Parses `:shop.orders:message` and extra colons after a level.
    fn colons_after_level(&mut self) {
        let Some(after) = self.rest.strip_prefix("::").or_else(|| self.rest.strip_prefix(':')) else { return };
        if after.starts_with(' ') {
            return;
        }
        self.rest = after;
        let named = after.split_once(':').filter(|(name, rest)| is_name(name) && !rest.is_empty());
        if let Some((name, rest)) =
            named.filter(|(name, _)| self.head.logger.is_empty() && file_and_line(name).is_none())
        {
            self.head.logger = name;
            self.rest = rest;
        }
    }

    /// Parses up to the level. The elements before it count only if there is one.
    fn before_level(&mut self) {
        let head = self.head.clone();
        let rest = self.rest;
        let open = self.open;
        // `2026-08-01 12:00:00,123:INFO:main:started`
        let marked = rest.trim_start_matches(':');
        if marked.len() < rest.len() && level(marked, open).is_some_and(|(_, after)| after.starts_with(':')) {
            self.rest = marked;
        }
        for _ in 0..ELEMENTS_MAX {
            self.separators();
            if let Some((level, after)) = level(self.rest, self.open) {
                self.level_grouped = self.rest.starts_with('[');
                self.head.level = level;
                self.rest = after;
                self.number_after_level();
                return;
            }
            let read = self.element_before_level();
            if !self.head.level.is_empty() {
                return;
            }
            if !read {
                break;
            }
        }
        let pid = self.head.pid;
        self.head = head;
        self.rest = rest;
        self.open = open;
        // `[9001] message`: a bracketed number next to the time is a process id.
        if let Some((group, after)) = group(self.rest).filter(|(group, _)| pid.is_some() && number(group) == pid) {
            debug_assert!(!group.is_empty());
            self.head.pid = pid;
            self.rest = after;
        }
    }

    /// Parses one element between time and level.
    fn element_before_level(&mut self) -> bool {
        if let Some((inner, after)) = self.rest.strip_prefix('{').and_then(|rest| rest.split_once('}')) {
            match file_and_line(inner) {
                Some((file, line)) => {
                    self.head.file = file;
                    self.head.line = line;
                }
                None => self.head.tag = inner,
            }
            self.rest = after;
            return inner.len() <= GROUP_BYTES_MAX;
        }
        if let Some((inner, after)) = group(self.rest) {
            if let Some((thread, level)) = inner.rsplit_once('/').filter(|(_, level)| is_level(level, true)) {
                self.head.thread = thread;
                self.head.level = level;
                self.rest = after;
                return true;
            }
            let placed = inner.rsplit_once(':').and_then(|(name, line)| Some((name.trim_ascii(), number(line)?)));
            match number(inner) {
                Some(pid) if self.head.pid.is_none() => self.head.pid = Some(pid),
                // `[shop.orders     :128]`
                _ if placed.is_some_and(|(name, _)| is_qualified(name)) && self.head.logger.is_empty() => {
                    (self.head.logger, self.head.line) = placed.map_or(("", None), |(name, line)| (name, Some(line)));
                }
                _ if is_qualified(inner.trim_ascii()) && self.head.logger.is_empty() => {
                    self.head.logger = inner.trim_ascii();
                }
                _ if inner.contains([':', '=']) && self.head.tag.is_empty() => self.head.tag = inner,
                // `[AUTH]` is a tag.
                _ if inner.bytes().all(|byte| byte.is_ascii_uppercase()) && self.head.tag.is_empty() => {
                    self.head.tag = inner
                }
                _ if self.head.thread.is_empty() => self.head.thread = inner.trim_ascii(),
                _ => return false,
            }
            self.rest = after.strip_prefix(':').unwrap_or(after);
            return true;
        }
        let (word, after) = word(self.rest, self.open);
        let plain = word.trim_end_matches([':', ',']);
        let next = after.trim_start();
        // `queries: info: …`
        let in_front = word.ends_with(':') && any_level(next, false).is_some_and(|(_, after)| after.starts_with(": "));
        let marked = next.starts_with("- ") || next.starts_with(['|', '[', ':']) || self.open || in_front;
        let program = plain.strip_suffix(']').and_then(|plain| plain.split_once('['));
        if let Some((name, pid)) = program.filter(|(name, _)| is_name(name)) {
            self.head.logger = name;
            self.head.pid = number(pid.split(':').next().unwrap_or_default());
        } else if let Some(pid) = number(plain.trim_start_matches('#'))
            && self.head.pid.is_none()
        {
            self.head.pid = Some(pid);
        } else if after.starts_with('|') && self.head.tag.is_empty() && !is_qualified(plain) {
            // This could be a host, a thread or a logger.
            self.head.tag = plain;
        } else if self.head.logger.is_empty() && is_name(plain) && (marked || is_qualified(plain)) {
            self.head.logger = plain;
        } else if self.open && self.head.tag.is_empty() && !plain.is_empty() {
            self.head.tag = plain;
        } else {
            return false;
        }
        self.rest = after;
        true
    }

    /// Parses a process id after the level: `NOTICE[2217]`.
    fn number_after_level(&mut self) {
        if let Some((inner, after)) = group(self.rest)
            && self.rest.starts_with('[')
            && let Some(pid) = number(inner)
            && self.head.pid.is_none()
        {
            self.head.pid = Some(pid);
            self.rest = after;
            if let Some((tag, after)) = group(self.rest)
                && self.rest.starts_with('[')
            {
                self.head.tag = tag;
                self.rest = after;
            }
        }
    }

    /// Parses one element between level and message.
    fn after_level(&mut self, named: bool, attached: bool) -> bool {
        // An empty diagnostic context.
        if let Some(after) = self.rest.strip_prefix("[] ") {
            self.rest = after;
            return true;
        }
        if let Some((inner, after)) = group(self.rest) {
            // Loggers pad names, and write bracketed elements without spaces between them.
            let element = attached || inner.ends_with(' ');
            let inner = inner.trim_ascii();
            return self.named_group(inner, after, element)
                || self.group_after_level(inner, after)
                || element && self.logger_group(inner, after);
        }
        let (word, after) = word(self.rest, self.open);
        let next = after.trim_start_matches([' ', '\t']);
        if let Some((file, line)) = file_and_line(word)
            && self.head.file.is_empty()
        {
            self.head.file = file;
            self.head.line = line;
            self.rest = after;
            return true;
        }
        if self.head.pid.is_none() && next.starts_with("--- ") && number(word).is_some() {
            self.head.pid = number(word);
            self.rest = after;
            return true;
        }
        if !self.head.logger.is_empty() || !self.head.file.is_empty() {
            return false;
        }
        // Flask: `WARNING in views: message`
        let module = || next.split_once(": ").filter(|(name, _)| is_name(name));
        if word == "in"
            && let Some((name, after)) = module()
        {
            self.head.logger = name;
            self.rest = after;
            return true;
        }
        if named
            && let Some((span, after)) = self.rest.split_once("}: ")
            && word.contains('{')
        {
            self.head.span = &self.rest[..=span.len()];
            self.rest = after;
            return true;
        }
        let name = word.strip_suffix(':').unwrap_or(word);
        let marked = next.starts_with(": ") || next.starts_with("- ") || next.starts_with('|') || self.open;
        let fits = marked
            || next.is_empty() && is_qualified(name)
            || name.len() < word.len() && (named || is_qualified(name))
            || is_class(name) && !next.is_empty()
            || is_qualified(name) && next.starts_with('[');
        // In the brackets of Rust's `env_logger`, `main` is a module.
        if marked && is_thread(name) && self.head.thread.is_empty() && (!self.open || self.level_grouped) {
            self.head.thread = name;
            self.rest = after;
            return true;
        }
        let is_logger = fits && is_name(name);
        if is_logger {
            let line = name.rsplit_once(':').and_then(|(class, line)| Some((class, number(line)?)));
            (self.head.logger, self.head.line) = line.map_or((name, None), |(class, line)| (class, Some(line)));
            self.rest = after;
        }
        is_logger
    }

    /// Parses a bracketed source location, or a logger recognized by its name or context.
    fn named_group(&mut self, inner: &'t str, after: &'t str, element: bool) -> bool {
        // `[queue.c:128:push]`
        let place = file_and_line(inner).or_else(|| file_and_line(inner.rsplit_once(':')?.0));
        if let Some((file, line @ Some(_))) = place
            && self.head.file.is_empty()
        {
            self.head.file = file;
            self.head.line = line;
            self.rest = after;
            return true;
        }
        let styled = element || self.level_grouped || !self.head.thread.is_empty();
        // `[core:shop]` is a key and its value.
        let is_module = is_qualified(inner) && (inner.contains('.') || inner.contains("::")) && !is_domain(inner);
        (is_class(inner) || styled && is_module) && self.logger_group(inner, after)
    }

    fn logger_group(&mut self, inner: &'t str, after: &'t str) -> bool {
        let is_logger = is_name(inner) && !is_thread(inner) && self.head.logger.is_empty();
        if is_logger {
            self.head.logger = inner;
            self.grouped = true;
            self.rest = after;
        }
        is_logger
    }

    /// Parses a bracketed thread, class or number that is followed by more header elements.
    fn group_after_level(&mut self, inner: &'t str, after: &'t str) -> bool {
        let next = after.trim_start_matches(' ');
        let separated = next.starts_with("- ") || after.starts_with(" : ");
        if !self.head.logger.is_empty() && !separated {
            // `[org.jboss.as] (main) message`. Other brackets after a logger are part of the message.
            let is_thread = self.grouped && self.rest.starts_with('(') && self.head.thread.is_empty();
            if is_thread {
                self.head.thread = inner;
                self.rest = after;
            }
            return is_thread;
        }
        let (word, after_word) = word(next, false);
        let padded = after_word.trim_start().starts_with(": ") || after_word.trim_start().starts_with("- ");
        let is_package = |name: &str| is_qualified(name) && name.matches('.').count() > 1;
        let followed = separated
            || next.starts_with(['[', '('])
            || is_class(word.trim_end_matches(':'))
            || word.strip_suffix(':').is_some_and(is_package)
            || file_and_line(word).is_some()
            || padded && is_name(word);
        // Erlang's processes: `<0.692.0>`
        let is_process = self.rest.starts_with('<') && inner.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.');
        let is_thread = is_thread(inner) && !inner.contains(' ') && self.head.thread.is_empty();
        if !followed && !is_process && !is_thread {
            return false;
        }
        if is_package(inner) && self.head.logger.is_empty() {
            self.head.logger = inner;
            self.grouped = true;
        } else if self.head.tag.is_empty() && (inner.contains(": ") || inner.contains('=')) {
            self.head.tag = inner;
        } else if self.head.thread.is_empty() {
            self.head.thread = inner;
        } else if self.head.tag.is_empty() && inner.contains([' ', ':']) {
            self.head.tag = inner;
        } else if self.head.tag.is_empty() {
            // Of two names, the one next to the logger is the thread.
            self.head.tag = std::mem::replace(&mut self.head.thread, inner);
        } else if self.head.span.is_empty() && !separated {
            self.head.span = inner;
        } else {
            return false;
        }
        self.rest = after;
        true
    }
}
