//! The TCP connection between the two servers of the lower bound.
//!
//! A frame has a kind, a count and the length of its body, each in four octets, and then the body.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::os::fd::{AsFd, BorrowedFd};

use anyhow::{Context, Result, bail, ensure};

const HEADER_LEN: usize = 12;
/// More than the longest frame.
const BUFFER_LEN: usize = 1 << 20;

#[derive(Clone, Copy, Debug)]
pub(super) enum Message {
    /// From the follower: its records, for the next entry.
    Forward,
    /// From the leader: the records to log, of which `forwarded` are the follower's. It also
    /// commits the previous entry.
    Entry { forwarded: usize },
    /// From the follower: the entry is on its disk.
    Synced,
    /// From the leader: the entry is on both disks.
    Commit,
}

pub(super) struct Partner {
    stream: TcpStream,
    output: Vec<u8>,
    input: Vec<u8>,
    /// `input[start..end]` is received, but not decoded yet.
    start: usize,
    end: usize,
}

impl Partner {
    pub(super) fn new(stream: TcpStream) -> Result<Self> {
        stream.set_nodelay(true)?;
        Ok(Partner { stream, output: Vec::new(), input: vec![0; BUFFER_LEN], start: 0, end: 0 })
    }

    pub(super) fn descriptor(&self) -> BorrowedFd<'_> {
        self.stream.as_fd()
    }

    pub(super) fn send(&mut self, message: Message, body: &[u8]) -> Result<()> {
        let (kind, count) = match message {
            Message::Forward => (0, 0),
            Message::Entry { forwarded } => (1, forwarded),
            Message::Synced => (2, 0),
            Message::Commit => (3, 0),
        };
        self.output.clear();
        for field in [kind, count, body.len()] {
            self.output.extend(u32::try_from(field)?.to_be_bytes());
        }
        self.output.extend_from_slice(body);
        self.stream.write_all(&self.output).context("cannot write to the partner")
    }

    /// Reads once. It blocks unless the connection is readable.
    pub(super) fn read(&mut self) -> Result<()> {
        self.input.copy_within(self.start..self.end, 0);
        (self.start, self.end) = (0, self.end - self.start);
        let free = &mut self.input[self.end..];
        let len = self.stream.read(free).context("cannot read from the partner")?;
        ensure!(len > 0, "the partner has closed the connection");
        self.end += len;
        Ok(())
    }

    /// Returns the next message that has been read completely, and its body.
    pub(super) fn next_message(&mut self) -> Result<Option<(Message, &[u8])>> {
        let unread = &self.input[self.start..self.end];
        let Some((header, rest)) = unread.split_first_chunk::<HEADER_LEN>() else {
            return Ok(None);
        };
        let field = |index: usize| u32::from_be_bytes(header.as_chunks().0[index]) as usize;
        let Some(body) = rest.get(..field(2)) else { return Ok(None) };
        let message = match field(0) {
            0 => Message::Forward,
            1 => Message::Entry { forwarded: field(1) },
            2 => Message::Synced,
            3 => Message::Commit,
            kind => bail!("the partner sent a message of unknown kind {kind}"),
        };
        self.start += HEADER_LEN + body.len();
        Ok(Some((message, body)))
    }
}
