//! Tests text that is not written as it is meant: in a legacy encoding, with escaped tabs, or in hexadecimal.

use vigil_ingest::{DecoderConfig, Format, assumptions, read_encoding};

use crate::files::check;
use crate::{NOW, decode, decoder_config};

const TEXTS: [(&str, &str); 3] = [
    ("windows-1251", "Не удалось подключиться к базе данных"),
    ("Shift_JIS", "データベースの表に接続できませんでした"),
    ("GBK", "无法连接到数据库服务器，请稍后重试"),
];

/// Returns a field of the first event.
fn field(config: &DecoderConfig, body: &[u8], name: &str) -> String {
    let outcome = decode(config, &body.chunks(3).collect::<Vec<_>>());
    outcome.records()[0].get(name).expect(name).to_string()
}

#[test]
fn a_named_encoding_is_decoded() {
    for (name, text) in TEXTS {
        let encoding = read_encoding(name).unwrap();
        let config = |format| DecoderConfig { encoding: Some(encoding), ..decoder_config(format) };
        let json = format!("{{\"message\":\"{text}\"}}\n");
        assert_eq!(field(&config(Format::Detect), &encoding.encode(&json).0, "message"), text);

        let line = encoding.encode(&format!("<14>app[1]: {text}")).0.into_owned();
        let framed = [format!("{} ", line.len()).into_bytes(), line].concat();
        assert_eq!(field(&DecoderConfig { octets: true, ..config(Format::Syslog) }, &framed, "message"), text);
    }
}

#[test]
fn an_unnamed_encoding_is_suspected_and_its_bytes_can_be_recovered() {
    for (name, text) in TEXTS {
        let encoding = read_encoding(name).unwrap();
        let sent = encoding.encode(&format!("{text} password=tulip-7 {text}\n")).0.into_owned();
        assert!(assumptions(&sent, &DecoderConfig::default(), NOW).concat().contains(&format!("--encoding {name}")));

        let bytes_of = |letter: char| match letter {
            '\u{f780}'..='\u{f7ff}' => vec![letter as u8],
            _ => letter.to_string().into_bytes(),
        };
        let recovered: Vec<u8> =
            field(&DecoderConfig::default(), &sent, "message").chars().flat_map(bytes_of).collect();
        assert_eq!(encoding.decode(&recovered).0, format!("{text} password=***REDACTED*** {text}"));
    }
}

#[test]
fn leef_has_its_tabs_as_rsyslog_writes_them() {
    for header in ["1.0|Acme|Wall|1|7|", "2.0|Acme|Wall|1|7|x09|", "2.0|Acme|Wall|1|7|#011|"] {
        let line = format!("Aug  1 12:00:00 fw LEEF:{header}src=192.0.2.7#011dst=10.0.0.1");
        check(Format::Detect, &line, &["source.ip=Str(192.0.2.7) destination.ip=Str(10.0.0.1)"]);
    }
    check(Format::Leef, "LEEF:1.0|Acme|Wall|1|7|note=a#011src=b\tn=1", &["note=Str(a#011src=b)"]);
}

#[test]
fn audit_values_in_hexadecimal_are_decoded_and_then_scrubbed() {
    for (kind, name, sent, stored) in [
        ("PATH", "name", "/tmp/my file", "/tmp/my file"),
        ("PROCTITLE", "proctitle", "curl\0-s\0bad.example", "curl -s bad.example"),
        ("PROCTITLE", "proctitle", "mysql\0--password=red tulip\0shop", "mysql --password=***REDACTED*** shop"),
    ] {
        let hex: String = sent.bytes().map(|byte| format!("{byte:02X}")).collect();
        for header in ["", "<14>Aug  1 12:00:00 web-1 audisp-syslog: "] {
            let line = format!("{header}type={kind} msg=audit(1785585600.891:7): {name}={hex}\n");
            assert_eq!(field(&DecoderConfig::default(), line.as_bytes(), name), stored);
        }
    }
}
