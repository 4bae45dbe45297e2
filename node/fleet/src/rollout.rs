//! Whether a version works, and which version a member should therefore run.
//!
//! A success is final: once a full member has applied a version, no later or delayed failure takes it back. Otherwise a
//! node that returns after weeks could undo settings by which the others have long deleted events.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use vigil_model::{Hash, NodeId, Timestamp};

use crate::turns::INTRODUCTION;
use crate::{Document, Links, Member, Outcome};

/// Names one activation. A version that is activated again gets another.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct RolloutId(String);

/// A version of a document.
#[derive(Debug)]
pub struct Version {
    pub id: Hash,
    pub document: Document,
    /// See [`Document::keys`].
    pub keys: BTreeSet<String>,
    text_hash: Hash,
}

impl Version {
    pub fn new(id: Hash, text: &str) -> Version {
        let document = Document::read(text);
        Version { id, keys: document.keys(), document, text_hash: Hash::of("vigil fleet text v1", text.as_bytes()) }
    }
}

/// An activation of a document.
#[derive(Clone, Debug)]
pub struct Rollout {
    pub id: RolloutId,
    pub at: Timestamp,
    pub by: NodeId,
    /// `None` deactivates.
    pub version: Option<Arc<Version>>,
}

impl Rollout {
    pub fn new(document: &str, at: Timestamp, by: NodeId, version: Option<Arc<Version>>) -> Rollout {
        let version_id = version.as_ref().map_or(Hash::ZERO, |version| version.id);
        let parts = [&at.0.to_le_bytes()[..], &by.0, &version_id.0, document.as_bytes()];
        let id = RolloutId(Hash::of("vigil fleet rollout v1", &parts.concat()).to_hex());
        Rollout { id, at, by, version }
    }

    fn has_text_of(&self, other: &Rollout) -> bool {
        self.version.as_ref().map(|it| it.text_hash) == other.version.as_ref().map(|it| it.text_hash)
    }
}

/// What the trial of a version has shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    Pending,
    Accepted,
    Rejected,
}

/// What a member should do with a document.
#[derive(Clone, Copy, Debug)]
pub enum Target<'a> {
    Nothing,
    Run(&'a Rollout),
    /// It changes nothing until there is a verdict, or its turn has come.
    Trial(&'a Rollout),
}

/// Whose trials count.
#[derive(Clone, Copy)]
enum Witnesses<'a> {
    FullMembers,
    /// For a restricted member, also those whose turn has come. None can thus decide ahead of its place.
    InTurn {
        observer: &'a Member,
        links: &'a Links,
        waited: Duration,
    },
    All,
}

/// What a node knows of the members and the documents.
#[derive(Clone, Debug, Default)]
pub struct Fleet {
    pub members: BTreeMap<NodeId, Member>,
    /// By document, oldest first.
    pub rollouts: BTreeMap<String, Arc<[Rollout]>>,
    /// The documents that this node cannot read from its log.
    pub unreadable: BTreeSet<String>,
}

impl Fleet {
    pub fn active_members(&self) -> impl Iterator<Item = &Member> {
        self.members.values().filter(|member| member.is_active)
    }

    /// Returns the activations of a document, oldest first.
    pub fn history(&self, document: &str) -> &[Rollout] {
        self.rollouts.get(document).map_or(&[], |rollouts| rollouts)
    }

    /// Returns the version of a document in [`crate::Reports::running`] or [`crate::Reports::settled`].
    pub fn version_in(&self, chosen: &BTreeMap<String, RolloutId>, document: &str) -> Option<&Arc<Version>> {
        let id = chosen.get(document)?;
        self.history(document).iter().rfind(|rollout| rollout.id == *id)?.version.as_ref()
    }

    /// Like [`Fleet::version_in`], for all documents.
    pub fn versions_in(&self, chosen: &BTreeMap<String, RolloutId>) -> BTreeMap<String, Arc<Version>> {
        chosen.keys().filter_map(|id| Some((id.clone(), self.version_in(chosen, id)?.clone()))).collect()
    }

    /// Returns the versions that a member runs, by document.
    pub fn running(&self, member: NodeId) -> BTreeMap<String, Arc<Version>> {
        self.members.get(&member).map(|member| self.versions_in(&member.reports.running)).unwrap_or_default()
    }

    /// Returns whether a member runs another retention of this document than the one that may delete.
    pub fn is_retention_pending(&self, document: &str, member: &Member) -> bool {
        let content = |chosen| self.version_in(chosen, document).and_then(|it| it.document.retention_content());
        content(&member.reports.running) != content(&member.reports.settled)
    }

    /// Returns the verdict that is shown to people. It is the full members' if the group has one.
    pub fn verdict(&self, document: &str, rollout: &Rollout) -> Verdict {
        let is_left_to_restricted = rollout.version.as_ref().is_some_and(|it| self.has_only_restricted(it));
        self.verdict_by(document, rollout, if is_left_to_restricted { Witnesses::All } else { Witnesses::FullMembers })
    }

    /// Returns the newest accepted version, unless the document was deactivated since.
    pub fn in_force(&self, document: &str) -> Option<&Arc<Version>> {
        self.history(document).iter().rfind(|it| self.verdict(document, it) == Verdict::Accepted)?.version.as_ref()
    }

    /// Returns whether a full member has left for a version that its remaining, restricted group has not accepted.
    pub fn has_left_early(&self, document: &str, member: &Member) -> bool {
        !member.is_restricted
            && matches!(self.target(document, member, &Links::default(), Duration::MAX), Target::Nothing)
            && self.in_force(document).is_some_and(|version| version.document.group.includes(member))
    }

    /// Returns the newest accepted activation with another text than the latest one.
    pub fn before_latest(&self, document: &str) -> Option<&Rollout> {
        let (latest, earlier) = self.history(document).split_last()?;
        earlier.iter().rfind(|it| !it.has_text_of(latest) && self.verdict(document, it) == Verdict::Accepted)
    }

    /// Returns what a member should do, `waited` after it has learned of the latest activation.
    pub fn target(&self, document: &str, member: &Member, links: &Links, waited: Duration) -> Target<'_> {
        if member.reports.description.as_ref().is_some_and(|it| it.opted_out) {
            return Target::Nothing;
        }
        for (age, rollout) in self.history(document).iter().rev().enumerate() {
            let Some(version) = &rollout.version else { return Target::Nothing };
            let is_latest = age == 0;
            let waited = if is_latest { waited } else { Duration::MAX };
            let verdict = if member.reports.running.get(document) == Some(&rollout.id) {
                Verdict::Accepted
            } else if member.is_restricted {
                self.verdict_by(document, rollout, Witnesses::InTurn { observer: member, links, waited })
            } else {
                self.verdict_by(document, rollout, Witnesses::FullMembers)
            };
            // A full member would wait forever to leave a group that has only restricted ones left.
            let gets_no_verdict =
                || !member.is_restricted && waited >= INTRODUCTION && self.has_only_restricted(version);
            match (verdict, version.document.group.includes(member)) {
                (Verdict::Accepted, true) => return Target::Run(rollout),
                (Verdict::Accepted, false) => return Target::Nothing,
                (Verdict::Pending, true) if is_latest => return Target::Trial(rollout),
                (Verdict::Pending, false) if gets_no_verdict() => return Target::Nothing,
                (Verdict::Pending | Verdict::Rejected, _) => {}
            }
        }
        Target::Nothing
    }

    fn has_only_restricted(&self, version: &Version) -> bool {
        self.candidates(version).first().is_some_and(|first| first.is_restricted)
    }

    fn verdict_by(&self, document: &str, rollout: &Rollout, witnesses: Witnesses<'_>) -> Verdict {
        // A text that has worked needs no second trial, so one node cannot hold up a rollback.
        let earlier = self.history(document).iter().take_while(|earlier| earlier.id != rollout.id);
        let mut same_text = earlier.filter(|earlier| earlier.has_text_of(rollout));
        if same_text.any(|earlier| self.result_of_trials(earlier, witnesses) == Verdict::Accepted) {
            return Verdict::Accepted;
        }
        self.result_of_trials(rollout, witnesses)
    }

    fn result_of_trials(&self, rollout: &Rollout, witnesses: Witnesses<'_>) -> Verdict {
        let Some(version) = &rollout.version else { return Verdict::Accepted };
        if self.members.values().any(|member| member.reports.applied_as_full_member.contains(&rollout.id)) {
            return Verdict::Accepted;
        }
        let trials = self.members.values().filter_map(|member| Some((member, member.reports.trials.get(&rollout.id)?)));
        if trials.clone().any(|(_, trial)| trial.by_full_member) {
            return Verdict::Rejected;
        }
        let counts = |author: &Member| match witnesses {
            Witnesses::FullMembers => false,
            Witnesses::InTurn { observer, links, waited } => {
                waited >= self.turn(rollout, author, links).min(self.turn(rollout, observer, links))
            }
            Witnesses::All => true,
        };
        let counted = trials.filter(|(author, _)| version.document.group.may_include(author) && counts(author));
        // Once a success has been followed, it is final here too. A single member can neither fake that nor undo it.
        let has_spread = self.members.values().filter(|it| it.reports.applied.contains(&rollout.id)).count() > 1;
        if has_spread && !matches!(witnesses, Witnesses::FullMembers) {
            return Verdict::Accepted;
        }
        match counted.min_by_key(|(author, _)| version.rank(author)) {
            Some((_, trial)) if trial.outcome == Outcome::Applied => Verdict::Accepted,
            Some(_) => Verdict::Rejected,
            None => Verdict::Pending,
        }
    }
}
