//! Sends a program's `tracing` events to the node at `VIGIL_URL`.

use std::env;

use tracing_subscriber::filter::LevelFilter;
use tracing_subscriber::prelude::*;
use vigil_sdk::{Client, ClientOptions, SenderOptions};

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let options = ClientOptions { token: env::var("VIGIL_TOKEN").ok(), ..ClientOptions::default() };
    let client = Client::new(&env::var("VIGIL_URL")?, options)?;

    // The sender flushes when it is dropped, at the end of `main`.
    let sender = client.sender(SenderOptions::default())?;
    tracing_subscriber::registry().with(sender.layer().with_filter(LevelFilter::INFO)).init();

    let span = tracing::info_span!("checkout", service = "payments", order = tracing::field::Empty).entered();
    span.record("order", 7);
    tracing::warn!(attempt = 2, "card declined");
    Ok(())
}
