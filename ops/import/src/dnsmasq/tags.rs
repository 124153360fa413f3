//! Tags. A tag that the message or a host sets becomes a class. All others follow from the range,
//! the interface and `tag-if`, and are resolved during the import.

use super::filter_index::FilterIndex;
use super::identities::{IdentifierLines, JoinedTags};
use super::lines::Line;
use super::user_classes;
use crate::cases::DisjointClasses;
use crate::condition::Condition;
use crate::network::Class;
use crate::report::{FileLine, ImportReport};
use ops_config::limits::EXPRESSION_QUESTIONS_MAX;
use std::collections::{BTreeMap, BTreeSet};

/// Replaces the `*` at the end of a tag in `tag-if`. In all other lines, that is an ordinary character.
const WILDCARD: char = '\n';

/// The tags that a client must have, and after `!` those that it must not have.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Filter(pub(super) Vec<String>);

/// Returns the tag of `tag:NAME`.
pub(super) fn wanted(text: &str) -> Option<&str> {
    text.strip_prefix("tag:").or(text.strip_prefix("net:"))
}

/// Returns the tag of `set:NAME`. Older files have it without a prefix.
pub(super) fn given(text: &str) -> &str {
    text.strip_prefix("set:").or(text.strip_prefix("net:")).unwrap_or(text)
}

impl Filter {
    /// Returns the tags, without their `!`.
    pub(super) fn names(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(|tag| split(tag).0)
    }

    /// True if it requires or excludes one of these tags.
    pub(super) fn mentions(&self, tags: &BTreeSet<String>) -> bool {
        self.names().any(|name| matching(tags, name).next().is_some())
    }

    /// Returns the tags without which no client passes.
    pub(super) fn required(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(String::as_str).filter(|tag| split(tag).1 && !tag.ends_with(WILDCARD))
    }

    /// Returns it as it is written in a line.
    pub(super) fn shown(&self) -> String {
        format!("tag:{}", self.0.join(",tag:")).replace(WILDCARD, "*")
    }

    /// Reads a line that has only tags.
    pub(super) fn of(line: &Line) -> Filter {
        Filter(line.texts().map(|text| wanted(text).unwrap_or(text).to_owned()).collect())
    }
}

/// Returns a tag of a filter without its `!`, and whether it had none.
fn split(tag: &str) -> (&str, bool) {
    tag.strip_prefix(['!', '#']).map_or((tag, true), |name| (name, false))
}

/// Returns the names that a tag of a filter stands for. It may end with a wildcard.
pub(super) fn matching<'n>(
    names: &'n BTreeSet<String>,
    tag: &str,
) -> impl Iterator<Item = &'n String> {
    let start = tag.trim_end_matches(WILDCARD);
    let from_start = names.range(start.to_owned()..);
    from_start.take_while(move |name| *name == tag || start != tag && name.starts_with(start))
}

/// The tags that dnsmasq sets itself.
const BUILT_IN: [&str; 2] = ["known", "bootp"];

/// All lines that set tags.
#[derive(Default)]
pub(super) struct Tags {
    /// The first line that sets a tag, and the conditions of all but hosts.
    classes: BTreeMap<String, (FileLine, Vec<Condition>)>,
    /// The lines `tag-if`, each with the tags that it sets.
    rules: Vec<(FileLine, Vec<String>, Filter)>,
    /// The clients that are known without being hosts.
    pub(super) also_known: Vec<Condition>,
    pub(super) identifiers: IdentifierLines,
    pub(super) joined: JoinedTags,
    pub(super) disjoint: DisjointClasses,
    /// All tags but those of ranges and interfaces.
    names: BTreeSet<String>,
    rule_index: FilterIndex,
}

/// The tags of the clients of one range.
pub(super) struct TagView<'t> {
    tags: &'t Tags,
    derived: BTreeMap<&'t str, Condition>,
}

impl Tags {
    /// Gives a tag to some clients. Hosts name their class themselves.
    pub(super) fn set(&mut self, tag: &str, place: &FileLine, clients: Option<Condition>) {
        if !self.classes.contains_key(tag) {
            self.classes.insert(tag.to_owned(), (place.clone(), Vec::new()));
        }
        self.classes.get_mut(tag).into_iter().for_each(|class| class.1.extend(clients.clone()));
    }

    /// Returns the tags that only whole identifiers set.
    pub(super) fn take_identifiers(&mut self) -> IdentifierLines {
        let mut exact = std::mem::take(&mut self.identifiers);
        user_classes::remove_if_few(&mut exact);
        exact.retain(|tag, lines| lines.len() == self.classes[tag].1.len());
        for tag in self.rules.iter().flat_map(|(_, set, _)| set).map(String::as_str).chain(BUILT_IN)
        {
            exact.remove(tag);
        }
        user_classes::add_longer_values(&mut exact);
        exact
    }

    pub(super) fn remove_class(&mut self, tag: &str) {
        self.classes.remove(tag);
    }

    /// Returns the clients that have a `dhcp-host`.
    pub(super) fn known(&self) -> Condition {
        Condition::any(self.also_known.iter().cloned().chain([Condition::Known]))
    }

    /// Returns the tags that a client has only through a host.
    pub(super) fn of_hosts(&self) -> impl Iterator<Item = &str> {
        let assigned = self.classes.iter().filter(|(_, (_, conditions))| conditions.is_empty());
        assigned.map(|(tag, _)| tag.as_str()).chain(self.also_known.is_empty().then_some("known"))
    }

    /// Completes the tags after the last line. `of_hosts` are those that get no class.
    pub(super) fn finish(&mut self, of_hosts: &BTreeSet<String>) {
        self.names = self.set_by_lines().map(str::to_owned).chain(of_hosts.clone()).collect();
        self.rule_index = self.index(self.rule_filters());
        self.also_known = Condition::listed(&self.also_known);
    }

    /// Returns the tags of dnsmasq itself, of classes and of `tag-if`.
    pub(super) fn set_by_lines(&self) -> impl Iterator<Item = &str> {
        let of_rules = self.rules.iter().flat_map(|(_, set, _)| set);
        self.classes.keys().chain(of_rules).map(String::as_str).chain(BUILT_IN)
    }

    /// Adds the tags that `tag-if` derives from these.
    pub(super) fn with_derived(&self, mut tags: BTreeSet<String>) -> BTreeSet<String> {
        for (_, set, filter) in &self.rules {
            if filter.mentions(&tags) {
                tags.extend(set.iter().cloned());
            }
        }
        tags
    }

    /// Removes the rules that only give further tags to the clients with one of these, and whose
    /// order does not matter. Returns the tags that each of these implies.
    pub(super) fn take_aliases(
        &mut self,
        tags: &BTreeSet<String>,
    ) -> BTreeMap<String, Vec<String>> {
        let set = BTreeSet::from_iter(self.rules.iter().flat_map(|(_, set, _)| set).cloned());
        let names = BTreeSet::from_iter(self.rule_filters().flat_map(Filter::names));
        let read = names.into_iter().flat_map(|name| matching(&set, name)).map(String::as_str);
        let fixed = BTreeSet::from_iter(read.chain(BUILT_IN));
        let mut aliases: BTreeMap<_, Vec<_>> = BTreeMap::new();
        self.rules.retain(|(_, set, filter)| match &filter.0[..] {
            [tag] if tags.contains(tag) && set.iter().all(|own| !fixed.contains(&own[..])) => {
                aliases.entry(tag.clone()).or_default().extend_from_slice(set);
                false
            }
            _ => true,
        });
        aliases
    }

    pub(super) fn rules(&self) -> &[(FileLine, Vec<String>, Filter)] {
        &self.rules
    }

    pub(super) fn rule_filters(&self) -> impl Iterator<Item = &Filter> + Clone {
        self.rules.iter().map(|(.., filter)| filter)
    }

    pub(super) fn index<'f>(
        &self,
        filters: impl Iterator<Item = &'f Filter> + Clone,
    ) -> FilterIndex {
        FilterIndex::new(filters, |tag| !self.classes.contains_key(tag) && !BUILT_IN.contains(&tag))
    }

    /// True if a line other than `dhcp-range` sets this tag.
    pub(super) fn has(&self, tag: &str) -> bool {
        matching(&self.names, tag).next().is_some()
    }

    /// Reads `tag-if`.
    ///
    /// # Errors
    /// It has another form.
    pub(super) fn rule(&mut self, line: &Line) -> Result<(), String> {
        if let Some(text) = line.texts().find(|it| !it.starts_with("set:") && wanted(it).is_none())
        {
            return Err(format!("expected `set:` or `tag:` before `{text}`"));
        }
        let set = line.texts().filter_map(|text| text.strip_prefix("set:")).map(str::to_owned);
        let marked = |tag: &str| {
            tag.strip_suffix('*').map_or(tag.to_owned(), |start| format!("{start}{WILDCARD}"))
        };
        let filter = Filter(line.texts().filter_map(wanted).map(marked).collect());
        self.rules.push((line.place.clone(), set.collect(), filter));
        Ok(())
    }

    /// Returns the tags of clients that also have these, and lack those after a `!`.
    pub(super) fn view<'t>(&'t self, had: impl IntoIterator<Item = &'t str>) -> TagView<'t> {
        self.view_with(had, |_| {})
    }

    /// Calls `too_large` for each `tag-if` that it leaves out.
    fn view_with<'t>(
        &'t self,
        had: impl IntoIterator<Item = &'t str>,
        mut too_large: impl FnMut(&FileLine),
    ) -> TagView<'t> {
        let certainty = |tag: &'t str| match tag.strip_prefix('!') {
            Some(lacking) => (lacking, Condition::NEVER),
            None => (tag, Condition::ALWAYS),
        };
        let derived = had.into_iter().map(certainty).collect();
        let mut view = TagView { tags: self, derived };
        let mut pending = self.rule_index.select(view.local());
        while let Some(position) = pending.pop_first() {
            let (place, set, filter) = &self.rules[position];
            let clients = view.condition(filter);
            for tag in set.iter().filter(|_| clients != Condition::NEVER) {
                pending.extend(self.rule_index.requiring(tag).iter().filter(|it| **it > position));
                let all = view.of_tag(tag).or(clients.clone());
                match all.size().1 <= EXPRESSION_QUESTIONS_MAX {
                    true => drop(view.derived.insert(tag, all)),
                    false => too_large(place),
                }
            }
        }
        view
    }

    /// Reports the filters with a tag that no line sets. `others` are those of ranges and
    /// interfaces.
    pub(super) fn check<'f>(
        &'f self,
        filters: impl Iterator<Item = (&'f FileLine, &'f Filter)>,
        others: &BTreeSet<String>,
        report: &mut ImportReport,
    ) {
        self.view_with(others.iter().map(String::as_str), |place| {
            report.missing(
                place,
                "tag-if",
                "The condition is too complex for a single expression. Manually add a [[class]] \
                 that matches the intended clients.",
            );
        });
        for (place, filter) in filters.chain(self.rules.iter().map(|it| (&it.0, &it.2))) {
            let is_set = |name: &str| self.has(name) || matching(others, name).next().is_some();
            for name in filter.names().filter(|name| !is_set(name)) {
                let advice = match name {
                    "known-othernet" => {
                        "Leasehold has no equivalent for the `known-othernet` tag. Add a \
                         [[class]] that matches the affected clients."
                    }
                    _ if name.ends_with('*') => {
                        "dnsmasq expands `*` only in `tag-if`, so no client had this tag, and none \
                         has it now. To match several tags, combine them with `tag-if` and import \
                         again."
                    }
                    _ => {
                        "This tag is never set in the configuration, so it matches no clients. \
                         If the tag is an interface name, import again with `--address \
                         INTERFACE=ADDRESS/LENGTH`."
                    }
                };
                report.missing(place, &Filter(vec![name.to_owned()]).shown(), advice);
            }
        }
    }

    pub(super) fn classes(&self) -> impl Iterator<Item = Class> {
        self.classes.iter().map(|(name, (place, conditions))| {
            let any =
                (!conditions.is_empty()).then(|| Condition::any(Condition::listed(conditions)));
            Class::new(name.clone(), place, any.unwrap_or(Condition::Nobody))
        })
    }
}

impl TagView<'_> {
    /// Returns the clients that pass a filter.
    pub(super) fn condition(&self, filter: &Filter) -> Condition {
        let mut joined = self.tags.joined.get(&filter.0).into_iter().flatten();
        if joined.any(|tag| !self.has_for_certain(tag)) {
            return Condition::NEVER;
        }
        Condition::all(filter.0.iter().map(|tag| {
            let (name, is_wanted) = split(tag);
            let clients = match name.strip_suffix(WILDCARD) {
                Some(start) => {
                    let names = self.names().filter(|name| name.starts_with(start));
                    Condition::any(names.map(|name| self.of_tag(name)))
                }
                None => self.of_tag(name),
            };
            if is_wanted { clients } else { clients.not() }
        }))
    }

    /// Returns the tags that these clients may have, and others may not.
    pub(super) fn local(&self) -> impl Iterator<Item = &str> {
        self.derived.keys().copied()
    }

    /// True if all these clients have a tag.
    pub(super) fn has_for_certain(&self, tag: &str) -> bool {
        self.derived.get(tag) == Some(&Condition::ALWAYS)
    }

    fn names(&self) -> impl Iterator<Item = &str> {
        self.local().chain(self.tags.classes.keys().map(String::as_str)).chain(BUILT_IN)
    }

    fn of_tag(&self, tag: &str) -> Condition {
        match (self.derived.get(tag), tag) {
            (Some(clients), _) => clients.clone(),
            (_, "known") => self.tags.known(),
            (_, "bootp") => Condition::bootp(),
            _ if self.tags.classes.contains_key(tag) => Condition::Member(tag.into()),
            _ => Condition::NEVER,
        }
    }
}
