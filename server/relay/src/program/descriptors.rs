//! Raises the limit on open files, and checks that it is enough for all interfaces.

use crate::settings::ConcentratorSettings;
use crate::vpns::Vpns;
use anyhow::{Context, Result, ensure};
use nix::sys::resource::{Resource, getrlimit, setrlimit};

/// A packet socket.
const PER_INTERFACE4: usize = 1;
/// The same, and a socket for the multicast membership.
const PER_INTERFACE6: usize = 2;
/// A netlink socket for the guard table of each family.
const PER_VPN: usize = 2;
/// Server sockets, leasequery connections, commands, metrics and state files.
const RESERVE: usize = 128;

/// Raises the soft limit to the hard limit.
///
/// # Errors
/// The resulting limit is too low for the configured interfaces.
pub(crate) fn reserve(settings: &ConcentratorSettings) -> Result<()> {
    let (soft, hard) =
        getrlimit(Resource::RLIMIT_NOFILE).context("cannot read the open file limit")?;
    let limit = if setrlimit(Resource::RLIMIT_NOFILE, hard, hard).is_ok() { hard } else { soft };
    let interfaces = settings.interfaces.len();
    let per_interface = PER_INTERFACE4 * usize::from(settings.has_ipv4())
        + PER_INTERFACE6 * usize::from(!settings.servers6.is_empty());
    let needed = interfaces * per_interface + Vpns::of(settings).all().count() * PER_VPN + RESERVE;
    ensure!(
        limit >= needed as u64,
        "cannot start: {interfaces} interfaces need {needed} open files, but the limit is {limit}. \
         Raise the limit with LimitNOFILE= in the systemd unit, or with `ulimit -n`"
    );
    Ok(())
}
