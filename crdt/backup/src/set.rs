//! Decides whether the backups of several members together hold all of their cluster's events.
//!
//! They are never made at the same instant, so a set is whole *as of* its oldest one. A block counts unless a backup
//! shows that it was sealed later. Its events are in the set if some backup has its header and does not name it as
//! lacking.

use std::collections::{BTreeMap, BTreeSet};

use vigil_backend::{BackupGap, BackupSet, MemberBackup};
use vigil_model::Timestamp;
use vigil_model::ranges::{self, Ranges};

use crate::{Extent, Lack, Manifest};

/// The backup that one member contributes.
pub struct Contribution {
    /// The member's key.
    pub node: String,
    pub name: String,
    pub path: Option<String>,
    /// The manifest of a backup whose files are intact, or why there is none.
    pub manifest: Result<Manifest, String>,
}

/// A backup that counts.
struct Part<'a> {
    manifest: &'a Manifest,
    extent: &'a Extent,
    /// The number of blocks of each log.
    blocks: BTreeMap<&'a str, u64>,
    /// By log and class.
    lacks: BTreeMap<(&'a str, &'a str), Vec<&'a Lack>>,
}

/// Judges a set with at most one backup of each member.
pub fn judge_set(contributions: &[Contribution]) -> BackupSet {
    let manifests = contributions.iter().filter_map(|it| it.manifest.as_ref().ok());
    let newest = manifests.filter(|manifest| manifest.extent.is_some()).max_by_key(|manifest| time(&manifest.made));
    let mut parts = Vec::new();
    let mut members = Vec::new();
    for contribution in contributions {
        let part = Part::of(contribution, newest);
        members.push(row(contribution, part.as_ref().err().cloned()));
        parts.extend(part.ok());
    }
    let Some(roster) = newest.and_then(|manifest| manifest.extent.as_ref()) else {
        return BackupSet { members, ..BackupSet::default() };
    };
    for (node, name) in roster.members.iter().filter(|(node, _)| contributions.iter().all(|it| it.node != **node)) {
        let problem = Some("no backup of it was found".to_owned());
        members.push(MemberBackup { node: node.clone(), name: name.clone(), problem, ..MemberBackup::default() });
    }
    members.sort_by(|a, b| a.name.cmp(&b.name));

    // The last backup of a removed member adds its events, but must not make the set look as old as it is.
    let current: Vec<&Part<'_>> = parts.iter().filter(|it| roster.members.contains_key(&it.manifest.node)).collect();
    let mut missing = holes(&parts, &current, roster);
    missing.extend(unknown_ends(&current, roster));
    missing.extend(current.iter().filter_map(|part| part.damaged_objects()));
    let as_of = current.iter().map(|part| part.extent.headers_as_of.as_ref().unwrap_or(&part.manifest.made));
    BackupSet {
        whole: missing.is_empty() && !current.is_empty(),
        as_of: as_of.min_by_key(|text| time(text)).cloned(),
        members,
        missing,
        needs_archive: parts.iter().any(|part| part.extent.archived > 0),
    }
}

fn time(text: &str) -> Option<Timestamp> {
    text.parse().ok()
}

fn row(contribution: &Contribution, problem: Option<String>) -> MemberBackup {
    let manifest = contribution.manifest.as_ref().ok();
    MemberBackup {
        node: contribution.node.clone(),
        name: contribution.name.clone(),
        path: contribution.path.clone(),
        made: manifest.map(|manifest| manifest.made.clone()),
        events: manifest.map_or(0, |manifest| manifest.events),
        problem,
    }
}

impl<'a> Part<'a> {
    /// Fails with the reason why a backup does not count.
    fn of(contribution: &'a Contribution, newest: Option<&Manifest>) -> Result<Part<'a>, String> {
        let manifest = contribution.manifest.as_ref().map_err(String::clone)?;
        let Some(extent) = &manifest.extent else {
            return Err("an earlier release made its backup, and did not record what it lacks".to_owned());
        };
        if newest.is_some_and(|newest| newest.cluster != manifest.cluster) {
            return Err("its backup comes from another cluster".to_owned());
        }
        if let Some(why) = &manifest.damage {
            return Err(format!("its log was damaged when the backup was made: {why}"));
        }
        let blocks = manifest.logs.iter().map(|end| (end.log.as_str(), end.blocks)).collect();
        let mut lacks: BTreeMap<_, Vec<&Lack>> = BTreeMap::new();
        for lack in &extent.lacks {
            lacks.entry((lack.log.as_str(), lack.class.as_str())).or_default().push(lack);
        }
        Ok(Part { manifest, extent, blocks, lacks })
    }

    fn blocks(&self, log: &str) -> u64 {
        self.blocks.get(log).copied().unwrap_or(0)
    }

    fn lacks(&self, log: &'a str, class: &'a str) -> &[&'a Lack] {
        self.lacks.get(&(log, class)).map_or(&[], Vec::as_slice)
    }

    fn lacking_seqs(&self, log: &'a str, class: &'a str) -> Ranges {
        ranges::normalise(self.lacks(log, class).iter().map(|lack| lack.from..lack.until).collect())
    }

    /// Only a member that has read an object knows of its damage. The backups of the others still count on it.
    fn damaged_objects(&self) -> Option<BackupGap> {
        (self.extent.in_damaged_objects > 0).then(|| BackupGap {
            name: self.manifest.name.clone(),
            events: Some(self.extent.in_damaged_objects),
            reason: "it has found damaged or missing objects in cold storage, whose events may be in no backup"
                .to_owned(),
        })
    }

    /// Whether the blocks of a log that it does not have were all sealed after the time of the set.
    fn knows_end_of(&self, log: &str) -> bool {
        self.extent.headers_as_of.is_some() || author(log) == self.manifest.node
    }
}

fn author(log: &str) -> &str {
    log.split_once('.').map_or(log, |(node, _)| node)
}

/// Returns the events whose headers are in the set, but not their bodies.
fn holes<'a>(parts: &[Part<'a>], current: &[&Part<'a>], roster: &Extent) -> Vec<BackupGap> {
    let lacked: BTreeSet<(&str, &str)> = parts.iter().flat_map(|part| part.lacks.keys().copied()).collect();
    let mut events: BTreeMap<(&str, &str), u64> = BTreeMap::new();
    for (log, class) in lacked {
        let Some(longest) = parts.iter().max_by_key(|part| part.blocks(log)) else { continue };
        let end = current.iter().filter(|part| part.knows_end_of(log)).map(|part| part.blocks(log)).min();
        let mut holes = ranges::clip(&longest.lacking_seqs(log, class), 0..end.unwrap_or(u64::MAX));
        for part in parts {
            let known = ranges::clip(&holes, 0..part.blocks(log));
            holes = ranges::subtract(&holes, &ranges::subtract(&known, &part.lacking_seqs(log, class)));
        }
        for lack in longest.lacks(log, class).iter().filter(|it| ranges::touches(&holes, &(it.from..it.until))) {
            let sum = events.entry((author(log), class)).or_default();
            *sum = sum.saturating_add(lack.events);
        }
    }
    let gap = |((node, class), events): ((&str, &str), u64)| BackupGap {
        name: roster.members.get(node).or(roster.removed.get(node)).map_or(node, String::as_str).to_owned(),
        events: Some(events),
        reason: format!("some of its {class} are in no backup"),
    };
    events.into_iter().map(gap).collect()
}

/// Returns the members that may have events of which no backup even knows.
fn unknown_ends(current: &[&Part<'_>], roster: &Extent) -> Vec<BackupGap> {
    if current.iter().any(|part| part.extent.headers_as_of.is_some()) {
        return Vec::new();
    }
    let without_backup = roster.members.iter().filter(|(node, _)| current.iter().all(|it| it.manifest.node != **node));
    let reason = "its latest events may be in no backup, because the members were not all in step";
    without_backup.map(|(_, name)| BackupGap { name: name.clone(), events: None, reason: reason.to_owned() }).collect()
}

#[cfg(test)]
mod tests {
    use std::ops::Range;

    use super::*;
    use crate::LogEnd;

    const NOON: &str = "2026-01-31T12:00:00Z";

    /// A backup that has `blocks` headers of the one log of member `a`, and one event in each block.
    fn backup(node: &str, blocks: u64, lacks: Range<u64>, is_in_step: bool) -> Contribution {
        let log = "a.1".to_owned();
        let Range { start: from, end: until } = lacks;
        let lack = Lack { log: log.clone(), class: "logs".to_owned(), from, until, events: until - from };
        let extent = Extent {
            members: ["a", "b", "c"].map(|name| (name.to_owned(), name.to_owned())).into(),
            headers_as_of: is_in_step.then(|| NOON.to_owned()),
            lacks: Vec::from_iter((from < until).then_some(lack)),
            ..Extent::default()
        };
        let manifest = Manifest {
            node: node.to_owned(),
            logs: vec![LogEnd { log, blocks, ..LogEnd::default() }],
            extent: Some(extent),
            ..Manifest::new(NOON.to_owned())
        };
        Contribution { node: node.to_owned(), name: node.to_owned(), path: None, manifest: Ok(manifest) }
    }

    fn gaps(set: &[Contribution]) -> Vec<(String, Option<u64>)> {
        let judged = judge_set(set);
        assert_eq!((judged.whole, judged.members.len()), (judged.missing.is_empty(), 3));
        judged.missing.into_iter().map(|gap| (gap.name, gap.events)).collect()
    }

    #[test]
    fn a_set_does_not_count_on_an_object_that_one_member_has_found_damaged() {
        let mut set = [backup("a", 9, 2..5, true), backup("b", 9, 0..0, true), backup("c", 9, 0..0, true)];
        assert!(judge_set(&set).whole);
        set[0].manifest.as_mut().unwrap().extent.as_mut().unwrap().in_damaged_objects = 3;
        assert!(!judge_set(&set).whole);
    }

    #[test]
    fn backups_make_up_for_each_other() {
        assert_eq!(gaps(&[backup("b", 9, 0..5, true), backup("c", 9, 5..9, true)]), []);
        assert_eq!(gaps(&[backup("b", 9, 0..6, true), backup("c", 9, 5..9, true)]), [("a".to_owned(), Some(4))]);
    }

    #[test]
    fn blocks_that_were_sealed_after_the_oldest_backup_are_not_missed() {
        assert_eq!(gaps(&[backup("b", 5, 0..0, true), backup("c", 9, 0..9, true)]), []);
        let with_author = [backup("a", 5, 0..0, false), backup("b", 9, 0..9, false), backup("c", 9, 0..9, false)];
        assert_eq!(gaps(&with_author), []);
        // A member that was cut off says nothing about the time of later blocks.
        assert_eq!(gaps(&[backup("b", 5, 0..0, false), backup("c", 9, 0..9, true)]), [("a".to_owned(), Some(9))]);
    }

    #[test]
    fn a_member_without_a_backup_is_missed_unless_another_was_in_step() {
        assert_eq!(gaps(&[backup("b", 5, 0..0, true)]), []);
        assert_eq!(gaps(&[backup("b", 5, 0..0, false), backup("c", 5, 0..0, false)]), [("a".to_owned(), None)]);
    }

    #[test]
    fn backups_of_earlier_releases_make_no_set_whole() {
        let mut old = backup("a", 5, 0..0, true);
        old.manifest = old.manifest.map(|manifest| Manifest { extent: None, ..manifest });
        let judged = judge_set(&[old]);
        assert!(!judged.whole && judged.members[0].problem.is_some());
    }
}
