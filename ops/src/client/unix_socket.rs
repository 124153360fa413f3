//! Sends the calls of a client through the Unix socket in a data directory.

use anyhow::anyhow;
use ops_daemon::http::local_socket;
use std::io::{self, ErrorKind, Read, Write};
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use ureq::config::Config;
use ureq::unversioned::resolver::DefaultResolver;
use ureq::unversioned::transport::{
    Buffers, ConnectionDetails, Connector, LazyBuffers, NextTimeout, Transport,
};
use ureq::{Agent, Error};

/// Returns an agent that sends every call to the member with this data directory.
pub(super) fn agent(config: Config, data_dir: &Path) -> Agent {
    Agent::with_parts(config, UnixConnector(data_dir.to_owned()), DefaultResolver::default())
}

/// Explains why a call through `socket` got no response.
pub(super) fn unanswered(socket: &Path, error: &Error) -> anyhow::Error {
    let socket = socket.display();
    match error {
        Error::Io(error) if error.kind() == ErrorKind::PermissionDenied => anyhow!(
            "cannot connect to the member's socket {socket}: {error}; run `systemctl restart \
             leasehold` to recreate the socket with the correct permissions"
        ),
        _ => anyhow!(
            "no response from the member's socket {socket}: {error}; check `systemctl status \
             leasehold`, and restart the member if the error persists"
        ),
    }
}

#[derive(Debug)]
struct UnixConnector(PathBuf);

impl Connector for UnixConnector {
    type Out = UnixTransport;

    fn connect(
        &self,
        details: &ConnectionDetails<'_>,
        _: Option<()>,
    ) -> Result<Option<UnixTransport>, Error> {
        let config = details.config;
        let buffers = LazyBuffers::new(config.input_buffer_size(), config.output_buffer_size());
        Ok(Some(UnixTransport { stream: local_socket::connect(&self.0)?, buffers }))
    }
}

#[derive(Debug)]
struct UnixTransport {
    stream: UnixStream,
    buffers: LazyBuffers,
}

fn failure(error: io::Error, timeout: NextTimeout) -> Error {
    match error.kind() {
        ErrorKind::WouldBlock | ErrorKind::TimedOut => Error::Timeout(timeout.reason),
        _ => error.into(),
    }
}

impl Transport for UnixTransport {
    fn buffers(&mut self) -> &mut dyn Buffers {
        &mut self.buffers
    }

    fn transmit_output(&mut self, amount: usize, timeout: NextTimeout) -> Result<(), Error> {
        self.stream.set_write_timeout(timeout.not_zero().map(|left| *left))?;
        let written = self.stream.write_all(&self.buffers.output()[..amount]);
        written.map_err(|error| failure(error, timeout))
    }

    fn await_input(&mut self, timeout: NextTimeout) -> Result<bool, Error> {
        self.stream.set_read_timeout(timeout.not_zero().map(|left| *left))?;
        let amount = loop {
            match self.stream.read(self.buffers.input_append_buf()) {
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                read => break read.map_err(|error| failure(error, timeout))?,
            }
        };
        self.buffers.input_appended(amount);
        Ok(amount > 0)
    }

    /// A new connection costs little, so none is used twice.
    fn is_open(&mut self) -> bool {
        false
    }

    /// The URL begins with `https`, and file permissions protect this socket in place of TLS.
    fn is_tls(&self) -> bool {
        true
    }
}
