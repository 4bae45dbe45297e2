//! The table of mounts (`/proc/PID/mountinfo`), and the metrics of file systems.

use std::collections::BTreeMap;

use super::Readings;
use crate::text::is_within;

/// File systems that store nothing, or are always full.
const PSEUDO_TYPES: &str = "autofs binfmt_misc bpf cgroup cgroup2 configfs debugfs devpts devtmpfs efivarfs erofs fusectl \
    hugetlbfs iso9660 mqueue nsfs overlay proc procfs pstore rpc_pipefs securityfs selinuxfs squashfs sysfs tracefs";
/// Mounts below these directories belong to the kernel, to containers, or to the credentials of services.
const FOREIGN: [&str; 8] = [
    "/dev",
    "/proc",
    "/sys",
    "/run/credentials/",
    "/run/containerd/",
    "/var/lib/docker/",
    "/var/lib/containers/storage/",
    "/var/lib/kubelet/pods/",
];

/// Whose table it is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum View {
    /// The same as that of process 1.
    Host,
    /// That of a service or container, which has mounts of its own, and may see the others as read-only.
    Sandbox,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mount {
    pub point: String,
    device: String,
    file_system_type: String,
    is_read_only: bool,
    /// The device's numbers, and the directory of the file system that is mounted.
    origin: (String, String),
}

/// What `statvfs` says, in bytes and inodes.
#[derive(Clone, Copy, Debug)]
pub struct Usage {
    pub size: f64,
    pub free: f64,
    pub available: f64,
    pub files: f64,
    pub files_free: f64,
}

/// Returns the mounts that have metrics, named as on the host whose file system is at `root`.
pub fn parse(text: &str, view: View, root: &str) -> Vec<Mount> {
    let all = text.lines().filter_map(|line| Mount::parse(line, view)?.below(root));
    // A later mount hides an earlier one at the same place.
    let visible: BTreeMap<String, Mount> = all.map(|mount| (mount.point.clone(), mount)).collect();
    let mounts: Vec<Mount> = visible.into_values().filter(Mount::stores_data).collect();
    let is_own = |mount: &Mount| view == View::Sandbox && mounts.iter().any(|whole| mount.is_part_of(whole));
    mounts.iter().filter(|mount| !is_own(mount)).cloned().collect()
}

/// Returns the mount points of `/etc/fstab` that systemd hides from this service, as `ProtectHome` does.
pub fn hidden(mountinfo: &str, fstab: &str) -> Vec<String> {
    let mounts = mountinfo.lines().filter_map(|line| Mount::parse(line, View::Sandbox));
    let covers: Vec<Mount> = mounts.filter(|mount| mount.origin.1.contains("/systemd/inaccessible/")).collect();
    let entries = fstab.lines().filter(|line| !line.trim_start().starts_with('#'));
    let points = entries.filter_map(|line| line.split_whitespace().nth(1)).map(unescape);
    points.filter(|point| covers.iter().any(|cover| is_within(point, &cover.point))).collect()
}

impl Mount {
    fn parse(line: &str, view: View) -> Option<Mount> {
        let (mount, file_system) = line.split_once(" - ")?;
        let [_, _, numbers, directory, point, options, ..] = mount.split(' ').collect::<Vec<_>>()[..] else {
            return None;
        };
        let [file_system_type, device, shared_options, ..] = file_system.split(' ').collect::<Vec<_>>()[..] else {
            return None;
        };
        let has_ro = |options: &str| options.split(',').any(|option| option == "ro");
        Some(Mount {
            point: unescape(point),
            device: unescape(device),
            file_system_type: file_system_type.to_owned(),
            is_read_only: has_ro(shared_options) || (view == View::Host && has_ro(options)),
            origin: (numbers.to_owned(), unescape(directory)),
        })
    }

    fn below(self, root: &str) -> Option<Mount> {
        let rest = self.point.strip_prefix(root).filter(|_| is_within(&self.point, root))?;
        Some(Mount { point: format!("/{}", rest.trim_start_matches('/')), ..self })
    }

    fn stores_data(&self) -> bool {
        // A trailing slash leaves the directory itself in, which is often a disk of its own.
        let is_foreign = |directory: &&str| is_within(&self.point, directory) && self.point.len() >= directory.len();
        !PSEUDO_TYPES.split(' ').any(|pseudo| pseudo == self.file_system_type) && !FOREIGN.iter().any(is_foreign)
    }

    /// Whether it only shows a directory of another mount again.
    fn is_part_of(&self, whole: &Mount) -> bool {
        let ((numbers, directory), (whole_numbers, whole_directory)) = (&self.origin, &whole.origin);
        numbers == whole_numbers && directory != whole_directory && is_within(directory, whole_directory)
    }

    /// `usage` is `None` if the file system has failed or not answered.
    pub fn add_readings(&self, usage: Option<Usage>, out: &mut Readings) {
        let labels = [("device", &*self.device), ("fstype", &*self.file_system_type), ("mountpoint", &*self.point)];
        out.add("filesystem_device_error", &labels, f64::from(usage.is_none()));
        out.add("filesystem_readonly", &labels, f64::from(self.is_read_only));
        let Some(usage) = usage else { return };
        out.add("filesystem_size_bytes", &labels, usage.size);
        out.add("filesystem_free_bytes", &labels, usage.free);
        out.add("filesystem_avail_bytes", &labels, usage.available);
        out.add("filesystem_files", &labels, usage.files);
        out.add("filesystem_files_free", &labels, usage.files_free);
    }
}

fn unescape(text: &str) -> String {
    text.replace("\\040", " ").replace("\\011", "\t").replace("\\012", "\n").replace("\\134", "\\")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The table of a service with `ProtectSystem=strict`, `ProtectHome` and `PrivateTmp`.
    const SERVICE: &str = "\
        1 0 8:1 / / ro,relatime shared:1 - ext4 /dev/sda1 rw\n\
        2 1 0:5 / /proc rw - proc proc rw\n\
        3 1 0:9 / /run ro - tmpfs tmpfs rw\n\
        4 1 0:9 /systemd/inaccessible/dir /home ro - tmpfs tmpfs rw\n\
        5 1 8:1 /tmp/systemd-private-1/tmp /tmp rw - ext4 /dev/sda1 rw\n\
        6 1 8:2 / /mnt/a\\040b ro - ext4 /dev/sda2 ro\n\
        7 1 8:3 / /var/lib/docker ro - xfs /dev/sda3 rw\n\
        8 7 0:7 / /var/lib/docker/containers/1/shm ro - tmpfs shm rw\n";

    #[test]
    fn a_sandbox_neither_adds_file_systems_nor_makes_them_read_only() {
        let mounts = parse(SERVICE, View::Sandbox, "/");
        let seen: Vec<(&str, bool)> = mounts.iter().map(|mount| (&*mount.point, mount.is_read_only)).collect();
        assert_eq!(seen, [("/", false), ("/mnt/a b", true), ("/run", false), ("/var/lib/docker", false)]);
        assert!(parse(SERVICE, View::Host, "/")[0].is_read_only);
        assert_eq!(parse(SERVICE, View::Sandbox, "/mnt")[0].point, "/a b");
    }

    #[test]
    fn file_systems_behind_a_cover_are_named() {
        assert_eq!(hidden(SERVICE, "# a /home/b\n/dev/sda1 / ext4\n/dev/sda4 /home ext4\n"), ["/home"]);
    }
}
