//! An access concentrator between the clients and the servers of the demonstration.
//!
//! Two network namespaces are connected to this machine like two devices: `servers -- concentrator
//! -- subscribers`. `leasehold-relay` runs in the one in the middle. Each namespace belongs to a
//! process that waits for the end of its standard input. So nothing is left behind, however the
//! demonstration ends.

use super::link::{BroadcastLink, frame_socket};
use super::routers::LINK_ADDRESS;
use anyhow::{Context, Result, bail, ensure};
use nix::sched::{CloneFlags, setns};
use nix::sys::socket::SockProtocol;
use replication_ledger::Prefix6;
use std::collections::BTreeSet;
use std::fs::{self, File};
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddrV4, SocketAddrV6, UdpSocket};
use std::os::fd::OwnedFd;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::time::{Duration, Instant};

/// The network between this machine and the concentrator. It is reserved for measurements (RFC
/// 2544), so hardly any machine uses it.
const UPLINK_NETWORK: &str = "198.18.77.0/29";
/// The addresses of the servers in this network.
pub(super) const SERVERS: [Ipv4Addr; 2] =
    [Ipv4Addr::new(198, 18, 77, 1), Ipv4Addr::new(198, 18, 77, 2)];
/// The address of the concentrator in this network. It is also giaddr, so this machine needs no
/// route.
pub(super) const GIADDR: Ipv4Addr = Ipv4Addr::new(198, 18, 77, 3);
/// The same addresses for IPv6, in its network for measurements (RFC 5180).
const SERVERS6: [Ipv6Addr; 2] = [uplink6(1), uplink6(2)];
const ADDRESS6: Ipv6Addr = uplink6(3);
/// The interface of this machine to the concentrator.
const UPLINK: &str = "lhdemo";
/// The Ethernet address of the subscribers' interface, which is that of the second client.
const HOST_HARDWARE: &str = "02:00:00:00:00:01";
/// An address that no server assigns.
const BY_HAND: Ipv4Addr = Ipv4Addr::new(10, 77, 255, 253);
/// The interval between packets until one arrives.
const PACKET_INTERVAL: Duration = Duration::from_millis(20);
/// If no packet of a host arrives in this time, the host is refused.
const CUT_OFF_AFTER: Duration = Duration::from_secs(1);
const START_DEADLINE: Duration = Duration::from_secs(10);

const fn uplink6(host: u16) -> Ipv6Addr {
    Ipv6Addr::new(0x2001, 2, 0, 0x77, 0, 0, 0, host)
}

/// A network namespace. It exists as long as this value.
struct Namespace(Child);

impl Namespace {
    fn new() -> Result<Namespace> {
        let holder = Command::new("unshare")
            .args(["--net", "cat"])
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .spawn()
            .context("cannot run `unshare` (Debian: util-linux)")?;
        let namespace = Namespace(holder);
        let own = fs::read_link("/proc/self/ns/net").context("cannot read /proc/self/ns/net")?;
        let began = Instant::now();
        while fs::read_link(namespace.path()).map_or(true, |other| other == own) {
            ensure!(
                began.elapsed() < START_DEADLINE,
                "the system does not permit network namespaces"
            );
            std::thread::sleep(Duration::from_millis(1));
        }
        Ok(namespace)
    }

    fn path(&self) -> PathBuf {
        PathBuf::from(format!("/proc/{}/ns/net", self.0.id()))
    }

    /// Returns a command that runs a program in the namespace. Its arguments are the program.
    fn command(&self) -> Command {
        let mut command = Command::new("setpriv");
        command.args(["--pdeathsig", "KILL", "--", "nsenter"]);
        command.arg(format!("--net={}", self.path().display())).arg("--");
        command
    }

    fn run(&self, line: &str) -> Result<()> {
        let mut command = self.command();
        output(command.args(line.split(' ')), line).map(drop)
    }

    /// Runs `work` in the namespace. For example, a socket that is opened there belongs to the
    /// namespace for ever.
    fn inside<T: Send>(&self, work: impl FnOnce() -> Result<T> + Send) -> Result<T> {
        let enter_and_work = || {
            setns(File::open(self.path())?, CloneFlags::CLONE_NEWNET)?;
            work()
        };
        // Only that thread enters the namespace.
        let done = std::thread::scope(|scope| scope.spawn(enter_and_work).join());
        done.expect("the thread does not panic")
    }

    fn socket(&self, from: Ipv4Addr) -> Result<UdpSocket> {
        self.inside(|| {
            UdpSocket::bind((from, 0)).with_context(|| format!("cannot bind a socket to {from}"))
        })
    }
}

impl Drop for Namespace {
    fn drop(&mut self) {
        drop(self.0.stdin.take());
        // The process may have ended with the terminal.
        let _ = self.0.wait();
    }
}

/// Fails if this machine uses the network, or a part of it, already.
fn ensure_unused(network: &str) -> Result<()> {
    for selector in ["match", "root"] {
        let mut command = Command::new("ip");
        command.args(["-4", "route", "show", "table", "all", selector, network]);
        let routes = output(&mut command, "ip route show")?;
        let routes = String::from_utf8_lossy(&routes.stdout);
        let taken = routes.lines().find(|route| !route.starts_with("default"));
        ensure!(
            taken.is_none(),
            "the demo needs the network {network}, but this machine has a conflicting route: {}",
            taken.unwrap_or_default()
        );
    }
    Ok(())
}

/// Runs a command and returns its output.
fn output(command: &mut Command, line: &str) -> Result<Output> {
    let output = command.stdin(Stdio::null()).output();
    let output = output.with_context(|| format!("cannot run `{line}`"))?;
    if !output.status.success() {
        bail!("`{line}` failed: {}", String::from_utf8_lossy(&output.stderr).trim());
    }
    Ok(output)
}

/// The concentrator and its subscribers.
pub(super) struct DemoConcentrator {
    // This field comes before the namespaces, so that the program ends first.
    relay: Option<Child>,
    device: Namespace,
    subscribers: Namespace,
    program: PathBuf,
    directory: PathBuf,
    /// The DHCPv6 servers for the next start.
    pub(super) servers6: Vec<SocketAddrV6>,
}

impl DemoConcentrator {
    /// Creates the network, without starting the concentrator.
    ///
    /// # Errors
    /// The system does not permit it, or a program is missing.
    pub(super) fn new(directory: &Path) -> Result<DemoConcentrator> {
        let is_root = fs::metadata("/proc/self")
            .is_ok_and(|process| std::os::unix::fs::MetadataExt::uid(&process) == 0);
        ensure!(is_root, "creating network namespaces requires root");
        let program =
            std::env::current_exe().context("cannot determine the path of this program")?;
        let program = program.with_file_name("leasehold-relay");
        ensure!(program.exists(), "cannot find {}", program.display());
        ensure_unused(UPLINK_NETWORK)?;
        let (device, subscribers) = (Namespace::new()?, Namespace::new()?);
        let (middle, end) = (device.0.id(), subscribers.0.id());
        for line in [
            format!("ip link add {UPLINK} type veth peer name up0 netns {middle}"),
            format!("ip addr add {}/29 dev {UPLINK}", SERVERS[0]),
            format!("ip addr add {}/29 dev {UPLINK}", SERVERS[1]),
            format!("ip link set {UPLINK} up"),
        ] {
            let mut words = line.split(' ');
            let mut command = Command::new(words.next().unwrap_or_default());
            output(command.args(words), &line)?;
        }
        for line in [
            &format!("ip link add sub0 type veth peer name eth0 netns {end}"),
            &format!("ip addr add {GIADDR}/29 dev up0"),
            "ip addr add 10.77.0.1/16 dev sub0",
            "ip link set lo up",
            "ip link set up0 up",
            "ip link set sub0 up",
        ] {
            device.run(line)?;
        }
        for line in [
            &format!("ip link set eth0 address {HOST_HARDWARE}"),
            "ip addr add 169.254.77.1/16 dev eth0",
            "ip link set eth0 up",
            "ip route add default dev eth0",
        ] {
            subscribers.run(line)?;
        }
        let directory = directory.join("concentrator");
        fs::create_dir(&directory)?;
        Ok(DemoConcentrator {
            relay: None,
            device,
            subscribers,
            program,
            directory,
            servers6: Vec::new(),
        })
    }

    /// Adds IPv6 to the network, and returns the addresses for the servers.
    pub(super) fn add_ipv6(&self) -> Result<[Ipv6Addr; 2]> {
        for address in SERVERS6 {
            let line = format!("ip addr add {address}/64 dev {UPLINK} nodad");
            output(Command::new("ip").args(line.split(' ').skip(1)), &line)?;
        }
        self.device.run(&format!("ip addr add {ADDRESS6}/64 dev up0 nodad"))?;
        self.device.run(&format!("ip addr add {LINK_ADDRESS}/64 dev sub0 nodad"))?;
        Ok(SERVERS6)
    }

    /// True if the kernel has a route to each of these delegated prefixes.
    pub(super) fn has_routes_to(&self, prefixes: &[Prefix6]) -> Result<bool> {
        let line = "ip -6 route show proto 67";
        let routes = output(self.device.command().args(line.split(' ')), line)?;
        let routes = String::from_utf8_lossy(&routes.stdout);
        let routed: BTreeSet<_> = routes.lines().filter_map(|it| it.split(' ').next()).collect();
        Ok(prefixes.iter().all(|prefix| routed.contains(prefix.to_string().as_str())))
    }

    /// Opens the link of the DHCPv6 clients.
    pub(super) fn router_link(&self) -> Result<OwnedFd> {
        self.subscribers.inside(|| frame_socket("eth0", SockProtocol::EthAll))
    }

    /// Starts `leasehold-relay` for these servers and waits until it answers.
    pub(super) fn start(&mut self, servers: &[SocketAddrV4]) -> Result<()> {
        let file = self.directory.join("relay.toml");
        let mut names: Vec<String> = servers.iter().map(|server| format!("\"{server}\"")).collect();
        names.extend(self.servers6.iter().map(|server| format!("\"{server}\"")));
        let port6 = self.servers6.first().map(|server| format!("tcp_port6 = {}\n", server.port()));
        // Port 67 may be in use here. Servers answer a relay agent at the port that it names.
        let port = servers.first().map_or(0, SocketAddrV4::port);
        let text = format!(
            "[relay]\n\
             servers = [{}]\n\
             address = \"{GIADDR}\"\n\
             source_port = {port}\n\
             state_dir = \"{}\"\n\n\
             [[interface]]\n\
             name = \"sub0\"\n\n\
             [leasequery]\n\
             tcp_port = {port}\n",
            names.join(", "),
            self.state_dir().display(),
        );
        fs::write(&file, text + &port6.unwrap_or_default())?;
        let log = File::options().create(true).append(true).open(self.directory.join("log"))?;
        let mut command = self.device.command();
        command.arg(&self.program).arg("run").arg(&file).stdin(Stdio::null()).stderr(log);
        self.relay = Some(command.spawn().context("cannot run `setpriv` (Debian: util-linux)")?);
        let began = Instant::now();
        while let Err(error) = self.ask(&["status"]) {
            let log = self.directory.join("log");
            let log = || fs::read_to_string(&log).unwrap_or_default();
            ensure!(began.elapsed() < START_DEADLINE, "{error:#}\n{}", log());
            std::thread::sleep(PACKET_INTERVAL);
        }
        Ok(())
    }

    /// Kills the program and deletes all its data in the kernel and on the disk.
    pub(super) fn lose_everything(&mut self) -> Result<()> {
        self.stop();
        output(self.device.command().arg(&self.program).arg("unguard"), "leasehold-relay unguard")?;
        fs::remove_dir_all(self.state_dir())
            .context("cannot delete the relay agent's state directory")
    }

    /// Runs a command of `leasehold-relay` and returns what it prints.
    pub(super) fn ask(&self, arguments: &[&str]) -> Result<String> {
        let mut command = Command::new(&self.program);
        command.args(arguments).arg("--state-dir").arg(self.state_dir());
        let output = output(&mut command, &format!("leasehold-relay {}", arguments.join(" ")))?;
        Ok(String::from_utf8_lossy(&output.stdout).into_owned())
    }

    /// Returns the folder with the concentrator's socket for commands.
    pub(super) fn state_dir(&self) -> PathBuf {
        self.directory.join("state")
    }

    /// Opens the link of the DHCP clients.
    pub(super) fn client_link(&self) -> Result<BroadcastLink> {
        self.subscribers.inside(|| BroadcastLink::open("eth0"))
    }

    /// Gives the host on the link an address. Returns true if its packets get through the filter.
    pub(super) fn passes(&self, address: Ipv4Addr) -> Result<bool> {
        self.subscribers.run(&format!("ip addr replace {address}/16 dev eth0"))?;
        self.subscribers.run("ip route replace default via 10.77.0.1 dev eth0")?;
        let there = self.device.socket(GIADDR)?;
        there.set_read_timeout(Some(PACKET_INTERVAL))?;
        let to = there.local_addr()?;
        let here = self.subscribers.socket(address)?;
        let began = Instant::now();
        while began.elapsed() < CUT_OFF_AFTER {
            // The kernel may not have the router's hardware address yet.
            let _ = here.send_to(b"hello", to);
            if there.recv_from(&mut [0; 8]).is_ok() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Does the same as [`DemoConcentrator::passes`], with an address that no server assigned.
    pub(super) fn passes_by_hand(&self) -> Result<(Ipv4Addr, bool)> {
        Ok((BY_HAND, self.passes(BY_HAND)?))
    }

    fn stop(&mut self) {
        if let Some(mut relay) = self.relay.take() {
            // The program may have ended by itself.
            let _ = relay.kill();
            let _ = relay.wait();
        }
    }
}

impl Drop for DemoConcentrator {
    fn drop(&mut self) {
        self.stop();
    }
}
