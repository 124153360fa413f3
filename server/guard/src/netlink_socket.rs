//! A netlink socket: requests to the kernel and its answers.

use crate::netlink_message::{Acknowledgement, DONE, INTERRUPTED, NetlinkMessage, messages};
use netlink_sys::{Socket, SocketAddr};
use nix::errno::Errno;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use nix::sys::socket::sockopt::{RcvBuf, RcvBufForce, SndBuf, SndBufForce};
use nix::sys::socket::{MsgFlags, setsockopt};
use std::io;
use std::os::fd::AsFd;
use std::time::Duration;

/// The longest datagram of the kernel in octets.
const DATAGRAM_LEN: usize = 65_536;
/// The room for waiting answers in octets. It is enough for those to the requests of one call.
const RECEIVE_BUFFER_LEN: usize = 1 << 20;
/// The send buffer in octets for each octet of a datagram. The kernel adds its own overhead.
const SEND_BUFFER_PER_OCTET: usize = 2;
/// The kernel answers a dump while it is read, so this timeout is never reached.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(10);

/// A socket for one family of netlink.
pub(crate) struct NetlinkSocket {
    socket: Socket,
    buffer: Vec<u8>,
    /// The length of the last datagram in `buffer`.
    received_len: usize,
    send_buffer_len: usize,
}

impl NetlinkSocket {
    pub(crate) fn open(protocol: i32) -> io::Result<NetlinkSocket> {
        let socket = Socket::new(protocol)?;
        socket.bind_auto()?;
        socket.connect(&SocketAddr::new(0, 0))?;
        // Only root may set more than the system's limit. Others get as much as the limit permits.
        if setsockopt(&socket, RcvBufForce, &RECEIVE_BUFFER_LEN).is_err() {
            setsockopt(&socket, RcvBuf, &RECEIVE_BUFFER_LEN)?;
        }
        // This makes errors short. Older kernels give no reasons.
        let _ = socket.set_cap_ack(true);
        let _ = socket.set_ext_ack(true);
        Ok(NetlinkSocket {
            socket,
            buffer: vec![0; DATAGRAM_LEN],
            received_len: 0,
            send_buffer_len: 0,
        })
    }

    /// Sends requests in one datagram, and returns the results. If thousands of requests fail,
    /// only the first errors are returned.
    // The kernel handles the requests before `send` returns, so all answers have arrived.
    pub(crate) fn request(&mut self, octets: &[u8]) -> io::Result<Vec<Acknowledgement>> {
        if octets.is_empty() {
            return Ok(Vec::new());
        }
        self.make_room(octets.len())?;
        self.discard();
        self.socket.send(octets, 0)?;
        let mut answers = Vec::new();
        while self.receive_after_loss()? {
            answers.extend(messages(self.received()).filter_map(|m| Acknowledgement::read(&m)));
        }
        Ok(answers)
    }

    /// Sends a request for data and calls `each` with the parts of the answer. Returns the result,
    /// and true if the data changed meanwhile, so that parts may be missing.
    pub(crate) fn dump(
        &mut self,
        request: &[u8],
        mut each: impl FnMut(&NetlinkMessage),
    ) -> io::Result<(Acknowledgement, bool)> {
        self.discard();
        self.socket.send(request, 0)?;
        let mut was_changed = false;
        loop {
            if !self.wait(ANSWER_TIMEOUT)? || !self.receive(MsgFlags::MSG_DONTWAIT)? {
                return Err(io::ErrorKind::TimedOut.into());
            }
            for message in messages(self.received()) {
                was_changed |= message.flags & INTERRUPTED != 0;
                match Acknowledgement::read(&message) {
                    Some(result) => return Ok((result, was_changed)),
                    // Some kernels end a dump without a result.
                    None if message.kind == DONE => {
                        return Ok((Acknowledgement::default(), was_changed));
                    }
                    None => each(&message),
                }
            }
        }
    }

    /// Waits until there is something to receive. False after the timeout.
    pub(crate) fn wait(&self, timeout: Duration) -> io::Result<bool> {
        let mut sockets = [PollFd::new(self.socket.as_fd(), PollFlags::POLLIN)];
        let timeout = PollTimeout::try_from(timeout).unwrap_or(PollTimeout::MAX);
        match poll(&mut sockets, timeout) {
            Ok(count) => Ok(count > 0),
            Err(Errno::EINTR) => Ok(false),
            Err(error) => Err(error.into()),
        }
    }

    /// Receives a notice of the kernel, if there is one.
    pub(crate) fn receive_now(
        &mut self,
    ) -> io::Result<Option<impl Iterator<Item = NetlinkMessage<'_>>>> {
        Ok(self.receive(MsgFlags::MSG_DONTWAIT)?.then(|| messages(self.received())))
    }

    fn received(&self) -> &[u8] {
        &self.buffer[..self.received_len]
    }

    fn receive(&mut self, flags: MsgFlags) -> io::Result<bool> {
        self.received_len = 0;
        match self.socket.recv(&mut self.buffer, flags.bits()) {
            Ok(len) => {
                self.received_len = len;
                Ok(true)
            }
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => Ok(false),
            Err(error) => Err(error),
        }
    }

    /// Drops answers to an earlier request, which failed before all were received.
    fn discard(&mut self) {
        while let Ok(true) = self.receive_after_loss() {}
    }

    /// Receives one of the answers that fitted into the buffer, even if others were lost.
    fn receive_after_loss(&mut self) -> io::Result<bool> {
        loop {
            match self.receive(MsgFlags::MSG_DONTWAIT) {
                Err(error) if error.raw_os_error() == Some(Errno::ENOBUFS as i32) => {}
                result => return result,
            }
        }
    }

    /// Enlarges the send buffer for a datagram of this length.
    fn make_room(&mut self, len: usize) -> io::Result<()> {
        let wanted = len * SEND_BUFFER_PER_OCTET + DATAGRAM_LEN;
        if wanted > self.send_buffer_len {
            if setsockopt(&self.socket, SndBufForce, &wanted).is_err() {
                setsockopt(&self.socket, SndBuf, &wanted)?;
            }
            self.send_buffer_len = wanted;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::netlink_message::NetlinkWriter;
    use nix::libc::NETLINK_ROUTE;

    /// Older kernels return several errors for each guarded interface that does not exist.
    #[test]
    fn the_first_errors_survive_a_full_receive_buffer() {
        const GET_LINK: u16 = 18;
        let mut writer = NetlinkWriter::default();
        (0..6000).for_each(|sequence| writer.message((GET_LINK, 0, sequence), &[0; 16], |_| {}));
        let mut socket = NetlinkSocket::open(NETLINK_ROUTE).expect("a socket");
        let answers = socket.request(&writer.finish()).expect("answers");
        assert_eq!(answers[0].error, Errno::EINVAL as i32, "no interface was named");
    }
}
