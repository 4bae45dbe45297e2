//! Tests with messages that are written after the specifications.

use proptest::prelude::*;

use crate::limits::{BATCH_EVENTS_MAX, BOOKMARK_BYTES_MAX};
use crate::sldc::decompress;
use crate::*;

const RESET_1: &str = "111111111 0101";
const END_OF_RECORD: &str = "111111111 0100";
const EVENTS: &str = "http://schemas.dmtf.org/wbem/wsman/1/wsman/Events";
const BOOKMARK: &str = r#"<BookmarkList><Bookmark Channel="System" RecordId="7" IsCurrent="true"/></BookmarkList>"#;
/// A whole message, which also serves the fuzzer as a seed.
const BATCH: &str = r#"<s:Envelope><s:Header><a:Action>http://schemas.dmtf.org/wbem/wsman/1/wsman/Events</a:Action>
<a:MessageID>uuid:1</a:MessageID><w:Bookmark><BookmarkList><Bookmark Channel="A" RecordId="2"/></BookmarkList>
</w:Bookmark></s:Header><s:Body><w:Events><w:Event><![CDATA[<Event><System/></Event>]]></w:Event>
<w:Event Action="http://schemas.dmtf.org/wbem/wsman/1/wsman/DroppedEvents"><w:DroppedEvents>3</w:DroppedEvents>
</w:Event></w:Events></s:Body></s:Envelope>"#;

fn pack(bits: &str) -> Vec<u8> {
    let bits = bits.replace(' ', "");
    let byte = |bits: &[u8]| u8::from_str_radix(&format!("{:0<8}", String::from_utf8_lossy(bits)), 2).unwrap();
    bits.as_bytes().chunks(8).map(byte).collect()
}

/// Compresses with the longest match at each position.
fn compress(bytes: &[u8]) -> Vec<u8> {
    let mut bits = RESET_1.to_owned();
    let mut at = 0;
    while at < bytes.len() {
        let length = |from: usize| bytes[at..].iter().zip(&bytes[from..]).take(271).take_while(|(a, b)| a == b).count();
        let (length, from) = (at.saturating_sub(1023)..at).map(|from| (length(from), from)).max().unwrap_or((0, 0));
        let place = from % 1024;
        bits += &match length {
            0..2 => format!("0 {:08b}", bytes[at]),
            2..4 => format!("1 0{:01b} {place:010b}", length - 2),
            4..8 => format!("1 10{:02b} {place:010b}", length - 4),
            8..16 => format!("1 110{:03b} {place:010b}", length - 8),
            16..32 => format!("1 1110{:04b} {place:010b}", length - 16),
            _ => format!("1 1111{:08b} {place:010b}", length - 32),
        };
        at += length.max(1);
    }
    pack(&(bits + END_OF_RECORD))
}

fn envelope(action: &str, header: &str, body: &str) -> String {
    format!(
        "<s:Envelope><s:Header><a:Action s:mustUnderstand='true'>{action}</a:Action><a:MessageID>uuid:aB</a:MessageID>\
         <p:OperationID>uuid:op</p:OperationID>{header}</s:Header><s:Body>{body}</s:Body></s:Envelope>"
    )
}

fn batch(events: &[&str]) -> String {
    let events: String = events.iter().map(|xml| format!("<w:Event Action='e'><![CDATA[{xml}]]></w:Event>")).collect();
    envelope(EVENTS, &format!("<w:Bookmark>{BOOKMARK}</w:Bookmark>"), &format!("<w:Events>{events}</w:Events>"))
}

fn items(text: &str) -> Vec<Item<'_>> {
    let Message::Events(items) = Request::parse(text).unwrap().message else { panic!("no batch") };
    items
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(32))]

    #[test]
    fn compression_is_undone(runs in prop::collection::vec((prop::collection::vec(252u8.., 1..9), 1..60usize), 0..30)) {
        let bytes: Vec<u8> = runs.iter().flat_map(|(run, times)| run.repeat(*times)).collect();
        prop_assert_eq!(decompress(&compress(&bytes), bytes.len()), Ok(bytes));
    }
}

#[test]
fn missing_numbers_between_two_bookmarks_are_gaps() {
    let bookmark =
        |record: u64| Bookmark(format!("<Bookmark Channel='security' RecordId='{record}'/>")).positions().unwrap();
    let event =
        |record: u64| Item::Event(format!("<EventRecordID>{record}</EventRecordID><Channel>Security</Channel>").into());
    let gaps = |batch: &[Item<'_>], last: u64| -> Vec<(u64, u64)> {
        bookmark(last).gaps_in(batch, &bookmark(10)).iter().map(|gap| (gap.first, gap.last)).collect()
    };
    assert_eq!(gaps(&[20, 21, 500].map(event), 500), [(11, 19), (22, 499)]);
    assert_eq!(gaps(&[7, 11, 9_000, 12].map(event), 12), [], "a repeated and a forwarded event");
    assert_eq!(gaps(&[1, 2].map(event), 2), [], "a cleared log");
    assert_eq!(gaps(&[Item::Dropped(1), event(12)], 12), []);
    assert_eq!(gaps(&[Item::Event("<Eve".into()), event(12)], 12), []);
}

#[test]
fn schemes_share_the_history_until_a_reset() {
    let verbatim = "111111111 0110  01100001 11111111 0";
    let flush = "111111111 0000  000000000000000000000";
    let copy = "111111111 0001  1 01 0000000000";
    let after_reset = "111111111 0101  0 01100010  1 00 0000000000  111111111 0010  01100011";
    let bytes = pack(&[verbatim, flush, copy, after_reset, END_OF_RECORD].concat());
    assert_eq!(decompress(&bytes, 99), Ok(b"a\xffa\xffabbbc".to_vec()));
}

#[test]
fn damaged_compression_is_refused() {
    let whole = compress(&[7; 500]);
    assert_eq!(decompress(&whole, 499), Err(SldcError::TooLarge(499)));
    for length in 0..whole.len() {
        assert_eq!(decompress(&whole[..length], 500), Err(SldcError::Truncated));
    }
    assert_eq!(decompress(&pack(&[RESET_1, "0 00000001  1 00 0000000001"].concat()), 9), Err(SldcError::BeyondHistory));
    assert_eq!(decompress(&pack("111111111 1000"), 9), Err(SldcError::Control(8)));
}

#[test]
fn every_encoding_is_recognised() {
    let text = "<a>é😀</a>";
    let little = encoding::encode(text);
    let big: Vec<u8> = little.chunks(2).flat_map(|unit| [unit[1], unit[0]]).collect();
    for body in [&little[..], &little[2..], &big, &compress(&little), text.as_bytes()] {
        assert_eq!(decode(body).unwrap(), text);
    }
    assert_eq!(decode(b"\xff\xfea\0\x00\xd8b\0").unwrap(), "a\u{fffd}b");
}

#[test]
fn malformed_events_do_not_affect_their_neighbours() {
    let events = ["<Event>\u{1}\0 & </Event>", "<Event><Message>cut", "<Event>]]></a></Event>", "<Event/>"];
    let text = batch(&events);
    assert_eq!(items(&text), events.map(|xml| Item::Event(xml.into())));
    assert_eq!(Request::parse(&text).unwrap().bookmark, Some(Bookmark(BOOKMARK.to_owned())));

    let torn = batch(&["a</w:Event>b</w:Events>", "c]]]]><![CDATA[>d"]);
    assert_eq!(items(&torn), ["a", "b</w:Events>]]>", "c]]>d"].map(|xml| Item::Event(xml.into())));
}

#[test]
fn dropped_events_are_counted_in_a_batch_and_alone() {
    assert_eq!(items(BATCH), [Item::Event("<Event><System/></Event>".into()), Item::Dropped(3)]);
    let alone = |body| envelope("http://schemas.dmtf.org/wbem/wsman/1/wsman/DroppedEvents", "", body);
    assert_eq!(items(&alone("<w:DroppedEvents Action='e'> 12 </w:DroppedEvents>")), [Item::Dropped(12)]);
    assert_eq!(items(&alone("")), [Item::Dropped(1)]);
}

#[test]
fn incomplete_and_oversized_requests_are_refused() {
    for length in 0..BATCH.len() {
        assert!(Request::parse(&BATCH[..length]).is_err(), "{length}");
    }
    let long_bookmark = format!("<w:Bookmark>{}</w:Bookmark>", "x".repeat(BOOKMARK_BYTES_MAX + 1));
    assert!(matches!(
        Request::parse(&envelope(EVENTS, &long_bookmark, "<w:Events/>")),
        Err(Malformed::BookmarkTooLarge)
    ));
    assert!(matches!(Request::parse(&batch(&vec!["e"; BATCH_EVENTS_MAX + 1])), Err(Malformed::TooManyEvents)));
    assert!(matches!(Request::parse(&envelope(EVENTS, "", "<a/>")), Err(Malformed::Missing("Events"))));
    assert!(matches!(Request::parse(&envelope("Create", "", "")), Err(Malformed::UnknownAction)));
}

#[test]
fn the_end_of_a_subscription_has_a_reason() {
    let body = "<e:SubscriptionEnd><a:Address>https://x</a:Address><e:Status>http://e/SourceCancelling</e:Status>\
        <f:WSManFault Code='5'><f:Message> No access. </f:Message></f:WSManFault></e:SubscriptionEnd>";
    let text = envelope("http://schemas.xmlsoap.org/ws/2004/08/eventing/SubscriptionEnd", "", body);
    let reason = "SourceCancelling, error 5, No access.".to_owned();
    assert_eq!(Request::parse(&text).unwrap().message, Message::SubscriptionEnd(Ending::Failure(reason)));
    for text in [text.replace("'5'", "'1717'"), text.replace("Cancelling", "ShuttingDown")] {
        assert!(matches!(Request::parse(&text).unwrap().message, Message::SubscriptionEnd(Ending::Shutdown(_))));
    }
}

#[test]
fn an_acknowledgement_names_its_request_and_promises_no_robust_connection() {
    let response = decode(&Request::parse(&batch(&[])).unwrap().acknowledgement()).unwrap();
    for part in ["/wsman/Ack</a:Action>", "<a:RelatesTo>uuid:aB</a:RelatesTo>"] {
        assert!(response.contains(part), "{part} in {response}");
    }
    assert!(!response.contains("OperationID") && !response.contains("SequenceId"), "{response}");
}

/// Returns a well-formed list of one subscription, and its version.
fn offered(settings: &Settings, query: &str, start: Start) -> (String, String) {
    let subscription =
        Subscription { name: "main".to_owned(), query: query.to_owned(), is_filtered: true, clauses: Vec::new() };
    let text = envelope("http://schemas.xmlsoap.org/ws/2004/09/enumeration/Enumerate", "", "");
    let origin = Origin { authority: "logs:5986", issuer: "AB12" };
    let offers = [Offer { subscription: &subscription, start }];
    let response = decode(&Request::parse(&text).unwrap().enumeration(settings, origin, &offers)).unwrap();
    let mut reader = quick_xml::Reader::from_str(&response);
    while reader.read_event().unwrap() != quick_xml::events::Event::Eof {}
    let version = response.split_once("<m:Version>").unwrap().1[..41].to_owned();
    (response, version)
}

#[test]
fn the_version_changes_with_the_settings_but_not_with_the_bookmark() {
    let usual = Settings::default();
    let (first, version) = offered(&usual, "<QueryList/>", Start::Oldest);
    assert!(first.contains("bookmark/earliest</w:Bookmark>") && first.contains("ReadExistingEvents"), "{first}");
    assert!(first.contains("<a:Address>https://logs:5986/wsman/subscriptions/") && first.contains(">AB12<"), "{first}");

    let (later, same) = offered(&usual, "<QueryList/>", Start::After(Bookmark(BOOKMARK.to_owned())));
    assert!(later.contains(&format!("<w:Bookmark>{BOOKMARK}</w:Bookmark>")), "{later}");
    assert_eq!(same, version);
    assert_ne!(offered(&usual, "<QueryList></QueryList>", Start::Oldest).1, version);

    let (from_end, other) = offered(&Settings { from_end: true, ..usual }, "<QueryList/>", Start::Next);
    assert!(!from_end.contains("<w:Bookmark>") && !from_end.contains("ReadExistingEvents"), "{from_end}");
    assert_ne!(other, version);
}

#[test]
fn skips_are_found_by_channel() {
    let at = |a: u64, b: u64| {
        Bookmark(format!("<L><Bookmark Channel='A' RecordId='{a}'/><Bookmark Channel='B' RecordId='{b}'/></L>"))
            .positions()
            .unwrap()
    };
    assert_eq!(at(5, 9).skips_since(&at(5, 7)), [Skip { channel: "B".to_owned(), first: 8, last: 9 }]);
    assert_eq!(at(1, 7).skips_since(&at(u64::MAX, 7)), []);
}
