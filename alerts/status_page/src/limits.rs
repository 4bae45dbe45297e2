//! The limits of status pages.

const HOUR_MS: i64 = 3_600_000;
const DAY_MS: i64 = 24 * HOUR_MS;

/// Pages of a cluster.
pub const PAGES_MAX: usize = 20;
/// Components of a page.
pub const COMPONENTS_MAX: usize = 100;
/// Checks behind a component.
pub const CHECKS_MAX: usize = 50;
/// Characters of a title or a name.
pub const NAME_CHARS_MAX: usize = 150;
/// Characters of a description or an update.
pub const TEXT_CHARS_MAX: usize = 5_000;
/// Bytes of a page's address. With a token, it must fit into one line of a mail's header.
pub const URL_BYTES_MAX: usize = 300;
/// Days that a page shows.
pub const HISTORY_DAYS: usize = 90;
/// How long a notice is shown after it has ended.
pub const HISTORY_MS: i64 = HISTORY_DAYS as i64 * DAY_MS;
/// Updates that a page keeps, in all its notices.
pub const POSTS_MAX: usize = 2_000;
/// Past notices in the HTML of a page.
pub const PAST_SHOWN_MAX: usize = 100;
/// How long the notices and subscribers of a deleted page are kept, so that a mistake can be undone.
pub const DELETION_GRACE_MS: i64 = DAY_MS;
/// Updates in the feed.
pub const FEED_ITEMS_MAX: usize = 50;
/// Length of a maintenance window.
pub const WINDOW_MS_MAX: i64 = 30 * DAY_MS;
/// How far back a maintenance window may be dated. It takes its outages out of the uptime.
pub const BACKDATE_MS_MAX: i64 = HOUR_MS;
/// Subscribers of a page, including the requests that are not confirmed.
pub const SUBSCRIBERS_MAX: usize = 10_000;
/// Unconfirmed requests of a page. With their lifetime, this bounds what strangers can write to the log.
pub const REQUESTS_MAX: usize = 2_000;
/// How long a request can be confirmed. A mailbox gets no second confirmation mail within this time.
pub const REQUEST_LIFE_MS: i64 = DAY_MS;
/// How long an update is mailed. After that it is no longer news.
pub const MAIL_LIFE_MS: i64 = DAY_MS;
