//! `leasehold cluster drain` and `undrain`: prepares a member for a stop, and brings it back.

use super::named_member::{NamedMember, label_in};
use crate::client::{AdminClient, AdminTarget};
use crate::terminal::confirmation::{explain_request, will_ask};
use crate::terminal::progress::CommandProgress;
use anyhow::{Context, Result, bail};
use clap::Args;
use ops_api::cluster::{
    CLUSTER_PATH, Cluster, DRAIN_PATH, Drain, DrainRequest, MemberRole, TargetMember, UNDRAIN_PATH,
};
use ops_config::value::{display_duration, duration};
use std::io::{self, IsTerminal};
use std::time::{Duration, Instant};

/// The interval between two requests for the progress.
const CHECK_INTERVAL: Duration = Duration::from_millis(250);

/// The member to drain or to bring back, and the admin API to call.
#[derive(Debug, Args)]
struct MemberArguments {
    /// The name or ID of the server. Default: the member that this command connects to
    #[arg(value_name = "MEMBER")]
    named: Option<NamedMember>,
    /// Do not ask for confirmation
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    target: AdminTarget,
}

impl MemberArguments {
    /// Returns the id of the server.
    fn server_in(&self, cluster: &Cluster) -> Result<u64> {
        let id = self.named.as_ref().map_or(Ok(cluster.member), |named| named.id_in(cluster))?;
        let member = cluster.members.iter().find(|member| member.id == id);
        if let Some(witness) = member.filter(|member| member.role == MemberRole::Witness) {
            bail!(
                "{} is a witness, so there is nothing to drain; run `leasehold cluster can-stop` \
                 to check whether it can be stopped safely",
                witness.name
            );
        }
        if member.is_none() && !cluster.members.is_empty() {
            bail!("there is no member {id}; `leasehold cluster status` lists the members");
        }
        Ok(id)
    }
}

#[derive(Debug, Args)]
pub(crate) struct DrainArguments {
    /// Maximum time to wait for the drain to complete. With 0s, the command returns immediately and
    /// the drain continues in the background
    #[arg(long, value_name = "DURATION", default_value = "5m", value_parser = duration)]
    wait: u32,
    /// Return the server to service automatically once it has restarted and caught up with the
    /// cluster
    #[arg(long)]
    until_restart: bool,
    /// Drain the server even if the other servers cannot serve all of its clients, are at risk, or do
    /// not report their state
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    member: MemberArguments,
}

#[derive(Debug, Args)]
pub(crate) struct UndrainArguments {
    #[command(flatten)]
    member: MemberArguments,
}

pub(crate) fn drain(arguments: &DrainArguments) -> Result<()> {
    let api = AdminClient::new(&arguments.member.target)?;
    let cluster: Cluster = api.get(CLUSTER_PATH)?;
    let id = arguments.member.server_in(&cluster)?;
    let name = label_in(&cluster, id);
    if will_ask(arguments.member.yes) {
        refuse_early(&api, &cluster, id, arguments.force)?;
    }
    super::redundancy::warn_of_unconfirmed_relays(&api, id);
    let until_restart = arguments.until_restart;
    let way_back = match until_restart {
        true => "the server will return to service automatically after it restarts".to_owned(),
        false => format!("run `cluster undrain {id}` to return the server to service"),
    };
    let others = cluster.members.iter().filter(|other| {
        other.id != id && other.role == MemberRole::Server && other.contact && other.drain.is_none()
    });
    let afterwards = match others.count() {
        0 | 1 => "Warning: there is no failover while this server is drained",
        _ => "The other servers will still provide failover",
    };
    let body = DrainRequest { member: Some(id), until_restart, force: arguments.force };
    let cluster: Cluster = explain_request(
        arguments.member.yes,
        &format!(
            "{name} will hand over its clients and free addresses to the other servers. If it is \
             the leader, it will also step down.\n{afterwards}; {way_back}."
        ),
        || api.post(DRAIN_PATH, &body),
    )?;
    if arguments.wait == 0 {
        println!("{name} is being drained: {}", progress_of(&cluster, id)?);
        return Ok(());
    }
    wait_until_drained(&api, id, &name, Duration::from_secs(arguments.wait.into()))?;
    println!("{name} is drained and can be stopped; {way_back}");
    Ok(())
}

/// Fails if the cluster would refuse the drain, so that the operator is not asked to confirm it.
fn refuse_early(api: &AdminClient, cluster: &Cluster, id: u64, force: bool) -> Result<()> {
    let mut undrained = cluster
        .members
        .iter()
        .filter(|member| member.role == MemberRole::Server && member.drain.is_none());
    let Some(server) = undrained.clone().find(|server| server.id == id) else { return Ok(()) };
    if undrained.all(|other| other.id == id) {
        bail!("cannot drain {}: no other server can take over its clients", server.name);
    }
    if !server.contact {
        bail!("cannot drain {}: the server is unreachable", server.name);
    }
    match super::redundancy::drain_refusal(api, id) {
        Some(reason) if !force => bail!(reason),
        _ => Ok(()),
    }
}

pub(crate) fn undrain(arguments: &UndrainArguments) -> Result<()> {
    let api = AdminClient::new(&arguments.member.target)?;
    let cluster: Cluster = api.get(CLUSTER_PATH)?;
    let id = arguments.member.server_in(&cluster)?;
    let name = label_in(&cluster, id);
    let _: Cluster = explain_request(
        arguments.member.yes,
        &format!(
            "Once {name} has caught up with the cluster, it will become a voter again and take \
             back its share of the clients and free addresses."
        ),
        || api.post(UNDRAIN_PATH, &TargetMember { member: Some(id) }),
    )?;
    println!(
        "{name} is back in service; clients and free addresses will be rebalanced automatically"
    );
    Ok(())
}

fn wait_until_drained(api: &AdminClient, id: u64, name: &str, timeout: Duration) -> Result<()> {
    let until = Instant::now() + timeout;
    let is_terminal = io::stderr().is_terminal();
    let mut printed = String::new();
    let (mut most_left, mut progress) = (0, None);
    loop {
        let response: Result<Cluster> = api.get(CLUSTER_PATH);
        let left = response.as_ref().map_or(0, |cluster| work_left(cluster, id));
        if is_terminal && left > most_left {
            (most_left, progress) = (
                left,
                Some(CommandProgress::count(
                    "moving clients and addresses to the other servers",
                    left,
                )),
            );
        }
        if let Some(progress) = &mut progress {
            progress.set(most_left - left);
        }
        let now = response.and_then(|cluster| progress_of(&cluster, id));
        let text = match now {
            Ok(text) if text == DONE => match super::redundancy::is_needed_for_quorum(api, id) {
                true => VOTE_NEEDED.to_owned(),
                false => return Ok(()),
            },
            Ok(text) => text,
            Err(error) if Instant::now() >= until || error.is::<GivenUp>() => return Err(error),
            Err(error) => format!("{error:#}"),
        };
        if Instant::now() >= until {
            let waited = display_duration(timeout.as_secs());
            bail!(
                "{name} still cannot be stopped after {waited}: {text}; the drain continues \
                 in the background, and `cluster status` shows its progress"
            );
        }
        if text != printed && progress.is_none() {
            eprintln!("{name}: {text}");
            printed = text;
        }
        std::thread::sleep(CHECK_INTERVAL);
    }
}

const DONE: &str = "done";
const VOTE_NEEDED: &str = "the server's vote is still needed for a quorum";

/// The drain has ended before it was complete.
#[derive(Debug, thiserror::Error)]
#[error(
    "member {0} is no longer being drained: either an operator ran `cluster undrain`, or no other \
     server was available to take over; check the logs on that member and on the leader"
)]
struct GivenUp(u64);

/// Returns the number of client buckets and addresses that must still move.
fn work_left(cluster: &Cluster, id: u64) -> u64 {
    let drain = cluster.members.iter().find(|member| member.id == id).and_then(|found| found.drain);
    drain.map_or(0, |drain| drain.buckets + drain.owned_addresses + drain.moving_addresses)
}

fn progress_of(cluster: &Cluster, id: u64) -> Result<String> {
    let member = cluster.members.iter().find(|member| member.id == id);
    let member = member.with_context(|| format!("member {id} was removed"))?;
    let drain = member.drain.as_ref().ok_or(GivenUp(id))?;
    Ok(text(drain))
}

/// Returns the next condition of a drain, as a text for the operator.
pub(crate) fn text(drain: &Drain) -> String {
    let waits = [
        (drain.leads, "the server is still the leader".to_owned()),
        (
            drain.buckets > 0,
            format!(
                "transferring {} of 256 load-balancing buckets (groups of clients)",
                drain.buckets
            ),
        ),
        (
            drain.owned_addresses > 0,
            "releasing the server's share of the free addresses and prefixes".to_owned(),
        ),
        (
            drain.moving_addresses > 0,
            "transferring free addresses and prefixes to the other servers".to_owned(),
        ),
        (
            drain.unsettled_members > 0,
            format!(
                "waiting for {} of the other servers to confirm the address transfer",
                drain.unsettled_members
            ),
        ),
        (drain.vote_needed, VOTE_NEEDED.to_owned()),
    ];
    let first = waits.into_iter().find(|(waits, _)| *waits).map(|(_, text)| text);
    first.unwrap_or_else(|| DONE.to_owned())
}

/// Like [`text`], in the released wording that CSV keeps.
pub(super) fn csv_text(drain: &Drain) -> String {
    match *drain {
        Drain { leads: true, .. } => "it still leads".to_owned(),
        Drain { buckets: count @ 1.., .. } => format!("{count} of 256 shares of clients to move"),
        Drain { owned_addresses: count @ 1.., .. } => format!("{count} addresses to let go"),
        Drain { moving_addresses: count @ 1.., .. } => format!("{count} addresses on their way"),
        Drain { unsettled_members: count @ 1.., .. } => format!("{count} members to settle"),
        Drain { vote_needed: true, .. } => "no quorum without it yet".to_owned(),
        _ => DONE.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_drain_says_the_next_thing_that_it_waits_for() {
        let done = Drain {
            done: true,
            leads: false,
            buckets: 0,
            owned_addresses: 0,
            moving_addresses: 0,
            unsettled_members: 0,
            vote_needed: false,
        };
        let check = |drain: Drain, expected: &str| assert_eq!(text(&drain), expected);
        check(done, "done");
        assert_eq!(csv_text(&done), "done");
        assert_eq!(csv_text(&Drain { moving_addresses: 2, ..done }), "2 addresses on their way");
        check(
            Drain { vote_needed: true, ..done },
            "the server's vote is still needed for a quorum",
        );
        check(
            Drain { unsettled_members: 1, ..done },
            "waiting for 1 of the other servers to confirm the address transfer",
        );
        check(
            Drain { moving_addresses: 2, vote_needed: true, ..done },
            "transferring free addresses and prefixes to the other servers",
        );
        check(
            Drain { owned_addresses: 3, moving_addresses: 2, ..done },
            "releasing the server's share of the free addresses and prefixes",
        );
        check(
            Drain { buckets: 4, owned_addresses: 3, ..done },
            "transferring 4 of 256 load-balancing buckets (groups of clients)",
        );
        check(Drain { leads: true, buckets: 4, ..done }, "the server is still the leader");
    }
}
