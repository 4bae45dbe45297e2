//! Tests of the decoder, with messages that are encoded field by field.

use expect_test::expect;
use proptest::prelude::*;
use vigil_ingest::WriteFilter;
use vigil_model::Timestamp;
use vigil_promql::STALE;

use super::*;
use crate::push::shown::shown;

fn varint(mut number: u64) -> Vec<u8> {
    let mut bytes = Vec::new();
    while number >= 0x80 {
        bytes.push(number as u8 | 0x80);
        number >>= 7;
    }
    bytes.push(number as u8);
    bytes
}

fn zigzag(number: i64) -> i64 {
    (number << 1) ^ (number >> 63)
}

fn integer(field: u64, number: i64) -> Vec<u8> {
    [varint(field << 3), varint(number.cast_unsigned())].concat()
}

fn double(field: u64, number: f64) -> Vec<u8> {
    [varint(field << 3 | 1), number.to_le_bytes().to_vec()].concat()
}

fn bytes(field: u64, content: impl AsRef<[u8]>) -> Vec<u8> {
    let content = content.as_ref();
    [varint(field << 3 | 2), varint(content.len() as u64), content.to_vec()].concat()
}

fn message(field: u64, fields: &[Vec<u8>]) -> Vec<u8> {
    bytes(field, fields.concat())
}

fn packed(field: u64, numbers: &[i64]) -> Vec<u8> {
    bytes(field, numbers.iter().flat_map(|number| varint(number.cast_unsigned())).collect::<Vec<u8>>())
}

fn label(name: &str, value: impl AsRef<[u8]>) -> Vec<u8> {
    message(1, &[bytes(1, name), bytes(2, value)])
}

fn sample(time: i64, value: f64) -> Vec<u8> {
    message(2, &[double(1, value), integer(2, time)])
}

fn symbols(texts: &[&str]) -> Vec<u8> {
    texts.iter().flat_map(|text| bytes(4, text)).collect()
}

fn span(offset: i64, length: i64) -> Vec<u8> {
    message(11, &[integer(1, zigzag(offset)), integer(2, length)])
}

fn differences(numbers: &[i64]) -> Vec<u8> {
    packed(12, &numbers.iter().copied().map(zigzag).collect::<Vec<_>>())
}

fn decoded(version: Version, fields: &[Vec<u8>]) -> Result<Request, PushError> {
    decode(version, &fields.concat(), &mut |_| true)
}

fn text_of(version: Version, fields: &[Vec<u8>]) -> String {
    shown(&decoded(version, fields).unwrap().pushed)
}

fn histogram_text(fields: &[Vec<u8>]) -> String {
    text_of(Version::V1, &[message(1, &[label("__name__", "h"), message(4, fields)])])
}

fn full_v1_request() -> Vec<Vec<u8>> {
    let exemplar = message(3, &[label("trace_id", "ab"), double(2, 0.5), integer(3, 990)]);
    let histogram = message(4, &[integer(1, 3), double(3, 9.0), span(-1, 2), differences(&[2, -1]), integer(15, 7)]);
    vec![
        message(1, &[sample(1_000, 1.5), label("job", "a"), label("__name__", "up"), sample(-5, STALE), exemplar]),
        message(1, &[label("__name__", "h"), histogram]),
        message(1, &[label("__name__", "without_samples")]),
        message(3, &[integer(1, 2), bytes(2, "up"), bytes(4, "Is it up?"), bytes(5, "ratio")]),
    ]
}

fn full_v2_request() -> Vec<Vec<u8>> {
    let metadata = message(5, &[integer(1, 3), integer(3, 4), integer(4, 5)]);
    let counted = message(2, &[double(1, 2.0), integer(2, 1_000), integer(3, 400)]);
    let exemplar = message(4, &[packed(1, &[6, 7]), double(2, 0.5), integer(3, 990)]);
    let stale_histogram = message(3, &[double(3, STALE), integer(15, 2_000)]);
    vec![
        message(5, &[packed(1, &[1, 2]), counted, exemplar, metadata.clone()]),
        message(5, &[integer(1, 1), integer(1, 3), sample(1_000, 7.0), metadata, integer(6, 300)]),
        message(5, &[packed(1, &[1, 7]), stale_histogram]),
        symbols(&["", "__name__", "wait_count", "wait_sum", "Waiting.", "seconds", "trace_id", "ab"]),
    ]
}

#[test]
fn version_1_is_decoded_in_any_order_of_fields() {
    expect![[r#"
        up{job="a"}: 1.5 at 1000 since 0
        up{job="a"}: stale at -5 since 0
        h{}: Histogram { layout: Exponential { schema: 0, zero_threshold: 0.0 }, count: 3.0, sum: 9.0, zero_count: 0.0, positive: [Bucket { index: -1, count: 2.0 }, Bucket { index: 0, count: 1.0 }], negative: [], hint: Unknown } at 7 since 0
        up{job="a"}: exemplar {"trace_id": "ab"} 0.5 at 990
        # up gauge "Is it up?" "ratio"
    "#]].assert_eq(&text_of(Version::V1, &full_v1_request()));
}

#[test]
fn version_2_is_decoded_in_any_order_of_fields() {
    let request = decoded(Version::V2, &full_v2_request()).unwrap();
    expect![[r#"
        wait_count{}: 2 at 1000 since 400
        wait_sum{}: 7 at 1000 since 300
        ab{}: stale at 2000 since 0
        wait_count{}: exemplar {"trace_id": "ab"} 0.5 at 990
        # wait histogram "Waiting." "seconds"
    "#]]
    .assert_eq(&shown(&request.pushed));
    let sent = request.stale_histograms.as_sent(request.pushed.samples.counts());
    assert_eq!(sent, SampleCounts { floats: 2, histograms: 1, exemplars: 1 });
}

#[test]
fn an_invalid_series_refuses_only_itself() {
    let good = message(1, &[label("__name__", "up"), sample(1, 1.0)]);
    let with = |labels: &[Vec<u8>]| {
        let bad = message(1, &[labels.concat(), sample(1, 1.0), sample(2, 1.0)]);
        text_of(Version::V1, &[bad, good.clone()])
    };
    let texts = [
        with(&[label("job", "a")]),
        with(&[label("__name__", "x"), label("a", "1"), label("a", "2")]),
        with(&[label("__name__", "x"), label("a", b"\xff")]),
    ];
    expect![[r#"
        up{}: 1 at 1 since 0
        refused 2: {job="a"}: a series has no metric name
        up{}: 1 at 1 since 0
        refused 2: x{a="1", a="2"}: the label "a" occurs twice in a series
        up{}: 1 at 1 since 0
        refused 2: x{a="?"}: a text is not UTF-8
    "#]]
    .assert_eq(&texts.concat());
}

#[test]
fn invalid_references_refuse_their_series() {
    let with = |references: &[i64]| {
        let series = message(5, &[packed(1, references), sample(1, 1.0)]);
        text_of(Version::V2, &[symbols(&["", "__name__", "up"]), series])
    };
    expect![[r#"
        refused 1: up{}: the last label has no value
        refused 1: ?{}: the symbol 3 does not exist
    "#]]
    .assert_eq(&[with(&[1, 2, 2]), with(&[1, 3])].concat());
}

#[test]
fn a_message_of_the_other_version_is_refused() {
    assert_eq!(decoded(Version::V1, &full_v2_request()).unwrap_err(), PushError::OtherVersion("2.0"));
    assert_eq!(decoded(Version::V2, &full_v1_request()).unwrap_err(), PushError::OtherVersion("1.0"));
}

#[test]
fn the_content_type_names_the_version() {
    for (content_type, version) in [
        ("application/x-protobuf", Some(Version::V1)),
        ("application/x-protobuf;proto=prometheus.WriteRequest", Some(Version::V1)),
        ("Application/X-Protobuf; charset=utf-8; proto=\"io.prometheus.write.v2.Request\"", Some(Version::V2)),
        ("application/x-protobuf;proto=io.prometheus.write.v3.Request", None),
        ("application/json", None),
    ] {
        assert_eq!(Version::of_content_type(content_type), version, "{content_type}");
    }
}

#[test]
fn histograms_may_have_float_counts_custom_bounds_or_a_finer_resolution() {
    let texts = [
        histogram_text(&[double(2, 2.5), span(0, 1), span(2, 1), double(13, 1.0), double(13, 1.25), integer(14, 3)]),
        histogram_text(&[integer(1, 2), integer(4, zigzag(-53)), span(0, 2), differences(&[1, 0]), double(16, 0.5)]),
        histogram_text(&[integer(1, 4), integer(4, zigzag(9)), span(0, 4), differences(&[1, 0, 0, 0])]),
    ];
    expect![[r#"
        h{}: Histogram { layout: Exponential { schema: 0, zero_threshold: 0.0 }, count: 2.5, sum: 0.0, zero_count: 0.0, positive: [Bucket { index: 0, count: 1.0 }, Bucket { index: 3, count: 1.25 }], negative: [], hint: Gauge } at 0 since 0
        h{}: Histogram { layout: Custom([0.5]), count: 2.0, sum: 0.0, zero_count: 0.0, positive: [Bucket { index: 0, count: 1.0 }, Bucket { index: 1, count: 1.0 }], negative: [], hint: Unknown } at 0 since 0
        h{}: Histogram { layout: Exponential { schema: 8, zero_threshold: 0.0 }, count: 4.0, sum: 0.0, zero_count: 0.0, positive: [Bucket { index: 0, count: 1.0 }, Bucket { index: 1, count: 2.0 }, Bucket { index: 2, count: 1.0 }], negative: [], hint: Unknown } at 0 since 0
    "#]].assert_eq(&texts.concat());
}

#[test]
fn inconsistent_histograms_are_refused() {
    let custom = integer(4, zigzag(-53));
    let texts = [
        histogram_text(&[integer(1, 5), span(0, 1), differences(&[4])]),
        histogram_text(&[span(0, u32::MAX.into()), differences(&[0])]),
        histogram_text(&[integer(1, 2), span(0, 1), span(-1, 1), differences(&[1, 0])]),
        histogram_text(&[span(0, 1), differences(&[-1])]),
        histogram_text(&[integer(1, 2), span(i32::MAX.into(), 2), differences(&[1, 0])]),
        histogram_text(&[integer(4, zigzag(-5))]),
        histogram_text(&[custom.clone(), double(16, 2.0), double(16, 1.0)]),
        histogram_text(&[custom, integer(1, 1), span(2, 1), differences(&[1]), double(16, 1.0)]),
    ];
    expect![[r#"
        refused 1: h{}: a histogram has the count 5, but 4 observations in its buckets
        refused 1: h{}: the spans of a histogram overlap or do not match its number of buckets
        refused 1: h{}: the spans of a histogram overlap or do not match its number of buckets
        refused 1: h{}: a histogram has a count or a zero threshold that is negative or not a number
        refused 1: h{}: a bucket of a histogram has an index that is out of range
        refused 1: h{}: the resolution -5 of a histogram is not supported
        refused 1: h{}: the bounds of a histogram do not ascend
        refused 1: h{}: the buckets of a histogram do not match its bounds
    "#]]
    .assert_eq(&texts.concat());
}

#[test]
fn float_histograms_reserve_about_the_memory_that_they_take() {
    let histogram = message(4, &[double(2, 160.0), span(0, 160), bytes(13, 1.0_f64.to_le_bytes().repeat(160))]);
    let body = message(1, &[label("__name__", "h"), histogram.repeat(1_000)]);
    let mut reserved = 0;
    let mut reserve = |bytes| {
        reserved += bytes;
        true
    };
    assert_eq!(decode(Version::V1, &body, &mut reserve).unwrap().pushed.samples.histograms.len(), 1_000);
    let bucket_bytes = 1_000 * 160 * size_of::<vigil_promql::Bucket>();
    assert!((bucket_bytes..bucket_bytes * 5 / 4).contains(&reserved), "{reserved}");
}

#[test]
fn a_long_symbol_cannot_multiply_beyond_the_limit() {
    let long = "x".repeat(1 << 20);
    let series = message(5, &[packed(1, &[1, 2]), sample(1, 1.0)]);
    let body = [symbols(&["", "__name__", &long]), series.repeat(1_000)].concat();
    let mut reserved = 0;
    let mut reserve = |bytes| {
        reserved += bytes;
        true
    };
    assert_eq!(decode(Version::V2, &body, &mut reserve).unwrap_err(), PushError::TooLarge);
    assert!(reserved <= crate::push::DECODED_BYTES_MAX);
    assert_eq!(decode(Version::V2, &body, &mut |_| false).unwrap_err(), PushError::NoMemory);
}

#[test]
fn a_filter_leaves_nothing_of_the_series_that_it_refuses() {
    let mut fields = full_v1_request();
    fields.push(message(3, &[integer(1, 3), bytes(2, "h")]));
    let filter = WriteFilter::new("job:=a", Timestamp(0)).unwrap();
    let pushed = decoded(Version::V1, &fields).unwrap().pushed.restricted(&filter, Timestamp(0));
    assert_eq!(pushed.samples.series().len(), 1);
    expect![[r#"
        up{job="a"}: 1.5 at 1000 since 0
        up{job="a"}: stale at -5 since 0
        up{job="a"}: exemplar {"trace_id": "ab"} 0.5 at 990
        # up gauge "Is it up?" "ratio"
        refused 1: h{}: the token may only write what matches `job:=a`
    "#]]
    .assert_eq(&shown(&pushed));
}

proptest! {
    #[test]
    fn damaged_requests_cause_no_panic(changes in prop::collection::vec(any::<(prop::sample::Index, u8)>(), 1..4)) {
        for (version, fields) in [(Version::V1, full_v1_request()), (Version::V2, full_v2_request())] {
            let mut body = fields.concat();
            for (position, byte) in &changes {
                *position.get_mut(&mut body) = *byte;
            }
            let _ = decode(version, &body, &mut |_| true);
        }
    }
}
