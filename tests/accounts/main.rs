//! Tests that user accounts, groups and single sign-on work as the guides describe.

mod bootstrap;
mod local;
mod people;
mod sso;
