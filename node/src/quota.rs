//! Counts the control records of restricted members against their quota.
//!
//! Most control records stay in memory and on disk. Once those of a restricted member have used up the quota, this
//! node takes its logs only from full members, each of which applies its own quota. The quota decides what is stored,
//! never what a stored record means, so members need not agree on it (ADR 32).

use std::collections::{BTreeMap, BTreeSet};

use vigil_crdt::control::Control;
use vigil_model::{LogId, NodeId};

use crate::limits::{CONTROL_RECORD_OVERHEAD_BYTES, QUOTA_PER_ERASURE_BYTES};

/// How much of its quota a restricted member has used, in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct QuotaUse {
    pub member: NodeId,
    pub used: u64,
    pub quota: u64,
}

impl QuotaUse {
    /// Whether the member's further blocks are refused.
    pub fn is_used_up(&self) -> bool {
        self.used >= self.quota
    }
}

/// Returns what a control body costs. Malformed records count too, because they are stored.
pub(crate) fn cost(records: u64, bytes: u64) -> u64 {
    bytes + records * CONTROL_RECORD_OVERHEAD_BYTES
}

/// The cost of the control bodies that this node has accepted.
#[derive(Debug)]
pub(crate) struct Quotas {
    /// `storage.restricted_quota`
    configured: u64,
    /// The same with the allowance for erasures.
    quota: u64,
    /// By log and seq. Full members are included, because a demotion may arrive after the blocks that follow it.
    costs: BTreeMap<(LogId, u64), u64>,
    /// For each restricted member, the sum over the blocks that it wrote while restricted.
    used: BTreeMap<NodeId, u64>,
}

impl Quotas {
    /// Starts with the costs of the stored bodies. They count after [`Quotas::recount`].
    pub(crate) fn new(quota: u64, costs: BTreeMap<(LogId, u64), u64>) -> Quotas {
        Quotas { configured: quota, quota, costs, used: BTreeMap::new() }
    }

    /// Counts a body, and returns whether that has used up its author's quota. A body that comes again, after damage
    /// or a failed write, counts once.
    pub(crate) fn charge(&mut self, control: &Control, log: LogId, seq: u64, cost: u64) -> bool {
        let charged = self.costs.entry((log, seq)).or_default();
        let added = cost.saturating_sub(*charged);
        *charged += added;
        if !is_limited(control, &log, seq) {
            return false;
        }
        let used = self.used.entry(log.node).or_default();
        let had_room = *used < self.quota;
        *used += added;
        had_room && *used >= self.quota
    }

    /// Forgets the bodies of pruned blocks. They count until [`Quotas::recount`].
    pub(crate) fn forget(&mut self, is_pruned: impl Fn(&LogId, u64) -> bool) {
        self.costs.retain(|(log, seq), _| !is_pruned(log, *seq));
    }

    /// Makes room for the receipts of this many erasure requests.
    pub(crate) fn allow_for_erasures(&mut self, requests: u64) {
        self.quota = self.configured + requests * QUOTA_PER_ERASURE_BYTES;
    }

    /// Computes the sums again, after roles may have changed.
    pub(crate) fn recount(&mut self, control: &Control) {
        self.used.clear();
        for ((log, _), cost) in self.costs.iter().filter(|((log, seq), _)| is_limited(control, log, *seq)) {
            *self.used.entry(log.node).or_default() += cost;
        }
    }

    /// Returns the members that have used up the quota. Removed ones stay among them, since another restricted member
    /// could deliver bodies that they had held back.
    pub(crate) fn used_up(&self) -> BTreeSet<NodeId> {
        self.uses().filter(QuotaUse::is_used_up).map(|it| it.member).collect()
    }

    /// Returns the current members that have used at least half of the quota.
    pub(crate) fn running_out(&self, control: &Control) -> Vec<QuotaUse> {
        self.uses().filter(|it| it.used >= it.quota / 2 && control.active(&it.member)).collect()
    }

    fn uses(&self) -> impl Iterator<Item = QuotaUse> {
        self.used.iter().map(|(member, used)| QuotaUse { member: *member, used: *used, quota: self.quota })
    }
}

fn is_limited(control: &Control, log: &LogId, seq: u64) -> bool {
    control.is_restricted(&log.node) && !control.is_trusted(log, seq)
}

#[cfg(test)]
mod tests {
    use vigil_crdt::control::{ControlRecord, Op, Profile, RecordPosition, write};
    use vigil_model::{Hash, Records, Timestamp};

    use super::*;
    use crate::Config;

    fn log_of(key: u8) -> LogId {
        LogId { node: NodeId([key; 32]), ..LogId::default() }
    }

    /// Returns a cluster of founder 1, and the log of its restricted member 2.
    fn cluster_with_shop() -> (Control, LogId) {
        let mut control = Control::new(Control::cluster_of(&log_of(1).node));
        let shop = log_of(2);
        let op = Op::Admit {
            node: shop.node,
            name: "shop".into(),
            profile: Profile::Edge,
            adopted: vec![],
            restricted: true,
        };
        control.insert(
            RecordPosition { log: log_of(1), seq: 0, offset: 0 },
            ControlRecord { seen: vec![], at: Timestamp(0), op },
        );
        (control, shop)
    }

    #[test]
    fn a_member_is_named_at_half_its_quota_and_each_body_counts_once() {
        let (control, shop) = cluster_with_shop();
        let mut quotas = Quotas::new(100, BTreeMap::new());
        for (log, cost) in [(log_of(1), 1_000), (shop, 49), (shop, 49)] {
            assert!(!quotas.charge(&control, log, 0, cost));
        }
        assert_eq!(quotas.running_out(&control), []);
        assert!(!quotas.charge(&control, shop, 1, 1));
        assert_eq!(quotas.running_out(&control), [QuotaUse { member: shop.node, used: 50, quota: 100 }]);
        assert!(quotas.used_up().is_empty());
        assert!(quotas.charge(&control, shop, 2, 50));
        assert_eq!(quotas.used_up(), [shop.node].into());
    }

    #[test]
    fn five_records_a_day_raise_no_warning_for_ten_years() {
        let (control, shop) = cluster_with_shop();
        let seen = (10..20).map(|key| (log_of(key), 1 << 30)).collect();
        let op = Op::Checkpoint { positions: vec![(shop, 1 << 30, Hash::ZERO)] };
        let mut body = Records::new();
        write(&ControlRecord { seen, at: Timestamp(0), op }, &mut body).expect("within the limits");
        let mut quotas = Quotas::new(Config::default().restricted_quota, BTreeMap::new());
        for seq in 0..5 * 3_653 {
            quotas.charge(&control, shop, seq, cost(1, body.raw_len()));
        }
        assert_eq!(quotas.running_out(&control), []);
    }
}
