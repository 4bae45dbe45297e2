//! The rule by which the views of several nodes become a verdict, now or at any time of the history.

use std::collections::BTreeMap;

use crate::Health;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    Up,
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
            Health::Down { quorum } => Vote::Down { quorum },
            Health::Unable | Health::Off => Vote::Abstains,
        }
    }

    /// Returns the vote of a node that has just fallen silent.
    pub(super) fn held(health: Health) -> Vote {
        if let Health::Down { quorum } = health { Vote::Held { quorum } } else { Vote::Abstains }
    }
}

/// The votes of the sites, counted.
#[derive(Debug, Default)]
pub(super) struct Tally {
    has_up: bool,
    unconfirmed: u32,
    down: u32,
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
            if let Vote::Down { quorum } | Vote::Held { quorum } = vote {
                tally.quorum = tally.quorum.max(quorum);
            }
        }
        tally
    }

    pub(super) fn verdict(&self) -> Verdict {
        if self.down >= self.quorum {
            Verdict::Down
        } else if self.has_up && self.down + self.held < self.quorum {
            Verdict::Up
        } else {
            Verdict::Unknown
        }
    }

    /// Whether the check is down once the sites that fail have all confirmed it.
    pub(super) fn may_agree(&self) -> bool {
        self.down + self.unconfirmed >= self.quorum
    }

    pub(super) fn quorum(&self) -> u32 {
        self.quorum
    }
}
