//! Opens the log and the ledger of a data directory, and replaces them first if they are damaged.

use super::plan::{self, KEPT_MARKS};
use crate::consensus::codec;
use crate::consensus::disk_ledger::DiskLedger;
use crate::error::ReplicationError;
use crate::peers::identity::{LINEAGE, MEMBER};
use bytes::Bytes;
use replication_ledger::MemberId;
use std::path::Path;
use storage::{Aside, ExaminedLedger, ExaminedLog, RocksLogStore, StorageError};

/// Opens both stores. Damaged files are set aside in a folder with this name. This call blocks.
///
/// # Errors
/// [`ReplicationError::BeyondRepair`], and then nothing was set aside. Also if a store cannot be
/// opened for another reason than damage.
pub fn open_stores(
    data_dir: &Path,
    aside_name: &str,
) -> Result<(RocksLogStore, DiskLedger), ReplicationError> {
    let repairer = Repairer { data_dir, aside_name };
    if storage::kept_marks(data_dir).is_some_and(|marks| plan::is_rebuild_due(&marks)) {
        repairer.discard(ExaminedLog::of(data_dir)?)?;
    } else {
        repairer.repair(ExaminedLog::of(data_dir)?, ExaminedLedger::of(data_dir)?)?;
    }
    let ledger = match DiskLedger::open(data_dir) {
        Err(error) if is_of_ledger(&error) && error.damage().is_some() => {
            let ledger = ExaminedLedger { image: None, damage: error.damage() };
            repairer.repair(ExaminedLog::of(data_dir)?, ledger)?;
            DiskLedger::open(data_dir)?
        }
        opened => opened?,
    };
    Ok((RocksLogStore::open_in(data_dir, KEPT_MARKS)?, ledger))
}

/// Returns the member to which the log of a data directory belongs, if that can be read.
pub fn member_of_log(data_dir: &Path) -> Option<MemberId> {
    let mark = storage::kept_marks(data_dir)?.remove(MEMBER)?;
    codec::Reader::new("member id", mark).u64().ok().map(MemberId)
}

fn is_of_ledger(error: &StorageError) -> bool {
    match error {
        StorageError::Open { database, .. } | StorageError::Read { database, .. } => {
            *database == "ledger"
        }
        other => matches!(other, StorageError::Corrupt { .. }),
    }
}

struct Repairer<'a> {
    data_dir: &'a Path,
    aside_name: &'a str,
}

impl Repairer<'_> {
    /// Sets the entries and the ledger of a rolled-back member aside. Its journal and marks stay.
    fn discard(&self, log: ExaminedLog) -> Result<(), ReplicationError> {
        let mut salvage = log.salvage(None)?;
        let marks = salvage.marks.as_mut().ok_or_else(|| ReplicationError::BeyondRepair {
            database: "log",
            cause: "the member's identity cannot be read".to_owned(),
        })?;
        // [AV-F3] The stamp was rolled back too, so it cannot tell whether a journal is lost.
        plan::mark_as_unproven(marks, true)?;
        salvage.entries.clear();
        salvage.vote = Some(plan::vote_from(salvage.vote, 0)?);
        let aside = Aside::new(self.data_dir, self.aside_name)?;
        let set_aside = aside.path().display().to_string();
        tracing::warn!(event = "rollback_repair_started", set_aside);
        salvage.replace_log(self.data_dir, &aside)?;
        Ok(ExaminedLedger::set_aside(self.data_dir, &aside)?)
    }

    fn repair(&self, log: ExaminedLog, ledger: ExaminedLedger) -> Result<(), ReplicationError> {
        let is_behind = log.purged_index() > ledger.image.as_ref().map(|(index, _)| *index);
        let behind = || {
            "the database is missing, or is older than the first entry in the Raft log".to_owned()
        };
        let of_ledger = ledger.damage.or_else(|| is_behind.then(behind));
        let of_log = log.damage().map(str::to_owned);
        let (database, cause) = match (&of_ledger, &of_log) {
            (None, None) => return Ok(()),
            (Some(cause), _) => ("ledger", cause.clone()),
            (None, Some(cause)) => ("log", cause.clone()),
        };
        let beyond_repair = || ReplicationError::BeyondRepair { database, cause: cause.clone() };
        let is_log_enough = of_log.is_none() && log.purged_index().is_none();
        let mut new_log = None;
        if !is_log_enough {
            let image = ledger.image.clone().filter(|_| of_ledger.is_none());
            let mut salvage = log.salvage(image.clone())?;
            let marks = salvage.marks.as_mut().ok_or_else(beyond_repair)?;
            if !salvage.is_complete && marks.contains_key(LINEAGE) {
                let is_alone = plan::voters(marks)?.ok_or_else(beyond_repair)?.is_empty();
                if is_alone && of_log.is_none() && !is_behind {
                    // Nothing could replace this ledger. It may load: only its indexes are damaged.
                    tracing::error!(event = "store_damage_kept", database, cause);
                    return Ok(());
                }
                let last_term = last_term(image, &salvage.entries)?;
                if is_alone && (of_ledger.is_some() || last_term.is_none()) {
                    return Err(beyond_repair());
                }
                plan::mark_as_unproven(marks, salvage.lacks_journal)?;
                salvage.vote = Some(plan::vote_from(salvage.vote, last_term.unwrap_or(0))?);
            }
            new_log = Some(salvage);
        }
        let aside = Aside::new(self.data_dir, self.aside_name)?;
        let set_aside = aside.path().display().to_string();
        tracing::error!(event = "store_damaged", database, cause, set_aside);
        if let Some(salvage) = new_log {
            if salvage.lacks_journal {
                tracing::error!(event = "journal_lost");
            }
            salvage.replace_log(self.data_dir, &aside)?;
        }
        // The log goes first. An empty ledger beside the old log would be taken for new damage.
        if of_ledger.is_some() {
            ExaminedLedger::set_aside(self.data_dir, &aside)?;
        }
        Ok(())
    }
}

/// Returns the term of the last entry that is left; `None` if there is none.
fn last_term(
    image: Option<(u64, Bytes)>,
    entries: &[(u64, Bytes)],
) -> Result<Option<u64>, ReplicationError> {
    let last = match entries.last() {
        Some((index, record)) => Some(codec::log_id_of_record(*index, record)?),
        None => image.map(|(_, position)| codec::decode_log_id(position)).transpose()?,
    };
    Ok(last.map(|id| id.leader_id.term))
}
