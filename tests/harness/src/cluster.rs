//! A cluster of real processes on loopback. Each member has an address of its own in 127.0.0.0/8.
//! All members and all simulated relay agents share one DHCP port above 1024. So no privilege is
//! needed, and several clusters can run at the same time.

use std::net::{Ipv4Addr, SocketAddrV4, SocketAddrV6, UdpSocket};
use std::path::Path;

use anyhow::{Context, Result, bail, ensure};
use serde_json::Value;
use tempfile::TempDir;

use crate::client::Relay;
use crate::client6::Relay6;
use crate::member::{ListenAddresses, MemberProcess, Role, free_tcp_port};
use crate::{ports, wait};

/// The default configuration of clusters. It has a /12 of addresses behind the relay agents of
/// [`Cluster::relay_address`], and permits leasequeries from all of loopback.
pub const NETWORK: &str = r#"
[lease]
default = "2h"

[options]
domain-name-servers = ["10.16.0.53"]

[[subnet]]
prefix = "10.16.0.0/12"
pools = ["10.16.1.0-10.31.255.0"]
relays = ["127.0.1.1", "127.0.1.2", "127.0.1.3"]
options = { routers = ["10.16.0.1"] }

[leasequery]
permitted = ["127.0.0.0/8"]
"#;

/// A configuration with addresses and prefixes behind [`Cluster::relay6`]. It may follow [`NETWORK`]
/// in one file. Lines that are appended to it belong to its subnet.
pub const NETWORK6: &str = r#"
[lease6]
preferred = "1h"
valid = "2h"

[options6]
dns-servers = ["2001:db8::53"]

[[prefix_pool]]
name = "homes"
prefix = "2001:db8:100::/40"
length = 56

[[subnet6]]
prefix = "2001:db8:1::/64"
pools = ["2001:db8:1::/64"]
prefix_pools = ["homes"]
"#;

/// A running cluster. Dropping it ends its processes and deletes its folder, unless
/// `LEASEHOLD_KEEP` is set.
pub struct Cluster {
    /// The members in the order of their ids: the servers, then the witness.
    pub members: Vec<MemberProcess>,
    folder: TempDir,
    dhcp_port: u16,
}

impl Cluster {
    /// Starts `servers` servers, and one witness if `witness` is true. Joins them into one cluster
    /// and applies [`NETWORK`]. Returns when every member is ready.
    ///
    /// # Errors
    /// A member or a command failed. The message has the reason.
    pub fn start(servers: u64, witness: bool) -> Result<Self> {
        Self::start_with(servers, witness, NETWORK)
    }

    /// Does the same as [`Cluster::start`], with another network.toml.
    ///
    /// # Errors
    /// See [`Cluster::start`].
    pub fn start_with(servers: u64, witness: bool, network: &str) -> Result<Self> {
        Self::start_configured(servers, witness, network, "")
    }

    /// Does the same as [`Cluster::start_with`], and adds `lines` to every member.toml.
    ///
    /// # Errors
    /// See [`Cluster::start`].
    pub fn start_configured(
        servers: u64,
        witness: bool,
        network: &str,
        lines: &str,
    ) -> Result<Self> {
        let cluster = Cluster::unformed(servers, witness)?;
        cluster.members.iter().try_for_each(|member| member.configure(lines))?;
        cluster.started(network)
    }

    /// Does the same as [`Cluster::start_with`], with servers of both families.
    ///
    /// # Errors
    /// See [`Cluster::start`].
    pub fn start6(servers: u64, witness: bool, network: &str) -> Result<Self> {
        let mut cluster = Cluster::unformed(servers, witness)?;
        cluster.members[..servers as usize].iter_mut().try_for_each(MemberProcess::serve_ipv6)?;
        cluster.started(network)
    }

    /// Starts the members of [`Cluster::unformed`], joins them and applies a network.toml.
    ///
    /// # Errors
    /// See [`Cluster::start`].
    pub fn started(mut self, network: &str) -> Result<Self> {
        self.members.iter_mut().try_for_each(MemberProcess::start)?;
        self.form()?;
        self.apply(network)?;
        self.wait_ready()?;
        Ok(self)
    }

    /// Returns members with configuration files and addresses. None of them is started.
    ///
    /// # Errors
    /// There is no folder or no free port.
    pub fn unformed(servers: u64, witness: bool) -> Result<Self> {
        let mut folder = TempDir::new().context("no temporary folder")?;
        if std::env::var_os("LEASEHOLD_KEEP").is_some() {
            folder.disable_cleanup(true);
            eprintln!("kept: {}", folder.path().display());
        }
        let count = servers + u64::from(witness);
        let dhcp_port = free_dhcp_port(count)?;
        let mut members = Vec::new();
        for id in 1..=count {
            let address = Ipv4Addr::new(127, 0, 0, id as u8);
            let addresses = ListenAddresses {
                dhcp: SocketAddrV4::new(address, dhcp_port),
                peer: free_tcp_port(address)?,
                admin: free_tcp_port(address)?,
                leasequery: free_tcp_port(address)?,
            };
            let role = if id <= servers { Role::Server } else { Role::Witness };
            let member_folder = folder.path().join(format!("m{id}"));
            members.push(MemberProcess::new(member_folder, id, role, addresses)?);
        }
        Ok(Cluster { members, folder, dhcp_port })
    }

    /// Returns a cluster of members that the caller has made and not started. `folder` has their
    /// files, and `dhcp_port` is the port on which they serve DHCP.
    pub fn of(members: Vec<MemberProcess>, folder: TempDir, dhcp_port: u16) -> Self {
        Cluster { members, folder, dhcp_port }
    }

    /// Runs `cluster init` on the first member, and `cluster join` on all others.
    ///
    /// # Errors
    /// A command failed.
    pub fn form(&self) -> Result<()> {
        let (first, others) = self.members.split_first().context("no members")?;
        first.succeed(&["cluster", "init"])?;
        for member in others {
            let token = self.join_token()?;
            self.join(member, &token)?;
        }
        Ok(())
    }

    /// Returns a one-time token for one more member, from the first member.
    ///
    /// # Errors
    /// The command failed.
    pub fn join_token(&self) -> Result<String> {
        Ok(self.members[0].succeed(&["cluster", "token"])?.trim().to_owned())
    }

    /// Joins a started member to the cluster of the first one.
    ///
    /// # Errors
    /// The command failed.
    pub fn join(&self, member: &MemberProcess, token: &str) -> Result<()> {
        let output = member.join(self.members[0].addresses.peer, token)?;
        let errors = String::from_utf8_lossy(&output.stderr);
        ensure!(output.status.success(), "{} does not join: {errors}", member.name);
        Ok(())
    }

    /// Applies a network.toml through the first running member, whatever configuration is in force.
    ///
    /// # Errors
    /// The command kept failing.
    pub fn apply(&self, network: &str) -> Result<()> {
        wait::success(|| self.apply_once(network))
    }

    /// Like [`Self::apply`], but without retries, for a test that expects a refusal.
    ///
    /// # Errors
    /// The command failed.
    pub fn apply_once(&self, network: &str) -> Result<()> {
        let path = self.folder.path().join("network.toml");
        std::fs::write(&path, network).context("cannot write network.toml")?;
        let path = path.display().to_string();
        self.running()?.succeed(&["config", "apply", "--replaces", "any", "--yes", &path]).map(drop)
    }

    /// Waits until every running member is ready.
    ///
    /// # Errors
    /// A member was not ready in time. The message has the end of its log.
    pub fn wait_ready(&self) -> Result<()> {
        for member in self.members.iter().filter(|member| member.is_running()) {
            wait::until("ready member", wait::TIMEOUT, || member.is_ready().then_some(()))
                .with_context(|| member.last_words())?;
        }
        Ok(())
    }

    /// Returns the position of the leader in `members`, as `/v1/cluster` of a running member
    /// reports it.
    ///
    /// # Errors
    /// There was no leader in time.
    pub fn leader(&self) -> Result<usize> {
        wait::until("leader", wait::TIMEOUT, || {
            self.members.iter().filter(|member| member.is_running()).find_map(|member| {
                let (status, body) = member.get("/v1/cluster").ok()?;
                let body: Value = serde_json::from_str(&body).ok()?;
                let id = (status == 200).then(|| body.get("leader")?.as_u64())??;
                let place = self.members.iter().position(|member| member.id == id)?;
                self.members[place].is_running().then_some(place)
            })
        })
    }

    /// Waits until all members have applied every entry that any of them has in its log.
    /// Each must have a quorum: an isolated member receives the log, too, but only it knows the
    /// leases of its journal.
    ///
    /// # Errors
    /// This did not happen in time.
    pub fn wait_level(&self) -> Result<()> {
        // Even an idle cluster writes entries, so the indexes may never be seen equal. The second
        // round covers commands that were still on their way to the leader during the first.
        for _ in 0..2 {
            let mut goal = None;
            wait::until("level cluster", wait::TIMEOUT, || {
                let previous = goal.take();
                let (applied, last): (Vec<u64>, Vec<u64>) =
                    self.members.iter().map(indexes_with_quorum).collect::<Option<_>>()?;
                goal = last.into_iter().max();
                (applied.into_iter().min()? >= previous?).then_some(())
            })
            .with_context(|| self.last_words())?;
        }
        Ok(())
    }

    /// The DHCP addresses of the servers.
    pub fn servers(&self) -> Vec<SocketAddrV4> {
        let servers = self.members.iter().filter(|member| member.role == Role::Server);
        servers.map(|member| member.addresses.dhcp).collect()
    }

    /// The DHCPv6 addresses of the servers.
    pub fn servers6(&self) -> Vec<SocketAddrV6> {
        self.members.iter().filter_map(|member| member.dhcp6).collect()
    }

    /// Returns a relay agent for scripted DHCPv6 clients, which sends to one member.
    ///
    /// # Errors
    /// The member does not serve DHCPv6.
    pub fn relay6(&self, member: usize) -> Result<Relay6> {
        Relay6::bind(self.members[member].dhcp6.context("the member has no [dhcp6]")?)
    }

    /// Returns the address that relay agent `number` (1 to 3) of the network binds.
    pub fn relay_address(&self, number: u8) -> SocketAddrV4 {
        SocketAddrV4::new(Ipv4Addr::new(127, 0, 1, number), self.dhcp_port)
    }

    /// Returns a relay agent for scripted clients, which sends to one member.
    ///
    /// # Errors
    /// Its address is in use.
    pub fn relay(&self, number: u8, member: usize) -> Result<Relay> {
        Relay::bind(self.relay_address(number), self.members[member].addresses.dhcp)
    }

    /// Returns the folder of the cluster, in which the test can store files, too.
    pub fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// Returns the end of every member's log, for the message of a failed test.
    pub fn last_words(&self) -> String {
        self.members.iter().map(MemberProcess::last_words).collect::<Vec<_>>().join("\n\n")
    }

    fn running(&self) -> Result<&MemberProcess> {
        self.members.iter().find(|member| member.is_running()).context("no member runs")
    }
}

/// Returns the status of the cluster as one member sees it.
///
/// # Errors
/// The member does not answer.
pub fn status(at: &MemberProcess) -> Result<Value> {
    let (status, body) = at.get("/v1/cluster")?;
    ensure!(status == 200, "/v1/cluster: {status} {body}");
    Ok(serde_json::from_str(&body)?)
}

/// Returns the applied and the last index of a member's log. `None` unless it has a quorum, and so
/// has merged its journal.
fn indexes_with_quorum(member: &MemberProcess) -> Option<(u64, u64)> {
    let status = status(member).ok().filter(|it| it["mode"] == "quorum" || it["mode"] == "sole")?;
    status["applied_index"].as_u64().zip(status["last_log_index"].as_u64())
}

/// Returns the status of one member as another one sees it.
///
/// # Errors
/// The other one does not answer, or does not know the member.
pub fn seen(at: &MemberProcess, id: u64) -> Result<Value> {
    let members = status(at)?["members"].as_array().cloned().unwrap_or_default();
    let found = members.into_iter().find(|member| member["id"] == id);
    found.with_context(|| format!("{} knows no member {id}", at.name))
}

/// Waits until any one member can be stopped.
///
/// # Errors
/// This did not happen in time.
pub fn wait_until_redundant(cluster: &Cluster) -> Result<()> {
    wait::success(|| {
        let (_, body) = cluster.members[0].get("/v1/cluster/redundancy")?;
        ensure!(serde_json::from_str::<Value>(&body)?["redundant"] == true, "{body}");
        Ok(())
    })
}

/// Waits until a member votes, has clients, and owns addresses.
///
/// # Errors
/// This did not happen in time.
pub fn has_its_share(at: &MemberProcess, id: u64) -> Result<()> {
    wait::until("share of a member", wait::TIMEOUT, || {
        let member = seen(at, id).ok()?;
        let has = |key: &str| member[key].as_u64().is_some_and(|count| count > 0);
        (member["voter"] == true && has("buckets") && has("free_addresses")).then_some(())
    })
    .with_context(|| format!("{:?}", status(at)))
}

/// Returns a UDP port that is free on the addresses of all members and relay agents.
fn free_dhcp_port(members: u64) -> Result<u16> {
    let addresses: Vec<Ipv4Addr> = (1..=members as u8)
        .map(|host| Ipv4Addr::new(127, 0, 0, host))
        .chain((1..=3).map(|host| Ipv4Addr::new(127, 0, 1, host)))
        .collect();
    for port in ports::candidates() {
        if addresses.iter().all(|address| UdpSocket::bind((*address, port)).is_ok()) {
            return Ok(port);
        }
    }
    bail!("no UDP port is free on all of {addresses:?}")
}
