//! Tests that unknown logs are read by the traits that logs have in common, and that none of their text is dropped.

use proptest::prelude::*;
use vigil_ingest::Format;

use crate::files::events;

/// Asserts that the text is one event, with each `name=value` and each other word of `expected`.
fn check(format: Format, text: &str, expected: &str) {
    let events = events(format, text);
    assert_eq!(events.len(), 1, "{events:?}");
    let event = events[0].replace("=Str(", "=").replace("=Int(", "=");
    assert!(expected.split(' ').all(|word| event.contains(word)), "{event} lacks {expected}");
}

#[test]
fn a_level_is_found_by_how_it_is_set_off() {
    for (rest, fields) in [
        ("+0000: 412: error : openPool:88 : gone", "process.pid=412 log.logger=openPool"),
        (" updater ERROR: gone", "log.logger=updater"),
        (" 412 TID-x1 ERROR: gone", "process.pid=412 tags=TID-x1"),
        (" 97.5% [ERR] gone", "tags=97.5%"),
        (" *ERROR* gone", "log.level=ERROR"),
        ("\t8f5a-11\tERROR\tgone", "tags=8f5a-11"),
        (" - Error - gone", "log.level=Error"),
        (" | ERROR | gone | org.shop.Till | main", "log.logger=org.shop.Till process.thread.name=main"),
        (" shop[412:0] error: gone", "process.name=shop process.pid=412"),
    ] {
        check(Format::Detect, &format!("2026-03-04 05:06:07.909{rest}"), &format!("level=error message=gone {fields}"));
    }
}

#[test]
fn a_word_of_a_sentence_is_not_a_level() {
    for text in [
        "Connection error: refused",
        "set the level to DEBUG now",
        "GET /error/ 200",
        "got io::Error: x",
        "job SUCCESS: x",
        "read error [EIO] on sda",
    ] {
        assert_eq!(
            events(Format::Detect, &format!("2026-03-04 05:06:07 {text}")),
            [format!("2026-03-04T05:06:07Z message=Str({text})")]
        );
    }
}

#[test]
fn programs_levels_and_times_are_told_from_the_message() {
    for (line, fields) in [
        ("Mar 04 05:06:07 kdc1 krb5kdc[412](Error): gone", "level=error log.level=Error message=gone"),
        ("2026.03.04 05:06:07 LOG3[12]: gone", "level=error log.level=LOG3 message=gone"),
        ("Mar 04 05:06:07 [412] node1 corosync warning [TOTEM ] gone", "level=warn node1 TOTEM"),
        ("Mar 04 05:06:07 [412] node1 corosync error   [QUORUM] gone", "level=error"),
        ("Mar  4 05:06:07 sun sshd[412]: [ID 800047 auth.error] gone", "level=error 800047"),
        ("[412:77:0304/050607.000:ERROR:gpu_init.cc(12)] gone", "level=error process.pid=412 message=gone"),
        ("Mar 04 05:06:07 Erased: teapot-1.2", "message=Erased:"),
        ("2026-03-04T05:06:07Z app[web.1]: gone", "process.name=app tags=web.1 message=gone"),
        ("2026-03-04 05:06:07 0 [Note] ready\nVersion: 10", "Version:"),
        (r#"{"lastTimestamp":"2026-03-04T05:06:07Z","battery_level":"critical","error_severity":"LOG"}"#, "level=info"),
    ] {
        check(Format::Detect, line, &format!("2026-03-04T05:06:07Z {fields}"));
    }
}

#[test]
fn the_zone_of_a_cisco_device_is_not_its_host() {
    for (header, fields) in [
        ("29: Mar  4 05:06:07.123 Berlin:", "event.timezone=Berlin"),
        ("Mar  4 05:06:07 MESZ:", "event.timezone=MESZ"),
        ("Mar 04 2026 05:06:07 CET asa1 :", "T04:06:07Z host.name=asa1"),
        ("Mar 04 2026 05:06:07 IST asa1 :", "event.timezone=IST host.name=asa1"),
        ("Mar 04 2026 05:06:07 ASA:", "host.name=ASA"),
    ] {
        let line = format!("<189>{header} %SYS-5-CONFIG_I: Configured");
        check(Format::Syslog, &line, fields);
        assert_eq!(events(Format::Syslog, &line)[0].contains("host.name"), fields.contains("host.name"), "{line}");
    }
}

/// Forms of header elements. Each `@` becomes a number that occurs only there.
#[rustfmt::skip]
const ELEMENTS: [&str; 24] = [
    "@", "[@]", "w@", "w@:", "[w@]", "(w@)", "{w@}", "{w@.py:@}", "w@[@]:", "w@[@:@]", "w@[w@]", "w@[@](w@):", "a.b.W@",
    "[a.w@:@]", "w@.go:@", "[w@.c:@:w@]", "[w@/INFO]", "[k=@]", "main@", "ERROR", "info:", "WARN[@][w@]", "|", "-",
];

proptest! {
    #[test]
    fn no_element_of_a_header_is_dropped(
        start in prop::sample::select(vec!["2026-03-04 05:06:07", "Mar  4 05:06:07", "[w@] 2026-03-04 05:06:07", "INFO[@]"]),
        elements in prop::collection::vec(prop::sample::select(ELEMENTS.to_vec()), 1..7),
    ) {
        let form = format!("{start} {} text @", elements.join(" "));
        let numbers: Vec<String> = (7_001..).take(form.matches('@').count()).map(|number: u32| number.to_string()).collect();
        let line = numbers.iter().fold(form, |line, number| line.replacen('@', number, 1));
        let event = &events(Format::Detect, &format!("{line}\n{line}\n"))[0];
        prop_assert!(numbers.iter().all(|number| event.contains(number)), "{}\n{}", line, event);
    }
}
