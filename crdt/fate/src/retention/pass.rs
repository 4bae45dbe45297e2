//! One retention pass: decides for each log which bodies go, and why.

use std::collections::BTreeMap;
use std::time::Duration;

use vigil_crdt::control::Control;
use vigil_crdt::{LogHead, LogStore};
use vigil_model::ranges::{self, Ranges};
use vigil_model::{Class, ClassSet, LogId, NodeId};
use vigil_node::{BodyRanges, Node, Outlived, RetireWhy};

use super::guards::Guards;
use super::plan::{self, Cutoff, Eviction, GuardCheck, Selection};
use super::survey::{Amount, LogSurvey, OwnLog, Survey};
use crate::bodies::{listed, may_list_body};
use crate::rules::{ClassRule, Rules};

/// What a pass needs to know from the state machine.
pub struct ClusterView {
    pub me: NodeId,
    pub control: Control,
    /// See [`Node::is_retiring`].
    pub(crate) is_retiring: bool,
    /// See [`Node::expired`]; for this node's own logs.
    own_expired: BTreeMap<(LogId, Class), Ranges>,
    /// See [`Node::evictable_until`]; for the logs whose bodies another member depends on.
    evictable_until: BTreeMap<(LogId, Class), u64>,
    /// See [`Node::outlived`]; without empty lists.
    outlived: BTreeMap<(LogId, Class), Vec<Outlived>>,
}

impl ClusterView {
    /// Takes the view for the classes that have a rule.
    pub fn of(node: &Node, classes: ClassSet) -> ClusterView {
        let me = node.log().node;
        let mut own_expired = BTreeMap::new();
        let mut evictable_until = BTreeMap::new();
        for (log, class) in node.logs().flat_map(|log| classes.iter().map(move |class| (*log, class))) {
            // A restricted member writes no marks, so its rules delete only here.
            if log.node == me && !node.is_restricted() {
                own_expired.insert((log, class), node.expired(&log, class));
            }
            let until = node.evictable_until(&log, class);
            if until < u64::MAX {
                evictable_until.insert((log, class), until);
            }
        }
        let all = node.logs().flat_map(|log| Class::ALL.map(|class| (*log, class)));
        let outlived = all.map(|(log, class)| ((log, class), node.outlived(&log, class)));
        let outlived = outlived.filter(|(_, ages)| !ages.is_empty()).collect();
        let control = node.control().clone();
        ClusterView { me, control, is_retiring: node.is_retiring(), own_expired, evictable_until, outlived }
    }

    /// Whether a pass under these rules may delete anything.
    pub fn has_work(&self, rules: &Rules) -> bool {
        !rules.is_empty() || self.control.marked().next().is_some() || !self.outlived.is_empty()
    }

    /// Returns the logs of which only confirmed copies elsewhere allow deleting bodies for their size.
    pub fn relied_on(&self) -> impl Iterator<Item = LogId> {
        self.evictable_until.keys().map(|(log, _)| *log)
    }
}

/// The inputs of a retention pass.
pub struct RetentionPass<'a> {
    pub store: &'a dyn LogStore,
    pub rules: &'a Rules,
    pub heads: &'a [LogHead],
    pub view: &'a ClusterView,
    pub guards: &'a Guards,
    /// The classes that this node uploads to cold storage.
    pub archived: ClassSet,
    /// The blocks of this node whose metrics were downsampled.
    pub replaced: BTreeMap<LogId, Ranges>,
    pub is_stopping: &'a dyn Fn() -> bool,
}

/// What a pass has decided.
#[derive(Default)]
pub struct Decision {
    pub retirements: Vec<Retirement>,
    /// The missing bodies among them that their author has marked. No guard was asked about those.
    pub given_up: Vec<BodyRanges>,
    /// The first body of each log and class that goes by a rule. It is a stall if later passes name the same one.
    pub first_due: Vec<(LogId, Class, u64)>,
    /// The bytes by which classes exceed their size, with bodies that must stay.
    pub too_large: Vec<(Class, u64)>,
    /// The part of the shortfall of disk space for which nothing may be deleted.
    pub unfreed: u64,
    /// The number of expired events that stay because a keep rule protects others in their block.
    pub kept_with_others: u64,
}

/// Bodies that the state machine is to delete.
pub struct Retirement {
    pub why: RetireWhy,
    pub bodies: BodyRanges,
    /// What deleting them frees.
    pub amount: Amount,
}

impl Decision {
    fn add(&mut self, plan: &LogPlan<'_>, control: &Control) {
        let log = plan.log.head.log;
        let class = plan.log.class;
        let selections =
            [(RetireWhy::Age, &plan.expired), (RetireWhy::Size, &plan.oversize), (RetireWhy::FreeDisk, &plan.early)];
        // Not for their age, which would have the other members delete them without asking their own rules.
        let outlived = plan.outlived.iter().map(|selection| (RetireWhy::Size, selection));
        for (why, selection) in selections.into_iter().chain(outlived).filter(|(_, it)| !it.seqs.is_empty()) {
            let bodies = BodyRanges { log, class, seqs: selection.seqs.clone() };
            self.retirements.push(Retirement { why, bodies, amount: selection.amount });
        }

        let missing = ranges::common(&plan.expired.seqs, &plan.log.head.missing[usize::from(class.number())]);
        if !missing.is_empty() {
            self.given_up.push(BodyRanges {
                log,
                class,
                seqs: ranges::common(&missing, &control.expired(&log, class)),
            });
        }
        self.first_due.extend(plan.expired.first_seq.or(plan.oversize.first_seq).map(|seq| (log, class, seq)));
        let by_keep_rules = plan.log.protections().filter(|protection| protection.is_by_keep_rule);
        self.kept_with_others += by_keep_rules.map(|protection| protection.others).sum::<u64>();
    }
}

/// The decisions about one class of a log.
pub(crate) struct LogPlan<'a> {
    pub(crate) log: LogSurvey<'a>,
    /// Bodies that have expired by age or by their author's mark.
    pub(crate) expired: Selection,
    /// Bodies of an edge node that have expired on the members which would keep them.
    pub(crate) outlived: Vec<Selection>,
    /// Bodies that go because their class is too large.
    pub(crate) oversize: Selection,
    /// Bodies that go because the disk is nearly full.
    pub(crate) early: Selection,
}

/// Which of the size limits an eviction serves.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Limit {
    Size,
    FreeDisk,
}

impl LogPlan<'_> {
    /// Returns the stored bytes that remain after the deletions chosen so far.
    fn remaining_bytes(&mut self) -> u64 {
        let chosen = self.expired.amount.bytes + self.oversize.amount.bytes;
        self.log.total().0.bytes.saturating_sub(chosen)
    }
}

impl<'a> RetentionPass<'a> {
    /// Chooses the bodies to delete. `shortfall` is the number of bytes by which too little of the disk is free.
    pub fn decide(&self, survey: &mut Survey, shortfall: u64) -> Decision {
        let mut decision = Decision::default();
        let mut plans = Vec::new();
        // Age, then size, then free disk: each takes into account what the earlier ones have chosen.
        for class in self.classes().iter() {
            let mut of_class = self.expire(class, survey);
            let excess = self.limit_size(class, &mut of_class);
            if excess > 0 {
                decision.too_large.push((class, excess));
            }
            plans.extend(of_class);
        }
        let evictable = data_classes(self.rules);
        let data = plans.iter_mut().filter(|plan| evictable.has(plan.log.class));
        decision.unfreed = self.evict(data.collect(), shortfall, Limit::FreeDisk);

        for plan in plans {
            decision.add(&plan, &self.view.control);
            survey.close(plan.log);
        }
        decision
    }

    pub(crate) fn rule(&self, class: Class) -> ClassRule {
        self.rules.classes.get(&class).copied().unwrap_or_default()
    }

    /// Returns the classes to which a rule or a mark applies.
    fn classes(&self) -> ClassSet {
        let marked = self.view.control.marked().map(|(_, class)| class);
        let outlived = self.view.outlived.keys().map(|(_, class)| *class);
        marked
            .chain(outlived)
            .chain(self.rules.classes.keys().copied())
            .filter(|class| *class != Class::Control)
            .collect()
    }

    /// Chooses the expired bodies of a class in each log.
    pub(crate) fn expire(&self, class: Class, survey: &mut Survey) -> Vec<LogPlan<'a>> {
        let age = self.rule(class).age;
        let cutoff = age.map_or(Cutoff::NEVER, |age| Cutoff::of(age, self.guards.now()));
        let is_downsampled = class == Class::Metrics && self.rules.downsample.is_some();
        let mut plans = Vec::new();
        for head in self.heads {
            // Only an author's age rule and its downsampling delete on other nodes.
            let own = if age.is_some() || is_downsampled { self.own_log(&head.log, class) } else { None };
            let marked = self.view.control.expired(&head.log, class);
            let mut due = ranges::subtract(&marked, &head.dropped_seqs(class));
            if is_downsampled && let Some((own, replaced)) = own.as_ref().zip(self.replaced.get(&head.log)) {
                due = ranges::union(&due, &ranges::subtract(replaced, own.expired));
            }
            let mut log = survey.open(self.store, self.guards, head, class, own);
            let mut expired = plan::expired(&mut log, cutoff, &due, GuardCheck::Full, self.is_stopping);
            expired.spare_early(&log, cutoff, &ranges::union(&due, &marked));
            self.add_recovered(head, class, &mut expired);
            let outlived = self.outlived(&mut log);
            plans.push(LogPlan { log, expired, outlived, oversize: Selection::default(), early: Selection::default() });
        }
        plans
    }

    /// Adds the bodies that are still here although copies have replaced them. No guard spares those, because an erasure
    /// of the copies has not reached them.
    fn add_recovered(&self, head: &LogHead, class: Class, expired: &mut Selection) {
        let recovered = ranges::clip(self.view.control.recovered(&head.log, class), 0..head.seq + 1);
        if recovered.is_empty() {
            return;
        }
        let mut left = ranges::subtract(&recovered, &ranges::union(&head.dropped_seqs(class), &expired.seqs));
        left.retain(|seqs| may_list_body(self.store, head.number, class, std::slice::from_ref(seqs)));
        for body in left.iter().flat_map(|seqs| listed(self.store, head, class, seqs.clone())) {
            expired.amount.add(Amount { records: body.records, bytes: body.bytes });
        }
        expired.seqs = ranges::union(&expired.seqs, &left);
    }

    fn outlived(&self, log: &mut LogSurvey<'_>) -> Vec<Selection> {
        let ages = self.view.outlived.get(&(log.head.log, log.class)).into_iter().flatten();
        let select = |Outlived { until, age_ms }: &Outlived| {
            let cutoff = Cutoff::of(Duration::from_millis(*age_ms), self.guards.now());
            let until = self.first_to_upload(log).min(*until);
            let mut selection = plan::expired(log, cutoff, &[], GuardCheck::Full, self.is_stopping);
            selection.seqs =
                ranges::subtract(&ranges::clip(&selection.seqs, 0..until), &log.head.dropped_seqs(log.class));
            selection
        };
        ages.map(select).collect()
    }

    /// Returns `None` for the log of another node.
    fn own_log(&self, log: &LogId, class: Class) -> Option<OwnLog<'a>> {
        let expired = self.view.own_expired.get(&(*log, class))?;
        Some(OwnLog { expired, archived: self.view.control.archived(log, class) })
    }

    /// Applies the size rule to the plans of a class. Returns the bytes by which the class stays too large.
    pub(crate) fn limit_size(&self, class: Class, plans: &mut [LogPlan<'a>]) -> u64 {
        let Some(size) = self.rule(class).size else { return 0 };
        let stored: u64 = plans.iter_mut().map(LogPlan::remaining_bytes).sum();
        self.evict(plans.iter_mut().collect(), stored.saturating_sub(size), Limit::Size)
    }

    /// Chooses the oldest bodies until `excess` bytes are freed, and returns the bytes that could not be.
    ///
    /// Bodies of other members go first, because their authors still have them. The rest are this node's own and those
    /// of removed members, which may be the only copies. They go only as far as they exceed the limit by themselves: the
    /// volume of other sites never deletes them, even if those sites' bodies must stay.
    fn evict(&self, plans: Vec<&mut LogPlan<'a>>, excess: u64, limit: Limit) -> u64 {
        if excess == 0 {
            return 0;
        }
        let is_of_peer = |plan: &&mut LogPlan<'a>| {
            let author = &plan.log.head.log.node;
            *author != self.view.me && self.view.control.active(author)
        };
        let (mut of_peers, own): (Vec<_>, Vec<_>) = plans.into_iter().partition(is_of_peer);
        let bytes_of_peers: u64 = of_peers.iter_mut().map(|plan| plan.remaining_bytes()).sum();
        let freed_of_peers = self.evict_oldest(of_peers, excess, limit);
        let freed_own = self.evict_oldest(own, excess.saturating_sub(bytes_of_peers), limit);
        excess.saturating_sub(freed_of_peers + freed_own)
    }

    /// Returns the seq from which this node has yet to upload a log's bodies. No size limit may take those.
    fn first_to_upload(&self, log: &LogSurvey<'_>) -> u64 {
        if log.head.log.node != self.view.me || !self.archived.has(log.class) {
            return u64::MAX;
        }
        self.view.control.archived(&log.head.log, log.class).last().map_or(0, |uploaded| uploaded.end)
    }

    fn evict_oldest(&self, mut plans: Vec<&mut LogPlan<'a>>, excess: u64, limit: Limit) -> u64 {
        let chosen: Vec<Ranges> =
            plans.iter().map(|plan| ranges::union(&plan.expired.seqs, &plan.oversize.seqs)).collect();
        let mut evictions = Vec::new();
        for (plan, chosen) in plans.iter_mut().zip(&chosen) {
            let until = self.view.evictable_until.get(&(plan.log.head.log, plan.log.class));
            let until = until.copied().unwrap_or(u64::MAX).min(self.first_to_upload(&plan.log));
            evictions.push(Eviction::new(&mut plan.log, chosen, until));
        }
        let freed = plan::evict_oldest(&mut evictions, excess, self.is_stopping);
        let selections: Vec<Selection> = evictions.into_iter().map(|eviction| eviction.selection).collect();
        for (plan, selection) in plans.into_iter().zip(selections) {
            match limit {
                Limit::Size => plan.oversize = selection,
                Limit::FreeDisk => plan.early = selection,
            }
        }
        freed
    }
}

/// Returns the classes whose bodies may be deleted to free disk space.
pub(crate) fn data_classes(rules: &Rules) -> ClassSet {
    rules.classes.keys().copied().collect::<ClassSet>().without(ClassSet::ALWAYS)
}
