//! Asks the kernel about the datagrams that wait in a socket.

use nix::libc;
use std::os::fd::{AsRawFd, BorrowedFd};
use std::time::{Duration, SystemTime};

/// The request for the arrival time of the datagram that was read last (`socket(7)`).
const SIOCGSTAMP: u16 = 0x8906;
/// The values of `SO_MEMINFO`, and the positions of five (linux/sock_diag.h).
const MEMINFO_LEN: usize = 9;
const USED: usize = 0;
const CAPACITY: usize = 1;
const SEND_USED: usize = 2;
const SEND_CAPACITY: usize = 3;
const DROPS: usize = 8;

/// The receive queue of a socket.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Queue {
    /// The memory that its datagrams take, in bytes.
    pub used: u32,
    /// The most that they may take.
    pub capacity: u32,
    /// The datagrams that the kernel has dropped since the socket was opened. It wraps around.
    pub drops: u32,
    /// The time since the arrival of the datagram that was read last, by the wall clock.
    pub age: Duration,
}

impl Queue {
    /// Reads the state. From the first call on, the kernel notes arrival times for the socket.
    /// Values that it does not tell are 0.
    #[expect(unsafe_code, reason = "no crate here has SIOCGSTAMP")]
    pub fn of(socket: BorrowedFd<'_>) -> Queue {
        let (fd, values) = (socket.as_raw_fd(), memory_of(socket));
        let mut stamp: [libc::c_long; 2] = [0; 2];
        // SAFETY: this request writes two `long`s: seconds and microseconds.
        let has_stamp = unsafe { libc::ioctl(fd, SIOCGSTAMP.into(), stamp.as_mut_ptr()) } == 0;
        let [seconds, micros] = stamp.map(|part| u64::try_from(part).unwrap_or(0));
        let arrived =
            SystemTime::UNIX_EPOCH + Duration::from_secs(seconds) + Duration::from_micros(micros);
        let age = arrived.elapsed().ok().filter(|_| has_stamp).unwrap_or_default();
        Queue { used: values[USED], capacity: values[CAPACITY], drops: values[DROPS], age }
    }
}

/// True if datagrams that have not left yet take more than half of the send buffer.
pub fn is_send_buffer_filling(socket: BorrowedFd<'_>) -> bool {
    let values = memory_of(socket);
    values[SEND_USED] > values[SEND_CAPACITY] / 2
}

#[expect(unsafe_code, reason = "no crate here has SO_MEMINFO")]
fn memory_of(socket: BorrowedFd<'_>) -> [u32; MEMINFO_LEN] {
    let (fd, mut values) = (socket.as_raw_fd(), [0_u32; MEMINFO_LEN]);
    // The array has 36 bytes.
    let mut len = size_of_val(&values) as libc::socklen_t;
    let buffer = values.as_mut_ptr().cast();
    // SAFETY: the kernel writes at most `len` bytes, and all of them are valid as numbers.
    unsafe { libc::getsockopt(fd, libc::SOL_SOCKET, libc::SO_MEMINFO, buffer, &raw mut len) };
    values
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::net::UdpSocket;
    use std::os::fd::AsFd;

    #[test]
    fn every_datagram_is_received_or_counted_as_dropped() {
        let socket = UdpSocket::bind("127.0.0.1:0").expect("loopback");
        socket2::SockRef::from(&socket).set_recv_buffer_size(8192).expect("a small buffer");
        assert_eq!(Queue::of(socket.as_fd()).drops, 0);
        for _ in 0..100 {
            socket.send_to(&[0; 300], socket.local_addr().expect("bound")).expect("it is sent");
        }
        socket.set_read_timeout(Some(Duration::from_millis(200))).expect("a socket has one");
        let full = Queue::of(socket.as_fd());
        let received = std::iter::from_fn(|| socket.recv(&mut [0; 300]).ok()).count();
        let empty = Queue::of(socket.as_fd());
        assert!(full.used > full.capacity / 2 && empty.drops > 0, "{full:?}");
        assert_eq!((received + empty.drops as usize, empty.used), (100, 0));

        // The kernel begins to note arrival times a moment after the first call.
        let wait = Duration::from_millis(20);
        let shows_age = |_| {
            socket.send_to(&[0], socket.local_addr().expect("bound")).expect("it is sent");
            std::thread::sleep(wait);
            socket.recv(&mut [0]).is_ok() && Queue::of(socket.as_fd()).age >= wait
        };
        assert!((0..1_000).any(shows_age));
    }
}
