//! What a page's document may contain.

use serde_json::{Value, json};
use vigil_status_page::Page;

fn with(field: &str, value: Value) -> Result<Page, String> {
    let mut content = json!({"title": "Shop", "url": "https://status.example.com", "components": [{"name": "Web"}]});
    content[field] = value;
    Page::from_json(&content).map_err(|error| error.to_string())
}

#[test]
fn each_mistake_is_named() {
    for (field, value, expected) in [
        ("titel", json!("x"), "unknown field `titel`"),
        ("title", Value::Null, "`title`: is required"),
        ("title", json!("a\r\nBcc: x"), "`title`: has a control character"),
        ("url", json!("javascript:alert(1)"), "`url`: expected the public address"),
        ("url", json!("https://example.com/?a=\"b\""), "`url`: expected the public address"),
        ("url", json!("https://"), "`url`: expected the public address"),
        ("timezone", json!("Mars/Olympus"), "`timezone`"),
        ("components", json!([]), "1 to 100 components"),
        ("components", json!([{"name": "A", "check": "x"}]), "unknown field `check`"),
        (
            "components",
            json!([{"name": "A"}, {"name": "B", "formerly": ["a"]}]),
            "number 2: the name `a` is used twice",
        ),
    ] {
        let error = with(field, value).expect_err(expected);
        assert!(error.contains(expected), "{error}");
    }
}

#[test]
fn links_keep_the_path_of_the_address() {
    let link = |url: &str| with("url", url.into()).expect("it is valid").link("?format=rss");
    assert_eq!(link("https://a.example"), "https://a.example/?format=rss");
    assert_eq!(link("https://a.example/status/main"), "https://a.example/status/main?format=rss");
}
