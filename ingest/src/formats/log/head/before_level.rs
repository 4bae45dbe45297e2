//! Parses the elements of a header from the timestamp up to the level.

use super::{ELEMENTS_MAX, Scan};
use crate::formats::log::layout::{Layout, opened};
use crate::formats::log::marked::Marked;
use crate::formats::log::words::{
    GROUP_BYTES_MAX, any_level, file_and_line, group, is_level, is_name, is_plain_word, is_qualified, is_thread, level,
    number, program, word,
};
use crate::time::prefix::Clock;

impl Scan<'_> {
    /// Parses up to the level, skipping a second timestamp, since collectors prepend their own.
    pub(super) fn find_level(&mut self, layout: &Layout, clock: &Clock<'_>) {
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
            } else {
                self.head.inner_time = &inner[..inner.len() - after.len()];
            }
            return;
        }
        self.before_level();
        if self.head.level.is_empty() && !self.open {
            self.up_to_marked_level();
        }
    }

    /// Parses a header of unknown elements, if a level that is set off from the text ends it.
    fn up_to_marked_level(&mut self) {
        let Some(marked) = Marked::find(self.rest) else { return };
        if !marked.ends_header {
            self.head.level_in_message = marked.level;
            return;
        }
        for element in marked.elements() {
            let is_logger = self.head.logger.is_empty() && is_plain_word(element) && !is_thread(element);
            if is_logger { self.head.logger = element } else { self.head.add_word(element) }
        }
        self.head.level = marked.level;
        self.rest = marked.after;
    }

    /// Parses a program as syslog writes it: `app[web.1]:`, `shop[412:77]`.
    pub(super) fn program(&mut self) {
        let (word, after) = word(self.rest, self.open);
        // Without any colon, `items[3]` is part of the message.
        if let Some((name, instance)) = program(word.trim_end_matches(':'))
            && word.contains(':')
        {
            self.head.add_program(name, instance);
            self.rest = after;
        }
    }

    /// Parses the level after `words` words, for logs in which it is always there.
    fn level_after(&mut self, words: u8) {
        let before = (self.head.clone(), self.rest, self.open);
        for _ in 0..words {
            self.separators();
            let (word, after) = word(self.rest, self.open);
            self.head.add_word(word);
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
                Some((file, line)) if !self.head.has_place() => {
                    self.head.file = file;
                    self.head.line = line;
                }
                _ => self.head.add_tag(inner),
            }
            self.rest = after;
            return inner.len() <= GROUP_BYTES_MAX;
        }
        if let Some((inner, after)) = group(self.rest) {
            if let Some((thread, level)) = inner.rsplit_once('/').filter(|(_, level)| is_level(level, true)) {
                let earlier = std::mem::replace(&mut self.head.thread, thread);
                self.head.add_tag(earlier);
                self.head.level = level;
                self.rest = after;
                return true;
            }
            let placed = inner.rsplit_once(':').and_then(|(name, line)| Some((name.trim_ascii(), number(line)?)));
            match number(inner) {
                Some(pid) if self.head.pid.is_none() => self.head.pid = Some(pid),
                // `[shop.orders     :128]`
                _ if placed.is_some_and(|(name, _)| is_qualified(name))
                    && self.head.logger.is_empty()
                    && !self.head.has_place() =>
                {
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
        if let Some((name, instance)) = program(plain)
            && self.head.program.is_empty()
        {
            let earlier = std::mem::replace(&mut self.head.logger, name);
            self.head.add_tag(earlier);
            self.head.add_program(name, instance);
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
                self.head.add_tag(tag);
                self.rest = after;
            }
        }
    }
}
