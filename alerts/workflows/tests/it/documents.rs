//! The short and the structured form, and their errors.

use expect_test::expect;
use proptest::prelude::*;
use vigil_workflows::{Trigger, Workflow};

const SHORT: &str = "\
policy:
  name: Checkout errors
  conditions:
    - {type: metric_threshold, metric: checkout_errors, threshold: 50, window: 5m}
  workflow:
    - notify: slack:#shop
    - escalate_after: 20m -> notify: pagerduty:shop-service
";

#[test]
fn the_short_form_means_the_same_with_any_indentation() {
    let structured = Workflow::structured(SHORT).unwrap();
    expect![[r#"[{"id":"notify","notify":{"to":"slack:#shop"},"on_failure":"continue","timeout":"15s"},{"escalate_after":"20m","id":"notify_2","notify":{"to":"pagerduty:shop-service"},"on_failure":"continue","timeout":"15s"}]"#]].assert_eq(&structured["policy"]["workflow"].to_string());
    assert!(matches!(Workflow::parse(SHORT).unwrap().trigger, Trigger::Thresholds));

    let with_tabs = SHORT.replace("  ", "\t");
    let in_lines = |indent: &str| with_tabs.replace(['{', '}'], "").replace(", ", &format!("\n{indent}"));
    let variants = [
        with_tabs.clone(),
        with_tabs.replace('\n', "\r\n"),
        with_tabs.replace("- ", "-\t"),
        in_lines("\t\t\t"),
        in_lines("\t\t  "),
        in_lines("\t\t\t").replace("notify: slack", "notify:\n\t\t\tto: slack"),
        SHORT.replace("    ", "\t"),
        SHORT.replace("  ", "\u{a0}\u{a0}"),
        with_tabs.replace(": ", ":\t"),
        with_tabs.replace("20m", "'20m'"),
        with_tabs.replace("20m", "\"20m").replace("service", "service\""),
        in_lines("\t\t\t\t"),
        in_lines("\t\t\t").replace("notify: slack", "notify: # who\n\t\t\tto: slack"),
        structured.to_string(),
    ];
    for text in variants {
        assert_eq!(Workflow::structured(&text).as_ref(), Ok(&structured), "{text}");
    }
    let faults = Workflow::parse(&in_lines("\t\t\t").replace("name:", "title:")).unwrap_err();
    assert_eq!(faults[0].at.line, 2, "{faults:?}");
}

#[test]
fn an_arrow_in_a_text_stays_text() {
    let text = "name: x\nworkflow:\n- notify:\n    to: ops\n    text: |\n      - escalate_after: 1m -> notify: you\n";
    let structured = Workflow::structured(text).unwrap();
    assert_eq!(structured["policy"]["workflow"][0]["notify"]["text"], "- escalate_after: 1m -> notify: you\n");
}

#[test]
fn errors_name_their_line() {
    let notify = "notify: slack:#shop";
    let mistakes = [
        ("20m", "soon"),
        ("-> notify", "-> notfy"),
        ("50", "many"),
        ("metric_threshold", "threshold"),
        ("checkout_errors", "'rate(x[5m]'"),
        ("slack:", "slak:"),
        ("conditions:", "schedule: 0 0 30 2 *\n  conditions:"),
        ("conditions:", "conditions:\n    - severity:>=high"),
        ("conditions:", "conditions:\n    - _time:5m"),
        (notify, "webhook: 'https://{{ labels.host }}/x'"),
        (notify, "webhook: 'https://a.example@b.example/'"),
        (notify, "webhook: {url: 'https://a.example/', token: abc}"),
        (notify, "ask: '{{ titel }}'"),
        (notify, "{notify: ops, if: 'steps.cuont.value:>5'}"),
        (notify, "query: 'user:={{ labels.user }} | stats'"),
        (notify, "update_ticket: done"),
        (notify, "action: block everyone"),
    ];
    let mut shown = String::new();
    for (right, wrong) in mistakes {
        let faults = Workflow::parse(&SHORT.replace(right, wrong).replace("  ", "\t")).expect_err(wrong);
        shown.extend(faults.iter().map(|fault| format!("{}: {}\n", fault.at.line, fault.message)));
    }
    expect![[r#"
        7: step 2: `escalate_after`: `soon` is not a duration such as 500ms, 1s or 5m
        7: step 2: there is no step `notfy`; did you mean `notify`?
        4: condition: `threshold`: `many` is not a number
        4: condition: there is no type `threshold`; there are: metric_threshold, vql
        4: condition: `metric`: 1:11: expected `,` or `)`, found the end of the query
        6: notify: `slak` is no kind of channel; there are: webhook, slack, pagerduty, opsgenie, telegram, teams, discord, mattermost, matrix, ntfy, sms, voice, email, command
        3: workflow: `schedule`: no date matches it
        4: condition: `query`: severities cannot be compared; list them, as in `severity:in(high, critical)`
        4: condition: `query`: a condition is a filter, without pipes, subqueries and relative times; a `query` step can have those
        6: webhook: `url`: expected http:// or https:// and a host, without a template or a user before the path
        6: webhook: `url`: expected http:// or https:// and a host, without a template or a user before the path
        6: webhook: a document holds no secrets; write `token: {secret: NAME}`, and declare NAME below `alerts.secrets`
        6: ask: `question`: there is no `titel`; did you mean `title`?
        6: step 1: no earlier step has the id `cuont`
        6: query: `vql`: a function is missing here
        6: update_ticket: no earlier step creates this ticket
        6: action: `target`: "everyone" is not an address or network, such as 192.0.2.7 or 2001:db8::/64
    "#]].assert_eq(&shown);
}

#[test]
fn a_threshold_averages_a_gauge_and_takes_the_increase_of_a_counter() {
    for (metric, expected) in [
        ("queue_length", "avg_over_time(queue_length[300s])"),
        (r#"'errors_total{job="a"}'"#, r#"increase(errors_total{job="a"}[300s])"#),
        ("sum(a) / 2, aggregate: max", "max_over_time((sum(a) / 2)[300s:5s])"),
    ] {
        assert_eq!(
            Workflow::parse(&SHORT.replace("checkout_errors", metric)).unwrap().thresholds[0].promql(),
            expected
        );
    }
}

proptest! {
    #[test]
    fn a_damaged_document_is_read_or_has_an_error(at in 0..SHORT.len(), cut in 0..20usize, text in "[-\t\n :>{}\\[\\]|#é→]{0,4}") {
        let damaged = format!("{}{text}{}", &SHORT[..at], &SHORT[SHORT.len().min(at + cut)..]);
        prop_assert!(Workflow::structured(&damaged).err().is_none_or(|faults| !faults.is_empty()));
    }
}
