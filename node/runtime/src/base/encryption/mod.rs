//! Encrypts the bodies that a node stored before it had a key, and reports how far that has got.

mod migration;
mod subsystem;

pub(crate) use migration::BodyEncryptor;
pub(crate) use subsystem::Encryption;
