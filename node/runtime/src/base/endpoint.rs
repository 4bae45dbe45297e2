//! Reads the secrets and certificates for a connection to another system. Its functions block.

use std::io;
use std::path::PathBuf;
use std::time::Duration;

use rustls::ClientConfig;
use vigil_client::{ClientCertificate, Failure, Outbound, Trust};
use vigil_ingest::endpoint::{Endpoint, Login};
use vigil_net::SecretSource;

use crate::base::os::files::read_secrets;

#[derive(Debug, thiserror::Error)]
pub(crate) enum EndpointError {
    #[error("cannot read {}: {source}", file.display())]
    Unreadable { file: PathBuf, source: io::Error },
    #[error("{}", .0.message)]
    Tls(Failure),
}

/// What the settings of every endpoint rely on.
#[derive(Clone, Debug, Default)]
pub(crate) struct Surroundings {
    /// That of the settings file, to which paths are relative.
    pub(crate) directory: PathBuf,
    pub(crate) outbound: Outbound,
}

impl Surroundings {
    pub(crate) fn reveal(&self, secret: &SecretSource) -> Result<String, EndpointError> {
        let file = match secret {
            SecretSource::Text(text) => return Ok(text.reveal().to_owned()),
            SecretSource::File(file) => self.directory.join(file),
        };
        let text = read_secrets(&file).map_err(|source| EndpointError::Unreadable { file, source })?;
        Ok(text.trim().to_owned())
    }

    /// Returns `None` for an endpoint without TLS.
    pub(crate) fn tls(&self, endpoint: &Endpoint) -> Result<Option<ClientConfig>, EndpointError> {
        if !endpoint.address.is_tls() {
            return Ok(None);
        }
        let trust = match &endpoint.ca_file {
            Some(file) => Trust::FileOrListed(self.directory.join(file)),
            None => self.outbound.trust(),
        };
        let files = endpoint.identity.as_ref().map(|(cert, key)| [cert, key].map(|file| self.directory.join(file)));
        let certificate = files.as_ref().map(|[cert, key]| ClientCertificate { cert, key });
        trust.client_config(certificate).map(Some).map_err(EndpointError::Tls)
    }

    pub(crate) fn nats(&self, endpoint: &Endpoint, timeout: Duration) -> Result<vigil_nats::Server, EndpointError> {
        let (username, secret) = match &endpoint.login {
            None => (None, None),
            Some(Login::Token(token)) => (None, Some(self.reveal(token)?)),
            Some(Login::Password { username, password }) => (Some(username.clone()), Some(self.reveal(password)?)),
        };
        Ok(vigil_nats::Server { url: endpoint.address.origin(), username, secret, tls: self.tls(endpoint)?, timeout })
    }
}
