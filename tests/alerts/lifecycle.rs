//! Puts all five kinds of alert through the same stories, and expects the same incidents and pages of each.

use std::time::Duration;

use serde_json::{Value, json};
use tempfile::TempDir;
use vigil_model::Timestamp;
use vigil_tests::remote_write::Series;
use vigil_tests::{Cluster, Proxy, Receiver, Site, TestClock, Unsettled, WebServer, unsettled};

use crate::get;

/// The rule ids of their incidents.
const KINDS: [&str; 5] =
    ["window", "metrics.shop/Errors", "workflow:threshold/Errors", "check:shop/down", "alertmanager/Errors"];
/// The flap window outlasts every story, so that no outcome depends on how fast it runs.
const RECOVERY: &str = "keep_firing_for: 30s, flap_window: 6h";
const TICK: Duration = Duration::from_secs(2);

#[derive(Clone, Copy, Debug)]
enum Step {
    Break,
    Mend,
    /// Lets so many seconds pass.
    Pass(u64),
    /// Waits until every kind has one incident, in this state, on all sites that run.
    Await(&'static str),
    /// Waits until the receiver has had so many messages of this status about every kind.
    Told(&'static str, usize),
    Acknowledge,
    Restart,
    KillPeer,
    Partition(bool),
    Silence,
    EndSilence,
}

use Step::*;

const PAGED: Step = Told("firing", 1);

/// Each story has its number of sites, its steps, and the incidents and pages that every kind must come to.
macro_rules! stories {
    ($($name:ident: $sites:expr, $steps:expr => $expected:expr;)*) => {$(
        #[test]
        fn $name() {
            let mut world = World::start($sites);
            $steps.into_iter().chain([Pass(20)]).for_each(|step| world.take(step));
            for site in world.cluster.running() {
                let outcome = KINDS.map(|kind| (incidents(site, kind).len(), world.told(kind, "firing")));
                assert_eq!(outcome, [$expected; 5], "{KINDS:?}");
            }
        }
    )*};
}

stories! {
    a_plain_outage: 1, [Break, PAGED, Mend, Await("resolved"), Told("resolved", 1)] => (1, 1);
    // Who was told that it is over hears of the first relapse, and of no later one.
    flapping: 1, [
        Break, PAGED, Acknowledge, Mend, Told("resolved", 1), Break, Told("firing", 2),
        Mend, Pass(90), Await("acknowledged"), Break, Pass(50), Await("acknowledged"),
    ] => (1, 2);
    a_restart_while_pending: 1, [Break, Pass(10), Restart, PAGED] => (1, 1);
    a_dead_peer: 2, [KillPeer, Pass(20), Break, PAGED, Mend, Await("resolved")] => (1, 1);
    a_healed_partition: 2, [
        Break, PAGED, Acknowledge, Partition(true), Pass(120), Await("acknowledged"), Partition(false), Mend, Await("resolved"),
    ] => (1, 1);
    a_silence_that_ends: 1, [Silence, Break, Await("silenced"), Pass(20), Told("firing", 0), EndSilence, PAGED] => (1, 1);
}

/// A service whose trouble reaches the first site in five ways.
struct World {
    cluster: Cluster,
    proxies: Vec<Proxy>,
    clock: TestClock,
    receiver: Receiver,
    server: WebServer,
    broken_since: Option<Timestamp>,
    /// Set by a partition, for the rest of the story.
    unsettled: Option<Unsettled>,
    _place: TempDir,
}

/// How far a site has come with the work that it would skip if the clock ran ahead.
#[derive(Debug)]
struct Progress {
    /// The barrier does not cover the evaluation of metric rules.
    last_evaluation: Value,
    rounds_of_checks: u64,
}

impl Progress {
    fn of(site: &Site) -> Progress {
        let metrics = site.client().get("/metrics", &[]).expect("reachable").text;
        let rounds =
            metrics.lines().find_map(|line| line.strip_prefix("vigil_worker_rounds_total{worker=\"checks\"} "));
        Progress {
            last_evaluation: get(site, "/api/v1/rules")["data"]["groups"][0]["lastEvaluation"].clone(),
            rounds_of_checks: rounds.and_then(|count| count.parse().ok()).expect("the worker counts its rounds"),
        }
    }

    fn follows(&self, earlier: &Progress) -> bool {
        self.last_evaluation != earlier.last_evaluation && self.rounds_of_checks > earlier.rounds_of_checks
    }
}

fn incidents(site: &Site, kind: &str) -> Vec<Value> {
    let all = get(site, "/v1/incidents?limit=1000")["incidents"].as_array().cloned().unwrap_or_default();
    all.into_iter().filter(|incident| incident["rule"] == kind).collect()
}

impl World {
    fn start(sites: usize) -> World {
        let (clock, receiver, place) = (TestClock::start(), Receiver::start(), tempfile::tempdir().expect("a place"));
        let config = place.path().join("vigil.yaml");
        let route = "{receiver: ops, group_by: incident, group_wait: 0s, group_interval: 1s}";
        let alerts = format!(
            "{{receivers: {{ops: {{webhook: '{}'}}}}, route: {route}, explain: false, received: {{{RECOVERY}}}}}",
            receiver.url
        );
        std::fs::write(&config, format!("checks: {{allow: [127.0.0.1/32]}}\nalerts: {alerts}")).expect("writable");
        let mut cluster = Cluster::with_clock(&clock, &[]);
        let mut proxies = Vec::new();
        for name in &["a", "b"][..sites] {
            let ticket = cluster.sites.first().map(Site::invite);
            let site = cluster.add(name, &["--config", &config.to_string_lossy()]);
            let proxy = Proxy::start(site.listen().parse().expect("an address"));
            site.advertise(&proxy.address.to_string());
            site.start();
            ticket.iter().for_each(|ticket| site.join_by(ticket));
            proxies.push(proxy);
        }
        let server = WebServer::start("127.0.0.1");
        let world =
            World { cluster, proxies, clock, receiver, server, broken_since: None, unsettled: None, _place: place };
        world.save_rules();
        world.tick_until("all sites probe", |site| {
            let check = &get(site, "/v1/checks")["checks"][0];
            check["sites"].as_array().into_iter().flatten().filter(|it| it["state"] == "up").count() == sites
        });
        world
    }

    fn save_rules(&self) {
        let timing = format!("for: 30s, {RECOVERY}");
        let threshold = "{type: metric_threshold, metric: sum(errors), aggregate: last, threshold: 5, window: 10s}";
        let documents = [
            (
                "rules/window",
                format!("{{title: Errors, id: window, query: boom, window: 10s, when: count > 0, {timing}}}"),
            ),
            (
                "rules/metrics.shop",
                format!(
                    "groups: [{{name: shop, interval: 2s, rules: [{{alert: Errors, expr: sum(errors) > 5, {timing}}}]}}]"
                ),
            ),
            (
                "workflows/threshold",
                format!("policy: {{name: Errors, conditions: [{threshold}], workflow: [{{notify: ops}}], {timing}}}"),
            ),
            ("checks/shop", format!("{{http: '{}', interval: 2s, timeout: 60s, {timing}}}", self.server.url("/"))),
        ];
        for (path, text) in documents {
            self.cluster.sites[0].put(&format!("/v1/documents/{path}"), &json!({"text": text, "activate": true}));
        }
    }

    fn now(&self) -> Timestamp {
        Timestamp(0).plus(self.clock.now())
    }

    /// Lets the service say how it is.
    fn report(&self) {
        for (site, instance) in self.cluster.running().zip(["a", "b"]) {
            let errors = if instance == "a" && self.broken_since.is_some() { 100.0 } else { 0.0 };
            site.client()
                .remote_write(&[Series::new("errors", &[("instance", instance)]).sample(self.now().millis(), errors)]);
        }
        if self.broken_since.is_some() {
            self.cluster.sites[0].client().ingest(r#"{"message": "boom"}"#);
            self.send_alert(self.now().plus_millis(600_000));
        }
    }

    fn tick(&self) {
        self.report();
        let before: Vec<Progress> = self.cluster.running().map(Progress::of).collect();
        self.clock.advance(TICK);
        for (site, before) in self.cluster.running().zip(before) {
            site.wait_for("the rules and the checks keep up with the clock", Progress::of, |now| now.follows(&before));
        }
    }

    /// Until then, the second site takes the lack of events for a recovery, so the clock must not run ahead.
    fn wait_for_link_to_time_out(&self) {
        let is_linked_but_silent = |site: &Site| {
            self.report();
            site.peer("a").unwrap_or_default().to_string().contains("although it is connected")
        };
        self.cluster.sites[1].wait("the link is silent", is_linked_but_silent);
        self.cluster.sites[1].wait("the link has timed out", |site| !is_linked_but_silent(site));
    }

    /// Acts as a Prometheus, which waits out `for` itself.
    fn send_alert(&self, ends: Timestamp) {
        let Some(starts) = self.broken_since.map(|since| since.plus_millis(30_000)).filter(|it| *it < self.now())
        else {
            return;
        };
        let alert =
            json!([{"labels": {"alertname": "Errors"}, "startsAt": starts.to_string(), "endsAt": ends.to_string()}]);
        let answer = self.cluster.sites[0].client().post("/api/v2/alerts", &[], alert.to_string().as_bytes());
        assert_eq!(answer.expect("reachable").status, 200);
    }

    fn tick_until(&self, what: &str, holds: impl Fn(&Site) -> bool) {
        let ask = |site: &Site| {
            self.tick();
            (holds(site), self.receiver.got().len(), KINDS.map(|kind| states(site, kind)))
        };
        self.cluster.running().for_each(|site| _ = site.wait_for(what, ask, |(holds, ..)| *holds));
    }

    /// A message that is sent again has the same id.
    fn told(&self, kind: &str, status: &str) -> usize {
        let about =
            self.receiver.got().into_iter().filter(|it| it["data"]["rule"] == kind && it["data"]["status"] == status);
        about.map(|message| message["data"]["id"].to_string()).collect::<std::collections::BTreeSet<_>>().len()
    }

    fn take(&mut self, step: Step) {
        let what = &format!("{step:?}");
        let site = &self.cluster.sites[0];
        match step {
            Break => {
                self.server.stop();
                self.broken_since = Some(self.now());
            }
            Mend => {
                self.server.resume();
                self.send_alert(self.now().minus(2 * TICK));
                self.broken_since = None;
            }
            Pass(seconds) => (0..seconds / TICK.as_secs()).for_each(|_| self.tick()),
            Await(state) => self.tick_until(what, |site| KINDS.iter().all(|kind| states(site, kind) == [state])),
            Told(status, count) => self.tick_until(what, |_| KINDS.iter().all(|kind| self.told(kind, status) == count)),
            Acknowledge => {
                self.tick_until(what, |site| KINDS.iter().all(|kind| states(site, kind) == ["open"]));
                for incident in KINDS.iter().flat_map(|kind| incidents(site, kind)) {
                    let path = format!("/v1/incidents/{}", incident["id"].as_str().expect("an id"));
                    assert_eq!(site.post(&path, r#"{"decision": "acknowledge"}"#).0, 200);
                }
                self.take(Await("acknowledged"));
            }
            Restart => {
                self.cluster.sites[0].kill();
                self.cluster.sites[0].start();
            }
            KillPeer => {
                self.cluster.sites[1].kill();
                // That takes real time. An alert that begins before then might rest on the peer's last samples.
                let is_offline = |site: &Site| site.peer("b").is_some_and(|peer| peer["state"] == "offline");
                self.cluster.sites[0].wait("the peer is offline", is_offline);
            }
            Partition(is_cut) => {
                let reason = "a cut and its end take real time to notice, and the service must go on reporting";
                self.unsettled = Some(unsettled(reason));
                self.proxies.iter().for_each(|proxy| proxy.cut(is_cut));
                if is_cut {
                    self.wait_for_link_to_time_out();
                }
            }
            Silence => {
                let silence = json!({"tests": ["rule=~\".+\""], "until": "now+1d", "comment": "planned"});
                assert_eq!(site.post("/v1/silences", &silence.to_string()).0, 200);
            }
            EndSilence => {
                let id = get(site, "/v1/silences")["silences"][0]["id"].clone();
                assert_eq!(site.delete(&format!("/v1/silences/{}", id.as_str().expect("an id"))).0, 200);
            }
        }
    }
}

fn states(site: &Site, kind: &str) -> Vec<Value> {
    incidents(site, kind).iter().map(|incident| incident["state"].clone()).collect()
}
