//! `cargo xtask dist`: builds the files of a release.
//!
//! The same programs, checkout and machine give the same bytes: archives are sorted, and every time is that of the last
//! commit. The fixed parts of the packages are in `scripts/packaging/`.

mod components;
mod deb;
mod files;
mod image;
mod licences;
mod programs;
mod release;
mod runner;
mod sbom;
mod system;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::args::Args;
use crate::error::Error;
use crate::out::print_line;
use crate::{cargo, snapshot};
pub(crate) use programs::build as build_optimised;
use release::Release;
pub(crate) use runner::build as build_runner;

pub(crate) const HELP: &str = "\
Builds the files of a release for this machine's architecture.

Usage: cargo xtask dist [--binary FILE [--runner FILE]] [--out DIR] [--maintainer 'NAME <ADDRESS>']

  --binary FILE   Package this build of the checkout, and Vigil's other programs if they lie beside it.
                  Without it, they are built separately, with link-time optimisation. That takes longer
                  than the first scripts/up. It warns if vigil exceeds 110 MB.
  --runner FILE   Package this build of the model runner too. Without --binary, it is built as well.
  --out DIR       Where the files go [default: dist]
  --maintainer    The maintainer that the Debian package names

  vigil-VERSION-ARCH-linux.tar.gz   programs, completions, man pages and licences
  vigil_VERSION_ARCH.deb            the same, with a user, settings and a systemd unit
  vigil-VERSION-ARCH.oci.tar        a container image
  vigil-VERSION-ARCH.cdx.json       the bill of materials (CycloneDX)
  vigil_audit-VERSION-*.whl         the Python SDK
  vigil-model-runner_VERSION*       the model runner, as an archive and a Debian package
  vigil-models-VERSION-ARCH.oci.tar the container image with the model runner
  install.sh, SHA256SUMS

It needs Debian or Ubuntu, with the packages dpkg-dev, ca-certificates and python3-pip.
SOURCE_DATE_EPOCH sets the time of all files; the default is that of the last commit.
";

const MAINTAINER: &str = "The Vigil authors <vigil@example.com>";

/// Makes files in the output directory and returns their names.
type Maker = fn(&Release) -> Result<Vec<String>, Error>;

const MAKERS: [Maker; 6] = [tarballs, deb::make, image::make, sbom::make, wheel, installer];

/// Builds all files and lists them.
pub(crate) fn run(mut args: Args) -> Result<bool, Error> {
    let binary = args.path("--binary")?;
    let runner = args.path("--runner")?;
    let out = args.path("--out")?.unwrap_or_else(|| PathBuf::from("dist"));
    let maintainer = args.value("--maintainer")?.unwrap_or_else(|| MAINTAINER.to_owned());
    args.finish()?;

    let destination = std::path::absolute(&out).map_err(Error::file(&out))?;
    let (binary, runner, _snapshot) = match binary {
        Some(binary) => (binary, runner, None),
        None if runner.is_some() => return Err(Error::Unfit("--runner needs --binary".to_owned())),
        None => {
            let snapshot = snapshot::enter()?;
            (programs::build("dist")?, Some(runner::build()?), Some(snapshot))
        }
    };
    let release = Release::prepare(&binary, runner.as_deref(), &destination, maintainer)?;
    let names = make_all(&release)?;
    write_checksums(&release.out, &names)?;
    for name in names {
        let megabytes = files::size(&release.out.join(&name))? as f64 / 1e6;
        print_line(&format!("{megabytes:>7.1} MB  {}", out.join(name).display()));
    }
    Ok(true)
}

/// Runs the makers side by side, since three of them compress the programs. Returns the sorted names.
fn make_all(release: &Release) -> Result<Vec<String>, Error> {
    let results = std::thread::scope(|scope| {
        let threads = MAKERS.map(|make| scope.spawn(move || make(release)));
        threads.map(|thread| thread.join().expect("a maker does not panic"))
    });
    let mut names = results.into_iter().collect::<Result<Vec<_>, _>>()?.concat();
    names.sort();
    Ok(names)
}

fn tarballs(release: &Release) -> Result<Vec<String>, Error> {
    let ending = format!("{}-{}-linux", release.version, release.architecture.machine);
    let mut names = vec![tarball(release, &release.prefix(), &format!("vigil-{ending}"))?];
    if let Some(runner) = &release.runner {
        // With a hyphen for the underscore, the install.sh of earlier releases would take it for Vigil's own archive.
        names.push(tarball(release, &runner.prefix, &format!("{}_{ending}", runner::NAME))?);
    }
    Ok(names)
}

fn tarball(release: &Release, prefix: &Path, folder: &str) -> Result<String, Error> {
    let root = release.scratch("tarball");
    files::copy_tree(prefix, &root.join(folder))?;
    let name = format!("{folder}.tar.gz");
    let mut tar = files::tar(&root, release.epoch, files::ROOT);
    cargo::output(
        tar.args(["--create", "--use-compress-program=gzip -n", "--file"]).arg(release.out.join(&name)).arg(folder),
    )?;
    Ok(name)
}

fn wheel(release: &Release) -> Result<Vec<String>, Error> {
    let directory = release.scratch("wheel");
    let mut pip = Command::new("python3");
    pip.args(["-m", "pip", "wheel", "--quiet", "--disable-pip-version-check", "--no-deps", "./sdk/python"]);
    pip.arg("--wheel-dir").arg(&directory).env("SOURCE_DATE_EPOCH", release.epoch.to_string());
    cargo::output(&mut pip)?;
    let wheel = files::below(&directory)?.pop().ok_or_else(|| Error::Unfit("pip made no wheel".to_owned()))?;
    files::copy(&directory.join(&wheel), &release.out.join(&wheel), files::PLAIN)?;
    Ok(vec![wheel.display().to_string()])
}

fn installer(release: &Release) -> Result<Vec<String>, Error> {
    let name = "install.sh";
    files::copy(Path::new(name), &release.out.join(name), files::EXECUTABLE)?;
    Ok(vec![name.to_owned()])
}

fn write_checksums(out: &Path, names: &[String]) -> Result<(), Error> {
    let sums = cargo::output(Command::new("sha256sum").args(names).current_dir(out))?;
    let path = out.join("SHA256SUMS");
    fs::write(&path, sums).map_err(Error::file(path))
}
