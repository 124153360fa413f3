//! Reports the elements and columns that the importer has not read, unless their value is harmless.

use super::element::Element;
use crate::report::ImportReport;
use crate::report::Weight::{self, Changed, Missing};

/// The advice for all settings of DNS updates.
pub(super) const DNS: &str = "DNS updates are not imported. Domain-joined computers register their \
    own names. For other clients, add a [[dns.zone]] for each zone; for secure updates, give it a \
    [[dns.key]] with `algorithm = \"gss-tsig\"` and the account that Windows DHCP used. Set the \
    domain as `name_suffix`. Records in such zones are refreshed daily, so scavenging can stay \
    enabled. Names that Windows DHCP registered are reported as conflicts: to take them over, set \
    `take_over = \"unowned\"` in the forward zone until every client has renewed. Meanwhile, clients \
    can also take over manually created names that the account may change. See \
    docs/operate/active-directory.md.";
const IPV6: &str = "DHCPv6 settings are not imported from Windows. Add a [[subnet6]] for each \
    scope, or for each link whose clients request only options.";
const DELAY: &str = "Leasehold does not delay offers. If the delay favored the other server of a \
    split scope, import the exports of both servers together.";
const NAP: &str = "Network Access Protection is not supported, so clients are served without a \
    health check. To restrict access, use 802.1X or `known_only`.";
const BOOTP_ONLY: &str = "Windows served only BOOTP clients here. Leasehold also serves DHCP \
    clients. To exclude them, add a [[class]] with `ignore = true`.";
const BOOTP_LIMIT: &str = "The number of BOOTP clients is not limited. To limit it, give them a \
    pool of their own, with a [[class]] that matches `not exists message-type`.";
const UNKNOWN: &str = "The importer does not recognize this setting or its value. If it affects \
    clients, look for an equivalent in docs/reference/configuration.md.";

/// The values that never change a reply, by the list of their object.
const DESCRIPTIVE: [(&str, &str); 7] = [
    ("dhcpserver", "majorversion minorversion"),
    ("ipv4", "npsunreachableaction"),
    ("classes", "type vendorid"),
    ("optiondefinitions", "name multivalued defaultvalue"),
    ("optionvalues", "name"),
    ("scopes", "napprofile"),
    (
        "leases",
        "scopeid clienttype dnsregistration dnsrr napcapable napstatus probationends policyname \
         serverip",
    ),
];
/// The same for all objects.
const METADATA: &str = "description pscomputername psshowcomputername runspaceid cimclass \
    ciminstanceproperties cimsystemproperties";

/// Reports all that is unread in an object of a list.
pub(super) fn report(object: &Element, list: &str, report: &mut ImportReport) {
    for part in &object.children {
        if part.is_read.get() {
            for item in &part.children {
                match item.is_read.get() {
                    true => self::report(item, &part.name, report),
                    false => report_one(item, &part.name, report),
                }
            }
        } else {
            report_one(part, list, report);
        }
    }
}

/// Reports one unread value.
pub(super) fn report_one(part: &Element, list: &str, report: &mut ImportReport) {
    if let Some((weight, advice)) = verdict(part, list) {
        report.add(weight, &part.place, &format!("{} {}", part.name, part.text), advice);
    }
}

fn verdict(part: &Element, list: &str) -> Option<(Weight, &'static str)> {
    let is_in = |names: &str| names.split(' ').any(|name| name == part.name);
    let value = part.text.trim().to_ascii_lowercase();
    if part.children.is_empty()
        && (value.is_empty()
            || DESCRIPTIVE.iter().any(|it| it.0 == list && is_in(it.1))
            || is_in(METADATA))
    {
        return None;
    }
    match (list, &part.name[..], &value[..]) {
        ("ipv4" | "scopes", "activatepolicies", "true" | "false")
        | ("ipv4" | "scopes", "napenabled" | "napenable", "false")
        | ("scopes", "state", "active")
        | ("scopes", "delay", "0")
        | ("scopes", "maxbootpclients", "4294967295")
        | ("scopes" | "reservations", "type", "dhcp" | "both")
        | ("policies", "enabled", "true")
        | ("policies", "condition", "or")
        | ("filters", "allow" | "deny", "false") => None,
        ("dhcpserver", "ipv6", _) => {
            part.list("scopes").chain(part.list("optionvalues")).next().map(|_| (Missing, IPV6))
        }
        (_, "napenabled" | "napenable", "true") => Some((Missing, NAP)),
        ("scopes", "delay", _) => Some((Changed, DELAY)),
        ("scopes", "maxbootpclients", _) => Some((Changed, BOOTP_LIMIT)),
        ("scopes" | "reservations", "type", "bootp") => Some((Changed, BOOTP_ONLY)),
        (_, "dnssuffix" | "dnssettings", _) => Some((Changed, DNS)),
        _ => Some((Missing, UNKNOWN)),
    }
}
