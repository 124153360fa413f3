//! The log of the lower bound. Nothing ever reads it.

use std::fs::File;
use std::io::{self, Read};
use std::os::unix::fs::FileExt;
use std::path::Path;

use anyhow::{Context, Result};

const FILE_LEN: u64 = 32 << 20;

/// A ring in a file that was written once before, so that a sync need not update any metadata.
pub(super) struct LogFile {
    file: File,
    offset: u64,
}

impl LogFile {
    pub(super) fn create(path: &Path) -> Result<Self> {
        let mut file =
            File::create_new(path).with_context(|| format!("cannot create {}", path.display()))?;
        io::copy(&mut io::repeat(0).take(FILE_LEN), &mut file).context("cannot fill the log")?;
        file.sync_all().context("cannot sync the log")?;
        Ok(LogFile { file, offset: 0 })
    }

    /// Returns when the records are on disk.
    pub(super) fn append(&mut self, records: &[u8]) -> Result<()> {
        let len = records.len() as u64;
        if self.offset + len > FILE_LEN {
            self.offset = 0;
        }
        self.file.write_all_at(records, self.offset).context("cannot write the log")?;
        self.offset += len;
        self.file.sync_data().context("cannot sync the log")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_append_fails_if_the_file_cannot_be_synced() -> Result<()> {
        // /dev/null accepts writes, but no sync.
        let mut log = LogFile { file: File::options().write(true).open("/dev/null")?, offset: 0 };
        let error = log.append(b"lease").expect_err("no sync");
        assert_eq!(error.to_string(), "cannot sync the log");
        Ok(())
    }
}
