//! Tests of composing a file with documents and accounts.

use expect_test::expect;
use vigil_model::{Cause, Severity};

use super::*;
use crate::channel::testing::{NOW, tree};
use crate::escalation::Stage;
use crate::people::Contacts;

const FILE: &str = "receivers: {local: {webhook: 'http://local.invalid/'}}\n\
    secrets: {bot: {value: s3cret, hosts: [slack.com, '*.example.com']}}\n";

fn file() -> Routing {
    file_with("")
}

fn file_with(more: &str) -> Routing {
    let section = tree(&format!("{FILE}{more}"));
    let files = |path: &str| Err(Cause::new(path));
    let mut faults = Vec::new();
    let settings = Settings::read(&section, &mut faults);
    let channels = settings.receivers.iter().map(|(id, receiver)| (id.as_str(), &receiver.channel));
    let receivers = Receivers::read(channels, &files, &mut faults);
    let secrets = Secrets::read(&section, &files, &mut faults);
    assert_eq!(faults, []);
    Routing::of_file(settings, receivers, secrets)
}

fn replicated(documents: &[(Part, &str, &str)]) -> Replicated {
    let mut replicated = Replicated::default();
    for (part, id, text) in documents {
        replicated.documents.entry(*part).or_default().insert((*id).to_owned(), (*text).to_owned());
    }
    replicated
}

fn problems(routing: &Routing) -> String {
    routing.problems.iter().map(|it| format!("{} {}: {}\n", it.part.name(), it.id, it.message)).collect()
}

#[test]
fn a_node_never_uses_a_document_that_runs_reads_or_leaks_anything() {
    let mut shown = String::new();
    for text in [
        "command: /bin/true",
        "command: [{run: /bin/true}]",
        "slack: {token_file: token, channel: C1}",
        "webhook: 'https://a.example.com/${TOKEN}'",
        "pagerduty: inline",
        "slack: https://hooks.example.com/inline",
        "email: {server: a.example.com, from: a@b, to: c@d, ca: ca.pem}",
        "slack: {token: {secret: bot}, channel: C1, title: {secret: bot}}",
        "webhook: {url: 'https://slack.com/', headers: {Host: other.invalid}}",
        "slack: {token: {secret: other}, channel: C1}",
        "slack: {token: {secret: bot}, channel: C1, api: 'https://slack.com.invalid'}",
        "slack: {token: {secret: bot}, channel: C1, api: 'http://slack.com'}",
        "webhook: {url: 'https://notexample.com/.example.com', headers: {x-key: {secret: bot}}}",
        "email: {server: mail.invalid, from: a@b, to: c@d, user: a, password: {secret: bot}}",
        "webhook: {secret: bot}",
        "pagerduty: {secret: bot}",
    ] {
        let routing = file().with(&replicated(&[(Part::Receiver, "x", text)]), NOW);
        assert!(routing.receivers.get("x").is_none() && routing.settings.unavailable.contains_key("x"), "{text}");
        let is_error = !file().check(Part::Receiver, "x", text, NOW).errors.is_empty();
        shown += &format!("{} {}", if is_error { "error" } else { "warning" }, problems(&routing));
    }
    assert!(!shown.contains("s3cret"));
    expect![[r#"
        error receiver x: a `command` channel can only be defined in a node's own file
        error receiver x: a `command` channel can only be defined in a node's own file
        error receiver x: `token_file`: a document cannot name a file; write `{secret: NAME}`
        error receiver x: a document cannot use `${…}`; write `{secret: NAME}`
        error receiver x: a document holds no secrets; write `key: {secret: NAME}`, and enter the value in the form or with `vigil secrets set NAME`
        error receiver x: a document holds no secrets; write `url: {secret: NAME}`, and enter the value in the form or with `vigil secrets set NAME`
        error receiver x: receiver `x`: `ca`: a document cannot name a file
        error receiver x: `title` cannot be a secret
        error receiver x: a document cannot set the header `host`
        warning receiver x: this node does not declare the secret `other` below `alerts.secrets`
        warning receiver x: this node does not allow the secret `bot` to be sent to slack.com.invalid; see its `hosts`
        warning receiver x: this node does not allow the secret `bot` to be sent without TLS; use https://, or set its `insecure_http`
        warning receiver x: this node does not allow the secret `bot` to be sent to notexample.com; see its `hosts`
        warning receiver x: this node does not allow the secret `bot` to be sent to mail.invalid; see its `hosts`
        warning receiver x: receiver `x`: `url` is an address that begins with https:// or http://, without a user in it
        warning receiver x: this node does not allow the secret `bot` to be sent to events.pagerduty.com; see its `hosts`
    "#]].assert_eq(&shown);
}

#[test]
fn a_missing_secret_affects_only_its_own_channel() {
    let text =
        "slack: {token: {secret: bot}, channel: C1, api: 'https://Chat.example.com:8443'}\npagerduty: {secret: pd}";
    let routing = file().with(&replicated(&[(Part::Receiver, "x", text)]), NOW);
    assert!(routing.receivers.get("x/slack").is_some());
    assert_eq!(routing.settings.unavailable.keys().collect::<Vec<_>>(), ["x/pagerduty"]);
}

#[test]
fn the_file_and_every_matching_document_notify() {
    let nested =
        "receiver: all\ntimes: {always: {from: '00:00'}}\nroutes: [{match: team=db, receiver: db, mute: always}]";
    let routes = [(Part::Route, "a", nested), (Part::Route, "b", "match: team=db\nreceiver: audit")];
    let routing = file().with(&replicated(&routes), NOW);
    let notified = |team: &str| {
        let destinations = routing.settings.destinations(&[("team".to_owned(), team.to_owned())].into(), NOW);
        destinations.into_iter().flat_map(|to| [to.receiver, to.muted_by]).flatten().collect::<Vec<_>>()
    };
    assert_eq!(notified("web"), ["local", "all"]);
    assert_eq!(notified("db"), ["local", "db", "a/always", "audit"]);
}

#[test]
fn unknown_names_are_reported() {
    let schedule = r#"{"zone":"UTC","layers":[{"start":"2020-01-01T00:00","people":[["ana","local"]]}]}"#;
    let documents = [
        (Part::Receiver, "local", "webhook: http://other.invalid/"),
        (Part::Receiver, "x", "webhook: http://x.invalid/\nfallback: gone"),
        (Part::Route, "a", "receiver: gone\nroutes: [{policy: none}]"),
        (Part::Policy, "p", r#"{"steps":[{"schedule":"s","person":["cy","di"]}],"last_resort":{"receiver":"x"}}"#),
        (Part::Schedule, "s", schedule),
        (Part::Schedule, "unused", schedule),
    ];
    let accounts = vec![Account { id: "1".to_owned(), name: "di".to_owned(), ..Account::default() }];
    let routing = file().with(&Replicated { accounts, ..replicated(&documents) }, NOW);
    expect![[r#"
        receiver local: this node uses the receiver of the same name in its own file instead
        receiver x: `fallback`: there is no active receiver `gone`
        route a: there is no active policy `none`
        route a: there is no active receiver `gone`
        policy p: `di` cannot be paged: the user is disabled or has no contact method
        policy p: there is no person `cy`
        schedule s: `ana` cannot be paged: there is no user or receiver of this name
    "#]]
    .assert_eq(&problems(&routing));
    assert_eq!(routing.receivers.resolve("gone").err(), Some("there is no active receiver `gone`"));
}

#[test]
fn a_user_is_reached_by_contacts_or_else_by_mail_but_not_while_disabled() {
    let providers =
        "telegram: {token: {secret: bot}, api: 'https://a.example.com'}\nemail: {server: mail.invalid, from: a@b}";
    let contacts = Contacts::read(&tree("methods: [{via: telegram, address: 7}]"), &mut Vec::new());
    let account = |name: &str| Account {
        id: format!("id-{name}"),
        name: name.to_owned(),
        email: format!("{name}@example.com"),
        ..Account::default()
    };
    let accounts =
        vec![Account { contacts, ..account("ana") }, account("ben"), Account { is_disabled: true, ..account("cy") }];
    let routing = file().with(&Replicated { accounts, ..replicated(&[(Part::Receiver, "x", providers)]) }, NOW);
    let reached = |name| {
        let channel = routing.settings.people.find(name).expect("a user").channels().pop()?;
        let (provider, address) = routing.receivers.resolve(&channel).expect("it is usable");
        Some((provider.id.as_str(), address?))
    };
    assert_eq!(
        ["ana", "ben", "cy"].map(reached),
        [Some(("x/telegram", "7")), Some(("x/email", "ben@example.com")), None]
    );
}

#[test]
fn the_topmost_receiver_stands_in_for_a_missing_policy_or_a_useless_last_resort() {
    let documents = [
        (Part::Receiver, "mail", "email: {server: mail.invalid, from: a@b}"),
        (Part::Receiver, "other", "webhook: http://other.invalid/"),
        (Part::Route, "a", "policy: p"),
        (Part::Policy, "p", r#"{"steps":[{"receiver":"other"}],"last_resort":{"receiver":"mail"}}"#),
    ];
    let routing = file_with("route: {receiver: local}").with(&replicated(&documents), NOW);
    let paged = |policy| {
        let plan = routing.settings.plan(policy, Stage::LastResort, Severity::High, NOW);
        plan.pages.into_iter().map(|page| page.channel).collect::<Vec<_>>()
    };
    assert_eq!(paged(None), ["local"]);
    assert_eq!(paged(routing.settings.policies.get("p")), ["mail", "local"]);
    assert_eq!(problems(&routing), "policy p: `mail` has no recipient; it only serves contact methods\n");
}

#[test]
fn members_of_a_group_who_would_not_be_paged_are_reported() {
    let policy = r#"{"steps":[{"group":["empty","SSO"]}],"last_resort":{"receiver":"local"}}"#;
    let groups = ["empty", "sso"].map(|name| Group { name: name.to_owned(), has_external_members: name == "sso" });
    let accounts = vec![Account { name: "di".to_owned(), groups: vec!["sso".to_owned()], ..Account::default() }];
    let shared = Replicated { accounts, groups: groups.into(), ..replicated(&[(Part::Policy, "p", policy)]) };
    expect![[r#"
        policy p: `di` cannot be paged: the user is disabled or has no contact method
        policy p: group `SSO` pages only members added in Vigil, not those from the identity provider
        policy p: group `empty` has no members
    "#]]
    .assert_eq(&problems(&file().with(&shared, NOW)));
}

#[test]
fn a_name_from_an_identity_provider_never_takes_the_pages_for_an_address() {
    let address = "ana@example.com";
    let accounts = vec![
        Account { id: "1".to_owned(), name: "ana".to_owned(), email: address.to_owned(), ..Account::default() },
        Account { id: "2".to_owned(), name: address.to_owned(), is_external: true, ..Account::default() },
    ];
    let routing = file().with(&Replicated { accounts, ..Replicated::default() }, NOW);
    assert_eq!(routing.settings.people.find(address).expect("a user").id, "1");
}

#[test]
fn a_secret_stays_within_the_port_and_path_of_its_hosts() {
    let section = tree("secrets: {bot: {value: s3cret, hosts: ['A.example:443/Team/', '::1', 'mail.example:465']}}");
    let mut faults = Vec::new();
    let secrets = Secrets::read(&section, &|path: &str| Err(Cause::new(path)), &mut faults);
    assert_eq!(faults, []);
    for url in [
        "https://a.example/Team",
        "https://a.example:443/Team/x?y=..",
        "https://[::1]:8/x",
        "smtp://[mail.example]:465",
    ] {
        assert_eq!(secrets.permit("bot", url, true), Ok(()), "{url}");
        assert_eq!(secrets.permit_request(url), Ok(()), "{url}");
    }
    for rest in ["", ":8443/Team", "/Teams", "/team", "/Team/../other", "/Team/%2E%2e/other", "?/Team"] {
        let url = format!("https://a.example{rest}");
        assert!(secrets.permit("bot", &url, true).is_err() && secrets.permit_request(&url).is_err(), "{url}");
    }
}

const HOOK: &str = "webhook: {url: 'https://a.invalid/team', headers: {authorization: {secret: key}}}";

fn bind(text: &str, value: &str) -> Result<StoredSecret, BindError> {
    file().bind_secret("key", value, Purpose::Draft { id: "x", text })
}

/// Returns the routing of a node that uses the stored secret `key`.
fn with_stored(secret: &StoredSecret, receivers: &[(&str, &str)]) -> Routing {
    let documents: Vec<_> = receivers.iter().map(|(id, text)| (Part::Receiver, *id, *text)).collect();
    let secrets = [("key".to_owned(), secret.clone())].into();
    Routing { uses_stored_secrets: true, ..file() }.with(&Replicated { secrets, ..replicated(&documents) }, NOW)
}

#[test]
fn a_stored_secret_is_bound_to_all_destinations_of_its_channel() {
    let mail = "email: {server: mail.invalid, from: a@b, user: a, client_id: c, client_secret: {secret: key}, \
                refresh_token: {secret: later}, token_url: 'https://id.invalid/token'}";
    let outcomes = [
        ("pagerduty: {secret: key}", "tulip"),
        (mail, "tulip"),
        ("slack: {secret: key}", "https://hooks.invalid/tulip?tulip"),
        ("slack: {secret: key}", "http://hooks.invalid/tulip"),
        ("slack: {secret: key}", "tulip"),
        ("slack: {secret: other}", "tulip"),
        (HOOK, "tulip\n"),
    ]
    .map(|(text, value)| match bind(text, value) {
        Ok(secret) => format!("{:?}\n", secret.destinations),
        Err(why) => format!("{why}\n"),
    });
    expect![[r#"
        {"https://events.pagerduty.com:443/v2/enqueue"}
        {"https://id.invalid:443/token", "smtp://mail.invalid:587"}
        {"https://hooks.invalid:443/***"}
        the secret `key` would leave this machine unencrypted; use an address that begins with https://
        receiver `x`: `url` is an address that begins with https:// or http://, without a user in it
        the receiver `x` is not active, or does not name this secret
        a secret is one line of 1 to 4000 printable ASCII characters
    "#]]
    .assert_eq(&outcomes.concat());
}

#[test]
fn changing_the_destination_discards_a_stored_secret() {
    let secret = bind(HOOK, "tulip").unwrap();
    assert_eq!(
        Vec::from_iter(&secret.bindings),
        ["79ec0f50296b031ad47bdbfc7047372a849faad6443faa0d914d817f61596ecc"],
        "stored bindings must stay valid"
    );
    let before = with_stored(&secret, &[("x", HOOK)]);
    assert!(before.secrets.permit_request("https://a.invalid/team").is_err(), "workflows gain no host");
    let changes = [("a.", "b."), ("/team", ":444/team"), ("team", "team/b"), ("https", "http"), ("authorization", "x")];
    for (from, to) in changes {
        let after = with_stored(&secret, &[("x", &HOOK.replace(from, to))]);
        assert!(after.receivers.get("x").is_none(), "{to}");
        assert_eq!(after.redirected_secrets(&before), ["key"], "{to}");
    }
    let respelled = with_stored(&secret, &[("x", &HOOK.replace("a.invalid", "A.invalid:443"))]);
    assert!(respelled.receivers.get("x").is_some() && respelled.redirected_secrets(&before).is_empty());
    assert!(with_stored(&secret, &[]).redirected_secrets(&before).is_empty(), "a deactivation can be undone");
}

#[test]
fn another_receiver_neither_gains_nor_discards_a_stored_secret_by_naming_it() {
    let secret = bind(HOOK, "tulip").unwrap();
    let both = with_stored(&secret, &[("x", HOOK), ("y", &HOOK.replace("a.", "b."))]);
    assert!(both.receivers.get("x").is_some() && both.receivers.get("y").is_none());
    assert!(both.redirected_secrets(&with_stored(&secret, &[("x", HOOK)])).is_empty());
    assert_eq!(both.bind_secret("key", "rose", Purpose::Current).unwrap().bindings, secret.bindings);
    assert_eq!(both.bind_secret("key", "tulip", Purpose::Active("y")).unwrap().bindings.len(), 2);
    assert_eq!(both.bind_secret("key", "rose", Purpose::Active("y")), Err(BindError::InUse(vec!["x".to_owned()])));
}

#[test]
fn an_error_that_quotes_part_of_a_stored_secret_is_redacted() {
    let routing = with_stored(&bind(HOOK, "Bearer tulip-tulip-tulip").unwrap(), &[("x", HOOK)]);
    let answer = crate::channel::Answer::Http { status: 401, retry_after: None, body: b"bad tulip-tulip-tulip" };
    let outcome = format!("{:?}", routing.receivers.get("x").unwrap().outcome(&answer));
    assert!(outcome.contains("bad ***") && !format!("{routing:?}").contains("tulip"), "{outcome}");
}

#[test]
fn a_removed_receiver_sends_only_with_a_secret_that_still_exists() {
    let secret = bind(HOOK, "tulip").expect("it is bound");
    let earlier = with_stored(&secret, &[("x", HOOK)]);
    let removed = with_stored(&secret, &[]);
    let mut settings = removed.settings.clone();
    settings.keep_receivers_of(earlier.settings.clone());
    let mut former = FormerChannels::default();
    former.take_over(&settings, &earlier);

    let can_send = |routing: &Routing| former.receivers("x", routing).is_some_and(|it| it.get("x").is_some());
    assert!(can_send(&removed));
    assert!(!can_send(&Routing { uses_stored_secrets: true, ..file() }));
    assert!(!can_send(&Routing { uses_stored_secrets: false, ..removed }));
}
