//! The Unix socket for commands on the member's machine.
//!
//! It exists if `admin.tls` names the certificate of the admin port. Commands do not know the
//! authority of that certificate, which may also have expired or lack the local address.

use std::fs::{self, File, Permissions};
use std::io;
use std::os::fd::AsRawFd;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::Path;

/// The name of the socket in the data directory.
pub const LOCAL_SOCKET: &str = "admin.sock";
/// The data directory, which has mode 0700, decides who can reach the socket. Connecting requires
/// write permission, so with a stricter mode the backup unit would need `CAP_DAC_OVERRIDE`.
const MODE: u32 = 0o666;

/// Calls `action` with a short path to the socket. The limit is 107 bytes, and the path of a data
/// directory may be longer.
fn with_path<T>(data_dir: &Path, action: impl FnOnce(&str) -> io::Result<T>) -> io::Result<T> {
    let directory = File::open(data_dir)?;
    action(&format!("/proc/self/fd/{}/{LOCAL_SOCKET}", directory.as_raw_fd()))
}

/// Removes the socket of an earlier process. The caller holds the lock of the data directory.
pub(crate) fn remove(data_dir: &Path) {
    let _ = fs::remove_file(data_dir.join(LOCAL_SOCKET));
}

pub(crate) fn bind(data_dir: &Path) -> io::Result<UnixListener> {
    let listener = with_path(data_dir, |path| UnixListener::bind(path))?;
    fs::set_permissions(data_dir.join(LOCAL_SOCKET), Permissions::from_mode(MODE))?;
    listener.set_nonblocking(true)?;
    Ok(listener)
}

/// Connects to the member that uses this data directory.
///
/// # Errors
/// It has no socket, or does not run.
pub fn connect(data_dir: &Path) -> io::Result<UnixStream> {
    with_path(data_dir, |path| UnixStream::connect(path))
}
