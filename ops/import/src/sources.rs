//! The input of an import: files, and the addresses of names.

use std::io::{self, Read};
use std::net::Ipv4Addr;

/// Provides files and addresses. An import does no input or output of its own.
pub trait Sources {
    /// Returns the contents of a file, by its path in the old configuration.
    ///
    /// # Errors
    /// The file does not exist, or cannot be read.
    fn read(&mut self, path: &str) -> io::Result<Vec<u8>>;

    /// Returns the names of the files in a folder.
    ///
    /// # Errors
    /// It does not exist, or is no folder.
    fn list(&mut self, _path: &str) -> io::Result<Vec<String>> {
        Err(io::ErrorKind::NotFound.into())
    }

    /// Is called while a lease file is read, with the number of bytes that are done.
    fn show_progress(&mut self, _done: usize) {}

    /// Returns the IPv4 addresses of a name in DNS. Empty if it is unknown.
    fn addresses(&mut self, name: &str) -> Vec<Ipv4Addr>;
}

/// Reads a text file that may have passed through an editor: it loses its byte order mark, UTF-16
/// becomes UTF-8, and lines that end with a carriage return alone get a line feed in its place.
pub(crate) fn read_text(sources: &mut dyn Sources, path: &str) -> io::Result<Vec<u8>> {
    let mut octets = sources.read(path)?;
    if matches!(octets[..], [0xef | 0xfe | 0xff | 0, ..] | [_, 0, ..]) {
        let encoded = std::mem::take(&mut octets);
        ops_tables::decoded(&encoded[..])?.read_to_end(&mut octets)?;
    }
    let count = |end: u8| octets.iter().filter(|octet| **octet == end).count();
    // A stray carriage return in a comment did not end it for the old server.
    if count(b'\r') > 2 * count(b'\n') {
        octets.iter_mut().filter(|octet| **octet == b'\r').for_each(|octet| *octet = b'\n');
    }
    Ok(octets)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// One lease file, and the progress in it.
    struct LeaseFile {
        text: &'static str,
        progress: Vec<usize>,
    }

    impl Sources for LeaseFile {
        fn read(&mut self, path: &str) -> io::Result<Vec<u8>> {
            match path {
                "leases" => Ok(self.text.into()),
                "dhcpd.conf" => Ok(Vec::new()),
                "kea.conf" => Ok(b"{}".into()),
                _ => Err(io::ErrorKind::NotFound.into()),
            }
        }

        fn show_progress(&mut self, done: usize) {
            self.progress.push(done);
        }

        fn addresses(&mut self, _name: &str) -> Vec<Ipv4Addr> {
            Vec::new()
        }
    }

    #[test]
    fn progress_is_shown_after_each_lease() {
        let leases = ["leases".to_owned()];
        let text = "lease 10.0.0.1 { }\nlease 10.0.0.2 { }\n";
        let mut file = LeaseFile { text, progress: Vec::new() };
        crate::isc_dhcpd("dhcpd.conf", &leases, &mut file, 0).expect("it can be read");
        assert_eq!(file.progress, [18, 37]);
        let text = "address,expire\n10.0.0.1,0\n";
        let mut file = LeaseFile { text, progress: Vec::new() };
        crate::kea(&["kea.conf".to_owned()], &leases, &mut file, 0).expect("it can be read");
        assert_eq!(file.progress, [15, 26]);
    }
}
