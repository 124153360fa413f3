//! `[[when]]`: settings of a level that count only for some of its clients.

use super::boot::BootKeys;
use super::{classes, lease, options};
use crate::expression::Names;
use crate::limits::CONDITIONALS_MAX;
use ops_config_file::{ConfigValue, Section};
use replication_ledger::{Boot, Condition, Conditional, LeaseTimeOverrides, OptionValue, Sending};

const _: () = assert!(CONDITIONALS_MAX <= Conditional::LEN_MAX);

/// The beginning of the message about a list that exceeds [`CONDITIONALS_MAX`].
pub(super) const TOO_MANY: &str = "too many `when` entries";

/// The values that a level sets for all of its clients.
pub(super) struct Unconditional<'l> {
    pub(super) options: &'l [OptionValue],
    /// The fields, as in [`Boot::without`].
    pub(super) boot: u8,
    pub(super) lease: LeaseTimeOverrides,
}

/// Reads the conditional settings of a section. Those of outer levels follow them.
pub(super) fn read(
    section: &mut Section<'_>,
    names: Names<'_>,
    fits_default: bool,
    outer: Vec<Conditional>,
) -> Vec<Conditional> {
    read_list(section.take("when"), names, outer, |condition, when| {
        let own = when.section("options").map(|keys| options::read(&keys, names.definitions));
        let boot = when.section("boot").map(|keys| BootKeys::read(keys, names.definitions));
        let boot = boot.unwrap_or_default();
        let lease = when.section("lease").map(|keys| lease::span(keys, fits_default));
        Conditional {
            condition,
            options: own.unwrap_or_default(),
            boot: boot.values,
            lease: lease.unwrap_or_default(),
        }
    })
}

/// Reads a list of either family. `read_one` takes the keys beside `match`.
pub(super) fn read_list<T>(
    list: Option<ConfigValue<'_>>,
    names: Names<'_>,
    outer: Vec<T>,
    read_one: impl Fn(Condition, &mut Section<'_>) -> T,
) -> Vec<T> {
    let mut all = Vec::new();
    for item in list.map(|item| item.items()).unwrap_or_default() {
        if all.len() + outer.len() >= CONDITIONALS_MAX {
            item.fail(format!(
                "{TOO_MANY} (the limit is {} per section, including entries \
                 inherited from enclosing sections); merge entries that set the same values",
                CONDITIONALS_MAX
            ));
            break;
        }
        let Some(mut when) = item.section() else { continue };
        let condition = when
            .need(
                "match",
                "specify the expression that determines which clients receive these settings",
            )
            .and_then(|item| classes::condition(&item, names));
        all.push(read_one(condition.unwrap_or_default(), &mut when));
        when.finish();
    }
    all.extend(outer);
    all
}

/// Returns what is left of an outer level's conditional settings inside a level with these values.
pub(super) fn beside(outer: &[Conditional], inner: &Unconditional<'_>) -> Vec<Conditional> {
    let left = outer.iter().cloned().map(|mut when| {
        when.options.retain_mut(|option| {
            let Some(own) = inner.options.iter().find(|own| own.code == option.code) else {
                return true;
            };
            if own.merges {
                return true;
            }
            // `always` holds whichever level has the value.
            *option = OptionValue { sending: option.sending, ..own.clone() };
            option.sending == Sending::Always && own.sending == Sending::Usual
        });
        // Conditional values are looked up first, so the inner sub-options must precede them here.
        let overlaps = |own: &OptionValue| when.options.iter().any(|it| it.code == own.code);
        let merging = inner.options.iter().filter(|own| own.merges && overlaps(own));
        when.options = options::within(merging.cloned().collect(), &when.options);
        when.boot = when.boot.with_fields_of(&Boot::default(), inner.boot);
        let (times, own) = (&mut when.lease, inner.lease);
        times.default_seconds.take_if(|_| own.default_seconds.is_some());
        times.min_seconds.take_if(|_| own.min_seconds.is_some());
        times.max_seconds.take_if(|_| own.max_seconds.is_some());
        when
    });
    let has_values = |when: &Conditional| {
        !when.options.is_empty() || when.boot.decided() != 0 || when.lease != Default::default()
    };
    left.filter(has_values).collect()
}

#[cfg(test)]
mod tests {
    use crate::network;

    #[test]
    fn an_inner_level_replaces_the_conditional_values_of_outer_ones() {
        let text = r#"
            [[when]]
            match = "exists option.user-class"
            boot = { file = "all", server_name = "depot" }
            lease = { default = "10m" }
            options = { domain-name = "all" }
            [[subnet]]
            prefix = "10.0.0.0/24"
            boot = { file = "" }
            options = { domain-name = "own" }
            [[subnet.when]]
            match = "known"
            boot = { without = ["next_server"] }
        "#;
        let settings = network("network.toml", text).expect("it is valid");
        let [own, outer] = &settings.subnets[0].conditionals[..] else { panic!("{settings:?}") };
        assert_eq!(own.boot.without, replication_ledger::Boot::NEXT_SERVER);
        assert_eq!((&outer.boot.file[..], &outer.boot.server_name[..]), ("", "depot"));
        assert_eq!((outer.options.len(), outer.lease.default_seconds), (0, Some(600)));
    }

    #[test]
    fn an_outer_level_can_have_the_value_of_an_inner_one_sent_unasked() {
        let text = r#"
            [[when]]
            match = "known"
            options = { domain-name = { value = "all", send = "always" } }
            [[subnet]]
            prefix = "10.0.0.0/24"
            options = { domain-name = "own" }
        "#;
        let settings = network("network.toml", text).expect("it is valid");
        let option = &settings.subnets[0].conditionals[0].options[0];
        assert_eq!((&option.data[..], option.sending), (&b"own"[..], super::Sending::Always));
    }

    #[test]
    fn mistakes_are_named() {
        let check = |text: &str, expected: &str| {
            let error = network("network.toml", text).expect_err("it is wrong").to_string();
            assert!(error.contains(expected), "{error}");
        };
        check("[[when]]\nboot.file = 'a'", "specify the expression");
        check(&"[[when]]\nmatch = 'known'\n".repeat(65), "when[64]: too many `when` entries");
        check("[boot]\nwithout = ['name']", "`name` is not a valid field");
        check("[boot]\nfile = 'a'\nwithout = ['file']", "is set, but is also suppressed");
    }
}
