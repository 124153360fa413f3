//! Handles panics. A panic while a packet is handled loses that packet. A panic in replication or
//! storage ends the process.
//!
//! After a panic in replication or storage, the state in memory may be wrong. The data on disk is
//! intact, so the process kills itself and a supervisor starts it again. An orderly exit would run
//! the destructors of RocksDB. These wait for the disk, which may hang.

use super::{events, targets};
use std::panic::PanicHookInfo;

/// Source paths whose panics end the process: our own crates as the compiler names them, and
/// openraft with its checks.
const FATAL: [&str; 4] = ["replication/", "storage/", "/openraft-", "/validit-"];
/// Threads that the process cannot run without. Any panic in them ends the process.
const FATAL_THREADS: [&str; 3] = ["driver", "disk-worker", "log-flusher"];

/// Logs each panic as an event, and ends the process if the panic is fatal.
pub fn install() {
    std::panic::set_hook(Box::new(|panic| {
        let location = panic.location().map(ToString::to_string).unwrap_or_default();
        let reason = reason(panic);
        let thread = std::thread::current();
        let thread = thread.name().unwrap_or("unnamed");
        tracing::error!(
            target: targets::PANICS, event = events::INTERNAL_ERROR, location, reason, thread
        );
        if is_fatal(&location) || FATAL_THREADS.contains(&thread) {
            end_at_once();
        }
    }));
}

/// Kills this process without running any destructor.
fn end_at_once() -> ! {
    use rustix::process::{Signal, getpid, kill_process};
    // A process may always kill itself. This is only for the case that it fails.
    let _ = kill_process(getpid(), Signal::KILL);
    std::process::abort()
}

fn reason<'p>(panic: &'p PanicHookInfo<'_>) -> &'p str {
    let payload = panic.payload();
    let formatted = || payload.downcast_ref::<String>().map(String::as_str);
    payload.downcast_ref::<&str>().copied().or_else(formatted).unwrap_or("no reason given")
}

fn is_fatal(location: &str) -> bool {
    FATAL.iter().any(|path| location.starts_with(path) || location.contains(path))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_all_members_must_agree_on_ends_the_process() {
        let check = |location: &str, fatal: bool| {
            assert_eq!(is_fatal(location), fatal, "{location}");
        };
        check("replication/ledger/src/apply.rs:5:1", true);
        check("storage/src/table.rs:9:9", true);
        check(
            "/home/x/registry/openraft-0.10.0-alpha.37/src/progress/entry/update.rs:104:13",
            true,
        );
        check("server/rules/src/v4/messages/request.rs:4:4", false);
        check("ops/daemon/src/http/handlers/leases/mod.rs:4:4", false);
    }
}
