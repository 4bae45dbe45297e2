//! Tests that a cluster with many features on keeps its promises through a seeded sequence of faults.
//!
//! Clients write, query and subscribe all the time ([`clients`]), and a [`ledger`] knows what was acknowledged. After each
//! of the [`faults`], the cluster must become whole again ([`checks`]). The seed fixes the order of the faults and whom
//! they hit, but not their timing.

mod checks;
mod clients;
mod faults;
mod ledger;
mod world;

use std::time::{Duration, Instant};

use vigil_tests::unsettled;

use self::faults::Fault;
use self::world::World;

/// A repeatable sequence of choices.
struct Dice(blake3::OutputReader);

impl Dice {
    fn new(seed: u64) -> Dice {
        Dice(blake3::Hasher::new().update(&seed.to_le_bytes()).finalize_xof())
    }

    fn below(&mut self, bound: usize) -> usize {
        let mut bytes = [0; 2];
        self.0.fill(&mut bytes);
        usize::from(u16::from_le_bytes(bytes)) % bound
    }

    /// Returns a word that occurs nowhere else. It has no digits, so that columns store it in one piece.
    fn word(&mut self) -> String {
        (0..16).map(|_| char::from(b'a' + self.below(26) as u8)).collect()
    }
}

/// Returns a number that `cargo xtask soak` has set.
fn soak_setting(name: &str) -> Option<u64> {
    std::env::var(name).ok().map(|number| number.parse().expect("a number"))
}

#[test]
fn every_promise_holds_through_every_fault() {
    let seed = soak_setting("VIGIL_SOAK_SEED").unwrap_or(1);
    let duration = Duration::from_secs(soak_setting("VIGIL_SOAK_SECONDS").unwrap_or(0));
    let begun = Instant::now();
    let mut world = World::start(Dice::new(seed));
    let _unsettled = unsettled("faults hit members that have not recovered from the previous step");
    let mut left = Fault::ALL.to_vec();
    while !left.is_empty() {
        let fault = left.swap_remove(world.dice.below(left.len()));
        println!("seed {seed}, after {} s: {fault:?}", begun.elapsed().as_secs());
        let alarm = world.raise_alarm();
        world.suffer(fault);
        world.check_healed();
        world.check_incident(&alarm);
        // no deadline: a soak goes on for the time that it was asked to
        if left.is_empty() && begun.elapsed() < duration {
            left = Fault::ALL.to_vec();
        }
    }
    world.check_deliveries();
    world.check_logs();
}
