//! The options that a query over TCP requests.

use crate::leasequery::binding_options::{OF_THE_LEASE, PermittedOptions};
use server_wire::{Message, OptionCode, OptionSet};

/// The parameter request list of a query, parsed once for all messages of the answer.
// [B-39] It applies to every message of the answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RequestedOptions {
    /// The codes in the requestor's order, without repetitions and without option 82.
    codes: Vec<OptionCode>,
    all: OptionSet,
}

impl RequestedOptions {
    /// Returns the options that this query requests. Without a parameter request list, these are
    /// the permitted ones and those about the lease (RFC 4388 section 6.4.2).
    pub(crate) fn from_message(
        message: &Message<'_>,
        permitted: PermittedOptions,
    ) -> RequestedOptions {
        let mut requested = RequestedOptions::nothing();
        message.parameter_request_list().for_each(|code| requested.add(code));
        if requested.all.is_empty() {
            requested.add(OptionCode::RELAY_AGENT_INFORMATION);
            OF_THE_LEASE.into_iter().chain(permitted.iter()).for_each(|code| requested.add(code));
        }
        requested
    }

    /// Returns an empty list.
    pub(crate) fn nothing() -> RequestedOptions {
        RequestedOptions { codes: Vec::new(), all: OptionSet::default() }
    }

    fn add(&mut self, code: OptionCode) {
        if self.all.insert(code) && code != OptionCode::RELAY_AGENT_INFORMATION {
            self.codes.push(code);
        }
    }

    /// True if this option is requested.
    pub(crate) fn contains(&self, code: OptionCode) -> bool {
        self.all.contains(code)
    }

    /// Returns every requested option except 82, which comes last in a message.
    pub(crate) fn codes(&self) -> impl Iterator<Item = OptionCode> {
        self.codes.iter().copied()
    }
}
