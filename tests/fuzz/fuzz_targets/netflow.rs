//! Fuzzes the collector of NetFlow and IPFIX with several datagrams, since templates outlast theirs.
#![no_main]

use libfuzzer_sys::fuzz_target;
use vigil_flows::Collector;
use vigil_model::Timestamp;

fuzz_target!(|datagrams: Vec<(u8, &[u8])>| {
    let mut collector = Collector::default();
    let mut now = Timestamp::from_millis(1_785_585_600_000);
    for (seconds, datagram) in datagrams {
        now = now.plus_millis(i64::from(seconds) * 10_000);
        let _ = collector.receive(([192, 0, 2, 1], 2055).into(), datagram, now);
        while collector.decode_set(|flow| {
            flow.time();
            flow.fields(&mut |_, _| ());
        }) {}
        collector.problems(now).iter().for_each(|problem| problem.fields(&mut |_, _| ()));
    }
    collector.close();
});
