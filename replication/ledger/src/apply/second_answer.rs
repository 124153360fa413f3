//! Gives one IA only one lease when several new ones are proposed for it at once [AV-Q7].
//!
//! Every server answers a client that has waited for `cluster.takeover`. The client takes one Reply,
//! and the lease of the other one would stay unused for its whole valid lifetime. A client could also
//! exceed the limit of its line with simultaneous Requests for different leases.

use super::Applying;
use crate::leases::line::line_of;
use crate::view::LedgerTable;
use crate::{Bind, Binding, BindingState, Reserved, Version};

const REFUSED_SINCE: Version = Version(8);

/// Two answers to one message are committed within this time, even across an election.
const SAME_MESSAGE_SECONDS: u32 = 4;

impl<T: LedgerTable> Applying<'_, T> {
    /// True if this IA has just got a lease of the same space, on the same link and line.
    pub(super) fn is_second_answer(&self, bind: &Bind) -> bool {
        let Some(new) = bind.details.v6() else { return false };
        let is_first_answer = |first: &Binding| {
            first.state == BindingState::Active
                && first.address.vpn == bind.address.vpn
                && self.now.seconds_since(first.state_since.log_time()) <= SAME_MESSAGE_SECONDS
                && first.ipv6().is_some_and(|it| it.link() == new.link())
                && first.line() == line_of(bind.giaddr, &bind.details)
        };
        self.table.globals().version >= REFUSED_SINCE
            && self.table.bindings_of_client(&bind.client).any(is_first_answer)
            && Reserved::of(&*self.table, bind.address).is_none()
    }
}
