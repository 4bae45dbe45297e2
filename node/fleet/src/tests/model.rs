//! A cluster in which records take one second to arrive. Node 0 is a full member that activates every version.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use vigil_model::{Hash, NodeId, Timestamp};

use crate::{Agent, Description, Fact, Fleet, Links, Member, Outcome, Report, Reports, Rollout, Step, Version};

pub(super) const DOCUMENT: &str = "shops";
pub(super) const RETENTION_DELAY_S: u64 = 100;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Full,
    Restricted,
    Older,
    OptedOut,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Presence {
    Online,
    CutOff,
    Stopped,
}

pub(super) struct Site {
    pub(super) kind: Kind,
    pub(super) presence: Presence,
    /// The versions that fail here.
    pub(super) failing: BTreeSet<u8>,
    /// The versions that it has begun to apply, each with its second.
    pub(super) attempts: Vec<(u64, u8)>,
    /// The versions by which it has deleted.
    pub(super) deleted_by: BTreeSet<u8>,
    agent: Agent,
    log: Vec<Report>,
    known: Fleet,
    is_caught_up: bool,
}

pub(super) struct Cluster {
    pub(super) sites: Vec<Site>,
    /// Everything that was written anywhere.
    pub(super) written: Fleet,
    /// What has reached the connected nodes.
    shared: Fleet,
    /// The shops have links only to `hq`.
    pub(super) is_star: bool,
    second: u64,
}

pub(super) fn id(site: usize) -> NodeId {
    NodeId([site as u8; 32])
}

impl Cluster {
    /// Creates `hq`, and `shop-1` and so on of these kinds.
    pub(super) fn new(shops: &[Kind]) -> Cluster {
        let mut cluster = Cluster {
            sites: Vec::new(),
            written: Fleet::default(),
            shared: Fleet::default(),
            is_star: false,
            second: 0,
        };
        for (n, kind) in [Kind::Full].iter().chain(shops).copied().enumerate() {
            let name = if n == 0 { "hq".to_owned() } else { format!("shop-{n}") };
            let is_restricted = kind == Kind::Restricted;
            let member = Member { id: id(n), name, is_active: true, is_restricted, ..Member::default() };
            cluster.written.members.insert(id(n), member);
            cluster.sites.push(Site {
                kind,
                presence: Presence::Online,
                failing: BTreeSet::new(),
                attempts: Vec::new(),
                deleted_by: BTreeSet::new(),
                agent: Agent::new(id(n)),
                log: Vec::new(),
                known: Fleet::default(),
                is_caught_up: true,
            });
            if kind != Kind::Older {
                let description = Description { opted_out: kind == Kind::OptedOut, ..Description::default() };
                cluster.report(n, Fact::Description(description));
            }
        }
        cluster.shared = cluster.written.clone();
        cluster.run(1);
        cluster
    }

    pub(super) fn activate(&mut self, number: u8) -> Rollout {
        self.activate_for(number, "{names: shop-*}")
    }

    pub(super) fn activate_for(&mut self, number: u8, nodes: &str) -> Rollout {
        let text = format!("retention: {{logs: {{age: {number}d}}}}\nnodes: {nodes}");
        let mut history = self.written.history(DOCUMENT).to_vec();
        let version = Arc::new(Version::new(Hash([number; 32]), &text));
        let rollout = Rollout::new(DOCUMENT, Timestamp(history.len() as i64), id(0), Some(version));
        history.push(rollout.clone());
        self.written.rollouts.insert(DOCUMENT.to_owned(), history.into());
        self.shared.rollouts.clone_from(&self.written.rollouts);
        rollout
    }

    pub(super) fn set(&mut self, n: usize, presence: Presence) {
        let site = &mut self.sites[n];
        site.presence = presence;
        site.is_caught_up = false;
        if presence == Presence::Stopped {
            site.agent = Agent::new(id(n));
        }
    }

    pub(super) fn report(&mut self, n: usize, fact: Fact) {
        let site = &mut self.sites[n];
        let bytes = Report { order: site.log.len() as i64, fact, by_full_member: true }.encode();
        // Newest first, because the order of records must not matter.
        site.log.insert(0, Report::decode(&bytes, site.kind != Kind::Restricted).unwrap());
        let member = self.written.members.get_mut(&id(n)).unwrap();
        member.reports = Arc::new(Reports::of(site.log.clone()));
        site.known.members.insert(id(n), member.clone());
    }

    pub(super) fn running(&self, n: usize) -> Option<u8> {
        self.written.version_in(&self.written.members[&id(n)].reports.running, DOCUMENT).map(|it| it.id.0[0])
    }

    /// Returns the nodes that have begun to apply a version.
    pub(super) fn reached_by(&self, number: u8) -> Vec<usize> {
        (0..self.sites.len()).filter(|n| self.sites[*n].attempts.iter().any(|(_, it)| *it == number)).collect()
    }

    pub(super) fn run(&mut self, seconds: u64) {
        let all = 0..self.sites.len();
        let online: BTreeSet<NodeId> =
            all.clone().filter(|n| self.sites[*n].presence == Presence::Online).map(id).collect();
        for _ in 0..seconds {
            self.second += 1;
            for node in &online {
                self.shared.members.insert(*node, self.written.members[node].clone());
            }
            all.clone().for_each(|n| self.tick(n, &online));
        }
    }

    fn tick(&mut self, n: usize, online: &BTreeSet<NodeId>) {
        let site = &mut self.sites[n];
        if site.kind == Kind::Older || site.presence == Presence::Stopped {
            return;
        }
        let mut links = Links::default();
        if site.presence == Presence::Online {
            links = Links { reachable: online.clone(), is_caught_up: site.is_caught_up };
            links.reachable.retain(|other| !self.is_star || n == 0 || *other == id(0));
            // A returning node gets the activations before the reports about them.
            site.known.rollouts.clone_from(&self.shared.rollouts);
            if std::mem::replace(&mut site.is_caught_up, true) {
                site.known.members.clone_from(&self.shared.members);
            }
        }
        let delay = Duration::from_secs(RETENTION_DELAY_S);
        for (document, step) in site.agent.advance(&site.known, &links, Duration::from_secs(1), delay) {
            let fact = match step {
                Step::Try(it) => Fact::Tried { document, outcome: self.apply(n, &it), rollout: it.id },
                Step::Follow(it) => Fact::Followed { document, outcome: self.apply(n, &it), rollout: it.id },
                Step::Abandon(it) => Fact::Tried { document, outcome: Outcome::failed("stopped"), rollout: it.id },
                Step::Leave => Fact::Left { document },
                Step::Settle(rollout) => {
                    let running = self.running(n);
                    self.sites[n].deleted_by.extend(running);
                    Fact::Settled { document, rollout }
                }
            };
            self.report(n, fact);
        }
    }

    fn apply(&mut self, n: usize, rollout: &Rollout) -> Outcome {
        let number = rollout.version.as_ref().unwrap().id.0[0];
        self.sites[n].attempts.push((self.second, number));
        if self.sites[n].failing.contains(&number) { Outcome::failed("the port is busy") } else { Outcome::Applied }
    }
}
