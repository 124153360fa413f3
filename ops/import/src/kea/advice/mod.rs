//! Advice for the keys and hook libraries that are not translated.

mod hooks;
mod keys;

use super::object::Setting;
use crate::report::Weight;

/// The verdict on some keys or hook libraries. Each list is a string of space-separated patterns,
/// in which a trailing `*` matches anything.
pub(super) struct Rule {
    names: &'static str,
    /// The keys of the objects in which the rule applies.
    parents: &'static str,
    /// The values for which it applies, in JSON notation.
    values: &'static str,
    /// The nested keys, at any depth, that share the verdict.
    nested: &'static str,
    pub(super) weight: Weight,
    pub(super) advice: &'static str,
}

const fn missing(names: &'static str, advice: &'static str) -> Rule {
    Rule { names, parents: "*", values: "*", nested: "*", weight: Weight::Missing, advice }
}

const fn changed(names: &'static str, advice: &'static str) -> Rule {
    Rule { weight: Weight::Changed, nested: "", ..missing(names, advice) }
}

const fn unneeded(names: &'static str, advice: &'static str) -> Rule {
    Rule { weight: Weight::Unneeded, ..changed(names, advice) }
}

impl Rule {
    const fn inside(self, parents: &'static str) -> Rule {
        Rule { parents, ..self }
    }

    const fn if_value(self, values: &'static str) -> Rule {
        Rule { values, ..self }
    }

    const fn covering(self, nested: &'static str) -> Rule {
        Rule { nested, ..self }
    }

    pub(super) fn covers(&self, key: &str) -> bool {
        matches(self.nested, key)
    }
}

fn matches(patterns: &str, text: &str) -> bool {
    patterns.split_ascii_whitespace().any(|pattern| match pattern.strip_suffix('*') {
        Some(start) => text.starts_with(start),
        None => text == pattern,
    })
}

/// Returns the first rule for a setting in the object with the key `parent`.
pub(super) fn key(parent: &str, setting: Setting<'_>) -> Option<&'static Rule> {
    keys::RULES.iter().find(|rule| {
        matches(rule.parents, parent)
            && matches(rule.names, setting.key)
            && matches(rule.values, &setting.node.shown())
    })
}

/// Returns the rule for a hook library, by its file name without the extension.
pub(super) fn hook(name: &str) -> &'static Rule {
    hooks::RULES.iter().find(|rule| matches(rule.names, name)).unwrap_or(&hooks::UNKNOWN)
}

const CONTROL_API: &str = "Tools that use Kea's control API need `[admin.kea]` with a `listen` \
    address and `version = \"3.2\"` in member.toml. They connect over HTTP, not a Unix socket, with \
    a token from `leasehold token new` as the password. Check that docs/reference/kea-api.md lists \
    the commands that they send.";
const METRICS: &str = "Metrics are available at `/metrics`.";
const LIMITS: &str = "To limit the number of leases, set `addresses`, `addresses6` or `prefixes` \
    in a [[class]]. To limit request rates, set `rates` in a subnet's `clients` section.";
const DDNS_TUNING: &str = "To compute DNS names from the request, set `name = { compute = … }` in \
    `[clients.dns]` (see docs/reference/values.md). To name one client, set `hostname` in hosts.jsonl.";
const RADIUS: &str = "Cached RADIUS attributes are not imported, and a client with a reservation is \
    served without asking RADIUS. Remove this host from hosts.jsonl if RADIUS should decide.";
const HISTORY: &str = "Leasehold writes no forensic log. `leasehold lease history` shows which \
    client held an address, in all subnets. Set `keep` in `[history]` to the retention period \
    that you need; the default is 7 days.";
