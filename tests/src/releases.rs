//! The programs and stores of earlier releases, for the tests of upgrades and mixed clusters.
//!
//! `VIGIL_RELEASES` names a folder with `vigil-COMMIT` and `store-COMMIT.tar.zst`. Without it, these tests are skipped.

use std::path::PathBuf;

const FOLDER: &str = "VIGIL_RELEASES";

/// A release whose program may share a cluster with this one, named after its store format.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Release {
    Format5,
    Format8,
}

impl Release {
    pub fn program(self) -> PathBuf {
        match self {
            Release::Format5 => released_file("vigil-d8d5714"),
            Release::Format8 => released_file("vigil-375b0c6"),
        }
    }
}

/// Whether the releases are there. If not, it prints that the test is skipped.
#[expect(clippy::print_stderr, reason = "a skipped test must say so")]
pub fn releases_are_available() -> bool {
    let are_available = std::env::var_os(FOLDER).is_some();
    if !are_available {
        eprintln!("skipped: {FOLDER} names no folder with earlier releases");
    }
    are_available
}

/// Returns the path of a file in the folder of the releases, which must have it.
pub fn released_file(name: &str) -> PathBuf {
    let path = PathBuf::from(std::env::var_os(FOLDER).expect("the releases are available")).join(name);
    assert!(path.is_file(), "{} is missing", path.display());
    path
}

/// Makes a test for each release from a function that takes a [`Release`].
#[macro_export]
macro_rules! test_each_release {
    ($function:ident) => {
        mod $function {
            #[test]
            fn format_5() {
                if $crate::releases_are_available() {
                    super::$function($crate::Release::Format5);
                }
            }

            #[test]
            fn format_8() {
                if $crate::releases_are_available() {
                    super::$function($crate::Release::Format8);
                }
            }
        }
    };
}
