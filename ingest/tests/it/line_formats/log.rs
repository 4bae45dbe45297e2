//! Tests that timestamp, level and other logger fields are extracted correctly from many line layouts.

use expect_test::expect;
use vigil_ingest::Format;
use vigil_model::Timestamp;

use super::{bare, text};
use crate::decode_at;

/// For each layout, two events or one multi-line event.
const LOGS: [&str; 37] = [
    "2026-08-01 12:00:00,123 [main] INFO  com.shop.App - started\n2026-08-01 12:00:01,123 [pool-1] WARN  com.shop.Bank - slow\n",
    "2026-08-01 12:00:00,123 - shop.orders - ERROR - failed\nTraceback (most recent call last):\n  File \"a.py\", line 1\nValueError: y\n",
    "2026-08-01T12:00:00.123+02:00  INFO 19866 --- [shop] [           main] c.e.shop.Application   : Starting\n",
    "12:03:45.123 [main] INFO  com.shop.App - no date\n",
    "WARNING:root:This is a warning\nERROR:shop.pay:failed\n",
    "INFO:     Started server process [8999]\nERROR:    Failed\n",
    "info: Shop.Orders[14]\n      Order shown\n",
    "INFO  [main] 2026-08-01 12:00:00,001 Daemon.java:687 - Starting\n",
    "[2026-08-01T12:00:00,123][INFO ][o.e.n.Node               ] [node-1] started\n",
    "2026-08-01 12:00:00,123 fail2ban.actions        [1234]: NOTICE  [sshd] Ban 192.0.2.7\n",
    "2026.08.01 12:00:00.123456 [ 1234 ] {} <Information> Application: starting up\n",
    "[12:00:00] [Server thread/INFO]: Starting server\n",
    "2026-08-01T12:00:00.123Z [INFO]  agent.raft: election won\n2026-08-01T12:00:01.123Z [WARN]  agent: slow\n",
    "2026-08-01 12:00:00,123 INFO  [org.jboss.as] (MSC service thread 1-2) WFLYSRV0049: starting\n",
    "2026-08-01 12:00:00.123 2931 INFO nova.compute.manager [req-3ea4 - -] VM Started\n",
    "2026-08-01 12:00:00.123456 I | etcdmain: etcd Version: 3.2\n2026-08-01 12:00:00.223456 W | etcdserver: slow\n",
    "2026-08-01 12:00:00 [checkout] info: Listening on port 3000\n",
    "2026-08-01 12:00:00|web-1|INFO|shop.Orders|started\n",
    "[2026-08-01T12:00:00Z WARN  shop::queue] 1204 jobs\n",
    "2026-08-01T12:00:00.5Z\terror\tqueue.go:128\tExporting failed.\t{\"dropped\": 60}\n",
    "2026-08-01T12:00:00.5Z  INFO fmt: shown id=3\n2026-08-01T12:00:01.5Z  WARN order{id=3}: fmt::pay: no money\n",
    "2026/08/01 12:00:00 main.go:12: listening\n",
    "2026/08/01 12:00:00 http: TLS handshake error from 192.0.2.44:53104: EOF\n",
    "Aug 1, 2026 3:00:21 PM org.apache.coyote.Http11Protocol init\nINFO: Initializing\n",
    "16/08/2026 12:00:00 day first\n05/08/2026 12:00:00 here, too\n",
    "2026-08-01 12:00:00,123:INFO:shop.orders:started\n2026-08-01 12:00:00,124:DEBUG:two words: here\n",
    "2026-08-01 12:00:00 info queue [worker/a.go:12] started\n2026-08-01 12:00:01 warning queue [worker/b.go:7] slow\n",
    "[INFO 2026-08-01 12:00:00 main] started\n[ERROR 2026-08-01 12:00:01 main] failed\n",
    "I [01/Aug/2026:12:00:00 +0200] Listening\nE [01/Aug/2026:12:00:01 +0200] Failed\n",
    "2026-08-01 12:00:00 WARNING (MainThread) [shop.components.pay] slow\n",
    "2026-08-01 12:00:00 [shop.core.engine] INFO: opened\n",
    "01-Aug-2026 12:00:00.123 security: info: client denied\n",
    "\u{1b}[2m2026-08-01T12:00:00Z\u{1b}[0m \u{1b}[32m INFO\u{1b}[0m started\n",
    "Sat Aug  1 12:00:00 2026 -> started\n",
    "2026-08-01T12:00:00.123456789Z 2026-08-01 12:00:00 ERROR [main] failed\n",
    "2026-08-01 12:00:00 exec-1 INFO ana one\n2026-08-01 12:00:01 exec-2 WARN ben two\n2026-08-01 12:00:02 exec-1 INFO ana three\n",
    "web-1  | 2026-08-01 12:00:00 INFO started\nweb-1  | 2026-08-01 12:00:01 INFO ready\n",
];

/// Not the first day of 1970, on which a bare time of day has no previous day.
const ARRIVED: Timestamp = Timestamp(1_785_672_000_000_000_000);

fn shown(format: Format, log: &str) -> String {
    let mut shown = String::new();
    for record in decode_at(&bare(format), &[log.as_bytes()], ARRIVED).records() {
        shown += &if record.time_assumed() { "-".to_owned() } else { record.time().to_string() };
        record.fields().for_each(|(name, value)| shown += &format!(" {name}={value}"));
        shown.push('\n');
    }
    shown
}

#[test]
fn layouts_of_many_loggers() {
    let shown: String = LOGS.iter().map(|log| shown(Format::Detect, log)).collect();
    expect![[r#"
        2026-08-01T12:00:00.123Z level=info log.level=INFO log.logger=com.shop.App message=started process.thread.name=main
        2026-08-01T12:00:01.123Z level=warn log.level=WARN log.logger=com.shop.Bank message=slow process.thread.name=pool-1
        2026-08-01T12:00:00.123Z level=error log.level=ERROR log.logger=shop.orders message=failed
        Traceback (most recent call last):
          File "a.py", line 1
        ValueError: y
        2026-08-01T10:00:00.123Z level=info log.level=INFO log.logger=c.e.shop.Application message=Starting process.pid=19866 process.thread.name=main tags=shop
        2026-08-02T12:03:45.123Z level=info log.level=INFO log.logger=com.shop.App message=no date process.thread.name=main
        - level=warn log.level=WARNING log.logger=root message=This is a warning
        - level=error log.level=ERROR log.logger=shop.pay message=failed
        - level=info log.level=INFO message=Started server process [8999]
        - level=error log.level=ERROR message=Failed
        - level=info log.level=info log.logger=Shop.Orders[14] message=Order shown
        2026-08-01T12:00:00.001Z level=info log.level=INFO log.origin.file.line=687 log.origin.file.name=Daemon.java message=Starting process.thread.name=main
        2026-08-01T12:00:00.123Z level=info log.level=INFO log.logger=o.e.n.Node message=[node-1] started
        2026-08-01T12:00:00.123Z level=info log.level=NOTICE log.logger=fail2ban.actions message=[sshd] Ban 192.0.2.7 process.pid=1234
        2026-08-01T12:00:00.123456Z level=info log.level=Information message=Application: starting up process.pid=1234
        2026-08-02T12:00:00Z level=info log.level=INFO message=Starting server process.thread.name=Server thread
        2026-08-01T12:00:00.123Z level=info log.level=INFO log.logger=agent.raft message=election won
        2026-08-01T12:00:01.123Z level=warn log.level=WARN log.logger=agent message=slow
        2026-08-01T12:00:00.123Z level=info log.level=INFO log.logger=org.jboss.as message=WFLYSRV0049: starting process.thread.name=MSC service thread 1-2
        2026-08-01T12:00:00.123Z level=info log.level=INFO log.logger=nova.compute.manager message=[req-3ea4 - -] VM Started process.pid=2931
        2026-08-01T12:00:00.123456Z level=info log.level=I log.logger=etcdmain message=etcd Version: 3.2
        2026-08-01T12:00:00.223456Z level=warn log.level=W log.logger=etcdserver message=slow
        2026-08-01T12:00:00Z level=info log.level=info message=Listening on port 3000 tags=checkout
        2026-08-01T12:00:00Z level=info log.level=INFO log.logger=shop.Orders message=started tags=web-1
        2026-08-01T12:00:00Z level=warn log.level=WARN log.logger=shop::queue message=1204 jobs
        2026-08-01T12:00:00.5Z dropped=60 level=error log.level=error log.origin.file.line=128 log.origin.file.name=queue.go message=Exporting failed.
        2026-08-01T12:00:00.5Z id=3 level=info log.level=INFO log.logger=fmt message=shown id=3
        2026-08-01T12:00:01.5Z level=warn log.level=WARN log.logger=fmt::pay message=no money span=order{id=3}
        2026-08-01T12:00:00Z log.origin.file.line=12 log.origin.file.name=main.go message=listening
        2026-08-01T12:00:00Z message=http: TLS handshake error from 192.0.2.44:53104: EOF
        2026-08-01T15:00:21Z level=info log.level=INFO log.logger=org.apache.coyote.Http11Protocol init message=Initializing
        2026-08-16T12:00:00Z message=day first
        2026-08-05T12:00:00Z message=here, too
        2026-08-01T12:00:00.123Z level=info log.level=INFO log.logger=shop.orders message=started
        2026-08-01T12:00:00.124Z level=debug log.level=DEBUG message=two words: here
        2026-08-01T12:00:00Z level=info log.level=info message=queue [worker/a.go:12] started
        2026-08-01T12:00:01Z level=warn log.level=warning message=queue [worker/b.go:7] slow
        2026-08-01T12:00:00Z level=info log.level=INFO message=started process.thread.name=main
        2026-08-01T12:00:01Z level=error log.level=ERROR message=failed process.thread.name=main
        2026-08-01T10:00:00Z level=info log.level=I message=Listening
        2026-08-01T10:00:01Z level=error log.level=E message=Failed
        2026-08-01T12:00:00Z level=warn log.level=WARNING log.logger=shop.components.pay message=slow process.thread.name=MainThread
        2026-08-01T12:00:00Z level=info log.level=INFO log.logger=shop.core.engine message=opened
        2026-08-01T12:00:00.123Z level=info log.level=info log.logger=security message=client denied
        2026-08-01T12:00:00Z level=info log.level=INFO message=started
        2026-08-01T12:00:00Z message=started
        2026-08-01T12:00:00.123456789Z level=error log.level=ERROR log.timestamp=2026-08-01 12:00:00 message=failed process.thread.name=main
        2026-08-01T12:00:00Z level=info log.level=INFO message=ana one process.thread.name=exec-1
        2026-08-01T12:00:01Z level=warn log.level=WARN message=ben two process.thread.name=exec-2
        2026-08-01T12:00:02Z level=info log.level=INFO message=ana three process.thread.name=exec-1
        2026-08-01T12:00:00Z container.name=web-1 level=info log.level=INFO message=started
        2026-08-01T12:00:01Z container.name=web-1 level=info log.level=INFO message=ready
    "#]].assert_eq(&shown);
}

#[test]
fn prefixes_are_not_part_of_the_message() {
    let logs = [
        "[1] 2026/08/01 12:00:00.624334 [INF] Server is ready\n",
        "[28325:00010-3735542592] 22-06-2026 09:56:12   smtp: failure\n[28325:00010-3735542592] 01-07-2026 09:56:12   smtp: failure\n",
        "[DFBQ4] 12:00:00 INFO: connected\n",
        "INFO 12:00:00 New login\nWARN 12:00:01 Login failed\n",
        "INFO: 12:00:00 left\n",
        "2026-08-01T12:00:00Z W! [outputs.influxdb] slow\n2026-08-01T12:00:01Z I! ready\n",
    ];
    expect![[r#"
        2026-08-01T12:00:00.624334Z level=info log.level=INF message=Server is ready process.pid=1
        2026-06-22T09:56:12Z message=smtp: failure tags=28325:00010-3735542592
        2026-07-01T09:56:12Z message=smtp: failure tags=28325:00010-3735542592
        2026-08-02T12:00:00Z level=info log.level=INFO message=connected tags=DFBQ4
        2026-08-02T12:00:00Z level=info log.level=INFO message=New login
        2026-08-02T12:00:01Z level=warn log.level=WARN message=Login failed
        - level=info log.level=INFO message=12:00:00 left
        2026-08-01T12:00:00Z level=warn log.level=W message=[outputs.influxdb] slow
        2026-08-01T12:00:01Z level=info log.level=I message=ready
    "#]]
    .assert_eq(&logs.map(|log| shown(Format::Detect, log)).concat());
}

#[test]
fn no_field_is_better_than_a_wrong_one() {
    let logs = [
        "[12:00:00][C][wifi:1505]:   Local MAC\n[12:00:01][E][wifi:77]: no network\n",
        "[C 2026-08-01 12:00:00 shop.web:12] no memory left\n",
        "2026-08-01 12:00:00 WARN call {id=7, wait=1s}\n",
        "2026-08-01 12:00:00 WARN call took=1s of=f(x)\n",
    ];
    expect![[r#"
        2026-08-02T12:00:00Z level=info log.level=C log.logger=wifi:1505 message=Local MAC
        2026-08-02T12:00:01Z level=error log.level=E log.logger=wifi:77 message=no network
        2026-08-01T12:00:00Z level=fatal log.level=C log.logger=shop.web log.origin.file.line=12 message=no memory left
        2026-08-01T12:00:00Z level=warn log.level=WARN message=call {id=7, wait=1s} wait=1s
        2026-08-01T12:00:00Z level=warn log.level=WARN message=call took=1s of=f(x) of=f(x) took=1s
    "#]]
    .assert_eq(&logs.map(|log| shown(Format::Detect, log)).concat());
}

#[test]
fn text_among_the_first_lines_does_not_hide_a_log() {
    let events = "2026-08-01 12:00:00 started\n".repeat(100);
    let modules = "Loading a module\n".repeat(16);
    let query = "SELECT a FROM b\n".repeat(40);
    for (log, events) in [
        (format!("{modules}{events}"), 101),
        (format!("{modules}{modules}{modules}{events}"), 101),
        (format!("2026-08-01 12:00:00 INFO query\n{query}{events}"), 101),
        ("2026-08-01 12:00:00 ERROR failed\none\ntwo\nthree\nfour\nfive\nsix\n".to_owned(), 1),
        // Notes that start with a date.
        ("2026-08-01 12:00 Notes\none\ntwo\nthree\nfour\nfive\nsix\n".to_owned(), 7),
    ] {
        assert_eq!(decode_at(&bare(Format::Detect), &[log.as_bytes()], ARRIVED).accepted, events, "{log}");
    }
}

#[test]
fn a_log_that_is_named_may_have_the_day_first() {
    expect![[r#"
        2018-10-11T10:46:25Z message=first
        2018-10-28T15:12:07Z message=second
    "#]]
    .assert_eq(&shown(Format::Log, "11/10/2018 10:46:25 - first\n28/10/2018 15:12:07 - second\n"));
}

#[test]
fn an_event_has_as_many_lines_as_fit() {
    let log = format!(
        "2026-08-01 12:00:00 ERROR failed\n{}2026-08-01 12:00:01 INFO next\n",
        format!("{}\n", "x".repeat(150)).repeat(1_000)
    );
    let outcome = decode_at(&bare(Format::Detect), &[log.as_bytes()], ARRIVED);
    let levels: Vec<_> = outcome.records().iter().map(|record| text(record, "level")).collect();
    assert_eq!(levels, [Some("error".to_owned()), Some("info".to_owned())]);
}
