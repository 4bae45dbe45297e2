//! Tests that records come back from columns exactly, and that arbitrary blocks are refused without a panic.

use proptest::prelude::*;
use vigil_columns::{ColumnError, Columns, Member, encode, encode_summarized};
use vigil_model::limits::{BODY_BYTES_MAX, PACK_BYTES_MAX, RECORD_FIELDS_MAX};
use vigil_model::{List, RecordBuilder, Records, Timestamp, Value};

/// An owned value, encoded as in a record.
type Encoded = Vec<u8>;

fn encoded(value: Value<'_>) -> Encoded {
    let mut bytes = Vec::new();
    value.encode(&mut bytes);
    bytes
}

fn texts(pattern: &'static str) -> BoxedStrategy<Encoded> {
    pattern.prop_map(|text| encoded(Value::Str(&text))).boxed()
}

fn any_value() -> BoxedStrategy<Encoded> {
    let floats = prop_oneof![any::<u64>().prop_map(f64::from_bits), Just(-0.0), Just(f64::NAN), Just(f64::INFINITY)];
    let scalar = prop_oneof![
        Just(encoded(Value::Null)),
        any::<bool>().prop_map(|value| encoded(Value::Bool(value))),
        prop_oneof![any::<i64>(), Just(i64::MIN), Just(i64::MAX)].prop_map(|value| encoded(Value::Int(value))),
        floats.prop_map(|value| encoded(Value::Float(value))),
        any::<i64>().prop_map(|value| encoded(Value::Time(Timestamp(value)))),
        prop::collection::vec(any::<u8>(), 0..4).prop_map(|bytes| encoded(Value::Bytes(&bytes))),
        texts("\\PC{0,6}"),
    ];
    let list = |items: Vec<Encoded>| encoded(Value::List(List::from_encoded(&items.concat())));
    scalar.prop_recursive(2, 6, 3, move |inner| prop::collection::vec(inner, 0..3).prop_map(list)).boxed()
}

/// Field names, each with values that suit one encoding.
fn fields() -> Vec<(&'static str, BoxedStrategy<Encoded>)> {
    vec![
        ("", any_value()),
        ("mixed", any_value()),
        ("constant", texts("same")),
        ("few", texts("(info|warn|)")),
        ("hex", texts("[0-9a-f]{9}")),
        ("uuid", texts("R-[0-9a-f]{8}-4[0-9a-f]{3}")),
        ("address", any::<std::net::Ipv4Addr>().prop_map(|it| encoded(Value::Str(&it.to_string()))).boxed()),
        ("nearly an address", texts("10\\.0\\.0\\.[0-9]{1,2}")),
        ("nearly hex", texts("[0-9a-g]{8}")),
        ("message", texts("(failed |größe|[0-9]{1,20}|web[0-9]|[ .:_]|x{30}|错误){12,24}")),
        ("with ids", texts("( [0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}| a1{15}| [0-9a-f]{15,66}|[-x7]| took){2,9}")),
        ("steps", (0..900_i64).prop_map(|n| encoded(Value::Int(n * 1_000 - 7))).boxed()),
        ("decimals", (-9_000..9_000).prop_map(|n| encoded(Value::Float(f64::from(n) / 100.0))).boxed()),
    ]
}

fn records() -> impl Strategy<Value = Records> {
    let row: Vec<_> = fields().into_iter().map(|(_, values)| prop::option::weighted(0.9, values)).collect();
    let times = prop_oneof![Just((0, 1_000_000)), Just((i64::MAX - 9, 1)), (any::<i64>(), any::<i64>())];
    (prop::collection::vec((row, 0..9_i64, any::<bool>()), 0..70), times).prop_map(|(rows, (mut time, step))| {
        let names: Vec<&str> = fields().into_iter().map(|(name, _)| name).collect();
        let mut records = Records::new();
        let mut builder = RecordBuilder::new();
        for (values, steps, assumed) in rows {
            builder.clear();
            for (name, value) in names.iter().zip(&values).filter_map(|(name, value)| Some((name, value.as_ref()?))) {
                builder.push(name, Value::decode(&mut vigil_model::Reader(value)).expect("the records are valid"));
            }
            time = time.wrapping_add(step.wrapping_mul(steps));
            records.push(&mut builder, Timestamp(time), assumed).expect("the records are valid");
        }
        records
    })
}

fn open(records: &Records) -> Columns {
    Columns::open(Box::new(encode_summarized(records).expect("the records are valid")), records.bytes().len())
        .expect("the records are valid")
}

fn read_all(blocks: Vec<Vec<u8>>) -> Result<Records, ColumnError> {
    let columns = Columns::open(Box::new(blocks), BODY_BYTES_MAX)?;
    summary(&columns)?;
    columns.all().try_for_each(|column| column.list().map(drop))?;
    columns.records(0..columns.rows())
}

/// Describes everything that a summary can answer.
fn summary(columns: &Columns) -> Result<Vec<String>, ColumnError> {
    let mut facts = vec![format!("{:?}", columns.time_span()?)];
    for column in columns.all() {
        facts.push(format!("{:?}", (column.filled()?, column.counts()?, column.bounds()?, column.lengths()?)));
    }
    Ok(facts)
}

fn build(count: usize, mut fill: impl FnMut(usize, &mut RecordBuilder)) -> Records {
    let mut records = Records::new();
    let mut builder = RecordBuilder::new();
    for n in 0..count {
        builder.clear();
        fill(n, &mut builder);
        records.push(&mut builder, Timestamp(n as i64), false).expect("the records are valid");
    }
    records
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(96))]

    #[test]
    fn any_selection_of_records_comes_back_exactly(records in records(), erased in prop::collection::vec(0..70_u32, 0..4), every in 1..40_usize) {
        let records = records.erase(&erased);
        let live: Vec<&[u8]> = records.iter_raw().filter(|raw| !raw.is_empty()).collect();
        let columns = open(&records);
        let all = columns.records(0..columns.rows()).expect("the records are valid");
        prop_assert_eq!(all.insert_holes(records.holes().to_vec()), Ok(records.clone()));
        let some = columns.records((0..live.len()).step_by(every)).expect("the records are valid");
        prop_assert!(some.iter_raw().eq(live.iter().copied().step_by(every)));
    }

    #[test]
    fn columns_hold_the_values_of_their_rows(records in records()) {
        let columns = open(&records);
        let mut values = 0;
        for column in columns.all() {
            for (row, code) in column.rows().expect("the records are valid").iter().zip(column.codes().expect("the records are valid")) {
                let expected = records.get(usize::from(*row)).expect("the records are valid").get(column.name()).expect("the records are valid");
                prop_assert_eq!(encoded(column.list().expect("the records are valid").get(usize::from(*code))), encoded(expected));
                values += 1;
            }
        }
        prop_assert_eq!(values, records.iter().flatten().map(|record| record.fields().count()).sum::<usize>());
    }

    #[test]
    fn the_summary_agrees_with_the_decoded_columns(records in records()) {
        let plain = Columns::open(Box::new(encode(&records).expect("the records are valid")), BODY_BYTES_MAX)?;
        prop_assert_eq!(summary(&open(&records))?, summary(&plain)?);
    }

    #[test]
    fn changed_blocks_are_refused_or_read_without_a_panic(records in records(), changes in prop::collection::vec(any::<(bool, usize, usize, u8)>(), 40)) {
        let blocks = encode_summarized(&records).expect("the records are valid");
        for (in_directory, block, at, byte) in changes {
            let mut changed = blocks.clone();
            let block = &mut changed[if in_directory { 0 } else { block % blocks.len() }];
            let at = at % block.len();
            block[at] = byte;
            drop(read_all(changed));
        }
    }

    #[test]
    fn a_changed_record_is_refused_or_comes_back_exactly(records in records(), changes in prop::collection::vec(any::<(usize, u8)>(), 20)) {
        if records.is_empty() {
            return Ok(());
        }
        for (at, byte) in changes {
            let mut bytes = records.bytes().to_vec();
            bytes[at % records.bytes().len()] = byte;
            let changed = Records::from_parts(bytes, records.ends().to_vec()).expect("the records are valid");
            if let Some(blocks) = encode(&changed) {
                prop_assert_eq!(read_all(blocks), Ok(changed));
            }
        }
    }
}

#[test]
fn records_with_no_fields_or_the_most_come_back() {
    let records = build(9, |n, builder| {
        (0..n % 2 * RECORD_FIELDS_MAX).for_each(|field| builder.push(&format!("f{}", field + n), Value::Int(n as i64)));
    });
    assert_eq!(open(&records).records(0..9), Ok(records));
}

#[test]
fn scattered_records_come_back_with_few_or_many_shapes() {
    for shapes in [1, 3, 20] {
        let records = build(3_000, |n, builder| {
            builder.push(&format!("f{}", n % shapes), Value::Int(n as i64));
            builder.push("scattered", Value::Str(&format!("s{}", n * n % 701)));
            builder.push("id", Value::Str(&format!("{:016x}", (n as u64).wrapping_mul(0x9e37_79b9_7f4a_7c15))));
            if n % 7 > 1 {
                builder.push("rising", Value::Str(&format!("r{}", n / 5)));
            }
        });
        for every in [17, 100, 2_999] {
            let some = open(&records).records((0..3_000).step_by(every)).expect("the records are valid");
            assert!(some.iter_raw().eq(records.iter_raw().step_by(every)), "{shapes} shapes, every {every}");
        }
    }
}

#[test]
fn a_column_is_read_without_the_others() {
    let records = build(1_000, |n, builder| {
        builder.push("host", Value::Str(["a", "b"][n % 2]));
        builder.push("message", Value::Str(&format!("request {} of user{n} took a very long time", n * 7_919)));
    });
    let columns = open(&records);
    let host = columns.named("host").next().expect("the records are valid");
    assert_eq!((host.entries(), host.list().expect("the records are valid").get(1)), (2, Value::Str("b")));
    let message =
        columns.named("message").next().expect("the records are valid").templates().expect("the records are valid");
    assert_eq!(message.distinct().expect("the records are valid").joined(), "request 0 of 1 took a very long time");
    assert!(columns.bytes_loaded() < 500, "{}", columns.bytes_loaded());
}

#[test]
fn an_id_within_texts_takes_sixteen_bytes_once() {
    let size = |with_id: bool| {
        let records = build(2_000, |n, builder| {
            let bits = (n as u128 / 4 + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15_f39c_c060_5ced_c835);
            let digits = format!("1{:031x}", bits >> 4);
            let id = [0..8, 8..12, 12..16, 16..20, 20..32].map(|group| &digits[group]).join("-");
            let id = if with_id { &id } else { "none" };
            builder.push("message", Value::Str(&format!("[req-{id}] step {n} has been done")));
        });
        let columns = open(&records);
        let templates = columns.named("message").next().and_then(|it| it.templates()).expect("they are long");
        assert_eq!(templates.distinct().map(vigil_columns::Texts::len), Ok(1));
        encode_summarized(&records).expect("the records are valid").concat().len()
    };
    assert!(size(true) - size(false) < 500 * 16 + 2_000, "{} and {}", size(true), size(false));
}

#[test]
fn the_summary_and_labels_need_only_the_directory() {
    let records = build(1_000, |n, builder| {
        builder.push("host", Value::Str(["a", "b", "a", ""][n % 4]));
        builder.push("took", Value::Int(n as i64 * 7 % 1_000 - 5));
    });
    let mut blocks = encode_summarized(&records).expect("the records are valid");
    blocks[1..].fill(Vec::new());
    let columns = Columns::open(Box::new(blocks), BODY_BYTES_MAX).expect("the directory is intact");
    let [host, took] = ["host", "took"].map(|name| columns.named(name).next().expect(name));
    assert!(host.codes().is_err() && took.list().is_err());
    assert_eq!(host.list().map(|list| list.get(1)), Ok(Value::Str("b")));
    assert_eq!(host.counts(), Ok(&[500, 250, 250][..]));
    assert_eq!(host.filled(), Ok(750));
    assert_eq!(took.bounds(), Ok(Some((Value::Int(-5), Value::Int(994)))));
    assert_eq!(columns.time_span(), Ok(Some((0, 999))));
}

#[test]
fn columns_cannot_expand_beyond_the_stated_length() {
    let records = build(9, |_, builder| builder.push("m", Value::Str(&"x".repeat(200_000))));
    assert!(records.bytes().len() <= PACK_BYTES_MAX);
    assert_eq!(
        read_all(encode(&records).expect("the records are valid")),
        Err(ColumnError::Malformed("the records are too long"))
    );
}

#[test]
fn offsets_skip_holes() {
    let member = Member { number: 0, seq: 0, positions: 10..13, holes: vec![0, 2, 3] };
    assert_eq!([10, 11, 12].map(|row| member.offset_of(row)), [1, 4, 5]);
    assert_eq!(
        [0, 1, 2, 3, 4, 5, 6].map(|offset| member.position_of(offset)),
        [None, Some(10), None, None, Some(11), Some(12), None]
    );
}
