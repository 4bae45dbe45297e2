//! Identifies a Windows machine by its certificate. What it claims in a message does not count.

use rustls::pki_types::CertificateDer;
use sha1::{Digest, Sha1};
use vigil_wef::MachineKey;
use x509_parser::extensions::{GeneralName, ParsedExtension};
use x509_parser::prelude::X509Certificate;

/// The holder of a verified certificate.
pub(super) struct Machine {
    pub(super) key: MachineKey,
    /// The thumbprint of the issuing authority, by which Windows finds the certificate again for its events.
    pub(super) issuer: String,
}

/// Why a verified certificate is not enough.
#[derive(Debug, thiserror::Error)]
pub(super) enum Unidentified {
    #[error("it has presented no readable certificate")]
    Unreadable,
    #[error("its certificate has neither a DNS name nor a common name")]
    Nameless,
    #[error("the authority that has issued its certificate is not in `client_ca`")]
    UnknownIssuer,
}

impl Machine {
    /// Takes the chain that a client has presented, and the certificates of `client_ca`.
    pub(super) fn of(
        chain: &[CertificateDer<'_>],
        authorities: &[CertificateDer<'_>],
    ) -> Result<Machine, Unidentified> {
        let own = chain.first().and_then(|der| parse(der)).ok_or(Unidentified::Unreadable)?;
        let name = dns_name(&own).or_else(|| common_name(&own)).ok_or(Unidentified::Nameless)?;
        let is_issuer = |der: &&CertificateDer<'_>| parse(der).is_some_and(|authority| has_issued(&authority, &own));
        let issuer = authorities.iter().chain(chain).find(is_issuer).ok_or(Unidentified::UnknownIssuer)?;
        Ok(Machine {
            key: MachineKey { name: name.to_lowercase(), subject: own.subject().as_raw().to_vec() },
            issuer: Sha1::digest(issuer).iter().map(|byte| format!("{byte:02X}")).collect(),
        })
    }
}

fn parse(der: &[u8]) -> Option<X509Certificate<'_>> {
    x509_parser::parse_x509_certificate(der).ok().map(|(_, certificate)| certificate)
}

fn dns_name<'c>(certificate: &'c X509Certificate<'_>) -> Option<&'c str> {
    certificate.subject_alternative_name().ok()??.value.general_names.iter().find_map(|name| match name {
        GeneralName::DNSName(name) => Some(*name),
        _ => None,
    })
}

/// Takes the last, because Active Directory also writes containers such as `Computers` as common names.
fn common_name<'c>(certificate: &'c X509Certificate<'_>) -> Option<&'c str> {
    certificate.subject().iter_common_name().last()?.as_str().ok().filter(|name| !name.is_empty())
}

/// An authority keeps its name when it gets a new key, so the ids of the keys must also agree, where both have them.
fn has_issued(authority: &X509Certificate<'_>, own: &X509Certificate<'_>) -> bool {
    let key = authority.extensions().iter().find_map(|extension| match extension.parsed_extension() {
        ParsedExtension::SubjectKeyIdentifier(id) => Some(id.0),
        _ => None,
    });
    let signing_key = own.extensions().iter().find_map(|extension| match extension.parsed_extension() {
        ParsedExtension::AuthorityKeyIdentifier(id) => id.key_identifier.as_ref().map(|id| id.0),
        _ => None,
    });
    authority.subject().as_raw() == own.issuer().as_raw() && key.zip(signing_key).is_none_or(|(key, used)| key == used)
}
