//! Tests that compaction bounds the logs, changes nothing that is derived from them, and leaves them replicable.

use proptest::prelude::*;
use vigil_model::{ClusterId, Hash, Records};

use super::*;
use crate::audit::{Round, Serial};
use crate::chain::ChainState;
use crate::control::{self, ColdObject, ControlRecord, Op, Profile};
use crate::engine::{Engine, Table};
use crate::memory::{Crash, MemoryDisk, MemoryStore};
use crate::subtrees::{Leaves, Subtrees};
use crate::testing::{Author, TestBlock, prefix, records};
use crate::transfer::BlockFrame;
use crate::{Commit, CommitBlock, Deletion, Layout, Prunable, Waiver};

const RETAINED_DAYS: usize = 5;
const BLOCKS_A_DAY: u64 = 5;

/// Members that are always in step, so that one store stands for all of theirs.
struct World {
    disk: MemoryDisk,
    store: MemoryStore,
    authors: Vec<Author>,
    control: Control,
    /// The fold of all records that were ever written.
    uncompacted: Control,
    /// For each day, the length of each author's log at its start.
    days: Vec<Vec<u64>>,
    /// A member that writes nothing.
    away: Option<usize>,
}

fn append(store: &MemoryStore, block: &TestBlock) {
    let blocks = vec![block.pack(store, store.last_local_seq() + 1)];
    store.commit(&Commit { blocks, ..Commit::default() }, true).expect("there is room");
}

fn open(disk: &MemoryDisk) -> MemoryStore {
    MemoryStore::open(disk.clone()).expect("it recovers")
}

impl World {
    fn new(members: u8) -> World {
        let cluster = Control::cluster_of(&Author::new(1, 1).log().node);
        let authors = (1..=members).map(|n| Author::new(n, 1).in_cluster(cluster)).collect();
        let disk = MemoryDisk::new();
        let control = Control::new(cluster);
        let uncompacted = control.clone();
        let mut world = World { store: open(&disk), disk, authors, uncompacted, control, days: Vec::new(), away: None };
        world.write(0, Op::AllowCompaction);
        for member in 1..usize::from(members) {
            let (node, name) = (world.node(member), format!("member-{member}"));
            world.write(0, Op::Admit { node, name, profile: Profile::Full, adopted: Vec::new(), restricted: false });
        }
        world
    }

    fn node(&self, member: usize) -> NodeId {
        self.authors[member].log().node
    }

    fn now(&self) -> Timestamp {
        Timestamp(self.days.len() as i64 * Timestamp::DAY)
    }

    fn seal(&mut self, member: usize, class: Class, body: &Records) -> u64 {
        let now = self.now();
        self.authors[member].set_clock(now);
        let block = self.authors[member].seal(class, body);
        append(&self.store, &block);
        block.header.header.seq
    }

    fn write(&mut self, member: usize, op: Op) {
        let record = ControlRecord { seen: self.control.heads(), at: self.now(), op };
        let mut body = Records::new();
        control::write(&record, &mut body).expect("within the limits");
        let seq = self.seal(member, Class::Control, &body);
        let place = RecordPosition { log: self.authors[member].log(), seq, offset: 0 };
        assert!(self.control.insert(place, record.clone()) && self.uncompacted.insert(place, record));
    }

    fn active(&self) -> Vec<usize> {
        let present = (0..self.authors.len()).filter(|member| self.away != Some(*member));
        present.filter(|member| self.control.active(&self.node(*member))).collect()
    }

    fn live(&mut self, days: usize) {
        for _ in 0..days {
            self.days.push(self.authors.iter().map(|author| author.chain().next_seq()).collect());
            self.active().into_iter().for_each(|member| self.work(member));
            self.expire();
            self.active().into_iter().for_each(|member| self.waive(member));
            self.prune();
        }
    }

    /// Takes in events, lists them in cold storage, and has a checkpoint witnessed.
    fn work(&mut self, member: usize) {
        let log = self.authors[member].log();
        let from = self.authors[member].chain().next_seq();
        for _ in 0..BLOCKS_A_DAY {
            self.seal(member, Class::Logs, &records(0..1));
        }
        if member == 0 {
            let (class, until, first, last) = (Class::Logs, from + BLOCKS_A_DAY, self.now(), self.now());
            let object =
                ColdObject { log, class, from, until, records: 1, erased: 0, first, last, bytes: 1, hash: Hash::ZERO };
            self.write(member, Op::ColdObjects { objects: vec![object] });
        }
        let chain = self.authors[member].chain();
        let positions = vec![(log, chain.next_seq(), chain.peaks().root())];
        self.write(member, Op::Checkpoint { positions: positions.clone() });
        for witness in self.active().into_iter().filter(|witness| *witness != member) {
            self.write(witness, Op::Witness { node: log.node, positions: positions.clone() });
        }
    }

    fn expire(&mut self) {
        let Some(ends) = self.days.iter().rev().nth(RETAINED_DAYS).cloned() else { return };
        for (member, until) in ends.into_iter().enumerate().filter(|(_, until)| *until > 0) {
            let log = self.authors[member].log();
            self.store.retire(&log, Class::Logs, &prefix(until), Deletion::Planned).expect("there is room");
            if self.active().contains(&member) {
                self.write(member, Op::Retire { positions: vec![(log, Class::Logs, until)] });
            }
        }
    }

    fn waive(&mut self, member: usize) {
        let heads = self.store.log_heads();
        let expired = heads.iter().map(|head| ((head.log, Class::Logs), head.dropped_seqs(Class::Logs))).collect();
        let cutoff = Timestamp(self.now().0 - 2 * Timestamp::DAY);
        let survey = Survey { store: &self.store, control: &self.control, expired, cutoff, is_stopping: &|| false };
        let runs = survey.runs_to_waive(&self.node(member)).into_iter();
        let waivers: Vec<_> = runs.map(|(log, seqs)| Waiver::sign(log, seqs, self.authors[member].key())).collect();
        if !waivers.is_empty() {
            self.write(member, Op::Waive { waivers });
        }
    }

    fn prune(&mut self) {
        prune(&self.store, &self.control);
        let store = &self.store;
        self.control.forget(|log, seq| store.pruned(store.log_number(log).expect("stored")).containing(seq).is_some());
    }

    /// Returns the number of rows in all tables, and of control records in memory.
    fn size(&self) -> (usize, usize) {
        let rows = |table| self.store.engine().keys(table, &[], usize::MAX).expect("sound").len();
        (Table::ALL.into_iter().map(rows).sum(), self.control.len())
    }

    /// Returns the frame that continues a log of `blocks` blocks, as it arrives at a peer.
    fn frame(&self, head: &LogHead, blocks: u64) -> BlockFrame {
        let pruned = self.store.pruned(head.number);
        let header = self.store.header(BlockRef { log: head.number, seq: pruned.next_kept(blocks) }).expect("sound");
        let frame = BlockFrame::block(header.expect("it is kept"), Vec::new()).after(pruned.transferable(blocks));
        BlockFrame::decode(&frame.encode()).expect("well formed")
    }

    /// Gives another store the next block of a log, and returns whether there was one.
    fn send_next(&self, head: &LogHead, to: &MemoryStore, sync: bool) -> bool {
        let blocks = to.log_head(&head.log).map_or(0, |theirs| theirs.seq + 1);
        if blocks > head.seq {
            return false;
        }
        let frame = self.frame(head, blocks);
        let at = BlockRef { log: head.number, seq: frame.seq };
        let body = |class| Some((class, self.store.encoded(at, class, Layout::Any).expect("sound")?));
        let block = CommitBlock {
            local_seq: to.last_local_seq() + 1,
            waived: frame.waived,
            header: frame.header.expect("a block"),
            bodies: Class::ALL.into_iter().filter_map(body).collect(),
        };
        to.commit(&Commit { blocks: vec![block], ..Commit::default() }, sync).expect("there is room");
        true
    }

    fn replicate_to(&self, to: &MemoryStore) {
        for head in self.store.log_heads() {
            while self.send_next(&head, to, true) {}
        }
    }

    /// Checks that a store verifies, and that its control records mean what all records ever written do.
    fn check(&self, store: &MemoryStore) {
        let mut round = Round::begin(store, None);
        while round.step(store, &Serial).expect("the store works") {}
        assert_eq!(round.report().damages, []);
        let control = fold(store, self.control.cluster());
        assert_eq!(control.members(), self.uncompacted.members());
        assert!(control.cold_objects().eq(self.uncompacted.cold_objects()));
        assert!(control.has_marks_of(&self.uncompacted));
        assert_eq!(store.record_counts()[usize::from(Class::Control.number())], control.len() as u64);
        for author in &self.authors {
            assert_eq!(&store.log_head(&author.log()).expect("stored").peaks, author.chain().peaks());
            assert!(control.has_past_of_admission(&author.log().node));
        }
        for (log, blocks, root) in control.checkpoints().iter().flat_map(|checkpoint| checkpoint.positions) {
            let leaves = Leaves::new(store, store.log_number(log).expect("stored"));
            assert_eq!(Subtrees::default().root(&leaves, *blocks).expect("it can be compared"), *root);
        }
    }
}

fn prune(store: &MemoryStore, control: &Control) {
    let chosen: Vec<_> = control.waivers().into_iter().cloned().map(Prunable::Waived).collect();
    store.prune_headers(&chosen, &|| false).expect("there is room");
}

fn fold(store: &MemoryStore, cluster: ClusterId) -> Control {
    let mut control = Control::new(cluster);
    for block in control::load(store).expect("sound") {
        for entry in block.entries {
            control.insert(RecordPosition { log: block.log, seq: block.seq, offset: entry.offset }, entry.record);
        }
    }
    control
}

#[test]
fn the_logs_are_no_larger_after_a_year_than_after_a_month() {
    for members in [1, 3] {
        let mut world = World::new(members);
        world.live(8);
        // A lasting record ends a run, whose waiver then stays in force.
        world.write(0, Op::Rename { node: world.node(0), name: "first".to_owned() });
        let mut after_a_day = || {
            world.live(1);
            world.size()
        };
        let sizes: Vec<_> = (8..365).map(|_| after_a_day()).collect();
        assert_eq!(sizes[330..].iter().max(), sizes[22..52].iter().max());
        assert!(world.uncompacted.len() > 15 * world.control.len());
        world.check(&open(&world.disk));
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(16))]

    /// Each step is a rename by one member, some days, and perhaps a visit of a member that is mostly away.
    #[test]
    fn newcomers_and_returning_members_derive_the_same(
        steps in prop::collection::vec((0usize..3, 1usize..14, any::<bool>()), 2..6),
    ) {
        let mut world = World::new(3);
        let away = MemoryDisk::new();
        for (n, (member, days, visits)) in steps.into_iter().enumerate() {
            world.write(member, Op::Rename { node: world.node(1), name: format!("name-{n}") });
            world.live(days);
            if visits {
                world.replicate_to(&open(&away));
                world.check(&open(&away));
            }
        }
        world.live(10);
        for disk in [away, MemoryDisk::new()] {
            let store = open(&disk);
            world.replicate_to(&store);
            world.check(&store);
            for head in world.store.log_heads() {
                store.retire(&head.log, Class::Logs, &head.dropped_seqs(Class::Logs), Deletion::Planned).expect("room");
            }
            prune(&store, &world.control);
            let store = open(&disk);
            world.check(&store);
            prop_assert_eq!(store.pruned_logs(), world.store.pruned_logs());
        }
    }
}

#[test]
fn a_crash_while_a_summary_arrives_loses_nothing() {
    let mut world = World::new(1);
    world.live(2);
    let behind = world.disk.copy();
    world.live(15);
    for (ops, bytes) in (0..9).flat_map(|ops| [(ops, 0), (ops, 20)]) {
        let disk = behind.copy();
        world.send_next(&world.store.log_heads()[0], &open(&disk), false);
        disk.crash(Crash::Torn { keep: 0, ops, bytes });
        world.replicate_to(&open(&disk));
        world.check(&open(&disk));
    }
}

#[test]
fn a_kept_event_keeps_every_later_checkpoint_and_its_first_witnesses() {
    let mut world = World::new(3);
    world.live(10);
    let seq = world.seal(1, Class::Audit, &records(0..1));
    world.live(30);
    let mut checkpoints = world.control.checkpoints();
    checkpoints.retain(|checkpoint| checkpoint.by == world.node(1) && checkpoint.positions[0].1 > seq);
    assert_eq!(checkpoints.len(), 30);
    assert_eq!([0, 10].map(|day| checkpoints[day].witnesses.len()), [2, 0]);
    world.check(&world.store);
}

#[test]
fn another_member_compacts_the_log_of_a_removed_one() {
    let mut world = World::new(2);
    world.live(12);
    let (log, blocks) = (world.authors[1].log(), world.authors[1].chain().next_seq());
    let headers = |world: &World| blocks - world.store.pruned(world.store.log_number(&log).expect("stored")).blocks();
    let before = headers(&world);
    world.write(0, Op::Remove { node: log.node, positions: vec![(log, blocks)], reason: String::new() });
    world.live(12);
    assert!(headers(&world) < before / 3, "{} of {before}", headers(&world));
    world.check(&world.store);
}

#[test]
fn the_log_of_a_removed_member_is_compacted_whichever_other_one_is_away() {
    for away in [0, 1] {
        let mut world = World::new(3);
        world.live(12);
        let (log, blocks) = (world.authors[2].log(), world.authors[2].chain().next_seq());
        let number = world.store.log_number(&log).expect("stored");
        let headers = |world: &World| blocks - world.store.pruned(number).blocks();
        let before = headers(&world);
        world.write(0, Op::Remove { node: log.node, positions: vec![(log, blocks)], reason: String::new() });
        world.away = Some(away);
        world.live(12);
        assert!(headers(&world) < before / 2, "{} of {before} without member {away}", headers(&world));

        world.away = None;
        world.live(12);
        world.check(&world.store);
    }
}

#[test]
fn a_waiver_takes_neither_a_lasting_record_nor_an_event_that_is_kept_here() {
    let mut world = World::new(2);
    world.live(4);
    let waiver = Waiver::sign(world.authors[0].log(), 1..20, world.authors[0].key());
    world.write(0, Op::Waive { waivers: vec![waiver] });
    world.prune();
    assert_eq!(fold(&world.store, world.control.cluster()).members(), world.uncompacted.members());
    let head = &world.store.log_heads()[0];
    assert_eq!(world.store.sequences(head.number, Class::Logs, 0, 100).expect("sound").len() as u64, 4 * BLOCKS_A_DAY);
}

#[test]
fn nobody_else_waives_the_blocks_of_a_full_member() {
    let mut world = World::new(2);
    let waiver = Waiver::sign(world.authors[0].log(), 1..20, world.authors[1].key());
    world.write(1, Op::Waive { waivers: vec![waiver] });
    assert!(world.control.waivers().is_empty());
}

#[test]
fn a_changed_summary_is_refused_or_leads_to_the_same_chain() {
    let mut world = World::new(1);
    world.live(2);
    let behind = ChainState::resume(&world.store.log_heads()[0]);
    world.live(15);
    let frame = world.frame(&world.store.log_heads()[0], behind.next_seq());
    let accepted = |bytes: &[u8]| {
        let frame = BlockFrame::decode(bytes).ok().filter(|frame| !frame.has_forged_waiver())?;
        let mut chain = behind.clone();
        chain.skip(frame.waived.as_deref());
        chain.check(&world.control.cluster(), frame.header.as_ref()?).ok()?;
        Some((chain.peaks().clone(), chain.last(), frame.waived?.waiver.clone()))
    };
    let genuine = accepted(&frame.encode()).expect("it continues the log");
    for at in 0..frame.encode().len() {
        let mut bytes = frame.encode();
        bytes[at] ^= 1;
        assert!(accepted(&bytes).is_none_or(|taken| taken == genuine), "byte {at}");
    }
}
