//! Property tests that the same edits yield the same document everywhere and that no edit is lost.

use std::sync::Arc;

use automerge::{Automerge, ChangeHash, ROOT, ReadDoc};
use proptest::prelude::*;
use vigil_crdt::control::{Change, Choice, Control, ControlRecord, DocumentHistory, Op, RecordPosition};
use vigil_crdt_automerge::{Document, Edit, EditError};
use vigil_model::{Epoch, Hash, LogId, NodeId, Timestamp};

const FOUNDER: NodeId = NodeId([1; 32]);

fn edit(name: &str, written: &DocumentHistory, seen: &[Hash], text: &str) -> Result<Edit, EditError> {
    Document::of(written).edit(name, seen, text)
}

fn place(seq: u64) -> RecordPosition {
    RecordPosition { log: LogId { node: FOUNDER, epoch: Epoch([0; 16]) }, seq, offset: 0 }
}

/// Folds these operations, each in its own block.
fn fold(ops: impl IntoIterator<Item = (u64, Op)>) -> Arc<DocumentHistory> {
    let mut control = Control::new(Control::cluster_of(&FOUNDER));
    let ops: Vec<(u64, Op)> = ops.into_iter().collect();
    for (seq, op) in ops.clone() {
        control.insert(place(seq), ControlRecord { seen: Vec::new(), at: Timestamp(seq as i64), op });
    }
    let written = control.documents().of_kind("rule").get("r").cloned().unwrap_or_default();
    let read = |position: RecordPosition| ops.iter().find(|(seq, _)| *seq == position.seq).map(|(_, op)| op.clone());
    Arc::new(written.loaded(read).expect("every record is there"))
}

fn changes(changes: &[Change]) -> Op {
    Op::Change { kind: "rule".into(), changes: changes.into() }
}

fn written(all: &[Change]) -> Arc<DocumentHistory> {
    fold(all.iter().enumerate().map(|(seq, change)| (seq as u64, changes(std::slice::from_ref(change)))))
}

/// Builds a history in which each edit is based on some earlier versions, chosen by index.
fn history(edits: &[(Vec<prop::sample::Index>, u8)]) -> Vec<Change> {
    let (mut all, mut versions): (Vec<Change>, Vec<Hash>) = (Vec::new(), Vec::new());
    for (seen, text) in edits {
        let seen: Vec<Hash> =
            if versions.is_empty() { vec![] } else { seen.iter().map(|at| *at.get(&versions)).collect() };
        let made = edit("r", &written(&all), &seen, &format!("text {text}"));
        // An identical edit creates no new version.
        if let Some(made) = made.ok().filter(|made| !versions.contains(&made.version)) {
            versions.push(made.version);
            all.push(made.change);
        }
    }
    all
}

fn any_history() -> impl Strategy<Value = Vec<Change>> {
    let seen = prop::collection::vec(any::<prop::sample::Index>(), 0..3);
    prop::collection::vec((seen, 0..4u8), 0..8).prop_map(|edits| history(&edits))
}

proptest! {
    #[test]
    fn any_order_and_split_of_the_changes_gives_one_document(
        (all, shuffled) in any_history().prop_flat_map(|all| (Just(all.clone()), Just(all).prop_shuffle())),
        cut in any::<prop::sample::Index>(),
    ) {
        let (front, back) = shuffled.split_at(cut.index(shuffled.len() + 1));
        // In one record, or split with the second part first and duplicated.
        let parts = [(9, changes(back)), (8, changes(front)), (7, changes(back))];
        let split = fold(parts.into_iter().filter(|(_, op)| !matches!(op, Op::Change { changes, .. } if changes.is_empty())));
        let (one, other) = (Document::of(&written(&all)), Document::of(&split));
        let summary = |document: &Document| -> Vec<_> {
            document.versions().iter().map(|v| (v.id, v.parents.clone(), v.text.clone())).collect()
        };
        prop_assert_eq!(summary(&one), summary(&other));
        prop_assert_eq!(one.heads(), other.heads());
    }

    /// Every text is present, and every one without a successor is a head.
    #[test]
    fn no_edit_is_lost(all in any_history()) {
        let document = Document::of(&written(&all));
        prop_assert_eq!((document.versions().len(), document.unread()), (all.len(), 0));
        for version in document.versions() {
            let edited = document.versions().iter().any(|later| later.parents.contains(&version.id));
            prop_assert_eq!(document.heads().contains(&version.id), !edited);
        }
    }

    /// Otherwise other Automerge programs would interpret it differently.
    #[test]
    fn automerge_reads_the_same_history(all in any_history()) {
        let mut automerge = Automerge::new();
        let read = |change: &Change| automerge::Change::try_from(&*change.bytes).expect("a change");
        automerge.apply_changes(all.iter().map(read)).expect("a history");
        let document = Document::of(&written(&all));
        for version in document.versions() {
            let found = automerge.get_all_at(ROOT, "text", &[ChangeHash(version.id.0)]).expect("it is there");
            let texts: Vec<_> = found.iter().map(|(value, _)| value.as_str()).collect();
            prop_assert_eq!(texts, [Some(version.text.as_str())]);
        }
        let mut heads: Vec<Hash> = automerge.get_heads().iter().map(|head| Hash(head.0)).collect();
        heads.sort_unstable();
        prop_assert_eq!(document.heads(), heads);
    }
}

/// Changes as the first release wrote them: a text, two edits of it, and one that deletes both.
const RELEASED_BYTES: [&str; 4] = [
    "856f4a83e97553fc0134001059ccedc7886bd85bbacb360dc080467d0101000000061506340142025602570370027f0474657874017f017f36\
     6f6e657f00",
    "856f4a837ed2e80b016e01e97553fc5324ddcd15b9e73606f2e5161994928058b4e44aa1de4408cfc9de5b10904dec8def7ece640cac2c5742\
     581e2f01020000011059ccedc7886bd85bbacb360dc080467d08150634014202560257047002710273027f0474657874017f017f466c656674\
     7f017f017f01",
    "856f4a83cdb751b5016f01e97553fc5324ddcd15b9e73606f2e5161994928058b4e44aa1de4408cfc9de5b10f045505243030482470f1f03fa\
     f53a1501020000011059ccedc7886bd85bbacb360dc080467d08150634014202560257057002710273027f0474657874017f017f5672696768\
     747f017f017f01",
    "856f4a832a2fec4d019b01027ed2e80b61c740575ab7a3856b7460fe4b2ce75db0b4fb83d784cc60755b1c6dcdb751b5fe0b7b9c79078727d5\
     19e2116ca57320045ae0b3d577d9215b84fcb010dc67560b2d1dde4823505c4feb018830010300000210904dec8def7ece640cac2c5742581e\
     2f10f045505243030482470f1f03faf53a150715063401420256027002710373037f0474657874017f017f067f027e01027e0200",
];

#[test]
fn edits_keep_their_released_encoding() {
    let mut all: Vec<Change> = Vec::new();
    let mut write = |seen: &[Hash], text: &str| {
        let made = edit("r", &written(&all), seen, text).expect("new");
        all.push(made.change);
        made.version
    };
    let first = write(&[], "one");
    let (left, right) = (write(&[first], "left"), write(&[first], "right"));
    // Having seen the first version is implied.
    write(&[right, first, left], "");
    let hex = |change: &Change| change.bytes.iter().map(|byte| format!("{byte:02x}")).collect::<String>();
    assert_eq!(all.iter().map(hex).collect::<Vec<_>>(), RELEASED_BYTES);
}

#[test]
fn concurrent_edits_conflict_until_an_edit_is_based_on_both() {
    let first = edit("r", &DocumentHistory::default(), &[], "one").expect("new");
    let mut all = vec![first.change.clone()];
    let [left, right] = ["left", "right"].map(|text| edit("r", &written(&all), &[first.version], text).expect("new"));
    all.extend([left.change, right.change]);
    let document = Document::of(&written(&all));
    let mut texts: Vec<_> = document.conflict().iter().map(|version| version.text.as_str()).collect();
    texts.sort_unstable();
    assert_eq!((texts, document.current()), (vec!["left", "right"], None));

    let third = edit("r", &written(&all), document.heads(), "both").expect("new");
    all.push(third.change);
    let document = Document::of(&written(&all));
    assert_eq!(document.current().map(|version| (version.id, version.text.as_str())), Some((third.version, "both")));
}

#[test]
fn the_same_edit_on_two_nodes_is_one_version() {
    let [one, other] = [0, 1].map(|_| edit("r", &DocumentHistory::default(), &[], "text").expect("new"));
    assert_eq!(one, other);
    let known = written(&[one.change]);
    assert_eq!(edit("r", &known, &[one.version], "text"), Err(EditError::Unchanged));
    let unknown = Hash([7; 32]);
    assert_eq!(edit("r", &known, &[unknown], "other"), Err(EditError::Unknown(unknown)));
    assert!(matches!(edit("r", &known, &[], &"x".repeat(200_000)), Err(EditError::TooLong(_))));
}

#[test]
fn the_latest_choice_whose_version_is_here_is_in_force() {
    let first = edit("r", &DocumentHistory::default(), &[], "one").expect("new");
    let choose = |order: i64, version: Option<Hash>| {
        let choices = [Choice { document: "r".into(), version }];
        Op::activate("rule", Timestamp(order), &choices).remove(0)
    };
    let in_force = |ops: &[Op]| {
        let written = fold(ops.iter().cloned().enumerate().map(|(seq, op)| (seq as u64, op)));
        Document::of(&written).in_force(&written).map(|version| version.text.clone())
    };
    let written = changes(&[first.change]);
    let (on, off) = (choose(5, Some(first.version)), choose(6, None));
    assert_eq!(in_force(std::slice::from_ref(&written)), None);
    assert_eq!(in_force(&[written.clone(), on.clone()]).as_deref(), Some("one"));
    assert_eq!(in_force(&[off.clone(), on.clone(), written.clone()]), None);
    let unheard = choose(9, Some(Hash([7; 32])));
    assert_eq!(in_force(&[unheard, written, on]).as_deref(), Some("one"));
}

#[test]
fn the_control_state_keeps_no_text_and_finds_it_in_the_log() {
    let text = "x".repeat(10_000);
    let change = edit("r", &DocumentHistory::default(), &[], &text).expect("new").change;
    let op = changes(std::slice::from_ref(&change));
    let bytes = Arc::downgrade(&change.bytes);
    let on_disk = Change { document: change.document.clone(), bytes: change.bytes.to_vec().into() };
    drop(change);

    let mut control = Control::new(Control::cluster_of(&FOUNDER));
    control.insert(place(3), ControlRecord { seen: Vec::new(), at: Timestamp(0), op });
    let written = control.documents().of_kind("rule")["r"].clone();
    assert!(bytes.upgrade().is_none() && written.contains(&on_disk));
    assert_eq!(written.changes().count(), 0);

    let loaded = written.loaded(|position| (position == place(3)).then(|| changes(std::slice::from_ref(&on_disk))));
    assert_eq!(Document::of(&loaded.expect("it is there")).current().map(|version| &version.text), Some(&text));
    let other = edit("r", &DocumentHistory::default(), &[], "other").expect("new").change;
    assert_eq!(written.loaded(|_| Some(changes(std::slice::from_ref(&other)))), None);
}
