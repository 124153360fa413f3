//! Client classes.

use super::Importer;
use super::expression::{ExpressionReader, member};
use super::object::KeaObject;
use super::parameters::{Inherited, Level};
use crate::condition::Condition;
use crate::network::Class;
use crate::parameters::{LeaseTimes, Parameters};
use crate::report::FileLine;
use std::collections::{BTreeMap, BTreeSet};

/// The classes that are evaluated on request.
#[derive(Default)]
pub(super) struct Required {
    /// The places that request them, by the names of the classes.
    pub(super) places: BTreeMap<String, Vec<Condition>>,
    /// The classes that each subnet requests, and those of each host, in their order.
    pub(super) lists: Vec<(FileLine, Vec<String>)>,
}

/// The time at which Kea puts a client into a class. The options of an earlier one count first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Turn {
    All,
    Vendor,
    OfHost,
    Tested,
    Known,
    TestedAfterHost,
    Requested,
}

impl Importer<'_> {
    /// Reserves the names of all classes, so that generated ones get others.
    pub(super) fn reserve_names(&mut self, classes: &[KeaObject<'_>]) {
        for class in classes {
            self.generated.reserve_name(class.peek("name").unwrap_or_default());
        }
    }

    /// Reads `client-classes`, and puts them into the order in which Kea assigns them.
    pub(super) fn classes(&mut self, sections: Vec<KeaObject<'_>>) {
        let (mut classes, mut after_host) = (Vec::new(), BTreeSet::new());
        for mut section in sections {
            let name = section.text("name").unwrap_or_default().to_owned();
            let is_limited =
                [section.boolean("only-if-required"), section.boolean("only-in-additional-list")]
                    .contains(&Some(true));
            let has_test = section.peek("test").is_some_and(|test| !test.is_empty());
            let condition = self.class_condition(&mut section, &name, false);
            let needs_host = condition.uses_known()
                || condition.members().into_iter().any(|name| after_host.contains(name));
            let turn = match &name[..] {
                _ if is_limited => Turn::Requested,
                "ALL" => Turn::All,
                "KNOWN" | "UNKNOWN" => Turn::Known,
                _ if needs_host => Turn::TestedAfterHost,
                _ if has_test => Turn::Tested,
                _ if condition == Condition::Nobody => Turn::OfHost,
                _ => Turn::Vendor,
            };
            after_host.extend(needs_host.then(|| name.clone()));
            let places = self.required.places.remove(&name).unwrap_or_default();
            let condition =
                if is_limited { Condition::any(places).and(condition) } else { condition };
            for definition in section.sections("option-def", &mut self.report) {
                self.define(definition);
            }
            let mut parameters =
                self.parameters(&mut section, &Inherited::default(), Level::Class).parameters;
            if is_limited && std::mem::take(&mut parameters.lease) != LeaseTimes::default() {
                let advice = "Kea evaluated this class only after choosing the lease time, so \
                    the class's lease time had no effect.";
                self.report.unneeded(
                    &section.place,
                    &format!("lease time for class {name}"),
                    advice,
                );
            }
            let rules = if name == "DROP" { vec![("ignore", true.into())] } else { Vec::new() };
            classes.push((
                turn,
                Class { parameters, rules, ..Class::new(name, &section.place, condition) },
            ));
            section.finish(&mut self.report);
        }
        classes.sort_by_key(|(turn, _)| *turn);
        self.report_turns(&classes);
        self.put_hosts_first(&mut classes);
        self.network.classes.extend(classes.into_iter().map(|(_, class)| class));
    }

    /// A class counts earlier for hosts that name it. If that matters, they get a copy at that turn.
    fn put_hosts_first(&mut self, classes: &mut Vec<(Turn, Class)>) {
        let start = classes.partition_point(|(turn, _)| *turn <= Turn::OfHost);
        let (mut copies, mut before) = (Vec::new(), Parameters::default());
        for (_, class) in &classes[start..] {
            let own = class.parameters.beside(&Parameters::default());
            let mut hosts =
                self.hosts.iter_mut().filter(|it| it.classes.contains(&class.name)).peekable();
            if own.beside(&before) != own && hosts.peek().is_some() {
                let name = self.generated.free_name(&format!("{}-hosts", class.name));
                hosts.for_each(|host| _ = host.classes.insert(name.clone()));
                let copy = Class::new(name, &class.place, Condition::Nobody);
                copies.push((Turn::OfHost, Class { parameters: class.parameters.clone(), ..copy }));
            }
            before = before.within(&own);
        }
        classes.splice(start..start, copies);
    }

    /// Reports where Kea asks for a class before a client can be in it, or in another order.
    fn report_turns(&mut self, classes: &[(Turn, Class)]) {
        let of_hosts: BTreeSet<&str> =
            self.hosts.iter().flat_map(|it| &it.classes).map(|it| &it[..]).collect();
        let mut late: BTreeSet<&str> = of_hosts.into_iter().chain(["KNOWN", "UNKNOWN"]).collect();
        for (turn, class) in classes {
            let is_late = *turn >= Turn::Known
                || class.condition.members().iter().any(|it| late.contains(it));
            late.extend(is_late.then_some(&class.name[..]));
        }
        for (place, name) in self.guards.iter().filter(|(_, name)| late.contains(&name[..])) {
            let advice = "In Kea, assigning a host to this class did not affect subnet selection, \
                because the subnet was selected first. In Leasehold, the class can change which \
                subnet the host uses. To keep Kea's subnet selection, remove the host from the \
                class.";
            self.report.changed(place, &format!("\"client-class\": {name:?}"), advice);
        }
        let positions: BTreeMap<&str, (usize, Turn)> = classes
            .iter()
            .enumerate()
            .map(|(at, (turn, class))| (&class.name[..], (at, *turn)))
            .collect();
        for (place, names) in &self.required.lists {
            let found = names.iter().filter_map(|name| positions.get(&name[..]));
            if !found.filter(|(_, turn)| matches!(turn, Turn::Requested | Turn::OfHost)).is_sorted()
            {
                let advice = "If two of these classes set the same option or parameter, their \
                    order in network.toml now determines which one takes precedence. Their order \
                    in this Kea class list no longer matters.";
                self.report.changed(place, &names.join(", "), advice);
            }
        }
    }

    pub(super) fn class_condition(
        &mut self,
        section: &mut KeaObject<'_>,
        name: &str,
        is_ipv6: bool,
    ) -> Condition {
        let Some(node) = section.take("test").filter(|node| node.text() != Some("")) else {
            return Some(member(name))
                .filter(|it| it.members().is_empty())
                .unwrap_or(Condition::Nobody);
        };
        let text = node.text().unwrap_or_default();
        let reader = ExpressionReader::new(text, &self.network.definitions);
        let read = if is_ipv6 { reader.for_ipv6() } else { reader }.condition();
        let read = read.and_then(|condition| condition.text().map(|_| condition));
        read.unwrap_or_else(|reason| {
            let advice = format!(
                "{reason} Write the `match` expression for this [[class]] manually. Until you \
                 do, the class matches no clients."
            );
            self.report.missing(&node.place, &format!("{name}: {text}"), advice);
            Condition::Nobody
        })
    }
}
