//! Tests that secrets are found from an event's structure. Secrets are marked `«so»`.

use vigil_ingest::{DecoderConfig, Format, Pipeline};

use super::marked;
use crate::{decoder_config, show};

fn stored(format: Format, line: &str) -> String {
    show(&DecoderConfig { pipeline: Pipeline::usual(), ..decoder_config(format) }, line)
}

fn check(format: Format, lines: &str) {
    for (input, masked) in lines.lines().map(marked) {
        let expected = show(&decoder_config(format), &masked);
        assert_eq!(stored(format, &input), expected);
        assert_eq!(stored(format, &masked), expected, "scrubbed again");
    }
}

#[test]
fn values_below_a_secret_name() {
    check(
        Format::Ndjson,
        r#"{"password":{"previous":"«tulip»","strength":"weak","changed":"2031-01-02T03:04:05Z"}}
        {"tokens":{"refresh":"«tulip»","input":1200},"cookies":{"cart":"«q7RtZ2mKx9»"}}
        {"tokens":{"«q7RtZ2mKx9Lw4VbN8s»":7},"password_ldap":"«q9RtZ2mKx7»","secret":"shop/tls"}
        {"otp":{"code":"«402918»","digits":6},"keys":{"shop":"«q7RtZ2mKx9»"}}
        {"secrets":{"db":"«tulip»","name":"shop-2031"}}
        {"object":{"kind":"Secret","data":{"a":"«tulip»"}},"data":{"b":"aster"}}"#,
    );
}

#[test]
fn values_beside_a_secret_name() {
    check(
        Format::Ndjson,
        r#"{"a":{"Key":"SMTP_PASSWORD","Value":"«tulip»"},"b":{"Key":"PORT","Value":"25"}}
        {"field":"password","from":"«tulip»","to":"«aster»"}
        {"type":"password","from":"10.1.1.1"}
        {"id":"«AKIAQ7RTZ2MKX9Q7RTZ2»","other":"«q7RtZ2mKx9q7RtZ2mKx9q7RtZ2mKx9q7RtZ2mKx9»"}"#,
    );
    check(Format::Cef, "CEF:0|a|b|1|2|c|3|cs4Label=password cs4=«tulip» cs5Label=room cs5=aster");
    check(Format::Syslog, r#"<14>1 - h a - - [env@1 name="token" value="«tulip»" pin="«9082»"] up"#);
}

#[test]
fn values_after_a_secret_name_in_a_list() {
    check(
        Format::Ndjson,
        r#"{"a":["deploy","--token","«tulip»","--fast"],"b":["sudo","/bin/curl","-u","ann:«aster»"]}
        {"a":["Host","a.example","X-Api-Key","«q7RtZ2mKx9»"],"columns":["password","email"]}
        {"a":["deploy","-p","«q7RtZ2mKx9»"]}
        {"a0":"sshpass","a1":"-p","a2":"«tulip»","a3":"ssh"}"#,
    );
}

#[test]
fn states_in_secret_fields_stay() {
    check(Format::Ndjson, r#"{"password":"not set","secret":"<hidden>","pwd":"D:\\shop","pass":"«402918»"}"#);
}

#[test]
fn card_numbers_that_are_not_text() {
    let stored = stored(Format::Ndjson, r#"{"card":{"no":4242424242424242},"pan":5555555555554444.0}"#);
    assert!(stored.contains("*-4242") && stored.contains("*-4444"), "{stored}");
}

#[test]
fn a_labelled_social_security_number_needs_no_hyphens() {
    let stored = stored(Format::Ndjson, r#"{"ssn":123456789,"message":"SSN: 234 56 7891"}"#);
    assert!(stored.contains("***-**-6789") && stored.contains("***-**-7891"), "{stored}");
}

#[test]
fn masked_field_names_stay_distinct() {
    let stored = stored(Format::Ndjson, r#"{"ftp://a:tulip@h":1,"ftp://a:aster@h":2}"#);
    assert!(
        stored.contains(r#"{"ftp://a:***REDACTED***@h": Int(2), "ftp://a:***REDACTED***@h_2": Int(1)}"#),
        "{stored}"
    );
}

#[test]
fn a_masked_value_is_masked_in_other_fields() {
    check(
        Format::Ndjson,
        r#"{"a":["«Tulip2031»"],"message":"'«Tulip2031»' is too short","password":"«Tulip2031»"}
        {"authorization":"«Bearer q7RtZ2mKx9»","message":"rejected «q7RtZ2mKx9»"}
        {"env":"production","password":"«production»","secret":"«shop-2031»","source":"shop-2031"}"#,
    );
}

#[test]
fn hexadecimal_arguments_of_audit_records() {
    let hex = |text: &str| text.bytes().map(|byte| format!("{byte:02X}")).collect::<Vec<_>>().concat();
    for (kind, pairs, kept) in [
        ("PROCTITLE", format!("proctitle={}", hex("mysql\0-ptulip\0shop")), "shop"),
        ("EXECVE", format!(r#"argc=2 a0="deploy" a1={}"#, hex("--password=red tulip")), "--password="),
        ("EXECVE", format!(r#"argc=3 a0="curl" a1="-u" a2={}"#, hex("ann:red tulip")), "ann:"),
        ("EXECVE", format!(r#"argc=3 a0="sh" a1="-c" a2={}"#, hex("sshpass -p tulip ssh shop")), "ssh shop"),
        ("USER_CMD", format!("pid=7 msg='cmd={} res=success'", hex("mysql -ptulip shop")), "shop"),
    ] {
        let stored = stored(Format::Lines, &format!("type={kind} msg=audit(1600000000.500:7): {pairs}"));
        assert!(!stored.contains("tulip") && !stored.contains(&hex("tulip")), "{stored}");
        assert!(stored.contains(&hex(kept)), "{stored}");
    }
}
