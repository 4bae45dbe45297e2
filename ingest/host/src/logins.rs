//! The records of `/var/log/wtmp` and `btmp` (`utmp(5)`), and the events of logins.

use std::collections::BTreeMap;
use std::net::IpAddr;

use vigil_model::Timestamp;

use crate::event::Kind;
use crate::{Event, Subject, text_of};

const LOGIN: Kind = Kind { category: "authentication", event_type: "start", action: "login" };
const LOGOUT: Kind = Kind { category: "authentication", event_type: "end", action: "logout" };
const FAILED: Kind = Kind { category: "authentication", event_type: "start", action: "login_failed" };

/// On these processors the C library uses 64 bits for the session and the time.
const IS_WIDE: bool = cfg!(any(target_arch = "aarch64", target_arch = "s390x", target_arch = "loongarch64"));
pub const RECORD_BYTES: usize = if IS_WIDE { 400 } else { 384 };

const USER_PROCESS: i16 = 7;
const DEAD_PROCESS: i16 = 8;
/// Sessions whose user is remembered until the logout.
const SESSIONS_MAX: usize = 65_536;

struct Record {
    record_type: i16,
    pid: u32,
    terminal: String,
    user: String,
    host: String,
    time: Timestamp,
}

impl Record {
    fn parse(bytes: &[u8]) -> Option<Record> {
        let text =
            |at: usize, length: usize| Some(text_of(bytes.get(at..at + length)?.split(|byte| *byte == 0).next()?));
        let narrow = |at: usize| Some(u32::from_ne_bytes(*bytes.get(at..)?.first_chunk()?));
        let wide = |at: usize| Some(i64::from_ne_bytes(*bytes.get(at..)?.first_chunk()?));
        let (seconds, micros) =
            if IS_WIDE { (wide(344)?, wide(352)?) } else { (narrow(340)?.into(), narrow(344)?.into()) };
        Some(Record {
            record_type: i16::from_ne_bytes(*bytes.first_chunk()?),
            pid: narrow(4)?,
            terminal: text(8, 32)?,
            user: text(44, 32)?,
            host: text(76, 256)?,
            time: Timestamp(seconds.checked_mul(1_000_000)?.checked_add(micros)?.checked_mul(1000)?),
        })
    }

    fn event(&self, kind: Kind, verb: &str) -> Event {
        let known = |text: &str| (!text.is_empty()).then(|| text.to_owned());
        let user = known(&self.user);
        let from = known(&self.host).map(|host| format!(" from {host}")).unwrap_or_default();
        let message = format!("{} {verb} on {}{from}", user.as_deref().unwrap_or("somebody"), self.terminal);
        let address = self.host.parse::<IpAddr>().ok().map(|address| address.to_string());
        Event::new(Subject::Logins, kind, self.time, message)
            .with("User", user.clone())
            .with("user.name", user)
            .with("ProcessId", self.pid)
            .with("Terminal", known(&self.terminal))
            .with("SourceHostname", known(&self.host).filter(|_| address.is_none()))
            .with("SourceIp", address.clone())
            .with("source.ip", address)
    }
}

/// The users by terminal. The record of a logout names only the terminal.
#[derive(Debug, Default)]
pub struct Sessions {
    users: BTreeMap<String, String>,
}

impl Sessions {
    /// Takes a record of `wtmp`.
    pub fn take(&mut self, bytes: &[u8]) -> Option<Event> {
        let mut record = Record::parse(bytes)?;
        match record.record_type {
            USER_PROCESS => {
                if self.users.len() < SESSIONS_MAX {
                    self.users.insert(record.terminal.clone(), record.user.clone());
                }
                Some(record.event(LOGIN, "logged in").with("event.outcome", "success"))
            }
            DEAD_PROCESS if !record.terminal.is_empty() => {
                record.user = self.users.remove(&record.terminal).unwrap_or(record.user);
                Some(record.event(LOGOUT, "logged out"))
            }
            _ => None,
        }
    }
}

/// Returns when a record was written.
pub fn time_of(bytes: &[u8]) -> Option<Timestamp> {
    Some(Record::parse(bytes)?.time)
}

/// Takes a record of `btmp`.
pub fn failure(bytes: &[u8]) -> Option<Event> {
    Some(Record::parse(bytes)?.event(FAILED, "failed to log in").with("event.outcome", "failure"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::event::messages;

    fn record(record_type: i16, user: &str, host: &str) -> Vec<u8> {
        let mut bytes = vec![0; RECORD_BYTES];
        for (at, part) in
            [(0, &record_type.to_ne_bytes()[..]), (8, b"pts/3"), (44, user.as_bytes()), (76, host.as_bytes())]
        {
            bytes[at..at + part.len()].copy_from_slice(part);
        }
        bytes
    }

    #[test]
    fn a_logout_names_the_user_of_its_terminal() {
        let mut sessions = Sessions::default();
        let records = [record(2, "reboot", ""), record(USER_PROCESS, "ana", "192.0.2.7"), record(DEAD_PROCESS, "", "")];
        let events: Vec<Event> = records.iter().filter_map(|record| sessions.take(record)).collect();
        assert_eq!(messages(&events), ["ana logged in on pts/3 from 192.0.2.7", "ana logged out on pts/3"]);
        assert_eq!(events[0].fields["SourceIp"], "192.0.2.7");
        assert_eq!(sessions.take(&[7; 100]), None);
    }
}
