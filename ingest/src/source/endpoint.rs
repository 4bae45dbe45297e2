//! The settings of a server that the node connects to, for inputs and forwarders.

use std::path::PathBuf;

use vigil_model::tree::Options;
use vigil_net::SecretSource;

/// A server, and how the node proves and checks identities there.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Endpoint {
    pub address: Address,
    pub login: Option<Login>,
    /// The only authorities to trust.
    pub ca_file: Option<PathBuf>,
    /// The node's certificate and its key.
    pub identity: Option<(PathBuf, PathBuf)>,
}

/// A URL without credentials.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Address {
    pub scheme: String,
    /// An IPv6 address keeps its brackets.
    pub host: String,
    pub port: u16,
    /// Without a trailing slash.
    pub path: String,
    /// Empty, or with its `?`.
    pub query: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Login {
    Token(SecretSource),
    Password { username: String, password: SecretSource },
}

/// The schemes that a URL may have, each with its default port.
pub type Schemes = [(&'static str, u16); 2];

/// No variant quotes the URL, which may hold a secret.
#[derive(Debug, thiserror::Error)]
enum AddressError {
    #[error("expected {}://HOST:PORT or {}://HOST:PORT", .0[0].0, .0[1].0)]
    Malformed(Schemes),
    #[error("credentials belong in `username` and `password`, or in `token`")]
    Credentials,
}

impl Endpoint {
    /// Reads `url`, the credentials and the files for TLS.
    pub fn read(options: &mut Options<'_, '_>, schemes: Schemes) -> Option<Endpoint> {
        let login = Login::read(options);
        let [ca_file, cert_file, key_file] =
            ["ca_file", "cert_file", "key_file"].map(|key| options.text(key).map(|(_, path)| PathBuf::from(path)));
        let (at, url) = options.required("url")?;
        let address =
            Address::parse(url, schemes).map_err(|why| options.fault(at, format_args!("`url`: {why}"))).ok()?;
        if cert_file.is_some() != key_file.is_some() {
            options.fault(at, "`cert_file` and `key_file` go together");
        }
        if !address.is_tls() && (ca_file.is_some() || cert_file.is_some()) {
            options.fault(at, format_args!("certificates are set, but {}:// does not use TLS", address.scheme));
        }
        Some(Endpoint { address, login, ca_file, identity: cert_file.zip(key_file) })
    }
}

impl Address {
    fn parse(url: &str, schemes: Schemes) -> Result<Address, AddressError> {
        let malformed = || AddressError::Malformed(schemes);
        let (scheme, rest) = url.split_once("://").ok_or_else(malformed)?;
        let (_, default_port) = schemes.into_iter().find(|(known, _)| *known == scheme).ok_or_else(malformed)?;
        let (rest, query) = rest.split_at(rest.find('?').unwrap_or(rest.len()));
        let (authority, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
        if authority.contains('@') {
            return Err(AddressError::Credentials);
        }
        let (host, port) = match authority.rsplit_once(':') {
            Some((host, port)) if !authority.ends_with(']') => (host, port.parse().map_err(|_| malformed())?),
            _ => (authority, default_port),
        };
        let path = path.trim_end_matches('/');
        let has_stray_path = !(scheme.starts_with("http") || path.is_empty() && query.is_empty());
        if host.is_empty() || has_stray_path || !url.bytes().all(|byte| byte.is_ascii_graphic()) {
            return Err(malformed());
        }
        Ok(Address { scheme: scheme.into(), host: host.into(), port, path: path.into(), query: query.into() })
    }

    pub fn is_tls(&self) -> bool {
        matches!(self.scheme.as_str(), "https" | "tls")
    }

    /// Returns the scheme, host and port, which anyone may see.
    pub fn origin(&self) -> String {
        format!("{}://{}:{}", self.scheme, self.host, self.port)
    }
}

impl Login {
    fn read(options: &mut Options<'_, '_>) -> Option<Login> {
        let token = read_secret(options, "token", "token_file");
        let password = read_secret(options, "password", "password_file");
        match (token, options.text("username"), password) {
            (None, None, None) => None,
            (Some(token), None, None) => Some(Login::Token(token)),
            (None, Some((_, name)), Some(password)) => Some(Login::Password { username: name.to_owned(), password }),
            _ => {
                options.fault(options.at(), "give either `token`, or both `username` and `password`");
                None
            }
        }
    }
}

fn read_secret(options: &mut Options<'_, '_>, key: &'static str, file_key: &'static str) -> Option<SecretSource> {
    let found = SecretSource::read([key, file_key], |key| options.text(key));
    let (_, source) = found.map_err(|both| options.fault(both.file_at, both)).ok()??;
    Some(source)
}
