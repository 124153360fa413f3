//! Finds the lines whose tags can match in one range, without trying the lines of all other ranges.

use super::tags::Filter;
use std::collections::{BTreeMap, BTreeSet};

/// The positions of a list of filters.
#[derive(Default)]
pub(super) struct FilterIndex {
    /// The filters that require no local tag.
    general: BTreeSet<usize>,
    /// The others, by the rarest local tag that they require.
    by_tag: BTreeMap<String, Vec<usize>>,
}

impl FilterIndex {
    /// A tag is local if a client has it only through its range, interface, host or a `tag-if`.
    pub(super) fn new<'f>(
        filters: impl Iterator<Item = &'f Filter> + Clone,
        is_local: impl Fn(&str) -> bool,
    ) -> FilterIndex {
        let mut uses: BTreeMap<&str, usize> = BTreeMap::new();
        for tag in filters.clone().flat_map(Filter::required) {
            *uses.entry(tag).or_default() += 1;
        }
        let mut index = FilterIndex::default();
        for (position, filter) in filters.enumerate() {
            match filter.required().filter(|tag| is_local(tag)).min_by_key(|tag| uses[tag]) {
                Some(tag) => index.by_tag.entry(tag.to_owned()).or_default().push(position),
                None => drop(index.general.insert(position)),
            }
        }
        index
    }

    /// Returns the filters that a client with only these local tags may pass.
    pub(super) fn select<'t>(&self, tags: impl Iterator<Item = &'t str>) -> BTreeSet<usize> {
        tags.flat_map(|tag| self.requiring(tag)).chain(&self.general).copied().collect()
    }

    /// Returns the filters that are selected only with this tag.
    pub(super) fn requiring(&self, tag: &str) -> &[usize] {
        self.by_tag.get(tag).map_or(&[], Vec::as_slice)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_lines_of_other_ranges_are_not_selected() {
        let filters = ["lan a", "lan b", "!b", "#a", "class", ""];
        let filters = filters.map(|it| Filter(it.split_whitespace().map(Into::into).collect()));
        let index = FilterIndex::new(filters.iter(), |tag| tag != "class");
        assert_eq!(index.select(["lan", "a"].into_iter()), [0, 2, 3, 4, 5].into());
    }
}
