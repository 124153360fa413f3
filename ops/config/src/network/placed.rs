//! Lists of values that keep their positions in the file, for later checks.

use ops_config_file::ConfigValue;

/// Values with their positions in the file.
pub(super) type Placed<'a, T> = Vec<(T, ConfigValue<'a>)>;

pub(super) fn listed(list: Option<ConfigValue<'_>>) -> std::vec::IntoIter<ConfigValue<'_>> {
    list.map(|list| list.items()).unwrap_or_default().into_iter()
}

/// Parses every string of a list. Strings with an error are reported and left out.
pub(super) fn placed<T>(
    list: Option<ConfigValue<'_>>,
    parse: fn(&str) -> Result<T, String>,
) -> Placed<'_, T> {
    listed(list).filter_map(|item| Some((item.parse(parse)?, item))).collect()
}

pub(super) fn values<T: Clone>(placed: &Placed<'_, T>) -> Vec<T> {
    placed.iter().map(|(value, _)| value.clone()).collect()
}
