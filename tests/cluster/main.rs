//! The cluster suite: tests with real processes, sockets and kills. Each is about something that
//! only whole processes can show. Tests wait for conditions, and not for a fixed time.

mod advice;
mod backup;
mod bulk_truth;
mod certificates;
mod clock_skew;
mod commands;
mod config_changes;
mod damage;
mod day_alone;
mod demo;
mod dhcpd_log;
mod events;
mod examples;
mod formation;
mod history;
mod hosts;
mod ipv6;
mod ipv6_only;
mod kill_loop;
mod knot;
mod late_address;
mod lease_file;
mod lease_file6;
mod maintenance;
mod many_addresses;
mod member_ids;
mod mutual_tls;
mod name_changes;
mod name_constraints;
mod names;
mod names6;
mod older_disk;
mod own_host;
mod packets;
mod prefix_delegation;
mod proxy;
mod reconciliation;
mod reconciliation6;
mod rejoin;
mod restart_alone;
mod resume;
mod routed_site;
mod secrets;
mod subnets;
mod subnets6;
mod takeover;
mod tokens;
mod truth;
mod upgrade;
mod vpns;
mod vrf;
mod waits;
mod why;
mod wildcard;

use std::sync::{PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};

/// Tests that measure time run alone on the machine. The others share it.
static MACHINE: RwLock<()> = RwLock::new(());

/// Locks the machine for a test whose result does not depend on its speed.
fn machine_shared() -> RwLockReadGuard<'static, ()> {
    MACHINE.read().unwrap_or_else(PoisonError::into_inner)
}

/// Locks the machine for a test that has a limit of time.
fn machine_alone() -> RwLockWriteGuard<'static, ()> {
    MACHINE.write().unwrap_or_else(PoisonError::into_inner)
}

/// True if tests may take long, because `LEASEHOLD_LONG=1` is set.
fn is_long() -> bool {
    std::env::var_os("LEASEHOLD_LONG").is_some()
}
