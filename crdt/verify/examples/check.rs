//! Measures the size of a bundle and the time to check it: `cargo run --release -p vigil-verify --example check`

#[path = "../tests/it/made.rs"]
#[allow(dead_code)]
mod made;

use std::hint::black_box;
use std::time::Instant;

use vigil_crdt::testing::Author;
use vigil_verify::Bundle;

const ROUNDS: u32 = 500;

fn main() {
    let mut made = made::Made::new(5_000, 20);
    let text = made.vouched(77, 17, &mut [Author::new(2, 1), Author::new(3, 1)]).write().expect("readable");
    let begun = Instant::now();
    for _ in 0..ROUNDS {
        let bundle = Bundle::parse(black_box(&text)).expect("own text");
        black_box(bundle.check().expect("sound"));
    }
    #[allow(clippy::print_stdout, reason = "printing is what it is for")]
    {
        println!("bundle {} bytes, two witnesses; parsed and checked in {:?}", text.len(), begun.elapsed() / ROUNDS);
    }
}
