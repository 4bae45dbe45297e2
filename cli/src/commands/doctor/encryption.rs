//! Names the places in which an encrypted node leaves events readable.

use std::path::Path;

use vigil_backend::{LakeStatus, RebuildStatus, Status, TierStatus};
use vigil_client::Client;

use super::Finding;

const CHECK: &str = "encryption";

/// Returns nothing for a node without encryption.
pub(super) fn check(client: &Client, status: &Status) -> Vec<Finding> {
    if matches!(status.storage.encryption.as_str(), "" | "off") {
        return Vec::new();
    }
    let mut readable = Vec::new();
    if let Ok(archive) = client.fetch_json::<TierStatus>("/v1/archive", &[])
        && !archive.to.is_empty()
    {
        readable.push(format!("cold storage ({})", archive.to));
    }
    if let Ok(lake) = client.fetch_json::<LakeStatus>("/v1/lake", &[])
        && !lake.to.is_empty()
    {
        readable.push(format!("the lake ({})", lake.to));
    }
    let mut findings = Vec::new();
    if !readable.is_empty() {
        let detail = format!("events are readable without this node's key in {}", readable.join(" and "));
        findings.push(Finding::warning(CHECK, detail, "encrypt the bucket or file system, and limit who may read it"));
    }
    if client.is_local()
        && let Ok(rebuild) = client.fetch_json::<RebuildStatus>("/v1/rebuild", &[])
        && Path::new(&rebuild.saved_to).is_dir()
    {
        let detail = format!("a rebuild has saved events unencrypted in {}", rebuild.saved_to);
        findings.push(Finding::warning(CHECK, detail, "load them with `vigil ingest`, and delete the directory"));
    }
    findings
}
