//! The cluster under test: members with a proxy and a clock each, their cold storage, and the target of a forwarder.

use std::path::PathBuf;
use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::Duration;

use serde_json::json;
use tempfile::TempDir;
use vigil_tests::{Cluster, Proxy, Site, TestClock, eventually};

use super::Dice;
use super::clients::{Clients, Endpoint, SUBSCRIPTION, locked};

pub(super) const COPIES: u64 = 2;
/// Each round of the faults adds one and removes one.
const MEMBERS: usize = 4;
/// Events move to cold storage only when a fault lets this time pass, so that cannot hide a lack of copies.
pub(super) const COLD_AFTER: Duration = Duration::from_secs(12 * 60 * 60);
/// Only the sum of three members reaches its threshold.
const RULE: &str = "id: alarm\ntitle: Alarm\nquery: kind:=alarm\ngroup-by: alarm\nwindow: 1h\nwhen: count >= 3\n";

/// What belongs to the site with the same index.
pub(super) struct Member {
    pub(super) name: String,
    pub(super) proxy: Proxy,
    pub(super) clock: TestClock,
}

pub(super) struct World {
    pub(super) dice: Dice,
    /// The first site has the forwarder, so it stays a member and keeps its disk.
    pub(super) cluster: Cluster,
    pub(super) members: Vec<Member>,
    pub(super) target: Site,
    pub(super) clients: Arc<Clients>,
    pub(super) client_threads: Vec<JoinHandle<()>>,
    ever_joined: usize,
    place: TempDir,
}

impl World {
    pub(super) fn start(dice: Dice) -> World {
        let place = tempfile::tempdir().expect("a place for tests");
        let mut world = World {
            dice,
            cluster: Cluster::asking_members(&[]),
            members: Vec::new(),
            target: Site::new(place.path().join("target"), "target", &[]),
            clients: Arc::default(),
            client_threads: Vec::new(),
            ever_joined: 0,
            place,
        };
        std::fs::create_dir(world.cold_storage()).expect("writable");
        world.target.start();
        (0..MEMBERS).for_each(|_| world.add_member());
        world.cluster.place("logs", COPIES);
        let rules = json!({"rules": [{"text": RULE}], "activate": true});
        assert_eq!(world.first().post("/v1/rules", &rules.to_string()).0, 200);
        let subscription = json!({"query": "kind:=kept | fields batch, place", "from_start": true});
        let created = world.first().client().put(SUBSCRIPTION, subscription.to_string().as_bytes()).expect("reachable");
        assert!(created.status < 300, "{created:?}");
        world.next_person();
        world.client_threads = world.clients.start();
        world
    }

    pub(super) fn first(&self) -> &Site {
        &self.cluster.sites[0]
    }

    pub(super) fn cold_storage(&self) -> PathBuf {
        self.place.path().join("cold")
    }

    fn settings(&self) -> String {
        let after = format!("{}s", COLD_AFTER.as_secs());
        let to = format!("file://{}", self.cold_storage().display());
        let mut settings = json!({
            "archive": {"to": to, "after": after, "keep_local": after, "query": "always", "classes": ["logs"]},
            // The short age of another class makes retention run often.
            "retention": {"grace": "0s", "logs": {"age": "3650d"}, "traces": {"age": "20s"}},
        });
        if self.members.is_empty() {
            let url = format!("http://{}", self.target.http());
            settings["forwarders"] =
                json!({"out": {"to": "hec", "url": url, "from_start": true, "filter": "kind:=kept"}});
        }
        settings.to_string()
    }

    pub(super) fn add_member(&mut self) {
        self.ever_joined += 1;
        let name = format!("member-{}", self.ever_joined);
        let settings = self.place.path().join(&name).with_extension("yaml");
        std::fs::write(&settings, self.settings()).expect("writable");
        let clock = self.members.first().map_or_else(TestClock::start, |first| first.clock.split_off());
        let ticket = self.cluster.sites.first().map(Site::invite);
        let site = self.cluster.add(&name, &["--config", &settings.to_string_lossy()]);
        let proxy = Proxy::start(site.listen().parse().expect("an address"));
        site.advertise(&proxy.address.to_string());
        site.use_clock(&clock);
        site.start();
        if let Some(ticket) = ticket {
            site.join_by(&ticket);
        }
        locked(&self.clients.endpoints).push(Endpoint { url: site.node().url.clone(), clock: clock.clone() });
        self.members.push(Member { name, proxy, clock });
    }

    /// Removes a member without accepting any loss.
    pub(super) fn remove_member(&mut self, index: usize) {
        let path = format!("/v1/peers/{}", self.members[index].name);
        // It is refused while another holder seems to be offline.
        self.first().wait_for("the member is removed", |site| site.delete(&path), |(status, _)| *status == 200);
        locked(&self.clients.endpoints).remove(index);
        self.cluster.sites.remove(index);
        self.members.remove(index);
    }

    pub(super) fn advance_clocks(&self, time: Duration) {
        self.members.iter().for_each(|member| member.clock.advance(time));
    }

    /// Waits until each running member has had the chance to acknowledge another batch.
    pub(super) fn let_clients_work(&self) {
        let acknowledged = || locked(&self.clients.ledger).acknowledged();
        let wanted = acknowledged() + self.cluster.running().count();
        eventually("batches are acknowledged", || acknowledged() >= wanted);
    }

    /// Makes the batches mention another person, and returns the previous one.
    pub(super) fn next_person(&mut self) -> String {
        std::mem::replace(&mut self.clients.pause_writes(), self.dice.word())
    }

    /// Sends the events of a new incident, and returns its label.
    pub(super) fn raise_alarm(&mut self) -> String {
        let alarm = self.dice.word();
        let event = json!({"kind": "alarm", "alarm": alarm, "time": self.members[0].clock.now().as_secs()});
        for site in self.cluster.running() {
            site.wait("the rule is in force", |site| site.rule_set() == self.first().rule_set());
            site.client().ingest(&event.to_string());
        }
        alarm
    }
}

impl Drop for World {
    fn drop(&mut self) {
        locked(&self.clients.endpoints).clear();
    }
}
