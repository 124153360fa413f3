//! `leasehold cluster can-stop` and `cluster relays`.

use super::backup::date;
use super::named_member::NamedMember;
use crate::client::{AdminClient, AdminTarget, RequestRefused};
use crate::terminal::output::{Listing, Output, OutputFormat, Row, printable};
use anyhow::{Context, Result, ensure};
use clap::Args;
use ops_api::cluster::{CLUSTER_PATH, Cluster};
use ops_api::redundancy::{
    Obstacle, ObstacleKind, REDUNDANCY_PATH, RELAYS_PATH, Redundancy, RelayAgent, RelayAgents,
    StopCheck,
};
use ops_config::value::duration;
use std::io;
use std::time::{Duration, Instant};

const CHECK_INTERVAL: Duration = Duration::from_millis(500);

#[derive(Debug, Args)]
pub(crate) struct CanStopArguments {
    /// The name or ID of the member. Default: the member that this command connects to
    #[arg(value_name = "MEMBER")]
    named: Option<NamedMember>,
    /// Maximum time to wait until the member can be stopped safely
    #[arg(long, value_name = "DURATION", default_value = "0s", value_parser = duration)]
    wait: u32,
    #[command(flatten)]
    output: Output,
    #[command(flatten)]
    target: AdminTarget,
}

#[derive(Debug, Args)]
pub(crate) struct RelaysArguments {
    #[command(flatten)]
    output: Output,
    #[command(flatten)]
    target: AdminTarget,
}

pub(super) fn can_stop(arguments: &CanStopArguments) -> Result<()> {
    let deadline = Instant::now() + Duration::from_secs(arguments.wait.into());
    let check = loop {
        let checked = check(arguments);
        let is_final =
            checked.as_ref().map_or_else(|it| it.is::<RequestRefused>(), |it| it.can_stop);
        if is_final || Instant::now() >= deadline {
            break checked?;
        }
        std::thread::sleep(CHECK_INTERVAL);
    };
    match arguments.output.output {
        OutputFormat::Table => print!("{}", text(&check)),
        OutputFormat::Json => println!("{}", serde_json::to_string_pretty(&check)?),
        format => list(&check.obstacles, format)?,
    }
    ensure!(check.can_stop, "it is not safe to stop {}", printable(&check.name));
    Ok(())
}

fn check(arguments: &CanStopArguments) -> Result<StopCheck> {
    let api = AdminClient::new(&arguments.target)?;
    let cluster: Cluster = api.get(CLUSTER_PATH)?;
    ensure!(
        cluster.cluster.is_some(),
        "this member does not belong to a cluster; see `leasehold status`"
    );
    let id = arguments.named.as_ref().map_or(Ok(cluster.member), |named| named.id_in(&cluster))?;
    check_of(&api, id)
}

fn check_of(api: &AdminClient, id: u64) -> Result<StopCheck> {
    let Redundancy { members, .. } = api.get(REDUNDANCY_PATH)?;
    let check = members.into_iter().find(|check| check.member == id);
    check.with_context(|| {
        format!("there is no member {id}; `leasehold cluster status` lists the members")
    })
}

/// True if the other members would have no quorum without this one. The progress of a drain still
/// counts a member that has stopped within the last second.
pub(super) fn is_needed_for_quorum(api: &AdminClient, id: u64) -> bool {
    // Earlier releases have no such check.
    check_of(api, id).is_ok_and(|it| it.obstacles.iter().any(|it| it.kind == ObstacleKind::Quorum))
}

/// Returns the reason why a drain without `--force` would be refused.
pub(super) fn drain_refusal(api: &AdminClient, id: u64) -> Option<String> {
    // Earlier releases have no such check.
    check_of(api, id).ok()?.drain_refusal().map(|reason| printable(&reason))
}

/// Warns of relay agents that are not known to reach another server.
pub(super) fn warn_of_unconfirmed_relays(api: &AdminClient, id: u64) {
    // Earlier releases have no such check.
    let obstacles = check_of(api, id).into_iter().flat_map(|check| check.obstacles);
    for obstacle in obstacles.filter(|it| it.kind == ObstacleKind::UnconfirmedRelay) {
        eprintln!("Warning: {}. {}", printable(&obstacle.title), obstacle.advice);
    }
}

pub(super) fn relays(arguments: &RelaysArguments) -> Result<()> {
    let RelayAgents { items, .. } = AdminClient::new(&arguments.target)?.get(RELAYS_PATH)?;
    list(&items, arguments.output.output)
}

fn list(items: &[impl Row], format: OutputFormat) -> Result<()> {
    let mut listing = Listing::new(io::stdout().lock(), format);
    listing.page(items)?;
    Ok(listing.finish()?)
}

fn text(StopCheck { name, can_stop, obstacles, notes, .. }: &StopCheck) -> String {
    let verb = if *can_stop { "can" } else { "cannot" };
    let mut lines = vec![format!("{name} {verb} be stopped safely.")];
    for Obstacle { title, advice, .. } in obstacles {
        lines.extend([String::new(), format!("{title}."), format!("  What to do: {advice}")]);
    }
    lines.extend(notes.iter().filter(|_| *can_stop).cloned());
    lines.iter().map(|line| printable(line) + "\n").collect()
}

impl Row for Obstacle {
    const COLUMNS: &'static [&'static str] = &["kind", "title", "advice"];

    fn cells(&self) -> Vec<String> {
        vec![self.kind.to_string(), self.title.clone(), self.advice.clone()]
    }
}

impl Row for RelayAgent {
    const COLUMNS: &'static [&'static str] =
        &["address", "vpn", "kind", "coverage", "reaches", "misses", "replies_lost", "last_client"];

    fn cells(&self) -> Vec<String> {
        vec![
            self.address.to_string(),
            self.vpn.clone().unwrap_or_default(),
            if self.direct { "link" } else { "relay" }.to_owned(),
            self.coverage.to_string(),
            self.reaches.join(","),
            self.misses.join(","),
            self.replies_lost.join(","),
            date(self.last_client),
        ]
    }
}
