//! Benchmarks verifying a store: `verify DIR [EVENTS]`. If EVENTS is given, the store is filled first.

use vigil_crdt::audit::{Round, Serial};
use vigil_crdt_rocksdb::{Options, RocksStore, bench};

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let mut arguments = std::env::args().skip(1);
    let dir = arguments.next().ok_or("verify DIR [EVENTS]")?;
    if let Some(events) = arguments.next() {
        bench::append(dir.as_ref(), events.parse()?)?;
    }
    let store = RocksStore::open_apart(&dir, &Options::default())?;
    let mut round = Round::begin(&store, None);
    let before = bench::cpu_time();
    while round.step(&store, &Serial)? {}
    let report = round.report();
    let used = bench::cpu_time() - before;
    let rate = report.tally.events as f64 / used.as_secs_f64();
    let damaged = report.damaged;
    print_line(&format!("{:?} in {used:?} of CPU: {rate:.0} events per CPU-second, {damaged} damaged", report.tally));
    Ok(())
}

fn print_line(text: &str) {
    #[allow(clippy::print_stdout, reason = "printing is what it is for")]
    {
        println!("{text}");
    }
}
