//! What the page and the feed say, and what they leave out.

use vigil_status_page::{Draft, Measurements, View, render};

use super::{HOUR, incident, maintenance, page, post, up, view_at};

#[test]
fn what_people_wrote_stays_text() {
    let hostile = "<script>alert(\"&\")</script>]]>\u{ffff}";
    let draft = Draft { title: Some(hostile.into()), text: hostile.into(), ..incident("API") };
    let view = view_at(0, &[&post(draft, &[], 0)], &|_| up());
    let html = render::page(&page(), &view);
    assert_eq!(html.matches("&lt;script&gt;alert(&quot;&amp;&quot;)&lt;/script&gt;").count(), 2);
    let feed = render::feed(&page(), &view);
    assert!(feed.contains("<description>&amp;lt;script&amp;gt;"), "{feed}");
    for text in [html, feed] {
        assert!(!text.contains("<script") && !text.contains("]]>") && !text.contains('\u{ffff}'));
    }
}

#[test]
fn no_form_of_the_page_names_a_check_or_a_receiver() {
    let view = view_at(0, &[&post(maintenance(HOUR, 2 * HOUR), &[], 0)], &|_| Measurements::default());
    let json = serde_json::to_string(&view).expect("it has a JSON form");
    assert_eq!(serde_json::from_str::<View>(&json).expect("it can be read"), view);
    let (html, feed) = (render::page(&page(), &view), render::feed(&page(), &view));
    assert!(html.contains("out of touch") && !html.contains("All systems operational"));
    assert!(feed.contains("<pubDate>Sat, 31 Jan 2026 12:00:00 GMT</pubDate>"), "{feed}");
    assert!(feed.contains("From 31 Jan 2026, 13:00 UTC to 31 Jan 2026, 14:00 UTC"), "{feed}");
    assert!([json, html, feed].iter().all(|text| !text.contains("secret")));
}
