//! Tests of responses in the protobuf format.

use proptest::prelude::*;
use vigil_model::put_varint;
use vigil_promql::Layout;

use super::*;

const NATIVE: &str = "scrape_native_histograms: true";

fn varint(number: u64) -> Vec<u8> {
    let mut bytes = Vec::new();
    put_varint(&mut bytes, number);
    bytes
}

fn integer(field: u64, number: u64) -> Vec<u8> {
    [varint(field << 3), varint(number)].concat()
}

fn double(field: u64, number: f64) -> Vec<u8> {
    [varint(field << 3 | 1), number.to_le_bytes().to_vec()].concat()
}

fn delimited(fields: &[Vec<u8>]) -> Vec<u8> {
    let bytes = fields.concat();
    [varint(bytes.len() as u64), bytes].concat()
}

fn message(field: u64, fields: &[Vec<u8>]) -> Vec<u8> {
    [varint(field << 3 | 2), delimited(fields)].concat()
}

fn label(name: &str, value: &str) -> Vec<u8> {
    message(1, &[message(1, &[name.into()]), message(2, &[value.into()])])
}

fn family(name: &str, metric_type: u64, metric: &[Vec<u8>]) -> Vec<u8> {
    delimited(&[message(1, &[name.into()]), integer(3, metric_type), message(4, metric)])
}

/// Has a classic bucket, and in schema 1 the counts 1, 2 and 3 from index 1. Signed numbers are doubled on the wire.
fn histogram() -> Vec<u8> {
    let classic = message(3, &[integer(1, 3), double(2, 2.0)]);
    let span = message(12, &[integer(1, 2), integer(2, 3)]);
    let differences = message(13, &[vec![2, 2, 2]]);
    let exemplar = message(16, &[label("id", "x"), double(2, 1.5), message(3, &[integer(1, 8)])]);
    let fields = [integer(1, 6), double(2, 12.5), classic, integer(5, 2), span, differences, exemplar];
    family("h", 4, &[message(7, &fields)])
}

fn scrape_with(keys: &str, body: &[u8]) -> Result<Scraped, ResponseError> {
    let job = job_with(keys);
    read_response(body, ResponseFormat::Protobuf, &job, &target_of(&job), 9_000)
}

#[test]
fn protobuf_is_asked_for_with_native_histograms_unless_the_protocols_are_set() {
    let asks = |keys: &str| job_with(keys).http.accept.starts_with("application/vnd.google.protobuf");
    let with_protocols = format!("{NATIVE}, scrape_protocols: [PrometheusText0.0.4]");
    assert_eq!(["", NATIVE, &with_protocols].map(asks), [false, true, false]);
}

#[test]
fn each_type_yields_the_series_of_the_text_format() {
    let quantile = message(3, &[double(1, 1.0), double(2, 0.25)]);
    let families = [
        family("c_total", 0, &[label("job", "x"), message(3, &[double(1, 7.0), message(3, &[integer(1, 2)])])]),
        family("g", 1, &[message(2, &[double(1, -1.0)]), integer(6, 5)]),
        family("s", 2, &[message(4, &[integer(1, 2), double(2, 0.5), quantile])]),
        family("u", 3, &[message(5, &[double(1, 3.0)])]),
        histogram(),
    ];
    let samples = scrape_with("", &families.concat()).unwrap().samples;
    expect![[r#"
        c_total,exported_job=x 7 @9000 since 2000
        g -1 @5
        s_count 2 @9000
        s_sum 0.5 @9000
        s,quantile=1.0 0.25 @9000
        u 3 @9000
        h_count 6 @9000
        h_sum 12.5 @9000
        h_bucket,le=2.0 3 @9000
        h_bucket,le=+Inf 6 @9000
    "#]]
    .assert_eq(&show(&samples).replace(",instance=t:1,job=j", ""));
    assert!(samples.histograms.is_empty());
}

#[test]
fn a_native_histogram_replaces_the_classic_one_unless_both_are_wanted() {
    let counts = |keys: &str| {
        let counts = scrape_with(keys, &histogram()).unwrap().samples.counts();
        [counts.histograms, counts.exemplars, counts.floats]
    };
    assert_eq!(counts(NATIVE), [1, 1, 0]);
    assert_eq!(counts(&format!("{NATIVE}, always_scrape_classic_histograms: true")), [1, 1, 4]);
}

#[test]
fn limits_lower_the_resolution() {
    for (keys, schema, counts) in [
        ("", 1, vec![1.0, 2.0, 3.0]),
        ("native_histogram_min_bucket_factor: 1.5", 0, vec![3.0, 3.0]),
        ("native_histogram_bucket_limit: 1", -1, vec![6.0]),
    ] {
        let samples = scrape_with(&format!("{NATIVE}, {keys}"), &histogram()).unwrap().samples;
        let histogram = &samples.histograms[0].value;
        assert_eq!(histogram.layout, Layout::Exponential { schema, zero_threshold: 0.0 });
        assert_eq!(Vec::from_iter(histogram.positive.iter().map(|bucket| bucket.count)), counts);
    }
}

#[test]
fn histograms_of_all_gathered_rounds_are_written_once_and_end_with_a_marker() {
    let target = target_of(&job_with(NATIVE));
    let mut rounds = Rounds::default();
    let mut gathering = Gathering::default();
    for body in [Vec::new(), histogram().repeat(2), Vec::new()] {
        gathering.add(rounds.record(&target, scrape_with(NATIVE, &body).ok(), 9_000, Duration::ZERO));
    }
    let samples = gathering.take();
    assert_eq!(samples.histograms.len(), 1);
    assert!(show(&samples).contains("h,instance=t:1,job=j stale"));
}

#[test]
fn a_response_that_is_cut_off_is_refused() {
    let body = histogram();
    assert!((1..body.len()).all(|length| scrape_with(NATIVE, &body[..length]).is_err()));
}

proptest! {
    #[test]
    fn damage_causes_no_panic(position in 0..histogram().len(), byte: u8) {
        let mut body = histogram();
        body[position] = byte;
        let _ = scrape_with(&format!("{NATIVE}, always_scrape_classic_histograms: true"), &body);
    }
}
