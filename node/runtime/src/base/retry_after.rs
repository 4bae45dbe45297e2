//! Reads from an HTTP response how long its server asks to wait.

use std::time::Duration;

use ureq::http::HeaderMap;
use vigil_model::Timestamp;

use crate::base::clock;

pub(crate) fn read(headers: &HeaderMap) -> Option<Duration> {
    vigil_net::retry_after::read(|name| headers.get(name)?.to_str().ok(), since_1970(clock::now()))
}

/// Parses the end of GitHub's hourly limit, in seconds since 1970. Other servers use other units for this header.
pub(crate) fn until_reset(reset: &str, date: Option<&str>) -> Option<Duration> {
    let reset = Duration::from_secs(reset.parse().ok()?);
    vigil_net::retry_after::until(reset, date, since_1970(clock::now())).filter(|pause| pause.as_secs() <= 3_600)
}

fn since_1970(time: Timestamp) -> Duration {
    Duration::from_nanos(u64::try_from(time.0).unwrap_or(0))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_limit_ends_at_its_reset() {
        let date = Some("Fri, 31 Dec 1999 23:30:00 GMT");
        assert_eq!(until_reset("946684800", date), Some(Duration::from_secs(1_800)));
        assert_eq!(until_reset("946684800000", date), None);
    }
}
