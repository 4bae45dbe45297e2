//! States, days and uptime.

use vigil_model::zone::Zone;
use vigil_status_page::{Draft, Impact, Measurements, Page, Period, Post, Situation, Stage, State, View};

use super::{DAY, HOUR, MINUTE, at, incident, maintenance, page, period, post, up, update, view_at};

fn states(view: &View) -> Vec<State> {
    view.components.iter().map(|component| component.state).chain([view.state]).collect()
}

#[test]
fn what_was_not_observed_is_never_operational() {
    let view = view_at(0, &[], &|_| Measurements::default());
    assert_eq!(states(&view), [State::NoData, State::NoData, State::Operational, State::NoData]);
    assert!(view.lacks_measurements);
    assert_eq!(view.components[0].uptime, None);
    assert!(view.components[0].days.iter().all(|day| day.state == State::NoData));
    assert!(view.components[2].days.is_empty(), "nothing observes a component that is set by hand");

    let days = &view_at(0, &[], &|_| up()).components[0].days;
    assert_eq!((days.len(), days[89].date.as_str()), (90, "2026-01-31"));
    assert_eq!(days.iter().filter(|day| day.state == State::Operational).count(), 11);
}

#[test]
fn a_component_is_as_bad_as_its_checks_or_its_incident() {
    let failing = |id: &'static str| move |check: &str| Measurements { is_up: Some(!check.contains(id)), ..up() };
    let (ok, partial, major) = (State::Operational, State::PartialOutage, State::MajorOutage);
    assert_eq!(states(&view_at(0, &[], &failing("secret-a"))), [ok, partial, ok, partial]);
    assert_eq!(states(&view_at(0, &[], &failing("secret-web"))), [major, ok, ok, partial]);
    let slow = |component| post(Draft { impact: Some(Impact::Degraded), ..incident(component) }, &[], -HOUR);
    assert_eq!(states(&view_at(0, &[&slow("Support")], &|_| up())), [ok, ok, State::Degraded, State::Degraded]);
    assert_eq!(view_at(0, &[&slow("Website")], &failing("secret-web")).components[0].state, major);
    let renamed = Post { components: vec!["Backend".into()], ..slow("API") };
    assert_eq!(view_at(0, &[&renamed], &|_| up()).components[1].state, State::Degraded);
}

#[test]
fn an_outage_is_split_at_midnight_and_even_a_second_shows() {
    let midnight = -12 * HOUR;
    let outages = vec![period(midnight - 2 * HOUR, midnight + 1_000)];
    let view = view_at(0, &[], &|_| Measurements { outages: outages.clone(), ..up() });
    let shown: Vec<_> = view.components[1].days[87..].iter().map(|day| (day.state, day.down_minutes)).collect();
    assert_eq!(shown, [(State::Operational, 0), (State::MajorOutage, 120), (State::PartialOutage, 1)]);
    assert_eq!(view.components[1].uptime, Some(99.16), "two checks that fail together count once");
    let blip = view_at(0, &[], &|_| Measurements { outages: vec![period(-2_000, -1_000)], ..up() });
    assert_eq!(blip.components[0].uptime, Some(99.99));
}

#[test]
fn maintenance_excuses_only_what_lies_within_it() {
    let planned = post(maintenance(-HOUR, HOUR), &[], -DAY);
    let down_since = |from| move |_: &str| Measurements { is_up: Some(false), outages: vec![period(from, 0)], ..up() };
    let view = view_at(0, &[&planned], &down_since(-HOUR));
    let website = &view.components[0];
    assert_eq!(
        (website.state, website.uptime, website.days[89].state),
        (State::Maintenance, Some(100.0), State::Maintenance)
    );
    assert_eq!((view.components[1].state, view.maintenance[0].stage), (State::MajorOutage, Stage::InProgress));
    assert_eq!(view_at(0, &[&planned], &down_since(-HOUR - 5 * MINUTE)).components[0].days[89].down_minutes, 5);

    let cancelled = post(Draft { stage: Some(Stage::Cancelled), ..update(&planned) }, &[&planned], -2 * HOUR);
    let view = view_at(0, &[&planned, &cancelled], &down_since(-HOUR));
    assert_eq!((view.components[0].days[89].down_minutes, view.past[0].stage), (60, Stage::Cancelled));
}

#[test]
fn days_are_those_of_the_zone_of_the_page() {
    let page = Page { zone: Zone::named("Europe/Berlin").expect("it exists"), ..page() };
    let now = "2026-03-30T22:30:00Z".parse().expect("a time");
    let always = |_: &str| Measurements { observed: vec![Period { from: at(0), to: now }], ..up() };
    let view = View::new(&page, &[], Situation { now, measurements: &always, is_cut_off: false });
    let shown: Vec<_> =
        view.components[0].days[87..].iter().map(|day| (day.date.as_str(), day.observed_minutes)).collect();
    assert_eq!(shown, [("2026-03-29", 23 * 60), ("2026-03-30", 24 * 60), ("2026-03-31", 30)]);
}

#[test]
fn an_update_of_maintenance_does_not_rewrite_the_past() {
    let planned = post(maintenance(-3 * HOUR, -2 * HOUR), &[], -DAY);
    let moved = post(Draft { components: Some(vec!["API".into()]), ..update(&planned) }, &[&planned], -HOUR);
    let down = |_: &str| Measurements { outages: vec![period(-3 * HOUR, -2 * HOUR)], ..up() };
    let view = view_at(0, &[&planned, &moved], &down);
    assert_eq!([0, 1].map(|index| view.components[index].days[89].down_minutes), [0, 60]);
}

#[test]
fn a_silent_check_leaves_its_component_unobserved_but_a_new_one_does_not() {
    let observed_days = |second: Vec<Period>| {
        let of =
            |check: &str| if check == "secret-b" { Measurements { observed: second.clone(), ..up() } } else { up() };
        view_at(0, &[], &of).components[1].days.iter().filter(|day| day.state == State::Operational).count()
    };
    assert_eq!(observed_days(Vec::new()), 0);
    assert_eq!(observed_days(vec![period(-10 * DAY, -5 * DAY)]), 6);
    assert_eq!(observed_days(vec![period(-HOUR, 0)]), 11);
}
