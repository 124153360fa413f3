//! The seeds in the formats between members.

use super::*;
use crate::consensus::types::{
    CommittedLeaderId, EncodedBatch, Entry, LogId, MemberAddress, Membership, Payload, Types, Vote,
};
use crate::error::{ClusterId, ReplicationError};
use crate::peers::leader_request::JoinRequest;
use crate::peers::transport::{Frame, Lane, Lineage, kind};
use crate::proposals::encoded_proposal::encode_proposal;
use crate::recovery::hand_over::HandOverRequest;
use openraft::raft::{
    AppendEntriesRequest, AppendError, TransferLeaderRequest, VoteRequest, VoteResponse,
};
use replication_ledger::{
    Checksum, ClientKey, Command, Details, Fingerprint, HardwareAddress, JournalKind,
    JournalRecord, LeaseKey, Merge, Proposal, Refusal, RequestedNames, RunningTime, Session,
    Timestamp,
};
use replication_member::{BootTime, Mode, Report, SendTime};
use std::collections::{BTreeMap, BTreeSet};

type Request = AppendEntriesRequest<Types<TokioRuntime>>;

fn log_id() -> LogId {
    LogId::new(CommittedLeaderId::new(3), 6)
}

fn address() -> MemberAddress {
    MemberAddress { address: "10.0.0.1:6747".into(), name: "a".into(), witness: false }
}

fn hello() -> Hello {
    Hello {
        versions: (Version::FIRST, Version::FIRST),
        lane: Lane::Control,
        lineage: Some(Lineage { cluster: ClusterId(7), epoch: 1, draw: 9 }),
        member: MemberId(1),
        target: Some(MemberId(2)),
        role: Role::Server,
        session: Session(4),
        durable_index: 6,
    }
}

fn entries() -> Vec<Entry> {
    let nodes = BTreeMap::from([(1, address())]);
    let membership = Membership::new(vec![BTreeSet::from([1])], nodes).expect("it has an address");
    let payloads = [
        Payload::Blank,
        Payload::Normal(EncodedBatch(Bytes::from_static(b"batch"))),
        Payload::Membership(membership),
    ];
    payloads.map(|payload| Entry { log_id: log_id(), payload }).to_vec()
}

fn report() -> Report {
    let send_time = SendTime { run: 7, at: BootTime(12) };
    Report {
        member: MemberId(1),
        session: Session(2),
        mode: Mode::Quorum,
        last_index: 3,
        applied_index: 4,
        settled_index: 5,
        newest: Version::FIRST,
        checksum: Checksum { index: 8, value: 9 },
        wall: Timestamp(10),
        quorum_age_millis: Some(11),
        send_time,
        seen: Some(send_time),
        echo: None,
        reached: vec![MemberId(2)],
        needs: None,
    }
}

/// A promise of a member that was replaced.
fn merge() -> Merge {
    let hardware = HardwareAddress::new(1, &[2, 0, 0, 0, 0, 1]);
    let record = JournalRecord {
        member: MemberId(1),
        session: Session(4),
        sequence: 1,
        kind: JournalKind::Promise,
        address: LeaseKey::LAST,
        client: ClientKey::from_hardware(&hardware),
        hardware,
        until: RunningTime(9),
        cltt: RunningTime(8),
        since: RunningTime(7),
        off_millis: 6,
        later_off_millis: 0,
        first: None,
        base_index: 5,
        reservation: None,
        giaddr: [10, 0, 0, 1].into(),
        details: Details::ipv4(&[1, 1, 7], b"h", &[]),
        classes: Default::default(),
        names: RequestedNames::Unsaid,
    };
    Merge {
        record,
        follows: 0,
        sent_at: RunningTime(10),
        is_over: false,
        off_millis: 0,
        sent_wall: None,
    }
}

fn notice(writer: &mut codec::Writer) {
    Lineage { cluster: ClusterId(7), epoch: 1, draw: 9 }.write(writer);
    writer.u64(1).bytes(b"key").bytes(b"signature");
}

/// Returns the bodies in the order of [`MESSAGES`].
fn bodies() -> Vec<(&'static str, Bytes)> {
    let (vote, last) = (Vote::new_committed(3, 1), Some(log_id()));
    let append =
        Request { vote, prev_log_id: last, entries: entries(), leader_commit: Some(log_id()) };
    let vote_request = VoteRequest::<Types<TokioRuntime>>::new(vote, last);
    let transfer = TransferLeaderRequest::<Types<TokioRuntime>>::new(vote, 2, last);
    let join = JoinRequest {
        member: MemberId(5),
        address: address(),
        server_identifier: Some([10, 0, 0, 1].into()),
        key: Some(Fingerprint([7; 32])),
    };
    let lineage = hello().lineage.expect("a member has one");
    let merge = Command::Merge(Box::new(merge()));
    let hand_over = HandOverRequest::new(9, lineage, MemberId(1), Version::FIRST, &[merge]);
    let response = messages::AppendResponse::Partly(last);
    let conflict = Err(AppendError::Conflict { log_id: log_id(), hint: None });
    let granted = VoteResponse::<Types<TokioRuntime>>::new(vote, last, true);
    let refused = Err(ReplicationError::Refused { refusal: Refusal::LastServer });
    vec![
        ("hello", hello().encode()),
        ("append", codec::encode(|writer| messages::write_append(writer, &append))),
        ("vote", messages::encode_vote_request(&vote_request)),
        ("transfer", messages::encode_transfer(&transfer)),
        ("report", encode_report(&report())),
        ("leader_request", LeaderRequest::Admit(join.clone()).encode()),
        ("append_response", response.encode()),
        ("stream_result", messages::encode_stream_result::<TokioRuntime>(&conflict)),
        ("vote_response", messages::encode_vote_response(&granted)),
        ("transfer_response", messages::encode_transfer_response::<TokioRuntime>(&Ok(()))),
        ("result", encode_result::<u64>(&refused, |_, _| ())),
        ("log_record", codec::record_of_entry(&entries()[2])),
        ("join", encode_join(9, &join)),
        ("hand_over", hand_over.encode()),
        ("notice", codec::encode(notice)),
        ("id_request", encode_id_request(9, MemberId(1))),
        ("repair_answer", RepairAnswer::default().encode()),
        ("rollback_answer", VoterState::default().encode()),
    ]
}

fn forwarded(member: u64) -> Vec<u8> {
    let commands = vec![Command::Reset { address: LeaseKey::LAST }; 2];
    let (member, session) = (MemberId(member), Session(4));
    let proposal = Proposal { member, session, sequence: 1, commands };
    encode_forwarded(&[encode_proposal(Version::FIRST, &proposal).expect("encodes")]).to_vec()
}

fn stream() -> Vec<u8> {
    let mut stream = BytesMut::new();
    for (sequence, body) in [(0, hello().encode()), (1, encode_report(&report()))] {
        let kind = if sequence == 0 { kind::HELLO } else { kind::PING };
        put_frame(&mut stream, &Frame { kind, version: Version::FIRST, sequence, body });
    }
    stream.to_vec()
}

#[test]
fn seeds_are_in_the_present_formats() {
    let messages = bodies();
    assert_eq!(messages.len(), MESSAGES.len());
    let messages = (0..).zip(messages).map(|(number, (name, body)): (u8, _)| {
        (format!("peer_message/{name}"), [&[number], &body[..]].concat())
    });
    let messages: Vec<_> = messages.collect();
    let mut seeds: Vec<_> =
        messages.iter().map(|(path, octets)| (path.as_str(), octets.clone())).collect();
    let cut = stream()[..20].to_vec();
    let damaged = [&stream()[..], &[0, 0, 0, 10, 1], &[0; 13]].concat();
    // A frame of 64 MiB, of which nothing has arrived.
    let announced = (64u32 << 20).to_be_bytes();
    seeds.extend([
        ("peer_stream/hello_and_report", stream()),
        ("peer_stream/cut", cut),
        ("peer_stream/announced", [&announced[..], &[0; 4]].concat()),
        ("peer_stream/refused_checksum", damaged),
        ("proposals/reset", forwarded(1)),
        ("proposals/refused_sender", forwarded(2)),
        ("proposals/refused_garbage", [&[0, 0, 0, 1, 6, 0, 0, 0, 11][..], &[0xff; 11]].concat()),
    ]);
    super::seeds::are_current(&seeds);
}
