//! Loads the sensor's file, and the command `check`.

use std::fs;
use std::io::Write;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use vigil_host::{SensorSettings, Subject};
use vigil_model::tree::{Content, Fault, Node, Options, Place};

const USUAL_PATH: &str = "/etc/vigil/sensor.yaml";
const STICKY: u32 = 0o1000;
const WRITABLE_BY_OTHERS: u32 = 0o022;

/// Returns `None` if the defaults apply.
pub(crate) fn path(given: Option<PathBuf>) -> Option<PathBuf> {
    given.or_else(|| Some(PathBuf::from(USUAL_PATH)).filter(|usual| usual.try_exists().unwrap_or(true)))
}

/// Whoever can change the file can learn the hash of any file on the host, so that must be root alone.
pub(crate) fn load_trusted(path: Option<&Path>) -> Result<SensorSettings> {
    let Some(path) = path else { return load(None) };
    let real = fs::canonicalize(path).with_context(|| format!("cannot open {}", path.display()))?;
    // In a user namespace, the real root has another number.
    let owners = [0, rustix::process::geteuid().as_raw(), fs::metadata("/")?.uid()];
    for part in real.ancestors().chain(std::path::absolute(path)?.ancestors()) {
        let facts = fs::symlink_metadata(part)?;
        let is_guarded = facts.is_symlink() || (facts.is_dir() && facts.mode() & STICKY != 0);
        let is_safe = owners.contains(&facts.uid()) && (is_guarded || facts.mode() & WRITABLE_BY_OTHERS == 0);
        ensure!(is_safe, "{} must belong to root, and be writable only by root", part.display());
    }
    load(Some(path))
}

fn load(path: Option<&Path>) -> Result<SensorSettings> {
    let name = path.unwrap_or(Path::new(USUAL_PATH)).display();
    let text = path.map(fs::read_to_string).transpose().with_context(|| format!("cannot read {name}"))?;
    let (root, mut faults) = vigil_yaml::read(&text.unwrap_or_default());
    let root = root.unwrap_or(Node { at: Place { line: 1, column: 1 }, content: Content::Nothing });
    let mut options = Options::of(&root, "settings", &mut faults);
    let settings = SensorSettings::read(&mut options);
    options.finish();
    let line = |Fault { at, message }: &Fault| format!("{name}:{}:{}: {message}", at.line, at.column);
    ensure!(faults.is_empty(), "{}", faults.iter().map(line).collect::<Vec<_>>().join("\n"));
    Ok(settings)
}

pub(crate) fn check(path: Option<&Path>) -> Result<()> {
    let SensorSettings { scope, socket, .. } = load(path)?;
    let subjects: Vec<&str> = scope.collect.iter().map(|subject| subject.name()).collect();
    let mut out = std::io::stdout();
    writeln!(out, "collect  {}", subjects.join(", "))?;
    if scope.collect.contains(&Subject::Files) {
        writeln!(out, "watch    {}", scope.watch.join(", "))?;
    }
    Ok(writeln!(out, "socket   {socket}")?)
}
