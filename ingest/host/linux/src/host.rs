//! Finds the host's files, also from inside a container, and knows its name and its users.

use std::fs::{self, File, Metadata};
use std::io::{self, Read};
use std::os::fd::AsRawFd;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use parking_lot::Mutex;
use vigil_host::files::Version;
use vigil_host::limits::PROC_FILE_BYTES_MAX;
use vigil_host::{Gap, Subject, User, Users};

/// What a user namespace shows for every user outside it.
const OVERFLOW_USER: u32 = 65534;
const CAP_SYS_PTRACE: u64 = 1 << 19;

pub struct Host {
    root: PathBuf,
    /// Whether this process is in a user namespace, as with systemd's `PrivateUsers`.
    hides_users: bool,
    /// With the version of `/etc/passwd`.
    users: Mutex<(Version, Users)>,
}

impl Host {
    /// `root` is where the host's file system is mounted.
    pub fn at(root: Option<&str>) -> Host {
        let root = root.unwrap_or("/");
        let map = fs::read_to_string("/proc/self/uid_map");
        Host {
            root: fs::canonicalize(root).unwrap_or_else(|_| root.into()),
            hides_users: map.is_ok_and(|map| !map.contains(&u32::MAX.to_string())),
            users: Mutex::default(),
        }
    }

    pub fn name(&self) -> String {
        // A container has a name of its own, which the kernel also shows in the host's `/proc`.
        let configured = self.is_mounted().then(|| fs::read_to_string(self.path("/etc/hostname")).ok()).flatten();
        let configured = configured.map(|name| name.trim().to_owned()).filter(|name| !name.is_empty());
        configured.unwrap_or_else(|| rustix::system::uname().nodename().to_string_lossy().into_owned())
    }

    /// Returns the gap of a process that would take its container for the host.
    pub fn container_gap() -> Option<Gap> {
        let has_marker = ["/.dockerenv", "/run/.containerenv"].iter().any(|marker| Path::new(marker).is_file());
        let is_contained = has_marker || std::env::var_os("KUBERNETES_SERVICE_HOST").is_some();
        let detail = "this is a container, so its own processes, network and files are seen, not the host's";
        let fix = "mount the host's / at /host and set `root: /host`, or set `root: /` if the container is meant";
        is_contained.then(|| Gap::new(Subject::Metrics, detail, fix))
    }

    /// Whether this process may see the programs and open files of other users' processes.
    pub(crate) fn may_inspect_others(&self) -> bool {
        let status = fs::read_to_string("/proc/self/status").unwrap_or_default();
        let effective = status.lines().find_map(|line| u64::from_str_radix(line.strip_prefix("CapEff:\t")?, 16).ok());
        !self.hides_users && effective.is_some_and(|capabilities| capabilities & CAP_SYS_PTRACE != 0)
    }

    /// Returns what the sandbox of a service keeps from a watcher of these paths.
    pub(crate) fn sandbox_gaps(&self, watch: &[PathBuf]) -> Vec<Gap> {
        let is_temporary = |path: &PathBuf| path.starts_with("/tmp") || path.starts_with("/var/tmp");
        let mounts = fs::read_to_string("/proc/self/mountinfo").unwrap_or_default();
        let has_private_tmp = !self.is_mounted() && mounts.contains("/systemd-private-");
        let gaps = [
            (has_private_tmp && watch.iter().any(is_temporary), "the host's /tmp and /var/tmp are hidden"),
            (self.hides_users, "the owners of other users' files are unknown"),
        ];
        gaps.into_iter()
            .filter(|(applies, _)| *applies)
            .map(|(_, text)| Gap::unprivileged(Subject::Files, text))
            .collect()
    }

    fn is_mounted(&self) -> bool {
        self.root != Path::new("/")
    }

    pub(crate) fn root(&self) -> &Path {
        &self.root
    }

    /// Returns where this process finds a path of the host.
    pub(crate) fn path(&self, path: impl AsRef<Path>) -> PathBuf {
        let path = path.as_ref();
        self.root.join(path.strip_prefix("/").unwrap_or(path))
    }

    pub(crate) fn proc_path(&self, name: &str) -> PathBuf {
        // `/proc/net` shows the network of whoever reads it.
        let is_of_process_1 = self.is_mounted() && name.starts_with("net/");
        self.root.join(if is_of_process_1 { "proc/1" } else { "proc" }).join(name)
    }

    pub(crate) fn read_proc(&self, name: &str) -> io::Result<String> {
        let bytes = read_start(&self.proc_path(name), PROC_FILE_BYTES_MAX)?;
        if bytes.len() as u64 == PROC_FILE_BYTES_MAX {
            return Err(io::ErrorKind::FileTooLarge.into());
        }
        Ok(String::from_utf8(bytes).unwrap_or_else(|error| String::from_utf8_lossy(error.as_bytes()).into_owned()))
    }

    /// Describes a file of `/proc` that cannot be read.
    pub(crate) fn proc_gap(&self, subject: Subject, name: &str, error: &io::Error) -> Gap {
        let detail = format!("cannot read {}: {error}", self.proc_path(name).display());
        let fix = match self.is_mounted() {
            true => "mount the host's / at `root`, together with its /proc",
            false => "if the service has ProcSubset=pid, set ProcSubset=all",
        };
        Gap::new(subject, detail, fix)
    }

    /// Returns the numbers of all visible processes.
    pub(crate) fn pids(&self) -> io::Result<Vec<u32>> {
        let entries = fs::read_dir(self.proc_path(""))?.flatten();
        Ok(entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok()).collect())
    }

    /// Returns `None` for a user whom this process cannot identify.
    pub(crate) fn user(&self, id: u32) -> Option<User> {
        if self.hides_users && id == OVERFLOW_USER {
            return None;
        }
        let path = self.path("/etc/passwd");
        let current = fs::metadata(&path).map(|metadata| version(&metadata)).unwrap_or_default();
        let mut users = self.users.lock();
        if users.0 != current {
            *users = (current, Users::parse(&String::from_utf8_lossy(&fs::read(path).unwrap_or_default())));
        }
        Some(users.1.by_id(id))
    }
}

/// Reads at most `limit` bytes.
pub(crate) fn read_start(path: &Path, limit: u64) -> io::Result<Vec<u8>> {
    // Files of `/proc` have no size, and an empty buffer would be filled in many small reads.
    let mut bytes = Vec::with_capacity(4096);
    File::open(path)?.take(limit).read_to_end(&mut bytes)?;
    Ok(bytes)
}

pub(crate) fn version(metadata: &Metadata) -> Version {
    let changed = metadata.ctime().saturating_mul(1_000_000_000).saturating_add(metadata.ctime_nsec());
    Version { inode: metadata.ino(), size: metadata.size(), changed }
}

/// Returns a path that leads to an open file, wherever that has been moved.
pub(crate) fn path_of_open(file: &File) -> PathBuf {
    format!("/proc/self/fd/{}", file.as_raw_fd()).into()
}
