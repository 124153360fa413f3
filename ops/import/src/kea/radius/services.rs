//! The servers and attributes of the services `access` and `accounting`.

use crate::kea::object::KeaObject;
use crate::report::ImportReport;
use crate::report::Weight::{Changed, Missing, Unneeded};
use ops_config::limits::{RADIUS_ATTRIBUTE_LEN_MAX, RADIUS_SECRET_LEN_MAX, RADIUS_SERVERS_MAX};
use std::net::{IpAddr, SocketAddr};
use std::num::NonZeroU16;

const NO_ACCESS: &str = "No access server could be imported, so ALL CLIENTS ARE SERVED WITHOUT \
    AUTHORIZATION. Configure `[radius]` before the cutover; see docs/operate/radius.md.";
const NO_ACCOUNTING: &str = "No accounting server could be imported, so no accounting records are \
    sent. Configure `[radius]` before the cutover; see docs/operate/radius.md.";
const ONLY_UDP: &str = "RADIUS works only over UDP, so the hook was not imported, and ALL CLIENTS \
    ARE SERVED WITHOUT AUTHORIZATION. Configure `[radius]` before the cutover.";
const OTHER_SECRET: &str = "All RADIUS servers must have the same secret for Leasehold. `[radius]` \
    has the secret of the first one. Configure it on this server too.";
const OTHER_ATTRIBUTE: &str = "This attribute is not sent. Only a constant User-Password, \
    NAS-Identifier and NAS address can be set; docs/reference/radius.md lists the other attributes. \
    If your RADIUS policy depends on it, adapt the policy.";
const NO_PASSWORD: &str = "Leasehold sends the user name as User-Password, which differs from \
    Kea's requests. If your RADIUS servers check the password, set `password` in `[radius]`.";
const BIND_ADDRESS: &str = "Each server sends RADIUS requests from the address that its routing \
    table selects. Add these addresses to the clients of your RADIUS servers.";

#[derive(Default)]
pub(super) struct Services {
    pub(super) access: Vec<SocketAddr>,
    pub(super) accounting: Vec<SocketAddr>,
    pub(super) secret: Option<String>,
    pub(super) password: Option<String>,
    pub(super) nas_address: Option<IpAddr>,
    pub(super) nas_identifier: Option<String>,
}

impl Services {
    /// Returns `None` if there is no usable server.
    pub(super) fn read(parameters: KeaObject<'_>, report: &mut ImportReport) -> Option<Services> {
        if parameters.text("protocol").is_some_and(|protocol| protocol != "UDP") {
            let keys = ["protocol", "common-tls", "access", "accounting"];
            for setting in keys.into_iter().filter_map(|key| parameters.get(key)) {
                setting.report(report, Missing, ONLY_UDP);
            }
            return None;
        }
        let mut services = Services::default();
        if let Some(access) = parameters.object("access") {
            services.access = services.read_service(access, 1812, NO_ACCESS, report);
            if services.password.is_none() && !services.access.is_empty() {
                report.changed(access.place, "no constant User-Password", NO_PASSWORD);
            }
        }
        if let Some(accounting) = parameters.object("accounting") {
            services.accounting = services.read_service(accounting, 1813, NO_ACCOUNTING, report);
        }
        if let Some(address) = parameters.text("bindaddr").filter(|address| *address != "*") {
            services.nas_address = services.nas_address.or(address.parse().ok());
            parameters.get("bindaddr")?.report(report, Changed, BIND_ADDRESS);
        }
        services.secret.is_some().then_some(services)
    }

    /// Returns the servers. `if_lost` is the advice if there are some, but none is usable.
    fn read_service(
        &mut self,
        service: KeaObject<'_>,
        default_port: u16,
        if_lost: &str,
        report: &mut ImportReport,
    ) -> Vec<SocketAddr> {
        let mut addresses = Vec::new();
        for server in service.objects("servers") {
            let shown = format!("RADIUS server {}", server.text("name").unwrap_or_default());
            let Some((address, secret)) = usable_server(server, default_port) else {
                let advice = format!(
                    "A RADIUS server needs an IP address instead of a name, a valid port, and a \
                     secret of at most {RADIUS_SECRET_LEN_MAX} bytes. Correct it, and import again."
                );
                server.skip(report, Missing, &shown, &advice);
                continue;
            };
            if addresses.contains(&address) {
                server.skip(report, Unneeded, &shown, "This server is listed twice.");
            } else if addresses.len() == RADIUS_SERVERS_MAX {
                let advice =
                    format!("A RADIUS service can have only {RADIUS_SERVERS_MAX} servers.");
                server.skip(report, Missing, &shown, &advice);
            } else {
                addresses.push(address);
                if !set_once(&mut self.secret, secret.to_owned()) {
                    report.missing(server.place, &shown, OTHER_SECRET);
                }
            }
        }
        if addresses.is_empty() && service.items("servers").next().is_some() {
            report.missing(service.place, &service.setting.shown(), if_lost);
        }
        for attribute in service.objects("attributes") {
            let name = attribute.text("name").or(attribute.text("type")).unwrap_or_default();
            if self.read_attribute(name, attribute).is_none() {
                // The value may be a password, so it is not shown.
                attribute.skip(report, Missing, &format!("attribute {name}"), OTHER_ATTRIBUTE);
            }
        }
        report_untranslated(service, report);
        addresses
    }

    /// Returns `None` if the attribute is not carried over. `name` can be its number.
    fn read_attribute(&mut self, name: &str, attribute: KeaObject<'_>) -> Option<()> {
        let is_constant = attribute.text("expr").or(attribute.text("raw")).is_none();
        let data = attribute.text("data").filter(|_| is_constant)?;
        let text = |len_max| (data.len() <= len_max).then(|| data.to_owned());
        let is_set = match &name.to_ascii_lowercase()[..] {
            "user-password" | "password" | "2" => {
                set_once(&mut self.password, text(RADIUS_SECRET_LEN_MAX)?)
            }
            "nas-identifier" | "32" => {
                set_once(&mut self.nas_identifier, text(RADIUS_ATTRIBUTE_LEN_MAX)?)
            }
            "nas-ip-address" | "4" | "nas-ipv6-address" | "95" => {
                set_once(&mut self.nas_address, data.parse().ok()?)
            }
            _ => false,
        };
        is_set.then_some(())
    }
}

/// Returns false if the slot already has another value.
fn set_once<T: Clone + PartialEq>(slot: &mut Option<T>, value: T) -> bool {
    *slot.get_or_insert_with(|| value.clone()) == value
}

fn usable_server(server: KeaObject<'_>, default_port: u16) -> Option<(SocketAddr, &str)> {
    let ip =
        server.parse("name").filter(|ip: &IpAddr| !ip.is_unspecified() && !ip.is_multicast())?;
    let port = match server.get("port") {
        Some(port) => port.parse::<NonZeroU16>()?.get(),
        None => default_port,
    };
    let secret = server.text("secret").filter(|secret| secret.len() <= RADIUS_SECRET_LEN_MAX)?;
    Some((SocketAddr::new(ip, port), secret))
}

fn report_untranslated(service: KeaObject<'_>, report: &mut ImportReport) {
    for (key, weight, advice) in [
        ("max-pending-requests", Changed, "Each server has at most 64 Access-Requests in flight."),
        ("idle-timer-interval", Changed, "Leasehold sends no Status-Server requests."),
        ("peer-updates", Unneeded, "The leader sends the accounting records of all servers."),
    ] {
        service.get(key).into_iter().for_each(|setting| setting.report(report, weight, advice));
    }
}
