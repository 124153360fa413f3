//! Stores the daily utilization samples in the data directory.

use super::trend::Series;
use super::utilization::EntryId;
use crate::private_file;
use crate::process::{events, targets};
use replication_ledger::stable_hash_64;
use std::path::Path;
use storage::encoding;

const FILE: &str = "utilization-trend";

pub(super) type DailySamples = Vec<(EntryId, Series)>;

/// Returns `None` if the file is missing or corrupt.
pub(super) fn read(data_dir: &Path) -> Option<DailySamples> {
    let bytes = std::fs::read(data_dir.join(FILE)).ok()?;
    let (content, checksum) = bytes.split_last_chunk()?;
    let is_intact = stable_hash_64(content.iter().copied()).to_be_bytes() == *checksum;
    is_intact.then(|| encoding::decode(content, FILE).ok())?
}

/// Replaces the file atomically. A failure is only logged, because DHCP does not depend on it.
pub(super) fn write(data_dir: &Path, samples: &DailySamples) {
    let mut bytes = encoding::encode(samples);
    bytes.extend(stable_hash_64(bytes.iter().copied()).to_be_bytes());
    if let Err(error) = private_file::write(&data_dir.join(FILE), bytes) {
        tracing::warn!(target: targets::SERVE, event = events::TREND_NOT_STORED, %error);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::inventory::cidr::Cidr;
    use ops_api::utilization::UtilizationKind;
    use replication_ledger::VpnNumber;

    #[test]
    fn a_missing_or_corrupt_file_is_ignored() {
        let folder = tempfile::tempdir().expect("a directory");
        let (data_dir, file) = (folder.path(), folder.path().join(FILE));
        assert!(read(data_dir).is_none());
        let prefix = Cidr::parse("10.0.0.0/24").expect("a prefix");
        let id = EntryId { kind: UtilizationKind::Subnet4, vpn: VpnNumber::GLOBAL, prefix };
        write(data_dir, &vec![(id, Series::default())]);
        assert_eq!(read(data_dir).expect("it is intact")[0].0, id);
        let mut bytes = std::fs::read(&file).expect("it exists");
        bytes[4] ^= 1;
        std::fs::write(&file, bytes).expect("it is writable");
        assert!(read(data_dir).is_none());
    }
}
