//! The stories: who is hit by what, and what must go on meanwhile.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use tests::lab::address;
use tests::load::AckTail;
use tests::member::Role;
use tests::random::Random;
use tests::tier::deadline;
use tests::wait;

use crate::fault::Fault;
use crate::full_disk;
use crate::late_ack;
use crate::scarce;
use crate::sides;
use crate::soak;
use crate::stage::{NETWORK, Shape, Stage, Window, hold_rest, wall_us};
use crate::upgrade;
use crate::vpns;

/// One story; it builds and ends its own lab.
pub(crate) struct Story {
    pub(crate) name: String,
    pub(crate) play: Box<dyn Fn() -> Result<()>>,
    /// It has a tight time limit or a heavy load, so no other story runs beside it.
    pub(crate) alone: bool,
}

impl Story {
    fn new(name: impl Into<String>, play: impl Fn() -> Result<()> + 'static) -> Self {
        Story { name: name.into(), play: Box::new(play), alone: false }
    }

    fn alone(self) -> Self {
        Story { alone: true, ..self }
    }
}

/// New exchanges a second in stories; four of ten are new clients.
const RATE: f64 = 400.0;
/// As many as bring 500 new clients a second.
const HIGH_RATE: f64 = 1250.0;

const SECOND: Duration = Duration::from_secs(1);
const HOUR: i64 = 3600;

/// Every story, the long ones only if they are wanted.
pub(crate) fn all(long: bool) -> Vec<Story> {
    use Fault::*;
    let two = 2 * SECOND;
    let slow = SlowDisk(Duration::from_millis(100));
    let each = [
        ("killed", Kill, two),
        ("without power", PowerLoss, two),
        ("hung for 2 s", Hang, two),
        ("cut off", Cut, 3 * SECOND),
        ("split off", Split, 3 * SECOND),
        ("mute", Mute, 3 * SECOND),
        ("deaf", Deaf, 3 * SECOND),
        ("flapping", Flap, Duration::ZERO),
        ("an hour ahead", ClockStep(HOUR), two),
        ("an hour behind", ClockStep(-HOUR), two),
        ("out of disk", FullDisk, two),
        ("slow to sync", slow, two),
    ];
    let shapes = [
        ("pair", Shape::Pair),
        ("pair with witness", Shape::PairWithWitness),
        ("three servers", Shape::Three),
    ];
    let mut stories = Vec::new();
    for (shape_name, shape) in shapes {
        for (what, fault, hold) in each {
            // A disk is found to be full when the state is written to it, a minute later; and the
            // pair with a witness and three servers differ in few faults only.
            let late = fault == FullDisk;
            let alike = shape == Shape::Three && !matches!(fault, Kill | Split);
            if (late || alike) && !long {
                continue;
            }
            let play = move || hit(shape, fault, hold, 1);
            let name = format!("{shape_name}: a member is {what}");
            stories.push(Story::new(name, play));
        }
    }
    for (shape_name, shape) in shapes.into_iter().take(2) {
        for seconds in [1, 3, 10, 60] {
            if seconds != 3 && !long {
                continue;
            }
            let play = move || hang_disks(shape, seconds * SECOND);
            let name = format!("{shape_name}: a disk hangs for {seconds} s");
            stories.push(Story::new(name, play).alone());
        }
    }
    if let Some(old) = std::env::var_os("LEASEHOLD_OLD_BIN") {
        for (shape_name, shape) in shapes.into_iter().take(2) {
            let old = std::path::PathBuf::from(&old);
            let name = format!("{shape_name}: the upgrade from an earlier release");
            stories.push(Story::new(name, move || upgrade::play(shape, &old)).alone());
        }
    }
    if long {
        for (shape_name, shape) in shapes.into_iter().take(2) {
            let name = format!("{shape_name}: a member is killed 50 times");
            stories.push(Story::new(name, move || kill_often(shape)).alone());
        }
    }
    stories.push(Story::new("bootstrap: members are cut off", crate::bootstrap::play));
    stories.push(Story::new("soak", soak::play).alone());
    let mut add = |name: &str, play: fn() -> Result<()>| stories.push(Story::new(name, play));
    add("pair: the power fails everywhere", || lose_all_power(Shape::Pair));
    add("three servers: the power fails everywhere", || lose_all_power(Shape::Three));
    add("pair: files are damaged under load", || damage_often(Shape::Pair));
    add("pair with witness: files are damaged under load", || damage_often(Shape::PairWithWitness));
    add("pair: a member is stopped while its disk hangs", stop_with_hung_disk);
    add("pair with witness: the disk of a server fills up", full_disk::play);
    add("pair: clients reach both sides", || sides::both(4 * SECOND));
    add("pair: both sides serve VPNs with the same addresses", || vpns::apart(3 * SECOND));
    add("pair: addresses are scarce and a member is split off", || {
        scarce::hands_change(Shape::Pair, Split, 6 * SECOND)
    });
    add("pair with witness: addresses are scarce and a member is split off", || {
        scarce::hands_change(Shape::PairWithWitness, Split, 10 * SECOND)
    });
    add("three servers: a mute server acknowledges too late", late_ack::play);
    if long {
        add("pair: a member is hung for 20 s", || hit(Shape::Pair, Hang, 20 * SECOND, 1));
        add("pair with witness: a member is hung for 20 s", || {
            hit(Shape::PairWithWitness, Hang, 20 * SECOND, 1)
        });
        add("pair: a member is flapping for minutes", || hit(Shape::Pair, Flap, Duration::ZERO, 8));
        add("pair: clients reach both sides for 10 minutes", || sides::both(600 * SECOND));
    }
    stories
}

/// The leader is hit, then a server that does not lead, so many times; each time service goes on,
/// and after the healing all are back.
fn hit(shape: Shape, fault: Fault, hold: Duration, times: u32) -> Result<()> {
    let mut stage = Stage::set(shape, NETWORK, fault)?;
    stage.open(RATE)?;
    go_on(stage, fault, hold, times)
}

/// The members get a damaged file in turn. The others serve meanwhile, and each heals itself.
fn damage_often(shape: Shape) -> Result<()> {
    let mut stage = Stage::set(shape, NETWORK, Fault::Kill)?;
    stage.open(RATE)?;
    let members = stage.cluster.members.len() as u64;
    let mut random = Random::new(soak::seed()?);
    for turn in 0..6 {
        stage.merged()?;
        once(&mut stage, Fault::Damage(random.draw()), Duration::ZERO, 1 + turn % members)?;
    }
    stage.close(&[])?.clients_content()
}

/// All members lose what they have not synced, under load. No DHCPACK may be among it.
fn lose_all_power(shape: Shape) -> Result<()> {
    let fault = Fault::PowerLoss;
    let mut stage = Stage::set(shape, NETWORK, fault)?;
    stage.open(RATE)?;
    let ids = 1..=stage.cluster.members.len() as u64;
    for _ in 0..3 {
        stage.cluster.members.iter().try_for_each(|member| member.pause())?;
        ids.clone().try_for_each(|id| fault.strike(&stage.lab, &mut stage.cluster, id))?;
        ids.clone().try_for_each(|id| fault.heal(&stage.lab, &mut stage.cluster, id))?;
        stage.cluster.wait_ready()?;
        stage.served(&AckTail::at_end(&stage.acks()), None)?;
    }
    for member in &stage.cluster.members {
        ensure!(!member.log().contains("_damaged"), "taken for damage: {}", member.last_words());
    }
    stage.close(&[])?.clients_content()
}

/// Clients are served again within this time, whatever one disk does.
const SERVED_AGAIN: Duration = Duration::from_secs(4);

/// The process of a leader ends when it is told to, also while its disk finishes nothing.
fn stop_with_hung_disk() -> Result<()> {
    let fault = Fault::HungDisk(60 * SECOND);
    let mut stage = Stage::set(Shape::Pair, NETWORK, fault)?;
    stage.open(RATE)?;
    let id = stage.choose(true)?;
    fault.strike(&stage.lab, &mut stage.cluster, id)?;
    hold_rest(Instant::now(), SECOND);
    let member = &mut stage.cluster.members[id as usize - 1];
    let status = member.stop().with_context(|| member.last_words())?;
    ensure!(status.success(), "{status}: {}", member.last_words());
    stage.served(&AckTail::at_end(&stage.acks()), None)?;
    fault.heal(&stage.lab, &mut stage.cluster, id)?;
    stage.cluster.members[id as usize - 1].start()?;
    stage.close(&[])?.clients_content()
}

/// The leader's disk hangs, then that of a server that does not lead: somebody serves all the same.
fn hang_disks(shape: Shape, hold: Duration) -> Result<()> {
    let fault = Fault::HungDisk(hold);
    let mut stage = Stage::set(shape, NETWORK, fault)?;
    stage.open(RATE)?;
    for leading in [true, false] {
        let id = stage.choose(leading)?;
        let start = Instant::now();
        fault.strike(&stage.lab, &mut stage.cluster, id)?;
        hold_rest(start, SERVED_AGAIN);
        let since = AckTail::at_end(&stage.acks());
        stage.served(&since, None)?;
        let took = start.elapsed();
        ensure!(took < deadline(SERVED_AGAIN + SECOND), "nobody was served for {took:?}");
        // The operator must be able to see what is wrong.
        let hung = &stage.cluster.members[id as usize - 1];
        // Each sync takes `hold`, and the gauge drops whenever one completes.
        let timeout = if took < hold { Duration::ZERO } else { deadline(5 * SECOND) };
        // A write gets older than `hold` only if it happens to wait for another one.
        let least = (hold / 2).min(SECOND).as_secs_f64();
        wait::until(
            &format!("pending write older than {least} s in the metrics"),
            timeout,
            || {
                hung.metric("leasehold_disk_oldest_write_seconds", &[])
                    .ok()?
                    .filter(|age| *age > least)
            },
        )?;
        ensure!(hung.get("/v1/cluster")?.0 == 200 && hung.get("/livez")?.0 == 200);
        hold_rest(start, hold);
        fault.heal(&stage.lab, &mut stage.cluster, id)?;
        stage.cluster.wait_ready()?;
        stage.served(&AckTail::at_end(&stage.acks()), None)?;
        // Otherwise the other disk would hang with leases on it that nobody else knows.
        stage.merged()?;
    }
    stage.close(&[])?.clients_content()
}

fn kill_often(shape: Shape) -> Result<()> {
    let mut stage = Stage::set(shape, NETWORK, Fault::Kill)?;
    stage.open(HIGH_RATE)?;
    go_on(stage, Fault::Kill, SECOND, 25)
}

fn go_on(mut stage: Stage, fault: Fault, hold: Duration, times: u32) -> Result<()> {
    let mut windows = Vec::new();
    for leading in [true, false].repeat(times as usize) {
        let id = stage.choose(leading)?;
        windows.extend(once(&mut stage, fault, hold, id)?);
    }
    let verdict = stage.close(&[])?;
    verdict.clients_content()?;
    let promised = windows.iter().try_for_each(|window| verdict.promised(window));
    promised.with_context(|| stage.cluster.last_words())
}

/// Member `id` is hit for so long. Returns the time during which it is clear who was isolated.
pub(crate) fn once(
    stage: &mut Stage,
    fault: Fault,
    hold: Duration,
    id: u64,
) -> Result<Option<Window>> {
    let start = Instant::now();
    fault.strike(&stage.lab, &mut stage.cluster, id)?;
    let window = meanwhile(stage, fault, id)?;
    hold_rest(start, hold);
    let window = window.map(|window| Window { to_us: wall_us(), ..window });
    fault.heal(&stage.lab, &mut stage.cluster, id)?;
    stage.cluster.wait_ready()?;
    stage.served(&AckTail::at_end(&stage.acks()), None)?;
    Ok(window)
}

/// Checks that every server that is left serves while member `id` is hit. Returns the time
/// that begins once it is clear who is isolated.
fn meanwhile(stage: &Stage, fault: Fault, id: u64) -> Result<Option<Window>> {
    let gone = fault.stops_it();
    let mut alone = Vec::new();
    if fault == Fault::FullDisk {
        stage.unready(id)?;
    }
    if !stage.shape.outvotes_one() && (gone || fault.isolates()) {
        for member in stage.servers_but(id) {
            stage.isolated(member.id)?;
            alone.push(address(member.id));
        }
    }
    let serves = stage.cluster.members[id as usize - 1].role == Role::Server;
    if fault.isolates() && serves {
        stage.isolated(id)?;
        alone.push(address(id));
    }
    if stage.shape.outvotes_one() && (gone || fault.isolates()) {
        // An election may take longer than the others wait before they are isolated, too.
        stage.servers_but(id).try_for_each(|member| stage.follows_another(member, id))?;
    }
    let window = Window { from_us: wall_us(), to_us: 0, alone };
    let since = AckTail::at_end(&stage.acks());
    for member in stage.servers_but(id) {
        stage.served(&since, Some(member.id))?;
    }
    if fault.isolates() && fault.leaves_it_serving() && serves {
        stage.served(&since, Some(id))?;
    }
    Ok((gone || fault.isolates()).then_some(window))
}
