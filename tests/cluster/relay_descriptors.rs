//! The file descriptors of `leasehold-relay`.

use std::fs::{self, File};
use std::net::UdpSocket;
use std::path::{Path, PathBuf};
use std::process::Child;

use anyhow::{Context, Result, ensure};
use nix::sys::socket::{setsockopt, sockopt};
use tempfile::TempDir;
use tests::client::Client;
use tests::packet::Packet;
use tests::wait::{self, TIMEOUT};

use crate::own_host::Host;

const LINES: usize = 40;

/// A dual-stack relay whose access interfaces are in link group 1.
struct Site {
    process: Child,
    relay: Host,
    clients: Host,
    folder: TempDir,
}

impl Site {
    /// `limit` is the limit on open files, as `SOFT:HARD`.
    fn start(name: &str, limit: &str) -> Result<Site> {
        let (relay, clients) = (Host::new(name)?, Host::new(&format!("{name}-clients"))?);
        relay
            .namespace
            .run(|| Ok(fs::write("/proc/sys/net/ipv6/conf/default/accept_dad", "0")?))?;
        let link = |own: &str, peer: &str, options: &str| {
            clients
                .ip(&format!("link add {peer} {options} type veth peer {own} netns {}", relay.name))
        };
        link("uplink", "server", "up")?;
        relay.ip("link set uplink up")?;
        relay.ip("addr add 192.0.2.20/24 dev uplink")?;
        clients.ip("addr add 192.0.2.1/24 dev server")?;
        let folder = tempfile::tempdir()?;
        let mut config = format!(
            "[relay]\nservers = ['192.0.2.1', '2001:db8:ff::1']\nstate_dir = '{}/state'\n",
            folder.path().display()
        );
        for line in 0..LINES {
            link(
                &format!("s{line}"),
                &format!("c{line}"),
                &format!("address 02:00:00:00:00:{line:02x} up"),
            )?;
            relay.ip(&format!("link set s{line} group 1 up"))?;
            relay.ip(&format!("addr add 10.0.{line}.1/24 dev s{line}"))?;
            config += &format!("[[interface]]\nname = 's{line}'\nlink_address = '2001:db8:1::1'\n");
        }
        let (path, log) =
            (folder.path().join("relay.toml"), File::create(folder.path().join("log"))?);
        fs::write(&path, config)?;
        let beside_server = tests::member::binary()?.with_file_name("leasehold-relay");
        let program = std::env::var_os("RELAY_BIN").map_or(beside_server, PathBuf::from);
        let process = tests::process::spawn(Path::new("prlimit"), |command| {
            command.arg(format!("--nofile={limit}")).args(relay.namespace.prefix());
            command.arg(program).arg("run").arg(path).stderr(log);
        })?;
        Ok(Site { process, relay, clients, folder })
    }

    fn log(&self) -> String {
        fs::read_to_string(self.folder.path().join("log")).unwrap_or_default()
    }

    /// Waits until the last IPv4 event of every line reports this state.
    fn wait_for_state(&self, state: &str) -> Result<()> {
        wait::success(|| {
            let log = self.log();
            for line in 0..LINES {
                let last = |it| log.rfind(&format!(r#""interface_{it}" interface="s{line}""#));
                ensure!(last(state) == last("up").max(last("down")), "s{line}:\n{log}");
            }
            Ok(())
        })
    }

    fn packet_sockets(&self) -> Result<String> {
        self.relay.namespace.run(|| Ok(fs::read_to_string("/proc/thread-self/net/packet")?))
    }

    fn wait_for_packet_sockets(&self, expected: usize) -> Result<()> {
        wait::success(|| {
            let table = self.packet_sockets()?;
            // The column R is 1 once a socket is bound to an interface that is up.
            let is_bound = |row: &str| row.split_whitespace().nth(5) == Some("1");
            let open = table.lines().count() - 1;
            ensure!(
                open == expected && table.lines().skip(1).all(is_bound),
                "{open} packet sockets, expected {expected}:\n{}",
                self.log()
            );
            Ok(())
        })
    }

    fn relays_all_lines(&self) -> Result<()> {
        self.wait_for_packet_sockets(2 * LINES)?;
        self.clients.namespace.run(|| {
            let (server, socket) =
                (UdpSocket::bind("192.0.2.1:67")?, UdpSocket::bind("0.0.0.0:68")?);
            server.set_read_timeout(Some(TIMEOUT))?;
            socket.set_broadcast(true)?;
            for line in 0..LINES as u8 {
                let client =
                    Client { mac: [2, 0, 0, 0, 0, line], relay_agent: None, ..Client::new(1) };
                setsockopt(&socket, sockopt::BindToDevice, &format!("c{line}").into())?;
                socket.send_to(&client.discover().encode(), "255.255.255.255:67")?;
                let mut buffer = [0; 2048];
                loop {
                    let len = server.recv(&mut buffer).with_context(|| format!("line {line}"))?;
                    let relayed = Packet::decode(&buffer[..len])?;
                    if relayed.kind() == tests::packet::kind::DISCOVER {
                        ensure!(relayed.giaddr.octets() == [10, 0, line, 1], "{relayed:?}");
                        break;
                    }
                }
            }
            Ok(())
        })
    }
}

impl Drop for Site {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

#[test]
#[ignore = "test-system: needs root"]
fn a_low_hard_limit_is_refused_and_a_low_soft_limit_is_raised() -> Result<()> {
    let mut site = Site::start("hard-limit", "128:128")?;
    let status = wait::until("exit", TIMEOUT, || site.process.try_wait().ok()?)?;
    let log = site.log();
    ensure!(!status.success() && log.contains("LimitNOFILE"), "{log}");
    let needed = log.split(' ').skip_while(|word| *word != "need").nth(1).context("no number")?;
    Site::start("soft-limit", &format!("128:{needed}"))?.relays_all_lines()
}

#[test]
#[ignore = "test-system: needs root"]
fn sockets_survive_a_link_flap_and_are_closed_with_their_interface() -> Result<()> {
    let site = Site::start("link-flaps", "1024:1024")?;
    site.relays_all_lines()?;
    let before = site.packet_sockets()?;
    site.relay.ip("link set group 1 down")?;
    site.wait_for_state("down")?;
    site.relay.ip("link set group 1 up")?;
    site.wait_for_state("up")?;
    site.relays_all_lines()?;
    let inodes = |table: &str| {
        Vec::from_iter(table.lines().map(|row| row.split_whitespace().last().map(str::to_owned)))
    };
    assert_eq!(inodes(&site.packet_sockets()?), inodes(&before));
    site.relay.ip("link delete group 1")?;
    site.wait_for_packet_sockets(0)
}
