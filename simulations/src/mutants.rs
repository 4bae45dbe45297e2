//! Mutation tests of the checkers: bugs injected into the shell, each of which some check must catch.

use crate::cluster::Cluster;
use crate::trace::{Trace, Tracing};
use crate::{SimError, World, WorldStats, print_line, watched};

/// An injected bug.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mutant {
    /// A write is reported as durable before its sync.
    ReportBeforeSync,
    /// A sync is reported but not performed.
    NoSync,
    /// The roots of bodies are not verified.
    AnyBody,
    /// Signatures are not verified.
    AnyHeader,
    /// Backfills are reported as written but are not.
    LostBackfill,
    /// The state machine is not notified of the bodies that the store lacks.
    SilentStore,
    /// Fork proofs that the state machine requests are not written.
    SilentWitness,
    /// Removals are forgotten when a process starts.
    ForgottenRemovals,
    /// A process reuses the epoch of its predecessor.
    OldEpoch,
    /// The writer continues with its queue after a failed write.
    DeafWriter,
    /// Members are dialled only once.
    OneCall,
    /// A joiner's earlier logs are not listed in its admission.
    NothingAdopted,
    /// Responses to pulls omit every third block.
    Holes,
    /// More is dropped than the state machine selected.
    Greed,
    /// Late bodies are stored as received, ignoring erasure requests.
    ForgottenErasures,
    /// A purge is reported but not performed.
    HastyReceipt,
    /// The founder writes its name to the log at every disk space check.
    Chatter,
    /// When several requests name events of one body, all count as erased along with the first.
    HiddenTogether,
    /// A site with a size limit deletes copies that an edge node relies on.
    Unreliable,
    /// Deleted bodies never make an answer incomplete.
    SilentGaps,
    /// A member reports its search without naming what it found.
    LazySearch,
    /// A member drops what is not assigned to it without asking the holders.
    UnaskedHolders,
    /// Dropped bodies that a member is assigned again are not fetched again.
    NeverReopened,
    /// Labels are not recorded, and an event that is not on this disk gives none.
    LocalLabels,
    /// Silences do not reach the notifier.
    IgnoredSilences,
    /// A page that failed counts as delivered.
    AssumedPages,
    /// A notifier does not learn what other members have sent.
    DeafNotifier,
    /// No member continues the run of another.
    NoTakeover,
    /// Members act on the late blocks of a stolen key.
    TrustedThief,
    /// The removal of a stolen key lacks its mark.
    UnmarkedTheft,
    /// A forwarder reports what is not on this disk as a gap.
    LocalForwarder,
    /// A forwarder moves past a batch that has failed.
    HastyPosition,
    /// Forwarders do not ask each other.
    LoneForwarders,
    /// The registrar is not told that a rule has changed.
    UnnoticedEdits,
    /// An edited rule starts without the counts of its earlier version.
    ForgottenHosts,
    /// Nobody asks how late the events of an episode have come.
    IgnoredDelays,
    /// An incident takes its labels from its first event alone.
    FirstHostOnly,
    /// Labels are not written, and so last only as long as their events.
    UnrecordedLabels,
    /// A start does not read the recorded incidents.
    ForgottenIncidents,
    /// A start does not read who has been notified.
    ForgottenRecipients,
    /// Retention is not told of the legal holds.
    IgnoredHolds,
    /// Retention is not told of the keep rules.
    IgnoredKeepRules,
    /// A member without rules of its own ignores the authors' marks.
    IgnoredMarks,
    /// A member never fetches again what an earlier rule has deleted.
    FinalDeletions,
    /// One body more than cold storage has leaves the disk.
    HastyColdDrop,
    /// A member does not note what it had deleted before it learned of a hold or a keep rule.
    ForgottenDeletions,
    /// A member never asks the others about the bodies that it lacks.
    UnaskedMembers,
}

impl Mutant {
    /// All mutants.
    pub const ALL: [Mutant; 47] = [
        Mutant::ReportBeforeSync,
        Mutant::NoSync,
        Mutant::AnyBody,
        Mutant::AnyHeader,
        Mutant::LostBackfill,
        Mutant::SilentStore,
        Mutant::SilentWitness,
        Mutant::ForgottenRemovals,
        Mutant::OldEpoch,
        Mutant::DeafWriter,
        Mutant::OneCall,
        Mutant::NothingAdopted,
        Mutant::Holes,
        Mutant::Greed,
        Mutant::ForgottenErasures,
        Mutant::HastyReceipt,
        Mutant::Chatter,
        Mutant::HiddenTogether,
        Mutant::Unreliable,
        Mutant::SilentGaps,
        Mutant::LazySearch,
        Mutant::UnaskedHolders,
        Mutant::NeverReopened,
        Mutant::LocalLabels,
        Mutant::IgnoredSilences,
        Mutant::AssumedPages,
        Mutant::DeafNotifier,
        Mutant::NoTakeover,
        Mutant::TrustedThief,
        Mutant::UnmarkedTheft,
        Mutant::LocalForwarder,
        Mutant::HastyPosition,
        Mutant::LoneForwarders,
        Mutant::UnnoticedEdits,
        Mutant::ForgottenHosts,
        Mutant::IgnoredDelays,
        Mutant::FirstHostOnly,
        Mutant::UnrecordedLabels,
        Mutant::ForgottenIncidents,
        Mutant::ForgottenRecipients,
        Mutant::IgnoredHolds,
        Mutant::IgnoredKeepRules,
        Mutant::IgnoredMarks,
        Mutant::FinalDeletions,
        Mutant::HastyColdDrop,
        Mutant::ForgottenDeletions,
        Mutant::UnaskedMembers,
    ];

    /// Returns the world in which the bug matters.
    fn world(self) -> World {
        match self {
            Mutant::UnaskedHolders | Mutant::NeverReopened => World::Placement,
            Mutant::LocalLabels
            | Mutant::IgnoredSilences
            | Mutant::AssumedPages
            | Mutant::DeafNotifier
            | Mutant::NoTakeover
            | Mutant::TrustedThief
            | Mutant::UnmarkedTheft
            | Mutant::LocalForwarder
            | Mutant::HastyPosition
            | Mutant::LoneForwarders => World::Combined,
            Mutant::UnnoticedEdits
            | Mutant::ForgottenHosts
            | Mutant::IgnoredDelays
            | Mutant::FirstHostOnly
            | Mutant::UnrecordedLabels
            | Mutant::ForgottenIncidents
            | Mutant::ForgottenRecipients => World::Paging,
            Mutant::IgnoredHolds
            | Mutant::IgnoredKeepRules
            | Mutant::IgnoredMarks
            | Mutant::FinalDeletions
            | Mutant::HastyColdDrop
            | Mutant::ForgottenDeletions
            | Mutant::UnaskedMembers => World::Fate,
            _ => World::Cluster,
        }
    }
}

/// Runs each mutant on seed after seed until a check catches it. Returns false if one survives `seeds` seeds. With
/// `names`, it runs only those mutants.
pub fn run_all(seeds: u64, names: &[String]) -> Result<bool, SimError> {
    let named = |name: &String| {
        let mutant = Mutant::ALL.into_iter().find(|mutant| format!("{mutant:?}") == *name);
        mutant.ok_or_else(|| SimError::invalid(format!("there is no mutant `{name}`")))
    };
    let mutants =
        if names.is_empty() { Mutant::ALL.to_vec() } else { names.iter().map(named).collect::<Result<_, _>>()? };
    let mut caught = true;
    for mutant in mutants {
        match (0..seeds).find_map(|seed| broken(mutant, seed)) {
            Some((seed, invariant)) => print_line(&format!("{mutant:?}: caught by seed {seed}: {invariant}")),
            None => {
                print_line(&format!("{mutant:?}: SURVIVES {seeds} seeds"));
                caught = false;
            }
        }
    }
    Ok(caught)
}

/// Returns the seed and the invariant, if the mutant violates one in this seed.
fn broken(mutant: Mutant, seed: u64) -> Option<(u64, &'static str)> {
    let play = |trace: &mut Trace| {
        if mutant.world() == World::Paging {
            return crate::paging::run(seed, Some(mutant), trace).map(WorldStats::Paging);
        }
        let mut cluster = Cluster::new(mutant.world(), seed, trace);
        cluster.mutant = Some(mutant);
        cluster.run().map(|stats| WorldStats::Cluster(Box::new(stats)))
    };
    let violation = watched(mutant.world(), seed, Tracing::Off, play).result.err()?;
    // A seed that fails without the bug says nothing about it.
    crate::run(mutant.world(), seed, Tracing::Off).result.is_ok().then_some((seed, violation.invariant))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bugs_that_break_often_are_caught_soon() {
        for mutant in [
            Mutant::ReportBeforeSync,
            Mutant::OldEpoch,
            Mutant::OneCall,
            Mutant::UnaskedHolders,
            Mutant::NeverReopened,
            Mutant::IgnoredHolds,
            Mutant::ForgottenDeletions,
        ] {
            assert!((0..60).any(|seed| broken(mutant, seed).is_some()), "{mutant:?} survives");
        }
    }
}
