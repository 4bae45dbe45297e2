//! Waits for an IP address that the machine gets late in its boot, such as that of a VPN.

use std::io::ErrorKind;
use std::net::{IpAddr, UdpSocket};
use std::time::Duration;

use super::service_manager;
use crate::base::wait::Attempts;

const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Under a service manager, waits until the machine has `address`; the manager's timeout ends the wait. Otherwise
/// returns at once, so that a person sees the error.
pub(crate) fn wait_if_supervised(address: IpAddr) {
    let is_missing = || UdpSocket::bind((address, 0)).is_err_and(|error| error.kind() == ErrorKind::AddrNotAvailable);
    if !service_manager::is_present() || !is_missing() {
        return;
    }
    let reason = format!("waiting for this machine to have the address {address}");
    tracing::warn!("{reason}");
    service_manager::status(&reason);
    Attempts::every(POLL_INTERVAL).until_blocking(|| !is_missing());
}
