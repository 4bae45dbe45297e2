//! What a node tells about its own hardening, for `vigil doctor --security`.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The facts about one node that the hardening checklist asks for.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, Eq, JsonSchema)]
#[serde(default)]
pub struct SecurityStatus {
    /// Whether local programs need a token or an account too.
    pub requires_credentials: bool,
    /// Whether the API listens only on loopback.
    pub loopback: bool,
    /// Whether the API is served over TLS.
    pub tls: bool,
    /// The setting `web.public_url`.
    pub public_url: Option<String>,
    /// Whether `accounts.second_factor` is `required`.
    pub second_factor_required: bool,
    /// The setting `accounts.max_offline`, in seconds.
    pub max_offline_s: Option<u64>,
    /// Whether the process runs as root.
    pub runs_as_root: bool,
    /// Whether `storage.encryption.key_file` is set.
    pub encrypted: bool,
    /// The setting `fleet.enabled`.
    pub accepts_fleet_settings: bool,
    /// The plugins, which run as the node's user.
    pub plugins: Vec<String>,
    /// The sources that do not scrub.
    pub unscrubbed_sources: Vec<String>,
    /// The names in `alerts.secrets` that may be sent to any path of a host.
    pub secrets_without_path: Vec<String>,
}
