//! Connections for single sign-on: from a node to its identity providers, and from a command with a client certificate.

use std::path::{Path, PathBuf};

use rustls::ClientConfig;
use ureq::Agent;
use vigil_signin::sso::SsoEnvironment;

use super::{CONNECT_TIMEOUT, Client, ClientCertificate, Outbound, Trust, agent_with};
use crate::exit::{Exit, Failure};

/// What the section `sso` depends on.
pub struct SsoContext<'a> {
    /// The directory of the settings file, which its paths are relative to.
    pub dir: PathBuf,
    pub outbound: &'a Outbound,
}

impl SsoEnvironment for SsoContext<'_> {
    fn path(&self, path: &Path) -> PathBuf {
        self.dir.join(path)
    }

    fn tls(&self, ca: Option<&Path>) -> Result<ClientConfig, Box<dyn std::error::Error>> {
        let trust = ca.map_or_else(|| self.outbound.trust(), |file| Trust::File(file.to_owned()));
        Ok(trust.config()?)
    }

    fn agent(&self, tls: Option<ClientConfig>) -> Agent {
        self.outbound.agent_with(CONNECT_TIMEOUT, tls)
    }
}

impl Client {
    /// Adds a client certificate. `cert` and `key` are PEM files and may be the same file.
    pub fn with_certificate(self, trust: &Trust, cert: &Path, key: &Path) -> Result<Client, Failure> {
        if !self.base.is_https() {
            return Err(Failure::new(Exit::Usage, "a client certificate needs TLS").hint("use --url https://…"));
        }
        let config = trust.client_config(Some(ClientCertificate { cert, key }))?;
        Ok(Client { agent: agent_with(self.time_limit, Some(config)), ..self })
    }
}
