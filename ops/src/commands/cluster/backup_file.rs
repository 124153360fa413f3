//! Writes and reads the file of a backup, with the encryption that it has.

use super::age_encryption::{self, AgeError};
use super::password_encryption::{self, DecryptingReader, EncryptingWriter, PasswordKey};
use crate::terminal::progress::{CommandProgress, CountedReader, CountedWriter};
use age::stream::StreamReader;
use anyhow::{Context, Result, bail};
use ops_config::input::BYTE_ORDER_MARK;
use replication_raft::{Entropy, SystemClock};
use std::cell::RefCell;
use std::fs::{self, File};
use std::io::{self, Read, Seek, Write};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use storage::BackupSource;

/// The first version whose backups are encrypted with age. Until it is active, the operator may go
/// back to a release that cannot read them.
const AGE_SINCE_VERSION: u8 = 7;

/// The encryption of a backup, with its secret.
pub(super) enum Encryption {
    None,
    Format6(PasswordKey),
    Age { password: String },
}

impl Encryption {
    /// Returns the encryption for a new backup of a cluster with this active version.
    pub(super) fn for_version(version: u8, password: String) -> Result<Encryption> {
        if version >= AGE_SINCE_VERSION {
            return Ok(Encryption::Age { password });
        }
        let salt =
            SystemClock.draw().context("cannot read from the system's random number generator")?;
        Ok(Encryption::Format6(PasswordKey::new(&password, salt)))
    }
}

/// The file of a backup, which can be read several times without its password.
pub(super) struct BackupFile {
    path: PathBuf,
    decryption: Decryption,
}

enum Decryption {
    None,
    Format6(PasswordKey),
    Age(SharedReader),
}

/// The crate keeps its key inside of the reader, so all passes over the file use the same reader.
#[derive(Clone)]
struct SharedReader(Rc<RefCell<StreamReader<File>>>);

impl Read for SharedReader {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.0.borrow_mut().read(buffer)
    }
}

impl BackupFile {
    /// Replaces the file `path` by the bytes that `fill` writes, and syncs it.
    pub(super) fn write(
        path: &Path,
        encryption: Encryption,
        fill: impl FnOnce(&mut dyn Write) -> Result<u64>,
    ) -> Result<BackupFile> {
        let failed = || format!("cannot write {}", path.display());
        // An earlier attempt may have left this file, and other users may have rights to it.
        let _ = fs::remove_file(path);
        let file = File::create_new(path).with_context(failed)?;
        let progress = CommandProgress::bytes("writing the backup", None);
        let fill = |to: &mut dyn Write| fill(&mut CountedWriter::new(to, progress));
        match &encryption {
            Encryption::None => _ = fill(&mut &file)?,
            Encryption::Format6(key) => {
                let mut encrypted = EncryptingWriter::new(&file, key).with_context(failed)?;
                fill(&mut encrypted)?;
                encrypted.finish().with_context(failed)?;
            }
            Encryption::Age { password } => {
                let mut encrypted =
                    age_encryption::encrypt(&file, password).with_context(failed)?;
                fill(&mut encrypted)?;
                encrypted.finish().with_context(failed)?;
            }
        }
        file.sync_all().with_context(failed)?;
        BackupFile::with_encryption(path, encryption)
    }

    /// Opens a backup. Asks `password` only if the file is encrypted.
    pub(super) fn unlock(
        path: &Path,
        password: impl FnOnce() -> Result<String>,
    ) -> Result<BackupFile> {
        let failed = || unreadable(path);
        let file = File::open(path).with_context(failed)?;
        let is_age = age_encryption::is_encrypted(file).with_context(failed)?;
        let salt = File::open(path).and_then(password_encryption::salt_of).with_context(failed)?;
        if salt.is_none() && !is_age {
            return BackupFile::with_encryption(path, Encryption::None);
        }
        let unlock_with = |password: String| match salt {
            Some(salt) => BackupFile::with_encryption(
                path,
                Encryption::Format6(PasswordKey::new(&password, salt)),
            ),
            None => BackupFile::with_encryption(path, Encryption::Age { password }),
        };
        let password = password()?;
        // Up to release 0.3.0, the byte order mark of a password file was part of the password.
        let marked = format!("{BYTE_ORDER_MARK}{password}");
        unlock_with(password).or_else(|error| unlock_with(marked).map_err(|_| error))
    }

    /// Checks that the secret fits the file.
    fn with_encryption(path: &Path, encryption: Encryption) -> Result<BackupFile> {
        let file = File::open(path).with_context(|| unreadable(path))?;
        let decryption = match encryption {
            Encryption::None => Decryption::None,
            Encryption::Format6(key) => {
                match DecryptingReader::new(file, &key).and_then(|mut file| file.read(&mut [0])) {
                    Err(error) if error.kind() == io::ErrorKind::InvalidData => {
                        bail!("{}: {}", path.display(), AgeError::WrongPassword)
                    }
                    read => {
                        read.map(|_| Decryption::Format6(key)).with_context(|| unreadable(path))?
                    }
                }
            }
            Encryption::Age { password } => {
                let reader = age_encryption::decrypt(file, &password);
                let reader = reader.with_context(|| path.display().to_string())?;
                Decryption::Age(SharedReader(Rc::new(RefCell::new(reader))))
            }
        };
        Ok(BackupFile { path: path.to_owned(), decryption })
    }
}

fn unreadable(path: &Path) -> String {
    format!("cannot read {}", path.display())
}

impl BackupSource for BackupFile {
    fn open(&self) -> io::Result<Box<dyn Read>> {
        let file = File::open(&self.path)?;
        let progress = CommandProgress::bytes("reading the backup", Some(file.metadata()?.len()));
        let plain: Box<dyn Read> = match &self.decryption {
            Decryption::None => Box::new(file),
            Decryption::Format6(key) => Box::new(DecryptingReader::new(file, key)?),
            Decryption::Age(reader) => {
                reader.0.borrow_mut().rewind()?;
                Box::new(reader.clone())
            }
        };
        Ok(Box::new(CountedReader::new(plain, progress)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_active_version_decides_the_encryption() -> Result<()> {
        let folder = tempfile::tempdir()?;
        let path = folder.path().join("backup");
        let beginnings = [(6, "leasehold encrypted backup 1\n"), (7, "age-encryption.org/v1\n")];
        for (version, beginning) in beginnings {
            let encryption = Encryption::for_version(version, "password".to_owned())?;
            BackupFile::write(&path, encryption, |to| Ok(io::copy(&mut &b"leases"[..], to)?))?;
            assert!(fs::read(&path)?.starts_with(beginning.as_bytes()), "{version}");
            let backup = BackupFile::unlock(&path, || Ok("password".to_owned()))?;
            for _ in 0..2 {
                assert_eq!(io::read_to_string(backup.open()?)?, "leases", "{version}");
            }
        }
        Ok(())
    }

    #[test]
    fn a_password_that_began_with_a_byte_order_mark_still_opens_its_backup() -> Result<()> {
        let folder = tempfile::tempdir()?;
        let path = folder.path().join("backup");
        let encryption = Encryption::for_version(8, "\u{feff}password".to_owned())?;
        BackupFile::write(&path, encryption, |to| Ok(io::copy(&mut &b"leases"[..], to)?))?;
        let backup = BackupFile::unlock(&path, || Ok("password".to_owned()))?;
        assert_eq!(io::read_to_string(backup.open()?)?, "leases");
        Ok(())
    }
}
