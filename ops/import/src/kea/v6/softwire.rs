//! MAP-E, MAP-T and Lightweight 4over6 (RFC 7598). Kea has an entry of `option-data` for a container
//! and for each option in it, and joins only those of the same list.

use crate::kea::object::KeaObject;
use crate::kea::options::{sending, split};
use crate::options::Sending;
use crate::report::{FileLine, ImportReport};
use crate::v6::options::Options6;
use crate::v6::parse_prefix;
use server_wire::v6::{Format, OptionCode};
use std::net::Ipv4Addr;

const CONTAINERS: [(OptionCode, Format); 3] = [
    (OptionCode::S46_CONT_MAPE, Format::MapE),
    (OptionCode::S46_CONT_MAPT, Format::MapT),
    (OptionCode::S46_CONT_LW, Format::Lightweight),
];
/// Kea's names and the codes of the options inside.
const PARTS: [(&str, &str); 5] = [
    ("s46-rule", "89"),
    ("s46-br", "90"),
    ("s46-dmr", "91"),
    ("s46-v4v6bind", "92"),
    ("s46-portparams", "93"),
];

/// The entries of one `option-data`.
#[derive(Default)]
pub(super) struct Softwire {
    containers: Vec<((OptionCode, Format), Sending, FileLine)>,
    parts: Vec<Part>,
}

struct Part {
    name: &'static str,
    /// The name of the option around it.
    outer: String,
    /// Its text in network.toml. `None` if it cannot be read.
    text: Option<String>,
    place: FileLine,
    is_used: bool,
}

impl Softwire {
    /// Keeps a container without data, or an option inside one. Returns false for all others.
    pub(super) fn take(&mut self, option: &mut KeaObject<'_>) -> bool {
        let [space, name, code, data] =
            ["space", "name", "code", "data"].map(|key| option.peek(key).unwrap_or_default());
        let place = option.place.clone();
        if let Some(outer) = space.strip_suffix("-options").filter(|it| it.starts_with("s46-"))
            && let Some((name, _)) = PARTS.into_iter().find(|it| it.0 == name || it.1 == code)
        {
            let (outer, text) = (outer.to_owned(), text(name, data));
            self.parts.push(Part { name, outer, text, place, is_used: false });
            return true;
        }
        let code = code.parse().ok().map(OptionCode).or(OptionCode::by_name(name));
        let container = CONTAINERS.into_iter().find(|(known, _)| Some(*known) == code);
        let container = container.filter(|_| matches!(space, "" | "dhcp6") && data.is_empty());
        self.containers.extend(container.map(|it| (it, sending(option), place)));
        container.is_some()
    }

    /// Sets the containers, and reports the options that belong to none.
    pub(super) fn finish(mut self, options: &mut Options6, report: &mut ImportReport) {
        const INCOMPLETE: &str = "A sub-option of this option is invalid, or is not in the same \
            `option-data` list. Set the option's complete value in `options6` (see \
            docs/reference/options.md).";
        for ((code, format), sending, place) in std::mem::take(&mut self.containers) {
            let octets = self.inside(&code.to_string()).and_then(|texts| {
                format.parse_text(&Vec::from_iter(texts.iter().map(String::as_str))).ok()
            });
            let set = match octets.or((sending == Sending::Never).then(Vec::new)) {
                Some(octets) => options.set(None, code.0, octets, sending),
                None => Err(INCOMPLETE.to_owned()),
            };
            if let Err(advice) = set {
                report.missing(&place, &format!("option {code}"), advice);
            }
        }
        for part in self.parts.iter().filter(|part| !part.is_used) {
            let advice = "This sub-option was not imported, because its parent option is not in \
                the same `option-data` list. If clients need it, set the parent option's \
                complete value in `options6` (see docs/reference/options.md).";
            report.missing(&part.place, &format!("option {}", part.name), advice);
        }
    }

    /// Returns the texts of a container's options. All its rules share their port parameters.
    fn inside(&mut self, container: &str) -> Option<Vec<String>> {
        let parts = self.claim(container);
        let with_ports = |(name, text): (&str, Option<String>)| match self.claim(name).first() {
            Some((_, ports)) => Some(format!("{} {}", text?, ports.as_ref()?)),
            None => text,
        };
        parts.into_iter().map(with_ports).collect()
    }

    /// Returns the names and texts of the options directly inside one, which are then used.
    fn claim(&mut self, outer: &str) -> Vec<(&'static str, Option<String>)> {
        let parts = self.parts.iter_mut().filter(|part| part.outer == outer);
        let claimed = parts.map(|part| {
            part.is_used = true;
            (part.name, part.text.clone())
        });
        claimed.collect()
    }
}

/// Converts Kea's values. Clients ignore the bits after the length of a prefix, so these are cleared.
fn text(name: &str, data: &str) -> Option<String> {
    Some(match (name, &split(data)[..]) {
        ("s46-rule", [flags, ea_bits, length, ipv4, ipv6]) => {
            let host_bits = u32::MAX.checked_shr(length.parse().ok()?).unwrap_or(0);
            let ipv4 = ipv4.parse::<Ipv4Addr>().ok()? & Ipv4Addr::from(!host_bits);
            let forwarding = if flags.parse::<u8>().ok()? & 1 == 0 { "" } else { " forwarding" };
            format!("rule {} {ipv4}/{length} {ea_bits}{forwarding}", prefix(ipv6)?)
        }
        ("s46-br", [address]) => format!("br {address}"),
        ("s46-dmr", [ipv6]) => format!("dmr {}", prefix(ipv6)?),
        ("s46-v4v6bind", [ipv4, ipv6]) => format!("bind {} {ipv4}", prefix(ipv6)?),
        ("s46-portparams", [offset, set]) => format!("ports {offset} {set}"),
        _ => return None,
    })
}

fn prefix(text: &str) -> Option<String> {
    parse_prefix(text).map(|prefix| format!("{}/{}", prefix.address, prefix.len))
}
