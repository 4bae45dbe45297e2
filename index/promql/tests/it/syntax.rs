//! How queries are read, and how invalid ones are refused.

use expect_test::expect;
use vigil_promql::Query;
use vigil_promql::limits::DEPTH_MAX;

use crate::engine_on;
use crate::harness::MemoryStore;

/// Returns each query with its canonical form or its error.
fn outcomes(queries: &[&str]) -> String {
    let outcome = |text: &&str| match Query::parse(text) {
        Ok(query) => format!("{text}\n    {query}\n"),
        Err(error) => format!("{text}\n    {error}\n"),
    };
    queries.iter().map(outcome).collect()
}

#[test]
fn queries_have_a_canonical_form() {
    expect![[r#"
        SUM(job:errors:rate5m{a='1',}) BY (a, 'b.c',) # comment
            sum by (a, "b.c") ({"job:errors:rate5m", a="1"})
        ((1 + 2) * 3) - (4 - 5) ^ (6 ^ 7)
            (1 + 2) * 3 - (4 - 5) ^ 6 ^ 7
        (-a) ^ -b * -(c ^ d)
            (-{"a"}) ^ -{"b"} * -{"c"} ^ {"d"}
        sum + by offset 1h30m or offset
            {"sum"} + {"by"} offset 5400 or {"offset"}
        a / ignoring (x) group_left fill(-Inf) b
            {"a"} / ignoring (x) group_left () fill_left(-Inf) fill_right(-Inf) {"b"}
        rate(a[5m * 2] @ start() offset -step())[1h:]
            rate({"a"}[300 * 2] @ start() offset (-step()))[3600:]
        a offset 1m + 2
            {"a"} offset 60 + 2
    "#]]
    .assert_eq(&outcomes(&[
        "SUM(job:errors:rate5m{a='1',}) BY (a, 'b.c',) # comment",
        "((1 + 2) * 3) - (4 - 5) ^ (6 ^ 7)",
        "(-a) ^ -b * -(c ^ d)",
        "sum + by offset 1h30m or offset",
        "a / ignoring (x) group_left fill(-Inf) b",
        "rate(a[5m * 2] @ start() offset -step())[1h:]",
        "a offset 1m + 2",
    ]));
}

#[test]
fn errors_give_line_and_column() {
    expect![[r#"

            1:1: expected an expression, found the end of the query
        sum(
          rate(a)
        )
            2:8: `rate` needs a range vector here, and this is an instant vector; add a range such as [5m]
        {'é'='é'} $
            1:11: unexpected character '$'; quote names with special characters, as in {"http.requests", "k8s.pod"="a"}
        a{b="c}
            1:5: this quote is never closed
        a{b=c}
            1:5: expected a quoted value, found `c`
        a{b=~'('}
            1:6: bad regular expression: unclosed group
        {a=~'.*'}
            1:1: this selector would match every series; add a metric's name, or a matcher that requires a value, such as job=~".+"
        a{__name__='b'}
            1:1: the metric is named both before and inside the braces
        on
            1:1: expected an expression, found `on`; write {"on"} for a metric of this name
        a[1.5h]
            1:3: invalid number or duration; write a duration in whole units from the largest to the smallest, such as 1h30m
        a[1m - 60]
            1:3: a range or a step must be at least 1ms
        a offset (1 / 0)
            1:10: this duration divides by zero
        a @ 1e99
            1:5: this time is out of range
        a offset 1m [5m]
            1:13: a range must directly follow a metric's name or labels; put it before `offset` and `@`, or add a colon for a subquery, as in [5m:]
        sum(a) offset 1m
            1:8: `offset` must directly follow a selector or a subquery, and only once
        a[5m][5m:]
            1:1: a subquery needs an instant vector here, and this is a range vector; remove the range, or use rate(…)
        a[5m] + 1
            1:1: `+` needs a scalar or an instant vector, and this is a range vector
        1 < 2
            1:3: a comparison of two scalars needs `bool`
        a + bool b
            1:3: only a comparison can have `bool`
        a and 1
            1:7: `and` needs an instant vector here, and this is a scalar; convert it with vector(…)
        a or on (b) group_left c
            1:3: `and`, `or` and `unless` cannot have `group_left`, `group_right` or `fill`
        a * on (b) group_left (b) c
            1:3: a label cannot be listed both after `on` and after `group_left` or `group_right`
        a * on (b) 2
            1:3: `on`, `ignoring` and `fill` need an instant vector on both sides
        rat(a[5m])
            1:1: unknown function `rat`
        round()
            1:1: `round` takes at least 1 argument, and has 0
        topk(a)
            1:6: `topk` needs a scalar here, and this is an instant vector; convert it with scalar(…)
        time(1)
            1:1: `time` takes 0 arguments, and has 1
        count_values('', a)
            1:14: a label needs a name
        deriv(a[5m] anchored)
            1:7: `deriv` is not defined for a range that is `anchored`
        info(a, b)
            1:9: expected label matchers in braces, found `b`
    "#]].assert_eq(&outcomes(&[
        "",
        "sum(\n  rate(a)\n)",
        "{'é'='é'} $",
        "a{b=\"c}",
        "a{b=c}",
        "a{b=~'('}",
        "{a=~'.*'}",
        "a{__name__='b'}",
        "on",
        "a[1.5h]",
        "a[1m - 60]",
        "a offset (1 / 0)",
        "a @ 1e99",
        "a offset 1m [5m]",
        "sum(a) offset 1m",
        "a[5m][5m:]",
        "a[5m] + 1",
        "1 < 2",
        "a + bool b",
        "a and 1",
        "a or on (b) group_left c",
        "a * on (b) group_left (b) c",
        "a * on (b) 2",
        "rat(a[5m])",
        "round()",
        "topk(a)",
        "time(1)",
        "count_values('', a)",
        "deriv(a[5m] anchored)",
        "info(a, b)",
    ]));
}

#[test]
fn the_deepest_query_runs_and_a_deeper_one_is_refused() {
    let store = MemoryStore::default();
    let shapes = [("sum(", ")"), ("-", ""), ("", " or a"), ("", " * 2"), ("histogram_quantile(1, ", ")"), ("2 ^ ", "")];
    for (before, after) in shapes {
        let nested = |levels: usize| format!("{}vector(1){}", before.repeat(levels), after.repeat(levels));
        let deepest = Query::parse(&nested(DEPTH_MAX - 2)).expect(before);
        assert!(engine_on(&store).instant(&deepest, 0).is_ok() && !deepest.to_string().is_empty());
        for levels in [DEPTH_MAX - 1, 2_000] {
            let error = Query::parse(&nested(levels)).expect_err(before);
            assert!(error.to_string().contains("200 levels"), "{error}");
        }
    }
}

#[test]
fn oversized_queries_are_refused() {
    for (text, message) in [
        ("(".repeat(60_000), "200 levels"),
        (format!("a[{}1]", "-".repeat(60_000)), "64 terms"),
        (format!("a[{}1]", "1+".repeat(100)), "64 terms"),
        (format!("a{{{}}}", "b=~'c',".repeat(200)), "128 regular expressions"),
        ("a".repeat(70_000), "65536 bytes"),
    ] {
        let error = Query::parse(&text).expect_err(message);
        assert!(error.to_string().contains(message), "{error}");
    }
}
