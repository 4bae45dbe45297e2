//! Formats of server and device messages that follow a syslog header or a log's timestamp.
//!
//! Cisco ASA's `Teardown` gets no fields, because it does not say which side is the source. In a syslog message that no
//! format covers, three or more trailing `key=value` pairs become fields.

use super::{Definition, USUAL};

pub(super) const DEFINITIONS: &[Definition] = &[
    Definition {
        name: "haproxy",
        has: "] ",
        program: "haproxy",
        patterns: &[
            r#"^(?P<source.ip>[0-9A-Fa-f.:]+):%{INT:source.port:int} \[(?P<timestamp>[^\]]+)\] (?P<haproxy.frontend>[^ ]+) (?P<haproxy.backend>[^ /]+)/(?P<haproxy.server>[^ ]+) (?P<haproxy.timers>[0-9/+-]+) %{INT:http.response.status_code:int} \+?%{INT:http.response.bytes:int} [^"]*"(?:(?P<http.request.method>[A-Z]+) (?P<url.original>[^ "]+)(?: HTTP/(?P<http.version>[0-9.]+))?|[^"]*)(?:".*)?$"#,
            r"^(?P<source.ip>[0-9A-Fa-f.:]+):%{INT:source.port:int} \[(?P<timestamp>[^\]]+)\] (?:(?P<haproxy.frontend>[^ ]+) (?P<haproxy.backend>[^ /]+)/(?P<haproxy.server>[^ ]+) (?P<haproxy.timers>[0-9/+-]+) \+?%{INT:haproxy.bytes:int} (?P<haproxy.termination_state>[A-Za-z-]{2}) .*|(?P<haproxy.listener>[^ /]+/[^ ]+): .*)$",
        ],
        samples: [
            r#"192.0.2.7:53332 [01/Aug/2026:12:00:00.143] web~ shop/node1 0/0/7/1457/1487 200 11394 - - ---- 2/1/0/0/0 0/0 {curl/8.5} {} "GET /a?b=c HTTP/1.1""#,
            r#"192.0.2.7:53332 [01/Aug/2026:12:00:00.143] web web/<NOSRV> -1/-1/-1/-1/0 400 187 - - PR-- 2/1/0/0/0 0/0 "<BADREQ>""#,
        ],
        ..USUAL
    },
    Definition {
        name: "filterlog",
        has: ",",
        program: "filterlog",
        patterns: &[
            r"^[^,]*,[^,]*,[^,]*,(?P<rule.id>[^,]*),(?P<observer.ingress.interface.name>[^,]*),(?P<event.reason>[^,]*),(?P<event.action>[^,]*),(?P<network.direction>[^,]*),4,(?:[^,]*,){6}[0-9]+,(?P<network.transport>[^,]*),[0-9]+,(?P<source.ip>[^,]*),(?P<destination.ip>[^,]*)(?:,%{INT:source.port:int},%{INT:destination.port:int})?(?:,.*)?$",
            r"^[^,]*,[^,]*,[^,]*,(?P<rule.id>[^,]*),(?P<observer.ingress.interface.name>[^,]*),(?P<event.reason>[^,]*),(?P<event.action>[^,]*),(?P<network.direction>[^,]*),6,(?:[^,]*,){3}(?P<network.transport>[^,]*),[0-9]+,[0-9]+,(?P<source.ip>[^,]*),(?P<destination.ip>[^,]*)(?:,%{INT:source.port:int},%{INT:destination.port:int})?(?:,.*)?$",
        ],
        samples: [
            "5,,,1000000103,igb0,match,block,in,4,0x0,,64,12345,0,none,6,tcp,60,192.0.2.7,10.0.0.1,43998,3389,0,S,1,,65535,,mss",
            "5,,,1000000103,igb0,match,pass,out,6,0x00,0x00000,64,udp,17,72,2001:db8::7,2001:db8::1,51344,53,52",
        ],
        ..USUAL
    },
    Definition {
        name: "netfilter",
        has: " PROTO=",
        own_file: true,
        patterns: &[
            r"IN=(?P<observer.ingress.interface.name>[^ ]+)? (?:OUT=(?P<observer.egress.interface.name>[^ ]+)? )?.*?SRC=(?P<source.ip>[^ ]+) DST=(?P<destination.ip>[^ ]+) .*?PROTO=(?P<network.transport>[^ ]+)(?: SPT=%{INT:source.port:int} DPT=%{INT:destination.port:int})?",
        ],
        samples: [
            "[31809412.513897] [UFW BLOCK] IN=eth0 OUT= MAC=40:40 SRC=192.0.2.7 DST=10.0.0.1 LEN=44 TTL=29 PROTO=TCP SPT=43998 DPT=3389 WINDOW=3072 SYN URGP=0",
            "dropped: IN= OUT=eth1 SRC=10.0.0.1 DST=192.0.2.7 LEN=84 TTL=64 DF PROTO=ICMP TYPE=8 CODE=0",
        ],
        ..USUAL
    },
    Definition {
        name: "paloalto",
        has: ",TRAFFIC,",
        patterns: &[
            r"^[^,]*,(?P<timestamp>[^,]*),(?P<observer.serial_number>[^,]*),TRAFFIC,(?P<panw.subtype>[^,]*),[^,]*,[^,]*,(?P<source.ip>[^,]*),(?P<destination.ip>[^,]*),(?P<source.nat.ip>[^,]*),(?P<destination.nat.ip>[^,]*),(?P<rule.name>[^,]*),(?P<source.user.name>[^,]+)?,(?P<destination.user.name>[^,]+)?,(?P<network.application>[^,]*),[^,]*,(?P<observer.ingress.zone>[^,]*),(?P<observer.egress.zone>[^,]*),(?:[^,]*,){6}%{INT:source.port:int},%{INT:destination.port:int},(?:[^,]*,){3}(?P<network.transport>[^,]*),(?P<event.action>[^,]*),%{INT:network.bytes:int},(?P<timestamp.columns>.*)$",
        ],
        samples: [
            "1,2026/08/01 12:00:00,007200001056,TRAFFIC,end,1210,2026/08/01 12:00:00,192.0.2.7,10.0.0.1,0.0.0.0,0.0.0.0,allow-all,,,ssl,vsys1,trust,untrust,eth1,eth2,panorama,2026/08/01 12:00:00,36459,1,39681,443,0,0,0x0,tcp,allow,43135,24629,18506,189",
            ",2026/08/01 12:00:00,007200001056,TRAFFIC,deny,1210,2026/08/01 12:00:00,192.0.2.7,10.0.0.1,0.0.0.0,0.0.0.0,block,corp\\ana,,quic,vsys1,trust,untrust,eth1,eth2,panorama,2026/08/01 12:00:00,36459,1,39681,443,0,0,0x0,udp,deny,78,78,0,1",
        ],
        ..USUAL
    },
    Definition {
        name: "paloalto-threat",
        has: ",THREAT,",
        patterns: &[
            r#"^[^,]*,(?P<timestamp>[^,]*),(?P<observer.serial_number>[^,]*),THREAT,(?P<panw.subtype>[^,]*),[^,]*,[^,]*,(?P<source.ip>[^,]*),(?P<destination.ip>[^,]*),(?P<source.nat.ip>[^,]*),(?P<destination.nat.ip>[^,]*),(?P<rule.name>[^,]*),(?P<source.user.name>[^,]+)?,(?P<destination.user.name>[^,]+)?,(?P<network.application>[^,]*),[^,]*,(?P<observer.ingress.zone>[^,]*),(?P<observer.egress.zone>[^,]*),(?:[^,]*,){6}%{INT:source.port:int},%{INT:destination.port:int},(?:[^,]*,){3}(?P<network.transport>[^,]*),(?P<event.action>[^,]*),(?:"(?P<panw.target>[^"]*)"|[^,]*),(?P<panw.threat>[^,]*),(?P<panw.category>[^,]*),(?P<panw.severity>[^,]*),(?P<timestamp.columns>.*)$"#,
        ],
        samples: [
            r#"1,2026/08/01 12:00:00,0072,THREAT,url,1,2026/08/01 12:00:00,192.0.2.7,10.0.0.1,0.0.0.0,0.0.0.0,web,,,ssl,vsys1,lan,wan,eth1,eth2,all,2026/08/01 12:00:00,7,1,5100,443,0,0,0x0,tcp,alert,"shop.example/a,b",(9999),shopping,low,client-to-server"#,
            "1,2026/08/01 12:00:00,0072,THREAT,scan,1,2026/08/01 12:00:00,192.0.2.7,10.0.0.1,0.0.0.0,0.0.0.0,edge,,,ssh,vsys1,wan,lan,eth2,eth1,all,2026/08/01 12:00:00,8,1,5100,22,0,0,0x0,tcp,drop,,Sweep(8002),any,medium,client-to-server",
        ],
        ..USUAL
    },
    Definition {
        name: "paloalto-system",
        has: ",SYSTEM,",
        patterns: &[
            r#"^[^,]*,(?P<timestamp>[^,]*),(?P<observer.serial_number>[^,]*),SYSTEM,(?P<panw.subtype>[^,]*),(?:[^,]*,){3}(?P<event.action>[^,]*),(?:[^,]*,){4}(?P<panw.severity>[^,]*),(?:"(?P<panw.description>[^"]*)")?(?P<timestamp.columns>.*)$"#,
        ],
        samples: [
            r#"1,2026/08/01 12:00:00,0072,SYSTEM,auth,1,2026/08/01 12:00:00,,auth-fail,admins,0,0,general,medium,"ana, from 192.0.2.7",7,0x0"#,
            "1,2026/08/01 12:00:00,0072,SYSTEM,ha,1,2026/08/01 12:00:00,,state-change,,0,0,general,high,Passive,8,0x0",
        ],
        ..USUAL
    },
    Definition {
        name: "cisco-asa",
        has: "%",
        begins: "^%(?:ASA|FTD|PIX|FWSM)-",
        patterns: &[
            r"^%(?:ASA|FTD|PIX|FWSM)-(?:session-)?[0-7]-[0-9]+: (?P<event.action>Built) (?P<network.direction>inbound) (?P<network.transport>[A-Za-z0-9]+) connection [0-9]+ for [^ :]+:(?P<source.ip>[0-9]+(?:\.[0-9]+){3}|[0-9A-Fa-f]*:[0-9A-Fa-f.:]+)(?:/%{INT:source.port:int})? .*?to [^ :]+:(?P<destination.ip>[0-9]+(?:\.[0-9]+){3}|[0-9A-Fa-f]*:[0-9A-Fa-f.:]+)(?:/%{INT:destination.port:int})?",
            r"^%(?:ASA|FTD|PIX|FWSM)-(?:session-)?[0-7]-[0-9]+: (?P<event.action>Built) (?P<network.direction>outbound) (?P<network.transport>[A-Za-z0-9]+) connection [0-9]+ for [^ :]+:(?P<destination.ip>[0-9]+(?:\.[0-9]+){3}|[0-9A-Fa-f]*:[0-9A-Fa-f.:]+)(?:/%{INT:destination.port:int})? .*?to [^ :]+:(?P<source.ip>[0-9]+(?:\.[0-9]+){3}|[0-9A-Fa-f]*:[0-9A-Fa-f.:]+)(?:/%{INT:source.port:int})?",
            r"^%(?:ASA|FTD|PIX|FWSM)-(?:session-)?[0-7]-[0-9]+: (?P<event.action>Deny) (?:inbound )?(?P<network.transport>[A-Za-z0-9]+) src [^ :]+:(?P<source.ip>[0-9]+(?:\.[0-9]+){3}|[0-9A-Fa-f]*:[0-9A-Fa-f.:]+)(?:/%{INT:source.port:int})?[^ ]* dst [^ :]+:(?P<destination.ip>[0-9]+(?:\.[0-9]+){3}|[0-9A-Fa-f]*:[0-9A-Fa-f.:]+)(?:/%{INT:destination.port:int})?",
            r"^%(?:ASA|FTD|PIX|FWSM)-(?:session-)?[0-7]-[0-9]+: access-list (?P<rule.name>[^ ]+) (?P<event.action>[a-z-]+) (?P<network.transport>[A-Za-z0-9]+) [^ /]+/(?P<source.ip>[0-9]+(?:\.[0-9]+){3}|[0-9A-Fa-f]*:[0-9A-Fa-f.:]+)\(%{INT:source.port:int}\)[^ ]* -> [^ /]+/(?P<destination.ip>[0-9]+(?:\.[0-9]+){3}|[0-9A-Fa-f]*:[0-9A-Fa-f.:]+)\(%{INT:destination.port:int}",
            r"^%(?:ASA|FTD|PIX|FWSM)-(?:session-)?[0-7]-[0-9]+: .*? from (?P<source.ip>[0-9]+(?:\.[0-9]+){3}|[0-9A-Fa-f]*:[0-9A-Fa-f.:]+)/%{INT:source.port:int} to (?:[g-z][^ :]*:)?(?P<destination.ip>[0-9]+(?:\.[0-9]+){3}|[0-9A-Fa-f]*:[0-9A-Fa-f.:]+)/%{INT:destination.port:int}",
            r"^%[A-Z]+-[0-7]-43000[1-5]: .*?SrcIP: (?P<source.ip>[0-9]+(?:\.[0-9]+){3}|[0-9A-Fa-f]*:[0-9A-Fa-f.:]+), DstIP: (?P<destination.ip>[0-9]+(?:\.[0-9]+){3}|[0-9A-Fa-f]*:[0-9A-Fa-f.:]+)(?:, SrcPort: %{INT:source.port:int}, DstPort: %{INT:destination.port:int})?(?:, Protocol: (?P<network.transport>[a-z0-9]+))?",
        ],
        samples: [
            "%ASA-6-302013: Built outbound TCP connection 7 for wan:192.0.2.7/443 (192.0.2.7/443) to lan:10.0.0.1/5100 (10.0.0.1/5100)",
            "%ASA-4-106023: Deny udp src wan:192.0.2.7/5100 dst lan:10.0.0.1/53 by access-group edge",
        ],
        ..USUAL
    },
    Definition {
        name: "cisco-acl",
        has: "ACCESSLOG",
        patterns: &[
            r"^%[A-Z0-9_-]+ACCESSLOG[A-Z]*: .*?list (?P<rule.name>[^ ]+) (?P<event.action>denied|permitted) (?P<network.transport>[a-z0-9]+) (?P<source.ip>[0-9]+(?:\.[0-9]+){3}|[0-9A-Fa-f]*:[0-9A-Fa-f.:]+)(?:\(%{INT:source.port:int}\))? (?:\([^)]*\) )?-> (?P<destination.ip>[0-9]+(?:\.[0-9]+){3}|[0-9A-Fa-f]*:[0-9A-Fa-f.:]+)(?:\(%{INT:destination.port:int}\))?",
        ],
        samples: [
            "%SEC-6-IPACCESSLOGP: list 101 denied tcp 192.0.2.7(5100) -> 10.0.0.1(22), 1 packet",
            "%SEC-6-IPACCESSLOGDP: list edge permitted icmp 192.0.2.7 -> 10.0.0.1 (8/0), 3 packets",
        ],
        ..USUAL
    },
    Definition {
        name: "juniper-flow",
        has: "RT_FLOW_SESSION_",
        patterns: &[
            r"RT_FLOW_SESSION_[A-Z_]+: session (?P<event.action>created|closed|denied) (?:(?P<event.reason>[^:/]+): )?(?P<source.ip>[0-9]+(?:\.[0-9]+){3}|[0-9A-Fa-f]*:[0-9A-Fa-f.:]+)/%{INT:source.port:int}->(?P<destination.ip>[0-9]+(?:\.[0-9]+){3}|[0-9A-Fa-f]*:[0-9A-Fa-f.:]+)/%{INT:destination.port:int}",
        ],
        samples: [
            "RT_FLOW_SESSION_CREATE: session created 192.0.2.7/5100->10.0.0.1/443 junos-https",
            "RT_FLOW_SESSION_CLOSE: session closed idle Timeout: 192.0.2.7/5100->10.0.0.1/53 junos-dns-udp",
        ],
        ..USUAL
    },
    Definition {
        name: "postfix",
        has: " ",
        program: "postfix",
        patterns: &[
            r"^(?P<postfix.queue_id>[0-9A-Za-z]{6,}): to=<(?P<email.to.address>[^>]*)>, (?:orig_to=<[^>]*>, )?relay=(?P<postfix.relay>[^,]+), .*?dsn=(?P<postfix.dsn>[0-9.]+), status=(?P<postfix.status>[a-z]+)",
            r"^(?P<postfix.queue_id>[0-9A-Za-z]{6,}): from=<(?P<email.from.address>[^>]+)?>, size=%{INT:postfix.size:int}",
            r"^(?:(?:dis)?connect from |lost connection after [A-Z-]+ from |warning: |[0-9A-Za-z]+: (?P<event.action>reject): [A-Z-]+ from |(?P<postfix.queue_id>[0-9A-Za-z]{6,}): client=)(?:unknown|(?P<source.domain>[^ \[]+))\[(?P<source.ip>[0-9]+(?:\.[0-9]+){3}|[0-9A-Fa-f]*:[0-9A-Fa-f.:]+)\](?:.*? from=<(?P<email.from.address>[^>]+)?> to=<(?P<email.to.address>[^>]*)>)?",
            r"^(?P<postfix.queue_id>[0-9A-Za-z]{6,}): (?:removed$|message-id=<(?P<email.message_id>[^>]+)>)",
        ],
        samples: [
            "connect from mx.shop.example[192.0.2.7]",
            "4A1B2C3D: to=<ana@shop.example>, relay=none, delay=3, dsn=4.4.1, status=deferred (timed out)",
        ],
        ..USUAL
    },
    Definition {
        name: "dovecot",
        has: " rip=",
        program: "dovecot imap pop3",
        own_file: true,
        patterns: &[
            r"^(?:(?P<network.protocol>[a-z0-9]+)-login: )?.*?user=<(?P<user.name>[^>]+)?>, (?:method=(?P<dovecot.method>[^,]+), )?rip=(?P<source.ip>[0-9]+(?:\.[0-9]+){3}|[0-9A-Fa-f]*:[0-9A-Fa-f.:]+), lip=(?P<destination.ip>[0-9]+(?:\.[0-9]+){3}|[0-9A-Fa-f]*:[0-9A-Fa-f.:]+)",
        ],
        samples: [
            "imap-login: Login: user=<ana>, method=PLAIN, rip=192.0.2.7, lip=10.0.0.1, TLS",
            "pop3-login: Disconnected: user=<>, rip=2001:db8::7, lip=2001:db8::1",
        ],
        ..USUAL
    },
    Definition {
        name: "dnsmasq",
        has: ".",
        program: "dnsmasq",
        patterns: &[
            r"^(?:[0-9]+ [^ ]+ )?(?P<event.action>query)\[(?P<dns.question.type>[^\]]+)\] (?P<dns.question.name>[^ ]+) from (?P<source.ip>[0-9]+(?:\.[0-9]+){3}|[0-9A-Fa-f]*:[0-9A-Fa-f.:]+)$",
            r"^(?:[0-9]+ [^ ]+ )?(?P<event.action>forwarded) (?P<dns.question.name>[^ ]+) to (?P<destination.ip>[0-9]+(?:\.[0-9]+){3}|[0-9A-Fa-f]*:[0-9A-Fa-f.:]+)",
            r"^(?:[0-9]+ [^ ]+ )?(?P<event.action>reply|cached) (?P<dns.question.name>[^ ]+) is (?P<dns.answers.data>[^ ]+)$",
        ],
        samples: ["query[AAAA] shop.example from 192.0.2.7", "cached shop.example is 10.0.0.1"],
        ..USUAL
    },
    Definition {
        name: "dhcpd",
        has: "DHCP",
        program: "dhcpd",
        patterns: &[
            r"^(?P<event.action>DHCP[A-Z]+) (?:(?:on|for|of) (?P<client.ip>[0-9.]+) (?:\([0-9.]+\) )?)?(?:from|to) (?P<client.mac>[0-9a-f:]{17}) (?:\((?P<client.domain>[^)]+)\) )?via (?P<dhcpd.via>[^ :]+)",
        ],
        samples: [
            "DHCPACK on 10.0.0.7 to 02:00:00:00:00:07 (till-3) via eth0",
            "DHCPDISCOVER from 02:00:00:00:00:07 via 10.0.0.1",
        ],
        ..USUAL
    },
    Definition {
        name: "openvpn",
        has: ":",
        program: "openvpn ovpn",
        own_file: true,
        patterns: &[
            r"^(?:us=[0-9]+ )?(?P<source.ip>[0-9.]{7,15}):%{INT:source.port:int} \[(?P<user.name>[^\]]+)\] Peer Connection",
            r"^(?:us=[0-9]+ )?(?:(?P<user.name>[^ /]+)/)?(?P<source.ip>[0-9.]{7,15}):%{INT:source.port:int} (?:TLS|VERIFY|MULTI|PUSH|SENT CONTROL|SIG[A-Z]+|peer info|(?:Incoming |Outgoing )?(?:Data|Control) Channel)",
        ],
        samples: [
            "192.0.2.7:5100 [ana] Peer Connection Initiated with [AF_INET]192.0.2.7:5100",
            "ana/192.0.2.7:5100 TLS: soft reset",
        ],
        ..USUAL
    },
    Definition {
        name: "bind",
        has: "client ",
        program: "named",
        own_file: true,
        patterns: &[
            r"^(?:[a-z-]+: ){0,2}client (?:@0x[0-9a-f]+ )?(?P<source.ip>[0-9]+(?:\.[0-9]+){3}|[0-9A-Fa-f]*:[0-9A-Fa-f.:]+)#%{INT:source.port:int}(?: \((?P<dns.question.name>[^)]+)\))?: (?:(?:view [^ ]+: )?query: [^ ]+ (?P<dns.question.class>[A-Z]+) (?P<dns.question.type>[A-Z0-9]+))?",
        ],
        samples: [
            "client @0x7f64 192.0.2.7#5100 (shop.example): query: shop.example IN A + (10.0.0.1)",
            "client 192.0.2.7#5100: zone transfer denied",
        ],
        ..USUAL
    },
    Definition {
        name: "unbound",
        has: " IN",
        program: "unbound",
        patterns: &[
            r"^\[[0-9:a-f]+\] (?:info|query|reply): (?P<source.ip>[0-9A-Fa-f.:]+) (?P<dns.question.name>[^ ]*[^ .])\.? (?P<dns.question.type>[A-Z0-9]+) (?P<dns.question.class>IN)",
        ],
        samples: ["[7:0] info: 192.0.2.7 shop.example. A IN", "[7:1] reply: ::1 shop.example. MX IN NOERROR 0.01 0 45"],
        ..USUAL
    },
    Definition {
        name: "squid-syslog",
        has: "/",
        program: "squid (squid",
        patterns: &[super::network::SQUID],
        samples: [
            "1785585600.899 81 192.0.2.7 TCP_TUNNEL/200 6256 CONNECT shop.example:443 ana HIER_DIRECT/198.51.100.4 -",
            "1785585600.899 3 192.0.2.7 TCP_MEM_HIT/200 2014 GET http://shop.example/a.txt - HIER_NONE/- text/plain",
        ],
        ..USUAL
    },
    Definition {
        name: "exim",
        has: "-",
        program: "exim",
        own_file: true,
        patterns: &[
            r"^(?P<exim.message_id>[0-9A-Za-z]{6}-[0-9A-Za-z]{6,11}-[0-9A-Za-z]{2,4}) <= (?:<>|(?P<email.from.address>[^ ]+))(?:(?: R=[^ ]+)? H=[^\[=]*\[(?P<source.ip>[0-9]+(?:\.[0-9]+){3}|[0-9A-Fa-f]*:[0-9A-Fa-f.:]+)\])?",
            r"^(?P<exim.message_id>[0-9A-Za-z]{6}-[0-9A-Za-z]{6,11}-[0-9A-Za-z]{2,4}) (?:(?:=>|->|==|\*\*) (?P<email.to.address>[^ :]+))?",
        ],
        samples: [
            "1aBcDe-000123-Xy <= ana@shop.example H=mx.shop.example [192.0.2.7] P=esmtp S=812",
            "1aBcDe-000123-Xy => ben@shop.example R=dnslookup T=remote_smtp",
        ],
        ..USUAL
    },
    Definition {
        name: "http-request",
        has: " HTTP/",
        program: "uvicorn",
        own_file: true,
        patterns: &[
            r#"^(?:(?P<source.ip>[0-9]+(?:\.[0-9]+){3})(?::%{INT:source.port:int})? [^"]*)?"(?P<http.request.method>[A-Z]+) (?P<url.original>[^" ]+) HTTP/(?P<http.version>[0-9.]+)" %{INT:http.response.status_code:int}"#,
        ],
        samples: [r#"192.0.2.7:5100 - "GET /a?b=c HTTP/1.1" 200 OK"#, r#""POST /pay HTTP/1.1" 302 0"#],
        ..USUAL
    },
    Definition {
        name: "mikrotik",
        has: ",",
        begins: "^(?:[a-z0-9-]+,)+(?:debug|info|warning|error|critical) ",
        patterns: &[
            r"^(?P<mikrotik.topics>(?:[a-z0-9-]+,)+(?P<level>debug|info|warning|error|critical)) (?:.*?, proto (?P<network.transport>[A-Za-z0-9]+)(?: \([^)]*\))?, (?P<source.ip>[0-9.]+|\[[^\]]+\])(?::%{INT:source.port:int})?->(?P<destination.ip>[0-9.]+|\[[^\]]+\])(?::%{INT:destination.port:int})?)?.*$",
        ],
        samples: [
            "firewall,info forward: in:ether1 out:bridge, src-mac 26:5a:4c:57:6e:cc, proto TCP (SYN), 192.0.2.7:62583->10.0.0.1:8000, len 64",
            "system,error,critical login failure for user admin from 192.0.2.7 via ssh",
        ],
        ..USUAL
    },
];
