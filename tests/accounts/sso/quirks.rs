//! Tests of OpenID Connect with a provider that behaves as the documentation of Okta, Entra ID and Zitadel describes.

use serde_json::{Value, json};

use super::browser::Browser;
use super::oidc::{settings, sign_in, start};
use super::{Office, assert_mentions, printed, refusal};

fn behave(office: &Office, quirks: &Value) {
    office.write("quirks.json", &quirks.to_string());
}

fn restart(office: &mut Office, port: u16, more: &str) {
    office.start(&settings(office, &format!("http://127.0.0.1:{port}"), more));
}

/// Signs in, and returns the groups of the session.
#[track_caller]
fn groups_after_sign_in(office: &Office, login: &str) -> Value {
    let mut browser = Browser::new();
    let answer = sign_in(office, &mut browser, login);
    assert_eq!(answer.header("location"), Some(office.url("/v1/me").as_str()), "{}", answer.text);
    browser.get(&office.url("/v1/me")).json()["groups"].clone()
}

#[test]
fn the_client_authenticates_by_one_method_which_can_be_chosen() {
    let (mut office, _provider, port) = start();
    office.furnish("blue-team");
    behave(&office, &json!({"one_method": true}));
    assert_eq!(groups_after_sign_in(&office, "id-grace"), json!(["blue"]));
    let begun = office.post("/v1/sso/oidc/device", &json!({})).json();
    assert_eq!(office.post("/v1/sso/oidc/device/token", &json!({"device_code": begun["device_code"]})).status, 202);

    behave(&office, &json!({"only_post": true}));
    assert_eq!(refusal(&sign_in(&office, &mut Browser::new(), "id-grace")), "502 sso_provider");
    restart(&mut office, port, ", token_endpoint_auth_method: client_secret_post");
    assert_eq!(groups_after_sign_in(&office, "id-grace"), json!(["blue"]));
}

#[test]
fn the_test_command_compares_scopes_and_quotes_the_provider() {
    let (mut office, _provider, port) = start();
    let usual = settings(&office, &format!("http://127.0.0.1:{port}"), "");
    let test = |office: &Office| office.run("ada", &["sso", "test"], "");
    let clean = test(&office);
    assert!(clean.status.success() && !printed(&clean).contains("warning"), "{}", printed(&clean));

    behave(&office, &json!({"only_post": true}));
    assert_mentions(&test(&office), "invalid_request: Send the client credentials once, in the right place.");
    behave(&office, &json!({}));

    office.start(&usual.replace("groups]", "teams]"));
    let unlisted = test(&office);
    let warning = "warning: the provider does not list the scope `teams`";
    assert!(unlisted.status.success() && printed(&unlisted).contains(warning), "{}", printed(&unlisted));

    office.start(&usual.replace("groups]", "phone]"));
    assert_mentions(&test(&office), "invalid_scope: requested scope is not allowed");

    office.start(&usual.replace(&office.url(""), &office.url("/unregistered")));
    assert!(printed(&test(&office)).contains("register the redirect URI"));
}

#[test]
fn roles_may_be_the_keys_of_an_object() {
    let (mut office, _provider, port) = start();
    let claim = "urn:zitadel:iam:org:project:17:roles";
    restart(&mut office, port, &format!(", groups_claim: '{claim}'"));
    office.furnish("blue-team");
    behave(&office, &json!({"claims": {claim: {"blue-team": {"23": "corp.example"}}}}));
    assert_eq!(groups_after_sign_in(&office, "id-outsider"), json!(["blue"]));
}

#[test]
fn null_fields_and_unreadable_keys_void_nothing() {
    let (office, _provider, _) = start();
    office.furnish("blue-team");
    behave(&office, &json!({"key_fields": {"crv": null, "x": null}, "claims": {"azp": null, "groups": null}}));
    assert_eq!(groups_after_sign_in(&office, "id-grace"), json!(["blue"]));
}

#[test]
fn rights_that_are_given_by_a_name_from_the_provider_come_with_a_warning() {
    let (office, _provider, _) = start();
    office.furnish("blue-team");
    groups_after_sign_in(&office, "id-grace");
    let change = |arguments: &[&str]| -> serde_json::Value {
        serde_json::from_str(&office.admin(&[arguments, &["--json"]].concat())).expect("a user")
    };
    let by_name = change(&["user", "role", "grace.hopper", "writer"]);
    for user in [&by_name, &change(&["group", "add", "blue", "grace.hopper"])] {
        assert!(user["warning"].as_str().is_some_and(|warning| warning.contains("`id-grace`")), "{user}");
    }
    assert!(change(&["user", "role", by_name["id"].as_str().expect("an id"), "reader"])["warning"].is_null());
}

#[test]
fn failing_user_info_costs_only_the_groups_and_says_so() {
    let (office, _provider, _) = start();
    office.furnish("blue-team");
    assert_eq!(groups_after_sign_in(&office, "id-grace"), json!(["blue"]));
    office.admin(&["user", "role", "grace.hopper", "writer"]);
    for status in [500, 401] {
        behave(&office, &json!({"userinfo_status": status}));
        let mut grace = Browser::new();
        let answer = sign_in(&office, &mut grace, "id-grace");
        let notice = office.url("/login?warning=groups_missing&next=%2Fv1%2Fme");
        assert_eq!(answer.header("location"), Some(notice.as_str()), "{}", answer.text);
        let me = grace.get(&office.url("/v1/me")).json();
        assert_eq!((&me["user"]["name"], &me["groups"]), (&json!("grace.hopper"), &json!([])));
        assert_eq!(me["grants"][0]["role"], "writer");
    }
    // Only a group would let her in.
    assert_eq!(refusal(&sign_in(&office, &mut Browser::new(), "id-namesake")), "502 sso_groups_unknown");

    // Where no group is mapped, nothing is missing.
    office.admin(&["group", "set", "blue", "--role", "reader", "--external", "*"]);
    assert_eq!(groups_after_sign_in(&office, "id-namesake"), json!(["blue"]));
}

#[test]
fn groups_that_do_not_fit_into_the_token_are_fetched() {
    let (office, _provider, port) = start();
    office.furnish("group-250");
    let groups: Vec<String> = (0..300).map(|n| format!("group-{n}")).collect();
    // Nothing is served at the address in the token.
    let source = json!({"src1": {"endpoint": format!("http://127.0.0.1:{port}/retired")}});
    for claims in [json!({"_claim_names": {"groups": "src1"}, "_claim_sources": source}), json!({"hasgroups": true})] {
        behave(&office, &json!({"claims": claims, "graph_groups": groups}));
        assert_eq!(groups_after_sign_in(&office, "id-outsider"), json!(["blue"]));
        behave(&office, &json!({"claims": claims}));
        assert_eq!(refusal(&sign_in(&office, &mut Browser::new(), "id-outsider")), "502 sso_groups_unknown");
    }
    assert!(office.node().printed().contains("User.Read"), "{}", office.node().printed());
}
