//! The hello, which is the first frame of each side. It names the sender and the expected peer, and
//! says how new the sender's disk is.

use super::{Connection, Frame, Lane, kind};
use crate::consensus::codec::{self, Reader};
use crate::error::{ClusterId, HandshakeRefusal, Malformed, TransportError};
use bytes::Bytes;
use replication_ledger::{MemberId, Role, Session, Version};
use storage::encoding;

/// The history of the cluster that a member belongs to. Members of different lineages exchange no
/// Raft messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Lineage {
    /// The id of the cluster, drawn at `cluster init`.
    pub cluster: ClusterId,
    /// Counts the partner-downs and the restores.
    pub epoch: u64,
    /// A random number that is drawn for each epoch.
    pub draw: u128,
}

/// The first message of a member on a new connection.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hello {
    /// The oldest and the newest version that the sender accepts. The oldest one is in force at the
    /// sender.
    pub versions: (Version, Version),
    /// The lane for which the connection is used.
    pub lane: Lane,
    /// The sender's lineage; none while it belongs to no cluster.
    pub lineage: Option<Lineage>,
    /// The sender.
    pub member: MemberId,
    /// The member that the sender expects to reach. None on the join lane.
    pub target: Option<MemberId>,
    /// The sender's role.
    pub role: Role,
    /// The newest session that is on the sender's disk.
    pub session: Session,
    /// The index up to which the sender's disk has every entry.
    pub durable_index: u64,
}

impl Hello {
    /// The durable index of a sender whose log was replaced, and may lack entries.
    pub(crate) const REPAIRING: u64 = u64::MAX;

    /// The session of a sender that knows that its disk was rolled back.
    pub(crate) const ROLLED_BACK: Session = Session(u64::MAX);

    pub(crate) fn is_repairing(&self) -> bool {
        self.durable_index == Hello::REPAIRING
    }

    pub(crate) fn encode(&self) -> Bytes {
        codec::encode(|writer| {
            let (first, last) = self.versions;
            writer.u16(first.0.into()).u16(last.0.into()).u8(self.lane.code());
            writer.option(self.lineage, |writer, lineage| {
                lineage.write(writer);
            });
            writer.u64(self.member.0).option(self.target, |writer, target| {
                writer.u64(target.0);
            });
            writer.bool(self.role == Role::Witness);
            writer.u64(self.session.0).u64(self.durable_index);
        })
    }

    pub(crate) fn decode(
        body: Bytes,
        in_force: Version,
    ) -> Result<Result<Hello, HandshakeRefusal>, Malformed> {
        let mut reader = Reader::new("hello", body);
        let version = |number: u16| Version(u8::try_from(number).unwrap_or(u8::MAX));
        let versions @ (first, last) = (version(reader.u16()?), version(reader.u16()?));
        if first > *encoding::readable().end() || last < in_force {
            // In that version, the rest of the hello may have another format.
            return Ok(Err(HandshakeRefusal::WrongVersion));
        }
        let lane = Lane::from_code(reader.u8()?).ok_or(reader.malformed())?;
        let lineage = reader.option(Lineage::read)?;
        let member = MemberId(reader.u64()?);
        let target = reader.option(Reader::u64)?.map(MemberId);
        let role = if reader.bool()? { Role::Witness } else { Role::Server };
        let (session, durable_index) = (Session(reader.u64()?), reader.u64()?);
        let hello = Hello { versions, lane, lineage, member, target, role, session, durable_index };
        reader.finish(Ok(hello))
    }
}

impl Lineage {
    pub(crate) fn write(self, writer: &mut codec::Writer) {
        writer.u128(self.cluster.0).u64(self.epoch).u128(self.draw);
    }

    pub(crate) fn read(reader: &mut Reader) -> Result<Lineage, Malformed> {
        let cluster = ClusterId(reader.u128()?);
        Ok(Lineage { cluster, epoch: reader.u64()?, draw: reader.u128()? })
    }
}

/// The connecting side: sends a hello, and returns that of the peer or the reason for its refusal.
pub(crate) async fn greet(
    connection: &mut Connection,
    hello: &Hello,
) -> Result<Hello, TransportError> {
    send(connection, kind::HELLO, hello.encode()).await?;
    let frame = connection.incoming.recv().await.ok_or_else(|| connection.ended())?;
    match frame.kind {
        kind::HELLO => Ok(Hello::decode(frame.body, hello.versions.0)??),
        kind::REFUSAL => {
            let mut reader = Reader::new("refusal", frame.body);
            let code = reader.u8()?;
            let refusal = HandshakeRefusal::from_code(code).ok_or(reader.malformed())?;
            Err(refusal.into())
        }
        _ => Err(Malformed { what: "hello" }.into()),
    }
}

/// The listening side: receives the hello of a peer. It refuses a peer that has no version in
/// common.
pub(crate) async fn welcome(
    connection: &mut Connection,
    in_force: Version,
) -> Result<Hello, TransportError> {
    let frame = connection.incoming.recv().await.ok_or_else(|| connection.ended())?;
    if frame.kind != kind::HELLO {
        return Err(Malformed { what: "hello" }.into());
    }
    match Hello::decode(frame.body, in_force)? {
        Ok(hello) => Ok(hello),
        Err(refusal) => {
            refuse(connection, refusal).await?;
            Err(refusal.into())
        }
    }
}

impl Connection {
    /// The listening side: answers a hello that it accepts.
    pub(crate) async fn accept(&self, hello: &Hello) -> Result<(), TransportError> {
        send(self, kind::HELLO, hello.encode()).await
    }
}

/// The listening side: sends the reason for a refusal.
pub(crate) async fn refuse(
    connection: &Connection,
    refusal: HandshakeRefusal,
) -> Result<(), TransportError> {
    send(connection, kind::REFUSAL, Bytes::copy_from_slice(&[refusal.code()])).await
}

async fn send(connection: &Connection, kind: u8, body: Bytes) -> Result<(), TransportError> {
    // These frames always have the oldest version, because none is agreed yet.
    let frame = Frame { kind, version: Version::FIRST, sequence: 0, body };
    connection.outgoing.send(frame).await.map_err(|_| TransportError::Closed)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hello() -> Hello {
        Hello {
            versions: (Version(6), Version(7)),
            lane: Lane::Proposals,
            lineage: Some(Lineage { cluster: ClusterId(7), epoch: 1, draw: 9 }),
            member: MemberId(3),
            target: Some(MemberId(4)),
            role: Role::Witness,
            session: Session(5),
            durable_index: 6,
        }
    }

    #[test]
    fn a_hello_arrives_as_it_was() {
        let newest = *encoding::readable().end();
        let hello = || Hello { versions: (newest, Version(newest.0 + 1)), ..hello() };
        let decode = |body| Hello::decode(body, Version::FIRST);
        assert_eq!(decode(hello().encode()), Ok(Ok(hello())));
        let joining = Hello { lineage: None, target: None, lane: Lane::Join, ..hello() };
        assert_eq!(decode(joining.encode()), Ok(Ok(joining)));
        for len in 0..hello().encode().len() {
            assert!(decode(hello().encode().slice(..len)).is_err(), "cut to {len}");
        }
    }

    #[test]
    fn whoever_cannot_read_what_is_written_is_refused_whatever_follows() {
        let newest = encoding::readable().end().0;
        let check = |first: u8, last: u8, in_force: u8, fits: bool| {
            let body = Bytes::copy_from_slice(&[0, first, 0, last, 0xff]);
            let decoded = Hello::decode(body, Version(in_force));
            let refused = decoded == Ok(Err(HandshakeRefusal::WrongVersion));
            assert_eq!(refused, !fits, "{first} to {last}, {in_force} in force");
        };
        check(1, 2, newest, false);
        check(newest + 1, newest + 5, newest, false);
        check(newest, newest + 5, newest, true);
        // The peer reads the same versions as this program, but not the one in force.
        check(newest - 1, newest, newest + 1, false);
        let far = Bytes::from_static(&[1, 0, 1, 0, 0xff]);
        assert_eq!(Hello::decode(far, Version::FIRST), Ok(Err(HandshakeRefusal::WrongVersion)));
    }
}
