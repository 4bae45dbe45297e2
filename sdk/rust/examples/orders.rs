//! Sends orders to the node at `VIGIL_URL`, and reads them back by a query, a tail and a subscription.

use std::env;
use std::time::Duration;

use vigil_sdk::{Client, ClientOptions, QueryOptions, SenderOptions, SubscribeOptions, TailOptions, json};

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let options = ClientOptions { token: env::var("VIGIL_TOKEN").ok(), ..ClientOptions::default() };
    let client = Client::new(&env::var("VIGIL_URL")?, options)?;

    let sender = client.sender(SenderOptions::default())?;
    for order in 1..=3 {
        sender.send(&json!({"service": "shop", "message": "order placed", "order": order}))?;
    }
    println!("sent {}", sender.close(Duration::from_secs(30)).accepted);

    let last_hour = QueryOptions { from: Some("-1h".into()), ..QueryOptions::default() };
    for page in client.query("service:shop order:>1 | sort by (order)", last_hour) {
        for row in page?.rows {
            println!("found order {}", row["order"]);
        }
    }

    let mut tail = client.tail("service:shop", TailOptions { since: Some("5m".into()), ..TailOptions::default() });
    println!("tailed {}", tail.receive()?.events.len());

    let orders = SubscribeOptions { query: Some("service:shop".into()), from_start: true, ..Default::default() };
    let mut subscription = client.subscribe("billing", orders)?;
    let mut billed = 0;
    while billed < 3 {
        let delivery = subscription.receive()?;
        billed += delivery.events.len();
        subscription.acknowledge(&delivery)?;
    }
    println!("billed {billed}");
    Ok(())
}
