//! The constant load: 300 events a second spread over the nodes, queries, and an erasure every few minutes.

use std::time::{Duration, Instant, SystemTime};

use anyhow::Context;
use serde_json::{Value, json};
use vigil_tests::{Client, Cluster};

use crate::load::{LEVELS, Random, short_message};

const EVENTS_PER_SECOND: usize = 300;
/// Each round ends with queries on every node.
const ROUND_SECONDS: u64 = 10;
/// Divides a period, so that all periods have the same number of erasures.
const ERASE_EVERY_SECONDS: u64 = 200;
/// One event in this many is about the person who is erased next.
const PERSONAL_EVERY: u64 = 200;
/// One event in this many is taken from `VIGIL_BENCH_DATA`.
const GIVEN_EVERY: u64 = 50;
/// One event in this many raises an incident.
const FAILURE_EVERY: u64 = 40_000;

pub(super) struct Workload<'a> {
    cluster: &'a Cluster,
    clients: Vec<Client>,
    /// The lines of `VIGIL_BENCH_DATA`.
    given: Vec<String>,
    random: Random,
    begun: Instant,
    /// Seconds of load sent so far.
    seconds: u64,
}

impl Workload<'_> {
    pub(super) fn start(cluster: &Cluster) -> anyhow::Result<Workload<'_>> {
        let given = std::env::var_os("VIGIL_BENCH_DATA").map(std::fs::read_to_string).transpose();
        let given = given.context("cannot read --data")?.unwrap_or_default().lines().map(str::to_owned).collect();
        let clients = cluster.sites.iter().map(|site| site.client()).collect();
        Ok(Workload { cluster, clients, given, random: Random::new(16), begun: Instant::now(), seconds: 0 })
    }

    /// Returns the duration of the load sent so far.
    pub(super) fn elapsed(&self) -> Duration {
        Duration::from_secs(self.seconds)
    }

    /// Returns the number of events sent so far.
    pub(super) fn events(&self) -> u64 {
        self.seconds * EVENTS_PER_SECOND as u64
    }

    pub(super) fn run_round(&mut self) -> anyhow::Result<()> {
        for _ in 0..ROUND_SECONDS {
            self.send_events()?;
            self.seconds += 1;
            if self.seconds % ERASE_EVERY_SECONDS == ERASE_EVERY_SECONDS / 2 {
                self.erase(self.erased() - 1)?;
            }
            std::thread::sleep(self.elapsed().saturating_sub(self.begun.elapsed()));
        }
        for client in &self.clients {
            client.rows("_time:2m refused | stats count() by host");
            client.rows("_time:2m level:error | limit 100");
        }
        Ok(())
    }

    /// Waits until every node has carried out every erasure, and returns their number.
    pub(super) fn finish_erasures(&self) -> u64 {
        self.cluster.sites[0].wait("all erasures are done", |site| {
            let answer = site.client().get("/v1/privacy/erasures", &[]).expect("the node is reachable").json();
            let erasures = answer["erasures"].as_array().into_iter().flatten();
            let mut members = erasures.flat_map(|erasure| erasure["members"].as_array().into_iter().flatten());
            members.all(|member| member["state"] == "done")
        });
        self.erased()
    }

    /// Returns the number of people erased so far.
    fn erased(&self) -> u64 {
        (self.seconds + ERASE_EVERY_SECONDS / 2) / ERASE_EVERY_SECONDS
    }

    fn send_events(&mut self) -> anyhow::Result<()> {
        let now = SystemTime::UNIX_EPOCH.elapsed()?.as_millis() as u64;
        for node in 0..self.clients.len() {
            let mut body = String::new();
            for _ in 0..EVENTS_PER_SECOND / self.clients.len() {
                let mut event = self.event()?;
                event["_time"] = now.into();
                body += &format!("{event}\n");
            }
            self.clients[node].ingest(&body);
        }
        Ok(())
    }

    fn event(&mut self) -> anyhow::Result<Value> {
        let erased = self.erased();
        let random = &mut self.random;
        if !self.given.is_empty() && random.below(GIVEN_EVERY) == 0 {
            let line = &self.given[random.below(self.given.len() as u64) as usize];
            return Ok(Value::Object(serde_json::from_str(line).context("--data must hold one JSON object per line")?));
        }
        let mut message = String::new();
        match random.below(FAILURE_EVERY) {
            0 => message.push_str("the disk is failing"),
            _ => drop(short_message(random, &mut message)),
        }
        Ok(json!({
            "level": random.pick(&LEVELS),
            "host": format!("host-{}", random.below(20)),
            "service": random.pick(&["shop", "payments", "gateway", "auth"]),
            "action": random.pick(&["login", "download", "connect", "order"]),
            "person": (random.below(PERSONAL_EVERY) == 0).then_some(erased),
            "took_ms": random.below(9_000),
            "bytes": random.below(100_000),
            "port": random.below(64),
            "message": message,
        }))
    }

    /// Requests the erasure on one of the full nodes, in turn.
    fn erase(&self, person: u64) -> anyhow::Result<()> {
        let request = json!({ "where": format!("person:={person}"), "reason": format!("case {person}") });
        let (status, answer) = self.cluster.sites[person as usize % 3].post("/v1/privacy/erase", &request.to_string());
        anyhow::ensure!(status == 200 && answer["events"].as_u64() > Some(0), "nothing was erased: {answer}");
        Ok(())
    }
}
