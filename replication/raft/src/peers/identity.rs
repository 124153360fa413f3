//! The identity of this member, which is stored on its disk and sent in every hello. It also judges
//! the hellos of others.

use crate::consensus::codec::{self, Reader};
use crate::error::{HandshakeRefusal, ReplicationError};
use crate::peers::rpc::Introduce;
use crate::peers::transport::{Hello, Lane, Lineage, ShownCertificate};
use crate::proposals::version::VersionInForce;
use crate::repair::guard::LogGuard;
use crate::secrets::ClusterKey;
use bytes::Bytes;
use parking_lot::RwLock;
use replication_ledger::{Fingerprint, Globals, MemberId, Role, Session, Version};
use replication_member::{BootTime, Peers as PeerReports, RaftFacts};
use sha2::{Digest, Sha256};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use storage::{LogStore, StorageError, encoding};
use tokio::sync::{SetOnce, oneshot};

/// Mark: the id of the member to which this data directory belongs.
pub(crate) const MEMBER: &str = "member";
/// Mark: the lineage, and how this member came to it.
pub(crate) const LINEAGE: &str = "lineage";
/// Mark: the key that encrypts the secrets of the configuration. Only servers have it.
pub(crate) const CLUSTER_KEY: &str = "cluster-key";

/// How a member came into its cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Origin {
    /// It founded the cluster.
    Founded,
    /// It joined one.
    Joined,
}

/// The id, the lineage and the session of this member, and the least that the disks of the others
/// must contain.
pub(crate) struct Identity {
    pub(crate) me: MemberId,
    pub(crate) role: Role,
    log: Arc<dyn LogStore>,
    lineage: RwLock<Option<(Lineage, Origin)>>,
    cluster_key: RwLock<Option<ClusterKey>>,
    /// The version in which this member writes.
    pub(crate) version: Arc<VersionInForce>,
    /// Says whether its log may lack entries that it has confirmed.
    pub(crate) guard: LogGuard,
    /// The newest session that is on its disk.
    session: AtomicU64,
    others: RwLock<BTreeMap<MemberId, KnownMember>>,
    /// A member that the ledger knows leads, and this one is in contact with it.
    hears_leader: AtomicBool,
    settled: RwLock<Option<Settled>>,
    /// The sessions that rolled-back members have claimed. The ledger has them after their return.
    claimed: RwLock<BTreeMap<MemberId, Session>>,
    /// Unset while the other members are unknown, when every check of a hello would pass.
    ready: SetOnce<()>,
}

/// The least that the disk of another member must contain.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct KnownMember {
    is_removed: bool,
    role: Role,
    session: Session,
    /// Up to this index, its log was once known to be durable.
    durable_index: u64,
    /// The end of its log in its newest report.
    last_index: Option<u64>,
    /// The key that it must show.
    key: Option<Fingerprint>,
}

/// Longest time between the sending of a hello and its judgement, in milliseconds.
const HELLO_MILLIS_MAX: i64 = 10_000;

/// The least content of the others' disks, as it was known at two earlier moments.
struct Settled {
    noted_at: BootTime,
    noted: BTreeMap<MemberId, KnownMember>,
    /// Used to judge hellos. It was noted at least [`HELLO_MILLIS_MAX`] before `noted`.
    judged: BTreeMap<MemberId, KnownMember>,
}

impl Identity {
    /// Reads the identity from a data directory. A new directory is assigned to this member.
    ///
    /// # Errors
    /// [`ReplicationError::ForeignData`] if it is another member's, or if the disk failed.
    pub(crate) async fn load(
        me: MemberId,
        role: Role,
        log: Arc<dyn LogStore>,
    ) -> Result<Identity, ReplicationError> {
        match log.mark(MEMBER)? {
            Some(bytes) => {
                let mut reader = Reader::new("member id", bytes);
                let stored = MemberId(reader.u64()?);
                if stored != me {
                    return Err(ReplicationError::ForeignData { stored, configured: me });
                }
            }
            None => {
                put_durably(&*log, MEMBER, encode_member(me)).await?;
            }
        }
        let lineage = log.mark(LINEAGE)?.map(read_lineage).transpose()?;
        let cluster_key = RwLock::new(log.mark(CLUSTER_KEY)?.map(read_cluster_key).transpose()?);
        let (lineage, others) = (RwLock::new(lineage), RwLock::default());
        let settled = RwLock::default();
        let session = AtomicU64::new(0);
        let (version, hears_leader) = (Arc::default(), AtomicBool::new(false));
        Ok(Identity {
            me,
            role,
            log,
            lineage,
            cluster_key,
            version,
            guard: LogGuard::default(),
            session,
            others,
            hears_leader,
            settled,
            claimed: RwLock::default(),
            ready: SetOnce::new(),
        })
    }

    pub(crate) fn lineage(&self) -> Option<Lineage> {
        self.lineage.read().map(|(lineage, _)| lineage)
    }

    pub(crate) fn origin(&self) -> Option<Origin> {
        self.lineage.read().map(|(_, origin)| origin)
    }

    /// Makes this member part of a cluster. The lineage is durable when this returns.
    pub(crate) async fn adopt(
        &self,
        lineage: Lineage,
        origin: Origin,
    ) -> Result<(), ReplicationError> {
        put_durably(&*self.log, LINEAGE, encode_lineage(lineage, origin)).await?;
        *self.lineage.write() = Some((lineage, origin));
        Ok(())
    }

    /// Stores the key of the cluster. It is durable when this returns.
    pub(crate) async fn store_cluster_key(&self, key: ClusterKey) -> Result<(), ReplicationError> {
        put_durably(&*self.log, CLUSTER_KEY, encode_cluster_key(&key)).await?;
        *self.cluster_key.write() = Some(key);
        Ok(())
    }

    /// Returns the key of the cluster.
    ///
    /// # Errors
    /// If this member belongs to no cluster yet, or is a witness.
    pub(crate) fn cluster_key(&self) -> Result<ClusterKey, ReplicationError> {
        match self.lineage() {
            None => Err(ReplicationError::NotInitialized),
            Some(_) => self.cluster_key.read().clone().ok_or(ReplicationError::AskServer),
        }
    }

    /// Sets the session for the next hellos. It must be on the disk already.
    pub(crate) fn set_session(&self, session: Session) {
        self.session.store(session.0, Ordering::Release);
    }

    /// Takes the version that is in force at the start.
    pub(crate) fn start_in(&self, version: Version) {
        self.version.set(version);
        self.log.follow_version(version);
    }

    /// Takes the version in force from the ledger, and the state of the other disks from the ledger
    /// and the leader's progress.
    pub(crate) fn update(
        &self,
        globals: &Globals,
        raft: &RaftFacts,
        peers: &PeerReports,
        now: BootTime,
    ) {
        if self.version.set(globals.version) {
            self.log.follow_version(globals.version);
            tracing::info!(event = "version_raised", version = %globals.version);
        }
        let others = globals.members.iter().map(|(id, member)| {
            let matched = raft.matched.get(id).copied().unwrap_or(0).min(raft.committed_index);
            // The leader settles its own index late, and has no progress of its own.
            let reported = peers.state(*id).map_or(0, |state| state.settled_index_max);
            let durable_index = member.settled_index.max(matched).max(reported);
            // A removed voter is needed until the voters have changed without it.
            let is_removed = member.removed && !raft.members.contains(id);
            let (role, session, key) = (member.role, member.session, member.key);
            let last_index = peers.state(*id).map(|state| state.report.last_index);
            (*id, KnownMember { is_removed, role, session, durable_index, last_index, key })
        });
        let others: BTreeMap<MemberId, KnownMember> = others.collect();
        let is_due = self
            .settled
            .read()
            .as_ref()
            .is_none_or(|settled| now.millis_since(settled.noted_at) >= HELLO_MILLIS_MAX);
        if is_due {
            let mut settled = self.settled.write();
            let judged = settled.take().map_or_else(|| others.clone(), |before| before.noted);
            *settled = Some(Settled { noted_at: now, noted: others.clone(), judged });
        }
        let hears = |leader: MemberId| {
            leader == self.me
                || peers.in_contact(leader, now).is_some() && others.contains_key(&leader)
        };
        self.hears_leader.store(raft.leader.is_some_and(hears), Ordering::Release);
        if *self.others.read() != others {
            *self.others.write() = others;
        }
    }

    /// Allows connections to and from other members. Call this after [`Identity::update`].
    pub(crate) fn set_ready(&self) {
        // An error only means that it was set already.
        self.ready.set(()).ok();
    }

    /// True if the ledger of this member marks another member as removed.
    pub(crate) fn has_removed(&self, member: MemberId) -> bool {
        self.others.read().get(&member).is_some_and(|known| known.is_removed)
    }

    /// True if this is the public key of a server that the ledger knows and has not removed.
    pub(crate) fn is_key_of_server(&self, member: MemberId, key: &[u8]) -> bool {
        self.others.read().get(&member).is_some_and(|known| {
            !known.is_removed
                && known.role == Role::Server
                && known.key == Some(Fingerprint(Sha256::digest(key).into()))
        })
    }

    /// Returns the index up to which this member's disk has every entry, in the log or in the
    /// image.
    pub(crate) fn durable_index(&self) -> u64 {
        let purged = self.log.bounds().purged.map_or(0, |(index, _)| index);
        self.log.durable_index().unwrap_or(0).max(purged)
    }

    /// True if the disk of another member lacks something that it once had: an old copy was put
    /// back. Knowledge that is younger than 10 s does not count, because the hello may have been
    /// sent before.
    // [AV-R1] This is checked before any vote or entry. Otherwise the member could vote twice in a
    // term, or confirm entries that it has lost.
    fn has_older_disk(&self, theirs: &Hello) -> bool {
        if self.is_superseded(theirs.member, theirs.session) {
            return true;
        }
        let settled = self.settled.read();
        let known = settled.as_ref().and_then(|settled| settled.judged.get(&theirs.member));
        let Some(known) = known else { return false };
        // [AV-F4] After a lossy recovery, its log may rightly be shorter than it once was.
        let reported = self.others.read().get(&theirs.member).and_then(|newest| newest.last_index);
        let durable_index = known.durable_index.min(reported.unwrap_or(u64::MAX));
        known.session > theirs.session || durable_index > theirs.durable_index
    }

    /// Notes the session that a rolled-back member claims, if any. Returns its highest earlier claim.
    pub(crate) fn accept_claim(&self, member: MemberId, session: Option<Session>) -> Session {
        let mut claimed = self.claimed.write();
        let highest = claimed.entry(member).or_default();
        std::mem::replace(highest, session.unwrap_or_default().max(*highest))
    }

    /// True if another copy of this member has claimed a higher session.
    // [AV-R1] This counts at once. Two processes with one id would vote twice, and the authority of
    // the older one would be renewed.
    pub(crate) fn is_superseded(&self, member: MemberId, session: Session) -> bool {
        self.claimed.read().get(&member).is_some_and(|claimed| *claimed > session)
    }

    /// True if the other side has proved with its key that it is this member.
    ///
    /// The ledger decides which key a member has.
    pub(crate) fn has_proved(
        &self,
        member: MemberId,
        certificate: Option<&ShownCertificate>,
    ) -> bool {
        let Some(certificate) = certificate else { return true };
        let enrolled = self.others.read().get(&member).and_then(|known| known.key);
        let is_other = |key| certificate.key().is_some_and(|shown| shown != key);
        certificate.is_for(member) && !enrolled.is_some_and(is_other)
    }

    /// Decides whether a member may connect to this one. Anybody may use the join lane, because new
    /// members have no certificate of the cluster yet.
    pub(crate) fn judge(
        &self,
        theirs: &Hello,
        certificate: Option<&ShownCertificate>,
    ) -> Result<(), HandshakeRefusal> {
        if theirs.lane == Lane::Join {
            let ready = self.lineage().is_some();
            return if ready { Ok(()) } else { Err(HandshakeRefusal::NotInitialized) };
        }
        if !self.has_proved(theirs.member, certificate) {
            return Err(HandshakeRefusal::WrongCertificate);
        }
        // A member may have joined while this one was away. Then the certificate decides alone, but
        // only until a known leader is there: a removed server could issue certificates, too.
        let is_known = self.others.read().contains_key(&theirs.member);
        if certificate.is_some() && !is_known && self.hears_leader.load(Ordering::Acquire) {
            return Err(HandshakeRefusal::NotEnrolled);
        }
        self.compare(theirs)?;
        if theirs.target != Some(self.me) {
            return Err(HandshakeRefusal::WrongMember);
        }
        if self.has_removed(theirs.member) {
            return Err(HandshakeRefusal::NotMember);
        }
        if self.has_older_disk(theirs) {
            return Err(HandshakeRefusal::OlderDisk);
        }
        Ok(())
    }

    /// True if the hello is from a certified member of this cluster in another lineage.
    pub(crate) fn is_other_lineage(
        &self,
        theirs: &Hello,
        certificate: Option<&ShownCertificate>,
    ) -> bool {
        let refusal = self.compare(theirs).err();
        certificate.is_none_or(|certificate| certificate.is_for(theirs.member))
            && matches!(refusal, Some(HandshakeRefusal::Replaced | HandshakeRefusal::WrongLineage))
    }

    fn compare(&self, theirs: &Hello) -> Result<(), HandshakeRefusal> {
        match (self.lineage(), theirs.lineage) {
            (Some(ours), Some(theirs)) if ours == theirs => Ok(()),
            (Some(ours), Some(theirs)) if ours.cluster == theirs.cluster => {
                // [AV-E1] Both sides use the same order. So exactly one of them stops, even if both
                // have asserted that the other is down.
                let is_older = (theirs.epoch, theirs.draw) < (ours.epoch, ours.draw);
                Err(match is_older {
                    true => HandshakeRefusal::Replaced,
                    false => HandshakeRefusal::WrongLineage,
                })
            }
            (Some(_), Some(_)) => Err(HandshakeRefusal::WrongCluster),
            _ => Err(HandshakeRefusal::NotInitialized),
        }
    }
}

impl Introduce for Identity {
    fn ready(&self) -> &SetOnce<()> {
        &self.ready
    }

    fn hello(&self, lane: Lane, target: Option<MemberId>) -> Hello {
        // A stranger on the join lane learns the lineage only with a valid token.
        let lineage = if lane == Lane::Join { None } else { self.lineage() };
        Hello {
            versions: (self.version(), *encoding::readable().end()),
            lane,
            lineage,
            member: self.me,
            target,
            role: self.role,
            session: match self.guard.is_rolled_back() {
                true => Hello::ROLLED_BACK,
                false => Session(self.session.load(Ordering::Acquire)),
            },
            // [AV-F2] A member that knows of its loss limits itself, and must not be refused for it.
            durable_index: if self.guard.is_whole() {
                self.durable_index()
            } else {
                Hello::REPAIRING
            },
        }
    }

    fn version(&self) -> Version {
        self.version.get()
    }

    fn check(
        &self,
        theirs: &Hello,
        target: Option<MemberId>,
        certificate: Option<&ShownCertificate>,
    ) -> Result<(), HandshakeRefusal> {
        if let Some(target) = target {
            if !self.has_proved(target, certificate) {
                return Err(HandshakeRefusal::WrongCertificate);
            }
            self.compare(theirs)?;
            if theirs.member != target {
                return Err(HandshakeRefusal::WrongMember);
            }
            if self.has_older_disk(theirs) {
                return Err(HandshakeRefusal::OlderDisk);
            }
        }
        Ok(())
    }
}

pub(crate) fn encode_member(me: MemberId) -> Bytes {
    codec::encode(|writer| {
        writer.u64(me.0);
    })
}

pub(crate) fn encode_lineage(lineage: Lineage, origin: Origin) -> Bytes {
    codec::encode(|writer| {
        lineage.write(writer);
        writer.bool(origin == Origin::Founded);
    })
}

pub(crate) fn encode_cluster_key(key: &ClusterKey) -> Bytes {
    codec::encode(|writer| {
        writer.raw(key.octets());
    })
}

fn read_cluster_key(bytes: Bytes) -> Result<ClusterKey, ReplicationError> {
    let mut reader = Reader::new("cluster key", bytes);
    let octets = reader.array()?;
    Ok(reader.finish(ClusterKey::from_octets(octets))?)
}

pub(crate) fn read_lineage(bytes: Bytes) -> Result<(Lineage, Origin), ReplicationError> {
    let mut reader = Reader::new("lineage", bytes);
    let lineage = Lineage::read(&mut reader)?;
    let origin = if reader.bool()? { Origin::Founded } else { Origin::Joined };
    Ok(reader.finish((lineage, origin))?)
}

/// Stores a mark. It is durable when this returns.
pub(crate) async fn put_durably(
    log: &dyn LogStore,
    key: &str,
    value: Bytes,
) -> Result<(), ReplicationError> {
    let (sender, durable) = oneshot::channel();
    // The caller may have stopped waiting. The mark is stored all the same.
    log.put_mark(key, value, Some(Box::new(move |outcome| drop(sender.send(outcome)))))?;
    durable.await.unwrap_or(Err(StorageError::Closed))?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::error::ClusterId;
    use replication_ledger::MemberRecord;
    use storage::memory::MemoryLogStore;

    fn lineage(cluster: u128, epoch: u64) -> Lineage {
        Lineage { cluster: ClusterId(cluster), epoch, draw: 5 }
    }

    async fn identity(log: &Arc<MemoryLogStore>, me: u64) -> Result<Identity, ReplicationError> {
        let log = Arc::clone(log) as Arc<dyn LogStore>;
        Identity::load(MemberId(me), Role::Server, log).await
    }

    #[tokio::test]
    async fn a_data_directory_belongs_to_one_member() {
        let log = Arc::new(MemoryLogStore::synchronous());
        identity(&log, 1).await.expect("new");
        identity(&log, 1).await.expect("the same again");
        let refused = identity(&log, 2).await.err();
        assert!(matches!(refused, Some(ReplicationError::ForeignData { .. })), "{refused:?}");
    }

    /// The greeting of member 2 to member 1, with this session and this last index on its disk.
    fn hello_of(session: u64, durable_index: u64) -> Hello {
        Hello {
            versions: (Version::FIRST, Version::FIRST),
            lane: Lane::Control,
            lineage: Some(lineage(7, 0)),
            member: MemberId(2),
            target: Some(MemberId(1)),
            role: Role::Server,
            session: Session(session),
            durable_index,
        }
    }

    #[tokio::test]
    async fn strangers_get_the_reason_of_the_refusal() {
        let log = Arc::new(MemoryLogStore::synchronous());
        let identity = identity(&log, 1).await.expect("loads");
        let hello = hello_of(4, 900);
        let check = |hello: Hello, expected: Result<(), HandshakeRefusal>| {
            assert_eq!(identity.judge(&hello, None), expected, "{hello:?}");
        };
        check(hello.clone(), Err(HandshakeRefusal::NotInitialized));
        identity.adopt(lineage(7, 0), Origin::Founded).await.expect("stores");
        check(hello.clone(), Ok(()));
        let other = |lineage| Hello { lineage, ..hello.clone() };
        check(other(Some(lineage(8, 0))), Err(HandshakeRefusal::WrongCluster));
        check(other(Some(lineage(7, 1))), Err(HandshakeRefusal::WrongLineage));
        check(other(None), Err(HandshakeRefusal::NotInitialized));
        let joining = Hello { lane: Lane::Join, target: None, ..other(None) };
        check(joining, Ok(()));
        let target = Some(MemberId(9));
        check(Hello { target, ..hello.clone() }, Err(HandshakeRefusal::WrongMember));
        // [AV-E1] In the same epoch, the lineage with the lower draw stops.
        let draw = |draw| Some(Lineage { draw, ..lineage(7, 0) });
        check(other(draw(4)), Err(HandshakeRefusal::Replaced));
        check(other(draw(6)), Err(HandshakeRefusal::WrongLineage));
    }

    /// Updates the identity three times, 10 s apart, so that this state is old enough to count.
    fn learn(identity: &Identity, globals: &Globals, raft: &RaftFacts) {
        let from = identity.settled.read().as_ref().map_or(0, |settled| settled.noted_at.0);
        for step in 1..=3 {
            let now = BootTime(from + step * HELLO_MILLIS_MAX);
            identity.update(globals, raft, &PeerReports::default(), now);
        }
    }

    // proves [AV-R1]
    #[tokio::test]
    async fn a_disk_that_is_older_than_what_was_reported_is_refused() {
        let log = Arc::new(MemoryLogStore::synchronous());
        let identity = identity(&log, 1).await.expect("loads");
        identity.adopt(lineage(7, 0), Origin::Founded).await.expect("stores");
        let mut globals = Globals::default();
        let member = MemberRecord {
            name: "b".into(),
            role: Role::Server,
            server_identifier: None,
            key: None,
            session: Session(4),
            settled_index: 900,
            lost: None,
            removed: false,
            merged_sequence: 0,
        };
        globals.members.insert(MemberId(2), member);
        let mut raft = RaftFacts { committed_index: 950, ..RaftFacts::default() };
        learn(&identity, &globals, &raft);
        let judge =
            |session, durable_index| identity.judge(&hello_of(session, durable_index), None);
        assert_eq!([judge(4, 900), judge(5, 2000)], [Ok(()), Ok(())]);
        assert_eq!(judge(3, 900), Err(HandshakeRefusal::OlderDisk));
        assert_eq!(judge(4, 899), Err(HandshakeRefusal::OlderDisk));
        // The leader's progress counts only as far as it is committed: later entries may have been
        // replaced.
        raft.matched.insert(MemberId(2), 970);
        learn(&identity, &globals, &raft);
        assert_eq!([judge(4, 949), judge(4, 950)], [Err(HandshakeRefusal::OlderDisk), Ok(())]);
        globals.members.get_mut(&MemberId(2)).expect("known").removed = true;
        learn(&identity, &globals, &raft);
        assert_eq!(judge(4, 950), Err(HandshakeRefusal::NotMember));
    }

    // proves [AV-R1]
    #[tokio::test]
    async fn a_claimed_session_shuts_out_older_processes_at_once() {
        let log = Arc::new(MemoryLogStore::synchronous());
        let identity = identity(&log, 1).await.expect("loads");
        identity.adopt(lineage(7, 0), Origin::Founded).await.expect("stores");
        let claim = |session| identity.accept_claim(MemberId(2), Some(Session(session)));
        assert_eq!([claim(1_028), claim(1_000), claim(1_028)], [0, 1_028, 1_028].map(Session));
        let judge = |session| identity.judge(&hello_of(session, 900), None);
        assert_eq!([judge(5), judge(1_028)], [Err(HandshakeRefusal::OlderDisk), Ok(())]);
    }

    #[tokio::test]
    async fn only_keys_of_present_servers_can_say_that_the_cluster_was_restored() {
        let log = Arc::new(MemoryLogStore::synchronous());
        let identity = identity(&log, 1).await.expect("loads");
        let mut globals = Globals::default();
        let mut enroll = |id, role, removed| {
            let key = Some(Fingerprint(Sha256::digest([id]).into()));
            let member = MemberRecord {
                name: String::new(),
                role,
                server_identifier: None,
                key,
                session: Session(1),
                settled_index: 0,
                lost: None,
                removed,
                merged_sequence: 0,
            };
            globals.members.insert(MemberId(id.into()), member);
        };
        enroll(2, Role::Server, false);
        enroll(3, Role::Server, true);
        enroll(4, Role::Witness, false);
        learn(&identity, &globals, &RaftFacts::default());
        let counts = |member, key: u8| identity.is_key_of_server(MemberId(member), &[key]);
        assert!(counts(2, 2));
        assert!(!counts(3, 3), "it was removed");
        assert!(!counts(4, 4), "it is a witness");
        assert!(!counts(2, 3) && !counts(5, 2), "the key is another member's");
    }
}
