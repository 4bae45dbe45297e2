//! Detects lines that continue the previous event, such as the stack trace of an exception.
//!
//! An indented line always continues it. Others are recognised by each runtime's format:
//!
//! - Java, Kotlin, .NET: `Caused by:`, `Suppressed:`, `at …`, `... 12 more`, `--- End of …`; the line with the
//!   exception's name (`java.io.IOException: …`) if it directly follows a message;
//! - Python: `Traceback (most recent call last):` up to the first unindented line, including chained tracebacks;
//! - Go: `goroutine 1 [running]:` and the calls below it, with or without a preceding `panic:`;
//! - Rust: the message after `panicked at`, `stack backtrace:`; Node: the bracket that closes an indented block.
//!
//! A trace is an event of its own if a runtime printed it for a crash, or if the line before it is routine.

use crate::Severity;
use crate::formats::log::level_among_first_words;

/// How runtimes and shells begin the report of a crash.
const CRASHES: [&str; 13] = [
    "# A fatal error has been detected",
    "Aborted (core dumped)",
    "Bus error (core dumped)",
    "Exception in thread ",
    "FATAL ERROR: ",
    "Fatal Python error: ",
    "Illegal instruction (core dumped)",
    "Segmentation fault",
    "Unhandled Exception: ",
    "Unhandled exception. ",
    "fatal error: ",
    "panic: ",
    "terminate called ",
];
/// Parts of words with which a message of any level introduces a trace.
const TROUBLE: [&str; 12] =
    ["err", "exception", "fail", "trace", "stack", "unable", "not", "n't", "retry", "caught", "ignor", "timeout"];

/// Returns whether a text begins like a stack trace.
pub(crate) fn is_trace(text: &str) -> bool {
    let line = text.lines().next().unwrap_or_default();
    is_crash(line) || is_traceback(line) || names_exception(line)
}

/// Returns whether `line` begins a stack trace that has nothing to do with the `event` before it.
pub(crate) fn is_unrelated(line: &str, event: &[u8]) -> bool {
    if is_crash(line) {
        return !event.trim_ascii_end().ends_with(b":");
    }
    if !is_trace(line) || event.contains(&b'\n') {
        return false;
    }
    let message = crate::text::plain(event);
    let is_routine = match level_among_first_words(&message) {
        Some(Severity::Info) => true,
        // Caught exceptions are often logged at these levels. Only Python prints a crash in the same way.
        Some(Severity::Trace | Severity::Debug) => is_traceback(line),
        _ => false,
    };
    let message = message.trim_end().to_ascii_lowercase();
    is_routine && !message.ends_with(':') && !TROUBLE.iter().any(|word| message.contains(word))
}

fn is_crash(line: &str) -> bool {
    CRASHES.iter().any(|start| line.starts_with(start)) || is_rust_panic(line)
}

/// State after the event's lines so far.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum TraceState {
    /// A single message line.
    #[default]
    Message,
    /// The first or second line named an exception.
    Thrown,
    /// Indented lines.
    Below,
    /// One more unindented line is expected: the last line of a Python traceback, or a Rust panic message.
    OneMore,
    /// Goroutine stacks.
    Go,
}

/// Tracks the lines of one event.
#[derive(Default)]
pub(crate) struct Traces {
    place: TraceState,
}

impl Traces {
    /// Starts a new event with this line.
    pub(crate) fn begin(&mut self, line: &str) {
        self.place = match line {
            _ if is_indented(line) => TraceState::Below,
            _ if is_traceback(line) || is_rust_panic(line) => TraceState::OneMore,
            _ if line.starts_with("panic: ") || line.starts_with("fatal error: ") || is_goroutine(line) => {
                TraceState::Go
            }
            _ if names_exception(line) => TraceState::Thrown,
            _ => TraceState::Message,
        };
    }

    /// Returns whether the next line belongs to the current event.
    pub(crate) fn goes_on(&mut self, line: &str) -> bool {
        let next = if is_indented(line) { Some(self.indented()) } else { self.flush_left(line) };
        self.place = next.unwrap_or(self.place);
        next.is_some()
    }

    /// Like [`Traces::goes_on`], but any other line begins an event.
    pub(crate) fn follow(&mut self, line: &str) -> bool {
        let goes_on = self.goes_on(line);
        if !goes_on {
            self.begin(line);
        }
        goes_on
    }

    fn indented(&self) -> TraceState {
        match self.place {
            TraceState::Message | TraceState::Thrown => TraceState::Below,
            place => place,
        }
    }

    fn flush_left(&self, line: &str) -> Option<TraceState> {
        if is_traceback(line) {
            return Some(TraceState::OneMore);
        }
        if is_goroutine(line) {
            return Some(TraceState::Go);
        }
        if is_below(line) {
            return Some(TraceState::Below);
        }
        match self.place {
            TraceState::OneMore => Some(TraceState::Below),
            TraceState::Go if is_go_call(line) => Some(TraceState::Go),
            TraceState::Message if names_exception(line) => Some(TraceState::Thrown),
            TraceState::Below if is_closing(line) => Some(TraceState::Below),
            _ => None,
        }
    }
}

fn is_indented(line: &str) -> bool {
    line.starts_with([' ', '\t'])
}

fn is_traceback(line: &str) -> bool {
    line.starts_with("Traceback (most recent call last)")
}

fn is_rust_panic(line: &str) -> bool {
    line.starts_with("thread '") && line.contains("panicked at ") && line.ends_with(':')
}

fn is_goroutine(line: &str) -> bool {
    line.strip_prefix("goroutine ")
        .is_some_and(|rest| rest.starts_with(|c: char| c.is_ascii_digit()) && rest.contains('['))
}

fn is_go_call(line: &str) -> bool {
    let begins = ["created by ", "[signal ", "exit status ", "panic: ", "runtime stack:", "..."];
    begins.iter().any(|begin| line.starts_with(begin)) || (line.ends_with(')') && line.contains('('))
}

/// Returns whether the line can only be part of a stack trace.
fn is_below(line: &str) -> bool {
    const BEGINS: [&str; 7] = [
        "Caused by:",
        "Suppressed:",
        "--- End of ",
        "During handling of the above exception",
        "The above exception was the direct cause",
        "stack backtrace:",
        "note: run with `RUST_BACKTRACE",
    ];
    let elided = |rest: &str| rest.ends_with("more") || rest.ends_with("omitted");
    BEGINS.iter().any(|begin| line.starts_with(begin))
        || line.strip_prefix("at ").is_some_and(|rest| rest.contains(['(', ':']))
        || line.strip_prefix("... ").is_some_and(elided)
}

/// `java.io.IOException: …`, `System.ArgumentException`, `requests.exceptions.ConnectionError: …`
fn names_exception(line: &str) -> bool {
    let end = line.find([':', ' ']).unwrap_or(line.len());
    let name = &line[..end];
    let dotted = name.contains('.')
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'.' | b'_' | b'$'));
    let ends = ["Exception", "Error", "Throwable"].iter().any(|kind| name.ends_with(kind));
    dotted && ends && !line[end..].starts_with(' ')
}

/// Matches a line that closes an indented block, such as `}` or `],`.
fn is_closing(line: &str) -> bool {
    matches!(line.trim_end_matches([',', ';']), "}" | "]" | ")")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Counts the events in `text`.
    fn events(text: &str) -> usize {
        let mut traces = Traces::default();
        let mut count = 0;
        for line in text.lines().filter(|line| !line.is_empty()) {
            if count == 0 || !traces.goes_on(line) {
                traces.begin(line);
                count += 1;
            }
        }
        count
    }

    #[test]
    fn traces_of_many_runtimes_are_one_event_and_their_neighbours_are_others() {
        for (runtime, trace) in [
            (
                "java",
                "ERROR pool-1 could not pay\njava.lang.IllegalStateException: no money\n\tat shop.Pay.run(Pay.java:12)\nCaused by: java.io.IOException: gone\n\tat shop.Bank.call(Bank.java:7)\n\t... 12 more",
            ),
            (
                "dotnet",
                "fail: Shop[0]\nSystem.InvalidOperationException: no\n ---> System.IO.IOException: x\n   at Shop.Pay()\n   --- End of inner exception stack trace ---\n--- End of stack trace from previous location ---\n   at Shop.Main()",
            ),
            (
                "python",
                "ERROR could not pay\nTraceback (most recent call last):\n  File \"a.py\", line 1, in <module>\n    pay()\nKeyError: 'x'\n\nDuring handling of the above exception, another exception occurred:\n\nTraceback (most recent call last):\n  File \"a.py\", line 3\nValueError: y",
            ),
            (
                "go",
                "panic: runtime error: index out of range [5] with length 3\n\ngoroutine 1 [running]:\nmain.pay(...)\n\t/srv/main.go:8\nmain.main()\n\t/srv/main.go:4 +0x1d\ncreated by main.start in goroutine 7\n\t/srv/main.go:2\nexit status 2",
            ),
            ("ruby", "pay.rb:3:in 'pay': no money (RuntimeError)\n\tfrom pay.rb:9:in '<main>'"),
            (
                "rust",
                "thread 'main' panicked at src/main.rs:2:5:\nno money\nstack backtrace:\n   0: rust_begin_unwind\nnote: run with `RUST_BACKTRACE=full` for more",
            ),
            ("node", "Error: no money\n    at pay (/srv/pay.js:1:2) {\n  code: 'EMPTY'\n}"),
        ] {
            assert_eq!(events(trace), 1, "{runtime}");
            assert_eq!(events(&format!("before\nnow\n{trace}\nafter\nat last")), 5, "{runtime}");
        }
    }

    #[test]
    fn two_exceptions_printed_one_after_another_are_two() {
        assert_eq!(events("java.lang.A$Error: x\n\tat a(b.java:1)\njava.lang.BException: y\n\tat a(b.java:1)"), 2);
        assert_eq!(events("a.b.CException: x\na.b.CException: y"), 2);
        assert_eq!(events("plain\nfoo.Error happened\nat least (so it is)"), 2);
    }
}
