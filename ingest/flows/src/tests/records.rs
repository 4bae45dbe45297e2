//! Tests what a record becomes.

use expect_test::expect;

use super::*;
use crate::limits::SAMPLING_RATE_MILLIS_MAX;

fn shown(events: &[Event]) -> String {
    events.iter().flatten().map(|(name, value)| format!("{name}: {value}\n")).collect()
}

#[test]
fn a_v5_flow_gets_the_names_of_ecs_and_is_scaled_by_the_rate_in_the_header() {
    expect![[r#"
        _time: 1785585599250
        destination.as.number: 64500
        destination.ip: 198.51.100.7
        destination.port: 443
        event.category: network
        event.dataset: netflow.flow
        event.duration: 2000000000
        message: tcp 10.0.0.1:50123 -> 198.51.100.7:443, 1200 packets, 340000 bytes
        netflow.destination_prefix_length: 24
        netflow.sampling_rate: 100
        netflow.tcp_flags: FIN SYN PSH ACK
        netflow.version: 5
        network.bytes: 340000
        network.iana_number: 6
        network.packets: 1200
        network.transport: tcp
        network.type: ipv4
        observer.egress.interface.id: 4
        observer.ingress.interface.id: 3
        observer.ip: 192.0.2.1
        source.bytes: 340000
        source.ip: 10.0.0.1
        source.packets: 1200
        source.port: 50123
    "#]]
    .assert_eq(&shown(&Rig::new().send(&v5(0, 60_000, 0x4000 | 100, 1))));
}

#[test]
fn ipfix_reads_ipv6_reduced_sizes_reverse_counters_and_enterprise_fields() {
    let standard = [27, 16, 28, 16, 4, 1, 139, 2, 1, 5, 2, 1, 152, 8, 157, 8, 56, 6, 96, VARIABLE, 131, 16];
    let enterprise = [0x8001, 2, 0, 29_305, 0x8007, 2, 0, 4_242, 0x8008, VARIABLE, 0, 4_242];
    let ntp_half_second = ((u64::from(NOW_SECONDS) - 1 + 2_208_988_800) << 32) | (1 << 31);
    let address = |last| numbers(&[(0x2001_0db8 << 32, 8), (last, 8)]);
    let record = [
        address(1),
        address(2),
        numbers(&[(58, 1), (128 << 8, 2), (5_000_000_000, 5), (1, 1), (NOW_MILLIS - 2_000, 8), (ntp_half_second, 8)]),
        vec![2, 0, 0, 0, 0xab, 1],
        b"\x04ping".to_vec(),
        address(3),
        numbers(&[(64, 2), (7, 2)]),
        [vec![255, 0, 9], vec![0xfe; 9]].concat(),
    ];
    let definition = words(&[&[256, 14][..], &standard, &enterprise].concat());
    let events = Rig::new().send(&ipfix(0, &[set(2, &definition), set(256, &record.concat())]));
    expect![[r#"
        _time: 1785585599500
        destination.bytes: 64
        destination.ip: 2001:db8::2
        event.category: network
        event.dataset: netflow.flow
        event.duration: 1500000000
        icmp.code: 0
        icmp.type: 128
        message: ipv6-icmp 2001:db8::1 -> 2001:db8::2, 1 packet, 5000000064 bytes
        netflow.exporter_ipv6_address: 2001:db8::3
        netflow.field_4242_7: 7
        netflow.field_4242_8: 0xfefefefefefefefefe
        netflow.version: 10
        network.application: ping
        network.bytes: 5000000064
        network.iana_number: 58
        network.packets: 1
        network.transport: ipv6-icmp
        network.type: ipv6
        observer.ip: 192.0.2.1
        source.bytes: 5000000000
        source.ip: 2001:db8::1
        source.mac: 02-00-00-00-AB-01
        source.packets: 1
    "#]]
    .assert_eq(&shown(&events));
}

#[test]
fn a_firewall_event_has_both_directions_its_user_and_its_translation() {
    let fields = [(8, 4), (7, 2), (12, 4), (11, 2), (4, 1), (40_001, 4), (40_005, 1), (231, 4), (232, 4), (323, 8)];
    let definition = template(0, 256, &[&fields[..], &[(33_002, 2), (40_000, 8)]].concat());
    let record = [
        numbers(&[(0x0a00_0001, 4), (50_123, 2), (0xc633_6407, 4), (53, 2), (17, 1), (0xcb00_7109, 4), (2, 1)]),
        numbers(&[(70, 4), (500, 4), (NOW_MILLIS - 10, 8), (2_016, 2)]),
        b"ops\0\0\0\0\0".to_vec(),
    ];
    expect![[r#"
        _time: 1785585599990
        destination.bytes: 500
        destination.ip: 198.51.100.7
        destination.port: 53
        event.action: deleted
        event.category: network
        event.dataset: netflow.flow
        message: deleted udp 10.0.0.1:50123 -> 198.51.100.7:53, 570 bytes
        netflow.field_33002: 2016
        netflow.version: 9
        network.bytes: 570
        network.iana_number: 17
        network.transport: udp
        network.type: ipv4
        observer.ip: 192.0.2.1
        source.bytes: 70
        source.ip: 10.0.0.1
        source.nat.ip: 203.0.113.9
        source.port: 50123
        user.name: ops
    "#]]
    .assert_eq(&shown(&Rig::new().send(&v9(0, 1, &[definition, set(256, &record.concat())]))));
}

#[test]
fn a_teardown_counts_only_if_no_update_has_reported_its_traffic() {
    let (deleted, updated) = (2, 5);
    let connection_event_seconds_bytes = [
        (1, deleted, 600, 100),
        (2, updated, 1, 20),
        (3, deleted, 1, 30),
        (2, deleted, 1, 20),
        (5, updated, 300, 50),
        (6, deleted, 200, 60),
        (4, deleted, 600, 40),
    ];
    let records = connection_event_seconds_bytes.map(|(connection, event, seconds, bytes)| {
        numbers(&[(connection, 4), (event, 1), (NOW_MILLIS - seconds * 1_000, 8), (NOW_MILLIS, 8), (bytes, 4)])
    });
    let definition = template(0, 256, &[(148, 4), (233, 1), (152, 8), (323, 8), (231, 4)]);
    let datagram = v9(0, 1, &[definition, set(256, &records.concat())]);
    assert_eq!(Rig::new().column(&datagram, "network.bytes"), ["100", "20", "30", "-", "50", "60", "-"]);
    assert_eq!(Rig::new().column(&datagram, "netflow.connection_bytes"), ["-", "-", "-", "20", "-", "-", "40"]);
}

#[test]
fn an_empty_variable_field_does_not_end_the_set() {
    let datagram =
        ipfix(0, &[template(2, 256, &[(96, VARIABLE), (1, 4)]), set(256, b"\0\0\0\0\x01\x03ssh\0\0\0\x02\0\0")]);
    assert_eq!(Rig::new().column(&datagram, "network.application"), ["-", "ssh"]);
}

#[test]
fn uptimes_wrap_around() {
    for uptime in [500, 2_000, 60_000, u32::MAX] {
        let flow = Rig::new().send(&v5(0, uptime, 0, 1)).remove(0);
        assert_eq!(flow["_time"], (NOW_MILLIS + 250 - 1_000).to_string(), "{uptime}");
        assert_eq!(flow["event.duration"], "2000000000", "{uptime}");
    }
}

#[test]
fn ipfix_uptimes_count_from_the_announced_boot_time() {
    let mut rig = Rig::new();
    let flows = [template(2, 256, &[(22, 4), (21, 4)]), set(256, &numbers(&[(1_000, 4), (4_000, 4)]))];
    assert_eq!(rig.column(&ipfix(0, &flows), "_time"), [NOW_MILLIS.to_string()]);

    // The uptime has wrapped around once.
    let boot = NOW_MILLIS - (1 << 32) - 10_000;
    rig.send(&ipfix(1, &[set(3, &words(&[257, 2, 1, 143, 4, 160, 8])), set(257, &numbers(&[(1, 4), (boot, 8)]))]));
    assert_eq!(rig.column(&ipfix(2, &flows), "_time"), [(NOW_MILLIS - 6_000).to_string()]);
}

#[test]
fn a_wrong_clock_is_corrected_and_noted() {
    for (behind, offset) in [(60_000, None), (7_200_000, Some("-7199750")), (-7_200_000, Some("7200250"))] {
        let mut rig = Rig::new();
        rig.now = rig.now.plus_millis(behind);
        let flow = rig.send(&v5(0, 60_000, 0, 1)).remove(0);
        let exported = if offset.is_some() { rig.now.millis() } else { NOW_MILLIS as i64 + 250 };
        assert_eq!(flow["_time"], (exported - 1_000).to_string());
        assert_eq!(flow.get("netflow.clock_offset_ms").map(String::as_str), offset);
    }
}

#[test]
fn an_implausible_end_is_replaced_by_the_time_of_export() {
    let ends = numbers(&[(0, 8), (u64::MAX, 8), (NOW_MILLIS + 3_600_000, 8)]);
    let times = Rig::new().column(&ipfix(0, &[template(2, 256, &[(153, 8)]), set(256, &ends)]), "_time");
    assert_eq!(times, vec![NOW_MILLIS.to_string(); 3]);
}

#[test]
fn the_most_specific_sampling_rate_applies() {
    let mut rig = Rig::new();
    let by_sampler_and_interface = [(7, 5), (0, 5), (0, 6), (8, 6)];
    let records =
        by_sampler_and_interface.map(|(sampler, interface)| numbers(&[(sampler, 1), (interface, 2), (10, 4)]));
    let flows = v9(0, 1, &[template(0, 256, &[(48, 1), (10, 2), (1, 4)]), set(256, &records.concat())]);
    assert_eq!(rig.column(&flows, "netflow.sampling_unknown"), ["true", "-", "-", "true"]);

    let options = [
        set(1, &words(&[257, 4, 8, 1, 4, 48, 1, 50, 4, 0])),
        set(257, &numbers(&[(0, 4), (7, 1), (1_000, 4)])),
        set(1, &words(&[258, 4, 8, 2, 4, 305, 4, 306, 4, 0])),
        set(258, &numbers(&[(5, 4), (2, 4), (3, 4)])),
    ];
    assert!(rig.send(&v9(1, 1, &options)).is_empty());
    assert_eq!(rig.column(&flows, "network.bytes"), ["10000", "25", "10", "10"]);
    assert_eq!(rig.column(&flows, "netflow.sampling_unknown"), ["-", "-", "-", "true"]);
}

#[test]
fn a_rate_that_is_announced_but_missing_or_outdated_is_unknown() {
    let mut rig = Rig::new();
    let flows = ipfix(0, &[set(3, &words(&[257, 2, 1, 144, 4, 34, 4])), template(2, 256, &[(1, 1)]), set(256, &[10])]);
    assert_eq!(rig.column(&flows, "netflow.sampling_unknown"), ["true"]);
    rig.send(&ipfix(1, &[set(257, &numbers(&[(1, 4), (1_000, 4)]))]));
    assert_eq!(rig.column(&flows, "network.bytes"), ["10000"]);

    rig.now = rig.now.plus_millis(SAMPLING_RATE_MILLIS_MAX);
    rig.check();
    assert_eq!(rig.column(&flows, "network.bytes"), ["10"]);
    assert_eq!(rig.column(&flows, "netflow.sampling_unknown"), ["true"]);
}

#[test]
fn long_padding_is_no_flow_and_icmp_uses_the_field_of_its_version() {
    let records = [numbers(&[(1, 1), (8, 1), (0, 1), (58, 1), (0, 1), (128, 1)]), vec![0; 10]].concat();
    let datagram = ipfix(0, &[template(2, 256, &[(4, 1), (176, 1), (178, 1)]), set(256, &records)]);
    assert_eq!(Rig::new().column(&datagram, "icmp.type"), ["8", "128"]);
}

#[test]
fn running_totals_count_each_byte_once() {
    let vlan_start_end_total = [
        (1, 9, 8, 100),
        (2, 9, 8, 100), // another VLAN
        (1, 9, 6, 300),
        (1, 9, 7, 200), // overtaken
        (1, 9, 5, 450),
        (1, 4, 3, 500), // a later flow
        (2, 9, 2, 20),  // reset
    ];
    let ago = |seconds: u64| (NOW_MILLIS - seconds * 1_000, 8);
    let records =
        vlan_start_end_total.map(|(vlan, start, end, total)| numbers(&[(vlan, 2), ago(start), ago(end), (total, 8)]));
    let datagram = ipfix(0, &[template(2, 256, &[(58, 2), (152, 8), (153, 8), (85, 8)]), set(256, &records.concat())]);
    assert_eq!(Rig::new().column(&datagram, "network.bytes"), ["100", "100", "200", "0", "150", "500", "20"]);
    assert_eq!(
        Rig::new().column(&datagram, "netflow.counted_since_start"),
        ["true", "true", "-", "-", "-", "true", "true"]
    );
}

#[test]
fn flows_that_came_before_their_sampling_rate_are_reported_once() {
    for (rate, expected) in [(1_000, vec![ProblemKind::Unscaled(2)]), (1, Vec::new())] {
        let mut rig = Rig::new();
        rig.send(&v9(0, 1, &[template(0, 256, &[(1, 4)]), set(256, &numbers(&[(10, 4), (20, 4)]))]));
        assert_eq!(rig.check(), []);
        rig.send(&v9(1, 1, &[set(1, &words(&[257, 4, 4, 1, 4, 34, 4, 0])), set(257, &numbers(&[(0, 4), (rate, 4)]))]));
        assert_eq!(rig.check(), expected);
        assert_eq!(rig.check(), []);
    }
}
