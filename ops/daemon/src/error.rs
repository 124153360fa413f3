//! The errors that prevent a member from starting. Each text names the key to change and the next
//! step.

use ops_config::InvalidFile;
use replication_ledger::MemberId;
use replication_raft::{ReplicationError, TransportError};
use server_net::ListenError;
use std::net::SocketAddr;
use std::path::PathBuf;
use storage::StorageError;
use thiserror::Error;

/// The reason why a member does not start, or stopped.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum ServeError {
    /// The file with the keys of this member cannot be read, written or used.
    #[error("cannot use {}, which contains this member's keys", path.display())]
    PeerKey {
        /// The file.
        path: PathBuf,
        /// The reason.
        #[source]
        source: TransportError,
    },
    /// The member cannot issue the certificate of its admin port.
    #[error(
        "cannot issue a certificate for `admin.listen`: {reason}; configure your own certificate \
         in `admin.tls`"
    )]
    AdminCertificate {
        /// The problem.
        reason: String,
    },
    /// The member configuration has problems.
    #[error(transparent)]
    InvalidConfig(ops_config::InvalidFile),
    /// There is no member configuration.
    #[error("{} does not exist; run `leasehold setup` to create it, or specify another file with \
         `--config`", path.display())]
    NoConfig {
        /// The file.
        path: PathBuf,
    },
    /// A file that the operator named cannot be read.
    #[error("cannot read {}; check `{key}` and the file permissions", path.display())]
    Unreadable {
        /// The key or argument that names it.
        key: &'static str,
        /// The file.
        path: PathBuf,
        /// The error of the system.
        #[source]
        source: std::io::Error,
    },
    /// A configuration file with problems.
    #[error(transparent)]
    Config(#[from] InvalidFile),
    /// The data directory cannot be used.
    #[error("cannot use the data directory {}; check `member.data_dir` and its permissions", path.display())]
    DataDirectory {
        /// The directory.
        path: PathBuf,
        /// The error of the system.
        #[source]
        source: std::io::Error,
    },
    /// Other users have rights to the data directory, and these cannot be removed.
    #[error(
        "the data directory {} contains secrets, but is readable by other users; change its owner \
         to the user that runs leasehold, and set its mode to 700",
        path.display()
    )]
    OpenToOthers {
        /// The directory.
        path: PathBuf,
        /// The error of the system.
        #[source]
        source: std::io::Error,
    },
    /// The data directory has files of another program.
    #[error(
        "{} is not a Leasehold data directory: it contains {found:?}; set `member.data_dir` to an \
         empty or new directory",
        path.display()
    )]
    ForeignDirectory {
        /// The directory.
        path: PathBuf,
        /// A file in it that is not from leasehold.
        found: String,
    },
    /// The data directory belongs to another member.
    #[error(
        "{} is the data directory of member {found}, but `member.id` is {configured}; correct \
         `member.id` or `member.data_dir`. An ID cannot be reused for another member",
        path.display()
    )]
    OtherMember {
        /// The directory.
        path: PathBuf,
        /// The id of the member that it belongs to.
        found: MemberId,
        /// The id in member.toml.
        configured: MemberId,
    },
    /// The data directory has a newer format.
    #[error(
        "{} has data format {found}, but this release supports only formats up to {known}; run \
         the release that wrote the data, or a later release",
        path.display()
    )]
    NewerFormat {
        /// The directory.
        path: PathBuf,
        /// The format of the directory.
        found: u64,
        /// The newest format that this program supports.
        known: u64,
    },
    /// The data directory has format 5.
    #[error(
        "{path} has data format 5, which must be migrated; nothing was changed. Stop all members, \
         and run `leasehold cluster restore {path} OTHER_DATA_DIR... --config FILE` with every \
         member's data directory. FILE is a member.toml with a new `member.id` and a new \
         `member.data_dir`",
        path = path.display()
    )]
    NeedsMigration {
        /// The directory.
        path: PathBuf,
    },
    /// The data directory is not empty, so a backup cannot be restored into it.
    #[error(
        "{} is not empty; before you restore, move its contents elsewhere, or set \
         `member.data_dir` to an empty or new directory",
        path.display()
    )]
    NotEmpty {
        /// The directory.
        path: PathBuf,
    },
    /// A witness has no addresses, so it cannot start a restored cluster.
    #[error(
        "`member.role` is \"witness\"; restore the backup on a server instead, and then add this \
         witness to the restored cluster"
    )]
    RestoredWitness,
    /// Another process uses the data directory.
    #[error("{} is in use by another process; stop that process first", path.display())]
    InUse {
        /// The directory.
        path: PathBuf,
    },
    /// The member cannot listen on an address.
    #[error("cannot listen on {address} (`{key}`); free the port or change the setting")]
    Listen {
        /// The key of member.toml.
        key: &'static str,
        /// The address.
        address: SocketAddr,
        /// The error of the system.
        #[source]
        source: std::io::Error,
    },
    /// A certificate file cannot be used.
    #[error("cannot use {} (`{key}`): {reason}", path.display())]
    Certificate {
        /// The key of member.toml.
        key: &'static str,
        /// The file.
        path: PathBuf,
        /// The problem.
        reason: String,
    },
    /// A server or requestor would use the certificate of an authority.
    #[error(
        "{} (`{key}`) is a CA certificate (CA:TRUE), which TLS clients reject; create a server \
         certificate with the names and addresses that clients use: `openssl req -x509 -newkey \
         rsa:2048 -nodes -days 365 -subj /CN=dhcp -addext \
         subjectAltName=DNS:dhcp.example.net,IP:192.0.2.1 -addext \
         basicConstraints=critical,CA:FALSE -keyout {} -out {}`",
        certificate.display(), private_key.display(), certificate.display()
    )]
    AuthorityCertificate {
        /// The key or argument that names it.
        key: &'static str,
        /// The file.
        certificate: PathBuf,
        /// The file with its private key.
        private_key: PathBuf,
    },
    /// A token file that cannot be used.
    #[error("cannot load the API tokens: {reason}")]
    Tokens {
        /// The problem.
        reason: String,
    },
    /// The file with the secret of the local administrator cannot be used.
    #[error("cannot use {}; delete the file, and the member will create a new one", path.display())]
    Authorization {
        /// The file.
        path: PathBuf,
        /// The error of the system.
        #[source]
        source: std::io::Error,
    },
    /// The stores in the data directory cannot be opened.
    #[error("cannot open the data directory; check `member.data_dir` and the disk")]
    Storage(#[source] StorageError),
    /// DHCP does not start.
    #[error("cannot start the DHCP service; check `dhcp.listen` and `dhcp6.listen`")]
    Dhcp(#[source] ListenError),
    /// Clients on the links of this machine cannot be served.
    #[error(
        "cannot serve directly attached clients; check `dhcp.interfaces` and `dhcp6.interfaces`"
    )]
    Interfaces(#[source] ListenError),
    /// Leasequery over TCP does not start.
    #[error("cannot start leasequery over TCP; check `leasequery.listen_tcp`")]
    Leasequery(#[source] ListenError),
    /// The admin API does not start.
    #[error("cannot start the admin API; check `admin.listen`")]
    Admin(#[source] std::io::Error),
    /// The thread that writes the lines of `log.dhcpd` does not start.
    #[error(
        "cannot start the thread for `log.dhcpd`; check the service's task limit (`TasksMax=` \
             in the systemd unit)"
    )]
    DhcpdLog(#[source] std::io::Error),
    /// The process cannot receive signals.
    #[error("cannot install signal handlers")]
    Signals(#[source] std::io::Error),
    /// Replication does not start or stopped.
    #[error("replication failed")]
    Replication(#[from] ReplicationError),
    /// A backup cannot be restored, or a store cannot be migrated.
    #[error("nothing was restored")]
    Restore(#[source] ReplicationError),
    /// The recorder of metrics or the writer of events was installed before.
    #[error("{what} has already been initialized in this process")]
    InstalledTwice {
        /// The recorder or the writer.
        what: &'static str,
    },
}

/// Returns an error with all its causes, on one line.
pub fn chain(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    let mut source = error.source();
    while let Some(cause) = source {
        text.push_str(": ");
        text.push_str(&cause.to_string());
        source = cause.source();
    }
    text
}
