//! Verifies client certificates and extracts the user's identity from them.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use rustls::RootCertStore;
use rustls::crypto::aws_lc_rs;
use rustls::pki_types::pem::{self, PemObject};
use rustls::pki_types::{CertificateDer, UnixTime};
use rustls::server::danger::ClientCertVerifier;
use rustls::server::{VerifierBuilderError, WebPkiClientVerifier};
use vigil_model::Timestamp;
use x509_parser::prelude::{FromDer, GeneralName, X509Certificate};

use super::NANOS;
use super::identity::{Identity, SsoError, Tested};

/// Request extension with the chain that the client presented in the TLS handshake, which proved possession of the key.
#[derive(Clone)]
pub struct ClientChain(pub Arc<[CertificateDer<'static>]>);

/// Why the certificate authorities or their revocation lists cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum AuthorityError {
    /// The file cannot be read as PEM.
    #[error("{}: {cause}", path.display())]
    Unreadable { path: PathBuf, cause: pem::Error },
    /// The file has no item of the expected kind.
    #[error("{} holds no {expected} in PEM", path.display())]
    Empty { path: PathBuf, expected: &'static str },
    /// A certificate is not valid for an authority.
    #[error("{}: {cause}", path.display())]
    Certificate { path: PathBuf, cause: rustls::Error },
    /// No verifier can be built, usually because a revocation list is invalid.
    #[error("{}: {cause}", path.display())]
    Verifier { path: PathBuf, cause: VerifierBuilderError },
}

impl From<AuthorityError> for SsoError {
    fn from(error: AuthorityError) -> SsoError {
        SsoError::Provider(error.to_string())
    }
}

/// The certificate authorities that are trusted for sign-in.
pub struct Certificates {
    pub(super) ca: PathBuf,
    pub(super) crl: Option<PathBuf>,
}

impl Certificates {
    /// Returns the verifier for the TLS handshake. It requests a certificate without requiring one: tokens and
    /// passwords use the same port.
    pub(super) fn handshake_verifier(&self) -> Result<Arc<dyn ClientCertVerifier>, AuthorityError> {
        self.verifier_with(None)
    }

    /// Returns a verifier with the current revocation lists, so that a new list needs no restart.
    pub(super) fn verifier(&self) -> Result<Arc<dyn ClientCertVerifier>, AuthorityError> {
        self.verifier_with(self.crl.as_deref())
    }

    /// Reads the files, and describes the result.
    pub fn test(&self) -> Result<Tested, SsoError> {
        Ok(format!("authorities: {}", self.verifier()?.root_hint_subjects().len()).into())
    }

    fn verifier_with(&self, crl: Option<&Path>) -> Result<Arc<dyn ClientCertVerifier>, AuthorityError> {
        let mut roots = RootCertStore::empty();
        for certificate in read_pem(&self.ca, "certificates")? {
            roots.add(certificate).map_err(|cause| AuthorityError::Certificate { path: self.ca.clone(), cause })?;
        }
        let lists = crl.map(|path| read_pem(path, "revocation lists")).transpose()?.unwrap_or_default();
        WebPkiClientVerifier::builder_with_provider(Arc::new(roots), Arc::new(aws_lc_rs::default_provider()))
            .with_crls(lists)
            .only_check_end_entity_revocation()
            .enforce_revocation_expiration()
            .allow_unauthenticated()
            .build()
            .map_err(|cause| AuthorityError::Verifier { path: crl.unwrap_or(&self.ca).to_owned(), cause })
    }

    /// Returns the identity in the chain if it is still valid: a connection can outlast a certificate.
    pub fn identity(&self, chain: Option<&ClientChain>, now_s: i64) -> Result<Identity, SsoError> {
        let missing = || SsoError::refused("no client certificate was presented to this node");
        let (leaf, intermediates) = chain.and_then(|chain| chain.0.split_first()).ok_or_else(missing)?;
        let now = UnixTime::since_unix_epoch(Duration::from_secs(now_s.try_into().unwrap_or_default()));
        let verified = self.verifier()?.verify_client_cert(leaf, intermediates, now);
        verified.map_err(|error| SsoError::Refused(format!("the client certificate is not accepted ({error})")))?;
        named(leaf).ok_or_else(|| SsoError::refused("the client certificate has no URI or e-mail address as its name"))
    }
}

/// The subject is the first URI among the subject alternative names, or else the first e-mail address. Host names are
/// ignored, since the same authority may issue server certificates.
fn named(certificate: &[u8]) -> Option<Identity> {
    let (_, certificate) = X509Certificate::from_der(certificate).ok()?;
    let names = &certificate.subject_alternative_name().ok()??.value.general_names;
    let uri = names.iter().find_map(|name| if let GeneralName::URI(uri) = name { Some(*uri) } else { None });
    let email = names.iter().find_map(|name| if let GeneralName::RFC822Name(to) = name { Some(*to) } else { None });
    let subject = certificate.subject();
    Some(Identity {
        provider: "certificate".to_owned(),
        subject: uri.map(str::to_owned).or_else(|| Some(format!("mailto:{}", email?)))?,
        name: subject.iter_common_name().find_map(|name| name.as_str().ok()).map(str::to_owned),
        email: email.map(str::to_owned),
        groups: subject.iter_organizational_unit().filter_map(|unit| unit.as_str().ok()).map(str::to_owned).collect(),
        is_incomplete: false,
        not_after: Some(Timestamp(certificate.validity().not_after.timestamp().saturating_mul(NANOS))),
    })
}

fn read_pem<T: PemObject>(path: &Path, expected: &'static str) -> Result<Vec<T>, AuthorityError> {
    match T::pem_file_iter(path).and_then(Iterator::collect::<Result<Vec<T>, _>>) {
        Ok(found) if !found.is_empty() => Ok(found),
        Ok(_) => Err(AuthorityError::Empty { path: path.to_owned(), expected }),
        Err(cause) => Err(AuthorityError::Unreadable { path: path.to_owned(), cause }),
    }
}
