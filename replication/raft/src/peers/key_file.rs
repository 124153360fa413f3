//! The file with the keys and certificates of this member. Only its owner can read it.

use crate::error::TransportError;
use crate::peers::credentials::Credentials;
use parking_lot::Mutex;
use replication_ledger::MemberId;
use std::io;
use std::path::{Path, PathBuf};
use storage::spare;

/// The file, with the credentials that are in it.
pub(crate) struct KeyFile {
    path: PathBuf,
    member: MemberId,
    credentials: Mutex<Credentials>,
}

impl KeyFile {
    /// Reads the file, or its spare if it is damaged. If there is neither, draws a key and writes the file.
    pub(crate) fn open(path: &Path, member: MemberId) -> Result<KeyFile, TransportError> {
        let is_newer = |text: &str, kept: &str| {
            let both = Credentials::from_text(text).ok().zip(Credentials::from_text(kept).ok());
            both.is_some_and(|(found, kept)| found.succeeds(&kept, member))
        };
        let credentials = match spare::read(path, is_newer).map_err(|error| failed(path, &error))? {
            Some(text) => {
                let credentials = Credentials::from_text(&text)?;
                spare::keep(path, &text).map_err(|error| failed(path, &error))?;
                credentials
            }
            None => {
                let credentials = Credentials::draw(member)?;
                write(path, &credentials)?;
                credentials
            }
        };
        Ok(KeyFile { path: path.to_owned(), member, credentials: Mutex::new(credentials) })
    }

    pub(crate) fn member(&self) -> MemberId {
        self.member
    }

    pub(crate) fn credentials(&self) -> Credentials {
        self.credentials.lock().clone()
    }

    /// Changes the credentials. They are on the disk when this returns.
    pub(crate) fn change(
        &self,
        change: impl FnOnce(&Credentials, MemberId) -> Result<Credentials, TransportError>,
    ) -> Result<Credentials, TransportError> {
        let mut credentials = self.credentials.lock();
        let changed = change(&credentials, self.member)?;
        write(&self.path, &changed)?;
        credentials.clone_from(&changed);
        Ok(changed)
    }
}

fn write(path: &Path, credentials: &Credentials) -> Result<(), TransportError> {
    spare::write(path, &credentials.to_text()).map_err(|error| failed(path, &error))
}

fn failed(path: &Path, error: &io::Error) -> TransportError {
    TransportError::Tls { reason: format!("{}: {error}", path.display()) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use replication_ledger::Role;
    use rustls::pki_types::CertificateDer;
    use rustls::pki_types::pem::PemObject;
    use std::fs;
    use std::os::unix::fs::PermissionsExt;

    #[test]
    fn keys_and_certificates_are_there_again_after_a_restart() {
        let folder = tempfile::tempdir().expect("a temporary directory");
        let open = |id: u64| {
            KeyFile::open(&folder.path().join(format!("{id}.key")), MemberId(id)).expect("opens")
        };
        let (founder, newcomer, witness) = (open(1), open(2), open(3));
        founder.change(|it, id| it.found_authority(id, None)).expect("founds an authority");
        let join = |file: &KeyFile, member: u64, role| {
            let own = file.credentials().certificate;
            let shown = CertificateDer::from_pem_slice(own.as_bytes()).expect("a certificate");
            let issued = founder.credentials().issue(&shown, MemberId(member), role);
            let issued = issued.expect("issues a certificate");
            file.change(|own, _| Ok(own.with(issued))).expect("is written")
        };
        let (server, witness_has) =
            (join(&newcomer, 2, Role::Server), join(&witness, 3, Role::Witness));
        assert!(open(2).credentials() == server && open(3).credentials() == witness_has);
        let has_key = |credentials: &Credentials| {
            credentials.authority.as_ref().is_some_and(|authority| authority.key.is_some())
        };
        assert!(has_key(&server) && !has_key(&witness_has), "a witness can issue no certificates");
        let file = fs::metadata(folder.path().join("2.key")).expect("it is there");
        assert_eq!(file.permissions().mode() & 0o777, 0o600);
    }

    // proves [AV-F6]
    #[test]
    fn damaged_and_older_keys_give_way_to_the_spare_and_newer_ones_do_not() {
        let folder = tempfile::tempdir().expect("a temporary directory");
        let path = folder.path().join("peer.key");
        let open = || KeyFile::open(&path, MemberId(2)).expect("opens");
        let alone = open().credentials();
        let joined =
            open().change(|it, id| it.found_authority(id, None)).expect("founds an authority");
        let text = joined.to_text();
        let former =
            Credentials::draw(MemberId(1)).and_then(|it| it.found_authority(MemberId(1), None));
        let older = [alone.to_text(), former.expect("draws").to_text()];
        let cut = text.match_indices("-----BEGIN").map(|(at, _)| text[..at].into());
        let flipped = |bit: usize| {
            let mut bytes = text.clone().into_bytes();
            bytes[bit / 8] ^= 1 << (bit % 8);
            bytes
        };
        for damaged in (0..8 * text.len()).filter_map(|bit| String::from_utf8(flipped(bit)).ok()) {
            let found = Credentials::from_text(&damaged);
            assert!(!found.is_ok_and(|found| found.succeeds(&joined, MemberId(2))), "{damaged}");
        }
        for damaged in
            older.iter().cloned().map(String::into_bytes).chain(cut).chain([flipped(800)])
        {
            fs::write(&path, &damaged).expect("writes");
            assert!(open().credentials() == joined, "{}", String::from_utf8_lossy(&damaged));
        }
        let repairs = storage::repairs_kept(folder.path());
        for older in &older {
            spare::keep(&path, older).expect("writes");
            assert!(open().credentials() == joined, "an older spare was taken");
        }
        assert_eq!(storage::repairs_kept(folder.path()), repairs);
    }
}
