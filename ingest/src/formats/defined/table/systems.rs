//! Formats of databases, operating systems and their management tools.

use super::{Definition, USUAL};
use crate::Severity::{Debug, Error, Fatal, Info, Trace, Warn};

pub(super) const DEFINITIONS: &[Definition] = &[
    Definition {
        name: "redis",
        has: ":",
        patterns: &[
            r"^%{INT:process.pid:int}:(?P<log.logger>signal-handler) \((?P<timestamp>[0-9]+)\) (?P<message>(?s:.*))$",
            r"^%{INT:process.pid:int}:(?P<redis.role>[XCSM]) (?P<timestamp>[0-9]+ [A-Z][a-z]+(?: [0-9]{4})? [0-9:.]+) (?P<level>[.*#-]) (?P<message>(?s:.*))$",
            r"^\[%{INT:process.pid:int}(?::(?P<redis.role>[XCSM]))?\] (?P<timestamp>[0-9]+ [A-Z][a-z]+(?: [0-9]{4})? [0-9:.]+) (?P<level>[.*#-]) (?P<message>(?s:.*))$",
        ],
        levels: &[(".", Debug), ("-", Debug), ("*", Info), ("#", Warn)],
        samples: [
            "1:M 01 Aug 2026 12:00:00.984 * Ready to accept connections",
            "1:S 01 Aug 12:00:00.984 # Connection lost",
        ],
        ..USUAL
    },
    Definition {
        name: "mongodb-text",
        has: " [",
        patterns: &[
            r"^(?P<timestamp>[0-9-]+T[0-9:.]+[0-9Z+-]+) (?P<level>[FEWID][1-5]?) (?P<log.logger>[A-Z_-]+) +\[(?P<process.thread.name>[^\]]+)\] (?P<message>(?s:.*))$",
        ],
        samples: [
            "2026-08-01T12:00:00.450-0500 I NETWORK  [initandlisten] waiting for connections",
            "2026-08-01T12:00:00.450+0000 F -        [conn11] Got signal: 11",
        ],
        ..USUAL
    },
    Definition {
        name: "mysql-error",
        has: " [",
        begins: "^[0-9]{4}-?[0-9]{2}",
        patterns: &[
            r"^(?P<timestamp>[0-9-]+(?:T| +)[0-9:.]+(?:Z|[+-][0-9:]+)?) %{INT:process.thread.id:int} \[(?P<level>[A-Za-z]+)\](?: \[(?P<event.code>MY-[0-9]+)\])?(?: \[(?P<log.logger>[A-Za-z0-9_]+)\])? (?P<message>(?s:.*))$",
        ],
        samples: [
            "2026-08-01T12:00:00.835618Z 0 [Note] [MY-012487] [InnoDB] DDL log recovery : begin",
            "2026-08-01 12:00:00 139 [Warning] Aborted connection 139 to db: 'shop'",
        ],
        ..USUAL
    },
    Definition {
        name: "mysql-slow",
        has: "# ",
        patterns: &[
            r"^# Time: (?P<timestamp>[^\n]+)\n# User@Host: (?P<user.name>[^\[\n]*)\[(?P<mysql.login>[^\]\n]+)?\] @ +(?P<source.domain>[^ \n]+)? *\[(?P<source.ip>[^\]\n]+)?\] *(?P<mysql.session>(?:[^\n]|\n#)+?)??\n# Query_time: %{NUMBER:mysql.query_time:float} +Lock_time: %{NUMBER:mysql.lock_time:float} +Rows_sent: %{INT:mysql.rows_sent:int} +Rows_examined: %{INT:mysql.rows_examined:int} *(?P<mysql.statistics>(?:[^\n]|\n#)+)?\n(?P<message>(?s:.*))$",
            r"^# User@Host: (?P<user.name>[^\[\n]*)\[(?P<mysql.login>[^\]\n]+)?\] @ +(?P<source.domain>[^ \n]+)? *\[(?P<source.ip>[^\]\n]+)?\] *(?P<mysql.session>(?:[^\n]|\n#)+?)??\n# Query_time: %{NUMBER:mysql.query_time:float} +Lock_time: %{NUMBER:mysql.lock_time:float} +Rows_sent: %{INT:mysql.rows_sent:int} +Rows_examined: %{INT:mysql.rows_examined:int} *(?P<mysql.statistics>(?:[^\n]|\n#)+)?\n(?P<message>(?:use [^\n]*\n)?(?:SET [a-z_=0-9,]*?timestamp=(?P<timestamp>[0-9]+);)?(?s:.*))$",
            r"^# Time: (?P<timestamp>[^\n]+)\n(?P<message>(?s:.*))$",
        ],
        begins: "^# (?:Time|User@Host): ",
        heading: "# Time: ",
        samples: [
            "# Time: 2026-08-01T12:00:00.678222Z\n# User@Host: shop[shop] @ localhost []  Id:     2\n# Query_time: 0.011853  Lock_time: 0.011542 Rows_sent: 268  Rows_examined: 268\nSET timestamp=1785585600;\nSELECT 1;",
            "# Time: 260801 12:00:00\n# User@Host: shop[shop] @ web [192.0.2.7]\n# Schema: shop\n# Query_time: 2.5  Lock_time: 0 Rows_sent: 1  Rows_examined: 9\n# Bytes_sent: 7\nSELECT 2;",
        ],
        ..USUAL
    },
    Definition {
        name: "postgresql",
        has: ":  ",
        logsource: &[("service.type", "postgresql")],
        patterns: &[
            r"^(?P<timestamp>[0-9-]+ [0-9:.]+(?: [A-Z0-9+-]+)?) \[%{INT:process.pid:int}(?:-%{INT:postgresql.session_line:int})?\] (?:(?:\[unknown\]|(?P<user.name>[^ @:]+))?@(?:\[unknown\]|(?P<postgresql.database>[^ @:]+))? )?(?P<level>LOG|ERROR|FATAL|PANIC|WARNING|NOTICE|INFO|DEBUG[1-5]?|DETAIL|HINT|STATEMENT|CONTEXT|QUERY):  (?P<message>(?s:.*))$",
            r"^(?P<timestamp>[0-9-]+ [0-9:.]+(?: [A-Z0-9+-]+)?):(?:(?P<source.address>[^ (]+)\(%{INT:source.port:int}\)|\[local\])?:(?:\[unknown\]|(?P<user.name>[^ @:]+))?@(?:\[unknown\]|(?P<postgresql.database>[^ @:]+))?:\[%{INT:process.pid:int}\]: ?(?P<level>LOG|ERROR|FATAL|PANIC|WARNING|NOTICE|INFO|DEBUG[1-5]?|DETAIL|HINT|STATEMENT|CONTEXT|QUERY):  (?P<message>(?s:.*))$",
            r"^(?P<timestamp>[0-9-]+ [0-9:.]+(?: [A-Z0-9+-]+)?):? ?(?:(?:(?P<postgresql.client>[0-9A-Za-z_.@-]+(?: [0-9A-Za-z_.@-]+)?) )?\[%{INT:process.pid:int}(?:-%{INT:postgresql.session_line:int})?\]:? ?)?(?:(?P<postgresql.session>[^\n]{1,200}?) ?)?(?P<level>LOG|ERROR|FATAL|PANIC|WARNING|NOTICE|INFO|DEBUG[1-5]?|DETAIL|HINT|STATEMENT|CONTEXT|QUERY):  (?P<message>(?s:.*))$",
        ],
        begins: "^[0-9]{4}-[0-9]{2}-[0-9]{2} [0-9:.]+",
        levels: &[("DETAIL", Info), ("HINT", Info), ("STATEMENT", Info), ("CONTEXT", Info), ("QUERY", Info)],
        samples: [
            "2026-08-01 12:00:00.123 UTC [21763] LOG:  connection received: host=192.0.2.7 port=5432",
            "2026-08-01 12:00:00 CEST [21763-2] ana@shop ERROR:  syntax error at or near \"FROMM\"\n\tat character 15",
        ],
        ..USUAL
    },
    Definition {
        name: "kafka",
        has: "] ",
        begins: r"^\[[0-9]{4}-[0-9]{2}-[0-9]{2} ",
        patterns: &[
            r"^\[(?P<timestamp>[0-9-]+ [0-9:,]+)\] (?P<level>[A-Z]+) (?P<message>.*) \((?P<log.logger>[a-z]+\.[0-9A-Za-z_.$]+)(?::%{INT:log.origin.file.line:int})?\)$",
            r"^\[(?P<timestamp>[0-9-]+ [0-9:,]+)\] (?P<level>[A-Z]+) (?P<message>(?s:.*?) \((?P<log.logger>[a-z]+\.[0-9A-Za-z_.$]+)(?::[0-9]+)?\)(?:\n(?s:.*))?)$",
        ],
        samples: [
            "[2026-08-01 12:00:00,123] INFO [KafkaServer id=1] started (kafka.server.KafkaServer)",
            "[2026-08-01 12:00:00,123] ERROR No leader (state.change.logger)\njava.io.IOException: gone",
        ],
        ..USUAL
    },
    Definition {
        name: "couchbase",
        has: ":",
        begins: r"^\[[a-z_]+:[a-z]+,[0-9]",
        patterns: &[
            r"^\[(?P<log.logger>[a-z_]+):(?P<level>[a-z]+),(?P<timestamp>[^,]+),(?P<couchbase.node>[^:\]]+):?(?P<couchbase.context>[^\]]+)?\](?P<message>(?s:.*))$",
        ],
        samples: [
            "[ns_server:info,2026-08-01T12:00:00.123Z,ns_1@10.0.0.1:<0.7.0>:ns_log:init:12]Started",
            "[stats:warn,2026-08-01T12:00:00.123+02:00,ns_1@db:<0.9.0>:stats:tick:3]Late\n  by 3 ticks",
        ],
        ..USUAL
    },
    Definition {
        name: "couchdb",
        has: "@",
        begins: r"^\[[a-z]+\] [0-9]{4}-",
        patterns: &[
            r"^\[(?P<level>[a-z]+)\] (?P<timestamp>[^ ]+) (?P<couchdb.node>[^ @]+@[^ ]+) (?P<process.thread.name>[^ ]+) (?:-{8}|(?P<http.request.id>[0-9a-f]+)) (?P<message>(?:[^ ]+ (?P<source.ip>[0-9]+(?:\.[0-9]+){3}|[0-9A-Fa-f]*:[0-9A-Fa-f.:]+) (?:undefined|(?P<user.name>[^ ]+)) (?P<http.request.method>[A-Z]+) (?P<url.original>[^ ]+) %{INT:http.response.status_code:int} )?(?s:.*))$",
        ],
        samples: [
            "[notice] 2026-08-01T12:00:00.5Z couchdb@db <0.7.1> 0a1b2c3d4e db:5984 192.0.2.7 ana GET /shop 200 ok 3",
            "[info] 2026-08-01T12:00:00.5Z couchdb@db <0.9.0> -------- Compaction done",
        ],
        ..USUAL
    },
    Definition {
        name: "sap-hana",
        has: "]{",
        begins: r"^\[[0-9]+\]\{",
        patterns: &[
            r"^\[%{INT:process.thread.id:int}\]\{(?:-1|(?P<saphana.connection>[0-9]+))\}\[(?:-1/-1|(?P<saphana.transaction>[0-9/-]+))\] (?P<timestamp>[0-9-]+ [0-9:.]+) (?P<level>[a-z]) (?P<log.logger>[^ ]+) +(?P<log.origin.file.name>[^ (]+)\(%{INT:log.origin.file.line:int}\) : (?P<message>(?s:.*))$",
        ],
        samples: [
            "[812]{-1}[-1/-1] 2026-08-01 12:00:00.123456 i Logger  Savepoint.cpp(00012) : done",
            "[812]{3001}[7/99] 2026-08-01 12:00:00.123456 e Memory  Pool.cpp(01200) : exhausted",
        ],
        ..USUAL
    },
    Definition {
        name: "samba",
        has: "]",
        patterns: &[
            r"^\[(?P<timestamp>[0-9/]+ [0-9:.]+), +%{INT:samba.debug_level:int}(?:, pid=%{INT:process.pid:int}[, ]*(?P<samba.context>[^\]]+)?)?\] (?P<log.origin.file.name>[^ :\n]+):%{INT:log.origin.file.line:int}\((?P<log.origin.function>[^)\n]+)\)\s*(?P<message>(?s:.*))$",
        ],
        begins: r"^\[[0-9]{4}/",
        samples: [
            "[2026/08/01 12:00:00.157839,  0] ../lib/util/become_daemon.c:124(daemon_ready)\n  STATUS=daemon 'smbd' finished starting up",
            "[2026/08/01 12:00:00,  3, pid=7, effective(0, 0), real(0, 0)] ../source3/smbd/service.c:1093(make_connection)\n  connected",
        ],
        ..USUAL
    },
    Definition {
        name: "auditd",
        has: "msg=audit(",
        patterns: &[
            r"^(?:node=(?P<host.name>[^ ]+) )?type=(?P<type>[A-Z0-9_]+) msg=audit\((?P<timestamp>[0-9.]+):%{INT:auditd.sequence:int}\): ?(?P<pairs>.*)$",
        ],
        samples: [
            "type=SYSCALL msg=audit(1785585600.891:18877199): arch=c000003e syscall=44 success=yes pid=1281 comm=\"charon\"",
            "node=web-1 type=USER_LOGIN msg=audit(1785585600.515:406): pid=1298 uid=0 msg='op=login acct=\"ana\" res=failed'",
        ],
        ..USUAL
    },
    Definition {
        name: "apt-history",
        has: "-Date: ",
        patterns: &[
            r"^Start-Date: (?P<timestamp>[0-9-]+ +[0-9:]+)\n(?:Commandline: (?P<Commandline>[^\n]*)\n)?(?:Requested-By: (?P<user.name>[^ \n]*)[^\n]*\n)?(?s:.*)$",
        ],
        begins: "^Start-Date: ",
        samples: [
            "Start-Date: 2026-08-01  12:00:00\nCommandline: apt-get install nftables\nRequested-By: ana (1001)\nInstall: nftables:amd64 (1.0.6)\nEnd-Date: 2026-08-01  12:00:04",
            "Start-Date: 2026-08-01  12:00:00\nRemove: nftables:amd64 (1.0.6)\nEnd-Date: 2026-08-01  12:00:04",
        ],
        ..USUAL
    },
    Definition {
        name: "vmkernel",
        has: "cpu",
        patterns: &[
            r"^(?P<timestamp>[0-9T:.-]+Z) (?:(?P<vmware.priority>[A-Z][a-z]\([0-9]+\)) (?P<process.name>[a-z]+): )?cpu%{INT:vmware.cpu:int}:%{INT:process.thread.id:int}(?: opID=(?P<vmware.operation>[^)]+))?\)(?:(?P<level>WARNING|ALERT|ERROR|INFO): )?(?P<message>(?s:.*))$",
        ],
        samples: [
            r"2026-08-01T12:00:00.559Z cpu7:35233)VC: 2002: Device rescan time 704 msec",
            r"2026-08-01T12:00:00.834Z Wa(180) vmkwarning: cpu0:263421 opID=a03f)WARNING: Sched: late",
        ],
        ..USUAL
    },
    Definition {
        name: "esxi",
        has: ") ",
        patterns: &[
            r"^(?P<timestamp>[0-9T:.-]+Z) (?P<level>[A-Z][a-z])\(%{INT:log.syslog.priority:int}\)(?:\[\+\])? (?P<process.name>[^ \[:]+)(?:\[%{INT:process.pid:int}\])?: (?P<message>(?s:.*))$",
        ],
        begins: r"^[0-9-]+T[0-9:.]+Z [A-Z][a-z]\([0-9]+\)",
        levels: &[
            ("In", Info),
            ("No", Info),
            ("Wa", Warn),
            ("Er", Error),
            ("Cr", Fatal),
            ("Al", Fatal),
            ("Em", Fatal),
            ("Db", Debug),
        ],
        samples: [
            r"2026-08-01T12:00:00.746Z In(14) settingsd[1001]: started",
            r"2026-08-01T12:00:00.746Z Er(11) crond: no file",
        ],
        ..USUAL
    },
    Definition {
        name: "vmware",
        has: " [Originator@",
        patterns: &[
            r"^(?P<timestamp>[^ ]+) (?P<level>[a-z]+) (?P<process.name>[^ \[]+)\[(?P<process.thread.id>[^\]]+)\] \[Originator@[0-9]+ ?(?P<pairs>(?:[^\[\]]|\[[^\]]*\])*)\] (?P<message>(?s:.*))$",
        ],
        samples: [
            r"2026-08-01T12:00:00.193Z info vpxd[45715] [Originator@6876 sub=vpxLro opID=7e12] [VpxLRO] -- BEGIN lro-8",
            r"2026-08-01T12:00:00.193+02:00 warning hostd[07879] [Originator@6876 sub=Vmomi[0]] slow",
        ],
        ..USUAL
    },
    Definition {
        name: "mysql-general",
        has: "\t",
        patterns: &[
            r"^(?P<timestamp>[0-9-]+T[0-9:.]+(?:Z|[+-][0-9:]+))\s+%{INT:process.thread.id:int} (?P<mysql.command>[A-Z][A-Za-z]+(?: [A-Za-z]+)?)(?:\t(?P<message>(?s:.*)))?$",
        ],
        begins: r"^[0-9-]+T[0-9:.]+(?:Z|[+-][0-9:]+)\t",
        samples: ["2026-08-01T12:00:00.592691Z\t   10 Query\tselect 1", "2026-08-01T12:00:00.592691Z\t   10 Quit"],
        ..USUAL
    },
    Definition {
        name: "sssd",
        has: "): [",
        patterns: &[
            r"^\((?P<timestamp>[^)]+)\): \[(?P<process.name>.+?)\] \[(?P<log.origin.function>[^\]]+)\] \((?P<level>0x[0-9a-f]+)\): (?P<message>(?s:.*))$",
        ],
        begins: r"^\([^)]+\): \[",
        levels: &[
            ("0x0010", Fatal),
            ("0x0020", Error),
            ("0x0040", Error),
            ("0x0080", Warn),
            ("0x0100", Info),
            ("0x0200", Info),
            ("0x0400", Debug),
            ("0x1000", Trace),
            ("0x2000", Trace),
            ("0x4000", Trace),
        ],
        samples: [
            r"(2026-08-01 12:00:00): [be[shop.example]] [sysdb_search_by_name] (0x0400): No such entry",
            r"(Sat Aug  1 12:00:00 2026): [sssd] [start_service] (0x0020): failed",
        ],
        ..USUAL
    },
    Definition {
        name: "windows-setup",
        has: ", ",
        patterns: &[
            r"^(?P<timestamp>[0-9-]+ [0-9:]+), (?P<level>[A-Z][a-z]+) +(?:(?P<log.logger>[A-Z][A-Za-z]+)  +)?(?P<message>(?s:.*))$",
        ],
        begins: r"^[0-9]{4}-[0-9]{2}-[0-9]{2} [0-9:]{8}, [A-Z][a-z]+ ",
        samples: [
            r"2026-08-01 12:00:00, Info                  CBS    Loaded Servicing Stack",
            r"2026-08-01 12:00:00, Warning               [0x0803e5] no files",
        ],
        ..USUAL
    },
    Definition {
        name: "windows-text",
        has: "Log Name:",
        begins: r"^(?:Event\[[0-9]+\]|Log Name: )",
        patterns: &[
            r"^(?:Event\[[0-9]+\]:?\s+)?Log Name: +(?P<Channel>[^\n]+)\s+Source: +(?P<Provider_Name>[^\n]+)\s+Date: +(?P<timestamp>[^\n]+)\s+Event ID: +%{INT:EventID:int}\s+Task(?: Category)?:? *(?P<TaskCategory>[^\n]+)?\s+Level: +(?P<level>[^\n]+)\s*(?P<windows.context>(?s:.+?))??\n *Computer: +(?P<Computer>[^\n]+)\s+Description:\s*(?P<message>(?s:.*))$",
        ],
        samples: [
            "Event[0]:\n  Log Name: System\n  Source: Disk\n  Date: 2026-08-01T12:00:00.123\n  Event ID: 7\n  Task: N/A\n  Level: Error\n  User: N/A\n  Computer: web-1\n  Description: \nA block is bad.",
            "Log Name:      Application\nSource:        Shop\nDate:          8/1/2026 12:00:00 PM\nEvent ID:      1000\nTask Category: None\nLevel:         Warning\nKeywords:      Classic\nComputer:      web-1\nDescription:\nSlow.",
        ],
        ..USUAL
    },
    Definition {
        name: "cloud-init",
        has: "]: ",
        patterns: &[
            r"^(?P<timestamp>[0-9-]+ [0-9:.,]+) - (?P<log.origin.file.name>[^ \[]+)\[(?P<level>[A-Z]+)\]: (?P<message>(?s:.*))$",
        ],
        begins: r"^[0-9]{4}-[0-9-]+ [0-9:,]+ - ",
        samples: [
            r"2026-08-01 12:00:00,123 - util.py[DEBUG]: Running command",
            "2026-08-01 12:00:00,123 - cc_ssh.py[WARNING]: no keys\nTraceback",
        ],
        ..USUAL
    },
    Definition {
        name: "apt-term",
        has: "Log started: ",
        patterns: &[r"^Log started: (?P<timestamp>[0-9-]+ +[0-9:]+)\n?(?P<message>(?s:.*))$"],
        begins: r"^Log started: ",
        samples: [
            "Log started: 2026-08-01  12:00:00\nUnpacking shop\nLog ended: 2026-08-01  12:00:04",
            r"Log started: 2026-08-01  12:00:00",
        ],
        ..USUAL
    },
    Definition {
        name: "cmtrace",
        has: "]LOG]!>",
        patterns: &[
            r#"^<!\[LOG\[(?P<message>(?s:.*?))\]LOG\]!><time="(?P<timestamp.time>[0-9:.]+)(?:(?P<timestamp.bias>[+-][0-9]+))?" date="(?P<timestamp.date>[0-9-]+)" component="(?P<log.logger>[^"]*)" context="(?P<cmtrace.context>[^"]+)?" type="(?P<level>[0-9])" thread="%{INT:process.thread.id:int}" file="(?P<log.origin.file.name>[^":]*):?(?:%{INT:log.origin.file.line:int}|(?P<cmtrace.location>[^"]+))?">$"#,
        ],
        begins: r"^<!\[LOG\[",
        levels: &[("0", Info), ("1", Info), ("2", Warn), ("3", Error)],
        samples: [
            r#"<![LOG[Policy arrived]LOG]!><time="14:00:00.123-120" date="08-01-2026" component="PolicyAgent" context="" type="1" thread="3328" file="event.cpp:715">"#,
            "<![LOG[two\nlines]LOG]!><time=\"12:00:00.123+000\" date=\"08-01-2026\" component=\"Pay\" context=\"\" type=\"3\" thread=\"7\" file=\"\">",
        ],
        ..USUAL
    },
    Definition {
        name: "ansible",
        has: " p=",
        patterns: &[
            r"^(?P<timestamp>[0-9-]+ [0-9:.,]+) p=%{INT:process.pid:int} u=(?P<user.name>[^ ]+)(?: n=(?P<log.logger>[^ ]+))?(?: (?P<level>[A-Z]+))? ?\| (?P<message>(?s:.*))$",
        ],
        samples: [
            r"2026-08-01 12:00:00,123 p=7 u=ana n=ansible INFO| TASK [ping]",
            r"2026-08-01 12:00:00,123 p=7 u=ana |  ok: [web]",
        ],
        ..USUAL
    },
    Definition {
        name: "puppet",
        has: "): ",
        patterns: &[
            r"^(?P<timestamp>[0-9-]+ [0-9:]+ [+-][0-9]{4}) (?P<log.logger>[^ (][^(]*) \((?P<level>[a-z]+)\): (?P<message>(?s:.*))$",
        ],
        samples: [
            r"2026-08-01 12:00:00 +0000 Puppet (notice): Applied catalog",
            r"2026-08-01 12:00:00 +0000 /Stage[main]/Shop (err): failed",
        ],
        ..USUAL
    },
    Definition {
        name: "icinga",
        has: "] ",
        patterns: &[r"^\[(?P<timestamp>[^\]]+)\] (?P<level>[a-z]+)/(?P<log.logger>[^ :]+): (?P<message>(?s:.*))$"],
        begins: r"^\[[0-9-]+ [0-9:]+ ",
        samples: [
            r"[2026-08-01 12:00:00 +0200] information/ConfigItem: Committing config",
            r"[2026-08-01 12:00:00 +0200] critical/ApiListener: no port",
        ],
        ..USUAL
    },
    Definition {
        name: "zabbix",
        has: ":20",
        patterns: &[r"^ *%{INT:process.pid:int}:(?P<timestamp>[0-9]{8}:[0-9]{6}\.[0-9]+) (?P<message>(?s:.*))$"],
        begins: r"^ *[0-9]+:[0-9]{8}:",
        samples: [r"  1234:20260801:120000.123 server #0 started", r"7:20260801:120000.123 slow query"],
        ..USUAL
    },
    Definition {
        name: "ceph",
        has: " ",
        patterns: &[
            r"^(?P<timestamp>[0-9-]+[ T][0-9:.]+(?:[+-][0-9]{4}|Z)?) (?P<process.thread.id>[0-9a-f]{10,16}) +(?P<level>-1|[0-9]{1,2}) (?P<message>(?s:.*))$",
        ],
        begins: r"^[0-9]{4}-[0-9-]+[ T][0-9:.]+[^ ]* [0-9a-f]{10,16} ",
        levels: &[
            ("-1", Error),
            ("0", Info),
            ("1", Info),
            ("2", Info),
            ("3", Info),
            ("4", Info),
            ("5", Debug),
            ("10", Debug),
            ("15", Trace),
            ("20", Trace),
        ],
        samples: [
            r"2026-08-01T12:00:00.123+0000 7f12a3b4c700  0 osd.0 12 crush map has features",
            r"2026-08-01 12:00:00.123 7f12a3b4c700 -1 osd.0 12 heartbeat_check: no reply",
        ],
        ..USUAL
    },
    Definition {
        name: "xorg",
        has: "] (",
        patterns: &[r"^\[ *(?P<xorg.seconds>[0-9.]+)\] \((?P<level>[^)]{2})\) (?P<message>(?s:.*))$"],
        levels: &[
            ("II", Info),
            ("EE", Error),
            ("WW", Warn),
            ("NI", Warn),
            ("!!", Info),
            ("??", Info),
            ("--", Info),
            ("**", Info),
            ("==", Info),
            ("++", Info),
        ],
        samples: [r#"[    12.345] (II) LoadModule: "glx""#, r"[  1234.567] (EE) no screens found"],
        ..USUAL
    },
];
