//! Hook libraries and their parameters.

use super::object::KeaObject;
use super::{Family, Importer, advice, audit};
use crate::prefix::Prefix;
use crate::report::ImportReport;
use crate::v6::parse_prefix;

/// The default of `reply-timeout`.
const PING_TIMEOUT: &str = "100ms";

impl Importer<'_> {
    pub(super) fn hooks(&mut self, server: KeaObject<'_>) {
        let mut radius = None;
        for hook in server.objects("hooks-libraries") {
            let parameters = hook.object("parameters");
            let network = &mut self.out.network;
            match (library_name(hook), self.family) {
                ("libdhcp_bootp", Family::V4) => {
                    network.parameters.set_client("bootp", "automatic")
                }
                ("libdhcp_ping_check", Family::V4) => {
                    network.parameters.set_client("ping_check", ping_timeout(parameters));
                }
                ("libdhcp_lease_query", _) => {
                    let prefixes =
                        parameters.iter().flat_map(|it| it.list("requesters", requestor));
                    network.requestors.extend(prefixes);
                }
                ("libdhcp_flex_id", _) => {
                    parameters.into_iter().for_each(|own| self.flex_id(server, own))
                }
                ("libdhcp_flex_option", _) => {
                    parameters.into_iter().for_each(|own| self.flex_option(own))
                }
                ("libdhcp_limits", _) => self.has_limits = true,
                ("libdhcp_radius", _) if radius.is_none() => radius = Some(hook),
                _ => report_library(hook, self.report),
            }
        }
        radius.into_iter().for_each(|hook| self.radius(server, hook));
    }
}

/// Reports a library that is not translated, and the parameters that its advice covers.
pub(super) fn report_library(hook: KeaObject<'_>, report: &mut ImportReport) {
    let rule = advice::hook(library_name(hook));
    hook.get("library").unwrap_or(hook.setting).report(report, rule.weight, rule.advice);
    let parameters = hook.object("parameters").into_iter().flat_map(KeaObject::settings);
    parameters.filter(|it| rule.covers(it.key)).for_each(|it| audit::apply(rule, it, report));
}

/// Returns the file name without its extension.
pub(super) fn library_name(hook: KeaObject<'_>) -> &str {
    let path = hook.text("library").unwrap_or_default();
    let file = path.rsplit_once('/').map_or(path, |(_, file)| file);
    file.split_once('.').map_or(file, |(name, _)| name)
}

fn ping_timeout(parameters: Option<KeaObject<'_>>) -> String {
    let Some(parameters) = parameters else { return PING_TIMEOUT.to_owned() };
    let timeout = parameters.read("reply-timeout", |millis| {
        Some(format!("{millis}ms")).filter(|it| ops_config::value::short_wait_millis(it).is_ok())
    });
    match parameters.parse("enable-ping-check") {
        Some(false) => "0s".to_owned(),
        _ => timeout.unwrap_or_else(|| PING_TIMEOUT.to_owned()),
    }
}

/// Converts an address or a prefix of either family to a prefix.
fn requestor(text: &str) -> Option<String> {
    let ipv4 = Prefix::parse(text).or_else(|| Prefix::parse(&format!("{text}/32")));
    let ipv6 = || parse_prefix(text).map(|it| format!("{}/{}", it.address, it.len));
    ipv4.map(|prefix| prefix.to_string()).or_else(ipv6)
}
