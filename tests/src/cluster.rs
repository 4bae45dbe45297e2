//! A test cluster of real nodes on loopback, with helpers to join them and wait until they converge.

use std::path::PathBuf;

use serde_json::Value;
use tempfile::TempDir;

use crate::barrier;
use crate::client::{Answer, Client};
use crate::clock::TestClock;
use crate::eventually::{accepted, eventually};
use crate::ports::free_port;
use crate::process::{Exit, NodeOptions, NodeProcess, run};
use crate::releases::Release;

/// Most tests find out what a node stores by querying it, so a site answers alone unless the test says otherwise.
const REMOTE_QUERIES: &str = "VIGIL_QUERY__REMOTE";

/// A node that can be stopped and restarted on the same directory and ports.
pub struct Site {
    /// Its data directory.
    pub dir: PathBuf,
    options: NodeOptions,
    process: Option<NodeProcess>,
    pub(crate) clock: Option<TestClock>,
    token: Option<String>,
}

/// A group of sites in a temporary directory.
pub struct Cluster {
    place: TempDir,
    /// See [`Cluster::asking_members`].
    pub asks_members: bool,
    clock: Option<TestClock>,
    pub sites: Vec<Site>,
}

impl Site {
    /// Creates a site without starting it.
    pub fn new(dir: PathBuf, name: &str, arguments: &[&str]) -> Site {
        let options = NodeOptions {
            http: Some(format!("127.0.0.1:{}", free_port())),
            listen: Some(format!("127.0.0.1:{}", free_port())),
            name: Some(name.to_owned()),
            arguments: arguments.iter().map(|argument| (*argument).to_owned()).collect(),
            environment: vec![(REMOTE_QUERIES.to_owned(), "false".to_owned())],
            ..NodeOptions::default()
        };
        Site { dir, options, process: None, clock: None, token: None }
    }

    /// Changes the address on which it listens for peers.
    pub fn listen_at(&mut self, address: &str) {
        self.options.listen = Some(address.to_owned());
    }

    /// Advertises an address other than the one on which it listens.
    pub fn advertise(&mut self, address: &str) {
        self.options.arguments.extend(["--advertise".to_owned(), address.to_owned()]);
    }

    /// Sets an environment variable, from its next start on.
    pub fn set(&mut self, name: &str, value: &str) {
        self.options.environment.push((name.to_owned(), value.to_owned()));
    }

    /// Runs it on a test clock, from its next start on.
    pub fn use_clock(&mut self, clock: &TestClock) {
        self.options.arguments.extend(clock.arguments());
        self.clock = Some(clock.clone());
    }

    /// Makes its [client](Site::client) send this token.
    pub fn use_token(&mut self, token: &str) {
        self.token = Some(token.to_owned());
    }

    /// Runs another program than the one under test, such as a release, from its next start on.
    pub fn use_program(&mut self, program: PathBuf) {
        self.options.program = Some(program);
        self.ask_members();
    }

    /// Lets it ask other members for the events that it lacks, as a node does by default, from its next start on.
    pub fn ask_members(&mut self) {
        self.options.environment.retain(|(name, _)| name != REMOTE_QUERIES);
    }

    /// Starts it, and waits until it is ready and the nodes have settled.
    #[track_caller]
    pub fn start(&mut self) {
        assert!(self.process.is_none(), "a site runs once");
        self.process = Some(NodeProcess::start_with(&self.dir, &self.options));
    }

    /// Starts it and does not wait.
    pub fn spawn(&mut self) {
        assert!(self.process.is_none(), "a site runs once");
        self.process = Some(NodeProcess::spawn(&self.dir, &self.options));
    }

    /// Starts it, expects that it refuses to run, and returns its output.
    pub fn refused(&self) -> String {
        NodeProcess::refused(&self.dir, &self.options)
    }

    /// Waits until a site that was [spawned](Site::spawn) is ready, and the nodes have settled.
    #[track_caller]
    pub fn wait_ready(&self) {
        self.wait("it is ready", |site| site.node().is_ready());
        barrier::after_change();
    }

    /// Its HTTP address as `HOST:PORT`, also while it does not run.
    pub fn http(&self) -> &str {
        self.options.http.as_deref().expect("a site has a fixed HTTP port")
    }

    /// Replaces the settings of a site that [`Cluster::join_with_settings`] has added.
    pub fn write_settings(&self, settings: &str) {
        std::fs::write(self.dir.with_extension("yaml"), settings).expect("writable");
    }

    /// Restarts such a site with other settings.
    pub fn restart_with_settings(&mut self, settings: &str) {
        self.stop();
        self.write_settings(settings);
        self.start();
    }

    /// Stops it as a service manager does, and waits until the other nodes have settled.
    #[track_caller]
    pub fn stop(&mut self) -> Exit {
        self.process.take().expect("only a running site is stopped").stop()
    }

    /// Kills the process without a graceful shutdown. The other nodes take seconds to notice, and nothing waits for that.
    pub fn kill(&mut self) {
        self.process.take().expect("only a running site is killed").kill();
    }

    /// Whether it runs.
    pub fn runs(&self) -> bool {
        self.process.is_some()
    }

    /// The running node.
    pub fn node(&self) -> &NodeProcess {
        self.process.as_ref().expect("the site runs")
    }

    /// A client of it.
    pub fn client(&self) -> Client {
        match &self.token {
            Some(token) => Client::with_token(&self.node().url, token),
            None => self.node().client(),
        }
    }

    /// Where its peers reach it.
    pub fn listen(&self) -> &str {
        self.options.listen.as_deref().expect("a site has a fixed peer port")
    }

    /// Returns its response to `/v1/cluster`.
    pub fn cluster(&self) -> Option<Value> {
        let answer = self.client().get("/v1/cluster", &[]).ok()?;
        (answer.status == 200).then(|| answer.json())
    }

    /// The row of `vigil peers` about another site.
    pub fn peer(&self, name: &str) -> Option<Value> {
        let answer = self.client().get("/v1/peers", &[]).ok()?.json();
        answer["peers"].as_array()?.iter().find(|peer| peer["name"] == name).cloned()
    }

    /// Creates a ticket for one more node.
    pub fn invite(&self) -> String {
        let answer = self.post("/v1/invites", r#"{"for_s":3600,"profile":"full","name":""}"#);
        assert_eq!(answer.0, 200, "{}", answer.1);
        answer.1["ticket"].as_str().expect("an invitation has a ticket").to_owned()
    }

    /// Requests to join. Returns status and body.
    pub fn join(&self, target: &str) -> (u16, Value) {
        self.post("/v1/join", &serde_json::json!({ "target": target }).to_string())
    }

    /// Joins with a ticket, and waits until the node is back and the nodes have settled.
    #[track_caller]
    pub fn join_by(&self, ticket: &str) {
        // On a busy machine, the inviter may not answer in time.
        let is_answered = |(_, body): &(u16, Value)| body["error"]["code"] != "unreachable";
        let (status, body) = self.wait_for("the inviter answers", |site| site.join(ticket), is_answered);
        assert_eq!((status, body["state"].as_str()), (200, Some("joined")), "{body}");
        self.wait("the node is back in the new cluster", |site| {
            site.cluster().is_some_and(|cluster| cluster["cluster"] == body["cluster"])
        });
        barrier::after_change();
    }

    /// POSTs JSON. Returns status and body.
    pub fn post(&self, path: &str, body: &str) -> (u16, Value) {
        let headers = [("content-type", "application/json")];
        let answer = self.client().post(path, &headers, body.as_bytes()).expect("the node is reachable");
        (answer.status, answer.json())
    }

    /// PUTs JSON, and returns the body of the response, which must be a success.
    #[track_caller]
    pub fn put(&self, path: &str, body: &Value) -> Value {
        let answer = self.client().put(path, body.to_string().as_bytes()).expect("the node is reachable");
        assert_eq!(answer.status, 200, "{path}: {}", answer.text);
        answer.json()
    }

    /// Returns the first finding of a check of `vigil doctor`; null if there is none.
    pub fn doctor(&self, check: &str) -> Value {
        let printed = run(&["doctor", "--json", "--url", &self.node().url]).stdout;
        let findings: Vec<Value> = serde_json::from_slice(&printed).expect("a list");
        findings.into_iter().find(|finding| finding["check"] == check).unwrap_or_default()
    }

    /// Sends a DELETE. Returns status and body.
    pub fn delete(&self, path: &str) -> (u16, Value) {
        let answer = self.client().delete(path).expect("the node is reachable");
        (answer.status, answer.json())
    }

    /// The hash of the rules in force.
    pub fn rule_set(&self) -> Value {
        self.client().get("/v1/rules", &[]).map_or(Value::Null, |answer| answer.json()["set"].clone())
    }

    /// Returns the first answer that [is whole](Answer::is_whole). On a busy machine, any member can seem to be offline
    /// for a moment. The answer may lag behind the other members by a few seconds, so wait for their headers first.
    #[track_caller]
    pub fn whole_answer(&self, path: &str, parameters: &[(&str, &str)]) -> Value {
        let ask = |site: &Site| site.client().get(path, parameters).expect("the node is reachable");
        self.wait_for(&format!("{path} {parameters:?} is whole"), ask, Answer::is_whole).json()
    }
}

impl Cluster {
    /// Starts `count` sites, `site-a` the founder, and lets the others join it.
    pub fn start(count: usize) -> Cluster {
        Cluster::start_with(count, &[])
    }

    /// As [`Cluster::start`], with more arguments of `vigil up`.
    pub fn start_with(count: usize, arguments: &[&str]) -> Cluster {
        let mut cluster = Cluster::apart(count, arguments);
        for n in 1..count {
            let ticket = cluster.sites[0].invite();
            cluster.sites[n].join_by(&ticket);
        }
        cluster.sites.iter_mut().for_each(|site| {
            site.wait("everyone is known", |site| {
                site.cluster().is_some_and(|cluster| cluster["members"].as_u64() == Some(count as u64))
            });
        });
        cluster
    }

    /// Starts one site for each name and text of a settings file. The first is the founder.
    pub fn with_settings(sites: &[(&str, &str)]) -> Cluster {
        let mut cluster = Cluster::apart(0, &[]);
        sites.iter().for_each(|(name, settings)| cluster.join_with_settings(name, settings));
        cluster
    }

    /// Like [`Cluster::with_settings`], but these and later sites [ask members](Site::ask_members).
    pub fn asking_members(sites: &[(&str, &str)]) -> Cluster {
        let mut cluster = Cluster { asks_members: true, ..Cluster::apart(0, &[]) };
        sites.iter().for_each(|(name, settings)| cluster.join_with_settings(name, settings));
        cluster
    }

    /// Like [`Cluster::with_settings`], but these and later sites run on a test clock.
    pub fn with_clock(clock: &TestClock, sites: &[(&str, &str)]) -> Cluster {
        let mut cluster = Cluster { clock: Some(clock.clone()), ..Cluster::apart(0, &[]) };
        sites.iter().for_each(|(name, settings)| cluster.join_with_settings(name, settings));
        cluster
    }

    /// Both [`Cluster::asking_members`] and [`Cluster::with_clock`].
    pub fn asking_members_with_clock(clock: &TestClock, sites: &[(&str, &str)]) -> Cluster {
        let mut cluster = Cluster { asks_members: true, ..Cluster::with_clock(clock, &[]) };
        sites.iter().for_each(|(name, settings)| cluster.join_with_settings(name, settings));
        cluster
    }

    /// Starts a site with a settings file, and lets it join the first site.
    pub fn join_with_settings(&mut self, name: &str, settings: &str) {
        self.join_invited(name, settings, Site::invite);
    }

    /// Like [`Cluster::join_with_settings`], for a restricted member.
    pub fn join_restricted(&mut self, name: &str, settings: &str) {
        self.join_invited(name, settings, |founder| {
            // It is refused until the founder has heard which release each member runs.
            let invite = |site: &Site| crate::run(&["invite", "--restricted", "--url", &site.node().url]);
            let output = founder.wait_for("it issues a ticket", invite, |output| output.status.success());
            String::from_utf8_lossy(&output.stdout).trim().to_owned()
        });
    }

    /// Starts a site of an earlier release, named `released`, and joins it to the first site.
    pub fn join_released(&mut self, release: Release) {
        let ticket = self.sites[0].invite();
        let site = self.add("released", &[]);
        site.use_program(release.program());
        site.start();
        site.join_by(&ticket);
    }

    fn join_invited(&mut self, name: &str, settings: &str, invite: impl Fn(&Site) -> String) {
        let file = self.place.path().join(name).with_extension("yaml");
        let site = self.add(name, &["--config", &file.to_string_lossy()]);
        site.write_settings(settings);
        site.start();
        if let [founder, .., site] = &self.sites[..] {
            site.join_by(&invite(founder));
            let members = self.sites.len() as u64;
            site.wait("it knows all members", |site| site.cluster().is_some_and(|it| it["members"] == members));
        }
    }

    /// Starts `count` sites that do not know each other.
    pub fn apart(count: usize, arguments: &[&str]) -> Cluster {
        let place = tempfile::tempdir().expect("a place for tests");
        let mut cluster = Cluster { place, asks_members: false, clock: None, sites: Vec::new() };
        for n in 0..count {
            cluster.add(&format!("site-{}", (b'a' + n as u8) as char), arguments).start();
        }
        cluster
    }

    /// Adds a site without starting it.
    pub fn add(&mut self, name: &str, arguments: &[&str]) -> &mut Site {
        let mut site = Site::new(self.place.path().join(name), name, arguments);
        if self.asks_members {
            site.ask_members();
        }
        if let Some(clock) = &self.clock {
            site.use_clock(clock);
        }
        self.sites.push(site);
        self.sites.last_mut().expect("one was just added")
    }

    /// Waits until all running sites have the same frontier, and none lacks anything that the others have.
    #[track_caller]
    pub fn wait_in_step(&self) {
        self.wait_same(frontier);
    }

    /// Waits until all running sites have the same headers, regardless of bodies.
    #[track_caller]
    pub fn wait_same_headers(&self) {
        self.wait_same(|site| site.cluster().map(|cluster| cluster["frontier"].clone()));
    }

    #[track_caller]
    fn wait_same(&self, frontier: impl Fn(&Site) -> Option<Value>) {
        let are_equal = |all: &Vec<Option<Value>>| all.iter().all(|one| one.is_some() && *one == all[0]);
        eventually("the frontiers are equal", || accepted(self.running().map(&frontier).collect(), are_equal));
    }

    /// Stops all sites, and calls `act` for each with its index while no other one runs. Then starts all again.
    pub fn each_alone(&mut self, mut act: impl FnMut(usize, &Site)) {
        self.sites.iter_mut().for_each(|site| drop(site.stop()));
        for (index, site) in self.sites.iter_mut().enumerate() {
            site.start();
            act(index, site);
            site.stop();
        }
        self.sites.iter_mut().for_each(Site::start);
    }

    /// The sites that run.
    pub fn running(&self) -> impl Iterator<Item = &Site> {
        self.sites.iter().filter(|site| site.runs())
    }

    /// Asserts that every running site returns the same rows for this query, and returns them.
    pub fn same_rows(&self, query: &str) -> Vec<Value> {
        let answers: Vec<Vec<Value>> = self.running().map(|site| site.client().rows(query)).collect();
        for answer in &answers[1..] {
            assert_eq!(*answer, answers[0], "{query}");
        }
        answers.into_iter().next().expect("at least one site runs")
    }

    /// Returns the output of all running sites.
    pub fn printed(&self) -> String {
        self.running().map(|site| site.node().printed()).collect::<Vec<_>>().join("\n----\n")
    }
}

/// Returns the frontier, if the node lacks nothing that a reachable peer has.
fn frontier(site: &Site) -> Option<Value> {
    let answer = site.client().get("/v1/query", &[("q", "no-such-word-anywhere"), ("limit", "1")]).ok()?;
    if answer.status != 200 {
        return None;
    }
    let answer = answer.json();
    let missing = answer["missing"].as_array()?;
    let offline = |missing: &Value| missing["reason"].as_str().is_some_and(|reason| reason.starts_with("offline"));
    let peers = site.client().get("/v1/peers", &[]).ok()?.json();
    // An answer tolerates a short lag, which the list of peers shows.
    let lags = peers["peers"].as_array()?.iter().any(|peer| peer["state"] == "catching up");
    if lags || !missing.iter().all(offline) {
        return None;
    }
    site.cluster().map(|cluster| cluster["frontier"].clone())
}
