//! Finds the value of an option, a boot field or a lease time for one client. The nearest level
//! that has a value counts.

use crate::policy::classes::{ClassSet, ReplyInputs};
use crate::policy::computed;
use crate::policy::given_names::GivenNames;
use crate::policy::vendor_options::{self, VendorValue};
use crate::v4::reply::options::is_servers_own;
use crate::v4::request::Request;
use replication_ledger::{
    Boot, Class, ComputedPart, Conditional, Host, LeaseTimeOverrides, LeaseTimes, OptionValue,
    PoolRules, Reservation, Reserved, Sending, Settings, Shape, Subnet, VendorClass,
};
use server_wire::{Message, MessageWriter, OptionCode, VendorOption, without_nul};
use std::borrow::Cow;
use std::net::Ipv4Addr;

/// The levels of the configuration for one client, nearest first: its reservation, its host, its
/// classes, its vendor class, the pool of its address, its subnet with its network, the whole
/// cluster. Pool and subnet each come after their conditional settings.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Parameters<'a> {
    pub(crate) settings: &'a Settings,
    pub(crate) subnet: &'a Subnet,
    pub(crate) reservation: Option<&'a Reservation>,
    host: Option<&'a Host>,
    classes: ClassSet,
    pub(crate) vendor_class: Option<&'a VendorClass>,
    pool: Option<&'a PoolRules>,
    is_ipxe: bool,
    pool_conditionals: Fulfilled,
    subnet_conditionals: Fulfilled,
    pub(crate) given_names: Option<GivenNames<'a>>,
    /// The inputs of computed values. A leasequery has no client message, and so omits them.
    pub(crate) inputs: Option<ReplyInputs<'a>>,
}

/// An option at the nearest level that has it.
#[derive(Clone, Copy)]
struct Nearest<'a> {
    data: &'a [u8],
    computed: &'a [ComputedPart],
    sending: Sending,
}

/// The conditional settings whose conditions a client fulfils, by their positions in a list.
#[derive(Clone, Copy, Debug, Default)]
struct Fulfilled(u64);

impl Fulfilled {
    fn by(request: &Request<'_>, list: &[Conditional]) -> Fulfilled {
        let all = list.iter().take(Conditional::LEN_MAX).enumerate();
        let fulfilled = all.filter(|(_, when)| request.inputs.satisfies(&when.condition));
        Fulfilled(fulfilled.map(|(position, _)| 1 << position).sum())
    }

    fn of(mut self, list: &[Conditional]) -> impl Iterator<Item = &Conditional> {
        std::iter::from_fn(move || {
            let position = (self.0 != 0).then(|| self.0.trailing_zeros())?;
            self.0 &= self.0 - 1;
            list.get(position as usize)
        })
    }
}

impl<'a> Parameters<'a> {
    /// Returns the levels for a client with this vendor class identifier and this address. The
    /// address is 0.0.0.0 if it has none.
    // [H-38] The vendor class counts only if it is identical to a configured one.
    pub(crate) fn new(
        vendor_class: Option<&[u8]>,
        settings: &'a Settings,
        subnet: &'a Subnet,
        reservation: Option<&'a Reservation>,
        address: Ipv4Addr,
    ) -> Parameters<'a> {
        let vendor_class = vendor_class.and_then(|identifier| {
            let as_text = || settings.vendor_class(without_nul(identifier));
            settings.vendor_class(identifier).or_else(as_text)
        });
        let pool = subnet.pool_rules_of(address);
        let classes = ClassSet::default();
        Parameters {
            settings,
            subnet,
            reservation,
            host: None,
            classes,
            vendor_class,
            pool,
            is_ipxe: false,
            pool_conditionals: Fulfilled::default(),
            subnet_conditionals: Fulfilled::default(),
            given_names: None,
            inputs: None,
        }
    }

    /// Returns the levels for an address that no client has requested yet.
    pub(crate) fn for_unused(
        settings: &'a Settings,
        subnet: &'a Subnet,
        reserved: Option<Reserved<'a>>,
        address: Ipv4Addr,
    ) -> Parameters<'a> {
        let (reservation, host) = match reserved {
            Some(Reserved::Reservation(reservation)) => (Some(reservation), None),
            Some(Reserved::Host(host)) => (None, Some(host)),
            Some(Reserved::Reservation6(_)) | None => (None, None),
        };
        Parameters { host, ..Parameters::new(None, settings, subnet, reservation, address) }
    }

    /// Returns the levels for the client that sent this message, with its classes.
    pub(crate) fn for_request(
        request: &Request<'a>,
        settings: &'a Settings,
        subnet: &'a Subnet,
        reservation: Option<Reserved<'a>>,
        address: Ipv4Addr,
    ) -> Parameters<'a> {
        let vendor_class = request.message.vendor_class_identifier();
        let reservation = reservation.and_then(|reserved| match reserved {
            Reserved::Reservation(reservation) => Some(reservation),
            Reserved::Host(_) | Reserved::Reservation6(_) => None,
        });
        let parameters = Parameters::new(vendor_class, settings, subnet, reservation, address);
        let of_pool = parameters.pool.map(|pool| Fulfilled::by(request, &pool.conditionals));
        Parameters {
            host: request.host,
            classes: request.inputs.classes,
            is_ipxe: is_ipxe(request.message),
            pool_conditionals: of_pool.unwrap_or_default(),
            subnet_conditionals: Fulfilled::by(request, &subnet.conditionals),
            given_names: request.given_names,
            inputs: Some(request.inputs.for_reply(address)),
            ..parameters
        }
    }

    /// Returns the configured value of an option. `None` if the client must not get the option.
    pub(crate) fn configured(&self, code: OptionCode) -> Option<Cow<'a, [u8]>> {
        self.resolve(code, self.nearest(code)?)
    }

    fn resolve(&self, code: OptionCode, option: Nearest<'a>) -> Option<Cow<'a, [u8]>> {
        match option {
            Nearest { sending: Sending::Never, .. } => None,
            Nearest { computed: [], data, .. } => Some(data.into()),
            Nearest { computed: parts, data, .. } => {
                let vendor = (code == OptionCode::VI_VENDOR_SPECIFIC).then_some(VendorOption::V4);
                computed::option(data, parts, vendor, self.inputs.as_ref()?).map(Cow::Owned)
            }
        }
    }

    /// Returns the value at the nearest level that has the option.
    // [H-37] The order is: this client, its classes, its pool, its subnet, the whole cluster.
    fn nearest(&self, code: OptionCode) -> Option<Nearest<'a>> {
        let host_name = || {
            let name = self.host_name().filter(|_| code == OptionCode::HOST_NAME)?;
            Some(Nearest { data: name.as_bytes(), computed: &[], sending: Sending::Usual })
        };
        found_in(self.own_options(), code)
            .or_else(|| found_in(&self.host?.options, code))
            .or_else(host_name)
            .or_else(|| self.classes().find_map(|class| found_in(&class.options, code)))
            .or_else(|| found_in(&self.vendor_class?.options, code))
            .or_else(|| self.when_in_pool().find_map(|when| found_in(&when.options, code)))
            .or_else(|| found_in(&self.pool?.options, code))
            .or_else(|| self.when_in_subnet().find_map(|when| found_in(&when.options, code)))
            .or_else(|| found_in(&self.subnet.options, code))
            .or_else(|| found_in(&self.settings.options, code))
    }

    /// Returns the name that the operator gave to the client.
    pub(crate) fn host_name(&self) -> Option<&'a str> {
        let reserved = self.reservation.and_then(|reservation| reservation.host_name.as_deref());
        let of_host = || self.host.and_then(|host| host.host_name.as_deref());
        reserved.or_else(of_host).filter(|name| !name.is_empty())
    }

    fn own_options(&self) -> &'a [OptionValue] {
        self.reservation.map_or(&[], |reservation| &reservation.options)
    }

    /// Writes the configured value, or the netmask of the subnet for option 1.
    pub(crate) fn write(&self, writer: &mut MessageWriter<'_>, code: OptionCode) {
        if is_servers_own(code) {
            return;
        }
        // If the merged value does not fit, the nearest one alone still may.
        if code == OptionCode::VI_VENDOR_SPECIFIC
            && self.settings.merges_vendor_options
            && self.merged_vendor_option().is_some_and(|it| writer.option(code, &it).is_ok())
        {
            return;
        }
        match self.nearest(code) {
            Some(option) => {
                if let Some(value) = self.resolve(code, option) {
                    let _ = writer.option(code, &value);
                }
            }
            None if code == OptionCode::SUBNET_MASK => {
                let _ = writer.option_address(code, self.subnet.prefix.mask());
            }
            None => {}
        }
    }

    fn merged_vendor_option(&self) -> Option<Vec<u8>> {
        let all = self.nearer_options().chain(&self.settings.options);
        let values = all.filter(|it| it.code == OptionCode::VI_VENDOR_SPECIFIC.0).map(|option| {
            let host = self.host.filter(|it| it.options.iter().any(|it| std::ptr::eq(it, option)));
            let host_source = host.map(|host| &*host.options_source);
            let OptionValue { data, computed, merges, .. } = option;
            VendorValue { data, computed, merges: *merges, host_source }
        });
        vendor_options::merged(VendorOption::V4, values, self.inputs.as_ref())
    }

    /// Returns the options of all levels except that of the whole cluster, nearest first. A code
    /// may be repeated.
    pub(crate) fn nearer_options(&self) -> impl Iterator<Item = &'a OptionValue> + use<'a> {
        let of_host = self.host.map_or(&[][..], |host| &host.options);
        let for_vendor_class = self.vendor_class.map_or(&[][..], |class| &class.options);
        let of_pool = self.pool.map_or(&[][..], |rules| &rules.options);
        let for_classes = self.classes().flat_map(|class| &class.options);
        let of_pool = self.when_in_pool().flat_map(|when| &when.options).chain(of_pool);
        let of_subnet = self.when_in_subnet().flat_map(|when| &when.options);
        let further =
            for_vendor_class.iter().chain(of_pool).chain(of_subnet).chain(&self.subnet.options);
        self.own_options().iter().chain(of_host).chain(for_classes).chain(further)
    }

    /// Returns the lease times. T1 and T2 are shares of the granted time, and always those of the
    /// subnet.
    pub(crate) fn lease_times(&self) -> LeaseTimes {
        if let Some(seconds) = self.host.and_then(|host| host.lease_seconds) {
            let (default_seconds, min_seconds, max_seconds) = (seconds, seconds, seconds);
            return LeaseTimes { default_seconds, min_seconds, max_seconds, ..self.subnet.lease };
        }
        let of_pool = self.when_in_pool().map(|when| when.lease);
        let of_pool = of_pool.chain(self.pool.map(|rules| rules.lease));
        let of_subnet = self.when_in_subnet().map(|when| when.lease);
        let said = self.classes().map(|class| class.lease).chain(of_pool).chain(of_subnet);
        said.fold(LeaseTimeOverrides::default(), LeaseTimeOverrides::or).within(self.subnet.lease)
    }

    /// Returns siaddr. 0.0.0.0 if there is none.
    pub(crate) fn next_server(&self) -> Ipv4Addr {
        let boot = self.boot(Boot::NEXT_SERVER);
        let Some(value) = boot.computed(Boot::NEXT_SERVER) else { return boot.next_server };
        let result =
            self.inputs.and_then(|inputs| computed::checked(value, Shape::Fixed(4), 4, &inputs));
        let octets = result.and_then(|result| result.first_chunk::<4>().copied());
        octets.map_or(Ipv4Addr::UNSPECIFIED, Ipv4Addr::from)
    }

    /// Returns sname. Empty if there is none.
    pub(crate) fn server_name(&self) -> Cow<'a, [u8]> {
        let name =
            self.boot_text(Boot::SERVER_NAME, Boot::SERVER_NAME_LEN_MAX, |boot| &boot.server_name);
        name.unwrap_or_default()
    }

    /// Returns file. Empty if there is none.
    pub(crate) fn file(&self) -> Cow<'a, [u8]> {
        let text = |field, constant| self.boot_text(field, Boot::FILE_LEN_MAX, constant);
        // A script of any level comes first: with a nearer file, iPXE would load itself for ever.
        let script = if self.is_ipxe { text(Boot::SCRIPT, |boot| &boot.script) } else { None };
        script.or_else(|| text(Boot::FILE, |boot| &boot.file)).unwrap_or_default()
    }

    /// Returns a boot field, or `None` if it is not set. A value without a valid result is empty.
    fn boot_text(
        &self,
        field: u8,
        len_max: usize,
        constant: fn(&Boot) -> &str,
    ) -> Option<Cow<'a, [u8]>> {
        let boot = self.boot(field);
        let Some(value) = boot.computed(field) else {
            return Some(constant(boot).as_bytes()).filter(|text| !text.is_empty()).map(Cow::from);
        };
        let result =
            self.inputs.and_then(|inputs| computed::checked(value, Shape::Text, len_max, &inputs));
        Some(result.map(|result| result.to_vec()).unwrap_or_default().into())
    }

    /// Returns the boot settings of the nearest level that decides about this field.
    fn boot(&self, field: u8) -> &'a Boot {
        let decides = |boot: &&Boot| boot.decided() & field != 0;
        (self.reservation.map(|reservation| &reservation.boot).filter(decides))
            .or_else(|| self.host.map(|host| &host.boot).filter(decides))
            .or_else(|| self.classes().map(|class| &class.boot).find(decides))
            .or_else(|| self.when_in_pool().map(|when| &when.boot).find(decides))
            .or_else(|| self.pool.map(|pool| &pool.boot).filter(decides))
            .or_else(|| self.when_in_subnet().map(|when| &when.boot).find(decides))
            .unwrap_or(&self.subnet.boot)
    }

    fn when_in_pool(&self) -> impl Iterator<Item = &'a Conditional> + use<'a> {
        self.pool_conditionals.of(self.pool.map_or(&[], |pool| &pool.conditionals))
    }

    fn when_in_subnet(&self) -> impl Iterator<Item = &'a Conditional> + use<'a> {
        self.subnet_conditionals.of(&self.subnet.conditionals)
    }

    fn classes(&self) -> impl Iterator<Item = &'a Class> + use<'a> {
        self.classes.of(self.settings)
    }

    /// True if the reply must have option 108 (RFC 8925 section 3.3): the client requests it, and
    /// it is configured for this client or its subnet.
    pub(crate) fn prefers_ipv6(&self, message: &Message<'_>) -> bool {
        let code = OptionCode::IPV6_ONLY_PREFERRED;
        message.parameter_request_list().any(|asked| asked == code)
            && self.configured(code).is_some()
    }
}

/// True if the user class is that of iPXE, as plain text or in the form of RFC 3004.
fn is_ipxe(message: &Message<'_>) -> bool {
    matches!(message.option(OptionCode::USER_CLASS), Some(b"iPXE" | b"\x04iPXE"))
}

fn found_in(options: &[OptionValue], code: OptionCode) -> Option<Nearest<'_>> {
    let option = options.iter().find(|option| option.code == code.0)?;
    Some(Nearest { data: &option.data, computed: &option.computed, sending: option.sending })
}
