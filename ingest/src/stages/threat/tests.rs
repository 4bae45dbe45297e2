//! Tests that `threat` reports listed values and never allowed ones.

use std::net::Ipv4Addr;

use expect_test::expect;
use proptest::prelude::*;

use super::{Observable, ThreatList};
use crate::stage::Stage;
use crate::stages::testing::{all, applied, made};

const HASH: &str = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";

fn threat(options: &str) -> Result<Box<dyn Stage>, String> {
    let mixed = format!("# mixed\n5.6.0.0/16\nbad.example\nhttp://c2.example/gate.php\n{}\n", HASH.to_uppercase());
    let stix = br#"{"type":"bundle","objects":[{"type":"indicator","pattern":"[domain-name:value = 'bad.example']"}]}"#;
    let files: [(&'static str, &[u8]); 5] = [
        ("feeds/mixed.txt", mixed.as_bytes()),
        ("stix.json", stix),
        ("good.csv", b"5.6.7.0/24,office\nok.bad.example,ours\n"),
        ("none.txt", b"# nothing\n"),
        ("broken.json", b"{\"type\":"),
    ];
    made("threat", options, &files)
}

#[test]
fn listed_indicators_are_reported() {
    let options = "{lists: [feeds/mixed.txt, {name: partner, file: stix.json, type: domain}], allow: good.csv, \
                   fields: [ip, host, url, hash, Hashes]}";
    let stage = threat(options).expect("fine");
    let hashes = format!(r#"{{"Hashes":"MD5=d41d8cd98f00b204e9800998ecf8427e,SHA256={HASH}"}}"#);
    let events = [
        r#"{"ip":"5.6.1.1","host":"WWW.Bad.Example"}"#,
        r#"{"ip":"5.6.7.8","host":"ok.bad.example"}"#,
        r#"{"ip":["9.9.9.9","::ffff:5.6.1.2",7],"other":"bad.example"}"#,
        r#"{"url":"HTTP://C2.example/gate.php#x","threat":{"indicator":{"type":"own"}}}"#,
        r#"{"url":"https://a.bad.example:8443/x"}"#,
        r#"{"url":"http://c2.example/other","host":"notbad.example"}"#,
        &hashes,
        r#"{"ip":5}"#,
    ];
    expect![[r#"
        host="WWW.Bad.Example" ip="5.6.1.1" threat.indicator.list=[mixed, partner] threat.indicator.matched=[5.6.1.1, WWW.Bad.Example] threat.indicator.type=[domain-name, ipv4-addr]
        host="ok.bad.example" ip="5.6.7.8"
        ip=[9.9.9.9, ::ffff:5.6.1.2, 7] other="bad.example" threat.indicator.list=[mixed] threat.indicator.matched=[::ffff:5.6.1.2] threat.indicator.type=[ipv4-addr]
        threat.indicator.list=[mixed] threat.indicator.matched=[HTTP://C2.example/gate.php#x] threat.indicator.type=[url] threat.indicator.type_="own" url="HTTP://C2.example/gate.php#x"
        threat.indicator.list=[mixed, partner] threat.indicator.matched=[https://a.bad.example:8443/x] threat.indicator.type=[url] url="https://a.bad.example:8443/x"
        host="notbad.example" url="http://c2.example/other"
        Hashes="MD5=d41d8cd98f00b204e9800998ecf8427e,SHA256=e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855" threat.indicator.list=[mixed] threat.indicator.matched=[e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855] threat.indicator.type=[file]
        ip=5
    "#]].assert_eq(&all(&*stage, &events));
}

#[test]
fn the_default_fields_are_scanned() {
    let stage = threat("{lists: feeds/mixed.txt}").expect("fine");
    expect![[r#"
        dns.question.name="bad.example" source.ip="5.6.1.1" threat.indicator.list=[mixed] threat.indicator.matched=[5.6.1.1, bad.example] threat.indicator.type=[domain-name, ipv4-addr]
    "#]]
        .assert_eq(&applied(&*stage, r#"{"source":{"ip":"5.6.1.1"},"dns":{"question":{"name":"bad.example"}}}"#));
}

/// Loads a feed, and returns which of the values it has, and its warning.
fn listed<'v>(feed: &str, values: &'v str) -> (Vec<&'v str>, Option<String>) {
    let list = ThreatList::new(String::new(), None, None);
    let content = list.load(feed.as_bytes()).expect(feed);
    let has = |value: &&str| list.has(&Observable::read(value).expect(value), "2026-08-01T00:00:00Z".parse().unwrap());
    (values.split(' ').filter(has).collect(), content.warning())
}

#[test]
fn public_feeds_are_read_as_they_are() {
    for feed in [
        "####\n#\n\"first_seen_utc\",\"dst_ip\",\"dst_port\"\n\"2026-06-04 21:24:53\",\"192.0.2.7\",\"443\"\n# END\n",
        r#"[{"ip_address":"192.0.2.7","port":443,"hostname":"report.example"}]"#,
        "; a list\n192.0.2.0/25 ; SBL1\n",
        "{\"cidr\":\"192.0.2.0/25\",\"sblid\":\"SBL1\"}\n{\"type\":\"metadata\",\"terms\":\"https://report.example\"}\n",
        "ExitNode 0011BD2485AD45D984EC4159C88FC066E5E3300E\nPublished 2026-08-01 01:00:00\nExitAddress 192.0.2.7 2026-08-01 02:00:00\n",
        "# id,ioc_value,reference\n1,192.0.2.7:443,report.example\n",
        r#"{"Event":{"Attribute":[{"type":"ip-dst|port","value":"192.0.2.7|443"}]}}"#,
    ] {
        assert_eq!(listed(feed, "192.0.2.7 report.example"), (vec!["192.0.2.7"], None), "{feed}");
    }
}

#[test]
fn every_column_of_indicators_counts() {
    let values = format!("192.0.2.7 bad.example {HASH}");
    let feed = format!("ip,domain,sha256\n192.0.2.7,bad.example,\n,,{HASH}\n");
    assert_eq!(listed(&feed, &values), (values.split(' ').collect(), None));
}

#[test]
fn stix_indicators_expire_and_those_that_cannot_be_matched_are_counted() {
    let indicator = |(pattern, year)| serde_json::json!({"type": "indicator", "pattern": pattern, "valid_until": format!("{year}-01-01T00:00:00.000Z")});
    let objects = [
        ("[ipv4-addr:value IN ('192.0.2.1', '192.0.2.2')]", 2027),
        ("[network-traffic:dst_ref.type = 'ipv4-addr' AND network-traffic:dst_ref.value = '192.0.2.3']", 2027),
        ("[ipv4-addr:value = '192.0.2.4']", 2026),
        ("[ipv4-addr:value = '192.0.2.5'] AND [url:value = 'http://a.example']", 2027),
    ];
    let bundle = serde_json::json!({"type": "bundle", "objects": objects.map(indicator)});
    let (found, warning) = listed(&bundle.to_string(), "192.0.2.1 192.0.2.2 192.0.2.3 192.0.2.4 192.0.2.5");
    assert_eq!(found, ["192.0.2.1", "192.0.2.2", "192.0.2.3"]);
    assert!(warning.unwrap().starts_with("1 entry"));
}

#[test]
fn invalid_settings_are_reported() {
    let output = [
        "",
        "{lists: none.txt}",
        "{lists: [missing.txt, {name: x}], allow: broken.json}",
        "{lists: [{file: stix.json, type: hash}]}",
        "{lists: [{file: stix.json, type: ips, nmae: x}], filds: a}",
    ];
    let output = output.map(|options| threat(options).err().unwrap_or_else(|| "fine\n".to_owned()));
    expect![[r#"
        1:1: threat: `lists` is missing: files of indicators, such as `[{name: bad, file: bad.txt}]`
        1:9: threat: `none.txt`: there is no indicator in it
        1:23: threat: a list of `lists`: `file` is missing
        1:10: threat: `missing.txt`: no such file
        1:42: threat: `broken.json`: not readable as JSON: EOF while parsing a value at line 1 column 8
        1:17: threat: `stix.json`: there is no indicator in it
        1:50: threat: unknown key `filds`; did you mean `fields`?
        1:34: threat: a list of `lists`: `type`: `ips` is none of auto, ip, domain, hash, url
        1:39: threat: a list of `lists`: unknown key `nmae`; did you mean `name`?
    "#]]
    .assert_eq(&output.concat());
}

proptest! {
    #[test]
    fn lookup_matches_a_linear_search_of_lines(networks in proptest::collection::vec((0_u8..4, 8_u8..=32), 1..10), domains in proptest::collection::vec("[ab](\\.[ab]){1,2}", 1..6), ip in any::<[u8; 2]>(), host in "[ab](\\.[ab]){0,3}") {
        let lines = networks.iter().map(|(first, length)| format!("{first}.0.0.0/{length}\n"));
        let file: String = lines.chain(domains.iter().map(|domain| format!("{domain}\n"))).collect();
        let stage = made("threat", "{lists: f, fields: [ip, host]}", &[("f", file.as_bytes())]).expect("fine");
        let ip = Ipv4Addr::new(ip[0] % 4, ip[1] % 3, 0, 1);
        let inside = |(first, length): &(u8, u8)| (ip.to_bits() ^ Ipv4Addr::new(*first, 0, 0, 0).to_bits()).leading_zeros() >= u32::from(*length);
        let below = |domain: &String| host == *domain || host.ends_with(&format!(".{domain}"));
        let output = applied(&*stage, &format!(r#"{{"ip":"{ip}","host":"{host}"}}"#));
        let expected = networks.iter().any(inside) || domains.iter().any(below);
        prop_assert_eq!(output.contains("threat.indicator.matched"), expected, "{}", output);
    }

    #[test]
    fn no_value_causes_a_panic(text in "\\PC{0,40}|(http|://|\\[|\\]|@|:|/|\\.|=|,|é|[0-9a-f]){0,30}") {
        let stage = threat("{lists: feeds/mixed.txt, fields: [x]}").expect("fine");
        applied(&*stage, &serde_json::json!({ "x": text }).to_string());
    }
}

#[test]
fn a_line_is_not_cut_short() {
    let values = "b.example https://e.example/x,y 192.0.2.7";
    let feed = "0.0.0.0 a.example b.example\nhttps://e.example/x,y\n192.0.2.7#4#2\n";
    assert_eq!(listed(feed, values), (values.split(' ').collect(), None));
}

#[test]
fn an_error_message_does_not_replace_a_feed() {
    let feed = super::list::Feed { url: String::new(), every: std::time::Duration::ZERO };
    let list = ThreatList::new(String::new(), None, Some(feed));
    list.load(b"192.0.2.7").unwrap();
    assert!(list.load(b"# slow down").is_err() && list.load(b"Too many from\n192.0.2.1\nTry later").is_err());
    assert!(list.load(b"# a list\n# 0 entries").unwrap().warning().unwrap().contains("empty"));
}

#[test]
fn deleted_and_proposed_attributes_of_misp_do_not_match() {
    let event = r#"{"Event":{
        "Attribute":[{"type":"ip-dst","value":"192.0.2.1","deleted":false},
            {"type":"ip-dst","value":"192.0.2.2","deleted":true},
            {"type":"ip-dst","value":"192.0.2.3","deleted":"1"},
            {"type":"ip-dst","value":"192.0.2.4","to_ids":"0"}],
        "ShadowAttribute":[{"type":"ip-dst","value":"192.0.2.5","to_ids":true}],
        "Object":[{"deleted":true,"Attribute":[{"type":"ip-dst","value":"192.0.2.6"}]}]}}"#;
    let values = "192.0.2.1 192.0.2.2 192.0.2.3 192.0.2.4 192.0.2.5 192.0.2.6";
    assert_eq!(listed(event, values), (vec!["192.0.2.1"], None));
}

fn version(id: &str, modified: &str, address: &str) -> serde_json::Value {
    let pattern = format!("[ipv4-addr:value = '{address}']");
    serde_json::json!({"type": "indicator", "id": id, "modified": format!("2026-01-01T{modified}Z"), "pattern": pattern})
}

#[test]
fn only_the_latest_version_of_a_stix_indicator_counts() {
    let mut versions = [
        version("edited", "00:00:00", "192.0.2.1"),
        version("edited", "00:00:00.5", "192.0.2.2"),
        version("revoked", "00:00:00", "192.0.2.3"),
        version("revoked", "01:00:00", "192.0.2.3"),
        version("expired", "00:00:00", "192.0.2.4"),
        version("expired", "01:00:00", "192.0.2.4"),
        version("reused", "00:00:00", "192.0.2.5"),
        version("reused", "00:00:00", "192.0.2.6"),
    ];
    versions[3]["revoked"] = true.into();
    versions[5]["valid_until"] = "2026-02-01T00:00:00Z".into();
    let values = "192.0.2.1 192.0.2.2 192.0.2.3 192.0.2.4 192.0.2.5 192.0.2.6";
    for _ in 0..2 {
        let bundle = serde_json::json!({"type": "bundle", "objects": versions}).to_string();
        let pages: String = versions.iter().map(|version| format!("{{\"objects\":[{version}]}}\n")).collect();
        for text in [bundle, pages] {
            assert_eq!(listed(&text, values), (vec!["192.0.2.2", "192.0.2.5", "192.0.2.6"], None), "{text}");
        }
        versions.reverse();
    }
}

#[test]
fn the_last_indicator_of_a_list_can_be_withdrawn() {
    let mut revoked = version("a", "01:00:00", "192.0.2.1");
    revoked["revoked"] = true.into();
    let deleted = r#"{"Attribute":[{"type":"ip-dst","value":"192.0.2.1","deleted":true}]}"#;
    for text in [serde_json::json!({"objects": [revoked]}).to_string().as_str(), deleted] {
        let list = ThreatList::new(String::new(), None, None);
        list.load(b"192.0.2.1").unwrap();
        assert_eq!(list.load(text.as_bytes()).unwrap().indicators, 0);
    }
}

#[test]
fn a_collection_that_lacks_its_last_page_is_reported() {
    let page = |more: bool| serde_json::json!({"more": more, "objects": [version("a", "00:00:00", "192.0.2.1")]});
    let (found, warning) = listed(&page(true).to_string(), "192.0.2.1");
    assert_eq!(found, ["192.0.2.1"]);
    assert!(warning.unwrap().contains("further pages"));
    assert_eq!(listed(&format!("{}\n{}", page(true), page(false)), "192.0.2.1").1, None);
}

#[test]
fn a_domain_may_begin_with_a_dot() {
    let list = r#"{"type":"hostname","list":[".cdn.example"]}"#;
    assert_eq!(listed(list, "a.cdn.example cdn.example acdn.example"), (vec!["a.cdn.example", "cdn.example"], None));
}

#[test]
fn tables_are_read_as_spreadsheets_save_them() {
    let values = "192.0.2.7 192.0.2.8 bad.example";
    for table in [
        "Our blocklist\n\nseen,ip,domain\n1,192.0.2.7,bad.example\n2,192.0.2.8,\n",
        "IOC;;\n;;\nseen;ip;domain\n1;192.0.2.7;bad.example\n;192.0.2.8;\n",
        "sep=;\nnote;ip;domain\nold, but bad;192.0.2.7;bad.example\n;192.0.2.8;\n",
        "sep=|\nBlocked\nip|domain\n192.0.2.7|bad.example\n192.0.2.8|\n",
        "sep=|\n192.0.2.7|a\n192.0.2.8|b\nbad.example|c\n",
        "# a list\n192.0.2.7\n192.0.2.8\nbad.example\n",
    ] {
        for line_end in ["\n", "\r\n", "\r"] {
            let table = table.replace('\n', line_end);
            assert_eq!(listed(&table, values), (values.split(' ').collect(), None), "{table:?}");
        }
    }
    let (found, warning) = listed("Blocked\nseen,peer\n1,192.0.2.7\n", values);
    assert_eq!(found, ["192.0.2.7"]);
    assert!(warning.unwrap().starts_with("1 entry"), "a header without known names may be a damaged row");
}
