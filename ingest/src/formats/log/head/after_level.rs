//! Parses the elements of a header between the level and the message.

use super::Scan;
use crate::formats::log::marked::{is_ambiguous_level, is_usual_level};
use crate::formats::log::words::{
    file_and_line, group, is_class, is_domain, is_level, is_name, is_qualified, is_thread, level, number, word,
};

impl<'t> Scan<'t> {
    /// Parses the real level if what seemed to be one is the name of a component: `[Alert] [INFO]`.
    pub(super) fn level_after_component(&mut self) {
        let first = self.head.level;
        if !self.level_grouped || !is_ambiguous_level(first) || matches!(first, "TRACE" | "trace") {
            return;
        }
        let rest = self.rest.trim_start_matches(' ');
        if let Some((second, after)) = level(rest, self.open)
            && second.len() > 2
            && is_usual_level(second)
            && is_level(second, rest.starts_with('['))
        {
            self.head.add_tag(first);
            self.head.level = second;
            self.rest = after;
        }
    }

    /// Parses `:shop.orders:message` and extra colons after a level.
    pub(super) fn colons_after_level(&mut self) {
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

    /// Parses one element between level and message.
    pub(super) fn after_level(&mut self, named: bool, attached: bool) -> bool {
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
            && !self.head.has_place()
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
            && self.head.span.is_empty()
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
            || after.starts_with('\t') && next.split('\t').next().and_then(file_and_line).is_some()
            || is_class(name) && !next.is_empty()
            || is_qualified(name) && next.starts_with('[');
        let line = name.rsplit_once(':').and_then(|(class, line)| Some((class, number(line)?)));
        // In the brackets of Rust's `env_logger`, `main` is a module.
        if marked
            && line.is_none()
            && is_thread(name)
            && self.head.thread.is_empty()
            && (!self.open || self.level_grouped)
        {
            self.head.thread = name;
            self.rest = after;
            return true;
        }
        // `started | org.example.Broker | main` is a message of one word.
        let last_columns = next.strip_prefix("| ").and_then(|columns| columns.split_once(" | "));
        let is_message = last_columns.is_some_and(|(class, last)| is_class(class) && is_name(last) && is_thread(last));
        let is_logger = fits && is_name(name) && !is_message;
        if is_logger {
            (self.head.logger, self.head.line) = line.map_or((name, None), |(class, line)| (class, Some(line)));
            self.rest = after;
        }
        is_logger
    }

    /// Parses a bracketed source location, or a logger recognized by its name or context.
    fn named_group(&mut self, inner: &'t str, after: &'t str, element: bool) -> bool {
        // `[queue.c:128:push]`
        let (place, function) = match inner.rsplit_once(':') {
            Some((place, function)) if file_and_line(inner).is_none() => (place, function),
            _ => (inner, ""),
        };
        if let Some((file, line @ Some(_))) = file_and_line(place)
            && !self.head.has_place()
        {
            self.head.function = function;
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
