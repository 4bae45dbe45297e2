//! Blocks domains with marked lines in a hosts file, a file of dnsmasq, or a response policy zone. Other lines stay.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{ErrorKind, Write};
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::time::{Duration, UNIX_EPOCH};

use anyhow::{Context, Result, bail, ensure};
use vigil_actions::RefusalKind;
use vigil_actions::executor::{Change, Target};
use vigil_actions::settings::{DomainFormat, DomainList};

use super::{Step, command};
use crate::files::{self, if_present};

const MARK: &str = "blocked by vigil";
const ZONE_START: &str = "@ 60 SOA localhost. vigil.localhost. ";
/// In a zone, `*.` and the zone's own name are added to a domain. One overlong name would invalidate the whole zone.
const ZONE_DOMAIN_BYTES_MAX: usize = 200;
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(1);

pub(super) fn check_ready(list: &DomainList) -> Result<()> {
    command::check_trusted(&list.reload)?;
    read(list).map(drop)
}

pub(super) fn inspect(domain: &str, list: &DomainList) -> Result<Target> {
    command::check_trusted(&list.reload)?;
    let (_, text) = read(list)?;
    let names_domain = |line: &str| {
        let entry = line.split('#').next().unwrap_or_default();
        !line.ends_with(MARK) && entry.split_whitespace().any(|name| name.eq_ignore_ascii_case(domain))
    };
    if list.format == DomainFormat::Hosts && text.lines().any(names_domain) {
        bail!(RefusalKind::Protected.because(format!("{domain} cannot be blocked: {} gives it an address", list.file)));
    }
    if list.format == DomainFormat::Rpz && domain.len() > ZONE_DOMAIN_BYTES_MAX {
        bail!(RefusalKind::Invalid.because(format!("a zone takes domains of at most {ZONE_DOMAIN_BYTES_MAX} bytes")));
    }
    Ok(Target::Domain(list.clone()))
}

pub(super) fn perform(step: Step, list: &DomainList, changes: &[Change]) -> Result<Vec<bool>> {
    let entries: Vec<Vec<String>> = changes.iter().map(|change| lines(list.format, &change.action.target())).collect();
    if step != Step::Verify {
        let (path, old) = read(list)?;
        let mut new = edit(&old, step, entries.iter().flatten().map(String::as_str).collect());
        if list.format == DomainFormat::Rpz {
            new = with_next_serial(&new);
        }
        if new != old {
            write(&path, &new).with_context(|| format!("cannot write {}", list.file))?;
        }
        // Also if the file was right already: the last attempt may have ended just before this.
        if !list.reload.is_empty() {
            command::program(&list.reload, command::TOOL_TIMEOUT)?;
        }
    }
    let (_, text) = read(list)?;
    let present: BTreeSet<&str> = text.lines().collect();
    Ok(entries.iter().map(|lines| lines.iter().all(|line| present.contains(line.as_str()))).collect())
}

pub(super) fn resolves(domain: &str) -> bool {
    let answer = command::tool_with(&["getent", "hosts", "--", domain], "", LOOKUP_TIMEOUT).unwrap_or_default();
    let mut addresses = answer.lines().filter_map(|line| line.split_whitespace().next()?.parse::<IpAddr>().ok());
    addresses.any(|address| !address.is_unspecified())
}

fn lines(format: DomainFormat, domain: &str) -> Vec<String> {
    match format {
        DomainFormat::Hosts => vec![format!("0.0.0.0 {domain} # {MARK}"), format!(":: {domain} # {MARK}")],
        DomainFormat::Dnsmasq => vec![format!("address=/{domain}/ # {MARK}")],
        DomainFormat::Rpz => vec![format!("{domain} 60 CNAME . ; {MARK}"), format!("*.{domain} 60 CNAME . ; {MARK}")],
    }
}

fn edit(old: &str, step: Step, lines: BTreeSet<&str>) -> String {
    let mut text: String = old.split_inclusive('\n').filter(|line| !lines.contains(line.trim_end())).collect();
    if step == Step::Apply {
        if !text.is_empty() && !text.ends_with('\n') {
            text.push('\n');
        }
        text.extend(lines.into_iter().flat_map(|line| [line, "\n"]));
    }
    text
}

fn with_next_serial(zone: &str) -> String {
    let now = UNIX_EPOCH.elapsed().unwrap_or_default().as_secs() as u32;
    match zone.strip_prefix(ZONE_START).and_then(|rest| rest.split_once(' ')) {
        Some((serial, rest)) => {
            format!("{ZONE_START}{} {rest}", serial.parse().map_or(now, |serial: u32| serial.wrapping_add(1)))
        }
        None => format!("{ZONE_START}{now} 3600 600 86400 60\n@ 60 NS localhost.\n{zone}"),
    }
}

/// Returns the file's real path and its text, which is empty if it does not exist yet.
fn read(list: &DomainList) -> Result<(PathBuf, String)> {
    let path = Path::new(&list.file);
    let Some(real) = if_present(fs::canonicalize(path))? else {
        files::check_trusted(path.parent().unwrap_or(path))?;
        return Ok((path.to_owned(), String::new()));
    };
    files::check_trusted(path)?;
    let text = fs::read_to_string(&real).with_context(|| format!("cannot read {}", list.file))?;
    let is_foreign_zone = list.format == DomainFormat::Rpz && !text.is_empty() && !text.starts_with(ZONE_START);
    ensure!(!is_foreign_zone, "{} is a zone that Vigil did not write; name a new or empty file", list.file);
    Ok((real, text))
}

fn write(path: &Path, text: &str) -> std::io::Result<()> {
    match files::replace(path, 0o644, |file| file.write_all(text.as_bytes())) {
        // In a container, /etc/hosts is a mount point, which can only be changed in place.
        Err(error) if matches!(error.kind(), ErrorKind::ResourceBusy | ErrorKind::ReadOnlyFilesystem) => {
            let mut file = File::options().write(true).open(path)?;
            file.write_all(text.as_bytes())?;
            file.set_len(text.len() as u64)?;
            file.sync_all()
        }
        other => other,
    }
}
