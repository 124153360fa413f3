//! The files of a configuration: one file, several, or those of a folder.

use anyhow::{Context, Result, bail, ensure};
use ops_config::CONFIG_LEN_MAX;
use ops_config_file::join_files;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// The files that an operator named, in order.
pub(super) struct ConfigFiles(Vec<(PathBuf, String)>);

impl ConfigFiles {
    /// Reads files, and all files `*.toml` of folders.
    pub(super) fn read(paths: &[PathBuf]) -> Result<ConfigFiles> {
        let (mut files, mut len) = (Vec::new(), 0);
        for path in paths {
            let members = if path.is_dir() { files_of(path)? } else { vec![path.clone()] };
            for path in members {
                let text = ops_config::input::read_text(&path);
                let text = text.with_context(|| format!("cannot read {}", path.display()))?;
                len += text.len();
                check_len(len)?;
                files.push((path, text));
            }
        }
        let files = ConfigFiles(files);
        // The name of each file counts, too.
        check_len(files.text().len())?;
        Ok(files)
    }

    /// Returns the files as one text. Their names are their paths, for messages to the operator.
    pub(super) fn with_paths(&self) -> String {
        let paths: Vec<String> =
            self.0.iter().map(|(path, _)| path.display().to_string()).collect();
        self.join(&paths)
    }

    /// Returns the files as one text. Their names have no folders, because these differ between
    /// operators.
    pub(super) fn text(&self) -> String {
        let name = |path: &Path| path.file_name().unwrap_or_default().display().to_string();
        let names: Vec<String> = self.0.iter().map(|(path, _)| name(path)).collect();
        match names.iter().collect::<BTreeSet<_>>().len() == names.len() {
            true => self.join(&names),
            false => self.with_paths(),
        }
    }

    /// Returns the first file that is a member.toml.
    pub(super) fn member_file(&self) -> Option<&Path> {
        self.0.iter().find(|(_, text)| is_member_config(text)).map(|(path, _)| path.as_path())
    }

    fn join(&self, names: &[String]) -> String {
        join_files(names.iter().zip(&self.0).map(|(name, (_, text))| (&name[..], &text[..])))
    }
}

/// True if the text has a section that only member.toml has. It need not be valid TOML.
fn is_member_config(text: &str) -> bool {
    let is_member_line = |line: &str| {
        let line = line.replace([' ', '\t'], "");
        ["[member]", "[peer]", "member.", "member={"].iter().any(|start| line.starts_with(start))
    };
    // Such a line can also be part of a multi-line string in a network configuration.
    text.lines().any(is_member_line)
        && ops_config::network("", &ops_config::with_dummy_secrets(text)).is_err()
}

/// Refuses a configuration that is too large for `config apply`.
pub(crate) fn check_len(len: usize) -> Result<()> {
    ensure!(
        len <= CONFIG_LEN_MAX,
        "the configuration is larger than the limit of {} MiB; move reservations to a host file, \
         and load it with `leasehold host import`",
        CONFIG_LEN_MAX >> 20
    );
    Ok(())
}

/// Returns the files `*.toml` of a folder, sorted by name.
fn files_of(folder: &Path) -> Result<Vec<PathBuf>> {
    let unreadable = || format!("cannot read {}", folder.display());
    let mut files = Vec::new();
    for entry in std::fs::read_dir(folder).with_context(unreadable)? {
        let path = entry.with_context(unreadable)?.path();
        if path.extension().is_some_and(|extension| extension == "toml") && path.is_file() {
            files.push(path);
        }
    }
    if files.is_empty() {
        bail!("{} contains no .toml files", folder.display());
    }
    files.sort();
    Ok(files)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_size_limit_applies_to_all_files_together() -> Result<()> {
        let file = tempfile::NamedTempFile::new()?;
        file.as_file().set_len(CONFIG_LEN_MAX as u64)?;
        let paths = [file.path().to_owned(), file.path().to_owned()];
        ConfigFiles::read(&paths[..1])?;
        assert!(ConfigFiles::read(&paths).is_err_and(|it| it.to_string().contains("32 MiB")));
        Ok(())
    }

    #[test]
    fn a_member_configuration_is_recognized_even_with_errors() {
        for text in ["[member]\nname = a", "[ peer ] # comment", "member.name = \"a\""] {
            assert!(is_member_config(text), "{text}");
        }
        let note = "[[subnet]]\nprefix = \"10.0.0.0/24\"\nnote = \"\"\"\n[member]\"\"\"";
        for text in ["", "# [member]\nwrong = 1", note] {
            assert!(!is_member_config(text), "{text}");
        }
    }

    #[test]
    fn a_folder_is_read_in_order_of_names() {
        let folder = tempfile::tempdir().expect("a temporary directory");
        let path = folder.path();
        let write = |name: &str, text: &str| std::fs::write(path.join(name), text).expect("new");
        let read = |paths: &[PathBuf]| ConfigFiles::read(paths).map_err(|error| error.to_string());
        assert!(read(&[path.to_owned()]).err().is_some_and(|error| error.contains(".toml")));
        write("20.toml", "b");
        write("notes", "x");
        let files = read(&[path.to_owned()]).expect("readable");
        assert_eq!(files.text(), "b");
        write("10.toml", "a\n");
        let files = read(&[path.to_owned()]).expect("readable");
        assert_eq!(files.text(), "#=== 10.toml ===\na\n#=== 20.toml ===\nb\n");
        let expected =
            format!("#=== {0}/10.toml ===\na\n#=== {0}/20.toml ===\nb\n", path.display());
        assert_eq!(files.with_paths(), expected);
        let missing = path.join("30.toml");
        let refused = format!("cannot read {}", missing.display());
        assert_eq!(read(&[missing]).err(), Some(refused));
    }
}
