//! The content of an Advertise or a Reply, and its encoding.

use super::allocation::Choice;
use super::association::{Association, Half};
use super::link::VpnSource;
use super::parameters;
use super::request::Request;
use crate::limits::REPLY6_LEN_MAX;
use crate::policy::granted_times::GrantedTimes;
use crate::why::drop_reason::DropReason;
use crate::why::recent::Leases;
use replication_ledger::{ClientKey, LeaseTimes, Lifetimes, Prefix6};
use server_wire::v6::authentication::ReconfigureKey;
use server_wire::v6::{IaLease, IaType, MessageType, OptionCode, StatusCode, Writer};

/// IRT_DEFAULT (RFC 9915 section 7.6).
const REFRESH_SECONDS: u32 = 86_400;

/// A lease in a reply.
#[derive(Clone, Debug)]
pub(super) struct Grant<'m> {
    pub(super) choice: Choice<'m>,
    pub(super) client: ClientKey,
    pub(super) lifetimes: Lifetimes,
}

/// The answer to one IA.
#[derive(Clone, Debug)]
pub(super) struct IaReply<'m> {
    ia_type: IaType,
    pub(super) iaid: u32,
    pub(super) half: Option<Half>,
    pub(super) lease: Option<Grant<'m>>,
    /// Leases that get lifetimes of 0.
    pub(super) revoked: Vec<Prefix6>,
    /// Prefixes that get a preferred lifetime of 0, each with the rest of its valid lifetime.
    pub(super) deprecated: Vec<(Prefix6, u32)>,
    pub(super) status: Option<StatusCode>,
    /// The reason for the status, or for the lifetimes of 0.
    pub(super) reason: Option<DropReason>,
}

impl<'m> IaReply<'m> {
    pub(super) fn empty(ia: &Association<'_>) -> IaReply<'m> {
        let (ia_type, iaid) = (ia.sent.ia_type, ia.sent.iaid);
        let (revoked, deprecated) = Default::default();
        IaReply {
            ia_type,
            iaid,
            half: ia.half,
            lease: None,
            revoked,
            deprecated,
            status: None,
            reason: None,
        }
    }

    pub(super) fn refusing(
        ia: &Association<'_>,
        status: StatusCode,
        reason: DropReason,
    ) -> IaReply<'m> {
        IaReply { status: Some(status), reason: Some(reason), ..IaReply::empty(ia) }
    }

    // [V-19] The status stands inside the IA.
    pub(super) fn unavailable(ia: &Association<'_>, reason: DropReason) -> IaReply<'m> {
        let status = match ia.sent.ia_type {
            IaType::Address => StatusCode::NO_ADDRS_AVAIL,
            IaType::Prefix => StatusCode::NO_PREFIX_AVAIL,
        };
        IaReply::refusing(ia, status, reason)
    }

    fn write_content(&self, writer: &mut Writer<'_>, excludes: bool) {
        let option = |lease: Prefix6| IaLease {
            ia_type: self.ia_type,
            ..IaLease::prefix(lease.address, lease.len)
        };
        if let Some(Grant { choice, lifetimes, .. }) = &self.lease {
            let lease =
                option(choice.prefix).lasting(lifetimes.preferred_seconds, lifetimes.valid_seconds);
            //
            let excluded =
                choice.pool.filter(|_| excludes).and_then(|pool| pool.excluded_from(choice.prefix));
            writer.lease_excluding(&lease, excluded.map(|it| (it.address, it.len)));
        }
        for (prefix, valid_seconds) in &self.deprecated {
            writer.lease(&option(*prefix).lasting(0, *valid_seconds));
        }
        self.revoked.iter().for_each(|lease| writer.lease(&option(*lease)));
        if let Some(status) = self.status {
            // Clients log the text, and the page of reasons explains it.
            writer.status(status, self.reason.map_or("", DropReason::as_str));
        }
    }
}

/// A reply in short, for metrics and `leasehold why`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Summary {
    /// Its type.
    pub message_type: MessageType,
    /// The leases that it offers or grants.
    pub leases: Leases,
    /// The reason why an IA did not get what it asked for. Empty if all did.
    pub reason: &'static str,
    /// True if it grants a lease.
    pub has_lease: bool,
    /// True if a running lease passes to another DUID with the same identity.
    pub duid_changed: bool,
}

/// A reply that may be sent now.
#[derive(Debug)]
pub struct ReplyPlan<'m> {
    pub(super) request: Request<'m>,
    pub(super) message_type: MessageType,
    pub(super) ias: Vec<IaReply<'m>>,
    /// The status of the whole message. Such a reply has no configured options.
    pub(super) status: Option<StatusCode>,
    /// The reason for that status, or for an IA that is left out.
    pub(super) reason: Option<DropReason>,
    /// The replay value, and the key with which the client checks a Reconfigure.
    pub(super) reconfigure_key: Option<(u64, ReconfigureKey)>,
}

impl<'m> ReplyPlan<'m> {
    /// Returns a Reply.
    pub(super) fn new(request: Request<'m>, ias: Vec<IaReply<'m>>) -> ReplyPlan<'m> {
        ReplyPlan {
            request,
            message_type: MessageType::REPLY,
            ias,
            status: None,
            reason: None,
            reconfigure_key: None,
        }
    }

    /// Returns the reply in short.
    pub fn summary(&self) -> Summary {
        let message_type = self.message_type;
        let reason = self.reason.or_else(|| self.ias.iter().find_map(|ia| ia.reason));
        Summary {
            message_type,
            leases: self.grants().map(|grant| grant.choice.prefix).collect(),
            reason: reason.map_or("", DropReason::as_str),
            has_lease: message_type == MessageType::REPLY && self.grants().next().is_some(),
            duid_changed: false,
        }
    }

    /// Returns each lease that it offers or grants, with its IAID and its valid lifetime.
    pub fn leases(&self) -> impl Iterator<Item = (Prefix6, u32, u32)> {
        let granted = self.ias.iter().filter_map(|ia| Some((ia.iaid, ia.lease.as_ref()?)));
        granted.map(|(iaid, it)| (it.choice.prefix, iaid, it.lifetimes.valid_seconds))
    }

    pub(super) fn grants(&self) -> impl Iterator<Item = &Grant<'m>> + Clone {
        self.ias.iter().filter_map(|ia| ia.lease.as_ref())
    }

    /// Returns T1 and T2. Without a lease they are 0, which leaves them to the client.
    // [V-23] [V-39] All IAs have those of the shortest preferred lifetime. [V-28] A lease that will
    // not be extended has lifetimes of 0, or stands beside one that is extended.
    fn timers(&self) -> (u32, u32) {
        let base = |grant: &&Grant<'_>| match grant.lifetimes.preferred_seconds {
            0 => grant.lifetimes.valid_seconds,
            preferred => preferred,
        };
        let Some(shortest) = self.grants().min_by_key(base) else { return (0, 0) };
        let Lifetimes { renew, rebind, .. } = shortest.lifetimes;
        let shares = LeaseTimes { renew, rebind, ..LeaseTimes::default() };
        let times = GrantedTimes::new(&shares, base(&shortest), &shortest.client);
        (times.renewal_seconds.unwrap_or(0), times.rebinding_seconds.unwrap_or(0))
    }

    // [V-16] A client that names a former server's DUID accepts only that one.
    fn write(&self, writer: &mut Writer<'_>) {
        let Request { message, link, ref server_duid, .. } = self.request;
        writer.header(self.message_type, message.transaction_id);
        if let Some(duid) = message.client_id {
            writer.option(OptionCode::CLIENT_ID, duid);
        }
        writer.option(OptionCode::SERVER_ID, message.server_id.unwrap_or(server_duid));
        let ((t1, t2), excludes) = (self.timers(), message.requests(OptionCode::PREFIX_EXCLUDE));
        for parts in self.ias.chunk_by(|one, next| one.half.is_some() && next.half.is_some()) {
            writer.ia(parts[0].ia_type, parts[0].iaid, t1, t2, |writer| {
                parts.iter().for_each(|part| part.write_content(writer, excludes));
            });
        }
        let preference = link.named.clients.preference;
        match (message.message_type, self.message_type) {
            // [V-17]
            (MessageType::SOLICIT, MessageType::REPLY) => {
                writer.option(OptionCode::RAPID_COMMIT, &[])
            }
            // [V-20]
            (_, MessageType::ADVERTISE) if preference > 0 && self.grants().next().is_some() => {
                writer.option(OptionCode::PREFERENCE, &[preference]);
            }
            _ => {}
        }
        if link.vpn_source == VpnSource::Client {
            writer.option(OptionCode::VSS, link.named.vpn.identifier().unwrap_or_default());
        }
        if let Some((replay, key)) = &self.reconfigure_key {
            writer.option(OptionCode::RECONFIGURE_ACCEPT, &[]);
            writer.reconfigure_key(*replay, key);
        }
        //
        if link.named.clients.address_registration && message.requests(OptionCode::ADDR_REG_ENABLE)
        {
            writer.option(OptionCode::ADDR_REG_ENABLE, &[]);
        }
        match self.status {
            Some(status) => writer.status(status, self.reason.map_or("", DropReason::as_str)),
            //
            None if self.message_type == MessageType::ADDR_REG_REPLY => {
                let reported = message.options.get(OptionCode::IA_ADDRESS);
                writer.option(OptionCode::IA_ADDRESS, reported.unwrap_or_default());
            }
            None => self.write_options(writer),
        }
    }

    // [V-45] All stand at the top level, also in an Advertise without leases.
    fn write_options(&self, writer: &mut Writer<'_>) {
        let message = self.request.message;
        let refresh_code = OptionCode::INFORMATION_REFRESH_TIME;
        let default_refresh = REFRESH_SECONDS.to_be_bytes();
        let mut refresh = message.requests(refresh_code).then_some(&default_refresh[..]);
        super::names::write(writer, self);
        let options = parameters::options(&self.request, self.grants().map(|it| &it.choice));
        for option in &options {
            match OptionCode(option.code) {
                _ if writer.position() + option.data.len() > REPLY6_LEN_MAX => {}
                code if code == refresh_code => refresh = Some(&option.data),
                // Only types that the client has named, in the operator's order.
                code @ OptionCode::CLIENT_ARCH_TYPE => {
                    let own = message.options.get(code).unwrap_or_default();
                    let common =
                        option.data.chunks(2).filter(|it| own.chunks(2).any(|own| own == *it));
                    if common.clone().next().is_some() {
                        writer.nested(code, |value| common.for_each(|it| value.octets(it)));
                    }
                }
                code => writer.option(code, &option.data),
            }
        }
        // [V-44]
        if let (MessageType::INFORMATION_REQUEST, Some(seconds)) = (message.message_type, refresh) {
            writer.option(refresh_code, seconds);
        }
    }
}

/// Writes a reply with its Relay-reply layers to the end of `buffer`.
pub fn encode_reply(plan: &ReplyPlan<'_>, buffer: &mut Vec<u8>) {
    let Request { parsed, link, .. } = plan.request;
    let written = Writer::append(buffer, |writer| {
        let is_vss_used = link.vpn_source == VpnSource::Relay;
        parsed.packet.layers.write_reply(writer, is_vss_used, |writer| plan.write(writer));
    });
    debug_assert!(written.is_ok(), "`MESSAGE6_LEN_MAX` and `REPLY6_LEN_MAX` keep a reply short");
}
