//! Double opt-in, and the limits of the form.

use vigil_status_page::limits::REQUESTS_MAX;
use vigil_status_page::{Refusal, Subscribers, subscriber_id};

use super::{DAY, HOUR, at};

/// Stores a request whose token is its time, and returns whether it leads to a mail.
fn request(subscribers: &mut Subscribers, address: &str, now: i64) -> Result<bool, Refusal> {
    let request = subscribers.request("main", address, now.to_string(), at(now))?;
    let is_mailed = request.address.is_some();
    subscribers.requests.insert(subscriber_id(&request.token), request);
    Ok(is_mailed)
}

#[test]
fn a_mailbox_gets_one_confirmation_a_day_however_it_is_spelled() {
    let mut subscribers = Subscribers::default();
    let spellings = ["ann@example.com", "ANN@example.com", "ann+1@Example.com"];
    let hours =
        (0..72).filter(|hour| request(&mut subscribers, spellings[*hour as usize % 3], hour * HOUR) == Ok(true));
    assert_eq!(hours.collect::<Vec<i64>>(), [0, 24, 48]);
    assert_eq!(request(&mut subscribers, "a.nn@example.com", 71 * HOUR + 1), Ok(true), "that is somebody else");
}

#[test]
fn only_the_token_of_an_open_request_confirms() {
    let mut subscribers = Subscribers::default();
    assert_eq!(request(&mut subscribers, "ann@example.com", 0), Ok(true));
    assert_eq!(request(&mut subscribers, "ann@example.com", 1), Ok(false));
    assert!(subscribers.confirm("0", at(DAY - 1)).is_some());
    for (token, now) in [("0", DAY), ("1", 2), ("", 2), (&subscriber_id("0"), 2)] {
        assert_eq!(subscribers.confirm(token, at(now)), None, "{token}");
    }
}

#[test]
fn a_subscribed_address_takes_as_much_room_as_any_other() {
    let mut subscribers = Subscribers::default();
    request(&mut subscribers, "ann@example.com", -2 * DAY).expect("there is room");
    let token = (-2 * DAY).to_string();
    let confirmed = subscribers.confirm(&token, at(-2 * DAY)).expect("it is open");
    subscribers.confirmed.insert(subscriber_id(&token), confirmed);
    for now in 0..REQUESTS_MAX as i64 {
        assert_eq!(request(&mut subscribers, "ann@example.com", now), Ok(false));
    }
    for address in ["ann@example.com", "bob@example.com"] {
        assert_eq!(request(&mut subscribers, address, HOUR), Err(Refusal::Full));
    }
    assert_eq!(request(&mut subscribers, "bob@example.com", DAY), Ok(true));
}

#[test]
fn only_a_bare_address_is_taken() {
    for address in
        ["", "ann", "ann@localhost", "a@b.c\r\nBcc: e@f.g", "a@b.c, d@e.f", "a%b.c@d.e", "<a@b.c>", "a..b@c.d"]
    {
        assert_eq!(request(&mut Subscribers::default(), address, 0), Err(Refusal::Address), "{address}");
    }
}
