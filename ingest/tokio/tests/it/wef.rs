//! Tests that a batch of Windows Event Forwarding moves its bookmark, and is acknowledged, only once it is stored.

use std::path::Path;
use std::sync::atomic::Ordering;

use http_body_util::{BodyExt, Full};
use hyper::body::Bytes;
use hyper::{Request, StatusCode};
use hyper_util::rt::TokioIo;
use vigil_ingest::{Format, InputKind, Spec};
use vigil_wef::limits::REQUEST_BYTES_MAX;
use vigil_wef::{Clause, Effect, Settings, Subscription};

use crate::tls::{Authority, client, connect, secure};
use crate::{TestSource, source, until};

struct Machine {
    at: TestSource,
    authority: Authority,
}

fn subscription() -> Subscription {
    let select = |channel: &str| Clause { effect: Effect::Select, channel: channel.to_owned(), xpath: "*".to_owned() };
    let clauses = ["Security", "System"].map(select).into();
    Subscription { name: "main".to_owned(), query: "<QueryList/>".to_owned(), is_filtered: true, clauses }
}

fn envelope(action: &str, header: &str, body: &str) -> String {
    format!(
        "<s:Envelope><s:Header><a:Action>{action}</a:Action><a:MessageID>uuid:1</a:MessageID>{header}</s:Header>\
         <s:Body>{body}</s:Body></s:Envelope>"
    )
}

fn batch(bookmark: &str) -> String {
    let events =
        "<w:Events><w:Event><![CDATA[<Event><System><EventID>1</EventID></System></Event>]]></w:Event></w:Events>";
    let action = "http://schemas.dmtf.org/wbem/wsman/1/wsman/Events";
    envelope(action, &format!("<w:Bookmark>{bookmark}</w:Bookmark>"), events)
}

impl Machine {
    async fn start(directory: &Path) -> Machine {
        let authority = Authority::new();
        let ca = directory.join("ca.pem");
        std::fs::write(&ca, authority.0.pem()).expect("a directory of ours");
        let spec = Spec {
            input_kind: InputKind::Wef,
            client_ca: Some(ca.display().to_string()),
            wef: Some(Settings { subscriptions: vec![subscription()], from_end: true, ..Settings::default() }),
            ..secure(&authority, directory)
        };
        Machine { at: TestSource::start(source(spec, Format::Detect), directory).await, authority }
    }

    /// Posts with a newly issued certificate each time, as after a renewal.
    async fn post(&self, path: &str, body: String) -> hyper::Result<(StatusCode, String)> {
        let connector = client(&self.authority, Some(self.authority.issue()));
        let stream = connect(&self.at, connector).await.expect("a handshake");
        let (mut sender, connection) = hyper::client::conn::http1::handshake(TokioIo::new(stream)).await?;
        tokio::spawn(connection);
        let request = Request::post(path).header("host", "localhost").body(Full::<Bytes>::from(body));
        let response = sender.send_request(request.expect("a request")).await?;
        let status = response.status();
        Ok((status, vigil_wef::decode(&response.collect().await?.to_bytes()).expect("it is not compressed")))
    }

    async fn send(&self, body: String) -> StatusCode {
        self.post(&subscription().path(), body).await.expect("a response").0
    }

    async fn bookmark(&self) -> Option<String> {
        let enumerate = envelope("http://schemas.xmlsoap.org/ws/2004/09/enumeration/Enumerate", "", "");
        let (status, response) = self.post("/wsman", enumerate).await.expect("a response");
        assert_eq!(status, StatusCode::OK);
        Some(response.split_once("<w:Bookmark>")?.1.split_once('<')?.0.to_owned())
    }

    fn problem(&self) -> String {
        self.at.counted().problem.expect("a problem").reason
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_bookmark_moves_only_when_its_events_are_stored() {
    let directory = tempfile::tempdir().expect("a directory");
    let machine = Machine::start(directory.path()).await;
    let kept = &machine.at.kept;
    assert_eq!(machine.bookmark().await, None);

    kept.hold(true);
    let meanwhile = async {
        until(|| kept.waiting() > 0, || "a submission".to_owned()).await;
        assert_eq!(machine.bookmark().await, None);
        kept.hold(false);
    };
    assert_eq!(tokio::join!(machine.send(batch("first")), meanwhile).0, StatusCode::OK);
    assert_eq!(machine.bookmark().await.as_deref(), Some("first"));

    kept.refuse(true);
    assert_eq!(machine.send(batch("refused")).await, StatusCode::SERVICE_UNAVAILABLE);
    assert_eq!(machine.problem(), "localhost: a batch was not stored: the store is broken");
    kept.refuse(false);
    kept.fails_to_sync.store(true, Ordering::Relaxed);
    assert_eq!(machine.send(batch("unsynced")).await, StatusCode::SERVICE_UNAVAILABLE);
    kept.fails_to_sync.store(false, Ordering::Relaxed);
    assert_eq!(machine.send(batch("cut").replace("</s:Envelope>", "")).await, StatusCode::BAD_REQUEST);
    let elsewhere = machine.post("/wsman/subscriptions/other", batch("elsewhere")).await;
    assert_eq!(elsewhere.expect("a response").0, StatusCode::NOT_FOUND);
    // The connection may close before the client has read the response.
    drop(machine.post(&subscription().path(), batch("large") + &" ".repeat(REQUEST_BYTES_MAX)).await);
    assert!(machine.problem().contains("a request has more than"), "{}", machine.problem());
    assert_eq!(machine.bookmark().await.as_deref(), Some("first"));
    machine.at.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn trouble_with_the_file_of_a_bookmark_repeats_events_instead_of_skipping_them() {
    let directory = tempfile::tempdir().expect("a directory");
    let machine = Machine::start(directory.path()).await;
    assert_eq!(machine.send(batch("first")).await, StatusCode::OK);
    let mut files = std::fs::read_dir(directory.path().join("it.bookmarks")).expect("a directory");
    let file = files.next().expect("a file").expect("readable").path();

    std::fs::create_dir(file.with_extension("new")).expect("it blocks the draft");
    assert_eq!(machine.send(batch("second")).await, StatusCode::SERVICE_UNAVAILABLE);
    assert!(machine.problem().contains("its bookmark is not accessible"), "{}", machine.problem());

    std::fs::write(&file, "{").expect("writable");
    assert!(machine.bookmark().await.expect("a bookmark").ends_with("/earliest"));
    assert!(machine.problem().contains("its bookmark is damaged"), "{}", machine.problem());
    machine.at.stop().await;
}

fn forwarded(machine: &Machine) -> usize {
    machine.at.kept.count() - machine.at.kept.texts("event.dataset").get("wef.notice").unwrap_or(&0)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_batch_that_is_sent_again_is_stored_once() {
    let directory = tempfile::tempdir().expect("a directory");
    let machine = Machine::start(directory.path()).await;
    for id in ["uuid:1", "uuid:1", "uuid:2"] {
        assert_eq!(machine.send(batch("first").replace("uuid:1", id)).await, StatusCode::OK);
    }
    assert_eq!(forwarded(&machine), 1);
    machine.at.stop().await;

    let machine = Machine::start(directory.path()).await;
    assert_eq!(machine.send(batch("first")).await, StatusCode::OK);
    assert_eq!(forwarded(&machine), 0, "a restart changes nothing");
    // A log that was cleared repeats its numbers with other events.
    assert_eq!(machine.send(batch("first").replace(">1<", ">2<")).await, StatusCode::OK);
    assert_eq!(forwarded(&machine), 1);
    machine.at.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_batch_is_stored_once_if_its_machine_gave_up_waiting() {
    let directory = tempfile::tempdir().expect("a directory");
    let machine = Machine::start(directory.path()).await;
    let kept = &machine.at.kept;
    kept.hold(true);
    tokio::select! {
        status = machine.send(batch("first")) => panic!("it was answered with {status}"),
        () = until(|| kept.waiting() > 0, || "a submission".to_owned()) => {}
    }
    let again = tokio::join!(machine.send(batch("first")), async { kept.hold(false) });
    assert_eq!((again.0, forwarded(&machine)), (StatusCode::OK, 1));
    machine.at.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_malformed_bookmark_is_reported_and_never_offered() {
    for entry in ["<Bookmark Channel=A RecordId='7'/>", "<Bookmark Channel='&x;'/>", "<Bookmark RecordId='7x'/>"] {
        let directory = tempfile::tempdir().expect("a directory");
        let machine = Machine::start(directory.path()).await;
        assert_eq!((machine.send(batch(entry)).await, forwarded(&machine)), (StatusCode::OK, 1));
        assert!(machine.problem().contains("its bookmark cannot be read"), "{}", machine.problem());
        assert!(machine.bookmark().await.expect("a bookmark").ends_with("/earliest"));
        machine.at.stop().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn notices_say_what_a_machine_was_offered_and_what_it_sends() {
    let directory = tempfile::tempdir().expect("a directory");
    let machine = Machine::start(directory.path()).await;
    machine.bookmark().await;
    machine.bookmark().await;
    assert_eq!(machine.send(batch("<Bookmark Channel='system' RecordId='7'/>")).await, StatusCode::OK);
    let texts = |name| machine.at.kept.texts(name).into_iter().collect::<Vec<_>>();
    assert_eq!(texts("event.action"), [("heartbeat".to_owned(), 1), ("subscription_offered".to_owned(), 1)]);
    assert_eq!(texts("wef.offered"), [("Security, System".to_owned(), 2)]);
    assert_eq!(texts("wef.sent"), [("System".to_owned(), 1)]);
    assert_eq!(texts("wef.missing"), [("Security".to_owned(), 1)]);
    machine.at.stop().await;
}
