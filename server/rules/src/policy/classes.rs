//! Evaluates expressions for a client and finds its classes (docs/reference/classes.md).
//!
//! Values are read directly from the datagram or the configuration. Only `ignoring-case` and
//! computed values copy them.

use crate::context::DecisionContext;
use crate::policy::computed::{Discarded, first_label};
use crate::policy::keys::KeyValues;
use crate::v4::parsed_message::RelayOptions;
use replication_ledger::{
    Class, Condition, Field, FieldBuffer, Fields, Host, LedgerView, PoolRules, Question, Settings,
    Subnet,
};
use server_wire::{
    Format, Message, OptionCode, RelayAgentInformation, SubOptionCode, VendorBlocks,
};
use std::net::Ipv4Addr;

/// The most classes in a set. The configuration cannot have more.
const SET_LEN: usize = 256;

/// Some of the classes in the settings, by their positions there.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct ClassSet([u64; SET_LEN / 64]);

impl ClassSet {
    pub(crate) fn insert(&mut self, place: usize) {
        if let Some(word) = self.0.get_mut(place / 64) {
            *word |= 1 << (place % 64);
        }
    }

    pub(crate) fn contains(&self, place: usize) -> bool {
        self.0.get(place / 64).is_some_and(|word| word >> (place % 64) & 1 == 1)
    }

    /// Returns the classes in the order of the file.
    pub(crate) fn of(mut self, settings: &Settings) -> impl Iterator<Item = &Class> {
        std::iter::from_fn(move || settings.classes.get(self.pop_first()?))
    }

    fn pop_first(&mut self) -> Option<usize> {
        let (at, word) = self.0.iter_mut().enumerate().find(|(_, word)| **word != 0)?;
        let bit = word.trailing_zeros() as usize;
        *word &= *word - 1;
        Some(at * 64 + bit)
    }

    /// True if the classes of a pool are none, or one of them is in this set.
    pub(crate) fn is_among(&self, classes: &[u16]) -> bool {
        classes.is_empty() || classes.iter().any(|place| self.contains(usize::from(*place)))
    }
}

/// The values that expressions can use.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ExpressionInputs<'m> {
    message: &'m Message<'m>,
    /// The option 82 of the message, or the stored one if the client sends without its relay agent.
    relay: RelayOptions<'m>,
    /// giaddr of the message, or the stored one.
    giaddr: Ipv4Addr,
    /// The lowest subnet of the client's link, so that all messages of a client have the same one.
    pub(crate) subnet: Option<&'m Subnet>,
    /// True if the client is a host, or has a reservation on its link.
    pub(crate) is_known: bool,
    /// The classes that the client is in.
    pub(crate) classes: ClassSet,
}

impl<'m> ExpressionInputs<'m> {
    /// Returns the inputs for a message whose link is not known yet. Its client is in no class.
    pub(crate) fn new(message: &'m Message<'m>, relay: RelayOptions<'m>) -> ExpressionInputs<'m> {
        let giaddr = message.header.giaddr;
        let (is_known, classes) = (false, ClassSet::default());
        ExpressionInputs { message, relay, giaddr, subnet: None, is_known, classes }
    }

    /// Finds the classes of a client on the link of this subnet. It is also in those of its hosts.
    pub(crate) fn locate<V: LedgerView>(
        &mut self,
        context: &DecisionContext<'m, V>,
        subnet: Option<&Subnet>,
        host: Option<&Host>,
        keys: &KeyValues<'_>,
    ) {
        let settings = context.settings();
        self.classes = ClassSet::default();
        for (place, class) in settings.classes.iter().enumerate() {
            if !class.family.has_ipv4() {
                continue;
            }
            // A condition can use only earlier classes, which are known already.
            if keys.assigns_class(host, &class.name) || self.satisfies(&class.condition) {
                self.classes.insert(place);
            }
        }
        context.found(subnet, self.classes);
    }

    /// Sets the option 82 and the giaddr for a client that sends without its relay agent.
    pub(crate) fn stand_behind(&mut self, relay: RelayOptions<'m>, giaddr: Ipv4Addr) {
        (self.relay, self.giaddr) = (relay, giaddr);
    }

    /// True if the rules of a pool let this client use it.
    pub(crate) fn may_use(&self, rules: Option<&PoolRules>) -> bool {
        rules.is_none_or(|rules| {
            self.classes.is_among(&rules.classes)
                && rules.condition.as_ref().is_none_or(|condition| self.satisfies(condition))
        })
    }

    /// True if the expression is true for this message.
    pub(crate) fn satisfies(&self, condition: &Condition) -> bool {
        condition.holds(|question| match question {
            Question::Member(place) => self.classes.contains(usize::from(*place)),
            Question::Known => self.is_known,
            Question::Value(part, test) => {
                let mut number = FieldBuffer::default();
                let value = self.value(part.field, &mut number);
                let holds = |value| part.passes(test, value);
                value.is_some_and(|value| {
                    holds(value) || without_nul(part.field, value).is_some_and(holds)
                })
            }
            Question::Computed(..) | Question::Compare(..) => question.holds_for(self),
        })
    }

    /// Returns the inputs for the values of a reply with this address, which may be 0.0.0.0.
    pub(crate) fn for_reply(&self, address: Ipv4Addr) -> ReplyInputs<'m> {
        let ExpressionInputs { message, giaddr, subnet, .. } = *self;
        ReplyInputs { message, option_82: self.relay.raw, giaddr, subnet, address }
    }

    /// Returns the value of a field as octets. `number` is the buffer for values that have no
    /// octets in the message.
    fn value<'v>(&self, field: Field, number: &'v mut FieldBuffer) -> Option<&'v [u8]>
    where
        'm: 'v,
    {
        let header = &self.message.header;
        match field {
            Field::HardwareAddress => Some(header.chaddr()),
            Field::HardwareType => Some(octet(number, header.htype)),
            Field::HardwareLength => Some(octet(number, header.hlen)),
            Field::Hops => Some(octet(number, header.hops)),
            Field::Seconds => Some(pair(number, header.secs)),
            Field::Flags => Some(pair(number, header.flags)),
            Field::TransactionId => Some(word(number, header.xid.to_be_bytes())),
            Field::ClientAddress => Some(word(number, header.ciaddr.octets())),
            Field::RelayAddress => Some(word(number, self.giaddr.octets())),
            Field::ServerName => Some(self.message.sname()),
            Field::File => Some(self.message.file()),
            Field::MessageType => self.message.option(OptionCode::DHCP_MESSAGE_TYPE),
            Field::Option(OPTION_82) => Some(self.relay.raw).filter(|raw| !raw.is_empty()),
            Field::Option(code) => self.message.option(OptionCode(code)),
            Field::SubOption(code, sub) => sub_option(self.message.option(OptionCode(code))?, sub),
            Field::Enterprise(code, number) => self.block(code, number),
            Field::EnterpriseSubOption(code, number, sub) => {
                sub_option(self.block(code, number)?, sub)
            }
            Field::RelaySubOption(code) => self.relay_sub_option(SubOptionCode(code)),
            Field::Subnet => {
                let address = self.subnet?.prefix.address;
                Some(word(number, address.octets()))
            }
            Field::Network => Some(self.subnet?.network.as_deref()?.as_bytes()),
            Field::FqdnHostName => first_label(self.message.client_fqdn()?),
            Field::Option6(_) | Field::Relay6(_) | Field::LinkAddress | Field::LeasedAddress => {
                None
            }
        }
    }

    fn relay_sub_option(&self, code: SubOptionCode) -> Option<&'m [u8]> {
        match code {
            SubOptionCode::CIRCUIT_ID => self.relay.circuit_id,
            SubOptionCode::REMOTE_ID => self.relay.remote_id,
            SubOptionCode::SUBSCRIBER_ID => self.relay.subscriber_id,
            SubOptionCode::RELAY_ID => self.relay.relay_id,
            _ => RelayAgentInformation::new(self.relay.raw).get(code),
        }
    }

    /// Returns the first block for an enterprise number.
    fn block(&self, code: u8, number: u32) -> Option<&'m [u8]> {
        let value = self.message.option(OptionCode(code))?;
        let mut blocks = VendorBlocks::decode(value).ok()?;
        blocks.find(|(found, _)| *found == number).map(|(_, data)| data)
    }
}

impl Fields for ExpressionInputs<'_> {
    fn get<'s>(&'s self, field: Field, buffer: &'s mut FieldBuffer) -> Option<&'s [u8]> {
        self.value(field, buffer).map(|value| without_nul(field, value).unwrap_or(value))
    }

    fn note_too_long(&self) {
        Discarded::TooLong.count();
    }
}

/// The inputs of computed options, boot fields and names. Every reply plan has a copy, so it is
/// smaller than [`ExpressionInputs`], and option 82 is parsed again when a value needs it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ReplyInputs<'m> {
    message: &'m Message<'m>,
    option_82: &'m [u8],
    giaddr: Ipv4Addr,
    subnet: Option<&'m Subnet>,
    address: Ipv4Addr,
}

impl Fields for ReplyInputs<'_> {
    fn get<'s>(&'s self, field: Field, buffer: &'s mut FieldBuffer) -> Option<&'s [u8]> {
        let ReplyInputs { message, option_82, giaddr, subnet, address } = *self;
        let relay = match field {
            Field::LeasedAddress => {
                return (!address.is_unspecified()).then(|| word(buffer, address.octets()));
            }
            Field::RelaySubOption(_) | Field::Option(OPTION_82) => RelayOptions::stored(option_82),
            _ => RelayOptions::default(),
        };
        let inputs = ExpressionInputs { giaddr, subnet, ..ExpressionInputs::new(message, relay) };
        inputs.value(field, buffer).map(|value| without_nul(field, value).unwrap_or(value))
    }

    fn note_too_long(&self) {
        Discarded::TooLong.count();
    }
}

const OPTION_82: u8 = OptionCode::RELAY_AGENT_INFORMATION.0;

/// Returns the text of an option that ends with NUL, without it (RFC 2132 section 2). `None` for all
/// other values.
fn without_nul(field: Field, value: &[u8]) -> Option<&[u8]> {
    let (Field::Option(code), [.., 0]) = (field, value) else { return None };
    let is_text = OptionCode(code).definition()?.format == Format::Text;
    is_text.then(|| server_wire::without_nul(value))
}

/// Returns the value of a sub-option. `None` if it is missing, or if the option ends within it.
fn sub_option(mut value: &[u8], code: u8) -> Option<&[u8]> {
    while let [this, len, rest @ ..] = value {
        let (found, after) = rest.split_at_checked(usize::from(*len))?;
        if *this == code {
            return Some(found);
        }
        value = after;
    }
    None
}

fn octet(number: &mut FieldBuffer, value: u8) -> &[u8] {
    number[0] = value;
    &number[..1]
}

fn pair(number: &mut FieldBuffer, value: u16) -> &[u8] {
    number[..2].copy_from_slice(&value.to_be_bytes());
    &number[..2]
}

fn word(number: &mut FieldBuffer, value: [u8; 4]) -> &[u8] {
    number[..4].copy_from_slice(&value);
    &number[..4]
}

/// True if the expression is true for a message without its link and classes. This is for tools.
/// Members also know the link.
pub fn holds(condition: &Condition, message: &Message<'_>) -> bool {
    let relay =
        message.relay_agent_information().map(RelayOptions::from_information).unwrap_or_default();
    ExpressionInputs::new(message, relay).satisfies(condition)
}
