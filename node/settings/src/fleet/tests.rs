//! Tests of what a node's own file overrides and permits.

use std::fs;
use std::os::unix::fs::symlink;
use std::sync::Arc;
use std::time::Duration;

use vigil_fate::rules::Rules;
use vigil_fleet::Document;
use vigil_ingest::{InputKind, NoNames, Sources};
use vigil_model::{Class, Timestamp};

use super::*;
use crate::{Layers, load};

/// A node whose directory is written `@` in settings.
struct Host {
    dir: tempfile::TempDir,
    own: OwnFile,
}

impl Host {
    fn new(settings: &str) -> Host {
        let dir = tempfile::tempdir().unwrap();
        fs::create_dir_all(dir.path().join("logs/data")).unwrap();
        let file = dir.path().join("logs/vigil.yaml");
        fs::write(&file, format!("data_dir: @/logs/data\n{settings}").replace('@', dir.path().to_str().unwrap()))
            .unwrap();
        let variables = [("TOKEN".to_owned(), "tulip".to_owned())].into();
        let loaded = load(&Layers { files: vec![file], variables, ..Layers::default() });
        assert!(!loaded.has_errors(), "{:?}", loaded.problems);
        let scrape = crate::scrape(&loaded.sections, &Default::default()).settings;
        Host { own: OwnFile::of(&loaded, scrape), dir }
    }

    fn run(&self, text: &str) -> Result<Sources, Refusal> {
        let document = document(&text.replace('@', self.dir.path().to_str().unwrap()));
        self.own.inputs(&[document], Arc::new(NoNames)).map(|config| config.sources)
    }
}

fn document(text: &str) -> Document {
    Document::read(&format!("nodes: all\n{text}"))
}

fn scrubbed(sources: &Sources, text: &str) -> String {
    sources.at(InputKind::Loki, None).decoder_config.pipeline.scrubbed_text(text, Timestamp(0))
}

#[test]
fn documents_neither_name_plugins_nor_free_clients_from_them() {
    let host = Host::new("plugins: {own: {kind: transform, command: x}}\npipeline: [plugin: own]");
    for text in [
        "plugins: {new: {kind: transform, command: x}}",
        "pipeline: [plugin: own]",
        "sources: {loki: {pipeline: [plugin: own]}}",
        "sources: {feed: {input: plugin, plugin: own}}",
    ] {
        assert!(matches!(host.run(text), Err(Refusal::Invalid(_))), "{text}");
    }
    let sources = host.run("sources: {loki: {pipeline: [decolorize]}}").unwrap();
    assert_eq!(sources.at(InputKind::Loki, None).decoder_config.pipeline.plugins(), ["own"]);
}

#[test]
fn no_path_leads_out_of_the_directories() {
    let host =
        Host::new("fleet: {directories: [@/logs], host_events: true}\nsources: {hec: {tls_cert: c, tls_key: own.key}}");
    let dir = host.dir.path();
    for file in ["private.csv", "logs/hosts.csv"] {
        fs::write(dir.join(file), "host,team\na,b\n").unwrap();
    }
    symlink(dir.join("private.csv"), dir.join("logs/link.csv")).unwrap();
    symlink(dir, dir.join("logs/up")).unwrap();
    let uses = [
        "sources: {file: {paths: 'PATH'}}",
        "sources: {loki: {tls_cert: @/logs/hosts.csv, tls_key: 'PATH'}}",
        "sources: {loki: {client_ca: 'PATH'}}",
        "sources: {loki: {pipeline: [lookup: {file: 'PATH', key: host, add: [team]}]}}",
    ];
    let outside = [
        "@/private.csv",
        "@/missing.csv",
        "@/logs/../private.csv",
        "@/logs/*/../../private.csv",
        "@/logs/link.csv",
        "@/logs/up/*.csv",
        "@/logs*/x",
        "@/logs-2/x",
        "@/logs/data/key",
        "@/logs/vigil.yaml",
        "@/logs/own.key",
        "hosts.csv",
    ];
    for text in uses {
        host.run(&text.replace("PATH", "@/logs/hosts.csv")).unwrap();
        for path in outside {
            let text = text.replace("PATH", path);
            assert!(matches!(host.run(&text), Err(Refusal::Outside(_))), "{text}");
        }
    }
    assert!(matches!(host.run("sources: {host: {watch: [@]}}"), Err(Refusal::Outside(_))));
    assert!(matches!(host.run("sources: {host: {watch: [@/logs]}}"), Err(Refusal::WatchesSecrets(_))));
    assert!(matches!(Host::new("").run("sources: {host: {collect: [processes]}}"), Err(Refusal::HostEvents)));
    Host::new("").run("sources: {host: {collect: [metrics]}}").unwrap();
}

#[test]
fn secrets_and_overrides_come_from_the_own_file() {
    let host = Host::new("fleet: {secrets: {tills: '${TOKEN}'}}\nsources: {loki: {enabled: false}}");
    let sources = host.run("sources: {hec: {secret_name: tills, labels: {a: '${TOKEN}'}}, loki: {}}").unwrap();
    let hec = sources.at(InputKind::Hec, None);
    assert_eq!(hec.spec.secret.as_deref(), Some("tulip"));
    assert!(hec.decoder_config.labels.iter().any(|(_, value)| value == "${TOKEN}"));
    assert!(!sources.at(InputKind::Loki, None).spec.enabled);
    assert!(matches!(host.run("sources: {hec: {secret_name: other}}"), Err(Refusal::UnknownSecret(_))));
    assert!(matches!(host.run("sources: {other: {input: loki}}"), Err(Refusal::InputTaken("loki"))));

    let sources = Host::new("pipeline: [remove: [patient]]").run("sources: {loki: {pipeline: [normalise]}}").unwrap();
    assert!(sources.at(InputKind::Loki, None).decoder_config.pipeline.dropped().any(|(stage, _)| stage == "remove"));
}

#[test]
fn scrubbing_is_weakened_only_with_permission() {
    let strict = Host::new("pipeline: [scrub: strict]");
    let with = |stages: &str| format!("sources: {{loki: {{pipeline: [{stages}]}}}}");
    for stages in ["scrub: OFF", "scrub: {cards: false}", "scrub: {keep: [password]}"] {
        assert!(matches!(strict.run(&with(stages)), Err(Refusal::WeakensScrubbing(2))), "{stages}");
    }
    for stages in ["", "scrub", "scrub: {email: off}"] {
        assert!(!scrubbed(&strict.run(&with(stages)).unwrap(), "to anna@example.com").contains("anna@"), "{stages}");
    }
    let lenient = Host::new("fleet: {weaken_scrubbing: true}").run(&with("scrub: off")).unwrap();
    assert_eq!(scrubbed(&lenient, "password=hunter2"), "password=hunter2");

    let groups = [document("pipeline: [scrub: strict]"), document("pipeline: [normalise]")];
    let sources = Host::new("").own.inputs(&groups, Arc::new(NoNames)).unwrap().sources;
    assert!(!scrubbed(&sources, "to anna@example.com").contains("anna@"));

    let broken = only_scrubbing(&document("pipeline: [geoip: {field: ip, file: /gone}, scrub: strict]"));
    let sources = Host::new("").own.inputs(&[broken], Arc::new(NoNames)).unwrap().sources;
    assert!(!scrubbed(&sources, "to anna@example.com").contains("anna@"));
}

#[test]
fn what_only_the_own_file_may_set_is_refused_when_saving_and_on_the_node() {
    let host = Host::new("fleet: {directories: [@]}");
    let forbidden = [
        "alerts: {}",
        "fleet: {weaken_scrubbing: true}",
        "retention: {logs: {age: 1d}, grace: 0s}",
        "sources: {hec: {secret: tulip}}",
        "sources: {a: {door: stdin}}",
        "sources: {ingest: {input: loki}}",
        "sources: {host: {root: /other}}",
        "sources: {file: {paths: /a, kubernetes: {api: 'https://other.example'}}}",
    ];
    for text in forbidden {
        assert_eq!(validate(&document(text)).errors.len(), 1, "{text}");
        assert!(matches!(host.run(text), Err(Refusal::Invalid(_))), "{text}");
    }
    let files = "pipeline: [geoip: {field: ip, file: /a}, threat: {lists: [/b, {file: /c}], allow: [/d]}]";
    assert_eq!(validate(&document(files)).errors, []);
    assert_eq!(validate(&document(&files.replace("/a", "a"))).errors.len(), 1);
}

#[test]
fn an_ambiguous_age_cannot_be_saved_but_a_saved_one_runs() {
    let text = "retention: {logs: {age: 6M}}";
    assert!(validate(&document(text)).errors[0].message.contains("`6M` could mean months or minutes"));
    assert!(Host::new("").run(text).is_ok());
    let rules = retention(&Rules::default(), [&document(text)]);
    assert_eq!(rules.classes[&Class::Logs].age, None);
    assert!(rules.ambiguous.first().unwrap().warning().starts_with("`retention.logs.age` in fleet settings"));
}

#[test]
fn a_change_of_retention_at_first_deletes_only_what_both_versions_delete() {
    let rules = |own: &Rules, text: &str| retention(own, [&document(&format!("retention: {{{text}}}"))]);
    let none = Rules::default();
    let earlier = rules(&none, "logs: {age: 30d}, audit: {age: 1d}, keep: [{where: a, age: 1y}]");
    let later = "logs: {age: 1d, size: 1GiB}, audit: {age: 9d}, traces: {age: 1d}, free_disk: 90%";
    let common = rules(&none, "logs: {age: 30d}, audit: {age: 9d}, keep: [{where: a, age: 1y}]");
    assert!(deletes_no_more(&common, &earlier) && !deletes_no_more(&earlier, &common));
    assert!(!deletes_no_more(&none, &earlier), "it ends a `keep` rule");
    assert_eq!(common_retention(earlier, &rules(&none, later)), common);

    let overridden = rules(&rules(&none, "logs: {age: 2d}"), later);
    assert_eq!(overridden.classes[&Class::Logs].age, Some(Duration::from_secs(2 * 86_400)));
    assert_eq!(overridden.free_disk, None);
}

#[test]
fn renaming_a_file_source_gets_a_warning() {
    let active = document("sources: {app: {input: file, paths: /a}}");
    assert_eq!(renamed_file_sources(&active, &active), []);
    assert_eq!(renamed_file_sources(&active, &document("sources: {new: {input: file, paths: [/a]}}")).len(), 1);
}

fn scrape_job(name: &str, keys: &str) -> String {
    format!("scrape: {{scrape_configs: [{{job_name: {name}, static_configs: [{{targets: ['a:1']}}], {keys}}}]}}")
}

#[test]
fn scrape_jobs_need_delegation_and_yield_to_the_own_file() {
    let documents = [document(&scrape_job("own", "")), document(&scrape_job("new", ""))];
    let refused = Host::new("fleet: {delegate: [checks, secrets]}").own.scrape(&documents);
    assert!(matches!(refused, Err(Refusal::ScrapeNotDelegated)));

    let host = Host::new(&format!("fleet: {{delegate: scrape}}\n{}", scrape_job("own", "")));
    let settings = host.own.scrape(&documents).unwrap();
    assert_eq!(settings.jobs.len(), 2);
    assert_eq!(Vec::from_iter(settings.fleet_jobs), ["new"]);
}

#[test]
fn a_node_that_opts_out_delegates_nothing() {
    let own = Host::new("fleet: {enabled: false, delegate: [secrets, checks]}").own;
    assert!(own.fleet.delegate.names().is_empty() && !own.checks.networks.is_enabled());
}

#[test]
fn documents_use_no_files_or_credentials_to_scrape_and_grant_nothing() {
    let host = Host::new("fleet: {delegate: scrape}");
    for keys in [
        "bearer_token_file: /token",
        "basic_auth: {username: a, password: b}",
        "tls_config: {cert_file: /cert, key_file: /key}",
        "file_sd_configs: [{files: [/targets]}]",
        "kubernetes_sd_configs: [{role: pod}]",
    ] {
        let refusal = host.own.scrape(&[document(&scrape_job("a", keys))]).unwrap_err();
        assert!(refusal.to_string().contains("only a node's own file"), "{keys}: {refusal}");
    }
    for text in ["scrape: {config_file: /a}", "scrape: {allow: 10.0.0.0/8}", "fleet: {delegate: checks}"] {
        assert!(matches!(host.run(text), Err(Refusal::Invalid(_))), "{text}");
    }
}

#[test]
fn questions_about_the_own_file_confirm_no_secret() {
    let own = Host::new("fleet: {secrets: {tills: tulip}, directories: /srv/app}\nchecks: {allow: 10.0.0.0/8}").own;
    assert!(own.has("fleet.secrets", Some("tills")));
    assert!(!own.has("fleet.secrets.tills", Some("tulip")));
    assert!(own.has("fleet.directories", Some("/srv/app/logs")));
    assert!(!own.has("fleet.directories", Some("/srv/apple")));
    assert!(own.has("checks.allow", Some("10.1.2.3")));
    assert!(!own.has("checks.allow", Some("10.0.0.0/7")));
    assert!(!own.has("status_page.listen", None));
}
