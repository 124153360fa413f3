//! Declarations of dhcpd.conf: groups, networks, subnets and pools.

use super::Importer;
use super::scope::{Block, BlockIndex, Level};
use super::statement::Statement;
use super::steps::is_declaration;
use crate::condition::Condition;
use crate::network::{Pool, SharedNetwork, Subnet};
use crate::parameters::Parameters;
use crate::prefix::Prefix;
use std::net::Ipv4Addr;

/// The declarations around a statement.
#[derive(Clone, Default)]
pub(super) struct Around {
    pub(super) block: BlockIndex,
    /// The name of the network, and the position of its first subnet.
    pub(super) network: Option<(String, usize)>,
    /// The position of the subnet.
    pub(super) subnet: Option<usize>,
}

impl Importer<'_> {
    /// Reads the statements of a block in their order, because options are defined before their use.
    pub(super) fn block(&mut self, statements: &[Statement<'_>], around: &Around) {
        let level = self.blocks.0[around.block].level;
        for row in statements.chunk_by(|one, next| is_declaration(one) == is_declaration(next)) {
            if !is_declaration(&row[0]) {
                let mut steps = self.steps(row.iter(), level);
                self.blocks.0[around.block].steps.append(&mut steps);
                continue;
            }
            row.iter().for_each(|statement| self.declaration(statement, around));
        }
    }

    pub(super) fn declaration(&mut self, statement: &Statement<'_>, around: &Around) {
        let (word, body) = (statement.word(0), statement.block.as_deref().unwrap_or_default());
        if let Some(comment) = statement.comment.as_deref().filter(|_| word != "host") {
            self.network.comments.insert(statement.place.clone(), comment.to_owned());
        }
        match &word[..] {
            "group" => {
                let block = self.add_block(Level::Group { has_subnets: has_subnets(body) }, around);
                self.block(body, &Around { block, ..around.clone() });
            }
            "shared-network" => {
                let (name, place) =
                    (statement.name(1).unwrap_or_default(), statement.place.clone());
                let block = self.add_block(Level::Network, around);
                let network = Some((name.clone(), self.network.subnets.len()));
                self.network.shared.push(SharedNetwork {
                    name,
                    place,
                    parameters: Parameters::default(),
                });
                self.network_blocks.push(block);
                self.block(body, &Around { block, network, subnet: None });
            }
            "subnet" => self.subnet(statement, body, around),
            "pool" => self.pool(statement, body, around),
            "range" => {
                self.report_stray_range(statement, around);
                self.range(statement, around, None, &[]);
            }
            "host" => self.host(statement, body, around.block),
            "class" => self.class(statement, body, around.block),
            "subclass" => self.subclass(statement, body),
            "key" => self.dns_key(statement, body),
            _ => self.dns_zone(statement, body),
        }
    }

    pub(super) fn add_block(&mut self, level: Level, around: &Around) -> BlockIndex {
        self.blocks.0.push(Block { level, outer: Some(around.block), steps: Vec::new() });
        self.blocks.0.len() - 1
    }

    fn subnet(&mut self, statement: &Statement<'_>, body: &[Statement<'_>], around: &Around) {
        let mut address = |position| {
            let name = statement.name(position).unwrap_or_default();
            self.addresses(&name).first().copied()
        };
        let prefix =
            address(1).zip(address(3)).and_then(|(first, mask)| Prefix::with_mask(first, mask));
        self.report_names(statement);
        let Some(prefix) = prefix else {
            let advice = "This is not a valid prefix. Add the subnet manually.";
            self.report.missing(&statement.place, &statement.shown(), advice);
            return;
        };
        let (block, subnet) = (self.add_block(Level::Subnet, around), self.network.subnets.len());
        let network = around.network.as_ref().map(|(name, _)| name.clone());
        self.network.subnets.push(Subnet { network, ..Subnet::new(prefix, &statement.place) });
        self.subnet_blocks.push((block, Vec::new()));
        self.block(body, &Around { block, subnet: Some(subnet), ..around.clone() });
    }

    /// Reads a pool. Its `allow` and `deny` decide which clients get an address.
    fn pool(&mut self, statement: &Statement<'_>, body: &[Statement<'_>], around: &Around) {
        let (permits, others): (Vec<_>, Vec<_>) = body
            .iter()
            .partition(|statement| matches!(&statement.word(0)[..], "allow" | "deny" | "ignore"));
        let (ranges, own): (Vec<&Statement<'_>>, Vec<_>) =
            others.into_iter().partition(|statement| statement.word(0) == "range");
        let (inner, own): (Vec<&Statement<'_>>, Vec<_>) =
            own.into_iter().partition(|it| is_declaration(it));
        let block = self.add_block(Level::Pool, around);
        self.blocks.0[block].steps = self.steps(own.into_iter(), Level::Pool);
        for statement in inner {
            self.declaration(statement, &Around { block, ..around.clone() });
        }
        let permitted = self.permitted(&permits);
        self.uses_known |= permitted.uses_known();
        let classes = self.generated.for_pool(permitted, &statement.place);
        if ranges.is_empty() {
            let advice = "This pool has no addresses.";
            self.report.unneeded(&statement.place, &statement.shown(), advice);
        }
        for range in ranges {
            self.range(range, around, Some(block), &classes);
        }
    }

    /// Reads `range [dynamic-bootp] FIRST [LAST]`.
    fn range_limits(&mut self, statement: &Statement<'_>) -> Option<(Ipv4Addr, Ipv4Addr)> {
        let from = 1 + usize::from(statement.word(1) == "dynamic-bootp");
        let mut address = |position| {
            let name = statement.name(position)?;
            self.addresses(&name).first().copied()
        };
        let first = address(from);
        let last = if statement.tokens.len() > from + 1 { address(from + 1) } else { first };
        let limits = first.zip(last);
        self.report_names(statement);
        if limits.is_none() {
            let advice =
                "This is not a valid address range. Add the correct range to the subnet's `pools`.";
            self.report.missing(&statement.place, &statement.shown(), advice);
        }
        // dhcpd accepts them in any order.
        limits.map(|(first, last)| (first.min(last), first.max(last)))
    }

    /// Reports a fault of dhcpd. If a link has a `pool` before its first range outside of pools, that
    /// pool gets all further such ranges.
    fn report_stray_range(&mut self, statement: &Statement<'_>, around: &Around) {
        let first = around.network.as_ref().map(|(_, first)| *first).or(around.subnet);
        let subnets = first.map_or(&[][..], |first| &self.subnet_blocks[first..]);
        if subnets.iter().flat_map(|(_, pools)| pools).position(Option::is_none) > Some(0) {
            let advice = "This range is declared outside any pool, but because of a bug, dhcpd \
                treated it as part of an earlier `pool` block. The range is now open to all \
                clients and no longer has that pool's settings. To restore the settings, find the \
                first range in this subnet or shared network that is outside a pool. Copy the \
                settings of the `pool` block above it to a [[subnet.pool]] section for this \
                range.";
            self.report.changed(&statement.place, &statement.shown(), advice);
        }
    }

    /// Adds a range to the subnet that has its addresses. `pool` is the block around it.
    fn range(
        &mut self,
        statement: &Statement<'_>,
        around: &Around,
        pool: Option<BlockIndex>,
        classes: &[String],
    ) {
        let Some((first, last)) = self.range_limits(statement) else { return };
        let subnets = &mut self.network.subnets;
        let of_network = around.network.as_ref().map_or(0, |(_, first)| *first)..subnets.len();
        let mut candidates = around.subnet.into_iter().chain(of_network);
        let Some(position) = candidates.find(|at| subnets[*at].prefix.contains(first)) else {
            let advice = "This range is not inside any subnet declared before it. Add the range \
                to `pools` in the correct subnet.";
            self.report.missing(&statement.place, &statement.shown(), advice);
            return;
        };
        if statement.word(1) == "dynamic-bootp" {
            subnets[position].parameters.set_client("bootp", "automatic");
        }
        let classes = classes.to_vec();
        subnets[position].pools.push(Pool { classes, ..Pool::new(first, last, &statement.place) });
        self.subnet_blocks[position].1.push(pool);
    }

    /// Returns the condition for the clients that get an address of a pool.
    pub(super) fn permitted(&mut self, permits: &[&Statement<'_>]) -> Condition {
        let (mut allowed, mut denied) = (Vec::new(), Vec::new());
        for permit in permits {
            let is_allowed = permit.word(0) == "allow";
            let who = match &permit.word(1)[..] {
                "members" => permit.name(3).map(Condition::Member),
                "known-clients" | "known" => Some(Condition::Known),
                "unknown-clients" | "unknown" => Some(Condition::Known.not()),
                // dhcpd authenticates nobody.
                "all" | "unauthenticated" => Some(Condition::ALWAYS),
                "authenticated" => Some(Condition::NEVER),
                "dynamic" if is_allowed => Some(Condition::bootp()),
                "dynamic" => {
                    let advice = "BOOTP clients get addresses from pools only if `bootp = \
                        \"automatic\"` is set.";
                    self.report.unneeded(&permit.place, &permit.shown(), advice);
                    continue;
                }
                _ => None,
            };
            match who {
                Some(who) if is_allowed => allowed.push(who),
                Some(who) => denied.push(who.not()),
                None => {
                    let advice = "Access to a pool can be restricted only by class. Add a \
                        [[class]] for these clients, and list it in the pool's `classes`.";
                    self.report.missing(&permit.place, &permit.shown(), advice);
                }
            }
        }
        let allowed = if allowed.is_empty() { Condition::ALWAYS } else { Condition::any(allowed) };
        allowed.and(Condition::all(denied))
    }
}

/// True if a group has subnets, also in groups inside it.
pub(super) fn has_subnets(statements: &[Statement<'_>]) -> bool {
    statements.iter().any(|statement| match &statement.word(0)[..] {
        "subnet" | "subnet6" | "shared-network" => true,
        "group" => has_subnets(statement.block.as_deref().unwrap_or_default()),
        _ => false,
    })
}
