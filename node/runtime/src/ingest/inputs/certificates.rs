//! Reloads the certificates of all listeners when their files change, and reports those that expire soon.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use vigil_api::{Tls, TlsError};
use vigil_backend::CertificateStatus;
use vigil_ingest_tokio::{Presented, Running, SourceError};
use vigil_model::Timestamp;
use vigil_model::units::span_round;
use vigil_respond::MemberProblem;
use vigil_settings::Settings;

use super::InputState;
use super::http_sockets::ExtraSockets;
use crate::base::clock;
use crate::base::health::{Health, Problem};
use crate::base::public_name::PublicName;

/// The name of the node's own listener in the status. Names of sources follow `source:`.
const NODE_LISTENER: &str = "http";

/// The listeners that present one certificate.
struct Holder<'a> {
    files: Files,
    reload: Reload<'a>,
}

enum Reload<'a> {
    /// HTTP sockets; a source has one [`Tls`] for each of its ports.
    Http(Vec<&'a Tls>),
    /// The listeners of the source with this name.
    Source(String),
}

/// Why changed files cannot be used.
#[derive(Debug, thiserror::Error)]
enum ReloadError {
    #[error(transparent)]
    Http(#[from] TlsError),
    #[error(transparent)]
    Source(#[from] SourceError),
}

/// The files of a certificate: the chain first, then the key and the authorities of clients.
type Files = Vec<PathBuf>;

/// Watches the files of the certificates.
pub(super) struct Certificates {
    /// `certificates.warn_before`
    warn_before: Duration,
    public_name: Option<PublicName>,
    /// By listener, the hash of the files when they were last loaded.
    loaded: BTreeMap<String, blake3::Hash>,
}

impl Certificates {
    pub(super) fn new(settings: &Settings) -> Certificates {
        Certificates {
            warn_before: settings.certificate_warning,
            public_name: PublicName::of(settings),
            loaded: BTreeMap::new(),
        }
    }

    /// Loads the certificates that have changed, and publishes the state of all.
    pub(super) fn refresh(&mut self, sockets: &ExtraSockets, listeners: &Running, health: &Health, state: &InputState) {
        let holders = holders(sockets, listeners);
        self.loaded.retain(|name, _| holders.contains_key(name));
        let mut rows = Vec::new();
        let mut problems = Vec::new();
        for (name, holder) in &holders {
            let file = holder.files[0].display().to_string();
            if let Err(why) = self.reload_if_changed(name, holder, listeners) {
                let detail = format!("{name} keeps its previous certificate, because the files cannot be used: {why}");
                problems.push(Problem::warning(detail, "write a certificate and the key that belongs to it"));
            }
            let Some(expires_s) = holder.expiry(listeners) else { continue };
            problems.extend(expiry_problem(name, &file, expires_s, clock::now(), self.warn_before));
            rows.push(CertificateStatus { listener: name.clone(), file, expires_s });
        }
        *state.certificates.lock() = rows;
        *state.uncovered_name.lock() =
            sockets.node_certificate().and_then(|tls| self.public_name.as_ref()?.problem(tls));
        health.report(MemberProblem::Certificate, problems);
    }

    /// Compares contents, because a renewal may keep size and time, or only redirect a link. Files that cannot be used
    /// are tried again at every call.
    fn reload_if_changed(&mut self, name: &str, holder: &Holder<'_>, listeners: &Running) -> Result<(), ReloadError> {
        let mut contents = blake3::Hasher::new();
        for file in &holder.files {
            contents.update(&std::fs::read(file).unwrap_or_default());
        }
        let contents = contents.finalize();
        let before = self.loaded.remove(name);
        if before != Some(contents) {
            holder.reload(listeners)?;
            tracing::info!(listener = name, file = %holder.files[0].display(), "loaded a certificate");
        }
        self.loaded.insert(name.to_owned(), contents);
        Ok(())
    }
}

impl Holder<'_> {
    fn reload(&self, listeners: &Running) -> Result<(), ReloadError> {
        match &self.reload {
            Reload::Http(all) => Ok(all.iter().try_for_each(|tls| tls.reload())?),
            Reload::Source(name) => Ok(listeners.reload_certificate(name)?),
        }
    }

    /// Returns when the certificate in use expires, whatever the files hold.
    fn expiry(&self, listeners: &Running) -> Option<i64> {
        match &self.reload {
            Reload::Http(all) => all.iter().filter_map(|tls| tls.expiry()).min(),
            Reload::Source(name) => {
                let presented = listeners.certificates().into_iter().find(|it| it.spec.name == *name)?;
                vigil_api::expiry(&presented.chain)
            }
        }
    }
}

/// Returns the listeners that have a certificate, by name.
fn holders<'a>(sockets: &'a ExtraSockets, listeners: &Running) -> BTreeMap<String, Holder<'a>> {
    let mut http: BTreeMap<String, Vec<&Tls>> = BTreeMap::new();
    http.extend(sockets.node_certificate().map(|tls| (NODE_LISTENER.to_owned(), vec![tls])));
    http.extend(sockets.status_page_certificate().map(|tls| ("status_page".to_owned(), vec![tls])));
    for (source, tls) in sockets.source_certificates() {
        http.entry(format!("source:{source}")).or_default().push(tls);
    }
    let mut holders = BTreeMap::new();
    for (name, all) in http {
        let files = vec![all[0].cert_file().to_owned(), all[0].key_file().to_owned()];
        holders.insert(name, Holder { files, reload: Reload::Http(all) });
    }
    for Presented { spec, .. } in listeners.certificates() {
        let Some((cert, key)) = spec.tls else { continue };
        let files = [cert, key].into_iter().chain(spec.client_ca).map(PathBuf::from).collect();
        holders.insert(format!("source:{}", spec.name), Holder { files, reload: Reload::Source(spec.name) });
    }
    holders
}

fn expiry_problem(name: &str, file: &str, expires_s: i64, now: Timestamp, warn_before: Duration) -> Option<Problem> {
    let left_s = expires_s.saturating_sub(now.millis() / 1_000);
    let distance = Duration::from_secs(left_s.unsigned_abs());
    let fix = format!("renew {file} and its key; the node loads them within seconds");
    if left_s < 0 {
        return Some(Problem::failure(format!("the certificate of {name} expired {} ago", span_round(distance)), fix));
    }
    if distance < warn_before {
        return Some(Problem::warning(format!("the certificate of {name} expires in {}", span_round(distance)), fix));
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn expiry_is_first_a_warning_and_then_a_failure() {
        let judge = |expires_s| expiry_problem("http", "f", expires_s, Timestamp(0), Duration::from_secs(100));
        let fix = "renew f and its key; the node loads them within seconds";
        let span = span_round(Duration::from_secs(99));
        assert_eq!([judge(100), judge(i64::MAX)], [None, None]);
        assert_eq!(judge(99), Some(Problem::warning(format!("the certificate of http expires in {span}"), fix)));
        assert_eq!(judge(-99), Some(Problem::failure(format!("the certificate of http expired {span} ago"), fix)));
    }
}
