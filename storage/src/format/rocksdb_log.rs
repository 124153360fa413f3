//! Finds damage in RocksDB's write-ahead logs and manifests.
//!
//! RocksDB reads such a file up to the first damaged record and reports nothing, because a crash
//! may leave one at the end. A truncated copy would silently lose leases. RocksDB's strict recovery
//! mode cannot be used: format 5 recycled its write-ahead logs, so a healthy one may end with the
//! contents of an older one.
//!
//! A file has blocks of 32 KiB. A fragment of a record never crosses a block. Its header is
//! `checksum u32, length u16, type u8`, little-endian. In a write-ahead log that may be recycled,
//! the number of the file follows as `u32`.

const BLOCK_LEN: usize = 32 << 10;
const HEADER_LEN: usize = 7;
const NUMBERED_HEADER_LEN: usize = 11;

/// A fragment with a correct checksum.
struct Fragment {
    len: usize,
    is_numbered: bool,
    ends_record: bool,
}

/// Returns the offset of the first damaged or truncated fragment. `number` is in the file's name. A
/// file that was cut between two records looks whole.
pub(crate) fn first_damage(file: &[u8], number: u32) -> Option<usize> {
    let (at, last) = intact_part(file, number);
    let (ends_record, may_be_recycled) =
        last.map_or((true, true), |last| (last.ends_record, last.is_numbered));
    let rest = &file[at..];
    let is_whole = ends_record && (is_zero(rest) || may_be_recycled && is_of_older(rest, number));
    (!is_whole).then_some(at)
}

/// Returns the length of the intact fragments with which a file begins, and the last of them.
fn intact_part(file: &[u8], number: u32) -> (usize, Option<Fragment>) {
    let (mut at, mut last) = (0, None);
    while at < file.len() {
        let block = &file[at..file.len().min((at / BLOCK_LEN + 1) * BLOCK_LEN)];
        if let Some(fragment) = fragment(block, number) {
            at += fragment.len;
            last = Some(fragment);
        } else if block.len() < NUMBERED_HEADER_LEN && is_zero(block) {
            // The padding at the end of a block.
            at += block.len();
        } else {
            break;
        }
    }
    (at, last)
}

fn is_zero(bytes: &[u8]) -> bool {
    bytes.iter().all(|byte| *byte == 0)
}

/// Returns the offset of a damaged fragment that an intact one follows. A crash leaves none: it
/// tears only the last write. The file must not be recycled.
pub(crate) fn damage_before_the_end(file: &[u8]) -> Option<usize> {
    let (at, _) = intact_part(file, 0);
    let rest = &file[at..];
    // Clients choose a part of each record, so a torn one may seem to contain a fragment.
    if let Some(&[_, _, _, _, l0, l1, 1..=4]) = rest.first_chunk::<HEADER_LEN>() {
        let len = HEADER_LEN + usize::from(u16::from_le_bytes([l0, l1]));
        if len > rest.len() && at % BLOCK_LEN + len <= BLOCK_LEN {
            return None;
        }
    }
    (1..rest.len()).any(|skipped| fragment(&rest[skipped..], 0).is_some()).then_some(at)
}

/// True if these bytes are left from the file's earlier use: they have no fragment with its number.
fn is_of_older(rest: &[u8], number: u32) -> bool {
    let is_own = |at: usize| has_number(&rest[at..], number);
    rest.len() >= NUMBERED_HEADER_LEN
        && !is_own(0)
        && !(1..rest.len()).any(|at| is_own(at) && fragment(&rest[at..], number).is_some())
}

fn has_number(bytes: &[u8], number: u32) -> bool {
    bytes.get(HEADER_LEN..NUMBERED_HEADER_LEN) == Some(&number.to_le_bytes()[..])
}

fn fragment(bytes: &[u8], number: u32) -> Option<Fragment> {
    let &[c0, c1, c2, c3, l0, l1, kind] = bytes.first_chunk::<HEADER_LEN>()?;
    // The types are full, first, middle and last, without and with the number.
    let header_len = match kind {
        1..=4 => HEADER_LEN,
        5..=8 if has_number(bytes, number) => NUMBERED_HEADER_LEN,
        _ => return None,
    };
    let len = header_len + usize::from(u16::from_le_bytes([l0, l1]));
    let is_correct = checksum(bytes.get(HEADER_LEN - 1..len)?) == [c0, c1, c2, c3];
    let ends_record = matches!(kind, 1 | 4 | 5 | 8);
    is_correct.then_some(Fragment { len, is_numbered: kind > 4, ends_record })
}

/// RocksDB masks its CRC-32C, because data may contain checksums itself.
fn checksum(bytes: &[u8]) -> [u8; 4] {
    crc32c::crc32c(bytes).rotate_right(15).wrapping_add(0xa282_ead8).to_le_bytes()
}

#[cfg(test)]
mod tests {
    use super::*;
    use rocksdb::{DB, Options};

    /// Returns the write-ahead log that RocksDB writes for values of these lengths, and its number.
    fn written(lens: impl IntoIterator<Item = usize>) -> (Vec<u8>, u32) {
        let folder = tempfile::tempdir().expect("a temporary directory");
        let mut options = Options::default();
        options.create_if_missing(true);
        options.set_recycle_log_file_num(4);
        let db = DB::open(&options, folder.path()).expect("opens");
        lens.into_iter().for_each(|len| db.put("key", vec![7; len]).expect("writes"));
        drop(db);
        let files =
            folder.path().read_dir().expect("lists").map(|file| file.expect("reads").path());
        let mut logs = files.filter(|path| path.extension().is_some_and(|end| end == "log"));
        let path = logs.next().expect("a write-ahead log");
        let number = path.file_stem().and_then(|stem| stem.to_str()?.parse().ok());
        (std::fs::read(&path).expect("reads"), number.expect("a number"))
    }

    #[test]
    fn whole_logs_have_no_damage() {
        // Some of these lengths leave less than a header at the end of the first block.
        for first_len in BLOCK_LEN - 48..BLOCK_LEN - 28 {
            let (file, number) = written([first_len, 3 * BLOCK_LEN, 9]);
            assert_eq!(first_damage(&file, number), None, "{first_len}");
        }
    }

    #[test]
    fn the_rest_of_a_recycled_log_is_no_damage() {
        let (old, number) = written([100; 50]);
        assert_eq!(first_damage(&old, number + 1), None, "nothing is overwritten yet");
        let own = [&[5][..], &(number + 1).to_le_bytes(), b"new"].concat();
        let own = [&checksum(&own)[..], &[3, 0], &own].concat();
        assert_eq!(first_damage(&[&own[..], &old[own.len()..]].concat(), number + 1), None);
    }

    fn whole(data: &[u8]) -> Vec<u8> {
        let typed = [&[1], data].concat();
        [&checksum(&typed)[..], &(data.len() as u16).to_le_bytes(), &typed].concat()
    }

    // proves [AV-F1]
    #[test]
    fn only_the_last_record_may_be_torn() {
        let forged = [&whole(b"forged")[..], b"rest of the option"].concat();
        let records = [whole(b"first"), whole(b"second"), whole(&forged)];
        let (file, last) = (records.concat(), records[0].len() + records[1].len());
        for len in 0..=file.len() {
            assert_eq!(damage_before_the_end(&file[..len]), None, "cut at {len}");
        }
        let zeroed = [&file[..last + 3], &[0; 4096]].concat();
        assert_eq!(damage_before_the_end(&zeroed), None);
        let long = [&file[..], &whole(&[7; 600])].concat();
        for position in 0..last {
            let mut changed = long.clone();
            changed[position] ^= 2;
            assert!(damage_before_the_end(&changed).is_some(), "byte {position}");
        }
    }

    #[test]
    fn truncation_and_changed_bytes_are_found() {
        let (file, number) = written([100, 2 * BLOCK_LEN, 100]);
        for len in [5, 50, BLOCK_LEN, file.len() - 1] {
            assert!(first_damage(&file[..len], number).is_some(), "cut at {len}");
        }
        for position in (0..20).chain([BLOCK_LEN + 8, file.len() - 1]) {
            let mut changed = file.clone();
            changed[position] ^= 0x10;
            assert!(first_damage(&changed, number).is_some(), "byte {position}");
        }
    }
}
