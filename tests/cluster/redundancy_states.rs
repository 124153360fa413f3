//! Compares `cluster can-stop` with reality: in seeded states with slips of an operator, it asks,
//! stops the member, and sends clients. All members are real processes.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use tests::cluster::{Cluster, NETWORK, NETWORK6, has_its_share};
use tests::random::Random;
use tests::subscribers::Subscribers;
use tests::wait;

/// A path counts if it has carried this many clients since the last slip.
const CLIENTS: u32 = 20;

#[derive(Clone, Copy, Debug)]
enum Slip {
    /// A relay agent keeps the address of only this server.
    OneServer,
    /// The replies of the server to a relay agent are lost.
    LostReplies,
    /// The server restarts without DHCPv6.
    NoIpv6,
    /// The server gets another DHCP address, and the relay agents keep the old one.
    NewAddress,
    /// It is drained, and nobody ends that.
    Drained,
    /// A member is killed.
    Down,
    /// No slip: a member restarts.
    Restart,
}

fn commit(
    slip: Slip,
    cluster: &mut Cluster,
    paths: &mut [Subscribers],
    random: &mut Random,
) -> Result<()> {
    let is_down = matches!(slip, Slip::Down | Slip::Restart);
    let position =
        random.below(if is_down { cluster.members.len() } else { cluster.servers().len() });
    if let Slip::OneServer = slip {
        paths[random.below(paths.len())].forward_to(cluster, &[position]);
    }
    let is_last = cluster.members.iter().filter(|member| member.is_running()).count() == 1;
    let member = &mut cluster.members[position];
    match slip {
        _ if !member.is_running() => {}
        Slip::OneServer => {}
        Slip::LostReplies => paths[0].deaf_to = Some(*member.addresses.dhcp.ip()),
        // An impossible drain is refused.
        Slip::Drained => drop(member.command(&["cluster", "drain", "--force", "--wait", "5s"])?),
        Slip::Down if is_last => {}
        Slip::Down => member.kill()?,
        Slip::NoIpv6 | Slip::NewAddress | Slip::Restart => {
            member.stop()?;
            match slip {
                Slip::NoIpv6 => member.dhcp6 = None,
                Slip::NewAddress => {
                    member.addresses.dhcp.set_ip([127, 0, 2, member.id as u8].into())
                }
                _ => {}
            }
            member.configure("")?;
            member.start()?;
        }
    }
    Ok(())
}

/// Returns the verdict for one state, after it has checked it.
fn verdict_of_state(seed: u64) -> Result<bool> {
    use Slip::*;
    let mut random = Random::new(seed);
    let (servers, witness) =
        random.pick(&[(2, false), (2, false), (2, true), (2, true), (3, false)]);
    let mut cluster = Cluster::start6(servers, witness, &format!("{NETWORK}{NETWORK6}"))?;
    (1..=servers).try_for_each(|id| has_its_share(&cluster.members[0], id))?;
    let mut paths =
        [Subscribers::v4(&cluster, 1)?, Subscribers::v4(&cluster, 2)?, Subscribers::v6(&cluster)?];
    if random.below(4) > 0 {
        for path in &mut paths {
            let usual = std::mem::replace(&mut path.retransmit_after, Duration::from_secs(4));
            path.serve(CLIENTS)?;
            path.retransmit_after = usual;
        }
    }
    let all = [OneServer, OneServer, LostReplies, NoIpv6, NewAddress, Drained, Down, Down];
    let mut slips: Vec<Slip> =
        (0..random.pick(&[0, 1, 1, 2, 2, 3])).map(|_| random.pick(&all)).collect();
    let is_healthy = slips.is_empty();
    slips.extend((random.below(3) == 0 && is_healthy).then_some(Restart));
    for slip in &slips {
        commit(*slip, &mut cluster, &mut paths, &mut random)?;
    }
    // Some states are checked before the others have noticed the slip.
    if is_healthy {
        cluster.wait_level()?;
    }
    wait::hold(Duration::from_millis(if is_healthy { 1_500 } else { random.pick(&[0, 1_500]) }));
    let mut carrying = Vec::new();
    for path in &mut paths {
        if is_healthy {
            // On a busy machine, a late offer would look like a lost one.
            path.retransmit_after = Duration::from_secs(4);
        }
        if path.serve(CLIENTS)? == CLIENTS {
            carrying.push(path);
        }
    }
    let running: Vec<usize> =
        (0..cluster.members.len()).filter(|it| cluster.members[*it].is_running()).collect();
    let (stopped, asked) = (random.pick(&running), random.pick(&running));
    let name = cluster.members[stopped].name.clone();
    let answer = cluster.members[asked].command(&["cluster", "can-stop", &name])?;
    let (is_safe, text) = (answer.status.success(), String::from_utf8_lossy(&answer.stdout));
    let state = format!("{servers} servers, witness {witness}, {slips:?}: {text}");
    ensure!(
        text.contains("be stopped safely"),
        "no verdict; {state}{answer:?}\n{}",
        cluster.last_words()
    );
    ensure!(is_safe || !is_healthy, "a false alarm; {state}");
    if is_safe {
        let member = &mut cluster.members[stopped];
        if random.below(2) == 0 {
            member.kill()?
        } else {
            member.stop().map(drop)?
        }
        for path in carrying {
            path.retransmit_after = Duration::from_secs(1);
            ensure!(
                path.serve(CLIENTS)? == CLIENTS,
                "unserved clients; {state}{}",
                cluster.last_words()
            );
        }
    }
    Ok(is_safe)
}

/// Returns the number of safe states.
fn check(seeds: std::ops::Range<u64>, threads: usize) -> Result<usize> {
    std::thread::scope(|scope| {
        let run = |first| {
            let own = seeds.clone().skip(first).step_by(threads);
            let state = |seed| verdict_of_state(seed).with_context(|| format!("seed {seed}"));
            scope.spawn(move || own.map(state).collect::<Result<Vec<bool>>>())
        };
        let running: Vec<_> = (0..threads).map(run).collect();
        let verdicts = running.into_iter().map(|thread| thread.join().expect("no panic"));
        Ok(verdicts.collect::<Result<Vec<_>>>()?.concat().into_iter().filter(|it| *it).count())
    })
}

#[test]
#[ignore = "test-system/load: generates load"]
fn can_stop_is_right_in_some_states() -> Result<()> {
    check(0..8, 2).map(drop)
}

#[test]
#[ignore = "test-long/endurance: starts 200 clusters"]
fn can_stop_is_right_in_200_states() -> Result<()> {
    let safe = check(0..200, 4)?;
    println!("{safe} safe and {} unsafe states", 200 - safe);
    ensure!((50..=150).contains(&safe), "each verdict must occur in a quarter of the states");
    Ok(())
}
