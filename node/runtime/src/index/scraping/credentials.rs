//! Reads a job's passwords, tokens and certificates. Their files may be replaced at any time.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use data_encoding::BASE64;
use hyper::header::HeaderValue;
use parking_lot::Mutex;
use rustls::ClientConfig;
use rustls::client::Resumption;
use vigil_client::{ClientCertificate, Failure, Trust};
use vigil_metrics::scrape::{Authorization, Http, TlsFiles};
use vigil_net::SecretSource;

use crate::base::os::files::{FileVersion, read_secrets};

/// Why a request cannot be made.
#[derive(Debug, thiserror::Error)]
pub(super) enum CredentialsError {
    #[error("cannot read {}: {source}", file.display())]
    Unreadable { file: PathBuf, source: io::Error },
    #[error("the credentials have a line break, or another character that a header cannot hold")]
    InvalidHeader,
    #[error("{}", .0.message)]
    Tls(Failure),
}

/// The credentials of one job. Its methods block.
pub(super) struct JobCredentials {
    authorization: Option<Authorization>,
    tls_files: TlsFiles,
    tls: Mutex<Option<LoadedTls>>,
}

struct LoadedTls {
    config: Arc<ClientConfig>,
    /// Those of the files that it was made from.
    versions: Vec<Option<FileVersion>>,
}

impl JobCredentials {
    pub(super) fn new(http: &Http) -> JobCredentials {
        JobCredentials { authorization: http.authorization.clone(), tls_files: http.tls.clone(), tls: Mutex::default() }
    }

    /// Returns the value of the header `Authorization`.
    pub(super) fn authorization(&self) -> Result<Option<HeaderValue>, CredentialsError> {
        let text = match &self.authorization {
            None => return Ok(None),
            Some(Authorization::Basic { username, password }) => {
                let login = format!("{}:{}", reveal(username)?, reveal(password)?);
                format!("Basic {}", BASE64.encode(login.as_bytes()))
            }
            Some(Authorization::Credentials { scheme, credentials }) => format!("{scheme} {}", reveal(credentials)?),
        };
        let mut value = HeaderValue::from_bytes(text.as_bytes()).map_err(|_| CredentialsError::InvalidHeader)?;
        value.set_sensitive(true);
        Ok(Some(value))
    }

    /// Returns the TLS configuration, which is made anew when one of its files has changed.
    pub(super) fn tls(&self) -> Result<Arc<ClientConfig>, CredentialsError> {
        let TlsFiles { ca_file, cert_file, key_file, .. } = &self.tls_files;
        let files = [ca_file, cert_file, key_file].into_iter().flatten();
        let versions: Vec<_> = files.map(|file| FileVersion::of(file)).collect();
        let mut loaded = self.tls.lock();
        if let Some(current) = loaded.as_ref().filter(|loaded| loaded.versions == versions) {
            return Ok(current.config.clone());
        }
        let config = Arc::new(load_tls(&self.tls_files).map_err(CredentialsError::Tls)?);
        *loaded = Some(LoadedTls { config: config.clone(), versions });
        Ok(config)
    }
}

fn load_tls(files: &TlsFiles) -> Result<ClientConfig, Failure> {
    let trust = match &files.ca_file {
        _ if files.skips_verification => Trust::Unverified,
        Some(file) => Trust::FileOrListed(file.clone()),
        None => Trust::System,
    };
    let pair = files.cert_file.as_deref().zip(files.key_file.as_deref());
    let mut config = trust.client_config(pair.map(|(cert, key)| ClientCertificate { cert, key }))?;
    // A resumed session would hide that the target's certificate has expired.
    config.resumption = Resumption::disabled();
    Ok(config)
}

fn reveal(secret: &SecretSource) -> Result<String, CredentialsError> {
    match secret {
        SecretSource::Text(text) => Ok(text.reveal().to_owned()),
        SecretSource::File(file) => match read_secrets(file) {
            Ok(text) => Ok(text.trim().to_owned()),
            Err(source) => Err(CredentialsError::Unreadable { file: file.clone(), source }),
        },
    }
}
