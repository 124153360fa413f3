//! An index of the interfaces by name.

use crate::link_message::Link;
use crate::source::InterfaceName;
use std::collections::BTreeMap;

/// A sorted slice, because it is rebuilt after every link change. The nodes of a tree would end up
/// scattered over the heap, and keep its pages resident.
#[derive(Default)]
pub(crate) struct LinksByName(Box<[Link]>);

impl LinksByName {
    pub(crate) fn new(by_index: &BTreeMap<u32, Link>) -> LinksByName {
        let mut links: Box<[Link]> = by_index.values().copied().collect();
        links.sort_unstable_by_key(|link| link.name);
        LinksByName(links)
    }

    pub(crate) fn get(&self, name: &InterfaceName) -> Option<&Link> {
        self.0.get(self.0.binary_search_by_key(name, |link| link.name).ok()?)
    }
}
