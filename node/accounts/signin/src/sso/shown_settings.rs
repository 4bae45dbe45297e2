//! The settings in force, without their secrets.

use schemars::JsonSchema;
use serde::Serialize;

use super::Sso;

/// The settings of single sign-on, without secrets. A method that is not set up is null.
#[derive(Serialize, JsonSchema)]
pub struct SsoSettings {
    oidc: Option<OidcSettings>,
    ldap: Option<LdapSettings>,
    certificate: Option<CertificateSettings>,
}

/// The settings under `sso.oidc`.
#[derive(Serialize, JsonSchema)]
struct OidcSettings {
    issuer: String,
    client_id: String,
    /// Null if it is chosen from those that the provider supports.
    token_endpoint_auth_method: Option<String>,
    scopes: Vec<String>,
    groups_claim: String,
    device_flow: bool,
    /// The address to register with the identity provider.
    redirect_uri: String,
}

/// The settings under `sso.ldap`.
#[derive(Serialize, JsonSchema)]
struct LdapSettings {
    url: String,
    bind_dn: Option<String>,
    user_base: String,
    user_filter: String,
    group_base: Option<String>,
    offline_sign_in: bool,
}

/// The files against which client certificates are checked.
#[derive(Serialize, JsonSchema)]
struct CertificateSettings {
    ca: String,
    crl: Option<String>,
}

impl Sso {
    /// Returns what an administrator may see of the settings.
    pub fn shown_settings(&self, redirect_uri: String) -> SsoSettings {
        let Sso { oidc, ldap, certificates, .. } = self;
        let oidc = oidc.as_ref().map(|oidc| OidcSettings {
            issuer: oidc.issuer.clone(),
            client_id: oidc.client_id.clone(),
            token_endpoint_auth_method: oidc.auth_method.map(|method| method.name().to_owned()),
            scopes: oidc.scopes.split(' ').map(str::to_owned).collect(),
            groups_claim: oidc.groups_claim.clone(),
            device_flow: oidc.device_flow,
            redirect_uri,
        });
        let ldap = ldap.as_ref().map(|ldap| LdapSettings {
            url: ldap.url.clone(),
            bind_dn: ldap.service.as_ref().map(|(dn, _password)| dn.clone()),
            user_base: ldap.user_base.clone(),
            user_filter: ldap.user_filter.clone(),
            group_base: ldap.group_search.as_ref().map(|(base, _filter)| base.clone()),
            offline_sign_in: ldap.offline_sign_in,
        });
        let certificate = certificates.as_ref().map(|files| CertificateSettings {
            ca: files.ca.display().to_string(),
            crl: files.crl.as_ref().map(|crl| crl.display().to_string()),
        });
        SsoSettings { oidc, ldap, certificate }
    }
}
