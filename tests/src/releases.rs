//! The programs and stores of earlier releases, for the tests of upgrades and mixed clusters.
//!
//! `VIGIL_RELEASES` names a folder with `vigil-COMMIT` and `store-COMMIT.tar.zst`. `scripts/releases` builds the programs.
//! Without that folder the tests are skipped, and so are those of stores if it has none.

use std::path::{Path, PathBuf};

const FOLDER: &str = "VIGIL_RELEASES";

/// A release whose program may share a cluster with this one, named after its store format.
///
/// Every release exchanges events with this one, and loses nothing. All other work is shared only with [`Release::LAST`].
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Release {
    /// 0.1.1
    Format5,
    /// 0.1.2
    Format8,
    /// 0.2.0
    Format9,
}

impl Release {
    pub const LAST: Release = Release::Format9;

    pub fn program(self) -> PathBuf {
        let commit = match self {
            Release::Format5 => "d8d5714",
            Release::Format8 => "375b0c6",
            Release::Format9 => "b1b542c",
        };
        let path = folder().expect("the releases are available").join(format!("vigil-{commit}"));
        assert!(path.is_file(), "{} is missing; run scripts/releases", path.display());
        path
    }
}

fn folder() -> Option<PathBuf> {
    std::env::var_os(FOLDER).map(PathBuf::from)
}

/// Whether the programs of the releases are there. If not, it prints that the test is skipped.
#[allow(clippy::print_stderr, reason = "a skipped test must say so")]
pub fn releases_are_available() -> bool {
    let are_available = folder().is_some();
    if !are_available {
        eprintln!("skipped: the programs of earlier releases are missing; scripts/releases builds them");
    }
    are_available
}

/// Returns the packed store of a release. If no release has one here, it prints that the test is skipped.
#[allow(clippy::print_stderr, reason = "a skipped test must say so")]
pub fn released_store(commit: &str) -> Option<PathBuf> {
    let Some(folder) = folder().filter(|folder| has_stores(folder)) else {
        eprintln!("skipped: {FOLDER} names no folder with the stores of earlier releases");
        return None;
    };
    let store = folder.join(format!("store-{commit}.tar.zst"));
    assert!(store.is_file(), "{} is missing", store.display());
    Some(store)
}

fn has_stores(folder: &Path) -> bool {
    let mut entries = std::fs::read_dir(folder).expect("the folder of the releases is readable");
    entries.any(|entry| entry.expect("readable").file_name().to_string_lossy().starts_with("store-"))
}

/// Makes a test for each release from a function that takes a [`Release`].
#[macro_export]
macro_rules! test_each_release {
    ($function:ident) => {
        mod $function {
            $crate::test_each_release!($function, format_5, Format5);
            $crate::test_each_release!($function, format_8, Format8);
            $crate::test_each_release!($function, format_9, Format9);
        }
    };
    ($function:ident, $test:ident, $release:ident) => {
        #[test]
        fn $test() {
            if $crate::releases_are_available() {
                super::$function($crate::Release::$release);
            }
        }
    };
}
