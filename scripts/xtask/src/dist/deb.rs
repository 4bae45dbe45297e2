//! Makes the Debian package. Its scripts and fixed files are in `scripts/packaging/deb`.

use std::fs;
use std::path::Path;
use std::process::Command;

use super::files;
use super::release::{Release, SUMMARY};
use crate::cargo;
use crate::error::Error;

const DESCRIPTION: &str = " Vigil collects logs, finds them by full text and raises alerts. Each site runs
 one node, which keeps events in its own signed log and exchanges logs with the
 nodes of the other sites.
 .
 This package runs a node as a systemd service.";

/// Debian's policy asks for the best compression of documents.
const DOCUMENT_COMPRESSION: u8 = 9;

pub(super) fn make(release: &Release) -> Result<String, Error> {
    // dpkg-shlibdeps expects the layout of a source package.
    let source = release.scratch("deb");
    let root = source.join("debian/vigil");
    files::copy_tree(Path::new("scripts/packaging/deb"), &root)?;
    files::copy_tree(&release.prefix(), &root.join("usr"))?;
    files::rename(&root.join("usr/share/zsh/site-functions"), &root.join("usr/share/zsh/vendor-completions"))?;
    arrange_documents(release, &root)?;

    files::write(&root.join("DEBIAN/md5sums"), &checksums(&root)?)?;
    files::write(&root.join("DEBIAN/control"), &control(release, &root, &library_dependencies(&source)?)?)?;

    let name = format!("vigil_{}_{}.deb", package_version(&release.version), release.architecture.package);
    let mut build = Command::new("dpkg-deb");
    // With xz, this step alone would take most of a minute.
    build.args(["--root-owner-group", "-Zgzip", "-z6", "--build"]).arg(&root).arg(release.out.join(&name));
    cargo::output(build.env("SOURCE_DATE_EPOCH", release.epoch.to_string()))?;
    Ok(name)
}

/// In Debian, a prerelease sorts before its release only with a tilde.
fn package_version(version: &str) -> String {
    version.replace('-', "~")
}

/// Names and compresses the documents as Debian's policy asks.
fn arrange_documents(release: &Release, root: &Path) -> Result<(), Error> {
    let documents = root.join("usr/share/doc/vigil");
    // The file `copyright` stands for both.
    for licence in ["LICENSE-MIT", "LICENSE-APACHE"].map(|name| documents.join(name)) {
        fs::remove_file(&licence).map_err(Error::file(&licence))?;
    }
    let copyright = documents.join("copyright");
    files::write(&copyright, &format!("{}\n{}", files::read(&copyright)?, files::read(Path::new("LICENSE-MIT"))?))?;

    let version = package_version(&release.version);
    let maintainer = &release.maintainer;
    let date = release.date("-R")?;
    let entry = format!("vigil ({version}) stable; urgency=medium\n\n  * See NEWS.gz.\n\n -- {maintainer}  {date}\n");
    files::write(&documents.join("changelog"), &entry)?;
    files::rename(&documents.join("CHANGELOG.md"), &documents.join("NEWS"))?;
    for name in ["changelog", "NEWS"] {
        files::gzip(&documents.join(name), DOCUMENT_COMPRESSION)?;
    }

    let pages = root.join("usr/share/man");
    for page in files::below(&pages)? {
        files::gzip(&pages.join(page), DOCUMENT_COMPRESSION)?;
    }
    Ok(())
}

/// Returns what `dpkg --verify` compares. It keeps its own sums of the files in `/etc`.
fn checksums(root: &Path) -> Result<String, Error> {
    let mut installed = files::below(root)?;
    installed.retain(|file| !file.starts_with("DEBIAN") && !file.starts_with("etc"));
    cargo::output(Command::new("md5sum").args(installed).current_dir(root))
}

/// Returns the packages, with their oldest versions, that have the symbols which the programs use.
fn library_dependencies(source: &Path) -> Result<String, Error> {
    files::write(&source.join("debian/control"), "Source: vigil\n\nPackage: vigil\nArchitecture: any\n")?;
    let directory = source.join("debian/vigil/usr/bin");
    let programs = files::below(&directory)?.into_iter().map(|name| directory.join(name));
    let line = cargo::output(Command::new("dpkg-shlibdeps").arg("-O").args(programs).current_dir(source))?;
    let libraries = line.trim().trim_start_matches("shlibs:Depends=").split(", ");
    Ok(libraries.map(with_packed_relocations).collect::<Vec<_>>().join(", "))
}

/// Raises a dependency on the C library to the version that loads packed relocations, which no symbol shows.
fn with_packed_relocations(dependency: &str) -> &str {
    let minor = dependency.strip_prefix("libc6 (>= 2.").and_then(|rest| rest.split(['.', ')']).next());
    let is_too_old = minor.and_then(|minor| minor.parse::<u32>().ok()).is_some_and(|minor| minor < 36);
    if is_too_old { "libc6 (>= 2.36)" } else { dependency }
}

fn control(release: &Release, root: &Path, libraries: &str) -> Result<String, Error> {
    let mut kibibytes = 0;
    for file in files::below(root)? {
        kibibytes += files::size(&root.join(file))?.div_ceil(1024);
    }
    let fields = [
        ("Package", "vigil"),
        ("Version", &package_version(&release.version)),
        ("Architecture", release.architecture.package),
        ("Maintainer", &release.maintainer),
        ("Installed-Size", &kibibytes.to_string()),
        ("Depends", &format!("adduser, {libraries}")),
        ("Recommends", "ca-certificates"),
        ("Suggests", "iproute2, nftables"),
        ("Section", "admin"),
        ("Priority", "optional"),
        ("Description", &format!("{SUMMARY}\n{DESCRIPTION}")),
    ];
    Ok(fields.map(|(name, value)| format!("{name}: {value}\n")).concat())
}
