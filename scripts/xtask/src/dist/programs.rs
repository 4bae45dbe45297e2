//! Builds the programs, and installs them below a prefix with their completions and man pages.

use std::path::{Path, PathBuf};
use std::process::Command;

use super::{components, files};
use crate::cargo;
use crate::error::Error;
use crate::out::print_line;
use crate::workspace::Workspace;

/// The size that the shipped `vigil` should stay within.
const BINARY_BYTES_AIM: u64 = 110_000_000;

/// Each shell, and where below a prefix it looks for completions.
const COMPLETIONS: [(&str, &str); 3] = [
    ("bash", "share/bash-completion/completions/vigil"),
    ("fish", "share/fish/vendor_completions.d/vigil.fish"),
    ("zsh", "share/zsh/site-functions/_vigil"),
];

/// Builds the programs with a profile of `Cargo.toml`, and returns the path of `vigil`.
pub(crate) fn build(profile: &str) -> Result<PathBuf, Error> {
    cargo::output(cargo::cargo().args(["build", "--locked", "--profile", profile]).args(components::PACKAGES))?;
    Ok(Workspace::target_directory()?.join(profile).join("vigil"))
}

fn size_warning(bytes: u64) -> Option<String> {
    let is_too_large = bytes > BINARY_BYTES_AIM;
    is_too_large.then(|| format!("warning: vigil has {bytes} bytes, and the aim is at most {BINARY_BYTES_AIM}"))
}

/// Returns the version of a binary, which must be that of the checkout: licences and the SBOM are taken from there.
pub(super) fn version(binary: &Path, name: &str) -> Result<String, Error> {
    // A missing file is reported as such, not as a tool to install.
    files::size(binary)?;
    let version = env!("CARGO_PKG_VERSION");
    let answer = cargo::output(Command::new(binary).arg("--version"))?;
    let first_line = answer.lines().next().unwrap_or_default();
    if first_line != format!("{name} {version}") {
        return Err(Error::Unfit(format!("{} is `{first_line}`, not {name} {version}", binary.display())));
    }
    Ok(version.to_owned())
}

/// Fills `bin` and `share` below the prefix.
pub(super) fn install(binary: &Path, prefix: &Path) -> Result<(), Error> {
    let vigil = prefix.join("bin/vigil");
    install_stripped(binary, &vigil)?;
    if let Some(warning) = size_warning(files::size(&vigil)?) {
        print_line(&warning);
    }
    for (shell, place) in COMPLETIONS {
        let script = cargo::output(Command::new(&vigil).args(["completions", shell]))?;
        files::write(&prefix.join(place), &script)?;
    }
    let pages = prefix.join("share/man/man1");
    files::create_directory(&pages)?;
    cargo::output(Command::new(&vigil).args(["man", "--quiet", "--output"]).arg(&pages))?;

    for name in ["vigil-verify", "vigil-executor", "vigil-sensor"] {
        let companion = binary.with_file_name(name);
        if companion.is_file() {
            install_companion(&companion, name, prefix)?;
        }
    }
    Ok(())
}

/// Installs a program whose man page is in `scripts/packaging`.
pub(super) fn install_companion(binary: &Path, name: &str, prefix: &Path) -> Result<(), Error> {
    install_stripped(binary, &prefix.join("bin").join(name))?;
    let page = format!("{name}.1");
    files::copy(&Path::new("scripts/packaging").join(&page), &prefix.join("share/man/man1").join(&page), files::PLAIN)
}

fn install_stripped(from: &Path, to: &Path) -> Result<(), Error> {
    files::copy(from, to, files::EXECUTABLE)?;
    cargo::output(Command::new("strip").args(["--remove-section=.comment", "--remove-section=.note"]).arg(to))?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_binary_over_the_aim_is_reported() {
        assert_eq!(size_warning(110_000_000), None);
        assert!(size_warning(110_000_001).is_some_and(|warning| warning.contains("110000001 bytes")));
    }
}
