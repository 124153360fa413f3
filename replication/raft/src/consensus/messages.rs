//! The encoding of openraft's requests and answers.

use crate::consensus::codec::{self, Reader, Writer};
use crate::consensus::plausible::check_term;
use crate::consensus::types::{LogId, Types, Vote};
use crate::error::Malformed;
use bytes::Bytes;
use openraft::AsyncRuntime;
use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, TransferLeaderError, TransferLeaderRequest,
    TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::vote::RaftLeaderId;

const DONE: u8 = 0;
const PARTLY: u8 = 1;
const CONFLICT: u8 = 2;
const HIGHER_VOTE: u8 = 3;

pub(crate) fn write_append<RT: AsyncRuntime>(
    writer: &mut Writer,
    request: &AppendEntriesRequest<Types<RT>>,
) {
    writer.vote(&request.vote).option_log_id(request.prev_log_id.as_ref());
    writer.option_log_id(request.leader_commit.as_ref());
    writer.list(request.entries.iter(), |writer, entry| {
        writer.entry(entry);
    });
}

pub(crate) fn read_append<RT: AsyncRuntime>(
    mut reader: Reader,
) -> Result<AppendEntriesRequest<Types<RT>>, Malformed> {
    let vote = reader.vote()?;
    let prev_log_id = reader.option(Reader::log_id)?;
    let leader_commit = reader.option(Reader::log_id)?;
    let entries = reader.list(Reader::entry)?;
    reader.finish(AppendEntriesRequest { vote, prev_log_id, entries, leader_commit })
}

/// The answer to a heartbeat. Unlike openraft's result, it does not repeat the log ids of the request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AppendResponse {
    Done,
    /// The follower has taken the entries up to this one.
    Partly(Option<LogId>),
    Conflict,
    HigherVote(Vote),
}

impl AppendResponse {
    pub(crate) fn of<RT: AsyncRuntime>(result: AppendResult<Types<RT>>) -> AppendResponse {
        match result {
            Ok(_) => AppendResponse::Done,
            Err(AppendError::Conflict { .. }) => AppendResponse::Conflict,
            Err(AppendError::HigherVote(vote)) => AppendResponse::HigherVote(vote),
        }
    }

    /// Returns openraft's result for the request that this answers.
    ///
    /// # Errors
    /// If no honest follower gives this answer to the request.
    pub(crate) fn into_result<RT: AsyncRuntime>(
        self,
        request: &AppendEntriesRequest<Types<RT>>,
    ) -> Result<AppendResult<Types<RT>>, Malformed> {
        let before = request.prev_log_id;
        let last = request.entries.last().map(|entry| entry.log_id).or(before);
        match (self, before) {
            (AppendResponse::Done, _) => Ok(Ok(last)),
            (AppendResponse::Partly(taken), _) if (before..=last).contains(&taken) => Ok(Ok(taken)),
            (AppendResponse::Conflict, Some(log_id)) => {
                Ok(Err(AppendError::Conflict { log_id, hint: None }))
            }
            (AppendResponse::HigherVote(vote), _) => {
                check_term(&vote, request.vote.leader_id.term())?;
                Ok(Err(AppendError::HigherVote(vote)))
            }
            _ => Err(Malformed {
                what: "AppendEntries response: the response does not match the request",
            }),
        }
    }

    pub(crate) fn encode(self) -> Bytes {
        codec::encode(|writer| {
            match &self {
                AppendResponse::Done => writer.u8(DONE),
                AppendResponse::Partly(log_id) => writer.u8(PARTLY).option_log_id(log_id.as_ref()),
                AppendResponse::Conflict => writer.u8(CONFLICT),
                AppendResponse::HigherVote(vote) => writer.u8(HIGHER_VOTE).vote(vote),
            };
        })
    }

    pub(crate) fn decode(body: Bytes) -> Result<AppendResponse, Malformed> {
        let mut reader = Reader::new("append response", body);
        let response = match reader.u8()? {
            DONE => AppendResponse::Done,
            PARTLY => AppendResponse::Partly(reader.option(Reader::log_id)?),
            CONFLICT => AppendResponse::Conflict,
            HIGHER_VOTE => AppendResponse::HigherVote(reader.vote()?),
            _ => return Err(reader.malformed()),
        };
        reader.finish(response)
    }
}

/// Encodes a result without the hint of a conflict, which released members cannot read.
pub(crate) fn encode_stream_result<RT: AsyncRuntime>(result: &AppendResult<Types<RT>>) -> Bytes {
    codec::encode(|writer| match result {
        Ok(log_id) => {
            writer.u8(DONE).option_log_id(log_id.as_ref());
        }
        Err(AppendError::Conflict { log_id, hint: _ }) => {
            writer.u8(CONFLICT).log_id(log_id);
        }
        Err(AppendError::HigherVote(vote)) => {
            writer.u8(HIGHER_VOTE).vote(vote);
        }
    })
}

pub(crate) fn decode_stream_result<RT: AsyncRuntime>(
    body: Bytes,
) -> Result<AppendResult<Types<RT>>, Malformed> {
    let mut reader = Reader::new("streamed AppendEntries response", body);
    let result = match reader.u8()? {
        DONE => Ok(reader.option(Reader::log_id)?),
        CONFLICT => Err(AppendError::Conflict { log_id: reader.log_id()?, hint: None }),
        HIGHER_VOTE => Err(AppendError::HigherVote(reader.vote()?)),
        _ => return Err(reader.malformed()),
    };
    reader.finish(result)
}

pub(crate) fn encode_vote_request<RT: AsyncRuntime>(request: &VoteRequest<Types<RT>>) -> Bytes {
    codec::encode(|writer| {
        writer.vote(&request.vote).option_log_id(request.last_log_id.as_ref());
        writer.bool(request.leadership_transfer_from.is_some());
    })
}

pub(crate) fn decode_vote_request<RT: AsyncRuntime>(
    body: Bytes,
) -> Result<VoteRequest<Types<RT>>, Malformed> {
    let mut reader = Reader::new("vote request", body);
    let mut request = VoteRequest::new(reader.vote()?, reader.option(Reader::log_id)?);
    // The message does not name the leader that hands over. `answer_vote` sets it.
    request.leadership_transfer_from = reader.bool()?.then_some(request.vote);
    reader.finish(request)
}

pub(crate) fn encode_vote_response<RT: AsyncRuntime>(response: &VoteResponse<Types<RT>>) -> Bytes {
    codec::encode(|writer| {
        writer.vote(&response.vote).bool(response.vote_granted);
        writer.option_log_id(response.last_log_id.as_ref());
    })
}

pub(crate) fn decode_vote_response<RT: AsyncRuntime>(
    body: Bytes,
) -> Result<VoteResponse<Types<RT>>, Malformed> {
    let mut reader = Reader::new("vote response", body);
    let (vote, granted) = (reader.vote()?, reader.bool()?);
    let last_log_id = reader.option(Reader::log_id)?;
    reader.finish(VoteResponse::new(vote, last_log_id, granted))
}

pub(crate) fn encode_transfer<RT: AsyncRuntime>(
    request: &TransferLeaderRequest<Types<RT>>,
) -> Bytes {
    codec::encode(|writer| {
        writer.vote(request.from_leader()).u64(*request.to_node_id());
        writer.option_log_id(request.last_log_id());
    })
}

pub(crate) fn decode_transfer<RT: AsyncRuntime>(
    body: Bytes,
) -> Result<TransferLeaderRequest<Types<RT>>, Malformed> {
    let mut reader = Reader::new("leader transfer", body);
    let (from, to) = (reader.vote()?, reader.u64()?);
    let last_log_id = reader.option(Reader::log_id)?;
    reader.finish(TransferLeaderRequest::new(from, to, last_log_id))
}

pub(crate) fn encode_transfer_response<RT: AsyncRuntime>(
    response: &TransferLeaderResponse<Types<RT>>,
) -> Bytes {
    fn pair(writer: &mut Writer, expected: &Option<LogId>, actual: &Option<LogId>) {
        writer.option_log_id(expected.as_ref()).option_log_id(actual.as_ref());
    }
    codec::encode(|writer| match response {
        Ok(()) => {
            writer.u8(DONE);
        }
        Err(TransferLeaderError::VoteChanged { expected, actual }) => {
            writer.u8(HIGHER_VOTE).vote(expected).vote(actual);
        }
        Err(TransferLeaderError::LogNotFlushed { expected, actual }) => {
            writer.u8(CONFLICT);
            pair(writer, expected, actual);
        }
    })
}

pub(crate) fn decode_transfer_response<RT: AsyncRuntime>(
    body: Bytes,
) -> Result<TransferLeaderResponse<Types<RT>>, Malformed> {
    let mut reader = Reader::new("leadership transfer response", body);
    let response = match reader.u8()? {
        DONE => Ok(()),
        HIGHER_VOTE => Err(TransferLeaderError::VoteChanged {
            expected: reader.vote()?,
            actual: reader.vote()?,
        }),
        CONFLICT => Err(TransferLeaderError::LogNotFlushed {
            expected: reader.option(Reader::log_id)?,
            actual: reader.option(Reader::log_id)?,
        }),
        _ => return Err(reader.malformed()),
    };
    reader.finish(response)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::TokioRuntime;
    use crate::consensus::types::CommittedLeaderId;

    #[test]
    fn the_answer_to_a_heartbeat_must_fit_it() {
        let id = |index| Some(LogId::new(CommittedLeaderId::new(3), index));
        let result = |response: AppendResponse, prev_log_id| {
            let (vote, entries) = (Vote::new_committed(3, 1), Vec::new());
            let request = AppendEntriesRequest { vote, prev_log_id, entries, leader_commit: None };
            response.into_result::<TokioRuntime>(&request).ok()
        };
        assert_eq!(result(AppendResponse::Done, id(7)), Some(Ok(id(7))));
        assert!(matches!(result(AppendResponse::Conflict, id(7)), Some(Err(_))));
        // openraft would stop the process for each of these.
        assert_eq!(result(AppendResponse::Partly(id(6)), id(7)), None);
        assert_eq!(result(AppendResponse::Partly(id(8)), id(7)), None);
        assert_eq!(result(AppendResponse::Conflict, None), None);
    }
}
