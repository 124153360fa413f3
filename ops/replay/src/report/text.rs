//! Formats a report for a terminal.

use super::{Example, Family, Group, LeaseCounts, Report, Verdict};
use crate::cause::Severity;
use crate::limits::LISTED_SUBNETS_MAX;
use std::fmt::{self, Display, Formatter};

const LINE_WIDTH: usize = 100;
const LABEL_WIDTH: usize = 12;

fn counted(count: u64, singular: &str, plural: &str) -> String {
    format!("{count} {}", if count == 1 { singular } else { plural })
}

fn subnet_list(subnets: &[String]) -> String {
    match subnets.split_at(subnets.len().min(LISTED_SUBNETS_MAX)) {
        (listed, []) => listed.join(", "),
        (listed, more) => format!("{} and {} more", listed.join(", "), more.len()),
    }
}

/// Writes a label and a wrapped text. No control character reaches the terminal.
fn field(out: &mut Formatter<'_>, indent: usize, label: &str, text: &str) -> fmt::Result {
    let margin = indent + LABEL_WIDTH;
    write!(out, "{:indent$}{label:LABEL_WIDTH$}", "")?;
    let mut column = margin;
    for word in text.split(' ') {
        if column > margin && column + 1 + word.len() > LINE_WIDTH {
            write!(out, "\n{:margin$}", "")?;
            column = margin;
        }
        let word = word.replace(char::is_control, "\u{fffd}");
        write!(out, "{}{word}", if column > margin { " " } else { "" })?;
        column += 1 + word.len();
    }
    writeln!(out)
}

impl Display for Report {
    fn fmt(&self, out: &mut Formatter<'_>) -> fmt::Result {
        self.write_overview(out)?;
        let (harmless, others): (Vec<_>, Vec<_>) =
            self.groups.iter().partition(|group| group.severity == Severity::Harmless);
        others.iter().try_for_each(|group| write!(out, "\n{group}"))?;
        if !harmless.is_empty() {
            writeln!(out, "\nHarmless differences:")?;
        }
        for group in harmless {
            let clients = counted(group.clients, "client", "clients");
            writeln!(out, "  {} ({}, {clients})", group.title, group.family)?;
        }
        if !self.skipped.is_empty() {
            writeln!(out, "\nSkipped:")?;
        }
        for row in &self.skipped {
            writeln!(out, "  {}: {}", counted(row.packets, "packet", "packets"), row.explanation)?;
        }
        self.write_unchecked(out)
    }
}

impl Report {
    /// Returns the verdict as a sentence.
    pub fn conclusion(&self) -> String {
        let count = |severity| {
            let groups = self.groups.iter().filter(|group| group.severity == severity);
            groups.count() as u64
        };
        match self.verdict {
            Verdict::Faults => format!(
                "{} found; correct the configuration and replay the capture again",
                counted(count(Severity::Fault), "fault", "faults")
            ),
            Verdict::NothingCompared => "no replies were compared; capture both requests and \
                                         replies on the old server (UDP port 67 or 547)"
                .to_owned(),
            Verdict::Unknown => {
                let has_gaps = self.skipped.iter().any(|row| row.may_hide_faults);
                let doubts = [
                    (count(Severity::Unknown) > 0, "the groups marked UNKNOWN"),
                    (has_gaps, "the skipped packets"),
                    (self.leases.refused > 0, "the leases that could not be loaded"),
                ];
                let doubts = doubts.into_iter().filter_map(|(exists, text)| exists.then_some(text));
                format!(
                    "incomplete result: {} may hide faults",
                    Vec::from_iter(doubts).join(" and ")
                )
            }
            Verdict::Match => {
                let compared = self.totals.compared_ipv4 + self.totals.compared_ipv6;
                let replies = counted(compared, "compared reply", "compared replies");
                match self.unchecked_subnets.len() as u64 {
                    0 => format!("no faults in {replies}"),
                    count => format!(
                        "no faults in {replies}; {} not checked",
                        counted(count, "subnet", "subnets")
                    ),
                }
            }
        }
    }

    fn write_unchecked(&self, out: &mut Formatter<'_>) -> fmt::Result {
        if self.verdict == Verdict::NothingCompared {
            return Ok(());
        }
        writeln!(out, "\nNot checked:")?;
        if !self.unchecked_subnets.is_empty() {
            let subnets = subnet_list(&self.unchecked_subnets);
            field(out, 2, "Subnets:", &format!("The capture has no offer or lease in {subnets}."))?;
        }
        let clients = "Clients that are not in the capture, and limits that no client has reached.";
        field(out, 2, "Clients:", clients)?;
        let hosts = "A missing reservation inside a pool usually looks like a dynamic lease. \
                     Compare the number of loaded hosts with the old server's reservations.";
        field(out, 2, "Hosts:", hosts)
    }

    fn write_overview(&self, out: &mut Formatter<'_>) -> fmt::Result {
        let (packets, totals) = (counted(self.packets, "packet", "packets"), &self.totals);
        match totals.requests {
            0 => field(out, 0, "Capture:", &packets)?,
            _ => field(out, 0, "Capture:", &format!("{packets}, {} to {}", self.start, self.end))?,
        }
        let servers = self.old_servers.iter().map(|server| {
            format!("{} ({})", server.address, counted(server.replies, "reply", "replies"))
        });
        if !self.old_servers.is_empty() {
            field(out, 0, "Servers:", &Vec::from_iter(servers).join(", "))?;
        }
        let loaded = format!("{}, {}", counted(self.hosts, "host", "hosts"), self.leases);
        field(out, 0, "Loaded:", &loaded)?;
        let compared = format!(
            "{} DHCPv4 and {} DHCPv6 replies to {}, of {}",
            totals.compared_ipv4,
            totals.compared_ipv6,
            counted(totals.clients, "client", "clients"),
            counted(totals.requests, "request", "requests")
        );
        field(out, 0, "Compared:", &compared)
    }
}

impl Display for LeaseCounts {
    fn fmt(&self, out: &mut Formatter<'_>) -> fmt::Result {
        out.write_str(&counted(self.loaded, "lease", "leases"))?;
        let others = [
            (self.uncounted, "of them with an unknown class or key for limits"),
            (self.inferred, "inferred from renewals"),
            (self.expired, "expired before the capture"),
            (self.newer_than_capture, "newer than the capture's start"),
            (self.refused, "not loaded (outside the pools, or reserved for other clients)"),
        ];
        let mut others = others.iter().filter(|(count, _)| *count > 0);
        others.try_for_each(|(count, text)| write!(out, "; {count} {text}"))
    }
}

impl Display for Family {
    fn fmt(&self, out: &mut Formatter<'_>) -> fmt::Result {
        out.write_str(if *self == Family::Ipv4 { "DHCPv4" } else { "DHCPv6" })
    }
}

impl Display for Group {
    fn fmt(&self, out: &mut Formatter<'_>) -> fmt::Result {
        let severity = match self.severity {
            Severity::Fault => "FAULT",
            Severity::Unknown => "UNKNOWN",
            Severity::Harmless => "HARMLESS",
        };
        let subject = self.subject.as_ref().map_or(String::new(), |subject| format!(": {subject}"));
        writeln!(out, "{severity}  {}{}", self.title, subject.replace(char::is_control, "?"))?;
        let mut affected = format!(
            "{}, {}",
            counted(
                self.clients,
                &format!("{} client", self.family),
                &format!("{} clients", self.family)
            ),
            counted(self.messages, "request", "requests")
        );
        if !self.subnets.is_empty() {
            affected += &format!(", in {}", subnet_list(&self.subnets));
        }
        field(out, 2, "Affects:", &affected)?;
        field(out, 2, "Example:", &self.example.to_string())?;
        field(out, 2, "Old server:", &self.example.old_server)?;
        field(out, 2, "Leasehold:", &self.example.leasehold)?;
        self.why.map_or(Ok(()), |why| field(out, 2, "Why:", why))?;
        self.advice.map_or(Ok(()), |advice| field(out, 2, "Note:", advice))
    }
}

impl Display for Example {
    fn fmt(&self, out: &mut Formatter<'_>) -> fmt::Result {
        write!(out, "packet {}, {} from {}", self.packet, self.message, self.client)?;
        let details = [
            ("hostname", self.hostname.clone()),
            ("relay", self.relay.map(|relay| relay.to_string())),
            ("circuit ID", self.circuit_id.clone()),
            ("remote ID", self.remote_id.clone()),
            ("classes", Some(self.classes.join(" + ")).filter(|names| !names.is_empty())),
        ];
        let mut known = details.into_iter().filter_map(|(name, value)| Some((name, value?)));
        known.try_for_each(|(name, value)| write!(out, ", {name} {value}"))
    }
}
