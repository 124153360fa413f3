//! Small files that no other member could rebuild, such as a member's key. Each has a *spare*: a
//! second copy, `NAME.spare`, with a checksum. The files themselves stay as older releases read them.
//!
//! A file is written before its spare, and older releases write no spare. So a file that differs
//! from its spare is either newer or damaged. Only its reader can tell which.

use crate::damage::Aside;
use crate::format::side_files::{decode_spare, encode_spare};
use crate::private_file;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

/// The end of the name of a spare.
pub const SUFFIX: &str = ".spare";

/// Returns the path of the spare of a file.
pub fn path_of(file: &Path) -> PathBuf {
    let mut path = file.as_os_str().to_owned();
    path.push(SUFFIX);
    path.into()
}

/// Replaces a file and its spare. Both are on the disk when this returns.
///
/// # Errors
/// The directory or the disk does not permit it.
pub fn write(file: &Path, text: &str) -> io::Result<()> {
    private_file::write(file, text)?;
    keep(file, text)
}

/// Brings the spare up to date, after the caller has accepted the text of the file.
///
/// # Errors
/// Those of [`write()`]. If the spare has the text already, nothing is written.
pub fn keep(file: &Path, text: &str) -> io::Result<()> {
    let (path, bytes) = (path_of(file), encode_spare(text));
    match bytes_of(&path)? {
        Some(kept) if kept == bytes => Ok(()),
        _ => private_file::write(&path, bytes),
    }
}

/// Returns the text of a file, if it or its spare exists. A damaged file is set aside, and written
/// again from its spare. `is_newer` gets the texts of both if they differ.
///
/// # Errors
/// Those of [`write()`], or the file is no text and has no spare.
// [AV-F6]
pub fn read(file: &Path, is_newer: impl FnOnce(&str, &str) -> bool) -> io::Result<Option<String>> {
    let text = bytes_of(file)?.map(String::from_utf8);
    let spare = match bytes_of(&path_of(file))?.as_deref().map(decode_spare) {
        Some(Some(spare)) => spare,
        damaged => {
            if damaged.is_some() {
                set_aside(&path_of(file), "the file's checksum does not match")?;
            }
            return text.transpose().map_err(|error| io::Error::new(ErrorKind::InvalidData, error));
        }
    };
    let cause = match text {
        Some(Ok(text)) if text == spare || is_newer(&text, &spare) => return Ok(Some(text)),
        Some(_) => "the file differs from its backup copy (*.spare)",
        None => "the file is missing",
    };
    set_aside(file, cause)?;
    private_file::write(file, &spare)?;
    Ok(Some(spare))
}

/// True if a list has all lines of its spare.
pub fn has_all_lines(text: &str, spare: &str) -> bool {
    spare.lines().all(|kept| text.lines().any(|line| line == kept))
}

/// Moves a damaged file of a data directory into a new folder below `damaged`, and logs that.
///
/// # Errors
/// Those of [`write()`].
pub fn set_aside(file: &Path, cause: &str) -> io::Result<()> {
    let data_dir = file.parent().unwrap_or(Path::new("."));
    let database = file.file_name().unwrap_or_default().to_string_lossy();
    let aside = Aside::new(data_dir, &database).map_err(io::Error::other)?;
    aside.take(|name| name == database).map_err(io::Error::other)?;
    let set_aside = aside.path().display().to_string();
    tracing::error!(event = "store_damaged", database = &*database, cause, set_aside);
    Ok(())
}

/// A file with an unreadable sector counts as empty.
fn bytes_of(path: &Path) -> io::Result<Option<Vec<u8>>> {
    const EIO: i32 = 5;
    match fs::read(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) if error.raw_os_error() == Some(EIO) => Ok(Some(Vec::new())),
        bytes => bytes.map(Some),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repairs_kept;

    const TEXT: &str = "1\n2\n";

    // proves [AV-F6]
    #[test]
    fn a_file_survives_any_damage_to_it_or_to_its_spare() {
        let folder = tempfile::tempdir().expect("a temporary directory");
        let file = folder.path().join("list");
        assert_eq!(read(&file, has_all_lines).expect("reads"), None);
        for path in [file.clone(), path_of(&file)] {
            write(&file, TEXT).expect("writes");
            let intact = fs::read(&path).expect("reads");
            let flipped =
                |at: usize| [&intact[..at], &[intact[at] ^ 0x80], &intact[at + 1..]].concat();
            for damaged in (0..intact.len() - 1).flat_map(|at| [flipped(at), intact[..at].to_vec()])
            {
                fs::write(&path, &damaged).expect("writes");
                assert_eq!(read(&file, has_all_lines).expect("reads").as_deref(), Some(TEXT));
                keep(&file, TEXT).expect("writes");
                assert_eq!(fs::read(&path).expect("reads"), intact);
                let name = path.file_name().expect("a name");
                let aside = folder.path().join("damaged").join(name);
                assert_eq!(fs::read(aside.join(name)).expect("it was set aside"), damaged);
                fs::remove_dir_all(aside).expect("removes");
            }
            fs::remove_file(&path).expect("removes");
            assert_eq!(read(&file, has_all_lines).expect("reads").as_deref(), Some(TEXT));
            assert_eq!(fs::read_to_string(&file).expect("reads"), TEXT);
            drop(fs::remove_dir_all(folder.path().join("damaged")));
        }
    }

    #[test]
    fn a_file_that_is_newer_than_its_spare_is_no_damage() {
        let folder = tempfile::tempdir().expect("a temporary directory");
        let file = folder.path().join("list");
        write(&file, "1\n").expect("writes");
        fs::write(&file, TEXT).expect("writes");
        assert_eq!(read(&file, has_all_lines).expect("reads").as_deref(), Some(TEXT));
        assert_eq!(repairs_kept(folder.path()), 0);
    }
}
