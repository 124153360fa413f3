//! Stores the daily utilization samples in the data directory.

use crate::process::{events, targets};
use crate::state_file::StateFile;
use ops_status::trend::DailySamples;
use replication_ledger::stable_hash_64;
use std::path::Path;
use storage::{StorageError, encoding};

const FILE: &str = "utilization-trend";

/// Returns the file and its samples.
pub(super) fn open(data_dir: &Path) -> (StateFile, DailySamples) {
    let (file, samples) = StateFile::open(data_dir, FILE, |bytes| match bytes.split_last_chunk() {
        Some((content, stored)) if checksum(content) == *stored => encoding::decode(content, FILE),
        _ => Err(StorageError::Corrupt { what: FILE }),
    });
    (file, samples.unwrap_or_default())
}

/// Replaces the file atomically. A failure is only logged, because DHCP does not depend on it.
pub(super) fn write(file: &mut StateFile, samples: &DailySamples) {
    let mut bytes = encoding::encode(samples);
    bytes.extend(checksum(&bytes));
    if let Err(error) = file.write(&bytes) {
        tracing::warn!(target: targets::SERVE, event = events::TREND_NOT_STORED, %error);
    }
}

fn checksum(content: &[u8]) -> [u8; 8] {
    stable_hash_64(content.iter().copied()).to_be_bytes()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::golden::{check_bytes, from_json, recorded};
    use ops_api::utilization::UtilizationKind;
    use ops_status::capacity::EntryId;
    use ops_status::cidr::Cidr;
    use replication_ledger::VpnNumber;
    use serde_json::json;
    use std::fs;

    #[test]
    fn the_file_is_written_and_read_as_released() {
        let directory = tempfile::tempdir().unwrap();
        let entries = [
            (UtilizationKind::Subnet4, "10.0.0.0/24"),
            (UtilizationKind::Subnet6, "2001:db8::/64"),
            (UtilizationKind::PrefixPool, "2001:db8:100::/40"),
        ];
        let samples = entries.map(|(kind, prefix)| {
            let id = EntryId { kind, vpn: VpnNumber(7), prefix: Cidr::parse(prefix).unwrap() };
            (id, from_json(json!([{"at": 1_800_000_000, "used": 300, "free": 40}])))
        });
        let (mut file, _) = open(directory.path());
        write(&mut file, &samples.into());
        check_bytes(FILE, &fs::read(file.path()).unwrap());

        fs::write(file.path(), recorded(FILE)).unwrap();
        let (mut file, samples) = open(directory.path());
        write(&mut file, &samples);
        check_bytes(FILE, &fs::read(file.path()).unwrap());
    }

    #[test]
    fn the_checksum_reveals_a_changed_bit() {
        let directory = tempfile::tempdir().unwrap();
        let mut bytes = recorded(FILE);
        bytes[4] ^= 1;
        fs::write(directory.path().join(FILE), bytes).unwrap();
        assert!(open(directory.path()).1.is_empty());
        assert_eq!(storage::repairs_kept(directory.path()), 1);
    }
}
