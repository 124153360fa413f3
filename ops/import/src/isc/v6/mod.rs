//! Imports the configuration of `dhcpd -6`.
//!
//! Blocks, conditions, classes, hosts and zones are read as for IPv4. This file adds the declarations
//! of IPv6. [`resolve`] and [`hosts`] work out their settings, and [`differences`] reports what
//! network.toml cannot express.

mod differences;
mod hosts;
pub(super) mod leases;
mod parameter;
mod resolve;
#[cfg(test)]
mod tests;

use super::Importer;
use super::declarations::Around;
use super::scope::BlockIndex;
use super::statement::Statement;
use crate::v6::leases::TEMPORARY;
use crate::v6::{Pool6, Subnet6, parse_prefix, parse_range};

/// The IPv6 declarations that have been read, without their settings.
#[derive(Default)]
pub(super) struct Declared6 {
    pub(super) subnets: Vec<Subnet6>,
    server_duids: Vec<Vec<u8>>,
}

impl Importer<'_> {
    /// Reads `subnet6 PREFIX`. `None` if that is not a prefix.
    pub(super) fn add_subnet6(
        &mut self,
        statement: &Statement<'_>,
        network: Option<String>,
    ) -> Option<()> {
        let mut subnet = Subnet6::new(parse_prefix(statement.arguments())?, &statement.place);
        subnet.network = network;
        self.ipv6.subnets.push(subnet);
        Some(())
    }

    pub(super) fn add_server_duid(&mut self, statement: &Statement<'_>) {
        self.ipv6.server_duids.extend(parameter::server_duid(statement));
    }

    /// Reads `range6 FIRST LAST`, `range6 PREFIX` or `prefix6 FIRST LAST /LENGTH`. `block` is the
    /// `pool6` around it.
    pub(super) fn range6(
        &mut self,
        statement: &Statement<'_>,
        around: &Around,
        block: Option<BlockIndex>,
        classes: &[String],
    ) {
        let (place, text) = (&statement.place, statement.arguments());
        if statement.tokens.last().is_some_and(|last| last.is_word("temporary")) {
            return self.report.missing(place, &statement.shown(), TEMPORARY);
        }
        let pool = match &statement.word(0)[..] {
            "range6" => parse_range(text).map(|range| Pool6::new(range, None, place)),
            _ => text.rsplit_once('/').and_then(|(range, length)| {
                Some(Pool6::new(parse_range(range)?, Some(length.trim().parse().ok()?), place))
            }),
        };
        let Some((pool, subnet)) = pool.zip(around.subnet) else {
            let advice = "This is not a range inside a `subnet6`. Add the pool manually.";
            return self.report.missing(place, &statement.shown(), advice);
        };
        self.ipv6.subnets[subnet].pools.push(Pool6 { classes: classes.to_vec(), ..pool });
        self.subnet_blocks[subnet].1.push(block);
    }
}
