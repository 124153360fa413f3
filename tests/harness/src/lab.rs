//! The network of the lab: a namespace for each member, one for relay agents and requestors, one
//! that is the switch between them. Nothing of it touches the machine's own network.
//!
//! The namespaces have fixed names. So a suite has its own `main` (`harness = false`), calls
//! [`inside`] first to get a private `/run/netns`, and has one [`Lab`] at a time. For more, it calls
//! [`run_apart`].

use std::net::{Ipv4Addr, Ipv6Addr, SocketAddrV4};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context, Result, ensure};
use tempfile::TempDir;

use crate::cluster::Cluster;
use crate::member::{ListenAddresses, MemberProcess, Role};
use crate::netns::Namespace;

/// RFC 2131 §4.1.
const DHCP_PORT: u16 = 67;
const PEER_PORT: u16 = 6747;
const ADMIN_PORT: u16 = 6780;

/// Where relay agents and requestors are.
const CLIENTS: &str = "clients";
const SWITCH: &str = "switch";

/// Set in the environment of the process that is in namespaces of its own.
const INSIDE: &str = "LEASEHOLD_LAB_INSIDE";
/// The arguments of `unshare` that make them.
const OWN_NAMESPACES: [&str; 4] = ["--mount", "--net", "--propagation", "private"];

/// Returns if this process is in namespaces of its own. Otherwise it starts again inside some.
pub fn inside() -> Result<()> {
    if std::env::var_os(INSIDE).is_some() {
        return shell("mkdir -p /run/netns && mount -t tmpfs tmpfs /run/netns");
    }
    ensure!(nix::unistd::geteuid().is_root(), "network namespaces need root");
    let mut again = Command::new("unshare");
    again.args(OWN_NAMESPACES).arg("--").arg(std::env::current_exe()?);
    Err(again.args(std::env::args_os().skip(1)).env(INSIDE, "1").exec().into())
}

/// Runs this program with other arguments in namespaces of its own, and waits for its success.
pub fn run_apart(arguments: &[&str]) -> Result<()> {
    let program = std::env::current_exe()?;
    let mut child = crate::process::spawn(Path::new("unshare"), |command| {
        command.args(OWN_NAMESPACES).arg("--").arg(program).args(arguments).env(INSIDE, "1");
    })?;
    let status = child.wait()?;
    ensure!(status.success(), "{status}");
    Ok(())
}

/// The namespaces of one cluster; they end with this value, or with the mount namespace they are in.
pub struct Lab {
    members: Vec<u64>,
    disks: Vec<PathBuf>,
}

impl Lab {
    /// Makes the namespaces of so many members.
    pub fn up(members: u64) -> Result<Self> {
        let lab = Lab { members: (1..=members).collect(), disks: Vec::new() };
        let mut script = String::new();
        for place in lab.places() {
            script += &format!("ip netns add {place}\nip -n {place} link set lo up\n");
        }
        script += "ip -n switch link add bridge type bridge\nip -n switch link set bridge up\n";
        for place in lab.places().iter().filter(|place| *place != SWITCH) {
            script += &format!(
                "ip -n switch link add {place} type veth peer name eth0 netns {place}\n\
                 ip -n switch link set {place} master bridge up\nip -n {place} link set eth0 up\n"
            );
        }
        for id in &lab.members {
            script += &format!(
                "ip -n {0} addr add {1}/24 dev eth0\nip -n {0} route add 10.16.0.0/12 via 192.0.2.21\n",
                place(*id),
                address(*id)
            );
        }
        for (place, host) in
            lab.members.iter().map(|id| (place(*id), *id)).chain([(CLIENTS.to_owned(), 0x21)])
        {
            script += &format!("ip -n {place} addr add {}/64 dev eth0 nodad\n", address6(host));
        }
        script += "ip -n clients addr add 192.0.2.21/24 dev eth0\n";
        for number in 1..=5 {
            script += &format!("ip -n clients addr add {}/32 dev eth0\n", relay(number).ip());
        }
        shell(&script)?;
        Ok(lab)
    }

    fn places(&self) -> Vec<String> {
        let fixed = [SWITCH, CLIENTS].map(str::to_owned);
        fixed.into_iter().chain(self.members.iter().map(|id| place(*id))).collect()
    }

    /// The members that live in it, `servers` of them servers, the others witnesses; none is started.
    pub fn cluster(&self, servers: u64) -> Result<Cluster> {
        let mut folder = TempDir::with_prefix_in("leasehold-lab.", "/var/tmp")?;
        if std::env::var_os("LEASEHOLD_KEEP").is_some() {
            folder.disable_cleanup(true);
            println!("kept: {}", folder.path().display());
        }
        let mut members = Vec::new();
        for id in self.members.iter().copied() {
            let addresses = ListenAddresses {
                dhcp: SocketAddrV4::new(address(id), DHCP_PORT),
                peer: SocketAddrV4::new(address(id), PEER_PORT),
                admin: SocketAddrV4::new(Ipv4Addr::LOCALHOST, ADMIN_PORT),
                leasequery: SocketAddrV4::new(address(id), DHCP_PORT),
            };
            let role = if id <= servers { Role::Server } else { Role::Witness };
            let mut member =
                MemberProcess::new(folder.path().join(place(id)), id, role, addresses)?;
            member.live_in(Namespace::named(&place(id)));
            members.push(member);
        }
        Ok(Cluster::of(members, folder, DHCP_PORT))
    }

    /// Where relay agents and requestors are.
    pub fn clients(&self) -> Namespace {
        Namespace::named(CLIENTS)
    }

    /// Mounts an empty file system of `mebibytes` at `folder`, until the lab is dropped.
    pub fn mount_disk(&mut self, folder: PathBuf, mebibytes: u32) -> Result<()> {
        std::fs::create_dir_all(&folder)?;
        shell(&format!("mount -t tmpfs -o size={mebibytes}m tmpfs {}", folder.display()))?;
        self.disks.push(folder);
        Ok(())
    }

    /// Takes a member's cable out.
    pub fn cut(&self, id: u64) -> Result<()> {
        shell(&format!("ip -n switch link set {} down", place(id)))
    }

    /// Puts a member's cable back.
    pub fn plug(&self, id: u64) -> Result<()> {
        shell(&format!("ip -n switch link set {} up", place(id)))
    }

    /// From now on a member hears nothing from these other ones; clients it hears.
    pub fn deafen(&self, id: u64, to: &[u64]) -> Result<()> {
        self.drop_packets(id, to, "")
    }

    /// From now on these other members cannot connect to a member. Its own connections still work.
    pub fn close_peer_port(&self, id: u64, to: &[u64]) -> Result<()> {
        self.drop_packets(id, to, &format!("tcp dport {PEER_PORT}"))
    }

    fn drop_packets(&self, id: u64, from: &[u64], condition: &str) -> Result<()> {
        let from: Vec<String> = from.iter().map(|id| address(*id).to_string()).collect();
        let rules = format!(
            "table ip lab {{\n chain heard {{\n type filter hook input priority 0\n \
             ip saddr {{ {} }} {condition} drop\n }}\n}}\n",
            from.join(", ")
        );
        shell(&format!("nsenter --net=/run/netns/{} nft -f - <<'RULES'\n{rules}RULES", place(id)))
    }

    /// The members other than this one.
    pub fn others(&self, id: u64) -> Vec<u64> {
        self.members.iter().copied().filter(|other| *other != id).collect()
    }

    /// Every member hears every other one again.
    pub fn hear_all(&self) -> Result<()> {
        self.members.iter().try_for_each(|id| {
            shell(&format!("nsenter --net=/run/netns/{} nft flush ruleset", place(*id)))
        })
    }
}

impl Drop for Lab {
    fn drop(&mut self) {
        // A mount point would keep the cluster's folder from being deleted. Its member may still run.
        let disks = self.disks.iter().map(|disk| format!("umount --lazy {}", disk.display()));
        let places = self.places().into_iter().map(|place| format!("ip netns del {place}"));
        for command in disks.chain(places) {
            if let Err(error) = shell(&command) {
                eprintln!("{error:#}");
            }
        }
    }
}

fn place(id: u64) -> String {
    format!("m{id}")
}

/// The address of a member.
pub fn address(id: u64) -> Ipv4Addr {
    Ipv4Addr::new(192, 0, 2, id as u8)
}

/// The IPv6 address of a member.
pub fn address6(id: u64) -> Ipv6Addr {
    Ipv6Addr::new(0x2001, 0xdb8, 0xff, 0, 0, 0, 0, id as u16)
}

/// Where relay agent `number` (1 to 5) is.
pub fn relay(number: u8) -> SocketAddrV4 {
    SocketAddrV4::new(Ipv4Addr::new(10, 16, 0, 1 + number), DHCP_PORT)
}

/// Runs a script that stops at the first failure.
pub fn shell(script: &str) -> Result<()> {
    let mut command = Command::new("sh");
    command.args(["-euc", script]).stdin(Stdio::null());
    let output = command.output().context("no shell")?;
    let errors = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{script}: {errors}");
    Ok(())
}
