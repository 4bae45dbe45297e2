//! `vigil export-config` and `vigil apply`.

use std::fs;
use std::sync::atomic::{AtomicBool, Ordering};

use serde_json::{Value, json};
use tempfile::TempDir;
use vigil_tests::{Cluster, Site};

use crate::fake::{Fake, exit_and_output};

const TRIES: &str = "# Seen in March.\ntitle: Tries\nid: tries\ndetection: {s: {a: 1}, condition: s}\n";
const CHAIN: &str = "id: chain\ncorrelation: {type: event_count, rules: [tries], timespan: 5m, condition: {gte: 3}}\n";
const SCHEDULE: &str = "name: Shop\nzone: UTC\n\
    layers: [{start: '2024-01-01T09:00', people: [ana], rotation: {every: 1, unit: week}}]\n";

/// A document of every shared kind, and whether it is activated.
const DOCUMENTS: [(&str, &str, bool); 16] = [
    ("receivers/chat", "slack: {url: {secret: slack}}\r\n", true),
    ("schedules/shop", SCHEDULE, false),
    ("policies/night", "name: Night\nsteps: [{schedule: shop}]\nlast_resort: {receiver: chat}\n", true),
    ("routes/urgent", "receiver: chat\npolicy: night\n", true),
    ("routes/old", "receiver: chat", false),
    ("workflows/wait", "policy: {name: Wait, conditions: ['rule:=tries'], workflow: [{wait: resolved}]}\n", true),
    ("checks/backup", "name: Backup\nheartbeat: 0 2 * * *\n", true),
    (
        "status-pages/main",
        "title: Shop\nurl: https://shop.example\ncomponents: [{name: Backup, checks: [backup]}]\n",
        false,
    ),
    ("rules/tries", TRIES, true),
    ("rules/chain", CHAIN, true),
    ("rules/off", "id: off\ndetection: {s: {a: 2}, condition: s}\n", false),
    ("dashboards/shop", "title: 'true'\nratio: 0.1\n", false),
    ("dashboards/Shop", "title: Twin\n", false),
    ("dashboards/.git", "title: Hidden\npanels: [{}]\n", false),
    ("searches/errors", "name: Errors\nquery: level:error\n", false),
    ("fleet/shops", "nodes: {names: [shop-*]}\nretention: {logs: {age: 30d}}\n", true),
];

/// A policy directory.
struct Checkout(TempDir);

impl Checkout {
    fn new() -> Checkout {
        Checkout(tempfile::tempdir().expect("a place for tests"))
    }

    fn write(&self, name: &str, text: &str) {
        let path = self.0.path().join(name);
        fs::create_dir_all(path.parent().expect("it is inside")).expect("writable");
        fs::write(path, text).expect("writable");
    }

    fn read(&self, name: &str) -> Option<String> {
        fs::read_to_string(self.0.path().join(name)).ok()
    }

    fn remove(&self, name: &str) {
        fs::remove_file(self.0.path().join(name)).expect("it is there");
    }

    fn rename(&self, from: &str, to: &str) {
        self.write(to, &self.read(from).expect("it is there"));
        self.remove(from);
    }

    /// Runs a command in the directory, checks its exit code and parts of its output, and returns the output.
    #[track_caller]
    fn expect(&self, url: &str, line: &str, exit: i32, parts: &[&str]) -> String {
        let mut command = vigil_tests::clean_command();
        let output = command.current_dir(self.0.path()).args(line.split(' ')).args(["--url", url]).output();
        let (ended, out, errors) = exit_and_output(&output.expect("vigil can be run"));
        let printed = out + &errors;
        assert_eq!(ended, Some(exit), "{line}: {printed}");
        for part in parts {
            assert!(printed.contains(part), "{line}: `{part}` is not in: {printed}");
        }
        printed
    }
}

fn save(site: &Site, name: &str, text: &str, activate: bool) {
    site.put(&format!("/v1/documents/{name}"), &json!({"text": text, "activate": activate}));
}

fn stored(site: &Site, name: &str) -> Value {
    site.client().get(&format!("/v1/documents/{name}"), &[]).expect("the node answers").json()
}

fn all_stored(site: &Site) -> Vec<Value> {
    DOCUMENTS.iter().map(|(name, ..)| stored(site, name)).collect()
}

fn fill_and_export(site: &Site) -> Checkout {
    DOCUMENTS.iter().for_each(|(name, text, activate)| save(site, name, text, *activate));
    let checkout = Checkout::new();
    checkout.write("README.md", "Our policy");
    checkout.write(".github/workflows/check.yml", "on: push");
    checkout.expect(&site.node().url, "export-config .", 0, &["16 written", "can name people"]);
    checkout
}

#[test]
fn an_export_changes_nothing_where_it_came_from_and_fills_an_empty_cluster() {
    let cluster = Cluster::apart(2, &[]);
    let (old, new) = (&cluster.sites[0], &cluster.sites[1]);
    let checkout = fill_and_export(old);

    checkout.expect(&new.node().url, "export-config .", 2, &["has none of the documents"]);
    let printed =
        checkout.expect(&new.node().url, "apply . --yes", 0, &["16 to create", "fleet/shops changes retention"]);
    assert!(!printed.contains("there is no active"), "a document came before one that it names: {printed}");
    for (copy, original) in all_stored(new).iter().zip(all_stored(old)) {
        assert_eq!(copy["text"], original["text"].as_str().expect("a text").replace('\r', ""));
        assert_eq!(copy["state"], original["state"], "{copy}");
    }
    checkout.expect(&new.node().url, "apply . --check", 0, &[]);

    // Neither a draft, nor a Windows checkout, nor the layout of an object is a difference.
    let url = &old.node().url;
    save(old, "rules/tries", &TRIES.replace("a: 1", "a: 9"), false);
    checkout.write("rules/tries.yaml", &format!("\u{feff}{}", TRIES.replace('\n', "\r\n")));
    checkout.write("searches/errors.yaml", "{query: 'level:error', name: Errors} # by hand");
    let before = all_stored(old);
    checkout.expect(url, "apply . --prune --yes", 0, &["nothing to change", "rules/tries has a newer version"]);
    assert_eq!(all_stored(old), before);

    old.delete("/v1/documents/dashboards/.git");
    save(old, "routes/old", "receiver: chat", true);
    checkout.expect(url, "export-config .", 0, &["1 written, 14 unchanged, 1 removed"]);
    assert!(checkout.read("README.md").is_some() && checkout.read("dashboards/%53hop.yaml").is_some());
    checkout.expect(url, "apply . --check", 0, &[]);

    // Disabling a document must not bring its draft to the front.
    checkout.rename("rules/tries.yaml", "rules/disabled/tries.yaml");
    checkout.expect(url, "apply . --yes", 0, &["deactivate rules/tries"]);
    checkout.expect(url, "apply . --check", 0, &[]);
}

#[test]
fn edits_are_shown_and_applied_and_only_prune_deletes() {
    let cluster = Cluster::start(1);
    let site = &cluster.sites[0];
    let url = &site.node().url;
    let checkout = fill_and_export(site);
    let cover = "overrides: [{id: cover, person: bo, from: '2099-01-01T00:00', to: '2099-01-02T00:00'}]";
    save(site, "schedules/shop", &format!("{SCHEDULE}{cover}"), false);

    checkout.write("schedules/shop.yaml", &SCHEDULE.replace("Shop", "Store"));
    checkout.rename("rules/disabled/off.yaml", "rules/off.yml");
    checkout.rename("checks/backup.yaml", "checks/disabled/backup.yaml");
    checkout.remove("policies/night.yaml");
    let before = all_stored(site);
    let summary = "1 to update, 1 to activate, 1 to deactivate, 1 to delete";
    checkout.expect(url, "apply . --check", 1, &["-name: Shop\n+name: Store\n", summary]);
    checkout.expect(url, "apply .", 2, &["stdin is not a terminal"]);
    assert_eq!(all_stored(site), before);

    checkout.expect(url, "apply . --yes", 0, &["policies: keeping 1 without a file"]);
    assert_eq!(stored(site, "schedules/shop")["content"]["overrides"][0]["person"], "bo");
    let states = ["rules/off", "checks/backup", "policies/night"].map(|name| stored(site, name)["state"].clone());
    assert_eq!(states, ["active", "off", "active"]);
    checkout.expect(
        url,
        "apply . --check --json",
        1,
        &[r#""action":"delete""#, "routes/urgent still names policies/night"],
    );
    checkout.expect(url, "apply . --prune --yes", 0, &["routes/urgent: there is no active policy `night`"]);
    checkout.expect(url, "apply . --check", 0, &[]);

    // An exported override that is then cancelled does not come back.
    checkout.expect(url, "export-config .", 0, &["1 written"]);
    checkout.expect(url, "oncall cancel shop cover", 0, &[]);
    checkout.expect(url, "apply . --yes", 0, &["nothing to change", "keeps the cluster's overrides"]);

    // A fleet setting stays while its replacement does not work.
    let busy_port = url.replace("http", "tcp");
    checkout
        .write("fleet/new.yaml", &format!("nodes: all\nsources: {{a: {{input: syslog, listen: ['{busy_port}']}}}}"));
    checkout.rename("fleet/shops.yaml", ".shops");
    checkout.expect(url, "apply . --prune --yes", 1, &["none is withdrawn", "fleet/new has failed"]);
    checkout.rename(".shops", "fleet/shops.yaml");
    checkout.expect(url, "apply . --check", 1, &["nothing to change", "fleet/new has failed"]);
}

#[test]
fn a_wrong_file_directory_or_token_changes_nothing() {
    let cluster = Cluster::start(1);
    let site = &cluster.sites[0];
    let url = &site.node().url;
    let checkout = fill_and_export(site);
    let before = all_stored(site);

    checkout.write("routes/urgent.yaml", "receiver: chat\n");
    for (name, text, error) in [
        ("searches/new.yaml", "name: A\nquery: '('", "searches/new.yaml:2:1"),
        ("dashboards/shop.yaml", "title: A\npanels: [{}]", "needs a `title`"),
        ("routes/new.yaml", "", "non-empty"),
        ("rules/new.yaml", "id: other\ndetection: {s: {a: 1}, condition: s}", "other.yaml"),
        ("rules/disabled/tries.yaml", TRIES, "is the same document"),
        ("rules/linux/new.yaml", TRIES, "the only folder"),
        ("dashboard/new.yaml", "title: A", "not a shared kind"),
        ("dashboards/disabled/new.yaml", "title: A", "cannot be deactivated"),
    ] {
        checkout.write(name, text);
        checkout.expect(url, "apply . --prune --yes", 2, &[error]);
        checkout.remove(name);
    }
    checkout.remove("rules/tries.yaml");
    checkout.expect(url, "apply . --prune --yes", 2, &["rules/chain.yaml:"]);

    let wrong = Checkout::new();
    wrong.expect(url, "apply . --prune --yes", 2, &["has no documents"]);
    wrong.write("vigil-policy.yaml", "kinds: [dashboards]");
    wrong.expect(url, "apply . --prune --yes", 2, &["would delete everything"]);
    wrong.remove("vigil-policy.yaml");
    wrong.write("rules/tries.yaml", TRIES);
    wrong.expect(url, "apply . --prune --yes", 2, &["--prune needs a vigil-policy.yaml"]);
    wrong.expect(url, "export-config .", 2, &["not from an export"]);
    assert_eq!(all_stored(site), before);

    for (role, flags) in [("admin", ""), ("operator", " --token-file .admin"), ("reader", " --token-file .admin")] {
        let printed = checkout.expect(url, &format!("token create {role} --role {role}{flags}"), 0, &[]);
        checkout.write(&format!(".{role}"), printed.lines().next().expect("the secret comes first"));
    }
    checkout.rename("status-pages/disabled/main.yaml", "status-pages/main.yaml");
    checkout.expect(url, "apply . --yes --token-file .operator", 5, &["changing status-pages requires the admin role"]);
    checkout.expect(url, "apply . --check --token-file .reader", 5, &["reading receivers", "--kind"]);
    checkout.expect(url, "apply . --check --kind routes --token-file .reader", 1, &["update routes/urgent"]);
}

#[test]
fn an_edit_after_the_diff_is_not_overwritten() {
    let is_edited = AtomicBool::new(false);
    let node = Fake::start(move |request| {
        let kind = json!({"name": "dashboards", "readers": "reader", "writers": "operator",
            "needs_activation": false, "personal": false});
        let theirs = json!({"id": "shop", "title": "Theirs", "state": "saved", "base": ["4f"], "conflicts": [],
            "edited": "", "by": "hq"});
        let answer = match request {
            "GET /v1/documents" => json!({"kinds": [kind]}),
            "GET /v1/export/documents/dashboards" => return (200, String::new()),
            "POST /v1/lint/documents/dashboards" => {
                is_edited.store(true, Ordering::SeqCst);
                json!({"errors": [], "warnings": []})
            }
            _ if is_edited.load(Ordering::SeqCst) => json!({"revision": "2", "documents": [theirs]}),
            _ => json!({"revision": "1", "documents": []}),
        };
        (200, answer.to_string())
    });
    let checkout = Checkout::new();
    checkout.write("dashboards/shop.yaml", "title: Ours");
    checkout.expect(&node.url, "apply . --yes", 1, &["somebody has changed dashboards/shop"]);
    assert!(node.requests().iter().all(|request| !request.what.starts_with("PUT")));
}

#[test]
fn a_node_without_documents_is_asked_to_be_upgraded() {
    Checkout::new().expect(&Fake::constant(404, "").url, "export-config .", 4, &["upgrade it"]);
}
