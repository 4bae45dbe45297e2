//! Parses the `sso` section of the settings.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use rustls::ClientConfig;
use ureq::Agent;
use ureq::http::Uri;
use vigil_model::tree::{Fault, Node, Options};
use vigil_net::host::{is_loopback_for_browsers, without_port};
use vigil_net::{Secret, SecretSource};

use super::Sso;
use super::certificate::Certificates;
use super::ldap::{Ldap, fill};
use super::oidc::{AuthMethod, Oidc, is_private};

const MAX_AGE_USUAL: Duration = Duration::from_secs(24 * 3_600);
const MAX_AGE_LEAST: Duration = Duration::from_secs(1);
const MAX_AGE_MOST: Duration = Duration::from_secs(30 * 86_400);

/// Services that the SSO settings need from the host program. `ca` is a file of certificate authorities; without it,
/// the system's are trusted.
pub trait SsoEnvironment {
    /// Resolves a path from the settings.
    fn path(&self, path: &Path) -> PathBuf;
    /// Builds a TLS client configuration.
    fn tls(&self, ca: Option<&Path>) -> Result<ClientConfig, Box<dyn std::error::Error>>;
    /// Builds an HTTP client that follows no redirects and returns responses of any status.
    fn agent(&self, tls: Option<ClientConfig>) -> Agent;
}

impl Sso {
    /// Parses the section. The result must not be used if there are `faults`.
    pub fn read(node: &Node, environment: &dyn SsoEnvironment, faults: &mut Vec<Fault>) -> Sso {
        let mut options = Options::of(node, "sso", faults);
        let oidc = part(&mut options, "oidc", |options| oidc(options, environment));
        let ldap = part(&mut options, "ldap", |options| ldap(options, environment));
        let certificates = part(&mut options, "certificates", |options| certificates(options, environment));
        options.finish();
        Sso { oidc: oidc.map(Arc::new), ldap, certificates, ..Sso::default() }
    }
}

fn part<T>(section: &mut Options, key: &'static str, read: impl FnOnce(&mut Options) -> Option<T>) -> Option<T> {
    let node = section.node(key)?;
    let mut options = Options::of(node, format!("sso.{key}"), section.faults());
    let part = read(&mut options);
    options.finish();
    part
}

fn oidc(options: &mut Options, environment: &dyn SsoEnvironment) -> Option<Oidc> {
    let issuer = required(options, "issuer", |url| match is_private(url) && !url.contains(['?', '#']) {
        true => Ok(()),
        false => Err("expected https://HOST[/PATH]; http:// is only for this machine"),
    });
    let client_id = required(options, "client_id", |_| Ok(()));
    let client_secret = secret(options, ["client_secret", "client_secret_file"], environment);
    let auth_method = auth_method(options, client_secret.is_some());
    let mut scopes: Vec<&str> = options.texts("scopes").into_iter().map(|(_, scope)| scope).collect();
    if scopes.is_empty() {
        scopes = vec!["profile", "email"];
    }
    scopes.retain(|scope| *scope != "openid");
    scopes.insert(0, "openid");
    let groups_claim = text(options, "groups_claim", "groups");
    let device_flow = options.flag("device_flow", true);
    let is_https = issuer.as_ref().is_some_and(|issuer| issuer.starts_with("https:"));
    let agent = environment.agent(tls(options, is_https, environment));
    let issuer = issuer?;
    let client_id = client_id?;
    let scopes = scopes.join(" ");
    let cache = Default::default();
    Some(Oidc { issuer, client_id, client_secret, auth_method, scopes, groups_claim, device_flow, agent, cache })
}

fn auth_method(options: &mut Options, has_secret: bool) -> Option<AuthMethod> {
    options.read("token_endpoint_auth_method", |name| {
        match AuthMethod::ALL.into_iter().find(|method| method.name() == name) {
            None => Err("expected client_secret_basic, client_secret_post or none"),
            Some(AuthMethod::None) if has_secret => Err("`none` is for a client without a secret"),
            Some(AuthMethod::Basic | AuthMethod::Post) if !has_secret => Err("it needs `client_secret_file`"),
            Some(method) => Ok(method),
        }
    })
}

fn ldap(options: &mut Options, environment: &dyn SsoEnvironment) -> Option<Ldap> {
    let starttls = options.flag("starttls", true);
    let url = required(options, "url", |url| check_ldap_url(url, starttls));
    let is_tls = url.as_ref().is_some_and(|url| starttls || url.starts_with("ldaps:"));
    let tls = tls(options, is_tls, environment).map(Arc::new);
    let known = options.faults().len();
    let bind_dn = options.text("bind_dn");
    let password = secret(options, ["bind_password", "bind_password_file"], environment);
    if bind_dn.is_some() != password.is_some() && options.faults().len() == known {
        options.fault(options.at(), "`bind_dn` and `bind_password_file` go together");
    }
    let user_base = required(options, "user_base", |_| Ok(()));
    let user_filter = filter(options, "user_filter", "(uid={name})", &["{name}"]);
    let group_filter = filter(options, "group_filter", "(member={dn})", &["{dn}", "{name}"]);
    let group_search = options.text("group_base").map(|(_, base)| (base.to_owned(), group_filter));
    let id_attribute = text(options, "id_attribute", "entryUUID");
    let max_age = options.duration("max_age", MAX_AGE_MOST).unwrap_or(MAX_AGE_USUAL);
    if max_age < MAX_AGE_LEAST {
        options.fault(options.at(), "`max_age` is shorter than 1s");
    }
    let offline_sign_in = options.flag("offline_sign_in", false);
    let service = bind_dn.map(|(_, dn)| dn.to_owned()).zip(password);
    let url = url?;
    let user_base = user_base?;
    Some(Ldap { url, tls, service, user_base, user_filter, id_attribute, group_search, max_age, offline_sign_in })
}

fn check_ldap_url(url: &str, starttls: bool) -> Result<(), &'static str> {
    let uri = url.parse::<Uri>().unwrap_or_default();
    let authority = uri.authority().map(|it| it.as_str()).filter(|it| !it.contains('@') && uri.path() == "/");
    match (uri.scheme_str(), authority) {
        (Some("ldap"), Some(host)) if !starttls && !is_loopback_for_browsers(without_port(host)) => {
            Err("`starttls: false` would send passwords in clear text; it is only for this machine")
        }
        (Some("ldap" | "ldaps"), Some(_)) => Ok(()),
        _ => Err("expected ldap://HOST[:PORT] or ldaps://HOST[:PORT]"),
    }
}

fn certificates(options: &mut Options, environment: &dyn SsoEnvironment) -> Option<Certificates> {
    let ca = options.required("ca");
    let crl = options.text("crl").map(|(_, path)| environment.path(Path::new(path)));
    let (at, ca) = ca?;
    let certificates = Certificates { ca: environment.path(Path::new(ca)), crl };
    certificates.verifier().map_err(|why| options.fault(at, why)).ok().map(|_| certificates)
}

fn text(options: &mut Options, key: &'static str, usual: &str) -> String {
    options.text(key).map_or(usual, |(_, text)| text).to_owned()
}

fn required(
    options: &mut Options,
    key: &'static str,
    check: impl FnOnce(&str) -> Result<(), &'static str>,
) -> Option<String> {
    let (at, text) = options.required(key)?;
    check(text).map_err(|why| options.fault(at, format_args!("`{key}`: {why}"))).ok().map(|()| text.to_owned())
}

/// Reads a secret, given inline under the first key or in the file named by the second.
fn secret(options: &mut Options, keys: [&'static str; 2], environment: &dyn SsoEnvironment) -> Option<Secret> {
    let [text_key, file_key] = keys;
    let (at, key, secret) = match SecretSource::read(keys, |key| options.text(key)) {
        Ok(None) => return None,
        Ok(Some((at, SecretSource::Text(secret)))) => (at, text_key, secret),
        Ok(Some((at, SecretSource::File(path)))) => match std::fs::read_to_string(environment.path(&path)) {
            Ok(text) => (at, file_key, Secret::new(text.trim_end_matches(['\r', '\n']))),
            Err(error) => {
                options.fault(at, format_args!("`{file_key}`: {}: {error}", path.display()));
                return None;
            }
        },
        Err(both) => {
            options.fault(options.at(), both);
            return None;
        }
    };
    // An empty password would make an LDAP bind anonymous.
    if secret.reveal().is_empty() {
        options.fault(at, format_args!("`{key}`: it is empty"));
        return None;
    }
    Some(secret)
}

fn tls(options: &mut Options, is_needed: bool, environment: &dyn SsoEnvironment) -> Option<ClientConfig> {
    let ca = options.text("ca").map(|(_, path)| environment.path(Path::new(path)));
    is_needed.then(|| environment.tls(ca.as_deref()))?.map_err(|why| options.fault(options.at(), why)).ok()
}

/// Reads a search filter. It must contain one of the `placeholders`, or it would find the same entries for every user.
fn filter(options: &mut Options, key: &'static str, usual: &str, placeholders: &[&str]) -> String {
    let read = options.read(key, |filter| {
        let is_personal = placeholders.iter().any(|placeholder| filter.contains(placeholder));
        match is_personal && ldap3::parse_filter(fill(filter, "x", "x")).is_ok() {
            true => Ok(filter.to_owned()),
            false => Err(format!("expected an LDAP filter with {}, such as {usual}", placeholders.join(" or "))),
        }
    });
    read.unwrap_or_else(|| usual.to_owned())
}
