//! Examines the ledger's image before it is opened. This changes no file.
//!
//! The image has no write-ahead log, and any complete one will do, if the log has all entries after
//! it. The bindings are not read here, because loading the ledger reads them.

use crate::StorageError;
use crate::damage::{self, Aside};
use crate::format::layout;
use crate::format::schema::ledger as schema;
use crate::ledger::generations::{Generations, generation_dir, point_to};
use crate::ledger::image::{DATABASE, column_family, read_meta};
use bytes::Bytes;
use std::path::Path;

/// The ledger of a data directory, as it was found.
#[derive(Default)]
pub struct ExaminedLedger {
    /// The index and the position of the image's last entry, if it has one and they can be read.
    pub image: Option<(u64, Bytes)>,
    /// The description of its damage, if it has any.
    pub damage: Option<String>,
}

impl ExaminedLedger {
    /// Reads the image.
    ///
    /// # Errors
    /// If it cannot be read for another reason than damage, or has another format.
    pub fn of(data_dir: &Path) -> Result<ExaminedLedger, StorageError> {
        let mut ledger = ExaminedLedger::default();
        ledger.damage = damage::found(ledger.read(data_dir))?.err();
        Ok(ledger)
    }

    fn read(&mut self, data_dir: &Path) -> Result<(), StorageError> {
        let found = Generations::find(data_dir)?;
        if found.is_new {
            return Ok(());
        }
        let path = generation_dir(data_dir, found.current);
        let (options, families) = (schema::database_options(), schema::column_families());
        let db = damage::open_unchanged(DATABASE, &path, options, families)?;
        let format = db.get_cf(column_family(&db, schema::META)?, schema::FORMAT);
        let format = format.map_err(|e| StorageError::read(DATABASE, "the format version", e))?;
        format.map(|format| layout::version_of(format, DATABASE, &path)).transpose()?;
        let header = read_meta(&db)?.map(|(header, _)| header);
        self.image = header.and_then(|header| Some((header.index, header.position?.into())));
        let mut families = schema::all_names().filter(|family| *family != schema::BINDINGS);
        families.try_for_each(|family| damage::verify(&db, (DATABASE, family)))
    }

    /// Sets all generations aside. The next ledger is empty.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn set_aside(data_dir: &Path, aside: &Aside) -> Result<(), StorageError> {
        // The pointer goes first: without it, an interrupted move leaves a ledger that is found.
        aside.take(|name| name == "ledger-current")?;
        aside.take(|name| name.starts_with("ledger-"))?;
        // No ledger has had this number, so its files cannot be mistaken for the damaged ones.
        point_to(data_dir, 0)
    }
}
