//! Verifies that the index never changes a result: for any rules and events it agrees with [`EachRule`].

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;
use vigil_model::{List, Record, RecordBuilder, Severity, Timestamp, Value};
use vigil_query::{Case, Field, FieldTest, Filter, Glob, Pattern, Relation, Set};

use crate::{EachRule, LogSource, Match, Rule, RuleKind, RuleSet, Scratch};

const NAMES: [&str; 6] = ["level", "host", "Image", "CommandLine", "EventID", "x.y"];
/// Field names as stored in events. Some are two names for the same rule field.
const STORED: [&str; 11] = [
    "level",
    "severity",
    "hostname",
    "Image",
    "winlog.event_data.Image",
    "process.executable",
    "CommandLine",
    "EventData.CommandLine",
    "event_id",
    "EventID",
    "x.y",
];
const PIECES: [&str; 17] =
    ["\n", "err", "\x1b[1m", "a", "B", "ab", "\\", "cmd", "CMD", ".exe", "1", "12", "k", "\u{212a}", "é", "É", " "];

fn text() -> impl Strategy<Value = String> {
    vec(select(&PIECES[..]), 0..5).prop_map(|pieces| pieces.concat())
}

fn field_test() -> impl Strategy<Value = FieldTest> {
    let glob = vec(prop_oneof![3 => select(&PIECES[..]), 2 => select(&["*", "?"][..])], 0..6);
    let set = || vec(text(), 0..4).prop_map(Set::Values);
    prop_oneof![
        8 => glob.prop_map(|pieces| FieldTest::Like(Glob::new(&pieces.concat()), Case::Folded)),
        1 => text().prop_map(|text| FieldTest::Like(Glob::plain(&text).with_open_end(), Case::Exact)),
        1 => text().prop_map(FieldTest::Exact),
        1 => text().prop_map(FieldTest::Prefix),
        1 => text().prop_map(FieldTest::ExactPrefix),
        1 => set().prop_map(FieldTest::In),
        1 => set().prop_map(FieldTest::ContainsAll),
        1 => set().prop_map(FieldTest::ContainsAny),
        1 => select(&["ab|cmd", "(?i)cmd.*1", "^a?$", "[0-9]+"][..])
            .prop_map(|text| FieldTest::Regex(Pattern::new(text).expect("good"))),
        1 => Just(FieldTest::Exists),
        1 => Just(FieldTest::Empty),
        1 => select(&["string", "null", "list"][..]).prop_map(|kind| FieldTest::ValueType(kind.to_owned())),
    ]
}

fn filter() -> impl Strategy<Value = Filter> {
    let name = || select(&NAMES[..]);
    let field = prop_oneof![8 => name().prop_map(|name| Field::Named(name.to_owned())), 1 => Just(Field::Any)];
    let leaf = prop_oneof![
        9 => (field, field_test()).prop_map(|(field, test)| Filter::Field { field, test }),
        1 => (name(), name()).prop_map(|(left, right)| Filter::Fields {
            left: left.to_owned(), relation: Relation::Equal, right: right.to_owned()
        }),
    ];
    leaf.prop_recursive(3, 12, 3, |inner| {
        prop_oneof![
            1 => inner.clone().prop_map(Filter::negated),
            3 => vec(inner.clone(), 1..4).prop_map(Filter::And),
            2 => vec(inner, 1..4).prop_map(Filter::Or),
        ]
    })
}

fn source() -> impl Strategy<Value = LogSource> {
    let word =
        |words: &'static [&'static str]| proptest::option::of(select(words)).prop_map(|word| word.map(str::to_owned));
    let parts = (word(&["windows", "linux"]), word(&["process_creation", "own"]), word(&["sysmon", "security"]));
    parts.prop_map(|(product, category, service)| LogSource { product, category, service })
}

fn rule() -> impl Strategy<Value = Rule> {
    (prop_oneof![Just(LogSource::default()), source()], filter()).prop_map(|(source, filter)| of(source, filter))
}

/// Generates an encoded event, often from a source that rules require.
fn event() -> impl Strategy<Value = Vec<u8>> {
    let field = (select(&STORED[..]), text(), 0..8);
    let channel = select(&["", "Security", "security", "Microsoft-Windows-Sysmon/Operational", "Other"][..]);
    let declared = select(&["", "", "", "own"][..]);
    (vec(field, 0..7), channel, select(&[1_i64, 12, 4688][..]), declared).prop_map(|(fields, channel, id, declared)| {
        let mut builder = RecordBuilder::new();
        builder.push("Channel", Value::Str(channel));
        builder.push("EventID", Value::Int(id));
        if !declared.is_empty() {
            builder.push("logsource.category", Value::Str(declared));
        }
        for (name, text, kind) in &fields {
            let mut items = Vec::new();
            Value::Str("ab").encode(&mut items);
            Value::Str(text).encode(&mut items);
            Value::Str(&serde_json::json!({ "x": text }).to_string()).encode(&mut items);
            let value = match kind {
                0 => Value::Null,
                1 => Value::Int(text.len() as i64),
                2 => Value::List(List::from_encoded(&items)),
                _ => Value::Str(text),
            };
            builder.push(name, value);
        }
        let mut bytes = Vec::new();
        builder.finish(Timestamp(0), false, &mut bytes).expect("small");
        bytes
    })
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(500))]

    #[test]
    fn the_index_agrees_with_each_rule(rules in vec(rule(), 1..12), events in vec(event(), 1..8), often in any::<bool>()) {
        let records = || events.iter().map(|bytes| Record::validate(bytes).expect("canonical"));
        let each = EachRule::new(&rules);
        let guessed = RuleSet::new(rules);
        // A sample either below or above the minimum size for tuning.
        let tuned = guessed.tuned(records().cycle().take(if often { 60 } else { 5 }));
        let mut scratch = Scratch::default();
        for record in records().chain(records()) {
            let expected = each.matches(&record);
            prop_assert_eq!(guessed.matches(&record, &mut scratch), &expected[..], "{:?}", record);
            prop_assert_eq!(tuned.matches(&record, &mut scratch), &expected[..], "tuned, {:?}", record);
        }
    }

    /// A rule run as a query matches the same events as in a stream.
    #[test]
    fn a_rule_can_be_run_as_a_query(source in source(), test in field_test(), event in event()) {
        let filter = Filter::field("x.y", test);
        let record = Record::validate(&event).expect("canonical");
        // If a field is present under two names, a query matches either.
        prop_assume!(record.get("event_id").is_none());
        let query = crate::as_query(&source, &filter).with_common_fields();
        prop_assert_eq!(query.matches(&record), !EachRule::new(&[of(source, filter)]).matches(&record).is_empty(), "{}", query);
    }
}

#[test]
fn a_keyword_is_found_behind_an_escape_in_a_list() {
    let mut items = Vec::new();
    Value::Str(r#"{"cause":{"stack":"at x\nBankTimeout: \"late\" in C:\\app"}}"#).encode(&mut items);
    let mut builder = RecordBuilder::new();
    builder.push("errors", Value::List(List::from_encoded(&items)));
    let mut bytes = Vec::new();
    builder.finish(Timestamp(0), false, &mut bytes).expect("small");
    let record = Record::validate(&bytes).expect("canonical");
    let glob = Glob::plain(r#""late" in c:\app"#).with_open_start().with_open_end();
    for test in [FieldTest::Phrase("BankTimeout".to_owned()), FieldTest::Like(glob, Case::Folded)] {
        let named = ["errors", "errors.cause", "errors.cause.stack"].map(|name| Filter::field(name, test.clone()));
        for filter in named.into_iter().chain([Filter::any(test.clone())]) {
            let rules = RuleSet::new(vec![of(LogSource::default(), filter.clone())]);
            assert_eq!(rules.matches(&record, &mut Scratch::default()).len(), 1, "{filter}");
        }
    }
}

fn of(source: LogSource, filter: Filter) -> Rule {
    Rule {
        id: "a".to_owned(),
        name: None,
        title: String::new(),
        description: String::new(),
        runbook: None,
        confidence: None,
        severity: Severity::Low,
        tags: Vec::new(),
        version: [0; 8],
        kind: RuleKind::Match(Match { source, filter, alone: true }),
    }
}

#[test]
fn one_scratch_serves_several_sets() {
    let like = |text| of(LogSource::default(), Filter::field("Image", FieldTest::Like(Glob::new(text), Case::Folded)));
    let one = RuleSet::new(vec![like("a*")]);
    let two = RuleSet::new(vec![like("b"), like("*B")]);
    let mut builder = RecordBuilder::new();
    builder.push("event_data.Image", Value::Str("AB"));
    let mut bytes = Vec::new();
    builder.finish(Timestamp(0), false, &mut bytes).expect("small");
    let record = Record::validate(&bytes).expect("canonical");
    let mut scratch = Scratch::default();
    for _ in 0..3 {
        assert_eq!(one.matches(&record, &mut scratch), [super::RuleNumber(0)]);
        assert_eq!(two.matches(&record, &mut scratch), [super::RuleNumber(1)]);
    }
}

#[test]
fn a_rule_without_a_log_source_follows_paths_into_lists() {
    let text = "title: T\nid: r\nquery: 'target.id:=bo'\ngroup-by: target.id\nwindow: 5m\nwhen: count > 0";
    let rule = crate::window::read(&vigil_yaml::read(text).0.unwrap()).unwrap().rule;
    let set = RuleSet::new(vec![rule.clone()]);
    for (id, expected) in [("bo", 1), ("al", 0)] {
        let mut items = Vec::new();
        Value::Str(&format!(r#"{{"id":"{id}"}}"#)).encode(&mut items);
        let mut builder = RecordBuilder::new();
        builder.push("target", Value::List(List::from_encoded(&items)));
        let mut bytes = Vec::new();
        builder.finish(Timestamp(0), false, &mut bytes).unwrap();
        let record = Record::view(&bytes).unwrap();
        assert_eq!(set.matches(&record, &mut Scratch::default()).len(), expected);
        assert_eq!(vigil_query::Fields::value(&crate::View::of(&rule, record), "target.id"), Some(Value::Str(id)));
    }
}
