//! Remembers which revisions this user has made from which files.
//!
//! Files without a first line of `config show` name no revision. If the active revision was made
//! from the same files, applying them again cannot overwrite a change of another administrator.

use ops_daemon::private_file;
use std::path::PathBuf;
use std::{env, fs};

/// The most revisions that are remembered.
const LINES_MAX: usize = 100;

/// True if the revision with this tag was made from these files.
pub(super) fn is_made_from(tag: &str, files: &[PathBuf]) -> bool {
    let (Some(path), Some(line)) = (path(), line(tag, files)) else { return false };
    fs::read_to_string(path).is_ok_and(|text| text.lines().any(|known| known == line))
}

/// Records that the revision with this tag was made from these files. If that fails, the next
/// `config apply` only needs `--replaces`.
pub(super) fn remember(tag: &str, files: &[PathBuf]) {
    let (Some(path), Some(line)) = (path(), line(tag, files)) else { return };
    let known = fs::read_to_string(&path).unwrap_or_default();
    let older = known.lines().filter(|known| *known != line).take(LINES_MAX - 1);
    let text: String = [&line[..]].into_iter().chain(older).flat_map(|line| [line, "\n"]).collect();
    if path.parent().is_some_and(|folder| fs::create_dir_all(folder).is_ok()) {
        let _ = private_file::write(&path, &text);
    }
}

fn line(tag: &str, files: &[PathBuf]) -> Option<String> {
    let files: Option<Vec<_>> = files.iter().map(|file| file.canonicalize().ok()).collect();
    Some(format!("{tag} {:?}", files?))
}

fn path() -> Option<PathBuf> {
    let given = |name| env::var_os(name).filter(|path| !path.is_empty()).map(PathBuf::from);
    let folder = given("XDG_STATE_HOME").or_else(|| Some(given("HOME")?.join(".local/state")));
    Some(folder?.join("leasehold/applied"))
}
