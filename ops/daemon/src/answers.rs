//! Answers the questions of other servers.

use crate::feed::console_records::ConsoleRecords;
use crate::history;
use crate::http::auth::token_store::TokenStore;
use crate::http::handlers::console::data as console_data;
use crate::http::handlers::why;
use crate::questions::ServerQuestion;
use crate::running_member::RunningMember;
use crate::shared_records::SharedRecords;
use crate::verdict::findings::PacketPath;
use std::sync::Arc;
use storage::encoding;

/// Answers a question of another server or of this one. The result is empty if there is no answer.
pub(crate) fn answer(
    question: &[u8],
    path: &PacketPath,
    running: &RunningMember,
    records: &ConsoleRecords,
    console_url: &str,
    common: &CommonAnswers,
) -> Vec<u8> {
    match encoding::decode(question, "a question") {
        Ok(ServerQuestion::Why(question)) => why::answer(&question, &path.recent, running),
        Ok(ServerQuestion::Why6(question)) => {
            why::v6::answer(&question, path.recent6.as_deref(), running)
        }
        Ok(ServerQuestion::History(question)) => {
            history::copy::answer(&question, running).unwrap_or_default()
        }
        Ok(ServerQuestion::Replies) => console_data::answer(records),
        Ok(ServerQuestion::ConsoleUrl) => console_url.into(),
        Ok(ServerQuestion::TokenFile | ServerQuestion::Records(_)) => common.answer(question),
        Ok(ServerQuestion::Findings) => path.answer(running),
        Ok(ServerQuestion::RelaySources) => {
            path.recent.relay_sources.all().iter().flat_map(|source| source.octets()).collect()
        }
        Ok(ServerQuestion::RelaySources6) => {
            let sources = path.recent6.iter().flat_map(|recent| recent.relay_sources.all());
            sources.flat_map(|source| source.octets()).collect()
        }
        Ok(ServerQuestion::Paths(cursor)) => {
            path.paths.answer(cursor, [path.has_ipv4, path.recent6.is_some()], running)
        }
        Err(_) => Vec::new(),
    }
}

/// Answers the questions that need no knowledge of clients. A witness answers only these.
pub(crate) struct CommonAnswers {
    pub(crate) tokens: Arc<TokenStore>,
    pub(crate) shared: Arc<SharedRecords>,
}

impl CommonAnswers {
    pub(crate) fn answer(&self, question: &[u8]) -> Vec<u8> {
        match encoding::decode(question, "a question") {
            Ok(ServerQuestion::TokenFile) => {
                self.tokens.in_force().others.to_toml().unwrap_or_default().into()
            }
            Ok(ServerQuestion::Records(request)) => {
                encoding::encode(&self.shared.respond(&request))
            }
            _ => Vec::new(),
        }
    }
}
