//! `leasehold cluster resume`: ends the waits for lost servers and after a restore.

use crate::client::{AdminClient, AdminTarget};
use crate::commands::wait;
use crate::terminal::confirmation::confirm;
use anyhow::{Result, bail};
use clap::Args;
use ops_api::cluster::{CLUSTER_PATH, Cluster};
use ops_api::waits::{RESUME_COMMAND, RESUME_PATH, Resume, WaitPage};
use std::collections::BTreeSet;

/// What a resumption does, and what the operator risks.
pub(super) const RISK: &str = "After service resumes, renewing clients keep their addresses, and \
     new clients are assigned addresses after a ping check.\n\
     A device that is asleep or ignores pings may have a lease unknown to this cluster. Two \
     clients may then have the same address.\n\
     IPv6 addresses and prefixes are not probed. If an address or prefix is assigned twice, the \
     first client loses it at its next Renew,\n\
     and `leasehold lease conflicts` shows both clients.";

#[derive(Debug, Args)]
pub(crate) struct ResumeArguments {
    /// Show what the command would do, without changing anything
    #[arg(long)]
    check: bool,
    /// Do not ask for confirmation
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    target: AdminTarget,
}

pub(crate) fn run(arguments: &ResumeArguments) -> Result<()> {
    let api = AdminClient::new(&arguments.target)?;
    let cluster: Cluster = api.get(CLUSTER_PATH)?;
    if let Some(first) = cluster.waits.iter().find(|wait| wait.command != RESUME_COMMAND) {
        bail!(
            "cannot resume without a quorum; fix the following problem first:\n\
             {}",
            wait::text(first)
        );
    }
    if cluster.waits.is_empty() {
        println!(
            "member {} is not holding back any addresses from clients, so there is nothing to do",
            cluster.member
        );
        return Ok(());
    }
    let stated = cluster
        .waits
        .iter()
        .map(|wait| format!("By continuing, you confirm that {}.\n", wait.statement));
    let consequences = String::from_iter(BTreeSet::from_iter(stated)) + RISK;
    if arguments.check {
        cluster.waits.iter().for_each(|wait| println!("{}", wait::text(wait)));
        println!("{RISK}");
        return Ok(());
    }
    confirm(arguments.yes, &consequences)?;
    let left: WaitPage = api.post(RESUME_PATH, &Resume { applied_index: cluster.applied_index })?;
    match &left.items[..] {
        [] => println!(
            "service resumed; check for duplicate addresses with `leasehold lease conflicts`"
        ),
        [first, ..] => {
            bail!(
                "service has not fully resumed, because the cluster began withholding more \
                 addresses from clients while this command was running:\n\
                 {}",
                wait::text(first)
            )
        }
    }
    Ok(())
}
