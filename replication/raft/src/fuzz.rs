//! The fuzz targets of this crate. Each function panics if something does not hold, and returns
//! true if the octets are accepted.

use crate::consensus::codec::{self, Reader};
use crate::consensus::messages;
use crate::error::Malformed;
use crate::limits;
use crate::peers::leader_request::{
    LeaderRequest, decode_id_request, decode_join, decode_result, encode_id_request, encode_join,
    encode_result,
};
use crate::peers::report_bytes::{decode_report, encode_report};
use crate::peers::transport::Hello;
use crate::peers::transport::tcp::{PREFIX_LEN, put_frame, take_frame};
use crate::proposals::encoded_proposal::{check_received, decode_forwarded, encode_forwarded};
use crate::recovery::hand_over::HandOverRequest;
use crate::recovery::restore_notice::Notice;
use crate::repair::inquiry::VoterState;
use crate::repair::survey::Answer as RepairAnswer;
use bytes::{Bytes, BytesMut};
use openraft::TokioRuntime;
use replication_ledger::{Command, MemberId, Role, Version};

/// A name, and a check that returns false if the octets cannot be decoded.
pub type Target = (&'static str, fn(&[u8]) -> bool);

/// The targets, by the name of their corpus in `tests/fuzz/corpus`.
pub const TARGETS: &[Target] =
    &[("peer_stream", peer_stream), ("peer_message", peer_message), ("proposals", proposals)];

/// Checks the octets of a peer over TCP. They are read as they came, and again with valid
/// checksums, which a fuzzer does not find.
fn peer_stream(octets: &[u8]) -> bool {
    frames(with_checksums(octets));
    frames(octets.to_vec())
}

/// Reads frames until the stream ends. They are written as they came, and no more memory is
/// reserved than has arrived. Returns false if a frame ends the connection.
fn frames(stream: Vec<u8>) -> bool {
    let mut buffer = BytesMut::from(&stream[..]);
    let mut written = BytesMut::new();
    loop {
        match take_frame(&mut buffer, limits::FRAME_BYTES_MAX) {
            Ok(Some(frame)) => put_frame(&mut written, &frame),
            Ok(None) => break,
            Err(_) => return false,
        }
    }
    assert!(buffer.capacity() <= stream.len(), "{} reserved", buffer.capacity());
    written.extend_from_slice(&buffer);
    assert_eq!(written, stream);
    true
}

/// Sets the checksum of each frame, as far as frames can be found by their lengths.
fn with_checksums(octets: &[u8]) -> Vec<u8> {
    let mut octets = octets.to_vec();
    let mut rest = &mut octets[..];
    while let Some((prefix, after)) = rest.split_first_chunk_mut::<PREFIX_LEN>() {
        let len = u32::from_be_bytes([prefix[0], prefix[1], prefix[2], prefix[3]]) as usize;
        let Some((covered, after)) = after.split_at_mut_checked(len) else { break };
        prefix[4..].copy_from_slice(&crc32c::crc32c(covered).to_be_bytes());
        rest = after;
    }
    octets
}

/// Decodes a message and encodes it again.
type Recode = fn(Bytes) -> Result<Bytes, Malformed>;

/// Every message with fields, in the order in which the seeds number them.
const MESSAGES: &[Recode] = &[
    |body| {
        let hello = Hello::decode(body, Version::FIRST)?;
        hello.map(|hello| hello.encode()).map_err(|_| Malformed { what: "version" })
    },
    |body| {
        let request = messages::read_append::<TokioRuntime>(Reader::new("request", body))?;
        Ok(codec::encode(|writer| messages::write_append(writer, &request)))
    },
    |body| {
        let request = messages::decode_vote_request::<TokioRuntime>(body)?;
        Ok(messages::encode_vote_request(&request))
    },
    |body| {
        let request = messages::decode_transfer::<TokioRuntime>(body)?;
        Ok(messages::encode_transfer(&request))
    },
    |body| decode_report(body).map(|report| encode_report(&report)),
    |body| LeaderRequest::decode(body).map(|request| request.encode()),
    |body| messages::AppendResponse::decode(body).map(messages::AppendResponse::encode),
    |body| {
        let result = messages::decode_stream_result::<TokioRuntime>(body)?;
        Ok(messages::encode_stream_result(&result))
    },
    |body| {
        let response = messages::decode_vote_response::<TokioRuntime>(body)?;
        Ok(messages::encode_vote_response(&response))
    },
    |body| {
        let response = messages::decode_transfer_response::<TokioRuntime>(body)?;
        Ok(messages::encode_transfer_response(&response))
    },
    |body| {
        let result = decode_result(body, Reader::u64);
        let encoded = encode_result(&result, |writer, value| {
            writer.u64(*value);
        });
        // An error without a code is sent as text. It may be the one of the decoder.
        if encoded[0] == 255 { Err(Malformed { what: "result" }) } else { Ok(encoded) }
    },
    |body| {
        let entry = codec::entry_of_record(7, body)?;
        Ok(codec::record_of_entry(&entry))
    },
    |body| decode_join(body).map(|(token, newcomer)| encode_join(token, &newcomer)),
    |body| {
        let request = HandOverRequest::decode(body)?;
        let merges = request.merges().map_err(|_| Malformed { what: "merge" })?.into_iter();
        let commands: Vec<_> = merges.map(|merge| Command::Merge(Box::new(merge))).collect();
        let HandOverRequest { token, lineage, member, .. } = request;
        Ok(HandOverRequest::new(token, lineage, member, Version::FIRST, &commands).encode())
    },
    |body| Notice::decode(body).map(|notice| notice.encode()),
    |body| decode_id_request(body).map(|(token, present)| encode_id_request(token, present)),
    |body| RepairAnswer::decode(body).map(|answer| answer.encode()),
    |body| VoterState::decode(body).map(|state| state.encode()),
];

/// Checks the body of a message. The first octet chooses its type. A message that was decoded and
/// encoded once must not change if that is repeated.
fn peer_message(octets: &[u8]) -> bool {
    let Some((number, body)) = octets.split_first() else { return false };
    let Some(recode) = MESSAGES.get(usize::from(*number)) else { return false };
    let Ok(encoded) = recode(Bytes::copy_from_slice(body)) else { return false };
    assert_eq!(recode(encoded.clone()), Ok(encoded));
    true
}

/// Checks proposals as the leader receives them. Those that it accepts must be sent on as they
/// came.
fn proposals(octets: &[u8]) -> bool {
    let Ok(received) = decode_forwarded(Bytes::copy_from_slice(octets)) else { return false };
    let sender = MemberId(1);
    let checked = received
        .into_iter()
        .map(|proposal| check_received(proposal, sender, Role::Server, Version::FIRST));
    let Ok(accepted) = checked.collect::<Result<Vec<_>, _>>() else { return false };
    assert_eq!(encode_forwarded(&accepted), octets);
    true
}

#[cfg(test)]
#[path = "../../../tests/fuzz/replay.rs"]
mod replay;

#[cfg(test)]
#[path = "../../../tests/fuzz/seeds.rs"]
mod seeds;

#[cfg(test)]
#[path = "fuzz_tests.rs"]
mod tests;
