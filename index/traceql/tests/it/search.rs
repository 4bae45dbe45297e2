//! What searches find.

use vigil_traceql::Tree;
use vigil_traces::Trace;

use crate::support::{found, pipeline, shop, span};

fn check(cases: &[(&str, &[u64])]) {
    for (query, ids) in cases {
        assert_eq!(found(&shop(), query), *ids, "{query}");
    }
}

#[test]
fn conditions_respect_types_scopes_and_missing_values() {
    check(&[
        ("{ span.code = 503.0 }", &[1]),
        ("{ .code = `503` }", &[2]),
        ("{ resource.code != nil }", &[]),
        ("{ .code != 200 }", &[1]),
        ("{ .code = nil }", &[3, 4, 5, 6]),
        ("{ .code / 100 = 5 }", &[1]),
        ("{ .code / 0 > 0 }", &[]),
        ("{ 0.4s < duration }", &[5, 6]),
        ("{ duration / 1s = .5 }", &[5]),
        ("{ name =~ `ch` }", &[]),
        ("{ name =~ `ch.*` && name !~ `.*out` }", &[2]),
        ("{ status = error || kind = server && .service.name = `web` }", &[1]),
        (r#"{ span."the tags" = "b" }"#, &[1]),
        (r#"{ span."the tags" != "b" }"#, &[]),
        ("{ event:name = `exception` && event.stack =~ `.*timeout.*` && event:timeSinceStart = 200ms }", &[2]),
        ("{ link:traceID = `CD` && trace:id = `ab` && span:parentID = `1` }", &[5]),
        ("{ rootName = `checkout` && trace:duration = 5.6s && span:childCount = 2 }", &[1, 2]),
        ("{ nestedSetParent < 0 }", &[1]),
        ("{ nestedSetLeft = 2 && nestedSetRight = 7 && nestedSetParent = 1 }", &[2]),
    ]);
}

#[test]
fn stages_work_on_the_sets_before_them() {
    check(&[
        ("{ status = error } && { name = `send` }", &[2, 6]),
        ("{ status = ok } && { name = `send` }", &[]),
        ("{ name = `send` } || { status = error } > {}", &[3, 4, 6]),
        ("{} | by(resource.service.name) | count() = 2", &[1, 3, 4, 5]),
        ("{} | by(resource.service.name) | avg(duration) = 350ms", &[3, 4]),
        ("{} | by(resource.service.name) | {} > {}", &[5]),
        ("{} | by(resource.service.name) | count() = 1 | coalesce() | sum(duration) = 800ms", &[2, 6]),
        ("{} | max(.absent) < 1", &[]),
        ("({} | min(duration) = 100ms | { kind = server }) > {} with (most_recent=true)", &[2, 5]),
    ]);
}

#[test]
fn very_deep_and_very_wide_traces_are_searched() {
    const SPANS: u64 = 30_000;
    let deep = Tree::new(Trace::new((1..=SPANS).map(|id| span(id, id - 1, "", "")).collect()));
    assert_eq!(found(&deep, "{} !<< {}"), [SPANS]);
    assert_eq!(found(&deep, "{ span:id = `1` } !>> {}"), [1]);
    let wide = Tree::new(Trace::new((1..=SPANS).map(|id| span(id, u64::from(id > 1), "", "")).collect()));
    assert_eq!(found(&wide, "{} !~ {}"), [1]);
    assert!(found(&wide, "by(span:id) | {} ~ {}").is_empty());
}

#[test]
fn conditions_are_handed_to_the_engine() {
    let filter = |text| vigil_query::parse(text, Default::default()).expect("VQL").filter;
    let plan = pipeline("{ resource.service.name = `web` } >> { status = error && span.db = `pg` }").plan();
    assert_eq!(plan.candidates, filter("status:=error span.db:=pg"));
    assert_eq!(plan.required, [filter("service.name:=web")]);
    assert!(plan.needs_traces);
    assert!(!pipeline("{ nestedSetParent<0 && true }").plan().needs_traces);
}
