//! Restores a cluster from a backup, when no member is left.
//!
//! A backup is older than the end of its cluster. Promises that were made in between are lost. Some
//! addresses in the backup were given up since then, and promised to other clients.
//!
//! An empty data directory becomes that of the only member in a new epoch. It gets the backup's
//! ledger, a membership with only this member, its enrollment, and an assertion that all others are
//! gone. That is a *lossy* partner-down by a survivor without authority. So until the longest lease
//! has ended, no address is promised to a new client.
//!
//! The member has an id that the backup does not have. The promises of the former members are
//! waited for [AV-Q9]. The cluster keeps its id, its certificate authority and the key of its
//! secrets, if the backup has them. The epoch and its draw are new, so members of the old lineage
//! are refused.
//!
//! A migration from format 5 takes the same steps. With the data directories of all members no
//! promise is lost, so its partner-down is not lossy, and nothing is waited for.
//!
//! Two cases need care:
//!
//! - *A crash half-way.* The caller restores into a temporary directory, and renames it when
//!   everything is done.
//! - *A former member still runs.* Then there is no restore. If it starts later, a notice of the
//!   new epoch stops it (`restore_notice.rs`).

use crate::consensus::codec::{self, Reader};
use crate::consensus::state_machine::StateMachineStore;
use crate::consensus::types::{AppliedMark, CommittedLeaderId, LogId, MemberAddress, Vote};
use crate::context::{Context, stopped};
use crate::error::{ClusterId, Malformed, ReplicationError, TransportError};
use crate::limits;
use crate::marks::{self, FORMER, FormerMembers, NOTICE};
use crate::peers::credentials::Credentials;
use crate::peers::identity::{
    CLUSTER_KEY, LINEAGE, MEMBER, Origin, encode_cluster_key, encode_lineage, encode_member,
};
use crate::peers::transport::{Expected, Lineage, Transport};
use crate::recovery::new_epoch::entry_of_one_voter;
use crate::recovery::restore_notice::Notice;
use crate::secrets::ClusterKey;
use bytes::Bytes;
use openraft::AsyncRuntime;
use replication_ledger::{
    Batch, Command, LedgerView, LogTime, LossyRecovery, MemberId, Outcome, PartnerDown, Proposal,
    Role, Session, Timestamp, ipv6_wait, lease_seconds_max,
};
use replication_member::plan_assertion;
use std::net::{Ipv4Addr, TcpStream, ToSocketAddrs};
use std::path::Path;
use std::sync::Arc;
use storage::v5::Migration;
use storage::{
    BackupKeys, BackupOrigin, BackupSource, CommittedEntry, EntryContent, LedgerStore, LogStore,
    RocksLogStore, StorageError, check_backup, encoding,
};
use tokio::runtime;
use tokio::sync::oneshot;
use tokio::time::timeout;

/// A restore raises the epoch by so much that it outranks every partner-down since its backup.
// [AV-E3]
const RESTORE_EPOCH_STEP: u64 = 1_000;

/// The member of the restored cluster, and the length of the wait.
#[derive(Clone)]
pub struct Restoration {
    /// Its id, which must not be in the backup.
    pub member: MemberId,
    /// Its name, for people.
    pub name: String,
    /// The address at which others will reach it.
    pub address: String,
    /// The server identifier (option 54) in its DHCP replies.
    pub server_identifier: Option<Ipv4Addr>,
    /// The present wall time.
    pub now: Timestamp,
    /// The longest lease that may have been given since the backup, in seconds. The longest lease
    /// in the backup's configuration counts if it is longer.
    pub lease_seconds_max: u32,
    /// True if clients may renew the leases in the backup. That is safe only if none of them was
    /// given up since.
    pub renew_known: bool,
    /// True if the waits end at once, as by `cluster resume`.
    pub resume: bool,
    /// A random number that identifies the new epoch.
    pub draw: u128,
    /// The keys of the member. It gets the certificate authority of the cluster.
    pub transport: Arc<dyn Transport>,
    /// The key of the cluster if the backup has none.
    pub cluster_key: ClusterKey,
}

/// The keys of the cluster, as the backup has them.
struct ClusterKeys {
    cluster_key: ClusterKey,
    /// Those of the member that wrote the backup. `None` if the operator keeps them.
    credentials: Option<String>,
}

impl<RT: AsyncRuntime, S: StateMachineStore> Context<RT, S> {
    /// Returns the keys for a backup. Only servers have them.
    pub(crate) fn backup_keys(&self) -> Result<BackupKeys, ReplicationError> {
        let cluster_key = self.identity.cluster_key()?;
        let credentials = self.peers.transport().credentials();
        let octets = codec::encode(|writer| {
            writer.raw(cluster_key.octets()).option(credentials.as_ref(), |writer, text| {
                writer.text(text);
            });
        });
        Ok(BackupKeys(octets.to_vec()))
    }
}

impl ClusterKeys {
    fn decode(BackupKeys(octets): BackupKeys) -> Result<ClusterKeys, Malformed> {
        let mut reader = Reader::new("keys of a backup", octets.into());
        let cluster_key = ClusterKey::from_octets(reader.array()?);
        let credentials = reader.option(Reader::text)?;
        reader.finish(ClusterKeys { cluster_key, credentials })
    }
}

/// The result of a restore.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Restored {
    /// The id of the cluster.
    pub cluster: ClusterId,
    /// The new epoch.
    pub epoch: u64,
    /// Until this time, no address is promised to a new client.
    pub wait_until: Timestamp,
    /// The same for IPv6, if that is later.
    pub ipv6_wait_until: Option<Timestamp>,
}

/// The cluster that a restored ledger comes from.
struct Predecessor {
    cluster: ClusterId,
    /// The member that wrote the backup, and the keys in it.
    keys: Option<(MemberId, ClusterKeys)>,
    /// True if the ledger lacks no promise.
    is_complete: bool,
    /// The difference between the new epoch and that of the ledger.
    epoch_step: u64,
}

/// Turns a data directory into that of the only member of a cluster that is restored from a backup.
/// The directory must be unused. This call blocks.
///
/// # Errors
/// [`ReplicationError::MemberIdUsed`] if the id is in the backup. Also if the file is damaged or
/// the disk fails.
pub fn restore(
    data_dir: &Path,
    backup: &(impl BackupSource + ?Sized),
    restoration: &Restoration,
) -> Result<Restored, ReplicationError> {
    let BackupOrigin { cluster, member, keys, .. } = check_backup(backup)?.origin;
    let keys = keys.map(ClusterKeys::decode).transpose()?.map(|keys| (MemberId(member), keys));
    let store = LedgerStore::open(data_dir)?;
    store.restore_backup(backup)?;
    let (cluster, epoch_step) = (ClusterId(cluster), RESTORE_EPOCH_STEP);
    let predecessor = Predecessor { cluster, keys, is_complete: false, epoch_step };
    continue_cluster(data_dir, store, predecessor, restoration)
}

/// Does the same as [`restore`] with a ledger of format 5, whose secrets must be encrypted with
/// [`Restoration::cluster_key`].
///
/// # Errors
/// Those of [`restore`].
pub fn migrate(
    data_dir: &Path,
    migration: Migration,
    restoration: &Restoration,
) -> Result<Restored, ReplicationError> {
    let (cluster, is_complete) = (ClusterId(migration.cluster), migration.is_complete());
    let store = LedgerStore::open(data_dir)?;
    migration.fill(&store, restoration.member)?;
    refuse_if_one_listens(&former_members(&store)?)?;
    // The site has programs that were written for format 5. Format 6 cannot record that.
    let (mut entries, version) = (Entries::after(&store)?, *encoding::readable().end());
    entries.apply(&store, restoration, Command::RaiseVersion { version })?;
    entries.apply(&store, restoration, Command::SetLegacyOutput(true))?;
    let predecessor = Predecessor { cluster, keys: None, is_complete, epoch_step: 1 };
    continue_cluster(data_dir, store, predecessor, restoration)
}

/// Begins the new epoch on a filled ledger, and writes the member's log.
fn continue_cluster(
    data_dir: &Path,
    store: LedgerStore,
    Predecessor { cluster, keys, is_complete, epoch_step }: Predecessor,
    restoration: &Restoration,
) -> Result<Restored, ReplicationError> {
    let member = restoration.member;
    if store.view().globals().members.contains_key(&member) {
        return Err(ReplicationError::MemberIdUsed { member });
    }
    let signer = keys.as_ref().and_then(|(id, keys)| Some((*id, keys.credentials.as_deref()?)));
    match signer {
        Some((_, credentials)) => restoration.transport.continue_as(credentials)?,
        None => restoration.transport.found_authority()?,
    }
    let former = former_members(&store)?;
    refuse_if_one_answers(&*restoration.transport, &former)?;
    let epoch = store.view().globals().epoch.saturating_add(epoch_step);
    let last = Entries::after(&store)?.begin_epoch(&store, restoration, epoch, is_complete)?;
    store.flush()?;
    let globals = store.view().globals().clone();
    drop(store);
    let lineage = Lineage { cluster, epoch: globals.epoch, draw: restoration.draw };
    let notice = signer.map(|(writer, credentials)| {
        let credentials = Credentials::from_text(credentials).map_err(TransportError::from)?;
        Notice::sign(lineage, writer, &credentials)
    });
    let notice = notice.transpose()?.map(|notice| notice.encode()).unwrap_or_default();
    let cluster_key = keys.as_ref().map_or(&restoration.cluster_key, |(_, keys)| &keys.cluster_key);
    let marks = [
        (MEMBER, encode_member(member)),
        (LINEAGE, encode_lineage(lineage, Origin::Founded)),
        (CLUSTER_KEY, encode_cluster_key(cluster_key)),
        (FORMER, marks::encode(&former)),
        (NOTICE, notice),
    ];
    begin_log(data_dir, member, marks, last)?;
    let wait_until = globals
        .assertion
        .map_or(restoration.now, |assertion| globals.log_time.to_wall(assertion.wait_until));
    let ipv6_wait_until = ipv6_wait(&globals).map(|wait| globals.log_time.to_wall(wait.until));
    Ok(Restored { cluster, epoch: globals.epoch, wait_until, ipv6_wait_until })
}

/// The log entries that begin the new epoch. They follow the last one of the backup, and are
/// applied without replication.
struct Entries {
    last: LogId,
}

impl Entries {
    fn after(store: &LedgerStore) -> Result<Entries, ReplicationError> {
        let Some(position) = store.position() else {
            return Err(StorageError::Corrupt { what: "a backup of nothing" }.into());
        };
        let last = codec::decode_log_id(position.into())?;
        // The new entries have a higher term than the last one of the backup.
        let leader = CommittedLeaderId::new(last.leader_id.term + 1);
        Ok(Entries { last: LogId::new(leader, last.index) })
    }

    /// Applies the entries that begin the new epoch. Returns the id of the last one.
    fn begin_epoch(
        mut self,
        store: &LedgerStore,
        restoration: &Restoration,
        epoch: u64,
        is_complete: bool,
    ) -> Result<LogId, ReplicationError> {
        let Restoration { member, name, address, server_identifier, .. } = restoration;
        // Former members have other entries after this one, and hand over what they promised there.
        let known_index = self.last.index;
        self.last.index += 1;
        let own = MemberAddress { address: address.clone(), name: name.clone(), witness: false };
        store.apply_all(vec![entry_of_one_voter(self.last, *member, &own)?])?;
        let enroll = Command::Enroll {
            member: *member,
            name: name.clone(),
            role: Role::Server,
            server_identifier: *server_identifier,
            key: restoration.transport.key(),
        };
        self.apply(store, restoration, enroll)?;
        let assertion = {
            let view = store.view();
            let configured = lease_seconds_max(view.globals());
            let lossy = LossyRecovery {
                lease_seconds_max: restoration.lease_seconds_max.max(configured),
                authority_over: !restoration.renew_known,
            };
            plan_assertion(&*view, &*view, *member, &[], &[], (!is_complete).then_some(lossy))
        };
        let assertion = assertion.map_err(|refusal| ReplicationError::Refused { refusal })?;
        let assertion = PartnerDown { epoch, known_index, ..assertion };
        self.apply(store, restoration, Command::AssertPartnerDown(Box::new(assertion)))?;
        if restoration.resume {
            let version = *encoding::readable().end();
            self.apply(store, restoration, Command::RaiseVersion { version })?;
            self.apply(store, restoration, Command::Resume { base_index: self.last.index })?;
        }
        Ok(self.last)
    }

    fn apply(
        &mut self,
        store: &LedgerStore,
        restoration: &Restoration,
        command: Command,
    ) -> Result<(), ReplicationError> {
        self.last.index += 1;
        let proposal = Proposal {
            member: restoration.member,
            session: Session(0),
            sequence: 0,
            commands: vec![command],
        };
        // [AV-T1] The log's time has stood still since the backup, so the wall clock ends no lease.
        let at = store.view().globals().log_time.at;
        let log_time = LogTime { at, wall: restoration.now };
        let batch = Batch { log_time, proposals: vec![proposal] };
        let version = store.view().globals().version;
        let content =
            EntryContent::Batch(encoding::encode_batch(version, &batch).map_err(stopped)?.into());
        let position = codec::encode_log_id(&self.last).into();
        let entry = CommittedEntry { index: self.last.index, position, content };
        let applied = store.apply_all(vec![entry])?;
        let outcomes = applied.into_iter().flatten().flat_map(|proposal| proposal.outcomes);
        for outcome in outcomes {
            if let Outcome::Refused(refusal) = outcome {
                return Err(ReplicationError::Refused { refusal });
            }
        }
        Ok(())
    }
}

/// Returns the members in the backup, with their addresses.
fn former_members(store: &LedgerStore) -> Result<FormerMembers, ReplicationError> {
    let mark = AppliedMark { position: store.position(), membership: store.membership() };
    let membership = codec::decode_mark(mark)?.last_membership;
    Ok(membership.nodes().map(|(id, address)| (*id, address.clone())).collect())
}

/// A member that still runs has everything since the backup, and serves clients. If it ran on,
/// there would be two clusters with the same addresses.
fn refuse_if_one_answers(
    transport: &dyn Transport,
    former: &FormerMembers,
) -> Result<(), ReplicationError> {
    let runtime = runtime::Builder::new_current_thread().enable_all().build().map_err(stopped)?;
    for (member, node) in former {
        let member = MemberId(*member);
        let connecting = transport.connect(&node.address, Expected::Member(member));
        let connected =
            runtime.block_on(async { timeout(limits::LAST_CALL_TIMEOUT, connecting).await });
        // The member may have a certificate that this one does not know.
        let answers = match connected {
            Ok(Ok(_)) => true,
            Ok(Err(error)) => error.came_from_peer(),
            Err(_) => false,
        };
        if answers {
            return Err(ReplicationError::StillAnswers { member });
        }
    }
    Ok(())
}

/// A member of format 5 may not speak TLS, and would look like one that is down. So an open peer
/// port counts as an answer. The lock of a directory does not help if the directory is a copy.
fn refuse_if_one_listens(former: &FormerMembers) -> Result<(), ReplicationError> {
    let accepts = |address| TcpStream::connect_timeout(&address, limits::LAST_CALL_TIMEOUT).is_ok();
    for (member, node) in former {
        if node.address.to_socket_addrs().into_iter().flatten().any(accepts) {
            return Err(ReplicationError::StillAnswers { member: MemberId(*member) });
        }
    }
    Ok(())
}

/// Creates a log that ends at the last entry of the ledger, with these marks.
fn begin_log(
    data_dir: &Path,
    member: MemberId,
    marks: impl IntoIterator<Item = (&'static str, Bytes)>,
    last: LogId,
) -> Result<(), ReplicationError> {
    let log = RocksLogStore::open(&data_dir.join("log"))?;
    log.purge(last.index, codec::encode_log_id(&last))?;
    for (name, mark) in marks {
        log.put_mark(name, mark, None)?;
    }
    let vote = codec::encode(|writer| {
        writer.vote(&Vote::new(last.leader_id.term, member.0));
    });
    // Writes become durable in order, so the marks are durable when the vote is.
    let (sender, durable) = oneshot::channel();
    log.save_vote(vote, Box::new(move |outcome| drop(sender.send(outcome))))?;
    durable.blocking_recv().unwrap_or(Err(StorageError::Closed))?;
    Ok(())
}
