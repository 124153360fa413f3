//! Loads imported hosts and leases into the ledger of a replay.

use crate::ledger::OldLease;
use crate::limits::BATCH_LEN;
use crate::replay::Replay;
use crate::report::Family;
use ops_api::lease_file6::LeaseRecord6;
use ops_api::leases::LeaseRecord;
use ops_config::{HostEntry, HostReader};
use replication_ledger::{
    Billing, Command, Globals, HostChange, ImportedLease, LedgerTable, Refusal, ReplacedHost,
    Timestamp,
};
use server_rules::count_toward_limits;
use thiserror::Error;

/// A host or a lease that a cluster would refuse.
#[derive(Debug, Error)]
#[error("line {line}: {reason}")]
pub struct InputError {
    line: u64,
    reason: String,
}

/// The parts of a lease record that its conversion does not keep.
struct Summary {
    family: Family,
    last_transaction: Option<u64>,
    expires: Option<u64>,
    billing: Option<Billing>,
}

impl<T: LedgerTable> Replay<T> {
    /// Adds hosts, each with its line number. Add all hosts before any lease.
    ///
    /// # Errors
    /// The first host that `leasehold host import` would refuse.
    pub fn add_hosts(&mut self, hosts: &[(u64, HostEntry)]) -> Result<(), InputError> {
        let (ledger, reader) = (&mut self.server.ledger, HostReader::default());
        for batch in hosts.chunks(BATCH_LEN) {
            let change = |(line, entry): &(u64, HostEntry)| {
                let host = reader.read(entry, ledger.table.globals(), |_| None);
                let host = host.map_err(|reason| InputError { line: *line, reason })?;
                let (name, host) = (host.name.clone(), Some(Box::new(host)));
                Ok(HostChange { name, replaces: ReplacedHost::None, host })
            };
            let changes = batch.iter().map(change).collect::<Result<Vec<_>, _>>()?;
            let mut commit = |hosts| -> Result<u64, Refusal> {
                ledger.commit_one(Command::ChangeHosts { change: Box::default(), hosts })
            };
            if commit(changes.clone()).is_err() {
                // The ledger does not say which host of a batch it refuses.
                for ((line, _), change) in batch.iter().zip(changes) {
                    commit(vec![change]).map_err(|refusal| InputError {
                        line: *line,
                        reason: refusal.to_string(),
                    })?;
                }
            }
            ledger.grant_addresses();
        }
        self.hosts += hosts.len() as u64;
        Ok(())
    }

    /// Adds IPv4 leases, each with its line number.
    ///
    /// # Errors
    /// The first invalid record.
    pub fn add_leases(&mut self, leases: &[(u64, LeaseRecord)]) -> Result<(), InputError> {
        let summarize = |record: &LeaseRecord| Summary {
            family: Family::Ipv4,
            last_transaction: record.cltt,
            expires: record.expires,
            billing: record.billing(),
        };
        self.import(leases, summarize, LeaseRecord::to_lease)
    }

    /// Adds IPv6 leases, each with its line number.
    ///
    /// # Errors
    /// The first invalid record.
    pub fn add_leases6(&mut self, leases: &[(u64, LeaseRecord6)]) -> Result<(), InputError> {
        let convert = |record: &LeaseRecord6, globals: &Globals, now| {
            record.to_lease(globals, now).map(Result::ok)
        };
        let summarize = |record: &LeaseRecord6| Summary {
            family: Family::Ipv6,
            last_transaction: record.cltt,
            expires: record.expires,
            billing: None,
        };
        self.import(leases, summarize, convert)
    }

    fn import<R>(
        &mut self,
        records: &[(u64, R)],
        summarize: fn(&R) -> Summary,
        convert: fn(&R, &Globals, Timestamp) -> Result<Option<ImportedLease>, String>,
    ) -> Result<(), InputError> {
        let (ledger, counts) = (&mut self.server.ledger, &mut self.leases);
        let start = ledger.now;
        for batch in records.chunks(BATCH_LEN) {
            let mut leases = Vec::new();
            let mut uncounted = Vec::new();
            for (line, record) in batch {
                let lease = convert(record, ledger.table.globals(), start)
                    .map_err(|reason| InputError { line: *line, reason })?;
                let Summary { family, last_transaction, expires, billing } = summarize(record);
                self.coverage.note_listed(family, lease.as_ref().map(|lease| lease.bind.address));
                let until = expires.map_or(Timestamp::NEVER, Timestamp::from_seconds);
                match lease {
                    // It would occupy its address before the capture shows its grant.
                    _ if last_transaction.is_some_and(|seconds| seconds >= start.seconds()) => {
                        counts.newer_than_capture += 1;
                    }
                    None if until.seconds() <= start.seconds() => counts.expired += 1,
                    None => counts.refused += 1,
                    Some(mut lease) => {
                        let index = &self.server.index;
                        if !count_toward_limits(&mut lease, billing.as_ref(), &ledger.table, index)
                        {
                            uncounted.push(lease.bind.address);
                        }
                        let old = OldLease { until, is_captured: false, lacks_relay_data: false };
                        ledger.old_leases.insert(lease.bind.address, old);
                        leases.push(lease);
                    }
                }
            }
            let offered = leases.len() as u64;
            let loaded = ledger.import(leases);
            counts.loaded += loaded;
            counts.refused += offered - loaded;
            uncounted.retain(|address| ledger.active(*address).is_some());
            counts.uncounted += uncounted.len() as u64;
        }
        Ok(())
    }
}
