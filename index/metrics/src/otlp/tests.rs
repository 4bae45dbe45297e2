//! Tests of the translation, in JSON. The tests with OpenTelemetry's SDK cover protobuf.

use expect_test::expect;

use super::*;
use crate::push::shown::shown;

const TIMES: &str = r#""startTimeUnixNano":"1000000","timeUnixNano":"5000000""#;

fn decoded(resource: &[(&str, &str)], metrics: &str) -> Result<Request, PushError> {
    let attribute = |(key, value): &(&str, &str)| format!(r#"{{"key":"{key}","value":{{"stringValue":"{value}"}}}}"#);
    let attributes = resource.iter().map(attribute).collect::<Vec<_>>().join(",");
    let metrics = metrics.replace("TIMES", TIMES);
    let body = format!(
        r#"{{"resourceMetrics":[{{"resource":{{"attributes":[{attributes}]}},"scopeMetrics":[{{"metrics":[{metrics}]}}]}}]}}"#
    );
    decode(Encoding::Json, body.as_bytes(), &[], &mut |_| true)
}

fn text_of(metrics: &str) -> String {
    shown(&decoded(&[], metrics).unwrap().pushed)
}

#[test]
fn the_resource_gives_job_instance_and_target_info() {
    let resource =
        [("service.name", "cart"), ("service.namespace", "shop"), ("service.instance.id", "i1"), ("host.name", "h")];
    let metrics = r#"{"name":"sent","unit":"By","description":"Sent.","sum":{"aggregationTemporality":2,
        "isMonotonic":true,"dataPoints":[
        {TIMES,"asInt":"0","attributes":[{"key":"job","value":{"stringValue":"own"}},{"key":"a.ok","value":{"boolValue":true}}]},
        {"timeUnixNano":"6000000","asDouble":1.5},
        {"timeUnixNano":"9000000000000000000","flags":1}]}}"#;
    expect![[r#"
        sent_bytes_total{a_ok="true", instance="i1", job="shop/cart"}: 0 at 5 since 1
        sent_bytes_total{instance="i1", job="shop/cart"}: 1.5 at 6 since 0
        sent_bytes_total{instance="i1", job="shop/cart"}: stale at 9000000000000 since 0
        target_info{host_name="h", instance="i1", job="shop/cart"}: 1 at 5 since 0
        target_info{host_name="h", instance="i1", job="shop/cart"}: 1 at 9000000000000 since 0
        # sent_bytes_total counter "Sent." "bytes"
        # target_info gauge "Target metadata" ""
    "#]]
    .assert_eq(&shown(&decoded(&resource, metrics).unwrap().pushed));
}

#[test]
fn explicit_histograms_become_cumulative_buckets_with_their_exemplars() {
    let metrics = r#"{"name":"wait","unit":"s","histogram":{"aggregationTemporality":2,"dataPoints":[
        {TIMES,"count":"6","sum":20,"explicitBounds":[0.005,10],"bucketCounts":["1",2,"3"],"exemplars":[
            {"asDouble":11,"traceId":"000000000000000000000000000000ab","spanId":"0000000000000000"},
            {"asInt":"10","timeUnixNano":"4000000","filteredAttributes":[{"key":"u.id","value":{"intValue":7}}]}]},
        {"timeUnixNano":"6000000","flags":1,"explicitBounds":[0.005,10]}]}}"#;
    expect![[r#"
        wait_seconds_sum{}: 20 at 5 since 1
        wait_seconds_count{}: 6 at 5 since 1
        wait_seconds_bucket{le="0.005"}: 1 at 5 since 1
        wait_seconds_bucket{le="10"}: 3 at 5 since 1
        wait_seconds_bucket{le="+Inf"}: 6 at 5 since 1
        wait_seconds_sum{}: stale at 6 since 0
        wait_seconds_count{}: stale at 6 since 0
        wait_seconds_bucket{le="0.005"}: stale at 6 since 0
        wait_seconds_bucket{le="10"}: stale at 6 since 0
        wait_seconds_bucket{le="+Inf"}: stale at 6 since 0
        wait_seconds_bucket{le="10"}: exemplar {"u.id": "7"} 10 at 4
        wait_seconds_bucket{le="+Inf"}: exemplar {"trace_id": "000000000000000000000000000000ab"} 11 at 5
        # wait_seconds histogram "" "seconds"
    "#]]
    .assert_eq(&text_of(metrics));
}

#[test]
fn exponential_histograms_become_native_ones() {
    let metrics = r#"{"name":"size","exponentialHistogram":{"aggregationTemporality":2,"dataPoints":[
        {TIMES,"count":"4","sum":3,"zeroCount":"1","positive":{"offset":0,"bucketCounts":[1,0,1]},"negative":{"offset":-2,"bucketCounts":[1]}},
        {TIMES,"count":"10","scale":10,"zeroThreshold":0.5,"positive":{"offset":-1,"bucketCounts":[1,2,0,0,3,4]}},
        {TIMES,"flags":1},
        {TIMES,"scale":-5}]}}"#;
    expect![[r#"
        size{}: stale at 5 since 1
        size{}: Histogram { layout: Exponential { schema: 0, zero_threshold: 1e-128 }, count: 4.0, sum: 3.0, zero_count: 1.0, positive: [Bucket { index: 1, count: 1.0 }, Bucket { index: 3, count: 1.0 }], negative: [Bucket { index: -1, count: 1.0 }], hint: Unknown } at 5 since 1
        size{}: Histogram { layout: Exponential { schema: 8, zero_threshold: 0.5 }, count: 10.0, sum: 0.0, zero_count: 0.0, positive: [Bucket { index: 0, count: 1.0 }, Bucket { index: 1, count: 5.0 }, Bucket { index: 2, count: 4.0 }], negative: [], hint: Unknown } at 5 since 1
        # size histogram "" ""
        refused 1: metric "size": the resolution -5 of a histogram is not supported
    "#]].assert_eq(&text_of(metrics));
}

#[test]
fn summaries_become_quantiles() {
    let metrics = r#"{"name":"gc","summary":{"dataPoints":[
        {TIMES,"count":"2","sum":3,"quantileValues":[{"value":1},{"quantile":0.99,"value":"NaN"}]}]}}"#;
    expect![[r#"
        gc_sum{}: 3 at 5 since 1
        gc_count{}: 2 at 5 since 1
        gc{quantile="0"}: 1 at 5 since 1
        gc{quantile="0.99"}: NaN at 5 since 1
        # gc summary "" ""
    "#]]
    .assert_eq(&text_of(metrics));
}

#[test]
fn invalid_points_are_refused() {
    let texts = [
        r#"{"name":"a","gauge":{"dataPoints":[{"asDouble":1}]}}"#,
        r#"{"name":"a","gauge":{"dataPoints":[{TIMES}]}}"#,
        r#"{"name":"a","gauge":{"dataPoints":[{TIMES,"asInt":"many"}]}}"#,
        r#"{"name":"","gauge":{"dataPoints":[{TIMES,"asInt":1}]}}"#,
        r#"{"name":"a","sum":{"dataPoints":[{TIMES,"asInt":1}]}}"#,
        r#"{"name":"a","histogram":{"aggregationTemporality":2,"dataPoints":[{TIMES,"explicitBounds":[1],"bucketCounts":[1]}]}}"#,
        r#"{"name":"a","histogram":{"aggregationTemporality":2,"dataPoints":[{TIMES,"explicitBounds":[1,1],"bucketCounts":[0,0,0]}]}}"#,
    ];
    expect![[r#"
        refused 1: metric "a": a data point has no time
        refused 1: metric "a": a data point has no value
        refused 1: metric "a": the data point cannot be read: `many` is not an integer at line 1 column 71
        refused 1: metric "": its name has no letter or digit
        refused 1: metric "a": it has no aggregation temporality
        refused 1: metric "a": the buckets of a histogram do not match its bounds
        refused 1: metric "a": the bounds of a histogram do not ascend
    "#]]
    .assert_eq(&texts.map(text_of).concat());
}

#[test]
fn a_misspelt_list_or_another_signal_refuses_the_request() {
    assert!(decoded(&[], r#"{"name":"a","gauge":{"data_points":[]}}"#).is_err());
    assert!(decoded(&[], r#"{"name":"a","exponential_histogram":{}}"#).is_err());
    assert!(decode(Encoding::Json, br#"{"resourceLogs":[]}"#, &[], &mut |_| true).is_err());
}
