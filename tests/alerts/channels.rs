//! Tests of what real nodes exchange with notification services: callbacks, Alertmanager's format, and the proxy.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;

use aws_lc_rs::hmac;
use serde_json::{Value, json};
use vigil_tests::{Cluster, Receiver, Site};

use crate::{RULE, incident, is_notified, tries};

fn watched_by(receiver: &Value) -> Cluster {
    let route = json!({"receiver": "ops", "group_wait": "0s", "group_interval": "1s"});
    let settings = json!({"alerts": {"url": "https://vigil.example", "receivers": {"ops": receiver}, "route": route}});
    let cluster = Cluster::with_settings(&[("a", &settings.to_string())]);
    let rules = json!({"rules": [{"text": format!("{RULE}runbook: https://wiki.example/ssh\n")}], "activate": true});
    let site = &cluster.sites[0];
    assert_eq!(site.post("/v1/rules", &rules.to_string()).0, 200);
    notify(site, "web-1");
    cluster
}

fn notify(site: &Site, host: &str) {
    tries(site, host, 3);
    site.wait("the notification is recorded", |site| is_notified(site, host));
}

fn state(site: &Site) -> Value {
    incident(site, "web-1").expect("it exists")["state"].clone()
}

fn decide(site: &Site, decision: &str) {
    let incident = incident(site, "web-1").expect("it exists");
    let path = format!("/v1/incidents/{}", incident["id"].as_str().expect("an id"));
    assert_eq!(site.post(&path, &json!({"decision": decision, "by": "ann"}).to_string()).0, 200);
}

#[test]
fn acknowledgements_go_to_pagerduty_and_its_resolutions_come_back() {
    let pagerduty = Receiver::start();
    let cluster = watched_by(&json!({"pagerduty": {"api": pagerduty.url, "key": "k3y", "secret": "s3cret"}}));
    let site = &cluster.sites[0];
    decide(site, "acknowledge");
    site.wait("it is passed on", |_| pagerduty.got().iter().any(|event| event["event_action"] == "acknowledge"));

    let data = json!({"incident_key": null, "title": pagerduty.got()[0]["payload"]["summary"]});
    let call_back = |secret: &str, agent: &str| {
        let agent = json!({"type": agent, "summary": "Bob"});
        let body =
            json!({"event": {"id": "e1", "event_type": "incident.resolved", "agent": agent, "data": data}}).to_string();
        let tag = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, secret.as_bytes()), body.as_bytes());
        let signature = format!("v1=00,v1={}", data_encoding::HEXLOWER.encode(tag.as_ref()));
        let headers = [("x-pagerduty-signature", signature.as_str())];
        site.client().post("/v1/callbacks/pagerduty", &headers, body.as_bytes()).expect("reachable").status
    };
    assert_eq!(call_back("wrong", "user_reference"), 403);
    assert_eq!(call_back("s3cret", "inbound_integration_reference"), 204);
    assert_eq!(state(site), "acknowledged");
    assert_eq!(call_back("s3cret", "user_reference"), 204);
    assert_eq!(state(site), "resolved");
}

#[test]
fn a_text_reply_acknowledges_once_and_only_from_the_notified_phone() {
    let twilio = Receiver::start();
    let sms = json!({"api": twilio.url, "account": "AC1", "token": "t0ken", "from": "Vigil", "to": "+15555550101"});
    let cluster = watched_by(&json!({"sms": sms}));
    let site = &cluster.sites[0];
    let reply = |digits: &str| {
        let signed = format!("https://vigil.example/v1/callbacks/twilioBodyackFrom+{digits}MessageSidSM1");
        let tag = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, b"t0ken"), signed.as_bytes());
        let signature = data_encoding::BASE64.encode(tag.as_ref());
        let body = format!("MessageSid=SM1&From=%2B{digits}&Body=ack");
        let headers = [("x-twilio-signature", signature.as_str())];
        site.client().post("/v1/callbacks/twilio", &headers, body.as_bytes()).expect("reachable").text
    };
    assert_eq!(reply("15555550199"), "<Response/>");
    assert_eq!(state(site), "open");
    assert_eq!(reply("15555550101"), "<Response><Message>Acknowledged.</Message></Response>");
    assert_eq!(state(site), "acknowledged");
    decide(site, "unacknowledge");
    reply("15555550101");
    assert_eq!(state(site), "open");
}

#[test]
fn each_alert_in_alertmanagers_format_has_its_own_labels_and_links() {
    let receiver = Receiver::start();
    let cluster = watched_by(&json!({"webhook": {"url": receiver.url, "format": "alertmanager"}}));
    let site = &cluster.sites[0];
    notify(site, "web-2");
    let group = || receiver.got().into_iter().find(|body| body["alerts"][1].is_object());
    site.wait("both are in one notification", |_| group().is_some());
    let group = group().expect("it has arrived");
    assert_eq!(group["commonLabels"]["host"], Value::Null);
    for alert in group["alerts"].as_array().expect("a list") {
        let incident = incident(site, alert["labels"]["host"].as_str().expect("its own host")).expect("it exists");
        let id = incident["id"].as_str().expect("an id");
        assert_eq!(alert["generatorURL"], format!("https://vigil.example/incidents/{id}"));
        assert_eq!(alert["annotations"]["runbook_url"], "https://wiki.example/ssh");
        assert!(alert["annotations"].to_string().contains("> Failed password"), "{alert}");
    }
}

#[test]
fn notifications_use_the_proxy_of_the_environment() {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let address = listener.local_addr().expect("it is bound");
    let proxy = std::thread::spawn(move || {
        let (mut stream, _) = listener.accept().expect("the node connects");
        let lines = BufReader::new(&stream).lines().map_while(Result::ok);
        let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
        stream.write_all(b"HTTP/1.1 407 Who are you\r\n\r\n").expect("the node reads");
        head
    });
    let mut cluster = Cluster::with_settings(&[("a", "{}")]);
    let site = &mut cluster.sites[0];
    site.set("HTTPS_PROXY", &format!("http://{address}"));
    site.set("NO_PROXY", "corp.example");
    site.restart_with_settings(&format!("alerts: {{receivers: {{ops: {{webhook: 'https://{address}/hook'}}}}}}"));
    let result = site.post("/v1/receivers/test", "{}").1.to_string();
    assert!(result.contains("407") && result.contains("through the proxy"), "{result}");
    assert_eq!(proxy.join().expect("no panic")[0], format!("CONNECT {address} HTTP/1.1"));
}
