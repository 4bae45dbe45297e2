//! Checks that templates produce the same output as Go's.

use super::event::Event;

const LINE: &str =
    r#"host=web-1 n=7 price=69.51 took=1m30s size=1.5KB at=1769860800123 text="a b/é" doc="{\"k\":[1,\"x\"]}""#;

fn rendered(template: &str) -> String {
    let line = Event::pushed(LINE).answer(&format!("{{}} | logfmt | line_format `{template}`")).expect("it passes");
    line.parsed.get("__error__").cloned().unwrap_or(line.line)
}

fn check(cases: &[(&str, &str)]) {
    for (template, expected) in cases {
        assert_eq!(rendered(template), *expected, "{template}");
    }
}

#[test]
fn actions_blocks_and_variables() {
    check(&[
        ("<{{.host}}{{.none}}> {{/* nothing */}}a {{- .n -}} b", "<web-1> a7b"),
        (r#"{{if eq .n "1" "2"}}few{{else if and .host (gt (int .n) 5)}}many{{else}}some{{end}}"#, "many"),
        (r#"{{with .none}}{{.}}{{else}}-{{end}}{{with .n}}{{.}}{{$.host}}{{end}}"#, "-7web-1"),
        ("{{range $i, $v := (fromJson .doc).k}}{{$i}}:{{$v}} {{end}}", "0:1 1:x "),
        ("{{$n := 0}}{{range (fromJson .doc).k}}{{$n = add $n 1}}{{break}}{{end}}{{$n}}", "1"),
        (r#"{{index (fromJson .doc) "k" 1}} {{len .host}} {{(fromJson .doc).none}}"#, "x 5 <no value>"),
        (r#"{{or .none "x"}} {{and .none (div 1 0)}}|{{.none | default "-"}} {{not .n}}"#, "x |- false"),
        (r#"{{if (contains "web-1" __line__)}}true{{end}}"#, "true"),
    ]);
}

#[test]
fn texts() {
    check(&[
        (
            r#"{{.host | upper}} {{title "a b-c"}} {{trunc -3 .text}} {{substr 1 3 .host}} {{slice .host 0 3}}"#,
            "WEB-1 A B-C b/é eb web",
        ),
        (r#"{{.host | replace "-" "" | trimPrefix "w" | trimSuffix "1"}} {{trimAll "w1" .host}}"#, "eb eb-"),
        ("{{alignLeft 7 .host}}|{{alignRight 3 .host}}|{{repeat 2 .n}}{{indent 1 .n}}", "web-1  |b-1|77 7"),
        (
            "{{urlencode .text}} {{urlencode .text | urldecode}} {{b64enc .host}} {{b64enc .text | b64dec}}",
            "a+b%2F%C3%A9 a b/é d2ViLTE= a b/é",
        ),
        (
            r#"{{regexReplaceAll "(\\w)\\w*" .host "${1}."}} {{regexReplaceAllLiteral "\\d" .host "$1"}} {{count "[a-z]" .host}}"#,
            "w.-1. web-$1 3",
        ),
        (
            r#"{{printf "%05d|%-6s|%5.3s|%q|%.1f|%v|%x|%%" (int .n) .host .host .n 2.25 1e6 255}}"#,
            "00007|web-1 |  web|\"7\"|2.2|1e+06|ff|%",
        ),
        (r#"{{printf "%d %s" .n}}"#, "%!d(string=7) %!s(MISSING)"),
    ]);
}

#[test]
fn numbers_and_times() {
    check(&[
        ("{{add .n 1 2}} {{sub .n 9}} {{div .n 2}} {{mod .n 4}} {{max 3 .n}}", "10 -2 3 3 7"),
        ("{{addf 0.1 0.2}} {{subf .price 69.5}} {{mulf .price 3}} {{divf 1 3}}", "0.3 0.01 208.53 0.3333333333333333"),
        (
            "{{ceil .price}} {{floor .price}} {{round .price 1}} {{duration .took}} {{bytes .size}}",
            "70 69 69.5 90 1500",
        ),
        (
            r#"{{__timestamp__ | date "2006-01-02T15:04:05.000Z07:00 Mon Jan _2 3PM"}}"#,
            "2026-01-31T12:00:00.250Z Sat Jan 31 12PM",
        ),
        ("{{__timestamp__}} {{now.Unix}}", "2026-01-31 12:00:00.25 +0000 UTC 1769860800"),
        ("{{unixToTime .at | unixEpochMillis}}", "1769860800123"),
        (r#"{{toDate "02/Jan/2006:15:04:05 -0700" "31/Jan/2026:13:00:00 +0100" | unixEpoch}}"#, "1769860800"),
        (r#"{{toDate "2006-01-02T15:04:05Z07:00" "2026-01-31T12:00:00.5Z" | unixEpochMillis}}"#, "1769860800500"),
        (r#"{{toDateInZone "2006-01-02" "Europe/Oslo" "2026-01-31" | date "02 15"}}"#, "30 23"),
    ]);
}

#[test]
fn failures_and_excess_are_errors_of_the_line() {
    let nested = "{{$l := fromJson (printf \"[%s0]\" (repeat 999 \"0,\"))}}{{range $l}}{{range $l}}{{range $l}}{{end}}{{end}}{{end}}";
    for template in [
        "{{eq .n 7}}",
        "{{duration .host}}",
        "{{upper}}",
        "{{repeat 9999999999 .host}}",
        r#"{{printf "%999999999d" 1}}"#,
        r#"{{repeat 30000 "a" | replace "a" (repeat 30000 "b")}}"#,
        r#"{{regexReplaceAll "(.*)" (repeat 30000 "a") (repeat 30000 "$1")}}"#,
        nested,
    ] {
        assert_eq!(rendered(template), "TemplateFormatErr", "{template}");
    }
}
