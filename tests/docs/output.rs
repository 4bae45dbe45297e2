//! Compares the output that a page shows with what its command prints.
//!
//! Words, counts and the order of lines must agree. Where the page has a time, an id or a measurement, any other of that
//! kind may stand. `…` omits text within a line, or any number of lines if it stands alone. Alignment does not count.

use std::sync::LazyLock;

use regex::Regex;

pub(crate) const OMISSION: &str = "…";

/// The kinds of values that differ from run to run.
const VARYING: [&str; 9] = [
    // An instant, also in the name of a backup.
    r"\d{4}-?\d\d-?\d\dT\d\d:?\d\d:?\d\d(?:\.\d+)?Z",
    // Unix time in seconds or nanoseconds.
    r"[12]\d{9}(?:\d{9}|\.\d+)?\b",
    // An elapsed or remaining time. One that was configured, such as `15m`, has no space.
    r"\d+(?:\.\d+)? (?:µs|ms|s|m|h|d)\b(?: \d+ [smh]\b)?",
    r"\d+(?: \d{3})* events?/s",
    // A size, which depends on the times and ids that it includes.
    r"\d+(?:\.\d+)? (?:[KMGT]?B|bytes)\b",
    // The number of a block, which is a part of the ids of its events.
    r"block \d+",
    // The version of the program.
    r"\d+\.\d+\.\d+(?:\+\d+)?",
    // The id of an event, whose node and epoch a page may shorten.
    r"[a-z2-7]{8,}(?:…|\.\w+)\.\d+\.[a-z]+\.\d+",
    r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}",
];

/// An address is compared, although it begins like a version.
const ADDRESS: &str = r"\d+(?:\.\d+){3}";
/// The alphabets of other ids: base 32, hexadecimal, and both in the id of an action.
const ID: &str = "^(?:[a-z2-7]{8,}|[0-9a-f]{8,}|[0-9A-F]{8,}|[0-9a-f]{16}[a-z2-7]{16})$";

fn regex(pattern: &str) -> Regex {
    Regex::new(pattern).expect("the pattern is valid")
}

/// Without a digit it could be a word, and without a letter a count.
fn is_id(word: &str) -> bool {
    static ALPHABETS: LazyLock<Regex> = LazyLock::new(|| regex(ID));
    ALPHABETS.is_match(word) && word.contains(char::is_numeric) && word.contains(char::is_alphabetic)
}

/// Returns what a line of a page accepts. The page decides what is an id, because a random one can look like a word.
fn pattern_of(line: &str) -> Regex {
    static TOKEN: LazyLock<Regex> =
        LazyLock::new(|| regex(&format!("{ADDRESS}|({})|[[:alnum:]]+|.", VARYING.join(")|("))));
    let mut pattern = String::new();
    for token in TOKEN.captures_iter(line) {
        let kind = (0..VARYING.len()).find(|kind| token.get(kind + 1).is_some());
        let part = match (kind, &token[0]) {
            (Some(kind), _) => VARYING[kind].to_owned(),
            (None, OMISSION) => ".*".to_owned(),
            (None, word) if is_id(word) => format!("[[:alnum:]]{{{}}}", word.len()),
            (None, text) => regex::escape(text),
        };
        pattern.push_str(&part);
    }
    regex(&format!("^{pattern}$"))
}

/// Returns the lines that are not blank. A page may wrap a line of JSON by indenting the rest.
fn lines_of(text: &str) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for line in text.lines().filter(|line| !line.trim().is_empty()) {
        match lines.last_mut() {
            Some(json) if json.starts_with("{\"") && line.starts_with(' ') => json.push_str(line.trim_start()),
            _ => lines.push(line.to_owned()),
        }
    }
    lines
}

fn unaligned(line: &str) -> String {
    line.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// A diff of the first lines of both sides.
#[derive(Clone, Default)]
struct Diff {
    missing: usize,
    extra: usize,
    text: String,
}

impl Diff {
    /// The better diff finds more of the page's lines.
    fn cost(&self) -> (usize, usize) {
        (self.missing, self.extra)
    }

    fn with(&self, sign: char, line: &str) -> Diff {
        Diff {
            missing: self.missing + usize::from(sign == '-'),
            extra: self.extra + usize::from(sign == '+'),
            text: format!("{}{sign} {line}\n", self.text),
        }
    }
}

/// Returns a diff, unless they agree. Only the page has the lines with `-`, and only the output those with `+`.
pub(crate) fn difference(shown: &str, printed: &str) -> Option<String> {
    let printed = lines_of(printed);
    // Entry N is the best diff between the shown lines so far and the first N printed ones.
    let mut best = vec![Diff::default()];
    for (count, line) in printed.iter().enumerate() {
        best.push(best[count].with('+', line));
    }
    for line in lines_of(shown) {
        best = if line.trim() == OMISSION { after_omission(&best) } else { after_line(&best, &line, &printed) };
    }
    best.pop().filter(|diff| diff.cost() != (0, 0)).map(|diff| diff.text)
}

fn after_omission(before: &[Diff]) -> Vec<Diff> {
    let best_up_to = |count: usize| before[..=count].iter().min_by_key(|diff| diff.cost());
    (0..before.len()).filter_map(best_up_to).map(|diff| diff.with(' ', OMISSION)).collect()
}

fn after_line(before: &[Diff], shown: &str, printed: &[String]) -> Vec<Diff> {
    let pattern = pattern_of(&unaligned(shown));
    let mut after = vec![before[0].with('-', shown)];
    for (count, line) in printed.iter().enumerate() {
        let mut candidates = vec![after[count].with('+', line), before[count + 1].with('-', shown)];
        if pattern.is_match(&unaligned(line)) {
            candidates.push(before[count].with(' ', shown));
        }
        after.extend(candidates.into_iter().min_by_key(Diff::cost));
    }
    after
}

#[test]
fn times_ids_measurements_and_alignment_may_differ() {
    for (shown, printed) in [
        ("at 2026-01-31T12:00:00.5Z.", "at 2027-02-01T01:02:03Z."),
        ("/backup/20261230T044129.649Z:", "/backup/20270101T000000.001Z:"),
        ("[1798620072.066,\"1798620071000000002\"]", "[1798620099,\"1798620099000000000\"]"),
        ("76 B in 0.2 s (4 events/s)", "1.1 KB in 1 m 3 s (1 072 events/s)"),
        ("wz5hd7gf  open", "abcdefgh open"),
        ("version 16b32dbe4d", "version 0123456789"),
        ("show yzc2gjf5….5.logs.16", "show abcdefghijklmnop.0a1b.12.logs.16"),
        ("0.2.0 in block 5", "0.3.0+5 in block 12"),
        ("  a   1\n\nb", "a 1\nb\n"),
        ("{\"a\":1,\n \"b\":2}", "{\"a\":1,\"b\":2}"),
    ] {
        assert_eq!(difference(shown, printed), None);
    }
}

#[test]
fn words_counts_and_lines_may_not_differ() {
    for (shown, printed) in [
        ("1 event accepted", "1 event rejected"),
        ("1 event", "11 event"),
        ("2 series", "3 series"),
        ("12345678 events", "12345679 events"),
        ("for 1h", "for 2h"),
        ("web-1", "web-2"),
        ("192.0.2.7", "192.0.3.7"),
        ("0.5", "015"),
        ("wz5hd7gf", "none"),
        ("until 2026-01-31T12:00:00Z", "until 3 s"),
        ("a\nb", "b\na"),
        ("a", "a\nwarning"),
        ("a", ""),
    ] {
        assert!(difference(shown, printed).is_some(), "{shown} accepts {printed}");
    }
}

#[test]
fn an_omission_covers_only_its_place() {
    assert_eq!(difference("a … d", "a b c d"), None);
    assert_eq!(difference("a\n…\nb\nc", "a\nb\nx\nb\nc"), None);
    assert_eq!(difference("…\na\n  …", "a"), None);
    assert!(difference("a …", "a b\nc").is_some());
    assert!(difference("a\n…\nb", "a\nb\nc").is_some());
}

#[test]
fn the_diff_marks_only_the_lines_that_differ() {
    let diff = difference("took 1 s\n2 events\ndone\n…", "took 9 s\n3 events\ndone\nbye");
    assert_eq!(diff.as_deref(), Some("  took 1 s\n- 2 events\n+ 3 events\n  done\n  …\n"));
}
