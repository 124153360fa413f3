//! Answers the questions of other servers.

use crate::feed::console_records::ConsoleRecords;
use crate::history_copy;
use crate::http::handlers::console::data as console_data;
use crate::http::handlers::why;
use crate::questions::ServerQuestion;
use crate::running_member::RunningMember;
use server_net::RecentClientTable;
use storage::encoding;

/// Answers a question of another server or of this one. The result is empty if there is no answer.
pub(crate) fn answer(
    question: &[u8],
    recent: &RecentClientTable,
    running: &RunningMember,
    records: &ConsoleRecords,
    console_url: &str,
) -> Vec<u8> {
    match encoding::decode(question, "a question") {
        Ok(ServerQuestion::Why(question)) => {
            why::answer(&question, running.member.member_id(), recent, running)
        }
        Ok(ServerQuestion::History(question)) => {
            history_copy::answer(&question, running).unwrap_or_default()
        }
        Ok(ServerQuestion::Replies) => console_data::answer(records),
        Ok(ServerQuestion::ConsoleUrl) => console_url.into(),
        Err(_) => Vec::new(),
    }
}
