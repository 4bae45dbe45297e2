//! Activity counters of a cluster run, which reveal a simulation in which little happens.

use std::fmt;

macro_rules! sums {
    ($($(#[doc = $doc:literal])* $field:ident: $name:literal,)*) => {
        /// Totals over one or more seeds.
        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
        pub struct ClusterStats { $($(#[doc = $doc])* pub $field: u64,)* }

        impl ClusterStats {
            /// Adds the counters of another seed.
            pub fn add(&mut self, other: &ClusterStats) {
                $(self.$field += other.$field;)*
            }
        }

        impl fmt::Display for ClusterStats {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                let all = [$(($name, self.$field),)*];
                for (n, (name, value)) in all.into_iter().enumerate() {
                    let comma = if n > 0 { ", " } else { "" };
                    write!(f, "{comma}{name} {value}")?;
                }
                Ok(())
            }
        }
    };
}

sums! {
    /// Events processed.
    steps: "steps",
    /// Virtual milliseconds.
    virtual_ms: "virtual ms",
    /// Of these: from the end of the faults until all nodes were in sync.
    calm_ms: "calm ms",
    /// Connections made.
    connections: "connections",
    /// Connections broken.
    broken: "broken",
    /// Directions cut.
    cuts: "cuts",
    /// Connections closed by a state machine.
    hang_ups: "hang-ups",
    /// Processes killed.
    crashes: "crashes",
    /// Of these: power losses.
    power_losses: "power losses",
    /// Graceful stops.
    stops: "stops",
    /// Disks rolled back to a snapshot.
    restores: "restores",
    /// Second processes on a copied directory.
    clones: "clones",
    /// Processes that were fenced.
    fenced: "fenced",
    /// Clock jumps.
    clock_jumps: "clock jumps",
    /// Times a disk was full, failing or slow.
    disks: "disk conditions",
    /// Frames with a flipped bit.
    noise: "flipped frames",
    /// Nodes that joined.
    joins: "joins",
    /// Of these: rejoins of nodes whose admission was lost.
    unadmitted: "rejoins",
    /// Members removed.
    removals: "removals",
    /// Keys that signed two branches.
    equivocators: "equivocators",
    /// Logs known to be forked at the end.
    forks: "forks",
    /// Messages sent by the state machines.
    messages: "messages",
    /// Announcements, counted once per link.
    announced: "announcements",
    /// Pull requests sent.
    pulls: "pulls",
    /// Blocks and bodies sent in response to pulls.
    served: "frames served",
    /// Blocks and bodies received.
    offers: "offers",
    /// Of these: invalid ones.
    faults: "bad blocks",
    /// Frames that could not be decoded.
    malformed: "malformed",
    /// Blocks and backfills written, on all nodes.
    blocks: "writes",
    /// Writes that failed.
    failed_writes: "failed writes",
    /// Submissions acknowledged.
    acknowledged: "acknowledged",
    /// Answers that were called complete, and checked.
    complete: "complete answers",
    /// Submissions refused.
    refused: "refused",
    /// Submissions whose process died.
    unknown: "unknown",
    /// Answers that were checked although their node had deleted bodies.
    complete_after_deletion: "complete after deletions",
    /// Deletions by retention.
    retired: "retirements",
    /// Blocks whose bodies a site deleted for their size.
    evicted: "evicted blocks",
    /// Times that a hold or a keep rule was seen to keep a body that another member had deleted.
    saved_elsewhere: "saved elsewhere",
    /// Questions about deleted bodies that no member held.
    doubts: "doubts settled",
    /// Records that list or end objects in cold storage.
    cold_records: "cold records",
    /// Erasures by filter.
    searches: "searches",
    /// Times that a site called such an erasure done.
    done: "searches done",
    /// Bodies dropped by their author because others hold them.
    dropped: "dropped bodies",
    /// Bodies of other members that were dropped after a confirmation.
    handed_over: "handed over",
    /// Times that dropped bodies were wanted again.
    reopened: "reopenings",
    /// Rounds of merging that made a store smaller.
    merges: "merges",
    /// Erasure requests.
    requests: "requests to erase",
    /// Events erased, on all nodes.
    erased: "erased events",
    /// Erasure receipts written.
    receipts: "receipts",
    /// Legal holds placed and released.
    holds: "holds",
    /// Acknowledged, but lost with the only disk that held them.
    excused: "lost with a disk",
    /// Keys marked as stolen.
    thefts: "thefts",
    /// Late blocks of stolen keys that members hold at the end.
    hidden: "hidden blocks",
    /// Blocks whose loss an administrator accepted.
    losses: "accepted losses",
    /// Incidents at the end.
    incidents: "incidents",
    /// Of these: silenced ones.
    silenced: "silenced",
    /// Times that labels were read from another member.
    labels_fetched: "labels fetched",
    /// Times that an incident lacked its labels because no holder could be reached.
    labels_awaited: "labels awaited",
    /// Pages that arrived.
    pages: "pages",
    /// Workflow runs at the end.
    runs: "runs",
    /// Members removed between the claim of a step and its report.
    drivers_removed: "drivers removed",
    /// Events that the target of the forwarder confirmed.
    forwarded: "forwarded",
    /// Bodies that a forwarder read from another member.
    bodies_fetched: "bodies fetched",
    /// Blocks that forwarders reported as gaps.
    gaps: "gaps",
}
