//! The data directories and the backup of a release open whole.
//!
//! The archive has a pair after SIGKILL, with leases in the ledger's image, in the log, and in a
//! journal that was never merged. It also has a backup, and in `expected.json` what the release
//! answered about all of it.

use std::collections::BTreeMap;
use std::fs;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Mutex, MutexGuard, PoisonError};

use anyhow::{Context, Result, ensure};
use serde::Deserialize;
use serde_json::{Value, json};
use tempfile::TempDir;
use tests::client::{Client, Relay};
use tests::member::{ListenAddresses, MemberProcess, Role, free_tcp_port, next_port};
use tests::packet::kind;
use tests::wait;

use crate::record;

/// The relay agent that the stored configuration names.
const RELAY: Ipv4Addr = Ipv4Addr::new(127, 0, 0, 3);
/// The stored membership has this port, so the test cannot choose one.
const PEER_PORT: u16 = 6747;
/// The secret for leasequeries in the stored configuration.
const SECRET: &str = "only-for-this-test";
const LEASE_FIELDS: [&str; 6] =
    ["mac", "client_id", "state", "hostname", "circuit_id", "remote_id"];

/// What the release answered.
#[derive(Deserialize)]
struct Expected {
    /// The address of each client by its number, those of the journal too.
    clients: BTreeMap<u32, Ipv4Addr>,
    /// The [`LEASE_FIELDS`] of each lease.
    #[serde(rename = "leases in the backup")]
    leases: BTreeMap<String, Value>,
    /// Addresses that have a history.
    released: Vec<String>,
    /// See [`kept`].
    kept: BTreeMap<String, Value>,
    /// The secret of a token of member 1.
    token: String,
}

/// One store is in use at a time: their members have the same addresses, and a restore refuses to
/// begin while one of those answers.
static PEER_ADDRESSES: Mutex<()> = Mutex::new(());

struct Store {
    _addresses: MutexGuard<'static, ()>,
    folder: TempDir,
    expected: Expected,
    dhcp_port: u16,
}

impl Store {
    fn unpack(name: &str) -> Result<Store> {
        let _addresses = PEER_ADDRESSES.lock().unwrap_or_else(PoisonError::into_inner);
        let folder = TempDir::new()?;
        let mut tar = Command::new("tar");
        tar.args(["--extract", "--no-same-owner", "--file"]).arg(record(name));
        ensure!(tar.current_dir(&folder).status()?.success(), "cannot unpack {name}");
        let expected = serde_json::from_slice(&fs::read(folder.path().join("expected.json"))?)?;
        Ok(Store { _addresses, folder, expected, dhcp_port: next_port() })
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// Returns the member of a folder. It has the stored member.toml, if there is one, with ports
    /// that need no privilege, and with the place of its data directory.
    fn member(&self, id: u8) -> Result<MemberProcess> {
        let (folder, address) = (self.path(&id.to_string()), Ipv4Addr::new(127, 0, 1, id));
        let stored = fs::read_to_string(folder.join("member.toml"));
        let listen = ListenAddresses {
            dhcp: SocketAddrV4::new(address, self.dhcp_port),
            peer: SocketAddrV4::new(address, PEER_PORT),
            admin: free_tcp_port(address)?,
            leasequery: free_tcp_port(address)?,
        };
        let member = MemberProcess::new(folder, id.into(), Role::Server, listen)?;
        if let Ok(stored) = stored {
            let config = stored
                .replace("\"data\"", &format!("\"{}\"", member.data_dir().display()))
                .replace(":67\"", &format!(":{}\"", self.dhcp_port))
                .replace(&format!("127.0.0.1:678{id}"), &listen.admin.to_string());
            fs::write(member.config_path(), config)?;
        }
        Ok(member)
    }

    /// Checks everything that both the data directories and the backup have.
    fn compare(&self, member: &MemberProcess) -> Result<()> {
        let leases = leases(member)?;
        let found = leases.into_iter().chain(kept(member, &self.expected.released)?);
        let found: BTreeMap<String, Value> = found.collect();
        for (name, old) in self.expected.leases.iter().chain(&self.expected.kept) {
            let new = found.get(name).unwrap_or(&Value::Null);
            ensure!(covers(new, old), "{}: {name} was {old}, and is {new}", member.name);
        }
        Ok(())
    }
}

fn rows(member: &MemberProcess, arguments: &[&str]) -> Result<Vec<Value>> {
    let text = member.succeed(&[arguments, &["--output", "json"]].concat())?;
    serde_json::from_str(&text).with_context(|| arguments.join(" "))
}

fn leases(member: &MemberProcess) -> Result<BTreeMap<String, Value>> {
    let lease = |row: &Value| {
        let fields = LEASE_FIELDS.iter().map(|field| row[field].clone()).collect();
        Ok((row["ip"].as_str().context("no address")?.to_owned(), fields))
    };
    rows(member, &["lease", "list", "--state", "active"])?.iter().map(lease).collect()
}

/// Returns everything but the leases, in the shapes of `expected.json`.
fn kept(member: &MemberProcess, released: &[String]) -> Result<Vec<(String, Value)>> {
    let column = |arguments: &[&str], field: &str| -> Result<Value> {
        Ok(rows(member, arguments)?.iter().map(|row| row[field].clone()).collect())
    };
    let config = member.succeed(&["config", "show"])?;
    let histories = released.iter().map(|ip| column(&["lease", "history", "--ip", ip], "mac"));
    let kept = [
        ("configuration", config.lines().filter(|line| !line.contains("revision")).collect()),
        ("configuration history", column(&["config", "history"], "revision")?),
        ("hosts", rows(member, &["host", "list"])?.into()),
        ("host history", column(&["host", "history", "modem-1"], "revision")?),
        ("lease history", histories.collect::<Result<Value>>()?),
        ("secrets", json!(member.succeed(&["config", "show", "--secrets"])?.contains(SECRET))),
    ];
    Ok(kept.into_iter().map(|(name, value)| (name.to_owned(), value)).collect())
}

/// True if `new` has all that `old` has. A later release may show more fields.
fn covers(new: &Value, old: &Value) -> bool {
    match (new, old) {
        (_, Value::Null) => true,
        (Value::Object(_), Value::Object(old)) => {
            old.iter().all(|(key, old)| covers(&new[key], old))
        }
        (Value::Array(new), Value::Array(old)) => {
            new.len() == old.len() && new.iter().zip(old).all(|(new, old)| covers(new, old))
        }
        _ => new == old,
    }
}

/// Returns a client as the release has seen it.
fn client(number: u32) -> Client {
    let [a, b, c, d] = number.to_be_bytes();
    let mac = [2, 0x10, a, b, c, d];
    let sub_option = |code: u8, text: String| [vec![code, text.len() as u8], text.into()].concat();
    let line = [sub_option(1, format!("port-{number}")), sub_option(2, format!("modem-{number}"))];
    Client { mac, client_id: Some([&[1], &mac[..]].concat()), relay_agent: Some(line.concat()) }
}

fn text(path: &Path) -> String {
    path.display().to_string()
}

#[test]
fn the_pair_of_fc4ce52_serves_all_its_clients() -> Result<()> {
    let store = Store::unpack("store-fc4ce52.tar.gz")?;
    let Expected { clients, token, .. } = &store.expected;
    let mut members = [store.member(1)?, store.member(2)?];
    members.iter_mut().try_for_each(MemberProcess::start)?;
    for member in &members {
        wait::until("lease of every client", wait::TIMEOUT, || {
            let leases = leases(member).ok().filter(|_| member.is_ready())?;
            clients.values().all(|ip| leases.contains_key(&ip.to_string())).then_some(())
        })
        .with_context(|| member.last_words())?;
        store.compare(member)?;
    }

    let mut relay =
        Relay::bind(SocketAddrV4::new(RELAY, store.dhcp_port), members[0].addresses.dhcp)?;
    for ((number, address), member) in clients.iter().zip(members.iter().cycle()) {
        let renewal = client(*number).request_extension(*address);
        let reply = relay.toward(member.addresses.dhcp).exchange(&renewal, wait::TIMEOUT)?;
        ensure!((reply.kind(), reply.yiaddr) == (kind::ACK, *address), "{address} is lost");
    }

    fs::write(store.path("token"), token)?;
    members[0].succeed(&["lease", "list", "--token-file", &text(&store.path("token"))]).map(drop)
}

#[test]
fn the_backup_of_fc4ce52_is_restored_whole() -> Result<()> {
    let store = Store::unpack("store-fc4ce52.tar.gz")?;
    let mut member = store.member(4)?;
    let [backup, password, config] =
        [store.path("backup"), store.path("password"), member.config_path()]
            .map(|path| text(&path));
    let restore = ["cluster", "restore", &backup, "--yes", "--password-file", &password];
    member.succeed(&[&restore[..], &["--config", &config]].concat())?;
    member.start()?;
    wait::success(|| store.compare(&member))
}
