//! The tables `/proc/net/tcp` and `udp`, and the events of listening ports and connections.

use std::collections::BTreeSet;
use std::net::{IpAddr, SocketAddr};

use vigil_model::Timestamp;

use crate::event::Kind;
use crate::processes::Program;
use crate::{Event, Subject, User};

const LISTENING: Kind = Kind { category: "network", event_type: "info", action: "port_listening" };
const OPENED: Kind = Kind { category: "network", event_type: "start", action: "port_opened" };
const CLOSED: Kind = Kind { category: "network", event_type: "end", action: "port_closed" };
const CONNECTED: Kind = Kind { category: "network", event_type: "connection", action: "connection_opened" };

const TCP_LISTEN: &str = "0A";

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Protocol {
    Tcp,
    Udp,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Ends {
    protocol: Protocol,
    local: SocketAddr,
    /// `None` for a listening port.
    remote: Option<SocketAddr>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Socket {
    ends: Ends,
    pub user_id: u32,
    /// It is 0 while no process has the socket: before it is accepted, and after it is closed.
    pub inode: u64,
}

/// Parses a table, for IPv4 or IPv6.
pub fn parse(protocol: Protocol, text: &str) -> impl Iterator<Item = Socket> {
    text.lines().skip(1).filter_map(move |line| {
        let columns: Vec<&str> = line.split_whitespace().take(10).collect();
        let &[_, local, remote, state, _, _, _, user_id, _, inode] = &columns[..] else { return None };
        let remote = Some(address(remote)?).filter(|remote| remote.port() != 0);
        if remote.is_none() && protocol == Protocol::Tcp && state != TCP_LISTEN {
            return None;
        }
        let ends = Ends { protocol, local: address(local)?, remote };
        Some(Socket { ends, user_id: user_id.parse().ok()?, inode: inode.parse().ok()? })
    })
}

/// The kernel prints an address as words of 32 bits in its own byte order.
fn address(text: &str) -> Option<SocketAddr> {
    let (digits, port) = text.split_once(':')?;
    let word = |index: usize| Some(u32::from_str_radix(digits.get(index * 8..index * 8 + 8)?, 16).ok()?.to_ne_bytes());
    let ip = match digits.len() {
        8 => IpAddr::from(word(0)?),
        32 => IpAddr::from(<[u8; 16]>::try_from([word(0)?, word(1)?, word(2)?, word(3)?].as_flattened()).ok()?),
        _ => return None,
    };
    Some(SocketAddr::new(ip.to_canonical(), u16::from_str_radix(port, 16).ok()?))
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum What {
    /// It was listening at the first look.
    Listening,
    Opened,
    Closed,
    Inbound,
    Outbound,
}

/// A difference between two looks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Change {
    what: What,
    ends: Ends,
    /// `None` if no process has it.
    pub socket: Option<Socket>,
}

/// What the previous looks have shown.
#[derive(Debug, Default)]
pub struct Sockets {
    /// `None` before the first look.
    previous: Option<BTreeSet<Ends>>,
    ports: BTreeSet<Ends>,
}

impl Sockets {
    pub fn look(&mut self, sockets: &[Socket]) -> Vec<Change> {
        let current: BTreeSet<Ends> = sockets.iter().map(|socket| socket.ends).collect();
        let closed =
            self.ports.difference(&current).map(|ends| Change { what: What::Closed, ends: *ends, socket: None });
        let mut changes: Vec<Change> = closed.collect();
        let listeners = current.iter().chain(&self.ports).filter(|ends| ends.remote.is_none());
        let listeners: BTreeSet<(Protocol, SocketAddr)> = listeners.map(|ends| (ends.protocol, ends.local)).collect();
        self.ports.retain(|ends| current.contains(ends));
        for socket in sockets {
            let ends = socket.ends;
            let was_there = self.previous.as_ref().map(|previous| previous.contains(&ends));
            let what = match (ends.remote, was_there) {
                (Some(_), None | Some(true)) => continue,
                (Some(_), Some(false)) if is_accepted(ends, &listeners) => What::Inbound,
                (Some(_), Some(false)) => What::Outbound,
                // A client's socket looks the same while it waits for an answer, so the port must last.
                (None, Some(false)) if ends.protocol == Protocol::Udp => continue,
                (None, _) if !self.ports.insert(ends) => continue,
                (None, None) => What::Listening,
                (None, Some(_)) => What::Opened,
            };
            changes.push(Change { what, ends, socket: Some(*socket).filter(|socket| socket.inode != 0) });
        }
        self.previous = Some(current);
        changes
    }
}

fn is_accepted(ends: Ends, listeners: &BTreeSet<(Protocol, SocketAddr)>) -> bool {
    let addresses = [ends.local.ip(), IpAddr::from([0_u8; 4]), IpAddr::from([0_u8; 16])];
    addresses.into_iter().any(|ip| listeners.contains(&(ends.protocol, SocketAddr::new(ip, ends.local.port()))))
}

impl Change {
    pub fn subject(&self) -> Subject {
        if self.ends.remote.is_some() { Subject::Connections } else { Subject::Ports }
    }

    /// `owner` is the process that has the socket, with its number.
    pub fn event(&self, owner: Option<(u32, &Program)>, user: Option<&User>, now: Timestamp) -> Event {
        let Ends { protocol, local, remote } = self.ends;
        let protocol = if protocol == Protocol::Tcp { "tcp" } else { "udp" };
        let program = owner.map(|(_, program)| program);
        let by = program.map(|program| format!(" ({})", program.label())).unwrap_or_default();
        let event = match remote {
            None => {
                let (kind, state) = match self.what {
                    What::Listening => (LISTENING, "is listening"),
                    What::Closed => (CLOSED, "was closed"),
                    _ => (OPENED, "was opened"),
                };
                Event::new(Subject::Ports, kind, now, format!("{protocol} port {local} {state}{by}"))
                    .with("LocalIp", local.ip().to_string())
                    .with("LocalPort", local.port())
            }
            Some(remote) => {
                let is_outbound = self.what == What::Outbound;
                let (from, to) = if is_outbound { (local, remote) } else { (remote, local) };
                Event::new(Subject::Connections, CONNECTED, now, format!("{protocol} from {from} to {to}{by}"))
                    .with("Initiated", is_outbound.to_string())
                    .with("SourceIp", from.ip().to_string())
                    .with("SourcePort", from.port())
                    .with("DestinationIp", to.ip().to_string())
                    .with("DestinationPort", to.port())
                    // GeoIP, threat lists and assets know addresses by these names.
                    .with("source.ip", from.ip().to_string())
                    .with("destination.ip", to.ip().to_string())
            }
        };
        event
            .with("Protocol", protocol)
            .with("ProcessId", owner.map(|(pid, _)| pid))
            .with("Image", program.and_then(|program| program.image.as_deref()))
            .with("CommandLine", program.and_then(|program| program.command_line.as_deref()))
            .by(user)
    }
}

#[cfg(all(test, target_endian = "little"))]
mod tests {
    use super::*;
    use crate::event::messages;

    const WEB: &str = "00000000000000000000000000000000:0050 00000000000000000000000000000000:0000 0A";
    const VISITOR: &str = "0000000000000000FFFF00000100000A:0050 0000000000000000FFFF0000070200C0:9C40 01";
    const OUTBOUND: &str = "0100000A:9C41 070200C0:115C 02";

    fn look(sockets: &mut Sockets, protocol: Protocol, rows: &[&str]) -> String {
        let table =
            rows.iter().fold("header\n".to_owned(), |table, row| format!("{table} 0: {row} 0:0 0:0 0 33 0 99\n"));
        let changes = sockets.look(&parse(protocol, &table).collect::<Vec<_>>());
        let events: Vec<Event> = changes.iter().map(|change| change.event(None, None, Timestamp(0))).collect();
        messages(&events).join("; ")
    }

    #[test]
    fn connections_are_reported_once_and_with_their_direction() {
        let sockets = &mut Sockets::default();
        assert_eq!(look(sockets, Protocol::Tcp, &[WEB, WEB]), "tcp port [::]:80 is listening");
        assert_eq!(
            look(sockets, Protocol::Tcp, &[WEB, VISITOR, OUTBOUND]),
            "tcp from 192.0.2.7:40000 to 10.0.0.1:80; tcp from 10.0.0.1:40001 to 192.0.2.7:4444"
        );
        assert_eq!(look(sockets, Protocol::Tcp, &[VISITOR, OUTBOUND]), "tcp port [::]:80 was closed");
        assert_eq!(look(sockets, Protocol::Tcp, &[WEB]), "tcp port [::]:80 was opened");
    }

    #[test]
    fn a_udp_port_must_last() {
        let sockets = &mut Sockets::default();
        let port = "0100007F:0035 00000000:0000 07";
        let looks = [&[][..], &[port], &[], &[port], &[port], &[port]].map(|rows| look(sockets, Protocol::Udp, rows));
        assert_eq!(looks, ["", "", "", "", "udp port 127.0.0.1:53 was opened", ""]);
    }
}
