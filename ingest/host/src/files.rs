//! What is known about the watched files, and the events of their changes.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use vigil_model::Timestamp;

use crate::event::Kind;
use crate::text::is_within;
use crate::{Event, Scope, Subject, User};

const CREATED: Kind = Kind { category: "file", event_type: "creation", action: "file_created" };
const CHANGED: Kind = Kind { category: "file", event_type: "change", action: "file_changed" };
const DELETED: Kind = Kind { category: "file", event_type: "deletion", action: "file_deleted" };

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum FileType {
    File,
    Directory,
    Link,
    /// A device, pipe or socket.
    Special,
}

/// While this stays the same, so does the content. Unlike the time of modification, a user cannot set it back.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Version {
    pub inode: u64,
    pub size: u64,
    /// The `ctime`, in nanoseconds.
    pub changed: i64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileState {
    pub file_type: FileType,
    pub version: Version,
    /// The permission bits.
    pub mode: u32,
    pub user_id: u32,
    pub group_id: u32,
    /// `None` unless it is a file that could be read.
    pub sha256: Option<String>,
    pub link_target: Option<String>,
}

impl FileState {
    /// Names what differs. A file that was written again with the same content does not differ.
    fn differences(&self, before: &FileState) -> Vec<&'static str> {
        let (now, then) = (self.version, before.version);
        let (has_other_content, has_other_time) = match (&self.sha256, &before.sha256) {
            (Some(hash), Some(previous)) => (hash != previous, false),
            _ if self.file_type != FileType::File => (false, false),
            _ if (now.inode, now.size) != (then.inode, then.size) => (true, false),
            // Without hashes, nobody can say whether it was written.
            _ => (false, now.changed != then.changed),
        };
        let aspects = [
            ("type", self.file_type != before.file_type),
            ("content", has_other_content || self.link_target != before.link_target),
            ("timestamp", has_other_time),
            ("mode", self.mode != before.mode),
            ("owner", (self.user_id, self.group_id) != (before.user_id, before.group_id)),
        ];
        aspects.into_iter().filter(|(_, differs)| *differs).map(|(aspect, _)| aspect).collect()
    }

    fn event(&self, kind: Kind, path: &str, verb: &str, owner: Option<User>, now: Timestamp) -> Event {
        let file_type = match self.file_type {
            FileType::File => "file",
            FileType::Directory => "directory",
            FileType::Link => "link",
            FileType::Special => "special",
        };
        Event::new(Subject::Files, kind, now, format!("{path} {verb}"))
            .with("TargetFilename", path)
            .with_hash(self.sha256.as_deref())
            .with("file.type", file_type)
            .with("file.size", (self.file_type == FileType::File).then_some(self.version.size))
            .with("file.mode", format!("{:04o}", self.mode))
            .with("file.owner", owner.map(|owner| owner.name))
            .with("file.target_path", self.link_target.as_deref())
    }
}

/// The states by path.
pub type States = BTreeMap<String, FileState>;

/// The last known state of everything that is watched. It is stored, so that a start shows what has changed since.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Files {
    watch: Vec<String>,
    ignore: Vec<String>,
    states: States,
}

impl Files {
    /// Forgets what is no longer watched. Returns what was watched before, outside of which nothing counts as new.
    pub fn adopt(&mut self, scope: &Scope) -> Scope {
        let ignore = self.ignore.iter().filter_map(|pattern| glob::Pattern::new(pattern).ok()).collect();
        let before = Scope { watch: std::mem::take(&mut self.watch), ignore, ..scope.clone() };
        self.watch.clone_from(&scope.watch);
        self.ignore = scope.ignore.iter().map(ToString::to_string).collect();
        self.states.retain(|path, _| covers(scope, path));
        before
    }

    pub fn count(&self) -> usize {
        self.states.len()
    }

    pub fn get(&self, path: &str) -> Option<&FileState> {
        self.states.get(path)
    }

    /// Returns what is known below a directory.
    pub fn below(&self, directory: &str) -> impl Iterator<Item = (&String, &FileState)> {
        let prefix = format!("{}/", directory.trim_end_matches('/'));
        self.states.range(prefix.clone()..).take_while(move |(path, _)| path.starts_with(&prefix))
    }

    /// Replaces what is known at and below `top` by what was found there, and returns the changes.
    pub fn replace(
        &mut self,
        top: &str,
        found: States,
        mut user: impl FnMut(u32) -> Option<User>,
        now: Timestamp,
    ) -> Vec<Event> {
        let known = self.states.get_key_value(top).into_iter().chain(self.below(top));
        let gone: Vec<String> =
            known.map(|(path, _)| path).filter(|path| !found.contains_key(*path)).cloned().collect();
        let mut events = Vec::new();
        for path in gone {
            let last = self.states.remove(&path);
            events.extend(last.map(|last| last.event(DELETED, &path, "was deleted", user(last.user_id), now)));
        }
        for (path, state) in found {
            match self.states.get(&path).map(|before| (before, state.differences(before))) {
                None => events.push(state.event(CREATED, &path, "was created", user(state.user_id), now)),
                Some((_, aspects)) if aspects.is_empty() => {}
                Some((before, aspects)) => {
                    let verb = format!("has changed its {}", aspects.join(" and "));
                    let previous = before.sha256.as_ref().map(|hash| format!("SHA256={hash}"));
                    let event = state.event(CHANGED, &path, &verb, user(state.user_id), now);
                    events.push(event.with("PreviousHashes", previous).with("Changes", aspects));
                }
            }
            self.states.insert(path, state);
        }
        events
    }

    /// Takes in, without events, what has come into view only because the settings have changed.
    pub fn learn(&mut self, found: &States, before: &Scope) {
        let unseen = found.iter().filter(|(path, _)| !covers(before, path));
        self.states.extend(unseen.map(|(path, state)| (path.clone(), state.clone())));
    }
}

fn covers(scope: &Scope, path: &str) -> bool {
    scope.watch.iter().any(|top| is_within(path, top)) && !scope.ignores(path)
}

/// Returns the event of a file that the kernel has announced, and that was gone before it could be examined.
pub fn short_lived(path: &str, now: Timestamp) -> Event {
    Event::new(Subject::Files, CREATED, now, format!("{path} was created, and soon renamed or deleted"))
        .with("TargetFilename", path)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::event::messages;

    /// Each file is (path, time of change, hash).
    fn states(files: &[(&str, i64, Option<&str>)]) -> States {
        let state = |changed, sha256: Option<&str>| FileState {
            file_type: FileType::File,
            version: Version { changed, ..Version::default() },
            mode: 0o644,
            user_id: 0,
            group_id: 0,
            sha256: sha256.map(str::to_owned),
            link_target: None,
        };
        files.iter().map(|&(path, changed, sha256)| (path.to_owned(), state(changed, sha256))).collect()
    }

    fn replace(files: &mut Files, top: &str, found: States) -> String {
        messages(&files.replace(top, found, |_| None, Timestamp(0))).join("; ")
    }

    #[test]
    fn only_real_changes_below_the_examined_path_are_reported() {
        let files = &mut Files::default();
        let first =
            [("/a/b", 1, Some("1")), ("/a/c", 1, Some("2")), ("/a/d", 1, None), ("/a/e", 1, None), ("/a.b", 1, None)];
        replace(files, "/", states(&first));
        assert_eq!(
            replace(files, "/a", states(&[("/a/b", 2, Some("1")), ("/a/c", 2, Some("3")), ("/a/d", 2, None)])),
            "/a/e was deleted; /a/c has changed its content; /a/d has changed its timestamp"
        );
    }

    #[test]
    fn other_settings_neither_create_nor_delete_files() {
        let scope = |watch: &[&str], ignore: &str| Scope {
            collect: [Subject::Files].into(),
            poll: Duration::ZERO,
            watch: watch.iter().map(|path| (*path).to_owned()).collect(),
            ignore: vec![glob::Pattern::new(ignore).unwrap()],
            root: None,
        };
        let files = &mut Files::default();
        files.adopt(&scope(&["/a", "/b"], "/a/x"));
        replace(files, "/", states(&[("/a/y/1", 1, None), ("/b/1", 1, None)]));
        let before = files.adopt(&scope(&["/a", "/c"], "/a/y"));
        let found = states(&[("/a/new", 1, None), ("/a/x/1", 1, None), ("/c/1", 1, None)]);
        files.learn(&found, &before);
        assert_eq!(replace(files, "/", found), "/a/new was created");
    }
}
