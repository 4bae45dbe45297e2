//! Builds other nodes' logs for scripts, with real headers and signatures and fake bodies.

use std::sync::Arc;

use ed25519_dalek::SigningKey;
use vigil_crdt::chain::ChainState;
use vigil_crdt::control::{Adopted, ControlRecord, Entry, Op, Profile};
use vigil_crdt::memory::{MemoryDisk, MemoryStore};
use vigil_crdt::testing::prefix;
use vigil_crdt::{Commit, CommitBlock, Deletion, LogHead, LogStore, Prunable, Summary, Waiver};
use vigil_model::{
    BodyDigest, Class, ClassSet, ClusterId, Epoch, Hash, Hlc, LogId, LogNumber, NodeId, PreviousEpoch, SignedHeader,
    Timestamp,
};

/// One branch of a node's log.
#[derive(Clone)]
pub(crate) struct Author {
    key: SigningKey,
    pub(crate) chain: ChainState,
    pub(crate) cluster: ClusterId,
    pub(crate) before: Option<PreviousEpoch>,
    pub(crate) blocks: Vec<(SignedHeader, Vec<Entry>)>,
}

impl Author {
    pub(crate) fn new(letter: char, epoch: u8, cluster: ClusterId) -> Author {
        let key = key(letter);
        let chain = ChainState::genesis(LogId { node: node(letter), epoch: Epoch([epoch; 16]) });
        Author { key, chain, cluster, before: None, blocks: Vec::new() }
    }

    pub(crate) fn seal(&mut self, classes: ClassSet, millis: u64, control: Vec<Entry>) {
        let digest = |class: Class| BodyDigest {
            class,
            count: 1,
            raw_len: 100,
            root: Hash::of("test root", &[class.number(), self.blocks.len() as u8]),
            first: Timestamp(0),
            last: Timestamp(0),
        };
        let sealed = Hlc(self.chain.sealed().0 + 1).max(Hlc(millis << 16));
        let bodies = classes.iter().map(digest).collect();
        let before = if self.blocks.is_empty() { self.before } else { None };
        let header = self.chain.next_header(self.cluster, sealed, Hash::ZERO, bodies, before).sign(&self.key);
        self.chain.advance(&header);
        self.blocks.push((header, control));
    }

    /// Returns the same author with everything from `seq` on removed.
    pub(crate) fn branch(&self, seq: usize) -> Author {
        let mut chain = ChainState::genesis(self.chain.log());
        self.blocks[..seq].iter().for_each(|(header, _)| chain.advance(header));
        Author { chain, blocks: self.blocks[..seq].to_vec(), ..self.clone() }
    }

    /// Returns the summary of all blocks between the first and `until`, with a waiver by `signer`.
    pub(crate) fn summary(&self, until: u64, signer: char) -> Arc<Summary> {
        let log = self.chain.log();
        let store = MemoryStore::open(MemoryDisk::new()).expect("empty");
        for ((header, _), local_seq) in self.blocks.iter().cloned().zip(1..) {
            let blocks = vec![CommitBlock { local_seq, waived: None, header, bodies: Vec::new() }];
            store.commit(&Commit { blocks, ..Commit::default() }, true).expect("there is room");
        }
        store.retire(&log, Class::Logs, &prefix(until), Deletion::Planned).expect("there is room");
        let waiver = Waiver::sign(log, 1..until, &key(signer));
        store.prune_headers(&[Prunable::Waived(waiver)], &|| false).expect("there is room");
        Arc::new(store.pruned(LogNumber(0)).summaries()[0].clone())
    }

    pub(crate) fn head(&self, number: u32) -> LogHead {
        let chain = &self.chain;
        LogHead {
            log: chain.log(),
            number: LogNumber(number),
            seq: chain.next_seq() - 1,
            hash: chain.last(),
            sealed: chain.sealed(),
            peaks: chain.peaks().clone(),
            missing: Default::default(),
            dropped: Default::default(),
            cluster: self.cluster,
            previous_epoch: self.before,
        }
    }
}

pub(crate) fn key(letter: char) -> SigningKey {
    SigningKey::from_bytes(&[letter as u8; 32])
}

pub(crate) fn node(letter: char) -> NodeId {
    NodeId(key(letter).verifying_key().to_bytes())
}

pub(crate) fn entry(op: Op) -> Vec<Entry> {
    vec![Entry { offset: 0, record: ControlRecord { seen: Vec::new(), at: Timestamp(0), op } }]
}

pub(crate) fn admit(letter: char, adopted: Vec<Adopted>) -> Op {
    Op::Admit { node: node(letter), name: letter.to_string(), profile: Profile::Full, adopted, restricted: false }
}
