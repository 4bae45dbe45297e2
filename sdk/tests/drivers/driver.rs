//! Calls the Rust client for each command on standard input. See `Driver` in conftest.py.

use std::sync::Mutex;
use std::time::Duration;
use std::{fs, io};

use serde::Deserialize;
use vigil_sdk::*;

static LOSSES: Mutex<Vec<Value>> = Mutex::new(Vec::new());

#[derive(Default, Deserialize)]
#[serde(default)]
struct Command {
    call: String,
    url: String,
    token: Option<String>,
    ca_file: Option<String>,
    timeout: f64,
    retry_for: f64,
    queue_bytes: usize,
    linger: f64,
    events: Vec<Value>,
    query: String,
    allow_incomplete: bool,
    cursor: Option<String>,
    name: String,
    delivery: Option<types::Delivery>,
    count: Option<usize>,
}

struct Driver {
    client: Client,
    sender: Sender,
    tail: Option<Tail>,
    subscription: Option<Subscription>,
}

fn record(loss: Loss) {
    LOSSES.lock().unwrap().push(json!([loss.kind.to_string(), loss.events, loss.reason.to_string()]));
}

impl Driver {
    fn connect(command: Command) -> Result<Driver, Error> {
        let options = ClientOptions {
            token: command.token,
            ca_pem: command.ca_file.map(|path| fs::read(path).unwrap()),
            timeout: Duration::from_secs_f64(command.timeout),
            retry_for: Duration::from_secs_f64(command.retry_for),
            ..ClientOptions::default()
        };
        let client = Client::new(&command.url, options)?;
        let sender = client.sender(SenderOptions {
            queue_bytes: command.queue_bytes,
            linger: Duration::from_secs_f64(command.linger),
            on_loss: Some(Box::new(record)),
        })?;
        Ok(Driver { client, sender, tail: None, subscription: None })
    }

    fn call(&mut self, command: Command) -> Result<Value, Error> {
        let Command { events, query, cursor, allow_incomplete, .. } = command;
        Ok(match command.call.as_str() {
            "send" => json!(self.client.send(&events)?.accepted),
            "queue" => json!(events.iter().filter(|event| self.sender.send(event).is_ok()).count()),
            "flush" => json!(self.sender.flush(Duration::from_secs_f64(command.timeout))),
            "close" => json!(self.sender.close(Duration::from_secs_f64(command.timeout))),
            "losses" => json!(*LOSSES.lock().unwrap()),
            "query" => {
                let options = QueryOptions { page_size: Some(100), allow_incomplete, ..QueryOptions::default() };
                let pages: Vec<_> = self.client.query(&query, options).collect::<Result<_, _>>()?;
                pages.iter().map(|page| json!({"rows": page.rows, "complete": page.complete})).collect()
            }
            "tail" => {
                self.tail = Some(self.client.tail(&query, TailOptions { cursor, ..TailOptions::default() }));
                Value::Null
            }
            "next_batch" => {
                let batch = self.tail.as_mut().unwrap().receive()?;
                json!({"events": batch.events, "cursor": batch.cursor, "skipped": batch.skipped})
            }
            "subscribe" => {
                let lease = Some(Duration::from_secs(600));
                let options =
                    SubscribeOptions { query: Some(query), batch_size: Some(100), lease, ..Default::default() };
                self.subscription = Some(self.client.subscribe(&command.name, options)?);
                Value::Null
            }
            "next_delivery" => json!(self.subscription.as_mut().unwrap().receive()?),
            "acknowledge" => {
                let subscription = self.subscription.as_ref().unwrap();
                let delivery = command.delivery.unwrap();
                match command.count {
                    Some(count) => json!(subscription.acknowledge_first(&delivery, count)?),
                    None => json!(subscription.acknowledge(&delivery)?),
                }
            }
            other => panic!("unknown call {other}"),
        })
    }
}

fn main() {
    let mut driver: Option<Driver> = None;
    for line in io::stdin().lines() {
        let command: Command = serde_json::from_str(&line.unwrap()).unwrap();
        let outcome = match &mut driver {
            Some(driver) => driver.call(command),
            None => Driver::connect(command).map(|connected| driver = Some(connected)).map(Value::from),
        };
        match outcome {
            Ok(result) => println!("{}", json!({"result": result})),
            Err(error) => println!("{}", json!({"error": error.to_string()})),
        }
    }
}
