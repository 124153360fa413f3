//! Reads input with a size limit, so that a wrong path or an endless pipe cannot exhaust memory.

use crate::limits::{CONFIG_LEN_MAX, DEVICE_LEN_MAX, PIPE_LEN_MAX};
use std::fs::File;
use std::io::{self, ErrorKind, Read};
use std::os::unix::fs::FileTypeExt;
use std::path::Path;

/// Some Windows editors write this invisible character at the beginning of a file.
pub const BYTE_ORDER_MARK: char = '\u{feff}';

/// Reads a text file as it is written.
///
/// # Errors
/// The file is unreadable, too large, or not UTF-8.
pub fn read_text(path: impl AsRef<Path>) -> io::Result<String> {
    utf8(read_file(File::open(path)?, CONFIG_LEN_MAX)?)
}

/// Reads a secret, a key or a certificate. A byte order mark is not part of it.
///
/// # Errors
/// Those of [`read_text`].
pub fn read_secret(path: impl AsRef<Path>) -> io::Result<String> {
    Ok(without_byte_order_mark(&read_text(path)?).to_owned())
}

/// Reads standard input like [`read_secret`].
///
/// # Errors
/// Those of [`read_text`].
pub fn read_stdin() -> io::Result<String> {
    let text = utf8(read_stream(io::stdin(), 0, CONFIG_LEN_MAX)?)?;
    Ok(without_byte_order_mark(&text).to_owned())
}

/// Removes the byte order marks at the beginning of a text.
pub fn without_byte_order_mark(text: &str) -> &str {
    text.trim_start_matches(BYTE_ORDER_MARK)
}

/// Reads at most `limit` bytes. Pipes and devices have limits of their own, because their size is
/// not known in advance.
///
/// # Errors
/// The file is unreadable or too large.
pub fn read_file(file: File, limit: usize) -> io::Result<Vec<u8>> {
    let metadata = file.metadata()?;
    let limit = match metadata.file_type() {
        kind if kind.is_file() => limit,
        kind if kind.is_char_device() || kind.is_block_device() => limit.min(DEVICE_LEN_MAX),
        _ => limit.min(PIPE_LEN_MAX),
    };
    read_stream(file, metadata.len(), limit)
}

fn read_stream(stream: impl Read, expected_len: u64, limit: usize) -> io::Result<Vec<u8>> {
    if expected_len <= limit as u64 {
        let mut bytes = Vec::with_capacity(expected_len as usize);
        if stream.take(limit as u64 + 1).read_to_end(&mut bytes)? <= limit {
            return Ok(bytes);
        }
    }
    let reason = format!("the file is larger than the limit of {} MiB", limit >> 20);
    Err(io::Error::new(ErrorKind::FileTooLarge, reason))
}

fn utf8(bytes: Vec<u8>) -> io::Result<String> {
    String::from_utf8(bytes).map_err(|error| {
        let valid = &error.as_bytes()[..error.utf8_error().valid_up_to()];
        let line = valid.split(|byte| *byte == b'\n').count();
        let reason = format!("line {line} is not valid UTF-8; save the file as UTF-8");
        io::Error::new(ErrorKind::InvalidData, reason)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn input_beyond_the_limit_is_refused() {
        assert_eq!(read_stream(&b"abc"[..], 3, 3).expect("it fits"), b"abc");
        let announced = read_stream(io::empty(), 4, 3);
        let endless = read_stream(io::repeat(b'#'), 0, 3);
        let device = File::open("/dev/zero").and_then(|file| read_file(file, usize::MAX));
        for result in [announced, endless, device] {
            assert_eq!(result.map_err(|error| error.kind()), Err(ErrorKind::FileTooLarge));
        }
    }
}
