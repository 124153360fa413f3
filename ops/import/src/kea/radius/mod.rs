//! The hook `radius`, which becomes `[radius]`. Kea applies it to every subnet of its server.

mod services;
mod user_name;

use super::object::KeaObject;
use super::{Family, Importer, Output};
use crate::report::Weight::{self, Changed, Missing, Unneeded};
use crate::report::{FileLine, ImportReport};
use crate::v6::Network6;
use serde_json::{Value, json};
use services::Services;
use std::collections::BTreeSet;

const LIBRARY: &str = "libdhcp_radius";
/// A documentation address, for the required key `nas_address`.
const NAS_PLACEHOLDER: &str = "192.0.2.1";

const ACCESS_DIFFERENCES: [&str; 4] = [
    "Kea serves clients without authorization while no RADIUS server replies. Leasehold then \
     serves only known subscribers. To serve all clients, set `unreachable = \"all\"` in `[radius]`.",
    "Leasehold ignores Access replies without a Message-Authenticator. Before the cutover, check \
     that your RADIUS servers send it, and that every Leasehold server is their client. See \
     docs/operate/radius.md.",
    "Kea caches an answer until it restarts or drops the entry. Leasehold asks again after \
     `recheck` (one hour), and a rejection then ends the subscriber's leases. Session-Timeout, \
     which Kea ignores, limits the lease time.",
    "A client with a reservation in hosts.jsonl or network.toml is now served without asking \
     RADIUS. Remove the reservations of subscribers that RADIUS must be able to reject. An accepted \
     subscriber counts as a known client.",
];
const ACCOUNTING_DIFFERENCES: &str = "Accounting sessions get a new Acct-Session-Id, and those \
    that Kea started get no Stop: close them on the RADIUS server after the cutover. Records have \
    no NAS-Port. Interim-Updates are sent every `interim` (one hour), not at each renewal.";
const NO_NAS_ADDRESS: &str = "Kea sent its own address as NAS-IP-Address or NAS-IPv6-Address. All \
    Leasehold servers send the same one. Replace the placeholder in `nas_address` in `[radius]` \
    with the address that your RADIUS servers expect.";
const OTHER_SETTINGS: &str = "Both address families share `[radius]`, which has the value of the \
    DHCPv4 server for this key. The DHCPv6 server had another one. Check that it suits both.";
const RENAMED_CLASS: &str = "Both servers have this class, so the DHCPv6 class got the suffix \
    `-ipv6`. If Framed-Pool names it, merge the two into one [[class]] with `family = \"all\"`.";
const TIMERS: &str = "Leasehold retransmits a RADIUS request after 2, 6 and 14 seconds, also asks \
    the next server after 2 seconds, and prefers the servers that reply. This is not configurable.";
const RESELECTION: &str = "A RADIUS reply cannot select another subnet. Put the subnets in one \
    shared network. An address that is not on the client's link is ignored.";
const NAS_PORTS: &str = "NAS-Port is always the ID of the lowest subnet of the client's link. If \
    your RADIUS policy depends on it, adapt the policy or the subnet's `id`.";

/// The parameters that are not translated, with the value that needs no finding.
const UNTRANSLATED: &[(&str, &str, Weight, &str)] = &[
    ("retries", "", Changed, TIMERS),
    ("timeout", "", Changed, TIMERS),
    ("deadtime", "", Changed, TIMERS),
    ("reselect-subnet-address", "false", Missing, RESELECTION),
    ("reselect-subnet-pool", "false", Missing, RESELECTION),
    ("nas-ports", "[]", Missing, NAS_PORTS),
    ("realm", "\"\"", Missing, "No realm is added to user names. Add it on the RADIUS server."),
    ("dictionary", "", Unneeded, "Leasehold needs no RADIUS dictionary."),
    ("session-history", "", Unneeded, "Accounting sessions are stored with their leases."),
    ("thread-pool-size", "", Unneeded, "RADIUS requests need no threads of their own."),
];

/// The RADIUS settings of one Kea server.
pub(super) struct RadiusHook {
    place: FileLine,
    services: Services,
    user_name: String,
    has_canonical_macs: bool,
}

impl Importer<'_> {
    /// Reads the hook. The hook `flex_id` must have been read.
    pub(super) fn radius(&mut self, server: KeaObject<'_>, hook: KeaObject<'_>) {
        let Some(parameters) = hook.object("parameters") else { return };
        for (key, neutral, weight, advice) in UNTRANSLATED {
            match parameters.get(key) {
                Some(setting) if setting.node.shown() == *neutral => {
                    setting.items().for_each(|item| _ = item.read(Some));
                }
                Some(setting) => setting.report(self.report, *weight, advice),
                None => {}
            }
        }
        let services = Services::read(parameters, self.report);
        let user_name = self.radius_user_name(server, parameters);
        let has_canonical_macs = parameters.is_on("canonical-mac-address");
        let place = hook.place.clone();
        self.out.radius =
            services.map(|services| RadiusHook { place, services, user_name, has_canonical_macs });
    }
}

/// Adds `[radius]` to the DHCPv4 output, and turns it on in the subnets of each server that had it.
pub(super) fn join(
    out: &mut Output,
    mut ipv6: Option<&mut (Network6, Output)>,
    report: &mut ImportReport,
) {
    let hook4 = out.radius.take();
    let hook6 = ipv6.as_mut().and_then(|(_, beside)| beside.radius.take());
    let Some(first) = hook4.as_ref().or(hook6.as_ref()) else { return };
    out.network.subnets.iter_mut().for_each(|subnet| subnet.uses_radius = hook4.is_some());
    let mut keys = first.shared_keys();
    keys.extend(hook4.as_ref().map(|hook| hook.user_name_key(Family::V4)));
    if let Some((hook, (network6, _))) = hook6.as_ref().zip(ipv6) {
        network6.subnets.iter_mut().for_each(|subnet| subnet.uses_radius = true);
        keys.push(hook.user_name_key(Family::V6));
        hook.report_other_settings(first, report);
        report_renamed_classes(out, network6, report);
    }
    first.report_differences(report);
    out.network.radius = Some((first.place.clone(), keys));
}

impl RadiusHook {
    /// Returns the keys that apply to both families.
    fn shared_keys(&self) -> Vec<(&'static str, Value)> {
        let Services { access, accounting, secret, password, nas_address, nas_identifier } =
            &self.services;
        let nas_address = nas_address.map_or(NAS_PLACEHOLDER.to_owned(), |own| own.to_string());
        let mut keys = vec![
            ("servers", json!(if access.is_empty() { accounting } else { access })),
            ("secret", json!(secret)),
            ("nas_address", json!(nas_address)),
        ];
        keys.extend(access.is_empty().then_some(("access", json!(false))));
        keys.push(match accounting.is_empty() {
            true => ("accounting", json!(false)),
            false => ("accounting_servers", json!(accounting)),
        });
        keys.extend(password.iter().map(|password| ("password", json!(password))));
        keys.extend(nas_identifier.iter().map(|name| ("nas_identifier", json!(name))));
        keys.extend(self.has_canonical_macs.then(|| ("mac_format", json!("aa-bb-cc-dd-ee-ff"))));
        keys
    }

    fn user_name_key(&self, family: Family) -> (&'static str, Value) {
        (if family == Family::V4 { "user_name" } else { "user_name6" }, json!(self.user_name))
    }

    fn report_other_settings(&self, used: &RadiusHook, report: &mut ImportReport) {
        let (own, used) = (self.shared_keys(), used.shared_keys());
        let differing =
            own.iter().chain(&used).filter(|key| own.contains(key) != used.contains(key));
        for name in BTreeSet::from_iter(differing.map(|(name, _)| name)) {
            report.missing(&self.place, &format!("{LIBRARY}: {name}"), OTHER_SETTINGS);
        }
    }

    fn report_differences(&self, report: &mut ImportReport) {
        let Services { access, accounting, nas_address, .. } = &self.services;
        if nas_address.is_none() {
            report.missing(&self.place, LIBRARY, NO_NAS_ADDRESS);
        }
        if !access.is_empty() {
            ACCESS_DIFFERENCES.iter().for_each(|text| report.changed(&self.place, LIBRARY, *text));
        }
        if !accounting.is_empty() {
            report.changed(&self.place, LIBRARY, ACCOUNTING_DIFFERENCES);
        }
    }
}

/// Reports the DHCPv6 classes that Framed-Pool will no longer find by their names.
fn report_renamed_classes(out: &Output, network6: &Network6, report: &mut ImportReport) {
    let pools = out.network.subnets.iter().flat_map(|subnet| &subnet.pools);
    let defined = out.network.classes.iter().map(|class| &class.name);
    let mut names = BTreeSet::from_iter(defined.chain(pools.flat_map(|pool| &pool.classes)));
    let pools = network6.subnets.iter().flat_map(|subnet| &subnet.pools);
    let used = pools.flat_map(|pool| pool.classes.iter().map(|name| (name, &pool.place)));
    let defined = network6.classes.iter().map(|class| (&class.name, &class.place));
    for (name, place) in defined.chain(used).filter(|(name, _)| names.remove(name)) {
        report.missing(place, &format!("class {name}"), RENAMED_CLASS);
    }
}
