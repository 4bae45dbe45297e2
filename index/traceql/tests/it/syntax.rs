//! Errors in queries.

use expect_test::expect;
use vigil_traceql::parse;

#[test]
fn errors_mark_their_place() {
    let queries = [
        "{ service.name = `api` }",
        r#"{ status = "error" }"#,
        "{ duration > 5parsecs }",
        "{ name =~ `(` }",
        "{ kind = server",
        "{} | quantile_over_time(duration, 95)",
    ];
    let errors = queries.map(|query| parse(query).expect_err(query).render(query));
    expect![[r#"
        error: unknown name
        1 | { service.name = `api` }
          |   ^^^^^^^^^^^^
          = hint: attributes start with `span.`, `resource.` or a dot, and text needs double quotes
        error: expected a status (error, ok or unset, without quotes), but this is text
        1 | { status = "error" }
          |            ^^^^^^^
        error: this is neither a 64-bit number nor a duration
        1 | { duration > 5parsecs }
          |              ^^^^^^^^
          = hint: durations look like 250ms or 1m30s; ids and other text need quotes
        error: invalid regular expression: unclosed group
        1 | { name =~ `(` }
          |           ^^^
        error: expected `&&`, `||` or `}`
        1 | { kind = server
          |                ^
        error: a quantile is between 0 and 1
        1 | {} | quantile_over_time(duration, 95)
          |                                   ^^"#]]
    .assert_eq(&errors.join("\n"));
}

#[test]
fn trees_that_would_exhaust_the_stack_are_refused() {
    let shapes = [
        ("", "(", "{}"),
        ("", "(", "{} | rate()"),
        ("{", "(", "true}"),
        ("{", "!", "true}"),
        ("{", ".a + ", "1 = 1}"),
        ("{", ".a&&.a||", ".a}"),
        ("", "{} > ", "{}"),
        ("{} | rate()", "> 1", ""),
    ];
    for (start, repeated, end) in shapes {
        let error = parse(&format!("{start}{}{end}", repeated.repeat(5_000))).expect_err(repeated);
        assert!(error.message.contains("more than"), "{repeated}: {error}");
    }
}

#[test]
fn the_examples_of_the_guide_parse() {
    let blocks = include_str!("../../../../docs/guides/traceql.md").split("```traceql\n").skip(1);
    let queries: Vec<&str> = blocks.flat_map(|block| block.lines().take_while(|line| *line != "```")).collect();
    assert!(!queries.is_empty());
    for query in queries {
        parse(query).expect(query);
    }
}
