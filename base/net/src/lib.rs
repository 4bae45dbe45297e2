//! What is needed to talk to other machines: networks, local hosts, secrets and `Retry-After`.

mod network;
mod secret;

pub mod host;
pub mod retry_after;

pub use network::{InvalidNetwork, Network, as_ipv6, parse_cidr};
pub use secret::{BothSet, Secret, SecretSource, names_a_secret};
