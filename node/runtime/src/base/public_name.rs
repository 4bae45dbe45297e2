//! Checks that the node's certificate covers the name under which people reach the node.
//!
//! A mismatch opens no incident, because a proxy that the settings do not mention may present another certificate.

use vigil_backend::ProblemStatus;
use vigil_respond::MemberProblem;
use vigil_settings::{Settings, Tls};

/// The host of `web.public_url`, for which clients expect the node's own certificate.
pub(crate) struct PublicName {
    pub(crate) host: String,
    has_generated_certificate: bool,
}

impl PublicName {
    /// Returns `None` without an HTTPS address, or if a proxy answers there.
    pub(crate) fn of(settings: &Settings) -> Option<PublicName> {
        let url = settings.public_url.as_ref().filter(|url| url.is_https() && settings.trusted_proxies.is_empty())?;
        Some(PublicName { host: url.host_name().to_owned(), has_generated_certificate: settings.tls == Tls::Generated })
    }

    /// Returns a problem unless the certificate in use covers the name.
    pub(crate) fn problem(&self, tls: &vigil_api::Tls) -> Option<ProblemStatus> {
        let host = &self.host;
        if tls.covers(host) {
            return None;
        }
        let file = tls.cert_file().display();
        let replace = match self.has_generated_certificate {
            true => format!("delete {file}, restart the node and give clients the new fingerprint"),
            false => format!("replace {file} by a certificate that has {host} as a subject alternative name"),
        };
        Some(ProblemStatus {
            rule: MemberProblem::Certificate.rule().to_owned(),
            detail: format!("the HTTPS certificate does not cover {host}, the host of web.public_url"),
            fix: format!("{replace}, or correct web.public_url; if a proxy answers there, set web.trusted_proxies"),
            failed: false,
        })
    }
}
