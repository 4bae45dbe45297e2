//! Verifies searches in texts that are stored as templates and variables.
//!
//! A search takes its shortcuts only if no variable of the column contains the needle, so each column has few texts.

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::Index;
use vigil_columns::is_word_byte;
use vigil_model::{RecordBuilder, Records, Timestamp, Value};
use vigil_query::{Case, FieldTest, Filter, Glob, Pattern, Set};

use super::Layouts;
use super::corpus::columns_of;
use crate::pages::World;
use crate::superset::{piece_of, tests_of};

/// Parts of texts. Joined without separators, they also form variables that start or end with letters.
#[rustfmt::skip]
const PARTS: [&str; 52] = [
    "0", "1", "7", "10", "42", "0.5", "5.00", "-5", "web3", "3rd", "a1f", "x_9", "k8s",
    "web", "Web", "err", "error", "k", "i", "ok", "_", "f", "true", "t",
    "\u{212a}", "İ", "ſ", "é", "e\u{301}", "\u{301}", "größe", "Σ", "日本", "错误", "٣",
    " ", " ", " ", " ", ".", "-", ": ", "/", "=",
    // Whole ids, and the halves of one.
    " 4ea31ce8-dead-4281-97d2-d47d605852fe ", "-13345678-1234-face-beef-abcdefabcdef", " 2674422ce7561872 ", "a94d96af89eef103",
    " 0ddba110-5eed-", "4bad-8bad-0123456789ab ", "dead", "4281",
];

/// Stores the texts, each `repeats` times, in a column that uses templates.
fn stored(texts: &[String], repeats: usize) -> Layouts {
    // Templates need this many bytes in all, and the summary notes the letters only of many variables.
    let filler = "~".repeat(4 * 1024) + &"~6q".repeat(200);
    let mut records = Records::new();
    let mut builder = RecordBuilder::new();
    for text in texts.iter().chain([&filler]).cycle().take(repeats * (texts.len() + 1)) {
        builder.clear();
        builder.push("message", Value::Str(text));
        records.push(&mut builder, Timestamp(0), false).expect("small");
    }
    let layouts = Layouts::of(World::of(&[records]));
    let body = columns_of(&layouts.columns[0].log, layouts.rows.postings[0].at);
    let columns = body.piece(0).expect("intact").columns;
    assert!(columns.all().all(|column| column.templates().is_some() && (repeats == 1 || column.has_dictionary())));
    layouts
}

/// Returns the text with placeholders for its variables. A search must not find those.
fn template(text: &str) -> String {
    let is_word = |byte: &u8| is_word_byte(*byte);
    let runs = text.as_bytes().chunk_by(|a, b| is_word(a) == is_word(b)).map(|run| match run {
        _ if run.iter().all(u8::is_ascii_digit) => b"0",
        _ if run.iter().any(u8::is_ascii_digit) => b"1",
        _ => run,
    });
    String::from_utf8(runs.collect::<Vec<_>>().concat()).expect("only ASCII is replaced")
}

/// Returns the searches for one needle that need no regex.
fn searches(needle: &str) -> [FieldTest; 6] {
    let cased = |case| FieldTest::Substring(needle.to_owned(), case);
    let [phrase, prefix, cased_phrase, cased_prefix] =
        [FieldTest::Phrase, FieldTest::Prefix, FieldTest::CasedPhrase, FieldTest::CasedPrefix]
            .map(|test| test(needle.to_owned()));
    [phrase, prefix, cased_phrase, cased_prefix, cased(Case::Folded), cased(Case::Exact)]
}

/// Returns searches that combine two needles.
fn combined(a: &str, b: &str) -> Vec<FieldTest> {
    let both = || vec![a.to_owned(), b.to_owned()];
    // More needles than are searched for one by one.
    let among = |count, word: fn(usize) -> String| Set::Values((0..count).map(word).chain(both()).collect());
    let [x, y] = [a, b].map(|text| text.chars().map(|c| format!("\\x{{{:x}}}", u32::from(c))).collect::<String>());
    let regexes =
        [x.clone(), format!("(?i){x}"), format!("{x}.*{y}"), format!("{x}|{y}"), format!("{x}[0-9]"), format!("^{x}")];
    let mut tests = vec![
        FieldTest::ContainsAny(Set::Values(both())),
        FieldTest::ContainsAny(among(9, |n| "none".repeat(n + 1))),
        FieldTest::ContainsAny(among(17, |n| format!("none{n}"))),
        FieldTest::ContainsAll(Set::Values(both())),
        FieldTest::Sequence(both()),
        FieldTest::Like(Glob::new(&format!("*{a}*{b}*")), Case::Folded),
        FieldTest::Like(Glob::new(&format!("*{a}?*")), Case::Exact),
    ];
    tests.extend(regexes.map(|regex| FieldTest::Regex(Pattern::new(&regex).expect("every character is escaped"))));
    tests
}

/// Returns the forms of a text from which needles are cut.
fn forms(text: &str) -> [String; 4] {
    [text.to_owned(), template(text), text.to_uppercase(), text.chars().map(vigil_query::words::fold).collect()]
}

#[test]
fn every_part_of_a_difficult_text_is_found_as_in_the_record() {
    for text in [
        "on web3: 10",
        "a1f err 3rd",
        "0 x1 1",
        "-5",
        "0.5",
        "12.00",
        "7e-7.7",
        "::[]--",
        "o\u{212a}8s \u{212a}",
        "2İd İ a2İb",
        "größe2 é1é",
        "e\u{301}2 1\u{301}e",
        "错误500x日",
        "_1 _ a_",
        "a/1.22.x3 b/4",
        "r-1ea34ce8-dead-4281-97d2-abcdefabcdef.1",
        "é2974422ce7504872: 5",
    ] {
        let layouts = stored(&[text.to_owned()], 1);
        let parts = |form: &String| {
            let len = form.chars().count();
            let spans = (0..len).flat_map(|from| (1..=len - from).map(move |len| (from, len)));
            spans.map(|(from, len)| piece_of(form, from, len)).collect::<Vec<_>>()
        };
        let needles: std::collections::BTreeSet<String> = forms(text).iter().flat_map(parts).collect();
        for needle in needles {
            let found = searches(&needle).map(|test| layouts.check_filter(Filter::field("message", test)));
            assert_eq!(found[5], usize::from(text.contains(&needle)), "{needle} in {text}");
        }
    }
}

fn text() -> impl Strategy<Value = String> {
    vec(prop::sample::select(&PARTS[..]), 0..8).prop_map(|parts| parts.concat())
}

/// Where a needle is cut: from which text and which of its forms, and its start and length in characters.
type Cut = (Index, Index, Index, usize);

proptest! {
    #![proptest_config(ProptestConfig::with_cases(400))]

    #[test]
    fn needles_cut_from_texts_are_found_as_in_the_records(
        texts in vec(text(), 1..6),
        repeats in 1usize..3,
        cuts in prop::array::uniform2((any::<Index>(), any::<Index>(), any::<Index>(), prop_oneof![3 => 1usize..9, 1 => 9usize..60])),
    ) {
        // Texts that share a template differ in some variables and agree in others.
        let siblings = |text: &String| [text.clone(), text.replace('1', "86"), text.replace(['3', '5'], "2")];
        let texts: Vec<String> = texts.iter().flat_map(siblings).collect();
        let layouts = stored(&texts, repeats);
        let cut = |(text, form, from, len): Cut| {
            let source = form.get(&forms(text.get::<String>(&texts))).clone();
            let from = from.index(source.chars().count().max(1));
            (piece_of(&source, from, len), tests_of(&source, from, len))
        };
        let [(a, of_a), (b, _)] = cuts.map(cut);
        for test in searches(&a).into_iter().chain(of_a).chain(combined(&a, &b)) {
            layouts.check_filter(Filter::field("message", test));
        }
        // The second test sees only the rows that the first one leaves.
        for (first, second) in searches(&b).into_iter().zip(searches(&a).into_iter().rev()) {
            let parts = vec![Filter::field("message", first), Filter::any(second)];
            layouts.check_filter(Filter::And(parts.clone()));
            layouts.check_filter(Filter::Or(parts));
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(1_000))]

    #[test]
    fn patterns_cut_from_texts_extract_the_same_as_from_the_records(
        parts in vec((text(), prop::sample::select(vec![" ", "=", "\"", "=\"", "`"])), 1..5),
        start in any::<Index>(),
        lengths in prop::array::uniform5(prop_oneof![4 => 0usize..5, 1 => 5usize..24]),
    ) {
        let text: String = parts.iter().flat_map(|(text, sign)| [text.as_str(), *sign]).collect();
        // The same template with other variables, before the text that the pattern is cut from.
        let other = text.replace(['0', '1', '3'], "77");
        let layouts = stored(&[format!("{other} {text}"), other, text.replace('5', "6"), text.clone()], 1);
        let mut rest = text.chars().skip(start.index(text.chars().count()));
        let [first, _, second, _, third] = lengths.map(|len| rest.by_ref().take(len).collect::<String>());
        let pattern = if second.is_empty() { format!("{first}<a>{third}") } else { format!("{first}<a>{second}<b>{third}") };
        for filter in ["*", "NOT message:*77*"] {
            let query = super::parse(&format!("{filter} | extract '{pattern}' | stats by (a, b) count()"));
            layouts.check(&query, super::ALL_ROWS);
        }
        let literal: String = [first, second].concat().chars().map(|c| format!("\\x{{{:x}}}", u32::from(c))).collect();
        let regexes = ["", "(?i)"].map(|case| format!("extract_regexp `{case}{literal}(?P<k>.?)`"));
        for step in regexes.iter().map(String::as_str).chain(["unpack_logfmt fields (k, err)"]) {
            layouts.check(&super::parse(&format!("* | {step} | stats by (k, err) count()")), super::ALL_ROWS);
        }
    }
}

#[test]
fn templates_are_not_loaded_for_a_word_that_they_lack() {
    let layouts = stored(&["Connection 7 refused: соединение отклонено".to_owned()], 1);
    for (word, is_there) in [("refused", true), ("отклонено", true), ("unavailable", false), ("недоступно", false)]
    {
        let filter = Filter::field("message", FieldTest::CasedPhrase(word.to_owned()));
        let query = vigil_query::Query { filter, ..super::parse("* | stats count()") };
        let stats = layouts.columns[1].ask(&query, 1, None).expect("no cursor").stats;
        assert_eq!((stats.rows_matched == 1, stats.bytes_read > 4_000), (is_there, is_there), "{word}");
    }
}

#[test]
fn templates_are_not_loaded_for_an_id_that_no_text_has() {
    let id = "req-4ea34ce8-a8d6-4281-97d2-d47d605852fe";
    let layouts = stored(&[format!("[{id}] done"), format!("[{}] done", id.to_uppercase().replace("52", "77"))], 1);
    for (needle, is_there) in [(id.to_owned(), true), (id.replace("52", "77"), true), (id.replace("52", "88"), false)] {
        let filter = Filter::field("message", FieldTest::Phrase(needle.clone()));
        let query = vigil_query::Query { filter, ..super::parse("* | stats count()") };
        let stats = layouts.columns[1].ask(&query, 1, None).expect("no cursor").stats;
        assert_eq!((stats.rows_matched == 1, stats.bytes_read > 4_000), (is_there, is_there), "{needle}");
    }
}
