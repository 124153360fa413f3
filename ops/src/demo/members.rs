//! The members of the demonstration: processes of this program, on loopback with unprivileged
//! ports.

use super::loopback;
use crate::client::{AdminClient, AdminTarget};
use anyhow::{Context, Result, bail};
use ops_api::health::{LIVEZ_PATH, READYZ_PATH};
use replication_ledger::Role;
use std::fs::{self, File};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddrV4, SocketAddrV6, TcpListener, UdpSocket};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

/// The time that a member has to start.
const START_DEADLINE: Duration = Duration::from_secs(30);
/// The time that a member has to stop. Then it is killed.
const STOP_DEADLINE: Duration = Duration::from_secs(10);
const POLL: Duration = Duration::from_millis(50);
/// The data directory of a member, in its own directory.
const DATA: &str = "data";
/// The log of a member, in its own directory.
const LOG: &str = "log";

/// The process of one member.
pub(super) struct Process {
    /// Its id.
    pub(super) id: u64,
    /// Its name.
    pub(super) name: &'static str,
    /// Server or witness.
    pub(super) role: Role,
    /// The address for DHCP. A witness does not use it.
    pub(super) dhcp: SocketAddrV4,
    /// The same for DHCPv6. `None` on a machine without IPv6.
    pub(super) dhcp6: Option<SocketAddrV6>,
    /// The address for the other members.
    pub(super) peer: SocketAddrV4,
    /// The address of the admin port.
    pub(super) admin: SocketAddrV4,
    home: PathBuf,
    child: Child,
}

impl Process {
    /// Starts a member with an empty data directory below `directory`.
    pub(super) fn start(
        directory: &Path,
        id: u64,
        name: &'static str,
        role: Role,
        dhcp: SocketAddrV4,
        dhcp6: Option<SocketAddrV6>,
        admin_port: u16,
    ) -> Result<Process> {
        let home = directory.join(name);
        fs::create_dir_all(&home).with_context(|| format!("cannot create {}", home.display()))?;
        let peer = SocketAddrV4::new(Ipv4Addr::LOCALHOST, free_tcp_port()?);
        let admin = SocketAddrV4::new(Ipv4Addr::LOCALHOST, admin_port);
        let config = home.join("member.toml");
        fs::write(&config, member_toml(id, name, role, dhcp, dhcp6, peer, admin))
            .with_context(|| format!("cannot write {}", config.display()))?;
        let log = home.join(LOG);
        let events =
            File::create(&log).with_context(|| format!("cannot create {}", log.display()))?;
        let program =
            std::env::current_exe().context("cannot determine the path of this program")?;
        let child = Command::new(&program)
            .args(["serve", "--stop-with-stdin", "--config"])
            .arg(&config)
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(events)
            .spawn()
            .with_context(|| format!("cannot start {}", program.display()))?;
        Ok(Process { id, name, role, dhcp, dhcp6, peer, admin, home, child })
    }

    /// Returns its data directory.
    pub(super) fn data(&self) -> PathBuf {
        self.home.join(DATA)
    }

    /// Waits until the admin port answers.
    pub(super) fn await_alive(&mut self, stop: &AtomicBool) -> Result<AdminClient> {
        self.await_answer(LIVEZ_PATH, stop)
    }

    /// Waits until the member serves clients.
    pub(super) fn await_ready(&mut self, stop: &AtomicBool) -> Result<()> {
        self.await_answer(READYZ_PATH, stop).map(drop)
    }

    fn await_answer(&mut self, path: &str, stop: &AtomicBool) -> Result<AdminClient> {
        let began = Instant::now();
        loop {
            let log = self.home.join(LOG);
            if let Some(status) = self
                .child
                .try_wait()
                .context("cannot check whether a demo process is still running")?
            {
                let log = fs::read_to_string(log).unwrap_or_default();
                bail!("{} exited with {status}:\n{log}", self.name);
            }
            let answered = AdminClient::new(&AdminTarget::local(&self.data()))
                .and_then(|api| api.probe(path).map(|()| api));
            let Err(error) = answered else { return answered };
            if stop.load(Ordering::Relaxed) {
                bail!("interrupted");
            }
            if began.elapsed() > START_DEADLINE {
                let log = log.display();
                return Err(error.context(format!("{} did not start; see {log}", self.name)));
            }
            std::thread::sleep(POLL);
        }
    }

    /// Kills it with SIGKILL.
    pub(super) fn kill(&mut self) -> Result<()> {
        self.child.kill().with_context(|| format!("cannot kill {}", self.name))?;
        self.child
            .wait()
            .map(drop)
            .with_context(|| format!("cannot confirm that {} has exited", self.name))
    }

    /// True if it still runs.
    pub(super) fn is_alive(&mut self) -> bool {
        matches!(self.child.try_wait(), Ok(None))
    }

    /// Sends the signal to stop.
    fn ask_to_stop(&mut self) {
        drop(self.child.stdin.take());
    }

    fn await_stopped(&mut self) {
        let began = Instant::now();
        while matches!(self.child.try_wait(), Ok(None)) {
            if began.elapsed() > STOP_DEADLINE {
                let _ = self.kill();
                return;
            }
            std::thread::sleep(POLL);
        }
    }
}

/// The members and their directory.
pub(super) struct Members {
    /// In the order of their ids.
    pub(super) processes: Vec<Process>,
    directory: PathBuf,
}

impl Members {
    /// Creates a new directory without members.
    pub(super) fn new() -> Result<Members> {
        let name = format!("leasehold-demo-{}", std::process::id());
        let directory = std::env::temp_dir().join(name);
        fs::create_dir(&directory)
            .with_context(|| format!("cannot create {}", directory.display()))?;
        Ok(Members { processes: Vec::new(), directory })
    }

    /// Starts a pair that serves clients at these addresses, and a witness.
    pub(super) fn start(
        &mut self,
        servers: [Ipv4Addr; 2],
        servers6: Option<[SocketAddrV6; 2]>,
        admin_ports: [u16; 3],
    ) -> Result<()> {
        // A concentrator uses the same port for all servers.
        let port = free_dhcp_port(servers.map(IpAddr::V4))?;
        let [first, second] = servers.map(|address| SocketAddrV4::new(address, port));
        let members = [
            (1, "dhcp-a", Role::Server, first, servers6.map(|both| both[0])),
            (2, "dhcp-b", Role::Server, second, servers6.map(|both| both[1])),
            (3, "witness", Role::Witness, first, None),
        ];
        for ((id, name, role, dhcp, dhcp6), admin_port) in members.into_iter().zip(admin_ports) {
            let process = Process::start(&self.directory, id, name, role, dhcp, dhcp6, admin_port)?;
            self.processes.push(process);
        }
        Ok(())
    }

    /// Returns the directory with all files of the demonstration.
    pub(super) fn directory(&self) -> &Path {
        &self.directory
    }

    /// Returns the servers.
    pub(super) fn servers(&self) -> impl Iterator<Item = &Process> {
        self.processes.iter().filter(|process| process.role == Role::Server)
    }
}

/// Dropping this value ends all processes and deletes all files.
impl Drop for Members {
    fn drop(&mut self) {
        self.processes.iter_mut().for_each(Process::ask_to_stop);
        self.processes.iter_mut().for_each(Process::await_stopped);
        let _ = fs::remove_dir_all(&self.directory);
    }
}

/// Returns the sockets of the pair for DHCPv6: at these addresses, or else on loopback.
///
/// # Errors
/// This machine has no IPv6, or its firewall blocks it.
pub(super) fn free_sockets6(addresses: Option<[Ipv6Addr; 2]>) -> Result<[SocketAddrV6; 2]> {
    if let Some(addresses) = addresses {
        let port = free_dhcp_port(addresses.map(IpAddr::V6))?;
        return Ok(addresses.map(|address| SocketAddrV6::new(address, port, 0, 0)));
    }
    // Loopback has only one address, so the ports differ.
    let bind = || {
        UdpSocket::bind((Ipv6Addr::LOCALHOST, 0))
            .context("the loopback interface does not have the address ::1")
    };
    let (first, second) = (bind()?, bind()?);
    loopback::check_udp(Ipv6Addr::LOCALHOST.into(), Ipv6Addr::LOCALHOST.into())?;
    Ok([first.local_addr()?, second.local_addr()?]
        .map(|it| SocketAddrV6::new(Ipv6Addr::LOCALHOST, it.port(), 0, 0)))
}

fn free_tcp_port() -> Result<u16> {
    let socket = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))
        .context("cannot find a free port on the loopback interface")?;
    Ok(socket.local_addr().context("cannot determine the local address of a socket")?.port())
}

/// Returns a port that is free at these addresses for UDP and TCP, because DHCP and leasequery over
/// TCP use the same port.
fn free_dhcp_port(addresses: [IpAddr; 2]) -> Result<u16> {
    /// The number of ports that are tried.
    const ATTEMPTS: u32 = 20;
    for _ in 0..ATTEMPTS {
        let socket = UdpSocket::bind((addresses[0], 0));
        let socket =
            socket.with_context(|| format!("cannot find a free port on {}", addresses[0]))?;
        let port =
            socket.local_addr().context("cannot determine the local address of a socket")?.port();
        let is_free = |address| TcpListener::bind((address, port)).is_ok();
        if UdpSocket::bind((addresses[1], port)).is_ok() && addresses.into_iter().all(is_free) {
            return Ok(port);
        }
    }
    bail!("cannot find a port that is free for both UDP and TCP on {addresses:?}")
}

fn member_toml(
    id: u64,
    name: &str,
    role: Role,
    dhcp: SocketAddrV4,
    dhcp6: Option<SocketAddrV6>,
    peer: SocketAddrV4,
    admin: SocketAddrV4,
) -> String {
    let role_name = role.as_str();
    let dhcp_section = match role {
        Role::Server => {
            let section6 = dhcp6.map(|at| format!("\n[dhcp6]\nlisten = [\"{at}\"]\n"));
            // Only a concentrator connects, and it is not on loopback.
            let tcp6 = dhcp6.filter(|at| !at.ip().is_loopback()).map(|at| format!(", \"{at}\""));
            let (section6, tcp6) = (section6.unwrap_or_default(), tcp6.unwrap_or_default());
            format!(
                "\n[dhcp]\nlisten = [\"{dhcp}\"]\nserver_id = \"{}\"\n\n[leasequery]\n\
                 listen_tcp = [\"{dhcp}\"{tcp6}]\n{section6}",
                dhcp.ip()
            )
        }
        Role::Witness => String::new(),
    };
    format!(
        "[member]\nid = {id}\nname = \"{name}\"\ndata_dir = \"{DATA}\"\nrole = \"{role_name}\"\n\
         {dhcp_section}\n[peer]\nlisten = \"{peer}\"\n\n[admin]\nlisten = \"{admin}\"\n"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_files_of_the_members_are_good() {
        let socket = |port| SocketAddrV4::new(Ipv4Addr::LOCALHOST, port);
        for role in [Role::Server, Role::Witness] {
            let text = member_toml(
                1,
                "a",
                role,
                socket(1),
                "[2001:db8::1]:1".parse().ok(),
                socket(2),
                socket(3),
            );
            let config = ops_config::member("m.toml", &text).expect("it is good");
            assert_eq!((config.role, config.dhcp.is_some()), (role, role == Role::Server));
        }
    }
}
