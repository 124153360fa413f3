//! Finds limits that the old server's leases already exceed.
//!
//! Leasehold renews such leases, so the replies are equal. Only the next new client would be refused.

use crate::cause::{Cause, Difference};
use crate::server::Decision;
use replication_ledger::{Bind, Class, ClassNumber, IaType, LedgerView};

/// Returns a difference for each limit that is exceeded now that the decision's leases count.
pub(crate) fn exceeded_limits(decision: &Decision, view: &impl LedgerView) -> Vec<Difference> {
    let all = view.globals().settings.classes.iter();
    let classes = Vec::from_iter(all.filter(|class| decision.classes.contains(&class.name)));
    let limits = decision.binds.iter().flat_map(|bind| limits_of(bind, &classes));
    let exceeded = limits.filter_map(|(subject, number, max)| {
        let count = view.held_in_class(number);
        let (old, new) = (format!("{count} or more leases"), format!("a limit of {max}"));
        (count > max.into()).then(|| Difference::new(Cause::OverLimit, subject, old, new))
    });
    exceeded.collect()
}

/// Returns the description, the counter and the maximum of each limit that a lease counts toward.
fn limits_of(bind: &Bind, classes: &[&Class]) -> Vec<(String, ClassNumber, u32)> {
    let ia_type = bind.details.v6().map(|lease| IaType::of(lease.prefix));
    let totals = classes.iter().filter_map(|class| {
        let (number, max) = match ia_type {
            None => class.limited().zip(class.addresses_max),
            Some(ia_type) => class.limited6(ia_type).zip(class.ipv6.limits(ia_type).total),
        }?;
        Some((format!("total of class {}", class.name), number, max))
    });
    let per_key = classes.iter().filter_map(|class| Some((class.key_limit?.max(ia_type)?, *class)));
    let mut per_key = Vec::from_iter(per_key);
    let numbers = Vec::from_iter(bind.classes.numbers().iter().filter(|number| number.is_of_key()));
    // The counters are in the order of the classes. If the client lacks one of the keys, only the
    // highest limit is certain.
    if numbers.len() != per_key.len() {
        let highest = per_key.iter().copied().max_by_key(|(max, _)| *max);
        per_key = Vec::from_iter(highest.into_iter().cycle().take(numbers.len()));
    }
    let per_key = numbers.into_iter().zip(per_key);
    let per_key = per_key
        .map(|(number, (max, class))| (format!("limit of class {}", class.name), *number, max));
    totals.chain(per_key).collect()
}
