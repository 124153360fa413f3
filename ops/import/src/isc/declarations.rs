//! The walk over the declarations of dhcpd.conf, for both address families.

use super::Importer;
use super::omapi;
use super::scope::{Block, BlockIndex, Level};
use super::statement::Statement;
use super::steps::is_declaration;
use crate::condition::Condition;
use crate::network::SharedNetwork;
use crate::parameters::Parameters;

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

    fn declaration(&mut self, statement: &Statement<'_>, around: &Around) {
        self.in_declaration(|importer| importer.declare(statement, around));
    }

    fn declare(&mut self, statement: &Statement<'_>, around: &Around) {
        let (word, body) = (statement.word(0), statement.block.as_deref().unwrap_or_default());
        if let Some(comment) = statement.comment.as_deref().filter(|_| word != "host") {
            self.network.comments.insert(statement.place.clone(), comment.to_owned());
        }
        match (&word[..], self.names.is_ipv6) {
            ("group", _) => self.group(statement, body, around),
            ("shared-network", _) => self.shared_network(statement, body, around),
            ("subnet", false) | ("subnet6", true) => self.subnet(statement, body, around),
            ("pool", false) | ("pool6", true) => self.pool(statement, body, around),
            _ if self.is_range(statement) => self.add_range(statement, around, None, &[]),
            ("host", _) => self.host(statement, body, around.block),
            ("class", _) => self.class(statement, body, around.block),
            ("subclass", _) => self.subclass(statement, body),
            ("key", _) => self.dns_key(statement, body),
            ("zone", _) => self.dns_zone(statement, body),
            ("server-duid", true) => self.add_server_duid(statement),
            (_, true) => {
                let advice = "This is a DHCPv4 statement. Import the DHCPv4 configuration file \
                    without `-6`.";
                self.report.missing(&statement.place, &statement.shown(), advice);
            }
            (_, false) => self.without_key(statement),
        }
    }

    fn group(&mut self, statement: &Statement<'_>, body: &[Statement<'_>], around: &Around) {
        let block = self.add_block(Level::Group { has_subnets: has_subnets(body) }, around);
        // A subnet in a group inherits the settings of the shared network around that group, but
        // dhcpd makes it a separate link.
        self.block(body, &Around { block, network: None, subnet: around.subnet });
        match statement.name(1) {
            Some(name) if omapi::is_deleted(body) => _ = self.group_of.remove(&name),
            Some(name) => _ = self.group_of.insert(name, block),
            None => {}
        }
    }

    fn shared_network(
        &mut self,
        statement: &Statement<'_>,
        body: &[Statement<'_>],
        around: &Around,
    ) {
        // Two declarations with one name are different links.
        let name = self.network_names.free_name(&statement.name(1).unwrap_or_default());
        let (block, place) = (self.add_block(Level::Network, around), statement.place.clone());
        let network = Some((name.clone(), self.subnet_blocks.len()));
        self.network.shared.push(SharedNetwork { name, place, parameters: Parameters::default() });
        self.network_blocks.push(block);
        self.block(body, &Around { block, network, subnet: None });
    }

    fn subnet(&mut self, statement: &Statement<'_>, body: &[Statement<'_>], around: &Around) {
        let add = if self.names.is_ipv6 { Self::add_subnet6 } else { Self::add_subnet };
        if add(self, statement, around.network.clone().map(|(name, _)| name)).is_none() {
            let advice = "This is not a valid prefix. Add the subnet manually.";
            return self.report.missing(&statement.place, &statement.shown(), advice);
        }
        let (block, subnet) = (self.add_block(Level::Subnet, around), self.subnet_blocks.len());
        self.subnet_blocks.push((block, Vec::new()));
        self.block(body, &Around { block, subnet: Some(subnet), ..around.clone() });
    }

    fn is_range(&self, statement: &Statement<'_>) -> bool {
        matches!(
            (&statement.word(0)[..], self.names.is_ipv6),
            ("range", false) | ("range6" | "prefix6", true)
        )
    }

    fn add_range(
        &mut self,
        statement: &Statement<'_>,
        around: &Around,
        pool: Option<BlockIndex>,
        classes: &[String],
    ) {
        let add = if self.names.is_ipv6 { Self::range6 } else { Self::range };
        add(self, statement, around, pool, classes);
    }

    fn add_block(&mut self, level: Level, around: &Around) -> BlockIndex {
        self.blocks.0.push(Block { level, outer: Some(around.block), steps: Vec::new() });
        self.blocks.0.len() - 1
    }

    /// Reads a pool. Its `allow` and `deny` decide which clients get an address.
    fn pool(&mut self, statement: &Statement<'_>, body: &[Statement<'_>], around: &Around) {
        let (permits, others): (Vec<_>, Vec<_>) = body
            .iter()
            .partition(|statement| matches!(&statement.word(0)[..], "allow" | "deny" | "ignore"));
        let (ranges, own): (Vec<&Statement<'_>>, Vec<_>) =
            others.into_iter().partition(|statement| self.is_range(statement));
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
            self.add_range(range, around, Some(block), &classes);
        }
    }

    /// Returns the condition for the clients that get an address of a pool.
    fn permitted(&mut self, permits: &[&Statement<'_>]) -> Condition {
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
fn has_subnets(statements: &[Statement<'_>]) -> bool {
    statements.iter().any(|statement| match &statement.word(0)[..] {
        "subnet" | "subnet6" | "shared-network" => true,
        "group" => has_subnets(statement.block.as_deref().unwrap_or_default()),
        _ => false,
    })
}
