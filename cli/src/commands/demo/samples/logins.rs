//! Logs of each site's SSH bastion host: deployments, and now and then somebody who guesses passwords.

use std::ops::Range;

use serde_json::{Value, json};

use super::{Sample, json_lines};
use crate::commands::demo::world::{Dice, Second, Site, Trouble, World};

pub(super) const SAMPLE: Sample = Sample {
    name: "logins",
    endpoint: "/v1/ingest",
    content_type: "application/x-ndjson",
    generate,
    rules: &[include_str!("password_guessing.yml")],
    dashboards: &[],
    commands: &["vigil query '\"failed password\" | top 5 by (user.name)'"],
};

const GUESSED_USERS: [&str; 7] = ["root", "root", "root", "admin", "ubuntu", "postgres", "test"];

fn generate(world: World, site: &Site, seconds: Range<Second>) -> Vec<u8> {
    json_lines(seconds.filter_map(|second| login(world, site, second)))
}

fn login(world: World, site: &Site, second: Second) -> Option<Value> {
    let mut dice = Dice::new((SAMPLE.name, site.name, second));
    let is_attacked = world.trouble(site, second) == Some(Trouble::PasswordGuessing);
    let (level, outcome, user, address) = if is_attacked && dice.chance(0.8) {
        ("warn", "Failed password", *dice.pick(&GUESSED_USERS), "203.0.113.77")
    } else if dice.chance(0.005) {
        ("info", "Accepted publickey", "deploy", "192.0.2.10")
    } else {
        return None;
    };
    Some(json!({
        "time": dice.time_in(second).to_string(),
        "level": level,
        "message": format!("{outcome} for {user} from {address} port {} ssh2", dice.between(32_768, 60_999)),
        "site": site.name,
        "service": "sshd",
        "host": format!("{}-bastion", site.code),
        "user.name": user,
        "source.ip": address,
    }))
}
