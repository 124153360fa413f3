//! Keys that every level of Kea's configuration can have.

use super::Importer;
use super::object::KeaObject;
use crate::parameters::{Boot, LeasePart, LeaseTimes, Parameters};
use std::net::Ipv4Addr;

/// The lease time if the configuration has none, in seconds.
pub(super) const VALID_SECONDS: u32 = 7200;

/// The settings of a level, and the lease times for inner levels.
#[derive(Clone, Default)]
pub(super) struct Inherited {
    pub(super) parameters: Parameters,
    boot: Boot,
    valid: Option<u32>,
    min: Option<u32>,
    max: Option<u32>,
    /// True if the reservations outside of subnets count.
    pub(super) uses_global_hosts: bool,
    /// True if the reservations of a subnet do not count.
    pub(super) ignores_own_hosts: bool,
}

/// The kind of an object.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Level {
    Global,
    /// A network, a subnet or a pool.
    Link,
    Class,
}

impl Importer<'_> {
    /// Returns the operator's comment about an object.
    pub(super) fn comment(&mut self, section: &mut KeaObject<'_>) -> Option<String> {
        let own = section.text("comment").map(str::to_owned);
        let Some(context) = section.take("user-context") else { return own };
        let mut inner = KeaObject::new(context, &mut self.report)?;
        let comment = inner.text("comment").map(str::to_owned);
        if !inner.is_empty() {
            let advice = "Only comments are carried over from `user-context`.";
            self.report.unneeded(&context.place, "\"user-context\"", advice);
        }
        own.or(comment)
    }

    /// Reads the keys of a level from its object.
    pub(super) fn parameters(
        &mut self,
        section: &mut KeaObject<'_>,
        outer: &Inherited,
        level: Level,
    ) -> Inherited {
        let is_global = level == Level::Global;
        if !is_global && let Some(comment) = self.comment(section) {
            self.network.comments.insert(section.place.clone(), comment);
        }
        let mut parameters = Parameters {
            boot: boot(section, level == Level::Link, &outer.boot),
            ..Parameters::default()
        };
        let own = [
            section.number("valid-lifetime"),
            section.number("min-valid-lifetime"),
            section.number("max-valid-lifetime"),
        ];
        let (valid, min, max) =
            (own[0].or(outer.valid), own[1].or(outer.min), own[2].or(outer.max));
        if is_global || own.iter().any(Option::is_some) {
            // Without limits, every client gets the same time.
            let default = valid.unwrap_or(VALID_SECONDS);
            parameters.lease.default = Some(default);
            parameters.lease.min = min.or(Some(default));
            parameters.lease.max = max.or(Some(default));
        }
        lease_parts(section, &mut parameters.lease, false);
        parameters.lease.quarantine = section.number("decline-probation-period");
        parameters.options = self.options(section);
        client_rules(section, &mut parameters);
        let (uses_global_hosts, has_own) = reservation_modes(section);
        self.conflict_rules(section, is_global);
        Inherited {
            boot: parameters.boot.within(&outer.boot),
            parameters,
            valid,
            min,
            max,
            uses_global_hosts: uses_global_hosts.unwrap_or(outer.uses_global_hosts),
            ignores_own_hosts: has_own.map_or(outer.ignores_own_hosts, |has_own| !has_own),
        }
    }

    /// Reads when names in DNS are written and replaced. Here that is the same for all subnets.
    pub(super) fn conflict_rules(&mut self, section: &mut KeaObject<'_>, is_global: bool) {
        let mode =
            section.text("ddns-conflict-resolution-mode").filter(|it| *it != "check-with-dhcid");
        let is_off = section.boolean("ddns-use-conflict-resolution") == Some(false);
        if is_global && (is_off || mode.is_some_and(|mode| mode.starts_with("no-check"))) {
            self.network.dns.take_over = Some("all");
        } else if is_off || mode.is_some() {
            let advice = "DNS name conflict handling is configured per zone. By default, a client \
                cannot take over an existing DNS name. To allow takeovers, set `take_over` in the \
                relevant [[dns.zone]].";
            self.report.changed(&section.place, "DNS conflict resolution", advice);
        }
        self.network.dns.updates_on_renew |= section.boolean("ddns-update-on-renew") == Some(true);
    }
}

/// Reads whether the global reservations count, and whether those of subnets do.
pub(super) fn reservation_modes(section: &mut KeaObject<'_>) -> (Option<bool>, Option<bool>) {
    let mode = section.text("reservation-mode");
    let uses_global_hosts =
        section.boolean("reservations-global").or(mode.map(|it| it == "global"));
    let has_own = mode.map(|mode| !matches!(mode, "global" | "disabled" | "off"));
    let has_own = section.boolean("reservations-in-subnet").or(has_own);
    (uses_global_hosts, has_own)
}

/// Returns the fields of the header. With `may_empty`, an empty value empties that of `outer`.
pub(super) fn boot(section: &mut KeaObject<'_>, may_empty: bool, outer: &Boot) -> Boot {
    let address = section.text("next-server").and_then(|text| text.parse::<Ipv4Addr>().ok());
    let mut text = |key, outer: &Option<String>| {
        let text = section.take(key)?.text()?;
        (!text.is_empty() || may_empty && outer.is_some()).then(|| text.to_owned())
    };
    Boot {
        next_server: address
            .filter(|it| !it.is_unspecified() || may_empty && outer.next_server.is_some()),
        server_name: text("server-hostname", &outer.server_name),
        file: text("boot-file-name", &outer.file),
        script: None,
    }
}

/// Reads T1 and T2. `calculates` is the default of `calculate-tee-times`.
pub(super) fn lease_parts(section: &mut KeaObject<'_>, lease: &mut LeaseTimes, calculates: bool) {
    let calculates = section.boolean("calculate-tee-times").unwrap_or(calculates);
    let mut fraction = |key| {
        let given: Option<f64> = section.text(key).and_then(|text| text.parse().ok());
        given.filter(|part| calculates && *part > 0.0 && *part < 1.0).map(LeasePart::Fraction)
    };
    let (renew, rebind) = (fraction("t1-percent"), fraction("t2-percent"));
    let mut timer =
        |key| section.number(key).filter(|seconds| *seconds > 0).map(LeasePart::Seconds);
    lease.renew = timer("renew-timer").or(renew);
    lease.rebind = timer("rebind-timer").or(rebind);
}

fn client_rules(section: &mut KeaObject<'_>, parameters: &mut Parameters) {
    if let Some(given) = section.boolean("authoritative") {
        parameters.set_client("authoritative", if given { "link" } else { "no" });
    }
    if let Some(given) = section.boolean("match-client-id") {
        parameters.set_client("ignore_client_id", !given);
    }
    dns_rules(section, parameters);
}

pub(super) fn dns_rules(section: &mut KeaObject<'_>, parameters: &mut Parameters) {
    name_rules(section, "ddns-", parameters);
    if let Some(given) = section.boolean("ddns-send-updates") {
        parameters.set_dns("updates", given);
    }
    let percent = section.text("ddns-ttl-percent").and_then(|text| text.parse::<f64>().ok());
    if let Some(fraction) = percent {
        parameters.set_dns("ttl", fraction);
    }
}

/// Reads the rules for names of clients. In old configurations they are in `dhcp-ddns`, without a
/// prefix.
pub(super) fn name_rules(section: &mut KeaObject<'_>, prefix: &str, parameters: &mut Parameters) {
    let key = |name: &str| format!("{prefix}{name}");
    if let Some(suffix) = section.text(&key("qualifying-suffix")) {
        parameters.set_client("name_suffix", suffix.trim_end_matches('.'));
    }
    if let Some(given) = section.boolean(&key("override-no-update")) {
        parameters.set_dns("client_refuses", !given);
    }
    if let Some(given) = section.boolean(&key("override-client-update")) {
        parameters.set_dns("client_updates", !given);
    }
    // A key with another value is not read, so it is reported.
    let replacement = "hostname-char-replacement";
    if let Some(given @ ("" | "-")) = section.peek(replacement) {
        section.take(replacement);
        parameters.set_dns("replacement", given);
    }
    let generated = section.text(&key("generated-prefix")).unwrap_or("myhost");
    // With other values, the names of clients stay, or none are generated.
    if let Some("always" | "when-not-present") = section.text(&key("replace-client-name")) {
        parameters.set_dns("generated", format!("{generated}-"));
    }
}
