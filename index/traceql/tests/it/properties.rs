//! Compares plans and structural operators with naive definitions.

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;
use vigil_model::{List, Record, RecordBuilder, Timestamp, Value};
use vigil_query::Matcher;
use vigil_traceql::{Query, Tree, parse};
use vigil_traces::{Span, Trace};

use crate::support::{found, span};

/// Returns records that hold each kind of value in one field: alone, in a list, and in a nested list.
fn records(field: &str) -> Vec<Vec<u8>> {
    let texts = ["", "5", "a", "A", "true"].map(Value::Str);
    let numbers = [Value::Int(5), Value::Int(i64::MAX), Value::Float(5.0), Value::Float(-0.5), Value::Float(f64::NAN)];
    let others = [Value::Null, Value::Bool(true), Value::Bool(false), Value::Bytes(&[0xab]), Value::Bytes(&[])];
    let listed = |value: Value<'_>| {
        let mut items = Vec::new();
        Value::Null.encode(&mut items);
        value.encode(&mut items);
        items
    };
    let mut records = Vec::new();
    for value in [texts, numbers, others].concat() {
        let items = listed(value);
        let list = Value::List(List::from_encoded(&items));
        for value in [value, list, Value::List(List::from_encoded(&listed(list)))] {
            let mut builder = RecordBuilder::new();
            builder.push("trace_id", Value::Str("1"));
            builder.push("span_id", Value::Str("1"));
            builder.push("name", Value::Str(value.as_str().unwrap_or_default()));
            builder.push(field, value);
            let mut bytes = Vec::new();
            builder.finish(Timestamp(0), false, &mut bytes).expect("a small record");
            records.push(bytes);
        }
    }
    records
}

#[test]
fn the_engines_filter_admits_every_matching_span() {
    let literals = ["``", "`5`", "`a`", "`ab`", "`.*`", "5", "5.0", "-0.5", "5ns", "maxInt", "true", "nil"];
    let operators = ["=", "!=", "<", "<=", ">", ">=", "=~", "!~"];
    let tests = operators.map(|operator| literals.map(|literal| format!("{operator} {literal}"))).concat();
    let mut matches = 0;
    for (attribute, field) in [(".x", "x"), (".x", "span.x"), ("event.x", "event.x"), ("name", "x")] {
        let records = records(field);
        for text in tests.iter().flat_map(|test| ["", "!"].map(|sign| format!("{{ {sign}({attribute} {test}) }}"))) {
            let Ok(Query::Search(pipeline)) = parse(&text) else { continue };
            let plan = pipeline.plan();
            let matcher = Matcher::new(&plan.candidates);
            for bytes in &records {
                let record = Record::view(bytes).expect("a record");
                let span = Span::from_record(&record).expect("a span");
                let is_match = pipeline.admits(&span);
                if is_match || plan.is_exact {
                    assert_eq!(matcher.matches(&record), is_match, "{text} on {span:?}");
                }
                matches += usize::from(is_match);
            }
        }
    }
    assert!(matches > 1_000);
}

/// Whether `left OPERATOR right` holds for two spans, by walking up from them.
fn is_related(spans: &[Span], left: &Span, operator: &str, right: &Span) -> bool {
    let parent = |child: &Span| spans.iter().find(|span| Some(span.span_id) == child.parent_span_id);
    match operator {
        ">" => right.parent_span_id == Some(left.span_id),
        ">>" => std::iter::successors(parent(right), |span| parent(span)).any(|span| span.span_id == left.span_id),
        "<" => is_related(spans, right, ">", left),
        "<<" => is_related(spans, right, ">>", left),
        _ => {
            left.span_id != right.span_id
                && left.parent_span_id.is_some()
                && left.parent_span_id == right.parent_span_id
        }
    }
}

proptest! {
    #[test]
    fn structural_operators_agree_with_walking_the_tree(
        shape in vec((0..100_u64, select(vec!["left", "other"]), select(vec!["right", "other"])), 1..14),
        operator in select(vec![">", "<", ">>", "<<", "~"]),
    ) {
        let mut spans: Vec<Span> = (1..).zip(shape).map(|(id, (n, service, name))| span(id, n % id, service, name)).collect();
        spans.retain(|span| span.span_id.0 != 3);
        let pair = |left: &Span, right: &Span| {
            left.service() == "left" && right.name == "right" && is_related(&spans, left, operator, right)
        };
        let has_left = |right: &Span| spans.iter().any(|left| pair(left, right));
        let has_right = |left: &Span| spans.iter().any(|right| pair(left, right));
        let ids = |test: &dyn Fn(&Span) -> bool| -> Vec<u64> {
            spans.iter().filter(|span| test(span)).map(|span| span.span_id.0).collect()
        };
        let tree = Tree::new(Trace::new(spans.clone()));
        let search = |prefix| found(&tree, &format!("{{ .service.name = `left` }} {prefix}{operator} {{ name = `right` }}"));
        prop_assert_eq!(search(""), ids(&has_left));
        prop_assert_eq!(search("!"), ids(&|span| span.name == "right" && !has_left(span)));
        prop_assert_eq!(search("&"), ids(&|span| has_left(span) || has_right(span)));
    }

    #[test]
    fn any_error_lies_within_the_query(text in r#"([{}()|&!<>=~,."`\\é -]|span\.|name|rate|by|with|1e|5s){0,20}"#) {
        if let Err(error) = parse(&text) {
            prop_assert!(text.get(error.span).is_some());
        }
    }
}
