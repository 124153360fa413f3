//! The numbers that the drafts leave unassigned, with their defaults. They are configurable.
//!
//! Both leasequery drafts say "to be assigned". The defaults avoid everything that IANA has
//! assigned: message types start at 230, and options are in the private range 224 to 254 (RFC
//! 3942). If an option of a draft has the same name in an RFC, the number of the RFC is the
//! default.

use crate::v4::message_type::MessageType;
use crate::v4::options::registry::OptionCode;

/// The configurable numbers. Both sides of a connection with a draft's dialect need the same.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CodePoints {
    /// DHCPLEASEDATA of the 2008 bulk leasequery draft, section 7.2.
    pub lease_data: u8,
    /// DHCPLEASEDONE of the 2008 bulk leasequery draft, section 7.2.
    pub lease_done: u8,
    /// DHCPLEASEQUERYFAIL of the 2008 bulk leasequery draft, section 7.2.
    pub lease_query_fail: u8,
    /// DHCPLEASEQUERY of draft-ietf-dhc-leasequery-01, section 6.1.
    pub lease_query: u8,
    /// DHCPKNOWN of draft-ietf-dhc-leasequery-01, section 6.1.
    pub known: u8,
    /// DHCPUNKNOWN of draft-ietf-dhc-leasequery-01, section 6.1.
    pub unknown: u8,
    /// The RESERVATION bit in `flags`, draft-ietf-dhc-leasequery-01 section 6.1. Its figure has it
    /// beside BROADCAST, and its text leaves the position open.
    pub flag_reservation: u16,
    /// Option client-last-transaction-time of draft-ietf-dhc-leasequery-01 section 6.8.1.
    pub client_last_transaction_time: OptionCode,
    /// Option associated-ip of draft-ietf-dhc-leasequery-01 section 6.8.2.
    pub associated_ip: OptionCode,
    /// Option client-requested-host-name, draft-ietf-dhc-leasequery-01 section 6.8.3.
    pub client_requested_host_name: OptionCode,
    /// Option STATUS_CODE of the 2008 bulk leasequery draft, section 7.4.1.
    pub status_code: OptionCode,
}

impl Default for CodePoints {
    fn default() -> Self {
        Self {
            lease_data: 230,
            lease_done: 231,
            lease_query_fail: 232,
            lease_query: 233,
            known: 234,
            unknown: 235,
            // [L-02] The bit is beside BROADCAST, as in the draft's figure.
            flag_reservation: 0x4000,
            // [L-03] RFC 4388 has two of the three options.
            client_last_transaction_time: OptionCode::CLIENT_LAST_TRANSACTION_TIME,
            associated_ip: OptionCode::ASSOCIATED_IP,
            client_requested_host_name: OptionCode(233),
            status_code: OptionCode(234),
        }
    }
}

impl CodePoints {
    /// Returns the type with this number, which is assigned or configured here.
    pub fn message_type(&self, number: u8) -> Option<MessageType> {
        MessageType::from_u8(number).or_else(|| {
            self.draft_types()
                .into_iter()
                .find(|(draft, _)| *draft == number)
                .map(|(_, message_type)| message_type)
        })
    }

    /// Returns the number of a type.
    pub fn number(&self, message_type: MessageType) -> u8 {
        match message_type {
            // [L-01] The types of the drafts have only the numbers that are configured here.
            MessageType::DraftLeaseData => self.lease_data,
            MessageType::DraftLeaseDone => self.lease_done,
            MessageType::DraftLeaseQueryFail => self.lease_query_fail,
            MessageType::DraftLeaseQuery => self.lease_query,
            MessageType::DraftKnown => self.known,
            MessageType::DraftUnknown => self.unknown,
            // The discriminants of the assigned types are their numbers minus one.
            assigned => assigned as u8 + 1,
        }
    }

    /// Returns the first message type whose number another type has, too. `None` if all differ. The
    /// DHCPLEASEQUERY of RFC 4388 counts as well, because the two dialects could not be
    /// distinguished.
    pub fn clash(&self) -> Option<MessageType> {
        let types = self.draft_types();
        types.iter().enumerate().find_map(|(index, (number, message_type))| {
            let taken = *number == 0
                || MessageType::from_u8(*number).is_some()
                || types[..index].iter().any(|(earlier, _)| earlier == number);
            taken.then_some(*message_type)
        })
    }

    fn draft_types(&self) -> [(u8, MessageType); 6] {
        [
            (self.lease_data, MessageType::DraftLeaseData),
            (self.lease_done, MessageType::DraftLeaseDone),
            (self.lease_query_fail, MessageType::DraftLeaseQueryFail),
            (self.lease_query, MessageType::DraftLeaseQuery),
            (self.known, MessageType::DraftKnown),
            (self.unknown, MessageType::DraftUnknown),
        ]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_type_has_a_number_that_leads_back_to_it() {
        // proves [L-01]
        let code_points = CodePoints::default();
        for message_type in MessageType::ALL {
            let number = code_points.number(message_type);
            assert_eq!(code_points.message_type(number), Some(message_type));
        }
        assert_eq!(code_points.message_type(0), None);
        assert_eq!(code_points.message_type(200), None);
        assert_eq!(code_points.clash(), None);
    }

    #[test]
    fn draft_options_are_unknown_to_iana_or_the_same_as_the_rfcs() {
        // proves [L-02] [L-03]
        let code_points = CodePoints::default();
        assert_eq!(code_points.flag_reservation & crate::FLAG_BROADCAST, 0);
        assert_eq!(code_points.flag_reservation.count_ones(), 1);
        for code in [code_points.client_requested_host_name, code_points.status_code] {
            assert!(code.definition().is_none());
        }
        assert_eq!(code_points.client_last_transaction_time, OptionCode(91));
        assert_eq!(code_points.associated_ip, OptionCode(92));
    }

    #[test]
    fn a_clash_names_the_type() {
        let assigned = CodePoints { known: 14, ..CodePoints::default() };
        assert_eq!(assigned.clash(), Some(MessageType::DraftKnown));
        let twice = CodePoints { unknown: 230, ..CodePoints::default() };
        assert_eq!(twice.clash(), Some(MessageType::DraftUnknown));
    }
}
