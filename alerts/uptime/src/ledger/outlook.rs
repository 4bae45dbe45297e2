//! The present state of a check, as a whole and at each site.

use std::collections::{BTreeMap, BTreeSet};

use vigil_lifecycle::Condition;
use vigil_model::{NodeId, Timestamp};

use super::votes::{Tally, Vote};
use super::{Agreement, Attendance, Ledger, Verdict};
use crate::limits::{ALONE_AFTER_MS, HOLD_MS};
use crate::{Check, Health, Task, View};

/// What a node knows of the members besides their reports.
#[derive(Clone, Debug)]
pub struct Hearing {
    pub now: Timestamp,
    pub members: BTreeSet<NodeId>,
    /// Those whose link has broken since their last report. They are silent at once.
    pub lost: BTreeSet<NodeId>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outlook {
    pub verdict: Verdict,
    /// If it is down or degraded: since when enough sites have seen it fail.
    pub down_since: Option<Timestamp>,
    /// How many sites must agree on a failure.
    pub quorum: u32,
    /// How its history counts the times in which fewer were heard.
    pub agreement: Agreement,
    pub sites: Vec<SiteOutlook>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SiteOutlook {
    pub site: String,
    pub state: SiteState,
    pub since: Option<Timestamp>,
    pub reason: String,
}

/// A site has the first state that one of its nodes has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum SiteState {
    Up,
    /// It fails, and this site or others have yet to confirm that.
    Failing,
    /// Many of its probes fail.
    Degraded,
    Down,
    /// It fails, but too few other sites agree or can be heard.
    Unreachable,
    /// The site has no result yet.
    Pending,
    /// The site is stopped or cut off.
    Silent,
    Unable,
}

impl Outlook {
    /// Returns the condition of the check's alert. While that is open, a failure that is not confirmed delays its
    /// end. It does not restart the recovery, or a lost probe now and then would keep it open for ever.
    pub fn condition(&self, is_open: bool) -> Condition {
        let count = |states: &[SiteState]| self.sites.iter().filter(|site| states.contains(&site.state)).count();
        let failing = count(&[SiteState::Failing, SiteState::Degraded, SiteState::Unreachable]);
        let fails_again = is_open && (failing >= self.quorum as usize || count(&[SiteState::Up]) == 0);
        match self.verdict {
            Verdict::Down | Verdict::Degraded => Condition::Holds,
            Verdict::Up if fails_again => Condition::Unknown,
            Verdict::Up => Condition::Clear,
            Verdict::Unknown => Condition::Unknown,
        }
    }

    /// Returns the number of sites that can run the check, whether they are heard or not.
    pub fn voters(&self) -> u32 {
        self.sites.iter().map(|site| u32::from(site.state != SiteState::Unable)).sum()
    }
}

/// A node that runs a check.
struct Witness<'a> {
    site: &'a str,
    vote: Vote,
    is_heard: bool,
    /// Its last report.
    last: Timestamp,
    /// If the node is heard, it is of its present session.
    view: Option<&'a View>,
}

impl Ledger {
    pub fn outlook(&self, id: &str, check: &Check, hearing: &Hearing) -> Outlook {
        let members = self.sessions.iter().filter(|(node, _)| hearing.members.contains(node));
        let witnesses: Vec<Witness<'_>> = members
            .filter_map(|(node, sessions)| Some((node, sessions.values().next_back()?)))
            .filter(|(_, latest)| check.runs_at(&latest.session.site, latest.session.probes))
            .map(|(node, latest)| self.witness(id, node, latest, hearing))
            .collect();
        let mut tally = Tally::of(witnesses.iter().map(|witness| (witness.site, witness.vote)));
        let awaits_nobody = witnesses.iter().all(|witness| !witness.is_awaited(hearing.now));
        if check.quorum.is_none() && awaits_nobody && !self.may_miss_calls(id, check, hearing) {
            tally.waive_quorum();
        }

        let mut by_site: BTreeMap<&str, SiteOutlook> = BTreeMap::new();
        for witness in &witnesses {
            let shown = witness.shown(&tally);
            if by_site.get(witness.site).is_none_or(|other| shown.state < other.state) {
                by_site.insert(witness.site, shown);
            }
        }
        for site in &check.sites {
            by_site.entry(site).or_insert_with(|| SiteOutlook {
                site: site.clone(),
                state: SiteState::Unable,
                since: None,
                reason: "no member at this site runs checks; see `site` and `checks.allow` in its settings".to_owned(),
            });
        }
        let sites: Vec<SiteOutlook> = by_site.into_values().collect();

        let confirmed = sites.iter().filter(|it| matches!(it.state, SiteState::Down | SiteState::Degraded));
        let mut onsets: Vec<_> = confirmed.map(|it| it.since).collect();
        onsets.sort_unstable();
        let down_since = onsets.get(tally.quorum() as usize - 1).copied().flatten();
        let outlook =
            Outlook { verdict: tally.verdict(), down_since, quorum: 0, agreement: Agreement::of(check), sites };
        Outlook { quorum: check.quorum.unwrap_or(outlook.voters() / 2 + 1), ..outlook }
    }

    /// Whether a job may be calling a node that is not heard.
    fn may_miss_calls(&self, id: &str, check: &Check, hearing: &Hearing) -> bool {
        let is_heard = |node| {
            let latest = self.sessions.get(node).and_then(|sessions| sessions.values().next_back());
            latest.is_some_and(|latest| latest.is_recent(hearing.now)) && !hearing.lost.contains(node)
        };
        matches!(check.task, Task::Heartbeat(_)) && !self.called_nodes.get(id).is_some_and(|(_, node)| is_heard(node))
    }

    fn witness<'a>(&'a self, id: &str, node: &NodeId, latest: &'a Attendance, hearing: &Hearing) -> Witness<'a> {
        let is_heard = latest.is_recent(hearing.now) && !hearing.lost.contains(node);
        let mut witness =
            Witness { site: &latest.session.site, vote: Vote::Abstains, is_heard, last: latest.last, view: None };
        let Some((view, written_in)) = self.latest_view(id, node) else { return witness };
        let is_current = is_heard && written_in.session.started == latest.session.started;
        if is_current {
            witness.vote = Vote::of(view.health);
        } else if hearing.now < written_in.last.plus_millis(HOLD_MS) {
            witness.vote = Vote::held(view.health);
        }
        // A site that could not run the check is no voter while it restarts, either.
        if is_current || view.health == Health::Unable {
            witness.view = Some(view);
        }
        witness
    }
}

impl Witness<'_> {
    /// Whether it may be about to vote: it has no result yet, or may only be restarting.
    fn is_awaited(&self, now: Timestamp) -> bool {
        if self.is_heard { self.view.is_none() } else { now < self.last.plus_millis(ALONE_AFTER_MS) }
    }

    fn shown(&self, tally: &Tally) -> SiteOutlook {
        let site = self.site.to_owned();
        let state = match self.view.map(|view| view.health) {
            Some(Health::Unable) => SiteState::Unable,
            _ if !self.is_heard => {
                return SiteOutlook { site, state: SiteState::Silent, since: Some(self.last), reason: String::new() };
            }
            None | Some(Health::Off) => SiteState::Pending,
            Some(Health::Up) => SiteState::Up,
            Some(Health::Suspect { .. }) => SiteState::Failing,
            Some(Health::Degraded { .. }) => SiteState::Degraded,
            Some(Health::Down { .. }) if matches!(tally.verdict(), Verdict::Down | Verdict::Degraded) => {
                SiteState::Down
            }
            Some(Health::Down { .. }) if tally.may_agree() => SiteState::Failing,
            Some(Health::Down { .. }) => SiteState::Unreachable,
        };
        let reason = match self.view {
            Some(View { health: Health::Degraded { percent, .. }, reason, .. }) => {
                format!("{percent} % of the probes fail: {reason}")
            }
            view => view.map(|view| view.reason.clone()).unwrap_or_default(),
        };
        SiteOutlook { site, state, since: self.view.map(|view| view.since), reason }
    }
}
