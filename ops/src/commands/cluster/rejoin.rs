//! `leasehold cluster rejoin`: brings a member back under a new id.
//!
//! The member does the work, and starts itself again in between. So the command needs neither
//! systemd nor the right to change member.toml.

use super::report_joined;
use crate::client::{AdminClient, AdminTarget};
use crate::terminal::confirmation::explain;
use crate::terminal::plural::counted;
use crate::terminal::secret_input;
use anyhow::{Context, Result, bail};
use clap::Args;
use ops_api::cluster::{CLUSTER_PATH, Cluster, HandedOver, MemberMode};
use ops_api::rejoin::{REJOIN_PATH, Rejoin, RejoinStep};
use ops_api::verdict::{PROBLEMS_PATH, ProblemKind, Verdict};
use replication_member::SilentReason;
use std::num::NonZeroU32;
use std::time::{Duration, Instant};

/// The time that a member which has just started gets to learn whether it was replaced.
const CONTACT_TIMEOUT: Duration = Duration::from_secs(10);
/// The time that a member has to start again.
const START_TIMEOUT: Duration = Duration::from_secs(60);
const LOOK_EVERY: Duration = Duration::from_millis(100);
/// Two steps are enough, unless another new member takes the same id in between.
const STEPS_MAX: usize = 8;

#[derive(Debug, Args)]
pub(crate) struct RejoinArguments {
    /// The address and cluster port of the server that issued the join token
    #[arg(long, value_name = "HOST:PORT")]
    peer: String,
    /// The new member ID, which must not have been used in the cluster before. Default: chosen by
    /// the cluster
    #[arg(long, value_name = "ID")]
    id: Option<NonZeroU32>,
    /// Do not ask for confirmation
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    target: AdminTarget,
}

pub(super) fn run(arguments: &RejoinArguments) -> Result<()> {
    let target = &arguments.target;
    let is_clear = |it: &Cluster| it.cluster.is_none() || is_out(it) || has_quorum(it);
    let mut before = status(target)?;
    if !is_clear(&before) {
        before = wait_for(target, CONTACT_TIMEOUT, is_clear)?;
    }
    let member = before.member;
    if has_quorum(&before) {
        refuse_beside_second_cluster(target)?;
        println!(
            "member {member} is already an active member of its cluster; there is nothing to do"
        );
        return Ok(());
    }
    if !is_clear(&before) && before.mode != MemberMode::Silent {
        bail!(
            "nothing was changed, because member {member} (mode: {}) still considers itself part \
             of the cluster. Restore its connection to the other members first; `leasehold \
             cluster status` lists the members. If the cluster was restored from a backup, first \
             run `leasehold cluster resume` on the restored server",
            before.mode
        );
    }
    if before.cluster.is_some() {
        explain(
            arguments.yes,
            &format!(
                "Member {member} will transfer its leases to the cluster, and its current member \
                 ID will be retired. The member will then move its old data\n\
                 to another directory, restart, and join under a new ID."
            ),
        )?;
    }
    let (peer, token) = (arguments.peer.clone(), secret_input::from_stdin("join token")?);
    enter(target, &Rejoin { peer, token, id: arguments.id })
}

fn refuse_beside_second_cluster(target: &AdminTarget) -> Result<()> {
    // Release 0.1.0 has no list of problems.
    let verdict = AdminClient::new(target)?.get::<Verdict>(PROBLEMS_PATH);
    let mut problems = verdict.into_iter().flat_map(|verdict| verdict.items);
    match problems.find(|problem| problem.kind == ProblemKind::SecondCluster) {
        Some(problem) => bail!("nothing was changed. {}. {}", problem.title, problem.advice),
        None => Ok(()),
    }
}

/// Takes a member into a cluster, under a new id if it needs one.
pub(crate) fn enter(target: &AdminTarget, request: &Rejoin) -> Result<()> {
    let before = status(target)?;
    for _ in 0..STEPS_MAX {
        // A new id comes with another certificate of the admin port.
        let step: RejoinStep = AdminClient::new(target)?.post(REJOIN_PATH, request)?;
        if step.joined {
            let api = AdminClient::new(target)?;
            report_joined(&api, &api.get(CLUSTER_PATH)?);
            name_lost_id(&before, &api.get(CLUSTER_PATH)?);
            return Ok(());
        }
        if let Some(HandedOver { records, conflicts }) = step.handed_over {
            println!(
                "member {} transferred {} to the cluster, with {} (see `leasehold lease conflicts`)\n\
                 the member's old data was moved to {}",
                before.member,
                counted(records, "lease change"),
                counted(conflicts, "conflict"),
                step.old_data.unwrap_or_default()
            );
        }
        println!("this machine is now member {}; you do not need to edit member.toml", step.member);
        let has_id = |cluster: &Cluster| cluster.member == step.member;
        let started = wait_for(target, START_TIMEOUT, has_id).context(
            "the member is not responding after its restart. Check its log, and run this command \
             again on the member's machine with the same token",
        )?;
        if !has_id(&started) {
            bail!("the member did not restart; restart it manually, and run this command again");
        }
    }
    bail!(
        "cannot allocate a member ID because other members are joining at the same time; run this \
         command again"
    )
}

/// The cluster removes the former id of an empty member only if its name and address are the same.
fn name_lost_id(before: &Cluster, after: &Cluster) {
    let id = before.member;
    let is_lost = after.members.iter().any(|member| member.id == id && !member.contact);
    if is_lost && before.cluster.is_none() && !before.needs_id {
        println!(
            "member {id} is still listed, but unreachable. If {id} is this machine's former \
             member ID, run `leasehold cluster remove {id}`"
        );
    }
}

/// True if the member never serves again under its present id.
pub(crate) fn is_out(cluster: &Cluster) -> bool {
    let reasons = [SilentReason::Replaced, SilentReason::StateDiffers];
    reasons.iter().any(|reason| cluster.reason.as_deref() == Some(reason.as_str()))
}

fn has_quorum(cluster: &Cluster) -> bool {
    matches!(cluster.mode, MemberMode::Quorum | MemberMode::Sole)
}

fn status(target: &AdminTarget) -> Result<Cluster> {
    AdminClient::new(target)?.get(CLUSTER_PATH)
}

/// Returns the first status that `accepts` is true for, or the last answer after `timeout`.
fn wait_for(
    target: &AdminTarget,
    timeout: Duration,
    accepts: impl Fn(&Cluster) -> bool,
) -> Result<Cluster> {
    let until = Instant::now() + timeout;
    loop {
        let answer = status(target);
        if answer.as_ref().is_ok_and(&accepts) || Instant::now() >= until {
            return answer;
        }
        std::thread::sleep(LOOK_EVERY);
    }
}
