//! The present state of a check, as a whole and at each site.

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::{NodeId, Timestamp};

use super::votes::{Tally, Vote};
use super::{Attendance, Ledger, Verdict};
use crate::limits::HOLD_MS;
use crate::{Check, Health, View};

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
    /// If it is down: since when enough sites have seen it fail.
    pub down_since: Option<Timestamp>,
    /// How many sites must agree on a failure.
    pub quorum: u32,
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
        let tally = Tally::of(witnesses.iter().map(|witness| (witness.site, witness.vote)));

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

        let mut onsets: Vec<_> = sites.iter().filter(|it| it.state == SiteState::Down).map(|it| it.since).collect();
        onsets.sort_unstable();
        let down_since = onsets.get(tally.quorum() as usize - 1).copied().flatten();
        let outlook = Outlook { verdict: tally.verdict(), down_since, quorum: 0, sites };
        Outlook { quorum: check.quorum.unwrap_or(outlook.voters() / 2 + 1), ..outlook }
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
            Some(Health::Down { .. }) if tally.verdict() == Verdict::Down => SiteState::Down,
            Some(Health::Down { .. }) if tally.may_agree() => SiteState::Failing,
            Some(Health::Down { .. }) => SiteState::Unreachable,
        };
        let reason = self.view.map(|view| view.reason.clone()).unwrap_or_default();
        SiteOutlook { site, state, since: self.view.map(|view| view.since), reason }
    }
}
