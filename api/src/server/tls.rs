//! TLS configuration of the HTTP server, with a provided or a self-signed certificate.

use std::path::{Path, PathBuf};
use std::sync::{Arc, PoisonError, RwLock};

use rustls::ServerConfig;
use rustls::client::verify_server_name;
use rustls::crypto::aws_lc_rs;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::server::danger::ClientCertVerifier;
use rustls::server::{ParsedCertificate, WebPkiClientVerifier};
use rustls::version::TLS13;
use vigil_backend::fingerprint;
use vigil_data_dir::{TLS_CERTIFICATE_FILE, TLS_KEY_FILE};
use vigil_os::Durability;
use vigil_signin::sso::{AuthorityError, Sso};
use x509_parser::prelude::{FromDer, X509Certificate};

/// Where the certificate comes from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TlsOptions {
    /// PEM files: the certificate chain, leaf first, and its key.
    Files { cert: PathBuf, key: PathBuf },
    /// Self-signed, generated at the first start and stored. Clients pin its fingerprint.
    Generated {
        /// Where it is stored: the data directory.
        directory: PathBuf,
        /// Host names and addresses that it covers, in addition to `localhost`, `127.0.0.1` and `::1`.
        names: Vec<String>,
    },
}

/// A certificate and its key, configured to serve TLS 1.3 only. Clones share it, also after [`Tls::reload`].
#[derive(Clone, Debug)]
pub struct Tls {
    cert: PathBuf,
    key: PathBuf,
    clients: Arc<dyn ClientCertVerifier>,
    current: Arc<RwLock<Arc<Loaded>>>,
    /// The node made the certificate itself.
    pub(crate) is_generated: bool,
}

/// The content of the files when they last made a valid pair.
#[derive(Debug)]
struct Loaded {
    config: Arc<ServerConfig>,
    chain: Vec<CertificateDer<'static>>,
}

/// An error in setting up TLS.
#[derive(Debug, thiserror::Error)]
pub enum TlsError {
    /// A file is unreadable or has the wrong content.
    #[error("{path}: {why}; it should hold {what} in PEM")]
    File {
        path: PathBuf,
        /// The expected content.
        what: &'static str,
        why: String,
    },
    /// The certificate and key do not match or are of an unsupported type.
    #[error("the certificate {cert} and the key {key} cannot be used together: {why}")]
    Pair { cert: PathBuf, key: PathBuf, why: String },
    /// No certificate can be generated for these names.
    #[error("no certificate can be made for {names}: {why}")]
    Names { names: String, why: String },
    /// The certificate authorities for client certificates cannot be read.
    #[error("sso.certificates: {0}")]
    ClientAuthorities(AuthorityError),
    /// The generated certificate cannot be stored.
    #[error("{path} cannot be written: {why}")]
    Write { path: PathBuf, why: String },
}

impl Tls {
    /// Loads or generates the certificate.
    pub fn open(options: &TlsOptions) -> Result<Tls, TlsError> {
        Tls::open_for(options, &Sso::default())
    }

    /// Like [`Tls::open`], but requests client certificates if users may sign in with one.
    pub fn open_for(options: &TlsOptions, sso: &Sso) -> Result<Tls, TlsError> {
        match options {
            TlsOptions::Files { cert, key } => Tls::of_files(cert, key, sso),
            TlsOptions::Generated { directory, names } => {
                let cert = directory.join(TLS_CERTIFICATE_FILE);
                let key = directory.join(TLS_KEY_FILE);
                // The key is written first, so a certificate without a key was placed there manually.
                let made = cert.try_exists().map_err(|error| unreadable(&cert, &error.to_string()))?;
                if !made {
                    generate(&cert, &key, names)?;
                }
                Ok(Tls { is_generated: true, ..Tls::of_files(&cert, &key, sso)? })
            }
        }
    }

    fn of_files(cert: &Path, key: &Path, sso: &Sso) -> Result<Tls, TlsError> {
        let clients = sso.handshake_verifier().map_err(TlsError::ClientAuthorities)?;
        let clients = clients.unwrap_or_else(WebPkiClientVerifier::no_client_auth);
        let current = Arc::new(RwLock::new(load(cert, key, clients.clone())?));
        Ok(Tls { cert: cert.to_owned(), key: key.to_owned(), clients, current, is_generated: false })
    }

    /// Reads the files again, for new connections. After an error, the previous certificate stays in use.
    pub fn reload(&self) -> Result<(), TlsError> {
        let loaded = load(&self.cert, &self.key, self.clients.clone())?;
        *self.current.write().unwrap_or_else(PoisonError::into_inner) = loaded;
        Ok(())
    }

    fn loaded(&self) -> Arc<Loaded> {
        self.current.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    pub(crate) fn config(&self) -> Arc<ServerConfig> {
        self.loaded().config.clone()
    }

    /// The path of the certificate.
    pub fn cert_file(&self) -> &Path {
        &self.cert
    }

    /// The path of its key.
    pub fn key_file(&self) -> &Path {
        &self.key
    }

    /// When the certificate in use expires, see [`expiry`].
    pub fn expiry(&self) -> Option<i64> {
        expiry(&self.loaded().chain)
    }

    /// Whether clients accept the certificate in use for this host name or IP address, provided that they trust it.
    pub fn covers(&self, host: &str) -> bool {
        let loaded = self.loaded();
        let Ok(name) = ServerName::try_from(host) else { return false };
        ParsedCertificate::try_from(&loaded.chain[0]).is_ok_and(|leaf| verify_server_name(&leaf, &name).is_ok())
    }

    /// SHA-256 of the certificate in use, see [`fingerprint`].
    pub fn fingerprint(&self) -> String {
        fingerprint(&self.loaded().chain[0])
    }
}

fn load(cert: &Path, key: &Path, clients: Arc<dyn ClientCertVerifier>) -> Result<Arc<Loaded>, TlsError> {
    let chain = certificates(cert)?;
    let private = private_key(key)?;
    let pair = |error: rustls::Error| TlsError::Pair { cert: cert.into(), key: key.into(), why: error.to_string() };
    let mut config = ServerConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()))
        .with_protocol_versions(&[&TLS13])
        .map_err(pair)?
        .with_client_cert_verifier(clients)
        .with_single_cert(chain.clone(), private)
        .map_err(pair)?;
    config.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
    Ok(Arc::new(Loaded { config: Arc::new(config), chain }))
}

/// Returns the earliest expiry in a chain of certificates in DER. It is in Unix seconds, because certificates may outlast
/// the range of a `Timestamp`.
pub fn expiry(chain: &[impl AsRef<[u8]>]) -> Option<i64> {
    let parsed = chain.iter().filter_map(|der| X509Certificate::from_der(der.as_ref()).ok());
    parsed.map(|(_, certificate)| certificate.validity().not_after.timestamp()).min()
}

fn certificates(path: &Path) -> Result<Vec<CertificateDer<'static>>, TlsError> {
    let read = CertificateDer::pem_file_iter(path).and_then(Iterator::collect::<Result<Vec<_>, _>>);
    let chain = read.map_err(|error| unreadable(path, &error.to_string()))?;
    if chain.is_empty() { Err(unreadable(path, "no certificate was found")) } else { Ok(chain) }
}

fn unreadable(certificate: &Path, why: &str) -> TlsError {
    TlsError::File { path: certificate.into(), what: "a certificate", why: why.to_owned() }
}

fn private_key(path: &Path) -> Result<PrivateKeyDer<'static>, TlsError> {
    let fault = |error: rustls::pki_types::pem::Error| TlsError::File {
        path: path.into(),
        what: "a private key",
        why: error.to_string(),
    };
    PrivateKeyDer::from_pem_file(path).map_err(fault)
}

fn generate(cert: &Path, key: &Path, names: &[String]) -> Result<(), TlsError> {
    let mut all = vec!["localhost".to_owned(), "127.0.0.1".to_owned(), "::1".to_owned()];
    all.extend(names.iter().filter(|name| !name.is_empty() && !all.contains(name)).cloned().collect::<Vec<_>>());
    let fault = |error: rcgen::Error| TlsError::Names { names: all.join(", "), why: error.to_string() };
    // Every client knows this curve, and its handshakes are the cheapest.
    let pair = rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).map_err(fault)?;
    let made =
        rcgen::CertificateParams::new(all.clone()).and_then(|params| params.self_signed(&pair)).map_err(fault)?;
    write(key, pair.serialize_pem().as_bytes(), vigil_os::PRIVATE)?;
    write(cert, made.pem().as_bytes(), 0o644)
}

/// Writes a file atomically.
fn write(path: &Path, bytes: &[u8], mode: u32) -> Result<(), TlsError> {
    vigil_os::replace(path, bytes, mode, Durability::Intact)
        .map_err(|error| TlsError::Write { path: path.into(), why: error.to_string() })
}
