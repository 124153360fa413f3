//! Imports the configuration of `dhcpd -6`.
//!
//! Blocks, conditions, classes, hosts and zones are read as for IPv4. This file adds the declarations
//! of IPv6, and [`resolve`] works out the settings of each.

pub(super) mod leases;
mod parameter;
mod resolve;

use super::Importer;
use super::declarations::{Around, has_subnets};
use super::files::ConfigFiles;
use super::scope::{BlockIndex, Level};
use super::statement::Statement;
use super::steps::is_declaration;
use crate::ImportError;
use crate::report::FileLine;
use crate::v6::leases::TEMPORARY;
use crate::v6::{Network6, Pool6, Subnet6, parse_prefix, parse_range};
use std::ops::Range;

/// The first words of declarations that IPv4 does not have.
const DECLARATIONS: [&str; 5] = ["pool6", "prefix6", "range6", "server-duid", "subnet6"];

/// Reads a configuration, and then what dhcpd has stored in its lease files. Comments, zones and keys
/// stay in `common`.
pub(super) fn read(
    common: &mut Importer<'_>,
    config: &str,
    stored: &[Statement<'_>],
) -> Result<Network6, ImportError> {
    let files = ConfigFiles::read(config, &mut common.sources)?;
    let statements = files.statements(config, &mut common.report)?;
    common.names.is_ipv6 = true;
    let network = Network6::new(&FileLine { file: config.into(), line: 1 });
    let mut importer = Importer6 { common, network, subnets_in: Vec::new() };
    importer.block(&Vec::from_iter(statements.iter().chain(stored)), &Around::default(), &[]);
    importer.resolve();
    importer.common.finish_dns();
    Ok(importer.network)
}

struct Importer6<'i, 's> {
    /// Reads what both families write alike.
    common: &'i mut Importer<'s>,
    network: Network6,
    /// Each block with the positions of its subnets, inner blocks first.
    subnets_in: Vec<(BlockIndex, Range<usize>)>,
}

impl Importer6<'_, '_> {
    /// Reads the statements of a block. `classes` are those that its ranges are for.
    fn block(&mut self, statements: &[&Statement<'_>], around: &Around, classes: &[String]) {
        let level = self.common.blocks.0[around.block].level;
        let first =
            around.subnet.filter(|_| level == Level::Subnet).unwrap_or(self.network.subnets.len());
        let declares =
            |it: &Statement<'_>| is_declaration(it) || DECLARATIONS.contains(&&it.word(0)[..]);
        let (declarations, settings): (Vec<_>, Vec<_>) =
            statements.iter().copied().partition(|it| declares(it));
        self.common.blocks.0[around.block].steps = self.common.steps(settings.into_iter(), level);
        declarations.into_iter().for_each(|it| self.declaration(it, around, classes));
        self.subnets_in.push((around.block, first..self.network.subnets.len()));
    }

    fn declaration(&mut self, statement: &Statement<'_>, around: &Around, classes: &[String]) {
        let (place, block) = (&statement.place, statement.block.as_deref().unwrap_or_default());
        let (mut inner, mut body, mut permitted) =
            (around.clone(), Vec::from_iter(block), Vec::new());
        let level = match &statement.word(0)[..] {
            "group" => Level::Group { has_subnets: has_subnets(block) },
            "shared-network" => {
                inner.network = statement.name(1).map(|name| (name, self.network.subnets.len()));
                Level::Network
            }
            "subnet6" => {
                let Some(prefix) = parse_prefix(statement.arguments()) else {
                    let advice = "This is not a valid IPv6 prefix. Add the subnet manually.";
                    return self.common.report.missing(place, &statement.shown(), advice);
                };
                let mut subnet = Subnet6::new(prefix, place);
                subnet.network = around.network.clone().map(|(name, _)| name);
                inner.subnet = Some(self.network.subnets.len());
                self.network.subnets.push(subnet);
                Level::Subnet
            }
            "pool6" => {
                let permits = body.extract_if(.., |it| matches!(&it.word(0)[..], "allow" | "deny"));
                let condition = self.common.permitted(&Vec::from_iter(permits));
                permitted = self.common.generated.for_pool(condition, place);
                Level::Pool
            }
            "range6" | "prefix6" => return self.range(statement, around, classes),
            "server-duid" => {
                return self.network.server_duids.extend(parameter::server_duid(statement));
            }
            "subnet" | "pool" | "range" => {
                let advice = "This is a DHCPv4 statement. Import the DHCPv4 configuration file \
                    without `-6`.";
                return self.common.report.missing(place, &statement.shown(), advice);
            }
            _ => return self.common.declaration(statement, around),
        };
        let comment = statement.comment.as_deref().map(|text| (place.clone(), text.to_owned()));
        self.common.network.comments.extend(comment);
        inner.block = self.common.add_block(level, around);
        self.block(&body, &inner, &permitted);
    }

    /// Reads `range6 FIRST LAST`, `range6 PREFIX` or `prefix6 FIRST LAST /LENGTH`.
    fn range(&mut self, statement: &Statement<'_>, around: &Around, classes: &[String]) {
        let (place, text) = (&statement.place, statement.arguments());
        if statement.tokens.last().is_some_and(|last| last.is_word("temporary")) {
            return self.common.report.missing(place, &statement.shown(), TEMPORARY);
        }
        let pool = match &statement.word(0)[..] {
            "range6" => parse_range(text).map(|range| Pool6::new(range, None, place)),
            _ => text.rsplit_once('/').and_then(|(range, length)| {
                Some(Pool6::new(parse_range(range)?, Some(length.trim().parse().ok()?), place))
            }),
        };
        let Some((pool, subnet)) = pool.zip(around.subnet) else {
            let advice = "This is not a range inside a `subnet6`. Add the pool manually.";
            return self.common.report.missing(place, &statement.shown(), advice);
        };
        let parameters = resolve::for_all(self.steps_below_subnets(around.block));
        self.network.subnets[subnet].pools.push(Pool6 {
            classes: classes.to_vec(),
            parameters,
            ..pool
        });
    }
}
