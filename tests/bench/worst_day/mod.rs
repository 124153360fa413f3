//! The part `worst-day`: a region's subscribers start after a power failure, their relay agents run
//! bulk leasequeries, and the leader is killed halfway.

mod network;
mod table;

use std::collections::BTreeMap;
use std::fs;
use std::net::{SocketAddrV4, SocketAddrV6};
use std::thread::{ScopedJoinHandle, scope, sleep};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use tests::lab::{address, address6};
use tests::load::parse_duration;
use tests::load::storm::{BulkQueries, Program, Region, Served, Storm, boot, query_in_bulk};
use tests::process::peak_resident_octets;

use crate::case::{Case, Lab, RunningCase};
use crate::failover::{process_of, signal, victim};
pub(crate) use table::table;

/// The generator builds its tables in this time before the storm.
const PREPARATION: Duration = Duration::from_secs(2);

#[derive(clap::Args)]
pub(crate) struct Settings {
    /// Part `worst-day`: the number of subscribers. A run with a tenth of them comes first
    #[arg(long, default_value_t = 1_000_000,
          value_parser = clap::value_parser!(u32).range(10..=i64::from(Region::MAX_SUBSCRIBERS)))]
    region: u32,

    /// Part `worst-day`: all subscribers start within this time
    #[arg(long, default_value = "60s", value_parser = parse_duration)]
    boot_window: Duration,

    /// Part `worst-day`: the DHCPv4 clients, which the subscribers run in equal shares
    #[arg(long, value_delimiter = ',', default_value = "dhcpcd,networkd,dhclient,udhcpc")]
    boot_clients: Vec<Program>,

    /// Part `worst-day`: subscribers without their leases after this time are unserved
    #[arg(long, default_value = "15m", value_parser = parse_duration)]
    boot_limit: Duration,
}

impl Settings {
    /// Returns the regions with which a case is measured. Other servers get only the small one.
    pub(crate) fn regions(&self, case: &Case) -> impl Iterator<Item = Region> {
        let sizes = [Some(self.region / 10), case.is_ours().then_some(self.region)];
        sizes.into_iter().flatten().map(|subscribers| Region { subscribers })
    }
}

pub(crate) struct Day {
    case: Case,
    region: Region,
    served: Served,
    bulk: Option<BulkQueries>,
    kill: Kill,
    /// The peak resident bytes of the largest server.
    memory: u64,
}

struct Kill {
    server: String,
    after: Duration,
    memory: u64,
}

impl Day {
    /// Returns an error if our server has failed a subscriber or a relay agent.
    pub(crate) fn check(&self) -> Result<()> {
        let Served { unserved, duplicates, .. } = self.served;
        let open = self.bulk.as_ref().map_or(0, |bulk| BulkQueries::TOTAL - bulk.completed);
        ensure!(
            !self.case.is_ours() || (unserved, duplicates, open) == (0, 0, 0),
            "{unserved} of {} subscribers unserved, {duplicates} duplicates, \
             {open} bulk leasequeries incomplete",
            self.region.subscribers
        );
        Ok(())
    }
}

pub(crate) fn measure(lab: &Lab, case: &Case, region: Region, settings: &Settings) -> Result<Day> {
    // The region's routes must not affect other parts.
    let lab = &lab.further(0)?;
    let cases = network::dual_stack(case)?;
    let running = cases.iter().map(|case| network::start(lab, case, region));
    let running = running.collect::<Result<Vec<_>>>()?;
    network::route(lab)?;
    let storm = Storm {
        region,
        programs: settings.boot_clients.clone(),
        servers: [1, 2].map(|id| SocketAddrV4::new(address(id), 67)).into(),
        servers6: [1, 2].map(|id| SocketAddrV6::new(address6(id), 547, 0, 0)).into(),
        window: settings.boot_window,
        limit: settings.boot_limit,
    };
    eprintln!("{:24} {:20} {:>9}", case.name, "subscribers starting", region.subscribers);
    let start = Instant::now() + PREPARATION;
    let (served, bulk, kill) = lab.namespace("load").run(|| {
        scope(|scope| {
            let bulk = case.leasequery.then(|| scope.spawn(|| query_in_bulk(&storm, start)));
            let served = scope.spawn(|| boot(&storm, start));
            sleep(PREPARATION + storm.window / 2);
            let kill = kill(&running, victim(lab, case)?, start)?;
            Ok((join(served)?, bulk.map(join), kill))
        })
    })?;
    let timeline = lab.file(&format!("worst-day-{}-{}.csv", case.name, region.subscribers));
    fs::write(timeline, served.timeline.csv())?;
    let memory = peak_memory(&running, |server| server != kill.server)?.max(kill.memory);
    Ok(Day { case: *case, region, served, bulk, kill, memory })
}

fn join<T>(thread: ScopedJoinHandle<'_, T>) -> T {
    thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}

fn kill(running: &[RunningCase<'_>], server: String, start: Instant) -> Result<Kill> {
    let memory = peak_memory(running, |name| name == server)?;
    running.iter().try_for_each(|case| signal("KILL", process_of(case, &server)?))?;
    Ok(Kill { server, after: start.elapsed(), memory })
}

/// Returns the peak of the largest chosen server. The processes of one server are added up.
fn peak_memory(running: &[RunningCase<'_>], is_chosen: impl Fn(&str) -> bool) -> Result<u64> {
    let mut servers = BTreeMap::<String, u64>::new();
    for case in running {
        for (name, id) in case.processes()?.into_iter().filter(|(name, _)| is_chosen(name)) {
            let peak = peak_resident_octets(id).with_context(|| format!("{name} has crashed"))?;
            *servers.entry(name).or_default() += peak;
        }
    }
    servers.into_values().max().context("no server")
}
