//! `leasehold demo`: everything on this machine.

use crate::demo::{self, Plan};
use anyhow::Result;
use clap::Args;
use ops_config::value::duration;
use std::time::Duration;

#[derive(Debug, Args)]
pub(crate) struct Arguments {
    /// Stop the demo after this duration. The exit status is 0 only if every client was served
    #[arg(long, value_name = "DURATION", value_parser = whole_seconds)]
    exit_after: Option<Duration>,
    /// Number of simulated clients behind the relay agent
    #[arg(long, value_name = "N", default_value_t = 200,
          value_parser = clap::value_parser!(u32).range(1..=50_000))]
    clients: u32,
    /// Once every client has a lease, kill the leader with SIGKILL and have all clients renew their
    /// leases
    #[arg(long)]
    kill_leader: bool,
}

fn whole_seconds(text: &str) -> Result<Duration, String> {
    duration(text).map(|seconds| Duration::from_secs(seconds.into()))
}

pub(crate) fn run(arguments: Arguments) -> Result<()> {
    demo::run(&Plan {
        exit_after: arguments.exit_after,
        clients: arguments.clients,
        kill_leader: arguments.kill_leader,
    })
}
