//! A member for the tests of the API. Its ledger is in memory, and changed by the same `apply` as
//! that of a cluster.

use super::*;

/// One member, whose log is a counter.
#[derive(Clone)]
pub(super) struct TestBackend {
    pub(super) table: Arc<Mutex<(u64, ReferenceTable)>>,
    pub(super) mode: Arc<Mutex<Mode>>,
    pub(super) founded: Arc<AtomicBool>,
    pub(super) cluster_key: ClusterKey,
    pub(super) recent: Arc<RecentClientTable>,
    pub(super) records: Arc<ConsoleRecords>,
}

impl TestBackend {
    pub(super) fn new() -> TestBackend {
        let table = Arc::new(Mutex::new((0, ReferenceTable::default())));
        let mode = Arc::new(Mutex::new(Mode::Quorum));
        let founded = Arc::new(AtomicBool::new(true));
        let cluster_key = ClusterKey::draw(&SystemClock).expect("draws a key");
        let recent = Arc::new(RecentClientTable::new(64));
        let records = Arc::new(ConsoleRecords::new(Arc::default()));
        let backend = TestBackend { table, mode, founded, cluster_key, recent, records };
        backend.apply(vec![
            Command::Enroll {
                member: MemberId(1),
                name: "a".to_owned(),
                role: Role::Server,
                server_identifier: Some(Ipv4Addr::LOCALHOST),
                key: None,
            },
            Command::ContactRestored { member: MemberId(1), session: Session(1) },
        ]);
        backend
    }

    pub(super) fn apply(&self, commands: Vec<Command>) -> Vec<Outcome> {
        let mut table = self.table.lock().expect("no test panics while it holds the lock");
        table.0 += 1;
        let index = table.0;
        let proposal =
            Proposal { member: MemberId(1), session: Session(1), sequence: index, commands };
        let log_time = LogTime::of(Timestamp::from_seconds(1_000_000));
        apply(&mut table.1, index, Batch { log_time, proposals: vec![proposal] }).remove(0)
    }

    /// Adds a second server.
    pub(super) fn pair(&self) {
        self.apply(vec![
            Command::Enroll {
                member: MemberId(2),
                name: "b".to_owned(),
                role: Role::Server,
                server_identifier: None,
                key: None,
            },
            Command::ContactRestored { member: MemberId(2), session: Session(1) },
        ]);
    }

    pub(super) fn set_draining(
        &self,
        member: MemberId,
        draining: bool,
    ) -> Result<(), ReplicationError> {
        match self.apply(vec![Command::Drain { member, draining }]).remove(0) {
            Outcome::Refused(refusal) => Err(ReplicationError::Refused { refusal }),
            _ => Ok(()),
        }
    }

    pub(super) fn drain_of(&self, member: MemberId) -> Option<DrainProgress> {
        self.read(|view| {
            let globals = view.globals();
            let left = replication_member::drain_left(globals, member, 0);
            let leads = member == MemberId(1);
            globals.draining.contains(&member).then_some(DrainProgress {
                left,
                leads,
                vote_needed: true,
            })
        })
    }

    /// Binds the addresses from 10.0.0.10 on. Each client is behind the circuit with its number.
    pub(super) fn bind(&self, count: u8) {
        self.bind_in(VpnNumber::GLOBAL, count);
    }

    /// Does the same with the same clients in this VPN.
    pub(super) fn bind_in(&self, vpn: VpnNumber, count: u8) {
        for number in 0..count {
            let hardware = HardwareAddress::new(1, &[2, 0, 0, 0, 0, number]);
            let outcome = self.apply(vec![Command::Bind(Box::new(Bind {
                address: VpnAddress { vpn, ip: Ipv4Addr::new(10, 0, 0, 10 + number) },
                client: match number % 2 {
                    0 => ClientKey::from_hardware(&hardware),
                    _ => ClientKey::from_identifier(&[0, number]),
                },
                hardware,
                lease_seconds: if number == 0 { u32::MAX } else { 600 },
                reservation: None,
                giaddr: Ipv4Addr::new(10, 0, 0, 1),
                relay_agent_information: vec![1, 1, number, 2, 2, b'r', b'1'].into(),
                host_name: b"host\n".as_slice().into(),
                vendor_class_identifier: Vec::new().into(),
                classes: Default::default(),
                names: RequestedNames::Unsaid,
            }))]);
            assert!(matches!(outcome[..], [Outcome::Bound { .. }]), "{outcome:?}");
        }
    }
}

impl AdminBackend for TestBackend {
    type View<'a> = ReferenceTable;

    fn read<R>(&self, read: impl for<'a> FnOnce(&ReferenceTable) -> R) -> R {
        read(&self.table.lock().expect("no test panics while it holds the lock").1)
    }

    fn addresses_by(
        &self,
        sub_option: RelaySubOption,
        value: &[u8],
    ) -> Result<Vec<VpnAddress>, ReplicationError> {
        let code = sub_option.code();
        Ok(self.read(|view| {
            let all = view.bindings_from(VpnAddress::FIRST);
            all.filter(|b| b.relay_sub_option(code) == Some(value)).map(|b| b.address).collect()
        }))
    }

    fn holdings(
        &self,
        key: &storage::HistoryKey,
        from: Timestamp,
        _: usize,
    ) -> Result<(Vec<replication_ledger::Holding>, Timestamp), ReplicationError> {
        let is_asked =
            |holding: &&replication_ledger::Holding| key.matches(holding) && holding.end >= from;
        let holdings = self.read(|view| {
            let ended = view.events.iter().filter_map(|(_, event)| event.ended_holding());
            ended.filter(is_asked).cloned().collect()
        });
        Ok((holdings, Timestamp(0)))
    }

    fn events_after(
        &self,
        id: EventId,
        limit: usize,
        _leases: bool,
    ) -> Result<EventPage, ReplicationError> {
        let events: Vec<_> = self.read(|view| {
            view.events.iter().filter(|(this, _)| *this > id).take(limit).cloned().collect()
        });
        let last = events.last().map_or(id, |(id, _)| *id);
        Ok(EventPage { missing: None, events, last })
    }

    fn config_changes(
        &self,
        number: u64,
        limit: usize,
    ) -> Result<Vec<(u64, ConfigChange)>, ReplicationError> {
        Ok(self.read(|view| {
            let earlier = view.revisions().rev().filter(|known| known.number < number);
            earlier.take(limit).map(|known| (known.number, known.change.clone())).collect()
        }))
    }

    fn config_revision(&self, number: u64) -> Result<Option<ConfigRevision>, ReplicationError> {
        Ok(self.read(|view| view.revisions().find(|known| known.number == number).cloned()))
    }

    fn host_revisions(
        &self,
        name: &str,
        through: u64,
        limit: usize,
    ) -> Result<Vec<HostRevision>, ReplicationError> {
        Ok(self.read(|view| {
            let earlier = view.host_revisions(name).rev().filter(|known| known.index <= through);
            earlier.take(limit).cloned().collect()
        }))
    }

    fn host_revision_after(
        &self,
        name: &str,
        index: u64,
    ) -> Result<Option<HostRevision>, ReplicationError> {
        Ok(self.read(|view| view.host_revisions(name).find(|known| known.index > index).cloned()))
    }

    fn mode(&self) -> Mode {
        *self.mode.lock().expect("no test panics while it holds the lock")
    }

    fn status(&self) -> ClusterStatus {
        let index = self.read(|view| view.globals().applied_index);
        ClusterStatus {
            cluster: self.founded.load(Ordering::Relaxed).then_some(ClusterId(7)),
            epoch: 0,
            me: MemberId(1),
            mode: self.mode(),
            isolated_service_left: None,
            leader: Some(MemberId(1)),
            term: 1,
            first_log_index: 1,
            last_log_index: index,
            committed_index: index,
            durable_index: index,
            log_syncs_total: 0,
            members: vec![MemberStatus {
                id: MemberId(1),
                name: "a".to_owned(),
                role: Role::Server,
                address: "127.0.0.1:1".to_owned(),
                voter: true,
                leader: true,
                in_contact: true,
                unreached_from: Vec::new(),
                mode: Some(self.mode()),
                applied_index: index,
                settled_index: index,
                lag_entries: 0,
                clock_skew_millis: 0,
                round_trip: Duration::ZERO,
                heard_ago: None,
                newest: None,
                drain: self.drain_of(MemberId(1)),
            }],
        }
    }

    fn cluster_key(&self) -> Result<ClusterKey, ReplicationError> {
        match self.founded.load(Ordering::Relaxed) {
            true => Ok(self.cluster_key.clone()),
            false => Err(ReplicationError::NotInitialized),
        }
    }

    async fn propose(&self, commands: Vec<Command>) -> Result<Vec<Outcome>, ProposeError> {
        assert!(self.founded.load(Ordering::Relaxed), "nobody would ever answer");
        match self.mode() {
            Mode::Quorum => Ok(self.apply(commands)),
            _ => Err(ProposeError::NoQuorum),
        }
    }

    async fn init(&self) -> Result<(), ReplicationError> {
        Err(ReplicationError::AlreadyInitialized { cluster: ClusterId(7) })
    }

    async fn token(&self) -> Result<String, ReplicationError> {
        Ok("once".to_owned())
    }

    async fn join(&self, _: String, _: String) -> Result<Option<HandedOver>, ReplicationError> {
        Err(ReplicationError::BadToken)
    }

    fn partner_down_case(&self) -> Result<PartnerDownCase, ReplicationError> {
        if self.mode() == Mode::Quorum {
            return Err(ReplicationError::StillAnswers { member: MemberId(2) });
        }
        let others = vec![(MemberId(2), Some(Duration::from_secs(70)))];
        let (lossy, authority_over) = (true, false);
        let (entries_behind, wait_seconds) = (17, 3660);
        Ok(PartnerDownCase {
            epoch: 1,
            others,
            lossy,
            authority_over,
            entries_behind,
            wait_seconds,
        })
    }

    async fn assert_partner_down(
        &self,
        epoch: u64,
        lossy: bool,
        entries_behind: u64,
        _renew_known: bool,
    ) -> Result<(), ReplicationError> {
        match (epoch, lossy, entries_behind) {
            (1, true, 17) => Ok(()),
            _ => Err(ReplicationError::CaseChanged),
        }
    }

    async fn transfer(&self, _: Option<MemberId>) -> Result<MemberId, ReplicationError> {
        Err(ReplicationError::NotLeader { leader: Some(MemberId(2)) })
    }

    async fn drain(&self, member: MemberId) -> Result<(), ReplicationError> {
        self.set_draining(member, true)
    }

    async fn undrain(&self, member: MemberId) -> Result<(), ReplicationError> {
        self.set_draining(member, false)
    }

    async fn redirect(&self, member: MemberId, _: String) -> Result<(), ReplicationError> {
        Err(ReplicationError::NoSuchMember { member })
    }

    /// Member 2 does not answer.
    async fn ask_servers(&self, question: Vec<u8>) -> Vec<(MemberId, Result<Vec<u8>, String>)> {
        let answer = crate::http::handlers::why::answer(&question, MemberId(1), &self.recent, self);
        vec![(MemberId(1), Ok(answer)), (MemberId(2), Err("timeout".to_owned()))]
    }

    async fn replies_of_servers(&self) -> Vec<(MemberId, Result<Vec<u8>, String>)> {
        let answer = crate::http::handlers::console::data::answer(&self.records);
        vec![(MemberId(1), Ok(answer)), (MemberId(2), Err("timeout".to_owned()))]
    }

    async fn consoles_of_servers(&self) -> Vec<(MemberId, Result<Vec<u8>, String>)> {
        let url = b"https://192.0.2.1:6780".to_vec();
        vec![(MemberId(1), Ok(url)), (MemberId(2), Ok(Vec::new()))]
    }

    fn backup(
        &self,
        _has_keys: bool,
        _has_history: bool,
    ) -> Result<std::fs::File, ReplicationError> {
        if !self.founded.load(Ordering::Relaxed) {
            return Err(ReplicationError::NotInitialized);
        }
        // The file is longer than the part that is sent at once.
        let path = std::env::temp_dir().join(format!("leasehold-test-{}", std::process::id()));
        std::fs::write(&path, "0123456789".repeat(50_000)).expect("it is writable");
        let file = std::fs::File::open(&path).expect("it is there");
        std::fs::remove_file(&path).expect("it is ours");
        Ok(file)
    }

    async fn remove(&self, member: MemberId) -> Result<(), ReplicationError> {
        Err(ReplicationError::NoSuchMember { member })
    }
}
