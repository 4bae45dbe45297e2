//! Tests that the cache reads little, survives damage, and equals what the whole history says.

use proptest::prelude::*;
use proptest::sample::Index;
use vigil_crdt::Commit;
use vigil_crdt::control::{self, Change, Choice, ControlRecord, Op, PARTS_KIND, RecordPosition};
use vigil_crdt::memory::{MemoryDisk, MemoryStore};
use vigil_crdt::testing::Author;
use vigil_documents::kinds::rules::KIND;
use vigil_model::limits::DOCUMENT_BYTES_MAX;
use vigil_model::{Class, Hash, Records, Timestamp};

use super::*;
use crate::base::damage_for_tests::Damage;
use crate::node::documents::History;

const ID: &str = "rule";

/// A log with one control record in each block, and the cache of its rules.
struct Log {
    disk: MemoryDisk,
    store: MemoryStore,
    author: Author,
    control: Control,
    cache: Cache,
}

/// Returns a text that is too long to stay in the control state.
fn text(first: usize, last: usize) -> String {
    format!("title: {first}\n# {}\nlevel: {last}\n", "-".repeat(300))
}

impl Log {
    fn new() -> Log {
        let disk = MemoryDisk::new();
        let store = MemoryStore::open(disk.clone()).expect("an empty disk");
        let author = Author::new(1, 1);
        let control = Control::new(Control::cluster_of(&author.log().node));
        Log { disk, store, author, control, cache: Cache::default() }
    }

    fn append(&mut self, op: Op) {
        let seq = self.store.last_local_seq();
        // A clock that jumps back and forth.
        let record = ControlRecord { seen: Vec::new(), at: Timestamp(seq as i64 * 7 % 11), op };
        let mut body = Records::new();
        control::write(&record, &mut body).expect("within the limits");
        let blocks = vec![self.author.seal(Class::Control, &body).pack(&self.store, seq + 1)];
        self.store.commit(&Commit { blocks, ..Commit::default() }, true).expect("there is room");
        self.control.insert(RecordPosition { log: self.author.log(), seq, offset: 0 }, record);
    }

    fn change(&mut self, kind: &str, changes: Vec<Change>) {
        Op::change(kind, changes).into_iter().for_each(|op| self.append(op));
    }

    /// Writes an edit of the versions `seen`, unless it changes nothing.
    fn edit(&mut self, history: &History, seen: &[Hash], text: &str) -> Hash {
        let (version, revision) = history.revise(ID, seen, text).expect("the versions are known");
        if let Some(revision) = revision {
            self.change(PARTS_KIND, revision.parts);
            self.change(KIND.singular, vec![revision.change]);
        }
        version
    }

    /// Saves as the service does, from what is in memory.
    fn save(&mut self, text: &str) -> Hash {
        let excerpt = self.latest().map(|latest| latest.excerpt()).unwrap_or_default();
        self.edit(&excerpt, excerpt.document.heads(), text)
    }

    fn choose(&mut self, version: Option<Hash>) {
        let order = Timestamp(self.store.last_local_seq() as i64);
        self.append(Op::activate(KIND.singular, order, &[Choice { document: ID.to_owned(), version }]).remove(0));
    }

    fn latest(&mut self) -> Option<Arc<Latest>> {
        self.cache.update(&KIND, &self.store, &self.control);
        self.cache.listing.get(ID).cloned()
    }

    fn history(&self) -> Result<History, ClusterFailure> {
        let written = self.control.documents().of_kind(KIND.singular).get(ID).cloned().unwrap_or_default();
        Loader::new(&self.store, &self.control).history(&written)
    }

    fn damage(&self, seq: u64) -> Damage {
        Damage::to_body(&self.disk, &self.store, seq, Class::Control)
    }
}

#[test]
fn saving_activating_and_deleting_read_no_superseded_version() {
    let mut log = Log::new();
    log.save(&text(1, 1));
    log.save(&text(2, 1));
    log.damage(0);
    assert!(log.history().is_err());

    let version = log.save(&text(3, 1));
    log.choose(Some(version));
    let active = log.latest().and_then(|latest| latest.active.clone());
    assert_eq!(active.map(|version| version.text), Some(text(3, 1)));

    log.save("");
    log.choose(None);
    let deleted = log.latest().expect("a deleted rule is listed");
    assert!(deleted.is_deleted() && deleted.active.is_none() && log.cache.outdated.is_empty());
    assert_eq!(deleted.describing_text(), text(3, 1));
}

#[test]
fn an_unreadable_version_neither_stops_a_rule_nor_keeps_it_on_and_is_read_after_its_repair() {
    let mut log = Log::new();
    let first = log.save(&text(1, 1));
    log.choose(Some(first));
    let second = log.save(&text(2, 1));
    for (choice, expected) in [(Some(second), Some(first)), (None, None)] {
        log.choose(choice);
        let damage = log.damage(2);
        let active = log.latest().expect("it stays listed").active.as_ref().map(|version| version.id);
        assert_eq!(active, expected);
        assert!(log.cache.outdated.contains(ID));
        damage.repair();
    }
    assert_eq!(log.latest().map(|latest| latest.base()), Some(vec![second]));
    assert!(log.cache.outdated.is_empty());
}

#[test]
fn an_unreadable_part_of_a_long_text_is_read_after_its_repair() {
    let mut log = Log::new();
    let long = format!("title: {}\n", "x".repeat(DOCUMENT_BYTES_MAX));
    log.save(&long);
    let damage = log.damage(0);
    assert!(log.latest().is_none(), "the list of parts is not the rule");
    damage.repair();
    assert!(log.latest().is_some_and(|latest| latest.shown().text == long));
}

#[derive(Clone, Debug)]
enum Step {
    Save(usize, usize),
    Delete,
    /// An edit from a site that has seen only this version.
    EditOf(Index, usize),
    Activate(Index),
    Deactivate,
}

fn any_step() -> impl Strategy<Value = Step> {
    prop_oneof![
        3 => (0..3usize, 0..3usize).prop_map(|(first, last)| Step::Save(first, last)),
        1 => Just(Step::Delete),
        2 => (any::<Index>(), 0..3usize).prop_map(|(version, last)| Step::EditOf(version, last)),
        1 => any::<Index>().prop_map(Step::Activate),
        1 => Just(Step::Deactivate),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn the_cache_equals_the_state_of_the_whole_history(steps in prop::collection::vec(any_step(), 1..10)) {
        let mut log = Log::new();
        log.save(&text(0, 0));
        for step in steps {
            let history = log.history().expect("readable");
            let version = |index: Index| index.get(history.document.versions()).id;
            match step {
                Step::Save(first, last) => _ = log.save(&text(first, last)),
                Step::Delete => _ = log.save(""),
                Step::EditOf(index, last) => _ = log.edit(&history, &[version(index)], &text(0, last)),
                Step::Activate(index) => log.choose(Some(version(index))),
                Step::Deactivate => log.choose(None),
            }
            let expected = Latest::of(&KIND, &log.history().expect("readable"));
            prop_assert_eq!(log.latest(), expected.map(Arc::new));
        }
    }
}
