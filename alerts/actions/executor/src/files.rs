//! Files as a privileged program must treat them: checked before they are believed, and replaced atomically.

use std::ffi::OsStr;
use std::fs::{self, File, Permissions};
use std::io::{self, ErrorKind, Read, Write};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{MetadataExt, PermissionsExt, fchown};
use std::path::Path;

use anyhow::{Context, Result, ensure};
use data_encoding::HEXLOWER;
use rustix::fs::{XattrFlags, fgetxattr, flistxattr, fsetxattr};
use rustix::io::Errno;
use sha2::{Digest, Sha256};
use vigil_actions::limits::FILE_BYTES_MAX;
use vigil_os::Durability;

const WRITABLE_BY_OTHERS: u32 = 0o022;
const STICKY: u32 = 0o1000;
/// The kernel's limit for the value of an extended attribute, and for the list of their names.
const ATTRIBUTE_BYTES_MAX: usize = 65_536;

/// The names and values of extended attributes, which hold access lists, capabilities and SELinux labels.
pub(crate) type Attributes = Vec<(Vec<u8>, Vec<u8>)>;

/// Fails if another user could change the file, or put another in its place.
pub(crate) fn check_trusted(path: &Path) -> Result<()> {
    let real = fs::canonicalize(path).with_context(|| format!("cannot open {}", path.display()))?;
    // In a user namespace, the real root has another number.
    let owners = [0, rustix::process::geteuid().as_raw(), fs::metadata("/")?.uid()];
    for part in real.ancestors().chain(std::path::absolute(path)?.ancestors()) {
        let facts = fs::symlink_metadata(part)?;
        let name = part.display();
        ensure!(owners.contains(&facts.uid()), "{name} must belong to root, not to uid {}", facts.uid());
        // In a sticky directory, such as /tmp, only an entry's owner can replace it.
        let is_guarded = facts.is_symlink() || (part != real && facts.is_dir() && facts.mode() & STICKY != 0);
        ensure!(is_guarded || facts.mode() & WRITABLE_BY_OTHERS == 0, "{name} must be writable only by root");
    }
    Ok(())
}

/// Turns "not found" into `None`.
pub(crate) fn if_present<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        other => other.map(Some),
    }
}

/// Reads a system file, in which a missing file says the same as an empty one.
pub(crate) fn read_or_empty(path: impl AsRef<Path>) -> Result<String> {
    let path = path.as_ref();
    let bytes = if_present(fs::read(path)).with_context(|| format!("cannot read {}", path.display()))?;
    Ok(String::from_utf8_lossy(&bytes.unwrap_or_default()).into_owned())
}

/// Writes a file atomically and durably. It keeps the owner, mode and attributes of the file that it replaces.
pub(crate) fn replace(path: &Path, new_mode: u32, fill: impl FnOnce(&mut File) -> io::Result<()>) -> io::Result<()> {
    // Resolvers that read a whole directory skip hidden files.
    let pending = path.with_file_name(format!(".{}.vigil", path.file_name().unwrap_or_default().display()));
    let prepare = |file: &mut File| {
        fill(file)?;
        let Some(old) = if_present(File::open(path))? else {
            return file.set_permissions(Permissions::from_mode(new_mode));
        };
        let facts = old.metadata()?;
        set_access(file, facts.uid(), facts.gid(), facts.mode(), &attributes(&old)?)
    };
    vigil_os::replace_through(path, &pending, vigil_os::PRIVATE, Durability::Durable, prepare).map(drop)
}

pub(crate) fn attributes(file: &File) -> io::Result<Attributes> {
    let mut names = vec![0_u8; ATTRIBUTE_BYTES_MAX];
    let length = match flistxattr(file, &mut names[..]) {
        Err(Errno::NOTSUP) => 0,
        other => other?,
    };
    let mut value = vec![0_u8; ATTRIBUTE_BYTES_MAX];
    let mut attributes = Vec::new();
    for name in names[..length].split(|byte| *byte == 0).filter(|name| !name.is_empty()) {
        let length = fgetxattr(file, OsStr::from_bytes(name), &mut value[..])?;
        attributes.push((name.to_vec(), value[..length].to_vec()));
    }
    Ok(attributes)
}

/// The owner comes first, since changing it clears the set-user-id bit and capabilities.
pub(crate) fn set_access(file: &File, uid: u32, gid: u32, mode: u32, attributes: &Attributes) -> io::Result<()> {
    fchown(file, Some(uid), Some(gid))?;
    for (name, value) in attributes {
        fsetxattr(file, OsStr::from_bytes(name), value, XattrFlags::empty())?;
    }
    file.set_permissions(Permissions::from_mode(mode))
}

/// Copies the rest of a file, and returns the SHA-256 hash of what it copied.
pub(crate) fn copy_and_hash(from: &File, to: &mut impl Write) -> io::Result<String> {
    let too_large = || io::Error::other(format!("the file is larger than {} GiB", FILE_BYTES_MAX >> 30));
    if from.metadata()?.len() > FILE_BYTES_MAX {
        return Err(too_large());
    }
    let mut from = from.take(FILE_BYTES_MAX + 1);
    let mut hasher = Sha256::new();
    let mut buffer = vec![0; 1 << 16];
    loop {
        match from.read(&mut buffer)? {
            0 if from.limit() == 0 => return Err(too_large()),
            0 => return Ok(HEXLOWER.encode(&hasher.finalize())),
            length => {
                hasher.update(&buffer[..length]);
                to.write_all(&buffer[..length])?;
            }
        }
    }
}

pub(crate) fn hash(file: &File) -> io::Result<String> {
    copy_and_hash(file, &mut io::sink())
}
