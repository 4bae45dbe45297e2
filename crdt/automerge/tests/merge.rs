//! Tests that concurrent edits of different parts both survive, and that contradicting ones are reported.

use proptest::prelude::*;
use serde_json::{Value, json};
use vigil_crdt::control::Authorship;
use vigil_crdt_automerge::{Document, Merge, Structure, Version};
use vigil_model::{Hash, NodeId, Timestamp};

fn add(document: &mut Document, parents: &[Hash], text: &str) -> Hash {
    let authorship = Authorship { at: Timestamp(0), by: NodeId([1; 32]) };
    let id = Hash::of("version", format!("{parents:?} {text}").as_bytes());
    let depth = document.versions().len() as u64 + 1;
    document.push(Version::restore(id, parents.to_vec(), depth, text.to_owned(), authorship));
    id
}

fn merge_texts(structure: Structure, base: &str, left: &str, right: &str) -> Option<Merge> {
    let mut document = Document::default();
    let base = add(&mut document, &[], base);
    let sides = [left, right].map(|text| add(&mut document, &[base], text));
    document.merge(&sides, structure)
}

/// Merges dashboards whose panels are written as `title=query`. Returns the panels and the conflicts.
fn merge(base: &str, left: &str, right: &str) -> (String, Vec<String>) {
    let merged = merge_texts(Structure::Json, &dashboard(base), &dashboard(left), &dashboard(right)).expect("JSON");
    (panels(&merged.text), merged.conflicts)
}

fn dashboard(panels: &str) -> String {
    let panels = panels.split_whitespace().filter_map(|panel| panel.split_once('='));
    let panels: Vec<Value> = panels.map(|(title, query)| json!({"title": title, "query": query})).collect();
    json!({"panels": panels, "size": u64::MAX}).to_string()
}

fn panels(text: &str) -> String {
    let dashboard: Value = serde_json::from_str(text).expect("JSON");
    assert_eq!(dashboard["size"], u64::MAX);
    let panels = dashboard["panels"].as_array().expect("a list").iter();
    panels.map(|it| format!("{}={}", it["title"], it["query"]).replace('"', "")).collect::<Vec<_>>().join(" ")
}

#[test]
fn edits_of_different_parts_both_survive() {
    for [base, left, right, merged] in [
        ["a=1 b=2", "a=9 b=2", "a=1 b=8", "a=9 b=8"],
        ["a=1 b=2", "n=0 a=1 b=2", "a=1 b=8", "n=0 a=1 b=8"],
        ["a=1 b=2 c=3", "b=2 c=3", "a=1 b=2 c=7", "b=2 c=7"],
        ["a=1 b=2", "renamed=1 b=2", "a=9 b=2", "renamed=9 b=2"],
        ["a=1", "renamed=1 n=0", "a=9", "renamed=9 n=0"],
        ["x=0 a=1 b=2", "x=0 renamed=2", "x=0 a=1 b=8", "x=0 renamed=8"],
        ["a=1", "a=1 n=0", "a=9 n=0", "a=9 n=0"],
        ["a=1 a=2", "a=2", "a=1 a=2 n=0", "a=2 n=0"],
    ] {
        assert_eq!(merge(base, left, right), (merged.to_owned(), Vec::new()), "{left} and {right}");
    }
    let (both, conflicts) = merge("a=1", "a=1 l=2", "a=1 r=3");
    assert!(["a=1 l=2 r=3", "a=1 r=3 l=2"].contains(&both.as_str()) && conflicts.is_empty(), "{both}");
}

#[test]
fn items_with_new_ids_survive_in_a_new_list_and_next_to_a_removal() {
    let text = |ids: &str| match ids {
        "" => json!({"zone": "UTC"}).to_string(),
        _ => json!({"zone": "UTC", "items": Value::from_iter(ids.chars().map(|id| json!({"id": id})))}).to_string(),
    };
    for [base, left, right, expected] in [["", "l", "r", "lr"], ["ab", "alm", "abr", "almr"], ["ab", "al", "ar", "alr"]]
    {
        let merged = merge_texts(Structure::Json, &text(base), &text(left), &text(right)).expect("JSON");
        assert!(merged.conflicts.is_empty(), "{left} and {right}: {merged:?}");
        let mut content: Value = serde_json::from_str(&merged.text).expect("JSON");
        content["items"].as_array_mut().expect("a list").sort_by_key(Value::to_string);
        assert_eq!(content.to_string(), text(expected));
    }
}

#[test]
fn contradicting_edits_are_conflicts_and_the_rest_is_merged() {
    for [left, right, merged, conflict] in [
        ["a=8 b=2", "a=9 b=7", "a=8 b=7", "panels[0].query"],
        ["b=2", "a=9 b=2", "b=2", "panels[0]"],
        ["a=9 b=2", "b=2", "a=9 b=2", "panels[0]"],
        ["other=5 b=2", "a=9 b=2", "other=5 b=2", "panels[0]"],
        ["x=1 y=1 b=2", "a=9 b=2", "x=1 y=1 b=2", "panels[0]"],
        ["b=2 a=1", "a=9 b=2", "b=2 a=1", "panels"],
    ] {
        assert_eq!(merge("a=1 b=2", left, right), (merged.to_owned(), vec![conflict.to_owned()]));
    }
    assert_eq!(merge_texts(Structure::Json, &dashboard("a=1"), &dashboard("a=2"), ""), None);
}

#[test]
fn a_text_is_merged_by_lines_and_keeps_its_comments() {
    let merge = |left, right| merge_texts(Structure::Lines, "a: 1 # why\nb: 2\n", left, right).expect("lines");
    assert_eq!(merge("a: 9 # why\nb: 2\n", "a: 1 # why\nb: 8\n").text, "a: 9 # why\nb: 8\n");
    assert_eq!(merge("a: 1 # why\nb: 7\n", "a: 1 # why\nb: 8\n").conflicts, ["line 2"]);
    let repeated = merge_texts(Structure::Lines, "c\nb", "b\nb\na", "first\nc\nb").expect("lines");
    assert_eq!(repeated.text, "first\nb\nb\na");
}

#[test]
fn overlapping_merges_of_three_sites_merge_again() {
    let mut document = Document::default();
    let base = add(&mut document, &[], &dashboard("a=1 b=2"));
    let [a, b, c] = ["a=9 b=2", "a=1 b=2 n=0", "a=1 b=8"].map(|it| add(&mut document, &[base], &dashboard(it)));
    let partial = add(&mut document, &[a, b], &dashboard("a=9 b=2 n=0"));
    let edited = add(&mut document, &[partial], &dashboard("a=1 b=2 n=5"));
    let whole = add(&mut document, &[a, b, c], &dashboard("a=9 b=8 n=0"));
    let merged = document.merge(&[edited, whole], Structure::Json).expect("JSON");
    assert_eq!((panels(&merged.text).as_str(), merged.conflicts), ("a=1 b=8 n=5", Vec::new()));
}

#[test]
fn a_replaced_range_contradicts_every_other_edit_inside_it() {
    let merge = |left, right| merge_texts(Structure::Lines, "a\nb\nc", left, right).expect("lines");
    for other in ["a\nc", "b\nc", "a\nn\nb\nc", "a\nb3\nc", "x\ny\nz\nc"] {
        for [left, right] in [["b2\nc", other], [other, "b2\nc"]] {
            let merged = merge(left, right);
            assert_eq!(merged.text, left);
            assert!(!merged.conflicts.is_empty(), "{left:?} and {right:?}");
        }
    }
    for [right, text] in [["a\nb\nc2", "b2\nc2"], ["n\na\nb\nc", "n\nb2\nc"], ["b2\nc\nn", "b2\nc\nn"]] {
        assert_eq!(merge("b2\nc", right), Merge { text: text.to_owned(), conflicts: Vec::new() });
    }
}

#[test]
fn an_item_that_both_sides_add_is_not_doubled() {
    for right in ["a=1 n=0 m=0", "a=1 n=5", "n=0 a=1"] {
        assert_eq!(merge("a=1", "a=1 n=0", right), ("a=1 n=0".to_owned(), vec!["panels[1]".to_owned()]), "{right}");
    }
    let lines = merge_texts(Structure::Lines, "a", "a\nn", "a\nn\nm");
    assert_eq!(lines, Some(Merge { text: "a\nn".to_owned(), conflicts: vec!["line 2".to_owned()] }));
}

#[test]
fn all_merges_of_a_merger_share_one_budget() {
    let mut document = Document::default();
    let base = add(&mut document, &[], "a\nb");
    let sides = ["x\nb", "a\ny"].map(|text| add(&mut document, &[base], text));
    let mut merge = document.merger(Structure::Lines);
    assert_eq!((0..100).filter_map(|_| merge(&sides)).count(), 64);

    let [base, left, right] = ["a", "b", "c"].map(|last| "\n".repeat(50_000) + last);
    assert_eq!(merge_texts(Structure::Lines, &base, &left, &right), None);
}

fn any_value() -> impl Strategy<Value = Value> {
    (0..4).prop_map(Value::from).prop_recursive(3, 24, 5, |inner| {
        let fields = prop::collection::btree_map("id|name|x", inner.clone(), 0..3);
        prop_oneof![prop::collection::vec(inner, 0..6).prop_map(Value::from), fields.prop_map(Value::from_iter)]
    })
}

proptest! {
    #[test]
    fn any_two_edits_of_separate_fields_are_replayed_exactly([a, b, new_a, new_b] in [(); 4].map(|()| any_value())) {
        let text = |a: &Value, b: &Value| json!({"a": a, "b": b}).to_string();
        let merged = merge_texts(Structure::Json, &text(&a, &b), &text(&new_a, &b), &text(&a, &new_b));
        prop_assert_eq!(merged, Some(Merge { text: text(&new_a, &new_b), conflicts: Vec::new() }));
    }
}
