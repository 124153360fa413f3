//! Scopes with their ranges, policies and reservations.

use super::Importer;
use super::element::Element;
use super::options::{Values, fixed_lease};
use crate::condition::Condition;
use crate::hosts::{Host, KeyKind};
use crate::network::{Class, Pool, Subnet};
use crate::prefix::Prefix;
use ops_tables::powershell::WindowsClient;
use std::net::Ipv4Addr;

/// The first and the last address of a range, as numbers.
type Span = (u32, u32);

fn span(range: &Element) -> Result<Span, String> {
    Ok((range.address("startrange")?.into(), range.address("endrange")?.into()))
}

/// Returns the parts of a range that are in none of the others.
fn without((mut first, last): Span, others: &[Span]) -> Vec<Span> {
    let mut others: Vec<&Span> = others.iter().filter(|it| it.0 <= last && first <= it.1).collect();
    others.sort();
    let mut parts = Vec::new();
    for (from, to) in others {
        parts.extend((first < *from).then(|| (first, from - 1)));
        if *to >= last {
            return parts;
        }
        first = first.max(to + 1);
    }
    parts.extend((first <= last).then_some((first, last)));
    parts
}

/// Parses a time such as `8.00:00:00`.
fn seconds(text: &str) -> Option<u32> {
    let (days, time) = text.split_once('.').filter(|it| !it.0.contains(':')).unwrap_or(("0", text));
    let parts: Vec<&str> = time.split([':', '.']).collect();
    let numbers = [days].into_iter().chain(parts.get(..3)?.iter().copied()).map(str::parse::<u32>);
    let seconds = numbers
        .zip([86_400, 3600, 60, 1])
        .map(|(number, unit)| Some(u64::from(number.ok()?) * unit));
    Some(u32::try_from(seconds.sum::<Option<u64>>()?).unwrap_or(u32::MAX))
}

impl Importer<'_> {
    /// Returns the values of a server or a scope, with those of its policies first. Also returns
    /// these policies with their clients.
    pub(super) fn with_policies<'e>(
        &mut self,
        object: &'e Element,
    ) -> (Values, Vec<(&'e Element, Condition)>) {
        let mut policies: Vec<&Element> = object.list("policies").collect();
        policies.sort_by_key(|policy| {
            policy.value("processingorder").parse::<u32>().unwrap_or(u32::MAX)
        });
        let (mut values, mut active) = (Values::default(), Vec::new());
        for policy in policies {
            let shown = format!("policy {}", policy.value("name"));
            if object.is("activatepolicies", "false") || policy.is("enabled", "false") {
                self.report.unneeded(&policy.place, &shown, "This policy is disabled.");
                continue;
            }
            match self.classes.of_policy(policy) {
                Ok(clients) => {
                    self.add_values(policy, &clients, &mut values);
                    active.push((policy, clients));
                }
                Err(reason) => {
                    let advice = format!(
                        "This policy was left out: {reason}. Recreate the \
                        policy as a [[class]]."
                    );
                    self.report.missing(&policy.place, &shown, advice);
                }
            }
        }
        self.add_values(object, &Condition::ALWAYS, &mut values);
        (values, active)
    }

    /// # Errors
    /// It lacks an address.
    pub(super) fn scope(&mut self, scope: &Element, server: &Values) -> Result<(), String> {
        let prefix = Prefix::with_mask(scope.address("scopeid")?, scope.address("subnetmask")?);
        let mut subnet = Subnet::new(
            prefix.ok_or("the subnet mask is not valid for the scope ID")?,
            &scope.place,
        );
        let (values, policies) = self.with_policies(scope);
        subnet.pools = self.pools(scope, &policies)?;
        subnet.network = Some(scope.value("superscopename").to_owned()).filter(|it| !it.is_empty());
        subnet.parameters = self.parameters(&[&values, server], &scope.place);
        let duration = seconds(scope.value("leaseduration")).map(fixed_lease);
        subnet.parameters.lease = subnet.parameters.lease.within(&duration.unwrap_or_default());
        if scope.is("type", "both") || scope.is("type", "bootp") {
            subnet.parameters.set_client("bootp", "automatic");
        }
        for step in server.steps.iter().filter(|step| step.condition != Condition::ALWAYS) {
            if step.parameters.beside(&subnet.parameters) != step.parameters {
                let advice = "This option is set both in a scope and in a server-level policy or \
                    class. The scope's value now takes precedence. To give the policy or class \
                    precedence, move the [[when]] section for that policy or class into the \
                    scope's subnet in network.toml.";
                self.report.changed(
                    &step.place,
                    &format!("an option in scope {}", subnet.prefix),
                    advice,
                );
            }
        }
        let names = [scope.value("name"), scope.value("description")];
        let comment =
            names.into_iter().filter(|text| !text.is_empty()).collect::<Vec<_>>().join(": ");
        self.network.comments.extend((!comment.is_empty()).then(|| (scope.place.clone(), comment)));
        self.reservations(scope, Some(subnet.prefix), &[&values, server]);
        self.network.subnets.push(subnet);
        Ok(())
    }

    /// Returns the pools. A client of a policy with ranges gets addresses only from such ranges.
    fn pools(
        &mut self,
        scope: &Element,
        policies: &[(&Element, Condition)],
    ) -> Result<Vec<Pool>, String> {
        let mut taken = scope.list("exclusionranges").map(span).collect::<Result<Vec<_>, _>>()?;
        let (mut pools, mut served) = (Vec::new(), Vec::new());
        let mut add = |spans: Vec<Span>, object: &Element, classes: Vec<String>| {
            let pool =
                |(first, last): Span| Pool::new(Ipv4Addr::from(first), last.into(), &object.place);
            pools.extend(
                spans.into_iter().map(|span| Pool { classes: classes.clone(), ..pool(span) }),
            );
        };
        for (policy, clients) in policies {
            for range in policy.list("ipranges") {
                let (name, span) = (self.class_of(policy, clients), span(range)?);
                served.push(Condition::Member(name.clone()));
                add(without(span, &taken), range, vec![name]);
                taken.push(span);
            }
        }
        let others = self.generated.for_pool(Condition::any(served).not(), &scope.place);
        add(without(span(scope)?, &taken), scope, others);
        Ok(pools)
    }

    /// Returns the class of a policy. Policies of many scopes share one.
    fn class_of(&mut self, policy: &Element, clients: &Condition) -> String {
        if let Some(class) = self.network.classes.iter().find(|class| class.condition == *clients) {
            return class.name.clone();
        }
        let name = self.generated.free_name(policy.value("name"));
        self.network.classes.push(Class::new(name.clone(), &policy.place, clients.clone()));
        name
    }

    pub(super) fn reservations(
        &mut self,
        object: &Element,
        subnet: Option<Prefix>,
        outer: &[&Values],
    ) {
        for reservation in object.list("reservations") {
            match self.reservation(reservation, outer) {
                Ok(host) => self.hosts.push(Host { subnet, ..host }),
                Err(reason) => {
                    let advice = format!("This reservation was left out: {reason}.");
                    self.report.missing(&reservation.place, reservation.value("name"), advice);
                }
            }
        }
    }

    fn reservation(&mut self, reservation: &Element, outer: &[&Values]) -> Result<Host, String> {
        let mut host = Host::new(reservation.value("name"), &reservation.place);
        host.addresses.insert(reservation.address("ipaddress")?);
        host.keys.insert(match WindowsClient::parse(reservation.value("clientid"))? {
            WindowsClient::Mac(octets) => (KeyKind::Mac, octets),
            WindowsClient::Identifier(octets) => (KeyKind::ClientId, octets),
        });
        host.note = Some(reservation.value("description").to_owned()).filter(|it| !it.is_empty());
        if reservation.list("optionvalues").next().is_none() {
            return Ok(host);
        }
        let mut own = Element::new("", &host.place);
        for option in reservation.list("optionvalues") {
            match option.is("optionid", "12") && option.is("vendorclass", "") {
                true => host.host_name = Some(option.value("value").to_owned()),
                false => own.add("optionvalues", option.clone()),
            }
        }
        let mut values = Values::default();
        self.add_values(&own, &Condition::ALWAYS, &mut values);
        let parameters = self.parameters(&[&[&values], outer].concat(), &host.place);
        self.generated.for_host(&mut host, parameters, &mut self.report);
        Ok(host)
    }
}
