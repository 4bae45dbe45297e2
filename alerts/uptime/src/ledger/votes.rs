//! The rule by which the views of several nodes become a verdict, now or at any time of the history.

use std::collections::BTreeMap;

use crate::Health;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    Up,
    /// Enough sites see it fail, some of them only now and then.
    Degraded,
    /// Enough sites have confirmed a failure.
    Down,
    /// No site sees it up, and too few see it down.
    Unknown,
}

/// What a node's view counts for. A site has the first one of its nodes: one that reaches the target proves the way.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Vote {
    Up,
    /// It was up, and its failure is not confirmed yet.
    Faltering,
    /// It has not been up, and its failure is not confirmed yet.
    Failing,
    Degraded {
        quorum: u32,
        percent: u8,
    },
    Down {
        quorum: u32,
    },
    /// It was down when the node fell silent, a short while ago.
    Held {
        quorum: u32,
    },
    Abstains,
}

impl Vote {
    /// Returns the vote of a node that is heard.
    pub(super) fn of(health: Health) -> Vote {
        match health {
            Health::Up => Vote::Up,
            Health::Suspect { was_up: true } => Vote::Faltering,
            Health::Suspect { was_up: false } => Vote::Failing,
            Health::Degraded { quorum, percent } => Vote::Degraded { quorum, percent },
            Health::Down { quorum } => Vote::Down { quorum },
            Health::Unable | Health::Off => Vote::Abstains,
        }
    }

    /// Returns the vote of a node that has just fallen silent.
    pub(super) fn held(health: Health) -> Vote {
        match health {
            Health::Down { quorum } | Health::Degraded { quorum, .. } => Vote::Held { quorum },
            _ => Vote::Abstains,
        }
    }
}

/// The votes of the sites, counted.
#[derive(Debug, Default)]
pub(super) struct Tally {
    has_up: bool,
    unconfirmed: u32,
    down: u32,
    degraded: u32,
    /// The sum over the degraded sites.
    failed_percent: u32,
    held: u32,
    /// The highest that a failing site demands.
    quorum: u32,
}

impl Tally {
    /// Takes the votes of nodes, each with its site.
    pub(super) fn of<'a>(votes: impl Iterator<Item = (&'a str, Vote)>) -> Tally {
        let mut by_site = BTreeMap::new();
        for (site, vote) in votes {
            by_site.entry(site).and_modify(|best| *best = vote.min(*best)).or_insert(vote);
        }
        let mut tally = Tally { quorum: 1, ..Tally::default() };
        for vote in by_site.into_values() {
            tally.has_up |= matches!(vote, Vote::Up | Vote::Faltering);
            tally.unconfirmed += u32::from(matches!(vote, Vote::Faltering | Vote::Failing));
            tally.down += u32::from(matches!(vote, Vote::Down { .. }));
            tally.held += u32::from(matches!(vote, Vote::Held { .. }));
            if let Vote::Degraded { percent, .. } = vote {
                tally.degraded += 1;
                tally.failed_percent += u32::from(percent);
            }
            if let Vote::Down { quorum } | Vote::Held { quorum } | Vote::Degraded { quorum, .. } = vote {
                tally.quorum = tally.quorum.max(quorum);
            }
        }
        tally
    }

    /// Lets the sites that are heard decide alone, if all of them have confirmed a failure.
    pub(super) fn waive_quorum(&mut self) {
        if self.is_unanimous() {
            self.quorum = self.quorum.min(self.confirmed());
        }
    }

    pub(super) fn is_unanimous(&self) -> bool {
        !self.has_up && self.unconfirmed == 0 && self.confirmed() > 0
    }

    fn confirmed(&self) -> u32 {
        self.down + self.degraded
    }

    /// Returns the share of the probes that fail at the sites that have confirmed a failure.
    pub(super) fn failed_percent(&self) -> u8 {
        ((self.failed_percent + 100 * self.down) / self.confirmed().max(1)) as u8
    }

    pub(super) fn verdict(&self) -> Verdict {
        if self.down >= self.quorum {
            Verdict::Down
        } else if self.confirmed() >= self.quorum {
            Verdict::Degraded
        } else if self.has_up && self.confirmed() + self.held < self.quorum {
            Verdict::Up
        } else {
            Verdict::Unknown
        }
    }

    /// Whether the check is down once the sites that fail have all confirmed it.
    pub(super) fn may_agree(&self) -> bool {
        self.confirmed() + self.unconfirmed >= self.quorum
    }

    pub(super) fn quorum(&self) -> u32 {
        self.quorum
    }
}
