//! A server in memory, for tests and fuzzing.

use crate::{Answer, Caches, Change, LeaseCount, Reply, Request, Server, Status};
use ops_config::edit::Family;
use ops_config::{HostEntry, KeaVersion};
use replication_ledger::{
    Batch, Command, HostChange, LedgerView, LogTime, MemberId, Outcome, Proposal, ReferenceTable,
    ReplacedHost, Role, Salt, Session, SubnetIds, Timestamp, Version, apply,
};
use serde_json::Value;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex, MutexGuard};

const NOW: Timestamp = Timestamp(1_000_000);
const NETWORK: &str = r#"
option_definition = [{ name = "site-ports", code = 230, format = "u16s" }]
class = [{ name = "gold", family = "all" }, { name = "blue", family = "all" }]
prefix_pool = [{ name = "homes", prefix = "2001:db8:100::/40", length = 56 }]
[[subnet]]
id = 1
prefix = "10.0.0.0/16"
pools = ["10.0.1.0-10.0.255.0"]
network = "office"
reservation = [{ mac = "02:00:00:00:00:ff", address = "10.0.0.255" }]
[[subnet]]
id = 2
prefix = "10.2.0.0/24"
[[subnet]]
id = 3
prefix = "10.0.0.0/16"
pools = ["10.0.1.0-10.0.255.0"]
vpn = "red"
[[subnet6]]
id = 1
prefix = "2001:db8::/64"
pools = ["2001:db8::/64"]
prefix_pools = ["homes"]
network = "office"
"#;

#[derive(Clone, Default)]
pub(crate) struct Fixture {
    table: Arc<Mutex<ReferenceTable>>,
    caches: Arc<Caches>,
    /// How often the ledger was locked for reading.
    pub(crate) reads: Arc<AtomicU64>,
    pub(crate) elapsed_seconds: u64,
    pub(crate) version: KeaVersion,
    pub(crate) counts: Vec<LeaseCount>,
}

impl Fixture {
    pub(crate) fn configured() -> Fixture {
        Fixture::with_network(NETWORK, SubnetIds::SINCE)
    }

    /// Returns the usual server with these `[[key]]` sections.
    #[cfg(test)]
    pub(crate) fn with_keys(keys: &str) -> Fixture {
        Fixture::with_network(&format!("{keys}{NETWORK}"), Version(9))
    }

    pub(crate) fn with_network(text: &str, version: Version) -> Fixture {
        let (fixture, member) = (Fixture::default(), MemberId(1));
        let mut settings =
            Box::new(ops_config::network("network.toml", text).expect("it is valid"));
        settings.source = ops_config::compress(text);
        for command in [
            Command::Enroll {
                member,
                name: "a".into(),
                role: Role::Server,
                server_identifier: None,
                key: None,
            },
            Command::ContactRestored { member, session: Session(1) },
            Command::RaiseVersion { version },
            Command::SetSalt(Salt(7)),
            Command::Configure { replaces_revision: 0, settings },
        ] {
            fixture.commit(command).expect("the ledger is new");
        }
        fixture
    }

    pub(crate) fn table(&self) -> MutexGuard<'_, ReferenceTable> {
        self.table.try_lock().expect("no reply keeps the lock")
    }

    pub(crate) fn commit(&self, command: Command) -> crate::Result<()> {
        let mut table = self.table();
        let sequence = table.globals().applied_index + 1;
        let proposal = Proposal {
            member: MemberId(1),
            session: Session(1),
            sequence,
            commands: vec![command],
        };
        let batch = Batch { log_time: LogTime::of(NOW), proposals: vec![proposal] };
        match &apply(&mut *table, sequence, batch)[0][0] {
            Outcome::Refused(refusal) => Err(refusal.to_string()),
            _ => Ok(()),
        }
    }

    pub(crate) fn set_host(&self, name: &str, entry: Option<&HostEntry>) -> crate::Result<()> {
        let host = entry.map(|entry| {
            self.read(|view| {
                ops_config::changed_host(entry, view.globals(), |name| {
                    view.hosts().get(name).cloned()
                })
            })
        });
        let host = host.transpose()?.map(Box::new);
        let hosts = vec![HostChange { name: name.into(), replaces: ReplacedHost::Any, host }];
        self.commit(Command::ChangeHosts { change: Box::default(), hosts })
    }

    fn complete(&self, answer: Answer) -> crate::Result<Reply> {
        let change = match answer {
            Answer::Reply(reply) => return Ok(reply),
            Answer::Change(change) => change,
        };
        match &change {
            Change::SetHost { host, .. } => self.set_host(&host.name, Some(host))?,
            Change::RemoveHost(host) => self.set_host(&host.name, None)?,
            Change::DeleteLease(lease) => self.commit(Command::DeleteLease {
                address: lease.address,
                client: lease.client.clone(),
                cltt: lease.cltt,
            })?,
        }
        Ok(change.reply(&[]))
    }

    pub(crate) fn send(&self, body: Value) -> crate::Result<crate::Pieces> {
        let request = Request::parse(body, None)?;
        let replies = request.services.iter().map(|service| {
            let reply = crate::answer(self, &request, service).and_then(|it| self.complete(it));
            reply.unwrap_or_else(|reason| Reply::error(&reason))
        });
        Ok(Reply::body(replies.collect()))
    }
}

impl Server for Fixture {
    type View<'a> = ReferenceTable;

    fn read<R>(&self, read: impl for<'a> FnOnce(&Self::View<'a>) -> R) -> R {
        self.reads.fetch_add(1, Relaxed);
        read(&self.table())
    }

    fn caches(&self) -> &Caches {
        &self.caches
    }

    fn version(&self) -> KeaVersion {
        self.version
    }

    fn default_service(&self) -> Family {
        Family::Ipv4
    }

    fn now(&self) -> Timestamp {
        Timestamp(NOW.0 + 1000 * self.elapsed_seconds)
    }

    fn status(&self) -> Status {
        Status { pid: 1, uptime_seconds: 5, listen: ([127, 0, 0, 1], 8000).into() }
    }

    fn outage(&self, family: Family) -> Option<String> {
        family.pick(None, Some("not serving".to_owned()))
    }

    fn lease_counts(&self, _: Family) -> Vec<LeaseCount> {
        self.counts.clone()
    }

    fn metrics(&self) -> String {
        "leasehold_dhcp_messages_total{type=\"request\",direction=\"received\"} 2\n\
         leasehold_dhcp6_messages_total{type=\"information_request\",direction=\"received\"} 3\n"
            .to_owned()
    }
}
