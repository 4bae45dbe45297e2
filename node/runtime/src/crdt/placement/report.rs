//! Describes who holds whose events, and why there are too few copies.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use vigil_backend::{
    AuthorPlacement, ClassPlacement, CopyState, HolderStatus, MemberPlacement, PlacementStatus, Spread,
};
use vigil_crdt::LogStore;
use vigil_crdt::control::{Control, PlacementRule, StoragePolicy};
use vigil_crdt::headers::sealed_before;
use vigil_model::ranges::{self, Ranges};
use vigil_model::{BlockRef, Class, LogId, NodeId, Timestamp};
use vigil_node::{HolderState, LAG_MAX_MS, Lack, Node};

use super::DATA;
use crate::base::clock;
use crate::base::cluster::members::Members;
use crate::base::cluster::peer_status::PeerRows;

/// Headers of one log that are read in search of a body that a holder lacks. Beyond this, it is taken to lack one.
const HEADERS_MAX: usize = 4_096;
/// How much earlier than this node's clock says a holder may delete an expired body.
const CLOCK_SLACK: Duration = Duration::from_secs(5 * 60);

/// Whose events a report is about.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Scope {
    All,
    /// This node's, and those that it is assigned.
    Own,
}

/// What a report needs from the state machine.
pub(super) struct View {
    control: Control,
    holders: Vec<(Class, PlacementRule, NodeId, Vec<HolderState>)>,
}

impl View {
    pub(super) fn of(node: &Node, scope: Scope) -> View {
        let me = node.log().node;
        let mut holders = Vec::new();
        for (class, rule) in node.control().placement_rules() {
            let authors = node.gossip().placement().0.get(&class).into_iter().flat_map(|holders| &holders.of);
            for (author, _) in
                authors.filter(|(author, all)| scope == Scope::All || **author == me || all.contains(&me))
            {
                holders.push((class, rule, *author, node.holder_states(author, class)));
            }
        }
        View { control: node.control().clone(), holders }
    }
}

/// The copies of one class of an author's events.
pub(super) struct AuthorCopies {
    pub(super) class: Class,
    pub(super) author: NodeId,
    pub(super) status: AuthorPlacement,
    /// Whether its shortfall is that a holder's retention is shorter than the author's.
    pub(super) only_ages_differ: bool,
}

/// Why a rule cannot be met, with the explanation.
enum Unmet {
    Holders(String),
    Ages(String),
}

/// Which bodies of a class a holder should have.
struct Need {
    class: Class,
    /// Its age rule deletes older bodies. `None` if it has none.
    expired_before: Option<Timestamp>,
    /// Whether a keep rule or a hold may protect some of those.
    may_protect: bool,
}

impl Need {
    fn of(control: &Control, holder: &NodeId, class: Class) -> Need {
        let policy = control.storage_policy(holder);
        let age = policy.and_then(|policy| policy.max_age_ms.get(&class)).map(|age| Duration::from_millis(*age));
        Need {
            class,
            expired_before: age.map(|age| clock::now().minus(age).plus(CLOCK_SLACK.min(age / 10))),
            may_protect: policy.is_some_and(|policy| control.may_protect(policy, class)),
        }
    }

    /// Whether the holder should have a body that it lacks. One past its age counts only while it may be protected, and
    /// the holder is yet to fetch it from a member that has kept it.
    fn includes(&self, lack: &Lack, seq: u64, aged_from: Timestamp) -> bool {
        let has_expired = self.expired_before.is_some_and(|before| aged_from < before);
        let is_awaited = seq >= lack.settled && ranges::containing(&lack.unheld, seq).is_none();
        !has_expired || (self.may_protect && is_awaited)
    }
}

pub(super) struct Reporter<'a> {
    pub(super) store: &'a dyn LogStore,
    pub(super) members: &'a Members,
    pub(super) rows: &'a PeerRows,
}

impl Reporter<'_> {
    pub(super) fn copies(&self, View { control, holders }: View) -> Vec<AuthorCopies> {
        let has_heard_full_members = control.full_members().all(|member| self.is_reachable(member));
        let describe = |(class, rule, author, holders): (Class, PlacementRule, NodeId, Vec<HolderState>)| {
            let has_heard_all = has_heard_full_members && (!control.active(&author) || self.is_reachable(&author));
            let losses = control.accepted_losses().filter(|(log, of, _)| log.node == author && *of == class);
            let shortfall = self.shortfall(&control, class, rule, &author, &holders);
            let only_ages_differ = matches!(shortfall, Some(Unmet::Ages(_)));
            let status = AuthorPlacement {
                name: self.members.name(&author),
                removed: !control.active(&author),
                holders: holders
                    .iter()
                    .map(|holder| self.holder_status(&control, holder, class, has_heard_all))
                    .collect(),
                shortfall: shortfall.map(|(Unmet::Holders(why) | Unmet::Ages(why))| why),
                loss_accepted_at: losses.map(|(.., loss)| loss.at).max().map(|at| at.to_string()),
            };
            AuthorCopies { class, author, status, only_ages_differ }
        };
        holders.into_iter().map(describe).collect()
    }

    /// `has_heard_all` says whether the reports of all members that may hold the bodies are current.
    fn holder_status(
        &self,
        control: &Control,
        holder: &HolderState,
        class: Class,
        has_heard_all: bool,
    ) -> HolderStatus {
        let need = Need::of(control, &holder.node, class);
        let first_needed = |part: fn(&Lack) -> &Ranges| {
            let of_logs = holder.lacks.iter().filter_map(|(log, lack)| self.first_needed(log, &need, lack, part(lack)));
            of_logs.min().filter(|since| since.plus_millis(LAG_MAX_MS) < clock::now())
        };
        let lacks_since = first_needed(|lack| &lack.seqs);
        let state = match (holder.is_silent, self.is_reachable(&holder.node), lacks_since) {
            (true, ..) => CopyState::Silent,
            (_, false, _) => CopyState::Offline,
            (.., Some(_)) if has_heard_all && first_needed(|lack| &lack.unheld).is_some() => CopyState::Lost,
            (.., Some(_)) => CopyState::Copying,
            (.., None) => CopyState::Complete,
        };
        HolderStatus { name: self.members.name(&holder.node), state, lacks_since: lacks_since.map(|at| at.to_string()) }
    }

    fn is_reachable(&self, member: &NodeId) -> bool {
        *member == self.members.me() || self.rows.is_reachable(member)
    }

    /// Returns the seal time of the first of these blocks that has a body which the holder should have.
    fn first_needed(&self, log: &LogId, need: &Need, lack: &Lack, seqs: &[Range<u64>]) -> Option<Timestamp> {
        let log = self.store.log_number(log)?;
        // The expired front of a log may be long, and its author may never mark it.
        let front = need.expired_before.and_then(|time| sealed_before(self.store, log, lack.settled, time).ok());
        let seqs = ranges::clip(seqs, front.unwrap_or(0)..u64::MAX);
        let header = |seq| self.store.header(BlockRef { log, seq }).ok().flatten().map(|signed| signed.header);
        let mut has_passed_expired = false;
        for (read, header) in seqs.into_iter().flatten().filter_map(header).enumerate() {
            let sealed = header.sealed.time();
            match header.body(need.class) {
                Some(body) if need.includes(lack, header.seq, body.last.min(sealed)) => return Some(sealed),
                Some(_) => has_passed_expired = true,
                None => {}
            }
            if read == HEADERS_MAX {
                // So many expired bodies in a row come from an import of old events.
                return if has_passed_expired { None } else { Some(sealed) };
            }
        }
        None
    }

    /// Says why these holders cannot meet the rule, even once they hold everything.
    fn shortfall(
        &self,
        control: &Control,
        class: Class,
        rule: PlacementRule,
        author: &NodeId,
        holders: &[HolderState],
    ) -> Option<Unmet> {
        let copies = usize::from(rule.copies);
        let heard = holders.iter().filter(|holder| !holder.is_silent);
        let policies: Vec<(&NodeId, &StoragePolicy)> =
            heard.filter_map(|holder| Some((&holder.node, control.storage_policy(&holder.node)?))).collect();
        if policies.len() < copies {
            return Some(Unmet::Holders(format!("only {} of {copies} members can keep them", policies.len())));
        }
        let named: Vec<&String> = policies.iter().map(|(_, it)| &it.site).filter(|site| !site.is_empty()).collect();
        let sites = copies - named.len() + named.iter().collect::<BTreeSet<_>>().len();
        if rule.across_sites && sites < copies {
            return Some(Unmet::Holders(format!("only {sites} of {copies} sites can keep them")));
        }
        let age = |policy: &StoragePolicy| policy.max_age_ms.get(&class).copied().unwrap_or(u64::MAX);
        let (_, own) = policies.iter().find(|(holder, _)| *holder == author)?;
        let (hasty, _) = policies.iter().find(|(_, policy)| age(policy) < age(own))?;
        let hasty = self.members.name(hasty);
        Some(Unmet::Ages(format!("the retention of {hasty} deletes them sooner than that of their author")))
    }

    pub(super) fn status(&self, copies: &[AuthorCopies]) -> PlacementStatus {
        let control = self.members.snapshot();
        let records = self.store.record_counts();
        let describe = |class: Class| {
            let records_here = records[usize::from(class.number())];
            let everywhere = ClassPlacement { class: class.to_string(), records_here, ..ClassPlacement::default() };
            let Some((_, rule)) = control.placement_rules().find(|(of, _)| *of == class) else { return everywhere };
            let mut authors: Vec<_> =
                copies.iter().filter(|it| it.class == class).map(|it| it.status.clone()).collect();
            authors.sort_by_key(|author| (author.removed, author.name.clone()));
            let mut members: Vec<_> = control.active_members().map(|it| self.member(&control, it, class)).collect();
            members.sort_by_key(|member| member.name.clone());
            ClassPlacement {
                copies: Some(u32::from(rule.copies)),
                across: Some(if rule.across_sites { Spread::Site } else { Spread::Node }),
                restore_after_s: Some(rule.restore_after_ms / 1_000),
                authors,
                members,
                ..everywhere
            }
        };
        PlacementStatus { classes: DATA.iter().map(describe).collect() }
    }

    fn member(&self, control: &Control, member: &NodeId, class: Class) -> MemberPlacement {
        let policy = control.storage_policy(member);
        let excluded = match policy {
            None => Some("it runs an earlier release, or has not learned of the rule yet"),
            Some(policy) if policy.keeps_for_others(class) => None,
            Some(policy) if policy.relies_on_copies => Some("it is or was an edge node (storage.when_full)"),
            Some(policy) if policy.limits_peers => Some("it has local limits (storage.when_full, storage.peer_age)"),
            Some(policy) if policy.prunes_headers => Some("it prunes headers or has done so (storage.prune_headers)"),
            Some(policy) if policy.size_limited.has(class) => {
                Some("its retention has a size rule, or a free_disk rule and an earlier release")
            }
            Some(_) => {
                Some("it fetches only some events (peers.classes, peers.nodes), or has not learned of the rule yet")
            }
        };
        MemberPlacement {
            name: self.members.name(member),
            site: policy.map(|policy| policy.site.clone()).filter(|site| !site.is_empty()),
            excluded: excluded.map(str::to_owned),
        }
    }
}
