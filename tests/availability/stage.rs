//! A cluster under load in its lab, and what is demanded of it in the end.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{Ipv4Addr, SocketAddrV6};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use anyhow::{Context, Result, ensure};
use serde_json::{Map, Value};
use tests::check::{Listing, Violation, check, events_around};
use tests::cluster::Cluster;
use tests::lab::{Lab, address, address6, relay};
use tests::load::{Ack, AckKind, AckTail, Background, LoadOptions, Retransmit, Summary, read_acks};
use tests::member::{MemberProcess, Role, binary};
use tests::tier::{deadline, is_long};
use tests::wait;

use crate::fault::{Fault, build_library};
use crate::routers::Routers;

/// Which members there are.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Shape {
    /// Two servers.
    Pair,
    /// Two servers and a witness.
    PairWithWitness,
    /// Three servers.
    Three,
}

impl Shape {
    fn servers(self) -> u64 {
        if self == Shape::Three { 3 } else { 2 }
    }

    /// Whether the others are a majority when one is gone.
    pub(crate) fn outvotes_one(self) -> bool {
        self != Shape::Pair
    }
}

/// The lease time of the network, and the most that a member may promise alone, in seconds.
pub(crate) const LEASE_SECONDS: u32 = 7200;
const MCLT_SECONDS: u32 = 3600;

/// Leases count from their clients' requests: one that waited for an election is shorter by that.
const WAITED_SECONDS: u32 = 5;

/// Within this time a client repeats its request, and starts again.
const SETTLED_US: u64 = 1_000_000;

/// A large network with long leases: whatever ends early was lost.
pub(crate) const NETWORK: &str = r#"
[cluster]
mclt = "1h"

[lease]
default = "2h"

[[subnet]]
prefix = "10.16.0.0/12"
pools = ["10.16.1.0-10.31.255.0"]
options = { routers = ["10.16.0.1"] }

[leasequery]
permitted = ["10.16.0.0/12", "192.0.2.0/24"]
"#;

/// The most files and sockets that a member can open: what many systems allow.
const DESCRIPTORS: u32 = 1024;

/// ACKs of a kind that must follow a fault: proof that service went on.
const ACKS_ENOUGH: usize = 40;

/// A cluster that serves, with the lab around it and clients that come and renew.
pub(crate) struct Stage {
    pub(crate) lab: Lab,
    pub(crate) cluster: Cluster,
    pub(crate) shape: Shape,
    /// A host that hangs for so many seconds sends an ACK so late. A client counts its lease from
    /// its request (RFC 2131 section 4.4.1), the ACK file from the ACK.
    pub(crate) ack_delay_seconds: u32,
    /// The clients of DHCPv6, if there are any.
    pub(crate) routers: Option<Routers>,
    load: Option<Background>,
    /// The id of each member in the cluster. After a rejoin it differs from that in the lab.
    member_ids: Vec<u64>,
}

impl Stage {
    /// Starts a cluster on whose members `fault` can be let loose.
    pub(crate) fn set(shape: Shape, network: &str, fault: Fault) -> Result<Self> {
        Stage::set_with(&binary()?, shape, network, fault)
    }

    /// As [`Stage::set`], with members that run this program.
    pub(crate) fn set_with(
        program: &Path,
        shape: Shape,
        network: &str,
        fault: Fault,
    ) -> Result<Self> {
        let mut lab = Lab::up(shape.servers() + u64::from(shape == Shape::PairWithWitness))?;
        let mut cluster = lab.cluster(shape.servers())?;
        let library = build_library(cluster.folder())?;
        for member in &mut cluster.members {
            if member.role == Role::Server && network.contains("[[subnet6]]") {
                member.dhcp6 = Some(SocketAddrV6::new(address6(member.id), 547, 0, 0));
                member.configure("")?;
            }
            fault.prepare(&mut lab, member, &library)?;
            member.install(program);
            member.limit_descriptors(DESCRIPTORS);
            member.start()?;
        }
        let member_ids = cluster.members.iter().map(|member| member.id).collect();
        let (ack_delay_seconds, routers, load) = (0, None, None);
        let stage = Stage { lab, cluster, shape, ack_delay_seconds, routers, load, member_ids };
        stage.cluster.form()?;
        stage.cluster.apply(network)?;
        stage.cluster.wait_ready()?;
        Ok(stage)
    }

    /// Returns the id under which the cluster knows this member of the lab.
    pub(crate) fn member_id(&self, id: u64) -> u64 {
        self.member_ids[id as usize - 1]
    }

    pub(crate) fn unused_member_id(&self) -> u64 {
        self.member_ids.iter().max().map_or(1, |id| id + 1)
    }

    /// Asks a member for its new id.
    pub(crate) fn read_member_id(&mut self, place: usize) -> Result<()> {
        let status = tests::cluster::status(&self.cluster.members[place])?;
        self.member_ids[place] = status["member"].as_u64().context("no id")?;
        Ok(())
    }

    /// Where the main load's ACKs are.
    pub(crate) fn acks(&self) -> PathBuf {
        self.cluster.folder().join("acks")
    }

    /// Clients through relay agent `number`, with ACK file and client numbers of their own.
    pub(crate) fn options(&self, number: u8, work: &str, rate: f64) -> Result<LoadOptions> {
        let mut options = LoadOptions::new(self.cluster.servers(), relay(number));
        options.work = work.parse().map_err(anyhow::Error::msg)?;
        // The light build must not saturate the machine.
        options.rate = Some(if is_long() { rate } else { rate.min(200.0) });
        options.outstanding = Some(20_000);
        options.duration = Duration::from_secs(24 * 3600);
        // Impatient clients: what they meet is more, and a test is over sooner.
        options.retransmit = Retransmit::Every(Duration::from_millis(250));
        options.linger = deadline(Duration::from_secs(20));
        options.first_client = u32::from(number) << 24;
        options.clients = 1 << 24;
        options.acks = Some(self.cluster.folder().join(match number {
            1 => "acks".to_owned(),
            other => format!("acks{other}"),
        }));
        Ok(options)
    }

    /// Lets clients come: new ones, renewing ones, and ones that leave.
    pub(crate) fn open(&mut self, rate: f64) -> Result<()> {
        self.open_with("dora=4,renew=5,release=1", rate)
    }

    /// As [`Stage::open`], with another mix.
    pub(crate) fn open_with(&mut self, work: &str, rate: f64) -> Result<()> {
        let options = self.options(1, work, rate)?;
        self.load = Some(Background::start(options, Some(self.lab.clients())));
        self.served(&AckTail::at_end(&self.acks()), None)
    }

    /// Waits until new clients were served and old ones renewed, by this server or by any.
    pub(crate) fn served(&self, since: &AckTail, by: Option<u64>) -> Result<()> {
        let (mut tail, mut seen) = (since.clone(), BTreeMap::new());
        let who = by.map_or("any server".to_owned(), |id| format!("m{id}"));
        wait::until(&format!("service by {who}"), wait::TIMEOUT, || {
            for ack in tail.more().ok()? {
                if by.is_none_or(|id| ack.server == address(id)) {
                    *seen.entry(ack.kind.name()).or_insert(0) += 1;
                }
            }
            let enough = |kind: AckKind| seen.get(kind.name()).is_some_and(|n| *n >= ACKS_ENOUGH);
            (enough(AckKind::Dora) && enough(AckKind::Renew)).then_some(())
        })
        .and_then(|()| {
            // [AV-Q7] An isolated server that can be outvoted leaves DHCPv6 to the others.
            let defers = |id: &u64| self.shape.outvotes_one() && self.is_isolated(*id);
            let mut routers = self.routers.iter();
            routers.try_for_each(|routers| routers.served(by.filter(|id| !defers(id))))
        })
        .with_context(|| format!("ACKs meanwhile: {seen:?}\n{}", self.traffic()))
        .with_context(|| self.cluster.last_words())
    }

    /// Returns the status and the DHCP counters of each running member, to explain missing ACKs.
    fn traffic(&self) -> String {
        let describe = |member: &MemberProcess| {
            let (_, metrics) = member.get("/metrics").ok()?;
            let is_counted = |line: &&str| {
                line.starts_with("leasehold_dhcp")
                    && !line.contains("_bucket")
                    && !line.ends_with(" 0")
            };
            let counters = Vec::from_iter(metrics.lines().filter(is_counted)).join("\n");
            let status = member.command(&["status"]).ok()?.stdout;
            Some(format!("{}: {}{counters}\n", member.name, String::from_utf8_lossy(&status)))
        };
        self.cluster.members.iter().filter_map(describe).collect()
    }

    /// The member (its id) to hit: the one that leads, or a server that does not.
    pub(crate) fn choose(&self, leading: bool) -> Result<u64> {
        let leader = self.cluster.leader()?;
        if leading {
            return Ok(self.cluster.members[leader].id);
        }
        let mut others = self.cluster.members.iter().filter(|member| member.role == Role::Server);
        let other = others.find(|member| member.id != leader as u64 + 1);
        Ok(other.context("no other server")?.id)
    }

    /// The servers but this one.
    pub(crate) fn servers_but(&self, id: u64) -> impl Iterator<Item = &MemberProcess> {
        let servers = self.cluster.members.iter().filter(|member| member.role == Role::Server);
        servers.filter(move |member| member.id != id)
    }

    /// Waits until a member says that it does not serve, or nothing any more.
    pub(crate) fn unready(&self, id: u64) -> Result<()> {
        let member = &self.cluster.members[id as usize - 1];
        let unready = || (!member.is_ready()).then_some(());
        wait::until(&format!("end of service of m{id}"), 2 * wait::TIMEOUT, unready)
            .with_context(|| member.last_words())
    }

    fn is_isolated(&self, id: u64) -> bool {
        let member = &self.cluster.members[id as usize - 1];
        member.metric("leasehold_mode", &["mode=\"isolated\""]).is_ok_and(|it| it == Some(1.0))
    }

    /// Waits until a member says that it is isolated.
    pub(crate) fn isolated(&self, id: u64) -> Result<()> {
        let member = &self.cluster.members[id as usize - 1];
        wait::until(&format!("isolated m{id}"), wait::TIMEOUT, || {
            self.is_isolated(id).then_some(())
        })
        .with_context(|| member.last_words())
    }

    /// Waits until a member has a quorum, under another leader than member `lost`.
    pub(crate) fn follows_another(&self, member: &MemberProcess, lost: u64) -> Result<()> {
        let lost_id = self.member_id(lost);
        wait::until(&format!("a quorum without m{lost}"), wait::TIMEOUT, || {
            let status = tests::cluster::status(member).ok()?;
            (status["mode"] == "quorum" && status["leader"].as_u64()? != lost_id).then_some(())
        })
        .with_context(|| self.cluster.last_words())
    }

    /// Ends the load, waits until all members are level and demands what must hold when every fault
    /// is healed. `mine` are further ACK files.
    pub(crate) fn close(&mut self, mine: &[PathBuf]) -> Result<Verdict> {
        let summary = match self.load.take() {
            Some(load) => load.stop()?,
            None => Summary::default(),
        };
        let mut acks = read_acks(&self.acks())?;
        for path in mine {
            acks.extend(read_acks(path)?);
        }
        acks.sort_by_key(|ack| ack.wall_us);
        for ack in &mut acks {
            ack.lease_seconds = ack.lease_seconds.saturating_sub(self.ack_delay_seconds);
        }
        self.converged(&acks).with_context(|| self.cluster.last_words())?;
        Ok(Verdict { summary, acks })
    }

    /// Waits until every promise that a member made alone is known to the others.
    pub(crate) fn merged(&self) -> Result<()> {
        for member in &self.cluster.members {
            wait::until("empty journal", wait::TIMEOUT, || {
                let entries = member.metric("leasehold_journal_unmerged_records", &[]).ok()?;
                (entries == Some(0.0)).then_some(())
            })
            .with_context(|| member.last_words())?;
        }
        Ok(())
    }

    fn converged(&self, acks: &[Ack]) -> Result<()> {
        self.cluster.wait_ready()?;
        self.merged()?;
        for member in &self.cluster.members {
            let conflicts = member.metric("leasehold_lease_conflicts_total", &[])?.unwrap_or(0.0);
            ensure!(conflicts == 0.0, "{}: {conflicts} conflicts", member.name);
        }
        self.cluster.wait_level()?;
        let texts = self.same_everywhere()?;
        let mut listings = Vec::new();
        for (member, text) in self.cluster.members.iter().zip(&texts) {
            let leases = serde_json::from_str(text).context("lease list")?;
            listings.push(Listing { member: member.name.clone(), leases });
        }
        let checked = check(acks, &listings, wall_us() / 1_000_000);
        let first = &checked.violations[..checked.violations.len().min(10)];
        let mut shown: Vec<String> = first.iter().map(ToString::to_string).collect();
        let addresses: BTreeSet<Ipv4Addr> = first.iter().map(Violation::address).collect();
        shown.extend(addresses.into_iter().map(|address| self.past_of(address, acks)));
        let count = checked.violations.len();
        ensure!(count == 0, "{count} broken promises:\n{}", shown.join("\n"));
        Ok(())
    }

    /// What the clients and the cluster know about the past of an address.
    fn past_of(&self, address: Ipv4Addr, acks: &[Ack]) -> String {
        let command = ["lease", "history", "--ip", &address.to_string()];
        let history = self.cluster.members[0].succeed(&command);
        let history = history.unwrap_or_else(|error| format!("{error:#}"));
        format!("\naround {address}:\n{}{history}", events_around(acks, address))
    }

    /// What every member lists, once they all list the same: released addresses become free a while
    /// after the last client has gone.
    fn same_everywhere(&self) -> Result<Vec<String>> {
        let mut texts = Vec::new();
        let same = wait::until("state that is the same everywhere", wait::TIMEOUT, || {
            texts = self.cluster.members.iter().map(listing).collect::<Result<_>>().ok()?;
            first_difference(&texts).is_none().then_some(())
        });
        same.with_context(|| first_difference(&texts).unwrap_or_default())?;
        Ok(texts)
    }
}

/// Everything that a member lists, but for what depends on the moment of the listing.
fn listing(member: &MemberProcess) -> Result<String> {
    let text = member.succeed(&["lease", "list", "--output", "json"])?;
    let lines = text.lines().map(|line| match line.split_once("\"remaining\":") {
        Some((before, after)) => {
            let after = after.trim_start_matches(|letter: char| letter.is_ascii_digit());
            format!("{before}\"remaining\":0{after}\n")
        }
        None => format!("{line}\n"),
    });
    Ok(lines.collect())
}

/// The results of the clients at the end.
pub(crate) struct Verdict {
    pub(crate) summary: Summary,
    pub(crate) acks: Vec<Ack>,
}

impl Verdict {
    /// Demands that no client was refused, left alone or given another's address.
    pub(crate) fn clients_content(&self) -> Result<()> {
        let Summary { duplicates, renewals_refused, lapsed, unfinished, .. } = self.summary;
        ensure!(duplicates == 0, "{duplicates} addresses had two clients");
        let refused = self.acks.iter().find(|ack| ack.kind == AckKind::Refused);
        ensure!(renewals_refused == 0, "{renewals_refused} renewals were refused: {refused:?}");
        ensure!(lapsed == 0, "{lapsed} leases ran out while their clients asked for more");
        ensure!(unfinished == 0, "{unfinished} clients were never served");
        Ok(())
    }

    /// How many addresses had a second client.
    pub(crate) fn changed_hands(&self) -> usize {
        let mut clients: BTreeMap<Ipv4Addr, BTreeSet<[u8; 6]>> = BTreeMap::new();
        for ack in self.acks.iter().filter(|ack| ack.kind != AckKind::Release) {
            clients.entry(ack.address).or_default().insert(ack.mac);
        }
        clients.values().filter(|clients| clients.len() > 1).count()
    }

    /// Demands that this server, while isolated, promised no more than it may alone, and that
    /// others promised in full.
    pub(crate) fn promised(&self, during: &Window) -> Result<()> {
        let no_promise = [AckKind::Release, AckKind::Refused];
        let acks = self.acks.iter().filter(|ack| !no_promise.contains(&ack.kind));
        for ack in acks.filter(|ack| (during.from_us..during.to_us).contains(&ack.wall_us)) {
            let alone = during.alone.contains(&ack.server);
            let may = if alone { MCLT_SECONDS } else { LEASE_SECONDS };
            // This server may have been alone until just before. What it promised then may still be
            // on its way, or be repeated to a client that has started again.
            let is_early = ack.wall_us < during.from_us + SETTLED_US;
            let least = if alone || is_early { 1 } else { LEASE_SECONDS - WAITED_SECONDS };
            let right = (least..=may).contains(&ack.lease_seconds);
            let (address, server, told) = (ack.address, ack.server, ack.lease_seconds);
            ensure!(right, "{server} promised {address} for {told} s, not {may}; alone: {alone}");
        }
        Ok(())
    }
}

/// A time during which these servers were isolated, and no other.
pub(crate) struct Window {
    pub(crate) from_us: u64,
    pub(crate) to_us: u64,
    pub(crate) alone: Vec<Ipv4Addr>,
}

/// Now, in microseconds since 1970.
pub(crate) fn wall_us() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_micros() as u64)
}

/// Lets the rest of a time pass that began at `start`.
pub(crate) fn hold_rest(start: Instant, duration: Duration) {
    wait::hold(duration.saturating_sub(start.elapsed()));
}

/// The first line in which a member's listing differs from the first member's.
fn first_difference(texts: &[String]) -> Option<String> {
    for (number, text) in texts.iter().enumerate().skip(1) {
        if let Some((one, two)) =
            texts[0].lines().zip(text.lines()).find(|(one, two)| !is_same_lease(one, two))
        {
            return Some(format!("m1: {one}\nm{}: {two}", number + 1));
        }
    }
    let lengths: Vec<usize> = texts.iter().map(|text| text.lines().count()).collect();
    lengths.iter().any(|length| *length != lengths[0]).then(|| format!("{lengths:?} lines"))
}

/// Times are shown by the wall clock of the newest log entry. Its offset varies by a millisecond
/// between entries, so two listings of one state can round a time to different seconds.
fn is_same_lease(one: &str, two: &str) -> bool {
    let split = |line: &str| {
        let mut lease: Map<String, Value> =
            serde_json::from_str(line.trim_end_matches(',')).ok()?;
        let times = ["expires", "starts", "cltt"].map(|key| lease.remove(key)?.as_u64());
        Some((lease, times.map(|time| time.unwrap_or(u64::MAX))))
    };
    one == two
        || split(one).zip(split(two)).is_some_and(|((one, times), (two, other_times))| {
            one == two && times.into_iter().zip(other_times).all(|(a, b)| a.abs_diff(b) <= 1)
        })
}
