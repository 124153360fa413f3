//! Decides what becomes of a message with a malformed option (docs/develop/decisions/0016).

use super::registry::OptionCode;

/// Option 53 of a DHCPREQUEST.
const REQUEST: u8 = 3;
/// The highest option 53 between a client and a server: DHCPFORCERENEW. Leasequeries follow.
const LAST_OF_CLIENTS: u8 = 9;

/// The fate of a malformed option.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Malformed {
    /// The message cannot be understood without it.
    RefusesMessage,
    /// The message reads as if it had not been sent.
    IsAbsent,
    /// Its value stays as it came.
    IsOpaque,
}

/// The properties of a message on which the fate of its options depends.
#[derive(Clone, Copy, Debug)]
pub(super) struct Tolerance {
    /// Option 53. `None` for BOOTP.
    pub(super) message_type: Option<u8>,
    pub(super) is_reply: bool,
}

impl Tolerance {
    fn is_leasequery(self) -> bool {
        self.message_type.is_some_and(|number| number > LAST_OF_CLIENTS)
    }

    /// Returns the fate of an option whose value does not have its format.
    pub(super) fn of_value(self, code: OptionCode, value: &[u8]) -> Malformed {
        match code {
            OptionCode::DHCP_MESSAGE_TYPE => Malformed::RefusesMessage,
            // [O-01] It goes back to its relay agent, and from the lease into answers to leasequeries.
            OptionCode::RELAY_AGENT_INFORMATION if self.is_reply || !self.is_leasequery() => {
                if value.is_empty() {
                    Malformed::IsAbsent
                } else {
                    Malformed::IsOpaque
                }
            }
            _ if self.is_leasequery() && is_part_of_leasequery(code) => Malformed::RefusesMessage,
            // Without it, the answer to another server's offer would look like a restart of the
            // client, and might get a DHCPNAK.
            OptionCode::SERVER_IDENTIFIER if self.message_type == Some(REQUEST) => {
                Malformed::RefusesMessage
            }
            _ if code.is_private_for_clients() => Malformed::IsOpaque,
            _ => Malformed::IsAbsent,
        }
    }

    /// True if the message can be read up to this option, which reaches past the end of its field.
    pub(super) fn permits_cut(self, code: OptionCode) -> bool {
        let names_client_or_request = matches!(
            code,
            OptionCode::REQUESTED_IP_ADDRESS
                | OptionCode::DHCP_MESSAGE_TYPE
                | OptionCode::SERVER_IDENTIFIER
                | OptionCode::CLIENT_IDENTIFIER
                | OptionCode::RELAY_AGENT_INFORMATION
        );
        self.message_type.is_some() && !self.is_leasequery() && !names_client_or_request
    }
}

/// True for the keys and the results of leasequeries. Without one of them, a query would be about
/// other leases, or an answer would say something else.
fn is_part_of_leasequery(code: OptionCode) -> bool {
    code.is_private_for_clients()
        || matches!(
            code,
            OptionCode::REQUESTED_IP_ADDRESS
                | OptionCode::IP_ADDRESS_LEASE_TIME
                | OptionCode::SERVER_IDENTIFIER
                | OptionCode::CLIENT_IDENTIFIER
                | OptionCode::RELAY_AGENT_INFORMATION
                | OptionCode::AUTHENTICATION
                | OptionCode::CLIENT_LAST_TRANSACTION_TIME
                | OptionCode::ASSOCIATED_IP
                | OptionCode::SUBNET_SELECTION
                | OptionCode::VSS
        )
}
