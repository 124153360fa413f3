//! Encrypts a stream with a password in the format of age (<https://age-encryption.org/v1>).

use age::stream::{StreamReader, StreamWriter};
use age::{DecryptError, Decryptor, Encryptor, scrypt};
use std::io::{self, Read, Seek, Write};
use std::iter::once;

/// The first bytes of every version of the format.
const MAGIC: &[u8] = b"age-encryption.org/";
/// The first line of a file that `age --armor` has written.
const ARMOR: &[u8] = b"-----BEGIN AGE ENCRYPTED FILE-----";
/// The cost of one guess of a password: 2^18 rounds and 256 MiB of memory, as with the program
/// `age`. The crate would measure this machine, and a smaller one might not restore the backup.
const WORK_FACTOR: u8 = 18;
/// The highest cost that a file may demand: 1 GiB of memory.
const WORK_FACTOR_MAX: u8 = 20;
/// The longest header, in bytes. That of a password has 150. The crate has no limit of its own.
const HEADER_LEN_MAX: u64 = 16 << 10;
/// The beginning of the last line of a header.
const HEADER_END: &[u8] = b"\n--- ";

/// The reason why a stream is not decrypted.
#[derive(Debug, thiserror::Error)]
pub(crate) enum AgeError {
    #[error("the password is wrong, or the file is damaged")]
    WrongPassword,
    #[error("the file is truncated or damaged")]
    Damaged,
    #[error(
        "the file is encrypted with a key, not a password; decrypt it with `age --decrypt` first"
    )]
    NoPassword,
    #[error(
        "the file is encrypted with scrypt work factor {0}, but the limit is {WORK_FACTOR_MAX}; \
         if you trust the file, decrypt it with `age --decrypt` first"
    )]
    TooExpensive(u8),
    #[error("ASCII armor is not supported; decrypt the file with `age --decrypt` first")]
    Armored,
    #[error(transparent)]
    Unreadable(io::Error),
}

impl From<io::Error> for AgeError {
    fn from(error: io::Error) -> AgeError {
        match error.kind() {
            io::ErrorKind::InvalidData | io::ErrorKind::UnexpectedEof => AgeError::Damaged,
            _ => AgeError::Unreadable(error),
        }
    }
}

impl From<DecryptError> for AgeError {
    fn from(error: DecryptError) -> AgeError {
        match error {
            DecryptError::DecryptionFailed => AgeError::WrongPassword,
            DecryptError::NoMatchingKeys => AgeError::NoPassword,
            DecryptError::ExcessiveWork { required, .. } => AgeError::TooExpensive(required),
            DecryptError::Io(error) => error.into(),
            _ => AgeError::Damaged,
        }
    }
}

/// True if a stream is in the binary format of age. Its ASCII armor is an error.
pub(crate) fn is_encrypted(stream: impl Read) -> Result<bool, AgeError> {
    let mut magic = Vec::new();
    stream.take(ARMOR.len() as u64).read_to_end(&mut magic)?;
    if magic == ARMOR { Err(AgeError::Armored) } else { Ok(magic.starts_with(MAGIC)) }
}

/// Writes the header, which takes about a second. [`StreamWriter::finish`] must end the stream.
pub(crate) fn encrypt<W: Write>(to: W, password: &str) -> io::Result<StreamWriter<W>> {
    encrypt_at_cost(to, password, WORK_FACTOR)
}

fn encrypt_at_cost<W: Write>(to: W, password: &str, cost: u8) -> io::Result<StreamWriter<W>> {
    let mut recipient = scrypt::Recipient::new(password.to_owned().into());
    recipient.set_work_factor(cost);
    Encryptor::with_recipients(once(&recipient as _)).map_err(io::Error::other)?.wrap_output(to)
}

/// Checks the password and the first chunk. The result can be rewound without the password's cost.
pub(crate) fn decrypt<R: Read + Seek>(
    mut from: R,
    password: &str,
) -> Result<StreamReader<R>, AgeError> {
    let mut header = Vec::new();
    (&mut from).take(HEADER_LEN_MAX).read_to_end(&mut header)?;
    if !header.windows(HEADER_END.len()).any(|part| part == HEADER_END) {
        return Err(AgeError::Damaged);
    }
    from.rewind()?;
    let mut identity = scrypt::Identity::new(password.to_owned().into());
    identity.set_max_work_factor(WORK_FACTOR_MAX);
    let mut reader = Decryptor::new(from)?.decrypt(once(&identity as _))?;
    reader.read_exact(&mut [0])?;
    reader.rewind()?;
    Ok(reader)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Cursor;

    /// The length of a chunk before it is encrypted, in bytes.
    const CHUNK_LEN: usize = 64 << 10;

    fn encrypted(text: &[u8]) -> Vec<u8> {
        let mut writer = encrypt_at_cost(Vec::new(), "right", 2).expect("memory is writable");
        writer.write_all(text).expect("memory is writable");
        writer.finish().expect("memory is writable")
    }

    /// Reads a stream twice, as a restore does.
    fn decrypted(stream: &[u8], password: &str) -> Result<Vec<u8>, AgeError> {
        let mut reader = decrypt(Cursor::new(stream), password)?;
        io::copy(&mut reader, &mut io::sink())?;
        reader.rewind()?;
        let mut text = Vec::new();
        reader.read_to_end(&mut text)?;
        Ok(text)
    }

    #[test]
    fn a_stream_is_read_again_and_only_with_its_password() {
        for len in [1, CHUNK_LEN, 2 * CHUNK_LEN + 1] {
            let text: Vec<u8> = (0..len).map(|position| (position % 251) as u8).collect();
            assert_eq!(decrypted(&encrypted(&text), "right").expect("it is whole"), text, "{len}");
        }
        let stream = encrypted(b"text");
        assert!(is_encrypted(&stream[..]).expect("memory is readable"));
        assert!(!is_encrypted(&b"leasehold backup 1\n"[..]).expect("memory is readable"));
        assert!(matches!(decrypted(&stream, "wrong"), Err(AgeError::WrongPassword)));
    }

    #[test]
    fn ascii_armor_is_refused_with_advice() {
        let file = b"-----BEGIN AGE ENCRYPTED FILE-----\nYWdlLWVuY3J5cHRpb24ub3JnL3Yx\n";
        assert!(matches!(is_encrypted(&file[..]), Err(AgeError::Armored)));
    }

    #[test]
    fn a_truncated_or_changed_stream_is_refused() {
        let whole = encrypted(&[5; CHUNK_LEN + 9]);
        let last_chunk_len = 9 + 16;
        for len in [10, 100, 200, whole.len() - last_chunk_len, whole.len() - 1] {
            assert!(matches!(decrypted(&whole[..len], "right"), Err(AgeError::Damaged)), "{len}");
            let mut changed = whole.clone();
            changed[len] ^= 1;
            assert!(decrypted(&changed, "right").is_err(), "byte {len}");
        }
    }

    #[test]
    fn a_header_cannot_demand_unlimited_work() {
        let stream = encrypted(b"text");
        let cost = stream.windows(3).position(|part| part == b" 2\n").expect("the work factor");
        let expensive = [&stream[..cost], b" 40", &stream[cost + 2..]].concat();
        assert!(matches!(decrypted(&expensive, "right"), Err(AgeError::TooExpensive(40))));
        let endless = [&b"age-encryption.org/v1\n"[..], &b"-> a\n\n".repeat(1 << 20)].concat();
        assert!(matches!(decrypted(&endless, "right"), Err(AgeError::Damaged)));
    }
}
