//! Gives each group of tests a view: a copy of the repository, and a folder of programs, that hold only its inputs.
//!
//! A group is skipped while its inputs are unchanged. That is only right if it reads nothing else, and in its view it
//! cannot. `scripts/in-view` starts each test there. It finds a view by the name of the test program's file, followed
//! by `@` and the test's name for a script:
//!
//! | entry | content |
//! |---|---|
//! | `root` | a link to the copy of the repository |
//! | `crate` | a link to the crate's folder in that copy |
//! | `programs` | the programs, linked hard because a node looks for its companions beside its own file |

use std::fs;
use std::io::{self, ErrorKind};
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::Command;

use super::inputs::{Files, Group};
use crate::error::Error;
use crate::snapshot;

/// The views of one run.
pub(super) struct Views {
    /// It is in the target directory, because hard links cannot leave a file system.
    folder: PathBuf,
    checkout: PathBuf,
    /// Has the copies. They last, so that the builds and the modules of scripts do.
    copies: PathBuf,
}

impl Views {
    /// Replaces the views of the last run in `folder` with those of these groups.
    pub(super) fn create(folder: PathBuf, groups: &[Group]) -> Result<Views, Error> {
        let checkout = std::env::current_dir().map_err(Error::file("."))?;
        let views = Views { folder, checkout, copies: snapshot::cache()?.join("views") };
        match fs::remove_dir_all(&views.folder) {
            Err(cause) if cause.kind() != ErrorKind::NotFound => return Err(Error::File { path: views.folder, cause }),
            _ => {}
        }
        for group in groups {
            views.add(group)?;
        }
        Ok(views)
    }

    /// Makes a command of nextest start its tests in their views.
    pub(super) fn apply_to(&self, nextest: &mut Command) {
        let runner = serde_json::json!([self.checkout.join("scripts/in-view")]);
        nextest.arg(format!("--config=target.'cfg(unix)'.runner={runner}")).env("SUITE_VIEWS", &self.folder);
    }

    fn add(&self, group: &Group) -> Result<(), Error> {
        let root = match &group.files {
            Files::All => self.checkout.clone(),
            Files::Only(files) => {
                let copy = self.copies.join(group.name().replace("::", "-").replace('/', "-"));
                fs::create_dir_all(&copy).map_err(Error::file(&copy))?;
                snapshot::update(&self.checkout, files, &copy)?;
                copy
            }
        };
        let mut name = group.binary.path.file_name().unwrap_or_default().to_owned();
        if let Some(test) = group.test {
            name.push(format!("@{test}"));
        }
        let view = self.folder.join(name);
        link(&view, &root, group).map_err(Error::file(view))
    }
}

fn link(view: &Path, root: &Path, group: &Group) -> io::Result<()> {
    let programs = view.join("programs");
    fs::create_dir_all(&programs)?;
    symlink(root, view.join("root"))?;
    symlink(root.join(&group.folder), view.join("crate"))?;
    group.programs.iter().try_for_each(|(name, path)| fs::hard_link(path, programs.join(name)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_test_finds_its_inputs_and_nothing_else() {
        let place = tempfile::tempdir().unwrap();
        let [folder, checkout, copies] = ["views", "checkout", "copies"].map(|name| place.path().join(name));
        fs::create_dir_all(checkout.join("web")).unwrap();
        for file in ["web/listed", "forgotten", "program"] {
            fs::write(checkout.join(file), file).unwrap();
        }
        let mut group = Group::sample("sh", Some("web_sources"));
        group.folder = "web".to_owned();
        group.files = Files::Only(vec!["web/listed".to_owned()]);
        group.programs.insert("vigil".to_owned(), checkout.join("program"));
        Views { folder: folder.clone(), checkout: checkout.clone(), copies }.add(&group).unwrap();

        let can_read = |test: &str, file: &str| {
            let mut runner = Command::new(fs::canonicalize("../in-view").unwrap());
            runner.args(["sh", "-c", &format!("cat {file}"), test]);
            runner.current_dir(checkout.join("web")).env("SUITE_VIEWS", &folder).output().unwrap().status.success()
        };
        for file in ["listed", "$CARGO_MANIFEST_DIR/listed", "$CARGO_WORKSPACE_DIR/web/listed", "$VIGIL_BIN"] {
            assert!(can_read("web_sources", file), "{file}");
        }
        assert!(!can_read("web_sources", "../forgotten"));
        assert!(!can_read("test_without_a_view", "listed"));
    }
}
