//! An access concentrator between the clients and the servers of the demonstration.
//!
//! Three network namespaces are connected like three devices: `servers -- concentrator --
//! subscribers`. `leasehold-relay` runs in the one in the middle. No link ends in the host's
//! namespace, so its firewall and its routes have no effect. Each namespace belongs to a process
//! that waits for the end of its standard input. So nothing is left behind, however the
//! demonstration ends.

use super::link::{BroadcastLink, frame_socket};
use super::routers::LINK_ADDRESS;
use anyhow::{Context, Result, bail, ensure};
use nix::sched::{CloneFlags, setns};
use nix::sys::socket::SockProtocol;
use replication_ledger::Prefix6;
use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddrV4, SocketAddrV6, UdpSocket};
use std::os::fd::OwnedFd;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::time::{Duration, Instant};

/// The addresses of the servers, in a network that is reserved for measurements (RFC 2544).
pub(super) const SERVERS: [Ipv4Addr; 2] =
    [Ipv4Addr::new(198, 18, 77, 1), Ipv4Addr::new(198, 18, 77, 2)];
/// The address of the concentrator in this network. It is also giaddr, so the servers need no
/// route.
pub(super) const GIADDR: Ipv4Addr = Ipv4Addr::new(198, 18, 77, 3);
/// The same addresses for IPv6, in its network for measurements (RFC 5180).
const SERVERS6: [Ipv6Addr; 2] = [uplink6(1), uplink6(2)];
const ADDRESS6: Ipv6Addr = uplink6(3);
/// The programs that build the network, with their packages.
const TOOLS: [(&str, &str); 4] = [
    ("ip", "iproute2 or iproute"),
    ("unshare", "util-linux"),
    ("nsenter", "util-linux"),
    ("setpriv", "util-linux"),
];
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
            .stderr(Stdio::piped())
            .spawn()
            .context("cannot run `unshare` (Debian: util-linux)")?;
        let mut namespace = Namespace(holder);
        let own = fs::read_link("/proc/self/ns/net").context("cannot read /proc/self/ns/net")?;
        let began = Instant::now();
        while fs::read_link(namespace.path()).map_or(true, |other| other == own) {
            if namespace.0.try_wait()?.is_some() {
                let reason = namespace.0.stderr.take().map(io::read_to_string).transpose()?;
                bail!(
                    "cannot create a network namespace, which requires CAP_SYS_ADMIN ({})",
                    reason.unwrap_or_default().trim()
                );
            }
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

    /// Moves the calling thread into the namespace.
    fn enter(&self) -> Result<()> {
        setns(File::open(self.path())?, CloneFlags::CLONE_NEWNET)
            .context("cannot enter a network namespace")
    }

    /// Runs `work` in the namespace. For example, a socket that is opened there belongs to the
    /// namespace for ever.
    fn inside<T: Send>(&self, work: impl FnOnce() -> Result<T> + Send) -> Result<T> {
        let enter_and_work = || {
            self.enter()?;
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

fn ensure_tools_installed() -> Result<()> {
    let path = std::env::var_os("PATH").unwrap_or_else(|| "/bin:/usr/bin".into());
    for (program, package) in TOOLS {
        ensure!(
            std::env::split_paths(&path).any(|directory| directory.join(program).is_file()),
            "cannot find the program `{program}`; install the package {package}"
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
    servers: Namespace,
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
        ensure_tools_installed()?;
        let servers = Namespace::new()?;
        let (device, subscribers) = (Namespace::new()?, Namespace::new()?);
        let (middle, end) = (device.0.id(), subscribers.0.id());
        servers
            .run("ip link set lo up")
            .context("cannot configure a network namespace, which requires CAP_NET_ADMIN")?;
        for line in [
            &format!("ip link add eth0 type veth peer name up0 netns {middle}"),
            &format!("ip addr add {}/29 dev eth0", SERVERS[0]),
            &format!("ip addr add {}/29 dev eth0", SERVERS[1]),
            "ip link set eth0 up",
        ] {
            servers.run(line)?;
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
        subscribers.inside(|| BroadcastLink::open("eth0")).context(
            "cannot open the clients' sockets, which requires CAP_NET_RAW and CAP_NET_BIND_SERVICE",
        )?;
        let directory = directory.join("concentrator");
        fs::create_dir(&directory)?;
        Ok(DemoConcentrator {
            relay: None,
            servers,
            device,
            subscribers,
            program,
            directory,
            servers6: Vec::new(),
        })
    }

    /// Moves the calling thread into the servers' namespace. The processes and threads that it
    /// starts afterward are there too.
    pub(super) fn enter_server_network(&self) -> Result<()> {
        self.servers.enter()
    }

    /// Adds IPv6 to the network, and returns the addresses for the servers.
    pub(super) fn add_ipv6(&self) -> Result<[Ipv6Addr; 2]> {
        for address in SERVERS6 {
            self.servers.run(&format!("ip addr add {address}/64 dev eth0 nodad"))?;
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
        self.await_ready().inspect_err(|_| self.stop())
    }

    fn await_ready(&mut self) -> Result<()> {
        let began = Instant::now();
        while let Err(error) = self.ask(&["status"]) {
            if let Some(relay) = &mut self.relay
                && let Some(status) = relay.try_wait()?
            {
                let log = self.read_log()?;
                let reason = log.lines().last().unwrap_or("its log is empty");
                bail!("leasehold-relay failed to start ({status}): {reason}");
            }
            ensure!(began.elapsed() < START_DEADLINE, "{error:#}\n{}", self.read_log()?);
            std::thread::sleep(PACKET_INTERVAL);
        }
        Ok(())
    }

    fn read_log(&self) -> Result<String> {
        fs::read_to_string(self.directory.join("log")).context("cannot read the relay agent's log")
    }

    /// Returns the reason if the kernel has refused the source guard. The relay agent then runs,
    /// but filters nothing.
    pub(super) fn guard_refusal(&self) -> Result<Option<String>> {
        let log = self.read_log()?;
        let details = log.lines().find_map(|line| line.split_once("event=\"guard_refused\""));
        Ok(details.map(|(_, details)| details.trim().to_owned()))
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
