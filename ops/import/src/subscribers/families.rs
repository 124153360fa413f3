//! Finds classes whose conditions differ only in their constants.

use crate::condition::Condition;
use crate::term::Term;
use server_wire::PART_LEN_MAX;
use std::collections::BTreeMap;

/// Separates the values of a key that has several.
const SEPARATOR: u8 = b',';

/// Classes that one key can tell apart. No client is in two of them.
pub(super) struct Family {
    pub(super) value: Term,
    /// The part of the condition that all of them have.
    pub(super) condition: Condition,
    /// The position of each class, and its values of the key.
    pub(super) members: Vec<(usize, Vec<Vec<u8>>)>,
}

/// The constants with which a class compares each of its values.
type Constants = Vec<Vec<Vec<u8>>>;

/// Returns the families of these classes, the largest first.
pub(super) fn families<'c>(classes: impl Iterator<Item = (usize, &'c Condition)>) -> Vec<Family> {
    let mut shapes: BTreeMap<_, Vec<(usize, Constants)>> = BTreeMap::new();
    for (position, condition) in classes {
        let row = match condition {
            Condition::All(row) => &row[..],
            other => std::slice::from_ref(other),
        };
        let (mut equalities, mut rest) = (Vec::new(), Vec::new());
        for part in row {
            match part.equality() {
                Some(equality) => equalities.push(equality),
                None => rest.push(part.clone()),
            }
        }
        equalities.sort();
        let (terms, constants): (Vec<Term>, _) = equalities.into_iter().unzip();
        shapes.entry((terms, rest)).or_default().push((position, constants));
    }
    let found = shapes.into_iter().filter_map(|((terms, rest), all)| family(&terms, rest, &all));
    let mut found: Vec<Family> = found.collect();
    found.sort_by_key(|family| std::cmp::Reverse(family.members.len()));
    found
}

fn family(terms: &[Term], rest: Vec<Condition>, all: &[(usize, Constants)]) -> Option<Family> {
    let (_, first) = all.first()?;
    let (varying, common): (Vec<usize>, Vec<usize>) =
        (0..terms.len()).partition(|at| all.iter().any(|(_, own)| own[*at] != first[*at]));
    let common = common.into_iter().map(|at| terms[at].among(first[at].clone()));
    let condition = Condition::all(common.chain(rest));
    // The joined value is unambiguous if none of the constants contains the separator.
    let is_text = |octet: &u8| (0x20..0x7f).contains(octet) && *octet != SEPARATOR;
    let is_plain = |at: &usize| {
        varying.len() == 1 || all.iter().flat_map(|(_, own)| &own[*at]).flatten().all(is_text)
    };
    let are_plain: Vec<bool> = varying.iter().map(is_plain).collect();
    let join = |part: &dyn Fn(usize) -> Term| {
        let parts = varying.iter().zip(&are_plain).flat_map(|(at, is_plain)| {
            [vec![SEPARATOR].into(), if *is_plain { part(*at) } else { part(*at).hex(b"") }]
        });
        Term::concat(parts.skip(1))
    };
    let values = |own: &Constants| match varying[..] {
        [] => None,
        [only] => Some(own[only].clone()),
        _ if varying.iter().any(|at| own[*at].len() != 1) => None,
        _ => Some(vec![join(&|at| own[at][0].clone().into()).constant()?.to_vec()]),
    };
    let mut members: Vec<_> =
        all.iter().filter_map(|(at, own)| Some((*at, values(own)?))).collect();
    let mut counts: BTreeMap<Vec<u8>, usize> = BTreeMap::new();
    for value in members.iter().flat_map(|(_, values)| values) {
        *counts.entry(value.clone()).or_default() += 1;
    }
    let fits = |value: &Vec<u8>| counts[value] == 1 && (1..=PART_LEN_MAX).contains(&value.len());
    members.retain(|(_, values)| values.iter().all(fits));
    (members.len() > 1).then(|| Family { value: join(&|at| terms[at].clone()), condition, members })
}

/// True unless a condition compares a field with a list, whose values would get separate limits.
pub(crate) fn has_one_value(condition: &Condition) -> bool {
    match condition {
        Condition::All(row) => row.iter().all(has_one_value),
        other => other.equality().is_none_or(|(_, values)| values.len() == 1),
    }
}
