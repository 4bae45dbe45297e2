//! Posting, and how the posts of several sites combine.

use vigil_status_page::limits::POSTS_MAX;
use vigil_status_page::{Catalog, Draft, Impact, InvalidDraft, Notice, Stage, State};

use super::{DAY, HOUR, MINUTE, at, incident, maintenance, page, post, try_post, up, update, view_at};

#[test]
fn updates_of_disconnected_sites_are_all_kept_and_the_latest_decides() {
    let opened = post(incident("api"), &[], -HOUR);
    let worse = post(Draft { impact: Some(Impact::MajorOutage), ..update(&opened) }, &[&opened], -20 * MINUTE);
    let resolved = post(Draft { stage: Some(Stage::Resolved), ..update(&opened) }, &[&opened], -10 * MINUTE);
    let view = view_at(0, &[&opened, &worse, &resolved], &|_| up());
    assert_eq!(view, view_at(0, &[&resolved, &opened, &worse], &|_| up()));
    assert_eq!(view.state, State::Operational);
    let [notice] = &view.past[..] else { panic!("{view:?}") };
    assert_eq!((notice.updates.len(), notice.state), (3, State::MajorOutage));
    assert_eq!(notice.components, ["API"]);
}

#[test]
fn an_update_follows_one_from_a_clock_that_is_ahead() {
    let opened = post(incident("API"), &[], HOUR);
    let resolved = post(Draft { stage: Some(Stage::Resolved), ..update(&opened) }, &[&opened], 0);
    assert_eq!(Notice::fold([resolved.clone(), opened])[0].posts()[1], resolved);
}

#[test]
fn drafts_that_make_no_sense_are_refused() {
    let opened = post(incident("API"), &[], 0);
    let planned = post(maintenance(HOUR, 2 * HOUR), &[], 1);
    for (draft, expected) in [
        (incident("Shop"), "no component `Shop`; there are: Website, API, Support"),
        (Draft { title: None, ..incident("API") }, "the title is required"),
        (Draft { text: " \n".into(), ..incident("API") }, "the text is required"),
        (Draft { text: "\u{1b}[2J".into(), ..incident("API") }, "the text has a control character"),
        (Draft { notice: Some(String::new()), ..incident("API") }, "not the id of exactly one"),
        (Draft { notice: Some("0".into()), ..incident("API") }, "not the id of exactly one"),
        (Draft { stage: Some(Stage::Completed), ..update(&opened) }, "a disruption has no window"),
        (Draft { until: Some(at(HOUR)), ..update(&opened) }, "a disruption has no window"),
        (Draft { stage: Some(Stage::Resolved), ..update(&planned) }, "maintenance has a window"),
        (maintenance(HOUR, HOUR), "must end after it starts"),
        (maintenance(0, 31 * DAY), "within 30 days"),
        (maintenance(-2 * HOUR, 0), "cannot be dated back"),
    ] {
        let error = try_post(draft, &[&opened, &planned], 2).expect_err(expected).to_string();
        assert!(error.contains(expected), "{error}");
    }
}

#[test]
fn running_maintenance_can_be_extended_but_that_of_last_week_cannot() {
    let planned = post(maintenance(0, 5 * HOUR), &[], 0);
    let extend = |now| try_post(Draft { until: Some(at(now + HOUR)), ..update(&planned) }, &[&planned], now);
    assert!(extend(4 * HOUR).is_ok());
    assert_eq!(extend(7 * DAY), Err(InvalidDraft::Backdated));
}

#[test]
fn maintenance_covers_the_checks_of_its_components_until_it_is_completed() {
    let planned = post(maintenance(HOUR, 3 * HOUR), &[], 0);
    let completed = post(Draft { stage: Some(Stage::Completed), ..update(&planned) }, &[&planned], 2 * HOUR);
    let note = post(update(&planned), &[&planned, &completed], 4 * HOUR);
    let mut catalog = Catalog::default();
    catalog.set_posts(vec![planned, completed, note]);
    assert!(!catalog.is_in_maintenance("secret-web", at(HOUR)), "the page is not published");
    catalog.pages.insert("main".into(), page());
    let covered =
        [HOUR - 1, HOUR, 2 * HOUR - 1, 2 * HOUR].map(|time| catalog.is_in_maintenance("secret-web", at(time)));
    assert_eq!(covered, [false, true, true, false]);
    assert!(!catalog.is_in_maintenance("secret-a", at(HOUR)));

    let mut shared = page();
    shared.components[1].checks.push("secret-web".into());
    catalog.pages.insert("main".into(), shared);
    assert!(!catalog.is_in_maintenance("secret-web", at(HOUR)), "the API rests on it too, and is not announced");
}

#[test]
fn only_notices_that_ended_long_ago_or_lost_their_page_are_obsolete() {
    let open = post(incident("API"), &[], 0);
    let planned = post(maintenance(HOUR, 2 * HOUR), &[], 1);
    let mut catalog = Catalog::default();
    catalog.set_posts(vec![open, planned.clone()]);
    assert!(catalog.obsolete(at(90 * DAY)).posts.is_empty());
    assert_eq!(catalog.obsolete(at(91 * DAY)).posts, [planned.id]);
    catalog.deleted.insert("main".into(), at(0));
    assert_eq!([DAY - 1, DAY].map(|now| catalog.obsolete(at(now)).posts.len()), [0, 2]);
}

#[test]
fn a_full_page_can_still_resolve_its_incident() {
    let opened = post(incident("API"), &[], 0);
    let all = vec![&opened; POSTS_MAX];
    assert_eq!(try_post(update(&opened), &all, 1), Err(InvalidDraft::Full));
    assert!(try_post(Draft { stage: Some(Stage::Resolved), ..update(&opened) }, &all, 1).is_ok());
}
