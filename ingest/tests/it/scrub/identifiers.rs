//! Tests that ids and names survive, although they look like secrets.

use vigil_ingest::DecoderConfig;

use crate::show;

fn survives(event: &str, value: &str) -> bool {
    show(&DecoderConfig::default(), event.replace('$', value)).contains(value)
}

#[test]
fn a_number_that_is_named_as_an_id_is_no_card() {
    const NUMBER: &str = "4111111111111111";
    for event in [
        r#"{"order_id":"$"}"#,
        r#"{"shipment":{"trackingNumber":"$"}}"#,
        r#"{"lines":[{"orderId":"$"}]}"#,
        r#"{"order_id":"$","message":"order $ shipped"}"#,
        "shipped order_id=$ today",
        "the order with id: $ is late",
    ] {
        assert!(survives(event, NUMBER), "{event}");
    }
    for event in [
        r#"{"card_id":"$"}"#,
        r#"{"payment_method_id":"$"}"#,
        "GET /cards/lookup/details?id=$",
        r#"{"number":"$"}"#,
        r#"{"order_id":"paid with $"}"#,
        r#"{"order_id":"$","message":"card $ declined"}"#,
        r#"{"order_id":"$","pan":"$=2812"}"#,
        "card id $",
        "paid $",
        "not valid: $",
    ] {
        assert!(!survives(event, NUMBER), "{event}");
    }
    assert!(!survives(r#"{"order_id":"$"}"#, "4111 1111 1111 1111"));
}

#[test]
fn the_name_of_a_secret_of_kubernetes_stays_in_a_metric() {
    let series = r#"{"__name__":"kube_secret_info","secret":"$"}"#;
    assert!(survives(series, "shop-tls") && survives(series, "sh.helm.release.v1.shop.v12"));
    assert!(!survives(series, "9f86d081884c7d659a2feaa0c55ad015"));
    assert!(!survives(r#"{"__name__":"logins_total","secret":"$"}"#, "shop-tls"));
}

#[test]
fn a_label_that_names_a_kind_of_key_or_an_operation_stays() {
    let series = |label: &str| format!(r#"{{"__name__":"requests_total","{label}":"$"}}"#);
    for (label, value) in
        [("token", "refresh"), ("credential", "deploy-key"), ("api_key", "READ_ONLY"), ("operation", "token:renew")]
    {
        assert!(survives(&series(label), value), "{label}");
        assert!(!survives(&series(label).replace("__name__", "name"), value), "{label} is no label");
    }
    for value in ["my-secret-token", "correct-horse", "deploy-key-7", "refresh-Zq8fKd93LmPx", "password", "secret"] {
        assert!(!survives(&series("token"), value), "{value}");
    }
    assert!(!survives(&series("password"), "deploy-key"));
    assert!(!survives(&series("query"), "password=deploy"));
}

#[test]
fn the_cookie_of_a_flow_is_a_number() {
    let lines = "OFPFlowMod(command=3,cookie=0x9d3f61c07be24a15L,cookie_mask=0)
        OFPFlowStats(byte_count=0,cookie=11330882356478822933L,duration_sec=7)
        cookie=0x9d3f61c07be24a15, duration=7.1s, table=0
        ovs-ofctl del-flows br-int cookie=0x9d3f61c07be24a15/-1
        cookie=«0x9d3f61c07be24a159d3f61c07be24a15»
        cookie=«9d3f61c07be24a15»
        cookie=«11330882356478822933»
        token=«0x9d3f61c07be24a15»";
    super::assert_masks(super::usual(), lines);
}
