//! Says what each information element becomes in an event. The numbers are those of IANA's IPFIX registry.

use netflow_parser::{FieldDataType, IpfixField};

/// The enterprise number of the elements in IANA's registry, which NetFlow v9 shares.
pub(crate) const IANA: u32 = 0;
const CISCO: u32 = 9;
/// The enterprise number of the opposite direction of a bidirectional flow (RFC 5103).
const REVERSE: u32 = 29_305;

pub(crate) const PADDING: Element = Element(IANA, 210);
pub(crate) const INGRESS_INTERFACE: Element = Element(IANA, 10);

/// The enterprise number and id of an information element.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Element(pub(crate) u32, pub(crate) u16);

/// A value that is interpreted, and not just copied.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Role {
    SourceV4,
    SourceV6,
    DestinationV4,
    DestinationV6,
    SourcePort,
    DestinationPort,
    Protocol,
    TcpFlags,
    IcmpTypeAndCode,
    IcmpType,
    IcmpCode,
    IcmpV6TypeAndCode,
    IcmpV6Type,
    IcmpV6Code,
    Bytes,
    Packets,
    ReverseBytes,
    ReversePackets,
    Ingress,
    Egress,
    FirewallEvent,
    FlowId,
    Start,
    End,
    BootTime,
    Duration,
    Sampler,
    SamplingInterval,
    PacketInterval,
    PacketSpace,
    SamplingSize,
    SamplingPopulation,
    SamplingProbability,
}

/// The elements that can fill each role, best first. Others that a template has too are copied under their own names.
/// Ids above 32767 are those of Cisco ASA in NetFlow v9.
pub(crate) const ROLES: [(Role, &[Element]); 33] = [
    (Role::SourceV4, &[iana(8), Element(CISCO, 12_236)]),
    (Role::SourceV6, &[iana(27)]),
    (Role::DestinationV4, &[iana(12), Element(CISCO, 12_237)]),
    (Role::DestinationV6, &[iana(28)]),
    (Role::SourcePort, &[iana(7), Element(CISCO, 12_240)]),
    (Role::DestinationPort, &[iana(11), Element(CISCO, 12_241)]),
    (Role::Protocol, &[iana(4)]),
    (Role::TcpFlags, &[iana(6)]),
    (Role::IcmpTypeAndCode, &[iana(32)]),
    (Role::IcmpV6TypeAndCode, &[iana(139)]),
    (Role::IcmpType, &[iana(176)]),
    (Role::IcmpV6Type, &[iana(178)]),
    (Role::IcmpCode, &[iana(177)]),
    (Role::IcmpV6Code, &[iana(179)]),
    // Since the last record; from the initiator; in total; after the device; with the link layer.
    (Role::Bytes, &[iana(1), iana(231), iana(85), iana(23), iana(352)]),
    (Role::Packets, &[iana(2), iana(298), iana(86), iana(24)]),
    (Role::ReverseBytes, &[Element(REVERSE, 1), iana(232), Element(REVERSE, 85)]),
    (Role::ReversePackets, &[Element(REVERSE, 2), iana(299), Element(REVERSE, 86)]),
    (Role::Ingress, &[INGRESS_INTERFACE]),
    (Role::Egress, &[iana(14)]),
    (Role::FirewallEvent, &[iana(233), iana(40_005)]),
    (Role::FlowId, &[iana(148)]),
    // `times.rs` has the unit of each.
    (Role::Start, &[iana(152), iana(154), iana(156), iana(150), iana(158), iana(22)]),
    (Role::End, &[iana(153), iana(155), iana(157), iana(151), iana(159), iana(21), iana(323), iana(322)]),
    (Role::BootTime, &[iana(160)]),
    (Role::Duration, &[iana(161)]),
    (Role::Sampler, &[iana(48), iana(302)]),
    (Role::SamplingInterval, &[iana(34), iana(50)]),
    (Role::PacketInterval, &[iana(305)]),
    (Role::PacketSpace, &[iana(306)]),
    (Role::SamplingSize, &[iana(309)]),
    (Role::SamplingPopulation, &[iana(310)]),
    (Role::SamplingProbability, &[iana(311)]),
];

/// Type of service, prefixes, autonomous systems, MAC addresses, VLANs, direction and VRFs.
const FLOW_KEYS: [u16; 17] = [5, 9, 13, 16, 17, 44, 45, 56, 58, 59, 61, 80, 169, 170, 234, 235, 243];

const fn iana(id: u16) -> Element {
    Element(IANA, id)
}

/// How an element without a role is copied into an event.
#[derive(Clone, Debug)]
pub(crate) struct Copied {
    pub(crate) name: Box<str>,
    pub(crate) data_type: FieldDataType,
    /// Whether exporters send zeros if they have no value.
    pub(crate) zero_is_absent: bool,
    /// Whether records that differ in it belong to different flows.
    pub(crate) is_flow_key: bool,
}

impl Element {
    /// Returns how it is copied, or `None` if it says nothing.
    pub(crate) fn copied(self) -> Option<Copied> {
        // The IP version is evident from the addresses.
        if self == PADDING || self == iana(60) {
            return None;
        }
        let Element(enterprise, id) = self.standard();
        let known = IpfixField::new(id, (enterprise != IANA).then_some(enterprise));
        let usual_name = self.standard().usual_name();
        let name = match (usual_name, registered_name(known)) {
            (Some(name), _) => name.to_owned(),
            (None, Some(name)) => format!("netflow.{name}"),
            (None, None) if enterprise == IANA => format!("netflow.field_{id}"),
            (None, None) => format!("netflow.field_{enterprise}_{id}"),
        };
        let is_flow_key = enterprise == IANA && FLOW_KEYS.contains(&id);
        Some(Copied { name: name.into(), data_type: known.into(), zero_is_absent: usual_name.is_some(), is_flow_key })
    }

    /// Replaces an element of Cisco ASA by the registered one with the same meaning.
    fn standard(self) -> Element {
        match self {
            Element(IANA, 40_000) => iana(371),
            Element(IANA, id @ 40_001..=40_004) => iana(id - 40_001 + 225),
            other => other,
        }
    }

    fn usual_name(self) -> Option<&'static str> {
        let Element(IANA, id) = self else { return None };
        Some(match id {
            5 => "netflow.tos",
            9 | 29 => "netflow.source_prefix_length",
            13 | 30 => "netflow.destination_prefix_length",
            15 | 62 => "netflow.next_hop",
            18 | 63 => "netflow.bgp_next_hop",
            16 => "source.as.number",
            17 => "destination.as.number",
            56 => "source.mac",
            80 => "destination.mac",
            58 | 243 => "network.vlan.id",
            96 => "network.application",
            225 | 281 => "source.nat.ip",
            226 | 282 => "destination.nat.ip",
            227 => "source.nat.port",
            228 => "destination.nat.port",
            371 => "user.name",
            _ => return None,
        })
    }
}

/// Returns the library's name of an element in snake case, if it has one.
fn registered_name(field: IpfixField) -> Option<String> {
    let camel_case = match field {
        IpfixField::IANA(field) => format!("{field:?}"),
        IpfixField::Cisco(field) => format!("{field:?}"),
        IpfixField::Netscaler(field) => format!("{field:?}"),
        IpfixField::Nat(field) => format!("{field:?}"),
        IpfixField::Yaf(field) => format!("Yaf{field:?}"),
        IpfixField::VMWare(field) => format!("{field:?}"),
        IpfixField::ReverseInformationElement(field) => format!("{field:?}"),
        IpfixField::Enterprise { .. } => return None,
    };
    let is_placeholder = ["Unknown", "Reserved", "Assignedfor"].iter().any(|word| camel_case.contains(word));
    (!is_placeholder).then(|| snake_case(&camel_case))
}

fn snake_case(camel_case: &str) -> String {
    // The library does not capitalise these words after an abbreviation, as in `ExporterIpv4address`.
    let camel_case = camel_case.replace("address", "Address").replace("prefix", "Prefix");
    let mut name = String::new();
    let mut is_in_word = false;
    for letter in camel_case.chars() {
        if letter.is_ascii_uppercase() && is_in_word {
            name.push('_');
        }
        is_in_word = !letter.is_ascii_uppercase();
        name.push(letter.to_ascii_lowercase());
    }
    name
}
