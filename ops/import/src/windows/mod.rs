//! Imports the file of `Export-DhcpServer`, and the tables of the PowerShell commands of a Windows
//! server. All rules here follow Microsoft's documentation: no such server was run.
//!
//! [`xml`] and [`tables`] make the same [`element::Element`]s.

mod conditions;
mod element;
mod leases;
mod options;
mod scopes;
mod tables;
#[cfg(test)]
mod tests;
mod xml;

use crate::condition::Condition;
use crate::generated_classes::GeneratedClasses;
use crate::hosts::Host;
use crate::leases::Leases;
use crate::network::{Class, Network};
use crate::report::{FileLine, ImportReport};
use crate::sources::Sources;
use crate::{Import, ImportError};
use conditions::ClassData;
use element::Element;
use leases::LeaseReader;
use ops_tables::Times;
use std::collections::BTreeMap;
use std::io::Read;

/// See [`crate::windows`].
pub(crate) fn import(
    configs: &[String],
    lease_files: &[String],
    sources: &mut dyn Sources,
    (now, times): (i64, &Times),
) -> Result<Import, ImportError> {
    let (mut report, mut leases, mut rows) =
        (ImportReport::default(), Leases::default(), Vec::new());
    let file = configs.first().map_or("", String::as_str).into();
    let mut server = Element::new("ipv4", &FileLine { file, line: 1 });
    for (position, file) in configs.iter().chain(lease_files).enumerate() {
        let is_config = position < configs.len();
        let text = text(file, sources)?;
        let mut reader = LeaseReader::new(times.clone(), now);
        if text.trim_start().starts_with('<') {
            let (own, has_ipv6) = xml::read(file, &text, |lease, done| {
                sources.show_progress(done);
                reader.add(lease, &mut report);
            })?;
            if has_ipv6 && is_config {
                report.missing(
                    &own.place,
                    "IPv6",
                    "DHCPv6 settings are not imported from Windows. Add a [[subnet6]] for each \
                     scope.",
                );
            }
            server.children.extend(own.children.into_iter().filter(|_| is_config));
        } else {
            tables::read(file, &text, |row| match row.name == "leases" {
                true => reader.add(row, &mut report),
                false => rows.push(row),
            })?;
        }
        leases.join(reader.finish(&mut report));
    }
    tables::insert(&mut server, rows, &mut report);
    let types = server.list("optiondefinitions").filter_map(|option| {
        let key = (option.value("vendorclass").to_owned(), option.value("optionid").parse().ok()?);
        Some((key, option.value("type").to_owned()))
    });
    let mut importer = Importer {
        sources,
        report,
        network: Network::default(),
        generated: GeneratedClasses::default(),
        hosts: Vec::new(),
        classes: ClassData::new(&server),
        types: types.collect(),
    };
    importer.server(&server);
    let Importer { network, generated, hosts, report, .. } = importer;
    Ok(network.into_import(generated, hosts, (leases, now), report))
}

/// Returns the text of a file in any encoding that Windows writes.
fn text(file: &str, sources: &mut dyn Sources) -> Result<String, ImportError> {
    let unreadable = |source| ImportError::Unreadable { file: file.to_owned(), source };
    let stored = sources.read(file).map_err(unreadable)?;
    let mut octets = Vec::new();
    let decoded = ops_tables::decoded(&stored[..]).and_then(|mut it| it.read_to_end(&mut octets));
    decoded.map_err(unreadable)?;
    Ok(String::from_utf8(octets)
        .unwrap_or_else(|it| ops_tables::text_of(it.as_bytes()).into_owned()))
}

struct Importer<'s> {
    sources: &'s mut dyn Sources,
    report: ImportReport,
    network: Network,
    generated: GeneratedClasses,
    hosts: Vec<Host>,
    classes: ClassData,
    /// The names of the types of options, by vendor class and code.
    types: BTreeMap<(String, u8), String>,
}

impl Importer<'_> {
    fn server(&mut self, server: &Element) {
        let (values, _) = self.with_policies(server);
        let mut global = self.parameters(&[&values], &server.place);
        global.set_client("authoritative", "link");
        global.set_client("bootp", "reserved");
        if server.value("conflictdetectionattempts").parse::<u32>().is_ok_and(|count| count > 0) {
            global.set_client("ping_check", "1s");
        }
        self.network.parameters = global;
        self.network.serve_like_others(&[]);
        self.filters(server);
        for scope in server.list("scopes") {
            let shown = format!("scope {}", scope.value("scopeid"));
            if scope.is("state", "inactive") {
                let advice =
                    "This scope is not active, so the scope and its reservations were left out.";
                self.report.changed(&scope.place, &shown, advice);
            } else if let Err(reason) = self.scope(scope, &values) {
                self.report.missing(
                    &scope.place,
                    &shown,
                    format!("This scope was left out: {reason}."),
                );
            }
        }
        self.reservations(server, None, &[&values]);
        for partner in server.list("failovers") {
            let advice = "Failover relationships are not needed, because all leases are \
                replicated to every server.";
            self.report.unneeded(
                &partner.place,
                &format!("failover {}", partner.value("name")),
                advice,
            );
        }
        let advice = "Windows uses Kerberos (GSS-TSIG) for DNS updates, which Leasehold does not \
            support. Domain-joined computers register their own DNS names. For other clients, see \
            docs/operate/dns.md.";
        self.report.changed(&server.place, "client DNS names", advice);
    }

    /// Makes classes of the lists of hardware addresses. The list `Deny` counts first.
    fn filters(&mut self, server: &Element) {
        let mut lists: BTreeMap<&str, Vec<Condition>> = BTreeMap::new();
        for list in ["allow", "deny"] {
            let is_on = server.named("filters").any(|filters| filters.is(list, "true"));
            lists.extend(is_on.then_some((list, Vec::new())));
        }
        for filter in server.list("filters").filter(|filter| !filter.children.is_empty()) {
            let text = filter.value("macaddress");
            let list = lists.get_mut(&filter.value("list").to_ascii_lowercase()[..]);
            match (list, self.classes.clients("macaddress", text)) {
                (Some(list), Ok(clients)) => list.push(clients),
                (_, Err(reason)) => self.report.missing(&filter.place, text, format!("{reason}.")),
                // The row of a table has the name of its list.
                (None, _) if filter.name == "filters" => {
                    let advice = "A CSV export does not show whether this filter list is \
                        enabled. Import the XML file created by `Export-DhcpServer` instead.";
                    self.report.missing(&filter.place, text, advice);
                }
                (None, _) => {
                    self.report.unneeded(&filter.place, text, "This filter list is disabled.")
                }
            }
        }
        let place = server.named("filters").next().map_or(&server.place, |filters| &filters.place);
        for (list, filters) in lists {
            let members = conditions::in_parts(&filters).into_iter().map(|clients| {
                let name = self.generated.free_name(list);
                self.network.classes.push(Class::new(name.clone(), place, clients));
                Condition::Member(name)
            });
            let listed = Condition::any(members);
            self.generated.ignore(if list == "deny" { listed } else { listed.not() }, place);
        }
    }
}
