//! Tests of the documents of checks.

use serde_json::json;

use super::*;

#[test]
fn every_type_needs_only_its_target() {
    for (content, target) in [
        (json!({"http": "https://example.com/a?key=1"}), "https://example.com/a"),
        (json!({"tcp": "[::1]:22"}), "[::1]:22"),
        (json!({"ping": "Example.com"}), "example.com"),
        (json!({"dns": "example.com", "server": "2001:db8::53"}), "example.com A at [2001:db8::53]:53"),
        (json!({"certificate": "example.com"}), "example.com:443"),
        (json!({"heartbeat": "1h"}), "every 1h"),
        (json!({"heartbeat": "0 2 * * *", "time_zone": "Europe/Berlin"}), "0 2 * * * in Europe/Berlin"),
    ] {
        assert_eq!(Check::from_json(&content).unwrap().target(), target);
    }
}

#[test]
fn an_error_names_its_key() {
    let http = |key: &str, value: Value| json!({"http": "http://a", key: value});
    for (content, key, words) in [
        (json!([]), "", "exactly one"),
        (json!({"http": null}), "http", "is empty"),
        (http("tcp", json!("a:1")), "tcp", "exactly one"),
        (json!({"http": "ftp://a"}), "http", "expected a URL"),
        (json!({"http": "http://me:pass@a"}), "http", "no passwords"),
        (json!({"tcp": "a"}), "tcp", "a host and a port"),
        (json!({"dns": "a"}), "", "`server` is missing"),
        (json!({"heartbeat": "0 0 31 2 *"}), "heartbeat", "no date"),
        (json!({"heartbeat": "1h", "interval": "1m"}), "interval", "unknown key"),
        (http("intervall", json!("1m")), "intervall", "did you mean `interval`"),
        (http("interval", json!("10ms")), "interval", "is not from 1s"),
        (http("status", json!([200, "6xx"])), "status", "`6xx`"),
        (http("headers", json!({"Authorization": "Bearer x"})), "headers", "holds no secrets"),
        (http("headers", json!({"X": "a\r\nY: b"})), "headers", "one line"),
        (http("headers", json!({"X": {"secret": "s"}, "host": "b"})), "headers", "cannot set `Host`"),
        (http("labels", json!({"check": "x"})), "labels", "sets this label itself"),
        (json!({"ping": "a", "sites": ["x", "x"], "quorum": 2}), "quorum", "from 1 to 1"),
    ] {
        let error = Check::from_json(&content).unwrap_err();
        assert!(error.key == key && error.message.contains(words), "{content}: {error:?}");
    }
}

#[test]
fn a_response_is_judged_by_status_and_keywords() {
    let content = json!({"http": "http://a", "status": ["3xx", 401], "contains": "ok", "lacks": ["error"]});
    let Task::Probe { probe: Probe::Http(http), .. } = Check::from_json(&content).unwrap().task else { panic!() };
    assert_eq!([200, 300, 399, 400, 401].map(|code| http.accepts_status(code)), [false, true, true, false, true]);
    for piece_bytes in 1..10 {
        let passes = |body: &str| {
            let mut search = KeywordSearch::new(&http, "text/plain");
            body.as_bytes().chunks(piece_bytes).for_each(|piece| search.feed(piece));
            search.judge().is_ok()
        };
        assert_eq!(["all is ok", "down", "ok, but an error"].map(passes), [true, false, false]);
    }
}

#[test]
fn a_keyword_is_found_in_the_encoding_of_the_page() {
    let content = json!({"http": "http://a", "lacks": ["Störung", "сбой"]});
    let Task::Probe { probe: Probe::Http(http), .. } = Check::from_json(&content).unwrap().task else { panic!() };
    let pages: [(&str, &[u8]); 4] = [
        ("text/html; charset=ISO-8859-1", b"St\xf6rung"),
        ("text/html", b"St\xf6rung"),
        ("text/html; charset=iso-8859-1", "Störung".as_bytes()),
        ("text/html;charset=\"windows-1251\"", b"\xf1\xe1\xee\xe9"),
    ];
    for (content_type, body) in pages {
        let mut search = KeywordSearch::new(&http, content_type);
        search.feed(body);
        assert!(search.judge().is_err(), "{content_type}");
    }
}
