//! Judges the tokens, the roles of users and groups, and single sign-on.

use serde::de::IgnoredAny;
use serde_json::Value;
use vigil_backend::{GrantStatus, GroupStatus, RoleName, TokenState, TokenStatus, UserState, UserStatus};
use vigil_client::{Client, Failure};

use super::{list, unanswered, warning_about};
use crate::commands::doctor::{Finding, tokens};

/// A token, user or group with its rights.
struct Holder {
    name: String,
    grant: GrantStatus,
}

impl Holder {
    fn has(&self, class: &str) -> bool {
        self.grant.classes.iter().any(|name| name == class)
    }

    fn sees_all_of(&self, classes: &[&str]) -> bool {
        self.grant.filter.is_empty() && classes.iter().all(|class| self.has(class))
    }
}

pub(super) fn check(client: &Client) -> Vec<Finding> {
    let mut findings = match rights(client) {
        Ok(findings) => findings,
        Err(failure) => ["tokens", "audit log", "dashboards"].map(|check| unanswered(check, &failure)).to_vec(),
    };
    match client.fetch_json("/v1/sso/settings", &[]) {
        Ok(settings) => findings.extend(single_sign_on(&settings)),
        Err(failure) => findings.push(unanswered("sign-on", &failure)),
    }
    findings
}

fn rights(client: &Client) -> Result<Vec<Finding>, Failure> {
    let mut valid: Vec<TokenStatus> = list(client, "tokens")?;
    valid.retain(|token| token.state == TokenState::Good);
    let mut findings = token_findings(&valid);

    let holders = holders(valid, list(client, "users")?, list(client, "groups")?);
    let names = |is_wanted: fn(&Holder) -> bool| -> Vec<String> {
        holders.iter().filter(|holder| is_wanted(holder)).map(|holder| holder.name.clone()).collect()
    };
    // A narrower list with `audit` was chosen on purpose. This one is the default of earlier releases.
    let plain_readers = names(|holder| {
        holder.grant.role == RoleName::Reader && holder.sees_all_of(&["audit", "findings", "logs", "metrics", "traces"])
    });
    let fix = "unless they are auditors, give the role again with `--class logs,metrics,traces,findings`; in a \
               cluster from an earlier release, a user then loses rules and schedules too";
    let warning = warning_about("audit log", "these readers can query it", &plain_readers, fix);
    findings.push(warning.unwrap_or_else(|| Finding::ok("audit log", "no plain reader can query it")));
    let mut auditors = names(|holder| holder.grant.role == RoleName::Reader && holder.has("audit"));
    auditors.retain(|name| !plain_readers.contains(name));
    if !auditors.is_empty() {
        let question = format!("whether these readers need it: {}", auditors.join(", "));
        findings.push(Finding::unchecked("audit log", question, "if not, give the role again without that class"));
    }

    let scoped = names(|holder| holder.grant.role != RoleName::Writer && !holder.sees_all_of(&["findings", "logs"]));
    if !scoped.is_empty() && !list::<IgnoredAny>(client, "dashboards")?.is_empty() {
        let question = format!("whether their titles and queries are fit to be seen by {}", scoped.join(", "));
        findings.push(Finding::unchecked("dashboards", question, "keep confidential words out of all dashboards"));
    }
    Ok(findings)
}

fn holders(tokens: Vec<TokenStatus>, users: Vec<UserStatus>, groups: Vec<GroupStatus>) -> Vec<Holder> {
    let mut holders = Vec::new();
    for TokenStatus { name, role, classes, filter, warning, .. } in tokens {
        holders.push(Holder { name: format!("token {name}"), grant: GrantStatus { role, classes, filter, warning } });
    }
    for user in users.into_iter().filter(|user| user.state == UserState::Active) {
        holders.extend(user.grant.map(|grant| Holder { name: format!("user {}", user.name), grant }));
    }
    for group in groups {
        holders.extend(group.grant.map(|grant| Holder { name: format!("group {}", group.name), grant }));
    }
    holders
}

fn token_findings(valid: &[TokenStatus]) -> Vec<Finding> {
    let names = |is_wanted: fn(&TokenStatus) -> bool| -> Vec<String> {
        valid.iter().filter(|token| is_wanted(token)).map(|token| token.name.clone()).collect()
    };
    let mut findings = tokens::findings(valid);

    let lasting = names(|token| token.expires.is_none());
    let fix = "replace each with `vigil token create --for 90d`, and revoke it";
    findings.extend(warning_about("token expiry", "these never expire", &lasting, fix));

    let unfiltered = names(|token| token.role != RoleName::Admin && token.filter.is_empty());
    let fix = "unless its program needs all events, replace each with `vigil token create --filter`";
    findings.extend(warning_about("token scope", "these have no filter", &unfiltered, fix));

    let powerful = names(|token| matches!(token.role, RoleName::Admin | RoleName::Operator));
    if !powerful.is_empty() {
        let question = format!("whether a lower role would do for {}", powerful.join(", "));
        findings.push(Finding::unchecked("token role", question, "make an agent a writer, and a dashboard a reader"));
    }
    findings
}

fn single_sign_on(settings: &Value) -> Vec<Finding> {
    let mut findings = Vec::new();
    if settings["oidc"]["device_flow"] == true {
        let detail = "users of this node can be tricked into confirming an attacker's code";
        findings.push(Finding::warning("device flow", detail, "set `sso.oidc.device_flow: false`"));
    }
    let question = "single sign-on on other nodes, and whether a provider requires a second factor";
    findings.push(Finding::unchecked("sign-on", question, "require one there, and run this on each node with `sso`"));
    findings
}
