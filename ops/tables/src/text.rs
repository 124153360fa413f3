//! The encodings in which people save text: UTF-8, UTF-16 and Windows-1252.

use encoding_rs::{UTF_16BE, UTF_16LE, WINDOWS_1252};
use encoding_rs_io::DecodeReaderBytesBuilder;
use std::borrow::Cow;
use std::io::{self, Cursor, Read};

/// Returns a file without its byte order mark, and as UTF-8 if it is UTF-16. All other octets stay
/// as they are, for [`text_of`].
///
/// # Errors
/// It cannot be read, or is a workbook.
pub fn decoded<'f>(mut file: impl Read + 'f) -> io::Result<impl Read + 'f> {
    let mut start = Vec::new();
    file.by_ref().take(4).read_to_end(&mut start)?;
    let without_mark = match start[..] {
        [b'P', b'K', 3, 4] | [0xd0, 0xcf, 0x11, 0xe0] => {
            return Err(io::Error::other("this file is a spreadsheet workbook; save it as CSV"));
        }
        [1..=255, 0, 1..=255, 0] => Some(UTF_16LE),
        [0, 1..=255, 0, 1..=255] => Some(UTF_16BE),
        _ => None,
    };
    let mut builder = DecodeReaderBytesBuilder::new();
    builder.encoding(without_mark).utf8_passthru(true).strip_bom(true);
    Ok(builder.build(Cursor::new(start).chain(file)))
}

/// Returns octets as UTF-8 if they are valid, or else as Windows-1252. Text in that encoding is
/// hardly ever valid UTF-8.
pub fn text_of(octets: &[u8]) -> Cow<'_, str> {
    match str::from_utf8(octets) {
        Ok(text) => text.into(),
        Err(_) => WINDOWS_1252.decode_without_bom_handling(octets).0,
    }
}
