//! What a release takes from the machine that builds it: the architecture, shared libraries and root certificates.

use std::path::{Path, PathBuf};
use std::process::Command;

use super::files;
use crate::cargo;
use crate::error::Error;

/// Mozilla's roots. The bundle in `/etc/ssl` is not used, because it may hold the builder's private authorities too.
const PUBLIC_ROOTS: &str = "/usr/share/ca-certificates/mozilla";

/// The two names of a processor architecture.
pub(super) struct Architecture {
    /// As `uname -m` prints it.
    pub(super) machine: &'static str,
    /// As Debian and container images call it.
    pub(super) package: &'static str,
}

impl Architecture {
    pub(super) fn of_this_machine() -> Result<Architecture, Error> {
        match (std::env::consts::OS, std::env::consts::ARCH) {
            ("linux", machine @ "x86_64") => Ok(Architecture { machine, package: "amd64" }),
            ("linux", machine @ "aarch64") => Ok(Architecture { machine, package: "arm64" }),
            (system, machine) => Err(Error::Unfit(format!("there are none for {system} on {machine}"))),
        }
    }
}

/// A shared library, and the Debian package that it comes from.
pub(super) struct Library {
    /// Where the loader looks for it.
    pub(super) path: PathBuf,
    pub(super) package: String,
    pub(super) version: String,
}

/// Returns the loader and all libraries that a binary needs.
pub(super) fn libraries(binary: &Path) -> Result<Vec<Library>, Error> {
    let listing = cargo::output(Command::new("ldd").arg(binary).env_remove("LD_LIBRARY_PATH"))?;
    library_paths(&listing)?.into_iter().map(library).collect()
}

/// Reads the output of `ldd`, and refuses libraries that other machines would lack.
fn library_paths(listing: &str) -> Result<Vec<PathBuf>, Error> {
    let mut paths = Vec::new();
    for line in listing.lines().map(str::trim).filter(|line| !line.starts_with("linux-vdso")) {
        let is_of_system = |word: &&str| word.starts_with("/lib") || word.starts_with("/usr/lib");
        let Some(path) = line.split_whitespace().find(is_of_system) else {
            let fix = "link it statically (for RocksDB, unset ROCKSDB_LIB_DIR or set ROCKSDB_STATIC=1)";
            return Err(Error::Unfit(format!("the program needs `{line}`, which is not part of the system; {fix}")));
        };
        paths.push(PathBuf::from(path));
    }
    Ok(paths)
}

fn library(path: PathBuf) -> Result<Library, Error> {
    // dpkg knows a file below either /lib or /usr/lib, so the pattern leaves that open.
    let real = path.canonicalize().map_err(Error::file(&path))?;
    let pattern = format!("*{}", real.to_string_lossy().trim_start_matches("/usr"));
    let owner = cargo::output(Command::new("dpkg-query").args(["--search", &pattern]))?;
    let qualified = owner.split(": ").next().unwrap_or_default();
    let version = cargo::output(Command::new("dpkg-query").args(["--show", "--showformat=${Version}", qualified]))?;
    let package = qualified.split(':').next().unwrap_or_default().to_owned();
    Ok(Library { path, package, version })
}

/// Returns the public root certificates as one PEM text.
pub(super) fn root_certificates() -> Result<String, Error> {
    let directory = Path::new(PUBLIC_ROOTS);
    files::below(directory)?.iter().map(|name| files::read(&directory.join(name))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_libraries_of_the_system_are_accepted() {
        let listing = "\tlinux-vdso.so.1 (0x1)\n\tlibc.so.6 => /lib/gnu/libc.so.6 (0x2)\n\t/lib64/ld.so.2 (0x3)\n";
        let paths = library_paths(listing).expect("all are of the system");
        assert_eq!(paths, [Path::new("/lib/gnu/libc.so.6"), Path::new("/lib64/ld.so.2")]);
        assert!(library_paths("\tlibrocksdb.so.11 => /opt/lib/librocksdb.so.11 (0x1)\n").is_err());
        assert!(library_paths("\tlibrocksdb.so.11 => not found\n").is_err());
    }
}
