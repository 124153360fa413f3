//! Asks all servers a question that each of them answers from its own memory.
//!
//! Some knowledge is in no log, such as the latest messages of a client. The member that an
//! operator asks must get it from the others. [`MemberHandle::ask_servers`] sends the same octets
//! to all servers at once, this one included, and returns their answers. Replication reads neither
//! the question nor the answers: the part that serves clients sets a function for the answers.
//!
//! An answer may need some milliseconds and megabytes. So it is made on a thread of its own, and a
//! member makes only [`limits::QUESTIONS_MAX`] at a time.

use super::MemberHandle;
use crate::consensus::state_machine::StateMachineStore;
use crate::context::Context;
use crate::limits;
use crate::peers::transport::{Lane, kind};
use bytes::Bytes;
use openraft::AsyncRuntime;
use parking_lot::RwLock;
use replication_ledger::{MemberId, Role};
use std::sync::Arc;
use tokio::sync::Semaphore;

/// Answers a question. It may block.
pub type Answerer = Arc<dyn Fn(Bytes) -> Bytes + Send + Sync>;

/// Answers the questions of other members.
pub(crate) struct Questions {
    answerer: RwLock<Option<Answerer>>,
    places: Semaphore,
}

impl Default for Questions {
    fn default() -> Self {
        let places = Semaphore::new(limits::QUESTIONS_MAX);
        Questions { answerer: RwLock::default(), places }
    }
}

impl<RT: AsyncRuntime, S: StateMachineStore> Context<RT, S> {
    /// Answers another member or this one.
    ///
    /// # Errors
    /// The reason why there is no answer.
    pub(crate) async fn answer_question(&self, question: Bytes) -> Result<Bytes, String> {
        let answerer = self.questions.answerer.read().clone();
        let answerer = answerer.ok_or("the server is not serving clients yet")?;
        let place = self.questions.places.try_acquire();
        let _place = place.map_err(|_| "the server is busy; try again")?;
        RT::spawn_blocking(move || answerer(question)).await.map_err(|error| error.to_string())
    }

    async fn ask(&self, server: MemberId, question: Bytes) -> Result<Bytes, String> {
        if server == self.me() {
            return self.answer_question(question).await;
        }
        let peer = self.peer(server).ok_or("the server is no longer a member of the cluster")?;
        let lane = peer.lane(Lane::Control);
        let answer = lane.call(kind::QUESTION, question, limits::QUESTION_TIMEOUT).await;
        answer.map_err(|error| error.to_string())
    }
}

impl<RT: AsyncRuntime, S: StateMachineStore> MemberHandle<RT, S> {
    /// Sets the function that answers questions at this server.
    pub fn on_question(&self, answerer: Answerer) {
        *self.context.questions.answerer.write() = Some(answerer);
    }

    /// Asks one server.
    ///
    /// # Errors
    /// The reason why there is no answer.
    pub async fn ask_server(&self, server: MemberId, question: Bytes) -> Result<Bytes, String> {
        let context = Arc::clone(&self.context);
        let asking = RT::spawn(async move { context.ask(server, question).await });
        asking.await.unwrap_or_else(|error| Err(error.to_string()))
    }

    /// Asks all servers the same. Returns each one's answer, or the reason why there is none, in
    /// the order of their ids.
    pub async fn ask_servers(&self, question: Bytes) -> Vec<(MemberId, Result<Bytes, String>)> {
        let others = self.context.others().into_iter();
        let mut servers: Vec<MemberId> =
            others.filter(|(_, node)| !node.witness).map(|(id, _)| id).collect();
        if self.role() == Role::Server {
            servers.push(self.member_id());
        }
        servers.sort_unstable();
        let mut asked = Vec::with_capacity(servers.len());
        for server in servers {
            let (context, question) = (Arc::clone(&self.context), question.clone());
            let asking = RT::spawn(async move { context.ask(server, question).await });
            asked.push((server, asking));
        }
        let mut answers = Vec::with_capacity(asked.len());
        for (server, asking) in asked {
            let answer = asking.await.unwrap_or_else(|error| Err(error.to_string()));
            answers.push((server, answer));
        }
        answers
    }
}
