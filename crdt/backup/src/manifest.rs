//! The manifest of a backup: `manifest.json`, and a file with its hash.
//!
//! The manifest lists every file with its BLAKE3 hash, the logs with their ends, and the known erasure requests.
//! The node signs the hash of the manifest's text, in which the digits of the signature are zeros. The signature is no
//! file of its own, because earlier releases take a file that is not listed for damage.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;

use data_encoding::HEXLOWER;
use ed25519_dalek::{Signature, Signer, SigningKey, VerifyingKey};
use serde::{Deserialize, Serialize};
use vigil_backend::KnownErasure;
use vigil_crdt::LogHead;
use vigil_fate::floor;
use vigil_model::{Class, ClassSet, Hash, NodeId};

use crate::{BackupError, Extent};

/// File name of the manifest.
pub(crate) const FILE: &str = "manifest.json";
/// File that holds the manifest's BLAKE3 hash, in hex.
pub(crate) const HASH_FILE: &str = "manifest.blake3";
/// The format version that this program writes and reads.
const FORMAT: u32 = 1;
/// Maximum size of a manifest, enough for about a million files.
pub(crate) const BYTES_MAX: u64 = 128 << 20;
const SIGNATURE_DOMAIN: &str = "vigil backup manifest v1";

/// Describes the contents of a backup.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Manifest {
    /// Format version of the backup.
    pub format: u32,
    /// Version of the program that created it.
    pub version: String,
    /// Start time, RFC 3339.
    pub made: String,
    /// The node's public key.
    pub node: String,
    /// The signature by that key, in hex, which [`Manifest::parse`] has checked. Earlier releases did not sign.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub signature: Option<String>,
    /// The node's name.
    pub name: String,
    /// The node's cluster id.
    pub cluster: String,
    /// Whether the backup includes the node's secret key.
    pub identity: bool,
    /// Lower bound for the last local sequence number in the backup.
    #[serde(rename = "arrival")]
    pub local_seq: u64,
    /// Lower bound for the number of events, of all classes.
    pub events: u64,
    /// Lower bound for the end of each log.
    pub logs: Vec<LogEnd>,
    /// What it lacks of the cluster's events. Earlier releases did not record that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub extent: Option<Extent>,
    /// The erasure requests that the node knew of.
    #[serde(default)]
    pub erasures: Vec<KnownErasure>,
    /// Set if the log was already damaged when it was copied.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub damage: Option<String>,
    /// All files except the manifest, sorted by path.
    pub files: Vec<FileRow>,
}

/// The end of a log.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogEnd {
    pub log: String,
    /// Number of blocks.
    pub blocks: u64,
    /// Hash of the last header.
    pub hash: String,
    /// Blocks whose bodies had not been replicated yet, by class.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub missing: BTreeMap<String, Vec<Range<u64>>>,
    /// The seq below which bodies had been dropped from disk, by class. Earlier releases did not record it.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub floors: BTreeMap<String, u64>,
}

impl LogEnd {
    /// Describes a locally stored log.
    pub fn of(head: &LogHead) -> LogEnd {
        let above_floor =
            |class: Class| vigil_model::ranges::clip(&head.absent_seqs(class), floor(head, class)..u64::MAX);
        let gaps = |class: Class| (class.to_string(), above_floor(class));
        let missing = ClassSet::ALL.iter().map(gaps).filter(|(_, gaps)| !gaps.is_empty()).collect();
        let floors = head.dropped.iter().map(|(class, dropped)| (class.to_string(), dropped.floor)).collect();
        LogEnd { log: head.log.to_string(), blocks: head.seq + 1, hash: head.hash.to_hex(), missing, floors }
    }

    /// Returns the blocks whose bodies of a class are in the backup.
    pub fn bodies(&self, class: Class) -> Vec<Range<u64>> {
        let mut whole = Vec::new();
        let mut from = self.floors.get(&class.to_string()).copied().unwrap_or(0);
        for gap in self.missing.get(&class.to_string()).into_iter().flatten() {
            whole.push(from..gap.start);
            from = from.max(gap.end);
        }
        whole.push(from..self.blocks);
        whole.retain(|range| !range.is_empty());
        whole
    }
}

/// A file in a backup.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileRow {
    /// Path relative to the backup.
    pub path: String,
    pub bytes: u64,
    /// BLAKE3 hash, in hex.
    pub blake3: String,
}

impl Manifest {
    /// Creates a manifest without files, for this program version.
    pub fn new(made: String) -> Manifest {
        Manifest { format: FORMAT, version: env!("CARGO_PKG_VERSION").to_owned(), made, ..Manifest::default() }
    }

    /// Returns the total size of all files.
    pub fn bytes(&self) -> u64 {
        self.files.iter().map(|file| file.bytes).sum()
    }

    /// Returns whether the manifest lists `path`.
    pub fn has(&self, path: &str) -> bool {
        self.files.iter().any(|file| file.path == path)
    }

    /// Returns the id of the node that has signed the manifest, if it is signed.
    pub fn signer(&self) -> Option<&str> {
        self.signature.as_ref().map(|_| self.node.as_str())
    }

    fn text(&self) -> String {
        serde_json::to_string_pretty(self).expect("plain data") + "\n"
    }

    /// Signs the manifest. Returns the names and texts of its two files, in the order in which they must be written.
    pub(crate) fn sign(&mut self, key: &SigningKey) -> [(&'static str, String); 2] {
        self.signature = Some(blank_signature());
        let signature = key.sign(&Hash::of(SIGNATURE_DOMAIN, self.text().as_bytes()).0);
        self.signature = Some(HEXLOWER.encode(&signature.to_bytes()));
        let text = self.text();
        let hash = Hash(*blake3::hash(text.as_bytes()).as_bytes()).to_hex() + "\n";
        [(HASH_FILE, hash), (FILE, text)]
    }

    /// Parses the text of the manifest of the backup `dir`. Verifies its hash, and its signature if it has one.
    pub(crate) fn parse(dir: &Path, text: &[u8], hash: &[u8]) -> Result<Manifest, BackupError> {
        let wrong = |why: String| BackupError::Manifest { path: dir.join(FILE), why };
        if text.len() as u64 > BYTES_MAX {
            return Err(wrong("it is too long".to_owned()));
        }
        if Hash::from_hex(String::from_utf8_lossy(hash).trim()) != Some(Hash(*blake3::hash(text).as_bytes())) {
            return Err(wrong(format!("its hash is not the one in {HASH_FILE}")));
        }
        let manifest: Manifest = serde_json::from_slice(text).map_err(|error| wrong(error.to_string()))?;
        match manifest.format {
            FORMAT if manifest.signature.as_ref().is_some_and(|it| !is_signed(text, &manifest.node, it)) => {
                Err(wrong("it was changed after its node signed it".to_owned()))
            }
            FORMAT => Ok(manifest),
            other => Err(wrong(format!("it has format {other}, this program knows {FORMAT}; use a newer vigil"))),
        }
    }
}

fn blank_signature() -> String {
    "00".repeat(Signature::BYTE_SIZE)
}

/// Checks the text as it is stored, which may have fields that this release does not know.
fn is_signed(text: &[u8], node: &str, signature: &str) -> bool {
    let key = NodeId::parse(node).and_then(|node| VerifyingKey::from_bytes(&node.0).ok());
    let parsed = HEXLOWER.decode(signature.as_bytes()).ok().and_then(|bytes| Signature::from_slice(&bytes).ok());
    let (Some(key), Some(parsed), Ok(text)) = (key, parsed, std::str::from_utf8(text)) else { return false };
    let signed = text.replacen(signature, &blank_signature(), 1);
    key.verify_strict(&Hash::of(SIGNATURE_DOMAIN, signed.as_bytes()).0, &parsed).is_ok()
}
