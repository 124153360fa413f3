//! The blocks of dhcpd.conf, and what their statements set.

use crate::condition::Condition;
use crate::hosts::HostKey;
use crate::parameters::{Parameters, When};
use crate::report::FileLine;
use crate::term::Term;
use crate::v6::parameters::Parameters6;
use std::collections::{BTreeMap, BTreeSet};

/// The kind of a block.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Level {
    Global,
    Group {
        has_subnets: bool,
    },
    Network,
    Subnet,
    Pool,
    Class,
    Host,
    /// A branch of an `if`.
    Branch,
}

impl Level {
    /// True if the block is for all clients of some subnets.
    pub(super) fn has_subnets(self) -> bool {
        matches!(
            self,
            Level::Global | Level::Group { has_subnets: true } | Level::Network | Level::Subnet
        )
    }

    /// True if the block is for some hosts only.
    pub(super) fn has_only_hosts(self) -> bool {
        matches!(self, Level::Host | Level::Group { has_subnets: false })
    }
}

/// What some statements in a row set.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Values {
    pub(super) parameters: Parameters,
    /// The settings that only DHCPv6 has.
    pub(super) ipv6: Option<Box<Parameters6>>,
    /// The values of options in spaces, by space and code.
    pub(super) in_spaces: BTreeMap<(String, u32), Term>,
    /// The values that references stand for, by their names.
    pub(super) variables: BTreeMap<String, Term>,
    /// The options that are added to the client's parameter request list.
    pub(super) forced: Option<BTreeSet<u8>>,
    /// The space that is sent in option 43.
    pub(super) vendor_space: Option<String>,
    /// The space whose options are sent by their own codes.
    pub(super) site_space: Option<String>,
    /// True for `deny booting`.
    pub(super) denies_booting: Option<bool>,
    /// True for `deny unknown-clients`.
    pub(super) denies_unknown: Option<bool>,
    /// `ping-check` and its timeout, which are inherited separately.
    pub(super) pings: Option<bool>,
    pub(super) ping_millis: Option<u32>,
    /// True if hosts get their names as host names.
    pub(super) gives_host_names: Option<bool>,
    /// The keys of a host, and its names in option 12 and in DNS.
    pub(super) keys: Vec<HostKey>,
    pub(super) host_name: Option<String>,
    pub(super) dns_name: Option<Term>,
}

impl Values {
    pub(super) fn sets_access(&self) -> bool {
        self.denies_booting.or(self.denies_unknown).is_some()
    }

    pub(super) fn sets_ping(&self) -> bool {
        self.pings.is_some() || self.ping_millis.is_some()
    }

    pub(super) fn sets_name(&self) -> bool {
        self.gives_host_names.is_some()
            || self.host_name.is_some()
            || self.dns_name.is_some()
            || self.parameters.options.contains_key(&12)
    }
}

/// Statements that run if their condition holds.
#[derive(Clone, Debug)]
pub(super) struct Step {
    pub(super) place: FileLine,
    pub(super) condition: Condition,
    pub(super) values: Values,
}

impl Step {
    /// Returns this step for the clients that fulfil another condition, too.
    pub(super) fn within(self, guard: &Condition) -> Step {
        Step { condition: guard.clone().and(self.condition), ..self }
    }
}

/// The place makes no difference to a client.
impl PartialEq for Step {
    fn eq(&self, other: &Step) -> bool {
        (&self.condition, &self.values) == (&other.condition, &other.values)
    }
}

/// A step for the clients that fulfil another condition, too.
#[derive(Clone)]
pub(super) struct Guarded<'b>(pub(super) Condition, pub(super) &'b Step);

impl Guarded<'_> {
    pub(super) fn when(&self) -> When {
        let Guarded(condition, Step { place, values, .. }) = self;
        When {
            place: place.clone(),
            condition: condition.clone(),
            parameters: values.parameters.clone(),
        }
    }
}

/// Returns these steps for the clients that fulfil a condition.
pub(super) fn guarded<'b>(
    steps: &'b [Step],
    guard: Condition,
) -> impl DoubleEndedIterator<Item = Guarded<'b>> + use<'b> {
    let steps = if guard == Condition::NEVER { &[] } else { steps };
    steps.iter().map(move |step| Guarded(guard.clone().and(step.condition.clone()), step))
}

/// A block that has declarations inside.
pub(super) struct Block {
    pub(super) level: Level,
    /// The block around it. `None` for the whole file.
    pub(super) outer: Option<BlockIndex>,
    pub(super) steps: Vec<Step>,
}

/// The position of a block in [`Blocks`].
pub(super) type BlockIndex = usize;

/// The whole file.
pub(super) const GLOBAL: BlockIndex = 0;

/// All blocks, each after the one around it.
pub(super) struct Blocks(pub(super) Vec<Block>);

impl Blocks {
    /// Returns a block and those around it, the outermost first.
    pub(super) fn chain(&self, block: BlockIndex) -> Vec<BlockIndex> {
        let mut chain: Vec<_> =
            std::iter::successors(Some(block), |at| self.0[*at].outer).collect();
        chain.reverse();
        chain
    }

    /// Returns the steps of these blocks.
    pub(super) fn steps(&self, blocks: &[BlockIndex]) -> Vec<Guarded<'_>> {
        blocks.iter().flat_map(|at| guarded(&self.0[*at].steps, Condition::ALWAYS)).collect()
    }
}

/// The steps of each block that set certain values. A host or a subnet looks up what it inherits
/// here, so that its cost does not depend on the number of other steps.
pub(super) struct StepIndex<'b>(Vec<Vec<&'b Step>>);

impl<'b> StepIndex<'b> {
    pub(super) fn new(blocks: &'b Blocks, is_wanted: impl Fn(&Values) -> bool) -> StepIndex<'b> {
        let wanted =
            |block: &'b Block| block.steps.iter().filter(|it| is_wanted(&it.values)).collect();
        StepIndex(blocks.0.iter().map(wanted).collect())
    }

    pub(super) fn count(&self, blocks: &[BlockIndex]) -> usize {
        blocks.iter().map(|at| self.0[*at].len()).sum()
    }

    /// Returns the indexed steps of these blocks.
    pub(super) fn steps(&self, blocks: &[BlockIndex]) -> Vec<Guarded<'b>> {
        let steps = blocks.iter().flat_map(|at| &self.0[*at]);
        steps.map(|step| Guarded(step.condition.clone(), step)).collect()
    }
}
