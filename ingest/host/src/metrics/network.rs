//! Network devices, protocols and sockets.

use super::Readings;
use super::Unit::{Same, Times};

const RECEIVED: [&str; 8] = ["bytes", "packets", "errs", "drop", "fifo", "frame", "compressed", "multicast"];
const TRANSMITTED: [&str; 8] = ["bytes", "packets", "errs", "drop", "fifo", "colls", "carrier", "compressed"];

pub(super) fn devices(text: &str, out: &mut Readings) {
    for (device, values) in text.lines().filter_map(|line| line.rsplit_once(':')) {
        let mut values = values.split_whitespace();
        for (direction, columns) in [("receive", RECEIVED), ("transmit", TRANSMITTED)] {
            for (column, value) in columns.into_iter().zip(&mut values) {
                out.add_text(&format!("network_{direction}_{column}_total"), &[("device", device.trim())], value, Same);
            }
        }
    }
}

/// Parses pairs of lines: one with names, and one with values.
pub(super) fn protocols(text: &str, out: &mut Readings) {
    let mut lines = text.lines().filter_map(|line| line.split_once(": "));
    while let (Some((protocol, names)), Some((_, values))) = (lines.next(), lines.next()) {
        names.split(' ').zip(values.split(' ')).for_each(|(name, value)| counter(protocol, name, value, out));
    }
}

/// Parses lines such as `Ip6InOctets 6976`.
pub(super) fn protocols_v6(text: &str, out: &mut Readings) {
    for (key, value) in text.lines().filter_map(|line| line.split_once(char::is_whitespace)) {
        if let Some(six) = key.find('6') {
            counter(&key[..=six], &key[six + 1..], value.trim(), out);
        }
    }
}

/// Of the kernel's several hundred counters, adds those that node_exporter has by default.
fn counter(protocol: &str, name: &str, value: &str, out: &mut Readings) {
    let is_usual = match protocol {
        _ if matches!(name, "InErrors" | "InErrs") => true,
        "Ip" => name == "Forwarding",
        "Ip6" | "IpExt" => matches!(name, "InOctets" | "OutOctets"),
        "Icmp" | "Icmp6" => matches!(name, "InMsgs" | "OutMsgs"),
        "Tcp" => matches!(
            name,
            "ActiveOpens" | "PassiveOpens" | "CurrEstab" | "InSegs" | "OutSegs" | "OutRsts" | "RetransSegs"
        ),
        "TcpExt" => {
            let is_of_listeners = name.starts_with("Listen") || name.starts_with("Syncookies");
            is_of_listeners || matches!(name, "TCPSynRetrans" | "TCPTimeouts" | "TCPOFOQueue" | "TCPRcvQDrop")
        }
        "Udp" | "Udp6" => matches!(name, "InDatagrams" | "OutDatagrams" | "NoPorts" | "RcvbufErrors" | "SndbufErrors"),
        _ => false,
    };
    if is_usual {
        out.add_text(&format!("netstat_{protocol}_{name}"), &[], value, Same);
    }
}

/// Parses lines such as `TCP: inuse 1 orphan 0 mem 366`.
pub(super) fn sockets(text: &str, out: &mut Readings) {
    for (protocol, pairs) in text.lines().filter_map(|line| line.split_once(": ")) {
        let mut words = pairs.split(' ');
        while let (Some(name), Some(value)) = (words.next(), words.next()) {
            out.add_text(&format!("sockstat_{protocol}_{name}"), &[], value, Same);
            if name == "mem" {
                out.add_text(&format!("sockstat_{protocol}_mem_bytes"), &[], value, Times(out.page_bytes));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::metrics::parsed;

    #[test]
    fn a_long_counter_may_touch_the_name_of_its_device() {
        let lines =
            parsed(devices, "Inter-| Receive\n face |bytes\n  eth0:123456789 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16\n");
        assert_eq!(lines[0], "node_network_receive_bytes_total{device=eth0} 123456789");
        assert_eq!(lines[13], "node_network_transmit_colls_total{device=eth0} 14");
    }

    #[test]
    fn only_the_usual_counters_of_protocols_are_kept() {
        assert_eq!(parsed(protocols, "Tcp: RtoMin CurrEstab\nTcp: 200 4\n"), ["node_netstat_Tcp_CurrEstab{} 4"]);
        assert_eq!(parsed(protocols_v6, "Ip6InReceives \t1\nUdp6NoPorts   \t2\n"), ["node_netstat_Udp6_NoPorts{} 2"]);
    }
}
