//! Reads the `circuit-id` column. Spaces separate values in every list column, but many switches
//! also put spaces inside one circuit-id.

use crate::hosts::values;
use crate::records::{Record, RowReader};
use ops_config::HostEntry;
use serde_json::json;

const COLUMN: &str = "circuit-id";
/// The exports of all releases start with this many identical columns.
const EXPORT_COLUMNS_LEN: usize = 18;

/// The meaning of spaces in a `circuit-id` cell that is not a JSON array.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum CircuitIdSpaces {
    /// Decide for each cell, and report the ambiguous ones.
    #[default]
    Guess,
    /// Spaces separate circuit-ids.
    Split,
    /// Each cell is one circuit-id.
    Keep,
}

pub(crate) fn read(row: &mut RowReader<'_>) -> Vec<String> {
    let is_export = HostEntry::COLUMNS[..EXPORT_COLUMNS_LEN].iter().all(|it| row.has_column(it));
    let cells = row.all(COLUMN).flat_map(|cell| match row.circuit_id_spaces {
        _ if cell.starts_with("[\"") => values(cell),
        CircuitIdSpaces::Keep => vec![cell.to_owned()],
        CircuitIdSpaces::Guess if !is_export => guess(row, cell),
        CircuitIdSpaces::Guess | CircuitIdSpaces::Split => values(cell),
    });
    cells.collect()
}

fn guess(row: &mut RowReader<'_>, cell: &str) -> Vec<String> {
    let words = values(cell);
    let is_digit = |c: char| c.is_ascii_digit();
    let shape = |word: &str| word.replace(is_digit, "");
    let are_alike = words.windows(2).all(|pair| shape(&pair[0]) == shape(&pair[1]));
    if are_alike || words.iter().any(|word| word.starts_with("0x")) {
        return words;
    }
    let has_port_number = words.iter().skip(1).any(|word| word.starts_with(is_digit));
    let reading = match has_port_number {
        true => "one circuit-id".to_owned(),
        false => format!("{} circuit-ids", words.len()),
    };
    let (one, several) = (json!([cell]), json!(words));
    let message = format!(
        "`{cell}` is ambiguous and is read as {reading}; write {one} for a single value or \
         {several} for separate values. To choose how spaces are treated throughout the file, run \
         `host import` with `--circuit-id-spaces keep` or `--circuit-id-spaces split`"
    );
    if has_port_number || words.iter().all(|word| word.contains(is_digit)) {
        row.advise(COLUMN, &message);
    } else {
        // Text such as `north hall` is unlikely to be a list of ports.
        row.warn(COLUMN, &message);
    }
    if has_port_number { vec![cell.to_owned()] } else { words }
}

#[cfg(test)]
mod tests {
    use super::CircuitIdSpaces::{Guess, Keep, Split};
    use super::*;
    use crate::limits::PROBLEMS_LEN_MAX;
    use crate::{Checked, Times, check, records};

    fn import(rows: &str, spaces: CircuitIdSpaces) -> (Vec<String>, Checked) {
        let file = format!("name;circuit-id\n{rows}");
        let times = Times::new(jiff::tz::TimeZone::UTC);
        let checked = check::<HostEntry>(file.as_bytes(), times, spaces).expect("a valid file");
        let hosts = records::<HostEntry, _>(file.as_bytes(), &checked).expect("a valid file");
        (hosts.flat_map(|host| host.expect("a valid row").1.circuit_id).collect(), checked)
    }

    #[test]
    fn ambiguous_cells_are_reported_unless_the_caller_chooses() {
        for (cell, count, advisories, warnings) in [
            ("eth0/7 eth0/8", 2, 0, 0),
            ("eth0 0x0001", 2, 0, 0),
            ("1/A1 2/B1", 1, 1, 0),
            ("eth 0/7", 1, 1, 0),
            ("Gi1/0/1 Te1/1/1", 2, 1, 0),
            ("north hall", 2, 0, 1),
        ] {
            let row = format!("port;{cell}");
            let reported = |it: &Checked| (it.advisories.lines().len(), it.warnings.lines().len());
            let (ids, checked) = import(&row, Guess);
            assert_eq!((ids.len(), reported(&checked)), (count, (advisories, warnings)), "{cell}");
            for (spaces, expected) in [(Keep, vec![cell]), (Split, cell.split(' ').collect())] {
                let (ids, checked) = import(&row, spaces);
                assert_eq!(ids, expected);
                assert_eq!(reported(&checked), (0, 0), "{cell}");
            }
        }
    }

    #[test]
    fn json_arrays_are_read_the_same_in_every_mode() {
        for spaces in [Guess, Keep, Split] {
            assert_eq!(import(r#"port;["eth 0/7","b"]"#, spaces).0, ["eth 0/7", "b"]);
        }
    }

    #[test]
    fn the_number_of_messages_is_limited() {
        let (_, checked) = import(&"port;eth 0/7\n".repeat(PROBLEMS_LEN_MAX + 5), Guess);
        assert_eq!(checked.advisories.lines()[PROBLEMS_LEN_MAX..], ["and 5 more"]);
    }
}
