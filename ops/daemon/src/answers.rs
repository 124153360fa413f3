//! Answers the questions of other members.

use crate::activation;
use crate::history;
use crate::http::auth::token_store::TokenStore;
use crate::http::handlers::console::data as console_data;
use crate::http::handlers::why;
use crate::monitor::Monitor;
use crate::questions::ServerQuestion;
use std::sync::Arc;
use storage::encoding;

/// The parts of a member that have the answers.
pub(crate) struct Answers {
    pub(crate) monitor: Arc<Monitor>,
    pub(crate) tokens: Arc<TokenStore>,
    pub(crate) console_url: String,
}

impl Answers {
    /// Answers all questions from now on. On a server, the packet path must have started.
    pub(crate) fn install(self) {
        let member = self.monitor.sources.running.member.clone();
        member.on_question(Arc::new(move |question| {
            self.answer(&question).unwrap_or_default().into()
        }));
    }

    /// Returns `None` for an unknown question, and at a witness for one about clients.
    fn answer(&self, question: &[u8]) -> Option<Vec<u8>> {
        let monitor = &self.monitor;
        let (sources, running) = (&monitor.sources, &monitor.sources.running);
        Some(match (encoding::decode(question, "a question").ok()?, monitor.path.get()) {
            (ServerQuestion::Findings, _) => monitor.findings().encode(),
            (ServerQuestion::ProbedFindings, _) => monitor.probed_findings().encode(),
            (ServerQuestion::AppliedIndex, _) => {
                encoding::encode(&activation::applied_index(running))
            }
            (ServerQuestion::TokenFile, _) => {
                self.tokens.in_force().others.to_toml().unwrap_or_default().into()
            }
            (ServerQuestion::Records(request), _) => {
                encoding::encode(&sources.shared.respond(&request))
            }
            (_, None) => return None,
            (ServerQuestion::Why(question), Some(path)) => {
                why::answer(&question, &path.recent, running)
            }
            (ServerQuestion::Why6(question), Some(path)) => {
                why::v6::answer(&question, path.recent6.as_deref(), running)
            }
            (ServerQuestion::History(question), _) => {
                history::copy::answer(&question, running).unwrap_or_default()
            }
            (ServerQuestion::Replies, _) => console_data::answer(&sources.records),
            (ServerQuestion::ConsoleUrl, _) => self.console_url.clone().into(),
            (ServerQuestion::RelaySources, Some(path)) => {
                path.recent.relay_sources.all().iter().flat_map(|source| source.octets()).collect()
            }
            (ServerQuestion::RelaySources6, Some(path)) => {
                let sources = path.recent6.iter().flat_map(|recent| recent.relay_sources.all());
                sources.flat_map(|source| source.octets()).collect()
            }
            (ServerQuestion::Paths(cursor), Some(path)) => {
                let families = path.sockets.sections.each_ref().map(Option::is_some);
                monitor.coverage.own.answer(cursor, families, running)
            }
        })
    }
}
