//! Encrypts a stream with a password, in the form that backups of format 6 have.
//!
//! The stream starts with a line of text and a random salt. scrypt makes the key from the password
//! and the salt. The rest are chunks that ChaCha20-Poly1305 encrypts and authenticates one by one,
//! in the STREAM construction: chunks that are changed, missing or in another order are refused.

use aead_stream::{DecryptorBE32, EncryptorBE32};
use chacha20poly1305::{ChaCha20Poly1305, KeyInit};
use std::io::{self, BufRead, BufReader, Read, Write};

/// The first bytes. The number is the version of the format.
const MAGIC: &[u8] = b"leasehold encrypted backup 1\n";
const SALT_LEN: usize = 16;
/// The length of a whole chunk before it is encrypted, in bytes.
const CHUNK_LEN: usize = 64 << 10;
/// The bytes that encryption adds to a chunk.
const TAG_LEN: usize = 16;
/// The cost of one guess of a password: 2^17 rounds and 128 MiB of memory.
const SCRYPT_LOG_N: u8 = 17;
const SCRYPT_BLOCK_SIZE: u32 = 8;

/// A key from one password and one salt, which means for one file.
#[derive(Clone)]
pub(crate) struct PasswordKey {
    octets: [u8; 32],
    salt: u128,
}

impl PasswordKey {
    /// Computes a key. The salt of a new file must be random. This takes some tenths of a second.
    pub(crate) fn new(password: &str, salt: u128) -> PasswordKey {
        let mut octets = [0; 32];
        let cost = scrypt::Params::new(SCRYPT_LOG_N, SCRYPT_BLOCK_SIZE, 1)
            .expect("the constants are within the bounds of scrypt");
        scrypt::scrypt(password.as_bytes(), &salt.to_be_bytes(), &cost, &mut octets)
            .expect("scrypt makes keys of this length");
        PasswordKey { octets, salt }
    }

    fn cipher(&self) -> ChaCha20Poly1305 {
        ChaCha20Poly1305::new(&self.octets.into())
    }
}

/// Reads the salt of an encrypted stream. `None` if the stream is not encrypted.
///
/// # Errors
/// The stream cannot be read.
pub(crate) fn salt_of(mut stream: impl Read) -> io::Result<Option<u128>> {
    let mut magic = Vec::new();
    (&mut stream).take(MAGIC.len() as u64).read_to_end(&mut magic)?;
    if magic != MAGIC {
        return Ok(None);
    }
    let mut salt = [0; SALT_LEN];
    stream.read_exact(&mut salt)?;
    Ok(Some(u128::from_be_bytes(salt)))
}

/// Encrypts a stream. [`EncryptingWriter::finish`] must be called at the end, because the last
/// chunk is marked.
pub(crate) struct EncryptingWriter<W> {
    to: W,
    cipher: EncryptorBE32<ChaCha20Poly1305>,
    /// The chunk that is not written yet.
    chunk: Vec<u8>,
}

impl<W: Write> EncryptingWriter<W> {
    /// Writes the first line and the salt.
    pub(crate) fn new(mut to: W, key: &PasswordKey) -> io::Result<EncryptingWriter<W>> {
        to.write_all(MAGIC)?;
        to.write_all(&key.salt.to_be_bytes())?;
        // Each file has its own key, so all may start with the same nonce.
        let cipher = EncryptorBE32::from_aead(key.cipher(), &Default::default());
        Ok(EncryptingWriter { to, cipher, chunk: Vec::with_capacity(CHUNK_LEN) })
    }

    /// Writes the last chunk.
    pub(crate) fn finish(mut self) -> io::Result<W> {
        let chunk = self.cipher.encrypt_last(&self.chunk[..]).map_err(|_| too_long())?;
        self.to.write_all(&chunk)?;
        Ok(self.to)
    }
}

impl<W: Write> Write for EncryptingWriter<W> {
    fn write(&mut self, octets: &[u8]) -> io::Result<usize> {
        if self.chunk.len() == CHUNK_LEN {
            let chunk = self.cipher.encrypt_next(&self.chunk[..]).map_err(|_| too_long())?;
            self.to.write_all(&chunk)?;
            self.chunk.clear();
        }
        let len = octets.len().min(CHUNK_LEN - self.chunk.len());
        self.chunk.extend_from_slice(&octets[..len]);
        Ok(len)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.to.flush()
    }
}

/// The error for a stream with too many chunks, which have numbers of 32 bits.
fn too_long() -> io::Error {
    io::Error::other("the file is too large to be encrypted")
}

/// Decrypts a stream. A wrong key and a damaged chunk are errors of the kind `InvalidData`.
pub(crate) struct DecryptingReader<R> {
    from: BufReader<R>,
    /// `None` after the last chunk.
    cipher: Option<DecryptorBE32<ChaCha20Poly1305>>,
    chunk: Vec<u8>,
    /// The bytes of the chunk that were read already.
    read_len: usize,
}

impl<R: Read> DecryptingReader<R> {
    /// Skips the first line and the salt, from which the key was made.
    pub(crate) fn new(from: R, key: &PasswordKey) -> io::Result<DecryptingReader<R>> {
        let mut from = BufReader::new(from);
        from.read_exact(&mut [0; MAGIC.len() + SALT_LEN])?;
        let cipher = DecryptorBE32::from_aead(key.cipher(), &Default::default());
        Ok(DecryptingReader { from, cipher: Some(cipher), chunk: Vec::new(), read_len: 0 })
    }

    /// Reads the next chunk. Returns false if there is none.
    fn next_chunk(&mut self) -> io::Result<bool> {
        let Some(mut cipher) = self.cipher.take() else { return Ok(false) };
        let mut chunk = Vec::with_capacity(CHUNK_LEN + TAG_LEN);
        (&mut self.from).take((CHUNK_LEN + TAG_LEN) as u64).read_to_end(&mut chunk)?;
        let decrypted = if self.from.fill_buf()?.is_empty() {
            cipher.decrypt_last(&chunk[..])
        } else {
            let decrypted = cipher.decrypt_next(&chunk[..]);
            self.cipher = Some(cipher);
            decrypted
        };
        self.chunk = decrypted.map_err(|_| io::Error::from(io::ErrorKind::InvalidData))?;
        self.read_len = 0;
        Ok(true)
    }
}

impl<R: Read> Read for DecryptingReader<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.read_len == self.chunk.len() {
            if !self.next_chunk()? {
                return Ok(0);
            }
        }
        let rest = &self.chunk[self.read_len..];
        let len = rest.len().min(buffer.len());
        buffer[..len].copy_from_slice(&rest[..len]);
        self.read_len += len;
        Ok(len)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn encrypted(text: &[u8], key: &PasswordKey) -> Vec<u8> {
        let mut writer = EncryptingWriter::new(Vec::new(), key).expect("memory is writable");
        writer.write_all(text).expect("memory is writable");
        writer.finish().expect("memory is writable")
    }

    fn decrypted(stream: &[u8], key: &PasswordKey) -> io::Result<Vec<u8>> {
        let mut text = Vec::new();
        DecryptingReader::new(stream, key)?.read_to_end(&mut text)?;
        Ok(text)
    }

    #[test]
    fn what_was_encrypted_is_read_with_its_password_only() {
        let key = PasswordKey::new("right", 7);
        for len in [0, 1, CHUNK_LEN - 1, CHUNK_LEN, CHUNK_LEN + 1, 3 * CHUNK_LEN] {
            let text: Vec<u8> = (0..len).map(|position| (position % 251) as u8).collect();
            let stream = encrypted(&text, &key);
            assert!(len < 16 || !stream.windows(16).any(|part| part == &text[..16]), "{len}");
            assert_eq!(decrypted(&stream, &key).expect("it is whole"), text, "{len}");
        }
        let stream = encrypted(b"text", &key);
        assert_eq!(salt_of(&stream[..]).expect("memory is readable"), Some(7));
        let wrong = PasswordKey::new("wrong", 7);
        let error = decrypted(&stream, &wrong).expect_err("it is another key");
        assert_eq!(error.kind(), io::ErrorKind::InvalidData);
        assert_eq!(salt_of(&b"leasehold backup 1\n..."[..]).expect("memory is readable"), None);
    }

    #[test]
    fn a_stream_that_is_not_whole_is_refused() {
        let key = PasswordKey::new("password", 7);
        let whole = encrypted(&[5; 2 * CHUNK_LEN + 9], &key);
        let begin = MAGIC.len() + SALT_LEN;
        let sealed = CHUNK_LEN + TAG_LEN;
        let check = |what: &str, stream: &[u8]| {
            assert!(decrypted(stream, &key).is_err(), "{what}");
        };
        check("nothing", &whole[..begin]);
        check("cut between chunks", &whole[..begin + sealed]);
        check("cut", &whole[..whole.len() - 1]);
        check("longer", &[&whole[..], b"x"].concat());
        let (first, rest) = whole[begin..].split_at(sealed);
        let (second, last) = rest.split_at(sealed);
        check("another order", &[&whole[..begin], second, first, last].concat());
        for position in [begin, begin + sealed, whole.len() - 1] {
            let mut damaged = whole.clone();
            damaged[position] ^= 1;
            check(&format!("octet {position}"), &damaged);
        }
    }
}
