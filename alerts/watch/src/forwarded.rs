//! Matches events against rules, including raw lines that agents forward unparsed in `message`.
//!
//! Such a line was stored unchanged, because its source does not read lines. For rules that name a log source it is
//! also parsed like a line of a file, into a record that is never stored.

use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock};

use vigil_detect::{LogSource, Match, Rule, RuleKind, RuleNumber, RuleSet, Scratch};
use vigil_ingest::{Batch, Decoder, DecoderConfig, Event, Format, Pipeline, StageContext};
use vigil_model::tree::{Content, Entry, Node};
use vigil_model::{Class, Record, RecordBuilder, Records, Value};
use vigil_query::{FieldTest, Filter, Matcher, Pattern};

const MESSAGE: &str = "message";
/// Fields whose presence shows that a Windows event or an access line was already parsed at ingest.
const PARSED: [&str; 2] = ["Channel", "http.request.method"];
/// Prefixes of lines that are worth parsing. An ordinary message fails to match within its first words.
const LINE_PREFIXES: [&str; 9] = [
    r#"\{ *""#,                                       // JSON
    r"<[0-9]{1,3}>",                                  // syslog
    r"[A-Z][a-z]{2} [ 0-9]?[0-9] [0-9]{2}:",          // a syslog file
    r"[0-9-]{10}T[^ ]+ [^ ]+ [^ ]+: ",                // the same with ISO times
    r#"([^ ]+ ){3,4}\[[^\]]+\] ""#,                   // access logs
    r"[0-9/]{10} [0-9:]{8} \[|\[([A-Z][a-z]{2} ){2}", // error logs of nginx and Apache
    r"[0-9]{10}\.[0-9]{3} ",                          // Squid
    r"[0-9]{2}-[A-Z][a-z]{2}-[0-9]{4} ",              // BIND
    r"CEF:|LEEF:|date=",                              // appliances
];
/// Names that agents use for the id that every Windows event has.
const EVENT_IDS: [&str; 3] = ["EventID", "eventID", "event_id"];
/// Maximum number of events taken from one message, which may be a list. Each gets a copy of the stored fields.
pub const EVENTS_MAX: usize = 256;

static UNPARSED: LazyLock<Matcher> = LazyLock::new(|| Matcher::new(&unread()));
/// `[normalise, scrub: off]`: the stored line was already scrubbed according to its source's settings.
static NORMALISE: LazyLock<Arc<Pipeline>> = LazyLock::new(|| {
    let node = |content| Node { at: Default::default(), content };
    let scalar = |text: &str| node(Content::Scalar(text.to_owned()));
    let off = Entry { key: "scrub".to_owned(), at: Default::default(), value: scalar("off") };
    let stages = node(Content::List(vec![scalar("normalise"), node(Content::Map(vec![off]))]));
    Arc::new(Pipeline::read(&stages, &mut StageContext::bare()))
});

/// Returns a filter for stored events whose message may be an unparsed line.
pub fn unread() -> Filter {
    let pattern = Pattern::built_in(&format!("^({})", LINE_PREFIXES.join("|"))).expect("the pattern is valid");
    let unparsed = PARSED.iter().map(|name| Filter::field(name, FieldTest::Exists).negated());
    unparsed.fold(Filter::All, Filter::and).and(Filter::field(MESSAGE, FieldTest::Regex(pattern))).with_literal_fields()
}

/// Returns whether the rule names a log source, and so is also matched against parsed lines.
pub fn names_source(rule: &Rule) -> bool {
    source_of(rule).is_some_and(|source| *source != LogSource::default())
}

/// Returns a rule that matches every event of this rule's source.
pub fn whole_source(rule: &Rule) -> Option<Rule> {
    let kind = RuleKind::Match(Match { source: rule.source_and_filter()?.0.clone(), filter: Filter::All, alone: true });
    Some(Rule { kind, ..rule.clone() })
}

/// Parses the events in the message, each with the time and the other fields of `stored`. Returns `None` unless it is
/// an unparsed line.
pub fn parse(stored: &Record<'_>) -> Option<Records> {
    Parser::new().parse(stored)
}

/// Buffers that are reused across lines.
struct Parser {
    batch: Batch,
    fields: RecordBuilder,
    /// Lines that cannot be Windows events are skipped.
    windows_only: bool,
    /// Whether the last message had more events than were taken.
    has_cut: bool,
}

impl Parser {
    fn new() -> Parser {
        Parser { batch: Batch::new(Class::Logs), fields: RecordBuilder::new(), windows_only: false, has_cut: false }
    }

    fn parse(&mut self, stored: &Record<'_>) -> Option<Records> {
        self.has_cut = false;
        // `Channel` is among the first names of a record, so a Windows event is not searched for its message.
        if stored.get(PARSED[0]).is_some() || !UNPARSED.matches(stored) {
            return None;
        }
        let Value::Str(line) = stored.get(MESSAGE)? else { return None };
        if self.windows_only && !EVENT_IDS.iter().any(|name| line.contains(name)) {
            return None;
        }
        let Parser { batch, fields, .. } = self;
        let time = stored.time();
        let mut decoder = Decoder::new(DecoderConfig { pipeline: Arc::clone(&NORMALISE), ..DecoderConfig::default() });
        decoder.feed(line.as_bytes(), time, batch);
        decoder.settle(time, batch);
        let format = decoder.format();
        if format == Format::Lines {
            // The batch must be empty for the next line.
            batch.take_rest();
            return None;
        }
        decoder.finish(time, batch);
        let chunks = batch.take_rest();
        let mut events = Records::new();
        let mut all = chunks.iter().flat_map(|records| records.iter().flatten());
        for parsed in all.by_ref().take(EVENTS_MAX) {
            fields.clear();
            // Text inside an event must not choose its log source or replace a stored field. Of two fields with one
            // name, the later wins.
            let of_line = parsed.fields().filter(|(name, _)| !name.starts_with("logsource."));
            of_line.for_each(|(name, value)| fields.push(name, value));
            if may_be_decoded(&parsed, line) {
                Pipeline::usual().scrub(&mut Event { fields, time, time_assumed: true, now: time });
            }
            // Next to the fields of a Beat, `process.name` alone does not identify syslog.
            if format == Format::Syslog
                && let Some(program) = parsed.get("process.name")
            {
                fields.push("log.syslog.appname", program);
            }
            stored.fields().filter(|(name, _)| *name != MESSAGE).for_each(|(name, value)| fields.push(name, value));
            if events.push(fields, time, stored.time_assumed()).is_err() {
                break;
            }
        }
        self.has_cut = all.next().is_some();
        Some(events)
    }
}

/// Returns whether `normalise` may have decoded text that scrubbing could not read in the line: the XML of a Windows
/// event, or the hexadecimal arguments of an audit record.
fn may_be_decoded(parsed: &Record<'_>, line: &str) -> bool {
    let command = parsed.get("process.command_line").and_then(|value| value.as_str());
    parsed.get("EventID").is_some() || command.is_some_and(|command| !line.contains(command))
}

/// A rule set with the per-thread state needed to match events against it.
pub struct RuleEvaluator {
    set: RuleSet,
    scratch: Scratch,
    /// One rule per named log source, which matches all events of that source.
    sources: (RuleSet, Scratch),
    parser: Option<Parser>,
    found: Vec<RuleNumber>,
}

impl RuleEvaluator {
    pub fn new(set: RuleSet) -> RuleEvaluator {
        let naming = set.rules().iter().filter(|rule| names_source(rule));
        let named: BTreeMap<&LogSource, &Rule> = naming.filter_map(|rule| Some((source_of(rule)?, rule))).collect();
        let windows_only = named.keys().all(|source| source.product.as_deref() == Some("windows"));
        let parser = (!named.is_empty()).then(|| Parser { windows_only, ..Parser::new() });
        let sources =
            (RuleSet::new(named.into_values().filter_map(whole_source).collect::<Vec<_>>()), Scratch::default());
        RuleEvaluator { set, scratch: Scratch::default(), sources, parser, found: Vec::new() }
    }

    /// See [`RuleSet::tuned`].
    pub(crate) fn tune<'r>(&mut self, sample: impl Iterator<Item = Record<'r>>) {
        self.set = self.set.tuned(sample);
    }

    /// Whether the message of the last event had more events than the rules have seen.
    pub(crate) fn has_cut_last(&self) -> bool {
        self.parser.as_ref().is_some_and(|parser| parser.has_cut)
    }

    /// Calls `take` once for each rule that matches the event, with the record that it matched. If a parsed record
    /// belongs to a rule's source, only the parsed records count, because the stored one lacks the fields that the rule
    /// excludes or groups by.
    pub fn each<'s>(&'s mut self, stored: Record<'_>, mut take: impl FnMut(&'s Rule, Record<'_>)) {
        let rules = self.set.rules();
        let parsed = self.parser.as_mut().and_then(|parser| parser.parse(&stored));
        let events = || parsed.iter().flat_map(|events| events.iter().flatten());
        self.found.clear();
        for event in events() {
            for number in self.set.matches(&event, &mut self.scratch) {
                let rule = &rules[number.0 as usize];
                if names_source(rule) && !self.found.contains(number) {
                    self.found.push(*number);
                    take(rule, event);
                }
            }
        }
        let (sources, scratch) = &mut self.sources;
        for number in self.set.matches(&stored, &mut self.scratch) {
            let rule = &rules[number.0 as usize];
            let is_source = |whole: &RuleNumber| source_of(&sources.rules()[whole.0 as usize]) == source_of(rule);
            let is_decided = self.found.contains(number)
                || names_source(rule) && events().any(|event| sources.matches(&event, scratch).iter().any(is_source));
            if !is_decided {
                take(rule, stored);
            }
        }
    }
}

fn source_of(rule: &Rule) -> Option<&LogSource> {
    rule.source_and_filter().map(|(source, _)| source)
}

#[cfg(test)]
mod tests {
    use vigil_model::Timestamp;

    use super::*;

    const SYSLOG: &str = "Aug  1 10:00:00 web1 shop[8]: KeyError token=evil12345";

    fn stored(message: &str) -> Records {
        let mut fields = RecordBuilder::new();
        let mut stored = Records::new();
        fields.push(MESSAGE, Value::Str(message));
        stored.push(&mut fields, Timestamp(1_800_000_000_000_000_000), true).expect("a record");
        stored
    }

    /// Returns the field `name` of each record that a rule matches when `line` is stored as `message`.
    fn matched(source: &str, detection: &str, line: &str, name: &str) -> Vec<String> {
        let text = format!("title: t\nid: t\nlogsource: {{{source}}}\ndetection: {{{detection}}}\n");
        let (rules, refused) = vigil_detect::read("t.yml", &text);
        assert!(refused.is_empty(), "{text}");
        let mut found = Vec::new();
        RuleEvaluator::new(RuleSet::new(rules)).each(stored(line).get(0).expect("a record"), |_, record| {
            found.push(record.get(name).map(|value| value.to_string()).unwrap_or_default());
        });
        found
    }

    #[test]
    fn the_parsed_record_decides() {
        let unless = |program| format!("k: [KeyError], f: {{process.name: {program}}}, condition: k and not f");
        assert!(matched("product: python", &unless("shop"), SYSLOG, "process.name").is_empty());
        assert_eq!(matched("product: python", &unless("till"), SYSLOG, "process.name"), ["shop"]);
    }

    #[test]
    fn only_decoded_text_is_scrubbed_again() {
        assert_eq!(matched("product: python", "k: [token=evil12345], condition: k", SYSLOG, "process.name"), ["shop"]);
        // The last argument is `--password=tulip x`.
        let line = "Aug  1 10:00:00 web1 audispd[8]: type=EXECVE msg=audit(1600000000.500:7): argc=2 a0=\"sh\" \
                    a1=2D2D70617373776F72643D74756C69702078";
        let found =
            matched("service: auditd", "k: {type: EXECVE}, condition: k", line, "process.command_line").concat();
        assert!(found.contains("--password=") && !found.contains("tulip"), "{found}");
    }

    #[test]
    fn a_message_with_too_many_events_is_noticed() {
        let mut parser = Parser::new();
        let cuts = [EVENTS_MAX + 1, EVENTS_MAX].map(|events| {
            let message = "{\"user\":\"ada\"}\n".repeat(events);
            let parsed = parser.parse(&stored(&message).get(0).expect("a record")).expect("it is JSON");
            (parsed.len(), parser.has_cut)
        });
        assert_eq!(cuts, [(EVENTS_MAX, true), (EVENTS_MAX, false)]);
    }

    #[test]
    fn windows_rules_alone_still_see_a_forwarded_windows_event() {
        let line = r#"{"Channel":"Security","EventID":4688}"#;
        assert_eq!(matched("product: windows", "k: {EventID: 4688}, condition: k", line, "Channel"), ["Security"]);
    }
}
