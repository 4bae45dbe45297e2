//! Targets, keys and the executor's file.

use expect_test::expect;
use vigil_actions::settings::Settings;
use vigil_actions::{Action, Level, Request, SecretKey, Verb};

use crate::rig::{Rig, key, request, settings};

#[test]
fn targets_that_could_mean_something_else_are_refused() {
    let cases: [(Verb, &[&str]); 5] = [
        (
            Verb::Block,
            &["", "010.0.0.1", "192.0.2", "192.0.2.7/33", "192.0.2.7 }", "::ffff:192.0.2.0/24", "host.example"],
        ),
        (
            Verb::BlockDomain,
            &["com", "a..example", "a.example\nb.example", "a/b.example", "192.0.2.7", "8.0.0.0.10.rpz-ip"],
        ),
        (Verb::Quarantine, &["a", "/", "/srv/../etc/hosts", "/srv//a", "/srv/a\u{202e}"]),
        (Verb::Restart, &["--all", "web*", "a b"]),
        (Verb::Kill, &["-1", "7:x", "7:1:abc"]),
    ];
    for (verb, targets) in cases {
        targets.iter().for_each(|target| assert!(Action::parse(verb, target).is_err(), "{verb} {target}"));
    }
    let unparsed =
        Request { action: Action::BlockDomain { domain: "a\nb.example".to_owned() }, ..request("a", "kill 7", 1) };
    assert!(Rig::new(settings("automatic", "")).plan(unparsed).is_err());
    assert_eq!(Action::parse(Verb::Block, "::ffff:192.0.2.7/120").unwrap().target(), "192.0.2.0/24");
}

#[test]
fn a_key_file_reads_back() {
    assert_eq!(key(1).to_file_text().parse::<SecretKey>().unwrap().public(), key(1).public());
}

#[test]
fn an_empty_file_allows_nothing() {
    let settings = Settings::read(None).unwrap();
    assert_eq!(Verb::ALL.map(|verb| settings.rule(verb).level), [Level::Off; 8]);
}

#[test]
fn every_mistake_in_the_file_is_reported_with_its_line() {
    let shared = key(1).public();
    let text = format!(
        "approvals:
  required: 4
  approvers:
    ana: {shared}
    ben: {shared}
    cem: secret
actions:
  block: {{level: approve, duration: 2h, max_duration: 1h}}
  block_domain: {{format: rpz}}
  isolat: {{level: automatic}}
  kill: {{level: yes}}
  quarantine: {{level: automatic}}
  run: {{programs: {{dump: {{command: dump.sh}}}}}}"
    );
    let faults = Settings::read(vigil_yaml::read(&text).0.as_ref()).unwrap_err();
    let lines: Vec<String> = faults.iter().map(|fault| format!("{}: {}", fault.at.line, fault.message)).collect();
    expect![[r#"
        5: approvers: `ben` has the name or a key of `ana`
        6: approvers: expected a public key: `ed25519:KEY` or `passkey:ALGORITHM:ID:KEY:ORIGIN`
        8: block: `duration` is longer than `max_duration`
        8: block: `approvals.required` is 4, but `approvals.approvers` lists 3
        9: block_domain: this format needs a `file`, and a `reload` command that makes the resolver read it
        10: actions: unknown key `isolat`; did you mean `isolate`?
        11: kill: `level`: "yes" is not a mode: off, observe, simulate, approve or automatic
        12: quarantine: `directories` must list what is allowed
        13: program `dump`: `command`: "dump.sh" is not the absolute path of a program"#]]
    .assert_eq(&lines.join("\n"));
}
