//! One process of a member: its state machine, its store and the shell's in-memory state.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use ed25519_dalek::SigningKey;
use vigil_crdt::body;
use vigil_crdt::control::{self, Entry, Erasures, Target};
use vigil_crdt::memory::MemoryStore;
use vigil_crdt::{
    Commit, CommitBackfill, CommitBlock, CommitError, EncodedBody, IdempotencyKey, IdempotencyRow, LogStore,
};
use vigil_fate::{Memory, Survey};
use vigil_gossip::{Fault, Link, PullId, ServeId};
use vigil_model::{BodyDigest, Class, Header, LogId, NodeId, Records, RequestId, SaltSeed, SignedHeader};
use vigil_node::{Checked, Effect, Node, OfferId, SubmissionId, Ticket};

use crate::cluster::event::ProcessId;
use crate::cluster::hiding::Hiding;
use crate::cluster::wire::{self, Incoming};
use crate::mutants::Mutant;
use crate::random::Random;
use crate::signatures::Signatures;
use crate::writer::{Ticketed, Writer};

/// A job for the writer.
#[derive(Debug)]
pub(crate) struct Job {
    pub(crate) ticket: Ticket,
    pub(crate) local_seq: u64,
    pub(crate) work: Work,
}

/// The content of a job.
#[derive(Debug)]
pub(crate) enum Work {
    /// A block of this node.
    Seal(Box<Header>, Vec<(IdempotencyKey, IdempotencyRow)>),
    /// A block of a peer, or bodies of one.
    Store { log: LogId, seq: u64, backfill: bool },
}

impl Ticketed for Job {
    fn ticket(&self) -> Ticket {
        self.ticket
    }
}

/// A peer's block that a worker has checked and encoded.
#[derive(Debug)]
struct Ready {
    header: SignedHeader,
    bodies: Vec<(Class, EncodedBody)>,
}

/// A running process.
pub(crate) struct Process {
    pub(crate) who: ProcessId,
    pub(crate) node: Node,
    pub(crate) store: MemoryStore,
    pub(crate) log: LogId,
    pub(crate) writer: Writer<Job>,
    /// The timer's current deadline. Other wake events in the heap are stale.
    pub(crate) wake_ns: Option<u64>,
    /// Number of consecutive deadlines that had already passed.
    pub(crate) spins: u32,
    pub(crate) effects: Vec<Effect>,
    pub(crate) followed: u64,
    pub(crate) stopping: bool,
    /// Why the process is fenced, if it is.
    pub(crate) fenced: Option<String>,
    /// The nodes that its transport accepts.
    pub(crate) members: BTreeSet<NodeId>,
    /// The peer at the other end of each link.
    pub(crate) peers: BTreeMap<Link, NodeId>,
    /// Its pulls, by link and stream number.
    pub(crate) pulls: BTreeMap<(Link, u64), PullId>,
    /// The pulls that it is serving for peers, with link and stream number.
    pub(crate) serves: BTreeMap<ServeId, (Link, u64)>,
    /// Counter that numbers streams, serves and offers.
    pub(crate) numbers: u64,
    /// How many blocks of its own log each peer reported holding.
    pub(crate) copies: BTreeMap<NodeId, u64>,
    /// The members that this process knows to be removed.
    pub(crate) removed: BTreeSet<NodeId>,
    held: BTreeMap<SubmissionId, (Class, Records)>,
    hashing: BTreeMap<Ticket, BTreeMap<Class, Records>>,
    withdrawn: BTreeSet<Ticket>,
    prepared: BTreeMap<Ticket, Vec<(Class, EncodedBody)>>,
    offers: BTreeMap<OfferId, Incoming>,
    /// Offers being checked, each with the erasures known when its check started.
    checking: BTreeMap<Ticket, (OfferId, Erasures)>,
    /// The batch being erased, and the ranges being purged.
    pub(crate) erasing: Option<(RequestId, Vec<Target>)>,
    /// The bodies that the shell is about to retire.
    pub(crate) retiring: Option<crate::cluster::retiring::Retirement>,
    /// The bodies of confirmed handovers that the store has failed to delete. The node tries again until they are gone.
    pub(crate) handing_over: BTreeMap<(LogId, Class), Vec<Range<u64>>>,
    pub(crate) reopening: Option<vigil_node::BodyRanges>,
    pub(crate) purging: Vec<(LogId, Class, Range<u64>)>,
    /// Erased events whose bytes may still be in files, and those that this process has purged.
    pub(crate) unscoured: BTreeSet<(LogId, u64, Class, u32)>,
    pub(crate) purged: BTreeSet<(LogId, u64, Class, u32)>,
    pub(crate) hiding: Hiding,
    pub(crate) survey: Survey,
    pub(crate) memory: Memory,
    ready: BTreeMap<Ticket, Ready>,
    key: SigningKey,
}

impl Process {
    pub(crate) fn new(who: ProcessId, node: Node, store: MemoryStore, log: LogId, key: SigningKey) -> Process {
        Process {
            who,
            node,
            store,
            log,
            writer: Writer::default(),
            wake_ns: None,
            spins: 0,
            effects: Vec::new(),
            followed: 0,
            stopping: false,
            fenced: None,
            members: BTreeSet::new(),
            peers: BTreeMap::new(),
            pulls: BTreeMap::new(),
            serves: BTreeMap::new(),
            numbers: 0,
            copies: BTreeMap::new(),
            removed: BTreeSet::new(),
            held: BTreeMap::new(),
            hashing: BTreeMap::new(),
            withdrawn: BTreeSet::new(),
            prepared: BTreeMap::new(),
            offers: BTreeMap::new(),
            checking: BTreeMap::new(),
            erasing: None,
            retiring: None,
            handing_over: BTreeMap::new(),
            reopening: None,
            purging: Vec::new(),
            unscoured: BTreeSet::new(),
            purged: BTreeSet::new(),
            hiding: Hiding::default(),
            survey: Survey::default(),
            memory: Memory::default(),
            ready: BTreeMap::new(),
            key,
        }
    }

    pub(crate) fn next_number(&mut self) -> u64 {
        self.numbers += 1;
        self.numbers
    }

    pub(crate) fn hold(&mut self, id: SubmissionId, class: Class, records: Records) {
        self.held.insert(id, (class, records));
    }

    /// Releases the bytes of a submission that has been answered.
    pub(crate) fn let_go(&mut self, id: SubmissionId) {
        self.held.remove(&id).expect("bytes are held until the answer");
    }

    /// Collects the records of a block for a worker.
    pub(crate) fn gather(&mut self, ticket: Ticket, parts: &[SubmissionId]) {
        let mut bodies: BTreeMap<Class, Records> = BTreeMap::new();
        for part in parts {
            let (class, records) = self.held.get(part).expect("a block is made of submissions without an answer");
            bodies.entry(*class).or_default().append(records);
        }
        self.hashing.insert(ticket, bodies);
    }

    /// Hashes a block. Returns the digests for the state machine and keeps the bodies here.
    pub(crate) fn hash(&mut self, ticket: Ticket, random: &mut Random) -> (Vec<BodyDigest>, Vec<Entry>) {
        let gathered = self.hashing.remove(&ticket).expect("a block is hashed once");
        let mut digests = Vec::new();
        let mut packed = Vec::new();
        let mut entries = Vec::new();
        for (class, records) in gathered {
            let seed = SaltSeed(random.bytes());
            digests.push(body::digest(class, &records, &seed));
            packed.push((class, self.store.encode(class, &records, &seed.into())));
            if class == Class::Control {
                entries = control::read(&records);
            }
        }
        if !self.withdrawn.remove(&ticket) {
            self.prepared.insert(ticket, packed);
        }
        (digests, entries)
    }

    /// Keeps a peer's offer until the state machine decides what to do with it.
    pub(crate) fn offered(&mut self, id: OfferId, incoming: Incoming) {
        self.offers.insert(id, incoming);
    }

    pub(crate) fn check(&mut self, ticket: Ticket, offer: OfferId) {
        assert!(self.offers.contains_key(&offer), "only an offer that was made is checked");
        self.checking.insert(ticket, (offer, self.node.control().erasures().clone()));
    }

    pub(crate) fn discard(&mut self, offer: OfferId) {
        self.offers.remove(&offer);
        self.checking.retain(|_, (checking, _)| *checking != offer);
    }

    /// Returns the result of checking a peer's block, or `None` if it was withdrawn in the meantime.
    pub(crate) fn checked(
        &mut self,
        ticket: Ticket,
        signatures: &mut Signatures,
        mutant: Option<Mutant>,
    ) -> Option<Result<Checked, Fault>> {
        let (offer, erasures) = self.checking.remove(&ticket)?;
        let erasures = if mutant == Some(Mutant::ForgottenErasures) { Erasures::default() } else { erasures };
        let incoming = self.offers.get(&offer)?;
        let found = wire::check(&self.store, incoming, (&erasures, self.node.control()), signatures, mutant);
        Some(found.map(|(header, bodies, control)| {
            let brought = bodies.iter().map(|(class, _)| *class).collect();
            let checked = Checked { header: Box::new(header.clone()), control, brought, holes: Vec::new() };
            self.offers.remove(&offer);
            self.ready.insert(ticket, Ready { header, bodies });
            checked
        }))
    }

    pub(crate) fn withdraw(&mut self, from: Ticket) {
        self.prepared.split_off(&from);
        self.ready.split_off(&from);
        self.withdrawn.extend(self.hashing.range(from..).map(|(ticket, _)| *ticket));
        for (_, (offer, _)) in self.checking.split_off(&from) {
            self.offers.remove(&offer);
        }
        self.writer.withdraw();
    }

    /// Returns the logs for which the writer's group contains backfills.
    pub(crate) fn backfilled_logs(&self) -> BTreeSet<LogId> {
        let backfill = |job: &Job| match job.work {
            Work::Store { log, backfill: true, .. } => Some(log),
            Work::Store { .. } | Work::Seal(..) => None,
        };
        self.writer.group.iter().filter_map(backfill).collect()
    }

    /// Signs the writer's group and commits it.
    pub(crate) fn commit(&mut self, sync: bool, lossy: bool, signatures: &mut Signatures) -> Result<(), CommitError> {
        let mut commit = Commit::default();
        for job in &self.writer.group {
            match &job.work {
                Work::Seal(header, rows) => {
                    let bodies = self.prepared.get(&job.ticket).expect("a block is written after it was hashed");
                    let header = header.as_ref().clone().sign(&self.key);
                    signatures.signed(&header);
                    commit.blocks.push(CommitBlock {
                        local_seq: job.local_seq,
                        waived: None,
                        header,
                        bodies: bodies.clone(),
                    });
                    commit.idempotency.extend(rows.iter().cloned());
                }
                Work::Store { log, seq, backfill } => {
                    let ready = self.ready.get(&job.ticket).expect("a block is stored after it was checked");
                    assert_eq!((ready.header.header.log, ready.header.header.seq), (*log, *seq), "as it was offered");
                    let local_seq = job.local_seq;
                    let bodies = ready.bodies.clone();
                    match backfill {
                        true if lossy => {}
                        true => commit.backfills.push(CommitBackfill { local_seq, log: *log, seq: *seq, bodies }),
                        false => commit.blocks.push(CommitBlock {
                            local_seq,
                            waived: None,
                            header: ready.header.clone(),
                            bodies,
                        }),
                    }
                }
            }
        }
        self.store.commit(&commit, sync)?;
        for job in &self.writer.group {
            self.prepared.remove(&job.ticket);
            self.ready.remove(&job.ticket);
        }
        Ok(())
    }
}
