//! The framings of bulk and active leasequery on TCP connections.
//!
//! RFC 6926 and RFC 7724 have two octets with the size before each message. The draft of 2008 has
//! two octets with the size and two unused ones. This module reads no socket. It takes octets as
//! they arrive, and returns complete frames.

use crate::error::FrameError;
use crate::v4::message::{FIXED_LEN, MESSAGE_LEN_MAX};

/// The prefix of each message on a connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Framing {
    /// [B-02] Size in two octets, not counting them (RFC 6926 section 6.1, RFC 7724 section 5.1).
    TwoOctet,
    /// [D-04] Size in two octets and two unused ones, neither of them counted
    /// (draft-dtv-dhc-dhcpv4-bulk-leasequery-00 section 7.1).
    FourOctet,
    /// [Y-12] Size in two octets before a DHCPv6 message (RFC 5460 section 5.1).
    Dhcp6,
}

/// The length of a DHCPv6 message without options: its type and transaction identifier.
const DHCP6_LEN_MIN: usize = 4;

impl Framing {
    /// Returns the number of octets before each message.
    pub const fn prefix_len(self) -> usize {
        match self {
            Self::TwoOctet | Self::Dhcp6 => 2,
            Self::FourOctet => 4,
        }
    }

    /// Appends one framed message. `write` appends the message itself, and its return value is
    /// returned.
    ///
    /// # Errors
    /// The message is too short or too long for a frame. The buffer is unchanged.
    pub fn frame<T>(
        self,
        buffer: &mut Vec<u8>,
        write: impl FnOnce(&mut Vec<u8>) -> T,
    ) -> Result<T, FrameError> {
        let start = buffer.len();
        // [D-07] The unused octets are sent as zero.
        buffer.resize(start + self.prefix_len(), 0);
        let answer = write(buffer);
        let len = buffer.len().saturating_sub(start + self.prefix_len());
        if let Err(error) = check_len(self, len, MESSAGE_LEN_MAX) {
            buffer.truncate(start);
            return Err(error);
        }
        // [D-05] The size counts only the message. It is at most 65535, as just checked.
        buffer[start..start + 2].copy_from_slice(&(len as u16).to_be_bytes());
        Ok(answer)
    }
}

/// Splits a stream of octets into messages.
#[derive(Debug)]
pub struct Framer {
    framing: Framing,
    frame_len_max: usize,
    received: Vec<u8>,
    /// The number of octets in `received` that were returned.
    taken: usize,
}

impl Framer {
    /// Returns a framer for the start of a connection. Frames with more than `frame_len_max` octets
    /// are refused. So the memory is limited to one frame and the octets of one call of `push`.
    pub const fn new(framing: Framing, frame_len_max: usize) -> Self {
        Self { framing, frame_len_max, received: Vec::new(), taken: 0 }
    }

    /// Adds received octets.
    pub fn push(&mut self, octets: &[u8]) {
        if self.taken > 0 {
            self.received.drain(..self.taken);
            self.taken = 0;
        }
        self.received.extend_from_slice(octets);
    }

    /// Returns the next complete message. `None` if more octets are needed.
    ///
    /// # Errors
    /// The size of the frame is not permitted. No more messages can be read, and each further call
    /// returns the same error.
    pub fn next_frame(&mut self) -> Result<Option<&[u8]>, FrameError> {
        let prefix_len = self.framing.prefix_len();
        let ahead = &self.received[self.taken..];
        // The size is checked before the message arrives. Otherwise a hostile sender could fill the
        // memory.
        let Some(size) = ahead.first_chunk::<2>() else { return Ok(None) };
        let len = usize::from(u16::from_be_bytes(*size));
        check_len(self.framing, len, self.frame_len_max)?;
        // [D-06] The unused octets are ignored.
        if ahead.len() < prefix_len + len {
            return Ok(None);
        }
        let from = self.taken + prefix_len;
        self.taken = from + len;
        Ok(Some(&self.received[from..self.taken]))
    }

    /// Returns the number of received octets that were not returned. If it is not 0 at the end of a
    /// stream, the last message is incomplete.
    pub fn pending_len(&self) -> usize {
        self.received.len() - self.taken
    }
}

fn check_len(framing: Framing, len: usize, len_max: usize) -> Result<(), FrameError> {
    let len_min = if framing == Framing::Dhcp6 { DHCP6_LEN_MIN } else { FIXED_LEN };
    if len < len_min {
        return Err(FrameError::TooShort { len });
    }
    if len > len_max {
        return Err(FrameError::TooLong { len, len_max });
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn message(len: usize, fill: u8) -> Vec<u8> {
        vec![fill; len]
    }

    fn framed(framing: Framing, messages: &[Vec<u8>]) -> Vec<u8> {
        let mut stream = Vec::new();
        for message in messages {
            let written = framing.frame(&mut stream, |out| out.extend_from_slice(message));
            assert_eq!(written, Ok(()));
        }
        stream
    }

    #[test]
    fn prefixes_are_those_of_the_two_documents() {
        // proves [B-02] [D-04] [D-05] [D-07]
        let two = framed(Framing::TwoOctet, &[message(300, 7)]);
        assert_eq!((&two[..3], two.len()), (&[1, 44, 7][..], 302));
        let four = framed(Framing::FourOctet, &[message(300, 7)]);
        assert_eq!((&four[..5], four.len()), (&[1, 44, 0, 0, 7][..], 304));
    }

    #[test]
    fn unused_octets_are_ignored_whatever_they_hold() {
        // proves [D-06]
        let mut stream = framed(Framing::FourOctet, &[message(240, 7)]);
        stream[2..4].copy_from_slice(&[0xff, 0xff]);
        let mut framer = Framer::new(Framing::FourOctet, MESSAGE_LEN_MAX);
        framer.push(&stream);
        assert_eq!(framer.next_frame(), Ok(Some(&message(240, 7)[..])));
    }

    #[test]
    fn a_stream_cut_anywhere_gives_the_same_messages() {
        let messages = [message(240, 1), message(65535, 2), message(1000, 3)];
        for framing in [Framing::TwoOctet, Framing::FourOctet] {
            let stream = framed(framing, &messages);
            for step in [1, 2, 3, 239, 241, 4096, stream.len()] {
                let mut framer = Framer::new(framing, MESSAGE_LEN_MAX);
                let mut found = Vec::new();
                for octets in stream.chunks(step) {
                    framer.push(octets);
                    while let Some(frame) = framer.next_frame().expect("valid sizes") {
                        found.push(frame.to_vec());
                    }
                }
                assert!(found == messages, "{framing:?} in steps of {step}");
                assert_eq!(framer.pending_len(), 0);
            }
        }
    }

    #[test]
    fn an_unacceptable_size_is_refused_before_the_message_comes() {
        let mut framer = Framer::new(Framing::TwoOctet, 1000);
        framer.push(&[3]);
        assert_eq!(framer.next_frame(), Ok(None));
        framer.push(&[0xe9]);
        let refused = Err(FrameError::TooLong { len: 1001, len_max: 1000 });
        assert_eq!(framer.next_frame(), refused);
        framer.push(&[0; 2000]);
        assert_eq!(framer.next_frame(), refused);

        let mut framer = Framer::new(Framing::FourOctet, 1000);
        framer.push(&[0, 239]);
        assert_eq!(framer.next_frame(), Err(FrameError::TooShort { len: 239 }));
    }

    #[test]
    fn a_stream_that_ends_within_a_message_shows_what_is_left() {
        let stream = framed(Framing::TwoOctet, &[message(240, 1), message(240, 2)]);
        let mut framer = Framer::new(Framing::TwoOctet, 1000);
        framer.push(&stream[..300]);
        assert!(matches!(framer.next_frame(), Ok(Some(_))));
        assert_eq!(framer.next_frame(), Ok(None));
        assert_eq!(framer.pending_len(), 300 - 242);
    }

    #[test]
    fn what_can_not_be_framed_leaves_the_buffer_as_it_was() {
        let mut buffer = vec![9];
        for len in [0, 239, 65536] {
            let written =
                Framing::TwoOctet.frame(&mut buffer, |out| out.resize(out.len() + len, 0));
            assert!(written.is_err());
            assert_eq!(buffer, [9]);
        }
    }
}
