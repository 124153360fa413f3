//! Writes the options of a leasequery answer that describe one binding: the rest of the lease, the
//! last transaction of the client, its line, its configuration.
//!
//! Five documents describe a binding with the same options. So [`BindingOptions`] is one binding at
//! one moment, with its subnet, and [`write_option`] writes one option of it, or nothing if the
//! option has no value. The dialect chooses the options and their order. It also writes the options
//! that belong to an answer and not to a binding: 54, associated-ip, base-time, status codes.
//!
//! An option is written only if it is about the lease itself or on the list of [`PermittedOptions`]
//! (RFC 4388 section 6.4.2). Times are seconds from or until `now`, calculated for each message.
//!
//! A bulk answer writes these options a million times. So this code must allocate no memory: values
//! are written from the binding and the configuration into the message without copies in between.

use super::times::ReportedTimes;
use crate::policy::granted_times::GrantedTimes;
use crate::policy::parameters::Parameters;
use replication_ledger::{
    Binding, BindingState, DraftNumbers, LeasequerySettings, LedgerView, Present, Settings,
};
use server_wire::{CodePoints, MessageWriter, OptionCode, OptionSet};

/// Configured and stored options that answers may contain. Others are left out, even if the
/// requestor asked for them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct PermittedOptions(OptionSet);

/// The "non-sensitive options" of RFC 4388 section 6.4.2. They are permitted if no list is
/// configured.
const NON_SENSITIVE: [OptionCode; 12] = [
    OptionCode::SUBNET_MASK,
    OptionCode::ROUTERS,
    OptionCode::DOMAIN_NAME_SERVERS,
    OptionCode::HOST_NAME,
    OptionCode::DOMAIN_NAME,
    OptionCode::INTERFACE_MTU,
    OptionCode::BROADCAST_ADDRESS,
    OptionCode::STATIC_ROUTES,
    OptionCode::NTP_SERVERS,
    OptionCode::VENDOR_CLASS_IDENTIFIER,
    OptionCode::TFTP_SERVER_NAME,
    OptionCode::CLASSLESS_STATIC_ROUTES,
];

/// The options about the lease itself, except 82, which comes last in a message.
pub(crate) const OF_THE_LEASE: [OptionCode; 5] = [
    OptionCode::IP_ADDRESS_LEASE_TIME,
    OptionCode::RENEWAL_TIME,
    OptionCode::REBINDING_TIME,
    OptionCode::CLIENT_LAST_TRANSACTION_TIME,
    OptionCode::CLIENT_IDENTIFIER,
];

impl PermittedOptions {
    // This is the configured list, or that of the document.
    pub(crate) fn from_settings(settings: &LeasequerySettings) -> PermittedOptions {
        let mut permitted: OptionSet = match &settings.permitted_options {
            Some(codes) => codes.iter().copied().map(OptionCode).collect(),
            None => NON_SENSITIVE.into_iter().collect(),
        };
        // [O-47] Option 90 authenticates one exchange over UDP, and only `Seal` writes it. It is
        // never sent over TCP.
        permitted.remove(OptionCode::AUTHENTICATION);
        // A requestor would read the site's values of these as the status and the times.
        permitted
            .iter()
            .filter(|code| code.is_private_for_clients())
            .for_each(|code| permitted.remove(code));
        PermittedOptions(permitted)
    }

    pub(crate) fn contains(&self, code: OptionCode) -> bool {
        self.0.contains(code)
    }

    /// Returns the codes in ascending order.
    pub(crate) fn iter(&self) -> impl Iterator<Item = OptionCode> {
        self.0.iter()
    }
}

/// The states for which option 51 is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Ends {
    /// Only leases (RFC 4388 section 6.4.2 and both drafts).
    OfLeases,
    /// Every state with an end (RFC 6926 section 8.3).
    OfStates,
}

/// The options about one binding at one moment.
#[derive(Clone, Copy, Debug)]
pub(crate) struct BindingOptions<'a> {
    /// The binding.
    pub(crate) binding: &'a Binding,
    /// The moment of answering.
    now: Present,
    times: ReportedTimes,
    /// The options that may be written.
    permitted: PermittedOptions,
    ends: Ends,
    /// `None` if the address is in no subnet any more.
    parameters: Option<Parameters<'a>>,
}

impl<'a> BindingOptions<'a> {
    /// Finds the binding's subnet and reservation.
    // The reservation is found by the address. So a reservation by option 82 counts here,
    // too.
    #[inline]
    pub(crate) fn new(
        settings: &'a Settings,
        permitted: PermittedOptions,
        ends: Ends,
        binding: &'a Binding,
        times: ReportedTimes,
        now: Present,
    ) -> BindingOptions<'a> {
        let parameters = settings.subnet_of(binding.address).map(|subnet| {
            let reservation = subnet.reservation_of(binding.address.ip);
            // Empty if the client sent none. No vendor class is empty.
            let vendor_class = Some(binding.details.vendor_class_identifier());
            Parameters::new(vendor_class, settings, subnet, reservation, binding.address.ip)
        });
        BindingOptions { binding, now, times, permitted, ends, parameters }
    }

    /// True if the lease still runs.
    pub(crate) fn is_leased(&self) -> bool {
        self.binding.state == BindingState::Active && self.times.until > self.now.lease
    }

    /// The seconds since the client's last transaction.
    pub(crate) fn age_seconds(&self) -> u32 {
        self.now.wall.seconds_since(self.times.last_transaction)
    }

    /// Returns the seconds until T1 or T2. `None` if that time has passed, there is no lease, or
    /// the lease has no such time.
    // They count from the last transaction, as at the client.
    fn time_left(&self, code: OptionCode) -> Option<u32> {
        let binding = self.binding;
        let times = &self.parameters.as_ref().filter(|_| self.is_leased())?.subnet.lease;
        let granted_times = GrantedTimes::new(
            times,
            binding.until.lease_seconds_left(binding.cltt.log_time()),
            &binding.client,
        );
        let after = match code {
            OptionCode::RENEWAL_TIME => granted_times.renewal_seconds?,
            _ => granted_times.rebinding_seconds?,
        };
        let left = binding.cltt.log_time().plus_seconds(after).seconds_since(self.now.lease);
        (left > 0).then_some(left)
    }

    /// Returns the seconds until the end of the state. `None` if it has no end, or if this dialect
    /// has no option for it.
    // This is the rest of the lease. Without a lease there is no value.
    fn state_left(&self) -> Option<u32> {
        let binding = self.binding;
        let has_end = match (self.ends, binding.state) {
            (_, BindingState::Active) => self.is_leased(),
            // The quarantine of an address that a client found in use.
            (Ends::OfStates, BindingState::Declined) => self.times.until > self.now.lease,
            _ => false,
        };
        has_end.then(|| match binding.state {
            BindingState::Active => self.times.until.lease_seconds_left(self.now.lease),
            _ => self.times.until.seconds_since(self.now.lease),
        })
    }
}

/// True if the lease still runs, by the log time and by the clock, which may be slightly ahead.
#[inline]
pub(crate) fn is_leased(binding: &Binding, view: &impl LedgerView, now: Present) -> bool {
    binding.state == BindingState::Active && now.end_of(binding, view) > now.lease
}

/// Writes this option of the binding if it has a value. `finish` returns the options that do not
/// fit. Option 82 comes last in a message, but must be written first here, so that the others leave
/// room for it.
#[inline(always)]
pub(crate) fn write_option<'b>(
    writer: &mut MessageWriter<'b>,
    options: &BindingOptions<'b>,
    code: OptionCode,
) {
    let binding = options.binding;
    let seconds = match code {
        OptionCode::IP_ADDRESS_LEASE_TIME => options.state_left(),
        OptionCode::RENEWAL_TIME | OptionCode::REBINDING_TIME => options.time_left(code),
        // The value is the number of seconds before now.
        OptionCode::CLIENT_LAST_TRANSACTION_TIME => Some(options.age_seconds()),
        // A client without an identifier has no such option.
        OptionCode::CLIENT_IDENTIFIER => {
            return write_if_any(writer, code, binding.client.identifier().unwrap_or_default());
        }
        OptionCode::RELAY_AGENT_INFORMATION => {
            // This is the newest one that was received, complete, at the end of the message.
            if !binding.details.relay_agent_information().is_empty() {
                let _ = writer.relay_agent_information(binding.details.relay_agent_information());
            }
            return;
        }
        // The option is on the list.
        _ if options.permitted.contains(code) => return write_parameter(writer, options, code),
        _ => None,
    };
    if let Some(seconds) = seconds {
        let _ = writer.option_u32(code, seconds);
    }
}

// This is the value that the client received, or else the one that it sent.
fn write_parameter(writer: &mut MessageWriter<'_>, options: &BindingOptions<'_>, code: OptionCode) {
    if let Some(parameters) = &options.parameters {
        parameters.write(writer, code);
    }
    let from_client = match code {
        OptionCode::HOST_NAME => options.binding.details.host_name(),
        OptionCode::VENDOR_CLASS_IDENTIFIER => options.binding.details.vendor_class_identifier(),
        _ => return,
    };
    // The writer refuses a duplicate if the configuration had a value.
    write_if_any(writer, code, from_client);
}

fn write_if_any(writer: &mut MessageWriter<'_>, code: OptionCode, value: &[u8]) {
    if !value.is_empty() {
        let _ = writer.option(code, value);
    }
}

/// Converts the configured numbers of the drafts for `server-wire`.
pub fn code_points(numbers: &DraftNumbers) -> CodePoints {
    CodePoints {
        lease_data: numbers.lease_data,
        lease_done: numbers.lease_done,
        lease_query_fail: numbers.lease_query_fail,
        lease_query: numbers.lease_query,
        known: numbers.known,
        unknown: numbers.unknown,
        flag_reservation: numbers.flag_reservation,
        client_last_transaction_time: OptionCode(numbers.client_last_transaction_time),
        associated_ip: OptionCode(numbers.associated_ip),
        client_requested_host_name: OptionCode(numbers.client_requested_host_name),
        status_code: OptionCode(numbers.status_code),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::{self, Fixture, at};
    use replication_ledger::Timestamp;
    use server_wire::Message;

    const NOW: Timestamp = Timestamp(10_000_000);

    /// Returns the options that are written for a binding in this state that ends in 100 seconds,
    /// and option 51.
    fn written(ends: Ends, state: BindingState) -> (Vec<u8>, Option<u32>) {
        let mut fixture = Fixture::new();
        let address = fixture.obtain(1);
        let mut binding = fixture.table.binding(at(address)).expect("promised").clone();
        binding.state = state;
        (binding.cltt, binding.until) = (replication_ledger::PastTime::at(NOW), NOW.lease_end(100));
        let settings = fixture::settings();
        let permitted = PermittedOptions::from_settings(&settings.leasequery);
        let now = Present::at(NOW);
        let times = ReportedTimes::of(&binding, &fixture.table, now);
        let options = BindingOptions::new(&settings, permitted, ends, &binding, times, now);
        let mut octets = Vec::new();
        let mut writer = MessageWriter::new(&mut octets, 0);
        OF_THE_LEASE.into_iter().for_each(|code| write_option(&mut writer, &options, code));
        writer.finish();
        let message = Message::decode(&octets).expect("our own encoding");
        let codes = message.options().iter().map(|(code, _)| code.0).collect();
        (codes, message.lease_time_seconds())
    }

    // proves
    #[test]
    fn times_are_told_of_what_ends() {
        let check = |ends, state, codes: &[u8], left| {
            assert_eq!(written(ends, state), (codes.to_vec(), left), "{ends:?} {state:?}");
        };
        check(Ends::OfLeases, BindingState::Active, &[51, 58, 59, 91], Some(100));
        check(Ends::OfStates, BindingState::Active, &[51, 58, 59, 91], Some(100));
        check(Ends::OfLeases, BindingState::Declined, &[91], None);
        check(Ends::OfStates, BindingState::Declined, &[51, 91], Some(100));
        for state in [BindingState::Expired, BindingState::Released, BindingState::Free] {
            check(Ends::OfLeases, state, &[91], None);
            check(Ends::OfStates, state, &[91], None);
        }
    }

    // proves [Q-33] [O-47]
    #[test]
    fn the_list_of_what_may_be_told_is_the_operators() {
        let codes = |permitted_options| {
            let settings =
                LeasequerySettings { permitted_options, ..LeasequerySettings::default() };
            PermittedOptions::from_settings(&settings)
                .iter()
                .map(|code| code.0)
                .collect::<Vec<u8>>()
        };
        assert_eq!(codes(None), [1, 3, 6, 12, 15, 26, 28, 33, 42, 60, 66, 121]);
        assert_eq!(codes(Some(vec![43, 3])), [3, 43]);
        assert_eq!(codes(Some(Vec::new())), []);
        assert_eq!(codes(Some(vec![90, 3])), [3], "option 90 is never permitted");
    }

    #[test]
    fn the_drafts_numbers_are_the_codecs_defaults() {
        assert_eq!(code_points(&DraftNumbers::default()), CodePoints::default());
    }
}
