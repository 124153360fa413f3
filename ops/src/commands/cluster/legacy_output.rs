//! `leasehold cluster legacy-output`: the output of 9961a72, where that of fc4ce52 differs.

use crate::client::{AdminClient, AdminTarget};
use crate::terminal::output::OutputFormat;
use anyhow::Result;
use clap::{Args, ValueEnum};
use ops_api::cluster::{CLUSTER_PATH, Cluster, LEGACY_OUTPUT_PATH, LegacyOutput};
use ops_api::leases::Lease;
use ops_api::old_names::use_hexadecimal_ids;

/// The text for the operator of a cluster with legacy output.
pub(super) const IS_ON: &str = "legacy output is on, so scripts written for the pre-release \
                                version will keep working. In this mode, JSON lease records show \
                                IDs in hexadecimal, /v1/subnets returns an array, and `config \
                                show` reveals secrets to administrators. To switch to the current \
                                output format, run `leasehold cluster legacy-output off`";

#[derive(Debug, Args)]
pub(crate) struct LegacyOutputArguments {
    /// Whether all members should use the output format of the pre-release version
    #[arg(value_enum)]
    state: Switch,
    #[command(flatten)]
    target: AdminTarget,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Switch {
    On,
    Off,
}

pub(super) fn run(arguments: &LegacyOutputArguments) -> Result<()> {
    let body = LegacyOutput { enabled: arguments.state == Switch::On };
    let _: Cluster = AdminClient::new(&arguments.target)?.post(LEGACY_OUTPUT_PATH, &body)?;
    println!(
        "{}",
        if body.enabled {
            IS_ON
        } else {
            "legacy output is off: the API and commands now use the current output format instead \
             of the pre-release format"
        }
    );
    Ok(())
}

/// Returns the change that each lease needs before it is printed. Tables and CSV need none: they
/// had text in 9961a72, too.
pub(crate) fn lease_form(api: &AdminClient, format: OutputFormat) -> Result<fn(&mut Lease)> {
    if format == OutputFormat::Json && api.get::<Cluster>(CLUSTER_PATH)?.legacy_output {
        return Ok(use_hexadecimal_ids);
    }
    Ok(|_| ())
}
