//! Compares the subscriber line of a message with the one recorded in a lease, in either family.

use replication_ledger::Binding;
use server_wire::SubOptionCode;

/// The values by which a relay agent identifies a line on its link. They exclude the agent's own
/// address and Relay-ID, which differ between redundant relay agents.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct SubscriberLine<'a> {
    /// The Agent Circuit ID, or the Interface-Id of DHCPv6.
    pub(crate) circuit_id: Option<&'a [u8]>,
    pub(crate) remote_id: Option<&'a [u8]>,
    pub(crate) subscriber_id: Option<&'a [u8]>,
}

impl<'a> SubscriberLine<'a> {
    /// Returns the line that is recorded in a lease.
    pub(crate) fn of(binding: &'a Binding) -> SubscriberLine<'a> {
        let stored = |code: SubOptionCode| binding.relay_sub_option(code.0);
        SubscriberLine {
            circuit_id: stored(SubOptionCode::CIRCUIT_ID),
            remote_id: stored(SubOptionCode::REMOTE_ID),
            subscriber_id: stored(SubOptionCode::SUBSCRIBER_ID),
        }
    }

    /// True if a message from `sender` comes from this recorded line. An imported lease may lack
    /// its Subscriber-ID.
    pub(crate) fn admits(self, sender: SubscriberLine<'_>) -> bool {
        (self.circuit_id, self.remote_id) == (sender.circuit_id, sender.remote_id)
            && (self.subscriber_id.is_none() || self.subscriber_id == sender.subscriber_id)
    }
}
