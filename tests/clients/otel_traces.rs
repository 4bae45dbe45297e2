//! Tests one trace through two services with OpenTelemetry's SDKs for Python and Node.js, each at its own site.

use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};

use vigil_tests::{Cluster, input, run};

use crate::{Daemon, clients, python};

/// Starts the service in Node.js, and returns it with its URL.
fn start_stock(node_url: &str) -> (Daemon, String) {
    let mut command = Command::new("node");
    command.arg(input("clients/programs/traced_stock.cjs")).arg(node_url);
    command.env("NODE_PATH", clients().join("node/node_modules")).stdout(Stdio::piped());
    let mut stock = Daemon(command.spawn().expect("Node.js is installed"));
    let url = BufReader::new(stock.0.stdout.take().expect("it is piped")).lines().next();
    (stock, url.expect("it prints its URL").expect("a line"))
}

#[test]
fn a_third_site_shows_the_trace_with_its_logs_and_the_edge() {
    let cluster = Cluster::start(3);
    let url = |site: usize| cluster.sites[site].node().url.as_str();
    let (_stock, stock_url) = start_stock(url(0));
    let printed = python("traced_shop.py", &[url(1).trim_start_matches("http://"), &stock_url]).stdout;
    let id = String::from_utf8(printed).expect("text").trim().to_owned();
    let number = u128::from_str_radix(&id, 16).expect("a trace id");

    let client = cluster.sites[2].client();
    cluster.sites[2].wait("everything has arrived", |_| {
        let logs = client.get("/v1/query", &[("q", &format!("trace_id:=\"{id}\""))]).expect("reachable").json();
        client.trace(number, &[])["span_count"] == 3 && logs["rows"][1].is_object()
    });
    assert_eq!(client.service_edges(), ["shop>stock 1"]);
    assert_eq!(client.trace(number, &[])["spans"][2]["events"][0]["attributes"]["exception.type"], "RangeError");

    let waterfall = String::from_utf8(run(&["trace", &id, "--logs", "--url", url(2)]).stdout).expect("text");
    let mut lines = waterfall.lines().skip(3);
    for expected in [
        "shop: POST /order",
        "ordering a kettle",
        "  shop: GET",
        "    stock: GET /stock",
        "error: sold out",
        "no kettle is left",
    ] {
        assert!(lines.next().is_some_and(|line| line.contains(expected)), "{expected}:\n{waterfall}");
    }
}
