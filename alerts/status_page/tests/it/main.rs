//! Tests of status pages through the public interface of the crate.

mod documents;
mod mail;
mod notices;
mod rendering;
mod subscriptions;
mod views;

use serde_json::json;
use vigil_model::Timestamp;
use vigil_status_page::{Draft, InvalidDraft, Measurements, Notice, Page, Period, Post, Situation, View};

const MINUTE: i64 = 60_000;
const HOUR: i64 = 60 * MINUTE;
const DAY: i64 = 24 * HOUR;

/// Returns a time relative to 2026-01-31T12:00:00Z.
fn at(millis: i64) -> Timestamp {
    Timestamp::from_millis(1_769_860_800_000 + millis)
}

fn period(from: i64, to: i64) -> Period {
    Period { from: at(from), to: at(to) }
}

fn page() -> Page {
    let components = json!([
        {"name": "Website", "checks": ["secret-web"]},
        {"name": "API", "checks": ["secret-a", "secret-b"], "formerly": ["Backend"]},
        {"name": "Support"},
    ]);
    let content =
        json!({"title": "Shop", "url": "https://status.example.com", "mail": "secret-mail", "components": components});
    Page::from_json(&content).expect("it is valid")
}

fn incident(component: &str) -> Draft {
    let components = Some(vec![component.to_owned()]);
    Draft { title: Some("Trouble".into()), text: "We are on it.".into(), components, ..Draft::default() }
}

fn maintenance(from: i64, until: i64) -> Draft {
    Draft { from: Some(at(from)), until: Some(at(until)), ..incident("Website") }
}

fn update(of: &Post) -> Draft {
    Draft { notice: Some(of.notice.clone()), text: "News.".into(), ..Draft::default() }
}

/// Posts on a node that knows the `earlier` posts.
fn try_post(draft: Draft, earlier: &[&Post], now: i64) -> Result<Post, InvalidDraft> {
    let notices = Notice::fold(earlier.iter().map(|post| (*post).clone()));
    draft.into_post("main", &page(), &notices, format!("{:016x}", at(now).millis()), at(now))
}

fn post(draft: Draft, earlier: &[&Post], now: i64) -> Post {
    try_post(draft, earlier, now).expect("it is valid")
}

fn up() -> Measurements {
    Measurements { is_up: Some(true), observed: vec![period(-10 * DAY, 0)], ..Measurements::default() }
}

fn view_at(now: i64, posts: &[&Post], measurements: &dyn Fn(&str) -> Measurements) -> View {
    let notices = Notice::fold(posts.iter().map(|post| (*post).clone()));
    View::new(&page(), &notices, Situation { now: at(now), measurements, is_cut_off: false })
}
