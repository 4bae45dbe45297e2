//! Passes positions on when a source is renamed, split or merged with another.

use std::collections::BTreeMap;
use std::error::Error;
use std::fs;
use std::path::Path;

use vigil_ingest::Spec;

use super::find::Globs;
use super::positions::Positions;

/// The saved positions of a source, and its globs before and after a change of the settings.
struct Giver {
    positions: Positions,
    before: Globs,
    after: Option<Globs>,
}

impl Giver {
    fn will_follow(&self, path: &str) -> bool {
        self.after.as_ref().is_some_and(|globs| globs.match_file(path))
    }
}

/// Gives each of the `heirs`, which are about to start, the positions of its new paths from the sources that no longer
/// follow these. `all` are the file sources that will run. `note` is told of positions that cannot be read.
pub(crate) fn pass_on(
    state: &Path,
    heirs: &[&Spec],
    all: &[&Spec],
    note: impl Fn(&dyn Error),
) -> Result<(), Box<dyn Error>> {
    let mut givers = BTreeMap::new();
    for entry in fs::read_dir(state)? {
        let file = entry?.file_name();
        let Some(name) = file.to_str().and_then(|file| file.strip_suffix(".json")) else { continue };
        let Ok(positions) = Positions::load(state, name).inspect_err(|error| note(error)) else { continue };
        let after = all.iter().find(|spec| spec.name == name).copied().map(Globs::of).transpose()?;
        givers.insert(name.to_owned(), Giver { before: Globs::of_texts(positions.followed())?, after, positions });
    }
    let is_kept = |path: &str| givers.values().any(|giver| giver.before.match_file(path) && giver.will_follow(path));
    // Of two that have got equally far, the one that has not passed its files on counts, so it comes last.
    let mut turns: Vec<_> = givers.iter().collect();
    turns.sort_by_key(|(_, giver)| !giver.positions.followed().is_empty());
    for heir in heirs {
        let globs = Globs::of(heir)?;
        let mut positions = Positions::load(state, &heir.name)?;
        let is_new = |path: &str| givers.get(&heir.name).is_none_or(|own| !own.before.match_file(path));
        for (name, giver) in &turns {
            // A path that was given up long ago is not passed on again while its successor follows it.
            let is_free = |path: &str| !giver.will_follow(path) && (giver.before.match_file(path) || !is_kept(path));
            if positions.take_over(&giver.positions, &globs, |path| is_new(path) && is_free(path)) {
                positions.save()?;
                // A source that is still in the settings records itself what it has stopped following.
                if giver.after.is_none() {
                    Positions::load(state, name)?.pass_on()?;
                }
            }
        }
    }
    Ok(())
}
