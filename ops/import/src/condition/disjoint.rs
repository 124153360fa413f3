//! Recognizes conditions that no client satisfies together.

use super::{Condition, Relation};
use std::collections::BTreeSet;

impl Condition {
    /// True if it is evident that no client satisfies both conditions.
    pub(crate) fn excludes(&self, other: &Condition) -> bool {
        are_disjoint(self, other)
    }
}

fn are_disjoint(one: &Condition, other: &Condition) -> bool {
    use Condition::{All, Any, Exists, Is, Not};
    match (one, other) {
        (Not(inner), rest) | (rest, Not(inner)) if **inner == *rest => true,
        (Any(row), rest) | (rest, Any(row)) => row.iter().all(|part| are_disjoint(part, rest)),
        (All(row), rest) | (rest, All(row)) => row.iter().any(|part| are_disjoint(part, rest)),
        (Not(inner), Is(part, ..)) | (Is(part, ..), Not(inner)) => {
            matches!(&**inner, Exists(field) if *field == part.field)
        }
        _ if have_different_values(one, other) => true,
        (Is(part, relation, values), Is(other_part, other_relation, other_values)) => {
            let is_anchored = |relation| matches!(relation, Relation::Among | Relation::StartsWith);
            if (&part.field, part.start) != (&other_part.field, other_part.start)
                || !(is_anchored(*relation) && is_anchored(*other_relation))
            {
                return false;
            }
            let are_complete = part.end == other_part.end
                && (*relation, *other_relation) == (Relation::Among, Relation::Among);
            let shortest = values.iter().chain(other_values).map(Vec::len).min();
            let compared_len = shortest.filter(|_| !are_complete).unwrap_or(usize::MAX);
            let ignores_case = part.ignores_case || other_part.ignores_case;
            let compared = |value: &Vec<u8>| {
                let prefix = &value[..compared_len.min(value.len())];
                if ignores_case { prefix.to_ascii_lowercase() } else { prefix.to_vec() }
            };
            let taken: BTreeSet<Vec<u8>> = values.iter().map(compared).collect();
            !other_values.iter().any(|value| taken.contains(&compared(value)))
        }
        _ => false,
    }
}

/// True if both compare the same value, and have no constant in common.
fn have_different_values(one: &Condition, other: &Condition) -> bool {
    one.equality().zip(other.equality()).is_some_and(|((term, values), (same, others))| {
        let taken: BTreeSet<Vec<u8>> = values.into_iter().collect();
        term == same && !others.iter().any(|value| taken.contains(value))
    })
}
