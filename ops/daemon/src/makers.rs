//! Reads the makers of network cards from the files of Debian's package `ieee-data`.

use ops_console::makers::Makers;
use ops_tables::Table;
use std::fs::File;
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};

const FOLDER: &str = "/usr/share/ieee-data";
const FILES: [&str; 4] = ["oui.csv", "mam.csv", "oui36.csv", "iab.csv"];

/// Returns the makers; none if the package is missing. It may be installed while the member runs.
/// The first call that finds it waits for the disk.
pub(crate) fn installed() -> Arc<Makers> {
    static KNOWN: Mutex<Option<Arc<Makers>>> = Mutex::new(None);
    let mut known = KNOWN.lock().unwrap_or_else(PoisonError::into_inner);
    known.take_if(|makers| makers.is_empty());
    known.get_or_insert_with(|| Arc::new(read(Path::new(FOLDER)))).clone()
}

/// Makers are only a help for people, so files and rows that cannot be read are left out.
fn read(folder: &Path) -> Makers {
    let mut makers = Makers::default();
    for file in FILES.iter().filter_map(|name| File::open(folder.join(name)).ok()) {
        let knows = |key: &str| ["assignment", "organizationname"].contains(&key);
        let Ok(table) = Table::open(file, knows) else { continue };
        let columns = table.column("assignment").zip(table.column("organizationname"));
        let Some((assignment, name)) = columns else { continue };
        for row in table.flatten() {
            if let Some((assignment, name)) = row.cells.get(assignment).zip(row.cells.get(name)) {
                makers.add(assignment, name);
            }
        }
    }
    makers
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_and_damaged_files_are_left_out() {
        let folder = tempfile::tempdir().expect("a folder");
        assert!(read(folder.path()).is_empty());
        let good = "Registry,Assignment,Organization Name,Organization Address\r\n\
                    MA-L,00AA01,\"Cards, Inc.\",\"1 Road\nTown\"\r\nMA-L\r\n";
        std::fs::write(folder.path().join("oui.csv"), good).expect("it is written");
        std::fs::write(folder.path().join("mam.csv"), b"\xff\"").expect("it is written");
        assert_eq!(read(folder.path()).of(&[0, 0xaa, 1, 2, 3, 4]), Some("Cards, Inc."));
    }
}
