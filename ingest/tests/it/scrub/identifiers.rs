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
