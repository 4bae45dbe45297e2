//! Names the places in which events are readable although the node or its cold storage is encrypted.

use std::path::Path;

use vigil_backend::{LakeStatus, RebuildStatus, Status, TierStatus};
use vigil_client::Client;

use super::Finding;

const CHECK: &str = "encryption";
const PROTECT_STORE: &str = "encrypt the bucket or file system, and limit who may read it";

/// Returns nothing if neither is encrypted.
pub(super) fn check(client: &Client, status: &Status) -> Vec<Finding> {
    let is_node_encrypted = !matches!(status.storage.encryption.as_str(), "" | "off");
    let archive = client.fetch_json::<TierStatus>("/v1/archive", &[]).unwrap_or_default();
    if !is_node_encrypted && archive.encryption.is_none() {
        return Vec::new();
    }
    let mut findings = Vec::new();
    if !archive.to.is_empty() {
        findings.push(cold_storage(&archive));
    }
    if let Ok(lake) = client.fetch_json::<LakeStatus>("/v1/lake", &[])
        && !lake.to.is_empty()
    {
        let detail = format!("the lake ({}) is not encrypted, so that other engines can read it", lake.to);
        findings.push(Finding::warning(CHECK, detail, PROTECT_STORE));
    }
    if is_node_encrypted
        && client.is_local()
        && let Ok(rebuild) = client.fetch_json::<RebuildStatus>("/v1/rebuild", &[])
        && Path::new(&rebuild.saved_to).is_dir()
    {
        let detail = format!("a rebuild has saved events unencrypted in {}", rebuild.saved_to);
        findings.push(Finding::warning(CHECK, detail, "load them with `vigil ingest`, and delete the directory"));
    }
    findings
}

/// Judges this node's cold storage, which must be set up.
pub(super) fn cold_storage(archive: &TierStatus) -> Finding {
    let place = format!("cold storage ({})", archive.to);
    let Some(encryption) = &archive.encryption else {
        let detail = format!("events are readable without this node's key in {place}");
        return Finding::warning(CHECK, detail, "run `vigil archive encrypt --recovery-key FILE`");
    };
    match encryption.plain_objects {
        Some(0) => Finding::ok(CHECK, format!("all listed objects in {place} are encrypted")),
        Some(plain) => {
            let detail = format!("new objects in {place} are encrypted; still unencrypted: {plain}");
            Finding::warning(CHECK, detail, format!("until they expire, {PROTECT_STORE}"))
        }
        None => {
            let detail = format!("new objects in {place} are encrypted; the unencrypted ones are not counted yet");
            Finding::unchecked(CHECK, detail, "see `vigil archive status`")
        }
    }
}
