//! `vigil fleet upgrade` and `restart`, with real nodes and executors in namespaces of their own.

mod hosts;

use std::collections::BTreeSet;
use std::io::Write;
use std::net::TcpStream;
use std::sync::mpsc::{SyncSender, sync_channel};
use std::thread::JoinHandle;
use std::time::Duration;

use serde_json::Value;
use vigil_tests::{
    Client, Release, Site, accepted, eventually, namespaces, releases_are_available, throughout, vigil_bin,
};

use self::hosts::{
    Hosts, IN_STEP, NAMES, OFFLINE, add_settings, create_pipe, edit_executor, history, peer_states, repair, sabotage,
    systemctl,
};

/// The version of [`Release::LAST`].
const OLD: &str = "0.2.0+4";
const NEW: &str = "0.3.0+5";

/// Sends numbered events to a node, a batch for each turn that it is given.
struct Sender {
    turns: SyncSender<()>,
    thread: JoinHandle<BTreeSet<u64>>,
}

impl Sender {
    fn start(client: Client, name: &'static str) -> Sender {
        let (turns, given) = sync_channel(1);
        let thread = std::thread::spawn(move || {
            let mut acknowledged = BTreeSet::new();
            for (first, ()) in (0..).step_by(5).zip(given) {
                let lines: Vec<String> = (first..first + 5).map(|n| format!(r#"{{"to":"{name}","n":{n}}}"#)).collect();
                let headers = [("content-type", "application/x-ndjson")];
                if client.post("/v1/ingest", &headers, lines.join("\n").as_bytes()).is_ok_and(|it| it.status == 200) {
                    acknowledged.extend(first..first + 5);
                }
            }
            acknowledged
        });
        Sender { turns, thread }
    }

    fn give_turn(&self) {
        // A sender that is still busy misses it.
        let _ = self.turns.try_send(());
    }

    /// Returns the numbers that were acknowledged.
    fn finish(self) -> BTreeSet<u64> {
        drop(self.turns);
        self.thread.join().expect("no panic")
    }
}

fn numbers(site: &Site, name: &str) -> BTreeSet<u64> {
    let rows = site.client().rows(&format!("to:=\"{name}\" | fields n"));
    rows.iter().filter_map(|row| row["n"].as_u64()).collect()
}

#[test]
fn one_command_upgrades_three_nodes_under_load_and_loses_nothing() {
    upgrade_under_load(Release::LAST);
}

/// The manual promises this for every release that has an executor.
#[test]
fn one_command_also_upgrades_the_first_release_with_an_executor() {
    upgrade_under_load(Release::Format8);
}

fn upgrade_under_load(release: Release) {
    if !releases_are_available() || !namespaces::enter() {
        return;
    }
    let hosts = Hosts::start(&release.program(), "automatic");
    let sites = hosts.cluster.sites.iter().zip(NAMES);
    let senders: Vec<_> = sites.map(|(site, name)| Sender::start(site.client(), name)).collect();

    let mut upgrade = hosts.vigil("fleet upgrade -y --wait-offline 2m");
    let mut in_turn = senders.iter().cycle();
    upgrade.meanwhile(|printed| {
        in_turn.next().expect("there are senders").give_turn();
        let is_down = |site: &&Site| TcpStream::connect(site.http()).is_err();
        let down: Vec<&Site> = hosts.cluster.sites.iter().filter(is_down).collect();
        assert!(down.len() < 2 || !is_down(&down[0]), "two are down at once:\n{printed}");
    });
    let printed = upgrade.ends(0, "NODE");
    assert_eq!(history().len(), 3, "{printed}");
    assert_eq!(hosts.versions(), [NEW; 3]);
    assert!(NAMES.iter().all(|name| printed.contains(&format!("{name} {NEW} done"))), "{printed}");
    for (sender, name) in senders.into_iter().zip(NAMES) {
        let acknowledged = sender.finish();
        assert!(!acknowledged.is_empty());
        for site in &hosts.cluster.sites {
            site.wait("it has every acknowledged event", |site| numbers(site, name).is_superset(&acknowledged));
        }
    }

    hosts.vigil("fleet upgrade -y --wait-offline 2m").ends(0, "current");
    assert_eq!(history().len(), 3, "nobody is upgraded twice");
}

#[test]
fn an_upgrade_stops_at_the_member_that_fails_and_resumes_there() {
    if !releases_are_available() || !namespaces::enter() {
        return;
    }
    let hosts = Hosts::start(&Release::LAST.program(), "automatic");
    let upgrade = || hosts.vigil("fleet upgrade -y --wait-offline 2m");
    sabotage("site-b", "echo 'the package is damaged' >&2; exit 1");
    let printed = upgrade().ends(1, "the package is damaged");
    assert!(printed.contains("error: site-b") && printed.contains("run this command again"), "{printed}");
    assert_eq!(history(), ["upgrade site-a", "upgrade site-b"]);
    assert_eq!(hosts.versions(), [NEW, OLD, OLD]);

    // The exit code of the host's command proves nothing.
    sabotage("site-b", "true");
    upgrade().interrupt_at("site-b: it has not restarted");
    sabotage("site-b", "end node; begin node");
    upgrade().interrupt_at(&format!("site-b: it has restarted, but runs {OLD}"));

    // A member that its upgrade has left dead is not one that happens to be offline.
    sabotage("site-b", "end node");
    let fatal = upgrade();
    let is_dead = |_: &Site| history().len() == 5 && hosts.versions()[1] == Value::Null;
    hosts.asked().wait("site-b is dead", is_dead);
    let printed = fatal.interrupt_at("site-b: it does not answer");
    assert!(printed.contains("in the turn of site-b, which may be down"), "{printed}");
    hosts.asked().wait_equal([IN_STEP, OFFLINE], peer_states);
    hosts.vigil("fleet upgrade site-c -y --within 1s").ends(1, "--skip site-b");
    assert!(!history().contains(&"upgrade site-c".to_owned()));

    repair("site-b");
    systemctl("start", "site-b");
    hosts.asked().wait_equal([IN_STEP; 2], peer_states);
    upgrade().ends(0, "NODE");
    assert_eq!(history()[5..], ["upgrade site-b", "upgrade site-c"]);
    assert_eq!(hosts.versions(), [NEW; 3]);
}

#[test]
fn a_restart_spares_the_last_copy_and_an_offline_member_follows_later() {
    if !namespaces::enter() {
        return;
    }
    let hosts = Hosts::start(&vigil_bin(), "automatic");
    hosts.vigil("fleet restart site-x -y").ends(2, "no member matches `site-x`");
    hosts.vigil("fleet restart --label at=site-b --dry-run").ends(0, "nothing was changed");
    edit_executor("site-b", "vigil-restart", "other");
    hosts.vigil("fleet restart -y").ends(1, "site-b cannot run `vigil-restart`, so nothing was changed");
    edit_executor("site-b", "other", "vigil-restart");

    hosts.cluster.place("logs", 2);
    let holders = hosts.asked().holders("logs", "site-a");
    let other_holder = holders.iter().find(|name| *name != "site-a").expect("two holders");
    systemctl("stop", "site-a");
    hosts.asked().wait_equal([OFFLINE, IN_STEP], peer_states);
    let last_holder = format!("fleet restart {other_holder} -y --within 1s");
    hosts.vigil(&last_holder).ends(1, "no other healthy member has a complete and reachable copy of the logs");
    assert_eq!(hosts.asked().delete("/v1/placement/logs").0, 200);

    systemctl("stop", "site-b");
    hosts.asked().wait_equal([OFFLINE; 2], peer_states);
    hosts.vigil("fleet restart -y --within 1s").ends(1, "no other member that keeps all events");
    hosts.vigil("fleet restart site-a site-b -y --wait-offline 0s").ends(6, "run: vigil fleet restart site-a site-b");
    assert!(history().is_empty());

    let mut restart = hosts.vigil("fleet restart site-a -y --wait-offline 5m");
    restart.assert_says("waiting for site-a to come online");
    add_settings("site-a", "peers: {classes: none}");
    systemctl("start", "site-a");
    restart.ends(0, "site-a: restarted, healthy and in sync");

    // It is in sync now, but fetches no logs.
    hosts.asked().client().ingest(r#"{"message":"only here"}"#);
    hosts.vigil("fleet restart site-c -y").interrupt_at("it has the only copy of 1 event");
    assert_eq!(history(), ["restart site-a"]);
}

#[test]
fn a_restart_needs_its_approvals_and_leaves_no_action_behind() {
    if !namespaces::enter() {
        return;
    }
    let hosts = Hosts::start(&vigil_bin(), "approve");
    let restart = hosts.vigil("fleet restart site-a -y --wait-offline 5m");
    let found = eventually("it awaits approval", || accepted(hosts.actions("awaiting_approval"), |it| !it.is_empty()));
    assert!(found.len() == 1 && found[0]["node"] == "site-a", "{found:?}");
    let stale = found[0]["id"].as_str().expect("an id");

    // The approval arrives while the member is away.
    systemctl("stop", "site-a");
    hosts.asked().wait_equal([OFFLINE, IN_STEP], peer_states);
    hosts.vigil(&format!("act approve {stale} --key ana.key -y")).ends(6, "site-a is unreachable");
    restart.interrupt_at("site-a: its action is withdrawn");
    hosts.vigil("fleet restart site-b -y --within 1s").ends(1, "which restarts site-a, has not ended");
    systemctl("start", "site-a");
    hosts.asked().wait("it is cancelled", |_| hosts.actions("cancelled").iter().any(|it| it["id"] == stale));

    let restart_b = || hosts.vigil("fleet restart site-b -y --wait-offline 5m");
    let printed = restart_b().interrupt_at("0 of 1 approvals");
    assert!(printed.contains("is withdrawn"), "{printed}");
    hosts.asked().wait("it is cancelled", |_| hosts.actions("awaiting_approval").is_empty());
    assert!(history().is_empty());

    let mut restart = restart_b();
    // A busy machine can make a member seem offline, after which the command asks anew.
    restart.meanwhile(|_| {
        for action in hosts.actions("awaiting_approval").iter().filter(|it| it["unanswered"] == false) {
            hosts.vigil(&format!("act approve {} --key ana.key -y", action["id"].as_str().expect("an id"))).finish();
        }
    });
    restart.ends(0, "site-b: restarted, healthy and in sync");
    assert_eq!(history(), ["restart site-b"]);
}

#[test]
fn commands_that_begin_together_take_turns() {
    if !namespaces::enter() {
        return;
    }
    let hosts = Hosts::start(&vigil_bin(), "automatic");
    let mut go = create_pipe("go");
    for name in ["site-a", "site-b"] {
        // The directory exists while a member is away, so an overlapping restart fails. The action ends earlier.
        sabotage(
            name,
            "mkdir ../away || exit 1; (read -r line <../go; end node; rmdir ../away; begin node) >late.log 2>&1 &",
        );
    }
    for asked in [hosts.asked(), &hosts.cluster.sites[1]] {
        let earlier = history().len();
        let first = hosts.vigil("fleet restart site-a -y --wait-offline 2m");
        let second = Hosts::vigil_through(asked, "fleet restart site-b -y --wait-offline 2m");
        for begun in [earlier + 1, earlier + 2] {
            eventually("a restart is ordered", || history().len() >= begun);
            throughout(Duration::from_secs(2), "no other is ordered before it happens", || history().len() == begun);
            writeln!(go).expect("writable");
        }
        first.ends(0, "site-a: restarted, healthy and in sync");
        second.ends(0, "site-b: restarted, healthy and in sync");
    }
    assert_eq!(history().len(), 4);
}

#[test]
fn events_in_a_shared_directory_of_cold_storage_do_not_hold_up_the_asked_member() {
    if !namespaces::enter() {
        return;
    }
    let hosts = Hosts::start(&vigil_bin(), "automatic");
    let store = tempfile::tempdir_in(hosts.asked().dir.parent().expect("a parent")).expect("a directory");
    for name in NAMES {
        add_settings(name, &format!("archive: {{to: 'file://{}', after: 2s, keep_local: 3s}}", store.path().display()));
    }
    hosts.vigil("fleet restart -y --wait-offline 2m").ends(0, "NODE");
    hosts.asked().client().ingest(r#"{"message":"cold"}"#);
    let report = |site: &Site| site.client().get("/v1/redundancy", &[]).expect("the node answers").json();
    hosts.asked().wait_for("only cold storage has it", report, |it| it["archive"] == 1 && it["only_here"] == 1);
    hosts.vigil("fleet restart site-c -y").ends(0, "site-c: restarted, healthy and in sync");
}
