//! Verifies that the index never hides a row: if a record matches a filter, its terms satisfy the prune.

use std::collections::BTreeSet;

use proptest::prelude::*;
use vigil_index::{FILTER_TERM, Prune, TermCollector, Terms, WORDS_END, bucket_term, filter_may_contain};
use vigil_model::{List, RecordBuilder, Records, Timestamp, Value};
use vigil_query::{Case, FieldTest, Filter, Glob, Matcher, Set};

use crate::world;

/// The terms of a body.
struct Held {
    listed: BTreeSet<Vec<u8>>,
    filter: Option<Vec<u8>>,
}

impl Held {
    fn of(records: &Records) -> Held {
        let mut collector = TermCollector::default();
        collector.add(records.iter().flatten());
        let terms = collector.take();
        let held =
            Held { listed: terms.iter().map(<[u8]>::to_vec).collect(), filter: terms.filter().map(<[u8]>::to_vec) };
        assert_eq!(held.has(FILTER_TERM), held.filter.is_some());
        held
    }

    /// Returns the terms of the records. If `crowded`, their body has so many other ids that it gets a filter.
    fn among_ids(records: &Records, crowded: bool) -> Held {
        let mut body = with_words((0..if crowded { 300 } else { 0 }).map(id));
        body.append(records);
        let held = Held::of(&body);
        assert!(!crowded || held.filter.is_some());
        held
    }

    fn admits(&self, filter: &Filter) -> bool {
        Prune::of(filter).holds(self)
    }
}

impl Terms for Held {
    fn has(&self, term: &[u8]) -> bool {
        self.listed.contains(term)
    }

    fn has_hashed(&self, hash: u64) -> bool {
        self.filter.as_ref().map_or_else(|| self.has(&bucket_term(hash)), |filter| filter_may_contain(filter, hash))
    }

    fn some_begins(&self, prefix: &[u8]) -> bool {
        self.listed.range(prefix.to_vec()..).next().is_some_and(|term| term.starts_with(prefix))
    }

    fn some_word_holds(&self, piece: &[u8], at_end: bool) -> bool {
        let mut words = self.listed.range(..WORDS_END.to_vec());
        words.any(
            |word| if at_end { word.ends_with(piece) } else { word.windows(piece.len()).any(|part| part == piece) },
        )
    }
}

/// Returns a random-looking word without letter trigrams.
fn id(n: u32) -> String {
    format!("q{n:08}")
}

/// Returns a record for each word.
fn with_words(words: impl Iterator<Item = String>) -> Records {
    let mut records = Records::new();
    let mut builder = RecordBuilder::new();
    for word in words {
        builder.clear();
        builder.push("word", Value::Str(&word));
        records.push(&mut builder, Timestamp(0), false).expect("small");
    }
    records
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(1_500))]

    #[test]
    fn a_body_with_an_answer_is_never_pruned(
        records in world::records(6),
        filter in world::filter(),
        crowded in prop::bool::weighted(0.3),
    ) {
        if records.iter().flatten().any(|record| filter.matches(&record)) {
            let terms = Held::among_ids(&records, crowded);
            let prune = Prune::of(&filter);
            prop_assert!(prune.holds(&terms) && prune.holds_of_undecoded(&terms), "{:?}", prune);
        }
    }
}

pub(crate) fn piece_of(text: &str, from: usize, len: usize) -> String {
    text.chars().skip(from).take(len).collect()
}

/// Returns tests built from parts of a text, which are likely to match it.
pub(crate) fn tests_of(text: &str, from: usize, len: usize) -> Vec<FieldTest> {
    let piece = piece_of(text, from, len);
    let head: String = text.chars().take(len).collect();
    vec![
        FieldTest::Phrase(piece.clone()),
        FieldTest::Prefix(piece),
        FieldTest::ExactPrefix(head),
        FieldTest::Exact(text.to_owned()),
        FieldTest::Phrase(text.to_uppercase()),
        FieldTest::Substring(piece_of(text, from, len), Case::Exact),
        FieldTest::Substring(piece_of(text, from, len).to_uppercase(), Case::Folded),
        FieldTest::CasedPhrase(piece_of(text, from, len)),
        FieldTest::Like(Glob::plain(&text.to_uppercase()), Case::Folded),
        FieldTest::Like(Glob::plain(&piece_of(text, 0, len)).with_open_end(), Case::Folded),
        FieldTest::Like(Glob::plain(&piece_of(text, from, usize::MAX)).with_open_start(), Case::Folded),
        FieldTest::Like(Glob::plain(&piece_of(text, from, len)).with_open_start().with_open_end(), Case::Exact),
        FieldTest::In(Set::Values(vec!["other".to_owned(), text.to_owned()])),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(500))]

    #[test]
    fn a_record_is_found_by_its_content(
        records in world::records(6),
        from in 0usize..20,
        len in 1usize..30,
        crowded in prop::bool::weighted(0.3),
    ) {
        let terms = Held::among_ids(&records, crowded);
        for (name, value) in records.iter().flatten().flat_map(|record| record.fields()) {
            for test in tests_of(&value.to_string(), from, len) {
                for filter in [Filter::any(test.clone()), Filter::field(name, test.clone())] {
                    let passes = records.iter().flatten().any(|record| filter.matches(&record));
                    prop_assert!(!passes || terms.admits(&filter), "{:?}", filter);
                }
            }
        }
    }
}

/// Returns a record whose field `src` is a list of this item.
fn with_list(item: &str) -> Records {
    let mut items = Vec::new();
    Value::Str(item).encode(&mut items);
    with_field("src", Value::List(List::from_encoded(&items)))
}

fn with_field(name: &str, value: Value<'_>) -> Records {
    let mut builder = RecordBuilder::new();
    builder.push(name, value);
    let mut records = Records::new();
    records.push(&mut builder, Timestamp(0), false).expect("small");
    records
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(500))]

    #[test]
    fn an_object_in_a_list_is_found_by_its_decoded_text(
        text in world::text_with_escapes(),
        from in 0usize..20,
        len in 1usize..30,
        crowded in prop::bool::weighted(0.1),
    ) {
        // The `"}` of the object would complete this colour code.
        prop_assume!(!text.ends_with("\x1b[31"));
        let records = with_list(&world::object(&text));
        let record = records.get(0).expect("one record");
        let terms = Held::among_ids(&records, crowded);
        // Outside a list, the same text gets no decoded words.
        let undecoded = Held::among_ids(&with_field("src", Value::Str(&world::object(&text))), crowded);
        let shown = vigil_query::decolorize(&text).unwrap_or_else(|| text.clone());
        let words = vigil_query::words::words(&shown).map(|word| FieldTest::Phrase(word.to_owned()));
        for test in words.chain(tests_of(&text, from, len)).chain(tests_of(&shown, from, len)) {
            let is_by_path = Filter::field("src.ip", test.clone()).matches(&record);
            let is_of_whole_value = matches!(
                test,
                FieldTest::Exact(_) | FieldTest::ExactPrefix(_) | FieldTest::In(_) | FieldTest::Like(..)
            );
            for filter in [Filter::any(test.clone()), Filter::field("src", test.clone()), Filter::field("src.ip", test)] {
                let matches = filter.matches(&record);
                prop_assert!(matches || !is_by_path || is_of_whole_value, "not found: {:?}", filter);
                prop_assert_eq!(Matcher::new(&filter).matches(&record), matches, "{:?}", filter);
                prop_assert!(!matches || terms.admits(&filter), "pruned: {:?}", filter);
                prop_assert!(!matches || Prune::of(&filter).holds_of_undecoded(&undecoded), "undecoded: {:?}", filter);
            }
        }
    }
}

#[test]
fn bodies_that_cannot_match_are_pruned() {
    let mut builder = RecordBuilder::new();
    builder.push("host", Value::Str("web-07"));
    builder.push("message", Value::Str("connection refused by 10.2.33.44 trace 4f5a6b7c99"));
    builder.push("status", Value::Int(404));
    let mut records = Records::new();
    records.push(&mut builder, Timestamp(0), false).expect("small");
    let terms = Held::of(&records);
    let pruned = |text: &str| {
        let query = vigil_query::parse(text, Timestamp(0)).expect(text);
        !terms.admits(&query.filter)
    };
    for text in [
        "refused",
        "conn*",
        "host:web-07",
        "status:404",
        "10.2.33.44",
        "4f5a6b7c99",
        "4f5a*",
        "message:refused",
        "*nnecti*",
        "*fused*",
        "~\"(?i)REFUSED by [0-9]+\"",
        "message:~\"conn|timeout\"",
        "host:in(a, web-07)",
    ] {
        assert!(!pruned(text), "{text}");
    }
    let absent = [
        "timeout",
        "cons*",
        "host:db-07",
        "status:500",
        "10.2.33.45",
        "10.2.44.33",
        "4f5a6b7c98",
        "4f5x*",
        "user:*",
        "host:refused",
        "refused AND timeout",
        "level:error OR timeout",
        "status:refused",
        "user:>5",
        "*nnektion*",
        "*usedx*",
        "~\"(?i)refused for [0-9]+\"",
        "message:~\"tim(e|er)out\"",
        "host:in(a, b)",
    ];
    for text in absent {
        assert!(pruned(text), "{text}");
    }
    for text in ["timeout", "cons*", "host:db-07", "status:500", "10.2.33.45", "4f5a6b7c98", "user:*", "*usedx*"] {
        let query = vigil_query::parse(text, Timestamp(0)).expect(text);
        assert!(!Prune::of(&query.filter).holds_of_undecoded(&terms), "{text}");
    }
    assert_eq!(Prune::of(&Filter::Not(Box::new(Filter::All))), Prune::All);
}

#[test]
fn buckets_and_filters_hold_their_ids_and_few_others() {
    let phrase = |n| Filter::any(FieldTest::Phrase(id(n)));
    for (count, has_filter) in [(256, false), (257, true), (4_000, true)] {
        let terms = Held::of(&with_words((0..count).map(id)));
        assert_eq!(terms.filter.is_some(), has_filter, "{count} ids");
        assert!((0..count).all(|n| terms.admits(&phrase(n))), "{count} ids");
        assert!((0..count).all(|n| terms.admits(&Filter::Or(vec![phrase(count + n), phrase(n)]))), "{count} ids");
        assert!((1..count).all(|n| terms.admits(&Filter::And(vec![phrase(n - 1), phrase(n)]))), "{count} ids");
        let wrong = (count..count + 2_000).filter(|n| terms.admits(&Filter::And(vec![phrase(0), phrase(*n)]))).count();
        assert!(wrong < 80, "{wrong} false positives with {count} ids");
    }
}

#[test]
fn a_body_with_too_many_trigrams_may_contain_any() {
    let letters = |n: u32| String::from_iter([n / 676, n / 26 % 26, n % 26].map(|n| char::from(b'a' + n as u8)));
    let terms = |count| Held::of(&with_words((0..count).map(|n| format!("{}_{n:05}", letters(n)))));
    let inside = |piece: String| Filter::any(FieldTest::Substring(piece, Case::Folded));
    for (count, is_crowded) in [(5, false), (1_000, true)] {
        let terms = terms(count);
        assert!((0..count).all(|n| terms.admits(&inside(letters(n)))), "{count} words");
        assert!((0..count).all(|n| terms.admits(&Filter::any(FieldTest::Prefix(letters(n))))), "{count} words");
        assert_eq!(terms.admits(&inside("wxyz".to_owned())), is_crowded, "{count} words");
    }
}

#[test]
fn the_many_words_of_a_field_are_listed_once() {
    let user = |n: u8| format!("user{}{}", char::from(b'a' + n / 26), char::from(b'a' + n % 26));
    let mut records = Records::new();
    for n in 0..200 {
        let mut fields = RecordBuilder::new();
        fields.push("user", Value::Str(&user(n)));
        fields.push("app", Value::Str("shop"));
        records.push(&mut fields, Timestamp(0), false).expect("small");
    }
    let held = Held::of(&records);
    let admits = |field, n| held.admits(&Filter::field(field, FieldTest::Exact(user(n))));
    assert!(held.listed.len() < 250, "{} terms", held.listed.len());
    assert!((0..200).all(|n| admits("user", n) && !admits("app", n)));
    assert!(!admits("user", 200));
}

#[test]
fn a_uuid_is_found_by_each_of_its_parts_and_has_two_hashed_terms() {
    let uuid = "4ea34ce8-a8d6-428f-97d2-d47d605852fe";
    let records = with_words([format!("req-{uuid} a8d6")].into_iter());
    let held = Held::of(&records);
    let admits = |text: &str| held.admits(&Filter::any(FieldTest::Phrase(text.to_owned())));
    assert!(uuid.split('-').chain([uuid, "a8d6-428f"]).all(admits));
    assert!(!admits(&uuid.replace("4ea", "5ea")) && !admits(&uuid.replace("2fe", "2ff")));

    let mut collector = TermCollector::default();
    collector.add(records.iter().flatten());
    assert_eq!(collector.take_apart().1.len(), 2);
    assert!(
        !Held::of(&with_words(["fe80::a8d6".to_owned()].into_iter()))
            .admits(&Filter::any(FieldTest::Phrase("a8d7".to_owned())))
    );
}

#[test]
fn a_collector_starts_each_body_afresh() {
    let mut collector = TermCollector::default();
    let records = with_words((0..3).map(id).chain(["web 7".to_owned()]));
    let mut take = |records: &Records| {
        collector.add(records.iter().flatten());
        collector.take()
    };
    let first = take(&records);
    assert!(take(&with_words((0..300).map(id))).filter().is_some());
    (0..2).for_each(|round| assert_eq!(take(&records), first, "round {round}"));
}

#[test]
fn a_fraction_is_found_with_fewer_zeros() {
    let held = Held::of(&with_words(["1.2500".to_owned()].into_iter()));
    let admits = |text: &str| held.admits(&Filter::any(FieldTest::Phrase(text.to_owned())));
    assert_eq!(["1.25", "1.250", "1.2500", "1.26"].map(admits), [true, true, true, false]);
}

#[test]
fn common_fields_prune_by_every_name_and_spelling() {
    let mut fields = RecordBuilder::new();
    fields.push("level", Value::Int(40));
    fields.push("hostname", Value::Str("gate"));
    fields.push("msg", Value::Str("\x1b[1mno\x1b[0m error on web"));
    let mut records = Records::new();
    records.push(&mut fields, Timestamp(0), false).expect("small");
    let held = Held::of(&records);
    let admits = |text| held.admits(&vigil_query::parse(text, Timestamp(0)).expect(text).with_common_fields().filter);
    assert_eq!(["level:warn", "level:>info", "host:gate", "message:no"].map(admits), [true; 4]);
    assert_eq!(["level:error", "level:<warn", "host:web", "service:*"].map(admits), [false; 4]);
}

#[test]
fn phrases_are_found_across_repeated_lines() {
    let text = |n: u32| format!("{}\n\tat port 10.{n}\n 3.4 closed\nGröße: web{n}\n", "a long first line ".repeat(12));
    let held = Held::of(&with_words((1..3).map(text)));
    let admits = |text: &str| held.admits(&Filter::field("word", FieldTest::Phrase(text.to_owned())));
    assert_eq!([&text(1), &text(2), "10.2\n 3.4", "größe", "web2"].map(admits), [true; 5]);
    assert_eq!(["web3", "10.3\n 3.4"].map(admits), [false; 2]);
}

#[test]
fn a_filter_rarely_errs_about_a_trace_id() {
    let trace = |n: u32| format!("{n:032x}");
    let held = Held::of(&with_words((0..1_000).map(trace)));
    let admits = |n: &u32| held.admits(&Filter::any(FieldTest::Phrase(trace(*n))));
    assert_eq!((0..1_000).filter(admits).count(), 1_000);
    assert!((1_000..11_000).filter(admits).count() < 10);
}
