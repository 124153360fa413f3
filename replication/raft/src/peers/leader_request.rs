//! The requests that only the leader can carry out, and the encoding of their results.

use crate::consensus::codec::{self, Reader};
use crate::consensus::types::MemberAddress;
use crate::error::{Malformed, ReplicationError};
use bytes::Bytes;
use replication_ledger::{Fingerprint, MemberId, Role};
use std::net::Ipv4Addr;
use storage::encoding;

/// The request of a new member to join the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct JoinRequest {
    pub(crate) member: MemberId,
    pub(crate) address: MemberAddress,
    pub(crate) server_identifier: Option<Ipv4Addr>,
    /// The key that the member has shown.
    pub(crate) key: Option<Fingerprint>,
}

impl JoinRequest {
    pub(crate) fn role(&self) -> Role {
        if self.address.witness { Role::Witness } else { Role::Server }
    }

    pub(crate) fn write(&self, writer: &mut codec::Writer) {
        writer.u64(self.member.0).member_address(&self.address);
        writer.option(self.server_identifier, |writer, address| {
            writer.u32(address.to_bits());
        });
        writer.option(self.key, |writer, key| {
            writer.raw(&key.0);
        });
    }

    pub(crate) fn read(reader: &mut Reader) -> Result<JoinRequest, Malformed> {
        let member = MemberId(reader.u64()?);
        let address = reader.member_address()?;
        let server_identifier = reader.option(Reader::u32)?.map(Ipv4Addr::from_bits);
        let key = reader.option(Reader::array)?.map(Fingerprint);
        Ok(JoinRequest { member, address, server_identifier, key })
    }
}

/// Encodes the request of a new member to the member that minted its token.
pub(crate) fn encode_join(token: u128, newcomer: &JoinRequest) -> Bytes {
    codec::encode(|writer| newcomer.write(writer.u128(token)))
}

pub(crate) fn decode_join(body: Bytes) -> Result<(u128, JoinRequest), Malformed> {
    let mut reader = Reader::new("join request", body);
    let (token, newcomer) = (reader.u128()?, JoinRequest::read(&mut reader)?);
    reader.finish((token, newcomer))
}

/// Encodes the request for a free id, with the present id of its sender.
pub(crate) fn encode_id_request(token: u128, present: MemberId) -> Bytes {
    codec::encode(|writer| {
        writer.u128(token).u64(present.0);
    })
}

pub(crate) fn decode_id_request(body: Bytes) -> Result<(u128, MemberId), Malformed> {
    let mut reader = Reader::new("member ID request", body);
    let (token, present) = (reader.u128()?, MemberId(reader.u64()?));
    reader.finish((token, present))
}

/// Stands for the heir in a request to transfer the leadership. No member has this id, so a leader
/// that cannot choose refuses the request, and does not drop it as malformed.
pub(crate) const ANY_HEIR: MemberId = MemberId(0);

/// A request that only the leader can carry out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum LeaderRequest {
    Admit(JoinRequest),
    Remove(MemberId),
    Transfer(MemberId),
    Drain(MemberId),
    Undrain(MemberId),
    /// A member has another address since its last start.
    Move(MemberId, MemberAddress),
    /// Records a removed member with this id and name, whose promises can then be merged.
    AddFormer(MemberId, String),
}

impl LeaderRequest {
    pub(crate) fn encode(&self) -> Bytes {
        codec::encode(|writer| match self {
            LeaderRequest::Admit(newcomer) => newcomer.write(writer.u8(0)),
            LeaderRequest::Remove(member) => {
                writer.u8(1).u64(member.0);
            }
            LeaderRequest::Transfer(member) => {
                writer.u8(2).u64(member.0);
            }
            LeaderRequest::Drain(member) => {
                writer.u8(3).u64(member.0);
            }
            LeaderRequest::Undrain(member) => {
                writer.u8(4).u64(member.0);
            }
            LeaderRequest::Move(member, address) => {
                writer.u8(5).u64(member.0).member_address(address);
            }
            LeaderRequest::AddFormer(member, name) => {
                writer.u8(6).u64(member.0).text(name);
            }
        })
    }

    pub(crate) fn decode(body: Bytes) -> Result<LeaderRequest, Malformed> {
        let mut reader = Reader::new("operation", body);
        let operation = match reader.u8()? {
            0 => LeaderRequest::Admit(JoinRequest::read(&mut reader)?),
            1 => LeaderRequest::Remove(MemberId(reader.u64()?)),
            2 => LeaderRequest::Transfer(MemberId(reader.u64()?)),
            3 => LeaderRequest::Drain(MemberId(reader.u64()?)),
            4 => LeaderRequest::Undrain(MemberId(reader.u64()?)),
            5 => LeaderRequest::Move(MemberId(reader.u64()?), reader.member_address()?),
            6 => LeaderRequest::AddFormer(MemberId(reader.u64()?), reader.text()?),
            _ => return Err(reader.malformed()),
        };
        reader.finish(operation)
    }

    /// True if this member may send the request, which other members pass on for operators.
    /// A witness speaks only for itself.
    pub(crate) fn may_come_from(&self, sender: MemberId, role: Role) -> bool {
        match self {
            LeaderRequest::Move(member, _) => *member == sender,
            _ => role == Role::Server,
        }
    }

    pub(crate) fn what(&self) -> &'static str {
        match self {
            LeaderRequest::Admit(_) => "adding the member",
            LeaderRequest::Remove(_) => "removing the member",
            LeaderRequest::Transfer(_) => "transferring leadership",
            LeaderRequest::Drain(_) => "draining the member",
            LeaderRequest::Undrain(_) => "undraining the member",
            LeaderRequest::Move(..) => "changing the member's address",
            LeaderRequest::AddFormer(..) => "recording the former member's ID",
        }
    }
}

/// Encodes a result for another member. Errors that it can act on have a code. All others are sent
/// as text.
pub(crate) fn encode_result<T>(
    result: &Result<T, ReplicationError>,
    write: impl FnOnce(&mut codec::Writer, &T),
) -> Bytes {
    codec::encode(|writer| {
        let error = match result {
            Ok(value) => {
                return write(writer.u8(0), value);
            }
            Err(error) => error,
        };
        match error {
            ReplicationError::NotLeader { leader } => {
                writer.u8(1).option(*leader, |writer, leader| {
                    writer.u64(leader.0);
                });
            }
            ReplicationError::MemberIdUsed { member } => {
                writer.u8(2).u64(member.0);
            }
            ReplicationError::BadToken => {
                writer.u8(3);
            }
            ReplicationError::NoSuchMember { member } => {
                writer.u8(4).u64(member.0);
            }
            ReplicationError::NotCaughtUp { member, entries_behind } => {
                writer.u8(5).u64(member.0).u64(*entries_behind);
            }
            ReplicationError::Refused { refusal } => {
                writer.u8(6).bytes(&encoding::encode(refusal));
            }
            ReplicationError::ChangeInProgress => {
                writer.u8(7);
            }
            ReplicationError::LastVoter => {
                writer.u8(8);
            }
            ReplicationError::NoQuorum { .. } => {
                writer.u8(9);
            }
            ReplicationError::NotInitialized => {
                writer.u8(10);
            }
            ReplicationError::NotInContact { member } => {
                writer.u8(11).u64(member.0);
            }
            ReplicationError::DrainedWitness { member } => {
                writer.u8(12).u64(member.0);
            }
            ReplicationError::Drained { member } => {
                writer.u8(13).u64(member.0);
            }
            ReplicationError::NotReplaced => {
                writer.u8(14);
            }
            ReplicationError::WrongCertificate { member } => {
                writer.u8(15).u64(member.0);
            }
            ReplicationError::AskServer => {
                writer.u8(16);
            }
            ReplicationError::NotReached { from, member, address, reason } => {
                writer.u8(17).u64(from.0).u64(member.0).text(address).text(reason);
            }
            ReplicationError::NoHeir => {
                writer.u8(18);
            }
            // Earlier releases show the text of a code that they do not know.
            ReplicationError::JoinRefused { reason } => {
                writer.u8(19).text(reason);
            }
            other => {
                writer.u8(255).text(&other.to_string());
            }
        }
    })
}

pub(crate) fn decode_result<T>(
    body: Bytes,
    read: impl FnOnce(&mut Reader) -> Result<T, Malformed>,
) -> Result<T, ReplicationError> {
    let mut reader = Reader::new("result", body);
    let error = match reader.u8()? {
        0 => {
            let value = read(&mut reader)?;
            return Ok(reader.finish(value)?);
        }
        1 => ReplicationError::NotLeader { leader: reader.option(Reader::u64)?.map(MemberId) },
        2 => ReplicationError::MemberIdUsed { member: MemberId(reader.u64()?) },
        3 => ReplicationError::BadToken,
        4 => ReplicationError::NoSuchMember { member: MemberId(reader.u64()?) },
        5 => ReplicationError::NotCaughtUp {
            member: MemberId(reader.u64()?),
            entries_behind: reader.u64()?,
        },
        6 => {
            let refusal = encoding::decode(&reader.bytes()?, "refusal")?;
            ReplicationError::Refused { refusal }
        }
        7 => ReplicationError::ChangeInProgress,
        8 => ReplicationError::LastVoter,
        9 => ReplicationError::NoQuorum { what: "the request" },
        10 => ReplicationError::NotInitialized,
        11 => ReplicationError::NotInContact { member: MemberId(reader.u64()?) },
        12 => ReplicationError::DrainedWitness { member: MemberId(reader.u64()?) },
        13 => ReplicationError::Drained { member: MemberId(reader.u64()?) },
        14 => ReplicationError::NotReplaced,
        15 => ReplicationError::WrongCertificate { member: MemberId(reader.u64()?) },
        16 => ReplicationError::AskServer,
        17 => ReplicationError::NotReached {
            from: MemberId(reader.u64()?),
            member: MemberId(reader.u64()?),
            address: reader.text()?,
            reason: reader.text()?,
        },
        18 => ReplicationError::NoHeir,
        19 => ReplicationError::JoinRefused { reason: reader.text()? },
        _ => ReplicationError::Stopped { reason: reader.text()? },
    };
    Err(error)
}

#[cfg(test)]
mod tests {
    use super::*;
    use replication_ledger::Refusal;

    #[test]
    fn operations_arrive_as_they_were() {
        let address = MemberAddress { address: "a:1".into(), name: "b".into(), witness: true };
        let newcomer = JoinRequest {
            member: MemberId(5),
            address: address.clone(),
            server_identifier: Some([10, 0, 0, 1].into()),
            key: Some(Fingerprint([7; 32])),
        };
        let check = |operation: LeaderRequest| {
            assert_eq!(LeaderRequest::decode(operation.encode()), Ok(operation));
        };
        check(LeaderRequest::Admit(newcomer));
        check(LeaderRequest::Remove(MemberId(3)));
        check(LeaderRequest::Transfer(MemberId(4)));
        check(LeaderRequest::Drain(MemberId(5)));
        check(LeaderRequest::Undrain(MemberId(6)));
        check(LeaderRequest::Move(MemberId(7), address));
    }

    #[test]
    fn a_witness_speaks_only_for_itself() {
        let address = || MemberAddress { address: "a:1".into(), name: "b".into(), witness: true };
        let check = |request: LeaderRequest, role, may: bool| {
            assert_eq!(request.may_come_from(MemberId(3), role), may, "{request:?}");
        };
        check(LeaderRequest::Move(MemberId(3), address()), Role::Witness, true);
        check(LeaderRequest::Move(MemberId(2), address()), Role::Server, false);
        check(LeaderRequest::Remove(MemberId(2)), Role::Witness, false);
        check(LeaderRequest::Remove(MemberId(2)), Role::Server, true);
    }

    #[test]
    fn refusals_keep_their_text_on_the_way() {
        let check = |error: ReplicationError| {
            let text = error.to_string();
            let bytes = encode_result(&Err::<(), _>(error), |_, ()| ());
            let arrived = decode_result(bytes, |_| Ok(())).expect_err("it was an error");
            assert_eq!(arrived.to_string(), text);
        };
        check(ReplicationError::NotLeader { leader: Some(MemberId(2)) });
        check(ReplicationError::MemberIdUsed { member: MemberId(2) });
        check(ReplicationError::BadToken);
        check(ReplicationError::NoSuchMember { member: MemberId(9) });
        check(ReplicationError::NotCaughtUp { member: MemberId(2), entries_behind: 7 });
        check(ReplicationError::Refused { refusal: Refusal::LastServer });
        check(ReplicationError::ChangeInProgress);
        check(ReplicationError::LastVoter);
        check(ReplicationError::NotInitialized);
        check(ReplicationError::NotInContact { member: MemberId(4) });
        check(ReplicationError::DrainedWitness { member: MemberId(3) });
        check(ReplicationError::Drained { member: MemberId(1) });
        check(ReplicationError::NotReplaced);
        check(ReplicationError::WrongCertificate { member: MemberId(3) });
        check(ReplicationError::AskServer);
        check(ReplicationError::NoHeir);
        check(ReplicationError::JoinRefused { reason: "a reason".into() });
        check(ReplicationError::NotReached {
            from: MemberId(1),
            member: MemberId(3),
            address: "192.0.2.3:6747".into(),
            reason: "connection refused".into(),
        });
    }
}
