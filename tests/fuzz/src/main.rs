//! Connects the targets to libFuzzer. `cargo xtask fuzz` builds and runs this program.
#![no_main]

use std::sync::LazyLock;

use vigil_fuzz::Campaign;

static CAMPAIGN: LazyLock<Campaign> = LazyLock::new(Campaign::from_environment);

libfuzzer_sys::fuzz_target!(init: LazyLock::force(&CAMPAIGN), |input: &[u8]| CAMPAIGN.run(input));
