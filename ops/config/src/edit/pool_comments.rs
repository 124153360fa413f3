//! Keeps the comments of a range in `pools` when it becomes a `[[subnet.pool]]`.

use super::entries::any_range;
use super::merge::{gaps, raw};
use replication_ledger::Range6;
use toml_edit::{Item, Table};

/// Returns the ranges in `pools` that have comments, with these as whole lines.
pub(super) fn of_ranges(subnet: &Table) -> Vec<(Range6, String)> {
    let Some((key, Item::Value(list))) = subnet.get_key_value("pools") else { return Vec::new() };
    let Some(array) = list.as_array() else { return Vec::new() };
    let gaps = gaps(array);
    // The key goes with its last range.
    let of_key = [raw(key.leaf_decor().prefix()), raw(list.decor().suffix())];
    let [above, behind] = of_key.map(|text| if array.len() == 1 { text } else { "" });
    let commented = array.iter().enumerate().filter_map(|(position, range)| {
        let texts = [above, &gaps[position].1, &gaps[position + 1].0, behind];
        let lines = texts.into_iter().flat_map(str::lines).map(str::trim);
        let lines: String =
            lines.filter(|it| it.starts_with('#')).map(|it| it.to_owned() + "\n").collect();
        Some((any_range(range.as_str()?)?, lines)).filter(|(_, lines)| !lines.is_empty())
    });
    commented.collect()
}

/// Puts the comments of each range above the new table that has it now.
pub(super) fn give_to_tables(subnet: &mut Table, comments: &[(Range6, String)]) {
    let Some(Item::ArrayOfTables(pools)) = subnet.get_mut("pool") else { return };
    for pool in pools.iter_mut().filter(|pool| pool.position().is_none()) {
        let range = pool.get("range").and_then(|range| any_range(range.as_str()?));
        let is_same = |old: &Range6| range.is_some_and(|new| new.intersection(old).is_some());
        if let Some((_, lines)) = comments.iter().find(|(old, _)| is_same(old)) {
            pool.decor_mut().set_prefix(format!("\n{lines}"));
        }
    }
}
