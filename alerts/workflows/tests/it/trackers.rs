//! The peculiarities of Jira and GitHub.

use vigil_workflows::runs::Ending;

use crate::outside::Mishap;
use crate::world::World;

const JIRA: &str =
    "ticket: {type: jira, url: 'https://tracker.example/ex/jira/1', project: OPS, token: {secret: tracker}}";

#[test]
fn a_required_resolution_goes_with_the_transition() {
    for (fields, name) in [("", "Done"), (", fields: {resolution: {name: Duplicate}}", "Duplicate")] {
        let mut world = World::alone(&[JIRA, &format!("update_ticket: {{state: Archived{fields}}}")]);
        assert_eq!(world.finish(), Ending::Succeeded);
        let transition = format!(r#"transitions {{"fields":{{"resolution":{{"name":"{name}"}}}}"#);
        assert_eq!([world.outside.count(&transition), world.outside.count("PUT")], [1, 0]);
    }
}

#[test]
fn a_search_that_lags_by_minutes_leaves_one_ticket_with_a_link_to_the_site() {
    let mut world = World::alone(&[JIRA]);
    world.outside.extra_lag = 240_000;
    world.outside.mishaps.borrow_mut().push_back(Mishap::BadGateway);
    assert_eq!((world.finish(), world.effects().len()), (Ending::Succeeded, 1));
    assert!(world.has_recorded("https://acme.example/browse/OPS-7"));
}

#[test]
fn what_github_drops_is_reported() {
    let ticket =
        "ticket: {type: github, url: 'https://tracker.example', project: a/b, token: {secret: tracker}, labels: ops}";
    let whole = r#"{"number": 7, "labels": [{"name": "Ops"}], "state": "closed"}"#;
    let bare = r#"{"number": 7, "labels": [], "state": "open"}"#;
    for (answers, ending) in
        [([whole, whole], Ending::Succeeded), ([bare, whole], Ending::Partial), ([whole, bare], Ending::Partial)]
    {
        let mut world = World::alone(&[ticket, "update_ticket: {state: closed}"]);
        world.outside.mishaps.borrow_mut().extend(answers.map(|body| Mishap::Response(200, body)));
        assert_eq!(world.finish(), ending);
        assert_eq!(world.has_recorded("GitHub has ignored"), ending == Ending::Partial);
    }
}
