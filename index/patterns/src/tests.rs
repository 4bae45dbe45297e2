//! Tests of the templates that sets of messages get.

use std::collections::BTreeSet;

use proptest::prelude::*;

use crate::limits::SHAPE_BYTES_MAX;
use crate::{Miner, PLACEHOLDER, Patterns, shape, signature};

const NAMES: [&str; 9] = ["oslo", "lima", "rome", "kyiv", "doha", "suva", "riga", "baku", "apia"];

fn templates<S: AsRef<str>>(messages: &[S]) -> Vec<String> {
    let mut miner = Miner::default();
    let shapes: Vec<_> = messages.iter().map(|message| miner.add(message.as_ref())).collect();
    let patterns = miner.finish();
    shapes.into_iter().map(|shape| patterns.template(shape).to_owned()).collect()
}

fn distinct<S: AsRef<str>>(messages: &[S]) -> Vec<String> {
    templates(messages).into_iter().collect::<BTreeSet<_>>().into_iter().collect()
}

#[test]
fn values_are_recognised_by_their_form() {
    for (one, other, template) in [
        ("wrote 5 KB to /var/a", "wrote 1.5 GB to /srv/b/c", "wrote <_> <_> to <_>"),
        ("due Mon Jan 5 10:00", "due Fri Mar 13 09:15", "due <_> <_> <_> <_>:<_>"),
        ("peer aa:0b:cc is new", "peer 10:fe:23 is new", "peer <_>:<_>:<_> is new"),
        ("asked a.example.org.", "asked 10.0.0.1.", "asked <_>."),
        ("msg=paid by=\"Ann Lee\" via=", "msg=paid by=\"Bo\" via=card", "msg=paid by=\"<_>\" via=<_>"),
        (r#"{"msg":"paid","by":"ann"}"#, r#"{"msg":"paid","by":"bo"}"#, r#"{"msg":"paid","by":"<_>"}"#),
        ("evicted 1, 2, 3 early", "evicted 4 early", "evicted <_> early"),
        ("loading...8 %", "loading...95 %", "loading...<_> %"),
        ("roles ['read', 'add'] set", "roles [] set", "roles [<_>] set"),
        ("用户12登录", "用户345登录", "用户<_>登录"),
        ("\x1b[31mlate\x1b[0m by 2", "late by 3", "late by <_>"),
    ] {
        assert_eq!(distinct(&[one, other]), [template]);
        assert_eq!(signature(one), signature(other));
    }
}

#[test]
fn a_value_that_never_varies_is_shown() {
    assert_eq!(distinct(&["GET /orders/1 over http2", "GET /orders/22 over http2"]), ["GET /orders/<_> over http2"]);
    assert_eq!(Patterns::default().template_of("GET /orders/1 over http2"), "GET <_> over <_>");
}

#[test]
fn words_that_vary_are_learned() {
    assert_eq!(distinct(&NAMES.map(|name| format!("parcel left depot {name}"))[..3]), ["parcel left depot <_>"]);
    let both = NAMES.map(|name| format!("parcel of {name}son left depot {name} today"));
    assert_eq!(distinct(&both), ["parcel of <_> left depot <_> today"]);
}

#[test]
fn different_outcomes_keep_their_own_patterns() {
    for messages in [
        ["the nightly backup started", "the nightly backup finished", "the nightly backup crashed"],
        ["link of the switch is up", "link of the switch is down", "link of the switch is slow"],
        ["the call threw a.S3Exception", "the call threw a.IoException", "the call threw KeyError"],
        ["id=1 msg=\"paid\"", "id=2 msg=\"refund\"", "id=3 msg=\"card was declined\""],
        ["用户1登录", "用户2退出", "用户3失败"],
    ] {
        assert_eq!(distinct(&messages).len(), 3, "{messages:?}");
    }
}

#[test]
fn a_sample_fits_unseen_values_but_not_unseen_statements() {
    let mut miner = Miner::default();
    for name in NAMES {
        miner.add(&format!("parcel left depot {name}"));
    }
    let patterns = miner.finish_sample();
    assert_eq!(patterns.template_of("parcel left depot bern"), "parcel left depot <_>");
    assert_eq!(patterns.template_of("parcel left depot and fell apart"), "parcel left depot and fell apart");
}

#[test]
fn long_messages_are_cut() {
    let cut = shape(&"é 12 ".repeat(100_000));
    assert!(cut.len() <= SHAPE_BYTES_MAX && cut.ends_with(PLACEHOLDER));
}

fn messages() -> impl Strategy<Value = Vec<String>> {
    prop::collection::vec(r#"(job of the |user )([a-e] |[a-c0-2]{1,3}|[ =:"'/.,(\\é語]|<_>){0,6}"#, 1..40)
}

proptest! {
    #[test]
    fn order_and_repetition_do_not_matter(messages in messages()) {
        let reversed_twice: Vec<&String> = messages.iter().chain(&messages).rev().collect();
        let mut found = templates(&reversed_twice).split_off(messages.len());
        found.reverse();
        prop_assert_eq!(found, templates(&messages));
    }

    #[test]
    fn a_message_contains_the_constant_parts_of_its_template(messages in messages()) {
        for (message, template) in messages.iter().zip(templates(&messages)) {
            let mut rest = message.as_str();
            for part in template.split(PLACEHOLDER).flat_map(str::split_whitespace) {
                let found = rest.split_once(part);
                prop_assert!(found.is_some(), "{message:?} does not fit {template:?}");
                rest = found.unwrap().1;
            }
        }
    }
}
