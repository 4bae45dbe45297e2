//! Formats of logging libraries, frameworks, application servers and process managers.

use super::{Definition, USUAL};
use crate::Severity::{Debug, Error, Fatal, Info, Trace, Warn};

pub(super) const DEFINITIONS: &[Definition] = &[
    Definition {
        name: "glog",
        has: "] ",
        patterns: &[
            r"^(?P<level>[IWEF])(?P<timestamp>(?:[0-9]{4}|[0-9]{6}|[0-9]{8}) [0-9:.]+) +%{INT:process.thread.id:int} (?P<log.origin.file.name>[^ :\]]+):%{INT:log.origin.file.line:int}\] ?(?P<message>(?s:.*))$",
        ],
        begins: r"^[IWEF][0-9]{4,8} [0-9]",
        samples: [
            "I0801 12:00:00.597069       1 controller.go:169] \"Synced\" pod=\"shop/web\" took=\"3ms\"",
            "E20260801 12:00:00.597069 23 queue.cc:7] disk full",
        ],
        ..USUAL
    },
    Definition {
        name: "chromium",
        has: "] ",
        patterns: &[
            r"^\[(?:%{INT:process.pid:int}:)?(?:%{INT:process.thread.id:int}:)?(?P<timestamp.date>[0-9]{4})/(?P<timestamp.time>[0-9]{6}(?:\.[0-9]+)?):(?P<level>[A-Z]+[0-9]?):(?P<log.origin.file.name>[^ :(\]]+)[(:]%{INT:log.origin.file.line:int}\)?\] (?P<message>(?s:.*))$",
        ],
        levels: &[("VERBOSE1", Debug), ("VERBOSE2", Trace), ("VERBOSE3", Trace)],
        samples: [
            "[412:77:0801/120000.123456:ERROR:gpu_init.cc(12)] no device",
            "[0801/120000.123:WARNING:net/socket.cc:7] slow",
        ],
        ..USUAL
    },
    Definition {
        name: "logcat",
        has: ": ",
        patterns: &[
            r"^(?P<timestamp>(?:[0-9]{4}-)?[0-9]{2}-[0-9]{2} [0-9:.]+) +(?:(?P<user.id>[0-9A-Za-z_]+) +)?%{INT:process.pid:int} +%{INT:process.thread.id:int} (?P<level>[VDIWEFA]) (?:(?P<log.logger>[^: ]+)? *: )?(?P<message>(?s:.*))$",
            r"^(?:(?P<timestamp>(?:[0-9]{4}-)?[0-9]{2}-[0-9]{2} [0-9:.]+):? )?(?P<level>[VDIWEFA])/(?P<log.logger>[^(]*[^( ]) *\( *%{INT:process.pid:int}\): ?(?P<message>(?s:.*))$",
            r"^(?P<timestamp>[0-9-]+ [0-9:.]+) +%{INT:process.pid:int}-%{INT:process.thread.id:int}/(?:\?|(?P<process.name>[^ ]+)) (?P<level>[VDIWEFA])/(?P<log.logger>[^:]+): ?(?P<message>(?s:.*))$",
        ],
        levels: &[("A", Fatal)],
        samples: [
            "08-01 12:00:00.509  1000 23402 23410 V CameraSession: capture 102",
            "08-01 12:00:00.808  1047  1116 E Queue   : invalid",
        ],
        ..USUAL
    },
    Definition {
        name: "ruby-logger",
        has: " -- ",
        patterns: &[
            r"^(?P<level>[DIWEFAU]), \[(?P<timestamp>[0-9T:. -]+) #%{INT:process.pid:int}\] +[A-Z]+ -- (?P<log.logger>[^:\n]+)?: ?(?P<message>(?s:.*))$",
        ],
        begins: r"^[DIWEFAU], \[[0-9]{4}-",
        levels: &[("A", Info), ("U", Info)],
        samples: [
            "I, [2026-08-01T12:00:00.541000 #19020]  INFO -- : Started GET \"/\"",
            "F, [2026-08-01T12:00:00.645000 #19020] FATAL -- shop: \nRuntimeError (no money):",
        ],
        ..USUAL
    },
    Definition {
        name: "monolog",
        has: "] ",
        patterns: &[
            r"^\[(?P<timestamp>[0-9][^\]]+)\] (?P<log.logger>[0-9A-Za-z_-]+)\.(?P<level>[A-Z]+): (?P<message>(?s:.*))$",
        ],
        begins: r"^\[[0-9]{4}-[0-9]{2}-[0-9]{2}[ T]",
        samples: [
            "[2026-08-01 12:00:00] production.ERROR: No money {\"exception\":\"[object] (RuntimeException)\n[stacktrace]\n#0 {main}\n\"}",
            "[2026-08-01T12:00:00.123456+00:00] app.INFO: Order shown {\"id\":7} []",
        ],
        ..USUAL
    },
    Definition {
        name: "loguru",
        has: " | ",
        patterns: &[
            r"^(?P<timestamp>[0-9-]+ [0-9:.]+(?: [+-][0-9:]+)?) \| (?P<level>[A-Z]+) +\| (?P<log.logger>[^ :|]+):(?P<log.origin.function>[^ :|]+):%{INT:log.origin.file.line:int} - (?P<message>(?s:.*))$",
        ],
        begins: "^[0-9]{4}-[0-9]{2}-[0-9]{2} [0-9]",
        samples: [
            "2026-08-01 12:00:00.848 | DEBUG    | __main__:main:8 - Reading configuration",
            "2026-08-01 12:00:00.848 +02:00 | ERROR    | shop.pay:<module>:6 - Charging failed\nTraceback (most recent call last):\n",
        ],
        ..USUAL
    },
    Definition {
        name: "django",
        has: " ",
        patterns: &[
            r"^(?P<level>[A-Z]+) (?P<timestamp>[0-9]{4}-[0-9-]+ [0-9:,]+) (?P<log.logger>[0-9A-Za-z_.]+) %{INT:process.pid:int} %{INT:process.thread.id:int} (?P<message>(?s:.*))$",
        ],
        begins: "^[A-Z]+ [0-9]{4}-",
        samples: [
            "INFO 2026-08-01 12:00:00,532 views 9286 140511994022784 order 17 shown",
            "ERROR 2026-08-01 12:00:00,542 log 9286 140511994022784 Internal Server Error: /boom/\nTraceback (most recent call last):",
        ],
        ..USUAL
    },
    Definition {
        name: "php",
        has: "] PHP ",
        patterns: &[
            r"^\[(?P<timestamp>[0-9][^\]]+)\] (?:PHP (?P<level>[A-Z][a-z]+(?: [a-z]+){0,2}): +)?(?P<message>(?s:.*))$",
        ],
        begins: r"^\[[0-9]{2}-[A-Z][a-z]{2}-[0-9]{4} ",
        levels: &[
            ("Fatal error", Fatal),
            ("Recoverable fatal error", Error),
            ("Parse error", Error),
            ("Core error", Error),
            ("Compile error", Error),
            ("Core warning", Warn),
            ("Deprecated", Warn),
        ],
        samples: [
            "[01-Aug-2026 12:00:00 Europe/Berlin] PHP Warning:  Undefined variable $x in /srv/e.php on line 3",
            "[01-Aug-2026 12:00:00 UTC] PHP Fatal error:  Uncaught RuntimeException: x\nStack trace:\n#0 {main}\n  thrown in /srv/e.php on line 6",
        ],
        ..USUAL
    },
    Definition {
        name: "celery",
        has: ": ",
        patterns: &[
            r"^\[(?P<timestamp>[0-9-]+ [0-9:,]+): (?P<level>[A-Z]+)/(?P<process.thread.name>[^\]]+)\] (?P<message>(?s:.*))$",
        ],
        begins: r"^\[[0-9]{4}-",
        samples: [
            "[2026-08-01 12:00:00,123: INFO/MainProcess] Connected to redis://localhost",
            "[2026-08-01 12:00:00,123: ERROR/ForkPoolWorker-1] Task failed\nTraceback (most recent call last):",
        ],
        ..USUAL
    },
    Definition {
        name: "nestjs",
        has: "[Nest] ",
        patterns: &[
            r"^\[Nest\] %{INT:process.pid:int} +- (?P<timestamp>[0-9/.]+, [0-9:]+(?: [AP]M)?) +(?P<level>[A-Z]+) (?:\[(?P<log.logger>[^\]]+)\] )?(?P<message>(?s:.*))$",
        ],
        samples: [
            r"[Nest] 7  - 08/01/2026, 12:00:00 PM     LOG [NestFactory] Starting",
            r"[Nest] 7  - 08/01/2026, 12:00:00 PM   ERROR No money",
        ],
        ..USUAL
    },
    Definition {
        name: "erlang-report",
        has: " REPORT==== ",
        patterns: &[r"^=(?P<level>[A-Z]+) REPORT==== (?P<timestamp>[^\n]+?) ===\n?(?P<message>(?s:.*))$"],
        begins: r"^=[A-Z]+ REPORT====",
        levels: &[("CRASH", Error), ("SUPERVISOR", Error), ("PROGRESS", Info)],
        samples: [
            "=INFO REPORT==== 1-Aug-2026::12:00:00 ===\nstarted",
            "=CRASH REPORT==== 2026-08-01 12:00:00 ===\n  crasher: <0.7.0>",
        ],
        ..USUAL
    },
    Definition {
        name: "java-wrapper",
        has: " | ",
        patterns: &[
            r"^(?P<level>[A-Z]+) +\| (?P<process.thread.name>[^|]+?) *\| (?P<timestamp>[0-9/]+ [0-9:.]+) \| (?P<message>(?s:.*))$",
        ],
        begins: r"^[A-Z]+ +\| [a-z][^|]*\| [0-9]{4}/",
        levels: &[("STATUS", Info), ("ADVICE", Info)],
        samples: [
            r"INFO   | jvm 1    | 2026/08/01 12:00:00 | Starting",
            r"STATUS | wrapper  | 2026/08/01 12:00:00 | --> Wrapper Started as Daemon",
        ],
        ..USUAL
    },
    Definition {
        name: "docker-compose",
        has: " | ",
        patterns: &[r"^(?P<container.name>[^ |]+) +\| (?P<line>(?s:.*))$"],
        begins: r"^[A-Za-z0-9][A-Za-z0-9._-]*(?:[-_][0-9]+ +| {2,})\| ",
        samples: [
            r"web-1  | 2026-08-01 12:00:00 INFO started",
            r#"shop_db_1  | {"time":"2026-08-01T12:00:00Z","msg":"ready"}"#,
        ],
        ..USUAL
    },
    Definition {
        name: "kubectl",
        has: "[pod/",
        patterns: &[r"^\[pod/(?P<kubernetes.pod.name>[^/\]]+)/(?P<container.name>[^\]]+)\] (?P<line>(?s:.*))$"],
        begins: r"^\[pod/",
        samples: [
            r"[pod/shop-7f/web] 2026-08-01T12:00:00Z INFO started",
            r#"[pod/shop-7f/web] {"ts":"2026-08-01T12:00:00Z","msg":"ready"}"#,
        ],
        ..USUAL
    },
    Definition {
        name: "pm2",
        has: " | ",
        patterns: &[r"^%{INT:pm2.id:int}\|(?P<service.name>[^ |]+) *\| (?P<line>(?s:.*))$"],
        begins: r"^[0-9]+\|[^ |]+ *\| ",
        samples: [r"0|shop     | 2026-08-01 12:00:00 INFO started", r"12|pay | 2026-08-01T12:00:00: slow"],
        ..USUAL
    },
    Definition {
        name: "gitea",
        has: "() [",
        patterns: &[
            r"^(?P<timestamp>[0-9/]+ [0-9:]+) (?P<log.origin.file.name>[^ :]+):%{INT:log.origin.file.line:int}:(?P<log.origin.function>[^ ]+)\(\) \[(?P<level>[A-Z])\] (?P<message>(?s:.*))$",
        ],
        begins: r"^[0-9]{4}/[0-9/]+ ",
        samples: [
            r"2026/08/01 12:00:00 ...web/auth/auth.go:200:SignInPost() [I] Failed authentication",
            r"2026/08/01 12:00:00 cmd/web.go:79:runWeb() [E] no port",
        ],
        ..USUAL
    },
    Definition {
        name: "odoo",
        has: " odoo",
        patterns: &[
            r"^(?P<timestamp>[0-9-]+ [0-9:.,]+) %{INT:process.pid:int} (?P<level>[A-Z]+) (?P<odoo.database>[^ ]+) (?P<log.logger>[^ :]+): (?P<message>(?s:.*))$",
        ],
        begins: r"^[0-9]{4}-[0-9-]+ [0-9:,]+ [0-9]+ [A-Z]+ ",
        samples: [
            r"2026-08-01 12:00:00,644 1 INFO shop odoo.addons.base.models.res_users: Login failed",
            "2026-08-01 12:00:00,644 1 ERROR ? odoo.sql_db: bad query\nTraceback",
        ],
        ..USUAL
    },
    Definition {
        name: "sidekiq",
        has: " tid=",
        patterns: &[
            r"^(?P<timestamp>[^ ]+) (?P<pairs>pid=[^ ]+ tid=[^ ]+(?: [a-z_]+=[^ ]+)*) (?P<level>[A-Z]+): (?P<message>(?s:.*))$",
        ],
        samples: [
            r"2026-08-01T12:00:00.123Z pid=7 tid=ab class=PayJob jid=c1 INFO: start",
            r"2026-08-01T12:00:00.123Z pid=7 tid=ab WARN: slow",
        ],
        ..USUAL
    },
    Definition {
        name: "rails-development",
        has: "Started ",
        patterns: &[
            r#"^Started (?P<http.request.method>[A-Z]+) "(?P<url.original>[^"]*)" for (?P<source.ip>[^ ]+) at (?P<timestamp>[^\n]+)(?:\n(?s:.*))?$"#,
        ],
        begins: r#"^Started [A-Z]+ ""#,
        samples: [
            "Started GET \"/a\" for 192.0.2.7 at 2026-08-01 12:00:00 +0000\nProcessing by ShopController#show as HTML\n\nCompleted 200 OK in 5ms",
            r#"Started POST "/pay" for ::1 at 2026-08-01 12:00:00 +0000"#,
        ],
        ..USUAL
    },
    Definition {
        name: "github-actions",
        has: "Z ##[",
        patterns: &[r"^(?P<timestamp>[0-9T:.-]+Z) (?:##\[(?P<level>[a-z]+)\])?(?P<message>(?s:.*))$"],
        begins: r"^[0-9-]+T[0-9:.]+Z ",
        levels: &[("group", Info), ("endgroup", Info), ("section", Info), ("command", Info)],
        samples: [
            r"2026-08-01T12:00:00.1234567Z ##[error]Process completed with exit code 1.",
            r"2026-08-01T12:00:00.1234567Z ##[group]Run tests",
        ],
        ..USUAL
    },
    Definition {
        name: "websphere",
        has: "] 0",
        patterns: &[
            r"^\[(?P<timestamp>[^\]]+)\] (?P<process.thread.id>[0-9a-f]{8}) (?P<log.logger>[^ ]+) +(?P<level>[A-Z1-3]) +(?P<message>(?s:.*))$",
        ],
        begins: r"^\[[0-9]+[/.]",
        levels: &[
            ("A", Info),
            ("C", Info),
            ("O", Info),
            ("Z", Info),
            ("R", Error),
            ("D", Debug),
            ("1", Debug),
            ("2", Debug),
            ("3", Trace),
        ],
        samples: [
            r"[8/1/26 12:00:00:123 CEST] 0000001a WsServerImpl  A   WSVR0001I: open for e-business",
            r"[8/1/26 12:00:00:123 UTC] 00000007 Pay           E   failed",
        ],
        ..USUAL
    },
    Definition {
        name: "weblogic",
        has: "####<",
        patterns: &[
            r"^####<(?P<timestamp>[^>]+)> <(?P<level>[^>]+)> <(?P<log.logger>[^>]+)> <(?P<host.name>[^>]+)> <(?P<weblogic.server>[^>]*)> <(?P<process.thread.name>(?:[^<>]|<[^>]*>)*)>(?: (?P<weblogic.context><(?:[^<>]|<[^>]*>|> <)*>))? <(?P<event.code>BEA-[0-9]+)> <(?P<message>(?s:.*))> *$",
        ],
        begins: r"^####<",
        samples: [
            r"####<Aug 1, 2026 12:00:00 PM CEST> <Info> <Server> <web-1> <AdminServer> <main> <> <> <> <1785585600000> <BEA-002613> <Channel is listening> ",
            "####<Aug 1, 2026 12:00:00 PM CEST> <Error> <HTTP> <web-1> <s1> <[ACTIVE] ExecuteThread: '2'> <<WLS Kernel>> <> <> <1785585600000> <BEA-101017> <failed\nat x>",
        ],
        ..USUAL
    },
    Definition {
        name: "unreal",
        has: "]Log",
        patterns: &[
            r"^\[(?P<timestamp>[0-9.:-]+)\]\[ *%{INT:unreal.frame:int}\](?P<log.logger>[A-Za-z0-9_]+): (?:(?P<level>Fatal|Error|Warning|Display|Log|Verbose): )?(?P<message>(?s:.*))$",
        ],
        samples: [
            r"[2026.08.01-12.00.00:123][  0]LogInit: Display: Running engine",
            r"[2026.08.01-12.00.00:123][ 17]LogNet: Warning: timeout",
        ],
        ..USUAL
    },
    Definition {
        name: "glassfish",
        has: "] [tid: ",
        patterns: &[
            r"^\[(?P<timestamp>[^\]]+)\] \[(?P<service.name>[^\]]+)\] \[(?P<level>[A-Z]+)\] \[(?P<event.code>[^\]]*)\] \[(?P<log.logger>[^\]]*)\] \[tid: _ThreadID=%{INT:process.thread.id:int} _ThreadName=(?P<process.thread.name>[^\]]*)\] (?P<glassfish.context>(?:\[[A-Za-z]+: [^\]]*\] )+)?\[\[\s*(?P<message>(?s:.*?))\]\]\s*$",
        ],
        begins: r"^\[[0-9]{4}-",
        samples: [
            "[2026-08-01T12:00:00.123+0200] [Payara 5] [INFO] [CORE-00046] [javax.enterprise.core] [tid: _ThreadID=1 _ThreadName=main] [timeMillis: 1785578400123] [levelValue: 800] [[\n  Starting the server]]",
            r"[2026-08-01T12:00:00.123+0200] [glassfish 5.1] [SEVERE] [] [] [tid: _ThreadID=7 _ThreadName=http-1] [levelValue: 1000] [[failed]]",
        ],
        ..USUAL
    },
    Definition {
        name: "jvm",
        has: "][",
        patterns: &[
            r"^\[(?P<jvm.uptime>[0-9.,]+)s\]\[(?P<level>[a-z]+) *\]\[(?P<log.logger>[^\] ]+) *\] (?P<message>(?s:.*))$",
            r"^\[(?P<timestamp>[0-9-]+T[0-9:.]+[+-][0-9]{4})\](?:\[(?P<jvm.uptime>[0-9.,]+)s\])?(?:\[%{INT:process.pid:int} *\])?(?:\[%{INT:process.thread.id:int} *\])?(?:\[(?P<level>trace|debug|info|warning|error) *\])?(?:\[(?P<log.logger>[a-z0-9,]+) *\])? (?P<message>(?s:.*))$",
        ],
        begins: r"^\[(?:[0-9.,]+s|[0-9-]+T[0-9:.]+[+-][0-9]{4})\]\[",
        samples: [r"[0.012s][info][gc] Using G1", r"[2026-08-01T12:00:00.123+0000][7][gc,heap ] GC(7) Pause"],
        ..USUAL
    },
];
