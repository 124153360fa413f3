//! Partitions and kills while a cluster forms from `[bootstrap]`, and while a wiped member returns.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use tests::bootstrap::{formed, listed, wipe};
use tests::cluster::{Cluster, status};
use tests::lab::Lab;
use tests::random::Random;
use tests::tier::is_long;
use tests::wait;

/// Cuts a member off from one or both of the others.
fn partition(lab: &Lab, id: u64, random: &mut Random) -> Result<()> {
    let others = lab.others(id);
    lab.deafen(id, random.pick(&[&others[..], &others[..], &others[..1], &others[1..]]))
}

/// Returns the ids of the clusters that have a configuration, and so can serve clients.
fn serving_after(cluster: &Cluster, millis: usize) -> Result<Vec<String>> {
    wait::hold(Duration::from_millis(millis as u64));
    // A member restarts when it takes a new id.
    let seen = cluster
        .members
        .iter()
        .map(|member| wait::until("a status", wait::TIMEOUT, || status(member).ok()));
    let seen = seen.collect::<Result<Vec<_>>>()?;
    let configured = seen.iter().filter(|it| it["config_revision"] != 0);
    Ok(configured.map(|it| it["cluster"].to_string()).collect())
}

fn play_seed(seed: u64) -> Result<()> {
    let (lab, mut random) = (Lab::up(3)?, Random::new(seed));
    let mut cluster = listed(lab.cluster(2)?)?;
    let (first, mut serving) = (random.below(3), BTreeSet::new());
    (0..3).try_for_each(|it| cluster.members[(first + it) % 3].start())?;
    for _ in 0..3 {
        wait::hold(Duration::from_millis(random.below(700) as u64));
        partition(&lab, random.pick(&[1, 2, 3]), &mut random)?;
        if random.below(2) == 0 {
            let member = &mut cluster.members[random.below(3)];
            member.kill()?;
            member.start()?;
        }
        serving.extend(serving_after(&cluster, random.below(4_000))?);
        lab.hear_all()?;
    }
    serving.insert(formed(&cluster)?);

    // Only the first member ever creates a cluster.
    let wiped = &mut cluster.members[random.pick(&[0, 0, 1, 2])];
    partition(&lab, wiped.id, &mut random)?;
    wipe(wiped)?;
    serving.extend(serving_after(&cluster, 8_000)?);
    lab.hear_all()?;
    serving.insert(formed(&cluster)?);
    ensure!(serving.len() == 1, "more than one cluster: {serving:?}");
    Ok(())
}

pub(crate) fn play() -> Result<()> {
    (0..if is_long() { 20 } else { 1 })
        .try_for_each(|seed| play_seed(seed).with_context(|| format!("seed {seed}")))
}
