//! Why a source cannot open its sockets, certificates or files.

use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;

use rustls::pki_types::pem;
use rustls::server::VerifierBuilderError;

/// Why a source cannot open its sockets, certificates or files. Each message says how to fix it.
#[derive(Debug, thiserror::Error)]
pub enum SourceError {
    /// The socket cannot be opened.
    #[error("{address} cannot be listened on: {source}{}", listen_hint(source))]
    Listen { address: SocketAddr, source: io::Error },
    /// Two sockets have the same address.
    #[error("{0} is listened on twice")]
    DuplicateAddress(SocketAddr),
    /// Standard input cannot be read.
    #[error("standard input: {0}")]
    Stdin(#[source] io::Error),
    /// Two sources read standard input.
    #[error("another source reads standard input already")]
    DuplicateStdin,
    /// A path of the source is not a glob.
    #[error("`{pattern}` is not a glob such as /var/log/*.log: {source}")]
    Glob { pattern: String, source: glob::PatternError },
    /// The file or directory with the read positions is not accessible.
    #[error("{}: {source}", path.display())]
    State { path: PathBuf, source: io::Error },
    /// The file with the read positions is damaged.
    #[error("{}: {source}; delete it, and the files are read from their beginning", path.display())]
    DamagedState { path: PathBuf, source: serde_json::Error },
    /// The settings name no certificate.
    #[error("it listens by TLS and has no certificate: set `tls_cert` and `tls_key`")]
    NoCertificate,
    /// The file of a key is unreadable.
    #[error("{path}: {source}; it should hold a private key in PEM")]
    Key { path: String, source: pem::Error },
    /// A file of certificates is unreadable.
    #[error("{path}: {source}; it should hold certificates in PEM")]
    Certificates { path: String, source: pem::Error },
    /// A file of certificates holds none.
    #[error("{0}: no certificate was found; it should hold certificates in PEM")]
    EmptyCertificates(String),
    /// A certificate of `client_ca` cannot be an authority.
    #[error("{path}: {source}")]
    Authority { path: String, source: rustls::Error },
    /// Clients cannot be verified with `client_ca`.
    #[error("{path}: {source}")]
    Verifier { path: String, source: VerifierBuilderError },
    /// The key does not belong to the certificate.
    #[error("the certificate {certificate} and the key {key} cannot be used together: {source}")]
    KeyMismatch { certificate: String, key: String, source: rustls::Error },
    /// The TLS library supports none of the protocol versions.
    #[error(transparent)]
    Protocols(rustls::Error),
}

fn listen_hint(error: &io::Error) -> &'static str {
    match error.kind() {
        io::ErrorKind::PermissionDenied => {
            "; ports below 1024 need the right CAP_NET_BIND_SERVICE, or choose a higher one"
        }
        io::ErrorKind::AddrInUse => "; another program listens there",
        io::ErrorKind::AddrNotAvailable => "; this machine does not have the address",
        _ => "",
    }
}
