//! Turns the claims of a verified ID token into an identity, and fetches the groups that the token lacks.

use serde::Deserialize;
use serde_json::{Value, json};

use super::{Metadata, Oidc};
use crate::sso::identity::{Identity, SsoError};
use crate::sso::jwt::{self, Claims};

/// The path of Entra ID's user info, which is a part of Microsoft Graph.
const GRAPH_USERINFO: &str = "/oidc/userinfo";
/// Returns the ids of the user's groups, including nested ones. It needs the scope `User.Read`.
const GRAPH_GROUPS: &str = "/v1.0/me/getMemberObjects";

#[derive(Deserialize)]
struct GraphGroups {
    value: Vec<String>,
}

impl Oidc {
    /// The ID token alone proves who signs in, so a request for more that fails only leaves the identity incomplete.
    pub(super) fn identity_of(
        &self,
        metadata: &Metadata,
        subject: String,
        mut claims: Claims,
        access_token: &str,
    ) -> Result<Identity, SsoError> {
        let groups = if let Some(claim) = claim(&claims, &self.groups_claim) {
            Ok(group_names(claim))
        } else if has_overage(&claims, &self.groups_claim) {
            self.groups_from_graph(metadata, access_token)
        } else if let Some(endpoint) = &metadata.userinfo_endpoint {
            match self.get::<Claims>(endpoint, Some(access_token)) {
                Ok(info) if info.get("sub") != claims.get("sub") => {
                    return Err(SsoError::Provider("the ID token and the user info name different subjects".into()));
                }
                Ok(mut info) => {
                    info.extend(claims);
                    claims = info;
                    Ok(claim(&claims, &self.groups_claim).map(group_names).unwrap_or_default())
                }
                Err(error) => Err(error),
            }
        } else {
            Ok(Vec::new())
        };
        if let Err(error) = &groups {
            tracing::warn!(%error, "single sign-on: the ID token has no groups, and they cannot be fetched");
        }
        let text = |name| claims.get(name).and_then(Value::as_str).map(str::to_owned);
        let is_verified = claims.get("email_verified").is_some_and(|value| value == true || value == "true");
        Ok(Identity {
            provider: format!("oidc:{}", self.issuer),
            subject,
            name: text("preferred_username").or_else(|| text("name")),
            email: if is_verified { text("email") } else { None },
            is_incomplete: groups.is_err(),
            groups: groups.unwrap_or_default(),
            not_after: None,
        })
    }

    /// The address comes from discovery, not from the token: that may name a retired API, and the access token must go
    /// only to a server that it was issued for. This also finds the Graph of a national cloud.
    fn groups_from_graph(&self, metadata: &Metadata, access_token: &str) -> Result<Vec<String>, SsoError> {
        let graph = metadata.userinfo_endpoint.as_deref().and_then(|url| url.strip_suffix(GRAPH_USERINFO));
        let graph = graph.ok_or_else(|| SsoError::Provider("the token refers to another server for them".into()))?;
        let request = json!({ "securityEnabledOnly": false });
        match self.post_json::<GraphGroups>(&format!("{graph}{GRAPH_GROUPS}"), access_token, &request) {
            Ok(groups) => Ok(groups.value),
            Err(SsoError::Provider(why)) => Err(SsoError::Provider(format!("{why}; `scopes` must have User.Read"))),
            Err(error) => Err(error),
        }
    }
}

/// Whether the token says that it omits the groups, as Entra ID does for a user with more than 200.
fn has_overage(claims: &Claims, groups_claim: &str) -> bool {
    let is_elsewhere = claims.get("_claim_names").is_some_and(|names| names.get(groups_claim).is_some());
    is_elsewhere
        || (groups_claim == "groups" && claims.get("hasgroups").is_some_and(|has| has == true || has == "true"))
}

/// Looks up a claim by name or, failing that, by a dotted path such as `realm_access.roles`.
fn claim<'c>(claims: &'c Claims, name: &str) -> Option<&'c Value> {
    claims.get(name).or_else(|| {
        let (first, rest) = name.split_once('.')?;
        claim(claims.get(first)?.as_object()?, rest)
    })
}

/// Reads a name, a list of names, or an object whose keys are the names, as Zitadel sends its roles.
fn group_names(claim: &Value) -> Vec<String> {
    match claim {
        Value::Object(roles) => {
            roles.iter().filter(|(_, held)| **held != false).map(|(name, _)| name.clone()).collect()
        }
        names => jwt::texts(Some(names)).into_iter().map(str::to_owned).collect(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn groups_are_found_by_name_or_by_path_in_every_shape() {
        let claims = json!({
            "https://example.com/groups": "a",
            "realm_access": { "roles": ["b", 1, "c"] },
            "roles": { "d": { "17": "corp.example" }, "e": true, "f": false },
        });
        let groups = |name| claim(claims.as_object().unwrap(), name).map(group_names).unwrap_or_default();
        assert_eq!(groups("https://example.com/groups"), ["a"]);
        assert_eq!(groups("realm_access.roles"), ["b", "c"]);
        assert_eq!(groups("roles"), ["d", "e"]);
        assert!(groups("groups").is_empty());
    }
}
