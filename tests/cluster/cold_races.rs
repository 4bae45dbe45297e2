//! Tests that a result keeps the rows whose bodies reach the disk while it is being read from cold storage, and
//! that a bucket which hangs is noticed.

use std::io::Write;
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use serde_json::Value;
use vigil_tests::{Cluster, ReceivedRequest, Site, dated_events, unsettled};

use crate::states::archived_events;

const EVENTS: u64 = 300;
/// Events are uploaded at once, but stay on the disks.
const RULES: &str = "after: 1s, keep_local: 100y, query: always, query_wait: 10m";

/// A bucket that serves the files of a directory, and holds back objects until it is opened.
struct SlowBucket {
    endpoint: String,
    gate: Arc<Gate>,
}

#[derive(Default)]
struct Gate {
    is_awaited: AtomicBool,
    opened: OnceLock<()>,
}

impl SlowBucket {
    fn start(dir: &Path) -> SlowBucket {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
        let endpoint = format!("http://{}", listener.local_addr().expect("it is bound"));
        let gate = Arc::<Gate>::default();
        let served = Arc::new((dir.to_owned(), gate.clone()));
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let served = served.clone();
                std::thread::spawn(move || answer(stream, &served.0, &served.1));
            }
        });
        SlowBucket { endpoint, gate }
    }
}

fn answer(mut stream: TcpStream, dir: &Path, gate: &Gate) -> Option<()> {
    let request = ReceivedRequest::read(&stream)?;
    let mut words = request.head.split(' ');
    let method = words.next()?;
    let name = words.next()?.strip_prefix("/bucket/").filter(|_| ["GET", "HEAD"].contains(&method));
    let Some(bytes) = name.and_then(|name| std::fs::read(dir.join(name)).ok()) else {
        return stream.write_all(b"HTTP/1.1 403 Forbidden\r\ncontent-length: 0\r\nconnection: close\r\n\r\n").ok();
    };
    if method == "GET" && name?.ends_with(".vigil") {
        gate.is_awaited.store(true, Ordering::SeqCst);
        gate.opened.wait();
    }
    let headers = "etag: \"1\"\r\nlast-modified: Thu, 01 Jan 2026 00:00:00 GMT\r\nconnection: close";
    write!(stream, "HTTP/1.1 200 OK\r\ncontent-length: {}\r\n{headers}\r\n\r\n", bytes.len()).ok()?;
    stream.write_all(if method == "GET" { &bytes } else { &[] }).ok()
}

fn get(site: &Site, path: &str, parameters: &[(&str, &str)]) -> Value {
    site.client().get(path, parameters).expect("reachable").json()
}

fn rows(answer: &Value) -> u64 {
    answer["rows"].as_array().unwrap_or_else(|| panic!("{answer}")).len() as u64
}

/// Starts a writer whose events are in cold storage, a holder, and last a reader that has only their headers.
fn writer_and_reader(store: &Path, start: fn(&[(&str, &str)]) -> Cluster) -> Cluster {
    let settings = format!("archive: {{to: 'file://{}', {RULES}}}", store.display());
    let at = |site: &str| format!("site: {site}\n{settings}");
    let [north, south] = ["north", "south"].map(at);
    let cluster = start(&[("writer", &north), ("holder", &south), ("reader", &north)]);
    cluster.place("logs", 2);
    cluster.sites[0].client().ingest(&dated_events(0..EVENTS, "old", -86_400));
    let reader = &cluster.sites[2];
    reader.wait_equal(EVENTS, archived_events);
    assert_eq!(reader.records_here("logs"), 0);
    cluster
}

fn copy_events_to_reader(cluster: &Cluster) {
    cluster.place("logs", 3);
    cluster.sites[2].wait_equal(EVENTS, |site| site.records_here("logs"));
}

#[test]
fn a_later_page_has_the_rows_that_arrived_on_the_disk_after_the_first() {
    let store = tempfile::tempdir().expect("a place for tests");
    // A reader that asks members has a cursor that admits such bodies anyway.
    let cluster = writer_and_reader(store.path(), Cluster::with_settings);
    let reader = &cluster.sites[2];
    let first = get(reader, "/v1/query", &[("q", "*"), ("limit", "100")]);
    assert_eq!(rows(&first), 100);

    copy_events_to_reader(&cluster);
    let cursor = first["cursor"].as_str().expect("there are more rows");
    let rest = get(reader, "/v1/query", &[("q", "*"), ("limit", "1000"), ("cursor", cursor)]);
    assert_eq!(rows(&rest), EVENTS - 100, "{}", rest["missing"]);
}

#[test]
fn a_page_has_the_rows_that_arrive_on_the_disk_during_their_download() {
    let store = tempfile::tempdir().expect("a place for tests");
    let mut cluster = writer_and_reader(store.path(), Cluster::asking_members);
    let bucket = SlowBucket::start(store.path());
    let reader = &mut cluster.sites[2];
    reader.set("AWS_ACCESS_KEY_ID", "key");
    reader.set("AWS_SECRET_ACCESS_KEY", "secret");
    let location = format!("to: 's3://bucket', endpoint: '{}', region: us-east-1", bucket.endpoint);
    {
        let _unsettled = unsettled("a worker that reads an object hangs until the bucket is opened");
        reader.restart_with_settings(&format!("site: north\narchive: {{{location}, {RULES}}}"));
    }

    reader.whole_answer("/v1/query", &[("q", "*"), ("from", "-1h")]);
    let client = reader.client();
    let query = std::thread::spawn(move || {
        client.get("/v1/query", &[("q", "*"), ("limit", "1000"), ("timeout", "2m")]).expect("reachable").json()
    });
    reader.wait("the query downloads an object", |_| bucket.gate.is_awaited.load(Ordering::SeqCst));
    copy_events_to_reader(&cluster);
    bucket.gate.opened.set(()).expect("it is opened once");
    let page = query.join().expect("the query ends");
    assert_eq!(rows(&page), EVENTS, "complete: {}, missing: {}", page["complete"], page["missing"]);
}

#[test]
fn a_bucket_that_never_answers_is_a_problem_of_the_node() {
    let silent = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let endpoint = format!("http://{}", silent.local_addr().expect("bound"));
    let mut cluster = Cluster::with_settings(&[("a", "")]);
    let site = &mut cluster.sites[0];
    site.set("AWS_ACCESS_KEY_ID", "key");
    site.set("AWS_SECRET_ACCESS_KEY", "secret");
    let _unsettled = unsettled("the worker of cold storage hangs at the bucket");
    site.restart_with_settings(&format!("archive: {{to: 's3://bucket', endpoint: '{endpoint}', region: us-east-1}}"));
    let get = |site: &Site, path| site.client().get(path, &[]).expect("reachable").json();
    site.wait("it says so", |site| get(site, "/v1/archive")["problem"] == "the store does not answer");
    assert_eq!(get(site, "/v1/status")["problems"][0]["rule"], "vigil.member.cold_storage");
}

#[test]
fn late_events_are_erased_although_they_go_to_cold_storage_while_the_requester_is_off() {
    let store = tempfile::tempdir().expect("a place for tests");
    let to = store.path().display();
    let settings = format!("archive: {{to: 'file://{to}', after: 1s, keep_local: 1s, query: always}}");
    let mut cluster = Cluster::asking_members(&[("a", &settings), ("b", &settings)]);
    cluster.sites[0].client().ingest(r#"{"case": "anna"}"#);
    let erase = ["privacy", "erase", "--where", "case:anna", "--reason", "asked", "--yes", "--wait"];
    crate::restores::command(&cluster.sites[0], &erase, 0);
    cluster.sites[1].wait("it has the filter", |b| crate::states::first_erasure(b)["late_until"].is_string());
    cluster.sites[0].stop();
    let b = &cluster.sites[1];
    b.client().ingest(&(vigil_tests::dated_events(0..10, "anna", -86_400) + r#"{"case": "ben"}"#));
    b.wait_equal([0, 0, 1], |b| [b.records_here("logs"), b.client().count("case:anna"), b.client().count("case:ben")]);
}
