//! What a server proposes for the message of a client. The packet path is not part of this
//! simulation, so these functions form the commands.

use super::machine::Machine;
use super::network::{Kind, LINK, Leased, hardware};
use super::oracle::{Oracle, Promise, true_millis};
use replication_ledger::{
    Bind, BindingState, ClientKey, Command, Details, Details6, Device6, IaType, IdentifyBy,
    Identity6, LedgerView, Outcome, Refusal, RelayPath, ReservationKey, Reserved, VpnNumber,
    may_promise,
};
use replication_member::Mode;
use std::net::SocketAddrV6;

/// Time for which a declined address is not used, in seconds.
const QUARANTINE_SECONDS: u32 = 10;

/// A client's request for a lease.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Request {
    pub(crate) client: u32,
    /// The Circuit-ID or Interface-Id.
    pub(crate) line: u8,
    pub(crate) lease_seconds: u32,
    pub(crate) sent_at: u64,
}

impl Request {
    /// Returns the promise of this lease. None if the view has no key for it.
    pub(crate) fn bind(&self, view: &impl LedgerView, lease: Leased) -> Option<Bind> {
        let (key, hardware) = (lease.key(view)?, hardware(self.client));
        let bind = match lease {
            Leased::V4(_) => {
                let Command::Bind(bind) = crate::support::bind(self.client, key) else {
                    unreachable!("bind makes binds")
                };
                let details = Details::relayed(vec![1, 1, self.line].into());
                Bind { lease_seconds: self.lease_seconds, details, ..*bind }
            }
            Leased::V6(prefix) => {
                let duid = [&[0, 3, 0, 1], hardware.octets()].concat();
                let subnet = view.globals().settings.ipv6.subnets.first()?;
                let identity = match subnet.clients.identify_by {
                    IdentifyBy::Duid => Identity6::Duid(&duid, 1),
                    IdentifyBy::Mac => Identity6::Hardware(&hardware),
                    _ => Identity6::RemoteId(hardware.octets()),
                };
                let device = Device6::new(VpnNumber::GLOBAL, &duid, &[], self.path()).on_link(LINK);
                let mut details = Details6::of(device, prefix, 1);
                details.valid_seconds = self.lease_seconds;
                Bind::ipv6(key, ClientKey::ipv6(IaType::of(prefix), identity), hardware, details)
            }
        };
        let own = Some(ReservationKey::Hardware(hardware));
        let is_reserved = Reserved::of(view, key).is_some_and(|it| it.has_key(own.as_ref()));
        Some(Bind { reservation: own.filter(|_| is_reserved), ..bind })
    }

    /// Returns a Relay-forward with an Interface-Id.
    fn path(&self) -> RelayPath {
        let message = [&[12, 0][..], &LINK.octets(), &[0; 16], &[0, 18, 0, 1, self.line]].concat();
        RelayPath::new(SocketAddrV6::new(LINK, 547, 0, 0), &message).expect("it is short")
    }

    /// Chooses a lease in the order of RFC 2131 section 4.3.1: the client's present one, its
    /// previous one, the first free one of `leases`.
    pub(crate) fn choose(&self, at: &Machine, leases: &[Leased]) -> Option<Leased> {
        let (me, now, own) = (at.member.member_id(), at.member.lease_time(), hardware(self.client));
        at.member.with_view(|view| {
            let is_usable = |lease: &&Leased| {
                self.bind(view, **lease).is_some_and(|bind| {
                    may_promise(view, me, bind.claim()).is_ok() && view.may_offer(bind.claim(), now)
                })
            };
            let had = leases.iter().filter_map(|lease| {
                let binding = lease.binding(view).filter(|it| it.hardware == own)?;
                is_usable(&lease).then_some((
                    binding.state == BindingState::Active,
                    binding.cltt,
                    lease,
                ))
            });
            had.max().map(|(.., lease)| lease).or_else(|| leases.iter().find(is_usable)).copied()
        })
    }

    /// True if the configuration at this server does not permit the lease any more.
    pub(crate) fn is_withdrawn(&self, at: &Machine, lease: Leased) -> bool {
        at.member.with_view(|view| {
            self.bind(view, lease).is_some_and(|bind| {
                let refusal = may_promise(view, at.member.member_id(), bind.claim()).err();
                matches!(refusal, Some(Refusal::NoPool | Refusal::ReservedForAnother))
            })
        })
    }

    /// Proposes the promise, and tells the oracle if the client gets it.
    pub(crate) fn propose(&self, at: &Machine, lease: Leased, oracle: &Oracle) {
        let is_ipv6 = lease.kind().is_ipv6();
        let limit = at.member.with_view(|view| match is_ipv6 {
            true => view.valid_limit_seconds(),
            false => view.lease_limit_seconds(),
        });
        let lease_seconds = self.lease_seconds.min(limit.unwrap_or(u32::MAX));
        let limited = Request { lease_seconds, ..*self };
        let bind = at.member.with_view(|view| limited.bind(view, lease));
        let Some(bind) = bind.filter(|_| lease_seconds > 0) else { return };
        let (promised_by, start, epoch) = (at.id, at.start, at.member.status().epoch);
        let (is_isolated, oracle) = (at.member.mode() == Mode::Isolated, oracle.clone());
        let transaction = oracle.proposed(at, self.client, lease, Some(self.line));
        let on_outcome = move |mut outcomes: Vec<Result<Outcome, _>>| {
            let outcome = outcomes.pop().and_then(Result::ok);
            if let Some(outcome) = &outcome {
                oracle.decided(transaction, outcome);
            }
            if let Some(Outcome::Bound { cltt, .. }) = outcome {
                // [AV-S5] A DHCPv6 client counts from the reply.
                let begin = if is_ipv6 { true_millis() } else { limited.sent_at };
                oracle.promised(Promise {
                    client: limited.client,
                    line: limited.line,
                    lease,
                    requested_at: limited.sent_at,
                    acked_at: true_millis(),
                    over: begin + u64::from(lease_seconds) * 1000,
                    cltt,
                    promised_by,
                    start,
                    epoch,
                    is_isolated,
                });
            }
        };
        at.member.propose_many(vec![Command::Bind(Box::new(bind))], Box::new(on_outcome));
    }
}

/// The ways in which a lease ends before its time.
#[derive(Clone, Copy, Debug)]
pub(crate) enum End {
    Release,
    Decline,
    /// The reply has told the client that the configuration has withdrawn its lease.
    Revoke,
}

impl End {
    /// Returns the command, if this server knows the client's lease.
    pub(crate) fn command(self, at: &Machine, client: u32, lease: Leased) -> Option<Command> {
        let binding = at.member.with_view(|view| lease.binding(view).cloned())?;
        let is_own = binding.hardware == hardware(client) && binding.state == BindingState::Active;
        let (address, client, base_index) =
            (binding.address, binding.client, binding.changed_index);
        let quarantine_seconds = QUARANTINE_SECONDS;
        is_own.then_some(match self {
            End::Decline if lease.kind() != Kind::Prefix => {
                Command::Decline { address, client, base_index, quarantine_seconds }
            }
            End::Release | End::Decline => Command::Release { address, client, base_index },
            End::Revoke => Command::Revoke { address, base_index },
        })
    }
}
