//! What happens to the files of a member that does not run: a power failure, or damage.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use tests::random::Random;

/// The folder of a data directory with the files that a repair has set aside.
const DAMAGED: &str = "damaged";

/// Returns the files in a folder and below it, ascending.
fn files_in(folder: &Path) -> Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        if path.is_file() {
            files.push(path);
        } else if path.is_dir() && !path.ends_with(DAMAGED) {
            files.extend(files_in(&path)?);
        }
    }
    files.sort();
    Ok(files)
}

/// Cuts each file back to its length at its last sync. `notes` is the file of faulty_host.c.
pub(crate) fn lose_unsynced(data_dir: &Path, notes: &Path) -> Result<()> {
    let notes = fs::read(notes)?;
    let numbers: Vec<u64> = notes.as_chunks().0.iter().map(|it| u64::from_ne_bytes(*it)).collect();
    let synced: BTreeMap<u64, u64> =
        numbers.as_chunks().0.iter().map(|[inode, len]| (*inode, *len)).collect();
    ensure!(!synced.is_empty(), "no sync was noted");
    for path in files_in(data_dir)? {
        let file = File::options().write(true).open(path)?;
        let found = file.metadata()?;
        file.set_len(synced.get(&found.ino()).map_or(0, |len| found.len().min(*len)))?;
    }
    Ok(())
}

/// Replaces the notes of [`lose_unsynced`]: all present files count as synced.
pub(crate) fn note_synced(data_dir: &Path, notes: &Path) -> Result<()> {
    let mut numbers = Vec::new();
    for path in files_in(data_dir)? {
        let found = path.metadata()?;
        numbers.extend([found.ino(), found.len()].map(u64::to_ne_bytes));
    }
    Ok(fs::write(notes, numbers.concat())?)
}

/// Flips a bit in one file of a member, cuts the file, or deletes it. Returns what was done.
pub(crate) fn damage(data_dir: &Path, seed: u64) -> Result<String> {
    let mut random = Random::new(seed);
    let mut files = files_in(data_dir)?;
    files.retain(|path| {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        [".log", ".sst", "MANIFEST", "CURRENT", "identity", "peer.key"]
            .iter()
            .any(|part| name.contains(part))
            && path.metadata().is_ok_and(|found| found.len() > 0)
    });
    let path = &files[random.below(files.len())];
    let mut bytes = fs::read(path)?;
    let (place, way) = (random.below(bytes.len()), random.pick(&["flipped", "cut", "deleted"]));
    match way {
        "flipped" => bytes[place] ^= 1 << random.below(8),
        _ => bytes.truncate(place),
    }
    match way {
        "deleted" => fs::remove_file(path)?,
        _ => fs::write(path, bytes)?,
    }
    Ok(format!("{} is {way} at {place}", path.strip_prefix(data_dir)?.display()))
}
