//! Logs and traces of a web shop. Each request passes the gateway and one or two services.

use std::ops::Range;

use serde_json::{Value, json};
use vigil_model::Timestamp;
use vigil_traces::Kind;

use super::spans::{self, Call, Chain};
use super::{Sample, json_lines};
use crate::commands::demo::world::{Dice, Second, Site, Trouble, World};

pub(super) const SAMPLE: Sample = Sample {
    name: "shop",
    endpoint: "/v1/ingest",
    content_type: "application/x-ndjson",
    generate,
    rules: &[include_str!("payments_fail.yml")],
    dashboards: &[("shop", include_str!("shop.json"))],
    commands: &["vigil tail level:error", "vigil query 'level:error | stats count() as errors by site, service'"],
};

pub(super) const TRACES: Sample = Sample {
    name: "traces",
    endpoint: "/v1/traces",
    content_type: "application/json",
    generate: generate_spans,
    rules: &[],
    dashboards: &[],
    commands: &["vigil services"],
};

const PRODUCTS: [&str; 8] =
    ["kettle", "desk-lamp", "backpack", "headphones", "notebook", "teapot", "umbrella", "bicycle-bell"];
const SHOW_PRODUCT: &[Call] = &[
    Call::new("gateway", Kind::Server, "GET /products/{name}"),
    Call::new("catalog", Kind::Server, "GetProduct"),
    Call { attributes: DATABASE, ..Call::new("catalog", Kind::Client, "SELECT products") },
];
const SEARCH: &[Call] = &[
    Call::new("gateway", Kind::Server, "GET /search"),
    Call::new("search", Kind::Server, "FindProducts"),
    Call { attributes: DATABASE, ..Call::new("search", Kind::Client, "SELECT products") },
];
const CHECK_OUT: &[Call] = &[
    Call::new("gateway", Kind::Server, "POST /checkout"),
    Call::new("checkout", Kind::Server, "PlaceOrder"),
    Call::new("payments", Kind::Server, "Charge"),
    Call { attributes: &[("server.address", "pay.example")], ..Call::new("payments", Kind::Client, "POST /charges") },
];
const DATABASE: &[(&str, &str)] = &[("db.system.name", "postgresql"), ("db.namespace", "products")];
/// After this long, the payments service gives up on the provider.
const PROVIDER_TIMEOUT_MS: u64 = 3_000;

fn generate(world: World, site: &Site, seconds: Range<Second>) -> Vec<u8> {
    json_lines(requests(world, site, seconds).flat_map(|(events, _)| events))
}

fn generate_spans(world: World, site: &Site, seconds: Range<Second>) -> Vec<u8> {
    spans::into_body(site, requests(world, site, seconds).map(|(_, chain)| chain))
}

/// Returns the log events and the calls of each request.
fn requests(world: World, site: &Site, seconds: Range<Second>) -> impl Iterator<Item = (Vec<Value>, Chain)> {
    seconds.flat_map(move |second| {
        let mut dice = Dice::new((SAMPLE.name, site.name, second));
        let requests = dice.occurrences(world.traffic(site, second));
        let trouble = world.trouble(site, second);
        (0..requests).map(move |_| Request::new(site, second, trouble, &mut dice).serve())
    })
}

/// A request, and the events that it has caused so far.
struct Request<'a> {
    site: &'a Site,
    trouble: Option<Trouble>,
    dice: &'a mut Dice,
    time: Timestamp,
    trace_id: String,
    events: Vec<Value>,
    failures: Vec<(String, String)>,
}

/// What the gateway logs about a request.
struct Response {
    method: &'static str,
    path: String,
    status: u16,
    took_ms: u64,
}

impl<'a> Request<'a> {
    fn new(site: &'a Site, second: Second, trouble: Option<Trouble>, dice: &'a mut Dice) -> Request<'a> {
        let time = dice.time_in(second);
        let trace_id = format!("{:016x}{:016x}", dice.number(), dice.number());
        Request { site, trouble, dice, time, trace_id, events: Vec::new(), failures: Vec::new() }
    }

    fn serve(mut self) -> (Vec<Value>, Chain) {
        let (calls, Response { method, path, status, took_ms }) = match self.dice.between(1, 100) {
            1..=50 => (SHOW_PRODUCT, self.show_product()),
            51..=72 => (SEARCH, self.search()),
            _ => (CHECK_OUT, self.check_out()),
        };
        let level = match status {
            500.. => "error",
            400.. => "warn",
            _ => "info",
        };
        let client = format!("198.51.100.{}", self.dice.between(1, 254));
        let fields = json!({"method": method, "path": path, "status": status, "took_ms": took_ms, "client.ip": client});
        self.log("gateway", level, &format!("{method} {path} {status}"), fields);
        (self.events, Chain { trace_id: self.trace_id, end: self.time, took_ms, calls, failures: self.failures })
    }

    fn show_product(&mut self) -> Response {
        let product = self.dice.pick(&PRODUCTS);
        let took_ms = self.query_database("catalog", 35);
        let mut status = 200;
        if self.dice.chance(0.004) {
            let message = format!("cannot load the image of {product}: connection reset by peer");
            self.log("catalog", "error", &message, json!({"product": product}));
            status = 500;
        }
        Response { method: "GET", path: format!("/products/{product}"), status, took_ms }
    }

    fn search(&mut self) -> Response {
        let words = self.dice.pick(&PRODUCTS).replace('-', " ");
        let hits = self.dice.between(0, 40);
        let took_ms = self.query_database("search", 80);
        self.log("search", "info", &format!("found {hits} products for \"{words}\""), json!({"hits": hits}));
        Response { method: "GET", path: "/search".to_owned(), status: 200, took_ms }
    }

    fn check_out(&mut self) -> Response {
        let order = format!("A{}", self.dice.between(100_000, 999_999));
        let amount = self.dice.between(900, 18_000) as f64 / 100.0;
        let fields = json!({"order": order, "amount": amount});
        let mut took_ms = self.dice.latency(210);
        let status = if self.trouble == Some(Trouble::PaymentOutage) && self.dice.chance(0.9) {
            let message = format!("payment provider timed out after {PROVIDER_TIMEOUT_MS} ms");
            self.log("payments", "error", &message, fields.clone());
            self.log("checkout", "error", &format!("order {order} failed: payment unavailable"), fields);
            took_ms += PROVIDER_TIMEOUT_MS;
            502
        } else if self.dice.chance(0.04) {
            self.log("payments", "warn", "card declined: insufficient funds", fields);
            402
        } else {
            self.log("checkout", "info", &format!("order {order} placed"), fields);
            201
        };
        Response { method: "POST", path: "/checkout".to_owned(), status, took_ms }
    }

    /// Returns how long a service waits for the database.
    fn query_database(&mut self, service: &str, typical_ms: u64) -> u64 {
        if self.trouble != Some(Trouble::SlowDatabase) || self.dice.chance(0.5) {
            return self.dice.latency(typical_ms);
        }
        let waited_ms = self.dice.latency(900);
        let message = format!("slow query: waited {waited_ms} ms for a database connection");
        self.log(service, "warn", &message, json!({"waited_ms": waited_ms}));
        waited_ms
    }

    fn log(&mut self, service: &str, level: &str, message: &str, mut event: Value) {
        event["time"] = json!(self.time.to_string());
        event["level"] = json!(level);
        event["message"] = json!(message);
        event["site"] = json!(self.site.name);
        event["service"] = json!(service);
        event["host"] = json!(format!("{}-{}", self.site.code, self.dice.between(1, 3)));
        event["trace_id"] = json!(self.trace_id);
        event["span_id"] = json!(spans::span_id(&self.trace_id, service, Kind::Server));
        if level == "error" {
            self.failures.push((service.to_owned(), message.to_owned()));
        }
        self.events.push(event);
    }
}
