//! `leasehold cluster init` and `join`, which scripts may repeat.

use super::{rejoin, report_joined};
use crate::client::{AdminClient, AdminTarget, RequestRefused};
use crate::terminal::exit_code::ExitCodeArgument;
use crate::terminal::plural::counted;
use crate::terminal::secret_input;
use anyhow::{Context, Result, bail};
use clap::Args;
use ops_api::cluster::{CLUSTER_PATH, Cluster, INIT_PATH, JOIN_PATH, Join, Joined};
use ops_api::rejoin::Rejoin;
use ops_config::value::duration;
use std::net::{SocketAddr, ToSocketAddrs};
use std::time::{Duration, Instant};

const RETRY_PAUSE: Duration = Duration::from_millis(500);

#[derive(Debug, Args)]
pub(crate) struct InitArguments {
    /// Do nothing and exit successfully if this member already belongs to a cluster
    #[arg(long)]
    if_needed: bool,
    /// Create a new cluster even if an existing cluster is trying to contact this member
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    wait: WaitArgument,
    #[command(flatten)]
    exit_code: ExitCodeArgument,
    #[command(flatten)]
    target: AdminTarget,
}

#[derive(Debug, Args)]
pub(crate) struct JoinArguments {
    /// The address and cluster port of any existing member
    #[arg(long, value_name = "HOST:PORT")]
    peer: String,
    /// Do nothing and exit successfully if this member is already in the same cluster as the member
    /// specified by --peer. No token is needed in that case
    #[arg(long)]
    if_needed: bool,
    #[command(flatten)]
    wait: WaitArgument,
    #[command(flatten)]
    exit_code: ExitCodeArgument,
    #[command(flatten)]
    target: AdminTarget,
}

#[derive(Clone, Copy, Debug, Args)]
struct WaitArgument {
    /// How long to keep retrying if a member is unreachable or not ready
    #[arg(long, value_name = "DURATION", default_value = "0s", value_parser = duration)]
    wait: u32,
}

impl WaitArgument {
    fn deadline(self) -> Instant {
        Instant::now() + Duration::from_secs(self.wait.into())
    }
}

/// Repeats an attempt until it succeeds, a member refuses it, or the deadline has passed.
pub(crate) fn retry<T>(deadline: Instant, mut attempt: impl FnMut() -> Result<T>) -> Result<T> {
    loop {
        match attempt() {
            Err(error) if !error.is::<RequestRefused>() && Instant::now() < deadline => {
                std::thread::sleep(RETRY_PAUSE);
            }
            result => return result,
        }
    }
}

pub(crate) fn status(target: &AdminTarget) -> Result<Cluster> {
    AdminClient::new(target)?.get(CLUSTER_PATH)
}

/// Creates a cluster with this member.
pub(crate) fn create(api: &AdminClient, force: bool) -> Result<Cluster> {
    let query = if force { "?force=true" } else { "" };
    api.post(&format!("{INIT_PATH}{query}"), &serde_json::json!({}))
}

pub(super) fn init(arguments: &InitArguments) -> Result<()> {
    let InitArguments { if_needed, force, wait, exit_code, ref target } = *arguments;
    // The request also completes a creation that was interrupted, so it is always sent.
    let cluster = match retry(wait.deadline(), || create(&AdminClient::new(target)?, force)) {
        Err(error) if if_needed && error.is::<RequestRefused>() => {
            let Some(cluster) = status(target).ok().filter(|it| it.cluster.is_some()) else {
                return Err(error);
            };
            check_is_in(&cluster, "ADDRESS:PORT")?;
            let (member, name) = (cluster.member, cluster.cluster.unwrap_or_default());
            println!("unchanged: member {member} already belongs to cluster {name}");
            return Ok(());
        }
        created => created?,
    };
    println!("member {} created cluster {}", cluster.member, cluster.cluster.unwrap_or_default());
    println!(
        "next: run `leasehold cluster token` here, then `leasehold cluster join` on another \
         machine"
    );
    exit_code.conclude(true)
}

pub(super) fn join(arguments: &JoinArguments) -> Result<()> {
    let JoinArguments { ref peer, if_needed, wait, exit_code, ref target } = *arguments;
    let deadline = wait.deadline();
    let before = retry(deadline, || status(target))?;
    if if_needed && let Some(name) = &before.cluster {
        retry(deadline, || check_member_with(peer, &status(target)?))?;
        println!("unchanged: member {} already belongs to cluster {name}", before.member);
        return Ok(());
    }
    let token = secret_input::from_stdin("join token")?;
    retry(deadline, || {
        let now = status(target)?;
        // An earlier attempt may have succeeded without an answer, and used up the token.
        if now.cluster.is_some() && before.cluster.is_none() {
            report_joined(&AdminClient::new(target)?, &now);
            return Ok(());
        }
        join_once(target, peer.clone(), token.clone())
    })?;
    exit_code.conclude(true)
}

/// Checks that a member has not been replaced. `peer` is for the advice.
fn check_is_in(cluster: &Cluster, peer: &str) -> Result<()> {
    let (member, name) = (cluster.member, cluster.cluster.as_deref().unwrap_or_default());
    if rejoin::is_out(cluster) {
        bail!(
            "member {member} has left cluster {name}; run `leasehold cluster rejoin --peer {peer}`"
        );
    }
    Ok(())
}

/// Checks that a member is a working part of the cluster that has `peer`.
fn check_member_with(peer: &str, cluster: &Cluster) -> Result<()> {
    check_is_in(cluster, peer)?;
    let (member, name) = (cluster.member, cluster.cluster.as_deref().unwrap_or_default());
    if cluster.members.iter().any(|it| it.address == peer) {
        return Ok(());
    }
    let resolved = peer.to_socket_addrs().with_context(|| format!("--peer: cannot resolve {peer}"));
    let resolved: Vec<SocketAddr> = resolved?.collect();
    let mut known = cluster.members.iter().flat_map(|it| it.address.to_socket_addrs()).flatten();
    if !known.any(|address| resolved.contains(&address)) {
        bail!(
            "member {member} belongs to cluster {name}, which has no member at {peer}; compare \
             the output of `leasehold cluster status` on both machines"
        );
    }
    Ok(())
}

/// Lets a member join the cluster of `peer`.
pub(crate) fn join_once(target: &AdminTarget, peer: String, token: String) -> Result<()> {
    let api = AdminClient::new(target)?;
    if api.get::<Cluster>(CLUSTER_PATH)?.needs_id {
        return rejoin::enter(target, &Rejoin { peer, token, id: None });
    }
    let joined: Joined = api.post(JOIN_PATH, &Join { peer: peer.clone(), token })?;
    match joined.handed_over {
        None => report_joined(&api, &joined.cluster),
        Some(handed) => println!(
            "The cluster continued operating without member {}. The member has now transferred {} \
             to the cluster, with {}\n\
             (see `lease conflicts`). Now run `leasehold cluster rejoin --peer {peer}` with the \
             same token.",
            joined.cluster.member,
            counted(handed.records, "lease"),
            counted(handed.conflicts, "conflict")
        ),
    }
    Ok(())
}
