//! Turns a flow record into the fields of an event.

use std::fmt::{self, Display, Write};
use std::net::{IpAddr, SocketAddr};

use netflow_parser::{FieldDataType, FieldValue};
use vigil_model::{Timestamp, Value};

use crate::elements::{Copied, Role};
use crate::exporter::Exporter;
use crate::message::{Export, Origin};
use crate::options::Sampling;
use crate::problem::Counted;
use crate::template::{Record, unsigned};
use crate::times::Period;
use crate::totals::{Coverage, RunningTotals};

const ICMP: u64 = 1;
const TCP: u64 = 6;
const ICMP_V6: u64 = 58;
/// TCP, UDP, DCCP, SCTP and UDP-Lite. For other protocols, exporters put zeros or other things into the ports.
const WITH_PORTS: [u64; 5] = [TCP, 17, 33, 132, 136];
/// From the lowest bit up.
const TCP_FLAGS: [&str; 8] = ["FIN", "SYN", "RST", "PSH", "ACK", "URG", "ECE", "CWR"];
/// The values 1 to 5 of `firewallEvent`.
const FIREWALL_EVENTS: [&str; 5] = ["created", "deleted", "denied", "alert", "updated"];

type Put<'p> = &'p mut dyn FnMut(&str, Value<'_>);

/// Buffers that are reused between flows.
#[derive(Default)]
pub(crate) struct Texts {
    exporter: String,
    scratch: String,
}

impl Texts {
    pub(crate) fn set_exporter(&mut self, origin: Origin) {
        self.exporter = origin.address.ip().to_string();
    }

    fn show(&mut self, value: impl Display) -> Value<'_> {
        self.scratch.clear();
        write!(self.scratch, "{value}").expect("a string takes any text");
        Value::Str(&self.scratch)
    }
}

/// One flow record.
pub struct Flow<'a> {
    record: Record<'a>,
    export: &'a Export,
    period: Period,
    sampling: Sampling,
    coverage: Coverage,
    /// Whether earlier records have reported the traffic that this one counts.
    is_repeat: bool,
    texts: &'a mut Texts,
}

impl<'a> Flow<'a> {
    pub(crate) fn new(
        record: Record<'a>,
        export: &'a Export,
        exporter: &mut Exporter,
        totals: &mut RunningTotals,
        texts: &'a mut Texts,
    ) -> Flow<'a> {
        let sampling = match export.sampling_interval {
            0 => exporter.options.sampling(record),
            interval => Sampling::one_in(interval.into()),
        };
        let period = export.clock.period(record, exporter.options.boot);
        let coverage = totals.note(export.origin, record, period.end);
        let is_repeat = exporter.recent_updates.is_repeat(record, period.duration);
        Flow { record, export, period, sampling, coverage, is_repeat, texts }
    }

    /// Returns the end of the flow, which is the time of its event.
    pub fn time(&self) -> Timestamp {
        Timestamp::from_millis(self.period.end)
    }

    /// Passes on the fields of its event.
    pub fn fields(mut self, put: Put<'_>) {
        put("event.category", Value::Str("network"));
        put("event.dataset", Value::Str("netflow.flow"));
        if let Some(duration) = self.period.duration {
            put("event.duration", Value::Int(duration * 1_000_000));
        }
        let summary = Summary {
            action: self.firewall_action(),
            protocol: self.record.number(Role::Protocol),
            source: self.endpoint(Role::SourceV4, Role::SourceV6, Role::SourcePort),
            destination: self.endpoint(Role::DestinationV4, Role::DestinationV6, Role::DestinationPort),
            packets: self.put_counters(Role::Packets, Role::ReversePackets, PACKETS, put),
            bytes: self.put_counters(Role::Bytes, Role::ReverseBytes, BYTES, put),
        };
        put("message", self.texts.show(&summary));
        if let Some(action) = summary.action {
            put("event.action", Value::Str(action));
        }
        if let Some(address) = summary.source.address {
            put("network.type", Value::Str(if address.is_ipv4() { "ipv4" } else { "ipv6" }));
        }
        self.put_endpoint(summary.source, "source.ip", "source.port", put);
        self.put_endpoint(summary.destination, "destination.ip", "destination.port", put);
        if let Some(protocol) = summary.protocol {
            self.put_protocol(protocol, put);
        }
        self.put_observation(put);
        for (copied, bytes) in self.record.copied() {
            self.put_copied(copied, bytes, put);
        }
    }

    fn firewall_action(&self) -> Option<&'static str> {
        let index = self.record.number(Role::FirewallEvent)?.checked_sub(1)?;
        FIREWALL_EVENTS.get(usize::try_from(index).ok()?).copied()
    }

    fn endpoint(&self, v4: Role, v6: Role, port: Role) -> Endpoint {
        let v4 = self.record.bytes(v4).and_then(|bytes| <[u8; 4]>::try_from(bytes).ok()).map(IpAddr::from);
        let v6 = self.record.bytes(v6).and_then(|bytes| <[u8; 16]>::try_from(bytes).ok()).map(IpAddr::from);
        let has_ports = self.record.number(Role::Protocol).is_none_or(|protocol| WITH_PORTS.contains(&protocol));
        let port = if has_ports { self.record.number(port).and_then(|port| port.try_into().ok()) } else { None };
        // Some templates have both kinds of address, and leave one zero.
        Endpoint { address: v6.filter(|address| !address.is_unspecified()).or(v4).or(v6), port }
    }

    fn put_endpoint(&mut self, endpoint: Endpoint, address_name: &str, port_name: &str, put: Put<'_>) {
        if let Some(address) = endpoint.address {
            put(address_name, self.texts.show(address));
        }
        if let Some(port) = endpoint.port {
            put(port_name, Value::Int(port.into()));
        }
    }

    /// Puts the count of each direction and their sum, which it returns. Sampled counts are scaled up.
    fn put_counters(&self, forward: Role, reverse: Role, names: CounterNames, put: Put<'_>) -> Option<u64> {
        let mut total = None;
        for (role, name) in [(forward, names.source), (reverse, names.destination)] {
            let Some(counted) = self.record.number(role) else { continue };
            let counted = counted - self.coverage.already_reported(role);
            let count = match self.sampling {
                Sampling::OneIn(rate) => (counted as f64 * rate).round() as u64,
                Sampling::All | Sampling::Unknown => counted,
            };
            if !self.is_repeat {
                put(name, saturated(count));
            }
            total = Some(count.saturating_add(total.unwrap_or(0)));
        }
        put(if self.is_repeat { names.repeated } else { names.total }, saturated(total?));
        total
    }

    fn put_protocol(&mut self, protocol: u64, put: Put<'_>) {
        put("network.transport", self.texts.show(Protocol(protocol)));
        put("network.iana_number", saturated(protocol));
        if protocol == TCP
            && let Some(flags @ 1..) = self.record.number(Role::TcpFlags)
        {
            put("netflow.tcp_flags", self.texts.show(TcpFlags(flags)));
        }
        if protocol != ICMP && protocol != ICMP_V6 {
            return;
        }
        // A template may have the fields of both versions, or use those of ICMP for ICMPv6 too.
        let number = |v4, v6| match protocol {
            ICMP_V6 => self.record.number(v6).or(self.record.number(v4)),
            _ => self.record.number(v4),
        };
        // Without a field of their own, type and code are sent as the destination port.
        let both = number(Role::IcmpTypeAndCode, Role::IcmpV6TypeAndCode).or(self.record.number(Role::DestinationPort));
        if let Some(kind) = number(Role::IcmpType, Role::IcmpV6Type).or(both.map(|both| both >> 8)) {
            put("icmp.type", saturated(kind));
        }
        if let Some(code) = number(Role::IcmpCode, Role::IcmpV6Code).or(both.map(|both| both & 0xff)) {
            put("icmp.code", saturated(code));
        }
    }

    /// Puts where and how the flow was measured.
    fn put_observation(&self, put: Put<'_>) {
        put("observer.ip", Value::Str(&self.texts.exporter));
        put("netflow.version", Value::Int(self.export.origin.version as i64));
        let ids = [
            ("netflow.domain", Some(self.export.origin.domain.into())),
            ("netflow.sampler_id", self.record.number(Role::Sampler)),
            ("observer.ingress.interface.id", self.record.number(Role::Ingress)),
            ("observer.egress.interface.id", self.record.number(Role::Egress)),
        ];
        for (name, id) in ids {
            if let Some(id @ 1..) = id {
                put(name, saturated(id));
            }
        }
        match self.sampling {
            Sampling::All => {}
            Sampling::OneIn(rate) if rate.fract() == 0.0 => put("netflow.sampling_rate", Value::Int(rate as i64)),
            Sampling::OneIn(rate) => put("netflow.sampling_rate", Value::Float(rate)),
            Sampling::Unknown => put("netflow.sampling_unknown", Value::Bool(true)),
        }
        if matches!(self.coverage, Coverage::SinceStart) {
            put("netflow.counted_since_start", Value::Bool(true));
        }
        if let Some(offset) = self.export.clock.offset() {
            put("netflow.clock_offset_ms", Value::Int(offset));
        }
    }

    fn put_copied(&mut self, copied: &Copied, bytes: &[u8], put: Put<'_>) {
        if bytes.is_empty() || (copied.zero_is_absent && bytes.iter().all(|byte| *byte == 0)) {
            return;
        }
        let name = &*copied.name;
        // A value is no longer than its datagram.
        let typed = FieldValue::from_field_type(bytes, copied.data_type, bytes.len() as u16);
        match typed.map(|(_, value)| value) {
            Ok(FieldValue::String(text)) if text.value.is_empty() => {}
            Ok(FieldValue::String(text)) => put(name, Value::Str(&text.value)),
            Ok(FieldValue::Ip4Addr(address)) => put(name, self.texts.show(address)),
            Ok(FieldValue::Ip6Addr(address)) => put(name, self.texts.show(address)),
            Ok(FieldValue::MacAddr(address)) => put(name, self.texts.show(Mac(address))),
            Ok(FieldValue::Float64(number)) if number.is_finite() => put(name, Value::Float(number)),
            _ => match number(bytes, copied.data_type) {
                Some(number) => put(name, Value::Int(number)),
                None => put(name, self.texts.show(Hex(bytes))),
            },
        }
    }
}

struct CounterNames {
    source: &'static str,
    destination: &'static str,
    total: &'static str,
    /// For a total that must not be added to the others.
    repeated: &'static str,
}

const BYTES: CounterNames = CounterNames {
    source: "source.bytes",
    destination: "destination.bytes",
    total: "network.bytes",
    repeated: "netflow.connection_bytes",
};
const PACKETS: CounterNames = CounterNames {
    source: "source.packets",
    destination: "destination.packets",
    total: "network.packets",
    repeated: "netflow.connection_packets",
};

fn saturated(number: u64) -> Value<'static> {
    Value::Int(number.try_into().unwrap_or(i64::MAX))
}

/// Reads a value as a number, if it fits one.
fn number(bytes: &[u8], data_type: FieldDataType) -> Option<i64> {
    let number = unsigned(bytes)?;
    if data_type != FieldDataType::SignedDataNumber {
        return number.try_into().ok();
    }
    let unused_bits = 64 - 8 * bytes.len();
    Some((number << unused_bits) as i64 >> unused_bits)
}

/// The message of a flow, such as `tcp 192.0.2.1:50123 -> 198.51.100.7:443, 12 packets, 3400 bytes`.
struct Summary {
    action: Option<&'static str>,
    protocol: Option<u64>,
    source: Endpoint,
    destination: Endpoint,
    packets: Option<u64>,
    bytes: Option<u64>,
}

impl Display for Summary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(action) = self.action {
            write!(f, "{action} ")?;
        }
        match self.protocol {
            Some(protocol) => write!(f, "{} ", Protocol(protocol))?,
            None => f.write_str("flow ")?,
        }
        write!(f, "{} -> {}", self.source, self.destination)?;
        for (count, noun) in [(self.packets, "packet"), (self.bytes, "byte")] {
            if let Some(count) = count {
                write!(f, ", {}", Counted(count, noun))?;
            }
        }
        Ok(())
    }
}

#[derive(Clone, Copy)]
struct Endpoint {
    address: Option<IpAddr>,
    port: Option<u16>,
}

impl Display for Endpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.address, self.port) {
            (Some(address), Some(port)) => SocketAddr::new(address, port).fmt(f),
            (Some(address), None) => address.fmt(f),
            (None, Some(port)) => write!(f, "?:{port}"),
            (None, None) => f.write_str("?"),
        }
    }
}

/// An IP protocol, shown by IANA's keyword if it is a common one, and otherwise by its number.
struct Protocol(u64);

impl Display for Protocol {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self.0 {
            ICMP => "icmp",
            2 => "igmp",
            4 => "ipv4",
            TCP => "tcp",
            17 => "udp",
            33 => "dccp",
            41 => "ipv6",
            47 => "gre",
            50 => "esp",
            51 => "ah",
            ICMP_V6 => "ipv6-icmp",
            88 => "eigrp",
            89 => "ospfigp",
            103 => "pim",
            112 => "vrrp",
            115 => "l2tp",
            132 => "sctp",
            136 => "udplite",
            other => return other.fmt(f),
        })
    }
}

struct TcpFlags(u64);

impl Display for TcpFlags {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut separator = "";
        for (bit, name) in TCP_FLAGS.iter().enumerate() {
            if self.0 & (1 << bit) != 0 {
                write!(f, "{separator}{name}")?;
                separator = " ";
            }
        }
        Ok(())
    }
}

/// A MAC address in the notation of ECS.
struct Mac([u8; 6]);

impl Display for Mac {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:02X}", self.0[0])?;
        self.0[1..].iter().try_for_each(|byte| write!(f, "-{byte:02X}"))
    }
}

struct Hex<'a>(&'a [u8]);

impl Display for Hex<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("0x")?;
        self.0.iter().try_for_each(|byte| write!(f, "{byte:02x}"))
    }
}
